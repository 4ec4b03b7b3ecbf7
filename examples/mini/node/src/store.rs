//! What a node keeps on its disk: the decided blocks, and a log of the vote in progress.
//!
//! The state is not stored. It follows from the blocks, so a node computes it again when it starts.
//!
//! The database is RocksDB, which maps keys to values. Both are bytes, and here both are Borsh.

use crate::message::{Certificate, SignedProposal, SignedVote};
use anyhow::Result;
use borsh::{BorshDeserialize, BorshSerialize};
use rocksdb::{DB, Options, WriteBatch, WriteOptions};
use std::path::Path;
use taonet_mini_ledger::{Block, encode};
use taonet_tendermint::Step;

/// An entry of the log: something that happened during the vote. `voting.rs` explains why a node needs it.
#[derive(BorshSerialize, BorshDeserialize)]
pub enum Event {
    /// The node has waited long enough in this round and step.
    Timeout(u32, Step),
    /// It has received or made a proposal.
    Proposal(SignedProposal, Block),
    /// It has received or cast a vote.
    Vote(SignedVote),
}

/// The database of one node.
pub struct Store {
    db: DB,
    log_length: usize,
}

impl Store {
    /// Opens the database in `folder`, or creates it.
    pub fn open(folder: &Path) -> Result<Store> {
        let mut options = Options::default();
        options.create_if_missing(true);
        // RocksDB reserves this much on the disk at once. Its default of 64 MiB is for far busier databases.
        options.set_write_buffer_size(1024 * 1024);

        let mut store = Store { db: DB::open(&options, folder)?, log_length: 0 };
        store.log_length = store.log()?.len();
        Ok(store)
    }

    /// The block of this height, if it is decided.
    pub fn block(&self, height: u64) -> Result<Option<(Block, Certificate)>> {
        self.read(&("block", height))
    }

    /// The log, oldest event first.
    pub fn log(&self) -> Result<Vec<Event>> {
        let mut log = Vec::new();
        while let Some(event) = self.read(&("log", log.len()))? {
            log.push(event);
        }
        Ok(log)
    }

    /// Adds an event to the log.
    pub fn append(&mut self, event: &Event) -> Result<()> {
        let mut batch = WriteBatch::default();
        batch.put(encode(&("log", self.log_length)), encode(event));
        self.log_length += 1;
        self.write(batch)
    }

    /// Stores a decided block, and clears the log for the next vote. A batch is written whole or not at all, so no
    /// crash can come between the two.
    pub fn commit(&mut self, block: &Block, certificate: &Certificate) -> Result<()> {
        let mut batch = WriteBatch::default();
        batch.put(encode(&("block", block.header.height)), encode(&(block, certificate)));
        for index in 0..self.log_length {
            batch.delete(encode(&("log", index)));
        }
        self.log_length = 0;
        self.write(batch)
    }

    fn read<T: BorshDeserialize>(&self, key: &impl BorshSerialize) -> Result<Option<T>> {
        let Some(bytes) = self.db.get(encode(key))? else { return Ok(None) };
        Ok(Some(borsh::from_slice(&bytes)?))
    }

    /// Returns only when the disk has the data. Without `sync`, a power cut could lose it.
    fn write(&self, batch: WriteBatch) -> Result<()> {
        let mut options = WriteOptions::default();
        options.set_sync(true);
        Ok(self.db.write_opt(batch, &options)?)
    }
}
