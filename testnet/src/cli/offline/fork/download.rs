//! Saves the download of a fork in taonet's home folder, so that an interrupted one can be resumed.
//!
//! A download arrives in pages, which are appended to a `.part` file. A finished fork is saved as a genesis file. A
//! subnet has at most one file of each kind.
//!
//! `fork.rs` drives the download. It starts from `Pages::earlier`, passes each new page to `Pages::save`, and calls
//! `Pages::explain` if the download fails. After a success it calls `Pages::keep`, or `Pages::remove` once the genesis
//! has been printed. A failure to save is only a warning, and never stops a download.

use crate::cli::input::toml_strings;
use std::{
    fs::{self, File},
    io::{self, Write},
    path::{Path, PathBuf},
};
use taonet_api::{ApiError, ErrorName};
use taonet_chain::Genesis;
use taonet_orchestrator::disk::Home;
use taonet_runtime::Download;
use taonet_support::files;

/// The size limit for the file of an interrupted fork: more than all values that a fork reads, with their keys.
const MAX_PART_BYTES: u64 = 256 << 20;

fn file(netuid: u16, ending: &str) -> PathBuf {
    Home::find().folder().fork(netuid, ending)
}

/// How the name of a file with pages ends.
fn ending(is_of_earlier_block: bool) -> &'static str {
    if is_of_earlier_block { "earlier.part" } else { "part" }
}

fn cannot_save(path: &Path, error: &io::Error) -> String {
    format!("Failed to save the download to {}: {error}.", path.display())
}

/// Replaces the subnet's file with this ending. Returns its name, or a sentence on why it cannot be written.
fn write(netuid: u16, ending: &str, bytes: &[u8]) -> Result<String, String> {
    let path = file(netuid, ending);
    match fs::create_dir_all(Home::find().path()).and_then(|()| files::replace(&path, bytes)) {
        Ok(()) => Ok(path.display().to_string()),
        Err(error) => Err(cannot_save(&path, &error)),
    }
}

/// The file with the pages of a download. Each is written as it arrives, so that not even a kill loses one.
pub(super) struct Pages {
    pub(super) netuid: u16,
    is_of_earlier_block: bool,
    pub(super) path: PathBuf,
    /// `None` before the first page. Afterwards the open file, or why it cannot be written.
    file: Option<Result<File, String>>,
}

impl Pages {
    /// The download of an earlier block has a file of its own, so that no fork of the newest block continues it.
    pub(super) fn of(netuid: u16, is_of_earlier_block: bool) -> Pages {
        Pages { netuid, is_of_earlier_block, path: file(netuid, ending(is_of_earlier_block)), file: None }
    }

    /// The words for what will continue from this file, for use in messages.
    fn next(&self) -> &'static str {
        if self.is_of_earlier_block { "the next download of this block" } else { "the next fork" }
    }

    /// Saves a fork for `--fork FILE`, in place of its pages. Returns the name of the file.
    pub(super) fn keep(&self, ending: &str, genesis: &Genesis) -> Result<String, String> {
        let name = write(self.netuid, ending, toml_strings::escaped(genesis.to_toml()).as_bytes())?;
        self.remove();
        Ok(name)
    }

    /// Lets the next fork begin anew.
    pub(super) fn remove(&self) {
        // There is no such file if it could not be written.
        drop(fs::remove_file(&self.path));
    }

    /// The download to continue, if there is one.
    pub(super) fn earlier(&self) -> Option<Download> {
        Download::from_pages(&files::read_bytes(&self.path, MAX_PART_BYTES).ok()?)
    }

    /// Saves a page. Returns a message for the user after the first page, and when saving fails for the first time.
    pub(super) fn save(&mut self, page: &[u8]) -> Option<String> {
        let path = &self.path;
        let file = match &mut self.file {
            // The first page replaces the file.
            None => write(self.netuid, ending(self.is_of_earlier_block), page)
                .and_then(|_| files::append(path).map_err(|error| cannot_save(path, &error))),
            Some(Ok(file)) => match file.write_all(page) {
                Ok(()) => return None,
                Err(error) => Err(cannot_save(path, &error)),
            },
            // The user has been warned already.
            Some(Err(_)) => return None,
        };

        let message = match &file {
            Ok(_) => format!(" if this is interrupted, {} will resume from {}", self.next(), path.display()),
            Err(why) => format!("warning: {why}"),
        };
        self.file = Some(file);
        Some(message)
    }

    /// Adds to the error of a failed download what has been saved, and how to go on from there.
    pub(super) fn explain(&self, download: &Download, mut error: ApiError) -> ApiError {
        let saved = match (&download.draft, &self.file) {
            // Everything readable was read, but the genesis is incomplete. Save that draft in place of the pages.
            (Some(draft), _) => self.keep("incomplete.toml", draft).map(|file| {
                format!(
                    "The partial fork was saved to {file}, which the next fork will overwrite. Copy it, \
                     fill in what is missing, and pass the copy to `taonet up --fork`."
                )
            }),
            // That block has no such subnet, but a later one may have it.
            _ if download.is_complete => {
                self.remove();
                return error;
            }
            (_, Some(Err(why))) => Err(why.clone()),
            // The file has the pages of another block, or of one that this node cannot complete.
            _ if self.is_of_earlier_block && (self.file.is_none() || error.is(ErrorName::StateDiscarded)) => {
                return error;
            }
            _ if self.path.exists() => {
                Ok(format!("Unless you delete {}, {} will resume from it.", self.path.display(), self.next()))
            }
            _ => return error,
        };

        error.remedy = format!("{} {}", error.remedy, saved.unwrap_or_else(|why| why));
        error
    }
}
