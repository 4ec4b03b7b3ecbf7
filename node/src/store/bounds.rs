//! Tells commands how far a database's history reaches, so that they can choose among nodes.

use super::{
    View,
    columns::{Column, meta},
    kept::Kept,
    lock::Lock,
    open::{open_to_read, require_log},
};
use crate::Error;
use std::{iter, path::Path};
use taonet_api::client::history::Bounds;
use taonet_chain::Head;

impl View<'_> {
    pub(crate) fn bounds(&self, branch: u32) -> Result<Bounds, Error> {
        Ok(bounds(self.kept()?, branch, self.head()?.height))
    }
}

/// The bounds of the database in `dir`; `None` if it cannot be read, or if its format has no record of them.
pub fn bounds_of(dir: &Path) -> Option<Bounds> {
    require_log(dir).ok()?;
    let database = open_to_read(dir, iter::once(Column::Meta), Lock::for_reader(dir).ok()?).ok()?;
    let head = database.get::<Head>(Column::Meta, meta::HEAD).ok()??;
    let branch = database.get(Column::Meta, meta::BRANCH).ok()?.unwrap_or(0);
    Some(bounds(&database.kept().ok()?, branch, head.height))
}

fn bounds(kept: &Kept, branch: u32, height: u64) -> Bounds {
    Bounds {
        branch,
        height,
        blocks_from: kept.old_blocks_from,
        epochs_from: kept.epochs_from,
        is_thinned: kept.undo_from > kept.epochs_from,
    }
}
