//! When an authority counts as unheard.

use super::*;

/// Ends some heights with a block of authority `proposer`, signed by the authorities 0 to 2.
fn pass(node: &mut TestReplica, heights: usize, proposer: usize, is_received: bool) {
    let decided = node.certified(node.block(proposer, NOW), &[0, 1, 2]);
    for _ in 0..heights {
        node.replica.take_attendance(&decided, is_received);
    }
}

#[test]
fn an_authority_is_unheard_after_two_turns_without_its_signature() {
    let mut node = TestReplica::started(4, 0);
    pass(&mut node, 7, 1, false);
    assert!(node.replica.unheard_authorities().is_empty());

    pass(&mut node, 1, 1, false);
    assert_eq!(node.replica.unheard_authorities(), [node.id(3)].into());
}

#[test]
fn a_fetched_block_says_nothing_against_an_authority() {
    let mut node = TestReplica::started(4, 0);
    pass(&mut node, 8, 1, true);

    assert!(node.replica.unheard_authorities().is_empty());
}

#[test]
fn an_authority_that_has_disconnected_is_unheard_until_it_proposes_or_votes() {
    let mut node = TestReplica::started(4, 0);
    for peer in [3, FOLLOWER] {
        node.step(Incoming::Disconnected(node.id(peer)));
    }
    assert_eq!(node.replica.unheard_authorities(), [node.id(3)].into());

    pass(&mut node, 1, 3, false);
    assert!(node.replica.unheard_authorities().is_empty());

    node.step(Incoming::Disconnected(node.id(3)));
    node.receive(1, Message::Vote(node.vote(3, VoteKind::Prevote, 0, None)));
    pass(&mut node, 1, 1, false);
    assert!(node.replica.unheard_authorities().is_empty());
}

#[test]
fn a_former_authority_is_not_unheard() {
    let mut node = TestReplica::started(4, 0);
    node.step(Incoming::Disconnected(node.id(3)));

    node.replica.chain.head.authorities = AuthoritySet::equal([0, 1, 2].map(|index| node.id(index)));
    pass(&mut node, 1, 1, false);
    assert!(node.replica.unheard_authorities().is_empty());
}
