//! Adapts synchronization to a slow link, which repeated requests would otherwise fill with copies of one response.
//!
//! The node that asks waits longer ([`ResponseTimeout`]), and the node that answers sends less ([`ResponseSize`]).
//! Waiting alone is not enough, because the transport drops a message that takes too long.

use crate::{snapshot::MAX_RESPONSE_BYTES, timing::Time};

/// How long a response may take, unless the peer has been slow before.
pub(crate) const MAX_RESPONSE_MS: Time = 2_000;

/// How long a response of a slow peer may take. The transport gives up on a message after the same time.
const MAX_SLOW_RESPONSE_MS: Time = 10_000;

/// The least room for blocks in a response to a slow peer. It takes about a second at 128 kbit/s.
const MIN_RESPONSE_BYTES: usize = 16 * 1024;

/// How long to wait for one peer. It doubles after a timeout, and halves after a quick response.
#[derive(Clone, Copy, Debug)]
pub(super) struct ResponseTimeout {
    pub(super) ms: Time,
    has_expired: bool,
}

impl Default for ResponseTimeout {
    fn default() -> ResponseTimeout {
        ResponseTimeout { ms: MAX_RESPONSE_MS, has_expired: false }
    }
}

impl ResponseTimeout {
    pub(super) fn on_timeout(&mut self) {
        self.ms = (self.ms * 2).min(MAX_SLOW_RESPONSE_MS);
        self.has_expired = true;
    }

    /// Notes a response that came `spare_ms` before its timeout.
    pub(super) fn on_response(&mut self, spare_ms: Time) {
        // After a timeout, a response may only look quick, because it answers the earlier request.
        if !self.has_expired && spare_ms > self.ms / 4 * 3 {
            self.ms = (self.ms / 2).max(MAX_RESPONSE_MS);
        }
        self.has_expired = false;
    }
}

/// How many bytes of blocks one peer gets at a time. A peer that asks for the same blocks again gets a quarter as many,
/// and one that soon asks for others gets twice as many.
#[derive(Clone, Copy, Debug)]
pub(crate) struct ResponseSize {
    room: usize,
    last: Option<Sent>,
}

#[derive(Clone, Copy, Debug)]
struct Sent {
    first: u64,
    bytes: usize,
    at: Time,
}

impl Default for ResponseSize {
    fn default() -> ResponseSize {
        ResponseSize { room: MAX_RESPONSE_BYTES, last: None }
    }
}

impl ResponseSize {
    /// The room in a response with the blocks from the height `first` on.
    pub(crate) fn room(&self, first: u64, now: Time) -> usize {
        let room = match self.last {
            Some(last) if last.first == first => last.bytes / 4,
            Some(last) if now.saturating_sub(last.at) < MAX_RESPONSE_MS / 2 => self.room * 2,
            _ => self.room,
        };
        room.clamp(MIN_RESPONSE_BYTES, MAX_RESPONSE_BYTES)
    }

    pub(crate) fn on_sent(&mut self, first: u64, bytes: usize, now: Time) {
        self.room = self.room(first, now);
        self.last = Some(Sent { first, bytes, at: now });
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_timeout_doubles_up_to_ten_seconds() {
        let mut timeout = ResponseTimeout::default();

        for expected in [4_000, 8_000, 10_000, 10_000] {
            timeout.on_timeout();
            assert_eq!(timeout.ms, expected);
        }
    }

    #[test]
    fn a_response_within_a_quarter_of_the_timeout_halves_it_except_right_after_a_timeout() {
        let mut timeout = ResponseTimeout::default();
        timeout.on_timeout();

        for (spare_ms, expected) in [(4_000, 4_000), (3_000, 4_000), (3_001, 2_000), (2_000, 2_000)] {
            timeout.on_response(spare_ms);
            assert_eq!(timeout.ms, expected, "with {spare_ms} ms to spare");
        }
    }

    #[test]
    fn a_repeated_request_gets_a_quarter_but_at_least_16_kib() {
        for (sent, expected) in [(400_000, 100_000), (1_000, 16 * 1024)] {
            let mut size = ResponseSize::default();
            size.on_sent(1, sent, 0);
            assert_eq!(size.room(1, 0), expected);
        }
    }

    #[test]
    fn a_request_for_other_blocks_within_a_second_doubles_the_room_up_to_1_mib() {
        let mut size = ResponseSize::default();
        size.on_sent(1, 400_000, 0);
        assert_eq!(size.room(2, 0), 1024 * 1024);

        size.on_sent(1, 100_000, 0);
        assert_eq!([999, 1_000].map(|now| size.room(2, now)), [200_000, 100_000]);
    }
}
