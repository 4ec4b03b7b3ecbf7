//! Child keys: hotkeys that borrow stake weight from other hotkeys on a subnet (staking.md section 8).
//!
//! Rules:
//! 1. A hotkey lends fractions of its stake weight to at most five children. The fractions sum to at most 1. A hotkey
//!    cannot be its own child, and none of its children can be its parent.
//! 2. The call `set_children` creates a *request*, which is granted only after a cool-down of at most one tempo. The
//!    cool-down prevents rapid moves of stake weight between hotkeys.
//! 3. A child keeps a part of the dividends that its parents' stake earns. This part is the childkey take.
//! 4. Lent stake counts as the child's stake when epochs and dividends are computed. The stakers still own the stake.
//! 5. Each link between a parent and a child is stored under both hotkeys. The order of the parents affects how
//!    dividends are shared. A new parent is appended to the child's list of parents. When a hotkey changes its own
//!    children, its list of parents is also re-sorted by account, as in subtensor.
//! 6. Requests are granted and dividends are shared outside any transaction, so nobody pays a fee for that work. The
//!    lists of parents and of requests are therefore bounded. If the list of requests is full, a newcomer with more
//!    stake replaces the hotkey with the least stake. If a child's list of parents is full, the request is dropped.
//! 7. A request for children is also dropped if its hotkey has less than `stake_threshold` when the request is due,
//!    unless that is the subnet's owner hotkey.
//!
//! The main path is `request` (the call), `grant_requests` (the block step, when the subnet's epoch is due), and `set`.
//! Links are written only through `relink_side`, which keeps their two copies equal.
//!
//! `children` and `parents` return the stored links. A parent that unstakes to below `stake_threshold` is *suspended*:
//! its links stay, but lend nothing, unless it is the subnet's owner hotkey. Stake weights and dividends must therefore
//! use `counted_children` and `counted_parents`, which leave such links out.

pub use super::suspension::{children as counted_children, parents as counted_parents};

use super::{added_params::has_rule, neurons, params, stakes, subnets, subnets::ROOT, suspension};
use crate::{
    crypto::AccountId,
    error::{CallError, ensure},
    event::Event,
    old_rules,
    params::runtimes::RuntimeRule,
    state::{Overlay, StateRead, table::tables},
};
use borsh::{BorshDeserialize, BorshSerialize};
use serde::Serialize;
use std::collections::BTreeMap;
use taonet_subnets::{
    amount::{Alpha, Tao},
    yuma::stake,
};

tables! {
    CHILDREN: Table<(u16, AccountId), Vec<Link>> = 100, "The hotkeys to which a hotkey lends stake weight.", counted;
    PARENTS: Table<(u16, AccountId), Vec<Link>> = 101, "The hotkeys that lend to a hotkey.", counted;
    PENDING_CHILDREN: Table<(u16, AccountId), Pending> = 102, "Requested children.", counted;
    CHILDKEY_TAKES: Table<(u16, AccountId), u16> = 103, "What a child keeps of its parents' dividends.", counted;
    CHILDREN_CLOCKS: Table<(u16, AccountId), u64> = 104, "When a hotkey last requested children.", counted;
    CHILDKEY_TAKE_SET_AT: Table<(u16, AccountId), u64> = 105, "When a childkey take was last set.", counted;
    NO_AUTO_PARENT: Table<AccountId, ()> = 106, "The root validators that do not lend to new subnets.";
}

/// An entry in a list of children or parents: the lent fraction (`u64::MAX` is 100%), and the hotkey of the child or
/// parent.
pub(crate) type Link = (u64, AccountId);

/// The maximum number of children of a hotkey on a subnet.
pub(crate) const MAX_CHILDREN: usize = 5;

/// Runtime 425's limit on the parents of a hotkey on a subnet: twice the number of slots on root.
pub const MAX_PARENTS: usize = 128;

/// The maximum number of parents of a hotkey on a subnet.
const MAX_LASTING_PARENTS: usize = 100;

/// The maximum number of pending requests on a subnet.
pub const MAX_PENDING: usize = 256;

/// A request for children.
#[derive(Clone, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize, Serialize)]
pub struct Pending {
    /// The requested children.
    pub children: Vec<Link>,
    /// The end of the cool-down. The request is granted at the subnet's first epoch from this block on.
    pub cool_down: u64,
}

impl Pending {
    /// Whether `hotkey` is one of the requested children.
    pub(crate) fn names(&self, hotkey: &AccountId) -> bool {
        contains(&self.children, hotkey)
    }
}

/// The children of a hotkey on a subnet.
pub fn children(state: &dyn StateRead, netuid: u16, hotkey: &AccountId) -> Vec<Link> {
    CHILDREN.read(state, &(netuid, *hotkey))
}

/// The parents of a hotkey on a subnet, in the order in which dividends are shared.
pub fn parents(state: &dyn StateRead, netuid: u16, hotkey: &AccountId) -> Vec<Link> {
    PARENTS.read(state, &(netuid, *hotkey))
}

/// The waiting request of a hotkey on a subnet.
pub fn pending(state: &dyn StateRead, netuid: u16, hotkey: &AccountId) -> Option<Pending> {
    PENDING_CHILDREN.get(state, &(netuid, *hotkey))
}

/// The waiting requests on a subnet, with the hotkeys that made them.
pub(crate) fn requests(state: &dyn StateRead, netuid: u16) -> impl Iterator<Item = (AccountId, Pending)> {
    PENDING_CHILDREN.iter_from(state, &netuid).map(|((_, hotkey), pending)| (hotkey, pending))
}

/// The minimum childkey take on a subnet, in 65,535ths.
pub fn min_take(state: &dyn StateRead, netuid: u16) -> u16 {
    params::network(state).childkey_take_min.max(params::subnet(state, netuid).min_childkey_take)
}

/// The part of its parents' dividends that a hotkey keeps, in 65,535ths. It is at least the subnet's minimum.
pub fn take(state: &dyn StateRead, netuid: u16, hotkey: &AccountId) -> u16 {
    chosen_take(state, netuid, hotkey).max(min_take(state, netuid))
}

/// The childkey take that a hotkey has set, even if the subnet's minimum is now higher; 0 if it has set none.
pub fn chosen_take(state: &dyn StateRead, netuid: u16, hotkey: &AccountId) -> u16 {
    CHILDKEY_TAKES.read(state, &(netuid, *hotkey))
}

/// The block in which a hotkey last requested children on a subnet; 0 for never.
pub(crate) fn clock(state: &dyn StateRead, netuid: u16, hotkey: &AccountId) -> u64 {
    CHILDREN_CLOCKS.read(state, &(netuid, *hotkey))
}

/// The block in which the take of a hotkey on a subnet was last set; 0 for never.
pub(crate) fn take_set_at(state: &dyn StateRead, netuid: u16, hotkey: &AccountId) -> u64 {
    CHILDKEY_TAKE_SET_AT.read(state, &(netuid, *hotkey))
}

/// Whether a root validator automatically becomes a parent of the owner hotkey of every new subnet. By default it does.
pub fn lends_to_new_subnets(state: &dyn StateRead, hotkey: &AccountId) -> bool {
    !NO_AUTO_PARENT.contains(state, hotkey)
}

/// Returns the *inherited* alpha and root stake of a hotkey, which are the amounts that an epoch uses. Each amount is
/// `own stake - lent to children + borrowed from parents`.
pub fn inherited(state: &dyn StateRead, netuid: u16, hotkey: &AccountId) -> (Alpha, Tao) {
    let lent: Vec<u64> = counted_children(state, netuid, hotkey).iter().map(|link| link.0).collect();
    let parents = counted_parents(state, netuid, hotkey);

    // The links of this subnet apply both to the stake on it and to the stake on root.
    let stake_on = |netuid| {
        let total = |hotkey: &AccountId| stakes::hotkey_total(state, netuid, hotkey).units();
        let borrowed: Vec<(u64, u64)> =
            parents.iter().map(|(proportion, parent)| (total(parent), *proportion)).collect();
        stake::inherited(total(hotkey), &lent, &borrowed)
    };

    (Alpha::new(stake_on(netuid)), Tao::new(stake_on(ROOT)))
}

/// The stake weight of a hotkey on a subnet, in alpha: its inherited alpha and a part of its inherited root stake.
pub fn stake_weight(state: &dyn StateRead, netuid: u16, hotkey: &AccountId) -> u64 {
    let (alpha, root) = inherited(state, netuid, hotkey);
    stake::total(alpha.units(), root.units(), params::network(state).tao_weight).to_u64()
}

/// Whether a hotkey has enough stake to have children. Its stake on all subnets counts, valued at current prices.
pub(crate) fn reaches_threshold(state: &dyn StateRead, hotkey: &AccountId) -> bool {
    let threshold = params::network(state).stake_threshold;
    // The threshold is usually 0. Testing for 0 first avoids `hotkey_worth`, which reads every subnet.
    threshold == 0 || stakes::hotkey_worth(state, hotkey).units() >= threshold
}

/// Checks whether `hotkey` may have these children.
pub(crate) fn check(
    state: &dyn StateRead,
    netuid: u16,
    hotkey: &AccountId,
    children: &[Link],
) -> Result<(), CallError> {
    ensure(!contains(children, hotkey), CallError::InvalidChild)?;
    ensure(children.len() <= MAX_CHILDREN, CallError::TooManyChildren)?;

    let sum: u128 = children.iter().map(|link| u128::from(link.0)).sum();
    ensure(sum <= u128::from(u64::MAX), CallError::ProportionOverflow)?;

    // Two hotkeys cannot lend to each other.
    let parents = parents(state, netuid, hotkey);
    let lends_back = children.iter().any(|(_, child)| contains(&parents, child));
    ensure(!lends_back, CallError::ChildParentInconsistency)
}

/// Requests children for `hotkey` in block `now`. The request is granted after the cool-down, or immediately if the
/// subnet has not been started (`subtoken_enabled` is off).
///
/// Fails if the list of requests is full and `hotkey` has too little stake to replace another request. A request to
/// remove all children is an exception: instead of failing, it takes effect immediately.
pub(crate) fn request(
    state: &mut Overlay<'_>,
    netuid: u16,
    hotkey: &AccountId,
    children: Vec<Link>,
    now: u64,
) -> Result<Option<Event>, CallError> {
    let values = params::subnet(state, netuid);
    let waits = values.subtoken_enabled;
    let has_room = !waits || make_room_for_request(state, netuid, hotkey);
    ensure(has_room || children.is_empty(), CallError::NotEnoughStakeToSetChildkeys)?;

    CHILDREN_CLOCKS.put(state, &(netuid, *hotkey), &now);
    if !waits || !has_room {
        return Ok(set(state, netuid, hotkey, children));
    }

    let longest = if old_rules::keys::has_slow_children(state) { u64::MAX } else { values.tempo.into() };
    let cool_down = now.saturating_add(params::network(state).pending_childkey_cooldown.min(longest));
    PENDING_CHILDREN.put(state, &(netuid, *hotkey), &Pending { children: children.clone(), cool_down });
    Ok(Some(Event::SetChildrenScheduled { hotkey: *hotkey, netuid, block: cool_down, children }))
}

/// For subnet `netuid`, grants the requests whose cool-down has ended. A request that is no longer valid is dropped.
pub(crate) fn grant_requests(state: &mut Overlay<'_>, netuid: u16, now: u64) -> Vec<Event> {
    let is_started = params::subnet(state, netuid).subtoken_enabled;
    let mut due: Vec<_> =
        requests(state, netuid).filter(|(_, request)| request.cool_down <= now || !is_started).collect();

    // The order decides between two requests that contradict each other.
    if old_rules::keys::has_slow_children(state) {
        due.retain(|(_, request)| request.cool_down < now || !is_started);
    } else {
        due.sort_by_cached_key(|(hotkey, _)| hotkey.storage_order());
        // After a hotkey swap, a request can name its own hotkey.
        for (hotkey, request) in &mut due {
            request.children.retain(|(_, child)| child != hotkey);
        }
    }

    let mut events = Vec::new();
    for (hotkey, Pending { children, .. }) in due {
        PENDING_CHILDREN.remove(state, &(netuid, hotkey));

        // With too little stake, only the subnet's owner hotkey may have children.
        if is_checked_when_due(state) && !children.is_empty() {
            if reaches_threshold(state, &hotkey) {
                suspension::end(state, &hotkey);
            } else if subnets::subnet(state, netuid).and_then(|subnet| subnet.owner_hotkey) != Some(hotkey) {
                continue;
            }
        }
        events.extend(set(state, netuid, &hotkey, children));
    }
    events
}

/// Whether a hotkey's stake is checked when its request is due. Only older rules check it after each unstake instead.
fn is_checked_when_due(state: &dyn StateRead) -> bool {
    has_rule(state, RuntimeRule::ChildrenCheckedWhenDue)
}

/// Lets the members of root that lend everything to a subnet's `old` owner hotkey lend it to the `new` one.
pub(crate) fn follow_owner(
    state: &mut Overlay<'_>,
    netuid: u16,
    old: &AccountId,
    new: &AccountId,
) -> Vec<Event> {
    if old == new || !has_rule(state, RuntimeRule::LendingFollowsOwner) {
        return Vec::new();
    }

    let mut events = Vec::new();
    for member in neurons::neurons(state, ROOT).into_iter().map(|neuron| neuron.hotkey) {
        if children(state, netuid, &member) == [(u64::MAX, *old)] {
            // A hotkey cannot be its own child.
            let links = if member == *new { Vec::new() } else { vec![(u64::MAX, *new)] };
            events.extend(set(state, netuid, &member, links));
        }
    }
    events
}

/// Sets the children of `hotkey`. Returns `None` and changes nothing if the children are invalid, or if a child has no
/// room for another parent.
pub fn set(state: &mut Overlay<'_>, netuid: u16, hotkey: &AccountId, children: Vec<Link>) -> Option<Event> {
    check(state, netuid, hotkey, &children).ok()?;
    if !make_room_for_parent(state, netuid, hotkey, &children) {
        return None;
    }

    let parents = parents(state, netuid, hotkey);
    relink(state, netuid, hotkey, sorted(&children), sorted(&parents));
    Some(Event::SetChildren { hotkey: *hotkey, netuid, children })
}

/// Adds or changes a link without any check; only the genesis and the conformance tests use this.
pub(crate) fn link(state: &mut Overlay<'_>, netuid: u16, parent: &AccountId, child: Link) {
    let mut children = children(state, netuid, parent);
    children.retain(|(_, other)| *other != child.1);
    children.push(child);
    let parents = parents(state, netuid, parent);
    relink(state, netuid, parent, children, parents);
}

pub(crate) fn set_take(state: &mut Overlay<'_>, netuid: u16, hotkey: &AccountId, take: u16) {
    CHILDKEY_TAKES.put(state, &(netuid, *hotkey), &take);
}

/// Stores the block in which a take was set.
pub(crate) fn set_take_set_at(state: &mut Overlay<'_>, netuid: u16, hotkey: &AccountId, now: u64) {
    CHILDKEY_TAKE_SET_AT.put(state, &(netuid, *hotkey), &now);
}

/// Sets the value that [`lends_to_new_subnets`] returns.
pub(crate) fn set_lends_to_new_subnets(state: &mut Overlay<'_>, hotkey: &AccountId, lends: bool) {
    NO_AUTO_PARENT.set(state, hotkey, !lends);
}

/// Only for older rules, such as those of runtime 425: drops the requests of a hotkey on all subnets if its stake is
/// too low. Call this after an unstake.
pub(crate) fn forget_pending_below_threshold(state: &mut Overlay<'_>, hotkey: &AccountId) {
    if !is_checked_when_due(state) && !reaches_threshold(state, hotkey) {
        for netuid in subnets::netuids(state) {
            PENDING_CHILDREN.remove(state, &(netuid, *hotkey));
        }
    }
}

/// Forgets everything about child keys on a dissolved subnet.
pub(crate) fn forget_subnet(state: &mut Overlay<'_>, netuid: u16) {
    CHILDREN.clear(state, &netuid);
    PARENTS.clear(state, &netuid);
    PENDING_CHILDREN.clear(state, &netuid);
    CHILDKEY_TAKES.clear(state, &netuid);
    CHILDREN_CLOCKS.clear(state, &netuid);
    CHILDKEY_TAKE_SET_AT.clear(state, &netuid);
}

/// Removes up to `most` entries per table for a subnet that is being dissolved. Returns whether more entries may
/// remain.
pub(crate) fn forget_some(state: &mut Overlay<'_>, netuid: u16, most: usize) -> bool {
    let lending: Vec<AccountId> =
        CHILDREN.iter_from(state, &netuid).take(most).map(|((_, hotkey), _)| hotkey).collect();
    for hotkey in &lending {
        relink_side(state, &CHILDREN, &PARENTS, netuid, hotkey, Vec::new());
    }

    let mut has_more = lending.len() == most;
    has_more |= CHILDKEY_TAKES.clear_some(state, &netuid, most);
    has_more |= CHILDREN_CLOCKS.clear_some(state, &netuid, most);
    has_more |= CHILDKEY_TAKE_SET_AT.clear_some(state, &netuid, most);
    has_more
}

/// Moves the child key data on a subnet from `old` to `new`, for a hotkey swap: the links, the requests that were made
/// by `old` or list it as a child, and the childkey take with the later of the two rate limits.
///
/// The existing links and the take of `new` are replaced. Fails if `new` is a child or a parent of `old`, or if the
/// request of `old` is invalid for `new`. `is_old` asks for the hotkey swap of the runtimes before 608.
pub(crate) fn rename(
    state: &mut Overlay<'_>,
    netuid: u16,
    old: &AccountId,
    new: &AccountId,
    is_old: bool,
) -> Result<(), CallError> {
    let children = children(state, netuid, old);
    let parents = parents(state, netuid, old);
    ensure(!contains(&children, new) && !contains(&parents, new), CallError::InvalidChild)?;

    relink(state, netuid, old, Vec::new(), Vec::new());
    relink(state, netuid, new, sorted(&children), sorted(&parents));

    // Requests: that of the old hotkey, and those that name it as a child.
    if !is_old && let Some(request) = pending(state, netuid, old) {
        check(state, netuid, new, &request.children)?;
    }
    let from = (netuid, *old);
    let to = (netuid, *new);
    PENDING_CHILDREN.rename(state, &from, &to);

    let for_old = Vec::from_iter(requests(state, netuid).filter(|(_, request)| request.names(old)));
    for (hotkey, mut pending) in for_old {
        // The renamed child goes to the end of the list.
        pending.children.sort_by_key(|(_, child)| child == old && !is_old);
        for (_, child) in pending.children.iter_mut().filter(|(_, child)| child == old) {
            *child = *new;
        }
        PENDING_CHILDREN.put(state, &(netuid, hotkey), &pending);
    }

    if is_old {
        CHILDKEY_TAKE_SET_AT.rename(state, &from, &to);
    } else {
        let later = take_set_at(state, netuid, old).max(take_set_at(state, netuid, new));
        CHILDKEY_TAKE_SET_AT.put_or_remove(state, &to, &later);
        CHILDKEY_TAKES.remove(state, &to);
    }
    CHILDKEY_TAKES.rename(state, &from, &to);
    CHILDREN_CLOCKS.rename(state, &from, &to);
    Ok(())
}

/// Moves a root validator's choice not to lend to new subnets to the hotkey that replaces it.
pub(crate) fn move_opt_out(state: &mut Overlay<'_>, old: &AccountId, new: &AccountId) {
    NO_AUTO_PARENT.rename(state, old, new);
}

fn contains(links: &[Link], hotkey: &AccountId) -> bool {
    links.iter().any(|(_, other)| other == hotkey)
}

/// The links, sorted by hotkey.
fn sorted(links: &[Link]) -> Vec<Link> {
    let by_hotkey: BTreeMap<AccountId, u64> = links.iter().map(|(part, hotkey)| (*hotkey, *part)).collect();
    by_hotkey.into_iter().map(|(hotkey, part)| (part, hotkey)).collect()
}

/// `CHILDREN` or `PARENTS`.
type Side = Table<(u16, AccountId), Vec<Link>>;

/// Replaces all links of a hotkey, at both ends.
fn relink(state: &mut Overlay<'_>, netuid: u16, hotkey: &AccountId, children: Vec<Link>, parents: Vec<Link>) {
    relink_side(state, &CHILDREN, &PARENTS, netuid, hotkey, children);
    relink_side(state, &PARENTS, &CHILDREN, netuid, hotkey, parents);
}

/// Replaces the list of `hotkey` in the table `near` by `links`. Every link is also stored under the other hotkey in
/// the opposite table, `far`, which is updated to match.
fn relink_side(
    state: &mut Overlay<'_>,
    near: &Side,
    far: &Side,
    netuid: u16,
    hotkey: &AccountId,
    links: Vec<Link>,
) {
    // Remove the other end of each link that is dropped.
    let before = near.read(state, &(netuid, *hotkey));
    for (_, other) in before.iter().filter(|(_, other)| !contains(&links, other)) {
        let mut theirs = far.read(state, &(netuid, *other));
        theirs.retain(|(_, back)| back != hotkey);
        far.put_or_remove(state, &(netuid, *other), &theirs);
    }

    // Write the other end of each link that stays or is new. A new one goes to the end of its list.
    for (part, other) in &links {
        let mut theirs = far.read(state, &(netuid, *other));
        match theirs.iter_mut().find(|(_, back)| back == hotkey) {
            Some(link) => link.0 = *part,
            None => theirs.push((*part, *hotkey)),
        }
        far.put_or_remove(state, &(netuid, *other), &theirs);
    }

    near.put_or_remove(state, &(netuid, *hotkey), &links);
}

/// Returns the hotkey in `hotkeys` with the least stake, provided that `newcomer` has more stake. The comparison uses
/// each hotkey's own stake, before any lending.
fn weaker(
    state: &dyn StateRead,
    netuid: u16,
    hotkeys: impl Iterator<Item = AccountId>,
    newcomer: &AccountId,
) -> Option<AccountId> {
    let tao_weight = params::network(state).tao_weight;
    let weight = |hotkey: &AccountId| {
        let stake_on = |netuid| stakes::hotkey_total(state, netuid, hotkey).units();
        stake::total(stake_on(netuid), stake_on(ROOT), tao_weight).to_u64()
    };

    let (least, hotkey) = hotkeys.map(|hotkey| (weight(&hotkey), hotkey)).min()?;
    (weight(newcomer) > least).then_some(hotkey)
}

/// Makes room for a request of `hotkey`, if necessary; returns whether there is room.
fn make_room_for_request(state: &mut Overlay<'_>, netuid: u16, hotkey: &AccountId) -> bool {
    let waiting: Vec<AccountId> = requests(state, netuid).map(|(hotkey, _)| hotkey).collect();
    if waiting.len() < MAX_PENDING || waiting.contains(hotkey) {
        return true;
    }

    let Some(weaker) = weaker(state, netuid, waiting.into_iter(), hotkey) else { return false };
    PENDING_CHILDREN.remove(state, &(netuid, weaker));
    true
}

/// Makes room for `hotkey` in each new child's list of parents. Returns false, and changes nothing, if any of these
/// lists stays full.
fn make_room_for_parent(
    state: &mut Overlay<'_>,
    netuid: u16,
    hotkey: &AccountId,
    new_children: &[Link],
) -> bool {
    // A newcomer never replaces a parent.
    if is_checked_when_due(state) {
        let mut lists = new_children.iter().map(|(_, child)| parents(state, netuid, child));
        return lists.all(|parents| parents.len() < MAX_LASTING_PARENTS || contains(&parents, hotkey));
    }

    // Under older rules, such as those of runtime 425, it replaces one with less stake. Find such a parent for each
    // full list first, so that nothing changes if one of them has none.
    let mut leaving = Vec::new();
    for (_, child) in new_children {
        let parents = parents(state, netuid, child);
        if parents.len() < MAX_PARENTS || contains(&parents, hotkey) {
            continue;
        }
        match weaker(state, netuid, parents.into_iter().map(|(_, parent)| parent), hotkey) {
            Some(weaker) => leaving.push((weaker, *child)),
            None => return false,
        }
    }

    for (parent, child) in leaving {
        let mut kept = children(state, netuid, &parent);
        kept.retain(|(_, other)| *other != child);
        let its_parents = parents(state, netuid, &parent);
        relink(state, netuid, &parent, kept, its_parents);
    }
    true
}

#[cfg(test)]
mod tests;
