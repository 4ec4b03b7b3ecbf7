//! What Python shows of a neuron besides its row of the metagraph: commitments, collateral and withheld pay.

use serde::Serialize;
use std::collections::BTreeMap;
use taonet_chain::{
    AccountId,
    call::Field,
    extrinsic::codec::DecodeAll,
    ledger::{collateral, identities, stakes, timelocks},
    state::StateRead,
};
use taonet_simulator::explain::{collateral::to_earn, whole};

/// By hotkey. Most neurons have no entry.
pub(super) type Extras = BTreeMap<AccountId, Extra>;

#[derive(Default, Serialize)]
pub(super) struct Extra {
    pub(super) withheld: f64,
    collateral: f64,
    collateral_to_earn: f64,
    commitment: Option<Commitment>,
}

/// The newest commitment of a hotkey. Bytes are in hex.
#[derive(Default, PartialEq, Serialize)]
pub(super) struct Commitment {
    block: u64,
    data: String,
    sealed_until: Option<u64>,
    revealed: Vec<(u64, String)>,
}

/// The commitments and the collateral of a subnet.
pub(super) fn read(state: &dyn StateRead, netuid: u16) -> Extras {
    let mut all = Extras::new();
    for (hotkey, commitment) in commitments(state, netuid) {
        all.entry(hotkey).or_default().commitment = Some(commitment);
    }
    for (coldkey, hotkey, entry) in collateral::of_subnet(state, netuid) {
        if stakes::owner(state, &hotkey) == Some(coldkey) {
            let extra = all.entry(hotkey).or_default();
            extra.collateral = whole(entry.locked.units());
            extra.collateral_to_earn = whole(to_earn(&entry));
        }
    }
    all
}

/// The chain removes a timelocked field when it reveals it. Here its payload takes its place.
pub(super) fn commitments(state: &dyn StateRead, netuid: u16) -> BTreeMap<AccountId, Commitment> {
    let mut all = BTreeMap::<AccountId, Commitment>::new();
    for (hotkey, opened) in timelocks::all_revealed(state, netuid) {
        // The SDK puts the length before a payload.
        let plain =
            |payload: Vec<u8>| hex::encode(Vec::<u8>::decode_all(&mut &payload[..]).unwrap_or(payload));
        let revealed: Vec<_> =
            opened.payloads.into_iter().map(|(payload, block)| (block, plain(payload))).collect();
        let data = revealed.last().map(|(_, data)| data.clone()).unwrap_or_default();
        all.insert(hotkey, Commitment { block: opened.committed, data, sealed_until: None, revealed });
    }
    for (hotkey, stored) in identities::commitments(state, netuid) {
        let shown = all.entry(hotkey).or_default();
        let mut data = String::new();
        for field in &stored.fields {
            match field {
                Field::Raw(bytes) | Field::BigRaw(bytes) => data += &hex::encode(bytes),
                Field::Hash(hash) | Field::Sha256(hash) | Field::Keccak256(hash) | Field::Sha3(hash) => {
                    data += &hex::encode(hash.0);
                }
                Field::Timelocked { round, .. } => shown.sealed_until = shown.sealed_until.max(Some(*round)),
                _ => {}
            }
        }
        if shown.block == stored.block {
            data += &shown.data;
        }
        shown.block = stored.block;
        shown.data = data;
    }
    all
}
