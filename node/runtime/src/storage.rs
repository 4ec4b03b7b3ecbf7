//! The storage that clients read: Substrate storage items, computed from the chain's own state.
//!
//! Rules:
//! 1. Pallets, items, keys and types are subtensor's. Each item is declared once, in [`items`]. Its entry in the
//!    metadata, its value and the list of its keys are generated from that declaration.
//! 2. A raw key starts with the 128-bit xxHashes of the pallet and of the item. Then come the parts of the map key,
//!    each as its hash followed by the part itself.
//! 3. Where there is no value, clients use the default that the metadata gives. The items of features that this
//!    network does not have are in [`not_modelled`](crate::not_modelled).
//! 4. Keys are listed in the order of their raw bytes, which differs from their order in the state. So to build one
//!    page of a listing, the node collects and sorts all values of the map key's first part. It looks up the remaining
//!    parts only for the keys on that page.
//! 5. Since runtime 495, the items in [`REMOVED`] are not in the metadata, and have no keys and no values.
//!
//! There are three main entry points. The endpoint calls `value` to read a raw key and `keys` to list keys, and
//! `metadata.rs` calls `entries`. `raw_key` goes the other way: a fork uses it to build the keys that it requests
//! from another node. Nothing is stored in this form; every value is computed when it is read.
//!
//! An `Item` has a `Part` for each part of its key, and a reader. Their constructors wrap the typed functions of the
//! table in closures that take and return SCALE bytes, so that all items fit into one map.

pub(super) mod by_runtime;
mod emission;
mod items;
pub(super) mod miners;
pub(super) mod readers;
pub(super) mod records;
mod subnet_records;
mod timelocks;
pub(super) mod types;

use super::BlockState;
use blake2::{Blake2b, Digest, digest::consts::U16};
use frame_metadata::v15::{StorageEntryMetadata, StorageEntryModifier, StorageEntryType, StorageHasher};
use std::{collections::BTreeMap, sync::LazyLock};
use taonet_chain::extrinsic::{
    Edition,
    calls::xxhash_128,
    codec::{Decode, DecodeAll, Encode},
    scale_info::{MetaType, TypeDef, TypeInfo, meta_type},
};
use taonet_chain::params::availability::Availability;

/// The length of a raw key's prefix, which consists of the hashes of the pallet and of the item.
const PREFIX_BYTES: usize = 32;

/// The items that mainnet had in runtime 425, but no longer has in 495.
const REMOVED: [(&str, &str); 5] = [
    ("Swap", "AlphaSqrtPrice"),
    ("SubtensorModule", "Alpha"),
    ("SubtensorModule", "TotalHotkeyShares"),
    ("SubtensorModule", "RootClaimType"),
    ("SubtensorModule", "NumRootClaim"),
];

/// All items, indexed by the first [`PREFIX_BYTES`] bytes of their raw keys. An edition has at most one under each key.
static ITEMS: LazyLock<BTreeMap<Vec<u8>, Vec<Item>>> = LazyLock::new(|| {
    let mut all = BTreeMap::<_, Vec<_>>::new();
    for item in items::all() {
        all.entry(raw_prefix(item.pallet, item.entry.name)).or_default().push(item);
    }
    all
});

/// The items of an edition, each with the first bytes of its raw keys.
fn items_in(edition: Edition) -> impl Iterator<Item = (&'static Vec<u8>, &'static Item)> {
    ITEMS
        .iter()
        .filter_map(move |(prefix, items)| Some((prefix, items.iter().find(|item| item.is_in(edition))?)))
}

/// The first bytes of an item's raw keys.
pub(super) fn raw_prefix(pallet: &str, name: &str) -> Vec<u8> {
    [xxhash_128(pallet), xxhash_128(name)].concat()
}

/// The raw key of a value. `parts` are the encoded parts of the key, without their hashes.
pub(super) fn raw_key(pallet: &str, name: &str, mut parts: &[u8]) -> Vec<u8> {
    let mut raw = raw_prefix(pallet, name);
    let item = ITEMS.get(&raw).and_then(|items| items.first());
    debug_assert!(item.is_some(), "{pallet}.{name} is not declared");

    for part in item.into_iter().flat_map(|item| &item.parts) {
        let (plain, rest) = parts.split_at_checked(part.bytes).unwrap_or_default();
        raw.extend(part.hashed(plain));
        parts = rest;
    }

    raw
}

/// Reads the value of a key. The key and the value are encoded.
type Reader = dyn Fn(&BlockState<'_>, &[u8]) -> Option<Vec<u8>> + Send + Sync;

/// A storage item.
struct Item {
    availability: Availability,
    pallet: &'static str,
    entry: StorageEntryMetadata,
    /// The parts of its keys; none for a single value.
    parts: Vec<Part>,
    read: Box<Reader>,
}

impl Item {
    /// Creates an item of a pallet. An item without a default is optional.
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

        let default = default.as_ref().map(V::encode);
        Item::encoded(pallet, name, parts, meta_type::<K>(), meta_type::<V>(), default, Box::new(read))
    }

    /// The part of [`Item::new`] that is not generic, so that it is compiled only once.
    fn encoded(
        pallet: &'static str,
        name: &'static str,
        parts: &[fn() -> Part],
        key_type: MetaType,
        value_type: MetaType,
        default: Option<Vec<u8>>,
        read: Box<Reader>,
    ) -> Item {
        let parts: Vec<Part> = parts.iter().map(|part| part()).collect();
        let hashers = parts.iter().map(|part| part.hasher.clone()).collect();
        let entry = entry(name, hashers, key_type, value_type, default);
        Item { availability: Availability::Always, pallet, entry, parts, read }
    }

    fn is_in(&self, edition: Edition) -> bool {
        let is_removed =
            edition >= Edition::NewerStorage && REMOVED.contains(&(self.pallet, self.entry.name));
        edition.has(self.availability) && !is_removed
    }
}

/// Describes an item for the metadata. An item without a default is optional.
pub(super) fn entry(
    name: &'static str,
    hashers: Vec<StorageHasher>,
    key: MetaType,
    value: MetaType,
    default: Option<Vec<u8>>,
) -> StorageEntryMetadata {
    StorageEntryMetadata {
        name,
        modifier: match default {
            Some(_) => StorageEntryModifier::Default,
            None => StorageEntryModifier::Optional,
        },
        ty: if hashers.is_empty() {
            StorageEntryType::Plain(value)
        } else {
            StorageEntryType::Map { hashers, key, value }
        },
        // For an optional item, this is the encoding of `None`.
        default: default.unwrap_or(vec![0]),
        docs: Vec::new(),
    }
}

/// Takes the earlier parts of a key, and lists all values of the next part. Input and output are encoded.
type Lister = dyn Fn(&BlockState<'_>, &[u8]) -> Vec<Vec<u8>> + Send + Sync;

/// A part of the keys of a map.
struct Part {
    hasher: StorageHasher,
    /// The length of the part in bytes, without its hash. It is 0 for an enum, which takes the rest of the key.
    bytes: usize,
    list: Box<Lister>,
}

impl Part {
    /// Creates a part. `list` takes the earlier parts of a key, and returns the values of this part.
    fn new<K: Decode, P: Encode + TypeInfo>(
        hasher: StorageHasher,
        list: impl Fn(&BlockState<'_>, K) -> Vec<P> + Send + Sync + 'static,
    ) -> Part {
        let list = move |at: &BlockState<'_>, mut before: &[u8]| {
            let parts = K::decode(&mut before).map(|before| list(at, before));
            parts.unwrap_or_default().iter().map(Encode::encode).collect()
        };

        // Every other part is a number or some bytes, so its encoded size equals its size in memory.
        let bytes = if matches!(P::type_info().type_def, TypeDef::Variant(_)) { 0 } else { size_of::<P>() };
        Part { hasher, bytes, list: Box::new(list) }
    }

    /// Returns the hash of the part followed by the part itself, as in a raw key.
    fn hashed(&self, plain: &[u8]) -> Vec<u8> {
        let hash = match self.hasher {
            StorageHasher::Blake2_128Concat => Blake2b::<U16>::digest(plain).to_vec(),
            StorageHasher::Twox64Concat => xxhash_128(plain)[..8].to_vec(),
            // `Identity` has no hash, and no item uses any other hasher.
            _ => Vec::new(),
        };
        [&hash, plain].concat()
    }

    /// Removes this part and its hash from the front of a raw key, and returns the part; `None` if the hash is wrong.
    fn read(&self, raw: &mut &[u8]) -> Option<Vec<u8>> {
        let hash_bytes = match self.hasher {
            StorageHasher::Blake2_128Concat => 16,
            StorageHasher::Twox64Concat => 8,
            _ => 0,
        };

        let length = if self.bytes == 0 { raw.len() } else { hash_bytes + self.bytes };
        let (part, rest) = raw.split_at_checked(length)?;
        let plain = part.get(hash_bytes..)?;
        *raw = rest;
        (self.hashed(plain) == part).then(|| plain.to_vec())
    }
}

/// The items of a pallet for the metadata.
pub(super) fn entries(pallet: &str, edition: Edition) -> Vec<StorageEntryMetadata> {
    let own = items_in(edition).filter(|(_, item)| item.pallet == pallet);
    own.map(|(_, item)| item.entry.clone()).collect()
}

/// The encoded value of a raw key; `None` if there is none.
pub(super) fn value(at: &BlockState<'_>, key: &[u8]) -> Option<Vec<u8>> {
    let (prefix, mut rest) = key.split_at_checked(PREFIX_BYTES)?;
    let item = ITEMS.get(prefix)?.iter().find(|item| item.is_in(Edition::of(at.state)))?;
    let parts: Vec<Vec<u8>> = item.parts.iter().map(|part| part.read(&mut rest)).collect::<Option<_>>()?;
    if rest.is_empty() { (item.read)(at, &parts.concat()) } else { None }
}

/// The block of the last epoch, if the raw key is one of `TotalHotkeyAlphaLastEpoch`. The endpoint reads that item
/// from the state after that block, so the chain needs no record of it.
pub(super) fn earlier_block(at: &BlockState<'_>, key: &[u8]) -> Option<u64> {
    static PREFIX: LazyLock<Vec<u8>> =
        LazyLock::new(|| raw_prefix("SubtensorModule", "TotalHotkeyAlphaLastEpoch"));
    let netuid = u16::from_le_bytes(*key.strip_prefix(PREFIX.as_slice())?.last_chunk()?);
    readers::last_epoch(at, netuid)
}

/// The first `limit` raw keys that begin with `prefix` and are above `after`, ascending.
pub(super) fn keys(at: &BlockState<'_>, prefix: &[u8], after: Option<&[u8]>, limit: usize) -> Vec<Vec<u8>> {
    let mut page = Page { at, prefix, after: after.unwrap_or_default(), limit, found: Vec::new() };
    for (raw, item) in items_in(Edition::of(at.state)) {
        page.add(item, raw, &[], &item.parts);
    }
    page.found
}

/// Collects one page of keys, by a depth-first walk over the parts of each item's keys.
struct Page<'a> {
    at: &'a BlockState<'a>,
    prefix: &'a [u8],
    after: &'a [u8],
    limit: usize,
    found: Vec<Vec<u8>>,
}

impl Page<'_> {
    /// Adds each key of `item` that begins with `raw`. `raw` holds the first parts of a key, and `plain` holds them
    /// without hashes. `parts` are the remaining parts.
    fn add(&mut self, item: &Item, raw: &[u8], plain: &[u8], parts: &[Part]) {
        // Skip this branch if none of its keys can match the prefix or come after `after`, or if the page is full.
        let is_wanted = raw.starts_with(self.prefix) || self.prefix.starts_with(raw);
        let is_above = raw > self.after || self.after.starts_with(raw);
        if !is_wanted || !is_above || self.found.len() >= self.limit {
            return;
        }

        // The key is complete. It is listed only if it has a value.
        let Some((part, parts)) = parts.split_first() else {
            let is_new = raw.starts_with(self.prefix) && raw != self.after;
            if is_new && (item.read)(self.at, plain).is_some() {
                self.found.push(raw.to_vec());
            }
            return;
        };

        // If the prefix contains the next part, only that value can match. Otherwise try all values of the part.
        let in_prefix = match self.prefix.get(raw.len()..) {
            Some(mut rest) if part.bytes > 0 => part.read(&mut rest),
            _ => None,
        };
        let values = match in_prefix {
            Some(value) => vec![value],
            None => (part.list)(self.at, plain),
        };

        // The map sorts the values by their raw bytes, and removes duplicates.
        let by_raw: BTreeMap<Vec<u8>, Vec<u8>> =
            values.into_iter().map(|value| (part.hashed(&value), value)).collect();
        for (hashed, value) in by_raw {
            self.add(item, &[raw, &hashed].concat(), &[plain, &value].concat(), parts);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::{Edition, items_in, keys, value};
    use crate::BlockState;
    use taonet_chain::{
        AccountId, AxonInfo, Body, Call, DevOptions, Genesis, Hash, Keypair, Transaction,
        call::{Field, Identity, SubnetIdentity},
        calls::COMMIT_REVEAL_VERSION,
        extrinsic::codec::{Decode, Encode},
        ledger::accounts,
        memory::MemoryChain,
        params::{ParamId, runtimes::Runtime},
    };
    use taonet_node::store::Results;
    use taonet_subnets::amount::{Alpha, Tao};

    /// Some calls that fill maps, each with its signer.
    fn calls() -> Vec<(&'static str, Call)> {
        let netuid = 1;
        let validator = account("//val-a");
        let axon = AxonInfo { version: 1, ip: 0x0102_0304, port: 8_091, ip_type: 4, protocol: 4 };
        let identity = Identity { name: "one".to_owned(), ..Identity::default() };
        let hash = Hash([7; 32]);
        vec![
            ("//m1", Call::ServeAxonTls { netuid, axon, certificate: b"\x01key".to_vec() }),
            (
                "//m1",
                Call::SetCommitment {
                    netuid,
                    fields: vec![Field::Raw(b"hello".to_vec()), Field::ResetBonds],
                },
            ),
            ("//val-a", Call::SetWeights { netuid, uids: vec![3, 4], values: vec![1, 2], version_key: 0 }),
            (
                "//Alice",
                Call::SetParam { netuid: Some(netuid), param: ParamId::commit_reveal_enabled, value: 1 },
            ),
            ("//val-b", Call::CommitWeights { netuid, mechanism: 0, hash }),
            (
                "//val-a",
                Call::CommitTimelockedWeights {
                    netuid,
                    mechanism: 0,
                    commit: vec![7; 80],
                    round: 1_000,
                    version: COMMIT_REVEAL_VERSION,
                },
            ),
            ("//Alice", Call::SetSubnetIdentity { netuid, identity: Box::new(SubnetIdentity::default()) }),
            ("//Two", Call::SetIdentity { identity: Box::new(identity) }),
            ("//Two", Call::SetColdkeyAutoStakeHotkey { netuid, hotkey: account("//val-b") }),
            (
                "//Alice",
                Call::SetChildren { hotkey: validator, netuid, children: vec![(1 << 62, account("//m1"))] },
            ),
            ("//Alice", Call::LockStake { hotkey: validator, netuid, amount: Alpha::whole(5) }),
            ("//Alice", Call::SetPerpetualLock { netuid, enabled: true }),
            ("//Alice", Call::SetRejectLockedAlpha { enabled: false }),
        ]
    }

    /// The calls that begin a coldkey swap under this runtime.
    fn swap_calls(runtime: &Runtime) -> Vec<(&'static str, Call)> {
        if runtime == Runtime::LATEST {
            return vec![("//Eve", Call::AllowColdkeySwapFrom { source_coldkey: Some(account("//Dave")) })];
        }
        let announce = Call::AnnounceColdkeySwap { new_coldkey_hash: Hash([7; 32]) };
        vec![("//Eve", announce), ("//Eve", Call::DisputeColdkeySwap)]
    }

    /// Makes a call in a block of its own.
    fn make(chain: &mut MemoryChain, signer: &str, call: Call) -> (Vec<Transaction>, Results) {
        let key = Keypair::from_uri(signer).expect("a URI");
        let body = Body {
            signer: key.account(),
            nonce: accounts::nonce(&chain.state, &key.account()),
            genesis: chain.genesis(),
            valid_from: 0,
            valid_until: u64::MAX,
            tip: Tao::ZERO,
            call,
        };
        let (block, outcome) = chain.produce(vec![Transaction::sign(&key, body)]);
        (block.transactions, Results { receipts: outcome.receipts, events: outcome.events })
    }

    /// Calls `test` with the state of a development network after some blocks, under each runtime. The call in the last
    /// block fails.
    fn with_state(test: impl Fn(&BlockState<'_>)) {
        for runtime in Runtime::ALL {
            with_state_under(runtime, &test);
        }
    }

    fn with_state_under(runtime: &Runtime, test: impl Fn(&BlockState<'_>)) {
        let genesis = Genesis::dev(DevOptions::default()).with_runtime(runtime);
        let mut chain = MemoryChain::new(&genesis).expect("a genesis");
        for _ in 0..45 {
            chain.produce(Vec::new());
        }
        for (signer, call) in calls().into_iter().chain(swap_calls(runtime)) {
            let name = call.name();
            let (_, results) = make(&mut chain, signer, call);
            assert_eq!(results.receipts.first().map(|receipt| receipt.result), Some(Ok(())), "{name}");
        }
        let too_much =
            Call::LockStake { hotkey: account("//val-a"), netuid: 1, amount: Alpha::whole(1_000_000) };
        let last = make(&mut chain, "//Alice", too_much);
        test(&BlockState {
            state: &chain.state,
            height: chain.head.height,
            hash: chain.head.id,
            timestamp_ms: 1_000,
            slot_ms: 250,
            executed: &|| Some(last.clone()),
        });
    }

    fn account(uri: &str) -> AccountId {
        Keypair::from_uri(uri).expect("a URI").account()
    }

    /// The raw key of an item with the given parts.
    fn raw_key(pallet: &str, name: &str, parts: &[Vec<u8>]) -> Vec<u8> {
        let (prefix, item) = items_in(Edition::Short)
            .find(|(_, item)| (item.pallet, item.entry.name) == (pallet, name))
            .unwrap_or_else(|| panic!("{pallet}.{name} is not declared"));
        let parts = item.parts.iter().zip(parts).map(|(part, plain)| part.hashed(plain));
        [prefix.clone(), parts.collect::<Vec<_>>().concat()].concat()
    }

    fn read<T: Decode>(at: &BlockState<'_>, name: &str, parts: &[Vec<u8>]) -> Option<T> {
        let bytes = value(at, &raw_key("SubtensorModule", name, parts))?;
        Some(T::decode(&mut &*bytes).unwrap_or_else(|error| panic!("{name}: {error}")))
    }

    #[test]
    fn raw_keys_are_those_of_the_public_network() {
        let moving_price = raw_key("SubtensorModule", "SubnetMovingPrice", &[2u16.encode()]);
        let known = "658faa385070e074c85bf6b568cf05551abf1b0f4fd14f7b72ee50f9d91d59150200";
        assert_eq!(hex::encode(moving_price), known);
        let alice = "d43593c715fdd31c61141abd04a99fd6822c8558854ccde39a5684e7a56da27d";
        let account = raw_key("System", "Account", &[hex::decode(alice).expect("hex")]);
        let known = "26aa394eea5630e07c48ae0c9558cef7b99d880ec681799c0cf30e8886371da9de1e86a9a8c739864cf3cc5ec2bea59f";
        assert_eq!(hex::encode(account), format!("{known}{alice}"));
    }

    #[test]
    fn every_listed_key_has_a_value_and_is_found_by_its_parts() {
        with_state(|at| {
            let all = keys(at, &[], None, usize::MAX);
            assert!(all.is_sorted() && all.len() > 300, "{} keys", all.len());
            let mut paged: Vec<Vec<u8>> = Vec::new();
            while paged.len() < all.len() {
                let page = keys(at, &[], paged.last().map(Vec::as_slice), 97);
                assert!((1..=97).contains(&page.len()));
                paged.extend(page);
            }
            assert_eq!(paged, all);
            for key in &all {
                assert!(value(at, key).is_some());
                assert_eq!(keys(at, key, None, 2), std::slice::from_ref(key));
                assert_eq!(value(at, &key[..key.len() - 1]), None);
            }
        });
    }

    #[test]
    fn every_item_answers_for_a_key_without_a_value() {
        with_state(|at| {
            for (prefix, item) in items_in(Edition::of(at.state)) {
                let parts = item.parts.iter().flat_map(|part| part.hashed(&vec![0xFF; part.bytes.max(1)]));
                let key: Vec<u8> = prefix.iter().copied().chain(parts).collect();
                let is_listed = keys(at, &key, None, 1) == [key.clone()];
                assert!(
                    item.parts.is_empty() || !is_listed,
                    "{} lists a key that nobody has",
                    item.entry.name
                );
                value(at, &key);
            }
            let account = raw_key("System", "Account", &[account("//Alice").encode()]);
            assert!(value(at, &account).is_some());
            let wrong_hash: Vec<u8> =
                (0..).zip(&account).map(|(place, byte)| byte ^ u8::from(place == 40)).collect();
            assert_eq!(value(at, &wrong_hash), None);
        });
    }

    #[test]
    fn shares_are_served_only_under_425() {
        for (runtime, is_served) in [(Runtime::FIRST, true), (Runtime::LATEST, false)] {
            let genesis = Genesis::dev(DevOptions::default()).with_runtime(runtime);
            let chain = MemoryChain::new(&genesis).expect("a genesis");
            let at = &BlockState {
                state: &chain.state,
                height: 0,
                hash: chain.head.id,
                timestamp_ms: 0,
                slot_ms: 250,
                executed: &|| None,
            };

            let parts = [account("//val-a").encode(), 1u16.encode()];
            let alpha: u64 = read(at, "TotalHotkeyAlpha", &parts).expect("stake");
            assert_eq!(read(at, "TotalHotkeyShares", &parts), is_served.then_some(u128::from(alpha) << 64));
            assert_eq!(!keys(at, &raw_key("SubtensorModule", "Alpha", &[]), None, 1).is_empty(), is_served);
        }
    }

    #[test]
    fn items_show_the_real_state() {
        with_state(|at| {
            let netuid = 1u16.encode();
            let uid = 3u16.encode();
            let validator = account("//val-a");
            let hotkey = account("//m1");
            let coldkey = account("//Two");
            assert_eq!(read(at, "Uids", &[netuid.clone(), hotkey.encode()]), Some(3u16));
            assert_eq!(read(at, "Keys", &[netuid.clone(), uid]), Some(hotkey));
            assert_eq!(read(at, "Owner", &[hotkey.encode()]), Some(coldkey));
            assert_eq!(read(at, "Tempo", std::slice::from_ref(&netuid)), Some(20u16));
            assert_eq!(read(at, "Tempo", &[9u16.encode()]), None::<u16>);
            assert_eq!(read(at, "SubnetworkN", std::slice::from_ref(&netuid)), Some(8u16));
            assert_eq!(read(at, "TotalNetworks", &[]), Some(2u16));
            let own: Vec<AccountId> = read(at, "OwnedHotkeys", &[coldkey.encode()]).expect("a hotkey");
            assert!(own.contains(&hotkey));
            let alpha: u64 =
                read(at, "TotalHotkeyAlpha", &[validator.encode(), netuid.clone()]).expect("stake");
            assert!(alpha >= 6_000_000_000_000);
            let number = value(at, &raw_key("System", "Number", &[]));
            assert_eq!(number, Some((at.height as u32).encode()));
            let pending: (Vec<(u64, AccountId)>, u64) =
                read(at, "PendingChildKeys", &[netuid.clone(), validator.encode()]).expect("a request");
            assert_eq!(pending.0, [(1 << 62, hotkey)]);
            let events = value(at, &raw_key("System", "Events", &[])).expect("the last block has events");
            assert!(events.len() > 50);
            // The first parts of a key select the keys of one subnet.
            let of_subnet = keys(at, &raw_key("SubtensorModule", "Uids", &[netuid]), None, 100);
            assert_eq!(of_subnet.len(), 8);
        });
    }
}
