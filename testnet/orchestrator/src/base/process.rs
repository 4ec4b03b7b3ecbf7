//! Starts and stops the processes of a network, and takes care never to signal an unrelated process.
//!
//! Read `Process::start`, `Process::signal` and `stop_all` first. A `Process` is only a PID with a start time: it can
//! be copied and stored, and dropping it stops nothing. Its methods ask the system through `stat`.
//!
//! Rules:
//! 1. A process is identified by its PID and its start time, because PIDs are reused. Signals are sent through a pidfd,
//!    which stays bound to one process even if the PID is reused. Where the system has or allows none, `kill` is used.
//! 2. A PID in a file is not trusted. A process belongs to a network only if it has one of the network's files open for
//!    writing ([`Writers`]). These files are the logs, the databases and the [`OwnerLock`]. Notes beside them say which
//!    processes to ask (`pid_files.rs`), so that a command does not slow down with the other processes of the computer.
//! 3. The supervisor is the process that started the network. Each of the other processes has its own process group, so
//!    Ctrl-C reaches only the supervisor, which then stops the others in order.
//! 4. If the supervisor runs in the foreground, the other processes end when the supervisor exits or is killed. The
//!    supervisor holds a file lock ([`OwnerLock`]), and each process ends when this lock is released
//!    ([`follow_supervisor`]).
//! 5. To stop a process, this module sends SIGTERM, and then SIGKILL after [`STOP_TIMEOUT`]. If the process is still
//!    running after `2 * STOP_TIMEOUT`, it is reported to the caller. Such a process is blocked in the kernel, or
//!    cannot be signaled.
//! 6. Systems other than Linux have no `/proc`, so `ps.rs` asks `ps` and `lsof` there. Its answer serves for a second
//!    (`list_cache.rs`), except while a command waits for a process to stop, pause or resume.

pub mod list_cache;
pub mod open_files;
pub mod pid_files;
pub mod proc_files;
mod program;
pub(crate) mod ps;
mod tree;
mod writers;

pub use writers::Writers;

use super::layout::NetworkDir;
use rustix::process::{Pid, Signal, WaitId, WaitIdOptions, WaitIdStatus, kill_process, waitid};
use serde::{Deserialize, Serialize};
use std::{
    collections::BTreeMap,
    env,
    fs::{self, File},
    io,
    os::unix::{fs::OpenOptionsExt, process::CommandExt},
    path::{Path, PathBuf},
    process::{Command, Stdio},
    thread,
    time::{Duration, Instant},
};
use taonet_support::{
    files,
    logging::{LOG_FILE_VARIABLE, log_file},
    pid_note,
};

/// The environment variable that makes a process end with its supervisor. Its value is the path of the owner lock.
pub(crate) const SUPERVISOR_VARIABLE: &str = "TAONET_SUPERVISOR";

/// How long a process may take to stop; a node needs well under a second.
pub(crate) const STOP_TIMEOUT: Duration = Duration::from_secs(5);

/// The longest pause between two checks of a stopping process.
const POLL_INTERVAL: Duration = Duration::from_millis(10);

/// A process.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Process {
    /// The process id.
    pub pid: u32,
    /// The start time of the process. On Linux, this is the number of clock ticks since boot.
    pub started: u64,
}

impl Process {
    /// Starts `command` in its own process group, with its output appended to `log`.
    ///
    /// # Errors
    /// Fails if the log cannot be opened or the program cannot be started.
    pub fn start(command: &mut Command, log: &Path) -> io::Result<Process> {
        let pid = pid_files::start_noted(log, || {
            log_file::end_line(log)?;
            let file = files::append(log)?;
            command.env(LOG_FILE_VARIABLE, log).stdin(Stdio::null()).stdout(file.try_clone()?).stderr(file);
            Ok(command.process_group(0).spawn()?.id())
        })?;
        Ok(Process::of(pid).unwrap_or(Process { pid, started: 0 }))
    }

    /// The running process with this PID.
    fn of(pid: u32) -> Option<Process> {
        Some(Process { pid, started: stat(pid)?.started })
    }

    /// The current process.
    pub fn this() -> Process {
        let pid = std::process::id();
        Process::of(pid).unwrap_or(Process { pid, started: 0 })
    }

    /// Whether the process runs. A zombie counts as running until its last thread has ended, because its ports and
    /// files are in use until then.
    pub fn is_running(&self) -> bool {
        stat(self.pid).is_some_and(|stat| self.runs_as(&stat))
    }

    fn runs_as(&self, stat: &Stat) -> bool {
        stat.started == self.started && (stat.state != 'Z' || stat.threads > 1)
    }

    /// Whether the process is paused (SIGSTOP).
    pub fn is_paused(&self) -> bool {
        stat(self.pid).is_some_and(|stat| stat.started == self.started && stat.state == 'T')
    }

    /// The exit code, if the process has exited and is a child of the current process.
    pub(crate) fn exit_code(&self) -> Option<i32> {
        self.ending()?.exit_status()
    }

    /// The signal that has ended the process, if the process is a child of the current process.
    pub(crate) fn signal_that_ended(&self) -> Option<i32> {
        self.ending()?.terminating_signal()
    }

    /// How the process has ended, if it is a child of the current process. Does not reap it.
    fn ending(&self) -> Option<WaitIdStatus> {
        let options = WaitIdOptions::EXITED | WaitIdOptions::NOHANG | WaitIdOptions::NOWAIT;
        waitid(WaitId::Pid(self.number()?), options).ok()?
    }

    /// Kills the process (SIGKILL). Returns `false` if it still runs after [`STOP_TIMEOUT`].
    pub fn kill(&self) -> bool {
        self.signal(Signal::KILL);
        wait_until(|| !self.is_running())
    }

    /// Pauses the process (SIGSTOP) and waits until it is paused. Returns `false` if it ended first.
    pub fn pause(&self) -> bool {
        self.signal(Signal::STOP);
        wait_until(|| self.is_paused() || !self.is_running());
        self.is_paused()
    }

    /// Resumes the process (SIGCONT).
    pub fn resume(&self) {
        self.signal(Signal::CONT);
        wait_until(|| !self.is_paused());
    }

    /// The resident memory in bytes, or 0 if the process is not running.
    pub fn resident_bytes(&self) -> u64 {
        stat(self.pid)
            .filter(|stat| self.runs_as(stat))
            .map_or(0, |stat| program::resident_bytes(self.pid, &stat))
    }

    /// Sends a signal, unless the PID now belongs to another process.
    pub fn signal(&self, signal: Signal) {
        let Some(pid) = self.number() else { return };

        #[cfg(target_os = "linux")]
        {
            use rustix::process::{PidfdFlags, pidfd_open, pidfd_send_signal};
            // Open the pidfd before `is_running` checks the start time. If the PID is reused after the check, the pidfd
            // still refers to the checked process.
            if let Ok(handle) = pidfd_open(pid, PidfdFlags::empty())
                && (!self.is_running() || pidfd_send_signal(handle, signal).is_ok())
            {
                return;
            }
        }

        if self.is_running() {
            // Ignore an error, because the process may have just ended.
            let _ = kill_process(pid, signal);
        }
    }

    fn number(&self) -> Option<Pid> {
        Pid::from_raw(i32::try_from(self.pid).ok()?)
    }
}

/// The name of a signal, such as `SIGKILL`, or `signal 31` for one that seldom ends a process.
pub(crate) fn signal_name(number: i32) -> String {
    let names = [
        (Signal::ABORT, "SIGABRT"),
        (Signal::BUS, "SIGBUS"),
        (Signal::HUP, "SIGHUP"),
        (Signal::ILL, "SIGILL"),
        (Signal::INT, "SIGINT"),
        (Signal::KILL, "SIGKILL"),
        (Signal::SEGV, "SIGSEGV"),
        (Signal::TERM, "SIGTERM"),
    ];

    let known = names.iter().find(|(signal, _)| signal.as_raw() == number);
    known.map_or_else(|| format!("signal {number}"), |(_, name)| (*name).to_owned())
}

/// A file lock that the supervisor holds. The kernel releases the lock when the supervisor ends for any reason.
#[derive(Debug)]
pub(crate) struct OwnerLock {
    _locked: File,
}

impl OwnerLock {
    /// Takes the lock of the network in `dir`.
    ///
    /// # Errors
    /// Fails if the file cannot be created or locked.
    pub(crate) fn take(dir: &Path) -> io::Result<OwnerLock> {
        // Other users must not be able to open the file. Otherwise they could take the lock when the supervisor ends,
        // and the processes would keep running.
        let file = File::options().write(true).create_new(true).mode(0o600).open(OwnerLock::file(dir))?;
        file.lock()?;

        // Without the note, other commands search for the holder of the lock.
        let _ = pid_note::write(&file, std::process::id());
        Ok(OwnerLock { _locked: file })
    }

    /// Like [`OwnerLock::take`], for a stopped network, which may still have the file of its last start.
    pub(crate) fn take_again(dir: &Path) -> io::Result<OwnerLock> {
        match fs::remove_file(OwnerLock::file(dir)) {
            Err(error) if error.kind() != io::ErrorKind::NotFound => Err(error),
            _ => OwnerLock::take(dir),
        }
    }

    /// Whether a process holds the lock of the network in `dir`.
    pub(crate) fn is_taken(dir: &Path) -> bool {
        let path = OwnerLock::file(dir);
        path.is_file() && File::open(path).is_ok_and(|file| file.try_lock_shared().is_err())
    }

    /// The path of the lock of the network in `dir`.
    pub(crate) fn file(dir: &Path) -> PathBuf {
        NetworkDir::at(dir).supervisor_lock()
    }
}

/// If the current process has a supervisor, makes the process end when the supervisor ends. If the process is paused at
/// that time, it ends as soon as it is resumed.
pub fn follow_supervisor() {
    let Some(path) = env::var_os(SUPERVISOR_VARIABLE).map(PathBuf::from) else { return };
    let Ok(lock) = File::open(&path) else {
        // The supervisor has ended and removed its folder.
        std::process::exit(1);
    };

    // The supervisor holds the lock exclusively, so this blocks until it has ended.
    let wait = move || {
        loop {
            match lock.lock_shared() {
                Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
                Err(error) => return eprintln!("failed to watch the supervisor process: {error}"),
                Ok(()) => break,
            }
        }

        Process::this().signal(Signal::TERM);
    };
    thread::spawn(wait);
}

/// Waits until `reached` returns true. Returns `false` if that takes longer than [`STOP_TIMEOUT`].
pub fn wait_until(reached: impl Fn() -> bool) -> bool {
    let deadline = Instant::now() + STOP_TIMEOUT;
    while !reached() {
        if Instant::now() > deadline {
            return false;
        }
        thread::sleep(POLL_INTERVAL);
        list_cache::forget();
    }
    true
}

/// Stops all processes with SIGTERM, and with SIGKILL after [`STOP_TIMEOUT`]. Returns those that still run.
pub fn stop_all(processes: &[Process]) -> Vec<Process> {
    for process in processes {
        process.signal(Signal::TERM);
        // A paused process gets the signal when it is resumed.
        process.signal(Signal::CONT);
    }

    let started = Instant::now();
    loop {
        let stats = stats(processes.iter().map(|process| process.pid));
        let runs = |process: &Process| stats.get(&process.pid).is_some_and(|stat| process.runs_as(stat));
        let left: Vec<Process> = processes.iter().copied().filter(runs).collect();

        if left.is_empty() || started.elapsed() > 2 * STOP_TIMEOUT {
            list_cache::forget();
            return left;
        }

        if started.elapsed() > STOP_TIMEOUT {
            for process in &left {
                process.signal(Signal::KILL);
            }
        }

        // Most processes end within a few milliseconds, so the first pauses are short.
        thread::sleep((started.elapsed() / 8).clamp(Duration::from_millis(1), POLL_INTERVAL));
    }
}

/// What the system tells about a process.
#[derive(Clone, Default)]
pub(crate) struct Stat {
    /// The state letter of `ps`: `R` for running, `T` for paused, `Z` for a zombie.
    pub(crate) state: char,
    parent: u64,
    group: u64,
    /// Whether the process was forked and has not loaded a program of its own since. Only Linux tells.
    is_fork: bool,
    /// The processor time, in ticks of 10 ms.
    pub(crate) ticks: u64,
    /// The same without the children that have ended.
    pub(crate) own_ticks: u64,
    threads: u64,
    started: u64,
    /// Only `ps` fills this in.
    resident_bytes: u64,
}

/// The states of those of these processes that exist.
fn stats(pids: impl Iterator<Item = u32>) -> BTreeMap<u32, Stat> {
    if cfg!(target_os = "linux") {
        pids.filter_map(|pid| Some((pid, stat(pid)?))).collect()
    } else {
        ps::stats(&pids.collect::<Vec<_>>())
    }
}

/// The states of all processes.
fn all_stats() -> BTreeMap<u32, Stat> {
    if !cfg!(target_os = "linux") {
        return ps::all();
    }
    stats(proc_files::pids())
}

/// Reads the state of a process.
fn stat(pid: u32) -> Option<Stat> {
    if !cfg!(target_os = "linux") {
        return list_cache::stat(pid);
    }

    proc_files::stat(pid)
}

/// The state of a node's process.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[allow(missing_docs)]
pub enum NodeState {
    Running,
    Paused,
    Ended,
}

impl NodeState {
    /// The state of this process.
    pub fn of(process: Option<Process>) -> NodeState {
        match process {
            Some(process) if process.is_paused() => NodeState::Paused,
            Some(process) if process.is_running() => NodeState::Running,
            _ => NodeState::Ended,
        }
    }

    /// The name to display.
    pub fn name(self) -> &'static str {
        match self {
            NodeState::Running => "running",
            NodeState::Paused => "paused",
            NodeState::Ended => "stopped",
        }
    }
}
