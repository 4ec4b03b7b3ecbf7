//! The release of taonet that a node runs.

use borsh::{BorshDeserialize, BorshSerialize};
use libp2p::PeerId;
use std::fmt;

/// The major, minor and patch number of a release. A later release compares as greater.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, BorshSerialize, BorshDeserialize)]
pub struct Version(pub [u16; 3]);

impl Version {
    /// The version of this program.
    pub const OWN: Version = Version([
        number(env!("CARGO_PKG_VERSION_MAJOR")),
        number(env!("CARGO_PKG_VERSION_MINOR")),
        number(env!("CARGO_PKG_VERSION_PATCH")),
    ]);

    /// Parses `1.2.3`, and ignores a suffix such as `-rc.1`.
    pub fn parse(text: &str) -> Option<Version> {
        let numbers = text.split(['-', '+']).next()?.split('.').map(|number| number.parse().ok());
        numbers.collect::<Option<Vec<u16>>>()?.try_into().ok().map(Version)
    }

    /// An agent version for a node of this release. It ends with a random word, by which peers can tell two processes
    /// with one key apart (`connections.rs`).
    pub(crate) fn new_agent_version(self) -> String {
        format!("taonet/{self} {}", PeerId::random())
    }

    /// The version in a peer's agent version, which every release sends. Words after it are ignored.
    pub(crate) fn named_in(agent_version: &str) -> Option<Version> {
        Version::parse(agent_version.strip_prefix("taonet/")?.split(' ').next()?)
    }
}

/// Parses a number while compiling.
const fn number(text: &str) -> u16 {
    match u16::from_str_radix(text, 10) {
        Ok(number) => number,
        Err(_) => u16::MAX,
    }
}

impl fmt::Display for Version {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let [major, minor, patch] = self.0;
        write!(f, "{major}.{minor}.{patch}")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_three_numbers_are_taken_from_a_peer() {
        for (agent_version, numbers) in [
            ("taonet/0.1.0", Some([0, 1, 0])),
            ("taonet/0.11.0 reach report healing", Some([0, 11, 0])),
            ("taonet/1.10.2-rc.1 reach", Some([1, 10, 2])),
            ("taonet/1.2", None),
            ("taonet/1.2.3.4", None),
            ("taonet/1.2.99999", None),
            ("taonet/1.2.3\x1b[2J", None),
            ("other/1.2.3", None),
        ] {
            assert_eq!(Version::named_in(agent_version), numbers.map(Version), "{agent_version:?}");
        }
    }
}
