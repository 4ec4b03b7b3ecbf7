//! Keeps deleted networks for a while, so that a deletion can be undone.
//!
//! Rules:
//! 1. A deleted folder is renamed to `NAME.NUMBER` in the trash. Each number is higher than those before it. Moving
//!    the folder back restores the network.
//! 2. When a folder arrives, older ones that exceed a limit are deleted for good, and the user is told. The newest
//!    folder always stays, and [`SavedWork`] is moved out first.
//! 3. The networks that are here only for their saved work have limits of their own, so they push out no other.

use super::{folders::make_writable, ownership};
use crate::{
    base::{HomeDir, NetworkDir, screen::wrapping::print_even_if_quiet},
    disk::programs::{
        inherited::Inherited,
        isolation::{editable, saved_work::SavedWork},
        program_settings::ProgramSettings,
        user_home,
    },
};
use std::{
    cmp::Reverse,
    fs::{self, DirBuilder, File},
    io,
    os::unix::fs::{DirBuilderExt, MetadataExt},
    path::{Path, PathBuf},
};
use taonet_support::{files, text::quoted};

/// How many networks the trash keeps.
const MAX_NETWORKS: usize = 10;

/// How many networks of one name it keeps, so that a script which deletes the same name again and again does not push
/// the others out.
const MAX_OF_ONE_NAME: usize = 3;

/// How much space on the disk its networks may take together.
const MAX_GIB: u64 = 1;

/// A folder that has been moved to the trash.
pub struct Trashed {
    original: PathBuf,
    pub path: PathBuf,
}

impl Trashed {
    /// The last network of this name that was deleted.
    pub fn find(home: &HomeDir, name: &str) -> Option<Trashed> {
        let entry = Entry::newest_first(&home.trash()).into_iter().find(|entry| entry.name == name)?;
        Some(Trashed { original: home.network(name).path().into(), path: entry.path.canonicalize().ok()? })
    }

    /// The shell command that undoes the deletion. It fails if the name is taken, where a plain `mv` would move one
    /// network into the other.
    pub fn restore_command(&self) -> String {
        let [from, to] = [&self.path, &self.original].map(|path| quoted(&path.to_string_lossy()));
        if cfg!(target_os = "linux") {
            format!("mv -T {from} {to}")
        } else {
            // There is no `-T` here, but `mkdir` refuses a name that is taken.
            let [home, name] = [self.original.parent().map(Path::as_os_str), self.original.file_name()]
                .map(|part| quoted(&part.unwrap_or_default().to_string_lossy()));
            format!("(cd {home} && mkdir {name} && rmdir {name} && mv {from} {name})")
        }
    }

    /// Tells the user how to get the folder back, and where the programs' files are.
    pub fn advice(&self) -> String {
        let way_back = format!(
            "It is in the trash, which keeps only the last few networks. To restore it before its name is reused, \
             run:\n  {}",
            self.restore_command()
        );
        [vec![way_back], SavedWork::of_network(&NetworkDir::at(&self.path)).sentences()].concat().join("\n")
    }

    pub fn has_saved_work(&self) -> bool {
        !SavedWork::of_network(&NetworkDir::at(&self.path)).is_empty()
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

    fn is_only_for_saved_work(&self) -> bool {
        let network = NetworkDir::at(&self.path);
        !network.is_named()
            && (network.isolation().workdir().exists() || !SavedWork::of_network(&network).is_empty())
    }

    fn newest_first(trash: &Path) -> Vec<Entry> {
        let mut all = Vec::from_iter(ownership::folders_in(trash).filter_map(Entry::at));
        all.sort_by_key(|entry| Reverse(entry.number));
        all
    }
}

/// Deletes a stopped network for good, unless its programs have saved files. Then it goes to the trash.
pub fn discard_or_remove(network: &NetworkDir) -> io::Result<Option<Trashed>> {
    if SavedWork::of_network(network).is_empty() {
        ownership::remove_network(network.path()).map(|()| None)
    } else {
        discard(network).map(Some)
    }
}

/// What to do about a network that could not be removed.
pub fn remedy(network: &NetworkDir) -> String {
    let work = SavedWork::of_network(network);
    if work.is_empty() {
        return "Remove it yourself.".into();
    }
    format!(
        "Before you delete the folder, copy out the files that your programs saved.\n{}",
        work.sentences().join("\n")
    )
}

/// Moves the folder of a stopped network to the trash.
pub fn discard(network: &NetworkDir) -> io::Result<Trashed> {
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

    // The network's processes may have ended without a stop.
    editable::point_at_project(&network.isolation());

    make_writable(&original);
    Inherited::remove(network)?;
    ProgramSettings::remove_typed(network)?;
    user_home::rescue_below(&original)?;
    ownership::mark(&original)?;
    match fs::rename(&original, &path) {
        // A folder that comes from a container's image cannot be renamed.
        Err(error)
            if error.kind() == io::ErrorKind::CrossesDevices && user_home::try_move(&original, &path) => {}
        renamed => renamed?,
    }

    let (for_work, others) = Entry::newest_first(&trash).into_iter().partition(Entry::is_only_for_saved_work);
    let surplus = [for_work, others].into_iter().flat_map(|entries| beyond_limits(entries, size_on_disk));
    for Entry { path, .. } in surplus {
        // This comes first, because the removal says where that network's saved files go.
        print_even_if_quiet(&format!("permanently deleting {} to make room in the trash", path.display()));
        if let Err(error) = ownership::remove_network(&path) {
            print_even_if_quiet(&format!(
                "warning: failed to delete {} from the trash: {error}",
                path.display()
            ));
        }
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
