//! Moves the driver to another branch: to a checkpoint, to block 0, or to its own last block. The database and all
//! connections stay open; only the replica is made anew. The same steps, on the same branch, set the clock back.
//!
//! The requests come from `node/branches.rs`, which pauses the reads of clients until it has the reply, and then
//! tells the servers. A move has two steps:
//! - `prepare_revert`, `prepare_to_follow` or `prepare_to_resume` checks the request, and computes the writes to the
//!   database (a `Difference`). An error goes to the caller, and the node stays on its branch.
//! - Once `Driver::reverting` is set, the driver's loop returns and `revert` runs. An error there stops the node.
//!
//! A `Difference` is valid only until the store is next written to, so the replica must not take a step in between.

use super::{Clock, Driver, Origin, Timers, open_replica};
use crate::{
    error::Error,
    store::{Difference, Revert},
};
use taonet_api::api_error::{ApiError, ErrorName};
use taonet_chain::{BlockId, Code, Genesis, InvalidTransaction, Transaction};
use taonet_consensus::{Incoming, Outgoing, Store, Surroundings};
use taonet_p2p::{Command, Event};
use tokio::sync::oneshot;

/// A move to another branch that has been prepared, but not yet written to the database.
pub(super) struct Reverting {
    branch: u32,
    /// The mempool on the new branch.
    transactions: Vec<Transaction>,
    /// `None` if only the clock changes.
    difference: Option<Difference>,
    /// Tells the caller that the node has moved.
    confirm: Box<dyn FnOnce()>,
}

impl Driver {
    /// Reads the checkpoint. If that fails, the node continues as before.
    pub(super) fn prepare_revert(&mut self, revert: Revert, reply: oneshot::Sender<Result<(), Error>>) {
        let difference = self.replica.store().difference(&revert);

        self.prepare(difference, revert.branch, revert.checkpoint.transactions, reply);
    }

    /// Prepares to follow the peers: the node begins at block 0 of their branch. If it cannot keep a copy of its chain,
    /// it stays where it is.
    pub(super) fn prepare_to_follow(
        &mut self,
        genesis: &Genesis,
        branch: u32,
        reply: oneshot::Sender<Result<(), Error>>,
    ) {
        let log = self.replica.log_for_branch(branch);
        let store = self.replica.store();
        let difference = store.difference_to_block_zero(genesis, branch, &log).and_then(|difference| {
            store.keep_as_old_chain(genesis)?;
            Ok(difference)
        });

        self.prepare(difference, branch, Vec::new(), reply);
    }

    /// Checks that an operator may resume the chain after `block`. Returns the latest branch that this node knows.
    pub(super) fn check_resume(&self, block: BlockId) -> Result<u32, ApiError> {
        if self.replica.hears_voting_quorum() {
            let sentence =
                "a quorum of the authorities is voting, so the chain does not need to be recovered";
            let remedy = "Run `taonet status` to check for other problems.";
            return Err(ApiError::named(Code::PolicyViolation, ErrorName::QuorumVotes, sentence, remedy));
        }
        if self.replica.head().id != block {
            let sentence = format!("the node has advanced to block {}", self.replica.head().height);
            return Err(ApiError::named(
                Code::PolicyViolation,
                ErrorName::OtherBlock,
                sentence,
                "Try again.",
            ));
        }

        let last_signed = self.replica.last_signed().map_or(0, |last| last.branch);
        Ok(self.config.network.branch.max(last_signed))
    }

    /// Prepares to resume after the last block, on a branch on which the operator knows that nobody has signed.
    pub(super) fn prepare_to_resume(
        &mut self,
        block: BlockId,
        branch: u32,
        reply: oneshot::Sender<Result<(), ApiError>>,
    ) {
        let difference = self.check_resume(block).and_then(|latest| {
            // A node without blocks follows the first node that has resumed, so it may be there already.
            let has_followed = branch == self.config.network.branch
                && self.replica.is_blank()
                && self.replica.last_signed().is_none_or(|last| last.branch < branch);
            if branch <= latest && !has_followed {
                let sentence = format!("branch number {branch} is too low: this node has already seen branch {latest}");
                return Err(ApiError::invalid(sentence, "Try again."));
            }

            // `check_resume` leaves this out, because a node may learn of the loss only when its peer has moved.
            if !self.replica.has_reason_to_resume(branch) {
                let sentence = "the node is not aware of any authority that has lost its database";
                let remedy = "Start the authorities that are not running. If one has lost its database, run `taonet \
                    net recover` for that authority first.";
                return Err(ApiError::named(Code::PolicyViolation, ErrorName::NothingLost, sentence, remedy));
            }

            Ok(self.replica.store().difference_to_new_branch(branch)?)
        });

        let waiting = self.replica.mempool().transactions().cloned().collect();
        self.prepare(difference, branch, waiting, reply);
    }

    /// Refuses a transaction that would wait for earlier nonces, if its own was read on another branch.
    pub(super) fn check_nonce(
        &self,
        transaction: &Transaction,
        nonce_branch: u32,
    ) -> Result<(), taonet_consensus::Error> {
        if nonce_branch == self.config.network.branch {
            return Ok(());
        }

        let next = self.replica.mempool().next_nonce(self.replica.store(), &transaction.body.signer);
        if transaction.body.nonce > next {
            return Err(taonet_consensus::Error::Invalid(InvalidTransaction::NonceAhead(next)));
        }
        Ok(())
    }

    /// Whether the computer's clock was set back, and the last block agrees with it instead of with the node's clock.
    pub(super) fn has_fast_clock(&mut self) -> bool {
        let Some(lead) = self.clock.lead() else { return false };
        let now = self.replica.control().clock(self.clock.now());
        let agrees =
            |time| self.replica.head().timestamp_ms.abs_diff(time) <= self.config.timing.max_drift_ms;

        self.mining.is_none() && agrees(now.saturating_sub(lead)) && !agrees(now)
    }

    /// Prepares to adopt the computer's time. That takes a new replica, because a replica's time never goes back.
    pub(super) fn prepare_to_reset_clock(&mut self) {
        self.flush();
        self.clock = Clock::new();

        self.reverting = Some(Reverting {
            branch: self.config.network.branch,
            transactions: self.replica.mempool().transactions().cloned().collect(),
            difference: None,
            confirm: Box::new(|| {
                tracing::info!("the node's clock was ahead of the chain; reset it to the system time");
            }),
        });
    }

    /// Schedules the move, or replies with the error. Sending the reply fails only if the client has disconnected.
    fn prepare<E: 'static>(
        &mut self,
        difference: Result<Difference, E>,
        branch: u32,
        transactions: Vec<Transaction>,
        reply: oneshot::Sender<Result<(), E>>,
    ) {
        match difference {
            Ok(difference) => {
                let confirm = Box::new(|| drop(reply.send(Ok(()))));
                self.reverting =
                    Some(Reverting { branch, transactions, difference: Some(difference), confirm });
            }
            Err(error) => drop(reply.send(Err(error))),
        }
    }

    /// Rewrites the database, and continues on the new branch.
    pub(super) async fn revert(mut self, reverting: Reverting) -> Result<Driver, Error> {
        let Reverting { branch, transactions, difference, confirm } = reverting;
        self.send_batch().await;

        let mut store = self.replica.into_store();
        match difference {
            Some(difference) => store.revert(difference),
            None => store.sync_wal(),
        }

        // From now on only the log says whether the node may vote.
        self.config.network.branch = branch;
        self.config.trust_empty = false;
        let surroundings = Surroundings { had_blocks: true, ..self.rejoin.surroundings() };
        let (replica, out) = open_replica(surroundings, &self.config, store, &mut self.clock)?;
        self.replica = replica;

        self.refusals.restart(self.replica.head().height.saturating_add(1));
        self.timers = Timers::default();
        self.mining = None;
        self.last_block_ms = None;
        self.check_invariants()?;

        self.join_branch(out).await?;
        for transaction in transactions {
            self.step(Incoming::Submitted(transaction), Origin::Driver).await?;
        }

        // The caller may ask for the node's state as soon as it has the reply.
        self.observe();
        confirm();
        Ok(self)
    }

    /// Moves the network to the branch of a new replica, and carries out the replica's first actions.
    pub(super) async fn join_branch(&mut self, out: Vec<Outgoing>) -> Result<(), Error> {
        self.command(Command::Branch(self.config.network.branch)).await;
        // Discard the events from the old branch, until the network confirms the move.
        while !matches!(self.network.events.recv().await, Some(Event::Branch) | None) {}

        // The new replica does not know the peers yet.
        let peers = self.network.peers.borrow().clone();
        self.carry_out(out, Origin::Driver).await?;
        for peer in peers {
            self.step(Incoming::Connected(peer), Origin::Driver).await?;
        }
        Ok(())
    }
}
