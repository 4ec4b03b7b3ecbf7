//! Follows hash commits, to find the validators that do not reveal them. The chain lets those expire without an event.
//!
//! Rules:
//! 1. A validator has lost its weights if two commits that it has made since its last reveal have expired.
//! 2. A commit does not count if its validator could not reveal it: it has expired during a warp or while the program
//!    was stopped, or a change of the subnet has overtaken it.
//! 3. A revert takes back the commits that are still open, but not an expiry.

use super::weight_facts::Facts;
use serde::{Deserialize, Serialize};
use taonet_chain::{
    AccountId, Event,
    ledger::{
        commits,
        epochs::{self, Mechanism},
        neurons, params,
    },
    query,
    state::StateRead,
};
use taonet_simulator::harness::dropped_commits::Cause;

/// With this many expired commits in a row, a validator has lost its weights. A sound one can miss a single reveal.
const EXPIRED_FOR_LOSS: usize = 2;

/// The validators that have made hash commits since their last reveal.
#[derive(Clone, Default, Deserialize, Serialize)]
pub(super) struct Unrevealed(Vec<Committer>);

/// A validator in one mechanism.
#[derive(Clone, Deserialize, Serialize)]
pub(super) struct Committer {
    pub(super) netuid: u16,
    pub(super) mechanism: u8,
    pub(super) hotkey: AccountId,
    /// Whether a program commits for it. Otherwise the test does, which can always reveal.
    has_program: bool,
    /// The blocks of the commits that could still be revealed at the last check.
    open: Vec<u64>,
    expired: usize,
}

impl Unrevealed {
    /// Takes in the blocks after `after`.
    pub(super) fn update(&mut self, facts: &Facts<'_>, after: u64, is_warp: bool) {
        for committer in &mut self.0 {
            committer.open.retain(|block| *block <= after);
        }
        for (block, event) in &facts.events {
            self.note(facts, *block, event);
        }

        for committer in &mut self.0 {
            let still_open = committer.open_in(facts.state);
            let before = committer.open.len();
            committer.open.retain(|block| still_open.contains(block));

            let is_stopped =
                committer.has_program && !facts.working.contains(&(committer.netuid, committer.hotkey));
            if !is_warp && !is_stopped {
                committer.expired += before - committer.open.len();
            }
        }
    }

    /// The validators that have lost their weights.
    pub(super) fn lost(&self) -> impl Iterator<Item = &Committer> {
        self.0.iter().filter(|committer| committer.expired >= EXPIRED_FOR_LOSS)
    }

    fn note(&mut self, facts: &Facts<'_>, block: u64, event: &Event) {
        if let Some((netuid, _)) = Cause::in_event(event) {
            for committer in self.0.iter_mut().filter(|committer| committer.netuid == netuid) {
                committer.open.clear();
            }
        }

        match *event {
            Event::WeightsCommitted { hotkey, netuid, mechanism, .. } => {
                if let Some(known) = self.0.iter_mut().find(|known| known.is(netuid, mechanism, hotkey)) {
                    known.open.push(block);
                    return;
                }
                let has_program = facts.automatic.contains(&(netuid, hotkey));
                let open = vec![block];
                self.0.push(Committer { netuid, mechanism, hotkey, has_program, open, expired: 0 });
            }
            // The check after a warp does not read `WeightsSet`.
            Event::WeightsRevealed { hotkey, netuid, mechanism, .. } => {
                self.0.retain(|known| !known.is(netuid, mechanism, hotkey));
            }
            Event::WeightsBatchRevealed { hotkey, netuid, .. } => {
                self.0.retain(|known| !known.is(netuid, 0, hotkey));
            }
            Event::WeightsSet { netuid, mechanism, uid } => self.0.retain(|known| {
                (known.netuid, known.mechanism) != (netuid, mechanism)
                    || neurons::uid(facts.state, netuid, &known.hotkey) != Some(uid)
            }),
            _ => {}
        }
    }
}

impl Committer {
    fn is(&self, netuid: u16, mechanism: u8, hotkey: AccountId) -> bool {
        (self.netuid, self.mechanism, self.hotkey) == (netuid, mechanism, hotkey)
    }

    /// The blocks of its commits that can still be revealed.
    fn open_in(&self, state: &dyn StateRead) -> Vec<u64> {
        let mechanism = Mechanism { netuid: self.netuid, number: self.mechanism };
        let Some(index) = epochs::existing(state, mechanism) else { return Vec::new() };
        let Some(clock) = query::epoch_info(state, self.netuid) else { return Vec::new() };
        let reveal_period = params::subnet(state, self.netuid).reveal_period;

        let stored = commits::by_hash(state, index, &self.hotkey).into_iter();
        let open = stored.filter(|commit| !commit.time().is_expired(clock.index, reveal_period));
        open.map(|commit| commit.block).collect()
    }
}
