//! Past states, proofs of the state, and the changes of authorities.
//!
//! Rules:
//! 1. The number of entries and bytes in a page is limited, whatever the client requests.
//! 2. Each proof comes with a header and its certificate. Clients verify the certificate and the proof
//!    ([`taonet_chain::light`]).
//! 3. A proof for an earlier block rolls the whole state tree back, so it reaches at most [`MAX_BACK`] blocks.

use super::convert::encoded;
use crate::store::{DEFAULT_HISTORY, RocksStore, StateAt, View};
use taonet_api::{api_error::ApiError, proto};
use taonet_chain::{
    AuthoritySetChange, CertifiedHeader,
    state::{Changes, StateRead, tree::Tree},
};
use taonet_consensus::Replica;

/// The maximum age of a state that can be proven, in blocks.
const MAX_BACK: u64 = DEFAULT_HISTORY;
/// The maximum number of entries in a page.
const MAX_ENTRIES: usize = 4_096;
/// A page ends as soon as its keys and values add up to this many bytes.
const MAX_BYTES: usize = 1 << 20;
/// The maximum number of authority changes in one answer. The answer stays below a megabyte, even with the largest
/// authority sets.
const MAX_CHANGES: usize = 32;

/// A state tree for Merkle proofs, and the certified header that contains its root. Cloning the tree is cheap, and
/// later blocks do not change the clone.
pub(super) struct CertifiedTree {
    header: CertifiedHeader,
    tree: Tree,
}

impl CertifiedTree {
    /// The tree after the last block; `None` if there is no block yet.
    pub(super) fn of(replica: &Replica<RocksStore>) -> Option<CertifiedTree> {
        Some(CertifiedTree { header: replica.certified_head()?, tree: replica.tree().clone() })
    }
}

/// The state after the block at `height`.
pub(crate) fn state_at<'v>(view: &'v View<'_>, height: u64) -> Result<StateAt<'v>, ApiError> {
    if let Some(state) = view.state_at(height)? {
        return Ok(state);
    }

    let last = view.head()?.height;
    Err(if height > last { future_block(height, last) } else { not_kept(height) })
}

/// One page of the state after a block.
pub(super) fn page(view: &View<'_>, request: &proto::ReadStateRequest) -> Result<proto::StatePage, ApiError> {
    let height = request.height;
    // Clients read raw states to execute the next block again.
    require_current_rules(view, height.saturating_add(1))?;
    let state = state_at(view, height)?;

    let limit = usize::try_from(request.limit).unwrap_or(MAX_ENTRIES).clamp(1, MAX_ENTRIES);
    let mut page = proto::StatePage { height, ..proto::StatePage::default() };
    let mut bytes = 0;
    for (key, value) in state.scan_from(&[], &request.from) {
        if !request.to.is_empty() && key >= request.to {
            break;
        }
        if page.entries.len() >= limit || bytes >= MAX_BYTES {
            page.next = key;
            break;
        }
        bytes += key.len() + value.len();
        page.entries.push(proto::StateEntry { key, value });
    }

    Ok(page)
}

/// A value of the state after a block, with its proof. `tree` is the state tree after the last block.
pub(super) fn prove(
    view: &View<'_>,
    tree: CertifiedTree,
    branch: u32,
    request: &proto::ProveStateRequest,
) -> Result<proto::ProvenValue, ApiError> {
    let CertifiedTree { mut header, mut tree } = tree;
    let certified = header.header.height;
    let height = request.height.unwrap_or(certified);
    require_kept(height, certified)?;
    require_current_rules(view, height)?;

    let value = state_at(view, height)?.get(&request.key);

    // For an earlier block, roll the tree back, and take that block's header.
    if height < certified {
        let mut changes = Changes::new();
        for block in (height + 1..=certified).rev() {
            changes.extend(view.undo(block)?.ok_or_else(|| not_kept(height))?);
        }
        tree.apply(tree.preview(&changes));
        header = (&view.block(height)?.ok_or_else(|| not_kept(height))?).into();
    }

    let proof = encoded(&tree.prove(&request.key));
    Ok(proto::ProvenValue { height, header: encoded(&header), value, proof, branch })
}

pub(super) fn future_block(height: u64, last: u64) -> ApiError {
    let sentence = format!("block {height} does not exist yet; the last one is {last}");
    ApiError::not_found(sentence, "Try again when the chain has reached that block.")
}

fn not_kept(height: u64) -> ApiError {
    let sentence = format!("the state after block {height} is no longer kept");
    let remedy = "Request one of the last 1,000 blocks, or a block in which an epoch ran. To keep all states on a \
        development network, start it with `taonet up --archive`.";
    ApiError::not_found(sentence, remedy)
}

/// Checks that the block at `height` was not made before a migration of the database.
fn require_current_rules(view: &View<'_>, height: u64) -> Result<(), ApiError> {
    let Some(last) = view.migrated_at()?.filter(|last| height <= *last) else { return Ok(()) };
    let sentence = format!(
        "an earlier version of taonet produced block {height}, so explanations and proofs are \
                 not available for it"
    );
    let remedy = format!("The network was migrated at block {last}. Choose a later block, or wait for one.");
    Err(ApiError::not_found(sentence, &remedy))
}

/// Checks that `height` is not above `last`, and at most [`MAX_BACK`] blocks below it.
fn require_kept(height: u64, last: u64) -> Result<(), ApiError> {
    match last.checked_sub(height) {
        None => Err(future_block(height, last)),
        Some(back) if back > MAX_BACK => Err(not_kept(height)),
        Some(_) => Ok(()),
    }
}

/// The changes of authorities from a height on. If the node still has the block at that height, the first entry
/// contains the header of that block. This holds even if the block changed no authorities.
pub(super) fn authority_set_changes(
    view: &View<'_>,
    request: &proto::ListAuthoritySetChangesRequest,
) -> Result<proto::AuthoritySetChanges, ApiError> {
    let from = request.from_height;
    // One entry more than the limit shows where the next page begins.
    let mut changes = view.authority_set_changes(from, MAX_CHANGES + 1)?;
    if changes.first().map(AuthoritySetChange::height) != Some(from)
        && let Some(block) = view.block(from)?
    {
        // The block made no change, so repeat the set that was in force.
        if let Some(previous) = view.last_authority_set_change(from)? {
            changes.insert(
                0,
                AuthoritySetChange { certified: (&block).into(), authorities: previous.authorities },
            );
        }
    }

    let next_height = changes.get(MAX_CHANGES).map_or(0, AuthoritySetChange::height);
    Ok(proto::AuthoritySetChanges {
        changes: changes.iter().take(MAX_CHANGES).map(encoded).collect(),
        next_height,
    })
}
