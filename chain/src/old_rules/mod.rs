//! What only networks of old revisions do. A reader of today's rules can skip this folder.
//!
//! Stored blocks must give their old results, even where a rule was wrong. So a corrected rule leaves its old form
//! here, and the rule itself says only what holds today. [`revisions`](crate::params::revisions) lists the corrections.
//!
//! Rules:
//! 1. A rule reaches this folder in one line. On a network with the correction, that line has no effect: it gets
//!    `None`, `false` or `Ok(())`.
//! 2. What a function does without its correction never changes, even if it is a copy of a rule that has moved on.
//! 3. These files use the ledger, and nothing above it. Those that the ledger itself asks use only the revision.

/// Declares the old rules that are a mere yes or no. A row `name until Correction` is a function of the state, which is
/// true on a network that lacks the correction.
macro_rules! flags {
    ($($(#[$doc:meta])* $name:ident until $correction:ident;)*) => {$(
        $(#[$doc])*
        pub(crate) fn $name(state: &dyn StateRead) -> bool {
            lacks(state, Correction::$correction)
        }
    )*};
}

pub(crate) mod block_step;
pub(crate) mod coldkey_swaps;
pub(crate) mod extrinsics;
pub(crate) mod hotkey_swaps;
pub(crate) mod precompiles;
pub(crate) mod setters;
pub(crate) mod settings;
pub(crate) mod staking;
pub(crate) mod subnet_calls;
pub(crate) mod weights;

use crate::{ledger::params::is_corrected, params::revisions::Correction, state::StateRead};

/// Whether the network's revision is older than a correction.
fn lacks(state: &dyn StateRead, correction: Correction) -> bool {
    !is_corrected(state, correction)
}
