//! Carries consensus messages, blocks and transactions between nodes over libp2p.
//!
//! A single task, the *swarm loop*, owns the libp2p swarm. The node sends [`Command`]s to this task and receives
//! [`Event`]s from it:
//!
//! ```text
//!            commands (one bounded queue)
//!   node ─────────────────────────────────▶ swarm loop ──▶ gossip      agreement topic, transactions topic
//!    ▲                                        │   ▲        direct      messages to one peer, long bodies
//!    └── agreement ─ sync ─ transactions ─────┘   │        identify    which network a peer is on
//!          events (three bounded lanes)           └──────────────────── TCP
//! ```
//!
//! Rules:
//! 1. **One network.** Every protocol name contains the genesis hash. A peer of another network is refused with a
//!    reason. There is no local discovery (mDNS), because two networks on one computer must never connect. When a
//!    development network is reverted, its messages name their branch (`branch.rs`).
//! 2. **Broadcasts** travel by anonymous gossip. A node forwards a message only after its replica (the consensus state
//!    machine) has validated it. A message above 256 KiB is only announced. Each node fetches the message (the *body*)
//!    from the announcing peer, so a body crosses each connection at most once. The node forwards the announcement
//!    after its replica has accepted the body. A vote is forwarded only if a peer may lack it (`reach.rs`).
//! 3. **Direct messages** are requests with an empty response.
//! 4. Gossip and direct messages can be lost. Replicas exchange `Status` messages to find out which messages a peer has
//!    missed, and then resend those messages.
//! 5. **Votes before transactions.** Votes and transactions have separate topics, and separate lanes in the event queue
//!    (`Events`).
//! 6. **Peers are not trusted.** All frames, queues and lists are bounded; see `config.rs`. Only `codec.rs` decodes
//!    bytes. Repeated protocol violations lead to a ban. Every wait for a peer has a timeout. Authorities can connect
//!    even when other peers have used up the connection limits.
//! 7. **Link faults** are simulated in the transport, below these protocols. A link can be cut, muted in one direction,
//!    delayed or made lossy while the node runs ([`FaultControl`]).
//! 8. **Discovery** is off unless a node has bootnodes (`discovery.rs`).
//!
//! Reading order: `network.rs` (the start), `swarm_loop.rs` (the loop, commands and connections), `messages.rs`, and
//! then the modules that these files use.

mod address;
mod admission;
mod batch;
mod branch;
mod codec;
mod config;
mod connections;
mod dial_error;
mod dialer;
mod discovery;
mod failures;
mod faults;
mod gossip;
mod identity;
mod kademlia;
mod messages;
mod metrics;
mod network;
mod peers;
mod queue;
mod reach;
mod reports;
mod resolver;
mod shaped_stream;
mod swarm_loop;
mod tcp;
mod transport;
mod version;

// A dependency only for its features; the workspace's Cargo.toml says why.
use either as _;

pub use address::Address;
pub use config::Limits;
pub use discovery::Discovery;
pub use failures::DialFailure;
pub use faults::{FaultControl, MAX_LOSS_PPM, NodeFaults, check_link};
pub use network::{Config, Extras, Network, spawn, spawn_with};
pub use queue::{Event, Events, GossipId};
pub use reports::Reports;
pub use swarm_loop::Command;
pub use version::Version;

// A node shapes the connections of neurons in the same way.
pub use {
    faults::Delays,
    shaped_stream::{PIECE_BYTES, PIPE_BYTES},
};

// A host that is not yet a node reaches its peers in the same way.
pub use {
    dial_error::Cause,
    resolver::{LOOKUP_TIME, Resolver},
    tcp::connect,
};

/// Why a network cannot start, an address is invalid, or a connection is refused.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
#[allow(missing_docs)]
pub enum Error {
    /// Another process listens on the address.
    #[error("{address} is in use by another process; stop that process or choose another port")]
    PortTaken { address: String },
    /// Listening failed for another reason.
    #[error("failed to listen on {address}: {reason}")]
    Listen { address: String, reason: String },
    /// An invalid address.
    #[error("invalid address {text:?} ({reason}); use 127.0.0.1:4000 or /ip4/127.0.0.1/tcp/4000")]
    Address { text: String, reason: String },
    /// The key of the node is unusable.
    #[error("the node key is not an ed25519 key: {0}")]
    Key(String),
    /// A link fault exceeds its limit.
    #[error("invalid link: {0}")]
    LinkFaults(String),
    /// The libp2p protocols cannot be set up.
    #[error("failed to set up networking: {0}")]
    Setup(String),
    #[error("too many connections from this peer")]
    TooManyOfPeer,
    #[error("too many connections")]
    TooManyConnections,
    #[error("too many connections from this address")]
    TooManyOfAddress,
    #[error("this process is using too much memory")]
    TooMuchMemory,
}

#[cfg(test)]
mod tests;
