//! Copies parameters. Each is read from the storage item that its row names.

use super::source::Source;
use crate::params::PublicType;
use std::collections::BTreeMap;
use taonet_chain::{
    genesis::{ParamTexts, history::changed},
    params::{Param, ParamId, Scope, SubnetParams, WhoMaySet, runtimes::Runtime},
};

type Values = BTreeMap<ParamId, i128>;

/// The parameters that a source may lack, because no payment of the public network depends on them.
const OPTIONAL: [ParamId; 6] = [
    ParamId::coldkey_swap_delay,
    ParamId::coldkey_swap_reannounce_delay,
    ParamId::flow_cutoff,
    ParamId::flow_exponent,
    ParamId::max_timelocked_commits,
    ParamId::voting_power_ema_alpha,
];

pub(super) fn of_network(chain: &Source) -> ParamTexts {
    with_notes(chain, &read(chain, None, |param| param.scope == Scope::Network))
}

/// The parameters of a subnet that is copied without neurons and epochs.
pub(super) fn of_market(chain: &Source, netuid: u16) -> ParamTexts {
    let is_wanted =
        |param: &Param| SubnetParams::DEFAULT.get(param.id).is_some() && param.id != ParamId::mechanism_count;
    let mut values = read(chain, Some(netuid), is_wanted);
    values.insert(ParamId::tempo, 0);
    texts(&values)
}

/// The parameters of the forked subnet.
pub(super) fn of_forked(chain: &Source, netuid: u16, neurons: u16) -> ParamTexts {
    let mut values = read(chain, Some(netuid), |param| param.scope != Scope::Network);
    values.entry(ParamId::max_allowed_uids).and_modify(|slots| *slots = i128::max(*slots, neurons.into()));
    if values.get(&ParamId::commit_reveal_enabled) == Some(&1) {
        let sentence =
            "The subnet uses commit-reveal. Weights that are committed but not revealed are left out.";
        chain.note(sentence.to_owned());
    }
    let mut params = with_notes(chain, &values);
    // Under Null the source shows one validator. The genesis has the number for Yuma, and saves it as the switch does.
    let saved = chain.find_if::<u16>(|rules| rules.null_consensus, "SavedYumaMaxAllowedValidators", &netuid);
    params.extend(saved.map(|saved| ("max_allowed_validators".to_owned(), saved.into())));
    params
}

/// The values that differ from those of a new subnet or network, each clamped to its range.
fn texts(values: &Values) -> ParamTexts {
    changed(|id| values.get(&id).copied(), |id| Param::by_id(id).map(|param| param.new))
}

/// Like [`texts`], and notes what is clamped.
pub(super) fn with_notes(chain: &Source, values: &Values) -> ParamTexts {
    for param in Param::all().filter(|param| param.who != WhoMaySet::Constant) {
        if let Some(&value) = values.get(&param.id).filter(|value| !param.allows(**value)) {
            let (theirs, own) = (param.show(value), param.show(value.clamp(param.min, param.max)));
            chain
                .note(format!("{param} is {theirs} there, which taonet does not allow; the fork has {own}."));
        }
    }
    texts(values)
}

fn read(chain: &Source, netuid: Option<u16>, is_wanted: fn(&Param) -> bool) -> Values {
    let value = |param: &Param| match param.id {
        ParamId::alpha_low => Some(chain.find::<(u16, u16)>("AlphaValues", &netuid?)?.0.into()),
        ParamId::alpha_high => Some(chain.find::<(u16, u16)>("AlphaValues", &netuid?)?.1.into()),
        ParamId::root_claim_threshold => Some(chain.find::<i128>("RootClaimableThreshold", &netuid?)? >> 32),
        _ => of_item(chain, netuid, param),
    };
    Param::all()
        .filter(|param| is_wanted(param))
        .filter_map(|param| Some((param.id, value(param)?)))
        .collect()
}

fn of_item(chain: &Source, netuid: Option<u16>, param: &Param) -> Option<i128> {
    let item = param.storage_item().filter(|item| is_copied(chain, param.id, item))?;
    let bytes = netuid.map_or_else(|| chain.bytes(item, &()), |netuid| chain.bytes(item, &netuid))?;
    // An unknown choice has no nearest value.
    let is_number = param.kind != "bool" && param.unit.choices().is_empty();
    let value = PublicType::of(param).decode(bytes).filter(|value| is_number || param.allows(*value));
    if value.is_none() {
        chain.refuse(item);
    }
    value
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
