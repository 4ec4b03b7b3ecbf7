//! Finds weights that count for a newcomer, although they were meant for the neuron that it has replaced.
//!
//! A commit names only UIDs. If a UID changes hands between a commit and its reveal, the revealed weight goes to the
//! newcomer. The epoch's masks (yuma.md, E5) ignore that weight only until the validator commits again.
//!
//! The state does not say which commit a row of weights came from, so this module reads past events. A caller fetches
//! those of the kinds [`EVENTS`] from [`first_block`] on, and passes them to [`add`].

use super::{Epoch, Neuron};
use crate::{BlockTrace, Names, grouped};
use serde::Serialize;
use taonet_chain::{
    AccountId, Event,
    event::EventKind,
    ledger::{neurons, params},
    query::epoch_info,
    state::StateRead,
};

/// The numbers of the events that [`add`] reads.
pub const EVENTS: [u8; 8] = [
    EventKind::NeuronRemoved.number(),
    EventKind::WeightsSet.number(),
    EventKind::WeightsCommitted.number(),
    EventKind::WeightsRevealed.number(),
    EventKind::WeightsBatchRevealed.number(),
    EventKind::TimelockedWeightsCommitted.number(),
    EventKind::TimelockedWeightsRevealed.number(),
    EventKind::TimelockedWeightsDropped.number(),
];

/// Weights that counted for a neuron, but were meant for its predecessor.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Inherited {
    /// The name of the hotkey that had the UID before.
    pub meant_for: String,
    /// The names of the validators that committed these weights.
    pub validators: Vec<String>,
}

impl Neuron {
    /// Says whom the neuron's weights were meant for, if that was its predecessor.
    pub fn inheritance(&self) -> Option<String> {
        let Inherited { meant_for, validators } = self.inherited.as_ref()?;
        let validators = match validators.as_slice() {
            [first, _, _, ..] => format!("{first} and {} other validators", validators.len() - 1),
            few => few.join(" and "),
        };
        let Neuron { name, uid, .. } = self;
        let block = grouped(self.registered_at);
        Some(format!(
            "{name} inherited weight that was meant for {meant_for}: {validators} committed it before {name} took \
             over UID {uid} in block {block}, and it was revealed afterwards. It counts until newer weights are \
             revealed, as on mainnet."
        ))
    }
}

/// The first block whose events can matter for the epoch that a subnet ran in `block`; `None` without
/// commit-reveal. `before` is the state before that block. The same events serve [`BlockTrace::with_past`].
pub fn first_block(before: &dyn StateRead, netuid: u16, block: u64) -> Option<u64> {
    // Inherited weights count once the reveal period has passed, and the validator's next commit replaces them an epoch
    // later. Looking back further also covers a validator that misses some epochs.
    const MORE_EPOCHS: u64 = 8;

    let values = params::subnet(before, netuid);
    let blocks = values.reveal_period.saturating_add(MORE_EPOCHS).saturating_mul(values.tempo.into());
    let earliest = block.saturating_sub(blocks).max(1);

    let registrations = neurons::neurons(before, netuid).into_iter().map(|neuron| neuron.registered_at);
    let after_previous = epoch_info(before, netuid)?.last_block.saturating_add(1).max(earliest);
    let first = registrations.filter(|registered| *registered >= earliest).fold(after_previous, u64::min);
    values.commit_reveal_enabled.then_some(first)
}

/// Fills in each neuron's `inherited`, and adds it to its summary. `past` has events with the heights of their blocks,
/// the oldest first. Those from the epoch's own block on are ignored.
pub fn add<'e>(
    epoch: &mut Epoch,
    trace: &BlockTrace,
    past: impl Iterator<Item = (u64, &'e Event)>,
    names: &Names,
) {
    let Some(ran) = trace.epochs.iter().find(|ran| ran.netuid == epoch.netuid) else { return };
    let Some(ballots) = ran.ballots.get(epoch.mechanism) else { return };

    // The epoch's block can reveal weights too, before the epoch runs.
    let is_epoch = |event: &Event| matches!(event, Event::EpochRan { netuid, .. } if *netuid == epoch.netuid);
    let in_block = trace.events.iter().take_while(|event| !is_epoch(event));
    let mut events: Vec<(u64, &Event)> = past.take_while(|(block, _)| *block < epoch.block).collect();
    events.extend(in_block.map(|event| (epoch.block, event)));

    for (at, (block, event)) in events.iter().enumerate() {
        let Event::NeuronRemoved { netuid, uid, hotkey, replaced_by: Some(_), .. } = event else { continue };
        let uid = usize::from(*uid);
        let is_holder = epoch.neurons.get(uid).is_some_and(|neuron| neuron.registered_at == *block);
        if *netuid != epoch.netuid || !is_holder {
            continue;
        }

        let mut validators = Vec::new();
        for ((neuron, ballot), earned) in epoch.neurons.iter().zip(ballots).zip(&ran.earnings) {
            let voter = Voter {
                netuid: epoch.netuid,
                mechanism: epoch.mechanism,
                uid: neuron.uid,
                hotkey: earned.hotkey,
                oldest_commit: ballot.oldest_commit,
            };
            if neuron.counts_for(uid) && voter.has_weights_from_before(&events[at..]) {
                validators.push(neuron.name.clone());
            }
        }

        let heir = &mut epoch.neurons[uid];
        heir.inherited =
            (!validators.is_empty()).then(|| Inherited { meant_for: names.of(hotkey), validators });
        if let Some(sentence) = heir.inheritance() {
            heir.summary += &format!(" {sentence}");
        }
    }
}

/// A validator in one mechanism.
struct Voter {
    netuid: u16,
    mechanism: usize,
    uid: usize,
    hotkey: AccountId,
    /// The block of its oldest commit that was still hidden when the epoch ran.
    oldest_commit: Option<u64>,
}

impl Voter {
    /// Whether these events reveal its present weights, but do not include their commit.
    fn has_weights_from_before(&self, events: &[(u64, &Event)]) -> bool {
        let is_here =
            |netuid: u16, mechanism: u8| (netuid, mechanism.into()) == (self.netuid, self.mechanism);
        let is_own = |netuid, mechanism, hotkey| is_here(netuid, mechanism) && hotkey == self.hotkey;

        // The commits among the events: their hashes, or for timelocked ones, their blocks.
        let mut hashes = Vec::new();
        let mut timelocked = Vec::new();
        // Each reveal follows the `WeightsSet` that it has caused.
        let mut is_from_before = false;
        for &(block, event) in events {
            match *event {
                Event::WeightsSet { netuid, mechanism, uid }
                    if is_here(netuid, mechanism) && usize::from(uid) == self.uid =>
                {
                    is_from_before = false;
                }
                Event::WeightsCommitted { netuid, mechanism, hotkey, hash }
                    if is_own(netuid, mechanism, hotkey) =>
                {
                    hashes.push(hash);
                }
                Event::WeightsRevealed { netuid, mechanism, hotkey, hash }
                    if is_own(netuid, mechanism, hotkey) =>
                {
                    is_from_before = !hashes.contains(&hash);
                }
                Event::WeightsBatchRevealed { netuid, hotkey, hashes: ref revealed }
                    if is_own(netuid, 0, hotkey) =>
                {
                    is_from_before = revealed.last().is_some_and(|hash| !hashes.contains(hash));
                }
                Event::TimelockedWeightsCommitted { netuid, mechanism, hotkey, .. }
                    if is_own(netuid, mechanism, hotkey) =>
                {
                    timelocked.push(block);
                }
                Event::TimelockedWeightsDropped { netuid, mechanism, hotkey, committed, .. }
                    if is_own(netuid, mechanism, hotkey) =>
                {
                    timelocked.retain(|block| *block != committed);
                }
                Event::TimelockedWeightsRevealed { netuid, mechanism, hotkey }
                    if is_own(netuid, mechanism, hotkey) =>
                {
                    is_from_before = true;
                }
                _ => {}
            }
        }

        // A timelocked reveal does not name its commit. It was an earlier one if all later ones are still hidden.
        let is_hidden = |block: &u64| self.oldest_commit.is_some_and(|oldest| oldest <= *block);
        is_from_before && timelocked.iter().all(is_hidden)
    }
}
