//! Byzantine nodes: authorities that break the protocol on purpose.
//!
//! A Byzantine node runs an honest replica, and a [`MessageFilter`] changes what the replica sends: each peer may get a
//! different message, several messages, or no message. The honest replica keeps track of the current height and round.
//! The changed messages are therefore current too, and other nodes do not discard them as stale.

use super::random::Random;
use std::{collections::VecDeque, fmt};
use taonet_chain::{
    Authority, AuthoritySet, AuthoritySetChange, Block, BlockId, Certificate, CommittedBlock, Hash, Keypair,
    Network, Proposal, Signature, Vote, VoteKind,
};
use taonet_consensus::{
    Message, ProposedBlock, Status,
    snapshot::{Chunk, SnapshotManifest},
};

/// A kind of Byzantine behavior.
pub trait MessageFilter: fmt::Debug + Send {
    /// The filter's name in the output of failed tests.
    fn name(&self) -> String {
        format!("{self:?}")
    }

    /// The messages that peer `to` gets instead of `message`.
    fn filter(&mut self, message: &Message, to: usize, context: &mut Context<'_>) -> Vec<Message>;

    /// Called with each message that the node receives.
    fn observe(&mut self, _message: &Message) {}
}

/// What a filter needs to create messages.
#[derive(Debug)]
pub struct Context<'a> {
    /// The key of the node. A filter can sign any message, but only with this key.
    pub key: &'a Keypair,
    /// The network that signatures are bound to.
    pub network: &'a Network,
    /// The source of random choices.
    pub random: &'a mut Random,
}

impl Context<'_> {
    /// Proposes `block` in the height and round of `proposal`.
    pub(super) fn propose(&self, proposal: &Proposal, block: Block) -> Message {
        let round = (proposal.height, proposal.round);
        let proposal = Proposal::sign(self.key, self.network, round, block.id(), None);
        Message::Proposal(Box::new(ProposedBlock { proposal, block }))
    }

    /// Whether `proposal` is this node's own, and offers a new block rather than one from an earlier round. Filters
    /// change only such proposals. A re-proposed block comes with its prevotes, so peers would notice if a filter
    /// replaced the block.
    pub(super) fn is_own_new(&self, proposal: &Proposal) -> bool {
        proposal.proposer == self.key.account() && proposal.valid_round.is_none()
    }
}

/// The number of Byzantine behaviors that [`by_number`] can return.
pub const BEHAVIORS: u64 = 5;

/// The filter with this number. Returns `None` if `number >= BEHAVIORS`.
pub fn by_number(number: u64) -> Option<Box<dyn MessageFilter>> {
    Some(match number {
        0 => Box::new(Equivocator),
        1 => Box::new(Withholder),
        2 => Box::new(InvalidProposer::default()),
        3 => Box::new(SyncForger),
        4 => Box::new(Replayer::default()),
        _ => return None,
    })
}

/// Equivocates: peers with an odd index get the opposite vote and a different proposed block.
#[derive(Debug)]
pub struct Equivocator;

impl MessageFilter for Equivocator {
    fn filter(&mut self, message: &Message, to: usize, context: &mut Context<'_>) -> Vec<Message> {
        let contradicts = to % 2 == 1;
        vec![match message {
            Message::Vote(vote) if contradicts && vote.voter == context.key.account() => {
                let value = if vote.value.is_some() { None } else { Some(Hash([0xEE; 32])) };
                let place = (vote.height, vote.round, vote.kind);
                Message::Vote(Vote::sign(context.key, context.network, place, value))
            }
            Message::Proposal(proposed) if contradicts && context.is_own_new(&proposed.proposal) => {
                let mut block = proposed.block.clone();
                block.header.timestamp_ms += 1;
                context.propose(&proposed.proposal, block)
            }
            message => message.clone(),
        }]
    }
}

/// Withholds messages. Votes go only to peers with an even index, and each proposal goes to a single peer. Status
/// messages and requests are always sent. Any other message is dropped with a probability of 50%.
#[derive(Debug)]
pub(crate) struct Withholder;

impl MessageFilter for Withholder {
    fn filter(&mut self, message: &Message, to: usize, context: &mut Context<'_>) -> Vec<Message> {
        let is_withheld = match message {
            Message::Vote(_) | Message::Votes(_) => to % 2 == 1,
            Message::Proposal(proposed) => to as u64 != proposed.proposal.height % 4,
            Message::Status(_) | Message::Fetch(_) => false,
            Message::FetchAuthoritySetChanges(_) | Message::FetchChunks { .. } => false,
            _ => context.random.chance(50),
        };
        if is_withheld { Vec::new() } else { vec![message.clone()] }
    }
}

/// Proposes invalid blocks with valid signatures. All peers get the same block.
#[derive(Debug, Default)]
pub struct InvalidProposer {
    /// The last block that the replica proposed, its round, and the invalid proposal that the filter sent instead.
    last: Option<(BlockId, u32, Message)>,
}

/// The ways to make a block invalid.
const CORRUPTIONS: [fn(&mut Block); 9] = [
    |block| block.header.state_root = Hash([1; 32]),
    |block| block.header.timestamp_ms = 1,
    |block| block.header.timestamp_ms += 1_000_000_000,
    |block| block.header.parent = Hash([2; 32]),
    |block| block.header.beacon = [3; 32],
    |block| block.header.next_authorities = Hash([4; 32]),
    |block| block.header.receipts_root = Hash([5; 32]),
    |block| block.header.height += 1,
    |block| block.transactions.extend_from_within(..),
];

impl MessageFilter for InvalidProposer {
    fn filter(&mut self, message: &Message, _to: usize, context: &mut Context<'_>) -> Vec<Message> {
        let proposed = match message {
            Message::Proposal(proposed) if context.is_own_new(&proposed.proposal) => proposed,
            message => return vec![message.clone()],
        };

        // The filter runs once for each peer. Corrupt the block only the first time, so that all peers get the same
        // one.
        let value = proposed.proposal.value;
        let round = proposed.proposal.round;
        match &self.last {
            Some((last, last_round, invalid)) if (*last, *last_round) == (value, round) => {
                vec![invalid.clone()]
            }
            _ => {
                let mut block = proposed.block.clone();
                if let Some(corrupt) = context.random.pick(&CORRUPTIONS) {
                    corrupt(&mut block);
                }

                let invalid = context.propose(&proposed.proposal, block);
                self.last = Some((value, round, invalid.clone()));
                vec![invalid]
            }
        }
    }
}

/// The number of messages that a [`Replayer`] remembers.
const REPLAY_MEMORY: usize = 256;

/// The largest number of old messages that a [`Replayer`] sends along with one of its votes.
const MAX_REPLAYED: u64 = 3;

/// Resends old votes and proposals of other nodes, chosen at random, to any peer.
#[derive(Debug, Default)]
pub struct Replayer {
    received: VecDeque<Message>,
}

impl MessageFilter for Replayer {
    fn filter(&mut self, message: &Message, _to: usize, context: &mut Context<'_>) -> Vec<Message> {
        let mut all = vec![message.clone()];
        if matches!(message, Message::Vote(_)) {
            let received = self.received.make_contiguous();
            let count = context.random.below(MAX_REPLAYED + 1);
            all.extend((0..count).filter_map(|_| context.random.pick(received).cloned()));
        }
        all
    }

    fn observe(&mut self, message: &Message) {
        if matches!(message, Message::Vote(_) | Message::Proposal(_) | Message::Votes(_)) {
            if self.received.len() == REPLAY_MEMORY {
                self.received.pop_front();
            }
            self.received.push_back(message.clone());
        }
    }
}

/// Deceives nodes that are catching up. The forger overstates its height. It answers requests with forged blocks and
/// snapshots, or does not answer at all.
#[derive(Debug)]
pub struct SyncForger;

/// The limit on how far a [`SyncForger`] overstates its height.
const MAX_HEIGHTS_CLAIMED: u64 = 1_000;

/// The percentage of snapshot responses that are forged. If all were forged, a restoring node would always fail at the
/// first step, and the later steps would never be tested.
const FORGED_PERCENT: u64 = 60;

impl MessageFilter for SyncForger {
    fn filter(&mut self, message: &Message, _to: usize, context: &mut Context<'_>) -> Vec<Message> {
        let forged = match message {
            Message::Status(status) => {
                let height = status.height + context.random.below(MAX_HEIGHTS_CLAIMED);
                Some(Message::Status(Status { height, ..*status }))
            }
            Message::Blocks(blocks) => Some(Message::Blocks(forge_blocks(blocks.clone(), context))),
            Message::Snapshot(manifest) if context.random.chance(FORGED_PERCENT) => {
                forge_snapshot((**manifest).clone(), context)
            }
            Message::AuthoritySetChanges(set_changes) if context.random.chance(FORGED_PERCENT) => {
                forge_set_changes(set_changes.clone(), context)
            }
            Message::Chunks { height, from, chunks, .. } if context.random.chance(FORGED_PERCENT) => {
                let height = *height;
                let from = from.clone();
                let mut chunks = chunks.clone();
                let unfinished = forge_chunks(&mut chunks, context);
                unfinished.map(|unfinished| Message::Chunks { height, from, chunks, unfinished })
            }
            message => Some(message.clone()),
        };

        forged.into_iter().collect()
    }
}

/// Tampers with the first block of a response in a random way, or empties the response.
fn forge_blocks(mut blocks: Vec<CommittedBlock>, context: &mut Context<'_>) -> Vec<CommittedBlock> {
    let way = context.random.below(6);
    let Some(CommittedBlock { block, certificate }) = blocks.first_mut() else { return blocks };

    match way {
        0 => block.header.timestamp_ms += 1,
        1 => {
            for (_, signature) in &mut certificate.signatures {
                *signature = Signature([7; 64]);
            }
        }
        2 => certificate.signatures.truncate(1),
        3 => drop(blocks.remove(0)),
        4 => {
            block.header.timestamp_ms += 1;
            certify_alone(certificate, block.id(), context);
        }
        _ => blocks.clear(),
    }

    blocks
}

/// Changes a certificate so that it names the block `value`, and replaces every signature with the forger's own.
fn certify_alone(certificate: &mut Certificate, value: BlockId, context: &Context<'_>) {
    certificate.value = value;
    let place = (certificate.height, certificate.round, VoteKind::Precommit);
    let signature = Vote::sign(context.key, context.network, place, Some(value)).signature;
    for (_, signed) in &mut certificate.signatures {
        *signed = signature;
    }
}

/// Makes the forger the only authority of the next height.
fn appoint_self(set_change: &mut AuthoritySetChange, context: &Context<'_>) {
    set_change.authorities = AuthoritySet::new([Authority { id: context.key.account(), power: 1 }]);
}

/// Tampers with a snapshot's manifest in a random way; `None` to send no response.
fn forge_snapshot(mut manifest: SnapshotManifest, context: &mut Context<'_>) -> Option<Message> {
    let certified = &mut manifest.change.certified;
    match context.random.below(6) {
        0 => certified.header.state_root = Hash([1; 32]),
        1 => {
            // The chunks still match the header's state root, but no authority certified this header.
            certified.header.height += 1;
            certify_alone(&mut certified.certificate, certified.header.id(), context);
        }
        2 => {
            if let Some(first) = manifest.chunks.first_mut() {
                *first = Hash([2; 32]);
            }
        }
        3 => manifest.chunks.truncate(9),
        4 => appoint_self(&mut manifest.change, context),
        _ => return None,
    }

    Some(Message::Snapshot(Box::new(manifest)))
}

/// Tampers with a list of authority set changes in a random way; `None` to send no response.
fn forge_set_changes(mut set_changes: Vec<AuthoritySetChange>, context: &mut Context<'_>) -> Option<Message> {
    match (context.random.below(4), set_changes.first_mut()) {
        (0, Some(first)) => appoint_self(first, context),
        (1, Some(first)) => {
            let certified = &mut first.certified;
            certified.header.timestamp_ms += 1;
            certify_alone(&mut certified.certificate, certified.header.id(), context);
        }
        (2, _) => set_changes.clear(),
        _ => return None,
    }

    Some(Message::AuthoritySetChanges(set_changes))
}

/// Tampers with a response that contains snapshot chunks. Returns the `unfinished` flag for the forged response, or
/// `None` to send no response.
fn forge_chunks(chunks: &mut Vec<Chunk>, context: &mut Context<'_>) -> Option<bool> {
    match (context.random.below(6), chunks.last_mut()) {
        (0, Some(last)) => {
            for (_, value) in &mut last.entries {
                value.push(1);
            }
        }
        (1, Some(last)) => drop(last.entries.pop()),
        (2, Some(last)) => last.index += 1,
        (3, _) => chunks.clear(),
        (4, _) => return Some(true),
        _ => return None,
    }

    Some(false)
}
