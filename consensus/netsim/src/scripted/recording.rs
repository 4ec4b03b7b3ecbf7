//! What a scripted run records. Times are milliseconds since its start, and a node is identified by its index.

use super::names::Names;
use crate::trace::Line;
use serde::Serialize;
use taonet_chain::{AccountId, AuthoritySet, BlockId, Vote, VoteKind};
use taonet_consensus::{Agreement, Message, Step, Time};

/// A whole run. `testnet/page/playground/blocks.js` reads it as JSON.
#[derive(Debug, Default, Serialize)]
pub struct Recording {
    pub(super) frames: Vec<Frame>,
    pub(super) phases: Vec<Phase>,
    pub(super) messages: Vec<Transit>,
    /// If colluding nodes have forked the chain, a sentence that says so. The run ends there.
    pub fork: Option<String>,
    /// Whether the run ends without a quorum, so that waiting longer would not help.
    pub(super) is_stalled: bool,
    /// The simulator's trace.
    #[serde(skip)]
    pub trace: Vec<Line>,
    /// The number of final blocks.
    #[serde(skip)]
    pub blocks: u64,
    /// A hash of all events.
    #[serde(skip)]
    pub digest: u64,
}

impl Recording {
    /// The index of the last frame.
    pub fn last_step(&self) -> usize {
        self.frames.len().saturating_sub(1)
    }
}

/// One step of a run.
#[derive(Debug, PartialEq, Serialize)]
pub(super) struct Frame {
    pub at: Time,
    pub kind: FrameKind,
    /// The node that the sentence is about.
    pub node: Option<usize>,
    pub sentence: String,
    #[serde(skip)]
    pub deed: Option<Deed>,
    /// The new state of each node that has changed since the previous frame.
    pub changes: Vec<NodeState>,
}

#[derive(Clone, Copy, Debug, PartialEq, Serialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum FrameKind {
    Start,
    /// An action of the script.
    Action,
    /// A message arrives or is lost, and nothing follows from that yet.
    Minor,
    /// A node proposes, votes, starts a round or finds evidence.
    Progress,
    /// A node finalizes a block.
    Final,
    End,
}

/// The part of a round that a node has carried out.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Stage {
    /// It has only begun to wait for a proposal, which no summary mentions.
    Wait,
    Propose,
    Prevote,
    Precommit,
    Finalize,
}

/// What a node has done in one frame.
#[derive(Debug, PartialEq)]
pub(super) struct Deed {
    /// `None` for what can happen in any phase, such as finding evidence.
    pub stage: Option<Stage>,
    /// The sentence without its subject, in the form that `narration::sentence` takes.
    pub predicate: String,
}

/// Consecutive frames in which the nodes do the same part of a round. Each action is a phase of its own.
#[derive(Debug, Serialize)]
pub(super) struct Phase {
    pub last_frame: usize,
    pub summary: String,
}

#[derive(Clone, Debug, PartialEq, Serialize)]
pub(super) struct NodeState {
    pub node: usize,
    pub signs_twice: bool,
    /// The nodes to which its link is cut.
    pub cut: Vec<usize>,
    /// The name of the last block that it has finalized.
    pub head: Option<String>,
    /// Its latest final blocks, the oldest first.
    pub chain: Vec<FinalBlock>,
    /// `None` while the node is down.
    pub consensus: Option<ConsensusState>,
}

/// A block in a node's chain.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub(super) struct FinalBlock {
    pub height: u64,
    pub name: String,
    /// The nodes whose precommits have made it final.
    pub signers: Vec<usize>,
}

/// Where a running node is in the algorithm.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub(super) struct ConsensusState {
    pub height: u64,
    pub round: u32,
    pub step: &'static str,
    pub lock: Option<String>,
    pub is_proposer: bool,
    pub is_jailed: bool,
    pub quorum: usize,
    /// For each node, the vote that this node has counted in this round: a block's name, or `nil`.
    pub prevotes: Vec<Option<String>>,
    pub precommits: Vec<Option<String>>,
}

impl ConsensusState {
    pub(super) fn new(agreement: &Agreement, me: AccountId, names: &Names) -> ConsensusState {
        let height = agreement.height();
        let round = agreement.round();
        let tally = |kind| {
            let votes = names.accounts.iter().map(|voter| vote_of(agreement, *voter, round, kind));
            votes.map(|vote| Some(names.value(height, vote?.value))).collect()
        };

        ConsensusState {
            height,
            round,
            step: match agreement.step() {
                Step::Waiting => "waiting",
                Step::Propose => "propose",
                Step::Prevote => "prevote",
                Step::Precommit => "precommit",
            },
            lock: lock_of(agreement, me).map(|id| names.block(height, id)),
            is_proposer: agreement.proposer(round) == Some(me),
            is_jailed: agreement.authorities().power(&me) == 0,
            quorum: quorum(agreement.authorities()),
            prevotes: tally(VoteKind::Prevote),
            precommits: tally(VoteKind::Precommit),
        }
    }
}

/// A message on its way from one node to another.
#[derive(Debug, Serialize)]
pub(super) struct Transit {
    pub from: usize,
    pub to: usize,
    pub kind: &'static str,
    /// `None` for the messages with which a node catches up.
    pub subject: Option<Subject>,
    pub sent_at: Time,
    pub due_at: Time,
    /// The first frame in which the message is under way.
    pub first_frame: usize,
    /// The frame in which it arrives or is lost; `None` if the run ends first.
    pub last_frame: Option<usize>,
    pub is_lost: bool,
}

/// What a proposal or a vote is for.
#[derive(Debug, Serialize)]
pub(super) struct Subject {
    height: u64,
    pub round: u32,
    /// `None` for a proposal.
    #[serde(skip)]
    pub vote: Option<VoteKind>,
    /// A block's name, or `nil`.
    pub value: String,
    /// The start of the block's hash, as in the trace.
    hash: Option<String>,
}

impl Subject {
    pub(super) fn of(message: &Message, names: &Names) -> Option<Subject> {
        let subject = |height, round, vote: Option<VoteKind>, value: Option<BlockId>| Subject {
            height,
            round,
            vote,
            value: names.value(height, value),
            hash: value.map(|id| id.short()),
        };

        match message {
            Message::Proposal(proposed) => {
                let proposal = &proposed.proposal;
                Some(subject(proposal.height, proposal.round, None, Some(proposal.value)))
            }
            Message::Vote(vote) => Some(subject(vote.height, vote.round, Some(vote.kind), vote.value)),
            _ => None,
        }
    }
}

pub(super) fn message_kind(message: &Message) -> &'static str {
    match message {
        Message::Proposal(_) => "proposal",
        Message::Vote(vote) => vote_kind(vote),
        _ => "catch-up message",
    }
}

pub(super) fn vote_kind(vote: &Vote) -> &'static str {
    if vote.kind == VoteKind::Prevote { "prevote" } else { "precommit" }
}

/// The vote of `voter` that a node has counted.
pub(super) fn vote_of(agreement: &Agreement, voter: AccountId, round: u32, kind: VoteKind) -> Option<&Vote> {
    agreement.votes(round, kind).find(|vote| vote.voter == voter)
}

/// A node is locked on the last block that it has precommitted at this height.
pub(super) fn lock_of(agreement: &Agreement, me: AccountId) -> Option<BlockId> {
    (0..=agreement.round()).rev().find_map(|round| vote_of(agreement, me, round, VoteKind::Precommit)?.value)
}

/// The number of authorities in a quorum, given that all have the same power.
pub(super) fn quorum(authorities: &AuthoritySet) -> usize {
    let mut power = 0;
    let too_few = authorities.iter().take_while(|authority| {
        power += u128::from(authority.power);
        !authorities.is_quorum(power)
    });
    too_few.count() + 1
}
