//! The driver's part in bringing back a node that has lost its database or missed a revert. The replica does the rest
//! ([`taonet_consensus::double_sign_guard`]).
//!
//! Rules:
//! 1. A node that has a block writes the file [`HAS_BLOCKS`] beside its database. If it later has the file but no
//!    block, it has lost its chain. If there is also nobody to ask, it refuses to start.
//! 2. A node without blocks moves to the later branch of an authority or a configured peer at once. It has nothing to
//!    lose.
//! 3. Any other node drops its chain for a later branch only if authorities with a quorum have been there for
//!    [`REVERT_TIME`]. Its own branch then cannot decide another block.

use super::Driver;
use crate::{
    config::{DATABASE_NAME, FILE_NAME, HAS_BLOCKS, NEVER_SIGNED},
    error::Error,
};
use std::{
    collections::BTreeMap,
    fs,
    mem::{self, Discriminant},
    path::{Path, PathBuf},
    time::{Duration, Instant},
};
use taonet_chain::{ledger::params::settings, text::quoted};
use taonet_consensus::{NodeId, Rejoining, Surroundings};
use tokio::sync::mpsc;

/// The nodes do not revert at the same moment. One that is merely the last must not give up its chain.
const REVERT_TIME: Duration = Duration::from_secs(10);

/// What the driver knows about the node's past, and about the branches of its peers.
pub(crate) struct Rejoin {
    /// The node's directory.
    dir: PathBuf,
    pub(super) surroundings: Surroundings,
    /// Asks for a move to a branch. The servers must take part in it, as in a revert.
    follow: mpsc::Sender<u32>,
    /// The later branch of each trusted peer, and when the peer was first seen there.
    pub(super) later: BTreeMap<NodeId, (u32, Instant)>,
    /// Why the node did not vote after the last step.
    logged: Option<Discriminant<Rejoining>>,
}

impl Rejoin {
    pub(crate) fn new(dir: &Path, peers: Vec<Option<NodeId>>, follow: mpsc::Sender<u32>) -> Rejoin {
        let surroundings = Surroundings { peers, had_blocks: dir.join(HAS_BLOCKS).exists() };
        Rejoin { dir: dir.into(), surroundings, follow, later: BTreeMap::new(), logged: None }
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

    /// Refuses to start if the chain is lost (rule 1), and warns if another one may begin in its place.
    pub(super) fn check_lost_chain(&self) -> Result<(), Error> {
        let Surroundings { peers, had_blocks } = &self.rejoin.surroundings;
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

    /// Writes the file of rule 1, and logs how the rejoining goes.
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
                "the chain is gone: neither this node nor any other has a block; put a database back, or, {}",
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

    /// Rules 2 and 3.
    pub(super) fn on_later_branch(&mut self, node: NodeId, branch: u32) {
        if !self.replica.trusts(&node) || !settings(self.replica.store()).dev {
            return;
        }
        if self.rejoin.later.get(&node).is_none_or(|(known, _)| *known != branch) {
            self.rejoin.later.insert(node, (branch, Instant::now()));
        }
        let authorities = &self.replica.head().authorities;
        let stayed = self
            .rejoin
            .later
            .iter()
            .filter(|(_, (on, since))| *on == branch && since.elapsed() >= REVERT_TIME);
        let is_quorum =
            authorities.is_quorum(stayed.map(|(node, _)| u128::from(authorities.power(node))).sum());
        // A network can also be reverted while it is at block 0. This node then gets the request too.
        let takes_part = self.replica.guard().is_open()
            && (self.config.network.branch > 0 || self.replica.peer_heights().any(|(peer, _)| peer == node));
        if is_quorum || self.has_no_blocks() && !takes_part {
            // If the queue is full, the node is already moving.
            let _ = self.rejoin.follow.try_send(branch);
        }
    }
}
