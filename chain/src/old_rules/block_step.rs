//! The block step under old revisions.

use super::{Correction, lacks};
use crate::state::StateRead;

flags! {
    /// The stored root proportion does not count a reservoir's alpha as issued.
    ignores_reservoirs until RootProportionWithReservoir;
    /// No event says that a timelocked commit was dropped, unless it is in the SDK's format.
    drops_commits_silently until DroppedCommits;
    /// The chain records nothing for clients alone: no dividends of stakers, no lineage of keys, and so on.
    keeps_no_records until Records;
    /// The emission gate of a small network keeps a bar at which it overflows.
    lets_gate_overflow until SmallNetworkBar;
    /// A pool that gets no liquidity, and for which none waits, keeps its weights to the last unit.
    skips_idle_pools until IdlePools;
    /// The amounts of an epoch add up to its budgets under the default split too.
    pays_exact_budgets until DefaultSplitRounding;
}
