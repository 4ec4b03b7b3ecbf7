//! Tests of miners, validators and customers. Most tests use a simulated chain, with real HTTP on loopback. The tests
//! of startup and failover use real nodes.

mod market;
mod questions;

use super::{
    MinerArgs, RoleArgs, ValidatorArgs,
    chain::{Chain, GrpcChain, Head, HeadFollower, Neuron, Rules, Subnet, open},
    miner, validator,
};
use crate::{
    ApiError, Config, Handle, NodeFile,
    cli::Global,
    client::Access,
    config::{TlsSettings, save_key},
    error::{EXIT_CONFIG, EXIT_IN_USE, Error},
    spawn,
};
use clap::{CommandFactory, Parser};
use futures::{Stream, StreamExt, stream};
use std::{
    net::SocketAddr,
    path::Path,
    pin::Pin,
    sync::{Arc, Mutex},
};
use taonet_chain::{
    AccountId, Call, DevOptions, Genesis, Hash, Keypair, beacon, ledger::channels::Channel,
    roles::payments::ChannelView,
};
use taonet_subnets::{
    amount::Tao,
    neurons::{MinerPolicy, Policy, PublishedWeights},
};
use tokio::{
    net::TcpListener,
    sync::{mpsc, watch},
};

const NETUID: u16 = 1;

/// The weights version key that the subnet requires.
const VERSION: u64 = 7;

/// The genesis hash of the simulated network.
const GENESIS: Hash = Hash([9; 32]);

/// A simulated network that executes calls at once. It produces a block only when a test calls [`World::block`].
struct World {
    subnet: Mutex<Subnet>,
    /// The commit-reveal period in epochs; `None` if commit-reveal is off.
    reveal_period: Mutex<Option<u64>>,
    /// The visible weights of other validators.
    rows: Mutex<Vec<PublishedWeights>>,
    /// `true` for a public network, `false` for a development network.
    is_public: Mutex<bool>,
    heads: watch::Sender<Head>,
    calls: mpsc::UnboundedSender<(AccountId, Call)>,
}

impl World {
    /// Returns a world with these neurons, and a receiver for the calls that the world executes.
    fn new(neurons: Vec<Neuron>) -> (Arc<World>, mpsc::UnboundedReceiver<(AccountId, Call)>) {
        let (calls, called) = mpsc::unbounded_channel();
        let subnet = Subnet { tempo: 20, next_epoch: 20, neurons, ..Subnet::default() };
        let heads = watch::Sender::new(Head { height: 0, hash: Hash::ZERO });
        (
            Arc::new(World {
                subnet: Mutex::new(subnet),
                reveal_period: Mutex::default(),
                rows: Mutex::default(),
                is_public: Mutex::default(),
                heads,
                calls,
            }),
            called,
        )
    }

    fn subnet(&self) -> std::sync::MutexGuard<'_, Subnet> {
        self.subnet.lock().expect("no test panics while it holds the subnet")
    }

    /// Commits one block.
    fn block(&self) {
        let mut subnet = self.subnet();
        subnet.height += 1;
        let hash = Hash([subnet.height as u8; 32]);
        self.heads.send_replace(Head { height: subnet.height, hash });
    }

    fn seen_by(self: &Arc<World>, key: &Keypair) -> View {
        View { world: Arc::clone(self), me: key.account() }
    }
}

/// A [`Chain`] on top of a [`World`]. All calls are made as the hotkey `me`.
struct View {
    world: Arc<World>,
    me: AccountId,
}

impl Chain for View {
    type Blocks = Pin<Box<dyn Stream<Item = Result<Head, ApiError>>>>;

    async fn watch(&self) -> Result<Self::Blocks, ApiError> {
        let mut heads = self.world.heads.subscribe();
        // Also deliver the latest existing block, so that a test may commit a block before or after subscribing.
        if heads.borrow().height > 0 {
            heads.mark_changed();
        }
        Ok(Box::pin(stream::unfold(heads, async |mut heads| {
            heads.changed().await.ok()?;
            let head = *heads.borrow_and_update();
            Some((Ok(head), heads))
        })))
    }

    async fn subnet(&self, netuid: u16) -> Result<Subnet, ApiError> {
        assert_eq!(netuid, NETUID);
        Ok(self.world.subnet().clone())
    }

    async fn rules(&self, _: u16) -> Result<Rules, ApiError> {
        let reveal_period = *self.world.reveal_period.lock().expect("a lock");
        Ok(Rules { weights_rate_limit: 0, weights_version: VERSION, reveal_period })
    }

    async fn rows(&self, _: u16) -> Result<Vec<PublishedWeights>, ApiError> {
        Ok(self.world.rows.lock().expect("a lock").clone())
    }

    async fn is_dev(&self) -> Result<bool, ApiError> {
        Ok(!*self.world.is_public.lock().expect("a lock"))
    }

    async fn round_key(&self, round: u64) -> Result<[u8; 32], ApiError> {
        Ok(beacon::round_key(&GENESIS, round))
    }

    async fn names(&self) -> Result<Vec<(u16, String)>, ApiError> {
        Ok(vec![(NETUID, "one".to_owned())])
    }

    async fn channel(&self, channel: Channel) -> Result<ChannelView, ApiError> {
        let (balance, collected, fee) = (Tao::whole(1), Tao::ZERO, Tao::ZERO);
        Ok(ChannelView {
            channel,
            genesis: GENESIS,
            branch: 0,
            height: 0,
            balance,
            collected,
            closes_at: None,
            fee,
        })
    }

    async fn deposit(&self, _: Channel, _: Tao) -> Result<u64, ApiError> {
        Err(ApiError::stopping())
    }

    async fn execute(&self, call: Call) -> Result<(), ApiError> {
        if let Call::ServeAxon { axon, .. } = &call {
            let address = SocketAddr::from((std::net::Ipv4Addr::from_bits(axon.ip as u32), axon.port));
            let mut subnet = self.world.subnet();
            let me = subnet.neurons.iter_mut().find(|neuron| neuron.hotkey == self.me);
            me.expect("the caller is a neuron").axon = Some(address);
        }
        self.world.calls.send((self.me, call)).map_err(|_| ApiError::stopping())
    }
}

fn key(seed: u8) -> Keypair {
    Keypair::from_seed([seed; 32])
}

fn neuron(uid: u16, key: &Keypair, permit: bool) -> Neuron {
    Neuron { uid, hotkey: key.account(), permit, ..Neuron::default() }
}

/// A node that is unreachable at first, and later ends its streams after each block.
struct Flaky {
    attempts: Mutex<u64>,
}

impl Chain for Flaky {
    type Blocks = stream::Iter<std::vec::IntoIter<Result<Head, ApiError>>>;

    async fn watch(&self) -> Result<Self::Blocks, ApiError> {
        let mut attempts = self.attempts.lock().expect("a lock");
        *attempts += 1;
        let head = |height| Ok(Head { height, hash: Hash::ZERO });
        match *attempts {
            1 => Err(ApiError::stopping()),
            2 => Ok(stream::iter(vec![head(2), head(3), Err(ApiError::stopping())])),
            n => Ok(stream::iter(vec![head(n * 10)])),
        }
    }

    async fn subnet(&self, _: u16) -> Result<Subnet, ApiError> {
        Err(ApiError::stopping())
    }

    async fn rules(&self, _: u16) -> Result<Rules, ApiError> {
        Err(ApiError::stopping())
    }

    async fn rows(&self, _: u16) -> Result<Vec<PublishedWeights>, ApiError> {
        Err(ApiError::stopping())
    }

    async fn is_dev(&self) -> Result<bool, ApiError> {
        Err(ApiError::stopping())
    }

    async fn round_key(&self, _: u64) -> Result<[u8; 32], ApiError> {
        Err(ApiError::stopping())
    }

    async fn names(&self) -> Result<Vec<(u16, String)>, ApiError> {
        Err(ApiError::stopping())
    }

    async fn channel(&self, _: Channel) -> Result<ChannelView, ApiError> {
        Err(ApiError::stopping())
    }

    async fn deposit(&self, _: Channel, _: Tao) -> Result<u64, ApiError> {
        Err(ApiError::stopping())
    }

    async fn execute(&self, _: Call) -> Result<(), ApiError> {
        Err(ApiError::stopping())
    }
}

#[tokio::test]
async fn a_lost_node_is_retried_and_missed_blocks_are_skipped() {
    let chain = Flaky { attempts: Mutex::new(0) };
    let mut follower = HeadFollower::new(&chain);
    assert_eq!(follower.next().await.height, 3, "the second attempt returns the newest block");
    assert_eq!(follower.next().await.height, 30);
    assert_eq!(follower.next().await.height, 40);
    assert_eq!(*chain.attempts.lock().expect("a lock"), 4);
}

#[tokio::test]
async fn a_new_stream_begins_with_the_last_block() {
    let (world, _called) = World::new(vec![]);
    world.block();
    let view = world.seen_by(&key(1));
    let mut blocks = view.watch().await.expect("a stream");
    assert_eq!(blocks.next().await.map(|head| head.map(|head| head.height)), Some(Ok(1)));
}

const TOKEN: &str = "0123456789abcdef";

/// Starts a network with a single node. `network` is the id of the network. Tests tell two nodes apart by giving them
/// different networks. If `locked` is set, the node requires TLS and a token.
async fn node(dir: &Path, network: &str, locked: bool) -> Handle {
    let genesis = Genesis::dev(DevOptions { id: network.into(), authorities: 1, ..DevOptions::default() })
        .with_newest_revision();
    let mut settings = NodeFile::default();
    settings.p2p.listen = vec!["127.0.0.1:0".into()];
    settings.rpc.address = ([127, 0, 0, 1], 0).into();
    let dir = dir.join(network);
    std::fs::create_dir(&dir).expect("a folder");
    if locked {
        lock(&dir, &mut settings);
    }
    let key = Keypair::from_uri("//Bob").expect("a key");
    spawn(Config { dir, settings, genesis, key }).await.expect("a node")
}

/// Makes a node require TLS and a token.
fn lock(dir: &Path, settings: &mut NodeFile) {
    let made = rcgen::generate_simple_self_signed(["127.0.0.1".into()]).expect("a certificate");
    let secret = made.key_pair.serialize_pem();
    let files = [("tls.pem", made.cert.pem()), ("tls.key", secret), ("token", TOKEN.into())];
    for (name, text) in files {
        std::fs::write(dir.join(name), text).expect("written");
        let private = <std::fs::Permissions as std::os::unix::fs::PermissionsExt>::from_mode(0o600);
        std::fs::set_permissions(dir.join(name), private).expect("a mode");
    }
    settings.rpc.tls = Some(TlsSettings { certificate: "tls.pem".into(), key: "tls.key".into() });
    settings.rpc.token = Some("token".into());
}

#[tokio::test(flavor = "multi_thread")]
async fn the_next_node_takes_over_from_a_lost_one() {
    let folder = tempfile::tempdir().expect("a folder");
    let (first, second) =
        (node(folder.path(), "first", false).await, node(folder.path(), "second", false).await);
    let clients = [&first, &second].map(|node| node.client().expect("a client"));
    let chain = GrpcChain::new(clients.to_vec(), &Keypair::from_seed([1; 32]));
    let mut follower = HeadFollower::new(&chain);

    let head = follower.next().await;
    let block = clients[0].block_at(head.height).await.expect("a block of the first node");
    assert_eq!(block.hash, head.hash.to_string());

    first.stop().await.expect("stopped");
    // Blocks that the first node sent before it stopped may still arrive.
    let of_second = async |head: Head| {
        let block = clients[1].block_at(head.height).await;
        block.is_ok_and(|block| block.hash == head.hash.to_string())
    };
    let moved = async { while !of_second(follower.next().await).await {} };
    tokio::time::timeout(std::time::Duration::from_secs(120), moved)
        .await
        .expect("a block of the second node");
    assert!(!chain.subnet(1).await.expect("the second node is read").neurons.is_empty());
    second.stop().await.expect("stopped");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_role_connects_with_the_token_and_the_certificate() {
    let folder = tempfile::tempdir().expect("a folder");
    let node = node(folder.path(), "locked", true).await;
    let key_file = folder.path().join("key");
    save_key(&key_file, &Keypair::from_seed([1; 32])).expect("a key");
    let args = RoleArgs { rpc: vec![format!("https://{}", node.address())], key_file, netuid: 1 };
    let access = Access {
        token: Some(TOKEN.into()),
        ca: Some(folder.path().join("locked/tls.pem")),
        ..Access::default()
    };
    let (_, chain) = open(&args, &access).expect("the settings are valid");
    HeadFollower::new(&chain).next().await;
    assert!(!chain.subnet(1).await.expect("a subnet").neurons.is_empty());

    let (_, stranger) = open(&args, &Access { token: None, ..access }).expect("the settings are valid");
    let refused = stranger.watch().await.err().expect("no token");
    assert_eq!(refused.name, "TokenNeeded");
    node.stop().await.expect("stopped");
}

/// The command line of the binary.
#[derive(Parser)]
struct Line {
    #[command(flatten)]
    global: Global,
    #[command(subcommand)]
    role: Role,
}

#[derive(clap::Subcommand)]
enum Role {
    Miner(MinerArgs),
    Validator(ValidatorArgs),
}

const NODE: [&str; 6] = ["--rpc", "http://127.0.0.1:1", "--key-file", "key", "--netuid", "1"];

fn parse_line(role: &str, flags: &[&str]) -> Result<Line, clap::Error> {
    Line::try_parse_from(["taonet", role].into_iter().chain(NODE).chain(flags.iter().copied()))
}

fn parse(role: &str, flags: &[&str]) -> Result<Role, clap::Error> {
    parse_line(role, flags).map(|line| line.role)
}

#[test]
fn credentials_are_global_flags() {
    for role in ["miner", "validator"] {
        let line = parse_line(role, &["--token", "0123456789abcdef", "--ca", "node.pem"]).expect("a role");
        let access = Access {
            token: Some("0123456789abcdef".into()),
            ca: Some("node.pem".into()),
            ..Access::default()
        };
        assert_eq!(line.global.access, access);
    }
}

#[test]
fn the_flags_do_not_conflict_with_the_global_ones() {
    Line::command().debug_assert();
    let Ok(Role::Miner(miner)) = parse("miner", &["--method", "or-opt"]) else { panic!("a miner") };
    assert_eq!(
        (miner.method, miner.role.netuid, miner.role.rpc),
        (Some("or-opt".into()), 1, vec![NODE[1].to_owned()])
    );
    let Ok(Role::Validator(validator)) = parse("validator", &["--scores", "127.0.0.1:0"]) else {
        panic!("a validator")
    };
    assert_eq!(validator.scores, Some(SocketAddr::from(([127, 0, 0, 1], 0))));
    let refused = parse("miner", &["--endpoint", "localhost:11434"]).err().expect("no scheme").to_string();
    assert!(refused.contains("use a URL such as http://"), "{refused}");
}

fn role(key_file: &Path) -> RoleArgs {
    RoleArgs { rpc: vec!["http://127.0.0.1:1".into()], key_file: key_file.into(), netuid: 1 }
}

#[tokio::test]
async fn a_taken_port_and_a_missing_key_have_their_exit_codes() {
    let folder = tempfile::tempdir().expect("a folder");
    let key_file = folder.path().join("key");
    let taken = TcpListener::bind("127.0.0.1:0").await.expect("a free port");
    let listen = taken.local_addr().expect("an address");
    let policy = MinerPolicy::default();
    let args = MinerArgs {
        role: role(&key_file),
        method: None,
        endpoint: None,
        model: None,
        policy,
        listen,
        external: None,
    };

    let access = Access::default();
    let missing: Error = miner::run(args.clone(), &access, None).await.expect_err("there is no key");
    assert_eq!(missing.exit_code(), EXIT_CONFIG, "{missing}");
    save_key(&key_file, &key(1)).expect("a key");
    let taken: Error = miner::run(args, &access, None).await.expect_err("the port is taken");
    assert_eq!(taken.exit_code(), EXIT_IN_USE, "{taken}");

    let args = ValidatorArgs {
        role: role(&key_file),
        timeout_ms: 1,
        policy: Policy::honest(),
        questions: None,
        scores: Some(listen),
    };
    let taken = validator::run(args.clone(), &access, None).await.expect_err("the port is taken");
    assert_eq!(taken.exit_code(), EXIT_IN_USE, "{taken}");
    let nonsense = RoleArgs { rpc: vec!["::".into()], ..args.role.clone() };
    let nonsense = validator::run(ValidatorArgs { role: nonsense, ..args.clone() }, &access, None).await;
    let nonsense = nonsense.expect_err("the address is invalid");
    assert_eq!(nonsense.exit_code(), EXIT_CONFIG, "{nonsense}");
    let unheard = Access { token: Some("two\nlines".into()), ..access };
    let unheard = validator::run(args, &unheard, None).await.expect_err("the token is not a valid header");
    assert_eq!(unheard.exit_code(), EXIT_CONFIG, "{unheard}");
}
