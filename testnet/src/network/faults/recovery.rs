//! Resumes a chain after a quorum of its authorities has lost its databases.
//!
//! Such authorities cannot know how long the chain was, so they fetch the longest copy that a peer has, and then wait.
//! Recovery tells them to go on from there, on a new branch. Signatures name their branch, so no key can sign twice,
//! whatever it has signed before.
//!
//! `taonet net recover` resumes the chain, and asks first if that might give up blocks. `net restart` and `up` resume
//! it only if every known node has answered, and the network's own nodes have the longest copy.
//!
//! Read `resume_if_safe` first. It waits for a settled `Survey`, checks that no block would be lost, and calls
//! `Survey::resume`. The diagnosis comes from `HealthSnapshot` in the node crate. Its `copies()` gives the node with
//! the longest chain (`longest`, which is `None` if no node has a block), and the known nodes that have not answered
//! and may have more (`missing`).

use crate::{
    network::{
        blocks::checkpoints::{last_branch, store_last_branch},
        health::{Health, node_requests::in_time},
        stored::{record::NetworkRecord, turn::Turn},
    },
    screen::Screen,
};
use serde::Serialize;
use std::{fmt, path::Path, time::Duration};
use taonet_node::{
    ApiError, Client,
    health::{AskFacts, Facts, HealthSnapshot, Problem, Process},
    last_signed_in,
};
use tokio::time::{Instant, sleep};

/// A command stops waiting if no node has answered or got a block for this long. That is longer than a node waits
/// before it moves to the branch of a guest.
const PATIENCE: Duration = Duration::from_secs(15);

const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// A health snapshot of a network, with connections to the nodes that the operator controls.
pub(crate) struct Survey {
    pub(crate) snapshot: HealthSnapshot,
    pub(crate) own: Vec<OwnNode>,
}

/// A node that the operator controls, and so can tell to resume.
pub(crate) struct OwnNode {
    pub(crate) facts: Facts,
    pub(crate) client: Client,
}

/// The block and the new branch from which the chain continues.
#[derive(Serialize)]
pub(crate) struct Resumed {
    height: u64,
    hash: String,
    branch: u32,
    /// The nodes that were told. All others follow them.
    nodes: Vec<String>,
    /// How many later blocks the nodes of this computer are known to have had.
    lost_blocks: u64,
}

impl fmt::Display for Resumed {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Resumed { height, branch, nodes, .. } = self;

        write!(f, "resumed the chain after block {height}, on branch {branch}: {}", nodes.join(" "))?;
        match self.lost_blocks {
            0 => Ok(()),
            1 => write!(f, "; at least 1 later block is lost"),
            lost => write!(f, "; at least {lost} later blocks are lost"),
        }
    }
}

impl Survey {
    pub(crate) async fn of(record: &NetworkRecord) -> Survey {
        let mut health = Box::pin(Health::of(record)).await;
        Box::pin(health.ask_other_computers()).await;

        let own = health.snapshot.nodes.iter().cloned().zip(health.clients);
        Survey {
            own: own.map(|(facts, client)| OwnNode { facts, client }).collect(),
            snapshot: health.snapshot,
        }
    }

    /// Repeats the survey until the network needs no recovery, or more waiting would not find more blocks.
    pub(crate) async fn when_settled(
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

    /// Whether the lost quorum is certain, and the operator's nodes have all the blocks that they can get.
    fn is_settled(&self) -> bool {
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
    pub(crate) fn furthest(&self) -> Option<&Facts> {
        let own = self.own.iter().map(|node| &node.facts);

        own.max_by_key(|node| (node.has_blocks(), node.branch, node.height))
    }

    /// Whether a known node has blocks, and resuming is sure to keep them all.
    pub(crate) fn keeps_all_blocks(&self) -> bool {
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
        (lost > 0)
            .then(|| format!("No node has the {lost} blocks that followed block {height}. Give them up?"))
    }

    /// Resumes the chain from the operator's longest copy. `dir` is the network's folder, if it is on this computer.
    pub(crate) async fn resume(&self, dir: Option<&Path>) -> Result<Resumed, ApiError> {
        let no_node = || ApiError::not_found("no node answers", "Start the nodes: `taonet net restart all`.");
        let copy = self.furthest().ok_or_else(no_node)?;
        let nodes: Vec<&OwnNode> = self.own.iter().filter(|node| node.facts.hash == copy.hash).collect();

        // The nodes overwrite their last positions as soon as they resume.
        let lost_blocks = self.blocks_beyond(copy);

        // The branch must be new to every node. All are asked first, so that a refusal changes nothing.
        let branches = self.snapshot.nodes.iter().map(|node| node.branch);
        let mut latest = branches.chain(dir.and_then(last_branch)).max().unwrap_or(0);
        for node in &nodes {
            let known = in_time(&node.facts.name, node.client.check_resume(copy.height, copy.hash)).await;
            latest = latest.max(known.map_err(|error| node.failure(error))?);
        }

        let branch = latest.saturating_add(1);
        if let Some(dir) = dir {
            store_last_branch(dir, branch)?;
        }

        for node in &nodes {
            node.resume(copy, branch).await?;
        }

        let nodes = nodes.iter().map(|node| self.snapshot.name(&node.facts.account)).collect();
        Ok(Resumed { height: copy.height, hash: copy.hash.to_string(), branch, nodes, lost_blocks })
    }
}

impl OwnNode {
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

    let resumed = survey.resume(Some(&record.dir)).await?;
    screen.line("a quorum had lost its databases, or their last blocks; no node has a longer chain");
    screen.line(resumed);
    Ok(None)
}

impl NotResumed {
    pub(crate) fn warn(&self, screen: &mut Screen) {
        screen.line(format!("warning: {}", self.problem.sentence));
        screen.line(format!("try:     {}", self.problem.remedy));
    }
}
