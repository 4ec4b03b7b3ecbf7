//! The clock and the timers that the driver provides for the replica.
//!
//! The computer's clock may be set back. This often affects all nodes at once, because they run on one computer or use
//! the same time server. Suppose that the clock is set back by an hour. If the nodes followed it, all timers would fire
//! an hour late, and the network would stop for that hour.
//!
//! So the node's clock does not go back, but runs 10% slower until the computer's clock has caught up. The exception is
//! a clock that was fast on this computer alone. The chain then agrees with the corrected time, and the other nodes
//! would reject this node's blocks, so the driver starts over with a new clock.

use std::{
    collections::{BTreeMap, btree_map::OccupiedEntry},
    time::{Duration, Instant, SystemTime, UNIX_EPOCH},
};
use taonet_consensus::{Time, Timer};

/// The node logs a warning if its clock is ahead of the computer's clock by more than this. The usual corrections by
/// time servers are smaller.
const LOGGED_DIFFERENCE: Duration = Duration::from_secs(2);
/// The driver's loop wakes up at least this often, because the computer's clock may be changed while the loop sleeps.
const LONGEST_PAUSE_MS: Time = 1_000;

/// The clock of a node.
pub(super) struct Clock {
    /// The time that this clock last returned, measured from the Unix epoch.
    last_reading: Duration,
    /// The instant of that reading.
    at: Instant,
    /// Whether this clock was far ahead of the computer's clock at the last reading. If so, the warning has already
    /// been logged.
    is_ahead: bool,
}

impl Clock {
    /// A clock that shows the computer's time.
    pub(super) fn new() -> Clock {
        Clock { last_reading: wall(), at: Instant::now(), is_ahead: false }
    }

    /// The milliseconds since the Unix epoch.
    pub(super) fn now(&mut self) -> Time {
        let now = self.advance(wall(), Instant::now());
        Time::try_from(now.as_millis()).unwrap_or(Time::MAX)
    }

    /// By how many milliseconds this clock is ahead of the computer's, if that has been set back.
    pub(super) fn lead(&self) -> Option<Time> {
        let lead = self.is_ahead.then(|| self.last_reading.saturating_sub(wall()))?;

        Time::try_from(lead.as_millis()).ok()
    }

    /// Returns the computer's time `wall`, unless that would advance the clock by less than 90% of the time passed.
    fn advance(&mut self, wall: Duration, at: Instant) -> Duration {
        let passed = at.saturating_duration_since(self.at);
        self.last_reading = wall.max(self.last_reading + (passed - passed / 10));
        self.at = at;

        let ahead = self.last_reading - wall;
        if ahead > LOGGED_DIFFERENCE && !self.is_ahead {
            tracing::warn!(
                "the computer's clock was set back by {ahead:?}; the node's clock will run slower until the two match"
            );
        }
        self.is_ahead = ahead > LOGGED_DIFFERENCE;

        self.last_reading
    }
}

/// The computer's time since the Unix epoch.
fn wall() -> Duration {
    SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default()
}

/// The timers of the replica, the earliest first.
#[derive(Default)]
pub(super) struct Timers {
    /// The key is the due time and a sequence number. Timers with the same due time fire in the order in which they
    /// were added.
    waiting: BTreeMap<(Time, u64), Timer>,
    count: u64,
}

impl Timers {
    pub(super) fn add(&mut self, at: Time, timer: Timer) {
        self.waiting.insert((at, self.count), timer);
        self.count += 1;
    }

    /// Removes and returns the first timer that is due.
    pub(super) fn due(&mut self, now: Time) -> Option<Timer> {
        let first = self.waiting.first_entry().filter(|first| first.key().0 <= now);
        first.map(OccupiedEntry::remove)
    }

    /// The time until the next timer.
    pub(super) fn pause(&self, now: Time) -> Duration {
        let next = self.waiting.first_key_value().map_or(now + LONGEST_PAUSE_MS, |(&(at, _), _)| at);
        Duration::from_millis(next.saturating_sub(now).min(LONGEST_PAUSE_MS))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn timers_come_in_the_order_of_their_times_and_then_of_their_creation() {
        let mut timers = Timers::default();
        timers.add(20, Timer::Heartbeat);
        timers.add(10, Timer::Start { height: 1 });
        timers.add(10, Timer::Work);
        assert_eq!(timers.due(9), None);
        assert_eq!(timers.pause(4), Duration::from_millis(6));
        assert_eq!(timers.due(10), Some(Timer::Start { height: 1 }));
        assert_eq!(timers.due(10), Some(Timer::Work));
        assert_eq!(timers.due(10), None);
        assert_eq!(timers.pause(50), Duration::ZERO);
    }

    #[test]
    fn a_clock_that_is_set_back_slows_down() {
        let second = Duration::from_secs(1);
        let start = Instant::now();
        let wall = 1_000_000 * second;
        let mut clock = Clock { last_reading: wall, at: start, is_ahead: false };
        assert_eq!(clock.advance(wall + second, start + second), wall + second);
        let forward = wall + 60 * second;
        assert_eq!(
            clock.advance(forward, start + 2 * second),
            forward,
            "the computer's clock was set forward"
        );
        let mut before = forward;
        for n in 3..582 {
            let now = clock.advance(wall + n * second, start + n * second);
            assert!(now > before && now - before < second, "the node's clock advances, but more slowly");
            before = now;
        }
        let later = 600 * second;
        assert_eq!(clock.advance(wall + later, start + later), wall + later, "both clocks agree again");
    }
}
