//! The question of a node that has lost its log, the answers that count, and abstentions.

use super::*;
use crate::message::Recollection;

fn is_answer(message: &Message) -> bool {
    matches!(message, Message::Recollection(_))
}

fn is_abstention(message: &Message) -> bool {
    matches!(message, Message::Abstain { .. })
}

fn is_witness(node: &TestReplica, peer: usize) -> bool {
    node.replica.recall.witnesses.contains_key(&node.id(peer))
}

#[test]
fn only_a_node_without_its_whole_log_asks() {
    for (setup, asked) in [(Setup::lost(), &[1, 2, 3, FOLLOWER][..]), (Setup::voting(), &[])] {
        let mut node = setup.open();
        node.wait(0);
        assert_eq!(node.receivers(|sent| matches!(sent, Message::Recall { .. })), asked);
    }
}

#[test]
fn a_question_above_the_rate_limit_is_ignored() {
    let mut node = Setup::voting().open();
    assert_eq!(node.receive(1, Message::Recall { asked: 7 }), Acceptance::Accept);

    node.use_up_allowance(1);
    assert_eq!(node.receive(1, Message::Recall { asked: 7 }), Acceptance::Ignore);
    assert_eq!(node.sent(), []);
}

#[test]
fn an_answer_has_a_round_only_once_the_height_has_started() {
    for (mut node, round) in [(Setup::voting().open(), None), (TestReplica::started(4, 0), Some(0))] {
        node.hear_recall(&[1]);
        let expected =
            Recollection { asked: 7, round, settings: node.replica.own_settings(), ..node.witness() };
        assert_eq!(node.sent(), [(node.id(1), Message::Recollection(expected))]);
    }
}

#[test]
fn a_peer_is_recovering_from_its_question_until_it_has_its_log_or_disconnects() {
    let mut node = Setup::voting().open();
    node.hear_recall(&[1, 2]);
    let announcement = Recollection { asked: 7, ..node.witness() };

    let still_lost = Recollection { remembers: false, ..announcement };
    assert_eq!(node.receive(1, Message::Recollection(still_lost)), Acceptance::Ignore);
    assert!(node.replica.is_recovering(&node.id(1)));

    for verdict in [Acceptance::Accept, Acceptance::Ignore] {
        assert_eq!(node.receive(1, Message::Recollection(announcement)), verdict);
        assert!(!node.replica.is_recovering(&node.id(1)));
    }

    node.step(Incoming::Disconnected(node.id(2)));
    node.hear_recall(&[2]);
    assert!(!node.replica.is_recovering(&node.id(2)));
}

#[test]
fn an_answer_to_another_question_does_not_count() {
    let mut node = Setup::lost().open();
    node.hear(&[1], node.witness());
    node.hear(&[2], Recollection { asked: NOW - 1, ..node.witness() });
    assert!(is_witness(&node, 1) && !is_witness(&node, 2));

    let earlier = node.witness();
    node.replica.recall.ask_again(NOW);
    node.hear(&[2], earlier);
    assert!(node.replica.recall.witnesses.is_empty() && node.replica.recall.latest.is_empty());
}

#[test]
fn the_answer_of_a_follower_counts_only_if_it_is_configured_or_of_the_owner() {
    let follower = Chain::key(4).account();
    let cases = [
        (Surroundings::default(), false),
        (Surroundings { owners: Some(Vec::new()), ..Surroundings::default() }, false),
        (Surroundings { owners: Some(vec![follower]), ..Surroundings::default() }, true),
        (Surroundings { peers: vec![Some(Chain::key(1).account())], ..Surroundings::default() }, false),
        (Surroundings { peers: vec![Some(follower)], ..Surroundings::default() }, true),
    ];
    for (surroundings, counts) in cases {
        let mut node = Setup { surroundings, ..Setup::lost() }.open();
        node.hear(&[FOLLOWER], node.witness());
        assert_eq!(is_witness(&node, FOLLOWER), counts, "{:?}", node.replica.surroundings);
    }
}

#[test]
fn the_answer_of_a_peer_that_is_no_longer_trusted_is_dropped() {
    let mut node = Setup::lost().open();
    node.step(Incoming::Configured(vec![Some(node.id(FOLLOWER))]));
    node.hear(&[FOLLOWER], node.witness());

    node.step(Incoming::Configured(Vec::new()));
    node.hear(&[1], node.witness());
    assert!(!is_witness(&node, FOLLOWER));
    assert_eq!(node.replica.level_answer(&node.id(FOLLOWER)), None);
}

#[test]
fn a_witness_that_loses_its_log_later_still_counts_for_a_lost_node() {
    let mut node = Setup::lost().open();
    node.hear(&[1], node.witness());
    node.hear(&[1], Recollection { remembers: false, ..node.witness() });

    assert!(is_witness(&node, 1));
}

#[test]
fn an_authority_is_silent_unless_it_has_answered_about_this_height_or_still_can() {
    for (height, is_connected, is_silent) in [(1, false, false), (2, true, false), (2, false, true)] {
        let mut node = Setup::lost().open();
        node.hear(&[1], Recollection { height, ..node.witness() });
        if !is_connected {
            node.step(Incoming::Disconnected(node.id(1)));
        }
        assert_eq!(node.replica.is_silent(&node.id(1)), is_silent, "height {height}, {is_connected}");
    }
}

#[test]
fn a_node_announces_its_recovery_once_and_only_with_a_whole_log() {
    for (locked, told) in [(None, &[1, 2, 3, FOLLOWER][..]), (Some(0), &[])] {
        let mut node = Setup::lost().open();
        node.replica.append_to_wal_and_handle(WalEntry::Rejoined { round: 1, locked });
        node.step(Incoming::Wake(Timer::Work));
        assert_eq!(node.receivers(is_answer), told, "lock {locked:?}");
        assert_eq!(node.replica.store().at_risk(), 0, "the entry is durable");

        node.commit_next();
        assert!(node.receivers(is_answer).is_empty());
    }
}

#[test]
fn a_node_that_recovers_between_two_heights_announces_it() {
    let mut node = Setup { blocks: 1, ..Setup::lost() }.open();
    node.hear(&[1, 2, 3], Recollection { height: 1, ..node.witness() });
    node.commit_next();

    assert_eq!(node.receivers(is_answer), [1, 2, 3, FOLLOWER]);
}

#[test]
fn an_abstention_is_durable_and_goes_to_the_authorities_that_are_in_its_rounds() {
    let mut node = Setup::lost().open();
    node.hear(&[1, 2, 3], Recollection { round: Some(0), unreached_round: 2, ..node.witness() });
    assert_eq!(node.receivers(is_abstention), [1, 2, 3]);
    assert_eq!(node.replica.store().at_risk(), 0);

    let own = crate::replica::sync::status_of(node.network, node.replica.agreement());
    for (round, step, is_repeated) in
        [(1, Step::Propose, true), (2, Step::Propose, false), (0, Step::Waiting, false)]
    {
        node.receive(1, Message::Status(Status { round, step, ..own }));
        assert_eq!(node.receivers(is_abstention) == [1], is_repeated, "round {round}, {step:?}");
    }
}

#[test]
fn an_abstention_counts_only_from_another_authority_and_once_per_round() {
    let mut node = TestReplica::started(4, 0);
    let cases = [
        ("of another height", 1, 2, 1, Acceptance::Ignore),
        ("in this node's name", 0, 1, 1, Acceptance::Ignore),
        ("of a follower", FOLLOWER, 1, 1, Acceptance::Ignore),
        ("from no round", 1, 1, 0, Acceptance::Ignore),
        ("from the current round", 1, 1, 1, Acceptance::Accept),
        ("a second one in the round", 1, 1, 2, Acceptance::Ignore),
    ];
    for (name, from, height, below, verdict) in cases {
        assert_eq!(node.receive(from, Message::Abstain { height, below }), verdict, "{name}");
    }

    node.time_out(0, Step::Precommit);
    assert_eq!(node.receive(1, Message::Abstain { height: 1, below: 2 }), Acceptance::Accept);
}

#[test]
fn a_peer_without_a_status_gets_the_votes_of_the_first_height_only() {
    for (blocks, reporter, is_helped) in [(0, 2, true), (0, 1, false), (1, 2, false)] {
        let mut node = Setup { blocks, ..Setup::voting() }.open();
        node.report(reporter, blocks + 1);
        node.receive(3, Message::Vote(node.vote(3, VoteKind::Prevote, 0, None)));

        node.hear_recall(&[1]);
        let helped = node.receivers(|sent| matches!(sent, Message::Votes(_)));
        assert_eq!(helped == [1], is_helped, "{blocks} blocks, a status of peer {reporter}");
    }
}

#[test]
fn a_witness_counts_with_the_lowest_height_that_it_has_answered() {
    let mut node = Setup::lost().open();
    for height in [3, 2, 4] {
        node.hear(&[1], Recollection { height, ..node.witness() });
    }

    assert_eq!(node.replica.recall.witnesses[&node.id(1)], 2);
}

#[test]
fn a_peer_without_a_status_also_gets_the_votes_of_the_previous_round() {
    let mut node = Setup::voting().open();
    let vote = node.vote(3, VoteKind::Precommit, 0, None);
    node.replica.append_to_wal_and_handle(WalEntry::Start);
    node.receive(3, Message::Vote(vote.clone()));
    node.time_out(0, Step::Precommit);

    node.hear_recall(&[1]);
    assert!(node.sent().contains(&(node.id(1), Message::Votes(vec![vote]))));
}
