//! A client that blocks the thread until each answer arrives, and that can read past states. It is meant for
//! command-line tools, not for servers.
//!
//! Rules:
//! 1. Each entry of the state is fetched only once. Entries are fetched in pages, because a caller that reads one entry
//!    usually reads the next ones too.
//! 2. The methods of [`StateRead`] cannot return errors. So after a request has failed, a [`PastState`] stores the
//!    error and fetches nothing more. Call [`PastState::finish`] before you trust the result.

use super::{Access, Client, RawBlock};
use crate::{
    api_error::{ApiError, ErrorName},
    network_id::NetworkId,
    proto,
};
use futures::future::LocalBoxFuture;
use std::{cell::RefCell, collections::BTreeMap, ops::Bound};
use taonet_chain::{Code, state::StateRead};
use tokio::runtime::{Builder, Runtime};

/// The page size for reading a single entry.
const READ_AHEAD: u32 = 256;
/// The page size for reading a range.
pub(super) const SCAN_PAGE: u32 = 1_024;

/// A client that blocks the thread until each answer arrives.
pub struct BlockingClient {
    runtime: Runtime,
    client: Client,
}

impl BlockingClient {
    /// Connects to a node.
    pub fn connect(address: &str, access: &Access) -> Result<BlockingClient, ApiError> {
        let runtime = Builder::new_current_thread().enable_all().build().map_err(|error| {
            let remedy = "Check your resource limits (`ulimit -a`).";
            ApiError::named(
                Code::Internal,
                ErrorName::System,
                format!("failed to start the async runtime: {error}"),
                remedy,
            )
        })?;
        let client = runtime.block_on(access.connect(address))?;
        Ok(BlockingClient { runtime, client })
    }

    /// A client that only a node of this network answers.
    pub fn only_for(self, network: Option<NetworkId>) -> BlockingClient {
        BlockingClient { client: self.client.only_for(network), ..self }
    }

    /// Runs a request and waits for the answer.
    pub fn ask<'c, T, F: Future<Output = T>>(&'c self, request: impl FnOnce(&'c Client) -> F) -> T {
        let request = request(&self.client);
        let mut answer = None;
        self.wait_for(Box::pin(async { answer = Some(request.await) }));
        answer.unwrap_or_else(|| unreachable!("the request has completed"))
    }

    /// The part of [`Self::ask`] that is not generic. Otherwise tokio's scheduler is compiled for each request.
    fn wait_for(&self, request: LocalBoxFuture<'_, ()>) {
        self.runtime.block_on(request);
    }

    /// A block as the authorities decided it, with its results.
    pub fn raw_block(&self, height: u64) -> Result<RawBlock, ApiError> {
        self.ask(|client| client.raw_block(height))
    }

    /// The state after a block.
    pub fn state_after(&self, height: u64) -> PastState<'_> {
        PastState { source: self, height, cache: RefCell::default(), failure: RefCell::default() }
    }
}

/// The state after a block. It caches the entries that have been read.
pub struct PastState<'p> {
    source: &'p BlockingClient,
    height: u64,
    cache: RefCell<Cache>,
    failure: RefCell<Option<ApiError>>,
}

/// The fetched entries, and the key ranges that were fetched completely. `ranges` maps the start of each range to its
/// end.
#[derive(Default)]
struct Cache {
    entries: BTreeMap<Vec<u8>, Vec<u8>>,
    ranges: BTreeMap<Vec<u8>, Option<Vec<u8>>>,
}

impl Cache {
    /// The end of the fetched range that contains `key`: `Some(None)` if that range has no end, `None` if there is no
    /// such range.
    fn end_of(&self, key: &[u8]) -> Option<Option<Vec<u8>>> {
        let (_, end) = self.ranges.range(..=key.to_vec()).next_back()?;
        end.as_ref().is_none_or(|end| key < end.as_slice()).then(|| end.clone())
    }
}

impl PastState<'_> {
    /// Returns the first error, if something could not be read.
    pub fn finish(&self) -> Result<(), ApiError> {
        self.failure.borrow().clone().map_or(Ok(()), Err)
    }

    /// Fetches the range that contains `from` if necessary, and returns its end: `Some(None)` for a range without an
    /// end, `None` after a failure.
    fn ensure_fetched(&self, from: &[u8], to: &Option<Vec<u8>>, limit: u32) -> Option<Option<Vec<u8>>> {
        let cached_end = self.cache.borrow().end_of(from);
        if cached_end.is_some() || self.failure.borrow().is_some() {
            return cached_end;
        }

        match self.fetch(from, to, limit) {
            Ok(end) => Some(end),
            Err(error) => {
                *self.failure.borrow_mut() = Some(error);
                None
            }
        }
    }

    /// The first entry whose key is at least `from` and less than `to`.
    fn first(&self, from: &[u8], to: &Option<Vec<u8>>) -> Option<(Vec<u8>, Vec<u8>)> {
        let mut from = from.to_vec();
        while to.as_ref().is_none_or(|to| from < *to) {
            let end = self.ensure_fetched(&from, to, SCAN_PAGE)?;

            let cache = self.cache.borrow();
            let low = Bound::Included(&from);
            let high = end.as_ref().map_or(Bound::Unbounded, Bound::Excluded);
            let next = cache.entries.range::<Vec<u8>, _>((low, high)).next();
            if let Some((key, value)) = next {
                let inside = to.as_ref().is_none_or(|to| key < to);
                return inside.then(|| (key.clone(), value.clone()));
            }

            // This range has no further entry, so continue with the next one.
            from = end?;
        }
        None
    }

    /// Fetches a page and returns where it ends.
    fn fetch(&self, from: &[u8], to: &Option<Vec<u8>>, limit: u32) -> Result<Option<Vec<u8>>, ApiError> {
        let to_bytes = to.clone().unwrap_or_default();
        let request =
            proto::ReadStateRequest { height: self.height, from: from.to_vec(), to: to_bytes, limit };
        let page = self.source.ask(|client| client.state_page(request))?;

        let end = if page.next.is_empty() { to.clone() } else { Some(page.next) };
        let mut cache = self.cache.borrow_mut();
        cache.entries.extend(page.entries.into_iter().map(|entry| (entry.key, entry.value)));
        cache.ranges.insert(from.to_vec(), end.clone());
        Ok(end)
    }
}

impl StateRead for PastState<'_> {
    fn get(&self, key: &[u8]) -> Option<Vec<u8>> {
        // The first byte of a key is its table. Read ahead, but not beyond the end of that table.
        let table = key.get(..1).and_then(after);
        self.ensure_fetched(key, &table, READ_AHEAD)?;
        self.cache.borrow().entries.get(key).cloned()
    }

    fn scan_from(&self, prefix: &[u8], from: &[u8]) -> Box<dyn Iterator<Item = (Vec<u8>, Vec<u8>)> + '_> {
        let mut from = from.to_vec();
        let to = after(prefix);
        Box::new(std::iter::from_fn(move || {
            let (key, value) = self.first(&from, &to)?;
            // Appending a zero byte gives the smallest key after this one.
            from.clone_from(&key);
            from.push(0);
            Some((key, value))
        }))
    }
}

/// The smallest key that is greater than every key with this prefix; `None` if there is no such key.
fn after(prefix: &[u8]) -> Option<Vec<u8>> {
    let last = prefix.iter().rposition(|&byte| byte != u8::MAX)?;
    let mut end = prefix[..=last].to_vec();
    end[last] += 1;
    Some(end)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_end_of_a_prefix_is_the_next_one() {
        assert_eq!(after(&[3, 7]), Some(vec![3, 8]));
        assert_eq!(after(&[3, 255]), Some(vec![4]));
        assert_eq!(after(&[255, 255]), None);
        assert_eq!(after(&[]), None);
    }

    #[test]
    fn known_ranges_end_where_the_next_page_begins() {
        let mut cache = Cache::default();
        cache.ranges.insert(vec![1], Some(vec![1, 9]));
        cache.ranges.insert(vec![2], None);
        assert_eq!(cache.end_of(&[1, 5]), Some(Some(vec![1, 9])));
        assert_eq!(cache.end_of(&[1, 9]), None);
        assert_eq!(cache.end_of(&[200]), Some(None));
        assert_eq!(cache.end_of(&[0]), None);
    }
}
