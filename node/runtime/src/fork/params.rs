//! Copies parameters. Each is read from the storage item that its row names.
//!
//! Rules:
//! 1. A value outside its range stays if the rules work with it ([`UNBOUNDED`]). Otherwise it gets the nearest value
//!    inside, with a note.
//! 2. An unknown choice has no nearest value. It gets the default, with a note.

use super::{effect::Effect, source::Source};
use crate::params::PublicType;
use std::collections::BTreeMap;
use taonet_chain::{
    calls::MAX_UIDS,
    genesis::{
        ParamTexts,
        extras::GATE_BAR,
        history::{UNBOUNDED, changed},
    },
    params::{
        Param, ParamId, ROOT, Scope, SubnetParams, WhoMaySet, rules::EpochConsensus, runtimes::Runtime,
    },
};

type Values = BTreeMap<ParamId, i128>;

/// The parameters that a source may lack, because no payment of the public network depends on them.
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
pub(super) fn of_network(chain: &Source, mechanisms: usize) -> ParamTexts {
    let mut values = read(chain, None, |param| param.scope == Scope::Network);
    if let Some(most) = values.get_mut(&ParamId::max_mechanism_count) {
        *most =
            chain.clamp(None, Effect::Nothing, "max_mechanism_count", *most, mechanisms as i128..=i128::MAX);
    }
    // The genesis converts the cut into a split, of which an owner gets at most 33 %.
    if chain.runtime().owner_split
        && let Some(cut) = values.get_mut(&ParamId::subnet_owner_cut)
    {
        *cut = chain.clamp(None, Effect::Pay, "subnet_owner_cut", *cut, 0..=i128::from(u16::MAX) * 33 / 100);
    }
    let mut params = texts(chain, None, &values);
    GATE_BAR
        .write(&mut params, chain.find_if(|rules| rules.emission_gate, "EmissionGateBar", &()).unwrap_or(0));
    params
}

/// The parameters of root that baskets use.
pub(super) fn of_root(chain: &Source) -> ParamTexts {
    let values =
        chain.about(ROOT, || read(chain, Some(ROOT), |param| param.id == ParamId::root_claim_threshold));
    texts(chain, Some(ROOT), &values)
}

/// The parameters of a subnet that is copied without neurons and epochs.
pub(super) fn of_market(chain: &Source, netuid: u16) -> ParamTexts {
    // A subnet emits if it accepts proofs of work, even if it accepts no burn.
    let is_wanted = |param: &Param| {
        SubnetParams::DEFAULT.get(param.id).is_some() && param.id != ParamId::mechanism_count
            || param.id == ParamId::pow_registration_allowed
    };
    let mut values = read(chain, Some(netuid), is_wanted);
    values.insert(ParamId::tempo, 0);
    if let Some(slots) = values.get_mut(&ParamId::max_allowed_uids) {
        *slots = chain.clamp(netuid, Effect::Nothing, "max_allowed_uids", *slots, 0..=MAX_UIDS.into());
    }
    texts(chain, Some(netuid), &values)
}

/// The parameters of the forked subnet.
pub(super) fn of_forked(chain: &Source, netuid: u16, neurons: u16) -> ParamTexts {
    let mut values = read(chain, Some(netuid), |param| param.scope != Scope::Network);
    let slots = values.entry(ParamId::max_allowed_uids).or_insert(MAX_UIDS.into());
    *slots = chain.clamp(netuid, Effect::Nothing, "max_allowed_uids", *slots, neurons.into()..=i128::MAX);
    if values.get(&ParamId::commit_reveal_enabled) == Some(&1) {
        // A check replays the commits, so for it nothing is missing.
        let clause = "it uses commit-reveal; weights that are committed but not revealed are left out";
        chain.note_on(netuid, Effect::Nothing, clause);
    }
    // Under Null the source shows one validator. The genesis has the number for Yuma, and saves it as the switch does.
    let saved = chain.find_if::<u16>(|rules| rules.null_consensus, "SavedYumaMaxAllowedValidators", &netuid);
    if values.get(&ParamId::epoch_consensus) == Some(&(EpochConsensus::Null as i128)) {
        values.extend(saved.map(|saved| (ParamId::max_allowed_validators, saved.into())));
    }
    texts(chain, Some(netuid), &values)
}

/// The values that differ from those of a new subnet or network (rule 1).
pub(super) fn texts(chain: &Source, netuid: Option<u16>, values: &Values) -> ParamTexts {
    // Whether a new subnet emits depends on the runtime, so that is always written.
    let usual = |id| if id == ParamId::emission_enabled { None } else { Some(Param::by_id(id)?.new) };
    let mut params = changed(|id| values.get(&id).copied(), usual);
    for param in Param::all() {
        let Some(&value) = values.get(&param.id).filter(|value| !param.allows(**value)) else { continue };
        if UNBOUNDED.contains(&param.id) {
            params.insert(param.name.to_owned(), value.into());
        } else {
            chain.note_change(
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

fn read(chain: &Source, netuid: Option<u16>, is_wanted: fn(&Param) -> bool) -> Values {
    let value = |param: &Param| match param.id {
        ParamId::alpha_low => Some(chain.find::<(u16, u16)>("AlphaValues", &netuid?)?.0.into()),
        ParamId::alpha_high => Some(chain.find::<(u16, u16)>("AlphaValues", &netuid?)?.1.into()),
        ParamId::root_claim_threshold => Some(chain.find::<i128>("RootClaimableThreshold", &netuid?)? >> 32),
        _ => of_item(chain, netuid, param),
    };
    Param::all()
        .filter(|param| param.who != WhoMaySet::Constant && is_wanted(param))
        .filter_map(|param| Some((param.id, value(param)?)))
        .collect()
}

fn of_item(chain: &Source, netuid: Option<u16>, param: &Param) -> Option<i128> {
    let item = param.storage_item().filter(|item| is_copied(chain, param.id, item))?;
    let bytes = netuid.map_or_else(|| chain.bytes(item, &()), |netuid| chain.bytes(item, &netuid))?;
    let value = PublicType::of(param).decode(bytes);
    let is_choice = param.kind == "bool" || !param.unit.choices().is_empty();
    match value {
        None => chain.refuse(item),
        Some(number) if is_choice && !param.allows(number) => {
            chain.note_change(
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

fn is_copied(chain: &Source, id: ParamId, item: &str) -> bool {
    match id {
        _ if OPTIONAL.contains(&id) => chain.has_optional(item),
        // Automatic claims went when baskets came.
        ParamId::num_root_claims => !chain.runtime().baskets,
        // Version 0.1.0 of taonet has a fixed limit, and does not show it.
        ParamId::max_mechanism_count => !chain.is_taonet() || chain.has(item),
        // Older runtimes have this switch too, but without effect.
        ParamId::pow_registration_allowed => {
            chain.has_newer(|rules| rules.has(id), "LastPowRegistrationBlock")
        }
        _ => Runtime::FIRST.has(id) || chain.has_newer(|rules| rules.has(id), item),
    }
}
