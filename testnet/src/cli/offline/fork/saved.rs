//! Keeps what a fork has downloaded, in the folder of all networks. A subnet has at most one file of each kind.

use crate::{cli::input::toml_strings, network::record::Home};
use std::{
    fs::{self, File},
    io::{self, Write},
    path::{Path, PathBuf},
};
use taonet_chain::Genesis;
use taonet_node::{ApiError, files};
use taonet_runtime::Download;

/// The size limit for the file of an interrupted fork: more than all values that a fork reads, with their keys.
const MAX_PART_BYTES: u64 = 256 << 20;

fn file(netuid: u16, ending: &str) -> PathBuf {
    Home::find().path().join(format!("fork-of-subnet-{netuid}.{ending}"))
}

fn cannot_save(path: &Path, error: &io::Error) -> String {
    format!("The download cannot be saved as {}: {error}.", path.display())
}

/// Returns the name of the file, or a sentence on why there is none.
fn write(netuid: u16, ending: &str, bytes: &[u8]) -> Result<String, String> {
    let path = file(netuid, ending);
    match fs::create_dir_all(Home::find().path()).and_then(|()| files::replace(&path, bytes)) {
        Ok(()) => Ok(path.display().to_string()),
        Err(error) => Err(cannot_save(&path, &error)),
    }
}

/// Saves a fork for `--fork FILE`, in place of its pages. Returns the name of the file.
pub(super) fn keep(netuid: u16, ending: &str, genesis: &Genesis) -> Result<String, String> {
    let name = write(netuid, ending, toml_strings::escaped(genesis.to_toml()).as_bytes())?;
    remove_pages(netuid);
    Ok(name)
}

/// Lets the next fork begin at the newest block.
pub(super) fn remove_pages(netuid: u16) {
    // There is no such file if it could not be written.
    drop(fs::remove_file(file(netuid, "part")));
}

/// The file with the pages of a download. Each is written as it arrives, so that not even a kill loses one.
pub(super) struct Pages {
    netuid: u16,
    pub(super) path: PathBuf,
    /// From the first page on: the open file, or why it cannot be written.
    file: Option<Result<File, String>>,
}

impl Pages {
    pub(super) fn of(netuid: u16) -> Pages {
        Pages { netuid, path: file(netuid, "part"), file: None }
    }

    /// The download to continue, if there is one.
    pub(super) fn earlier(&self) -> Option<Download> {
        Download::from_pages(&files::read_bytes(&self.path, MAX_PART_BYTES).ok()?)
    }

    /// Saves a page. The first replaces the file. Returns what the user must be told.
    pub(super) fn save(&mut self, page: &[u8]) -> Option<String> {
        let path = &self.path;
        self.file = Some(match &mut self.file {
            None => write(self.netuid, "part", page)
                .and_then(|_| files::append(path).map_err(|error| cannot_save(path, &error))),
            Some(Ok(file)) => Err(cannot_save(path, &file.write_all(page).err()?)),
            Some(Err(_)) => return None,
        });
        Some(match &self.file {
            Some(Err(why)) => format!("warning: {why}"),
            _ => format!(" if this is interrupted, the next fork continues from {}", path.display()),
        })
    }

    /// Says in the error of a fork where its download is.
    pub(super) fn explain(&self, download: &Download, mut error: ApiError) -> ApiError {
        let saved = match (&download.draft, &self.file) {
            (Some(draft), _) => keep(self.netuid, "incomplete.toml", draft).map(|file| {
                format!("What could be read is in {file}; complete it, and pass it to `taonet up --fork`.")
            }),
            // That block has no such subnet, but a later one may have it.
            _ if download.is_complete => {
                remove_pages(self.netuid);
                return error;
            }
            (_, Some(Err(why))) => Err(why.clone()),
            _ if self.path.exists() => {
                Ok(format!("Unless you delete {}, the next fork continues from it.", self.path.display()))
            }
            _ => return error,
        };
        error.remedy = format!("{} {}", error.remedy, saved.unwrap_or_else(|why| why));
        error
    }
}
