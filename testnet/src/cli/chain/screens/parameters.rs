//! Formats the parameters of a subnet or of the network, with their ranges and units.

use crate::cli::{
    input::names::Names,
    output::table::{Fields, Table},
};
use taonet_api::proto;
use taonet_chain::params::{Param, ParamId, Unit};
use taonet_support::layout::pastable;

/// What the parameters with [`Unit::Count`] count. The others, such as a version, are plain numbers.
const COUNTED: &[(&str, &[ParamId])] = &[
    (
        "neurons",
        &[
            ParamId::max_allowed_uids,
            ParamId::min_allowed_uids,
            ParamId::min_non_immune_uids,
            ParamId::immune_owner_uids_limit,
            ParamId::max_allowed_validators,
            ParamId::max_registrations_per_block,
            ParamId::target_registrations,
        ],
    ),
    ("weights", &[ParamId::min_allowed_weights]),
    ("mechanisms", &[ParamId::mechanism_count, ParamId::max_mechanism_count]),
    ("hashes", &[ParamId::difficulty, ParamId::min_difficulty, ParamId::max_difficulty]),
    ("epochs", &[ParamId::max_epochs_per_block]),
    ("tempos", &[ParamId::owner_hyperparam_rate_limit]),
    ("subnets", &[ParamId::subnet_limit]),
    ("claims", &[ParamId::num_root_claims]),
    ("bytes", &[ParamId::commitment_space]),
    ("authorities", &[ParamId::max_authorities, ParamId::min_authorities]),
    ("slots", &[ParamId::max_missed_slots]),
    ("commits", &[ParamId::max_timelocked_commits]),
    ("10^18ths", &[ParamId::voting_power_ema_alpha]),
];

/// The unit of a parameter whose value is shown as the chain stores it.
fn unit(parameter: &proto::Parameter) -> &str {
    // A node of a later release may have parameters that this program does not know.
    let Some(param) = Param::by_name(&parameter.name) else { return &parameter.unit };

    match param.unit {
        Unit::Count => {
            COUNTED.iter().find(|(_, ids)| ids.contains(&param.id)).map_or("number", |(unit, _)| unit)
        }
        unit if !unit.choices().is_empty() => "choice",
        _ => &parameter.unit,
    }
}

/// The choices of a parameter, or else its lowest and its highest value.
pub(crate) fn parameter_range(parameter: &proto::Parameter) -> String {
    let [min, max] = [&parameter.min, &parameter.max].map(|text| parameter_value(&parameter.name, text));

    match Param::by_name(&parameter.name).map(|param| param.unit) {
        _ if min == max => min,
        Some(Unit::Flag) => format!("{min}|{max}"),
        Some(unit) if !unit.choices().is_empty() => unit.choices().join("|"),
        _ => format!("{min}..{max}"),
    }
}

/// The readable form of a parameter's value. `text` is the value as a node sends it.
pub(crate) fn parameter_value(name: &str, text: &str) -> String {
    Param::by_name(name).map_or_else(|| text.to_owned(), |param| param.display_shown(text))
}

/// Formats several parameters as a table, or a single parameter in detail.
pub(crate) fn parameters(answer: &proto::Parameters, names: &Names) -> String {
    let shown = |parameter: &proto::Parameter, text: &str| parameter_value(&parameter.name, text);
    // A raw number needs its unit beside it. Shares and amounts are formatted with their units already.
    let is_raw = |parameter: &proto::Parameter| {
        shown(parameter, &parameter.max) == parameter.max && !parameter.max.contains('.')
    };

    let [parameter] = answer.parameters.as_slice() else {
        return Table::new(&answer.parameters)
            .uncut()
            .text("NAME", |parameter| &parameter.name)
            .number("VALUE", |parameter| shown(parameter, &parameter.value))
            .number("DEFAULT", |parameter| shown(parameter, &parameter.default_value))
            .text("RANGE", parameter_range)
            .text("UNIT", |parameter| if is_raw(parameter) { unit(parameter) } else { "" })
            .text("SET BY", |parameter| &parameter.who)
            .drop_first(&["RANGE", "DEFAULT"])
            .to_string();
    };

    // The subnet's owner may be limited to a narrower range than root.
    let set_by = match (&parameter.owner_min, &parameter.owner_max) {
        (Some(min), Some(max)) if (min, max) != (&parameter.min, &parameter.max) => {
            format!(
                "{}, from {} to {}; sudo can use the full range",
                parameter.who,
                shown(parameter, min),
                shown(parameter, max)
            )
        }
        _ => parameter.who.clone(),
    };
    let steps = Param::by_name(&parameter.name).map_or(parameter.unit.as_str(), |param| param.unit.text());
    let (label, unit) = if is_raw(parameter) {
        ("unit", unit(parameter).to_owned())
    } else if parameter.value.contains('.') {
        ("on the chain", format!("a number with {steps}"))
    } else {
        ("on the chain", format!("{}, in {steps}", parameter.value))
    };

    Fields::new(names)
        .add(
            "parameter",
            format_args!("{} (number {}, {})", parameter.name, parameter.number, parameter.r#type),
        )
        .add("value", shown(parameter, &parameter.value))
        .add(label, unit)
        .add("default", shown(parameter, &parameter.default_value))
        .add("range", parameter_range(parameter))
        .add("set by", set_by)
        .add("meaning", pastable(&parameter.doc))
        .0
}
