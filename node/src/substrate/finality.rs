//! When a client hears that its extrinsic is `finalized`.
//!
//! A block is final when it is decided. But some clients break if `finalized` follows `inBlock` at once:
//! 1. polkadot.js reads the events of a notice before it reports it, and drops the notice if the next comes first.
//! 2. Before release 1.5, the asynchronous client of async-substrate-interface keeps only the newest notice, and looks
//!    at it up to 100 ms later. Since then, a notice that crosses its `unwatch` keeps it from reconnecting.
//!
//! So only Python's other clients, SDK 11 and turbobt, get no pause. They name their WebSocket library and not
//! themselves, but async-substrate-interface, in all its releases, differs from them by putting `id` last in a request.

use axum::http::{HeaderMap, header};
use std::time::Duration;

/// The time between `inBlock` and `finalized` for clients that may need it. It is shorter than a fast slot, so a client
/// that waits for finality can still send an extrinsic in every block.
const FINALITY_PAUSE: Duration = Duration::from_millis(150);

/// Who has opened a WebSocket.
#[derive(Clone, Copy)]
pub(super) struct UserAgent {
    is_python: bool,
}

impl UserAgent {
    pub(super) fn of(headers: &HeaderMap) -> UserAgent {
        let name = headers.get(header::USER_AGENT);
        UserAgent { is_python: name.is_some_and(|name| name.as_bytes().starts_with(b"Python/")) }
    }

    /// The pause for the extrinsics of a message.
    pub(super) fn pause(self, message: &[u8]) -> Duration {
        let last_field = message.rsplit(|byte| *byte == b',').next().unwrap_or_default();
        let ends_with_id = last_field.trim_ascii_start().starts_with(b"\"id\"");
        if self.is_python && !ends_with_id { Duration::ZERO } else { FINALITY_PAUSE }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_clients_that_read_every_notice_get_no_pause() {
        let python = "Python/3.11 websockets/16.1.1";
        for (name, message, pauses) in [
            (python, r#"{"jsonrpc": "2.0", "id": 7, "method": "m", "params": ["0x00"]}"#, false),
            (python, r#"{"method": "m", "params": {"bytes": "0x00"}, "id": 7, "jsonrpc": "2.0"}"#, false),
            (python, r#"{"jsonrpc": "2.0", "method": "m", "params": ["0x00"], "id": 7}"#, true),
            (python, r#"{"jsonrpc":"2.0","method":"m","params":["0x00"],"id":"xY7"}"#, true),
            ("node", r#"{"id":7,"jsonrpc":"2.0","method":"m","params":["0x00"]}"#, true),
        ] {
            let headers = HeaderMap::from_iter([(header::USER_AGENT, name.parse().expect("a header"))]);
            assert_eq!(!UserAgent::of(&headers).pause(message.as_bytes()).is_zero(), pauses, "{message}");
        }
    }
}
