//! The folder that takes the place of the user's home for all programs of a network.
//!
//! It always links to the user's caches and tools, so a model is downloaded only once. If the user has no `.cache` yet,
//! the one that the programs have filled becomes the user's.

use super::{
    file_kinds::{CACHE, GUARDED_BY_SYSTEM, RealPaths, TOOLS, is_installed, users_home},
    settings::{HomeKind, Settings},
};
use crate::network::stored::layout::IsolationDir;
use std::{env, fs, io, os::unix::fs::symlink, path::PathBuf};

/// The variables that tell a program where to write instead of `HOME`, each with its default.
const XDG_VARIABLES: [(&str, &str); 3] =
    [("XDG_CONFIG_HOME", ".config"), ("XDG_DATA_HOME", ".local/share"), ("XDG_STATE_HOME", ".local/state")];

/// Which home the network has. `isolation::prepare` reports unreadable settings before any program starts.
fn kind(dir: &IsolationDir) -> HomeKind {
    match Settings::read(dir) {
        Ok(Some(settings)) if settings.belong_to(dir) => settings.home,
        _ => HomeKind::Shared,
    }
}

/// The folder; `None` if the programs use the user's home.
pub(crate) fn of(dir: &IsolationDir) -> Option<PathBuf> {
    (kind(dir) != HomeKind::Shared).then(|| dir.home())
}

/// The variables that send a program to the folder.
pub fn environment(dir: &IsolationDir) -> Vec<(&'static str, PathBuf)> {
    let Some(home) = of(dir) else { return Vec::new() };

    let redirected = |(name, default): (&'static str, &str)| {
        let folder = PathBuf::from(env::var_os(name)?);
        if kind(dir) == HomeKind::Empty {
            return Some((name, home.join(default)));
        }

        // A copy has only what lies in the user's home.
        let below_home = folder.strip_prefix(env::home_dir()?).ok()?;
        Some((name, home.join(below_home)))
    };
    XDG_VARIABLES.into_iter().filter_map(redirected).chain([("HOME", home.clone())]).collect()
}

/// The `.cache` that the programs have filled, if it is not a link to the user's own.
pub(crate) fn new_cache(dir: &IsolationDir) -> Option<PathBuf> {
    let cache = of(dir)?.join(CACHE);
    let is_filled = fs::read_dir(&cache).is_ok_and(|mut entries| entries.next().is_some());
    (is_filled && !cache.is_symlink()).then_some(cache)
}

/// Creates the empty home, or adds the links that it lacks.
pub(super) fn link_tools(dir: &IsolationDir) -> io::Result<()> {
    fs::create_dir_all(dir.home())?;
    let Some(users_home) = users_home() else { return Ok(()) };

    // An environment such as `~/miniconda3` can have any name.
    let mut names = Vec::from_iter(TOOLS.iter().map(PathBuf::from));
    let guarded = RealPaths::of(GUARDED_BY_SYSTEM);
    for entry in fs::read_dir(&users_home).into_iter().flatten().flatten() {
        if entry.path().canonicalize().is_ok_and(|real| !guarded.contain(&real) && is_installed(&real)) {
            names.push(entry.file_name().into());
        }
    }

    for name in names {
        let original = users_home.join(&name);
        let link = dir.home().join(&name);
        if original.exists() && link.symlink_metadata().is_err() {
            fs::create_dir_all(link.with_file_name(""))?;
            symlink(original, link)?;
        }
    }
    Ok(())
}
