//! The configuration of a network, and all its limits.
//!
//! Rules:
//! 1. Everything that an outsider can fill has a named limit here, with its reason.
//! 2. Times and sizes are chosen for 2 to 32 nodes on one computer. They are local, so nodes may differ in them.

use crate::{Address, NodeFaults};
use std::time::Duration;
use taonet_chain::Keypair;
use taonet_consensus::MAX_MESSAGE_BYTES;

/// The configuration for [`spawn`](crate::spawn).
#[derive(Clone, Debug)]
pub struct Config {
    /// The key of this node. Its account is the id of the node on the network.
    pub key: Keypair,
    /// The network of this node. Peers of other networks are refused.
    pub network: taonet_chain::Network,
    /// The addresses to listen on, usually one. Port 0 takes any free port.
    pub listen: Vec<Address>,
    /// Peers to stay connected to. They are dialed again, with growing pauses, whenever they disconnect.
    pub peers: Vec<Address>,
    /// The limits for peers.
    pub limits: Limits,
    /// Link faults from the first connection on; none by default.
    pub link_faults: NodeFaults,
}

/// The resources that peers may use.
#[derive(Clone, Copy, Debug)]
pub struct Limits {
    /// Incoming connections. Those of authorities are always accepted, and not counted.
    pub connections: u32,
    /// Resident memory of this process in bytes, above which only authorities are accepted.
    pub memory_bytes: usize,
    /// What is read from all incoming connections together, except those of authorities.
    pub bytes_per_second: u32,
    /// How long a peer may take to read one message. Then its connection is closed.
    pub unread_time: Duration,
    /// Valid but useless messages that one peer may send at once. A quarter of this number is forgiven per second.
    /// Exceeding it is a violation.
    pub useless: u32,
}

impl Default for Limits {
    fn default() -> Limits {
        Limits {
            connections: 128,
            memory_bytes: 1 << 30,
            bytes_per_second: STRANGER_BYTES,
            unread_time: DIRECT_TIMEOUT,
            useless: USELESS_MESSAGES,
        }
    }
}

/// The default of [`Limits::bytes_per_second`]: twice the rate at which a peer serves blocks.
const STRANGER_BYTES: u32 = 16 << 20;

/// What is read from a stranger before the others get their turn: some hundred votes or transactions.
pub(crate) const TURN_BYTES: usize = 64 * 1024;

/// Strangers may send the bytes of this time at once: a few of the longest messages.
pub(crate) const BURST_TIME: Duration = Duration::from_millis(250);

/// How often the memory of the process is measured while strangers are connected.
pub(crate) const MEMORY_CHECK: Duration = Duration::from_millis(100);

/// How long a connection may take to close. Until then, everything that waits for the peer is kept.
pub(crate) const CLOSE_TIME: Duration = Duration::from_millis(500);

/// Commands that wait for the swarm loop. The sender waits while the queue is full.
pub(crate) const COMMAND_QUEUE: usize = 1024;

/// The longest message inside gossip. A longer one is announced and fetched, because gossip copies its bytes for every
/// peer.
pub(crate) const GOSSIP_BYTES: usize = 256 * 1024;

/// The most transactions in one gossip message. None is forwarded before all are checked, which takes a few
/// milliseconds.
pub(crate) const BATCH_TRANSACTIONS: usize = 64;

/// The length at which a batch stops growing. With one more transaction it is still far below [`GOSSIP_BYTES`].
pub(crate) const BATCH_BYTES: usize = 16 * 1024;

/// The longest gossip frame: the longest message with its envelope. Gossip applies this limit to its read buffer, which
/// can also hold 8 KiB of the next frame.
pub(crate) const GOSSIP_FRAME_BYTES: usize = GOSSIP_BYTES + 16 * 1024;

/// The longest gossip frame without a message: the subscriptions to both topics.
pub(crate) const GOSSIP_CONTROL_BYTES: usize = 256;

/// Gossip frames without a message, and messages of identify, on one connection in a [`CONTROL_PERIOD`]. An honest peer
/// sends about ten when it connects, and then a few in a minute.
pub(crate) const CONTROL_FRAMES: u32 = 24;

/// The time after which these frames are counted from zero again.
pub(crate) const CONTROL_PERIOD: Duration = Duration::from_secs(10);

/// The longest frame of a direct request or response: the longest message and its tag.
pub(crate) const DIRECT_FRAME_BYTES: usize = MAX_MESSAGE_BYTES + 64;

/// Direct requests in progress per connection, in both directions together. Each may hold a whole frame in memory.
pub(crate) const DIRECT_STREAMS: usize = 16;

/// The timeout of a direct request.
pub(crate) const DIRECT_TIMEOUT: Duration = Duration::from_secs(10);

/// Direct messages that wait for one peer, so that a peer that does not read them cannot fill memory.
pub(crate) const DIRECT_WAITING: usize = 256;

/// Bytes of direct messages that wait for one peer.
pub(crate) const DIRECT_WAITING_BYTES: usize = 4 * MAX_MESSAGE_BYTES;

/// Announced bodies that are being fetched from all peers except authorities: each may be as long as a message. Some
/// fetches are reserved for authorities, so that peers cannot block their proposals by announcing bodies and not
/// sending them.
pub(crate) const FETCHES: usize = 16;

/// Concurrent fetches of announced bodies from one peer, so that it cannot use up the total.
pub(crate) const FETCHES_PER_PEER: usize = 4;

/// Bytes of announced bodies that are kept for other peers; the oldest are dropped first.
pub(crate) const BODY_CACHE_BYTES: usize = 4 * MAX_MESSAGE_BYTES;

/// The timeout of a handshake. After it, a peer has the same time to prove that it belongs to this network.
pub(crate) const HANDSHAKE_TIME: Duration = Duration::from_secs(5);

/// How long a refused peer stays connected, so that it learns the reason as well.
pub(crate) const REFUSAL_GRACE: Duration = Duration::from_millis(200);

/// The number of violations that ends the connection and starts a ban.
pub(crate) const VIOLATIONS: u32 = 8;

/// The default of [`Limits::useless`]. An honest peer forwards only what its own replica accepted, so few of its
/// messages are useless: late votes, and transactions for which this mempool is too full. A quarter of this number per
/// second is about as many transactions as a network on two cores sustains.
pub(crate) const USELESS_MESSAGES: u32 = 16_384;

/// An announcement whose body is gone counts as this many useless messages. A busy peer may have dropped the body
/// before it was fetched; but announcing a body that never existed is cheap, and makes other nodes request it for
/// nothing.
pub(crate) const MISSING_BODY_COST: u32 = 64;

/// The time without a violation after which one is forgiven. It is longer than [`DIRECT_TIMEOUT`]; otherwise a peer
/// could let every fetch time out.
pub(crate) const FORGIVE_AFTER: Duration = Duration::from_secs(60);

/// Disconnected peers whose violations are remembered; the oldest are dropped first.
pub(crate) const FORMER_PEERS: usize = 1024;

/// The duration of a ban.
pub(crate) const BAN_TIME: Duration = Duration::from_secs(60);

/// Bans that are remembered; the oldest are dropped first. New keys are free, so this list must not grow.
pub(crate) const BANS: usize = 256;

/// Addresses that are kept connected, from the configuration and from commands together.
pub(crate) const DIAL_TARGETS: usize = 256;

/// The pause before the first new attempt to reach a peer. It doubles up to [`LAST_RETRY`].
pub(crate) const FIRST_RETRY: Duration = Duration::from_millis(50);

/// The longest pause between attempts to reach a peer.
pub(crate) const LAST_RETRY: Duration = Duration::from_secs(2);

/// The pause after a peer was refused or banned.
pub(crate) const REFUSED_RETRY: Duration = Duration::from_secs(30);

/// Connections to one peer: both sides may dial at once, at more than one address.
pub(crate) const CONNECTIONS_PER_PEER: usize = 4;

/// The limit for one IP address is that of all incoming connections divided by this.
pub(crate) const PART_PER_ADDRESS: usize = 4;

/// Incoming connections whose handshake is in progress: each costs a signature and some memory.
pub(crate) const HANDSHAKES: usize = 64;

/// The pause after a connection could not be accepted because file descriptors or memory were missing.
pub(crate) const ACCEPT_PAUSE: Duration = Duration::from_millis(100);

/// Streams per TCP connection. The protocols here need about twenty.
pub(crate) const STREAMS: usize = 64;

/// Gossip messages that wait for one peer. Those older than [`GOSSIP_WAIT`] are dropped when their turn comes.
pub(crate) const GOSSIP_QUEUE: usize = 2048;

/// How long a gossip message may wait. `Status` messages repair the loss.
pub(crate) const GOSSIP_WAIT: Duration = Duration::from_secs(5);

/// The interval of gossip's heartbeats.
pub(crate) const HEARTBEAT: Duration = Duration::from_millis(500);

/// The first heartbeat of gossip, so that a new node finds its peers soon.
pub(crate) const FIRST_HEARTBEAT: Duration = Duration::from_millis(100);

/// Heartbeats for which gossip keeps a message. A later verdict forwards nothing.
pub(crate) const HISTORY: usize = 10;

/// How long gossip recognizes a duplicate. This is longer than a message can travel: it is kept for [`HISTORY`]
/// heartbeats and waits [`GOSSIP_WAIT`] in a queue, ten seconds together; a direct fetch takes [`DIRECT_TIMEOUT`].
/// Under load each additional second keeps thousands of ids; the default of the library is a minute.
pub(crate) const DUPLICATES: Duration = Duration::from_secs(15);

/// Connections are never closed for being idle.
pub(crate) const IDLE_TIME: Duration = Duration::from_secs(365 * 24 * 3600);
