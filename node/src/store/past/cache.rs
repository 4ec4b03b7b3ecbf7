//! Speeds up reading the same keys in many past states, from the oldest to the newest.
//!
//! Looking up an old value also finds the key's next change. Until that block, the key needs no further lookup.

use super::{LaterChanges, Since, StateAt};
use crate::Error;
use std::{cell::RefCell, collections::HashMap, iter, ops::Range};
use taonet_chain::state::{StateRead, chunks::Entry};

/// What has been looked up so far. It must be used with the states of only one `View`.
#[derive(Default)]
pub(crate) struct PastCache {
    values: RefCell<HashMap<Vec<u8>, Cached>>,
    /// For each place in a scan, the next key that may have a value.
    next_keys: RefCell<HashMap<ScanPlace, Cached>>,
}

/// The result of a lookup, which holds for the states after the blocks at `heights`.
struct Cached {
    heights: Range<u64>,
    bytes: Option<Vec<u8>>,
}

#[derive(Clone, PartialEq, Eq, Hash)]
struct ScanPlace {
    prefix: Vec<u8>,
    from: Vec<u8>,
}

/// A state that is read through a [`PastCache`].
pub(crate) struct CachedState<'c, 'v> {
    cache: &'c PastCache,
    state: &'c StateAt<'v>,
}

impl PastCache {
    pub(crate) fn over<'c, 'v>(&'c self, state: &'c StateAt<'v>) -> CachedState<'c, 'v> {
        CachedState { cache: self, state }
    }

    fn value(&self, later: &mut LaterChanges<'_>, key: &[u8]) -> Result<Option<Vec<u8>>, Error> {
        let mut values = self.values.borrow_mut();
        if let Some(cached) = values.get(key).filter(|cached| cached.heights.contains(&later.height)) {
            return Ok(cached.bytes.clone());
        }

        let (bytes, end) = match later.of(key)? {
            Since::Unchanged => (later.view.get(key), u64::MAX),
            Since::Changed { from, at } => (from, at),
        };
        values.insert(key.to_vec(), Cached { heights: later.height..end, bytes: bytes.clone() });
        Ok(bytes)
    }

    fn next_key(&self, later: &mut LaterChanges<'_>, place: &ScanPlace) -> Result<Option<Vec<u8>>, Error> {
        let mut next_keys = self.next_keys.borrow_mut();
        if let Some(cached) = next_keys.get(place).filter(|cached| cached.heights.contains(&later.height)) {
            return Ok(cached.bytes.clone());
        }

        // A key of this state or a later one either still exists, or has been changed.
        let current = later.view.scan_from(&place.prefix, &place.from).next().map(|(key, _)| key);
        let bytes = later.first_key(&place.prefix, &place.from)?.into_iter().chain(current).min();
        next_keys.insert(place.clone(), Cached { heights: later.height..u64::MAX, bytes: bytes.clone() });
        Ok(bytes)
    }
}

impl StateRead for CachedState<'_, '_> {
    fn get(&self, key: &[u8]) -> Option<Vec<u8>> {
        let Some(later) = &self.state.later else { return self.state.get(key) };

        let value = self.cache.value(&mut later.borrow_mut(), key);
        value.map_err(|error| self.state.view.remember_failure(error)).ok()?
    }

    fn scan_from(&self, prefix: &[u8], from: &[u8]) -> Box<dyn Iterator<Item = Entry> + '_> {
        let Some(later) = &self.state.later else { return self.state.scan_from(prefix, from) };

        let mut place = ScanPlace { prefix: prefix.to_vec(), from: from.to_vec() };
        let keys = iter::from_fn(move || {
            let key = self.cache.next_key(&mut later.borrow_mut(), &place);
            let key = key.map_err(|error| self.state.view.remember_failure(error)).ok()??;
            place.from = [&key[..], &[0]].concat();
            Some(key)
        });
        Box::new(keys.filter_map(move |key| self.get(&key).map(|value| (key, value))))
    }
}
