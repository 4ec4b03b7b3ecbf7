//! The faults of a link between two nodes: one type for the simulator, scenario files, the command line and `p2p`.
//!
//! The replica does not use this type; what carries its messages does. The simulator carries whole messages, and `p2p`
//! carries a stream of bytes, which loses nothing and keeps its order:
//!
//! | fault                   | in the simulator                        | in `p2p`                             |
//! |-------------------------|-----------------------------------------|--------------------------------------|
//! | mute, cut               | messages are lost                       | bytes wait; the connection is closed |
//! | jitter                  | adds to the latency; messages overtake  | varies the latency up and down       |
//! | loss                    | the message is lost                     | the packet is sent again, later      |
//! | duplication, reordering | messages arrive twice, or are held back | refused                              |

use crate::timing::Time;
use serde::{Deserialize, Deserializer};

/// Whether a link transmits.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum LinkStatus {
    /// The link transmits in both directions.
    #[default]
    Open,
    /// The link transmits only from the peer to this node.
    Mute,
    /// The link transmits nothing.
    Cut,
}

/// How messages travel from a node to one peer. By default a link has no faults. A scenario file can set `latency_ms`,
/// `jitter_ms` and `loss_percent`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct Link {
    /// Whether the link transmits.
    #[serde(skip)]
    pub status: LinkStatus,
    /// The delay, in milliseconds.
    pub latency_ms: Time,
    /// The largest random change of the delay, in milliseconds.
    pub jitter_ms: Time,
    /// The loss, in millionths.
    #[serde(rename = "loss_percent", deserialize_with = "percent_as_ppm")]
    pub loss_ppm: u32,
    /// The percentage of messages that arrive twice.
    #[serde(skip)]
    pub duplicate_percent: u64,
    /// The percentage of messages that are held back, so that later ones overtake them.
    #[serde(skip)]
    pub reorder_percent: u64,
}

impl Link {
    /// The millionths in one percent.
    pub const PERCENT: u32 = 10_000;

    /// A fast local network.
    pub const CALM: Link = Link::delay(1, 4);

    /// A slow link that loses, duplicates and reorders messages.
    pub const ROUGH: Link =
        Link { loss_ppm: 5 * Link::PERCENT, duplicate_percent: 5, reorder_percent: 5, ..Link::delay(1, 59) };

    /// An open link that only delays.
    pub const fn delay(latency_ms: Time, jitter_ms: Time) -> Link {
        let status = LinkStatus::Open;
        Link { status, latency_ms, jitter_ms, loss_ppm: 0, duplicate_percent: 0, reorder_percent: 0 }
    }
}

/// Reads a whole percentage. One that overflows becomes the maximum, which acts like any other above 100.
fn percent_as_ppm<'de, D: Deserializer<'de>>(from: D) -> Result<u32, D::Error> {
    let percent = u32::try_from(u64::deserialize(from)?).unwrap_or(u32::MAX);
    Ok(percent.saturating_mul(Link::PERCENT))
}
