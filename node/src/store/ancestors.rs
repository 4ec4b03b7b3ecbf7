//! The checkpoints from which an open database has grown, by nothing but commits and pruning.
//!
//! It is not enough that a database has a checkpoint's last block. The same blocks give other entries if they are
//! written in other batches. So the list is kept in memory, and is empty after a restart.

use std::sync::{Mutex, MutexGuard, PoisonError};
use taonet_chain::BlockId;

/// A checkpoint's name and its last block.
#[derive(Clone, PartialEq, Eq)]
pub(super) struct CheckpointId {
    pub(super) name: String,
    pub(super) block: BlockId,
}

/// The oldest checkpoint comes first.
#[derive(Default)]
pub(super) struct Ancestors(Mutex<Vec<CheckpointId>>);

impl Ancestors {
    pub(super) fn contains(&self, checkpoint: &CheckpointId) -> bool {
        self.list().contains(checkpoint)
    }

    /// Adds a new checkpoint, in place of any with the same name.
    pub(super) fn add(&self, checkpoint: CheckpointId) {
        let mut list = self.list();
        list.retain(|other| other.name != checkpoint.name);
        list.push(checkpoint);
    }

    /// Notes that the database now equals this checkpoint.
    pub(super) fn revert_to(&self, checkpoint: CheckpointId) {
        let mut list = self.list();
        let older = list.iter().position(|other| *other == checkpoint).unwrap_or(0);
        list.truncate(older);
        list.push(checkpoint);
    }

    pub(super) fn clear(&self) {
        self.list().clear();
    }

    fn list(&self) -> MutexGuard<'_, Vec<CheckpointId>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
