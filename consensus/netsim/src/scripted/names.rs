//! Short names for nodes and blocks, which a reader can remember more easily than keys and hashes.

use std::{cell::RefCell, collections::BTreeMap};
use taonet_chain::{AccountId, BlockId};

pub(super) struct Names {
    /// The account of each node.
    pub accounts: Vec<AccountId>,
    /// The blocks of each height, in the order in which they were first named.
    blocks: RefCell<BTreeMap<u64, Vec<BlockId>>>,
}

impl Names {
    pub(super) fn new(accounts: Vec<AccountId>) -> Names {
        Names { accounts, blocks: RefCell::default() }
    }

    /// A name such as `n2`.
    pub(super) fn node(&self, account: AccountId) -> String {
        match self.accounts.iter().position(|known| *known == account) {
            Some(node) => format!("n{node}"),
            None => account.to_string(),
        }
    }

    /// The first block for height 3 is `3a`, its first rival is `3b`, and so on.
    pub(super) fn block(&self, height: u64, id: BlockId) -> String {
        let mut blocks = self.blocks.borrow_mut();
        let rivals = blocks.entry(height).or_default();
        if !rivals.contains(&id) {
            rivals.push(id);
        }

        match rivals.iter().zip('a'..='z').find(|(rival, _)| **rival == id) {
            Some((_, letter)) => format!("{height}{letter}"),
            None => id.short(),
        }
    }

    /// The name of the block that a vote is for, or `nil`.
    pub(super) fn value(&self, height: u64, value: Option<BlockId>) -> String {
        value.map_or_else(|| "nil".to_owned(), |id| self.block(height, id))
    }
}
