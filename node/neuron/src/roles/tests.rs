//! Tests of miners, validators and customers. They use a simulated chain, with real HTTP on loopback.

mod market;
mod questions;

use super::{
    MinerArgs, RoleArgs, ValidatorArgs,
    chain::{Chain, Head, HeadFollower, Neuron, RevealTiming, Rules, Standing, Subnet},
    miner, validator,
    work::Work,
};
use futures::{Stream, StreamExt, stream};
use std::{
    collections::BTreeMap,
    net::SocketAddr,
    path::Path,
    pin::Pin,
    sync::{Arc, Mutex},
};
use taonet_api::{ApiError, client::Access, error::Error, secrets::save_key};
use taonet_chain::{
    AccountId, Call, Hash, Keypair, beacon, ledger::channels::Channel, roles::payments::ChannelView,
};
use taonet_subnets::{
    amount::Tao,
    neurons::{MinerPolicy, Policy, PublishedWeights},
};
use taonet_support::report::{EXIT_CONFIG, EXIT_IN_USE};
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

    async fn reveal_timing(&self) -> Result<RevealTiming, ApiError> {
        Ok(RevealTiming::default())
    }

    async fn rows(&self, _: u16) -> Result<Vec<PublishedWeights>, ApiError> {
        Ok(self.world.rows.lock().expect("a lock").clone())
    }

    async fn standings(&self, _: u16) -> Result<BTreeMap<AccountId, Standing>, ApiError> {
        Err(ApiError::stopping())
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

    async fn reveal_timing(&self) -> Result<RevealTiming, ApiError> {
        Ok(RevealTiming::default())
    }

    async fn rows(&self, _: u16) -> Result<Vec<PublishedWeights>, ApiError> {
        Err(ApiError::stopping())
    }

    async fn standings(&self, _: u16) -> Result<BTreeMap<AccountId, Standing>, ApiError> {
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
    let missing: Error = miner::run(args.clone(), &access, Work::BuiltIn).await.expect_err("there is no key");
    assert_eq!(missing.exit_code(), EXIT_CONFIG, "{missing}");
    save_key(&key_file, &key(1)).expect("a key");
    let taken: Error = miner::run(args, &access, Work::BuiltIn).await.expect_err("the port is taken");
    assert_eq!(taken.exit_code(), EXIT_IN_USE, "{taken}");

    let args = ValidatorArgs {
        role: role(&key_file),
        timeout_ms: 1,
        policy: Policy::honest(),
        questions: None,
        scores: Some(listen),
    };
    let taken = validator::run(args.clone(), &access, Work::BuiltIn).await.expect_err("the port is taken");
    assert_eq!(taken.exit_code(), EXIT_IN_USE, "{taken}");
    let nonsense = RoleArgs { rpc: vec!["::".into()], ..args.role.clone() };
    let nonsense =
        validator::run(ValidatorArgs { role: nonsense, ..args.clone() }, &access, Work::BuiltIn).await;
    let nonsense = nonsense.expect_err("the address is invalid");
    assert_eq!(nonsense.exit_code(), EXIT_CONFIG, "{nonsense}");
    let unheard = Access { token: Some("two\nlines".into()), ..access };
    let unheard =
        validator::run(args, &unheard, Work::BuiltIn).await.expect_err("the token is not a valid header");
    assert_eq!(unheard.exit_code(), EXIT_CONFIG, "{unheard}");
}
