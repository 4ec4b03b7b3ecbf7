//! Keeps the blocks that a visitor has mined out of a shared network. Every node has the development keys, so a visitor
//! can make blocks with valid certificates on a node of their own.
//!
//! Joined nodes keep them out too. When the owner has started anew from a state file, one of them may still have the
//! blocks that followed it before, and would pass them on to those that have just dropped theirs.

use super::{Driver, mining::DEVELOPMENT_KEYS};
use taonet_consensus::{Message, NodeId};

impl Driver {
    /// Whether a peer says that it has further blocks, although it is neither an authority nor a node of the owner.
    /// Blocks are only fetched from a peer that has said so.
    pub(super) fn is_visitors_offer(&self, from: &NodeId, message: &Message) -> bool {
        self.is_shared
            && matches!(message, Message::Status(status) if status.height > self.replica.agreement().height())
            && self.replica.head().authorities.power(from) == 0
            && DEVELOPMENT_KEYS.iter().all(|key| key.account() != *from)
    }
}
