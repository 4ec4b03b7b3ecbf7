//! Tests of the controls for development networks, first with one node and then with four.

use super::*;
use crate::{
    interface::{Config, Incoming, Timer},
    message::{Message, Settings},
    store::{MemoryStore, WalEntry},
};
use std::collections::{BTreeMap, VecDeque};
use taonet_chain::{
    BlockId, Body, Call, ConsensusMode, Keypair, Network, Transaction, VoteKind,
    genesis::{DevOptions, Genesis, ParamText},
    ledger::{accounts, authorities::era},
};
use taonet_subnets::amount::Tao;

const NOW: Time = 1_700_000_000_000;
const SLOT_MS: Time = 250;

/// A node, its genesis, and the outputs of its last step.
struct SingleNode {
    genesis: Genesis,
    /// The URIs of the keys.
    keys: Vec<String>,
    replica: Replica<MemoryStore>,
    wall: Time,
    out: Vec<Outgoing>,
}

fn dev_keys(uris: &[String]) -> Vec<DevKey> {
    uris.iter().filter_map(|uri| DevKey::new(uri)).collect()
}

fn key(uri: &str) -> Keypair {
    Keypair::from_uri(uri).expect("a development key")
}

fn open(
    genesis: &Genesis,
    keys: &[String],
    store: MemoryStore,
    wall: Time,
) -> (Replica<MemoryStore>, Vec<Outgoing>) {
    let network = Network { genesis: genesis.hash(), branch: 0 };
    let config = Config {
        network,
        timing: genesis.timing(),
        key: key(&keys[0]),
        trust_empty: true,
        trust: None,
        chunk_bytes: crate::snapshot::MAX_CHUNK_BYTES,
    };
    let mut out = Vec::new();
    (Replica::open(config, store, wall, &mut out).expect("the store is valid"), out)
}

impl SingleNode {
    fn of(genesis: Genesis) -> SingleNode {
        let count = u16::try_from(genesis.authorities.len()).expect("the count fits in a u16");
        let keys: Vec<String> = (0..count).map(DevOptions::authority_uri).collect();
        let (head, changes) = genesis.build().expect("a preset");
        let (replica, out) = open(&genesis, &keys, MemoryStore::new(head, &changes, 100), NOW);
        SingleNode { genesis, keys, replica, wall: NOW, out }
    }

    /// The first authority of a network with this many authorities. A sole authority decides blocks by itself.
    fn new(authorities: u16) -> SingleNode {
        SingleNode::of(Genesis::dev(DevOptions { authorities, ..DevOptions::default() }))
    }

    fn step(&mut self, incoming: Incoming) {
        self.out.clear();
        self.replica.step(self.wall, incoming, &mut self.out);
    }

    /// Advances by a number of slots and fires the timer of each height.
    fn pass(&mut self, slots: u64) {
        for _ in 0..slots {
            self.wall += SLOT_MS;
            let height = self.replica.height();
            self.step(Incoming::Wake(Timer::Start { height }));
        }
    }

    fn mine(&mut self) -> Result<(), Error> {
        self.out.clear();
        self.replica.mine(self.wall, &dev_keys(&self.keys), &mut self.out)
    }

    fn hold(&mut self) {
        let horizon = self.replica.chain.head.height;
        self.step(Incoming::Produce(Production::Manual { horizon }));
    }

    /// Simulates a power failure and a restart.
    fn restart(&mut self) {
        let mut store = self.replica.store().clone();
        store.lose_power(0);
        (self.replica, self.out) = open(&self.genesis, &self.keys, store, self.wall);
    }

    fn transfer(&self, nonce: u64) -> Transaction {
        let call = Call::Transfer { to: key("//Bob").account(), amount: Tao::whole(1) };
        self.signed("//Alice", nonce, call)
    }

    fn signed(&self, uri: &str, nonce: u64, call: Call) -> Transaction {
        let (key, genesis) = (key(uri), self.genesis.hash());
        let (signer, tip) = (key.account(), Tao::ZERO);
        Transaction::sign(&key, Body { signer, nonce, genesis, valid_from: 0, valid_until: 9_000, tip, call })
    }

    /// Mines up to a height.
    fn mine_to(&mut self, height: u64) {
        while self.height() < height {
            assert_eq!(self.mine(), Ok(()), "on top of block {}", self.height());
        }
    }

    fn height(&self) -> u64 {
        self.replica.chain.head.height
    }

    fn timestamp(&self) -> Time {
        self.replica.chain.head.timestamp_ms
    }
}

#[test]
fn a_height_starts_when_its_slot_has_come_and_not_beyond_the_horizon() {
    let mut solo = SingleNode::new(1);
    solo.pass(3);
    assert_eq!(solo.height(), 3, "by default every slot has a block");
    solo.step(Incoming::Produce(Production::Manual { horizon: 5 }));
    solo.pass(10);
    assert_eq!(solo.height(), 5);
    let is_timeout =
        |outgoing: &Outgoing| matches!(outgoing, Outgoing::WakeAt { timer: Timer::Timeout { .. }, .. });
    assert!(!solo.out.iter().any(is_timeout), "no timeout is scheduled");
    solo.restart();
    solo.pass(3);
    assert_eq!(solo.height(), 5, "the limit survives a restart");
    solo.step(Incoming::Produce(Production::Manual { horizon: 6 }));
    assert_eq!(solo.height(), 6, "height 6 starts at once, because its slot has passed");
    solo.step(Incoming::Produce(Production::Interval));
    solo.pass(2);
    assert_eq!(solo.height(), 8);
}

#[test]
fn an_extrinsic_for_an_invented_head_does_not_enter_the_mempool() {
    let mut solo = SingleNode::new(1);
    solo.pass(1);
    let (alice, genesis, head) = (key("//Alice"), solo.genesis.hash(), solo.replica.chain.head.id);
    for (birth, birth_hash, waiting) in [(1, genesis, 0), (2, genesis, 0), (1, head, 1)] {
        // An empty remark with an era of 64 blocks, and without a hash of the metadata.
        let (call, extensions) = ([0; 3], [birth << 4 | 5, 0, 0, 0, 0]);
        let spec_version = taonet_chain::extrinsic::Edition::Runtime608.spec_version();
        let versions = [spec_version.to_le_bytes(), 1u32.to_le_bytes()].concat();
        let signed = [&call[..], &extensions, &versions, &genesis.0, &birth_hash.0, &[0]].concat();
        let signature = alice.sign_raw(&signed).0;
        let bytes =
            [&[173, 1, 0x84, 0][..], &alice.account().0, &[0], &signature, &extensions, &call].concat();
        let extrinsic =
            taonet_chain::Extrinsic { genesis, spec_version, birth: birth.into(), birth_hash, bytes };
        solo.step(Incoming::Submitted(Transaction::from_extrinsic(extrinsic).expect("a remark")));
        assert_eq!(solo.replica.mempool().len(), waiting, "{birth}");
    }
}

#[test]
fn instant_blocks_are_made_when_a_transaction_waits() {
    let mut solo = SingleNode::new(1);
    solo.pass(1);
    solo.step(Incoming::Produce(Production::Instant));
    solo.pass(5);
    assert_eq!(solo.height(), 1, "no transaction is waiting");
    solo.step(Incoming::Submitted(solo.transfer(1)));
    assert_eq!(solo.height(), 1, "nonce 0 is still missing");
    solo.step(Incoming::Submitted(solo.transfer(0)));
    assert_eq!(solo.height(), 2);
    assert_eq!(accounts::nonce(&solo.replica.chain.store, &key("//Alice").account()), 2, "both executed");
    solo.pass(5);
    assert_eq!(solo.height(), 2);
}

#[test]
fn an_instant_block_does_not_wait_for_its_slot_and_is_on_disk() {
    let mut solo = SingleNode::new(1);
    solo.pass(1);
    solo.step(Incoming::Produce(Production::Instant));
    let (wall, first) = (solo.wall, solo.timestamp());
    for nonce in 0..5 {
        solo.step(Incoming::Submitted(solo.transfer(nonce)));
        assert_eq!((solo.height(), solo.replica.chain.store.at_risk()), (nonce + 2, 0));
    }
    assert_eq!((solo.wall, solo.timestamp()), (wall, first + 5 * SLOT_MS));
    solo.restart();
    solo.step(Incoming::Submitted(solo.transfer(5)));
    assert_eq!((solo.height(), solo.timestamp()), (7, first + 6 * SLOT_MS));
}

#[test]
fn a_height_starts_when_another_node_has_started_it() {
    let mut solo = SingleNode::new(4);
    solo.step(Incoming::Produce(Production::Instant));
    assert!(!solo.replica.may_start());
    let network = Network { genesis: solo.genesis.hash(), branch: 0 };
    let vote = Vote::sign(&key(&solo.keys[1]), &network, (1, 0, VoteKind::Prevote), None);
    solo.replica.append_to_wal_and_handle(WalEntry::Vote(vote));
    assert!(solo.replica.may_start());
}

#[test]
fn mined_blocks_are_a_slot_apart_and_the_clock_goes_with_them() {
    let mut solo = SingleNode::new(4);
    solo.hold();
    for _ in 0..20 {
        assert_eq!(solo.mine(), Ok(()));
    }
    assert!(solo.replica.chain.store.at_risk() > 20, "the store is not synced while mining");
    solo.replica.finish_mining(solo.wall, &mut solo.out);
    assert_eq!((solo.height(), solo.replica.chain.store.at_risk()), (20, 0));
    assert_eq!(solo.timestamp(), NOW + 19 * SLOT_MS);
    assert_eq!(solo.replica.now, solo.timestamp());
    assert_eq!(solo.replica.control.offset_ms, i64::try_from(19 * SLOT_MS).expect("small"));
    let (head, authorities) = (solo.replica.chain.head.clone(), solo.replica.chain.head.authorities.clone());
    let last = solo.replica.chain.store.block(20).expect("kept");
    let network = Network { genesis: solo.genesis.hash(), branch: 0 };
    assert!(last.certificate.verify(&network, &authorities).is_ok(), "the certificate is valid");
    solo.restart();
    assert_eq!((solo.replica.chain.head.clone(), solo.replica.now), (head, NOW + 19 * SLOT_MS));
}

#[test]
fn mining_crosses_elections_as_long_as_its_keys_are_a_quorum() {
    const ERA: u64 = 10;
    let mut genesis = Genesis::dev(DevOptions { consensus: ConsensusMode::Stake, ..DevOptions::default() });
    genesis.params.insert("era_length".into(), ParamText::from(ERA));
    let network = Network { genesis: genesis.hash(), branch: 0 };
    let mut solo = SingleNode::of(genesis);
    solo.hold();
    let before = solo.replica.chain.head.authorities.clone();
    let (eve, ferdie) = (key("//Eve").account(), key("//Ferdie").account());
    let stake = |hotkey, tao| Call::AddStake { hotkey, netuid: 0, amount: Tao::whole(tao) };
    solo.step(Incoming::Submitted(solo.signed("//Eve", 0, stake(eve, 5_000))));
    solo.step(Incoming::Submitted(solo.signed(
        "//Bob",
        0,
        Call::LeaveAuthorities { hotkey: key("//Bob").account() },
    )));
    solo.mine_to(ERA);
    let elected = solo.replica.chain.head.authorities.clone();
    assert_eq!((before.len(), elected.len()), (4, 3));
    assert_eq!(elected.power(&eve), before.power(&eve));
    solo.mine_to(2 * ERA);
    let grown = solo.replica.chain.head.authorities.clone();
    assert_eq!(grown.power(&eve), before.power(&eve) + Tao::whole(5_000).units());
    solo.mine_to(3 * ERA);
    for (height, set) in [(ERA, &before), (2 * ERA, &elected), (3 * ERA, &grown)] {
        let block = solo.replica.chain.store.block(height).expect("kept");
        assert_eq!(block.block.header.authorities, set.hash(), "block {height}");
        assert!(block.certificate.verify(&network, set).is_ok(), "block {height}");
    }
    assert_eq!(era(&solo.replica.chain.store).number, 4);

    // A new authority with most of the stake is elected. Without its key, mining cannot continue.
    for (nonce, call) in (0..).zip([
        Call::TryAssociateHotkey { hotkey: ferdie },
        stake(ferdie, 80_000),
        Call::JoinAuthorities { hotkey: ferdie },
    ]) {
        solo.step(Incoming::Submitted(solo.signed("//Ferdie", nonce, call)));
    }
    solo.mine_to(4 * ERA);
    assert!(solo.replica.chain.head.authorities.power(&ferdie) > 0);
    assert_eq!(solo.mine(), Err(Error::NoQuorum));
    solo.keys.push("//Ferdie".into());
    assert_eq!(solo.mine(), Ok(()));
}

#[test]
fn mining_twice_from_the_same_state_gives_the_same_blocks() {
    let mut solo = SingleNode::new(4);
    solo.hold();
    for _ in 0..3 {
        assert_eq!(solo.mine(), Ok(()));
    }
    let store = solo.replica.store().clone();
    let mut ends = Vec::new();
    // The result does not depend on when the node mines, or for how long.
    for (start, pause) in [(NOW, 0), (NOW + 77_000, 900)] {
        (solo.replica, solo.out) = open(&solo.genesis, &solo.keys, store.clone(), start);
        solo.wall = start;
        solo.step(Incoming::Submitted(solo.transfer(0)));
        for _ in 0..30 {
            solo.wall += pause;
            assert_eq!(solo.mine(), Ok(()));
        }
        ends.push((solo.replica.chain.head.id, solo.replica.chain.head.state_root, solo.timestamp()));
    }
    assert_eq!(ends[0], ends[1]);
}

#[test]
fn mining_needs_paused_block_production() {
    let mut solo = SingleNode::new(4);
    assert_eq!(solo.mine(), Err(Error::InProgress), "block production is not paused");
    solo.step(Incoming::Produce(Production::Manual { horizon: 1 }));
    assert_eq!(solo.mine(), Err(Error::InProgress), "height 1 may start");
    solo.hold();
    let all = std::mem::take(&mut solo.keys);
    solo.keys = all[..2].to_vec();
    assert_eq!(solo.mine(), Err(Error::NoQuorum), "half is not a quorum");
    solo.keys = all;
    assert_eq!(solo.mine(), Ok(()));
    let mut genesis = Genesis::dev(DevOptions::default());
    genesis.dev = false;
    let mut other = SingleNode::of(genesis);
    other.hold();
    assert_eq!(other.replica.control(), Control::default(), "commands are ignored");
    assert_eq!(other.mine(), Err(Error::NotDevelopment));
}

#[test]
fn chain_time_and_wall_time_convert_both_ways() {
    for (offset_ms, wall, clock) in [(0, 50, 50), (7, 50, 57), (-7, 50, 43), (i64::MIN, 50, 0)] {
        let control = Control { offset_ms, ..Control::default() };
        assert_eq!(control.clock(wall), clock, "{offset_ms}");
        if clock > 0 {
            assert_eq!(control.wall(clock), wall, "{offset_ms}");
        }
    }
    let mut control = Control::default();
    control.forward(9);
    assert_eq!(control.offset_ms, 9);
    control.forward(Time::MAX);
    assert_eq!(control.offset_ms, i64::MAX, "the offset saturates");
}

/// The nodes, the wall clock, and the messages in transit.
struct Four {
    solo: SingleNode,
    nodes: Vec<Replica<MemoryStore>>,
    wall: Time,
    timers: BTreeMap<(Time, usize), (usize, Timer)>,
    messages: VecDeque<(usize, usize, Message)>,
    /// The node that gets no input.
    away: Option<usize>,
}

impl Four {
    fn new() -> Four {
        let solo = SingleNode::new(4);
        let (head, changes) = solo.genesis.build().expect("a preset");
        let mut four = Four {
            nodes: Vec::new(),
            wall: NOW,
            timers: BTreeMap::new(),
            messages: VecDeque::new(),
            solo,
            away: None,
        };
        for index in 0..4 {
            let mut keys = four.solo.keys.clone();
            keys.rotate_left(index);
            let (replica, out) =
                open(&four.solo.genesis, &keys, MemoryStore::new(head.clone(), &changes, 2_000), NOW);
            four.nodes.push(replica);
            four.apply(index, out);
        }
        for index in 0..4 {
            for other in (0..4).filter(|other| *other != index) {
                let id = four.nodes[other].me;
                four.step(index, Incoming::Connected(id));
            }
        }
        four
    }

    fn step(&mut self, node: usize, incoming: Incoming) {
        if self.away == Some(node) {
            return;
        }
        let mut out = Vec::new();
        self.nodes[node].step(self.wall, incoming, &mut out);
        self.apply(node, out);
    }

    fn apply(&mut self, node: usize, out: Vec<Outgoing>) {
        for outgoing in out {
            match outgoing {
                Outgoing::Broadcast(message) => {
                    let others = (0..4).filter(|other| *other != node);
                    self.messages.extend(others.map(|other| (node, other, message.clone())));
                }
                Outgoing::Send { to, message } => {
                    let other = self.nodes.iter().position(|replica| replica.me == to).expect("a known node");
                    self.messages.push_back((node, other, message));
                }
                Outgoing::WakeAt { at, timer } => {
                    let order = self.timers.len() + node;
                    let free = (order..).find(|order| !self.timers.contains_key(&(at, *order)));
                    self.timers.insert((at, free.expect("a number")), (node, timer));
                }
                _ => {}
            }
        }
    }

    /// Advances the wall clock by some milliseconds.
    fn pass(&mut self, ms: Time) {
        let until = self.wall + ms;
        loop {
            if let Some((from, to, message)) = self.messages.pop_front() {
                let from = self.nodes[from].me;
                self.step(to, Incoming::Received { from, message });
                continue;
            }
            match self.timers.first_entry().filter(|entry| entry.key().0 <= until) {
                Some(entry) => {
                    let ((at, _), (node, timer)) = entry.remove_entry();
                    self.wall = self.wall.max(at);
                    self.step(node, Incoming::Wake(timer));
                }
                None => break,
            }
        }
        self.wall = until;
    }

    fn all(&mut self, production: Production) {
        (0..4).for_each(|node| self.step(node, Incoming::Produce(production)));
    }

    fn heads(&self) -> Vec<(u64, BlockId)> {
        self.nodes.iter().map(|replica| (replica.chain.head.height, replica.chain.head.id)).collect()
    }

    /// The common height of all nodes; they must have the same block.
    fn height(&self) -> u64 {
        let heads = self.heads();
        assert!(heads.iter().all(|head| *head == heads[0]), "{heads:?}");
        heads[0].0
    }
}

#[test]
fn all_nodes_accept_mined_blocks_and_continue_together() {
    let mut four = Four::new();
    four.pass(2_000);
    let horizon = four.nodes[0].chain.head.height.max(3);
    four.all(Production::Manual { horizon });
    four.pass(5_000);
    assert_eq!(four.height(), horizon, "all nodes stop at the horizon");
    // Mining moves the timestamps further ahead than the allowed clock drift.
    let keys = dev_keys(&four.solo.keys);
    let mut out = Vec::new();
    for _ in 0..60 {
        four.nodes[2].mine(four.wall, &keys, &mut out).expect("it can mine");
    }
    four.nodes[2].finish_mining(four.wall, &mut out);
    four.apply(2, out);
    four.pass(2_000);
    assert_eq!(four.height(), horizon + 60);
    let late = four.nodes[0].chain.head.timestamp_ms - four.wall;
    assert!(late > 6_000, "the chain is ahead of the wall clock by {late} ms");
    for replica in &four.nodes {
        assert!(replica.now >= replica.chain.head.timestamp_ms, "every clock has moved forward");
    }
    four.all(Production::Interval);
    four.pass(2_500);
    let height = four.nodes[0].chain.head.height;
    assert!((horizon + 68..=horizon + 71).contains(&height), "expected one block per slot: {height}");
    let spread = four.nodes.iter().map(|replica| replica.current.agreement.round()).max();
    assert_eq!(spread, Some(0), "no node needed a second round");
}

#[test]
fn a_transaction_starts_one_height_on_all_nodes() {
    let mut four = Four::new();
    four.pass(2_000);
    four.all(Production::Instant);
    four.pass(5_000);
    let rest = four.height();
    four.pass(60_000);
    assert_eq!(four.height(), rest);
    let transaction = four.solo.transfer(0);
    four.step(1, Incoming::Submitted(transaction));
    four.pass(1_000);
    assert_eq!(four.height(), rest + 1);
    four.pass(60_000);
    assert_eq!(four.height(), rest + 1);
}

impl Four {
    /// Lets a node miss everything while `happen` runs. It comes back with its store, or with an empty one.
    fn without(&mut self, node: usize, loses_store: bool, happen: impl FnOnce(&mut Four)) {
        let (head, changes) = self.solo.genesis.build().expect("a preset");
        let store = if loses_store {
            MemoryStore::new(head, &changes, 2_000)
        } else {
            self.nodes[node].store().clone()
        };
        self.away = Some(node);
        happen(self);
        self.away = None;
        self.timers.retain(|_, (owner, _)| *owner != node);
        let (config, mut out) =
            (Config { trust_empty: false, ..self.nodes[node].config.clone() }, Vec::new());
        self.nodes[node] = Replica::open(config, store, self.wall, &mut out).expect("the store is valid");
        self.apply(node, out);
        for other in (0..4).filter(|other| *other != node) {
            let ids = (self.nodes[node].me, self.nodes[other].me);
            self.step(other, Incoming::Disconnected(ids.0));
            self.step(other, Incoming::Connected(ids.0));
            self.step(node, Incoming::Connected(ids.1));
        }
    }

    /// Holds the network, and lets node 0 mine.
    fn mine(&mut self, blocks: u64) {
        let horizon = self.nodes[0].height();
        self.all(Production::Manual { horizon });
        self.pass(3_000);
        let (keys, mut out) = (dev_keys(&self.solo.keys), Vec::new());
        (0..blocks).for_each(|_| self.nodes[0].mine(self.wall, &keys, &mut out).expect("it can mine"));
        self.nodes[0].finish_mining(self.wall, &mut out);
        self.apply(0, out);
    }

    /// How far the offsets of the clocks are apart.
    fn spread(&self) -> u64 {
        let offsets = || self.nodes.iter().map(|replica| replica.control.offset_ms);
        offsets().max().unwrap_or(0).abs_diff(offsets().min().unwrap_or(0))
    }
}

#[test]
fn a_node_that_was_away_gets_the_clock_and_the_mode_of_the_others() {
    let mut four = Four::new();
    four.pass(2_000);
    four.without(3, false, |four| {
        four.mine(100);
        four.pass(8_000);
    });
    four.pass(3_000);
    assert!(four.spread() <= 100 && four.nodes[3].control.offset_ms > 20_000, "{} ms", four.spread());
    assert_eq!(four.nodes[3].control.production, four.nodes[0].control.production);

    // A paused node keeps its connections.
    four.away = Some(2);
    four.mine(100);
    four.pass(8_000);
    four.all(Production::Instant);
    four.away = None;
    four.step(2, Incoming::Wake(Timer::Heartbeat));
    four.pass(3_000);
    assert!(four.spread() <= 100, "{} ms", four.spread());
    assert_eq!(four.nodes[2].control.production, Production::Instant);
}

#[test]
fn a_stale_mode_does_not_spread_and_a_stranger_changes_nothing() {
    let mut four = Four::new();
    four.pass(2_000);
    four.all(Production::Instant);
    four.without(3, false, |four| {
        four.pass(1_000);
        four.all(Production::Interval);
    });
    four.pass(3_000);
    assert!(four.nodes.iter().all(|replica| replica.control.production == Production::Interval));

    let before = four.nodes[3].control;
    let control = Control { production: Production::Instant, offset_ms: i64::MAX };
    let message = Message::Settings(Settings { control, changed: Time::MAX, clock: Time::MAX });
    four.step(3, Incoming::Received { from: key("//stranger").account(), message });
    assert_eq!(four.nodes[3].control, before);
}

#[test]
fn a_node_that_lost_its_store_votes_again_on_an_idle_network_and_starts_no_height() {
    for production in [Production::Instant, Production::Manual { horizon: 0 }] {
        let mut four = Four::new();
        four.pass(2_000);
        four.mine(50);
        four.pass(2_000);
        four.all(production);
        four.pass(2_000);
        let height = four.height();
        four.without(1, true, |four| four.pass(9_000));
        four.pass(2_000);
        let back = &four.nodes[1];
        assert_eq!((back.guard().is_open(), back.control.production), (true, production));
        assert!(four.spread() <= 100, "{} ms", four.spread());
        assert!(four.nodes.iter().all(|replica| replica.agreement().step() == Step::Waiting));
        assert_eq!(four.height(), height);
        // Now every vote of the rebuilt node is needed.
        four.away = Some(2);
        four.all(Production::Interval);
        four.pass(10_000);
        assert!(four.nodes[1].head().height > height + 3, "{production:?}");
    }
}

#[test]
fn trust_empty_lets_an_observer_cast_the_votes_that_the_others_wait_for() {
    let mut four = Four::new();
    four.pass(2_000);
    four.without(1, true, |_| {});
    four.away = Some(2);
    four.pass(20_000);
    let stopped = four.nodes[0].head().height;
    assert_eq!((four.nodes[1].guard().is_open(), four.nodes[1].agreement().step()), (false, Step::Prevote));
    let (store, config) = (four.nodes[1].store().clone(), four.nodes[1].config.clone());
    let mut out = Vec::new();
    four.nodes[1] = Replica::open(Config { trust_empty: true, ..config }, store, four.wall, &mut out)
        .expect("the store is valid");
    four.apply(1, out);
    four.pass(10_000);
    assert!(four.nodes[0].head().height > stopped + 3);
}

#[test]
fn a_node_mines_neither_without_its_own_log_nor_for_a_quorum_without_theirs() {
    let mut node = SingleNode::new(4);
    node.hold();
    let peers: Vec<NodeId> = node.keys[1..].iter().map(|uri| key(uri).account()).collect();

    for from in peers {
        assert_eq!(node.mine(), Ok(()));
        node.step(Incoming::Connected(from));
        node.step(Incoming::Received { from, message: Message::Recall { asked: 7 } });
    }
    assert_eq!(node.mine(), Err(Error::NoQuorum));

    let mut store = node.replica.store().clone();
    store.append_to_wal(&WalEntry::Observing);
    let config = Config { trust_empty: false, ..node.replica.config.clone() };
    node.replica = Replica::open(config, store, NOW, &mut Vec::new()).expect("the store is valid");
    assert_eq!(node.mine(), Err(Error::NoQuorum));
}

#[test]
fn a_new_follower_mines_once_a_quorum_has_no_more_blocks_than_it() {
    let mut node = SingleNode::new(4);
    let config = Config { key: key("//follower"), trust_empty: false, ..node.replica.config.clone() };
    let (head, changes) = node.genesis.build().expect("a preset");
    let store = MemoryStore::new(head, &changes, 100);
    node.replica = Replica::open(config, store, NOW, &mut Vec::new()).expect("the store is valid");
    node.hold();
    let authorities: Vec<NodeId> = node.keys.iter().map(|uri| key(uri).account()).collect();

    // The first authority is a block ahead, so it takes the other three.
    for (from, height) in authorities.into_iter().zip([2, 1, 1, 1]) {
        assert_eq!(node.mine(), Err(Error::NoQuorum));
        let answer = crate::message::Recollection {
            asked: node.replica.recall.asked,
            height,
            remembers: true,
            round: None,
            unreached_round: 1,
            locked_round: None,
            settings: None,
        };
        node.step(Incoming::Connected(from));
        node.step(Incoming::Received { from, message: Message::Recollection(answer) });
    }

    assert_eq!(node.mine(), Ok(()));
}

#[test]
fn mined_blocks_are_durable_before_a_peer_gets_them() {
    let mut node = SingleNode::new(4);
    let from = key(&node.keys[1]).account();
    node.step(Incoming::Connected(from));
    node.hold();
    node.mine_to(3);

    node.step(Incoming::Received { from, message: Message::Fetch(1) });
    assert!(node.out.iter().any(|out| matches!(out, Outgoing::Send { message: Message::Blocks(_), .. })));
    node.restart();
    assert_eq!(node.height(), 3);
}
