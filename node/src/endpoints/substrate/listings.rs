//! Reads ahead for clients that list a storage map page by page.
//!
//! Keys are listed in the order of their hashes, so finding any page means hashing the whole map. Doing that for each
//! page would take quadratic time. A block's state never changes, so a listing cannot become wrong.

use crate::endpoints::json_rpc::Answer;
use std::{collections::VecDeque, sync::Mutex};
use taonet_chain::Hash;
use taonet_support::locked;

/// The maximum number of keys that are read ahead. They take about 10 MB.
const MAX_AHEAD: usize = 65_536;
/// The maximum number of listings in memory. The oldest makes room for a new one.
const MAX_LISTINGS: usize = 4;

type Keys = Vec<Vec<u8>>;

/// A request for the first `count` keys that begin with `prefix` and are above `after`.
pub(super) struct Page<'a> {
    pub(super) block: Hash,
    pub(super) prefix: &'a [u8],
    pub(super) after: &'a [u8],
    pub(super) count: usize,
}

struct Listing {
    block: Hash,
    prefix: Vec<u8>,
    after: Vec<u8>,
    keys: Keys,
}

impl Listing {
    /// The page, if all of it was read ahead.
    fn page(&self, page: &Page<'_>) -> Option<Keys> {
        if self.block != page.block || self.prefix != page.prefix || *self.after > *page.after {
            return None;
        }

        let rest = &self.keys[self.keys.partition_point(|key| **key <= *page.after)..];
        let reaches_end = self.keys.len() < MAX_AHEAD;
        rest.get(..page.count).or(reaches_end.then_some(rest)).map(<[_]>::to_vec)
    }
}

#[derive(Default)]
pub(super) struct Listings(Mutex<VecDeque<Listing>>);

impl Listings {
    /// Returns a page. `list` must return a given number of keys, from the start of the page.
    pub(super) fn page(&self, page: &Page<'_>, list: impl FnOnce(usize) -> Answer<Keys>) -> Answer<Keys> {
        if let Some(keys) = locked(&self.0).iter().find_map(|listing| listing.page(page)) {
            return Ok(keys);
        }

        let keys = list(MAX_AHEAD)?;
        let first = keys.iter().take(page.count).cloned().collect();

        let mut listings = locked(&self.0);
        listings.push_front(Listing {
            block: page.block,
            prefix: page.prefix.into(),
            after: page.after.into(),
            keys,
        });
        listings.truncate(MAX_LISTINGS);
        Ok(first)
    }

    /// Forgets all listings. One may be incomplete after a read of the database has failed.
    pub(super) fn clear(&self) {
        locked(&self.0).clear();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_map_is_listed_once_for_many_pages_and_again_for_another_block() {
        let listings = Listings::default();

        for (block, size, expected) in [(1, 1_050, 1), (2, 999, 1), (3, 70_000u32, 2)] {
            let all = Keys::from_iter((0..size).map(|number| number.to_be_bytes().into()));
            let mut found = vec![all[0].clone()];
            let mut listed = 0;

            loop {
                let page = Page {
                    block: Hash([block; 32]),
                    prefix: &[],
                    after: &found[found.len() - 1],
                    count: 100,
                };
                let keys = listings.page(&page, |limit| {
                    listed += 1;
                    Ok(all[found.len()..].iter().take(limit).cloned().collect())
                });
                match keys {
                    Ok(keys) if !keys.is_empty() => found.extend(keys),
                    _ => break,
                }
            }

            assert!(found == all);
            assert_eq!(listed, expected);
        }
    }
}
