//! Networks with faulty nodes:
//! - Crashes. A node crashes at each store call in turn, and loses none, some or all of its unsynced writes.
//! - Random faults from fixed seeds: no invariant breaks, the network recovers, and a seed always gives the same run.
//!   The invariant checks themselves are tested as well.
//! - Byzantine authorities. With less than a third of the power, they do no harm and are punished. With more, they can
//!   break the agreement, but they leave evidence.

use std::assert_matches;
use taonet_chain::{
    AccountId, BlockId, Call, CallError, ConsensusMode, Event, Keypair,
    event::{AuthorityJailed, JailCause},
    genesis::{DevOptions, Genesis, ParamText},
    ledger::{accounts, authorities::authorities, stakes, subnets::ROOT},
    state::{MemoryState, Overlay, StateRead},
};
use taonet_consensus::{Committed, Replica, Store};
use taonet_netsim::{
    Link, Options, Violation, World,
    byzantine::{self, Equivocator, MessageFilter},
    checks::Conservation,
    storm::{self, Report, Storm},
};
use taonet_subnets::amount::Tao;

/// The height during which nodes crash.
const HEIGHT: u64 = 2;

/// A simulated network in which all nodes have decided the height `HEIGHT - 1`.
fn world(authorities: u16) -> Result<World, Violation> {
    let mut world = World::new(Options::calm(authorities), 21)?;
    assert!(world.run_to_height(HEIGHT - 1, 5_000)?);
    Ok(world)
}

fn calls(world: &World, node: usize) -> u64 {
    world.replica(node).map_or(0, |replica| replica.store().calls())
}

/// How many store calls `node` makes until all nodes have decided `HEIGHT`.
fn calls_of_a_height(authorities: u16, node: usize) -> Result<u64, Violation> {
    let mut world = world(authorities)?;
    let before = calls(&world, node);
    assert!(world.run_to_height(HEIGHT, 5_000)?);
    Ok(calls(&world, node) - before)
}

fn blocks(world: &World, node: usize, heights: u64) -> Vec<BlockId> {
    let store = world.replica(node).expect("the node is running").store();
    (1..=heights).map(|height| store.block(height).expect("a stored block").block.id()).collect()
}

/// Crashes `node` at its store call number `call` during `HEIGHT`. If `again` is above 0, the node crashes a second
/// time after its restart, at store call number `again`. In each crash, the disk keeps `survive` unsynced operations.
/// Asserts that all nodes agree in the end. Returns the number of operations that the first crash lost.
fn crash(authorities: u16, node: usize, call: u64, survive: u64, again: u64) -> Result<u64, Violation> {
    let mut world = world(authorities)?;
    world.crash_at_call(node, call, survive);
    let name = format!("{authorities} nodes, node {node}, call {call}, survive {survive}, again {again}");
    assert!(world.run_until(5_000, |world| !world.is_up(node))?, "{name}: the node did not crash");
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
    assert!(world.run_to_height(HEIGHT + 1, 10_000)?, "{name}: stuck at height {}", world.lowest());
    let all = (0..usize::from(authorities)).map(|node| blocks(&world, node, HEIGHT + 1));
    assert!(all.collect::<Vec<_>>().array_windows().all(|[a, b]| a == b), "{name}");
    assert_eq!(world.checks().accountability.evidence(), [], "{name}");
    Ok(lost)
}

/// Crashes `node` at each store call of `HEIGHT`, once for each possible number of surviving unsynced writes. Returns
/// the number of store calls, and the largest number of unsynced writes.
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
    // The node makes four store calls. It logs the start, logs the built block, commits the block, and syncs before it
    // sends messages.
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
        assert!(calls >= 10 && tail >= 2, "node {node}: only {calls} calls and {tail} unsynced writes");
    }
    Ok(())
}

#[test]
#[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
fn exhaustive_four_authorities_survive_a_second_crash_during_recovery() -> Result<(), Violation> {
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

#[test]
fn starting_a_running_node_fails_and_leaves_it_running() -> Result<(), Violation> {
    let mut world = world(4)?;
    assert_eq!(world.start(0), Err(Violation::Open { node: 0 }));
    assert!(world.is_up(0));
    assert!(world.run_until(5_000, |world| world.height(0) >= HEIGHT)?);
    Ok(())
}

fn run(storm: &Storm) -> Report {
    storm.run().unwrap_or_else(|failed| panic!("{failed}"))
}

/// A *storm* is a simulation with random faults. This test runs 84 storms, each with four to ten nodes.
#[test]
#[ignore = "must run alone: use --ignored, or make test SUITE=alone"]
fn alone_storms_break_neither_agreement_nor_progress() {
    let mut all = Report::default();
    for seed in 0..84 {
        all.add(&run(&Storm::short(seed, 4 + (seed % 7) as u16)));
    }
    println!("{all:#?}");
    let kinds = [all.crashes, all.crashes_at_calls, all.partitions, all.one_way, all.set_changes];
    assert!(kinds.iter().all(|count| *count > 200), "too few faults were injected: {all:#?}");
    assert!(all.twins > 15 && all.byzantine > 40 && all.wiped > 10 && all.punished > 30, "{all:#?}");
}

/// Storms in stake mode, where an election by stake takes place every few blocks.
#[test]
#[ignore = "must run alone: use --ignored, or make test SUITE=alone"]
fn alone_storms_of_elections_break_neither_agreement_nor_progress() {
    let mut all = Report::default();
    for seed in 0..42 {
        all.add(&run(&Storm::short(seed, 4 + (seed % 7) as u16).by_stake()));
    }
    println!("{all:#?}");
    assert!(all.eras > 150 && all.set_changes > 400 && all.punished > 20 && all.snapshots > 10, "{all:#?}");
}

/// With two or three nodes every vote is needed, also that of a node that has lost its disk.
#[test]
#[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
fn exhaustive_storms_of_small_networks_break_neither_agreement_nor_progress() {
    let mut all = Report::default();
    for seed in 0..48 {
        let storm = Storm::short(seed, 2 + (seed / 2 % 2) as u16);
        all.add(&run(&if seed % 3 == 0 { storm.by_stake() } else { storm }));
    }
    assert!(all.wiped > 40, "{all:#?}");
}

/// A run depends only on its seed, so the digests must be the same in every build and on every machine.
#[test]
fn a_seed_has_one_digest() {
    let digests = [1, 2].map(|seed| {
        let storm = Storm { duration_ms: 4_000, ..Storm::short(seed, 4) };
        let (first, second) = (run(&storm), run(&storm));
        assert_eq!(first, second, "seed {seed}");
        first.digest
    });
    assert_eq!(digests, [0xcafc_c1ab_8b92_f66f, 0x0647_f9b6_201d_3a9b], "the digests are now {digests:#x?}");
}

/// A valid genesis state, and a broken copy from which one funded account was deleted.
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
    assert_eq!(checks.check(0, &broken), Ok(()), "height 0 was already checked");
    let found = checks.check(1, &broken);
    let issuance = |broken: &_| matches!(broken, taonet_chain::Violation::Issuance { .. });
    assert_matches!(&found, Err(Violation::Ledger { height: 1, broken }) if issuance(broken));
}

/// A *twin* is an authority whose key runs on two nodes. This function cuts links so that every other node reaches only
/// one of these two nodes.
fn part_twins(world: &mut World, twin: usize, copy: usize) -> Result<(), Violation> {
    world.rewire_all(|a, b| {
        let meets = |x: usize, y: usize| (a, b) == (x, y) || (b, a) == (x, y);
        (0..copy).any(|node| meets(node, if node % 2 == 0 { copy } else { twin }))
    })
}

fn accused(world: &World) -> Vec<AccountId> {
    let mut all: Vec<_> =
        world.checks().accountability.evidence().iter().map(|evidence| evidence.accused().0).collect();
    all.sort();
    all.dedup();
    all
}

/// Submits a transfer to one node. Nodes that never see the transfer will propose different blocks.
fn submit_to_one(world: &mut World, node: usize, whole: u64) -> Result<(), Violation> {
    let alice = Keypair::from_uri("//Alice").expect("a constant");
    let call = Call::Transfer { to: world.id(0), amount: Tao::whole(whole) };
    storm::submit(world, node, &alice, call, Tao::ZERO, 1_000)
}

#[test]
fn a_twin_is_accused_and_punished_and_nobody_else() -> Result<(), Violation> {
    for (authorities, twin) in [(4, 3), (5, 1), (7, 2)] {
        let mut world = World::new(Options::calm(authorities).twin(twin).gossip(true), 31)?;
        let copy = usize::from(authorities);
        assert!(world.run_to_height(2, 10_000)?, "the network starts");
        part_twins(&mut world, twin, copy)?;
        (0..copy).for_each(|node| world.set_link(node, copy, Link::delay(150, 10)));
        let mut asked = 0;
        while world.checks().accountability.punished() == 0 {
            // The original gets this transaction before its twin, so they may propose different blocks.
            asked += 1;
            assert!(asked < 200, "{authorities} nodes: no punishment up to height {}", world.highest());
            submit_to_one(&mut world, twin, asked)?;
            world.run_for(300)?;
        }
        assert_eq!(accused(&world), [world.id(twin)]);
        assert_eq!(world.checks().agreement.authorities().power(&world.id(twin)), 0, "the twin was removed");
        let goal = world.highest() + 5;
        assert!(world.run_to_height(goal, 30_000)?, "{authorities} nodes: no progress without the twin");
    }
    Ok(())
}

#[test]
fn above_a_third_agreement_may_break_but_not_without_evidence() -> Result<(), Violation> {
    // Authorities 2 and 3 each run on two nodes. Authority 0 reaches one copy of each, and authority 1 reaches the
    // other copies. Both halves of the network therefore have three of the four keys.
    let mut world = World::new(Options::calm(4).twin(2).twin(3), 32)?;
    assert!(world.run_to_height(2, 10_000)?);
    let left = |node: usize| matches!(node, 0 | 2 | 3);
    world.rewire_all(|a, b| left(a) != left(b))?;
    submit_to_one(&mut world, 0, 1)?;
    let broken = world.run_for(30_000).expect_err("both halves have three of four authorities");
    assert_matches!(broken, Violation::Disagreement { .. }, "{broken}");
    let evidence = world.checks().accountability.evidence();
    assert!(!evidence.is_empty());
    assert!(evidence.iter().all(|evidence| evidence.verify(&world.network())));
    let twins = [world.id(2), world.id(3)];
    assert!(accused(&world).iter().all(|accused| twins.contains(accused)));
    Ok(())
}

/// Runs twenty blocks in which one of four authorities is Byzantine. The simulator checks that no honest authority is
/// accused.
fn grows_with(byzantine: Box<dyn MessageFilter>) -> Result<World, Violation> {
    let name = byzantine.name();
    let mut world = World::new(Options::calm(4), 33)?;
    world.corrupt(3, byzantine);
    assert!(world.run_to_height(20, 120_000)?, "{name}: stuck at height {}", world.lowest());
    Ok(world)
}

#[test]
fn no_byzantine_node_among_four_stops_the_chain() -> Result<(), Violation> {
    for way in 0..byzantine::BEHAVIORS {
        grows_with(byzantine::by_number(way).expect("the behavior exists"))?;
    }
    assert!(byzantine::by_number(byzantine::BEHAVIORS).is_none());
    Ok(())
}

#[test]
fn an_equivocator_is_soon_removed() -> Result<(), Violation> {
    let world = grows_with(Box::new(byzantine::Equivocator))?;
    assert_eq!(accused(&world), [world.id(3)]);
    assert!(world.checks().accountability.punished() > 0);
    assert_eq!(world.checks().agreement.authorities().len(), 3);
    Ok(())
}

#[test]
fn bad_blocks_are_never_decided_and_cost_their_proposer_only_its_turn() -> Result<(), Violation> {
    let world = grows_with(Box::new(byzantine::InvalidProposer::default()))?;
    let store = world.replica(0).expect("the node is running").store();
    let by_byzantine =
        (1..=20).filter_map(|height| store.block(height)).filter(|b| b.block.header.proposer == world.id(3));
    assert_eq!(by_byzantine.count(), 0);
    Ok(())
}

#[test]
fn a_replayer_proves_nothing_against_those_it_repeats() -> Result<(), Violation> {
    let world = grows_with(Box::new(byzantine::Replayer::default()))?;
    assert_eq!((accused(&world), world.checks().accountability.punished()), (Vec::new(), 0));
    assert_eq!(world.checks().agreement.authorities().len(), 4);
    Ok(())
}

/// The length of an era, in blocks. A jail term (`JAIL`) is a little longer.
const ERA: u64 = 10;
const JAIL: u64 = 14;

/// A double signer loses `BURN_SHARE / 65_535` (a tenth) of its stake. It also loses `BURN` from its balance.
const BURN_SHARE: u64 = 6_553;
const BURN: Tao = Tao::whole(7);

/// The number of missed slots in a row that leads to jail.
const MISSED: u64 = 3;

/// The authority that is Byzantine or offline. It is //Eve, whose 13,000 TAO are less than a third of the total stake
/// of 46,000 TAO.
const BYZANTINE: usize = 3;

/// Four elected authorities with 10,000 to 13,000 TAO. All are connected, and none forwards messages.
fn elected_world(seed: u64) -> Result<World, Violation> {
    let mut genesis = Genesis::dev(DevOptions { consensus: ConsensusMode::Stake, ..DevOptions::default() });
    genesis.limits.jail_burn = BURN;
    let params = [
        ("era_length", ERA),
        ("jail_blocks", JAIL),
        ("jail_burn_share", BURN_SHARE),
        ("max_missed_slots", MISSED),
    ];
    genesis.params.extend(params.map(|(name, value)| (name.to_owned(), ParamText::from(value))));
    World::new(Options::calm(4).genesis(genesis), seed)
}

fn run_to(world: &mut World, height: u64) -> Result<(), Violation> {
    assert!(world.run_to_height(height, 120_000)?, "stuck at height {}", world.lowest());
    Ok(())
}

/// The authorities that will decide the next block, according to node 0.
fn deciders(world: &World) -> Vec<AccountId> {
    authorities(world.ledger(0).expect("a ledger")).iter().map(|one| one.id).collect()
}

/// The balance and the stake of the Byzantine authority.
fn funds(world: &World) -> (Tao, u64) {
    let (ledger, byzantine) = (world.ledger(0).expect("a ledger"), world.id(BYZANTINE));
    (accounts::balance(ledger, &byzantine), stakes::stake(ledger, ROOT, &byzantine, &byzantine).units())
}

/// Runs until node 0 commits a block that jails an authority, and returns the event.
fn jailed(world: &mut World) -> Result<AuthorityJailed, Violation> {
    let jail_term = |world: &World| {
        world.last(0)?.events.iter().find_map(|event| match event {
            Event::AuthorityJailed(jail_term) => Some(*jail_term),
            _ => None,
        })
    };
    assert!(
        world.run_until(60_000, |world| jail_term(world).is_some())?,
        "nobody was jailed up to height {}",
        world.highest()
    );
    Ok(jail_term(world).expect("an authority was jailed"))
}

/// The Byzantine authority asks to be released. Returns the height of the block with this call, and its result.
fn ask_for_freedom(world: &mut World) -> Result<(u64, Result<(), CallError>), Violation> {
    let call = Call::UnjailAuthority { authority: world.id(BYZANTINE) };
    storm::submit(world, 0, &world.key(BYZANTINE).clone(), call, Tao::ZERO, 20)?;
    let answered = |world: &World| world.last(0).is_some_and(|last| !last.receipts.is_empty());
    assert!(world.run_until(20_000, answered)?);
    let last = world.last(0).expect("a block");
    Ok((last.block.block.header.height, last.receipts[0].result))
}

#[test]
fn an_equivocator_is_jailed_burnt_freed_and_elected_again() -> Result<(), Violation> {
    let mut world = elected_world(71)?;
    run_to(&mut world, 3)?;
    let byzantine = world.id(BYZANTINE);
    let (all, (free, staked)) = (deciders(&world), funds(&world));
    assert_eq!((all.len(), all.contains(&byzantine)), (4, true));

    // The authority double signs. Four authorities decide the block with the evidence, and three decide the next block.
    world.corrupt(BYZANTINE, Box::new(Equivocator));
    let jail_term = jailed(&mut world)?;
    let last = world.last(0).expect("a block").clone();
    let height = last.block.block.header.height;
    assert_eq!((jail_term.authority, jail_term.until), (byzantine, height + JAIL));
    assert_eq!(last.authorities.len(), 3);
    assert_eq!(deciders(&world), all.iter().copied().filter(|id| *id != byzantine).collect::<Vec<_>>());
    let burnt = u64::try_from(u128::from(staked) * u128::from(BURN_SHARE) / 65_535).expect("the amount fits");
    assert_eq!(jail_term.burned, BURN.saturating_add(Tao::new(burnt)));
    assert_eq!(funds(&world), (free.saturating_sub(BURN), staked - burnt));

    // From now on the authority is honest.
    world.make_honest(BYZANTINE);
    serves_its_time(&mut world, &jail_term, staked - burnt)
}

/// Checks that the jailed authority follows the chain, is released on request, is elected again with `power`, and then
/// works as before.
fn serves_its_time(world: &mut World, jail_term: &AuthorityJailed, power: u64) -> Result<(), Violation> {
    let convict = jail_term.authority;
    // An early request for release is refused. The end of an era does not release the authority either.
    assert_eq!(ask_for_freedom(world)?.1, Err(CallError::JailNotOver));
    run_to(world, jail_term.until - 1)?;
    assert!(!deciders(world).contains(&convict));
    let (freed, answer) = ask_for_freedom(world)?;
    assert_eq!(answer, Ok(()));

    // The authority is elected again in the last block of the era.
    let end = (freed + 1).next_multiple_of(ERA);
    while world.height(0) < end {
        assert!(!deciders(world).contains(&convict), "elected early, at height {}", world.height(0));
        let next = world.height(0) + 1;
        assert!(world.run_until(20_000, |world| world.height(0) >= next)?);
    }
    assert_eq!(world.last(0).expect("a block").authorities.power(&convict), power);

    // Stop `//Dave`, so that the others need the released authority's vote. Then wait until that authority builds a
    // block.
    run_to(world, end + 1)?;
    world.crash(2);
    let builds = |world: &World| {
        let by_it = |last: &Committed| last.block.block.header.proposer == convict;
        world.height(0) > end + 5 && world.last(0).is_some_and(|last| by_it(last))
    };
    assert!(world.run_until(120_000, builds)?, "stuck at height {}", world.height(0));
    Ok(())
}

#[test]
fn an_authority_that_misses_its_slots_is_jailed_without_a_burn_and_returns() -> Result<(), Violation> {
    let mut world = elected_world(72)?;
    run_to(&mut world, 3)?;
    let before = funds(&world);
    world.crash(BYZANTINE);
    let jail_term = jailed(&mut world)?;
    let expected = (world.id(BYZANTINE), JailCause::MissedSlots, Tao::ZERO);
    assert_eq!((jail_term.authority, jail_term.cause, jail_term.burned), expected);
    assert_eq!(funds(&world), before);
    // From now on, no round is lost waiting for the jailed authority.
    let height = world.height(0) + 1;
    run_to(&mut world, height + 8)?;
    let rounds = (height..height + 8).map(|height| {
        let store = world.replica(0).expect("the node is running").store();
        store.block(height).expect("kept").certificate.round
    });
    assert_eq!(rounds.max(), Some(0));
    world.start(BYZANTINE)?;
    serves_its_time(&mut world, &jail_term, before.1)
}

/// No node forwards messages, so none gets both conflicting votes directly. A node detects the double vote when a
/// block's certificate contains a precommit that conflicts with the precommit that the node received.
#[test]
fn a_certificate_reveals_a_double_vote() -> Result<(), Violation> {
    for seed in 80..92 {
        let mut world = elected_world(seed)?;
        world.corrupt(BYZANTINE, Box::new(Equivocator));
        let jail_term = jailed(&mut world)?;
        assert_eq!(jail_term.authority, world.id(BYZANTINE), "seed {seed}");
    }
    Ok(())
}
