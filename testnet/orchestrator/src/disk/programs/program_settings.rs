//! What a network file gives its programs besides their commands: its tables `env`, and its `start_timeout`.
//!
//! The values are stored as they are written, and `launch/variables.rs` resolves them whenever a program starts.
//! Variables can make a program run any code. So a copy of the folder, which may come from somebody else, has none.
//! If the original had some, the copy runs no program until it is given a file again.

use super::isolation::settings::read_json;
use crate::{
    base::NetworkDir,
    disk::records::record::{NetworkRecord, NeuronRecord},
};
use serde::{Deserialize, Serialize};
use std::{collections::BTreeMap, fs, io, os::unix::fs::MetadataExt, time::Duration};
use taonet_simulator::network_file::{NetworkSpec, env::Env};
use taonet_support::files;

#[derive(Default, Serialize, Deserialize)]
pub(crate) struct ProgramSettings {
    /// The table at the top of the file.
    pub(crate) of_file: Env,
    of_subnets: BTreeMap<u16, Env>,
    /// By the name in the network's record. Each validator of the file has an entry.
    pub(crate) of_programs: BTreeMap<String, Env>,
    /// What `restart` and `net add` have set, by the same names. No edit of the file changes it. It has a file of
    /// its own, which does not go to the trash.
    #[serde(skip)]
    pub(crate) typed: BTreeMap<String, Env>,
    pub(crate) start_timeout: Option<Duration>,
    /// The inode of the network's folder.
    inode: u64,
    /// Whether the folder is a copy, whose original had variables.
    #[serde(skip)]
    pub(crate) is_lost: bool,
}

impl ProgramSettings {
    /// The settings of a file, for the network that has these neurons.
    pub(crate) fn of(setup: &NetworkSpec, neurons: &[NeuronRecord], forked_netuid: Option<u16>) -> Self {
        let mut settings = ProgramSettings { start_timeout: setup.start_timeout, ..Self::default() };
        if !setup.has_env() {
            return settings;
        }

        settings.of_file = setup.env.clone();
        settings.of_programs.extend(setup.services.iter().map(|one| (one.name.clone(), one.env.clone())));
        for (netuid, subnet) in setup.numbered() {
            // The only subnet of a file stands for the forked one.
            let netuid = forked_netuid.filter(|_| setup.subnets.len() == 1).unwrap_or(netuid);
            settings.of_subnets.insert(netuid, subnet.env.clone());

            let validators = subnet.validators.iter().map(|one| (&one.name, &one.env));
            let miners = subnet.miners.iter().map(|one| (&one.name, &one.env));
            for (name, env) in validators.chain(miners.filter(|(_, env)| !env.is_empty())) {
                // A neuron that works on several subnets has its netuid in its name.
                let is_plain = neurons.iter().any(|neuron| neuron.name == *name);
                let name = if is_plain { name.clone() } else { format!("{name}-{netuid}") };
                settings.of_programs.insert(name, env.clone());
            }
        }
        settings
    }

    /// What these settings of a running network become after an edit of its file, which has the `described` programs.
    ///
    /// A program that was renamed or removed there still runs, and so keeps its own table.
    pub(crate) fn edited(self, record: &NetworkRecord, setup: &NetworkSpec, described: &[&str]) -> Self {
        let mut settings = ProgramSettings::of(setup, &record.neurons, record.forked_netuid());
        settings.typed = self.typed;
        for (name, env) in self.of_programs {
            if !described.contains(&name.as_str()) {
                settings.of_programs.entry(name).or_insert(env);
            }
        }

        settings.of_programs.retain(|name, _| record.member_names().any(|member| member == name.as_str()));
        settings
    }

    /// Replaces the settings of a network by those of a file. What was typed stays with a typed command.
    pub(crate) fn store(record: &NetworkRecord, setup: &NetworkSpec) -> io::Result<()> {
        let mut typed = ProgramSettings::read(record)?.typed;
        typed.retain(|name, _| {
            record.neurons.iter().any(|neuron| neuron.name == *name && neuron.has_typed_command)
        });
        ProgramSettings { typed, ..ProgramSettings::of(setup, &record.neurons, record.forked_netuid()) }
            .write(record)
    }

    pub(crate) fn write(mut self, record: &NetworkRecord) -> io::Result<()> {
        self.inode = record.dir.metadata()?.ino();
        if self.typed.is_empty() {
            ProgramSettings::remove_typed(&record.folder())?;
        } else {
            files::replace(&record.folder().typed_variables(), &serde_json::to_vec(&self.typed)?)?;
        }
        files::replace(&record.folder().program_settings(), &serde_json::to_vec(&self)?)
    }

    pub(crate) fn remove_typed(network: &NetworkDir) -> io::Result<()> {
        let file = network.typed_variables();
        if file.symlink_metadata().is_ok() { fs::remove_file(file) } else { Ok(()) }
    }

    pub(crate) fn read(record: &NetworkRecord) -> io::Result<ProgramSettings> {
        let stored: Option<ProgramSettings> = read_json(&record.folder().program_settings())?;
        let typed = read_json(&record.folder().typed_variables())?;
        let stored = ProgramSettings { typed, ..stored.unwrap_or_default() };
        if record.dir.metadata().is_ok_and(|dir| dir.ino() == stored.inode) {
            return Ok(stored);
        }
        let is_lost = stored.tables().any(|table| !table.is_empty());
        Ok(ProgramSettings { is_lost, ..ProgramSettings::default() })
    }

    pub(crate) fn of_subnet(&self, netuid: u16) -> Option<&Env> {
        self.of_subnets.get(&netuid)
    }

    pub(crate) fn of_program(&self, name: &str) -> Option<&Env> {
        self.of_programs.get(name)
    }

    /// A neuron's own table. A validator that was added with the command of another has that one's.
    pub(crate) fn of_neuron(&self, neuron: &NeuronRecord, all: &[NeuronRecord]) -> Option<&Env> {
        let models = all.iter().filter(|other| neuron.is_same_validator_as(other));
        [neuron].into_iter().chain(models).find_map(|one| self.of_program(&one.name))
    }

    /// Gives each validator its own copy of a table that it has from another, before the command of either changes.
    pub(crate) fn copy_shared_tables(&mut self, all: &[NeuronRecord]) {
        for neuron in all.iter().filter(|neuron| neuron.runs_program()) {
            if let Some(table) = self.of_neuron(neuron, all).cloned() {
                self.of_programs.insert(neuron.name.clone(), table);
            }
        }
    }

    /// All tables.
    pub(crate) fn tables(&self) -> impl Iterator<Item = &Env> {
        let own = self.of_programs.values().chain(self.typed.values());
        [&self.of_file].into_iter().chain(self.of_subnets.values()).chain(own)
    }
}
