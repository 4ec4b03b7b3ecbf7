//! Swaps under runtimes 425 and 495, where they differ from today's. There a coldkey announces its swap.

use super::{announce, check_everything_moves, hotkey, swap_to};
use crate::{
    calls::tests::*,
    ledger::swaps::{self, Announcement, coldkey_hash},
    params::revisions::Revision,
    testing::{chain_of, chain_of_revision},
};

#[test]
fn only_runtime_425_and_revision_1_make_a_hotkey_swap_wait_for_tx_rate_limit() {
    let (alice, too_soon) = (account("//Alice"), Some(CallError::HotKeySetTxRateLimitExceeded));
    for (chain, expected) in [
        (chain_of(425), [too_soon; 2]),
        (chain_of_revision(Revision::FIRST), [too_soon; 2]),
        (chain_of(495), [None, Some(CallError::NewHotKeyNotCleanForRootSwap)]),
        (chain(), [None, Some(CallError::NewHotKeyNotCleanForRootSwap)]),
    ] {
        // The rate limit is checked before the new hotkey's root stake.
        let errors = [false, true].map(|has_root_stake| {
            let mut state = Overlay::new(&chain.state);
            swaps::set_clock(&mut state, &alice, 49);
            if has_root_stake {
                stakes::increase(&mut state, ROOT, &account("//new"), &alice, Alpha::new(1));
            }
            call(&mut state, 50, "//Alice", &hotkey("//val-a", "//new", None)).err()
        });
        assert_eq!(errors, expected);
    }
}

#[test]
fn under_425_a_swap_on_all_subnets_moves_stake_and_claims() {
    let base = chain_of(425).state;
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
fn under_425_stakers_of_the_new_hotkey_get_nothing_of_old_dividends() {
    let base = chain_of(425).state;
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
fn under_425_a_slot_on_root_that_others_asked_for_does_not_stop_a_swap() {
    let base = chain_of(425).state;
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
fn automatic_stakes_follow_a_swapped_hotkey_only_for_owners_of_neurons() {
    for base in [425, 495].map(|runtime| chain_of(runtime).state) {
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
fn errors_of_announcements() {
    let again = CallError::ColdkeySwapReannouncedTooEarly;
    let rows: Vec<Row> = vec![
        ("no money", |_| {}, "//nobody", announce("//fresh"), CallError::NotEnoughBalanceToPaySwapColdKey),
        ("replaced too early", announced, "//Alice", announce("//other"), again),
        (
            "withdrawn too early",
            announced,
            "//Alice",
            Call::ClearColdkeySwapAnnouncement,
            CallError::ColdkeySwapClearTooEarly,
        ),
        (
            "another coldkey was announced",
            announced,
            "//Alice",
            swap_to("//other"),
            CallError::AnnouncedColdkeyHashDoesNotMatch,
        ),
        ("too early", announced, "//Alice", swap_to("//fresh"), CallError::ColdkeySwapTooEarly),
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
    ];
    for runtime in [425, 495] {
        let base = chain_of(runtime).state;
        for (name, setup, signer, failing, error) in &rows {
            let [mut before, mut after] = [(); 2].map(|()| Overlay::new(&base));
            setup(&mut before);
            setup(&mut after);
            assert_eq!(call(&mut after, 99, signer, failing), Err(*error), "{name}, runtime {runtime}");
            assert_eq!(
                after.into_changes(),
                before.into_changes(),
                "{name}: the failed call changed the state"
            );
        }
    }
}

#[test]
fn under_425_governance_swaps_no_coldkey_into_a_staker_or_a_hotkey() {
    let base = chain_of(425).state;
    for (new, error) in
        [("//Alice", CallError::ColdKeyAlreadyAssociated), ("//m1", CallError::NewColdKeyIsHotkey)]
    {
        let swap = Call::SwapColdkey { old_coldkey: account("//Eve"), new_coldkey: account(new) };
        assert_eq!(call(&mut Overlay::new(&base), 99, "//Alice", &swap), Err(error));
    }
}

/// Announces the swap of //Alice to //fresh, and makes it after the delay.
fn announce_and_swap(state: &mut Overlay<'_>) {
    let (alice, fresh) = (account("//Alice"), account("//fresh"));
    let events = call(state, 1, "//Alice", &announce("//fresh")).expect("works");
    let announced = Event::ColdkeySwapAnnounced { who: alice, new_coldkey_hash: coldkey_hash(&fresh) };
    assert_eq!(events, [price_paid("//Alice", "0.1"), announced]);

    let events = call(state, 36_001, "//Alice", &swap_to("//fresh")).expect("works");
    assert_eq!(events, [Event::ColdkeySwapped { old_coldkey: alice, new_coldkey: fresh }]);
    assert_eq!(swaps::announcement(state, &alice), None);
}

#[test]
fn an_announced_swap_moves_everything() {
    for runtime in [425, 495] {
        check_everything_moves(&mut Overlay::new(&chain_of(runtime).state), announce_and_swap);
    }
}

#[test]
fn under_425_claims_follow_a_swapped_coldkey() {
    let base = chain_of(425).state;
    let mut state = Overlay::new(&base);
    let val = account("//val-a");
    let owed =
        |state: &Overlay<'_>| ["//Alice", "//fresh"].map(|key| claims::owed(state, 1, &val, &account(key)));
    claims::credit(&mut state, 1, &val, Alpha::new(1_000_000));
    let [before, _] = owed(&state);

    announce_and_swap(&mut state);
    assert!(before > Alpha::ZERO);
    assert_eq!(owed(&state), [Alpha::ZERO, before]);
}

#[test]
fn an_announcement_can_be_replaced_disputed_and_ended() {
    for base in [425, 495].map(|runtime| chain_of(runtime).state) {
        let mut state = Overlay::new(&base);
        announced(&mut state);
        // The swap is possible from block 100 on. The announcement can be replaced 7,200 blocks after that, without
        // another payment.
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
}

#[test]
fn an_announced_coldkey_makes_no_other_calls() {
    for mut chain in [425, 495].map(chain_of) {
        chain.produce(vec![signed(&chain, "//Eve", announce("//fresh"))]);
        let pay = signed(&chain, "//Eve", Call::Transfer { to: account("//Bob"), amount: Tao::whole(1) });
        let refused = Err(InvalidTransaction::Call(CallError::ColdkeySwapAnnounced));
        assert_eq!(admit(&chain.state, 2, &pay), refused);
        let (block, _) = chain.produce(vec![pay]);
        assert!(block.transactions.is_empty());
        let dispute = signed(&chain, "//Eve", Call::DisputeColdkeySwap);
        assert_eq!(admit(&chain.state, 3, &dispute), Ok(()));
    }
}

#[test]
fn a_coldkey_about_to_be_swapped_pays_neither_large_tips_nor_for_calls_that_fail() {
    for mut chain in [425, 495].map(chain_of) {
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
            (
                signed(&chain, "//Eve", Call::ClearColdkeySwapAnnouncement),
                CallError::ColdkeySwapClearTooEarly,
            ),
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
}

#[test]
fn under_425_others_cannot_prevent_an_agreed_coldkey_swap() {
    let base = chain_of(425).state;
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
