//! How a subnet's kind of consensus and its ways to register affect its parameters (miners.md sections 1 and 3).
//!
//! Rules:
//! 1. Only a subnet with Null consensus can have more than [`MAX_UIDS`] slots.
//! 2. The owner can close the registration by burn, and set the difficulty of a proof of work. But one way to register
//!    must stay open.

#[cfg(test)]
pub(crate) mod tests;

use super::null;
use crate::{
    calls::prelude::*,
    ledger::{null::is_null, work},
    params::{
        AddedSubnetParams, Param, ParamId, Rate, SubnetParams, WhoMaySet, Window, rules::EpochConsensus,
    },
};

/// The range of a parameter on this subnet, and who may set it there.
pub fn terms(state: &dyn StateRead, netuid: u16, param: &Param) -> Param {
    if let Some(old) = old_rules::setters::terms(state, netuid, param) {
        return old;
    }

    // The same parameter with another maximum, which the subnet's owner may set over the whole range.
    let for_owner = |max| Param { max, who: WhoMaySet::Owner(param.min, max), rate: Rate::Setting, ..*param };
    match param.id {
        ParamId::max_allowed_uids if !is_null(state, netuid) => for_owner(MAX_UIDS.into()),
        ParamId::registration_allowed if has_two_ways(state, netuid) => {
            Param { window: Window::Frozen, ..for_owner(1) }
        }
        ParamId::difficulty | ParamId::min_difficulty if added_params::runtime(state).work_registration => {
            for_owner(param.max)
        }
        ParamId::min_allowed_uids if is_null(state, netuid) => Param { max: u16::MAX.into(), ..*param },
        ParamId::alpha_low | ParamId::alpha_high => {
            let min = min_alpha(state).into();
            Param { min, who: WhoMaySet::Owner(min, param.max), ..*param }
        }
        ParamId::max_burn => for_owner(u64::MAX.into()),
        ParamId::adjustment_interval => Param { window: Window::Open, ..*param },
        _ => *param,
    }
}

/// The lowest allowed value of `alpha_low` and `alpha_high`, in 65,535ths. It is 2.5 %, rounded up; older rules round
/// it down.
pub(crate) fn min_alpha(state: &dyn StateRead) -> u16 {
    if has_rule(state, RuntimeRule::HigherMinAlpha) { 1_639 } else { 1_638 }
}

/// Whether the subnet can offer both ways to register: by burning TAO, and by proof of work.
fn has_two_ways(state: &dyn StateRead, netuid: u16) -> bool {
    netuid != ROOT && added_params::runtime(state).work_registration
}

/// Completes the change of the parameter `id`. The added parameters are stored already, and were `before`. The caller
/// stores `values`. The events report the other parameters that have changed.
pub(crate) fn complete(
    state: &mut Overlay<'_>,
    netuid: u16,
    id: ParamId,
    before: &AddedSubnetParams,
    values: &mut SubnetParams,
) -> CallResult {
    match id {
        ParamId::epoch_consensus if added_params::subnet(state, netuid) != *before => {
            return null::switch(state, netuid, EpochConsensus::from_number(before.epoch_consensus), values);
        }
        ParamId::mechanism_count
            if values.mechanism_count != params::subnet(state, netuid).mechanism_count =>
        {
            null::check_mechanisms(state, netuid)?;
        }
        ParamId::registration_allowed | ParamId::pow_registration_allowed if has_two_ways(state, netuid) => {
            // One way to register must stay open.
            ensure(values.registration_allowed || work::is_accepted(state, netuid), CallError::InvalidValue)?;
        }
        _ => {}
    }
    Ok(Vec::new())
}
