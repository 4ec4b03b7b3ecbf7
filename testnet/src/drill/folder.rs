//! A copy of the programs' files, so that what they save there reaches neither another check nor the original.
//!
//! `Trial::start` calls `Folder::copy` for each check, and runs the programs in `Folder::path`. `folders_to_copy`
//! chooses the roots, `plan` lists everything below them, and `Folder::add` creates each entry. The copy of `/a/b` is
//! `ROOT/a/b`, so relative paths between the copied folders still work.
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

/// What the copy has in the place of an original path.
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

        let entries = plan(folders_to_copy(&original, commands), &home)?;

        // The name of a network cannot have a dot, so this folder is not mistaken for one.
        let number = getrandom::u32().map_err(io::Error::other).map_err(failed(&home))?;
        let root = home.join(format!("drill.{number:08x}"));
        DirBuilder::new().mode(0o700).create(&root).map_err(failed(&root))?;

        let folder = Folder { root, original };
        for (path, entry) in &entries {
            folder.add(path, entry).map_err(failed(path))?;
        }
        Ok(folder)
    }

    fn add(&self, path: &Path, entry: &Entry) -> io::Result<()> {
        let place = self.place_of(path);
        if let Some(parent) = place.parent() {
            fs::create_dir_all(parent)?;
        }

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

    /// The copy of the programs' folder.
    pub(super) fn path(&self) -> PathBuf {
        self.place_of(&self.original)
    }

    /// The folder that holds all copies, each under the absolute path of its original.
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

/// The folders to copy: what the commands reach through `..`, and the Git repository around `folder` or else `folder`.
fn folders_to_copy(folder: &Path, commands: &[String]) -> Vec<PathBuf> {
    let mut folders_to_copy = Vec::new();
    for command in commands {
        let words = command.split(|c: char| c.is_whitespace() || "\"'=:;&|<>()".contains(c));
        folders_to_copy.extend(words.filter_map(|word| reached_through_parent(folder, word)));
    }

    // The search ends below the user's home folder, so that a repository there is not copied.
    let user_home = env::home_dir().and_then(|home| home.canonicalize().ok());
    let mut above = folder.ancestors().take_while(|path| Some(*path) != user_home.as_deref());
    let repository = above.find(|path| path.join(".git").exists());

    folders_to_copy.push(repository.unwrap_or(folder).into());
    folders_to_copy
}

/// The folder that a word of a command reaches, if it begins with `..`. For `../other/run.py` that is `../other`, and
/// for `../run.py` it is `..`.
fn reached_through_parent(folder: &Path, word: &str) -> Option<PathBuf> {
    let mut parts = Path::new(word).components().filter(|part| *part != Component::CurDir).peekable();
    let mut steps = 0;
    while parts.next_if_eq(&Component::ParentDir).is_some() {
        steps += 1;
    }
    if steps == 0 {
        return None;
    }

    let parent = folder.ancestors().nth(steps)?;
    let child = parts.next().map(|name| parent.join(name)).filter(|path| path.is_dir());
    Some(child.unwrap_or_else(|| parent.into()))
}

/// Lists what the copy of these paths will have, each folder before its contents. taonet's `home` is left out.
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

    // What lies in a shared folder must not be created, because that would write through the link into the original.
    all.retain(|path, _| !path.ancestors().skip(1).any(|above| shared.contains(above)));
    Ok(all)
}

fn too_large(path: &Path) -> ApiError {
    let sentence = format!(
        "each check needs its own copy of the programs' files, so that it cannot change yours; but with {} they exceed \
         {} GiB or {MAX_FILES} files",
        path.display(),
        MAX_BYTES >> 30
    );
    let remedy = "Keep models and data sets outside the programs' folder and its Git repository, and give the \
                  programs their absolute paths.";
    ApiError::invalid(sentence, remedy)
}
