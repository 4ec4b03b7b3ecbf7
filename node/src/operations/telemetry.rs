//! Logs and metrics.
//!
//! Rules:
//! 1. Logs go to stderr, one line each. The filter comes from the variable `TAONET_LOG` or from `node.toml`.
//! 2. If a parent process redirects the log to a file, it passes the path of that file in [`LOG_FILE_VARIABLE`]. When
//!    the file gets too long, the child process moves the contents to `<file>.old`, replacing any earlier file of that
//!    name.
//! 3. Metrics are served at `/metrics` as OpenMetrics, or in Prometheus' text format if the client asks for it. They
//!    include the metrics of the peer-to-peer network.
//! 4. A bug in code that only reports on the chain never stops a node (`contained`).

#[doc(hidden)]
pub mod log_file;

use prometheus_client::{
    encoding::text::encode,
    metrics::{counter::Counter, gauge::Gauge, histogram::Histogram},
    registry::{Metric, Registry},
};
use std::{
    env,
    fs::File,
    io::{self, Read, Seek, SeekFrom},
    panic::{AssertUnwindSafe, catch_unwind},
    path::PathBuf,
    sync::{Arc, OnceLock, atomic::AtomicU64},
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
pub(crate) const DEFAULT_LOG: &str = "info,libp2p=error";

/// A log with more bytes than this is moved to `<file>.old`. The limit is enough for days of ordinary logging, yet
/// takes little disk space.
const MAX_LOG_BYTES: u64 = 32 << 20;
/// How often the length of the log is checked.
const CHECK_INTERVAL: Duration = Duration::from_secs(5);
/// How many bytes [`last_lines`] first reads from the end of a log. It doubles this number until it has enough lines.
const FIRST_READ: u64 = 16 << 10;

/// Upper bounds of the histogram buckets for the time between blocks, in seconds. They are chosen for slots of 250 ms
/// and of 12 s.
const INTERVALS: [f64; 12] = [0.1, 0.2, 0.25, 0.275, 0.3, 0.4, 0.6, 1.0, 2.0, 6.0, 12.5, 30.0];
/// Upper bounds of the buckets for the duration of one step of the replica (the consensus state machine), in seconds.
/// They are small, because a step must be much shorter than a slot.
const WORK: [f64; 10] = [0.0005, 0.001, 0.002, 0.004, 0.008, 0.016, 0.032, 0.064, 0.25, 1.0];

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
#[doc(hidden)]
pub fn wrap_lines_with(wrap: fn(&str) -> String) {
    WRAP.get_or_init(|| wrap);
}

/// Writes to stderr. `tracing` passes it one whole line at a time.
struct LogWriter;

impl io::Write for LogWriter {
    fn write(&mut self, line: &[u8]) -> io::Result<usize> {
        match WRAP.get() {
            Some(wrap) => io::stderr().write_all(wrap(&String::from_utf8_lossy(line)).as_bytes())?,
            None => io::stderr().write_all(line)?,
        }
        Ok(line.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        io::stderr().flush()
    }
}

/// Prints a line on stderr, fitted to the terminal. Unlike a log line, it also appears before logging has started.
pub(crate) fn print_note(text: &str) {
    // A terminal that has closed must not stop the node.
    let _ = io::Write::write_all(&mut LogWriter, format!("{text}\n").as_bytes());
}

/// Starts writing logs to stderr. Only the first call in a process has an effect.
pub fn init_logging(filter: &str, format: LogFormat) {
    let parse = |text: &str| {
        let parsed = text.parse::<Targets>().map(crate::old_names::with_moved_targets);
        parsed
            .inspect_err(|error| print_note(&format!("warning: the log filter {text:?} is ignored: {error}")))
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

/// Runs work that only logs, counts or lists. If it panics, that is logged, and the caller goes on. An error of the
/// replica's store is passed on, because it unwinds in order to stop the node.
pub(crate) fn contained(what: &str, work: impl FnOnce()) {
    let Err(reason) = catch_unwind(AssertUnwindSafe(work)) else { return };
    if reason.is::<crate::Error>() {
        std::panic::resume_unwind(reason);
    }

    tracing::error!("cannot {what}, but the node goes on; this is a bug: report it with the lines above");
}

/// Starts a thread that rotates the log file of this process. Does nothing if [`LOG_FILE_VARIABLE`] is not set.
pub fn keep_short() {
    let Some(log) = env::var_os(LOG_FILE_VARIABLE).map(PathBuf::from) else { return };
    thread::spawn(move || {
        loop {
            thread::sleep(CHECK_INTERVAL);
            if let Err(error) = log_file::rotate(&log, MAX_LOG_BYTES) {
                return eprintln!("cannot rotate the log {}: {error}", log.display());
            }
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

/// The metrics of a node.
#[derive(Clone)]
pub(crate) struct Metrics {
    height: Gauge,
    round: Gauge,
    mempool: Gauge,
    peers: Gauge,
    pub(crate) transactions: Counter,
    pub(crate) refused: Counter,
    pub(crate) block_interval: Histogram,
    step: Histogram,
    commit: Histogram,
    memory: Gauge,
    pub(crate) well: Gauge,
    last_block: Gauge<f64, AtomicU64>,
    registry: Arc<Registry>,
}

impl Metrics {
    /// Registers the metrics of the node in `registry`.
    pub(crate) fn new(mut registry: Registry) -> Metrics {
        let own = registry.sub_registry_with_prefix("taonet");
        let interval = Histogram::new(INTERVALS);
        let work = || Histogram::new(WORK);
        Metrics {
            height: add(own, "height", "Height of the last block", Gauge::default()),
            round: add(own, "round", "Consensus round for the next height", Gauge::default()),
            mempool: add(own, "mempool", "Transactions in the mempool", Gauge::default()),
            peers: add(own, "peers", "Connected peers", Gauge::default()),
            transactions: add(own, "transactions", "Transactions executed", Counter::default()),
            refused: add(own, "refused", "Transactions refused", Counter::default()),
            block_interval: add(own, "block_interval_seconds", "Time between two blocks", interval),
            step: add(own, "step_seconds", "Duration of one consensus step", work()),
            commit: add(own, "commit_seconds", "Duration of a step that committed a block", work()),
            memory: add(own, "resident_memory_bytes", "Resident memory of the process", Gauge::default()),
            well: add(
                own,
                "well",
                "1 if the network is healthy, and 0 if /health names a problem",
                Gauge::default(),
            ),
            last_block: add(
                own,
                "last_block_timestamp_seconds",
                "Timestamp of the last block",
                Gauge::default(),
            ),
            registry: Arc::new(registry),
        }
    }

    /// All metrics in the format OpenMetrics.
    pub(crate) fn page(&self) -> String {
        self.memory.set(i64::try_from(resident_bytes()).unwrap_or(i64::MAX));
        let mut page = String::new();
        // Writing into a string cannot fail.
        let _ = encode(&mut page, &self.registry);
        page
    }

    /// All metrics in Prometheus' text format 0.0.4. There the description of a counter has the name of its samples,
    /// with `_total`. The lines `# UNIT` and `# EOF` are comments.
    pub(crate) fn plain_page(&self) -> String {
        let page = self.page();
        let types = page.lines().filter_map(|line| line.strip_prefix("# TYPE "));
        let counters = Vec::from_iter(types.filter_map(|rest| rest.strip_suffix(" counter")));

        let plain = |line: &str| match Vec::from_iter(line.splitn(4, ' '))[..] {
            ["#", word, name, rest] if counters.contains(&name) => format!("# {word} {name}_total {rest}\n"),
            _ => format!("{line}\n"),
        };
        page.lines().map(plain).collect()
    }

    pub(crate) fn set_last_block(&self, timestamp_ms: u64) {
        self.last_block.set(Duration::from_millis(timestamp_ms).as_secs_f64());
    }

    pub(crate) fn set_progress(&self, progress: &Progress) {
        let gauge = |number: usize| i64::try_from(number).unwrap_or(i64::MAX);
        self.height.set(i64::try_from(progress.height).unwrap_or(i64::MAX));
        self.round.set(progress.round.into());
        self.mempool.set(gauge(progress.mempool));
        self.peers.set(gauge(progress.peers));
    }

    /// Records the duration of one step of the replica.
    pub(crate) fn observe_step(&self, took: Duration, committed: bool) {
        self.step.observe(took.as_secs_f64());
        if committed {
            self.commit.observe(took.as_secs_f64());
        }
    }
}

fn add<M: Metric + Clone>(registry: &mut Registry, name: &str, help: &str, metric: M) -> M {
    registry.register(name, help, metric.clone());
    metric
}

/// The resident memory of this process in bytes; 0 if the system does not report it.
pub fn resident_bytes() -> u64 {
    memory_stats::memory_stats().map_or(0, |memory| memory.physical_mem as u64)
}

/// The progress of a node after its last step.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Progress {
    /// The height of the last block.
    pub height: u64,
    /// The current consensus round for the next height.
    pub round: u32,
    /// Transactions in the mempool.
    pub mempool: usize,
    /// Connected peers.
    pub peers: usize,
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::io::Write;

    #[test]
    fn the_page_shows_the_metrics() {
        let metrics = Metrics::new(Registry::default());
        metrics.set_progress(&Progress { height: 7, ..Progress::default() });
        metrics.observe_step(Duration::from_millis(3), true);
        let page = metrics.page();
        assert!(page.contains("\ntaonet_height 7\n"), "{page}");
        assert!(page.contains("\ntaonet_commit_seconds_count 1\n"), "{page}");
        assert!(page.ends_with("# EOF\n") && page.contains("\n# TYPE taonet_refused counter\n"), "{page}");
        let counter = "# HELP taonet_refused_total Transactions refused.\n# TYPE taonet_refused_total counter\n\
                       taonet_refused_total 0\n";
        assert!(metrics.plain_page().contains(counter), "{}", metrics.plain_page());
    }

    #[test]
    fn a_process_has_memory() {
        assert!(resident_bytes() > 100_000);
    }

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
