//! Helps a node to rejoin its network after it has lost its database or missed a revert. The replica makes the
//! decisions (`rejoin.rs` and `surroundings.rs` in `consensus/src/replica`). This module gives it what only the driver
//! knows about the node's past and its peers, and logs the progress.
//!
//! A node that has a block writes the file [`HAS_BLOCKS`] beside its database. If it later has the file but no block,
//! it has lost its chain. If there is also nobody to ask, it refuses to start.
//!
//! The driver calls `check_lost_chain` once at startup, and `update_configured_peers` before each network event.
//! `carry_out` calls `record_last_signed` before it sends anything, and `record_blocks` and `log_rejoining`
//! afterwards.
//!
//! Three questions to the replica recur. `guard().is_open()` says whether the double sign guard lets the node vote.
//! `rejoining()` says why an authority does not know what it has signed, and is `None` if it does know. `is_blank()`
//! says that the node has no blocks and may not sign.

use super::{
    Driver, Origin,
    last_signed::LastSigned,
    mining::{DEVELOPMENT_KEYS, development_keys},
};
use crate::{
    config::{DATABASE_NAME, FILE_NAME, HAS_BLOCKS, NEVER_SIGNED},
    error::Error,
    operations::health::key_check::KeyCheck,
    store::Syncs,
};
use std::{
    fs,
    mem::{self, Discriminant},
    path::{Path, PathBuf},
};
use taonet_api::api_error::{ApiError, ErrorName};
use taonet_chain::{Code, keys::DevKey};
use taonet_consensus::{Incoming, NodeId, Rejoining, Surroundings};
use taonet_p2p::Network;
use taonet_support::text::quoted;
use tokio::sync::mpsc;

/// What the driver knows about the node's past and its peers.
pub(crate) struct Rejoin {
    /// The node's directory.
    dir: PathBuf,
    /// The replica's input, except for `last_signed`, which the next field keeps up to date.
    surroundings: Surroundings,
    last_signed: LastSigned,
    /// Asks for a move to a branch. The servers must take part in it, as in a revert.
    follow: mpsc::Sender<u32>,
    /// Why the node did not vote after the last step.
    logged: Option<Discriminant<Rejoining>>,
    logged_key_check: Option<KeyCheck>,
}

impl Rejoin {
    pub(crate) fn new(
        dir: &Path,
        account: NodeId,
        network: &Network,
        is_shared: bool,
        follow: mpsc::Sender<u32>,
        syncs: Syncs,
    ) -> Result<Rejoin, Error> {
        let has_secret_key = development_keys().all(|key| key.account() != account);

        let surroundings = Surroundings {
            peers: network.configured.borrow().clone(),
            had_blocks: dir.join(HAS_BLOCKS).exists(),
            // On a shared network, these are the keys that the owner's nodes can have.
            owners: is_shared.then(|| DEVELOPMENT_KEYS.iter().map(DevKey::account).collect()),
            last_signed: None,
            has_secret_key,
        };
        let last_signed = LastSigned::load(dir, syncs)?;

        Ok(Rejoin {
            dir: dir.into(),
            surroundings,
            last_signed,
            follow,
            logged: None,
            logged_key_check: None,
        })
    }

    /// What a new replica must know.
    pub(super) fn surroundings(&self) -> Surroundings {
        Surroundings { last_signed: self.last_signed.position(), ..self.surroundings.clone() }
    }
}

impl Driver {
    fn has_no_blocks(&self) -> bool {
        self.replica.head().id == self.config.network.genesis
    }

    /// Refuses to start if the chain is lost and nobody can have a copy. Warns if the database is incomplete, or if
    /// another chain may begin in the place of the lost one.
    pub(super) fn check_lost_chain(&self) -> Result<(), Error> {
        let Surroundings { peers, had_blocks, owners, .. } = &self.rejoin.surroundings;
        let may_vote = self.replica.guard().is_open();

        if !self.has_no_blocks() {
            if let Some(last) = self.replica.last_signed()
                && self.replica.rejoining().is_some()
            {
                tracing::warn!(
                    "the database ends at block {}, but this key last signed at height {} of branch {}",
                    self.replica.head().height,
                    last.height,
                    last.branch
                );
            }
            return Ok(());
        }

        let is_alone = peers.is_empty() && owners.is_none();
        if is_alone && self.replica.rejoining() == Some(Rejoining::QuorumLost) {
            let sentence = "this network's only node has lost its chain: it had blocks before, but \
                its database is now empty";
            let marker = quoted(&self.rejoin.dir.join(NEVER_SIGNED).to_string_lossy());
            let remedy = format!(
                "restore the database, or add a node that has the chain to `peers` in {FILE_NAME}; to start a new \
                 chain, run `touch {marker}` and start the node again"
            );
            return Err(Error::config(&self.rejoin.dir.join(DATABASE_NAME), sentence, remedy));
        }

        if may_vote && (*had_blocks || !self.config.trust_empty) {
            tracing::warn!(
                "the database has no blocks, but this node will vote immediately and may start a new chain"
            );
        }
        Ok(())
    }

    /// Stops the node if another one runs with its key. Peers know a node by its key, so even without voting it would
    /// take messages away from the other.
    pub(super) fn check_duplicate_key(&self) -> Result<(), Error> {
        let Some(height) = self.replica.duplicate_key() else { return Ok(()) };

        let sentence =
            format!("another node is running with this node's key, and has voted on block {height}");
        let remedy = "stop the other node first, or give this node a different key; an authority is jailed \
            if two nodes vote with its key";
        Err(Error::config(&self.rejoin.dir, sentence, remedy))
    }

    /// Explains why the replica would refuse to mine after a lost database.
    pub(super) fn check_may_mine(&self) -> Result<(), ApiError> {
        let may_sign = self.replica.may_sign_mined_blocks();
        let (name, why) = if self.replica.is_blank() && !may_sign {
            (ErrorName::ChainIsGone, "the node has lost its chain; mining now would start a new one")
        } else if self.replica.has_lost_quorum() {
            (
                ErrorName::QuorumLost,
                "too many authorities have lost their databases, so another node may have more blocks",
            )
        } else if !may_sign {
            (
                ErrorName::Observing,
                "the node has lost its database and has no record of what its key has signed",
            )
        } else {
            return Ok(());
        };

        let remedy = "Run `taonet status` to see how to recover.";
        Err(ApiError::named(Code::PolicyViolation, name, format!("nothing was mined: {why}"), remedy))
    }

    /// Records how far the node has come. This must happen before anything that it has signed leaves the node.
    pub(super) fn record_last_signed(&mut self) -> Result<(), Error> {
        self.replica.last_signed().map_or(Ok(()), |position| self.rejoin.last_signed.store(position))
    }

    /// Writes [`HAS_BLOCKS`] once the node has a block.
    pub(super) fn record_blocks(&mut self) {
        if self.rejoin.surroundings.had_blocks || self.has_no_blocks() {
            return;
        }
        self.rejoin.surroundings.had_blocks = true;

        let file = self.rejoin.dir.join(HAS_BLOCKS);
        let text = "This node has had blocks. If its database has none, it does not begin a new chain.\n";
        if let Err(error) = fs::write(&file, text) {
            tracing::warn!(
                "failed to write {}, so a lost database may go unnoticed: {error}",
                file.display()
            );
        }
    }

    /// Logs each change in the reason why the node does not vote.
    pub(super) fn log_rejoining(&mut self) {
        self.log_key_check();

        let now = self.replica.rejoining();
        let before = mem::replace(&mut self.rejoin.logged, now.as_ref().map(mem::discriminant));
        if before == self.rejoin.logged {
            return;
        }

        match now {
            Some(Rejoining::QuorumLost) => tracing::error!(
                "too many authorities have lost their databases, so this node will sync the longest chain from its \
                 peers and wait; `taonet status` shows each node's height, and `taonet net recover` resumes the chain"
            ),
            Some(Rejoining::BelowLastSigned) => tracing::error!(
                "this key has signed at height {}, but no authority has blocks above height {}, so this \
                 node is not voting; restore a database that has the missing blocks, or discard them with \
                 `taonet net recover`",
                self.replica.last_signed().map_or(0, |last| last.height),
                self.replica.head().height
            ),
            Some(_) if before.is_none() && self.rejoin.surroundings.has_secret_key => tracing::warn!(
                "this authority has no record of what its key has signed; waiting for the other authorities to \
                 respond, and checking that no other node is voting with its key"
            ),
            Some(_) if before.is_none() => tracing::warn!(
                "this authority has no record of what its key has signed; it will resume voting once all other \
                 authorities have responded or have finalized two blocks without it"
            ),
            None if self.replica.guard().is_open() => {
                tracing::info!("this authority resumed voting after block {}", self.replica.head().height);
            }
            _ => {}
        }
    }

    fn log_key_check(&mut self) {
        let now = KeyCheck::of(&self.replica);
        let before = mem::replace(&mut self.rejoin.logged_key_check, now);

        match now {
            _ if now == before => {}
            Some(check) => tracing::warn!("{}", check.describe("this node")),
            None if self.replica.guard().is_open() => {
                tracing::info!(
                    "no other node is voting with this node's key, so this node is rejoining consensus"
                );
            }
            None => {}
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

    /// Tells the replica that a peer is on another branch, and starts to follow that branch if the replica decides so.
    pub(super) async fn on_other_branch(&mut self, peer: NodeId, branch: u32) -> Result<(), Error> {
        self.step(Incoming::OtherBranch { peer, branch }, Origin::Driver).await?;

        if let Some(branch) = self.replica.take_branch_to_follow() {
            // If the queue is full, the node is already moving.
            let _ = self.rejoin.follow.try_send(branch);
        }
        Ok(())
    }
}
