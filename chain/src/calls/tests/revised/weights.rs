//! The checks before calls about weights, and the proxies for them.

use super::*;
use crate::{
    call::ProxyType,
    calls::weights::{check_revealed, hash},
    drand,
    ledger::epochs::Mechanism,
};

fn hide(net: &mut Bare) {
    net.change(|state| with_params(state, |subnet| subnet.commit_reveal_enabled = true));
}

fn open() -> Call {
    Call::SetWeights { netuid: 1, uids: vec![3], values: vec![1], version_key: 0 }
}

fn row(salt: u16) -> Reveal {
    Reveal { uids: vec![3], values: vec![1], salt: vec![salt], version_key: 0 }
}

fn commit() -> Call {
    Call::CommitWeights { netuid: 1, mechanism: 0, hash: hash(&account("//val-b"), 1, &row(0)) }
}

fn timelocked(commit: Vec<u8>, round: u64) -> Call {
    Call::CommitTimelockedWeights { netuid: 1, mechanism: 0, commit, round, version: 4 }
}

fn batch(netuids: &[u16]) -> Call {
    let (weights, version_keys) = (vec![vec![(3, 1)]; netuids.len()], vec![0; netuids.len()]);
    Call::BatchSetWeights { netuids: netuids.to_vec(), weights, version_keys }
}

#[test]
fn every_call_first_needs_the_stake_except_from_the_owner_hotkey() {
    let table = [
        (commit(), OK),
        (timelocked(vec![1], 9), OK),
        (Call::BatchCommitWeights { netuids: vec![1], commit_hashes: vec![Hash::ZERO] }, OK),
        (open(), Err(CommitRevealEnabled)),
        (Call::RevealWeights { netuid: 1, mechanism: 0, reveal: row(0) }, Err(NoWeightsCommitFound)),
        (Call::BatchRevealWeights { netuid: 1, reveals: vec![row(0)] }, Err(NoWeightsCommitFound)),
    ];
    for (call, unchecked) in table {
        let found = results(|net| {
            hide(net);
            net.set_threshold(1_000_000);
            assert_eq!(net.verdict("//val-a", &call), unchecked);
            net.verdict("//val-b", &call)
        });
        assert_eq!(
            found,
            [unchecked, Err(NotEnoughStakeToSetWeights), Err(NotEnoughStakeToSetWeights)],
            "{call:?}"
        );
    }
}

#[test]
fn a_stranger_first_hears_about_its_stake_only_under_runtimes_425_and_495() {
    let found = four_results(|net| {
        net.set_threshold(1);
        net.verdict("//nobody", &open())
    });
    assert_eq!(
        found,
        [
            HotKeyNotRegisteredInSubNet,
            NotEnoughStakeToSetWeights,
            NotEnoughStakeToSetWeights,
            HotKeyNotRegisteredInSubNet
        ]
        .map(Err)
    );
}

#[test]
fn a_round_that_has_passed_is_refused_unless_a_client_has_just_missed_it() {
    let of_sdk = drand::seal(&[1; 32], b"weights").expect("it encrypts");
    // The last block is 43, and an epoch ran in every fifth block.
    let table = [
        (vec![1], 43, OK),
        (vec![1], 42, Err(InvalidRevealRound)),
        (vec![1], 40, OK),
        (vec![1], 10, Err(InvalidRevealRound)),
        (of_sdk.clone(), 11, OK),
        (of_sdk, 10, Err(InvalidRevealRound)),
    ];
    let found = results(|net| {
        hide(net);
        net.advance_to(44);
        table.clone().map(|(bytes, round, _)| net.verdict("//val-b", &timelocked(bytes, round)))
    });
    let right = table.map(|(_, _, result)| result);
    assert_eq!(found, [[OK; 6], right, right]);
}

#[test]
fn a_reveal_needs_a_commit_that_is_due() {
    let table = [
        (7, 0, OK, OK),
        (2, 0, Err(RevealTooEarly), Err(RevealTooEarly)),
        (12, 0, Err(ExpiredWeightCommit), Err(RevealTooEarly)),
        (7, 1, Err(InvalidRevealCommitHashNotMatch), Err(NoWeightsCommitFound)),
    ];
    for (number, salt, old, right) in table {
        let found = results(|net| {
            hide(net);
            net.must("//val-b", commit());
            net.advance_to(number);
            net.verdict("//val-b", &Call::RevealWeights { netuid: 1, mechanism: 0, reveal: row(salt) })
        });
        assert_eq!(found, [old, right, right], "block {number}");
    }
}

#[test]
fn a_batch_of_reveals_needs_commits_that_are_due() {
    let table = [
        (12, 0, ExpiredWeightCommit, RevealTooEarly),
        (7, 1, InvalidRevealCommitHashNotMatch, NoWeightsCommitFound),
    ];
    for (number, salt, old, right) in table {
        let found = results(|net| {
            hide(net);
            net.must("//val-b", commit());
            net.advance_to(number);
            net.verdict("//val-b", &Call::BatchRevealWeights { netuid: 1, reveals: vec![row(salt)] })
        });
        assert_eq!(found, [old, right, right].map(Err), "block {number}");
    }
}

#[test]
fn only_runtimes_425_and_495_check_the_rate_limit_before_the_lists_and_commit_reveal() {
    let unequal = Call::SetWeights { netuid: 1, uids: vec![3], values: vec![], version_key: 0 };
    let table = [
        (
            "//val-b",
            unequal.clone(),
            [WeightVecNotEqualSize, SettingWeightsTooFast, SettingWeightsTooFast, WeightVecNotEqualSize],
        ),
        (
            "//nobody",
            unequal,
            [
                WeightVecNotEqualSize,
                WeightVecNotEqualSize,
                HotKeyNotRegisteredInSubNet,
                WeightVecNotEqualSize,
            ],
        ),
        (
            "//val-b",
            commit(),
            [CommitRevealDisabled, CommittingWeightsTooFast, CommittingWeightsTooFast, CommitRevealDisabled],
        ),
        (
            "//val-b",
            timelocked(vec![1], 9),
            [CommitRevealDisabled, CommitRevealDisabled, CommittingWeightsTooFast, CommitRevealDisabled],
        ),
    ];
    for (signer, call, errors) in table {
        let found = four_results(|net| {
            net.must("//val-b", open());
            net.change(|state| with_params(state, |subnet| subnet.weights_set_rate_limit = 100));
            net.verdict(signer, &call)
        });
        assert_eq!(found, errors.map(Err), "{call:?}");
    }
}

#[test]
fn a_batch_is_checked_as_a_whole() {
    let found = results(|net| {
        net.set_threshold(50);
        net.must("//Two", buy("//m1", 1, 100));
        net.verdict("//m1", &batch(&[1, 2]))
    });
    assert_eq!(found, [OK, Err(NotEnoughStakeToSetWeights), Err(NotEnoughStakeToSetWeights)]);
    let unequal = Call::BatchCommitWeights { netuids: vec![1], commit_hashes: Vec::new() };
    assert_eq!(results(|net| net.verdict("//val-b", &unequal)), [Err(InputLengthsUnequal); 3]);
    // Today, a batch names no subnet twice.
    assert_eq!(four_results(|net| net.verdict("//val-b", &batch(&[1; 3]))), [OK, OK, OK, Err(InvalidValue)]);
    assert_eq!(results(|net| net.verdict("//val-b", &batch(&[1; 4]))), [OK, OK, Err(InvalidBatchLength)]);
    let found = results(|net| {
        hide(net);
        net.must("//val-b", commit());
        net.verdict("//val-b", &Call::BatchRevealWeights { netuid: 1, reveals: Vec::new() })
    });
    assert_eq!(found, [OK, OK, Err(InvalidBatchLength)]);
}

#[test]
fn a_long_commit_has_the_error_of_its_runtime() {
    let found = results(|net| {
        hide(net);
        net.must("//val-b", timelocked(vec![0; 5_000], 9));
        net.verdict("//val-b", &timelocked(vec![0; 5_001], 9))
    });
    assert_eq!(found, [CommitTooLong, CommitTooLong, CommitPayloadTooLarge].map(Err));
}

#[test]
fn under_null_the_permit_comes_first() {
    let found = then_and_now(|net| {
        net.must("//Alice", Call::SetParam { netuid: Some(1), param: ParamId::epoch_consensus, value: 1 });
        net.change(|state| with_params(state, |subnet| subnet.weights_version_key = 7));
        [open(), commit()].map(|call| net.verdict("//val-c", &call))
    });
    assert_eq!(
        found,
        [[IncorrectWeightVersionKey, CommitRevealDisabled].map(Err), [Err(NeuronNoValidatorPermit); 2]]
    );
}

#[test]
fn under_null_a_timelocked_row_and_its_commit_first_need_the_permit() {
    let found = then_and_now(|net| {
        net.must("//Alice", Call::SetParam { netuid: Some(1), param: ParamId::epoch_consensus, value: 1 });
        hide(net);
        let unequal = Reveal { values: Vec::new(), ..row(0) };
        let mechanism = Mechanism { netuid: 1, number: 0 };
        let revealed = check_revealed(&net.state, 1, &account("//val-c"), mechanism, &unequal);
        let long = timelocked(vec![0; 100_000], 9);
        [revealed, net.verdict("//val-c", &long), net.verdict("//val-a", &long)]
    });
    let old = [WeightVecNotEqualSize, CommitPayloadTooLarge, CommitPayloadTooLarge];
    let right = [NeuronNoValidatorPermit, NeuronNoValidatorPermit, CommitPayloadTooLarge];
    assert_eq!(found, [old.map(Err), right.map(Err)]);
}

#[test]
fn proxies_for_weights_send_no_batch() {
    let inner = |call| Inner::nested(call).expect("it is shallow");
    let (real, delegate) = (account("//val-b"), account("//Eve"));
    let call = inner(Call::Batch { calls: vec![inner(open())], mode: BatchMode::All });
    let filtered = Some(ProxyFiltered);
    for (proxy_type, right) in
        [(ProxyType::Weights, filtered), (ProxyType::Validate, filtered), (ProxyType::NonFungible, None)]
    {
        let found = results(|net| {
            net.must("//Alice", Call::Transfer { to: real, amount: Tao::whole(1) });
            net.must("//val-b", Call::AddProxy { delegate, proxy_type, delay: 0 });
            net.must("//Eve", Call::Proxy { real, force_proxy_type: None, call: call.clone() }).pop()
        });
        assert_eq!(found, [None, None, right].map(|error| Some(Event::ProxyExecuted { real, error })));
    }
}

#[test]
fn the_bounds_of_liquid_alpha_start_at_1639() {
    let set = |param, value| Call::SetParam { netuid: Some(1), param, value };
    for (least, low, high) in [(1_638, Err(AlphaLowOutOfRange), Err(AlphaHighTooLow)), (1_639, OK, OK)] {
        let both = |low, high| Call::SetAlphaValues { netuid: 1, low, high };
        let calls = [set(ParamId::alpha_low, least.into()), both(least, 60_000), both(least, least)];
        for (call, right) in calls.iter().zip([low, low, high]) {
            let found = results(|net| {
                net.must("//Alice", set(ParamId::liquid_alpha_enabled, 1));
                net.verdict("//Alice", call)
            });
            assert_eq!(found, [OK, OK, right], "{call:?}");
        }
    }
}
