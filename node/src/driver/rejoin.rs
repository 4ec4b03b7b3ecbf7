//! Tells the replica what only the driver knows about the node's past and its peers, and reports how a node comes back
//! that has lost its database or missed a revert. The replica decides (`rejoin.rs` and `surroundings.rs` in
//! `consensus/src/replica`).
//!
//! A node that has a block writes the file [`HAS_BLOCKS`] beside its database. If it later has the file but no block,
//! it has lost its chain. If there is also nobody to ask, it refuses to start.

use super::{Driver, Origin, mining::DEVELOPMENT_KEYS};
use crate::{
    api_error::ApiError,
    config::{DATABASE_NAME, FILE_NAME, HAS_BLOCKS, NEVER_SIGNED},
    error::Error,
};
use std::{
    fs,
    mem::{self, Discriminant},
    path::{Path, PathBuf},
};
use taonet_chain::{Code, keys::DevKey, text::quoted};
use taonet_consensus::{Incoming, NodeId, Rejoining, Surroundings};
use taonet_p2p::Network;
use tokio::sync::mpsc;

/// What the driver knows about the node's past and its peers.
pub(crate) struct Rejoin {
    /// The node's directory.
    dir: PathBuf,
    pub(super) surroundings: Surroundings,
    /// Asks for a move to a branch. The servers must take part in it, as in a revert.
    follow: mpsc::Sender<u32>,
    /// Why the node did not vote after the last step.
    logged: Option<Discriminant<Rejoining>>,
}

impl Rejoin {
    pub(crate) fn new(dir: &Path, network: &Network, is_shared: bool, follow: mpsc::Sender<u32>) -> Rejoin {
        let surroundings = Surroundings {
            peers: network.configured.borrow().clone(),
            had_blocks: dir.join(HAS_BLOCKS).exists(),
            owners: is_shared.then(|| DEVELOPMENT_KEYS.iter().map(DevKey::account).collect()),
        };
        Rejoin { dir: dir.into(), surroundings, follow, logged: None }
    }

    /// How to give up the chain.
    fn how_to_begin_again(&self) -> String {
        let file = quoted(&self.dir.join(NEVER_SIGNED).to_string_lossy());
        format!("to begin a new chain, run `touch {file}` and start the node again")
    }
}

impl Driver {
    fn has_no_blocks(&self) -> bool {
        self.replica.head().id == self.config.network.genesis
    }

    /// Refuses to start if the chain is lost, and warns if another one may begin in its place.
    pub(super) fn check_lost_chain(&self) -> Result<(), Error> {
        let Surroundings { peers, had_blocks, .. } = &self.rejoin.surroundings;
        if !self.has_no_blocks() {
            return Ok(());
        }
        if self.replica.rejoining() == Some(Rejoining::ChainIsGone) && peers.is_empty() {
            let sentence =
                "the only node of this network has lost its chain: it had blocks, and this database has none";
            let remedy = format!(
                "put the database back, or add a node that has the chain to `peers` in {FILE_NAME}; {}",
                self.rejoin.how_to_begin_again()
            );
            return Err(Error::config(&self.rejoin.dir.join(DATABASE_NAME), sentence, remedy));
        }
        if self.replica.guard().is_open() && (*had_blocks || !self.config.trust_empty) {
            tracing::warn!(
                "the database has no blocks, and this node votes at once: it may begin a new chain"
            );
        }
        Ok(())
    }

    /// Refuses to mine in the place of a lost chain, which another node may still have.
    pub(super) fn refuse_to_replace_chain(&self) -> Result<(), ApiError> {
        if self.rejoin.surroundings.had_blocks && self.has_no_blocks() && !self.replica.guard().is_open() {
            let sentence = "nothing was mined: the node has lost its chain, and would begin another one";
            let remedy = "`taonet status` says how to get the chain back.";
            return Err(ApiError::new(Code::PolicyViolation, "ChainIsGone", sentence, remedy));
        }
        Ok(())
    }

    /// Writes [`HAS_BLOCKS`], and logs how the rejoining goes.
    pub(super) fn watch_rejoining(&mut self) {
        if !self.rejoin.surroundings.had_blocks && !self.has_no_blocks() {
            self.rejoin.surroundings.had_blocks = true;
            let file = self.rejoin.dir.join(HAS_BLOCKS);
            let text = "This node has had blocks. If its database has none, it does not begin a new chain.\n";
            if let Err(error) = fs::write(&file, text) {
                tracing::warn!(
                    "cannot write {}, so a lost database may go unnoticed: {error}",
                    file.display()
                );
            }
        }
        let now = self.replica.rejoining();
        let before = mem::replace(&mut self.rejoin.logged, now.as_ref().map(mem::discriminant));
        match now {
            _ if before == self.rejoin.logged => {}
            Some(Rejoining::ChainIsGone) => tracing::error!(
                "the chain is gone: no authority and no configured peer has a block; put a database back, or add a \
                 node that has the chain to `peers`, which `taonet status` may name; only if there is none, {}",
                self.rejoin.how_to_begin_again()
            ),
            Some(_) if before.is_none() => tracing::warn!(
                "this authority does not know what its key has signed; it votes again as soon as all other authorities \
                 have answered, or have decided two blocks without it"
            ),
            None if self.replica.guard().is_open() => {
                tracing::info!("this authority votes again, after block {}", self.replica.head().height);
            }
            _ => {}
        }
    }

    /// Tells the replica if the network has found out who is at a configured address.
    pub(super) async fn update_configured_peers(&mut self) -> Result<(), Error> {
        if !self.network.configured.has_changed().unwrap_or(false) {
            return Ok(());
        }
        self.rejoin.surroundings.peers = self.network.configured.borrow_and_update().clone();
        self.step(Incoming::Configured(self.rejoin.surroundings.peers.clone()), Origin::Driver).await
    }

    pub(super) async fn on_later_branch(&mut self, peer: NodeId, branch: u32) -> Result<(), Error> {
        self.step(Incoming::LaterBranch { peer, branch }, Origin::Driver).await?;
        if let Some(branch) = self.replica.take_branch_to_follow() {
            // If the queue is full, the node is already moving.
            let _ = self.rejoin.follow.try_send(branch);
        }
        Ok(())
    }
}
