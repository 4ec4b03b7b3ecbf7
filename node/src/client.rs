//! The typed client of a node's API, for command lines, roles, tools and tests.
//!
//! Rules:
//! 1. Nothing polls: a client that waits opens a stream, or sends a request that waits.
//! 2. Every method fails with an [`ApiError`] if the node cannot be reached, is too busy, does not have what is asked
//!    for, or is of another version. A stream ends with a status when the node stops or no longer keeps a block.

mod access;
mod blocking;
mod light;
mod signer;

pub use access::Access;
pub use blocking::{BlockingClient, PastState};
pub use light::{LightClient, LightClientError, VerifiedValue};
pub use signer::{Signer, Submitted, VALIDITY_BLOCKS};

use crate::{
    api_error::{ApiError, Paid},
    links,
    proto::{
        self, GetBlockRequest, GetTransactionRequest, Production, chain_client::ChainClient,
        development_client::DevelopmentClient, get_block_request::Block as BlockId,
        links_client::LinksClient, mine_request::Until,
    },
    rpc::{HEIGHT_HEADER, MAX_ANSWER_BYTES},
};
use access::Connection;
use std::fmt;
use taonet_chain::{
    AccountId, Code, CommittedBlock, Event, Hash, Receipt, SigningKey, Transaction, ledger::channels::Channel,
};
use taonet_p2p::NodeFaults;
use tonic::Streaming;

/// A connection to a node. Copies share it.
#[derive(Clone)]
pub struct Client {
    connection: Connection,
    address: String,
    /// The block that questions about the state mean; `None` for the last one.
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
                    Ok(self.$service().$method(self.request($request)).await?.into_inner())
                }
            )*
        }
    };
}

requests! {
    /// The node, its network, and its last block.
    status() -> proto::Status = chain.get_status(proto::GetStatusRequest {});
    /// The genesis.
    genesis() -> proto::Genesis = chain.get_genesis(proto::GetGenesisRequest {});
    /// The last block.
    last_block() -> proto::Block = chain.get_block(GetBlockRequest { block: None });
    /// The block at a height.
    block_at(height: u64) -> proto::Block
        = chain.get_block(GetBlockRequest { block: Some(BlockId::Height(height)) });
    /// The block with a hash.
    block_with_hash(hash: &Hash) -> proto::Block
        = chain.get_block(GetBlockRequest { block: Some(BlockId::Hash(hash.to_string())) });
    /// Blocks from a height on, past and new; without a height from the next one.
    blocks(from_height: Option<u64>) -> Streaming<proto::Block>
        = chain.watch_blocks(proto::WatchBlocksRequest { from_height });
    /// The heights and hashes of blocks from a height on, past and new; without a height from the next one.
    heads(from_height: Option<u64>) -> Streaming<proto::Head>
        = chain.watch_heads(proto::WatchHeadsRequest { from_height, latest_only: false });
    /// The last block whenever there is a new one. Blocks that come too fast are skipped.
    latest_heads() -> Streaming<proto::Head>
        = chain.watch_heads(proto::WatchHeadsRequest { from_height: None, latest_only: true });
    /// Events, block by block; see [`proto::WatchEventsRequest`] for filters.
    events(request: proto::WatchEventsRequest) -> Streaming<proto::BlockEvents> = chain.watch_events(request);

    /// What a signer needs for its next transaction.
    prepare(account: &AccountId) -> proto::Preparation
        = chain.prepare_transaction(proto::PrepareTransactionRequest { account: account.to_string() });
    /// Submits up to 64 transactions, and returns the errors of those that are refused.
    submit_all(transactions: &[Transaction]) -> proto::SubmitTransactionsReply
        = chain.submit_transactions(proto::SubmitTransactionsRequest {
            transactions: transactions.iter().map(|one| encoded(one).transaction).collect(),
        });
    /// What a transaction would do on the current state.
    dry_run(transaction: &Transaction) -> proto::Forecast = chain.dry_run(encoded(transaction));
    /// An executed transaction.
    transaction(id: &Hash) -> proto::ExecutedTransaction
        = chain.get_transaction(GetTransactionRequest { id: id.to_string(), wait_until_height: None });
    /// Waits until a transaction is executed; fails if it is not executed up to `until_height`.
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
    /// Who governs, the guardian, safe mode, and the proposals of holders.
    governance() -> proto::Governance = chain.get_governance(proto::GetGovernanceRequest {});
    /// One proposal: its calls, its votes, and what it would change.
    proposal(number: u32) -> proto::Proposal = chain.get_proposal(proto::GetProposalRequest { number });
    /// The neurons of a subnet.
    metagraph(netuid: u16) -> proto::Metagraph
        = chain.get_metagraph(proto::GetMetagraphRequest { netuid: netuid.into() });
    /// The weights in a mechanism of a subnet (0 is the first): those of one validator, or all.
    weights(netuid: u16, mechanism: u8, uid: Option<u16>) -> proto::Weights
        = chain.get_weights(proto::GetWeightsRequest {
            netuid: netuid.into(),
            mechanism: mechanism.into(),
            uid: uid.map(u32::from),
        });
    /// The hidden weight commits in a mechanism of a subnet (0 is the first): those of one hotkey, or all.
    commits(netuid: u16, mechanism: u8, hotkey: Option<&AccountId>) -> proto::Commits
        = chain.get_commits(proto::GetCommitsRequest {
            netuid: netuid.into(),
            mechanism: mechanism.into(),
            hotkey: hotkey.map(ToString::to_string),
        });
    /// The locks of a subnet, and the conviction that they give.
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
    /// Mines blocks, and reports the progress. The last report is marked as done. The node repeats the weights of
    /// the `validators`, given as addresses, so that they stay active.
    mine(until: Until, validators: &[String]) -> Streaming<proto::Mined>
        = development.mine(proto::MineRequest { until: Some(until), validators: validators.to_vec() });
    /// Saves the current state as a checkpoint. With `replace` it may replace one of the same name.
    checkpoint(name: &str, replace: bool) -> proto::Checkpoint
        = development.make_checkpoint(proto::MakeCheckpointRequest { name: name.to_owned(), replace });
}

impl Client {
    /// Connects to a node of this computer without a token, at `host:port` or `http://host:port`. See [`Access`] for
    /// others.
    pub async fn connect(address: &str) -> Result<Client, ApiError> {
        Access::default().connect(address).await
    }

    /// A client whose questions about accounts, subnets and parameters mean the state after a block.
    pub fn at(&self, height: u64) -> Client {
        Client { height: Some(height), ..self.clone() }
    }

    fn request<T>(&self, message: T) -> tonic::Request<T> {
        let mut request = tonic::Request::new(message);
        if let Some(height) = self.height {
            request.metadata_mut().insert(HEIGHT_HEADER, height.into());
        }
        request
    }

    fn chain(&self) -> ChainClient<Connection> {
        ChainClient::new(self.connection.clone()).max_decoding_message_size(MAX_ANSWER_BYTES)
    }

    fn development(&self) -> DevelopmentClient<Connection> {
        DevelopmentClient::new(self.connection.clone())
    }

    fn link_service(&self) -> LinksClient<Connection> {
        LinksClient::new(self.connection.clone())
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
        let (committed, receipts) = (decoded(&raw.block)?, decoded(&raw.receipts)?);
        Ok(RawBlock { committed, receipts, events: decoded(&raw.events)? })
    }

    /// The first block that the node keeps, and from there up to block `last` the events with these numbers, each with
    /// its height.
    pub async fn past_events(&self, last: u64, numbers: &[u8]) -> Result<(u64, Vec<(u64, Event)>), ApiError> {
        let (mut last_height, mut events) = (last, Vec::new());
        while last_height > 0 {
            let request = proto::ListRawEventsRequest { last_height, numbers: numbers.to_vec() };
            let page = self.chain().list_raw_events(request).await?.into_inner();
            if page.first_height > last_height {
                break;
            }
            events.extend(decoded::<Vec<(u64, Event)>>(&page.events)?);
            last_height = page.first_height.saturating_sub(1);
        }
        events.reverse();
        Ok((last_height.saturating_add(1), events))
    }

    /// The checkpoints of the node, by name.
    pub async fn checkpoints(&self) -> Result<Vec<proto::Checkpoint>, ApiError> {
        let answer = self.development().list_checkpoints(proto::ListCheckpointsRequest {}).await?;
        Ok(answer.into_inner().checkpoints)
    }

    /// Reverts the node to a checkpoint; the node restarts afterwards.
    pub async fn revert(&self, request: proto::RevertRequest) -> Result<(), ApiError> {
        self.development().revert(request).await?;
        Ok(())
    }

    /// The link faults of a node of a development network.
    pub async fn links(&self) -> Result<NodeFaults, ApiError> {
        links::from_proto(self.link_service().get_links(proto::GetLinksRequest {}).await?.get_ref())
    }

    /// Replaces the link faults of a node. They are in force when this returns.
    pub async fn set_links(&self, link_faults: &NodeFaults) -> Result<(), ApiError> {
        self.link_service().set_links(links::to_proto(link_faults)).await?;
        Ok(())
    }

    /// A signer of transactions for this node.
    pub fn signer(&self, key: impl Into<SigningKey>) -> Signer {
        Signer::new(self.clone(), key.into())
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
    /// All events, those of the block itself first.
    pub events: Vec<Event>,
}

fn decoded<T: borsh::BorshDeserialize>(bytes: &[u8]) -> Result<T, ApiError> {
    T::try_from_slice(bytes)
        .map_err(|error| other_version(&format!("the node's answer cannot be decoded: {error}")))
}

fn other_version(sentence: &str) -> ApiError {
    ApiError::new(Code::Unknown, "OtherVersion", sentence, "Use the same version of taonet as the node.")
}

fn encoded(transaction: &Transaction) -> proto::SubmitTransactionRequest {
    // Writing into a vector cannot fail.
    proto::SubmitTransactionRequest { transaction: borsh::to_vec(transaction).unwrap_or_default() }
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
