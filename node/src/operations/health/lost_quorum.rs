//! Describes a network whose quorum has lost its databases: who has how many blocks, who has not answered, and what the
//! operator can do. The nodes themselves only fetch the longest chain, and wait.
//!
//! If `has_lost_quorum` holds, `verdict.rs` reports `lost_quorum_problem` and skips most other checks. The methods
//! use these of `snapshot.rs`: `best` is the node that represents the network, `facts` is `None` for a node that has
//! not answered, and a *member* is a node of this computer. An authority without its database does not know what it
//! has signed, so its facts have `may_vote` unset.

use super::{
    facts::Facts,
    problem::Problem,
    snapshot::{CHECK_ADDRESSES, HealthSnapshot, Member, Process, power_of},
};
use std::collections::{BTreeMap, BTreeSet};
use taonet_api::ErrorName;
use taonet_chain::AccountId;

/// Which node has the longest copy of the chain, and which nodes could have a longer one.
pub struct Copies<'a> {
    /// The node with the most of the chain; `None` if no node has a block.
    pub longest: Option<&'a Facts>,
    /// The known nodes that have not answered, and may have more.
    pub missing: Vec<String>,
}

impl HealthSnapshot {
    /// Whether authorities that make up a quorum have lost their record of what they signed, and so may not vote.
    pub fn has_lost_quorum(&self) -> bool {
        let Some(best) = self.best() else { return false };
        let is_lost = |account: &AccountId| match self.facts(account) {
            Some(node) => !node.may_vote,
            None => self.member(account).is_some_and(Member::lacks_database),
        };

        let lost: Vec<AccountId> = best.authorities.iter().map(|seat| seat.id).filter(is_lost).collect();
        if best.authorities.is_quorum(power_of(best, &lost)) {
            return true;
        }

        // A node without blocks knows only the first authorities, which may have been replaced long ago.
        let members = &self.recorded.members;
        !best.has_blocks() && self.is_local() && members.iter().all(|member| is_lost(&member.account))
    }

    /// Whether an authority is recovering, and too few others vote to make blocks without it.
    pub fn waits_for_recovery(&self) -> bool {
        let Some(best) = self.best() else { return false };
        let is_recovering = |node: &Facts| !node.may_vote && best.authorities.power(&node.account) > 0;

        let mut voters = self.group_of(best);
        voters.retain(|account| self.facts(account).is_none_or(|node| node.may_vote));
        let lacks_voters = !best.authorities.is_quorum(power_of(best, &voters));

        self.has_lost_quorum() || lacks_voters && self.nodes.iter().any(is_recovering)
    }

    /// An authority that has moved to a new branch, if the authorities are now split so that no branch has a quorum.
    /// That is the state while their operators run `net recover` one after another.
    pub fn unfinished_recovery(&self) -> Option<&Facts> {
        let best = self.best()?;
        let authorities = self.of_this_network().filter(|node| best.authorities.power(&node.account) > 0);
        let (moved, behind): (Vec<&Facts>, Vec<&Facts>) =
            authorities.partition(|node| node.shares_chain(best));

        let has_quorum = |nodes: &[&Facts]| {
            let voters = Vec::from_iter(nodes.iter().filter(|node| node.may_vote).map(|node| node.account));
            best.authorities.is_quorum(power_of(best, &voters))
        };

        // A node without a database starts on branch 0, however long ago the others have left it.
        let is_split = behind.iter().any(|node| node.has_blocks() || !best.has_blocks());
        if !is_split || has_quorum(&moved) || has_quorum(&behind) {
            return None;
        }

        moved.into_iter().filter(|node| node.may_vote).max_by_key(|node| node.height)
    }

    /// The authorities after the last block of `copy` that neither vote on `branch`, nor have just been `told` to. The
    /// list is empty if the others are a quorum.
    pub fn yet_to_move(&self, copy: &Facts, branch: u32, told: &[AccountId]) -> Vec<String> {
        let has_moved = |account: &AccountId| {
            told.contains(account)
                || self.facts(account).is_some_and(|node| node.branch == branch && node.may_vote)
        };
        let (moved, others): (Vec<_>, Vec<_>) =
            copy.authorities.iter().map(|seat| seat.id).partition(has_moved);
        if copy.authorities.is_quorum(power_of(copy, &moved)) {
            return Vec::new();
        }

        let mut names = Vec::from_iter(others.iter().map(|account| self.name(account)));
        names.sort_by_key(|name| (name.len(), name.clone()));
        names
    }

    /// The problem of an unfinished recovery on other computers, if an authority has the right block to join it.
    pub(super) fn unfinished_recovery_problem(&self) -> Option<Problem> {
        let first = self.unfinished_recovery()?;
        let can_join =
            |node: &Facts| node.has_seat() && node.branch < first.branch && node.hash == first.hash;
        if self.is_local() || !self.trusted().any(can_join) {
            return None;
        }

        let Facts { branch, height, .. } = first;
        let names = self.yet_to_move(first, *branch, &[]).join(" ");
        let sentence = format!(
            "too few authorities have moved to recovery branch {branch} to resume the chain after block {height}"
        );
        let remedy =
            format!("run taonet net recover on the computers of {names} until a quorum has recovered");
        Some(Problem::passing(ErrorName::Disagreement, sentence, remedy))
    }

    /// Compares the chains of all nodes, guests included.
    pub fn copies(&self) -> Copies<'_> {
        let with_blocks = self.of_this_network().filter(|node| node.has_blocks());
        let longest = with_blocks.max_by_key(|node| (node.branch, node.height));

        let seats = longest.into_iter().flat_map(|node| node.authorities.iter()).map(|seat| seat.id);
        let members = self.recorded.members.iter().map(|member| member.account);
        let guests = self.recorded.guests.iter().map(|(account, _)| *account);
        let peers = self.trusted().flat_map(|node| &node.connected).chain(&self.silent).copied();
        let known: BTreeSet<AccountId> =
            seats.filter(|seat| !self.is_vacant(seat)).chain(members).chain(guests).chain(peers).collect();

        let silent = known.iter().filter(|account| self.facts(account).is_none());
        let mut missing: Vec<String> = silent.map(|account| self.name(account)).collect();

        // A node cannot name the peer at an address that it has never reached. That may be one of those above.
        if missing.is_empty() {
            let incomplete = self.trusted().filter(|node| node.misses_configured_peer).take(1);
            missing.extend(
                incomplete.map(|node| format!("a peer in the node.toml of {}", self.name(&node.account))),
            );
        }
        Copies { longest, missing }
    }

    /// The nodes that have the same genesis as the first one.
    fn of_this_network(&self) -> impl Iterator<Item = &Facts> {
        let genesis = self.nodes.first().map(|node| node.genesis);

        self.nodes.iter().filter(move |node| Some(node.genesis) == genesis)
    }

    /// Says who has how many blocks and who has not answered, such as `n0 n1 at block 29, n2 at block 15`.
    pub fn describe_copies(&self) -> String {
        // A position is a branch and a height, or `None` for a node without blocks.
        let mut names_by_position = BTreeMap::<Option<(u32, u64)>, Vec<String>>::new();
        for node in self.of_this_network() {
            let position = node.has_blocks().then_some((node.branch, node.height));
            names_by_position.entry(position).or_default().push(self.name(&node.account));
        }
        let branches: BTreeSet<u32> = names_by_position.keys().flatten().map(|(branch, _)| *branch).collect();

        let mut parts = Vec::new();
        for (position, mut names) in names_by_position.into_iter().rev() {
            // Shorter names come first, so that `n2` is before `n10`.
            names.sort_by_key(|name| (name.len(), name.clone()));
            let names = names.join(" ");
            parts.push(match position {
                Some((branch, height)) if branches.len() > 1 => {
                    format!("{names} at block {height} of branch {branch}")
                }
                Some((_, height)) => format!("{names} at block {height}"),
                None => format!("{names} without blocks"),
            });
        }

        let missing = self.copies().missing;
        if !missing.is_empty() {
            parts.push(format!("no answer from {}", missing.join(" ")));
        }
        if let Some((peer, height)) = self.longer_claim() {
            parts.push(format!("{} claims to have block {height}", self.name(peer)));
        }
        parts.join(", ")
    }

    /// The highest block that a peer has claimed, if no node that has answered has it.
    fn longer_claim(&self) -> Option<(&AccountId, &u64)> {
        let longest = self.copies().longest.map_or(0, |node| node.height);
        let claims = self.hearsay.claimed_heights.iter().filter(|(_, height)| **height > longest);
        claims.max_by_key(|(_, height)| **height)
    }

    /// The problem of a network that [has lost its quorum](HealthSnapshot::has_lost_quorum).
    pub fn lost_quorum_problem(&self) -> Problem {
        let Copies { longest, missing } = self.copies();
        let copies = self.describe_copies();
        let is_complete = missing.is_empty();

        let (name, sentence, mut remedy) = match longest {
            Some(longest) => (
                ErrorName::QuorumLost,
                format!("too many authorities have lost their databases, so the chain has stalled: {copies}"),
                format!("resume the chain after block {}: {}", longest.height, self.recover(!is_complete)),
            ),
            None => (
                ErrorName::ChainIsGone,
                format!(
                    "the authorities have lost their databases and no reachable node has any blocks: {copies}"
                ),
                format!("restore a database from a backup, or start a new chain: {}", self.recover(true)),
            ),
        };

        if let (None, Some(name)) = (longest, &self.recorded.last_checkpoint) {
            let flag = &self.recorded.flag;
            remedy = format!("revert to checkpoint {name} with taonet dev revert {name}{flag}, or {remedy}");
        }

        if let Some((peer, _)) = self.longer_claim() {
            let peer = self.name(peer);
            remedy = format!(
                "wait while the nodes fetch blocks from {peer}; if none arrive, check that peer's connection, or stop \
                 it"
            );
        } else if !is_complete {
            // Without backticks, no script takes the last resort for a command that it should run.
            remedy = format!(
                "bring back the nodes that are not responding, because they may have more blocks: start each node \
                 that is not running. If a node is running, {CHECK_ADDRESSES}; only if that fails, {}",
                remedy.replace('`', "")
            );
        }
        Problem::lasting(name, sentence, remedy)
    }

    /// The command that resumes the chain.
    pub(super) fn recover(&self, gives_up_blocks: bool) -> String {
        let words = if gives_up_blocks { "net recover --yes" } else { "net recover" };

        if self.is_local() {
            self.command(words)
        } else {
            format!("run taonet {words} on each authority's computer")
        }
    }
}

impl Member {
    fn lacks_database(&self) -> bool {
        // `aside` is the name to which a database could be moved, so it is `None` if there is no database.
        matches!(self.process, Process::Ended | Process::NeedsSync) && self.aside.is_none()
    }
}
