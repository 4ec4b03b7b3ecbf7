//! Makes the originals behind some links read-only for a program, with Landlock on Linux.
//!
//! Landlock can only allow, and a right on a folder holds for everything below it. So a program may write to each
//! neighbour of a read-only path, and to each neighbour of the folders above that path.
//!
//! Rules:
//! 1. The working folders, the networks, caches and devices stay writable, even inside a read-only folder.
//! 2. Nothing can be created directly in a folder above a read-only path. If the temporary folder is one, the program
//!    gets another.
//! 3. Landlock also forbids `sudo`, mounting, and looking at the open files of other processes. So it is used only if
//!    there is something to protect.

use super::file_kinds::users_home;
use crate::network::stored::layout::IsolationDir;
use std::{
    collections::BTreeSet,
    env,
    ffi::OsStr,
    fs, io,
    os::unix::ffi::OsStrExt,
    panic,
    path::{Path, PathBuf},
    process::Command,
    thread,
};
use taonet_node::files;

/// Set for a restricted program, to the folder of its network.
const RESTRICTED_VARIABLE: &str = "TAONET_RESTRICTED";

/// The variables that move a cache or an environment out of its usual place.
const CACHE_VARIABLES: [&str; 5] = ["HF_HOME", "HF_HUB_CACHE", "TORCH_HOME", "VIRTUAL_ENV", "XDG_CACHE_HOME"];

/// Whether a folder holds devices and sockets, or is the temporary folder itself.
pub(super) fn is_of_system(folder: &Path) -> bool {
    folder == env::temp_dir()
        || folder == Path::new("/dev")
        || ["/proc", "/run/user", "/sys"].iter().any(|system| folder.starts_with(system))
}

/// The folder of the network whose restricted program has started this process.
pub(crate) fn restricting_network() -> Option<PathBuf> {
    env::var_os(RESTRICTED_VARIABLE).map(PathBuf::from)
}

/// Adds real paths to a list. Zero bytes separate them, because a path can have any other byte.
pub(super) fn add(list: &Path, paths: impl IntoIterator<Item = PathBuf>) -> io::Result<()> {
    let mut all = read(list)?;
    all.extend(paths);
    files::replace(list, &Vec::from_iter(all.iter().map(|path| path.as_os_str().as_bytes())).join(&0_u8))
}

fn read(list: &Path) -> io::Result<BTreeSet<PathBuf>> {
    let bytes = match fs::read(list) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Vec::new(),
        bytes => bytes?,
    };
    let paths = bytes.split(|byte| *byte == 0).filter(|path| !path.is_empty());
    Ok(paths.map(|path| OsStr::from_bytes(path).into()).collect())
}

/// What the programs of a network may write to.
#[derive(Default)]
struct Policy {
    read_only: BTreeSet<PathBuf>,
    writable: BTreeSet<PathBuf>,
    /// What should be read-only, but cannot be.
    unprotected: Vec<PathBuf>,
}

impl Policy {
    fn of(dir: &IsolationDir) -> io::Result<Policy> {
        let mut policy = Policy { writable: read(&dir.writable_paths())?, ..Policy::default() };
        policy
            .writable
            .extend(CACHE_VARIABLES.into_iter().filter_map(env::var_os).flat_map(fs::canonicalize));

        let wanted = read(&dir.read_only_paths())?;
        let is_supported = !wanted.is_empty() && system::is_supported();
        let home = users_home().unwrap_or_default();
        for path in wanted {
            match path.ancestors().find(|folder| policy.writable.contains(*folder)) {
                // The user expects a program to write to its project, but not to a whole home inside of that.
                Some(folder) if !home.starts_with(folder) => {}
                None if is_supported => {
                    policy.read_only.insert(path);
                }
                _ => policy.unprotected.push(path),
            }
        }
        Ok(policy)
    }

    /// The paths that cover everything except the read-only ones.
    fn allowed(&self) -> Vec<PathBuf> {
        let above = BTreeSet::from_iter(self.read_only.iter().flat_map(|path| path.ancestors().skip(1)));
        let mut allowed = Vec::from_iter(self.writable.iter().cloned());

        for folder in &above {
            if folder.ancestors().any(|path| self.read_only.contains(path)) {
                continue;
            }

            // A rule for a link would apply to its target.
            let entries = fs::read_dir(folder).into_iter().flatten().flatten().map(|entry| entry.path());
            allowed.extend(entries.filter(|path| {
                !above.contains(path.as_path()) && !self.read_only.contains(path) && !path.is_symlink()
            }));
        }
        allowed
    }

    fn forbids_new_files_in(&self, folder: &Path) -> bool {
        !folder.ancestors().any(|path| self.writable.contains(path))
            && self.read_only.iter().any(|path| path.starts_with(folder) || folder.starts_with(path))
    }
}

/// The originals that programs can change through their links.
pub(super) fn unprotected(dir: &IsolationDir) -> io::Result<Vec<PathBuf>> {
    Ok(Policy::of(dir)?.unprotected)
}

/// A hint if the output of a restricted program shows that it may have met the restriction.
pub(crate) fn remedy(dir: &IsolationDir, output: &str) -> Option<&'static str> {
    let signs = ["Permission denied", "permission denied", "readonly database", "no new privileges"];
    let was_refused = signs.iter().any(|sign| output.contains(sign));

    (was_refused && Policy::of(dir).is_ok_and(|policy| !policy.read_only.is_empty())).then_some(
        "in a test or a drill, your credentials and the large files in your home are read-only; with \
         `isolate = true` at the top of the network file, the programs get an empty home in which they can write",
    )
}

/// Calls `start`, so that the process which it starts is restricted, and this one is not.
pub(crate) fn start_restricted<T: Send>(
    dir: &IsolationDir,
    command: &mut Command,
    start: impl FnOnce(&mut Command) -> io::Result<T> + Send,
) -> io::Result<T> {
    if !fs::metadata(dir.read_only_paths()).is_ok_and(|list| list.len() > 0) {
        return start(command);
    }

    let started = thread::scope(|scope| {
        scope.spawn(|| restrict_thread(dir, command).and_then(|()| start(command))).join()
    });
    started.unwrap_or_else(|cause| panic::resume_unwind(cause))
}

/// Restricts this thread and all that it starts, for ever. Adds the variables that `command` then needs.
pub(super) fn restrict_thread(dir: &IsolationDir, command: &mut Command) -> io::Result<()> {
    let policy = Policy::of(dir)?;
    if policy.read_only.is_empty() {
        return Ok(());
    }

    if env::temp_dir().canonicalize().is_ok_and(|folder| policy.forbids_new_files_in(&folder)) {
        fs::create_dir_all(dir.temporary())?;
        command.env("TMPDIR", dir.temporary());
    }

    command.env(RESTRICTED_VARIABLE, dir.network().path());
    system::allow_only(&policy.allowed())
}

#[cfg(target_os = "linux")]
mod system {
    use landlock::{
        ABI, AccessFs, CompatLevel, Compatible, Ruleset, RulesetAttr, RulesetCreated, RulesetCreatedAttr,
        RulesetError, path_beneath_rules,
    };
    use std::{io, path::PathBuf};

    /// Version 1 forbids every move to another folder, so version 2 (Linux 5.19) is required. Version 3 adds
    /// `truncate`. The later rights concern devices and sockets, which stay unrestricted.
    fn ruleset() -> Result<RulesetCreated, RulesetError> {
        Ruleset::default()
            .set_compatibility(CompatLevel::HardRequirement)
            .handle_access(AccessFs::from_write(ABI::V2))?
            .set_compatibility(CompatLevel::BestEffort)
            .handle_access(AccessFs::from_write(ABI::V3))?
            .create()
    }

    pub(super) fn is_supported() -> bool {
        ruleset().is_ok()
    }

    pub(super) fn allow_only(paths: &[PathBuf]) -> io::Result<()> {
        let rules = path_beneath_rules(paths, AccessFs::from_write(ABI::V3));
        let restricted = ruleset().and_then(|ruleset| ruleset.add_rules(rules)?.restrict_self());
        restricted.map(drop).map_err(io::Error::other)
    }
}

#[cfg(not(target_os = "linux"))]
mod system {
    use std::{io, path::PathBuf};

    pub(super) fn is_supported() -> bool {
        false
    }

    pub(super) fn allow_only(_: &[PathBuf]) -> io::Result<()> {
        Err(io::ErrorKind::Unsupported.into())
    }
}
