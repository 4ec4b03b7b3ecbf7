//! The command `taonet logs`.

use crate::{
    cli::{
        input::lookup::find,
        output::{CliError, Outcome, block_on, reader_gone, stdout},
    },
    network::record::Record,
};
use clap::Args;
use serde_json::json;
use std::{
    fs::File,
    io::{self, Read, Seek, SeekFrom},
    process::ExitCode,
    time::Duration,
};
use taonet_node::{cli::Global, telemetry::last_lines};
use tokio::{signal::ctrl_c, time::sleep};

/// How often `taonet logs --follow` reads the files.
const FOLLOW_INTERVAL: Duration = Duration::from_millis(200);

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
    pub(crate) fn run(self, global: &Global) -> Outcome {
        let record = find(global.network.as_deref())?;
        let mut logs = self.open(&record);
        if logs.is_empty() {
            let message = format!("no such process in {}", record.id);
            return Err(CliError::new(message, "`taonet status` shows the names."));
        }
        let json = global.json;
        let shown = logs
            .iter_mut()
            .all(|(name, log)| print_log(name, &last_lines(log, self.lines).unwrap_or_default(), json));
        if self.follow && shown {
            block_on(async {
                tokio::select! {
                    () = follow(&record, &mut logs, json) => {}
                    () = reader_gone() => {}
                    _ = ctrl_c() => {}
                }
                Ok(())
            })?;
        }
        Ok(ExitCode::SUCCESS)
    }

    fn open(&self, record: &Record) -> Vec<(String, File)> {
        let is_wanted = |name: &str| self.names.is_empty() || self.names.iter().any(|wanted| wanted == name);
        let wanted = record.members().filter(|(name, ..)| is_wanted(name));
        wanted.filter_map(|(name, _, log)| Some((name.to_owned(), File::open(log).ok()?))).collect()
    }
}

/// Prints new lines until the network stops or stdout is closed.
async fn follow(record: &Record, logs: &mut [(String, File)], json: bool) {
    while record.is_running() {
        sleep(FOLLOW_INTERVAL).await;
        if !logs.iter_mut().all(|(name, log)| print_log(name, &new_lines(log).unwrap_or_default(), json)) {
            return;
        }
    }
}

/// Reads the lines that were added since the last call. If the log was truncated, reads it from the beginning.
fn new_lines(log: &mut File) -> io::Result<Vec<String>> {
    if log.metadata()?.len() < log.stream_position()? {
        log.seek(SeekFrom::Start(0))?;
    }
    let mut added = Vec::new();
    log.read_to_end(&mut added)?;
    Ok(String::from_utf8_lossy(&added).lines().map(str::to_owned).collect())
}

/// Prints lines. Returns `false` if nothing more can be printed.
fn print_log(name: &str, lines: &[String], json: bool) -> bool {
    lines.iter().all(|line| {
        stdout::print(&match json {
            true => taonet_chain::text::printable_json(&json!({ "name": name, "line": line }).to_string())
                .into_owned(),
            false => crate::screen::for_terminal(&format!("{name:<6} {line}"), true),
        })
    })
}
