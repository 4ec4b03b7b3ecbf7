//! The blocks that outlive the empty ones, and how a search steps over the gaps between them.
//!
//! A block is *empty* if it has no transaction, and only [`ROUTINE_EVENTS`].

use super::{
    Results, View,
    columns::{Column, encode, logs_key},
    versions::height_in,
};
use crate::Error;
use borsh::{BorshDeserialize, BorshSerialize};
use taonet_chain::{Event, event::EventKind};

/// The events with which the chain settles root dividends by itself. Nearly every block may have one.
pub const ROUTINE_EVENTS: [u8; 2] = [EventKind::RootClaimed.number(), EventKind::BasketDeposited.number()];

/// The number of an event's kind, which is the first byte of its encoding.
pub(crate) fn number_of(event: &Event) -> u8 {
    encode(event)[0]
}

/// A value of the column `old-blocks`: what the columns `blocks` and `results` had.
#[derive(BorshSerialize, BorshDeserialize)]
pub(super) struct OldBlock {
    pub(super) committed: Vec<u8>,
    pub(super) results: Vec<u8>,
}

impl Results {
    pub(super) fn is_of_empty_block(&self) -> bool {
        self.receipts.is_empty() && self.events.iter().all(|event| ROUTINE_EVENTS.contains(&number_of(event)))
    }
}

impl View<'_> {
    /// Goes back from `height`, past the blocks that were deleted because they were empty.
    pub(crate) fn skip_empty_back(&self, height: u64) -> Result<u64, Error> {
        let Some(thinned) = self.kept()?.thinned_around(height) else { return Ok(height) };

        let mut blocks = self.raw_iterator(Column::OldBlocks)?;
        blocks.seek_for_prev(height.to_be_bytes());
        blocks.status().map_err(|error| self.database().failed(&error))?;

        Ok(blocks.key().map_or(0, height_in).max(thinned.start.saturating_sub(1)))
    }

    /// Goes on from `height`, past the blocks that are known to have no contract logs. The result may lie after the
    /// last block.
    pub(crate) fn skip_to_logs(&self, height: u64) -> Result<u64, Error> {
        let kept = self.kept()?;
        if height >= kept.logs_from.max(kept.old_blocks_from) {
            let next = self.key_from(Column::Index, &logs_key(height))?;
            return Ok(next
                .filter(|key| *key == logs_key(height_in(key)))
                .map_or(u64::MAX, |key| height_in(&key)));
        }

        let Some(thinned) = kept.thinned_around(height) else { return Ok(height) };
        let next = self.key_from(Column::OldBlocks, &height.to_be_bytes())?;
        Ok(next.map_or(thinned.end, |key| height_in(&key).min(thinned.end)))
    }

    /// The height from which the node has all blocks that are not empty.
    pub(crate) fn complete_from(&self) -> Result<u64, Error> {
        Ok(self.kept()?.old_blocks_from)
    }

    /// Whether the block at this height is so old that it is only kept if it is not empty.
    pub(crate) fn may_be_deleted(&self, height: u64) -> Result<bool, Error> {
        Ok(height < self.kept()?.blocks_from)
    }

    fn key_from(&self, column: Column, from: &[u8]) -> Result<Option<Vec<u8>>, Error> {
        let mut entries = self.raw_iterator(column)?;
        entries.seek(from);
        entries.status().map_err(|error| self.database().failed(&error))?;
        Ok(entries.key().map(<[u8]>::to_vec))
    }
}
