//! Tests of calls that read many state entries, which may have been created by other accounts. Either the signer must
//! pay for these reads, or the number of reads must be bounded.

mod runtime_425;

use super::{dissolve::stranger, *};
use crate::{
    call::Field,
    calls::{continue_dissolution, count_entries, is_dissolution_pending},
    execute::build,
    extensions::swaps::tests::hotkey,
    genesis::GenesisSubnet,
    ledger::{baskets, stakes::MAX_HOTKEYS, subnets::Dissolution},
    testing::{chain_of, change},
};
use std::cell::Cell;

/// A state that counts how often it is read.
struct Counted<'a>(&'a MemoryState, Cell<usize>);

impl StateRead for Counted<'_> {
    fn get(&self, key: &[u8]) -> Option<Vec<u8>> {
        self.1.set(self.1.get() + 1);
        self.0.get(key)
    }
    fn scan_from(&self, prefix: &[u8], from: &[u8]) -> Box<dyn Iterator<Item = (Vec<u8>, Vec<u8>)> + '_> {
        Box::new(self.0.scan_from(prefix, from).inspect(|_| self.1.set(self.1.get() + 1)))
    }
}

/// The state of a chain, before and after 1,000 strangers have got an owner and have chosen `//val-b` for auto-stake.
fn without_and_with_strangers(mut chain: MemoryChain) -> [MemoryState; 2] {
    let before = chain.state.clone();
    change(&mut chain, |state| {
        for key in (0..1_000).map(stranger) {
            stakes::set_auto_stake(state, &key, 1, &account("//val-b"));
            stakes::own(state, &key, &account("//Eve"));
        }
    });
    [before, chain.state]
}

fn reads_of_call(state: &MemoryState, signer: &str, made: &Call) -> usize {
    reads(state, |state| drop(call(&mut Overlay::new(state), 50, signer, made).expect("works")))
}

#[test]
fn a_swap_reads_entries_of_others_only_if_it_pays_for_them() {
    let states = without_and_with_strangers(chain());
    let (old_coldkey, new) = (account("//Ferdie"), account("//new"));
    let swap_hotkey = |keep_stake| Call::SwapHotkeyV2 {
        hotkey: account("//val-b"),
        new_hotkey: new,
        netuid: None,
        keep_stake,
    };
    for (signer, swap) in [
        ("//Ferdie", swap_hotkey(true)),
        ("//Ferdie", Call::SwapColdkeyNow { new_coldkey: new }),
        ("//Alice", Call::SwapColdkey { old_coldkey, new_coldkey: new }),
    ] {
        let [before, after] = states.each_ref().map(|state| reads_of_call(state, signer, &swap));
        assert_eq!(before, after, "{swap:?}");
    }

    // The choices for auto-stake follow the stake, and each costs 30 (peripherals.md section 5.1).
    let cost = |state| {
        count_entries(state, &block(50), &old_coldkey, &swap_hotkey(false), u64::MAX).expect("no limit")
    };
    assert_eq!(cost(&states[1]) - cost(&states[0]), 1_000 * 30);
}

fn reads(state: &MemoryState, work: impl FnOnce(&dyn StateRead)) -> usize {
    let counted = Counted(state, Cell::new(0));
    work(&counted);
    counted.1.get()
}

#[test]
fn only_the_entries_of_the_last_call_exceed_a_block() {
    let mut genesis = dev_genesis();
    // The block has room for one claim with its entries, plus the base cost of a second claim. A claim costs 1,500,
    // and 4 for each hotkey of its signer beyond the first 16.
    genesis.limits.block_cost = 4_000;
    let mut chain = MemoryChain::new(&genesis).expect("it builds");
    let signers = ["//Bob", "//Charlie", "//Dave", "//Eve", "//One", "//Two"];
    change(&mut chain, |state| {
        for coldkey in signers.map(account) {
            (0..216)
                .for_each(|number| stakes::increase(state, 1, &stranger(number), &coldkey, Alpha::whole(1)));
        }
    });
    let claim = Call::ClaimRoot { subnets: [1].into() };
    let [few, many] = [2, 6].map(|count| {
        let claims = signers[..count].iter().map(|signer| signed(&chain, signer, claim.clone()));
        let draft = chain.draft(claims.chain([signed(&chain, "//Alice", pay("//Eve", 1))]).collect());
        reads(&chain.state, |state| {
            let (block, _) = build(&chain.network, &chain.head, state, &chain.tree, draft);
            assert_eq!(block.transactions.len(), 2);
            assert!(block.transactions.iter().all(|taken| taken.body.call == claim));
        })
    });
    assert_eq!(few, many);
}

#[test]
fn swaps_of_a_hotkey_do_not_fill_the_lists_of_its_stakers() {
    check_lists_of_stakers(&dev_state());
}

fn check_lists_of_stakers(base: &MemoryState) {
    let (old, eve, amount) = (account("//val-b"), account("//Eve"), Tao::whole(10));
    for (swapped, holder) in [(None, "//new"), (Some(1), "//val-b"), (Some(ROOT), "//val-b")] {
        let mut state = Overlay::new(base);
        claims::credit(&mut state, 1, &old, Alpha::whole(1));
        for netuid in [ROOT, 1] {
            call(&mut state, 1, "//Eve", &Call::AddStake { hotkey: old, netuid, amount }).expect("works");
        }
        (stakes::staking_hotkeys(&state, &eve).len()..MAX_HOTKEYS / 2)
            .for_each(|number| stakes::own(&mut state, &stranger(number), &eve));
        call(&mut state, 50, "//Ferdie", &hotkey("//val-b", "//new", swapped)).expect("works");
        assert_eq!(stakes::staking_hotkeys(&state, &eve).len(), MAX_HOTKEYS / 2, "{swapped:?}");
        for netuid in [ROOT, 1] {
            let unstake = Call::RemoveStakeFullLimit { hotkey: account(holder), netuid, limit: None };
            call(&mut state, 51, "//Eve", &unstake).expect("the stake is there");
        }
        // Only runtime 425 has these watermarks.
        assert!(claims::claimed(&state, 1, &account("//new"), &eve) <= 1, "{swapped:?}");
    }
}

#[test]
fn basket_shares_of_former_stakers_follow_a_swapped_hotkey() {
    let base = dev_state();
    let (old, new, eve) = (account("//val-b"), account("//new"), account("//Eve"));
    for swapped in [None, Some(ROOT)] {
        let mut state = Overlay::new(&base);
        let stake = Call::AddStake { hotkey: old, netuid: ROOT, amount: Tao::whole(10_000) };
        call(&mut state, 1, "//Eve", &stake).expect("works");
        baskets::credit(&mut state, 1, &old, Alpha::whole(8));
        let unstake = Call::RemoveStakeFullLimit { hotkey: old, netuid: ROOT, limit: None };
        call(&mut state, 2, "//Eve", &unstake).expect("works");
        let owed = baskets::owed(&state, &old, &eve);
        assert!(owed > 0);
        call(&mut state, 50, "//Ferdie", &hotkey("//val-b", "//new", swapped)).expect("works");
        assert_eq!([old, new].map(|hotkey| baskets::owed(&state, &hotkey, &eve)), [0, owed], "{swapped:?}");
    }
}

#[test]
fn basket_shares_that_moved_without_their_stake_do_not_fill_the_list_of_a_staker() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    let (old, coldkey) = (account("//val-b"), account("//full"));
    stakes::increase(&mut state, ROOT, &old, &coldkey, Alpha::whole(10));
    baskets::credit(&mut state, 1, &old, Alpha::whole(1));
    // With this stake, the staker still needs the old hotkey after a swap on root.
    stakes::increase(&mut state, 1, &old, &coldkey, Alpha::whole(1));
    (1..MAX_HOTKEYS / 2).for_each(|number| stakes::own(&mut state, &stranger(number), &coldkey));
    call(&mut state, 50, "//Ferdie", &hotkey("//val-b", "//new", Some(ROOT))).expect("works");
    call(&mut state, 7_251, "//Ferdie", &hotkey("//new", "//newer", None)).expect("works");
    assert!(baskets::owed(&state, &account("//newer"), &coldkey) > 0);
    assert_eq!(stakes::staking_hotkeys(&state, &coldkey).len(), MAX_HOTKEYS / 2);
}

#[test]
fn a_swap_pays_for_the_parents_of_its_hotkey_and_for_all_requests() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    let swap = hotkey("//val-b", "//new", None);
    let cost = |state: &Overlay<'_>| count_entries(state, &block(50), &account("//Ferdie"), &swap, 9_000);
    let before = cost(&state).expect("it fits");
    (0..100).for_each(|number| children::link(&mut state, 1, &stranger(number), (1, account("//val-b"))));
    assert_eq!(cost(&state), Ok(before + 100 * 10));
    for (number, child) in [(200, "//val-b"), (201, "//val-c"), (202, "//val-c")] {
        children::request(&mut state, 1, &stranger(number), vec![(1, account(child))], 50).expect("works");
    }
    assert_eq!(cost(&state), Ok(before + 100 * 10 + 3 * 2 + 3), "3 requests are read, and 1 is changed");
}

#[test]
fn parents_on_many_subnets_cannot_prevent_a_swap_that_keeps_the_stake() {
    let mut genesis = dev_genesis();
    // The block has room for the call itself, and for the parents on two subnets.
    genesis.limits.block_cost = 20_000 + 2_500;
    let first = genesis.subnets[0].clone();
    genesis.subnets.extend((2..=3).map(|netuid| GenesisSubnet { netuid, ..first.clone() }));
    let (mut chain, old, new) =
        (MemoryChain::new(&genesis).expect("it builds"), account("//val-b"), account("//new"));
    change(&mut chain, |state| {
        for netuid in 1..=3 {
            (0..100).for_each(|number| children::link(state, netuid, &stranger(number), (1, old)));
        }
    });
    let swap = Call::SwapHotkeyV2 { hotkey: old, new_hotkey: new, netuid: None, keep_stake: true };
    assert_eq!(chain.produce(vec![signed(&chain, "//Ferdie", swap)]).1.receipts[0].result, Ok(()));
    let state = &chain.state;
    assert_eq!([1, 2, 3].map(|netuid| children::parents(state, netuid, &new).len()), [100, 100, 0]);
    assert_eq!((neurons::registrations(state, &old).len(), violations(state)), (0, vec![]));
}

#[test]
fn the_rounding_that_a_hotkey_swap_leaves_violates_no_invariant() {
    let (base, old) = (dev_state(), account("//m1"));
    let mut state = Overlay::new(&base);
    stakes::decrease(&mut state, 1, &account("//val-b"), &account("//Ferdie"), Alpha::whole(30));
    (0..20).for_each(|number| stakes::increase(&mut state, 1, &old, &stranger(number), Alpha::whole(1)));
    stakes::distribute(&mut state, 1, &old, Alpha::new(1_000_000_019));
    stakes::move_stakes(&mut state, 1, &old, &account("//m2"), false);
    stakes::increase(&mut state, 1, &old, &account("//Eve"), Alpha::whole(1));
    assert_eq!(violations(&state), []);
}

/// A chain on which each of `count` strangers stakes one alpha to itself on subnet 1.
fn with_pools(count: usize) -> MemoryChain {
    let mut chain = chain();
    change(&mut chain, |state| {
        for key in (0..count).map(stranger) {
            stakes::increase(state, 1, &key, &key, Alpha::whole(1));
        }
        subnets::update(state, 1, |subnet| {
            subnet.alpha_out = subnet.alpha_out.saturating_add(Alpha::whole(count as u64));
        });
    });
    chain
}

#[test]
fn a_dissolution_sums_many_pools_in_steps_and_swaps_do_not_change_the_sum() {
    let (chain, dissolve) = (with_pools(5_000), Call::DissolveNetwork { netuid: 1 });
    let cost =
        |state: &dyn StateRead, most| count_entries(state, &block(50), &account("//Alice"), &dissolve, most);
    assert!(reads(&chain.state, |state| assert!(cost(state, 0).is_err())) < 100);
    assert!(cost(&chain.state, 100_100).is_ok());
    let mut state = Overlay::new(&chain.state);
    let subnet = subnets::state_of(&state, 1).expect("subnet 1");
    call(&mut state, 50, "//Alice", &dissolve).expect("works");
    // The dissolution has added up the stake of only some hotkeys so far. At least one of these swaps moves stake
    // between a counted hotkey and an uncounted hotkey.
    with_network(&mut state, |network| (network.tx_rate_limit, network.hotkey_swap_interval) = (0, 0));
    for (number, &[hotkey, new_hotkey]) in
        (50..).zip([account("//val-b"), AccountId([1; 32]), AccountId([254; 32])].array_windows())
    {
        let swap = Call::SwapHotkey { hotkey, new_hotkey, netuid: None };
        call(&mut state, number, "//Ferdie", &swap).expect("works");
        let Dissolution { claims, summed_to, .. } = subnets::dissolutions(&state)[0].1;
        let summed = stakes::share_pools(&state, 1).into_iter().filter(|(key, _)| Some(*key) <= summed_to);
        assert_eq!(claims, summed.map(|(_, pool)| u128::from(pool.value.units())).sum());
    }
    assert!((0..20).any(|_| !continue_dissolution(&mut state).is_empty()));
    let part = u128::from(subnet.pool.tao.units()) * 1_000_000_000 / u128::from(subnet.alpha_out.units());
    assert!(
        (0..5_000).all(|number| u128::from(accounts::balance(&state, &stranger(number)).units()) == part)
    );
    assert_eq!(violations(&state), []);
}

#[test]
fn a_large_subnet_is_dissolved_with_small_blocks_too() {
    let mut genesis = dev_genesis();
    genesis.limits.block_cost = 60_000;
    let mut chain = MemoryChain::new(&genesis).expect("it builds");
    change(&mut chain, |state| {
        (0..5_000).map(stranger).for_each(|key| stakes::increase(state, 1, &key, &key, Alpha::new(1)));
    });
    let dissolve = signed(&chain, "//Alice", Call::DissolveNetwork { netuid: 1 });
    assert_eq!(chain.produce(vec![dissolve]).1.receipts[0].result, Ok(()));
}

#[test]
fn a_dissolution_without_holders_does_not_delay_the_holders_of_another() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    for (netuid, uri) in [(2, "//a"), (3, "//b")] {
        call(&mut state, 50 * u64::from(netuid), "//Eve", &Call::RegisterNetwork { hotkey: account(uri) })
            .expect("works");
        subnets::put_dissolution(&mut state, netuid, &Dissolution::default());
    }
    stakes::increase(&mut state, 3, &account("//b"), &account("//Eve"), Alpha::whole(1));
    for (netuid, pending) in [(3, [false, true, false]), (2, [false; 3])] {
        assert_eq!([1, 2, 3].map(|netuid| is_dissolution_pending(&state, netuid)), pending);
        assert_eq!(continue_dissolution(&mut state), [Event::NetworkRemoved { netuid }]);
    }
}

#[test]
fn a_reset_of_bonds_takes_room_for_the_rows_that_it_writes() {
    let mut chain = chain();
    change(&mut chain, |state| {
        with_params(state, |params| params.bonds_reset_enabled = true);
        (0..256).for_each(|uid| epochs::set_bonds(state, 1, uid, &vec![(3, 10), (4, 20)]));
    });
    let reset = Call::SetCommitment { netuid: 1, fields: vec![Field::ResetBonds] };
    let mut state = Overlay::new(&chain.state);
    call(&mut state, 5, "//m1", &reset).expect("works");
    assert!(4 * state.into_changes().len() as u64 <= reset.cost());
}

#[test]
fn an_epoch_reads_only_the_largest_sums_of_locks() {
    let [few, many] = [1_100, 1_200].map(|count| {
        let mut chain = chain();
        change(&mut chain, |state| {
            for number in 1..=count {
                let (key, amount) = (stranger(number), Alpha::whole(number as u64));
                stakes::increase(state, 1, &key, &key, amount);
                locks::add(state, 1, &key, &key, amount, 1).expect("enough stake");
            }
        });
        reads(&chain.state, |state| {
            let convictions = locks::convictions(state, 1, 100_000);
            let best = convictions.into_iter().max_by_key(|(_, conviction)| *conviction);
            assert_eq!(best.map(|(hotkey, _)| hotkey), Some(stranger(count)));
        })
    });
    assert_eq!(few, many);
}

#[test]
fn an_epoch_does_not_read_the_commits_of_former_neurons() {
    let [few, many] = [1, 100].map(|count| {
        let mut chain = chain();
        let open = vec![commits::HashCommit { hash: Hash::ZERO, epoch: 0, block: 1 }];
        change(&mut chain, |state| {
            with_params(state, |params| params.commit_reveal_enabled = true);
            (0..count).for_each(|number| commits::put_by_hash(state, 1, &stranger(number), &open));
        });
        reads(&chain.state, |state| drop(epochs::epoch_input(state, 1)))
    });
    assert_eq!(few, many);
}
