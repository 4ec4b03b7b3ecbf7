//! Starts one node or neuron of a network that runs on several computers.
//!
//! Rules:
//! 1. The genesis and all keys are derived from the network file. The computers need to share only this file.
//! 2. The first host runs `n0`, the second host runs `n1`, and so on. All nodes use the same ports.
//! 3. The data folder is named after the hash of the genesis. A changed network file therefore starts a new chain in a
//!    new folder, and the old chain stays on the disk.
//! 4. A node without a data folder may have lost the record of its earlier votes, and could then sign conflicting
//!    votes. Such a node first asks the other nodes for their heights. If any other node has a block, the starting node
//!    becomes a non-voting observer. If more than two thirds of the nodes have no block, the network is new and the
//!    starting node votes immediately. While waiting for the answers, the node sends `NO_BLOCKS` to every peer that
//!    connects.
//! 5. A miner listens on the local IP address that its computer uses to connect to the nodes.
//! 6. If the file names no revision, it is that of the chain which this computer has stored, or else which another
//!    host is running, or else the newest.

use crate::{
    network::{
        neurons,
        plan::{self, Options, invalid},
        process::Ports,
        programs::sdk,
        stored::{
            folders::remove_folder,
            record::{Home, NodeRecord, Record, SCHEMA, taonet},
        },
    },
    screen::Screen,
};
use std::{
    fs,
    future::pending,
    io,
    net::{IpAddr, Ipv4Addr, SocketAddr, UdpSocket},
    path::PathBuf,
    process::Command,
    time::Duration,
};
use taonet_chain::{DevOptions, Genesis};
use taonet_node::{
    Client,
    config::{FILE_NAME, NodeFile, P2pSettings, RpcSettings, create_never_signed},
    files,
    proto::Status,
};
use taonet_p2p::Address;
use taonet_simulator::harness::NetworkSpec;
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::{TcpListener, TcpStream},
    task::JoinSet,
    time::{sleep, timeout},
};

/// The port for connections between nodes.
pub(crate) const P2P_PORT: u16 = 30_333;
/// The port of the API.
pub(crate) const RPC_PORT: u16 = 9_850;

/// The environment variable that holds the path of the network file.
pub const SETUP: &str = "TAONET_SETUP";

/// What a node sends on its peer-to-peer port while it waits for the others (rule 4).
const NO_BLOCKS: [u8; 10] = *b"no blocks\n";

/// How long a host may take to answer. This is also the pause before all hosts are asked again.
const ATTEMPT_TIME: Duration = Duration::from_secs(1);

/// Converts a network file to options. If a program uses the official SDK, the file must mark the program with
/// `sdk = true`. The mark is needed because such a program gets sr25519 keys instead of ed25519 keys. Every computer
/// must be able to derive all keys from the file alone (rule 1).
///
/// # Errors
/// Fails if real processes cannot run the network, or if a program imports the official SDK without `sdk = true`.
pub fn options(setup: NetworkSpec, folder: PathBuf) -> Result<Options, String> {
    let declared = neurons::of_setup(&setup, false)?;
    let options = Options { folder, ..Options::of(setup) };
    let mut both = options.neurons()?.into_iter().zip(declared);
    match both.find(|(found, declared)| found.sdk == Some(true) && declared.sdk.is_none()) {
        Some((one, _)) => {
            Err(format!("{} imports bittensor; write `sdk = true` beside its command", one.name))
        }
        None => Ok(options),
    }
}

/// Writes the folder of the node or neuron `name`, and returns the command that runs the node or neuron. A miner
/// listens on `port`.
///
/// # Errors
/// Returns `InvalidInput` if the name is unknown or the number of hosts is wrong. Also fails if the folder cannot be
/// written.
pub async fn command(
    home: &Home,
    options: &Options,
    hosts: &[String],
    (name, port): (&str, u16),
    screen: &mut Screen,
) -> io::Result<Command> {
    let mut record = record(home, options, hosts).await?;
    if let Some(node) = record.nodes.iter().position(|node| node.name == name) {
        return node_command(&record, node, hosts, screen).await;
    }
    let Some(index) = record.neurons.iter().position(|neuron| neuron.name == name) else {
        let known = record.member_names().collect::<Vec<_>>().join(" ");
        return Err(invalid(format!("the network has no node or neuron {name}; it has only {known}")));
    };
    let dir = record.dir.join(name);
    remove_folder(&dir)?;
    let neuron = &mut record.neurons[index];
    *neuron = neurons::write(neuron.clone(), &record.dir, &mut Ports::default())?;
    neuron.axon_port = Some(port).filter(|port| *port != 0).or(neuron.axon_port);
    screen.line(format!("{name} waits for a node at {}", hosts.join(", ")));
    let ip = own_address(hosts).await;
    let mut command = neurons::command(&record, index)?;
    command.env("TAONET_LISTEN", SocketAddr::new(ip, port).to_string());
    command.envs(["BT_AXON_IP", "BT_AXON_EXTERNAL_IP"].map(|name| (name, ip.to_string())));
    Ok(command)
}

/// The name of a chain's folder.
fn folder_of(genesis: &Genesis) -> String {
    format!("lab-{}", hex::encode(&genesis.hash().0[..4]))
}

/// The first of `all` whose chain is stored here, or else the one that a host is running.
async fn existing<'a>(home: &Home, hosts: &[String], all: &'a [Genesis]) -> Option<&'a Genesis> {
    if let Some(stored) = all.iter().find(|genesis| home.path().join(folder_of(genesis)).exists()) {
        return Some(stored);
    }
    let ask = |host: String| async move { timeout(ATTEMPT_TIME, status_of(&host)).await.ok().flatten() };
    let running = JoinSet::from_iter(hosts.iter().cloned().map(ask)).join_all().await;
    all.iter()
        .find(|genesis| running.iter().flatten().any(|status| status.genesis == genesis.hash().to_string()))
}

/// Writes the genesis, and returns the record of the network.
async fn record(home: &Home, options: &Options, hosts: &[String]) -> io::Result<Record> {
    if hosts.len() != usize::from(options.node_count()) {
        let (nodes, hosts) = (options.node_count(), hosts.len());
        return Err(invalid(format!(
            "the file has `authorities = {nodes}`, but --hosts lists {hosts} hosts"
        )));
    }
    let neurons = options.neurons().map_err(invalid)?;
    let seed = options.setup.as_ref().map_or(0, |setup| setup.seed);
    let of = |setup| plan::genesis(&format!("lab-{seed}"), &Options { setup, ..options.clone() }, &neurons);
    let newest = of(options.setup.clone())?;
    // Under a revision that refuses the file, no chain of it can exist.
    let all = options.setup.as_ref().map(NetworkSpec::under_each_revision).unwrap_or_default();
    let all = Vec::from_iter(all.into_iter().filter_map(|setup| of(Some(setup)).ok()));
    let genesis = existing(home, hosts, &all).await.unwrap_or(&newest);
    let id = folder_of(genesis);
    let dir = home.create(&id).or_else(|error| home.path().join(&id).canonicalize().map_err(|_| error))?;
    files::check_own_folder(&dir)?;
    // Several nodes and neurons may start on this computer at the same time.
    files::write(&dir.join("genesis.toml"), genesis.to_toml().as_bytes())?;
    let node = |(index, host): (u16, &String)| {
        let (name, uri) = (format!("n{index}"), DevOptions::authority_uri(index));
        let authority = plan::key(&uri)?.account();
        Ok(NodeRecord {
            process: None,
            dir: dir.join(&name),
            rpc: format!("http://{host}:{RPC_PORT}"),
            metrics: format!("http://{host}:{RPC_PORT}/metrics"),
            substrate: Some(format!("ws://{host}:{}", sdk::PORT)),
            p2p: vec![Address::of_host(host, P2P_PORT).of_node(authority).to_string()],
            authority: authority.to_string(),
            log: PathBuf::new(),
            name,
            uri,
        })
    };
    Ok(Record {
        schema: SCHEMA,
        id,
        preset: plan::FILE.to_owned(),
        genesis: genesis.hash().to_string(),
        binary: options.binary.clone(),
        supervisor: None,
        slot_ms: genesis.timing().slot_ms,
        nodes: (0..).zip(hosts).map(node).collect::<io::Result<_>>()?,
        neurons,
        accounts: Vec::new(),
        dir,
    })
}

async fn node_command(
    record: &Record,
    index: usize,
    hosts: &[String],
    screen: &mut Screen,
) -> io::Result<Command> {
    let node = &record.nodes[index];
    let others = record.nodes.iter().filter(|other| other.name != node.name);
    fs::create_dir_all(&node.dir)?;
    let own = hosts[index].parse().ok().filter(|ip: &Ipv4Addr| UdpSocket::bind((*ip, 0)).is_ok());
    let at = |port| SocketAddr::from((own.unwrap_or(Ipv4Addr::UNSPECIFIED), port));
    if !node.dir.join(FILE_NAME).exists() {
        let listener = TcpListener::bind(at(P2P_PORT)).await?;
        screen.line(format!("{} has no data yet, and waits for the other nodes", node.name));
        let tell = async {
            while let Ok((mut peer, _)) = listener.accept().await {
                // If the write fails, the peer asks again.
                let _ = peer.write_all(&NO_BLOCKS).await;
            }
            pending().await
        };
        if tokio::select! { is_new = is_new(hosts, index) => is_new, never = tell => never } {
            create_never_signed(&node.dir)?;
        }
    }
    // Rewrite the key file at every start to reset its permissions. Kubernetes makes the files of a volume
    // group-readable, and a node refuses a key file that others can read.
    files::replace(&node.dir.join("key"), hex::encode(plan::key(&node.uri)?.seed()).as_bytes())?;
    let (address, substrate) = (at(RPC_PORT), Some(at(sdk::PORT)));
    let file = NodeFile {
        name: node.name.clone(),
        genesis: "../genesis.toml".into(),
        p2p: P2pSettings {
            listen: vec![Address::tcp(at(P2P_PORT)).to_string()],
            peers: others.flat_map(|other| other.p2p.clone()).collect(),
        },
        rpc: RpcSettings { address, substrate, insecure: true, ..RpcSettings::default() },
        ..NodeFile::default()
    };
    files::write(&node.dir.join(FILE_NAME), file.to_toml().as_bytes())?;
    let mut command = taonet(record)?;
    command.arg("node").arg("--dir").arg(&node.dir);
    Ok(command)
}

/// Asks the other nodes until it is clear whether the network is new (rule 4).
async fn is_new(hosts: &[String], own: usize) -> bool {
    loop {
        let mut without_blocks = 1;
        for host in hosts.iter().filter(|host| **host != hosts[own]) {
            match timeout(ATTEMPT_TIME, height_of(host)).await {
                Ok(Some(0)) => without_blocks += 1,
                Ok(Some(_)) => return false,
                Ok(None) | Err(_) => {}
            }
        }
        if 3 * without_blocks > 2 * hosts.len() {
            return true;
        }
        sleep(ATTEMPT_TIME).await;
    }
}

async fn status_of(host: &str) -> Option<Status> {
    Client::connect(&format!("{host}:{RPC_PORT}")).await.ok()?.status().await.ok()
}

async fn height_of(host: &str) -> Option<u64> {
    if let Some(status) = status_of(host).await {
        return Some(status.height);
    }
    let mut sent = [0; NO_BLOCKS.len()];
    TcpStream::connect((host, P2P_PORT)).await.ok()?.read_exact(&mut sent).await.ok()?;
    (sent == NO_BLOCKS).then_some(0)
}

/// Waits until a node accepts a connection, and returns the local IP address of that connection.
async fn own_address(hosts: &[String]) -> IpAddr {
    loop {
        for host in hosts {
            if let Ok(Ok(stream)) = timeout(ATTEMPT_TIME, TcpStream::connect((host.as_str(), RPC_PORT))).await
                && let Ok(address) = stream.local_addr()
            {
                return address.ip();
            }
        }
        sleep(ATTEMPT_TIME).await;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_host_continues_the_chain_of_an_older_revision() {
        // The folder that version 0.2.0 writes for this description.
        const STORED: &str = "lab-27a19adc";
        let setup =
            taonet_simulator::scenario::read::read_setup("[network]\nauthorities = 2\n").expect("valid");
        let folder = tempfile::tempdir().expect("a folder");
        let home = Home::at(folder.path());
        home.create(STORED).expect("a folder");
        let record =
            record(&home, &Options::of(setup), &[String::new(), String::new()]).await.expect("a record");
        assert_eq!(record.id, STORED);
    }
}
