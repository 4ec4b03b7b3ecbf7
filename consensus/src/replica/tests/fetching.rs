//! When a node asks for blocks, which late responses it uses, and when one certificate proves a series.

use super::*;
use crate::{peers::MAX_RESPONSE_MS, timing::Production};

const HOLD: Incoming = Incoming::Produce(Production::Manual { horizon: 0 });

fn asked(node: &TestReplica) -> Vec<usize> {
    node.receivers(|sent| matches!(sent, Message::Fetch(_)))
}

/// A held node gets these blocks from `peer`. Returns how many of them it commits.
fn committed_while_held(peer: usize, blocks: Vec<CommittedBlock>) -> u64 {
    let mut node = Setup::voting().open();
    node.step(HOLD);
    node.report(peer, 9);
    node.receive(peer, Message::Blocks(blocks));

    work(&mut node);
    node.replica.head().height
}

#[test]
fn a_node_waits_a_heartbeat_unless_it_is_held_or_two_blocks_behind() {
    let heartbeat = timing::heartbeat(&Setup::voting().genesis.timing());

    for (ms, is_held, lead, asks) in [
        (heartbeat - 1, false, 1, false),
        (heartbeat, false, 1, true),
        (0, true, 1, true),
        (0, false, 2, true),
    ] {
        let mut node = Setup { blocks: 1, ..Setup::voting() }.open();
        if is_held {
            node.step(HOLD);
        }
        node.now += ms;
        node.report(1, 2 + lead);
        assert_eq!(asked(&node) == [1], asks, "after {ms} ms, with a lead of {lead}");
    }
}

#[test]
fn no_blocks_are_requested_while_received_ones_wait() {
    let mut node = behind(9);
    node.receive(1, Message::Blocks(Chain::new(4, 9).extend(1)));
    node.report(2, 9);

    assert!(asked(&node).is_empty());
}

#[test]
fn blocks_that_arrive_after_their_timeout_are_used_unless_others_wait() {
    let blocks = Chain::new(4, 9).extend(2);

    for (others_wait, first, verdict) in
        [(false, 0, Acceptance::Accept), (true, 0, Acceptance::Ignore), (false, 1, Acceptance::Ignore)]
    {
        let mut node = behind(9);
        node.report(2, 9);
        node.wait(MAX_RESPONSE_MS);
        if others_wait {
            node.receive(2, Message::Blocks(blocks.clone()));
        }
        assert_eq!(node.receive(1, Message::Blocks(blocks[first..].to_vec())), verdict, "from block {first}");
    }
}

#[test]
fn a_response_with_a_gap_is_rejected_at_once() {
    let mut blocks = Chain::new(4, 9).extend(3);
    blocks.remove(1);

    assert_eq!(behind(9).receive(1, Message::Blocks(blocks)), Acceptance::Reject(Misbehavior::Block));
}

#[test]
fn a_peer_cancels_one_failure_with_a_whole_response() {
    let mut node = behind(9);
    node.report(2, 9);
    node.receive(1, Message::Blocks(Chain::new(4, 9).extend(2)));

    let peer = node.id(1);
    let authorities = node.genesis_set();
    node.replica.peers.failed(&peer);
    for is_worse in [true, false] {
        node.step(Incoming::Wake(Timer::Work));
        assert_eq!(node.replica.peers.has_better(&peer, 3, &authorities), is_worse);
    }
}

#[test]
fn received_blocks_are_synced_once_after_the_last_valid_one() {
    let mut blocks = Chain::new(4, 9).extend(3);
    blocks[1].certificate.signatures.clear();
    let mut node = behind(9);
    node.receive(1, Message::Blocks(blocks));

    for at_risk in [1, 0] {
        node.step(Incoming::Wake(Timer::Work));
        assert_eq!(node.replica.store().at_risk(), at_risk);
    }
    assert!(node.replica.received.is_none(), "the blocks after the invalid one are dropped");
}

#[test]
fn only_an_authority_can_prove_a_series_with_its_last_certificate() {
    let mut blocks = Chain::new(4, 9).extend(2);
    blocks[0].certificate.signatures.clear();

    assert_eq!(committed_while_held(1, blocks.clone()), 2);
    assert_eq!(committed_while_held(FOLLOWER, blocks), 0);
}

#[test]
fn the_certificate_of_another_block_proves_no_series() {
    let mut blocks = Chain::new(4, 9).extend(2);
    blocks[1].certificate = blocks[0].certificate.clone();
    blocks[0].certificate.signatures.clear();

    assert_eq!(committed_while_held(1, blocks), 0);
}

#[test]
fn former_authorities_prove_no_series_that_has_replaced_them() {
    let mut chain = Chain::new(4, 9);
    let former = chain.store.head().authorities;
    let mut blocks = vec![chain.replace_authorities(&[7]), chain.grow(Vec::new())];
    blocks[1].certificate = chain.certify(&blocks[1].block, &former);

    assert_eq!(committed_while_held(1, blocks), 1);
}

#[test]
fn an_unchecked_certificate_must_still_name_its_block_and_height() {
    let blocks = Chain::new(4, 9).extend(2);
    let honest = blocks[0].certificate.clone();

    for certificate in
        [Certificate { height: 2, ..honest.clone() }, Certificate { value: Hash::ZERO, ..honest }]
    {
        let mut blocks = blocks.clone();
        blocks[0].certificate = certificate;
        assert_eq!(committed_while_held(1, blocks), 0);
    }
}

#[test]
fn a_peer_that_has_sent_a_wrong_response_is_not_asked_again_at_once() {
    let mut uncertified = Chain::new(4, 9).extend(1);
    uncertified[0].certificate.signatures.clear();

    for blocks in [Vec::new(), uncertified] {
        let mut node = behind(9);
        node.receive(1, Message::Blocks(blocks));
        node.step(Incoming::Wake(Timer::Work));

        node.wait(MAX_RESPONSE_MS);
        assert!(asked(&node).is_empty());
    }
}
