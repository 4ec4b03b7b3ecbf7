//! Decides which subnets run an epoch in this block, opens (decrypts) timelocked weights before the epochs, and changes
//! the owners of subnets (emission.md section 7, yuma.md section 10.4, staking.md section 10).
//!
//! Rules for epochs:
//! 1. Subnets are checked in ascending order. At most `max_epochs_per_block` epochs run in a block; the other epochs
//!    are deferred to the next block. A subnet skips its epoch if one hotkey holds two of its UIDs.
//! 2. The pending alpha of all subnets that run an epoch is taken out of their state before any epoch pays out.
//! 3. A subnet that is older than a year may get a new owner at each epoch. Hotkeys gain *conviction* from locked
//!    stake. The owner can change once the total conviction reaches a tenth of the subnet's `alpha_out`. The hotkey
//!    with the most conviction then becomes the owner hotkey, and its coldkey becomes the owner. In a tie, the hotkey
//!    that sorts last wins. The winning hotkey is registered if it has no UID.
//!
//! Rules for timelocked weights:
//! 4. A commit is opened exactly `reveal_period` epochs after the epoch in which it was made. Commits are opened in the
//!    order of their arrival. For example, with a period of 1, a commit is opened in the block that runs the next
//!    epoch, and counts in that epoch. Commits that missed their reveal epoch are removed unopened. If a subnet's epoch
//!    will be deferred, its commits wait too.
//! 5. Each commit is encrypted for one round of the *beacon*, which publishes one decryption key per block. If the
//!    beacon has not reached that round yet, the commit waits for the next block. A commit is removed if it cannot be
//!    decrypted, is malformed, names another hotkey, or contains invalid weights.

use super::LoadedSubnet;
use crate::{
    beacon::{LocalBeacon, Opened},
    block::BlockContext,
    calls::{Submission, check_and_store_weights},
    event::Event,
    ledger::{
        commits::{self, Timelocked},
        epochs::Mechanism,
        locks, neurons, params,
        registration::register_neuron,
        stakes,
        subnets::{self, Pending, ROOT, Subnet},
    },
    params::NetworkParams,
    state::{Overlay, StateRead},
};
use std::collections::BTreeSet;
use taonet_subnets::{
    amount::Alpha,
    fixed::U64F64,
    yuma::{
        schedule::{Counters, EpochDecision},
        submission::WeightsPayload,
    },
};

/// The age in blocks that a subnet must reach before its owner can be replaced (365.25 days).
pub(super) const SAFE_BLOCKS: u64 = 2_629_800;

/// The maximum number of late commits that one block opens. A commit is *late* if it is opened in a block in which its
/// subnet runs no epoch. Further late commits wait for the next block. The commits of all subnets could be encrypted
/// for the same beacon round. Without this limit, one block would have to open them all, which would take seconds.
const MAX_OPENED_LATE: usize = 256;

/// An owner can change only if the sum of all conviction reaches `alpha_out / QUORUM`.
const QUORUM: u64 = 10;

/// Decides for every subnet whether its epoch runs. Returns the subnets that run an epoch, sorted by netuid, each with
/// its pending alpha.
pub(super) fn run_due_epochs(
    state: &mut Overlay<'_>,
    live: &mut [LoadedSubnet],
    network: &NetworkParams,
    block: u64,
) -> (Vec<(u16, Pending)>, Vec<Event>) {
    let (mut due, mut events, mut epochs_run) = (Vec::new(), Vec::new(), 0);
    for LoadedSubnet { netuid, params, subnet } in live.iter_mut().filter(|live| live.netuid != ROOT) {
        let netuid = *netuid;
        let mut clock = subnet.clock.counters(params.tempo);
        let blocks_since_last_step = clock.blocks_since_last_step.saturating_add(1);
        let is_due = Counters { blocks_since_last_step, ..clock }.due(block);
        let runs = is_due && epochs_run < network.max_epochs_per_block;
        // The hotkeys are read only if the epoch would run.
        let is_unique = !runs || hotkeys_are_unique(state, netuid);
        match clock.enter_block(block, &mut epochs_run, network.max_epochs_per_block, is_unique) {
            EpochDecision::Wait => {}
            EpochDecision::Deferred => {
                events.push(Event::EpochDeferred { netuid, from: block, to: block.saturating_add(1) });
            }
            EpochDecision::Skipped => events.push(Event::EpochSkipped { netuid, block }),
            EpochDecision::Run => {
                due.push((netuid, std::mem::take(&mut subnet.pending)));
                events.extend(change_owner(state, netuid, subnet.alpha_out, block).unwrap_or_default());
            }
        }
        subnet.clock = clock.into();
    }
    (due, events)
}

/// The subnets whose epoch will be deferred in this block. Call this before the counters are advanced for this block.
fn deferred(
    state: &dyn StateRead,
    live: &[LoadedSubnet],
    network: &NetworkParams,
    block: u64,
) -> BTreeSet<u16> {
    let (mut deferred, mut epochs_run) = (BTreeSet::new(), 0);
    for LoadedSubnet { netuid, params, subnet } in live.iter().filter(|live| live.netuid != ROOT) {
        if !subnet.clock.counters(params.tempo).due(block) {
            continue;
        }
        if epochs_run >= network.max_epochs_per_block {
            deferred.insert(*netuid);
        } else if hotkeys_are_unique(state, *netuid) {
            epochs_run += 1;
        }
    }
    deferred
}

fn hotkeys_are_unique(state: &dyn StateRead, netuid: u16) -> bool {
    let mut seen = BTreeSet::new();
    neurons::neurons(state, netuid).iter().all(|neuron| seen.insert(neuron.hotkey))
}

/// Finds the hotkey with the most conviction and makes its coldkey the subnet's owner, if rule 3 allows the change.
pub(super) fn change_owner(
    state: &mut Overlay<'_>,
    netuid: u16,
    alpha_out: Alpha,
    block: u64,
) -> Option<Vec<Event>> {
    let subnet = subnets::subnet(state, netuid)?;
    if alpha_out.is_zero() || block < subnet.registered_at.saturating_add(SAFE_BLOCKS) {
        return None;
    }
    let convictions = locks::convictions(state, netuid, block);
    let total = convictions.values().fold(U64F64::ZERO, |sum, conviction| sum.add(*conviction));
    if total.mul(U64F64::from_int(QUORUM)) < U64F64::from_int(alpha_out.units()) {
        return None;
    }
    let (hotkey, _) = convictions.into_iter().max_by_key(|(_, conviction)| *conviction)?;
    let coldkey = stakes::owner(state, &hotkey)?;
    let (old_coldkey, old_hotkey) = (subnet.owner?, subnet.owner_hotkey?);
    if coldkey == old_coldkey {
        return None;
    }
    let mut events = Vec::new();
    if neurons::uid(state, netuid, &hotkey).is_none() {
        events = register_neuron(state, netuid, &hotkey, block).ok()?;
    }
    locks::swap_roles(state, netuid, &old_hotkey, &hotkey, block);
    let subnet = Subnet { owner: Some(coldkey), owner_hotkey: Some(hotkey), ..subnet };
    subnets::put_subnet(state, netuid, &subnet);
    events.push(Event::SubnetOwnerChanged { netuid, old_coldkey, new_coldkey: coldkey });
    Some(events)
}

/// Opens the timelocked commits that are due.
pub(super) fn open_timelocked(
    state: &mut Overlay<'_>,
    live: &[LoadedSubnet],
    network: &NetworkParams,
    block: &BlockContext,
) -> Vec<Event> {
    let waiting = commits::waiting(state);
    if waiting.is_empty() {
        return Vec::new();
    }
    let deferred = deferred(state, live, network, block.number);
    let beacon = LocalBeacon { genesis: params::settings(state).genesis, height: block.number };
    let mut events = Vec::new();
    let (mut on_time, mut late) = (usize::MAX, MAX_OPENED_LATE);
    for live in live.iter().filter(|live| !deferred.contains(&live.netuid)) {
        let has_epoch = live.subnet.clock.counters(live.params.tempo).due(block.number);
        let room = if has_epoch { &mut on_time } else { &mut late };
        events.extend(open_subnet(state, live, &waiting, &beacon, room));
    }
    events
}

/// Opens at most `room` commits of a subnet, and lowers `room` by the number opened.
fn open_subnet(
    state: &mut Overlay<'_>,
    LoadedSubnet { netuid, params, subnet }: &LoadedSubnet,
    waiting: &BTreeSet<(u16, u64)>,
    beacon: &LocalBeacon,
    room: &mut usize,
) -> Vec<Event> {
    let now = subnet.clock.counters(params.tempo).epoch_of_transactions(beacon.height);
    let Some(due) = now.checked_sub(params.reveal_period) else { return Vec::new() };
    let mut events = Vec::new();
    for mechanism in (0..params.mechanism_count).map(|number| Mechanism { netuid: *netuid, number }) {
        let Some(index) = mechanism.index() else { continue };
        for epoch in commits::epochs_of(waiting, index).take_while(|epoch| *epoch <= due) {
            let mut kept = Vec::new();
            let opened = if epoch == due { commits::timelocked(state, index, epoch) } else { Vec::new() };
            for commit in opened {
                if commit.round > beacon.height || *room == 0 {
                    kept.push(commit);
                    continue;
                }
                *room -= 1;
                let sealed = commits::sealed(state, index, epoch, &commit);
                match beacon.open(commit.round, &sealed) {
                    Opened::NotYet => kept.push(commit),
                    Opened::Never => {}
                    Opened::Bytes(bytes) => {
                        let set = set_opened(state, beacon.height, mechanism, &commit, &bytes);
                        events.extend(set.unwrap_or_default());
                    }
                }
            }
            commits::keep_timelocked(state, index, epoch, &kept);
        }
    }
    events
}

/// Sets the weights of an opened commit, if they are valid.
fn set_opened(
    state: &mut Overlay<'_>,
    now: u64,
    mechanism: Mechanism,
    commit: &Timelocked,
    bytes: &[u8],
) -> Option<Vec<Event>> {
    let hotkey = commit.hotkey;
    let payload = WeightsPayload::decode(bytes)?;
    if payload.hotkey.is_some_and(|key| key != hotkey.0) {
        return None;
    }
    let submission =
        Submission { uids: &payload.uids, values: &payload.values, version_key: payload.version_key };
    let set = state.attempt(|state| check_and_store_weights(state, now, &hotkey, mechanism, submission));
    let mut events = set.ok()?;
    let Mechanism { netuid, number } = mechanism;
    events.push(Event::TimelockedWeightsRevealed { netuid, mechanism: number, hotkey });
    Some(events)
}
