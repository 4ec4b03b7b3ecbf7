//! Lists what the copy of a project should have.
//!
//! Rules:
//! 1. The copy has the working folder, the Git repository around it, and what a command reaches through `..`.
//! 2. No link leads out of the copy: what a link points to is copied too. The exceptions are what the user shares,
//!    installed packages and caches ([`is_installed`]), and what is neither a file nor a folder. The user's wallets and
//!    networks are left out. Of the home itself, the copy has only the files, the installed packages, and the visible
//!    folders that a command names.
//! 3. If that exceeds the [`size_limit`], Git reads its history from the original. If it still does, the copy is
//!    refused.
//! 4. `node_modules` is a real folder with a link for each package, because `npm ci` would empty it through a link.
//!    A local package, such as a workspace, is copied like the target of any other link.

use super::{
    file_kinds::{
        BYTECODE, NODE_MODULES, is_installed, is_left_by_reader, node_modules_of, project_around, users_home,
        users_wallets,
    },
    git,
    share::Share,
    size_limit::{self, MAX_SEARCHED, Size},
    stamp::{Name, Stamp},
};
use crate::{
    base::NetworkDir,
    disk::{
        records::{programs::Program, record::NetworkRecord},
        storage::ownership,
    },
};
use std::{
    collections::{BTreeMap, BTreeSet},
    fs,
    os::unix::ffi::OsStrExt,
    path::{Component, Path, PathBuf},
};
use taonet_api::ApiError;

/// What the copy should have, by the original paths. Each folder comes before its contents.
pub(super) type Entries = BTreeMap<PathBuf, Stamp>;

#[derive(Default)]
struct Plan {
    entries: Entries,
    size: Size,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum History {
    Copied,
    LeftOut,
}

/// What the copy needs for these programs of a network.
pub(super) fn entries(
    record: &NetworkRecord,
    programs: &[Program<'_>],
    share: &Share,
) -> Result<Entries, ApiError> {
    let isolated =
        Vec::from_iter(programs.iter().copied().filter(|program| !share.covers_workdir(program.workdir)));

    let mut plan = Plan::new(record, &isolated, share, History::Copied);
    if !plan.size.fits() {
        plan = Plan::new(record, &isolated, share, History::LeftOut);
    }
    if let Some(first) = isolated.first().filter(|_| !plan.size.fits()) {
        return Err(size_limit::too_large(first.workdir, plan.size, plan.parts(first.workdir, &isolated)));
    }
    Ok(plan.entries)
}

/// The target of a link at `link` that leads to `path`. It is relative, so the network's folder can move.
pub(super) fn relative_target(link: &Path, path: &Path) -> PathBuf {
    let folder = link.parent().unwrap_or(link);
    let common = folder.iter().zip(path).take_while(|(one, other)| one == other).count();
    let up = folder.iter().skip(common).map(|_| Component::ParentDir);
    [Component::CurDir].into_iter().chain(up).chain(path.components().skip(common)).collect()
}

/// The words of a program's command, each of which may be a path.
pub(super) fn words_of(program: Program<'_>) -> impl Iterator<Item = &str> {
    program.command.split(|c: char| c.is_whitespace() || "\"'=:;&|<>()".contains(c))
}

/// The folders that a program needs.
fn roots_of(program: Program<'_>) -> Vec<PathBuf> {
    let reached = words_of(program).filter_map(|word| reached_through_parent(program.workdir, word));
    reached.chain([project_around(program.workdir).into(), program.workdir.into()]).collect()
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
        // The project may also hold the networks of another `TAONET_HOME`, since each test has its own.
        let is_network = || path.is_dir() && (ownership::is_ours(path) || NetworkDir::at(path).has_network());
        let is_wallet = wallets.as_ref().is_some_and(|wallets| path.starts_with(wallets));
        Some(path) == networks || path == trash || is_wallet || is_network()
    }
}

fn contents(folder: &Path) -> impl Iterator<Item = PathBuf> {
    fs::read_dir(folder).into_iter().flatten().flatten().map(|entry| entry.path())
}

/// Whether an entry of the user's home belongs in a copy. Most folders there have settings or documents, and are no
/// part of a project.
fn is_needed_from_home(entry: &Path, programs: &[Program<'_>]) -> bool {
    let name = entry.file_name().unwrap_or_default().to_string_lossy();
    let is_named = programs.iter().copied().flat_map(words_of).any(|word| word.contains(&*name));
    !entry.is_dir() || is_installed(entry) || (is_named && !name.starts_with('.'))
}

/// Whether npm has installed this file or folder, so that it is none of the user's own.
fn is_in_packages(real: &Path) -> bool {
    real.ancestors().any(|above| above.ends_with(NODE_MODULES))
}

impl Plan {
    fn new(record: &NetworkRecord, programs: &[Program<'_>], share: &Share, history: History) -> Plan {
        let workdirs = BTreeSet::from_iter(programs.iter().map(|program| program.workdir));
        let is_private = private_paths(record);
        let home = users_home();
        let dir = record.folder().isolation();

        let mut plan = Plan::default();
        let mut linked = BTreeSet::new();
        let mut waiting = Vec::from_iter(share.real.iter().cloned());
        waiting.extend(BTreeSet::from_iter(programs.iter().copied().flat_map(roots_of)));

        while plan.entries.len() < MAX_SEARCHED
            && let Some(path) = waiting.pop()
        {
            let is_workdir = workdirs.contains(path.as_path());
            let is_left_out = (is_private(&path) && !is_workdir) || is_left_by_reader(&path);
            if plan.entries.contains_key(&path) || path.ends_with(BYTECODE) || is_left_out {
                continue;
            }

            // What cannot be read, like a link to nothing, is of no use to the programs either.
            let Ok(real) = path.canonicalize() else { continue };
            let Some(stamp) = Stamp::of(&path) else { continue };

            let packages = path.parent().and_then(node_modules_of).filter(|_| !is_workdir);
            let entry = match stamp {
                // The commands in `.bin` must run the copy's packages, which a program may have replaced.
                Stamp::Link(_)
                    if is_in_packages(&real)
                        && let Some(packages) = packages =>
                {
                    Stamp::Link(Name(if real.starts_with(packages) {
                        relative_target(&path, &real)
                    } else {
                        real
                    }))
                }
                _ if real != path => {
                    waiting.push(real.clone());
                    // Git would take another spelling of the same target for a change.
                    let target = relative_target(&path, &real);
                    let own = fs::read_link(&path).ok().filter(|own| Path::new(".").join(own) == target);
                    Stamp::Link(Name(own.unwrap_or(target)))
                }
                _ if share.covers(&path) => Stamp::Link(Name(real)),
                Stamp::File { .. } if path.is_file() => {
                    git::rewrite(&dir, &path, &mut waiting).map_or(stamp, Stamp::Rewritten)
                }
                Stamp::Folder if history == History::LeftOut && git::is_history(&path) => {
                    let original = Stamp::Rewritten(path.as_os_str().as_bytes().into());
                    plan.entries
                        .extend(path.ends_with("objects").then(|| (path.join(git::ALTERNATES), original)));
                    Stamp::Folder
                }
                Stamp::Folder
                    if is_workdir
                        || node_modules_of(&path).is_some()
                        || !(packages.is_some() || is_installed(&path)) =>
                {
                    let is_home = Some(&path) == home.as_ref();
                    waiting.extend(
                        contents(&path).filter(|entry| !is_home || is_needed_from_home(entry, programs)),
                    );
                    Stamp::Folder
                }
                // A link above a working folder would start its program in the original.
                _ if workdirs.iter().any(|workdir| workdir.starts_with(&path)) => Stamp::Folder,
                _ => Stamp::Link(Name(real)),
            };

            if matches!(entry, Stamp::Link(_)) {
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
    fn parts(&self, base: &Path, programs: &[Program<'_>]) -> BTreeMap<PathBuf, Size> {
        let workdirs = BTreeSet::from_iter(programs.iter().map(|program| program.workdir));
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
