//! What is stored about a key: how it follows a swap, and ends with its slot or its subnet.

use super::*;
use crate::{
    PrometheusInfo,
    call::Field,
    ledger::{evm_keys, tables, timelocks},
};

/// `//val-b`, which has UID 1, and its coldkey `//Ferdie` have entries in most tables.
fn busy() -> Bare {
    busy_under(Runtime::LATEST)
}

fn busy_under(runtime: &Runtime) -> Bare {
    let mut chain = network_of(runtime.number.into(), "commit_reveal_enabled=1");
    let hotkey = account("//val-b");
    let netuid = 1;
    let axon = crate::AxonInfo { version: 1, ip: 7, port: 80, ip_type: 4, protocol: 4 };
    let fields = vec![Field::Timelocked { encrypted: vec![7; 40], round: 70 }];

    for call in [
        Call::ServeAxonTls { netuid, axon, certificate: vec![7; 9] },
        Call::ServePrometheus {
            netuid,
            prometheus: PrometheusInfo { version: 1, ip: 7, port: 80, ip_type: 4 },
        },
        Call::SetCommitment { netuid, fields },
        Call::CommitWeights { netuid, mechanism: 0, hash: Hash::ZERO },
        commit_timelocked(vec![7; 40], 9),
        evm_keys::association(netuid, &hotkey, [7; 32]).expect("a secret key"),
    ] {
        chain.ok("//val-b", call);
    }
    for call in [
        Call::DecreaseTake { hotkey, take: 7 },
        Call::SetChildkeyTake { hotkey, netuid, take: 7 },
        Call::SetChildren { hotkey, netuid, children: vec![(7, account("//m1"))] },
        Call::SetColdkeyAutoStakeHotkey { netuid, hotkey },
        Call::SetPerpetualLock { netuid, enabled: true },
        Call::LockStake { hotkey, netuid, amount: Alpha::whole(7) },
        Call::JoinAuthorities { hotkey },
        Call::SetIdentity { identity: Box::default() },
        Call::SetGuard { daily: Some(Tao::whole(900_000)), rescuer: None },
    ] {
        chain.ok("//Ferdie", call);
    }

    chain.ok("//One", Call::SetChildren { hotkey: account("//val-c"), netuid, children: vec![(7, hotkey)] });
    chain.ok("//Alice", Call::LockStake { hotkey: account("//val-a"), netuid, amount: Alpha::whole(7) });
    chain.change(|state| {
        children::link(state, netuid, &hotkey, (7, account("//m2")));
        children::set_lends_to_new_subnets(state, &hotkey, false);
        timelocks::push_revealed(state, (netuid, hotkey), vec![7], 0, 1);
        timelocks::set_dropped(
            state,
            netuid,
            &hotkey,
            Some(timelocks::Dropped { committed: 0, block: 1, error: TimelockExpired }),
        );
        subnets::update(state, netuid, |subnet| {
            subnet.alpha_out = subnet.alpha_out.saturating_add(Alpha::whole(7));
        });
        claims::credit(state, netuid, &hotkey, Alpha::whole(7));
    });
    chain.ok("//Ferdie", stake_to_val_b(ROOT, UNIT));
    chain
}

/// The tables that have an account in a key or a value.
fn tables_with(chain: &Bare, uri: &str) -> BTreeSet<&'static str> {
    let wanted = account(uri).0;
    let has_it = |bytes: &[u8]| bytes.windows(32).any(|window| window == wanted);
    let found = tables()
        .filter(|table| chain.state.scan(&[table.prefix]).any(|(key, value)| has_it(&key) || has_it(&value)));
    found.map(|table| table.name).collect()
}

/// Swaps `//val-b`. Returns the tables that still have it, and those that had it but lack the new hotkey.
fn left_and_lost(mut chain: Bare) -> [String; 2] {
    let before = tables_with(&chain, "//val-b");
    chain.must("//Ferdie", swap_hotkey("//val-b", "//new"));
    [tables_with(&chain, "//val-b"), &before - &tables_with(&chain, "//new")]
        .map(|tables| Vec::from_iter(tables).join(" "))
}

#[test]
fn a_hotkey_swap_moves_everything_but_commits_and_commitments() {
    // As in subtensor, the rate limit of the childkey take is copied, and timelocked commits stay. The coldkey that
    // holds the baskets keeps the old hotkey in its list.
    let left = "CHILDKEY_TAKE_SET_AT DROPPED HOTKEY_LINEAGE STAKING TIMELOCKED";
    let lost = "CANDIDATES COMMITMENTS COMMITMENT_SPACE DROPPED HASH_COMMITS QUEUE REVEALED TIMELOCKED";
    assert_eq!(left_and_lost(busy()), [left, lost]);
}

#[test]
fn under_runtimes_425_and_495_a_swapped_hotkey_leaves_only_its_lineage() {
    for (runtime, left) in [(425, "HOTKEY_LINEAGE"), (495, "HOTKEY_LINEAGE STAKING")] {
        assert_eq!(left_and_lost(busy_under(Runtime::up_to(runtime))), [left, "CANDIDATES"], "{runtime}");
    }
}

#[test]
fn a_swapped_coldkey_leaves_only_its_lineage() {
    for runtime in Runtime::ALL {
        let mut chain = busy_under(runtime);
        let before = tables_with(&chain, "//Ferdie");
        chain.must(
            "//Alice",
            Call::SwapColdkey { old_coldkey: account("//Ferdie"), new_coldkey: account("//new") },
        );

        assert_eq!(
            Vec::from_iter(tables_with(&chain, "//Ferdie")),
            ["COLDKEY_LINEAGE"],
            "{}",
            runtime.number
        );
        assert_eq!(
            Vec::from_iter(&before - &tables_with(&chain, "//new")),
            ["GUARDS", "GUARD_PRICES"],
            "{}",
            runtime.number
        );
    }
}

#[test]
fn a_deregistered_hotkey_loses_its_addresses_and_commitments() {
    let mut chain = busy();
    let before = tables_with(&chain, "//val-b");
    chain.must("//Eve", Call::DevRegisterAt { netuid: 1, uid: 1, hotkey: account("//new") });

    let lost = Vec::from_iter(&before - &tables_with(&chain, "//val-b")).join(" ");
    assert_eq!(
        lost,
        "AXONS CERTIFICATES COMMITMENTS COMMITMENT_SPACE EVM_KEYS EVM_NEURONS PROMETHEUS QUEUE REVEALED"
    );
}

#[test]
fn a_dissolved_subnet_leaves_no_entries_whether_it_takes_one_block_or_several() {
    for runtime in Runtime::ALL {
        let are_slow = busy_under(runtime).each([250_000, 100], |chain, cost| {
            chain.with_limits(|limits| limits.block_cost = cost);
            chain.must("//Alice", Call::DissolveNetwork { netuid: 1 });
            let is_slow = subnets::exists(&chain.state, 1);

            // One of the invariants is that no table has an entry of a missing subnet.
            chain.next_block();
            assert!(!subnets::exists(&chain.state, 1));
            assert_eq!(violations(&chain.state), [], "{}", runtime.number);
            is_slow
        });
        assert_eq!(are_slow, [false, true]);
    }
}

#[test]
fn a_coldkey_that_merges_into_a_used_one_leaves_no_settings_behind() {
    let mut chain = busy();
    chain.ok("//Two", Call::SetRejectLockedAlpha { enabled: false });
    chain.ok("//Two", Call::SetIdentity { identity: Box::default() });
    chain.must(
        "//Alice",
        Call::SwapColdkey { old_coldkey: account("//Ferdie"), new_coldkey: account("//Two") },
    );

    assert_eq!(Vec::from_iter(tables_with(&chain, "//Ferdie")), ["COLDKEY_LINEAGE"]);
    assert_eq!(stakes::auto_stake(&chain.state, &account("//Two"), 1), None);
}

#[test]
fn bonds_follow_a_trim_and_end_with_their_slot() {
    let mut chain = network("min_allowed_uids=2 immunity_period=0");
    chain.change(|state| {
        epochs::set_emission(state, 1, &vec![1, 0, 1, 1, 1, 1, 1, 1]);
        epochs::set_bonds(state, 1, 2, &vec![(1, 5), (7, 9)]);
    });

    chain.must("//Alice", Call::TrimSubnet { netuid: 1, max_n: 7 });
    assert_eq!(epochs::bonds(&chain.state, 1, 1), [(6, 9)]);
    assert!(epochs::bonds(&chain.state, 1, 2).is_empty());

    chain.must("//Eve", Call::DevRegisterAt { netuid: 1, uid: 1, hotkey: account("//new") });
    assert!(epochs::bonds(&chain.state, 1, 1).is_empty());
}

#[test]
fn what_a_null_subnet_remembers_ends_with_its_consensus_or_with_the_subnet() {
    use crate::ledger::null;

    let consensus = |value| Call::SetParam { netuid: Some(1), param: ParamId::epoch_consensus, value };
    let mut chain = network("");
    chain.ok("//Alice", consensus(1));
    chain.change(|state| null::set_trim_target(state, 1, Some(70)));

    let ends = [Call::TrimSubnet { netuid: 1, max_n: 80 }, consensus(0), Call::DissolveNetwork { netuid: 1 }];
    let remembered = chain.each(ends, |chain, end| {
        chain.must("//Alice", end);
        (null::trim_target(&chain.state, 1), null::saved_validators(&chain.state, 1).is_some())
    });
    assert_eq!(remembered, [(None, true), (None, false), (None, false)]);
}

#[test]
fn a_removed_proxy_is_no_longer_paid_for() {
    let delegate = account("//Eve");
    let mut chain = network("");
    chain.ok("//Bob", Call::AddProxy { delegate, proxy_type: crate::ProxyType::Any, delay: 0 });
    chain.ok("//Bob", Call::SetRealPaysFee { delegate, pays_fee: true });

    chain.ok("//Bob", Call::RemoveProxies);
    assert!(!crate::ledger::proxies::real_pays_fee(&chain.state, &account("//Bob"), &delegate));
}

#[test]
fn the_sum_of_the_owners_locks_follows_a_new_owner_hotkey() {
    let mut chain = network("");
    let old = account("//val-a");
    chain.ok("//Alice", Call::LockStake { hotkey: old, netuid: 1, amount: Alpha::whole(7) });
    chain.ok("//Alice", Call::SetOwnerHotkey { netuid: 1, hotkey: account("//new") });

    let sums =
        [None, Some(&old)].map(|hotkey| locks::lock_sum(&chain.state, 1, hotkey, false).map(|sum| sum.mass));
    assert_eq!(sums, [None, Some(Alpha::whole(7))]);
}
