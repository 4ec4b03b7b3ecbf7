//! Tests of locks, of root dividends, and of the parameter `payout_rule`, which is either `exact` (0) or `fair` (1).
//!
//! The root dividends here are the claims of runtime 425. `extensions/baskets` tests today's.

use super::*;
use crate::{
    calls::create_subnet,
    genesis::ParamText,
    ledger::subnets::Subnet,
    testing::{chain_of, genesis_of},
};
use taonet_subnets::pool::Pool;

const STAKE: u64 = 1_000_000_000;

fn with_stake(state: &mut Overlay<'_>) {
    stakes::increase(state, 1, &account("//val-b"), &account("//Eve"), Alpha::new(STAKE));
}

fn with_lock(state: &mut Overlay<'_>) {
    with_stake(state);
    call(state, 1, "//Eve", &lock_stake("//val-b", 1, STAKE)).expect("enough stake");
}

fn lock_stake(hotkey: &str, netuid: u16, amount: u64) -> Call {
    Call::LockStake { hotkey: account(hotkey), netuid, amount: Alpha::new(amount) }
}

fn move_lock(hotkey: &str, netuid: u16) -> Call {
    Call::MoveLock { destination_hotkey: account(hotkey), netuid }
}

fn remove_stake(amount: u64) -> Call {
    Call::RemoveStake { hotkey: account("//val-b"), netuid: 1, amount: Alpha::new(amount) }
}

#[test]
fn errors_of_locks() {
    let too_much = lock_stake("//val-b", 1, STAKE + 1);
    let perpetual = Call::SetPerpetualLock { netuid: 9, enabled: true };
    check_errors(
        1,
        vec![
            ("no such subnet", with_lock, "//Eve", lock_stake("//nobody", 9, 0), CallError::SubnetNotExists),
            ("a zero amount", with_lock, "//Eve", lock_stake("//nobody", 1, 0), CallError::AmountTooLow),
            (
                "no such hotkey",
                with_lock,
                "//Eve",
                lock_stake("//nobody", 1, STAKE),
                CallError::HotKeyAccountNotExists,
            ),
            (
                "the existing lock is for another hotkey",
                with_lock,
                "//Eve",
                lock_stake("//val-a", 1, STAKE),
                CallError::LockHotkeyMismatch,
            ),
            ("too much", with_stake, "//Eve", too_much, CallError::InsufficientStakeForLock),
            (
                "all stake is already locked",
                with_lock,
                "//Eve",
                lock_stake("//val-b", 1, 1),
                CallError::InsufficientStakeForLock,
            ),
            (
                "moving a lock on a missing subnet",
                with_lock,
                "//Eve",
                move_lock("//nobody", 9),
                CallError::SubnetNotExists,
            ),
            (
                "moving a lock to an unknown hotkey",
                with_stake,
                "//Eve",
                move_lock("//nobody", 1),
                CallError::HotKeyAccountNotExists,
            ),
            ("no lock to move", with_stake, "//Eve", move_lock("//val-a", 1), CallError::NoExistingLock),
            ("no such subnet", with_lock, "//Eve", perpetual, CallError::SubnetNotExists),
            ("unstaking locked stake", with_lock, "//Eve", remove_stake(STAKE), CallError::StakeUnavailable),
        ],
    );
}

#[test]
fn calls_about_locks_have_their_events() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    with_stake(&mut state);
    let (coldkey, hotkey) = (account("//Eve"), account("//val-b"));
    let amount = Alpha::new(STAKE / 2);
    let locked = call(&mut state, 1, "//Eve", &lock_stake("//val-b", 1, STAKE / 2));
    assert_eq!(locked, Ok(vec![Event::StakeLocked { coldkey, hotkey, netuid: 1, amount }]));
    let chosen = call(&mut state, 1, "//Eve", &Call::SetPerpetualLock { netuid: 1, enabled: true });
    assert_eq!(chosen, Ok(vec![Event::PerpetualLockUpdated { coldkey, netuid: 1, enabled: true }]));
    let moved = call(&mut state, 1, "//Eve", &move_lock("//val-a", 1));
    let destination_hotkey = account("//val-a");
    let expected = Event::LockMoved { coldkey, origin_hotkey: hotkey, destination_hotkey, netuid: 1 };
    assert_eq!(moved, Ok(vec![expected]));
    let welcome = call(&mut state, 1, "//Eve", &Call::SetRejectLockedAlpha { enabled: false });
    assert_eq!(welcome, Ok(vec![Event::RejectLockedAlphaUpdated { coldkey, enabled: false }]));
    assert!(locks::accepts_locked_alpha(&state, &coldkey));
}

#[test]
fn unlocked_stake_can_be_unstaked_and_rolls_the_lock() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    with_stake(&mut state);
    call(&mut state, 1, "//Eve", &lock_stake("//val-b", 1, STAKE / 2)).expect("enough stake");
    assert!(call(&mut state, 11, "//Eve", &remove_stake(STAKE / 2)).is_ok());
    let (_, lock) = locks::lock(&state, 1, &account("//Eve")).expect("a lock");
    assert_eq!(lock.last_update, 11);
    assert!(lock.mass < Alpha::new(STAKE / 2));
}

const TAO: u64 = 1_000_000_000;

fn claim(subnets: impl IntoIterator<Item = u16>) -> Call {
    Call::ClaimRoot { subnets: subnets.into_iter().collect() }
}

fn choose(claim_type: RootClaimType) -> Call {
    Call::SetRootClaimType { claim_type }
}

fn keep(subnets: impl IntoIterator<Item = u16>) -> RootClaimType {
    RootClaimType::KeepSubnets { subnets: subnets.into_iter().collect() }
}

/// A dev network of runtime 425 with two similar subnets. On each subnet, the root stakers of `//val-a` are owed
/// 10 alpha.
fn with_dividends() -> MemoryState {
    let mut base = chain_of(425).state;
    let mut state = Overlay::new(&base);
    let subnet = Subnet { owner: Some(account("//Alice")), ..Subnet::default() };
    let pool = Pool::new(Tao::whole(5_000), Alpha::whole(4_000));
    let values = params::subnet(&state, 1);
    create_subnet(&mut state, 2, &subnet, &values, pool);
    let (from, to) = (account("//Alice"), accounts::subnet_account(2));
    accounts::transfer(&mut state, &from, &to, Tao::whole(5_000)).expect("enough TAO");
    for netuid in [1, 2] {
        subnets::update(&mut state, netuid, |subnet| {
            subnet.alpha_out = subnet.alpha_out.saturating_add(Alpha::whole(10));
        });
        claims::credit(&mut state, netuid, &account("//val-a"), Alpha::whole(10));
    }
    let changes = state.into_changes();
    base.apply(&changes);
    base
}

/// The stake and the unclaimed root dividends of `//Alice` with `//val-a` on a subnet.
fn alices(state: &dyn StateRead, netuid: u16) -> (u64, u64) {
    let (hotkey, coldkey) = (account("//val-a"), account("//Alice"));
    let owed = claims::owed(state, netuid, &hotkey, &coldkey);
    (stakes::stake(state, netuid, &hotkey, &coldkey).units(), owed.units())
}

#[test]
fn under_425_a_list_of_subnets_can_be_neither_empty_nor_too_long() {
    let base = chain_of(425).state;
    for bad in [claim([]), claim(1..=6), choose(keep([])), choose(keep(0..=4_096))] {
        let mut state = Overlay::new(&base);
        assert_eq!(call(&mut state, 1, "//Alice", &bad), Err(CallError::InvalidSubnetNumber), "{bad:?}");
        assert!(state.into_changes().is_empty(), "{bad:?}");
    }
}

#[test]
fn under_425_swapped_dividends_become_root_stake() {
    let base = with_dividends();
    let mut state = Overlay::new(&base);
    let (staked, owed) = (alices(&state, ROOT).0, alices(&state, 1).1);
    let (before, root_before) =
        (subnets::state_of(&state, 1).expect("it exists"), subnets::state_of(&state, ROOT).expect("root"));
    let total = issuance::issuance(&state);
    let held = |state: &dyn StateRead, netuid| accounts::balance(state, &accounts::subnet_account(netuid));
    let held_before = held(&state, ROOT);
    let events = call(&mut state, 1, "//Alice", &claim([1]));

    let (after, root) =
        (subnets::state_of(&state, 1).expect("it exists"), subnets::state_of(&state, ROOT).expect("root"));
    let tao = before.pool.tao.saturating_sub(after.pool.tao);
    assert_eq!(events, Ok(vec![Event::RootClaimed { coldkey: account("//Alice"), tao, alpha: Alpha::ZERO }]));
    // Slightly less than 10 alpha are sold, because the dividend rate is rounded down. The price is 1.25, and the sale
    // lowers it slightly.
    assert!((12_400_000_000..12_500_000_000).contains(&tao.units()), "{tao}");
    assert_eq!(after.alpha_out.units(), before.alpha_out.units() - owed);
    assert_eq!((after.last.root_sold, after.protocol_flow), (tao, -(tao.units() as i64)));
    assert_eq!(root.pool.tao, root_before.pool.tao.saturating_add(tao));
    assert_eq!(root.alpha_out.units(), root.pool.tao.units());
    assert_eq!(held(&state, ROOT), held_before.saturating_add(tao));
    assert_eq!(issuance::issuance(&state), total, "the claim must not change the issuance");
    assert_eq!(alices(&state, ROOT).0, staked + tao.units());
    assert!(
        alices(&state, 1).1 <= 1 && alices(&state, 2).1.abs_diff(owed) <= 1,
        "the new root stake must not earn earlier dividends"
    );
    assert_eq!(violations(&state), []);
}

#[test]
fn under_425_kept_dividends_become_stake() {
    let table = [
        (RootClaimType::Keep, [true, true]),
        (RootClaimType::Swap, [false, false]),
        (keep([2, 7]), [false, true]),
    ];
    let base = with_dividends();
    for (choice, kept) in table {
        let mut state = Overlay::new(&base);
        let before = [1, 2].map(|netuid| alices(&state, netuid));
        let set = call(&mut state, 1, "//Alice", &choose(choice.clone()));
        let coldkey = account("//Alice");
        assert_eq!(set, Ok(vec![Event::RootClaimTypeSet { coldkey, claim_type: choice.clone() }]));
        call(&mut state, 1, "//Alice", &claim([1, 2])).expect("the claim succeeds");
        for (index, netuid) in [1, 2].into_iter().enumerate() {
            let (staked, owed) = before[index];
            let (now, left) = alices(&state, netuid);
            // A sale on the other subnet adds root stake. The dividends are then recomputed with rounding, which can
            // change the claim by one unit.
            let expected = staked + if kept[index] { owed } else { 0 };
            assert!(now.abs_diff(expected) <= 1, "{choice:?} on {netuid}");
            assert!(left <= 1, "{choice:?} on {netuid}");
        }
        assert_eq!(violations(&state), []);
    }
}

#[test]
fn under_425_a_sale_that_fails_undoes_the_whole_claim() {
    let mut base = with_dividends();
    let mut state = Overlay::new(&base);
    // Subnet 2 has too little TAO to pay anything.
    subnets::update(&mut state, 2, |subnet| subnet.pool.tao = Tao::new(999_999));
    let changes = state.into_changes();
    base.apply(&changes);
    let mut state = Overlay::new(&base);
    assert_eq!(call(&mut state, 1, "//Alice", &claim([1, 2])), Err(CallError::ReservesTooLow));
    assert_eq!(state.into_changes(), Default::default());
    let mut state = Overlay::new(&base);
    assert!(call(&mut state, 1, "//Alice", &claim([1])).is_ok(), "subnet 1 can still pay");
    // If `payout_rule` is `fair`, subnet 1 pays even though the sale on subnet 2 fails.
    let mut state = Overlay::new(&base);
    let before = [1, 2].map(|netuid| alices(&state, netuid).1);
    with_network(&mut state, |network| network.payout_rule = 1);
    call(&mut state, 1, "//Alice", &claim([1, 2])).expect("subnet 1 pays");
    let left = [1, 2].map(|netuid| alices(&state, netuid).1);
    assert!(left[0] <= 1 && left[1].abs_diff(before[1]) <= 1, "{before:?} {left:?}");
}

#[test]
fn under_425_dividends_below_the_threshold_are_not_claimed() {
    let base = with_dividends();
    let owed = alices(&base, 1).1;
    for (threshold, is_paid) in [(0, true), (owed, true), (owed + 1, false)] {
        let mut state = Overlay::new(&base);
        with_params(&mut state, |params| params.root_claim_threshold = threshold);
        call(&mut state, 1, "//Alice", &claim([1])).expect("an empty claim succeeds");
        let left = alices(&state, 1).1;
        assert_eq!(left < owed, is_paid, "threshold {threshold}");
    }
}

#[test]
fn under_425_claims_enter_the_list_and_only_an_empty_root_stake_leaves_it() {
    let base = chain_of(425).state;
    let mut state = Overlay::new(&base);
    let count = claims::claimants(&state);
    assert_eq!(count, 3, "the genesis has three root stakers");
    call(&mut state, 1, "//Eve", &claim([1])).expect("an empty claim succeeds");
    call(&mut state, 1, "//Bob", &choose(RootClaimType::Keep)).expect("the call succeeds");
    assert_eq!(claims::claimants(&state), count + 2);
    let stake =
        |amount| Call::AddStake { hotkey: account("//val-a"), netuid: ROOT, amount: Tao::new(amount) };
    let unstake =
        |amount| Call::RemoveStake { hotkey: account("//val-a"), netuid: ROOT, amount: Alpha::new(amount) };
    call(&mut state, 1, "//Dave", &stake(5 * TAO)).expect("enough TAO");
    assert_eq!(claims::claimant(&state, count + 2), Some(account("//Dave")));
    call(&mut state, 1, "//Dave", &unstake(2 * TAO)).expect("enough stake");
    assert_eq!(claims::claimants(&state), count + 3);
    call(&mut state, 1, "//Dave", &unstake(3 * TAO)).expect("enough stake");
    assert_eq!(claims::claimants(&state), count + 2);
}

/// Runs the per-block logic (`step`) with a parent hash made from `parent`. Returns the coldkeys whose dividends were
/// claimed automatically.
fn claimed_for(state: &mut Overlay<'_>, parent: u8) -> BTreeSet<AccountId> {
    let events = step(state, &BlockContext { parent_hash: Hash([parent; 32]), ..block(1) });
    let coldkey = |event| match event {
        Event::RootClaimed { coldkey, .. } => Some(coldkey),
        _ => None,
    };
    events.into_iter().filter_map(coldkey).collect()
}

#[test]
fn under_425_each_block_claims_for_the_drawn_coldkeys() {
    let base = with_dividends();
    for (count, parent, drawn) in [(0, 1, vec![]), (1, 1, vec![1]), (1, 2, vec![2]), (50, 7, vec![0, 1, 2])] {
        let mut state = Overlay::new(&base);
        with_network(&mut state, |network| network.num_root_claims = count);
        let expected: BTreeSet<_> =
            drawn.iter().filter_map(|index| claims::claimant(&state, *index)).collect();
        assert_eq!(claimed_for(&mut state, parent), expected, "{count} draws, parent hash {parent}");
        assert_eq!(alices(&state, 1).1 <= 1, expected.contains(&account("//Alice")));
        assert_eq!(violations(&state), []);
    }
}

#[test]
fn under_425_a_failed_automatic_claim_is_dropped_silently() {
    let base = with_dividends();
    let mut state = Overlay::new(&base);
    with_network(&mut state, |network| network.num_root_claims = 50);
    subnets::update(&mut state, 2, |subnet| subnet.pool.tao = Tao::new(999_999));
    let before = [1, 2].map(|netuid| alices(&state, netuid));
    let others = BTreeSet::from([account("//Ferdie"), account("//One")]);
    assert_eq!(claimed_for(&mut state, 7), others);
    assert_eq!([1, 2].map(|netuid| alices(&state, netuid)), before);
}

const EXACT_AND_FAIR: [u8; 2] = [0, 1];

/// The state of a dev network and its current block number. There is no consensus, and automatic claims are off.
struct Net {
    state: MemoryState,
    now: u64,
}

impl Net {
    fn new(mut genesis: Genesis, rule: u8, change: impl FnOnce(&mut Genesis)) -> Net {
        genesis.params.insert("num_root_claims".to_owned(), ParamText::from(0));
        genesis.params.insert("payout_rule".to_owned(), ParamText::from(rule));
        change(&mut genesis);
        Net { state: MemoryChain::new(&genesis).expect("it builds").state, now: 1 }
    }

    fn run<T>(&mut self, work: impl FnOnce(&mut Overlay<'_>, &BlockContext) -> T) -> T {
        let mut overlay = Overlay::new(&self.state);
        let result = work(&mut overlay, &block(self.now));
        let changes = overlay.into_changes();
        self.state.apply(&changes);
        result
    }

    fn blocks(&mut self, count: u64) {
        for _ in 0..count {
            self.now += 1;
            self.run(step);
        }
    }

    fn call(&mut self, who: &str, call: Call) {
        let result = self.run(|state, block| dispatch(state, block, &account(who), &call));
        result.unwrap_or_else(|error| panic!("{call:?}: {error:?}"));
    }

    /// The free balance in TAO.
    fn tao(&self, who: &str) -> u64 {
        accounts::balance(&self.state, &account(who)).units() / 1_000_000_000
    }
}

fn add(hotkey: &str, netuid: u16, amount: Tao) -> Call {
    Call::AddStake { hotkey: account(hotkey), netuid, amount }
}

fn remove_all(hotkey: &str, netuid: u16) -> Call {
    Call::RemoveStake { hotkey: account(hotkey), netuid, amount: Alpha::MAX }
}

#[test]
fn tao_that_the_pool_rejects_stays_with_the_coldkey() {
    let mut net = Net::new(dev_genesis(), 0, |_| {});
    net.call("//Eve", Call::RegisterNetwork { hotkey: account("//hot") });
    net.call("//Eve", Call::StartCall { netuid: 2 });
    let before = net.tao("//Two");
    // The pool has only 100 TAO. The purchase stops at the default price limit, so most of the TAO is not spent.
    net.call("//Two", add("//hot", 2, Tao::whole(95_000)));
    assert!(before - net.tao("//Two") < 2_000);
    net.call("//Two", remove_all("//hot", 2));
    assert!(before - net.tao("//Two") < 3, "only two fees of 0.05 % are lost");
    assert_eq!(violations(&net.state).len(), 0);
}

#[test]
fn unassigned_dividends_go_to_the_owner() {
    assert_eq!(gains_of_owner_and_next_staker(&dev_genesis()), [(true, false); 2]);
}

#[test]
fn under_425_unassigned_dividends_go_to_the_next_staker_unless_payouts_are_fair() {
    assert_eq!(gains_of_owner_and_next_staker(&genesis_of(425)), [(false, true), (true, false)]);
}

/// Lets a hotkey without stakers earn dividends. Returns whether its owner and its next staker gain from them, with
/// exact and with fair payouts.
fn gains_of_owner_and_next_staker(genesis: &Genesis) -> [(bool, bool); 2] {
    EXACT_AND_FAIR.map(|rule| {
        let mut net = Net::new(genesis.clone(), rule, |genesis| {
            genesis.params.insert("pending_childkey_cooldown".into(), ParamText::from(0));
        });
        let (parent, child) = (account("//val-a"), account("//child"));
        net.call("//Four", Call::BurnedRegister { netuid: 1, hotkey: child });
        net.call("//Four", Call::DecreaseTake { hotkey: child, take: 0 });
        net.call("//Four", Call::SetChildkeyTake { hotkey: child, netuid: 1, take: 11_796 });
        net.call(
            "//Alice",
            Call::SetChildren { hotkey: parent, netuid: 1, children: vec![(u64::MAX, child)] },
        );
        net.blocks(100);
        let earned = stakes::stake(&net.state, 1, &child, &account("//Four"));
        let before = net.tao("//Eve");
        net.call("//Eve", add("//child", 1, Tao::new(10_000_000)));
        net.call("//Eve", remove_all("//child", 1));
        assert_eq!(violations(&net.state), []);
        (earned > Alpha::whole(3), net.tao("//Eve") > before + 3)
    })
}

#[test]
fn under_425_unclaimed_root_dividends_are_kept_if_payouts_are_fair() {
    for rule in EXACT_AND_FAIR {
        let mut net = Net::new(genesis_of(425), rule, |_| {});
        net.blocks(100);
        let ferdie = account("//Ferdie");
        let owed = |net: &Net| claims::owed(&net.state, 1, &account("//val-b"), &ferdie);
        let before = owed(&net);
        assert!(before > Alpha::whole(1));
        net.call("//Ferdie", remove_all("//val-b", ROOT));
        let expected = if rule == 0 { Alpha::ZERO } else { before };
        assert!(owed(&net).units().abs_diff(expected.units()) <= 1, "{rule}: {}", owed(&net));
        let stake = stakes::stake(&net.state, 1, &account("//val-b"), &ferdie);
        net.call("//Ferdie", Call::SetRootClaimType { claim_type: RootClaimType::Keep });
        net.call("//Ferdie", Call::ClaimRoot { subnets: [1].into() });
        let claimed = stakes::stake(&net.state, 1, &account("//val-b"), &ferdie).saturating_sub(stake);
        assert!(claimed.units().abs_diff(expected.units()) <= 1, "{rule}: {claimed}");
        assert_eq!(violations(&net.state), []);
    }
}

#[test]
fn under_425_a_credit_above_the_root_stake_is_shared_only_where_payouts_are_fair() {
    let base = chain_of(425).state;
    for (rule, owed) in [(false, 0), (true, 1_000)] {
        let mut state = Overlay::new(&base);
        with_network(&mut state, |network| network.payout_rule = rule.into());
        let (hotkey, staker) = (account("//hot"), account("//Eve"));
        stakes::own(&mut state, &hotkey, &account("//Four"));
        stakes::increase(&mut state, ROOT, &hotkey, &staker, Alpha::new(1_000));
        claims::credit(&mut state, 1, &hotkey, Alpha::new(1_500));
        assert_eq!(claims::owed(&state, 1, &hotkey, &staker).units(), owed);
        assert_eq!(stakes::hotkey_total(&state, 1, &hotkey).units(), 1_500 - owed, "the owner gets the rest");
    }
}

#[test]
fn under_425_accounts_without_root_stake_crowd_the_list_only_where_payouts_are_exact() {
    let base = chain_of(425).state;
    for (rule, more) in [(0, 1), (1, 0)] {
        let mut state = Overlay::new(&base);
        let before = claims::claimants(&state);
        let choose = Call::SetRootClaimType { claim_type: RootClaimType::Swap };
        with_network(&mut state, |network| network.payout_rule = rule);
        call(&mut state, 1, "//Eve", &choose).expect("the call succeeds");
        assert_eq!(claims::claimants(&state), before + more);
        // The block now selects //Eve for an automatic claim. With `fair` payouts, the claim removes her from the list,
        // because she has no root stake. With `exact` payouts, she stays.
        claims::enter(&mut state, &account("//Eve"));
        with_network(&mut state, |network| network.num_root_claims = 50);
        step(&mut state, &BlockContext { parent_hash: Hash([7; 32]), ..block(1) });
        assert_eq!(claims::claimants(&state), before + more);
    }
}

#[test]
fn the_last_buyer_shares_the_pot_of_a_genesis_subnet_only_with_exact_payouts() {
    let gains = EXACT_AND_FAIR.map(|rule| {
        let mut net = Net::new(dev_genesis(), rule, |genesis| {
            genesis.subnets[0].stakes.retain(|stake| stake.coldkey == account("//Two"));
            genesis.params.insert("subnet_limit".into(), ParamText::from(1));
            genesis.params.insert("network_immunity_period".into(), ParamText::from(5));
        });
        net.blocks(10);
        let before = net.tao("//Three");
        net.call("//Three", add("//val-b", 1, Tao::whole(5_000)));
        // There is no room for another subnet, so subnet 1 is dissolved.
        net.call("//Three", Call::RegisterNetwork { hotkey: account("//three-hot") });
        net.tao("//Three") > before
    });
    assert_eq!(gains, [true, false]);
}

/// Lets the block's author buy and sell first. Then //Two makes `call`. Returns the result of that call.
fn sold_after_the_author(call: impl Fn(Tao) -> Call, min_received: Tao) -> Result<Vec<Event>, CallError> {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    let crowd = add("//val-a", 1, Tao::whole(5_000));
    self::call(&mut state, 1, "//Bob", &crowd).expect("enough TAO");
    self::call(&mut state, 1, "//Bob", &remove_all("//val-a", 1)).expect("enough stake");
    self::call(&mut state, 1, "//Two", &call(min_received))
}

#[test]
fn a_trade_brings_the_minimum_or_fails() {
    let hotkey: AccountId = account("//val-b");
    let move_stake = |min_received: Tao| Call::MoveStake {
        origin_hotkey: hotkey,
        destination_hotkey: hotkey,
        origin_netuid: 1,
        destination_netuid: ROOT,
        amount: Alpha::MAX,
        min_received: Alpha::new(min_received.units()),
    };
    let transfer_stake = |min_received: Tao| Call::TransferStake {
        destination_coldkey: account("//Eve"),
        hotkey,
        origin_netuid: 1,
        destination_netuid: ROOT,
        amount: Alpha::MAX,
        min_received: Alpha::new(min_received.units()),
    };
    let calls: [&dyn Fn(Tao) -> Call; 4] = [
        &|min_received| Call::UnstakeAll { hotkey, min_received },
        &|min_received| Call::UnstakeAllAlpha { hotkey, min_received },
        &move_stake,
        &transfer_stake,
    ];
    for (index, call) in calls.into_iter().enumerate() {
        assert!(sold_after_the_author(call, Tao::ZERO).is_ok(), "call {index}");
        assert!(sold_after_the_author(call, Tao::whole(1)).is_ok(), "call {index}");
        let refused = sold_after_the_author(call, Tao::whole(100_000));
        assert_eq!(refused, Err(CallError::SlippageTooHigh), "call {index}");
    }
}

#[test]
fn a_pool_never_pays_all_the_alpha_it_has() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    subnets::update(&mut state, 1, |subnet| {
        subnet.pool.alpha = Alpha::new(1_000_000);
        subnet.pool.initialised = true;
    });
    let limit = Call::AddStakeLimit {
        hotkey: account("//val-a"),
        netuid: 1,
        amount: Tao::whole(100_000),
        limit: u64::MAX,
        allow_partial: true,
    };
    assert!(call(&mut state, 1, "//Two", &limit).is_err());
}
