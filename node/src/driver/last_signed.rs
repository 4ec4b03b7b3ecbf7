//! The file `last-signed` in a node's folder, which says how far the database had come when the node last signed.
//!
//! The file lies outside the database, so that the node notices if the database has been cut short or restored from a
//! backup. It is written after each sync of the database, but is not synced itself. So it may lag behind the database,
//! and is never ahead of it. Only a change of branch is synced, because a node assumes that it has signed nothing on
//! any later branch.

use crate::{config::LAST_SIGNED, error::Error, store::Syncs};
use std::{
    fs::{self, File},
    io::{self, ErrorKind},
    os::unix::fs::FileExt,
    path::{Path, PathBuf},
};
use taonet_consensus::LogPosition;

/// The file `last-signed`, and the position that it holds.
pub(crate) struct LastSigned {
    path: PathBuf,
    /// Opened at the first write.
    file: Option<File>,
    position: Option<LogPosition>,
    syncs: Syncs,
}

impl LastSigned {
    /// Reads the file in a node's folder, if there is one.
    pub(crate) fn load(dir: &Path, syncs: Syncs) -> Result<LastSigned, Error> {
        let path = dir.join(LAST_SIGNED);
        let unreadable = |why: String| {
            let remedy = "delete the file; if the database was restored from a backup, move the \
                          database aside too";
            Error::config(&path, why, remedy)
        };

        let text = match fs::read_to_string(&path) {
            Ok(text) => text,
            Err(error) if error.kind() == ErrorKind::NotFound => String::new(),
            Err(error) => return Err(unreadable(error.to_string())),
        };

        // A power failure can leave a new file empty, or filled with zeros.
        let position = if text.trim_matches('\0').is_empty() {
            None
        } else {
            Some(parse(&text).ok_or_else(|| unreadable("the file is damaged".to_owned()))?)
        };

        Ok(LastSigned { path, file: None, position, syncs })
    }

    pub(crate) fn position(&self) -> Option<LogPosition> {
        self.position
    }

    /// Stores a position, unless the file has it already.
    pub(crate) fn store(&mut self, position: LogPosition) -> Result<(), Error> {
        if self.position != Some(position) {
            self.write(position).map_err(|error| Error::storage(&self.path, error))?;
            self.position = Some(position);
        }
        Ok(())
    }

    fn write(&mut self, position: LogPosition) -> io::Result<()> {
        let file = match &self.file {
            Some(file) => file,
            None => {
                let file = File::options().write(true).create(true).truncate(false).open(&self.path)?;
                self.file.insert(file)
            }
        };

        // Every line has the same length, so one write replaces the whole file.
        let LogPosition { branch, height, checksum } = position;
        let line = format!("branch {branch:<10} height {height:<20} checksum {checksum:<20}\n");
        file.write_all_at(line.as_bytes(), 0)?;

        let changes_branch = self.position.is_some_and(|before| before.branch != branch);
        if changes_branch && self.syncs == Syncs::On { file.sync_data() } else { Ok(()) }
    }
}

/// How far the node in `dir` had come when it last signed, whatever has happened to its database since.
pub fn last_signed_in(dir: &Path) -> Option<LogPosition> {
    read_last_signed(dir).ok()?
}

/// Like [`last_signed_in`], but a damaged file is an error, as it is for the node.
pub fn read_last_signed(dir: &Path) -> Result<Option<LogPosition>, Error> {
    Ok(LastSigned::load(dir, Syncs::Off)?.position())
}

fn parse(text: &str) -> Option<LogPosition> {
    let words: Vec<&str> = text.split_whitespace().collect();
    let ["branch", branch, "height", height, "checksum", checksum] = words[..] else { return None };

    Some(LogPosition {
        branch: branch.parse().ok()?,
        height: height.parse().ok()?,
        checksum: checksum.parse().ok()?,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_short_position_replaces_a_long_one() {
        let dir = tempfile::tempdir().expect("a folder");
        let load = || LastSigned::load(dir.path(), Syncs::On).expect("readable");
        assert_eq!(load().position(), None);

        let longest = LogPosition { branch: u32::MAX, height: u64::MAX, checksum: u64::MAX };
        for position in [longest, LogPosition { branch: 0, height: 1, checksum: 2 }] {
            load().store(position).expect("written");
            assert_eq!(load().position(), Some(position));
        }
    }

    #[test]
    fn a_file_that_was_never_written_counts_as_missing_and_a_damaged_one_is_an_error() {
        let dir = tempfile::tempdir().expect("a folder");
        let load = |text: &str| {
            fs::write(dir.path().join(LAST_SIGNED), text).expect("written");
            LastSigned::load(dir.path(), Syncs::On).map(|file| file.position())
        };

        assert_eq!(load("").expect("empty"), None);
        assert_eq!(load("\0\0\0").expect("zeros"), None);
        assert!(load("branch 0 height").expect_err("cut short").to_string().contains("damaged"));
    }
}
