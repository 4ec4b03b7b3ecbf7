//! All limits and timeouts of the peer-to-peer layer.
//!
//! Rules:
//! 1. Every queue, list and buffer that a peer can fill has a named limit here, and each limit's comment gives the
//!    reason for it.
//! 2. Times and sizes are chosen for 2 to 64 nodes on one computer. They are not part of consensus, so nodes may use
//!    different values.
//!
//! Some limits are also checked on receipt, and a peer that exceeds them commits a violation. These include
//! `GOSSIP_BYTES`, `BATCH_TRANSACTIONS`, `CONTROL_FRAMES` and `REACH_NODES`. A node that sends more than its peers
//! allow is eventually banned by them.

use std::time::Duration;
use taonet_chain::authority::MAX_AUTHORITIES;
use taonet_consensus::MAX_MESSAGE_BYTES;

/// The resources that peers may use.
#[derive(Clone, Copy, Debug)]
pub struct Limits {
    /// The maximum number of incoming connections. Connections of authorities are always accepted and do not count.
    pub connections: u32,
    /// If the resident memory of this process exceeds this many bytes, only authorities may connect.
    pub memory_bytes: usize,
    /// The total rate at which the node reads from incoming connections. Connections of authorities do not count.
    pub bytes_per_second: u32,
    /// How long a peer may take to read one message. After this time its connection is closed.
    pub unread_time: Duration,
    /// How many valid but useless messages one peer may send in a burst. After a burst, the peer may send a quarter of
    /// this number per second. Exceeding the limit counts as a violation, and repeated violations lead to a ban.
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

/// The number of bytes that the node reads from one *stranger* before the next stranger gets a turn. This is enough for
/// a few hundred votes or transactions. A stranger is a peer that dialed this node and is not an authority.
pub(crate) const TURN_BYTES: usize = 64 * 1024;

/// Strangers may send a burst of `bytes_per_second * BURST_TIME` bytes. At the default rate, this is enough for a few
/// of the longest messages.
pub(crate) const BURST_TIME: Duration = Duration::from_millis(250);

/// How often the memory of the process is measured while strangers are connected.
pub(crate) const MEMORY_CHECK: Duration = Duration::from_millis(100);

/// How long a connection may take to close. Until it is closed, the messages for the peer stay in memory.
pub(crate) const CLOSE_TIME: Duration = Duration::from_millis(500);

/// The capacity of the command queue to the swarm loop. The sender waits while the queue is full.
pub(crate) const COMMAND_QUEUE: usize = 1024;

/// The maximum length of a message that is sent by gossip. Gossip copies each message for every peer, so a longer
/// message is only announced, and peers then fetch it directly.
pub(crate) const GOSSIP_BYTES: usize = 256 * 1024;

/// The maximum number of transactions in one gossip message. A batch is forwarded only after all its transactions are
/// checked, and checking this many takes a few milliseconds.
pub(crate) const BATCH_TRANSACTIONS: usize = 64;

/// A batch is sent as soon as it has this many bytes. The last transaction may exceed this limit, but the batch always
/// stays far below [`GOSSIP_BYTES`].
pub(crate) const BATCH_BYTES: usize = 16 * 1024;

/// The maximum length of a gossip frame: the longest message, its envelope, and a margin. The margin is needed because
/// gossip applies this limit to its whole read buffer, which may already hold 8 KiB of the next frame.
pub(crate) const GOSSIP_FRAME_BYTES: usize = GOSSIP_BYTES + 16 * 1024;

/// The longest gossip frame without a message. This is enough for the subscriptions to both topics.
pub(crate) const GOSSIP_CONTROL_BYTES: usize = 256;

/// The maximum number of control frames on one connection in a [`CONTROL_PERIOD`]. A control frame is either a gossip
/// frame without a message or a message of the identify protocol. An honest peer sends about ten when it connects, and
/// then a few per minute.
pub(crate) const CONTROL_FRAMES: u32 = 24;

/// The count of control frames is reset after this time.
pub(crate) const CONTROL_PERIOD: Duration = Duration::from_secs(10);

/// The longest frame of a direct request or response: the longest message and its tag.
pub(crate) const DIRECT_FRAME_BYTES: usize = MAX_MESSAGE_BYTES + 64;

/// The maximum number of direct requests in progress per connection, in both directions together. Each may hold a whole
/// frame in memory.
pub(crate) const DIRECT_STREAMS: usize = 16;

/// The timeout of a direct request.
pub(crate) const DIRECT_TIMEOUT: Duration = Duration::from_secs(10);

/// The maximum number of direct messages that are queued for one peer. Without a limit, a peer that stops reading could
/// exhaust this node's memory.
pub(crate) const DIRECT_WAITING: usize = 256;

/// A status is not sent to a peer that has not acknowledged this many direct messages. An overloaded peer thus gets
/// statuses only as fast as it handles them.
pub(crate) const STATUS_BACKLOG: usize = 2;

/// The same limit for the repeated messages that help a node that was away: questions, settings and transactions.
pub(crate) const HEALING_BACKLOG: usize = 6;

/// The maximum total length of the direct messages that are queued for one peer.
pub(crate) const DIRECT_WAITING_BYTES: usize = 4 * MAX_MESSAGE_BYTES;

/// The maximum number of concurrent fetches of announced messages, counted over all peers except authorities. Fetches
/// from authorities do not count, so other peers cannot block proposals by announcing messages and never sending them.
pub(crate) const FETCHES: usize = 16;

/// The maximum number of concurrent fetches from one peer. It keeps a single peer from using up all [`FETCHES`].
pub(crate) const FETCHES_PER_PEER: usize = 4;

/// The maximum total length of the announced messages that are kept for peers to fetch. The oldest are dropped first.
pub(crate) const BODY_CACHE_BYTES: usize = 4 * MAX_MESSAGE_BYTES;

/// The timeout of a handshake. After the handshake, a peer has the same time to prove that it belongs to this network.
pub(crate) const HANDSHAKE_TIME: Duration = Duration::from_secs(5);

/// The kernel closes a connection whose data the other host has not accepted for this long. That host's kernel accepts
/// data even while the node is busy or paused, until its buffer is full. The time allows about five retransmissions.
#[cfg(target_os = "linux")]
pub(crate) const UNACKNOWLEDGED_TIME: Duration = Duration::from_secs(12);

/// How often the kernel probes an idle connection, so that a vanished host is noticed without any messages too.
pub(crate) const KEEPALIVE: Duration = Duration::from_secs(3);

/// If two nodes dial each other at once, their connections are opened at most this far apart.
pub(crate) const SAME_DIAL_TIME: Duration = HANDSHAKE_TIME;

/// How long after its start the lookup of a host name may delay a dial. A waiting dial occupies one of the [`DIALS`].
pub(crate) const DNS_WAIT: Duration = Duration::from_millis(250);

/// The delay between the dials to the IP addresses of one host name. A dead address must not use up the timeout.
pub(crate) const NEXT_ADDRESS_DELAY: Duration = Duration::from_millis(200);

/// An address must fail for this long to be reported, because the nodes of a network do not start at the same moment.
pub(crate) const REPORT_AFTER: Duration = Duration::from_secs(3);

/// The maximum number of refusals that are remembered, so that the log has each only once. The oldest is dropped first.
pub(crate) const LOGGED_REFUSALS: usize = 256;

/// How long a refused peer stays connected. The delay gives the peer time to see for itself that the two nodes are on
/// different networks.
pub(crate) const REFUSAL_GRACE: Duration = Duration::from_millis(200);

/// The number of violations that ends the connection and starts a ban.
pub(crate) const VIOLATIONS: u32 = 8;

/// The default of [`Limits::useless`]. An honest peer forwards only what its own replica accepted, so few of its
/// messages are useless: late votes, and transactions for which this mempool is too full. A peer may send a quarter of
/// `USELESS_MESSAGES` per second indefinitely. That is about the transaction rate of a network that runs on two cores.
pub(crate) const USELESS_MESSAGES: u32 = 16_384;

/// If a peer announces a message but no longer has it, the failed fetch counts as this many useless messages. It is not
/// a violation, because a busy peer may have dropped the message before it was fetched. But there must be some penalty,
/// because false announcements are cheap and cause wasted requests.
pub(crate) const MISSING_BODY_COST: u32 = 64;

/// One violation is forgiven after this time without a new violation. The time is longer than [`DIRECT_TIMEOUT`];
/// otherwise a peer could let every fetch time out and never be banned.
pub(crate) const FORGIVE_AFTER: Duration = Duration::from_secs(60);

/// The maximum number of disconnected peers whose violations are remembered. The oldest are dropped first.
pub(crate) const FORMER_PEERS: usize = 1024;

/// The duration of a ban.
pub(crate) const BAN_TIME: Duration = Duration::from_secs(60);

/// The maximum number of remembered bans. The oldest are dropped first. The list needs a limit, because an attacker can
/// generate new keys for free.
pub(crate) const BANS: usize = 256;

/// The maximum number of addresses that the node stays connected to, whether configured, added or learned.
pub(crate) const DIAL_TARGETS: usize = 256;

/// The maximum number of learned addresses of nodes without a vote. Gossip needs far fewer peers.
pub(crate) const LEARNED_STRANGERS: usize = 16;

/// The maximum number of learned addresses. All authorities fit, because recovery needs direct links to them.
pub(crate) const LEARNED_ADDRESSES: usize = MAX_AUTHORITIES + LEARNED_STRANGERS;

/// After this many failed dials in a row, a learned address is stale.
pub(crate) const LEARNED_ATTEMPTS: u32 = 5;

/// The pause before a stale address that has once worked is dialed again.
pub(crate) const STALE_RETRY: Duration = Duration::from_secs(15);

/// How often a node with bootnodes looks for new peers. While it has few, it also does so after each new one.
pub(crate) const LOOKUP_INTERVAL: Duration = Duration::from_secs(60);

/// A Kademlia request counts as this many useless messages, which limits a peer to 256 requests per second.
pub(crate) const LOOKUP_COST: u32 = 16;

/// The maximum number of dials in progress. If many nodes on a slow computer all dialed each other at once, every
/// handshake would time out.
pub(crate) const DIALS: usize = 4;

/// After its peers have changed, a node waits this long before it announces them, so that one announcement covers many
/// changes.
pub(crate) const REACH_PAUSE: Duration = Duration::from_millis(500);

/// The maximum number of nodes in such an announcement: more than a node can be connected to by default.
pub(crate) const REACH_NODES: usize = 512;

/// The pause before the first retry of a dial. The pause doubles after each failure, up to [`LAST_RETRY`].
pub(crate) const FIRST_RETRY: Duration = Duration::from_millis(50);

/// The longest pause between attempts to reach a peer.
pub(crate) const LAST_RETRY: Duration = Duration::from_secs(2);

/// The pause before this node dials a peer that is banned, or belongs to another network.
pub(crate) const REFUSED_RETRY: Duration = Duration::from_secs(30);

/// The maximum number of incoming connections from one peer. It is above 1 because a peer may dial several addresses of
/// this node at once.
pub(crate) const CONNECTIONS_PER_PEER: usize = 4;

/// One IP address may use at most `Limits::connections / PART_PER_ADDRESS` incoming connections.
pub(crate) const PART_PER_ADDRESS: usize = 4;

/// The maximum number of incoming handshakes in progress. Each handshake costs a signature and some memory.
pub(crate) const HANDSHAKES: usize = 64;

/// The pause after a connection could not be accepted for lack of file descriptors or memory.
pub(crate) const ACCEPT_PAUSE: Duration = Duration::from_millis(100);

/// The maximum number of streams per TCP connection. The protocols here need about twenty.
pub(crate) const STREAMS: usize = 64;

/// The maximum number of gossip messages that are queued for one peer.
pub(crate) const GOSSIP_QUEUE: usize = 2048;

/// How long a gossip message may wait in the queue for a peer. An older message is dropped instead of sent. Lost votes
/// are sent again later, when the peer's `Status` message shows that it lacks them.
pub(crate) const GOSSIP_WAIT: Duration = Duration::from_secs(5);

/// The interval of gossip's heartbeats.
pub(crate) const HEARTBEAT: Duration = Duration::from_millis(500);

/// The delay before the first heartbeat of gossip. It is short, so that a new node finds its peers soon.
pub(crate) const FIRST_HEARTBEAT: Duration = Duration::from_millis(100);

/// The number of heartbeats for which gossip keeps a message. If validating the message takes longer, the message is
/// not forwarded.
pub(crate) const HISTORY: usize = 10;

/// How long gossip remembers the id of a message, to recognize duplicates.
///
/// This time must exceed the longest possible delay of a message. A node keeps a message for [`HISTORY`] heartbeats and
/// then queues it for up to [`GOSSIP_WAIT`], ten seconds in all. A direct fetch takes up to [`DIRECT_TIMEOUT`]. The
/// library's default of a minute would waste memory, because under load each second adds thousands of ids.
pub(crate) const DUPLICATES: Duration = Duration::from_secs(15);

/// The timeout of idle connections. It is one year, so in practice idle connections are never closed.
pub(crate) const IDLE_TIME: Duration = Duration::from_secs(365 * 24 * 3600);
