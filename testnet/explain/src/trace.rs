//! Re-executes a committed block, and compares the result with what the chain has stored.
//!
//! Rules:
//! 1. The execution must produce the recorded receipts and events, in the same order.
//! 2. Every state entry that the block changes must match the chain's state after the block.
//! 3. The input of each epoch is kept, so that a caller can run the epoch again and inspect its intermediate results.

use super::ExplainError;
use std::cell::RefCell;
use taonet_chain::{
    Block, Event, Network, Receipt,
    ledger::epochs::{self, Earnings},
    replay,
    state::{Overlay, StateRead},
    step::StepEvent,
};
use taonet_subnets::{
    amount::Alpha,
    yuma::{Ballot, Subnet},
};

/// A block with its results, as stored by the chain.
#[derive(Clone, Debug)]
pub struct Record {
    /// The block.
    pub block: Block,
    /// One receipt for each transaction, in order.
    pub receipts: Vec<Receipt>,
    /// All events. The events of the block step (the chain's `on_initialize`) come before the events of transactions.
    pub events: Vec<Event>,
}

/// An epoch: its input and its result.
#[derive(Clone, Debug)]
pub struct EpochRun {
    /// The subnet.
    pub netuid: u16,
    /// The block.
    pub block: u64,
    /// The alpha that the epoch distributed.
    pub emission: u64,
    /// The state of the subnet.
    pub subnet: Subnet,
    /// For each mechanism, the weights and bonds of each validator, by UID.
    pub ballots: Vec<Vec<Ballot>>,
    /// The shares of the mechanisms, in 65,535ths; `None` if they are equal.
    pub split: Option<Vec<u16>>,
    /// The earnings of each neuron, by UID.
    pub earnings: Vec<Earnings>,
}

/// What a block did when it was executed again.
#[derive(Clone, Debug, Default)]
pub struct BlockTrace {
    /// The block's height.
    pub block: u64,
    /// The actions of the block step, in order.
    pub step_events: Vec<StepEvent>,
    /// The epochs that ran, in order.
    pub epochs: Vec<EpochRun>,
    /// All events of the block.
    pub events: Vec<Event>,
    /// The number of state entries that were compared.
    pub entries: usize,
    /// The number of receipts that were compared.
    pub receipts: usize,
    /// The events `TimelockedWeightsDropped` of earlier blocks, with their heights. See [`BlockTrace::with_past`].
    pub earlier_drops: Vec<(u64, Event)>,
    /// Whether the block is still to come, and has only run in advance.
    pub is_forecast: bool,
}

impl BlockTrace {
    /// Adds the commits that were dropped before this block. The state remembers only those of the SDK.
    #[must_use]
    pub fn with_past<'e>(self, past: impl Iterator<Item = (u64, &'e Event)>) -> BlockTrace {
        let drops = past.filter(|(block, event)| {
            *block < self.block && matches!(event, Event::TimelockedWeightsDropped { .. })
        });
        BlockTrace { earlier_drops: drops.map(|(block, event)| (block, event.clone())).collect(), ..self }
    }
}

/// Executes a block on the state `before`, and compares the result with `record` and with the state `after`.
///
/// # Errors
/// Returns the first mismatch with the stored receipts, events or state.
pub fn trace(
    network: &Network,
    before: &dyn StateRead,
    after: &dyn StateRead,
    record: &Record,
) -> Result<BlockTrace, ExplainError> {
    let block = record.block.header.height;
    // Execute the block with a wrapper around the epoch function, which records each epoch's input.
    let mut step_events = Vec::new();
    let ran = RefCell::new(Vec::new());
    let run_epoch =
        |state: &mut Overlay<'_>, netuid, block, emission| run(state, netuid, block, emission, &ran);
    let replayed = replay(network, before, &record.block, &run_epoch, &mut step_events)
        .map_err(|error| ExplainError::CannotExecute(block, error))?;

    if replayed.receipts != record.receipts {
        return Err(ExplainError::OtherReceipts(block));
    }
    if replayed.events != record.events {
        return Err(ExplainError::OtherEvents(block));
    }
    for (key, value) in &replayed.changes {
        if after.get(key) != *value {
            return Err(ExplainError::OtherState { block, key: key.clone() });
        }
    }

    Ok(BlockTrace {
        block,
        step_events,
        epochs: ran.into_inner(),
        events: replayed.events,
        entries: replayed.changes.len(),
        receipts: replayed.receipts.len(),
        earlier_drops: Vec::new(),
        is_forecast: false,
    })
}

/// Runs an epoch, and adds it to `ran`.
pub(super) fn run(
    state: &mut Overlay<'_>,
    netuid: u16,
    block: u64,
    emission: Alpha,
    ran: &RefCell<Vec<EpochRun>>,
) -> Vec<Earnings> {
    let (subnet, ballots) = epochs::epoch_input(state, netuid);
    let split = epochs::split(state, netuid);
    let earnings = epochs::run(state, netuid, block, emission);

    let emission = emission.units();
    ran.borrow_mut().push(EpochRun {
        netuid,
        block,
        emission,
        subnet,
        ballots,
        split,
        earnings: earnings.clone(),
    });
    earnings
}

/// Checks that the parts of an amount add up.
pub(super) fn adds_up(what: String, parts: &[u64], whole: u64) -> Result<(), ExplainError> {
    let parts = parts.iter().map(|part| u128::from(*part)).sum();
    let whole = whole.into();
    if parts == whole { Ok(()) } else { Err(ExplainError::Sum { what, parts, whole }) }
}
