//! Reads long spans of a node's past: epochs, events and results.
//!
//! Rules:
//! 1. An answer is whole. If the node no longer has a part of it, the request fails.
//! 2. A read that takes some seconds shows its progress on stderr.

use super::{profit_and_loss::Results, reads::Metagraph};
use crate::cli::chain::history::reader::{
    KEEP_ALL, Progress, epoch_blocks, epochs_not_kept, for_each_epoch, genesis_height, if_kept,
};
use taonet_api::{ApiError, Client, client::BlockingClient};
use taonet_chain::{Code, Event, event::EventKind};
use taonet_explain::{Record, payout::Payout};
use taonet_node::store::ROUTINE_EVENTS;

/// The number of blocks between two reports of the progress.
const BLOCKS_PER_REPORT: u64 = 1_000;

pub(super) fn record(client: &BlockingClient, height: u64) -> Result<Record, ApiError> {
    let raw = client.raw_block(height)?;
    Ok(Record { block: raw.committed.block, receipts: raw.receipts, events: raw.events })
}

/// The last `count` epochs of a subnet.
pub(super) fn epochs(
    client: &BlockingClient,
    netuid: u16,
    count: usize,
) -> Result<Vec<(Metagraph, Payout)>, ApiError> {
    let subnet = client.ask(|client| client.subnet(netuid))?;
    let blocks = epoch_blocks(client, &subnet, count)?;
    let mut items = Vec::new();
    let lost =
        for_each_epoch(client, netuid, &blocks, |epoch| items.push((epoch.metagraph.into(), epoch.payout)))?;

    match lost {
        Some(block) if block > client.ask(genesis_height)? => Err(epochs_not_kept(block, items.len())),
        _ => Ok(items),
    }
}

/// The events of one kind or of all, each with its block. Fails if some are missing from the block `since` on.
pub(super) fn events(
    client: &BlockingClient,
    kind: Option<EventKind>,
    since: Option<u64>,
) -> Result<Vec<(u64, Event)>, ApiError> {
    let first = since.unwrap_or(1).max(1);
    let search = |last: u64, numbers: &[u8]| client.ask(|client| client.past_events(first..=last, numbers));

    let mut numbers = kind.map_or_else(|| Vec::from_iter(0..=u8::MAX), |kind| vec![kind.number()]);
    let (complete_from, items) = search(client.ask(Client::status)?.height, &numbers)?;
    if complete_from <= first || complete_from - 1 <= client.ask(genesis_height)? {
        return Ok(items);
    }

    // A search for routine events ends at the first deleted block. The other kinds reach further back.
    let mut others_from = complete_from;
    if kind.is_none() {
        numbers.retain(|number| !ROUTINE_EVENTS.contains(number));
        (others_from, _) = search(complete_from - 1, &numbers)?;
    }

    let routine = EventKind::ALL.iter().filter(|kind| ROUTINE_EVENTS.contains(&kind.number()));
    let routine = Vec::from_iter(routine.map(|kind| kind.name())).join(" and ");
    let sentence = if others_from == complete_from {
        format!("the events are only available from block {complete_from}")
    } else {
        format!(
            "{routine} events are only available from block {complete_from}, and all others from block {others_from}"
        )
    };

    let or_name = if others_from <= first { ", or specify an event" } else { "" };
    Err(ApiError::not_found(sentence, &format!("Pass since={complete_from}{or_name}. {KEEP_ALL}")))
}

/// What each coldkey has paid and earned from the genesis up to the block `last`.
pub(super) fn results(client: &BlockingClient, netuid: u16, last: u64) -> Result<Results, ApiError> {
    let incomplete = || {
        let sentence = "computing results requires all blocks, but the node has pruned the oldest ones";
        ApiError::not_found(sentence, "Start the network with --archive.")
    };

    let first = client.ask(genesis_height)?;
    let mut results = Results::default();
    let start = client.state_after(first);
    results.add_genesis(&start, netuid);
    if_kept(start.finish())?.ok_or_else(incomplete)?;

    let mut progress = Progress::new();
    let mut epoch_blocks = Vec::new();
    let (complete_from, _) = client.ask(|client| client.past_events(1..=last, &[]))?;
    for height in first + 1..=last {
        if height.is_multiple_of(BLOCKS_PER_REPORT) {
            progress.show(height - first, last - first, "blocks");
        }

        // Blocks that were deleted because they were empty add nothing.
        let block = match record(client, height) {
            Err(error) if error.code == Code::NotFound && height >= complete_from => continue,
            block => block?,
        };
        if block
            .events
            .iter()
            .any(|event| matches!(event, Event::EpochRan { netuid: of, .. } if *of == netuid))
        {
            epoch_blocks.push(height);
        }
        results.add_transactions(&block);
    }
    drop(progress);

    let lost =
        for_each_epoch(client, netuid, &epoch_blocks, |epoch| results.add_epoch(netuid, &epoch.payout))?;
    if lost.is_some() { Err(incomplete()) } else { Ok(results) }
}
