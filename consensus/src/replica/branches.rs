//! Finds the branch on which a certificate was signed.
//!
//! A revert, or the recovery from a lost quorum, begins a new branch. The blocks before it keep their certificates.
//! A node that fetches the chain from its beginning must therefore accept certificates of earlier branches. Every other
//! node has those blocks, and accepts only the present branch, so that no peer can bring a reverted block back.

use super::Replica;
use crate::store::Store;
use taonet_chain::{AuthoritySetChange, Certificate, LightChain, Network};

/// How many of the first branches, and of the latest ones, are tried for a certificate. A certificate does not name its
/// branch, and each try checks one signature.
const MAX_TRIED_BRANCHES: usize = 4_096;

/// The branches whose certificates a node accepts.
#[derive(Clone, Copy, Debug)]
pub(super) struct Branches {
    present: Network,
    /// The branch of the last certificate; `None` if only the present branch is accepted.
    last: Option<u32>,
}

impl Branches {
    /// The network on which the first vote of a certificate is valid, or else the present one.
    pub(super) fn of(&mut self, certificate: &Certificate) -> Network {
        let Some(last) = &mut self.last else { return self.present };
        let Some(vote) = certificate.votes().next() else { return self.present };

        // Try the likely branches first. The number of tries is limited, because each checks a signature.
        let on = |branch| Network { branch, ..self.present };
        let first = (0..self.present.branch).take(MAX_TRIED_BRANCHES);
        let latest = (0..self.present.branch).skip(MAX_TRIED_BRANCHES).rev().take(MAX_TRIED_BRANCHES);
        let mut branches = [*last, self.present.branch].into_iter().chain(first).chain(latest);

        *last = branches.find(|branch| vote.verify(&on(*branch))).unwrap_or(self.present.branch);
        on(*last)
    }

    /// Like [`LightChain::apply`], on the branch of the change.
    pub(super) fn apply(
        &mut self,
        light: &mut LightChain,
        change: &AuthoritySetChange,
    ) -> Result<(), taonet_chain::BlockError> {
        let network = self.of(&change.certified.certificate);

        // Work on a copy, so that `light` stays as it is if the change is invalid.
        let mut moved = LightChain::at(network, light.height(), light.authorities().clone());
        moved.apply(change)?;
        *light = moved;
        Ok(())
    }
}

impl<S: Store> Replica<S> {
    /// The branches that this node accepts now. `last` is tried first.
    pub(super) fn branches(&self, last: u32) -> Branches {
        let present = self.config.network;
        let began_empty = !self.signing.may_sign() || self.config.trust_empty;
        Branches { present, last: (present.branch > 0 && began_empty).then_some(last) }
    }
}
