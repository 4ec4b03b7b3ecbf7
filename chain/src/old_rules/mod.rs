//! The behavior of networks with old revisions or runtimes. A reader of today's rules can skip this folder.
//!
//! Stored blocks must give their old results, even where a rule was wrong. So when taonet corrects a rule, or subtensor
//! changes one, its old form moves here. [`revisions`](crate::params::revisions) lists the corrections, and
//! [`changes`](crate::params::changes) the changes.
//!
//! Not all old behavior is in this folder. What tells runtime 425 from 495 stays inside today's functions, behind the
//! flags of `Runtime` and behind `has_rule` ([`runtimes`](crate::params::runtimes)). Many functions here only answer
//! yes or no, and leave the old branch to their caller. The old arithmetic is in the crate `taonet_subnets`.
//!
//! Rules:
//! 1. Today's code calls into this folder with a single line. On a network with today's rule, that call has no
//!    effect: it returns `None`, `false` or `Ok(())`.
//! 2. The old behavior must never change, even where it is a copy of code that has changed since.
//! 3. These files use the ledger, and nothing above it. The files that the ledger itself calls use only the revision
//!    and the runtime.

/// Declares the old rules that are a simple yes or no. A row `name until Correction` becomes a function of the state,
/// which returns true on a network that lacks the correction. A row `name before Change` does the same for a change.
/// One use of the macro has rows of only one kind.
macro_rules! flags {
    ($($(#[$doc:meta])* $name:ident until $correction:ident;)*) => {$(
        $(#[$doc])*
        pub(crate) fn $name(state: &dyn StateRead) -> bool {
            lacks(state, Correction::$correction)
        }
    )*};
    ($($(#[$doc:meta])* $name:ident before $change:ident;)*) => {$(
        $(#[$doc])*
        pub(crate) fn $name(state: &dyn StateRead) -> bool {
            super::predates(state, crate::params::changes::Change::$change)
        }
    )*};
}

pub(crate) mod block_step;
pub(crate) mod coldkey_swaps;
pub(crate) mod dividends;
pub(crate) mod emission;
pub(crate) mod extrinsics;
pub(crate) mod hotkey_swaps;
pub(crate) mod keys;
pub(crate) mod locks;
pub(crate) mod pools;
pub(crate) mod precompiles;
pub(crate) mod setters;
pub(crate) mod settings;
pub(crate) mod splits;
pub(crate) mod staking;
pub(crate) mod subnet_calls;
pub(crate) mod subnets_495;
#[cfg(test)]
mod tests;
pub(crate) mod weights;

use crate::{
    ledger::{added_params, params::is_corrected},
    params::{changes::Change, revisions::Correction},
    state::StateRead,
};

/// Whether the network's revision is older than a correction, or its runtime was frozen before it.
fn lacks(state: &dyn StateRead, correction: Correction) -> bool {
    // A contract pays for reading the runtime, so only a revision that has the correction may read it.
    !is_corrected(state, correction)
        || correction.first_runtime().is_some_and(|first| added_params::runtime(state).number < first)
}

/// Whether the network's runtime is older than a change.
fn predates(state: &dyn StateRead, change: Change) -> bool {
    // A contract pays for reading the runtime, but not the revision. So the gas of older revisions stays as it was.
    lacks(state, Correction::Runtime608) || !added_params::runtime(state).has_change(change)
}
