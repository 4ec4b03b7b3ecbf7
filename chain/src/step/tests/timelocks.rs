//! Weights and commitments in the format of the official SDK.

use crate::{
    AccountId, Call, CallError, Event, Inner, InvalidTransaction, admit,
    call::{BatchMode, Field},
    calls::COMMIT_REVEAL_VERSION,
    drand::{self, RevealFailure},
    extrinsic::{
        SPEC_VERSION,
        codec::Encode,
        types::{BoundedVec, Data},
    },
    genesis::DEV_NETUID as NETUID,
    ledger::{
        added_params::{self, Place},
        commits, epochs,
        identities::{self, Commitment},
        timelocks::{self, Dropped},
    },
    memory::MemoryChain,
    params::{ParamId, revisions::Revision},
    query,
    testing::{account, chain, chain_of, chain_of_revision, change, extrinsic, signed},
    violations,
};
use std::assert_matches;
use taonet_subnets::yuma::submission::WeightsPayload;

fn seal(payload: &[u8]) -> Vec<u8> {
    drand::seal(&[1; 32], payload).expect("a ciphertext")
}

/// Bytes in the right format that the signature of round 1 does not open.
fn for_another_round() -> Vec<u8> {
    let mut sealed = seal(b"secret");
    sealed[110] ^= 1;
    sealed
}

fn send(chain: &mut MemoryChain, signer: &str, call: Call) -> Vec<Event> {
    let (_, outcome) = chain.produce(vec![signed(chain, signer, call)]);
    assert_eq!(outcome.receipts.first().map(|receipt| receipt.result), Some(Ok(())));
    outcome.events
}

fn refusal(chain: &MemoryChain, signer: &str, call: Call) -> CallError {
    match admit(&chain.state, chain.head.height + 1, &signed(chain, signer, call)) {
        Err(InvalidTransaction::Call(error)) => error,
        other => panic!("{other:?}"),
    }
}

/// Makes empty blocks up to a height, and returns the events of the last.
fn go_to(chain: &mut MemoryChain, height: u64) -> Vec<Event> {
    (chain.head.height..height).fold(Vec::new(), |_, _| chain.produce(Vec::new()).1.events)
}

/// A chain at block 4 whose subnet uses commit-reveal. Its epochs run in the blocks 20, 40 and 60.
fn hidden() -> MemoryChain {
    hidden_under(Revision::LATEST)
}

fn hidden_under(revision: Revision) -> MemoryChain {
    let mut chain = chain_of_revision(revision);
    let param = ParamId::commit_reveal_enabled;
    send(&mut chain, "//Alice", Call::SetParam { netuid: Some(NETUID), param, value: 1 });
    go_to(&mut chain, 4);
    chain
}

fn weights(hotkey: &str, uid: u16) -> Vec<u8> {
    let hotkey = Some(account(hotkey).0);
    seal(&WeightsPayload { hotkey, uids: vec![uid], values: vec![9], version_key: 0 }.encode())
}

fn commit(commit: Vec<u8>, round: u64) -> Call {
    Call::CommitTimelockedWeights {
        netuid: NETUID,
        mechanism: 0,
        commit,
        round,
        version: COMMIT_REVEAL_VERSION,
    }
}

#[test]
fn weights_for_the_round_of_the_sdk_count_one_epoch_after_their_reveal_epoch_began() {
    let mut chain = hidden();
    let commits = ["//val-a", "//val-b", "//val-c"].map(|hotkey| {
        let call = ([7u8, 118], NETUID, 0u8, weights(hotkey, 3), 23u64, COMMIT_REVEAL_VERSION).encode();
        extrinsic(&chain, hotkey, SPEC_VERSION, &call)
    });
    assert_eq!(chain.produce(commits.into()).1.receipts.len(), 3);
    let at = [22, 23, 39, 40].map(|height| {
        go_to(&mut chain, height);
        let miner = query::metagraph(&chain.state, NETUID).expect("the subnet")[3].incentive;
        (epochs::weights(&chain.state, NETUID, 1).len(), miner)
    });
    assert_eq!(at, [(0, 0), (1, 0), (1, 0), (1, u16::MAX)]);
}

#[test]
fn no_commit_of_the_sdk_vanishes_without_a_reason() {
    let hotkey = account("//val-b");
    for (sealed, round, block, error) in [
        (weights("//val-b", 200), 23, 23, CallError::UidVecContainInvalidOne),
        (weights("//val-a", 3), 23, 23, CallError::UnreadableTimelock),
        (seal(b"no weights"), 0, 20, CallError::UnreadableTimelock),
        (weights("//val-b", 3), 40, 40, CallError::TimelockExpired),
    ] {
        let mut chain = hidden();
        send(&mut chain, "//val-b", commit(sealed, round));
        let event =
            Event::TimelockedWeightsDropped { netuid: NETUID, mechanism: 0, hotkey, committed: 5, error };
        assert!(go_to(&mut chain, block).contains(&event), "{error}");
        assert_eq!(
            timelocks::dropped(&chain.state, NETUID, &hotkey),
            Some(Dropped { committed: 5, block, error })
        );
        send(&mut chain, "//val-b", commit(weights("//val-b", 3), block));
        go_to(&mut chain, 60);
        assert_eq!(timelocks::dropped(&chain.state, NETUID, &hotkey), None);
    }
}

#[test]
fn other_commits_leave_only_an_event_and_under_revision_2_nothing() {
    for (revision, is_told) in [("2".parse().expect("a revision"), false), (Revision::LATEST, true)] {
        let mut chain = hidden_under(revision);
        send(&mut chain, "//val-a", commit(vec![7; 300], 20));
        send(&mut chain, "//val-b", commit(vec![7; 300], 35_000_000));
        for height in [20, 40] {
            let events = go_to(&mut chain, height);
            assert_eq!(
                events.iter().any(|event| matches!(event, Event::TimelockedWeightsDropped { .. })),
                is_told
            );
        }
        assert!(commits::waiting(&chain.state).is_empty());
        assert_eq!(crate::ledger::keys::DROPPED.list(&chain.state, &()), []);
    }
}

#[test]
fn a_block_opens_64_commits_of_the_sdk_and_keeps_their_order() {
    let mut chain = hidden();
    let (old, new) = (weights("//val-b", 3), weights("//val-b", 4));
    change(&mut chain, |state| {
        for sealed in [&old; 99].into_iter().chain([&new]) {
            commits::push_timelocked(state, NETUID, 0, &account("//val-b"), 1, 20, sealed);
        }
    });
    let at = [20, 21].map(|height| {
        go_to(&mut chain, height);
        (commits::timelocked(&chain.state, NETUID, 0).len(), epochs::weights(&chain.state, NETUID, 1)[0].0)
    });
    assert_eq!(at, [(36, 3), (0, 4)]);
}

fn locked(payload: &[u8], round: u64) -> Field {
    Field::Timelocked { encrypted: seal(payload), round }
}

fn publish(fields: Vec<Field>) -> Call {
    Call::SetCommitment { netuid: NETUID, fields }
}

fn revealed(chain: &MemoryChain, hotkey: &str) -> Vec<(Vec<u8>, u64)> {
    timelocks::revealed(&chain.state, NETUID, &account(hotkey)).unwrap_or_default().payloads
}

fn fields(chain: &MemoryChain, hotkey: &str) -> Option<Vec<Field>> {
    identities::commitment(&chain.state, NETUID, &account(hotkey)).map(|commitment| commitment.fields)
}

#[test]
fn what_could_never_be_opened_is_refused() {
    let chain = hidden();
    let field = |encrypted| publish(vec![Field::Timelocked { encrypted, round: 35_000_000 }]);
    for (call, error) in [
        (commit(for_another_round(), 35_000_000), CallError::TimelockNeedsShim),
        (field(for_another_round()), CallError::TimelockNeedsShim),
        (field((for_another_round(), 35_000_000u64).encode()), CallError::TimelockNeedsShim),
        (field(seal(&[1; 781])), CallError::TimelockedFieldTooLong),
        (
            publish(vec![Field::NotRevealed { encrypted: vec![1], round: 1 }]),
            CallError::TimelockRevealFailedNotAllowed,
        ),
    ] {
        assert_eq!(refusal(&chain, "//val-b", call), error);
    }
    send(&mut hidden(), "//m1", publish(vec![locked(&[1; 780], 9); 3]));
}

#[test]
fn with_public_timelocks_it_is_accepted_and_never_opens() {
    let (hotkey, weights) = (account("//val-b"), commit(for_another_round(), 35_000_000));
    let [mut old, mut chain] = [Revision::FIRST, Revision::LATEST].map(|revision| {
        let mut chain = hidden_under(revision);
        change(&mut chain, |state| {
            assert!(added_params::set(state, Place::Network, ParamId::public_timelocks, 1));
        });
        chain
    });
    assert_eq!(refusal(&old, "//val-b", weights.clone()), CallError::TimelockNeedsShim);
    send(&mut chain, "//val-b", weights);
    send(&mut chain, "//m1", publish(vec![Field::Timelocked { encrypted: for_another_round(), round: 9 }]));
    let error = CallError::TimelockNeedsShim;
    let event = Event::TimelockedWeightsDropped { netuid: NETUID, mechanism: 0, hotkey, committed: 5, error };
    assert!(go_to(&mut chain, 40).contains(&event));
    assert_matches!(fields(&chain, "//m1").as_deref(), Some([Field::NotRevealed { .. }]));
    // The first revision takes only what the shim has encrypted, so it never blames the shim.
    send(&mut old, "//val-b", commit(seal(b"secret"), 35_000_000));
    let error = CallError::TimelockExpired;
    let event = Event::TimelockedWeightsDropped { netuid: NETUID, mechanism: 0, hotkey, committed: 5, error };
    assert!(go_to(&mut old, 40).contains(&event));
}

#[test]
fn each_field_opens_at_its_own_round() {
    let (mut chain, who) = (chain(), account("//m1"));
    let events = send(&mut chain, "//m1", publish(vec![locked(b"late", 9), locked(b"early", 5)]));
    assert!(events.contains(&Event::TimelockCommitment { netuid: NETUID, who, reveal_round: 9 }));
    go_to(&mut chain, 4);
    assert_eq!(revealed(&chain, "//m1"), []);
    assert!(go_to(&mut chain, 5).contains(&Event::CommitmentRevealed { netuid: NETUID, who }));
    assert_eq!(fields(&chain, "//m1"), Some(vec![locked(b"late", 9)]));
    go_to(&mut chain, 9);
    assert_eq!(revealed(&chain, "//m1"), [(b"early".to_vec(), 5), (b"late".to_vec(), 9)]);
    assert_eq!((fields(&chain, "//m1"), timelocks::waiting(&chain.state).count()), (None, 0));
}

#[test]
fn a_round_of_drand_comes_with_its_time() {
    let mut chain = chain();
    send(&mut chain, "//m1", publish(vec![locked(b"model", 40_000_001)]));
    let at = |timestamp_ms| {
        let (block, outcome) = chain.build(crate::Draft { timestamp_ms, ..chain.draft(Vec::new()) });
        let mut chain = chain.clone();
        chain.commit(&block, &outcome);
        revealed(&chain, "//m1").len()
    };
    assert_eq!([1_812_803_366_999, 1_812_803_367_000].map(at), [0, 1]);
}

#[test]
fn a_field_that_does_not_open_stays_and_is_marked() {
    let mut changed = seal(b"model");
    changed[195] ^= 1;
    for (encrypted, error) in [
        (vec![1, 2], RevealFailure::CiphertextDeserialize),
        (changed, RevealFailure::Decrypt),
        (seal(b""), RevealFailure::EmptyPlaintext),
    ] {
        let (mut chain, who) = (chain(), account("//m1"));
        send(
            &mut chain,
            "//m1",
            publish(vec![Field::Empty, Field::Timelocked { encrypted: encrypted.clone(), round: 2 }]),
        );
        let event = Event::CommitmentRevealFailed { netuid: NETUID, who, reveal_round: 2, error };
        assert!(go_to(&mut chain, 2).contains(&event));
        assert_eq!(
            fields(&chain, "//m1"),
            Some(vec![Field::Empty, Field::NotRevealed { encrypted, round: 2 }])
        );
        assert_eq!(timelocks::waiting(&chain.state).count(), 0);
    }
}

#[test]
fn a_hotkey_keeps_its_last_ten_payloads() {
    let mut chain = chain();
    for number in 1..=12 {
        send(&mut chain, "//m1", publish(vec![locked(&[number], 0)]));
    }
    go_to(&mut chain, 13);
    assert_eq!(
        revealed(&chain, "//m1"),
        (3..=12).map(|one| (vec![one], u64::from(one) + 1)).collect::<Vec<_>>()
    );
}

#[test]
fn a_block_opens_16_commitments() {
    let mut chain = chain();
    let commitment = Commitment { block: 0, fields: vec![locked(b"model", 1)] };
    change(&mut chain, |state| {
        (0..20).for_each(|key| {
            identities::replace_commitment(state, NETUID, &AccountId([key; 32]), Some(&commitment));
        });
    });
    let left = [1, 2].map(|height| {
        go_to(&mut chain, height);
        timelocks::waiting(&chain.state).count()
    });
    assert_eq!(left, [4, 0]);
}

#[test]
fn a_timelock_follows_its_commitment() {
    let mut chain = chain();
    send(&mut chain, "//m1", publish(vec![locked(b"replaced", 9)]));
    send(&mut chain, "//m1", publish(vec![locked(b"open", 0), locked(b"hidden", 10), locked(b"never", 99)]));
    go_to(&mut chain, 3);
    change(&mut chain, |state| identities::rename(state, NETUID, &account("//m1"), &account("//new")));
    go_to(&mut chain, 10);
    assert_eq!(revealed(&chain, "//m1"), []);
    assert_eq!(revealed(&chain, "//new"), [(b"open".to_vec(), 3), (b"hidden".to_vec(), 10)]);
    assert_eq!(timelocks::waiting(&chain.state).count(), 1);
    send(&mut chain, "//Alice", Call::DissolveNetwork { netuid: NETUID });
    assert_eq!((revealed(&chain, "//new"), timelocks::waiting(&chain.state).count()), (vec![], 0));
    assert_eq!(violations(&chain.state), []);
}

#[test]
fn fields_keep_their_kind_except_in_the_extrinsics_of_earlier_releases() {
    let call = ([18u8, 0], NETUID, BoundedVec(vec![Data::None, Data::BigRaw(vec![7])])).encode();
    let batch = [([11u8, 2], 4u8).encode(), call.clone()].concat();
    for (chain, version, fields) in [
        (chain_of(425), 5, vec![Field::Raw(Vec::new()), Field::Raw(vec![7])]),
        (chain(), SPEC_VERSION, vec![Field::Empty, Field::BigRaw(vec![7])]),
    ] {
        let decoded = |call: &[u8]| extrinsic(&chain, "//m1", version, call).body.call;
        let calls = Vec::from_iter(Inner::new(publish(fields.clone())));
        assert_eq!(
            [decoded(&call), decoded(&batch)],
            [publish(fields), Call::Batch { calls, mode: BatchMode::All }]
        );
    }
}
