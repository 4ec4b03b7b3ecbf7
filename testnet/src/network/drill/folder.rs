//! A copy of the programs' folder, so that what they save there reaches neither another row nor the original.
//!
//! Rules:
//! 1. An entry of the folder is copied if it is small. Otherwise, like a virtual environment or a model, it is linked.
//! 2. The copy lies below the same path as the original. The other entries of the folders above it are linked, so
//!    `../other` is found.

use std::{
    fs::{self, DirBuilder, File},
    io,
    os::unix::fs::{DirBuilderExt, symlink},
    path::{Path, PathBuf},
};

/// The limits of a small entry, with all that it contains.
const MAX_FILES: usize = 2_000;
const MAX_BYTES: u64 = 32 << 20;

/// The copy. It is removed when this value is dropped.
pub(super) struct Folder {
    root: PathBuf,
    original: PathBuf,
}

impl Drop for Folder {
    fn drop(&mut self) {
        // This follows no link. What cannot be removed does no harm.
        let _ = fs::remove_dir_all(&self.root);
    }
}

impl Folder {
    /// Copies `original` into a new folder in `home`.
    pub(super) fn copy(original: &Path, home: &Path) -> io::Result<Folder> {
        fs::create_dir_all(home)?;
        let (original, home) = (original.canonicalize()?, home.canonicalize()?);
        // No network can have a dot in its name.
        let root = home.join(format!("drill.{:08x}", getrandom::u32().map_err(io::Error::other)?));
        DirBuilder::new().mode(0o700).create(&root)?;
        let folder = Folder { root, original };
        fs::create_dir_all(folder.path())?;
        for entry in entries(&folder.original)? {
            match small(&entry).filter(|_| !folder.root.starts_with(&entry)) {
                Some(all) => all.iter().try_for_each(|one| copy_one(one, &folder.place_of(one)))?,
                None => symlink(&entry, folder.place_of(&entry))?,
            }
        }
        // A folder above may be closed to this user.
        let above = folder.original.ancestors().skip(1).flat_map(|one| entries(one).unwrap_or_default());
        for entry in above.filter(|entry| !folder.original.starts_with(entry)) {
            symlink(&entry, folder.place_of(&entry))?;
        }
        Ok(folder)
    }

    pub(super) fn path(&self) -> PathBuf {
        self.place_of(&self.original)
    }

    /// A line of a log, with the paths that the user knows.
    pub(super) fn as_original(&self, line: &str) -> String {
        line.replace(&*self.root.to_string_lossy(), "")
    }

    fn place_of(&self, path: &Path) -> PathBuf {
        self.root.join(path.strip_prefix("/").unwrap_or(path))
    }
}

fn entries(folder: &Path) -> io::Result<Vec<PathBuf>> {
    fs::read_dir(folder)?.map(|entry| Ok(entry?.path())).collect()
}

/// An entry and all below it, each folder before its contents. `None` if that is too much, or cannot be read.
fn small(entry: &Path) -> Option<Vec<PathBuf>> {
    let (mut all, mut bytes, mut next) = (vec![entry.to_owned()], 0, 0);
    while let Some(path) = all.get(next).cloned() {
        let metadata = path.symlink_metadata().ok()?;
        if metadata.is_dir() {
            all.extend(entries(&path).ok()?);
        } else if metadata.is_file() {
            File::open(path).ok()?;
        }
        (bytes, next) = (bytes + metadata.len(), next + 1);
        (all.len() <= MAX_FILES && bytes <= MAX_BYTES).then_some(())?;
    }
    Some(all)
}

fn copy_one(from: &Path, to: &Path) -> io::Result<()> {
    let metadata = from.symlink_metadata()?;
    if metadata.is_dir() {
        fs::create_dir(to)
    } else if metadata.is_file() {
        fs::copy(from, to)?;
        // Compilers would otherwise take every file for changed.
        File::open(to)?.set_modified(metadata.modified()?)
    } else {
        symlink(fs::read_link(from).unwrap_or_else(|_| from.to_owned()), to)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_is_saved_stays_in_the_copy_and_what_is_large_or_outside_is_found() -> io::Result<()> {
        let all = tempfile::tempdir()?;
        let subnet = all.path().join("subnet");
        fs::create_dir_all(subnet.join("data"))?;
        fs::write(subnet.join("data/state"), "old")?;
        fs::write(all.path().join("beside"), "found")?;
        File::create(subnet.join("model"))?.set_len(MAX_BYTES + 1)?;
        let copy = Folder::copy(&subnet, &subnet.join("networks"))?;
        let path = copy.path();
        fs::write(path.join("data/state"), "new")?;
        assert_eq!(fs::read_to_string(path.join("../beside"))?, "found");
        assert!(path.join("model").is_symlink() && path.join("networks").is_symlink());
        assert_eq!(Path::new(&copy.as_original(&path.to_string_lossy())), subnet.canonicalize()?);
        drop(copy);
        assert_eq!(fs::read_to_string(subnet.join("data/state"))?, "old");
        assert!(subnet.join("model").exists() && entries(&subnet.join("networks"))?.is_empty());
        Ok(())
    }
}
