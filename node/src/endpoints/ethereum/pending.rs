//! The block with the tag `pending`: the next block, with the Ethereum transactions that wait in this node's mempool.
//!
//! The node does not execute them before their block is proposed. So the pending block has no hash, receipts or logs,
//! and its state is that of the last block.

use super::{
    Endpoint,
    arguments::{Block, flag, number, take},
    blocks::{quantity, waiting},
};
use crate::endpoints::json_rpc::Answer;
use serde_json::{Value, json};
use std::sync::Arc;
use taonet_chain::Transaction;

/// The maximum number of transactions that the pending block lists.
const MAX_TRANSACTIONS: usize = 256;

/// Whether a request asks for the pending block or its transactions.
pub(super) fn is_requested(method: &str, params: &Value) -> bool {
    let methods = [
        "eth_getBlockByNumber",
        "eth_getBlockReceipts",
        "eth_getBlockTransactionCountByNumber",
        "eth_getTransactionByBlockNumberAndIndex",
    ];

    methods.contains(&method) && matches!(Block::any(&params[0]), Ok(Block::Pending))
}

impl Endpoint {
    /// Answers a request for which [`is_requested`] holds.
    pub(super) async fn answer_about_pending(self: &Arc<Self>, method: &str, params: &Value) -> Answer {
        let (mut block, transactions) = self.pending_block().await?;

        match method {
            "eth_getBlockByNumber" => {
                let is_full = flag(take::<2>(params)?[1])?;
                let all = transactions.iter().map(waiting);

                block["transactions"] = if is_full {
                    all.collect()
                } else {
                    all.map(|mut fields| fields["hash"].take()).collect()
                };
                block["uncles"] = json!([]);
                Ok(block)
            }
            "eth_getTransactionByBlockNumberAndIndex" => {
                let index: usize = number(take::<2>(params)?[1])?;
                Ok(transactions.get(index).map_or(Value::Null, waiting))
            }
            "eth_getBlockTransactionCountByNumber" => Ok(quantity(transactions.len() as u64)),
            _ => Ok(Value::Null),
        }
    }

    /// The header of the pending block as JSON, and its transactions.
    async fn pending_block(self: &Arc<Self>) -> Answer<(Value, Vec<Transaction>)> {
        // Read the head together with the mempool, so that no transaction is also in the parent block.
        let read = self.context.read_replica(|replica| {
            let mempool = replica.mempool();
            // A transaction behind a gap in its sender's nonces cannot be in the next block.
            let is_ready = |transaction: &&Transaction| {
                transaction.ethereum().is_some()
                    && transaction.body.nonce < mempool.next_nonce(replica.store(), &transaction.body.signer)
            };

            let ready = mempool.transactions().filter(is_ready).take(MAX_TRANSACTIONS);
            (replica.head().clone(), Vec::from_iter(ready.cloned()))
        });
        let (parent, transactions) = read.await?;

        let endpoint = Arc::clone(self);
        let is_empty = transactions.is_empty();
        let header = self.reader.read(move |view| {
            Ok(endpoint.chain(view).and_then(|chain| chain.pending_header(&parent, is_empty)))
        });
        Ok((header.await??, transactions))
    }
}
