//! The heights of deleted blocks whose hashes clients have just learned.
//!
//! Before the SDKs read a block, they take the hash of its parent from its header, and ask for the parent's runtime.
//! The parent of an old epoch is usually deleted as empty. The store keeps its state, but no longer knows its hash.

use crate::store::View;
use std::{collections::VecDeque, sync::Mutex};
use taonet_api::ApiError;
use taonet_chain::Hash;
use taonet_support::locked;

/// How many parents are remembered.
const MAX_PARENTS: usize = 32_768;

#[derive(Default)]
pub(super) struct DeletedParents(Mutex<VecDeque<(Hash, u64)>>);

impl DeletedParents {
    /// Remembers the parent of the block at `height`, if it may have been deleted.
    pub(super) fn note(&self, view: &View<'_>, height: u64) -> Result<(), ApiError> {
        let Some(before) = height.checked_sub(1) else { return Ok(()) };
        if !view.may_be_deleted(before)? {
            return Ok(());
        }
        let Some(committed) = view.block(height)? else { return Ok(()) };

        let mut parents = locked(&self.0);
        parents.truncate(MAX_PARENTS - 1);
        parents.push_front((committed.block.header.to_substrate().parent, before));
        Ok(())
    }

    pub(super) fn height_of(&self, hash: Hash) -> Option<u64> {
        locked(&self.0).iter().find(|(parent, _)| *parent == hash).map(|(_, height)| *height)
    }
}
