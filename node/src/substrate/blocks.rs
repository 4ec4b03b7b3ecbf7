//! Blocks as the tools of the public network read them.

use super::{
    BlockState,
    events::{self, EventRecord, Signed},
};
pub(super) use crate::json_rpc::hex_text;
use crate::{
    api_error::ApiError,
    rpc::{Context, History, StoredBlock},
    store::View,
};
use parity_scale_codec::{Compact, Encode};
use serde_json::{Value, json};
use taonet_chain::{
    AccountId, Event, Extrinsic, Hash, Receipt, Transaction, block::Header, extrinsic::blake2_256,
    ledger::governance::governance,
};

/// The number of the pallet for calls of governance.
const SUDO: u8 = 12;

/// The height of the block with a hash; without a hash, the height of the last block. Returns `None` if this node has
/// no such block.
pub(super) fn height(
    view: &View<'_>,
    context: &Context,
    hash: Option<Hash>,
) -> Result<Option<u64>, ApiError> {
    let head = view.head()?;
    match hash {
        None => Ok(Some(head.height)),
        Some(hash) if hash == head.id => Ok(Some(head.height)),
        Some(hash) if hash == context.network.genesis => Ok(Some(context.genesis.height)),
        Some(hash) => Ok(view.height_of(&hash)?),
    }
}

/// The hash of the block at a height; `None` if there is none. Height 0 always stands for the genesis, whose hash
/// clients need for signing.
pub(super) fn hash(view: &View<'_>, context: &Context, height: u64) -> Result<Option<Hash>, ApiError> {
    let head = view.head()?;
    match height {
        _ if height == 0 || height == context.genesis.height => Ok(Some(context.network.genesis)),
        _ if height == head.height => Ok(Some(head.id)),
        _ if height > head.height => Ok(None),
        _ => Ok(view.block(height)?.map(|committed| committed.block.header.id())),
    }
}

/// The header of the block at a height; `None` if this node has no such block.
pub(super) fn header(view: &View<'_>, context: &Context, height: u64) -> Result<Option<Value>, ApiError> {
    if height == context.genesis.height {
        // The genesis has no header of its own.
        return Ok(Some(header_json(height, Hash::ZERO, context.network.genesis, Hash::ZERO)));
    }
    Ok(view.block(height)?.map(|committed| {
        let Header { height, parent, state_root, transactions_root, .. } = committed.block.header;
        header_json(height, parent, state_root, transactions_root)
    }))
}

fn header_json(number: u64, parent: Hash, state_root: Hash, extrinsics_root: Hash) -> Value {
    json!({
        "parentHash": hex_text(&parent.0),
        "number": format!("{number:#x}"),
        "stateRoot": hex_text(&state_root.0),
        "extrinsicsRoot": hex_text(&extrinsics_root.0),
        "digest": { "logs": [] },
    })
}

/// The block at a height with its extrinsics; `None` if this node has no such block.
pub(super) fn block(view: &View<'_>, context: &Context, height: u64) -> Result<Option<Value>, ApiError> {
    let Some(header) = header(view, context, height)? else { return Ok(None) };
    let extrinsics: Vec<String> = match view.block(height)? {
        Some(committed) => {
            let time = unsigned(&(2u8, 0u8, Compact(committed.block.header.timestamp_ms)));
            let others = committed.block.transactions.iter().map(extrinsic);
            std::iter::once(time).chain(others).map(|bytes| hex_text(&bytes)).collect()
        }
        None => Vec::new(),
    };
    let block = json!({ "header": header, "extrinsics": extrinsics });
    Ok(Some(json!({ "block": block, "justifications": null })))
}

/// An extrinsic without a signature. `call` begins with the numbers of pallet and call.
fn unsigned(call: &impl Encode) -> Vec<u8> {
    (4u8, call).encode().encode()
}

/// The extrinsic that a client signed, or, for a transaction in another format, a `System.remark` with its bytes.
pub(super) fn extrinsic(transaction: &Transaction) -> Vec<u8> {
    match transaction.extrinsic() {
        Some(extrinsic) => extrinsic.bytes.clone(),
        // Writing into a vector cannot fail.
        None => unsigned(&(0u8, 0u8, borsh::to_vec(transaction).unwrap_or_default())),
    }
}

/// Runs `read` on the state after the block at `height`.
pub(super) fn with_state<T>(
    view: &View<'_>,
    (context, history): (&Context, &History),
    height: u64,
    read: impl FnOnce(&BlockState<'_>) -> T,
) -> Result<T, ApiError> {
    let head = view.head()?;
    let state = history.state(view, height)?;
    let is_new = height == context.genesis.height;
    let (hash, timestamp_ms) = match height {
        _ if is_new => (context.network.genesis, context.genesis.timestamp_ms),
        _ if height == head.height => (head.id, head.timestamp_ms),
        _ => match view.block(height)? {
            Some(committed) => (committed.block.header.id(), committed.block.header.timestamp_ms),
            None => Default::default(),
        },
    };
    let failure = std::cell::Cell::new(None);
    let events =
        || match if is_new { Ok(Vec::new()) } else { events_of(view, height, governance(&state).account) } {
            Ok(events) => events,
            Err(error) => {
                failure.set(Some(error));
                Vec::new()
            }
        };
    let slot_ms = context.genesis.timing().slot_ms;
    let answer = read(&BlockState { state: &state, height, hash, timestamp_ms, slot_ms, events: &events });
    failure.take().map_or(Ok(answer), Err)
}

/// The events of a block. `last_sudo` is the account that governs after this block.
fn events_of(view: &View<'_>, height: u64, last_sudo: AccountId) -> Result<Vec<EventRecord>, ApiError> {
    let StoredBlock { committed, results } = StoredBlock::read(view, height)?;
    let sudo = |receipt: &Receipt| {
        let former = results.events.iter().skip(receipt.first_event as usize).find_map(|event| match event {
            Event::GovernanceChanged { from, .. } => Some(*from),
            _ => None,
        });
        former.unwrap_or(last_sudo)
    };
    let signed = |(transaction, receipt): (&Transaction, &Receipt)| Signed {
        who: transaction.body.signer,
        tip: transaction.body.tip.units(),
        is_sudo: transaction.extrinsic().and_then(Extrinsic::pallet) == Some(SUDO)
            && transaction.body.signer == sudo(receipt),
        encrypted: transaction.extrinsic().and_then(Extrinsic::encrypted).map(|bytes| blake2_256(&bytes)),
    };
    let signed: Vec<Signed> =
        committed.block.transactions.iter().zip(&results.receipts).map(signed).collect();
    Ok(events::records(&results.events, &results.receipts, &signed))
}
