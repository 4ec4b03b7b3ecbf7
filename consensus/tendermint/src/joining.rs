//! What the agreement does for an authority that has lost its log: abstentions, and joining in the middle of a height.
//! The paper has neither. The full network's `replica/rejoin.rs` decides when they happen.

use crate::{Agreement, Context, Lock, Output, SignedVote, Step, VoteKind};

impl<C: Context> Agreement<C> {
    /// Lets an observer vote. The others may wait for its votes in the steps that it has passed, so it votes nil there.
    pub(super) fn join_late(&mut self, me: C::Id, round: u32, locked: Option<u32>, out: &mut Vec<Output<C>>) {
        self.join(me);

        if locked > self.locked_round() {
            // Without a value, the node prevotes only for a block that has had a polka since that round (L29).
            self.locked = locked.map(|round| Lock { round, value: None });
        }

        if round > self.round {
            return self.start_round(round, out);
        }

        for kind in [VoteKind::Prevote, VoteKind::Precommit] {
            if self.has_passed(kind) && self.votes(self.round, kind).all(|vote| vote.content().voter != me) {
                self.vote(kind, None, out);
            }
        }
    }

    /// Whether the time for this node's vote of this kind in the current round has come.
    fn has_passed(&self, kind: VoteKind) -> bool {
        self.step >= if kind == VoteKind::Prevote { Step::Prevote } else { Step::Precommit }
    }

    /// This node's id, if it signs in the current round.
    pub(super) fn signer(&self) -> Option<C::Id> {
        self.me.filter(|me| self.abstention(me) <= Some(self.round))
    }

    /// The power of the authorities that abstain from the current round, and whose vote of this kind is not counted.
    pub(super) fn abstaining_power(&self, kind: VoteKind) -> u128 {
        let abstaining =
            self.abstentions.iter().filter(|(_, below)| self.has_passed(kind) && self.round < **below);
        let is_uncounted =
            |id: &&C::Id| self.votes(self.round, kind).all(|vote| vote.content().voter != **id);
        self.power_of(abstaining.map(|(id, _)| id).filter(is_uncounted))
    }

    /// The first round in which an authority votes, if it abstains.
    pub fn abstention(&self, authority: &C::Id) -> Option<u32> {
        self.abstentions.get(authority).copied()
    }

    /// The first round that no node can have reached with the help of this node's precommits and abstention, and of
    /// which this node has no message.
    pub fn unreached_round(&self) -> u32 {
        let reached = self.round.saturating_add((self.step == Step::Precommit).into());
        let reached = self.signed().map(|(round, _)| round).fold(reached, u32::max);
        reached.max(self.me.and_then(|me| self.abstention(&me)).unwrap_or(0)).saturating_add(1)
    }

    /// The round of this node's lock.
    pub fn locked_round(&self) -> Option<u32> {
        self.locked.map(|lock| lock.round)
    }
}
