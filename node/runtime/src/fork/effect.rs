//! Which results of a block can differ because a fork has changed a value, or left it out.
//!
//! Each note of a fork has an [`Effect`]. When a check finds differences, it uses the effects to select the notes that
//! could explain them.

use taonet_chain::params::{Param, ParamId};

/// The most that a value can change in the block of an epoch. The order matters: `Bonds` includes `Rewards`, and
/// `Epoch` includes both.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Effect {
    /// Nothing that a check compares.
    Nothing,
    /// The emission of its subnet's neurons, and what their stakers get.
    Rewards,
    /// The emission, bonds and dividends of its subnet's neurons.
    Bonds,
    /// All results of its subnet's epoch, including the incentives.
    Epoch,
    /// The emission to its subnet, and that subnet's reserve.
    Pool,
    /// The emission and the reserves of all subnets.
    Markets,
    /// Any value that a check compares.
    Everything,
}

/// The storage items of a subnet that affect neither the emission nor a pool.
const UNREAD: &str = "AlphaValues Burn NetworkRegisteredAt RootClaimableThreshold SubnetIdentitiesV3 SubnetLocked \
                      SubnetOwner SubnetOwnerHotkey";

impl Effect {
    /// The effect of a wrong value of this parameter.
    pub(super) const fn of_param(id: ParamId) -> Effect {
        match id {
            ParamId::tao_weight => Effect::Everything,
            ParamId::emission_bar_quantile
            | ParamId::emission_bar_rank
            | ParamId::emission_enabled
            | ParamId::emission_gate_exponent
            | ParamId::flow_price_liquidity_k
            | ParamId::flow_price_maturity_lambda
            | ParamId::pool_liquidity_tax_bps
            | ParamId::pow_registration_allowed
            | ParamId::registration_allowed
            | ParamId::subtoken_enabled => Effect::Markets,
            ParamId::activity_cutoff_factor
            | ParamId::commit_reveal_enabled
            | ParamId::epoch_consensus
            | ParamId::kappa
            | ParamId::max_allowed_validators
            | ParamId::mechanism_count
            | ParamId::reveal_period
            | ParamId::stake_threshold
            | ParamId::tempo => Effect::Epoch,
            ParamId::alpha_high
            | ParamId::alpha_low
            | ParamId::alpha_sigmoid_steepness
            | ParamId::bonds_moving_average
            | ParamId::bonds_penalty
            | ParamId::liquid_alpha_consensus_mode
            | ParamId::liquid_alpha_enabled
            | ParamId::yuma3_enabled => Effect::Bonds,
            ParamId::childkey_take_max
            | ParamId::childkey_take_min
            | ParamId::ck_burn
            | ParamId::min_childkey_take
            | ParamId::owner_cut_enabled
            | ParamId::split_burn
            | ParamId::split_owner
            | ParamId::split_recycle
            | ParamId::split_validator
            | ParamId::subnet_owner_cut => Effect::Rewards,
            _ => Effect::Nothing,
        }
    }

    /// The effect of a storage item of a subnet that is copied as a market.
    pub(super) fn of_item(name: &str) -> Effect {
        match Param::all().find(|param| param.storage_item() == Some(name)) {
            Some(param) => Effect::of_param(param.id),
            None if UNREAD.split(' ').any(|item| item == name) => Effect::Nothing,
            None => Effect::Markets,
        }
    }
}
