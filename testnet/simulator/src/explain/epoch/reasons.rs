//! Why weights did not count in an epoch, and why a neuron was paid what it was (yuma.md steps E1 to E6).
//!
//! Rules:
//! 1. The epoch's own trace decides which weights counted. This file only finds the reason for each of the others.
//! 2. Weights that the epoch never saw, because they are hidden or were not revealed, are reported in notes on their
//!    validator.

use super::{Epoch, Neuron};
use crate::explain::{
    BlockTrace, ratio,
    screen::{amount, percent},
    trace::EpochRun,
};
use serde::Serialize;
use taonet_chain::{
    AccountId, Event,
    ledger::{epochs::Mechanism, neurons},
    query::{self, CommitsInfo},
    state::StateRead,
};
use taonet_subnets::yuma::Ballot;

/// With this share of the stake, a permit and no axon, a neuron without weights is explained as a validator.
const VALIDATOR_STAKE: f64 = 0.1;

/// A stored weight that did not count.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Ignored {
    /// The neuron for which it was set.
    pub uid: usize,
    /// Its share of the validator's stored weights.
    pub weight: f64,
    /// The reason, as a sentence about the validator.
    pub because: String,
}

/// Adds the reasons to the neurons of an epoch whose payments are known.
pub(super) fn add(epoch: &mut Epoch, ran: &EpochRun, trace: &BlockTrace, before: &dyn StateRead) {
    let mechanism =
        Mechanism { netuid: epoch.netuid, number: u8::try_from(epoch.mechanism).unwrap_or(u8::MAX) };
    let commits = query::open_commits(before, mechanism, None, epoch.block.saturating_sub(1));
    let ballots = ran.ballots.get(epoch.mechanism).into_iter().flatten();
    for (uid, (ballot, earned)) in ballots.zip(&ran.earnings).enumerate() {
        let voter = &epoch.neurons[uid];
        let of_commits = |commits| commit_notes(commits, earned.hotkey, mechanism, trace);
        let mut notes = commits.as_ref().map(of_commits).unwrap_or_default();
        let ignored = ignored(epoch, voter, ballot);
        if notes.is_empty() && ignored.is_empty() && voter.vote > 0.0 && !voter.rates_anybody() {
            notes.push(match (ballot.weights.is_empty(), ballot.last_update > voter.registered_at) {
                (true, false) => "never set weights".into(),
                (true, true) => {
                    format!("its weights of block {} were empty or not revealed", ballot.last_update)
                }
                (false, _) => "all its weights are 0".into(),
            });
        }
        (epoch.neurons[uid].ignored, epoch.neurons[uid].notes) = (ignored, notes);
    }
    let silent = epoch.neurons.iter().filter(|neuron| !neuron.rates_anybody());
    epoch.silent_stake = silent.fold(0.0, |sum, neuron| sum + neuron.vote);
    for (uid, earned) in ran.earnings.iter().enumerate() {
        let serves = neurons::axon(before, epoch.netuid, &earned.hotkey).is_some();
        epoch.neurons[uid].summary = summary(epoch, &epoch.neurons[uid], serves);
    }
}

/// Why a neuron does not vote; `None` if it does.
pub(in crate::explain) fn no_vote(epoch: &Epoch, neuron: &Neuron) -> Option<String> {
    let (last, cutoff) = (neuron.last_update, epoch.rules.activity_cutoff);
    match (neuron.permit, neuron.active) {
        _ if neuron.vote > 0.0 => None,
        (false, _) => Some("it has no validator permit".into()),
        (_, false) => {
            Some(format!("it is inactive: no weights since block {last}, and the limit is {cutoff} blocks"))
        }
        _ => Some("its stake is 0 or below stake_threshold".into()),
    }
}

fn ignored(epoch: &Epoch, voter: &Neuron, ballot: &Ballot) -> Vec<Ignored> {
    let total = ballot.weights.iter().map(|(_, value)| u64::from(*value)).sum();
    let one = |&(uid, value): &(u16, u16)| {
        let Neuron { uid, registered_at, name, .. } = epoch.neurons.get(usize::from(uid))?;
        let is_older = ballot.last_update <= *registered_at;
        let counted = voter.vote > 0.0 && voter.weight_for(*uid).weight > 0.0;
        // The chain sets the weights for a replaced neuron to 0. Other zeros are the validator's own.
        if counted || value == 0 && !is_older {
            return None;
        }
        let registered = format!("{name} registered in block {registered_at}");
        let because = no_vote(epoch, voter).unwrap_or_else(|| match ballot.oldest_commit {
            _ if *uid == voter.uid => "a weight for oneself does not count".into(),
            Some(commit) if !is_older => {
                format!("its commit of block {commit} is still hidden, and {registered}")
            }
            _ => format!("its weights are from block {}, and {registered}", ballot.last_update),
        });
        Some(Ignored { uid: *uid, weight: ratio(value.into(), total), because })
    };
    ballot.weights.iter().filter_map(one).collect()
}

/// What became of the commits that a hotkey had before the epoch's block.
fn commit_notes(
    commits: &CommitsInfo,
    hotkey: AccountId,
    mechanism: Mechanism,
    trace: &BlockTrace,
) -> Vec<String> {
    let due = |epoch: u64| epoch.saturating_add(commits.reveal_period);
    let by_hash = commits.by_hash.iter().filter(|commit| commit.hotkey == hotkey).map(|commit| {
        let state = match due(commit.epoch) {
            due if due < commits.epoch => format!("was not revealed, and expired with epoch {}", due + 1),
            due => format!("is hidden; it can be revealed after epoch {due}"),
        };
        (commit.block, state)
    });
    let opened =
        Event::TimelockedWeightsRevealed { netuid: mechanism.netuid, mechanism: mechanism.number, hotkey };
    let timelocked =
        commits.timelocked.iter().filter(|commit| commit.hotkey == hotkey).filter_map(|commit| {
            let state = match due(commit.epoch) {
                due if due > commits.epoch => format!("is hidden until epoch {due}"),
                due if due < commits.epoch => "expired before its time lock opened".into(),
                _ if commit.round > trace.block => format!("is hidden until block {}", commit.round),
                _ if trace.events.contains(&opened) => return None,
                _ => "was dropped: it did not contain valid weights".into(),
            };
            Some((commit.block, state))
        });
    by_hash.chain(timelocked).map(|(block, state)| format!("its commit of block {block} {state}")).collect()
}

/// What a neuron earned, and the main reason.
fn summary(epoch: &Epoch, neuron: &Neuron, serves: bool) -> String {
    let (name, mined, validated) = (&neuron.name, amount(neuron.mined), amount(neuron.validated));
    if epoch.pending.total() == 0 {
        return format!("{name} earned nothing: the subnet had no emission.");
    }
    let own = || epoch.payments.iter().filter(|paid| paid.uid == Some(neuron.uid) && paid.amount > 0);
    let has_weights = !neuron.weights.is_empty() || !neuron.ignored.is_empty();
    let is_validator = has_weights || neuron.permit && !serves && neuron.stake_share >= VALIDATOR_STAKE;
    let mut sentences = Vec::new();
    if let Some(paid) = own().find(|paid| paid.reason.starts_with("withheld")) {
        sentences.push(format!(
            "{name} mined {mined} α, which was {}: the subnet's owner cannot mine.",
            paid.reason
        ));
    } else if neuron.mined > 0 {
        let better = epoch.neurons.iter().filter(|other| other.mined > neuron.mined).count();
        let part = percent(ratio(neuron.mined, epoch.neurons.iter().map(|other| other.mined).sum()));
        sentences.push(format!("{name} mined {mined} α: {part} of the miners' pay, place {}.", better + 1));
    } else if serves || neuron.support > 0.0 || !is_validator {
        sentences.push(format!("{name} mined nothing: {}.", why_no_incentive(epoch, neuron, serves)));
    }
    if neuron.validated > 0 {
        let is_child = epoch.shared.iter().any(|shared| shared.uid == Some(neuron.uid));
        let shared = if is_child { ", and shares them with the hotkeys that lend it stake" } else { "" };
        sentences.push(format!("{name} earned dividends of {validated} α{shared}."));
    } else if is_validator {
        let because = no_vote(epoch, neuron).unwrap_or_else(|| match neuron.rates_anybody() {
            true => "it has no bonds to a miner that earned".into(),
            false if has_weights => "none of its weights counted".into(),
            false => "it has no weights".into(),
        });
        sentences.push(format!("{name} earned no dividends: {because}."));
    }
    sentences.join(" ")
}

fn why_no_incentive(epoch: &Epoch, neuron: &Neuron, serves: bool) -> String {
    let ignored = epoch
        .neurons
        .iter()
        .filter_map(|voter| Some((voter, voter.ignored.iter().find(|one| one.uid == neuron.uid)?)));
    let is_new = |voter: &Neuron| voter.vote == 0.0 || voter.last_update <= neuron.registered_at;
    if neuron.incentive > 0.0 {
        "its share of this mechanism's alpha is less than one unit".into()
    } else if neuron.support > 0.0 {
        let (support, kappa) = (percent(neuron.support), percent(epoch.rules.kappa));
        format!("only {support} of the voting stake rates it, and κ = {kappa} is needed")
    } else if let Some((voter, weight)) = ignored.max_by_key(|(voter, _)| voter.stake) {
        format!("the weights for it did not count ({}: {})", voter.name, weight.because)
    } else if epoch.neurons.iter().all(|other| other.support == 0.0) {
        "no validator had weights that count".into()
    } else if epoch.neurons.iter().all(is_new) {
        format!("no validator has set weights since it registered in block {}", neuron.registered_at)
    } else if serves {
        "the validators gave it no weight".into()
    } else {
        "the validators gave it no weight, and it has published no address at which they could ask it".into()
    }
}
