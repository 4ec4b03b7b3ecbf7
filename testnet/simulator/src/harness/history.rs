//! The last blocks of a chain, with their results.
//!
//! Rule: the last [`KEPT`] blocks are kept. An earlier state is computed when it is needed, from the current one and
//! the values that later blocks have replaced.

use super::{HarnessError, View};
use crate::explain::{
    self, Record,
    epoch::{Epoch, epoch},
};
use std::{collections::BTreeMap, sync::Arc};
use taonet_chain::{
    Event, Hash, Network, Receipt,
    ledger::subnets,
    state::{Changes, Overlay, StateRead},
};

/// The number of blocks that are kept: as many as a node keeps by default.
const KEPT: usize = 1_000;

/// A call that was executed and succeeded.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Done {
    /// The height of the block that executed it.
    pub height: u64,
    /// Its receipt.
    pub receipt: Receipt,
    /// Its events.
    pub events: Vec<Event>,
}

/// A block, and the values before it of all entries that it changed.
#[derive(Debug)]
struct Past {
    record: Record,
    undo: Changes,
}

/// The last blocks by height. A copy shares them.
#[derive(Clone, Debug, Default)]
pub(super) struct History(BTreeMap<u64, Arc<Past>>);

impl History {
    pub(super) fn add(&mut self, record: Record, undo: Changes) {
        self.0.insert(record.block.header.height, Arc::new(Past { record, undo }));
        if self.0.len() > KEPT {
            self.0.pop_first();
        }
    }

    /// The block at a height with its receipts and events.
    pub(super) fn get(&self, height: u64) -> Option<&Record> {
        self.0.get(&height).map(|past| &past.record)
    }

    /// All events with the heights of their blocks, oldest first.
    pub(super) fn events(&self) -> impl Iterator<Item = (u64, &Event)> {
        self.0.iter().flat_map(|(height, past)| past.record.events.iter().map(|event| (*height, event)))
    }

    /// The result of a transaction that was executed by the block at `height`.
    pub(super) fn outcome(&self, who: &str, id: &Hash, height: u64) -> Result<Option<Done>, HarnessError> {
        let found = self.0.range(..=height).rev().find_map(|(height, past)| {
            let receipt = past.record.receipts.iter().find(|receipt| receipt.transaction == *id)?;
            Some((*height, *receipt, receipt.events(&past.record.events).to_vec()))
        });
        let Some((height, receipt, events)) = found else { return Ok(None) };
        match receipt.result {
            Ok(()) => Ok(Some(Done { height, receipt, events })),
            Err(error) => Err(HarnessError::Failed { who: who.to_owned(), height, error, receipt }),
        }
    }

    /// Explains the last epoch of a subnet before a view.
    pub(super) fn last_epoch(&self, view: &View<'_>, subnet: &str) -> Result<Epoch, HarnessError> {
        let netuid = view.netuid(subnet)?;
        let height = subnets::state_of(view.state, netuid).unwrap_or_default().clock.last_step_block;
        if height == 0 {
            return Err(HarnessError::NoEpochYet(subnet.to_owned()));
        }
        let forgotten = || HarnessError::Forgotten(height, KEPT);
        let record = self.get(height).ok_or_else(forgotten)?;
        let before = self.state_after(view, height - 1).ok_or_else(forgotten)?;
        let after = self.state_after(view, height).ok_or_else(forgotten)?;
        View { state: &after, height, ..*view }.epoch(subnet, record, &before)
    }

    /// The state after the block at `height`; `None` if a later block is no longer kept.
    fn state_after<'s>(&self, view: &View<'s>, height: u64) -> Option<Overlay<'s>> {
        let mut state = Overlay::new(view.state);
        for later in (height + 1..=view.height).rev() {
            for (key, value) in &self.0.get(&later)?.undo {
                match value {
                    Some(value) => state.put(key.clone(), value.clone()),
                    None => state.remove(key.clone()),
                }
            }
        }
        Some(state)
    }
}

impl View<'_> {
    /// Explains the epoch that a subnet ran in the block of this view, from that block and the state before it.
    ///
    /// # Errors
    /// The subnet does not exist, or it had no epoch in this block.
    pub fn epoch(&self, subnet: &str, block: &Record, before: &dyn StateRead) -> Result<Epoch, HarnessError> {
        let network = Network { genesis: self.directory.id, branch: 0 };
        let trace = explain::trace(&network, before, self.state, block)?;
        Ok(epoch(&trace, before, self.netuid(subnet)?, 0, &self.directory.names)?)
    }
}
