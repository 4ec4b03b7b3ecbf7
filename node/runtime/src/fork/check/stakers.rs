//! Compares what the epoch has paid to the stakers of each hotkey, after all takes.
//!
//! A neuron's dividend does not show who gets it. These amounts also depend on takes, child keys and root's members.

use super::{Check, Compared, Replay, UNREADABLE};
use crate::fork::{effect::Effect, source::Source};
use std::collections::BTreeMap;
use taonet_chain::{
    AccountId,
    ledger::{
        added_params, children, neurons,
        records::{StakerDividends, staker_dividends},
        stakes,
    },
    params::changes::Change,
};
use taonet_subnets::amount::Alpha;

/// What one group of stakers gets.
struct Dividends {
    /// Its name in the report.
    what: &'static str,
    /// The storage item in which the source has it.
    item: &'static str,
    /// Reads it from the fork's record.
    in_fork: fn(StakerDividends) -> Alpha,
}

const DIVIDENDS: [Dividends; 2] = [
    Dividends { what: "alpha dividends", item: "AlphaDividendsPerSubnet", in_fork: |paid| paid.alpha },
    Dividends { what: "root dividends", item: "RootAlphaDividendsPerSubnet", in_fork: |paid| paid.root },
];

/// Adds both kinds of dividends to `check`. A kind that cannot be compared is left out with a sentence, and does not
/// make the verdict unknown, because no other epoch of that source would have it.
pub(super) fn compare(source: &Source, replay: &Replay, check: &mut Check) {
    let Replay { netuid, after, .. } = replay;

    let runtime = added_params::runtime(after);
    if !runtime.has_change(Change::DividendsBySource) {
        check.not_compared.push(format!(
            "Alpha dividends and root dividends: under runtime {}, taonet does not divide them exactly like \
             subtensor.",
            runtime.number
        ));
        return;
    }

    // A swap moves the record of the alpha dividends from one of a coldkey's hotkeys to another.
    let mut hotkeys = earners(replay);
    let swapped = Vec::from_iter(hotkeys.extract_if(.., |hotkey, _| has_swapped(source, replay, hotkey)));
    if !swapped.is_empty() {
        let whose = Vec::from_iter(swapped.into_iter().map(|(_, name)| name)).join(", ");
        check.not_compared.push(format!(
            "The alpha dividends and root dividends of {whose}: the owner swapped a hotkey in that block."
        ));
    }

    for Dividends { what, item, in_fork } in DIVIDENDS {
        if !source.has_optional(item) {
            check.not_compared.push(format!("The {what}: {UNREADABLE}."));
            continue;
        }

        let mut kind = Compared::new(what, Effect::Rewards);
        for (hotkey, name) in &hotkeys {
            let paid = in_fork(staker_dividends(after, *netuid, hotkey));
            kind.add(*netuid, || name.clone(), source.get(item, &(netuid, hotkey)), paid.units());
        }
        check.compared.push(kind);
    }
}

/// The hotkeys that can earn a dividend, each with its name in the report: the neurons and their parents.
fn earners(Replay { netuid, after, .. }: &Replay) -> BTreeMap<AccountId, String> {
    let mut earners = BTreeMap::new();
    for (uid, neuron) in neurons::neurons(after, *netuid).iter().enumerate() {
        earners.insert(neuron.hotkey, format!("UID {uid}"));
        for (_, parent) in children::parents(after, *netuid, &neuron.hotkey) {
            earners.entry(parent).or_insert_with(|| format!("a parent of UID {uid}"));
        }
    }
    earners
}

/// Whether the owner of `hotkey` has swapped any hotkey on the subnet, in the block of the epoch.
fn has_swapped(source: &Source, Replay { netuid, block, after, .. }: &Replay, hotkey: &AccountId) -> bool {
    const NAME: &str = "LastHotkeySwapOnNetuid";
    let swapped_at = |owner: AccountId| source.get::<u64>(NAME, &(netuid, owner));
    source.has_optional(NAME) && stakes::owner(after, hotkey).map(swapped_at) == Some(*block)
}
