//! Checks a new value of a subnet's parameter against its bounds (parameters.md).
//!
//! Some parameters have bounds with errors of their own. They are checked in the order of [`BOUNDS`], and before the
//! parameter's range.
//!
//! `set_subnet` in `governance.rs` builds a `Change` and calls `Change::check`, after it has checked the caller's
//! rights and before it stores anything. The *range* is `param.min..=param.max`, and may be narrower for a subnet's
//! owner. A value outside it fails with `param.error`. The first failing row decides the error that the caller gets.

use super::prelude::*;
use crate::params::{Param, ParamId as Id, Scope, SubnetParams};

/// A new value for a parameter of a subnet.
pub(super) struct Change<'a> {
    pub(super) state: &'a dyn StateRead,
    pub(super) netuid: u16,
    /// The parameter, with its range on this subnet.
    pub(super) param: &'a Param,
    pub(super) value: i128,
    pub(super) is_by_owner: bool,
    /// The most UIDs that all mechanisms can have together; `None` under Null consensus, which has no such limit.
    pub(super) shared_uids: Option<u16>,
}

/// Whether a change (`new`) is within a bound, given the subnet's present values (`old`).
type Holds = fn(&Change<'_>, &SubnetParams) -> bool;

/// Each row has a parameter, the error for breaking the bound, and the condition that a valid change meets.
const BOUNDS: &[(Id, CallError, Holds)] = &[
    (Id::max_allowed_uids, CallError::MaxAllowedUidsLessThanMinAllowedUids, |new, old| {
        new.value >= i128::from(old.min_allowed_uids)
    }),
    (Id::max_allowed_uids, CallError::MaxAllowedUIdsLessThanCurrentUIds, |new, _| new.value >= new.neurons()),
    (Id::max_allowed_uids, CallError::MaxAllowedUidsGreaterThanDefaultMaxAllowedUids, |new, _| {
        new.value <= new.param.max
    }),
    (Id::max_allowed_uids, CallError::TooManyUIDsPerMechanism, |new, old| {
        new.fits_times(old.mechanism_count.into())
    }),
    (Id::min_allowed_uids, CallError::MinAllowedUidsGreaterThanMaxAllowedUids, |new, old| {
        new.value < i128::from(old.max_allowed_uids)
    }),
    (Id::min_allowed_uids, CallError::MinAllowedUidsGreaterThanCurrentUids, |new, _| {
        new.value < new.neurons()
    }),
    // Null consensus, the only mode without `shared_uids`, has exactly one validator.
    (Id::max_allowed_validators, CallError::InvalidValue, |new, _| {
        new.shared_uids.is_some() || new.value == 1
    }),
    (Id::max_allowed_validators, CallError::MaxValidatorsLargerThanMaxUIds, |new, old| {
        new.value <= i128::from(old.max_allowed_uids)
    }),
    (Id::mechanism_count, CallError::InvalidValue, |new, _| {
        new.value <= i128::from(added_params::network(new.state).max_mechanism_count)
    }),
    (Id::mechanism_count, CallError::TooManyUIDsPerMechanism, |new, old| {
        new.fits_times(old.max_allowed_uids)
    }),
    (Id::bonds_moving_average, CallError::BondsMovingAverageMaxReached, |new, _| {
        !new.is_by_owner || new.value < 0 || new.param.allows_owner(new.value)
    }),
    (Id::alpha_sigmoid_steepness, CallError::NegativeSigmoidSteepness, |new, _| {
        !new.is_by_owner || new.value >= 0
    }),
    (Id::alpha_low, CallError::LiquidAlphaDisabled, |_, old| old.liquid_alpha_enabled),
    (Id::alpha_low, CallError::AlphaLowOutOfRange, |new, old| {
        (new.param.min..=i128::from(old.alpha_high)).contains(&new.value)
    }),
    (Id::alpha_high, CallError::LiquidAlphaDisabled, |_, old| old.liquid_alpha_enabled),
    (Id::alpha_high, CallError::AlphaHighTooLow, |new, _| new.value >= new.param.min),
    (Id::alpha_high, CallError::AlphaLowOutOfRange, |new, old| new.value >= i128::from(old.alpha_low)),
    (Id::activity_cutoff, CallError::ActivityCutoffTooLow, |new, _| new.value >= new.param.min),
    (Id::reveal_period, CallError::RevealPeriodTooLarge, |new, _| new.value <= new.param.max),
    (Id::reveal_period, CallError::RevealPeriodTooSmall, |new, _| new.value >= new.param.min),
];

impl Change<'_> {
    /// Checks the new value against the bounds and the range of its parameter.
    pub(super) fn check(&self) -> Result<(), CallError> {
        let Change { state, netuid, param, value, is_by_owner, .. } = *self;

        // The result of the range check is held back, so that the more specific errors below take precedence.
        let range_check =
            ensure(if is_by_owner { param.allows_owner(value) } else { param.allows(value) }, param.error);
        // Networks of revision 1 have no such bounds.
        if old_rules::setters::checks_only_range(state) {
            return range_check;
        }

        if netuid == ROOT {
            self.check_on_root()?;
        }

        let old = params::subnet(state, netuid);
        for (_, error, holds) in BOUNDS.iter().filter(|(id, ..)| *id == param.id) {
            ensure(holds(self, &old), *error)?;
        }

        range_check
    }

    /// Rejects the parameters that cannot be set on the root subnet.
    fn check_on_root(&self) -> Result<(), CallError> {
        match self.param.id {
            Id::epoch_consensus => Err(CallError::InvalidValue),
            Id::difficulty | Id::min_difficulty => {
                ensure(!self.is_by_owner, CallError::NotPermittedOnRootSubnet)
            }
            _ => ensure(self.param.scope != Scope::UserSubnet, CallError::NotPermittedOnRootSubnet),
        }
    }

    /// The number of neurons that the subnet has now.
    fn neurons(&self) -> i128 {
        neurons::count(self.state, self.netuid) as i128
    }

    /// Whether the new value times `factor` is at most `shared_uids`. This bounds UIDs times mechanisms.
    fn fits_times(&self, factor: u16) -> bool {
        self.shared_uids.is_none_or(|most| self.value.saturating_mul(factor.into()) <= i128::from(most))
    }
}

/// The errors of a parameter's bounds, in their order.
pub fn errors_of_bounds(param: Id) -> impl Iterator<Item = CallError> {
    BOUNDS.iter().filter(move |(id, ..)| *id == param).map(|(_, error, _)| *error)
}
