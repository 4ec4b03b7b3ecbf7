//! Swaps of coldkeys under revision 1.

use super::{Correction, lacks};
use crate::{error::CallError, state::StateRead};

fn is_old(state: &dyn StateRead) -> bool {
    lacks(state, Correction::KeySwapChecks)
}

/// Even a successor without hotkeys must accept locked alpha.
pub(crate) fn locks_need_consent(state: &dyn StateRead) -> bool {
    is_old(state)
}

/// A swap does not start the successor's wait for a swap of hotkeys.
pub(crate) fn leaves_clock(state: &dyn StateRead) -> bool {
    is_old(state)
}

/// The error for withdrawing an announcement too early.
pub(crate) fn early_clear(state: &dyn StateRead) -> Option<CallError> {
    is_old(state).then_some(CallError::ColdkeySwapReannouncedTooEarly)
}
