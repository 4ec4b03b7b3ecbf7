//! Carries the replica's messages between nodes over libp2p.
//!
//! The node sends a [`Command`] and receives an [`Event`]. One task between them owns the libp2p swarm:
//!
//! ```text
//!            commands (bounded, always taken)
//!   node ─────────────────────────────────▶ swarm loop ──▶ gossip      agreement topic, transactions topic
//!    ▲                                        │   ▲        direct      messages to one peer, long bodies
//!    └── agreement ─ sync ─ transactions ─────┘   │        identify    the network of a peer
//!          events (three bounded lanes)           └──────────────────── TCP
//! ```
//!
//! Rules:
//! 1. **One network.** Genesis hash and branch are part of every protocol name. A peer of another network is refused
//!    with a reason. There is no local discovery (mDNS), because two networks on one computer must never connect.
//! 2. **Broadcasts** travel by anonymous gossip. Nothing is forwarded before the verdict of the replica. A message
//!    above 256 KiB is only announced. Each peer fetches it from the peer that announced it, and announces it again
//!    after it was accepted. So a body crosses each connection once.
//! 3. **Direct messages** are requests with an empty response.
//! 4. Gossip and direct messages can be lost. The `Status` messages of the replica repair this.
//! 5. **Votes before transactions.** They have separate topics, and separate lanes in the event queue ([`Events`]).
//! 6. **Peers are not trusted.** All frames, queues and lists have the limits of `config.rs`. Only `codec.rs` decodes
//!    bytes. Violations are counted and lead to a ban. Everything that waits for a peer has a timeout, and authorities
//!    have reserved places.
//! 7. **Link faults** work below all of this: a link can be cut, mute, slow or lossy while the node runs
//!    ([`FaultControl`]).
//!
//! Reading order: `network.rs` (the interface), `swarm_loop.rs` (the loop, commands and connections),
//! `messages.rs`, and then the parts that these use.

mod address;
mod admission;
mod batch;
mod behaviour;
mod codec;
mod config;
mod dialer;
mod faults;
mod gossip;
mod messages;
mod metrics;
mod network;
mod peers;
mod queue;
mod shaped_stream;
mod swarm_loop;
mod throttle;
mod transport;

pub use address::Address;
pub use config::{Config, Limits};
pub use faults::{FaultControl, LinkFaults, LinkStatus, MAX_DELAY, MAX_LOSS_PPM, NodeFaults};
pub use network::{Command, Error, Event, GossipId, Network, spawn};
pub use queue::Events;

#[cfg(test)]
#[path = "../../chain/tests/fuzz/engine.rs"]
mod fuzzing;
#[cfg(test)]
mod tests;
