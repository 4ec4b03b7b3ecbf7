//! Saves a network to one file, and starts a network from it. [`Saved`] defines the file's layout.
//!
//! `save` writes a file. `StateFile::read` checks one, and `StateFile::write` writes a new network's
//! folder from it, which `restore.rs` starts. `Saved` belongs to the node crate: it has the chain, and carries the
//! `Description` as JSON text. Every node's database is restored from this one copy of the chain.
//!
//! Rules:
//! 1. The file has the chain of the node that has come furthest, also if that node is stopped. It also has a
//!    `Description`: the genesis, and the names and keys of nodes and neurons.
//! 2. It has no command, path or address. A neuron that ran a custom program gets one from the options, or has none.
//! 3. The names in it become folders, so they are checked as those of `taonet net add` are.
//! 4. A network that could not go on from the file is not saved. Nor is one that has lost blocks (`whole_chain.rs`).

use crate::{
    base::{NetworkDir, Ports, key, unwritable},
    disk::{
        AccountRecord, Behavior, Held, KeyType, NetworkRecord, NeuronRecord, NodeRecord, Quorum, SCHEMA,
        Work, check_name, names, seats::Vacancy,
    },
    launch::{
        MAX_NODES, Options, neurons,
        plan::{assignment, nodes},
    },
    observe::{Health, health::no_quorum, longest_chain, missing_history, whole_source},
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
use taonet_explain::roles::NeuronRole;
use taonet_node::{config::load_genesis, store::Saved};
use taonet_simulator::network_file::Wait;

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
    sdk: KeyType,
    sdk_coldkey: bool,
    is_built_in: bool,
    is_awaited: bool,
    #[serde(flatten)]
    behavior: Behavior,
    questions: Option<String>,
}

impl SavedNeuron {
    fn of(neuron: &NeuronRecord) -> Result<SavedNeuron, ApiError> {
        let NeuronRecord { name, role, netuid, uri, coldkey_uri, key_type: sdk, sdk_coldkey, work, .. } =
            neuron.clone();

        let is_built_in = neuron.is_built_in();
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
            behavior: work.behavior().cloned().unwrap_or_default(),
            questions,
        })
    }

    /// The neuron's record. It has no command, path or address, because a state file stores none.
    fn record(&self) -> Result<NeuronRecord, String> {
        let role = NeuronRole::named(&self.role)
            .ok_or_else(|| format!("{} is neither a miner nor a validator", self.name))?;

        let key = key::of_uri(&self.uri, self.sdk == KeyType::Sr25519).map_err(|error| error.to_string())?;
        Ok(NeuronRecord {
            hotkey: key.account.to_string(),
            key_type: self.sdk,
            sdk_coldkey: self.sdk_coldkey,
            // The neuron of a custom program keeps its keys, but runs nothing.
            work: if self.is_built_in { Work::BuiltIn(self.behavior.clone()) } else { Work::Idle },
            questions: self.questions.clone(),
            ..neurons::neuron(&self.name, (self.uri.clone(), self.coldkey_uri.clone()), self.netuid, role)?
        })
    }
}

/// What [`save`] has written.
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

/// Writes the network, running or stopped, to a state file. Pending transactions and checkpoints are not saved.
///
/// # Errors
/// Fails if the chain cannot be read, has lost blocks, is too large, or the file cannot be written.
pub async fn save(record: &mut NetworkRecord, file: &Path) -> Result<Written, ApiError> {
    record.read_again()?;
    if let Some(error) = Health::of(record).await.missed_revert {
        return Err(error);
    }

    // If a command holds the network during the copy, save the mode that it will restore instead of manual blocks.
    let source = whole_source(record).await?;
    let held = Held::read(&record.dir);
    let (mut saved, missing_history) = read_for_file(record, &source).await?;
    match held.or_else(|| Held::read(&record.dir)).map(|held| held.mode) {
        Some(proto::Production::Interval) => saved.control.production = Production::Interval,
        Some(proto::Production::Instant) => saved.control.production = Production::Instant,
        Some(proto::Production::Manual) | None => {}
    }
    check_genesis(record, &source, &saved)?;
    check_seats(record, &saved)?;

    let mut nodes = Vec::new();
    for node in &record.nodes {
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
        preset: record.preset.clone(),
        genesis: fs::read_to_string(record.folder().genesis()).map_err(unwritable)?,
        archive: record.has_only_archives(),
        nodes,
        neurons: record.neurons.iter().map(SavedNeuron::of).collect::<Result<_, _>>()?,
        accounts: record.accounts.clone(),
        names: record.read_names().map_err(unwritable)?,
    };
    saved.description = serde_json::to_string(&description).map_err(unwritable)?;

    let height = saved.head.height;
    let state_root = saved.head.state_root.to_string();
    let dependence = record.dependence(&saved.head.authorities);
    Ok(Written { bytes: saved.write(file)?, height, state_root, dependence, missing_history })
}

/// Reads the chain of `source`, and says which history it lacks. An archive can outgrow a state file. If one cannot
/// be read, this takes the chain of a pruning node that has come as far.
async fn read_for_file(
    record: &NetworkRecord,
    source: &NodeRecord,
) -> Result<(Saved, Option<String>), ApiError> {
    let is_archive = |node: &NodeRecord| node.settings().is_ok_and(|settings| settings.storage.archive);
    let place = longest_chain::place(source).await;
    let error = match longest_chain::read_chain(record, source, Saved::of_database) {
        Ok(saved) => return Ok((saved, missing_history(record, source).await)),
        Err(error) => error,
    };

    if is_archive(source)
        && let Ok(other) = longest_chain::source(record, |node| !is_archive(node)).await
        && longest_chain::place(&other).await >= place
    {
        let warning = format!(
            "the state was saved from non-archive node {}, so older history may be missing; \
                {}",
            other.name, error.sentence
        );
        return Ok((longest_chain::read_chain(record, &other, Saved::of_database)?, Some(warning)));
    }
    Err(error)
}

/// Fails if the genesis file is not the one that the chain began with. No node would start from the two.
fn check_genesis(record: &NetworkRecord, source: &NodeRecord, saved: &Saved) -> Result<(), ApiError> {
    let expected = load_genesis(&record.folder().genesis())?.hash();
    let Some(found) = saved.genesis().filter(|found| *found != expected) else { return Ok(()) };
    Err(taonet_node::Error::OtherNetwork { dir: source.folder().database(), found, expected }.into())
}

/// Fails if too many seats of a chain are vacant for a quorum.
fn check_seats(record: &NetworkRecord, saved: &Saved) -> Result<(), ApiError> {
    let seats =
        saved.head.authorities.iter().map(|entry| (entry.power, record.vacancy(&entry.id.to_string(), &[])));
    let seats: Vec<_> = seats.collect();
    let quorum = Quorum::count(seats.iter().map(|(power, vacancy)| (*power, vacancy.is_none())));
    let remedies = Vec::from_iter(seats.iter().flat_map(|(_, vacancy)| vacancy).map(Vacancy::remedy));
    if quorum.suffices() { Ok(()) } else { Err(no_quorum(quorum, &remedies)) }
}

/// A state file that has been read and checked.
pub struct StateFile {
    pub saved: Saved,
    pub genesis: Genesis,
    description: Description,
    pub(crate) neurons: Vec<NeuronRecord>,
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
            names::is_development(uri)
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

    /// The version of taonet that wrote the file.
    pub(crate) fn writer(&self) -> &str {
        &self.description.writer
    }

    /// Writes the folders of the nodes and neurons.
    pub(crate) fn write(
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

            let node = nodes::write(dir, &saved_node.name, &saved_node.uri, port, archive, ports)
                .map_err(unwritable)?;
            saved.restore(&node.folder().database())?;
            nodes.push(node);
        }

        nodes::introduce(&nodes, &[]).map_err(unwritable)?;

        let wait_for = options.waits();
        let neurons = if options.bare { Vec::new() } else { neurons };
        let neurons = neurons.into_iter().zip(&description.neurons).map(|(neuron, old)| {
            let wait = wait_for(&neuron, if old.is_awaited { Wait::Transaction } else { Wait::Nothing });
            assignment::write(neuron, wait, dir, ports)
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
            services: Vec::new(),
            accounts: description.accounts,
        };
        record.add_names(description.names).map_err(unwritable).map(|()| record)
    }
}
