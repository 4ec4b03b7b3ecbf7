//! Slots on root: what they cost, and what their holders lend (registration.md section 6).
//!
//! A *member* is a hotkey that has a slot on the root subnet. To *lend* is to name a child hotkey on a subnet, which
//! then validates there with the member's stake weight.
//!
//! Rules:
//! 1. A slot on root costs root's registration price, which rises and falls like that of a subnet. The TAO is
//!    destroyed.
//! 2. If root is full, the new hotkey replaces the member with the least root stake that is not immune. It needs at
//!    least as much root stake itself. In a tie, the member that registered first leaves.
//! 3. A member lends all its stake weight to the owner hotkey of every subnet on which it has no children: when it
//!    registers, and when a subnet is created. This needs no stake and no cool-down. A member can opt out.
//! 4. A member that is replaced stops lending wherever it lends everything to one child.

use crate::{
    calls::prelude::*,
    ledger::{
        baskets,
        children::Link,
        registration::{SlotChoice, burn_rule},
    },
};

/// The fixed cost of `root_register` covers the links on this many subnets.
const FEW_SUBNETS: usize = 12;

/// The cost of moving the link to a subnet's owner hotkey from one member to another.
const PER_SUBNET: u64 = 100;

/// Chooses a slot on root for `newcomer`, and takes its price from `origin`. Returns the slot and the events.
pub(crate) fn buy(
    state: &mut Overlay<'_>,
    now: u64,
    origin: &AccountId,
    newcomer: &AccountId,
) -> Result<(SlotChoice, Vec<Event>), CallError> {
    let rules = params::subnet(state, ROOT);
    let members = neurons::neurons(state, ROOT);
    let mut slot = SlotChoice::Free;
    let mut events = Vec::new();

    // If root is full, replace the member with the least stake that is not immune; in a tie, the oldest one.
    if members.len() >= usize::from(rules.max_allowed_uids) {
        let is_immune = |since: u64| now.saturating_sub(since) < u64::from(rules.immunity_period);
        let ranks = (0u16..).zip(&members).filter(|(_, member)| !is_immune(member.registered_at));
        let ranks = ranks.map(|(uid, member)| {
            (stakes::root_stake(state, &member.hotkey), member.registered_at, uid, member.hotkey)
        });
        let (least_stake, _, uid, hotkey) = ranks.min().ok_or(CallError::NoNeuronIdAvailable)?;
        let has_stake = old_rules::staking::root_needs_no_stake(state)
            || stakes::root_stake(state, newcomer) >= least_stake;
        ensure(has_stake, CallError::StakeTooLowForRoot)?;
        slot = SlotChoice::Of(uid);

        // Only members earn for their baskets, so the waiting dividends are settled while it still is one. Those
        // that are too small can never grow.
        events.extend(baskets::settle(state, &hotkey));
        if !old_rules::staking::keeps_small_dividends(state) {
            baskets::recycle_waiting(state, &hotkey);
        }
        events.extend(stop_lending(state, &hotkey));
    }

    let price = subnets::state_of(state, ROOT).unwrap_or_default().burn;
    let too_poor =
        old_rules::subnet_calls::too_poor_for_root(state).unwrap_or(CallError::InsufficientTaoBalance);
    ensure(accounts::spendable(state, origin) >= price, too_poor)?;

    // The price is destroyed, and the next registration costs more.
    accounts::withdraw(state, origin, price)?;
    issuance::destroy(state, price);
    subnets::update(state, ROOT, |root| {
        root.burn = burn_rule(&rules).bumped(price);
        root.totals.registrations_paid = root.totals.registrations_paid.saturating_add(price);
    });

    events.push(Event::PricePaid { who: *origin, amount: price });
    Ok((slot, events))
}

/// The children of a member that lends all its stake weight to a subnet's owner hotkey. `None` on root, and if the
/// subnet has no such hotkey.
fn all_to_owner(state: &dyn StateRead, netuid: u16) -> Option<Vec<Link>> {
    if netuid == ROOT {
        return None;
    }

    let owner_hotkey = subnets::subnet(state, netuid)?.owner_hotkey?;
    // The burn account stands for no hotkey, as on a localnet's first subnet.
    let exists = owner_hotkey != accounts::BURN_ACCOUNT || old_rules::keys::lends_to_nobody(state);
    exists.then(|| vec![(u64::MAX, owner_hotkey)])
}

/// Lets a member lend to the owner hotkey of a subnet, unless it has opted out or has chosen children there.
pub(crate) fn lend(state: &mut Overlay<'_>, netuid: u16, hotkey: &AccountId) -> Option<Event> {
    let may_lend = children::lends_to_new_subnets(state, hotkey)
        && children::children(state, netuid, hotkey).is_empty()
        && children::pending(state, netuid, hotkey).is_none()
        && !subnets::is_dissolving(state, netuid);
    if !may_lend {
        return None;
    }

    let links = all_to_owner(state, netuid)?;
    children::set(state, netuid, hotkey, links)
}

/// Removes the children of a replaced member on each subnet where it lends everything to one child.
fn stop_lending(state: &mut Overlay<'_>, hotkey: &AccountId) -> Vec<Event> {
    let mut netuids = subnets::netuids(state);
    netuids.retain(|&netuid| match children::children(state, netuid, hotkey)[..] {
        [(u64::MAX, child)] => !old_rules::staking::keeps_lending(state, netuid, &child),
        _ => false,
    });

    netuids.into_iter().filter_map(|netuid| children::set(state, netuid, hotkey, Vec::new())).collect()
}

/// Charges `meter` for the subnets on which a registration changes links.
pub(crate) fn count(state: &dyn StateRead, meter: &mut CostMeter) {
    if added_params::runtime(state).priced_root_slots {
        meter.add(PER_SUBNET, subnets::netuids(state).iter().skip(FEW_SUBNETS));
    }
}
