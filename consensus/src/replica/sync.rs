//! Synchronization with the peers (see [`crate::peers`]): statuses, requests, responses, and received blocks.
//!
//! Everything starts with the statuses that `heartbeat` sends. In `on_status`, a peer at the same height gets the votes
//! that it lacks (`repair`), and a peer that is ahead is asked for blocks (`request_blocks`). `on_response` only queues
//! these blocks. Later steps execute them one by one (`take_block`), and decide each through the agreement. If the peer
//! offers a snapshot instead, `restore.rs` takes over.
//!
//! The serving side is `on_request`, which gets its answer from `response_to`. `Peers` chooses whom to ask, and
//! keeps the one open request and the rate limits.

use super::{Chain, Replica};
use crate::{
    interface::{Acceptance, Misbehavior, Outgoing, Timer},
    message::{Message, NodeId, ProposedBlock, Status, fit_blocks},
    snapshot::{INTERVAL, LIFE, MAX_SET_CHANGES, Position, SnapshotManifest, fit_chunks},
    store::{Store, is_first},
    tendermint::{self, Agreement, Input},
};
use std::{cmp::Ordering, vec};
use taonet_chain::{
    AuthorityId, AuthoritySetChange, CommittedBlock, Network, Vote, VoteKind, state::Changes,
};

/// The bytes charged against a peer's rate limit when this node must read a whole block only to send the header. This
/// is a sixteenth of the maximum block size.
const BLOCK_READ_BYTES: usize = 64 * 1024;

/// Requested blocks that a peer sent. Each step executes one of them.
#[derive(Debug)]
pub(super) struct ReceivedBlocks {
    from: NodeId,
    blocks: vec::IntoIter<CommittedBlock>,
    /// Whether the certificate of the last block also proves the earlier blocks. If so, their certificates are not
    /// checked.
    is_proven: bool,
    /// The branch on which the last executed block was signed.
    branch: u32,
}

impl<S: Store> Replica<S> {
    /// Sends our status to the peers whose turn it is, and requests blocks if we are behind.
    pub(super) fn heartbeat(&mut self) {
        // A node that is a quorum by itself may have no peer whose status would end its wait.
        if self.is_outdated() && self.is_quorum([&self.me]) {
            self.rejoin();
        }

        let heartbeat = self.backoff.heartbeat(&self.config.timing);
        // A node that mines needs the heights of its followers, however fast they move.
        let is_moving = self.now < self.current.entered.saturating_add(heartbeat) && !self.is_held();
        let receivers = self.peers.status_receivers(self.me, &self.chain.head.authorities, is_moving);

        for peer in &receivers {
            self.send_status(*peer);
        }
        self.tell_settings_if_due(&receivers);
        self.resend_if_due(&receivers);

        for peer in Vec::from_iter(self.peers.ids()) {
            self.ask_to_recall(peer);
        }
        self.request_blocks();
        self.wake_at(self.now.saturating_add(heartbeat), Timer::Heartbeat);
    }

    pub(super) fn send_statuses(&mut self) {
        let peers: Vec<NodeId> = self.peers.ids().collect();
        for peer in peers {
            self.send_status(peer);
        }
    }

    pub(super) fn add_peer(&mut self, peer: NodeId) {
        if peer != self.me {
            self.peers.add(peer, self.now);
            self.following.may_have_missed_a_command();
            self.ask_to_recall(peer);
            self.send_status(peer);
            self.tell_settings(&[peer]);
        }
    }

    pub(super) fn remove_peer(&mut self, peer: &NodeId) {
        self.peers.remove(peer);
        self.peer_branches.remove(peer);
        self.recall.on_disconnected(peer);
        self.note_departure(peer);
    }

    pub(super) fn on_status(&mut self, from: NodeId, status: Status) -> Acceptance {
        if status.network != self.config.network {
            return Acceptance::Reject(Misbehavior::OtherNetwork);
        }
        self.note_branch(from, status.network.branch);

        // Blocks are only fetched from a peer whose status says that it has them.
        if status.height > self.height() && !self.accepts_blocks_from(&from) {
            return Acceptance::Ignore;
        }

        self.peers.set_status(&from, status);
        self.rejoin();
        self.start_if_ready();
        if status.height >= self.height() && self.peers.catches_up(&from) {
            self.send_waiting(from);
        }

        // Whoever is behind gets help. Responses count against the peer's rate limit.
        match status.height.cmp(&self.height()) {
            Ordering::Greater => self.request_blocks(),
            Ordering::Less | Ordering::Equal if !self.peers.allows(&from, self.now) => {}
            Ordering::Less => {
                self.send_status(from);
                self.show_last_vote_if_far_behind(from, status.height);
            }
            Ordering::Equal => self.repair(from, &status),
        }
        Acceptance::Accept
    }

    fn send_status(&mut self, to: NodeId) {
        // A blank node has no blocks and may not sign. Its status would draw peers to its branch, although there may be
        // no chain on it.
        if self.is_blank() {
            return;
        }

        let status = status_of(self.config.network, &self.current.agreement);
        self.respond(to, Message::Status(status));
    }

    /// Helps a peer at our height: sends the votes and the proposal that the peer lacks for its current round. If we
    /// are one round ahead, also sends the proposal of our round.
    fn repair(&mut self, to: NodeId, status: &Status) {
        // These are two messages, because one may have the votes of only two rounds.
        let agreement = &self.current.agreement;
        for votes in [votes_to_skip_ahead(agreement, status), missing_votes(agreement, status)] {
            if !votes.is_empty() {
                self.respond(to, Message::Votes(votes));
            }
        }
        self.repeat_abstention(to, status);

        if !status.proposal {
            self.send_proposal(to, status.round);
        }
        if self.current.agreement.round().checked_sub(1) == Some(status.round) {
            self.send_proposal(to, self.current.agreement.round());
        }
    }

    /// Helps a peer without blocks or a log through the first height. It sends no status, but may be the only link
    /// between authorities. So it is taken to lack everything from our previous round on.
    pub(super) fn repair_blank_peer(&mut self, to: NodeId) {
        if !self.chain.is_new() || self.peers.heights().any(|(peer, _)| peer == to) {
            return;
        }

        let own = status_of(self.config.network, &self.current.agreement);
        let round = own.round.saturating_sub(1);
        self.repair(to, &Status { round, proposal: false, prevotes: 0, precommits: 0, ..own });
    }

    fn send_proposal(&mut self, to: NodeId, round: u32) {
        let Some(proposal) = self.current.agreement.proposal(round) else { return };
        let Some(block) = self.current.block(&proposal.value) else { return };
        let proposed = ProposedBlock { proposal: proposal.clone(), block: block.clone() };
        self.respond(to, Message::Proposal(Box::new(proposed)));
    }

    pub(super) fn send(&mut self, to: NodeId, message: Message) {
        self.outgoing.push(Outgoing::Send { to, message });
    }

    /// Sends a message, and counts it against the peer's rate limit.
    pub(super) fn respond(&mut self, to: NodeId, response: Message) {
        self.peers.count_response(&to, borsh::object_length(&response).unwrap_or(usize::MAX));
        self.send(to, response);
    }

    /// Answers a request now, or as soon as the rate limit permits it. Requests for data that this node does not have
    /// are ignored, and the peer then asks another node.
    pub(super) fn on_request(&mut self, from: NodeId, request: Message) -> Acceptance {
        if !self.peers.allows(&from, self.now) {
            if let Some(at) = self.peers.postpone(&from, request) {
                self.wake_at(at, Timer::Response { peer: from });
            }
            return Acceptance::Accept;
        }

        // Answering this kind of request reads a whole block, even if the answer is short.
        let reads_block = matches!(request, Message::FetchAuthoritySetChanges(_));
        if let Some(response) = self.response_to(&from, request) {
            // Make mined blocks durable before a peer gets them. Otherwise, after a power failure, this node would mine
            // other blocks at the same heights.
            self.must_sync |= self.has_unsynced_blocks;
            self.respond(from, response);
        }
        if reads_block {
            self.peers.count_response(&from, BLOCK_READ_BYTES);
        }

        Acceptance::Accept
    }

    /// The response to a peer's request; `None` if the data is not available. The store holds only one snapshot, so a
    /// node that is receiving a snapshot cannot serve one.
    fn response_to(&mut self, from: &NodeId, request: Message) -> Option<Message> {
        let is_restoring = self.restore.is_some();

        match request {
            Message::Fetch(height @ 1..) if height <= self.chain.head.height => {
                let size = self.peers.response_size(from)?;
                let blocks = fit_blocks(self.chain.store.blocks_from(height), size.room(height, self.now));

                if !blocks.is_empty() {
                    size.on_sent(height, borsh::object_length(&blocks).unwrap_or(usize::MAX), self.now);
                    Some(Message::Blocks(blocks))
                } else if is_restoring {
                    None
                } else {
                    self.chain.snapshot_from(height).map(|manifest| Message::Snapshot(Box::new(manifest)))
                }
            }
            Message::FetchAuthoritySetChanges(height) => {
                let trusted = self.config.trust.map(|(height, _)| height);
                self.chain.changes_from(height, trusted).map(Message::AuthoritySetChanges)
            }
            Message::FetchChunks { height, first, from } if !is_restoring => {
                self.chain.chunks(height, first, from)
            }
            _ => None,
        }
    }

    pub(super) fn answer_postponed(&mut self, peer: NodeId) {
        if let Some(request) = self.peers.take_postponed(&peer) {
            self.on_request(peer, request);
        }
    }

    pub(super) fn on_response(&mut self, from: NodeId, response: Message) -> Acceptance {
        match (self.peers.take_request(&from, &response, self.now), response) {
            (Some(Message::Fetch(first)), Message::Blocks(blocks)) => self.on_blocks(from, first, blocks),
            (Some(Message::Fetch(first)), Message::Snapshot(manifest)) => {
                self.on_snapshot(from, first, manifest)
            }
            (Some(_), response) => self.on_restore_response(from, response),
            (None, response) => match (self.peers.take_overdue(&from, &response), response) {
                (Some(first), Message::Blocks(blocks))
                    if self.received.is_none() && self.restore.is_none() =>
                {
                    self.on_blocks(from, first, blocks)
                }
                _ => Acceptance::Ignore, // the response is no longer needed, or was not requested
            },
        }
    }

    /// Requests blocks from a peer that is ahead, unless a request is in progress.
    pub(super) fn request_blocks(&mut self) {
        if self.received.is_some() || self.is_restoring() {
            return;
        }

        let height = self.height();
        let heartbeat = self.backoff.heartbeat(&self.config.timing);
        // During the first heartbeat interval of a height, this node will probably decide the block without help. In
        // that interval, ask only peers that are at least two heights ahead. The first block is different: a quorum may
        // have decided it before this node was connected.
        let is_early = self.now < self.current.entered.saturating_add(heartbeat) && !self.chain.is_new();
        let lead = if is_early && !self.is_held() { 2 } else { 1 };

        if let Some(peer) = self.peers.request_blocks(height, lead, self.now, &self.chain.head.authorities) {
            self.send(peer, Message::Fetch(height));
        }
    }

    /// Handles a response that must hold consecutive blocks from the height `first` on. A peer without these blocks
    /// does not respond, so an empty response is misbehavior.
    fn on_blocks(&mut self, from: NodeId, first: u64, blocks: Vec<CommittedBlock>) -> Acceptance {
        let heights = blocks.iter().map(|next| next.block.header.height);
        if blocks.is_empty() || !heights.eq((first..).take(blocks.len())) {
            self.peers.distrust(&from);
            self.request_blocks();
            return Acceptance::Reject(Misbehavior::Block);
        }

        // As a shortcut, this node may skip all certificates but the last. The skipped certificates are stored
        // unchecked, so the shortcut is allowed only for blocks mined on development networks.
        let are_mined = self.is_held() && self.chain.head.authorities.power(&from) > 0;
        let is_proven = are_mined && self.last_proves_all(&blocks);

        let branch = self.config.network.branch;
        self.received = Some(ReceivedBlocks { from, blocks: blocks.into_iter(), is_proven, branch });
        self.following.may_have_missed_a_command();
        Acceptance::Accept
    }

    /// Whether the blocks form a chain without a change of authorities, and the last block has a valid certificate.
    fn last_proves_all(&self, blocks: &[CommittedBlock]) -> bool {
        let Some(CommittedBlock { block, certificate }) = blocks.last() else { return false };
        let authorities = &self.chain.head.authorities;
        let hash = authorities.hash();
        blocks.iter().all(|next| next.block.header.authorities == hash)
            && blocks.is_sorted_by(|parent, child| child.block.header.parent == parent.block.id())
            && certificate.value == block.id()
            && certificate.verify(&self.config.network, authorities).is_ok()
    }

    /// Executes the next received block. After the last block, syncs the store and requests more blocks.
    pub(super) fn take_block(&mut self) {
        let height = self.height();
        let Some(received) = &mut self.received else { return };
        let from = received.from;
        let is_proven = received.is_proven;
        let branch = received.branch;

        // Skip the blocks that this node has decided by itself in the meantime.
        let next = received.blocks.find(|next| next.block.header.height >= height);
        let mut is_wrong = false;
        if let Some(next) = next {
            // A node that fetches the chain from its beginning also accepts certificates from before a revert,
            // which were signed on an earlier branch.
            let network = self.branches(branch).of(&next.certificate);
            if let Some(received) = &mut self.received {
                received.branch = network.branch;
            }
            is_wrong = !self.apply_block(next, network, is_proven);
        }

        let is_last = self.received.as_ref().is_none_or(|received| received.blocks.len() == 0);

        if is_wrong {
            self.peers.distrust(&from);
            self.outgoing.push(Outgoing::Penalty { peer: from, misbehavior: Misbehavior::Block });
        } else if is_last {
            self.peers.helped(&from);
        }

        if is_wrong || is_last {
            self.received = None;
            self.must_sync = true;
            // Commit now instead of at the end of the step, so that the next request begins after this block.
            if let Some(value) = self.current.decision.take() {
                self.commit(value);
            }
            self.request_blocks();
        }
    }

    /// Decides a received block. Returns `false` if the peer sent an invalid block. If the certificate is valid but the
    /// execution fails, the fault lies with this node, so the node halts and the function returns `true`.
    fn apply_block(
        &mut self,
        CommittedBlock { block, certificate }: CommittedBlock,
        network: Network,
        is_proven: bool,
    ) -> bool {
        let id = block.id();
        // The id covers only the header. Check the body too, so that a wrong body cannot replace a known block with
        // this id.
        let fits = (certificate.height, certificate.value) == (self.height(), id) && block.is_whole();
        let is_certified = || certificate.verify(&network, &self.chain.head.authorities).is_ok();
        if !fits || !(is_proven || is_certified()) {
            return false;
        }

        // The evidence in the block was signed on the same branch as its certificate.
        self.chain.network = network;
        let executed = self.execute(id, block);
        self.chain.network = self.config.network;
        if let Err(reason) = executed {
            self.halt(reason);
            return true;
        }

        // An authority has double signed if its vote in the certificate differs from the vote that it sent us. Only
        // signatures that were checked, and are of this branch, can be evidence.
        if !is_proven && network == self.config.network {
            let agreement = &self.current.agreement;
            let evidence: Vec<_> = certificate
                .votes()
                .filter_map(|vote| agreement.contradiction(&vote))
                .map(tendermint::evidence)
                .collect();
            for evidence in evidence {
                self.add_evidence(evidence);
            }
        }

        let round = certificate.round;
        self.current.certificate = Some(certificate);
        self.feed(Input::Certified { round, value: id });
        true
    }
}

/// The status of a node with this agreement.
pub(super) fn status_of(network: Network, agreement: &Agreement) -> Status {
    let round = agreement.round();
    let voters =
        |kind| agreement.votes(round, kind).fold(0, |bits, vote| bits | position_bit(agreement, &vote.voter));

    Status {
        network,
        height: agreement.height(),
        round,
        step: agreement.step(),
        proposal: agreement.proposal(round).is_some(),
        prevotes: voters(VoteKind::Prevote),
        precommits: voters(VoteKind::Precommit),
    }
}

/// The votes that a peer at our height lacks for its round. If we are in a later round, the result also includes all
/// votes that we have for our own round.
pub(super) fn missing_votes(agreement: &Agreement, status: &Status) -> Vec<Vote> {
    let mut missing = Vec::new();
    for (kind, known) in [(VoteKind::Prevote, status.prevotes), (VoteKind::Precommit, status.precommits)] {
        let theirs = agreement.votes(status.round, kind);
        missing.extend(theirs.filter(|vote| known & position_bit(agreement, &vote.voter) == 0).cloned());
        if agreement.round() > status.round {
            missing.extend(agreement.votes(agreement.round(), kind).cloned());
        }
    }
    missing
}

/// For a peer that is several rounds behind, the precommits that ended our previous round. The votes of our own round
/// may be too few to make it skip ahead, and a relay that stays behind does not ask for the votes of later rounds.
fn votes_to_skip_ahead(agreement: &Agreement, status: &Status) -> Vec<Vote> {
    let previous = agreement.round().saturating_sub(1);
    if previous <= status.round {
        return Vec::new();
    }

    agreement.votes(previous, VoteKind::Precommit).cloned().collect()
}

/// The bit of an authority in [`Status`].
fn position_bit(agreement: &Agreement, voter: &AuthorityId) -> u128 {
    let position = agreement.authorities().position(voter).and_then(|position| u32::try_from(position).ok());
    position.and_then(|position| 1u128.checked_shl(position)).unwrap_or(0)
}

impl<S: Store> Chain<S> {
    /// A snapshot at `height` or later. Uses the stored snapshot if it is recent enough, and takes a new one otherwise.
    fn snapshot_from(&mut self, height: u64) -> Option<SnapshotManifest> {
        let is_current = |kept: &SnapshotManifest| {
            kept.height() >= height && kept.height().saturating_add(LIFE) > self.head.height
        };
        if let Some(manifest) = self.complete_snapshot().filter(is_current) {
            return Some(manifest);
        }

        if self.store.is_taking_snapshot() {
            return None;
        }

        // Prefer the last multiple of `INTERVAL`, so that different nodes offer the same snapshot.
        let regular = self.head.height - self.head.height % INTERVAL;
        let composed = if regular >= height { self.compose(regular) } else { None };
        let (manifest, differences) = composed.or_else(|| self.compose(self.head.height))?;
        self.store.take_snapshot(&manifest, &differences);
        // A large snapshot is taken in the background. The peer gets no response now, and gets the snapshot when it
        // asks again.
        self.store.snapshot().map(|kept| kept.manifest)
    }

    fn complete_snapshot(&self) -> Option<SnapshotManifest> {
        self.store.snapshot().filter(|kept| kept.missing.is_empty()).map(|kept| kept.manifest)
    }

    /// The manifest of a snapshot after the block at `height`, and the changes that turn the current state into the
    /// snapshot's state. Returns `None` if the store no longer has that block, or lacks the undo record of a later
    /// block.
    fn compose(&self, height: u64) -> Option<(SnapshotManifest, Changes)> {
        let set_change = self.change_at(height)?;

        let mut differences = Changes::new();
        for later in height.saturating_add(1)..=self.head.height {
            for (key, value) in self.store.undo(later)? {
                // The earliest undo record for a key holds the value that the key had after block `height`.
                differences.entry(key).or_insert(value);
            }
        }

        let mut tree = self.tree.clone();
        tree.apply(tree.preview(&differences));
        let manifest = SnapshotManifest { change: set_change, chunks: tree.chunks() };
        manifest.has_valid_hashes().then_some((manifest, differences))
    }

    /// A stored header, with the authorities of the next height.
    fn change_at(&self, height: u64) -> Option<AuthoritySetChange> {
        let certified = self.certified_header(height)?;
        Some(AuthoritySetChange {
            certified,
            authorities: self.store.last_authority_set_change(height)?.authorities,
        })
    }

    /// All changes of authorities after `height`, preceded by the header at `height` if that header is stored. Returns
    /// `None` if this node started from a later `trusted` block and therefore lacks some of these changes. Any other
    /// node has verified its way from the genesis, so its changes suffice, even if it has never seen the first block.
    fn changes_from(&self, height: u64, trusted: Option<u64>) -> Option<Vec<AuthoritySetChange>> {
        let knows_all = |first: &AuthoritySetChange| {
            first.height() <= height || is_first(&first.certified.header) || trusted != Some(first.height())
        };
        if !self.store.authority_set_changes(0, 1).first().is_some_and(knows_all) {
            return None;
        }

        let mut set_changes = self.store.authority_set_changes(height, MAX_SET_CHANGES);
        if set_changes.first().map(AuthoritySetChange::height) != Some(height) {
            set_changes.splice(0..0, self.change_at(height));
            set_changes.truncate(MAX_SET_CHANGES);
        }
        (!set_changes.is_empty()).then_some(set_changes)
    }

    /// The response to a request for chunks; `None` if the stored snapshot is not the one at `height`.
    fn chunks(&self, height: u64, first: u16, from: Position) -> Option<Message> {
        let manifest = self.complete_snapshot().filter(|manifest| manifest.height() == height)?;
        let wanted = manifest.wanted().into_iter().filter(|index| *index >= first);
        let (chunks, unfinished) =
            fit_chunks(wanted, from.clone(), |index, key| self.store.chunk(index, key));
        (!chunks.is_empty()).then_some(Message::Chunks { height, from, chunks, unfinished })
    }
}
