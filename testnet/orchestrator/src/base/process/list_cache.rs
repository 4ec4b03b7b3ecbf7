//! Caches the list of all processes. Without `/proc`, each list costs a run of `ps`, and a network's processes are
//! checked hundreds of times a second.
//!
//! Rules:
//! 1. A list serves for [`LIFETIME`]. A process that it lacks is asked about once, and added.
//! 2. The kernel tells without a list that a process is gone, or that a child of this process has ended. So these two
//!    are never out of date.

use super::{Process, Stat, all_stats, ps};
use rustix::{io::Errno, process::test_kill_process};
use std::{
    collections::BTreeMap,
    sync::{Mutex, PoisonError},
    time::{Duration, Instant},
};

const LIFETIME: Duration = Duration::from_secs(1);

static RECENT: Mutex<Option<CachedList>> = Mutex::new(None);

struct CachedList {
    made: Instant,
    stats: BTreeMap<u32, Stat>,
}

impl CachedList {
    fn stat(&mut self, pid: u32) -> Option<Stat> {
        // Ask the kernel first whether the process exists, which is cheap and never out of date.
        let process = Process { pid, started: 0 };
        if test_kill_process(process.number()?) == Err(Errno::SRCH) {
            return None;
        }

        if !self.stats.contains_key(&pid) {
            self.stats.extend(ps::stats(&[pid]));
        }

        // A child of this process that has ended since the list was made is a zombie now.
        let stat = self.stats.get(&pid)?.clone();
        Some(if process.ending().is_some() { Stat { state: 'Z', ..stat } } else { stat })
    }
}

/// Calls `read` with the cached list, after making a new one if it is missing or too old.
fn with_list<T>(read: impl FnOnce(&mut CachedList) -> T) -> T {
    let mut recent = RECENT.lock().unwrap_or_else(PoisonError::into_inner);
    recent.take_if(|list| list.made.elapsed() > LIFETIME);
    read(recent.get_or_insert_with(|| CachedList { stats: all_stats(), made: Instant::now() }))
}

/// The state of a process.
pub(super) fn stat(pid: u32) -> Option<Stat> {
    with_list(|list| list.stat(pid))
}

/// Reads the states of all processes.
pub(super) fn all<T>(read: impl FnOnce(&BTreeMap<u32, Stat>) -> T) -> T {
    with_list(|list| read(&list.stats))
}

/// Makes the next check ask the system again.
pub fn forget() {
    *RECENT.lock().unwrap_or_else(PoisonError::into_inner) = None;
}

#[cfg(test)]
mod tests {
    use super::*;
    use rustix::process::{WaitOptions, waitpid};
    use std::process::Command;

    #[test]
    fn one_list_answers_all_checks_and_yet_an_end_shows_at_once() {
        let mut list = CachedList { made: Instant::now(), stats: ps::all() };
        let log = tempfile::NamedTempFile::new().expect("a file");
        let child =
            Process::start(Command::new("tail").args(["-f", "/dev/null"]), log.path()).expect("it runs");
        let mut state = || list.stat(child.pid).map(|stat| stat.state);
        let new = state();
        let is_paused = child.pause();
        let listed = state();
        assert!(child.kill() && is_paused);
        assert!(new.is_some() && listed == new && new != Some('T'), "`ps` must not be asked again");
        assert_eq!(state(), Some('Z'));
        waitpid(child.number(), WaitOptions::empty()).expect("a child");
        assert_eq!(state(), None);
    }
}
