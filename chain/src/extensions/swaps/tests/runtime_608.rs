//! Keys, child keys and proxies. //Ferdie owns //val-b, and has stake with it on root and subnet 1.

use super::{announce, hotkey, swap_now};
use crate::{
    ProxyType::{self, Any, Lending, NonTransfer, Staking, Validate},
    calls::{
        count_entries, payer,
        tests::{properties::Bare, *},
    },
    ledger::{records, suspension},
    testing::{chain, chain_of, extrinsic},
};
use CallError::*;
use parity_scale_codec::Encode;

const OLD: &str = "//Ferdie";

fn network() -> Bare {
    Bare { state: chain().state, block: block(1) }
}

fn allow(source: Option<&str>) -> Call {
    Call::AllowColdkeySwapFrom { source_coldkey: source.map(account) }
}

fn grant(delegate: &str, proxy_type: ProxyType, delay: u32) -> Call {
    Call::AddProxy { delegate: account(delegate), proxy_type, delay }
}

fn inner(call: Call) -> Inner {
    Inner::nested(call).expect("an ordinary call")
}

fn as_proxy(call: Call) -> Call {
    Call::Proxy { real: account(OLD), force_proxy_type: None, call: inner(call) }
}

fn in_batch(call: Call) -> Call {
    Call::Batch { calls: vec![inner(call)], mode: BatchMode::All }
}

/// The error of a call that //Eve makes as the proxy of `OLD`.
fn error_by_proxy(chain: &mut Bare, call: Call) -> Option<CallError> {
    match chain.call("//Eve", &as_proxy(call)).as_deref() {
        Ok([.., Event::ProxyExecuted { error, .. }]) => *error,
        Ok(events) => panic!("{events:?}"),
        Err(error) => Some(*error),
    }
}

fn stake_of(chain: &Bare, netuid: u16, hotkey: &str, coldkey: &str) -> Alpha {
    stakes::stake(&chain.state, netuid, &account(hotkey), &account(coldkey))
}

fn buy(hotkey: &str, tao: u64) -> Call {
    Call::AddStake { hotkey: account(hotkey), netuid: 1, amount: Tao::whole(tao) }
}

fn lock(chain: &mut Bare) {
    chain.ok(OLD, buy("//val-b", 10));
    chain.ok(OLD, Call::LockStake { hotkey: account("//val-b"), netuid: 1, amount: Alpha::whole(1) });
}

#[test]
fn a_coldkey_swaps_itself_at_once() {
    let mut chain = network();
    let balance = accounts::balance(&chain.state, &account(OLD));
    let stake = stake_of(&chain, ROOT, "//val-b", OLD);

    chain.fails(OLD, announce("//fresh"), Deprecated);
    chain.fails(OLD, swap_now(OLD), NewColdKeyIsSameWithOld);
    chain.fails("//nobody", swap_now("//fresh"), NotEnoughBalanceToPaySwapColdKey);
    chain.fails(OLD, swap_now("//val-a"), NewColdKeyIsHotkey);
    chain.ok(OLD, in_batch(swap_now("//fresh")));

    let fresh = account("//fresh");
    assert_eq!(accounts::balance(&chain.state, &fresh), balance.saturating_sub(Tao::new(100_000_000)));
    assert!(!stake.is_zero() && stake_of(&chain, ROOT, "//val-b", "//fresh") == stake);
    assert_eq!(stakes::owner(&chain.state, &account("//val-b")), Some(fresh));
    assert_eq!(records::coldkey_lineage(&chain.state, &fresh).root, Some(account(OLD)));
    assert_eq!(violations(&chain.state), []);
}

#[test]
fn a_used_successor_must_agree() {
    let ways = [
        (vec![], false),
        (vec![allow(Some("//Dave"))], false),
        (vec![allow(Some(OLD)), allow(None)], false),
        (vec![grant(OLD, NonTransfer, 0)], false),
        (vec![grant(OLD, Any, 1)], false),
        (vec![allow(Some(OLD))], true),
        (vec![grant(OLD, Any, 0)], true),
    ];
    for (calls, agrees) in ways {
        let mut chain = network();
        for call in &calls {
            chain.ok("//Eve", call.clone());
        }

        let error = chain.call(OLD, &swap_now("//Eve")).err();
        assert_eq!(error, (!agrees).then_some(ColdkeySwapDestinationNotAllowed), "{calls:?}");
    }
}

#[test]
fn a_consent_holds_for_one_swap_and_keeps_strangers_from_owning_the_key() {
    let mut chain = network();
    chain.fails("//Eve", allow(Some("//Eve")), NewColdKeyIsSameWithOld);
    chain.ok("//Eve", allow(Some(OLD)));
    chain.fails(
        "//Dave",
        Call::TryAssociateHotkey { hotkey: account("//Eve") },
        ColdkeySwapDestinationReserved,
    );

    chain.ok(OLD, swap_now("//Eve"));
    chain.with_balance(OLD, 1_000_000_000).fails(OLD, swap_now("//Eve"), ColdkeySwapDestinationNotAllowed);
}

#[test]
fn the_less_a_successor_has_the_more_settings_it_inherits() {
    let mut chain = network();
    lock(&mut chain);
    chain.ok(OLD, Call::SetPerpetualLock { netuid: 1, enabled: true });
    chain.ok(OLD, Call::SetRejectLockedAlpha { enabled: false });
    chain.ok(OLD, Call::SetColdkeyAutoStakeHotkey { netuid: 1, hotkey: account("//val-a") });
    chain.with_balance("//funded", 1_000_000_000).ok("//funded", allow(Some(OLD)));
    chain.ok("//Eve", buy("//val-a", 1));
    chain.ok("//Eve", allow(Some(OLD)));

    let inherited = chain.each(["//fresh", "//funded", "//Eve"], |chain, new| {
        chain.ok(OLD, swap_now(new));
        assert_eq!(violations(&chain.state), []);
        let new = account(new);
        [
            locks::lock(&chain.state, 1, &new).is_some(),
            locks::is_perpetual(&chain.state, 1, &new),
            locks::accepts_locked_alpha(&chain.state, &new),
            stakes::auto_stake(&chain.state, &new, 1).is_some(),
        ]
    });
    assert_eq!(inherited, [[true; 4], [true, true, true, false], [true, false, false, false]]);
}

#[test]
fn safe_mode_and_any_guard_refuse_the_immediate_swap() {
    let guard =
        |daily: Option<Tao>, rescuer: Option<&str>| Call::SetGuard { daily, rescuer: rescuer.map(account) };
    let protections = [
        ("//Alice", Call::EnterSafeMode, SafeMode),
        (OLD, guard(Some(Tao::whole(21_000_000)), None), ColdkeyIsGuarded),
        (OLD, guard(None, Some("//Dave")), ColdkeyIsGuarded),
    ];

    for (signer, protection, error) in protections {
        let mut chain = network();
        chain.ok(OLD, grant("//Eve", Any, 0));
        chain.ok(signer, protection);
        // The removal of a guard takes time.
        chain.ok(OLD, guard(None, None));

        chain.fails(OLD, swap_now("//thief"), error);
        chain.fails(OLD, in_batch(swap_now("//thief")), error);
        assert_eq!(error_by_proxy(&mut chain, swap_now("//thief")), Some(error));
        let impersonate = Call::DevImpersonate { account: account(OLD), call: inner(swap_now("//thief")) };
        chain.fails("//Eve", impersonate, error);

        let rescue = Call::SwapColdkey { old_coldkey: account(OLD), new_coldkey: account("//fresh") };
        chain.clone().ok("//Alice", rescue);
        chain.at(36_001).ok(OLD, swap_now("//fresh"));
    }
}

#[test]
fn a_guard_refuses_the_swap_in_every_form_of_extrinsic() {
    let swap = ([7u8, 200], account("//thief")).encode();
    let in_batch = [&[11, 2, 4], &swap[..]].concat();
    let by_proxy = [&([16u8, 0, 0], account(OLD), 0u8).encode(), &swap[..]].concat();
    let by_sudo = [&([12u8, 3, 0], account(OLD)).encode(), &swap[..]].concat();

    for (signer, encoded) in [(OLD, &swap), (OLD, &in_batch), ("//Eve", &by_proxy), ("//Alice", &by_sudo)] {
        let is_swapped = [None, Some(account("//Dave"))].map(|rescuer| {
            let mut chain = chain();
            chain.produce(vec![signed(&chain, OLD, grant("//Eve", Any, 0))]);
            chain.produce(vec![signed(&chain, OLD, Call::SetGuard { daily: None, rescuer })]);

            chain.produce(vec![extrinsic(&chain, signer, 608_001, encoded)]);
            stakes::owner(&chain.state, &account("//val-b")) == Some(account("//thief"))
        });
        assert_eq!(is_swapped, [true, false], "{signer}: {encoded:?}");
    }
}

#[test]
fn no_block_of_an_older_runtime_takes_a_new_call() {
    let chain = chain_of(495);
    let propose = |call| Call::Propose { calls: vec![inner(call)] };

    for call in [swap_now("//fresh"), allow(None), grant("//Eve", Lending, 0)] {
        for call in [call.clone(), in_batch(as_proxy(call.clone())), propose(call)] {
            let transaction = signed(&chain, OLD, call);
            assert_eq!(admit(&chain.state, 1, &transaction), Err(InvalidTransaction::UnknownCall));
            assert_eq!(chain.build(chain.draft(vec![transaction])).1.receipts, []);
        }
    }
}

#[test]
fn accounts_of_pallets_are_no_hotkeys_and_receive_nothing() {
    let pallet = AccountId(*b"modlpy/trsry\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0");
    let gift = Call::TransferStake {
        destination_coldkey: pallet,
        hotkey: account("//val-b"),
        origin_netuid: ROOT,
        destination_netuid: ROOT,
        amount: Alpha::whole(1),
        min_received: Alpha::ZERO,
    };

    for call in [gift, Call::TryAssociateHotkey { hotkey: pallet }] {
        network().fails(OLD, call.clone(), CannotUseSystemAccount);
        Bare { state: chain_of(495).state, block: block(1) }.ok(OLD, call);
    }
    network().fails(OLD, Call::SwapColdkeyNow { new_coldkey: pallet }, CannotUseSystemAccount);
}

#[test]
fn a_hotkey_swap_ends_the_commitment_and_moves_locks_only_with_the_stake() {
    let mut chain = network();
    lock(&mut chain);
    chain.ok("//val-b", Call::SetCommitment { netuid: 1, fields: vec![crate::call::Field::Raw(vec![1])] });
    chain.ok("//Eve", Call::SetColdkeyAutoStakeHotkey { netuid: 1, hotkey: account("//val-b") });

    for (keep_stake, holder) in [(true, "//val-b"), (false, "//new")] {
        let mut chain = chain.clone();
        let (hotkey, new_hotkey) = (account("//val-b"), account("//new"));
        chain.ok(OLD, Call::SwapHotkeyV2 { hotkey, new_hotkey, netuid: None, keep_stake });

        let state = &chain.state;
        assert!([hotkey, new_hotkey].iter().all(|key| identities::commitment(state, 1, key).is_none()));
        assert_eq!(locks::lock(state, 1, &account(OLD)).map(|(key, _)| key), Some(account(holder)));
        assert_eq!(stakes::auto_stake(state, &account("//Eve"), 1), Some(account(holder)));
        assert_eq!(violations(state), []);
    }
}

#[test]
fn a_batch_pays_in_advance_for_a_hotkey_swap() {
    let batch = in_batch(hotkey("//val-b", "//new", None));
    let mut chain = network();
    assert_eq!(count_entries(&chain.state, &chain.block, &account(OLD), &batch, u64::MAX), Ok(20_000));

    // Each staker costs 30.
    chain.limit([600, 700], TooMuchForABlock, |chain, stakers: u16| {
        chain.change(|state| {
            for number in 0..stakers {
                let mut staker = AccountId([1; 32]);
                staker.0[..2].copy_from_slice(&number.to_le_bytes());
                stakes::increase(state, 1, &account("//val-b"), &staker, Alpha::new(1));
            }
        });
        chain.call(OLD, &batch)
    });

    chain.state = chain_of(495).state;
    assert_eq!(count_entries(&chain.state, &chain.block, &account(OLD), &batch, u64::MAX), Ok(0));
    chain.fails(OLD, batch, TooMuchForABlock);
}

#[test]
fn stake_that_a_hotkey_swap_has_moved_stays_for_the_interval() {
    let mut chain = network();
    chain.ok("//Eve", Call::TryAssociateHotkey { hotkey: account("//first") });
    chain.ok("//Eve", buy("//first", 1));
    chain.ok("//Eve", hotkey("//first", "//second", None));

    chain.at(7_200).fails("//Eve", hotkey("//second", "//third", None), HotKeySwapOnSubnetIntervalNotPassed);
    chain.at(7_201).ok("//Eve", hotkey("//second", "//third", None));
}

#[test]
fn children_need_no_pause_and_start_after_one_tempo() {
    let mut chain = network();
    let (parent, child) = (account("//val-b"), account("//val-a"));
    let lend = |part| Call::SetChildren { hotkey: parent, netuid: 1, children: vec![(part, child)] };
    chain.ok(OLD, lend(1));
    chain.ok(OLD, lend(2));

    let due = 1 + u64::from(params::subnet(&chain.state, 1).tempo);
    chain.change(|state| children::grant_requests(state, 1, due - 1));
    assert_eq!(children::children(&chain.state, 1, &parent), []);
    chain.change(|state| children::grant_requests(state, 1, due));
    assert_eq!(children::children(&chain.state, 1, &parent), [(2, child)]);

    // Below the threshold, only a hotkey that has children can ask for none. Burning alpha suspends nobody.
    chain.given("stake_threshold=1000000000000000");
    chain.ok(OLD, buy("//val-b", 10));
    chain.ok(OLD, Call::BurnAlpha { hotkey: parent, amount: Alpha::whole(1), netuid: 1 });
    assert!(!suspension::is_suspended(&chain.state, &parent));
    chain.ok(OLD, Call::RemoveStake { hotkey: parent, netuid: 1, amount: Alpha::whole(1) });
    assert!(suspension::is_suspended(&chain.state, &parent));

    let none = |hotkey| Call::SetChildren { hotkey, netuid: 1, children: Vec::new() };
    chain.ok(OLD, none(parent));
    chain.ok(OLD, Call::TryAssociateHotkey { hotkey: account("//new") });
    chain.fails(OLD, none(account("//new")), NotEnoughStakeToSetChildkeys);
}

#[test]
fn most_proxies_carry_the_shield_and_only_any_creates_pure_accounts() {
    let shield = Call::Remark { bytes: [[0; 16].as_slice(), &1_088u16.to_le_bytes()].concat() };
    let create = Call::CreatePure { proxy_type: Staking, delay: 0, index: 0 };
    let allowed = |state: &MemoryState, proxy_type| {
        let mut chain = Bare { state: state.clone(), block: block(1) };
        chain.ok(OLD, grant("//Eve", proxy_type, 0));
        [&shield, &create].map(|call| error_by_proxy(&mut chain, call.clone()).is_none())
    };

    let newest = [Any, NonTransfer, Staking, Lending, Validate].map(|kind| allowed(&chain().state, kind));
    assert_eq!(newest, [[true, true], [true, false], [true, false], [true, false], [false, false]]);
    let older = [NonTransfer, Staking].map(|kind| allowed(&chain_of(495).state, kind));
    assert_eq!(older, [[true, true], [false, false]]);
}

#[test]
fn a_real_account_pays_only_for_calls_that_the_grant_allows() {
    let mut chain = network();
    chain.ok(OLD, grant("//Eve", Staking, 0));
    chain.ok(OLD, Call::SetRealPaysFee { delegate: account("//Eve"), pays_fee: true });

    for (call, expected) in [(buy("//val-b", 1), OLD), (in_batch(pay("//Eve", 1)), "//Eve")] {
        let body = body(&crate::testing::chain(), "//Eve", as_proxy(call));
        assert_eq!(*payer(&chain.state, &body), account(expected));
    }
}
