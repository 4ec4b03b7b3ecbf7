//! Reads long spans of a node's past: epochs, events and results.
//!
//! Rules:
//! 1. An answer is whole, or says what the node no longer has.
//! 2. A read that takes some seconds shows its progress on stderr.
//! 3. A node of an earlier release cannot send many epochs at once. It is asked for the state of each epoch instead.

use super::{
    profit_and_loss::Results,
    reads::{Metagraph, Span},
};
use crate::screen::Screen;
use taonet_chain::{Code, Event, Genesis, event::EventKind};
use taonet_node::{
    ApiError, Client,
    client::{BlockingClient, history::PastEpoch},
    store::ROUTINE_EVENTS,
};
use taonet_simulator::explain::{Record, grouped, payout::Payout};

/// How long a read may take before it shows its progress, in seconds.
const SILENT_SECONDS: f64 = 2.0;

/// The number of blocks between two reports of the progress.
const BLOCKS_PER_REPORT: u64 = 1_000;

const KEEP_ALL: &str = "A network that is started with --archive keeps everything.";

/// A status line, which disappears when this value is dropped.
struct Progress(Screen);

impl Progress {
    fn new() -> Progress {
        Progress(Screen::new(false))
    }

    fn show(&mut self, done: u64, all: u64, unit: &str) {
        if self.0.seconds() >= SILENT_SECONDS {
            self.0.long_progress(&format!("taonet: read {} of {} {unit}", grouped(done), grouped(all)));
        }
    }
}

impl Drop for Progress {
    fn drop(&mut self) {
        self.0.end_status();
    }
}

pub(super) fn record(client: &BlockingClient, height: u64) -> Result<Record, ApiError> {
    let raw = client.raw_block(height)?;
    Ok(Record { block: raw.committed.block, receipts: raw.receipts, events: raw.events })
}

/// The height of the genesis, which is above 0 in a fork.
fn genesis_height(client: &BlockingClient) -> Result<u64, ApiError> {
    let genesis = Genesis::from_toml(&client.ask(Client::genesis)?.toml);
    Ok(genesis.map_err(|error| ApiError::invalid(error, "Use the node's version of taonet."))?.height)
}

fn if_kept<T>(answer: Result<T, ApiError>) -> Result<Option<T>, ApiError> {
    match answer {
        Err(error) if error.code == Code::NotFound => Ok(None),
        answer => answer.map(Some),
    }
}

/// The last `count` epochs of a subnet.
pub(super) fn epochs(
    client: &BlockingClient,
    netuid: u16,
    count: usize,
) -> Result<Span<(Metagraph, Payout)>, ApiError> {
    let blocks = epoch_blocks(client, netuid, count)?;
    let mut items = Vec::new();
    let lost =
        for_each_epoch(client, netuid, &blocks, |epoch| items.push((epoch.metagraph.into(), epoch.payout)))?;

    let missing = match lost {
        Some(block) if block > genesis_height(client)? => {
            format!("the epochs up to block {block} are no longer kept")
        }
        _ => return Ok(Span::whole(items)),
    };

    if items.is_empty() {
        return Err(ApiError::not_found(missing, KEEP_ALL));
    }
    Ok(Span { items, missing: Some(format!("{missing}. {KEEP_ALL}")) })
}

/// The blocks of a subnet's last `count` epochs, oldest first. If the node lacks some of them, the list begins with the
/// newest of those.
fn epoch_blocks(client: &BlockingClient, netuid: u16, count: usize) -> Result<Vec<u64>, ApiError> {
    let subnet = client.ask(|client| client.subnet(netuid))?;
    let mut oldest = subnet.last_epoch_block;
    let mut blocks = vec![oldest];

    while blocks.len() < count && oldest > subnet.registered_at {
        let page = match client.ask(|client| client.list_epochs(netuid, oldest, count - blocks.len()))? {
            Some(page) => page,
            None => {
                let before = client.ask(|client| async move { client.at(oldest - 1).subnet(netuid).await });
                Vec::from_iter(if_kept(before)?.map(|subnet| subnet.last_epoch_block))
            }
        };

        let Some(last) = page.last().copied().filter(|last| *last < oldest) else { break };
        oldest = last;
        blocks.extend(page);
    }

    // Earlier epochs are those of another subnet that had this netuid.
    blocks.retain(|block| *block > subnet.registered_at);
    blocks.truncate(count);
    blocks.reverse();
    Ok(blocks)
}

/// Calls `visit` with the epoch in each of `blocks`. Returns the last block whose epoch the node no longer has.
fn for_each_epoch(
    client: &BlockingClient,
    netuid: u16,
    blocks: &[u64],
    mut visit: impl FnMut(PastEpoch),
) -> Result<Option<u64>, ApiError> {
    let mut progress = Progress::new();
    let mut lost = None;
    let mut done = 0;

    while done < blocks.len() {
        progress.show(done as u64, blocks.len() as u64, "epochs");
        let rest = &blocks[done..];
        let page = match client.ask(|client| client.read_epochs(netuid, rest))? {
            Some(page) if !page.is_empty() => page,
            _ => vec![if_kept(epoch_from_states(client, netuid, rest[0]))?],
        };

        done += page.len();
        for (block, epoch) in rest.iter().zip(page) {
            match epoch {
                Some(epoch) => visit(epoch),
                None => lost = Some(*block),
            }
        }
    }
    Ok(lost)
}

fn epoch_from_states(client: &BlockingClient, netuid: u16, block: u64) -> Result<PastEpoch, ApiError> {
    let before = client.state_after(block - 1);
    let payout = Payout::of_next_block(&before, block - 1, netuid).unwrap_or_default();
    before.finish()?;

    let metagraph = client.ask(|client| async move { client.at(block).metagraph(netuid).await })?;
    Ok(PastEpoch { metagraph, payout })
}

/// The events of one kind or of all, each with its block. Fails if some are missing from the block `since` on.
pub(super) fn events(
    client: &BlockingClient,
    kind: Option<EventKind>,
    since: Option<u64>,
) -> Result<Span<(u64, Event)>, ApiError> {
    let first = since.unwrap_or(1).max(1);
    let search = |last: u64, numbers: &[u8]| client.ask(|client| client.events_in(first..=last, numbers));

    let mut numbers = kind.map_or_else(|| Vec::from_iter(0..=u8::MAX), |kind| vec![kind.number()]);
    let (complete_from, mut items) = search(client.ask(Client::status)?.height, &numbers)?;
    if complete_from <= first || (since.is_none() && complete_from - 1 <= genesis_height(client)?) {
        return Ok(Span::whole(items));
    }

    // A search for routine events ends at the first deleted block. The other kinds reach further back.
    let mut others_from = complete_from;
    if kind.is_none() {
        numbers.retain(|number| !ROUTINE_EVENTS.contains(number));
        let (from, older) = search(complete_from - 1, &numbers)?;
        items = older.into_iter().chain(items).collect();
        others_from = from;
    }

    let routine = EventKind::ALL.iter().filter(|kind| ROUTINE_EVENTS.contains(&kind.number()));
    let routine = Vec::from_iter(routine.map(|kind| kind.name())).join(" and ");
    let sentence = if others_from == complete_from {
        format!("the events begin with block {complete_from}")
    } else {
        format!(
            "the events {routine} begin with block {complete_from}, and all others with block {others_from}"
        )
    };

    if since.is_none() {
        return Ok(Span { items, missing: Some(format!("{sentence}. {KEEP_ALL}")) });
    }
    let or_name = if others_from <= first { ", or name an event" } else { "" };
    Err(ApiError::not_found(sentence, &format!("Ask for later blocks{or_name}. {KEEP_ALL}")))
}

/// What each coldkey has paid and earned from the genesis up to the block `last`.
pub(super) fn results(client: &BlockingClient, netuid: u16, last: u64) -> Result<Results, ApiError> {
    let incomplete = || {
        let sentence = "results need all blocks, and the node has dropped the first";
        ApiError::not_found(sentence, "Start the network with --archive.")
    };

    let first = genesis_height(client)?;
    let mut results = Results::default();
    let start = client.state_after(first);
    results.add_genesis(&start, netuid);
    if_kept(start.finish())?.ok_or_else(incomplete)?;

    let mut progress = Progress::new();
    let mut epoch_blocks = Vec::new();
    let (complete_from, _) = client.ask(|client| client.past_events(last, &[]))?;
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
