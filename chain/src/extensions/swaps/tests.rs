//! Swaps of hotkeys and coldkeys.

mod older;
mod runtime_608;

use crate::{
    calls::tests::*,
    ledger::{
        registration,
        swaps::{self, coldkey_hash},
    },
    params::runtimes::Runtime,
    testing::chain_of,
};

pub(crate) fn hotkey(old: &str, new: &str, netuid: Option<u16>) -> Call {
    Call::SwapHotkey { hotkey: account(old), new_hotkey: account(new), netuid }
}

pub(crate) fn announce(new: &str) -> Call {
    Call::AnnounceColdkeySwap { new_coldkey_hash: coldkey_hash(&account(new)) }
}

pub(crate) fn swap_to(new: &str) -> Call {
    Call::SwapColdkeyAnnounced { new_coldkey: account(new) }
}

fn swap_now(new: &str) -> Call {
    Call::SwapColdkeyNow { new_coldkey: account(new) }
}

#[test]
fn the_hash_of_a_coldkey_is_blake2b_256() {
    let expected = "17cdc7bca3f2a0bda60c6de5b96f82a36239b44bde397a3862d529ba8b3d7c62";
    assert_eq!(hex::encode(coldkey_hash(&AccountId([7; 32])).0), expected);
}

#[test]
fn errors_of_hotkeys() {
    check_errors_under_all_revisions(
        50,
        &[
            (
                "not the owner",
                |_| {},
                "//Eve",
                hotkey("//val-a", "//new", None),
                CallError::NonAssociatedColdKey,
            ),
            (
                "the new hotkey has another owner",
                |_| {},
                "//Alice",
                hotkey("//val-a", "//m1", None),
                CallError::NonAssociatedColdKey,
            ),
            (
                "the new hotkey equals the old hotkey",
                |_| {},
                "//Alice",
                hotkey("//val-a", "//val-a", None),
                CallError::NewHotKeyIsSameWithOld,
            ),
            (
                "no such subnet",
                |_| {},
                "//Alice",
                hotkey("//val-a", "//new", Some(9)),
                CallError::SubnetNotExists,
            ),
            (
                "the new hotkey is already registered",
                |state| {
                    stakes::own(state, &account("//new"), &account("//Alice"));
                    registration::append(state, 1, &account("//new"), 3);
                },
                "//Alice",
                hotkey("//val-a", "//new", None),
                CallError::HotKeyAlreadyRegisteredInSubNet,
            ),
            (
                "the new hotkey has root stake",
                |state| stakes::increase(state, ROOT, &account("//new"), &account("//Alice"), Alpha::new(1)),
                "//Alice",
                hotkey("//val-a", "//new", None),
                CallError::NewHotKeyNotCleanForRootSwap,
            ),
            (
                "no money",
                |state| stakes::own(state, &account("//poor-hotkey"), &account("//nobody")),
                "//nobody",
                hotkey("//poor-hotkey", "//new", Some(1)),
                CallError::NotEnoughBalanceToPaySwapHotKey,
            ),
            (
                "a second swap on the same subnet comes too soon",
                |state| swaps::set_subnet_clock(state, 1, &account("//Alice"), 1),
                "//Alice",
                hotkey("//val-a", "//new", Some(1)),
                CallError::HotKeySwapOnSubnetIntervalNotPassed,
            ),
        ],
    );
}

#[test]
fn a_swap_on_one_subnet_moves_everything_there() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    let (old, new, alice) = (account("//val-a"), account("//new"), account("//Alice"));
    let (stake, root) = (stakes::stake(&state, 1, &old, &alice), stakes::stake(&state, ROOT, &old, &alice));
    let (issued, balance) = (issuance::issuance(&state).total, accounts::balance(&state, &alice));
    let events = call(&mut state, 50, "//Alice", &hotkey("//val-a", "//new", Some(1))).expect("works");
    let expected =
        Event::HotkeySwappedOnSubnet { coldkey: alice, old_hotkey: old, new_hotkey: new, netuid: 1 };
    let owner_hotkey = Event::SubnetOwnerHotkeySet { netuid: 1, hotkey: new };
    assert_eq!(events, [price_paid("//Alice", "0.001"), owner_hotkey, expected]);
    assert_eq!((neurons::uid(&state, 1, &old), neurons::uid(&state, 1, &new)), (None, Some(0)));
    assert_eq!(subnets::subnet(&state, 1).expect("subnet 1").owner_hotkey, Some(new));
    assert_eq!(
        (stakes::stake(&state, 1, &old, &alice), stakes::stake(&state, 1, &new, &alice)),
        (Alpha::ZERO, stake)
    );
    // The swap applied only to subnet 1, so the root stake stays with the old hotkey.
    assert_eq!(stakes::stake(&state, ROOT, &old, &alice), root);
    assert_eq!((stakes::owner(&state, &old), stakes::owner(&state, &new)), (Some(alice), Some(alice)));
    let cost = Tao::new(1_000_000);
    assert_eq!(accounts::balance(&state, &alice), balance.saturating_sub(cost));
    assert_eq!(issuance::issuance(&state).total, issued, "the price is burned, and so stays issued");
    assert_eq!(violations(&state), []);
}

#[test]
fn a_swap_on_all_subnets_moves_stake_owner_and_take() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    let (old, new, alice) = (account("//val-a"), account("//new"), account("//Alice"));
    stakes::set_take(&mut state, &old, 77, 5);
    let stake = stakes::stake(&state, ROOT, &old, &alice);
    assert!(stake > Alpha::ZERO);
    let events = call(&mut state, 50, "//Alice", &hotkey("//val-a", "//new", None)).expect("works");
    assert_eq!(
        events,
        [
            price_paid("//Alice", "0.1"),
            Event::SubnetOwnerHotkeySet { netuid: 1, hotkey: new },
            Event::HotkeySwapped { coldkey: alice, old_hotkey: old, new_hotkey: new }
        ]
    );
    assert_eq!(stakes::stake(&state, ROOT, &new, &alice), stake);
    assert_eq!((stakes::owner(&state, &old), stakes::owner(&state, &new)), (None, Some(alice)));
    assert_eq!((stakes::take(&state, &old), stakes::take(&state, &new)), (None, Some(77)));
    assert_eq!((stakes::take_set_at(&state, &old), stakes::take_set_at(&state, &new)), (0, 5));
    assert_eq!(violations(&state), []);
}

#[test]
fn stake_stays_behind_on_request_and_so_does_its_owner() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    let (old, new, alice) = (account("//val-a"), account("//new"), account("//Alice"));
    let stake = stakes::stake(&state, 1, &old, &alice);
    let swap = Call::SwapHotkeyV2 { hotkey: old, new_hotkey: new, netuid: None, keep_stake: true };
    call(&mut state, 50, "//Alice", &swap).expect("works");
    assert_eq!(neurons::uid(&state, 1, &new), Some(0));
    assert_eq!(
        (stakes::stake(&state, 1, &old, &alice), stakes::stake(&state, 1, &new, &alice)),
        (stake, Alpha::ZERO)
    );
    assert_eq!((stakes::owner(&state, &old), stakes::owner(&state, &new)), (Some(alice), Some(alice)));
    assert_eq!(violations(&state), []);
}

#[test]
fn errors_of_coldkeys() {
    let replace_eve = |new| Call::SwapColdkey { old_coldkey: account("//Eve"), new_coldkey: account(new) };
    let reset = Call::ResetColdkeySwap { coldkey: account("//Alice") };
    let not_found = CallError::ColdkeySwapAnnouncementNotFound;
    check_errors(
        99,
        vec![
            ("announcements are closed", |_| {}, "//Eve", announce("//fresh"), CallError::Deprecated),
            ("nothing announced", |_| {}, "//Eve", swap_to("//fresh"), not_found),
            ("nothing to dispute", |_| {}, "//Eve", Call::DisputeColdkeySwap, not_found),
            ("nothing to withdraw", |_| {}, "//Eve", Call::ClearColdkeySwapAnnouncement, not_found),
            ("not governance", |_| {}, "//Eve", replace_eve("//fresh"), CallError::BadOrigin),
            ("not governance", |_| {}, "//Eve", reset, CallError::BadOrigin),
            (
                "the new coldkey is a hotkey",
                |_| {},
                "//Alice",
                replace_eve("//m1"),
                CallError::NewColdKeyIsHotkey,
            ),
            (
                "the new coldkey has a lock",
                |state| {
                    let lock =
                        Call::LockStake { hotkey: account("//val-b"), netuid: 1, amount: Alpha::whole(1) };
                    call(state, 99, "//Two", &lock).expect("works");
                },
                "//Alice",
                replace_eve("//Two"),
                CallError::ActiveLockExists,
            ),
            (
                "a freeze blocks the swap",
                |state| {
                    call(state, 1, "//Eve", &Call::FreezeColdkey { coldkey: account("//Eve") })
                        .expect("works");
                },
                "//Eve",
                swap_now("//fresh"),
                CallError::ColdkeySwapDisputed,
            ),
        ],
    );
}

/// Checks that `swap` moves everything of //Alice to //fresh, for 0.1 TAO.
fn check_everything_moves(state: &mut Overlay<'_>, swap: impl FnOnce(&mut Overlay<'_>)) {
    let (alice, fresh, val) = (account("//Alice"), account("//fresh"), account("//val-a"));
    identities::set_identity(state, &alice, &Identity::default());
    stakes::set_auto_stake(state, &alice, 1, &val);
    let stakes_of =
        |state: &dyn StateRead, coldkey| [ROOT, 1].map(|netuid| stakes::stake(state, netuid, &val, coldkey));
    let held = stakes_of(state, &alice);
    let hotkeys = stakes::owned_hotkeys(state, &alice);
    let left = accounts::balance(state, &alice).saturating_sub(Tao::new(100_000_000));

    swap(state);

    assert_eq!((accounts::balance(state, &alice), accounts::balance(state, &fresh)), (Tao::ZERO, left));
    assert_eq!((stakes_of(state, &alice), stakes_of(state, &fresh)), ([Alpha::ZERO; 2], held));
    assert_eq!(
        (stakes::owned_hotkeys(state, &alice), stakes::owned_hotkeys(state, &fresh)),
        (vec![], hotkeys)
    );
    assert_eq!(stakes::auto_stake(state, &fresh, 1), Some(val));
    assert_eq!(identities::identity(state, &fresh), Some(Identity::default()));
    assert_eq!(subnets::subnet(state, 1).expect("subnet 1").owner, Some(fresh));
}

#[test]
fn everything_of_a_coldkey_moves() {
    check_everything_moves(&mut Overlay::new(&dev_state()), |state| {
        let events = call(state, 1, "//Alice", &swap_now("//fresh")).expect("works");
        let swapped =
            Event::ColdkeySwapped { old_coldkey: account("//Alice"), new_coldkey: account("//fresh") };
        assert_eq!(events, [price_paid("//Alice", "0.1"), swapped]);
    });
}

#[test]
fn a_frozen_coldkey_gets_no_call_into_a_block() {
    let mut chain = chain();
    chain.produce(vec![signed(&chain, "//Eve", Call::FreezeColdkey { coldkey: account("//Eve") })]);
    let pay = signed(&chain, "//Eve", Call::Transfer { to: account("//Bob"), amount: Tao::whole(1) });
    assert_eq!(admit(&chain.state, 2, &pay), Err(InvalidTransaction::Call(CallError::ColdkeySwapDisputed)));
    assert!(chain.produce(vec![pay]).0.transactions.is_empty());
}

#[test]
fn a_free_swap_needs_no_balance() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    with_network(&mut state, |network| network.key_swap_on_subnet_cost = 0);
    stakes::own(&mut state, &account("//hotkey"), &account("//nobody"));
    let swapped = call(&mut state, 50, "//nobody", &hotkey("//hotkey", "//new", Some(1)));
    assert!(swapped.is_ok(), "{swapped:?}");
}

#[test]
fn others_cannot_prevent_an_agreed_coldkey_swap() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    let (two, fresh, val) = (account("//Two"), account("//fresh"), account("//val-b"));
    let stake = |state: &Overlay<'_>, coldkey: &AccountId| stakes::stake(state, 1, &val, coldkey);
    let (own, gift) = (stake(&state, &two), Alpha::new(100_000_000));
    let lock = |hotkey, amount| Call::LockStake { hotkey, netuid: 1, amount };
    call(&mut state, 1, "//Two", &lock(val, own)).expect("works");
    call(&mut state, 1, "//fresh", &Call::AllowColdkeySwapFrom { source_coldkey: Some(two) }).expect("works");
    // To block the swap, //Ferdie tries to claim //fresh as a hotkey, and to give it stake and a lock.
    let give = Call::TransferStake {
        destination_coldkey: fresh,
        hotkey: val,
        origin_netuid: 1,
        destination_netuid: 1,
        amount: gift,
        min_received: Alpha::ZERO,
    };
    let claimed = call(&mut state, 2, "//Ferdie", &Call::TryAssociateHotkey { hotkey: fresh });
    assert_eq!(claimed, Err(CallError::ColdkeySwapDestinationReserved));
    call(&mut state, 2, "//Ferdie", &give).expect("the call succeeds");
    let all = stake(&state, &account("//Ferdie"));
    call(&mut state, 2, "//Ferdie", &lock(account("//val-c"), all)).expect("works");
    assert_eq!(call(&mut state, 2, "//Ferdie", &give), Err(CallError::AccountRejectsLockedAlpha));

    call(&mut state, 3, "//Two", &swap_now("//fresh")).expect("the swap succeeds");
    let missing = own.units() + gift.units() - stake(&state, &fresh).units();
    assert!(missing < 4 && stake(&state, &two).is_zero(), "{missing} units of alpha are missing");
    assert_eq!(locks::lock(&state, 1, &fresh).map(|(hotkey, _)| hotkey), Some(val));
    assert_eq!(violations(&state), []);
}

#[test]
fn a_swap_never_raises_the_take_of_those_it_moves() {
    for runtime in Runtime::ALL {
        let base = chain_of(runtime.number.into()).state;
        let raise = Call::IncreaseTake { hotkey: account("//new"), take: 11_796 };
        for netuid in [Some(1), None] {
            let mut state = Overlay::new(&base);
            let lower = Call::DecreaseTake { hotkey: account("//val-b"), take: 0 };
            call(&mut state, 50, "//Ferdie", &lower).expect("works");
            call(&mut state, 51, "//Ferdie", &hotkey("//val-b", "//new", netuid)).expect("works");
            assert_eq!(stakes::take(&state, &account("//new")), Some(0), "{netuid:?}");
            let raised = call(&mut state, 52, "//Ferdie", &raise);
            assert_eq!(raised, Err(CallError::DelegateTxRateLimitExceeded), "{netuid:?}");
        }
        // A swap does not raise the take for the existing stakers of the new hotkey either.
        let mut state = Overlay::new(&base);
        stakes::own(&mut state, &account("//new"), &account("//Ferdie"));
        stakes::set_take(&mut state, &account("//new"), 5, 9);
        stakes::set_take(&mut state, &account("//val-b"), 500, 10);
        call(&mut state, 51, "//Ferdie", &hotkey("//val-b", "//new", None)).expect("works");
        assert_eq!(stakes::take(&state, &account("//new")), Some(5));
        assert_eq!(stakes::take(&state, &account("//val-b")), None);
    }
}

#[test]
fn only_its_owner_can_give_the_new_hotkey_a_slot_on_root_that_stops_a_swap() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    let register = Call::RootRegister { hotkey: account("//new") };
    stakes::own(&mut state, &account("//new"), &account("//Ferdie"));
    assert_eq!(call(&mut state, 101, "//Eve", &register), Err(CallError::NonAssociatedColdKey));

    call(&mut state, 101, "//Ferdie", &register).expect("works");
    let swapped = call(&mut state, 102, "//Ferdie", &hotkey("//val-b", "//new", None));
    assert_eq!(swapped, Err(CallError::HotKeyAlreadyRegisteredInSubNet));
}

#[test]
fn automatic_stakes_follow_a_swapped_hotkey() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    let (old, new) = (account("//val-b"), account("//new"));
    // //Three has a miner on subnet 1, and //idle does not.
    for coldkey in ["//Three", "//idle"] {
        stakes::set_auto_stake(&mut state, &account(coldkey), 1, &old);
    }
    call(&mut state, 50, "//Ferdie", &hotkey("//val-b", "//new", None)).expect("works");
    assert_eq!(stakes::auto_stake(&state, &account("//Three"), 1), Some(new));
    assert_eq!(stakes::auto_stake(&state, &account("//idle"), 1), Some(new));
}

#[test]
fn a_swap_moves_every_stake_and_makes_none() {
    let base = dev_state();
    let (old, new) = (account("//val-b"), account("//new"));
    for (small, large) in
        [(10_000_000, 100_000_000_000), (1, 7), (333_333_333, 99_999_999), (12_345, 1 << 50)]
    {
        let mut state = Overlay::new(&base);
        stakes::distribute(&mut state, 1, &old, Alpha::new(1_234_567_891));
        stakes::increase(&mut state, 1, &old, &account("//Dave"), Alpha::new(small));
        stakes::increase(&mut state, 1, &old, &account("//Eve"), Alpha::new(large));
        let before = stakes::hotkey_total(&state, 1, &old).units();
        call(&mut state, 50, "//Ferdie", &hotkey("//val-b", "//new", Some(1))).expect("works");
        let (left, moved) = (stakes::hotkey_total(&state, 1, &old), stakes::hotkey_total(&state, 1, &new));
        assert!(left.units() <= 4 && before.abs_diff(moved.units()) <= 4, "{small} {large}: {left} {moved}");
        assert_eq!(stakes::stakers(&state, 1, &old), []);
    }
}
