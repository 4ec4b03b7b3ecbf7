//! Computes the verdict on a network from a [`HealthSnapshot`].
//!
//! A network is healthy if rules 1 to 3 hold:
//! 1. All nodes answer, and all nodes and authorities hear each other, also by way of others (`absences.rs`).
//!    An authority that is too far away to be asked is judged by its votes (`distant.rs`).
//! 2. All nodes are on one branch, have the same block if they have the same height, and make blocks in the same way.
//! 3. Every authority votes, and the blocks and transactions that are due come (`progress.rs`).
//! 4. What follows from another problem is left out. For example, a node that is cut off is not also behind.
//! 5. These rules do not apply to guests (`snapshot.rs`). A guest's trouble only gets a note.
//!
//! A node's `Monitor` and the command line both call `verdict`, which only reads the snapshot. All checks compare
//! with `best`, the node that represents the network. Its *group* are the nodes that it hears and that hear it.
//! *Trusted* nodes are all but the guests, and *members* are the nodes of this computer. Problems are listed in the
//! order in which to fix them, so the order of the checks matters.

use super::{
    facts::Facts,
    problem::{Kind, Problem, Verdict},
    progress::{NOTE_AFTER_BLOCKS, NOTE_AFTER_MS},
    snapshot::{HealthSnapshot, power_of},
};
use std::collections::BTreeMap;
use taonet_api::ErrorName;
use taonet_chain::{AccountId, Hash};
use taonet_consensus::Production;

impl HealthSnapshot {
    /// Judges the network.
    pub fn verdict(&self) -> Verdict {
        let mut verdict = Verdict { notes: self.notes_about_dials(), ..Verdict::default() };
        verdict.notes.extend(self.note_about_versions());
        for node in &self.nodes {
            verdict.notes.extend(node.key_check.map(|check| check.describe(&self.name(&node.account))));
        }

        let Some(best) = self.best() else {
            return Verdict { problems: self.process_problems(), lacks_voters: true, ..verdict };
        };

        if self.has_lost_quorum() {
            // The nodes may be on any branch and at any height until the chain is resumed, so little else matters.
            let cut_links =
                self.connection_problems(best).into_iter().filter(|problem| problem.kind == Kind::Injected);
            let mut problems = self.process_problems();
            problems.extend(cut_links.chain([self.lost_quorum_problem()]));
            return Verdict { problems, lacks_voters: true, ..verdict };
        }

        verdict.notes.extend(self.jail_notes());
        for account in self.silent.iter().filter(|account| !self.is_trusted(account)) {
            verdict.notes.push(format!("the peer {} is not responding", self.name(account)));
        }
        for guest in self.nodes.iter().filter(|node| !self.is_trusted(&node.account)) {
            verdict.notes.extend(self.note_about_guest(guest, best));
            verdict.notes.extend(self.note_about_bridge(guest));
        }

        // Who is reachable? After a missed revert, a missing quorum is only a consequence.
        let missed_revert = self.unfinished_recovery_problem().or_else(|| self.missed_revert());
        let no_quorum = if missed_revert.is_none() { self.no_quorum(best) } else { None };
        let group = self.group_of(best);
        let mut is_halted = missed_revert.is_some();
        if self.has_no_authority_in_reach(best) {
            verdict.notes.push(
                "this node is not connected to any authority, so the authorities' state is unknown".into(),
            );
        } else {
            is_halted |= no_quorum.is_some();
            verdict.problems = match no_quorum {
                Some(problem) => vec![problem],
                None => self.absences(best),
            };
            self.judge_voters(best, &group, &mut verdict);
        }

        // Do the nodes agree? They may differ while a command is changing them.
        if let Some(disagreement) = missed_revert.or_else(|| self.differing_modes(best)) {
            if self.recorded.is_changing {
                verdict
                    .notes
                    .push("a command is still updating the nodes, so they may briefly disagree".into());
            } else {
                verdict.problems.push(disagreement);
            }
        }
        let forks = self.forks(best);
        let has_forks = !forks.is_empty();
        verdict.problems.extend(forks);

        // Do they make progress? A halted or forked network would only show consequences here.
        if !is_halted && !has_forks {
            let connected = Vec::from_iter(self.trusted().filter(|node| group.contains(&node.account)));
            self.judge_progress(best, &connected, &mut verdict);
        }
        verdict
    }

    /// Checks whether the nodes in `group` that may vote are a quorum. One whose facts are unknown is assumed to vote.
    fn judge_voters(&self, best: &Facts, group: &[AccountId], verdict: &mut Verdict) {
        let mut voters = group.to_vec();
        voters.retain(|account| self.facts(account).is_none_or(|node| node.may_vote));
        verdict.lacks_voters = !best.authorities.is_quorum(power_of(best, &voters));

        voters.retain(|account| self.facts(account).is_none() && best.authorities.power(account) > 0);
        let unasked = match voters.len() {
            0 => return,
            _ if voters
                .iter()
                .any(|account| self.nodes.first().is_some_and(|own| own.connected.contains(account))) =>
            {
                format!("{} could not be queried", self.names_of(&voters))
            }
            1 => "1 more authority is not a direct peer".to_owned(),
            count => format!("{count} more authorities are not direct peers"),
        };
        verdict.notes.push(format!("{unasked}; health was inferred from connections, votes and blocks"));
    }

    /// A note if a guest is connected to both ends of a link that was cut or muted. Injected faults do not cover it.
    fn note_about_bridge(&self, guest: &Facts) -> Option<String> {
        let ends = Vec::from_iter(guest.connected.iter().filter(|peer| self.is_trusted(peer)));
        let mut pairs = ends.iter().flat_map(|from| ends.iter().map(move |to| (*from, *to)));
        let (from, to) = pairs.find(|(from, to)| self.is_closed(from, to))?;

        let [name, from, to] = [&guest.account, from, to].map(|account| self.name(account));
        Some(format!(
            "the peer {name} relays messages from {from} to {to}, bypassing the link fault; stop that \
             peer to keep the two nodes partitioned"
        ))
    }

    /// A note if a guest does not follow the chain of `best`. A guest never makes the network unhealthy.
    fn note_about_guest(&self, guest: &Facts, best: &Facts) -> Option<String> {
        let name = self.name(&guest.account);
        let height = guest.height;
        let top = best.height;

        if !guest.shares_chain(best) {
            Some(format!("the peer {name} is on another branch"))
        } else if height > top && guest.still_ms > NOTE_AFTER_MS {
            // The network does not fetch blocks from a guest, so the guest would wait until it is overtaken.
            Some(format!(
                "the peer {name} has a different history, at block {height}, while this network is at block {top}. \
                 That happens when an older copy of a network is restored. The peer may have the only copy of those \
                 blocks. To make it follow this network instead, {}",
                self.sync_again(&guest.account)
            ))
        } else if height == top && guest.hash != best.hash {
            Some(format!("the peer {name} is on a fork, at block {height}"))
        } else if top.saturating_sub(height) > NOTE_AFTER_BLOCKS {
            Some(format!("the peer {name} is at block {height} of {top}"))
        } else if let Some(last) = self.hearsay.set_aside.get(&guest.account) {
            Some(format!(
                "the peer {name} had a different history up to block {last}, and now follows this network. \
                 Its old blocks are in db.outdated in its folder. That happens when an older copy of a \
                 network is restored"
            ))
        } else {
            self.block_ahead(guest).map(|problem| problem.sentence)
        }
    }

    /// Whether a follower has long had a block that no authority has, although they are connected to it.
    fn stays_ahead(&self, node: &Facts) -> bool {
        let goes_on_without_it = |authority: &Facts| {
            // In manual mode, an authority may still be fetching the block from the node that has mined it.
            let may_be_fetching = matches!(authority.production, Production::Manual { .. })
                && authority.still_ms <= authority.patience_ms;

            authority.may_vote
                && authority.height < node.height
                && !may_be_fetching
                && self.group_of(authority).contains(&node.account)
        };

        node.still_ms > node.patience_ms
            && node.authorities.iter().all(|seat| self.facts(&seat.id).is_some_and(goes_on_without_it))
    }

    /// Whether no authority has answered, but some may be behind peers that could not be asked. Then only new blocks
    /// show that the authorities work.
    fn has_no_authority_in_reach(&self, best: &Facts) -> bool {
        let heard = self.heard_by(best);
        best.production == Production::Interval
            && !self.is_local()
            && heard.iter().all(|account| self.facts(account).is_none_or(|node| !node.has_seat()))
            && heard.iter().any(|account| self.facts(account).is_none())
    }

    /// The problem that some nodes are still on an older branch.
    pub fn missed_revert(&self) -> Option<Problem> {
        let best = self.best()?;
        let others = self.trusted().filter(|node| node.genesis == best.genesis && node.branch < best.branch);
        let others = Vec::from_iter(others.map(|node| node.account));
        if others.is_empty() {
            return None;
        }

        // A new node begins on branch 0, and has no database to move aside.
        let is_new = |account| self.facts(account).is_some_and(|node| !node.has_blocks());
        if !self.is_local() && best.has_blocks() && others.iter().all(is_new) {
            let sentence = format!("waiting for {} to join branch {}", self.names_of(&others), best.branch);
            let remedy =
                "wait about ten seconds; a node without blocks then switches to its peers' branch".to_owned();
            return Some(Problem::passing(ErrorName::Disagreement, sentence, remedy));
        }

        let sentence = format!("{} missed a revert", self.names_of(&others));

        // Repeating the revert loses nothing while no block has followed the checkpoint.
        if let Some(name) = &self.recorded.checkpoint
            && others.iter().all(|account| self.is_member(account))
        {
            let remedy = format!("run {}", self.command(&format!("dev revert {name}")));
            return Some(Problem::passing(ErrorName::Disagreement, sentence, remedy));
        }

        // A follower can revert on its own. That is no reason for a quorum to give up its chain.
        let reverted =
            Vec::from_iter(self.trusted().filter(|node| node.shares_chain(best)).map(|node| node.account));
        if !self.is_local()
            && power_of(best, &reverted) == 0
            && best.authorities.is_quorum(power_of(best, &others))
        {
            let sentence =
                format!("the chain was reverted on {} but not on the authorities", self.names_of(&reverted));
            return Some(self.fixed_by_sync(ErrorName::Disagreement, Kind::Passing, sentence, &reverted));
        }

        // Nor is a recovery that became needless halfway, because an absent authority has returned.
        let has_gone_on = |account: &AccountId| {
            self.facts(account).is_some_and(|node| node.may_vote && node.height > best.height)
        };
        let gone_on = Vec::from_iter(others.iter().copied().filter(has_gone_on));
        if !self.is_local() && best.authorities.is_quorum(power_of(best, &gone_on)) {
            let names = self.names_of(&reverted);
            let sentence =
                format!("{names} moved to branch {}, but a quorum is still on the old branch", best.branch);

            // With a `last-signed` from the later branch, every start would count as the loss of a database.
            let remedy = format!(
                "stop {names}, move the db folder and the last-signed file aside, and start each node again"
            );
            return Some(Problem::passing(ErrorName::Disagreement, sentence, remedy));
        }

        let problem = self.fixed_by_sync(ErrorName::Disagreement, Kind::Passing, sentence, &others);
        Some(self.leave_choice_open(problem, &reverted, best))
    }

    /// Turns a fix that keeps only the chain of the nodes `kept` into a choice, unless they are a quorum. From afar,
    /// only a part of a network may be in sight, and the databases may belong to other people.
    fn leave_choice_open(&self, problem: Problem, kept: &[AccountId], best: &Facts) -> Problem {
        if self.is_local() || best.authorities.is_quorum(power_of(best, kept)) {
            return problem;
        }

        let names = self.names_of(kept);
        let remedy = format!(
            "the chain on {names} may not have a quorum, so first agree with the other operators on which chain to \
             keep; to keep that chain, {}; only if you choose a different chain, apply those steps to {names} instead",
            problem.remedy
        );
        Problem { remedy, ..problem }
    }

    /// A problem whose fix is that the nodes of `accounts` fetch the chain again.
    fn fixed_by_sync(
        &self,
        name: ErrorName,
        kind: Kind,
        sentence: String,
        accounts: &[AccountId],
    ) -> Problem {
        let remedy = Vec::from_iter(accounts.iter().map(|account| self.sync_again(account))).join("; ");
        let needs_restart = accounts.iter().any(|account| self.is_member(account));
        Problem { name, sentence, remedy, kind, needs_restart }
    }

    /// A problem for each height at which nodes have different blocks, and for each follower that stays ahead.
    fn forks(&self, best: &Facts) -> Vec<Problem> {
        let mut heads = BTreeMap::<u64, BTreeMap<Hash, Vec<AccountId>>>::new();
        for node in self.trusted().filter(|node| node.shares_chain(best)) {
            heads.entry(node.height).or_default().entry(node.hash).or_default().push(node.account);
        }

        let mut problems = Vec::new();
        for (height, sides) in heads {
            if sides.len() > 1 {
                problems.push(self.fork_at(height, sides, best));
            }
        }

        for node in self.trusted().filter(|node| self.stays_ahead(node)) {
            let name = self.name(&node.account);
            let height = node.height;
            let sentence =
                format!("{name} is at block {height}, on a fork that the authorities are not following");
            problems.push(self.fixed_by_sync(ErrorName::Fork, Kind::Passing, sentence, &[node.account]));
        }
        problems
    }

    /// The problem that nodes have different blocks at `height`. `sides` lists the nodes that have each block.
    fn fork_at(&self, height: u64, sides: BTreeMap<Hash, Vec<AccountId>>, best: &Facts) -> Problem {
        let mut sides = Vec::from_iter(sides);
        sides.sort_by_key(|(_, side)| power_of(best, side));

        let each =
            sides.iter().rev().map(|(hash, side)| format!("{} at {}", hash.short(), self.names_of(side)));
        let sentence = format!(
            "block {height} differs between nodes: its hash is {}",
            Vec::from_iter(each).join(", and ")
        );

        // The side with the most power keeps its block. All others must sync again.
        let (_, kept) = sides.pop().unwrap_or_default();
        let others = Vec::from_iter(sides.into_iter().flat_map(|(_, side)| side));
        let problem = self.fixed_by_sync(ErrorName::Fork, Kind::Lasting, sentence, &others);
        self.leave_choice_open(problem, &kept, best)
    }

    /// The problem that authorities or members use different modes of block production.
    fn differing_modes(&self, best: &Facts) -> Option<Problem> {
        let mut modes = BTreeMap::<&str, Vec<AccountId>>::new();
        for node in self.nodes.iter().filter(|node| node.shares_chain(best)) {
            if best.authorities.power(&node.account) > 0 || self.member(&node.account).is_some() {
                modes.entry(node.mode()).or_default().push(node.account);
            }
        }
        if modes.len() <= 1 {
            return None;
        }

        // The fix switches all nodes to the mode that has the most power.
        let (usual, _) = modes.iter().max_by_key(|(_, nodes)| power_of(best, nodes))?;
        let each =
            Vec::from_iter(modes.iter().map(|(mode, nodes)| format!("{mode} at {}", self.names_of(nodes))));
        let remedy = if self.is_local() {
            self.command(&format!("dev blocks {usual}"))
        } else {
            format!("run taonet dev blocks {usual} on the computer that runs the network")
        };
        let sentence = format!("the nodes use different block production modes: {}", each.join(", "));
        Some(Problem::passing(ErrorName::ModesDiffer, sentence, remedy))
    }
}
