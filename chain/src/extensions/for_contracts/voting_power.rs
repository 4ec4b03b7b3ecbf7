//! The voting power of a subnet's validators, which contracts can read (peripherals.md section 9).
//!
//! Rules:
//! 1. While a subnet tracks it, each epoch moves the power of every validator with a permit towards its stake weight.
//!    The step is the part `voting_power_ema_alpha` of the distance. A neuron without a permit has no power.
//!    The stake counts once for each mechanism (matches subtensor).
//! 2. A power that falls from `stake_threshold` or more to below it is removed.
//! 3. Tracking ends at the first epoch that is at least `GRACE_BLOCKS` after the request to end it.

use crate::{
    crypto::AccountId,
    event::Event,
    ledger::{added_params, children, epochs, neurons, params},
    old_rules,
    state::{Overlay, StateRead, table::tables},
};
use borsh::{BorshDeserialize, BorshSerialize};
use std::collections::BTreeMap;

tables! {
    VOTING_POWER: Table<u16, VotingPower> = 181, "The voting power on each subnet that tracks it.";
}

/// How long tracking goes on after the request to end it: 14 days. Votes in contracts can finish in that time.
pub(crate) const GRACE_BLOCKS: u64 = 100_800;

/// The value of `voting_power_ema_alpha` that means 1.
const ONE: u128 = 1_000_000_000_000_000_000;

/// The voting power on a subnet.
#[derive(Clone, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct VotingPower {
    /// The block from which tracking ends, if that was requested.
    pub disable_at: Option<u64>,
    /// The power of each hotkey that has any, in base units of alpha.
    pub of_hotkeys: BTreeMap<AccountId, u64>,
}

impl VotingPower {
    /// The power of all hotkeys together.
    pub fn total(&self) -> u64 {
        self.of_hotkeys.values().fold(0, |sum, power| sum.saturating_add(*power))
    }
}

/// The voting power on a subnet; `None` if the subnet does not track it.
pub fn of_subnet(state: &dyn StateRead, netuid: u16) -> Option<VotingPower> {
    VOTING_POWER.get(state, &netuid)
}

pub(crate) fn put(state: &mut Overlay<'_>, netuid: u16, power: &VotingPower) {
    VOTING_POWER.put(state, &netuid, power);
}

/// Updates the voting power after an epoch has chosen the permits, and before it pays.
pub(crate) fn update(state: &mut Overlay<'_>, netuid: u16, now: u64) -> Option<Event> {
    let VotingPower { disable_at, of_hotkeys: before } = of_subnet(state, netuid)?;
    if disable_at.is_some_and(|block| now >= block) {
        forget_subnet(state, netuid);
        return Some(Event::VotingPowerTrackingDisabled { netuid });
    }

    let alpha = u128::from(added_params::subnet(state, netuid).voting_power_ema_alpha);
    let threshold = params::network(state).stake_threshold;
    let permits = epochs::vectors(state, netuid).permits;
    let is_counted_once = old_rules::subnets_495::counts_voting_stake_once(state);
    let mechanisms = if is_counted_once { 1 } else { params::subnet(state, netuid).mechanism_count.into() };

    let mut of_hotkeys = BTreeMap::new();
    for (neuron, has_permit) in neurons::neurons(state, netuid).into_iter().zip(permits) {
        if !has_permit {
            continue;
        }

        // An exponential moving average: `alpha * stake + (1 - alpha) * old`.
        let old = before.get(&neuron.hotkey).copied().unwrap_or(0);
        let stake =
            u128::from(children::stake_weight(state, netuid, &neuron.hotkey).saturating_mul(mechanisms));
        let sum =
            alpha.saturating_mul(stake).saturating_add(ONE.saturating_sub(alpha).saturating_mul(old.into()));
        let new = u64::try_from(sum / ONE).unwrap_or(u64::MAX);

        // A new validator may grow from below the threshold, but one that falls below it loses its power.
        let has_fallen = old >= threshold && new < threshold;
        if new > 0 && !has_fallen {
            of_hotkeys.insert(neuron.hotkey, new);
        }
    }

    put(state, netuid, &VotingPower { disable_at, of_hotkeys });
    None
}

/// Moves the power of a swapped hotkey to the new one.
pub(crate) fn rename(state: &mut Overlay<'_>, netuid: u16, old: &AccountId, new: &AccountId) {
    if let Some(mut all) = of_subnet(state, netuid)
        && let Some(moved) = all.of_hotkeys.remove(old)
    {
        let power = all.of_hotkeys.entry(*new).or_default();
        *power = power.saturating_add(moved);
        put(state, netuid, &all);
    }
}

/// Ends the tracking on a subnet.
pub(crate) fn forget_subnet(state: &mut Overlay<'_>, netuid: u16) {
    VOTING_POWER.remove(state, &netuid);
}
