//! The storage that clients read: named items over the real state.
//!
//! Rules:
//! 1. Pallets, items, keys and types are the public network's. Each item is declared once, in [`items`]. Its entry in
//!    the metadata, its value and the list of its keys follow from that.
//! 2. A raw key is the 128-bit xxHash of the pallet and of the item, and then each part of the key after its hash.
//! 3. Where there is no value, clients use the default of the metadata. So items of features that this network does not
//!    have are declared without values.
//! 4. Keys are listed in the order of their raw bytes, which is not that of the state. So a page needs all first parts
//!    of the keys, but only those further parts that are on the page.

mod items;
mod read;
mod types;

#[cfg(test)]
mod tests;

use super::BlockState;
use blake2::{Blake2b, Digest, digest::consts::U16};
use frame_metadata::v15::{StorageEntryMetadata, StorageEntryModifier, StorageEntryType, StorageHasher};
use parity_scale_codec::{Decode, DecodeAll, Encode};
use scale_info::{MetaType, TypeInfo, meta_type};
use std::{collections::BTreeMap, sync::LazyLock};
use twox_hash::XxHash64;

pub(super) use items::{NETWORK_PARAMS, SUBNET_PARAMS};

/// The number of bytes of a raw key before the parts of the key.
const PREFIX_BYTES: usize = 32;

/// All items by the first bytes of their raw keys.
static ITEMS: LazyLock<BTreeMap<Vec<u8>, Item>> = LazyLock::new(|| {
    let prefix = |item: &Item| [xxhash_128(item.pallet), xxhash_128(item.entry.name)].concat();
    items::all().into_iter().map(|item| (prefix(&item), item)).collect()
});

fn xxhash_128(name: &str) -> Vec<u8> {
    [0, 1].map(|seed| XxHash64::oneshot(seed, name.as_bytes()).to_le_bytes()).concat()
}

/// The raw key of a value. `parts` are the encoded parts of the key, without their hashes.
pub(super) fn raw_key(pallet: &str, name: &str, mut parts: &[u8]) -> Vec<u8> {
    let mut raw = [xxhash_128(pallet), xxhash_128(name)].concat();
    let item = ITEMS.get(&raw);
    debug_assert!(item.is_some(), "{pallet}.{name} is not declared");
    for part in item.into_iter().flat_map(|item| &item.parts) {
        let (plain, rest) = parts.split_at_checked(part.bytes).unwrap_or_default();
        raw.extend(part.hashed(plain));
        parts = rest;
    }
    raw
}

/// Reads the value of a key; both are encoded.
type Reader = dyn Fn(&BlockState<'_>, &[u8]) -> Option<Vec<u8>> + Send + Sync;

/// A storage item.
struct Item {
    pallet: &'static str,
    entry: StorageEntryMetadata,
    /// The parts of its keys; none for a single value.
    parts: Vec<Part>,
    read: Box<Reader>,
}

impl Item {
    /// An item of a pallet. Without a default it is optional.
    fn new<K: Decode + TypeInfo + 'static, V: Encode + TypeInfo + 'static>(
        pallet: &'static str,
        name: &'static str,
        parts: &[fn() -> Part],
        default: Option<V>,
        read: impl Fn(&BlockState<'_>, K) -> Option<V> + Send + Sync + 'static,
    ) -> Item {
        let read = move |at: &BlockState<'_>, key: &[u8]| {
            let key = K::decode_all(&mut &*key).ok()?;
            read(at, key).as_ref().map(V::encode)
        };
        let types = (meta_type::<K>(), meta_type::<V>());
        Item::encoded(pallet, name, parts, types, default.as_ref().map(V::encode), Box::new(read))
    }

    /// The part of [`Item::new`] that is compiled once for all types.
    fn encoded(
        pallet: &'static str,
        name: &'static str,
        parts: &[fn() -> Part],
        (key, value): (MetaType, MetaType),
        default: Option<Vec<u8>>,
        read: Box<Reader>,
    ) -> Item {
        let parts: Vec<Part> = parts.iter().map(|part| part()).collect();
        let hashers: Vec<StorageHasher> = parts.iter().map(|part| part.hasher.clone()).collect();
        let entry = StorageEntryMetadata {
            name,
            modifier: match default {
                Some(_) => StorageEntryModifier::Default,
                None => StorageEntryModifier::Optional,
            },
            ty: match hashers.is_empty() {
                true => StorageEntryType::Plain(value),
                false => StorageEntryType::Map { hashers, key, value },
            },
            default: default.unwrap_or(vec![0]),
            docs: Vec::new(),
        };
        Item { pallet, entry, parts, read }
    }
}

/// Lists all values of a part after the parts before it; all are encoded.
type Lister = dyn Fn(&BlockState<'_>, &[u8]) -> Vec<Vec<u8>> + Send + Sync;

/// A part of the keys of a map.
struct Part {
    hasher: StorageHasher,
    /// The number of its bytes without the hash.
    bytes: usize,
    list: Box<Lister>,
}

impl Part {
    /// A part that `list` lists for the parts before it.
    fn new<K: Decode, P: Encode>(
        hasher: StorageHasher,
        list: impl Fn(&BlockState<'_>, K) -> Vec<P> + Send + Sync + 'static,
    ) -> Part {
        let list = move |at: &BlockState<'_>, mut before: &[u8]| {
            let parts = K::decode(&mut before).map(|before| list(at, before));
            parts.unwrap_or_default().iter().map(Encode::encode).collect()
        };
        // All parts are numbers or accounts, which have as many bytes when they are encoded.
        Part { hasher, bytes: size_of::<P>(), list: Box::new(list) }
    }

    /// The part after its hash, as it is in a raw key.
    fn hashed(&self, plain: &[u8]) -> Vec<u8> {
        let hash = match self.hasher {
            StorageHasher::Blake2_128Concat => Blake2b::<U16>::digest(plain).to_vec(),
            StorageHasher::Twox64Concat => XxHash64::oneshot(0, plain).to_le_bytes().to_vec(),
            // No item has another one.
            _ => Vec::new(),
        };
        [&hash, plain].concat()
    }

    /// Takes the part with its hash off the front of a raw key.
    fn read(&self, raw: &mut &[u8]) -> Option<Vec<u8>> {
        let hash_bytes = match self.hasher {
            StorageHasher::Blake2_128Concat => 16,
            StorageHasher::Twox64Concat => 8,
            _ => 0,
        };
        let (part, rest) = raw.split_at_checked(hash_bytes + self.bytes)?;
        let plain = part.get(hash_bytes..)?;
        *raw = rest;
        (self.hashed(plain) == part).then(|| plain.to_vec())
    }
}

/// The items of a pallet for the metadata.
pub(super) fn entries(pallet: &str) -> Vec<StorageEntryMetadata> {
    ITEMS.values().filter(|item| item.pallet == pallet).map(|item| item.entry.clone()).collect()
}

/// The encoded value of a raw key; `None` if there is none.
pub(super) fn value(at: &BlockState<'_>, key: &[u8]) -> Option<Vec<u8>> {
    let (prefix, mut rest) = key.split_at_checked(PREFIX_BYTES)?;
    let item = ITEMS.get(prefix)?;
    let parts: Vec<Vec<u8>> = item.parts.iter().map(|part| part.read(&mut rest)).collect::<Option<_>>()?;
    if rest.is_empty() { (item.read)(at, &parts.concat()) } else { None }
}

/// The first `limit` raw keys that begin with `prefix` and are above `after`, ascending.
pub(super) fn keys(at: &BlockState<'_>, prefix: &[u8], after: Option<&[u8]>, limit: usize) -> Vec<Vec<u8>> {
    let mut page = Page { at, prefix, after: after.unwrap_or_default(), limit, found: Vec::new() };
    for (raw, item) in ITEMS.iter() {
        page.add(item, raw, &[], &item.parts);
    }
    page.found
}

/// A page of keys.
struct Page<'a> {
    at: &'a BlockState<'a>,
    prefix: &'a [u8],
    after: &'a [u8],
    limit: usize,
    found: Vec<Vec<u8>>,
}

impl Page<'_> {
    /// Adds the keys of an item that begin with `raw`. It has all parts of the keys except the last ones, `parts`;
    /// `plain` has the same parts without hashes.
    fn add(&mut self, item: &Item, raw: &[u8], plain: &[u8], parts: &[Part]) {
        let is_wanted = raw.starts_with(self.prefix) || self.prefix.starts_with(raw);
        let is_above = raw > self.after || self.after.starts_with(raw);
        if !is_wanted || !is_above || self.found.len() >= self.limit {
            return;
        }
        let Some((part, parts)) = parts.split_first() else {
            let is_new = raw.starts_with(self.prefix) && raw != self.after;
            if is_new && (item.read)(self.at, plain).is_some() {
                self.found.push(raw.to_vec());
            }
            return;
        };
        let known = self.prefix.get(raw.len()..).and_then(|mut rest| part.read(&mut rest));
        let all = known.map_or_else(|| (part.list)(self.at, plain), |one| vec![one]);
        let all: BTreeMap<Vec<u8>, Vec<u8>> = all.into_iter().map(|one| (part.hashed(&one), one)).collect();
        for (hashed, one) in all {
            self.add(item, &[raw, &hashed].concat(), &[plain, &one].concat(), parts);
        }
    }
}
