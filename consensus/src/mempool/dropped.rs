//! The transactions that have left the pool without entering a block, so that a node can tell their senders why.

use std::collections::VecDeque;
use taonet_chain::{InvalidTransaction, Transaction};

/// The maximum number of dropped transactions that wait until somebody takes them. Older ones are forgotten.
pub const MAX_DROPPED: usize = 4_096;

/// Why a transaction was dropped.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Cause {
    /// It has become invalid.
    Invalid(InvalidTransaction),
    /// Another transaction of its signer has taken its place.
    Replaced,
    /// The pool was full, and needed its place.
    Evicted,
    /// It was valid before the block, but not at its place in the block.
    LeftOut,
}

/// The dropped transactions, oldest first.
#[derive(Clone, Debug, Default)]
pub(super) struct Dropped(pub(super) VecDeque<(Transaction, Cause)>);

impl Dropped {
    pub(super) fn add(&mut self, transaction: Transaction, cause: Cause) {
        if self.0.len() == MAX_DROPPED {
            self.0.pop_front();
        }
        self.0.push_back((transaction, cause));
    }
}
