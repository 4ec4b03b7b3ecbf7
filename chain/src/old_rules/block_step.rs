//! How the block step differed under old revisions. Each flag is true on a network that lacks the named correction, and
//! its comment describes the old behavior.

use super::{Correction, lacks};
use crate::state::StateRead;

flags! {
    /// The stored root proportion does not count a reservoir's alpha as issued.
    ignores_reservoirs until RootProportionWithReservoir;
    /// No event says that a timelocked commit was dropped, unless it is in the SDK's format.
    drops_commits_silently until DroppedCommits;
    /// The chain does not keep the records that only clients read, such as stakers' dividends and the history of keys.
    keeps_no_records until Records;
    /// On a small network, the emission gate keeps its bar even if the gate's formula overflows with it.
    lets_gate_overflow until SmallNetworkBar;
    /// A pool is left untouched, with exactly the same weights, if it gets no liquidity and its reservoir is empty.
    skips_idle_pools until IdlePools;
    /// An epoch's rewards add up to its budgets exactly, even under the default split, instead of being rounded down.
    pays_exact_budgets until DefaultSplitRounding;
    /// A Null epoch runs first and alone even if it only becomes overdue once the block is counted.
    counts_block_before_turns until NullEpochTurn;
    /// A timelock in the SDK's format is not recognized if it has spare bytes.
    overlooks_padded_timelocks until PaddedTimelocks;
    /// A takeover emits only `SubnetOwnerChanged`, and not `SubnetOwnerHotkeySet`.
    hides_new_owner_hotkey until TakeoverEvent;
}
