//! Copies the user's home for a test or a drill without `isolate = true`, whose programs expect the user's files.
//!
//! A home can have any size, and every test pays for its copy. So the home is divided into *groups* of related files:
//! each of its folders is one, and its loose files are another. The [`CONTAINERS`] are divided in the same way.
//! `Copier::plan` lists what a group's copy would have within some limit, and writes nothing.
//!
//! Rules:
//! 1. The groups share [`TOTAL`], smallest first. So a larger group never decides whether a smaller one is copied.
//! 2. When that is used up, each group still gets [`MINIMUM`], for the small files that lie beside large ones.
//! 3. What exceeds these limits becomes a link, which a warning names. Caches and tools are always links.
//!    The user's wallets and networks are left out.
//! 4. Links are followed, because many users keep their settings behind them. A file is judged by its real path.

use super::{
    file_kinds::{
        GUARDED_BY_SYSTEM, RealPaths, TOOLS, WALLETS_AND_NETWORKS, is_installed, is_of_system, users_home,
    },
    stamp::copy_file,
};
use crate::network::stored::layout::IsolationDir;
use std::{
    cmp::Reverse,
    collections::{BTreeMap, BinaryHeap},
    fs::{self, DirBuilder, Metadata},
    io,
    os::unix::fs::{DirBuilderExt, MetadataExt, symlink},
    path::PathBuf,
};

const TOTAL: Size = Size { entries: 2_000, bytes: 64 << 20 };
const MINIMUM: Size = Size { entries: 100, bytes: 1 << 20 };

/// Only so many groups get [`MINIMUM`].
const MAX_GROUPS: usize = 500;

/// The folders in which unrelated programs keep their files. They are never links, so a program can add its own.
const CONTAINERS: &[&str] = &[".config", ".local", ".local/share", ".local/state"];

#[derive(Clone, Copy, Default)]
struct Size {
    entries: u64,
    bytes: u64,
}

impl Size {
    /// A number that grows with the part of [`TOTAL`] that this size takes.
    fn weight(self) -> u64 {
        self.bytes.max(self.entries * (TOTAL.bytes / TOTAL.entries))
    }
}

/// A file or a folder by its real path, and its place in the copy.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Entry {
    original: PathBuf,
    copy: PathBuf,
    is_behind_link: bool,
}

/// What the copy gets in the place of an entry.
enum Action {
    CreateFolder,
    CopyFile,
    Link(PathBuf),
    LinkLarge,
}

/// The copy of one group. Each folder comes before its contents.
#[derive(Default)]
struct Plan {
    actions: Vec<(Entry, Action)>,
    size: Size,
}

/// A file that may be copied.
struct Candidate {
    entry: Entry,
    bytes: u64,
    /// Its bytes and those of the smaller files beside it. In this order, a full folder crowds out no other.
    rank: u64,
}

/// Makes the copy, unless it exists. Returns what was too large to copy.
pub(super) fn make(dir: &IsolationDir) -> io::Result<Vec<PathBuf>> {
    if dir.home_is_complete().is_set() {
        return Ok(Vec::new());
    }

    if dir.home().exists() {
        fs::remove_dir_all(dir.home())?;
    }
    let large = match users_home() {
        Some(home) => Copier::new(home, dir).copy()?,
        None => fs::create_dir(dir.home()).map(|()| Vec::new())?,
    };
    dir.home_is_complete().set().map(|()| large)
}

struct Copier<'a> {
    home: PathBuf,
    dir: &'a IsolationDir,
    containers: RealPaths,
    shared: RealPaths,
}

impl Copier<'_> {
    fn new(home: PathBuf, dir: &IsolationDir) -> Copier<'_> {
        let mut shared = RealPaths::of(&[TOOLS, GUARDED_BY_SYSTEM].concat());
        // The network may lie inside the home.
        shared.0.push(dir.network().path().into());

        Copier { home, dir, shared, containers: RealPaths::of(CONTAINERS) }
    }

    fn copy(&self) -> io::Result<Vec<PathBuf>> {
        let groups = self.create_containers()?;
        let mut plans = Vec::from_iter(groups.iter().map(|group| (group, self.plan(group, TOTAL))));
        plans.sort_by_key(|(_, plan)| plan.size.weight());

        let mut left = TOTAL;
        let mut actions = Vec::new();
        for (index, (group, mut plan)) in plans.into_iter().enumerate() {
            let minimum = if index < MAX_GROUPS { MINIMUM } else { Size::default() };
            let limit =
                Size { entries: left.entries.max(minimum.entries), bytes: left.bytes.max(minimum.bytes) };
            if plan.size.entries > limit.entries || plan.size.bytes > limit.bytes {
                plan = self.plan(group, limit);
            }

            left.entries = left.entries.saturating_sub(plan.size.entries);
            left.bytes = left.bytes.saturating_sub(plan.size.bytes);
            actions.extend(plan.actions);
        }
        write(actions)
    }

    /// Creates the home and the containers in it, and returns their groups.
    fn create_containers(&self) -> io::Result<Vec<Vec<Entry>>> {
        let mut left_out = Vec::from_iter(WALLETS_AND_NETWORKS.iter().map(|name| self.dir.home().join(name)));
        left_out.push(self.dir.home_is_complete().path().into());

        let mut waiting =
            vec![Entry { original: self.home.clone(), copy: self.dir.home(), is_behind_link: false }];
        let mut created = Vec::new();
        let mut groups = Vec::new();

        while let Some(container) = waiting.pop() {
            fs::create_dir(&container.copy)?;
            let mut entries = entries_of(&container, u64::MAX).unwrap_or_default();
            entries.retain(|entry| !left_out.contains(&entry.copy));
            created.push(container.original);

            let (folders, files): (Vec<_>, Vec<_>) =
                entries.into_iter().partition(|entry| entry.original.is_dir());
            groups.push(files);
            for folder in folders {
                if self.leads_to_container(&folder) && !created.contains(&folder.original) {
                    waiting.push(folder);
                } else {
                    groups.push(vec![folder]);
                }
            }
        }
        Ok(groups)
    }

    /// Whether a folder is a container, or has one below it, as `~/dotfiles` may.
    fn leads_to_container(&self, folder: &Entry) -> bool {
        self.containers.0.iter().any(|container| container.starts_with(&folder.original))
            && folder.original.metadata().is_ok_and(|metadata| self.link_for(folder, &metadata).is_none())
    }

    /// The link that an entry becomes, however small it is.
    fn link_for(&self, entry: &Entry, metadata: &Metadata) -> Option<Action> {
        let real = &entry.original;
        if self.shared.contain(real) {
            return Some(Action::Link(real.clone()));
        }

        if entry.is_behind_link {
            // Two paths to one file of the home lead to one copy.
            if let Ok(below_home) = real.strip_prefix(&self.home)
                && !WALLETS_AND_NETWORKS.iter().any(|name| below_home.starts_with(name))
            {
                return Some(Action::Link(self.dir.home().join(below_home)));
            }

            // A program may look for its own files beside the place that it really has. And Wine links to `/`.
            let is_program = metadata.is_file() && metadata.mode() & 0o111 != 0;
            if is_program || self.home.starts_with(real) {
                return Some(Action::Link(real.clone()));
            }
        }

        let is_shared = if metadata.is_dir() {
            real.ends_with("site-packages") || is_installed(real) || is_of_system(real)
        } else {
            !metadata.is_file()
        };
        is_shared.then(|| Action::Link(real.clone()))
    }

    /// Plans the copy of a group. The folders use up the limit on entries, and then the files that on bytes.
    fn plan(&self, group: &[Entry], limit: Size) -> Plan {
        let mut plan = Plan::default();
        let mut files = Vec::new();
        // Links outside the home can lead to a folder twice, or in a circle.
        let mut copies = BTreeMap::<PathBuf, PathBuf>::new();

        // A folder's turn is that of its parent times the number of folders in that parent. So neighbours get equal
        // turns, and a tree of thousands of logs does not crowd out the folder beside it.
        let first = self.classify(group.to_vec(), &mut plan, &mut files);
        let mut folders = BinaryHeap::from_iter(first.into_iter().map(|folder| Reverse((1_usize, folder))));
        while let Some(Reverse((turn, folder))) = folders.pop() {
            if let Some(earlier) = copies.get(&folder.original) {
                plan.actions.push((folder, Action::Link(earlier.clone())));
                continue;
            }
            let Some(entries) = entries_of(&folder, limit.entries - plan.size.entries) else {
                plan.actions.push((folder, Action::LinkLarge));
                continue;
            };

            plan.size.entries += entries.len() as u64;
            copies.insert(folder.original.clone(), folder.copy.clone());
            plan.actions.push((folder, Action::CreateFolder));

            let below = self.classify(entries, &mut plan, &mut files);
            let turn = turn.saturating_mul(below.len());
            folders.extend(below.into_iter().map(|folder| Reverse((turn, folder))));
        }

        files.sort_by_key(|file| file.rank);
        for file in files {
            if file.bytes > limit.bytes - plan.size.bytes {
                plan.actions.push((file.entry, Action::LinkLarge));
            } else {
                plan.size.bytes += file.bytes;
                plan.actions.push((file.entry, Action::CopyFile));
            }
        }
        plan
    }

    /// Adds the links among the entries of one folder to `plan`, and the files to `candidates`. Returns the folders.
    fn classify(&self, entries: Vec<Entry>, plan: &mut Plan, candidates: &mut Vec<Candidate>) -> Vec<Entry> {
        let mut folders = Vec::new();
        let mut files = Vec::new();
        for entry in entries {
            let Ok(metadata) = entry.original.metadata() else { continue };
            match self.link_for(&entry, &metadata) {
                Some(link) => plan.actions.push((entry, link)),
                None if metadata.is_dir() => folders.push(entry),
                None => files.push((metadata.len(), entry)),
            }
        }

        files.sort_by_key(|(bytes, _)| *bytes);
        let mut rank: u64 = 0;
        for (bytes, entry) in files {
            rank = rank.saturating_add(bytes);
            candidates.push(Candidate { entry, bytes, rank });
        }
        folders
    }
}

/// Returns what was too large to copy.
fn write(actions: Vec<(Entry, Action)>) -> io::Result<Vec<PathBuf>> {
    let mut large = Vec::new();
    for (Entry { original, copy, .. }, action) in actions {
        match action {
            // Tools such as GnuPG expect their folders to be private.
            Action::CreateFolder => DirBuilder::new().mode(0o700).create(copy)?,
            Action::CopyFile => copy_file(&original, &copy)?,
            Action::Link(target) => symlink(target, copy)?,
            Action::LinkLarge => {
                symlink(&original, copy)?;
                large.push(original);
            }
        }
    }
    Ok(large)
}

/// The entries of a folder; `None` if it has more than `limit`, or cannot be listed.
fn entries_of(folder: &Entry, limit: u64) -> Option<Vec<Entry>> {
    let mut entries = Vec::new();
    for (count, entry) in (1_u64..).zip(fs::read_dir(&folder.original).ok()?.flatten()) {
        if count > limit {
            return None;
        }

        // A link to nothing is left out, because a program could create its target.
        let is_behind_link = entry.file_type().is_ok_and(|kind| kind.is_symlink());
        let original = if is_behind_link { entry.path().canonicalize() } else { Ok(entry.path()) };
        if let Ok(original) = original {
            entries.push(Entry { original, copy: folder.copy.join(entry.file_name()), is_behind_link });
        }
    }
    Some(entries)
}
