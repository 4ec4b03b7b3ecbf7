//! When a client hears that a block or its extrinsic is `finalized`.
//!
//! A block is final when it is decided. But some clients break if they hear of both at once:
//! 1. polkadot.js reads the events of a notice before it reports it, and drops the notice if the next comes first.
//! 2. Before release 1.5, the asynchronous client of async-substrate-interface keeps only the newest notice, and looks
//!    at it up to 100 ms later. Since then, a notice that crosses its `unwatch` keeps it from reconnecting.
//! 3. Subsquid ignores a new head that is already final, and so would never see another block.
//!
//! Python's clients name only their WebSocket library, and the protocol does not say how a client reads. So every
//! client gets a pause, unless taonet's shim says in the handshake that this one needs none.

use axum::http::HeaderMap;
use std::time::Duration;

/// The bounds of the time between `inBlock` and `finalized`, for clients that may need it. Within them it is three
/// fifths of a slot, so a client that waits for finality can still send an extrinsic in every block.
const SHORTEST_PAUSE: Duration = Duration::from_millis(150);
const LONGEST_PAUSE: Duration = Duration::from_secs(2);

/// The pause for a WebSocket that was opened with these headers.
pub(super) fn pause(headers: &HeaderMap, slot_ms: u64) -> Duration {
    match headers.get("taonet-shim") {
        Some(client) if client == "reads-every-notice" => Duration::ZERO,
        _ => Duration::from_millis(slot_ms / 5 * 3).clamp(SHORTEST_PAUSE, LONGEST_PAUSE),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_clients_that_read_every_notice_get_no_pause() {
        for (name, value, expected) in [
            ("Taonet-Shim", "reads-every-notice", Duration::ZERO),
            ("Taonet-Shim", "other", SHORTEST_PAUSE),
            ("User-Agent", "Python/3.11 websockets/16.1.1", SHORTEST_PAUSE),
        ] {
            let header = (name.parse().expect("a name"), value.parse().expect("a value"));
            assert_eq!(pause(&HeaderMap::from_iter([header]), 250), expected, "{name}: {value}");
        }
    }

    #[test]
    fn the_pause_grows_with_the_time_between_blocks() {
        let pauses = [1, 250, 1_000, 12_000].map(|slot_ms| pause(&HeaderMap::new(), slot_ms).as_millis());
        assert_eq!(pauses, [150, 150, 600, 2_000]);
    }
}
