//! Follows the chain for a subscription or a filter. A [`Watch`] remembers the next height, not a queue of blocks, so
//! it reports every block once and in order.
//!
//! A watch is always inside a `Filter` (`filters.rs`), which calls `Watch::advance` and moves `next` back after a
//! revert. A client polls a filter itself. For a subscription, the WebSocket connection calls `Endpoint::subscribe`
//! once, and then `Endpoint::news` whenever the chain has reached the height that `Watch::next` returns.

use super::{
    Endpoint,
    arguments::{Block, number, require},
    blocks::{Chain, waiting},
    logs::Query,
    submission::Accepted,
};
use crate::endpoints::json_rpc::{Answer, hex_text};
use serde_json::Value;
use std::sync::{Arc, Mutex};
use taonet_chain::Hash;
use taonet_support::locked;

/// The maximum number of blocks in one report of a filter or an Ethereum subscription. The next report continues there.
const MAX_BLOCKS_REPORTED: u64 = 1_024;
/// A report also ends after this much work, in the units of `MAX_SEARCHED`.
const MAX_WORK_REPORTED: usize = 20_000;

/// What a client wants to be told.
#[derive(Clone)]
pub(super) enum Topic {
    Headers,
    BlockHashes,
    Logs(Arc<Query>),
    /// The transactions that this node accepts, from the number `next` on: in full, or their hashes.
    Accepted {
        next: u64,
        is_full: bool,
    },
}

/// A topic, and how far it has been reported.
#[derive(Clone)]
pub(super) struct Watch {
    pub(super) topic: Topic,
    /// The height of the next block to report.
    pub(super) next: u64,
    accepted: Arc<Mutex<Accepted>>,
}

impl Topic {
    pub(super) fn logs(filter: &Value) -> Answer<Topic> {
        let query = Query::read(filter)?;
        query.check_for_watch()?;
        Ok(Topic::Logs(Arc::new(query)))
    }
}

impl Watch {
    /// There is something to report as soon as the chain has reached this height.
    pub(super) fn next(&self) -> u64 {
        // Pending transactions do not depend on a height: 0 means that one is due now, and `u64::MAX` that none is.
        match self.topic {
            Topic::Accepted { next, .. } if next < locked(&self.accepted).next => 0,
            Topic::Accepted { .. } => u64::MAX,
            _ => self.next,
        }
    }

    /// Moves on towards the last block. Returns the new reports, each with the height of its block.
    pub(super) fn advance(&mut self, chain: &Chain<'_>) -> Answer<Vec<(u64, Value)>> {
        // Pending transactions belong to no block, so they are reported with the height 0.
        if let Topic::Accepted { next, is_full } = &mut self.topic {
            let accepted = locked(&self.accepted);
            let new = accepted.since(std::mem::replace(next, accepted.next));
            drop(accepted);

            let show = |(hash, whole): (Hash, Arc<_>)| {
                if *is_full { (0, waiting(&whole)) } else { (0, hex_text(&hash.0).into()) }
            };
            return Ok(new.into_iter().map(show).collect());
        }

        let mut news = Vec::new();
        let mut work = 0;
        let mut height = self.next;
        while height <= chain.head.height
            && height - self.next < MAX_BLOCKS_REPORTED
            && work < MAX_WORK_REPORTED
        {
            let reports = self.reports_of_block(chain, height, &mut work)?;
            news.extend(reports.into_iter().map(|report| (height, report)));
            height += 1;
        }

        self.next = height;
        Ok(news)
    }

    /// The matching logs, the header or the hash of one block. Adds the cost of reading it to `work`.
    fn reports_of_block(&self, chain: &Chain<'_>, height: u64, work: &mut usize) -> Answer<Vec<Value>> {
        if let Topic::Logs(query) = &self.topic {
            let is_early = matches!(query.from, Block::Number(first) if height < first);
            let is_late =
                matches!(query.to, Block::Number(last) if height > last) || query.to == Block::Earliest;
            if is_early || is_late {
                return Ok(Vec::new());
            }
            return query.in_block(chain, height, work);
        }

        let mut header = chain.block(Block::Number(height), None)?;
        *work += number::<usize>(&header["size"])? / 64;

        let wants_header = matches!(self.topic, Topic::Headers);
        Ok(vec![if wants_header { header } else { header["hash"].take() }])
    }
}

impl Endpoint {
    /// Watches the blocks after `chain`'s last one.
    pub(super) fn watch(&self, chain: &Chain<'_>, topic: Topic) -> Watch {
        Watch {
            topic,
            next: chain.head.height.saturating_add(1),
            accepted: Arc::clone(&self.filters.accepted),
        }
    }

    /// The topic of the transactions that this node accepts from now on.
    pub(super) fn accepted(&self, is_full: &Value) -> Answer<Topic> {
        require(
            is_full.is_null() || is_full.is_boolean(),
            "pass true for full transactions, or false for hashes",
        )?;
        Ok(Topic::Accepted { next: locked(&self.filters.accepted).next, is_full: is_full == true })
    }
}
