//! The `HOME` of a custom program: the network's or the user's, but always with another `.bittensor`.
//!
//! `prepare` runs before a program starts, and the wrapper calls `hand_over` when it has ended. A killed wrapper cannot
//! do that, so stopping a network calls `unlink`, and `storage/folders.rs` calls `rescue_below` before it deletes a
//! folder. A home is always at `NETWORK/NEURON/home`; the links to the wallets and `is_private` rely on that depth.
//!
//! Rules:
//! 1. The folder `home` in the neuron's folder has a link to every entry of the user's home. So caches, installed
//!    packages and credentials are found, and what the program writes into them arrives.
//! 2. `.bittensor` is no link. Its `wallets` are those of the network's neurons, and `default` is the neuron's own.
//!    A service has none.
//! 3. What the program has created directly in its home moves to the user's home when the program ends, unless that
//!    name is taken there.
//! 4. The links are removed when the program ends or the network stops, because a copy of the folder may follow them.
//! 5. What is still in the home when its folder is removed moves to the folder of saved files, with a warning.
//! 6. If the network has a home of its own ([`common_home`]), the links lead there. Rules 3 and 5 do not apply then:
//!    what the program has created stays in its home, and `isolation/saved_work.rs` looks after it.

use super::isolation::{
    common_home,
    file_kinds::{CACHE, OF_SDK},
};
use crate::{
    base::{NetworkDir, NeuronDir, screen::wrapping::print_even_if_quiet},
    disk::records::record::{Home, NetworkRecord},
};
use std::{
    env, fs, io,
    os::unix::fs::{DirBuilderExt, symlink},
    path::{Path, PathBuf},
    process::Command,
};
use taonet_support::{files::check_own_folder, text::printable};

/// The folder that the program of the neuron in `dir` gets as its `HOME`.
pub(crate) fn of(dir: &Path) -> PathBuf {
    NeuronDir::at(dir).home()
}

/// The folders that custom programs get as their `HOME`.
pub fn all(record: &NetworkRecord) -> impl Iterator<Item = PathBuf> {
    let services = record.services.iter().map(|service| &service.name);
    services.chain(record.neurons.iter().map(|neuron| &neuron.name)).map(|name| of(&record.dir.join(name)))
}

/// Creates a symbolic link, unless something is at that place already.
fn link(target: &Path, at: &Path) -> io::Result<()> {
    match symlink(target, at) {
        Err(error) if error.kind() == io::ErrorKind::AlreadyExists => Ok(()),
        result => result,
    }
}

/// Creates the home of a neuron or a service, or adds the links that it lacks. Returns the home.
pub fn prepare(record: &NetworkRecord, owner: &str) -> io::Result<PathBuf> {
    let network = &record.dir;
    let home = of(&network.join(owner));
    let wallets = home.join(OF_SDK).join("wallets");
    fs::create_dir_all(&wallets)?;

    // The first link stays, so a neuron called `default` does not replace the own wallet.
    let with_wallet =
        record.neurons.iter().filter(|member| !member.is_built_in()).map(|member| member.name.as_str());
    let links = [("default", owner)].into_iter().chain(with_wallet.map(|name| (name, name)));
    let is_service = record.services.iter().any(|service| service.name == owner);
    for (name, folder) in links.filter(|_| !is_service) {
        if network.join(folder).exists() {
            // From `NEURON/home/.bittensor/wallets`, four levels up is the network's folder.
            link(&Path::new("../../../..").join(folder), &wallets.join(name))?;
        }
    }

    let users_home =
        common_home::of(&record.folder().isolation()).or_else(|| env::home_dir()?.canonicalize().ok());
    let Some(users_home) = users_home else { return Ok(home) };

    // All programs use one cache. The user's home may be read-only.
    let _ = fs::create_dir(users_home.join(CACHE));

    for entry in fs::read_dir(&users_home).into_iter().flatten().flatten() {
        link(&entry.path(), &home.join(entry.file_name()))?;
    }
    common_home::warn_of_hidden(&record.folder().isolation(), &home);
    Ok(home)
}

/// The entries of a folder. A link has none, because a copied network could lead anywhere with it.
pub(super) fn entries(folder: &Path) -> impl Iterator<Item = PathBuf> + use<> {
    let entries = check_own_folder(folder).and_then(|()| fs::read_dir(folder));
    entries.into_iter().flatten().flatten().map(|entry| entry.path())
}

/// Whether an entry is a link that [`prepare`] has made to the entry of the same name in the user's home.
fn is_our_link(entry: &Path) -> bool {
    fs::read_link(entry).is_ok_and(|target| target.is_absolute() && target.file_name() == entry.file_name())
}

fn warn(text: &str) {
    print_even_if_quiet(&format!("warning: {}", printable(text)));
}

/// Removes the links that [`prepare`] has made.
pub(crate) fn unlink(home: &Path) {
    let wallets =
        entries(home).filter(|entry| entry.ends_with(OF_SDK)).flat_map(|sdk| entries(&sdk.join("wallets")));
    let wallets =
        wallets.filter(|entry| fs::read_link(entry).is_ok_and(|target| target.starts_with("../../../..")));

    for link in wallets.chain(entries(home).filter(|entry| is_our_link(entry))) {
        if let Err(error) = fs::remove_file(&link)
            && error.kind() != io::ErrorKind::NotFound
        {
            warn(&format!("failed to remove the link {}: {error}", link.display()));
        }
    }
}

/// What the program has put into its home.
fn own_files(home: &Path) -> Vec<PathBuf> {
    entries(home).filter(|entry| !entry.ends_with(OF_SDK) && !is_our_link(entry)).collect()
}

/// Moves a file or a folder, and returns whether that has worked. Unlike `fs::rename`, `mv` also moves between file
/// systems. It prints its own errors.
pub(crate) fn try_move(from: &Path, to: &Path) -> bool {
    Command::new("mv").arg("-n").args([from, to]).status().is_ok() && fs::symlink_metadata(from).is_err()
}

/// Whether this home links to the network's own home instead of the user's.
fn is_private(home: &Path) -> bool {
    home.ancestors()
        .nth(2)
        .is_some_and(|network| common_home::of(&NetworkDir::at(network).isolation()).is_some())
}

/// Moves an entry to the user's home, unless its name is taken there.
fn move_to_users_home(entry: &Path) {
    let Some(users_home) = env::home_dir().filter(|users_home| users_home.is_dir()) else { return };
    let to = users_home.join(entry.file_name().unwrap_or_default());
    if !entry.is_symlink() && fs::symlink_metadata(&to).is_err() {
        try_move(entry, &to);
    }
}

/// Removes the links, and moves what the program has created to the user's home. Call this when the program has ended.
pub(crate) fn hand_over(home: &Path) {
    if is_private(home) {
        return;
    }

    unlink(home);
    for file in own_files(home) {
        move_to_users_home(&file);
    }
    warn_of_files(home);
}

/// Names the files that have not reached the user's home.
pub fn warn_of_files(home: &Path) {
    if is_private(home) {
        return;
    }
    for file in own_files(home) {
        warn(&format!(
            "a program saved {}. It stays there, because your home has that name already or cannot be written",
            file.display()
        ));
    }
}

/// Moves what programs have saved in their homes to a safe place, before a neuron or a network is removed.
pub(crate) fn rescue_below(dir: &Path) -> io::Result<()> {
    let neurons = entries(dir)
        .chain([dir.into()])
        .filter(|folder| !folder.is_symlink() && of(folder).join(OF_SDK).is_dir());
    for neuron in neurons.filter(|neuron| !is_private(&of(neuron)) && !own_files(&of(neuron)).is_empty()) {
        let folder = new_folder_for(&neuron)?;
        for file in own_files(&of(&neuron)) {
            let to = folder.join(file.file_name().unwrap_or_default());
            if !try_move(&file, &to) {
                return Err(io::Error::other(format!(
                    "failed to move {}, which a program saved",
                    file.display()
                )));
            }
            warn(&format!("the data that a program saved in its home folder is now at {}", to.display()));
        }
    }
    Ok(())
}

/// Creates `NETWORK-NEURON-1` in the folder of saved files, or the folder with the next free number.
pub(super) fn new_folder_for(neuron: &Path) -> io::Result<PathBuf> {
    let network = neuron.parent().unwrap_or(neuron);
    let [id, name] = [network, neuron].map(|dir| dir.file_name().unwrap_or_default().display());

    let create = |all: PathBuf| {
        let folder = (1..u32::MAX)
            .map(|number| all.join(format!("{id}-{name}-{number}")))
            .find(|folder| !folder.exists());
        let folder = folder.ok_or(io::ErrorKind::AlreadyExists)?;
        fs::DirBuilder::new().recursive(true).mode(0o700).create(&folder).map(|()| folder)
    };

    // The network may lie in the trash or in a temporary folder, and the user's home may be read-only.
    create(Home::find().folder().saved_files())
        .or_else(|_| create(NetworkDir::at(network).home().saved_files()))
}
