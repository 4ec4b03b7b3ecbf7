//! A key that runs twice, and a node that only meets its own past. The replica is the first of four authorities.

mod conditions;

use super::*;
use crate::{
    message::Recollection,
    replica::{duplicate::SILENT_BLOCKS, surroundings::SETTLING_MS},
};

const WITH_MY_KEY: [usize; 3] = [0, 1, 2];
const WITHOUT_IT: [usize; 3] = [1, 2, 3];

/// A node without blocks on `branch`. With `trust_empty`, it has been told that its key is new.
fn empty(branch: u32, trust_empty: bool) -> TestReplica {
    reopen_empty(TestReplica::new(4, 0), branch, trust_empty)
}

fn reopen_empty(mut node: TestReplica, branch: u32, trust_empty: bool) -> TestReplica {
    let (head, changes) = node.genesis.build().expect("a preset");
    let network = Network { branch, ..node.network };
    let config = Config { network, trust_empty, ..node.replica.config.clone() };
    let surroundings = Surroundings { has_secret_key: true, ..Surroundings::default() };

    let store = MemoryStore::new(head, &changes, 100);
    node.replica = Replica::open_in(surroundings, config, store, NOW, &mut node.out).expect("a valid store");
    node
}

impl TestReplica {
    /// These peers answer that they have their logs, and have not started `height`.
    fn hear_witnesses(&mut self, peers: &[usize], height: u64) {
        for peer in peers {
            let answer = Recollection { height, ..self.witness() };
            self.receive(*peer, Message::Recollection(answer));
        }
    }

    /// Commits blocks that these authorities have signed on branch 0.
    fn fetch_blocks(&mut self, count: u64, signers: [usize; 3]) {
        for _ in 0..count {
            let height = self.replica.height();
            let block = self.block(1, NOW + height * 250);
            let value = block.id();
            let votes = signers.map(|signer| self.vote(signer, VoteKind::Precommit, 0, Some(value)));
            let signatures = votes.map(|vote| (vote.voter, vote.signature)).to_vec();

            assert_eq!(self.replica.execute(value, block), Ok(()));
            self.replica.current.certificate = Some(Certificate { height, round: 0, value, signatures });
            self.replica.commit(value);
        }
    }

    fn stall(&mut self) {
        self.now += 2 * SETTLING_MS;
        self.report(1, self.replica.height());
    }

    /// Peer 1 shows the node a precommit of its key.
    fn show_own_vote(&mut self, height: u64) {
        let place = (height, 0, VoteKind::Precommit);
        let vote = Vote::sign(&self.keys[0], &self.network, place, Some(Hash([7; 32])));
        self.receive(1, Message::Votes(vec![vote]));
    }

    fn may_sign(&self) -> bool {
        self.replica.signing_key().is_some()
    }
}

#[test]
fn a_second_node_never_votes_even_if_it_was_told_that_its_key_is_new() {
    for (trust_empty, witnesses) in [(false, &[1, 2, 3][..]), (true, &[1, 2, 3]), (false, &[1, 2])] {
        let mut node = empty(0, trust_empty);
        node.fetch_blocks(3, WITH_MY_KEY);
        node.hear_witnesses(witnesses, 4);
        assert!(!node.may_sign());

        node.fetch_blocks(3, WITHOUT_IT);
        assert!(!node.may_sign(), "the other node's votes may only have been late");

        node.fetch_blocks(1, WITH_MY_KEY);
        if trust_empty {
            node.show_own_vote(7);
        }
        assert_eq!(node.replica.duplicate_key(), Some(7));

        node.fetch_blocks(SILENT_BLOCKS, WITHOUT_IT);
        node.stall();
        assert!(!node.may_sign());
    }
}

#[test]
fn signatures_from_before_the_loss_only_delay_the_node() {
    let mut node = empty(0, false);
    node.hear_witnesses(&[1, 2, 3], 4);
    node.fetch_blocks(4, WITH_MY_KEY);

    // It was the first to decide block 4, and had prevoted once more.
    node.receive(1, Message::Vote(node.vote(0, VoteKind::Prevote, 0, Some(Hash([7; 32])))));
    node.fetch_blocks(SILENT_BLOCKS, WITHOUT_IT);
    assert!(!node.may_sign());

    node.fetch_blocks(1, WITHOUT_IT);
    assert!(node.may_sign());
}

#[test]
fn a_new_precommit_that_a_witness_shows_is_proof_without_any_block() {
    let mut node = empty(0, false);
    node.hear_witnesses(&[1, 2, 3], 500);

    for (signer, height, expected) in [(0, 501, None), (1, 502, None), (0, 502, Some(502))] {
        let place = (height, 0, VoteKind::Precommit);
        let signed = Vote::sign(&node.keys[signer], &node.network, place, Some(Hash([7; 32])));
        node.receive(1, Message::Votes(vec![Vote { voter: node.id(0), ..signed }]));
        assert_eq!(node.replica.duplicate_key(), expected);
    }
}

#[test]
fn a_single_witness_gives_a_suspicion_that_ends_when_the_node_votes() {
    let mut node = empty(0, false);
    node.hear_witnesses(&[1], 4);
    node.fetch_blocks(4, WITH_MY_KEY);
    assert!(!node.replica.suspects_duplicate_key());

    node.fetch_blocks(1, WITH_MY_KEY);
    assert!(node.replica.suspects_duplicate_key());

    node.hear_witnesses(&[2, 3], 6);
    node.fetch_blocks(SILENT_BLOCKS, WITHOUT_IT);
    assert!(node.may_sign() && !node.replica.suspects_duplicate_key());
}

#[test]
fn witnesses_that_lag_behind_raise_no_alarm() {
    let mut node = empty(0, false);
    node.hear_witnesses(&[1, 2], 2);
    node.hear_witnesses(&[3], 6);
    node.fetch_blocks(5, WITH_MY_KEY);

    assert_eq!(node.replica.duplicate_key(), None);
}

#[test]
fn a_lagging_witness_that_the_chain_did_not_need_raises_no_alarm() {
    // This key is a quorum together with any other one.
    let mut node = TestReplica::new(4, 0);
    node.genesis.authorities[0].power *= 5;
    node.network.genesis = node.genesis.hash();

    let mut node = reopen_empty(node, 0, false);
    assert!(node.replica.is_quorum([&node.id(0), &node.id(3)]));

    node.hear_witnesses(&[3], 2);
    node.fetch_blocks(5, WITH_MY_KEY);
    assert_eq!(node.replica.duplicate_key(), None);
}

#[test]
fn a_chain_that_stalls_gets_the_vote_without_further_blocks() {
    for later_blocks in [0, 2] {
        let mut node = empty(0, false);
        node.fetch_blocks(3, WITH_MY_KEY);
        node.hear_witnesses(&[1, 2, 3], 4);
        node.fetch_blocks(later_blocks, WITHOUT_IT);
        assert!(!node.may_sign());

        node.stall();
        assert!(node.may_sign(), "after {later_blocks} blocks");
    }
}

#[test]
fn a_stall_does_not_let_the_node_into_a_round_in_which_its_key_has_voted() {
    let mut node = empty(0, false);
    node.fetch_blocks(3, WITH_MY_KEY);
    node.hear_witnesses(&[1, 2, 3], 4);
    node.fetch_blocks(2, WITHOUT_IT);

    node.receive(1, Message::Vote(node.vote(0, VoteKind::Prevote, 0, Some(Hash([7; 32])))));
    node.stall();
    assert!(!node.may_sign());

    node.hear_witnesses(&[1, 2, 3], 6);
    assert!(node.may_sign());
    assert_eq!(node.replica.current.agreement.abstention(&node.id(0)), Some(1));
}

#[test]
fn signatures_from_before_a_revert_are_not_foreign() {
    let mut node = empty(1, true);
    node.fetch_blocks(3, WITH_MY_KEY);

    assert!(node.may_sign());
}

/// A voting node that starts again in the middle of height 4.
fn restarted() -> TestReplica {
    let mut node = empty(0, true);
    node.fetch_blocks(3, WITHOUT_IT);
    node.replica.append_to_wal_and_handle(WalEntry::Start);

    node.restart_with_secret_key();
    node
}

impl TestReplica {
    fn restart_with_secret_key(&mut self) {
        let config = Config { trust_empty: false, ..self.replica.config.clone() };
        let surroundings = self.replica.surroundings.clone();
        let store = self.replica.store().clone();
        self.replica =
            Replica::open_in(surroundings, config, store, self.now, &mut self.out).expect("a valid store");

        for peer in WITHOUT_IT {
            self.step(Incoming::Connected(self.id(peer)));
        }
    }

    /// Gives the node every reason to vote at the height in progress, and returns whether it has.
    fn votes_when_prompted(&mut self) -> bool {
        let height = self.replica.height();
        self.now = self.now.max(self.replica.slot());

        self.step(Incoming::Wake(Timer::Start { height }));
        self.step(Incoming::Wake(Timer::Heartbeat));
        for peer in WITHOUT_IT {
            self.receive(peer, self.proposed(peer, 0, self.block(peer, self.now)));
            self.receive(peer, Message::Vote(self.vote(peer, VoteKind::Prevote, 0, None)));
        }
        self.step(Incoming::Wake(Timer::Timeout { height, round: 0, step: Step::Propose }));

        self.replica.agreement().votes(0, VoteKind::Prevote).any(|vote| vote.voter == self.id(0))
    }
}

#[test]
fn a_copy_that_is_shown_a_later_vote_stops_voting_without_any_block() {
    assert!(restarted().votes_when_prompted());

    let mut node = restarted();
    node.show_own_vote(70);
    assert!(!node.votes_when_prompted());

    node.fetch_blocks(1, WITH_MY_KEY);
    node.fetch_blocks(2 * SILENT_BLOCKS, WITHOUT_IT);
    assert!(!node.votes_when_prompted(), "that silence was before the vote");

    node.hear_witnesses(&[1, 2, 3], 71);
    node.show_own_vote(73);
    assert_eq!(node.replica.duplicate_key(), Some(73));
}

#[test]
fn a_peer_is_shown_the_vote_that_it_cannot_have_cast() {
    let mut node = restarted();
    let last = node.replica.store().block(3).expect("stored");
    node.replica.review_signatures(&last, false);

    for (height, is_shown) in [(3, false), (1, true)] {
        node.report(1, height);
        let shows = |out: &Outgoing| matches!(out, Outgoing::Send { message: Message::Votes(_), .. });
        assert_eq!(node.out.iter().any(shows), is_shown, "at height {height}");
    }
}

#[test]
fn a_restored_node_needs_no_witness_and_a_restart_changes_nothing() {
    for (restarts, stalls) in [(false, false), (false, true), (true, false), (true, true)] {
        let mut node = restarted();
        node.fetch_blocks(2, WITH_MY_KEY);
        if restarts {
            node.restart_with_secret_key();
        }

        node.fetch_blocks(SILENT_BLOCKS - 1, WITHOUT_IT);
        assert!(!node.votes_when_prompted());

        if stalls {
            node.stall();
        } else {
            node.fetch_blocks(1, WITHOUT_IT);
        }
        assert!(node.votes_when_prompted(), "restarts: {restarts}, stalls: {stalls}");
    }
}

#[test]
fn a_restored_node_sees_no_stall_while_an_authority_is_ahead() {
    let mut node = restarted();
    node.fetch_blocks(1, WITH_MY_KEY);
    node.report(2, 9);

    node.stall();
    assert!(!node.votes_when_prompted());
}

#[test]
fn witnesses_that_were_restored_too_raise_no_alarm() {
    let mut node = restarted();
    node.fetch_blocks(1, WITH_MY_KEY);
    node.hear_witnesses(&[1, 2, 3], 5);
    node.fetch_blocks(4, WITH_MY_KEY);

    let answer = Recollection { remembers: false, ..node.replica.recall.latest[&node.id(1)] };
    node.receive(1, Message::Recollection(answer));
    node.show_own_vote(8);

    assert_eq!(node.replica.duplicate_key(), None);
    assert!(!node.replica.suspects_duplicate_key());
}

#[test]
fn no_timer_makes_a_node_outdated() {
    let mut node = TestReplica::started(4, 0);
    node.step(Incoming::Wake(Timer::Timeout { height: 1, round: u32::MAX, step: Step::Waiting }));

    assert!(node.replica.guard().is_open());
}
