//! The nodes of a simulated network: [`Options`] describes the nodes, `Node` is one node, and [`Disk`] is its store.
//!
//! A disk can fail at any write, and then loses operations that were not synced.
//!
//! Rules:
//! 1. A disk counts its writes, which are the calls of mutating [`Store`] methods. If the disk fails at write `n`, that
//!    write and all later writes are lost.
//! 2. A crash can also lose earlier operations that were not synced. The oldest unsynced operations survive, and the
//!    `CrashPoint` sets their number.
//! 3. A replica on a failed disk finishes its step as if nothing had happened; the simulation then drops that step's
//!    messages and crashes the node.
//!
//! A `Node` is mostly data, which `World` changes. `world.rs` starts nodes and steps their replicas, and checks
//! `Disk::has_failed` for rule 3. `world/faults.rs` wipes disks and restores backups. Its `surroundings` collects what
//! a replica knows besides its disk, from fields such as `peers`, `has_lost_blocks` and `last_signed`. A *branch*
//! begins when the network is reverted to an earlier block (see `world/reverts.rs`).

use super::{byzantine::MessageFilter, trace::LINES};
use std::{
    collections::BTreeSet,
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering::Relaxed},
    },
};
use taonet_chain::{
    AccountId, AuthoritySetChange, CommittedBlock, Head, Keypair, Outcome,
    genesis::{DevOptions, Genesis, Timing},
    state::{Changes, StateRead, chunks::Entry},
};
use taonet_consensus::{
    Chunk, Committed, Control, Link, LogPosition, MemoryStore, Misbehavior, Replica, Snapshot,
    SnapshotManifest, Store, Time, WalEntry, store::HISTORY,
};

/// The number of gossip messages that a node remembers. This is enough for a few heights.
const GOSSIP_MEMORY: usize = 2_048;

/// The nodes, links and genesis of a simulated network. Start with [`Options::calm`], then adjust the options with the
/// builder methods.
///
/// Nodes are numbered: first the authorities of the genesis, then observers, then duplicate-key nodes.
#[derive(Clone, Debug)]
pub struct Options {
    /// The genesis. The authority at index `n` must have the key whose URI is [`DevOptions::authority_uri`]`(n)`.
    pub genesis: Genesis,
    /// The number of nodes that are not authorities.
    pub observers: u16,
    /// The authorities that have a duplicate-key node: a second node that follows the protocol with the same key.
    pub twins: Vec<usize>,
    /// The settings of every link between two nodes.
    pub link: Link,
    /// Whether nodes forward the messages that they accept. Otherwise each node gets a message only from its
    /// author.
    pub gossip: bool,
    /// Nodes that start later, with [`World::start`](super::World::start).
    pub late: Vec<usize>,
    /// The number of blocks that each node keeps.
    pub history: u64,
    /// The number of trace lines that are kept.
    pub trace: usize,
}

impl Options {
    /// Authorities of equal power on a fast network, with the timing of a development network.
    pub fn calm(authorities: u16) -> Options {
        Options {
            genesis: Genesis::dev(DevOptions { authorities, ..DevOptions::default() }),
            observers: 0,
            twins: Vec::new(),
            link: Link::CALM,
            gossip: false,
            late: Vec::new(),
            history: HISTORY,
            trace: LINES,
        }
    }

    /// Sets the genesis.
    pub fn genesis(self, genesis: Genesis) -> Options {
        Options { genesis, ..self }
    }

    /// Sets the number of nodes that are not authorities.
    pub fn observers(self, observers: u16) -> Options {
        Options { observers, ..self }
    }

    /// Sets the latency, loss and other settings of every link.
    pub fn link(self, link: Link) -> Options {
        Options { link, ..self }
    }

    /// Sets whether nodes forward the messages that they accept.
    pub fn gossip(self, gossip: bool) -> Options {
        Options { gossip, ..self }
    }

    /// Sets the timing.
    pub fn timing(mut self, timing: Timing) -> Options {
        self.genesis.timing = timing;
        self
    }

    /// Sets the powers of the authorities, in their order.
    pub fn powers(mut self, powers: &[u64]) -> Options {
        for (authority, power) in self.genesis.authorities.iter_mut().zip(powers) {
            authority.power = *power;
        }
        self
    }

    /// Adds a second node with the key of this authority.
    pub fn twin(mut self, of: usize) -> Options {
        self.twins.push(of);
        self
    }

    /// Keeps this node down until [`World::start`](super::World::start) is called for it.
    pub fn late(mut self, node: usize) -> Options {
        self.late.push(node);
        self
    }

    /// Sets the number of blocks that each node keeps.
    pub fn history(self, history: u64) -> Options {
        Options { history, ..self }
    }

    /// The number of distinct keys, which is the number of nodes without the duplicate-key nodes.
    fn distinct_keys(&self) -> usize {
        self.genesis.authorities.len() + usize::from(self.observers)
    }

    /// The number of nodes.
    pub(super) fn nodes(&self) -> usize {
        self.distinct_keys() + self.twins.len()
    }
}

/// A node: its key, its clock, and its replica or store.
#[derive(Debug)]
pub(super) struct Node {
    pub(super) key: Keypair,
    pub(super) id: AccountId,
    pub(super) state: State,
    /// Whether the node's key is known to have signed nothing so far. The flag becomes false when the node starts for
    /// the first time, or when it loses its disk.
    pub(super) never_signed: bool,
    /// Whether the node has lost a disk with blocks.
    pub(super) has_lost_blocks: bool,
    /// What the node keeps outside its disk, in order to notice that the disk has gone back in time.
    pub(super) last_signed: Option<LogPosition>,
    /// An earlier state of the disk.
    pub(super) backup: Option<Backup>,
    /// The nodes that the operator has configured as its peers.
    pub(super) peers: Vec<usize>,
    /// The branch of the chain on the node's disk.
    pub(super) branch: u32,
    /// Whether the node has joined a shared network, and does not belong to its owner.
    pub(super) is_guest: bool,
    /// Whether the node watches for another one with its key.
    pub(super) has_secret_key: bool,
    /// The number of restarts. Timers from before a restart are not delivered.
    pub(super) restarts: u32,
    pub(super) crash_point: CrashPoint,
    /// How far the node's clock is ahead, in milliseconds; negative if it is behind.
    pub(super) skew_ms: i64,
    /// Changes the messages that the node sends. A node with a filter is Byzantine.
    pub(super) filter: Option<Box<dyn MessageFilter>>,
    /// Whether the node runs with the key of another node.
    pub(super) has_duplicate_key: bool,
    /// The errors with which the node refused client transactions, oldest first.
    pub(super) refused: Vec<taonet_consensus::Error>,
    /// The node's misbehavior, as reported by honest peers.
    pub(super) misbehavior: BTreeSet<Misbehavior>,
    /// The last block that the node committed.
    pub(super) last: Option<Arc<Committed>>,
    /// The IDs of the gossip messages that the node has sent or received.
    pub(super) seen: BTreeSet<u64>,
    /// The number of store operations that the node lost in its last crash.
    pub(super) lost: u64,
}

/// A copy of a node's disk.
#[derive(Clone, Debug)]
pub(super) struct Backup {
    pub(super) store: Box<MemoryStore>,
    pub(super) branch: u32,
}

/// Whether a node is running. A node that is down keeps only its store.
#[derive(Debug)]
pub(super) enum State {
    Up(Box<Replica<Disk>>),
    Down(Box<MemoryStore>),
    /// A placeholder while the node starts or stops.
    Changing,
}

impl Node {
    pub(super) fn new(index: usize, options: &Options, store: MemoryStore) -> Node {
        // A duplicate-key node takes the key of its original.
        let duplicate_of =
            index.checked_sub(options.distinct_keys()).and_then(|position| options.twins.get(position));
        let original = *duplicate_of.unwrap_or(&index);
        let key = if original < options.genesis.authorities.len() {
            key(&DevOptions::authority_uri(original as u16))
        } else {
            observer_key(original)
        };

        Node {
            id: key.account(),
            key,
            state: State::Down(Box::new(store)),
            never_signed: true,
            has_lost_blocks: false,
            last_signed: None,
            backup: None,
            peers: Vec::new(),
            branch: 0,
            is_guest: false,
            has_secret_key: false,
            restarts: 0,
            crash_point: CrashPoint::default(),
            skew_ms: 0,
            filter: None,
            has_duplicate_key: duplicate_of.is_some(),
            refused: Vec::new(),
            misbehavior: BTreeSet::new(),
            last: None,
            seen: BTreeSet::new(),
            lost: 0,
        }
    }

    /// Remembers a gossip message, and returns whether it is new. If the node already remembers [`GOSSIP_MEMORY`]
    /// messages, it forgets the oldest.
    pub(super) fn sees(&mut self, gossip: u64) -> bool {
        if self.seen.len() >= GOSSIP_MEMORY {
            self.seen.pop_first();
        }
        self.seen.insert(gossip)
    }

    /// The time on the node's clock when the simulation's time is `now`.
    pub(super) fn clock(&self, now: Time) -> Time {
        now.saturating_add_signed(self.skew_ms)
    }

    /// The simulation's time when the node's clock shows `at`.
    pub(super) fn real_time(&self, at: Time) -> Time {
        at.saturating_add_signed(self.skew_ms.saturating_neg())
    }

    /// The content of the node's disk. The node may be down.
    pub(super) fn disk(&self) -> Option<&MemoryStore> {
        match &self.state {
            State::Up(replica) => Some(&replica.store().memory),
            State::Down(store) => Some(store),
            State::Changing => None,
        }
    }

    pub(super) fn replica(&self) -> Option<&Replica<Disk>> {
        match &self.state {
            State::Up(replica) => Some(replica),
            State::Down(_) | State::Changing => None,
        }
    }
}

/// The key of node `index`, which is not an authority at genesis.
pub(super) fn observer_key(index: usize) -> Keypair {
    key(&format!("//observer//{index}"))
}

fn key(uri: &str) -> Keypair {
    // The URIs of authorities and observers are always valid.
    Keypair::from_uri(uri).unwrap_or_else(|_| Keypair::from_seed([0; 32]))
}

/// The planned failure of a disk. The plan is stored in the `Node` and shared with its [`Disk`]. The `Node` outlives a
/// crash, so a failure can be planned while the node is down. That failure happens after the next start.
#[derive(Clone, Debug, Default)]
pub(super) struct CrashPoint {
    /// Counts down the writes until the disk fails. 1 means that the next write fails. 0 means that no failure is
    /// planned.
    call: Arc<AtomicU64>,
    survive: Arc<AtomicU64>,
}

impl CrashPoint {
    /// Makes the disk fail at its `call`-th write from now. The oldest `survive` unsynced operations will survive the
    /// failure.
    pub(super) fn set(&self, call: u64, survive: u64) {
        self.survive.store(survive, Relaxed);
        self.call.store(call, Relaxed);
    }

    /// Counts a write. If the disk fails at this write, returns how many unsynced operations survive.
    fn count(&self) -> Option<u64> {
        let call = self.call.load(Relaxed);
        self.call.store(call.saturating_sub(1), Relaxed);
        (call == 1).then(|| self.survive.load(Relaxed))
    }
}

/// A [`MemoryStore`] that can fail.
#[derive(Clone, Debug)]
pub struct Disk {
    memory: MemoryStore,
    calls: u64,
    crash_point: CrashPoint,
    /// The content that survived the failure, and the number of lost operations; `None` until the disk fails.
    remains: Option<(Box<MemoryStore>, u64)>,
}

impl Disk {
    pub(super) fn new(memory: MemoryStore, crash_point: CrashPoint) -> Disk {
        Disk { memory, calls: 0, crash_point, remains: None }
    }

    /// The number of calls that wrote something since the disk was opened.
    pub fn calls(&self) -> u64 {
        self.calls
    }

    /// The number of operations that a power loss could undo now.
    pub(super) fn at_risk(&self) -> usize {
        self.memory.at_risk()
    }

    pub(super) fn has_failed(&self) -> bool {
        self.remains.is_some()
    }

    /// Simulates a power loss, unless the disk has already failed. The oldest `survive` unsynced operations remain.
    /// Returns the content that is left and the number of lost operations.
    pub(super) fn lose_power(self, survive: u64) -> (MemoryStore, u64) {
        match self.remains {
            Some((remains, lost)) => (*remains, lost),
            None => lose_power(self.memory, survive),
        }
    }

    /// The content after a regular shutdown.
    pub(super) fn into_memory(self) -> MemoryStore {
        self.memory
    }

    /// Counts a write that is about to happen. If the disk fails at this write, saves what survives.
    fn count(&mut self) {
        self.calls += 1;
        if let Some(survive) = self.crash_point.count() {
            let (remains, lost) = lose_power(self.memory.clone(), survive);
            self.remains = Some((Box::new(remains), lost));
        }
    }
}

fn lose_power(mut memory: MemoryStore, survive: u64) -> (MemoryStore, u64) {
    let at_risk = memory.at_risk() as u64;
    memory.lose_power(survive as usize);
    (memory, at_risk.saturating_sub(survive))
}

impl StateRead for Disk {
    fn get(&self, key: &[u8]) -> Option<Vec<u8>> {
        self.memory.get(key)
    }

    fn scan_from(&self, prefix: &[u8], from: &[u8]) -> Box<dyn Iterator<Item = (Vec<u8>, Vec<u8>)> + '_> {
        self.memory.scan_from(prefix, from)
    }
}

/// Implements [`Store`] by forwarding to the [`MemoryStore`], and counts the calls that write.
macro_rules! forward {
    (
        read { $(fn $read:ident(&self $(, $in:ident: $In:ty)*) -> $Out:ty;)* }
        write { $(fn $write:ident(&mut self $(, $arg:ident: $Arg:ty)*);)* }
    ) => {
        impl Store for Disk {
            $(fn $read(&self $(, $in: $In)*) -> $Out {
                self.memory.$read($($in),*)
            })*
            $(fn $write(&mut self $(, $arg: $Arg)*) {
                self.count();
                self.memory.$write($($arg),*);
            })*
        }
    };
}

forward! {
    read {
        fn head(&self) -> Head;
        fn block(&self, height: u64) -> Option<CommittedBlock>;
        fn read_wal(&self) -> Vec<WalEntry>;
        fn control(&self) -> Control;
        fn undo(&self, height: u64) -> Option<Changes>;
        fn authority_set_changes(&self, from: u64, limit: usize) -> Vec<AuthoritySetChange>;
        fn last_authority_set_change(&self, height: u64) -> Option<AuthoritySetChange>;
        fn snapshot(&self) -> Option<Snapshot>;
        fn chunk(&self, index: u16, from: &[u8]) -> Box<dyn Iterator<Item = Entry> + '_>;
    }
    write {
        fn append_to_wal(&mut self, record: &WalEntry);
        fn keep_control(&mut self, control: &Control);
        fn sync_wal(&mut self);
        fn commit(&mut self, block: &CommittedBlock, outcome: &Outcome, log: &[WalEntry]);
        fn take_snapshot(&mut self, manifest: &SnapshotManifest, differences: &Changes);
        fn begin_snapshot(&mut self, manifest: &SnapshotManifest);
        fn put_chunk(&mut self, chunk: &Chunk);
        fn install(&mut self, changes: &[AuthoritySetChange], log: &[WalEntry]);
    }
}
