//! The messages that the agreement wants and keeps, with each limit from both sides.

use super::*;

/// We are in this round, and have no messages.
fn in_round(round: u32) -> Node {
    Node::started(3).given((0..round).map(|passed| timeout(passed, Step::Precommit)))
}

fn nil(voter: u8, round: u32) -> Vote {
    vote(VoteKind::Prevote, voter, round, None)
}

#[test]
fn votes_are_kept_for_16_past_and_8_future_rounds() {
    for (round, is_kept) in [(3, false), (4, true), (28, true), (29, false)] {
        let node = in_round(20).given([prevote(0, round, None)]);
        assert_eq!(node.agreement.has_vote(&nil(0, round)), is_kept, "round {round}");
    }
}

#[test]
fn a_vote_for_a_forgotten_round_is_neither_wanted_nor_kept() {
    let node = in_round(20).given([prevote(0, 3, None)]);

    assert!(!node.agreement.has_messages());
    assert!(!node.agreement.wants_vote(&nil(1, 3)));
    assert!(node.agreement.wants_vote(&nil(1, 4)));
}

#[test]
fn beyond_the_window_only_a_vote_for_a_later_round_replaces_that_of_its_voter() {
    let node = in_round(0).given([prevote(0, 100, None), precommit(0, 100, None), prevote(0, 99, None)]);

    assert_eq!(node.agreement.beyond[&0], nil(0, 100));
    assert_eq!([100, 101].map(|round| node.agreement.wants_vote(&nil(0, round))), [false, true]);
}

#[test]
fn a_vote_beyond_the_window_is_kept_until_its_round_has_been_skipped() {
    let node = in_round(0).given([prevote(0, 100, None), timeout(0, Step::Precommit)]);
    assert_eq!(node.agreement.beyond.len(), 1);

    let near = node.given([prevote(1, 101, None), prevote(2, 101, None)]);
    assert!(near.agreement.has_vote(&nil(0, 100)));

    let far = in_round(0).given([prevote(0, 100, None), prevote(1, 200, None), prevote(2, 200, None)]);
    assert!(far.agreement.beyond.is_empty());
}

#[test]
fn a_vote_of_a_stranger_or_of_another_height_is_not_kept() {
    let elsewhere = Vote { height: HEIGHT + 1, ..nil(0, 0) };
    let node = in_round(0).given([prevote(9, 0, None), Input::Vote(elsewhere)]);

    assert!(!node.agreement.has_messages());
}

#[test]
fn a_proposal_is_wanted_from_its_proposer_for_the_kept_rounds_and_the_next_one() {
    let agreement = in_round(20).agreement;
    let wanted = [3, 4, 21, 22].map(|round| agreement.wants_proposal(&bare(round, A, None)));
    assert_eq!(wanted, [false, true, true, false]);

    assert!(!agreement.wants_proposal(&Proposal { height: HEIGHT + 1, ..bare(20, A, None) }));
    assert!(!agreement.wants_proposal(&Proposal { proposer: 1, ..bare(20, A, None) }));
}

#[test]
fn a_round_keeps_two_different_proposals() {
    let mut node = in_round(0).given([new(0, A)]);
    assert_eq!(node.when(new(0, A)), [], "a repeated proposal is no evidence");

    let node = node.given([new(0, B)]);
    assert!(node.agreement.blocks().eq([A, B]));
    assert!(!node.agreement.wants_proposal(&bare(0, C, None)));
}

#[test]
fn a_polka_must_be_of_an_earlier_round_and_match_in_height_and_round() {
    let with = |round, vote| Proposal { polka: vec![vote], ..bare(round, A, Some(1)) };
    let fitting = vote(VoteKind::Prevote, 0, 1, Some(A));

    assert!(has_consistent_polka(&with(2, fitting)));
    assert!(!has_consistent_polka(&with(1, fitting)));
    assert!(!has_consistent_polka(&with(2, Vote { round: 0, ..fitting })));
    assert!(!has_consistent_polka(&with(2, Vote { height: HEIGHT + 1, ..fitting })));
}

#[test]
fn l28_ignores_received_prevotes_of_the_round_of_the_proposal() {
    let mut node = in_round(1).given((0..3).map(|voter| prevote(voter, 1, Some(B))));

    assert_eq!(node.when(Input::Proposal(bare(1, B, Some(1)), Validity::Valid)), []);
}

#[test]
fn l18_a_block_is_proposed_only_by_the_proposer_in_its_propose_step() {
    let built = Input::Value { round: 0, value: A };

    assert_eq!(Node::started(3).when(built.clone()), [], "another authority proposes");
    assert_eq!(Node::started(0).given([timeout(0, Step::Propose)]).when(built.clone()), [], "it is too late");

    let mut later = Node::started(0).given((0..4).map(|round| timeout(round, Step::Precommit)));
    assert_eq!(later.when(built), [], "we propose again, but in round 4");
}

#[test]
fn l18_no_second_block_is_proposed_while_the_first_waits_for_its_polka() {
    let unproven = Input::Proposal(bare(3, A, Some(0)), Validity::Valid);

    assert_eq!(in_round(3).given([unproven]).when(Input::Value { round: 3, value: B }), []);
}

#[test]
fn l36_a_polka_before_our_prevote_waits_for_it() {
    let unproven = Input::Proposal(bare(1, A, Some(0)), Validity::Valid);
    let mut node = in_round(1).given([unproven]).given((0..3).map(|voter| prevote(voter, 1, Some(A))));
    assert_eq!(node.agreement.valid, None);

    assert_eq!(node.when(timeout(1, Step::Propose)), [prevoted(1, None), precommitted(1, Some(A))]);
}

#[test]
fn l42_the_polka_of_the_valid_value_has_only_the_prevotes_for_it() {
    let node =
        in_round(0).given([new(0, A), prevote(0, 0, None), prevote(1, 0, Some(A)), prevote(2, 0, Some(A))]);

    assert_eq!(node.agreement.valid.map(|valid| valid.polka.len()), Some(3));
}

#[test]
fn l49_the_certificate_has_only_precommits_for_the_block_and_needs_a_quorum() {
    let node = in_round(0).given([new(0, A), precommit(0, 0, None)]);
    let node = node.given((1..4).map(|voter| precommit(voter, 0, Some(A))));
    let certificate = node.agreement.certificate().expect("it has decided");
    assert!(certificate.iter().map(|vote| vote.voter).eq([1, 2, 3]));

    assert_eq!(node.agreement.collect_quorum(|signer| (*signer < 2).then_some(())), None);
}

#[test]
fn l65_no_round_ends_before_the_height_has_started() {
    assert_eq!(Node::new(3).when(timeout(0, Step::Precommit)), []);
}

#[test]
fn l51_a_height_is_decided_once() {
    let mut node = in_round(0).given([Input::Certified { round: 0, value: A }]);

    assert_eq!(node.when(Input::Certified { round: 1, value: B }), []);
}
