//! Tells commands what a stopped node will find in its database when it starts. Changes no file.

use super::{
    columns::{Column, meta},
    damaged_log::options_to_drop_damage,
    lock::Lock,
    open::{open_to_read, open_to_read_with, require_log},
    saved::head_of,
};
use crate::Error;
use std::{iter, path::Path, sync::Arc};
use taonet_chain::Head;

/// The end of the chain in a database.
pub struct StoredChain {
    /// The number of its branch.
    pub branch: u32,
    /// Its last block.
    pub head: Head,
    /// Whether the node must first drop the damaged end of RocksDB's log. Until then the database cannot be copied.
    pub has_damaged_log: bool,
}

impl StoredChain {
    /// Reads the database in `dir`.
    ///
    /// # Errors
    /// Fails if the database is missing, is in the middle of a revert, or has damage that its node does not repair.
    pub fn read(dir: &Path) -> Result<StoredChain, Error> {
        require_log(dir)?;
        let lock = Lock::for_reader(dir).map_err(|error| Error::storage(dir, error))?;
        let columns = || iter::once(Column::Meta);

        let (database, has_damaged_log) = match open_to_read(dir, columns(), Arc::clone(&lock)) {
            Err(Error::Corrupt { .. }) => {
                (open_to_read_with(dir, &options_to_drop_damage(), columns(), lock)?, true)
            }
            opened => (opened?, false),
        };

        let branch = database.get(Column::Meta, meta::BRANCH)?.unwrap_or(0);
        Ok(StoredChain { branch, head: head_of(&database)?, has_damaged_log })
    }
}
