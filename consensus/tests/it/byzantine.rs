//! Byzantine authorities. Below a third of the power they are harmless and punished. Above it, agreement may break, but
//! not without evidence.

use crate::sim::{
    Link, Options, Violation, World,
    byzantine::{self, Equivocator, MessageFilter},
    storm,
};
use taonet_chain::{
    AccountId, Call, CallError, ConsensusMode, Event, Genesis, Keypair,
    event::{AuthorityJailed, JailCause},
    genesis::{DevOptions, ParamText},
    ledger::{accounts, authorities::authorities, stakes, subnets::ROOT},
};
use taonet_consensus::{Committed, Store};
use taonet_subnets::amount::Tao;

/// Each node sees one copy of the twin only.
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

/// A transaction that only some nodes will ever see makes blocks differ.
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
        assert!(world.run_to_height(2, 10_000)?, "both copies have heard that everybody is new");
        part_twins(&mut world, twin, copy)?;
        (0..copy).for_each(|node| world.set_link(node, copy, Link::delay(150, 10)));
        let mut asked = 0;
        while world.checks().accountability.punished() == 0 {
            // The original gets this transaction before its twin, so they may propose different blocks.
            asked += 1;
            assert!(asked < 200, "{authorities} nodes: nobody noticed up to {}", world.highest());
            submit_to_one(&mut world, twin, asked)?;
            world.run_for(300)?;
        }
        assert_eq!(accused(&world), [world.id(twin)]);
        assert_eq!(world.checks().agreement.authorities().power(&world.id(twin)), 0, "it is off the list");
        let goal = world.highest() + 5;
        assert!(world.run_to_height(goal, 30_000)?, "{authorities} nodes go on without it");
    }
    Ok(())
}

#[test]
fn above_a_third_agreement_may_break_but_not_without_evidence() -> Result<(), Violation> {
    // Authorities 2 and 3 run twice. 0 hears one copy of each, 1 the other, and both have three of four.
    let mut world = World::new(Options::calm(4).twin(2).twin(3), 32)?;
    assert!(world.run_to_height(2, 10_000)?);
    let left = |node: usize| matches!(node, 0 | 2 | 3);
    world.rewire_all(|a, b| left(a) != left(b))?;
    submit_to_one(&mut world, 0, 1)?;
    let broken = world.run_for(30_000).expect_err("both halves have three of four authorities");
    assert!(matches!(broken, Violation::Disagreement { .. }), "{broken}");
    let evidence = world.checks().accountability.evidence();
    assert!(!evidence.is_empty());
    assert!(evidence.iter().all(|evidence| evidence.verify(&world.network())));
    let twins = [world.id(2), world.id(3)];
    assert!(accused(&world).iter().all(|accused| twins.contains(accused)));
    Ok(())
}

/// Twenty blocks with one Byzantine authority of four. The checks make sure that no honest one is accused.
fn grows_with(byzantine: Box<dyn MessageFilter>) -> Result<World, Violation> {
    let name = byzantine.name();
    let mut world = World::new(Options::calm(4), 33)?;
    world.corrupt(3, byzantine);
    assert!(world.run_to_height(20, 120_000)?, "{name}: at {}", world.lowest());
    Ok(world)
}

#[test]
fn no_byzantine_node_among_four_stops_the_chain() -> Result<(), Violation> {
    for way in 0..byzantine::BEHAVIORS {
        grows_with(byzantine::by_number(way).expect("there are so many"))?;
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
    let store = world.replica(0).expect("it runs").store();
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

/// The length of an era, and of a jail term, which is a little longer.
const ERA: u64 = 10;
const JAIL: u64 = 14;

/// The penalty: a tenth of its stake (in 65,535ths) and a part of its balance.
const BURN_SHARE: u64 = 6_553;
const BURN: Tao = Tao::whole(7);

/// The number of missed slots in a row that leads to jail.
const MISSED: u64 = 3;

/// The authority that is Byzantine or offline: //Eve, with 13,000 of 46,000 TAO, less than a third.
const BYZANTINE: usize = 3;

/// Four elected authorities with 10,000 to 13,000 TAO. All are connected, and none forwards messages.
fn world(seed: u64) -> Result<World, Violation> {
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

/// The authorities of the height after node 0's head.
fn deciders(world: &World) -> Vec<AccountId> {
    authorities(world.ledger(0).expect("it is there")).iter().map(|one| one.id).collect()
}

/// The balance and the stake of the Byzantine authority.
fn funds(world: &World) -> (Tao, u64) {
    let (ledger, byzantine) = (world.ledger(0).expect("it is there"), world.id(BYZANTINE));
    (accounts::balance(ledger, &byzantine), stakes::stake(ledger, ROOT, &byzantine, &byzantine).units())
}

/// Runs until a block of node 0 jails an authority; returns the authority and the cause.
fn jailed(world: &mut World) -> Result<AuthorityJailed, Violation> {
    let jail_term = |world: &World| {
        world.last(0)?.events.iter().find_map(|event| match event {
            Event::AuthorityJailed(jail_term) => Some(*jail_term),
            _ => None,
        })
    };
    assert!(world.run_until(60_000, |world| jail_term(world).is_some())?, "nobody up to {}", world.highest());
    Ok(jail_term(world).expect("there is one"))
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
    let mut world = world(71)?;
    run_to(&mut world, 3)?;
    let byzantine = world.id(BYZANTINE);
    let (all, (free, staked)) = (deciders(&world), funds(&world));
    assert_eq!((all.len(), all.contains(&byzantine)), (4, true));

    // It double signs; the block that proves it is decided by all four, the next one by three.
    world.corrupt(BYZANTINE, Box::new(Equivocator));
    let jail_term = jailed(&mut world)?;
    let last = world.last(0).expect("a block").clone();
    let height = last.block.block.header.height;
    assert_eq!((jail_term.authority, jail_term.until), (byzantine, height + JAIL));
    assert_eq!(last.authorities.len(), 3);
    assert_eq!(deciders(&world), all.iter().copied().filter(|id| *id != byzantine).collect::<Vec<_>>());
    let burnt = u64::try_from(u128::from(staked) * u128::from(BURN_SHARE) / 65_535).expect("small");
    assert_eq!(jail_term.burned, BURN.saturating_add(Tao::new(burnt)));
    assert_eq!(funds(&world), (free.saturating_sub(BURN), staked - burnt));

    // From now on it is honest.
    world.make_honest(BYZANTINE);
    serves_its_time(&mut world, &jail_term, staked - burnt)
}

/// The jailed authority follows the chain, asks for its release, is elected with this power, and works as before.
fn serves_its_time(world: &mut World, jail_term: &AuthorityJailed, power: u64) -> Result<(), Violation> {
    let convict = jail_term.authority;
    // An early release is refused, and the end of an era does not release it.
    assert_eq!(ask_for_freedom(world)?.1, Err(CallError::JailNotOver));
    run_to(world, jail_term.until - 1)?;
    assert!(!deciders(world).contains(&convict));
    let (freed, answer) = ask_for_freedom(world)?;
    assert_eq!(answer, Ok(()));

    // The era's last block elects it.
    let end = (freed + 1).next_multiple_of(ERA);
    while world.height(0) < end {
        assert!(!deciders(world).contains(&convict), "at {}", world.height(0));
        let next = world.height(0) + 1;
        assert!(world.run_until(20_000, |world| world.height(0) >= next)?);
    }
    assert_eq!(world.last(0).expect("a block").authorities.power(&convict), power);

    // Without //Dave the others need its vote; and its turn to build comes as well.
    run_to(world, end + 1)?;
    world.crash(2);
    let builds = |world: &World| {
        let by_it = |last: &Committed| last.block.block.header.proposer == convict;
        world.height(0) > end + 5 && world.last(0).is_some_and(|last| by_it(last))
    };
    assert!(world.run_until(120_000, builds)?, "at {}", world.height(0));
    Ok(())
}

#[test]
fn an_authority_that_misses_its_slots_is_jailed_without_a_burn_and_returns() -> Result<(), Violation> {
    let mut world = world(72)?;
    run_to(&mut world, 3)?;
    let before = funds(&world);
    world.crash(BYZANTINE);
    let jail_term = jailed(&mut world)?;
    let expected = (world.id(BYZANTINE), JailCause::MissedSlots, Tao::ZERO);
    assert_eq!((jail_term.authority, jail_term.cause, jail_term.burned), expected);
    assert_eq!(funds(&world), before);
    // From now on nobody waits for it.
    let height = world.height(0) + 1;
    run_to(&mut world, height + 8)?;
    let rounds = (height..height + 8).map(|height| {
        let store = world.replica(0).expect("it runs").store();
        store.block(height).expect("kept").certificate.round
    });
    assert_eq!(rounds.max(), Some(0));
    world.start(BYZANTINE)?;
    serves_its_time(&mut world, &jail_term, before.1)
}

/// No node forwards messages, so none gets both conflicting votes directly. The conflict shows when the certificate of
/// a block contains the other precommit.
#[test]
fn a_certificate_reveals_a_double_vote() -> Result<(), Violation> {
    for seed in 80..92 {
        let mut world = world(seed)?;
        world.corrupt(BYZANTINE, Box::new(Equivocator));
        let jail_term = jailed(&mut world)?;
        assert_eq!(jail_term.authority, world.id(BYZANTINE), "seed {seed}");
    }
    Ok(())
}
