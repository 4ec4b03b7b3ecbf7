//! Saves a network to one file, and starts a network from it. [`Saved`] defines the file's layout.
//!
//! `NetworkRecord::save` writes a file. `StateFile::read` checks one, and `Running::restore` writes a new network's
//! folder from it, and starts that like a kept network (`named_networks.rs`). `Saved` belongs to the node crate: it has
//! the chain, and carries the `Description` as JSON text. Every node's database is restored from this one copy of the
//! chain.
//!
//! Rules:
//! 1. The file has the chain of the node that has come furthest, also if that node is stopped. It also has a
//!    `Description`: the genesis, and the names and keys of nodes and neurons.
//! 2. It has no command, path or address. A neuron that ran a custom program gets one from the options, or has none.
//! 3. The names in it become folders, so they are checked as those of `taonet net add` are.
//! 4. A network that could not go on from the file is not saved.

use super::{
    folders::{check_name, unwritable},
    layout::NetworkDir,
    named_networks::Named,
    ownership,
    record::{AccountRecord, Home, NetworkRecord, NeuronRecord, NodeRecord, SCHEMA},
    seats::Vacancy,
    syncs,
};
use crate::{
    network::{
        self, Options, Running,
        blocks::block_hold::Held,
        faults::links::Quorum,
        health::{Health, no_quorum},
        key, neurons,
        plan::{
            self,
            limits::{MAX_NEURON_PROCESSES, MAX_NODES},
        },
        ports::Ports,
        programs::{
            assignment::{self, Programs},
            failure,
        },
        remote::sharing::{Opening, share},
    },
    screen::Screen,
};
use serde::{Deserialize, Serialize};
use std::{
    collections::BTreeSet,
    fs, io,
    path::Path,
    time::{SystemTime, UNIX_EPOCH},
};
use taonet_api::{ApiError, proto, secrets::load_key};
use taonet_chain::Genesis;
use taonet_consensus::Production;
use taonet_node::store::{Saved, Syncs};
use taonet_simulator::explain::roles::NeuronRole;

/// The largest number of neurons in a state file, with those that have no program.
const MAX_SAVED_NEURONS: usize = 4_096;

/// What a state file says about its network. A new field needs a default, so that older files still open.
#[derive(Serialize, Deserialize)]
struct Description {
    /// The version of taonet that wrote the file.
    writer: String,
    preset: String,
    genesis: String,
    /// Whether all nodes are archives.
    archive: bool,
    nodes: Vec<SavedNode>,
    neurons: Vec<SavedNeuron>,
    accounts: Vec<AccountRecord>,
    names: Vec<(String, String)>,
}

#[derive(Serialize, Deserialize)]
struct SavedNode {
    name: String,
    uri: String,
    has_endpoint: bool,
    #[serde(default)]
    archive: bool,
}

#[derive(Serialize, Deserialize)]
struct SavedNeuron {
    name: String,
    role: String,
    netuid: u16,
    uri: String,
    coldkey_uri: String,
    sdk: Option<bool>,
    sdk_coldkey: bool,
    is_built_in: bool,
    is_awaited: bool,
    method: Option<String>,
    policy: Option<String>,
    timeout_ms: Option<u64>,
    questions: Option<String>,
}

impl SavedNeuron {
    fn of(neuron: &NeuronRecord) -> Result<SavedNeuron, ApiError> {
        let NeuronRecord {
            name,
            role,
            netuid,
            uri,
            coldkey_uri,
            sdk,
            sdk_coldkey,
            method,
            policy,
            timeout_ms,
            ..
        } = neuron.clone();

        let is_built_in = neuron.program.is_none();
        let is_awaited = !neuron.folder().not_awaited().is_set();
        let questions = assignment::questions(neuron)?;
        Ok(SavedNeuron {
            name,
            role,
            netuid,
            uri,
            coldkey_uri,
            sdk,
            sdk_coldkey,
            is_built_in,
            is_awaited,
            method,
            policy,
            timeout_ms,
            questions,
        })
    }

    /// The neuron's record. It has no command, path or address, because a state file stores none.
    fn record(&self) -> Result<NeuronRecord, String> {
        let role = NeuronRole::named(&self.role)
            .ok_or_else(|| format!("{} is neither a miner nor a validator", self.name))?;

        let key = key::of_uri(&self.uri, self.sdk == Some(true)).map_err(|error| error.to_string())?;
        Ok(NeuronRecord {
            hotkey: key.account.to_string(),
            sdk: self.sdk,
            sdk_coldkey: self.sdk_coldkey,
            // A custom program becomes the empty command: the neuron keeps its keys, but runs nothing.
            program: (!self.is_built_in).then(String::new),
            method: self.method.clone(),
            policy: self.policy.clone(),
            timeout_ms: self.timeout_ms,
            questions: self.questions.clone(),
            ..neurons::neuron(&self.name, (self.uri.clone(), self.coldkey_uri.clone()), self.netuid, role)?
        })
    }
}

/// What [`NetworkRecord::save`] has written.
#[derive(Clone, Debug, Serialize)]
#[non_exhaustive]
pub struct Written {
    /// The size of the file.
    pub bytes: usize,
    /// The last block in it.
    pub height: u64,
    /// The state root after that block.
    pub state_root: String,
    /// Why a network that starts from the file needs other nodes than its own.
    #[serde(skip)]
    pub dependence: Option<String>,
    /// Which part of the past the file lacks.
    #[serde(skip)]
    pub missing_history: Option<String>,
}

impl NetworkRecord {
    /// Writes the network, running or stopped, to a state file. Pending transactions and checkpoints are not saved.
    ///
    /// # Errors
    /// Fails if the chain cannot be read, is too large, or the file cannot be written.
    pub async fn save(&mut self, file: &Path) -> Result<Written, ApiError> {
        self.read_again()?;
        if let Some(error) = Health::of(self).await.missed_revert {
            return Err(error);
        }

        // If a command holds the network during the copy, save the mode that it will restore instead of manual blocks.
        let source = self.source(|_| true).await?;
        let held = Held::read(&self.dir);
        let (mut saved, missing_history) = self.read_for_file(&source).await?;
        match held.or_else(|| Held::read(&self.dir)).map(|held| held.mode) {
            Some(proto::Production::Interval) => saved.control.production = Production::Interval,
            Some(proto::Production::Instant) => saved.control.production = Production::Instant,
            Some(proto::Production::Manual) | None => {}
        }
        self.check_seats(&saved)?;

        let mut nodes = Vec::new();
        for node in &self.nodes {
            let settings = node.settings().map_err(unwritable)?;
            let key = load_key(&node.dir.join(settings.key))?;
            if key::account(&node.uri).ok() != Some(key.account()) {
                let sentence =
                    format!("{} uses your own key, and state files do not store secret keys", node.name);
                return Err(ApiError::invalid(
                    sentence,
                    "Use `taonet down --keep`, and then copy the network's folder with `cp -R`.",
                ));
            }

            nodes.push(SavedNode {
                name: node.name.clone(),
                uri: node.uri.clone(),
                has_endpoint: node.substrate.is_some(),
                archive: settings.storage.archive,
            });
        }

        let description = Description {
            writer: env!("CARGO_PKG_VERSION").to_owned(),
            preset: self.preset.clone(),
            genesis: fs::read_to_string(self.folder().genesis()).map_err(unwritable)?,
            archive: self.has_only_archives(),
            nodes,
            neurons: self.neurons.iter().map(SavedNeuron::of).collect::<Result<_, _>>()?,
            accounts: self.accounts.clone(),
            names: self.read_names().map_err(unwritable)?,
        };
        saved.description = serde_json::to_string(&description).map_err(unwritable)?;

        let height = saved.head.height;
        let state_root = saved.head.state_root.to_string();
        let dependence = self.dependence(&saved.head.authorities);
        Ok(Written { bytes: saved.write(file)?, height, state_root, dependence, missing_history })
    }

    /// Reads the chain of `source`, and says which history it lacks. An archive can outgrow a state file. If one cannot
    /// be read, this takes the chain of a pruning node that has come as far.
    async fn read_for_file(&self, source: &NodeRecord) -> Result<(Saved, Option<String>), ApiError> {
        let is_archive = |node: &NodeRecord| node.settings().is_ok_and(|settings| settings.storage.archive);
        let place = source.place().await;
        let error = match self.read_chain(source, Saved::of_database) {
            Ok(saved) => return Ok((saved, self.missing_history(source).await)),
            Err(error) => error,
        };

        if is_archive(source)
            && let Ok(other) = self.source(|node| !is_archive(node)).await
            && other.place().await >= place
        {
            let warning = format!(
                "the state was saved from non-archive node {}, so older history may be missing; \
                    {}",
                other.name, error.sentence
            );
            return Ok((self.read_chain(&other, Saved::of_database)?, Some(warning)));
        }
        Err(error)
    }

    /// Fails if too many seats of a chain are vacant for a quorum.
    fn check_seats(&self, saved: &Saved) -> Result<(), ApiError> {
        let seats = saved
            .head
            .authorities
            .iter()
            .map(|entry| (entry.power, self.vacancy(&entry.id.to_string(), &[])));
        let seats: Vec<_> = seats.collect();
        let quorum = Quorum::count(seats.iter().map(|(power, vacancy)| (*power, vacancy.is_none())));
        let remedies = Vec::from_iter(seats.iter().flat_map(|(_, vacancy)| vacancy).map(Vacancy::remedy));
        if quorum.suffices() { Ok(()) } else { Err(no_quorum(quorum, &remedies)) }
    }
}

/// A state file that has been read and checked.
pub struct StateFile {
    pub saved: Saved,
    pub genesis: Genesis,
    description: Description,
    neurons: Vec<NeuronRecord>,
}

impl StateFile {
    pub fn read(file: &Path) -> Result<StateFile, ApiError> {
        let saved = Saved::read(file)?;
        StateFile::of(saved).map_err(|why| {
            let sentence = format!("{}: the state file is invalid: {why}", file.display());
            ApiError::invalid(sentence, "Save the network again with `taonet save`.")
        })
    }

    fn of(saved: Saved) -> Result<StateFile, String> {
        let description: Description =
            serde_json::from_str(&saved.description).map_err(|error| error.to_string())?;
        let Description { nodes, neurons, names, .. } = &description;

        if !(1..=MAX_NODES).contains(&nodes.len()) || neurons.len() > MAX_SAVED_NEURONS {
            return Err(format!(
                "it must have 1 to {MAX_NODES} nodes and at most {MAX_SAVED_NEURONS} neurons"
            ));
        }

        // The names become folders, and macOS ignores their case.
        let mut seen = BTreeSet::new();
        for name in nodes.iter().map(|node| &node.name).chain(neurons.iter().map(|neuron| &neuron.name)) {
            check_name(name)?;
            if !seen.insert(name.to_lowercase()) {
                return Err(format!("the name {name} appears twice"));
            }
        }

        let is_plain = |(name, uri): &(String, String)| {
            super::names::is_development(uri)
                && !name.contains(char::is_whitespace)
                && !uri.contains(char::is_control)
        };
        if !names.iter().all(is_plain) {
            return Err("an account name contains whitespace or does not refer to a development key".into());
        }

        let neurons = neurons.iter().map(SavedNeuron::record).collect::<Result<_, _>>()?;
        let genesis = Genesis::from_toml(&description.genesis).map_err(|error| error.to_string())?;
        Ok(StateFile { saved, genesis, description, neurons })
    }

    /// Writes the folders of the nodes and neurons.
    fn write(
        self,
        dir: &Path,
        id: &str,
        options: &Options,
        ports: &mut Ports,
    ) -> Result<NetworkRecord, ApiError> {
        let StateFile { mut saved, genesis, description, neurons } = self;
        fs::write(NetworkDir::at(dir).genesis(), &description.genesis).map_err(unwritable)?;

        // This computer's clock may show an earlier time than that of the last block.
        let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default().as_millis();
        let behind = i128::from(saved.head.timestamp_ms) - i128::try_from(now).unwrap_or_default();
        if genesis.is_dev() {
            saved.control.offset_ms = saved.control.offset_ms.max(behind.try_into().unwrap_or_default());
        }

        let mut nodes = Vec::new();
        let mut sdk_port = options.sdk_port;
        for saved_node in &description.nodes {
            let archive = saved_node.archive || description.archive || options.archive;

            // Endpoints get consecutive ports, unless the port is 0, which means any free one.
            let port = saved_node.has_endpoint.then_some(sdk_port);
            if saved_node.has_endpoint && sdk_port != 0 {
                sdk_port = sdk_port.saturating_add(1);
            }

            let node = plan::nodes::write(dir, &saved_node.name, &saved_node.uri, port, archive, ports)
                .map_err(unwritable)?;
            saved.restore(&node.folder().database())?;
            nodes.push(node);
        }

        plan::nodes::introduce(&nodes, &[]).map_err(unwritable)?;

        let neurons = if options.bare { Vec::new() } else { neurons };
        let neurons = neurons.into_iter().zip(&description.neurons).map(|(neuron, old)| {
            let is_awaited = old.is_awaited && options.waits_for(&neuron);
            assignment::write(neuron, is_awaited, dir, ports)
        });

        let record = NetworkRecord {
            neurons: neurons.collect::<io::Result<_>>().map_err(unwritable)?,
            schema: SCHEMA,
            id: id.to_owned(),
            preset: description.preset,
            genesis: genesis.hash().to_string(),
            dir: dir.into(),
            binary: options.binary.clone(),
            supervisor: None,
            slot_ms: genesis.timing().slot_ms,
            nodes,
            accounts: description.accounts,
        };
        record.add_names(description.names).map_err(unwritable).map(|()| record)
    }
}

impl Running {
    /// Starts a new network from a state file. Of the options, only the programs apply (`setup`, `folder`, `programs`),
    /// with `bare`, `archive`, `sdk_port`, `detached` and `binary`. Blocks are made as they were in the saved network.
    ///
    /// # Errors
    /// Fails if the file is invalid, the programs do not fit it, or a node or neuron does not start.
    pub async fn restore(
        home: &Home,
        mut file: StateFile,
        name: Option<Named<'_>>,
        options: &Options,
        syncs: Syncs,
        opening: Opening,
        screen: &mut Screen,
    ) -> Result<Running, ApiError> {
        let programs = Programs::of(options, &file.neurons);
        let programs = programs.map_err(|why| {
            ApiError::invalid(why, "Check that --setup and --run match the saved network's neurons.")
        })?;

        let (id, _) = network::new_id(home, name)?;

        // A state file stores no commands, so tell the user which neurons are left without one.
        let mut notes = Vec::from_iter(programs.note());
        let mut idle = Vec::new();
        for (index, neuron) in file.neurons.iter().enumerate() {
            if neuron.is_idle() && !programs.described.contains_key(&index) {
                idle.push(neuron.name.as_str());
            }
        }
        if !idle.is_empty() && !options.bare {
            let names = idle.join(" ");
            notes.push(format!(
                " these neurons have no program: {names}; specify their programs with --setup or --run"
            ));
        }

        for (index, neuron) in programs.described {
            file.neurons[index] = neuron;
        }
        if file.neurons.iter().filter(|neuron| !neuron.is_idle()).count() > MAX_NEURON_PROCESSES
            && !options.bare
        {
            let sentence =
                format!("at most {MAX_NEURON_PROCESSES} miners and validators can run as processes");
            return Err(ApiError::invalid(sentence, "Pass --bare to start only the nodes."));
        }

        // The horizon is the height up to which a manual network may go on. Start with none.
        if let Production::Manual { horizon } = &mut file.saved.control.production {
            *horizon = 0;
        }

        let height = file.saved.head.height;
        let writer = file.description.writer.clone();

        // Write the folder, and remove it again if that fails.
        let (dir, lock) = home.create_locked(&id).map_err(|error| network::planning_error(home, &error))?;
        let mut ports = Ports::default();
        let made = Named::write_origin(name, &dir)
            .and_then(|()| syncs::set(&dir, syncs))
            .map_err(unwritable)
            .and_then(|()| share(&dir, opening))
            .and_then(|()| file.write(&dir, &id, options, &mut ports))
            .and_then(|record| Running::own(record, options, false));
        let mut network = made.inspect_err(|_| drop(ownership::remove_network(&dir)))?;
        drop(lock);
        network::programs::isolation::create(&network.record, options.files(), false)?;

        network::title(&network.record, screen);
        screen.done("state", format!("block {height}, saved by taonet {}", writer.escape_debug()));
        for note in notes {
            screen.line(note);
        }

        let started = async {
            let turn = network.record.take_turn("starting the network").await?;
            network.start_ended_nodes(&turn, screen).await?;
            drop(turn);
            network::programs::sleeps::store(&network.record, options.setup.as_ref())?;
            network::blocks::sales::start(&network.record, options.setup.as_ref())?;
            network.start_ended_neurons(true, screen).await
        };
        let started = started.await;
        started.map_err(|error| failure::with_kept_logs(&network.record, error))?;
        Ok(network)
    }
}
