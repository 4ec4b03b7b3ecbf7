//! Staking and unstaking, and small nominations.

use super::*;
use crate::{ledger::baskets, testing::chain_of};
use std::assert_matches;

const TAO: u64 = 1_000_000_000;

fn add(hotkey: &str, netuid: u16, amount: u64) -> Call {
    Call::AddStake { hotkey: account(hotkey), netuid, amount: Tao::new(amount) }
}

fn add_limit(netuid: u16, amount: u64, limit: u64, allow_partial: bool) -> Call {
    Call::AddStakeLimit { hotkey: account("//val-b"), netuid, amount: Tao::new(amount), limit, allow_partial }
}

fn remove(hotkey: &str, netuid: u16, amount: u64) -> Call {
    Call::RemoveStake { hotkey: account(hotkey), netuid, amount: Alpha::new(amount) }
}

fn remove_limit(amount: u64, limit: u64, allow_partial: bool) -> Call {
    let hotkey = account("//val-b");
    Call::RemoveStakeLimit { hotkey, netuid: 1, amount: Alpha::new(amount), limit, allow_partial }
}

#[test]
fn errors_of_staking() {
    check_errors(
        1,
        vec![
            (
                "above 1,000 times the reserve",
                |_| {},
                "//Eve",
                add("//val-b", 1, u64::MAX),
                CallError::InsufficientLiquidity,
            ),
            ("no such subnet", |_| {}, "//Eve", add("//val-b", 9, 0), CallError::SubnetNotExists),
            (
                "not started",
                |state| with_params(state, |params| params.subtoken_enabled = false),
                "//Eve",
                add("//val-b", 1, 0),
                CallError::SubtokenDisabled,
            ),
            ("a zero amount", |_| {}, "//nobody", add("//nobody", 1, 0), CallError::AmountTooLow),
            (
                "below the minimum stake plus the fee",
                |_| {},
                "//nobody",
                add("//nobody", 1, 2_000_000),
                CallError::AmountTooLow,
            ),
            (
                "below the minimum stake on root",
                |_| {},
                "//nobody",
                add("//nobody", ROOT, 1_999_999),
                CallError::AmountTooLow,
            ),
            ("no money", |_| {}, "//nobody", add("//nobody", 1, TAO), CallError::NotEnoughBalanceToStake),
            ("no such hotkey", |_| {}, "//Eve", add("//nobody", 1, TAO), CallError::HotKeyAccountNotExists),
            (
                "the pool's reserve is too small",
                |state| subnets::update(state, 1, |subnet| subnet.pool.alpha = Alpha::new(999_999)),
                "//Eve",
                add("//val-b", 1, TAO),
                CallError::InsufficientLiquidity,
            ),
        ],
    );
}

#[test]
fn errors_of_staking_with_a_limit() {
    check_errors(
        1,
        vec![
            (
                "the price is already past the limit",
                |_| {},
                "//Eve",
                add_limit(1, 0, 1, true),
                CallError::PriceLimitExceeded,
            ),
            (
                "the whole amount cannot trade within the limit",
                |_| {},
                "//Eve",
                add_limit(1, 1_000 * TAO, 1_260_000_000, false),
                CallError::SlippageTooHigh,
            ),
            (
                "the limit is below root's price of 1",
                |_| {},
                "//Eve",
                add_limit(ROOT, TAO, TAO - 1, false),
                CallError::SlippageTooHigh,
            ),
        ],
    );
}

#[test]
fn errors_of_unstaking() {
    check_errors(
        1,
        vec![
            (
                "not started",
                |state| with_params(state, |params| params.subtoken_enabled = false),
                "//Ferdie",
                remove("//val-b", 1, TAO),
                CallError::SubtokenDisabled,
            ),
            ("no such subnet", |_| {}, "//Ferdie", remove_limit_on(9, TAO), CallError::SubnetNotExists),
            ("a zero amount", |_| {}, "//Ferdie", remove("//val-b", 1, 0), CallError::AmountTooLow),
            ("no stake at all", |_| {}, "//Eve", remove("//val-b", 1, TAO), CallError::AmountTooLow),
            (
                "more than the stake",
                |_| {},
                "//Ferdie",
                remove_limit(5_001 * TAO, 1_000, true),
                CallError::NotEnoughStakeToWithdraw,
            ),
            (
                "the pool's reserve is too small",
                |state| subnets::update(state, 1, |subnet| subnet.pool.tao = Tao::new(999_999)),
                "//Ferdie",
                remove("//val-b", 1, TAO),
                CallError::InsufficientLiquidity,
            ),
            (
                "worth too little",
                |_| {},
                "//Ferdie",
                remove("//val-b", 1, 1_000_000),
                CallError::AmountTooLow,
            ),
            (
                "the whole amount cannot trade within the limit",
                |_| {},
                "//Ferdie",
                remove_limit(1_000 * TAO, 1_240_000_000, false),
                CallError::SlippageTooHigh,
            ),
            (
                "the price is already past the limit",
                |_| {},
                "//Ferdie",
                remove_limit(TAO, 2_000_000_000, true),
                CallError::PriceLimitExceeded,
            ),
        ],
    );
}

fn remove_limit_on(netuid: u16, amount: u64) -> Call {
    let hotkey = account("//val-b");
    let amount = Alpha::new(amount);
    Call::RemoveStakeLimit { hotkey, netuid, amount, limit: 1_000, allow_partial: true }
}

#[test]
fn staking_and_unstaking_returns_all_but_the_fees() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    let eve = account("//Eve");
    let before = accounts::balance(&state, &eve);
    let author = accounts::balance(&state, &account("//Bob"));
    let events = call(&mut state, 1, "//Eve", &add("//val-b", 1, 100 * TAO)).expect("works");
    let [Event::StakeAdded { tao_in, alpha_out, fee, netuid: 1, .. }] = events[..] else {
        panic!("{events:?}")
    };
    assert_eq!(tao_in, Tao::whole(100));
    assert_eq!(stakes::stake(&state, 1, &account("//val-b"), &eve), alpha_out);
    assert_eq!(accounts::balance(&state, &account("//Bob")), author.saturating_add(fee));
    assert_eq!(violations(&state), []);

    let events = call(&mut state, 2, "//Eve", &remove("//val-b", 1, u64::MAX / 10_000_000)).expect("works");
    let [Event::StakeRemoved { tao_out, alpha_in, fee, .. }] = events[..] else { panic!("{events:?}") };
    assert_eq!(alpha_in.saturating_add(fee), alpha_out);
    assert_eq!(stakes::stake(&state, 1, &account("//val-b"), &eve), Alpha::ZERO);
    let lost = before.saturating_sub(accounts::balance(&state, &eve));
    assert_eq!(lost, Tao::whole(100).saturating_sub(tao_out));
    // The loss consists of two fees of 0.05 % each, plus rounding.
    assert!(lost > Tao::ZERO && lost < Tao::new(101_000_000), "{lost}");
    assert_eq!(violations(&state), []);
}

#[test]
fn a_limit_order_is_filled_up_to_its_limit() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    call(&mut state, 1, "//Eve", &add_limit(1, 1_000 * TAO, 1_260_000_000, true)).expect("works");
    let price = subnets::state_of(&state, 1).expect("subnet 1").pool.price();
    let limit = 126 * (1u128 << 64) / 100;
    assert!(price.to_bits().abs_diff(limit) < 1 << 40, "{price:?}");
    // //Eve staked to a hotkey that she does not own, so that hotkey became a delegate with the default take.
    assert_eq!(stakes::take(&state, &account("//val-b")), Some(11_796));
    call(&mut state, 2, "//Eve", &remove_limit(10 * TAO, 1_255_000_000, true)).expect("works");
    assert_eq!(violations(&state), []);
}

#[test]
fn root_stake_is_one_to_one_and_keeps_shares_of_the_basket() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    let (hotkey, one) = (account("//val-c"), account("//One"));
    subnets::update(&mut state, 1, |subnet| {
        subnet.alpha_out = subnet.alpha_out.saturating_add(Alpha::whole(30));
    });
    claims::credit(&mut state, 1, &hotkey, Alpha::whole(30));
    baskets::settle(&mut state, &hotkey).expect("a deposit");
    // A first deposit gets a share for each RAO that it would sell for, at a price of about 1.25.
    let owed = baskets::owed(&state, &hotkey, &one);
    assert!(owed > 37 * TAO);
    call(&mut state, 1, "//Eve", &add("//val-c", ROOT, 10_000 * TAO)).expect("works");
    call(&mut state, 1, "//One", &add("//val-c", ROOT, 1_000 * TAO)).expect("works");
    assert_eq!(baskets::owed(&state, &hotkey, &account("//Eve")), 0);
    call(&mut state, 1, "//One", &remove("//val-c", ROOT, 1_000 * TAO)).expect("works");
    // Each change of the watermark is rounded.
    assert!(baskets::owed(&state, &hotkey, &one).abs_diff(owed) <= 1);
    assert_eq!(stakes::stake(&state, ROOT, &hotkey, &account("//Eve")), Alpha::whole(10_000));
    assert_eq!(violations(&state), []);
}

#[test]
fn under_425_root_stake_keeps_claims() {
    let base = chain_of(425).state;
    let mut state = Overlay::new(&base);
    let (hotkey, one) = (account("//val-c"), account("//One"));
    subnets::update(&mut state, 1, |subnet| {
        subnet.alpha_out = subnet.alpha_out.saturating_add(Alpha::whole(30));
    });
    claims::credit(&mut state, 1, &hotkey, Alpha::whole(30));
    let owed = claims::owed(&state, 1, &hotkey, &one);
    assert!(owed > Alpha::whole(29));
    call(&mut state, 1, "//Eve", &add("//val-c", ROOT, 10_000 * TAO)).expect("works");
    call(&mut state, 1, "//One", &add("//val-c", ROOT, 1_000 * TAO)).expect("works");
    assert_eq!(claims::owed(&state, 1, &hotkey, &account("//Eve")), Alpha::ZERO);
    call(&mut state, 1, "//One", &remove("//val-c", ROOT, 1_000 * TAO)).expect("works");
    assert_eq!(claims::owed(&state, 1, &hotkey, &one), owed);
    assert_eq!(stakes::stake(&state, ROOT, &hotkey, &account("//Eve")), Alpha::whole(10_000));
    assert_eq!(violations(&state), []);
}

#[test]
fn a_small_nomination_is_paid_out_whole() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    // A nomination must be worth 100 * 0.002 TAO.
    with_network(&mut state, |network| network.nominator_min_required_stake = 100_000_000);
    call(&mut state, 1, "//Eve", &add("//val-b", 1, TAO)).expect("works");
    let stake = stakes::stake(&state, 1, &account("//val-b"), &account("//Eve"));
    let most = stake.units() - 100_000_000;
    let events = call(&mut state, 1, "//Eve", &remove("//val-b", 1, most)).expect("works");
    assert_eq!(events.len(), 2);
    assert_eq!(stakes::stake(&state, 1, &account("//val-b"), &account("//Eve")), Alpha::ZERO);
    // The minimum does not apply to the hotkey's owner.
    let own = stakes::stake(&state, 1, &account("//val-b"), &account("//Ferdie"));
    let events =
        call(&mut state, 1, "//Ferdie", &remove("//val-b", 1, own.units() - 100_000_000)).expect("works");
    assert_eq!(events.len(), 1);
}

#[test]
fn without_an_author_the_fee_of_a_buy_is_burned() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    let nobody = crate::BlockContext { author: None, ..block(1) };
    crate::dispatch(&mut state, &nobody, &account("//Eve"), &add("//val-b", 1, 100 * TAO)).expect("works");
    assert!(accounts::balance(&state, &accounts::BURN_ACCOUNT) > Tao::ZERO);
    assert_eq!(violations(&state), []);
}

#[test]
fn a_fee_too_small_for_a_new_author_fails_the_call() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    let stranger = crate::BlockContext { author: Some(account("//nobody")), ..block(1) };
    // The fee must be below the existential deposit of 500 RAO. At the default fee rate even the minimum stake pays
    // more, so the test lowers the rate.
    with_params(&mut state, |params| params.fee_rate = 1);
    let result = crate::dispatch(&mut state, &stranger, &account("//Eve"), &add("//val-b", 1, 3_000_000));
    assert_eq!(result, Err(CallError::BelowMinimum));
}

fn all(hotkey: &str) -> Call {
    Call::UnstakeAll { hotkey: account(hotkey), min_received: Tao::ZERO }
}

fn all_alpha(hotkey: &str) -> Call {
    Call::UnstakeAllAlpha { hotkey: account(hotkey), min_received: Tao::ZERO }
}

fn full(netuid: u16, limit: Option<u64>) -> Call {
    Call::RemoveStakeFullLimit { hotkey: account("//val-b"), netuid, limit }
}

fn stake(state: &Overlay<'_>, netuid: u16, coldkey: &str) -> Alpha {
    stakes::stake(state, netuid, &account("//val-b"), &account(coldkey))
}

#[test]
fn errors() {
    check_errors(
        1,
        vec![
            ("no such hotkey", |_| {}, "//Eve", all("//nobody"), CallError::HotKeyAccountNotExists),
            ("no such hotkey", |_| {}, "//Eve", all_alpha("//nobody"), CallError::HotKeyAccountNotExists),
            ("nothing to restake", |_| {}, "//Eve", all_alpha("//val-b"), CallError::AmountTooLow),
            (
                "no stake can be sold",
                |state| with_params(state, |params| params.subtoken_enabled = false),
                "//Ferdie",
                all_alpha("//val-b"),
                CallError::AmountTooLow,
            ),
            ("no stake to remove", |_| {}, "//Eve", full(1, None), CallError::AmountTooLow),
            ("no such subnet", |_| {}, "//Ferdie", full(9, None), CallError::SubnetNotExists),
            ("no such subnet", |_| {}, "//Ferdie", full(9, Some(0)), CallError::SubnetNotExists),
            (
                "only a part can be sold",
                |_| {},
                "//Ferdie",
                full(1, Some(1_240_000_000)),
                CallError::SlippageTooHigh,
            ),
        ],
    );
}

#[test]
fn unstaking_by_an_unknown_coldkey_has_no_effect() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    assert_eq!(call(&mut state, 1, "//Eve", &all("//val-b")), Ok(Vec::new()));
    assert!(state.into_changes().is_empty());
}

#[test]
fn unstaking_everything_starts_with_root() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    let before = accounts::balance(&state, &account("//Ferdie"));
    let events = call(&mut state, 1, "//Ferdie", &all("//val-b")).expect("works");
    let [
        Event::StakeRemoved { netuid: ROOT, tao_out: root, .. },
        Event::StakeRemoved { netuid: 1, tao_out, .. },
    ] = events[..]
    else {
        panic!("{events:?}")
    };
    assert_eq!(root, Tao::whole(30_000));
    assert_eq!((stake(&state, ROOT, "//Ferdie"), stake(&state, 1, "//Ferdie")), (Alpha::ZERO, Alpha::ZERO));
    let after = accounts::balance(&state, &account("//Ferdie"));
    assert_eq!(after, before.saturating_add(root).saturating_add(tao_out));
    assert_eq!(violations(&state), []);
}

#[test]
fn a_subnet_that_refuses_unstaking_is_skipped() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    subnets::update(&mut state, 1, |subnet| subnet.pool.tao = Tao::new(999_999));
    let events = call(&mut state, 1, "//Ferdie", &all("//val-b")).expect("works");
    assert_matches!(events[..], [Event::StakeRemoved { netuid: ROOT, .. }], "{events:?}");
    assert_eq!(stake(&state, 1, "//Ferdie"), Alpha::whole(5_000));
}

#[test]
fn all_alpha_becomes_root_stake() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    let events = call(&mut state, 1, "//Ferdie", &all_alpha("//val-b")).expect("works");
    let [
        Event::StakeRemoved { netuid: 1, tao_out, .. },
        Event::StakeAdded { netuid: ROOT, tao_in, alpha_out, .. },
    ] = events[..]
    else {
        panic!("{events:?}")
    };
    assert_eq!((tao_in, alpha_out.units()), (tao_out, tao_out.units()));
    assert_eq!(stake(&state, ROOT, "//Ferdie"), Alpha::whole(30_000).saturating_add(alpha_out));
    assert_eq!(violations(&state), []);
}

#[test]
fn a_whole_stake_is_removed_with_and_without_a_limit() {
    let base = dev_state();
    for limit in [None, Some(1_000)] {
        let mut state = Overlay::new(&base);
        call(&mut state, 1, "//Ferdie", &full(1, limit)).expect("works");
        assert_eq!(stake(&state, 1, "//Ferdie"), Alpha::ZERO);
        assert_eq!(violations(&state), []);
    }
}

/// The call that sets the minimum nomination to `millionths / 1_000_000 * 0.002` TAO.
fn minimum(millionths: i128) -> Call {
    let param = Param::by_name("nominator_min_required_stake").expect("a parameter").id;
    Call::SetParam { netuid: None, param, value: millionths }
}

#[test]
fn a_higher_minimum_pays_out_small_nominations_at_once() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    let add = Call::AddStake { hotkey: account("//val-b"), netuid: ROOT, amount: Tao::new(100_000_000) };
    call(&mut state, 1, "//Eve", &add).expect("works");
    // The minimum is now exactly 0.1 TAO, so the nomination of //Eve stays. Larger nominations and owners' stakes are
    // not affected either.
    let events = call(&mut state, 1, "//Alice", &minimum(50_000_000)).expect("works");
    assert_eq!((events.len(), stake(&state, ROOT, "//Eve")), (1, Alpha::new(100_000_000)));
    // Like subtensor, the call compares the new factor with the old minimum in RAO, so the factor must double.
    let events = call(&mut state, 1, "//Alice", &minimum(100_000_001)).expect("works");
    assert_matches!(
        events[..],
        [Event::ParamSet { .. }, Event::StakeRemoved { netuid: ROOT, .. }],
        "{events:?}"
    );
    assert_eq!(stake(&state, ROOT, "//Eve"), Alpha::ZERO);
    assert_eq!(stake(&state, 1, "//Two"), Alpha::whole(1_000));
    // Lowering the minimum does not unstake any nomination.
    call(&mut state, 1, "//Eve", &add).expect("works");
    let events = call(&mut state, 1, "//Alice", &minimum(100_000_000)).expect("works");
    assert_eq!((events.len(), stake(&state, ROOT, "//Eve")), (1, Alpha::new(100_000_000)));
    assert_eq!(violations(&state), []);
}

#[test]
fn small_nominations_are_paid_out_in_the_order_of_subtensors_storage() {
    let paid = paid_out_nominations(&dev_state());
    assert!(paid.is_sorted_by_key(|(hotkey, netuid)| (hotkey.storage_order(), *netuid)), "{paid:?}");
}

#[test]
fn under_495_small_nominations_are_paid_out_in_the_order_of_their_hotkeys() {
    let paid = paid_out_nominations(&chain_of(495).state);
    assert!(paid.is_sorted(), "{paid:?}");
}

/// Makes four small nominations and raises the minimum. Returns their hotkeys and netuids in the order of the payments.
fn paid_out_nominations(base: &MemoryState) -> Vec<(AccountId, u16)> {
    let mut state = Overlay::new(base);
    let places = [("//val-a", 1), ("//val-a", ROOT), ("//val-c", 1), ("//val-c", ROOT)];
    for (hotkey, netuid) in places {
        let add = Call::AddStake { hotkey: account(hotkey), netuid, amount: Tao::new(100_000_000) };
        call(&mut state, 1, "//Eve", &add).expect("works");
    }
    // The minimum becomes 0.5 TAO.
    let events = call(&mut state, 1, "//Alice", &minimum(250_000_000)).expect("works");
    let paid: Vec<_> = events
        .iter()
        .filter_map(|event| match event {
            Event::StakeRemoved { hotkey, netuid, .. } => Some((*hotkey, *netuid)),
            _ => None,
        })
        .collect();
    let expected = places.map(|(hotkey, netuid)| (account(hotkey), netuid));
    assert!(paid.len() == 4 && expected.iter().all(|place| paid.contains(place)), "{paid:?}");
    paid
}

#[test]
fn a_small_nomination_that_cannot_be_paid_stays() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    subnets::update(&mut state, 1, |subnet| subnet.pool.tao = Tao::new(999_999));
    let events = call(&mut state, 1, "//Alice", &minimum(1_000_000)).expect("works");
    assert_eq!(events.len(), 1);
    assert_eq!(stake(&state, 1, "//Two"), Alpha::whole(1_000));
    assert_eq!(violations(&state), []);
}

#[test]
fn under_495_a_small_nomination_that_cannot_be_paid_is_gone() {
    let base = chain_of(495).state;
    let mut state = Overlay::new(&base);
    subnets::update(&mut state, 1, |subnet| subnet.pool.tao = Tao::new(999_999));
    let events = call(&mut state, 1, "//Alice", &minimum(1_000_000)).expect("works");
    assert_eq!(events.len(), 1);
    assert_eq!(stake(&state, 1, "//Two"), Alpha::ZERO);
    assert_eq!(violations(&state), []);
}

#[test]
fn under_495_a_small_nomination_that_is_paid_out_takes_its_lock_along() {
    let base = chain_of(495).state;
    let mut state = Overlay::new(&base);
    let lock = Call::LockStake { hotkey: account("//val-b"), netuid: 1, amount: Alpha::whole(900) };
    call(&mut state, 1, "//Two", &lock).expect("works");
    // 1,000 alpha are worth 1,250 TAO.
    call(&mut state, 1, "//Alice", &minimum(i128::from(1_251 * 500_000_000u64))).expect("works");
    assert_eq!(stake(&state, 1, "//Two"), Alpha::ZERO);
    assert_eq!(locks::lock(&state, 1, &account("//Two")), None);
    assert_eq!(violations(&state), []);
}

#[test]
fn a_small_nomination_stays_while_it_is_locked() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    let (hotkey, eve) = (account("//val-b"), account("//Eve"));
    with_network(&mut state, |network| network.nominator_min_required_stake = 100_000_000);
    call(&mut state, 1, "//Eve", &add("//val-b", 1, TAO)).expect("works");
    call(&mut state, 1, "//Eve", &Call::LockStake { hotkey, netuid: 1, amount: Alpha::new(1_000) })
        .expect("works");

    let most = stakes::stake(&state, 1, &hotkey, &eve).units() - 100_000_000;
    assert_eq!(call(&mut state, 1, "//Eve", &remove("//val-b", 1, most)).map(|events| events.len()), Ok(1));
    // Nor does a higher minimum sell it.
    call(&mut state, 1, "//Alice", &minimum(250_000_000)).expect("works");
    assert!(!stakes::stake(&state, 1, &hotkey, &eve).is_zero());
    assert_eq!(violations(&state), []);
}
