//! Keeps deleted networks for a while, so that a deletion can be undone.
//!
//! Rules:
//! 1. A deleted folder is renamed to `NAME.NUMBER` in the trash. Each number is higher than those before it. Moving
//!    the folder back restores the network.
//! 2. When a folder arrives, older ones that exceed a limit are deleted for good, and the user is told. The newest
//!    folder always stays.

use super::{layout::NetworkDir, ownership};
use crate::{network::programs::user_home, screen::wrapping::print_stderr};
use std::{
    cmp::Reverse,
    fs::{self, DirBuilder, File},
    io,
    os::unix::fs::{DirBuilderExt, MetadataExt},
    path::{Path, PathBuf},
};
use taonet_chain::text::quoted;
use taonet_node::files;

/// How many networks the trash keeps.
const MAX_NETWORKS: usize = 10;

/// How many networks of one name it keeps, so that a script which deletes the same name again and again does not push
/// the others out.
const MAX_OF_ONE_NAME: usize = 3;

/// How much space on the disk its networks may take together.
const MAX_GIB: u64 = 1;

/// A folder that has been moved to the trash.
pub(crate) struct Trashed {
    original: PathBuf,
    pub(crate) path: PathBuf,
}

impl Trashed {
    /// The shell command that undoes the deletion, as long as no other network has taken the name.
    pub(crate) fn restore_command(&self) -> String {
        let [from, to] = [&self.path, &self.original].map(|path| quoted(&path.to_string_lossy()));
        format!("mv {from} {to}")
    }

    /// Tells the user how to get the folder back.
    pub(crate) fn advice(&self) -> String {
        format!(
            "It is in the trash, which keeps up to {MAX_NETWORKS} networks and {MAX_GIB} GiB. To get it back:\n  {}",
            self.restore_command()
        )
    }

    /// Like [`Trashed::advice`], when a new network takes the folder's name.
    pub(crate) fn advice_after_replacement(&self) -> String {
        format!(
            "It is in the trash. To get it back, delete the new network, and run:\n  {}",
            self.restore_command()
        )
    }
}

/// A folder that taonet has put into the trash.
struct Entry {
    name: String,
    number: u64,
    path: PathBuf,
}

impl Entry {
    fn at(path: PathBuf) -> Option<Entry> {
        let (name, number) = path.file_name()?.to_str()?.rsplit_once('.')?;
        Some(Entry { name: name.to_owned(), number: number.parse().ok()?, path })
    }

    fn newest_first(trash: &Path) -> Vec<Entry> {
        let mut all = Vec::from_iter(ownership::folders_in(trash).filter_map(Entry::at));
        all.sort_by_key(|entry| Reverse(entry.number));
        all
    }
}

/// Moves the folder of a stopped network to the trash.
pub(crate) fn discard(network: &NetworkDir) -> io::Result<Trashed> {
    let original = network.path().canonicalize()?;
    let trash = NetworkDir::at(&original).home().trash();
    DirBuilder::new().recursive(true).mode(0o700).create(&trash)?;
    files::check_own_folder(&trash)?;

    // Two commands must not choose the same number.
    let lock = File::open(&trash)?;
    lock.lock()?;

    let last = Entry::newest_first(&trash).first().map_or(0, |newest| newest.number);
    let named = trash.join(original.file_name().unwrap_or_default());
    let mut paths = (last..u64::MAX).map(|before| named.with_added_extension((before + 1).to_string()));
    let path = paths.find(|path| path.symlink_metadata().is_err()).ok_or(io::ErrorKind::AlreadyExists)?;

    user_home::rescue_below(&original)?;
    ownership::mark(&original)?;
    match fs::rename(&original, &path) {
        // A folder that comes from a container's image cannot be renamed.
        Err(error)
            if error.kind() == io::ErrorKind::CrossesDevices && user_home::try_move(&original, &path) => {}
        renamed => renamed?,
    }

    for Entry { path, .. } in beyond_limits(Entry::newest_first(&trash), size_on_disk) {
        print_stderr(&match ownership::remove_network(&path) {
            Ok(()) => format!("to make room in the trash, {} was deleted for good", path.display()),
            Err(error) => format!("warning: cannot delete {} from the trash: {error}", path.display()),
        });
    }
    Ok(Trashed { original, path })
}

/// The entries that do not fit beside the newer ones.
fn beyond_limits(newest_first: Vec<Entry>, size: impl Fn(&Path) -> u64) -> Vec<Entry> {
    let mut kept: Vec<Entry> = Vec::new();
    let mut kept_bytes = 0;
    let mut surplus = Vec::new();

    for entry in newest_first {
        let bytes = size(&entry.path);
        let namesakes = kept.iter().filter(|newer| newer.name == entry.name).count();
        let fits =
            kept.len() < MAX_NETWORKS && namesakes < MAX_OF_ONE_NAME && kept_bytes + bytes <= MAX_GIB << 30;

        if fits || kept.is_empty() {
            kept_bytes += bytes;
            kept.push(entry);
        } else {
            surplus.push(entry);
        }
    }
    surplus
}

/// The bytes below a folder. Links are not followed, and a file that checkpoints share with their database counts once.
fn size_on_disk(dir: &Path) -> u64 {
    let size = |entry: fs::DirEntry| match entry.metadata() {
        Ok(about) if about.is_dir() => size_on_disk(&entry.path()),
        Ok(about) => about.blocks() * 512 / about.nlink().max(1),
        Err(_) => 0,
    };
    fs::read_dir(dir).into_iter().flatten().flatten().map(size).sum()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The numbers of the entries that are dropped, if each has this size. The last name is the newest.
    fn dropped(names: &str, mib: u64) -> Vec<u64> {
        let entry = |(name, number)| Entry::at(format!("{name}.{number}").into()).expect("an entry");
        let mut all = Vec::from_iter(names.split(' ').zip(1..).map(entry));
        all.reverse();
        beyond_limits(all, |_| mib << 20).iter().map(|entry| entry.number).collect()
    }

    #[test]
    fn the_oldest_entries_beyond_each_limit_are_dropped() {
        assert_eq!(dropped("a b c d e f g h i j k l", 1), [2, 1]);
        assert_eq!(dropped("precious ci ci ci ci", 1), [2]);
        assert_eq!(dropped("a b c", 512), [1]);
        assert_eq!(dropped("small huge", 5_000), [1]);
    }
}
