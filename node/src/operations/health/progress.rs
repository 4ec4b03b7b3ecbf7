//! Checks that connected nodes make progress: authorities vote, blocks come, and transactions are included.
//!
//! A cause that a node reports is a problem at once. Without one, a slow network looks the same as a stopped one, so
//! something must be overdue by [`Facts::patience_ms`].
//!
//! `verdict.rs` calls `judge_progress` last, and only if the network has neither halted nor forked. The checks add to
//! the `Verdict`: a *problem* makes the network unhealthy, a *note* does not, and `awaited` lists the nodes whose
//! next block only a later check can confirm. `judge_due` reports a late block only if no problem has been found so
//! far, so its place in the order matters. `command`, `restart`, `heal` and `sync_again` only build the text of a
//! hint.

use super::{
    facts::Facts,
    problem::{Problem, Verdict},
    snapshot::HealthSnapshot,
};
use taonet_api::ErrorName;
use taonet_consensus::Production;
use taonet_support::text::duration;

/// A block must be this late to get a note.
pub(super) const NOTE_AFTER_MS: u64 = 2_000;
/// A node must be more than this many blocks behind to get a note.
pub(super) const NOTE_AFTER_BLOCKS: u64 = 2;

/// A transaction reaches every connected node in far less time than this.
const SPREAD_MS: u64 = 10_000;
/// A transaction that an authority holds is proposed within this many blocks, if it has spread.
const PASSED_BLOCKS: u64 = 16;

impl HealthSnapshot {
    /// Judges the nodes in `group`, which hear a quorum. `best` is one of them, and has the highest block.
    pub(super) fn judge_progress(&self, best: &Facts, group: &[&Facts], verdict: &mut Verdict) {
        // One block from the future is reported once, however many nodes have it.
        verdict.problems.extend(group.iter().find_map(|node| self.block_ahead(node)));
        verdict.problems.extend(group.iter().filter_map(|node| self.cannot_vote(node, best)));

        for node in group.iter().filter(|node| node.height < best.height) {
            self.judge_behind(node, best, verdict);
        }

        // A follower's mode says nothing about whether a block is due, unless no authority can be asked.
        let sees_authority = group.iter().any(|node| node.has_seat());
        let up_to_date = group.iter().filter(|node| node.height == best.height);
        let due = up_to_date.filter(|node| node.due_ms.is_some() && (node.has_seat() || !sees_authority));
        if let Some(node) = due.max_by_key(|node| node.due_ms) {
            self.judge_due(node, verdict);
        }

        verdict.problems.extend(group.iter().filter_map(|node| self.stuck_transaction(node, group)));
    }

    /// The problem that the timestamp of the last block is too far ahead of a node's clock.
    pub(super) fn block_ahead(&self, node: &Facts) -> Option<Problem> {
        let ahead = node.block_ms.checked_sub(node.clock_ms).filter(|ahead| *ahead > node.drift_ms)?;

        let name = self.name(&node.account);
        let time = duration(ahead);
        let sentence = format!("the last block is {time} ahead of the clock of {name}");

        // The suggested timeout covers the time until the clock has caught up, with a margin.
        let seconds = ahead.saturating_add(node.patience_ms.saturating_mul(4)) / 1_000;
        let wait = self.command(&format!("wait block {} --timeout {seconds}", node.height.saturating_add(1)));
        let wait = if self.is_local() { format!("; to wait for it, run {wait}") } else { String::new() };
        let remedy = format!(
            "if that computer's clock is wrong, fix it. Otherwise, block production resumes in {time}{wait}"
        );
        Some(Problem::lasting(ErrorName::BlockAhead, sentence, remedy))
    }

    /// The problem that an authority may not vote, because it has lost its record of what it signed.
    fn cannot_vote(&self, node: &Facts, best: &Facts) -> Option<Problem> {
        if node.may_vote || best.authorities.power(&node.account) == 0 {
            return None;
        }
        let name = self.name(&node.account);
        let mut sentence =
            format!("authority {name} cannot vote yet because it has no record of what it has signed");

        // Its questions are not forwarded, so it needs a direct link to every other authority.
        let has_closed_link =
            best.authorities.iter().any(|seat| self.is_closed_either_way(&node.account, &seat.id));
        let mut first_step = if has_closed_link { self.heal() } else { self.restart(&node.account) };
        let needs_restart = !has_closed_link && self.is_member(&node.account);

        let missing_links = self.missing_links(node, best);
        if !missing_links.is_empty() && !has_closed_link {
            let names = self.names_of(&missing_links);
            sentence += &format!(", and has no direct link to {names}");
            first_step = format!("make sure that the peers in its node.toml include {names}; {first_step}");
        }

        let mut remedy = format!(
            "it resumes voting once every other authority has responded and it has checked that no other node is \
             using its key (this takes up to ten blocks, and is skipped for development keys); if it still cannot \
             vote, {first_step}"
        );
        if self.waits_for_recovery() {
            remedy += &format!("; if no block is produced after that, {}", self.recover(false));
        }
        Some(Problem::passing(ErrorName::Observing, sentence, remedy).with_restart(needs_restart))
    }

    /// Judges a node that has fewer blocks than `best`. That is a problem only if it has lasted too long.
    fn judge_behind(&self, node: &Facts, best: &Facts, verdict: &mut Verdict) {
        let name = self.name(&node.account);
        let height = node.height;
        let best_height = best.height;

        // Three measures show how long the node has lagged: since it heard of a greater height, since its next block
        // became due, and since either of the two nodes last made progress.
        let due_ms = if node.mode() == best.mode() { node.due_ms.unwrap_or(0) } else { 0 };
        let overdue = node.behind_ms.max(due_ms).max(node.still_ms.min(best.still_ms));

        if overdue > node.patience_ms {
            let time = duration(overdue);
            let sentence = format!(
                "{name} has been stuck at block {height} for {time}, while others are at block {best_height}"
            );
            let problem = if self.is_cut(node, best) {
                Problem::injected(ErrorName::LinksCut, sentence, self.heal())
            } else {
                Problem::passing(ErrorName::Behind, sentence, self.fix_for_lagging_node(node))
                    .with_restart(self.is_member(&node.account))
            };
            verdict.problems.push(problem);
            return;
        }

        verdict.awaited.push((node.account, height));
        if best_height - height > NOTE_AFTER_BLOCKS {
            verdict.notes.push(format!("{name} is catching up: it is at block {height} of {best_height}"));
        }
    }

    /// Whether injected faults separate `node` from all nodes from which it could fetch the block of `best`.
    fn is_cut(&self, node: &Facts, best: &Facts) -> bool {
        let mut sources = self
            .trusted()
            .filter(|source| source.height == best.height && source.has_seat() == best.has_seat());
        sources.all(|source| self.is_closed_either_way(&source.account, &node.account))
    }

    /// What to do about a node that stays behind. A restart is enough, except for an archive node: it cannot sync from
    /// a snapshot, so it is stuck if the others have pruned the blocks that it needs.
    fn fix_for_lagging_node(&self, node: &Facts) -> String {
        let restart = self.restart(&node.account);
        let sync = self.sync_again(&node.account);
        let Some(member) = self.member(&node.account) else {
            return format!(
                "{restart}; if it is an archive node, and its peers have pruned the blocks it needs, {sync}"
            );
        };

        let has_pruned = |source: &Facts| {
            let kept = self.member(&source.account).and_then(|other| other.kept_blocks);
            kept.is_some_and(|kept| source.height - node.height > kept)
        };
        let sources: Vec<&Facts> = self
            .trusted()
            .filter(|source| source.height > node.height && self.member(&source.account).is_some())
            .collect();
        let all_have_pruned = !sources.is_empty() && sources.into_iter().all(has_pruned);

        let is_archive = member.kept_blocks.is_none();
        if all_have_pruned && is_archive && node.has_blocks() {
            format!("it is an archive node, and the other nodes have pruned the blocks it needs, so {sync}")
        } else {
            format!("check its log for the cause; {restart}")
        }
    }

    /// Judges an up-to-date node whose next block is due.
    fn judge_due(&self, node: &Facts, verdict: &mut Verdict) {
        let late_ms = node.due_ms.unwrap_or(0);

        if late_ms <= node.patience_ms {
            verdict.awaited.push((node.account, node.height));
            if late_ms > NOTE_AFTER_MS {
                let next = node.height.saturating_add(1);
                verdict.notes.push(format!("block {next} is {} late", duration(late_ms)));
            }
        } else if verdict.is_healthy() {
            // No other problem explains the delay.
            verdict.problems.push(self.no_blocks(node));
        }
    }

    /// The problem that the next block of `node` does not come, although nothing that was checked is wrong.
    pub fn no_blocks(&self, node: &Facts) -> Problem {
        let name = self.name(&node.account);
        let next = node.height.saturating_add(1);
        let round = node.round;
        let voters = if node.prevotes.is_empty() { "nobody".into() } else { self.names_of(&node.prevotes) };

        let sentence = format!(
            "block {next} is overdue, and the cause is unknown: {name} is in round {round}, with prevotes from {voters}"
        );

        let [logs, restart] = ["logs", "net restart all"].map(|words| self.command(words));
        let remedy = match node.production {
            _ if !self.is_local() => {
                "look for warnings in the nodes' logs, compare their clocks, and restart them".into()
            }
            // This also lets all nodes finish a height that only some were told to start.
            Production::Manual { .. } => {
                format!(
                    "look for warnings in {logs}, then run {restart} and {}",
                    self.command("dev blocks manual")
                )
            }
            _ => format!("look for warnings in {logs}, then run {restart}"),
        };
        Problem::passing(ErrorName::NoBlocks, sentence, remedy).with_restart(self.is_local())
    }

    /// The problem that a transaction waits at `node` and does not reach the authorities. Only an empty mempool proves
    /// that an authority lacks it, so this check finds nothing on a busy network.
    fn stuck_transaction(&self, node: &Facts, group: &[&Facts]) -> Option<Problem> {
        let waiting = node.waiting.filter(|waiting| waiting.ms > SPREAD_MS)?;

        let authorities = || group.iter().filter(|other| other.has_seat());
        let lacking = authorities().filter(|other| other.mempool == 0 && other.height == node.height).count();
        let is_stuck = lacking > 0 && (waiting.blocks > PASSED_BLOCKS || lacking == authorities().count());
        if !is_stuck {
            return None;
        }

        let name = self.name(&node.account);
        let id = waiting.id;
        let time = duration(waiting.ms);
        let sentence = format!(
            "transaction {id} has been pending on {name} for {time} and has not reached all authorities"
        );
        let remedy = format!(
            "{} (this drops the transaction), then resend the transaction to an authority",
            self.restart(&node.account)
        );
        Some(
            Problem::passing(ErrorName::TransactionStuck, sentence, remedy)
                .with_restart(self.is_member(&node.account)),
        )
    }
}
