//! Tests of the protections against stolen keys: safe mode (an emergency pause), guards (daily spending limits), and
//! freezing. Some tests make random calls to check how much a thief can still take.

use crate::{
    calls::tests::{
        draw::{CALLS, Rng},
        properties::{Bare, fast_chain},
        *,
    },
    extensions::swaps::tests::{announce, swap_to},
    ledger::{channels::Channel, guards},
    query,
    testing::{chain_of, change},
};
use CallError::*;

/// A coldkey with TAO, stake on root and on subnets, a hotkey and a subnet.
const OWNER: &str = "//Ferdie";

fn guard(daily: Option<u64>, rescuer: Option<&str>) -> Call {
    Call::SetGuard { daily: daily.map(Tao::whole), rescuer: rescuer.map(account) }
}

fn steal(tao: u64) -> Call {
    pay_eve(Tao::whole(tao))
}

fn freeze() -> Call {
    Call::FreezeColdkey { coldkey: account(OWNER) }
}

/// A chain with default parameters. `OWNER` has a guard with a daily limit of 100 TAO, and //Dave can freeze `OWNER`.
fn guarded() -> Bare {
    with_guard(dev_state())
}

fn with_guard(state: MemoryState) -> Bare {
    let mut chain = Bare { state, block: block(1) };
    chain.ok(OWNER, guard(Some(100), Some("//Dave")));
    chain
}

fn with_tip(chain: &MemoryChain, signer: &str, call: Call, tip: Tao) -> Transaction {
    Transaction::sign(&key(signer), Body { tip, ..body(chain, signer, call) })
}

/// Sends a transaction in the next block, and returns its result. Checks that the block includes the transaction
/// if and only if the mempool admits it.
fn send(chain: &mut MemoryChain, signer: &str, call: Call, tip: Tao) -> Result<(), InvalidTransaction> {
    let transaction = with_tip(chain, signer, call, tip);
    let admitted = admit(&chain.state, chain.head.height + 1, &transaction);
    let receipts = chain.produce(vec![transaction]).1.receipts;
    assert_eq!(admitted.is_ok(), !receipts.is_empty());
    admitted.and_then(|()| receipts[0].result.map_err(InvalidTransaction::Call))
}

fn allowance(chain: &MemoryChain) -> Tao {
    guards::guard(&chain.state, &account(OWNER), chain.head.height).allowance().expect("a limit")
}

#[test]
fn safe_mode_ends_by_itself_and_the_guardian_must_wait() {
    let mut chain = guarded();
    chain.fails("//Dave", Call::EnterSafeMode, NotGuardian);
    chain.ok("//Alice", Call::SetGuardian { guardian: Some(account("//Dave")) });
    chain.ok("//Dave", Call::EnterSafeMode);
    chain.block.number = 7_200;
    chain.fails("//Alice", steal(1), SafeMode);
    chain.fails("//Dave", Call::LeaveSafeMode, SafeMode);
    chain.fails("//Dave", Call::EnterSafeMode, SafeModeTooSoon);
    chain.block.number = 7_201;
    chain.ok("//Alice", steal(1));
    chain.fails("//Alice", Call::LeaveSafeMode, NotInSafeMode);
    chain.block.number = 14_400;
    chain.fails("//Dave", Call::EnterSafeMode, SafeModeTooSoon);
    chain.block.number = 14_401;
    chain.ok("//Dave", Call::EnterSafeMode);
    chain.ok("//Alice", Call::EnterSafeMode);
    chain.ok("//Alice", Call::LeaveSafeMode);
    chain.ok("//Alice", steal(1));
}

#[test]
fn in_safe_mode_weights_go_on_and_an_account_tips_one_tao_in_total() {
    let (mut chain, refused) = (chain(), Err(InvalidTransaction::Call(TipTooHigh)));
    let weights = Call::SetWeights { netuid: 1, uids: vec![3], values: vec![1], version_key: 0 };
    let half = Tao::new(500_000_000);
    for _ in 0..2 {
        assert_eq!(send(&mut chain, "//Alice", Call::EnterSafeMode, Tao::whole(9)), Ok(()));
        assert_eq!(send(&mut chain, "//val-a", weights.clone(), Tao::ZERO), Ok(()));
        // The tips of calls that fail count too.
        let failed = Err(InvalidTransaction::Call(NotGuardian));
        for (tip, result) in [(half, failed), (half, failed), (Tao::new(1), refused), (Tao::ZERO, failed)] {
            assert_eq!(send(&mut chain, OWNER, Call::VetoProposal { proposal: 1 }, tip), result);
        }
    }
}

#[test]
fn in_safe_mode_neurons_serve_and_commit() {
    let mut chain = chain();
    change(&mut chain, |state| with_params(state, |params| params.commit_reveal_enabled = true));
    assert_eq!(send(&mut chain, "//Alice", Call::EnterSafeMode, Tao::ZERO), Ok(()));
    for (signer, call) in [
        ("//m1", crate::calls::tests::neuron::axon(4, 1, 80)),
        ("//m1", Call::SetCommitment { netuid: 1, fields: Vec::new() }),
        ("//val-a", Call::CommitWeights { netuid: 1, mechanism: 0, hash: crate::Hash::ZERO }),
    ] {
        assert_eq!(send(&mut chain, signer, call.clone(), Tao::ZERO), Ok(()), "{call:?}");
    }
}

/// Enters safe mode, in which a thief then uses up all that `OWNER` may tip.
fn use_up_tips(chain: &mut MemoryChain) {
    let remark = Call::Remark { bytes: Vec::new() };
    assert_eq!(send(chain, "//Alice", Call::EnterSafeMode, Tao::ZERO), Ok(()));
    assert_eq!(send(chain, OWNER, remark.clone(), Tao::whole(1)), Ok(()));
    assert_eq!(send(chain, OWNER, remark, Tao::new(1)), Err(InvalidTransaction::Call(TipTooHigh)));
}

/// Checks that `OWNER` can send a call once, with a tip of up to 1 TAO.
fn check_urgent(mut chain: MemoryChain, urgent: Call) {
    let refused = Err(InvalidTransaction::Call(TipTooHigh));
    assert_eq!(send(&mut chain, OWNER, urgent.clone(), Tao::new(1_000_000_001)), refused);
    assert_eq!(send(&mut chain, OWNER, urgent.clone(), Tao::whole(1)), Ok(()));
    assert!(send(&mut chain, OWNER, urgent, Tao::whole(1)).is_err());
}

#[test]
fn a_thief_cannot_use_up_the_tip_of_a_freeze() {
    let mut chain = chain();
    use_up_tips(&mut chain);
    check_urgent(chain, freeze());
}

#[test]
fn under_425_and_495_a_thief_cannot_use_up_the_tip_of_an_announced_swap() {
    for mut chain in [425, 495].map(chain_of) {
        change(&mut chain, |state| with_network(state, |network| network.coldkey_swap_delay = 0));
        use_up_tips(&mut chain);
        let unannounced = send(&mut chain, OWNER, swap_to("//fresh"), Tao::new(1));
        assert_eq!(unannounced, Err(InvalidTransaction::Call(TipTooHigh)));

        assert_eq!(send(&mut chain, OWNER, announce("//fresh"), Tao::ZERO), Ok(()));
        for urgent in [freeze(), swap_to("//fresh")] {
            check_urgent(chain.clone(), urgent);
        }
    }
}

#[test]
fn a_miner_can_collect_after_safe_mode() {
    let (mut chain, payee, netuid) = (guarded(), account("//m1"), 1);
    let channel = Channel { payer: account("//Eve"), payee, netuid };
    chain.ok("//Eve", Call::Transfer { to: channel.account(), amount: Tao::whole(1) });
    chain.ok("//Eve", Call::CloseChannel { payee, netuid });
    chain.ok("//Alice", Call::EnterSafeMode);
    chain.block.number = 7_240;
    chain.fails("//Eve", Call::CloseChannel { payee, netuid }, NoticePeriodNotOver);
    chain.block.number = 7_241;
    chain.ok("//Eve", Call::CloseChannel { payee, netuid });
}

#[test]
fn the_limit_holds_for_any_day() {
    let (mut chain, mut rng, mut taken) = (guarded(), Rng::new(1), Vec::new());
    while chain.block.number < 40_000 {
        chain.block.number += rng.below(200);
        let (now, tao) = (chain.block.number, 1 + rng.below(5));
        let within =
            |blocks| taken.iter().filter(|(at, _)| at + blocks > now).map(|(_, tao)| tao).sum::<u64>();
        if chain.call(OWNER, &steal(tao)).is_ok() {
            assert!(within(7_200) + tao <= 100, "the limit is exceeded in block {now}");
            taken.push((now, tao));
        } else {
            assert!(within(7_500) + tao > 100, "a transfer within the limit fails in block {now}");
        }
    }
}

#[test]
fn only_stricter_terms_hold_at_once() {
    let mut chain = guarded();
    chain.fails(OWNER, guard(Some(0), None), InvalidGuard);
    chain.fails(OWNER, guard(None, Some(OWNER)), InvalidGuard);
    chain.ok(OWNER, guard(Some(10), Some("//Eve")));
    chain.fails("//Eve", freeze(), NotRescuer);
    chain.ok(OWNER, guard(None, None));
    chain.block.number = 36_000;
    chain.fails(OWNER, steal(11), GuardLimitExceeded);
    let mut cancelled = chain.clone();
    cancelled.ok(OWNER, guard(Some(10), Some("//Dave")));
    (chain.block.number, cancelled.block.number) = (36_001, 99_000);
    chain.ok(OWNER, steal(1_000));
    cancelled.fails(OWNER, steal(11), GuardLimitExceeded);
}

/// A thief has asked to remove the guard. Checks that its `swap` works 36,000 blocks later, unless the rescuer has
/// frozen the coldkey, which works only once. Returns the chain after governance has ended the freeze.
fn rescue(mut chain: Bare, swap: Call) -> Bare {
    chain.clone().at(36_001).ok(OWNER, swap.clone());
    chain.clone().ok(OWNER, freeze());
    chain.ok("//Dave", freeze());
    chain.at(36_001).fails(OWNER, swap, ColdkeySwapDisputed);
    chain.ok("//Alice", Call::ResetColdkeySwap { coldkey: account(OWNER) });
    chain.fails("//Dave", freeze(), NotRescuer);
    chain.fails(OWNER, steal(101), GuardLimitExceeded);
    chain
}

#[test]
fn a_rescuer_stops_a_swap_and_a_looser_guard_once() {
    let (mut chain, swap) = (guarded(), Call::SwapColdkeyNow { new_coldkey: account("//thief") });
    chain.ok(OWNER, guard(None, None));
    rescue(chain, swap.clone()).fails(OWNER, swap, ColdkeyIsGuarded);
}

#[test]
fn under_425_and_495_a_rescuer_stops_an_announced_swap() {
    for runtime in [425, 495] {
        let mut chain = with_guard(chain_of(runtime).state);
        chain.ok(OWNER, guard(None, None));
        chain.ok(OWNER, announce("//thief"));
        rescue(chain, swap_to("//thief")).fails(OWNER, swap_to("//thief"), ColdkeySwapAnnouncementNotFound);
    }
}

/// Checks that the limit of 100 TAO outlasts its pending removal if `signer` makes the call `freezing`.
fn check_limit_stays(mut chain: Bare, signer: &str, freezing: Call) {
    chain.ok(signer, freezing);
    chain.at(36_001).ok("//Alice", Call::ResetColdkeySwap { coldkey: account(OWNER) });
    chain.fails(OWNER, steal(101), GuardLimitExceeded);
}

#[test]
fn every_way_to_freeze_cancels_a_looser_guard() {
    let mut chain = guarded();
    chain.ok(OWNER, guard(None, None));
    for signer in [OWNER, "//Dave"] {
        check_limit_stays(chain.clone(), signer, freeze());
    }
}

#[test]
fn under_425_and_495_a_dispute_cancels_a_looser_guard_too() {
    for runtime in [425, 495] {
        let mut chain = with_guard(chain_of(runtime).state);
        chain.ok(OWNER, guard(None, None));
        chain.ok(OWNER, announce("//thief"));
        for (signer, freezing) in [(OWNER, Call::DisputeColdkeySwap), (OWNER, freeze()), ("//Dave", freeze())]
        {
            check_limit_stays(chain.clone(), signer, freezing);
        }
    }
}

#[test]
fn trades_and_locks_count_but_staking_on_root_does_not() {
    let (mut chain, hotkey) = (guarded(), account("//val-b"));
    let (amount, alpha) = (Tao::whole(101), Alpha::whole(101));
    chain.ok(OWNER, Call::AddStake { hotkey, netuid: ROOT, amount });
    chain.ok(OWNER, Call::RemoveStake { hotkey, netuid: ROOT, amount: alpha });
    chain.fails(OWNER, Call::AddStake { hotkey, netuid: 1, amount }, GuardLimitExceeded);
    chain.fails(OWNER, Call::LockStake { hotkey, netuid: ROOT, amount: alpha }, GuardLimitExceeded);
    // The thief lowers the price from 1.25 to 0.2, and sets the guard again.
    chain.ok("//Alice", Call::RemoveStakeFullLimit { hotkey: account("//val-a"), netuid: 1, limit: None });
    chain.ok(OWNER, guard(Some(100), Some("//Dave")));
    chain.fails(OWNER, Call::RemoveStake { hotkey, netuid: 1, amount: Alpha::whole(81) }, GuardLimitExceeded);
    chain.ok(OWNER, Call::RemoveStake { hotkey, netuid: 1, amount: Alpha::whole(79) });
}

#[test]
fn tips_and_entries_count_and_the_owner_can_still_freeze() {
    let (mut chain, refused) = (chain(), Err(InvalidTransaction::Call(GuardLimitExceeded)));
    let burn = Call::BurnAlpha { hotkey: account("//val-b"), amount: Alpha::ZERO, netuid: 1 };
    change(&mut chain, |state| {
        (1..200).for_each(|byte| stakes::own(state, &AccountId([byte; 32]), &account(OWNER)));
    });
    assert_eq!(send(&mut chain, OWNER, guard(Some(100), None), Tao::ZERO), Ok(()));
    let before = accounts::balance(&chain.state, &account(OWNER));
    assert_eq!(send(&mut chain, OWNER, steal(0), Tao::whole(100)), refused);
    // This tip and the call's base fee use up the whole limit. Nothing is left for the extra cost of the 199 hotkeys.
    assert_eq!(send(&mut chain, OWNER, burn, Tao::new(99_999_900_000)), refused);
    assert_eq!(before.saturating_sub(accounts::balance(&chain.state, &account(OWNER))), Tao::whole(100));
    assert_eq!(send(&mut chain, OWNER, Call::DisputeColdkeySwap, Tao::ZERO), refused);
    assert_eq!(send(&mut chain, OWNER, freeze(), Tao::new(1_000_000_001)), refused);
    assert_eq!(send(&mut chain, OWNER, freeze(), Tao::whole(1)), Ok(()));
}

#[test]
fn a_frozen_coldkey_with_too_many_stakes_for_a_block_is_swapped_in_parts() {
    let mut genesis = dev_genesis();
    genesis.limits.block_cost = 44_000;
    let more: Vec<_> = (2..=6)
        .map(|netuid| crate::genesis::GenesisSubnet { netuid, ..genesis.subnets[0].clone() })
        .collect();
    genesis.subnets.extend(more);
    let mut chain = MemoryChain::new(&genesis).expect("it builds");
    change(&mut chain, |state| {
        for hotkey in (1..=250).map(|byte| AccountId([byte; 32])) {
            stakes::own(state, &hotkey, &account("//Eve"));
            for netuid in 1..=6 {
                call(state, 0, OWNER, &Call::AddStake { hotkey, netuid, amount: Tao::whole(1) })
                    .expect("it succeeds");
            }
        }
    });
    assert_eq!(send(&mut chain, OWNER, freeze(), Tao::ZERO), Ok(()));
    let (old_coldkey, new_coldkey) = (account(OWNER), account("//fresh"));
    for stays_frozen in [true, false] {
        assert_eq!(
            send(&mut chain, "//Alice", Call::SwapColdkey { old_coldkey, new_coldkey }, Tao::ZERO),
            Ok(())
        );
        assert_eq!(stakes::owner(&chain.state, &account("//val-b")), Some(new_coldkey));
        assert_eq!(query::coldkey(&chain.state, &old_coldkey, 0).swap.is_some(), stays_frozen);
        assert_eq!(wealth(&chain.state, &chain.state).is_zero(), !stays_frozen);
        assert_eq!(violations(&chain.state), []);
    }
}

/// The value of everything that `OWNER` has in `state`. The prices are taken from the state `then`. Unlike the guard,
/// this function reads all stakes, not only the changed stakes.
fn wealth(state: &dyn StateRead, then: &dyn StateRead) -> Tao {
    let info = query::account(state, &account(OWNER));
    let worth = |stake: &query::StakeInfo| {
        subnets::state_of(then, stake.netuid).map_or(Tao::ZERO, |subnet| subnet.pool.worth(stake.alpha))
    };
    info.stakes.iter().map(worth).fold(info.balance, Tao::saturating_add)
}

/// Signs random calls of every kind with the key of `OWNER`, and executes each call in its own block on top of `base`.
/// Most of the calls would succeed on an unprotected chain. `check` gets the call and two versions of the chain. In
/// the first, the new block is empty. In the second, the new block contains the call, unless the call was refused.
fn with_every_call(base: &MemoryChain, mut check: impl FnMut(&Call, &MemoryChain, &MemoryChain)) {
    let (mut idle, mut rng) = (base.clone(), Rng::new(7));
    idle.produce(Vec::new());
    let unprotected = fast_chain().state;
    let succeeds = |drawn: &Call| call(&mut Overlay::new(&unprotected), 1, OWNER, drawn).is_ok();
    for (_, draw) in CALLS {
        let mut calls: Vec<Call> = (0..400).map(|_| draw(&mut rng)).filter(succeeds).take(8).collect();
        calls.push(draw(&mut rng));
        for call in calls.into_iter().filter(|call| !call.is_development()) {
            let tip = Tao::whole(rng.pick(&[0, 0, 0, 0, 7, 5_000]));
            let mut chain = base.clone();
            chain.produce(vec![with_tip(base, OWNER, call.clone(), tip)]);
            check(&call, &idle, &chain);
        }
    }
}

#[test]
#[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
fn exhaustive_a_guard_counts_all_that_any_transaction_takes() {
    // In the second case `OWNER` has no free TAO, so its stake pays the fees.
    for (free, least_kinds) in [(50_000, 12), (0, 7)] {
        let (mut base, mut taking) = (fast_chain(), BTreeSet::new());
        change(&mut base, |state| {
            for setup in [steal(100_000 - free), guard(Some(1_500), None)] {
                call(state, 0, OWNER, &setup).expect("it succeeds");
            }
        });
        with_every_call(&base, |call, idle, chain| {
            let lost = wealth(&idle.state, &idle.state).saturating_sub(wealth(&chain.state, &idle.state));
            let counted = allowance(idle).saturating_sub(allowance(chain));
            // Paying a fee in alpha sells some alpha, which lowers the price slightly before the call runs.
            let tolerance = 5 + counted.units() / 10_000;
            assert!(
                lost.units() <= counted.units() + tolerance,
                "{call:?} takes {lost} TAO, but the guard counts only {counted} TAO"
            );
            taking.extend((lost > Tao::whole(if free > 0 { 8 } else { 0 })).then_some(call.name()));
        });
        assert!(taking.len() >= least_kinds, "{taking:?}");
    }
}

#[test]
fn in_safe_mode_any_transaction_moves_only_its_fee() {
    let mut base = fast_chain();
    assert_eq!(send(&mut base, "//Alice", Call::EnterSafeMode, Tao::ZERO), Ok(()));
    let payers = [account(OWNER), base.draft(Vec::new()).proposer];
    let holdings = |chain: &MemoryChain| {
        let mut balances = accounts::balances(&chain.state);
        balances.retain(|(account, _)| !payers.contains(account));
        (balances, stakes::all_shares(&chain.state), stakes::all_pools(&chain.state))
    };
    with_every_call(&base, |call, idle, chain| {
        assert!(holdings(idle) == holdings(chain), "{call:?} moves value");
        let lost = wealth(&idle.state, &idle.state).saturating_sub(wealth(&chain.state, &idle.state));
        let fee = accounts::balance(&chain.state, &payers[1])
            .saturating_sub(accounts::balance(&idle.state, &payers[1]));
        assert!(fee <= Tao::new(125_000_000), "{call:?} pays {fee} TAO, more than the fees of a full block");
        let price =
            if format!("{call:?}").contains("Swap") { params::network(&base.state).key_swap_cost } else { 0 };
        assert!(lost.units() <= fee.units() + price, "{call:?} takes {lost} TAO from the owner");
    });
}
