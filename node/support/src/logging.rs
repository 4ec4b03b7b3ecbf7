//! The logs of nodes and neurons.
//!
//! Rules:
//! 1. Logs go to stderr, one line each. The filter comes from the variable `TAONET_LOG` or from `node.toml`.
//! 2. If a parent process redirects the log to a file, it passes the path of that file in [`LOG_FILE_VARIABLE`]. When
//!    the file gets too long, the child process moves the contents to `<file>.old`, replacing any earlier file of that
//!    name.

pub mod log_file;

use crate::streams;
use std::{
    env,
    fs::File,
    io::{self, Read, Seek, SeekFrom},
    path::PathBuf,
    sync::OnceLock,
    thread,
    time::Duration,
};
use tracing::Level;
use tracing_subscriber::{
    filter::Targets,
    fmt::{
        format::Writer,
        time::{FormatTime, time},
    },
    prelude::*,
};

/// The variable that overrides the log filter.
pub const LOG_VARIABLE: &str = "TAONET_LOG";
/// The variable with the path of the file to which a process writes its log.
pub const LOG_FILE_VARIABLE: &str = "TAONET_LOG_FILE";

/// The default log filter. For libp2p, only errors are logged, because any peer could flood the log by triggering
/// libp2p's other messages.
pub const DEFAULT_LOG: &str = "info,libp2p=error";

/// A log with more bytes than this is moved to `<file>.old`. The limit is enough for days of ordinary logging, yet
/// takes little disk space.
const MAX_LOG_BYTES: u64 = 32 << 20;
/// How often the length of the log is checked.
const CHECK_INTERVAL: Duration = Duration::from_secs(5);
/// How many bytes [`last_lines`] first reads from the end of a log. It doubles this number until it has enough lines.
const FIRST_READ: u64 = 16 << 10;

/// Whether colors are allowed: the variable `NO_COLOR` is unset or empty.
pub fn wants_color() -> bool {
    env::var_os("NO_COLOR").is_none_or(|value| value.is_empty())
}

/// What a log line contains besides its level and its message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LogFormat {
    /// A timestamp with microseconds, and the module name. This format is always used if `TAONET_LOG` is set.
    Full,
    /// A timestamp in whole seconds.
    Short,
}

impl FormatTime for LogFormat {
    fn format_time(&self, line: &mut Writer<'_>) -> std::fmt::Result {
        let mut now = String::new();
        time().format_time(&mut Writer::new(&mut now))?;
        match (self, now.split_once('.')) {
            (LogFormat::Short, Some((seconds, _))) => write!(line, "{seconds}Z"),
            _ => line.write_str(&now),
        }
    }
}

static WRAP: OnceLock<fn(&str) -> String> = OnceLock::new();

/// Sets the function that fits each log line to the terminal. Only the first call in a process has an effect.
pub fn wrap_lines_with(wrap: fn(&str) -> String) {
    WRAP.get_or_init(|| wrap);
}

/// Writes to stderr. `tracing` passes it one whole line at a time.
struct LogWriter;

impl io::Write for LogWriter {
    fn write(&mut self, line: &[u8]) -> io::Result<usize> {
        match WRAP.get() {
            Some(wrap) => streams::stderr().write_all(wrap(&String::from_utf8_lossy(line)).as_bytes())?,
            None => streams::stderr().write_all(line)?,
        }
        Ok(line.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        streams::stderr().flush()
    }
}

/// Prints a line on stderr, fitted to the terminal. Unlike a log line, it also appears before logging has started.
pub fn print_note(text: &str) {
    // A terminal that has closed must not stop the node.
    let _ = io::Write::write_all(&mut LogWriter, format!("{text}\n").as_bytes());
}

/// Starts writing logs to stderr. Only the first call in a process has an effect.
pub fn init_logging(filter: &str, format: LogFormat) {
    let parse = |text: &str| {
        text.parse::<Targets>()
            .inspect_err(|error| print_note(&format!("warning: ignoring the log filter {text:?}: {error}")))
            .ok()
    };

    // The environment variable wins over the given filter. An invalid filter is skipped.
    let named = env::var(LOG_VARIABLE).ok().and_then(|named| parse(&named));
    let format = if named.is_some() { LogFormat::Full } else { format };
    let filter = named.or_else(|| parse(filter)).unwrap_or_else(|| Targets::new().with_default(Level::INFO));

    let ansi = wants_color() && io::IsTerminal::is_terminal(&io::stderr());
    let lines = tracing_subscriber::fmt::layer().with_writer(|| LogWriter).with_ansi(ansi);
    let lines = lines.with_timer(format).with_target(format == LogFormat::Full);
    if tracing_subscriber::registry().with(lines.with_filter(filter)).try_init().is_ok() {
        keep_short();
    }
}

/// Starts a thread that rotates the log file of this process. Does nothing if [`LOG_FILE_VARIABLE`] is not set.
pub fn keep_short() {
    let Some(log) = env::var_os(LOG_FILE_VARIABLE).map(PathBuf::from) else { return };
    thread::spawn(move || {
        // The cause of a failure, such as a full disk, may pass. It is reported only once in a row.
        let mut has_failed = false;
        loop {
            thread::sleep(CHECK_INTERVAL);
            let rotated = log_file::rotate(&log, MAX_LOG_BYTES);
            if !has_failed && let Err(error) = &rotated {
                print_note(&format!("failed to rotate the log {}: {error}", log.display()));
            }
            has_failed = rotated.is_err();
        }
    });
}

/// Returns up to `count` lines from the end of a log. The next read from `log` continues after them.
pub fn last_lines(log: &mut File, count: usize) -> io::Result<Vec<String>> {
    let end = log.seek(SeekFrom::End(0))?;
    let mut length = FIRST_READ;

    loop {
        log.seek(SeekFrom::Start(end.saturating_sub(length)))?;
        let mut bytes = Vec::new();
        log.by_ref().take(length.min(end)).read_to_end(&mut bytes)?;

        let text = String::from_utf8_lossy(&bytes);
        let lines: Vec<&str> = text.lines().collect();
        // The first line may be incomplete.
        if lines.len() > count || length >= end {
            let first = lines.len().saturating_sub(count);
            return Ok(lines[first..].iter().map(|&line| line.to_owned()).collect());
        }
        length = length.saturating_mul(2);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::io::Write;

    #[test]
    fn last_lines_are_read_from_the_end_however_long_the_log_is() {
        let mut log = tempfile::tempfile().expect("a file");
        // The file is far too long to read completely. It is sparse, so it takes no disk space.
        log.set_len(1 << 40).expect("a long file");
        log.seek(SeekFrom::End(0)).expect("its end");
        log.write_all(b"\nlast but one\nlast\n").expect("written");
        assert_eq!(last_lines(&mut log, 2).expect("readable"), ["last but one", "last"]);
        log.write_all(b"new\n").expect("written");
        assert_eq!(last_lines(&mut log, 1).expect("readable"), ["new"]);
        log.set_len(0).expect("empty");
        assert_eq!(last_lines(&mut log, 2).expect("readable"), [""; 0]);
    }

    #[test]
    fn a_line_longer_than_the_first_read_is_read_whole() {
        let mut log = tempfile::tempfile().expect("a file");
        let long = "x".repeat(100_000);
        write!(log, "first\n{long}\nlast\n").expect("written");
        assert_eq!(last_lines(&mut log, 2).expect("readable"), [long.as_str(), "last"]);
        assert_eq!(last_lines(&mut log, 9).expect("readable").len(), 3);
    }
}
