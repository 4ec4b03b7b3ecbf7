//! Takes, child keys, the number of a coldkey's hotkeys, and key swaps.

use super::*;
use crate::extensions::swaps::tests::{announce, swap_to};

/// `//val-c` asks for children with these proportions.
fn set_children(chain: &mut Bare, parts: &[u64]) -> CallResult {
    let children = parts.iter().copied().zip((0..).map(stranger)).collect();
    chain.call("//One", &Call::SetChildren { hotkey: account("//val-c"), netuid: 1, children })
}

#[test]
fn delegate_takes() {
    let hotkey = account("//m1");
    let increase = |chain: &mut Bare, take| chain.call("//Two", &Call::IncreaseTake { hotkey, take });
    let decrease = |chain: &mut Bare, take| chain.call("//Two", &Call::DecreaseTake { hotkey, take });

    for revision in [Revision::FIRST, Revision::LATEST] {
        let mut chain = network_under(revision, "min_delegate_take=70 tx_delegate_take_rate_limit=30");
        decrease(&mut chain, 500).expect("in range");

        chain.limit([70, 69], DelegateTakeTooLow, decrease);
        chain.limit([499, 500], DelegateTakeTooLow, decrease);
        // Unlike most rate limits, this one has passed only one block after its end.
        chain.limit([32, 31], DelegateTxRateLimitExceeded, |chain, now| increase(chain.at(now), 600));
        chain.at(32).limit([501, 500], DelegateTakeTooLow, increase);
        chain.limit([11_796, 11_797], DelegateTakeTooHigh, increase);
    }
}

#[test]
fn childkey_takes() {
    let mut chain = network("min_childkey_take=70 tx_childkey_take_rate_limit=30");
    let set = |chain: &mut Bare, take| {
        chain.call("//Two", &Call::SetChildkeyTake { hotkey: account("//m1"), netuid: 1, take })
    };
    chain.limit([70, 69], InvalidChildkeyTake, set);
    chain.limit([11_796, 11_797], InvalidChildkeyTake, set);

    set(&mut chain, 500).expect("in range");
    chain.limit([500, 501], TxChildkeyTakeRateLimitExceeded, set);
    chain.limit([31, 30], TxChildkeyTakeRateLimitExceeded, |chain, now| set(chain.at(now), 501));
}

#[test]
fn children() {
    let chain = network("");
    chain.limit([5, 6], TooManyChildren, |chain, count| set_children(chain, &vec![1; count]));
    chain.limit([1, 2], ProportionOverflow, |chain, part| set_children(chain, &[u64::MAX - 1, part]));

    // The parent has 30,000 TAO on root, and alpha worth 5,000 TAO on each subnet.
    chain.limit([40_000 * UNIT, 40_000 * UNIT + 1], NotEnoughStakeToSetChildkeys, |chain, least| {
        set_children(chain.given(&format!("stake_threshold={least}")), &[1])
    });
}

#[test]
fn a_request_for_children_waits_for_the_cooldown_but_at_most_one_tempo() {
    for (cooldown, due) in [(3, 4), (30, 6)] {
        let mut chain = network(&format!("pending_childkey_cooldown={cooldown}"));
        set_children(&mut chain, &[1]).expect("requested");
        set_children(&mut chain, &[2]).expect("there is no rate limit");
        let granted = chain.each([due - 1, due], |chain, now| {
            chain.change(|state| children::grant_requests(state, 1, now).len())
        });
        assert_eq!(granted, [0, 1], "{cooldown}");
    }
}

#[test]
fn the_rate_limit_and_the_cooldown_of_children_under_runtime_495() {
    let mut chain = network_of(495, "pending_childkey_cooldown=30");
    set_children(&mut chain, &[1]).expect("requested");
    chain.limit([151, 150], TxRateLimitExceeded, |chain, now| set_children(chain.at(now), &[2]));
    let granted = chain
        .each([31, 32], |chain, now| chain.change(|state| children::grant_requests(state, 1, now).len()));
    assert_eq!(granted, [0, 1]);
}

#[test]
fn the_hotkeys_of_a_coldkey() {
    for (runtime, most, error) in [(425, 512, TooManyHotkeys), (608, 256, TooManyStakingHotkeys)] {
        let mut chain = network_of(runtime, "");
        chain.with_hotkeys("//Bob", 1..most).limit([0, 1], error, |chain, more| {
            chain.with_hotkeys("//Bob", 0..more).call("//Bob", &stake_to_val_b(1, UNIT))
        });
    }
}

#[test]
fn others_give_a_coldkey_root_stake_with_at_most_32_hotkeys() {
    let coldkey = account("//Bob");
    let give = Call::TransferStake {
        destination_coldkey: coldkey,
        hotkey: account("//val-b"),
        origin_netuid: ROOT,
        destination_netuid: ROOT,
        amount: Alpha::whole(1),
        min_received: Alpha::ZERO,
    };

    network("").limit([31, 32], TooManyHotkeys, |chain, count| {
        chain
            .fill(0..count, |state, hotkey| stakes::increase(state, ROOT, hotkey, &coldkey, Alpha::whole(1)));
        chain.call("//Ferdie", &give)
    });
}

const SWAP_LIMITS: &str = "tx_rate_limit=30 hotkey_swap_interval=10";

fn swap_on_subnet_1(chain: &mut Bare, old: &str, new: &str) -> CallResult {
    chain.call("//Two", &Call::SwapHotkey { hotkey: account(old), new_hotkey: account(new), netuid: Some(1) })
}

/// Checks that a swap on one subnet needs a balance of `least`, and then makes one in block 100.
fn check_price_and_swap(chain: &mut Bare, least: u64) {
    chain.at(100).limit([least, least - 1], NotEnoughBalanceToPaySwapHotKey, |chain, rao| {
        swap_on_subnet_1(chain.with_balance("//Two", rao), "//m1", "//new")
    });
    swap_on_subnet_1(chain, "//m1", "//new").expect("the first swap");
}

fn swap_again(chain: &mut Bare, now: u64) -> CallResult {
    swap_on_subnet_1(chain.at(now), "//new", "//newer")
}

#[test]
fn the_price_and_the_rate_of_hotkey_swaps() {
    let mut chain = network(SWAP_LIMITS);
    check_price_and_swap(&mut chain, 1_000_500);
    chain.limit([111, 110], HotKeySwapOnSubnetIntervalNotPassed, swap_again);
}

#[test]
fn hotkey_swaps_also_keep_tx_rate_limit_under_revision_1_and_under_runtime_425() {
    for (mut chain, least) in
        [(network_under(Revision::FIRST, SWAP_LIMITS), 1_000_000), (network_of(425, SWAP_LIMITS), 1_000_500)]
    {
        check_price_and_swap(&mut chain, least);
        chain.limit([131, 130], HotKeySetTxRateLimitExceeded, swap_again);
        chain.given("tx_rate_limit=0").limit([111, 110], HotKeySwapOnSubnetIntervalNotPassed, swap_again);
    }
}

#[test]
fn the_delays_of_an_announced_coldkey_swap_under_runtime_495() {
    let mut chain = network_of(495, "coldkey_swap_delay=30 coldkey_swap_reannounce_delay=10");
    chain.ok("//Bob", announce("//new"));

    chain.limit([31, 30], ColdkeySwapTooEarly, |chain, now| chain.at(now).call("//Bob", &swap_to("//new")));
    chain.limit([41, 40], ColdkeySwapReannouncedTooEarly, |chain, now| {
        chain.at(now).call("//Bob", &announce("//newer"))
    });
    chain.limit([41, 40], ColdkeySwapClearTooEarly, |chain, now| {
        chain.at(now).call("//Bob", &Call::ClearColdkeySwapAnnouncement)
    });
}

#[test]
fn the_size_of_a_coldkey_swap_under_runtime_425() {
    let old = account("//Bob");
    let check =
        |chain: &mut Bare| crate::calls::try_call(&chain.state, &chain.block, &old, &swap_to("//new"));
    let with_hotkeys = |chain: &mut Bare, count| check(chain.with_hotkeys("//Bob", 256..count));

    let mut chain = network_of(425, "coldkey_swap_delay=0");
    chain.ok("//Bob", announce("//new"));
    chain.with_hotkeys("//Bob", 0..256);
    chain.limit([256, 257], TooManyHotkeys, with_hotkeys);
    chain.ok("//new", Call::SetRejectLockedAlpha { enabled: false });
    chain.limit([256, 257], TooManyHotkeys, with_hotkeys);
    chain.ok("//new", Call::AcceptColdkeySwap { old_coldkey: old });
    chain.limit([1_024, 1_025], TooManyHotkeys, with_hotkeys);
}

#[test]
fn the_size_of_a_coldkey_swap() {
    let old = account("//Bob");
    let mut chain = network("");
    chain.with_hotkeys("//Bob", 0..256);
    let swap_now = Call::SwapColdkeyNow { new_coldkey: account("//new") };
    let check = |chain: &mut Bare| crate::calls::try_call(&chain.state, &chain.block, &old, &swap_now);
    let with_hotkeys = |chain: &mut Bare, count| check(chain.with_hotkeys("//Bob", 256..count));
    chain.limit([256, 257], ColdkeySwapTooHeavy, with_hotkeys);
    chain.limit([1_024, 1_025], ColdkeySwapTooHeavy, |chain, count| {
        chain.change(|state| {
            for netuid in 0..count {
                stakes::increase(state, netuid, &stranger(0), &old, Alpha::whole(1));
            }
        });
        check(chain)
    });
}

#[test]
fn a_full_list_of_requests_takes_only_a_hotkey_with_more_stake() {
    let child = account("//m1");
    let request = |chain: &mut Bare, stake: u64| {
        chain.with_stake(1, "//m2", "//Three", stake).call(
            "//Three",
            &Call::SetChildren { hotkey: account("//m2"), netuid: 1, children: vec![(7, child)] },
        )
    };

    let mut waiting = network("");
    let pending =
        borsh::to_vec(&children::Pending { children: Vec::new(), cool_down: 9 }).expect("encoding succeeds");
    let add = |state: &mut Overlay<'_>, hotkey: &AccountId| {
        state.put([&[prefix("PENDING_CHILDREN"), 0, 1][..], &hotkey.0[..]].concat(), pending.clone());
    };
    waiting.limit([255, 256], NotEnoughStakeToSetChildkeys, |chain, count| {
        request(chain.fill(0..count, add), 0)
    });
    waiting.fill(0..256, add).limit([1, 0], NotEnoughStakeToSetChildkeys, request);
}

/// Swaps a hotkey with a take of 500 from block 7, for one with a take of 499, 500 or 501 from block 3. Returns the
/// take and its block after a swap on all subnets, and after one on subnet 1.
fn takes_after_swaps(chain: &Bare) -> [[(Option<u16>, u64); 2]; 3] {
    let old = account("//m1");
    let new = account("//new");
    chain.each([499, 500, 501], |chain, take| {
        chain.change(|state| {
            stakes::set_take(state, &old, 500, 7);
            stakes::set_take(state, &new, take, 3);
        });
        chain.each([None, Some(1)], |chain, netuid| {
            chain.at(10_000).ok("//Two", Call::SwapHotkey { hotkey: old, new_hotkey: new, netuid });
            (stakes::take(&chain.state, &new), stakes::take_set_at(&chain.state, &new))
        })
    })
}

#[test]
fn a_hotkey_swap_keeps_the_lower_take_and_the_later_rate_limit() {
    let mut chain = network("");
    let since_7 = |takes: [u16; 2]| takes.map(|take| (Some(take), 7));

    // In a swap on one subnet, the take passes only if somebody besides the owner follows.
    assert_eq!(takes_after_swaps(&chain), [[499; 2], [500; 2], [500, 501]].map(since_7));
    chain.with_stake(1, "//m1", "//Eve", UNIT);
    assert_eq!(takes_after_swaps(&chain), [[499; 2], [500; 2], [500; 2]].map(since_7));
}

#[test]
fn a_hotkey_swap_keeps_the_lower_take_with_its_rate_limit_under_runtime_495() {
    let takes = takes_after_swaps(&network_of(495, ""));
    assert_eq!(takes, [[(Some(499), 3); 2], [(Some(500), 7), (Some(500), 3)], [(Some(500), 7); 2]]);
}

#[test]
fn merged_locks_keep_the_hotkey_of_the_new_coldkey_only_if_its_lock_is_larger() {
    let lock = |hotkey: &str, alpha| Call::LockStake {
        hotkey: account(hotkey),
        netuid: 1,
        amount: Alpha::new(alpha),
    };
    let mut chain = network("");
    chain.ok("//Ferdie", lock("//val-b", UNIT));
    chain.ok("//One", Call::SetRejectLockedAlpha { enabled: false });

    let hotkeys = chain.each([UNIT, UNIT + 1], |chain, alpha| {
        chain.ok("//One", lock("//val-c", alpha));
        chain
            .change(|state| locks::swap_coldkey(state, &account("//Ferdie"), &account("//One"), 1))
            .expect("accepted");
        locks::lock(&chain.state, 1, &account("//One")).expect("a lock").0
    });
    assert_eq!(hotkeys, ["//val-b", "//val-c"].map(account));
}

fn swap_without_stake() -> Call {
    Call::SwapHotkeyV2 {
        hotkey: account("//val-b"),
        new_hotkey: account("//new"),
        netuid: Some(1),
        keep_stake: true,
    }
}

#[test]
fn a_swap_without_the_stake_moves_the_links_that_fit_a_block() {
    let mut chain = network("");
    chain.change(|state| children::link(state, 1, &account("//m1"), (7, account("//val-b"))));

    // The call costs 20,000, the 8 neurons 3 each, and a parent 10.
    let parents = chain.each([20_034, 20_033], |chain, cost| {
        chain.with_limits(|limits| limits.block_cost = cost).ok("//Ferdie", swap_without_stake());
        children::parents(&chain.state, 1, &account("//new")).len()
    });
    assert_eq!(parents, [1, 0]);
}

#[test]
fn a_swap_without_the_stake_neither_moves_locks_nor_pays_for_them() {
    let hotkey = account("//val-b");

    // The 8 neurons cost 3 each. Only a lock that moves costs a fee (peripherals.md section 3), except in revision 5.
    for (revision, expected) in [(Revision::LATEST, 24), ("5".parse().expect("a revision"), 44)] {
        let mut chain = network_under(revision, "");
        chain.ok("//Two", Call::LockStake { hotkey, netuid: 1, amount: Alpha::whole(1) });

        let swap = swap_without_stake();
        let cost =
            crate::calls::count_entries(&chain.state, &chain.block, &account("//Ferdie"), &swap, u64::MAX);
        chain.ok("//Ferdie", swap);
        assert_eq!(Vec::from_iter(locks::lockers(&chain.state, 1, &hotkey)), [account("//Two")]);
        assert_eq!(cost, Ok(expected), "revision {revision}");
    }
}

#[test]
fn a_swap_without_the_stake_moves_at_most_1000_locks_under_runtime_495() {
    let hotkey = account("//val-b");
    let new_hotkey = account("//new");
    let swap = swap_without_stake();
    let mut chain = network_of(495, "");
    chain.at(10_000).ok("//Ferdie", Call::LockStake { hotkey, netuid: 1, amount: Alpha::whole(1) });

    // The 8 neurons cost 3 each, a lock costs 20, and a parent 10.
    let index = [&[prefix("LOCKERS"), 0, 1][..], &hotkey.0[..]].concat();
    let moved = chain.each([1_000, 1_001], |chain, count| {
        chain.fill(1..count, |state, coldkey| state.put([&index[..], &coldkey.0[..]].concat(), Vec::new()));
        let cost =
            crate::calls::count_entries(&chain.state, &chain.block, &account("//Ferdie"), &swap, u64::MAX);
        chain.ok("//Ferdie", swap.clone());
        (cost, locks::lockers(&chain.state, 1, &new_hotkey).count())
    });
    assert_eq!(moved, [(Ok(20_024), 1), (Ok(24), 0)]);

    chain.change(|state| children::link(state, 1, &account("//m1"), (7, hotkey)));
    let parents = chain.each([20_054, 20_053], |chain, cost| {
        chain.with_limits(|limits| limits.block_cost = cost).ok("//Ferdie", swap.clone());
        children::parents(&chain.state, 1, &new_hotkey).len()
    });
    assert_eq!(parents, [1, 0]);
}
