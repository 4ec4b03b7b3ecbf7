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
