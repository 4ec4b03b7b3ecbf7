//! Setting parameters, and choosing authorities (parameters.md).
//!
//! `dispatch.rs` calls these functions, and undoes their writes if they fail. For parameters, start at `set_param`,
//! which leads to `set_network` or `set_subnet`. `bounds.rs` checks the new value of a subnet's parameter, and
//! `extensions/choices` adjusts ranges and rights to the runtime and to Null consensus.
//!
//! Parameters are stored in two places. Most are fields of one struct for the network and one for each subnet: its
//! `set` changes only the copy in memory. Those that were introduced later are in `added_params`, whose `set` writes to
//! the state at once. Both return false if they have no such parameter, or cannot take the value.
//!
//! Rules for parameters:
//! 1. The registry of [`crate::params`] defines who can set what. Shortly before an epoch, many parameters are
//!    *frozen*. The registry says whether a parameter is frozen for everybody or only for the subnet's owner. The
//!    freeze never applies to proposals that the token holders have accepted. Rate limits apply only to subnet owners.
//! 2. Setting the tempo restarts the count of blocks to the next epoch. Changing the number of mechanisms gives all
//!    mechanisms equal shares of the emission. Raising the minimum nomination unstakes all nominations below it, but
//!    only if the new factor exceeds the old minimum in RAO (matches subtensor).
//! 3. On development networks anybody can set any parameter of the network's runtime, at any time, to any value in its
//!    range. The exceptions are the built-in constants, the runtime itself, and single parts of a split.
//!    With `restrict_dev`, only governance can do so.
//!
//! Rules for authorities:
//! 4. Governance appoints the list of authorities and chooses the consensus mode.
//! 5. A hotkey can become a candidate for authority, withdraw its candidacy, and ask to be released from jail. The
//!    hotkey or its coldkey signs these calls. Changes to the authorities take effect in the next era. There is one
//!    exception: in authority mode, a newly appointed list takes effect at the next height.

use super::{
    bounds::Change,
    owner::{authorize_change, check_owner_rate, check_window, is_almost_overdue},
    prelude::*,
    stake::clear_all_small,
};
use crate::{
    authority::{Authority, AuthoritySet, ConsensusMode},
    extensions::choices,
    ledger::{
        added_params::Place,
        emission::{self, SPLIT_PARAMS},
        null::is_null,
        params::set_owner_clock,
    },
    params::{Param, ParamId, Rate, Scope, Setting, SubnetParams, WhoMaySet, Window},
};

/// The account that sets a parameter.
#[derive(Clone, Copy)]
pub(crate) enum Setter<'a> {
    /// An ordinary account, whose rights are checked.
    Account(Origin<'a>),
    /// A caller on a development network, who needs no rights and has no rate limits.
    Developer,
}

impl Setter<'_> {
    fn is_sudo(self, state: &dyn StateRead) -> bool {
        match self {
            Setter::Account(origin) => ensure_sudo(state, origin).is_ok(),
            Setter::Developer => true,
        }
    }

    /// Checks that this setter may change `param`. If `param` belongs to a subnet, `owner` is that subnet's owner.
    fn ensure_may_set(
        self,
        state: &Overlay<'_>,
        param: &Param,
        owner: Option<AccountId>,
    ) -> Result<(), CallError> {
        let owns = matches!(self, Setter::Account(origin) if owner == Some(*origin.account));
        ensure(
            self.is_sudo(state) || (owns && matches!(param.who, WhoMaySet::Owner(..))),
            CallError::BadOrigin,
        )?;

        // Some parameters cannot be set by this call, even with the rights.
        match (param.who, self) {
            // A `Constant` is built in. A `Fixed` parameter can change only through a development call. The parts
            // of a subnet's split have calls of their own, which set them together.
            (WhoMaySet::Constant, _) | (WhoMaySet::Fixed, Setter::Account(_)) => Err(CallError::CallDisabled),
            _ if param.id == ParamId::runtime || SPLIT_PARAMS.contains(&param.id) => {
                Err(CallError::CallDisabled)
            }
            _ => Ok(()),
        }
    }
}

/// Sets a parameter of a subnet, or of the network if `netuid` is `None`.
pub(crate) fn set_param(
    state: &mut Overlay<'_>,
    block: &BlockContext,
    setter: Setter<'_>,
    netuid: Option<u16>,
    id: ParamId,
    value: i128,
) -> CallResult {
    ensure(id.is_known_to_set_param(), CallError::InvalidValue)?;
    let param = Param::by_id(id).ok_or(CallError::InvalidValue)?;
    old_rules::setters::check_param(state, param, netuid)?;

    // The network's runtime must already have the parameter, and must not have retired it.
    let runtime = added_params::runtime(state);
    let too_new = match id {
        ParamId::pow_registration_allowed => CallError::POWRegistrationDisabled,
        _ => CallError::NeedsNewerRuntime,
    };
    ensure(runtime.has(id), too_new)?;
    ensure(!runtime.has_retired(id), CallError::Deprecated)?;

    let before = params::network(state);
    let mut events = Vec::new();
    match (param.scope, netuid) {
        (Scope::Network, None) => set_network(state, setter, param, value)?,
        (Scope::Subnet | Scope::UserSubnet, Some(netuid)) => {
            events = set_subnet(state, block.number, setter, netuid, param, value)?;
        }
        _ => return Err(CallError::InvalidValue),
    }

    events.push(Event::ParamSet { netuid, setting: Setting { param: id, value } });

    // Raising the minimum nomination unstakes the nominations that are now too small. As in subtensor, the new
    // value (a factor) is compared with the old minimum (in RAO).
    let old_minimum = old_rules::setters::min_nomination(state, &before).unwrap_or(before.min_nomination());
    if id == ParamId::nominator_min_required_stake && value > i128::from(old_minimum) {
        events.extend(clear_all_small(state, block));
    }

    Ok(events)
}

/// Sets `restrict_dev`. It has its own call so that networks of every revision can use it. Earlier releases would put a
/// `set_param` with its number into a block as a failure, but they cannot decode this call at all.
pub(super) fn restrict_dev(state: &mut Overlay<'_>, enabled: bool) -> CallResult {
    let setting = Setting { param: ParamId::restrict_dev, value: enabled.into() };
    ensure(added_params::set(state, Place::Network, setting.param, setting.value), CallError::InvalidValue)?;

    Ok(vec![Event::ParamSet { netuid: None, setting }])
}

/// Sets `alpha_low` and `alpha_high`. They bound *liquid alpha*, the variable rate at which validators' bonds move.
pub(super) fn set_alpha_values(
    state: &mut Overlay<'_>,
    now: u64,
    origin: Origin<'_>,
    netuid: u16,
    low: u16,
    high: u16,
) -> CallResult {
    authorize_change(state, now, origin, netuid, ParamId::alpha_high, Rate::Setting)?;

    let mut values = params::subnet(state, netuid);
    ensure(values.liquid_alpha_enabled, CallError::LiquidAlphaDisabled)?;
    let least = choices::min_alpha(state);
    ensure(high >= least, CallError::AlphaHighTooLow)?;
    ensure((least..=high).contains(&low), CallError::AlphaLowOutOfRange)?;

    values.alpha_low = low;
    values.alpha_high = high;
    params::put_subnet(state, netuid, &values);

    let event = |param, value| Event::ParamSet { netuid: Some(netuid), setting: Setting { param, value } };
    Ok(vec![event(ParamId::alpha_low, low.into()), event(ParamId::alpha_high, high.into())])
}

/// Sets a parameter of the whole network.
fn set_network(
    state: &mut Overlay<'_>,
    setter: Setter<'_>,
    param: &Param,
    value: i128,
) -> Result<(), CallError> {
    setter.ensure_may_set(state, param, None)?;

    // The parameter is either a field of the network's parameters, or one that was added later and is stored apart.
    let mut network = params::network(state);
    let is_set = network.set(param.id, value) || added_params::set(state, Place::Network, param.id, value);
    ensure(param.allows(value) && is_set, param.error)?;
    params::put_network(state, &network);

    // The stored bar of the emission gate was computed with the old setting, so it is reset.
    if matches!(param.id, ParamId::emission_bar_rank | ParamId::emission_bar_quantile) {
        emission::set_gate_bar(state, U64F64::ZERO);
    }

    Ok(())
}

/// Sets a parameter of one subnet. The events report the other parameters that change with it.
fn set_subnet(
    state: &mut Overlay<'_>,
    now: u64,
    setter: Setter<'_>,
    netuid: u16,
    param: &Param,
    value: i128,
) -> CallResult {
    let subnet = subnets::subnet(state, netuid).ok_or(CallError::SubnetDoesNotExist)?;
    // The parameter's range and rights can depend on the runtime and on the subnet's own choices.
    let param = &choices::terms(state, netuid, param);
    let before = added_params::subnet(state, netuid);
    setter.ensure_may_set(state, param, subnet.owner)?;

    // Check the value by itself. Only accounts are subject to rate limits and to the freeze before an epoch.
    let is_sudo = setter.is_sudo(state);
    let shared_uids = if is_null(state, netuid) { None } else { Some(MAX_UIDS) };
    let change = Change { state: &*state, netuid, param, value, is_by_owner: !is_sudo, shared_uids };
    match setter {
        Setter::Account(origin) => check_limits(&change, origin, now)?,
        Setter::Developer => change.check()?,
    }

    // Apply the value, and check it against the subnet's other parameters.
    let mut values = params::subnet(state, netuid);
    let is_set =
        values.set(param.id, value) || added_params::set(state, Place::Subnet(netuid), param.id, value);
    ensure(is_set, param.error)?;
    old_rules::setters::check_consistent(state, netuid, param.id, &values, shared_uids)?;
    check_consistent(state, param, &values)?;
    // `complete` handles side effects, such as a switch between Yuma and Null consensus, and may change `values`.
    // It compares them with the stored parameters, so it must run before `put_subnet`.
    let events = choices::complete(state, netuid, param.id, &before, &mut values)?;

    // Store the parameters, together with the state that depends on them.
    if param.id == ParamId::mechanism_count {
        epochs::set_mechanism_count(state, netuid, values.mechanism_count);
    }
    params::put_subnet(state, netuid, &values);
    if param.id == ParamId::tempo {
        subnets::update(state, netuid, |subnet| subnet.clock.last_epoch_block = now);
    }

    // The owner's rate limit starts anew.
    if !is_sudo {
        set_owner_clock(state, netuid, param.id, now);
    }
    Ok(events)
}

/// Checks the owner's rate limit, the freeze window, and whether the value is valid. For `tempo` and
/// `activity_cutoff_factor` the three checks run in reverse order.
fn check_limits(change: &Change<'_>, origin: Origin<'_>, now: u64) -> Result<(), CallError> {
    let Change { state, netuid, param, is_by_owner, .. } = *change;
    let rate = if is_by_owner { check_owner_rate(state, netuid, param.id, param.rate, now) } else { Ok(()) };

    let can_be_frozen = match param.window {
        Window::Open => false,
        Window::Frozen => true,
        Window::FrozenOwner => is_by_owner,
    };
    let mut window = if can_be_frozen { check_window(state, now, origin, netuid) } else { Ok(()) };
    if param.id == ParamId::tempo && is_by_owner {
        window = window.and_then(|()| check_new_tempo(change));
    }

    let value = change.check();
    // All three checks have run. The order only decides which error is reported.
    match param.id {
        ParamId::tempo | ParamId::activity_cutoff_factor => value.and(window).and(rate),
        _ => rate.and(window).and(value),
    }
}

/// Checks that an owner's new tempo does not put the subnet into the freeze window of an overdue epoch.
fn check_new_tempo(&Change { state, netuid, value, .. }: &Change<'_>) -> Result<(), CallError> {
    let tempo = u16::try_from(value).map_err(|_| CallError::TempoOutOfBounds)?;
    let is_too_short = !old_rules::subnets_495::has_narrow_freeze_window(state) && {
        let counters = subnets::state_of(state, netuid).unwrap_or_default().clock.counters(tempo);
        is_almost_overdue(state, &counters, params::network(state).admin_freeze_window.into())
    };
    ensure(!is_too_short, CallError::AdminActionProhibitedDuringWeightsWindow)
}

/// Checks that a new value is consistent with the subnet's other values and the network's. Conflicts that have errors
/// of their own are in `bounds.rs`.
fn check_consistent(state: &dyn StateRead, param: &Param, values: &SubnetParams) -> Result<(), CallError> {
    let holds = match param.id {
        ParamId::min_burn | ParamId::max_burn => values.min_burn < values.max_burn,
        ParamId::min_childkey_take => {
            let network = params::network(state);
            (network.childkey_take_min..=network.childkey_take_max).contains(&values.min_childkey_take)
        }
        _ => true,
    };
    ensure(holds, param.error)
}

/// Replaces the appointed authorities, and releases the listed accounts from jail.
pub(super) fn set_authorities(
    state: &mut Overlay<'_>,
    now: u64,
    origin: Origin<'_>,
    list: &[Authority],
) -> CallResult {
    ensure_sudo(state, origin)?;

    // `AuthoritySet::new` drops invalid entries, so a shorter set means that the list had some.
    let set = AuthoritySet::new(list.iter().copied());
    ensure(!set.is_empty() && set.len() == list.len(), CallError::InvalidAuthorities)?;

    authorities::appoint(state, now, &set);
    Ok(vec![Event::AuthoritiesSet { hash: set.hash() }])
}

/// Sets how authorities are chosen from the next era on.
pub(super) fn set_consensus_mode(
    state: &mut Overlay<'_>,
    origin: Origin<'_>,
    mode: ConsensusMode,
) -> CallResult {
    ensure_sudo(state, origin)?;
    let era = authorities::era(state);
    ensure(era.next_mode != mode, CallError::ConsensusModeUnchanged)?;

    authorities::set_mode(state, mode);
    Ok(vec![Event::ConsensusModeSet { mode, last_block: era.last_block(&params::network(state)) }])
}

/// Makes a hotkey a candidate in the elections of authorities.
pub(super) fn join(state: &mut Overlay<'_>, now: u64, origin: &AccountId, hotkey: &AccountId) -> CallResult {
    ensure(stakes::owner(state, hotkey).is_some(), CallError::HotKeyAccountNotExists)?;
    ensure_key_of(state, origin, hotkey)?;
    ensure(!authorities::is_candidate(state, hotkey), CallError::AlreadyCandidate)?;
    ensure(authorities::jail_term(state, hotkey).is_none(), CallError::AuthorityIsJailed)?;

    let stake = stakes::root_stake(state, hotkey);
    let least = Tao::new(params::network(state).authority_min_stake);
    ensure(stake >= least, CallError::NotEnoughAuthorityStake)?;

    let replaced = authorities::add_candidate(state, now, hotkey).ok_or(CallError::TooManyCandidates)?;

    // If the list of candidates was full, another candidate had to leave.
    let mut events = Vec::new();
    if let Some(hotkey) = replaced {
        events.push(Event::CandidateLeft { hotkey });
    }
    events.push(Event::CandidateJoined { hotkey: *hotkey, stake });
    Ok(events)
}

/// Ends the candidacy of a hotkey.
pub(super) fn leave(state: &mut Overlay<'_>, origin: &AccountId, hotkey: &AccountId) -> CallResult {
    ensure_key_of(state, origin, hotkey)?;
    ensure(authorities::is_candidate(state, hotkey), CallError::NotCandidate)?;
    authorities::remove_candidate(state, hotkey);
    Ok(vec![Event::CandidateLeft { hotkey: *hotkey }])
}

/// Releases an authority from jail, once its term is over.
pub(super) fn unjail(
    state: &mut Overlay<'_>,
    now: u64,
    origin: &AccountId,
    authority: &AccountId,
) -> CallResult {
    ensure_key_of(state, origin, authority)?;
    let term = authorities::jail_term(state, authority).ok_or(CallError::NotJailed)?;
    ensure(now >= term.until, CallError::JailNotOver)?;

    authorities::free(state, authority);
    Ok(vec![Event::AuthorityUnjailed { authority: *authority }])
}

/// Checks that `origin` is the authority itself, or the coldkey that owns it.
fn ensure_key_of(state: &dyn StateRead, origin: &AccountId, authority: &AccountId) -> Result<(), CallError> {
    let is_key = origin == authority || stakes::owner(state, authority) == Some(*origin);
    ensure(is_key, CallError::NonAssociatedColdKey)
}
