//! A copy of the programs' working folder, so that what they save there reaches neither the original nor another
//! network.
//!
//! [`update`] makes the copy, and brings it up to date before a program starts again. `plan` lists what it should have,
//! and `apply` compares that with what was copied before. The copy of `/a/b` is `ROOT/a/b`, so relative paths between
//! the copied folders still work.
//!
//! Rules:
//! 1. The copy has the working folder, the Git repository around it, and what a command reaches through `..`.
//! 2. No link leads out of the copy: what a link points to is copied too. The exceptions are what the user shares,
//!    installed packages and caches ([`is_installed`]), and what is neither a file nor a folder. The user's wallets and
//!    networks are left out. Of the home itself, the copy has only the files, the installed packages, and the visible
//!    folders that a command names.
//! 3. If that exceeds the [`size_limit`], Git's history is left out. If it still does, the copy is refused before
//!    anything is copied.
//! 4. An update applies the user's edits, and keeps what the programs have saved. If both have changed a file, the
//!    programs' version stays, with a warning. If the user begins to share a folder, their version is set aside.

use super::{
    file_kinds::{BYTECODE, is_installed, project_around, users_home, users_wallets},
    settings::{Settings, read_json},
    share::Share,
    size_limit::{self, MAX_SEARCHED, Size},
    stamp::{Copied, Manifest, Stamp, copy_file},
};
use crate::{
    network::{
        node::system_failure,
        stored::{
            folders::{set_aside, unwritable},
            layout::{IsolationDir, NetworkDir},
            ownership,
            record::{NetworkRecord, NeuronRecord},
        },
    },
    screen::wrapping::print_even_if_quiet,
};
use std::{
    collections::{BTreeMap, BTreeSet},
    env,
    ffi::OsString,
    fs, io,
    os::unix::fs::symlink,
    path::{Component, Path, PathBuf},
};
use taonet_api::ApiError;
use taonet_support::{files, text::printable};

/// Where Git keeps the history. Without their contents, `git rev-parse HEAD` still works.
const HISTORY: [&str; 3] = [".git/modules", ".git/objects", ".git/lfs"];

/// The words with which a command asks uv for packages that the user's environment may lack.
const UV_INSTALLS: &[&str] = &[
    "sync",
    "--isolated",
    "--extra",
    "--all-extras",
    "--group",
    "--only-group",
    "--all-groups",
    "--package",
    "--all-packages",
];

/// The variable that stands for `--isolated`.
const UV_ISOLATED: &str = "UV_ISOLATED";

/// What the copy has in the place of an original path.
enum Entry {
    Folder,
    File(Stamp),
    /// A link with this target.
    Link(PathBuf),
}

impl Entry {
    fn bytes(&self) -> u64 {
        if let Entry::File(Stamp::File { bytes, .. }) = self { *bytes } else { 0 }
    }

    fn stamp(&self) -> Stamp {
        match self {
            Entry::Folder => Stamp::Folder,
            Entry::File(stamp) => stamp.clone(),
            Entry::Link(target) => Stamp::link_to(target),
        }
    }
}

/// What the copy should have, by the original paths. Each folder comes before its contents.
#[derive(Default)]
struct Plan {
    entries: BTreeMap<PathBuf, Entry>,
    size: Size,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum History {
    Copied,
    LeftOut,
}

/// The folder in which a program with this working folder starts.
pub(crate) fn of(dir: &IsolationDir, workdir: &Path) -> io::Result<PathBuf> {
    let is_copied = Settings::read(dir)?.is_some_and(|settings| !settings.share.covers_workdir(workdir));
    Ok(if is_copied { place_of(dir, workdir) } else { workdir.into() })
}

/// The variable that keeps `uv run` from installing the copy into the user's environment, which would break when the
/// copy is removed. If the project has no environment yet, uv must be free to fill one in the copy.
pub(crate) fn environment(dir: &IsolationDir, neuron: &NeuronRecord) -> Option<(&'static str, OsString)> {
    let active = env::var_os("VIRTUAL_ENV").filter(|_| words_of(neuron).any(|word| word == "--active"));
    let venv = active.or_else(|| env::var_os("UV_PROJECT_ENVIRONMENT")).unwrap_or_else(|| ".venv".into());
    let shares_venv = |project: &Path| {
        place_of(dir, project).join("pyproject.toml").exists() && is_installed(&project.join(&venv))
    };

    // The command may name another folder, with `cd` or `--project`.
    let mut paths = words_of(neuron).chain(["."]).flat_map(|word| neuron.workdir.join(word).canonicalize());
    if !paths.any(|path| path.ancestors().any(shares_venv)) {
        return None;
    }

    // The user's environment is the better one otherwise, because it also has what was installed by hand.
    let mut arguments = words_of(neuron).skip_while(|word| !Path::new(word).ends_with("uv"));
    let is_isolated = env::var_os(UV_ISOLATED).is_some() || words_of(neuron).any(|word| word == UV_ISOLATED);
    let installs = is_isolated || arguments.any(|word| UV_INSTALLS.contains(&word));
    if installs && !words_of(neuron).any(|word| word == "--active") {
        return Some(("UV_PROJECT_ENVIRONMENT", dir.uv_environment(&neuron.name).into()));
    }
    Some(("UV_NO_SYNC", "1".into()))
}

/// A program's output, with the paths that the user knows.
pub(crate) fn with_original_paths(dir: &IsolationDir, text: &str) -> String {
    text.replace(&*dir.workdir_root().to_string_lossy(), "")
}

fn place_of(dir: &IsolationDir, original: &Path) -> PathBuf {
    dir.workdir_root().join(original.strip_prefix("/").unwrap_or(original))
}

/// The target of a link at `link` that leads to `path`. It is relative, so the network's folder can move.
fn relative_target(link: &Path, path: &Path) -> PathBuf {
    let folder = link.parent().unwrap_or(link);
    let common = folder.iter().zip(path).take_while(|(one, other)| one == other).count();
    let up = folder.iter().skip(common).map(|_| Component::ParentDir);
    [Component::CurDir].into_iter().chain(up).chain(path.components().skip(common)).collect()
}

/// Makes the copy for these programs of a network, or brings it up to date.
pub(super) fn update(
    record: &NetworkRecord,
    programs: &[&NeuronRecord],
    share: &Share,
) -> Result<(), ApiError> {
    let dir = record.folder().isolation();
    let isolated =
        Vec::from_iter(programs.iter().copied().filter(|neuron| !share.covers_workdir(&neuron.workdir)));

    let mut plan = Plan::new(record, &isolated, share, History::Copied);
    if !plan.size.fits() {
        plan = Plan::new(record, &isolated, share, History::LeftOut);
    }
    if let Some(first) = isolated.first().filter(|_| !plan.size.fits()) {
        return Err(size_limit::too_large(&first.workdir, plan.size, plan.parts(&first.workdir, &isolated)));
    }

    let file = dir.workdir_manifest();
    let mut manifest: Manifest = read_json(&file).map_err(failed(&file))?;
    fs::create_dir_all(dir.workdir_root()).map_err(unwritable)?;
    files::append(&dir.last_dotenv()).map_err(unwritable)?;

    // After an error too, the manifest must say what has been copied.
    let applied = apply(&dir, &plan.entries, share, &mut manifest);
    files::replace(&file, &serde_json::to_vec(&manifest).map_err(unwritable)?).map_err(unwritable)?;
    applied?;

    for neuron in programs {
        let link = neuron.folder().workdir_link();
        let target = if share.covers_workdir(&neuron.workdir) {
            neuron.workdir.clone()
        } else {
            relative_target(&link, &place_of(&dir, &neuron.workdir))
        };
        if fs::read_link(&link).is_ok_and(|old| old != target) {
            fs::remove_file(&link).map_err(unwritable)?;
        }
        if link.symlink_metadata().is_err() {
            symlink(target, link).map_err(unwritable)?;
        }
    }
    Ok(())
}

fn apply(
    dir: &IsolationDir,
    entries: &BTreeMap<PathBuf, Entry>,
    share: &Share,
    manifest: &mut Manifest,
) -> Result<(), ApiError> {
    // Remove what the user has changed or deleted, the contents of a folder first.
    let wanted =
        BTreeMap::from_iter(entries.iter().map(|(path, entry)| (path.to_string_lossy(), entry.stamp())));
    let outdated =
        manifest.extract_if(.., |path, copied| wanted.get(path.as_str()) != Some(&copied.original));
    for (path, copied) in Vec::from_iter(outdated).into_iter().rev() {
        let place = place_of(dir, path.as_ref());
        if is_inside_copy(&place) && Stamp::of(&place).as_ref() == Some(&copied.copy) {
            remove(&place, &copied.copy).map_err(failed(&place))?;
        }
    }

    for (path, entry) in entries {
        let key = path.to_string_lossy().into_owned();
        let place = place_of(dir, path);
        if manifest.contains_key(&key) || !is_inside_copy(&place) {
            continue;
        }

        let original = entry.stamp();
        match Stamp::of(&place) {
            None => create(path, entry, &place).map_err(failed(path))?,
            Some(stamp) if stamp == original => {}
            Some(Stamp::Folder) if share.covers(path) => {
                set_aside(&place).and_then(|()| create(path, entry, &place)).map_err(failed(path))?;
            }
            // A cache that the programs have made before the user had one.
            Some(Stamp::Folder) if is_installed(&place) => continue,
            Some(_) => {
                let place = printable(&place.to_string_lossy()).into_owned();
                print_even_if_quiet(&format!(
                    "warning: a program has changed {place}, so it was not overwritten with your version. \
                     To use yours, delete that copy and restart the program."
                ));
                continue;
            }
        }
        manifest.extend(Stamp::of(&place).map(|copy| (key, Copied { original, copy })));
    }
    Ok(())
}

/// Whether only real folders lead to a place. A program may have replaced one by a link to the user's files.
fn is_inside_copy(place: &Path) -> bool {
    let nearest = place.ancestors().skip(1).find(|folder| folder.symlink_metadata().is_ok());
    nearest.is_some_and(|folder| folder.is_dir() && folder.canonicalize().is_ok_and(|real| real == folder))
}

fn create(original: &Path, entry: &Entry, place: &Path) -> io::Result<()> {
    fs::create_dir_all(place.with_file_name(""))?;
    match entry {
        Entry::Folder => fs::create_dir(place),
        Entry::File(_) => copy_file(original, place),
        Entry::Link(target) => symlink(target, place),
    }
}

/// Removes an entry, unless it is a folder in which a program has saved something.
fn remove(place: &Path, stamp: &Stamp) -> io::Result<()> {
    let bytecode = place.join(BYTECODE);
    if *stamp == Stamp::Folder && Stamp::of(&bytecode) == Some(Stamp::Folder) {
        fs::remove_dir_all(bytecode)?;
    }

    let removed = if *stamp == Stamp::Folder { fs::remove_dir(place) } else { fs::remove_file(place) };
    match removed {
        Err(error) if error.kind() == io::ErrorKind::DirectoryNotEmpty => Ok(()),
        removed => removed,
    }
}

fn failed(path: &Path) -> impl Fn(io::Error) -> ApiError {
    move |error| system_failure(&format!("failed to copy the programs' files ({})", path.display()), &error)
}

/// The words of a program's command, each of which may be a path.
fn words_of(neuron: &NeuronRecord) -> impl Iterator<Item = &str> {
    let command = neuron.program.as_deref().unwrap_or_default();
    command.split(|c: char| c.is_whitespace() || "\"'=:;&|<>()".contains(c))
}

/// The folders that a program needs.
fn roots_of(neuron: &NeuronRecord) -> Vec<PathBuf> {
    let reached = words_of(neuron).filter_map(|word| reached_through_parent(&neuron.workdir, word));
    reached.chain([project_around(&neuron.workdir).into(), neuron.workdir.clone()]).collect()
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

/// Recognizes the real paths of the user's networks and wallets, which no copy has.
fn private_paths(record: &NetworkRecord) -> impl Fn(&Path) -> bool {
    let networks = record.dir.parent();
    let trash = record.folder().home().trash();
    let wallets = users_wallets();

    move |path| {
        let is_network = path.parent() == networks && NetworkDir::at(path).record().exists();
        let is_wallet = wallets.as_ref().is_some_and(|wallets| path.starts_with(wallets));
        // The project may also hold the networks of another `TAONET_HOME`, since each test has its own.
        Some(path) == networks || path == trash || is_network || is_wallet || ownership::is_ours(path)
    }
}

fn contents(folder: &Path) -> impl Iterator<Item = PathBuf> {
    fs::read_dir(folder).into_iter().flatten().flatten().map(|entry| entry.path())
}

/// Whether an entry of the user's home belongs in a copy. Most folders there have settings or documents, and are no
/// part of a project.
fn is_needed_from_home(entry: &Path, programs: &[&NeuronRecord]) -> bool {
    let name = entry.file_name().unwrap_or_default().to_string_lossy();
    let is_named = programs.iter().flat_map(|neuron| words_of(neuron)).any(|word| word.contains(&*name));
    !entry.is_dir() || is_installed(entry) || (is_named && !name.starts_with('.'))
}

impl Plan {
    fn new(record: &NetworkRecord, programs: &[&NeuronRecord], share: &Share, history: History) -> Plan {
        let workdirs = BTreeSet::from_iter(programs.iter().map(|neuron| neuron.workdir.as_path()));
        let is_private = private_paths(record);
        let home = users_home();

        let mut plan = Plan::default();
        let mut linked = BTreeSet::new();
        let mut waiting = Vec::from_iter(share.real.iter().cloned());
        waiting.extend(BTreeSet::from_iter(programs.iter().flat_map(|neuron| roots_of(neuron))));

        while plan.entries.len() < MAX_SEARCHED
            && let Some(path) = waiting.pop()
        {
            let is_workdir = workdirs.contains(path.as_path());
            let is_left_out = is_private(&path) && !is_workdir;
            if plan.entries.contains_key(&path) || path.ends_with(BYTECODE) || is_left_out {
                continue;
            }

            // What cannot be read, like a link to nothing, is of no use to the programs either.
            let Ok(real) = path.canonicalize() else { continue };
            let Some(stamp) = Stamp::of(&path) else { continue };

            let entry = match stamp {
                _ if real != path => {
                    waiting.push(real.clone());
                    Entry::Link(relative_target(&path, &real))
                }
                _ if share.covers(&path) => Entry::Link(real),
                Stamp::File { .. } if path.is_file() => Entry::File(stamp),
                Stamp::Folder
                    if history == History::LeftOut && HISTORY.iter().any(|name| path.ends_with(name)) =>
                {
                    Entry::Folder
                }
                Stamp::Folder if is_workdir || !is_installed(&path) => {
                    let is_home = Some(&path) == home.as_ref();
                    waiting.extend(
                        contents(&path).filter(|entry| !is_home || is_needed_from_home(entry, programs)),
                    );
                    Entry::Folder
                }
                // A link above a working folder would start its program in the original.
                _ if workdirs.iter().any(|workdir| workdir.starts_with(&path)) => Entry::Folder,
                _ => Entry::Link(real),
            };

            if matches!(entry, Entry::Link(_)) {
                linked.insert(path.clone());
            }
            plan.entries.insert(path, entry);
        }

        // What lies behind a link is reached through it. An unfinished search must stay too large.
        if waiting.is_empty() {
            plan.entries.retain(|path, _| !path.ancestors().skip(1).any(|above| linked.contains(above)));
        }
        for entry in plan.entries.values() {
            plan.size.add_file(entry.bytes());
        }
        plan
    }

    /// Divides the copy into the largest files and folders that hold no working folder, by their paths from `base`.
    fn parts(&self, base: &Path, programs: &[&NeuronRecord]) -> BTreeMap<PathBuf, Size> {
        let workdirs = BTreeSet::from_iter(programs.iter().map(|neuron| neuron.workdir.as_path()));
        let is_part = |path: &&Path| {
            self.entries.contains_key(*path) && !workdirs.iter().any(|workdir| workdir.starts_with(path))
        };

        let mut parts = BTreeMap::<PathBuf, Size>::new();
        for (path, entry) in &self.entries {
            let Some(part) = path.ancestors().take_while(is_part).last() else { continue };
            let name = relative_target(&base.join("link"), part).components().skip(1).collect();
            parts.entry(name).or_default().add_file(entry.bytes());
        }
        parts
    }
}
