//! The files that hold the log of a process, and their rotation.
//!
//! Rules:
//! 1. Everything that a process has written forms one stream of bytes. The log file holds the end of that stream, and
//!    `<log>.old` the part before it. `<log>.start` says how many bytes come before the log file, so a reader knows how
//!    many were deleted.
//! 2. A log is copied and emptied, not renamed, because programs keep it open. What they write between the copy and
//!    the emptying is lost.
//! 3. The log is locked during a rotation. A reader that holds a shared lock sees files that fit together.
//! 4. If `<log>.shown` exists, it says at which byte of the stream a reader begins.

use crate::files;
use std::{
    fs::{self, File, TryLockError},
    io::{self, Seek, SeekFrom, Write},
    os::unix::fs::FileExt,
    path::{Path, PathBuf},
};

/// The file with the part before the log.
pub fn old(log: &Path) -> PathBuf {
    log.with_added_extension("old")
}

fn start_file(log: &Path) -> PathBuf {
    log.with_added_extension("start")
}

/// All files of a log. They need not exist.
pub fn all(log: &Path) -> [PathBuf; 4] {
    [log.to_owned(), old(log), start_file(log), shown_file(log)]
}

fn shown_file(log: &Path) -> PathBuf {
    log.with_added_extension("shown")
}

/// At which byte of the stream a reader begins.
pub fn first_shown(log: &Path) -> u64 {
    files::read(&shown_file(log)).ok().and_then(|text| text.parse().ok()).unwrap_or(0)
}

/// Makes readers begin after all that the log has now. A log that does not exist has nothing to hide.
pub fn hide_so_far(log: &Path) -> io::Result<()> {
    let length = match fs::metadata(log) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(()),
        about => about?.len(),
    };
    files::replace(&shown_file(log), start(log).saturating_add(length).to_string().as_bytes())
}

/// How many bytes of the stream come before the log.
pub fn start(log: &Path) -> u64 {
    let counted = files::read(&start_file(log)).ok().and_then(|text| text.parse().ok());
    // The folders of version 0.3.0 have no count.
    counted.unwrap_or_else(|| fs::metadata(old(log)).map_or(0, |old| old.len()))
}

/// If the log has more than `longest` bytes, moves them to [`old`], but at most the last `2 * longest`.
pub fn rotate(log: &Path, longest: u64) -> io::Result<()> {
    if fs::symlink_metadata(log)?.len() <= longest {
        return Ok(());
    }

    // Skip this rotation if a reader or another rotation holds the lock.
    let file = files::append(log)?;
    if matches!(file.try_lock(), Err(TryLockError::WouldBlock)) {
        return Ok(());
    }

    let length = file.metadata()?.len();
    let before = start(log);
    // Another process may have moved the log meanwhile.
    if length <= longest {
        return Ok(());
    }

    let mut rest = File::open(log)?;
    rest.seek(SeekFrom::Start(length.saturating_sub(2 * longest)))?;
    files::replace(&old(log), &[])?;
    // The copy includes what the program writes meanwhile, up to a limit.
    io::copy(&mut io::Read::take(&rest, 3 * longest), &mut files::append(&old(log))?)?;
    file.set_len(0)?;

    let moved = before.saturating_add(rest.stream_position()?);
    files::replace(&start_file(log), moved.to_string().as_bytes())
}

/// Appends a newline if the log does not end with one, so that the next writer starts on a new line.
pub fn end_line(log: &Path) -> io::Result<()> {
    let mut file = files::append(log)?;
    let Some(at) = file.metadata()?.len().checked_sub(1) else { return Ok(()) };

    let mut last = [0];
    if File::open(log)?.read_at(&mut last, at)? == 1 && last != *b"\n" {
        file.write_all(b"\n")?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_log_that_is_too_long_is_moved_away_and_written_on() {
        let folder = tempfile::tempdir().expect("a folder");
        let log = folder.path().join("log");
        let mut process = files::append(&log).expect("a log");
        let mut write = |text: &str| {
            process.write_all(text.as_bytes()).and_then(|()| rotate(&log, 10)).expect("done");
            let read = |file| fs::read_to_string(file).unwrap_or_default();
            (read(old(&log)), read(log.clone()), start(&log))
        };
        assert_eq!(write("short\n"), (String::new(), "short\n".into(), 0));
        assert_eq!(write("longer\n"), ("short\nlonger\n".into(), String::new(), 13));
        assert_eq!(write("new\n"), ("short\nlonger\n".into(), "new\n".into(), 13));
        assert_eq!(
            write("only the end of this stays\n"),
            ("e end of this stays\n".into(), String::new(), 44)
        );
    }
}
