//! Networks in memory: regular blocks, missing nodes, restarts, transactions, wrong clocks, and synchronization.

use std::{assert_matches, collections::BTreeSet};
use taonet_chain::{Body, Call, Hash, Keypair, Transaction, ledger::accounts};
use taonet_consensus::{DoubleSignGuard, Error, Misbehavior, Replica, Step, Store};
use taonet_netsim::{Link, Options, Random, Violation, World, byzantine::SyncForger, storm};
use taonet_subnets::amount::Tao;

const SLOT_MS: u64 = 250;

#[test]
fn a_calm_network_keeps_its_slots() -> Result<(), Violation> {
    for count in [1, 4, 5, 7] {
        let mut world = World::new(Options::calm(count), u64::from(count))?;
        assert!(world.run_to_height(1, 2_000)?, "{count} nodes do not start");
        assert!(world.run_to_height(41, 41 * SLOT_MS)?, "{count} nodes are at {}", world.lowest());
        let store = world.replica(0).map(Replica::store).expect("node 0 runs");
        for height in 2..=41 {
            let [parent, block] =
                [height - 1, height].map(|height| store.block(height).expect("blocks are kept"));
            let gap = block.block.header.timestamp_ms - parent.block.header.timestamp_ms;
            assert_eq!((gap, block.certificate.round), (SLOT_MS, 0), "{count} nodes, block {height}");
        }
    }
    Ok(())
}

#[test]
fn a_node_that_was_offline_for_200_heights_catches_up() -> Result<(), Violation> {
    let mut world = World::new(Options::calm(4), 7)?;
    assert!(world.run_to_height(5, 4_000)?);
    world.crash(2);
    // The offline node is the proposer at every fourth height, which costs a timeout each time.
    assert!(world.run_to_height(205, 200 * 700)?, "three nodes are at {}", world.lowest());
    world.start(2)?;
    assert!(world.height(2) < 10);
    world.run_for(2_000)?;
    assert!(world.height(2) + 1 >= world.highest(), "{} of {}", world.height(2), world.highest());
    assert!(world.run_to_height(world.highest() + 8, 8 * SLOT_MS + 1_000)?);
    Ok(())
}

#[test]
fn four_killed_nodes_resume_at_the_last_block() -> Result<(), Violation> {
    let mut world = World::new(Options::calm(4), 8)?;
    for round in 0..5 {
        let goal = world.highest() + 7;
        assert!(world.run_to_height(goal, 10_000)?, "round {round}: at {}", world.lowest());
        world.run_for(37 * round)?;
        (0..4).for_each(|node| world.crash(node));
        let kept = (0..4).map(|node| world.height(node)).max().unwrap_or(0);
        assert!(
            kept >= world.highest(),
            "block {} was announced, but only {kept} are stored",
            world.highest()
        );
        for node in 0..4 {
            world.start(node)?;
        }
    }
    assert!(world.run_to_height(world.highest() + 5, 10_000)?);
    Ok(())
}

#[test]
fn an_observer_follows_from_genesis() -> Result<(), Violation> {
    let mut world = World::new(Options::calm(4).observers(1), 9)?;
    world.crash(4);
    assert!(world.run_to_height(700, 700 * SLOT_MS + 5_000)?);
    world.start(4)?;
    world.run_for(3_000)?;
    assert!(world.height(4) + 1 >= world.highest(), "{} of {}", world.height(4), world.highest());
    assert!(world.run_to_height(world.highest() + 10, 11 * SLOT_MS + 500)?);
    Ok(())
}

#[test]
fn exactly_one_third_silent_stops_the_chain_and_its_return_resumes_it() -> Result<(), Violation> {
    // In each case, the silent authorities have exactly a third of the power.
    for (powers, silent) in [(&[1, 1, 1][..], &[2][..]), (&[1; 6], &[1, 4]), (&[1, 1, 1, 1, 2], &[4])] {
        let mut world = World::new(Options::calm(powers.len() as u16).powers(powers), 10)?;
        assert!(world.run_to_height(5, 10_000)?, "{powers:?}");
        for node in silent {
            world.crash(*node);
        }
        let stopped = world.highest() + 1;
        world.run_for(60_000)?;
        assert!(world.highest() <= stopped, "{powers:?}: 2/3 of the power decided block {}", world.highest());
        let before = world.replica(0).map_or(0, |replica| replica.agreement().round());
        for node in silent {
            world.start(*node)?;
        }
        assert!(world.run_to_height(stopped + 2, 25_000)?, "{powers:?}: no progress: {}", world.lowest());
        let store = world.replica(0).map(Replica::store).expect("the node is running");
        let round = store.block(stopped).expect("a stored block").certificate.round;
        assert!(round <= before + 3, "{powers:?}: restarted in round {before}, but decided in round {round}");
    }
    Ok(())
}

/// The fourth node joins late, at the moment when another node fails. The three running nodes keep the chain going, but
/// only if the late node has never lost its data.
#[test]
fn a_late_newcomer_makes_up_for_one_that_fails() -> Result<(), Violation> {
    let goes_on = |is_new: bool, height: u64, failing: usize| -> Result<bool, Violation> {
        let mut world = World::new(Options::calm(4).late(3), 10)?;
        if !is_new {
            world.wipe(3);
        }
        assert!(world.run_until(10_000, |world| world.highest() >= height)?);
        world.start(3)?;
        world.crash(failing);
        let goal = world.highest() + 3;
        world.run_to_height(goal, 30_000)
    };
    for (height, failing) in (1..6).flat_map(|height| (0..3).map(move |failing| (height, failing))) {
        assert!(goes_on(true, height, failing)?, "node {failing} fails at height {height}");
    }
    // After a loss of data, the late node must not vote at once, because its key may have signed before. The other two
    // nodes have no quorum without it.
    assert!(!goes_on(false, 5, 1)?);
    Ok(())
}

#[test]
fn half_against_half_decides_nothing() -> Result<(), Violation> {
    let mut world = World::new(Options::calm(4), 10)?;
    assert!(world.run_to_height(5, 4_000)?);
    world.split([true, true, false, false])?;
    let stopped = world.highest() + 1;
    world.run_for(60_000)?;
    assert!(world.highest() <= stopped, "half of the power decided block {}", world.highest());
    world.heal()?;
    assert!(
        world.run_to_height(stopped + 3, 25_000)?,
        "stuck at height {} after reconnecting",
        world.lowest()
    );
    Ok(())
}

#[test]
fn a_wiped_node_observes_before_it_votes_again() -> Result<(), Violation> {
    let mut world = World::new(Options::calm(7), 11)?;
    assert!(world.run_to_height(50, 50 * SLOT_MS + 4_000)?);
    world.crash(1);
    world.wipe(1);
    // Node 3 cannot tell what it knows, so there is no faster way back.
    world.crash(3);
    let wiped_at = world.highest();
    world.start(1)?;
    let mut first_open = None;
    for _ in 0..400 {
        world.run_for(10)?;
        let replica = world.replica(1).expect("the node is running");
        if replica.guard() == DoubleSignGuard::MayVote {
            first_open = Some(replica.head().height + 1);
            break;
        }
    }
    let first_open = first_open.expect("the node votes again in time");
    assert!(
        first_open >= wiped_at + 2,
        "wiped at height {wiped_at}, but votes already at height {first_open}"
    );
    assert!(world.run_to_height(first_open + 8, 10 * SLOT_MS + 4_000)?);
    Ok(())
}

#[test]
fn a_wiped_node_that_restarts_still_observes() -> Result<(), Violation> {
    // The wiped node is cut off from the others, so it must not vote, no matter how often it restarts.
    let mut world = World::new(Options::calm(4), 12)?;
    assert!(world.run_to_height(10, 10 * SLOT_MS + 4_000)?);
    world.crash(1);
    world.wipe(1);
    world.cut(3, 1)?;
    world.start(1)?;
    world.run_for(60)?;
    world.split([false, true, false, false])?;
    for _ in 0..3 {
        world.crash(1);
        world.start(1)?;
        world.run_for(2_000)?;
        let replica = world.replica(1).expect("the node is running");
        assert_ne!(replica.guard(), DoubleSignGuard::MayVote);
    }
    Ok(())
}

#[test]
fn transactions_travel_and_are_executed_everywhere() -> Result<(), Violation> {
    let mut world = World::new(Options::calm(4).link(Link::ROUGH), 13)?;
    assert!(world.run_to_height(2, 5_000)?);
    let (alice, bob) = (key("//Alice"), key("//Bob").account());
    for nonce in 0..30 {
        let transaction = transfer(&world, &alice, nonce, 5);
        world.submit((nonce % 4) as usize, transaction)?;
        world.run_for(40)?;
    }
    let again = transfer(&world, &alice, 0, 5);
    world.submit(0, again)?;
    assert_matches!(world.refused(0), [Error::Invalid(_) | Error::Known], "{:?}", world.refused(0));
    world.set_links(Link::CALM);
    let goal = world.highest() + 12;
    assert!(world.run_to_height(goal, 20_000)?);
    for node in 0..4 {
        let store = world.replica(node).map(Replica::store).expect("the node is running");
        let next = accounts::nonce(store, &alice.account());
        assert!(next > 0, "nothing was executed on node {node}");
        assert!(accounts::balance(store, &bob) > Tao::whole(100_000));
    }
    Ok(())
}

pub(crate) fn key(uri: &str) -> Keypair {
    Keypair::from_uri(uri).expect("a development key")
}

pub(crate) fn transfer(world: &World, from: &Keypair, nonce: u64, whole: u64) -> Transaction {
    let call = Call::Transfer { to: key("//Bob").account(), amount: Tao::whole(whole) };
    let body = Body {
        signer: from.account(),
        nonce,
        genesis: world.genesis().hash(),
        valid_from: 0,
        valid_until: 1_000,
        tip: Tao::ZERO,
        call,
    };
    Transaction::sign(from, body)
}

#[test]
fn a_replica_opened_from_the_log_is_the_same() -> Result<(), Violation> {
    let mut random = Random::new(14);
    let mut world = World::new(Options::calm(4).link(Link::ROUGH), 14)?;
    let mut compared = 0;
    for _ in 0..400 {
        world.run_for(random.between(1, 60))?;
        for node in 0..4 {
            compared += usize::from(storm::check_replay(&world, node)?);
        }
    }
    assert!(compared > 400, "the log was almost always empty: {compared}");
    Ok(())
}

/// The maximum clock drift that a development network allows.
const DRIFT_MS: i64 = 5_000;

/// Runs sixteen blocks while authority 1 has a wrong clock, and returns how many of these blocks authority 1 proposed.
fn blocks_by_the_wrong_clock(skew_ms: i64) -> Result<usize, Violation> {
    let mut world = World::new(Options::calm(4), 61)?;
    assert!(world.run_to_height(2, 5_000)?);
    world.set_skew(1, skew_ms);
    assert!(world.run_until(120_000, |world| world.highest() >= 18)?, "{skew_ms} ms: {}", world.highest());
    let store = world.replica(0).map(Replica::store).expect("the node is running");
    let own = |height: &u64| store.block(*height).is_some_and(|b| b.block.header.proposer == world.id(1));
    Ok((3..=18).filter(own).count())
}

#[test]
fn a_wrong_clock_harms_only_its_own_node() -> Result<(), Violation> {
    let cases = [
        ("correct", 0, 4..=4),
        ("a little fast", 100, 4..=4),
        ("fast by the maximum drift", DRIFT_MS, 4..=4),
        ("fast by more than the maximum drift", DRIFT_MS + 300, 0..=3),
        ("an hour fast", 3_600_000, 0..=0),
        ("a little slow", -100, 4..=4),
        ("an hour slow", -3_600_000, 0..=0),
    ];
    for (name, skew_ms, expected) in cases {
        let own = blocks_by_the_wrong_clock(skew_ms)?;
        assert!(expected.contains(&own), "{name}: {own} blocks of 16");
    }
    Ok(())
}

#[test]
fn a_timestamp_in_the_future_delays_nobody() -> Result<(), Violation> {
    let mut world = World::new(Options::calm(4), 63)?;
    world.set_skew(1, DRIFT_MS);
    // Every fourth block has a timestamp five seconds in the future. Thirty blocks should still take only about eight
    // seconds.
    assert!(world.run_to_height(30, 10_000)?, "stuck at height {}", world.lowest());
    Ok(())
}

#[test]
fn stamps_are_a_slot_or_more_apart_whatever_the_clocks_say() -> Result<(), Violation> {
    // The simulator checks the timestamps. Here all clocks are wrong, within the allowed drift.
    let mut world = World::new(Options::calm(4), 62)?;
    for (node, skew_ms) in [-2_500, 2_500, -1_000, 1_000].into_iter().enumerate() {
        world.set_skew(node, skew_ms);
    }
    assert!(world.run_to_height(20, 120_000)?, "stuck at height {}", world.lowest());
    Ok(())
}

/// The number of blocks that a node lacks when it is "far" behind.
const FAR: u64 = 2_000;

/// The number of blocks that a node lacks when it is "very far" behind.
const VERY_FAR: u64 = 10_000;

/// A chain with one authority (node 0) and two observers. Node 2 has been offline since the genesis.
fn far_ahead(height: u64) -> Result<World, Violation> {
    let mut world = World::new(Options::calm(1).observers(2).history(height + 1_000), 41)?;
    world.crash(2);
    assert!(world.run_to_height(height, (height + 10) * 250)?);
    Ok(world)
}

fn same_state(world: &World, height: u64) {
    let ids = (0..world.len()).filter(|node| world.is_up(*node)).map(|node| {
        let store = world.replica(node).map(Replica::store).expect("the node is running");
        store.block(height).map(|block| (block.block.id(), block.block.header.state_root))
    });
    let ids: Vec<_> = ids.collect();
    assert!(ids.array_windows().all(|[a, b]| a == b && a.is_some()), "{ids:?}");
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
#[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
fn exhaustive_a_node_far_behind_catches_up_from_a_byzantine_and_an_honest_peer() -> Result<(), Violation> {
    let mut world = far_ahead(VERY_FAR)?;
    world.corrupt(1, Box::new(SyncForger));
    world.start(2)?;
    assert!(world.run_until(120_000, |world| world.height(2) >= VERY_FAR)?, "{}", world.height(2));
    same_state(&world, VERY_FAR);
    assert!(world.misbehavior(1).contains(&Misbehavior::Block), "{:?}", world.misbehavior(1));
    Ok(())
}

#[test]
#[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
fn exhaustive_a_node_with_only_a_byzantine_peer_accepts_only_certified_blocks() -> Result<(), Violation> {
    let mut world = far_ahead(FAR)?;
    world.corrupt(1, Box::new(SyncForger));
    world.cut(0, 2)?;
    world.cut(2, 0)?;
    world.start(2)?;
    // Node 2 may make little progress here. The simulator checks that the node accepts only decided blocks.
    world.run_for(30_000)?;
    world.heal()?;
    assert!(world.run_until(120_000, |world| world.height(2) >= FAR)?, "{}", world.height(2));
    same_state(&world, FAR);
    Ok(())
}

#[test]
#[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
fn exhaustive_a_node_joins_at_every_moment_of_a_round() -> Result<(), Violation> {
    let mut steps = BTreeSet::new();
    for moment in 0..60 {
        let mut world = World::new(Options::calm(4).link(Link::delay(20, 5)), 42)?;
        assert!(world.run_to_height(3, 5_000)?);
        world.crash(1);
        world.run_for(100 + 15 * moment)?;
        world.start(1)?;
        let other = world.replica(0).expect("the node is running").agreement();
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
    // Node 3 misses one height, and is reconnected before the next height starts.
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
    assert!(world.run_to_height(30, 60_000)?, "three of four nodes make progress");
    world.wipe(2);
    world.start(2)?;
    assert!(world.run_until(5_000, |world| world.height(2) + 1 >= world.highest())?);
    // Once node 0 is stopped, the chain needs the vote of node 2.
    world.run_for(2_000)?;
    world.crash(0);
    let goal = world.highest() + 4;
    assert!(world.run_to_height(goal, 30_000)?, "stuck at height {}", world.lowest());
    Ok(())
}

/// How many blocks each node keeps. The newcomer is further behind than this, so it needs a snapshot.
const KEPT: u64 = 60;

/// The node that was offline since genesis. Node 0 makes the blocks, and nodes 1 and 2 are Byzantine.
const NEWCOMER: usize = 3;

/// A chain that is so long that all running nodes have pruned its first blocks.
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

/// The simulator compares every installed snapshot and every block with the decided chain.
#[test]
#[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
fn exhaustive_a_new_node_synchronizes_among_byzantine_peers_and_blames_them() -> Result<(), Violation> {
    let (mut blamed, mut from_byzantine) = (0, 0);
    for seed in 0..24 {
        let mut world = grown(seed)?;
        world.cut(0, NEWCOMER)?;
        world.cut(NEWCOMER, 0)?;
        world.start(NEWCOMER)?;
        // While the newcomer has only Byzantine peers, some of their responses may be correct by chance.
        world.run_for(30_000)?;
        from_byzantine += world.checks().snapshots();
        world.heal()?;
        let there = |world: &World| world.height(NEWCOMER) + 1 >= world.highest();
        assert!(world.run_until(60_000, there)?, "seed {seed}: at {}", world.height(NEWCOMER));
        assert!(world.checks().snapshots() > 0, "seed {seed}: no snapshot was installed");
        let offences: BTreeSet<Misbehavior> =
            (1..NEWCOMER).flat_map(|byzantine| world.misbehavior(byzantine)).copied().collect();
        assert!(world.misbehavior(0).is_empty());
        blamed += usize::from(offences.contains(&Misbehavior::Snapshot));
        assert!(world.run_until(20_000, |world| world.height(NEWCOMER) == world.height(0))?);
        assert_eq!(root(&world, NEWCOMER), root(&world, 0), "seed {seed}");
    }
    println!(
        "{blamed} of 24 runs reported a forged snapshot; {from_byzantine} snapshots came from Byzantine nodes"
    );
    assert!(blamed >= 20, "{blamed} of 24");
    Ok(())
}
