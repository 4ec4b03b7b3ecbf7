//! Remembers on which branch of the chain a connection has read each nonce.
//!
//! A client reads a nonce, signs, and submits. If a revert comes in between, the nonce is too high for the new branch.
//! Such an extrinsic would wait for earlier ones that never come, and so would its client. So it is refused instead.

use std::{collections::BTreeMap, sync::Mutex};
use taonet_chain::AccountId;
use taonet_support::locked;

/// How many accounts a connection remembers. Any other counts as not read since the connection was opened.
const MAX_ACCOUNTS: usize = 1_024;

#[derive(Default)]
pub(super) struct NonceReads {
    /// The branch on which the connection was opened.
    first_branch: u32,
    /// The accounts whose nonce was last read on another branch.
    later: Mutex<BTreeMap<AccountId, u32>>,
}

impl NonceReads {
    pub(super) fn new(first_branch: u32) -> NonceReads {
        NonceReads { first_branch, later: Mutex::default() }
    }

    /// Notes that the client reads an account's nonce on this branch.
    pub(super) fn note(&self, account: AccountId, branch: u32) {
        let mut later = locked(&self.later);
        later.remove(&account);
        if branch == self.first_branch {
            return;
        }

        if later.len() == MAX_ACCOUNTS {
            later.pop_first();
        }
        later.insert(account, branch);
    }

    /// The branch from which the client has an account's nonce.
    pub(super) fn branch_of(&self, account: &AccountId) -> u32 {
        locked(&self.later).get(account).copied().unwrap_or(self.first_branch)
    }
}
