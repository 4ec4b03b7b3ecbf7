//! Logs when this node gains or loses its seat among the authorities, and when it is jailed or released.

use crate::{operations::health::jail, store::RocksStore};
use taonet_chain::{
    BlockId,
    ledger::authorities::{JailTerm, jail_term},
};
use taonet_consensus::Replica;

/// What the log has said so far. It compares states instead of reading events, so it covers snapshots and reverts too.
#[derive(Default)]
pub(super) struct SeatLog {
    /// The block after which the other fields were read; `None` when the node starts.
    block: Option<BlockId>,
    has_seat: bool,
    jail: Option<JailTerm>,
}

impl SeatLog {
    pub(super) fn update(&mut self, replica: &Replica<RocksStore>) {
        let head = replica.head();
        if self.block == Some(head.id) {
            return;
        }

        let account = replica.id();
        let height = head.height;
        let has_seat = head.authorities.power(&account) > 0;
        if self.block.is_some() && has_seat != self.has_seat {
            let change = if has_seat { "gained a seat" } else { "lost its seat" };
            tracing::info!("this node has {change} in the authority set after block {height}");
        }

        let term = jail_term(replica.store(), &account);
        match term {
            _ if term == self.jail => {}
            Some(term) => tracing::warn!("{}", jail::describe("this node", &account, &term, height)),
            None => tracing::info!("this node is no longer jailed as of block {height}"),
        }

        *self = SeatLog { block: Some(head.id), has_seat, jail: term };
    }
}
