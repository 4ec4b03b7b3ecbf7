//! An in-memory cache for the tables of the state. Each read from RocksDB would take microseconds.
//!
//! Rules:
//! 1. A table is loaded when it is first used, and is cached either completely or not at all. So the cache can also
//!    answer scans, and can tell that a key does not exist.
//! 2. A table that grows beyond [`MAX_CACHED_TABLE_BYTES`] is read from the database until the node restarts.
//! 3. A read from the cache equals a read from the database after all committed blocks are written.

use std::cell::OnceCell;
use taonet_chain::state::{MemoryState, chunks::Entry};

/// The memory limit of a cached table: enough for the stakes of 128 full subnets, or for 100,000 accounts.
const MAX_CACHED_TABLE_BYTES: usize = 16 << 20;

/// The memory that an entry needs in addition to its key and value, in bytes.
const ENTRY_OVERHEAD: usize = 100;

/// The cached tables, indexed by the first byte of their keys. A table that is too large is `None`.
pub(super) struct TableCache(Vec<OnceCell<Option<Table>>>);

#[derive(Default)]
struct Table {
    entries: MemoryState,
    bytes: usize,
}

impl Table {
    /// Sets or removes a key. Returns whether the table is still small enough.
    fn set(&mut self, key: &[u8], value: Option<&Vec<u8>>) -> bool {
        let size = |length: Option<usize>| length.map_or(0, |length| ENTRY_OVERHEAD + key.len() + length);
        self.bytes = self.bytes + size(value.map(Vec::len)) - size(self.entries.set(key, value));
        self.bytes <= MAX_CACHED_TABLE_BYTES
    }
}

impl TableCache {
    pub(super) fn new() -> TableCache {
        TableCache((0..=u8::MAX).map(|_| OnceCell::new()).collect())
    }

    /// Returns the table that `key` belongs to, or `None` if that table is too large to be cached. To load a table,
    /// this function calls `scan`, which must return all database entries with the given prefix.
    pub(super) fn table<I: Iterator<Item = Entry>>(
        &self,
        key: &[u8],
        scan: impl FnOnce(&[u8]) -> I,
    ) -> Option<&MemoryState> {
        let &prefix = key.first()?;
        let table = self.0[usize::from(prefix)].get_or_init(|| {
            let mut table = Table::default();
            for (key, value) in scan(&[prefix]) {
                if !table.set(&key, Some(&value)) {
                    return None;
                }
            }
            Some(table)
        });
        table.as_ref().map(|table| &table.entries)
    }

    /// Sets or removes a key, if its table is loaded.
    pub(super) fn set(&mut self, key: &[u8], value: Option<&Vec<u8>>) {
        if let Some(table) = key.first().and_then(|&prefix| self.0[usize::from(prefix)].get_mut()) {
            // A table that has grown too large is dropped from the cache.
            table.take_if(|table| !table.set(key, value));
        }
    }
}
