//! Tests of the rights in extrinsics. //Alice is the sudo key, and owns subnet 2.

use crate::{
    Event::{BatchCompleted, BatchCompletedWithErrors, BatchInterrupted, ItemCompleted, ItemFailed, Sudid},
    calls::tests::*,
    extrinsic::SPEC_VERSION,
    testing::{chain_of, change, extrinsic},
};
use CallError::*;
use parity_scale_codec::{Compact, Encode};

const STOP: u8 = 0;
const ALL: u8 = 2;
const FORCE: u8 = 4;
const DONE: Event = Sudid { error: None };

fn owned() -> MemoryChain {
    with_owned_subnet(chain())
}

fn with_owned_subnet(mut chain: MemoryChain) -> MemoryChain {
    change(&mut chain, |state| {
        call(state, 0, "//Alice", &Call::RegisterNetwork { hotkey: account("//new") }).expect("subnet 2");
        with_network(state, |network| network.owner_hyperparam_rate_limit = 2);
    });
    chain
}

#[track_caller]
fn send(chain: &mut MemoryChain, signer: &str, call: &[u8]) -> Result<Vec<Event>, CallError> {
    let transaction = extrinsic(chain, signer, SPEC_VERSION, call);
    assert_eq!(admit(&chain.state, chain.head.height + 1, &transaction), Ok(()));
    let (block, _) = chain.build(chain.draft(vec![transaction]));
    let stored = borsh::from_slice(&borsh::to_vec(&block).expect("encoding succeeds")).expect("a block");
    let outcome = chain.apply(&stored).expect("other nodes accept the block");
    outcome.receipts[0].result.map(|()| outcome.receipts[0].events(&outcome.events).to_vec())
}

fn sudo(call: &[u8]) -> Vec<u8> {
    [&[12, 0], call].concat()
}

fn batch(mode: u8, calls: &[&[u8]]) -> Vec<u8> {
    [([11, mode], Compact(calls.len() as u32)).encode(), calls.concat()].concat()
}

fn transfer(rao: u64) -> Vec<u8> {
    ([5u8, 3, 0], account("//Eve"), Compact(rao)).encode()
}

/// A call of `AdminUtils` for subnet 2.
fn admin(number: u8, value: impl Encode) -> Vec<u8> {
    ([19, number], 2u16, value).encode()
}

fn was_set(param: ParamId, value: i128) -> Event {
    Event::ParamSet { netuid: Some(2), setting: Setting { param, value } }
}

const fn failed(error: CallError) -> Event {
    Sudid { error: Some(error) }
}

fn check_needs_root(mut chain: MemoryChain, call: &[u8]) {
    assert_eq!(send(&mut chain, "//Alice", call), Err(BadOrigin), "{call:?}");
    let events = send(&mut chain, "//Alice", &sudo(call)).expect("sudo succeeds");
    assert_eq!(events.last(), Some(&DONE), "{call:?}");
}

#[test]
fn the_sudo_key_is_root_only_inside_sudo() {
    let owner_key =
        hex::decode("658faa385070e074c85bf6b568cf055536e3e82152c8758267395fe524fbbd160100").expect("hex");
    let of_root = [
        admin(7, 5u64),
        ([19u8, 74], 3u16).encode(),
        ([7u8, 120], 2u16).encode(),
        ([7u8, 128], account("//Bob")).encode(),
        ([0u8, 4], vec![(owner_key, account("//Bob").0.to_vec())]).encode(),
        vec![20, 1],
    ];
    for call in of_root {
        check_needs_root(owned(), &call);
    }
}

#[test]
fn under_425_only_root_swaps_a_coldkey_and_calls_sudo_set_tempo() {
    for call in [([7u8, 71], account("//Charlie"), account("//fresh"), 0u64).encode(), admin(30, 20u16)] {
        check_needs_root(with_owned_subnet(chain_of(425)), &call);
    }
}

#[test]
fn a_sudo_key_that_signs_as_owner_has_the_limits_of_an_owner() {
    let mut chain = owned();
    let (immunity, cutoff) = (admin(13, 7u16), admin(97, 2_000u32));
    assert_eq!(send(&mut chain, "//Alice", &immunity), Ok(vec![was_set(ParamId::immunity_period, 7)]));
    assert_eq!(send(&mut chain, "//Alice", &immunity), Err(TxRateLimitExceeded));
    assert_eq!(
        send(&mut chain, "//Alice", &sudo(&immunity)),
        Ok(vec![was_set(ParamId::immunity_period, 7), DONE])
    );
    assert_eq!(send(&mut chain, "//Alice", &admin(26, 990_000u64)), Err(BondsMovingAverageMaxReached));
    let short = admin(30, 20u16);
    assert_eq!(send(&mut chain, "//Alice", &short), Err(TempoOutOfBounds));
    assert_eq!(send(&mut chain, "//Alice", &sudo(&short)), Ok(vec![was_set(ParamId::tempo, 20), DONE]));
    assert_eq!(send(&mut chain, "//Alice", &admin(30, 400u16)), Ok(vec![was_set(ParamId::tempo, 400)]));
    change(&mut chain, |state| with_network(state, |network| network.admin_freeze_window = u16::MAX));
    assert_eq!(send(&mut chain, "//Alice", &cutoff), Err(AdminActionProhibitedDuringWeightsWindow));
    assert_eq!(send(&mut chain, "//Alice", &sudo(&cutoff)).map(|events| events[1].clone()), Ok(DONE));
    // A native transaction has all the rights of its key.
    let native = Call::SetParam { netuid: Some(2), param: ParamId::weights_set_rate_limit, value: 1 };
    assert_eq!(chain.produce(vec![signed(&chain, "//Alice", native)]).1.receipts[0].result, Ok(()));
}

#[test]
fn root_is_no_account() {
    let of_accounts = [
        transfer(7),
        ([7u8, 2], account("//val-a"), 1u16, 5_000_000_000u64).encode(),
        ([7u8, 59], account("//newer")).encode(),
        ([7u8, 92], 2u16).encode(),
        // `set_weights`, which has no fee outside `Sudo.sudo`.
        ([7u8, 0], 1u16, vec![0u16], vec![1u16], 0u64).encode(),
    ];
    let mut chain = owned();
    for call in of_accounts {
        assert_eq!(send(&mut chain, "//Alice", &sudo(&call)), Ok(vec![failed(BadOrigin)]), "{call:?}");
    }
    assert_eq!(send(&mut chain, "//Alice", &sudo(&([0u8, 0], vec![1u8]).encode())), Ok(vec![DONE]));
}

/// `SubtensorModule.set_tempo` and `set_activity_cutoff_factor`, for subnet 2.
fn retired_calls() -> [Vec<u8>; 2] {
    [([7u8, 139], 2u16, 400u16).encode(), ([7u8, 140], 2u16, 2_000u32).encode()]
}

#[test]
fn the_retired_calls_of_an_owner_do_nothing_whatever_their_origin() {
    let mut chain = owned();
    let before = params::subnet(&chain.state, 2);
    for call in retired_calls() {
        assert_eq!(send(&mut chain, "//Alice", &call), Ok(vec![]));
        assert_eq!(send(&mut chain, "//Alice", &sudo(&call)), Ok(vec![DONE]));
    }
    assert_eq!(params::subnet(&chain.state, 2), before);
}

#[test]
fn under_425_only_the_owner_calls_set_tempo_and_root_sets_the_cutoff_in_the_freeze_window() {
    let (mut chain, [tempo, cutoff]) = (with_owned_subnet(chain_of(425)), retired_calls());
    assert_eq!(send(&mut chain, "//Alice", &sudo(&tempo)), Ok(vec![failed(BadOrigin)]));
    assert_eq!(send(&mut chain, "//Alice", &tempo), Ok(vec![was_set(ParamId::tempo, 400)]));

    change(&mut chain, |state| with_network(state, |network| network.admin_freeze_window = u16::MAX));
    assert_eq!(send(&mut chain, "//Alice", &cutoff), Err(AdminActionProhibitedDuringWeightsWindow));
    let set = was_set(ParamId::activity_cutoff_factor, 2_000);
    assert_eq!(send(&mut chain, "//Alice", &sudo(&cutoff)), Ok(vec![set, DONE]));
}

#[test]
fn only_the_sudo_key_signs_sudo() {
    let mut chain = owned();
    let wrong = extrinsic(&chain, "//Bob", SPEC_VERSION, &sudo(&transfer(7)));
    assert_eq!(admit(&chain.state, 1, &wrong), Err(InvalidTransaction::Call(RequireSudo)));
    assert_eq!(chain.produce(vec![wrong]).0.transactions, []);
    let hidden = batch(STOP, &[&sudo(&admin(7, 5u64))]);
    assert_eq!(
        send(&mut chain, "//Bob", &hidden),
        Ok(vec![BatchInterrupted { index: 0, error: RequireSudo }])
    );
}

#[test]
fn batches_pass_their_origin_on() {
    let (root, paid, error) = (admin(7, 5u64), transfer(7), BadOrigin);
    let set = || was_set(ParamId::weights_set_rate_limit, 5);
    let moved = || Event::Transfer { from: account("//Alice"), to: account("//Eve"), amount: Tao::new(7) };
    let table = [
        (
            batch(ALL, &[&paid, &sudo(&root)]),
            Ok(vec![moved(), ItemCompleted, set(), DONE, ItemCompleted, BatchCompleted]),
        ),
        (batch(ALL, &[&sudo(&paid)]), Ok(vec![failed(error), ItemCompleted, BatchCompleted])),
        (batch(ALL, &[&sudo(&root), &root]), Err(error)),
        (
            batch(STOP, &[&paid, &root, &paid]),
            Ok(vec![moved(), ItemCompleted, BatchInterrupted { index: 1, error }]),
        ),
        (sudo(&batch(ALL, &[&root, &paid])), Ok(vec![failed(error)])),
        (
            sudo(&batch(FORCE, &[&paid, &root])),
            Ok(vec![ItemFailed { index: 0, error }, set(), ItemCompleted, BatchCompletedWithErrors, DONE]),
        ),
        (batch(STOP, &[&paid, &batch(STOP, &[&paid])]), Err(CallFiltered)),
        (
            sudo(&batch(ALL, &[&batch(ALL, &[&root])])),
            Ok(vec![set(), ItemCompleted, BatchCompleted, ItemCompleted, BatchCompleted, DONE]),
        ),
        (
            batch(ALL, &[&sudo(&batch(ALL, &[&sudo(&root)]))]),
            Ok(vec![set(), DONE, ItemCompleted, BatchCompleted, DONE, ItemCompleted, BatchCompleted]),
        ),
    ];
    for (call, expected) in table {
        let mut chain = owned();
        assert_eq!(send(&mut chain, "//Alice", &call), expected, "{call:?}");
        let is_set = params::subnet(&chain.state, 2).weights_set_rate_limit == 5;
        assert_eq!(is_set, expected.is_ok_and(|events| events.contains(&set())), "{call:?}");
    }
}
