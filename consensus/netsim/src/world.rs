//! A simulated network: a clock, a queue of events, nodes, and the links between them.
//!
//! This file advances the time, passes events to nodes, carries out the nodes' actions, and answers queries about the
//! nodes. Methods that run a node return a [`Violation`] if a check fails.
//!
//! The main path is a loop. `run_until` takes the next event from the queue, `step` passes it to the node's `Replica`
//! (the real consensus code, on a simulated disk), and `apply` turns the replica's actions into new events. Along the
//! way, `Checks` is told of the messages sent and the blocks decided, and reports any breach of safety.
//!
//! The submodules add more methods to `World`: `crashes` stops and starts nodes, `faults` damages disks, clocks and
//! links, `mining` imitates `taonet dev mine`, `reverts` begins new branches of the chain, and `stepping` shows the
//! queue.
//!
//! A node is identified by its index, because two nodes may share a key and thus an `AccountId`. A run depends only on
//! its options, its seed and the calls made to it, so the order of events and of random draws must stay deterministic.

mod crashes;
mod faults;
mod mining;
mod reverts;
mod stepping;

use super::{
    START_MS,
    byzantine::Context,
    checks::{Checks, Violation},
    node::{Disk, Node, Options, State},
    random::Random,
    trace::{self, Line},
};
use faults::Links;
use std::{
    collections::{BTreeMap, BTreeSet, VecDeque},
    mem,
    sync::Arc,
};
use taonet_chain::{
    AccountId, Head, Header, Keypair, Network, Transaction, genesis::Genesis, state::StateRead,
};
use taonet_consensus::{
    Acceptance, Committed, Config, Incoming, MemoryStore, Message, Misbehavior, Outgoing, Replica, Store,
    Time, Timer,
};

/// Something that happens to a node.
#[derive(Clone, Debug)]
enum Event {
    Deliver {
        from: usize,
        packet: Packet,
    },
    /// A timer fires. The event is ignored if the node has restarted since it set the timer.
    Wake {
        restarts: u32,
        timer: Timer,
    },
}

/// A message in transit. A gossip message has a unique number, so that nodes can recognize duplicates.
#[derive(Clone, Debug)]
struct Packet {
    message: Arc<Message>,
    gossip: Option<u64>,
    /// The branch of its sender.
    branch: u32,
}

/// A simulated network.
#[derive(Debug)]
pub struct World {
    options: Options,
    /// The network with its latest branch.
    network: Network,
    now: Time,
    /// The pending events, each with its node. They are sorted by time, and then by insertion order.
    queue: BTreeMap<(Time, u64), (usize, Event)>,
    /// The number of events that were ever added to the queue.
    added: u64,
    nodes: Vec<Node>,
    links: Links,
    /// The number of gossip messages so far.
    gossiped: u64,
    random: Random,
    checks: Checks,
    /// The checks of the branches before the latest, indexed by branch. `checks_of` finds those of a node's branch.
    earlier: Vec<Checks>,
    trace: VecDeque<Line>,
    digest: u64,
}

impl World {
    /// Starts all nodes at [`START_MS`], except those in [`Options::late`].
    pub fn new(options: Options, seed: u64) -> Result<World, Violation> {
        World::shared(options, seed, &[])
    }

    /// Like [`World::new`], for a shared network in which some nodes are guests: they do not belong to its owner.
    pub fn shared(options: Options, seed: u64, guests: &[usize]) -> Result<World, Violation> {
        let store = empty_store(&options);
        let count = options.nodes();
        let mut nodes: Vec<Node> =
            (0..count).map(|index| Node::new(index, &options, store.clone())).collect();
        for guest in guests {
            nodes[*guest].is_guest = true;
        }

        // Operators list some peers, and discovery finds the rest. These draws leave the run's other draws as they are.
        let mut random = Random::new(!seed);
        for node in &mut nodes {
            node.peers = (0..count).filter(|_| random.chance(50)).collect();
        }

        let network = Network { genesis: options.genesis.hash(), branch: 0 };
        let mut checks = Checks::new(network, options.genesis.timing, store.head());
        checks
            .accountability
            .faulty
            .extend(nodes.iter().filter(|node| node.has_duplicate_key).map(|node| node.id));

        let mut world = World {
            network,
            now: START_MS,
            queue: BTreeMap::new(),
            added: 0,
            nodes,
            links: Links::new(options.link),
            gossiped: 0,
            random: Random::new(seed),
            checks,
            earlier: Vec::new(),
            trace: VecDeque::new(),
            digest: seed,
            options,
        };

        for node in 0..count {
            if !world.options.late.contains(&node) {
                world.start(node)?;
            }
        }
        Ok(world)
    }

    /// Advances the time by a number of milliseconds.
    pub fn run_for(&mut self, duration_ms: Time) -> Result<(), Violation> {
        self.run_until(duration_ms, |_| false).map(drop)
    }

    /// Advances the time until `goal` holds, or until `at_most_ms` have passed. Returns whether `goal` holds.
    pub fn run_until(
        &mut self,
        at_most_ms: Time,
        mut goal: impl FnMut(&World) -> bool,
    ) -> Result<bool, Violation> {
        let deadline = self.now + at_most_ms;
        while !goal(self) {
            if !self.run_next(deadline)? {
                self.now = deadline;
                return Ok(goal(self));
            }
        }
        Ok(true)
    }

    /// Runs the next event. Returns `false` if there is none by the deadline.
    pub(super) fn run_next(&mut self, deadline: Time) -> Result<bool, Violation> {
        let Some(next) = self.queue.first_entry().filter(|next| next.key().0 <= deadline) else {
            return Ok(false);
        };

        let ((at, _), (node, event)) = next.remove_entry();
        self.now = at;
        match event {
            Event::Deliver { from, packet } => self.deliver(from, node, &packet)?,
            Event::Wake { restarts, timer } if restarts == self.nodes[node].restarts => {
                self.wake(node, timer)?;
            }
            Event::Wake { .. } => {}
        }
        Ok(true)
    }

    /// Advances the time until every running honest node has decided `height`, or until `at_most_ms` have passed.
    /// Returns whether the nodes have reached that height.
    pub fn run_to_height(&mut self, height: u64, at_most_ms: Time) -> Result<bool, Violation> {
        self.run_until(at_most_ms, |world| world.lowest() >= height)
    }

    /// Submits a transaction to a node as a client.
    pub fn submit(&mut self, node: usize, transaction: Transaction) -> Result<(), Violation> {
        self.checks_of(node).validity.submitted.insert(transaction.id());
        self.step(node, Incoming::Submitted(transaction)).map(drop)
    }

    /// Hands a message to its receiver, and forwards it if it is gossip that the receiver accepts.
    fn deliver(&mut self, from: usize, node: usize, packet: &Packet) -> Result<(), Violation> {
        // The link may have been cut, or the node may have crashed, since the message was sent.
        if !self.hears(from, node) || !self.is_up(node) {
            return Ok(());
        }
        // A node handles each gossip message only once.
        if let Some(gossip) = packet.gossip
            && !self.nodes[node].sees(gossip)
        {
            return Ok(());
        }
        if packet.branch != self.nodes[node].branch {
            return self.on_other_branch(from, node, packet);
        }

        self.digest_event(node, 1);
        if trace::is_shown(&packet.message) {
            self.record(node, trace::Event::Received { from, message: Arc::clone(&packet.message) });
        }
        if let Some(filter) = &mut self.nodes[node].filter {
            filter.observe(&packet.message);
        }

        let message = Message::clone(&packet.message);
        let accepted = self.step(node, Incoming::Received { from: self.nodes[from].id, message })?;
        if accepted && packet.gossip.is_some() { self.forward(node, from, packet) } else { Ok(()) }
    }

    fn wake(&mut self, node: usize, timer: Timer) -> Result<(), Violation> {
        self.digest_event(node, 2);
        if let Timer::Timeout { height, round, step } = timer
            && height == self.height(node) + 1
        {
            self.record(node, trace::Event::TimedOut { height, round, step });
        }
        self.step(node, Incoming::Wake(timer)).map(drop)
    }

    /// Passes an input to a node and carries out the node's actions. If the node's disk fails during the step, the node
    /// crashes instead. Returns `true` if the input was a message and the node accepted it.
    fn step(&mut self, node: usize, incoming: Incoming) -> Result<bool, Violation> {
        let now = self.nodes[node].clock(self.now);
        let State::Up(replica) = &mut self.nodes[node].state else { return Ok(false) };
        let mut out = Vec::new();
        let height = replica.head().height;
        replica.step(now, incoming, &mut out);

        if replica.store().has_failed() {
            self.crash(node);
            return Ok(false);
        }

        let is_accept =
            |action: &Outgoing| matches!(action, Outgoing::Acceptance { verdict: Acceptance::Accept, .. });
        let accepted = out.iter().any(is_accept);
        self.apply(node, height, out).map(|()| accepted)
    }

    /// Starts a node on a store.
    fn open(&mut self, node: usize, store: MemoryStore) -> Result<(), Violation> {
        let head = store.head();

        // The node may have crashed after it committed a block but before it reported the commit. In that case the
        // checks have not seen the block yet, so check it now.
        if head.height > self.checks_of(node).agreement.highest()
            && let Some(block) = store.block(head.height)
        {
            self.checks_of(node).decided(node, &block, head.clone())?;
        }

        // An empty log proves that the key has signed nothing only on a node's first start, or if the operator says
        // so.
        let trust_empty = mem::take(&mut self.nodes[node].never_signed);
        let config = Config { trust_empty, ..self.config(node) };
        let disk = Disk::new(store, self.nodes[node].crash_point.clone());
        let now = self.nodes[node].clock(self.now);
        let mut out = Vec::new();
        let replica = Replica::open_in(self.surroundings(node), config, disk, now, &mut out)
            .map_err(|_| Violation::Open { node })?;

        let has_failed = replica.store().has_failed();
        self.nodes[node].state = State::Up(Box::new(replica));
        if has_failed {
            self.crash(node);
            return Ok(());
        }

        self.apply(node, head.height, out)?;
        self.connect(node)
    }

    /// The configuration with which a node restarts.
    pub(super) fn config(&self, node: usize) -> Config {
        let key = self.nodes[node].key.clone();
        let timing = self.options.genesis.timing;
        Config {
            network: Network { branch: self.nodes[node].branch, ..self.network },
            timing,
            key,
            trust_empty: false,
            trust: None,
            chunk_bytes: taonet_consensus::snapshot::MAX_CHUNK_BYTES,
        }
    }

    fn schedule(&mut self, at: Time, node: usize, event: Event) {
        self.queue.insert((at, self.added), (node, event));
        self.added += 1;
    }

    /// Includes an event in the digest. `what` tells events apart: 1 for a message, 2 for a timer, the height of a
    /// restored snapshot, or the first bytes of a committed block's ID.
    fn digest_event(&mut self, node: usize, what: u64) {
        for part in [self.now, node as u64, what] {
            self.digest = Random::new(self.digest ^ part).bits();
        }
    }

    /// Adds a line to the trace.
    fn record(&mut self, node: usize, event: trace::Event) {
        if self.trace.len() >= self.options.trace {
            self.trace.pop_front();
        }
        if self.options.trace > 0 {
            self.trace.push_back(Line { at: self.now, node, height: self.height(node), event });
        }
    }
}

/// Queries about nodes and the network.
impl World {
    /// Whether a node is running.
    pub fn is_up(&self, node: usize) -> bool {
        self.nodes.get(node).is_some_and(|node| node.replica().is_some())
    }

    /// Whether a node is a guest of a shared network.
    pub(crate) fn is_guest(&self, node: usize) -> bool {
        self.nodes[node].is_guest
    }

    /// Whether a node has never been Byzantine and is the only node with its key.
    pub fn is_honest(&self, node: usize) -> bool {
        let Node { id, filter, has_duplicate_key, .. } = &self.nodes[node];
        filter.is_none() && !has_duplicate_key && !self.checks.accountability.faulty.contains(id)
    }

    /// Whether messages from `from` reach `to`: the nodes have different keys, and the direction is not cut.
    pub(crate) fn hears(&self, from: usize, to: usize) -> bool {
        self.nodes[from].id != self.nodes[to].id && !self.links.cut.contains(&(from, to))
    }

    /// The replica of a running node.
    pub fn replica(&self, node: usize) -> Option<&Replica<Disk>> {
        self.nodes[node].replica()
    }

    /// The last height that a node has decided. The node may be down.
    pub fn height(&self, node: usize) -> u64 {
        match &self.nodes[node].state {
            State::Up(replica) => replica.head().height,
            State::Down(store) => store.head().height,
            State::Changing => 0,
        }
    }

    /// The lowest height among the running honest nodes.
    pub fn lowest(&self) -> u64 {
        let up = (0..self.nodes.len()).filter(|node| self.is_up(*node) && self.is_honest(*node));
        up.map(|node| self.height(node)).min().unwrap_or(0)
    }

    /// The highest height that any node has decided.
    pub fn highest(&self) -> u64 {
        self.checks.agreement.highest()
    }

    /// The safety checks, including the data that they have recorded.
    pub fn checks(&self) -> &Checks {
        &self.checks
    }

    /// The last block that a node committed.
    pub fn last(&self, node: usize) -> Option<&Arc<Committed>> {
        self.nodes[node].last.as_ref()
    }

    /// The number of store operations that a node lost in its last crash.
    pub fn lost(&self, node: usize) -> u64 {
        self.nodes[node].lost
    }

    /// Why a node refused transactions from clients: one error for each transaction, oldest first.
    pub fn refused(&self, node: usize) -> &[taonet_consensus::Error] {
        &self.nodes[node].refused
    }

    /// The misbehavior of a node, as reported by honest peers.
    pub fn misbehavior(&self, node: usize) -> &BTreeSet<Misbehavior> {
        &self.nodes[node].misbehavior
    }

    /// The ledger of a node. The node may be down.
    pub fn ledger(&self, node: usize) -> Option<&dyn StateRead> {
        match &self.nodes[node].state {
            State::Up(replica) => Some(replica.store()),
            State::Down(store) => Some(&**store),
            State::Changing => None,
        }
    }

    /// A node's key.
    pub fn key(&self, node: usize) -> &Keypair {
        &self.nodes[node].key
    }

    /// A node's account.
    pub fn id(&self, node: usize) -> AccountId {
        self.nodes[node].id
    }

    /// The number of all nodes, including duplicate-key nodes and nodes that are down.
    #[allow(clippy::len_without_is_empty)]
    pub fn len(&self) -> usize {
        self.nodes.len()
    }

    /// The virtual time.
    pub fn now(&self) -> Time {
        self.now
    }

    /// The genesis.
    pub fn genesis(&self) -> &Genesis {
        &self.options.genesis
    }

    /// The network that signatures are bound to.
    pub fn network(&self) -> Network {
        self.network
    }

    /// The last events, oldest first.
    pub(crate) fn trace(&self) -> impl Iterator<Item = &Line> {
        self.trace.iter()
    }

    /// A hash of all events of the run.
    pub(crate) fn digest(&self) -> u64 {
        self.digest
    }
}

fn empty_store(options: &Options) -> MemoryStore {
    let built = options.genesis.build();
    let (head, changes) =
        built.unwrap_or_else(|error| unreachable!("the simulation's genesis is invalid: {error}"));
    MemoryStore::new(head, &changes, options.history)
}

/// Methods that carry out the actions of nodes.
impl World {
    /// Carries out the actions of a node after one step. `height` is the node's height before that step.
    fn apply(&mut self, node: usize, mut height: u64, out: Vec<Outgoing>) -> Result<(), Violation> {
        // A node must sync its log before it sends anything that it has signed.
        let is_signed = |action: &Outgoing| {
            matches!(action, Outgoing::Broadcast(Message::Vote(_) | Message::Proposal(_)))
        };
        let at_risk = self.replica(node).is_some_and(|replica| replica.store().at_risk() > 0);
        if at_risk && out.iter().any(is_signed) {
            return Err(Violation::NotDurable { node });
        }

        if let Some(height) = self.replica(node).and_then(Replica::duplicate_key) {
            return Err(Violation::FalseAlarm { node, height });
        }

        if let Some(replica) = self.replica(node) {
            self.nodes[node].last_signed = replica.last_signed();
        }

        for outgoing in out {
            match outgoing {
                Outgoing::Broadcast(message) => self.send(node, None, message)?,
                Outgoing::Send { to, message } => self.send(node, Some(to), message)?,
                Outgoing::WakeAt { at, timer } => {
                    let at = self.nodes[node].real_time(at).max(self.now);
                    let restarts = self.nodes[node].restarts;
                    self.schedule(at, node, Event::Wake { restarts, timer });
                }
                Outgoing::Committed(committed) => {
                    self.committed(node, height, committed)?;
                    height += 1;
                }
                Outgoing::Restored(restored) => {
                    self.checks_of(node).restored(node, &restored)?;
                    height = restored.height;
                    self.digest_event(node, height);
                }
                Outgoing::Refused { reason, .. } => self.nodes[node].refused.push(reason),
                Outgoing::Acceptance { from, verdict: Acceptance::Reject(misbehavior) }
                | Outgoing::Penalty { peer: from, misbehavior } => self.accused(node, from, misbehavior)?,
                Outgoing::Halted { height, reason } => {
                    return Err(Violation::Halted { node, height, reason });
                }
                Outgoing::Acceptance { .. } | Outgoing::InvalidProposal { .. } => {}
            }
        }

        // Check the ledger's invariants, with the checks of the node's branch.
        let Some(replica) = self.nodes[node].replica() else { return Ok(()) };
        let checks = self.earlier.get_mut(self.nodes[node].branch as usize).unwrap_or(&mut self.checks);
        checks.conservation.check(replica.head().height, replica.store())
    }

    /// Checks and records a block that a node has committed. `parent` is the node's height before that block.
    fn committed(&mut self, node: usize, parent: u64, committed: Arc<Committed>) -> Result<(), Violation> {
        let Committed { block, id, authorities, .. } = &*committed;
        let Header { height, timestamp_ms, state_root, .. } = block.block.header;
        if height != parent + 1 {
            return Err(Violation::Order { node, expected: parent + 1, found: height });
        }

        let head = Head { height, id: *id, timestamp_ms, state_root, authorities: authorities.clone() };
        let verdict = self.checks_of(node).decided(node, block, head);

        // A block that breaks a rule is recorded too, so that the trace ends with it.
        self.digest_event(node, id.0.first_chunk().map_or(0, |first| u64::from_le_bytes(*first)));
        self.record(node, trace::Event::Decided { round: block.certificate.round, value: *id });
        self.nodes[node].last = Some(committed);
        verdict
    }

    /// Records that `node` reported a misbehaving peer. An honest node may report only Byzantine peers. Reports from
    /// nodes that share a key are ignored: each also receives the responses to the other's requests, and may mistake
    /// these for misbehavior.
    fn accused(
        &mut self,
        node: usize,
        accused: AccountId,
        misbehavior: Misbehavior,
    ) -> Result<(), Violation> {
        if !self.is_honest(node) {
            return Ok(());
        }

        let peer = self.nodes.iter().position(|node| node.id == accused).unwrap_or(usize::MAX);
        if !self.checks.accountability.faulty.contains(&accused) {
            return Err(Violation::Accused { node, peer, misbehavior });
        }
        self.nodes[peer].misbehavior.insert(misbehavior);
        Ok(())
    }

    /// Sends a message to every node with the key `to`. If `to` is `None`, all nodes get the message, and they forward
    /// it if gossip is enabled.
    fn send(&mut self, from: usize, to: Option<AccountId>, message: Message) -> Result<(), Violation> {
        // The messages of a Byzantine node are recorded in `send_to`, after its filter has changed them.
        if self.nodes[from].filter.is_none() {
            self.checks_of(from).accountability.sent(from, &message)?;
        }
        if let Message::Vote(vote) = &message {
            self.checks_of(from).accountability.signed(from, vote)?;
        }

        let mut packet = Packet { message: Arc::new(message), gossip: None, branch: self.nodes[from].branch };
        if to.is_none() && self.options.gossip {
            self.gossiped += 1;
            self.nodes[from].sees(self.gossiped);
            packet.gossip = Some(self.gossiped);
        }

        for receiver in 0..self.nodes.len() {
            if to.is_none_or(|id| self.nodes[receiver].id == id) {
                self.send_to(from, receiver, &packet)?;
            }
        }
        Ok(())
    }

    /// Forwards a gossip message from `node` to all nodes that have not seen it yet.
    fn forward(&mut self, node: usize, from: usize, packet: &Packet) -> Result<(), Violation> {
        for receiver in (0..self.nodes.len()).filter(|receiver| *receiver != from) {
            if !packet.gossip.is_some_and(|gossip| self.nodes[receiver].seen.contains(&gossip)) {
                self.send_to(node, receiver, packet)?;
            }
        }
        Ok(())
    }

    /// Sends a message to one node, if that node is up and reachable. The filter of a Byzantine sender may change the
    /// message first.
    fn send_to(&mut self, from: usize, to: usize, packet: &Packet) -> Result<(), Violation> {
        if !self.hears(from, to) || !self.is_up(to) {
            return Ok(());
        }

        let node = &mut self.nodes[from];
        let Some(filter) = &mut node.filter else {
            self.transmit(from, to, packet);
            return Ok(());
        };

        let mut context = Context { key: &node.key, network: &self.network, random: &mut self.random };
        for message in filter.filter(&packet.message, to, &mut context) {
            self.checks.accountability.sent(from, &message)?;
            // A changed message loses its gossip number, so that no node drops it as a duplicate of the original.
            let gossip = if message == *packet.message { packet.gossip } else { None };
            self.transmit(from, to, &Packet { message: Arc::new(message), gossip, branch: packet.branch });
        }
        Ok(())
    }

    /// Puts a packet on a link, which may delay, lose or duplicate it.
    fn transmit(&mut self, from: usize, to: usize, packet: &Packet) {
        for at in self.links.arrivals(from, to, self.now, &mut self.random) {
            self.schedule(at, to, Event::Deliver { from, packet: packet.clone() });
        }
    }
}
