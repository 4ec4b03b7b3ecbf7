//! Blocks, transactions, receipts and logs as Ethereum's tools read them.
//!
//! Rules:
//! 1. A block has its own height and hash, and lists only its Ethereum transactions. Its roots and its miner are zero.
//! 2. A bloom filter has all bits if there are logs, so that no tool skips them.

use super::{address, list, number, quantity, word};
use crate::{
    ApiError,
    json_rpc::{Answer, RpcError, hex_text},
    rpc::{Context, StoredBlock},
    store::View,
};
use serde_json::{Value, json};
use std::collections::BTreeSet;
use taonet_chain::{
    Event, Hash, Head, Signature,
    contracts::{Address, Message, TransactionType, wei},
    ethereum::keccak,
};

/// Blocks and events that one `eth_getLogs` reads; 64 bytes of a log or of a block with a match count as one more.
const MAX_SEARCHED: usize = 200_000;
/// Logs in its answer.
const MAX_LOGS: usize = 10_000;
/// The events of a transaction from which its receipt is a slow read.
const MANY_EVENTS: u32 = 500;

/// Whether the receipt of a transaction takes long to write.
pub(super) fn has_long_receipt(view: &View<'_>, hash: Hash) -> Result<bool, ApiError> {
    let Some(location) = view.location_of(&hash)? else { return Ok(false) };
    let receipts = view.results(location.height)?.map(|results| results.receipts).unwrap_or_default();
    Ok(receipts.get(location.position as usize).is_some_and(|receipt| receipt.event_count >= MANY_EVENTS))
}

/// The blocks of a snapshot.
pub(super) struct Chain<'a> {
    pub(super) view: &'a View<'a>,
    pub(super) context: &'a Context,
    pub(super) head: Head,
}

/// An Ethereum transaction in its block.
struct Included<'a> {
    /// The hash and the height of the block.
    block: (Hash, u64),
    index: u64,
    hash: Hash,
    nonce: u64,
    message: &'a Message,
    signature: &'a Signature,
    succeeded: bool,
    to: Address,
    gas_price: Value,
    gas_used: u64,
    cumulative_gas: u64,
    /// Each log with its index in the block.
    logs: Vec<(u64, Log<'a>)>,
}

/// The address, the topics and the data of a log.
type Log<'a> = (&'a Address, &'a [Hash], &'a [u8]);

fn as_log(event: &Event) -> Option<Log<'_>> {
    if let Event::ContractLog { address, topics, data } = event {
        Some((address, topics, data))
    } else {
        None
    }
}

impl Chain<'_> {
    pub(super) fn gas_price(&self) -> Value {
        quantity(wei(self.context.genesis.limits.gas_price()))
    }

    /// The height that a tag, a number, a hash, or an object of EIP-1898 names.
    pub(super) fn height(&self, tag: &Value) -> Answer<u64> {
        let tag = tag.get("blockNumber").or(tag.get("blockHash")).unwrap_or(tag);
        match tag.as_str() {
            None if tag.is_null() => Ok(self.head.height),
            Some("latest" | "safe" | "finalized" | "pending") => Ok(self.head.height),
            Some("earliest") => Ok(self.context.genesis.height),
            Some(text) if text.len() == 66 => self
                .height_of(word(tag)?)?
                .ok_or_else(|| RpcError::params("this node has no block with this hash")),
            _ => number(tag),
        }
    }

    pub(super) fn height_of(&self, hash: Hash) -> Answer<Option<u64>> {
        let of_genesis = (hash == self.context.network.genesis).then_some(self.context.genesis.height);
        Ok(self.view.height_of(&hash)?.or(of_genesis))
    }

    pub(super) fn hash_and_time(&self, height: u64) -> Answer<(Hash, u64)> {
        Ok(if height == self.head.height {
            (self.head.id, self.head.timestamp_ms)
        } else if height == self.context.genesis.height {
            (self.context.network.genesis, self.context.genesis.timestamp_ms)
        } else {
            let header = StoredBlock::read(self.view, height)?.committed.block.header;
            (header.id(), header.timestamp_ms)
        })
    }

    /// A block with its transactions in full, or with their hashes.
    pub(super) fn block(&self, height: u64, is_full: bool) -> Answer {
        let genesis = &self.context.genesis;
        if !(genesis.height..=self.head.height).contains(&height) {
            return Ok(Value::Null);
        }
        let stored = (height > genesis.height).then(|| StoredBlock::read(self.view, height)).transpose()?;
        let all = stored.as_ref().map(|stored| self.included(stored)).unwrap_or_default();
        let block = stored.as_ref().map(|stored| &stored.committed.block);
        let parent = hex_text(&block.map_or(Hash::ZERO, |block| block.header.parent).0);
        let ((hash, timestamp_ms), zero) = (self.hash_and_time(height)?, hex_text(&[0; 32]));
        let show =
            |one: &Included<'_>| if is_full { one.transaction() } else { hex_text(&one.hash.0).into() };
        Ok(json!({
            "number": quantity(height), "hash": hex_text(&hash.0), "parentHash": parent, "mixHash": parent,
            "timestamp": quantity(timestamp_ms / 1_000), "baseFeePerGas": self.gas_price(),
            "gasLimit": quantity(genesis.limits.block_gas()),
            "gasUsed": quantity(all.last().map_or(0, |last| last.cumulative_gas)),
            "size": quantity(block.and_then(|block| borsh::object_length(block).ok()).unwrap_or(0) as u64),
            "transactions": all.iter().map(show).collect::<Value>(),
            "logsBloom": bloom(all.iter().any(|one| !one.logs.is_empty())),
            "stateRoot": zero, "transactionsRoot": zero, "receiptsRoot": zero, "miner": Address::default(),
            "difficulty": "0x0", "nonce": hex_text(&[0; 8]), "extraData": "0x",
            "blobGasUsed": "0x0", "excessBlobGas": "0x0", "uncles": [], "sha3Uncles": hex_text(&keccak(&[0xc0]).0),
        }))
    }

    /// The transaction with a hash, or its receipt; `null` until it is in a block.
    pub(super) fn find(&self, hash: Hash, as_receipt: bool) -> Answer {
        let Some(location) = self.view.location_of(&hash)? else { return Ok(Value::Null) };
        let stored = StoredBlock::read(self.view, location.height)?;
        let show = if as_receipt { Included::receipt } else { Included::transaction };
        Ok(self.included(&stored).iter().find(|one| one.hash == hash).map_or(Value::Null, show))
    }

    pub(super) fn logs(&self, filter: &Value) -> Answer {
        let end = |name| {
            self.height(filter.get("blockHash").filter(|hash| !hash.is_null()).unwrap_or(&filter[name]))
        };
        let first = end("fromBlock")?.max(self.context.genesis.height.saturating_add(1));
        let addresses = BTreeSet::from_iter(list(&filter["address"], address)?);
        let wanted = list(&filter["topics"], |choices| list(choices, word).map(BTreeSet::from_iter))?;
        let matches = |(address, topics, _): &Log<'_>| {
            (addresses.is_empty() || addresses.contains(*address))
                && wanted.len() <= topics.len()
                && wanted
                    .iter()
                    .zip(*topics)
                    .all(|(choices, topic)| choices.is_empty() || choices.contains(topic))
        };
        let (mut found, mut searched) = (Vec::new(), 0);
        for height in first..=end("toBlock")?.min(self.head.height) {
            if searched > MAX_SEARCHED || found.len() > MAX_LOGS {
                let text = format!("the block range is too large; ask for {first} to {} first", height - 1);
                return Err(RpcError::new(-32005, text));
            }
            // For a block that is no longer kept, `StoredBlock` has the error.
            if let Some(results) = self.view.results(height)? {
                searched += results.search_cost();
                if !results.events.iter().filter_map(as_log).any(|log| matches(&log)) {
                    continue;
                }
            }
            let stored = StoredBlock::read(self.view, height)?;
            searched += borsh::object_length(&stored.committed).unwrap_or(0) / 64;
            for one in self.included(&stored) {
                found.extend(one.logs.iter().filter(|(_, log)| matches(log)).map(|log| one.log(log)));
            }
        }
        Ok(found.into())
    }

    fn included<'s>(&self, StoredBlock { committed, results }: &'s StoredBlock) -> Vec<Included<'s>> {
        let block = (committed.block.id(), committed.block.header.height);
        let (mut all, mut cumulative_gas, mut next_log) = (Vec::new(), 0u64, 0);
        for (transaction, receipt) in committed.block.transactions.iter().zip(&results.receipts) {
            let events = receipt.events(&results.events);
            let Some((message, signature)) = transaction.ethereum() else { continue };
            let Some(&Event::EthereumExecuted { hash, to, gas_used, .. }) = events.last() else { continue };
            let logs: Vec<_> = (next_log..).zip(events.iter().filter_map(as_log)).collect();
            next_log += logs.len() as u64;
            cumulative_gas = cumulative_gas.saturating_add(gas_used);
            all.push(Included {
                block,
                index: all.len() as u64,
                hash,
                nonce: transaction.body.nonce,
                message,
                signature,
                succeeded: receipt.result.is_ok(),
                to,
                gas_price: quantity(wei(message.gas_price(&self.context.genesis.limits))),
                gas_used,
                cumulative_gas,
                logs,
            });
        }
        all
    }
}

impl Included<'_> {
    fn transaction(&self) -> Value {
        let (message, (r, s)) = (self.message, self.signature.0.split_at(32));
        let long = |bytes| format!("0x{}", hex::encode(bytes).trim_start_matches('0'));
        let mut fields = json!({
            "hash": hex_text(&self.hash.0), "type": quantity(message.kind as u8), "chainId": quantity(message.chain_id),
            "nonce": quantity(self.nonce), "from": message.from, "to": message.to, "value": quantity(message.value),
            "input": hex_text(&message.input), "gas": quantity(message.gas_limit),
            "gasPrice": quantity(message.max_fee), "v": quantity(message.v()), "r": long(r), "s": long(s),
        });
        if message.kind != TransactionType::Legacy {
            let entry = |(address, keys): &(Address, Vec<Hash>)| {
                let keys = words(keys);
                json!({ "address": address, "storageKeys": keys })
            };
            fields["accessList"] = message.access_list.iter().map(entry).collect();
            fields["yParity"] = quantity(message.y_parity);
        }
        if message.kind == TransactionType::DynamicFee {
            fields["gasPrice"] = self.gas_price.clone();
            fields["maxFeePerGas"] = quantity(message.max_fee);
            fields["maxPriorityFeePerGas"] = quantity(message.max_priority_fee);
        }
        self.with_place(fields)
    }

    fn receipt(&self) -> Value {
        let Message { kind, from, to, .. } = *self.message;
        let mut fields = json!({
            "transactionHash": hex_text(&self.hash.0), "type": quantity(kind as u8), "from": from, "to": to,
            "status": quantity(self.succeeded), "contractAddress": to.is_none().then_some(self.to),
            "gasUsed": quantity(self.gas_used), "cumulativeGasUsed": quantity(self.cumulative_gas),
            "effectiveGasPrice": self.gas_price, "logsBloom": bloom(!self.logs.is_empty()),
        });
        fields["logs"] = self.logs.iter().map(|log| self.log(log)).collect();
        self.with_place(fields)
    }

    fn log(&self, (index, (address, topics, data)): &(u64, Log<'_>)) -> Value {
        self.with_place(json!({
            "transactionHash": hex_text(&self.hash.0), "logIndex": quantity(*index), "removed": false,
            "address": address, "topics": words(topics), "data": hex_text(data),
        }))
    }

    fn with_place(&self, mut fields: Value) -> Value {
        fields["blockHash"] = hex_text(&self.block.0.0).into();
        fields["blockNumber"] = quantity(self.block.1);
        fields["transactionIndex"] = quantity(self.index);
        fields
    }
}

fn words(words: &[Hash]) -> Value {
    words.iter().map(|word| hex_text(&word.0)).collect()
}

fn bloom(has_logs: bool) -> String {
    hex_text(&[if has_logs { 0xff } else { 0 }; 256])
}
