//! Entries that others store: who pays for reading them, and the bounds where nobody pays.

use super::{
    dissolve::stranger,
    swap::{announce, hotkey, swap_to},
    *,
};
use crate::{
    call::Field, calls::count_entries, execute::build, ledger::stakes::MAX_HOTKEYS, testing::change,
};
use std::cell::Cell;

#[test]
fn reading_many_dividends_costs_more() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    with_network(&mut state, |network| network.payout_rule = 1);
    let (hotkey, eve) = (account("//hot"), account("//Eve"));
    stakes::increase(&mut state, 1, &hotkey, &eve, Alpha::whole(1));
    stakes::increase(&mut state, ROOT, &hotkey, &account("//Dave"), Alpha::whole(1));
    let claim = Call::ClaimRoot { subnets: [1].into() };
    for (rates, expected) in [(256, 0), (300, 88)] {
        for netuid in 0..rates {
            claims::credit(&mut state, netuid, &hotkey, Alpha::new(1));
        }
        for call in [&announce("//fresh"), &claim] {
            assert_eq!(count_entries(&state, &block(1), &eve, call, 1_000), Ok(expected), "{call:?}");
        }
    }
}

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

#[test]
fn entries_of_others_do_not_raise_the_cost_of_a_swap() {
    let mut base = dev_state();
    let reads = |base: &MemoryState, signer, swap: &Call| {
        let counted = Counted(base, Cell::new(0));
        call(&mut Overlay::new(&counted), 50, signer, swap).expect("works");
        counted.1.get()
    };
    let swaps = [
        ("//Ferdie", hotkey("//val-b", "//new", None)),
        ("//Alice", Call::SwapColdkey { old_coldkey: account("//Ferdie"), new_coldkey: account("//new") }),
    ];
    let before: Vec<usize> = swaps.iter().map(|(signer, swap)| reads(&base, signer, swap)).collect();
    let mut state = Overlay::new(&base);
    for number in 0..1_000u16 {
        let stranger = AccountId(std::array::from_fn(|at| number.to_be_bytes()[at % 2]));
        stakes::set_auto_stake(&mut state, &stranger, 1, &account("//val-b"));
        stakes::own(&mut state, &stranger, &account("//Eve"));
    }
    let changes = state.into_changes();
    base.apply(&changes);
    let after: Vec<usize> = swaps.iter().map(|(signer, swap)| reads(&base, signer, swap)).collect();
    assert_eq!(before, after);
}

fn reads(state: &MemoryState, work: impl FnOnce(&dyn StateRead)) -> usize {
    let counted = Counted(state, Cell::new(0));
    work(&counted);
    counted.1.get()
}

/// Gives each coldkey stake with the same hotkeys, which earned root dividends on 100 subnets.
fn with_dividends(state: &mut Overlay<'_>, hotkeys: usize, coldkeys: &[&str]) {
    let coldkeys: Vec<AccountId> = coldkeys.iter().map(|uri| account(uri)).collect();
    for hotkey in (0..hotkeys).map(stranger) {
        (1..=100).for_each(|netuid| claims::credit(state, netuid, &hotkey, Alpha::ZERO));
        coldkeys.iter().for_each(|coldkey| stakes::increase(state, 1, &hotkey, coldkey, Alpha::whole(1)));
    }
}

#[test]
fn hotkeys_that_others_gave_do_not_make_a_coldkey_too_large_to_swap() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    with_dividends(&mut state, MAX_HOTKEYS / 2, &["//Eve"]);
    call(&mut state, 1, "//Eve", &announce("//fresh")).expect("it fits into half a block");
    let cost = count_entries(&state, &block(1), &account("//Eve"), &swap_to("//fresh"), 125_000);
    assert_eq!(cost, Ok(256 * (20 + 100)));
}

#[test]
fn a_proposer_counts_few_calls_that_do_not_fit() {
    let mut genesis = Genesis::dev(DevOptions::default());
    // Room for one announcement with its entries, and for a second one without them.
    genesis.limits.block_cost = 10_000;
    let mut chain = MemoryChain::new(&genesis).expect("it builds");
    let signers = ["//Bob", "//Charlie", "//Dave", "//Eve", "//One", "//Two"];
    change(&mut chain, |state| with_dividends(state, 20, &signers));
    let [few, many] = [2, 6].map(|count| {
        let announcements = signers[..count].iter().map(|signer| signed(&chain, signer, announce("//fresh")));
        let draft = chain.draft(announcements.chain([signed(&chain, "//Alice", pay("//Eve", 1))]).collect());
        reads(&chain.state, |state| {
            let (block, _) = build(&chain.network, &chain.head, state, &chain.tree, draft);
            assert_eq!(block.transactions.len(), 2, "an announcement and the transfer");
        })
    });
    assert_eq!(few, many);
}

#[test]
fn an_announced_swap_is_admitted_without_counting_and_then_succeeds() {
    let mut chain = chain();
    change(&mut chain, |state| {
        with_network(state, |network| network.coldkey_swap_delay = 0);
        with_dividends(state, 20, &["//old"]);
        locks::add(state, 1, &account("//old"), &stranger(0), Alpha::whole(1), 0).expect("it has stake");
        // The price of the announcement and the fee of the swap, but nothing for entries.
        call(state, 0, "//Eve", &pay("//old", 110_000_000)).expect("works");
        call(state, 0, "//old", &announce("//fresh")).expect("works");
    });
    let swap = signed(&chain, "//old", swap_to("//fresh"));
    let refusal = InvalidTransaction::Call(CallError::AccountRejectsLockedAlpha);
    assert_eq!(admit(&chain.state, 1, &swap), Err(refusal));
    change(&mut chain, |state| locks::set_accepts_locked_alpha(state, &account("//fresh"), true));
    assert!(reads(&chain.state, |state| assert_eq!(admit(state, 1, &swap), Ok(()))) < 100);
    assert_eq!(chain.produce(vec![swap]).1.receipts[0].result, Ok(()));
}

#[test]
fn a_coldkey_swap_fills_only_half_the_list_of_a_successor_that_has_not_agreed() {
    let (base, half) = (dev_state(), MAX_HOTKEYS / 2);
    let refused = Err(CallError::TooManyHotkeys);
    for (hotkeys, agrees, expected) in
        [(half, false, Ok(())), (half + 1, false, refused), (MAX_HOTKEYS, true, Ok(()))]
    {
        let mut state = Overlay::new(&base);
        (0..hotkeys).for_each(|number| stakes::own(&mut state, &stranger(number), &account("//old")));
        call(&mut state, 1, "//Eve", &pay("//old", 1_000_000_000)).expect("works");
        call(&mut state, 1, "//old", &announce("//fresh")).expect("works");
        locks::set_accepts_locked_alpha(&mut state, &account("//fresh"), agrees);
        assert_eq!(call(&mut state, 36_001, "//old", &swap_to("//fresh")).map(drop), expected, "{hotkeys}");
    }
}

#[test]
fn a_swap_gives_nothing_to_a_coldkey_whose_own_swap_is_announced() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    locks::set_accepts_locked_alpha(&mut state, &account("//Two"), true);
    call(&mut state, 1, "//Eve", &announce("//Two")).expect("works");
    call(&mut state, 2, "//Two", &announce("//fresh")).expect("works");
    assert_eq!(call(&mut state, 36_001, "//Eve", &swap_to("//Two")), Err(CallError::ColdkeySwapAnnounced));
}

#[test]
fn swaps_of_a_hotkey_do_not_fill_the_lists_of_its_stakers() {
    let base = dev_state();
    let (old, eve, amount) = (account("//val-b"), account("//Eve"), Tao::whole(10));
    for (swapped, holder) in [(None, "//new"), (Some(1), "//val-b"), (Some(ROOT), "//val-b")] {
        let mut state = Overlay::new(&base);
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
        assert!(claims::claimed(&state, 1, &account("//new"), &eve) <= 1, "{swapped:?}");
    }
}

#[test]
fn dividends_of_former_stakers_follow_a_swapped_hotkey() {
    let base = dev_state();
    let (old, new, eve) = (account("//val-b"), account("//new"), account("//Eve"));
    for swapped in [None, Some(ROOT)] {
        let mut state = Overlay::new(&base);
        with_network(&mut state, |network| network.payout_rule = 1);
        claims::set_claim_type(&mut state, &eve, &RootClaimType::Keep);
        let stake = Call::AddStake { hotkey: old, netuid: ROOT, amount: Tao::whole(10_000) };
        call(&mut state, 1, "//Eve", &stake).expect("works");
        claims::credit(&mut state, 1, &old, Alpha::whole(8));
        let unstake = Call::RemoveStakeFullLimit { hotkey: old, netuid: ROOT, limit: None };
        call(&mut state, 2, "//Eve", &unstake).expect("works");
        let owed = claims::owed(&state, 1, &old, &eve);
        assert!(owed > Alpha::whole(1));
        call(&mut state, 50, "//Ferdie", &hotkey("//val-b", "//new", swapped)).expect("works");
        call(&mut state, 51, "//Eve", &Call::ClaimRoot { subnets: [1].into() }).expect("works");
        assert!(stakes::stake(&state, 1, &new, &eve).units().abs_diff(owed.units()) <= 1, "{swapped:?}");
    }
}

#[test]
fn dividends_that_moved_without_their_stake_do_not_fill_the_list_either() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    let (old, coldkey) = (account("//val-b"), account("//full"));
    with_network(&mut state, |network| network.payout_rule = 1);
    stakes::increase(&mut state, ROOT, &old, &coldkey, Alpha::whole(10));
    claims::credit(&mut state, 1, &old, Alpha::whole(1));
    (1..MAX_HOTKEYS / 2).for_each(|number| stakes::own(&mut state, &stranger(number), &coldkey));
    call(&mut state, 50, "//Ferdie", &hotkey("//val-b", "//new", Some(ROOT))).expect("works");
    call(&mut state, 5_000, "//Ferdie", &hotkey("//new", "//newer", None)).expect("works");
    assert!(!claims::owed(&state, 1, &account("//newer"), &coldkey).is_zero());
    assert_eq!(stakes::staking_hotkeys(&state, &coldkey).len(), MAX_HOTKEYS / 2);
}

#[test]
fn a_swap_pays_for_the_parents_of_its_hotkey() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    let swap = hotkey("//val-b", "//new", None);
    let cost = |state: &Overlay<'_>| count_entries(state, &block(50), &account("//Ferdie"), &swap, 9_000);
    let before = cost(&state).expect("it fits");
    (0..100).for_each(|number| children::link(&mut state, 1, &stranger(number), (1, account("//val-b"))));
    assert_eq!(cost(&state), Ok(before + 100 * 10));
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
                locks::add(state, 1, &key, &key, amount, 1).expect("it has stake");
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
