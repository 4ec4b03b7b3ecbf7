//! The precompiles for proxies, Ethereum addresses of neurons, and voting power.

use super::*;
use crate::{
    ProxyType::{Any, Staking, Transfer},
    ledger::{evm_keys::association, proxies::Pure, voting_power},
    params::revisions::Revision,
};
use parity_scale_codec::{Compact, Encode};

pub(super) const PARTS: [fn(&mut World); 4] = [grants, as_delegate, pure_accounts, validators];

fn grants(world: &mut World) {
    let (me, delegate) = (ME.account(), account("//Eve"));
    for precompile in [0x801, 0x805] {
        world.precompile = precompile;
        world.makes(
            "addProxy(bytes32)",
            delegate,
            &Call::AddProxy { delegate, proxy_type: Staking, delay: 0 },
        );
        let remove = Call::RemoveProxy { delegate, proxy_type: Staking, delay: 0 };
        world.makes("removeProxy(bytes32)", delegate, &remove);
    }
    world.precompile = 0x812;
    world.gives("getProxyConstants()", 0u16, [60_000_000u64, 33_000_000, 20, 75, 36_000_000, 68_000_000]);
    world.precompile = 0x80b;
    for (number, proxy_type) in [(10u16, Transfer), (0, Any)] {
        let add = Call::AddProxy { delegate, proxy_type, delay: 7 };
        world.makes("addProxy(bytes32,uint8,uint32)", (delegate, number, 7u32), &add);
    }
    world.reads(
        "getProxies(bytes32)",
        &[me.0],
        &[n(32), n(2), delegate.0, n(0), n(7), delegate.0, n(10), n(7)],
    );
    world.gives("getProxyDeposit(bytes32)", me, 126_000_000u64);
    world.makes(
        "setRealPaysFee(bytes32,bool)",
        (delegate, true),
        &Call::SetRealPaysFee { delegate, pays_fee: true },
    );
    world.gives("isRealPaysFee(bytes32,bytes32)", (me, delegate), true);
    let call_hash = Hash([3; 32]);
    world.native("//Eve", &Call::Announce { real: me, call_hash });
    let reject = Call::RejectAnnouncement { delegate, call_hash };
    world.makes("rejectAnnouncement(bytes32,bytes32)", (delegate, call_hash), &reject);
    let remove = Call::RemoveProxy { delegate, proxy_type: Any, delay: 7 };
    world.makes("removeProxy(bytes32,uint8,uint32)", (delegate, 0u16, 7u32), &remove);
    world.makes("removeProxies()", 0u16, &Call::RemoveProxies);
    assert_eq!(world.acts(ME, "pokeDeposit()", &[]), "");
    let unknown_type = world.acts(ME, "addProxy(bytes32,uint8,uint32)", &encoded((delegate, 24u16, 0u32)));
    assert!(unknown_type.starts_with("InvalidPrecompileCall"), "{unknown_type}");
}

/// Calls `proxyCall`, and returns the reason if it reverts.
fn proxy_call(world: &mut World, real: AccountId, call: &[u8]) -> String {
    let call: Vec<u16> = call.iter().map(|byte| u16::from(*byte)).collect();
    world.acts(ME, "proxyCall(bytes32,uint8[],uint8[])", &encoded((real, Vec::<u16>::new(), call)))
}

fn as_delegate(world: &mut World) {
    let (real, new, call_hash) = (account("//Alice"), account("//new"), Hash([3; 32]));
    world.precompile = 0x80b;
    let transfer = ([5u8, 3, 0], new, Compact(1_000u64)).encode();
    assert!(proxy_call(world, real, &transfer).starts_with("NotProxy"));
    world.native("//Alice", &Call::AddProxy { delegate: ME.account(), proxy_type: Transfer, delay: 0 });
    assert_eq!(proxy_call(world, real, &transfer), "");
    assert_eq!(accounts::balance(&world.chain.state, &new), Tao::new(1_000));
    assert!(proxy_call(world, real, &([7u8, 92], 1u16).encode()).starts_with("ProxyFiltered"));
    // Released versions could not decode `EVM.withdraw`, and their blocks must keep their results.
    let withdraw = ([22u8, 0], Address::for_deposits(&real).0, 0u64).encode();
    assert!(proxy_call(world, real, &withdraw).starts_with("UndecodableCall"));
    assert!(proxy_call(world, real, &transfer[..20]).starts_with("UndecodableCall"));
    let register = ([7u8, 6], 1u16, [0u64; 2], vec![0u8; 32], new, real).encode();
    assert!(proxy_call(world, real, &register).starts_with("ProxyFiltered"));
    // The sudo key is root only inside `Sudo.sudo`, as in an extrinsic.
    world.native("//Alice", &Call::AddProxy { delegate: ME.account(), proxy_type: Any, delay: 0 });
    let set_balance = ([5u8, 8, 0], new, Compact(7_000u64)).encode();
    assert!(proxy_call(world, real, &set_balance).starts_with("BadOrigin"));
    assert_eq!(proxy_call(world, real, &[&[12, 0], &set_balance[..]].concat()), "");
    assert_eq!(accounts::balance(&world.chain.state, &new), Tao::new(7_000));

    let height = world.now().block.number;
    world.makes("announce(bytes32,bytes32)", (real, call_hash), &Call::Announce { real, call_hash });
    let announced = [n(64), n(104_000_000), n(1), real.0, call_hash.0, n(height)];
    world.reads("getAnnouncements(bytes32)", &[ME.account().0], &announced);
    let remove = Call::RemoveAnnouncement { real, call_hash };
    world.makes("removeAnnouncement(bytes32,bytes32)", (real, call_hash), &remove);
}

fn pure_accounts(world: &mut World) {
    let (spawner, height) = (ME.account(), world.now().block.number as u32);
    let pure = Pure { spawner, height, ext_index: 0, proxy_type: Any, index: 5 }.account();
    world.precompile = 0x80b;
    world.gives("createPureProxy(uint8,uint32,uint16)", [0u16, 0, 5], pure);
    assert_eq!(world.acts(ME, "createPureProxy(uint8,uint32,uint16)", &encoded([0u16, 0, 5])), "");
    let kill = encoded((spawner, 0u16, 5u16, height, 0u32));
    let direct = world.acts(ME, "killPureProxy(bytes32,uint8,uint16,uint32,uint32)", &kill);
    assert!(direct.starts_with("NoPermission"), "{direct}");
    let kill = ([16u8, 5, 0], spawner, Any, 5u16, Compact(height), Compact(0u32)).encode();
    assert_eq!(proxy_call(world, pure, &kill), "");
    assert_eq!(accounts::reserved(&world.chain.state, &spawner), Tao::ZERO);
}

fn validators(world: &mut World) {
    let (me, validator) = (ME.account(), account("//val-a"));
    world.native("//Bob", &Call::BurnedRegister { netuid: 1, hotkey: me });
    let (call, block) = (association(1, &me, [1; 32]).expect("a key"), world.now().block.number);
    let Call::AssociateEvmKey { evm_key, block_number, signature, .. } = call.clone() else { unreachable!() };
    let address = Hash([&[0; 12], &evm_key.0[..]].concat().try_into().expect("32 bytes"));
    world.precompile = 0x804;
    world.makes(
        "associateEvmKey(uint16,address,uint64,bytes)",
        (1u16, address, block_number, signature),
        &call,
    );
    let uid = crate::ledger::neurons::uid(&world.chain.state, 1, &me).expect("it is registered");
    world.precompile = 0x806;
    world.reads(
        "uidLookup(uint16,address,uint16)",
        &[n(1), address.0, n(9)],
        &[n(32), n(1), n(uid), n(block)],
    );
    world.gives("getAssociatedEvmAddress(uint16,uint16)", (1u16, uid), (true, address, block));
    world.gives("getAssociatedEvmAddress(uint16,uint16)", (1u16, 0u16), [0u16; 3]);

    world.precompile = 0x80d;
    world.native("//Bob", &Call::DevSetSubnetOwner { netuid: 1, owner: me });
    world.gives("isVotingPowerTrackingEnabled(uint16)", 1u16, false);
    world.makes("enableVotingPowerTracking(uint16)", 1u16, &Call::EnableVotingPowerTracking { netuid: 1 });
    world.gives("isVotingPowerTrackingEnabled(uint16)", 1u16, true);
    world.mine(22);
    let power = voting_power::of_subnet(&world.chain.state, 1).expect("it is tracked");
    world.gives("getVotingPower(uint16,bytes32)", (1u16, validator), power.of_hotkeys[&validator]);
    world.gives("getTotalVotingPower(uint16)", 1u16, power.of_hotkeys.values().sum::<u64>());
    world.gives("getVotingPowerEmaAlpha(uint16)", 1u16, 3_570_000_000_000_000u64);
    let end = world.now().block.number + 100_800;
    world.makes("disableVotingPowerTracking(uint16)", 1u16, &Call::DisableVotingPowerTracking { netuid: 1 });
    world.gives("getVotingPowerDisableAtBlock(uint16)", 1u16, end);
}

#[test]
fn the_first_revision_cannot_pass_register_to_a_proxy() {
    let real = account("//Alice");
    let register = ([7u8, 6], 1u16, [0u64; 2], vec![0u8; 32], account("//new"), real).encode();
    for (revision, error) in [(Revision::FIRST, "UndecodableCall"), (Revision::LATEST, "NotProxy")] {
        let genesis = crate::testing::under(revision, dev_genesis());
        let chain = MemoryChain::new(&genesis).expect("it builds");
        let mut world = World { chain, precompile: 0x80b, checked: BTreeSet::new() };
        world.native("//Bob", &Call::Transfer { to: ME.account(), amount: Tao::whole(1_000) });
        assert!(proxy_call(&mut world, real, &register).starts_with(error), "{revision}");
    }
}

#[test]
fn a_contract_makes_no_development_call_even_as_a_proxy_of_governance() {
    let mut genesis = dev_genesis();
    genesis.params.insert("restrict_dev".to_owned(), true.into());
    let chain = MemoryChain::new(&genesis).expect("it builds");
    let mut world = World { chain, precompile: 0x80b, checked: BTreeSet::new() };
    world.native("//Bob", &Call::Transfer { to: ME.account(), amount: Tao::whole(1_000) });

    // `System.set_storage`, for the owner of subnet 1.
    let key =
        hex::decode("658faa385070e074c85bf6b568cf055536e3e82152c8758267395fe524fbbd160100").expect("hex");
    let take_over = ([0u8, 4], vec![(key, ME.account().encode())]).encode();
    let in_sudo = [&[12, 0], &take_over[..]].concat();
    assert!(
        crate::extrinsic::request::Request::decode(&in_sudo, crate::extrinsic::Edition::Runtime608, None)
            .is_some(),
        "it is valid without a proxy"
    );

    for real in ["//Bob", "//Alice"] {
        world.native(real, &Call::AddProxy { delegate: ME.account(), proxy_type: Any, delay: 0 });
        for call in [&take_over, &in_sudo] {
            let reason = proxy_call(&mut world, account(real), call);
            assert!(reason.starts_with("UndecodableCall"), "{real}: {reason}");
        }

        let owner = crate::ledger::subnets::subnet(&world.chain.state, 1).expect("subnet 1").owner;
        assert_ne!(owner, Some(ME.account()), "{real}");
    }
}

#[test]
fn a_contract_cannot_swap_a_coldkey_that_has_a_guard() {
    let chain = crate::testing::chain();
    let mut world = World { chain, precompile: 0x80b, checked: BTreeSet::new() };
    world.native("//Bob", &Call::Transfer { to: ME.account(), amount: Tao::whole(1_000) });
    world.native("//Ferdie", &Call::SetGuard { daily: None, rescuer: Some(account("//Dave")) });

    let swap = ([7u8, 200], account("//new")).encode();
    let [guarded, unguarded] = ["//Ferdie", "//Eve"].map(|real| {
        world.native(real, &Call::AddProxy { delegate: ME.account(), proxy_type: Any, delay: 0 });
        proxy_call(&mut world, account(real), &swap)
    });
    assert!(guarded.starts_with("ColdkeyIsGuarded"), "{guarded}");
    assert_eq!(unguarded, "");
}
