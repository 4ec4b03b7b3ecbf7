//! Opens a replica in a chosen situation, and has shortcuts for what its peers say.

use super::*;
use crate::message::Recollection;

/// The peer that is no authority.
pub(super) const FOLLOWER: usize = 4;

/// The situation in which a replica starts. Nobody has told it that its key is new.
pub(super) struct Setup {
    pub(super) genesis: Genesis,
    pub(super) me: usize,
    pub(super) branch: u32,
    /// How many blocks its store has.
    pub(super) blocks: u64,
    pub(super) log: Vec<WalEntry>,
    pub(super) surroundings: Surroundings,
}

impl Setup {
    /// The first of four authorities at block 0, with its whole log.
    pub(super) fn voting() -> Setup {
        Setup {
            genesis: Genesis::dev(DevOptions::default()),
            me: 0,
            branch: 0,
            blocks: 0,
            log: vec![WalEntry::Joined],
            surroundings: Surroundings::default(),
        }
    }

    /// The same authority after the loss of its log.
    pub(super) fn lost() -> Setup {
        Setup { log: vec![WalEntry::Observing], ..Setup::voting() }
    }

    /// Moves it to a network that is not for development.
    pub(super) fn public(mut self) -> Setup {
        self.genesis.dev = false;
        self
    }

    /// Gives it a note, outside its store, of where it has last signed.
    pub(super) fn last_signed(mut self, branch: u32, height: u64) -> Setup {
        self.surroundings.last_signed = Some(LogPosition { branch, height, checksum: 1 });
        self
    }

    /// Opens the replica, and connects it to the other authorities and to the follower.
    pub(super) fn open(self) -> TestReplica {
        let mut chain = Chain::of(self.genesis, 100);
        chain.extend(self.blocks);
        for entry in &self.log {
            chain.store.append_to_wal(entry);
        }

        let keys: Vec<Keypair> = (0..=4).map(Chain::key).collect();
        let network = Network { branch: self.branch, ..chain.network };
        let config = Config { network, ..chain.config(keys[self.me].clone()) };
        let mut out = Vec::new();
        let replica =
            Replica::open_in(self.surroundings, config, chain.store, NOW, &mut out).expect("a valid store");

        let mut node = TestReplica { genesis: chain.genesis, network, keys, replica, now: NOW, out };
        for peer in 0..=FOLLOWER {
            node.step(Incoming::Connected(node.id(peer)));
        }
        node
    }
}

impl TestReplica {
    /// Lets time pass, and fires the heartbeat.
    pub(super) fn wait(&mut self, ms: Time) {
        self.now += ms;
        self.step(Incoming::Wake(Timer::Heartbeat));
    }

    /// Fires a timeout of the height in progress.
    pub(super) fn time_out(&mut self, round: u32, step: Step) {
        self.step(Incoming::Wake(Timer::Timeout { height: self.replica.height(), round, step }));
    }

    /// The answer of a peer that has its log, and has not started the height in progress.
    pub(super) fn witness(&self) -> Recollection {
        Recollection {
            asked: self.replica.recall.asked,
            height: self.replica.height(),
            remembers: true,
            round: None,
            unreached_round: 1,
            locked_round: None,
            settings: None,
        }
    }

    /// Each of these peers gives this answer.
    pub(super) fn hear(&mut self, peers: &[usize], answer: Recollection) {
        for peer in peers {
            self.receive(*peer, Message::Recollection(answer));
        }
    }

    /// Each of these peers asks the question of a node that has lost its log.
    pub(super) fn hear_recall(&mut self, peers: &[usize]) {
        for peer in peers {
            self.receive(*peer, Message::Recall { asked: 7 });
        }
    }

    /// The block with a certificate of round 0 by these signers, on the branch of `self.network`.
    pub(super) fn certified(&self, block: Block, signers: &[usize]) -> CommittedBlock {
        let height = block.header.height;
        let value = block.id();
        let sign = |signer: &usize| {
            let place = (height, 0, VoteKind::Precommit);
            (self.id(*signer), Vote::sign(&self.keys[*signer], &self.network, place, Some(value)).signature)
        };

        let signatures = signers.iter().map(sign).collect();
        CommittedBlock { block, certificate: Certificate { height, round: 0, value, signatures } }
    }

    /// Commits a block as if a peer had sent it, and releases the outputs.
    pub(super) fn commit(&mut self, CommittedBlock { block, certificate }: CommittedBlock) {
        let value = block.id();
        assert_eq!(self.replica.execute(value, block), Ok(()));
        self.replica.current.certificate = Some(certificate);
        self.replica.commit(value);

        self.out.clear();
        self.replica.sync_wal_and_release(&mut self.out);
    }

    /// Commits a block that the authorities 1 to 3 have decided.
    pub(super) fn commit_next(&mut self) {
        self.commit(self.certified(self.block(1, self.now), &[1, 2, 3]));
    }

    /// Makes the rate limit refuse `peer` for the next millisecond.
    pub(super) fn use_up_allowance(&mut self, peer: usize) {
        let id = self.id(peer);
        while self.replica.peers.allows(&id, self.now) {}
    }

    /// The peers to which the last step has sent a message of some kind.
    pub(super) fn receivers(&self, is_of_kind: impl Fn(&Message) -> bool) -> Vec<usize> {
        let sent = self.sent();
        let has_got = |peer: &usize| sent.iter().any(|(to, sent)| *to == self.id(*peer) && is_of_kind(sent));
        (0..self.keys.len()).filter(has_got).collect()
    }

    /// A transaction of `//Alice` with a remark of this length.
    pub(super) fn remark(&self, nonce: u64, length: usize) -> Transaction {
        let key = Keypair::from_uri("//Alice").expect("a constant");
        let body = Body {
            signer: key.account(),
            nonce,
            genesis: self.network.genesis,
            valid_from: 0,
            valid_until: 100,
            tip: Tao::ZERO,
            call: Call::Remark { bytes: vec![0; length] },
        };
        Transaction::sign(&key, body)
    }
}
