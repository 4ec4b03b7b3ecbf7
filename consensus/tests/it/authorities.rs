//! Changes of authorities: by a command at any height, and by the elections of stake mode.

use std::collections::BTreeSet;
use taonet_chain::{
    AccountId, Authority, Body, Call, ConsensusMode, Keypair, Transaction,
    ledger::{
        accounts,
        authorities::{authorities, era},
    },
    params::Param,
};
use taonet_netsim::{Options, Violation, World, storm};
use taonet_subnets::amount::Tao;

/// Seven nodes, of which four are authorities at genesis.
fn seven_nodes(seed: u64) -> Result<World, Violation> {
    let mut world = World::new(Options::calm(4).observers(3), seed)?;
    assert!(world.run_to_height(1, 5_000)?);
    Ok(world)
}

fn authority(world: &World, node: usize, power: u64) -> Authority {
    Authority { id: world.id(node), power }
}

#[test]
fn a_set_that_changes_at_every_height() -> Result<(), Violation> {
    let mut world = seven_nodes(51)?;
    let mut sets = std::collections::BTreeSet::new();
    for height in 2..40u64 {
        // Five of the seven nodes, with different members and powers each time.
        let members = (0..5).map(|place| (place + height) as usize % 7);
        let set = members.map(|node| authority(&world, node, 1 + (node as u64 * height) % 4)).collect();
        storm::replace_authorities(&mut world, (height % 7) as usize, set, 3)?;
        assert!(world.run_to_height(height, 20_000)?, "stuck at {}", world.highest());
        sets.insert(world.checks().agreement.authorities().hash());
    }
    // The members repeat every 7 heights and the powers every 4 heights, so there are 7 * 4 different sets.
    assert_eq!(sets.len(), 28);
    let goal = world.highest() + 3;
    assert!(world.run_to_height(goal, 20_000)?);
    Ok(())
}

#[test]
fn the_next_proposer_is_removed() -> Result<(), Violation> {
    let mut world = seven_nodes(52)?;
    let mut removed_in_time = 0;
    for _ in 0..15 {
        let next = world.highest() + 2;
        let genesis = world.network().genesis;
        let proposer = world.checks().agreement.authorities().proposer(&genesis, next, 0);
        let set: Vec<_> = (0..7)
            .filter(|node| Some(world.id(*node)) != proposer)
            .map(|node| authority(&world, node, 1))
            .collect();
        storm::replace_authorities(&mut world, 0, set, 2)?;
        assert!(world.run_until(20_000, |world| world.highest() >= next)?, "stuck at {}", world.highest());
        let now = world.checks().agreement.authorities();
        removed_in_time += usize::from(proposer.is_some_and(|proposer| now.power(&proposer) == 0));
    }
    assert!(removed_in_time >= 10, "{removed_in_time} of 15");
    Ok(())
}

#[test]
fn a_quorum_counts_power_and_not_members() -> Result<(), Violation> {
    // One authority has five eighths of the power. It has no quorum by itself, and neither do the other three together.
    let mut world = World::new(Options::calm(4).powers(&[5, 1, 1, 1]), 53)?;
    assert!(world.run_to_height(3, 10_000)?);
    world.crash(0);
    let stopped = world.highest() + 1;
    world.run_for(30_000)?;
    assert!(world.highest() <= stopped, "3/8 of the power decided block {}", world.highest());
    world.start(0)?;
    world.crash(1);
    assert!(world.run_to_height(stopped + 3, 60_000)?, "7/8 of the power is a quorum");
    Ok(())
}

/// The length of an era (the time between two elections) in these tests, in blocks.
const ERA: u64 = 8;

/// The node that starts as an observer. Its key is not an appointed authority.
const OBSERVER: usize = 4;

fn key(uri: &str) -> Keypair {
    Keypair::from_uri(uri).expect("a URI")
}

fn account(uri: &str) -> AccountId {
    key(uri).account()
}

/// Four authorities and an observer, with short eras from the first block on.
fn world(seed: u64) -> Result<World, Violation> {
    let mut world = World::new(Options { observers: 1, ..Options::calm(4) }, seed)?;
    let era_length = Param::by_name("era_length").expect("a parameter").id;
    let shorten = Call::SetParam { netuid: None, param: era_length, value: i128::from(ERA) };
    submit(&mut world, "//Alice", vec![shorten])?;
    assert!(world.run_to_height(3, 20_000)?);
    Ok(world)
}

/// Submits calls of one signer to the first node, in order.
fn submit(world: &mut World, signer: &str, calls: Vec<Call>) -> Result<(), Violation> {
    let store = world.replica(0).expect("the node is running").store();
    let first = accounts::nonce(store, &account(signer));
    let genesis = world.genesis().hash();
    for (nonce, call) in (first..).zip(calls) {
        let (signer_id, tip) = (account(signer), Tao::ZERO);
        let body = Body { signer: signer_id, nonce, genesis, valid_from: 0, valid_until: 10_000, tip, call };
        world.submit(0, Transaction::sign(&key(signer), body))?;
    }
    Ok(())
}

/// Makes a hotkey a candidate. The coldkey becomes the hotkey's owner, stakes to the hotkey, and enters it in the
/// election.
fn join_authorities(world: &mut World, coldkey: &str, hotkey: AccountId, tao: u64) -> Result<(), Violation> {
    let stake = Call::AddStake { hotkey, netuid: 0, amount: Tao::whole(tao) };
    let calls = vec![Call::TryAssociateHotkey { hotkey }, stake, Call::JoinAuthorities { hotkey }];
    submit(world, coldkey, calls)
}

/// Bob, Charlie, Dave and the observer become candidates, but Eve does not. Then governance switches to stake mode.
fn ask_for_stake_mode(world: &mut World) -> Result<(), Violation> {
    for (uri, tao) in [("//Bob", 28_000), ("//Charlie", 26_000), ("//Dave", 24_000)] {
        join_authorities(world, uri, account(uri), tao)?;
    }
    join_authorities(world, "//Ferdie", account("//observer//4"), 30_000)?;
    submit(world, "//Alice", vec![Call::SetConsensusMode { mode: ConsensusMode::Stake }])
}

/// The authorities of the next height, as this node sees them.
fn deciders(world: &World, node: usize) -> Vec<AccountId> {
    let store = world.replica(node).expect("the node is running").store();
    authorities(store).iter().map(|one| one.id).collect()
}

/// Runs to a height.
fn run_to(world: &mut World, height: u64) -> Result<(), Violation> {
    assert!(world.run_to_height(height, 120_000)?, "stuck at height {}", world.lowest());
    Ok(())
}

/// Runs until each of the `expected` authorities has built a block. Fails if that takes a hundred heights.
fn all_build(world: &mut World, expected: &[AccountId]) -> Result<(), Violation> {
    let mut waiting: BTreeSet<AccountId> = expected.iter().copied().collect();
    let end = world.lowest() + 100;
    while !waiting.is_empty() {
        let next = world.lowest() + 1;
        assert!(next < end, "these authorities built no block: {waiting:?}");
        run_to(world, next)?;
        let builder = world.last(0).map(|last| last.block.block.header.proposer).expect("a block");
        assert!(expected.contains(&builder), "{builder} built a block, but is not an expected authority");
        waiting.remove(&builder);
    }
    Ok(())
}

#[test]
fn a_network_moves_to_stake_mode_and_back_while_it_runs() -> Result<(), Violation> {
    let mut world = world(61)?;
    ask_for_stake_mode(&mut world)?;
    let list = ["//Bob", "//Charlie", "//Dave", "//Eve"].map(account).to_vec();
    assert!(world.run_to_height(ERA - 1, 60_000)?);
    assert_eq!(deciders(&world, 0), list, "nothing changes before the era ends");
    assert!(world.run_to_height(ERA, 10_000)?);
    let elected = ["//observer//4", "//Bob", "//Charlie", "//Dave"].map(account).to_vec();
    for node in 0..world.len() {
        if world.height(node) == ERA {
            assert_eq!(deciders(&world, node), elected, "node {node}");
        }
    }
    // All elected authorities build blocks, including the former observer. Eve's node now only follows the chain.
    run_to(&mut world, ERA + 1)?;
    all_build(&mut world, &elected)?;
    assert!(world.height(3) + 1 >= world.highest());

    submit(&mut world, "//Alice", vec![Call::SetConsensusMode { mode: ConsensusMode::Authority }])?;
    let height = world.highest() + 1;
    run_to(&mut world, height)?;
    let last_block = height.next_multiple_of(ERA);
    run_to(&mut world, last_block + 1)?;
    assert_eq!(deciders(&world, 0), list);
    all_build(&mut world, &list)
}

#[test]
fn restarts_in_the_middle_of_an_era_and_across_its_end() -> Result<(), Violation> {
    let mut world = world(62)?;
    ask_for_stake_mode(&mut world)?;
    // One node goes down before the election and comes back after it, when the authority set has changed.
    run_to(&mut world, ERA - 2)?;
    world.crash(3);
    run_to(&mut world, ERA + 2)?;
    world.start(3)?;
    run_to(&mut world, ERA + 4)?;
    assert_eq!(deciders(&world, 3), deciders(&world, 0));
    // Elected nodes are restarted one by one within the era. The running nodes always have more than two thirds of the
    // stake.
    for node in [OBSERVER, 1, 2] {
        world.crash(node);
        let height = world.lowest() + 1;
        run_to(&mut world, height)?;
        world.start(node)?;
        let height = world.highest() + 1;
        run_to(&mut world, height)?;
    }
    run_to(&mut world, 3 * ERA)?;
    let store = world.replica(OBSERVER).expect("the node is running").store();
    assert_eq!((era(store).mode, era(store).number), (ConsensusMode::Stake, 4));
    Ok(())
}
