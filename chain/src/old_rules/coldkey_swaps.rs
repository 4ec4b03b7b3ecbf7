//! How coldkey swaps differed under revision 1. Each comment describes the old behavior, which applies only on a
//! network that lacks the named correction.

use super::{Correction, lacks};
use crate::{error::CallError, state::StateRead};

flags! {
    /// The new coldkey must accept locked alpha, even if it has no hotkeys yet.
    locks_need_consent until KeySwapChecks;
    /// A swap does not start the new coldkey's rate limit for hotkey swaps.
    leaves_clock until KeySwapChecks;
}

fn is_old(state: &dyn StateRead) -> bool {
    lacks(state, Correction::KeySwapChecks)
}

/// The old error for withdrawing an announcement too early; `None` under today's rules.
pub(crate) fn early_clear(state: &dyn StateRead) -> Option<CallError> {
    is_old(state).then_some(CallError::ColdkeySwapReannouncedTooEarly)
}
