//! Optional features of the protocol, which were added after the first release.
//!
//! A node lists its capabilities as words in its agent version. An older node would count an unknown request or message
//! as malformed, so a peer is sent only those whose capability it has listed.

use crate::Version;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Capability {
    /// The announcements of `reach.rs`.
    Reach,
    /// The questions of `reports.rs`.
    Report,
    /// The messages of [`taonet_consensus::Message::is_for_healing`].
    Healing,
}

const WORDS: [(Capability, &str); 3] =
    [(Capability::Reach, "reach"), (Capability::Report, "report"), (Capability::Healing, "healing")];

/// The agent version of this node.
pub(crate) fn agent_version(version: Version) -> String {
    format!("taonet/{version} {}", WORDS.map(|(_, word)| word).join(" "))
}

impl Capability {
    /// The capabilities that a peer lists in its agent version.
    pub(crate) fn named_in(agent_version: &str) -> Vec<Capability> {
        let named = WORDS.iter().filter(|(_, word)| agent_version.split(' ').any(|named| named == *word));
        named.map(|(capability, _)| *capability).collect()
    }
}
