//! Limits that come with the formats of Substrate and drand.

use super::*;
use crate::{
    DecodeError, ProxyType,
    drand::Due,
    extrinsic::{Edition, SPEC_VERSION, request::Request, types::Data},
    hooks,
    testing::{chain_of, change, extrinsic},
};
use parity_scale_codec::{Compact, Decode, Encode};

#[test]
fn free_failures_take_at_most_an_eighth_of_a_block() {
    let unknown_uid = ([7u8, 0], 1u16, vec![200u16], vec![1u16], 0u64).encode();
    let transaction = extrinsic(&chain(), "//val-a", SPEC_VERSION, &unknown_uid);

    let may_fail =
        network("").each([(0, 0), (1, 0), (0, 1)], |chain, (missing_bytes, missing_cost): (u64, u64)| {
            chain.with_limits(|limits| {
                limits.block_bytes = 8 * transaction.size() as u64 - missing_bytes;
                limits.block_cost = 8 * transaction.body.cost() - missing_cost;
            });
            hooks::may_fail(&chain.state, 1, &transaction, UidVecContainInvalidOne)
        });
    assert_eq!(may_fail, [true, false, false]);
}

#[test]
fn commits_exclude_each_other_in_the_mempool_only_under_a_rate_limit() {
    let commit = signed(&chain(), "//val-a", commit_timelocked(vec![7; 40], 9));
    let limits = ["weights_set_rate_limit=0", "weights_set_rate_limit=1"];
    let has_tag =
        network("").each(limits, |chain, limit| !hooks::tags(&chain.given(limit).state, &commit).is_empty());
    assert_eq!(has_tag, [false, true]);
}

#[test]
fn the_errors_of_a_transfer_near_the_whole_balance() {
    let mut chain = chain();
    let bob = account("//Bob");
    let send = |chain: &MemoryChain, rao: u64| {
        let keep_alive = ([5u8, 3, 0], account("//Eve"), Compact(rao)).encode();
        let transaction = extrinsic(chain, "//Bob", SPEC_VERSION, &keep_alive);
        hooks::dispatch(&mut Overlay::new(&chain.state), &block(1), &transaction, 0).err()
    };

    let all = accounts::balance(&chain.state, &bob).units();
    let errors = [all - 500, all - 499, all, all + 1].map(|rao| send(&chain, rao));
    assert_eq!(errors, [None, Some(NotExpendable), Some(NotExpendable), Some(FundsUnavailable)]);

    change(&mut chain, |state| accounts::reserve(state, &bob, Tao::new(1_000)).expect("Bob is rich"));
    assert_eq!([all - 1_500, all - 1_499].map(|rao| send(&chain, rao)), [None, Some(Frozen)]);
}

#[test]
fn a_small_transfer_is_below_half_a_token() {
    let allowed = [499_999_999, 500_000_000].map(|amount| {
        let give_stake = Call::TransferStake {
            destination_coldkey: account("//Eve"),
            hotkey: account("//val-b"),
            origin_netuid: 1,
            destination_netuid: 1,
            amount: Alpha::new(amount),
            min_received: Alpha::ZERO,
        };
        [pay("//Eve", amount), give_stake].map(|call| ProxyType::SmallTransfer.allows(&call))
    });
    assert_eq!(allowed, [[true; 2], [false; 2]]);
}

#[test]
fn the_rounds_that_stand_for_a_time() {
    assert_eq!(Due::of(29_999_999, 0), Due::Height(29_999_999));
    assert_eq!(Due::of(30_000_000, 29_000_000), Due::Height(30_000_000));

    let due = Due::of(30_000_000, 28_999_999);
    assert_eq!([1_782_803_363_999, 1_782_803_364_000].map(|time| due.has_come(0, time)), [false, true]);
}

#[test]
fn the_size_of_an_extrinsic_and_of_what_is_signed_without_a_hash() {
    let chain = chain();
    let with_bytes =
        |count| extrinsic(&chain, "//Bob", SPEC_VERSION, &([30u8, 1], vec![7u8; count]).encode());

    // The signature covers 81 more bytes, and above 256 only their hash.
    assert_eq!([175, 176].map(|count| with_bytes(count).verify()), [true; 2]);

    let errors = [32_768, 32_769].map(|size| crate::extrinsic::era(&vec![0; size]).err());
    assert_eq!(errors, [Some(DecodeError::ExtrinsicFormat), Some(DecodeError::ExtrinsicTooLong(32_768))]);
}

#[test]
fn an_era_has_at_least_four_blocks_and_begins_within_them() {
    let is_valid = |exponent: u16, phase: u16| {
        let era = (phase << 4) | (exponent - 1);
        let unsigned = ([0x84u8, 0], account("//Bob"), [0u8; 65], era, [0u8; 2], [30u8, 1, 0]).encode();
        crate::extrinsic::era(&unsigned.encode()).is_ok()
    };
    assert_eq!([is_valid(1, 1), is_valid(2, 3), is_valid(2, 4)], [false, true, false]);
}

#[test]
fn an_unknown_block_of_birth_is_reported_until_the_extrinsic_expires() {
    let chain = chain();
    let mut transaction = extrinsic(&chain, "//Bob", SPEC_VERSION, &[30, 1, 0]);
    transaction.body.valid_until = 7;

    // The state does not have the hash of the head yet, so in the next block the mempool cannot tell.
    let is_unknown = [1, 2, 7, 8].map(|height| {
        hooks::check_admission(&chain.state, height, &transaction) == Err(InvalidTransaction::UnknownBlock)
    });
    assert_eq!(is_unknown, [false, true, true, false]);
}

/// Whether an extrinsic of this version is recognized as `sudo`, has a request, and keeps an empty field.
fn has_origins_and_empty_fields(chain: &MemoryChain, version: u32) -> [bool; 3] {
    let sudo = extrinsic(chain, "//Bob", version, &[12, 0, 30, 1, 0]);
    let sudo = sudo.extrinsic().expect("an extrinsic");
    let commitment = extrinsic(chain, "//m1", version, &([18u8, 0], 1u16, vec![0u8]).encode());
    let empty = Call::SetCommitment { netuid: 1, fields: vec![crate::call::Field::Empty] };
    [sudo.is_sudo(), sudo.request().is_some(), commitment.body.call == empty]
}

#[test]
fn extrinsics_have_origins_and_empty_fields() {
    assert_eq!(has_origins_and_empty_fields(&chain(), SPEC_VERSION), [true; 3]);
}

#[test]
fn under_runtime_425_version_6_of_the_metadata_is_the_first_with_origins_and_empty_fields() {
    let chain = chain_of(425);
    assert_eq!([5, 6].map(|version| has_origins_and_empty_fields(&chain, version)), [[false; 3], [true; 3]]);
}

#[test]
fn the_mempool_takes_free_calls_only_from_a_proxy_without_a_delay() {
    let weights = ([7u8, 0], 1u16, vec![3u16], vec![1u16], 0u64);
    let proxied = ([16u8, 0, 0], account("//val-a"), None::<u8>, weights).encode();
    let transaction = extrinsic(&chain(), "//Eve", SPEC_VERSION, &proxied);

    network("").limit([0, 1], Unannounced, |chain, delay| {
        let grant = Call::AddProxy { delegate: account("//Eve"), proxy_type: ProxyType::Any, delay };
        chain.with_balance("//val-a", UNIT).ok("//val-a", grant);
        hooks::check_pool(&chain.state, 1, &transaction)
    });
}

#[test]
fn an_extrinsic_may_be_born_in_the_head_but_not_after_it() {
    let chain = chain();
    let signed = extrinsic(&chain, "//Bob", SPEC_VERSION, &[30, 1, 0]);
    let mut born = signed.extrinsic().expect("an extrinsic").clone();
    born.birth_hash = chain.head.id;
    assert!(!born.contradicts(&chain.head));

    born.birth = 1;
    assert!(born.contradicts(&chain.head));
}

#[test]
fn a_field_of_more_than_128_bytes_is_encoded_as_big_raw() {
    for (field, encoded) in [
        (Data::Raw(vec![7; 128]), (129u8, [7u8; 128]).encode()),
        (Data::Raw(vec![7; 129]), (136u8, vec![7u8; 129]).encode()),
        (Data::BigRaw(vec![7; 128]), (136u8, vec![7u8; 128]).encode()),
    ] {
        assert_eq!(field.encode(), encoded);
        assert_eq!(Data::decode(&mut &encoded[..]), Ok(field));
    }
}

#[test]
fn a_request_nests_at_most_8_levels_deep() {
    let sudo = [12u8, 0];
    let transfer = ([5u8, 3, 0], account("//Eve"), Compact(UNIT)).encode();
    let decodes = |levels| {
        Request::decode(&[sudo.repeat(levels), transfer.clone()].concat(), Edition::Short, None).is_some()
    };
    assert_eq!([8, 9].map(decodes), [true, false]);
}
