//! Says in a sentence what has just happened, and why.
//!
//! Most methods of [`Transition`] return a sentence without its subject, to which [`sentence`] adds the names of the
//! nodes. Where several nodes can be the subject, brackets hold the singular and the plural: `[starts|start] height 2`.

use super::{
    names::Names,
    recording::{Deed, FrameKind, Stage, Transit, lock_of, message_kind, quorum, vote_kind, vote_of},
    script::Action,
};
use crate::trace::Event;
use std::collections::{BTreeMap, BTreeSet};
use taonet_chain::{AccountId, BlockId, Proposal, Vote, VoteKind};
use taonet_consensus::{Agreement, Committed, Message, Step};

/// One call of `Replica::step` on one node.
pub(super) struct Transition<'a> {
    pub me: AccountId,
    pub before: &'a Agreement,
    pub after: &'a Agreement,
    /// The first thing that the trace says about the step.
    pub cause: Option<&'a Event>,
    pub finalized: Option<&'a Committed>,
    /// What the node has really sent. For a cheat, that differs from what its replica has signed.
    pub sent: &'a [Transit],
    /// Whether no other node has reached this node's height.
    pub is_ahead: bool,
    pub names: &'a Names,
}

impl Transition<'_> {
    /// `None` if there is nothing to see, as after a heartbeat or an outdated timer.
    pub(super) fn describe(&self) -> Option<(FrameKind, Deed)> {
        Some(if let Some(committed) = self.finalized {
            (FrameKind::Final, Deed { stage: Some(Stage::Finalize), predicate: self.finalizes(committed) })
        } else if let Some(predicate) = self.times_out_alone() {
            (FrameKind::Minor, Deed { stage: None, predicate })
        } else if let Some(predicate) = self.progress() {
            (FrameKind::Progress, Deed { stage: Some(self.stage()), predicate })
        } else if let Some(predicate) = self.finds_evidence() {
            (FrameKind::Progress, Deed { stage: None, predicate })
        } else {
            (FrameKind::Minor, Deed { stage: None, predicate: self.receives()? })
        })
    }

    fn stage(&self) -> Stage {
        match self.after.step() {
            Step::Precommit => Stage::Precommit,
            _ if self.proposes(self.after.round()).is_some() => Stage::Propose,
            Step::Prevote => Stage::Prevote,
            Step::Waiting | Step::Propose => Stage::Wait,
        }
    }

    fn finalizes(&self, committed: &Committed) -> String {
        let block = self.value(Some(committed.id));
        let precommits = counted(committed.block.certificate.signatures.len(), "precommit");
        let reason = match self.message() {
            Some(Message::Vote(vote)) if vote.kind == VoteKind::Prevote => {
                format!(
                    "[has|have] enough prevotes to precommit {block}, which brings the total to {precommits}"
                )
            }
            Some(Message::Votes(_)) => {
                format!(
                    "[gets|get] the votes that [it|they] missed and now [has|have] {precommits} for {block}"
                )
            }
            Some(Message::Vote(_)) => format!("[has|have] {precommits} for {block}"),
            _ => format!("[has|have] now received {block} and {precommits} for it"),
        };

        let authorities = self.before.authorities().iter();
        let jailed = authorities.filter(|authority| committed.authorities.power(&authority.id) == 0);
        let jailed: Vec<String> = jailed.map(|authority| self.names.node(authority.id)).collect();
        if jailed.is_empty() {
            return format!("{reason}, so the block is final");
        }
        format!(
            "{reason}, so the block is final, and the evidence in it jails {} for double-signing",
            list(&jailed)
        )
    }

    /// Among the phases of the other nodes, this vote would seem to be against the block that the node has finalized.
    fn times_out_alone(&self) -> Option<String> {
        let vote = self.new_own_vote(self.after.round(), VoteKind::Prevote)?;

        (self.is_ahead && self.timed_out(Step::Propose)).then(|| {
            format!("is the only node at height {}, so it gets no proposal and prevotes nil", vote.height)
        })
    }

    /// Who gets which block, if the node's prevotes of this round back one block for some peers and a rival for others.
    fn rival_blocks(&self, round: u32) -> Option<String> {
        let mut receivers: BTreeMap<&str, BTreeSet<usize>> = BTreeMap::new();
        for message in self.sent {
            if let Some(subject) = &message.subject
                && subject.round == round
                && subject.vote == Some(VoteKind::Prevote)
            {
                receivers.entry(subject.value.as_str()).or_default().insert(message.to);
            }
        }

        let (block, some) = receivers.pop_first()?;
        let (rival, others) = receivers.pop_first()?;
        some.is_disjoint(&others)
            .then(|| format!("block {block} to {}, but block {rival} to {}", group(&some), group(&others)))
    }

    /// The rounds that the node has started, and what it has signed. One input rarely causes more than one of these.
    fn progress(&self) -> Option<String> {
        let mut parts = Vec::new();
        for round in self.before.round()..=self.after.round() {
            match (self.starts(round), self.proposes(round)) {
                (Some(starts), Some(proposes)) => parts.push(format!("{starts} and {proposes}")),
                (None, Some(proposes)) => parts.push(proposes),
                (Some(starts), None) if self.after.step() == Step::Propose => {
                    parts.push(format!(
                        "{starts} and [waits|wait] for a proposal from {}",
                        self.proposer(round)
                    ));
                }
                (starts, None) => parts.extend(starts.into_iter().chain(self.prevotes(round))),
            }
            parts.extend(self.precommits(round));
        }

        (!parts.is_empty()).then(|| parts.join("; [it|they] then "))
    }

    fn starts(&self, round: u32) -> Option<String> {
        let previous = self.before.round();
        if round != self.after.round() || self.after.step() == Step::Waiting {
            return None;
        }

        if round == previous {
            (self.before.step() == Step::Waiting)
                .then(|| format!("[starts|start] height {}", self.after.height()))
        } else if self.timed_out(Step::Precommit) {
            Some(format!(
                "could not finalize a block in round {previous}, so [it starts|they start] round {round}"
            ))
        } else {
            Some(format!(
                "[sees|see] that over a third of the nodes are ahead, so [it skips|they skip] to round {round}"
            ))
        }
    }

    fn proposes(&self, round: u32) -> Option<String> {
        let proposal = self.after.proposal(round)?;
        if proposal.proposer != self.me || self.before.proposal(round).is_some() {
            return None;
        }

        if let Some(blocks) = self.rival_blocks(round) {
            return Some(format!(
                "cheats: it proposes {blocks}, and sends a prevote and a precommit with each"
            ));
        }

        let block = self.value(Some(proposal.value));
        Some(match proposal.valid_round {
            Some(earlier) => {
                format!("proposes {block} again, because a quorum prevoted for it in round {earlier}")
            }
            None => format!("takes its turn to propose: it sends {block} and a prevote for it"),
        })
    }

    fn prevotes(&self, round: u32) -> Option<String> {
        let vote = self.new_own_vote(round, VoteKind::Prevote)?;
        let proposer = self.proposer(round);

        Some(if let Some(blocks) = self.rival_blocks(round) {
            format!("[cheats|cheat] too: [it sends|they send] conflicting prevotes and precommits: {blocks}")
        } else if vote.value.is_some() {
            let block = self.value(vote.value);
            format!("[finds|find] {proposer}’s proposal valid, so [it prevotes|they prevote] for {block}")
        } else if self.timed_out(Step::Propose) {
            format!(
                "got no proposal from {proposer} in time, so [it prevotes|they prevote] nil, which means “no block”"
            )
        } else if let Some(lock) = lock_of(self.before, self.me) {
            format!(
                "[refuses|refuse] {proposer}’s block because [it is|they are] locked on {}, and [prevotes|prevote] nil",
                self.value(Some(lock))
            )
        } else {
            format!("cannot accept {proposer}’s proposal, so [it prevotes|they prevote] nil")
        })
    }

    fn precommits(&self, round: u32) -> Option<String> {
        let vote = self.new_own_vote(round, VoteKind::Precommit)?;
        let prevotes = counted(self.count(round, VoteKind::Prevote, vote.value), "prevote");

        Some(if vote.value.is_some() {
            let block = self.value(vote.value);
            format!(
                "[has|have] {prevotes} for {block}, so [it locks|they lock] the block and [precommits|precommit]"
            )
        } else if self.timed_out(Step::Prevote) {
            "did not get a quorum of prevotes for a block in time, so [it precommits|they precommit] nil"
                .to_owned()
        } else {
            format!("[has|have] {prevotes} for nil, so [it precommits|they precommit] nil")
        })
    }

    /// The node has taken in a message that contradicts an earlier one of the same author.
    fn finds_evidence(&self) -> Option<String> {
        let message = self.message()?;
        let author = match message {
            Message::Vote(vote) if self.before.wants_vote(vote) => {
                vote_of(self.before, vote.voter, vote.round, vote.kind)?.voter
            }
            Message::Proposal(proposed) if self.before.wants_proposal(&proposed.proposal) => {
                self.before.proposal(proposed.proposal.round)?.proposer
            }
            _ => return None,
        };

        let author = self.names.node(author);
        let kind = message_kind(message);
        Some(format!(
            "[has|have] two different {kind}s from {author} for one round, and [keeps|keep] them as evidence"
        ))
    }

    /// A message has arrived, and the node signs nothing in response.
    fn receives(&self) -> Option<String> {
        let Event::Received { from, message } = self.cause? else { return None };

        Some(match &**message {
            Message::Vote(vote) => self.receives_vote(vote),
            Message::Proposal(proposed) => self.receives_proposal(&proposed.proposal),
            Message::Votes(votes) if self.before == self.after => {
                format!("gets {} from n{from}, but learns nothing new", counted(votes.len(), "resent vote"))
            }
            Message::Votes(votes) => {
                format!(
                    "gets {} from n{from}, which is helping it catch up",
                    counted(votes.len(), "resent vote")
                )
            }
            Message::Fetch(height) => {
                format!("gets a request for blocks from height {height}, because n{from} has fallen behind")
            }
            Message::Blocks(blocks) => {
                format!("gets {} that it requested from n{from}", counted(blocks.len(), "final block"))
            }
            _ => format!("gets a catch-up message from n{from}"),
        })
    }

    fn receives_proposal(&self, proposal: &Proposal) -> String {
        let obstacle = self.obstacle(proposal.height, proposal.round).unwrap_or_else(|| {
            let is_new = self.before.wants_proposal(proposal);
            if is_new { "has already prevoted in this round" } else { "already has it" }.to_owned()
        });
        format!("gets {}’s proposal, but {obstacle}", self.names.node(proposal.proposer))
    }

    fn receives_vote(&self, vote: &Vote) -> String {
        let gets = format!("gets {}’s {}", self.names.node(vote.voter), vote_kind(vote));
        if let Some(obstacle) = self.obstacle(vote.height, vote.round) {
            return format!("{gets}, but {obstacle}");
        }
        if !self.before.wants_vote(vote) {
            return format!("{gets}, but has already counted that node’s vote");
        }

        let count = self.count(vote.round, vote.kind, vote.value);
        let needed = quorum(self.after.authorities());
        let outcome = if vote.kind == VoteKind::Prevote && self.after.step() == Step::Precommit {
            "but has already precommitted".to_owned()
        } else if count < needed {
            format!("which makes {} of the {} needed for a quorum", in_words(count), in_words(needed))
        } else if vote.kind == VoteKind::Precommit && vote.value.is_none() {
            format!("bringing the count to {}, so this round will end without a block", in_words(count))
        } else {
            format!("bringing the count to {}, but it still lacks the proposal", in_words(count))
        };

        format!("{gets} for {}, {outcome}", self.value(vote.value))
    }

    /// Why the node does not vote in response to any message of this height and round.
    fn obstacle(&self, height: u64, round: u32) -> Option<String> {
        let agreement = self.after;
        if height < agreement.height() {
            Some(format!("has already finished height {height}"))
        } else if height > agreement.height() {
            Some(format!("is still at height {}", agreement.height()))
        } else if agreement.authorities().power(&self.me) == 0 {
            Some("is jailed, so it follows the chain without voting".to_owned())
        } else if agreement.step() == Step::Waiting {
            Some(format!("has not started height {height} yet"))
        } else if round != agreement.round() {
            Some(format!("is in round {}, not in round {round}", agreement.round()))
        } else {
            None
        }
    }

    fn message(&self) -> Option<&Message> {
        match self.cause? {
            Event::Received { message, .. } => Some(message),
            _ => None,
        }
    }

    fn timed_out(&self, expected: Step) -> bool {
        matches!(self.cause, Some(Event::TimedOut { step, .. }) if *step == expected)
    }

    fn new_own_vote(&self, round: u32, kind: VoteKind) -> Option<&Vote> {
        if vote_of(self.before, self.me, round, kind).is_some() {
            return None;
        }
        vote_of(self.after, self.me, round, kind)
    }

    fn count(&self, round: u32, kind: VoteKind, value: Option<BlockId>) -> usize {
        self.after.votes(round, kind).filter(|vote| vote.value == value).count()
    }

    fn proposer(&self, round: u32) -> String {
        self.after.proposer(round).map_or_else(|| "the proposer".to_owned(), |id| self.names.node(id))
    }

    /// `block 3a`, or `nil`.
    fn value(&self, value: Option<BlockId>) -> String {
        let name = self.names.value(self.before.height(), value);
        if value.is_some() { format!("block {name}") } else { name }
    }
}

/// Puts the nodes in front of a predicate, and chooses the singular or the plural from each pair of brackets.
pub(super) fn sentence(nodes: &BTreeSet<usize>, predicate: &str) -> String {
    let parts = predicate.split(['[', ']']).map(|part| match part.split_once('|') {
        Some((singular, _)) if nodes.len() == 1 => singular,
        Some((_, plural)) => plural,
        None => part,
    });

    format!("{} {}.", group(nodes), parts.collect::<String>())
}

/// Too few nodes are connected to decide a block, however long they wait.
#[derive(Clone, Copy)]
pub(super) struct Stall {
    pub(super) quorum: usize,
}

impl Stall {
    fn reason(self) -> String {
        format!("a quorum needs {}", counted(self.quorum, "connected voter"))
    }
}

pub(super) fn action(action: &Action, stall: Option<Stall>) -> String {
    match action {
        Action::Crash(node) => {
            format!("n{node} crashes, so it sends and receives nothing until it restarts.")
        }
        Action::Restart(node) => {
            format!(
                "n{node} restarts and reads its log from disk, so it remembers its earlier votes and lock."
            )
        }
        Action::Rewire { left, right, is_cut: true } => {
            format!("The connection from {} to {} is cut in both directions.", group(left), group(right))
        }
        Action::Rewire { left, right, is_cut: false } => {
            format!(
                "The connection from {} to {} works again, so missed votes can be resent.",
                group(left),
                group(right)
            )
        }
        Action::DoubleSign(node) => {
            format!(
                "n{node} starts to cheat: it will sign two conflicting versions of each vote and new proposal."
            )
        }
        Action::Collude(nodes) => {
            let cheats = group(nodes);
            format!(
                "From now on, {cheats} will propose rival blocks and vote for both, but show each honest node only one."
            )
        }
        Action::Honest(node) => {
            format!("n{node} stops double-signing, but any evidence against it remains valid.")
        }
        Action::Wait => match stall {
            Some(stall) => format!("Time passes, but the nodes can only wait, because {}.", stall.reason()),
            None => "The simulation continues.".to_owned(),
        },
    }
}

pub(super) fn lost(message: &Transit, is_receiver_up: bool) -> String {
    let Transit { from, kind, .. } = message;
    let reason = if is_receiver_up { "their link is cut" } else { "it has crashed" };
    format!("misses a {kind} from n{from}, because {reason}")
}

pub(super) fn end(height: u64, earlier_height: u64, stall: Option<Stall>) -> String {
    if let Some(stall) = stall {
        format!("The chain has stopped, because {}: restart a node or heal a link.", stall.reason())
    } else if height == earlier_height {
        "Every round so far has failed because of the faults, but the nodes keep trying with longer timeouts."
            .to_owned()
    } else {
        format!("The simulation pauses here, with {}.", counted(height as usize, "final block"))
    }
}

pub(super) fn fork(first: &str, second: &str) -> String {
    format!(
        "The chain has forked: blocks {first} and {second} are both final. That is possible only when more than a \
         third of the voters cheat."
    )
}

/// Small numbers are spelled out, so that they stand apart from heights, rounds and names.
pub(super) fn in_words(number: usize) -> String {
    let words = ["no", "one", "two", "three", "four", "five", "six", "seven"];
    words.get(number).map_or_else(|| number.to_string(), |word| (*word).to_owned())
}

fn counted(number: usize, noun: &str) -> String {
    let plural = if number == 1 { "" } else { "s" };
    format!("{} {noun}{plural}", in_words(number))
}

fn group(nodes: &BTreeSet<usize>) -> String {
    list(&Vec::from_iter(nodes.iter().map(|node| format!("n{node}"))))
}

fn list(names: &[String]) -> String {
    match names {
        [first @ .., last] if !first.is_empty() => format!("{} and {last}", first.join(", ")),
        _ => names.concat(),
    }
}
