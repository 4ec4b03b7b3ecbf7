//! Decides which subnets run an epoch in this block, and changes the owners of subnets (emission.md section 7,
//! staking.md section 10).
//!
//! Rules:
//! 1. Subnets are checked in ascending order. At most `max_epochs_per_block` epochs run in a block; the other epochs
//!    are deferred to the next block. A subnet skips its epoch if one hotkey holds two of its UIDs. An epoch of Null
//!    consensus may pay 2,500 neurons. If one is due, it comes first, and the limit is 1.
//! 2. The pending alpha of all subnets that run an epoch is taken out of their state before any epoch pays out.
//! 3. A subnet older than `takeover_age` may get a new owner at each epoch. Hotkeys gain *conviction* from locked
//!    stake. The hotkey with the most conviction becomes the owner hotkey, and its coldkey the owner, if that
//!    conviction exceeds 18 % of the *lockable* alpha: the alpha outside the pool that is neither burned nor the
//!    protocol's. In a tie, the hotkey that sorts last wins. The winning hotkey is registered if it has no UID.

use super::LoadedSubnet;
use crate::{
    event::Event,
    extensions::hooks,
    ledger::{
        added_params, children, locks, neurons, null, pool_tax,
        registration::register_neuron,
        stakes,
        subnets::{self, Pending, ROOT, Subnet},
    },
    old_rules,
    params::NetworkParams,
    state::{Overlay, StateRead},
};
use std::collections::BTreeSet;
use taonet_subnets::{
    amount::Alpha,
    fixed::U64F64,
    yuma::schedule::{Counters, EpochDecision},
};

/// Only for runtime 425: an owner can change if the sum of all conviction reaches `alpha_out / QUORUM`.
const QUORUM: u64 = 10;

/// The percentage of the lockable alpha that the new owner's conviction must exceed.
const LEADERS_PERCENT: u8 = 18;

/// Decides for every subnet whether its epoch runs. Returns the subnets that run an epoch, sorted by netuid, each with
/// its pending alpha.
pub(super) fn run_due_epochs(
    state: &mut Overlay<'_>,
    live: &mut [LoadedSubnet],
    Turns { order, most }: Turns,
    block: u64,
) -> (Vec<(u16, Pending)>, Vec<Event>) {
    let mut due = Vec::new();
    let mut events = Vec::new();
    let mut epochs_run = 0;

    for place in order {
        let LoadedSubnet { netuid, params, subnet, .. } = &mut live[place];
        let netuid = *netuid;

        // An epoch is due once its tempo has passed. It runs only while the block has room for another one.
        let mut clock = subnet.clock.counters(params.tempo);
        let blocks_since_last_step = clock.blocks_since_last_step.saturating_add(1);
        let is_due = Counters { blocks_since_last_step, ..clock }.due(block);
        let runs = is_due && epochs_run < most;
        // The hotkeys are read only if the epoch would run.
        let is_unique = !runs || hotkeys_are_unique(state, netuid);

        match clock.enter_block(block, &mut epochs_run, most, is_unique) {
            EpochDecision::Wait => {}
            EpochDecision::Deferred => {
                events.push(Event::EpochDeferred { netuid, from: block, to: block.saturating_add(1) });
            }
            EpochDecision::Skipped => events.push(Event::EpochSkipped { netuid, block }),
            EpochDecision::Run => {
                events.extend(pool_tax::report(state, netuid));
                due.push((netuid, std::mem::take(&mut subnet.pending)));
                let lockable = hooks::lockable_alpha(state, netuid, subnet);
                events.extend(change_owner(state, netuid, lockable, block).unwrap_or_default());
            }
        }

        subnet.clock = clock.into();
    }
    (due, events)
}

/// In which order the subnets may run their epochs in a block.
pub(super) struct Turns {
    /// Indices of the loaded subnets.
    order: Vec<usize>,
    /// How many epochs may run.
    most: u8,
}

/// The turns in `block`. A due epoch of Null consensus is so large that it comes first, and runs alone. Call this
/// before the counters are advanced for this block.
pub(super) fn turns(
    state: &dyn StateRead,
    live: &[LoadedSubnet],
    network: &NetworkParams,
    block: u64,
) -> Turns {
    let mut order: Vec<usize> = (0..live.len()).filter(|&place| live[place].netuid != ROOT).collect();
    let is_due_null = |LoadedSubnet { netuid, params, subnet, .. }: &LoadedSubnet| {
        subnet.clock.counters(params.tempo).due(block) && null::is_null(state, *netuid)
    };

    let Some(first) = order.iter().position(|&place| is_due_null(&live[place])) else {
        return Turns { order, most: network.max_epochs_per_block };
    };
    order[..=first].rotate_right(1);
    Turns { order, most: 1 }
}

/// The subnets whose epoch will be deferred in this block. Call this before the counters are advanced for this block.
/// It predicts `run_due_epochs` for the timelocked weights, which are opened earlier, so the two must agree.
pub(super) fn deferred(
    state: &dyn StateRead,
    live: &[LoadedSubnet],
    network: &NetworkParams,
    block: u64,
) -> BTreeSet<u16> {
    let mut deferred = BTreeSet::new();
    let mut epochs_run = 0;
    let Turns { order, most } = turns(state, live, network, block);

    for LoadedSubnet { netuid, params, subnet, .. } in order.into_iter().map(|place| &live[place]) {
        if !subnet.clock.counters(params.tempo).due(block) {
            continue;
        }
        if epochs_run >= most {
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

/// Makes the coldkey of the hotkey with the most conviction the subnet's owner, if enough stake is locked. Returns
/// `None` if the owner stays.
pub(super) fn change_owner(
    state: &mut Overlay<'_>,
    netuid: u16,
    lockable: Alpha,
    block: u64,
) -> Option<Vec<Event>> {
    let subnet = subnets::subnet(state, netuid)?;
    // A young subnet cannot be taken over.
    let safe_until = subnet.registered_at.saturating_add(added_params::network(state).takeover_age);
    if lockable.is_zero() || block < safe_until {
        return None;
    }

    // Conviction grows with the stake that is locked for a hotkey, and with the time for which it has been locked.
    let convictions = locks::convictions(state, netuid, block);
    let total = convictions.values().fold(U64F64::ZERO, |sum, conviction| sum.add(*conviction));
    let (hotkey, own) = convictions.into_iter().max_by_key(|(_, conviction)| *conviction)?;
    let lockable = U64F64::from_int(lockable.units());
    let is_enough = if added_params::runtime(state).takeover_by_leader {
        own.mul(U64F64::from_int(100)) > lockable.mul(U64F64::from_int(LEADERS_PERCENT))
    } else {
        total.mul(U64F64::from_int(QUORUM)) >= lockable
    };
    let coldkey = stakes::owner(state, &hotkey).filter(|_| is_enough)?;
    let old_coldkey = subnet.owner?;
    let old_hotkey = subnet.owner_hotkey?;

    if coldkey == old_coldkey {
        return None;
    }

    // The owner's hotkey must have a UID on its subnet.
    let mut events = Vec::new();
    if neurons::uid(state, netuid, &hotkey).is_none() {
        events = register_neuron(state, netuid, &hotkey, block).ok()?;
    }

    locks::swap_roles(state, netuid, &old_hotkey, &hotkey, block);
    events.extend(children::follow_owner(state, netuid, &old_hotkey, &hotkey));
    let subnet = Subnet { owner: Some(coldkey), owner_hotkey: Some(hotkey), ..subnet };
    subnets::put_subnet(state, netuid, &subnet);

    if !old_rules::block_step::hides_new_owner_hotkey(state) {
        events.push(Event::SubnetOwnerHotkeySet { netuid, hotkey });
    }
    events.push(Event::SubnetOwnerChanged { netuid, old_coldkey, new_coldkey: coldkey });
    Some(events)
}
