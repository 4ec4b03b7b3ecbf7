//! The folders of nodes and neurons: their names, and how they are copied and removed.

use crate::{
    base::{NetworkDir, NeuronDir, screen::wrapping::print_even_if_quiet},
    disk::programs::{isolation::saved_work::SavedWork, logging_folder, user_home},
};
use std::{collections::BTreeMap, fs, io, os::unix::fs::PermissionsExt, path::Path};
use taonet_api::ApiError;
use taonet_simulator::network_file::keys::{self, KeyName};
use taonet_support::files;

/// How often the copy of a database that keeps changing is tried.
const COPY_ATTEMPTS: usize = 200;

/// Checks the name of a node or a neuron, which is also the name of its folder.
pub fn check_name(name: &str) -> Result<(), String> {
    if NetworkDir::is_reserved(name) {
        return Err(format!("the name `{name}` is reserved"));
    }

    let rule = || format!("invalid name `{}`: use up to 64 letters, digits, - and _", name.escape_debug());
    keys::uri(name, KeyName::Hot).map(drop).ok_or_else(rule)
}

/// Gives the owner full access to a folder and all folders below it, because a program may have made one read-only.
/// Links are not followed. If this fails, so does the change that needs it, with a better error.
pub(crate) fn make_writable(top: &Path) {
    let mut waiting = vec![top.to_owned()];
    while let Some(folder) = waiting.pop() {
        let Some(about) = folder.symlink_metadata().ok().filter(fs::Metadata::is_dir) else { continue };
        let mode = about.permissions().mode();
        if mode & 0o700 != 0o700 {
            let _ = fs::set_permissions(&folder, fs::Permissions::from_mode(mode | 0o700));
        }

        let entries = fs::read_dir(folder).into_iter().flatten().flatten();
        let folders = entries.filter(|entry| entry.file_type().is_ok_and(|kind| kind.is_dir()));
        waiting.extend(folders.map(|entry| entry.path()));
    }
}

/// Reports a clean-up that has failed after another error, which stays the command's error.
pub(crate) fn warn_if_not_removed(name: &str, removed: Result<(), ApiError>) {
    if let Err(error) = removed {
        print_even_if_quiet(&format!(
            "warning: failed to remove {name} again: {}",
            error.to_detail().sentence
        ));
    }
}

/// Removes the folder of a node or a neuron, if it exists. What programs have saved is kept.
pub(crate) fn remove_folder(dir: &Path) -> io::Result<()> {
    make_writable(dir);
    user_home::rescue_below(dir)?;
    SavedWork::of_neuron(dir).rescue()?;

    match fs::remove_dir_all(dir) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
        result => result,
    }
}

/// Frees the name of a folder that may be the user's, by renaming it to `NAME.old-1` or the next free number.
pub(crate) fn set_aside(dir: &Path) -> io::Result<()> {
    let exists = |path: &Path| path.symlink_metadata().is_ok();
    // A file of this name is one of the network's own, and must stay where it is.
    if !dir.is_dir() {
        return Ok(());
    }

    let mut names = (1..u32::MAX).map(|number| dir.with_added_extension(format!("old-{number}")));
    let aside = names.find(|name| !exists(name)).ok_or(io::ErrorKind::AlreadyExists)?;
    user_home::unlink(&user_home::of(dir));
    fs::rename(dir, &aside)?;

    print_even_if_quiet(&format!(
        "warning: {} already existed, and was moved to {}",
        dir.display(),
        aside.display()
    ));
    Ok(())
}

/// Removes what taonet has written into a neuron's folder: its files and its keys. The program's home and what
/// it has saved in its logging folder stay.
pub(crate) fn clear_neuron_folder(dir: &Path) -> io::Result<()> {
    match files::check_own_folder(dir) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(()),
        checked => checked?,
    }

    let saved = logging_folder::saved(dir);
    for entry in fs::read_dir(dir)? {
        let entry = entry?;
        if !entry.file_type()?.is_dir() && !saved.contains(&entry.path()) {
            fs::remove_file(entry.path())?;
        } else if entry.path() == NeuronDir::at(dir).hotkeys() {
            fs::remove_dir_all(entry.path())?;
        }
    }
    Ok(())
}

/// Copies a folder with databases. RocksDB's `.sst` files never change, so they are linked instead.
pub(crate) fn copy_folder(from: &Path, to: &Path) -> io::Result<()> {
    fs::create_dir(to)?;
    for entry in fs::read_dir(from)? {
        let entry = entry?;
        let from = entry.path();
        let to = to.join(entry.file_name());

        if entry.file_type()?.is_dir() {
            copy_folder(&from, &to)?;
            continue;
        }

        let is_immutable = from.extension().is_some_and(|extension| extension == "sst");
        if is_immutable && fs::hard_link(&from, &to).is_ok() {
            continue;
        }

        // A missing file is an obsolete one that the node has just deleted.
        if let Err(error) = fs::copy(&from, &to)
            && error.kind() != io::ErrorKind::NotFound
        {
            return Err(error);
        }
    }
    Ok(())
}

/// Copies a database, even if its node is writing to it. The copy is what a crash would leave, which is consistent.
///
/// RocksDB only appends to its logs, and adds to its manifest before it deletes a file that was in use. So a copy is
/// whole if the manifest and the list of logs were the same before and after it.
pub(crate) fn copy_database(from: &Path, to: &Path) -> io::Result<()> {
    let version = || {
        let mut files = BTreeMap::new();
        for entry in fs::read_dir(from)? {
            let name = entry?.file_name().to_string_lossy().into_owned();
            if name.starts_with("MANIFEST") {
                files.insert(name.clone(), fs::metadata(from.join(name)).ok().map(|file| file.len()));
            } else if name.ends_with(".log") {
                files.insert(name, None);
            }
        }
        io::Result::Ok(files)
    };

    for _ in 0..COPY_ATTEMPTS {
        remove_folder(to)?;
        let before = version()?;
        copy_folder(from, to)?;
        if version()? == before {
            return Ok(());
        }
    }
    Err(io::Error::other("the database is changing faster than it can be copied; try again under less load"))
}
