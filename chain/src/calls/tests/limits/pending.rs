//! What happens to waiting work if its hotkey, its slot or its subnet changes before it is due.

use super::*;
use crate::{call::Field, drand, ledger::timelocks};
use taonet_subnets::yuma::submission::WeightsPayload;

fn seal(payload: &[u8]) -> Vec<u8> {
    drand::seal(&[1; 32], payload).expect("a ciphertext")
}

/// `//val-b`, which has UID 1, has committed weights that open in block 7. The SDK names the hotkey inside them.
fn with_waiting_weights(named: Option<&str>) -> Bare {
    add_waiting_weights(network("commit_reveal_enabled=1"), named)
}

fn add_waiting_weights(mut chain: Bare, named: Option<&str>) -> Bare {
    let hotkey = named.map(|uri| account(uri).0);
    let payload = WeightsPayload { hotkey, uids: vec![7], values: vec![9], version_key: 0 };
    chain.ok("//val-b", commit_timelocked(seal(&payload.encode()), 7));
    chain
}

/// Runs up to block 7, and returns the result of each timelocked commit.
fn open(chain: &mut Bare) -> Vec<(AccountId, Result<(), CallError>)> {
    let events = (chain.block.number..7).flat_map(|_| chain.next_block());
    let results = Vec::from_iter(events.filter_map(|event| match event {
        Event::TimelockedWeightsRevealed { hotkey, .. } => Some((hotkey, Ok(()))),
        Event::TimelockedWeightsDropped { hotkey, error, .. } => Some((hotkey, Err(error))),
        _ => None,
    }));

    assert!(commits::waiting(&chain.state).is_empty());
    assert_eq!(violations(&chain.state), []);
    results
}

fn take_uid_1() -> Call {
    Call::DevRegisterAt { netuid: 1, uid: 1, hotkey: account("//new") }
}

#[test]
fn timelocked_weights_stay_with_a_swapped_hotkey_and_are_dropped() {
    // Subtensor's swap does not touch these commits, and the old hotkey has no UID when they open.
    for named in [None, Some("//val-b")] {
        let mut chain = with_waiting_weights(named);
        chain.must("//Ferdie", swap_hotkey("//val-b", "//new"));
        assert_eq!(open(&mut chain), [(account("//val-b"), Err(HotKeyNotRegisteredInSubNet))]);
        assert!(epochs::weights(&chain.state, 1, 1).is_empty());
    }
}

#[test]
fn under_runtime_495_timelocked_weights_follow_a_hotkey_swap_but_cannot_name_the_old_hotkey() {
    for (named, result) in [(None, Ok(())), (Some("//val-b"), Err(UnreadableTimelock))] {
        let mut chain = add_waiting_weights(network_of(495, "commit_reveal_enabled=1"), named);
        chain.must("//Ferdie", swap_hotkey("//val-b", "//new"));
        assert_eq!(open(&mut chain), [(account("//new"), result)]);
        assert_eq!(epochs::weights(&chain.state, 1, 1).is_empty(), result.is_err());

        // The reason follows the next swap too.
        chain.at(10_000).must("//Ferdie", swap_hotkey("//new", "//newer"));
        let reason = timelocks::dropped(&chain.state, 1, &account("//newer"));
        assert_eq!(reason.map(|dropped| dropped.error), result.err());
    }
    assert!(UnreadableTimelock.remedy().contains("swap"));
}

#[test]
fn timelocked_weights_are_checked_when_they_open() {
    let waiting = with_waiting_weights(Some("//val-b"));
    let swap_coldkey = Call::SwapColdkey { old_coldkey: account("//Ferdie"), new_coldkey: account("//new") };
    let set = |netuid, param, value| Call::SetParam { netuid, param, value };

    for (meanwhile, result) in [
        (swap_coldkey, Ok(())),
        (set(Some(1), ParamId::commit_reveal_enabled, 0), Ok(())),
        (take_uid_1(), Err(HotKeyNotRegisteredInSubNet)),
        (Call::TrimSubnet { netuid: 1, max_n: 7 }, Err(UidVecContainInvalidOne)),
        (set(Some(1), ParamId::weights_version_key, 1), Err(IncorrectWeightVersionKey)),
        (set(None, ParamId::stake_threshold, u64::MAX.into()), Err(NotEnoughStakeToSetWeights)),
    ] {
        let mut chain = waiting.clone();
        chain.given("min_allowed_uids=2 immunity_period=0").must("//Alice", meanwhile.clone());
        assert_eq!(open(&mut chain), [(account("//val-b"), result)], "{meanwhile:?}");
        assert_eq!(epochs::weights(&chain.state, 1, 1).is_empty(), result.is_err(), "{meanwhile:?}");
    }
}

#[test]
fn the_rate_limit_applies_to_waiting_weights_once_commit_reveal_is_off() {
    let results = with_waiting_weights(None).each([6, 7], |chain, blocks| {
        open(chain.given(&format!("commit_reveal_enabled=0 weights_set_rate_limit={blocks}")))[0].1
    });
    assert_eq!(results, [Ok(()), Err(SettingWeightsTooFast)]);
}

#[test]
fn the_next_subnet_with_a_netuid_inherits_no_waiting_work() {
    let mut chain = with_waiting_weights(None);
    let hotkey = account("//val-b");
    let fields = vec![Field::Timelocked { encrypted: vec![7; 40], round: 7 }];
    chain.ok("//val-b", Call::CommitWeights { netuid: 1, mechanism: 0, hash: Hash::ZERO });
    chain.ok("//val-b", Call::SetCommitment { netuid: 1, fields });
    chain.ok("//Ferdie", Call::SetChildren { hotkey, netuid: 1, children: vec![(7, account("//m1"))] });

    chain.must("//Alice", Call::DissolveNetwork { netuid: 1 });
    // The netuid is free from the next block on.
    chain.next_block();
    chain.must("//Ferdie", Call::RegisterNetwork { hotkey });

    assert_eq!(neurons::uid(&chain.state, 1, &hotkey), Some(0));
    assert_eq!(commits::count(&chain.state, 1), 0);
    assert_eq!(timelocks::waiting(&chain.state).count(), 0);
    assert!(children::pending(&chain.state, 1, &hotkey).is_none());
    assert_eq!(open(&mut chain), []);
}

#[test]
fn a_timelocked_commitment_ends_with_a_swap_or_its_slot_except_under_old_runtimes() {
    let fields = vec![Field::Timelocked { encrypted: seal(b"model"), round: 7 }];

    for (runtime, meanwhile, revealed_for) in [
        (608, swap_hotkey("//val-b", "//new"), None),
        (608, take_uid_1(), None),
        (495, swap_hotkey("//val-b", "//new"), Some("//new")),
        (425, take_uid_1(), Some("//val-b")),
    ] {
        let mut chain = network_of(runtime, "");
        chain.ok("//val-b", Call::SetCommitment { netuid: 1, fields: fields.clone() });
        chain.must("//Ferdie", meanwhile);

        let expected = revealed_for.map(|uri| Event::CommitmentRevealed { netuid: 1, who: account(uri) });
        assert_eq!(
            chain.change(|state| crate::step::open_commitments(state, 7, 0)),
            Vec::from_iter(expected)
        );
        assert_eq!(timelocks::waiting(&chain.state).count(), 0);
    }
}

#[test]
fn an_unfinished_trim_pauses_in_the_freeze_window() {
    let mut chain = network("epoch_consensus=1 min_allowed_uids=4 admin_freeze_window=100");
    chain.change(|state| crate::ledger::null::set_trim_target(state, 1, Some(8)));
    chain.fails(
        "//Alice",
        Call::TrimNullUids { netuid: 1, target: 8 },
        AdminActionProhibitedDuringWeightsWindow,
    );
}

#[test]
fn an_accepted_proposal_fails_once_the_holders_no_longer_govern() {
    let calls = [Inner::new(Call::Remark { bytes: Vec::new() }).expect("an ordinary call")];
    let result = network("").change(|state| crate::extensions::proposals::enact(state, &block(1), &calls));
    assert_eq!(result, Err((0, HoldersDoNotGovern)));
}

#[test]
fn stake_that_leaves_the_last_summed_hotkey_leaves_the_sum_of_a_dissolution() {
    let last = account("//val-c");
    let claims = network("").change(|state| {
        let summed =
            subnets::Dissolution { pot: Tao::ZERO, claims: u128::from(9_000 * UNIT), summed_to: Some(last) };
        subnets::put_dissolution(state, 1, &summed);
        stakes::move_stakes(state, 1, &last, &AccountId([255; 32]), true);
        subnets::dissolution(state, 1).map(|dissolution| dissolution.claims)
    });
    assert_eq!(claims, Some(u128::from(5_000 * UNIT)));
}
