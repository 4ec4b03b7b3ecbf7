//! Tests of a hotkey's take, of hotkey ownership, and of child keys.

use super::*;
use crate::{ledger::stakes::MAX_HOTKEYS, testing::chain_of};
use std::assert_matches;

fn increase(hotkey: &str, take: u16) -> Call {
    Call::IncreaseTake { hotkey: account(hotkey), take }
}

fn decrease(hotkey: &str, take: u16) -> Call {
    Call::DecreaseTake { hotkey: account(hotkey), take }
}

fn auto_stake(netuid: u16, hotkey: &str) -> Call {
    Call::SetColdkeyAutoStakeHotkey { netuid, hotkey: account(hotkey) }
}

/// Sets the take of //val-b to 1,000 in block 1.
fn chosen(state: &mut Overlay<'_>) {
    stakes::set_take(state, &account("//val-b"), 1_000, 1);
}

#[test]
fn errors_of_takes() {
    check_errors(
        216_001,
        vec![
            ("no such hotkey", |_| {}, "//Eve", increase("//nobody", 1), CallError::HotKeyAccountNotExists),
            ("no such hotkey", |_| {}, "//Eve", decrease("//nobody", 1), CallError::HotKeyAccountNotExists),
            ("not the owner", chosen, "//Eve", increase("//val-b", 0), CallError::NonAssociatedColdKey),
            ("not the owner", chosen, "//Eve", decrease("//val-b", 2_000), CallError::NonAssociatedColdKey),
            ("not higher", chosen, "//Ferdie", increase("//val-b", 1_000), CallError::DelegateTakeTooLow),
            (
                "above the maximum",
                chosen,
                "//Ferdie",
                increase("//val-b", 11_797),
                CallError::DelegateTakeTooHigh,
            ),
            (
                "a take of 100%",
                chosen,
                "//Ferdie",
                increase("//val-b", u16::MAX),
                CallError::DelegateTakeTooHigh,
            ),
            (
                "too early",
                chosen,
                "//Ferdie",
                increase("//val-b", 1_001),
                CallError::DelegateTxRateLimitExceeded,
            ),
            ("not lower", chosen, "//Ferdie", decrease("//val-b", 1_000), CallError::DelegateTakeTooLow),
            (
                "below the minimum",
                |state| {
                    chosen(state);
                    with_network(state, |network| network.min_delegate_take = 500);
                },
                "//Ferdie",
                decrease("//val-b", 499),
                CallError::DelegateTakeTooLow,
            ),
        ],
    );
}

#[test]
fn raising_a_take_is_rate_limited_and_lowering_it_is_not() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    let take = |state: &Overlay<'_>| stakes::take(state, &account("//val-b"));
    let events = call(&mut state, 1, "//Ferdie", &decrease("//val-b", 2_000)).expect("works");
    assert_matches!(events[..], [Event::TakeDecreased { take: 2_000, .. }]);
    call(&mut state, 1, "//Ferdie", &decrease("//val-b", 1_000)).expect("works");
    let raise = increase("//val-b", 1_001);
    for early in [1, 2, 216_001] {
        let result = call(&mut state, early, "//Ferdie", &raise);
        assert_eq!(result, Err(CallError::DelegateTxRateLimitExceeded), "block {early}");
    }
    let events = call(&mut state, 216_002, "//Ferdie", &raise).expect("works");
    assert_matches!(events[..], [Event::TakeIncreased { take: 1_001, .. }]);
    assert_eq!(take(&state), Some(1_001));
    with_network(&mut state, |network| network.tx_delegate_take_rate_limit = 0);
    call(&mut state, 216_002, "//Ferdie", &increase("//val-b", 11_796)).expect("works");
    assert_eq!(take(&state), Some(11_796));
}

#[test]
fn only_an_unowned_hotkey_can_be_claimed() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    let associate = |hotkey| Call::TryAssociateHotkey { hotkey };
    assert_eq!(call(&mut state, 1, "//Eve", &associate(account("//val-b"))), Ok(Vec::new()));
    assert_eq!(stakes::owner(&state, &account("//val-b")), Some(account("//Ferdie")));
    assert_eq!(call(&mut state, 1, "//Eve", &associate(account("//fresh"))), Ok(Vec::new()));
    assert_eq!(stakes::owner(&state, &account("//fresh")), Some(account("//Eve")));
    let subnet = associate(accounts::subnet_account(1));
    assert_eq!(call(&mut state, 1, "//Eve", &subnet), Err(CallError::CannotUseSystemAccount));
}

#[test]
fn errors_of_auto_stake() {
    check_errors(
        1,
        vec![
            ("no such subnet", |_| {}, "//Eve", auto_stake(9, "//val-b"), CallError::SubnetNotExists),
            (
                "not registered",
                |_| {},
                "//Eve",
                auto_stake(1, "//nobody"),
                CallError::HotKeyNotRegisteredInSubNet,
            ),
            (
                "unchanged",
                |state| stakes::set_auto_stake(state, &account("//Eve"), 1, &account("//val-b")),
                "//Eve",
                auto_stake(1, "//val-b"),
                CallError::SameAutoStakeHotkeyAlreadySet,
            ),
        ],
    );
}

#[test]
fn the_auto_stake_hotkey_can_be_changed() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    for hotkey in ["//val-b", "//val-c", "//val-b"] {
        let events = call(&mut state, 1, "//Eve", &auto_stake(1, hotkey)).expect("works");
        assert_matches!(events[..], [Event::AutoStakeDestinationSet { netuid: 1, .. }]);
        assert_eq!(stakes::auto_stake(&state, &account("//Eve"), 1), Some(account(hotkey)));
    }
}

#[test]
fn a_hotkey_can_leave_only_an_owner_that_does_not_use_it() {
    let base = dev_state();
    let associate = |hotkey| Call::TryAssociateHotkey { hotkey: account(hotkey) };
    let mut state = Overlay::new(&base);
    call(&mut state, 1, "//Eve", &associate("//key")).expect("works");
    // The stake of others does not stop the hotkey from removing its owner.
    stakes::increase(&mut state, 0, &account("//key"), &account("//Alice"), Alpha::new(1));
    call(&mut state, 102, "//key", &associate("//key")).expect("works");
    assert_eq!(stakes::owner(&state, &account("//key")), Some(account("//key")));
    assert!(!stakes::owned_hotkeys(&state, &account("//Eve")).contains(&account("//key")));
    // Somebody who steals the key of a miner or validator cannot remove the hotkey's owner.
    stakes::own(&mut state, &account("//staked"), &account("//Eve"));
    stakes::increase(&mut state, 1, &account("//staked"), &account("//Eve"), Alpha::new(1));
    for (hotkey, owner) in [("//m1", "//Two"), ("//staked", "//Eve")] {
        assert_eq!(stakes::owner(&state, &account(hotkey)), Some(account(owner)));
        call(&mut state, 103, hotkey, &associate(hotkey)).expect("works");
        assert_eq!(stakes::owner(&state, &account(hotkey)), Some(account(owner)), "{hotkey}");
    }
}

#[test]
fn others_can_fill_half_of_a_coldkeys_list_of_hotkeys() {
    fill_list_of_hotkeys(&dev_state(), 256, CallError::TooManyStakingHotkeys);
}

#[test]
fn under_425_a_coldkey_can_use_its_whole_list_of_hotkeys() {
    fill_list_of_hotkeys(&chain_of(425).state, MAX_HOTKEYS, CallError::TooManyHotkeys);
}

/// Checks that //Eve can have `most` hotkeys, and that others can give her stake with only half as many.
fn fill_list_of_hotkeys(base: &MemoryState, most: usize, too_many: CallError) {
    let mut state = Overlay::new(base);
    let hotkey = |number: usize| AccountId(std::array::from_fn(|at| number.to_be_bytes()[at % 8]));
    let (eve, val) = (account("//Eve"), account("//val-b"));
    let known = stakes::staking_hotkeys(&state, &eve).len();
    for number in known + 1..=most / 2 {
        stakes::own(&mut state, &hotkey(number), &eve);
    }
    let give = Call::TransferStake {
        destination_coldkey: eve,
        hotkey: val,
        origin_netuid: 1,
        destination_netuid: 1,
        amount: Alpha::whole(1),
        min_received: Alpha::ZERO,
    };
    assert_eq!(call(&mut state, 1, "//Two", &give), Err(too_many));
    for number in most / 2 + 1..=most {
        let claim = Call::TryAssociateHotkey { hotkey: hotkey(number) };
        call(&mut state, 1, "//Eve", &claim).expect("the coldkey itself can fill the rest");
    }
    let stake = |hotkey| Call::AddStake { hotkey, netuid: 0, amount: Tao::whole(1) };
    assert_eq!(call(&mut state, 1, "//Eve", &stake(val)), Err(too_many));
    call(&mut state, 1, "//Eve", &stake(hotkey(most))).expect("the hotkey is in the list");
}

fn set_children(hotkey: &str, netuid: u16, children: &[(u64, &str)]) -> Call {
    let children = children.iter().map(|(part, child)| (*part, account(child))).collect();
    Call::SetChildren { hotkey: account(hotkey), netuid, children }
}

fn set_take(hotkey: &str, netuid: u16, take: u16) -> Call {
    Call::SetChildkeyTake { hotkey: account(hotkey), netuid, take }
}

fn lend(hotkey: &str, enabled: bool) -> Call {
    Call::SetAutoParentDelegationEnabled { hotkey: account(hotkey), enabled }
}

/// //Eve owns //hot.
fn with_hotkey(state: &mut Overlay<'_>) {
    stakes::own(state, &account("//hot"), &account("//Eve"));
}

#[test]
fn errors_of_setting_children() {
    let without_stake = |state: &mut Overlay<'_>| {
        with_hotkey(state);
        with_network(state, |network| network.stake_threshold = 1);
        children::set(state, 1, &account("//p"), vec![(1, account("//hot"))]);
    };
    let twice = [(1, "//hot"), (1, "//hot")];
    let on_root = set_children("//hot", ROOT, &twice);
    check_errors(
        200,
        vec![
            ("on root", with_hotkey, "//Bob", on_root, CallError::RegistrationNotPermittedOnRootSubnet),
            (
                "no such subnet",
                with_hotkey,
                "//Bob",
                set_children("//hot", 9, &twice),
                CallError::SubnetNotExists,
            ),
            (
                "somebody else's hotkey",
                with_hotkey,
                "//Bob",
                set_children("//hot", 1, &twice),
                CallError::NonAssociatedColdKey,
            ),
            (
                "6 children",
                with_hotkey,
                "//Eve",
                set_children("//hot", 1, &[(1, "//hot"); 6]),
                CallError::TooManyChildren,
            ),
            (
                "a repeated child",
                with_hotkey,
                "//Eve",
                set_children("//hot", 1, &twice),
                CallError::DuplicateChild,
            ),
            (
                "the hotkey is its own child",
                with_hotkey,
                "//Eve",
                set_children("//hot", 1, &twice[..1]),
                CallError::InvalidChild,
            ),
            (
                "above 100%",
                with_hotkey,
                "//Eve",
                set_children("//hot", 1, &[(u64::MAX, "//1"), (u64::MAX, "//2")]),
                CallError::ProportionOverflow,
            ),
            (
                "the child is also a parent",
                without_stake,
                "//Eve",
                set_children("//hot", 1, &[(1, "//p")]),
                CallError::ChildParentInconsistency,
            ),
            (
                "too little stake",
                without_stake,
                "//Eve",
                set_children("//hot", 1, &[(1, "//a")]),
                CallError::NotEnoughStakeToSetChildkeys,
            ),
            (
                "too little stake, and no children to remove",
                without_stake,
                "//Eve",
                set_children("//hot", 1, &[]),
                CallError::NotEnoughStakeToSetChildkeys,
            ),
        ],
    );
}

#[test]
fn children_can_be_set_again_at_once_and_given_up_without_stake() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    with_hotkey(&mut state);
    let (hotkey, block) = (account("//hot"), 50 + u64::from(params::subnet(&state, 1).tempo));
    let asked = call(&mut state, 50, "//Eve", &set_children("//hot", 1, &[(1, "//a")]));
    let children = vec![(1, account("//a"))];
    assert_eq!(asked, Ok(vec![Event::SetChildrenScheduled { hotkey, netuid: 1, block, children }]));
    with_network(&mut state, |network| network.stake_threshold = 1);
    assert!(call(&mut state, 50, "//Eve", &set_children("//hot", 1, &[])).is_ok());
}

#[test]
fn under_495_children_can_be_set_again_only_after_150_blocks() {
    let base = chain_of(495).state;
    let mut state = Overlay::new(&base);
    with_hotkey(&mut state);
    let (hotkey, block) = (account("//hot"), 50 + params::network(&state).pending_childkey_cooldown);
    let asked = call(&mut state, 50, "//Eve", &set_children("//hot", 1, &[(1, "//a")]));
    let children = vec![(1, account("//a"))];
    assert_eq!(asked, Ok(vec![Event::SetChildrenScheduled { hotkey, netuid: 1, block, children }]));
    with_network(&mut state, |network| network.stake_threshold = 1);
    let none = set_children("//hot", 1, &[]);
    assert_eq!(call(&mut state, 199, "//Eve", &none), Err(CallError::TxRateLimitExceeded));
    assert_eq!(
        call(&mut state, 199, "//Bob", &none),
        Err(CallError::TxRateLimitExceeded),
        "before the owner"
    );
    assert!(call(&mut state, 200, "//Eve", &none).is_ok());
}

#[test]
fn errors_of_setting_a_take() {
    let raised = |state: &mut Overlay<'_>| {
        with_hotkey(state);
        call(state, 1, "//Eve", &set_take("//hot", 1, 10)).expect("no rate limit applies yet");
    };
    let with_minimum = |state: &mut Overlay<'_>| {
        with_hotkey(state);
        with_params(state, |params| params.min_childkey_take = 5);
    };
    check_errors(
        216_000,
        vec![
            (
                "somebody else's hotkey",
                with_hotkey,
                "//Bob",
                set_take("//hot", 9, 11_797),
                CallError::NonAssociatedColdKey,
            ),
            (
                "no such subnet",
                with_hotkey,
                "//Eve",
                set_take("//hot", 9, 11_797),
                CallError::SubnetNotExists,
            ),
            ("too much", with_hotkey, "//Eve", set_take("//hot", 1, 11_797), CallError::InvalidChildkeyTake),
            ("too little", with_minimum, "//Eve", set_take("//hot", 1, 4), CallError::InvalidChildkeyTake),
            (
                "too soon",
                raised,
                "//Eve",
                set_take("//hot", 1, 11),
                CallError::TxChildkeyTakeRateLimitExceeded,
            ),
        ],
    );
}

#[test]
fn a_take_may_fall_at_any_time_and_that_sets_the_clock_too() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    with_hotkey(&mut state);
    let (hotkey, day) = (account("//hot"), 216_000);
    let set = Ok(vec![Event::ChildKeyTakeSet { hotkey, take: 10 }]);
    assert_eq!(call(&mut state, 1, "//Eve", &set_take("//hot", 1, 10)), set);
    assert!(call(&mut state, 2, "//Eve", &set_take("//hot", 1, 9)).is_ok());
    let raise = set_take("//hot", 1, 10);
    assert_eq!(call(&mut state, 1 + day, "//Eve", &raise), Err(CallError::TxChildkeyTakeRateLimitExceeded));
    assert!(call(&mut state, 2 + day, "//Eve", &raise).is_ok());
    with_params(&mut state, |params| params.min_childkey_take = 20);
    assert_eq!(children::take(&state, 1, &hotkey), 20);
}

#[test]
fn root_validators_lend_to_the_owner_of_a_new_subnet_unless_they_opt_out() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    for (coldkey, hotkey) in [("//Eve", "//yes"), ("//Ferdie", "//no")] {
        let register = Call::RootRegister { hotkey: account(hotkey) };
        assert!(call(&mut state, u64::from(hotkey == "//no") + 200, coldkey, &register).is_ok());
        let mut root = crate::ledger::subnets::state_of(&state, ROOT).expect("root");
        root.registrations = Default::default();
        crate::ledger::subnets::put_state(&mut state, ROOT, &root);
    }
    assert_eq!(call(&mut state, 201, "//Eve", &lend("//no", false)), Err(CallError::NonAssociatedColdKey));
    let hotkey = account("//no");
    let said = Ok(vec![Event::AutoParentDelegationEnabledSet { hotkey, enabled: false }]);
    assert_eq!(call(&mut state, 201, "//Ferdie", &lend("//no", false)), said);

    let create = Call::RegisterNetwork { hotkey: account("//new") };
    let events = call(&mut state, 100_000, "//Alice", &create).expect("//Alice is rich");
    let netuid = events.iter().find_map(|event| match event {
        Event::NetworkAdded { netuid, .. } => Some(*netuid),
        _ => None,
    });
    let parents = children::parents(&state, netuid.expect("a subnet"), &account("//new"));
    assert!(parents.contains(&(u64::MAX, account("//yes"))));
    assert!(!parents.iter().any(|(_, parent)| *parent == hotkey));
}

#[test]
fn under_425_only_a_member_of_root_can_opt_out() {
    let base = chain_of(425).state;
    let mut state = Overlay::new(&base);
    with_hotkey(&mut state);
    assert_eq!(
        call(&mut state, 1, "//Eve", &lend("//hot", false)),
        Err(CallError::HotKeyNotRegisteredInSubNet)
    );
}

#[test]
fn stake_that_is_lent_counts_for_the_child() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    with_hotkey(&mut state);
    stakes::increase(&mut state, 1, &account("//hot"), &account("//Eve"), Alpha::new(1_000));
    let before = children::stake_weight(&state, 1, &account("//val-b"));
    children::set(&mut state, 1, &account("//hot"), vec![(u64::MAX, account("//val-b"))]);
    assert_eq!(children::stake_weight(&state, 1, &account("//val-b")), before + 1_000);
    assert_eq!(children::stake_weight(&state, 1, &account("//hot")), 0);
}
