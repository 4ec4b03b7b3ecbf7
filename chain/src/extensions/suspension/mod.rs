//! Parents whose children do not count, because they have too little stake (staking.md section 8.2).
//!
//! A *parent* hotkey lends a part of its stake weight on a subnet to its *children*.
//!
//! Rules:
//! 1. When a call sells stake of a hotkey that has children, or moves it to another hotkey, the hotkey is *suspended*
//!    if its stake is then worth less than `stake_threshold`. The suspension ends when a call buys enough stake. Prices
//!    and dividends alone change nothing.
//! 2. Epochs and dividends ignore the children of a suspended hotkey, except on a subnet whose owner hotkey it is. The
//!    links stay stored.

use crate::{
    call::{Call, stake_flow::Kind},
    crypto::AccountId,
    event::Event,
    ledger::{
        added_params::runtime,
        children::{self as links, Link},
        subnets,
    },
    old_rules,
    state::{Overlay, StateRead, table::tables},
};
use std::collections::BTreeSet;

tables! {
    SUSPENDED: Table<AccountId, ()> = 215, "The hotkeys whose children do not count.";
}

/// Whether a hotkey is suspended, because a call has left it with too little stake.
pub fn is_suspended(state: &dyn StateRead, hotkey: &AccountId) -> bool {
    SUSPENDED.contains(state, hotkey)
}

/// Suspends a hotkey that was suspended on the network from which it was copied.
pub(crate) fn restore(state: &mut Overlay<'_>, hotkey: &AccountId) {
    SUSPENDED.put(state, hotkey, &());
}

/// Ends the suspension of a hotkey whose request for children has come due with enough stake.
pub(crate) fn end(state: &mut Overlay<'_>, hotkey: &AccountId) {
    if is_suspended(state, hotkey) {
        SUSPENDED.remove(state, hotkey);
    }
}

/// Whether the children of `parent` count on a subnet.
fn lends(state: &dyn StateRead, netuid: u16, parent: &AccountId) -> bool {
    let is_owner =
        || subnets::subnet(state, netuid).is_some_and(|subnet| subnet.owner_hotkey == Some(*parent));
    !is_suspended(state, parent) || is_owner()
}

/// The children of a hotkey that count; none if it is suspended, unless it is the subnet's owner hotkey.
pub fn children(state: &dyn StateRead, netuid: u16, hotkey: &AccountId) -> Vec<Link> {
    let all = links::children(state, netuid, hotkey);
    if all.is_empty() || lends(state, netuid, hotkey) { all } else { Vec::new() }
}

/// The parents of a hotkey, without the suspended ones. The subnet's owner hotkey always counts.
pub fn parents(state: &dyn StateRead, netuid: u16, hotkey: &AccountId) -> Vec<Link> {
    let mut all = links::parents(state, netuid, hotkey);
    all.retain(|(_, parent)| lends(state, netuid, parent));
    all
}

/// Starts or ends the suspension of the hotkeys whose stake a call with these events has changed.
pub(crate) fn review(state: &mut Overlay<'_>, call: &Call, events: &[Event]) {
    let old_losses = old_rules::keys::weakened_hotkeys(state, events);
    // A move within a subnet has the event of a purchase, but buys nothing.
    let is_move_within =
        call.stake_flow().is_some_and(|flow| matches!(flow.kind, Kind::Move(_)) && !flow.changes_subnet());
    let counts_gains = !is_move_within || old_losses.is_some();

    let mut lost = old_losses.unwrap_or_else(|| weakened_by(call).into_iter().collect());
    let mut gained = BTreeSet::new();
    for event in events {
        match *event {
            Event::StakeAdded { hotkey, .. } | Event::BasketStakedIn { hotkey, .. } if counts_gains => {
                gained.extend([hotkey]);
            }
            Event::HotkeySwapped { old_hotkey, new_hotkey, .. }
            | Event::HotkeySwappedOnSubnet { old_hotkey, new_hotkey, .. } => {
                lost.extend([old_hotkey, new_hotkey]);
            }
            _ => {}
        }
    }

    if (lost.is_empty() && gained.is_empty()) || !runtime(state).suspended_parents {
        return;
    }

    // Any change can end a suspension, but only a loss can start one.
    for hotkey in lost.union(&gained) {
        if is_suspended(state, hotkey) {
            if links::reaches_threshold(state, hotkey) {
                SUSPENDED.remove(state, hotkey);
            }
        } else if lost.contains(hotkey)
            && !links::reaches_threshold(state, hotkey)
            && is_parent(state, hotkey)
        {
            SUSPENDED.put(state, hotkey, &());
        }
    }
}

/// The hotkey whose stake a call sells, or moves to another hotkey.
fn weakened_by(call: &Call) -> Option<AccountId> {
    let flow = call.stake_flow()?;
    let (hotkey, _) = flow.from?;
    let leaves = match flow.kind {
        Kind::Sell | Kind::SellAll => true,
        Kind::Move(_) => flow.to.is_some_and(|(other, _)| other != hotkey),
        Kind::Buy | Kind::BuyAndBurn | Kind::Destroy => false,
    };
    leaves.then_some(*hotkey)
}

fn is_parent(state: &dyn StateRead, hotkey: &AccountId) -> bool {
    subnets::netuids(state).into_iter().any(|netuid| !links::children(state, netuid, hotkey).is_empty())
}
