//! Past states, proofs of the state, and the changes of authorities.
//!
//! Rules:
//! 1. Each block has an *undo record* with the old values of the keys that the block changed. A past state is computed
//!    by applying the undo records of all later blocks to the current state.
//! 2. A client such as `taonet explain` reads many pages of the same past state. So the merged undo records for a few
//!    past states are cached, and the cache is extended as the chain grows. Only development networks serve states that
//!    are more than [`MAX_BACK`] blocks old. Only one read at a time may merge more than [`MAX_BACK`] records.
//! 3. The number of entries and bytes in a page is limited, whatever the client requests.
//! 4. Each proof comes with a header and its certificate. Clients verify the certificate and the proof
//!    ([`taonet_chain::light`]).
//!
//! Read `History::changes` first; `state` and `prove` build on it. `Changes` maps a key to its old value, where `None`
//! means that the key did not exist. The cache is keyed by height alone, so the node calls `clear` whenever it moves to
//! another branch, while no read runs. Concurrent reads may have views with different last blocks, so `nearest` skips
//! entries that are ahead of the view.

use super::convert::encoded;
use crate::{
    api_error::ApiError,
    proto,
    store::{DEFAULT_HISTORY, RocksStore, View},
    system::connections::locked,
};
use std::sync::{Arc, Mutex};
use taonet_chain::{
    AuthoritySetChange, CertifiedHeader,
    ledger::params,
    state::{Changes, StateRead, tree::Tree},
};
use taonet_consensus::Replica;

/// The maximum age of a readable state, in blocks. It equals the number of undo records that a node keeps by default.
/// Merging more records would delay other reads.
const MAX_BACK: u64 = DEFAULT_HISTORY;
/// The number of past states in the cache. `taonet explain` reads the states before and after a block, so the cache is
/// large enough for two such clients at a time.
const MAX_KEPT: usize = 4;
/// The maximum number of entries in a page.
const MAX_ENTRIES: usize = 4_096;
/// A page ends as soon as its keys and values add up to this many bytes.
const MAX_BYTES: usize = 1 << 20;
/// The maximum number of authority changes in one answer. The answer stays below a megabyte, even with the largest
/// authority sets.
const MAX_CHANGES: usize = 32;

/// A state tree for Merkle proofs, and the certified header that contains its root. Cloning the tree is cheap, and
/// later blocks do not change the clone.
pub(super) struct CertifiedTree {
    header: CertifiedHeader,
    tree: Tree,
}

impl CertifiedTree {
    /// The tree after the last block; `None` if there is no block yet.
    pub(super) fn of(replica: &Replica<RocksStore>) -> Option<CertifiedTree> {
        Some(CertifiedTree { header: replica.certified_head()?, tree: replica.tree().clone() })
    }
}

/// The difference between the state after a block and the current one.
#[derive(Clone)]
struct PastState {
    /// The block after which this is the state.
    height: u64,
    /// The last block whose undo record is merged.
    merged: u64,
    /// The old value of each key that a later block has changed.
    changes: Arc<Changes>,
}

/// A cache of the most recently read past states.
#[derive(Default)]
pub(crate) struct History {
    /// The most recently read state is at the end.
    kept: Mutex<Vec<PastState>>,
    /// Held by the read that merges more than [`MAX_BACK`] undo records.
    long_merge: tokio::sync::Mutex<()>,
}

/// The state after a block: the current state with the differences applied.
pub(crate) struct StateAt<'v> {
    pub(super) height: u64,
    current: &'v dyn StateRead,
    changes: Arc<Changes>,
}

impl StateRead for StateAt<'_> {
    fn get(&self, key: &[u8]) -> Option<Vec<u8>> {
        self.changes.get(key).cloned().unwrap_or_else(|| self.current.get(key))
    }

    fn scan_from(&self, prefix: &[u8], from: &[u8]) -> Box<dyn Iterator<Item = (Vec<u8>, Vec<u8>)> + '_> {
        taonet_chain::state::scan_changed(self.current, &self.changes, prefix, from)
    }
}

impl History {
    /// Forgets all past states, because the node has begun another branch.
    pub(crate) fn clear(&self) {
        locked(&self.kept).clear();
    }

    /// The difference between the state after `height` and the state of `view`, whose last block is `last`.
    fn changes(&self, view: &View<'_>, height: u64, last: u64) -> Result<Arc<Changes>, ApiError> {
        // Start from a cached state if there is one, and otherwise with no record merged.
        let empty = PastState { height, merged: height, changes: Arc::default() };
        let mut past = self.nearest(height, last).unwrap_or(empty);

        let records = past.height.saturating_sub(height) + last.saturating_sub(past.merged);
        let _long_merge = if records > MAX_BACK {
            Some(self.long_merge.try_lock().map_err(|_| ApiError::busy("reads of old states"))?)
        } else {
            None
        };

        // Dropping the cached reference lets `make_mut` extend the changes without a copy.
        locked(&self.kept).retain(|other| other.height != height);
        let changes = Arc::make_mut(&mut past.changes);

        // If several blocks changed a key, the undo record of the oldest block has the value at `height`. So the blocks
        // before the cached range overwrite its values, and the blocks after it only add missing keys.
        for block in (height.saturating_add(1)..=past.height).rev() {
            changes.extend(view.undo(block)?.ok_or_else(|| not_kept(height))?);
        }
        for block in past.merged.saturating_add(1)..=last {
            for (key, value) in view.undo(block)?.ok_or_else(|| not_kept(height))? {
                changes.entry(key).or_insert(value);
            }
        }
        past.height = height;
        past.merged = last;

        // Cache the result, and evict the states that were read longest ago.
        let changes = Arc::clone(&past.changes);
        let mut kept = locked(&self.kept);
        kept.retain(|other| other.height != height);
        kept.push(past);
        let surplus = kept.len().saturating_sub(MAX_KEPT);
        kept.drain(..surplus);
        Ok(changes)
    }

    /// Returns the cached state at `height`, or else the nearest later cached state. Starting from that state takes
    /// fewer undo records than starting from the current state. This helps clients that step backwards epoch by epoch.
    fn nearest(&self, height: u64, last: u64) -> Option<PastState> {
        let is_usable = |past: &&PastState| past.height >= height && past.merged <= last;
        locked(&self.kept).iter().filter(is_usable).min_by_key(|past| past.height).cloned()
    }

    /// The state after the block at `height`.
    pub(crate) fn state<'v>(&self, view: &'v View<'_>, height: u64) -> Result<StateAt<'v>, ApiError> {
        let last = view.head()?.height;
        // A development network serves every state that the node still keeps.
        if height >= last || !params::settings(view).dev {
            require_kept(height, last)?;
        }

        let changes = if height == last { Arc::default() } else { self.changes(view, height, last)? };
        Ok(StateAt { height, current: view, changes })
    }

    /// One page of the state after a block.
    pub(super) fn page(
        &self,
        view: &View<'_>,
        request: &proto::ReadStateRequest,
    ) -> Result<proto::StatePage, ApiError> {
        let height = request.height;
        // Clients read raw states to execute the next block again.
        require_current_rules(view, height.saturating_add(1))?;
        let state = self.state(view, height)?;

        let limit = usize::try_from(request.limit).unwrap_or(MAX_ENTRIES).clamp(1, MAX_ENTRIES);
        let mut page = proto::StatePage { height, ..proto::StatePage::default() };
        let mut bytes = 0;
        for (key, value) in state.scan_from(&[], &request.from) {
            if !request.to.is_empty() && key >= request.to {
                break;
            }
            if page.entries.len() >= limit || bytes >= MAX_BYTES {
                page.next = key;
                break;
            }
            bytes += key.len() + value.len();
            page.entries.push(proto::StateEntry { key, value });
        }

        Ok(page)
    }

    /// A value of the state after a block, with its proof. `tree` is the state tree after the last block.
    pub(super) fn prove(
        &self,
        view: &View<'_>,
        tree: CertifiedTree,
        branch: u32,
        request: &proto::ProveStateRequest,
    ) -> Result<proto::ProvenValue, ApiError> {
        let CertifiedTree { mut header, mut tree } = tree;
        let certified = header.header.height;
        let height = request.height.unwrap_or(certified);
        require_kept(height, certified)?;
        require_current_rules(view, height)?;

        // The view may be a block ahead of the tree.
        let last = view.head()?.height;
        require_kept(height, last)?;
        let changes = self.changes(view, height, last)?;
        let value = changes.get(&request.key).cloned().unwrap_or_else(|| view.get(&request.key));

        // For an earlier block, roll the tree back, and take that block's header.
        if height < certified {
            tree.apply(tree.preview(&changes));
            header = (&view.block(height)?.ok_or_else(|| not_kept(height))?).into();
        }

        let proof = encoded(&tree.prove(&request.key));
        Ok(proto::ProvenValue { height, header: encoded(&header), value, proof, branch })
    }
}

pub(super) fn future_block(height: u64, last: u64) -> ApiError {
    let sentence = format!("block {height} does not exist yet; the last one is {last}");
    ApiError::not_found(sentence, "Ask again when the chain has reached it.")
}

fn not_kept(height: u64) -> ApiError {
    let sentence = format!("the state after block {height} is no longer kept");
    let remedy = "Ask for one of the last 1,000 blocks. To keep all states on a development network, start it with \
         `taonet up --archive`.";
    ApiError::not_found(sentence, remedy)
}

/// Checks that the block at `height` was not made before a migration of the database.
fn require_current_rules(view: &View<'_>, height: u64) -> Result<(), ApiError> {
    let Some(last) = view.migrated_at()?.filter(|last| height <= *last) else { return Ok(()) };
    let sentence =
        format!("an earlier version of taonet made block {height}, so it cannot be explained or proven");
    let remedy = format!("The network was migrated at block {last}. Choose a later block, or wait for one.");
    Err(ApiError::not_found(sentence, &remedy))
}

/// Checks that `height` is not above `last`, and at most [`MAX_BACK`] blocks below it.
fn require_kept(height: u64, last: u64) -> Result<(), ApiError> {
    match last.checked_sub(height) {
        None => Err(future_block(height, last)),
        Some(back) if back > MAX_BACK => Err(not_kept(height)),
        Some(_) => Ok(()),
    }
}

/// The changes of authorities from a height on. If the node still has the block at that height, the first entry
/// contains the header of that block. This holds even if the block changed no authorities.
pub(super) fn authority_set_changes(
    view: &View<'_>,
    request: &proto::ListAuthoritySetChangesRequest,
) -> Result<proto::AuthoritySetChanges, ApiError> {
    let from = request.from_height;
    // One entry more than the limit shows where the next page begins.
    let mut changes = view.authority_set_changes(from, MAX_CHANGES + 1)?;
    if changes.first().map(AuthoritySetChange::height) != Some(from)
        && let Some(block) = view.block(from)?
    {
        // The block made no change, so repeat the set that was in force.
        if let Some(previous) = view.last_authority_set_change(from)? {
            changes.insert(
                0,
                AuthoritySetChange { certified: (&block).into(), authorities: previous.authorities },
            );
        }
    }

    let next_height = changes.get(MAX_CHANGES).map_or(0, AuthoritySetChange::height);
    Ok(proto::AuthoritySetChanges {
        changes: changes.iter().take(MAX_CHANGES).map(encoded).collect(),
        next_height,
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::store::{self, RocksStore};
    use taonet_chain::{Certificate, CommittedBlock, DevOptions, Genesis, memory::MemoryChain};
    use taonet_consensus::Store;

    #[test]
    fn a_long_merge_excludes_only_other_long_ones() {
        let folder = tempfile::tempdir().expect("a folder");
        let genesis = Genesis::dev(DevOptions::default()).with_newest_revision();
        let store =
            RocksStore::open(&folder.path().join("db"), &genesis, store::History::Archive).expect("a store");
        let history = History::default();
        // The store has no undo records. So the error `not_kept` shows that a merge was allowed to start.
        let merge = |height, last| store.reader().read(|view| history.changes(view, height, last)).map(drop);
        let running = history.long_merge.try_lock().expect("the lock is free");
        assert_eq!(merge(0, MAX_BACK + 1).expect_err("refused").name, "Busy");
        assert_eq!(merge(0, MAX_BACK), Err(not_kept(0)));
        locked(&history.kept).push(PastState { height: 5, merged: 2 * MAX_BACK, changes: Arc::default() });
        assert_eq!(merge(5, 4 * MAX_BACK).expect_err("refused").name, "Busy");
        assert_eq!(merge(5, 2 * MAX_BACK), Ok(()), "the state is cached, so it needs no merge");
        drop(running);
        assert_eq!(merge(0, MAX_BACK + 1), Err(not_kept(0)));
    }

    #[test]
    fn an_extended_past_state_equals_one_computed_afresh() {
        let folder = tempfile::tempdir().expect("a folder");
        let genesis = Genesis::dev(DevOptions::default()).with_newest_revision();
        let mut store =
            RocksStore::open(&folder.path().join("db"), &genesis, store::History::Archive).expect("a store");
        let mut chain = MemoryChain::new(&genesis).expect("a chain");
        let history = History::default();
        let mut states = vec![chain.state.clone()];
        // Each pair is the last block and the height to read. The cached states grow forwards, backwards and both ways.
        for (last, height) in [(4, 3), (6, 3), (6, 1), (8, 0), (8, 2), (8, 2)] {
            while chain.head.height < last {
                let (block, mut outcome) = chain.build(chain.draft(Vec::new()));
                // Each block also adds a key that no other block changes.
                outcome.changes.insert(vec![250, states.len() as u8], Some(vec![1]));
                chain.commit(&block, &outcome);
                let height = block.header.height;
                let value = block.id();
                let certificate = Certificate { height, round: 0, value, signatures: Vec::new() };
                store.commit(&CommittedBlock { block, certificate }, &outcome, &[]);
                states.push(chain.state.clone());
            }
            for history in [&history, &History::default()] {
                let is_same = store.reader().read(|view| {
                    let past = history.state(view, height)?;
                    let entries: Vec<_> = past.scan(&[]).collect();
                    Ok::<_, ApiError>(states[height as usize].scan(&[]).eq(entries))
                });
                assert_eq!(is_same, Ok(true), "block {height} of {last}");
            }
        }
    }
}
