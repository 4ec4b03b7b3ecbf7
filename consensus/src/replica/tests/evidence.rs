//! Which evidence of double signing a node collects, and how long it keeps it.

use super::*;
use taonet_chain::{Signature, ledger::params::settings};

/// Two conflicting votes. Their signatures are not valid.
fn double_vote(voter: u8, height: u64, round: u32) -> Evidence {
    let voter = AccountId([voter; 32]);
    let signature = Signature([0; 64]);
    let vote = |value| Vote { height, round, kind: VoteKind::Prevote, value, voter, signature };
    Evidence::Votes(vote(None), vote(Some(Hash::ZERO)))
}

/// An observer on branch 1 that fetches the chain from its beginning. Authority 3 has precommitted nil at height 1.
fn fetching() -> TestReplica {
    let mut node = Setup { me: FOLLOWER, branch: 1, ..Setup::lost() }.open();
    node.receive(3, Message::Vote(node.vote(3, VoteKind::Precommit, 0, None)));
    node.report(1, 9);
    node
}

/// Peer 1 sends block 1, with a precommit of authority 3 in its certificate. Returns who is accused afterwards.
fn accused_after_block(node: &mut TestReplica) -> Vec<NodeId> {
    node.receive(1, Message::Blocks(vec![node.certified(node.block(1, NOW), &[1, 2, 3])]));
    node.step(Incoming::Wake(Timer::Work));

    assert_eq!(node.committed(), Some(1));
    node.replica.evidence.iter().map(|evidence| evidence.accused().0).collect()
}

#[test]
fn a_certificate_that_contradicts_a_vote_is_evidence() {
    let mut node = fetching();

    assert_eq!(accused_after_block(&mut node), [node.id(3)]);
}

#[test]
fn a_certificate_of_another_branch_is_no_evidence() {
    let mut node = fetching();
    node.network.branch = 0;

    assert_eq!(accused_after_block(&mut node), []);
}

#[test]
fn a_certificate_of_a_mined_series_is_no_evidence_because_it_may_be_unchecked() {
    let mut node = fetching();
    node.step(Incoming::Produce(crate::Production::Manual { horizon: 0 }));

    assert_eq!(accused_after_block(&mut node), []);
}

#[test]
fn a_certificate_that_agrees_with_a_vote_is_no_evidence() {
    let mut node = fetching();
    let value = Some(node.block(1, NOW).id());
    node.receive(2, Message::Vote(node.vote(2, VoteKind::Precommit, 0, value)));

    assert_eq!(accused_after_block(&mut node), [node.id(3)]);
}

#[test]
fn only_evidence_of_a_later_height_replaces_that_against_the_same_authority() {
    let mut node = TestReplica::new(4, 0);
    let first = double_vote(1, 5, 0);
    let later = double_vote(1, 6, 0);
    for evidence in [first.clone(), double_vote(1, 5, 1), double_vote(1, 4, 0)] {
        node.replica.add_evidence(evidence);
    }
    assert_eq!(node.replica.evidence, [first]);

    let against_another = double_vote(2, 7, 0);
    node.replica.add_evidence(later.clone());
    node.replica.add_evidence(against_another.clone());
    assert_eq!(node.replica.evidence, [later, against_another]);
}

#[test]
fn evidence_is_kept_against_at_most_128_authorities() {
    let mut node = TestReplica::new(4, 0);
    for voter in 0..=128 {
        node.replica.add_evidence(double_vote(voter, 1, 0));
    }

    assert_eq!(node.replica.evidence.len(), 128);
}

#[test]
fn evidence_is_dropped_when_its_window_has_passed() {
    let mut node = TestReplica::new(4, 0);
    let window = settings(node.replica.store()).limits.evidence_window;
    node.replica.add_evidence(double_vote(1, 5, 0));

    for (height, kept) in [(5 + window, 1), (6 + window, 0)] {
        node.replica.drop_evidence(&[], height);
        assert_eq!(node.replica.evidence.len(), kept, "at height {height}");
    }
}
