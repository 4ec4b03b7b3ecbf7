//! Finds the processes of a neuron's program, and measures their memory and their use of the processor.
//!
//! Rules:
//! 1. A built-in neuron is one process, without children. A custom program is all that its wrapper has started: the
//!    wrapper's descendants, and the orphans in their process groups. The wrapper itself does not count.
//! 2. On Linux, memory that these processes share counts once. Other systems tell only the sum.

use super::{
    Process, Stat, all_stats, list_cache,
    proc_files::{self, threads},
    tree,
};
use rustix::process::Pid;
use std::{
    collections::{BTreeMap, BTreeSet},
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
        let threads = self.pids_of_program().into_iter().flat_map(threads);
        threads.filter_map(|thread| Some(thread.times()?.waiting)).sum()
    }

    /// The processor time of a neuron's program, in ticks of 10 ms. It includes threads that have ended. `None` if the
    /// program is awake, or if the system does not tell.
    pub(crate) fn ticks_of_sleeping_program(&self) -> Option<u64> {
        Some(self.sleeping_program()?.iter().map(|(_, stat)| stat.ticks).sum())
    }

    /// The exact processor time of the living threads of a neuron's program, which shows even a brief wake-up. `None`
    /// if the program is awake, or if the system does not tell.
    pub(crate) fn run_time_of_sleeping_program(&self) -> Option<Duration> {
        let threads = self.sleeping_program()?.into_iter().flat_map(|(pid, _)| threads(pid));
        let total: Option<Duration> = threads.map(|thread| Some(thread.times()?.running)).sum();

        // A kernel that keeps no such statistics may report zeros.
        total.filter(|total| !total.is_zero())
    }

    /// The processes of a neuron's program, unless one of their threads is running or ready to run. Only Linux tells.
    fn sleeping_program(&self) -> Option<Vec<(u32, Stat)>> {
        if !cfg!(target_os = "linux") {
            return None;
        }

        let processes = started_by(self.pid, &tree::of(self.pid).unwrap_or_else(all_stats));
        let is_awake = processes.iter().flat_map(|(pid, _)| threads(*pid)).any(|thread| thread.is_runnable());
        (!processes.is_empty() && !is_awake).then_some(processes)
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
    Some(proc_files::field(pid, file, label)?.strip_suffix(" kB")?.parse::<u64>().ok()? * 1_024)
}

#[cfg(all(test, target_os = "linux"))]
mod tests {
    use super::*;
    use crate::base::process::wait_until;
    use rustix::process::{Signal, kill_process_group};
    use std::{fs, process::Command};

    /// Its main thread only waits for a second one, which starts to compute when the file `go` exists.
    const PROGRAM: &str = "
import os, threading, time
def work():
    print('sleeps', flush=True)
    while not os.path.exists('go'):
        time.sleep(0.05)
    print('computes', flush=True)
    while True:
        pass
thread = threading.Thread(target=work)
thread.start()
thread.join()
";

    /// One `wait_until` may be too short for Python to start on a busy computer.
    fn eventually(reached: impl Fn() -> bool) -> bool {
        (0..12).any(|_| wait_until(&reached))
    }

    #[test]
    fn a_program_is_awake_while_any_of_its_threads_runs() {
        let folder = tempfile::tempdir().expect("a folder");
        let log = folder.path().join("log");
        let has_printed = |word: &str| fs::read_to_string(&log).expect("a log").contains(word);
        let mut shell = Command::new("sh");
        shell.args(["-c", "python3 -c \"$0\" & wait", PROGRAM]).current_dir(folder.path());
        let wrapper = Process::start(&mut shell, &log).expect("the shell runs");

        let is_asleep = || wrapper.ticks_of_sleeping_program().is_some();
        let has_slept = eventually(|| has_printed("sleeps") && is_asleep());
        fs::write(folder.path().join("go"), "").expect("the file is written");
        let has_woken = eventually(|| has_printed("computes") && !is_asleep());

        kill_process_group(wrapper.number().expect("a PID"), Signal::KILL).expect("the program is killed");
        assert!(has_slept && has_woken, "slept: {has_slept}, woke: {has_woken}");
    }
}
