//! What votes show about the authorities that a node cannot ask, because they are not its peers.
//!
//! A survey shows a node's peers, and whom those are connected to. If some of these nodes have not answered, the
//! network may go on behind them. An authority then counts as connected as long as its votes or blocks arrive. If all
//! have answered, the survey shows the whole network, and an authority that is not in it is absent.

use borsh::{BorshDeserialize, BorshSerialize};
use std::collections::BTreeSet;
use taonet_chain::AccountId;

/// The authorities whose votes do not arrive at one node, which has not seen the whole network.
#[derive(Clone, Debug, PartialEq, BorshSerialize, BorshDeserialize)]
struct Unheard {
    at: AccountId,
    authorities: BTreeSet<AccountId>,
}

/// What the surveying nodes know about distant authorities.
#[derive(Clone, Debug, Default, PartialEq, BorshSerialize, BorshDeserialize)]
pub(super) struct Distant(Vec<Unheard>);

impl Distant {
    pub(super) fn seen_at(at: AccountId, unheard: BTreeSet<AccountId>) -> Distant {
        Distant(vec![Unheard { at, authorities: unheard }])
    }

    /// Whether a surveying node in `group` misses no votes of `account`.
    pub(super) fn is_heard(&self, account: &AccountId, group: &[AccountId]) -> bool {
        self.0.iter().any(|unheard| group.contains(&unheard.at) && !unheard.authorities.contains(account))
    }

    pub(super) fn add(&mut self, other: Distant) {
        self.0.extend(other.0);
    }
}
