//! The checks that come before each call about weights (yuma.md section 10.5). Subtensor calls them guards.
//!
//! `dispatch` calls `check` before the call's own checks in `calls/weights.rs`, so an error from here takes precedence.
//! `substrate/free_failures.rs` calls `check_for_pool` for an *extrinsic*, a transaction in Substrate's format. If that
//! fails, the mempool (the *pool*) rejects the extrinsic. If it passes, the extrinsic may enter a block even though its
//! call then fails. Block execution asks the same question, so both functions affect which blocks are valid.
//!
//! A *row* is one validator's list of weights. A *round* is the block height at which a timelocked commit can be
//! opened, and an `index` is the storage key of one mechanism of a subnet.
//!
//! Rules, in the order of the checks:
//! 1. The lists of a batch have equal lengths. Under runtime 495 a batch has from one item to one for each subnet.
//! 2. The hotkey needs the stake for weights on every subnet that the call names, and under Null the permit.
//! 3. A reveal needs a commit that is due. A timelocked commit cannot name a round that has passed.
//! 4. A single row or commit must keep the rate limit.
//! 5. The pool makes these checks for an extrinsic. Under runtime 425, it lets a row pass while commit-reveal is on.
//!
//! Deviations: outside the pool, a single call for root, or for a subnet or mechanism that does not exist, reports that
//! instead. A round that a client has predicted may have passed a few blocks ago.

use super::null;
use crate::{
    call::Reveal,
    calls::{prelude::*, weights},
    extensions::drand::Ciphertext,
    ledger::{epochs::Mechanism, null::is_null},
};

/// The most blocks by which a commit can miss a round that its client has predicted. Mainnet leaves a
/// client 36 seconds or more to send the commit, and fast blocks would leave it less than one.
const MAX_ROUND_DELAY: u64 = 32;

/// Checks a call of `hotkey` in block `now`. Calls that are not about weights pass.
pub(crate) fn check(
    state: &dyn StateRead,
    now: u64,
    hotkey: &AccountId,
    call: &Call,
) -> Result<(), CallError> {
    if old_rules::weights::skips_prechecks(state) {
        return Ok(());
    }
    Prechecks::new(state, now, hotkey).check(call)
}

/// Like [`check`], for an extrinsic that is still in the mempool.
pub(super) fn check_for_pool(
    state: &dyn StateRead,
    now: u64,
    hotkey: &AccountId,
    call: &Call,
) -> Result<(), CallError> {
    Prechecks { is_pool: true, ..Prechecks::new(state, now, hotkey) }.check(call)
}

/// The mechanism that a call about weights is for; `None` for other calls, and for batches over several subnets.
const fn mechanism_of(call: &Call) -> Option<Mechanism> {
    match *call {
        Call::SetWeights { netuid, .. } | Call::BatchRevealWeights { netuid, .. } => {
            Some(Mechanism { netuid, number: 0 })
        }
        Call::SetMechanismWeights { netuid, mechanism, .. }
        | Call::CommitWeights { netuid, mechanism, .. }
        | Call::CommitTimelockedWeights { netuid, mechanism, .. }
        | Call::RevealWeights { netuid, mechanism, .. } => Some(Mechanism { netuid, number: mechanism }),
        _ => None,
    }
}

/// What the checks of one call need to know.
struct Prechecks<'a> {
    state: &'a dyn StateRead,
    now: u64,
    hotkey: &'a AccountId,
    /// Whether the stricter checks of runtime 495 apply.
    is_strict: bool,
    /// Whether the mempool is asking, and not the execution of a block.
    is_pool: bool,
}

impl<'a> Prechecks<'a> {
    fn new(state: &'a dyn StateRead, now: u64, hotkey: &'a AccountId) -> Prechecks<'a> {
        let is_strict = has_rule(state, RuntimeRule::StrictWeightChecks);
        Prechecks { state, now, hotkey, is_strict, is_pool: false }
    }

    fn check(&self, call: &Call) -> Result<(), CallError> {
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

    /// Under runtime 495, a batch needs at least one item, and can have at most one for each subnet.
    fn check_length(&self, items: usize) -> Result<(), CallError> {
        let fits = !self.is_strict || (1..=subnets::netuids(self.state).len()).contains(&items);
        ensure(fits, CallError::InvalidBatchLength)
    }

    /// Checks that the hotkey has enough stake to set weights, or is the subnet's registered owner hotkey.
    fn check_stake(&self, netuid: u16) -> Result<(), CallError> {
        let Prechecks { state, hotkey, .. } = *self;
        let uid = neurons::uid(state, netuid, hotkey);
        if is_null(state, netuid) {
            null::check_permit(state, netuid, uid.ok_or(CallError::HotKeyNotRegisteredInSubNet)?)?;
        }

        let owner_hotkey = subnets::subnet(state, netuid).and_then(|subnet| subnet.owner_hotkey);
        let threshold = params::network(state).stake_threshold;
        let is_exempt = threshold == 0 || (uid.is_some() && owner_hotkey == Some(*hotkey));
        let has_stake = is_exempt || children::stake_weight(state, netuid, hotkey) >= threshold;
        ensure(has_stake, CallError::NotEnoughStakeToSetWeights)
    }

    /// Checks that each reveal matches a commit that is due in this epoch. A commit that has expired is "too early" as
    /// well (matches subtensor).
    fn check_reveals(&self, netuid: u16, index: u16, reveals: &[Reveal]) -> Result<(), CallError> {
        let Prechecks { state, now, hotkey, .. } = *self;
        let all = commits::by_hash(state, index, hotkey);
        ensure(!all.is_empty(), CallError::NoWeightsCommitFound)?;

        let due =
            commits::now_epoch(state, netuid, now).checked_sub(params::subnet(state, netuid).reveal_period);
        for hash in reveals.iter().map(|reveal| weights::hash(hotkey, index, reveal)) {
            let commit =
                all.iter().find(|commit| commit.hash == hash).ok_or(CallError::NoWeightsCommitFound)?;
            ensure(due == Some(commit.epoch), CallError::RevealTooEarly)?;
        }
        Ok(())
    }

    /// Whether a timelocked commit names a round that has passed. The newest round is the height of the last block.
    fn has_passed(&self, netuid: u16, commit: &[u8], round: u64) -> bool {
        let delay = self.now.saturating_sub(1).saturating_sub(round);
        match delay {
            0 => false,
            // A short delay is forgiven if a client has predicted the round. The SDK does so for all its commits,
            // which have drand's format, and taonet's own clients name the block of an epoch.
            1..=MAX_ROUND_DELAY => {
                let last = subnets::state_of(self.state, netuid).unwrap_or_default().clock.last_epoch_block;
                let tempo = params::subnet(self.state, netuid).tempo;
                let is_epoch = round > 0 && last.abs_diff(round).is_multiple_of(tempo.into());
                !is_epoch && Ciphertext::read(commit).is_none()
            }
            _ => true,
        }
    }

    fn check_rate(&self, mechanism: Mechanism, too_fast: CallError) -> Result<(), CallError> {
        match neurons::uid(self.state, mechanism.netuid, self.hotkey) {
            Some(uid) => ensure(weights::has_waited(self.state, mechanism, uid, self.now), too_fast),
            None => ensure(!self.is_strict, CallError::HotKeyNotRegisteredInSubNet),
        }
    }
}
