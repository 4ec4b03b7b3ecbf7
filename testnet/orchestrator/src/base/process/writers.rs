//! Finds out which processes belong to a network: those that have one of its files open for writing.
//!
//! The PIDs in a network's record cannot be trusted, so `NetworkRecord::find_processes` and `stop` rely on this list.
//! Whatever is listed here may get signals. `below`, `among` and `noted` all call `find`, and differ in which processes
//! they ask about, because asking all is slow. The *notes* (`pid_files.rs`) are files with the PIDs that last had a log
//! or a lock. A file is *uncertain* if it has no valid note, or may have further writers.

use super::{Process, pid_files::Notes, proc_files, ps, stat, stats};
use crate::base::layout::ProcessDir;
use rustix::fs::OFlags;
use std::{
    ffi::OsStr,
    fs,
    os::unix::fs::PermissionsExt,
    path::{Path, PathBuf},
};

/// The processes that have a network's log, database or owner lock open for writing. The list comes from the kernel.
#[derive(Clone, Debug, Default)]
pub struct Writers(Vec<(PathBuf, Process)>);

/// Which of the files of each process are wanted.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Files {
    First,
    All,
}

impl Writers {
    /// Finds the writers of all network files under `folder`. `folder` is compared with paths from the kernel, so it
    /// must be absolute and free of symbolic links.
    ///
    /// This asks about every process of the computer.
    pub fn below(folder: &Path) -> Writers {
        Writers::find(folder, None, Files::All)
    }

    /// Like [`Writers::below`], but asks only about these processes, and may stop at the first file of each.
    pub(crate) fn among(folder: &Path, pids: &[u32]) -> Writers {
        if pids.is_empty() { Writers::default() } else { Writers::find(folder, Some(pids), Files::First) }
    }

    /// Like [`Writers::below`], but asks only about the `recorded` processes and those that the notes in `dirs` name.
    /// `dirs` are `folder` itself, or networks in it.
    ///
    /// If the notes are uncertain about a file and none of these processes writes to it, all processes are asked. So a
    /// file that has writers is found with at least one, and further ones are found once that one has ended.
    pub(crate) fn noted(folder: &Path, dirs: &[&Path], recorded: &[u32]) -> Writers {
        // Elsewhere, a program can leave its wrapper unnoticed, and either way costs one start of `lsof`.
        if !cfg!(target_os = "linux") {
            return Writers::below(folder);
        }

        let mut notes = Notes::default();
        for dir in dirs {
            notes.read(dir);
        }
        notes.pids.extend(recorded);
        notes.pids.sort_unstable();
        notes.pids.dedup();

        let found = Writers::find(folder, Some(&notes.pids), Files::All);
        let has_writer = |file: &PathBuf| found.0.iter().any(|(written, _)| written == file);
        if notes.uncertain.iter().all(has_writer) { found } else { Writers::below(folder) }
    }

    /// Whether another process writes to the log in `folder`.
    pub fn any_in(folder: &Path) -> bool {
        !Writers::noted(folder, &[folder], &[]).others().is_empty()
    }

    /// Asks the system about `pids`, or about all processes if that is `None`.
    fn find(folder: &Path, pids: Option<&[u32]>, files: Files) -> Writers {
        let is_own = |file: &Path| {
            ProcessDir::is_log_or_lock(file) && folder.is_absolute() && file.starts_with(folder)
        };

        // Without `/proc`, ask `lsof`.
        if !cfg!(target_os = "linux") {
            let own: Vec<_> = ps::written_files(pids).into_iter().filter(|(file, _)| is_own(file)).collect();
            let stats = stats(own.iter().map(|(_, pid)| *pid));
            let writer = |(file, pid)| Some((file, Process { pid, started: stats.get(&pid)?.started }));
            return Writers(own.into_iter().filter_map(writer).collect());
        }

        let every_pid = || proc_files::pids().collect();
        let mut all = Vec::new();
        for process in pids.map_or_else(every_pid, <[u32]>::to_vec).into_iter().filter_map(Process::of) {
            // Only the files of this user's processes are visible.
            for open in fs::read_dir(format!("/proc/{}/fd", process.pid)).into_iter().flatten().flatten() {
                let Ok(file) = fs::read_link(open.path()) else { continue };

                // The symlink in `/proc/PID/fd` has write permission only if the file was opened for writing.
                let writes = || open.metadata().is_ok_and(|link| link.permissions().mode() & 0o200 != 0);
                // Look again at the end, because a program that was starting may have closed the file meanwhile.
                let is_still_open = || {
                    !is_inherited_until_exec(process.pid, &open.file_name())
                        && fs::read_link(open.path()).is_ok_and(|again| again == file)
                };

                if is_own(&file) && writes() && is_still_open() && process.is_running() {
                    all.push((file, process));
                    if files == Files::First {
                        break;
                    }
                }
            }
        }
        Writers(all)
    }

    /// The oldest process that writes to one of these files.
    pub fn of(&self, files: &[PathBuf]) -> Option<Process> {
        let writers = self.0.iter().filter(|(file, _)| files.contains(file)).map(|(_, process)| *process);
        writers.min_by_key(|process| (process.started, process.pid))
    }

    /// All writers except the current process.
    pub fn others(&self) -> Vec<Process> {
        let mut all: Vec<Process> = self.0.iter().map(|(_, process)| *process).collect();
        all.sort_unstable_by_key(|process| process.pid);
        all.dedup();
        all.retain(|process| process.pid != std::process::id());
        all
    }
}

/// Whether a process has this descriptor only until its program is loaded. A new process has copies of all files of its
/// parent until then, even if it has nothing to do with the parent's network.
fn is_inherited_until_exec(pid: u32, descriptor: &OsStr) -> bool {
    let flags = proc_files::field(pid, &format!("fdinfo/{}", descriptor.display()), "flags:");
    let flags = flags.and_then(|flags| u32::from_str_radix(&flags, 8).ok());

    // During `exec`, the process is no longer marked as a fork, and has no command line yet.
    let is_loading = || fs::read(format!("/proc/{pid}/cmdline")).is_ok_and(|line| line.is_empty());
    if flags.is_some_and(|flags| flags & OFlags::CLOEXEC.bits() != 0) {
        return stat(pid).is_some_and(|stat| stat.is_fork) || is_loading();
    }

    // `exec` clears that flag before it closes the files, so only the standard streams are sure to stay open.
    !matches!(descriptor.to_str(), Some("0" | "1" | "2")) && is_loading()
}
