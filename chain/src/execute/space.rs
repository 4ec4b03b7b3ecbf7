//! How much of a block its transactions may use.
//!
//! Limits:
//! 1. A block has a limit on bytes and a limit on *cost*, a measure of work. The *base cost* of a transaction is
//!    `max(cost of its call, cost of its bytes)`. Some calls also pay an *entry cost* for the state entries that they
//!    touch ([`crate::fees::cost_of_entries`]).
//! 2. Calls without a fee can use at most half of a block, so that transactions with a fee always have the other half.
//! 3. Only the base cost decides whether a transaction fits into the block. Computing the entry cost takes time, and
//!    nobody would pay for that time if the transaction were then left out. As a result, the entry cost of the last
//!    transaction can take the block over its cost limit. The total always stays below twice the limit.
//! 4. An extension that runs transactions itself can have a further limit, its [`Budget`].

use crate::{
    calls,
    extensions::hooks::Budget,
    ledger::params::{Limits, Settings},
    state::StateRead,
    transaction::{MAX_TRANSACTION_BYTES, Transaction},
};

/// Tracks how much of a block's capacity its transactions have used.
pub(super) struct BlockSpace {
    limits: Limits,
    /// What all transactions have used.
    all: Used,
    /// What the transactions without a fee have used. This is a part of `all`.
    free: Used,
    pub(super) budget: Budget,
}

/// An amount of a block's capacity.
#[derive(Clone, Copy, Debug, Default)]
struct Used {
    bytes: u64,
    cost: u64,
}

impl Used {
    fn with(self, bytes: u64, cost: u64) -> Used {
        Used { bytes: self.bytes.saturating_add(bytes), cost: self.cost.saturating_add(cost) }
    }

    /// Whether bytes and cost are within the limits divided by `divisor`.
    fn fits(self, limits: &Limits, divisor: u64) -> bool {
        self.bytes <= limits.block_bytes / divisor && self.cost <= limits.block_cost / divisor
    }
}

impl BlockSpace {
    pub(super) fn new(settings: &Settings) -> BlockSpace {
        BlockSpace {
            limits: settings.limits,
            all: Used::default(),
            free: Used::default(),
            budget: Budget::new(settings),
        }
    }

    /// Whether the transaction's bytes and base cost fit into what is left.
    pub(super) fn fits(&self, state: &dyn StateRead, transaction: &Transaction) -> bool {
        let size = transaction.size();
        let cost = transaction.body.cost();
        let free = if calls::is_free(state, &transaction.body.call) {
            self.free.with(size as u64, cost)
        } else {
            self.free
        };

        // All transactions may fill the whole block, and those without a fee half of it.
        size <= MAX_TRANSACTION_BYTES
            && self.budget.covers(transaction)
            && self.all.with(size as u64, cost).fits(&self.limits, 1)
            && free.fits(&self.limits, 2)
    }

    /// Counts a transaction that has run and has used `cost`. The half for free calls is charged only the base cost.
    pub(super) fn add(&mut self, transaction: &Transaction, cost: u64, is_free: bool) {
        let size = transaction.size() as u64;
        self.all = self.all.with(size, cost);
        if is_free {
            self.free = self.free.with(size, transaction.body.cost());
        }
    }

    /// Whether the block has used more than 98% of its byte limit or of its cost limit. It is then not worth looking
    /// for smaller transactions.
    pub(super) fn is_nearly_full(&self) -> bool {
        let Limits { block_bytes, block_cost, .. } = self.limits;
        !self.all.with(block_bytes / 50, block_cost / 50).fits(&self.limits, 1)
    }
}
