//! `taonet localnet`, a drop-in replacement for the container image `subtensor-localnet`: one node with the genesis of
//! that image.
//!
//! `cli/networks/localnet.rs` calls `start`. It starts the node itself instead of calling `lifecycle::start`, because
//! it has its own genesis and ports, and waits for no block. The ports are passed as arguments of the node, which are
//! written anew at every start, so a kept chain can continue on other ports.
//!
//! Rules:
//! 1. The network has a fixed name. So every start has the same genesis hash, and finds the blocks of the last start.
//!    Only if it is running on other ports, a second one starts beside it, and is named after its port.
//! 2. If one of the first two ports is taken, the start fails before it changes anything, because the clients know no
//!    other. The third port is served if it is free.
//! 3. Like the image, a start replaces the last chain unless it continues it. That chain goes to the trash. A network
//!    of `taonet up` is never replaced.

use crate::{
    base::{Process, process::OwnerLock, screen::wrapping::print_even_if_quiet, system_failure, unwritable},
    disk::{Home, NetworkRecord, set_arguments, trash},
    launch::{
        Options, nodes,
        plan::{self, fund_wallet, planning_error},
    },
    lifecycle::running::Running,
    observe::{Node, node},
};
use std::{
    fs, io,
    net::{IpAddr, Ipv4Addr, SocketAddr, TcpListener},
};
use taonet_api::{ApiError, ErrorName};
use taonet_chain::{
    Code, Genesis, Timing,
    params::revisions::{Revision, RuntimeName},
};
use taonet_node::store::Syncs;
use taonet_simulator::network_file::Preset;

/// The name of the network.
const ID: &str = "localnet";

/// The options of `taonet localnet`.
#[derive(Clone, Copy)]
pub struct Choices {
    pub has_fast_blocks: bool,
    /// Whether the chain of the last start continues.
    pub continues: bool,
    /// The address on which the ports are served.
    pub host: IpAddr,
    /// Whether the pages of all sites can use the ports.
    pub allows_all_origins: bool,
    /// The first of the three ports.
    pub port: u16,
    /// The runtime of a new chain; `None` for the newest.
    pub runtime: Option<RuntimeName>,
}

/// The network after its start.
pub struct Started {
    pub network: Running,
    pub node: Node,
    /// Whether the chain has begun with this start.
    pub is_new: bool,
    pub ports: Vec<u16>,
}

/// Starts the node, and waits until it answers. The folder stays when the network stops.
pub async fn start(home: &Home, choices: Choices) -> Result<Started, ApiError> {
    let refuse = |sentence: &str, remedy: &str| {
        Err(ApiError::named(Code::InvalidArgument, ErrorName::CommandFailed, sentence, remedy))
    };
    let slot_ms = if choices.has_fast_blocks { Timing::DEV.slot_ms } else { Timing::MAINNET.slot_ms };

    // Jobs that start together must see each other.
    fs::create_dir_all(home.path()).map_err(|error| planning_error(home, &error))?;
    let choosing =
        fs::File::create(home.folder().localnet_lock()).map_err(|error| planning_error(home, &error))?;
    choosing.lock().map_err(unwritable)?;

    let records = home.records();
    let reachable = if choices.host.is_unspecified() { Ipv4Addr::LOCALHOST.into() } else { choices.host };
    let url = format!("ws://{}", SocketAddr::new(reachable, choices.port));
    let id = name(&records, &url, choices.port);

    let last = records.into_iter().find(|record| record.id == id);
    match &last {
        Some(last) if last.is_running() => {
            return refuse(
                "the localnet is already running",
                &format!("Choose another --port, or stop it with: taonet down --keep {id}"),
            );
        }
        // Only a network that `taonet up` has made under a name has this file.
        Some(last) if !choices.continues && last.folder().creation_options().exists() => {
            return refuse(
                &format!("`taonet up` created a network named {id}, which this command would delete"),
                &format!("If you no longer need it, delete it with: taonet down {id}"),
            );
        }
        Some(last) if choices.continues && last.slot_ms != slot_ms => {
            return refuse(
                "the stored chain has a different block time",
                "Pass the same True/False argument as last time, or omit --no-purge.",
            );
        }
        Some(last) if choices.continues && choices.runtime.is_some_and(|name| !has_runtime(last, name)) => {
            return refuse("the stored chain has a different runtime", "Omit --runtime or --no-purge.");
        }
        _ => {}
    }
    let addresses = addresses(choices)?;

    // Continue the kept chain or create a new one. `unfinished` is the lock of a folder that was just created.
    let (mut record, unfinished) = match last {
        Some(last) if choices.continues => (last, None),
        last => {
            if let Some(last) = last {
                let advice = trash::discard(&last.folder()).map_err(unwritable)?.advice_after_replacement();
                print_even_if_quiet(&format!(
                    "Replacing the previous chain with a new one; pass --no-purge to keep it next time.\n{advice}"
                ));
            }

            let (record, lock) =
                create(home, &id, slot_ms, choices.runtime).map_err(|error| planning_error(home, &error))?;
            if id != ID {
                record.folder().further_localnet().set().map_err(unwritable)?;
            }
            (record, Some(lock))
        }
    };

    let lock = Some(OwnerLock::take_again(&record.dir).map_err(unwritable)?);
    record.supervisor = Some(Process::this());
    let mut network = Running::new(record, lock, true);

    let record = &mut network.record;
    let is_new = unfinished.is_some();
    set_arguments(&record.nodes[0].dir, &arguments(&addresses, choices)).map_err(unwritable)?;
    record.nodes[0].substrate = Some(url);

    let started = nodes::start(record, &record.nodes[0]);
    record.nodes[0].process =
        Some(started.map_err(|error| system_failure("the node failed to start", &error))?);
    record.write().map_err(unwritable)?;
    drop((unfinished, choosing));

    let node = node::connect(&network.record.nodes[0]).await?;
    Ok(Started { network, node, is_new, ports: addresses.iter().map(SocketAddr::port).collect() })
}

/// The name of the localnet that serves `url`. A port that has had its own folder keeps it.
fn name(records: &[NetworkRecord], url: &str, port: u16) -> String {
    let of_port = format!("{ID}-port-{port}");
    let serves_others = |record: &NetworkRecord| {
        record.is_running() && record.nodes.iter().all(|node| node.substrate.as_deref() != Some(url))
    };

    if records.iter().any(|record| record.id == of_port || record.id == ID && serves_others(record)) {
        of_port
    } else {
        ID.to_owned()
    }
}

/// Whether a stored chain follows the runtime of this name.
fn has_runtime(record: &NetworkRecord, name: RuntimeName) -> bool {
    record.runtime() == record.revision().map(|revision| name.under(revision))
}

/// Writes the folder of a new localnet. Also returns the lock that marks the folder as unfinished.
fn create(
    home: &Home,
    id: &str,
    slot_ms: u64,
    runtime: Option<RuntimeName>,
) -> io::Result<(NetworkRecord, fs::File)> {
    let options = Options {
        preset: Preset::Localnet,
        slot_ms: Some(slot_ms),
        nodes: 1,
        sdk_port: 0,
        ..Options::default()
    };

    let mut genesis = Genesis::localnet_image(id.to_owned(), 1, slot_ms)
        .with_runtime(runtime.unwrap_or(RuntimeName::Latest).under(Revision::LATEST))
        .with_revision(Revision::LATEST);
    genesis.params.insert("loopback_axons".to_owned(), false.into());
    genesis.params.insert("public_timelocks".to_owned(), true.into());
    let genesis = fund_wallet(genesis)?;

    plan::make_with(home, genesis, Vec::new(), &options, Syncs::On, &mut Default::default())
}

/// The addresses to serve: the first two ports always, and the third if it is free.
fn addresses(Choices { host, port, .. }: Choices) -> Result<Vec<SocketAddr>, ApiError> {
    let try_to_listen = |address| {
        taonet_support::ports::check_unanswered(address).and_then(|()| TcpListener::bind(address).map(drop))
    };

    // The node reports any other failure.
    let mut addresses = vec![SocketAddr::new(host, port), SocketAddr::new(host, port + 1)];
    let is_taken =
        |address| try_to_listen(address).is_err_and(|error| error.kind() == io::ErrorKind::AddrInUse);
    if let Some(taken) = addresses.iter().find(|address| is_taken(**address)) {
        let sentence = format!("port {} is taken by another program", taken.port());
        let remedy = "Stop that program, which may be a container or another network. Or choose another port with \
                      --port; a localnet also needs the port after it.";
        return Err(ApiError::named(Code::Unknown, ErrorName::CommandFailed, sentence, remedy));
    }

    let third = port.checked_add(2).map(|third| SocketAddr::new(host, third));
    addresses.extend(third.filter(|third| try_to_listen(*third).is_ok()));
    Ok(addresses)
}

/// The further arguments for `taonet node`.
fn arguments(addresses: &[SocketAddr], choices: Choices) -> Vec<String> {
    let mut arguments = Vec::from_iter(addresses.iter().map(|address| format!("--substrate={address}")));
    if !choices.host.is_loopback() {
        // Behind a container engine, all clients have the same address.
        arguments.extend(["--insecure", "--connections-per-address=512"].map(str::to_owned));
    }
    if choices.allows_all_origins {
        arguments.push(nodes::ALL_ORIGINS.to_owned());
    }
    arguments
}
