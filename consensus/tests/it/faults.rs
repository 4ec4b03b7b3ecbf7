//! Crashes at every store call, with every possible number of surviving unsynced writes.
//!
//! Random faults from fixed seeds: no invariant breaks, the network recovers, and a seed always gives the same run. The
//! invariant checks themselves are tested as well.

use crate::sim::{
    Options, Violation, World,
    checks::Conservation,
    storm,
    storm::{Report, Storm},
};
use taonet_chain::{
    BlockId,
    genesis::{DevOptions, Genesis},
    ledger::accounts,
    state::{MemoryState, Overlay, StateRead},
};
use taonet_consensus::{Replica, Store};

/// The height during which nodes die.
const HEIGHT: u64 = 2;

/// A world in which everyone has decided the height before.
fn world(authorities: u16) -> Result<World, Violation> {
    let mut world = World::new(Options::calm(authorities), 21)?;
    assert!(world.run_to_height(HEIGHT - 1, 5_000)?);
    Ok(world)
}

fn calls(world: &World, node: usize) -> u64 {
    world.replica(node).map_or(0, |replica| replica.store().calls())
}

/// How many store calls `node` makes until everyone has decided the height.
fn calls_of_a_height(authorities: u16, node: usize) -> Result<u64, Violation> {
    let mut world = world(authorities)?;
    let before = calls(&world, node);
    assert!(world.run_to_height(HEIGHT, 5_000)?);
    Ok(calls(&world, node) - before)
}

fn blocks(world: &World, node: usize, heights: u64) -> Vec<BlockId> {
    let store = world.replica(node).expect("it runs").store();
    (1..=heights).map(|height| store.block(height).expect("it is kept").block.id()).collect()
}

/// Crashes `node` at store call `call` of the height. If `again` is above 0, it crashes again at that call after its
/// restart. Its disk keeps `survive` unsynced operations each time. Everyone must agree in the end. How many operations
/// were lost.
fn crash(authorities: u16, node: usize, call: u64, survive: u64, again: u64) -> Result<u64, Violation> {
    let mut world = world(authorities)?;
    world.crash_at_call(node, call, survive);
    let name = format!("{authorities} nodes, node {node}, call {call}, {survive} survive, again {again}");
    assert!(world.run_until(5_000, |world| !world.is_up(node))?, "{name}: it does not die");
    let lost = world.lost(node);
    if again > 0 {
        world.crash_at_call(node, again, survive);
        world.start(node)?;
        world.run_until(300, |world| !world.is_up(node))?;
        world.crash_at_call(node, 0, 0);
    }
    if !world.is_up(node) {
        world.start(node)?;
    }
    storm::check_replay(&world, node)?;
    assert!(world.run_to_height(HEIGHT + 1, 10_000)?, "{name}: at {}", world.lowest());
    let all = (0..usize::from(authorities)).map(|node| blocks(&world, node, HEIGHT + 1));
    assert!(all.collect::<Vec<_>>().windows(2).all(|pair| pair[0] == pair[1]), "{name}");
    assert_eq!(world.checks().accountability.evidence(), [], "{name}");
    Ok(lost)
}

/// Tries every store call of the height with every number of surviving writes.
fn crash_everywhere(authorities: u16, node: usize, again: u64) -> Result<(u64, u64), Violation> {
    let (calls, mut longest) = (calls_of_a_height(authorities, node)?, 0);
    for call in 1..=calls {
        let mut survive = 0;
        while crash(authorities, node, call, survive, again)? > 0 {
            survive += 1;
        }
        longest = longest.max(survive);
    }
    Ok((calls, longest))
}

#[test]
fn a_lone_authority_survives_a_crash_at_every_call() -> Result<(), Violation> {
    let (calls, tail) = crash_everywhere(1, 0, 0)?;
    // The calls: the start, the built block, the commit, and the sync before sending.
    assert_eq!((calls, tail), (4, 3));
    Ok(())
}

#[test]
fn a_lone_authority_survives_a_second_crash_at_every_call_of_its_recovery() -> Result<(), Violation> {
    for again in 1..=4 {
        crash_everywhere(1, 0, again)?;
    }
    Ok(())
}

#[test]
fn four_authorities_survive_a_crash_of_any_at_every_call() -> Result<(), Violation> {
    for node in 0..4 {
        let (calls, tail) = crash_everywhere(4, node, 0)?;
        assert!(calls >= 10 && tail >= 2, "node {node}: {calls} calls, a tail of {tail}: too easy");
    }
    Ok(())
}

#[test]
fn four_authorities_survive_a_second_crash_during_recovery() -> Result<(), Violation> {
    for again in [1, 2, 3, 5] {
        // The proposer of the height is authority 2, and authority 0 only votes.
        crash_everywhere(4, 2, again)?;
    }
    Ok(())
}

#[test]
fn a_lone_authority_builds_the_very_same_chain_after_a_crash() -> Result<(), Violation> {
    let mut calm = world(1)?;
    assert!(calm.run_to_height(HEIGHT + 1, 5_000)?);
    for call in 1..=4 {
        let mut world = world(1)?;
        world.crash_at_call(0, call, 0);
        assert!(world.run_until(5_000, |world| !world.is_up(0))?);
        world.start(0)?;
        assert!(world.run_to_height(HEIGHT + 1, 5_000)?);
        assert_eq!(blocks(&world, 0, HEIGHT + 1), blocks(&calm, 0, HEIGHT + 1), "call {call}");
        let root = |world: &World| world.replica(0).map(Replica::head).map(|head| head.state_root);
        assert_eq!(root(&world), root(&calm), "call {call}");
    }
    Ok(())
}

fn run(storm: &Storm) -> Report {
    storm.run().unwrap_or_else(|failed| panic!("{failed}"))
}

/// Hundreds of periods of faults, with four to ten nodes.
#[test]
fn storms_break_neither_agreement_nor_progress() {
    let mut all = Report::default();
    for seed in 0..84 {
        all.add(&run(&Storm::short(seed, 4 + (seed % 7) as u16)));
    }
    println!("{all:#?}");
    let kinds = [all.crashes, all.crashes_at_calls, all.partitions, all.one_way, all.set_changes];
    assert!(kinds.iter().all(|count| *count > 200), "these were no storms: {all:#?}");
    assert!(all.twins > 15 && all.liars > 40 && all.wiped > 10 && all.punished > 30, "{all:#?}");
}

/// The same in stake mode, where eras of a few blocks elect whoever has the stake at the time.
#[test]
fn storms_of_elections_break_neither_agreement_nor_progress() {
    let mut all = Report::default();
    for seed in 0..42 {
        all.add(&run(&Storm::short(seed, 4 + (seed % 7) as u16).by_stake()));
    }
    println!("{all:#?}");
    assert!(all.eras > 150 && all.set_changes > 400 && all.punished > 20 && all.snapshots > 10, "{all:#?}");
}

/// The same constants in every build on every machine: a run depends on nothing but its seed.
#[test]
fn a_seed_has_one_digest() {
    let digests = [1, 2].map(|seed| {
        let storm = Storm { duration_ms: 4_000, ..Storm::short(seed, 4) };
        let (first, second) = (run(&storm), run(&storm));
        assert_eq!(first, second, "seed {seed}");
        first.digest
    });
    assert_eq!(digests, [0x7d0f_2b02_be7d_df40, 0x61ff_4a56_d174_dd10], "they are {digests:#x?} now");
}

/// The ledger of a genesis, and the same without an account that holds TAO.
fn ledgers() -> (MemoryState, MemoryState) {
    let genesis = Genesis::dev(DevOptions::default());
    let (_, changes) = genesis.build().expect("a preset");
    let mut sound = MemoryState::default();
    sound.apply(&changes);
    let (rich, _) = accounts::balances(&sound)[0];
    let mut overlay = Overlay::new(&sound);
    for (key, _) in sound.scan(&[]).filter(|(key, _)| key.ends_with(&rich.0)) {
        overlay.remove(key);
    }
    let changes = overlay.into_changes();
    let mut broken = sound.clone();
    broken.apply(&changes);
    (sound, broken)
}

#[test]
fn a_ledger_is_read_once_per_height_and_must_be_sound() {
    let (sound, broken) = ledgers();
    let mut checks = Conservation::default();
    assert_eq!(checks.check(0, &sound), Ok(()));
    assert_eq!(checks.check(0, &broken), Ok(()), "another node has shown height 0");
    let found = checks.check(1, &broken);
    let issuance = |broken| matches!(broken, taonet_chain::Violation::Issuance { .. });
    assert!(matches!(found, Err(Violation::Ledger { height: 1, broken }) if issuance(broken)), "{found:?}");
}
