//! A copy of the programs' files, so that what they save there reaches neither another row nor the original.
//!
//! Rules:
//! 1. The copy has the programs' folder, the Git repository around it, and what a command reaches through `..`. Each
//!    lies below the same path as its original.
//! 2. No link leads out of the copy: what a link points to is copied too. The exceptions are installed packages and
//!    caches ([`is_installed`]), and what is neither a file nor a folder.
//! 3. What exceeds the limits is refused before anything is copied.

use crate::network::{node::system_failure, programs::home_copy::is_installed};
use std::{
    collections::{BTreeMap, BTreeSet},
    env,
    fs::{self, DirBuilder, File},
    io,
    os::unix::fs::{DirBuilderExt, symlink},
    path::{Component, Path, PathBuf},
};
use taonet_node::ApiError;

/// The limits of one copy.
const MAX_FILES: usize = 50_000;
const MAX_BYTES: u64 = 1 << 30;

/// The copy. It is removed when this value is dropped.
pub(super) struct Folder {
    root: PathBuf,
    original: PathBuf,
}

/// What the copy has in the place of an original.
enum Entry {
    Folder,
    File,
    /// A link to the copy of this path.
    Link(PathBuf),
    /// A link to the original.
    Shared,
}

impl Drop for Folder {
    fn drop(&mut self) {
        // This follows no link. What cannot be removed does no harm.
        let _ = fs::remove_dir_all(&self.root);
    }
}

impl Folder {
    /// Copies what these commands need when they start in `original` into a new folder in `home`.
    pub(super) fn copy(original: &Path, commands: &[String], home: &Path) -> Result<Folder, ApiError> {
        let real = |path: &Path| path.canonicalize().map_err(failed(path));
        fs::create_dir_all(home).map_err(failed(home))?;
        let original = real(original)?;
        let home = real(home)?;
        let entries = plan(tops(&original, commands), &home)?;
        // No network can have a dot in its name.
        let number = getrandom::u32().map_err(io::Error::other).map_err(failed(&home))?;
        let root = home.join(format!("drill.{number:08x}"));
        DirBuilder::new().mode(0o700).create(&root).map_err(failed(&root))?;
        let folder = Folder { root, original };
        entries.iter().try_for_each(|(path, entry)| folder.add(path, entry).map_err(failed(path)))?;
        Ok(folder)
    }

    fn add(&self, path: &Path, entry: &Entry) -> io::Result<()> {
        let place = self.place_of(path);
        place.parent().map(fs::create_dir_all).transpose()?;
        match entry {
            Entry::Folder => fs::create_dir_all(place),
            Entry::File => {
                fs::copy(path, &place)?;
                // Compilers would otherwise take every file for changed.
                File::open(place)?.set_modified(path.metadata()?.modified()?)
            }
            Entry::Link(target) => symlink(self.place_of(target), place),
            Entry::Shared => symlink(path, place),
        }
    }

    pub(super) fn path(&self) -> PathBuf {
        self.place_of(&self.original)
    }

    pub(super) fn root(&self) -> &Path {
        &self.root
    }

    /// A line of a log, with the paths that the user knows.
    pub(super) fn as_original(&self, line: &str) -> String {
        line.replace(&*self.root.to_string_lossy(), "")
    }

    fn place_of(&self, path: &Path) -> PathBuf {
        self.root.join(path.strip_prefix("/").unwrap_or(path))
    }
}

fn failed(path: &Path) -> impl Fn(io::Error) -> ApiError {
    move |error| system_failure(&format!("the programs' files cannot be copied: {}", path.display()), &error)
}

/// The paths of rule 1. Of `../other/run.py` that is the folder `../other`, and of `../run.py` the folder `..`.
fn tops(folder: &Path, commands: &[String]) -> Vec<PathBuf> {
    let users = env::home_dir().and_then(|users| users.canonicalize().ok());
    let mut above = folder.ancestors().take_while(|one| Some(*one) != users.as_deref());
    let repository = above.find(|one| one.join(".git").exists());
    let reached = |word: &str| {
        let mut parts = Path::new(word).components().filter(|part| *part != Component::CurDir).peekable();
        let steps = std::iter::from_fn(|| parts.next_if_eq(&Component::ParentDir)).count();
        let parent = folder.ancestors().nth(steps).filter(|_| steps > 0)?;
        Some(parts.next().map(|name| parent.join(name)).filter(|one| one.is_dir()).unwrap_or(parent.into()))
    };
    let words = commands
        .iter()
        .flat_map(|line| line.split(|c: char| c.is_whitespace() || "\"'=:;&|<>()".contains(c)));
    words.filter_map(reached).chain([repository.unwrap_or(folder).into()]).collect()
}

/// What the copy of these paths has, each folder before its contents. `home` has the networks, and is left out.
fn plan(mut waiting: Vec<PathBuf>, home: &Path) -> Result<BTreeMap<PathBuf, Entry>, ApiError> {
    let mut all = BTreeMap::new();
    let mut bytes = 0;
    let mut shared = BTreeSet::new();
    while let Some(path) = waiting.pop() {
        if all.contains_key(&path) || path == home {
            continue;
        }
        let mut entry = || {
            let real = path.canonicalize()?;
            let metadata = path.metadata()?;
            Ok::<_, io::Error>(if real != path {
                waiting.push(real.clone());
                Entry::Link(real)
            } else if metadata.is_file() {
                File::open(&path)?;
                bytes += metadata.len();
                Entry::File
            } else if metadata.is_dir() && !is_installed(&path) {
                waiting.extend(fs::read_dir(&path)?.flatten().map(|entry| entry.path()));
                Entry::Folder
            } else {
                shared.insert(path.clone());
                Entry::Shared
            })
        };
        // What cannot be read, like a link to nothing, is of no use to the programs either.
        let Ok(entry) = entry() else { continue };
        if bytes > MAX_BYTES || all.len() >= MAX_FILES {
            return Err(too_large(&path));
        }
        all.insert(path, entry);
    }
    // To create these would write through a link.
    all.retain(|path, _| !path.ancestors().skip(1).any(|above| shared.contains(above)));
    Ok(all)
}

fn too_large(path: &Path) -> ApiError {
    let sentence = format!(
        "each row needs its own copy of the programs' files, so that it cannot change yours; but with {} they exceed \
         {} GiB or {MAX_FILES} files",
        path.display(),
        MAX_BYTES >> 30
    );
    let remedy = "Keep models and data sets outside the programs' folder and its Git repository, and give the \
                  programs their absolute paths.";
    ApiError::invalid(sentence, remedy)
}
