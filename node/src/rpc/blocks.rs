//! Answers queries about blocks and transactions, and serves streams of blocks.
//!
//! The handlers in `chain.rs` call these functions with a `View`, which is one snapshot of the database. It has no
//! block for height 0, for future heights and for pruned ones; `no_block` tells these cases apart.
//!
//! A row `From => To: |value| expression;` of `to_proto!` implements `value.to_proto()`. In `message!(M from x: a, b; c
//! = 1)`, the fields `a` and `b` are converted from those of `x`, and `c` is set directly.

use super::{
    context::{Branch, Context, StateReader},
    convert::{self, ToProto, arguments, encoded, message, to_proto},
    history::future_block,
};
use crate::{
    operations::telemetry::Progress,
    store::{NOT_RECORDED, ROUTINE_EVENTS, Results, View, number_of},
};
use futures::{Stream, stream};
use serde_json::Value;
use std::{collections::BTreeSet, pin::Pin, sync::Arc, time::Duration};
use taonet_api::{
    api_error::ApiError,
    proto::{self, get_block_request::Block},
};
use taonet_chain::{CommittedBlock, Event, Hash};
use tokio::sync::watch;
use tonic::Status;

/// The work limit for one page of past events. Each block, receipt and event that is read costs one unit, and contract
/// logs cost one more unit per 64 bytes. The page ends after the block in which the limit is reached.
const MAX_SEARCHED: usize = 10_000;

/// A block and its results.
pub(crate) struct StoredBlock {
    pub(crate) committed: CommittedBlock,
    pub(crate) results: Results,
}

/// A stream of answers.
pub(super) type Answers<T> = Pin<Box<dyn Stream<Item = Result<T, Status>> + Send>>;

to_proto! {
    Event => proto::Event: |event| {
        // An event serializes as `{"Name": {fields}}`, or as `"Name"` if it has no fields.
        let (name, mut fields) = match serde_json::json!(event) {
            Value::Object(object) => object.into_iter().next().unwrap_or_default(),
            Value::String(name) => (name, Value::Object(Default::default())),
            _ => Default::default(),
        };
        // A block that was migrated from database format 2 has a placeholder for these amounts. Leave them out.
        if let (Event::RootClaimed { .. }, Value::Object(fields)) = (event, &mut fields) {
            fields.retain(|_, value| *value != NOT_RECORDED);
        }
        let netuid = fields.get("netuid").and_then(Value::as_u64).and_then(|netuid| u32::try_from(netuid).ok());
        proto::Event { name: event.public_name().unwrap_or(name), fields_json: fields.to_string(), netuid }
    };
    StoredBlock => proto::Block: |stored| {
        let header = &stored.committed.block.header;
        let certificate = &stored.committed.certificate;
        message!(
            Block from header: height, parent, timestamp_ms, proposer, state_root, transactions_root, receipts_root,
                next_authorities;
            hash = header.id().to_string(),
            round = certificate.round,
            signers = certificate.signatures.iter().map(|(signer, _)| signer.to_string()).collect(),
            transactions = stored.transactions(0).collect(),
            events = stored.results.events.to_proto()
        )
    };
}

impl StoredBlock {
    /// Reads the block at a height.
    pub(crate) fn read(view: &View<'_>, height: u64) -> Result<StoredBlock, ApiError> {
        match (view.block(height)?, view.results(height)?) {
            (Some(committed), Some(results)) => Ok(StoredBlock { committed, results }),
            _ => Err(no_block(view, height)?),
        }
    }

    /// Reads the block that a request names.
    fn requested(view: &View<'_>, request: &proto::GetBlockRequest) -> Result<StoredBlock, ApiError> {
        let height = match &request.block {
            None => view.head()?.height,
            Some(Block::Height(height)) => *height,
            Some(Block::Hash(text)) => {
                let id = convert::hash(text)?;
                view.height_of(&id)?.ok_or_else(|| {
                    let sentence = format!("this node has no block with the hash {id}");
                    ApiError::not_found(sentence, "Check the hash, or query by height.")
                })?
            }
        };
        StoredBlock::read(view, height)
    }

    /// The transactions with their receipts, from a position on.
    fn transactions(&self, first: usize) -> impl Iterator<Item = proto::ExecutedTransaction> + '_ {
        let block = &self.committed.block;
        let block_hash = block.header.id().to_string();
        let pairs = block.transactions.iter().zip(&self.results.receipts);

        (0u32..).zip(pairs).skip(first).map(move |(position, (transaction, receipt))| {
            let body = &transaction.body;
            proto::ExecutedTransaction {
                id: receipt.transaction.to_string(),
                height: block.header.height,
                block_hash: block_hash.clone(),
                position,
                signer: body.signer.to_string(),
                nonce: body.nonce,
                call: body.call.name().into(),
                arguments_json: arguments(&body.call).to_string(),
                fee: receipt.fee.units(),
                error: receipt.result.err().map(|error| ApiError::from(error).to_detail()),
                events: receipt.events(&self.results.events).iter().map(ToProto::to_proto).collect(),
            }
        })
    }

    /// The events that a client asked for; `None` if the block has none of them.
    pub(super) fn events(&self, request: &proto::WatchEventsRequest) -> Option<proto::BlockEvents> {
        let is_requested = |event: &proto::Event| {
            (request.names.is_empty() || request.names.contains(&event.name))
                && (request.netuid.is_none() || request.netuid == event.netuid)
        };
        let events = self.results.events.iter().map(ToProto::to_proto).filter(is_requested);
        let events: Vec<proto::Event> = events.collect();

        let header = &self.committed.block.header;
        if events.is_empty() {
            return None;
        }
        Some(
            message!(BlockEvents from header: height, timestamp_ms; hash = header.id().to_string(), events = events),
        )
    }
}

/// Returns the error that explains why there is no block at `height`.
fn no_block(view: &View<'_>, height: u64) -> Result<ApiError, ApiError> {
    let last = view.head()?.height;
    if height == 0 {
        let sentence = "height 0 is the genesis, which has no stored block";
        return Ok(ApiError::not_found(sentence, "Run `taonet query genesis` instead."));
    }
    if height > last {
        return Ok(future_block(height, last));
    }

    let remedy = "Query an archive node ([storage] archive = true). A fork does not include the \
        original network's blocks.";
    let first = view.complete_from()?;
    let reason = if height < first {
        format!("this node's history begins at block {first}")
    } else {
        "it had no transactions, and no epoch ran in it".to_owned()
    };
    Ok(ApiError::not_found(format!("block {height} is no longer kept: {reason}"), remedy))
}

pub(super) fn block(view: &View<'_>, request: &proto::GetBlockRequest) -> Result<proto::Block, ApiError> {
    Ok(StoredBlock::requested(view, request)?.to_proto())
}

/// A block as the node stores it.
pub(super) fn raw_block(
    view: &View<'_>,
    request: &proto::GetBlockRequest,
) -> Result<proto::RawBlock, ApiError> {
    let StoredBlock { committed, results } = StoredBlock::requested(view, request)?;
    Ok(proto::RawBlock {
        height: committed.block.header.height,
        block: encoded(&committed),
        receipts: encoded(&results.receipts),
        events: encoded(&results.events),
    })
}

/// A page of past events, newest first, from `last_height` backwards. The answer's `first_height` is the oldest block
/// that was searched, so the next page ends just below it.
pub(super) fn raw_events(
    view: &View<'_>,
    request: &proto::ListRawEventsRequest,
) -> Result<proto::RawEvents, ApiError> {
    let numbers: BTreeSet<&u8> = request.numbers.iter().collect();
    let is_wanted = |event: &Event| numbers.contains(&number_of(event));
    let mut height = request.last_height;
    let mut searched = 0;
    let mut events = Vec::new();

    // Explanations add these events up, and the blocks before a migration lack some of them.
    let migrated = view.migrated_at()?.unwrap_or(0);
    let needs_empty_blocks = ROUTINE_EVENTS.iter().any(|number| numbers.contains(number));
    while searched < MAX_SEARCHED {
        if !needs_empty_blocks {
            height = view.skip_empty_back(height)?.max(migrated.min(height));
        }
        if height <= migrated {
            break;
        }

        let Some(results) = view.results(height)? else { break };
        searched += results.search_cost();
        events.extend(results.events.into_iter().rev().filter(is_wanted).map(|event| (height, event)));
        height -= 1;
    }

    Ok(proto::RawEvents { first_height: height.saturating_add(1), events: encoded(&events) })
}

/// Reads a transaction with its receipt; `None` if no stored block has it.
pub(super) fn transaction(
    view: &View<'_>,
    id: &Hash,
) -> Result<Option<proto::ExecutedTransaction>, ApiError> {
    let Some(location) = view.location_of(id)? else { return Ok(None) };
    let stored = StoredBlock::read(view, location.height)?;
    Ok(stored.transactions(location.position as usize).next())
}

/// The height, hash and time of a block. For the last block, these come from the stored head.
pub(super) fn head(view: &View<'_>, height: u64) -> Result<proto::Head, ApiError> {
    let head = view.head()?;
    if head.height == height {
        return Ok(proto::Head { height, hash: head.id.to_string(), timestamp_ms: head.timestamp_ms });
    }

    let Some(committed) = view.block(height)? else { return Err(no_block(view, height)?) };
    let header = &committed.block.header;
    Ok(proto::Head { height, hash: header.id().to_string(), timestamp_ms: header.timestamp_ms })
}

/// Streams what `pick` returns for each height from `from_height` on, until the client disconnects or the branch ends.
/// Past blocks are sent as fast as the client reads them. New blocks are sent as soon as they are decided. A height for
/// which `pick` returns `None` is skipped. Without `from_height`, the stream begins with the next block.
pub(super) fn follow<T: Send + 'static>(
    context: &Context,
    reader: &Arc<StateReader>,
    from_height: Option<u64>,
    pick: impl Fn(&View<'_>, u64) -> Result<Option<T>, ApiError> + Send + Sync + 'static,
) -> Result<Answers<T>, ApiError> {
    let permit = reader.open_stream()?;
    let progress = BranchWatcher::of(context);
    let height = from_height.unwrap_or_else(|| progress.next_height()).max(1);
    let reader = Arc::clone(reader);
    let pick = Arc::new(pick);

    // The stream runs only when its client asks for the next answer.
    let answers = stream::try_unfold((progress, height), move |(mut progress, mut height)| {
        // Moves the permit into the stream, which holds it until it is dropped.
        let _permit = &permit;
        let reader = Arc::clone(&reader);
        let pick = Arc::clone(&pick);
        async move {
            loop {
                progress.reached(height).await?;
                let pick = Arc::clone(&pick);
                let answer =
                    progress.checked(reader.read_for_stream(move |view| pick(view, height)).await)?;
                height = height.saturating_add(1);
                if let Some(answer) = answer {
                    return Ok(Some((answer, (progress, height))));
                }
            }
        }
    });
    Ok(Box::pin(answers))
}

/// Streams the newest head each time the chain grows. After skipping blocks, the stream pauses for one millisecond per
/// skipped block, up to a second. Without the pause, clients could slow down a development node that produces blocks at
/// full speed.
pub(super) fn follow_latest(
    context: &Context,
    reader: &Arc<StateReader>,
    from_height: Option<u64>,
) -> Result<Answers<proto::Head>, ApiError> {
    let permit = reader.open_stream()?;
    let progress = BranchWatcher::of(context);
    let reader = Arc::clone(reader);
    let next = from_height.unwrap_or_else(|| progress.next_height());

    let heads = stream::try_unfold((progress, next, 0u64), move |(mut progress, next, skipped)| {
        // Moves the permit into the stream, which holds it until it is dropped.
        let _permit = &permit;
        let reader = Arc::clone(&reader);
        async move {
            tokio::time::sleep(Duration::from_millis(skipped.min(1_000))).await;
            progress.reached(next).await?;
            let head =
                progress.checked(reader.read_for_stream(|view| head(view, view.head()?.height)).await)?;

            let skipped = head.height.saturating_sub(next);
            let next = head.height.saturating_add(1);
            Ok(Some((head, (progress, next, skipped))))
        }
    });
    Ok(Box::pin(heads))
}

/// Waits for new blocks on one branch of the chain. A stream cannot take blocks back, so after a revert it fails as if
/// the node had stopped, and its client asks again.
pub(super) struct BranchWatcher {
    progress: watch::Receiver<Progress>,
    branch: watch::Receiver<Branch>,
}

impl BranchWatcher {
    pub(super) fn of(context: &Context) -> BranchWatcher {
        BranchWatcher { branch: context.branch.subscribe(), progress: context.progress.clone() }
    }

    fn next_height(&self) -> u64 {
        self.progress.borrow().height.saturating_add(1)
    }

    /// Waits until the node has the block at `height`.
    pub(super) async fn reached(&mut self, height: u64) -> Result<(), ApiError> {
        tokio::select! {
            biased;
            _ = self.branch.changed() => Err(ApiError::stopping()),
            reached = self.progress.wait_for(|progress| progress.height >= height) => {
                reached.map(drop).map_err(|_| ApiError::stopping())
            }
        }
    }

    /// The result of a read, unless it may be from another branch.
    pub(super) fn checked<T>(&self, read: Result<T, ApiError>) -> Result<T, ApiError> {
        if self.branch.has_changed().unwrap_or(true) { Err(ApiError::stopping()) } else { read }
    }
}
