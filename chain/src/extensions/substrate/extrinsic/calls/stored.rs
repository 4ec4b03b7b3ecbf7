//! Decodes `System.set_storage`, which writes raw keys and values of subtensor's storage. This chain stores its state
//! differently, so each write is translated into the change that it stands for. Tests prepare their chains with it.
//!
//! `writes` runs twice. The decoder in `calls.rs` runs it through `stored`, to refuse an invalid call early.
//! `substrate/storage.rs` runs it again when the call is executed, and applies the writes. A key is the hash of a
//! pallet's name, the hash of an item's name, and for an item of a subnet its netuid. A value is encoded in SCALE.
//!
//! Rules:
//! 1. The call can write the items that hold parameters, a subnet's owner and moving price, and the last lock cost.
//! 2. A write to the pallet `Drand` does nothing, because this chain is its own beacon.
//! 3. Any other key refuses the whole call, and so does a value that is too short or outside its parameter's range.
//!    Bytes after the end of a value are ignored, as they are by subtensor.

use super::Edition;
use crate::{
    DecodeError,
    call::Call,
    params::{Param, ParamId, Scope, Setting},
};
use parity_scale_codec::Decode;
use std::{collections::BTreeMap, sync::LazyLock};
use taonet_subnets::amount::Tao;
use twox_hash::XxHash64;

/// What an item of the call changes.
pub(crate) enum Write {
    /// A parameter of a subnet, or of the network.
    Param(Option<u16>, Setting),
    /// The five parts of a subnet's split.
    Split(u16, [u64; 5]),
    /// What the last subnet has cost, from which the price of the next one follows.
    LastLockCost(Tao),
    /// What another development call changes.
    Call(Call),
}

/// What a storage item holds.
#[derive(Clone, Copy)]
enum Content {
    Param(ParamId),
    AlphaValues,
    ClaimThreshold,
    Split,
    MovingPrice,
    Owner,
    LastLockCost,
}

/// The items that no row of the table of parameters names.
const OTHERS: [(&str, Content); 8] = [
    ("EVMChainId.ChainId", Content::Param(ParamId::evm_chain_id)),
    ("EVM.DisableWhitelistCheck", Content::Param(ParamId::evm_whitelist_disabled)),
    ("AlphaValues", Content::AlphaValues),
    ("RootClaimableThreshold", Content::ClaimThreshold),
    ("SubnetEmissionWeights", Content::Split),
    ("SubnetMovingPrice", Content::MovingPrice),
    ("SubnetOwner", Content::Owner),
    ("NetworkLastLockCost", Content::LastLockCost),
];

/// The items that can be written, by the first 32 bytes of their keys.
static ITEMS: LazyLock<BTreeMap<Vec<u8>, (&str, Content)>> = LazyLock::new(|| {
    let of_params = Param::all().filter_map(|param| Some((param.storage_item()?, Content::Param(param.id))));
    of_params.chain(OTHERS).map(|(name, content)| (prefix(name), (name, content))).collect()
});

/// The hash with which Substrate builds storage keys. Its first eight bytes are the 64-bit xxHash.
pub fn xxhash_128(bytes: impl AsRef<[u8]>) -> Vec<u8> {
    [0, 1].map(|seed| XxHash64::oneshot(seed, bytes.as_ref()).to_le_bytes()).concat()
}

/// How the keys of an item begin. `name` has the form of [`Param::storage_item`].
pub(crate) fn prefix(name: &str) -> Vec<u8> {
    let (pallet, item) = name.split_once('.').unwrap_or(("SubtensorModule", name));
    [xxhash_128(pallet), xxhash_128(item)].concat()
}

/// Translates `System.set_storage`. A single owner or price becomes its own call, as it does in stored blocks.
pub(super) fn stored(items: &[(Vec<u8>, Vec<u8>)], edition: Edition) -> Result<Call, DecodeError> {
    match (items, writes(items, edition)?.as_slice()) {
        ([_], [Write::Call(call)]) => Ok(call.clone()),
        _ => Ok(Call::DevSetStorage { items: items.to_vec() }),
    }
}

/// What these keys and values change, in their order.
pub(crate) fn writes(items: &[(Vec<u8>, Vec<u8>)], edition: Edition) -> Result<Vec<Write>, DecodeError> {
    let mut all = Vec::new();
    let drand = xxhash_128("Drand");

    for (key, value) in items.iter().filter(|(key, _)| !key.starts_with(&drand)) {
        // The first 32 bytes of a key are the hashes of the pallet's and the item's names.
        let (start, rest) = key.split_at(key.len().min(32));
        let item = ITEMS.get(start).filter(|(_, content)| content.is_in(edition));
        let (name, content) = item.ok_or_else(|| DecodeError::StorageKey(hex::encode(start)))?;
        all.extend(content.read(rest, value).ok_or(DecodeError::StorageValue(name))?);
    }
    Ok(all)
}

impl Content {
    /// Whether the clients of an edition see the item.
    const fn is_in(self, edition: Edition) -> bool {
        !matches!(self, Content::Param(id) if !edition.has(id.availability()))
    }

    /// Decodes a value. `key` is what follows the item's prefix.
    fn read(self, key: &[u8], mut value: &[u8]) -> Option<Vec<Write>> {
        let netuid = match key.len() {
            0 => None,
            // A hash of 8 or 16 bytes may precede the netuid.
            2 | 10 | 18 => Some(u16::from_le_bytes(*key.last_chunk()?)),
            _ => return None,
        };

        let set = |id, value| {
            let param = Param::by_id(id)?;
            let is_valid = (param.scope == Scope::Network) == netuid.is_none() && param.allows(value);
            is_valid.then_some(Write::Param(netuid, Setting { param: id, value }))
        };

        let input = &mut value;
        let write = match self {
            Content::Param(id) => set(id, integer(Param::by_id(id)?, input)?)?,
            Content::AlphaValues => {
                let (low, high) = <(u16, u16)>::decode(input).ok().filter(|(low, high)| low <= high)?;
                return Some(vec![
                    set(ParamId::alpha_low, low.into())?,
                    set(ParamId::alpha_high, high.into())?,
                ]);
            }
            // The threshold is stored as a fixed-point number with 32 fraction bits.
            Content::ClaimThreshold => set(ParamId::root_claim_threshold, i128::decode(input).ok()? >> 32)?,
            Content::Split => Write::Split(netuid?, Vec::<u64>::decode(input).ok()?.try_into().ok()?),
            Content::MovingPrice => {
                Write::Call(Call::DevSetMovingPrice { netuid: netuid?, price: Decode::decode(input).ok()? })
            }
            Content::LastLockCost => {
                Write::LastLockCost(Tao::new(u64::decode(input).ok().filter(|_| netuid.is_none())?))
            }
            Content::Owner => {
                Write::Call(Call::DevSetSubnetOwner { netuid: netuid?, owner: Decode::decode(input).ok()? })
            }
        };
        Some(vec![write])
    }
}

/// Decodes a parameter from the type in which subtensor stores it.
fn integer(param: &Param, input: &mut &[u8]) -> Option<i128> {
    // `kind` is the name of the parameter's Rust type here. Subtensor stores the three named parameters with
    // another width.
    let value = match (param.id, param.kind) {
        (ParamId::coldkey_swap_delay | ParamId::coldkey_swap_reannounce_delay, _) | (_, "u32") => {
            u32::decode(input).map(i128::from)
        }
        (ParamId::subnet_moving_alpha, _) | (_, "i128" | "u128") => i128::decode(input),
        (_, "bool" | "u8") => u8::decode(input).map(i128::from),
        (_, "u16") => u16::decode(input).map(i128::from),
        (_, "i16") => i16::decode(input).map(i128::from),
        _ => u64::decode(input).map(i128::from),
    };
    value.ok()
}
