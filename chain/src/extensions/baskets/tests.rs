//! Tests of baskets: how dividends enter them, claims, bought shares, key swaps and dissolution.

use crate::{
    calls::tests::{draw::Rng, properties::Bare, *},
    genesis::GenesisSubnet,
    ledger::{
        baskets::{self, ESCROW},
        burned,
        subnets::Dissolution,
    },
    params::runtimes::Runtime,
};
use std::assert_matches;
use taonet_subnets::pool::DEFAULT_SELL_LIMIT;

/// The genesis of a dev network with two equal subnets.
pub(crate) fn two_subnets() -> Genesis {
    let mut genesis = Genesis::dev(DevOptions { tempo: 5, ..DevOptions::default() });
    genesis.subnets.push(GenesisSubnet { netuid: 2, ..genesis.subnets[0].clone() });
    genesis
}

impl Bare {
    /// A network with two subnets before its first block. `//Ferdie` has 30,000 TAO on root with `//val-b`.
    pub(crate) fn with_two_subnets() -> Bare {
        Bare::of(&two_subnets())
    }

    /// The same network under runtime 495.
    fn of_495() -> Bare {
        Bare::of(&two_subnets().with_runtime(Runtime::up_to(495)))
    }

    fn of(genesis: &Genesis) -> Bare {
        Bare { state: MemoryChain::new(genesis).expect("the genesis builds").state, block: block(0) }
    }

    pub(crate) fn change<T>(&mut self, change: impl FnOnce(&mut Overlay<'_>) -> T) -> T {
        let mut state = Overlay::new(&self.state);
        let result = change(&mut state);
        let changes = state.into_changes();
        self.state.apply(&changes);
        result
    }

    /// Makes a call that must succeed and keep the invariants.
    pub(crate) fn must(&mut self, signer: &str, call: Call) -> Vec<Event> {
        let events = self.call(signer, &call).unwrap_or_else(|error| panic!("{call:?}: {error}"));
        assert_eq!(violations(&self.state), [], "after {call:?}");
        events
    }

    /// Gives a hotkey a root dividend, as an epoch would.
    fn earn(&mut self, hotkey: &str, netuid: u16, amount: Alpha) {
        self.change(|state| {
            subnets::update(state, netuid, |subnet| {
                subnet.alpha_out = subnet.alpha_out.saturating_add(amount);
            });
            baskets::credit(state, netuid, &account(hotkey), amount);
        });
    }

    /// Gives `//val-b` a root dividend, and settles it.
    fn deposit(&mut self, netuid: u16, amount: Alpha) -> Option<Event> {
        self.earn("//val-b", netuid, amount);
        self.change(|state| baskets::settle(state, &val()))
    }

    fn owed(&self, coldkey: &str) -> u64 {
        baskets::owed(&self.state, &val(), &account(coldkey))
    }

    fn on_root(&self, coldkey: &str) -> u64 {
        stakes::root_stake_of(&self.state, &val(), &account(coldkey)).units()
    }

    fn held(&self, hotkey: &AccountId) -> Vec<(u16, u64)> {
        baskets::holdings(&self.state, hotkey).iter().map(|one| (one.netuid, one.alpha.units())).collect()
    }

    fn value(&self) -> u64 {
        baskets::value(&baskets::holdings(&self.state, &val())).units()
    }

    pub(crate) fn subnet(&self, netuid: u16) -> subnets::SubnetState {
        subnets::state_of(&self.state, netuid).expect("the subnet exists")
    }
}

const TAO: u64 = 1_000_000_000;

fn val() -> AccountId {
    account("//val-b")
}

fn stake(whole: u64) -> Call {
    Call::AddStake { hotkey: val(), netuid: ROOT, amount: Tao::whole(whole) }
}

fn unstake() -> Call {
    Call::RemoveStakeFullLimit { hotkey: val(), netuid: ROOT, limit: None }
}

fn claim() -> Call {
    Call::ClaimRootWithHotkey { hotkey: val() }
}

fn buy(amount: u64) -> Call {
    Call::StakeIntoBasket { hotkey: val(), amount: Tao::new(amount) }
}

/// The TAO of the event `RootClaimed`.
fn claimed(events: &[Event]) -> u64 {
    let Some(Event::RootClaimed { tao, .. }) = events.last() else { panic!("{events:?}") };
    tao.units()
}

#[track_caller]
fn close(found: u64, expected: u64, tolerance: u64) {
    assert!(found.abs_diff(expected) <= tolerance, "{found} is not {expected} ± {tolerance}");
}

/// `//Ferdie` has three quarters of the root stake and `//Eve` one quarter. The basket holds 1,000 alpha of subnet 1,
/// whose pool has 5,000 TAO and 4,000 alpha. So it is worth 5,000 * 1,000 / 5,000 = 1,000 TAO.
fn filled() -> Bare {
    fill(Bare::with_two_subnets())
}

fn fill(mut net: Bare) -> Bare {
    net.must("//Eve", stake(10_000));
    net.deposit(1, Alpha::whole(1_000));
    net
}

#[test]
fn the_escrow_has_the_public_networks_address() {
    assert_eq!(&ESCROW.0[..20], [&b"modl"[..], b"subtensr", b"beta/esc"].concat());
    assert_eq!(ESCROW.0[20..], [0; 12]);
}

#[test]
fn a_dividend_is_held_and_divided_by_root_stake() {
    let net = filled();
    assert_eq!(net.held(&val()), [(1, 1_000 * TAO)]);
    assert_eq!(net.subnet(1).pool.tao, Tao::whole(5_000), "nothing is sold");
    close(net.value(), 1_000 * TAO, 1);
    assert_eq!(baskets::basket(&net.state, &val()).map(|basket| basket.shares), Some(net.value()));
    // The rate has 32 fraction bits.
    close(net.owed("//Ferdie"), 750 * TAO, 7_000);
    close(net.owed("//Eve"), 250 * TAO, 2_400);
    assert_eq!(violations(&net.state), []);
}

#[test]
fn a_claim_pays_its_part_of_the_value_and_leaves_the_rest() {
    let mut net = filled();
    let (before, worth) = (net.on_root("//Eve"), baskets::worth(&net.state, &val(), &account("//Eve")));
    let preview = baskets::preview(&net.state, &val(), &account("//Eve")).expect("Eve has shares");
    let tao = claimed(&net.must("//Eve", claim()));
    assert_eq!((tao, preview.payout, net.on_root("//Eve")), (worth.units(), worth, before + tao));
    assert!(net.owed("//Eve") <= 1, "a watermark is rounded down, which can give away one share");
    // 250 alpha sell for 5,000 * 250 / 4,250 = 294.12 TAO. Eve gets 250, and the rest is cash.
    let [(ROOT, cash), (1, alpha)] = net.held(&val())[..] else { panic!("{:?}", net.held(&val())) };
    close(cash, 44_117_647_058, 3_000);
    close(alpha, 750 * TAO, 3_000);
    close(net.value(), 750 * TAO, 3_000);
    assert_eq!(claimed(&net.must("//Eve", claim())), 0, "nothing is paid twice");
    close(claimed(&net.must("//Ferdie", Call::ClaimRoot { subnets: [].into() })), 750 * TAO, 7_000);
    close(baskets::basket(&net.state, &val()).expect("a basket").redeemed.units(), 1_000 * TAO, 10_000);
}

#[test]
fn shares_stay_when_root_stake_changes() {
    let mut net = filled();
    let owed = net.owed("//Eve");
    net.must("//Dave", stake(50_000));
    assert_eq!(net.owed("//Dave"), 0, "new stake gets no earlier dividends");
    net.must("//Eve", unstake());
    assert!((owed..=owed + 1).contains(&net.owed("//Eve")), "a watermark is rounded down");
    close(claimed(&net.must("//Eve", Call::ClaimRoot { subnets: [9].into() })), owed, 2);
}

#[test]
fn a_change_of_root_stake_settles_first() {
    let mut net = Bare::with_two_subnets();
    net.earn("//val-b", 1, Alpha::whole(1_000));
    let events = net.must("//Dave", stake(30_000));
    assert_matches!(events[..], [Event::BasketDeposited { .. }, Event::StakeAdded { .. }], "{events:?}");
    assert_eq!(net.owed("//Dave"), 0);
    close(net.owed("//Ferdie"), 1_000 * TAO, 7_000);
}

#[test]
fn a_later_dividend_buys_shares_at_the_baskets_price() {
    let mut net = filled();
    // The holding earns the dividends of stakers, and doubles. It is then worth 5,000 * 2,000 / 6,000 TAO.
    net.change(|state| {
        subnets::update(state, 1, |one| one.alpha_out = one.alpha_out.saturating_add(Alpha::whole(1_000)));
        stakes::increase(state, 1, &val(), &ESCROW, Alpha::whole(1_000));
    });
    let Some(Event::BasketDeposited { tao, shares, .. }) = net.deposit(2, Alpha::whole(1_000)) else {
        panic!()
    };
    close(tao.units(), 1_000 * TAO, 1);
    close(shares, 600 * TAO, 2);
}

#[test]
fn what_the_cash_earns_raises_the_value_of_every_share() {
    let mut net = Bare::with_two_subnets();
    net.must("//Dave", buy(10_000 * TAO));
    assert_eq!((net.held(&val()), net.owed("//Dave")), (vec![(ROOT, 10_000 * TAO)], 10_000 * TAO));
    // The cash is a quarter of the hotkey's root stake, so Dave gains a quarter of the dividend's 1,000 TAO.
    net.deposit(1, Alpha::whole(1_000));
    let worth = |coldkey| baskets::worth(&net.state, &val(), &account(coldkey)).units();
    close(worth("//Dave"), 10_250 * TAO, 5);
    close(worth("//Ferdie"), 750 * TAO, 8_000);
}

#[test]
fn small_dividends_wait_and_small_claims_do_nothing() {
    let mut net = Bare::with_two_subnets();
    // At a price of 1.25, the threshold of 500,000 RAO needs 400,000 units of alpha.
    assert_eq!(net.deposit(1, Alpha::new(399_999)), None);
    assert_eq!(baskets::waiting(&net.state, &val()), [(1, Alpha::new(399_999))]);
    net.must("//Eve", stake(10_000));
    assert!(net.deposit(1, Alpha::new(400_001)).is_some());
    let owed = net.owed("//Eve");
    assert!(owed > 0 && claimed(&net.must("//Eve", claim())) == 0 && net.owed("//Eve") == owed);
}

#[test]
fn dust_is_cashed_or_left_to_the_others() {
    let mut net = filled();
    // This holding is worth 0.025 TAO. That is dust for Eve, whose part is below 0.01 TAO, but not for Ferdie.
    net.deposit(2, Alpha::new(20_000_000));
    let events = net.must("//Eve", claim());
    let [Event::BasketClaimDustSkipped { holdings: 1, tao, .. }, ..] = events[..] else {
        panic!("{events:?}")
    };
    close(tao.units(), 6_250_000, 100);
    assert_eq!(net.held(&val()).last(), Some(&(2, 20_000_000)));
    // A holding that has fallen below the threshold is sold whole.
    net.change(|state| stakes::decrease(state, 2, &val(), &ESCROW, Alpha::new(19_700_000)));
    let events = net.must("//Ferdie", claim());
    assert_matches!(events[0], Event::BasketHoldingConverted { netuid: 2, .. }, "{events:?}");
}

/// Fills the basket, and adds 10 alpha of subnet 2, whose pool then loses its TAO.
fn with_unsellable_alpha(net: Bare) -> Bare {
    let mut net = fill(net);
    net.deposit(2, Alpha::whole(10));
    net.change(|state| subnets::update(state, 2, |subnet| subnet.pool.tao = Tao::new(1)));
    net
}

#[test]
fn alpha_that_no_pool_buys_stays_until_its_subnet_is_dissolved() {
    let mut net = with_unsellable_alpha(Bare::with_two_subnets());
    assert!(claimed(&net.must("//Eve", claim())) > 240 * TAO, "the other holding is still paid");
    assert_eq!(net.held(&val()).last(), Some(&(2, 10 * TAO)));
    assert_eq!(burned::counted(&net.state, 2), Alpha::ZERO);

    let events = net.must("//Alice", Call::DissolveNetwork { netuid: 2 });
    assert_eq!(events[0], Event::BasketAlphaWrittenOff { hotkey: val(), netuid: 2, alpha: Alpha::whole(10) });
}

#[test]
fn under_495_a_claim_writes_off_alpha_that_no_pool_buys() {
    let mut net = with_unsellable_alpha(Bare::of_495());
    let events = net.must("//Eve", claim());
    assert_eq!(events[0], Event::BasketAlphaWrittenOff { hotkey: val(), netuid: 2, alpha: Alpha::whole(10) });
    assert_eq!(burned::counted(&net.state, 2), Alpha::whole(10));
    assert!(claimed(&events) > 240 * TAO, "the other holding is still paid");
}

#[test]
fn dividends_that_nobody_could_own_are_recycled() {
    let mut net = Bare::with_two_subnets();
    net.must("//Ferdie", unstake());
    // `//val-b` has no stakers on root, and `//m1` has no UID there.
    net.must("//Eve", Call::AddStake { hotkey: account("//m1"), netuid: ROOT, amount: Tao::whole(10) });
    let before = net.subnet(1).alpha_out;
    for hotkey in ["//val-b", "//m1"] {
        net.earn(hotkey, 1, Alpha::whole(1));
        assert_eq!(net.change(|state| baskets::settle(state, &account(hotkey))), None);
        assert_eq!((net.subnet(1).alpha_out, baskets::waiting_on(&net.state, 1)), (before, Alpha::ZERO));
    }
}

#[test]
fn each_block_settles_one_hotkey() {
    let mut net = Bare::with_two_subnets();
    let mut hotkeys = ["//val-a", "//val-b", "//val-c"];
    for hotkey in &hotkeys {
        net.earn(hotkey, 1, Alpha::whole(1));
    }
    hotkeys.sort_by_key(|hotkey| account(hotkey));
    for expected in hotkeys.map(account) {
        let events = net.next_block();
        assert_matches!(events[..], [Event::BasketDeposited { hotkey, .. }] if hotkey == expected,
            "{events:?}");
    }
}

#[test]
fn epochs_fill_the_baskets_and_nothing_is_claimed_by_itself() {
    let mut net = Bare::with_two_subnets();
    net.must("//Alice", Call::DevSetMovingPrice { netuid: 1, price: 2 << 32 });
    net.next_block();
    net.must("//val-b", Call::SetWeights { netuid: 1, uids: vec![3], values: vec![1], version_key: 0 });
    for _ in 0..20 {
        assert!(!net.next_block().iter().any(|event| matches!(event, Event::RootClaimed { .. })));
        assert_eq!(violations(&net.state), []);
    }
    assert!(net.owed("//Ferdie") > 0 && net.on_root("//Ferdie") == 30_000 * TAO);
    assert_eq!(claims::all_rates(&net.state), []);
}

#[test]
fn buying_shares_and_claiming_at_once_gains_nothing() {
    let mut net = filled();
    net.deposit(2, Alpha::whole(100));
    let others = baskets::worth(&net.state, &val(), &account("//Ferdie"));
    let events = net.must("//Dave", buy(500 * TAO));
    let [Event::BasketStakedIn { shares, value, .. }] = events[..] else { panic!("{events:?}") };
    assert!(shares == net.owed("//Dave") && shares > 0 && value < Tao::whole(500));
    assert_matches!(net.held(&val())[..], [(1, first), (2, second)] if first > 1_000 * TAO && second > 100 * TAO);
    assert!(claimed(&net.must("//Dave", Call::ClaimRoot { subnets: [].into() })) < 500 * TAO);
    assert!(baskets::worth(&net.state, &val(), &account("//Ferdie")) >= others);
}

#[test]
fn errors() {
    let into = |hotkey, amount| Call::StakeIntoBasket { hotkey: account(hotkey), amount: Tao::new(amount) };
    let set = |netuid, param| Call::SetParam { netuid, param, value: 1 };
    let (destination_coldkey, amount, min_received) = (ESCROW, Alpha::whole(1), Alpha::ZERO);
    let (hotkey, origin_netuid, destination_netuid) = (account("//val-a"), 1, 1);
    let give = Call::TransferStake {
        destination_coldkey,
        hotkey,
        origin_netuid,
        destination_netuid,
        amount,
        min_received,
    };
    let as_escrow =
        Call::DevImpersonate { account: ESCROW, call: Inner::new(unstake()).expect("an ordinary call") };
    let table = [
        (into("//nobody", 0), CallError::HotKeyAccountNotExists),
        (into("//m1", 0), CallError::HotKeyNotRegisteredInSubNet),
        (buy(1_999_999), CallError::AmountTooLow),
        (buy(u64::MAX), CallError::NotEnoughBalanceToStake),
        (Call::SetRootClaimType { claim_type: RootClaimType::Keep }, CallError::ReplacedByBaskets),
        (set(None, ParamId::num_root_claims), CallError::ReplacedByBaskets),
        (set(Some(1), ParamId::root_claim_threshold), CallError::InvalidRootClaimThreshold),
        (give, CallError::CannotUseSystemAccount),
        (
            Call::SwapColdkey { old_coldkey: ESCROW, new_coldkey: account("//new") },
            CallError::CannotUseSystemAccount,
        ),
        (as_escrow, CallError::CannotUseSystemAccount),
    ];
    let mut net = filled();
    for (call, error) in table {
        assert_eq!(net.call("//Alice", &call), Err(error), "{call:?}");
    }
    net.must("//Alice", set(Some(ROOT), ParamId::root_claim_threshold));
}

#[test]
fn runtime_425_has_no_baskets() {
    let mut net = Bare::of(&crate::testing::genesis_of(425));
    for call in [claim(), buy(TAO)] {
        assert_eq!(net.call("//Alice", &call), Err(CallError::NeedsNewerRuntime));
    }
}

#[test]
fn a_small_holding_is_no_small_nomination() {
    let mut net = Bare::with_two_subnets();
    net.deposit(1, Alpha::new(1_000_000));
    net.must(
        "//Alice",
        Call::SetParam { netuid: None, param: ParamId::nominator_min_required_stake, value: 10_000_000 },
    );
    assert_eq!(net.held(&val()), [(1, 1_000_000)]);
}

/// Checks where the basket is after each kind of swap from `//val-b` to `//new`.
fn check_hotkey_swaps(before: &Bare) {
    let new = account("//new");
    for (netuid, keep_stake, moves) in
        [(None, false, true), (Some(ROOT), false, true), (Some(1), false, false), (None, true, false)]
    {
        let mut net = before.clone();
        net.must("//Eve", unstake());
        net.earn("//val-b", 2, Alpha::new(7));
        let owed = [net.owed("//Ferdie"), net.owed("//Eve"), 0];
        net.must("//Ferdie", Call::SwapHotkeyV2 { hotkey: val(), new_hotkey: new, netuid, keep_stake });
        let (full, empty) = if moves { (new, val()) } else { (val(), new) };
        assert_eq!((net.held(&full), net.held(&empty)), (vec![(1, 1_000 * TAO)], vec![]), "{netuid:?}");
        assert_eq!(baskets::waiting(&net.state, &full), [(2, Alpha::new(7))]);
        let now = ["//Ferdie", "//Eve", "//Dave"]
            .map(|coldkey| baskets::owed(&net.state, &full, &account(coldkey)));
        assert_eq!((now, baskets::basket(&net.state, &empty)), (owed, None));
        close(claimed(&net.must("//Eve", Call::ClaimRoot { subnets: [].into() })), owed[1], 2);
    }
}

#[test]
fn a_basket_follows_the_root_stake_in_a_hotkey_swap() {
    check_hotkey_swaps(&filled());
}

/// Fills the basket. `//Ferdie` owns `//new`, with which `//Dave` has root stake.
fn with_staker_of_new_hotkey(net: Bare) -> Bare {
    let (mut net, hotkey) = (fill(net), account("//new"));
    net.must("//Ferdie", Call::TryAssociateHotkey { hotkey });
    net.must("//Dave", Call::AddStake { hotkey, netuid: ROOT, amount: Tao::whole(5_000) });
    net
}

#[test]
fn under_495_the_stakers_of_the_new_hotkey_get_no_shares_in_a_swap() {
    check_hotkey_swaps(&with_staker_of_new_hotkey(Bare::of_495()));
}

#[test]
fn a_hotkey_swap_on_root_merges_neither_stakers_nor_baskets() {
    let new_hotkey = account("//new");
    let mut with_basket = filled();
    with_basket.change(|state| baskets::put(state, &new_hotkey, &baskets::Basket::default()));

    for mut net in [with_staker_of_new_hotkey(Bare::with_two_subnets()), with_basket] {
        let swap = |netuid, keep_stake| Call::SwapHotkeyV2 { hotkey: val(), new_hotkey, netuid, keep_stake };
        for refused in [swap(None, false), swap(None, true), swap(Some(ROOT), false)] {
            net.fails("//Ferdie", refused, CallError::NewHotKeyNotCleanForRootSwap);
        }
        net.must("//Ferdie", swap(Some(1), false));
    }
}

#[test]
fn under_495_the_new_hotkey_may_have_a_basket_if_the_stake_stays() {
    let (mut net, new_hotkey) = (fill(Bare::of_495()), account("//new"));
    net.must("//Ferdie", Call::TryAssociateHotkey { hotkey: new_hotkey });
    net.must("//Ferdie", Call::SetAutoParentDelegationEnabled { hotkey: new_hotkey, enabled: false });
    net.must("//Ferdie", Call::RootRegister { hotkey: new_hotkey });
    net.must("//Dave", Call::StakeIntoBasket { hotkey: new_hotkey, amount: Tao::whole(1) });
    let swap = |keep_stake| Call::SwapHotkeyV2 { hotkey: val(), new_hotkey, netuid: None, keep_stake };
    assert_eq!(net.call("//Ferdie", &swap(false)), Err(CallError::NewHotKeyNotCleanForRootSwap));
    net.must("//Ferdie", swap(true));
}

#[test]
fn shares_follow_a_coldkey_swap() {
    let mut net = filled();
    net.must("//Eve", buy(100 * TAO));
    let owed = net.owed("//Eve");
    net.must("//Alice", Call::SwapColdkey { old_coldkey: account("//Eve"), new_coldkey: account("//new") });
    assert_eq!((net.owed("//Eve"), net.owed("//new")), (0, owed));
    assert!(claimed(&net.must("//new", Call::ClaimRoot { subnets: [].into() })) > 300 * TAO);
}

#[test]
fn a_dissolution_turns_the_holding_into_cash() {
    let mut net = filled();
    net.earn("//val-a", 1, Alpha::whole(1));
    let value = net.value();
    let events = net.must("//Alice", Call::DissolveNetwork { netuid: 1 });
    assert_eq!(events[0], Event::BasketHoldingConverted { hotkey: val(), netuid: 1, tao: Tao::new(value) });
    assert_eq!((net.held(&val()), accounts::balance(&net.state, &ESCROW)), (vec![(ROOT, value)], Tao::ZERO));
    assert_eq!(subnets::dissolution(&net.state, 1), None::<Dissolution>);
    close(claimed(&net.must("//Eve", claim())), 250 * TAO, 2_400);
}

#[test]
fn a_holding_of_more_than_a_thousand_pools_has_a_value() {
    let mut net = Bare::with_two_subnets();
    net.change(|state| subnets::update(state, 1, |subnet| subnet.pool.alpha = Alpha::whole(1)));
    assert!(
        net.subnet(1)
            .pool
            .quote_sell(Alpha::whole(1_999), DEFAULT_SELL_LIMIT, taonet_subnets::pool::Pricing::new(0))
            .is_err()
    );
    net.deposit(1, Alpha::whole(1_999));
    close(net.value(), 4_997_500_000_000, 10);
}

#[test]
fn owing_more_shares_than_exist_is_a_violation() {
    let mut net = filled();
    net.change(|state| baskets::raise_watermark(state, &val(), &account("//Dave"), -1_000_000));
    assert_matches!(violations(&net.state)[..], [crate::Violation::Basket { hotkey, .. }] if hotkey == val());
}

/// A storm of the calls that touch baskets. In the end everybody claims, and only rounding may be left.
#[test]
fn random_histories_pay_out_the_whole_basket() {
    const PEOPLE: [&str; 4] = ["//Ferdie", "//Eve", "//Dave", "//Two"];
    for seed in 0..30 {
        let (mut net, mut rng, mut hotkey) = (filled(), Rng::new(seed), val());
        for step in 0..120 {
            let (signer, netuid) = (rng.pick(&PEOPLE), rng.pick(&[1, 2]));
            let most = rng.pick(&[1_000_000, TAO, 300 * TAO]);
            let (tao, amount) = (Tao::new(rng.below(most)), Alpha::new(rng.below(most)));
            let (origin_netuid, destination_netuid, min_received) =
                (ROOT, rng.pick(&[ROOT, netuid]), Alpha::ZERO);
            let destination_coldkey = account(rng.pick(&PEOPLE));
            let call = match rng.below(9) {
                0 => Call::AddStake { hotkey, netuid: destination_netuid, amount: tao },
                1 => Call::RemoveStake { hotkey, netuid: destination_netuid, amount },
                2 => Call::RemoveStakeFullLimit { hotkey, netuid: ROOT, limit: None },
                3 => Call::TransferStake {
                    destination_coldkey,
                    hotkey,
                    origin_netuid,
                    destination_netuid,
                    amount,
                    min_received,
                },
                4 => Call::StakeIntoBasket { hotkey, amount: tao },
                5 => Call::ClaimRootWithHotkey { hotkey },
                6 => Call::SwapHotkey { hotkey, new_hotkey: AccountId([step + 1; 32]), netuid: None },
                _ => {
                    net.change(|state| {
                        subnets::update(state, netuid, |one| {
                            one.alpha_out = one.alpha_out.saturating_add(amount);
                        });
                        baskets::credit(state, netuid, &hotkey, amount);
                    });
                    continue;
                }
            };
            if let (Ok(_), Call::SwapHotkey { new_hotkey, .. }) = (net.call(signer, &call), &call) {
                hotkey = *new_hotkey;
            }
            assert_eq!(violations(&net.state), [], "after {call:?} in run {seed}");
        }
        for signer in PEOPLE {
            net.must(signer, Call::ClaimRoot { subnets: [].into() });
        }
        let basket = baskets::basket(&net.state, &hotkey).expect("the basket has moved along");
        assert!(basket.shares < 5_000_000, "{basket:?} is left in run {seed}");
    }
}

#[test]
fn from_runtime_608_on_the_author_gets_the_fee_of_bought_shares() {
    let fees = [Bare::of_495(), Bare::with_two_subnets()].map(|mut net| {
        net.deposit(1, Alpha::whole(100));
        let before = accounts::balance(&net.state, &account("//Bob"));
        net.must("//Eve", buy(65_535_000));
        accounts::balance(&net.state, &account("//Bob")).saturating_sub(before).units()
    });
    // The fee is 33 / 65,535 of the amount, rounded down.
    assert_eq!(fees, [0, 32_999]);
}

#[test]
fn from_runtime_608_on_a_watermark_is_rounded_down() {
    let [of_495, of_608] = [Bare::of_495(), Bare::with_two_subnets()].map(|mut net| {
        net.deposit(1, Alpha::whole(100));
        net.must("//Eve", stake(7));
        let rate = baskets::basket(&net.state, &val()).expect("a basket").rate.to_bits();
        baskets::watermark(&net.state, &val(), &account("//Eve")) - ((rate * i128::from(7 * TAO)) >> 32)
    });
    assert_eq!((of_495, of_608), (1, 0));
}

#[test]
fn a_claim_leaves_alpha_that_sells_for_nothing() {
    let mut net = Bare::with_two_subnets();
    net.deposit(1, Alpha::whole(100));
    net.change(|state| {
        subnets::update(state, 2, |subnet| subnet.alpha_out = subnet.alpha_out.saturating_add(Alpha::new(1)));
        stakes::increase(state, 2, &val(), &ESCROW, Alpha::new(1));
        subnets::update(state, 2, |subnet| subnet.pool.alpha = subnet.pool.alpha.saturating_mul(100));
    });

    assert!(claimed(&net.must("//Ferdie", claim())) > 0);
    assert!(net.held(&val()).contains(&(2, 1)));
    assert_eq!(burned::counted(&net.state, 2), Alpha::ZERO);
}

#[test]
fn a_move_to_root_settles_the_basket_after_its_sale() {
    let amount = Alpha::whole(100);
    let swap = Call::SwapStake { hotkey: val(), origin_netuid: 1, destination_netuid: ROOT, amount };

    for call in [swap, Call::UnstakeAllAlpha { hotkey: val(), min_received: Tao::ZERO }] {
        let mut net = Bare::with_two_subnets();
        net.earn("//val-b", 1, Alpha::whole(10));

        let events = net.must("//Ferdie", call);
        assert_matches!(
            events[..],
            [Event::StakeRemoved { .. }, .., Event::BasketDeposited { .. }, Event::StakeAdded { .. }]
                | [Event::StakeRemoved { .. }, Event::BasketDeposited { .. }, Event::StakeAdded { .. }, _]
        );
    }
}

#[test]
fn from_runtime_608_on_a_hotkey_swap_that_keeps_the_stake_settles_nothing() {
    let waiting = [Bare::of_495(), Bare::with_two_subnets()].map(|mut net| {
        net.earn("//val-b", 1, Alpha::whole(10));
        let new_hotkey = account("//new");
        net.must(
            "//Ferdie",
            Call::SwapHotkeyV2 { hotkey: val(), new_hotkey, netuid: None, keep_stake: true },
        );
        baskets::waiting(&net.state, &val())
    });
    assert_eq!(waiting, [vec![], vec![(1, Alpha::whole(10))]]);
}
