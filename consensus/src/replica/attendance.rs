//! Records which authorities take part in the chain. A health check judges those that it cannot ask by this record.
//! Consensus itself never reads it.

use super::Replica;
use crate::{message::NodeId, store::Store};
use std::collections::{BTreeMap, BTreeSet};
use taonet_chain::CommittedBlock;

/// An authority is unheard after this many heights per authority without a vote or a block of its own. The votes of a
/// distant one may always come too late, so it gets time for two turns as the proposer.
const MAX_MISSED_TURNS: usize = 2;

/// For each authority, the number of heights since this node has seen its signature.
#[derive(Debug, Default)]
pub(super) struct Attendance(BTreeMap<NodeId, usize>);

impl<S: Store> Replica<S> {
    /// Notes who has taken part in the height that `decided` ends.
    pub(super) fn take_attendance(&mut self, decided: &CommittedBlock, is_received: bool) {
        let authorities = &self.chain.head.authorities;
        let missed = &mut self.attendance.0;
        missed.retain(|id, _| authorities.power(id) > 0);

        // A fetched or mined block has the votes of only one quorum, so it says nothing against the others.
        if !is_received {
            for authority in authorities.iter() {
                let heights = missed.entry(authority.id).or_default();
                *heights = heights.saturating_add(1);
            }
        }

        let voters = self.current.agreement.signed().map(|(_, voter)| voter);
        let signers = decided.certificate.signatures.iter().map(|(signer, _)| *signer);
        for id in voters.chain(signers).chain([decided.block.header.proposer]) {
            missed.insert(id, 0);
        }
    }

    /// An authority that has disconnected is unheard until it votes through a relay.
    pub(super) fn note_departure(&mut self, peer: &NodeId) {
        if self.power_of(peer) > 0 {
            self.attendance.0.insert(*peer, usize::MAX);
        }
    }

    /// The authorities whose votes should have reached this node lately, and have not.
    pub fn unheard_authorities(&self) -> BTreeSet<NodeId> {
        let limit = MAX_MISSED_TURNS * self.chain.head.authorities.len();

        self.attendance.0.iter().filter(|(_, missed)| **missed >= limit).map(|(id, _)| *id).collect()
    }
}
