//! The start of a height, the timestamp of its block, and the timeouts of its steps.
//!
//! Rules:
//! 1. A height starts one slot after the timestamp of its parent, or at once if that time has passed. All nodes derive
//!    the start from the same block, so local delays do not add up. A late block shifts the schedule permanently. If
//!    the parent's timestamp is in the future, the slot is counted from the time at which this node decided the parent.
//!    The height then starts earlier, but by at most `max_drift_ms`.
//! 2. A block's timestamp is normally the parent's timestamp plus one slot. If the proposer is late by more than a
//!    tenth of a slot, it uses the current time instead. Thanks to this tolerance, a timer that fires a millisecond
//!    late does not shift the schedule. The same genesis and transactions therefore produce the same timestamps and
//!    blocks, in simulations as in real networks.
//! 3. A node does not prevote for a block whose timestamp is later than `now + max_drift_ms`. (The ledger's rules
//!    reject a block whose timestamp is earlier than the parent's timestamp plus one slot.)
//! 4. The timeout of a step grows with each round, up to a limit, so that slow messages eventually arrive in time.
//! 5. A proposal that arrives after its timeout shows that the proposer was slow, not absent. The node then doubles all
//!    its timeouts, and halves them again after each height without a late proposal. So an overloaded network finds its
//!    pace within a few rounds, even beyond the limit of rule 4.
//!
//! The replica calls these functions and passes in the time; nothing here reads a clock. `Timing` comes from the
//! genesis. The last two types, `Production` and `Control`, are only settings: `replica/control.rs` applies them, and
//! keeps them in the store.

use crate::tendermint::Step;
use borsh::{BorshDeserialize, BorshSerialize};
use taonet_chain::genesis::Timing;

/// Milliseconds since the Unix epoch.
pub type Time = u64;

/// A proposer counts as punctual while it is late by at most the length of a slot divided by this number.
const PUNCTUAL_PART: u64 = 10;

/// When the next height starts. `parent` is the timestamp of the last block, and `decided` is the time at which this
/// node decided that block.
pub fn start(timing: &Timing, parent: Time, decided: Time) -> Time {
    // A parent from the future is counted from when it was decided, but from at most `max_drift_ms` before its
    // timestamp.
    let earliest = parent.saturating_sub(timing.max_drift_ms);
    slot_after(timing, parent.min(decided.max(earliest)))
}

/// The timestamp of a block that is built now.
pub(crate) fn stamp(timing: &Timing, parent: Time, now: Time) -> Time {
    let slot = slot_after(timing, parent);
    let punctual = now <= slot.saturating_add(timing.slot_ms / PUNCTUAL_PART);
    if punctual { slot } else { now }
}

/// Whether a block stamped `timestamp` may be prevoted now.
pub(crate) fn is_timely(timing: &Timing, timestamp: Time, now: Time) -> bool {
    timestamp <= now.saturating_add(timing.max_drift_ms)
}

/// The timeout of `step` in `round`, in milliseconds.
pub fn timeout(timing: &Timing, round: u32, step: Step) -> Time {
    let base = match step {
        Step::Propose => timing.propose_ms,
        Step::Waiting | Step::Prevote | Step::Precommit => timing.vote_ms,
    };
    let growth = timing.round_step_ms.saturating_mul(u64::from(round));
    base.saturating_add(growth).min(timing.max_timeout_ms)
}

/// How often late proposals can double the timeouts. There is a limit because a faulty proposer can be late on purpose.
const MAX_DOUBLINGS: u32 = 6;

/// Doubles the timeouts for each late proposal, and halves them again after each height without one.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Backoff {
    doublings: u32,
    /// The last round of this height in which the node stopped waiting for the proposal.
    expired: Option<u32>,
    /// Whether a proposal of this height was late.
    was_late: bool,
}

impl Backoff {
    pub(crate) fn lengthen(&self, timeout: Time) -> Time {
        timeout.saturating_mul(1 << self.doublings)
    }

    /// The heartbeat slows down too, or statuses would use up a slow processor. It stays one doubling behind, because a
    /// proposal may also be late because it was lost and had to wait for a heartbeat.
    pub(crate) fn heartbeat(&self, timing: &Timing) -> Time {
        heartbeat(timing).max(self.lengthen(heartbeat(timing)) / 2)
    }

    /// Notes that the node has stopped waiting for the proposal of `round`, its current round.
    pub(crate) fn on_propose_timeout(&mut self, round: u32) {
        self.expired = Some(round);
    }

    /// Notes that a proposal for `round` has arrived. If the node had stopped waiting for it, the timeouts double.
    pub(crate) fn on_proposal(&mut self, round: u32) {
        if self.expired.take_if(|expired| *expired == round).is_some() {
            self.doublings = (self.doublings + 1).min(MAX_DOUBLINGS);
            self.was_late = true;
        }
    }

    /// Halves the timeouts, unless the height that has just ended had a late proposal.
    pub(crate) fn on_new_height(&mut self) {
        let doublings = self.doublings.saturating_sub(u32::from(!self.was_late));
        *self = Backoff { doublings, ..Backoff::default() };
    }
}

/// The time between two status messages. It is twice the vote timeout, so a vote that has not arrived within this time
/// can be considered lost.
pub(crate) fn heartbeat(timing: &Timing) -> Time {
    timing.vote_ms.saturating_mul(2).max(MIN_HEARTBEAT_MS)
}

/// The shortest heartbeat interval, whatever the genesis says. There is a minimum because each heartbeat sends
/// messages.
const MIN_HEARTBEAT_MS: Time = 50;

fn slot_after(timing: &Timing, parent: Time) -> Time {
    parent.saturating_add(timing.slot_ms)
}

/// An extra condition that must hold before a height starts, in addition to the start time.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
#[allow(missing_docs)]
pub enum Production {
    /// There is no condition: each slot has a block.
    #[default]
    Interval,
    /// No height after `horizon` may start. A developer's command raises the horizon.
    Manual { horizon: u64 },
    /// A height starts only when a valid transaction is waiting.
    Instant,
}

/// The settings with which a developer controls block production and the clock of a development network.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Control {
    /// The condition for the start of a height.
    pub production: Production,
    /// The offset of the clock from the system time, in milliseconds. It is negative after a revert to a checkpoint.
    pub offset_ms: i64,
}

impl Control {
    /// The time that the node's clock shows at the system time `wall`.
    pub fn clock(&self, wall: Time) -> Time {
        wall.saturating_add_signed(self.offset_ms)
    }

    /// The system time at which the node's clock shows `clock`.
    pub(crate) fn wall(&self, clock: Time) -> Time {
        clock.saturating_add_signed(self.offset_ms.saturating_neg())
    }

    /// Sets the clock forward by some milliseconds.
    pub fn forward(&mut self, by: Time) {
        self.offset_ms = self.offset_ms.saturating_add(i64::try_from(by).unwrap_or(i64::MAX));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const TIMING: Timing = Timing {
        slot_ms: 12_000,
        max_drift_ms: 500,
        propose_ms: 3_000,
        vote_ms: 1_000,
        round_step_ms: 500,
        max_timeout_ms: 10_000,
    };

    #[test]
    fn a_height_starts_one_slot_after_its_parent_and_waits_for_no_stamp_in_the_future() {
        assert_eq!(start(&TIMING, 100_000, 100_000), 112_000);
        assert_eq!(start(&TIMING, 100_000, 130_000), 112_000);
        assert_eq!(start(&TIMING, 100_000, 99_700), 111_700, "the parent's timestamp is in the future");
        assert_eq!(start(&TIMING, 100_000, 0), 111_500, "the start is at most `max_drift_ms` earlier");
        assert_eq!(start(&TIMING, u64::MAX, u64::MAX), u64::MAX);
    }

    #[test]
    fn a_punctual_proposer_stamps_the_slot_and_a_late_one_the_clock() {
        for (now, stamped) in [(112_000, 112_000), (113_200, 112_000), (113_201, 113_201), (50_000, 112_000)]
        {
            assert_eq!(stamp(&TIMING, 100_000, now), stamped, "built at {now}");
        }
    }

    #[test]
    fn a_block_from_the_future_is_timely_up_to_the_drift() {
        assert!(is_timely(&TIMING, 112_500, 112_000));
        assert!(!is_timely(&TIMING, 112_501, 112_000));
        assert!(is_timely(&TIMING, 1, 112_000));
    }

    #[test]
    fn late_proposals_double_the_timeouts_and_punctual_heights_halve_them() {
        let mut backoff = Backoff::default();
        backoff.on_propose_timeout(0);
        backoff.on_proposal(1);
        assert_eq!(backoff.lengthen(300), 300, "the first proposer is absent, and the second is punctual");
        for round in 2..20 {
            backoff.on_propose_timeout(round);
            backoff.on_proposal(round);
            backoff.on_proposal(round);
            assert_eq!(backoff.lengthen(1), 1 << (round - 1).min(MAX_DOUBLINGS));
            assert_eq!(backoff.heartbeat(&TIMING), backoff.lengthen(1_000));
        }
        let factors = [0; 8].map(|_| {
            backoff.on_new_height();
            backoff.lengthen(1)
        });
        assert_eq!(factors, [64, 32, 16, 8, 4, 2, 1, 1]);
    }

    #[test]
    fn timeouts_grow_with_the_round_up_to_the_limit() {
        assert_eq!(timeout(&TIMING, 0, Step::Propose), 3_000);
        assert_eq!(timeout(&TIMING, 2, Step::Propose), 4_000);
        assert_eq!(timeout(&TIMING, 2, Step::Prevote), 2_000);
        assert_eq!(timeout(&TIMING, 2, Step::Precommit), 2_000);
        assert_eq!(timeout(&TIMING, u32::MAX, Step::Precommit), 10_000);
    }

    #[test]
    fn the_heartbeat_is_twice_the_vote_timeout_but_at_least_50_ms() {
        assert_eq!([24, 25, 26].map(|vote_ms| heartbeat(&Timing { vote_ms, ..TIMING })), [50, 50, 52]);
    }
}
