//! The file `has-blocks` in a node's folder, which says that the node has had blocks, and in which folder.
//!
//! A folder is known by its inode and the time of its creation. Renaming it keeps both, but a copy gets new ones. So a
//! node that finds the note of another folder has been copied, or moved to another disk.

use crate::config::HAS_BLOCKS;
use std::{fs, io, os::unix::fs::MetadataExt, path::Path, time::UNIX_EPOCH};

const EXPLANATION: &str =
    "This node has had blocks. If its database has none, it does not begin a new chain.";
const FOLDER_PREFIX: &str = "folder ";

/// Where a node has had blocks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum HadBlocks {
    Never,
    Here,
    InAnotherFolder,
    /// Before version 0.8.0, the file named no folder.
    InUnknownFolder,
}

pub(super) fn read(dir: &Path) -> HadBlocks {
    let file = dir.join(HAS_BLOCKS);
    if !file.exists() {
        return HadBlocks::Never;
    }

    compare_folders(dir).unwrap_or_else(|error| {
        tracing::warn!("cannot read {}, so a copied folder may go unnoticed: {error}", file.display());
        HadBlocks::InUnknownFolder
    })
}

fn compare_folders(dir: &Path) -> io::Result<HadBlocks> {
    let text = fs::read_to_string(dir.join(HAS_BLOCKS))?;

    Ok(match text.lines().find_map(|line| line.strip_prefix(FOLDER_PREFIX)) {
        Some(noted) if noted == folder_id(dir)? => HadBlocks::Here,
        Some(_) => HadBlocks::InAnotherFolder,
        None => HadBlocks::InUnknownFolder,
    })
}

pub(super) fn write(dir: &Path) -> io::Result<()> {
    fs::write(dir.join(HAS_BLOCKS), format!("{EXPLANATION}\n{FOLDER_PREFIX}{}\n", folder_id(dir)?))
}

fn folder_id(dir: &Path) -> io::Result<String> {
    // An empty path stands for the working directory.
    let metadata = fs::metadata(dir.join("."))?;

    // Not every file system keeps this time.
    let created = metadata.created().ok().and_then(|time| time.duration_since(UNIX_EPOCH).ok());

    Ok(format!("{}-{}", metadata.ino(), created.unwrap_or_default().as_nanos()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_copy_is_another_folder_but_a_renamed_one_is_not() {
        let home = tempfile::tempdir().expect("a folder");
        let [first, renamed] = ["first", "renamed"].map(|name| home.path().join(name));
        fs::create_dir(&first).expect("created");
        assert_eq!(read(&first), HadBlocks::Never);

        fs::write(first.join(HAS_BLOCKS), EXPLANATION).expect("written");
        assert_eq!(read(&first), HadBlocks::InUnknownFolder);

        write(&first).expect("written");
        fs::rename(&first, &renamed).expect("renamed");
        assert_eq!(read(&renamed), HadBlocks::Here);

        // On another host, the copy may well have the same path.
        fs::create_dir(&first).expect("created");
        fs::copy(renamed.join(HAS_BLOCKS), first.join(HAS_BLOCKS)).expect("copied");
        assert_eq!(read(&first), HadBlocks::InAnotherFolder);
    }
}
