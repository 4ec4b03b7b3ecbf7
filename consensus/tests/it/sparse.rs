//! Networks in which most authorities hear each other only through other nodes.

use crate::network::{key, transfer};
use taonet_chain::ledger::accounts;
use taonet_consensus::{Message, Step};
use taonet_netsim::{
    Link, Options, Violation, World,
    byzantine::{Context, MessageFilter},
};

/// Leaves only the links between neighbours in `path`.
fn connect_along(world: &mut World, path: &[usize]) -> Result<(), Violation> {
    world.rewire_all(|a, b| !path.array_windows().any(|&pair| pair == [a, b] || pair == [b, a]))
}

#[test]
fn a_line_a_ring_and_a_star_start_and_carry_a_transfer() -> Result<(), Violation> {
    let line = [0, 1, 2, 3, 4, 5].as_slice();
    let ring = &[0, 1, 2, 5, 3, 4, 0];
    let star = &[0, 1, 2, 1, 3, 1, 4, 1, 5];

    for path in [line, ring, star] {
        // Without gossip, a message crosses a relay only by being repaired.
        for gossip in [true, false] {
            let mut world = World::new(Options::calm(6).link(Link::ROUGH).gossip(gossip), 1)?;
            connect_along(&mut world, path)?;
            assert!(world.run_to_height(7, 300_000)?, "{path:?}, gossip {gossip}: at {}", world.lowest());

            let alice = key("//Alice");
            world.submit(0, transfer(&world, &alice, 0, 5))?;
            let nonce = |world: &World| world.ledger(5).map(|state| accounts::nonce(state, &alice.account()));
            assert!(world.run_until(300_000, |world| nonce(world) == Some(1))?, "{path:?}, gossip {gossip}");
        }
    }
    Ok(())
}

#[test]
fn relays_without_a_log_pass_on_the_votes_that_were_sent_before_they_started() -> Result<(), Violation> {
    let mut world = World::new(Options::calm(4).observers(2).gossip(true).late(4).late(5), 2)?;
    connect_along(&mut world, &[0, 1, 4, 5, 2, 3])?;
    world.run_for(10_000)?;

    for relay in [4, 5] {
        world.wipe(relay);
        world.start(relay)?;
    }
    assert!(world.run_to_height(5, 60_000)?, "at {}", world.lowest());
    Ok(())
}

#[derive(Debug)]
struct LostProposals;

impl MessageFilter for LostProposals {
    fn filter(&mut self, message: &Message, _: usize, _: &mut Context<'_>) -> Vec<Message> {
        if matches!(message, Message::Proposal(_)) { Vec::new() } else { vec![message.clone()] }
    }
}

#[test]
fn relays_that_are_many_rounds_behind_skip_ahead() -> Result<(), Violation> {
    let mut world = World::new(Options::calm(3).observers(3).gossip(true), 3)?;
    assert!(world.run_to_height(2, 10_000)?);

    // Without the relays, rounds fail until the authorities have forgotten the first of them.
    connect_along(&mut world, &[0, 1, 2, 0])?;
    for node in 0..3 {
        world.corrupt(node, Box::new(LostProposals));
    }
    let is_late = |world: &World| {
        let mut agreements = (0..3).filter_map(|node| Some(world.replica(node)?.agreement()));
        agreements.all(|agreement| (agreement.round(), agreement.step()) == (20, Step::Precommit))
    };
    assert!(world.run_until(600_000, is_late)?);
    world.run_for(50)?;

    // Each authority votes in the next round, and then gets a relay of its own.
    connect_along(&mut world, &[])?;
    world.run_for(60_000)?;
    for node in 0..3 {
        world.make_honest(node);
    }
    connect_along(&mut world, &[0, 3, 4, 1, 4, 5, 2])?;

    assert!(world.run_to_height(world.highest() + 1, 120_000)?);
    Ok(())
}
