//! Helpers for testing a single replica. The tests hold the keys of all other authorities and play their parts.

mod agreement;
mod attendance;
mod branches;
mod duplicate;
mod evidence;
mod fetching;
mod fuzz;
mod messages;
mod mining;
mod recall;
mod rejoin;
mod resend;
mod restricted;
mod serving;
mod settings;
mod setup;
mod signing;
mod slow_link;
mod snapshots;
mod sync;
mod timers;

use super::*;
use crate::{
    interface::{Acceptance, Misbehavior},
    message::{MAX_BLOCKS_PER_RESPONSE, MAX_MESSAGE_BYTES, Message, ProposedBlock, Status},
    store::MemoryStore,
    tendermint::Validity,
};
use setup::{FOLLOWER, Setup};
use std::collections::BTreeMap;
use taonet_chain::{
    AccountId, Authority, AuthoritySet, Block, Body, Call, Certificate, CommittedBlock, DevOptions, Draft,
    Genesis, Hash, Keypair, MainnetOptions, Network, Proposal, Transaction, Vote, VoteKind,
    beacon::round_secret, build, state::chunks::Entry,
};
use taonet_subnets::amount::Tao;

const NOW: Time = 1_700_000_000_000;

/// One replica, with the keys of all authorities of its network.
struct TestReplica {
    genesis: Genesis,
    network: Network,
    keys: Vec<Keypair>,
    replica: Replica<MemoryStore>,
    now: Time,
    out: Vec<Outgoing>,
}

impl TestReplica {
    /// Creates a network of `count` authorities. The replica is authority `me`, or an observer if `me == count`.
    fn new(count: u16, me: usize) -> TestReplica {
        let genesis = Genesis::dev(DevOptions { authorities: count, ..DevOptions::default() });
        let (head, changes) = genesis.build().expect("a preset");
        TestReplica::with(count, me, MemoryStore::new(head, &changes, 100), None)
    }

    /// Like `new`, but with the given store, and optionally with a block that the operator trusts.
    fn with(count: u16, me: usize, store: MemoryStore, trust: Option<(u64, Hash)>) -> TestReplica {
        let genesis = Genesis::dev(DevOptions { authorities: count, ..DevOptions::default() });
        let network = Network { genesis: genesis.hash(), branch: 0 };
        let uri = |index: u16| DevOptions::authority_uri(index);
        let keys: Vec<_> =
            (0..=count).map(|index| Keypair::from_uri(&uri(index)).expect("a constant")).collect();
        let key = keys[me].clone();
        let config = Config {
            network,
            timing: genesis.timing(),
            key,
            trust_empty: true,
            trust,
            chunk_bytes: crate::snapshot::MAX_CHUNK_BYTES,
        };
        let mut out = Vec::new();
        let replica = Replica::open(config, store, NOW, &mut out).expect("the store is valid");
        TestReplica { genesis, network, keys, replica, now: NOW, out }
    }

    /// Like `new`, but the other authorities have reported height 1, and that height has started.
    fn started(count: u16, me: usize) -> TestReplica {
        let mut node = TestReplica::new(count, me);
        for other in (0..usize::from(count)).filter(|other| *other != me) {
            node.step(Incoming::Connected(node.id(other)));
            node.report(other, 1);
        }
        node.step(Incoming::Wake(Timer::Start { height: 1 }));
        node
    }

    fn id(&self, index: usize) -> NodeId {
        self.keys[index].account()
    }

    /// Runs one step. Afterwards `out` contains only the output of this step.
    fn step(&mut self, incoming: Incoming) -> &[Outgoing] {
        self.out.clear();
        self.replica.step(self.now, incoming, &mut self.out);
        &self.out
    }

    fn receive(&mut self, from: usize, message: Message) -> Acceptance {
        let from = self.id(from);
        let verdicts: Vec<_> = self
            .step(Incoming::Received { from, message })
            .iter()
            .filter_map(|outgoing| match outgoing {
                Outgoing::Acceptance { from: about, verdict } if *about == from => Some(*verdict),
                _ => None,
            })
            .collect();
        let [verdict] = verdicts.as_slice() else { panic!("expected one verdict, got {verdicts:?}") };
        *verdict
    }

    fn report(&mut self, from: usize, height: u64) -> Acceptance {
        let status = Status {
            network: self.network,
            height,
            round: 0,
            step: Step::Waiting,
            proposal: false,
            prevotes: 0,
            precommits: 0,
        };
        self.receive(from, Message::Status(status))
    }

    /// The block that `author` would build now.
    fn block(&self, author: usize, timestamp_ms: Time) -> Block {
        self.block_with(author, timestamp_ms, Vec::new())
    }

    fn block_with(&self, author: usize, timestamp_ms: Time, transactions: Vec<Transaction>) -> Block {
        let height = self.replica.chain.head.height + 1;
        let draft = Draft {
            timestamp_ms,
            proposer: self.id(author),
            evidence: Vec::new(),
            transactions,
            beacon: round_secret(&self.network.genesis, height),
        };
        build(
            &self.network,
            &self.replica.chain.head,
            &self.replica.chain.store,
            &self.replica.chain.tree,
            draft,
        )
        .0
    }

    fn proposed(&self, author: usize, round: u32, block: Block) -> Message {
        let place = (block.header.height, round);
        let proposal = Proposal::sign(&self.keys[author], &self.network, place, block.id(), None);
        Message::Proposal(Box::new(ProposedBlock { proposal, block }))
    }

    fn vote(&self, voter: usize, kind: VoteKind, round: u32, value: Option<Hash>) -> Vote {
        Vote::sign(&self.keys[voter], &self.network, (self.replica.height(), round, kind), value)
    }

    fn own_votes(&self) -> Vec<(VoteKind, Option<Hash>)> {
        let votes = self.out.iter().filter_map(|outgoing| match outgoing {
            Outgoing::Broadcast(Message::Vote(vote)) => Some((vote.kind, vote.value)),
            _ => None,
        });
        votes.collect()
    }

    fn committed(&self) -> Option<u64> {
        self.out.iter().find_map(|outgoing| match outgoing {
            Outgoing::Committed(committed) => Some(committed.block.block.header.height),
            _ => None,
        })
    }

    fn sent(&self) -> Vec<(NodeId, Message)> {
        let sent = self.out.iter().filter_map(|outgoing| match outgoing {
            Outgoing::Send { to, message } => Some((*to, message.clone())),
            _ => None,
        });
        sent.collect()
    }
}

impl TestReplica {
    fn genesis_set(&self) -> taonet_chain::AuthoritySet {
        self.genesis.build().expect("a preset").0.authorities
    }
}

impl Replica<MemoryStore> {
    /// How many early messages are kept.
    fn early_messages(&self) -> usize {
        self.next.votes.len() + self.next.proposals.len() + self.current.early_proposals.len()
    }
}

/// A chain of blocks decided by four authorities.
fn decided_chain(length: u64) -> (TestReplica, Vec<CommittedBlock>) {
    let mut node = TestReplica::started(4, 0);
    for height in 1..=length {
        node.now += 250;
        node.step(Incoming::Wake(Timer::Start { height }));
        let proposer = (height % 4) as usize;
        if proposer != 0 {
            let block = node.block(proposer, node.now);
            let proposed = node.proposed(proposer, 0, block);
            node.receive(1, proposed);
        }
        let value = node.replica.current.agreement.proposal(0).map(|proposal| proposal.value);
        for kind in [VoteKind::Prevote, VoteKind::Precommit] {
            for voter in [1, 2] {
                let vote = node.vote(voter, kind, 0, value);
                node.receive(voter, Message::Vote(vote));
            }
        }
    }
    assert_eq!(node.replica.chain.head.height, length);
    let blocks =
        (1..=length).map(|height| node.replica.chain.store.block(height).expect("it is kept")).collect();
    (node, blocks)
}

fn work(node: &mut TestReplica) -> Vec<Outgoing> {
    let mut all = Vec::new();
    for _ in 0..MAX_BLOCKS_PER_RESPONSE {
        node.step(Incoming::Wake(Timer::Work));
        all.extend(node.out.iter().cloned());
    }
    all
}

/// A node that has just learned that authority 1 is at `height` and has requested blocks from that authority.
fn behind(height: u64) -> TestReplica {
    let mut node = TestReplica::new(4, 0);
    node.step(Incoming::Connected(node.id(1)));
    node.step(Incoming::Connected(node.id(2)));
    node.now += 10_000;
    node.report(1, height);
    assert_eq!(node.sent(), [(node.id(1), Message::Fetch(1))]);
    node
}

/// A chain, with the keys of all its present and future authorities.
struct Chain {
    genesis: Genesis,
    network: Network,
    store: MemoryStore,
    tree: Tree,
    keys: BTreeMap<AccountId, Keypair>,
}

impl Chain {
    /// A development network at block 0 that keeps `history` blocks.
    fn new(authorities: u16, history: u64) -> Chain {
        Chain::of(Genesis::dev(DevOptions { authorities, ..DevOptions::default() }), history)
    }

    /// A chain with one authority and no subnets, so that blocks are very cheap to build.
    fn bare(history: u64) -> Chain {
        let account = Chain::key(0).account();
        Chain::of(
            Genesis::mainnet(MainnetOptions {
                id: "bare".into(),
                sudo: account,
                authorities: vec![account],
                accounts: Vec::new(),
            }),
            history,
        )
    }

    /// A development network of four authorities, with these additional state entries.
    fn with_entries(entries: Vec<Entry>, history: u64) -> Chain {
        let mut chain = Chain::new(4, history);
        let (mut head, mut changes) = chain.genesis.build().expect("a preset");
        changes.extend(entries.into_iter().map(|(key, value)| (key, Some(value))));
        chain.tree = Tree::of(&MemoryStore::new(head.clone(), &changes, history));
        head.state_root = chain.tree.root();
        chain.store = MemoryStore::new(head, &changes, history);
        chain
    }

    fn of(genesis: Genesis, history: u64) -> Chain {
        let (head, changes) = genesis.build().expect("a preset");
        let store = MemoryStore::new(head, &changes, history);
        Chain {
            network: Network { genesis: genesis.hash(), branch: 0 },
            genesis,
            tree: Tree::of(&store),
            store,
            keys: (0..16).map(Chain::key).map(|key| (key.account(), key)).collect(),
        }
    }

    /// The key of authority `index`. Keys that are not in the genesis can become authorities later.
    fn key(index: u16) -> Keypair {
        Keypair::from_uri(&DevOptions::authority_uri(index)).expect("a constant")
    }

    /// The store as it is at block 0.
    fn empty_store(&self, history: u64) -> MemoryStore {
        let (head, changes) = self.genesis.build().expect("a preset");
        MemoryStore::new(head, &changes, history)
    }

    /// The configuration of a node with this key.
    fn config(&self, key: Keypair) -> Config {
        Config {
            network: self.network,
            timing: self.genesis.timing(),
            key,
            trust_empty: false,
            trust: None,
            chunk_bytes: crate::snapshot::MAX_CHUNK_BYTES,
        }
    }

    /// Decides one more block with these transactions.
    fn grow(&mut self, transactions: Vec<Transaction>) -> CommittedBlock {
        let head = self.store.head();
        let height = head.height + 1;
        let proposer = head.authorities.proposer(&self.network.genesis, height, 0).expect("not empty");
        let beacon = round_secret(&self.network.genesis, height);
        let draft = Draft { timestamp_ms: 0, proposer, evidence: Vec::new(), transactions, beacon };
        let (block, outcome) = build(&self.network, &head, &self.store, &self.tree, draft);
        let certificate = self.certify(&block, &head.authorities);
        let committed = CommittedBlock { block, certificate };
        self.store.commit(&committed, &outcome, &[]);
        self.tree.apply(outcome.delta);
        committed
    }

    /// Decides more blocks.
    fn extend(&mut self, blocks: u64) -> Vec<CommittedBlock> {
        (0..blocks).map(|_| self.grow(Vec::new())).collect()
    }

    /// Decides one more block, which replaces the authority set with these authorities, all with equal power.
    fn replace_authorities(&mut self, authorities: &[u16]) -> CommittedBlock {
        let authorities =
            authorities.iter().map(|index| Authority { id: Chain::key(*index).account(), power: 1 });
        let call = Call::SetAuthorities { authorities: authorities.collect() };
        let transaction = self.signed("//Alice", call);
        self.grow(vec![transaction])
    }

    /// A transaction of a development account.
    fn signed(&self, uri: &str, call: Call) -> Transaction {
        let key = Keypair::from_uri(uri).expect("a constant");
        let signer = key.account();
        let nonce = taonet_chain::ledger::accounts::nonce(&self.store, &signer);
        let (genesis, tip) = (self.network.genesis, Tao::ZERO);
        let body = Body { signer, nonce, genesis, valid_from: 0, valid_until: u64::MAX, tip, call };
        Transaction::sign(&key, body)
    }

    /// The certificate of `block` by all of `signers`.
    fn certify(&self, block: &Block, signers: &AuthoritySet) -> Certificate {
        let (height, value) = (block.header.height, block.id());
        let sign = |id: &AccountId| {
            let key = self.keys.get(id).expect("the keys of all authorities are here");
            let place = (height, 0, VoteKind::Precommit);
            (*id, Vote::sign(key, &self.network, place, Some(value)).signature)
        };
        let signatures = signers.iter().map(|authority| sign(&authority.id)).collect();
        Certificate { height, round: 0, value, signatures }
    }
}

/// Observers that are connected to each other with a latency of one millisecond.
struct Exchange {
    nodes: Vec<Replica<MemoryStore>>,
    now: Time,
    queue: BTreeMap<(Time, u64), (usize, Incoming)>,
    added: u64,
}

impl Exchange {
    /// Creates one node per store. None of the nodes is an authority, so the chain does not grow.
    fn of(stores: impl IntoIterator<Item = MemoryStore>, chain: &Chain) -> Exchange {
        let now = 1_700_000_000_000;
        let mut exchange = Exchange { nodes: Vec::new(), now, queue: BTreeMap::new(), added: 0 };
        for (index, store) in stores.into_iter().enumerate() {
            let key = Keypair::from_seed([100 + index as u8; 32]);
            let config = chain.config(key);
            let mut out = Vec::new();
            exchange.nodes.push(Replica::open(config, store, now, &mut out).expect("the store is valid"));
            exchange.apply(index, out);
        }
        for (a, b) in (0..exchange.nodes.len()).flat_map(|a| (0..a).map(move |b| (a, b))) {
            exchange.add(now, a, Incoming::Connected(Exchange::id(b)));
            exchange.add(now, b, Incoming::Connected(Exchange::id(a)));
        }
        exchange
    }

    fn id(index: usize) -> AccountId {
        Keypair::from_seed([100 + index as u8; 32]).account()
    }

    /// Runs until `done`, for at most a day, and returns the number of steps.
    fn run_until(&mut self, done: impl Fn(&[Replica<MemoryStore>]) -> bool) -> u64 {
        let end = self.now + 86_400_000;
        let mut steps = 0;
        while !done(&self.nodes) {
            let ((at, _), (index, incoming)) = self.queue.pop_first().expect("heartbeats never end");
            assert!(at < end, "the condition was not met within a simulated day");
            self.now = at;
            let mut out = Vec::new();
            self.nodes[index].step(at, incoming, &mut out);
            self.apply(index, out);
            steps += 1;
        }
        steps
    }

    fn add(&mut self, at: Time, index: usize, incoming: Incoming) {
        self.added += 1;
        self.queue.insert((at, self.added), (index, incoming));
    }

    fn apply(&mut self, index: usize, out: Vec<Outgoing>) {
        for outgoing in out {
            match outgoing {
                Outgoing::WakeAt { at, timer } => self.add(at.max(self.now), index, Incoming::Wake(timer)),
                Outgoing::Send { to, message } => {
                    let bytes = borsh::object_length(&message).expect("the message can be encoded");
                    assert!(bytes <= MAX_MESSAGE_BYTES, "a message of {bytes} bytes is too long");
                    let from = Exchange::id(index);
                    let to = (0..self.nodes.len()).find(|node| Exchange::id(*node) == to);
                    let to = to.expect("the recipient is a known node");
                    self.add(self.now + 1, to, Incoming::Received { from, message });
                }
                Outgoing::Penalty { .. } => panic!("an honest node was penalized: {outgoing:?}"),
                _ => {}
            }
        }
    }
}
