//! The verdict on a network.
//!
//! Rules:
//! 1. All nodes answer, and all nodes and authorities hear each other, also by way of others (`absences.rs`).
//! 2. All nodes are on one branch, have the same block if they have the same height, and make blocks in the same way.
//! 3. Every authority votes, and the blocks and transactions that are due come (`progress.rs`).
//! 4. What follows from another problem is left out. For example, a node that is cut off is not also behind.
//! 5. These rules do not apply to guests (`snapshot.rs`). What is wrong with one is a note.

use super::{
    facts::Facts,
    problem::{Kind, Problem, Verdict},
    progress::{NOTED_BLOCKS, NOTED_MS},
    snapshot::{HealthSnapshot, power_of},
};
use std::collections::BTreeMap;
use taonet_chain::{AccountId, Hash};
use taonet_consensus::Production;

impl HealthSnapshot {
    /// Judges the network.
    pub fn verdict(&self) -> Verdict {
        let mut verdict = Verdict::default();
        let Some(best) = self.best() else {
            return Verdict { problems: self.not_answering(), lacks_voters: true, ..verdict };
        };
        if self.has_lost_quorum() {
            // The nodes may be on any branch and at any height until the chain is resumed, so little else matters.
            let cut_links =
                self.apart_from(best).into_iter().filter(|problem| problem.kind == Kind::Injected);
            let mut problems = self.not_answering();
            problems.extend(cut_links.chain([self.lost_quorum_problem()]));
            return Verdict { problems, lacks_voters: true, ..verdict };
        }

        let silent = self.silent.iter().filter(|account| !self.is_trusted(account));
        verdict
            .notes
            .extend(silent.map(|account| format!("the peer {} does not answer", self.name(account))));
        let guests = self.nodes.iter().filter(|node| !self.is_trusted(&node.account));
        verdict.notes.extend(guests.filter_map(|guest| self.about_guest(guest, best)));
        let missed_revert = self.missed_revert();
        let no_quorum = self.no_quorum(best).filter(|_| missed_revert.is_none());
        let is_halted = missed_revert.is_some() || (no_quorum.is_some() && !self.is_far_away(best));
        let group = self.group_of(best);
        if self.is_far_away(best) {
            verdict.notes.push("no authority is a peer of this node, so their state is unknown".into());
        } else {
            verdict.problems = no_quorum.map_or_else(|| self.absences(best), |problem| vec![problem]);
            let mut voters = group.clone();
            voters.retain(|account| self.facts(account).is_none_or(|node| node.may_vote));
            verdict.lacks_voters = !best.authorities.is_quorum(power_of(best, &voters));
            voters.retain(|account| self.facts(account).is_none() && best.authorities.power(account) > 0);
            let unknown = |account| {
                format!("{} is connected but could not be asked, so its state is unknown", self.name(account))
            };
            verdict.notes.extend(voters.iter().map(unknown));
        }
        let forks = self.forks(best);
        let goes_on = !is_halted && forks.is_empty();
        if self.recorded.is_changing && (missed_revert.is_some() || self.other_modes(best).is_some()) {
            verdict.notes.push("a command is changing the nodes one by one".into());
        } else {
            verdict.problems.extend(missed_revert.or_else(|| self.other_modes(best)));
        }
        verdict.problems.extend(forks);
        if goes_on {
            let together = Vec::from_iter(self.trusted().filter(|node| group.contains(&node.account)));
            self.judge_progress(best, &together, &mut verdict);
        }
        verdict
    }

    /// Rule 5.
    fn about_guest(&self, guest: &Facts, best: &Facts) -> Option<String> {
        let name = self.name(&guest.account);
        let height = guest.height;
        let top = best.height;
        if !guest.shares_chain(best) {
            Some(format!("the peer {name} is on another branch"))
        } else if height > top && guest.still_ms > NOTED_MS {
            // The network does not fetch blocks from a guest, so the guest would wait until it is overtaken.
            Some(format!(
                "the peer {name} is on another history, at block {height}, and this network is at block {top}. That \
                 happens when an older copy of a network is restored. It may have the only copy of those blocks. To \
                 let it follow this network instead, {}",
                self.sync_again(&guest.account)
            ))
        } else if height == top && guest.hash != best.hash {
            Some(format!("the peer {name} is on a fork, at block {height}"))
        } else if top.saturating_sub(height) > NOTED_BLOCKS {
            Some(format!("the peer {name} has block {height} of {top}"))
        } else {
            self.block_ahead(guest).map(|problem| problem.sentence)
        }
    }

    /// Whether a follower has long had a block that no authority has, although they hear it. Authorities that are held
    /// may still be fetching it from the node that has mined it.
    fn stays_ahead(&self, node: &Facts) -> bool {
        let is_elsewhere = |one: &Facts| {
            let is_fetching =
                matches!(one.production, Production::Manual { .. }) && one.still_ms <= one.patience_ms;
            one.may_vote
                && one.height < node.height
                && !is_fetching
                && self.group_of(one).contains(&node.account)
        };
        node.still_ms > node.patience_ms
            && node.authorities.iter().all(|seat| self.facts(&seat.id).is_some_and(is_elsewhere))
    }

    /// Whether the authorities may lie beyond the nodes that were asked. Then only their blocks show that they work.
    fn is_far_away(&self, best: &Facts) -> bool {
        let heard = self.heard_by(best);
        best.production == Production::Interval
            && !self.is_local()
            && heard.iter().all(|account| self.facts(account).is_none_or(|node| !node.has_seat()))
            && heard.iter().any(|account| self.facts(account).is_none())
    }

    /// The problem if nodes are on different branches.
    pub fn missed_revert(&self) -> Option<Problem> {
        let best = self.best()?;
        let others = self.trusted().filter(|node| node.genesis == best.genesis && node.branch < best.branch);
        let others = Vec::from_iter(others.map(|node| node.account));
        // A revert loses nothing while no block has followed the checkpoint.
        let remedy = match &self.recorded.checkpoint {
            Some(name) if others.iter().all(|account| self.member(account).is_some()) => {
                format!("run {}", self.command(&format!("dev revert {name}")))
            }
            _ => self.sync_all_again(&others),
        };
        let sentence = format!("{} missed a revert", self.names_of(&others));
        (!others.is_empty()).then(|| Problem::passing("Disagreement", sentence, remedy))
    }

    fn sync_all_again(&self, accounts: &[AccountId]) -> String {
        Vec::from_iter(accounts.iter().map(|account| self.sync_again(account))).join("; ")
    }

    /// A problem for each height at which nodes have different blocks, and for each follower that stays ahead. The
    /// block with the most power stays.
    fn forks(&self, best: &Facts) -> Vec<Problem> {
        let mut heights = BTreeMap::<u64, BTreeMap<Hash, Vec<AccountId>>>::new();
        for node in self.trusted().filter(|node| node.shares_chain(best)) {
            heights.entry(node.height).or_default().entry(node.hash).or_default().push(node.account);
        }
        let fork = |(height, sides): (u64, BTreeMap<Hash, Vec<AccountId>>)| {
            let mut sides = Vec::from_iter(sides);
            sides.sort_by_key(|(_, side)| power_of(best, side));
            let each =
                sides.iter().rev().map(|(hash, side)| format!("{} at {}", hash.short(), self.names_of(side)));
            let sentence = format!("block {height} differs: it is {}", Vec::from_iter(each).join(", and "));
            sides.pop();
            let others = Vec::from_iter(sides.into_iter().flat_map(|(_, side)| side));
            (!others.is_empty()).then(|| Problem::lasting("Fork", sentence, self.sync_all_again(&others)))
        };
        let ahead = self.trusted().filter(|node| self.stays_ahead(node)).map(|node| {
            let name = self.name(&node.account);
            let height = node.height;
            let sentence = format!("{name} has block {height}, and the authorities go on without it");
            Problem::passing("Fork", sentence, self.sync_again(&node.account))
        });
        heights.into_iter().filter_map(fork).chain(ahead).collect()
    }

    /// The problem if authorities or members make blocks in different ways. The mode with the most power stays.
    fn other_modes(&self, best: &Facts) -> Option<Problem> {
        let mut modes = BTreeMap::<&str, Vec<AccountId>>::new();
        for node in self.nodes.iter().filter(|node| node.shares_chain(best)) {
            if best.authorities.power(&node.account) > 0 || self.member(&node.account).is_some() {
                modes.entry(node.mode()).or_default().push(node.account);
            }
        }
        let (usual, _) =
            modes.iter().max_by_key(|(_, nodes)| power_of(best, nodes)).filter(|_| modes.len() > 1)?;
        let each =
            Vec::from_iter(modes.iter().map(|(mode, nodes)| format!("{mode} at {}", self.names_of(nodes))));
        let remedy = if self.is_local() {
            self.command(&format!("dev blocks {usual}"))
        } else {
            format!("run taonet dev blocks {usual} on the computer of the network")
        };
        let sentence = format!("blocks are not made the same way on all nodes: {}", each.join(", "));
        Some(Problem::passing("ModesDiffer", sentence, remedy))
    }
}
