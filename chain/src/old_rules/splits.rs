//! The further limits of a split under runtime 495: it destroys at most 33 %, and miners get at least 33 %.

use super::{Correction, lacks, predates};
use crate::{
    error::{CallError, ensure},
    params::{changes::Change, runtimes::Runtime},
    state::StateRead,
};
use taonet_subnets::{
    emission::split::{Split, SplitError, part_of_whole},
    fixed::U96F32,
};

flags! {
    /// A genesis does not check the split of new subnets as a whole.
    leaves_new_subnets_unchecked until Runtime608;
}

/// Checks a split that an owner or a genesis chooses.
pub(crate) fn check(state: &dyn StateRead, split: &Split) -> Result<(), CallError> {
    if !predates(state, Change::FreeSplits) {
        return Ok(());
    }
    check_limits(split, split.burn.saturating_add(split.recycle))
}

/// Checks a split that is copied from another network. It may burn any part, because it also burns the parts that have
/// no slot here.
pub(crate) fn check_copy(runtime: &Runtime, split: &Split) -> Result<(), CallError> {
    if runtime.has_change(Change::FreeSplits) {
        return Ok(());
    }
    check_limits(split, split.recycle)
}

fn check_limits(split: &Split, destroyed: u64) -> Result<(), CallError> {
    let third = part_of_whole(33, 100);
    ensure(destroyed <= third, CallError::BurnRecycleEmissionAboveMaximum)?;

    // Two of today's limits are reported before that of the miners.
    match split.check(U96F32::ZERO) {
        Err(SplitError::TooMuchForOwner | SplitError::TooMuchForValidators) => Ok(()),
        _ => ensure(split.miner >= third, CallError::MinerEmissionBelowMinimum),
    }
}
