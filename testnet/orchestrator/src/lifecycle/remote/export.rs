//! Writes a network whose nodes the user starts by hand, for `taonet export nodes`.
//!
//! ```text
//! genesis.toml
//! n0/ n1/ …          node.toml, key, never-signed
//! keys/              sudo, NAME.cold, NAME.hot
//! neurons/           NAME.sh, which starts a miner or a validator
//! ```
//!
//! Rules:
//! 1. The genesis is that of a network file, with a new secret key in place of each public one (`keyring.rs`).
//! 2. It stays that of a development network, because other networks do not use miners at private addresses. But
//!    development calls are reserved for governance, or else the secret keys would protect nothing.
//! 3. A node knows that it is new from `never-signed`, which its first start removes. With `trust_empty`, it would also
//!    vote at once after it has lost its database.
//! 4. Everything is checked before the first file is written, and no file is ever replaced.
//! 5. Each node announces its address, so that a newcomer (`newcomer.rs`) finds all through any one.
//!    The key `bootnodes` is left to the user, whose scripts add it.

mod keyring;
mod neuron_scripts;
pub mod newcomer;

use super::{P2P_PORT, RPC_PORT};
use crate::{
    disk::{NeuronRecord, ProgramSettings},
    launch::plan::{invalid, missed_slots, with_new_settings},
};
use keyring::{Keyring, new_key};
use serde::Serialize;
use std::{
    fs, io,
    net::{Ipv4Addr, SocketAddr},
    path::{Path, PathBuf},
};
use taonet_api::secrets::save_key;
use taonet_chain::{AccountId, Genesis, Keypair, Timing};
use taonet_node::config::{FILE_NAME, Settings, create_never_signed};
use taonet_p2p::Address;
use taonet_simulator::network_file::NetworkSpec;
use taonet_support::files;

/// The parameter that reserves development calls for governance.
const RESTRICT_DEV: &str = "restrict_dev";

/// From this block time on, a network has mainnet's timeouts, which leave time for slow links.
const SLOW_BLOCKS_MS: u64 = 1_000;

/// The mode of the files that hold no secret.
const READABLE: u32 = 0o644;

/// What was written. This is the command's JSON.
#[derive(Serialize)]
pub struct Exported {
    pub genesis: PathBuf,
    pub nodes: Vec<ExportedNode>,
    pub neurons: Vec<neuron_scripts::ExportedNeuron>,
    pub(crate) keys: Vec<keyring::ExportedKey>,
    /// Whether every account may send development calls.
    #[serde(skip)]
    pub is_open: bool,
}

#[derive(Serialize)]
pub struct ExportedNode {
    pub(crate) name: String,
    pub dir: PathBuf,
    pub account: AccountId,
    pub host: String,
    pub(crate) p2p: String,
    pub rpc: String,
}

/// A node whose key and addresses are chosen.
struct PlannedNode<'a> {
    name: String,
    key: Keypair,
    host: &'a str,
    /// What is added to the default ports: the number of earlier nodes on the same host.
    port_offset: u16,
}

/// Writes the network of `setup` into `folder`, with one node on each of `hosts`.
///
/// # Errors
/// Returns `InvalidInput` if the network is invalid. Nothing is written in that case.
pub fn write(
    folder: &Path,
    setup: &NetworkSpec,
    neurons: &[NeuronRecord],
    hosts: &[String],
) -> io::Result<Exported> {
    super::hosts::check_distributable(setup).map_err(invalid)?;

    let mut nodes = Vec::<PlannedNode<'_>>::new();
    for (index, host) in hosts.iter().enumerate() {
        let previous = nodes.iter().rfind(|node| node.host == host);
        let port_offset = previous.map_or(0, |node| node.port_offset + 1);
        nodes.push(PlannedNode { name: format!("n{index}"), key: new_key()?, host, port_offset });
    }
    let first_node = nodes.first().ok_or_else(|| invalid("a network needs at least one node"))?;

    let authorities = Vec::from_iter(nodes.iter().map(|node| node.key.account()));
    let mut keyring = Keyring::new(setup)?;
    let mut genesis = genesis(setup)?;
    keyring.replace_accounts(&mut genesis, &authorities)?;
    genesis.accounts.extend(setup.funded_addresses());
    genesis.id = format!("taonet-{}", hex::encode(&genesis.sudo.0[..3]));
    genesis.build().map_err(invalid)?;
    let settings = ProgramSettings::of(setup, neurons, None);
    let variables =
        |neuron: &NeuronRecord| neuron_scripts::variables(neuron, neurons, &settings, &keyring, &genesis);
    let scripts = neuron_scripts::plan(neurons, &keyring, &first_node.rpc_url(), hosts, &variables)?;

    // The genesis comes first, so that of two simultaneous exports only one goes on.
    fs::create_dir_all(folder)?;
    let genesis_file = folder.join(Settings::default().genesis);
    files::create(&genesis_file, genesis.to_toml().as_bytes(), READABLE)?;

    Ok(Exported {
        genesis: genesis_file,
        keys: keyring.write(folder)?,
        nodes: nodes.iter().map(|node| node.write(folder, &nodes)).collect::<io::Result<_>>()?,
        neurons: scripts.iter().map(|script| script.write(folder)).collect::<io::Result<_>>()?,
        is_open: genesis.kind().is_open(),
    })
}

fn timing(slot_ms: u64) -> Timing {
    let timeouts = if slot_ms < SLOW_BLOCKS_MS { Timing::DEV } else { Timing::MAINNET };
    Timing { slot_ms, ..timeouts }
}

/// The value of the parameter `max_missed_slots` that suits this block time.
pub fn max_missed_slots(slot_ms: u64) -> u64 {
    missed_slots::limit(timing(slot_ms))
}

/// The genesis of a description, still with its public keys.
fn genesis(setup: &NetworkSpec) -> io::Result<Genesis> {
    let mut genesis = setup.genesis_without_additions().map_err(invalid)?;
    genesis.timing = timing(setup.network.slot_ms.unwrap_or(Timing::MAINNET.slot_ms));

    // The network file has the last word.
    genesis.params.entry(RESTRICT_DEV.to_owned()).or_insert(true.into());

    // The chain's time begins whenever the user starts the nodes.
    genesis.timestamp_ms = 0;
    Ok(with_new_settings(genesis))
}

/// Writes the files of a node with a new key into `dir`.
fn write_node(dir: &Path, settings: &Settings, key: &Keypair) -> io::Result<()> {
    save_key(&dir.join(&settings.key), key)?;
    create_never_signed(dir)?;
    files::create(&dir.join(FILE_NAME), settings.to_toml()?.as_bytes(), READABLE)
}

/// The address of a host that means this computer.
pub fn loopback(host: &str) -> Option<Ipv4Addr> {
    host.parse().ok().filter(Ipv4Addr::is_loopback)
}

impl PlannedNode<'_> {
    /// The address at which peers reach the node.
    fn address(&self) -> Address {
        Address::of_host(self.host, P2P_PORT + self.port_offset)
    }

    /// That address with the node's key.
    fn peer_address(&self) -> String {
        self.address().of_node(self.key.account()).to_string()
    }

    fn rpc_address(&self) -> SocketAddr {
        (loopback(self.host).unwrap_or(Ipv4Addr::LOCALHOST), RPC_PORT + self.port_offset).into()
    }

    fn rpc_url(&self) -> String {
        format!("http://{}", self.rpc_address())
    }

    fn write(&self, folder: &Path, all: &[PlannedNode<'_>]) -> io::Result<ExportedNode> {
        // Behind NAT, a host does not have the address by which others know it, so it listens on all that it has.
        let listen_ip = loopback(self.host).unwrap_or(Ipv4Addr::UNSPECIFIED);
        let others = all.iter().filter(|other| other.name != self.name);

        let mut settings = Settings { name: self.name.clone(), ..Settings::default() };
        settings.genesis = Path::new("..").join(&settings.genesis);
        settings.p2p.listen = vec![Address::tcp((listen_ip, P2P_PORT + self.port_offset).into()).to_string()];
        settings.p2p.peers = others.map(PlannedNode::peer_address).collect();
        settings.rpc.address = self.rpc_address();
        settings.p2p.external_address = Some(self.address().to_string());

        let dir = folder.join(&self.name);
        fs::create_dir(&dir)?;
        write_node(&dir, &settings, &self.key)?;

        Ok(ExportedNode {
            name: self.name.clone(),
            dir,
            account: self.key.account(),
            host: self.host.to_owned(),
            p2p: self.peer_address(),
            rpc: self.rpc_url(),
        })
    }
}
