//! Runs a script on a [`World`], one event at a time, and records a frame for each event that a viewer should see.

use super::{
    names::Names,
    narration::{self, Stall, Transition, in_words},
    phases,
    recording::{
        ConsensusState, Deed, FinalBlock, Frame, FrameKind, NodeState, Recording, Subject, Transit,
        message_kind, quorum,
    },
    script::{Action, Script},
};
use crate::{
    Link, START_MS,
    byzantine::{Context, Equivocator, MessageFilter},
    checks::Violation,
    collusion,
    node::Options,
    trace::{self, Event},
    world::World,
};
use std::collections::{BTreeMap, BTreeSet};
use taonet_consensus::{Message, Replica, Store, Time};

/// A message takes 20 to 40 ms: slow enough to watch it travel, and well within the timeouts.
const LINK: Link = Link::delay(20, 20);

/// The first height starts when the nodes have exchanged their statuses. A status that arrived during the vote would
/// be out of date, and its receiver would clutter the picture with resent messages.
const FIRST_SLOT_MS: Time = 100;

/// The run ends this many blocks after the last action, which is enough to see a double signer jailed.
const BLOCKS_AFTER: u64 = 3;

/// If those blocks do not come, the run ends this long after the last action.
const MAX_WAIT_MS: Time = 3_000;

/// The time that the other nodes get to finalize the last block too.
const SETTLE_MS: Time = 2 * (LINK.latency_ms + LINK.jitter_ms);

/// How many final blocks of each node the Blocks view draws.
const DRAWN_BLOCKS: u64 = 4;

/// Runs a script.
///
/// # Errors
/// One of the simulator's safety checks has failed.
pub fn record(script: &Script) -> Result<Recording, Violation> {
    let mut recorder = Recorder::new(script)?;
    for (at, action) in &script.actions {
        recorder.run_to(START_MS + at)?;
        if recorder.recording.fork.is_some() {
            break;
        }
        recorder.act(action)?;
    }

    let height = recorder.world.highest();
    let goal = height + BLOCKS_AFTER;
    let deadline = recorder.world.now() + MAX_WAIT_MS;
    while recorder.world.highest() < goal && recorder.run_next(deadline)? {}

    recorder.run_to(recorder.world.now() + SETTLE_MS)?;
    Ok(recorder.finish(height))
}

/// Sends every peer both versions of each vote and proposal. Chance decides which one arrives first and counts.
#[derive(Debug)]
struct DoubleSigner;

impl MessageFilter for DoubleSigner {
    fn filter(&mut self, message: &Message, _to: usize, context: &mut Context<'_>) -> Vec<Message> {
        // An equivocator has one version for even peers and another for odd ones.
        let mut versions = [0, 1].map(|peer| Equivocator.filter(message, peer, context)).concat();
        versions.dedup();
        versions
    }
}

struct Recorder {
    world: World,
    names: Names,
    recording: Recording,
    /// The state of each node in the latest frame.
    states: Vec<NodeState>,
    /// For the event that will deliver a message, the index of that message in the recording.
    in_transit: BTreeMap<u64, usize>,
    double_signers: BTreeSet<usize>,
}

impl Recorder {
    fn new(script: &Script) -> Result<Recorder, Violation> {
        let mut options = Options::calm(script.nodes).link(LINK);
        options.genesis.timestamp_ms = START_MS + FIRST_SLOT_MS - options.genesis.timing.slot_ms;
        options.trace = usize::MAX;

        let mut world = World::new(options, script.seed)?;

        // With equal clocks, all nodes would start a height in one millisecond, and no action could come in between.
        for node in 0..world.len() {
            world.set_skew(node, -(node as i64));
        }

        let mut recorder = Recorder {
            names: Names::new((0..world.len()).map(|node| world.id(node)).collect()),
            recording: Recording { trace: world.take_trace(), ..Recording::default() },
            states: Vec::new(),
            in_transit: BTreeMap::new(),
            double_signers: BTreeSet::new(),
            world,
        };

        let nodes = in_words(script.nodes.into());
        let needed = in_words(recorder.quorum());
        let sentence =
            format!("The {nodes} nodes must agree on a block, and any {needed} of them form a quorum.");
        recorder.add_frame(FrameKind::Start, sentence, None);
        Ok(recorder)
    }

    fn run_to(&mut self, time: Time) -> Result<(), Violation> {
        while self.run_next(time)? {}
        if self.recording.fork.is_some() {
            return Ok(());
        }

        // No event is left before `time`, so this only moves the clock.
        self.world.run_for(time - self.world.now())
    }

    /// Runs and records the next event. Returns `false` if there is none by the deadline, or after a fork.
    fn run_next(&mut self, deadline: Time) -> Result<bool, Violation> {
        let Some(next) =
            self.world.pending().next().filter(|next| next.at <= deadline && self.recording.fork.is_none())
        else {
            return Ok(false);
        };
        let node = next.node;
        let delivery = self.in_transit.remove(&next.id);
        let before = self.world.replica(node).map(|replica| replica.agreement().clone());

        if let Err(violation) = self.world.run_next(deadline) {
            self.recording.fork = Some(self.expected_fork(violation)?);
        }
        let sent_before = self.recording.messages.len();
        self.note_sent_messages();

        let sent = &self.recording.messages[sent_before..];
        let height = self.world.height(node);
        let is_ahead = (0..self.world.len()).all(|peer| peer == node || self.world.height(peer) < height);

        let lines = self.world.take_trace();
        let cause = lines.first().map(|line| &line.event);
        let mut description = before.as_ref().zip(self.world.replica(node)).and_then(|(before, replica)| {
            let after = replica.agreement();
            let last_block = self.world.last(node).map(|block| &**block);
            let finalized = last_block.filter(|_| after.height() > before.height());
            Transition {
                me: replica.id(),
                before,
                after,
                cause,
                finalized,
                sent,
                is_ahead,
                names: &self.names,
            }
            .describe()
        });

        if let Some(index) = delivery {
            let message = &mut self.recording.messages[index];
            message.last_frame = Some(self.recording.frames.len());
            message.is_lost = !matches!(cause, Some(Event::Received { .. }));
            if message.is_lost {
                let predicate = narration::lost(message, self.world.is_up(node));
                description = Some((FrameKind::Minor, Deed { stage: None, predicate }));
            }
        }

        if let Some((kind, deed)) = description {
            let sentence = narration::sentence(&BTreeSet::from([node]), &deed.predicate);
            self.add_frame(kind, sentence, Some((node, deed)));
        }
        self.recording.trace.extend(lines);
        Ok(true)
    }

    /// Describes a fork that the algorithm does not promise to prevent. Any other violation remains an error.
    fn expected_fork(&self, violation: Violation) -> Result<String, Violation> {
        let checks = self.world.checks();
        let voters = || checks.agreement.authorities().iter();
        let cheats = voters().filter(|voter| checks.accountability.faulty.contains(&voter.id)).count();

        match violation {
            Violation::Disagreement { height, first, second, .. } if 3 * cheats > voters().count() => {
                Ok(narration::fork(&self.names.block(height, first), &self.names.block(height, second)))
            }
            other => Err(other),
        }
    }

    fn act(&mut self, action: &Action) -> Result<(), Violation> {
        match action {
            Action::Crash(node) => self.world.crash(*node),
            Action::Restart(node) => self.world.start(*node)?,
            Action::Rewire { left, right, is_cut } => {
                let joins = |a, b| left.contains(&a) && right.contains(&b);
                self.world.rewire_all(|a, b| {
                    if joins(a, b) || joins(b, a) { *is_cut } else { self.states[a].cut.contains(&b) }
                })?;
            }
            Action::DoubleSign(node) => {
                self.world.corrupt(*node, Box::new(DoubleSigner));
                self.double_signers.insert(*node);
            }
            Action::Collude(nodes) => {
                collusion::collude(&mut self.world, &Vec::from_iter(nodes.iter().copied()));
                self.double_signers.extend(nodes);
            }
            Action::Honest(node) => {
                self.world.make_honest(*node);
                self.double_signers.remove(node);
            }
            Action::Wait => {}
        }

        self.note_sent_messages();
        self.recording.trace.extend(self.world.take_trace());
        self.add_frame(FrameKind::Action, narration::action(action, self.stall()), None);
        Ok(())
    }

    /// Records the messages that have just been sent, except those that the trace leaves out too.
    fn note_sent_messages(&mut self) {
        for pending in self.world.pending() {
            let Some((from, message)) = pending.delivery else { continue };
            if !trace::is_shown(message) || self.in_transit.contains_key(&pending.id) {
                continue;
            }

            self.in_transit.insert(pending.id, self.recording.messages.len());
            self.recording.messages.push(Transit {
                from,
                to: pending.node,
                kind: message_kind(message),
                subject: Subject::of(message, &self.names),
                sent_at: self.world.now() - START_MS,
                due_at: pending.at - START_MS,
                first_frame: self.recording.frames.len(),
                last_frame: None,
                is_lost: false,
            });
        }
    }

    fn add_frame(&mut self, kind: FrameKind, sentence: String, actor: Option<(usize, Deed)>) {
        let states: Vec<NodeState> = (0..self.world.len()).map(|node| self.state_of(node)).collect();
        let changes = states.iter().filter(|state| !self.states.contains(state)).cloned().collect();
        self.states = states;

        let at = self.world.now() - START_MS;
        let (node, deed) = actor.unzip();
        self.recording.frames.push(Frame { at, kind, node, sentence, deed, changes });
    }

    fn state_of(&self, node: usize) -> NodeState {
        let Recorder { world, names, .. } = self;
        let replica = world.replica(node);

        // A crash can lose the newest blocks, so only a running node says what it has finalized.
        let head = replica.map(Replica::head).filter(|head| head.height > 0);

        NodeState {
            node,
            signs_twice: self.double_signers.contains(&node),
            cut: (0..world.len()).filter(|peer| *peer != node && !world.hears(node, *peer)).collect(),
            head: head.map(|head| names.block(head.height, head.id)),
            chain: self.chain_of(node),
            consensus: replica.map(|replica| ConsensusState::new(replica.agreement(), replica.id(), names)),
        }
    }

    /// A node's latest blocks. A crashed node keeps those that it was last seen with.
    fn chain_of(&self, node: usize) -> Vec<FinalBlock> {
        let known = self.states.get(node).map_or_default(|state| state.chain.clone());
        let head = self.world.height(node);
        let has_changed = known.last().map_or(0, |block| block.height) != head;
        let Some(replica) = self.world.replica(node).filter(|_| has_changed) else { return known };

        let block = |height| {
            let stored = replica.store().block(height)?;
            let has_signed = |node: &usize| {
                stored.certificate.signatures.iter().any(|(signer, _)| *signer == self.world.id(*node))
            };
            let signers = (0..self.world.len()).filter(has_signed).collect();
            Some(FinalBlock { height, name: self.names.block(height, stored.certificate.value), signers })
        };
        (head.saturating_sub(DRAWN_BLOCKS) + 1..=head).filter_map(block).collect()
    }

    fn quorum(&self) -> usize {
        quorum(self.world.checks().agreement.authorities())
    }

    /// The number of running authorities that a node reaches, directly or through other nodes. It counts itself.
    fn reachable_authorities(&self, start: usize) -> usize {
        let world = &self.world;
        let mut reached = BTreeSet::new();
        let mut frontier = vec![start];
        while let Some(node) = frontier.pop() {
            if world.is_up(node) && reached.insert(node) {
                frontier.extend((0..world.len()).filter(|peer| world.hears(node, *peer)));
            }
        }

        let authorities = world.checks().agreement.authorities();
        reached.into_iter().filter(|node| authorities.power(&world.id(*node)) > 0).count()
    }

    /// Why no new block can be decided until the next action, if that is so.
    fn stall(&self) -> Option<Stall> {
        let world = &self.world;
        let quorum = self.quorum();
        let lacks_quorum = (0..world.len()).all(|node| self.reachable_authorities(node) < quorum);

        lacks_quorum.then_some(Stall { quorum })
    }

    /// Adds the closing frame and the totals. The chain had `earlier_height` at the last action.
    fn finish(mut self, earlier_height: u64) -> Recording {
        let stall = self.stall();
        self.recording.is_stalled = stall.is_some();

        // This frame has the time of the one before it, so an action at the end need not skip a long silence.
        let at = self.recording.frames.last().map_or(0, |frame| frame.at);
        let sentence = self
            .recording
            .fork
            .clone()
            .unwrap_or_else(|| narration::end(self.world.highest(), earlier_height, stall));
        self.recording.frames.push(Frame {
            at,
            kind: FrameKind::End,
            node: None,
            sentence,
            deed: None,
            changes: Vec::new(),
        });
        self.recording.phases = phases::of(&self.recording.frames);
        self.recording.messages.retain(|message| message.sent_at <= at);

        Recording { blocks: self.world.highest(), digest: self.world.digest(), ..self.recording }
    }
}
