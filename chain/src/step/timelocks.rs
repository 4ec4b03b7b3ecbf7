//! Opens (decrypts) timelocked weights and commitments (yuma.md section 10.4, peripherals.md section 2).
//!
//! Timelocked data is encrypted for a future round of the beacon ([`crate::beacon`]). Validators timelock their weights
//! so that others cannot copy them in time, and the chain decrypts them here, without a further transaction.
//!
//! Rules for weights:
//! 1. A commit is opened exactly `reveal_period` epochs after the epoch in which it was made. Commits are opened in the
//!    order of their arrival. Commits that missed their reveal epoch are removed unopened. If a subnet's epoch will be
//!    deferred, its commits wait too.
//! 2. Each commit names one round of the *beacon*, which is a block height. Until then, the commit waits. If the round
//!    has come by the block that runs the epoch, the weights count in that epoch. The official SDK names a round three
//!    blocks later, so its weights count from the epoch after.
//! 3. A commit is removed if it cannot be decrypted, is malformed, names another hotkey, or contains invalid weights.
//!    An event says why, also when a commit expires. For a commit in the SDK's format ([`crate::drand`]), the state
//!    keeps the reason too.
//!
//! Rules for commitments:
//! 4. A timelocked field whose round has come leaves its commitment, and its payload is published. A commitment that
//!    has no field left is removed.
//! 5. A field that cannot be opened, or that is empty, stays in the commitment and is marked.

use super::LoadedSubnet;
use crate::{
    beacon::LocalBeacon,
    call::Field,
    calls::{Submission, check_and_store_weights},
    crypto::AccountId,
    error::{CallError, ensure},
    event::Event,
    extensions::drand::{Due, RevealFailure},
    ledger::{
        commits::{self, Timelocked},
        epochs::Mechanism,
        identities::{self, Commitment},
        params,
        timelocks::{self, Dropped},
    },
    old_rules,
    params::NetworkParams,
    state::Overlay,
};
use std::collections::BTreeSet;
use taonet_subnets::yuma::submission::WeightsPayload;

/// The maximum number of late commits that one block opens. A commit is *late* if it is opened in a block in which its
/// subnet runs no epoch. Further late commits wait for the next block. The commits of all subnets could be encrypted
/// for the same beacon round. Without this limit, one block would have to open them all, which would take seconds.
const MAX_OPENED_LATE: usize = 256;

/// The maximum number of weight commits in the SDK's format that one block opens. Each takes more than a millisecond.
/// Further commits wait for the next block.
const MAX_OPENED_OF_SDK: usize = 64;

/// The maximum number of commitments whose timelocked fields one block opens. Each has up to three such fields. Further
/// commitments wait for the next block.
const MAX_OPENED_COMMITMENTS: usize = 16;

/// How many more commits a block may open. Decryption is slow, and no transaction pays for it.
struct Allowance {
    /// Commits of the current subnet, in any format.
    commits: usize,
    /// Commits in the SDK's format, of all subnets.
    sdk_commits: usize,
}

/// Opens the timelocked commits of weights that are due.
pub(super) fn open_weights(
    state: &mut Overlay<'_>,
    live: &[LoadedSubnet],
    network: &NetworkParams,
    height: u64,
) -> Vec<Event> {
    let waiting = commits::waiting(state);
    if waiting.is_empty() {
        return Vec::new();
    }

    let deferred = super::epochs::deferred(state, live, network, height);
    let beacon = LocalBeacon { genesis: params::settings(state).genesis, height };
    let mut late_commits = MAX_OPENED_LATE;
    let mut sdk_commits = MAX_OPENED_OF_SDK;

    let mut events = Vec::new();
    for loaded in live.iter().filter(|loaded| !deferred.contains(&loaded.netuid)) {
        // An epoch needs its weights now, so its subnet is exempt from the limit on late commits.
        let has_epoch = loaded.subnet.clock.counters(loaded.params.tempo).due(height);
        let commits = if has_epoch { usize::MAX } else { late_commits };

        let mut allowance = Allowance { commits, sdk_commits };
        events.extend(open_subnet(state, loaded, &waiting, &beacon, &mut allowance));

        if !has_epoch {
            late_commits = allowance.commits;
        }
        sdk_commits = allowance.sdk_commits;
    }
    events
}

/// Opens the commits of a subnet as far as `allowance` permits, and removes those that have expired.
fn open_subnet(
    state: &mut Overlay<'_>,
    loaded: &LoadedSubnet,
    waiting: &BTreeSet<(u16, u64)>,
    beacon: &LocalBeacon,
    allowance: &mut Allowance,
) -> Vec<Event> {
    let LoadedSubnet { netuid, params, subnet, .. } = loaded;

    // The commits of exactly one epoch are due. Older ones have expired, and newer ones wait.
    let current_epoch = subnet.clock.counters(params.tempo).epoch_of_transactions(beacon.height);
    let Some(due_epoch) = current_epoch.checked_sub(params.reveal_period) else { return Vec::new() };

    let mut events = Vec::new();
    for number in 0..params.mechanism_count {
        let mechanism = Mechanism { netuid: *netuid, number };
        let Some(index) = mechanism.index() else { continue };

        for epoch in commits::epochs_of(waiting, index).take_while(|epoch| *epoch <= due_epoch) {
            let list = CommitList { mechanism, index, epoch };
            if epoch < due_epoch {
                events.extend(drop_expired(state, list, beacon.height));
            } else {
                events.extend(open_due(state, list, beacon, allowance));
            }
        }
    }
    events
}

/// Identifies the timelocked commits that were made in one mechanism during one epoch.
#[derive(Clone, Copy)]
struct CommitList {
    mechanism: Mechanism,
    /// The mechanism's storage index.
    index: u16,
    epoch: u64,
}

/// Removes all commits of a list unopened, because the epoch for their reveal has passed.
fn drop_expired(state: &mut Overlay<'_>, list: CommitList, height: u64) -> Vec<Event> {
    let mut events = Vec::new();
    for commit in commits::timelocked(state, list.index, list.epoch) {
        let sealed = commits::sealed(state, list.index, list.epoch, &commit);
        let is_sdk_format = timelocks::read_commit(state, &sealed).is_some();
        let error = cause_of_expiry(state, &commit);
        events.extend(report(state, list, &commit, is_sdk_format, height, Err(error)));
    }

    commits::keep_timelocked(state, list.index, list.epoch, &Vec::new());
    events
}

/// Opens the commits of a list in the order of their arrival. Those that cannot be opened yet stay for a later block.
fn open_due(
    state: &mut Overlay<'_>,
    list: CommitList,
    beacon: &LocalBeacon,
    allowance: &mut Allowance,
) -> Vec<Event> {
    let mut events = Vec::new();
    let mut kept = Vec::new();
    let mut is_held_up = false;

    for commit in commits::timelocked(state, list.index, list.epoch) {
        if commit.round > beacon.height || allowance.commits == 0 || is_held_up {
            kept.push(commit);
            continue;
        }

        let sealed = commits::sealed(state, list.index, list.epoch, &commit);
        let sdk_ciphertext = timelocks::read_commit(state, &sealed);
        let is_sdk_format = sdk_ciphertext.is_some();
        if is_sdk_format && allowance.sdk_commits == 0 {
            // Later commits wait too, so that a validator's older weights never replace its newer ones.
            is_held_up = true;
            kept.push(commit);
            continue;
        }

        allowance.commits -= 1;
        allowance.sdk_commits -= usize::from(is_sdk_format);
        let opened = match sdk_ciphertext {
            Some(ciphertext) => ciphertext.open(),
            None => beacon.open_native(commit.round, &sealed),
        };
        let result = set_opened(state, beacon.height, list.mechanism, commit.hotkey, opened);
        events.extend(report(state, list, &commit, is_sdk_format, beacon.height, result));
    }

    commits::keep_timelocked(state, list.index, list.epoch, &kept);
    events
}

/// Records what has become of a commit in the block at `height`, and returns the events that report it.
fn report(
    state: &mut Overlay<'_>,
    list: CommitList,
    commit: &Timelocked,
    is_sdk_format: bool,
    height: u64,
    result: Result<Vec<Event>, CallError>,
) -> Vec<Event> {
    // For the SDK's commits, the state keeps the reason of a failure until the validator's next success.
    if is_sdk_format {
        let dropped =
            result.as_ref().err().map(|&error| Dropped { committed: commit.block, block: height, error });
        timelocks::set_dropped(state, list.index, &commit.hotkey, dropped);
    }

    match result {
        Ok(events) => events,
        Err(_) if !is_sdk_format && old_rules::block_step::drops_commits_silently(state) => Vec::new(),
        Err(error) => vec![dropped_event(list.mechanism, commit, error)],
    }
}

/// Why the round of a commit has not come in time. The SDK names a round of the public beacon, unless taonet's *shim*
/// has redirected it to this chain's beacon.
fn cause_of_expiry(state: &Overlay<'_>, commit: &Timelocked) -> CallError {
    match Due::of(commit.round, commit.block) {
        Due::Time(_) if timelocks::accepts_public(state) => CallError::TimelockNeedsShim,
        _ => CallError::TimelockExpired,
    }
}

/// Sets the weights of a commit of `hotkey` if they are valid. `opened` is `None` if it could not be decrypted.
fn set_opened(
    state: &mut Overlay<'_>,
    now: u64,
    mechanism: Mechanism,
    hotkey: AccountId,
    opened: Option<Vec<u8>>,
) -> Result<Vec<Event>, CallError> {
    let payload = opened.as_deref().and_then(WeightsPayload::decode).ok_or(CallError::UnreadableTimelock)?;
    // The payload may name its validator, so that nobody else can commit a copy of the ciphertext.
    ensure(payload.hotkey.is_none_or(|key| key == hotkey.0), CallError::UnreadableTimelock)?;

    let submission =
        Submission { uids: &payload.uids, values: &payload.values, version_key: payload.version_key };
    let mut events =
        state.attempt(|state| check_and_store_weights(state, now, &hotkey, mechanism, submission))?;

    let Mechanism { netuid, number } = mechanism;
    events.push(Event::TimelockedWeightsRevealed { netuid, mechanism: number, hotkey });
    Ok(events)
}

const fn dropped_event(mechanism: Mechanism, commit: &Timelocked, error: CallError) -> Event {
    let Mechanism { netuid, number } = mechanism;
    let Timelocked { hotkey, block: committed, .. } = *commit;
    Event::TimelockedWeightsDropped { netuid, mechanism: number, hotkey, committed, error }
}

/// Opens the timelocked fields of commitments that are due in a block with this height and timestamp.
pub(crate) fn open_commitments(state: &mut Overlay<'_>, height: u64, timestamp_ms: u64) -> Vec<Event> {
    let due = timelocks::due(state, height, timestamp_ms).take(MAX_OPENED_COMMITMENTS);
    let owners: BTreeSet<(u16, AccountId)> = due.map(|(_, owner)| owner).collect();

    let mut events = Vec::new();
    for (netuid, who) in owners {
        let Some(Commitment { block, fields }) = identities::commitment(state, netuid, &who) else {
            continue;
        };

        // A field that opens leaves the commitment. One that fails stays, marked so that it is not tried again.
        let mut remaining = Vec::new();
        for field in fields {
            let (encrypted, round) = match field {
                Field::Timelocked { encrypted, round }
                    if Due::of(round, block).has_come(height, timestamp_ms) =>
                {
                    (encrypted, round)
                }
                other => {
                    remaining.push(other);
                    continue;
                }
            };

            match open_field(state, &encrypted) {
                Ok(payload) => {
                    timelocks::push_revealed(state, (netuid, who), payload, block, height);
                    events.push(Event::CommitmentRevealed { netuid, who });
                }
                Err(error) => {
                    remaining.push(Field::NotRevealed { encrypted, round });
                    events.push(Event::CommitmentRevealFailed { netuid, who, reveal_round: round, error });
                }
            }
        }

        let rest = if remaining.is_empty() { None } else { Some(Commitment { block, fields: remaining }) };
        identities::replace_commitment(state, netuid, &who, rest.as_ref());
    }
    events
}

/// Decrypts a timelocked field of a commitment.
fn open_field(state: &Overlay<'_>, encrypted: &[u8]) -> Result<Vec<u8>, RevealFailure> {
    let sealed = timelocks::read_field(state, encrypted).ok_or(RevealFailure::CiphertextDeserialize)?;
    let payload = sealed.open().ok_or(RevealFailure::Decrypt)?;
    if payload.is_empty() { Err(RevealFailure::EmptyPlaintext) } else { Ok(payload) }
}
