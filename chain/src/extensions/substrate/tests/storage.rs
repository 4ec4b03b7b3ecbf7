//! `System.set_storage`.

use crate::extrinsic::Edition;
use crate::{
    Call, CallError, DecodeError,
    extrinsic::{
        calls::stored::{prefix, writes},
        codec::Encode,
    },
    ledger::{added_params, emission, params, subnets},
    params::{Param, Scope, revisions::Revision},
    state::Overlay,
    testing::{account, call, chain_of, chain_of_revision, dev_state},
};

type Item = (Vec<u8>, Vec<u8>);

fn item(name: &str, key: impl Encode, value: impl Encode) -> Item {
    ([prefix(name), key.encode()].concat(), value.encode())
}

fn write(state: &mut Overlay<'_>, items: Vec<Item>) -> Result<(), CallError> {
    call(state, 1, "//Alice", &Call::DevSetStorage { items }).map(drop)
}

#[test]
fn every_parameter_with_an_item_can_be_written() {
    let base = dev_state();
    for (param, name) in Param::all().filter_map(|param| Some((param, param.storage_item()?))) {
        let state = &mut Overlay::new(&base);
        assert_eq!(write(state, vec![item("MaxAllowedUids", 1u16, 100u16)]), Ok(()));
        let netuid = (param.scope != Scope::Network).then_some(1u16);
        let old = added_params::value(state, netuid, param.id).expect(name);
        let new = if old < param.max { old + 1 } else { param.min };
        let item = netuid.map_or(item(name, (), new), |netuid| item(name, netuid, new));
        assert_eq!(write(state, vec![item]), Ok(()), "{name}");
        assert_eq!(added_params::value(state, netuid, param.id), Some(new), "{name}");
    }
}

#[test]
fn runtime_495_does_not_know_the_item_of_a_newer_parameter() {
    let items = vec![item("PoolLiquidityTaxBps", (), 5u16)];
    assert!(writes(&items, Edition::Runtime608).is_ok());
    assert!(writes(&items, Edition::NewerStorage).is_err());
    assert_eq!(write(&mut Overlay::new(&chain_of(495).state), items), Err(CallError::InvalidValue));
}

#[test]
fn several_items_are_written_together_or_not_at_all() {
    let base = dev_state();
    let (state, quarter) = (&mut Overlay::new(&base), 1u64 << 62);
    let split = [0, 0, quarter, quarter, u64::MAX - 2 * quarter];
    let items = vec![
        item("AlphaValues", 1u16, (2_000u16, 3_000u16)),
        item("Drand.LastStoredRound", (), 35_000_000u64),
        item("SubnetEmissionWeights", 1u16, split.to_vec()),
        item("SubnetOwner", 1u16, account("//Bob")),
    ];
    let and_one_more = [items.clone(), vec![item("Tempo", 77u16, 5u16)]].concat();
    assert_eq!(write(state, and_one_more), Err(CallError::SubnetDoesNotExist));
    assert_eq!(params::subnet(state, 1), params::subnet(&base, 1));
    assert_eq!(write(state, items), Ok(()));
    assert_eq!((params::subnet(state, 1).alpha_low, params::subnet(state, 1).alpha_high), (2_000, 3_000));
    assert_eq!(emission::split(state, 1).parts(), split);
    assert_eq!(subnets::subnet(state, 1).and_then(|subnet| subnet.owner), Some(account("//Bob")));
}

#[test]
fn a_refusal_names_the_item() {
    for (item, error) in [
        (item("TotalIssuance", (), 1u64), DecodeError::StorageKey(hex::encode(prefix("TotalIssuance")))),
        ((vec![7], Vec::new()), DecodeError::StorageKey("07".into())),
        (item("Tempo", 1u16, 5u8), DecodeError::StorageValue("Tempo")),
        (item("Tempo", (), 5u16), DecodeError::StorageValue("Tempo")),
        (item("TransferToggle", 1u16, 2u8), DecodeError::StorageValue("TransferToggle")),
    ] {
        assert_eq!(writes(&[item], Edition::Short).err(), Some(error));
    }
}

#[test]
fn the_first_revision_writes_no_parameter() {
    let items = vec![item("AdminFreezeWindow", (), 0u16)];
    assert_eq!(
        write(&mut Overlay::new(&chain_of_revision(Revision::FIRST).state), items),
        Err(CallError::NeedsNewerRevision)
    );
}

#[test]
fn an_item_needs_its_runtime_and_its_subnet() {
    let old = chain_of(425).state;
    let new = dev_state();
    let split =
        |netuid: u16| item("SubnetEmissionWeights", netuid, vec![0, 0, 1u64 << 62, 1 << 62, u64::MAX / 2]);

    for (base, item, error) in [
        (&old, item("EmissionBarRank", (), 7u16), CallError::NeedsNewerRuntime),
        (&old, split(1), CallError::NeedsNewerRuntime),
        (&new, split(0), CallError::SubnetDoesNotExist),
        (&new, split(9), CallError::SubnetDoesNotExist),
        (&new, item("BurnHalfLife", 0u16, 7u16), CallError::InvalidValue),
    ] {
        assert_eq!(write(&mut Overlay::new(base), vec![item]), Err(error));
    }
}

#[test]
fn the_low_alpha_value_may_equal_the_high_one() {
    let is_valid = [3_000u16, 3_001]
        .map(|low| writes(&[item("AlphaValues", 1u16, (low, 3_000u16))], Edition::Short).is_ok());
    assert_eq!(is_valid, [true, false]);
}

#[test]
fn the_last_lock_cost_can_be_written() {
    let base = dev_state();
    let state = &mut Overlay::new(&base);
    assert_eq!(write(state, vec![item("NetworkLastLockCost", (), 7u64)]), Ok(()));
    assert_eq!(subnets::creation(state).last_lock.units(), 7);
}
