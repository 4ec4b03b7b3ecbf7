//! The command `taonet logs`.
//!
//! Rules:
//! 1. Stdout has only lines that processes wrote. Whatever is left out gets a note on stderr.
//! 2. With `--follow`, members that are added, restarted or removed are followed too, each from its first line to its
//!    last. The command ends when nothing runs any more.
//!
//! A *member* is a node or a neuron, and the network's record lists each with its log file. `LogPrinter` has one
//! `Reader` for each log. A reader deals with rotation, and holds back a line until it is complete, so every reader
//! must end in `LogPrinter::finish`, which prints that last line. While following, `find_members` and `find_restarted`
//! update the record with what other commands have changed.

mod reader;

use crate::cli::{
    input::lookup::find,
    output::{CliError, CommandResult, Output, block_on, reader_gone, stdout, system},
};
use clap::Args;
use reader::{Item, Reader};
use serde_json::json;
use std::{
    collections::BTreeMap,
    io,
    process::ExitCode,
    time::{Duration, Instant},
};
use taonet_node::cli::Global;
use taonet_orchestrator::{
    base::screen::{
        for_terminal,
        wrapping::{fit_log, stdout_width},
    },
    disk::{NetworkRecord, Turn},
};
use taonet_simulator::scenario::file::nearest;
use taonet_support::text::printable_json;
use tokio::time::sleep;

/// How often `taonet logs --follow` reads the files.
const FOLLOW_INTERVAL: Duration = Duration::from_millis(200);

/// How long `--follow` goes on while nothing runs, because another command may start the only node again.
const RESTART_TIME: Duration = Duration::from_secs(3);

#[derive(Debug, Args)]
pub(crate) struct Logs {
    /// Show only the logs of these processes: n0, val-a, m1, …
    names: Vec<String>,
    /// Keep showing new lines
    #[arg(long, short)]
    follow: bool,
    /// Show at most the last N lines of each log
    #[arg(long, short = 'l', default_value_t = 20)]
    lines: usize,
}

impl Logs {
    /// Prints the last lines of each log. With `--follow`, also prints new lines until the network stops.
    pub(crate) fn run(self, global: &Global) -> CommandResult {
        let record = find(global.network.as_deref())?;
        self.check_names(&record)?;

        let output = Output::from(global);
        let mut printer = LogPrinter { wanted: &self.names, readers: BTreeMap::new(), output, is_open: true };
        printer.begin(&record, self.lines, self.follow)?;

        if self.follow && printer.is_open {
            block_on(async {
                tokio::select! {
                    ended = printer.follow(record) => ended,
                    () = reader_gone() => Ok(()),
                    () = stdout::ctrl_c() => Ok(()),
                }
            })?;

            for (name, reader) in std::mem::take(&mut printer.readers) {
                printer.finish(&name, reader)?;
            }
        }

        Ok(ExitCode::SUCCESS)
    }

    fn check_names(&self, record: &NetworkRecord) -> Result<(), CliError> {
        let is_unknown = |name: &&str| record.member_names().all(|known| known != *name);
        let unknown: Vec<&str> = self.names.iter().map(String::as_str).filter(is_unknown).collect();
        let Some(first) = unknown.first() else { return Ok(()) };

        let suggestion = nearest(first, record.member_names()).map(|name| format!("Did you mean `{name}`? "));
        let remedy = "`taonet status` shows the names. The log of a removed process is deleted.";
        let message = format!("no such process in {}: {}", record.id, unknown.join(", "));
        Err(CliError::new(message, &(suggestion.unwrap_or_default() + remedy)))
    }
}

/// The logs that are being shown.
struct LogPrinter<'a> {
    /// The names of their processes; empty for all.
    wanted: &'a [String],
    readers: BTreeMap<String, Reader>,
    output: Output,
    /// Whether stdout still takes lines.
    is_open: bool,
}

impl LogPrinter<'_> {
    /// Opens the wanted logs that have no reader yet. A process that has never started has no log.
    fn open_new(&self, record: &NetworkRecord) -> Result<Vec<(String, Reader)>, CliError> {
        let is_wanted =
            |name: &str| self.wanted.is_empty() || self.wanted.iter().any(|wanted| wanted == name);

        let mut opened = Vec::new();
        for (name, _, log) in record.members() {
            if !is_wanted(name) || self.readers.contains_key(name) {
                continue;
            }
            match Reader::open(log) {
                Ok(reader) => opened.push((name.to_owned(), reader)),
                Err(error) if error.kind() == io::ErrorKind::NotFound => {}
                Err(error) => return Err(unreadable(name, &error)),
            }
        }
        Ok(opened)
    }

    /// Prints the last `lines` of each log, and says which logs have more.
    fn begin(&mut self, record: &NetworkRecord, lines: usize, follows: bool) -> Result<(), CliError> {
        let opened = self.open_new(record)?;
        for name in self.wanted.iter().filter(|wanted| opened.iter().all(|(name, _)| name != *wanted)) {
            self.output.warn(format!("note: {name} has no log; it has not been started"));
        }

        // The number of lines and the name of each log that is not shown in full.
        let mut longer = Vec::new();
        for (name, mut reader) in opened {
            let all = reader.skip_to_last(lines).map_err(|error| unreadable(&name, &error))?;
            if all > lines {
                longer.push((all, name.clone()));
            }

            if follows {
                self.print_new(&name, &mut reader)?;
                self.readers.insert(name, reader);
            } else {
                self.finish(&name, reader)?;
            }
        }

        if let Some((most, _)) = longer.iter().max()
            && self.is_open
        {
            let counts: Vec<String> =
                longer.iter().map(|(all, name)| format!("{} of {name}", all - lines)).collect();
            let note = format!("earlier lines omitted ({}); see all with --lines {most}", counts.join(", "));
            self.output.warn(crate::cli::output::for_stderr("note: ", &note).trim_end());
        }
        Ok(())
    }

    /// Prints new lines until the network stops or stdout is closed.
    async fn follow(&mut self, mut record: NetworkRecord) -> Result<(), CliError> {
        // The last time at which anything of the network was running.
        let mut last_seen = record.is_running().then(Instant::now);
        while self.is_open {
            if last_seen.is_none_or(|time| time.elapsed() > RESTART_TIME) || !record.dir.exists() {
                self.output.warn(format!("note: {} is not running, so no more lines will appear", record.id));
                break;
            }

            sleep(FOLLOW_INTERVAL).await;
            record.find_members();
            for (name, mut reader) in std::mem::take(&mut self.readers) {
                if reader.is_removed() {
                    self.finish(&name, reader)?;
                } else {
                    self.print_new(&name, &mut reader)?;
                    self.readers.insert(name, reader);
                }
            }

            let added = self.open_new(&record)?;
            self.readers.extend(added);

            // A command that holds the network's turn (its lock) may be restarting the processes, so that counts as
            // running.
            if !record.is_running() {
                record.find_restarted();
            }
            if record.is_running() || Turn::is_taken(&record.dir) {
                last_seen = Some(Instant::now());
            }
        }
        Ok(())
    }

    /// Prints what the log has now, except an unfinished line.
    fn print_new(&mut self, name: &str, reader: &mut Reader) -> Result<(), CliError> {
        let read = reader.read(&mut |item| self.print(name, item));
        read.map_err(|error| unreadable(name, &error))
    }

    /// Prints the rest of a log.
    fn finish(&mut self, name: &str, mut reader: Reader) -> Result<(), CliError> {
        self.print_new(name, &mut reader)?;
        if let Some(line) = reader.unfinished_line() {
            self.print(name, line);
        }
        Ok(())
    }

    fn print(&mut self, name: &str, item: Item) {
        match item {
            _ if !self.is_open => {}
            Item::Note(note) => self.output.warn(format!("note: {name}: {note}")),
            Item::Line(line) if self.output.json => {
                self.is_open =
                    stdout::print(&printable_json(&json!({ "name": name, "line": line }).to_string()));
            }
            Item::Line(line) => {
                let line = for_terminal(&format!("{name:<6} {line}"), true);
                self.is_open = stdout::print(&fit_log(&line, stdout_width()));
            }
        }
    }
}

fn unreadable(name: &str, error: &io::Error) -> CliError {
    system(format!("failed to read the log of {name}"), error).into()
}
