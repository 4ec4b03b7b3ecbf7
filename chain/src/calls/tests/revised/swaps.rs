//! Swaps of keys.

use super::*;
use crate::{
    ConsensusMode,
    ledger::{guards, swaps::coldkey_hash},
    params::changes::Change,
};

fn announce(net: &mut Bare, old: &str, new: &str) {
    net.must(old, Call::AnnounceColdkeySwap { new_coldkey_hash: coldkey_hash(&account(new)) });
}

/// Swaps `//Two`, which has 1,000 alpha with `//val-b`, in the way of the network's runtime. Returns what the successor
/// then has there, rounded.
fn swap_to(net: &mut Bare, new: &str) -> Result<u64, CallError> {
    let (old_coldkey, new_coldkey) = (account("//Two"), account(new));
    if added_params::runtime(&net.state).has_change(Change::ImmediateColdkeySwaps) {
        // A successor with TAO of its own has to agree.
        if new_coldkey != old_coldkey && !accounts::balance(&net.state, &new_coldkey).is_zero() {
            net.must(new, Call::AllowColdkeySwapFrom { source_coldkey: Some(old_coldkey) });
        }
        net.call("//Two", &Call::SwapColdkeyNow { new_coldkey })?;
    } else {
        announce(net, "//Two", new);
        net.block.number += 36_000;
        net.call("//Two", &Call::SwapColdkeyAnnounced { new_coldkey })?;
    }
    assert_eq!(violations(&net.state), []);
    Ok((stakes::stake(&net.state, 1, &account("//val-b"), &new_coldkey).units() + 10) / 1_000_000_000)
}

#[test]
fn a_coldkey_merges_into_a_used_one() {
    let used = Err(ColdKeyAlreadyAssociated);
    assert_eq!(results(|net| swap_to(net, "//Ferdie")), [used, used, Ok(6_000)]);
    assert_eq!(
        four_results(|net| swap_to(net, "//Two")),
        [used, used, Ok(1_000), Err(NewColdKeyIsSameWithOld)]
    );
    assert_eq!(results(|net| swap_to(net, "//m2")), [Err(NewColdKeyIsHotkey); 3]);
    let found = results(|net| {
        net.must("//Ferdie", lock("//val-b", 1, 10));
        swap_to(net, "//Ferdie")
    });
    assert_eq!(found, [used, used, Err(ActiveLockExists)]);
    // The two coldkeys have `//val-b` and `//m1` already.
    for (more, right) in [(254, Ok(6_000)), (255, Err(ColdkeySwapTooHeavy))] {
        let found = results(|net| {
            let ferdie = account("//Ferdie");
            net.change(|state| {
                (1..=more).for_each(|number| stakes::own(state, &AccountId([number; 32]), &ferdie));
            });
            swap_to(net, "//Ferdie")
        });
        assert_eq!(found, [used, used, right]);
    }
}

#[test]
fn a_coldkey_that_merges_into_itself_keeps_its_guard() {
    let coldkey = account("//new");
    let found = results(|net| {
        net.must("//Alice", pay("//new", Tao::whole(1).units()));
        net.must("//new", Call::SetGuard { daily: Some(Tao::whole(1)), rescuer: None });
        net.must("//Alice", Call::SwapColdkey { old_coldkey: coldkey, new_coldkey: coldkey });
        guards::guard(&net.state, &coldkey, 1) != guards::Guard::default()
    });
    assert_eq!(found, [false, false, true]);
}

#[test]
fn locks_move_to_an_unused_coldkey_without_its_consent() {
    let found = results(|net| {
        net.must("//Two", lock("//val-b", 1, 10));
        swap_to(net, "//new").map(|_| locks::lock(&net.state, 1, &account("//new")).is_some())
    });
    assert_eq!(found, [Err(AccountRejectsLockedAlpha), Ok(true), Ok(true)]);
}

#[test]
fn under_runtime_495_a_coldkey_with_an_announced_swap_receives_stake() {
    let found = results_up_to_495(|net| {
        announce(net, "//Eve", "//new");
        net.verdict("//Two", &give("//val-b", "//val-b", 1))
    });
    assert_eq!(found, [Err(ColdkeySwapAnnounced), Err(ColdkeySwapAnnounced), OK]);
}

#[test]
fn under_runtime_495_an_early_withdrawal_of_an_announcement_has_its_own_error() {
    let found = results_up_to_495(|net| {
        announce(net, "//Eve", "//new");
        net.verdict("//Eve", &Call::ClearColdkeySwapAnnouncement)
    });
    assert_eq!(
        found,
        [ColdkeySwapReannouncedTooEarly, ColdkeySwapClearTooEarly, ColdkeySwapClearTooEarly].map(Err)
    );
}

#[test]
fn the_waits_between_swaps_of_hotkeys() {
    let swap = |old, new, netuid| Call::SwapHotkey { hotkey: account(old), new_hotkey: account(new), netuid };
    let (interval, rate) = (Err(HotKeySwapOnSubnetIntervalNotPassed), Err(HotKeySetTxRateLimitExceeded));
    let taken = Err(HotKeyAlreadyRegisteredInSubNet);
    let table = [
        (None, 7_200, swap("//a", "//b", None), [OK, interval, interval]),
        (None, 7_200, swap("//a", "//b", Some(2)), [OK, interval, interval]),
        (None, 7_201, swap("//a", "//b", None), [OK; 3]),
        (Some(1), 1, swap("//m1", "//a", Some(2)), [rate, rate, OK]),
        (Some(1), 1, swap("//m1", "//a", None), [taken, rate, taken]),
    ];
    for (netuid, wait, second, expected) in table {
        let found = results(|net| {
            net.must("//Two", swap("//m1", "//a", netuid));
            net.block.number += wait;
            net.verdict("//Two", &second)
        });
        assert_eq!(found, expected, "{second:?}");
    }
}

#[test]
fn only_under_runtime_425_a_coldkey_swap_starts_the_wait_for_a_swap_of_hotkeys() {
    let found = results(|net| {
        swap_to(net, "//new").expect("it is unused");
        net.verdict(
            "//new",
            &Call::SwapHotkey { hotkey: account("//m1"), new_hotkey: account("//a"), netuid: None },
        )
    });
    assert_eq!(found, [OK, Err(HotKeySetTxRateLimitExceeded), OK]);
}

#[test]
fn the_price_of_a_swap_must_leave_the_existential_deposit() {
    let swap = Call::SwapColdkeyNow { new_coldkey: account("//new") };
    limits::network("").limit([100_000_500, 100_000_499], NotEnoughBalanceToPaySwapColdKey, |net, rao| {
        net.with_balance("//poor", rao).call("//poor", &swap)
    });
}

#[test]
fn up_to_runtime_495_the_price_of_an_announcement_must_leave_the_existential_deposit() {
    let found = results_up_to_495(|net| {
        net.must("//Alice", Call::Transfer { to: account("//poor"), amount: Tao::new(100_000_499) });
        net.verdict("//poor", &Call::AnnounceColdkeySwap { new_coldkey_hash: Hash::ZERO })
    });
    assert_eq!(found, [OK, Err(NotEnoughBalanceToPaySwapColdKey), Err(NotEnoughBalanceToPaySwapColdKey)]);
}

#[test]
fn under_runtime_495_a_successor_can_have_announced_a_swap_of_its_own() {
    let found = results_up_to_495(|net| {
        net.must("//Alice", pay("//new", Tao::whole(1).units()));
        announce(net, "//new", "//newer");
        swap_to(net, "//new")
    });
    assert_eq!(found, [Err(ColdkeySwapAnnounced), Err(ColdkeySwapAnnounced), Ok(1_000)]);
}

#[test]
fn a_swap_of_hotkeys_first_checks_the_subnet() {
    let swap = Call::SwapHotkey { hotkey: account("//m1"), new_hotkey: account("//a"), netuid: Some(9) };
    let expected = [NonAssociatedColdKey, NonAssociatedColdKey, SubnetNotExists].map(Err);
    assert_eq!(results(|net| net.verdict("//Eve", &swap)), expected);
    assert_eq!(results(|net| net.verdict("//Two", &swap)), [Err(SubnetNotExists); 3]);
}

#[test]
fn a_swap_on_all_subnets_waits_only_where_the_hotkey_has_a_uid_or_children() {
    let swap = |old, new, netuid| Call::SwapHotkey { hotkey: account(old), new_hotkey: account(new), netuid };
    for (has_child, right) in [(false, OK), (true, Err(HotKeySwapOnSubnetIntervalNotPassed))] {
        let found = results(|net| {
            let hotkey = account("//idle");
            net.must("//Two", Call::TryAssociateHotkey { hotkey });
            if has_child {
                net.change(|state| children::set(state, 1, &hotkey, vec![(u64::MAX, account("//m2"))]));
            }
            net.must("//Two", swap("//m1", "//a", Some(1)));
            net.block.number += 7_200;
            net.verdict("//Two", &swap("//idle", "//b", None))
        });
        assert_eq!(found, [OK, right, right], "{has_child}");
    }
}

#[test]
fn no_revision_swaps_a_hotkey_away_from_its_collateral_or_its_duties() {
    let swap = |old, keep_stake| Call::SwapHotkeyV2 {
        hotkey: account(old),
        new_hotkey: account("//a"),
        netuid: None,
        keep_stake,
    };
    let found = then_and_now(|net| {
        net.must(
            "//Alice",
            Call::SetParam { netuid: Some(1), param: ParamId::collateral_lock_share, value: 100 },
        );
        let (hotkey, alpha) = (account("//m1"), Alpha::whole(1));
        net.must("//Two", Call::AddCollateral { netuid: 1, hotkey, alpha, limit: u64::MAX });
        net.verdict("//Two", &swap("//m1", true))
    });
    assert_eq!(found, [Err(KeepStakeBlockedByCollateral); 2]);
    let by_stake = |genesis| {
        let options = DevOptions { consensus: ConsensusMode::Stake, ..DevOptions::default() };
        let Genesis { consensus, root, .. } = Genesis::dev(options);
        Genesis { consensus, root, ..genesis }
    };
    let found = results_of(by_stake, |net| {
        net.change(|state| with_network(state, |network| network.jail_burn_share = 1));
        net.verdict("//Dave", &swap("//Dave", false))
    });
    assert_eq!(found, [Err(StakeUnavailable); 3]);
}
