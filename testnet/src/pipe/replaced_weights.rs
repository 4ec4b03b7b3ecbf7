//! Notices when a built-in validator of a simulated network replaces the weights that a test has set for it.
//!
//! Of a validator's weights between two epochs, only the last ones count. That also holds under commit-reveal, because
//! their commits are revealed together.

use std::collections::BTreeSet;
use taonet_chain::{AccountId, Event, Hash};
use taonet_explain::Record;
use taonet_simulator::network_file::{
    NetworkSpec,
    keys::{self, KeyName},
};

/// The weights of one validator for one mechanism.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Row {
    pub(super) netuid: u16,
    mechanism: u8,
    pub(super) hotkey: AccountId,
}

#[derive(Clone)]
pub(super) struct ReplacedWeights {
    /// The netuid and the hotkey of each built-in validator.
    built_in: BTreeSet<(u16, AccountId)>,
    /// The test's transactions with such a hotkey that are in no block yet.
    sent: BTreeSet<Hash>,
    /// The test's weights that no epoch has used yet.
    unused: BTreeSet<Row>,
    /// Those that were replaced, each with its block.
    replaced: Vec<(u64, Row)>,
}

impl ReplacedWeights {
    pub(super) fn new(setup: &NetworkSpec) -> ReplacedWeights {
        let mut built_in = BTreeSet::new();
        for (netuid, subnet) in setup.numbered() {
            let validators = subnet.validators.iter().filter(|validator| validator.command.is_none());
            let hotkeys = validators.filter_map(|validator| keys::account(&validator.name, KeyName::Hot));
            built_in.extend(hotkeys.map(|hotkey| (netuid, hotkey)));
        }
        ReplacedWeights { built_in, sent: BTreeSet::new(), unused: BTreeSet::new(), replaced: Vec::new() }
    }

    /// The netuid and the hotkey of each built-in validator.
    pub(super) fn built_in(&self) -> impl Iterator<Item = (u16, AccountId)> {
        self.built_in.iter().copied()
    }

    /// Notes a transaction that no built-in neuron has sent.
    pub(super) fn note_sent(&mut self, signer: AccountId, id: Hash) {
        if self.built_in().any(|(_, hotkey)| hotkey == signer) {
            self.sent.insert(id);
        }
    }

    pub(super) fn after_block(&mut self, height: u64, block: &Record) {
        if self.sent.is_empty() && self.unused.is_empty() {
            return;
        }

        // A block's epochs run before its transactions.
        for event in &block.events {
            if let Event::EpochRan { netuid, .. } = event {
                self.unused.retain(|row| row.netuid != *netuid);
            }
        }

        for (transaction, receipt) in block.block.transactions.iter().zip(&block.receipts) {
            let is_of_test = self.sent.remove(&receipt.transaction);
            for event in receipt.events(&block.events) {
                let (Event::WeightsSet { netuid, mechanism, .. }
                | Event::TimelockedWeightsCommitted { netuid, mechanism, .. }) = *event
                else {
                    continue;
                };

                let row = Row { netuid, mechanism, hotkey: transaction.body.signer };
                if is_of_test {
                    self.unused.insert(row);
                } else if self.unused.remove(&row) {
                    self.replaced.push((height, row));
                }
            }
        }
    }

    /// The test's weights that were replaced after this block.
    pub(super) fn since(&self, height: u64) -> Vec<Row> {
        self.replaced.iter().filter(|(block, _)| *block > height).map(|(_, row)| *row).collect()
    }
}
