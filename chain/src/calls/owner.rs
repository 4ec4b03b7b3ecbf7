//! The calls of subnet owners (registration.md sections 7 and 10, emission.md section 7, yuma.md sections 9 and 11).
//!
//! `dispatch.rs` calls these functions, and undoes their writes if they fail. So a function may restart a rate limit
//! before its last check. `role_over` passes for the subnet's owner and for governance. For a missing subnet it fails
//! with `SubnetDoesNotExist`, which `dispatch` then translates with `name_missing_subnet`.
//!
//! An owner's rate limits are stored by `ParamId`. `OWNER_HOTKEY`, `TRIM`, `TRIGGER` and `SPLIT` are ids that stand for
//! actions instead of parameters. A subnet with Null consensus is trimmed by `extensions/null`, which shares
//! `authorize_change` and `survivors`.
//!
//! Rules:
//! 1. After `start_call`, a subnet's token can be traded, and its emission begins.
//! 2. A *trim* lowers a subnet's number of UIDs. It removes the neurons that earned least in the last epoch. Among
//!    neurons that earned the same, the highest UID is removed first. Neurons in their immunity period are never
//!    removed, and neither are a few of the owner's neurons. Together these protected neurons must hold less than 80%
//!    of the remaining UIDs. The remaining neurons are renumbered from 0, and keep their order.
//! 3. The owner can trigger an early epoch. It runs `admin_freeze_window` blocks later, so that participants have
//!    notice. Until then the subnet's parameters are frozen. Early epochs are forbidden on subnets with commit-reveal,
//!    because an early epoch would make commits expire.
//! 4. The *split* lists each mechanism's share of the subnet's emission. The shares must sum to 65,535, and the list
//!    cannot leave a mechanism out.
//! 5. A subnet that does not exist has no owner. So only governance is told that the subnet is missing; everybody else
//!    gets `BadOrigin`.

use super::{
    create::{store_identity, symbols, taken_symbols},
    prelude::*,
};
use crate::{
    extensions::lifecycle,
    ledger::{
        governance::HOLDERS,
        identities::SubnetIdentity,
        params::{OWNER_HOTKEY, SPLIT, TRIGGER, TRIM, set_owner_clock},
        registration,
    },
    params::{ParamId, Rate, Setting},
};
use std::{cmp::Reverse, collections::BTreeSet};
use taonet_subnets::{
    registration::NeuronSlot,
    yuma::{mechanisms::is_valid_split, schedule::Counters},
};

/// Neurons that cannot be removed must hold less than this percentage of the slots after a trim.
const MAX_IMMUNE_PERCENTAGE: usize = 80;

/// Replaces `SubnetDoesNotExist` by the error that subtensor returns for this call and origin. Other errors pass
/// through.
pub(super) fn name_missing_subnet(
    state: &dyn StateRead,
    origin: Origin<'_>,
    call: &Call,
    error: CallError,
) -> CallError {
    // The error of an inner call has been translated already, and development calls keep theirs.
    let is_direct_call = call.inner_calls().is_none() && !call.is_development();
    if error != CallError::SubnetDoesNotExist
        || !is_direct_call
        || old_rules::setters::has_plain_errors(state)
    {
        return error;
    }

    match call {
        // Subtensor checks the ownership first, and nobody owns a missing subnet.
        _ if ensure_sudo(state, origin).is_err() => CallError::BadOrigin,
        Call::SetParam { param: ParamId::mechanism_count | ParamId::fee_rate, .. }
        | Call::SetMechanismSplit { .. } => CallError::MechanismDoesNotExist,
        Call::SetParam { param: ParamId::tempo | ParamId::voting_power_ema_alpha, .. }
        | Call::UpdateSymbol { .. }
        | Call::EnableVotingPowerTracking { .. }
        | Call::DisableVotingPowerTracking { .. }
            if has_revised_checks(state) =>
        {
            CallError::SubnetNotExists
        }
        Call::SetParam { param: ParamId::epoch_consensus, .. }
        | Call::SetEmissionWeights { .. }
        | Call::SetEmissionSplit { .. }
        | Call::SetOwnerHotkey { .. }
        | Call::TrimSubnet { .. }
        | Call::TrimNullUids { .. } => CallError::SubnetNotExists,
        _ => error,
    }
}

/// Starts a subnet: its token can be traded at once, and its emission begins in the next block.
pub(super) fn start_call(state: &mut Overlay<'_>, now: u64, origin: &AccountId, netuid: u16) -> CallResult {
    let subnet = subnets::subnet(state, netuid).ok_or(CallError::SubnetNotExists)?;
    ensure(subnet.owner == Some(*origin), CallError::BadOrigin)?;
    ensure(!subnets::is_dissolving(state, netuid), CallError::SubnetNotExists)?;
    let first = subnets::state_of(state, netuid).unwrap_or_default().first_emission_block;
    ensure(first.is_none(), CallError::FirstEmissionBlockNumberAlreadySet)?;

    // A new subnet must wait for some blocks. Runtimes differ only in the name of the error.
    let start = subnet.registered_at.saturating_add(params::network(state).start_call_delay);
    let too_early = if has_revised_checks(state) {
        CallError::StartCallNotReady
    } else {
        CallError::NeedWaitingMoreBlocksToStarCall
    };
    ensure(now >= start, too_early)?;

    let first = now.saturating_add(1);
    subnets::update(state, netuid, |subnet| subnet.first_emission_block = Some(first));
    let mut params = params::subnet(state, netuid);
    params.subtoken_enabled = true;
    params::put_subnet(state, netuid, &params);

    Ok(vec![Event::FirstEmissionBlockNumberSet { netuid, block: first }])
}

/// Sets the identity of a subnet. Only its owner can do that.
pub(super) fn set_subnet_identity(
    state: &mut Overlay<'_>,
    origin: &AccountId,
    netuid: u16,
    identity: &SubnetIdentity,
) -> CallResult {
    ensure(subnets::exists(state, netuid) || !has_revised_checks(state), CallError::SubnetNotExists)?;
    let owner = subnets::subnet(state, netuid).and_then(|subnet| subnet.owner);
    ensure(owner == Some(*origin), CallError::NotSubnetOwner)?;
    store_identity(state, netuid, identity)
}

/// Changes the symbol of a subnet's token.
pub(super) fn update_symbol(
    state: &mut Overlay<'_>,
    origin: Origin<'_>,
    netuid: u16,
    symbol: &str,
) -> CallResult {
    role_over(state, origin, netuid)?;
    ensure(symbols().any(|known| known == symbol), CallError::SymbolDoesNotExist)?;
    ensure(!taken_symbols(state).contains(symbol), CallError::SymbolAlreadyInUse)?;

    let mut subnet = subnets::subnet(state, netuid).unwrap_or_default();
    subnet.symbol = symbol.to_owned();
    subnets::put_subnet(state, netuid, &subnet);

    Ok(vec![Event::SymbolUpdated { netuid, symbol: symbol.to_owned() }])
}

/// Makes `hotkey` the owner hotkey of a subnet, that is, the hotkey that gets the owner's cut. The hotkey must be
/// unowned or belong to the subnet's owner. Otherwise the owner could harm somebody else's miner by naming it here,
/// because an owner hotkey receives no incentive.
///
/// The rate limit of this call also applies to governance.
pub(super) fn set_owner_hotkey(
    state: &mut Overlay<'_>,
    now: u64,
    origin: Origin<'_>,
    netuid: u16,
    hotkey: &AccountId,
) -> CallResult {
    role_over(state, origin, netuid)?;

    let rate = Rate::Blocks(params::network(state).owner_hotkey_rate_limit);
    check_owner_rate(state, netuid, OWNER_HOTKEY, rate, now)?;
    set_owner_clock(state, netuid, OWNER_HOTKEY, now);

    check_hotkey(state, origin.account, hotkey)?;
    let mut subnet = subnets::subnet(state, netuid).unwrap_or_default();
    if let Some(owner) = subnet.owner {
        ensure(stakes::is_new_or_owned(state, hotkey, &owner), CallError::NonAssociatedColdKey)?;
        stakes::own(state, hotkey, &owner);
    }

    // The owner hotkey has a special role in locks and child keys, which passes from the old hotkey to the new one.
    let mut events = Vec::new();
    if let Some(old) = subnet.owner_hotkey.replace(*hotkey) {
        locks::swap_roles(state, netuid, &old, hotkey, now);
        events = children::follow_owner(state, netuid, &old, hotkey);
    }

    subnets::put_subnet(state, netuid, &subnet);
    events.push(Event::SubnetOwnerHotkeySet { netuid, hotkey: *hotkey });
    Ok(events)
}

/// Checks the owner's rate limit. `clock` identifies the parameter or action, and `rate` says how long the owner must
/// wait between two changes.
pub(super) fn check_owner_rate(
    state: &dyn StateRead,
    netuid: u16,
    clock: ParamId,
    rate: Rate,
    now: u64,
) -> Result<(), CallError> {
    let tempo = u64::from(params::subnet(state, netuid).tempo);
    let interval = match rate {
        Rate::Free => 0,
        Rate::Setting => u64::from(params::network(state).owner_hyperparam_rate_limit).saturating_mul(tempo),
        Rate::Tempos(tempos) => tempos.saturating_mul(tempo),
        Rate::Blocks(blocks) => blocks,
        Rate::Mechanisms => added_params::network(state).mechanisms_rate_limit,
    };

    let last = params::owner_clock(state, netuid, clock);
    ensure(params::has_waited(last, now, interval), CallError::TxRateLimitExceeded)
}

/// Checks that `origin` may change a setting of a subnet in block `now`. If `origin` is the owner, this also checks and
/// restarts the rate limit of the parameter `clock`.
pub(crate) fn authorize_change(
    state: &mut Overlay<'_>,
    now: u64,
    origin: Origin<'_>,
    netuid: u16,
    clock: ParamId,
    rate: Rate,
) -> Result<(), CallError> {
    if role_over(state, origin, netuid)? == Role::Owner {
        check_owner_rate(state, netuid, clock, rate, now)?;
        set_owner_clock(state, netuid, clock, now);
    }

    check_window(state, now, origin, netuid)
}

/// Checks that the subnet is not in the *freeze window* before an epoch, in which its parameters cannot change.
///
/// The token holders' proposals are exempt, because they have been public for days. Otherwise an owner could make a
/// proposal fail by scheduling an epoch right after its execution. Root has no epochs, so its window never ends. It
/// binds only extrinsics, which may be meant for mainnet.
pub(crate) fn check_window(
    state: &dyn StateRead,
    now: u64,
    origin: Origin<'_>,
    netuid: u16,
) -> Result<(), CallError> {
    let clock = subnets::state_of(state, netuid).unwrap_or_default().clock;
    let window = u64::from(params::network(state).admin_freeze_window);
    let is_exempt = *origin.account == HOLDERS
        || (netuid == ROOT
            && (!origin.is_extrinsic || old_rules::subnets_495::has_narrow_freeze_window(state)));
    if is_exempt {
        return Ok(());
    }

    let counters = clock.counters(params::subnet(state, netuid).tempo);
    let is_frozen = counters.frozen(now, window) || is_almost_overdue(state, &counters, window);
    ensure(!is_frozen, CallError::AdminActionProhibitedDuringWeightsWindow)
}

/// Whether an epoch will be overdue in less than `window` blocks. That comes before the regular epoch if the tempo has
/// been set since the last one.
pub(super) fn is_almost_overdue(state: &dyn StateRead, counters: &Counters, window: u64) -> bool {
    let left = (u64::from(counters.tempo) + 1).saturating_sub(counters.blocks_since_last_step);
    counters.tempo != 0 && left < window && !old_rules::subnets_495::has_narrow_freeze_window(state)
}

/// Trims a subnet to `max_n` slots.
pub(super) fn trim(
    state: &mut Overlay<'_>,
    now: u64,
    origin: Origin<'_>,
    netuid: u16,
    max_n: u16,
) -> CallResult {
    let rate = Rate::Blocks(params::network(state).trim_rate_limit);
    authorize_change(state, now, origin, netuid, TRIM, rate)?;

    let mut values = params::subnet(state, netuid);
    let allowed = values.min_allowed_uids..=values.max_allowed_uids;
    ensure(allowed.contains(&max_n), CallError::InvalidValue)?;

    // If there are more neurons than slots, deregister the surplus.
    let mut events = Vec::new();
    if neurons::count(state, netuid) > usize::from(max_n) {
        let kept = survivors(state, netuid, now, usize::from(max_n))?;
        events = keep_only(state, netuid, &kept);
    }

    values.max_allowed_uids = max_n;
    params::put_subnet(state, netuid, &values);

    let setting = Setting { param: ParamId::max_allowed_uids, value: i128::from(max_n) };
    events.push(Event::ParamSet { netuid: Some(netuid), setting });
    Ok(events)
}

/// Deregisters all neurons that are not in `kept`. The neuron that had `kept[i]` gets UID `i`.
pub(crate) fn keep_only(state: &mut Overlay<'_>, netuid: u16, kept: &[u16]) -> Vec<Event> {
    let staying = BTreeSet::from_iter(kept);
    let events = registration::removals(state, netuid, |uid| !staying.contains(&uid), None);
    for event in &events {
        if let Event::NeuronRemoved { hotkey, .. } = event
            && !old_rules::subnets_495::has_fewer_records(state)
        {
            lifecycle::forget_dividends(state, netuid, hotkey);
        }
    }

    registration::keep(state, netuid, kept);
    events
}

/// The UIDs that stay after a trim, ascending.
pub(crate) fn survivors(
    state: &dyn StateRead,
    netuid: u16,
    now: u64,
    max: usize,
) -> Result<Vec<u16>, CallError> {
    // The owner's protected neurons and those in their immunity period always stay.
    let (slots, owner_uids) = registration::pruning_scores(state, netuid);
    let immunity_period = u64::from(params::subnet(state, netuid).immunity_period);
    let is_immune = |slot: &NeuronSlot| {
        owner_uids.contains(&slot.uid) || now.saturating_sub(slot.registered) < immunity_period
    };
    let (mut kept, mut others): (Vec<NeuronSlot>, Vec<NeuronSlot>) = slots.into_iter().partition(is_immune);
    let have_room = kept.len() * 100 < max.max(1) * MAX_IMMUNE_PERCENTAGE;
    ensure(have_room, CallError::TrimmingWouldExceedMaxImmunePercentage)?;

    // The remaining slots go to the highest earners. In a tie, the lower UID stays.
    others.sort_by_key(|slot| (Reverse(slot.emission), slot.uid));
    kept.extend(others.into_iter().take(max.saturating_sub(kept.len())));

    let mut uids: Vec<u16> = kept.iter().map(|slot| slot.uid).collect();
    uids.sort_unstable();
    Ok(uids)
}

/// Requests an early epoch, which runs `admin_freeze_window` blocks from now.
pub(super) fn trigger_epoch(
    state: &mut Overlay<'_>,
    now: u64,
    origin: &AccountId,
    netuid: u16,
) -> CallResult {
    let subnet = subnets::subnet(state, netuid).ok_or(CallError::SubnetDoesNotExist)?;
    ensure(subnet.owner == Some(*origin), CallError::BadOrigin)?;

    let subnet_params = params::subnet(state, netuid);
    ensure(!subnet_params.commit_reveal_enabled, CallError::DynamicTempoBlockedByCommitReveal)?;

    // The early epoch must be the only one requested, and the regular epoch must not come before it.
    let clock = subnets::state_of(state, netuid).unwrap_or_default().clock;
    ensure(clock.pending_epoch_at == 0, CallError::EpochTriggerAlreadyPending)?;
    let window = u64::from(params::network(state).admin_freeze_window);
    let counters = clock.counters(subnet_params.tempo);
    let has_time = counters.blocks_until_epoch(now).is_none_or(|left| left >= window);
    ensure(has_time && !is_almost_overdue(state, &counters, window), CallError::AutoEpochAlreadyImminent)?;
    check_owner_rate(state, netuid, TRIGGER, Rate::Setting, now)?;

    let fires_at = now.saturating_add(window);
    subnets::update(state, netuid, |subnet| subnet.clock.pending_epoch_at = fires_at);
    set_owner_clock(state, netuid, TRIGGER, now);
    Ok(vec![Event::EpochTriggered { netuid, by: *origin, fires_at }])
}

/// Divides the emission among the mechanisms of a subnet; `None` divides it evenly.
pub(super) fn set_split(
    state: &mut Overlay<'_>,
    now: u64,
    origin: Origin<'_>,
    netuid: u16,
    split: Option<&[u16]>,
) -> CallResult {
    let is_subnet = ensure(netuid != ROOT, CallError::SubnetDoesNotExist);
    if old_rules::subnets_495::has_narrow_freeze_window(state) {
        is_subnet?;
    }
    authorize_change(state, now, origin, netuid, SPLIT, Rate::Mechanisms)?;
    is_subnet?;

    let count = params::subnet(state, netuid).mechanism_count;
    ensure(split.is_none_or(|split| is_valid_split(split, count)), CallError::InvalidValue)?;
    let is_complete = split.is_none_or(|split| split.len() == usize::from(count));
    ensure(is_complete || !has_revised_checks(state), CallError::InvalidValue)?;

    epochs::set_split(state, netuid, split);
    Ok(vec![Event::MechanismSplitSet { netuid, split: split.map(<[u16]>::to_vec) }])
}
