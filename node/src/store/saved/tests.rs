//! Tests of state files, and of the copy of a database for a new node.

mod fuzz;

use super::*;
use crate::store::{
    History, RocksStore,
    tests::{Fixture, vote},
};
use std::os::unix::fs::MetadataExt;
use taonet_consensus::Store;

fn grown(history: History, blocks: u64) -> (Fixture, RocksStore) {
    let mut fixture = Fixture::new();
    let mut store = fixture.open_with(history).expect("a store");
    for _ in 0..blocks {
        fixture.commit(&mut store, &[]);
    }
    (fixture, store)
}

#[test]
fn a_chain_that_is_too_large_for_a_state_file_is_copied() {
    let (fixture, store) = grown(History::Archive, 0);
    let from = store.dir().to_owned();
    let to = fixture.dir.path().join("to");
    let value = vec![7_u8; 1 << 20];
    let last = MAX_STATE_FILE_BYTES >> 20;
    for height in 0..=last {
        store.database.put(Column::Undo, &height.to_be_bytes(), &value).expect("written");
    }
    drop(store);

    let error = Saved::of_database(&from).err().expect("too large");
    assert!(error.to_string().contains("take more than"), "{error}");

    assert_eq!(Saved::copy_database(&from, &to, false).expect("copied"), 0);
    let copied = open_source(&to).and_then(|copy| copy.get(Column::Undo, &last.to_be_bytes()));
    assert!(copied.expect("readable") == Some(value));
}

#[test]
fn a_copy_shares_the_tables_but_not_the_votes() {
    let (fixture, mut store) = grown(History::Archive, 3);
    let from = store.dir().to_owned();
    for round in 0..3 {
        store.append_to_wal(&vote(round));
    }
    store.database.db.flush_cf(store.database.column(Column::Blocks).expect("a column")).expect("flushed");
    drop(store);

    for (may_have_signed, log) in [(false, WalEntry::Joined), (true, WalEntry::Observing)] {
        let other = Fixture::new();
        let to = other.dir.path().join("db");
        assert_eq!(Saved::copy_database(&from, &to, may_have_signed).expect("copied"), 3);

        let mut files = fs::read_dir(&to).expect("a folder").flatten();
        assert!(files.any(|file| file.metadata().expect("a file").nlink() > 1));

        let copy = other.open_with(History::Archive).expect("a store");
        fixture.assert_same(&copy);
        assert_eq!(copy.read_wal(), [log]);
    }
    assert_eq!(fixture.open_with(History::Archive).expect("a store").read_wal().len(), 3);
}

#[test]
fn a_state_file_is_compressed_and_gives_back_every_entry() {
    let (fixture, store) = grown(History::Blocks(20), 60);
    let dir = store.dir().to_owned();
    // Amounts that grow steadily, and fill several parts.
    for height in 1..300_u64 {
        let amounts = Vec::from_iter((0..500).map(|step| (height * 500 + step) * 0x0123_4567_89ab));
        store.database.put(Column::EpochStates, &height.to_be_bytes(), &amounts).expect("written");
    }
    drop(store);

    let file = fixture.dir.path().join("state");
    let saved = Saved::of_database(&dir).expect("saved");
    let entries = saved.entries.clone();
    let size = saved.write(&file).expect("written");

    assert!(size < entries.len() / 8, "{size} of {}", entries.len());
    assert!(Saved::read(&file).expect("read").entries == entries);
}

#[test]
fn invalid_parts_are_refused_although_the_checksum_is_right() {
    let folder = tempfile::tempdir().expect("a folder");
    let file = folder.path().join("state");
    let zeros = |form: u8, mib: usize| {
        let mut part = vec![form];
        put(&mut part, &miniz_oxide::deflate::compress_to_vec(&vec![0; mib << 20], 1));
        part
    };

    let limit = (MAX_STATE_FILE_BYTES >> 20) as usize;
    for (parts, says) in [
        (zeros(0, limit + 2), "expands to more than"),
        (zeros(0, 1).repeat(limit + 1), "expands to more than"),
        (zeros(1, 1), "damaged"),
        (zeros(2, 1), "damaged"),
        (zeros(0, 1)[..20].to_vec(), "damaged"),
        (vec![0, 1, 0, 0, 0, 255], "damaged"),
    ] {
        let mut bytes = [MAGIC, &VERSION.to_le_bytes(), &[0; 4], &parts].concat();
        bytes.extend(Sha256::digest(&bytes));
        fs::write(&file, bytes).expect("written");

        let error = Saved::read(&file).err().expect("refused");
        assert!(error.to_string().contains(says), "{error}");
    }
}

#[test]
fn the_number_of_rows_in_a_part_is_limited() {
    let decoded = |rows| deltas::decode(&deltas::encode(&[], &vec![0; rows]));
    assert_eq!([131_072, 131_073].map(decoded), [Some(Vec::new()), None]);
}
