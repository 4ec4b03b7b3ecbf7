//! The processes of a custom program: its shell, and all that the shell has started.
//!
//! Rules:
//! 1. On Linux, the wrapper adopts each process whose parent ends. So a process that detaches stays in view. Other
//!    systems show it only while its parent lives, or while it stays in the shell's process group.
//! 2. A program has ended when its shell has failed, or when its last process has ended. So what a script leaves in the
//!    background runs on, as in a terminal.
//! 3. After a shell that succeeds, the program has the exit status of the process that ends last. One that SIGTERM ends
//!    does not count, because scripts stop their helpers in that way.

use crate::base::Process;
use rustix::process::{Pid, Signal, WaitOptions, kill_process_group, test_kill_process_group, wait};
use std::{io, os::unix::process::ExitStatusExt, process::ExitStatus, time::Duration};
use taonet_support::streams::print_line;
use tokio::{
    signal::unix::{self, SignalKind},
    time::{Instant, timeout},
};

/// How often a program without a shell is looked at. No signal announces the end of a process that was not adopted.
const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// The shell of a custom program, and all processes that it has started.
pub(super) struct ProcessTree {
    /// Also the number of the shell's process group.
    shell: Pid,
    /// The exit status of the program so far. `None` while the shell runs.
    status: Option<ExitStatus>,
    /// Whether the shell has exited with an error.
    has_failed: bool,
    /// Whether the shell's process group has become empty.
    has_lost_group: bool,
    /// Whether this process adopts orphans, as a Linux subreaper.
    adopts: bool,
    child_ended: unix::Signal,
}

/// How the stop of a program has gone.
pub(super) struct Stopped {
    /// Whether it is certain that no process of the program is left.
    pub(super) is_complete: bool,
    /// Whether it took SIGKILL.
    pub(super) has_timed_out: bool,
}

impl ProcessTree {
    /// Starts the shell. From now on, this value collects all children of this process.
    pub(super) fn start(spawn_shell: impl FnOnce() -> io::Result<Pid>) -> io::Result<ProcessTree> {
        // If the system refuses, detached processes get out of view, as on systems other than Linux.
        #[cfg(target_os = "linux")]
        let adopts = rustix::process::set_child_subreaper(Some(rustix::process::getpid())).is_ok();
        #[cfg(not(target_os = "linux"))]
        let adopts = false;

        let child_ended = unix::signal(SignalKind::child())?;
        let shell = spawn_shell()?;
        Ok(ProcessTree { shell, status: None, has_failed: false, has_lost_group: false, adopts, child_ended })
    }

    /// Sends a signal to each process once.
    pub(super) fn signal(&self, signal: Signal) {
        let mut groups = Process::this().groups_of_descendants();
        // Once the shell's group is empty, its number may be given to another.
        if !self.has_lost_group && !groups.contains(&self.shell) {
            groups.push(self.shell);
        }

        for group in groups {
            // The group may have ended already.
            let _ = kill_process_group(group, signal);
        }
    }

    /// Reaps the processes that have ended, and updates the exit status. Returns whether any process is left.
    fn collect(&mut self) -> bool {
        let has_children = loop {
            let (pid, status) = match wait(WaitOptions::NOHANG) {
                Ok(Some((pid, status))) => (pid, ExitStatus::from_raw(status.as_raw())),
                // `Ok(None)`: children are still running. An error: there are no children.
                other => break other.is_ok(),
            };

            if pid == self.shell {
                self.status = Some(status);
                self.has_failed = !status.success();
            } else if !self.has_failed && status.signal() != Some(Signal::TERM.as_raw()) {
                // This counts only after the shell has ended.
                self.status = self.status.and(Some(status));
            }
        };

        self.has_lost_group |= test_kill_process_group(self.shell).is_err();
        has_children || !self.has_lost_group
    }

    /// Waits until the shell has failed, or the program's last process has ended.
    pub(super) async fn ended(&mut self) -> ExitStatus {
        loop {
            let runs = self.collect();
            match self.status {
                Some(status) if self.has_failed || !runs => return status,
                Some(_) => drop(timeout(POLL_INTERVAL, self.child_ended.recv()).await),
                None => drop(self.child_ended.recv().await),
            }
        }
    }

    /// Sends SIGTERM to all processes, and SIGKILL after `grace`. Warns and gives up after `2 * grace`.
    pub(super) async fn stop(mut self, grace: Duration) -> Stopped {
        let started = Instant::now();
        let mut has_timed_out = false;
        if self.collect() {
            self.signal(Signal::TERM);
            self.signal(Signal::CONT);
        }

        while self.collect() {
            if started.elapsed() > 2 * grace {
                let groups = Process::this().groups_of_descendants();
                let groups = Vec::from_iter(groups.iter().map(|group| group.as_raw_pid().to_string()));
                print_line(format!("warning: SIGKILL did not stop process groups {}", groups.join(" ")));
                return Stopped { is_complete: false, has_timed_out: true };
            } else if started.elapsed() > grace {
                self.signal(Signal::KILL);
                has_timed_out = true;
            }
            let _ = timeout(POLL_INTERVAL, self.child_ended.recv()).await;
        }
        Stopped { is_complete: self.adopts, has_timed_out }
    }
}
