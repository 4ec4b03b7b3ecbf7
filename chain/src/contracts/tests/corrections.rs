//! Checks the functions that a revision has corrected, under the old rules and the new ones.

use super::{World, n};
use crate::{
    ethereum::Address,
    genesis::extras::{ALPHA_RESERVOIR, TAO_RESERVOIR},
    ledger::contracts,
    memory::MemoryChain,
    params::revisions::Revision,
    state::Overlay,
    testing::latest_genesis,
};
use std::collections::BTreeSet;
use taonet_subnets::{amount::Alpha, pool::QuoteWeight};

fn world(revision: Revision) -> World {
    let mut genesis = latest_genesis().with_live_settings().with_revision(revision);
    TAO_RESERVOIR.write(&mut genesis.subnets[0].params, 5_000);
    ALPHA_RESERVOIR.write(&mut genesis.subnets[0].params, 7_000);
    let chain = MemoryChain::new(&genesis).expect("it builds");
    World { chain, precompile: 0x808, checked: BTreeSet::new() }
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
        let genesis = crate::Genesis { dev, ..latest_genesis().with_revision(revision) };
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
        let mut genesis = latest_genesis().with_revision(revision);
        genesis.subnets[0].params.insert("split_owner".into(), part.into());
        let chain = MemoryChain::new(&genesis).expect("it builds");
        let mut world = World { chain, precompile: 0x803, checked: BTreeSet::new() };
        let capacity = [64, 256, 64, 100, 2, 10, 1, 65_535, has_cut, 1, 1, 1].map(n);
        world.reads("getSubnetCapacityConfig(uint16)", &[n(1)], &capacity);
    }
}
