//! Adds a node to the network of somebody else: `taonet start --join`.
//!
//! Read `prepare` first. It only writes the folder, and `cli/networks/machines.rs` then runs the node. A `Team` is the
//! node's stored list of the network's nodes, with the address and the credentials through which it has joined. Its
//! `instance` is an id that tells apart chains with the same genesis.
//!
//! Rules:
//! 1. The genesis comes from the node at the address, and must have the hash that this node names. Peers check that
//!    hash again when they connect.
//! 2. The folder is named after the genesis. The key and `node.toml` are written once, and belong to the user.
//!    Only a port that another program has taken meanwhile is replaced.
//! 3. If nobody answers at the address, the node of an earlier start goes on with the other nodes that it knows.
//! 4. Only this computer can use the node's API. Its port for peers is open, so that joined nodes reach each other.

use super::{P2P_PORT, RPC_PORT};
use crate::{
    base::{NodeDir, Ports, Screen, unwritable},
    disk::{Home, check_name, sdk},
};
use std::{
    fs, io,
    net::{IpAddr, Ipv4Addr, SocketAddr, TcpListener},
    path::{Path, PathBuf},
    time::Duration,
};
use taonet_api::{
    ApiError, ErrorName,
    client::Access,
    proto::GetTeamRequest,
    secrets::{load_account, save_key},
};
use taonet_chain::{AccountId, Code, Genesis, Keypair};
use taonet_node::{
    config::{NodeConfig, P2pTable, RpcTable, Settings, create_never_signed},
    team::{Joined, Member, Team},
};
use taonet_p2p::Address;
use taonet_support::{files, ports::check_unanswered};
use tokio::time::timeout;

/// The name of a guest node, unless the user chooses one.
pub const DEFAULT_NAME: &str = "guest";

/// What precedes the hash of the genesis in the name of the folder.
const PREFIX: &str = "joined-";

/// How long the node at the address may take to send the genesis.
const ANSWER_TIME: Duration = Duration::from_secs(60);

/// A guest node whose folder is on this computer.
#[derive(Clone)]
pub struct GuestNode {
    /// The name with which it was started.
    pub name: String,
    /// The account of its key.
    pub account: AccountId,
    /// The file with its key.
    pub key_file: PathBuf,
}

/// The guest nodes of one network, whether they run or not. `genesis` gives the hash of that network's genesis. It is
/// called only if this computer has joined any network.
pub fn all(home: &Home, genesis: impl FnOnce() -> Option<String>) -> Vec<GuestNode> {
    let with_hash = |dir: PathBuf| Some((dir.file_name()?.to_str()?.strip_prefix(PREFIX)?.to_owned(), dir));
    let own = home.folders().filter(|network| files::check_own_folder(network).is_ok());
    let joined = Vec::from_iter(own.filter_map(with_hash));
    if joined.is_empty() {
        return Vec::new();
    }

    let Some(genesis) = genesis() else { return Vec::new() };
    let networks = joined.into_iter().filter(|(short_hash, _)| genesis.starts_with(short_hash.as_str()));
    let entries = networks.filter_map(|(_, dir)| fs::read_dir(dir).ok()).flatten().flatten();

    let node = |entry: fs::DirEntry| {
        let name = entry.file_name().into_string().ok().filter(|name| check_name(name).is_ok())?;
        let key_file = NodeDir::at(entry.path()).key();
        Some(GuestNode { name, account: load_account(&key_file).ok()?, key_file })
    };
    entries.filter_map(node).collect()
}

/// Writes the folder of the node `name`, and returns it. `address` is a host, with or without a port and a scheme.
pub async fn prepare(
    home: &Home,
    (name, address): (&str, &str),
    access: &Access,
    screen: &mut Screen,
) -> Result<PathBuf, ApiError> {
    let url = url_of(address);
    // Fail at once if the address or the certificate is invalid. The fallback below is only for a node that is away.
    access.lazy(&url)?;

    let late = |_| ApiError::not_found(format!("{url} did not respond within {ANSWER_TIME:?}"), "Try again.");
    let dir = match timeout(ANSWER_TIME, fetch(&url, access)).await.map_err(late).flatten() {
        Ok((genesis, team)) => write(home, name, &genesis, team)?,
        Err(error) if matches!(error.code, Code::NotAuthorized | Code::PolicyViolation) => return Err(error),
        Err(error) => {
            // If this node has joined before, it can go on with the peers that it knows.
            let remedy = "Use the address that `taonet up --listen` printed. Check that the network is running, \
                          and that no firewall blocks its ports.";
            let dir = earlier(home, name, &url);
            let dir = dir.ok_or_else(|| ApiError { remedy: remedy.to_owned(), ..error.clone() })?;
            check_stopped(&dir)?;
            screen.line(format!(" {}; continuing with the peers saved from the last run", error.sentence));
            dir
        }
    };

    move_to_free_ports(&dir, screen)?;
    let NodeConfig { settings, genesis, key, .. } = NodeConfig::load(&dir)?;
    screen.done("network", format!("{}, genesis {}", genesis.id().escape_debug(), genesis.hash().short()));
    screen.line(format!("\n Account  {}\n RPC      http://{}", key.account(), settings.rpc.address));
    if let Some(address) = settings.rpc.substrate {
        screen.line(format!(" SDK      ws://{address}"));
    }
    screen.line(format!(" Folder   {}\n", dir.display()));
    Ok(dir)
}

fn url_of(address: &str) -> String {
    let (scheme, host) = address.trim().split_once("://").unwrap_or(("http", address.trim()));
    match host.trim_end_matches('/') {
        socket if socket.contains(':') => format!("{scheme}://{socket}"),
        host => format!("{scheme}://{host}:{RPC_PORT}"),
    }
}

/// Downloads the genesis and the list of nodes, and checks the version and the genesis hash.
async fn fetch(url: &str, access: &Access) -> Result<(Genesis, Team), ApiError> {
    let client = access.connect(url).await?;
    let status = client.status().await?;
    let theirs = status.version;
    let ours = env!("CARGO_PKG_VERSION");
    let differs = |what: String| {
        let remedy = format!(
            "Use the same build of taonet as the network. It runs {}, and you have {ours}.",
            theirs.escape_debug()
        );
        ApiError::named(Code::PolicyViolation, ErrorName::OtherVersion, what, &remedy)
    };

    if theirs != ours {
        return Err(differs(format!("{url} is running a different version")));
    }

    let answer = client.team(GetTeamRequest::default()).await;
    let answer = answer.map_err(|error| with_hint_to_share(error, &status.network))?;
    let genesis = Genesis::from_toml(&client.genesis().await?.toml);
    let genesis =
        genesis.map_err(|error| differs(format!("failed to read the genesis of {url}: {error}")))?;
    if genesis.hash().to_string() != answer.genesis {
        return Err(differs(format!("the genesis of {url} does not match the hash that its node reports")));
    }

    let Access { token, ca, insecure } = access.clone();
    let ca = ca.map(|file| file.canonicalize().unwrap_or(file));
    let joined = Some(Joined { address: url.to_owned(), token, ca, insecure });
    let members = Member::all_of(&answer, url);
    Ok((genesis, Team { instance: answer.instance, visitors: None, joined, members }))
}

/// If the network with this genesis id is not shared, says how its owner shares it without starting a new one.
fn with_hint_to_share(error: ApiError, genesis_id: &str) -> ApiError {
    if !error.is(ErrorName::NotShared) {
        return error;
    }

    // The genesis of a network with a name has random digits after a dot.
    let name = genesis_id.split('.').next().filter(|name| check_name(name).is_ok()).unwrap_or("NAME");
    let remedy = format!(
        "Ask its owner to run `taonet down --keep {name}`, and to resume it on an address that you can reach: \
         taonet up -d --name {name} --insecure --listen ADDRESS"
    );
    ApiError { remedy, ..error }
}

fn check_stopped(dir: &Path) -> Result<(), ApiError> {
    let remedy = "Use the running node, or give a second node a name: taonet start NAME --join ADDRESS";
    super::hosts::check_stopped(dir).map_err(|error| ApiError::invalid(error, remedy))
}

/// Writes the node's folder, which is named after the genesis. An existing key and `node.toml` stay.
fn write(home: &Home, name: &str, genesis: &Genesis, mut team: Team) -> Result<PathBuf, ApiError> {
    let network = super::hosts::folder(home, &format!("{PREFIX}{}", genesis.hash().short()));
    let dir = network.map_err(unwritable)?.join(name);
    check_stopped(&dir)?;

    // The node itself finds out whether its database is outdated.
    team.instance = Team::load(&dir)?.map_or(team.instance, |old| old.instance);

    // Listen for other computers only if the network has nodes on one.
    let is_local = |member: &Member| {
        member.host == "localhost" || member.host.parse().is_ok_and(|ip: IpAddr| ip.is_loopback())
    };
    let ip = if team.members.iter().all(is_local) { Ipv4Addr::LOCALHOST } else { Ipv4Addr::UNSPECIFIED };

    fs::create_dir_all(&dir).map_err(unwritable)?;
    files::write(&NodeDir::at(&dir).own_genesis(), genesis.to_toml().as_bytes()).map_err(unwritable)?;
    team.save(&dir).map_err(unwritable)?;
    write_once(&dir, name, ip).map_err(unwritable)?;
    Ok(dir)
}

/// Writes the key and the settings, unless they exist. The node listens for peers on `ip`.
fn write_once(dir: &Path, name: &str, ip: Ipv4Addr) -> io::Result<()> {
    if !NodeDir::at(dir).key().exists() {
        let mut seed = [0; 32];
        getrandom::fill(&mut seed).map_err(io::Error::other)?;
        save_key(&NodeDir::at(dir).key(), &Keypair::from_seed(seed))?;
        create_never_signed(dir)?;
    }

    if NodeDir::at(dir).settings().exists() {
        return Ok(());
    }

    // The usual ports are left to a network on this same computer.
    let mut ports = Ports::default();
    let mut free = |at: Ipv4Addr, usual: u16| {
        let is_free = !ip.is_loopback() && TcpListener::bind((at, usual)).is_ok();
        ports.reserve(if is_free { usual } else { 0 }).map(|port| SocketAddr::from((at, port)))
    };
    let address = free(Ipv4Addr::LOCALHOST, RPC_PORT)?;
    let substrate = free(Ipv4Addr::LOCALHOST, sdk::PORT)?;

    let file = Settings {
        name: name.to_owned(),
        p2p: P2pTable { listen: vec![Address::tcp(free(ip, P2P_PORT)?).to_string()], ..P2pTable::default() },
        rpc: RpcTable { address, substrate: Some(substrate), ..RpcTable::default() },
        ..Settings::default()
    };
    files::write(&NodeDir::at(dir).settings(), file.to_toml()?.as_bytes())
}

/// Gives a stopped node new ports where other programs have taken its own.
fn move_to_free_ports(dir: &Path, screen: &mut Screen) -> Result<(), ApiError> {
    let path = NodeDir::at(dir).settings();
    let Settings { rpc, p2p, .. } = Settings::load(&path)?;
    let for_clients =
        rpc.substrate.into_iter().chain([rpc.address]).map(|socket| (socket.to_string(), socket));
    let for_peers = p2p.listen.into_iter().filter_map(|entry| {
        let socket = entry.parse::<Address>().ok()?.socket();
        Some((entry, socket))
    });

    for (entry, socket) in for_clients.chain(for_peers).filter(|(_, socket)| is_taken(*socket)) {
        let old_port = socket.port().to_string();
        let new_port = Ports::default().reserve(0).map_err(unwritable)?;
        let Some(host) = entry.strip_suffix(&old_port) else { continue };

        // Only the address is replaced in the text, so that the user's comments stay.
        let old_text = files::read(&path).map_err(unwritable)?;
        let new_text = old_text.replace(&format!("\"{entry}\""), &format!("\"{host}{new_port}\""));
        if new_text != old_text {
            files::replace(&path, new_text.as_bytes()).map_err(unwritable)?;
            screen.line(format!(" port {old_port} is in use, so this node is moving to {new_port}"));
        }
    }
    Ok(())
}

fn is_taken(address: SocketAddr) -> bool {
    let bound = check_unanswered(address).and_then(|()| TcpListener::bind(address));
    bound.is_err_and(|error| error.kind() == io::ErrorKind::AddrInUse)
}

/// The folder of the node `name` that has last joined through `url`.
fn earlier(home: &Home, name: &str, url: &str) -> Option<PathBuf> {
    let has_joined = |dir: &PathBuf| {
        let joined = Team::load(dir).ok().flatten().and_then(|team| team.joined);
        joined.is_some_and(|joined| joined.address == url)
    };

    let own = home.folders().filter(|network| files::check_own_folder(network).is_ok());
    let all = own.map(|network| network.join(name)).filter(has_joined);
    all.max_by_key(|dir| fs::metadata(NodeDir::at(dir).team()).and_then(|about| about.modified()).ok())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_address_needs_neither_a_scheme_nor_a_port() {
        for address in ["lab", " lab:9850", "http://lab/", "http://lab:9850"] {
            assert_eq!(url_of(address), "http://lab:9850");
        }
        assert_eq!(url_of("https://192.0.2.1:7000"), "https://192.0.2.1:7000");
    }
}
