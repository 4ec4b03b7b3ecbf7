//! How setting parameters differed under revision 1. Each comment describes the old behavior. Under today's rules, the
//! functions here return `None`, `false` or `Ok(())`.

use super::{Correction, lacks};
use crate::{
    call::Call,
    error::{CallError, ensure},
    ledger::{added_params, neurons, subnets::ROOT},
    params::{NetworkParams, Param, ParamId, Rate, Scope, SubnetParams, WhoMaySet, Window},
    state::StateRead,
};

flags! {
    /// Only the range of a parameter is checked at first. [`check_consistent`] finds conflicts afterwards.
    checks_only_range until SetterChecks;
    /// `SubnetDoesNotExist` and `InvalidValue` are not replaced by more specific errors.
    has_plain_errors until SetterChecks;
}

fn is_old(state: &dyn StateRead) -> bool {
    lacks(state, Correction::SetterChecks)
}

/// Rejects `DevSetStorage`, which did not exist yet.
pub(crate) fn check_call_is_known(state: &dyn StateRead, call: &Call) -> Result<(), CallError> {
    let is_unknown =
        matches!(call, Call::DevSetStorage { .. }) && lacks(state, Correction::StorageWritesParams);
    ensure(!is_unknown, CallError::NeedsNewerRevision)
}

/// The first checks of `set_param`. A parameter that came with a later correction is unknown. Proof of work has no
/// error of its own, and a parameter that root lacks is refused before the setter's rights are checked.
pub(crate) fn check_param(
    state: &dyn StateRead,
    param: &Param,
    netuid: Option<u16>,
) -> Result<(), CallError> {
    let is_too_new = param.id.correction().is_some_and(|correction| lacks(state, correction));
    ensure(!is_too_new, CallError::InvalidValue)?;

    if is_old(state) {
        let runtime = added_params::runtime(state);
        ensure(runtime.has(param.id), CallError::NeedsNewerRuntime)?;
        ensure(!runtime.has_retired(param.id), CallError::Deprecated)?;
        ensure(param.scope != Scope::UserSubnet || netuid != Some(ROOT), CallError::InvalidValue)?;
    }
    Ok(())
}

/// A parameter's range and who may set it on this subnet. These are the same as in the table of parameters, except for
/// an owner's `registration_allowed`. `max_allowed_uids` follows today's rules.
pub(crate) fn terms(state: &dyn StateRead, netuid: u16, param: &Param) -> Option<Param> {
    if !is_old(state) || param.id == ParamId::max_allowed_uids {
        return None;
    }

    if param.id == ParamId::registration_allowed
        && netuid != ROOT
        && added_params::runtime(state).work_registration
    {
        let who = WhoMaySet::Owner(param.min, 1);
        return Some(Param { max: 1, who, rate: Rate::Setting, window: Window::FrozenOwner, ..*param });
    }
    Some(*param)
}

/// A new value that conflicts with the subnet's other `values` or its neurons is an `InvalidValue`. `shared_uids` is
/// the most UIDs that all mechanisms can have together.
pub(crate) fn check_consistent(
    state: &dyn StateRead,
    netuid: u16,
    id: ParamId,
    values: &SubnetParams,
    shared_uids: Option<u16>,
) -> Result<(), CallError> {
    if !is_old(state) {
        return Ok(());
    }

    let count = neurons::count(state, netuid);
    let min = values.min_allowed_uids;
    let max = values.max_allowed_uids;
    let uids_fit = shared_uids.is_none_or(|most| max.saturating_mul(values.mechanism_count.into()) <= most);

    let holds = match id {
        ParamId::max_allowed_uids => max >= min && usize::from(max) >= count && uids_fit,
        ParamId::mechanism_count => {
            values.mechanism_count <= added_params::network(state).max_mechanism_count && uids_fit
        }
        ParamId::min_allowed_uids => min < max && usize::from(min) < count,
        ParamId::max_allowed_validators => values.max_allowed_validators <= max,
        ParamId::alpha_low | ParamId::alpha_high => {
            values.alpha_low <= values.alpha_high && values.liquid_alpha_enabled
        }
        _ => true,
    };
    ensure(holds, CallError::InvalidValue)
}

/// The value above which a new factor of the minimum nomination counts as a raise: the old factor, and not the old
/// minimum in RAO.
pub(crate) fn min_nomination(state: &dyn StateRead, before: &NetworkParams) -> Option<u64> {
    is_old(state).then_some(before.nominator_min_required_stake)
}
