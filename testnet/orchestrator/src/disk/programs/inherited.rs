//! The environment of `up`, which every later start of a neuron or a service inherits.
//!
//! Without it, a restarted program would lose the address of a mock, and turn to the production service.
//!
//! Rules:
//! 1. The command that restarts a program adds only the variables that `up` lacked. The `up` that resumes a network
//!    also replaces the values of the earlier ones.
//! 2. The file may hold secrets. Only its user can read it, and it is removed before the folder goes to the trash.
//! 3. It belongs to one folder. So a copy of the folder, which may come from somebody else, has none.

use crate::base::{NetworkDir, fingerprint};
use std::{
    collections::{BTreeMap, BTreeSet},
    env,
    ffi::{OsStr, OsString},
    fs::{self, File},
    io::{self, Write},
    iter,
    os::unix::{ffi::OsStrExt, fs::OpenOptionsExt},
    process::Command,
};

/// The variables that a program inherits.
pub struct Inherited(BTreeMap<OsString, OsString>);

impl Inherited {
    /// Those of this process.
    pub fn of_caller() -> Inherited {
        Inherited(env::vars_os().collect())
    }

    /// Those of the network's `up`, and those of this process that it lacked.
    pub fn of(network: &NetworkDir) -> io::Result<Inherited> {
        let stored = Inherited::stored(network)?.into_iter().flat_map(|stored| stored.0);
        Ok(Inherited(env::vars_os().chain(stored).collect()))
    }

    /// Those that a stopped network gets if this process resumes it.
    pub fn on_resume(network: &NetworkDir) -> io::Result<Inherited> {
        let stored = Inherited::stored(network)?.into_iter().flat_map(|stored| stored.0);
        Ok(Inherited(stored.chain(env::vars_os()).collect()))
    }

    /// These, with some of them replaced or added.
    pub(crate) fn with(&self, variables: &[(String, OsString)]) -> Inherited {
        let added = variables.iter().map(|(name, value)| (name.into(), value.clone()));
        Inherited(self.0.clone().into_iter().chain(added).collect())
    }

    /// Those that the network remembers, if it does.
    pub(crate) fn stored(network: &NetworkDir) -> io::Result<Option<Inherited>> {
        let bytes = match fs::read(network.inherited_variables()) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
            read => read?,
        };

        // The file has the mark of the last start, and then names and values in turn, each after a zero byte.
        let mut fields = bytes.split(|byte| *byte == 0).map(OsStr::from_bytes);
        if !mark_of_start(network).is_ok_and(|mark| fields.next() == Some(mark.as_ref())) {
            return Ok(None);
        }
        let pairs = iter::from_fn(|| Some((fields.next()?.into(), fields.next()?.into())));
        Ok(Some(Inherited(pairs.collect())))
    }

    /// Stores these variables for a network of which this process has just taken charge.
    pub(crate) fn store(&self, network: &NetworkDir) -> io::Result<()> {
        let mut bytes = mark_of_start(network)?.into_bytes();
        for field in self.0.iter().flat_map(|(name, value)| [name, value]) {
            bytes.push(0);
            bytes.extend(field.as_bytes());
        }

        // It gets no temporary name first, which a killed command would leave behind.
        Inherited::remove(network)?;
        let path = network.inherited_variables();
        File::options().write(true).create_new(true).mode(0o600).open(path)?.write_all(&bytes)
    }

    pub(crate) fn remove(network: &NetworkDir) -> io::Result<()> {
        let path = network.inherited_variables();
        // On a read-only disk, even removing a missing file fails.
        match fs::remove_file(&path) {
            Err(error) if path.symlink_metadata().is_ok() => Err(error),
            _ => Ok(()),
        }
    }

    pub fn get(&self, name: &str) -> Option<&OsStr> {
        self.0.get(OsStr::new(name)).map(OsString::as_os_str)
    }

    /// The value of a variable, unless it is empty or not text.
    pub(crate) fn text(&self, name: &str) -> Option<&str> {
        self.get(name)?.to_str().filter(|value| !value.is_empty())
    }

    /// Gives a command the variables that it neither sets nor removes.
    pub(crate) fn pass_on(&self, command: &mut Command) {
        let decided = BTreeSet::from_iter(command.get_envs().map(|(name, _)| name.to_owned()));
        command.envs(self.0.iter().filter(|(name, _)| !decided.contains(*name)));
    }
}

/// Each start creates the supervisor's lock anew.
fn mark_of_start(network: &NetworkDir) -> io::Result<String> {
    fingerprint(&network.supervisor_lock())
}
