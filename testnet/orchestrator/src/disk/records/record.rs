//! The records of the networks on this computer. Each network has a folder below `~/.taonet` (or `TAONET_HOME`), and
//! its record is the file `network.json` in that folder.
//!
//! The record has all endpoints, keys and processes, so that tools need not guess ports. The keys are development keys,
//! which are public.
//!
//! A folder may be a copy, or may come from another person, so the file is not trusted:
//! 1. The file is read only from a folder that the current user owns. The paths in the file are ignored, and rebuilt
//!    from that folder.
//! 2. The process ids in the file are not trusted either. The operating system reports which processes belong to the
//!    network (`Writers`).
//! 3. The file may contain the command of a user's own miner or validator (a *custom program*). That command is never
//!    run if the network's folder is a copy.
//!
//! A record in memory is a snapshot. After `NetworkRecord::read`, it has no running process, so the network looks
//! stopped. `ProcessManager` finds the processes, `Members` adds and removes them, and `layout.rs` has the
//! other files of the folder.
//!
//! Other tools read the file, and kept networks have files of earlier releases. So the names of the fields must stay,
//! and a new field needs `#[serde(default)]`.

use super::{
    programs::{Program, ServiceRecord},
    work::{KeyType, Work},
};
use crate::base::{
    Endpoint, HomeDir, NetworkDir, NeuronDir, NodeDir, Process, failure_with_log, key, process::OwnerLock,
};
use serde::{Deserialize, Serialize};
use std::{
    env, fmt,
    fs::{self, DirBuilder},
    io,
    net::UdpSocket,
    os::unix::fs::DirBuilderExt,
    path::{Component, Path, PathBuf},
};
use taonet_api::{ApiError, client::Access, network_id::NetworkId};
use taonet_chain::{
    AccountId,
    genesis::DEV_NETUID,
    params::{revisions::Revision, runtimes::Runtime},
};
use taonet_explain::roles::NeuronRole;
use taonet_node::config::Settings;
use taonet_simulator::network_file::{Preset, Wait};
use taonet_support::{files, pid_note};

/// The version of the file format.
pub const SCHEMA: u32 = 1;

/// The description of a network on this computer: its nodes and neurons, with their addresses and processes.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct NetworkRecord {
    /// The version of the file format: [`SCHEMA`].
    pub schema: u32,
    /// The unique id, also the name of the folder.
    pub id: String,
    /// The preset from which the genesis was made.
    pub preset: String,
    /// The hash of the genesis, in hexadecimal.
    pub genesis: String,
    /// The folder of the network.
    pub dir: PathBuf,
    /// The path of the program `taonet` that runs the network's processes. An empty path means the current executable.
    #[serde(skip)]
    pub binary: PathBuf,
    /// The process that started the network, if it still runs in the foreground.
    pub supervisor: Option<Process>,
    /// Milliseconds between two blocks.
    pub slot_ms: u64,
    /// The nodes.
    pub nodes: Vec<NodeRecord>,
    /// The programs that are no neurons, in the order of their start.
    #[serde(default)]
    pub services: Vec<ServiceRecord>,
    /// The miners and validators.
    pub neurons: Vec<NeuronRecord>,
    /// The funded accounts.
    pub accounts: Vec<AccountRecord>,
}

/// A node.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct NodeRecord {
    /// `n0`, `n1`, …
    pub name: String,
    /// Its process, once started.
    pub process: Option<Process>,
    /// The folder with the node's configuration, key and database.
    pub dir: PathBuf,
    /// gRPC endpoint, an `http://` URL.
    pub rpc: String,
    /// Prometheus page, an `http://` URL.
    pub metrics: String,
    /// The Substrate endpoint for the official SDK and btcli, a `ws://` URL, if the node has one.
    #[serde(default)]
    pub substrate: Option<String>,
    /// The addresses on which the node listens for peers.
    pub p2p: Vec<String>,
    /// The SS58 address of the authority account with which the node signs blocks.
    pub authority: String,
    /// The secret URI of that authority.
    pub uri: String,
    /// Its log file.
    pub log: PathBuf,
}

impl NodeRecord {
    pub fn folder(&self) -> NodeDir {
        NodeDir::at(&self.dir)
    }

    /// Whether its process exists, even if it is paused.
    pub fn is_running(&self) -> bool {
        self.process.is_some_and(|process| process.is_running())
    }

    /// The address and the credentials with which clients reach the node. They come from the node's configuration file,
    /// because an operator may have added a token or a certificate since the network was planned. If that file cannot
    /// be read, returns `self.rpc` without credentials.
    ///
    /// A malicious configuration could name any secret file as the token file, and the client would send that file's
    /// contents to the configured address. To prevent that leak, the configuration is used only if the address belongs
    /// to this computer.
    pub fn api_access(&self) -> (String, Access) {
        let is_here = |file: &Settings| UdpSocket::bind((file.rpc.address.ip(), 0)).is_ok();
        let settings = Settings::load(&self.folder().settings()).ok().filter(is_here);
        let api_access = settings.and_then(|file| file.api_access(&self.dir).ok());
        api_access.unwrap_or_else(|| (self.rpc.clone(), Access::default()))
    }

    pub fn endpoint(&self) -> Endpoint {
        let (address, access) = self.api_access();
        Endpoint { address, access, network: self.dir.parent().and_then(NetworkId::of) }
    }

    /// Builds the error for a failed check of this node. The message includes the last lines of the node's log.
    pub fn failure(&self, check: impl fmt::Display) -> ApiError {
        failure_with_log(&self.name, check, &self.log)
    }
}

/// A miner or validator process.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct NeuronRecord {
    /// `val-a`, `m1`, …
    pub name: String,
    /// `validator` or `miner`.
    pub role: String,
    /// The subnet.
    pub netuid: u16,
    /// The SS58 address of the hotkey.
    pub hotkey: String,
    /// The secret URI of the hotkey.
    pub uri: String,
    /// The secret URI of the coldkey.
    #[serde(default)]
    pub coldkey_uri: String,
    /// The type of the hotkey.
    #[serde(default, rename = "sdk")]
    pub key_type: KeyType,
    /// Whether the coldkey is an sr25519 key instead of an ed25519 key.
    #[serde(default)]
    pub sdk_coldkey: bool,
    /// The port for the axon of a miner or of a custom program.
    #[serde(default)]
    pub axon_port: Option<u16>,
    /// What it runs.
    #[serde(flatten)]
    pub work: Work,
    /// The custom questions of a validator. They are written into its folder, not into the record.
    #[serde(skip)]
    pub questions: Option<String>,
    /// Whether the command comes from `--run` or `net add`, so that an edit of the network file leaves it alone.
    #[serde(default)]
    pub has_typed_command: bool,
    /// Whether the network file says `earns = false`.
    #[serde(default)]
    pub may_earn_nothing: bool,
    /// Its UID when a program last started. It is looked up only if a value of `env` names it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub uid: Option<u16>,
    /// The folder in which the custom program starts.
    #[serde(default)]
    pub workdir: PathBuf,
    /// A fingerprint of the neuron's original folder. A copy of the folder has a different fingerprint, and the custom
    /// program is not started there.
    #[serde(default)]
    pub origin: String,
    /// The `http://` URL at which a validator serves its scores and the reasons for them.
    pub scores: Option<String>,
    /// Its process, once started.
    pub process: Option<Process>,
    /// Its log file.
    pub log: PathBuf,
}

impl NeuronRecord {
    /// The released field `role` is text, so it may name no role.
    pub fn role(&self) -> Option<NeuronRole> {
        NeuronRole::named(&self.role)
    }

    pub fn is_validator(&self) -> bool {
        self.role() == Some(NeuronRole::Validator)
    }

    pub fn is_miner(&self) -> bool {
        self.role() == Some(NeuronRole::Miner)
    }

    pub fn folder(&self) -> NeuronDir {
        NeuronDir::of_log(&self.log)
    }

    /// Its command, unless it is built in or runs nothing.
    pub fn as_program(&self) -> Option<Program<'_>> {
        let NeuronRecord { name, work: Work::Command(command), workdir, process, log, .. } = self else {
            return None;
        };
        Some(Program { name, command, workdir, process: *process, log })
    }

    /// The file in which a custom validator reports its scores.
    pub fn scores_file(&self) -> PathBuf {
        self.folder().scores()
    }

    /// Whether its process exists, even if it is paused.
    pub fn is_running(&self) -> bool {
        self.process.is_some_and(|process| process.is_running())
    }

    /// Whether `taonet kill` has ended the neuron.
    pub fn is_killed(&self) -> bool {
        self.folder().killed().is_set()
    }

    /// Whether the neuron has a wallet and no program.
    pub fn is_idle(&self) -> bool {
        self.work == Work::Idle
    }

    /// Whether it is taonet's own miner or validator. Every other neuron has a wallet.
    pub fn is_built_in(&self) -> bool {
        matches!(self.work, Work::BuiltIn(_))
    }

    /// Whether it has a command of the user to run.
    pub fn runs_program(&self) -> bool {
        matches!(self.work, Work::Command(_))
    }

    /// Whether both are validators that run the same thing on one subnet.
    pub(crate) fn is_same_validator_as(&self, other: &NeuronRecord) -> bool {
        self.is_validator() && other.is_validator() && self.netuid == other.netuid && self.work == other.work
    }

    /// Whether its hotkey is an sr25519 key.
    pub fn has_sdk_key(&self) -> bool {
        self.key_type == KeyType::Sr25519
    }

    /// Whether the neuron has nothing left to do: it has no program, or its program has exited with code 0.
    pub fn is_finished(&self) -> bool {
        self.is_idle() || self.folder().finished().is_set()
    }

    /// Whether the neuron is expected to send a transaction.
    pub(crate) fn is_awaited(&self) -> bool {
        !self.is_idle() && !self.folder().not_awaited().is_set()
    }

    /// What a start waits for. A built-in miner publishes no commitment.
    pub(crate) fn wait(&self) -> Wait {
        if self.folder().not_awaited().is_set() {
            Wait::Nothing
        } else if !self.is_built_in() && self.folder().awaits_commitment().is_set() {
            Wait::Commitment
        } else {
            Wait::Transaction
        }
    }

    pub(crate) fn set_wait(&self, wait: Wait) -> io::Result<()> {
        let folder = self.folder();
        for (marker, meaning) in
            [(folder.not_awaited(), Wait::Nothing), (folder.awaits_commitment(), Wait::Commitment)]
        {
            if wait == meaning { marker.set() } else { marker.clear() }?;
        }
        Ok(())
    }

    pub(crate) fn coldkey(&self) -> Option<AccountId> {
        key::of_uri(&self.coldkey_uri, self.sdk_coldkey).ok().map(|key| key.account)
    }

    /// Whether `taonet restart` is replacing the neuron's process. While that command runs, it holds a lock on the
    /// marker file.
    pub fn is_restarting(&self) -> bool {
        let marker = self.folder().restarting();
        marker.is_set() && fs::File::open(marker.path()).is_ok_and(|file| file.try_lock_shared().is_err())
    }

    pub fn account(&self) -> Result<AccountId, ApiError> {
        self.hotkey.parse().map_err(|error| ApiError::invalid(error, "Start a new network."))
    }
}

/// A funded account.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct AccountRecord {
    /// The secret URI.
    pub uri: String,
    /// The SS58 address.
    pub address: String,
    /// The 32-byte seed in hexadecimal. This is the secret key.
    pub seed: String,
    /// The balance at genesis, in RAO.
    pub balance_rao: u64,
    /// What the account is for, such as `sudo`.
    pub purpose: String,
}

impl NetworkRecord {
    pub fn folder(&self) -> NetworkDir {
        NetworkDir::at(&self.dir)
    }

    /// The runtime whose rules the network follows; `None` if its genesis cannot be read.
    pub fn runtime(&self) -> Option<&'static Runtime> {
        Some(Runtime::up_to(self.genesis_summary().ok()?.runtime.into()))
    }

    /// The revision of the network's rules; `None` if its genesis cannot be read, or names an unknown one.
    pub fn revision(&self) -> Option<Revision> {
        self.genesis_summary().ok()?.revision.parse().ok()
    }

    /// The subnet that a command means if it names none: the forked one, or else subnet 1, or else the first of the
    /// genesis.
    pub fn default_netuid(&self) -> u16 {
        self.genesis_summary()
            .ok()
            .and_then(|genesis| genesis.forked_netuid.or(genesis.first_netuid))
            .unwrap_or(DEV_NETUID)
    }

    /// The subnet that was forked; `None` if the network is no fork.
    pub fn forked_netuid(&self) -> Option<u16> {
        self.genesis_summary().ok()?.forked_netuid
    }

    /// The name, process and log of each node, then of each service, and then of each neuron.
    pub fn members(&self) -> impl Iterator<Item = (&str, Option<Process>, &Path)> {
        let nodes =
            self.nodes.iter().map(|member| (member.name.as_str(), member.process, member.log.as_path()));
        let services =
            self.services.iter().map(|member| (member.name.as_str(), member.process, member.log.as_path()));
        nodes.chain(services).chain(
            self.neurons.iter().map(|member| (member.name.as_str(), member.process, member.log.as_path())),
        )
    }

    /// The services, and then the commands of the neurons.
    pub fn programs(&self) -> impl Iterator<Item = Program<'_>> {
        let services = self.services.iter().map(ServiceRecord::as_program);
        services.chain(self.neurons.iter().filter_map(NeuronRecord::as_program))
    }

    /// The names of the network's [members](NetworkRecord::members).
    pub fn member_names(&self) -> impl Iterator<Item = &str> {
        self.members().map(|(name, ..)| name)
    }

    /// The netuids of the subnets that have neurons in this record, in ascending order.
    pub fn netuids(&self) -> Vec<u16> {
        let mut netuids: Vec<u16> = self.neurons.iter().map(|neuron| neuron.netuid).collect();
        netuids.sort_unstable();
        netuids.dedup();
        netuids
    }

    /// Reads the record of the network in `dir`. Call [`NetworkRecord::find_processes`] afterwards to fill in the
    /// running processes.
    ///
    /// # Errors
    /// Returns `NotFound` if the folder has no record, `PermissionDenied` if the folder belongs to another user, and
    /// `InvalidData` if the record is invalid.
    pub fn read(dir: &Path) -> io::Result<NetworkRecord> {
        NetworkRecord::read_with_pids(dir).map(|(record, _)| record)
    }

    /// Like [`NetworkRecord::read`]. Also returns the PIDs in the file, which may belong to any process.
    pub(crate) fn read_with_pids(dir: &Path) -> io::Result<(NetworkRecord, Vec<u32>)> {
        files::check_own_folder(dir)?;
        let text = files::read_own(&NetworkDir::at(dir).record())?;
        let mut record: NetworkRecord = serde_json::from_str(&text).map_err(invalid)?;

        let mut pids: Vec<u32> =
            record.processes().iter().chain(&record.supervisor).map(|process| process.pid).collect();
        // The record does not name a command that holds the lock only until it detaches the network.
        pids.extend(pid_note::read(&OwnerLock::file(dir)));

        // Keep only the PIDs of ended processes. If a PID in the file is still in use, its process could be unrelated
        // to the network. `find_processes` gets the network's running processes from the operating system
        // instead.
        let has_ended = |process: &Process| !process.is_running();
        record.dir = dir.canonicalize()?;

        // Use the folder's name as the id, because the file in a copied folder still has the id of the original.
        if let Some(name) = record.dir.file_name() {
            record.id = name.to_string_lossy().into_owned();
        }
        record.supervisor = None;

        // Rebuild all paths from the folder, because those in the file are not trusted.
        for node in &mut record.nodes {
            node.dir = member_folder(&record.dir, &node.name)?;
            node.log = node.folder().log();
            node.process = node.process.filter(has_ended);
        }
        for service in &mut record.services {
            service.log = NeuronDir::at(member_folder(&record.dir, &service.name)?).log();
            service.process = service.process.filter(has_ended);
        }
        for neuron in &mut record.neurons {
            neuron.log = NeuronDir::at(member_folder(&record.dir, &neuron.name)?).log();
            neuron.process = neuron.process.filter(has_ended);
        }

        Ok((record, pids))
    }

    /// Replaces the record in its folder atomically.
    ///
    /// # Errors
    /// Fails if the file cannot be written.
    pub(crate) fn write(&self) -> io::Result<()> {
        files::replace(&self.folder().record(), &serde_json::to_vec_pretty(self)?)?;
        self.publish_names()
    }

    /// Lists all processes. The neurons come first, because they must stop before the nodes.
    pub fn processes(&self) -> Vec<Process> {
        let neurons = self.neurons.iter().filter_map(|neuron| neuron.process);
        let services = self.services.iter().filter_map(|service| service.process);
        neurons.chain(services).chain(self.nodes.iter().filter_map(|node| node.process)).collect()
    }

    /// Whether any process of the network is running.
    pub fn is_running(&self) -> bool {
        self.processes().iter().any(Process::is_running)
    }

    /// What to do about a network that is stopped.
    pub fn how_to_resume(&self) -> String {
        format!("Resume it with `taonet up -d --name {}`.", self.id)
    }

    /// Whether `taonet localnet` has made this network, which it names after its preset.
    pub fn is_localnet_command(&self) -> bool {
        self.preset == Preset::Localnet.name()
            && (self.id == self.preset || self.folder().further_localnet().is_set())
    }
}

/// The folder of a node or a neuron. Fails if the name or a symbolic link leads out of the network's folder.
fn member_folder(dir: &Path, name: &str) -> io::Result<PathBuf> {
    let folder = dir.join(name);
    if !Path::new(name).components().eq([Component::Normal(name.as_ref())]) {
        return Err(invalid(format!("invalid name `{}`", name.escape_debug())));
    }

    match files::check_own_folder(&folder) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => Err(invalid(format!("{name}: {error}"))),
        _ => Ok(folder),
    }
}

fn invalid(error: impl Into<Box<dyn std::error::Error + Send + Sync>>) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, error)
}

/// The folder of all networks.
#[derive(Clone, Debug)]
pub struct Home(PathBuf);

impl Home {
    /// Uses `TAONET_HOME` unless it is empty, and otherwise `~/.taonet`. Without a home directory, uses `./.taonet`.
    pub fn find() -> Home {
        let chosen = env::var_os("TAONET_HOME").filter(|home| !home.is_empty()).map(PathBuf::from);
        let default = || env::home_dir().map(|home| home.join(HomeDir::DEFAULT_NAME));
        Home(chosen.or_else(default).unwrap_or_else(|| PathBuf::from(".taonet")))
    }

    /// Uses `dir` as the folder of all networks.
    pub fn at(dir: impl Into<PathBuf>) -> Home {
        Home(dir.into())
    }

    /// Creates the folder of a new network, without access for other users.
    ///
    /// # Errors
    /// Returns `AlreadyExists` if there is a network with this id. Also fails if the folder cannot be created.
    pub(crate) fn create(&self, id: &str) -> io::Result<PathBuf> {
        fs::create_dir_all(&self.0)?;
        let dir = self.0.canonicalize()?.join(id);
        DirBuilder::new().mode(0o700).create(&dir)?;
        Ok(dir)
    }

    /// Folders with an invalid record, each with the reason.
    pub fn refused(&self) -> Vec<(PathBuf, io::Error)> {
        let nothing_there = [io::ErrorKind::NotFound, io::ErrorKind::NotADirectory];
        let why = |dir: PathBuf| NetworkRecord::read(&dir).err().map(|error| (dir, error));
        self.folders().filter_map(why).filter(|(_, error)| !nothing_there.contains(&error.kind())).collect()
    }

    pub(crate) fn folders(&self) -> impl Iterator<Item = PathBuf> {
        fs::read_dir(&self.0).into_iter().flatten().flatten().map(|entry| entry.path())
    }

    pub fn folder(&self) -> HomeDir {
        HomeDir::at(&self.0)
    }

    /// The path of the folder.
    pub fn path(&self) -> &Path {
        &self.0
    }
}
