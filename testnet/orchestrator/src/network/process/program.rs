//! Finds the processes of a neuron's program, and measures their memory and their time spent waiting for a processor.
//!
//! Rules:
//! 1. A built-in neuron is one process, without children. A custom program is all that its wrapper has started: the
//!    wrapper's descendants, and the orphans in their process groups. The wrapper itself does not count.
//! 2. On Linux, memory that these processes share counts once. Other systems tell only the sum.

use super::{Process, Stat, all_stats, list_cache, tree};
use rustix::process::Pid;
use std::{
    collections::{BTreeMap, BTreeSet},
    fs,
    time::Duration,
};

impl Process {
    /// The process groups of all that this process has started, except its own group.
    pub(crate) fn groups_of_descendants(&self) -> Vec<Pid> {
        let mut all = tree::of(self.pid).unwrap_or_else(all_stats);
        let own = all.get(&self.pid).map(|stat| stat.group);
        all.retain(|_, stat| Some(stat.group) != own);

        let groups = BTreeSet::from_iter(started_by(self.pid, &all).into_iter().map(|(_, stat)| stat.group));
        groups.into_iter().filter_map(|group| Pid::from_raw(group.try_into().ok()?)).collect()
    }

    /// The processes of a neuron's program. The list is empty on other systems than Linux.
    pub(crate) fn pids_of_program(&self) -> Vec<u32> {
        if !cfg!(target_os = "linux") || !self.is_running() {
            return Vec::new();
        }

        let all = tree::of(self.pid).unwrap_or_else(all_stats);
        started_by(self.pid, &all).into_iter().map(|(pid, _)| pid).collect()
    }

    /// For how long the living threads of a neuron's program have waited for a processor, in all. Only Linux tells.
    pub(crate) fn time_without_processor(&self) -> Duration {
        let threads = |(pid, _)| fs::read_dir(format!("/proc/{pid}/task")).into_iter().flatten().flatten();
        // The second field of `schedstat` is the time that a thread has spent on the run queue, in nanoseconds.
        let waited = |thread: fs::DirEntry| {
            fs::read_to_string(thread.path().join("schedstat")).ok()?.split(' ').nth(1)?.parse::<u64>().ok()
        };

        let all = tree::of(self.pid).unwrap_or_else(all_stats);
        Duration::from_nanos(
            started_by(self.pid, &all).into_iter().flat_map(threads).filter_map(waited).sum(),
        )
    }

    /// The resident memory of a neuron's program in bytes, or 0 if the neuron is not running.
    pub fn resident_bytes_of_program(&self) -> u64 {
        if !self.is_running() {
            return 0;
        }

        let started = match tree::of(self.pid) {
            Some(tree) => started_by(self.pid, &tree),
            None => list_cache::all(|all| started_by(self.pid, all)),
        };

        // Sum the proportional sizes (PSS), so that memory which these processes share counts once.
        let sizes = || started.iter().map(|(pid, stat)| (*pid, resident_bytes(*pid, stat)));
        let sum = sizes().map(|(pid, whole)| bytes_in(pid, "smaps_rollup", "Pss:").unwrap_or(whole)).sum();

        // PSS also divides the pages that are shared with other programs, so the sum may be too small. Report at least
        // the size of the largest process. A built-in neuron has no children, and reports its own size.
        sizes().map(|(_, whole)| whole.max(sum)).max().unwrap_or_else(|| self.resident_bytes())
    }
}

/// The descendants of `wrapper`, and the orphans in their process groups.
fn started_by(wrapper: u32, all: &BTreeMap<u32, Stat>) -> Vec<(u32, Stat)> {
    let mut family = BTreeSet::from([u64::from(wrapper)]);
    let mut found = Vec::new();

    // Repeat until a pass adds nothing, because a child may be listed before its parent.
    loop {
        let known = found.len();
        for (&pid, stat) in all {
            // A group has the number of its first process.
            let belongs = family.contains(&stat.parent) || family.contains(&stat.group);
            if belongs && family.insert(pid.into()) {
                found.push((pid, stat.clone()));
            }
        }
        if found.len() == known {
            return found;
        }
    }
}

/// The resident memory of one process.
pub(super) fn resident_bytes(pid: u32, stat: &Stat) -> u64 {
    bytes_in(pid, "status", "VmRSS:").unwrap_or(stat.resident_bytes)
}

/// Reads a line such as `VmRSS: 120 kB` from a file of `/proc`.
fn bytes_in(pid: u32, file: &str, label: &str) -> Option<u64> {
    let text = fs::read_to_string(format!("/proc/{pid}/{file}")).ok()?;
    let size = text.lines().find_map(|line| line.strip_prefix(label))?;
    Some(size.trim().strip_suffix(" kB")?.parse::<u64>().ok()? * 1_024)
}
