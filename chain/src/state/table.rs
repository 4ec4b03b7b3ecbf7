//! Typed tables over ordered keys.
//!
//! Rules:
//! 1. A table consists of a one-byte prefix, a key type and a value type. Keys have an order-preserving encoding, and
//!    values are encoded with borsh.
//! 2. Integers in keys are big endian, so that the encoded keys sort in numeric order.
//! 3. A value that does not decode means that the state is corrupt: the process stops.
//!
//! The state root covers the raw keys and values. So a table's prefix and the encodings of its types can never change.
//! A stored default also differs from a missing entry, although `read` returns the same for both: replacing `put` by
//! `put_or_remove` changes the root.

use super::{Overlay, StateRead};
use crate::{
    crypto::{AccountId, Hash},
    encoding::expect_serialized,
    extensions::evm::ethereum::Address,
};
use borsh::{BorshDeserialize, BorshSerialize};
use std::marker::PhantomData;
use taonet_subnets::yuma::mechanisms::netuid_of;

/// The encoded form of a key. It is on the stack, because most keys are needed only for one read. A key of more
/// than 96 bytes moves to the heap. Its bytes equal those of a `Vec` in both cases.
pub(crate) type RawKey = smallvec::SmallVec<u8, 96>;

/// A key whose encoded form sorts like the key itself.
pub trait Key: Sized {
    /// The subnet that the key belongs to. The first `u16` in a key is always a netuid or the index of a mechanism.
    fn subnet(&self) -> Option<u16> {
        None
    }
    /// Appends the encoded form.
    fn encode(&self, out: &mut RawKey);
    /// Takes one key off the front of `bytes`.
    fn decode(bytes: &mut &[u8]) -> Option<Self>;
}

/// Implements [`Key`] for integers. Each type comes with a function that maps a value to its subnet, if it has one.
macro_rules! integer_key {
    ($($integer:ty: $subnet:expr),*) => {$(
        impl Key for $integer {
            fn subnet(&self) -> Option<u16> {
                let subnet: fn($integer) -> Option<u16> = $subnet;
                subnet(*self)
            }
            fn encode(&self, out: &mut RawKey) {
                out.extend_from_slice_copy(&self.to_be_bytes());
            }
            fn decode(bytes: &mut &[u8]) -> Option<Self> {
                let (head, tail) = bytes.split_first_chunk()?;
                *bytes = tail;
                Some(<$integer>::from_be_bytes(*head))
            }
        }
    )*};
}
integer_key!(u8: |_| None, u16: |number| Some(netuid_of(number)), u32: |_| None, u64: |_| None);

/// Implements [`Key`] for wrappers of byte arrays, which are encoded as they are.
macro_rules! bytes_key {
    ($($wrapper:ident),*) => {$(
        impl Key for $wrapper {
            fn encode(&self, out: &mut RawKey) {
                out.extend_from_slice_copy(&self.0);
            }
            fn decode(bytes: &mut &[u8]) -> Option<Self> {
                let (head, tail) = bytes.split_first_chunk()?;
                *bytes = tail;
                Some($wrapper(*head))
            }
        }
    )*};
}
bytes_key!(AccountId, Address, Hash);

impl Key for () {
    fn encode(&self, _: &mut RawKey) {}
    fn decode(_: &mut &[u8]) -> Option<()> {
        Some(())
    }
}

impl<A: Key, B: Key> Key for (A, B) {
    fn subnet(&self) -> Option<u16> {
        self.0.subnet().or_else(|| self.1.subnet())
    }
    fn encode(&self, out: &mut RawKey) {
        self.0.encode(out);
        self.1.encode(out);
    }
    fn decode(bytes: &mut &[u8]) -> Option<Self> {
        Some((A::decode(bytes)?, B::decode(bytes)?))
    }
}

impl<A: Key, B: Key, C: Key> Key for (A, B, C) {
    fn subnet(&self) -> Option<u16> {
        self.0.subnet().or_else(|| self.1.subnet()).or_else(|| self.2.subnet())
    }
    fn encode(&self, out: &mut RawKey) {
        self.0.encode(out);
        self.1.encode(out);
        self.2.encode(out);
    }
    fn decode(bytes: &mut &[u8]) -> Option<Self> {
        Some((A::decode(bytes)?, B::decode(bytes)?, C::decode(bytes)?))
    }
}

/// Encodes the table's prefix, followed by a key or by the first fields of a key.
fn raw_key(prefix: u8, key: &impl Key) -> RawKey {
    let mut raw = RawKey::new();
    raw.push(prefix);
    key.encode(&mut raw);
    raw
}

/// A typed part of the state.
pub(crate) struct Table<K, V> {
    prefix: u8,
    types: PhantomData<fn() -> (K, V)>,
}

impl<K: Key> Table<K, ()> {
    /// Treats the table as a set: adds the key if `is_member` is true, and removes the key otherwise.
    pub(crate) fn set(&self, state: &mut Overlay<'_>, key: &K, is_member: bool) {
        if is_member { self.put(state, key, &()) } else { self.remove(state, key) }
    }
}

impl<K: Key, V: BorshSerialize + BorshDeserialize> Table<K, V> {
    /// The table whose keys start with `prefix`.
    pub(crate) const fn new(prefix: u8) -> Self {
        Table { prefix, types: PhantomData }
    }

    /// The first byte of its keys.
    pub(crate) const fn prefix(&self) -> u8 {
        self.prefix
    }

    /// The bytes under which `key` is stored in the state. Proofs of the state refer to these bytes.
    pub(crate) fn raw_key(&self, key: &K) -> Vec<u8> {
        raw_key(self.prefix, key).to_vec()
    }

    /// The value of a key.
    pub(crate) fn get(&self, state: &dyn StateRead, key: &K) -> Option<V> {
        let bytes = state.get_ref(&raw_key(self.prefix, key))?;
        Some(self.decode(&bytes))
    }

    /// The value of a key; the default value if it has none.
    pub(crate) fn read(&self, state: &dyn StateRead, key: &K) -> V
    where
        V: Default,
    {
        self.get(state, key).unwrap_or_default()
    }

    /// Whether a key has a value.
    pub(crate) fn contains(&self, state: &dyn StateRead, key: &K) -> bool {
        state.get_ref(&raw_key(self.prefix, key)).is_some()
    }

    /// Sets the value of a key.
    pub(crate) fn put(&self, state: &mut Overlay<'_>, key: &K, value: &V) {
        let mut bytes = Vec::with_capacity(size_of::<V>());
        expect_serialized(value.serialize(&mut bytes));
        state.put(self.raw_key(key), bytes);
    }

    /// Sets the value of a key, or removes the key if the value is the default.
    pub(crate) fn put_or_remove(&self, state: &mut Overlay<'_>, key: &K, value: &V)
    where
        V: Default + PartialEq,
    {
        if *value == V::default() { self.remove(state, key) } else { self.put(state, key, value) }
    }

    /// Removes a key.
    pub(crate) fn remove(&self, state: &mut Overlay<'_>, key: &K) {
        state.remove(self.raw_key(key));
    }

    /// Moves the value of a key, if it has one, to another key.
    pub(crate) fn rename(&self, state: &mut Overlay<'_>, old: &K, new: &K) {
        if let Some(value) = state.get(&self.raw_key(old)) {
            state.remove(self.raw_key(old));
            state.put(self.raw_key(new), value);
        }
    }

    /// Removes all entries whose key starts with `start`, which must be the first fields of a key.
    pub(crate) fn clear(&self, state: &mut Overlay<'_>, start: &impl Key) {
        self.clear_some(state, start, usize::MAX);
    }

    /// Removes entries whose key starts with `start`, in ascending order and up to the limit `most`. Returns whether
    /// the limit was reached.
    pub(crate) fn clear_some(&self, state: &mut Overlay<'_>, start: &impl Key, most: usize) -> bool {
        let raw = raw_key(self.prefix, start);
        let keys: Vec<Vec<u8>> = state.scan(&raw).take(most).map(|(key, _)| key).collect();
        let is_full = keys.len() == most;
        for key in keys {
            state.remove(key);
        }
        is_full
    }

    /// All entries in ascending order of their keys.
    pub(crate) fn iter<'s>(&'s self, state: &'s dyn StateRead) -> impl Iterator<Item = (K, V)> + 's {
        self.iter_from(state, &())
    }

    /// All entries whose key starts with `start`, which must be the first fields of a key.
    pub(crate) fn iter_from<'s, S: Key>(
        &'s self,
        state: &'s dyn StateRead,
        start: &S,
    ) -> impl Iterator<Item = (K, V)> + use<'s, K, V, S> {
        let raw = raw_key(self.prefix, start);
        state.scan(&raw).map(|(key, value)| self.entry(&key, &value))
    }

    /// All entries whose key is above `key`, in ascending order.
    pub(crate) fn iter_after<'s>(
        &'s self,
        state: &'s dyn StateRead,
        key: &K,
    ) -> impl Iterator<Item = (K, V)> + 's {
        // Appending a zero byte gives the smallest byte string that sorts after `key`.
        let mut from = self.raw_key(key);
        from.push(0);
        state.scan_from(&[self.prefix], &from).map(|(key, value)| self.entry(&key, &value))
    }

    /// Decodes a raw key, whose first byte is the table's prefix, and its value.
    fn entry(&self, key: &[u8], value: &[u8]) -> (K, V) {
        let Some(key) = K::decode(&mut key.get(1..).unwrap_or_default()) else { self.corrupt() };
        (key, self.decode(value))
    }

    fn decode(&self, bytes: &[u8]) -> V {
        match V::try_from_slice(bytes) {
            Ok(value) => value,
            Err(_) => self.corrupt(),
        }
    }

    /// Stops the process, because an entry that does not decode means that the state is corrupt.
    #[allow(clippy::panic)]
    fn corrupt(&self) -> ! {
        panic!(
            "the state is corrupt: an entry of table {} failed to decode; delete the data and sync again",
            self.prefix
        )
    }
}

/// A description of a table, with the key and value types erased.
pub(crate) struct TableInfo {
    pub(crate) prefix: u8,
    pub(crate) name: &'static str,
    /// Reads the subnet out of a raw key; `None` if the keys belong to no subnet.
    pub(crate) subnet: fn(&[u8]) -> Option<u16>,
    /// Whether a subnet's entries in this table count toward the fee for dissolving the subnet.
    pub(crate) is_counted: bool,
}

/// The keys of a table, without its values.
#[derive(Debug)]
pub struct Keys<K> {
    prefix: u8,
    key: PhantomData<fn() -> K>,
}

impl<K: Key, V> Table<K, V> {
    /// Its keys.
    pub(crate) const fn keys(&self) -> Keys<K> {
        Keys { prefix: self.prefix, key: PhantomData }
    }

    /// Describes the table, with the key and value types erased.
    pub(crate) const fn info(&self, name: &'static str, is_counted: bool) -> TableInfo {
        TableInfo {
            prefix: self.prefix,
            name,
            subnet: |key| K::decode(&mut key.get(1..)?)?.subnet(),
            is_counted,
        }
    }
}

impl<K: Key> Keys<K> {
    /// The keys that start with `start`, in ascending order. `start` must be the first fields of a key.
    pub fn list(&self, state: &dyn StateRead, start: &impl Key) -> Vec<K> {
        let raw = raw_key(self.prefix, start);
        state.scan(&raw).filter_map(|(key, _)| K::decode(&mut key.get(1..)?)).collect()
    }
}

/// Declares the tables of one file of the [`ledger`](crate::ledger). Also generates the list `TABLES` and the module
/// `keys`. A row is `NAME: Table<Key, Value> = prefix, "description";`, with `, counted` before the semicolon if the
/// entries count toward the fee for dissolving their subnet. Prefixes must be unique in the whole ledger, and a new
/// file must be added to `modules_with_tables!` in `ledger/mod.rs`.
macro_rules! tables {
    (@is) => { false };
    (@is counted) => { true };
    ($($name:ident: Table<$key:ty, $value:ty> = $prefix:literal, $doc:literal $(, $counted:ident)?;)*) => {
        use $crate::state::table::{Keys, Table, TableInfo};

        $(#[doc = $doc] pub(super) const $name: Table<$key, $value> = Table::new($prefix);)*

        pub(crate) const TABLES: &[TableInfo] =
            &[$($name.info(stringify!($name), tables!(@is $($counted)?))),*];

        pub(crate) mod keys {
            use super::*;
            $(#[doc = $doc] pub const $name: Keys<$key> = super::$name.keys();)*
        }
    };
}
pub(crate) use tables;

#[cfg(test)]
mod tests {
    use super::raw_key;
    use crate::Hash;

    #[test]
    fn keys_at_and_beyond_the_stack_size_keep_their_bytes() {
        let a = Hash([1; 32]);
        let b = Hash([1; 32]);
        // These fields have 31 bytes.
        let rest = ((2u64, 3u64, 4u64), (5u32, 6u16, 7u8));
        let numbers = [2u64, 3, 4].map(u64::to_be_bytes);
        let plain = [&[9u8][..], &[1; 64], numbers.as_flattened(), &[0, 0, 0, 5, 0, 6, 7, 8]].concat();
        let full = raw_key(9, &(a, b, rest));
        let longer = raw_key(9, &((a, b, rest), 8u8));
        assert_eq!((full.as_slice(), full.spilled()), (&plain[..96], false));
        assert_eq!((longer.as_slice(), longer.spilled()), (&plain[..], true));
    }
}
