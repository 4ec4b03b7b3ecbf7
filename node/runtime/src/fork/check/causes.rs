//! Suggests why the fork's results differ from the source's.
//!
//! The candidates are the notes that the fork took while copying (each says what it changed or left out), and a few
//! conditions that are checked here. A candidate is reported only if its [`Effect`] can change a value that differs.
//!
//! The last suggestion is always that the source has a rule which the fork lacks. It also lists the differences that no
//! other cause can explain, so that a minor cause does not hide a missing rule.
//!
//! `check_block` calls `all` last, after the comparison. An `Effect` has two uses here. On a cause, it is the most
//! that the cause can change. On a kind of value (`Compared::changed_by`), it is the least effect that reaches that
//! kind. `Rewards`, `Bonds` and `Epoch` concern one subnet's epoch, and each includes those before it, so they are
//! compared with `<=`. `Pool` is the emission and the reserve of one subnet, and `Markets` those of all subnets.

use super::{Check, Compared, Difference, Replay, listed};
use crate::fork::{
    effect::Effect,
    source::{Note, Source},
};
use std::collections::BTreeSet;
use taonet_chain::{
    genesis::fork::ForkRecord,
    ledger::{added_params, emission, epochs, subnets::ROOT},
    params::{changes::Change, revisions::Revision, runtimes::Runtime},
};
use taonet_subnets::{
    emission::{gate::BAR_INTERVAL, split::Split},
    fixed::U64F64,
};

/// At most this many causes are named, and as many storage items.
const NAMED: usize = 8;

/// The possible causes, one sentence each. `notes` are those that the fork took while copying. `erased` are the UIDs
/// whose revealed weights are not known.
pub(super) fn all(
    source: &Source,
    replay: &Replay,
    check: &Check,
    record: &ForkRecord,
    notes: BTreeSet<Note>,
    erased: &[u16],
) -> Vec<String> {
    let differing = Vec::from_iter(check.compared.iter().filter(|kind| !kind.differences.is_empty()));
    if differing.is_empty() {
        return Vec::new();
    }

    // The candidates that are found here come before the fork's notes.
    let rewards = differing.iter().find(|kind| kind.changed_by == Effect::Rewards);
    let found = [
        (erased_weights(erased), Effect::Epoch),
        (rewards.and_then(|rewards| own_rounding(replay, rewards)), Effect::Rewards),
        (raised_bar(replay), Effect::Markets),
        (other_runtime(replay, record.source_runtime), Effect::Everything),
    ];
    let found = found
        .into_iter()
        .filter_map(|(sentence, effect)| Some(Note { netuid: replay.netuid, sentence: sentence?, effect }));

    // Keep the candidates that can explain at least one difference.
    let emission_differs = differing.iter().any(|kind| kind.changed_by == Effect::Pool);
    let explains = |cause: &Note, kind: &Compared, difference: &Difference| {
        can_change(cause, kind, difference.netuid, emission_differs)
    };
    let is_relevant = |cause: &Note| {
        differing
            .iter()
            .any(|kind| kind.differences.iter().any(|difference| explains(cause, kind, difference)))
    };
    let causes = Vec::from_iter(found.chain(notes).filter(is_relevant).take(NAMED));

    // Find the kinds of values with a difference that none of these causes can explain.
    let mut unexplained = Vec::new();
    for kind in &differing {
        let is_explained =
            |difference: &Difference| causes.iter().any(|cause| explains(cause, kind, difference));
        if !kind.differences.iter().all(is_explained) {
            unexplained.push(kind.what);
        }
    }

    let mut last = rule_left_out(source, record);
    if !causes.is_empty() && !unexplained.is_empty() {
        last =
            format!("The causes above do not explain all differences in: {}. {last}", unexplained.join(", "));
    }
    causes.into_iter().map(|cause| cause.sentence).chain([last]).collect()
}

/// Whether `cause` can change a value of this `kind` on subnet `netuid`. `emission_differs` says whether the emission
/// or the reserve of any subnet differs.
fn can_change(cause: &Note, kind: &Compared, netuid: u16, emission_differs: bool) -> bool {
    match (cause.effect, kind.changed_by) {
        (Effect::Everything, _) | (Effect::Markets, Effect::Pool) => true,
        // The rewards of an epoch include the emission of its own block.
        (Effect::Markets, Effect::Rewards) => emission_differs,
        (Effect::Pool, Effect::Pool | Effect::Rewards) => cause.netuid == netuid,
        // Notes about the whole network are filed under root.
        (Effect::Rewards | Effect::Bonds | Effect::Epoch, smallest) => {
            smallest <= cause.effect && [ROOT, netuid].contains(&cause.netuid)
        }
        _ => false,
    }
}

/// A cause if a registration has erased weights that the epoch used.
fn erased_weights(uids: &[u16]) -> Option<String> {
    (!uids.is_empty()).then(|| {
        format!(
            "Weights set by or for {} were revealed in that block, but a registration in the same block \
             erased them, so the fork had to use the older weights. Check another epoch.",
            listed("UID", uids)
        )
    })
}

/// A cause if the subnet has its own emission split under runtime 495, and the rewards differ by no more than rounding
/// could explain.
fn own_rounding(replay: &Replay, rewards: &Compared) -> Option<String> {
    let Replay { netuid, after, .. } = replay;

    // A share has 32 fraction bits. Allow an error of one such step of the total emission for each neuron.
    let paid = epochs::emission(after, *netuid);
    let total = paid.iter().copied().fold(0, u64::saturating_add);
    let tolerance = ((total >> 32) + 1).saturating_mul(paid.len() as u64);
    let is_small =
        rewards.differences.iter().all(|difference| difference.source.abs_diff(difference.fork) <= tolerance);

    let runtime = added_params::runtime(after);
    let is_inexact = runtime.owner_split && !runtime.has_change(Change::ExactIncentives);
    (is_small && is_inexact && emission::split(after, *netuid) != Split::DEFAULT).then(|| {
        format!(
            "The subnet uses a custom emission split, which taonet does not round like mainnet under runtime {}. \
             These differences are small enough to be rounding errors.",
            runtime.number
        )
    })
}

/// A cause if the fork has raised the bar of the emission gate in a block in which subtensor keeps it.
fn raised_bar(replay: &Replay) -> Option<String> {
    let is_kept = replay.earlier_bar > U64F64::ZERO && !replay.block.is_multiple_of(BAR_INTERVAL);
    (is_kept && emission::gate_bar(&replay.after) > replay.earlier_bar).then(|| {
        "The bar of the source's emission gate is so low that subtensor's arithmetic overflows. On a small network, \
         taonet raises such a bar. Check a later epoch."
            .to_owned()
    })
}

/// A cause if the fork does not have the rules of the source's runtime, `theirs`.
fn other_runtime(replay: &Replay, theirs: u32) -> Option<String> {
    let own = added_params::runtime(&replay.after);
    if own.has_rules_of(theirs) {
        return None;
    }

    let number = own.number;
    Some(if theirs > Runtime::LATEST.number.into() {
        format!(
            "The source ran a newer runtime ({theirs}), but the fork follows runtime {number}, the newest that \
             taonet knows."
        )
    } else {
        format!("The source ran another runtime ({theirs}), but the fork follows runtime {number}.")
    })
}

/// The cause that is always possible, and so comes last: the source has a rule that the fork lacks.
fn rule_left_out(source: &Source, record: &ForkRecord) -> String {
    if source.is_taonet() {
        return format!(
            "The source may have a rule that the fork omits. A fork uses revision {} of the rules and does \
             not copy taonet-specific parameters, such as share_rule. To look for differences, run \
             `taonet status` and `taonet hparams list` on the source.",
            Revision::LATEST
        );
    }

    let (named, more) = record.not_modelled.split_at(record.not_modelled.len().min(NAMED));
    let storage = match (named.join(", "), more.len()) {
        (named, _) if named.is_empty() => String::new(),
        (named, 0) => format!(" It has storage that taonet does not model: {named}."),
        (named, more) => format!(" It has storage that taonet does not model: {named} and {more} more."),
    };
    format!("The source may have a rule that taonet omits or implements incorrectly.{storage}")
}
