//! The parameters in which a fork or a pasted dump may have values that no call could set today.

use super::{Param, ParamId, names};

/// The parameters whose range only limits the calls that set them. The rules work with every value of their type.
pub const UNBOUNDED: [ParamId; 12] = [
    ParamId::activity_cutoff,
    ParamId::activity_cutoff_factor,
    ParamId::alpha_high,
    ParamId::alpha_low,
    ParamId::burn_half_life,
    ParamId::immune_owner_uids_limit,
    ParamId::max_allowed_uids,
    ParamId::max_allowed_validators,
    ParamId::max_burn,
    ParamId::min_allowed_uids,
    ParamId::min_burn,
    ParamId::reveal_period,
];

/// The parameter and its value, if the parameter is one of [`UNBOUNDED`] and the value is outside its range.
pub fn unbounded(name: &str, text: &str) -> Option<(&'static Param, i128)> {
    let param = Param::by_name(names::own(name)).filter(|param| UNBOUNDED.contains(&param.id))?;
    let value = param.parse(text)?;
    if param.allows(value) { None } else { Some((param, value)) }
}
