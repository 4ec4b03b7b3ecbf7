//! The limits of the counts on the command line. Each lies far above what people need, and below what would use up
//! the memory or never end.

use std::num::NonZeroUsize;
use taonet_orchestrator::tools::load::cores;

/// The maximum number of seeds that one process runs storms for.
pub(crate) const MAX_SEEDS: usize = 1_000_000;

/// The maximum number of lines that `sim replay --trace` shows: the last ones.
pub(crate) const MAX_TRACE_LINES: usize = 2_000_000;

/// The maximum number of blocks that one command mines. Mainnet makes them in 38 years.
pub(crate) const MAX_BLOCKS: u64 = 100_000_000;

/// The maximum number of epochs that one command runs.
pub(crate) const MAX_EPOCHS: u64 = 1_000_000;

/// The maximum length of a load test: a week.
pub(crate) const MAX_LOAD_SECONDS: u64 = 7 * 24 * 3_600;

/// The maximum value of `--threads`.
const MAX_THREADS: usize = 1_024;

/// Parses `--threads`. No result depends on it, and each thread reserves memory, so at most four for each core start.
pub(crate) fn threads(text: &str) -> Result<usize, String> {
    let count = text.trim().parse::<usize>().ok().filter(|count| *count <= MAX_THREADS);
    count.map(|count| count.min(4 * cores())).ok_or_else(|| format!("expected a number up to {MAX_THREADS}"))
}

/// Like [`threads`], but refuses 0.
pub(crate) fn some_threads(text: &str) -> Result<NonZeroUsize, String> {
    NonZeroUsize::new(threads(text)?).ok_or_else(|| "expected at least one thread".to_owned())
}
