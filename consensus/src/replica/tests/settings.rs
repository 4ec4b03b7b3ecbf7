//! When a node tells its mode and clock to its peers, and when it takes theirs.

use super::*;
use crate::{message::Settings, timing::Production};

const PAUSED: Production = Production::Manual { horizon: 0 };

/// The settings of a peer that was paused at the time `changed`.
fn paused(changed: Time) -> Message {
    let control = Control { production: PAUSED, offset_ms: 0 };
    Message::Settings(Settings { control, changed, clock: NOW })
}

fn clock(offset_ms: i64, clock: Time) -> Message {
    Message::Settings(Settings { control: Control { offset_ms, ..Control::default() }, changed: 0, clock })
}

fn is_paused(node: &TestReplica) -> bool {
    node.replica.control().production == PAUSED
}

fn tells_settings(node: &TestReplica) -> bool {
    !node.receivers(|sent| matches!(sent, Message::Settings(_))).is_empty()
}

/// Starts the node again, with these settings in its store.
fn restart(node: &mut TestReplica, control: Control, changed: Time) {
    let mut store = node.replica.store().clone();
    store.keep_control(&control);
    store.keep_production_changed(changed);

    let config = node.replica.config.clone();
    node.replica = Replica::open(config, store, node.now, &mut node.out).expect("a valid store");
    node.step(Incoming::Connected(node.id(1)));
}

#[test]
fn a_node_tells_its_settings_only_if_they_were_changed_and_it_knows_them() {
    let ahead = Control { offset_ms: 5, ..Control::default() };
    let cases = [
        ("never changed", Setup::voting(), Control::default(), 0, false),
        ("taken from a peer that never changed them", Setup::voting(), Control::default(), 1, false),
        ("changed back", Setup::voting(), Control::default(), 2, true),
        ("the clock was moved", Setup::voting(), ahead, 0, true),
        ("lost with the store", Setup::lost(), ahead, 0, false),
        ("learned after the loss", Setup::lost(), ahead, 1, true),
    ];
    for (name, setup, control, changed, expected) in cases {
        let mut node = setup.open();
        restart(&mut node, control, changed);
        assert_eq!(tells_settings(&node), expected, "{name}");
    }
}

#[test]
fn only_a_node_that_may_not_sign_on_an_open_network_lacks_settings() {
    assert_eq!(Setup::lost().open().replica.own_settings(), None);
    assert!(Setup::lost().public().open().replica.own_settings().is_some());

    let mut rejoined = Setup::lost().open();
    rejoined.hear(&[1, 2, 3], rejoined.witness());
    assert!(rejoined.replica.own_settings().is_some());

    let mut outdated = Setup::voting().open();
    outdated.replica.append_to_wal_and_handle(WalEntry::Observing);
    assert!(outdated.replica.own_settings().is_some(), "it still has its store");
}

#[test]
fn settings_are_repeated_once_a_second() {
    let mut node = Setup::voting().open();
    node.step(Incoming::Produce(PAUSED));

    for (ms, expected) in [(999, false), (1, true), (999, false), (1, true)] {
        node.wait(ms);
        assert_eq!(tells_settings(&node), expected);
    }
}

#[test]
fn only_the_end_of_manual_production_is_told_at_once() {
    let mut node = Setup::voting().open();
    let commands =
        [(PAUSED, false), (PAUSED, false), (Production::Instant, true), (Production::Interval, false)];

    for (production, expected) in commands {
        node.step(Incoming::Produce(production));
        assert_eq!(tells_settings(&node), expected, "{production:?}");
    }
}

#[test]
fn only_a_later_command_changes_the_mode_and_the_change_is_durable() {
    let mut node = Setup::voting().open();
    restart(&mut node, Control::default(), 50);

    for (changed, expected) in [(50, false), (51, true)] {
        node.receive(1, paused(changed));
        assert_eq!(is_paused(&node), expected);
    }
    assert_eq!(node.replica.store().control().production, PAUSED);
    assert_eq!(node.replica.store().at_risk(), 0);
}

#[test]
fn a_stored_mode_of_unknown_age_beats_that_of_a_peer_unless_it_is_the_default() {
    for (production, expected) in [(Production::Instant, false), (Production::Interval, true)] {
        let mut node = Setup::voting().open();
        restart(&mut node, Control { production, offset_ms: 0 }, 0);

        node.receive(1, paused(0));
        assert_eq!(is_paused(&node), expected, "{production:?}");
    }
}

#[test]
fn a_command_beats_the_modes_of_peers_until_the_node_may_have_missed_one() {
    let mut node = Setup::voting().open();
    node.step(Incoming::Produce(Production::Instant));
    node.receive(1, paused(NOW + 9));
    assert!(!is_paused(&node));

    node.step(Incoming::Connected(node.id(1)));
    node.receive(1, paused(NOW + 9));
    assert!(is_paused(&node));
}

#[test]
fn a_node_with_configured_peers_takes_the_mode_only_from_them_unless_it_has_none() {
    let cases = [
        ("from the configured peer", Setup::voting(), 1, true),
        ("from another authority", Setup::voting(), 2, false),
        ("only its own address is configured", Setup::voting(), 0, true),
        ("it has lost its settings", Setup::lost(), 2, true),
    ];
    for (name, setup, configured, expected) in cases {
        let mut node = setup.open();
        node.step(Incoming::Configured(vec![Some(node.id(configured))]));

        node.receive(1, paused(NOW));
        assert_eq!(is_paused(&node), expected, "{name}");
    }
}

#[test]
fn the_settings_of_a_stranger_are_ignored() {
    let mut node = Setup::voting().open();

    assert_eq!(node.receive(FOLLOWER, paused(NOW)), Acceptance::Ignore);
    assert!(!is_paused(&node));
}

#[test]
fn a_clock_follows_a_peer_that_is_over_100_ms_ahead_in_both_time_and_offset() {
    for (offset_ms, ahead, expected) in [(101, 101, 101), (100, 900, 0), (900, 100, 0), (-900, 900, 0)] {
        let mut node = Setup::voting().open();
        node.receive(1, clock(offset_ms, NOW + ahead));

        assert_eq!(node.replica.control().offset_ms, expected, "offset {offset_ms}, {ahead} ms ahead");
    }
}

#[test]
fn a_node_without_its_store_takes_only_the_first_clock_that_is_behind() {
    let mut node = Setup::lost().open();

    for offset_ms in [-500, -900] {
        node.receive(1, clock(offset_ms, NOW - 900));
        assert_eq!(node.replica.control().offset_ms, -500);
        assert_eq!(node.replica.current.entered, NOW - 500, "the height has not begun in the future");
    }
}

#[test]
fn only_a_fetched_block_on_an_open_network_moves_the_clock() {
    for (setup, offset_ms) in [(Setup::voting(), 9_000), (Setup::voting().public(), 0)] {
        let mut node = setup.open();
        node.commit(node.certified(node.block(1, NOW + 9_000), &[1, 2, 3]));
        assert_eq!(node.replica.control().offset_ms, offset_ms);
    }

    let mut node = Setup::voting().open();
    let decided = node.certified(node.block(1, NOW + 9_000), &[1, 2, 3]);
    node.receive(1, node.proposed(1, 0, decided.block));
    node.receive(1, Message::Votes(decided.certificate.votes().collect()));
    assert_eq!(node.committed(), Some(1));
    assert_eq!(node.replica.control().offset_ms, 0);
}

#[test]
fn a_command_is_newer_than_the_mode_of_a_peer_with_a_faster_clock() {
    let mut node = Setup::voting().open();
    node.receive(1, paused(NOW + 900));
    node.step(Incoming::Produce(Production::Instant));

    assert_eq!(node.replica.store().production_changed(), NOW + 901);
}
