//! The block step under old revisions.

use super::{Correction, lacks};
use crate::state::StateRead;

/// The stored root proportion does not count a reservoir's alpha as issued.
pub(crate) fn ignores_reservoirs(state: &dyn StateRead) -> bool {
    lacks(state, Correction::RootProportionWithReservoir)
}

/// No event says that a timelocked commit was dropped, unless it is in the SDK's format.
pub(crate) fn drops_commits_silently(state: &dyn StateRead) -> bool {
    lacks(state, Correction::DroppedCommits)
}

/// The chain records nothing for clients alone: no dividends of stakers, no lineage of keys, and so on.
pub(crate) fn keeps_no_records(state: &dyn StateRead) -> bool {
    lacks(state, Correction::Records)
}

/// The emission gate of a small network keeps a bar at which it overflows.
pub(crate) fn lets_gate_overflow(state: &dyn StateRead) -> bool {
    lacks(state, Correction::SmallNetworkBar)
}

/// A pool that gets no liquidity, and for which none waits, keeps its weights to the last unit.
pub(crate) fn skips_idle_pools(state: &dyn StateRead) -> bool {
    lacks(state, Correction::IdlePools)
}

/// The amounts of an epoch add up to its budgets under the default split too.
pub(crate) fn pays_exact_budgets(state: &dyn StateRead) -> bool {
    lacks(state, Correction::DefaultSplitRounding)
}
