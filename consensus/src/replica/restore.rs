//! Replaces the state with a snapshot from a peer (see [`crate::snapshot`]).
//!
//! Rules:
//! 1. The node fetches from one peer, the *server*, with one request at a time. If the server misbehaves, does not
//!    respond, or is [too slow](MIN_BYTES_PER_MS), the node abandons it and keeps only the verified chunks. The next
//!    peer may still have the blocks, or may offer the same snapshot.
//! 2. No part of a snapshot is stored before the snapshot's header is verified. No chunk is stored before its hash is
//!    verified.
//! 3. After the snapshot is installed, there is no risk of double signing: the node has never been at the new height,
//!    or else it has lost its log and still observes.
//! 4. Installing a snapshot deletes all stored blocks, so an archive node that already has blocks refuses snapshots. A
//!    node also abandons a snapshot from a non-authority as soon as some authority may be able to send the blocks.
//!
//! `sync.rs` calls `on_snapshot` when a peer answers a request for blocks with a manifest, and `on_restore_response`
//! for each later response. It has already matched the response to the open request. Both lead to `continue_restore`,
//! which asks `Restore::next` what to do, and sends the next request or installs the snapshot.
//!
//! A restore lives only while a request is open: otherwise `is_restoring` drops it. `Peers::failed` makes the server a
//! worse choice for later requests, and `Peers::distrust` also stops asking it until its next status.

use super::{Chain, Replica, branches::Branches, messages::NextHeight};
use crate::{
    interface::{Acceptance, Config, Misbehavior, Outgoing},
    message::{Message, NodeId},
    snapshot::{Chunk, MAX_RESPONSE_BYTES, Pieces, SnapshotManifest},
    store::{Store, changes_authorities},
    timing::Time,
};
use std::collections::BTreeSet;
use taonet_chain::{AuthoritySetChange, LightChain, state::tree::Tree};

/// The lowest average speed that a server must reach, in bytes per millisecond. Without this limit, a server that sends
/// one chunk just before each timeout could delay this node for half an hour.
const MIN_BYTES_PER_MS: u64 = 64;

/// A grace period on top of the time that [`MIN_BYTES_PER_MS`] allows. The server's first responses are small, and this
/// node itself may be busy for a while.
const SLOW_START_MS: Time = 10_000;

/// A snapshot that is being received.
#[derive(Debug)]
pub(super) struct Restore {
    /// When the server was first asked. `bytes` counts what the server has sent since then.
    since: Time,
    bytes: u64,
    manifest: Box<SnapshotManifest>,
    /// The light client that verifies the changes of authorities up to the snapshot's header. If the operator has
    /// configured a trusted block above our head, this is `None` until that block's header has arrived.
    light: Option<LightChain>,
    /// Finds the branch on which each certificate was signed, because the chain may have been reverted on the way.
    branches: Branches,
    /// The height of this node's head when the restore began; `None` if the verification starts at the trusted header
    /// instead.
    start: Option<u64>,
    /// The changes of authorities that this restore has verified so far.
    set_changes: Vec<AuthoritySetChange>,
    /// The missing chunks; `None` until the header is verified.
    missing: Option<BTreeSet<u16>>,
    /// The beginning of the first missing chunk, if it arrives in pieces.
    pieces: Pieces,
    chunk_bytes: usize,
}

/// The next action for a snapshot.
#[allow(clippy::large_enum_variant)] // a value is consumed right away and never stored
enum Next {
    Request(Message),
    Install,
    /// The snapshot is of no use to this node, but the server is not at fault.
    Abandon,
    Reject,
}

impl Restore {
    fn is_slow(&self, now: Time) -> bool {
        now.saturating_sub(self.since) > SLOW_START_MS.saturating_add(self.bytes / MIN_BYTES_PER_MS)
    }

    /// Decides what to do next. The steps are: verify the changes of authorities, verify the header, fetch the chunks,
    /// and install.
    fn next<S: Store>(&mut self, config: &Config, chain: &mut Chain<S>) -> Next {
        let height = self.manifest.height();
        let (trusted, _) = config.trust.unwrap_or_default();
        if height <= chain.head.height || (self.light.is_none() && height <= trusted) {
            return Next::Abandon; // the snapshot is not newer than our head or the trusted block
        }

        // Verify the header. If it was signed by authorities that the light client does not know yet, fetch more
        // changes.
        if self.missing.is_none() {
            let Some(light) = &self.light else {
                return Next::Request(Message::FetchAuthoritySetChanges(trusted));
            };
            match self.branches.apply(&mut light.clone(), &self.manifest.change) {
                Ok(()) => self.begin(&mut chain.store),
                Err(taonet_chain::BlockError::OtherAuthorities) => {
                    return Next::Request(Message::FetchAuthoritySetChanges(light.height()));
                }
                Err(_) => return Next::Reject,
            }
        }

        match self.missing.as_ref().and_then(BTreeSet::first) {
            Some(&first) => {
                Next::Request(Message::FetchChunks { height, first, from: self.pieces.position() })
            }
            None => Next::Install,
        }
    }

    /// Prepares the store for the snapshot after its header was verified. Chunks that are already stored are kept.
    fn begin(&mut self, store: &mut impl Store) {
        let id = |manifest: &SnapshotManifest| manifest.change.certified.header.id();
        let kept = store.snapshot().filter(|kept| id(&kept.manifest) == id(&self.manifest));
        if kept.is_none() {
            store.begin_snapshot(&self.manifest);
        }

        self.missing = Some(kept.map_or_else(|| self.manifest.wanted(), |kept| kept.missing));
        self.set_changes.push(self.manifest.change.clone());
    }

    /// Verifies changes of authorities up to the snapshot's header. Returns `false` if a change is invalid, or if none
    /// of the changes is new.
    fn add_set_changes(&mut self, config: &Config, set_changes: Vec<AuthoritySetChange>) -> bool {
        let end = self.manifest.height();
        let known = self.set_changes.len();
        for set_change in set_changes.into_iter().take_while(|set_change| set_change.height() < end) {
            let verified = match (&mut self.light, config.trust) {
                (Some(light), _) if set_change.height() <= light.height() => continue,
                // Headers that change no authorities are skipped. Otherwise a server could delay this node by sending
                // every header of the chain.
                (Some(_), _) if !changes_authorities(&set_change.certified.header) => continue,
                (Some(light), _) => self.branches.apply(light, &set_change),
                (light @ None, Some((height, id))) if set_change.height() == height => {
                    LightChain::at_header(config.network, &id, &set_change)
                        .map(|trusted| *light = Some(trusted))
                }
                (None, _) => return false,
            };

            if verified.is_err() {
                return false;
            }
            self.set_changes.push(set_change);
        }

        self.set_changes.len() > known
    }

    /// Adds the requested chunks, or a piece of the first one. Returns `false` if they are not correct.
    fn add_chunks(&mut self, store: &mut impl Store, chunks: Vec<Chunk>, unfinished: bool) -> bool {
        if chunks.is_empty() {
            return false;
        }
        if !unfinished {
            return chunks.into_iter().all(|chunk| self.add_chunk(store, chunk));
        }

        let Ok([piece]) = <[Chunk; 1]>::try_from(chunks) else { return false };
        // An honest server fills each response, so reject small pieces. A server could use many of them to delay this
        // node.
        let is_full = borsh::object_length(&piece).is_ok_and(|bytes| bytes > MAX_RESPONSE_BYTES / 8 * 7);
        is_full && self.pieces.add(piece.entries, self.chunk_bytes)
    }

    /// Stores a missing chunk if it is correct.
    fn add_chunk(&mut self, store: &mut impl Store, chunk: Chunk) -> bool {
        if !self.pieces.add(chunk.entries, self.chunk_bytes) {
            return false;
        }

        let chunk = Chunk { index: chunk.index, entries: std::mem::take(&mut self.pieces).into_entries() };
        let is_missing = self.missing.as_ref().is_some_and(|missing| missing.contains(&chunk.index));
        let is_correct = is_missing && self.manifest.has(&chunk);
        if !is_correct {
            return false;
        }

        store.put_chunk(&chunk);
        if let Some(missing) = &mut self.missing {
            missing.remove(&chunk.index);
        }
        true
    }
}

impl<S: Store> Replica<S> {
    /// Whether a snapshot is being received. Also abandons the snapshot if the server has not responded in time.
    pub(super) fn is_restoring(&mut self) -> bool {
        if self.restore.is_some() && !self.peers.is_waiting(self.now) {
            self.restore = None;
        }
        self.restore.is_some()
    }

    /// Handles the response of a peer that no longer has the block at `height`.
    pub(super) fn on_snapshot(
        &mut self,
        from: NodeId,
        height: u64,
        manifest: Box<SnapshotManifest>,
    ) -> Acceptance {
        if !manifest.has_valid_hashes() {
            return self.reject_snapshot(&from);
        }

        self.peers.lacks(&from, height);
        if self.peers.has_better(&from, height, &self.chain.head.authorities) {
            self.request_blocks();
            return Acceptance::Accept;
        }

        // Verification starts at this node's head, unless the operator trusts a later block.
        let chain = &self.chain;
        let trusts_later_block = self.config.trust.is_some_and(|(height, _)| height > chain.head.height);
        let light = if trusts_later_block {
            None
        } else {
            Some(LightChain::at(chain.network, chain.head.height, chain.head.authorities.clone()))
        };
        let start = light.as_ref().map(LightChain::height);

        self.restore = Some(Restore {
            since: self.now,
            bytes: 0,
            manifest,
            light,
            branches: self.branches(0),
            start,
            set_changes: Vec::new(),
            missing: None,
            pieces: Pieces::default(),
            chunk_bytes: self.config.chunk_bytes,
        });
        self.continue_restore(from)
    }

    /// Handles a response from the server, which contains either chunks or changes of authorities.
    pub(super) fn on_restore_response(&mut self, from: NodeId, response: Message) -> Acceptance {
        let Some(restore) = &mut self.restore else { return Acceptance::Ignore };
        let bytes = borsh::object_length(&response).unwrap_or_default();
        restore.bytes = restore.bytes.saturating_add(bytes as u64);

        let is_correct = match response {
            Message::AuthoritySetChanges(set_changes) => restore.add_set_changes(&self.config, set_changes),
            Message::Chunks { chunks, unfinished, .. } => {
                let is_correct = restore.add_chunks(&mut self.chain.store, chunks, unfinished);
                if is_correct && !unfinished {
                    self.peers.helped(&from);
                }
                is_correct
            }
            _ => false,
        };

        // If authorities with more than a third of the power have sent a chunk that is too long, one of them is
        // honest. So the chunk really is that long, and the limit must grow.
        let authorities = &restore.manifest.change.authorities;
        if restore.pieces.exceeds(restore.chunk_bytes) {
            self.sent_long_chunk.insert(from);
            self.sent_long_chunk.retain(|sender| authorities.power(sender) > 0);
            let powers = self.sent_long_chunk.iter().map(|sender| u128::from(authorities.power(sender)));
            if authorities.is_blocking(powers.sum()) {
                self.config.chunk_bytes = restore.chunk_bytes.saturating_mul(2);
                self.sent_long_chunk.clear();
            }
        }

        if is_correct { self.continue_restore(from) } else { self.reject_snapshot(&from) }
    }

    /// Takes the next step of the restore, after a valid response from the server.
    fn continue_restore(&mut self, from: NodeId) -> Acceptance {
        let Some(restore) = &mut self.restore else { return Acceptance::Ignore };
        let chain = &mut self.chain;
        let keeps_blocks = self.peers.prefers_authority(&from, chain.next_height(), &chain.head.authorities)
            || !chain.store.accepts_snapshot();
        let next = if keeps_blocks { Next::Abandon } else { restore.next(&self.config, chain) };

        match next {
            Next::Request(request) if !restore.is_slow(self.now) => {
                self.peers.request(from, request.clone(), self.now);
                self.send(from, request);
            }
            Next::Request(_) => {
                self.restore = None;
                self.peers.failed(&from);
                self.request_blocks();
            }
            Next::Install => self.install(),
            Next::Abandon => {
                self.restore = None;
                self.peers.failed(&from);
            }
            Next::Reject => return self.reject_snapshot(&from),
        }

        Acceptance::Accept
    }

    fn reject_snapshot(&mut self, from: &NodeId) -> Acceptance {
        self.restore = None;
        self.peers.distrust(from);
        self.request_blocks();
        Acceptance::Reject(Misbehavior::Snapshot)
    }

    /// Installs the complete snapshot. The chain continues from its header.
    fn install(&mut self) {
        let Some(Restore { manifest, start, set_changes, .. }) = self.restore.take() else { return };
        let head = manifest.head();
        let log = self.next_log();

        // Reading all stored changes of authorities is expensive, and any peer can offer a snapshot. So the changes are
        // not read until the snapshot has been verified.
        let mut all = self.chain.store.authority_set_changes(0, usize::MAX);
        // If `start` is `None`, no stored change is kept: the chain then begins at the trusted block.
        all.retain(|change| Some(change.height()) <= start);
        all.extend(set_changes);

        self.chain.store.install(&all, &log);
        self.chain.tree = Tree::of(&self.chain.store);
        self.next = NextHeight::default();
        self.outgoing.push(Outgoing::Restored(head.clone()));
        self.enter(head, log, None, true);
        self.request_blocks();
    }
}
