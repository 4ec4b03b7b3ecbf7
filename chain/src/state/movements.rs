//! Movements: every change of a balance, in order.
//!
//! Receipts show only some movements of TAO, but subtensor has an event for each. To provide those events, a block can
//! be executed again with recording turned on ([`crate::execute::movements`]).
//!
//! Rules:
//! 1. Recording changes no result, and is off when a block is built or checked.
//! 2. An *attempt* is a group of writes that is reverted if it fails. Its movements are then dropped too.

use super::Overlay;
use crate::crypto::AccountId;
use taonet_subnets::amount::Tao;

/// A change of a balance or of the issuance, or a mark between such changes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[allow(missing_docs)]
pub enum Movement {
    /// New TAO was created. Deposits follow.
    Minted(Tao),
    /// TAO went from one account to another.
    Transfer { from: AccountId, to: AccountId, amount: Tao },
    /// An account got TAO that was minted or withdrawn.
    Deposit { who: AccountId, amount: Tao },
    /// An account paid TAO that is then deposited or destroyed.
    Withdraw { who: AccountId, amount: Tao },
    /// A part of an account's free balance became reserved.
    Reserved { who: AccountId, amount: Tao },
    /// A part of an account's reserved balance became free.
    Unreserved { who: AccountId, amount: Tao },
    /// The next transfer or deposit creates this account.
    Created { account: AccountId, balance: Tao },
    /// The next transfer or withdrawal removes this account, and destroys the `dust` that is left in it.
    Removed { account: AccountId, dust: Tao },
    /// The next UID earned this alpha in the mechanism with this index. Only subnets with several mechanisms say so.
    Mined { netuid: u16, index: u16, amount: u64 },
    /// The fee of a transaction is paid. The movements of its call follow.
    EndOfFee,
    /// A call in the batch of an extrinsic has ended.
    EndOfItem,
    /// The block step or a transaction has ended.
    EndOfPart,
}

/// The movements so far.
#[derive(Default)]
pub(crate) struct Movements {
    all: Vec<Movement>,
    /// The number of movements at the start of each open attempt.
    marks: Vec<usize>,
}

impl Movements {
    /// Called when an attempt begins.
    pub(super) fn begin(&mut self) {
        self.marks.push(self.all.len());
    }

    /// Called when the innermost attempt ends. Unless `keeps` is true, its movements are dropped.
    pub(super) fn end(&mut self, keeps: bool) {
        let Some(mark) = self.marks.pop() else { return };
        if !keeps {
            self.all.truncate(mark);
        }
    }
}

impl Overlay<'_> {
    /// Turns recording on or off. No attempt may be open.
    pub(crate) fn recording(mut self, is_on: bool) -> Self {
        self.movements = is_on.then(Movements::default);
        self
    }

    pub(crate) fn is_recording(&self) -> bool {
        self.movements.is_some()
    }

    /// Appends movements, if recording is on.
    pub(crate) fn record(&mut self, movements: impl IntoIterator<Item = Movement>) {
        if let Some(recorded) = &mut self.movements {
            recorded.all.extend(movements);
        }
    }

    /// Ends the recording, and returns the movements.
    pub(crate) fn take_movements(&mut self) -> Vec<Movement> {
        self.movements.take().unwrap_or_default().all
    }
}
