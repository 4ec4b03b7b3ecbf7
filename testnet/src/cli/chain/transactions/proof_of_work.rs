//! Searches for a proof of work, on several threads.
//!
//! The registration commands in `subnets.rs` and `miners.rs` call `solve`. It starts the threads on the node's last
//! block, switches them to each new block, and returns the first solution for one of the two newest blocks. The hash
//! that a nonce gives is its *seal*. The hashing itself is in `taonet_subnets::registration`.

use crate::cli::{chain::session::Session, input::keys};
use std::{
    num::NonZeroUsize,
    ops::Range,
    sync::{
        Arc, PoisonError, RwLock,
        atomic::{AtomicBool, AtomicU64, Ordering::Relaxed},
    },
    thread::{self, JoinHandle},
    time::{Duration, Instant},
};
use taonet_api::ApiError;
use taonet_chain::{AccountId, Hash};
use taonet_subnets::registration::{historic::Work, work::Challenge};
use tokio::sync::mpsc;

/// How many nonces a thread tries before it checks for a new block. Trying that many takes a few milliseconds.
const NONCES: u64 = 4_096;

/// How often progress is shown.
const PROGRESS: Duration = Duration::from_secs(1);

/// The capacity of the channel for solutions. If the channel is full, further solutions are dropped, because only one
/// is needed.
const WAITING: usize = 16;

/// The kind of a proof of work, and what its seal depends on beside the block.
#[derive(Clone, Copy)]
pub(super) enum Sealer {
    /// For the call `register`.
    Historic { hotkey: AccountId },
    /// For the call `pow_register`.
    Current { netuid: u16, hotkey: AccountId, coldkey: AccountId },
}

/// The proof-of-work problem for one block.
#[derive(Clone, Copy)]
struct Puzzle {
    block_number: u64,
    hash: Hash,
    sealer: Sealer,
    difficulty: u64,
}

impl Puzzle {
    fn solve(&self, nonces: Range<u64>) -> Option<Solution> {
        let Puzzle { block_number, hash: Hash(hash), sealer, difficulty } = *self;
        let (nonce, seal) = match sealer {
            Sealer::Historic { hotkey } => Work::new(&hash, &hotkey.0).solve(difficulty, nonces),
            Sealer::Current { netuid, hotkey, coldkey } => {
                Challenge::new(netuid, &hash, &hotkey.0, &coldkey.0).solve(difficulty, nonces)
            }
        }?;
        Some(Solution { block_number, nonce, seal })
    }
}

/// A nonce whose seal meets the difficulty.
#[derive(Clone, Copy, Debug)]
pub(super) struct Solution {
    pub(super) block_number: u64,
    pub(super) nonce: u64,
    pub(super) seal: [u8; 32],
}

/// The state that all search threads share.
struct Shared {
    puzzle: RwLock<Puzzle>,
    next_nonce: AtomicU64,
    tried: AtomicU64,
    stop: AtomicBool,
}

/// The threads that search for solutions. They stop when the solver is dropped.
struct Solver {
    shared: Arc<Shared>,
    threads: Vec<JoinHandle<()>>,
    solutions: mpsc::Receiver<Solution>,
}

impl Solver {
    fn start(puzzle: Puzzle, first_nonce: u64, threads: usize) -> Solver {
        let (sender, solutions) = mpsc::channel(WAITING);
        let shared = Arc::new(Shared {
            puzzle: RwLock::new(puzzle),
            next_nonce: AtomicU64::new(first_nonce),
            tried: AtomicU64::new(0),
            stop: AtomicBool::new(false),
        });

        let start = |_| {
            let shared = Arc::clone(&shared);
            let sender = sender.clone();
            thread::spawn(move || search(&shared, &sender))
        };
        let threads = (0..threads.max(1)).map(start).collect();

        Solver { shared, threads, solutions }
    }

    /// Switches all threads to another block.
    fn switch_to(&self, puzzle: Puzzle) {
        *self.shared.puzzle.write().unwrap_or_else(PoisonError::into_inner) = puzzle;
    }

    fn tried(&self) -> u64 {
        self.shared.tried.load(Relaxed)
    }
}

impl Drop for Solver {
    fn drop(&mut self) {
        self.shared.stop.store(true, Relaxed);
        for thread in self.threads.drain(..) {
            // A thread that panicked has already printed its message.
            let _ = thread.join();
        }
    }
}

/// The loop of one search thread. It takes the next range of nonces and tries it on the current puzzle.
fn search(shared: &Shared, solutions: &mpsc::Sender<Solution>) {
    while !shared.stop.load(Relaxed) {
        let puzzle = *shared.puzzle.read().unwrap_or_else(PoisonError::into_inner);
        let first = shared.next_nonce.fetch_add(NONCES, Relaxed);
        if let Some(solution) = puzzle.solve(first..first.saturating_add(NONCES)) {
            // If the channel is full, enough solutions are waiting.
            let _ = solutions.try_send(solution);
        }
        shared.tried.fetch_add(NONCES, Relaxed);
    }
}

/// Finds a solution that the node will accept, and shows the progress.
pub(super) async fn solve(
    session: &Session,
    sealer: Sealer,
    difficulty: u64,
    threads: Option<NonZeroUsize>,
) -> Result<Solution, ApiError> {
    let threads = threads.map_or_else(taonet_orchestrator::tools::load::cores, NonZeroUsize::get);
    let client = &session.client;
    let mut heads = client.heads(None).await?;

    let puzzle = |block_number: u64, hash: &str| Puzzle {
        block_number,
        hash: Hash::from_hex(hash).unwrap_or_default(),
        sealer,
        difficulty,
    };

    let last = client.last_block().await?;
    let mut head = last.height;
    let first_nonce = u64::from_le_bytes(*keys::entropy()?.first_chunk().unwrap_or(&[0; 8]));
    let mut solver = Solver::start(puzzle(last.height, &last.hash), first_nonce, threads);

    let started = Instant::now();
    let mut screen = session.output.screen();
    let mut tick = tokio::time::interval_at(tokio::time::Instant::now() + PROGRESS, PROGRESS);

    let solution = loop {
        tokio::select! {
            new = heads.message() => {
                let new = new?.ok_or_else(ApiError::stopping)?;
                head = new.height;
                solver.switch_to(puzzle(new.height, &new.hash));
            }
            solution = solver.solutions.recv() => match solution {
                // The chain accepts solutions only for its latest blocks, so skip one for an older block.
                Some(solution) if solution.block_number.saturating_add(1) >= head => break solution,
                _ => {}
            },
            _ = tick.tick() => {
                screen.progress(&progress(solver.tried(), started.elapsed(), difficulty, threads, head));
            }
        }
    };

    let block = solution.block_number;
    let seconds = started.elapsed().as_secs_f64();
    screen.line(format!("solved for block {block} after {} hashes in {seconds:.1} s", solver.tried()));
    Ok(solution)
}

/// Formats the hash rate and the expected time. The difficulty is the average number of hashes per solution.
fn progress(tried: u64, elapsed: Duration, difficulty: u64, threads: usize, head: u64) -> String {
    let rate = tried as f64 / elapsed.as_secs_f64().max(1e-3);
    let expected = if rate > 0.0 {
        format!("expected time {:.0} s", difficulty as f64 / rate)
    } else {
        "starting".into()
    };
    format!("block {head}: {:.2} million hashes per second on {threads} threads, {expected}", rate / 1e6)
}

#[cfg(test)]
mod tests {
    use super::*;
    use taonet_subnets::registration::historic::meets;

    fn puzzle(block_number: u64, difficulty: u64) -> Puzzle {
        let sealer = Sealer::Historic { hotkey: AccountId([9; 32]) };
        Puzzle { block_number, hash: Hash([block_number as u8; 32]), sealer, difficulty }
    }

    #[test]
    fn all_threads_find_solutions_and_turn_to_new_blocks() {
        let mut solver = Solver::start(puzzle(1, 1_000), 0, 3);
        let found = solver.solutions.blocking_recv().expect("a solution");
        assert_eq!(found.block_number, 1);
        assert!(meets(&found.seal, 1_000) && Work::new(&[1; 32], &[9; 32]).seal(found.nonce) == found.seal);
        solver.switch_to(puzzle(2, 1_000));
        let mut solutions = std::iter::from_fn(|| solver.solutions.blocking_recv());
        let found = solutions.find(|found| found.block_number == 2).expect("a solution for block 2");
        assert!(Work::new(&[2; 32], &[9; 32]).seal(found.nonce) == found.seal);
    }

    #[test]
    fn a_solver_that_is_dropped_ends_its_threads() {
        let solver = Solver::start(puzzle(1, u64::MAX), 0, 2);
        let shared = Arc::downgrade(&solver.shared);
        drop(solver);
        assert!(shared.upgrade().is_none(), "a thread still runs");
    }

    #[test]
    fn progress_shows_speed_and_expected_time() {
        let text = progress(2_000_000, Duration::from_secs(2), 10_000_000, 2, 77);
        assert_eq!(text, "block 77: 1.00 million hashes per second on 2 threads, expected time 10 s");
        assert!(progress(0, Duration::ZERO, 1, 1, 7).ends_with("starting"));
    }
}
