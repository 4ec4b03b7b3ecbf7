//! Starts a database as a copy of an empty one that has all columns.
//!
//! RocksDB 7.8 adds missing columns one by one. For each it syncs three times, and writes and parses the options of all
//! columns, which would take half of a node's startup time. So the files in `empty/` were made once with RocksDB 7.8,
//! the oldest version that a node may link. If the columns change, the test below makes new ones.

use std::{fs, io, path::Path};

/// The files that RocksDB needs to open the database. `CURRENT` names the other, so it comes last.
const FILES: [(&str, &[u8]); 2] = [
    ("MANIFEST-000005", include_bytes!("empty/MANIFEST-000005")),
    ("CURRENT", include_bytes!("empty/CURRENT")),
];

/// Copies the empty database into `dir`, unless there is a database.
pub(super) fn copy_to(dir: &Path) -> io::Result<()> {
    if dir.join("CURRENT").try_exists()? {
        return Ok(());
    }
    fs::create_dir_all(dir)?;

    // RocksDB would write this file itself, and sync twice for it. It replaces one that a power failure has emptied.
    let mut identity = [0; 16];
    getrandom::fill(&mut identity).map_err(io::Error::other)?;
    fs::write(dir.join("IDENTITY"), hex::encode(identity))?;

    FILES.into_iter().try_for_each(|(name, bytes)| fs::write(dir.join(name), bytes))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::store::columns::Column;
    use rocksdb::{DB, Options};

    #[test]
    fn the_copy_has_the_columns_of_a_database_that_rocksdb_creates() {
        let [copy, created] = [(); 2].map(|()| tempfile::tempdir().expect("a folder"));
        copy_to(copy.path()).expect("a copy");
        let mut options = Options::default();
        options.create_if_missing(true);
        options.create_missing_column_families(true);
        DB::open_cf(&options, &created, Column::all().map(Column::name)).expect("a database");
        let columns = |dir: &Path| DB::list_cf(&options, dir).expect("the columns");
        assert_eq!(
            columns(copy.path()),
            columns(created.path()),
            "run this test with RocksDB 7.8, and copy CURRENT and the manifest from {} to node/src/store/empty",
            created.keep().display()
        );
    }
}
