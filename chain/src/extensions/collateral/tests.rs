//! Collateral: how it is bought, what it forbids, how it is released, and how it follows keys.

use crate::{
    CallError::*,
    calls::tests::{properties::Bare, *},
    extensions::choices::tests::*,
    ledger::collateral::{self, Collateral},
    params::runtimes::Runtime,
};
use std::assert_matches;
use taonet_subnets::{
    fixed::{I96F32, U64F64},
    pool::{DEFAULT_BUY_LIMIT, Pool, Pricing},
};

const MINER: &str = "//Eve";
const HOTKEY: &str = "//new";

/// Four fifths of the price are locked, and the price stays at 10 TAO.
const TERMS: [(&str, &str); 4] = [
    ("collateral_lock_share", "52428"),
    ("initial_burn", "10000000000"),
    ("burn_half_life", "36100"),
    ("max_burn", "10000000000"),
];

fn register() -> Call {
    Call::BurnedRegister { netuid: 1, hotkey: account(HOTKEY) }
}

fn add(alpha: Alpha) -> Call {
    Call::AddCollateral { netuid: 1, hotkey: account(HOTKEY), alpha, limit: u64::MAX }
}

fn floor(min_locked: Alpha) -> Call {
    Call::SetMinCollateral { netuid: 1, hotkey: account(HOTKEY), min_locked }
}

fn entry(chain: &Bare) -> Option<Collateral> {
    collateral::of_hotkey(&chain.state, 1, &account(HOTKEY))
}

fn locked(chain: &Bare) -> Alpha {
    entry(chain).map_or(Alpha::ZERO, |entry| entry.locked)
}

fn stake(chain: &Bare) -> Alpha {
    stakes::stake(&chain.state, 1, &account(HOTKEY), &account(MINER))
}

fn balance(chain: &Bare) -> u64 {
    accounts::balance(&chain.state, &account(MINER)).units()
}

/// The miner has registered with collateral, as UID 8.
fn registered(values: &[(&str, &str)]) -> Bare {
    let mut chain = network(&[&TERMS, values].concat());
    chain.succeeds(MINER, register());
    chain
}

/// An epoch in which all validators weight the miner alone. Returns its incentive.
fn mine(chain: &mut Bare) -> u64 {
    chain.next_block();
    for validator in ["//val-a", "//val-b", "//val-c"] {
        chain.succeeds(validator, weights(&[(8, 1)]));
    }
    chain.next_epoch()[8]
}

/// The miner owns the hotkey. The pool has 1,000 TAO and 2,000 alpha, as in the public network's tests.
fn with_moving_price(price: I96F32) -> Bare {
    with_moving_price_under(Runtime::LATEST, price)
}

fn with_moving_price_under(runtime: &Runtime, price: I96F32) -> Bare {
    let mut genesis = genesis_under(runtime, &[]);
    (genesis.subnets[0].tao, genesis.subnets[0].alpha) = (Tao::whole(1_000), Alpha::whole(2_000));
    let mut chain = start(&genesis);
    chain.edit(|state| subnets::update(state, 1, |subnet| subnet.moving_price = price));
    chain.succeeds(MINER, Call::TryAssociateHotkey { hotkey: account(HOTKEY) });
    chain
}

#[test]
fn one_trade_pays_the_burn_and_the_collateral() {
    let mut chain = network(&TERMS);
    let (before, had) = (subnets::state_of(&chain.state, 1).expect("subnet 1"), balance(&chain));
    let trade = before.pool.quote_buy(before.burn, DEFAULT_BUY_LIMIT, Pricing::new(33)).expect("a trade");
    let author = accounts::balance(&chain.state, &account("//Bob"));
    let events = chain.succeeds(MINER, register());
    let (price, after) = (before.burn.units(), subnets::state_of(&chain.state, 1).expect("subnet 1"));
    let burned = after.totals.registrations_paid.units();
    assert!(burned.abs_diff(price / 5) <= 1 && had - balance(&chain) == price, "{burned} of {price}");
    let kept = Alpha::new(
        (u128::from(trade.paid_out.units()) * u128::from(price - burned) / u128::from(price)) as u64,
    );
    assert_eq!(
        (locked(&chain), stake(&chain), after.alpha_out),
        (kept, kept, before.alpha_out.saturating_add(kept))
    );
    assert_eq!(accounts::balance(&chain.state, &account("//Bob")), author.saturating_add(trade.fee));
    let event =
        Event::CollateralLocked { netuid: 1, hotkey: account(HOTKEY), locked: kept, total_locked: kept };
    assert!(events.contains(&event), "{events:?}");
}

#[test]
fn without_a_lock_share_nothing_is_locked() {
    let chain = registered(&[("collateral_lock_share", "0")]);
    assert_eq!((entry(&chain), stake(&chain)), (None, Alpha::ZERO));
}

#[test]
fn only_a_purchase_of_collateral_must_fill_within_five_percent() {
    let mut chain = network(&TERMS);
    chain.edit(|state| {
        subnets::update(state, 1, |subnet| subnet.pool = Pool::new(Tao::whole(400), Alpha::whole(400)));
    });
    chain.refuses(MINER, register(), SlippageTooHigh);
    chain.succeeds(OWNER, set("collateral_lock_share", "0"));
    chain.succeeds(MINER, register());
}

#[test]
fn the_owner_sets_the_terms_within_their_bounds() {
    let mut chain = network(&[]);
    chain.refuses(OWNER, set("collateral_lock_share", "62259"), CollateralLockShareTooHigh);
    chain.refuses(OWNER, set("collateral_drain_ratio", "0.0"), CollateralDrainRatioOutOfBounds);
    chain.refuses(OWNER, set("collateral_drain_ratio", "10.000000001"), CollateralDrainRatioOutOfBounds);
    chain.succeeds(OWNER, set("collateral_lock_share", "62258"));
    chain.succeeds(OWNER, set("collateral_drain_ratio", "10.0"));
}

#[test]
fn collateral_cannot_leave_but_other_stake_can() {
    let mut chain = registered(&[]);
    let (hotkey, other, netuid) = (account(HOTKEY), account("//m5"), 1);
    // Free stake with another hotkey does not stand in for the collateral.
    for (coldkey, hotkey) in [(MINER, hotkey), (MINER, other), ("//Two", hotkey)] {
        chain.succeeds(coldkey, Call::AddStake { hotkey, netuid, amount: Tao::whole(20) });
    }
    let free = stake(&chain).saturating_sub(locked(&chain));
    let (amount, min_received) = (free.saturating_add(Alpha::new(1)), Alpha::ZERO);
    let (origin_netuid, destination_netuid) = (netuid, netuid);
    for call in [
        Call::RemoveStake { hotkey, netuid, amount },
        Call::RemoveStakeFullLimit { hotkey, netuid, limit: None },
        Call::BurnAlpha { hotkey, netuid, amount },
        Call::RecycleAlpha { hotkey, netuid, amount },
        Call::SwapStake { hotkey, origin_netuid, destination_netuid: ROOT, amount },
        Call::MoveStake {
            origin_hotkey: hotkey,
            destination_hotkey: other,
            origin_netuid,
            destination_netuid,
            amount,
            min_received,
        },
        Call::TransferStake {
            destination_coldkey: other,
            hotkey,
            origin_netuid,
            destination_netuid,
            amount,
            min_received,
        },
    ] {
        chain.refuses(MINER, call, StakeUnavailable);
    }
    let all = locks::total_alpha(&chain.state, netuid, &account(MINER));
    assert_eq!(
        locks::available(&chain.state, netuid, &account(MINER), 1),
        all.saturating_sub(locked(&chain))
    );
    chain.succeeds(MINER, Call::UnstakeAll { hotkey, min_received: Tao::ZERO });
    chain.succeeds(MINER, Call::RemoveStake { hotkey, netuid, amount: free });
    chain.succeeds("//Two", Call::RemoveStakeFullLimit { hotkey, netuid, limit: None });
    assert!(stake(&chain).units().abs_diff(locked(&chain).units()) <= 1);
}

#[test]
fn collateral_pays_no_fee() {
    let mut chain = registered(&[]);
    let sale = Call::RemoveStake { hotkey: account(HOTKEY), netuid: 1, amount: Alpha::whole(1) };
    let body = body(&crate::testing::chain(), MINER, sale);
    let can_pay =
        |chain: &Bare| crate::fees::stake_that_can_pay(&chain.state, 1, &body, Tao::new(200_000)).is_some();
    assert!(!can_pay(&chain));
    chain.succeeds(MINER, Call::AddStake { hotkey: account(HOTKEY), netuid: 1, amount: Tao::whole(1) });
    assert!(can_pay(&chain));
}

#[test]
fn earnings_release_collateral_at_the_ratio_of_the_registration() {
    let mut chain = registered(&[("collateral_drain_ratio", "0.25")]);
    chain.succeeds(OWNER, set("collateral_drain_ratio", "10.0"));
    let (before, mined) = (locked(&chain).units(), mine(&mut chain));
    let entry_after = entry(&chain).expect("an entry");
    assert_eq!((entry_after.locked.units(), entry_after.earned.units()), (before - mined / 4, mined));
    assert!(mined > 0 && stake(&chain).units() == before + mined);
    (0..3).for_each(|_| assert!(mine(&mut chain) > 0));
    assert_eq!(entry(&chain), None);
}

#[test]
fn earnings_fill_the_floor_before_any_go_to_the_auto_stake_hotkey() {
    let mut chain = registered(&[]);
    let (least, other) = (locked(&chain).saturating_add(Alpha::whole(1)), account("//m5"));
    chain.succeeds(MINER, floor(least));
    chain.succeeds(MINER, Call::SetColdkeyAutoStakeHotkey { netuid: 1, hotkey: other });
    let rest = Alpha::new(mine(&mut chain)).saturating_sub(Alpha::whole(1));
    assert_eq!((locked(&chain), stake(&chain)), (least, least));
    assert_eq!(stakes::stake(&chain.state, 1, &other, &account(MINER)), rest);
    mine(&mut chain);
    assert_eq!(locked(&chain), least);
}

#[test]
fn of_a_dividend_only_the_take_fills_the_floor() {
    let mut chain = registered(&[]);
    let hotkey = account("//val-b");
    chain.succeeds("//Ferdie", Call::SetMinCollateral { netuid: 1, hotkey, min_locked: Alpha::MAX });
    mine(&mut chain);
    let Collateral { locked, earned, .. } =
        collateral::of_hotkey(&chain.state, 1, &hotkey).expect("an entry");
    let take = earned.units() * u64::from(stakes::DEFAULT_TAKE) / 65_535;
    assert!(take > 0 && locked.units().abs_diff(take) <= 2, "{locked} of {earned}");
}

#[test]
fn collateral_outlasts_the_uid_and_counts_at_the_next_registration() {
    let full = [("max_allowed_uids", "9"), ("immunity_period", "0"), ("min_non_immune_uids", "0")];
    let mut chain = registered(&full);
    let before = locked(&chain);
    chain.edit(|state| crate::ledger::registration::replace(state, 1, 8, &account("//newer"), 1));
    chain.edit(|state| subnets::update(state, 1, |subnet| subnet.moving_price = I96F32::from_int(2)));
    chain.succeeds(OWNER, set("collateral_drain_ratio", "3.0"));
    let had = balance(&chain);
    chain.succeeds(MINER, register());
    assert!((had - balance(&chain)).abs_diff(Tao::whole(2).units()) <= 1, "only the burn is paid");
    let after = entry(&chain).expect("an entry");
    assert_eq!((after.locked, after.drain_ratio), (before, U64F64::from_int(3)));
}

#[test]
fn a_purchase_below_the_moving_price_locks_all_that_it_buys() {
    let (mut chain, requested) = (with_moving_price(I96F32::ONE), Alpha::whole(100));
    let had = balance(&chain);
    chain.succeeds(MINER, add(requested));
    assert!(stake(&chain) > requested && locked(&chain) == stake(&chain));
    assert_eq!(had - balance(&chain), Tao::whole(100).units());
}

#[test]
fn under_495_a_purchase_below_the_moving_price_leaves_the_surplus_free() {
    let (mut chain, requested) =
        (with_moving_price_under(Runtime::up_to(495), I96F32::ONE), Alpha::whole(100));
    let had = balance(&chain);
    chain.succeeds(MINER, add(requested));
    assert!(stake(&chain) > requested && locked(&chain) == requested);
    assert_eq!(had - balance(&chain), Tao::whole(100).units());
}

#[test]
fn a_purchase_at_the_moving_price_locks_what_it_gets() {
    let (mut chain, requested) = (with_moving_price(I96F32::from_ratio(1, 2)), Alpha::new(100_000_000));
    chain.succeeds(MINER, add(requested));
    assert!(locked(&chain) > Alpha::ZERO && locked(&chain) < requested && locked(&chain) == stake(&chain));
}

#[test]
fn free_stake_is_locked_without_a_purchase() {
    let mut chain = with_moving_price(I96F32::ZERO);
    chain.succeeds(
        MINER,
        Call::AddStake { hotkey: account(HOTKEY), netuid: 1, amount: Tao::new(100_000_000) },
    );
    let (had, staked) = (balance(&chain), stake(&chain));
    chain.succeeds(MINER, add(Alpha::new(100_000_000)));
    assert_eq!((locked(&chain), stake(&chain), balance(&chain)), (Alpha::new(100_000_000), staked, had));
    chain.refuses(MINER, add(staked), InsufficientLiquidity);
}

#[test]
fn errors_of_the_miners_calls() {
    let mut chain = with_moving_price(I96F32::ONE);
    let (hotkey, alpha) = (account(HOTKEY), Alpha::whole(1));
    let on = |netuid, hotkey, limit| Call::AddCollateral { netuid, hotkey, alpha, limit };
    chain.refuses(MINER, on(ROOT, hotkey, u64::MAX), RegistrationNotPermittedOnRootSubnet);
    chain.refuses(MINER, on(9, hotkey, u64::MAX), SubnetNotExists);
    chain.refuses(MINER, on(1, account("//nobody"), u64::MAX), HotKeyAccountNotExists);
    chain.refuses("//Two", add(alpha), NonAssociatedColdKey);
    chain.refuses("//Two", floor(alpha), NonAssociatedColdKey);
    chain.refuses(MINER, add(Alpha::ZERO), AmountTooLow);
    chain.refuses(MINER, on(1, hotkey, 500_500_000), PriceLimitExceeded);
    chain.refuses(MINER, add(Alpha::new(balance(&chain))), NotEnoughBalanceToStake);
    for index in 0..32 {
        let hotkey = AccountId([index + 1; 32]);
        chain.succeeds(MINER, Call::TryAssociateHotkey { hotkey });
        chain.succeeds(MINER, Call::SetMinCollateral { netuid: 1, hotkey, min_locked: alpha });
    }
    chain.refuses(MINER, floor(alpha), ColdkeyCollateralPositionsFull);
    chain.refuses(MINER, add(alpha), ColdkeyCollateralPositionsFull);
    chain.succeeds(
        MINER,
        Call::SetMinCollateral { netuid: 1, hotkey: AccountId([1; 32]), min_locked: Alpha::ZERO },
    );
    chain.succeeds(MINER, add(alpha));
}

#[test]
fn collateral_follows_swapped_keys_and_ends_with_its_subnet() {
    for netuid in [None, Some(1)] {
        let mut chain = registered(&[]);
        let (before, hotkey, new_hotkey) = (entry(&chain), account(HOTKEY), account("//newer"));
        let swap = |keep_stake| Call::SwapHotkeyV2 { hotkey, new_hotkey, netuid, keep_stake };
        chain.refuses(MINER, swap(true), KeepStakeBlockedByCollateral);
        chain.succeeds(MINER, swap(false));
        let (old_coldkey, new_coldkey) = (account(MINER), account("//fresh"));
        chain.succeeds("//Alice", Call::SwapColdkey { old_coldkey, new_coldkey });
        assert_eq!(
            collateral::of_subnet(&chain.state, 1),
            [(new_coldkey, new_hotkey, before.expect("an entry"))]
        );
        chain.succeeds("//Alice", Call::DissolveNetwork { netuid: 1 });
        assert_eq!(collateral::of_subnet(&chain.state, 1), []);
    }
}

#[test]
fn a_guard_counts_collateral_as_spent() {
    let mut chain = with_moving_price(I96F32::ONE);
    chain.succeeds(MINER, Call::AddStake { hotkey: account(HOTKEY), netuid: 1, amount: Tao::whole(50) });
    chain.succeeds(MINER, Call::SetGuard { daily: Some(Tao::whole(1)), rescuer: None });
    chain.refuses(MINER, add(Alpha::whole(50)), GuardLimitExceeded);
}

#[test]
fn collateral_without_its_stake_is_a_violation() {
    let mut chain = registered(&[]);
    let all = stake(&chain);
    chain.edit(|state| stakes::decrease(state, 1, &account(HOTKEY), &account(MINER), all));
    assert_matches!(violations(&chain.state)[..], [crate::Violation::Collateral { .. }]);
}

#[test]
fn alpha_is_either_locked_or_collateral_and_all_that_is_bought_is_collateral() {
    let mut chain = start(&genesis(&[]));
    chain.edit(|state| subnets::update(state, 1, |subnet| subnet.moving_price = I96F32::from_int(10)));
    chain.succeeds(MINER, Call::TryAssociateHotkey { hotkey: account(HOTKEY) });
    let lock = |amount| Call::LockStake { hotkey: account(HOTKEY), netuid: 1, amount };

    // The moving price is above the pool's, so the purchase brings more than was asked for.
    chain.succeeds(MINER, add(Alpha::whole(1)));
    let bought = stake(&chain);
    assert!(bought > Alpha::whole(1));
    assert_eq!(locked(&chain), bought);
    chain.refuses(MINER, lock(Alpha::new(100)), CallError::InsufficientStakeForLock);

    chain.succeeds(MINER, Call::AddStake { hotkey: account(HOTKEY), netuid: 1, amount: Tao::whole(5) });
    let free = stake(&chain).saturating_sub(bought);
    chain.succeeds(MINER, lock(free));
    chain.succeeds(MINER, add(Alpha::whole(1)));
    assert_eq!(stake(&chain).saturating_sub(locked(&chain)), free);
}
