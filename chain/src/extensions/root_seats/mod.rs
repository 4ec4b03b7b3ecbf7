//! Slots on root that cost TAO instead of stake (smaller-rules.md section 2).
//!
//! Rules:
//! 1. A slot on root costs root's registration price, which rises and falls like that of a subnet. The TAO is recycled.
//! 2. If root is full, the new hotkey replaces the member with the least root stake that is not immune, however little
//!    stake it has itself. In a tie, the member that registered first leaves.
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

/// Chooses the slot (rule 2), and takes its price from `origin` (rule 1). Returns the slot and the events.
pub(crate) fn buy(
    state: &mut Overlay<'_>,
    now: u64,
    origin: &AccountId,
) -> Result<(SlotChoice, Vec<Event>), CallError> {
    let rules = params::subnet(state, ROOT);
    let members = neurons::neurons(state, ROOT);
    let mut slot = SlotChoice::Free;
    let mut events = Vec::new();
    if members.len() >= usize::from(rules.max_allowed_uids) {
        let is_immune = |since: u64| now.saturating_sub(since) < u64::from(rules.immunity_period);
        let ranks = (0u16..).zip(&members).filter(|(_, one)| !is_immune(one.registered_at));
        let ranks = ranks
            .map(|(uid, one)| (stakes::root_stake(state, &one.hotkey), one.registered_at, uid, one.hotkey));
        let (_, _, uid, hotkey) = ranks.min().ok_or(CallError::NoNeuronIdAvailable)?;
        slot = SlotChoice::Of(uid);
        events.extend(baskets::settle(state, &hotkey));
        events.extend(stop_lending(state, &hotkey));
    }
    let price = subnets::state_of(state, ROOT).unwrap_or_default().burn;
    let too_poor =
        old_rules::subnet_calls::too_poor_for_root(state).unwrap_or(CallError::InsufficientTaoBalance);
    ensure(accounts::spendable(state, origin) >= price, too_poor)?;
    accounts::withdraw(state, origin, price)?;
    issuance::destroy(state, price);
    subnets::update(state, ROOT, |root| {
        root.burn = burn_rule(&rules).bumped(price);
        root.totals.registrations_paid = root.totals.registrations_paid.saturating_add(price);
    });
    events.push(Event::PricePaid { who: *origin, amount: price });
    Ok((slot, events))
}

/// The children of a member that lends by rule 3.
fn all_to_owner(state: &dyn StateRead, netuid: u16) -> Option<Vec<Link>> {
    let owner_hotkey = subnets::subnet(state, netuid).filter(|_| netuid != ROOT)?.owner_hotkey?;
    Some(vec![(u64::MAX, owner_hotkey)])
}

/// Applies rule 3 on one subnet.
pub(crate) fn lend(state: &mut Overlay<'_>, netuid: u16, hotkey: &AccountId) -> Option<Event> {
    let is_free = children::lends_to_new_subnets(state, hotkey)
        && children::children(state, netuid, hotkey).is_empty()
        && children::pending(state, netuid, hotkey).is_none()
        && !subnets::is_dissolving(state, netuid);
    let links = all_to_owner(state, netuid).filter(|_| is_free)?;
    children::set(state, netuid, hotkey, links)
}

/// Applies rule 4.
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
