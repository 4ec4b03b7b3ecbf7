//! The chain at this node: its head, its state, and the parts of it that peers request.

use crate::{
    interface::OpenError,
    message::Message,
    snapshot::{INTERVAL, LIFE, MAX_SET_CHANGES, Position, SnapshotManifest, fit_blocks, fit_chunks},
    store::{Store, is_first},
    tendermint::Agreement,
};
use taonet_chain::{
    AuthorityId, AuthoritySetChange, CertifiedHeader, Head, Network,
    state::{Changes, tree::Tree},
};

#[derive(Debug)]
pub(super) struct Chain<S> {
    pub(super) network: Network,
    pub(super) store: S,
    pub(super) head: Head,
    /// The state tree after the head.
    pub(super) tree: Tree,
}

impl<S: Store> Chain<S> {
    pub(super) fn open(network: Network, store: S) -> Result<Chain<S>, OpenError> {
        let (head, tree) = (store.head(), Tree::of(&store));
        if tree.root() != head.state_root {
            return Err(OpenError::StateRoot { expected: head.state_root, found: tree.root() });
        }
        Ok(Chain { network, store, head, tree })
    }

    /// Whether no block has been decided yet.
    pub(super) fn is_new(&self) -> bool {
        self.head.id == self.network.genesis
    }

    pub(super) fn next_height(&self) -> u64 {
        self.head.height.saturating_add(1)
    }

    /// A new agreement on the next height.
    pub(super) fn agreement(&self, voter: Option<AuthorityId>) -> Agreement {
        Agreement::new(voter, self.network.genesis, self.next_height(), self.head.authorities.clone())
    }

    /// The header of a block. After a snapshot the header is stored without its block.
    pub(super) fn certified_header(&self, height: u64) -> Option<CertifiedHeader> {
        let block = self.store.block(height).map(|block| (&block).into());
        let change =
            || self.store.last_authority_set_change(height).filter(|change| change.height() == height);
        block.or_else(|| change().map(|change| change.certified))
    }

    /// The response to a request of a peer; `None` if the data is not available. There is room for one snapshot, which
    /// cannot be served while this node receives its own.
    pub(super) fn respond(&mut self, request: Message, is_restoring: bool) -> Option<Message> {
        match request {
            Message::Fetch(height @ 1..) if height <= self.head.height => {
                match fit_blocks(self.store.blocks_from(height)) {
                    blocks if !blocks.is_empty() => Some(Message::Blocks(blocks)),
                    _ if is_restoring => None,
                    _ => self.snapshot_from(height).map(|manifest| Message::Snapshot(Box::new(manifest))),
                }
            }
            Message::FetchAuthoritySetChanges(height) => {
                self.changes_from(height).map(Message::AuthoritySetChanges)
            }
            Message::FetchChunks { height, first, from } if !is_restoring => self.chunks(height, first, from),
            _ => None,
        }
    }

    /// A snapshot at `height` or later: the stored one, unless it is too old, or a new one.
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
        let regular = self.head.height - self.head.height % INTERVAL;
        let composed = if regular >= height { self.compose(regular) } else { None };
        let (manifest, differences) = composed.or_else(|| self.compose(self.head.height))?;
        self.store.take_snapshot(&manifest, &differences);
        // A large one takes longer than this step. The peer gets no response now, and the snapshot next time.
        self.store.snapshot().map(|kept| kept.manifest)
    }

    fn complete_snapshot(&self) -> Option<SnapshotManifest> {
        self.store.snapshot().filter(|kept| kept.missing.is_empty()).map(|kept| kept.manifest)
    }

    /// The snapshot after a block, and its differences from the current state. `None` if the block, or the undo data of
    /// a later one, is not stored any more.
    fn compose(&self, height: u64) -> Option<(SnapshotManifest, Changes)> {
        let set_change = self.change_at(height)?;
        let mut differences = Changes::new();
        for later in height.saturating_add(1)..=self.head.height {
            for (key, value) in self.store.undo(later)? {
                // The earliest undo data of a key has its value after `height`.
                differences.entry(key).or_insert(value);
            }
        }
        let mut tree = self.tree.clone();
        tree.apply(tree.preview(&differences));
        let manifest = SnapshotManifest { change: set_change, chunks: tree.chunks() };
        manifest.has_valid_hashes().then_some((manifest, differences))
    }

    /// The header of a stored block, with the authorities after it.
    fn change_at(&self, height: u64) -> Option<AuthoritySetChange> {
        let certified = (&self.store.block(height)?).into();
        Some(AuthoritySetChange {
            certified,
            authorities: self.store.last_authority_set_change(height)?.authorities,
        })
    }

    /// The header at `height`, if it is stored, and the changes of authorities after it. `None` if this node began with
    /// a later snapshot and does not know all of them.
    fn changes_from(&self, height: u64) -> Option<Vec<AuthoritySetChange>> {
        let knows_all =
            |first: &&AuthoritySetChange| first.height() <= height || is_first(&first.certified.header);
        self.store.authority_set_changes(0, 1).first().filter(knows_all)?;
        let mut set_changes = self.store.authority_set_changes(height, MAX_SET_CHANGES);
        if set_changes.first().map(AuthoritySetChange::height) != Some(height) {
            set_changes.splice(0..0, self.change_at(height));
            set_changes.truncate(MAX_SET_CHANGES);
        }
        (!set_changes.is_empty()).then_some(set_changes)
    }

    fn chunks(&self, height: u64, first: u16, from: Position) -> Option<Message> {
        let manifest = self.complete_snapshot().filter(|manifest| manifest.height() == height)?;
        let wanted = manifest.wanted().into_iter().filter(|index| *index >= first);
        let (chunks, unfinished) =
            fit_chunks(wanted, from.clone(), |index, key| self.store.chunk(index, key));
        (!chunks.is_empty()).then_some(Message::Chunks { height, from, chunks, unfinished })
    }
}
