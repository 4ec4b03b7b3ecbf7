//! Finds out whether nodes that hear each other get on: votes, blocks and transactions.
//!
//! A cause that a node can tell counts at once. Otherwise a slow network cannot be told from a stopped one, so
//! something must be overdue by [`Facts::patience_ms`].

use super::{
    facts::Facts,
    problem::{Kind, Problem, Verdict},
    snapshot::{HealthSnapshot, duration},
};
use taonet_chain::AccountId;
use taonet_consensus::Production;

/// A note says that a block is late, or that a node is catching up, only beyond these.
pub(super) const NOTED_MS: u64 = 2_000;
pub(super) const NOTED_BLOCKS: u64 = 2;

/// A transaction reaches every connected node in far less time than this.
const SPREAD_MS: u64 = 10_000;
/// A transaction that an authority holds is proposed within this many blocks, if it has spread.
const PASSED_BLOCKS: u64 = 16;

impl HealthSnapshot {
    /// Judges the nodes in `together`, which hear a quorum. `best` is one of them, and has the highest block.
    pub(super) fn judge_progress(&self, best: &Facts, together: &[&Facts], verdict: &mut Verdict) {
        let ahead = together.iter().filter_map(|node| self.block_ahead(node));
        verdict.problems.extend(ahead.take(1));
        verdict.problems.extend(together.iter().filter_map(|node| self.observing(node, best)));
        for node in together.iter().filter(|node| node.height < best.height) {
            self.judge_behind(node, best, verdict);
        }
        // A follower's mode says nothing about whether a block is due, unless no authority can be asked.
        let sees_authority = together.iter().any(|node| node.has_seat());
        let level = together.iter().filter(|node| node.height == best.height);
        let due = level.filter(|node| node.due_ms.is_some() && (node.has_seat() || !sees_authority));
        if let Some(node) = due.max_by_key(|node| node.due_ms) {
            self.judge_due(node, verdict);
        }
        verdict.problems.extend(together.iter().filter_map(|node| self.stuck_transaction(node, together)));
    }

    pub(super) fn block_ahead(&self, node: &Facts) -> Option<Problem> {
        let ahead = node.block_ms.checked_sub(node.clock_ms).filter(|ahead| *ahead > node.drift_ms)?;
        let name = self.name(&node.account);
        let time = duration(ahead);
        let sentence = format!("the last block is {time} ahead of the clock of {name}");
        let seconds = ahead.saturating_add(node.patience_ms.saturating_mul(4)) / 1_000;
        let wait = self.command(&format!("wait block {} --timeout {seconds}", node.height.saturating_add(1)));
        let wait = if self.is_local() { format!(": {wait}") } else { String::new() };
        let remedy = format!(
            "if that computer's clock is wrong, set it right. If not, blocks come again in {time}{wait}"
        );
        Some(Problem::lasting("BlockAhead", sentence, remedy))
    }

    fn observing(&self, node: &Facts, best: &Facts) -> Option<Problem> {
        if node.may_vote || best.authorities.power(&node.account) == 0 {
            return None;
        }
        let name = self.name(&node.account);
        let sentence =
            format!("the authority {name} only observes, because it does not know what it has signed");

        // Its questions are not forwarded, so it needs a direct link to every other authority.
        let is_cut_from =
            |other: &AccountId| self.is_closed(&node.account, other) || self.is_closed(other, &node.account);
        let first_step = if best.authorities.iter().any(|seat| is_cut_from(&seat.id)) {
            self.heal()
        } else {
            self.restart(&node.account)
        };

        let mut remedy = format!("it votes again when every other authority has answered it; {first_step}");
        if self.waits_for_recovery() {
            remedy += &format!("; if no block comes after that, {}", self.recover(false));
        }
        Some(Problem::passing("Observing", sentence, remedy))
    }

    fn judge_behind(&self, node: &Facts, best: &Facts, verdict: &mut Verdict) {
        let name = self.name(&node.account);
        let height = node.height;
        let top = best.height;
        let due_ms = node.due_ms.filter(|_| node.mode() == best.mode()).unwrap_or(0);
        let overdue = node.behind_ms.max(due_ms).max(node.still_ms.min(best.still_ms));
        if overdue > node.patience_ms {
            let time = duration(overdue);
            let sentence =
                format!("{name} has stayed at block {height} for {time}, and others have block {top}");
            let problem = if self.is_cut(node, best) {
                Problem { name: "LinksCut", sentence, remedy: self.heal(), kind: Kind::Injected }
            } else {
                Problem::passing("Behind", sentence, self.catch_up(node))
            };
            return verdict.problems.push(problem);
        }
        verdict.awaited.push((node.account, height));
        if top - height > NOTED_BLOCKS {
            verdict.notes.push(format!("{name} is catching up: it has block {height} of {top}"));
        }
    }

    /// Whether closed links part `node` from all nodes from which it could fetch the block of `best`.
    fn is_cut(&self, node: &Facts, best: &Facts) -> bool {
        let mut sources =
            self.trusted().filter(|one| one.height == best.height && one.has_seat() == best.has_seat());
        sources.all(|one| {
            self.is_closed(&one.account, &node.account) || self.is_closed(&node.account, &one.account)
        })
    }

    /// The remedy for a node that stays behind. Only an archive node, which takes no snapshot, can be beyond a restart.
    fn catch_up(&self, node: &Facts) -> String {
        let restart = self.restart(&node.account);
        let afresh = self.sync_again(&node.account);
        let Some(member) = self.member(&node.account) else {
            return format!(
                "{restart}; if it is an archive node, and its peers have pruned what it lacks, {afresh}"
            );
        };
        let has_pruned = |one: &Facts| {
            let kept = self.member(&one.account).and_then(|other| other.kept_blocks);
            kept.is_some_and(|kept| one.height - node.height > kept)
        };
        let sources =
            self.trusted().filter(|one| one.height > node.height && self.member(&one.account).is_some());
        let are_gone = sources.map(has_pruned).min() == Some(true);
        if are_gone && member.kept_blocks.is_none() && node.hash != node.genesis {
            format!("it is an archive node, and the others have pruned the blocks that it lacks, so {afresh}")
        } else {
            format!("its log may say why; {restart}")
        }
    }

    fn judge_due(&self, node: &Facts, verdict: &mut Verdict) {
        let late = node.due_ms.unwrap_or(0);
        if late <= node.patience_ms {
            verdict.awaited.push((node.account, node.height));
            let next = node.height.saturating_add(1);
            verdict
                .notes
                .extend((late > NOTED_MS).then(|| format!("block {next} is {} late", duration(late))));
        } else if verdict.is_healthy() {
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
            "block {next} does not come, and the cause is unknown: {name} is in round {round}, \
             with prevotes of {voters}"
        );
        let [logs, restart] = ["logs", "net restart all"].map(|words| self.command(words));
        let remedy = match node.production {
            _ if !self.is_local() => {
                "look for warnings in the nodes' logs, compare their clocks, and restart them".into()
            }
            // This also lets all nodes finish a height that only some were told to start.
            Production::Manual { .. } => {
                format!("look for warnings in {logs}; {restart}; {}", self.command("dev blocks manual"))
            }
            _ => format!("look for warnings in {logs}; {restart}"),
        };
        Problem::passing("NoBlocks", sentence, remedy)
    }

    /// An authority with an empty mempool lacks the transaction for certain. On a busy network there is none.
    fn stuck_transaction(&self, node: &Facts, together: &[&Facts]) -> Option<Problem> {
        let waiting = node.waiting.filter(|waiting| waiting.ms > SPREAD_MS)?;
        let lacks_it = |other: &&&Facts| other.mempool == 0 && other.height == node.height;
        let authorities = || together.iter().filter(|other| other.has_seat());
        let lacking = authorities().filter(lacks_it).count();
        let is_stuck = lacking > 0 && (waiting.blocks > PASSED_BLOCKS || lacking == authorities().count());
        is_stuck.then(|| {
            let name = self.name(&node.account);
            let id = waiting.id;
            let time = duration(waiting.ms);
            let sentence =
                format!("the transaction {id} has waited at {name} for {time}, and authorities lack it");
            let remedy =
                format!("{}, which drops it, and then send it to an authority", self.restart(&node.account));
            Problem::passing("TransactionStuck", sentence, remedy)
        })
    }
}
