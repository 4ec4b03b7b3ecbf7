//! The state that the emission needs (emission.md sections 4.2, 5.2 and 6):
//!
//! - The *gate* cuts the TAO emission of the subnets whose share is near or below a threshold, the *bar*.
//! - A subnet's *split* divides its new alpha into five parts: burned, recycled, owner, validators and miners.
//! - A subnet's *reservoir* holds the TAO and alpha that were emitted for its pool, but do not fit into it yet.
//!
//! Rules:
//! 1. A split is stored as four parameters. The miners get the rest, so a split always adds up.
//! 2. The TAO of a reservoir is in the subnet's account, and its alpha counts as issued.
//! 3. The owner's cuts are added up at each epoch, so that other blocks need not write the sum.
//!
//! `step/coinbase.rs` applies the gate, the splits and the reservoirs in every block. Their arithmetic is in the crate
//! `taonet_subnets`.

use super::{
    added_params::{self, Place},
    issuance, params,
    subnets::{self, Pending, ROOT},
};
use crate::{
    error::CallError,
    old_rules,
    params::{AddedSubnetParams, ParamId, runtimes::Runtime},
    state::{Overlay, StateRead, table::tables},
};
use std::collections::BTreeMap;
use taonet_subnets::{
    amount::Alpha,
    emission::{
        gate::Gate,
        root_proportion,
        split::{self, Split, SplitError, WHOLE},
        tao_weight,
    },
    fixed::{U64F64, U96F32},
    pool::Reservoir,
    yuma::mechanisms::Rounding,
};

tables! {
    GATE_BAR: Table<(), U64F64> = 185, "The bar of the emission gate.";
    RESERVOIRS: Table<u16, Reservoir> = 186, "The liquidity that waits until it fits a subnet's pool.";
    OWNER_CUTS: Table<u16, Alpha> = 187, "The sum of the owner's cuts that a subnet's epochs have paid.";
    GAMMA_PARTS: Table<u16, u64> = 193, "In a fork, how much of a split's burned part the source gives to Gamma.";
}

/// The parameters that store a split, in the order of its parts. The miners' part is not stored.
pub(crate) const SPLIT_PARAMS: [ParamId; 4] =
    [ParamId::split_burn, ParamId::split_recycle, ParamId::split_owner, ParamId::split_validator];

/// The key in `OWNER_CLOCKS` for changes of the split.
pub(crate) const SPLIT_CLOCK: ParamId = ParamId::split_owner;

/// The settings of the emission gate; `None` under runtime 425, which has no gate.
pub(crate) fn gate(state: &dyn StateRead) -> Option<Gate> {
    if !added_params::runtime(state).emission_gate {
        return None;
    }

    let values = added_params::network(state);
    Some(Gate {
        rank: values.emission_bar_rank,
        quantile: U64F64::from_bits(values.emission_bar_quantile),
        exponent: U64F64::from_bits(values.emission_gate_exponent),
    })
}

/// The bar of the emission gate; 0 if the next block has to choose one.
pub fn gate_bar(state: &dyn StateRead) -> U64F64 {
    GATE_BAR.read(state, &())
}

pub(crate) fn set_gate_bar(state: &mut Overlay<'_>, bar: U64F64) {
    if bar != gate_bar(state) {
        GATE_BAR.put_or_remove(state, &(), &bar);
    }
}

/// How a subnet's alpha is divided.
pub fn split(state: &dyn StateRead, netuid: u16) -> Split {
    if !added_params::runtime(state).owner_split {
        // Runtime 425 has no splits, only an owner's cut.
        return split_of_cut(state, params::subnet(state, netuid).owner_cut_enabled);
    }

    stored_split(&added_params::subnet(state, netuid))
}

/// The split that these parameters store.
pub(crate) fn stored_split(values: &AddedSubnetParams) -> Split {
    let burn = values.split_burn;
    let recycle = values.split_recycle;
    let owner = values.split_owner;
    let validator = values.split_validator;
    let miner = [burn, recycle, owner, validator].into_iter().fold(WHOLE, u64::saturating_sub);
    Split::from_parts([burn, recycle, owner, validator, miner])
}

/// A subnet's [`split()`] with the part that a fork has copied for Gamma, which only the rounding of a block needs.
pub(crate) fn split_with_gamma(state: &dyn StateRead, netuid: u16) -> Split {
    let split = split(state, netuid);
    if split.burn == 0 {
        return split;
    }
    Split { gamma: GAMMA_PARTS.read(state, &netuid), ..split }
}

pub(crate) fn set_gamma_part(state: &mut Overlay<'_>, netuid: u16, part: u64) {
    if !old_rules::emission::rounds_parts_down(state) && part != GAMMA_PARTS.read(state, &netuid) {
        GAMMA_PARTS.put_or_remove(state, &netuid, &part);
    }
}

/// How the epoch that distributes `pending` rounds the neurons' rewards (emission.md section 8.1).
///
/// The miners' amounts add up to their budget exactly.
pub fn rounding(state: &dyn StateRead, netuid: u16, pending: &Pending) -> Rounding {
    if !old_rules::emission::splits_stored_emission(state) {
        return Rounding::MinersExact;
    }

    // The rest is for runtime 495, whose default split rounds each reward down, while any other pays each part exactly.
    // `pending` has built up over a whole tempo, in which the split may have changed. So both the present split and the
    // amounts themselves must give miners half.
    //
    // Each block of a tempo can round the validators' and root's parts one unit further down than the miners'
    // (`server`). So "half" allows for a difference of one unit per block of the longest tempo.
    let others = pending.validator.saturating_add(pending.root);
    let is_half = pending.server.units().abs_diff(others.units()) <= u16::MAX.into();

    let is_default = is_half && split(state, netuid) == Split::DEFAULT;
    if is_default && !old_rules::block_step::pays_exact_budgets(state) {
        Rounding::Down
    } else {
        Rounding::Exact
    }
}

/// The split that equals the parameter `subnet_owner_cut`, if that cut is enabled.
pub(crate) fn split_of_cut(state: &dyn StateRead, is_enabled: bool) -> Split {
    Split::with_owner_cut(if is_enabled { params::network(state).subnet_owner_cut } else { 0 })
}

/// Checks the limits within which an owner chooses a split.
pub(crate) fn check_split(
    state: &dyn StateRead,
    split: &Split,
    root_baseline: U96F32,
) -> Result<(), CallError> {
    old_rules::splits::check(state, split)?;
    Ok(split.check(root_baseline)?)
}

/// Checks the limits of a split that is copied from another network.
///
/// # Errors
/// The first limit that the split breaks.
pub fn check_copied_split(runtime: &Runtime, split: &Split) -> Result<(), CallError> {
    old_rules::splits::check_copy(runtime, split)?;
    Ok(split.check(U96F32::ZERO)?)
}

impl From<SplitError> for CallError {
    fn from(error: SplitError) -> CallError {
        match error {
            SplitError::TooMuchForOwner => CallError::OwnerEmissionAboveMaximum,
            SplitError::TooMuchForValidators => CallError::ValidatorEmissionAboveMaximum,
            SplitError::NotWhole => CallError::EmissionWeightsDoNotSumToOne,
            SplitError::TooLittleForValidators => CallError::ValidatorEmissionTooLowToPreserveRoot,
        }
    }
}

/// Stores a split. Returns false if a part is outside the range of its parameter.
#[must_use]
pub(crate) fn set_split(state: &mut Overlay<'_>, place: Place, split: &Split) -> bool {
    if let Place::Subnet(netuid) = place {
        set_gamma_part(state, netuid, split.gamma);
    }

    SPLIT_PARAMS
        .into_iter()
        .zip(split.parts())
        .all(|(id, part)| added_params::set(state, place, id, part.into()))
}

/// The fraction of a subnet's alpha that root's stakers get now, unless the validators' part is smaller.
pub fn root_baseline(state: &dyn StateRead, netuid: u16) -> U96F32 {
    let root_tao = subnets::state_of(state, ROOT).unwrap_or_default().pool.tao;
    let weight = tao_weight(params::network(state).tao_weight);
    split::root_baseline(root_proportion(root_tao, weight, alpha_issuance(state, netuid)))
}

/// All alpha of a subnet, including its reservoir.
pub fn alpha_issuance(state: &dyn StateRead, netuid: u16) -> Alpha {
    let issued = subnets::state_of(state, netuid).unwrap_or_default().alpha_issuance();
    issued.saturating_add(reservoir(state, netuid).alpha)
}

/// The liquidity that waits until it fits a subnet's pool.
pub fn reservoir(state: &dyn StateRead, netuid: u16) -> Reservoir {
    RESERVOIRS.read(state, &netuid)
}

/// The reservoirs that are not empty.
pub(crate) fn reservoirs(state: &dyn StateRead) -> BTreeMap<u16, Reservoir> {
    RESERVOIRS.iter(state).collect()
}

pub(crate) fn put_reservoir(state: &mut Overlay<'_>, netuid: u16, reservoir: &Reservoir) {
    RESERVOIRS.put_or_remove(state, &netuid, reservoir);
}

/// Adds a reservoir to the reserves of a subnet that is about to be dissolved.
pub(crate) fn empty_reservoir(state: &mut Overlay<'_>, netuid: u16) {
    let Some(Reservoir { tao, alpha }) = RESERVOIRS.get(state, &netuid) else { return };
    RESERVOIRS.remove(state, &netuid);
    subnets::update(state, netuid, |subnet| subnet.pool.deposit(tao, alpha));
    issuance::stake(state, tao);
}

/// All alpha that the splits of a subnet have set aside for its owner; `None` under runtime 425, which has no splits.
pub fn owner_cut_accrued(state: &dyn StateRead, netuid: u16) -> Option<Alpha> {
    let subnet = subnets::state_of(state, netuid)?;
    if !added_params::runtime(state).owner_split {
        return None;
    }
    Some(OWNER_CUTS.read(state, &netuid).saturating_add(subnet.pending.owner))
}

/// Adds an owner's cut that is no longer pending to the subnet's sum.
pub(crate) fn count_owner_cut(state: &mut Overlay<'_>, netuid: u16, cut: Alpha) {
    if added_params::runtime(state).owner_split && !cut.is_zero() {
        let sum = OWNER_CUTS.read(state, &netuid).saturating_add(cut);
        OWNER_CUTS.put(state, &netuid, &sum);
    }
}

/// Removes the sum of a dissolved subnet's cuts, and its part for Gamma.
pub(crate) fn forget_subnet(state: &mut Overlay<'_>, netuid: u16) {
    set_gamma_part(state, netuid, 0);
    if OWNER_CUTS.contains(state, &netuid) {
        OWNER_CUTS.remove(state, &netuid);
    }
}
