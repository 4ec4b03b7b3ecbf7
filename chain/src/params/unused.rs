//! Says when the value of a parameter has no effect. Files and commands get their notes from here.

use super::{
    Param, ParamId,
    rules::{EpochConsensus, Registration, Share},
};

/// The parameters that no rule reads.
const NEVER_USED: [ParamId; 2] = [ParamId::rho, ParamId::activity_cutoff];

/// Another parameter, and the value that it must have.
type Condition = (ParamId, i128);

const YUMA: Condition = (ParamId::epoch_consensus, EpochConsensus::Yuma as i128);
const YUMA_3: Condition = (ParamId::yuma3_enabled, 1);
const LIQUID_ALPHA: Condition = (ParamId::liquid_alpha_enabled, 1);

/// What must hold for a parameter to be used.
fn conditions(id: ParamId) -> &'static [Condition] {
    match id {
        ParamId::kappa | ParamId::bonds_moving_average | ParamId::bonds_penalty => &[YUMA],
        ParamId::liquid_alpha_enabled => &[YUMA, YUMA_3],
        ParamId::alpha_low
        | ParamId::alpha_high
        | ParamId::alpha_sigmoid_steepness
        | ParamId::liquid_alpha_consensus_mode => &[YUMA, YUMA_3, LIQUID_ALPHA],
        ParamId::reveal_period | ParamId::max_timelocked_commits => &[(ParamId::commit_reveal_enabled, 1)],
        ParamId::adjustment_interval | ParamId::adjustment_alpha => {
            &[(ParamId::registration_rule, Registration::Interval as i128)]
        }
        ParamId::burn_half_life | ParamId::burn_increase_mult => {
            &[(ParamId::registration_rule, Registration::HalfLife as i128)]
        }
        ParamId::flow_cutoff
        | ParamId::flow_exponent
        | ParamId::flow_smoothing
        | ParamId::net_flow_enabled => &[(ParamId::share_rule, Share::Flow as i128)],
        ParamId::emission_bar_quantile => &[(ParamId::emission_bar_rank, 0)],
        _ => &[],
    }
}

/// Whether [`note`] can have anything to say about this parameter.
pub fn may_be_unused(id: ParamId) -> bool {
    NEVER_USED.contains(&id) || !conditions(id).is_empty()
}

/// The note on a parameter whose value has no effect. `value_of` gives the values of the same subnet, or of the
/// network. A value that it does not know causes no note.
pub fn note(id: ParamId, value_of: &dyn Fn(ParamId) -> Option<i128>) -> Option<String> {
    let param = Param::by_id(id)?;
    let value = value_of(id)?;
    let start = format!("{param} = {} has no effect", param.display(value));

    match id {
        ParamId::activity_cutoff => note_on_cutoff(value_of, false),
        ParamId::liquid_alpha_enabled if value == 0 => None,
        _ if NEVER_USED.contains(&id) => {
            Some(format!("{start}: it is kept only for compatibility with tools"))
        }
        _ => {
            let unmet = conditions(id).iter().filter_map(|&(other, needed)| {
                let other = Param::by_id(other)?;
                (value_of(other.id)? != needed).then(|| format!("{other} = {}", other.display(needed)))
            });
            let unmet = Vec::from_iter(unmet);
            (!unmet.is_empty()).then(|| format!("{start} unless {}", unmet.join(" and ")))
        }
    }
}

/// The note on an `activity_cutoff` that is not the cutoff which the subnet gets. A dump may have any factor.
pub(crate) fn note_on_cutoff(value_of: &dyn Fn(ParamId) -> Option<i128>, is_dump: bool) -> Option<String> {
    let cutoff = value_of(ParamId::activity_cutoff)?;
    let tempo = value_of(ParamId::tempo).filter(|tempo| *tempo > 0);
    let factor_param = Param::by_id(ParamId::activity_cutoff_factor)?;
    let factor = value_of(factor_param.id).unwrap_or(factor_param.default);

    // No note is needed if the factor gives exactly this cutoff.
    if tempo.is_some_and(|tempo| (factor.saturating_mul(tempo) / 1_000).max(1) == cutoff) {
        return None;
    }

    // Suggest the smallest factor that reaches the cutoff.
    let needed = |tempo: i128| {
        let factor = cutoff.checked_mul(1_000)?.checked_add(tempo - 1)? / tempo;
        let is_allowed = is_dump || factor_param.allows(factor);
        is_allowed.then(|| format!("; to get this cutoff, set `activity_cutoff_factor = {factor}`"))
    };

    Some(format!(
        "activity_cutoff = {cutoff} has no effect. The SDK and btcli show the cutoff derived from \
         activity_cutoff_factor, which is in thousandths of a tempo{}",
        tempo.and_then(needed).unwrap_or_default()
    ))
}
