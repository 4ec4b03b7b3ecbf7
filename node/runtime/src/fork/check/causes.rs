//! Finds what may explain the differences of a check. A cause is named only if it was found in the source, and if it
//! can change a value that differs.

use super::{Check, Compared, Replay, compare::PAY, listed};
use crate::fork::{params::WITHOUT_COMMITS, source::Source};
use std::collections::BTreeSet;
use taonet_chain::{
    genesis::fork::ForkRecord,
    ledger::{added_params, emission, epochs, neurons, params, subnets::ROOT},
    params::{revisions::Revision, runtimes::Runtime},
};
use taonet_subnets::{emission::split::Split, yuma::Row};

/// At most this many notes of the fork are named, and as many storage items.
const NAMED: usize = 8;

/// The sentences. `chain` has the state after the block, and `notes` are those of the fork, by netuid.
pub(super) fn all(
    chain: &Source,
    replay: &Replay,
    check: &Check,
    (record, notes): (&ForkRecord, &BTreeSet<(u16, String)>),
) -> Vec<String> {
    let differing: Vec<&Compared> =
        check.compared.iter().filter(|kind| !kind.differences.is_empty()).collect();
    if differing.is_empty() {
        return Vec::new();
    }
    let mut all = Vec::new();
    if differing.iter().any(|kind| kind.is_of_epoch) {
        all.extend(encrypted_weights(chain, replay));
    }
    if differing.iter().any(|kind| kind.what == "bonds") {
        all.extend(reset_bonds(chain, replay));
    }
    all.extend(differing.iter().find(|kind| kind.what == PAY).and_then(|pay| own_rounding(replay, pay)));
    all.extend(other_runtime(replay, record.source_runtime));
    let netuids: BTreeSet<u16> =
        differing.iter().flat_map(|kind| &kind.differences).map(|one| one.netuid).collect();
    let matters = |(netuid, note): &&(u16, String)| {
        (*netuid == ROOT || netuids.contains(netuid)) && !note.contains(WITHOUT_COMMITS)
    };
    all.extend(notes.iter().filter(matters).take(NAMED).map(|(_, note)| note.clone()));
    all.push(rule_left_out(chain, record));
    all
}

/// The fork has no commits, so it lacks both the weights that the block has revealed and what open commits hide.
fn encrypted_weights(chain: &Source, replay: &Replay) -> Option<String> {
    let Replay { netuid, block, before, .. } = replay;
    let (rules, all) = (params::subnet(before, *netuid), neurons::neurons(before, *netuid));
    if !rules.commit_reveal_enabled {
        return None;
    }
    // A registration sets the weights for its UID to 0, so only a weight above 0 shows a reveal.
    let is_revealed = |index: u16, uid: u16| {
        let old = BTreeSet::from_iter(epochs::weights(before, index, uid));
        chain.get::<Row>("Weights", &(index, uid)).iter().any(|weight| weight.1 > 0 && !old.contains(weight))
    };
    let has_revealed = |uid: &u16| epochs::indices(before, *netuid).any(|index| is_revealed(index, *uid));
    let revealed: Vec<u16> = (0..).take(all.len()).filter(has_revealed).collect();
    if !revealed.is_empty() {
        return Some(format!(
            "The weights of {} were still encrypted before that block, which revealed them. The fork has the \
             older ones.",
            listed("UID", &revealed)
        ));
    }
    let open = rules.reveal_period.saturating_add(1).saturating_mul(rules.tempo.into());
    let is_recent =
        |(_, neuron): &(u16, &neurons::Neuron)| block.saturating_sub(neuron.registered_at) <= open;
    let recent: Vec<u16> = (0..).zip(&all).filter(is_recent).map(|(uid, _)| uid).collect();
    (!recent.is_empty()).then(|| {
        format!(
            "{} registered shortly before. A validator's weight for a new neuron does not count while older weights \
             of that validator are still encrypted, and the fork has no such commits.",
            listed("UID", &recent)
        )
    })
}

fn reset_bonds(chain: &Source, replay: &Replay) -> Option<String> {
    const NAME: &str = "Commitments.LastBondsReset";
    let Replay { netuid, block, before, .. } = replay;
    if !params::subnet(before, *netuid).bonds_reset_enabled || !chain.has_optional(NAME) {
        return None;
    }
    let has_reset = |(_, neuron): &(u16, neurons::Neuron)| {
        chain.find::<u32>(NAME, &(netuid, neuron.hotkey)).map(u64::from) == Some(*block)
    };
    let uids: Vec<u16> =
        (0..).zip(neurons::neurons(before, *netuid)).filter(has_reset).map(|(uid, _)| uid).collect();
    (!uids.is_empty())
        .then(|| format!("A transaction in that block has reset the bonds to {}.", listed("UID", &uids)))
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
    let (age, remedy) = match theirs > Runtime::LATEST.number.into() {
        true => ("a newer runtime", " Update taonet."),
        false => ("another runtime", ""),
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
