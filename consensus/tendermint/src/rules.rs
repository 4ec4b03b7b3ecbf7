//! The clauses of Algorithm 1 in the Tendermint paper (arXiv 1807.04938). A comment such as L55 refers to line 55 of
//! that algorithm. The method `fire` tries the clauses in a fixed order. As in the paper, `2f + 1` means more than two
//! thirds of the power, and `f + 1` means more than one third. A *polka* is `2f + 1` prevotes for the same value.

use crate::{
    Agreement, Authorities, Context, Lock, Output, SignedVote, Step, ValidValue, Validity, VoteKind,
    in_window,
};
use std::collections::{BTreeMap, BTreeSet};

impl<C: Context> Agreement<C> {
    /// Executes the first clause that applies; `false` if none does.
    pub(super) fn fire(&mut self, out: &mut Vec<Output<C>>) -> bool {
        if self.upon_commit(out) {
            return true; // L49: a node can decide even before it has started the height
        }
        self.step != Step::Waiting
            && (self.upon_higher_round(out)       // L55
                || self.upon_proposal(out)        // L22, L28
                || self.upon_polka(out)           // L36
                || self.upon_nil_polka(out)       // L44
                || self.upon_any_prevotes(out)    // L34
                || self.upon_any_precommits(out)) // L47
    }

    // L11
    pub(super) fn start_round(&mut self, round: u32, out: &mut Vec<Output<C>>) {
        self.round = round; // L12
        self.step = Step::Propose; // L13
        self.window.move_to(round);
        self.recall_beyond(out);
        if self.is_proposer() {
            // L14
            match &self.valid {
                Some(valid) => out.push(Output::Propose {
                    round,
                    value: valid.value,                                      // L16
                    justification: Some((valid.round, valid.polka.clone())), // L19
                }),
                None => out.push(Output::Build { round }), // L18
            }
        } else {
            out.push(Output::Schedule { round, step: Step::Propose }); // L21
        }
    }

    /// Counts the votes in `beyond` whose round is no longer too far ahead, by moving them into `window`.
    fn recall_beyond(&mut self, out: &mut Vec<Output<C>>) {
        let now = self.round;
        self.beyond.retain(|_, vote| vote.content().round > now || in_window(now, vote.content().round));
        let near = self.beyond.extract_if(.., |_, vote| in_window(now, vote.content().round));
        let near: Vec<_> = near.map(|(_, vote)| vote).collect();
        for vote in near {
            self.keep_vote(vote, out);
        }
    }

    fn is_proposer(&self) -> bool {
        self.signer().is_some() && self.proposer(self.round) == self.me
    }

    // L18, L19: the requested block was built.
    pub(super) fn propose_new(&mut self, round: u32, value: C::Value, out: &mut Vec<Output<C>>) {
        let silent = self.proposal(round).is_none();
        if self.step == Step::Propose && round == self.round && self.is_proposer() && silent {
            out.push(Output::Propose { round, value, justification: None });
        }
    }

    // L22, L28: the node is in the propose step and has a proposal for the current round.
    fn upon_proposal(&mut self, out: &mut Vec<Output<C>>) -> bool {
        if self.step != Step::Propose {
            return false;
        }
        let Some(round) = self.window.get(self.round) else { return false };
        let votes = round.proposed().find_map(|(proposal, validity)| match proposal.valid_round {
            None => Some(self.vote_on_new(proposal.value, validity)),
            Some(valid_round) if self.has_polka(valid_round, proposal.value) => {
                Some(self.vote_on_old(valid_round, proposal.value, validity))
            }
            Some(_) => None,
        });
        let Some(value) = votes else { return false };
        self.prevote(value, out);
        true
    }

    // L23: the prevote for a block that is proposed for the first time.
    fn vote_on_new(&self, value: C::Value, validity: Validity) -> Option<C::Value> {
        let free = self.locked.is_none_or(|lock| lock.value == Some(value));
        (validity == Validity::Valid && free).then_some(value) // L24, L26
    }

    // L29: the prevote for a block that had a polka in `valid_round`.
    fn vote_on_old(&self, valid_round: u32, value: C::Value, validity: Validity) -> Option<C::Value> {
        let free = self.locked.is_none_or(|lock| lock.round <= valid_round || lock.value == Some(value));
        (validity != Validity::Invalid && free).then_some(value) // L30, L32
    }

    // L28: 2f + 1 prevotes for `value` in an earlier round, either received directly or attached to a proposal.
    fn has_polka(&self, round: u32, value: C::Value) -> bool {
        let carried = self.window.get(self.round).is_some_and(|now| now.justified.contains(&(round, value)));
        let power =
            self.window.get(round).map_or(0, |then| then.tally(VoteKind::Prevote).power_of(Some(value)));
        round < self.round && (carried || self.authorities.is_quorum(power))
    }

    // L34: 2f + 1 prevotes for anything.
    fn upon_any_prevotes(&mut self, out: &mut Vec<Output<C>>) -> bool {
        let abstaining = self.abstaining_power(VoteKind::Prevote);
        let Some(round) = self.window.at(self.round, self.round) else { return false };
        let enough = self.authorities.is_quorum(round.tally(VoteKind::Prevote).power() + abstaining);
        if self.step != Step::Prevote || round.prevote_timer || !enough {
            return false;
        }
        round.prevote_timer = true;
        out.push(Output::Schedule { round: self.round, step: Step::Prevote }); // L35
        true
    }

    // L36: 2f + 1 prevotes for a valid block of this round.
    fn upon_polka(&mut self, out: &mut Vec<Output<C>>) -> bool {
        let Some(round) = self.window.get_mut(self.round) else { return false };
        if self.step < Step::Prevote || round.polka_seen {
            return false;
        }
        let Some(value) = round.chosen(VoteKind::Prevote, &self.authorities) else { return false };
        let votes = round
            .tally(VoteKind::Prevote)
            .votes()
            .filter(|vote| vote.content().value == Some(value))
            .cloned()
            .collect();
        round.polka_seen = true;
        if self.step == Step::Prevote {
            self.locked = Some(Lock { round: self.round, value: Some(value) }); // L38, L39
            self.precommit(Some(value), out); // L40, L41
        }
        self.valid = Some(ValidValue { round: self.round, value, polka: votes }); // L42, L43
        true
    }

    // L44: 2f + 1 prevotes for nil.
    fn upon_nil_polka(&mut self, out: &mut Vec<Output<C>>) -> bool {
        let Some(round) = self.window.get(self.round) else { return false };
        let polka = self.authorities.is_quorum(round.tally(VoteKind::Prevote).power_of(None));
        if self.step == Step::Prevote && polka {
            self.precommit(None, out); // L45, L46
            return true;
        }
        false
    }

    // L47: 2f + 1 precommits for anything.
    fn upon_any_precommits(&mut self, out: &mut Vec<Output<C>>) -> bool {
        let abstaining = self.abstaining_power(VoteKind::Precommit);
        let Some(round) = self.window.at(self.round, self.round) else { return false };
        let enough = self.authorities.is_quorum(round.tally(VoteKind::Precommit).power() + abstaining);
        if round.precommit_timer || !enough {
            return false;
        }
        round.precommit_timer = true;
        out.push(Output::Schedule { round: self.round, step: Step::Precommit }); // L48
        true
    }

    // L49: 2f + 1 precommits for a valid block of any round.
    fn upon_commit(&mut self, out: &mut Vec<Output<C>>) -> bool {
        let decided = self.window.iter().find_map(|(number, round)| {
            round.chosen(VoteKind::Precommit, &self.authorities).map(|value| (number, value))
        });
        decided.inspect(|&(round, value)| self.decide(round, value, out)).is_some()
    }

    // L51
    pub(super) fn decide(&mut self, round: u32, value: C::Value, out: &mut Vec<Output<C>>) {
        self.decided = Some((round, value));
        out.push(Output::Decide { round, value });
    }

    // L55: f + 1 authorities are in a later round, so at least one of them is honest.
    fn upon_higher_round(&mut self, out: &mut Vec<Output<C>>) -> bool {
        let mut voters = BTreeMap::<u32, BTreeSet<_>>::new();
        let near = self.window.iter().filter(|(number, _)| *number > self.round);
        let near = near.flat_map(|(_, round)| round.votes());
        for vote in near.chain(self.beyond.values().map(SignedVote::content)) {
            voters.entry(vote.round).or_default().insert(vote.voter);
        }
        let ahead = voters.into_iter().rev().find(|(_, voters)| {
            let power = self.power_of(voters);
            self.authorities.is_blocking(power)
        });
        ahead.inspect(|(round, _)| self.start_round(*round, out)).is_some() // L56
    }

    // L57, L61, L65
    pub(super) fn on_timeout(&mut self, round: u32, step: Step, out: &mut Vec<Output<C>>) {
        if round != self.round || self.step == Step::Waiting {
            return;
        }
        match step {
            Step::Propose if self.step == Step::Propose => self.prevote(None, out), // L59, L60
            Step::Prevote if self.step == Step::Prevote => self.precommit(None, out), // L63, L64
            Step::Precommit => {
                if let Some(next) = round.checked_add(1) {
                    self.start_round(next, out); // L67
                }
            }
            Step::Waiting | Step::Propose | Step::Prevote => {}
        }
    }

    fn prevote(&mut self, value: Option<C::Value>, out: &mut Vec<Output<C>>) {
        self.step = Step::Prevote;
        self.vote(VoteKind::Prevote, value, out);
    }

    fn precommit(&mut self, value: Option<C::Value>, out: &mut Vec<Output<C>>) {
        self.step = Step::Precommit;
        self.vote(VoteKind::Precommit, value, out);
    }

    pub(super) fn vote(&mut self, kind: VoteKind, value: Option<C::Value>, out: &mut Vec<Output<C>>) {
        if self.signer().is_some() {
            out.push(Output::Vote { round: self.round, kind, value });
        }
    }
}
