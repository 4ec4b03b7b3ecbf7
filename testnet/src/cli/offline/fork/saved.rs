//! Keeps what a fork has downloaded, in the folder of all networks. A subnet has at most one file of each kind.

use crate::{cli::input::toml_strings, network::record::Home};
use std::{fs, path::PathBuf, time::Duration};
use taonet_chain::Genesis;
use taonet_node::{ApiError, files};
use taonet_runtime::Download;

/// An interrupted fork is continued for this long. Later, a fork of the newest block is of more use.
const MAX_AGE: Duration = Duration::from_secs(3_600);

/// The size limit for the file of an interrupted fork: more than all values that a fork reads, with their keys.
const MAX_PART_BYTES: u64 = 256 << 20;

fn file(netuid: u16, ending: &str) -> PathBuf {
    Home::find().path().join(format!("fork-of-subnet-{netuid}.{ending}"))
}

/// Returns the name of the file, or a sentence on why there is none.
fn write(netuid: u16, ending: &str, bytes: &[u8]) -> Result<String, String> {
    let path = file(netuid, ending);
    match fs::create_dir_all(Home::find().path()).and_then(|()| files::replace(&path, bytes)) {
        Ok(()) => Ok(path.display().to_string()),
        Err(error) => Err(format!("The download cannot be saved as {}: {error}.", path.display())),
    }
}

/// Saves a fork for `--fork FILE`. Returns the name of the file.
pub(super) fn keep(netuid: u16, genesis: &Genesis) -> Result<String, String> {
    write(netuid, "toml", toml_strings::escaped(genesis.to_toml()).as_bytes())
}

/// The download to continue, if there is one.
pub(super) fn interrupted(netuid: u16) -> Option<Download> {
    let path = file(netuid, "part");
    if fs::metadata(&path).ok()?.modified().ok()?.elapsed().unwrap_or_default() > MAX_AGE {
        return None;
    }
    Download::from_bytes(&files::read_bytes(&path, MAX_PART_BYTES).ok()?)
}

/// Saves what a failed fork has read, and says so in its error.
pub(super) fn conclude(
    netuid: u16,
    download: &Download,
    result: Result<Genesis, ApiError>,
) -> Result<Genesis, ApiError> {
    let part = download.to_bytes();
    if part.is_none() {
        // Usually there is no such file.
        drop(fs::remove_file(file(netuid, "part")));
    }
    let Err(mut error) = result else { return result };
    let saved = match (&download.draft, part) {
        (Some(draft), _) => {
            write(netuid, "incomplete.toml", toml_strings::escaped(draft.to_toml()).as_bytes()).map(|file| {
                format!("What could be read is in {file}; complete it, and pass it to `taonet up --fork`.")
            })
        }
        (None, Some(bytes)) => write(netuid, "part", &bytes)
            .map(|file| format!("Within an hour, the next fork continues from {file}.")),
        (None, None) => return Err(error),
    };
    error.remedy = format!("{} {}", error.remedy, saved.unwrap_or_else(|why| why));
    Err(error)
}
