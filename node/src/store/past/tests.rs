//! Compares what a database says about its past with a replay from the genesis.

use crate::{
    Error,
    store::{
        BLOCKS_PER_UNDO, CheckpointInfo, Checkpoints, History, PastCache, Revert, RocksStore, Saved, View,
        columns::{Column, FORMAT_4, meta},
        prune::ByteLimits,
        tests::{Fixture, chunks, copy, take_snapshot, wal},
    },
};
use std::{collections::BTreeMap, fs};
use taonet_chain::{
    AuthoritySetChange, Certificate, CommittedBlock, Event, Outcome,
    contracts::Address,
    memory::MemoryChain,
    state::{MemoryState, StateRead, tree::Tree},
};
use taonet_consensus::{SnapshotManifest, Store};

/// The first byte of the keys that the tests add to the state. No table has it.
const TABLE: u8 = 250;
const AMPLE: ByteLimits = ByteLimits { old_blocks: u64::MAX, epochs: u64::MAX };

/// A xorshift generator.
struct Random(u64);

impl Random {
    fn below(&mut self, end: u64) -> u64 {
        self.0 ^= self.0 << 13;
        self.0 ^= self.0 >> 7;
        self.0 ^= self.0 << 17;
        (self.0 >> 8) % end
    }

    /// Keys begin with each other, and consist of the bytes that escaping uses.
    fn key(&mut self) -> Vec<u8> {
        let length = self.below(4);
        [TABLE].into_iter().chain((0..length).map(|_| [0, 1, 0xff][self.below(3) as usize])).collect()
    }
}

/// All blocks since the genesis, and what the database must have of them.
#[derive(Clone, Default)]
struct Model {
    blocks: Vec<(CommittedBlock, Outcome)>,
    /// The block of the last snapshot that was installed.
    synced_at: u64,
}

impl Model {
    fn has_epoch(&self, height: u64) -> bool {
        let block = height.checked_sub(1).and_then(|index| self.blocks.get(index as usize));
        block.is_some_and(|(_, outcome)| {
            outcome.events.iter().any(|event| matches!(event, Event::EpochRan { .. }))
        })
    }
}

struct World {
    store: Option<RocksStore>,
    fixture: Fixture,
    genesis: MemoryState,
    model: Model,
    random: Random,
    limits: ByteLimits,
    checkpoints: BTreeMap<u64, (CheckpointInfo, MemoryChain, Model)>,
}

impl World {
    fn new(seed: u64, history: History, limits: ByteLimits) -> World {
        let fixture = Fixture::new();
        let mut world = World {
            store: None,
            genesis: fixture.chain.state.clone(),
            fixture,
            model: Model::default(),
            random: Random((seed + 1).wrapping_mul(0x9e37_79b9_7f4a_7c15)),
            limits,
            checkpoints: BTreeMap::new(),
        };
        world.restart(history);
        world
    }

    fn store(&mut self) -> &mut RocksStore {
        self.store.as_mut().expect("it is open")
    }

    fn restart(&mut self, history: History) {
        self.store = None;
        let mut store = self.fixture.open_with(history).expect("a store");
        store.limits = self.limits;
        store.group_size = 1 + self.random.below(2) * 40;
        self.store = Some(store);
    }

    fn grow(&mut self, blocks: u64) {
        for _ in 0..blocks {
            let transactions = Vec::from_iter((self.random.below(5) == 0).then(|| self.fixture.transfer()));
            let chain = &mut self.fixture.chain;
            let (block, mut outcome) = chain.build(chain.draft(transactions));
            let height = block.header.height;

            for _ in 0..self.random.below(4) {
                let value =
                    (self.random.below(3) > 0).then(|| vec![height as u8; self.random.below(5) as usize]);
                outcome.changes.insert(self.random.key(), value);
            }
            if !block.transactions.is_empty() && self.random.below(2) == 0 {
                outcome.events.push(Event::ContractLog {
                    address: Address([1; 20]),
                    topics: Vec::new(),
                    data: Vec::new(),
                });
            }

            // Blocks with the same id must have the same outcome.
            let mut block = block;
            block.header.timestamp_ms += self.random.below(1 << 20);

            chain.commit(&block, &outcome);
            let certificate = Certificate { height, round: 0, value: block.id(), signatures: Vec::new() };
            let committed = CommittedBlock { block, certificate };
            self.store().commit(&committed, &outcome, &[]);
            self.model.blocks.push((committed, outcome));
        }
        self.store().flush();
    }

    fn checkpoint(&mut self, number: u64) {
        let info = CheckpointInfo {
            name: number.to_string(),
            head: self.store().head(),
            clock_ms: 0,
            transactions: Vec::new(),
        };
        let checkpoints = Checkpoints::of(self.fixture.dir.path());
        self.store().reader().read(|view| checkpoints.make(view, &info)).expect("a checkpoint");
        self.checkpoints.insert(number, (info, self.fixture.chain.clone(), self.model.clone()));
    }

    fn revert(&mut self, number: u64) {
        let Some((info, chain, model)) = self.checkpoints.get(&number).cloned() else { return };
        let checkpoint = Checkpoints::of(self.fixture.dir.path()).open(info).expect("it opens");
        let difference = self.store().difference(&Revert { checkpoint, branch: 1, offset_ms: 0 });
        self.store().revert(difference.expect("a difference"));
        self.fixture.chain = chain;
        self.model = model;
    }

    fn sync_from_snapshot(&mut self) {
        let Some((last, _)) = self.model.blocks.last() else { return };
        let chain = &self.fixture.chain;
        let change =
            AuthoritySetChange { certified: last.into(), authorities: chain.head.authorities.clone() };
        let manifest = SnapshotManifest { change, chunks: Tree::of(&chain.state).chunks() };

        let store = self.store();
        take_snapshot(store, &manifest, &BTreeMap::new());
        let chunks = chunks(store, &manifest);
        store.begin_snapshot(&manifest);
        for chunk in &chunks {
            store.put_chunk(chunk);
        }
        store.install(&[manifest.change], &[]);
        self.model.synced_at = self.model.blocks.len() as u64;
    }

    fn save_and_load(&mut self) {
        let history = self.store().history;
        let dir = self.store().dir().to_owned();
        self.store = None;

        let saved = Saved::of_database(&dir).expect("saved");
        fs::remove_dir_all(&dir).expect("removed");
        saved.restore(&dir).expect("restored");
        self.restart(history);
    }

    fn compact(&mut self) {
        self.store().finish_pruning().expect("pruned");
        let database = &self.store().database;
        for column in Column::all().filter(|column| column.is_index() || column.has_shards()) {
            database.db.compact_range_cf(
                database.column(column).expect("a column"),
                None::<&[u8]>,
                None::<&[u8]>,
            );
        }
    }

    fn read<T>(&mut self, read: impl FnOnce(&mut World, &View<'_>) -> Result<T, Error>) -> T {
        self.store().reader().read(|view| read(self, view)).expect("readable")
    }

    /// Checks which states can be read, and the contents of about `samples` of them. Returns how many can be read.
    fn check_states(&mut self, view: &View<'_>, samples: u64) -> Result<u64, Error> {
        let last = view.head()?.height;
        let first = self.model.synced_at.max(view.kept()?.epochs_from - 1);
        assert!(view.state_at(last + 1)?.is_none());

        let mut replayed = self.genesis.clone();
        let mut readable = 0;
        let cache = PastCache::default();
        for height in 0..=last {
            if height > 0 {
                replayed.apply(&self.model.blocks[height as usize - 1].1.changes);
            }

            let is_promised =
                last - height <= 1 || self.model.has_epoch(height) || self.model.has_epoch(height + 1);
            let Some(state) = view.state_at(height)? else {
                assert!(height < first || !is_promised, "state {height} of {last} is missing");
                continue;
            };
            readable += 1;

            let key = self.random.key();
            assert_eq!(state.get(&key), replayed.get(&key), "{key:?} at {height} of {last}");
            assert!(cache.over(&state).scan(&key).eq(replayed.scan(&key)), "{key:?} at {height} of {last}");
            if self.random.below(last + 1) < samples {
                assert!(state.scan(&[]).eq(replayed.scan(&[])), "state {height} of {last}");
                assert!(state.scan(&key).eq(replayed.scan(&key)));
                assert!(state.scan_from(&[TABLE], &key).eq(replayed.scan_from(&[TABLE], &key)));
            }
        }
        Ok(readable)
    }

    /// Checks the blocks, their indexes and the searches. Returns how many blocks are stored.
    fn check_blocks(&self, view: &View<'_>) -> Result<u64, Error> {
        let mut stored = 0;
        let mut previous = view.complete_from()? - 1;
        let mut next_logs = view.skip_to_logs(previous + 1)?;

        for (height, (committed, outcome)) in (1..).zip(&self.model.blocks) {
            let found = view.block(height)?;
            let place = found.as_ref().map(|_| height);
            if height != self.model.synced_at {
                assert_eq!(view.height_of(&committed.block.id())?, place);
            }
            for receipt in &outcome.receipts {
                assert_eq!(view.location_of(&receipt.transaction)?.map(|at| at.height), place);
            }

            if let Some(found) = found {
                assert_eq!(found, *committed);
                assert_eq!(view.results(height)?.expect("results").events, outcome.events);
                stored += 1;
                previous = previous.max(height);
            }
            if height < view.complete_from()? {
                continue;
            }

            assert!(
                place.is_some() || outcome.receipts.is_empty() && !self.model.has_epoch(height),
                "block {height}"
            );
            assert_eq!(view.skip_empty_back(height)?, previous);
            if height == next_logs {
                next_logs = view.skip_to_logs(height + 1)?;
            } else {
                assert!(!outcome.events.iter().any(|event| matches!(event, Event::ContractLog { .. })));
            }
        }
        Ok(stored)
    }
}

#[test]
#[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
fn exhaustive_the_past_equals_a_replay_across_reverts_pruning_snapshots_and_restarts() {
    let histories = [History::Blocks(1), History::Blocks(3), History::Blocks(40), History::Archive];

    for seed in 0..8 {
        println!("seed {seed}");
        let is_tight = seed >= 5;
        let limits = if is_tight { ByteLimits { old_blocks: 8_000, epochs: 30_000 } } else { AMPLE };
        let mut world = World::new(seed, histories[seed as usize % 4], limits);

        for _ in 0..40 {
            let number = world.random.below(60);
            match world.random.below(20) {
                0..8 => world.grow(number),
                8..11 => world.checkpoint(number % 2),
                11..14 => world.revert(number % 2),
                14..16 => world.restart(histories[number as usize % 4]),
                16..18 => world.compact(),
                18 => world.save_and_load(),
                _ => world.sync_from_snapshot(),
            }

            world.read(|world, view| {
                let begins = [view.complete_from()?, view.kept()?.epochs_from];
                assert!(is_tight || begins == [world.model.synced_at + 1; 2], "{begins:?}");
                world.check_blocks(view).and(world.check_states(view, 5))
            });
        }
    }
}

#[test]
fn only_an_archive_keeps_all_and_the_rest_is_limited_by_bytes() {
    let count = |history, limits| {
        let mut world = World::new(0, history, limits);
        world.grow(600);
        world.compact();

        let database = &world.store().database;
        let bytes = |column| -> usize {
            let entries = database.range(column, vec![0]..vec![2]).expect("a column");
            entries.map(|entry| entry.expect("readable").1.len()).sum()
        };
        assert!(bytes(Column::OldBlocks) as u64 <= limits.old_blocks);
        assert!(bytes(Column::EpochStates) as u64 <= limits.epochs);

        world.read(|world, view| Ok((world.check_states(view, 5)?, world.check_blocks(view)?)))
    };

    assert_eq!(count(History::Archive, AMPLE), (601, 600));
    assert_eq!(
        count(History::Blocks(30), ByteLimits { old_blocks: 0, epochs: 0 }),
        (31, 30 * BLOCKS_PER_UNDO)
    );

    let (states, blocks) = count(History::Blocks(30), AMPLE);
    let (fewer_states, fewer_blocks) =
        count(History::Blocks(30), ByteLimits { old_blocks: 9_000, epochs: 30_000 });
    assert!(states < 300 && (32..states).contains(&fewer_states), "{states}, {fewer_states}");
    assert!(blocks < 450 && (361..blocks).contains(&fewer_blocks), "{blocks}, {fewer_blocks}");
}

#[test]
fn a_slow_read_keeps_the_states_that_expire_meanwhile() {
    let mut world = World::new(1, History::Blocks(10), ByteLimits { old_blocks: 0, epochs: 20_000 });
    world.grow(50);

    world.read(|world, view| {
        world.grow(200);
        world.compact();
        world.check_states(view, 50)
    });
}

#[test]
fn a_migration_from_format_4_continues_wherever_it_was_cut_off() {
    let mut world = World::new(2, History::Archive, AMPLE);
    world.grow(2_500);
    let dir = world.store().dir().to_owned();

    let database = &world.store().database;
    database.put(Column::Meta, meta::FORMAT, &FORMAT_4).expect("written");
    for key in [meta::KEPT, meta::INDEXED] {
        database.db.delete_cf(database.column(Column::Meta).expect("a column"), key).expect("deleted");
    }
    world.store = None;
    let mut old = rocksdb::DB::open_cf(&rocksdb::Options::default(), &dir, Column::all().map(Column::name))
        .expect("it opens");
    for column in Column::all().filter(|column| !column.is_in_format_4()) {
        old.drop_cf(column.name()).expect("dropped");
    }
    drop(old);

    // All that the migration writes is in RocksDB's log, so a shorter log is what an earlier kill leaves.
    world.restart(History::Archive);
    world.store = None;
    let migrated = tempfile::tempdir().expect("a folder");
    copy(&dir, migrated.path());
    let length = wal(&dir).metadata().expect("a log").len();

    for written in [0, 50, length / 3, length * 2 / 3, length - 1] {
        fs::remove_dir_all(&dir).and_then(|()| fs::create_dir(&dir)).expect("emptied");
        copy(migrated.path(), &dir);
        wal(&dir).set_len(written).expect("cut");

        world.restart(History::Archive);
        assert_eq!(world.read(|world, view| world.check_states(view, 5)), 2_501);
        world.store = None;
    }
}
