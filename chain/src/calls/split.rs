//! The calls with which an owner divides a subnet's alpha (emission.md section 6.2).
//!
//! Rules:
//! 1. The five parts of a split have *slots*: 0 burn, 1 recycle, 2 owner, 3 validator, 4 miner. One call changes the
//!    slots that it names. The other replaces the whole split, so that a slot that it leaves out becomes 0.
//! 2. The owner or governance may call, but not shortly before an epoch. The owner waits `split_rate_limit` blocks
//!    between two changes.
//!
//! Deviation: in subtensor, further slots buy the credits of other subnets ("gamma"). Here no subnet is
//! approved for that.

use super::{owner::authorize_change, prelude::*};
use crate::{
    ledger::{added_params::Place, emission},
    params::Rate,
};
use taonet_subnets::emission::split::Split;

/// Changes the slots `uids` of a split to `values`.
pub(super) fn change(
    state: &mut Overlay<'_>,
    now: u64,
    origin: Origin<'_>,
    netuid: u16,
    uids: &[u16],
    values: &[u64],
) -> CallResult {
    authorize(state, now, origin, netuid)?;
    ensure(uids.len() == values.len(), CallError::EmissionWeightsLengthMismatch)?;

    // Start from the current split, so that the slots that are not named keep their parts.
    let mut parts = emission::split(state, netuid).parts();
    for (index, (slot, value)) in uids.iter().zip(values).enumerate() {
        let part = parts.get_mut(usize::from(*slot)).ok_or(CallError::EmissionWeightIndexOutOfRange)?;
        ensure(!uids[..index].contains(slot), CallError::EmissionWeightIndexDuplicated)?;
        *part = *value;
    }

    store(state, netuid, parts)
}

/// Replaces a split by these slots with their parts.
pub(super) fn replace(
    state: &mut Overlay<'_>,
    now: u64,
    origin: Origin<'_>,
    netuid: u16,
    slots: &[(u16, u64)],
) -> CallResult {
    authorize(state, now, origin, netuid)?;
    ensure(slots.is_sorted_by(|slot, next| slot.0 < next.0), CallError::EmissionSlotsNotAscending)?;

    let mut parts = [0; 5];
    for (slot, value) in slots {
        // In subtensor, a slot above 4 names another subnet, hence this error.
        *parts.get_mut(usize::from(*slot)).ok_or(CallError::GammaEmissionTargetNotWhitelisted)? = *value;
    }

    store(state, netuid, parts)
}

/// Checks that `origin` may change this split now. Restarts the owner's rate limit.
fn authorize(state: &mut Overlay<'_>, now: u64, origin: Origin<'_>, netuid: u16) -> Result<(), CallError> {
    ensure(added_params::runtime(state).owner_split, CallError::NeedsNewerRuntime)?;
    let rate = Rate::Blocks(added_params::network(state).split_rate_limit);
    authorize_change(state, now, origin, netuid, emission::SPLIT_CLOCK, rate)?;
    ensure(netuid != ROOT, CallError::EmissionWeightsNotSettableOnRoot)
}

/// Checks the five parts against the limits of a split, and stores them.
fn store(state: &mut Overlay<'_>, netuid: u16, parts: [u64; 5]) -> CallResult {
    let split = Split::from_parts(parts);
    emission::check_split(state, &split, emission::root_baseline(state, netuid))?;
    ensure(emission::set_split(state, Place::Subnet(netuid), &split), CallError::ValueNotInBounds)?;
    Ok(vec![Event::SubnetEmissionWeightsSet { netuid, weights: parts.to_vec() }])
}
