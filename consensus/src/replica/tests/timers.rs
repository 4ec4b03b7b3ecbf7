//! Which timers count, what a step does and keeps, and when the first height starts.

use super::*;

fn has_started(node: &TestReplica) -> bool {
    node.replica.agreement().step() != Step::Waiting
}

fn requests(node: &TestReplica, wanted: Timer) -> bool {
    node.out.iter().any(|out| matches!(out, Outgoing::WakeAt { timer, .. } if *timer == wanted))
}

/// One of seven authorities at block 0, whose slot has come. It has no peers yet.
fn gathering() -> TestReplica {
    let mut node = TestReplica::new(7, 0);
    node.step(Incoming::Wake(Timer::Start { height: 1 }));
    node
}

fn meet(node: &mut TestReplica, peer: usize, height: u64) {
    node.step(Incoming::Connected(node.id(peer)));
    node.report(peer, height);
}

#[test]
fn the_timers_of_other_heights_do_nothing() {
    let mut node = Setup { blocks: 1, ..Setup::voting() }.open();
    for height in [1, 3] {
        node.step(Incoming::Wake(Timer::Start { height }));
        assert!(!has_started(&node));
    }

    node.step(Incoming::Wake(Timer::Start { height: 2 }));
    assert!(has_started(&node));
    for height in [1, 3] {
        assert!(
            node.step(Incoming::Wake(Timer::Timeout { height, round: 0, step: Step::Propose })).is_empty()
        );
    }
}

#[test]
fn a_height_that_has_started_is_not_started_again() {
    let mut node = TestReplica::started(4, 0);
    let log = node.replica.store().read_wal();

    assert!(node.step(Incoming::Wake(Timer::Start { height: 1 })).is_empty());
    assert_eq!(node.replica.store().read_wal(), log);

    node.replica.await_start();
    assert!(node.replica.outgoing.is_empty());
}

#[test]
fn only_a_proposal_after_the_propose_timeout_of_the_current_round_doubles_the_timeouts() {
    for (round, factor) in [(0, 2), (1, 1)] {
        let mut node = TestReplica::started(4, 0);
        node.time_out(round, Step::Propose);

        let proposer = round as usize + 1;
        node.receive(1, node.proposed(proposer, round, node.block(proposer, NOW)));
        assert_eq!(node.replica.backoff.lengthen(1), factor, "round {round}");
    }
}

#[test]
fn a_timeout_after_a_punctual_proposal_does_not_make_a_second_proposal_late() {
    for step in [Step::Propose, Step::Prevote] {
        let mut node = TestReplica::started(4, 0);
        node.receive(1, node.proposed(1, 0, node.block(1, NOW)));
        node.time_out(0, step);

        node.receive(1, node.proposed(1, 0, node.block(1, NOW + 1)));
        assert_eq!(node.replica.backoff.lengthen(1), 1, "{step:?}");
    }
}

/// Authority 2 in round 1, which it has entered in a step that executed a block. It still has to build its own.
fn about_to_build() -> TestReplica {
    let mut node = TestReplica::started(4, 2);
    node.replica.executed = true;
    node.replica.append_to_wal_and_handle(WalEntry::Timeout { round: 0, step: Step::Precommit });
    node.replica.settle();

    node.out.clear();
    node.replica.sync_wal_and_release(&mut node.out);
    node
}

#[test]
fn a_step_that_has_executed_a_block_leaves_the_building_to_the_next() {
    let mut node = about_to_build();
    assert!(requests(&node, Timer::Work));
    assert_eq!(node.replica.agreement().proposal(1), None);

    node.step(Incoming::Wake(Timer::Work));
    assert!(!requests(&node, Timer::Work));
    assert!(node.replica.agreement().proposal(1).is_some());
}

#[test]
fn no_block_is_built_for_a_round_that_has_passed() {
    let mut node = about_to_build();
    node.time_out(1, Step::Precommit);

    assert!(!node.replica.store().read_wal().iter().any(|entry| matches!(entry, WalEntry::Value { .. })));
}

#[test]
fn waiting_work_is_requested_once() {
    let mut node = behind(2);
    node.receive(1, Message::Blocks(vec![node.certified(node.block(1, NOW), &[1, 2, 3])]));
    assert!(requests(&node, Timer::Work));

    node.report(2, 1);
    assert!(!requests(&node, Timer::Work));
}

#[test]
fn an_early_proposal_requests_work_when_its_height_comes() {
    let (_, blocks) = decided_chain(2);
    let mut node = TestReplica::started(4, 0);
    node.receive(1, node.proposed(2, 0, blocks[1].block.clone()));
    node.commit(blocks[0].clone());

    node.report(1, 2);
    assert!(requests(&node, Timer::Work));
}

#[test]
fn the_first_height_starts_a_second_after_the_last_authority_has_connected() {
    let stranger = 7;

    for (second_peer, start) in [(2, 1_500), (stranger, 1_000)] {
        let mut node = gathering();
        meet(&mut node, 1, 1);
        node.wait(500);
        meet(&mut node, second_peer, 1);

        node.wait(start - 501);
        assert!(!has_started(&node), "peer {second_peer}");
        node.wait(1);
        assert!(has_started(&node), "peer {second_peer}");
    }
}

#[test]
fn the_first_height_does_not_start_while_no_peer_is_at_it() {
    for (heights, starts) in [(&[][..], false), (&[2, 2], false), (&[2, 1], true)] {
        let mut node = gathering();
        for (peer, height) in (1..).zip(heights) {
            meet(&mut node, peer, *height);
        }

        node.wait(1_000);
        assert_eq!(has_started(&node), starts, "{heights:?}");
    }
}

#[test]
fn peers_without_a_log_count_towards_the_quorum_for_the_first_height() {
    let mut node = Setup::voting().open();
    node.step(Incoming::Wake(Timer::Start { height: 1 }));
    node.hear_recall(&[1]);
    assert!(!has_started(&node));

    node.hear_recall(&[2]);
    assert!(has_started(&node));
}

#[test]
fn a_follower_syncs_its_store_only_for_a_decision_and_then_waits_for_the_next_slot() {
    let mut node = Setup { me: FOLLOWER, ..Setup::voting() }.open();
    let decided = node.certified(node.block(1, NOW), &[1, 2, 3]);
    node.receive(1, node.proposed(1, 0, decided.block));
    assert_eq!(node.replica.store().at_risk(), 1);

    node.receive(1, Message::Votes(decided.certificate.votes().collect()));
    assert_eq!(node.replica.store().at_risk(), 0);
    assert!(requests(&node, Timer::Start { height: 2 }));
}

#[test]
fn the_block_of_a_round_is_forgotten_with_that_round() {
    let mut node = Setup { me: FOLLOWER, ..Setup::voting() }.open();
    node.replica.append_to_wal_and_handle(WalEntry::Start);
    node.receive(1, node.proposed(1, 0, node.block(1, NOW)));

    for round in 0..=16 {
        assert_eq!(node.replica.current.blocks.len(), 1, "in round {round}");
        node.time_out(round, Step::Precommit);
    }
    assert!(node.replica.current.blocks.is_empty());
}

#[test]
fn a_proposer_without_its_log_waits_for_the_timeout_like_any_observer() {
    let restarted = Setup { blocks: 3, ..Setup::lost() }.open();
    let mut caught_up = Setup { blocks: 2, ..Setup::lost() }.open();
    caught_up.commit_next();

    for mut node in [restarted, caught_up] {
        node.replica.append_to_wal_and_handle(WalEntry::Start);
        node.step(Incoming::Wake(Timer::Work));
        assert!(requests(&node, Timer::Timeout { height: 4, round: 0, step: Step::Propose }));
    }
}
