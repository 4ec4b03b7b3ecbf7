//! Nodes that were away: lost disks in small networks, and transactions that no authority has.
//!
//! The simulator checks every signed message, also those that never arrive, so no test here passes if a node signs
//! twice.

use crate::network::{key, transfer};
use taonet_chain::{Authority, ledger::accounts};
use taonet_consensus::{Rejoining, Replica, Store, WalEntry, snapshot::LIFE};
use taonet_netsim::{Link, Options, Random, Violation, World, storm};

/// Time enough for any recovery.
pub(crate) const LONG_MS: u64 = 120_000;

pub(crate) fn lose(world: &mut World, nodes: &[usize]) -> Result<(), Violation> {
    for &node in nodes {
        world.crash(node);
        world.wipe(node);
    }
    nodes.iter().try_for_each(|node| world.start(*node))
}

fn goes_on(world: &mut World) -> Result<bool, Violation> {
    let votes = |world: &World| (0..world.len()).all(|node| rejoining(world, node).is_none());
    Ok(world.run_to_height(world.highest() + 3, LONG_MS)? && world.run_until(LONG_MS, votes)?)
}

fn rejoining(world: &World, node: usize) -> Option<Rejoining> {
    world.replica(node).and_then(Replica::rejoining)
}

/// The disks are lost at any moment of a height. Messages are slow, so many are still on their way.
#[test]
#[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
fn exhaustive_lost_disks_stop_no_network_of_any_size() -> Result<(), Violation> {
    let cases: [(Options, &[usize]); 7] = [
        (Options::calm(2), &[1]),
        (Options::calm(3), &[2]),
        (Options::calm(3), &[0, 1]),
        (Options::calm(3).history(2), &[1]),
        (Options::calm(3).powers(&[3, 2, 1]), &[0, 2]),
        (Options::calm(4), &[1, 3]),
        (Options::calm(4).gossip(true), &[0]),
    ];
    for (options, lost) in cases {
        for seed in 0..12 {
            let mut random = Random::new(seed);
            let mut world = World::new(options.clone().link(Link::ROUGH), seed)?;
            assert!(world.run_to_height(4, LONG_MS)?);
            for _ in 0..3 {
                world.run_for(random.below(600))?;
                lose(&mut world, lost)?;
                assert!(
                    goes_on(&mut world)?,
                    "{lost:?} of {}, seed {seed}: at {}",
                    world.len(),
                    world.lowest()
                );
            }
        }
    }
    Ok(())
}

/// Loses each set of nodes of each network with one to five authorities, with and without a follower.
/// `TAONET_LOSSES=20` does so at twenty moments instead of one.
#[allow(clippy::disallowed_methods, reason = "only the test reads the environment, not the crate")]
fn lose_every_set(link: Link) {
    let moments: u64 = std::env::var("TAONET_LOSSES").map_or(1, |count| count.parse().expect("a number"));
    let mut failures = Vec::new();
    for (authorities, followers) in (1..=5).flat_map(|authorities| [(authorities, 0), (authorities, 1)]) {
        let (options, count) =
            (Options::calm(authorities).observers(followers).link(link), authorities + followers);
        for seed in (0..moments << count).filter(|seed| seed % (1 << count) > 0) {
            let lost = Vec::from_iter((0..usize::from(count)).filter(|node| seed >> node & 1 == 1));
            let result = comes_back(options.clone(), seed, &lost);
            if result != Ok(true) {
                failures.push(format!("{lost:?} of {authorities} and {followers}, seed {seed}: {result:?}"));
            }
        }
    }
    assert!(failures.is_empty(), "{failures:#?}");
}

/// Whether the longest chain that is left goes on, and all nodes may vote. A lost quorum must first wait for the
/// operator.
fn comes_back(options: Options, seed: u64, lost: &[usize]) -> Result<bool, Violation> {
    let authorities = options.genesis.authorities.len();
    let mut world = World::new(options, seed)?;
    assert!(world.run_to_height(5, LONG_MS)?);
    world.run_for(Random::new(seed).below(600))?;
    lose(&mut world, lost)?;

    let lost_authorities: Vec<usize> = lost.iter().copied().filter(|node| *node < authorities).collect();
    if lost_authorities.len() * 3 > authorities * 2 {
        if !waits_for_operator(&mut world, &lost_authorities)? {
            return Ok(false);
        }
        world.resume()?;
    }

    Ok(world.run_to_height(world.highest() + 3, LONG_MS)?
        && world.run_until(LONG_MS, |world| (0..world.len()).all(|node| may_vote(world, node)))?)
}

fn may_vote(world: &World, node: usize) -> bool {
    world.replica(node).is_some_and(|replica| replica.guard().is_open())
}

/// Whether all nodes fetch the longest chain that is left, while the `lost` ones say that they wait.
fn waits_for_operator(world: &mut World, lost: &[usize]) -> Result<bool, Violation> {
    world.run_for(15_000)?;

    let longest = (0..world.len()).map(|node| world.height(node)).max();
    Ok((0..world.len()).all(|node| Some(world.height(node)) == longest)
        && lost.iter().all(|node| rejoining(world, *node) == Some(Rejoining::QuorumLost)))
}

#[test]
#[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
fn exhaustive_any_nodes_may_lose_their_disks_on_fast_links() {
    lose_every_set(Link::CALM);
}

#[test]
#[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
fn exhaustive_any_nodes_may_lose_their_disks_on_slow_links() {
    lose_every_set(Link::ROUGH);
}

/// The node asked for later blocks before it lost its disk. The answer arrives while it waits for the first block.
#[test]
fn an_answer_to_a_request_from_before_the_loss_is_no_misbehavior() -> Result<(), Violation> {
    assert!(comes_back(Options::calm(2).observers(1).link(Link::ROUGH), 41, &[0])?);
    assert!(comes_back(Options::calm(3).link(Link::ROUGH), 126, &[1, 2])?);
    Ok(())
}

/// The lost nodes tell each other that they are at the first height, before any of them says that it is lost.
#[test]
#[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
fn exhaustive_a_lost_quorum_signs_at_no_height_that_a_survivor_has() -> Result<(), Violation> {
    for seed in 0..8 {
        assert!(comes_back(Options::calm(4).observers(1), seed, &[0, 1, 2, 3])?, "seed {seed}");
        assert!(comes_back(Options::calm(7), seed, &[0, 1, 2, 3, 4, 5])?, "seed {seed}");
    }
    Ok(())
}

/// No node of the owner has the guest among its peers, and only one of them can reach it.
#[test]
fn a_lost_quorum_waits_however_slowly_the_chain_of_a_guest_arrives() -> Result<(), Violation> {
    let mut world = World::shared(Options::calm(4).observers(1), 1, &[4])?;
    assert!(world.run_to_height(20, LONG_MS)?);
    world.rewire_all(|from, to| from == 4 || to == 4)?;
    let height = world.height(4);

    lose(&mut world, &[0, 1, 2, 3])?;
    world.run_for(LONG_MS)?;
    assert_eq!(world.height(0), 0);

    world.rewire_all(|from, to| from.max(to) == 4 && from.min(to) > 0)?;
    assert!(waits_for_operator(&mut world, &[0, 1, 2, 3])?);
    assert_eq!(world.height(3), height);
    world.resume()?;
    assert!(goes_on(&mut world)?);
    Ok(())
}

#[test]
fn a_node_whose_disk_goes_back_in_time_contradicts_nothing() -> Result<(), Violation> {
    for moment in 0..40 {
        let mut world = World::new(Options::calm(3).link(Link::delay(20, 5)), moment)?;
        assert!(world.run_to_height(3, LONG_MS)?);
        world.back_up(0);
        world.run_for(25 * moment)?;

        world.crash(0);
        assert!(world.restore_backup(0));
        world.start(0)?;
        assert!(goes_on(&mut world)?, "moment {moment}");
    }
    Ok(())
}

/// Nodes 0 and 2 hear each other only through node 1. That is enough for blocks, but questions are not forwarded.
#[test]
fn an_operator_can_resume_a_chain_whose_lost_node_cannot_ask_all_others() -> Result<(), Violation> {
    let mut world = World::new(Options::calm(3).gossip(true), 1)?;
    assert!(world.run_to_height(2, LONG_MS)?);
    world.rewire_all(|from, to| matches!((from, to), (0, 2) | (2, 0)))?;
    assert!(world.run_to_height(12, LONG_MS)?);

    lose(&mut world, &[0])?;
    world.run_for(20_000)?;
    assert_eq!(rejoining(&world, 0), Some(Rejoining::WaitsFor(vec![world.id(2)])));
    assert!((0..3).all(|node| world.replica(node).is_some_and(|replica| !replica.hears_voting_quorum())));

    world.resume()?;
    assert!(goes_on(&mut world)?);
    Ok(())
}

/// The first of two nodes votes under the lock of the second, which then loses the locked block.
#[test]
fn a_node_with_an_inherited_lock_is_no_witness() -> Result<(), Violation> {
    let has_inherited_lock = |world: &World| {
        let log = world.replica(0).map_or_default(|replica| replica.store().read_wal());
        log.iter().any(|entry| matches!(entry, WalEntry::Rejoined { locked: Some(_), .. }))
    };

    let mut inherited = 0;
    for moment in 0..60 {
        let mut world = World::new(Options::calm(2).link(Link::delay(20, 5)), moment)?;
        assert!(world.run_to_height(2, LONG_MS)?);
        world.run_for(10 * moment)?;
        lose(&mut world, &[0])?;
        assert!(world.run_until(LONG_MS, |world| may_vote(world, 0) || has_inherited_lock(world))?);
        if !has_inherited_lock(&world) {
            continue;
        }

        inherited += 1;
        assert!(!may_vote(&world, 0));
        lose(&mut world, &[1])?;
        assert!(waits_for_operator(&mut world, &[1])?, "moment {moment}");
        world.resume()?;
        assert!(goes_on(&mut world)?, "moment {moment}");
    }
    assert!(inherited > 0);
    Ok(())
}

/// The node hears everything, but its own messages stop arriving at some moment. So it may lock on a block, decide it,
/// and vote at the next height, and nobody knows.
#[test]
#[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
fn exhaustive_a_node_that_went_on_unheard_contradicts_nothing() -> Result<(), Violation> {
    for count in [2, 3] {
        for moment in 0..60 {
            let mut world = World::new(Options::calm(count).link(Link::delay(20, 5)), moment)?;
            assert!(world.run_to_height(3, LONG_MS)?);
            world.run_for(10 * moment)?;
            (1..world.len()).try_for_each(|other| world.cut(0, other))?;
            world.run_for(3_000)?;
            lose(&mut world, &[0])?;
            world.heal()?;
            assert!(goes_on(&mut world)?, "{count} nodes, moment {moment}");
        }
    }
    Ok(())
}

#[test]
#[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
fn exhaustive_a_node_may_lose_its_disk_again_while_it_rejoins() -> Result<(), Violation> {
    for moment in 0..40 {
        let mut world = World::new(Options::calm(3).link(Link::delay(20, 5)), moment)?;
        assert!(world.run_to_height(3, LONG_MS)?);
        lose(&mut world, &[0])?;
        world.run_for(50 * moment)?;
        lose(&mut world, &[(moment % 2) as usize])?;
        assert!(goes_on(&mut world)?, "moment {moment}");
    }
    Ok(())
}

#[test]
fn a_node_waits_for_every_authority_and_names_the_missing_one() -> Result<(), Violation> {
    let mut world = World::new(Options::calm(4), 1)?;
    assert!(world.run_to_height(3, LONG_MS)?);
    world.crash(3);
    lose(&mut world, &[0])?;
    world.run_for(20_000)?;
    assert_eq!(rejoining(&world, 0), Some(Rejoining::WaitsFor(vec![world.id(3)])));
    world.wipe(3);
    world.start(3)?;
    assert!(goes_on(&mut world)?);
    Ok(())
}

#[test]
fn the_only_authority_takes_the_chain_from_a_follower() -> Result<(), Violation> {
    let mut world = World::new(Options::calm(1).observers(1), 2)?;
    assert!(world.run_to_height(20, LONG_MS)?);
    world.crash(1);
    lose(&mut world, &[0])?;
    world.run_for(20_000)?;
    assert_eq!((world.height(0), rejoining(&world, 0)), (0, Some(Rejoining::QuorumLost)));
    world.start(1)?;
    assert!(waits_for_operator(&mut world, &[0])?);
    world.resume()?;
    assert!(goes_on(&mut world)?);
    Ok(())
}

/// Node 0 is the authority. Node 2 reaches it only through node 1.
#[test]
fn waiting_transactions_reach_an_authority_that_was_down_or_did_not_hear() -> Result<(), Violation> {
    for is_down in [true, false] {
        let mut world = World::new(Options::calm(1).observers(2), 4)?;
        assert!(world.run_to_height(3, LONG_MS)?);
        world.cut(2, 0)?;
        if is_down {
            world.crash(0);
        } else {
            world.cut(2, 1)?;
        }
        // These are more than one message holds.
        let senders = ["//Alice", "//Bob", "//Charlie", "//Dave", "//Eve"].map(key);
        for (sender, nonce) in senders.iter().flat_map(|sender| (0..60).map(move |nonce| (sender, nonce))) {
            world.submit(2, transfer(&world, sender, nonce, 1))?;
        }
        world.run_for(20_000)?;
        world.rewire_all(|from, to| (from, to) == (2, 0))?;
        if is_down {
            world.start(0)?;
        }
        let nonce = |world: &World, account| world.ledger(0).map(|ledger| accounts::nonce(ledger, &account));
        let are_executed =
            |world: &World| senders.iter().all(|sender| nonce(world, sender.account()) == Some(60));
        assert!(world.run_until(20_000, are_executed)?, "down: {is_down}");
    }
    Ok(())
}

/// Node 0 has never seen the first block, because it came back by a snapshot. Node 1 must still learn from it how the
/// authorities have changed since.
#[test]
fn a_node_that_came_back_by_a_snapshot_brings_back_the_next() -> Result<(), Violation> {
    let mut world = World::new(Options::calm(2).history(2), 5)?;
    assert!(world.run_to_height(8, LONG_MS)?);
    lose(&mut world, &[0])?;
    assert!(goes_on(&mut world)?);
    let authorities = vec![Authority { id: world.id(0), power: 3 }, Authority { id: world.id(1), power: 2 }];
    storm::replace_authorities(&mut world, 0, authorities, 100)?;
    // A snapshot is served for a long time, so the first one must have expired.
    assert!(world.run_to_height(LIFE + 20, 2 * LONG_MS)?);
    assert_eq!(world.checks().agreement.authorities().total(), 5);
    lose(&mut world, &[1])?;
    assert!(goes_on(&mut world)?);
    Ok(())
}
