//! What a node sends to its peers, and what it keeps back: statuses, missing messages and blocks.

use super::*;
use crate::replica::sync::status_of;

fn is_status(message: &Message) -> bool {
    matches!(message, Message::Status(_))
}

/// Peer 1 reports a round of height 1 of which it has all votes. Returns what it gets.
fn help_for(node: &mut TestReplica, round: u32, proposal: bool) -> Vec<Message> {
    let own = status_of(node.network, node.replica.agreement());
    let status = Status { round, proposal, prevotes: u128::MAX, precommits: u128::MAX, ..own };

    node.receive(1, Message::Status(status));
    node.sent().into_iter().map(|(_, message)| message).collect()
}

/// How many KiB peer 1 may still get after this request.
fn allowance_after(request: Message) -> usize {
    let mut node = Setup::voting().open();
    let peer = node.id(1);
    node.receive(1, request);

    (0..).take_while(|_| node.replica.peers.allows(&peer, NOW)).count()
}

#[test]
fn a_node_is_not_its_own_peer() {
    let node = Setup::voting().open();

    assert!(!node.replica.peers.contains(&node.id(0)));
}

#[test]
fn one_authority_gets_the_status_while_blocks_are_decided_and_otherwise_three() {
    let heartbeat = timing::heartbeat(&Setup::voting().genesis.timing());

    for (ms, is_held, expected) in [(heartbeat - 1, false, 1), (heartbeat, false, 3), (0, true, 3)] {
        let mut node = TestReplica::started(7, 0);
        if is_held {
            node.step(Incoming::Produce(crate::Production::Manual { horizon: 0 }));
        }
        node.wait(ms);
        assert_eq!(node.receivers(is_status).len(), expected, "after {ms} ms");
    }
}

#[test]
fn a_peer_that_is_behind_gets_the_status_within_its_rate_limit() {
    let mut node = Setup { blocks: 1, ..Setup::voting() }.open();
    node.report(1, 1);
    assert_eq!(node.receivers(is_status), [1]);

    node.use_up_allowance(1);
    node.report(1, 1);
    assert_eq!(node.sent(), []);
}

#[test]
fn the_status_of_a_guest_is_ignored_only_if_it_is_ahead() {
    let surroundings = Surroundings { owners: Some(Vec::new()), ..Surroundings::default() };
    let mut node = Setup { surroundings, ..Setup::voting() }.open();

    assert_eq!(node.report(FOLLOWER, 1), Acceptance::Accept);
    assert_eq!(node.report(FOLLOWER, 2), Acceptance::Ignore);
}

#[test]
fn a_peer_that_lacks_nothing_gets_nothing() {
    let mut node = TestReplica::started(4, 0);
    let proposed = node.proposed(1, 0, node.block(1, NOW));
    node.receive(1, proposed.clone());

    assert_eq!(help_for(&mut node, 0, true), []);
    assert_eq!(help_for(&mut node, 0, false), [proposed]);
}

#[test]
fn a_peer_one_round_behind_gets_our_proposal_and_one_further_behind_the_last_precommits() {
    let mut node = Setup { me: FOLLOWER, ..Setup::voting() }.open();
    node.replica.append_to_wal_and_handle(WalEntry::Start);
    node.time_out(0, Step::Precommit);
    node.time_out(1, Step::Precommit);

    let precommit = node.vote(2, VoteKind::Precommit, 1, None);
    let proposed = node.proposed(3, 2, node.block(3, NOW));
    node.receive(2, Message::Vote(precommit.clone()));
    node.receive(3, proposed.clone());

    assert_eq!(help_for(&mut node, 1, true), [proposed]);
    assert_eq!(help_for(&mut node, 0, true), [Message::Votes(vec![precommit])]);
}

#[test]
fn only_a_request_for_a_decided_block_is_answered() {
    let mut node = Setup { blocks: 2, ..Setup::voting() }.open();
    node.receive(1, Message::Fetch(2));
    assert_eq!(node.sent(), [(node.id(1), Message::Blocks(node.replica.store().blocks_from(2).collect()))]);

    for height in [0, 3] {
        node.receive(1, Message::Fetch(height));
        assert_eq!(node.sent(), [], "height {height}");
    }
}

#[test]
fn a_request_above_the_rate_limit_is_answered_when_its_timer_fires() {
    let mut node = Setup { blocks: 1, ..Setup::voting() }.open();
    node.use_up_allowance(1);
    node.receive(1, Message::Fetch(1));
    let [Outgoing::WakeAt { at, timer }, Outgoing::Acceptance { .. }] = node.out[..] else {
        panic!("{:?}", node.out)
    };

    node.now = at;
    node.step(Incoming::Wake(timer));
    assert_eq!(node.receivers(|sent| matches!(sent, Message::Blocks(_))), [1]);
}

#[test]
fn a_request_for_changes_of_authorities_costs_64_kib_more_than_another() {
    let usual = allowance_after(Message::Fetch(9));

    assert_eq!(allowance_after(Message::FetchAuthoritySetChanges(9)), usual - 64);
}

#[test]
fn a_response_counts_against_the_rate_limit_with_its_length() {
    let mut node = Setup::voting().open();
    let peer = node.id(1);
    node.replica.respond(peer, Message::Waiting(vec![node.remark(0, 16 * 1024); 64]));

    assert!(!node.replica.peers.allows(&peer, NOW));
}

#[test]
fn a_response_has_at_most_32_changes_of_authorities() {
    let mut chain = Chain::new(4, 100);
    chain.extend(2);
    for change in 0..33 {
        chain.replace_authorities(&[change % 2]);
    }
    let mut node = TestReplica::with(4, 4, chain.store, None);
    node.step(Incoming::Connected(node.id(1)));

    // Block 2 changes nothing, but its header is asked for.
    for first in [2, 3] {
        node.receive(1, Message::FetchAuthoritySetChanges(first));
        let [(_, Message::AuthoritySetChanges(changes))] = &node.sent()[..] else { panic!("no changes") };
        assert!(changes.iter().map(taonet_chain::AuthoritySetChange::height).eq(first..first + 32));
    }

    node.receive(1, Message::FetchAuthoritySetChanges(36));
    assert_eq!(node.sent(), [], "there is neither a header nor a later change");
}
