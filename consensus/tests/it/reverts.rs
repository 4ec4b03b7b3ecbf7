//! Reverts, and the nodes that cannot take part in one: colleagues, and nodes that are down.

use crate::rejoin::{LONG_MS, lose};
use taonet_consensus::{Rejoining, Replica};
use taonet_netsim::{Link, Options, Violation, World, storm::Storm};

/// Four nodes of the owner and two colleagues with seats, of whom the second has gone home.
fn five_of_six(link: Link, seed: u64) -> Result<World, Violation> {
    let mut world = World::shared(Options::calm(6).link(link), seed, &[4, 5])?;
    assert!(world.run_to_height(8, LONG_MS)?);
    world.crash(5);
    Ok(world)
}

fn go_on(world: &mut World, nodes: usize) -> Result<bool, Violation> {
    let goal = world.highest() + 3;
    world.run_until(LONG_MS, |world| {
        (0..nodes).all(|node| world.is_on_branch(node) && world.height(node) >= goal)
    })
}

#[test]
fn a_revert_stops_no_chain_that_had_a_quorum() -> Result<(), Violation> {
    for (seed, link) in [(0, Link::CALM), (1, Link::ROUGH), (2, Link::ROUGH)] {
        let mut world = five_of_six(link, seed)?;
        for blocks in [1, 4, 100] {
            world.revert(blocks)?;
            assert!(go_on(&mut world, 5)?, "seed {seed}, {blocks} blocks");
        }
    }
    Ok(())
}

#[test]
fn a_colleague_may_crash_or_meet_the_next_revert_while_it_fetches_the_chain() -> Result<(), Violation> {
    for call in 1..10 {
        let mut world = five_of_six(Link::CALM, call)?;
        world.revert(1)?;
        assert!(world.run_until(LONG_MS, |world| world.is_on_branch(4))?);
        world.crash_at_call(4, call, 0);
        assert!(world.run_until(LONG_MS, |world| !world.is_up(4))?);
        if call % 2 == 0 {
            world.revert(1)?;
        }
        world.start(4)?;
        assert!(go_on(&mut world, 5)?, "call {call}");
    }
    Ok(())
}

/// It begins on the first branch again, but has signed on the second.
#[test]
fn a_colleague_without_its_log_follows_a_revert_and_still_waits_for_all() -> Result<(), Violation> {
    let mut world = five_of_six(Link::CALM, 3)?;
    world.revert(2)?;
    assert!(go_on(&mut world, 5)?);
    lose(&mut world, &[4])?;
    world.run_for(20_000)?;
    let waits = world.replica(4).and_then(Replica::rejoining);
    assert_eq!((world.is_on_branch(4), waits), (true, Some(Rejoining::WaitsFor(vec![world.id(5)]))));
    world.start(5)?;
    assert!(go_on(&mut world, 6)?);
    Ok(())
}

#[test]
fn a_node_drops_its_chain_only_for_a_branch_on_which_a_quorum_has_stayed() -> Result<(), Violation> {
    for (absent, follows) in [(&[3][..], true), (&[2, 3], false)] {
        let mut world = World::new(Options::calm(4), 4)?;
        assert!(world.run_to_height(5, LONG_MS)?);
        for node in absent {
            world.crash(*node);
        }
        world.revert(2)?;
        absent.iter().try_for_each(|node| world.start(*node))?;
        assert!(!world.run_until(9_000, |world| world.is_on_branch(3))?);
        assert_eq!(world.run_until(9_000, |world| world.is_on_branch(3))?, follows);
    }
    Ok(())
}

/// Only two nodes are left on the new branch, so no quorum can be seen there.
#[test]
fn a_node_that_fetched_a_reverted_chain_does_not_stay_on_it() -> Result<(), Violation> {
    let mut world = World::new(Options::calm(4), 5)?;
    assert!(world.run_to_height(5, LONG_MS)?);
    world.crash(3);
    world.revert(2)?;
    world.split([true, true, false, false])?;
    world.start(3)?;
    lose(&mut world, &[2])?;
    assert!(world.run_until(LONG_MS, |world| world.height(2) >= 5)?);
    world.heal()?;
    assert!(go_on(&mut world, 4)?);
    Ok(())
}

/// The second node has followed the revert, but has no block yet when the first one loses its disk.
#[test]
fn nodes_without_blocks_go_back_to_the_branch_of_the_only_copy() -> Result<(), Violation> {
    let mut world = World::shared(Options::calm(2).observers(1).link(Link::delay(20, 0)), 6, &[2])?;
    assert!(world.run_to_height(8, LONG_MS)?);
    world.crash(2);
    let height = world.height(2);
    world.revert(2)?;

    lose(&mut world, &[1])?;
    assert!(world.run_until(LONG_MS, |world| world.is_on_branch(1))?);
    lose(&mut world, &[0])?;
    world.start(2)?;

    assert!(world.run_until(LONG_MS, |world| (0..3).all(|node| world.height(node) == height))?);
    world.resume()?;
    assert!(go_on(&mut world, 3)?);
    Ok(())
}

/// Outside development networks, an authority must not be able to lure a recovering node away from the others.
#[test]
fn on_mainnet_rules_a_lost_node_does_not_follow_a_minority() -> Result<(), Violation> {
    let mut options = Options::calm(4);
    options.genesis.dev = false;
    let mut world = World::new(options, 7)?;
    assert!(world.run_to_height(3, LONG_MS)?);

    (1..4).for_each(|node| world.crash(node));
    world.revert(1)?;
    (1..3).try_for_each(|node| world.start(node))?;
    world.wipe(3);
    world.start(3)?;

    assert!(!world.run_until(30_000, |world| world.is_on_branch(3))?);
    Ok(())
}

#[test]
#[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
fn exhaustive_storms_have_every_kind_of_accident() -> Result<(), Violation> {
    let mut missing = vec![" revert ", " follow ", " resume ", " backup ", " mine "];
    for seed in 0..40 {
        let (_, trace) = Storm { trace: usize::MAX, ..Storm::short(seed, 5) }.run_with_trace()?;
        missing.retain(|event| trace.iter().all(|line| !line.contains(event)));
        if missing.is_empty() {
            return Ok(());
        }
    }
    panic!("no storm had {missing:?}");
}
