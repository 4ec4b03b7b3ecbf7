//! Presents blocks, and the state after them, in the form that Substrate clients expect.
//!
//! The first functions look up blocks in a `View`, which is a snapshot of the database. `with_state` serves the
//! requests of `state.rs`: it gets the state after a block from the store, and passes it on as an `At`.
//!
//! `At::value` asks the runtime for the value of a key, with two special cases. A key that the runtime names in
//! `earlier_block` is read from that earlier state. For `System.Events`, the block is executed again on its parent's
//! state, to find the movements of TAO that the receipts do not show. Without that state, the read fails.

use super::{BlockState, Runtime, hex_text};
use crate::{
    rpc::{Context, StoredBlock, state_at},
    store::View,
};
use serde_json::{Value, json};
use std::{
    cell::RefCell,
    collections::{BTreeMap, btree_map::Entry},
    ops::Deref,
};
use taonet_api::api_error::ApiError;
use taonet_chain::{
    Block, Code, Hash, Network,
    execute::movements,
    extrinsic::{Edition, header::SubstrateHeader},
    state::{StateRead, movements::Movement},
};

/// The maximum number of blocks that are reported in one go. The client's requests wait during that time.
pub(super) const MAX_REPORTED: u64 = 64;

/// On how many earlier branches the evidence in a block is tried.
const MAX_EARLIER_BRANCHES: usize = 1_024;

/// The height of the block that has this hash, or of the last block if no hash is given. Returns `None` if this node
/// has no such block.
pub(super) fn height(
    view: &View<'_>,
    context: &Context,
    hash: Option<Hash>,
) -> Result<Option<u64>, ApiError> {
    let head = view.head()?;
    match hash {
        None => Ok(Some(head.height)),
        Some(hash) if hash == head.id => Ok(Some(head.height)),
        Some(hash) if hash == context.genesis_hash => Ok(Some(context.genesis.height)),
        Some(hash) => Ok(view.height_of(&hash)?),
    }
}

/// The hash of the block at a height; `None` if there is none. Height 0 always stands for the genesis, whose hash
/// clients need for signing.
pub(super) fn hash(view: &View<'_>, context: &Context, height: u64) -> Result<Option<Hash>, ApiError> {
    let head = view.head()?;
    match height {
        _ if height == 0 || height == context.genesis.height => Ok(Some(context.genesis_hash)),
        _ if height == head.height => Ok(Some(head.id)),
        _ if height > head.height => Ok(None),
        _ => Ok(view.block(height)?.map(|committed| committed.block.header.id())),
    }
}

/// The header of the block at a height; `None` if this node has no such block.
pub(super) fn header(view: &View<'_>, context: &Context, height: u64) -> Result<Option<Value>, ApiError> {
    if height == context.genesis.height {
        return Ok(Some(header_json(context.genesis.substrate_header())));
    }
    Ok(view.block(height)?.map(|committed| header_json(committed.block.header.to_substrate())))
}

fn header_json(SubstrateHeader { parent, number, state_root, extrinsics_root }: SubstrateHeader) -> Value {
    json!({
        "parentHash": hex_text(&parent.0),
        "number": format!("{number:#x}"),
        "stateRoot": hex_text(&state_root.0),
        "extrinsicsRoot": hex_text(&extrinsics_root.0),
        "digest": { "logs": [] },
    })
}

/// The header and the extrinsics of the block at a height; `None` if this node has no such block.
pub(super) fn block(view: &View<'_>, context: &Context, height: u64) -> Result<Option<Value>, ApiError> {
    let Some(header) = header(view, context, height)? else { return Ok(None) };

    let extrinsics: Vec<String> = match view.block(height)? {
        Some(committed) => {
            // As in Substrate, the first extrinsic of a block sets its time.
            let edition = Edition::of(view);
            let time = edition.form().timestamp(committed.block.header.timestamp_ms);
            let others = committed.block.transactions.iter().map(|transaction| edition.show(transaction));
            std::iter::once(time).chain(others).map(|bytes| hex_text(&bytes)).collect()
        }
        None => Vec::new(),
    };

    let block = json!({ "header": header, "extrinsics": extrinsics });
    Ok(Some(json!({ "block": block, "justifications": null })))
}

/// The storage key of `System.Events`.
const EVENTS: [u128; 2] =
    [0x26aa_394e_ea56_30e0_7c48_ae0c_9558_cef7, 0x80d4_1e5e_1605_6765_bc84_6185_1072_c9d7];

/// Asks a runtime for the events of a block, given the state after it.
type ReadEvents<'a> = dyn Fn(&dyn Runtime, &BlockState<'_>) -> Option<Vec<u8>> + 'a;

/// Asks a runtime for the value of a key after an earlier block.
type ReadEarlier<'a> = dyn Fn(&dyn Runtime, u64, &[u8]) -> Option<Vec<u8>> + 'a;

/// The state after a block, with callbacks that read its events and earlier states on demand.
pub(super) struct At<'a> {
    pub(super) state: BlockState<'a>,
    pub(super) events: &'a ReadEvents<'a>,
    pub(super) earlier: &'a ReadEarlier<'a>,
}

impl<'a> Deref for At<'a> {
    type Target = BlockState<'a>;

    fn deref(&self) -> &BlockState<'a> {
        &self.state
    }
}

impl At<'_> {
    /// The value of a storage key; `None` if there is none.
    pub(super) fn value(&self, runtime: &dyn Runtime, key: &[u8]) -> Option<Vec<u8>> {
        if let Some(height) = runtime.earlier_block(&self.state, key) {
            return (self.earlier)(runtime, height, key);
        }

        let is_events = key == EVENTS.map(u128::to_be_bytes).as_flattened();
        let events = if is_events { (self.events)(runtime, &self.state) } else { None };
        events.or_else(|| runtime.value(&self.state, key))
    }
}

/// Runs `read` on the state after the block at `height`.
pub(super) fn with_state<T>(
    view: &View<'_>,
    context: &Context,
    height: u64,
    read: impl FnOnce(&At<'_>) -> T,
) -> Result<T, ApiError> {
    let head = view.head()?;
    let state = state_at(view, height)?;
    let is_genesis = height == context.genesis.height;
    let (hash, timestamp_ms) = match height {
        _ if is_genesis => (context.genesis_hash, context.genesis.timestamp_ms),
        _ if height == head.height => (head.id, head.timestamp_ms),
        _ => {
            let missing =
                || ApiError::not_found(format!("block {height} is no longer kept"), "Request a later block.");
            let header = view.block(height)?.ok_or_else(missing)?.block.header;
            (header.id(), header.timestamp_ms)
        }
    };

    // The three callbacks below are called through the runtime, and can only return an `Option`. So they leave
    // their errors here, and an error replaces the answer at the end.
    let failure = std::cell::Cell::new(None);
    let executed = || {
        if is_genesis {
            return None;
        }
        let stored = StoredBlock::read(view, height).map_err(|error| failure.set(Some(error))).ok()?;
        Some((stored.committed.block.transactions, stored.results))
    };

    let slot_ms = context.genesis.timing().slot_ms;
    let events = |runtime: &dyn Runtime, at: &BlockState<'_>| {
        if is_genesis {
            return None;
        }

        // Today's rules may be unable to execute a block of the first release. It then has its stored events.
        let is_migrated = view.migrated_at().is_ok_and(|last| last >= Some(height));
        let fail = |error: ApiError| failure.set(Some(error));
        let committed = view.block(height).map_err(|error| fail(error.into())).ok()??;
        let before = state_at(view, height.checked_sub(1)?).map_err(fail).ok()?;

        let movements = match replay(context.network(), &before, &committed.block) {
            Err(_) if is_migrated => return None,
            replayed => replayed.map_err(fail).ok()?,
        };
        runtime.events(at, &before, &movements)
    };

    let state = BlockState { state: &state, height, hash, timestamp_ms, slot_ms, executed: &executed };

    // One request can name many keys, so it computes each earlier state only once.
    let earlier_states = RefCell::new(BTreeMap::new());
    let earlier = |runtime: &dyn Runtime, height: u64, key: &[u8]| {
        let height = height.max(context.genesis.height);
        let mut earlier_states = earlier_states.borrow_mut();
        let past = match earlier_states.entry(height) {
            Entry::Occupied(entry) => entry.into_mut(),
            Entry::Vacant(entry) => {
                let fail = |error| failure.set(Some(earlier_not_kept(error, height)));
                entry.insert(state_at(view, height).map_err(fail).ok())
            }
        };
        runtime.value(&BlockState { state: past.as_ref()?, height, ..state }, key)
    };

    let answer = read(&At { state: BlockState { ..state }, events: &events, earlier: &earlier });
    failure.take().map_or(Ok(answer), Err)
}

/// Executes a block again, and returns its movements of TAO.
fn replay(network: Network, before: &dyn StateRead, block: &Block) -> Result<Vec<Movement>, ApiError> {
    let mut result = movements(&network, before, block);

    // Evidence is valid only on the branch on which its block was made, and reverts may have followed.
    for branch in (0..network.branch).rev().take(MAX_EARLIER_BRANCHES) {
        if !matches!(result, Err(taonet_chain::BlockError::Evidence(_))) {
            break;
        }
        result = movements(&Network { branch, ..network }, before, block);
    }

    result.map_err(|cause| {
        let height = block.header.height;
        let sentence = format!("failed to replay block {height} to trace its balance changes: {cause}");
        ApiError::invalid(sentence, &format!("Run `taonet query block {height}` for its other events."))
    })
}

/// Rewords the error for a missing state, because it is an earlier state than the one that the client asked for.
fn earlier_not_kept(error: ApiError, height: u64) -> ApiError {
    if error.code != Code::NotFound {
        return error;
    }
    ApiError::invalid(
        format!("this value comes from block {height}, whose state this node no longer has"),
        "Read it after the subnet's next epoch, or start the network with `taonet up --archive`.",
    )
}
