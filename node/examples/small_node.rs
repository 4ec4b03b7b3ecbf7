//! How to embed a node in your own program: a database, a network, and the loop that joins both to `Replica::step`.
//!
//! These commands start four authorities, which make blocks and pay an epoch every five seconds. Ctrl-C stops them.
//!
//! ```sh
//! cargo build --example small_node
//! seq 0 3 | xargs -P 4 -I % target/debug/examples/small_node \
//!     --authority % --dir target/small/% --listen 127.0.0.1:400% 127.0.0.1:400{0,1,2,3}
//! ```
//!
//! It also follows a network of `taonet up`. Give it `--genesis` with the file `genesis.toml` in that network's folder,
//! and the address that a node's `node.toml` has under `listen`.
//!
//! The node of `taonet` has the same loop, in `src/driver.rs`. It adds clients, mining, reverts, metrics and batching.

use clap::Parser;
use prometheus_client::registry::Registry;
use std::{
    collections::BTreeSet,
    path::{Path, PathBuf},
    process::ExitCode,
    time::{Duration, SystemTime, UNIX_EPOCH},
};
use taonet_chain::{
    Body, Call, DevOptions, Genesis, Hash, Keypair, Network, Transaction,
    genesis::{DEV_NETUID, DEV_VALIDATORS},
    params::{revisions::Revision, runtimes::Runtime},
};
use taonet_consensus::{Committed, Incoming, Outgoing, Replica, Time, Timer, snapshot::MAX_CHUNK_BYTES};
use taonet_node::store::{History, RocksStore};
use taonet_p2p::{Address, Command, Event, GossipId};
use taonet_subnets::amount::Tao;

type Result<T> = std::result::Result<T, Box<dyn std::error::Error + Send + Sync>>;

/// A small node of taonet.
#[derive(Parser)]
struct Options {
    /// The node's folder, for its database; the first start creates it
    #[arg(long)]
    dir: PathBuf,
    /// Vote as this one of the four development authorities [default: only follow the chain]
    #[arg(long, value_parser = clap::value_parser!(u16).range(0..4))]
    authority: Option<u16>,
    /// Follow the network with this genesis file, instead of the development network
    #[arg(long, conflicts_with = "authority")]
    genesis: Option<PathBuf>,
    /// The address for other nodes; port 0 picks a free port
    #[arg(long, default_value = "127.0.0.1:0")]
    listen: Address,
    /// The addresses of other nodes
    peers: Vec<Address>,
}

/// The replica decides everything, and has the database. It needs only a network and a clock from outside.
struct Node {
    replica: Replica<RocksStore>,
    p2p: taonet_p2p::Network,
    /// The times at which the replica wants to be woken, the earliest first.
    timers: BTreeSet<(Time, Timer)>,
}

impl Node {
    /// Opens the database, or creates it with block 0, and connects to the peers.
    async fn start(options: Options) -> Result<Node> {
        let is_first_start = !options.dir.exists();
        std::fs::create_dir_all(&options.dir)?;

        // All nodes of a network must begin with the same genesis. Its hash names the network in every signature.
        let genesis = match &options.genesis {
            Some(file) => taonet_node::config::load_genesis(file)?,
            None => dev_genesis(&options.dir)?,
        };
        let network = Network { genesis: genesis.hash(), branch: 0 };

        // A key is a node's name among its peers, so each follower needs another one.
        let follower = format!("//follower//{}", std::process::id());
        let key = Keypair::from_uri(&options.authority.map_or(follower, DevOptions::authority_uri))?;

        let store = RocksStore::open(&options.dir.join("db"), &genesis, History::Archive)?;

        // libp2p runs in a task of its own. We talk to it through two channels: commands and events.
        let p2p = taonet_p2p::Config {
            key: key.clone(),
            network,
            listen: vec![options.listen],
            peers: options.peers,
            limits: Default::default(),
            link_faults: Default::default(),
        };
        let p2p = taonet_p2p::spawn(p2p, &mut Registry::default()).await?;
        println!("listening on {}", p2p.listening[0].socket());

        // The replica replays its log, and returns its first actions, such as a request to be woken.
        let config = taonet_consensus::Config {
            network,
            timing: genesis.timing(),
            key,
            // A node with an empty database may have voted before it lost its data. It then asks its peers first, so
            // that it does not vote twice. Only a new node can vote at once.
            trust_empty: is_first_start,
            trust: None,
            chunk_bytes: MAX_CHUNK_BYTES,
        };

        let mut actions = Vec::new();
        let replica = Replica::open(config, store, now(), &mut actions)?;
        let mut node = Node { replica, p2p, timers: BTreeSet::new() };
        node.carry_out(actions, None).await?;

        // This node has no clients. So that the miners earn, a new network gets one transaction from each validator.
        let validator = options.authority.and_then(|index| DEV_VALIDATORS.get(usize::from(index)));
        if let Some((hotkey, ..)) = validator.filter(|_| node.replica.head().height == 0) {
            node.step(Incoming::Submitted(weights(hotkey, network.genesis)?), None).await?;
        }
        Ok(node)
    }

    /// The main loop. It waits for a timer or for news from the network, and hands that to the replica.
    async fn run(mut self) -> Result<()> {
        loop {
            let &(at, timer) = self.timers.first().expect("a replica always waits for its next heartbeat");
            let (incoming, gossip) = tokio::select! {
                () = tokio::time::sleep(Duration::from_millis(at.saturating_sub(now()))) => {
                    self.timers.pop_first();
                    (Incoming::Wake(timer), None)
                }
                event = self.p2p.events.recv() => match event.ok_or("the network has stopped")? {
                    Event::Connected(peer) => (Incoming::Connected(peer), None),
                    Event::Disconnected(peer) => (Incoming::Disconnected(peer), None),
                    Event::Received { from, message, id } => (Incoming::Received { from, message }, id),
                    Event::Refused { node, network } => {
                        eprintln!("the peer {node} has another genesis: {network}");
                        continue;
                    }
                    Event::OtherBranch { branch, .. } => {
                        return Err(format!("the peers are on branch {branch}; only `taonet node` can follow").into());
                    }
                    // This only confirms a command that this node never gives.
                    Event::Branch => continue,
                },
            };

            self.step(incoming, gossip).await?;
        }
    }

    /// One input goes in, and a list of actions comes out. Every vote in the list is on the disk already.
    async fn step(&mut self, incoming: Incoming, gossip: Option<GossipId>) -> Result<()> {
        let mut actions = Vec::new();
        self.replica.step(now(), incoming, &mut actions);
        self.carry_out(actions, gossip).await
    }

    /// Does what the replica asks for. `gossip` names the message that it has just received, if gossip brought it.
    async fn carry_out(&mut self, actions: Vec<Outgoing>, mut gossip: Option<GossipId>) -> Result<()> {
        let network = &self.p2p.commands;
        for action in actions {
            match action {
                Outgoing::Broadcast(message) => network.send(Command::Broadcast(message)).await?,
                Outgoing::Send { to, message } => network.send(Command::Send { to, message }).await?,
                Outgoing::WakeAt { at, timer } => _ = self.timers.insert((at, timer)),
                // Gossip passes a message on only after the replica has found it valid.
                Outgoing::Acceptance { from, verdict } => {
                    let verdicts = vec![(from, gossip.take(), verdict)];
                    network.send(Command::Batch { transactions: Vec::new(), verdicts }).await?;
                }
                Outgoing::Penalty { peer, misbehavior } => {
                    network.send(Command::Penalty { peer, misbehavior }).await?;
                }
                Outgoing::Committed(block) => {
                    print(&block);
                    // The network limits what strangers may send, but not what authorities do.
                    let authorities = block.authorities.iter().map(|authority| authority.id).collect();
                    network.send(Command::Authorities(authorities)).await?;
                }
                Outgoing::Restored(head) => println!("fetched the state after block {}", head.height),
                Outgoing::Refused { reason, .. } => eprintln!("refused a transaction: {reason}"),
                Outgoing::InvalidProposal { reason, .. } => eprintln!("an invalid proposal: {reason}"),
                Outgoing::Halted { height, reason } => {
                    return Err(taonet_node::Error::Halted { height, reason }.into());
                }
            }
        }
        Ok(())
    }
}

/// The genesis of the development network. `Genesis::dev` has the newest rules, which change with taonet's releases, so
/// the node's folder keeps a copy.
fn dev_genesis(dir: &Path) -> Result<Genesis> {
    let file = dir.join("genesis.toml");
    let database = dir.join("db");
    if file.exists() {
        return Ok(taonet_node::config::load_genesis(&file)?);
    }

    let genesis = Genesis::dev(DevOptions::default());
    if !database.exists() {
        std::fs::write(&file, genesis.to_toml())?;
        return Ok(genesis);
    }

    // Up to 0.13.0, this example kept no copy, and ran the first runtime.
    let genesis = genesis.with_runtime(Runtime::FIRST);
    let mut earlier = Revision::all().map(|revision| genesis.clone().with_revision(revision));
    Ok(earlier.find(|old| RocksStore::open(&database, old, History::Archive).is_ok()).unwrap_or(genesis))
}

/// The first transaction of a validator: weights for three of the miners.
fn weights(hotkey: &str, genesis: Hash) -> Result<Transaction> {
    let key = Keypair::from_uri(hotkey)?;
    let uids = vec![3, 4, 5];
    let values = vec![500, 300, 200];
    let call = Call::SetWeights { netuid: DEV_NETUID, uids, values, version_key: 0 };
    let signer = key.account();
    let tip = Tao::ZERO;
    let body = Body { signer, nonce: 0, genesis, valid_from: 0, valid_until: u64::MAX, tip, call };
    Ok(Transaction::sign(&key, body))
}

/// Prints a block, and what its epochs have paid to miners.
fn print(committed: &Committed) {
    let header = &committed.block.block.header;
    println!("block {} has the state root {}", header.height, header.state_root);
    for event in &committed.events {
        if let taonet_chain::Event::IncentiveAlphaEmittedToMiners { netuid, amounts } = event {
            for (uid, amount) in amounts.iter().enumerate().filter(|(_, amount)| !amount.is_zero()) {
                println!("  subnet {netuid} pays miner {uid}: {amount}");
            }
        }
    }
}

/// The milliseconds since 1970.
fn now() -> Time {
    SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default().as_millis() as Time
}

#[tokio::main]
async fn main() -> ExitCode {
    let options = Options::parse();
    let error = match tokio::spawn(async { Node::start(options).await?.run().await }).await {
        Ok(Ok(())) => return ExitCode::SUCCESS,
        Ok(Err(error)) => error,
        // If the disk fails, the store unwinds the step with its error, so that no vote leaves the node.
        Err(ended) => match ended.into_panic().downcast::<taonet_node::Error>() {
            Ok(error) => error,
            Err(panic) => std::panic::resume_unwind(panic),
        },
    };
    eprintln!("error: {error}");
    ExitCode::FAILURE
}
