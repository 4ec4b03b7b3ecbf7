//! The chains that a node has dropped in order to follow a revert or a new chain. Each may be the only copy.
//!
//! Rules:
//! 1. Each is a whole database beside the node's own: `db.outdated`, `db.outdated-2`, and so on. The newest has the
//!    highest number, and none is ever renamed.
//! 2. A chain without blocks is not kept.
//! 3. The newest chain stays, and so do the [`OLDER_CHAINS`] longest of the others. So any number of short chains
//!    cannot push out a long one. A database that cannot be read is neither counted nor deleted.
//! 4. A database is written and deleted under another name, so a crash never leaves half of one under these names.
//!
//! There are two ways in. A running node that follows its peers to another branch calls `keep_as_old_chain`, which
//! copies the open database (`driver/revert.rs`). A node that starts afresh with a new network calls `move_database`
//! while it is stopped, which renames the database (`operations/follower.rs`). Both end in `OldChains::add`.

use super::{
    RocksStore, Saved,
    checkpoint::{copy_with_log, sync},
    columns::{Column, meta},
    open::remove,
    with_suffix,
};
use crate::Error;
use std::{
    cmp::Reverse,
    fs, io,
    path::{Path, PathBuf},
};
use taonet_chain::Genesis;

/// How many chains stay besides the newest.
const OLDER_CHAINS: usize = 4;

const SUFFIX: &str = ".outdated";

/// The dropped chains of one node.
pub(crate) struct OldChains {
    /// The node's own database.
    database: PathBuf,
}

impl OldChains {
    pub(crate) fn beside(database: &Path) -> OldChains {
        OldChains { database: database.into() }
    }

    /// Takes away the database of a stopped node, and keeps it if it has blocks.
    pub(crate) fn move_database(&self, genesis: &Genesis) -> Result<(), Error> {
        if Saved::height_of(&self.database) == Some(genesis.height) {
            return self.delete(&self.database);
        }
        self.add(&self.database)
    }

    /// Makes `chain` the newest of the kept chains.
    fn add(&self, chain: &Path) -> Result<(), Error> {
        let failed = |error| Error::storage(chain, format!("failed to move it aside: {error}"));
        let older = self.numbers().map_err(failed)?;
        let newest = older.iter().max().map_or(1, |number| number.saturating_add(1));
        let kept = self.path(newest);

        fs::rename(chain, &kept).map_err(failed)?;
        sync(self.folder()).map_err(failed)?;
        tracing::warn!("this node's previous chain is kept in {}", kept.display());

        // The chain is safe by now, so a failure to free space must not stop the node.
        if let Err(error) = self.delete_surplus(&older) {
            tracing::warn!("failed to delete an older chain: {error}");
        }
        Ok(())
    }

    /// Deletes the shortest of these chains until [`OLDER_CHAINS`] are left. Among equals, the oldest goes first.
    fn delete_surplus(&self, numbers: &[u32]) -> Result<(), Error> {
        if numbers.len() <= OLDER_CHAINS {
            return Ok(());
        }

        let with_height = |number: &u32| Some((Saved::height_of(&self.path(*number))?, *number));
        let mut chains: Vec<(u64, u32)> = numbers.iter().filter_map(with_height).collect();
        chains.sort_by_key(|chain| Reverse(*chain));

        for (height, number) in chains.into_iter().skip(OLDER_CHAINS) {
            let chain = self.path(number);
            self.delete(&chain)?;
            tracing::warn!(
                "deleted {}, which ended at block {height}: only the newest chain and the {OLDER_CHAINS} longest \
                 older chains are kept",
                chain.display()
            );
        }
        Ok(())
    }

    fn delete(&self, chain: &Path) -> Result<(), Error> {
        let scratch = self.empty_scratch()?;
        fs::rename(chain, &scratch).map_err(|error| Error::storage(chain, error))?;
        remove(&scratch)
    }

    /// The temporary name under which a database is written or deleted. Removes what a crash has left there.
    fn empty_scratch(&self) -> Result<PathBuf, Error> {
        let scratch = with_suffix(&self.database, ".unfinished");
        remove(&scratch)?;
        // RocksDB writes a copy under this name first.
        remove(&with_suffix(&scratch, ".tmp"))?;
        Ok(scratch)
    }

    fn folder(&self) -> &Path {
        self.database.parent().filter(|folder| !folder.as_os_str().is_empty()).unwrap_or(Path::new("."))
    }

    fn path(&self, number: u32) -> PathBuf {
        if number == 1 {
            with_suffix(&self.database, SUFFIX)
        } else {
            with_suffix(&self.database, &format!("{SUFFIX}-{number}"))
        }
    }

    /// The numbers of the chains that are kept now.
    fn numbers(&self) -> io::Result<Vec<u32>> {
        let mut numbers = Vec::new();
        for entry in fs::read_dir(self.folder())? {
            let name = entry?.file_name();
            // The first chain has no number in its name. The comparison below rejects all unrelated files.
            let written = name.to_str().and_then(|name| name.rsplit_once('-')?.1.parse().ok());
            let number = written.unwrap_or(1);
            if self.path(number).file_name() == Some(&name) {
                numbers.push(number);
            }
        }
        Ok(numbers)
    }
}

impl RocksStore {
    /// Keeps a copy of the chain, if it has blocks. Immutable files are hard-linked, so this is quick at any size.
    pub(crate) fn keep_as_old_chain(&self, genesis: &Genesis) -> Result<(), Error> {
        if self.head.height == genesis.height {
            return Ok(());
        }

        // RocksDB leaves an empty log out of the copy, and a node refuses a database without a log.
        let database = self.flushed();
        database.put(Column::Meta, meta::BRANCH, &self.branch()?)?;
        database.fsync_wal()?;

        let chains = OldChains::beside(&database.dir);
        let copy = chains.empty_scratch()?;
        copy_with_log(database, &copy)?;
        chains.add(&copy)
    }
}
