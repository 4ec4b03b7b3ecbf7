//! Swaps of hotkeys and coldkeys.

mod runtime_608;

use crate::{
    calls::tests::*,
    ledger::{
        registration,
        swaps::{self, Announcement, coldkey_hash},
    },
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

#[test]
fn the_hash_of_a_coldkey_is_blake2b_256() {
    let expected = "17cdc7bca3f2a0bda60c6de5b96f82a36239b44bde397a3862d529ba8b3d7c62";
    assert_eq!(hex::encode(coldkey_hash(&AccountId([7; 32])).0), expected);
}

/// Stores an announced swap from //Alice to //fresh, which is possible from block 100 on.
fn announced(state: &mut Overlay<'_>) {
    let pending = Announcement {
        new_coldkey_hash: coldkey_hash(&account("//fresh")),
        executable_at: 100,
        disputed: false,
        accepted: false,
    };
    swaps::set_announcement(state, &account("//Alice"), Some(&pending));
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
                "too soon",
                |state| {
                    swaps::set_clock(state, &account("//Alice"), 49);
                    stakes::increase(state, ROOT, &account("//new"), &account("//Alice"), Alpha::new(1));
                },
                "//Alice",
                hotkey("//val-a", "//new", None),
                CallError::HotKeySetTxRateLimitExceeded,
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
    assert_eq!(events, [price_paid("//Alice", "0.001"), expected]);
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
    assert_eq!(issuance::issuance(&state).total, issued.saturating_sub(cost));
    assert_eq!(violations(&state), []);
}

#[test]
fn a_swap_on_all_subnets_moves_stake_and_claims() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    let (old, new, alice) = (account("//val-a"), account("//new"), account("//Alice"));
    claims::credit(&mut state, 1, &old, Alpha::new(1_000_000));
    subnets::update(&mut state, 1, |subnet| {
        subnet.alpha_out = subnet.alpha_out.saturating_add(Alpha::new(1_000_000));
    });
    stakes::set_take(&mut state, &old, 77, 5);
    let (owed, stake) = (claims::owed(&state, 1, &old, &alice), stakes::stake(&state, ROOT, &old, &alice));
    assert!(owed > Alpha::ZERO && stake > Alpha::ZERO);
    let events = call(&mut state, 50, "//Alice", &hotkey("//val-a", "//new", None)).expect("works");
    assert_eq!(
        events,
        [
            price_paid("//Alice", "0.1"),
            Event::HotkeySwapped { coldkey: alice, old_hotkey: old, new_hotkey: new }
        ]
    );
    assert_eq!(
        (claims::owed(&state, 1, &old, &alice), claims::owed(&state, 1, &new, &alice)),
        (Alpha::ZERO, owed)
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
    let root_swap = Call::SwapColdkey { old_coldkey: account("//Eve"), new_coldkey: account("//fresh") };
    let reset = Call::ResetColdkeySwap { coldkey: account("//Alice") };
    let again = CallError::ColdkeySwapReannouncedTooEarly;
    check_errors(
        99,
        vec![
            (
                "no money",
                |_| {},
                "//nobody",
                announce("//fresh"),
                CallError::NotEnoughBalanceToPaySwapColdKey,
            ),
            ("replaced too early", announced, "//Alice", announce("//other"), again),
            (
                "withdrawn too early",
                announced,
                "//Alice",
                Call::ClearColdkeySwapAnnouncement,
                CallError::ColdkeySwapClearTooEarly,
            ),
            (
                "nothing announced",
                |_| {},
                "//Eve",
                swap_to("//fresh"),
                CallError::ColdkeySwapAnnouncementNotFound,
            ),
            (
                "nothing to dispute",
                |_| {},
                "//Eve",
                Call::DisputeColdkeySwap,
                CallError::ColdkeySwapAnnouncementNotFound,
            ),
            (
                "nothing to withdraw",
                |_| {},
                "//Eve",
                Call::ClearColdkeySwapAnnouncement,
                CallError::ColdkeySwapAnnouncementNotFound,
            ),
            (
                "another coldkey was announced",
                announced,
                "//Alice",
                swap_to("//other"),
                CallError::AnnouncedColdkeyHashDoesNotMatch,
            ),
            ("too early", announced, "//Alice", swap_to("//fresh"), CallError::ColdkeySwapTooEarly),
            ("not governance", |_| {}, "//Eve", root_swap, CallError::BadOrigin),
            ("not governance", |_| {}, "//Eve", reset, CallError::BadOrigin),
            (
                "the new coldkey already has stake",
                |_| {},
                "//Alice",
                Call::SwapColdkey { old_coldkey: account("//Eve"), new_coldkey: account("//Alice") },
                CallError::ColdKeyAlreadyAssociated,
            ),
            (
                "the new coldkey is a hotkey",
                |_| {},
                "//Alice",
                Call::SwapColdkey { old_coldkey: account("//Eve"), new_coldkey: account("//m1") },
                CallError::NewColdKeyIsHotkey,
            ),
            (
                "an announcement blocks other calls",
                announced,
                "//Alice",
                hotkey("//m1", "//m1", None),
                CallError::ColdkeySwapAnnounced,
            ),
            (
                "a dispute blocks even the announced swap",
                |state| {
                    announced(state);
                    call(state, 1, "//Alice", &Call::DisputeColdkeySwap).expect("works");
                },
                "//Alice",
                swap_to("//fresh"),
                CallError::ColdkeySwapDisputed,
            ),
        ],
    );
}

#[test]
fn everything_of_a_coldkey_moves() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    let (alice, fresh, val) = (account("//Alice"), account("//fresh"), account("//val-a"));
    identities::set_identity(&mut state, &alice, &Identity::default());
    stakes::set_auto_stake(&mut state, &alice, 1, &val);
    claims::credit(&mut state, 1, &val, Alpha::new(1_000_000));
    let owed = claims::owed(&state, 1, &val, &alice);
    let stakes_of =
        |state: &dyn StateRead, coldkey| [ROOT, 1].map(|netuid| stakes::stake(state, netuid, &val, coldkey));
    let held = stakes_of(&state, &alice);
    let hotkeys = stakes::owned_hotkeys(&state, &alice);

    let events = call(&mut state, 1, "//Alice", &announce("//fresh")).expect("works");
    let new_coldkey_hash = coldkey_hash(&fresh);
    assert_eq!(
        events,
        [price_paid("//Alice", "0.1"), Event::ColdkeySwapAnnounced { who: alice, new_coldkey_hash }]
    );
    let balance = accounts::balance(&state, &alice);
    let events = call(&mut state, 36_001, "//Alice", &swap_to("//fresh")).expect("works");
    assert_eq!(events, [Event::ColdkeySwapped { old_coldkey: alice, new_coldkey: fresh }]);

    assert_eq!((accounts::balance(&state, &alice), accounts::balance(&state, &fresh)), (Tao::ZERO, balance));
    assert_eq!((stakes_of(&state, &alice), stakes_of(&state, &fresh)), ([Alpha::ZERO; 2], held));
    assert_eq!(
        (claims::owed(&state, 1, &val, &alice), claims::owed(&state, 1, &val, &fresh)),
        (Alpha::ZERO, owed)
    );
    assert_eq!(
        (stakes::owned_hotkeys(&state, &alice), stakes::owned_hotkeys(&state, &fresh)),
        (vec![], hotkeys)
    );
    assert_eq!(stakes::auto_stake(&state, &fresh, 1), Some(val));
    assert_eq!(identities::identity(&state, &fresh), Some(Identity::default()));
    assert_eq!(subnets::subnet(&state, 1).expect("subnet 1").owner, Some(fresh));
    assert_eq!(swaps::announcement(&state, &alice), None);
}

#[test]
fn an_announcement_can_be_replaced_disputed_and_ended() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    announced(&mut state);
    // The swap is possible from block 100 on. The announcement can be replaced 7,200 blocks after that, without another
    // payment.
    let balance = accounts::balance(&state, &account("//Alice"));
    call(&mut state, 7_300, "//Alice", &announce("//other")).expect("works");
    assert_eq!(accounts::balance(&state, &account("//Alice")), balance);
    let events = call(&mut state, 50_500, "//Alice", &Call::ClearColdkeySwapAnnouncement).expect("works");
    assert_eq!(events, [Event::ColdkeySwapCleared { who: account("//Alice") }]);

    announced(&mut state);
    let events = call(&mut state, 1, "//Alice", &Call::DisputeColdkeySwap).expect("works");
    assert_eq!(events, [Event::ColdkeySwapDisputed { coldkey: account("//Alice") }]);
    // //Alice is also the sudo account, which can always end a dispute.
    let reset = Call::ResetColdkeySwap { coldkey: account("//Alice") };
    let events = call(&mut state, 2, "//Alice", &reset).expect("works");
    assert_eq!(events, [Event::ColdkeySwapReset { who: account("//Alice") }]);
    assert_eq!(swaps::announcement(&state, &account("//Alice")), None);
}

#[test]
fn an_announced_coldkey_makes_no_other_calls() {
    let mut chain = chain();
    chain.produce(vec![signed(&chain, "//Eve", announce("//fresh"))]);
    let pay = signed(&chain, "//Eve", Call::Transfer { to: account("//Bob"), amount: Tao::whole(1) });
    let refused = Err(InvalidTransaction::Call(CallError::ColdkeySwapAnnounced));
    assert_eq!(admit(&chain.state, 2, &pay), refused);
    let (block, _) = chain.produce(vec![pay]);
    assert!(block.transactions.is_empty());
    let dispute = signed(&chain, "//Eve", Call::DisputeColdkeySwap);
    assert_eq!(admit(&chain.state, 3, &dispute), Ok(()));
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
    call(&mut state, 1, "//Two", &announce("//fresh")).expect("works");
    // To block the swap, //Ferdie claims //fresh as a hotkey and transfers stake to //fresh.
    let give = Call::TransferStake {
        destination_coldkey: fresh,
        hotkey: val,
        origin_netuid: 1,
        destination_netuid: 1,
        amount: gift,
        min_received: Alpha::ZERO,
    };
    call(&mut state, 2, "//Ferdie", &Call::TryAssociateHotkey { hotkey: fresh }).expect("the call succeeds");
    call(&mut state, 2, "//Ferdie", &give).expect("the call succeeds");
    let stopped = call(&mut state, 36_001, "//Two", &swap_to("//fresh"));
    assert_eq!(stopped, Err(CallError::ColdKeyAlreadyAssociated));
    call(&mut state, 36_002, "//fresh", &Call::SetRejectLockedAlpha { enabled: false }).expect("works");
    // //Ferdie cannot stop the swap, even with a gift of stake that is locked for another hotkey.
    let all = stake(&state, &account("//Ferdie"));
    call(&mut state, 36_002, "//Ferdie", &lock(account("//val-c"), all)).expect("works");
    call(&mut state, 36_002, "//Ferdie", &give).expect("the call succeeds");
    call(&mut state, 36_003, "//Two", &swap_to("//fresh")).expect("the swap succeeds");
    let missing = own.units() + 2 * gift.units() - stake(&state, &fresh).units();
    assert!(missing < 4 && stake(&state, &two).is_zero(), "{missing} units of alpha are missing");
    assert_eq!(locks::lock(&state, 1, &fresh).map(|(hotkey, _)| hotkey), Some(val));
    assert_eq!(violations(&state), []);
}

#[test]
fn stakers_of_the_new_hotkey_get_nothing_of_old_dividends() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    let (old, new) = (account("//val-a"), account("//new"));
    let owed = |state: &Overlay<'_>, hotkey, coldkey| claims::owed(state, 1, hotkey, &account(coldkey));
    claims::credit(&mut state, 1, &old, Alpha::new(1_000_000));
    let before = owed(&state, &old, "//Alice");
    stakes::own(&mut state, &new, &account("//Alice"));
    let stake = Call::AddStake { hotkey: new, netuid: ROOT, amount: Tao::whole(1_000) };
    call(&mut state, 49, "//Eve", &stake).expect("the call succeeds");
    call(&mut state, 50, "//Alice", &hotkey("//val-a", "//new", None)).expect("the swap succeeds");
    assert!(before > Alpha::ZERO);
    assert_eq!((owed(&state, &new, "//Alice"), owed(&state, &new, "//Eve")), (before, Alpha::ZERO));
}

#[test]
fn a_coldkey_about_to_be_swapped_pays_neither_large_tips_nor_for_calls_that_fail() {
    let mut chain = chain();
    chain.produce(vec![signed(&chain, "//Eve", announce("//fresh"))]);
    let balance = accounts::balance(&chain.state, &account("//Eve"));
    let tipped = Body { tip: Tao::new(1_000_000_001), ..body(&chain, "//Eve", swap_to("//fresh")) };
    let dispute = |chain: &MemoryChain, tip| {
        let body = body(chain, "//Eve", Call::DisputeColdkeySwap);
        Transaction::sign(&key("//Eve"), Body { tip: Tao::new(tip), ..body })
    };
    let refusals = [
        (Transaction::sign(&key("//Eve"), tipped), CallError::TipTooHigh),
        (dispute(&chain, 1_000_000_001), CallError::TipTooHigh),
        (signed(&chain, "//Eve", swap_to("//fresh")), CallError::ColdkeySwapTooEarly),
        (signed(&chain, "//Eve", Call::ClearColdkeySwapAnnouncement), CallError::ColdkeySwapClearTooEarly),
    ];
    for (transaction, error) in refusals {
        assert_eq!(admit(&chain.state, 2, &transaction), Err(InvalidTransaction::Call(error)));
        let (block, _) = chain.produce(vec![transaction]);
        assert!(block.transactions.is_empty(), "{error}");
    }
    assert_eq!(accounts::balance(&chain.state, &account("//Eve")), balance);
    let (block, _) = chain.produce(vec![dispute(&chain, 1_000_000_000)]);
    assert_eq!(block.transactions.len(), 1);
}

#[test]
fn a_swap_never_raises_the_take_of_those_it_moves() {
    let base = dev_state();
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

#[test]
fn a_slot_on_root_that_others_asked_for_does_not_stop_a_swap() {
    let base = dev_state();
    for both in [false, true] {
        let mut state = Overlay::new(&base);
        let (old, new) = (account("//val-b"), account("//new"));
        stakes::own(&mut state, &new, &account("//Ferdie"));
        let root = |hotkey| Call::RootRegister { hotkey };
        call(&mut state, 101, "//Eve", &root(new)).expect("the call succeeds");
        if both {
            subnets::update(&mut state, ROOT, |root| root.registrations = Default::default());
            call(&mut state, 102, "//Ferdie", &root(old)).expect("works");
        }
        call(&mut state, 103, "//Ferdie", &hotkey("//val-b", "//new", None)).expect("works");
        assert!(neurons::uid(&state, ROOT, &new).is_some() && children::lends_to_new_subnets(&state, &new));
        assert_eq!(neurons::uid(&state, ROOT, &old).is_some(), both);
        assert_eq!(violations(&state), []);
    }
}

#[test]
fn automatic_stakes_of_miners_follow_a_swapped_hotkey() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    let (old, new) = (account("//val-b"), account("//new"));
    // //Three has a miner on subnet 1, and //idle does not.
    for coldkey in ["//Three", "//idle"] {
        stakes::set_auto_stake(&mut state, &account(coldkey), 1, &old);
    }
    call(&mut state, 50, "//Ferdie", &hotkey("//val-b", "//new", None)).expect("works");
    assert_eq!(stakes::auto_stake(&state, &account("//Three"), 1), Some(new));
    assert_eq!(stakes::auto_stake(&state, &account("//idle"), 1), None, "the old hotkey has no owner");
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
