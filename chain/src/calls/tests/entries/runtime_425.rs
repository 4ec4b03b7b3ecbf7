//! Entries under runtime 425, which has claims of root dividends and announced coldkey swaps, and whose hotkey swaps
//! move other things.

use super::*;
use crate::{
    extensions::swaps::tests::{announce, swap_to},
    testing::genesis_of,
};

/// Creates as many hotkeys as `hotkeys` says, and stakes to all of them for each coldkey. Each hotkey has a root
/// dividend rate on 100 subnets.
fn with_dividends(state: &mut Overlay<'_>, hotkeys: usize, coldkeys: &[&str]) {
    let coldkeys: Vec<AccountId> = coldkeys.iter().map(|uri| account(uri)).collect();
    for hotkey in (0..hotkeys).map(stranger) {
        (1..=100).for_each(|netuid| claims::credit(state, netuid, &hotkey, Alpha::ZERO));
        for coldkey in &coldkeys {
            stakes::increase(state, 1, &hotkey, coldkey, Alpha::whole(1));
        }
    }
}

fn accept(old: &str) -> Call {
    Call::AcceptColdkeySwap { old_coldkey: account(old) }
}

#[test]
fn reading_many_dividends_costs_more() {
    let base = chain_of(425).state;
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

#[test]
fn hotkeys_that_others_gave_do_not_make_a_coldkey_too_large_to_swap() {
    let base = chain_of(425).state;
    let mut state = Overlay::new(&base);
    with_dividends(&mut state, MAX_HOTKEYS / 2, &["//Eve"]);
    call(&mut state, 1, "//Eve", &announce("//fresh")).expect("the swap fits into half a block");
    call(&mut state, 1, "//fresh", &accept("//Eve")).expect("works");
    let cost = count_entries(&state, &block(36_001), &account("//Eve"), &swap_to("//fresh"), 125_000);
    assert_eq!(cost, Ok(256 * (20 + 100)));
}

#[test]
fn an_announced_swap_is_admitted_without_counting_and_then_succeeds() {
    let mut chain = chain_of(425);
    change(&mut chain, |state| {
        with_network(state, |network| network.coldkey_swap_delay = 0);
        with_dividends(state, 20, &["//old"]);
        locks::add(state, 1, &account("//old"), &stranger(0), Alpha::whole(1), 0).expect("enough stake");
        // This amount covers the announcement and the base fee of the swap, but not the cost of the swap's entries.
        call(state, 0, "//Eve", &pay("//old", 110_000_000)).expect("works");
        call(state, 0, "//old", &announce("//fresh")).expect("works");
    });
    let swap = signed(&chain, "//old", swap_to("//fresh"));
    let mut used = chain.clone();
    change(&mut used, |state| stakes::own(state, &account("//new"), &account("//fresh")));
    let refusal = InvalidTransaction::Call(CallError::ColdKeyAlreadyAssociated);
    assert_eq!(admit(&used.state, 1, &swap), Err(refusal));
    assert!(reads(&chain.state, |state| assert_eq!(admit(state, 1, &swap), Ok(()))) < 100);
    assert_eq!(chain.produce(vec![swap]).1.receipts[0].result, Ok(()));
}

#[test]
fn an_announced_swap_that_became_too_large_pays_once_and_waits_again() {
    let mut genesis = genesis_of(425);
    genesis.limits.block_cost = 22_000;
    let mut chain = MemoryChain::new(&genesis).expect("it builds");
    change(&mut chain, |state| {
        with_network(state, |network| network.coldkey_swap_delay = 2);
        call(state, 0, "//Eve", &announce("//fresh")).expect("works");
        with_dividends(state, 20, &["//Eve"]);
    });
    for expected in [None, Some(Err(CallError::TooMuchForABlock)), None] {
        let receipts = chain.produce(vec![signed(&chain, "//Eve", swap_to("//fresh"))]).1.receipts;
        assert_eq!(receipts.first().map(|receipt| receipt.result), expected);
    }
}

#[test]
fn strangers_who_copy_an_announced_hash_cannot_fill_the_successor() {
    let (base, refused) = (chain_of(425).state, Err(CallError::TooManyHotkeys));
    let (mut state, mut hotkeys) = (Overlay::new(&base), (0..).map(stranger));
    locks::set_accepts_locked_alpha(&mut state, &account("//fresh"), true);
    let swaps = [
        ("//a", MAX_HOTKEYS, refused),
        ("//b", MAX_HOTKEYS / 2, Ok(())),
        ("//c", 1, refused),
        ("//old", MAX_HOTKEYS, Ok(())),
    ];
    for (uri, count, _) in swaps {
        let coldkey = account(uri);
        hotkeys.by_ref().take(count).for_each(|hotkey| stakes::own(&mut state, &hotkey, &coldkey));
        call(&mut state, 1, "//Eve", &pay(uri, 1_000_000_000)).expect("works");
        call(&mut state, 1, uri, &announce("//fresh")).expect("works");
    }
    assert_eq!(
        call(&mut state, 2, "//Eve", &accept("//a")),
        Err(CallError::AnnouncedColdkeyHashDoesNotMatch)
    );
    // An acceptance applies to one announcement only, not to later announcements of the same coldkey.
    call(&mut state, 50_000, "//a", &announce("//Eve")).expect("works");
    call(&mut state, 50_000, "//Eve", &accept("//a")).expect("works");
    call(&mut state, 100_000, "//a", &announce("//fresh")).expect("works");
    call(&mut state, 100_000, "//fresh", &accept("//old")).expect("works");
    for (uri, _, expected) in swaps {
        assert_eq!(call(&mut state, 150_000, uri, &swap_to("//fresh")).map(drop), expected, "{uri}");
    }
}

#[test]
fn a_coldkey_swap_fills_only_half_the_list_of_a_successor_that_has_not_agreed() {
    let (base, half) = (chain_of(425).state, MAX_HOTKEYS / 2);
    let refused = Err(CallError::TooManyHotkeys);
    for (hotkeys, agrees, expected) in
        [(half, false, Ok(())), (half + 1, false, refused), (MAX_HOTKEYS, true, Ok(()))]
    {
        let mut state = Overlay::new(&base);
        (0..hotkeys).for_each(|number| stakes::own(&mut state, &stranger(number), &account("//old")));
        call(&mut state, 1, "//Eve", &pay("//old", 1_000_000_000)).expect("works");
        call(&mut state, 1, "//old", &announce("//fresh")).expect("works");
        if agrees {
            call(&mut state, 2, "//fresh", &accept("//old")).expect("works");
        }
        assert_eq!(call(&mut state, 36_001, "//old", &swap_to("//fresh")).map(drop), expected, "{hotkeys}");
    }
}

#[test]
fn a_swap_gives_nothing_to_a_coldkey_whose_own_swap_is_announced() {
    let base = chain_of(425).state;
    let mut state = Overlay::new(&base);
    locks::set_accepts_locked_alpha(&mut state, &account("//Two"), true);
    call(&mut state, 1, "//Eve", &announce("//Two")).expect("works");
    call(&mut state, 2, "//Two", &announce("//fresh")).expect("works");
    assert_eq!(call(&mut state, 36_001, "//Eve", &swap_to("//Two")), Err(CallError::ColdkeySwapAnnounced));
}

#[test]
fn dividends_of_former_stakers_follow_a_swapped_hotkey() {
    let base = chain_of(425).state;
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
fn dividends_that_moved_without_their_stake_do_not_fill_the_list_of_a_staker() {
    let base = chain_of(425).state;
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
fn locks_and_parents_on_many_subnets_cannot_prevent_a_swap_that_keeps_the_stake() {
    let mut genesis = genesis_of(425);
    // The block has room for the call itself, for the locks on one subnet, and for the parents on two subnets.
    genesis.limits.block_cost = 20_000 + 12_000 + 2_500;
    let first = genesis.subnets[0].clone();
    genesis.subnets.extend((2..=3).map(|netuid| GenesisSubnet { netuid, ..first.clone() }));
    let (mut chain, old, new) =
        (MemoryChain::new(&genesis).expect("it builds"), account("//val-b"), account("//new"));
    change(&mut chain, |state| {
        for netuid in 1..=3 {
            (0..100).for_each(|number| children::link(state, netuid, &stranger(number), (1, old)));
            for coldkey in (0..600).map(stranger) {
                stakes::increase(state, netuid, &old, &coldkey, Alpha::new(1_000));
                locks::add(state, netuid, &coldkey, &old, Alpha::new(1_000), 0).expect("enough stake");
            }
            stakes::decrease(state, netuid, &old, &account("//Ferdie"), Alpha::whole(1));
        }
    });
    let swap = Call::SwapHotkeyV2 { hotkey: old, new_hotkey: new, netuid: None, keep_stake: true };
    assert_eq!(chain.produce(vec![signed(&chain, "//Ferdie", swap)]).1.receipts[0].result, Ok(()));
    let state = &chain.state;
    let moved =
        |netuid| (locks::lockers(state, netuid, &new).count(), children::parents(state, netuid, &new).len());
    assert_eq!([1, 2, 3].map(moved), [(600, 100), (0, 100), (0, 0)]);
    assert_eq!((neurons::registrations(state, &old).len(), violations(state)), (0, vec![]));
}

#[test]
fn a_hotkey_swap_does_not_read_the_auto_stake_choices_of_strangers() {
    let [before, after] = without_and_with_strangers(chain_of(425));
    let swap = hotkey("//val-b", "//new", None);
    assert_eq!(reads_of_call(&before, "//Ferdie", &swap), reads_of_call(&after, "//Ferdie", &swap));
}

#[test]
fn swaps_of_a_hotkey_do_not_fill_the_lists_of_its_stakers() {
    check_lists_of_stakers(&chain_of(425).state);
}
