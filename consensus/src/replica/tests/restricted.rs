//! What `restrict_dev` does to the controls of a development network.

use super::*;
use crate::{message::Settings, timing::Production};

const PAUSED: Production = Production::Manual { horizon: 0 };
const DAY_MS: Time = 86_400_000;

fn decide(node: &mut TestReplica, block: Block) {
    let value = block.id();
    let height = block.header.height;

    assert_eq!(node.replica.execute(value, block), Ok(()));
    node.replica.current.certificate = Some(Certificate { height, round: 0, value, signatures: Vec::new() });
    node.replica.commit(value);
}

/// A node that was paused when its network was closed.
fn closed() -> TestReplica {
    let mut node = TestReplica::started(4, 0);
    node.step(Incoming::Produce(PAUSED));

    let sudo = Keypair::from_uri("//Alice").expect("a constant");
    let signer = sudo.account();
    let genesis = node.network.genesis;
    let call = Call::DevRestrict { enabled: true };
    let body = Body { signer, nonce: 0, genesis, valid_from: 0, valid_until: 9, tip: Tao::ZERO, call };

    let block = node.block_with(1, NOW, vec![Transaction::sign(&sudo, body)]);
    decide(&mut node, block);
    node
}

#[test]
fn neither_a_command_nor_an_authority_controls_the_time() {
    let mut node = closed();
    node.step(Incoming::Produce(PAUSED));
    node.step(Incoming::Connected(node.id(1)));

    let mut control = Control { production: PAUSED, ..Control::default() };
    control.forward(DAY_MS);
    let settings = Settings { control, changed: NOW + DAY_MS, clock: NOW + DAY_MS };
    assert_eq!(node.receive(1, Message::Settings(settings)), Acceptance::Ignore);

    assert_eq!(node.replica.control(), Control::default());
    assert_eq!(node.replica.check_mining(&[]), Err(Error::NotDevelopment));
}

#[test]
fn the_clock_follows_a_chain_that_is_ahead_but_not_a_hasty_proposer() {
    let mut node = closed();

    for (ahead, followed) in
        [(node.genesis.timing().max_drift_ms, 0), (DAY_MS, DAY_MS), (DAY_MS + 250, DAY_MS)]
    {
        let block = node.block(1, NOW + ahead);
        decide(&mut node, block);
        assert_eq!(node.replica.control().clock(NOW), NOW + followed);
    }
    assert_eq!(node.replica.store().control(), Control::default());
}

#[test]
fn the_clock_agrees_with_the_chain_again_after_a_slow_system_clock_is_corrected() {
    for (chain_ahead, error) in [(0, 300_000), (0, 11_000), (DAY_MS, 300_000)] {
        let mut node = closed();
        let mut chain_time = NOW + error + chain_ahead;
        let block = node.block(1, chain_time);
        decide(&mut node, block);

        let slot_ms = node.genesis.timing().slot_ms;
        chain_time += slot_ms;
        node.now = NOW + error + slot_ms;
        node.step(Incoming::Wake(Timer::Heartbeat));
        let block = node.block(1, chain_time);
        decide(&mut node, block);

        assert_eq!(node.replica.now, chain_time);
        assert_eq!(node.replica.control().clock(node.now), chain_time);
    }
}

#[test]
fn an_old_block_does_not_set_the_clock_behind_the_system_time() {
    let mut node = closed();
    node.now = NOW + DAY_MS;
    node.step(Incoming::Wake(Timer::Heartbeat));

    let block = node.block(1, NOW + node.genesis.timing().slot_ms);
    decide(&mut node, block);
    assert_eq!(node.replica.control(), Control::default());
}

#[test]
fn an_old_block_does_not_renew_the_timeout_of_a_request() {
    let mut node = closed();
    node.now += DAY_MS;
    node.report(1, 9);
    node.wait(crate::peers::MAX_RESPONSE_MS - 1);

    let block = node.block(1, NOW + node.genesis.timing().slot_ms);
    decide(&mut node, block);
    assert!(node.replica.peers.is_waiting(node.now));
    assert!(!node.replica.peers.is_waiting(node.now + 1));
}

#[test]
fn a_stored_offset_does_not_keep_the_clock_ahead_of_the_chain() {
    let mut node = closed();
    let ahead = Control { offset_ms: 60_000, ..Control::default() };
    node.replica.chain.store.keep_control(&ahead);
    node.replica.set_offset(ahead.offset_ms);

    node.replica.end_controls_if_restricted();
    assert_eq!(node.replica.control(), Control::default());
}
