//! Swaps of coldkeys under revision 1.

use super::{Correction, lacks};
use crate::{error::CallError, state::StateRead};

flags! {
    /// Even a successor without hotkeys must accept locked alpha.
    locks_need_consent until KeySwapChecks;
    /// A swap does not start the successor's wait for a swap of hotkeys.
    leaves_clock until KeySwapChecks;
}

fn is_old(state: &dyn StateRead) -> bool {
    lacks(state, Correction::KeySwapChecks)
}

/// The error for withdrawing an announcement too early.
pub(crate) fn early_clear(state: &dyn StateRead) -> Option<CallError> {
    is_old(state).then_some(CallError::ColdkeySwapReannouncedTooEarly)
}
