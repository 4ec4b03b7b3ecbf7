//! Sends waiting transactions again. Gossip sends a transaction only once, to the nodes that it can reach then.
//!
//! Rules:
//! 1. A peer that has connected gets one *page* of the mempool, as soon as it has caught up.
//! 2. In each *period* a node chooses the next page. Those of its transactions that still wait one period later go to
//!    the peers that get the status then. This covers links that lose messages without a disconnection.
//! 3. A page has at most [`MAX_RESENT`] transactions and about [`MAX_PAGE_BYTES`]. The accounts take turns.
//! 4. A page is not forwarded. Its receiver keeps the transactions, and sends them on by the same rules.
//! 5. `p2p` delivers the transactions of a page one by one, so that each counts against its sender as in gossip.

use super::Replica;
use crate::{
    interface::Acceptance,
    message::{MAX_RESENT, Message, NodeId},
    store::Store,
    timing::Time,
};
use taonet_chain::{AccountId, Transaction};

/// A page of waiting transactions that is sent again ends as soon as it has this many bytes.
const MAX_PAGE_BYTES: usize = 64 * 1024;

/// A period is two slots, in which a transaction normally enters a block, but at least this long.
const MIN_PERIOD_MS: Time = 1_000;

/// The page of this period.
#[derive(Debug, Default)]
pub(super) struct Resend {
    /// The account and nonce of each transaction.
    page: Vec<(AccountId, u64)>,
    /// The system time at which the period ends.
    due: Time,
}

impl<S: Store> Replica<S> {
    /// Sends the first page of the mempool to a peer that has just caught up.
    pub(super) fn send_waiting(&mut self, to: NodeId) {
        let page = Vec::from_iter(self.page_after(None).cloned());
        if !page.is_empty() {
            self.respond(to, Message::Waiting(page));
        }
    }

    /// At the end of a period, sends the transactions of its page that still wait, and chooses the next page.
    pub(super) fn resend_if_due(&mut self, peers: &[NodeId]) {
        let wall = self.control.wall(self.now);
        if wall < self.resend.due {
            return;
        }

        let waiting =
            self.resend.page.iter().filter_map(|(account, nonce)| self.mempool.waiting(account, *nonce));
        let overdue = Vec::from_iter(one_page(waiting).cloned());

        // The next page continues after the last account of this one.
        let page = self.page_after(self.resend.page.last().map(|(account, _)| *account));
        let page = page.map(|transaction| (transaction.body.signer, transaction.body.nonce)).collect();
        let period = self.config.timing.slot_ms.saturating_mul(2).max(MIN_PERIOD_MS);
        self.resend = Resend { page, due: wall.saturating_add(period) };

        if !overdue.is_empty() {
            for peer in peers {
                self.respond(*peer, Message::Waiting(overdue.clone()));
            }
        }
    }

    fn page_after(&self, account: Option<AccountId>) -> impl Iterator<Item = &Transaction> {
        one_page(self.mempool.transactions_after(account))
    }

    /// Adds the transactions of a peer's page to the mempool.
    pub(super) fn on_waiting(&mut self, transactions: Vec<Transaction>) -> Acceptance {
        let mut result = Acceptance::Ignore;
        for transaction in transactions {
            match self.on_transaction(transaction) {
                Acceptance::Ignore => {}
                Acceptance::Accept => result = Acceptance::Accept,
                rejection => return rejection,
            }
        }
        result
    }
}

/// Takes as many transactions as one page may have.
fn one_page<'a>(
    transactions: impl Iterator<Item = &'a Transaction>,
) -> impl Iterator<Item = &'a Transaction> {
    let mut bytes = 0;
    transactions.take(MAX_RESENT).take_while(move |transaction| {
        let has_room = bytes < MAX_PAGE_BYTES;
        bytes += transaction.size();
        has_room
    })
}
