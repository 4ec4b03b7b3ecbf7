//! The trace of a simulation: its last events, with one line for each event.
//!
//! The trace leaves out frequent messages that rarely explain a failure: transactions, statuses and most requests.

use super::START_MS;
use std::{fmt, sync::Arc};
use taonet_chain::{BlockId, VoteKind};
use taonet_consensus::{Message, Step, Time};

/// The number of lines that are kept by default.
pub(super) const LINES: usize = 60;

/// The titles of the columns of a [`Line`].
pub const COLUMNS: &str = "    SECONDS  NODE HEAD  EVENT      DETAIL";

/// An event of a run. It is displayed as one table row under the header [`COLUMNS`].
#[derive(Clone, Debug)]
pub struct Line {
    pub(super) at: Time,
    pub(super) node: usize,
    pub(super) height: u64,
    pub(super) event: Event,
}

/// What happened to a node. `Line`'s `Display` says in words what each variant means.
#[derive(Clone, Debug)]
pub(super) enum Event {
    Received { from: usize, message: Arc<Message> },
    TimedOut { height: u64, round: u32, step: Step },
    Decided { round: u32, value: BlockId },
    Crashed { lost: u64 },
    Started,
    Wiped,
    Restored,
    Resumed,
    Mined,
    Reverted,
    Followed,
    Cut { to: usize },
    Healed { to: usize },
}

/// Whether the trace shows this message when a node receives it.
pub(super) fn is_shown(message: &Message) -> bool {
    !matches!(
        message,
        Message::Transaction(_)
            | Message::Waiting(_)
            | Message::Status(_)
            | Message::Settings(_)
            | Message::Recall { .. }
            | Message::Recollection(_)
            | Message::FetchAuthoritySetChanges(_)
            | Message::FetchChunks { .. }
    )
}

impl fmt::Display for Line {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Line { at, node, height, event } = self;
        let since = at.saturating_sub(START_MS);

        let (name, detail) = match event {
            Event::Received { from, message } => received(*from, message),
            Event::TimedOut { height, round, step } => {
                ("timeout", format!("height {height} round {round} {}", format!("{step:?}").to_lowercase()))
            }
            Event::Decided { round, value } => ("decided", format!("{} in round {round}", value.short())),
            Event::Crashed { lost } => ("crash", format!("{lost} unsynced operations lost")),
            Event::Started => ("start", String::new()),
            Event::Wiped => ("wiped", "disk lost, key kept".to_owned()),
            Event::Restored => ("backup", "disk replaced by an older copy".to_owned()),
            Event::Resumed => ("resume", "an operator resumes the chain, on a new branch".to_owned()),
            Event::Mined => ("mine", "mined blocks by signing with a quorum's keys".to_owned()),
            Event::Reverted => ("revert", "goes back to an earlier block, on a new branch".to_owned()),
            Event::Followed => ("follow", "discards its chain and syncs another branch".to_owned()),
            Event::Cut { to } => ("cut", format!("messages to node {to} are lost")),
            Event::Healed { to } => ("heal", format!("messages to node {to} arrive again")),
        };

        write!(f, "{:>7}.{:03}{node:>6}{height:>5}  {name:<9}  {detail}", since / 1_000, since % 1_000)
    }
}

/// The columns EVENT and DETAIL for a message that has arrived from node `from`.
fn received(from: usize, message: &Message) -> (&'static str, String) {
    let count = |count: usize| format!("{count} from {from}");

    match message {
        Message::Proposal(proposed) => {
            let proposal = &proposed.proposal;
            let again = if proposal.valid_round.is_some() { ", again" } else { "" };
            let height = proposal.height;
            let round = proposal.round;
            let value = proposal.value.short();
            ("proposal", format!("height {height} round {round} {value}{again} from {from}"))
        }
        Message::Vote(vote) => {
            let kind = if vote.kind == VoteKind::Prevote { "prevote" } else { "precommit" };
            let value = vote.value.map_or_else(|| "nil".to_owned(), |value| value.short());
            (kind, format!("height {} round {} {value} from {from}", vote.height, vote.round))
        }
        Message::Abstain { height, below } => {
            ("abstain", format!("height {height}, rounds below {below}, from {from}"))
        }
        Message::Votes(votes) => ("votes", count(votes.len())),
        Message::Fetch(height) => ("fetch", format!("node {from} requests blocks from height {height} on")),
        Message::Blocks(blocks) => ("blocks", count(blocks.len())),
        Message::Snapshot(manifest) => ("snapshot", format!("of height {} from {from}", manifest.height())),
        Message::Chunks { height, .. } => ("snapshot", format!("of height {height} from {from}")),
        Message::AuthoritySetChanges(changes) => {
            ("changes", format!("{} authority set changes from {from}", changes.len()))
        }
        _ => ("message", count(1)),
    }
}
