//! The typed client of a node's API, for command-line tools, miners, validators and tests.
//!
//! Rules:
//! 1. The client never polls. To wait for something, it opens a stream or sends a request that the node answers later.
//! 2. Every method fails with an [`ApiError`] if the node cannot be reached, is too busy, does not have what is asked
//!    for, or runs another version. A stream ends with an error status if the node stops, or if the node has already
//!    pruned the next block of the stream.
//! 3. The client refuses to send a token to another computer without TLS, unless the user passes `--insecure`.
//! 4. With `https://`, the node's certificate must be in the file given by `--ca`, or be signed by a certificate in
//!    that file. The system's certificate authorities are not trusted, because a node does not need a public
//!    certificate.
//!
//! Start at `Access::connect`, which checks the address and sets up TLS and the token. Most methods of `Client` are
//! rows of the table `requests!`. The submodules build on them: `signer` signs and submits calls, `blocking` serves
//! code without an async runtime, and `light` verifies answers.

mod blocking;
pub mod history;
mod light;
mod lost_answers;
mod pages;
mod parameters;
mod recovery;
mod signed_ids;
mod signer;
mod signer_lock;

pub use blocking::{BlockingClient, PastState};
pub use light::{LightClient, VerifiedValue};
pub use signer::{Signer, Submitted, VALIDITY_BLOCKS};

use crate::{
    api_error::{ApiError, ErrorName, Paid, connect_error},
    links,
    network_id::NetworkId,
    proto::{
        self, GetBlockRequest, GetTransactionRequest, Production, chain_client::ChainClient,
        development_client::DevelopmentClient, get_block_request::Block as BlockId,
        links_client::LinksClient, mine_request::Until, neuron_links_client::NeuronLinksClient,
    },
};
use futures::future::BoxFuture;
use std::{
    collections::BTreeMap,
    fmt::{self, Display},
    net::{IpAddr, SocketAddr},
    ops::{Range, RangeInclusive},
    path::PathBuf,
    time::Duration,
};
use taonet_chain::{
    AccountId, Code, CommittedBlock, Event, Hash, Receipt, Transaction, encoding::to_borsh,
    ledger::channels::Channel,
};
use taonet_consensus::NodeFaults;
use taonet_support::files;
use tokio_rustls::rustls::pki_types::{CertificateDer, pem::PemObject};
use tonic::{
    Status, Streaming,
    metadata::{Ascii, MetadataValue},
    service::{Interceptor, interceptor::InterceptedService},
    transport::{self, Certificate, ClientTlsConfig, Endpoint, Uri},
};

/// The size limit for an answer. It is enough for a full block with its events as JSON.
pub const MAX_ANSWER_BYTES: usize = 16 << 20;

/// The gRPC metadata key with the height at which a request reads the state.
pub const HEIGHT_HEADER: &str = "taonet-height";

/// A connection to a node. Clones share the connection.
#[derive(Clone)]
pub struct Client {
    channel: transport::Channel,
    headers: CommonHeaders,
    address: String,
    /// Queries read the state after this block; `None` stands for the last block.
    height: Option<u64>,
}

/// Declares methods that send one request each: `name(arguments) -> answer = service.method(request);`
macro_rules! requests {
    ($(
        $(#[$doc:meta])*
        $name:ident($($argument:ident: $type:ty),*) -> $answer:ty = $service:ident.$method:ident($request:expr);
    )*) => {
        impl Client {
            $(
                $(#[$doc])*
                pub async fn $name(&self, $($argument: $type),*) -> Result<$answer, ApiError> {
                    // Without the box, tonic's future would be compiled into every future that awaits this one.
                    let answer: BoxFuture<'_, Result<$answer, ApiError>> = Box::pin(async move {
                        Ok(self.$service().$method(self.request($request)).await?.into_inner())
                    });
                    answer.await
                }
            )*
        }
    };
}

// In `chain.get_status(..)`, `chain` is the method of `Client` that returns the gRPC client of a service, and
// `get_status` is the gRPC method. Only these rows go through `Client::request`, which adds the height of
// `Client::at`; the handwritten methods further down ignore that height.
requests! {
    /// The calls of an account, and what became of them.
    calls(request: proto::ListCallsRequest) -> proto::AccountCalls = call_service.list_calls(request);
    /// The node, its network, and its last block.
    status() -> proto::Status = chain.get_status(proto::GetStatusRequest {});
    /// The genesis.
    genesis() -> proto::Genesis = chain.get_genesis(proto::GetGenesisRequest {});
    /// Where the nodes of a shared network listen.
    team(request: proto::GetTeamRequest) -> proto::Team = chain.get_team(request);
    /// The last block.
    last_block() -> proto::Block = chain.get_block(GetBlockRequest { block: None });
    /// The block at a height.
    block_at(height: u64) -> proto::Block
        = chain.get_block(GetBlockRequest { block: Some(BlockId::Height(height)) });
    /// The block with a hash.
    block_with_hash(hash: &Hash) -> proto::Block
        = chain.get_block(GetBlockRequest { block: Some(BlockId::Hash(hash.to_string())) });
    /// Streams all blocks from a height on, both old and new. Without a height, the stream begins with the next block.
    blocks(from_height: Option<u64>) -> Streaming<proto::Block>
        = chain.watch_blocks(proto::WatchBlocksRequest { from_height });
    /// Like [`Client::blocks`], but streams only heights and hashes.
    heads(from_height: Option<u64>) -> Streaming<proto::Head>
        = chain.watch_heads(proto::WatchHeadsRequest { from_height, latest_only: false });
    /// Streams the newest head each time the chain grows. If blocks arrive faster than they are read, some are skipped.
    latest_heads() -> Streaming<proto::Head>
        = chain.watch_heads(proto::WatchHeadsRequest { from_height: None, latest_only: true });
    /// Events, block by block; see [`proto::WatchEventsRequest`] for filters.
    events(request: proto::WatchEventsRequest) -> Streaming<proto::BlockEvents> = chain.watch_events(request);

    /// What a signer needs for its next transaction.
    prepare(account: &AccountId) -> proto::Preparation
        = chain.prepare_transaction(proto::PrepareTransactionRequest { account: account.to_string() });
    /// Submits up to 64 transactions, and returns an error for each refused transaction.
    submit_all(transactions: &[Transaction]) -> proto::SubmitTransactionsReply
        = chain.submit_transactions(proto::SubmitTransactionsRequest {
            transactions: transactions.iter().map(|transaction| encoded(transaction).transaction).collect(),
        });
    /// What a transaction would do on the current state.
    dry_run(transaction: &Transaction) -> proto::Forecast = chain.dry_run(encoded(transaction));
    /// An executed transaction.
    transaction(id: &Hash) -> proto::ExecutedTransaction
        = chain.get_transaction(GetTransactionRequest { id: id.to_string(), wait_until_height: None });
    /// Waits until a transaction is executed; fails if the chain reaches `until_height` without executing it.
    wait_for_transaction(id: &Hash, until_height: u64) -> proto::ExecutedTransaction
        = chain.get_transaction(GetTransactionRequest { id: id.to_string(), wait_until_height: Some(until_height) });

    /// An account: balance, nonce, hotkeys and stakes.
    account(account: &AccountId) -> proto::Account
        = chain.get_account(proto::GetAccountRequest { account: account.to_string() });
    /// A coldkey: claim type, automatic stake, locks, announced swap and identity.
    coldkey(coldkey: &AccountId) -> proto::Coldkey
        = chain.get_coldkey(proto::GetColdkeyRequest { coldkey: coldkey.to_string() });
    /// A hotkey: take, children, parents and commitments, on one subnet or on all.
    hotkey(hotkey: &AccountId, netuid: Option<u16>) -> proto::Hotkey
        = chain.get_hotkey(proto::GetHotkeyRequest { hotkey: hotkey.to_string(), netuid: netuid.map(u32::from) });
    /// All subnets, root included.
    subnets() -> proto::Subnets = chain.list_subnets(proto::ListSubnetsRequest {});
    /// One subnet.
    subnet(netuid: u16) -> proto::Subnet = chain.get_subnet(proto::GetSubnetRequest { netuid: netuid.into() });
    /// The economy as a whole.
    economy() -> proto::Economy = chain.get_economy(proto::GetEconomyRequest {});
    /// The authorities, and the candidates for the next era.
    authorities() -> proto::Authorities = chain.get_authorities(proto::GetAuthoritiesRequest {});
    /// The state of governance: the governing account, the guardian (the key that can veto), safe mode and the
    /// proposals.
    governance() -> proto::Governance = chain.get_governance(proto::GetGovernanceRequest {});
    /// One proposal: its calls, its votes, and what it would change.
    proposal(number: u32) -> proto::Proposal = chain.get_proposal(proto::GetProposalRequest { number });
    /// The neurons of a subnet.
    metagraph(netuid: u16) -> proto::Metagraph
        = chain.get_metagraph(proto::GetMetagraphRequest { netuid: netuid.into() });
    /// The weights that the validator `uid` has set in one mechanism of a subnet; without `uid`, the weights of all
    /// validators. Mechanisms are numbered from 0.
    weights(netuid: u16, mechanism: u8, uid: Option<u16>) -> proto::Weights
        = chain.get_weights(proto::GetWeightsRequest {
            netuid: netuid.into(),
            mechanism: mechanism.into(),
            uid: uid.map(u32::from),
        });
    /// The unrevealed weight commits of `hotkey` in one mechanism of a subnet; without `hotkey`, the commits of all
    /// hotkeys. Mechanisms are numbered from 0.
    commits(netuid: u16, mechanism: u8, hotkey: Option<&AccountId>) -> proto::Commits
        = chain.get_commits(proto::GetCommitsRequest {
            netuid: netuid.into(),
            mechanism: mechanism.into(),
            hotkey: hotkey.map(ToString::to_string),
        });
    /// The stake locks on a subnet, and the conviction that results from these locks.
    locks(netuid: u16) -> proto::Locks = chain.get_locks(proto::GetLocksRequest { netuid: netuid.into() });
    /// A payment channel.
    channel(channel: &Channel) -> proto::Channel
        = chain.get_channel(proto::GetChannelRequest {
            payer: channel.payer.to_string(),
            payee: channel.payee.to_string(),
            netuid: channel.netuid.into(),
        });
    /// The parameters of a subnet, or of the whole network.
    parameters(netuid: Option<u16>) -> proto::Parameters
        = chain.list_parameters(proto::ListParametersRequest { netuid: netuid.map(u32::from) });

    /// A page of the state after a block.
    state_page(request: proto::ReadStateRequest) -> proto::StatePage = chain.read_state(request);
    /// A value of the state with its proof, unverified; see [`LightClient`].
    prove(key: &[u8], height: Option<u64>) -> proto::ProvenValue
        = chain.prove_state(proto::ProveStateRequest { key: key.to_vec(), height });
    /// The changes of authorities from a height on, unverified; see [`LightClient`].
    authority_set_changes(from_height: u64) -> proto::AuthoritySetChanges
        = chain.list_authority_set_changes(proto::ListAuthoritySetChangesRequest { from_height });

    /// The state of block production on a development network.
    control() -> proto::Control = development.get_control(proto::GetControlRequest {});
    /// Sets the block production mode. `horizon` is the last height that may start in manual mode.
    produce(production: Production, horizon: u64) -> proto::Control
        = development.set_production(proto::SetProductionRequest { production: production.into(), horizon });
    /// Mines blocks, and reports the progress. The last report is marked as done. `validators` holds the addresses of
    /// subnet validators. During the mining, the node resubmits their weights, so that these validators stay active.
    mine(until: Until, validators: &[String]) -> Streaming<proto::Mined>
        = development.mine(proto::MineRequest { until: Some(until), validators: validators.to_vec() });
    /// Saves the current state as a checkpoint. With `replace`, it overwrites a checkpoint of the same name.
    checkpoint(name: &str, replace: bool) -> proto::Checkpoint
        = development.make_checkpoint(proto::MakeCheckpointRequest { name: name.to_owned(), replace });

    /// The neurons that have ports of their own, with their faults and counts.
    neuron_links() -> proto::NeuronLinkList = neuron_service.get_neuron_links(proto::GetNeuronLinksRequest {});
    /// Replaces those ports and faults.
    set_neuron_links(list: proto::NeuronLinkList) -> proto::NeuronLinkList = neuron_service.set_neuron_links(list);
}

impl Client {
    /// Connects to a local node at `host:port` or `http://host:port`, and sends no token. See [`Access`] for other
    /// nodes.
    pub async fn connect(address: &str) -> Result<Client, ApiError> {
        Access::default().connect(address).await
    }

    /// A client whose queries about accounts, subnets and parameters read the state after the block at `height`.
    pub fn at(&self, height: u64) -> Client {
        Client { height: Some(height), ..self.clone() }
    }

    /// A client that only a node of this network answers.
    pub fn only_for(mut self, network: Option<NetworkId>) -> Client {
        self.headers.network = network;
        self
    }

    fn connection(&self) -> Connection {
        InterceptedService::new(self.channel.clone(), self.headers.clone())
    }

    fn request<T>(&self, message: T) -> tonic::Request<T> {
        let mut request = tonic::Request::new(message);
        if let Some(height) = self.height {
            request.metadata_mut().insert(HEIGHT_HEADER, height.into());
        }
        request
    }

    fn chain(&self) -> ChainClient<Connection> {
        ChainClient::new(self.connection()).max_decoding_message_size(MAX_ANSWER_BYTES)
    }

    fn call_service(&self) -> proto::calls_client::CallsClient<Connection> {
        proto::calls_client::CallsClient::new(self.connection()).max_decoding_message_size(MAX_ANSWER_BYTES)
    }

    fn development(&self) -> DevelopmentClient<Connection> {
        DevelopmentClient::new(self.connection())
    }

    fn link_service(&self) -> LinksClient<Connection> {
        LinksClient::new(self.connection())
    }

    fn neuron_service(&self) -> NeuronLinksClient<Connection> {
        NeuronLinksClient::new(self.connection())
    }

    /// The address, as `http://host:port` or `https://host:port`.
    pub fn address(&self) -> &str {
        &self.address
    }

    /// Waits until the node has the block at `height`, and returns it.
    pub async fn wait_for_height(&self, height: u64) -> Result<proto::Block, ApiError> {
        self.blocks(Some(height.max(1))).await?.message().await?.ok_or_else(ApiError::stopping)
    }

    /// Submits a signed transaction and returns its id.
    pub async fn submit(&self, transaction: &Transaction) -> Result<Hash, ApiError> {
        self.chain().submit_transaction(encoded(transaction)).await?;
        Ok(transaction.id())
    }

    /// A block as the authorities decided it, with its receipts and events.
    pub async fn raw_block(&self, height: u64) -> Result<RawBlock, ApiError> {
        let request = GetBlockRequest { block: Some(BlockId::Height(height)) };
        let raw = self.chain().get_raw_block(request).await?.into_inner();

        let committed = decoded(&raw.block)?;
        let receipts = decoded(&raw.receipts)?;
        Ok(RawBlock { committed, receipts, events: decoded(&raw.events)? })
    }

    /// Searches a range of stored blocks for certain kinds of events. `numbers` lists these kinds; the number of a kind
    /// is the first byte of an encoded event.
    ///
    /// Returns the height of the oldest stored block of the range, and each event with its height.
    pub async fn past_events(
        &self,
        blocks: RangeInclusive<u64>,
        numbers: &[u8],
    ) -> Result<(u64, Vec<(u64, Event)>), ApiError> {
        let first = (*blocks.start()).max(1);
        let mut last_height = *blocks.end();
        let mut events = Vec::new();

        // The node answers in pages, from the newest block backwards.
        while last_height >= first {
            let request = proto::ListRawEventsRequest { last_height, numbers: numbers.to_vec() };
            let page = self.chain().list_raw_events(request).await?.into_inner();
            // No older block is stored.
            if page.first_height > last_height {
                break;
            }
            events.extend(decoded::<Vec<(u64, Event)>>(&page.events)?);
            last_height = page.first_height.saturating_sub(1);
        }

        events.retain(|(height, _): &(u64, Event)| *height >= first);
        events.reverse();
        Ok((last_height.saturating_add(1).max(first), events))
    }

    /// The raw entries with these keys, after a block. An empty end stands for the end of the state.
    pub async fn entries(
        &self,
        height: u64,
        keys: Range<Vec<u8>>,
    ) -> Result<BTreeMap<Vec<u8>, Vec<u8>>, ApiError> {
        let mut request =
            proto::ReadStateRequest { height, from: keys.start, to: keys.end, limit: blocking::SCAN_PAGE };
        let mut entries = BTreeMap::new();

        loop {
            let page = self.state_page(request.clone()).await?;
            entries.extend(page.entries.into_iter().map(|entry| (entry.key, entry.value)));
            if page.next.is_empty() {
                return Ok(entries);
            }
            request.from = page.next;
        }
    }

    /// The checkpoints of the node, sorted by name.
    pub async fn checkpoints(&self) -> Result<Vec<proto::Checkpoint>, ApiError> {
        let answer = self.development().list_checkpoints(proto::ListCheckpointsRequest {}).await?;
        Ok(answer.into_inner().checkpoints)
    }

    /// Reverts the node to a checkpoint; the node restarts afterwards.
    pub async fn revert(&self, request: proto::RevertRequest) -> Result<(), ApiError> {
        self.development().revert(request).await?;
        Ok(())
    }

    /// The simulated faults on the node's links to its peers. Only for development networks.
    pub async fn links(&self) -> Result<NodeFaults, ApiError> {
        links::from_proto(self.link_service().get_links(proto::GetLinksRequest {}).await?.get_ref())
    }

    /// Replaces the simulated faults on the node's links. The new faults are in effect when this method returns.
    pub async fn set_links(&self, link_faults: &NodeFaults) -> Result<(), ApiError> {
        self.link_service().set_links(links::to_proto(link_faults)).await?;
        Ok(())
    }
}

impl fmt::Debug for Client {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Client({})", self.address)
    }
}

/// A block as the authorities decided it, with its results.
#[derive(Clone, Debug)]
pub struct RawBlock {
    /// The block.
    pub committed: CommittedBlock,
    /// One receipt for each transaction, in order.
    pub receipts: Vec<Receipt>,
    /// All events. The events that belong to no transaction come first.
    pub events: Vec<Event>,
}

fn decoded<T: borsh::BorshDeserialize>(bytes: &[u8]) -> Result<T, ApiError> {
    T::try_from_slice(bytes)
        .map_err(|error| other_version(&format!("failed to decode the node's response: {error}")))
}

pub fn other_version(sentence: &str) -> ApiError {
    ApiError::named(
        Code::Unknown,
        ErrorName::OtherVersion,
        sentence,
        "Use the same version of taonet as the node.",
    )
}

fn encoded(transaction: &Transaction) -> proto::SubmitTransactionRequest {
    proto::SubmitTransactionRequest { transaction: to_borsh(transaction) }
}

impl proto::ExecutedTransaction {
    /// The transaction if its call succeeded, otherwise the error of the call.
    pub fn into_result(self) -> Result<proto::ExecutedTransaction, ApiError> {
        match self.error {
            Some(error) => {
                let paid = Paid { id: self.id, height: self.height, fee: self.fee };
                Err(ApiError { paid: Some(Box::new(paid)), ..error.into() })
            }
            None => Ok(self),
        }
    }
}

/// How long it may take to establish a connection.
const CONNECT_TIME: Duration = Duration::from_secs(3);
/// The interval of HTTP/2 pings while a request or a stream is open. The pings detect a suspended node, whose streams
/// would otherwise stay open forever.
const PING_INTERVAL: Duration = Duration::from_secs(5);
/// How long the answer to a ping may take.
const PING_TIMEOUT: Duration = Duration::from_secs(5);

type Connection = InterceptedService<transport::Channel, CommonHeaders>;

/// What a client adds to every request.
#[derive(Clone, Debug)]
struct CommonHeaders {
    token: Option<MetadataValue<Ascii>>,
    network: Option<NetworkId>,
}

impl Interceptor for CommonHeaders {
    fn call(&mut self, mut request: tonic::Request<()>) -> Result<tonic::Request<()>, Status> {
        if let Some(token) = &self.token {
            request.metadata_mut().insert("authorization", token.clone());
        }
        if let Some(network) = self.network {
            let digits = network.to_string().parse().map_err(|_| Status::internal("invalid network id"))?;
            request.metadata_mut().insert(NetworkId::HEADER, digits);
        }
        Ok(request)
    }
}

/// The flags of every program that connects to nodes.
#[derive(Clone, Debug, Default, PartialEq, Eq, clap::Args)]
pub struct Access {
    /// The node's token, if it requires one; use @FILE to read it from a file and keep it out of the process list
    #[arg(long, global = true, env = "TAONET_TOKEN", value_name = "TOKEN", hide_env_values = true)]
    #[arg(value_parser = token)]
    pub token: Option<String>,
    /// A PEM file with the node's certificate or its issuer's certificate; needed for https://
    #[arg(long, global = true, env = "TAONET_CA", value_name = "FILE", hide_env_values = true)]
    pub ca: Option<PathBuf>,
    /// Allow sending the token unencrypted to remote hosts
    #[arg(long, global = true, env = "TAONET_INSECURE", hide_env_values = true)]
    pub insecure: bool,
}

/// Parses a token, or reads it from a file: `@token`.
fn token(text: &str) -> Result<String, String> {
    let Some(file) = text.strip_prefix('@') else { return Ok(text.to_owned()) };
    let content = files::read_text(file.as_ref(), files::MAX_FILE_BYTES)
        .map_err(|error| format!("{error}. {}", error.remedy))?;

    let token = content.trim();
    if token.is_empty() { Err(format!("{file} is empty")) } else { Ok(token.to_owned()) }
}

/// Whether an address belongs to this computer.
fn is_local(uri: &Uri) -> bool {
    let host = uri.host().unwrap_or_default().trim_matches(['[', ']']);
    let is_own = |address: IpAddr| address.is_loopback() || address.is_unspecified();
    host.eq_ignore_ascii_case("localhost") || host.parse().is_ok_and(is_own)
}

impl Access {
    /// Connects to a node at `host:port`, `http://host:port` or `https://host:port`.
    pub async fn connect(&self, address: &str) -> Result<Client, ApiError> {
        self.open(address, None).await
    }

    /// Like [`Access::connect`], for an address whose host name has already been resolved to `socket`.
    pub async fn connect_at(&self, address: &str, socket: SocketAddr) -> Result<Client, ApiError> {
        self.open(address, Some(socket)).await
    }

    async fn open(&self, address: &str, socket: Option<SocketAddr>) -> Result<Client, ApiError> {
        let (endpoint, address) = self.endpoint(address, socket)?;
        let channel = endpoint.connect().await.map_err(|error| connect_error(&error, &address))?;
        self.client(channel, address)
    }

    /// Returns a client that connects on its first request, and reconnects whenever the connection is lost.
    pub fn lazy(&self, address: &str) -> Result<Client, ApiError> {
        let (endpoint, address) = self.endpoint(address, None)?;
        self.client(endpoint.connect_lazy(), address)
    }

    fn client(&self, channel: transport::Channel, address: String) -> Result<Client, ApiError> {
        let header = |token: &String| {
            let header = format!("{}{}", crate::guard::SCHEME, token.trim()).parse();
            let mut header: MetadataValue<Ascii> = header.map_err(|_| {
                let remedy = "Use printable ASCII characters.";
                ApiError::invalid("the token contains invalid characters", remedy)
            })?;
            header.set_sensitive(true);
            Ok::<_, ApiError>(header)
        };

        let token = self.token.as_ref().map(header).transpose()?;
        Ok(Client { channel, headers: CommonHeaders { token, network: None }, address, height: None })
    }

    /// Checks an address, and returns the settings for connecting to it together with its full URL.
    fn endpoint(&self, address: &str, socket: Option<SocketAddr>) -> Result<(Endpoint, String), ApiError> {
        let address = address.trim();
        if ["ws://", "wss://"].iter().any(|scheme| address.starts_with(scheme)) {
            let sentence = format!("{address} is an endpoint for the official SDK, not a node's gRPC API");
            let remedy = "Omit --rpc, or use a node's http:// address from `taonet status`.";
            return Err(ApiError::invalid(sentence, remedy));
        }

        let address = if address.contains("://") { address.to_owned() } else { format!("http://{address}") };
        let invalid = |error: &dyn Display| {
            let remedy = "Use an address such as http://127.0.0.1:9850.";
            ApiError::invalid(format!("invalid address `{address}`: {error}"), remedy)
        };

        let mut endpoint = Endpoint::from_shared(address.clone()).map_err(|error| invalid(&error))?;
        let uri = endpoint.uri().clone();
        if let Some(socket) = socket {
            // The requests and the certificate still have the host's name.
            let resolved = format!("{}://{socket}", uri.scheme_str().unwrap_or("http"));
            endpoint = Endpoint::from_shared(resolved).map_err(|error| invalid(&error))?.origin(uri.clone());
        }

        let mut endpoint = endpoint
            .connect_timeout(CONNECT_TIME)
            .http2_keep_alive_interval(PING_INTERVAL)
            .keep_alive_timeout(PING_TIMEOUT)
            .tcp_nodelay(true);

        if uri.scheme_str() == Some("https") {
            let mut tls = self.tls()?;
            if socket.is_some() {
                tls = tls.domain_name(uri.host().unwrap_or_default());
            }
            endpoint = endpoint.tls_config(tls).map_err(|error| invalid(&error))?;
        } else if self.token.is_some() && !self.insecure && !is_local(&uri) {
            let sentence = format!("the token would be sent to {address} unencrypted");
            let remedy = "Use https:// and pass the node's certificate with --ca. Alternatively, use an SSH tunnel, or \
                          pass --insecure to send the token unencrypted.";
            return Err(ApiError::named(
                Code::PolicyViolation,
                ErrorName::TokenUnencrypted,
                sentence,
                remedy,
            ));
        }

        Ok((endpoint, address))
    }

    fn tls(&self) -> Result<ClientTlsConfig, ApiError> {
        let Some(file) = &self.ca else {
            let remedy = "Pass the node's certificate or its issuer's certificate with --ca or in TAONET_CA.";
            return Err(ApiError::invalid("an https:// address requires a trusted certificate", remedy));
        };

        let unreadable = |reason: &dyn Display| {
            let sentence = format!("failed to read certificates from {}: {reason}", file.display());
            let remedy = "Set --ca or TAONET_CA to a PEM file containing `-----BEGIN CERTIFICATE-----`.";
            ApiError::invalid(sentence, remedy)
        };

        let text = files::read_text(file, files::MAX_FILE_BYTES).map_err(|error| unreadable(&error.sentence));
        let text = text?.into_bytes();

        // Parse the file now, so that a wrong one gets a clear error before any connection is made.
        let found: Result<Vec<_>, _> = CertificateDer::pem_slice_iter(&text).collect();
        if found.map_err(|error| unreadable(&error))?.is_empty() {
            return Err(unreadable(&"the file contains no certificate"));
        }

        Ok(ClientTlsConfig::new().timeout(CONNECT_TIME).ca_certificate(Certificate::from_pem(text)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_token_leaves_this_computer_only_encrypted_or_on_request() {
        let access = Access { token: Some("0123456789abcdef".into()), ..Access::default() };
        for local in ["127.0.0.1:1", "http://localhost:1", "http://[::1]:1", "http://0.0.0.0:1"] {
            assert!(access.lazy(local).is_ok(), "{local}");
        }
        for remote in ["192.0.2.1:1", "http://node.example:1", "http://localhost.example:1"] {
            assert_eq!(access.lazy(remote).map(drop).expect_err(remote).name, "TokenUnencrypted");
            assert!(Access { insecure: true, ..access.clone() }.lazy(remote).is_ok(), "{remote}");
            assert!(Access::default().lazy(remote).is_ok(), "{remote}: there is no token");
        }
    }

    #[test]
    fn a_token_is_read_from_a_file() {
        let folder = tempfile::tempdir().expect("a folder");
        let file = folder.path().join("token");
        std::fs::write(&file, "0123456789abcdef\n").expect("written");
        assert_eq!(token(&format!("@{}", file.display())).as_deref(), Ok("0123456789abcdef"));
        assert!(token("@nowhere").expect_err("no file").contains("nowhere"));
        assert_eq!(token("0123").as_deref(), Ok("0123"));
    }
}
