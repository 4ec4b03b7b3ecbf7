//! Reverts a node to a checkpoint. The database and all connections stay open; only the replica is made anew.

use super::{Driver, Origin, Timers, open_replica};
use crate::{
    error::Error,
    store::{Difference, Revert},
};
use taonet_chain::{Genesis, Transaction};
use taonet_consensus::{Incoming, Outgoing, Surroundings};
use taonet_p2p::{Command, Event};
use tokio::sync::oneshot;

/// A revert whose writes are known.
pub(super) struct Reverting {
    branch: u32,
    /// The mempool on the new branch.
    transactions: Vec<Transaction>,
    difference: Difference,
    reply: oneshot::Sender<Result<(), Error>>,
}

impl Driver {
    /// Reads the checkpoint. If that fails, the node continues as before.
    pub(super) fn prepare_revert(&mut self, revert: Revert, reply: oneshot::Sender<Result<(), Error>>) {
        let difference = self.replica.store().difference(&revert);
        self.prepare(difference, revert.branch, revert.checkpoint.transactions, reply);
    }

    /// Prepares to follow a revert of the peers: the node begins at block 0 of their branch. If it cannot keep a copy
    /// of its chain, it stays where it is.
    pub(super) fn prepare_to_follow(
        &mut self,
        genesis: &Genesis,
        branch: u32,
        reply: oneshot::Sender<Result<(), Error>>,
    ) {
        let log = self.replica.log_for_later_branch();
        let store = self.replica.store();
        let difference = store.difference_to_block_zero(genesis, branch, &log).and_then(|difference| {
            store.keep_as_old_chain(genesis)?;
            Ok(difference)
        });
        self.prepare(difference, branch, Vec::new(), reply);
    }

    fn prepare(
        &mut self,
        difference: Result<Difference, Error>,
        branch: u32,
        transactions: Vec<Transaction>,
        reply: oneshot::Sender<Result<(), Error>>,
    ) {
        match difference {
            Ok(difference) => self.reverting = Some(Reverting { branch, transactions, difference, reply }),
            // The client may have disconnected.
            Err(error) => drop(reply.send(Err(error))),
        }
    }

    /// Rewrites the database, and continues on the new branch with the checkpoint's mempool.
    pub(super) async fn revert(mut self, reverting: Reverting) -> Result<Driver, Error> {
        let Reverting { branch, transactions, difference, reply } = reverting;
        self.send_batch().await;
        let mut store = self.replica.into_store();
        store.revert(difference);
        // From now on only the log says whether the node may vote.
        (self.config.network.branch, self.config.trust_empty) = (branch, false);
        let surroundings = Surroundings { had_blocks: true, ..self.rejoin.surroundings.clone() };
        let (replica, out) = open_replica(surroundings, &self.config, store, &mut self.clock)?;
        self.replica = replica;
        self.refusals.restart(self.replica.head().height.saturating_add(1));
        (self.timers, self.mining, self.last_block_ms) = (Timers::default(), None, None);
        self.check_invariants()?;
        self.join_branch(out).await?;
        for transaction in transactions {
            self.step(Incoming::Submitted(transaction), Origin::Driver).await?;
        }
        // The client may have disconnected.
        let _ = reply.send(Ok(()));
        Ok(self)
    }

    /// Moves the network to the branch of a new replica, and carries out the replica's first actions.
    pub(super) async fn join_branch(&mut self, out: Vec<Outgoing>) -> Result<(), Error> {
        let (branch, mut peers) = (self.config.network.branch, Vec::new());
        // The network starts on branch 0.
        if branch > 0 {
            self.command(Command::Branch(branch)).await;
            while !matches!(self.network.events.recv().await, Some(Event::Branch) | None) {}
            peers.clone_from(&self.network.peers.borrow());
        }
        self.carry_out(out, Origin::Driver).await?;
        for peer in peers {
            self.step(Incoming::Connected(peer), Origin::Driver).await?;
        }
        Ok(())
    }
}
