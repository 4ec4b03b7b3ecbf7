//! Weights, set openly or by commit and reveal.

use super::*;
use crate::{
    params::revisions::Revision,
    testing::{Setup, chain_of, chain_of_revision},
};
use taonet_subnets::yuma::submission::Commitment;

fn set(netuid: u16, uids: &[u16], values: &[u16]) -> Call {
    Call::SetWeights { netuid, uids: uids.to_vec(), values: values.to_vec(), version_key: 3 }
}

#[test]
fn errors() {
    let threshold =
        |state: &mut Overlay<'_>| with_network(state, |network| network.stake_threshold = 1 << 60);
    check_errors_under_all_revisions(
        50,
        &[
            ("unequal lists", |_| {}, "//nobody", set(9, &[1], &[]), CallError::WeightVecNotEqualSize),
            ("root", |_| {}, "//nobody", set(ROOT, &[1], &[1]), CallError::CanNotSetRootNetworkWeights),
            ("no such subnet", |_| {}, "//nobody", set(9, &[1], &[1]), CallError::MechanismDoesNotExist),
            ("a stranger", |_| {}, "//nobody", set(1, &[0], &[1]), CallError::HotKeyNotRegisteredInSubNet),
            (
                "too little stake",
                threshold,
                "//val-b",
                set(1, &[0], &[1]),
                CallError::NotEnoughStakeToSetWeights,
            ),
            (
                "more weights than UIDs",
                |_| {},
                "//m1",
                set(1, &[0; 9], &[0; 9]),
                CallError::UidsLengthExceedUidsInSubNet,
            ),
            ("commit-reveal is enabled", hidden, "//m1", set(1, &[0], &[1]), CallError::CommitRevealEnabled),
            (
                "an old version",
                |state| with_params(state, |params| params.weights_version_key = 4),
                "//m1",
                set(1, &[0], &[1]),
                CallError::IncorrectWeightVersionKey,
            ),
            ("no permit", |_| {}, "//m1", set(1, &[4, 4], &[1, 1]), CallError::NeuronNoValidatorPermit),
            ("too soon", just_updated, "//m1", set(1, &[3], &[1]), CallError::SettingWeightsTooFast),
            ("a repeated UID", |_| {}, "//val-b", set(1, &[9, 9], &[1, 1]), CallError::DuplicateUids),
            (
                "no such neuron",
                |_| {},
                "//val-b",
                set(1, &[3, 8], &[1, 1]),
                CallError::UidVecContainInvalidOne,
            ),
            (
                "too few weights",
                |state| with_params(state, |params| params.min_allowed_weights = 3),
                "//val-b",
                set(1, &[3, 4], &[1, 1]),
                CallError::WeightVecLengthIsLow,
            ),
        ],
    );
}

/// //m1 has set weights in block 41, and must wait ten blocks.
fn just_updated(state: &mut Overlay<'_>) {
    with_params(state, |params| params.weights_set_rate_limit = 10);
    epochs::set_last_update(state, 1, 3, 41);
}

#[test]
fn of_two_faults_runtime_425_and_revision_1_report_the_other() {
    use CallError::*;
    // The last two columns are today's error (yuma.md section 10.5) and the old one (section 10.1).
    let table: [(Setup, _, _, _, _); 4] = [
        (|_| {}, "//nobody", set(ROOT, &[1], &[]), WeightVecNotEqualSize, CanNotSetRootNetworkWeights),
        (
            |_| {},
            "//nobody",
            set(1, &[0; 9], &[0; 9]),
            HotKeyNotRegisteredInSubNet,
            UidsLengthExceedUidsInSubNet,
        ),
        (hidden, "//m1", set(1, &[0; 9], &[0; 9]), UidsLengthExceedUidsInSubNet, CommitRevealEnabled),
        (just_updated, "//m1", set(1, &[0], &[1]), NeuronNoValidatorPermit, SettingWeightsTooFast),
    ];
    let chains = [chain(), chain_of(425), chain_of_revision(Revision::FIRST)];
    for (setup, signer, failing, today, old) in table {
        let results = chains.each_ref().map(|chain| {
            let mut state = Overlay::new(&chain.state);
            setup(&mut state);
            call(&mut state, 50, signer, &failing)
        });
        assert_eq!(results, [today, old, old].map(Err), "{failing:?}");
    }
}

#[test]
fn a_row_is_scaled_and_keeps_its_order_and_zeros() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    let events = call(&mut state, 50, "//val-c", &set(1, &[5, 3, 4], &[1, 2, 0])).expect("works");
    assert_eq!(events, [Event::WeightsSet { netuid: 1, mechanism: 0, uid: 2 }]);
    assert_eq!(epochs::weights(&state, 1, 2), [(5, 32_768), (3, 65_535), (4, 0)]);
    assert_eq!(epochs::last_update(&state, 1)[2], 50);
}

#[test]
fn self_weights_and_owners_need_no_permit() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    with_params(&mut state, |params| params.min_allowed_weights = 3);
    // A miner without a permit can set a weight for itself alone. The rate limit still applies.
    call(&mut state, 50, "//m1", &set(1, &[3], &[1])).expect("a self-weight needs no permit");
    with_params(&mut state, |params| params.weights_set_rate_limit = 10);
    assert_eq!(call(&mut state, 59, "//m1", &set(1, &[3], &[1])), Err(CallError::SettingWeightsTooFast));
    call(&mut state, 60, "//m1", &set(1, &[3], &[1])).expect("the wait is over");
    // The owner hotkey can set weights without stake and without a permit.
    with_network(&mut state, |network| network.stake_threshold = 1 << 60);
    epochs::set_permit(&mut state, 1, 0, false);
    call(&mut state, 60, "//val-a", &set(1, &[3, 4, 5], &[1, 1, 1])).expect("the owner hotkey is exempt");
}

/// The block in which these tests make their calls; the subnet's last epoch was in block 1,000.
const NOW: u64 = 1_005;

/// Sets the epoch counter of subnet 1.
fn at_epoch(state: &mut Overlay<'_>, epoch: u64) {
    subnets::update(state, 1, |subnet| {
        (subnet.clock.epoch_index, subnet.clock.last_epoch_block) = (epoch, 1_000);
    });
}

/// A subnet in epoch 5 that uses commit-reveal.
fn hidden(state: &mut Overlay<'_>) {
    with_params(state, |params| params.commit_reveal_enabled = true);
    at_epoch(state, 5);
}

fn row(uids: &[u16], values: &[u16], salt: u16) -> Reveal {
    Reveal { uids: uids.to_vec(), values: values.to_vec(), salt: vec![salt], version_key: 3 }
}

fn hash(hotkey: &str, storage_index: u16, row: &Reveal) -> Hash {
    let hotkey = account(hotkey);
    let Reveal { uids, values, salt, version_key } = row;
    let commitment =
        Commitment { hotkey: &hotkey.0, storage_index, uids, values, salt, version_key: *version_key };
    Hash(commitment.hash())
}

fn commit(mechanism: u8, hash: Hash) -> Call {
    Call::CommitWeights { netuid: 1, mechanism, hash }
}

fn reveal(mechanism: u8, reveal: Reveal) -> Call {
    Call::RevealWeights { netuid: 1, mechanism, reveal }
}

fn batch(reveals: &[&Reveal]) -> Call {
    Call::BatchRevealWeights { netuid: 1, reveals: reveals.iter().map(|&reveal| reveal.clone()).collect() }
}

/// //val-b commits to a row of weights in the subnet's current epoch.
fn committed(state: &mut Overlay<'_>, row: &Reveal) {
    call(state, NOW, "//val-b", &commit(0, hash("//val-b", 1, row))).expect("works");
}

#[test]
fn errors_of_commits() {
    let zero = Hash::ZERO;
    let on_root = Call::CommitWeights { netuid: ROOT, mechanism: 0, hash: zero };
    let missing = Call::CommitWeights { netuid: 9, mechanism: 0, hash: zero };
    check_errors(
        NOW,
        vec![
            ("root", |_| {}, "//nobody", on_root, CallError::CanNotSetRootNetworkWeights),
            ("no such subnet", |_| {}, "//nobody", missing, CallError::MechanismDoesNotExist),
            ("no such mechanism", |_| {}, "//nobody", commit(1, zero), CallError::MechanismDoesNotExist),
            ("a stranger", |_| {}, "//nobody", commit(0, zero), CallError::HotKeyNotRegisteredInSubNet),
            ("commit-reveal is off", |_| {}, "//val-b", commit(0, zero), CallError::CommitRevealDisabled),
            (
                "too soon",
                |state| {
                    hidden(state);
                    with_params(state, |params| params.weights_set_rate_limit = 10);
                    epochs::set_last_update(state, 1, 1, NOW - 9);
                },
                "//val-b",
                commit(0, zero),
                CallError::CommittingWeightsTooFast,
            ),
            (
                "ten commits are already open",
                |state| {
                    hidden(state);
                    (0..10).for_each(|salt| committed(state, &row(&[3], &[1], salt)));
                },
                "//val-b",
                commit(0, zero),
                CallError::TooManyUnrevealedCommits,
            ),
        ],
    );
}

fn timelocked(mechanism: u8, commit: &[u8], version: u16) -> Call {
    let netuid = 1;
    Call::CommitTimelockedWeights { netuid, mechanism, commit: commit.to_vec(), round: 2_000, version }
}

#[test]
fn errors_of_timelocked_commits() {
    let long = [0; 5_001];
    check_errors(
        NOW,
        vec![
            ("no mechanism", |_| {}, "//nobody", timelocked(1, &long, 3), CallError::MechanismDoesNotExist),
            (
                "a stranger",
                |_| {},
                "//nobody",
                timelocked(0, &long, 3),
                CallError::HotKeyNotRegisteredInSubNet,
            ),
            (
                "commit-reveal is off",
                |_| {},
                "//val-b",
                timelocked(0, &long, 3),
                CallError::CommitRevealDisabled,
            ),
            (
                "another version",
                hidden,
                "//val-b",
                timelocked(0, &long, 3),
                CallError::IncorrectCommitRevealVersion,
            ),
            ("too long", hidden, "//val-b", timelocked(0, &long, 4), CallError::CommitPayloadTooLarge),
            (
                "too soon",
                |state| {
                    hidden(state);
                    with_params(state, |params| params.weights_set_rate_limit = 10);
                    epochs::set_last_update(state, 1, 1, NOW - 9);
                },
                "//val-b",
                timelocked(0, &[], 4),
                CallError::CommittingWeightsTooFast,
            ),
            (
                "ten commits are already open",
                |state| {
                    hidden(state);
                    let mut commit = |who| call(state, NOW, who, &timelocked(0, &[1], 4)).expect("works");
                    (0..10).for_each(|_| drop(commit("//val-b")));
                    commit("//val-c");
                },
                "//val-b",
                timelocked(0, &[], 4),
                CallError::TooManyUnrevealedCommits,
            ),
        ],
    );
}

#[test]
fn timelocked_commits_wait_by_epoch_and_mask_like_others() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    hidden(&mut state);
    let events = call(&mut state, NOW, "//val-b", &timelocked(0, &[1, 2], 4)).expect("works");
    let hash = Hash(taonet_subnets::yuma::submission::sealed_hash(&[1, 2]));
    let hotkey = account("//val-b");
    let expected = Event::TimelockedWeightsCommitted { hotkey, netuid: 1, mechanism: 0, hash, round: 2_000 };
    assert_eq!(events, [expected]);
    call(&mut state, NOW + 1, "//val-b", &timelocked(0, &[3], 4)).expect("works");
    let all = commits::timelocked(&state, 1, 5);
    assert_eq!(all.iter().map(|one| one.block).collect::<Vec<_>>(), [NOW, NOW + 1]);
    assert_eq!(commits::sealed(&state, 1, 5, &all[1]), [3]);
    assert_eq!(epochs::last_update(&state, 1)[1], NOW + 1);
    assert_eq!(epochs::epoch_input(&state, 1).1[0][1].oldest_commit, Some(NOW));
    commits::clear(&mut state, 1);
    assert_eq!(epochs::epoch_input(&state, 1).1[0][1].oldest_commit, None);
    assert!(commits::waiting(&state).is_empty() && commits::sealed(&state, 1, 5, &all[1]).is_empty());
}

#[test]
fn a_commit_moves_the_last_update_and_makes_room_by_dropping_what_expired() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    hidden(&mut state);
    (0..10).for_each(|salt| committed(&mut state, &row(&[3], &[1], salt)));
    assert_eq!(epochs::last_update(&state, 1)[1], NOW);
    // The ten commits are still open one epoch later. Two epochs later they have expired.
    at_epoch(&mut state, 6);
    let eleventh = commit(0, Hash::ZERO);
    assert_eq!(call(&mut state, NOW, "//val-b", &eleventh), Err(CallError::TooManyUnrevealedCommits));
    at_epoch(&mut state, 7);
    let expected =
        Event::WeightsCommitted { hotkey: account("//val-b"), netuid: 1, mechanism: 0, hash: Hash::ZERO };
    assert_eq!(call(&mut state, NOW, "//val-b", &eleventh), Ok(vec![expected]));
    let kept = commits::by_hash(&state, 1, &account("//val-b"));
    assert_eq!(kept.iter().map(|commit| (commit.epoch, commit.block)).collect::<Vec<_>>(), [(7, NOW)]);
}

#[test]
fn a_commit_in_a_block_whose_epoch_was_put_off_belongs_to_the_next_epoch() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    hidden(&mut state);
    call(&mut state, 1_020, "//val-b", &commit(0, Hash::ZERO)).expect("works");
    assert_eq!(commits::by_hash(&state, 1, &account("//val-b"))[0].epoch, 6);
}

#[test]
fn a_reveal_stores_the_row_keeps_the_last_update_and_ends_older_commits() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    hidden(&mut state);
    let rows = [row(&[3], &[1], 0), row(&[5, 3, 4], &[1, 2, 0], 1), row(&[4], &[1], 2)];
    for row in &rows {
        committed(&mut state, row);
    }
    at_epoch(&mut state, 6);
    with_params(&mut state, |params| params.weights_set_rate_limit = 1_000);
    let events = call(&mut state, NOW + 3, "//val-b", &reveal(0, rows[1].clone())).expect("works");
    let (hotkey, hash) = (account("//val-b"), hash("//val-b", 1, &rows[1]));
    let expected = [
        Event::WeightsSet { netuid: 1, mechanism: 0, uid: 1 },
        Event::WeightsRevealed { hotkey, netuid: 1, mechanism: 0, hash },
    ];
    assert_eq!(events, expected);
    assert_eq!(epochs::weights(&state, 1, 1), [(5, 32_768), (3, 65_535), (4, 0)]);
    assert_eq!(epochs::last_update(&state, 1)[1], NOW);
    assert_eq!(commits::by_hash(&state, 1, &hotkey).len(), 1);
    let older = call(&mut state, NOW + 3, "//val-b", &reveal(0, rows[0].clone()));
    assert_eq!(older, Err(CallError::NoWeightsCommitFound));
    call(&mut state, NOW + 3, "//val-b", &reveal(0, rows[2].clone())).expect("the newer commit remains");
    let again = call(&mut state, NOW + 3, "//val-b", &reveal(0, rows[2].clone()));
    assert_eq!(again, Err(CallError::NoWeightsCommitFound));
}

/// Commits a valid row in epoch 5 and moves the subnet to `epoch`.
fn legal_then(state: &mut Overlay<'_>, epoch: u64) {
    hidden(state);
    committed(state, &row(&[3, 4], &[1, 2], 7));
    at_epoch(state, epoch);
}

/// Commits an invalid row and moves to the epoch of its reveal.
fn broken(state: &mut Overlay<'_>, uids: &[u16], values: &[u16]) {
    hidden(state);
    committed(state, &row(uids, values, 7));
    at_epoch(state, 6);
}

#[test]
fn errors_of_reveals() {
    let legal = || row(&[3, 4], &[1, 2], 7);
    let missing = Call::RevealWeights { netuid: 9, mechanism: 0, reveal: legal() };
    check_errors(
        NOW,
        vec![
            ("no such subnet", |_| {}, "//val-b", missing, CallError::MechanismDoesNotExist),
            ("no such mechanism", hidden, "//val-b", reveal(16, legal()), CallError::MechanismDoesNotExist),
            ("never committed", hidden, "//val-b", reveal(0, legal()), CallError::NoWeightsCommitFound),
            (
                "too early",
                |state| legal_then(state, 5),
                "//val-b",
                reveal(0, legal()),
                CallError::RevealTooEarly,
            ),
            (
                "too late, which subtensor calls too early",
                |state| legal_then(state, 7),
                "//val-b",
                reveal(0, legal()),
                CallError::RevealTooEarly,
            ),
            (
                "another row after all commits expired",
                |state| legal_then(state, 7),
                "//val-b",
                reveal(0, row(&[3], &[1], 7)),
                CallError::NoWeightsCommitFound,
            ),
            (
                "the wrong salt",
                |state| legal_then(state, 6),
                "//val-b",
                reveal(0, row(&[3, 4], &[1, 2], 8)),
                CallError::NoWeightsCommitFound,
            ),
            (
                "somebody else's commit",
                |state| legal_then(state, 6),
                "//val-c",
                reveal(0, legal()),
                CallError::NoWeightsCommitFound,
            ),
            (
                "commit-reveal is off",
                |state| {
                    legal_then(state, 6);
                    with_params(state, |params| params.commit_reveal_enabled = false);
                },
                "//val-b",
                reveal(0, legal()),
                CallError::CommitRevealDisabled,
            ),
        ],
    );
}

#[test]
fn under_425_commits_and_reveals_have_other_errors() {
    use CallError::*;
    let legal = || row(&[3, 4], &[1, 2], 7);
    let table: [(Setup, _, _, _); 8] = [
        (|_| {}, "//nobody", commit(0, Hash::ZERO), CommitRevealDisabled),
        (|_| {}, "//nobody", timelocked(1, &[0; 5_001], 3), CommitTooLong),
        (|_| {}, "//nobody", timelocked(0, &[], 3), CommitRevealDisabled),
        (hidden, "//nobody", timelocked(0, &[], 3), IncorrectCommitRevealVersion),
        (hidden, "//nobody", timelocked(0, &[], 4), HotKeyNotRegisteredInSubNet),
        (
            |_| {},
            "//val-b",
            Call::RevealWeights { netuid: 9, mechanism: 0, reveal: legal() },
            NoWeightsCommitFound,
        ),
        (hidden, "//val-b", reveal(16, legal()), NoWeightsCommitFound),
        (hidden, "//val-b", batch(&[]), NoWeightsCommitFound),
    ];
    let base = chain_of(425).state;
    for (index, (setup, signer, failing, error)) in table.into_iter().enumerate() {
        let mut state = Overlay::new(&base);
        setup(&mut state);
        assert_eq!(call(&mut state, NOW, signer, &failing), Err(error), "row {index}");
    }
}

#[test]
fn a_reveal_with_invalid_weights_keeps_the_commit() {
    check_errors(
        NOW,
        vec![
            (
                "a repeated UID",
                |state| broken(state, &[3, 3], &[1, 1]),
                "//val-b",
                reveal(0, row(&[3, 3], &[1, 1], 7)),
                CallError::DuplicateUids,
            ),
            (
                "more weights than UIDs",
                |state| broken(state, &[3; 9], &[1; 9]),
                "//val-b",
                reveal(0, row(&[3; 9], &[1; 9], 7)),
                CallError::UidsLengthExceedUidsInSubNet,
            ),
            (
                "no such neuron",
                |state| broken(state, &[8], &[1]),
                "//val-b",
                reveal(0, row(&[8], &[1], 7)),
                CallError::UidVecContainInvalidOne,
            ),
            (
                "too little stake",
                |state| {
                    broken(state, &[3], &[1]);
                    with_network(state, |network| network.stake_threshold = 1 << 60);
                },
                "//val-b",
                reveal(0, row(&[3], &[1], 7)),
                CallError::NotEnoughStakeToSetWeights,
            ),
        ],
    );
}

#[test]
fn zeros_and_unsorted_rows_are_stored_as_they_are() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    for row in [row(&[5, 3, 4], &[0, 0, 0], 1), row(&[7, 1, 3], &[10, 20, 5], 2)] {
        hidden(&mut state);
        committed(&mut state, &row);
        at_epoch(&mut state, 6);
        call(&mut state, NOW, "//val-b", &reveal(0, row.clone())).expect("works");
        let stored: Vec<u16> = epochs::weights(&state, 1, 1).iter().map(|(uid, _)| *uid).collect();
        assert_eq!(stored, row.uids);
    }
    assert_eq!(epochs::weights(&state, 1, 1), [(7, 32_768), (1, 65_535), (3, 16_384)]);
}

#[test]
fn a_batch_reveals_all_its_commits_or_none() {
    let base = dev_state();
    let rows = [row(&[3], &[1], 0), row(&[4], &[1], 1), row(&[5], &[1], 2)];
    let prepare = |state: &mut Overlay<'_>, epoch| {
        hidden(state);
        for row in &rows {
            committed(state, row);
        }
        at_epoch(state, epoch);
    };
    let mut state = Overlay::new(&base);
    prepare(&mut state, 6);
    let events = call(&mut state, NOW, "//val-b", &batch(&[&rows[2], &rows[0]])).expect("works");
    let hashes = [&rows[2], &rows[0]].map(|row| hash("//val-b", 1, row)).to_vec();
    let expected = Event::WeightsBatchRevealed { hotkey: account("//val-b"), netuid: 1, hashes };
    assert_eq!(events.last(), Some(&expected));
    assert_eq!(epochs::weights(&state, 1, 1), [(3, 65_535)], "the last reveal sets the weights");
    let kept = commits::by_hash(&state, 1, &account("//val-b"));
    assert_eq!(kept.iter().map(|commit| commit.hash).collect::<Vec<_>>(), [hash("//val-b", 1, &rows[1])]);

    let table = [
        (5, vec![&rows[0]], CallError::RevealTooEarly),
        (7, vec![&rows[0]], CallError::RevealTooEarly),
        (6, vec![&rows[0], &rows[0]], CallError::InvalidRevealCommitHashNotMatch),
    ];
    for (epoch, reveals, error) in table {
        let mut state = Overlay::new(&base);
        prepare(&mut state, epoch);
        let before = commits::by_hash(&state, 1, &account("//val-b"));
        assert_eq!(call(&mut state, NOW, "//val-b", &batch(&reveals)), Err(error));
        assert_eq!(commits::by_hash(&state, 1, &account("//val-b")), before);
        assert!(epochs::weights(&state, 1, 1).is_empty());
    }
    let mut state = Overlay::new(&base);
    hidden(&mut state);
    assert_eq!(call(&mut state, NOW, "//val-b", &batch(&[])), Err(CallError::InvalidBatchLength));
    assert_eq!(call(&mut state, NOW, "//val-b", &batch(&[&rows[0]])), Err(CallError::NoWeightsCommitFound));
}

#[test]
fn the_hash_of_one_mechanism_does_not_open_another() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    hidden(&mut state);
    with_params(&mut state, |params| params.max_allowed_uids = 128);
    epochs::set_mechanism_count(&mut state, 1, 2);
    with_params(&mut state, |params| params.mechanism_count = 2);
    let row = row(&[3, 4], &[1, 2], 7);
    let wrong = hash("//val-b", 1, &row);
    let right = hash("//val-b", 4_096 + 1, &row);
    call(&mut state, NOW, "//val-b", &commit(1, wrong)).expect("any hash can be committed");
    at_epoch(&mut state, 6);
    let refused = call(&mut state, NOW, "//val-b", &reveal(1, row.clone()));
    assert_eq!(refused, Err(CallError::NoWeightsCommitFound));
    at_epoch(&mut state, 8);
    call(&mut state, NOW, "//val-b", &commit(1, right)).expect("works");
    at_epoch(&mut state, 9);
    call(&mut state, NOW, "//val-b", &reveal(1, row)).expect("works");
    assert_eq!(epochs::weights(&state, 4_097, 1), [(3, 32_768), (4, 65_535)]);
    assert!(epochs::weights(&state, 1, 1).is_empty());
}

#[test]
fn an_open_commit_masks_later_registrations() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    hidden(&mut state);
    committed(&mut state, &row(&[3], &[1], 0));
    let oldest = |state: &Overlay<'_>| epochs::epoch_input(state, 1).1[0][1].oldest_commit;
    assert_eq!(oldest(&state), Some(NOW));
    at_epoch(&mut state, 6);
    call(&mut state, NOW + 7, "//val-b", &commit(0, Hash::ZERO)).expect("works");
    assert_eq!(oldest(&state), Some(NOW), "both commits are open");
    at_epoch(&mut state, 7);
    assert_eq!(oldest(&state), Some(NOW + 7), "the first commit has expired");
    with_params(&mut state, |params| params.commit_reveal_enabled = false);
    assert_eq!(oldest(&state), None);
}

#[test]
fn a_hotkey_swap_deletes_the_commits() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    hidden(&mut state);
    committed(&mut state, &row(&[3], &[1], 7));
    let swap = Call::SwapHotkey { hotkey: account("//val-b"), new_hotkey: account("//new"), netuid: Some(1) };
    call(&mut state, NOW, "//Ferdie", &swap).expect("works");
    assert!(commits::by_hash(&state, 1, &account("//new")).is_empty());
    assert!(commits::by_hash(&state, 1, &account("//val-b")).is_empty());
    at_epoch(&mut state, 6);
    let revealed = call(&mut state, NOW, "//new", &reveal(0, row(&[3], &[1], 7)));
    assert_eq!(revealed, Err(CallError::NoWeightsCommitFound));
}

/// The commit moves to the new hotkey, but can no longer be revealed. Its hash covers the old hotkey, and the swap
/// cannot recompute the hash without knowing the weights.
#[test]
fn under_495_commits_move_with_a_swapped_hotkey() {
    let base = chain_of(495).state;
    let mut state = Overlay::new(&base);
    hidden(&mut state);
    committed(&mut state, &row(&[3], &[1], 7));
    let swap = Call::SwapHotkey { hotkey: account("//val-b"), new_hotkey: account("//new"), netuid: Some(1) };
    call(&mut state, NOW, "//Ferdie", &swap).expect("works");
    assert_eq!(commits::by_hash(&state, 1, &account("//new")).len(), 1);
    assert!(commits::by_hash(&state, 1, &account("//val-b")).is_empty());
    at_epoch(&mut state, 6);
    let revealed = call(&mut state, NOW, "//new", &reveal(0, row(&[3], &[1], 7)));
    assert_eq!(revealed, Err(CallError::NoWeightsCommitFound));
}
