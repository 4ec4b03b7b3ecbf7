//! Checks the functions that a revision has corrected, under the old rules and the new ones.

use super::{ME, World, n};
use crate::{
    AccountId, Call, CallError,
    ethereum::Address,
    genesis::Spelled,
    ledger::{contracts, epochs, records, subnets},
    memory::MemoryChain,
    params::revisions::Revision,
    state::Overlay,
    testing::{account, dev_genesis, under},
};
use std::collections::BTreeSet;
use taonet_subnets::{amount::Alpha, pool::QuoteWeight};

fn world(revision: Revision) -> World {
    let mut genesis = under(revision, dev_genesis()).with_live_settings();
    genesis.subnets[0].emission.tao_reservoir = Spelled::new(5_000);
    genesis.subnets[0].emission.alpha_reservoir = Spelled::new(7_000);
    let chain = MemoryChain::new(&genesis).expect("it builds");
    World { chain, precompile: 0x808, checked: BTreeSet::new() }
}

/// Checks the functions that read the records.
pub(super) fn records(world: &mut World) {
    world.chain = MemoryChain::new(&dev_genesis()).expect("it builds");
    world.mine(1);
    world.native("//val-a", &Call::SetWeights { netuid: 1, uids: vec![3], values: vec![1], version_key: 0 });
    world.mine(45);
    let [hotkey, new_hotkey, two, heir] = ["//val-a", "//next", "//Two", "//heir"].map(account);
    let (state, none) = (world.chain.state.clone(), (false, AccountId([0; 32])));
    let (paid, of) =
        (records::staker_dividends(&state, 1, &hotkey), subnets::state_of(&state, 1).expect("a subnet"));
    assert!(!paid.alpha.is_zero());
    let pending = [of.pending.server, of.pending.validator, of.pending.root, of.pending.owner];
    world.precompile = 0x808;
    let expected =
        (paid.alpha, paid.root, epochs::emission(&state, 1)[0], pending, 0u64, of.totals.registrations_paid);
    world.gives("getEmissionAccounting(uint16,bytes32)", (1u16, hotkey), expected);

    world.native("//Alice", &Call::SwapHotkey { hotkey, new_hotkey, netuid: Some(1) });
    world.native("//Two", &Call::FreezeColdkey { coldkey: two });
    world.precompile = 0x805;
    world.native("//Alice", &Call::SwapColdkey { old_coldkey: two, new_coldkey: heir });
    assert_eq!(records::dispute(&world.chain.state, &two), None);
    world.gives("getHotkeySuccessor(bytes32,uint16)", (hotkey, 1u16), (true, new_hotkey));
    world.gives("getHotkeySuccessor(bytes32,uint16)", (hotkey, 2u16), none);
    world.gives("getHotkeyRoot(bytes32,uint16)", (new_hotkey, 1u16), (true, hotkey));
    world.gives("getColdkeySuccessor(bytes32)", two, (true, heir));
    world.gives("getColdkeyRoot(bytes32)", heir, (true, two));
    world.gives("getColdkeyRoot(bytes32)", two, none);
}

#[test]
fn without_records_their_functions_revert_like_unknown_ones() {
    let mut world = world(Revision::FIRST);
    world.precompile = 0x805;
    // Both selectors have no byte that is 0, so the transactions cost the same.
    let [known, unknown] = ["getColdkeyRoot(bytes32)", "getColdkeyRoots(bytes32)"]
        .map(|signature| world.send(&mut Overlay::new(&world.chain.state), ME, signature, &[n(1)]));
    assert_eq!(known.reason(), CallError::InvalidPrecompileCall.to_string());
    assert_eq!((known.gas_used, known.output), (unknown.gas_used, unknown.output));
}

#[test]
fn only_a_corrected_network_shows_its_reservoirs_and_its_limit_of_mechanisms() {
    for (revision, tao, alpha, limit) in
        [(Revision::FIRST, 0u64, 0u64, 2), (Revision::LATEST, 5_000, 7_000, 8)]
    {
        let mut world = world(revision);
        world.gives("getSwapState(uint16)", 1u16, (33u16, false, QuoteWeight::EQUAL.quote(), tao, alpha));
        world.gives("getAlphaIssuance(uint16)", 1u16, Alpha::whole(20_000).units() + alpha);
        world.precompile = 0x803;
        world.gives_plainly("getGlobalProtocolConfig()", &[limit, 4, 0, 0]);
    }
}

#[test]
fn only_a_corrected_development_network_has_the_create2_deployer() {
    let deployer = Address::from_hex("0x4e59b44847b379578588920ca78fbf26c0b4956c").expect("an address");
    let on_ethereum = "2fa86add0aed31f33a762c9d88e807c475bd51d0f52bd0955754b2608f7e4989";
    for (revision, dev, expected) in [
        (Revision::LATEST, true, Some(on_ethereum)),
        (Revision::LATEST, false, None),
        (Revision::FIRST, true, None),
    ] {
        let genesis = crate::Genesis { dev, ..under(revision, dev_genesis()) };
        let state = MemoryChain::new(&genesis).expect("it builds").state;
        let hash = contracts::code_info(&state, deployer).map(|(_, hash)| hash.to_string());
        assert_eq!(hash.as_deref(), expected);
    }
}

#[test]
fn asking_for_a_correction_costs_no_gas() {
    let world = world(Revision::FIRST);
    let gas = |signature| world.run(&mut Overlay::new(&world.chain.state), signature, &[n(1)]).gas_used;
    // Both read the same entry, and only the first asks.
    assert_eq!(gas("getAlphaIssuance(uint16)"), gas("getAlphaOutPool(uint16)"));
}

#[test]
fn an_owner_without_a_part_of_the_split_has_no_cut() {
    for (revision, part, has_cut) in
        [(Revision::FIRST, 0u64, 1), (Revision::LATEST, 0, 0), (Revision::LATEST, 1, 1)]
    {
        let mut genesis = under(revision, dev_genesis());
        genesis.subnets[0].params.insert("split_owner".into(), part.into());
        let chain = MemoryChain::new(&genesis).expect("it builds");
        let mut world = World { chain, precompile: 0x803, checked: BTreeSet::new() };
        let capacity = [64, 256, 64, 100, 2, 10, 1, 65_535, has_cut, 1, 1, 1].map(n);
        world.reads("getSubnetCapacityConfig(uint16)", &[n(1)], &capacity);
    }
}
