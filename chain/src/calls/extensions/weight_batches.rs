//! Weights and commits for several subnets in one call (yuma.md section 10).
//!
//! Each subnet is tried by itself, and its failure is only an event.
//!
//! Deviation: if no subnet succeeds, the call fails with the first error. It has no fee, so it must not enter a block
//! without an effect.

use crate::calls::{dispatch::dispatch_as, prelude::*};
use taonet_subnets::yuma::Row;

/// Sets weights openly on each subnet. A weight is a UID with a value.
pub(in crate::calls) fn set(
    state: &mut Overlay<'_>,
    block: &BlockContext,
    caller: Origin<'_>,
    (netuids, weights, version_keys): (&[u16], &[Row], &[u64]),
) -> CallResult {
    ensure([weights.len(), version_keys.len()] == [netuids.len(); 2], CallError::InputLengthsUnequal)?;
    let calls = netuids.iter().zip(weights).zip(version_keys).map(|((&netuid, row), &version_key)| {
        let (uids, values) = row.iter().copied().unzip();
        Call::SetWeights { netuid, uids, values, version_key }
    });
    each(state, block, caller, netuids, calls)
}

/// Commits to weights on each subnet.
pub(in crate::calls) fn commit(
    state: &mut Overlay<'_>,
    block: &BlockContext,
    caller: Origin<'_>,
    (netuids, hashes): (&[u16], &[Hash]),
) -> CallResult {
    ensure(hashes.len() == netuids.len(), CallError::InputLengthsUnequal)?;
    let call = |(&netuid, &hash): (&u16, &Hash)| Call::CommitWeights { netuid, mechanism: 0, hash };
    each(state, block, caller, netuids, netuids.iter().zip(hashes).map(call))
}

fn each(
    state: &mut Overlay<'_>,
    block: &BlockContext,
    caller: Origin<'_>,
    netuids: &[u16],
    calls: impl Iterator<Item = Call>,
) -> CallResult {
    let (mut events, mut failures) = (Vec::new(), Vec::new());
    for (&netuid, call) in netuids.iter().zip(calls) {
        match dispatch_as(state, block, caller, &call) {
            Ok(more) => events.extend(more),
            Err(error) => failures.push((netuid, error)),
        }
    }
    if failures.len() == netuids.len() {
        return Err(failures.first().map_or(CallError::InvalidBatchLength, |(_, error)| *error));
    }
    events.extend(failures.into_iter().map(|(netuid, error)| Event::BatchWeightItemFailed { netuid, error }));
    events.push(Event::BatchWeightsCompleted { netuids: netuids.to_vec(), hotkey: *caller.account });
    Ok(events)
}
