//! Chooses what the copy of an oversized project only links to, among the files that Git ignores.
//!
//! A folder becomes a link only if it has too many entries. Otherwise its large files do, so that a new checkpoint
//! beside the old ones still lands in the copy.

use super::file_kinds::{BYTECODE, is_installed, project_around};
use crate::network::stored::layout::IsolationDir;
use std::{
    collections::{BTreeMap, BTreeSet},
    ffi::OsStr,
    fs, io,
    os::unix::ffi::OsStrExt,
    path::{Path, PathBuf},
    process::Command,
};

/// How much of the ignored files is still copied. The smallest go first.
const MAX_ENTRIES: usize = 10_000;
const MAX_BYTES: u64 = 64 << 20;

/// Where Git keeps the history. It never changes a large file there.
const HISTORY: [&str; 3] = [".git/modules", ".git/objects", ".git/lfs"];

/// The real paths that a copy of these folders links to.
pub(super) fn too_large(dir: &IsolationDir, roots: &BTreeSet<PathBuf>) -> BTreeSet<PathBuf> {
    // Without Git nothing counts as ignored, and the error about the size says so.
    let ignored = roots.iter().flat_map(|root| ignored_in(dir, root).unwrap_or_default());
    let mut ignored = BTreeSet::from_iter(ignored.flat_map(fs::canonicalize));
    ignored.retain(|path| !roots.iter().any(|root| root.starts_with(path)));

    let outermost =
        ignored.iter().filter(|path| !path.ancestors().skip(1).any(|above| ignored.contains(above)));
    let mut trees = Vec::from_iter(outermost.map(|path| (path, sizes_below(path))));
    trees.sort_by_key(|(_, sizes)| sizes.len());

    let mut large = BTreeSet::new();
    let mut entries = Vec::new();
    for (path, sizes) in trees {
        if entries.len() + sizes.len() > MAX_ENTRIES {
            large.insert(path.clone());
        } else {
            entries.extend(sizes);
        }
    }

    entries.sort_by_key(|(_, bytes)| *bytes);
    let mut left = MAX_BYTES;
    for (path, bytes) in entries {
        if bytes > left {
            large.insert(path);
        } else {
            left -= bytes;
        }
    }
    large
}

fn ignored_in(dir: &IsolationDir, folder: &Path) -> io::Result<Vec<PathBuf>> {
    let mut ignored = list_with_git(dir, folder, &["--ignored", "--directory"])?;
    ignored.extend(HISTORY.map(|name| folder.join(name)));

    // Git lists a submodule or a nested clone, but does not look into it.
    for path in list_with_git(dir, folder, &["--cached"])? {
        if path != folder && !path.is_symlink() && path.join(".git").exists() {
            ignored.extend(ignored_in(dir, &path)?);
        }
    }
    Ok(ignored)
}

fn list_with_git(dir: &IsolationDir, folder: &Path, options: &[&str]) -> io::Result<Vec<PathBuf>> {
    let mut git = Command::new("git");
    if !project_around(folder).join(".git").exists() {
        Command::new("git").args(["init", "--bare"]).arg(dir.empty_repository()).output()?;
        git.args(["--work-tree=.", "--git-dir"]).arg(dir.empty_repository());
    }

    git.args(["ls-files", "-z", "--others", "--exclude-standard"]).args(options);
    let listing = git.current_dir(folder).output()?.stdout;
    let names = listing.split(|byte| *byte == 0).filter(|name| !name.is_empty()).map(OsStr::from_bytes);
    Ok(names.map(|name| folder.join(name)).collect())
}

/// The bytes of each entry that a copy of `top` would have. The search ends just beyond [`MAX_ENTRIES`].
fn sizes_below(top: &Path) -> BTreeMap<PathBuf, u64> {
    let mut sizes = BTreeMap::new();
    let mut waiting = vec![top.to_owned()];

    while sizes.len() <= MAX_ENTRIES
        && let Some(path) = waiting.pop()
    {
        let Ok(metadata) = path.metadata() else { continue };
        if !metadata.is_dir() {
            sizes.insert(path, metadata.len());
        } else if !sizes.contains_key(&path) && !path.ends_with(BYTECODE) && !is_installed(&path) {
            let entries = fs::read_dir(&path).into_iter().flatten().flatten().take(MAX_ENTRIES);
            waiting.extend(entries.flat_map(|entry| entry.path().canonicalize()));
            sizes.insert(path, 0);
        }
    }
    sizes
}
