//! The folder that takes the place of the user's home for all programs of a network.
//!
//! It links to what is shared, and to the user's downloads and tools, so a model is downloaded only once. A link that
//! it has stays until the user changes what is shared.

use super::{
    file_kinds::{OF_SDK, downloads, is_environment, is_guarded_by_system, tools, users_home},
    settings::Settings,
    share::Share,
};
use crate::{
    base::{IsolationDir, screen::wrapping::print_even_if_quiet},
    disk::programs::inherited::Inherited,
};
use std::{
    collections::BTreeSet,
    env,
    ffi::OsString,
    fs, io,
    os::unix::fs::symlink,
    path::{Path, PathBuf},
};
use taonet_support::text::printable;

/// The variables that move a folder out of the home, each with that folder. An inner folder comes first.
const VARIABLES: [(&str, &str); 6] = [
    ("CARGO_HOME", ".cargo"),
    ("HF_HOME", ".cache/huggingface"),
    ("XDG_CACHE_HOME", ".cache"),
    ("XDG_CONFIG_HOME", ".config"),
    ("XDG_DATA_HOME", ".local/share"),
    ("XDG_STATE_HOME", ".local/state"),
];

/// CLIP reads none of these variables.
const NEVER_MOVED: &str = ".cache/clip";

/// What an isolated network shares. `isolation::prepare` reports unreadable settings before any program starts.
fn share_of(dir: &IsolationDir) -> Option<Share> {
    Settings::read(dir).ok()?.filter(|settings| settings.belong_to(dir)).map(|settings| settings.share)
}

/// The folder; `None` if the programs use the user's home.
pub(crate) fn of(dir: &IsolationDir) -> Option<PathBuf> {
    share_of(dir)?.home.is_none().then(|| dir.home())
}

/// The variables that send a program to the folder.
pub fn environment(dir: &IsolationDir, inherited: &Inherited) -> Vec<(&'static str, PathBuf)> {
    let Some(home) = of(dir) else { return Vec::new() };

    // Behind a link, the folder is the user's own anyway.
    let own = moved(|variable| inherited.get(variable).map(Into::into))
        .filter(|(_, name, _)| !is_linked(&home, name));
    own.map(|(variable, name, _)| (variable, home.join(name))).chain([("HOME", home.clone())]).collect()
}

/// The folders that the user has moved: the variable, the usual name in a home, and the path.
fn moved(
    value_of: impl Fn(&'static str) -> Option<OsString>,
) -> impl Iterator<Item = (&'static str, &'static Path, PathBuf)> {
    VARIABLES.into_iter().filter_map(move |(variable, name)| {
        let path = PathBuf::from(value_of(variable)?);
        path.is_absolute().then(|| (variable, Path::new(name), path))
    })
}

/// Where the user has what usually lies at this name in the home.
pub(super) fn original(users_home: &Path, name: &Path) -> PathBuf {
    let path =
        moved(env::var_os).find_map(|(_, folder, path)| Some(path.join(name.strip_prefix(folder).ok()?)));
    path.filter(|_| name != Path::new(NEVER_MOVED)).unwrap_or_else(|| users_home.join(name))
}

/// Whether a name in the home is a link, or lies behind one.
fn is_linked(home: &Path, name: &Path) -> bool {
    name.ancestors().any(|above| !above.as_os_str().is_empty() && home.join(above).is_symlink())
}

/// Creates the empty home, or adds the links that it lacks.
pub(super) fn link(dir: &IsolationDir, share: &Share) -> io::Result<()> {
    let home = dir.home();
    fs::create_dir_all(&home)?;

    // Downloads must outlast the network. If the user's home is read-only, they count as the programs' saved work.
    if let Some(users_home) = users_home() {
        for (tool, name) in downloads() {
            if tool.is_none_or(|tool| original(&users_home, tool.as_ref()).exists()) {
                let _ = fs::create_dir_all(original(&users_home, &name));
            }
        }
    }

    for (name, original) in links(share) {
        let link = home.join(&name);
        if original.exists() && !link.exists() && !is_linked(&home, &name) {
            fs::create_dir_all(link.with_file_name(""))?;
            symlink(original, link)?;
        }
    }
    Ok(())
}

/// The name and the target of each link. A folder comes before anything in it, so a shared file hides no cache.
fn links(share: &Share) -> BTreeSet<(PathBuf, PathBuf)> {
    let mut links = share.in_home.clone();
    for (_, name, folder) in moved(env::var_os) {
        let folder = folder.canonicalize().unwrap_or(folder);
        let inside = |real: &PathBuf| {
            Some((name.iter().chain(real.strip_prefix(&folder).ok()?).collect(), real.clone()))
        };
        links.extend(share.real.iter().chain(share.covers(&folder).then_some(&folder)).filter_map(inside));
    }
    let Some(users_home) = users_home() else { return links };

    // An environment such as `~/miniconda3` can have any name.
    let mut names = Vec::from_iter(tools().chain(downloads().map(|(_, name)| name)));
    for entry in fs::read_dir(&users_home).into_iter().flatten().flatten() {
        if entry.path().canonicalize().is_ok_and(|real| !is_guarded_by_system(&real) && is_environment(&real))
        {
            names.push(entry.file_name().into());
        }
    }
    links.extend(names.into_iter().map(|name| (name.clone(), original(&users_home, &name))));
    links
}

/// Removes what [`link`] has made, so that a folder such as `.cache` can be shared as a whole.
pub(super) fn unlink(dir: &IsolationDir, share: &Share) -> io::Result<()> {
    let home = dir.home();
    for (name, original) in links(share) {
        // Whatever lies behind another link is the user's.
        let is_ours = fs::read_link(home.join(&name)).is_ok_and(|target| target == original);
        if is_ours && !is_linked(&home, name.parent().unwrap_or(&name)) {
            fs::remove_file(home.join(&name))?;
            for folder in name.ancestors().skip(1).filter(|folder| !folder.as_os_str().is_empty()) {
                // This fails if the folder has other entries.
                let _ = fs::remove_dir(home.join(folder));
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
