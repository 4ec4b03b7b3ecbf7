//! Makes a copy of the user's home for the programs of a test or of `taonet drill`. They find the user's files in it,
//! and what they write reaches neither the real home nor another network.
//!
//! `request` marks a network, and `prepare` makes the copy when a program is about to start. `Copier::copy` first walks
//! the folders, which uses up the limit on entries, and then copies the files, which uses up the limit on bytes. What a
//! program writes through a link does reach the original.
//!
//! Rules:
//! 1. The copy is made when the network's first program starts, and is deleted with the network.
//! 2. Caches and installed software are links to the originals, so a model is downloaded only once. If the user has no
//!    `.cache` yet, the one that the programs have filled becomes the user's.
//! 3. A home can have any size, so what exceeds [`MAX_ENTRIES`] or [`MAX_BYTES`] is a link too. The smallest files are
//!    copied first. Neighbouring folders get equal turns, so a browser's thousands of files do not crowd out the few of
//!    a program beside it.
//! 4. The user's wallets and networks are left out.

use std::{
    cmp::Reverse,
    collections::{BTreeMap, BinaryHeap},
    env,
    fs::{self, DirBuilder, File, Metadata},
    io::{self, Write},
    os::unix::fs::{DirBuilderExt, MetadataExt, symlink},
    path::{Path, PathBuf},
};
use taonet_node::files;

/// The copy, in the network's folder. No node or neuron can have this name.
pub(crate) const FOLDER: &str = ".home";

/// A marker file in the folder of a network whose programs get a copy. Once the copy is complete, the file contains its
/// own inode number. That number is wrong in a network that was copied from elsewhere, so its home is never used.
pub(crate) const MARKER: &str = ".private-home";

/// The Python package sets this variable to ask for a copy.
const VARIABLE: &str = "TAONET_PRIVATE_HOME";

/// The limits of one copy. Every test pays for them at its start.
const MAX_ENTRIES: usize = 2_000;
const MAX_BYTES: u64 = 64 << 20;

const CACHE: &str = ".cache";

/// Entries of the home that are not copied: the user's wallets and networks.
const LEFT_OUT: [&str; 2] = [".bittensor", ".taonet"];

/// Folders of the home that are always links: caches, tools, and secret keys, which should not lie around twice.
const SHARED: [&str; 9] = [CACHE, ".cargo", ".rustup", ".pyenv", ".npm", ".nvm", ".ollama", ".ssh", ".gnupg"];

/// So are these on macOS, which asks the user for permission when a program looks into them.
const SHARED_ON_MACOS: [&str; 7] =
    ["Desktop", "Documents", "Downloads", "Library", "Movies", "Music", "Pictures"];

/// The variables that tell a program where to write instead of `HOME`.
const XDG_VARIABLES: [&str; 3] = ["XDG_CONFIG_HOME", "XDG_DATA_HOME", "XDG_STATE_HOME"];

/// Gives the programs of the network in this folder a copy. Call it before the first of them starts.
pub(crate) fn request(network: &Path) -> io::Result<()> {
    files::append(&network.join(MARKER)).map(drop)
}

/// Whether the network in this folder has a complete copy.
pub(crate) fn exists(network: &Path) -> bool {
    let marker = network.join(MARKER);
    let inode = fs::symlink_metadata(&marker).map(|marker| marker.ino().to_string());
    inode.is_ok_and(|inode| files::read_own(&marker).is_ok_and(|text| text == inode))
}

/// Makes the copy if it is still missing, and returns it. `None` if the network's programs use the real home.
pub(crate) fn prepare(network: &Path) -> io::Result<Option<PathBuf>> {
    let is_requested = env::var_os(VARIABLE).is_some() || network.join(MARKER).exists();
    if !is_requested {
        return Ok(None);
    }

    // Several programs may start at once.
    let mut marker = files::append(&network.join(MARKER))?;
    marker.lock()?;
    let copy = network.join(FOLDER);
    let made = if exists(network) { Ok(()) } else { make(&copy, &mut marker) };
    // Closing the file is not enough, because a process that another thread is starting has it open too.
    marker.unlock()?;
    made.map(|()| Some(copy))
}

fn make(copy: &Path, marker: &mut File) -> io::Result<()> {
    if copy.symlink_metadata().is_ok() {
        fs::remove_dir_all(copy)?;
    }
    DirBuilder::new().mode(0o700).create(copy)?;

    if let Some(home) = env::home_dir().and_then(|home| home.canonicalize().ok()) {
        Copier::new(copy).copy(&home)?;
    }

    marker.set_len(0)?;
    let inode = marker.metadata()?.ino();
    marker.write_all(inode.to_string().as_bytes())
}

/// The variables that send a program to the copy: `HOME`, and those of XDG that point into the real home.
pub(crate) fn environment(copy: &Path) -> Vec<(&'static str, PathBuf)> {
    let redirected = |name: &'static str| {
        let folder = PathBuf::from(env::var_os(name)?);
        let below_home = folder.strip_prefix(env::home_dir()?).ok()?;
        Some((name, copy.join(below_home)))
    };
    XDG_VARIABLES.into_iter().filter_map(redirected).chain([("HOME", copy.into())]).collect()
}

/// The `.cache` that the programs of a network have filled, if it is not a link to the user's own.
pub(super) fn new_cache(network: &Path) -> Option<PathBuf> {
    let cache = network.join(FOLDER).join(CACHE);
    let is_filled = fs::read_dir(&cache).is_ok_and(|mut entries| entries.next().is_some());
    (is_filled && !cache.is_symlink()).then_some(cache)
}

/// Whether a folder is an environment of Python or Node.js, or declares itself a cache, as Cargo's `target` does.
pub(crate) fn is_installed(folder: &Path) -> bool {
    folder.ends_with("node_modules")
        || ["pyvenv.cfg", "conda-meta", "CACHEDIR.TAG"].iter().any(|mark| folder.join(mark).exists())
}

/// Whether a folder is always linked instead of copied.
fn is_shared(home: &Path, folder: &Path) -> bool {
    let is_one_of = |names: &[&str]| names.iter().any(|name| home.join(name) == folder);
    is_one_of(&SHARED)
        || (cfg!(target_os = "macos") && is_one_of(&SHARED_ON_MACOS))
        || folder.ends_with("site-packages")
        || is_installed(folder)
}

/// A file or a folder that waits for its turn. The lowest cost goes first.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Pending {
    /// For a file, its size. For a folder, the cost of its parent times the number of folders in that parent.
    cost: u64,
    original: PathBuf,
    copy: PathBuf,
}

impl Pending {
    fn link(&self) -> io::Result<()> {
        symlink(&self.original, &self.copy)
    }
}

/// Fills one copy.
struct Copier {
    root: PathBuf,
    entries_left: usize,
    folders: BinaryHeap<Reverse<Pending>>,
    files: Vec<Pending>,
    /// The copy of each folder by its real path. Links can lead to a folder twice, or in a circle.
    copied: BTreeMap<PathBuf, PathBuf>,
}

impl Copier {
    fn new(root: &Path) -> Copier {
        Copier {
            root: root.into(),
            entries_left: MAX_ENTRIES,
            folders: BinaryHeap::new(),
            files: Vec::new(),
            // The networks of tests may lie inside the home.
            copied: BTreeMap::from([(root.into(), root.into())]),
        }
    }

    fn copy(mut self, home: &Path) -> io::Result<()> {
        // The home itself is never a link, however many entries it has.
        let mut entries = entries_of(home, usize::MAX).unwrap_or_default();
        entries.retain(|entry| !LEFT_OUT.iter().any(|name| entry.ends_with(name)));
        self.copied.insert(home.into(), self.root.clone());
        self.add_entries(&Pending { cost: 1, original: home.into(), copy: self.root.clone() }, entries)?;

        while let Some(Reverse(folder)) = self.folders.pop() {
            if is_shared(home, &folder.original) {
                folder.link()?;
            } else {
                self.copy_folder(&folder)?;
            }
        }
        self.copy_files()
    }

    fn copy_folder(&mut self, folder: &Pending) -> io::Result<()> {
        let Ok(real_path) = folder.original.canonicalize() else { return Ok(()) };
        if let Some(earlier) = self.copied.get(&real_path) {
            return symlink(earlier, &folder.copy);
        }

        let Some(entries) = entries_of(&folder.original, self.entries_left) else { return folder.link() };
        self.entries_left -= entries.len();
        self.copied.insert(real_path, folder.copy.clone());
        fs::create_dir(&folder.copy)?;
        self.add_entries(folder, entries)
    }

    /// Queues the entries of a folder. It follows links, because many users keep their settings behind them.
    fn add_entries(&mut self, folder: &Pending, entries: Vec<PathBuf>) -> io::Result<()> {
        // A link to nothing is left out, because a program could create its target.
        let with_metadata = |entry: PathBuf| Some((entry.metadata().ok()?, entry));
        let entries: Vec<(Metadata, PathBuf)> = entries.into_iter().filter_map(with_metadata).collect();
        let subfolders = entries.iter().filter(|(metadata, _)| metadata.is_dir()).count();

        for (metadata, original) in entries {
            let copy = folder.copy.join(original.file_name().unwrap_or_default());
            // A program may look for its own files beside the place that it really has.
            let is_link_to_program = metadata.mode() & 0o111 != 0 && original.is_symlink();

            if metadata.is_dir() {
                let cost = folder.cost.saturating_mul(subfolders as u64);
                self.folders.push(Reverse(Pending { cost, original, copy }));
            } else if metadata.is_file() && !is_link_to_program {
                self.files.push(Pending { cost: metadata.len(), original, copy });
            } else {
                symlink(original, copy)?;
            }
        }
        Ok(())
    }

    /// Copies the queued files, smallest first. Once [`MAX_BYTES`] is used up, links the rest.
    fn copy_files(mut self) -> io::Result<()> {
        self.files.sort();
        let mut bytes: u64 = 0;
        for file in &self.files {
            bytes = bytes.saturating_add(file.cost);
            if bytes > MAX_BYTES {
                file.link()?;
            } else {
                copy_file(&file.original, &file.copy)?;
            }
        }
        Ok(())
    }
}

/// The entries of a folder; `None` if it has more than `limit`, or cannot be listed.
fn entries_of(folder: &Path, limit: usize) -> Option<Vec<PathBuf>> {
    let entries = fs::read_dir(folder).ok()?.flatten().take(limit.saturating_add(1));
    let entries: Vec<PathBuf> = entries.map(|entry| entry.path()).collect();
    (entries.len() <= limit).then_some(entries)
}

/// Copies a file with its permissions and its time. One that cannot be opened is of no use to the programs either.
fn copy_file(from: &Path, to: &Path) -> io::Result<()> {
    let Ok(mut original) = File::open(from) else { return Ok(()) };
    let metadata = original.metadata()?;

    let mut copy = File::create_new(to)?;
    io::copy(&mut original, &mut copy)?;
    copy.set_permissions(metadata.permissions())?;
    copy.set_modified(metadata.modified()?)
}
