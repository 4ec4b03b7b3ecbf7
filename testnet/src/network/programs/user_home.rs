//! The `HOME` of a custom program: the user's own, but with another `.bittensor`.
//!
//! Rules:
//! 1. The folder `home` in the neuron's folder has a link to every entry of the user's home. So caches, installed
//!    packages and credentials are found, and what the program writes into them arrives.
//! 2. `.bittensor` is no link. Its `wallets` are those of the network's neurons, and `default` is the neuron's own.
//! 3. What the program has created directly in its home moves to the user's home when the program ends, unless that
//!    name is taken there.

use crate::network::stored::record::{NeuronRecord, Record};
use std::{
    env, fs, io,
    os::unix::fs::symlink,
    path::{Path, PathBuf},
    process::Command,
};

const FOLDER: &str = "home";
const OF_SDK: &str = ".bittensor";

/// The folder that the program of the neuron in `dir` gets as its `HOME`.
pub(crate) fn of(dir: &Path) -> PathBuf {
    dir.join(FOLDER)
}

fn link(target: &Path, at: &Path) -> io::Result<()> {
    symlink(target, at)
        .or_else(|error| (error.kind() == io::ErrorKind::AlreadyExists).then_some(()).ok_or(error))
}

/// Creates the home of a neuron, or adds the links that it lacks. Returns the home.
pub(crate) fn prepare(network: &Record, neuron: &NeuronRecord) -> io::Result<PathBuf> {
    let home = of(&network.dir.join(&neuron.name));
    let wallets = home.join(OF_SDK).join("wallets");
    fs::create_dir_all(&wallets)?;
    let names = network.neurons.iter().filter(|one| one.program.is_some()).map(|one| one.name.as_str());
    for (name, folder) in names.map(|name| (name, name)).chain([("default", neuron.name.as_str())]) {
        if network.dir.join(folder).exists() {
            link(&Path::new("../../../..").join(folder), &wallets.join(name))?;
        }
    }
    let Some(users) = env::home_dir().and_then(|users| users.canonicalize().ok()) else { return Ok(home) };
    // Models are downloaded there, and must not be lost with the network. The user's home may be read-only.
    let _ = fs::create_dir(users.join(".cache"));
    let mut entries = fs::read_dir(&users).into_iter().flatten().flatten();
    entries.try_for_each(|entry| link(&entry.path(), &home.join(entry.file_name()))).map(|()| home)
}

/// Hands new entries over to the user's home (rule 3).
pub(crate) fn hand_over(home: &Path) {
    let Some(users) = env::home_dir().filter(|users| users.is_dir()) else { return };
    for entry in fs::read_dir(home).into_iter().flatten().flatten() {
        let to = users.join(entry.file_name());
        let is_link = entry.file_type().is_ok_and(|kind| kind.is_symlink());
        if entry.file_name() != OF_SDK && !is_link && fs::symlink_metadata(&to).is_err() {
            // `mv` also moves between file systems, and reports its errors in the log.
            let _ = Command::new("mv").arg("-n").args([entry.path(), to]).status();
        }
    }
}
