//! How many slots an elected authority of a new network may miss.

use taonet_chain::Timing;

/// An elected authority may be away for about this long, or longer, before it loses its seat.
const TOLERATED_ABSENCE_MS: u64 = 5 * 60_000;

/// However slow the blocks are, it loses its seat only after it has missed this many of its slots in a row.
const MIN_MISSED_SLOTS: u64 = 10;

/// The value of the parameter `max_missed_slots` that suits this timing.
pub(crate) fn limit(timing: Timing) -> u64 {
    // Only an authority with less than a third of the power can be jailed, so on average at most every third slot is
    // its own. In each of those, the others also wait for its proposal.
    let between_misses_ms = timing.slot_ms.saturating_mul(3).saturating_add(timing.propose_ms);
    TOLERATED_ABSENCE_MS.div_ceil(between_misses_ms.max(1)).max(MIN_MISSED_SLOTS)
}
