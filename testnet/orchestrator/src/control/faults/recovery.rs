//! Resumes a chain after a quorum of its authorities has lost its databases.
//!
//! Such authorities cannot know how long the chain was, so they fetch the longest copy that a peer has, and then wait.
//! Recovery tells them to go on from there, on a new branch. Signatures name their branch, so no key can sign twice,
//! whatever it has signed before.
//!
//! `taonet net recover` resumes the chain, and asks first if that might give up blocks. `net restart` and `up` resume
//! it only if every known node has answered, and the network's own nodes have the longest copy.
//!
//! If the authorities have different operators, each runs the command for their own node. The first one begins the
//! branch, the others join it, and the chain resumes when a quorum is there.
//!
//! Read `resume_if_safe` first. It waits for a settled `Survey`, checks that no block would be lost, and calls
//! `Survey::resume`. The diagnosis comes from `HealthSnapshot` in the node crate. Its `copies()` gives the node with
//! the longest chain (`longest`, which is `None` if no node has a block), and the known nodes that have not answered
//! and may have more (`missing`).

use crate::{
    base::Screen,
    control::blocks::time::set_chosen_mode,
    disk::{NetworkRecord, Turn, last_branch, store_last_branch},
    observe::{Health, in_time},
};
use serde::Serialize;
use std::{collections::VecDeque, fmt, path::Path, time::Duration};
use taonet_api::{ApiError, Client, ErrorName};
use taonet_chain::Code;
use taonet_node::{
    health::{AskFacts, Facts, HealthSnapshot, Problem, Process},
    last_signed_in,
};
use taonet_support::layout::pastable;
use tokio::time::{Instant, sleep};

/// A command stops waiting if no node has answered or got a block for this long. That is longer than a node waits
/// before it moves to the branch of a guest.
const PATIENCE: Duration = Duration::from_secs(15);

const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// A health snapshot of a network, with connections to the nodes that the operator controls.
pub struct Survey {
    pub snapshot: HealthSnapshot,
    pub own: Vec<OwnNode>,
}

/// A node that the operator controls, and so can tell to resume.
pub struct OwnNode {
    pub facts: Facts,
    pub client: Client,
}

/// The block and the new branch from which the chain continues.
#[derive(Serialize)]
pub struct Recovery {
    /// Whether authorities with a quorum are on the new branch.
    resumed: bool,
    height: u64,
    hash: String,
    branch: u32,
    /// The operator's nodes that are on the new branch.
    nodes: Vec<String>,
    /// The authorities that have not moved. It is empty once a quorum has, because the rest then follow.
    waiting_for: Vec<String>,
    /// How many later blocks the nodes of this computer are known to have had.
    lost_blocks: u64,
}

impl fmt::Display for Recovery {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Recovery { height, branch, .. } = self;
        let nodes = self.nodes.join(" ");
        let loss = match self.lost_blocks {
            0 => String::new(),
            1 => "; at least 1 later block is lost".to_owned(),
            lost => format!("; at least {lost} later blocks are lost"),
        };

        if self.resumed {
            return write!(f, "resumed the chain after block {height}, on branch {branch}: {nodes}{loss}");
        }

        writeln!(f, "moved {nodes} to branch {branch}, after block {height}{loss}")?;
        writeln!(
            f,
            "no blocks are produced until more than two thirds of the voting power is on the new branch"
        )?;
        // In backticks, the command would get this computer's `-n` or `--rpc`.
        write!(f, "next, run taonet net recover on the computers of {}", self.waiting_for.join(" "))
    }
}

impl Survey {
    pub async fn of(record: &NetworkRecord) -> Survey {
        let mut health = Box::pin(Health::of(record)).await;
        Box::pin(health.ask_other_computers()).await;

        let own = health.snapshot.nodes.iter().cloned().zip(health.clients);
        Survey {
            own: own.map(|(facts, client)| OwnNode { facts, client }).collect(),
            snapshot: health.snapshot,
        }
    }

    /// Repeats the survey until the network needs no recovery, or more waiting would not find more blocks.
    pub async fn when_settled(
        look: impl AsyncFn() -> Result<Survey, ApiError>,
        screen: &mut Screen,
    ) -> Result<Survey, ApiError> {
        let mut copies = String::new();
        let mut changed = Instant::now();

        loop {
            let survey = look().await?;
            // Any change in what the nodes have restarts the timeout.
            let now = survey.snapshot.describe_copies();
            if now != copies {
                copies = now;
                changed = Instant::now();
            }

            if !survey.snapshot.waits_for_recovery() || survey.is_settled() || changed.elapsed() > PATIENCE {
                screen.end_status();
                return Ok(survey);
            }
            screen.long_progress(&format!(" looking for the longest chain: {copies}"));
            sleep(POLL_INTERVAL).await;
        }
    }

    /// Whether the chain waits for an operator to begin a recovery, or to join one.
    pub fn needs_recovery(&self) -> bool {
        self.snapshot.waits_for_recovery() || self.recovery_to_join().is_some()
    }

    /// An authority that waits on a new branch for the operator's nodes.
    fn recovery_to_join(&self) -> Option<&Facts> {
        // The nodes of a network on this computer can all move at once, so after a loss they take a fresh branch.
        let is_local = !self.snapshot.recorded.members.is_empty();
        if is_local && (self.snapshot.waits_for_recovery() || !self.have_caught_up()) {
            return None;
        }

        self.snapshot.unfinished_recovery()
    }

    /// Whether the need to recover is certain, and the operator's nodes have all the blocks that they can get.
    fn is_settled(&self) -> bool {
        if self.recovery_to_join().is_some() {
            return self.have_caught_up();
        }

        let expects_answer = self.snapshot.copies().missing.iter().any(|name| self.may_still_answer(name));

        self.snapshot.has_lost_quorum() && !expects_answer && self.have_caught_up()
    }

    /// A local node that is stopped or paused will not answer, however long the command waits. Any other node may,
    /// such as a guest that has not reconnected yet.
    fn may_still_answer(&self, name: &str) -> bool {
        let member = self.snapshot.recorded.members.iter().find(|member| member.name == name);

        member.is_none_or(|member| member.process == Process::Running)
    }

    fn all_members_run(&self) -> bool {
        self.snapshot.recorded.members.iter().all(|member| member.process == Process::Running)
    }

    fn have_caught_up(&self) -> bool {
        let longest = self.snapshot.copies().longest;

        longest.is_none_or(|longest| self.own.iter().all(|node| node.facts.hash == longest.hash))
    }

    /// The node of the operator that has the most of the chain.
    pub fn furthest(&self) -> Option<&Facts> {
        let own = self.own.iter().map(|node| &node.facts);

        own.max_by_key(|node| (node.has_blocks(), node.branch, node.height))
    }

    /// Whether a known node has blocks, and resuming is sure to keep them all.
    pub fn keeps_all_blocks(&self) -> bool {
        let copies = self.snapshot.copies();
        let has_longest = copies.longest.zip(self.furthest()).is_some_and(|(all, own)| all.hash == own.hash);

        has_longest && copies.missing.is_empty()
    }

    /// How many blocks after those of `copy` the nodes of this computer have had.
    fn blocks_beyond(&self, copy: &Facts) -> u64 {
        let positions =
            self.snapshot.recorded.members.iter().filter_map(|member| last_signed_in(&member.dir));
        // The height in progress is one above that of the last block.
        let in_progress = positions.filter(|last| last.branch == copy.branch).map(|last| last.height).max();
        in_progress.unwrap_or(0).saturating_sub(copy.height + 1)
    }

    /// What to ask the user if the chain was longer than any copy that is left. They may have a backup.
    fn question_about_loss(&self) -> Option<String> {
        let copy = self.furthest()?;
        let lost = self.blocks_beyond(copy);

        let height = copy.height;
        (lost > 0).then(|| {
            format!("No node has the {lost} blocks that followed block {height}. Continue without them?")
        })
    }

    /// Resumes the chain from the operator's longest copy. `dir` is the network's folder, if it is on this computer.
    pub async fn resume(&self, dir: Option<&Path>) -> Result<Recovery, ApiError> {
        let no_node =
            || ApiError::not_found("no node is responding", "Start the nodes: `taonet net restart all`.");
        let copy = self.furthest().ok_or_else(no_node)?;
        let nodes: Vec<&OwnNode> = self.own.iter().filter(|node| node.facts.hash == copy.hash).collect();

        // The nodes overwrite their last positions as soon as they resume.
        let lost_blocks = self.blocks_beyond(copy);

        let branch = self.choose_branch(copy, &nodes, dir).await?;
        if let Some(dir) = dir {
            store_last_branch(dir, branch)?;

            // The copy may end in the middle of a command that mines, or before the user changed the mode.
            for node in &nodes {
                let set = in_time(&node.facts.name, set_chosen_mode(dir, &node.client)).await;
                set.map_err(|error| node.failure(error))?;
            }
        }
        move_to_branch(&nodes, copy, branch).await?;

        let told = Vec::from_iter(nodes.iter().map(|node| node.facts.account));
        let waiting_for = self.snapshot.yet_to_move(copy, branch, &told);
        Ok(Recovery {
            resumed: waiting_for.is_empty(),
            height: copy.height,
            hash: copy.hash.to_string(),
            branch,
            nodes: told.iter().map(|account| self.snapshot.name(account)).collect(),
            waiting_for,
            lost_blocks,
        })
    }

    /// Chooses a branch that is new to every node that must move. All are asked first, so a refusal changes nothing.
    async fn choose_branch(
        &self,
        copy: &Facts,
        nodes: &[&OwnNode],
        dir: Option<&Path>,
    ) -> Result<u32, ApiError> {
        let begun = self.recovery_to_join();
        if let Some(first) = begun.filter(|first| first.hash != copy.hash) {
            return Err(self.other_block(copy, first));
        }

        let mut latest = 0;
        for node in nodes.iter().filter(|node| begun.is_none_or(|first| !node.votes_on(first.branch))) {
            let known = in_time(&node.facts.name, node.client.check_resume(copy.height, copy.hash)).await;
            let known = known.map_err(|error| node.failure(error))?;

            // A node without a database follows the first node to its branch, and may be doing so right now.
            let is_on_begun_branch = begun.is_some_and(|first| first.branch == known);
            if !(is_on_begun_branch && node.soon_votes_on(known).await) {
                latest = latest.max(known);
            }
        }

        let recorded = dir.and_then(last_branch);
        if let Some(first) = begun.filter(|first| first.branch > latest && Some(first.branch) >= recorded) {
            return Ok(first.branch);
        }

        let branches = self.snapshot.nodes.iter().map(|node| node.branch).chain(recorded);
        Ok(branches.fold(latest, u32::max).saturating_add(1))
    }

    /// The error for a node whose chain does not end where that of the new branch does.
    fn other_block(&self, own: &Facts, first: &Facts) -> ApiError {
        let name = self.snapshot.name(&own.account);
        let sentence = format!(
            "{name} cannot move to branch {}, because its chain ends with a different block: {}",
            first.branch,
            self.snapshot.describe_copies()
        );
        let remedy = format!(
            "Recover the other authorities first. If they cannot form a quorum, stop {name}, move its db \
             folder aside, and start it again; this discards any block after {}.",
            first.height
        );
        ApiError::named(Code::PolicyViolation, ErrorName::OtherBlock, sentence, &remedy)
    }
}

/// Tells the nodes to move. One that has no link to a lost authority agrees only after a peer has moved, so it is asked
/// again.
async fn move_to_branch(nodes: &[&OwnNode], copy: &Facts, branch: u32) -> Result<(), ApiError> {
    let mut waiting = VecDeque::from_iter(nodes.iter().filter(|node| !node.votes_on(branch)));
    let mut last_move = Instant::now();

    while let Some(node) = waiting.pop_front() {
        match node.resume(copy, branch).await {
            Ok(()) => last_move = Instant::now(),
            Err(error) if error.is(ErrorName::NothingLost) && last_move.elapsed() < PATIENCE => {
                waiting.push_back(node);
                sleep(POLL_INTERVAL).await;
            }
            Err(error) => return Err(error),
        }
    }
    Ok(())
}

impl OwnNode {
    fn votes_on(&self, branch: u32) -> bool {
        self.facts.branch == branch && self.facts.may_vote
    }

    /// Waits at most [`PATIENCE`] for the node to vote on `branch`.
    async fn soon_votes_on(&self, branch: u32) -> bool {
        let started = Instant::now();
        let votes = |node: &Facts| node.branch == branch && node.may_vote;

        while started.elapsed() < PATIENCE {
            let snapshot = in_time(&self.facts.name, self.client.facts(false)).await;
            if snapshot.is_ok_and(|snapshot| snapshot.nodes.iter().all(votes)) {
                return true;
            }
            sleep(POLL_INTERVAL).await;
        }
        false
    }

    async fn resume(&self, copy: &Facts, branch: u32) -> Result<(), ApiError> {
        let name = &self.facts.name;
        let Err(error) = in_time(name, self.client.resume(copy.height, copy.hash, branch)).await else {
            return Ok(());
        };

        // A node without blocks follows the first node that has resumed, and may already vote there.
        let snapshot = in_time(name, self.client.facts(false)).await;
        let has_followed =
            snapshot.is_ok_and(|snapshot| snapshot.nodes.iter().all(|node| node.branch == branch));
        if has_followed { Ok(()) } else { Err(self.failure(error)) }
    }

    fn failure(&self, error: ApiError) -> ApiError {
        ApiError { sentence: format!("{} did not resume: {}", self.facts.name, error.sentence), ..error }
    }
}

/// Why the chain was not resumed automatically after its nodes were started.
pub(crate) struct NotResumed {
    pub(crate) problem: Problem,
    /// Whether all nodes run, and none that answers has a block.
    pub(crate) is_chain_gone: bool,
}

/// After a lost quorum, resumes the chain if that gives up no block that a known node may have. Returns `None` if it
/// has resumed the chain, or if no quorum was lost. `_turn` shows that the caller has the network's lock.
pub(crate) async fn resume_if_safe(
    record: &NetworkRecord,
    _turn: &Turn,
    screen: &mut Screen,
) -> Result<Option<NotResumed>, ApiError> {
    let survey = Survey::when_settled(async || Ok(Survey::of(record).await), screen).await?;
    if !survey.snapshot.has_lost_quorum() {
        return Ok(None);
    }

    let is_declined =
        |screen: &mut Screen| survey.question_about_loss().is_some_and(|text| screen.declines(&text));
    if !survey.keeps_all_blocks() || !survey.have_caught_up() || is_declined(screen) {
        let is_chain_gone = survey.all_members_run() && survey.snapshot.copies().longest.is_none();
        return Ok(Some(NotResumed { problem: survey.snapshot.lost_quorum_problem(), is_chain_gone }));
    }

    let recovery = survey.resume(Some(&record.dir)).await?;
    screen.line("a quorum of nodes lost their databases or latest blocks; no node has a longer chain");
    screen.line(recovery);
    Ok(None)
}

impl NotResumed {
    pub(crate) fn warn(&self, screen: &mut Screen) {
        screen.line(format!("warning: {}", self.problem.sentence));
        screen.line(format!("try:     {}", pastable(&self.problem.remedy)));
    }
}
