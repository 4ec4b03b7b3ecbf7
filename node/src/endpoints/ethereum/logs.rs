//! Searches the logs of contracts, in those blocks of a range that exist.
//!
//! `Query::read` parses a client's filter object. `eth_getLogs` and `eth_getFilterLogs` then call `search`, which
//! fails if the range takes too much work. Filters and subscriptions call `check_for_watch` once, and `in_block` for
//! each new block; `watch.rs` applies the range for them.

use super::{
    arguments::{Block, address, fields, hash, list, optional, require},
    blocks::{Chain, Log, as_log},
};
use crate::{
    endpoints::json_rpc::{Answer, RpcError, note},
    rpc::StoredBlock,
};
use serde_json::Value;
use std::collections::BTreeSet;
use taonet_chain::{Hash, contracts::Address};

/// The maximum amount of work for one `eth_getLogs` or `eth_feeHistory`. Each block, receipt and event that is read
/// costs one unit. Every 64 bytes of log data cost another unit. If a block has a matching log, every 64 bytes of that
/// block also cost a unit.
pub(super) const MAX_SEARCHED: usize = 200_000;
/// The number of logs at which `eth_getLogs` stops searching and asks for a smaller range.
const MAX_LOGS: usize = 10_000;
/// The maximum number of addresses and topics that a filter or a subscription can name, in total.
const MAX_CHOICES: usize = 1_024;

/// Which logs a client wants.
#[derive(Clone, Debug)]
pub(super) struct Query {
    pub(super) from: Block,
    pub(super) to: Block,
    /// An empty set matches every address.
    addresses: BTreeSet<Address>,
    /// The choices for each position. An empty set matches every topic.
    topics: Vec<BTreeSet<Hash>>,
}

impl Query {
    pub(super) fn read(filter: &Value) -> Answer<Query> {
        let names = ["fromBlock", "toBlock", "blockHash", "address", "topics"];
        let [from, to, block, addresses, topics] = fields(filter, "a filter", names)?;
        let both = "cannot specify both blockHash and fromBlock/toBlock, choose one or the other";
        require(block.is_null() || from.is_null() && to.is_null(), both)?;

        // An end of the range that is not given is the block with `blockHash`, or else the last block.
        let block = optional(block, Block::hashed)?.unwrap_or(Block::Latest);
        let end = |value| optional(value, Block::any).map(|end| end.unwrap_or(block));
        let from = end(from)?;
        let to = end(to)?;

        let choices = |value: &Value| -> Answer<BTreeSet<Hash>> {
            // A `null` among the choices matches every topic.
            let choices = list(value, |topic| optional(topic, hash))?;
            Ok(choices.into_iter().collect::<Option<_>>().unwrap_or_default())
        };
        let addresses = BTreeSet::from_iter(list(addresses, address)?);
        let topics = list(topics, choices)?;
        require(
            topics.len() <= 4,
            "a log has at most 4 topics; use a nested list to match any of several values",
        )?;

        Ok(Query { from, to, addresses, topics })
    }

    /// Checks a query that the node is to keep, for a filter or a subscription.
    pub(super) fn check_for_watch(&self) -> Answer<()> {
        match (self.from, self.to) {
            (Block::Hash(_), _) | (_, Block::Hash(_)) => {
                return Err(RpcError::params("only eth_getLogs takes blockHash"));
            }
            (Block::Number(first), Block::Number(last)) => {
                require(first <= last, "invalid block range params: fromBlock is after toBlock")?;
            }
            _ => {}
        }

        let count = self.addresses.len() + self.topics.iter().map(BTreeSet::len).sum::<usize>();
        require(
            count <= MAX_CHOICES,
            &format!("a filter can specify at most {MAX_CHOICES} addresses and topics"),
        )
    }

    fn matches(&self, (address, topics, _): &Log<'_>) -> bool {
        let fits = |(choices, topic): (&BTreeSet<Hash>, &Hash)| choices.is_empty() || choices.contains(topic);
        (self.addresses.is_empty() || self.addresses.contains(*address))
            // A log needs a topic at every position that the query has, even where any topic would do.
            && self.topics.len() <= topics.len()
            && self.topics.iter().zip(*topics).all(fits)
    }

    /// The answer to `eth_getLogs`.
    pub(super) fn search(&self, chain: &Chain<'_>) -> Answer {
        // The pending block has not been executed, so it has no logs.
        if self.from == Block::Pending {
            return Ok(Value::Array(Vec::new()));
        }

        let height = |block| match block {
            Block::Number(height) => Ok(height),
            _ => chain.height(block),
        };
        let first = height(self.from)?;
        let last = height(self.to)?;

        if first > last || last > chain.head.height {
            note(
                "the log range is reversed or ends after the latest block; searching only the blocks that exist",
            );
        }

        // The genesis has no logs.
        let last = last.min(chain.head.height);
        let first = first.max(chain.context.genesis.height.saturating_add(1));

        let mut found = Vec::new();
        let mut searched = 0;
        let mut height = chain.view.skip_to_logs(first)?;
        while height <= last {
            if searched > MAX_SEARCHED || found.len() > MAX_LOGS {
                let text =
                    format!("the block range is too large; request blocks {first} to {} first", height - 1);
                return Err(RpcError::new(-32005, text));
            }
            found.extend(self.in_block(chain, height, &mut searched)?);
            height = chain.view.skip_to_logs(height + 1)?;
        }
        Ok(found.into())
    }

    /// The matching logs of one block. Adds the work to `searched`.
    pub(super) fn in_block(
        &self,
        chain: &Chain<'_>,
        height: u64,
        searched: &mut usize,
    ) -> Answer<Vec<Value>> {
        if chain.view.skip_to_logs(height)? > height {
            *searched += 1;
            return Ok(Vec::new());
        }

        // The results alone show whether a log matches, so most blocks need not be read. If the block is no longer
        // kept, `StoredBlock::read` below returns the error.
        if let Some(results) = chain.view.results(height)? {
            *searched += results.search_cost();
            if !results.events.iter().filter_map(as_log).any(|log| self.matches(&log)) {
                return Ok(Vec::new());
            }
        }

        let stored = StoredBlock::read(chain.view, height)?;
        *searched += borsh::object_length(&stored.committed).unwrap_or(0) / 64;
        let mut found = Vec::new();
        for included in chain.included(&stored) {
            found.extend(
                included.logs.iter().filter(|(_, log)| self.matches(log)).map(|log| included.log(log)),
            );
        }
        Ok(found)
    }
}
