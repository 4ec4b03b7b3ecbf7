//! Runs a subnet's next epoch in advance, on a copy of the state, as it would run if nobody sent a transaction.
//!
//! An epoch can be thousands of blocks away, so only the blocks that decide its result run:
//! 1. The next block, in which an overdue epoch runs at once.
//! 2. The blocks that open the subnet's timelocked commits. A commit that missed its block would expire.
//! 3. A few blocks before the epoch. Other subnets catch up on their skipped epochs there, and so do not defer this
//!    one. Their epochs pay no neuron.
//! 4. The block in which the epoch is due, and the following ones for as long as it is deferred.

use crate::trace::{BlockTrace, run};
use std::cell::RefCell;
use taonet_chain::{
    BlockContext, Hash,
    ledger::{commits, epochs, params, subnets},
    query,
    state::{Overlay, StateRead},
    step::step_observed,
};

/// The block of a subnet's next epoch.
pub(super) struct Forecast<'s> {
    pub(super) trace: BlockTrace,
    /// The state before that block.
    pub(super) before: Overlay<'s>,
    /// The number of blocks that have run, including that one. The skipped blocks emit nothing.
    pub(super) blocks: u64,
}

/// The forecast for the state after block `height`. Returns `None` if no epoch is scheduled.
pub(super) fn next_epoch(state: &dyn StateRead, height: u64, netuid: u16) -> Option<Forecast<'_>> {
    let due_block = |netuid| query::epoch_info(state, netuid)?.next_epoch(state, height);
    let due = due_block(netuid)?;
    let netuids = subnets::netuids(state);

    let is_earlier =
        |other: &&u16| **other != subnets::ROOT && due_block(**other).is_some_and(|block| block < due);
    let earlier = netuids.iter().filter(is_earlier).count() as u64;
    let per_block = u64::from(params::network(state).max_epochs_per_block).max(1);
    let catching_up_from = due.saturating_sub(earlier.div_ceil(per_block));
    // Each other subnet can defer an epoch by a block.
    let latest = due.saturating_add(netuids.len() as u64);

    let ran = RefCell::new(Vec::new());
    let run_epoch = |state: &mut Overlay<'_>, of, block, emission| {
        if of == netuid { run(state, netuid, block, emission, &ran) } else { Vec::new() }
    };

    let mut before = Overlay::new(state);
    let mut past_events = Vec::new();
    let mut number = height.saturating_add(1);
    let mut blocks = 0;
    while number <= latest {
        let block = BlockContext { number, author: None, parent_hash: Hash::ZERO };
        let mut after = Overlay::new(&before);
        let mut step_events = Vec::new();
        let events = step_observed(&mut after, &block, &run_epoch, &mut step_events);
        let changes = after.into_changes();
        blocks += 1;

        let epochs = ran.take();
        if !epochs.is_empty() {
            let trace = BlockTrace {
                block: number,
                step_events,
                epochs,
                events,
                is_forecast: true,
                ..BlockTrace::default()
            };
            let trace = trace.with_past(past_events.iter().map(|(block, event)| (*block, event)));
            return Some(Forecast { trace, before, blocks });
        }

        past_events.extend(events.into_iter().map(|event| (number, event)));
        for (key, value) in changes {
            match value {
                Some(value) => before.put(key, value),
                None => before.remove(key),
            }
        }

        let following = number.checked_add(1)?;
        let reveal = next_reveal(&before, netuid).unwrap_or(u64::MAX);
        number = reveal.min(catching_up_from).max(following);
        subnets::skip_blocks(&mut before, netuid, number - following);
    }
    None
}

/// The earliest round of the timelocked commits that must be opened before the subnet's next epoch.
fn next_reveal(state: &dyn StateRead, netuid: u16) -> Option<u64> {
    let current_epoch = subnets::state_of(state, netuid)?.clock.epoch_index;
    let committed_in = current_epoch.checked_sub(params::subnet(state, netuid).reveal_period)?;

    let due =
        epochs::indices(state, netuid).flat_map(|index| commits::timelocked(state, index, committed_in));
    due.map(|commit| commit.round).min()
}
