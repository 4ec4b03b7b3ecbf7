//! The notes about addresses to which a node cannot connect. Such an address is no problem by itself, because a network
//! works without its bootnode, but it often explains one.

use super::{facts::Facts, snapshot::HealthSnapshot};
use taonet_p2p::DialFailure;

/// More notes than these would hide the verdict. The logs have all failures.
const MAX_NOTES: usize = 8;

impl HealthSnapshot {
    pub(super) fn notes_about_dials(&self) -> Vec<String> {
        let mut notes = Vec::new();
        for node in self.trusted() {
            for failure in node.dial_failures.iter().filter(|failure| self.needs_note(node, failure)) {
                let DialFailure { address, cause, hint, .. } = failure;
                notes.push(format!(
                    "{} cannot connect to {address}: {cause}; {hint}",
                    self.name(&node.account)
                ));
            }
        }

        if notes.len() > MAX_NOTES {
            let more = notes.split_off(MAX_NOTES).len();
            notes.push(format!("the log lists {more} more of these failures"));
        }
        notes
    }

    fn needs_note(&self, node: &Facts, failure: &DialFailure) -> bool {
        let Some(peer) = &failure.node else { return true };

        // Nodes often share one list of addresses. A node's own matters only if it is left alone.
        if *peer == node.account {
            return node.connected.is_empty() && self.no_quorum(node).is_some();
        }

        // A local network knows which of its nodes are stopped or removed.
        let is_known_to_be_down = self.is_local() && self.facts(peer).is_none();
        !is_known_to_be_down && !self.is_closed_either_way(&node.account, peer)
    }
}
