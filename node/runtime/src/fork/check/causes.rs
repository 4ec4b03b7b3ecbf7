//! Finds what may explain the differences of a check.
//!
//! Rules:
//! 1. A cause is named only if it was found in the source, and if its [`Effect`] reaches a value that differs.
//! 2. The last sentence is about a rule that the fork lacks. It says which values no other cause reaches, so that none
//!    of them hides such a rule.

use super::{Check, Compared, Replay, listed};
use crate::fork::{
    effect::Effect,
    source::{Note, Source},
};
use std::collections::BTreeSet;
use taonet_chain::{
    genesis::fork::ForkRecord,
    ledger::{added_params, emission, epochs, subnets::ROOT},
    params::{revisions::Revision, runtimes::Runtime},
};
use taonet_subnets::emission::split::Split;

/// At most this many causes are named, and as many storage items.
const NAMED: usize = 8;

/// The sentences. `notes` are those of the fork, and `erased` the UIDs whose revealed weights are not known.
pub(super) fn all(
    chain: &Source,
    replay: &Replay,
    check: &Check,
    (record, notes): (&ForkRecord, BTreeSet<Note>),
    erased: &[u16],
) -> Vec<String> {
    let differing = Vec::from_iter(check.compared.iter().filter(|kind| !kind.differences.is_empty()));
    if differing.is_empty() {
        return Vec::new();
    }
    let pay = differing.iter().find(|kind| kind.changed_by == Effect::Pay);
    let found = [
        (erased_weights(erased), Effect::Epoch),
        (pay.and_then(|pay| own_rounding(replay, pay)), Effect::Pay),
        (other_runtime(replay, record.source_runtime), Effect::Everything),
    ];
    let found = found.into_iter().filter_map(|(sentence, effect)| Some((replay.netuid, sentence?, effect)));
    let has_other_emission = differing.iter().any(|kind| kind.changed_by == Effect::Pool);
    // Whether a cause can change a value of this kind and subnet.
    let reaches = |&(about, _, effect): &Note, kind: &Compared, netuid: u16| match (effect, kind.changed_by) {
        (Effect::Everything, _) | (Effect::Markets, Effect::Pool) => true,
        // A part of the pay is the emission of this block.
        (Effect::Markets, Effect::Pay) => has_other_emission,
        (Effect::Pool, Effect::Pool | Effect::Pay) => about == netuid,
        (Effect::Pay | Effect::Bonds | Effect::Epoch, least) => {
            least <= effect && [ROOT, netuid].contains(&about)
        }
        _ => false,
    };
    let matters = |cause: &Note| {
        differing.iter().any(|kind| kind.differences.iter().any(|one| reaches(cause, kind, one.netuid)))
    };
    let causes = Vec::from_iter(found.chain(notes).filter(matters).take(NAMED));
    let is_open = |kind: &&&Compared| {
        kind.differences.iter().any(|one| !causes.iter().any(|cause| reaches(cause, kind, one.netuid)))
    };
    let open = Vec::from_iter(differing.iter().filter(is_open).map(|kind| kind.what)).join(", ");
    let mut last = rule_left_out(chain, record);
    if !causes.is_empty() && !open.is_empty() {
        last = format!("Nothing above can explain all differences in: {open}. {last}");
    }
    causes.into_iter().map(|(_, sentence, _)| sentence).chain([last]).collect()
}

fn erased_weights(uids: &[u16]) -> Option<String> {
    (!uids.is_empty()).then(|| {
        format!(
            "That block has revealed weights of or for {}, and a registration in the same block has erased them. \
             The fork has the older ones. Check another epoch.",
            listed("UID", uids)
        )
    })
}

/// A share has 32 fraction bits, so two roundings differ by a few of these steps of the whole emission.
fn own_rounding(replay: &Replay, pay: &Compared) -> Option<String> {
    let Replay { netuid, after, .. } = replay;
    let paid = epochs::emission(after, *netuid);
    let total = paid.iter().copied().fold(0, u64::saturating_add);
    let most = ((total >> 32) + 1).saturating_mul(paid.len() as u64);
    let is_small = pay.differences.iter().all(|one| one.source.abs_diff(one.fork) <= most);
    let has_split =
        added_params::runtime(after).owner_split && emission::split(after, *netuid) != Split::DEFAULT;
    (is_small && has_split).then(|| {
        "The subnet does not have the default split. How the public network then rounds the emission of neurons is \
         not known, and these differences are small enough for a rounding."
            .to_owned()
    })
}

fn other_runtime(replay: &Replay, theirs: u32) -> Option<String> {
    let own = added_params::runtime(&replay.after);
    let (age, remedy) = if theirs > Runtime::LATEST.number.into() {
        ("a newer runtime", " Update taonet.")
    } else {
        ("another runtime", "")
    };
    let number = own.number;
    (!own.has_rules_of(theirs))
        .then(|| format!("The source ran {age}, {theirs}, and the fork follows runtime {number}.{remedy}"))
}

/// This is always possible, so it is the last cause of every difference.
fn rule_left_out(chain: &Source, record: &ForkRecord) -> String {
    if chain.is_taonet() {
        return format!(
            "The source may have a rule that the fork leaves out. A fork has revision {}, and copies no parameter \
             that only taonet has, such as share_rule. Compare `taonet status` and `taonet hparams list` of the \
             source.",
            Revision::LATEST
        );
    }
    let (named, more) = record.not_modelled.split_at(record.not_modelled.len().min(NAMED));
    let storage = match (named.join(", "), more.len()) {
        (named, _) if named.is_empty() => String::new(),
        (named, 0) => format!(" It has storage that taonet does not model: {named}."),
        (named, more) => format!(" It has storage that taonet does not model: {named} and {more} more."),
    };
    format!("The source may have a rule that taonet leaves out, or has wrong.{storage}")
}
