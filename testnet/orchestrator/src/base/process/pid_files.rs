//! Notes in a network's folder that say which processes to look at. They save a search of all processes of the
//! computer, which takes longer than most commands.
//!
//! Rules:
//! 1. A lock file contains the PID of its last holder, and `log.pid` that of the last process that was started with the
//!    log. A note is only a hint: the kernel still has to confirm that the process writes to the file.
//! 2. `log.orphans` says that further processes may write to the log. The wrapper of a custom program creates it, and
//!    removes it when the program's last process has ended. So it stays if the wrapper is killed.
//! 3. A file without a valid note may have any writer. A command may be killed between starting a process and
//!    noting it.

use super::OwnerLock;
use crate::base::layout::{NodeDir, ProcessDir};
use std::{
    fs::{self, File},
    io::{self, ErrorKind},
    path::{Path, PathBuf},
};
use taonet_support::pid_note;

/// What the notes say about the writers of a network's files.
#[derive(Default)]
pub(super) struct Notes {
    /// The processes that may write to the files.
    pub(super) pids: Vec<u32>,
    /// The files that may have writers besides those in `pids`.
    pub(super) uncertain: Vec<PathBuf>,
}

impl Notes {
    /// Adds the notes in `dir` and in its direct subfolders.
    pub(super) fn read(&mut self, dir: &Path) {
        if OwnerLock::is_taken(dir) {
            let lock = OwnerLock::file(dir);
            self.add(&lock, &lock);
        }

        for folder in with_subfolders(dir) {
            let lock = NodeDir::at(&folder).database_lock();
            self.add(&lock, &lock);

            let log = ProcessDir::at(folder).log();
            self.add(&log, &ProcessDir::pid_note(&log));
            if ProcessDir::orphan_note(&log).exists() {
                self.uncertain.push(log);
            }
        }
    }

    fn add(&mut self, file: &Path, note: &Path) {
        match pid_note::read(note) {
            Some(pid) => self.pids.push(pid),
            None if file.exists() => self.uncertain.push(file.to_owned()),
            None => {}
        }
    }
}

/// Calls `start`, which opens `log`, starts a process that writes to it, and returns its PID. Notes that PID.
pub fn start_noted(log: &Path, start: impl FnOnce() -> io::Result<u32>) -> io::Result<u32> {
    if !ProcessDir::is_log(log) {
        return start();
    }

    let note = ProcessDir::pid_note(log);
    if log.exists() && pid_note::read(&note).is_none() {
        // A log without a note may have unknown writers. The new note must not hide them.
        OrphanMark::set(log)?;
    }
    remove_if_present(&note)?;

    let pid = start()?;
    // The process runs, so this is no reason to fail. Without its note, it is found by a search.
    let _ = File::create_new(note).and_then(|file| pid_note::write(&file, pid));
    Ok(pid)
}

/// Notes that no process has been started with this log yet. No process has the PID 0.
pub(crate) fn note_unused(log: &Path) -> io::Result<()> {
    let note = ProcessDir::pid_note(log);
    remove_if_present(&note)?;
    pid_note::write(&File::create_new(note)?, 0)
}

/// The file `log.orphans`, which says that further processes may write to a log. It stays unless
/// [`OrphanMark::remove`] is called.
pub(crate) struct OrphanMark(PathBuf);

impl OrphanMark {
    /// Marks a log. Returns `None` if it has the mark already, for processes that the caller knows nothing about.
    pub(crate) fn set(log: &Path) -> io::Result<Option<OrphanMark>> {
        let path = ProcessDir::orphan_note(log);
        match File::create_new(&path) {
            Ok(_) => Ok(Some(OrphanMark(path))),
            Err(error) if error.kind() == ErrorKind::AlreadyExists => Ok(None),
            Err(error) => Err(error),
        }
    }

    pub(crate) fn remove(self) {
        // A mark that stays only costs a search.
        let _ = fs::remove_file(self.0);
    }

    /// Removes all marks of the network in `dir`. Call this only when no process writes to its logs.
    pub(crate) fn remove_all(dir: &Path) {
        for folder in with_subfolders(dir) {
            OrphanMark(ProcessDir::orphan_note(&ProcessDir::at(folder).log())).remove();
        }
    }
}

/// `dir` and the folders in it, without symbolic links.
fn with_subfolders(dir: &Path) -> impl Iterator<Item = PathBuf> {
    let entries = fs::read_dir(dir).into_iter().flatten().flatten();
    let folders = entries.filter(|entry| entry.file_type().is_ok_and(|kind| kind.is_dir()));
    folders.map(|entry| entry.path()).chain([dir.to_owned()])
}

fn remove_if_present(file: &Path) -> io::Result<()> {
    match fs::remove_file(file) {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(()),
        result => result,
    }
}
