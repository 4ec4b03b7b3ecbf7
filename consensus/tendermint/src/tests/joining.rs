//! Abstentions, and an authority that joins in the middle of a height.

use super::*;

fn observer(me: u8) -> Node {
    Node { agreement: Agreement::new(None, GENESIS, HEIGHT, set()), me }.given([Input::Start])
}

fn join(me: u8, round: u32, locked: Option<u32>) -> Input {
    Input::Join { me, round, locked }
}

fn abstain(authority: u8, below: u32) -> Input {
    Input::Abstain { authority, below }
}

#[test]
fn an_authority_that_joins_votes_nil_in_the_steps_that_it_has_passed() {
    assert_eq!(observer(3).when(join(3, 0, None)), []);

    let mut late = observer(3).given([timeout(0, Step::Propose)]);
    assert_eq!(late.when(join(3, 0, None)), [prevoted(0, None)]);

    let mut later = observer(3).given([timeout(0, Step::Propose), timeout(0, Step::Prevote)]);
    assert_eq!(later.when(join(3, 0, None)), [prevoted(0, None), precommitted(0, None)]);
}

#[test]
fn an_authority_that_joins_does_not_contradict_a_vote_of_its_key() {
    for (voter, expected) in [(3, Vec::new()), (2, vec![prevoted(0, None)])] {
        let mut node = observer(3).given([timeout(0, Step::Propose), prevote(voter, 0, Some(A))]);
        assert_eq!(node.when(join(3, 0, None)), expected, "after a prevote of authority {voter}");
    }
}

#[test]
fn a_node_that_is_no_authority_does_not_vote_after_joining() {
    assert_eq!(observer(9).given([timeout(0, Step::Propose)]).when(join(9, 0, None)), []);
}

#[test]
fn only_a_later_lock_replaces_that_of_the_node() {
    for (round, value) in [(0, Some(A)), (1, None)] {
        let node = locked_on_a().given([join(3, 0, Some(round))]);
        assert_eq!(node.agreement.locked, Some(Lock { round, value }));
    }
}

#[test]
fn an_authority_neither_votes_nor_proposes_in_the_rounds_from_which_it_abstains() {
    let mut node = Node::new(0).given([abstain(0, 1)]);
    assert_eq!(node.when(Input::Start), [schedule(0, Step::Propose)]);
    assert_eq!(node.when(timeout(0, Step::Propose)), []);

    node.when(timeout(0, Step::Precommit));
    assert_eq!(node.when(timeout(1, Step::Propose)), [prevoted(1, None)]);
}

#[test]
fn an_abstention_counts_for_a_timer_in_its_rounds_unless_the_authority_has_voted() {
    for (authority, below, counts) in [(1, 1, true), (1, 0, false), (0, 1, false)] {
        let mut node = Node::started(3).given([timeout(0, Step::Propose), prevote(0, 0, None)]);
        let starts_timer = node.when(abstain(authority, below)) == [schedule(0, Step::Prevote)];
        assert_eq!(starts_timer, counts, "authority {authority} below round {below}");
    }
}

#[test]
fn an_abstention_counts_for_the_precommit_timer_only_after_our_own_precommit() {
    let mut node =
        Node::started(3).given([timeout(0, Step::Propose), precommit(0, 0, None), precommit(1, 0, None)]);
    assert_eq!(node.when(abstain(2, 1)), []);

    assert_eq!(node.when(timeout(0, Step::Prevote)), [precommitted(0, None), schedule(0, Step::Precommit)]);
}

#[test]
fn the_unreached_round_is_beyond_our_precommit_our_abstention_and_every_message() {
    let cases = [
        ("nothing has happened", Vec::new(), 1),
        ("we have precommitted", vec![timeout(0, Step::Propose), timeout(0, Step::Prevote)], 2),
        ("we abstain", vec![abstain(3, 5)], 6),
        ("a vote far ahead", vec![prevote(0, 100, None)], 101),
    ];
    for (name, inputs, expected) in cases {
        assert_eq!(Node::started(3).given(inputs).agreement.unreached_round(), expected, "{name}");
    }
}
