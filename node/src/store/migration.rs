//! Decides whether a database of an earlier release may be migrated, and announces the migration.
//!
//! The earlier release refuses a migrated database. So every check comes first, and changes no file of the database.
//! Then `format2.rs` converts format 2 to format 4, `open.rs` adds the columns of format 5, and `undo.rs` fills them.

use super::{
    columns::{Column, FORMAT_4, require_space},
    damaged_log, format2,
    lock::Lock,
    open::{check_genesis, open_to_read, require_log, stored_format},
    progress::Progress,
};
use crate::Error;
use std::path::Path;
use taonet_chain::Genesis;

/// A migration that a database needs.
pub(crate) struct Migration {
    format: u32,
    /// The version that wrote the database, if that is recorded.
    writer: Option<String>,
}

impl Migration {
    /// The migration that the database in `dir` needs, if any. First repairs what a crash may have left, because
    /// that hides the format.
    pub(crate) fn of(dir: &Path) -> Result<Option<Migration>, Error> {
        format2::recover_exchange(dir)?;

        let mut stored = stored_format(dir);
        if stored.is_none() && dir.exists() {
            damaged_log::repair(dir)?;
            stored = stored_format(dir);
        }

        let found = stored.map(|(format, writer)| Migration { format, writer });
        Ok(found.filter(|found| [format2::FORMAT, FORMAT_4].contains(&found.format)))
    }

    /// Checks the database, and brings it to format 4. The disk must have `free_mib` left after the whole migration.
    pub(super) fn begin(self, dir: &Path, genesis: &Genesis, free_mib: u64) -> Result<(), Error> {
        if self.format == format2::FORMAT {
            self.check(dir, genesis, free_mib)?;
            return format2::migrate(dir, genesis);
        }

        let _lock = Lock::take(dir)?;
        self.check(dir, genesis, free_mib)?;

        let writer = self.writer.map(|version| format!("taonet {}", version.escape_debug()));
        Progress::begin(dir).announce_migration(writer.as_deref().unwrap_or("an earlier release"));
        Ok(())
    }

    fn check(&self, dir: &Path, genesis: &Genesis, free_mib: u64) -> Result<(), Error> {
        require_log(dir)?;
        let lock = Lock::for_reader(dir).map_err(|error| Error::storage(dir, error))?;
        let database = open_to_read(dir, Column::all(), lock)?;
        check_genesis(&database, &genesis.hash())?;

        let mut bytes = 0;
        for file in database.db.live_files().map_err(|error| database.failed(&error))? {
            // The size of the undo records serves as an estimate for that of their index.
            if file.column_family_name == Column::Undo.name() {
                bytes += file.size as u64;
            }
            // Format 2 is converted into a copy.
            if self.format == format2::FORMAT {
                bytes += file.size as u64;
            }
        }

        let mib = bytes.div_ceil(1 << 20);
        require_space(dir, free_mib.saturating_add(mib)).inspect_err(|_| {
            tracing::warn!(
                "the database is unchanged; migrating it requires an extra {mib} MiB of free disk space"
            );
        })
    }
}
