//! What a caller needs to run neurons of its own on a [`Sim`], as the Python package does.

use super::{HarnessError, Sim};
use crate::explain::{Record, payout::Payout};
use std::{collections::BTreeMap, sync::Arc};
use taonet_chain::{AccountId, Call, Event, Hash, Keypair};
use taonet_subnets::amount::Tao;

impl Sim {
    /// Signs a call with any key, and adds it to the mempool.
    ///
    /// # Errors
    /// The mempool refuses the transaction.
    pub fn send_as(&mut self, key: &Keypair, call: Call) -> Result<Hash, HarnessError> {
        let sent = self.now.send(key, call, Tao::ZERO);
        sent.map_err(|reason| HarnessError::Refused { who: self.view().name_of(&key.account()), reason })
    }

    /// Gives a name to an account that the description does not have. Tables and explanations show it.
    pub fn name(&mut self, account: AccountId, name: &str) {
        Arc::make_mut(&mut self.directory).names.add(Some(account), name);
    }

    /// Stops the neurons of the description that have this name, or lets them continue. A stopped neuron keeps its UID,
    /// but neither answers nor sends calls.
    pub fn set_stopped(&mut self, name: &str, is_stopped: bool) {
        self.now.participants.set_stopped(&self.directory.setup, name, is_stopped);
    }

    /// Makes a block, and returns what its epochs have paid, by netuid.
    #[doc(hidden)]
    pub fn run_block_with_payouts(&mut self) -> BTreeMap<u16, Payout> {
        self.now.make_block(true)
    }

    /// The last block with its results.
    #[doc(hidden)]
    pub fn last_block(&self) -> Option<&Record> {
        self.now.history.get(self.height())
    }

    /// The events of the last block.
    pub fn last_events(&self) -> &[Event] {
        self.now.history.get(self.height()).map_or(&[], |record| &record.events)
    }
}
