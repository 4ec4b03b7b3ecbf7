//! Setting weights, openly or by commit and reveal (yuma.md section 10). *Weights* are a validator's scores for the
//! miners of a subnet. They decide the emissions of the next epoch.
//!
//! All weights are stored by `check_and_store_weights`: from `set_weights`, from a reveal, or when the block step opens
//! a timelocked commit (`step/timelocks.rs`). Its callers undo the writes of a failure, so a reveal may remove its
//! commit before the weights are checked.
//!
//! A subnet can run several incentive mechanisms. Weights and commits are stored under a mechanism's *storage index*,
//! `netuid + 4096 * number`. `Mechanism::index` only computes it, and `epochs::existing` also checks that the mechanism
//! exists.
//!
//! Rules for all weights:
//! 1. Values are scaled so that the largest becomes 65,535. The *row* (a validator's list of weights) is stored in the
//!    submitted order, zeros included.
//! 2. A neuron that sets only a weight for itself needs neither a permit nor a minimum number of entries.
//!
//! Rules for commit-reveal, which hides weights until copying them is no longer useful:
//! 3. A commit sets the neuron's `last_update` to the current block, because that is when the validator chose its
//!    weights. A reveal does not change `last_update`.
//! 4. A commit can be revealed exactly `reveal_period` epochs later. A single reveal also removes the hotkey's older
//!    commits. A batch reveal removes only the commits that it reveals.
//! 5. Revealed weights must pass the same checks as weights that are set openly. Only the rate limit is skipped,
//!    because it was checked at the time of the commit.
//! 6. This module stores timelocked commits but does not reveal them. The per-block logic in `step` does that later.
//!    A commit that is encrypted for the public drand beacon is refused, because it could never be revealed.
//!
//! Null consensus changes who may submit weights, how many, and how they are stored (`extensions/null`). Some
//! checks come before all that are here (`extensions/weight_prechecks`).
//!
//! Deviation: if `set_weights` names root or a subnet that does not exist, the error reports the invalid subnet instead
//! of "commit-reveal is enabled". Commits on root are rejected. Root has no epochs, so a commit there would never be
//! revealed or removed.

use super::prelude::*;
use crate::{
    call::Reveal,
    extensions::{drand::Ciphertext, null},
    ledger::{
        commits::{HashCommit, MAX_OPEN_COMMITS},
        epochs::Mechanism,
        null::is_null,
    },
};
use std::collections::BTreeSet;
use taonet_subnets::yuma::{
    Row,
    submission::{Commitment, max_upscale, sealed_hash},
};

/// The version of timelocked commits on this network.
pub const COMMIT_REVEAL_VERSION: u16 = 4;

/// The maximum number of bytes of a timelocked commit. This is enough for the weights of 1,000 UIDs, about four times
/// as many as a full subnet has.
pub(crate) const MAX_SEALED_BYTES: usize = 5_000;

/// Weights of a validator.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Submission<'s> {
    pub(crate) uids: &'s [u16],
    pub(crate) values: &'s [u16],
    pub(crate) version_key: u64,
}

/// Sets the weights of the hotkey `origin` openly.
pub(super) fn set_weights(
    state: &mut Overlay<'_>,
    now: u64,
    origin: &AccountId,
    mechanism: Mechanism,
    submission: Submission<'_>,
) -> CallResult {
    let netuid = mechanism.netuid;
    // With commit-reveal, weights must stay hidden for a while, so that other validators cannot copy them.
    let is_subnet = netuid != ROOT && subnets::exists(state, netuid);
    let is_hidden = is_subnet && params::subnet(state, netuid).commit_reveal_enabled;
    ensure(!is_hidden, CallError::CommitRevealEnabled)?;

    check_and_store_weights(state, now, origin, mechanism, submission)
}

/// Checks and stores weights. They come either from `set_weights` or from a reveal.
pub(crate) fn check_and_store_weights(
    state: &mut Overlay<'_>,
    now: u64,
    hotkey: &AccountId,
    mechanism: Mechanism,
    submission: Submission<'_>,
) -> CallResult {
    let (index, uid) = check(state, now, hotkey, mechanism, submission)?;
    let Mechanism { netuid, number } = mechanism;

    // Only the proportions matter, so the values are scaled up to use all 16 bits.
    let values =
        if is_null(state, netuid) { submission.values.to_vec() } else { max_upscale(submission.values) };
    let row: Row = submission.uids.iter().copied().zip(values).collect();
    epochs::set_weights(state, index, uid, &row);

    // `last_update` says when the validator chose its weights. With commit-reveal, the commit has set it already.
    if !params::subnet(state, netuid).commit_reveal_enabled {
        epochs::set_last_update(state, index, uid, now);
    }

    Ok(vec![Event::WeightsSet { netuid, mechanism: number, uid }])
}

/// Checks whether weights would be accepted if they were revealed in block `now`.
///
/// # Errors
/// The error with which the reveal would fail.
pub fn check_revealed(
    state: &dyn StateRead,
    now: u64,
    hotkey: &AccountId,
    mechanism: Mechanism,
    reveal: &Reveal,
) -> Result<(), CallError> {
    check(state, now, hotkey, mechanism, submission(reveal)).map(drop)
}

/// Checks that `hotkey` can set these weights. Returns the mechanism's storage index and the neuron's UID.
fn check(
    state: &dyn StateRead,
    now: u64,
    hotkey: &AccountId,
    mechanism: Mechanism,
    submission: Submission<'_>,
) -> Result<(u16, u16), CallError> {
    let Submission { uids, values, version_key } = submission;

    // Blocks from before a correction of these checks are replayed with the checks of their time.
    if let Some(old) = old_rules::weights::check(state, now, hotkey, mechanism, uids, values, version_key) {
        return old;
    }

    // The order of the checks is subtensor's, so a call with several faults gets the same error. First: is there
    // such a subnet, and can the list fit it?
    let netuid = mechanism.netuid;
    let uid = neurons::uid(state, netuid, hotkey);
    if let Some(uid) = uid {
        null::check_permit(state, netuid, uid)?;
    }
    ensure(netuid != ROOT, CallError::CanNotSetRootNetworkWeights)?;
    ensure(uids.len() == values.len(), CallError::WeightVecNotEqualSize)?;
    let index = epochs::existing(state, mechanism).ok_or(CallError::MechanismDoesNotExist)?;
    let rules = params::subnet(state, netuid);
    let neuron_count = neurons::count(state, netuid);
    ensure(uids.len() <= neuron_count, CallError::UidsLengthExceedUidsInSubNet)?;
    let most = null::most_weights(state, netuid);
    ensure(uids.len() <= most, CallError::TooManyWeightsForNullMechanism)?;

    // May this hotkey set weights? It needs a UID on the subnet, and enough stake unless it is the owner's.
    let uid = uid.ok_or(CallError::HotKeyNotRegisteredInSubNet)?;
    let is_owner = subnets::subnet(state, netuid).and_then(|subnet| subnet.owner_hotkey) == Some(*hotkey);
    let has_stake =
        || children::stake_weight(state, netuid, hotkey) >= params::network(state).stake_threshold;
    ensure(is_owner || has_stake(), CallError::NotEnoughStakeToSetWeights)?;

    // The owner raises the version key to shut out validators that run outdated code.
    ensure(version_key >= rules.weights_version_key, CallError::IncorrectWeightVersionKey)?;
    let has_waited = rules.commit_reveal_enabled || has_waited(state, mechanism, uid, now);
    ensure(has_waited, CallError::SettingWeightsTooFast)?;

    // A permit goes to the neurons with the most stake. Without one, a neuron may only name itself.
    let is_self_weight = uids == [uid];
    let has_permit = is_self_weight || is_owner || epochs::has_permit(state, netuid, uid);
    ensure(has_permit, CallError::NeuronNoValidatorPermit)?;

    // Is the list sound? It must name enough UIDs, each of them once, and all must exist.
    let distinct: BTreeSet<u16> = uids.iter().copied().collect();
    ensure(distinct.len() == uids.len(), CallError::DuplicateUids)?;
    let exist = distinct.last().is_none_or(|&largest| usize::from(largest) < neuron_count);
    ensure(exist, CallError::UidVecContainInvalidOne)?;
    let least = neuron_count.min(most).min(usize::from(rules.min_allowed_weights));
    ensure(is_self_weight || uids.len() >= least, CallError::WeightVecLengthIsLow)?;

    Ok((index, uid))
}

/// Whether a neuron has waited long enough since its last update in a mechanism.
pub(crate) fn has_waited(state: &dyn StateRead, mechanism: Mechanism, uid: u16, now: u64) -> bool {
    let last = mechanism.index().map_or_default(|index| epochs::last_update(state, index));
    let last = last.get(usize::from(uid)).copied().unwrap_or(0);
    params::has_waited(last, now, params::subnet(state, mechanism.netuid).weights_set_rate_limit)
}

/// Stores a hash of weights as a commit of the hotkey `origin`.
pub(super) fn commit(
    state: &mut Overlay<'_>,
    now: u64,
    origin: &AccountId,
    mechanism: Mechanism,
    hash: &Hash,
) -> CallResult {
    let Mechanism { netuid, number } = mechanism;
    let (index, uid) = check_commit(state, now, origin, mechanism, COMMIT_REVEAL_VERSION)?;
    let mut queue = Queue::read(state, now, origin, netuid, index);
    ensure(queue.open.len() < MAX_OPEN_COMMITS, CallError::TooManyUnrevealedCommits)?;

    queue.open.push(HashCommit { hash: *hash, epoch: queue.epoch, block: now });
    commits::put_by_hash(state, index, origin, &queue.open);
    epochs::set_last_update(state, index, uid, now);

    Ok(vec![Event::WeightsCommitted { hotkey: *origin, netuid, mechanism: number, hash: *hash }])
}

/// The maximum number of timelocked commits per mechanism and epoch. It is enough for 256 neurons with
/// `MAX_OPEN_COMMITS` commits each.
const MAX_TIMELOCKED: usize = 256 * MAX_OPEN_COMMITS;

/// A timelocked commit.
#[derive(Clone, Copy, Debug)]
pub(super) struct Sealed<'s> {
    pub(super) bytes: &'s [u8],
    /// The commit can be decrypted once the timelock beacon reaches this round.
    pub(super) round: u64,
    pub(super) version: u16,
}

/// Stores encrypted weights as a commit of the hotkey `origin`. The block step may drop the commit later, with
/// `UnreadableTimelock` or `TimelockExpired`.
pub(super) fn commit_timelocked(
    state: &mut Overlay<'_>,
    now: u64,
    origin: &AccountId,
    mechanism: Mechanism,
    Sealed { bytes, round, version }: Sealed<'_>,
) -> CallResult {
    let Mechanism { netuid, number } = mechanism;
    let of_null = null::most_sealed_bytes(state, netuid);
    let is_strict = has_rule(state, RuntimeRule::StrictWeightChecks);
    let too_long = if is_strict || of_null.is_some() {
        CallError::CommitPayloadTooLarge
    } else {
        CallError::CommitTooLong
    };
    let size = ensure(bytes.len() <= of_null.unwrap_or(MAX_SEALED_BYTES), too_long);

    let commit = check_commit(state, now, origin, mechanism, version);
    // The size is reported last. Older rules, such as those of runtime 425, report it first.
    let (index, uid) =
        if is_strict { commit.and_then(|found| size.map(|()| found)) } else { size.and(commit) }?;

    let epoch = commits::now_epoch(state, netuid, now);
    null::forget_commit(state, netuid, index, epoch, origin);
    let all = commits::timelocked(state, index, epoch);
    let own = all.iter().filter(|commit| commit.hotkey == *origin).count();
    // The total needs its own limit: commits of deregistered hotkeys stay, so more than 256 hotkeys can have commits.
    let most = added_params::subnet(state, netuid).max_timelocked_commits;
    let has_room = own < usize::from(most) && all.len() < MAX_TIMELOCKED;
    ensure(has_room, CallError::TooManyUnrevealedCommits)?;
    timelocks::check_beacon(state, Ciphertext::read(bytes))?;

    commits::push_timelocked(state, index, epoch, origin, now, round, bytes);
    epochs::set_last_update(state, index, uid, now);

    let hash = Hash(old_rules::weights::hash_with_length(state, bytes).unwrap_or_else(|| sealed_hash(bytes)));
    Ok(vec![Event::TimelockedWeightsCommitted { hotkey: *origin, netuid, mechanism: number, hash, round }])
}

/// Runs the checks that both kinds of commit share. Returns the mechanism's storage index and the neuron's UID.
fn check_commit(
    state: &dyn StateRead,
    now: u64,
    origin: &AccountId,
    mechanism: Mechanism,
    version: u16,
) -> Result<(u16, u16), CallError> {
    let netuid = mechanism.netuid;
    ensure(netuid != ROOT, CallError::CanNotSetRootNetworkWeights)?;
    let index = epochs::existing(state, mechanism).ok_or(CallError::MechanismDoesNotExist)?;
    ensure(params::subnet(state, netuid).commit_reveal_enabled, CallError::CommitRevealDisabled)?;
    ensure(version == COMMIT_REVEAL_VERSION, CallError::IncorrectCommitRevealVersion)?;

    let uid = neurons::uid(state, netuid, origin).ok_or(CallError::HotKeyNotRegisteredInSubNet)?;
    null::check_permit(state, netuid, uid)?;
    ensure(has_waited(state, mechanism, uid, now), CallError::CommittingWeightsTooFast)?;
    Ok((index, uid))
}

/// Reveals the weights of a commit of the hotkey `origin`.
pub(super) fn reveal(
    state: &mut Overlay<'_>,
    now: u64,
    origin: &AccountId,
    mechanism: Mechanism,
    reveal: &Reveal,
) -> CallResult {
    let Mechanism { netuid, number } = mechanism;
    ensure(params::subnet(state, netuid).commit_reveal_enabled, CallError::CommitRevealDisabled)?;
    let index = mechanism.index().ok_or(CallError::NoWeightsCommitFound)?;

    let mut queue = Queue::read(state, now, origin, netuid, index);
    let hash = hash(origin, index, reveal);
    let position = match queue.position(&hash) {
        Err(_) if queue.expired.contains(&hash) => Err(CallError::ExpiredWeightCommit),
        Err(_) if queue.open.is_empty() => Err(CallError::NoWeightsCommitFound),
        position => position,
    }?;

    queue.check_time(position)?;
    // The hotkey's older commits are dropped together with this one.
    queue.open.drain(..=position);
    commits::put_by_hash(state, index, origin, &queue.open);

    let mut events = check_and_store_weights(state, now, origin, mechanism, submission(reveal))?;
    events.push(Event::WeightsRevealed { hotkey: *origin, netuid, mechanism: number, hash });
    Ok(events)
}

/// Reveals several commits of the hotkey `origin` in mechanism 0, in the given order.
pub(super) fn batch_reveal(
    state: &mut Overlay<'_>,
    now: u64,
    origin: &AccountId,
    netuid: u16,
    reveals: &[Reveal],
) -> CallResult {
    let mechanism = Mechanism { netuid, number: 0 };
    ensure(params::subnet(state, netuid).commit_reveal_enabled, CallError::CommitRevealDisabled)?;
    let index = mechanism.index().ok_or(CallError::NoWeightsCommitFound)?;

    let mut queue = Queue::read(state, now, origin, netuid, index);
    let has_commits = !queue.open.is_empty() || !queue.expired.is_empty();
    ensure(has_commits, CallError::NoWeightsCommitFound)?;

    let hashes: Vec<Hash> = reveals.iter().map(|reveal| hash(origin, index, reveal)).collect();
    ensure(!hashes.iter().any(|hash| queue.expired.contains(hash)), CallError::ExpiredWeightCommit)?;
    for hash in &hashes {
        queue.check_time(queue.position(hash)?)?;
    }

    let mut events = Vec::new();
    for (reveal, hash) in reveals.iter().zip(&hashes) {
        queue.open.remove(queue.position(hash)?);
        events.extend(check_and_store_weights(state, now, origin, mechanism, submission(reveal))?);
    }

    commits::put_by_hash(state, index, origin, &queue.open);
    events.push(Event::WeightsBatchRevealed { hotkey: *origin, netuid, hashes });
    Ok(events)
}

/// The hash that a validator must have committed for this reveal. Clients compute it too, so it cannot change.
pub(crate) fn hash(hotkey: &AccountId, storage_index: u16, reveal: &Reveal) -> Hash {
    let Reveal { uids, values, salt, version_key } = reveal;
    let commitment =
        Commitment { hotkey: &hotkey.0, storage_index, uids, values, salt, version_key: *version_key };
    Hash(commitment.hash())
}

fn submission(reveal: &Reveal) -> Submission<'_> {
    Submission { uids: &reveal.uids, values: &reveal.values, version_key: reveal.version_key }
}

/// The hash commits of one hotkey, oldest first, split into expired commits and open commits. This is a copy: callers
/// store `open` again with `commits::put_by_hash`, which is how the expired commits get removed.
struct Queue {
    /// The hashes of the oldest commits, which can no longer be revealed.
    expired: Vec<Hash>,
    /// The other commits, oldest first.
    open: Vec<HashCommit>,
    epoch: u64,
    reveal_period: u64,
}

impl Queue {
    fn read(state: &dyn StateRead, now: u64, hotkey: &AccountId, netuid: u16, index: u16) -> Queue {
        let epoch = commits::now_epoch(state, netuid, now);
        let reveal_period = params::subnet(state, netuid).reveal_period;
        let mut open = commits::by_hash(state, index, hotkey);
        let is_expired = |commit: &HashCommit| commit.time().is_expired(epoch, reveal_period);
        // The search stops at the first commit that has not expired. Any commits after that one stay in `open`.
        let expired = open.iter().take_while(|commit| is_expired(commit)).count();
        let expired = open.drain(..expired).map(|commit| commit.hash).collect();
        Queue { expired, open, epoch, reveal_period }
    }

    fn position(&self, hash: &Hash) -> Result<usize, CallError> {
        let position = self.open.iter().position(|commit| commit.hash == *hash);
        position.ok_or(CallError::InvalidRevealCommitHashNotMatch)
    }

    /// Checks that the commit at a position can be revealed in this epoch.
    fn check_time(&self, position: usize) -> Result<(), CallError> {
        let due = self.open.get(position).map(|commit| commit.epoch.saturating_add(self.reveal_period));
        ensure(due == Some(self.epoch), CallError::RevealTooEarly)
    }
}
