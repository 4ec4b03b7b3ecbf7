//! The Substrate endpoint: JSON-RPC over WebSocket and HTTP, for the official SDK, `btcli` and Bittensor's other
//! tools. As on subtensor's nodes, the same port also serves Ethereum's methods.
//!
//! Rules:
//! 1. The endpoint handles connections, blocks and subscriptions. A [`Runtime`] translates the state into subtensor's
//!    form. The crate `taonet-runtime` implements it.
//! 2. Tools can read the chain's own state as of any recent block. A block is final when it is decided.
//! 3. Every resource that a client can use is limited: connections, messages, subscriptions, and the time that the
//!    client may take to read an answer. The endpoint and the gRPC API share the same limits on reads.
//!
//! A request passes through these modules, most of which add methods to `Endpoint`:
//! - `server` accepts HTTP requests and WebSockets, and `session` reads their messages and sends the answers.
//! - `params` finds the method and its parameters.
//! - `subscriptions` or `methods` answers it, with the help of `author`, `state`, `subtensor` and `blocks`.
//! - `faults` changes the answers at the port of a neuron with injected faults.
//!
//! `client`, `reader` and `pace` are the other side: a client with which a fork reads another node's endpoint.

mod author;
mod blocks;
mod client;
mod errors;
mod faults;
mod finality;
mod listings;
mod methods;
mod nonces;
mod pace;
mod params;
mod parents;
mod reader;
mod server;
mod session;
mod shield;
mod state;
mod subscriptions;
mod subtensor;
#[cfg(test)]
mod tests;

use crate::{
    endpoints::{ethereum, json_rpc::hex_text},
    operations::neuron_links::NeuronLink,
    rpc::{Context, Shared, StateReader},
    store::Results,
};
use std::{net::SocketAddr, sync::Arc};
use taonet_api::{
    api_error::ApiError,
    connections::{ConnectionLimiter, Limits},
};
use taonet_chain::{
    Hash, Transaction,
    state::{StateRead, movements::Movement},
};
use taonet_p2p::Address;

pub use crate::rpc::arguments;

pub use reader::{Progress, Reader};
pub(crate) use server::serve;
pub use shield::public_key;

/// What the endpoint needs besides the settings in `node.toml`.
#[derive(Clone)]
pub struct Options {
    pub(crate) runtime: &'static dyn Runtime,
    /// Addresses besides the one in `node.toml`.
    pub(crate) addresses: Vec<SocketAddr>,
    /// Whether pages of all sites may use the endpoint, under any host name.
    pub(crate) allows_all_origins: bool,
    pub(crate) connections_per_address: usize,
}

impl Options {
    /// The defaults.
    pub fn new(runtime: &'static dyn Runtime) -> Options {
        let connections_per_address = server::LIMITS.connections_per_address;
        Options { runtime, addresses: Vec::new(), allows_all_origins: false, connections_per_address }
    }
}

/// The parts of the node that the endpoint uses.
#[derive(Clone)]
pub(crate) struct Endpoint {
    runtime: &'static dyn Runtime,
    context: Arc<Context>,
    reader: Arc<StateReader>,
    ethereum: Arc<ethereum::Endpoint>,
    /// The addresses on which the node listens for peers.
    listening: Vec<Address>,
    limiter: Arc<ConnectionLimiter>,
    listings: Arc<listings::Listings>,
    parents: Arc<parents::DeletedParents>,
    /// The link of the neuron, if this endpoint serves one neuron's own port.
    neuron: Option<Arc<NeuronLink>>,
    /// Whether the neuron uses the path `/archive`, where no fault discards old states.
    is_archive: bool,
    /// The nonces that the client of this connection has read.
    nonces: Arc<nonces::NonceReads>,
}

impl Endpoint {
    pub(crate) fn new(
        Options { runtime, connections_per_address, .. }: Options,
        Shared { context, reader }: Shared,
        ethereum: Arc<ethereum::Endpoint>,
        listening: Vec<Address>,
    ) -> Endpoint {
        let limiter = ConnectionLimiter::new(Limits { connections_per_address, ..server::LIMITS });
        Endpoint {
            runtime,
            context,
            reader,
            ethereum,
            listening,
            limiter,
            listings: Arc::default(),
            parents: Arc::default(),
            neuron: None,
            is_archive: false,
            nonces: Arc::default(),
        }
    }
}

/// Computes the answers that need subtensor's types. All bytes are encoded as on mainnet.
pub trait Runtime: Sync {
    /// The metadata in this version; `None` if there is no such version. `slot_ms` is the time between blocks.
    fn metadata(&self, version: u32, slot_ms: u64) -> Option<Vec<u8>>;

    /// The metadata of the network that has this state.
    fn metadata_at(&self, at: &BlockState<'_>, version: u32) -> Option<Vec<u8>> {
        self.metadata(version, at.slot_ms)
    }

    /// Calls a method of a runtime API, such as `SubnetInfoRuntimeApi_get_metagraph`.
    fn call(&self, at: &BlockState<'_>, method: &str, arguments: &[u8]) -> Result<Vec<u8>, ApiError>;

    /// The value of a storage key; `None` if there is none.
    fn value(&self, at: &BlockState<'_>, key: &[u8]) -> Option<Vec<u8>>;

    /// The block after which to read a key, if its value is one of an earlier state.
    fn earlier_block(&self, _at: &BlockState<'_>, _key: &[u8]) -> Option<u64> {
        None
    }

    /// Refuses a storage key, or the start of one, whose value the network does not know.
    fn check_key(&self, _at: &BlockState<'_>, _key: &[u8]) -> Result<(), ApiError> {
        Ok(())
    }

    /// The value of `System.Events`, given the state before the block and the block's movements of TAO. The
    /// endpoint asks [`Runtime::value`] instead if this is `None`.
    fn events(
        &self,
        _at: &BlockState<'_>,
        _before: &dyn StateRead,
        _movements: &[Movement],
    ) -> Option<Vec<u8>> {
        None
    }

    /// The first `limit` storage keys that begin with `prefix` and are above `after`, ascending.
    fn keys(&self, at: &BlockState<'_>, prefix: &[u8], after: Option<&[u8]>, limit: usize) -> Vec<Vec<u8>>;
}

/// The state after a block.
pub struct BlockState<'a> {
    /// The chain's own state.
    pub state: &'a dyn StateRead,
    /// The height of the block.
    pub height: u64,
    /// The hash of the block; for height 0 the genesis hash.
    pub hash: Hash,
    /// The time of the block, in milliseconds since the Unix epoch.
    pub timestamp_ms: u64,
    /// The minimum time between two blocks, in milliseconds.
    pub slot_ms: u64,
    /// Reads the transactions of the block and their results, which are not in the state. The genesis has neither.
    pub executed: &'a dyn Fn() -> Option<(Vec<Transaction>, Results)>,
}

impl BlockState<'_> {
    /// The height of the next block.
    pub fn next_height(&self) -> u64 {
        self.height.saturating_add(1)
    }
}
