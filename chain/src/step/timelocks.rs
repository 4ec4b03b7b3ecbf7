//! Opens (decrypts) timelocked weights and commitments (yuma.md section 10.4, peripherals.md section 2).
//!
//! Rules for weights:
//! 1. A commit is opened exactly `reveal_period` epochs after the epoch in which it was made. Commits are opened in the
//!    order of their arrival. Commits that missed their reveal epoch are removed unopened. If a subnet's epoch will be
//!    deferred, its commits wait too.
//! 2. Each commit names one round of the *beacon*, which is a block height. Until then, the commit waits. If the round
//!    has come by the block that runs the epoch, the weights count in that epoch. The official SDK names a round three
//!    blocks later, so its weights count from the epoch after.
//! 3. A commit is removed if it cannot be decrypted, is malformed, names another hotkey, or contains invalid weights.
//!    An event says why, and so it does when the commit expires. For a commit in the SDK's format ([`crate::drand`]),
//!    the state keeps the reason too.
//!
//! Rules for commitments:
//! 4. A timelocked field whose round has come leaves its commitment, and its payload is published. A commitment that
//!    has no field left is removed.
//! 5. A field that cannot be opened, or that is empty, stays in the commitment and is marked.

use super::LoadedSubnet;
use crate::{
    beacon::{LocalBeacon, Opened},
    call::Field,
    calls::{Submission, check_and_store_weights},
    crypto::AccountId,
    error::{CallError, ensure},
    event::Event,
    extensions::drand::{Ciphertext, Due, RevealFailure},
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

/// How many more commits a block may open.
struct Room {
    /// Of the commits of the subnet at hand, in any format.
    any: usize,
    /// Of the commits in the SDK's format.
    of_sdk: usize,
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
    let mut events = Vec::new();
    let mut late = MAX_OPENED_LATE;
    let mut of_sdk = MAX_OPENED_OF_SDK;
    for live in live.iter().filter(|live| !deferred.contains(&live.netuid)) {
        let has_epoch = live.subnet.clock.counters(live.params.tempo).due(height);
        let mut room = Room { any: if has_epoch { usize::MAX } else { late }, of_sdk };
        events.extend(open_subnet(state, live, &waiting, &beacon, &mut room));
        late = if has_epoch { late } else { room.any };
        of_sdk = room.of_sdk;
    }
    events
}

/// Opens the commits of a subnet while there is room, and removes those that have expired.
fn open_subnet(
    state: &mut Overlay<'_>,
    LoadedSubnet { netuid, params, subnet, .. }: &LoadedSubnet,
    waiting: &BTreeSet<(u16, u64)>,
    beacon: &LocalBeacon,
    room: &mut Room,
) -> Vec<Event> {
    let now = subnet.clock.counters(params.tempo).epoch_of_transactions(beacon.height);
    let Some(due) = now.checked_sub(params.reveal_period) else { return Vec::new() };
    let mut events = Vec::new();
    for mechanism in (0..params.mechanism_count).map(|number| Mechanism { netuid: *netuid, number }) {
        let Some(index) = mechanism.index() else { continue };
        for epoch in commits::epochs_of(waiting, index).take_while(|epoch| *epoch <= due) {
            let mut kept = Vec::new();
            let mut is_held_up = false;
            for commit in commits::timelocked(state, index, epoch) {
                let has_expired = epoch < due;
                if !has_expired && (commit.round > beacon.height || room.any == 0 || is_held_up) {
                    kept.push(commit);
                    continue;
                }
                let sealed = commits::sealed(state, index, epoch, &commit);
                let is_of_sdk = Ciphertext::read(&sealed).is_some();
                let result = if has_expired {
                    Err(cause_of_expiry(state, &commit))
                } else if is_of_sdk && room.of_sdk == 0 {
                    // Later commits wait too, so that a validator's older weights never replace its newer ones.
                    is_held_up = true;
                    kept.push(commit);
                    continue;
                } else {
                    room.any -= 1;
                    room.of_sdk -= usize::from(is_of_sdk);
                    set_opened(state, beacon, mechanism, &commit, &sealed)
                };
                let error = result.as_ref().err().copied();
                if is_of_sdk {
                    let dropped =
                        error.map(|error| Dropped { committed: commit.block, block: beacon.height, error });
                    timelocks::set_dropped(state, index, &commit.hotkey, dropped);
                }
                let is_told =
                    |_: &CallError| is_of_sdk || !old_rules::block_step::drops_commits_silently(state);
                events.extend(error.filter(is_told).map(|error| dropped_event(mechanism, &commit, error)));
                events.extend(result.unwrap_or_default());
            }
            commits::keep_timelocked(state, index, epoch, &kept);
        }
    }
    events
}

/// Why the round of a commit has not come in time. Without the shim, the SDK names a round of the public beacon.
fn cause_of_expiry(state: &Overlay<'_>, commit: &Timelocked) -> CallError {
    match Due::of(commit.round, commit.block) {
        Due::Time(_) if timelocks::accepts_public(state) => CallError::TimelockNeedsShim,
        _ => CallError::TimelockExpired,
    }
}

/// Opens a commit whose round has come, and sets its weights if they are valid.
fn set_opened(
    state: &mut Overlay<'_>,
    beacon: &LocalBeacon,
    mechanism: Mechanism,
    &Timelocked { hotkey, round, .. }: &Timelocked,
    sealed: &[u8],
) -> Result<Vec<Event>, CallError> {
    let Opened::Bytes(bytes) = beacon.open(round, sealed) else { return Err(CallError::UnreadableTimelock) };
    let payload = WeightsPayload::decode(&bytes).ok_or(CallError::UnreadableTimelock)?;
    ensure(payload.hotkey.is_none_or(|key| key == hotkey.0), CallError::UnreadableTimelock)?;
    let submission =
        Submission { uids: &payload.uids, values: &payload.values, version_key: payload.version_key };
    let now = beacon.height;
    let mut events =
        state.attempt(|state| check_and_store_weights(state, now, &hotkey, mechanism, submission))?;
    let Mechanism { netuid, number } = mechanism;
    events.push(Event::TimelockedWeightsRevealed { netuid, mechanism: number, hotkey });
    Ok(events)
}

const fn dropped_event(
    Mechanism { netuid, number }: Mechanism,
    commit: &Timelocked,
    error: CallError,
) -> Event {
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
        let mut left = Vec::new();
        for field in fields {
            match field {
                Field::Timelocked { encrypted, round }
                    if Due::of(round, block).has_come(height, timestamp_ms) =>
                {
                    match open_field(&encrypted) {
                        Ok(payload) => {
                            timelocks::push_revealed(state, (netuid, who), payload, (block, height));
                            events.push(Event::CommitmentRevealed { netuid, who });
                        }
                        Err(error) => {
                            left.push(Field::NotRevealed { encrypted, round });
                            events.push(Event::CommitmentRevealFailed {
                                netuid,
                                who,
                                reveal_round: round,
                                error,
                            });
                        }
                    }
                }
                other => left.push(other),
            }
        }
        let rest = (!left.is_empty()).then_some(Commitment { block, fields: left });
        identities::replace_commitment(state, netuid, &who, rest.as_ref());
    }
    events
}

fn open_field(encrypted: &[u8]) -> Result<Vec<u8>, RevealFailure> {
    let sealed = Ciphertext::read_field(encrypted).ok_or(RevealFailure::CiphertextDeserialize)?;
    let payload = sealed.open().ok_or(RevealFailure::Decrypt)?;
    if payload.is_empty() { Err(RevealFailure::EmptyPlaintext) } else { Ok(payload) }
}
