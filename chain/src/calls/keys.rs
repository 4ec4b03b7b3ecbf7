//! Hotkeys of a coldkey: ownership, takes, child keys and identity (staking.md sections 1, 7, 8 and 9, registration.md
//! section 10).
//!
//! A *coldkey* holds funds and owns *hotkeys*, which mine and validate. A hotkey's *take* is the part of its dividends
//! that its owner keeps; the rest goes to its stakers (*nominators*). A hotkey can lend stake weight to *child keys*.
//!
//! `dispatch.rs` calls most functions here for the call of the same name. It calls `check_room` before every call, so a
//! new call that can add a hotkey to a coldkey's list must be known to `added_hotkey`. `ledger/children.rs` stores the
//! child keys, and applies a scheduled change later. `stakes::own` does nothing if the hotkey has an owner already.
//!
//! Rules:
//! 1. A coldkey can make itself the owner of an unowned hotkey with `try_associate_hotkey`. As in subtensor,
//!    the hotkey does not have to agree. To get rid of an unwanted owner, the hotkey can sign `try_associate_hotkey`
//!    itself and become its own owner. This works only if the coldkey has not used the hotkey (see `is_unused_by`).
//! 2. Each coldkey has a bounded list of the hotkeys that it owns or stakes to. The hotkeys that it still uses may fill
//!    only half of the list. Other accounts can add to the list by transferring stake to the coldkey, but for them both
//!    limits are halved. Transfers of root stake have a tighter limit (`MAX_GIVEN_ON_ROOT`).
//! 3. `increase_take` raises a hotkey's take, and `decrease_take` lowers it. If the hotkey has no take yet, either call
//!    can set it. After any change, the owner must wait before it can raise the take. The wait gives nominators time to
//!    leave. Raising a childkey take requires a similar wait.
//! 4. When a subnet is created, root validators make its owner hotkey their child, and lend it all of their stake
//!    weight. A validator can opt out.
//!
//! Deviation: the take of a child key can only be set on a subnet that exists.

use super::prelude::*;
use crate::{
    call::stake_flow::{Kind, MoveKind, StakeFlow},
    extensions::root_seats,
    ledger::{baskets, children::Link, identities::Identity, params::has_waited, stakes::MAX_HOTKEYS},
};
use std::{cmp::Ordering, collections::BTreeSet};

/// Once a coldkey has root stake with this many hotkeys, it cannot receive root stake for any other hotkey by transfer.
/// Each root stake can have one dividend record per subnet, and a coldkey swap must move all these records. Without
/// this limit, others could make the swap too large for a block.
const MAX_GIVEN_ON_ROOT: usize = 32;

/// A hotkey that a call can add to a coldkey's list of hotkeys.
#[derive(Clone, Copy, Debug)]
pub(super) struct AddedHotkey {
    pub(super) coldkey: AccountId,
    pub(super) hotkey: AccountId,
    /// How long the list may become through this call.
    pub(super) max_hotkeys: usize,
}

/// The hotkey that `call` can add to a coldkey's list of hotkeys, if there is one.
pub(super) fn added_hotkey(state: &dyn StateRead, origin: &AccountId, call: &Call) -> Option<AddedHotkey> {
    let to_signer =
        |hotkey: &AccountId| AddedHotkey { coldkey: *origin, hotkey: *hotkey, max_hotkeys: MAX_HOTKEYS };
    // Other accounts can fill only half of a list, so that they cannot lock its owner out.
    let to_other = |coldkey: &AccountId, hotkey: &AccountId| AddedHotkey {
        coldkey: *coldkey,
        hotkey: *hotkey,
        max_hotkeys: MAX_HOTKEYS / 2,
    };

    match call {
        Call::TryAssociateHotkey { hotkey }
        | Call::SetColdkeyAutoStakeHotkey { hotkey, .. }
        | Call::BurnedRegister { hotkey, .. }
        | Call::RegisterLimit { hotkey, .. }
        | Call::DevRegisterAt { hotkey, .. }
        | Call::PowRegister { hotkey, .. }
        | Call::RootRegister { hotkey }
        | Call::RegisterNetwork { hotkey }
        | Call::RegisterNetworkWithIdentity { hotkey, .. }
        | Call::SetOwnerHotkey { hotkey, .. }
        | Call::SwapHotkey { new_hotkey: hotkey, .. }
        | Call::SwapHotkeyV2 { new_hotkey: hotkey, .. }
        | Call::StakeIntoBasket { hotkey, .. } => Some(to_signer(hotkey)),
        Call::ClaimRootWithHotkey { hotkey } if baskets::owed(state, hotkey, origin) > 0 => {
            Some(to_signer(hotkey))
        }
        // The hotkey signs this call, and names its coldkey.
        Call::Register { coldkey, .. } => Some(to_other(coldkey, origin)),
        _ => match call.stake_flow()? {
            // These keep their hotkey.
            StakeFlow { kind: Kind::SellAll | Kind::Move(MoveKind::Swap), .. } => None,
            StakeFlow { to: None, .. } => None,
            StakeFlow { to: Some((hotkey, _)), recipient: Some(coldkey), .. } => {
                Some(to_other(coldkey, hotkey))
            }
            StakeFlow { to: Some((hotkey, _)), recipient: None, .. } => Some(to_signer(hotkey)),
        },
    }
}

/// Checks that the call gives no stake to an account of the system.
pub(super) fn check_recipient(state: &dyn StateRead, call: &Call) -> Result<(), CallError> {
    let is_system =
        call.stake_flow().and_then(|flow| flow.recipient).is_some_and(accounts::is_system_account);
    ensure(!is_system || old_rules::keys::ignores_pallet_accounts(state), CallError::CannotUseSystemAccount)
}

/// If the call adds a hotkey to a coldkey's list of hotkeys, checks that the list has room for it.
pub(crate) fn check_room(state: &dyn StateRead, origin: &AccountId, call: &Call) -> Result<(), CallError> {
    let Some(added) = added_hotkey(state, origin, call) else { return Ok(()) };
    let coldkey = &added.coldkey;
    let hotkey = &added.hotkey;

    // Transfers of root stake have a limit of their own.
    if let Some(StakeFlow { to: Some((_, ROOT)), recipient: Some(_), .. }) = call.stake_flow() {
        let has_stake = |hotkey: &AccountId| !stakes::root_stake_of(state, hotkey, coldkey).is_zero();
        let hotkeys = stakes::staking_hotkeys(state, coldkey);
        let is_known = hotkeys.contains(hotkey) && has_stake(hotkey);
        let has_room = is_known || hotkeys.into_iter().filter(has_stake).count() < MAX_GIVEN_ON_ROOT;
        ensure(has_room, CallError::TooManyHotkeys)?;
    }

    // The hotkeys that are still in use may fill only half of the room in the list.
    if added_params::runtime(state).fewer_hotkeys && is_limited(state, origin, call) {
        let most = if coldkey == origin { MAX_HOTKEYS } else { added.max_hotkeys };
        ensure(stakes::uses_fewer(state, coldkey, hotkey, most / 2), CallError::TooManyStakingHotkeys)?;
    }

    ensure(stakes::has_room(state, coldkey, hotkey, added.max_hotkeys), CallError::TooManyHotkeys)
}

/// Whether the limit on the hotkeys in use applies to a call that can add one.
fn is_limited(state: &dyn StateRead, origin: &AccountId, call: &Call) -> bool {
    if old_rules::keys::limits_other_hotkeys(state) {
        return true;
    }

    // The new hotkey of a swap takes the old one's place, unless the signer's own stake is left on both.
    let splits_stake = |old, netuid: Option<u16>| {
        netuid.is_some_and(|netuid| {
            stakes::stakes_on(state, origin, old, netuid) && stakes::stakes_beside(state, origin, old, netuid)
        })
    };

    match call {
        Call::SwapHotkey { hotkey, netuid, .. } => splits_stake(hotkey, *netuid),
        Call::SwapHotkeyV2 { hotkey, netuid, keep_stake, .. } => !keep_stake && splits_stake(hotkey, *netuid),
        Call::TryAssociateHotkey { hotkey } => stakes::owner(state, hotkey).is_none(),
        Call::SetOwnerHotkey { .. } => false,
        _ => true,
    }
}

/// Checks that a coldkey could stake to the hotkey to which it moves a lock.
pub(super) fn check_room_for_lock(
    state: &dyn StateRead,
    coldkey: &AccountId,
    hotkey: &AccountId,
) -> Result<(), CallError> {
    let has_room = old_rules::keys::limits_other_hotkeys(state)
        || stakes::uses_fewer(state, coldkey, hotkey, MAX_HOTKEYS / 2);
    ensure(has_room, CallError::TooManyStakingHotkeys)
}

/// Makes `coldkey` the owner of `hotkey` if the hotkey has no owner. If the hotkey itself signs the call, its current
/// owner is removed first, provided that this owner has not used the hotkey.
pub(super) fn try_associate(state: &mut Overlay<'_>, coldkey: &AccountId, hotkey: &AccountId) -> CallResult {
    check_hotkey(state, coldkey, hotkey)?;

    // A hotkey that signs this call itself can shed an owner that it never agreed to.
    let is_signed_by_hotkey = coldkey == hotkey;
    if let Some(owner) = stakes::owner(state, hotkey)
        && is_signed_by_hotkey
        && owner != *hotkey
        && is_unused_by(state, &owner, hotkey)
    {
        stakes::disown(state, hotkey);
    }

    stakes::own(state, hotkey, coldkey);
    Ok(Vec::new())
}

/// Whether `owner` can lose `hotkey` without harm. Three conditions must hold. The owner has no stake with the hotkey.
/// The hotkey is neither a neuron nor the owner hotkey of any subnet, including root. The hotkey has no voting power,
/// that is, no root stake is locked for it.
fn is_unused_by(state: &dyn StateRead, owner: &AccountId, hotkey: &AccountId) -> bool {
    let has_stake = stakes::netuids_of_stake(state, hotkey, owner).next().is_some();
    let ignores_root = old_rules::keys::ignores_slot_on_root(state);
    let has_role = subnets::netuids(state).into_iter().any(|netuid| {
        let has_slot = !(netuid == ROOT && ignores_root) && neurons::uid(state, netuid, hotkey).is_some();
        has_slot || subnets::subnet(state, netuid).is_some_and(|subnet| subnet.owner_hotkey == Some(*hotkey))
    });

    !has_stake && !has_role && locks::lockers(state, ROOT, hotkey).next().is_none()
}

/// Sets the auto-stake hotkey of `coldkey` on a subnet. The incentive of the coldkey's miners is staked to this hotkey.
pub(super) fn set_auto_stake(
    state: &mut Overlay<'_>,
    coldkey: &AccountId,
    netuid: u16,
    hotkey: &AccountId,
) -> CallResult {
    ensure(subnets::exists(state, netuid), CallError::SubnetNotExists)?;
    ensure(neurons::uid(state, netuid, hotkey).is_some(), CallError::HotKeyNotRegisteredInSubNet)?;
    let is_new = stakes::auto_stake(state, coldkey, netuid) != Some(*hotkey);
    ensure(is_new, CallError::SameAutoStakeHotkeyAlreadySet)?;

    stakes::set_auto_stake(state, coldkey, netuid, hotkey);
    Ok(vec![Event::AutoStakeDestinationSet { coldkey: *coldkey, netuid, hotkey: *hotkey }])
}

/// Raises the part of dividends that the owner keeps.
pub(super) fn increase_take(
    state: &mut Overlay<'_>,
    now: u64,
    coldkey: &AccountId,
    hotkey: &AccountId,
    take: u16,
) -> CallResult {
    check_take(state, coldkey, hotkey, take, Ordering::Greater)?;

    let last = stakes::take_set_at(state, hotkey);
    let limit = params::network(state).tx_delegate_take_rate_limit;
    // In subtensor, this rate limit lasts one block longer than most others.
    let has_waited = limit == 0 || has_waited(last, now, limit.saturating_add(1));
    ensure(has_waited, CallError::DelegateTxRateLimitExceeded)?;

    stakes::set_take(state, hotkey, take, now);
    Ok(vec![Event::TakeIncreased { coldkey: *coldkey, hotkey: *hotkey, take }])
}

/// Lowers the part of dividends that the owner keeps.
pub(super) fn decrease_take(
    state: &mut Overlay<'_>,
    now: u64,
    coldkey: &AccountId,
    hotkey: &AccountId,
    take: u16,
) -> CallResult {
    check_take(state, coldkey, hotkey, take, Ordering::Less)?;
    stakes::set_take(state, hotkey, take, now);
    Ok(vec![Event::TakeDecreased { coldkey: *coldkey, hotkey: *hotkey, take }])
}

/// Checks a new take. `direction` is how it must compare with the present one.
fn check_take(
    state: &dyn StateRead,
    coldkey: &AccountId,
    hotkey: &AccountId,
    take: u16,
    direction: Ordering,
) -> Result<(), CallError> {
    // Revision 1 has its own check, which replaces the one below.
    if let Some(old_result) = old_rules::staking::check_take(state, coldkey, hotkey, take, direction) {
        return old_result;
    }

    check_range_and_owner(state, coldkey, hotkey, take)?;
    let has_direction = stakes::take(state, hotkey).is_none_or(|current| take.cmp(&current) == direction);
    ensure(has_direction, CallError::DelegateTakeTooLow)
}

/// Checks that a take is in its range, and that `coldkey` owns the hotkey.
pub(crate) fn check_range_and_owner(
    state: &dyn StateRead,
    coldkey: &AccountId,
    hotkey: &AccountId,
    take: u16,
) -> Result<(), CallError> {
    let network = params::network(state);
    ensure(take >= network.min_delegate_take, CallError::DelegateTakeTooLow)?;
    ensure(take <= network.max_delegate_take, CallError::DelegateTakeTooHigh)?;
    let owner = stakes::owner(state, hotkey).ok_or(CallError::HotKeyAccountNotExists)?;
    ensure(owner == *coldkey, CallError::NonAssociatedColdKey)
}

/// Schedules `links` as the new children of `position.hotkey`.
pub(super) fn set_children(
    state: &mut Overlay<'_>,
    now: u64,
    position: Position,
    links: &[Link],
) -> CallResult {
    let Position { coldkey, hotkey, netuid } = position;

    let is_old = old_rules::keys::has_slow_children(state);
    if is_old {
        // Only runtimes 425 and 495 have this rate limit.
        let limit = params::network(state).set_children_rate_limit;
        ensure(
            has_waited(children::clock(state, netuid, &hotkey), now, limit),
            CallError::TxRateLimitExceeded,
        )?;
    }

    ensure(netuid != ROOT, CallError::RegistrationNotPermittedOnRootSubnet)?;
    let subnet = subnets::subnet(state, netuid).ok_or(CallError::SubnetNotExists)?;
    ensure(stakes::owner(state, &hotkey) == Some(coldkey), CallError::NonAssociatedColdKey)?;

    // The list itself must be valid.
    ensure(links.len() <= children::MAX_CHILDREN || is_old, CallError::TooManyChildren)?;
    let distinct: BTreeSet<&AccountId> = links.iter().map(|(_, child)| child).collect();
    ensure(distinct.len() == links.len(), CallError::DuplicateChild)?;
    children::check(state, netuid, &hotkey, links)?;

    // Lending needs a minimum stake, except for the subnet's owner hotkey. Removing all children needs none.
    let has_children = !children::children(state, netuid, &hotkey).is_empty()
        || children::pending(state, netuid, &hotkey).is_some();
    let is_exempt = (links.is_empty() && (has_children || is_old)) || subnet.owner_hotkey == Some(hotkey);
    let has_stake = is_exempt || children::reaches_threshold(state, &hotkey);
    ensure(has_stake, CallError::NotEnoughStakeToSetChildkeys)?;

    let event = children::request(state, netuid, &hotkey, links.to_vec(), now)?;
    Ok(event.into_iter().collect())
}

/// Sets the childkey take of `position.hotkey`: the part of its parents' dividends that the hotkey keeps.
pub(super) fn set_childkey_take(
    state: &mut Overlay<'_>,
    now: u64,
    position: Position,
    take: u16,
) -> CallResult {
    let Position { coldkey, hotkey, netuid } = position;
    let network = params::network(state);

    ensure(stakes::owner(state, &hotkey) == Some(coldkey), CallError::NonAssociatedColdKey)?;
    ensure(subnets::exists(state, netuid), CallError::SubnetNotExists)?;
    let allowed = children::min_take(state, netuid)..=network.childkey_take_max;
    ensure(allowed.contains(&take), CallError::InvalidChildkeyTake)?;

    // Only a raise is rate-limited.
    let is_raise = take > children::take(state, netuid, &hotkey);
    let last = children::take_set_at(state, netuid, &hotkey);
    let has_waited = has_waited(last, now, network.tx_childkey_take_rate_limit);
    ensure(!is_raise || has_waited, CallError::TxChildkeyTakeRateLimitExceeded)?;

    children::set_take(state, netuid, &hotkey, take);
    children::set_take_set_at(state, netuid, &hotkey, now);
    Ok(vec![Event::ChildKeyTakeSet { hotkey, take }])
}

/// Sets whether `hotkey` lends its stake weight to the owner hotkeys of new subnets. `origin` must own `hotkey`.
pub(super) fn set_auto_parent_delegation(
    state: &mut Overlay<'_>,
    origin: &AccountId,
    hotkey: &AccountId,
    enabled: bool,
) -> CallResult {
    ensure(stakes::owner(state, hotkey) == Some(*origin), CallError::NonAssociatedColdKey)?;
    let may_choose_early = has_rule(state, RuntimeRule::LendingFollowsOwner);
    ensure(
        may_choose_early || neurons::uid(state, ROOT, hotkey).is_some(),
        CallError::HotKeyNotRegisteredInSubNet,
    )?;

    children::set_lends_to_new_subnets(state, hotkey, enabled);
    Ok(vec![Event::AutoParentDelegationEnabledSet { hotkey: *hotkey, enabled }])
}

/// Makes each root validator a parent of a new subnet's owner hotkey, unless it has opted out.
pub(super) fn lend_to_new_subnet(
    state: &mut Overlay<'_>,
    now: u64,
    netuid: u16,
    owner_hotkey: &AccountId,
) -> Vec<Event> {
    let mut events = Vec::new();
    for hotkey in neurons::neurons(state, ROOT).into_iter().map(|neuron| neuron.hotkey) {
        let Some(coldkey) = stakes::owner(state, &hotkey) else { continue };
        if added_params::runtime(state).priced_root_slots {
            events.extend(root_seats::lend(state, netuid, &hotkey));
        } else if hotkey != *owner_hotkey && children::lends_to_new_subnets(state, &hotkey) {
            // Runtime 425 acts as if the validator's coldkey had called `set_children`, and skips a request that fails.
            // `u64::MAX` is the proportion 100%.
            let position = Position { coldkey, hotkey, netuid };
            let lent = set_children(state, now, position, &[(u64::MAX, *owner_hotkey)]);
            events.extend(lent.unwrap_or_default());
        }
    }
    events
}

/// Sets the identity of `origin`. One of its hotkeys must have a UID somewhere.
pub(super) fn set_identity(state: &mut Overlay<'_>, origin: &AccountId, identity: &Identity) -> CallResult {
    let hotkeys = stakes::owned_hotkeys(state, origin);
    let has_slot = hotkeys.iter().any(|hotkey| !neurons::registrations(state, hotkey).is_empty());
    ensure(has_slot, CallError::HotKeyNotRegisteredInNetwork)?;
    ensure(identity.is_valid(), CallError::InvalidIdentity)?;

    identities::set_identity(state, origin, identity);
    Ok(vec![Event::ChainIdentitySet { coldkey: *origin }])
}
