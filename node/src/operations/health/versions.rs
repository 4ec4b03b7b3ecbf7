//! The note about nodes that run different releases. That is normal during an upgrade, but can explain a problem.

use super::snapshot::HealthSnapshot;
use std::collections::BTreeMap;
use taonet_api::proto::Status;
use taonet_p2p::Version;

impl HealthSnapshot {
    /// Records the version that a node has named in its status.
    pub fn add_version(&mut self, status: &Status) {
        self.versions.extend(status.node_id.parse().ok().zip(Version::parse(&status.version)));
    }

    pub(super) fn note_about_versions(&self) -> Option<String> {
        let mut groups = BTreeMap::<Version, Vec<_>>::new();
        for (account, version) in &self.versions {
            groups.entry(*version).or_default().push(account);
        }
        if groups.len() < 2 {
            return None;
        }

        let mut parts = Vec::new();
        for (version, accounts) in groups {
            let mut names = Vec::from_iter(accounts.into_iter().map(|account| self.name(account)));
            names.sort_unstable();
            parts.push(format!("{version} on {}", names.join(" ")));
        }
        Some(format!("the nodes run different versions of taonet: {}", parts.join("; ")))
    }
}
