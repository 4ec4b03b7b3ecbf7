//! Tests of moving stake to another hotkey, coldkey or subnet, and of burning and recycling stake.

use super::*;
use crate::{ledger::baskets, testing::chain_of};
use std::assert_matches;

const UNIT: u64 = 1_000_000_000;

fn shift(hotkeys: (&str, &str), netuids: (u16, u16), amount: u64) -> Call {
    Call::MoveStake {
        origin_hotkey: account(hotkeys.0),
        destination_hotkey: account(hotkeys.1),
        origin_netuid: netuids.0,
        destination_netuid: netuids.1,
        amount: Alpha::new(amount),
        min_received: Alpha::ZERO,
    }
}

fn transfer(to: &str, netuids: (u16, u16), amount: u64) -> Call {
    Call::TransferStake {
        destination_coldkey: account(to),
        hotkey: account("//val-b"),
        origin_netuid: netuids.0,
        destination_netuid: netuids.1,
        amount: Alpha::new(amount),
        min_received: Alpha::ZERO,
    }
}

fn swap(netuids: (u16, u16), amount: u64) -> Call {
    Call::SwapStake {
        hotkey: account("//val-b"),
        origin_netuid: netuids.0,
        destination_netuid: netuids.1,
        amount: Alpha::new(amount),
    }
}

fn swap_limit(netuids: (u16, u16), amount: u64, limit: u64, allow_partial: bool) -> Call {
    Call::SwapStakeLimit {
        hotkey: account("//val-b"),
        origin_netuid: netuids.0,
        destination_netuid: netuids.1,
        amount: Alpha::new(amount),
        limit,
        allow_partial,
    }
}

/// Creates and starts subnet 2, whose owner is //Eve.
fn second_subnet(state: &mut Overlay<'_>) {
    let create = Call::RegisterNetwork { hotkey: account("//new") };
    call(state, 1, "//Eve", &create).expect("works");
    call(state, 1, "//Eve", &Call::StartCall { netuid: 2 }).expect("works");
}

fn stake(state: &Overlay<'_>, netuid: u16, hotkey: &str, coldkey: &str) -> Alpha {
    stakes::stake(state, netuid, &account(hotkey), &account(coldkey))
}

#[test]
fn errors_of_moving() {
    let same = ("//val-b", "//val-b");
    check_errors(
        1,
        vec![
            ("origin equals destination", |_| {}, "//Ferdie", shift(same, (1, 1), 0), CallError::SameNetuid),
            (
                "both ends are the same missing subnet",
                |_| {},
                "//Ferdie",
                swap((9, 9), 0),
                CallError::SameNetuid,
            ),
            ("no such origin", |_| {}, "//Ferdie", swap((9, 1), UNIT), CallError::SubnetNotExists),
            ("no such destination", |_| {}, "//Ferdie", swap((1, 9), u64::MAX), CallError::SubnetNotExists),
            (
                "origin not started",
                |state| with_params(state, |params| params.subtoken_enabled = false),
                "//Ferdie",
                shift(("//val-b", "//nobody"), (1, 0), UNIT),
                CallError::SubtokenDisabled,
            ),
            (
                "destination not started",
                |state| with_params(state, |params| params.subtoken_enabled = false),
                "//Ferdie",
                swap((0, 1), UNIT),
                CallError::SubtokenDisabled,
            ),
            (
                "no such hotkey",
                |_| {},
                "//Ferdie",
                shift(("//val-b", "//nobody"), (1, 0), 0),
                CallError::HotKeyAccountNotExists,
            ),
            ("zero, between subnets", |_| {}, "//Ferdie", swap((1, 0), 0), CallError::AmountTooLow),
            ("one unit, between subnets", |_| {}, "//Ferdie", swap((1, 0), 1), CallError::AmountTooLow),
            ("exactly the minimum", |_| {}, "//Ferdie", swap((0, 1), 2_000_000), CallError::AmountTooLow),
            (
                "zero, within a subnet",
                |_| {},
                "//Ferdie",
                shift(("//val-b", "//val-c"), (1, 1), 0),
                CallError::AmountTooLow,
            ),
            (
                "one unit, within a subnet",
                |_| {},
                "//Ferdie",
                shift(("//val-b", "//val-c"), (1, 1), 1),
                CallError::AmountTooLow,
            ),
            ("no stake", |_| {}, "//Eve", swap((1, 0), u64::MAX), CallError::AmountTooLow),
            (
                "the pool's reserve is too small",
                |state| subnets::update(state, 1, |subnet| subnet.pool.tao = Tao::new(999_999)),
                "//Ferdie",
                swap((1, 0), UNIT),
                CallError::InsufficientLiquidity,
            ),
        ],
    );
}

#[test]
fn errors_of_moving_with_a_limit() {
    check_errors(
        1,
        vec![
            (
                "the limit price is checked first",
                |state| with_params(state, |params| params.subtoken_enabled = false),
                "//Ferdie",
                swap_limit((1, 0), 0, 2_000_000_000, true),
                CallError::PriceLimitExceeded,
            ),
            (
                "destination price above the limit",
                |_| {},
                "//Ferdie",
                swap_limit((0, 1), UNIT, 900_000_000, true),
                CallError::PriceLimitExceeded,
            ),
            (
                "the limit is ignored within a subnet",
                |_| {},
                "//Ferdie",
                swap_limit((1, 1), 0, u64::MAX, false),
                CallError::SameNetuid,
            ),
            (
                "the whole amount cannot move to root within the limit",
                |_| {},
                "//Ferdie",
                swap_limit((1, 0), 1_000 * UNIT, 1_240_000_000, false),
                CallError::SlippageTooHigh,
            ),
            (
                "the whole amount cannot move to subnet 2 within the limit",
                second_subnet,
                "//Ferdie",
                swap_limit((1, 2), UNIT, u64::MAX, false),
                CallError::SlippageTooHigh,
            ),
        ],
    );
}

#[test]
fn errors_of_transferring() {
    let forbidden: fn(&mut Overlay<'_>) =
        |state| with_params(state, |params| params.transfers_enabled = false);
    check_errors(
        1,
        vec![
            ("to oneself", |_| {}, "//Ferdie", transfer("//Ferdie", (1, 1), UNIT), CallError::SameNetuid),
            (
                "the amount is checked before transfers_enabled",
                forbidden,
                "//Ferdie",
                transfer("//Eve", (1, 0), 1),
                CallError::AmountTooLow,
            ),
            (
                "the origin subnet forbids transfers",
                forbidden,
                "//Ferdie",
                transfer("//Eve", (1, 0), UNIT),
                CallError::TransferDisallowed,
            ),
            (
                "the destination subnet forbids transfers",
                forbidden,
                "//Ferdie",
                transfer("//Eve", (0, 1), UNIT),
                CallError::TransferDisallowed,
            ),
            (
                "transfers_enabled also applies within a subnet",
                forbidden,
                "//Ferdie",
                transfer("//Eve", (1, 1), 1),
                CallError::TransferDisallowed,
            ),
        ],
    );
}

#[test]
fn within_a_subnet_shares_change_hands_without_a_trade() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    with_params(&mut state, |params| params.transfers_enabled = false);
    let before = subnets::state_of(&state, 1);
    let events =
        call(&mut state, 1, "//Ferdie", &shift(("//val-b", "//val-c"), (1, 1), 2 * UNIT)).expect("works");
    let [
        Event::StakeRemoved { alpha_in, fee: Alpha::ZERO, .. },
        Event::StakeAdded { alpha_out, fee: Tao::ZERO, .. },
        Event::StakeMoved { tao, .. },
    ] = events[..]
    else {
        panic!("{events:?}")
    };
    // At a price of 1.25, the 2 alpha are worth 2.5 TAO.
    assert_eq!((alpha_in, alpha_out, tao), (Alpha::whole(2), Alpha::whole(2), Tao::new(2_500_000_000)));
    assert_eq!(stake(&state, 1, "//val-b", "//Ferdie"), Alpha::whole(4_998));
    assert_eq!(stake(&state, 1, "//val-c", "//Ferdie"), Alpha::whole(2));
    assert_eq!(subnets::state_of(&state, 1), before);
    // //Ferdie does not own //val-c, so it becomes a delegate.
    assert_eq!(stakes::take(&state, &account("//val-c")), Some(stakes::DEFAULT_TAKE));
    assert_eq!(violations(&state), []);
}

#[test]
fn the_largest_amount_transfers_the_whole_stake() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    call(&mut state, 1, "//Ferdie", &transfer("//nobody", (1, 1), u64::MAX)).expect("works");
    assert_eq!(stake(&state, 1, "//val-b", "//Ferdie"), Alpha::ZERO);
    assert_eq!(stake(&state, 1, "//val-b", "//nobody"), Alpha::whole(5_000));
    assert_eq!(stakes::staking_hotkeys(&state, &account("//nobody")), [account("//val-b")]);
    assert_eq!(violations(&state), []);
}

#[test]
fn a_move_between_subnets_pays_the_fee_of_the_sale_alone() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    second_subnet(&mut state);
    let balance = accounts::balance(&state, &account("//Ferdie"));
    let events = call(&mut state, 1, "//Ferdie", &swap((1, 2), 100 * UNIT)).expect("works");
    let [
        Event::StakeRemoved { tao_out, fee: sale_fee, netuid: 1, .. },
        Event::StakeAdded { tao_in, alpha_out, fee: Tao::ZERO, netuid: 2, .. },
        Event::StakeSwapped { tao, .. },
    ] = events[..]
    else {
        panic!("{events:?}")
    };
    assert!(sale_fee > Alpha::ZERO);
    assert_eq!((tao_in, tao), (tao_out, tao_out));
    assert_eq!(stake(&state, 2, "//val-b", "//Ferdie"), alpha_out);
    assert_eq!(accounts::balance(&state, &account("//Ferdie")), balance);
    assert_eq!(violations(&state), []);
}

#[test]
fn a_move_from_root_pays_the_fee_of_the_purchase() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    let events = call(&mut state, 1, "//Ferdie", &swap((ROOT, 1), 100 * UNIT)).expect("works");
    let [Event::StakeRemoved { fee: Alpha::ZERO, .. }, Event::StakeAdded { fee, .. }, _] = events[..] else {
        panic!("{events:?}")
    };
    assert!(fee > Tao::ZERO);
    assert_eq!(violations(&state), []);
}

#[test]
fn the_hotkey_of_a_stranger_becomes_a_delegate_by_a_move_across_subnets() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    assert_eq!(stakes::take(&state, &account("//m2")), None);
    let own = shift(("//val-b", "//m5"), (1, ROOT), UNIT);
    call(&mut state, 1, "//Ferdie", &transfer("//Eve", (1, 1), 10 * UNIT)).expect("works");
    call(&mut state, 1, "//Eve", &own).expect("works");
    assert_eq!(stakes::take(&state, &account("//m5")), None);
    call(&mut state, 1, "//Eve", &shift(("//val-b", "//m2"), (1, ROOT), UNIT)).expect("works");
    assert_eq!(stakes::take(&state, &account("//m2")), Some(stakes::DEFAULT_TAKE));
}

#[test]
fn an_amount_below_the_minimum_stake_stays_in_the_balance() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    // Only a part of the amount can be sold within the price limit. That part is worth less than the minimum stake.
    let max = |state: &Overlay<'_>, limit| {
        subnets::state_of(state, 1)
            .expect("subnet 1")
            .pool
            .max_sell(limit, crate::ledger::pools::pricing(state, 1))
            .expect("sells")
    };
    let limit = 1_249_999_500;
    assert!(max(&state, limit) > Alpha::ZERO && max(&state, limit) < Alpha::new(1_600_000));
    let before = accounts::balance(&state, &account("//Ferdie"));
    let events = call(&mut state, 1, "//Ferdie", &swap_limit((1, ROOT), UNIT, limit, true)).expect("works");
    let [Event::StakeRemoved { tao_out, .. }, Event::StakeSwapped { tao, .. }] = events[..] else {
        panic!("{events:?}")
    };
    assert_eq!(tao, tao_out);
    assert_eq!(accounts::balance(&state, &account("//Ferdie")), before.saturating_add(tao));
    assert_eq!(violations(&state), []);
}

#[test]
fn root_stake_that_moves_takes_its_watermark_along() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    subnets::update(&mut state, 1, |subnet| {
        subnet.alpha_out = subnet.alpha_out.saturating_add(Alpha::whole(30));
    });
    claims::credit(&mut state, 1, &account("//val-b"), Alpha::whole(30));
    baskets::settle(&mut state, &account("//val-b")).expect("a deposit");
    let owed = |state: &Overlay<'_>, who| baskets::owed(state, &account("//val-b"), &account(who));
    let before = owed(&state, "//Ferdie");
    assert!(before > 0);
    // New stake has no claim on earlier dividends, even after it moves.
    let stake = Call::AddStake { hotkey: account("//val-b"), netuid: ROOT, amount: Tao::whole(1_000) };
    call(&mut state, 1, "//Ferdie", &stake).expect("works");
    call(&mut state, 1, "//Ferdie", &transfer("//Eve", (ROOT, ROOT), 1_000 * UNIT)).expect("works");
    assert_eq!(owed(&state, "//Eve"), 0);
    // Each change of the watermark is rounded.
    assert!(owed(&state, "//Ferdie").abs_diff(before) <= 1);
    assert_eq!(violations(&state), []);
}

#[test]
fn under_425_root_stake_that_moves_has_no_claim_on_earlier_dividends() {
    let base = chain_of(425).state;
    let mut state = Overlay::new(&base);
    subnets::update(&mut state, 1, |subnet| {
        subnet.alpha_out = subnet.alpha_out.saturating_add(Alpha::whole(30));
    });
    claims::credit(&mut state, 1, &account("//val-b"), Alpha::whole(30));
    let owed = |state: &Overlay<'_>, who| claims::owed(state, 1, &account("//val-b"), &account(who));
    let before = owed(&state, "//Ferdie");
    assert!(before > Alpha::ZERO);
    // New stake has no claim on earlier dividends, even after it moves.
    let stake = Call::AddStake { hotkey: account("//val-b"), netuid: ROOT, amount: Tao::whole(1_000) };
    call(&mut state, 1, "//Ferdie", &stake).expect("works");
    call(&mut state, 1, "//Ferdie", &transfer("//Eve", (ROOT, ROOT), 1_000 * UNIT)).expect("works");
    assert_eq!((owed(&state, "//Ferdie"), owed(&state, "//Eve")), (before, Alpha::ZERO));
    assert_eq!(violations(&state), []);
}

/// //Ferdie locks 4,000 of its 5,000 alpha for //val-b.
fn locked(state: &mut Overlay<'_>) {
    let amount = Alpha::whole(4_000);
    let lock = Call::LockStake { hotkey: account("//val-b"), netuid: 1, amount };
    call(state, 1, "//Ferdie", &lock).expect("works");
}

#[test]
fn errors_of_moving_locked_stake() {
    let too_much = 1_001 * UNIT;
    check_errors(
        1,
        vec![
            ("across subnets", locked, "//Ferdie", swap((1, 0), too_much), CallError::StakeUnavailable),
            (
                "transfers_enabled is checked before the lock",
                |state| {
                    locked(state);
                    with_params(state, |params| params.transfers_enabled = false);
                },
                "//Ferdie",
                transfer("//Eve", (1, 0), too_much),
                CallError::TransferDisallowed,
            ),
            (
                "to a coldkey that rejects locked stake",
                locked,
                "//Ferdie",
                transfer("//Eve", (1, 1), too_much),
                CallError::AccountRejectsLockedAlpha,
            ),
        ],
    );
}

#[test]
fn unlocked_stake_moves_and_within_a_subnet_the_lock_can_follow() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    locked(&mut state);
    let mass = |state: &Overlay<'_>, who| locks::lock(state, 1, &account(who)).map(|(_, lock)| lock.mass);
    call(&mut state, 1, "//Ferdie", &swap((1, 0), 500 * UNIT)).expect("works");
    call(&mut state, 1, "//Ferdie", &transfer("//Eve", (1, 1), 500 * UNIT)).expect("works");
    assert_eq!((mass(&state, "//Ferdie"), mass(&state, "//Eve")), (Some(Alpha::whole(4_000)), None));
    // Even locked stake can move between hotkeys, as long as the coldkey and the subnet stay the same.
    let aside = shift(("//val-b", "//val-c"), (1, 1), 1_000 * UNIT);
    call(&mut state, 1, "//Ferdie", &aside).expect("works");
    call(&mut state, 1, "//Eve", &Call::SetRejectLockedAlpha { enabled: false }).expect("works");
    call(&mut state, 1, "//Ferdie", &transfer("//Eve", (1, 1), 1_000 * UNIT)).expect("works");
    let expected = (Some(Alpha::whole(3_000)), Some(Alpha::whole(1_000)));
    assert_eq!((mass(&state, "//Ferdie"), mass(&state, "//Eve")), expected);
    assert_eq!(violations(&state), []);
}

#[test]
fn a_dissolved_subnet_takes_nothing_and_its_successor_starts_empty() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    second_subnet(&mut state);
    call(&mut state, 1, "//Ferdie", &swap((1, 2), 10 * UNIT)).expect("works");
    call(&mut state, 2, "//Alice", &Call::DissolveNetwork { netuid: 2 }).expect("works");
    for gone in [swap((1, 2), UNIT), swap((2, 1), UNIT), transfer("//Eve", (2, 2), UNIT)] {
        assert_eq!(call(&mut state, 2, "//Ferdie", &gone), Err(CallError::SubnetNotExists));
    }
    let create = Call::RegisterNetwork { hotkey: account("//newer") };
    call(&mut state, 3, "//Dave", &create).expect("works");
    assert_eq!(call(&mut state, 3, "//Ferdie", &swap((2, 1), UNIT)), Err(CallError::SubtokenDisabled));
    call(&mut state, 3, "//Dave", &Call::StartCall { netuid: 2 }).expect("works");
    assert_eq!(
        call(&mut state, 3, "//Ferdie", &swap((2, 1), UNIT)),
        Err(CallError::NotEnoughStakeToWithdraw)
    );
    call(&mut state, 3, "//Ferdie", &swap((1, 2), 10 * UNIT)).expect("works");
    assert!(stake(&state, 2, "//val-b", "//Ferdie") > Alpha::ZERO);
    assert_eq!(violations(&state), []);
}

fn recycle(hotkey: &str, netuid: u16, amount: u64) -> Call {
    Call::RecycleAlpha { hotkey: account(hotkey), amount: Alpha::new(amount), netuid }
}

fn burn(hotkey: &str, netuid: u16, amount: u64) -> Call {
    Call::BurnAlpha { hotkey: account(hotkey), amount: Alpha::new(amount), netuid }
}

fn stake_and_burn(netuid: u16, amount: u64, limit: Option<u64>) -> Call {
    Call::AddStakeBurn { hotkey: account("//val-b"), netuid, amount: Tao::new(amount), limit }
}

fn alpha_out(state: &Overlay<'_>) -> Alpha {
    subnets::state_of(state, 1).expect("subnet 1").alpha_out
}

#[test]
fn errors_of_burning_and_recycling() {
    for one in [recycle, burn] {
        check_errors(
            1,
            vec![
                (
                    "root",
                    |_| {},
                    "//nobody",
                    one("//nobody", ROOT, 0),
                    CallError::CannotBurnOrRecycleOnRootSubnet,
                ),
                ("no such subnet", |_| {}, "//nobody", one("//nobody", 9, 0), CallError::SubnetNotExists),
                (
                    "not started",
                    |state| with_params(state, |params| params.subtoken_enabled = false),
                    "//nobody",
                    one("//nobody", 1, 0),
                    CallError::SubtokenDisabled,
                ),
                (
                    "no such hotkey",
                    |_| {},
                    "//nobody",
                    one("//nobody", 1, 0),
                    CallError::HotKeyAccountNotExists,
                ),
                (
                    "more than the subnet's alpha_out",
                    |state| subnets::update(state, 1, |subnet| subnet.alpha_out = Alpha::whole(4_999)),
                    "//Ferdie",
                    one("//val-b", 1, u64::MAX),
                    CallError::InsufficientLiquidity,
                ),
                (
                    "locked",
                    |state| {
                        let (hotkey, amount) = (account("//val-b"), Alpha::whole(4_000));
                        let lock = Call::LockStake { hotkey, netuid: 1, amount };
                        call(state, 1, "//Ferdie", &lock).expect("works");
                    },
                    "//Ferdie",
                    one("//val-b", 1, 1_001 * UNIT),
                    CallError::StakeUnavailable,
                ),
            ],
        );
    }
}

#[test]
fn errors_of_staking_to_burn() {
    check_errors(
        1,
        vec![
            (
                "on root, staking succeeds but burning fails",
                |_| {},
                "//Eve",
                stake_and_burn(ROOT, UNIT, None),
                CallError::CannotBurnOrRecycleOnRootSubnet,
            ),
            ("a zero amount", |_| {}, "//Eve", stake_and_burn(1, 0, None), CallError::AmountTooLow),
            (
                "too much",
                |_| {},
                "//Eve",
                stake_and_burn(1, u64::MAX, None),
                CallError::InsufficientLiquidity,
            ),
            (
                "only a part fits the limit",
                |_| {},
                "//Eve",
                stake_and_burn(1, 1_000 * UNIT, Some(1_260_000_000)),
                CallError::SlippageTooHigh,
            ),
        ],
    );
}

#[test]
fn recycled_alpha_can_be_emitted_again_and_burned_alpha_cannot() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    let stake = |state: &Overlay<'_>| stakes::stake(state, 1, &account("//val-b"), &account("//Ferdie"));
    let before = alpha_out(&state);
    let events = call(&mut state, 1, "//Ferdie", &burn("//val-b", 1, 10 * UNIT)).expect("works");
    assert_matches!(events[..], [Event::AlphaBurned { .. }]);
    assert_eq!((alpha_out(&state), stake(&state)), (before, Alpha::whole(4_990)));
    let events = call(&mut state, 1, "//Ferdie", &recycle("//val-b", 1, u64::MAX)).expect("works");
    let [Event::AlphaRecycled { amount, .. }] = events[..] else { panic!("{events:?}") };
    assert_eq!((amount, stake(&state)), (Alpha::whole(4_990), Alpha::ZERO));
    assert_eq!(alpha_out(&state), before.saturating_sub(amount));
    // Recycling succeeds even if the stake is empty.
    assert!(call(&mut state, 1, "//Ferdie", &recycle("//val-b", 1, u64::MAX)).is_ok());
    assert_eq!(violations(&state), []);
}

#[test]
fn add_stake_burn_burns_the_bought_alpha() {
    let base = dev_state();
    for limit in [None, Some(2_000_000_000)] {
        let mut state = Overlay::new(&base);
        let events = call(&mut state, 1, "//Eve", &stake_and_burn(1, 10 * UNIT, limit)).expect("works");
        let [
            Event::StakeAdded { alpha_out, .. },
            Event::AlphaBurned { amount: burned, .. },
            Event::AddStakeBurn { amount, alpha, .. },
        ] = events[..]
        else {
            panic!("{events:?}")
        };
        assert_eq!((amount, alpha), (Tao::whole(10), alpha_out));
        // All bought alpha is burned, except for at most one unit that is lost to rounding.
        assert!(alpha.units() - burned.units() <= 1);
        assert_eq!(violations(&state), []);
    }
}
