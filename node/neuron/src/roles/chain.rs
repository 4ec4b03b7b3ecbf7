//! Access to the chain for the *roles*: miners, validators, and customers who buy answers from miners. A role follows
//! new blocks, reads the state of its subnet, and submits calls. [`RoleArgs`] selects the nodes, the key and the
//! subnet.
//!
//! [`Chain`] is a trait, so that tests can run the roles against a simulated chain.

use futures::{FutureExt, Stream, StreamExt, stream};
use std::{
    cell::Cell,
    collections::BTreeMap,
    net::{IpAddr, SocketAddr},
    path::PathBuf,
    pin::Pin,
    sync::{
        Arc, OnceLock,
        atomic::{AtomicUsize, Ordering},
    },
    time::Duration,
};
use taonet_api::{
    ApiError, Client, Signer,
    client::Access,
    error::Error,
    network_id::NetworkId,
    proto,
    secrets::{is_secret, load_key, parse_secret},
};
use taonet_chain::ledger::identities::{self, Commitment};
pub use taonet_chain::roles::{Neuron, RevealTiming, Rules, Subnet};
use taonet_chain::{
    AccountId, Call, Hash, Keypair, SigningKey, beacon,
    ledger::channels::Channel,
    params::ParamId,
    roles::payments::{ChannelView, customer_key},
};
use taonet_subnets::{amount::Tao, neurons::PublishedWeights};
use tokio::{sync::watch, time::Instant};

/// The delay before the first attempt to reconnect to the node. The delay doubles after each failed attempt, up to
/// [`LONGEST_PAUSE`].
const FIRST_PAUSE: Duration = Duration::from_millis(100);
/// The longest pause between two attempts to reach the node.
const LONGEST_PAUSE: Duration = Duration::from_secs(5);
/// How long a node may take to answer a read. Without this timeout, a role would wait forever for a node that is
/// suspended.
const READ_TIME: Duration = Duration::from_secs(5);

/// The last block.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Head {
    pub height: u64,
    pub hash: Hash,
}

/// What an author's validator sees of a neuron, besides its entry in the [`Subnet`].
#[derive(Clone)]
pub struct Standing {
    pub coldkey: AccountId,
    pub stake: u64,
    pub commitment: Option<Commitment>,
}

/// The coldkeys that own a subnet and a hotkey.
#[derive(Clone, Copy, Default)]
pub struct Owners {
    pub of_subnet: Option<AccountId>,
    pub of_hotkey: Option<AccountId>,
    /// Whether anybody may use the development accounts, as on a network that is not shared.
    pub has_open_accounts: bool,
}

impl Owners {
    /// Whether the subnet's owner owns the hotkey too. The chain withholds what such a miner earns.
    pub(super) fn are_same(self) -> bool {
        self.of_hotkey.is_some() && self.of_hotkey == self.of_subnet
    }
}

/// A node of the network, with the key that signs calls.
pub trait Chain {
    /// New blocks, until the connection to the node is lost.
    type Blocks: Stream<Item = Result<Head, ApiError>> + Unpin;

    /// Streams blocks, beginning with the latest one.
    fn watch(&self) -> impl Future<Output = Result<Self::Blocks, ApiError>>;

    /// The current state of a subnet.
    fn subnet(&self, netuid: u16) -> impl Future<Output = Result<Subnet, ApiError>>;

    /// The current rules for weights on a subnet.
    fn rules(&self, netuid: u16) -> impl Future<Output = Result<Rules, ApiError>>;

    /// When this network lets the weights of built-in validators be revealed.
    fn reveal_timing(&self) -> impl Future<Output = Result<RevealTiming, ApiError>>;

    /// The visible weights of all neurons with a validator permit.
    fn rows(&self, netuid: u16) -> impl Future<Output = Result<Vec<PublishedWeights>, ApiError>>;

    /// The stake and the commitment of each neuron of a subnet.
    fn standings(&self, netuid: u16)
    -> impl Future<Output = Result<BTreeMap<AccountId, Standing>, ApiError>>;

    /// Who owns a subnet and a hotkey. A mock need not know that.
    fn owners(&self, _netuid: u16, _hotkey: AccountId) -> impl Future<Output = Result<Owners, ApiError>> {
        std::future::ready(Ok(Owners::default()))
    }

    /// Whether this is a development network.
    fn is_dev(&self) -> impl Future<Output = Result<bool, ApiError>>;

    /// The public key of one round of the network's randomness beacon. The key is used for timelock encryption.
    fn round_key(&self, round: u64) -> impl Future<Output = Result<[u8; 32], ApiError>>;

    /// The netuids and names of all subnets except root, the oldest first.
    fn names(&self) -> impl Future<Output = Result<Vec<(u16, String)>, ApiError>>;

    /// The current state of a payment channel.
    fn channel(&self, channel: Channel) -> impl Future<Output = Result<ChannelView, ApiError>>;

    /// Transfers TAO from the payer into a payment channel, and returns the height of the block with the transfer.
    fn deposit(&self, channel: Channel, amount: Tao) -> impl Future<Output = Result<u64, ApiError>>;

    /// Signs a call and waits until it is executed. Returns an error if the call fails.
    fn execute(&self, call: Call) -> impl Future<Output = Result<(), ApiError>>;
}

/// Follows the last block, and reconnects when the connection to the node is lost.
pub struct HeadFollower<'c, C: Chain> {
    chain: &'c C,
    blocks: Option<C::Blocks>,
    pause: Duration,
    resume_at: Instant,
}

impl<'c, C: Chain> HeadFollower<'c, C> {
    pub fn new(chain: &'c C) -> Self {
        HeadFollower { chain, blocks: None, pause: FIRST_PAUSE, resume_at: Instant::now() }
    }

    /// Waits for the next block, and reconnects if necessary. If several blocks have arrived since the last call,
    /// returns only the newest. This method is cancel safe.
    pub async fn next(&mut self) -> Head {
        loop {
            match self.attempt().await {
                Ok(head) => {
                    self.pause = FIRST_PAUSE;
                    return head;
                }
                Err(error) => {
                    self.blocks = None;
                    self.resume_at = Instant::now() + self.pause;
                    tracing::warn!("lost connection to the node, retrying in {:?}: {error}", self.pause);
                    self.pause = (self.pause * 2).min(LONGEST_PAUSE);
                }
            }
        }
    }

    async fn attempt(&mut self) -> Result<Head, ApiError> {
        if self.blocks.is_none() {
            tokio::time::sleep_until(self.resume_at).await;
            self.blocks = Some(self.chain.watch().await?);
        }

        let Some(blocks) = &mut self.blocks else { return Err(ApiError::stopping()) };
        let mut newest = blocks.next().await.ok_or_else(ApiError::stopping)??;

        // Skip to the newest of the blocks that have already arrived.
        while let Some(Some(Ok(newer))) = blocks.next().now_or_never() {
            newest = newer;
        }
        Ok(newest)
    }
}

/// A [`Chain`] that talks to real nodes over gRPC, one node at a time. Each call of [`Chain::watch`] switches to the
/// first node that answers, so a role keeps working as long as any node is reachable.
pub struct GrpcChain {
    nodes: Vec<Node>,
    /// The index in `nodes` of the node that is in use.
    in_use: Cell<usize>,
    /// How many calls a node has accepted that are in no block yet.
    pub waiting_calls: Arc<AtomicUsize>,
    pacing: Pacing,
}

/// Lets a test decide when a role sees a block.
#[derive(Clone)]
pub struct Pacing {
    /// Later blocks are held back.
    pub shown: watch::Sender<u64>,
    /// The call whose result the role is waiting for, if it sends one at a time.
    pub awaited: watch::Sender<Option<Hash>>,
}

/// The connection to one node.
struct Node {
    client: Client,
    /// Signs calls with the role's key.
    signer: Signer,
    /// Signs deposits into payment channels.
    payer: Signer,
}

impl GrpcChain {
    /// A chain that prefers the first node in `clients`, and uses the others if that node does not answer.
    pub fn new(clients: Vec<Client>, key: &Keypair) -> GrpcChain {
        GrpcChain::with_payer(clients, key, &customer_key(key))
    }

    /// Like [`GrpcChain::new`], with the key that pays for answers.
    pub(super) fn with_payer(clients: Vec<Client>, key: &Keypair, payer: &Keypair) -> GrpcChain {
        let node = |client: Client| Node {
            signer: client.signer(key.clone()),
            payer: client.signer(payer.clone()),
            client,
        };

        let nodes = clients.into_iter().map(node).collect();
        let pacing = Pacing { shown: watch::Sender::new(u64::MAX), awaited: watch::Sender::default() };
        GrpcChain { nodes, in_use: Cell::new(0), waiting_calls: Arc::default(), pacing }
    }

    /// Holds back the blocks after `height`, until the caller shows them.
    pub fn paced(&self, height: u64) -> Pacing {
        self.pacing.shown.send_replace(height);
        self.pacing.clone()
    }

    fn node(&self) -> Result<&Node, ApiError> {
        self.nodes.get(self.in_use.get()).ok_or_else(no_node)
    }

    fn client(&self) -> Result<&Client, ApiError> {
        self.node().map(|node| &node.client)
    }

    /// The hash of the genesis. Waits until a node answers.
    pub(super) async fn genesis(&self) -> Hash {
        let mut follower = HeadFollower::new(self);
        loop {
            follower.next().await;
            match async { hash(&in_time(self.client()?.status()).await?.genesis) }.await {
                Ok(genesis) => return genesis,
                Err(error) => tracing::warn!("failed to read the node's status: {error}"),
            }
        }
    }
}

impl Chain for GrpcChain {
    type Blocks = Pin<Box<dyn Stream<Item = Result<Head, ApiError>>>>;

    async fn watch(&self) -> Result<Self::Blocks, ApiError> {
        let mut last_error = no_node();
        for (index, Node { client, .. }) in self.nodes.iter().enumerate() {
            match in_time(client.latest_heads()).await {
                Ok(heads) => {
                    self.in_use.set(index);

                    // Begin with the current block, and skip streamed blocks that are not newer.
                    let status = in_time(client.status()).await?;

                    let now = Head { height: status.height, hash: hash(&status.hash)? };
                    let later = heads.map(|next| head(&next?)).skip_while(move |next| {
                        let is_past = next.as_ref().is_ok_and(|next| next.height <= now.height);
                        std::future::ready(is_past)
                    });
                    let shown = self.pacing.shown.subscribe();
                    let later = later.then(move |next| when_shown(next, shown.clone()));
                    return Ok(Box::pin(stream::iter([Ok(now)]).chain(later)));
                }
                Err(error) => last_error = error,
            }
        }
        Err(last_error)
    }

    async fn subnet(&self, netuid: u16) -> Result<Subnet, ApiError> {
        subnet(in_time(self.client()?.metagraph(netuid)).await?)
    }

    async fn rules(&self, netuid: u16) -> Result<Rules, ApiError> {
        rules(&in_time(self.client()?.parameters(Some(netuid))).await?)
    }

    async fn reveal_timing(&self) -> Result<RevealTiming, ApiError> {
        let parameters = in_time(self.client()?.parameters(None)).await?;
        Ok(RevealTiming::new(parameters.optional(ParamId::sdk_reveal_timing)? == Some(true)))
    }

    async fn rows(&self, netuid: u16) -> Result<Vec<PublishedWeights>, ApiError> {
        let client = self.client()?;
        let metagraph = in_time(client.metagraph(netuid)).await?;

        rows(&metagraph, &in_time(client.weights(netuid, 0, None)).await?)
    }

    async fn standings(&self, netuid: u16) -> Result<BTreeMap<AccountId, Standing>, ApiError> {
        let client = self.client()?;
        let metagraph = in_time(client.metagraph(netuid)).await?;
        let height = metagraph.subnet.ok_or_else(|| bad_answer("the metagraph"))?.height;
        let mut commitments = in_time(client.entries(height, identities::commitment_keys(netuid))).await?;

        let standing = |neuron: proto::Neuron| {
            let hotkey = neuron.hotkey.parse().map_err(|_| bad_answer("a hotkey"))?;
            let stored = commitments.remove(&identities::commitment_key(netuid, hotkey));
            let commitment = stored
                .map(|bytes| borsh::from_slice(&bytes).map_err(|_| bad_answer("a commitment")))
                .transpose()?;
            // The text is empty for a hotkey without an owner, for which subtensor has the zero account.
            let coldkey = neuron.coldkey.parse().unwrap_or_default();
            Ok((hotkey, Standing { coldkey, stake: neuron.stake, commitment }))
        };
        metagraph.neurons.into_iter().map(standing).collect()
    }

    async fn owners(&self, netuid: u16, hotkey: AccountId) -> Result<Owners, ApiError> {
        let client = self.client()?;
        let subnet = in_time(client.subnet(netuid)).await?;
        let hotkey = in_time(client.hotkey(&hotkey, Some(netuid))).await?;
        let has_open_accounts = in_time(client.network_kind()).await?.is_open();
        Ok(Owners {
            of_subnet: subnet.owner.parse().ok(),
            of_hotkey: hotkey.owner.parse().ok(),
            has_open_accounts,
        })
    }

    async fn is_dev(&self) -> Result<bool, ApiError> {
        Ok(in_time(self.client()?.status()).await?.dev)
    }

    /// This network has its own beacon, whose keys are derived from the genesis hash.
    async fn round_key(&self, round: u64) -> Result<[u8; 32], ApiError> {
        let status = in_time(self.client()?.status()).await?;
        Ok(beacon::round_key(&hash(&status.genesis)?, round))
    }

    async fn names(&self) -> Result<Vec<(u16, String)>, ApiError> {
        let mut subnets = in_time(self.client()?.subnets()).await?.subnets;
        subnets.sort_by_key(|subnet| subnet.registered_at);

        subnets
            .into_iter()
            .filter(|subnet| subnet.netuid != 0)
            .map(|subnet| Ok((subnet.netuid.try_into().map_err(|_| bad_answer("a netuid"))?, subnet.name)))
            .collect()
    }

    async fn channel(&self, channel: Channel) -> Result<ChannelView, ApiError> {
        let answer = in_time(self.client()?.channel(&channel)).await?;
        let proto::Channel { branch, height, closes_at, .. } = answer;
        let [balance, collected, fee] = [answer.balance, answer.collected, answer.fee].map(Tao::new);

        let genesis = hash(&answer.genesis)?;
        Ok(ChannelView { channel, genesis, branch, height, balance, collected, closes_at, fee })
    }

    async fn deposit(&self, channel: Channel, amount: Tao) -> Result<u64, ApiError> {
        let transfer = Call::Transfer { to: channel.account(), amount };
        Ok(self.node()?.payer.execute(transfer).await?.into_result()?.height)
    }

    async fn execute(&self, call: Call) -> Result<(), ApiError> {
        let Node { client, signer, .. } = self.node()?;
        let submitted = signer.submit(call).await?;

        self.pacing.awaited.send_replace(Some(submitted.id));
        self.waiting_calls.fetch_add(1, Ordering::SeqCst);
        let executed = client.wait_for_transaction(&submitted.id, submitted.wait_until).await;
        self.waiting_calls.fetch_sub(1, Ordering::SeqCst);
        self.pacing.awaited.send_replace(None);

        executed?.into_result().map(drop)
    }
}

/// Returns a block as soon as [`Pacing::shown`] has reached it.
async fn when_shown(head: Result<Head, ApiError>, mut shown: watch::Receiver<u64>) -> Result<Head, ApiError> {
    let head = head?;

    // `wait_for` may yield although the block is shown, which would keep a follower from skipping old blocks.
    if *shown.borrow() < head.height {
        shown.wait_for(|shown| *shown >= head.height).await.map_err(|_| ApiError::stopping())?;
    }
    Ok(head)
}

/// Fails a read that takes longer than [`READ_TIME`].
async fn in_time<T>(read: impl Future<Output = Result<T, ApiError>>) -> Result<T, ApiError> {
    tokio::time::timeout(READ_TIME, read).await.unwrap_or_else(|_| {
        let sentence = format!("the node did not respond within {} seconds", READ_TIME.as_secs());
        Err(ApiError { sentence, ..ApiError::busy("reads") })
    })
}

/// Picks the rules for weights from the parameters of a subnet.
fn rules(parameters: &proto::Parameters) -> Result<Rules, ApiError> {
    let is_hidden: bool = parameters.value(ParamId::commit_reveal_enabled)?;
    let reveal_period = parameters.value(ParamId::reveal_period)?;

    Ok(Rules {
        weights_rate_limit: parameters.value(ParamId::weights_set_rate_limit)?,
        weights_version: parameters.value(ParamId::weights_version_key)?,
        reveal_period: is_hidden.then_some(reveal_period),
    })
}

/// The weights of all neurons with a validator permit.
fn rows(metagraph: &proto::Metagraph, weights: &proto::Weights) -> Result<Vec<PublishedWeights>, ApiError> {
    let short = |number: &u32| u16::try_from(*number).map_err(|_| bad_answer("a weight"));
    let row = |neuron: &proto::Neuron| {
        let row = weights.rows.iter().find(|row| row.uid == neuron.uid);
        let pairs = row.map(|row| row.uids.iter().zip(&row.values)).into_iter().flatten();
        let weights =
            pairs.map(|(uid, value)| Ok((short(uid)?, short(value)?))).collect::<Result<_, ApiError>>()?;
        Ok(PublishedWeights { uid: short(&neuron.uid)?, stake: neuron.stake, weights })
    };

    metagraph.neurons.iter().filter(|neuron| neuron.validator_permit).map(row).collect()
}

fn hash(text: &str) -> Result<Hash, ApiError> {
    Hash::from_hex(text).ok_or_else(|| bad_answer("a hash"))
}

fn head(head: &proto::Head) -> Result<Head, ApiError> {
    Ok(Head { height: head.height, hash: hash(&head.hash)? })
}

fn subnet(metagraph: proto::Metagraph) -> Result<Subnet, ApiError> {
    let subnet = metagraph.subnet.ok_or_else(|| bad_answer("the metagraph"))?;
    let mut neurons: Vec<Neuron> = metagraph.neurons.iter().map(neuron).collect::<Result<_, _>>()?;
    neurons.sort_by_key(|neuron| neuron.uid);

    Ok(Subnet {
        height: subnet.height,
        tempo: subnet.tempo.into(),
        next_epoch: subnet.next_epoch_block.unwrap_or(u64::MAX),
        alpha_price: subnet.pool.map_or(0, |pool| pool.price),
        owner: subnet.owner_hotkey.parse().ok(),
        neurons,
    })
}

fn neuron(neuron: &proto::Neuron) -> Result<Neuron, ApiError> {
    Ok(Neuron {
        uid: u16::try_from(neuron.uid).map_err(|_| bad_answer("a uid"))?,
        hotkey: neuron.hotkey.parse().map_err(|_| bad_answer("a hotkey"))?,
        permit: neuron.validator_permit,
        registered_at: neuron.registered_at,
        last_update: neuron.last_update,
        incentive: u16::try_from(neuron.incentive).map_err(|_| bad_answer("an incentive"))?,
        axon: neuron.axon.as_ref().and_then(address),
    })
}

/// The address of an axon; `None` if the published IP address or port is invalid.
fn address(axon: &proto::Axon) -> Option<SocketAddr> {
    let ip: IpAddr = axon.ip.parse().ok()?;
    let port = u16::try_from(axon.port).ok().filter(|port| *port != 0)?;
    Some(SocketAddr::from((ip, port)))
}

fn no_node() -> ApiError {
    ApiError::invalid("no node address was given", "Pass one or more addresses with --rpc.")
}

fn bad_answer(what: &str) -> ApiError {
    let sentence = format!("the node's response is invalid: {what}");
    ApiError::invalid(sentence, "Use the same version of taonet as the node.")
}

/// The arguments of every role.
#[derive(Clone, Debug, clap::Args)]
pub struct RoleArgs {
    /// The address of a node, such as http://127.0.0.1:9850. Separate several addresses with commas to use the
    /// first node that answers.
    #[arg(long, env = "TAONET_RPC", value_name = "URL", value_delimiter = ',', required = true)]
    pub rpc: Vec<String>,
    /// The hotkey: a name from `taonet wallet create`, a URI such as //Alice, or the path of a key file. A key file
    /// contains the secret seed and must have mode 0600.
    #[arg(long = "key", short, env = "TAONET_KEY_FILE", value_name = "KEY")]
    pub key_file: PathBuf,
    /// The subnet.
    #[arg(long, short = 'u', env = "TAONET_NETUID", value_name = "NETUID")]
    pub netuid: u16,
}

type NameOf = dyn Fn(&AccountId) -> Option<String> + Send + Sync;

static NAMES: OnceLock<Box<NameOf>> = OnceLock::new();

/// Sets the function that looks up account names for the logs and errors of this process. Only the first call has an
/// effect.
pub fn use_names(name_of: impl Fn(&AccountId) -> Option<String> + Send + Sync + 'static) {
    NAMES.get_or_init(|| Box::new(name_of));
}

/// The name of an account, or its address if it has no name.
pub(super) fn name(account: &AccountId) -> String {
    NAMES.get().and_then(|name_of| name_of(account)).unwrap_or_else(|| account.to_string())
}

static HINTS: OnceLock<fn(&str) -> String> = OnceLock::new();

/// Sets the function that adds options, such as `-n`, to the commands that the log suggests. Only the first call has an
/// effect.
pub fn use_hints(complete: fn(&str) -> String) {
    HINTS.get_or_init(|| complete);
}

/// A hint whose commands act on the network of this process. It must not contain what a user or a miner has written.
pub(super) fn pastable(hint: &str) -> String {
    HINTS.get().map_or_else(|| hint.to_owned(), |complete| complete(hint))
}

/// Loads the key, and creates a client for each node in `args`. The nodes do not have to be running yet.
pub fn open(args: &RoleArgs, access: &Access) -> Result<(Keypair, GrpcChain), Error> {
    // The argument is a path, unless it looks like a secret and no such file exists.
    let key = match args.key_file.to_str().filter(|text| is_secret(text) && !args.key_file.is_file()) {
        Some(secret) => {
            let remedy = "Use a URI such as //Alice, or a seed.";
            match parse_secret(secret).map_err(|error| invalid(error, remedy))? {
                SigningKey::Ed25519(key) => *key,
                SigningKey::Sr25519(_) => {
                    return Err(invalid(
                        "sr25519 keys from the official SDK can only sign transactions, not run a neuron",
                        remedy,
                    ));
                }
            }
        }
        None => load_key(&args.key_file)?,
    };

    let network = NetworkId::from_environment();
    let client_of = |address: &String| access.lazy(address).map(|client| client.only_for(network));
    let clients: Result<_, _> = args.rpc.iter().map(client_of).collect();
    let chain = GrpcChain::new(clients.map_err(Error::Access)?, &key);
    Ok((key, chain))
}

/// Reads the name of a subnet. The name determines which built-in task a miner or validator works on. Waits until a
/// node answers and the subnet exists.
pub(super) async fn subnet_name(chain: &GrpcChain, netuid: u16) -> String {
    let mut follower = HeadFollower::new(chain);
    loop {
        follower.next().await;
        match chain.names().await.map(|all| all.into_iter().find(|subnet| subnet.0 == netuid)) {
            Ok(Some((_, name))) => return name,
            Ok(None) => tracing::warn!("subnet {netuid} does not exist yet"),
            Err(error) => tracing::warn!("failed to read subnet {netuid}: {error}"),
        }
    }
}

/// The error for an invalid argument.
pub(super) fn invalid(sentence: impl std::fmt::Display, remedy: &str) -> Error {
    Error::Access(ApiError::invalid(sentence, remedy))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_metagraph_becomes_a_subnet() {
        let axon = |ip: &str, port| Some(proto::Axon { ip: ip.into(), port, ..Default::default() });
        let hotkey = Keypair::from_seed([1; 32]).account();
        let row = |uid, axon| proto::Neuron { uid, hotkey: hotkey.to_string(), axon, ..Default::default() };
        let metagraph = proto::Metagraph {
            subnet: Some(proto::Subnet {
                height: 7,
                tempo: 20,
                next_epoch_block: Some(20),
                ..Default::default()
            }),
            neurons: vec![
                row(2, axon("127.0.0.1", 9_000)),
                row(1, axon("nowhere", 9_000)),
                row(0, axon("::1", 0)),
                row(3, None),
            ],
        };
        let subnet = subnet(metagraph).expect("the answer is valid");
        assert_eq!((subnet.height, subnet.tempo, subnet.next_epoch), (7, 20, 20));
        let axons: Vec<_> = subnet.neurons.iter().map(|neuron| (neuron.uid, neuron.axon)).collect();
        let here = SocketAddr::from(([127, 0, 0, 1], 9_000));
        assert_eq!(axons, [(0, None), (1, None), (2, Some(here)), (3, None)]);
    }

    #[test]
    fn weights_become_the_rows_of_those_who_may_set_some() {
        let neuron =
            |uid, validator_permit| proto::Neuron { uid, validator_permit, stake: 7, ..Default::default() };
        let metagraph =
            proto::Metagraph { neurons: vec![neuron(0, true), neuron(1, false)], ..Default::default() };
        let row = |uid| proto::WeightsRow { uid, uids: vec![1, 2], values: vec![10, 20] };
        let weights = proto::Weights { rows: vec![row(1), row(0)], ..Default::default() };
        let read = rows(&metagraph, &weights).expect("the answer is valid");
        assert_eq!(read, [PublishedWeights { uid: 0, stake: 7, weights: vec![(1, 10), (2, 20)] }]);
        let wide = proto::WeightsRow { uid: 0, uids: vec![70_000], values: vec![1] };
        let weights = proto::Weights { rows: vec![wide], ..Default::default() };
        assert!(rows(&metagraph, &weights).is_err());
    }

    #[test]
    fn parameters_become_rules() {
        let parameters = |hidden: &str| {
            let one = |(id, value): (ParamId, &str)| proto::Parameter {
                number: id.0.into(),
                value: value.into(),
                ..Default::default()
            };
            let all = [
                (ParamId::weights_set_rate_limit, "100"),
                (ParamId::weights_version_key, "7"),
                (ParamId::reveal_period, "2"),
                (ParamId::commit_reveal_enabled, hidden),
            ];
            proto::Parameters { parameters: all.map(one).into(), ..Default::default() }
        };
        let rules = |hidden| super::rules(&parameters(hidden)).ok();
        let open = Rules { weights_rate_limit: 100, weights_version: 7, reveal_period: None };
        assert_eq!(rules("false"), Some(open));
        assert_eq!(rules("true"), Some(Rules { reveal_period: Some(2), ..open }));
        assert_eq!(rules("perhaps"), None);
    }

    #[test]
    fn an_invalid_answer_is_an_error() {
        assert!(subnet(proto::Metagraph::default()).is_err());
        assert!(neuron(&proto::Neuron { hotkey: "5FA9".into(), ..Default::default() }).is_err());
        assert!(head(&proto::Head { hash: "12".into(), ..Default::default() }).is_err());
    }
}
