//! Synchronization: from nothing, from one block behind, by a snapshot, and from Byzantine peers.

use crate::sim::{Link, Options, Violation, World, byzantine::SyncForger};
use std::collections::BTreeSet;
use taonet_chain::Hash;
use taonet_consensus::{Misbehavior, Replica, Step, Store};

/// How far behind "far" is.
const FAR: u64 = 2_000;

/// And "very far".
const VERY_FAR: u64 = 10_000;

/// A chain of one authority (node 0) with two followers, the second of which (node 2) was away since genesis.
fn far_ahead(height: u64) -> Result<World, Violation> {
    let mut world = World::new(Options::calm(1).observers(2).history(height + 1_000), 41)?;
    world.crash(2);
    assert!(world.run_to_height(height, (height + 10) * 250)?);
    Ok(world)
}

fn same_state(world: &World, height: u64) {
    let ids = (0..world.len()).filter(|node| world.is_up(*node)).map(|node| {
        let store = world.replica(node).map(Replica::store).expect("it runs");
        store.block(height).map(|block| (block.block.id(), block.block.header.state_root))
    });
    let ids: Vec<_> = ids.collect();
    assert!(ids.windows(2).all(|pair| pair[0] == pair[1] && pair[0].is_some()), "{ids:?}");
}

#[test]
fn a_node_that_is_far_behind_catches_up() -> Result<(), Violation> {
    let mut world = far_ahead(FAR)?;
    world.start(2)?;
    assert_eq!(world.height(2), 0);
    assert!(world.run_until(20_000, |world| world.height(2) >= FAR)?, "{}", world.height(2));
    same_state(&world, FAR);
    Ok(())
}

#[test]
fn a_node_far_behind_catches_up_from_a_byzantine_and_an_honest_peer() -> Result<(), Violation> {
    let mut world = far_ahead(VERY_FAR)?;
    world.corrupt(1, Box::new(SyncForger));
    world.start(2)?;
    assert!(world.run_until(120_000, |world| world.height(2) >= VERY_FAR)?, "{}", world.height(2));
    same_state(&world, VERY_FAR);
    assert!(world.misbehavior(1).contains(&Misbehavior::Block), "{:?}", world.misbehavior(1));
    Ok(())
}

#[test]
fn a_node_with_only_a_byzantine_peer_accepts_only_certified_blocks() -> Result<(), Violation> {
    let mut world = far_ahead(FAR)?;
    world.corrupt(1, Box::new(SyncForger));
    world.cut(0, 2)?;
    world.cut(2, 0)?;
    world.start(2)?;
    // The checks compare every block with the decided one. It may not get far.
    world.run_for(30_000)?;
    world.heal()?;
    assert!(world.run_until(120_000, |world| world.height(2) >= FAR)?, "{}", world.height(2));
    same_state(&world, FAR);
    Ok(())
}

#[test]
fn a_node_joins_at_every_moment_of_a_round() -> Result<(), Violation> {
    let mut steps = BTreeSet::new();
    for moment in 0..60 {
        let mut world = World::new(Options::calm(4).link(Link::delay(20, 5)), 42)?;
        assert!(world.run_to_height(3, 5_000)?);
        world.crash(1);
        world.run_for(100 + 15 * moment)?;
        world.start(1)?;
        let other = world.replica(0).expect("it runs").agreement();
        steps.insert((other.step(), other.round().min(1)));
        let goal = world.highest() + 3;
        assert!(world.run_to_height(goal, 10_000)?, "moment {moment}: {}", world.lowest());
    }
    let all = [Step::Waiting, Step::Propose, Step::Prevote, Step::Precommit];
    assert!(all.iter().all(|step| steps.iter().any(|(seen, _)| seen == step)), "{steps:?}");
    Ok(())
}

#[test]
fn a_node_that_is_one_behind_gets_the_one_block() -> Result<(), Violation> {
    let mut world = World::new(Options::calm(4), 43)?;
    assert!(world.run_to_height(5, 5_000)?);
    // It misses one height, and is connected again before the next starts.
    (0..3).try_for_each(|other| world.cut(other, 3))?;
    let missed = world.height(3) + 1;
    assert!(world.run_until(2_000, |world| (0..3).all(|node| world.height(node) == missed))?);
    assert_eq!(world.height(3) + 1, missed);
    world.heal()?;
    assert!(world.run_until(2_000, |world| world.height(3) >= missed)?);
    Ok(())
}

#[test]
fn a_new_authority_joins_at_height_0_and_votes_when_it_may() -> Result<(), Violation> {
    let mut world = World::new(Options::calm(4), 44)?;
    world.crash(2);
    assert!(world.run_to_height(30, 60_000)?, "three of four go on");
    world.wipe(2);
    world.start(2)?;
    assert!(world.run_until(5_000, |world| world.height(2) + 1 >= world.highest())?);
    // With one of the others gone its vote is needed.
    world.run_for(2_000)?;
    world.crash(0);
    let goal = world.highest() + 4;
    assert!(world.run_to_height(goal, 30_000)?, "at {}", world.lowest());
    Ok(())
}

/// How many blocks each node keeps: fewer than the newcomer lacks.
const KEPT: u64 = 60;

/// The node that was offline since genesis. Node 0 makes the blocks, and those in between are Byzantine.
const NEWCOMER: usize = 3;

/// A chain whose first blocks nobody has any more.
fn grown(seed: u64) -> Result<World, Violation> {
    let mut world = World::new(Options::calm(1).observers(3).history(KEPT), seed)?;
    world.crash(NEWCOMER);
    assert!(world.run_to_height(150, 60_000)?);
    (1..NEWCOMER).for_each(|byzantine| world.corrupt(byzantine, Box::new(SyncForger)));
    Ok(world)
}

fn root(world: &World, node: usize) -> Option<Hash> {
    world.replica(node).map(|replica| replica.tree().root())
}

/// The checks compare every snapshot that is installed, and every block, with what was decided.
#[test]
fn a_new_node_synchronizes_among_byzantine_peers_and_blames_them() -> Result<(), Violation> {
    let (mut blamed, mut from_byzantine) = (0, 0);
    for seed in 0..24 {
        let mut world = grown(seed)?;
        world.cut(0, NEWCOMER)?;
        world.cut(NEWCOMER, 0)?;
        world.start(NEWCOMER)?;
        // While it has only Byzantine peers, some of their responses may be correct by chance.
        world.run_for(30_000)?;
        from_byzantine += world.checks().snapshots();
        world.heal()?;
        let there = |world: &World| world.height(NEWCOMER) + 1 >= world.highest();
        assert!(world.run_until(60_000, there)?, "seed {seed}: at {}", world.height(NEWCOMER));
        assert!(world.checks().snapshots() > 0, "seed {seed}: the blocks were there after all");
        let offences: BTreeSet<Misbehavior> =
            (1..NEWCOMER).flat_map(|byzantine| world.misbehavior(byzantine)).copied().collect();
        assert!(world.misbehavior(0).is_empty());
        blamed += usize::from(offences.contains(&Misbehavior::Snapshot));
        assert!(world.run_until(20_000, |world| world.height(NEWCOMER) == world.height(0))?);
        assert_eq!(root(&world, NEWCOMER), root(&world, 0), "seed {seed}");
    }
    println!(
        "{blamed} of 24 worlds blamed a byzantine for a snapshot, {from_byzantine} snapshots came from liars"
    );
    assert!(blamed >= 20, "{blamed} of 24");
    Ok(())
}
