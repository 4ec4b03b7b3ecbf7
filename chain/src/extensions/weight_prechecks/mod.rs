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
//! 1. The lists of a call have equal lengths. A batch has from one item to one for each subnet, and names no subnet
//!    twice. One item that fails a check refuses the whole batch.
//! 2. The hotkey needs a UID and the stake for weights, and under Null the permit. The mechanism must exist.
//! 3. A row has no more weights than the subnet has UIDs.
//! 4. The call fits the subnet's setting of commit-reveal. An open row needs the version key and a permit, and a reveal
//!    a commit that is due. A timelocked commit needs a round that has not passed, the right version, and room.
//! 5. A row or a commit must keep the rate limit.
//!
//! Deviations: outside the pool, a call for a subnet or mechanism that does not exist reports that first. A round that
//! a client has predicted may have passed a few blocks ago.

mod older;

use super::{null, weight_batches};
use crate::{
    call::Reveal,
    calls::{prelude::*, weights},
    extensions::drand::Ciphertext,
    ledger::{epochs::Mechanism, null::is_null},
};
use std::collections::BTreeSet;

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
pub(super) const fn mechanism_of(call: &Call) -> Option<Mechanism> {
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

/// The calls of which a batch consists. Any other call is returned as it is.
pub(super) fn single_calls(call: &Call) -> Result<Vec<Call>, CallError> {
    match call {
        Call::BatchSetWeights { netuids, weights, version_keys } => {
            weight_batches::rows(netuids, weights, version_keys)
        }
        Call::BatchCommitWeights { netuids, commit_hashes } => {
            weight_batches::commits(netuids, commit_hashes)
        }
        Call::BatchRevealWeights { netuid, reveals } => {
            let single = |reveal| Call::RevealWeights { netuid: *netuid, mechanism: 0, reveal };
            Ok(reveals.iter().cloned().map(single).collect())
        }
        _ => Ok(vec![call.clone()]),
    }
}

/// The UIDs and the values that a single call sets or reveals.
fn row_of(call: &Call) -> Option<(&[u16], &[u16])> {
    match call {
        Call::SetWeights { uids, values, .. }
        | Call::SetMechanismWeights { uids, values, .. }
        | Call::RevealWeights { reveal: Reveal { uids, values, .. }, .. } => Some((uids, values)),
        _ => None,
    }
}

/// What the checks of one call need to know.
struct Prechecks<'a> {
    state: &'a dyn StateRead,
    now: u64,
    hotkey: &'a AccountId,
    /// False only under runtime 425, which makes fewer checks.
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
        let is_batch = matches!(call, Call::BatchSetWeights { .. } | Call::BatchCommitWeights { .. });
        if !is_batch && mechanism_of(call).is_none() {
            return Ok(());
        }
        if old_rules::subnets_495::has_fewer_prechecks(self.state) {
            return self.check_as_before(call);
        }

        let calls = single_calls(call)?;
        let items = Vec::from_iter(calls.iter().filter_map(|call| Some((mechanism_of(call)?, call))));
        for (_, call) in &items {
            let has_equal_lists = row_of(call).is_none_or(|(uids, values)| uids.len() == values.len());
            ensure(has_equal_lists, CallError::WeightVecNotEqualSize)?;
        }
        self.check_length(items.len())?;

        let mut netuids = BTreeSet::new();
        for (mechanism, _) in &items {
            ensure(netuids.insert(mechanism.netuid) || !is_batch, CallError::InvalidValue)?;
            self.check_signer(*mechanism)?;
        }

        // Each step sees all items before the next step begins, which decides the error of a batch.
        for step in [Self::check_row_length, Self::check_mode, Self::check_turn] {
            items.iter().try_for_each(|(mechanism, call)| step(self, *mechanism, call))?;
        }
        Ok(())
    }

    /// Checks that the hotkey may submit weights for this mechanism.
    fn check_signer(&self, mechanism: Mechanism) -> Result<(), CallError> {
        let exists =
            ensure(epochs::existing(self.state, mechanism).is_some(), CallError::MechanismDoesNotExist);
        ensure(mechanism.netuid != ROOT, CallError::CanNotSetRootNetworkWeights)?;
        if !self.is_pool {
            exists?;
        }
        self.uid(mechanism.netuid)?;
        self.check_stake(mechanism.netuid)?;
        exists
    }

    fn uid(&self, netuid: u16) -> Result<u16, CallError> {
        neurons::uid(self.state, netuid, self.hotkey).ok_or(CallError::HotKeyNotRegisteredInSubNet)
    }

    fn check_row_length(&self, Mechanism { netuid, .. }: Mechanism, call: &Call) -> Result<(), CallError> {
        let Some((uids, _)) = row_of(call) else { return Ok(()) };
        ensure(uids.len() <= neurons::count(self.state, netuid), CallError::UidsLengthExceedUidsInSubNet)?;
        ensure(
            uids.len() <= null::most_weights(self.state, netuid),
            CallError::TooManyWeightsForNullMechanism,
        )
    }

    /// Checks that the subnet takes this kind of call, and what is particular to that kind.
    fn check_mode(&self, mechanism: Mechanism, call: &Call) -> Result<(), CallError> {
        let Prechecks { state, hotkey, .. } = *self;
        let netuid = mechanism.netuid;
        let rules = params::subnet(state, netuid);

        match call {
            Call::SetWeights { uids, version_key, .. }
            | Call::SetMechanismWeights { uids, version_key, .. } => {
                ensure(!rules.commit_reveal_enabled, CallError::CommitRevealEnabled)?;
                ensure(*version_key >= rules.weights_version_key, CallError::IncorrectWeightVersionKey)?;
                let uid = self.uid(netuid)?;
                let is_owner =
                    subnets::subnet(state, netuid).is_some_and(|subnet| subnet.owner_hotkey == Some(*hotkey));
                let has_permit = *uids == [uid] || is_owner || epochs::has_permit(state, netuid, uid);
                ensure(has_permit, CallError::NeuronNoValidatorPermit)
            }
            _ if !rules.commit_reveal_enabled => Err(CallError::CommitRevealDisabled),
            Call::RevealWeights { reveal, .. } => {
                let index = mechanism.index().ok_or(CallError::MechanismDoesNotExist)?;
                self.check_reveals(netuid, index, std::slice::from_ref(reveal))
            }
            Call::CommitTimelockedWeights { commit, round, version, .. } => {
                ensure(!self.has_passed(netuid, commit, *round), CallError::InvalidRevealRound)?;
                ensure(*version == weights::COMMIT_REVEAL_VERSION, CallError::IncorrectCommitRevealVersion)?;
                let most = null::most_sealed_bytes(state, netuid).unwrap_or(weights::MAX_SEALED_BYTES);
                ensure(commit.len() <= most, CallError::CommitPayloadTooLarge)
            }
            _ => Ok(()),
        }
    }

    /// Checks the rate limit, which a reveal does not have.
    fn check_turn(&self, mechanism: Mechanism, call: &Call) -> Result<(), CallError> {
        match call {
            Call::RevealWeights { .. } => Ok(()),
            Call::SetWeights { .. } | Call::SetMechanismWeights { .. } => {
                self.check_rate(mechanism, CallError::SettingWeightsTooFast)
            }
            _ => self.check_rate(mechanism, CallError::CommittingWeightsTooFast),
        }
    }

    /// A batch needs at least one item, and can have at most one for each subnet.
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
