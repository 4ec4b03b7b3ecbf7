//! The folder that takes the place of the user's home for all programs of a network.
//!
//! It links to what is shared, and to the user's caches and tools, so a model is downloaded only once. If the user has
//! no `.cache` yet, the one that the programs have filled becomes the user's.

use super::{
    file_kinds::{CACHE, OF_SDK, TOOLS, is_guarded_by_system, is_installed, users_home},
    settings::Settings,
    share::Share,
};
use crate::{network::stored::layout::IsolationDir, screen::wrapping::print_even_if_quiet};
use std::{
    collections::BTreeSet,
    env, fs, io,
    os::unix::fs::symlink,
    path::{Path, PathBuf},
};
use taonet_support::text::printable;

/// The variables that tell a program where to write instead of `HOME`, each with its default.
const XDG_VARIABLES: [(&str, &str); 3] =
    [("XDG_CONFIG_HOME", ".config"), ("XDG_DATA_HOME", ".local/share"), ("XDG_STATE_HOME", ".local/state")];

/// What an isolated network shares. `isolation::prepare` reports unreadable settings before any program starts.
fn share_of(dir: &IsolationDir) -> Option<Share> {
    Settings::read(dir).ok()?.filter(|settings| settings.belong_to(dir)).map(|settings| settings.share)
}

/// The folder; `None` if the programs use the user's home.
pub(crate) fn of(dir: &IsolationDir) -> Option<PathBuf> {
    share_of(dir)?.home.is_none().then(|| dir.home())
}

/// The variables that send a program to the folder.
pub fn environment(dir: &IsolationDir) -> Vec<(&'static str, PathBuf)> {
    let Some(home) = of(dir) else { return Vec::new() };

    let set = XDG_VARIABLES.into_iter().filter(|(name, _)| env::var_os(name).is_some());
    set.map(|(name, default)| (name, home.join(default))).chain([("HOME", home.clone())]).collect()
}

/// The `.cache` that the programs have filled, if it is not a link to the user's own.
pub(crate) fn new_cache(dir: &IsolationDir) -> Option<PathBuf> {
    let cache = of(dir)?.join(CACHE);
    let is_filled = fs::read_dir(&cache).is_ok_and(|mut entries| entries.next().is_some());
    (is_filled && !cache.is_symlink()).then_some(cache)
}

/// Creates the empty home, or adds the links that it lacks.
pub(super) fn link(dir: &IsolationDir, share: &Share) -> io::Result<()> {
    fs::create_dir_all(dir.home())?;

    // In this order, a folder is linked before anything in it. So a shared file does not hide the rest of a cache.
    for (name, original) in BTreeSet::from_iter(share.in_home.iter().cloned().chain(tools())) {
        let link = dir.home().join(name);
        if original.exists() && link.symlink_metadata().is_err() {
            fs::create_dir_all(link.with_file_name(""))?;
            symlink(original, link)?;
        }
    }
    Ok(())
}

/// The name and the path of each cache and tool that the user's home may have.
fn tools() -> Vec<(PathBuf, PathBuf)> {
    let Some(users_home) = users_home() else { return Vec::new() };

    // An environment such as `~/miniconda3` can have any name.
    let mut names = Vec::from_iter(TOOLS.iter().map(PathBuf::from));
    for entry in fs::read_dir(&users_home).into_iter().flatten().flatten() {
        if entry.path().canonicalize().is_ok_and(|real| !is_guarded_by_system(&real) && is_installed(&real)) {
            names.push(entry.file_name().into());
        }
    }
    names.into_iter().map(|name| (name.clone(), users_home.join(name))).collect()
}

/// Removes the links to what is shared, with the folders that only held them.
pub(super) fn unlink_shared(dir: &IsolationDir, share: &Share) -> io::Result<()> {
    let home = dir.home();
    for (name, original) in &share.in_home {
        // Whatever lies behind another link is the user's.
        let folders = name.ancestors().skip(1).filter(|folder| !folder.as_os_str().is_empty());
        let folders = Vec::from_iter(folders.map(|folder| home.join(folder)));
        let is_ours = fs::read_link(home.join(name)).is_ok_and(|target| target == *original);
        if is_ours && !folders.iter().any(|folder| folder.is_symlink()) {
            fs::remove_file(home.join(name))?;
            for folder in folders {
                // This fails if the folder has other entries.
                let _ = fs::remove_dir(folder);
            }
        }
    }
    Ok(())
}

/// Warns of each shared file that a neuron's home does not lead to, because something else has its name there.
pub(crate) fn warn_of_hidden(dir: &IsolationDir, home: &Path) {
    let Share { home: shared_home, in_home: mut shared, .. } = share_of(dir).unwrap_or_default();
    for entry in shared_home.iter().flat_map(fs::read_dir).flatten().flatten() {
        if entry.file_name() != OF_SDK
            && let Ok(real) = entry.path().canonicalize()
        {
            shared.insert((entry.file_name().into(), real));
        }
    }

    for (name, original) in shared {
        if original.exists() && !home.join(&name).canonicalize().is_ok_and(|real| real == original) {
            let own = home.join(name.iter().next().unwrap_or_default());
            print_even_if_quiet(&printable(&format!(
                "warning: ~/{} is not shared, because the program already has a {} of its own. Move that away, \
                 and restart the program.",
                name.display(),
                own.canonicalize().unwrap_or(own).display()
            )));
        }
    }
}
