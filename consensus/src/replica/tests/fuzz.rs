//! Sends random messages to a replica and checks these rules after every step.
//!
//! Rules:
//! 1. Nothing panics, and every message gets exactly one verdict.
//! 2. The replica never accepts a forged message, and never penalizes an honest one.
//! 3. The replica never signs conflicting messages, whatever the other three authorities do.
//! 4. Memory is bounded: every collection in the replica stays within its limit.
//! 5. The chain grows only by certified blocks, its invariants hold, and replaying the log gives the same state.

use super::*;
use crate::{
    mempool::{MAX_BYTES, MAX_TRANSACTIONS},
    peers::MAX_PEERS,
};
use fuzzing::{Random, damaged, fuzz, one_form};
use std::collections::BTreeSet;
use taonet_chain::{Proof, ledger::accounts, violations};
use taonet_tendermint::{ROUNDS_AHEAD, ROUNDS_BEHIND};

/// The replica under attack is authority 0 of four; the attackers hold the keys of all others.
const AUTHORITIES: u16 = 4;

/// The number of peers: the three other authorities, and three nodes that are not authorities.
const PEERS: u64 = 6;

/// The number of steps in one fuzz case.
const STEPS: u64 = 150;

/// The maximum number of messages that one step may send to one peer (votes, proposals, blocks and a status).
const ANSWERS: usize = 5;

/// What the verdict about a message must be.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Due {
    /// A valid message: its sender must not be penalized.
    NoReject,
    /// A forged message: the replica must not forward it.
    NoAccept,
    /// Any verdict is allowed.
    Any,
}

/// The attackers' state, including what they have observed of the replica under attack (the victim).
struct Attack {
    node: TestReplica,
    strangers: Vec<Keypair>,
    /// The encoded messages sent so far. They serve as inputs for mutation.
    sent: Vec<Vec<u8>>,
    /// Timers the victim asked for.
    timers: Vec<(Time, Timer)>,
    /// What the victim signed: votes by height, round and kind; proposals by height and round.
    votes: BTreeMap<(u64, u32, VoteKind), Option<Hash>>,
    proposals: BTreeMap<(u64, u32), Hash>,
    /// The blocks seen at the current height. `rounds` holds the rounds that the victim has entered at that height.
    blocks: Vec<Block>,
    rounds: BTreeSet<u32>,
    /// The authorities of the current height.
    authorities: AuthoritySet,
    height: u64,
    /// The height of the victim's last request for blocks, by peer.
    requested: BTreeMap<NodeId, u64>,
}

impl Attack {
    fn new(random: &mut Random) -> Attack {
        let mut node = TestReplica::new(AUTHORITIES, 0);
        let opening = std::mem::take(&mut node.out);
        let strangers = (0..PEERS).map(|index| Keypair::from_seed([100 + index as u8; 32])).collect();
        let (votes, proposals) = (BTreeMap::new(), BTreeMap::new());
        let (sent, timers, blocks, rounds) = (Vec::new(), Vec::new(), Vec::new(), BTreeSet::new());
        let authorities = node.genesis_set();
        let mut attack = Attack {
            node,
            strangers,
            sent,
            timers,
            votes,
            proposals,
            blocks,
            rounds,
            authorities,
            height: 1,
            requested: BTreeMap::new(),
        };
        attack.watch(opening);
        // In most runs the height has started; in the others, random messages may start it.
        if random.chance(80) {
            for peer in 0..3 {
                let peer = attack.peer(peer);
                attack.step(Incoming::Connected(peer), Due::Any);
                let status = attack.status(1);
                attack
                    .step(Incoming::Received { from: peer, message: Message::Status(status) }, Due::NoReject);
            }
        }
        attack
    }

    fn status(&self, height: u64) -> Status {
        let (network, step) = (self.node.network, Step::Waiting);
        Status { network, height, round: 0, step, proposal: false, prevotes: 0, precommits: 0 }
    }

    fn peer(&self, index: u64) -> NodeId {
        match index {
            0..=2 => self.node.id(1 + index as usize),
            index => self.strangers[index as usize - 3].account(),
        }
    }

    fn key(&self, random: &mut Random) -> Keypair {
        let authority = &self.node.keys[random.between(1, 3) as usize];
        if random.chance(85) { authority.clone() } else { self.strangers[0].clone() }
    }

    fn is_authority(&self, key: &Keypair) -> bool {
        self.node.replica.chain.head.authorities.power(&key.account()) > 0
    }

    /// Runs one step of the victim, and checks the rules.
    fn step(&mut self, incoming: Incoming, due: Due) {
        if let Incoming::Received { message, .. } = &incoming
            && self.sent.len() < 64
        {
            self.sent.push(message.encode());
        }
        let received = matches!(incoming, Incoming::Received { .. });
        let shown = incoming.clone();
        let out = self.node.step(incoming).to_vec();
        let verdicts: Vec<Acceptance> = out
            .iter()
            .filter_map(|outgoing| match outgoing {
                Outgoing::Acceptance { verdict, .. } => Some(*verdict),
                _ => None,
            })
            .collect();
        assert_eq!(verdicts.len(), usize::from(received), "one verdict per message: {shown:?}");
        for verdict in verdicts {
            let rejected = matches!(verdict, Acceptance::Reject(_));
            assert!(due != Due::NoReject || !rejected, "a valid message got {verdict:?}: {shown:?}");
            assert!(
                due != Due::NoAccept || verdict != Acceptance::Accept,
                "a forged message was accepted: {shown:?}"
            );
        }
        self.watch(out);
        self.check_bounds();
    }

    /// Records the victim's messages.
    fn watch(&mut self, out: Vec<Outgoing>) {
        let (genesis, me) = (self.node.network, self.node.id(0));
        let mut per_peer = BTreeMap::new();
        for outgoing in out {
            match outgoing {
                Outgoing::WakeAt { at, timer } => self.timers.push((at, timer)),
                Outgoing::Send { to, message } => {
                    assert!(
                        message.encode().len() <= crate::MAX_MESSAGE_BYTES,
                        "a response exceeds the maximum message length"
                    );
                    if let Message::Fetch(height) = message {
                        self.requested.insert(to, height);
                    }
                    *per_peer.entry(to).or_insert(0) += 1;
                }
                Outgoing::Broadcast(Message::Vote(vote)) => {
                    assert!(vote.voter == me && vote.verify(&genesis));
                    let said = self.votes.entry((vote.height, vote.round, vote.kind)).or_insert(vote.value);
                    assert_eq!(*said, vote.value, "the victim signed two conflicting votes");
                }
                Outgoing::Broadcast(Message::Proposal(proposed)) => {
                    let proposal = &proposed.proposal;
                    let said =
                        self.proposals.entry((proposal.height, proposal.round)).or_insert(proposal.value);
                    assert_eq!(*said, proposal.value, "the victim signed two conflicting proposals");
                    self.blocks.push(proposed.block);
                }
                Outgoing::Committed(committed) => {
                    let height = committed.block.block.header.height;
                    assert_eq!(height, self.height, "the chain grows by one block at a time");
                    let certificate = &committed.block.certificate;
                    certificate.verify(&genesis, &self.authorities).expect("a quorum decided it");
                    self.authorities = committed.authorities.clone();
                    self.height = height + 1;
                    self.blocks.clear();
                    self.rounds.clear();
                }
                _ => {}
            }
        }
        self.rounds.insert(self.node.replica.current.agreement.round());
        self.timers.truncate(256);
        assert!(per_peer.values().all(|count| *count <= ANSWERS), "{per_peer:?}");
    }

    /// Checks rule 4: memory is bounded.
    fn check_bounds(&self) {
        let replica = &self.node.replica;
        assert!(
            replica.mempool.len() <= MAX_TRANSACTIONS
                && replica.mempool.transactions().map(Transaction::size).sum::<usize>() <= MAX_BYTES
        );
        assert!(replica.peers.ids().count() <= MAX_PEERS);
        assert!(replica.evidence.len() <= usize::from(AUTHORITIES));
        let authorities = usize::from(AUTHORITIES);
        let rounds = (ROUNDS_BEHIND + 1 + ROUNDS_AHEAD) as usize;
        assert!(replica.current.future_votes.len() <= authorities);
        assert!(
            replica.early_messages() <= 2 * 3 * authorities,
            "each authority may have two votes and one proposal in each of two rounds"
        );
        assert!(replica.current.blocks.len() <= 2 * rounds + 2);
    }
}

// What attackers send.
impl Attack {
    fn number(&self, random: &mut Random) -> u64 {
        let height = self.height;
        match random.below(10) {
            0 => height.saturating_sub(1),
            1 => height + 1,
            2 => random.bits(),
            3 => u64::MAX,
            _ => height,
        }
    }

    fn round(&self, random: &mut Random) -> u32 {
        let round = self.node.replica.current.agreement.round();
        match random.below(12) {
            0..=1 => round.saturating_add(1),
            2 => random.below(40) as u32,
            3 => u32::MAX - random.below(2) as u32,
            4 => round.saturating_add(ROUNDS_AHEAD + random.below(3) as u32),
            _ => round,
        }
    }

    fn kind(random: &mut Random) -> VoteKind {
        if random.chance(50) { VoteKind::Prevote } else { VoteKind::Precommit }
    }

    fn value(&self, random: &mut Random) -> Option<Hash> {
        match random.below(8) {
            0..=1 => None,
            2 => Some(Hash([random.bits() as u8; 32])),
            _ => random.pick(&self.blocks).map(Block::id),
        }
    }

    fn vote_message(&self, random: &mut Random) -> (Message, Due) {
        let key = self.key(random);
        let place = (self.number(random), self.round(random), Attack::kind(random));
        let mut vote = Vote::sign(&key, &self.node.network, place, self.value(random));
        let forged = random.chance(15);
        if forged {
            vote.signature.0[random.below(64) as usize] ^= 1 << random.below(8);
        }
        let due = match (forged, self.is_authority(&key)) {
            (false, true) => Due::NoReject,
            _ => Due::NoAccept,
        };
        (Message::Vote(vote), due)
    }

    /// A block that follows the head, sometimes with an error.
    fn draft_block(&mut self, random: &mut Random) -> Block {
        if random.chance(50)
            && let Some(block) = random.pick(&self.blocks)
        {
            return block.clone();
        }
        let author = random.between(0, 3) as usize;
        let time = self.node.now + random.below(3_000);
        let mut block = self.node.block(author, time);
        match random.below(12) {
            0 => block.header.timestamp_ms = random.bits(),
            1 => block.header.state_root = Hash([9; 32]),
            2 => block.header.height = random.bits(),
            3 => block.transactions = vec![self.transaction(random).0],
            _ => {}
        }
        if self.blocks.len() < 8 {
            self.blocks.push(block.clone());
        }
        block
    }

    fn proposal_message(&mut self, random: &mut Random) -> (Message, Due) {
        let block = self.draft_block(random);
        let place = (self.number(random), self.round(random));
        let proposer = self.node.replica.current.agreement.proposer(place.1);
        let turn = self.node.keys.iter().find(|key| Some(key.account()) == proposer).cloned();
        let key = turn.filter(|key| key.account() != self.node.id(0) && random.chance(85));
        let key = key.unwrap_or_else(|| self.key(random));
        let polka = random.chance(30).then(|| self.polka(random, place, block.id()));
        let network = self.node.network;
        let mut proposal = Proposal::sign(&key, &network, place, block.id(), polka);
        let forged = random.chance(15);
        if forged {
            proposal.signature.0[random.below(64) as usize] ^= 1 << random.below(8);
        }
        (
            Message::Proposal(Box::new(ProposedBlock { proposal, block })),
            if forged { Due::NoAccept } else { Due::Any },
        )
    }

    fn polka(&self, random: &mut Random, (height, round): (u64, u32), value: Hash) -> (u32, Vec<Vote>) {
        let valid_round = round.saturating_sub(random.below(3) as u32);
        let place = (height, valid_round, VoteKind::Prevote);
        let count = if random.chance(70) { 3 } else { random.below(5) as usize };
        let voters = self.node.keys.iter().skip(1).cycle().take(count);
        (valid_round, voters.map(|key| Vote::sign(key, &self.node.network, place, Some(value))).collect())
    }

    fn transaction(&self, random: &mut Random) -> (Transaction, Due) {
        let uri = *random.pick(&taonet_chain::keys::DEV_ACCOUNTS).expect("it is not empty");
        let key = Keypair::from_uri(uri).expect("a constant");
        let signer = key.account();
        let next = accounts::nonce(&self.node.replica.chain.store, &signer);
        let nonce = if random.chance(80) { next + random.below(4) } else { random.bits() };
        let genesis = if random.chance(95) { self.node.genesis.hash() } else { Hash([1; 32]) };
        let bits = random.below(50);
        let tip = Tao::new(random.below(1 << bits));
        let call = Call::Transfer {
            to: AccountId([random.bits() as u8; 32]),
            amount: Tao::new(random.below(1 << 20)),
        };
        let valid_until = if random.chance(90) { u64::MAX } else { random.below(5) };
        let body = Body { signer, nonce, genesis, valid_from: 0, valid_until, tip, call };
        let mut transaction = Transaction::sign(&key, body);
        let forged = random.chance(10);
        if forged && let Proof::Signature(signature) = &mut transaction.proof {
            signature.0[random.below(64) as usize] ^= 1 << random.below(8);
        }
        let ours = genesis == self.node.genesis.hash();
        (transaction, if forged || !ours { Due::NoAccept } else { Due::NoReject })
    }

    /// The next block, certified by the three attackers. The block or its certificate is sometimes invalid.
    fn decided(&mut self, random: &mut Random) -> CommittedBlock {
        let block = self.draft_block(random);
        let mut committed = self.sign_off(block, random.below(3) as u32);
        let signatures = &mut committed.certificate.signatures;
        match random.below(8) {
            0 => signatures.truncate(2),
            1 => signatures.extend(signatures.first().copied()),
            2 => signatures.swap(0, 1),
            _ => {}
        }
        committed
    }

    fn status_message(&self, random: &mut Random) -> (Message, Due) {
        let mut status = self.status(self.number(random));
        (status.round, status.step) = (self.round(random), self.node.replica.current.agreement.step());
        (status.proposal, status.prevotes) = (random.chance(50), u128::from(random.bits()));
        let other = random.chance(10);
        if other {
            status.network.genesis = Hash([8; 32]);
        }
        (Message::Status(status), if other { Due::NoAccept } else { Due::NoReject })
    }

    fn message(&mut self, random: &mut Random) -> (Message, Due) {
        match random.below(16) {
            0..=4 => self.vote_message(random),
            5..=6 => self.proposal_message(random),
            7..=8 => {
                let (transaction, due) = self.transaction(random);
                (Message::Transaction(transaction), due)
            }
            9..=10 => self.status_message(random),
            11 => {
                let count = random.below(9);
                let votes = (0..count).filter_map(|_| match self.vote_message(random).0 {
                    Message::Vote(vote) => Some(vote),
                    _ => None,
                });
                (Message::Votes(votes.collect()), Due::Any)
            }
            12 => (Message::Fetch(self.number(random)), Due::NoReject),
            13 => {
                let blocks = (0..random.below(3)).map(|_| self.decided(random)).collect();
                // These blocks may have errors. `agree` sends valid ones, which must not be rejected.
                (Message::Blocks(blocks), Due::Any)
            }
            _ => {
                let nearly = (0..32).find_map(|_| Message::decode(&damaged(random, &self.sent)).ok());
                (nearly.unwrap_or(Message::Fetch(0)), Due::Any)
            }
        }
    }

    fn timer(&mut self, random: &mut Random) -> Timer {
        if random.chance(80) && !self.timers.is_empty() {
            let at = random.below(self.timers.len() as u64) as usize;
            let (time, timer) = self.timers.swap_remove(at);
            if random.chance(90) {
                self.node.now = self.node.now.max(time);
            }
            return timer;
        }
        let step =
            *random.pick(&[Step::Waiting, Step::Propose, Step::Prevote, Step::Precommit]).expect("a step");
        match random.below(4) {
            0 => Timer::Work,
            1 => Timer::Heartbeat,
            2 => Timer::Start { height: self.number(random) },
            _ => Timer::Timeout { height: self.number(random), round: self.round(random), step },
        }
    }

    /// The three attackers honestly decide a block, so that the attack reaches more than one height.
    fn agree(&mut self, random: &mut Random) {
        let author = random.between(1, 3) as usize;
        let block = self.node.block(author, self.node.now);
        let (height, round, value) = (self.height, self.node.replica.current.agreement.round(), block.id());
        let blocks = self.sign_off(block.clone(), round);
        if random.chance(30) {
            let from = self.peer(0);
            // An honest response starts at the requested height.
            let is_honest = self.requested.get(&from).is_none_or(|first| *first == height);
            let due = if is_honest { Due::NoReject } else { Due::Any };
            self.step(Incoming::Received { from, message: Message::Blocks(vec![blocks]) }, due);
        }
        let proposer = self.node.replica.current.agreement.proposer(round);
        if let Some(key) = self.node.keys[1..].iter().find(|key| Some(key.account()) == proposer) {
            let proposal = Proposal::sign(key, &self.node.network, (height, round), value, None);
            let message = Message::Proposal(Box::new(ProposedBlock { proposal, block }));
            self.step(Incoming::Received { from: self.peer(0), message }, Due::NoReject);
        }
        for kind in [VoteKind::Prevote, VoteKind::Precommit] {
            for voter in 1..=3 {
                let place = (height, round, kind);
                let vote = Vote::sign(&self.node.keys[voter], &self.node.network, place, Some(value));
                // Authorities that were caught voting twice have no power any more.
                let due =
                    if self.is_authority(&self.node.keys[voter]) { Due::NoReject } else { Due::NoAccept };
                self.step(Incoming::Received { from: self.peer(1), message: Message::Vote(vote) }, due);
            }
        }
    }

    /// A block with the precommits of all attackers.
    fn sign_off(&self, block: Block, round: u32) -> CommittedBlock {
        let (height, value) = (block.header.height, block.id());
        let sign = |key: &Keypair| {
            let vote = Vote::sign(key, &self.node.network, (height, round, VoteKind::Precommit), Some(value));
            (key.account(), vote.signature)
        };
        let signatures = self.node.keys[1..=3].iter().map(sign).collect();
        CommittedBlock { block, certificate: Certificate { height, round, value, signatures } }
    }

    /// Performs one random action.
    fn attack_once(&mut self, random: &mut Random) {
        let from = self.peer(random.below(PEERS));
        match random.below(20) {
            0 => self.step(Incoming::Connected(from), Due::Any),
            1 => self.step(Incoming::Disconnected(from), Due::Any),
            2 => {
                let (transaction, _) = self.transaction(random);
                self.step(Incoming::Submitted(transaction), Due::Any);
            }
            3..=8 => {
                let timer = self.timer(random);
                self.step(Incoming::Wake(timer), Due::Any);
            }
            9 => self.node.now = self.node.now.saturating_add(random.below(5_000)),
            10 if random.chance(10) => self.crash(random),
            11..=12 => self.agree(random),
            _ => {
                let (message, due) = self.message(random);
                self.step(Incoming::Received { from, message }, due);
            }
        }
    }

    /// The victim restarts after a power failure, without its unsynced writes.
    fn crash(&mut self, random: &mut Random) {
        let replica = &self.node.replica;
        let (config, mut store) = (replica.config.clone(), replica.chain.store.clone());
        store.lose_power(random.below(store.at_risk() as u64 + 1) as usize);
        let mut out = Vec::new();
        self.node.replica =
            Replica::open(config, store, self.node.now, &mut out).expect("its store is valid");
        self.timers.clear();
        self.height = self.node.replica.chain.head.height + 1;
        self.authorities = self.node.replica.chain.head.authorities.clone();
        self.blocks.clear();
        self.rounds.clear();
        self.watch(out);
    }

    /// Checks rule 5 at the end of a run.
    fn check_end(&self) {
        let replica = &self.node.replica;
        assert_eq!(violations(&replica.chain.store), Vec::new());
        // The log holds only inputs that the agreement used, so the number of logged votes is bounded.
        let log = replica.chain.store.read_wal();
        let votes = log.iter().filter(|record| matches!(record, WalEntry::Vote(_))).count();
        let rounds = self.rounds.len() + (ROUNDS_BEHIND + 1 + ROUNDS_AHEAD) as usize;
        assert!(votes <= 4 * usize::from(AUTHORITIES) * rounds, "{votes} votes logged in {rounds} rounds");
        let again =
            Replica::open(replica.config.clone(), replica.chain.store.clone(), replica.now, &mut Vec::new());
        assert_eq!(
            again.expect("its store is valid").current.agreement,
            replica.current.agreement,
            "replaying the log must restore the same agreement"
        );
    }
}

#[test]
fn random_messages_break_no_rule() {
    let (mut blocks, mut rounds) = (0, BTreeSet::new());
    fuzz(12, |random| {
        let mut attack = Attack::new(random);
        for _ in 0..STEPS {
            attack.attack_once(random);
        }
        attack.check_end();
        blocks += attack.height - 1;
        rounds.insert(attack.node.replica.current.agreement.round());
    });
    println!("{blocks} blocks were decided under attack, rounds {rounds:?}");
}

/// A damaged message or log entry either fails to decode or is canonical.
#[test]
fn messages_and_records_decode_or_fail() {
    let random = &mut Random::new(1);
    let mut attack = Attack::new(random);
    let mut records = BTreeSet::new();
    while attack.sent.len() < 64 || attack.height < 4 {
        attack.attack_once(random);
        let log = attack.node.replica.chain.store.read_wal();
        records.extend(log.iter().map(|record| borsh::to_vec(record).expect("it can be encoded")));
    }
    let records: Vec<Vec<u8>> = records.into_iter().collect();
    let mut decoded = [0, 0];
    fuzz(10_000, |random| {
        let bytes = damaged(random, &attack.sent);
        if let Ok(message) = Message::decode(&bytes) {
            assert_eq!(message.encode(), bytes, "{message:?}");
            decoded[0] += 1;
        }
        decoded[1] += usize::from(one_form::<WalEntry>(&damaged(random, &records)).is_some());
    });
    assert!(decoded.iter().all(|count| *count > 0), "some damaged inputs must decode: {decoded:?}");
}

/// One authority votes in every round. Only the rounds near the current one use memory.
#[test]
fn votes_for_rounds_that_never_come_take_no_room() {
    let mut node = TestReplica::started(AUTHORITIES, 0);
    for round in (0..200).chain(u32::MAX - 200..=u32::MAX) {
        for kind in [VoteKind::Prevote, VoteKind::Precommit] {
            let vote = node.vote(1, kind, round, None);
            assert!(!matches!(node.receive(1, Message::Vote(vote)), Acceptance::Reject(_)), "round {round}");
        }
    }
    let log = node.replica.chain.store.read_wal();
    assert!(log.len() <= 2 * (ROUNDS_AHEAD as usize + 1) + 4, "{} records", log.len());
    assert_eq!(node.replica.current.future_votes.len(), 1);
}

/// Unknown peers connect and disconnect with new ids.
#[test]
fn new_ids_take_no_memory() {
    let mut node = TestReplica::started(AUTHORITIES, 0);
    for name in 0..1_000u32 {
        let mut id = [7; 32];
        id[..4].copy_from_slice(&name.to_le_bytes());
        let from = AccountId(id);
        node.step(Incoming::Connected(from));
        let status = Status { height: u64::MAX, ..status_at(&node) };
        node.step(Incoming::Received { from, message: Message::Status(status) });
    }
    assert_eq!(node.replica.peers.ids().count(), MAX_PEERS);
}

fn status_at(node: &TestReplica) -> Status {
    let (network, step) = (node.network, Step::Waiting);
    Status { network, height: 1, round: 0, step, proposal: false, prevotes: 0, precommits: 0 }
}
