//! Copies parameters. Each is read from the storage item that the table of parameters names for it.
//!
//! A value outside its allowed range is kept if the rules still work with it ([`UNBOUNDED`]). Otherwise it is clamped,
//! with a note. An unknown variant of an enum cannot be clamped, so it gets the default, with a note.
//!
//! There is one entry point for each place in the genesis: `of_network`, `of_root`, `of_forked`, and `of_market` for
//! the other subnets. Each calls `read`, adjusts a few values, and formats them with `texts`.
//!
//! They run in every attempt of the conversion. A value that the `Source` has not fetched yet is absent from `Values`
//! until a later attempt. Reading an item that the source lacks fails the fork, so `is_copied` must exclude it first.
//! The `Effect` of a note says which results of a block the change can affect.

use super::{effect::Effect, source::Source};
use crate::params::PublicType;
use std::collections::BTreeMap;
use taonet_chain::{
    calls::MAX_UIDS,
    genesis::{ParamTexts, history::changed},
    params::{
        Param, ParamId, ROOT, Scope, SubnetParams, WhoMaySet, ranges::UNBOUNDED, rules::EpochConsensus,
        runtimes::Runtime,
    },
};

type Values = BTreeMap<ParamId, i128>;

/// The parameters that a source may lack, because no emission on mainnet depends on them.
const OPTIONAL: [ParamId; 10] = [
    ParamId::activity_cutoff,
    ParamId::adjustment_alpha,
    ParamId::adjustment_interval,
    ParamId::coldkey_swap_delay,
    ParamId::coldkey_swap_reannounce_delay,
    ParamId::flow_cutoff,
    ParamId::flow_exponent,
    ParamId::max_timelocked_commits,
    ParamId::rho,
    ParamId::voting_power_ema_alpha,
];

/// The parameters of the network, whose forked subnet has this many mechanisms.
pub(super) fn of_network(source: &Source, mechanisms: usize) -> ParamTexts {
    let mut values = read(source, None, |param| param.scope == Scope::Network);

    // The limit must allow the mechanisms that the subnet already has.
    if let Some(limit) = values.get_mut(&ParamId::max_mechanism_count) {
        *limit = source.clamp(
            None,
            Effect::Nothing,
            "max_mechanism_count",
            *limit,
            mechanisms as i128..=i128::MAX,
        );
    }

    // The genesis converts the cut into a split, of which an owner gets at most 33 %.
    if source.runtime().owner_split
        && let Some(cut) = values.get_mut(&ParamId::subnet_owner_cut)
    {
        *cut = source.clamp(
            None,
            Effect::Rewards,
            "subnet_owner_cut",
            *cut,
            0..=i128::from(u16::MAX) * 33 / 100,
        );
    }

    texts(source, None, &values)
}

/// The parameters of root that baskets use.
pub(super) fn of_root(source: &Source) -> ParamTexts {
    let values =
        source.about(ROOT, || read(source, Some(ROOT), |param| param.id == ParamId::root_claim_threshold));
    texts(source, Some(ROOT), &values)
}

/// The parameters of a subnet that is copied without neurons and epochs.
pub(super) fn of_market(source: &Source, netuid: u16) -> ParamTexts {
    // A subnet emits if it accepts proofs of work, even if it accepts no burn.
    let is_wanted = |param: &Param| {
        (SubnetParams::DEFAULT.get(param.id).is_some() && param.id != ParamId::mechanism_count)
            || param.id == ParamId::pow_registration_allowed
    };

    let mut values = read(source, Some(netuid), is_wanted);

    // With a tempo of 0, the subnet runs no epochs. It has no neurons, so fewer slots need no note.
    values.insert(ParamId::tempo, 0);
    if let Some(slots) = values.get_mut(&ParamId::max_allowed_uids) {
        *slots = (*slots).min(MAX_UIDS.into());
    }

    texts(source, Some(netuid), &values)
}

/// The parameters of the forked subnet.
pub(super) fn of_forked(source: &Source, netuid: u16, neurons: u16) -> ParamTexts {
    let mut values = read(source, Some(netuid), |param| param.scope != Scope::Network);

    // The subnet needs at least one slot for each neuron.
    let slots = values.entry(ParamId::max_allowed_uids).or_insert(MAX_UIDS.into());
    *slots = source.clamp(netuid, Effect::Nothing, "max_allowed_uids", *slots, neurons.into()..=i128::MAX);

    if values.get(&ParamId::commit_reveal_enabled) == Some(&1) {
        // A check replays the commits, so for it nothing is missing.
        let clause = "it uses commit-reveal; weights that are committed but not revealed are not copied";
        source.note_on(netuid, Effect::Nothing, clause);
    }

    // Under the Null consensus, the source shows a limit of one validator and keeps the limit for Yuma in another item.
    // A genesis expects the limit for Yuma.
    let saved = source.find_if::<u16>(|rules| rules.null_consensus, "SavedYumaMaxAllowedValidators", &netuid);
    if values.get(&ParamId::epoch_consensus) == Some(&(EpochConsensus::Null as i128)) {
        values.extend(saved.map(|saved| (ParamId::max_allowed_validators, saved.into())));
    }

    texts(source, Some(netuid), &values)
}

/// Formats the values for a genesis, leaving out those that equal the default of a new subnet or network. Notes each
/// value that has to be clamped.
pub(super) fn texts(source: &Source, netuid: Option<u16>, values: &Values) -> ParamTexts {
    // Whether a new subnet emits depends on the runtime, so that is always written.
    let usual = |id| if id == ParamId::emission_enabled { None } else { Some(Param::by_id(id)?.new) };
    // `changed` clamps each value to its range. The loop below undoes that for the unbounded parameters.
    let mut params = changed(|id| values.get(&id).copied(), usual);

    // Handle the values that are out of range.
    for param in Param::all() {
        let Some(&value) = values.get(&param.id).filter(|value| !param.allows(**value)) else { continue };
        if UNBOUNDED.contains(&param.id) {
            params.insert(param.name.to_owned(), value.into());
        } else {
            source.note_change(
                netuid,
                Effect::of_param(param.id),
                param.name,
                param.show(value),
                param.show(value.clamp(param.min, param.max)),
            );
        }
    }
    params
}

/// Reads the wanted parameters of a subnet, or of the network if `netuid` is `None`.
fn read(source: &Source, netuid: Option<u16>, is_wanted: fn(&Param) -> bool) -> Values {
    let value = |param: &Param| match param.id {
        // The first two share one item, and the third is stored as a fixed-point number.
        ParamId::alpha_low => Some(source.find::<(u16, u16)>("AlphaValues", &netuid?)?.0.into()),
        ParamId::alpha_high => Some(source.find::<(u16, u16)>("AlphaValues", &netuid?)?.1.into()),
        ParamId::root_claim_threshold => Some(source.find::<i128>("RootClaimableThreshold", &netuid?)? >> 32),
        // A pool without a fee of its own has the network's, if the source has such a setting.
        ParamId::fee_rate if source.stored("Swap.FeeRate", &netuid?) == Some(None) => {
            let of_network = source.setting::<u16>("Swap.DefaultFeeRateStore");
            of_network.map(i128::from).or_else(|| of_item(source, netuid, param))
        }
        _ => of_item(source, netuid, param),
    };

    Param::all()
        .filter(|param| param.who != WhoMaySet::Constant && is_wanted(param))
        .filter_map(|param| Some((param.id, value(param)?)))
        .collect()
}

/// Reads a parameter from its storage item; `None` if it is not copied, not known yet, or has an unusable value.
fn of_item(source: &Source, netuid: Option<u16>, param: &Param) -> Option<i128> {
    let item = param.storage_item().filter(|item| is_copied(source, param.id, item))?;
    let bytes = netuid.map_or_else(|| source.bytes(item, &()), |netuid| source.bytes(item, &netuid))?;

    let value = PublicType::of(param).decode(bytes);
    let is_choice = param.kind == "bool" || !param.unit.choices().is_empty();

    match value {
        None => source.refuse(item),
        Some(number) if is_choice && !param.allows(number) => {
            source.note_change(
                netuid,
                Effect::of_param(param.id),
                param.name,
                format!("the unknown choice {number}"),
                param.show(param.new),
            );
        }
        Some(_) => return value,
    }
    None
}

/// Whether to read a parameter from this source. Not every runtime has every parameter.
fn is_copied(source: &Source, id: ParamId, item: &str) -> bool {
    match id {
        _ if OPTIONAL.contains(&id) => source.has_optional(item),
        // Baskets have replaced the automatic claims.
        ParamId::num_root_claims => !source.runtime().baskets,
        ParamId::max_mechanism_count => true,
        // Older runtimes have this switch too, but without effect.
        ParamId::pow_registration_allowed => {
            source.has_newer(|rules| rules.has(id), "LastPowRegistrationBlock")
        }
        _ => Runtime::FIRST.has(id) || source.has_newer(|rules| rules.has(id), item),
    }
}
