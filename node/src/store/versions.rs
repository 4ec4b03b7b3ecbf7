//! Lists of the blocks that have changed each key of the state, like reth's history tables.
//!
//! A key's list is split into *shards*, one for each batch that added to it. A shard holds heights in ascending order,
//! each with a payload. It is stored under the state's key, followed by its last height. So one seek finds the first
//! change of a key after any height.
//!
//! The state's key is escaped, so that shards sort like the state, even if one key is the start of another.

use super::columns::{Column, Database, encode};
use crate::Error;
use borsh::{BorshDeserialize, BorshSerialize};
use rocksdb::{ColumnFamily, DBRawIterator, WriteBatch};
use std::{collections::BTreeMap, io};

/// The first byte of a shard's key. A column may have other entries, with a lower first byte.
const SHARD: u8 = 1;
/// Follows each zero byte of a key.
const ESCAPE: u8 = 0xff;
/// Follows the key.
const TERMINATOR: [u8; 2] = [0, 0];

/// The height at the end of a key of the database.
pub(super) fn height_in(key: &[u8]) -> u64 {
    key.last_chunk().copied().map_or(0, u64::from_be_bytes)
}

pub(super) fn shard_key(key: &[u8], height: u64) -> Vec<u8> {
    let mut escaped = Vec::with_capacity(key.len() + 16);
    escaped.push(SHARD);
    for &byte in key {
        escaped.push(byte);
        if byte == 0 {
            escaped.push(ESCAPE);
        }
    }

    escaped.extend_from_slice(&TERMINATOR);
    escaped.extend_from_slice(&height.to_be_bytes());
    escaped
}

/// The state's key in the key of a shard.
fn state_key(shard_key: &[u8]) -> Vec<u8> {
    let mut bytes = shard_key.iter().skip(1);
    let mut key = Vec::with_capacity(shard_key.len());

    while let Some(&byte) = bytes.next() {
        if byte == 0 && bytes.next() != Some(&ESCAPE) {
            break;
        }
        key.push(byte);
    }
    key
}

/// A change of a key.
#[derive(BorshSerialize, BorshDeserialize)]
pub(super) struct Version<T> {
    pub(super) height: u64,
    pub(super) payload: T,
}

/// The shards of one batch.
#[derive(Default)]
pub(super) struct Shards<T>(BTreeMap<Vec<u8>, Vec<Version<T>>>);

impl<T: BorshSerialize> Shards<T> {
    /// Adds a change, unless the key has one at this height. Heights must not descend.
    pub(super) fn add(&mut self, key: &[u8], height: u64, payload: impl FnOnce() -> T) {
        let version = || Version { height, payload: payload() };

        match self.0.get_mut(key) {
            Some(shard) if shard.last().is_some_and(|last| last.height == height) => {}
            Some(shard) => shard.push(version()),
            None => drop(self.0.insert(key.to_vec(), vec![version()])),
        }
    }

    pub(super) fn put(self, batch: &mut WriteBatch, column: &ColumnFamily) {
        for (key, shard) in self.0 {
            let last = shard.last().map_or(0, |version| version.height);
            batch.put_cf(column, shard_key(&key, last), encode(&shard));
        }
    }
}

/// Searches the shards of a column.
pub(super) struct Cursor<'a> {
    pub(super) database: &'a Database,
    pub(super) column: Column,
    pub(super) entries: DBRawIterator<'a>,
}

impl Cursor<'_> {
    /// The first change of `key` after the block at `height`.
    pub(super) fn change_after<T: BorshDeserialize>(
        &mut self,
        key: &[u8],
        height: u64,
    ) -> Result<Option<Version<T>>, Error> {
        self.seek(key, height.saturating_add(1))?;

        match self.entries.item() {
            Some((found, shard)) if state_key(found) == key => first_after(shard, height)
                .map(Some)
                .map_err(|error| self.database.corrupt(self.column, &error.to_string())),
            _ => Ok(None),
        }
    }

    /// The first key from `from` on that has any change.
    pub(super) fn key_from(&mut self, from: &[u8]) -> Result<Option<Vec<u8>>, Error> {
        self.seek(from, 0)?;
        Ok(self.entries.key().map(state_key))
    }

    fn seek(&mut self, key: &[u8], height: u64) -> Result<(), Error> {
        self.entries.seek(shard_key(key, height));
        self.entries.status().map_err(|error| self.database.failed(&error))
    }
}

/// Decodes a shard up to its first change after `height`, which it must have.
fn first_after<T: BorshDeserialize>(mut shard: &[u8], height: u64) -> io::Result<Version<T>> {
    let _length = u32::deserialize(&mut shard)?;

    loop {
        let version = Version::deserialize(&mut shard)?;
        if version.height > height {
            return Ok(version);
        }
    }
}
