//! The Substrate endpoint: JSON-RPC over WebSocket, for the official SDK, `btcli` and other tools of the public
//! network.
//!
//! Rules:
//! 1. Tools learn everything from the [`metadata`]: the calls that they can sign ([`taonet_chain::extrinsic`]), the
//!    [`storage`] that they can read, the runtime [`apis`], and the [`events`]. Names are the public network's.
//! 2. Tools read the chain's own state, after any of the recent blocks. A block is final when it is decided.
//! 3. Every resource that a client can use is limited: connections, messages, subscriptions, and the time that it may
//!    take to read an answer. Reads share the limits of the gRPC API ([`crate::rpc`]).
//!
//! The client side is [`fork`]: it reads a subnet from the Substrate endpoint of taonet or of the public network.
//!
//! Deviation: a transaction in this network's own format is shown as the extrinsic `System.remark` with its bytes.

mod apis;
mod blocks;
mod events;
mod fork;
mod metadata;
mod methods;
mod server;
mod shield;
mod storage;

use crate::{
    json_rpc,
    rpc::{Context, Guard, History, StateReader},
};
use events::EventRecord;
use std::sync::Arc;
use taonet_chain::{Hash, state::StateRead};

pub use fork::fork_subnet;
pub(crate) use server::serve;

/// The parts of the node that the endpoint uses.
pub(crate) struct Endpoint {
    pub(crate) context: Arc<Context>,
    pub(crate) reader: Arc<StateReader>,
    pub(crate) history: Arc<History>,
    pub(crate) guard: Guard,
}

/// The state after a block.
struct BlockState<'a> {
    state: &'a dyn StateRead,
    /// The height of the block.
    height: u64,
    /// Its hash; for height 0 the genesis hash.
    hash: Hash,
    /// Its time, in milliseconds since the Unix epoch.
    timestamp_ms: u64,
    /// The minimum time between two blocks, in milliseconds.
    slot_ms: u64,
    /// Reads the events of the block, which are not in the state.
    events: &'a dyn Fn() -> Vec<EventRecord>,
}
