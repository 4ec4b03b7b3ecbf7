//! Authorities with secret keys whose whole folders are restored from backups.
//!
//! Such a node may sign twice. The simulator still checks that all decide the same blocks, and that none takes its own
//! past for another node.

use crate::rejoin::LONG_MS;
use taonet_netsim::{Link, Options, Random, Violation, World};

fn with_secret_keys(options: Options, seed: u64) -> Result<World, Violation> {
    let mut world = World::new(options.link(Link::delay(20, 15)), seed)?;
    world.treat_keys_as_secret();
    for node in 0..world.len() {
        world.crash(node);
        world.start(node)?;
    }

    assert!(world.run_to_height(2, LONG_MS)?);
    Ok(world)
}

fn restore(world: &mut World, node: usize) -> Result<(), Violation> {
    world.crash(node);
    assert!(world.restore_folder(node));
    world.start(node)
}

/// Whether all running nodes get new blocks, and vote.
fn all_vote_again(world: &mut World) -> Result<bool, Violation> {
    let goal = world.highest() + 3;

    world.run_until(LONG_MS, |world| {
        let mut replicas = (0..world.len()).filter_map(|node| world.replica(node));
        replicas.all(|replica| replica.head().height >= goal && replica.guard().is_open())
    })
}

#[test]
fn a_restored_node_ends_a_stall_while_another_is_off() -> Result<(), Violation> {
    for seed in 0..12 {
        // With a short history, the node needs a snapshot.
        let mut world =
            with_secret_keys(Options::calm(4).history(if seed % 3 == 0 { 2 } else { 100 }), seed)?;
        world.back_up(2);
        world.crash(3);
        world.run_for(Random::new(seed).below(6_000))?;

        restore(&mut world, 2)?;
        assert!(all_vote_again(&mut world)?, "seed {seed}");
    }
    Ok(())
}

#[test]
#[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
fn exhaustive_all_nodes_go_on_from_the_newest_of_their_backups() -> Result<(), Violation> {
    for seed in 0..12 {
        let mut random = Random::new(seed);
        let mut world = with_secret_keys(Options::calm(2 + (seed % 6) as u16), seed)?;
        for node in 0..world.len() {
            world.run_for(random.between(600, 1_500))?;
            world.back_up(node);
        }

        (0..world.len()).for_each(|node| world.crash(node));
        (0..world.len()).try_for_each(|node| restore(&mut world, node))?;
        assert!(all_vote_again(&mut world)?, "seed {seed}");
    }
    Ok(())
}

#[test]
fn a_restored_node_with_one_peer_votes_again_and_is_not_punished() -> Result<(), Violation> {
    for seed in 0..6 {
        let mut world = with_secret_keys(Options::calm(4).gossip(true), seed)?;
        world.back_up(3);
        world.run_for(Random::new(seed).between(2_000, 4_000))?;
        world.rewire_all(|from, to| matches!((from, to), (3, 1 | 2) | (1 | 2, 3)))?;

        restore(&mut world, 3)?;
        assert!(all_vote_again(&mut world)?, "seed {seed}");
        assert_eq!(world.checks().accountability.punished(), 0, "seed {seed}");
    }
    Ok(())
}

#[test]
fn the_only_authority_goes_on_after_the_follower_with_its_blocks_has_left() -> Result<(), Violation> {
    let mut world = with_secret_keys(Options::calm(1).observers(1), 1)?;
    world.back_up(0);
    assert!(world.run_to_height(8, LONG_MS)?);

    // With a slow clock, the node hears of the newer blocks before it makes one of its own.
    let height = world.highest();
    world.crash(0);
    world.set_skew(0, -4_000);
    restore(&mut world, 0)?;
    assert!(world.run_to_height(height, LONG_MS)?);

    world.crash(1);
    assert!(all_vote_again(&mut world)?);
    Ok(())
}
