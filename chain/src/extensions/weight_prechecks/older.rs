//! The checks before a call about weights under runtimes 425 and 495. They are not in `old_rules`, because they share
//! their single steps with today's checks.
//!
//! Rules, in the order of the checks:
//! 1. The lists of a batch have equal lengths. Under runtime 495 a batch has from one item to one for each subnet.
//! 2. The hotkey needs the stake for weights on every subnet that the call names, and under Null the permit.
//! 3. A reveal needs a commit that is due. A timelocked commit cannot name a round that has passed.
//! 4. A single row or commit must keep the rate limit.
//! 5. Under runtime 425, the mempool lets a row pass while commit-reveal is on.

use super::{Prechecks, mechanism_of};
use crate::{calls::prelude::*, ledger::epochs::Mechanism};

impl Prechecks<'_> {
    pub(super) fn check_as_before(&self, call: &Call) -> Result<(), CallError> {
        match call {
            Call::BatchSetWeights { netuids, weights, version_keys } => {
                self.check_batch(netuids, &[weights.len(), version_keys.len()])
            }
            Call::BatchCommitWeights { netuids, commit_hashes } => {
                self.check_batch(netuids, &[commit_hashes.len()])
            }
            _ => mechanism_of(call).map_or(Ok(()), |mechanism| self.check_single(mechanism, call)),
        }
    }

    /// Checks a batch over several subnets. `lengths` are those of its other lists.
    fn check_batch(&self, netuids: &[u16], lengths: &[usize]) -> Result<(), CallError> {
        ensure(lengths.iter().all(|length| *length == netuids.len()), CallError::InputLengthsUnequal)?;
        self.check_length(netuids.len())?;
        netuids.iter().try_for_each(|netuid| self.check_stake(*netuid))
    }

    fn check_single(&self, mechanism: Mechanism, call: &Call) -> Result<(), CallError> {
        let netuid = mechanism.netuid;
        if let Call::BatchRevealWeights { reveals, .. } = call {
            self.check_length(reveals.len())?;
        }

        // In a block, a call for root or for a mechanism that does not exist passes here. The call itself reports
        // that.
        let index = if self.is_pool {
            mechanism.index()
        } else {
            epochs::existing(self.state, mechanism).filter(|_| netuid != ROOT)
        };
        let Some(index) = index else { return Ok(()) };
        self.check_stake(netuid)?;

        match call {
            Call::RevealWeights { reveal, .. } => {
                self.check_reveals(netuid, index, std::slice::from_ref(reveal))
            }
            Call::BatchRevealWeights { reveals, .. } => self.check_reveals(netuid, index, reveals),
            Call::CommitTimelockedWeights { commit, round, .. }
                if self.has_passed(netuid, commit, *round) =>
            {
                Err(CallError::InvalidRevealRound)
            }
            Call::CommitTimelockedWeights { .. } if !self.is_strict => Ok(()),
            Call::CommitTimelockedWeights { .. } | Call::CommitWeights { .. } => {
                self.check_rate(mechanism, CallError::CommittingWeightsTooFast)
            }
            // What remains sets weights openly. Commit-reveal forbids that, but the mempool of runtime 425 lets it
            // pass.
            _ if params::subnet(self.state, netuid).commit_reveal_enabled => {
                ensure(self.is_pool && !self.is_strict, CallError::CommitRevealEnabled)
            }
            _ => self.check_rate(mechanism, CallError::SettingWeightsTooFast),
        }
    }
}
