//! The Ethereum endpoint: JSON-RPC by `POST /`. It shares the address, TLS, token and limits of the gRPC API.
//!
//! Rules:
//! 1. Every block is final, so `latest`, `safe`, `finalized` and `pending` all name the last block. The one exception
//!    is a request for the `pending` nonce, which also counts the transactions in the mempool.
//! 2. A request costs the client nothing, but a contract call can take as long as executing a whole block. So contract
//!    calls run one at a time, as *slow reads* ([`StateReader::read_slow`]). Searching the logs is a slow read too, and
//!    so is reading a receipt with many logs.
//! 3. There are no filters and no subscriptions; tools fall back to polling for logs.
//! 4. A block has the same height and hash as in the gRPC API, and lists only its Ethereum transactions. The Merkle
//!    roots and the `miner` field of a block are zero.
//! 5. If there are logs, all bits of the bloom filter are set, so that no tool skips the logs.

use crate::{
    ApiError,
    driver::Request,
    json_rpc::{Answer, RpcError, hex_text, parse, parse_hex, response},
    rpc::{AddressQueues, Context, History, MAX_ANSWER_BYTES, StateReader, StoredBlock},
    store::View,
};
use axum::{
    body::{Body, to_bytes},
    http::header::CONTENT_TYPE,
    response::{IntoResponse, Response},
};
use serde_json::{Value, json};
use std::{collections::BTreeSet, sync::Arc};
use taonet_chain::{
    BlockContext, CallError, Event, Hash, Head, InvalidTransaction, Signature,
    contracts::{self, Address, Environment, Execution, Message, TransactionType, wei},
    ethereum::keccak,
    ledger::{
        accounts,
        contracts::{chain_id, storage},
        params::{Settings, settings},
    },
};
use taonet_consensus::Error;
use tokio::sync::Semaphore;

/// The maximum length of a message. It is twice the length of the longest hex-encoded transaction.
const MAX_MESSAGE_BYTES: usize = 128 << 10;
/// The maximum number of messages that are answered concurrently. Further messages wait before they are parsed.
const MAX_MESSAGES: usize = 64;
/// The maximum number of messages from one IP address that are answered concurrently. The limit keeps one client's
/// batches from blocking other clients.
const MAX_MESSAGES_PER_ADDRESS: usize = 4;
/// The maximum number of JSON values in a message: enough for a batch of a few hundred calls.
const MAX_VALUES: usize = 4_096;
/// Once the answers to a batch add up to this many bytes, the remaining requests of the batch are refused.
const MAX_BATCH_BYTES: usize = 1 << 20;
/// The maximum number of blocks, and of percentiles, in an answer of `eth_feeHistory`.
const MAX_FEE_HISTORY: u64 = 100;

pub(crate) struct Endpoint {
    context: Arc<Context>,
    reader: Arc<StateReader>,
    history: Arc<History>,
    messages: Semaphore,
    /// Limits the number of messages that wait for a slow read. A quarter of [`MAX_MESSAGES`] therefore stays available
    /// for other requests, such as new transactions.
    slow: Semaphore,
    addresses: AddressQueues,
}

impl Endpoint {
    pub(crate) fn new(context: Arc<Context>, reader: Arc<StateReader>, history: Arc<History>) -> Endpoint {
        Endpoint {
            context,
            reader,
            history,
            messages: Semaphore::new(MAX_MESSAGES),
            slow: Semaphore::new(MAX_MESSAGES / 4 * 3),
            addresses: AddressQueues::new(MAX_MESSAGES_PER_ADDRESS),
        }
    }

    /// Answers a request, or a batch of them.
    pub(crate) async fn serve(self: Arc<Self>, body: Body) -> Response {
        let text =
            self.answer_all(body).await.unwrap_or_else(|error| response(&Value::Null, Err(error)).to_vec());
        ([(CONTENT_TYPE, "application/json")], text).into_response()
    }

    async fn answer_all(self: &Arc<Self>, body: Body) -> Answer<Vec<u8>> {
        let bytes = to_bytes(body, MAX_MESSAGE_BYTES).await.map_err(|_| {
            RpcError::new(-32600, format!("the message is incomplete or exceeds {MAX_MESSAGE_BYTES} bytes"))
        })?;
        let _permits = (self.addresses.enter().await, self.messages.acquire().await);
        let (requests, is_batch) = parse(&String::from_utf8_lossy(&bytes), MAX_VALUES)?;
        let mut text = Vec::new();
        for request in requests {
            text.extend(is_batch.then_some(if text.is_empty() { b'[' } else { b',' }));
            let part = if text.len() < MAX_BATCH_BYTES {
                Some(response(&request, self.answer(&request).await))
            } else {
                None
            };
            let part = part.filter(|part| text.len() + part.len() <= MAX_ANSWER_BYTES);
            text.extend_from_slice(&part.unwrap_or_else(|| response(&request, Err(RpcError::too_long()))));
        }
        text.extend(is_batch.then_some(b']'));
        Ok(text)
    }

    async fn answer(self: &Arc<Self>, request: &Value) -> Answer {
        let (method, params) = (request["method"].as_str().unwrap_or_default(), &request["params"]);
        match method {
            "eth_sendRawTransaction" => self.submit(&bytes(&params[0])?).await,
            "eth_getTransactionCount" if params[1] == "pending" => {
                let account = address(&params[0])?.account();
                Ok(quantity(self.context.ask(|reply| Request::NextNonce { account, reply }).await?))
            }
            _ => {
                let is_slow = if method == "eth_getTransactionReceipt" {
                    let hash = word(&params[0])?;
                    self.reader.read(move |view| has_long_receipt(view, hash)).await?
                } else {
                    matches!(method, "eth_call" | "eth_estimateGas" | "eth_getLogs")
                };
                let (endpoint, method, params) = (Arc::clone(self), method.to_owned(), params.clone());
                let read = move |view: &View<'_>| Ok(endpoint.read(view, &method, &params));
                if !is_slow {
                    return self.reader.read(read).await?;
                }
                let busy = |_| RpcError::new(-32005, "too many contract calls are waiting; try again later");
                let _waiting = self.slow.try_acquire().map_err(busy)?;
                self.reader.read_slow(read).await?
            }
        }
    }

    async fn submit(&self, bytes: &[u8]) -> Answer {
        let decoded = contracts::decode(self.context.network.genesis, &self.context.genesis.limits, bytes);
        let transaction = Box::new(decoded.map_err(|error| RpcError::params(error.to_string()))?);
        let hash = contracts::hash(&transaction).unwrap_or_default();
        let error = match self.context.ask(|reply| Request::Submit { transaction, reply }).await? {
            Ok(()) | Err(Error::Known) => return Ok(hex_text(&hash.0).into()),
            Err(error) => error,
        };
        // Wallets recognize these errors by the wording that go-ethereum uses.
        let (words, remedy) = match error {
            Error::Invalid(InvalidTransaction::NonceUsed(_)) => ("nonce too low", error.remedy()),
            Error::Invalid(InvalidTransaction::CannotPayFee { .. }) => ("insufficient funds", error.remedy()),
            Error::Invalid(InvalidTransaction::Call(CallError::TooMuchForABlock)) => {
                ("exceeds block gas limit", "Lower the gas limit.")
            }
            Error::AccountFull | Error::MempoolFull => {
                ("transaction refused", "Wait for the next block, or raise the priority fee.")
            }
            _ => ("transaction refused", error.remedy()),
        };
        Err(RpcError::new(-32000, format!("{words}: {}. {remedy}", error.to_string().trim_end_matches('.'))))
    }

    fn read(&self, view: &View<'_>, method: &str, params: &Value) -> Answer {
        let chain = Chain { view, context: &self.context, head: view.head()? };
        let id =
            chain_id(view).ok_or_else(|| RpcError::new(-32000, CallError::ContractsDisabled.to_string()))?;
        let state =
            |index: usize| -> Answer<_> { Ok(self.history.state(view, chain.height(&params[index])?)?) };
        let first = &params[0];
        Ok(match method {
            "web3_clientVersion" => concat!("taonet/v", env!("CARGO_PKG_VERSION")).into(),
            "net_version" => id.to_string().into(),
            "eth_chainId" => quantity(id),
            "eth_accounts" => json!([]),
            "eth_blockNumber" => quantity(chain.head.height),
            "eth_gasPrice" => chain.gas_price(),
            "eth_maxPriorityFeePerGas" => quantity(0u8),
            "eth_feeHistory" => fee_history(&chain, params)?,
            "eth_getBalance" => quantity(wei(accounts::balance(&state(1)?, &address(first)?.account()))),
            "eth_getTransactionCount" => quantity(accounts::nonce(&state(1)?, &address(first)?.account())),
            "eth_getCode" => hex_text(&contracts::code(&state(1)?, address(first)?)).into(),
            "eth_getStorageAt" => hex_text(&storage(&state(2)?, address(first)?, word(&params[1])?).0).into(),
            "eth_call" => {
                let execution =
                    contracts::simulate(&state(1)?, environment(&chain, &params[1])?, &message(first)?);
                execution.result.map_err(|_| failure(&execution, &settings(view)))?;
                hex_text(&execution.output).into()
            }
            "eth_estimateGas" => {
                let gas =
                    contracts::estimate_gas(&state(1)?, environment(&chain, &params[1])?, &message(first)?);
                quantity(gas.map_err(|execution| failure(&execution, &settings(view)))?)
            }
            "eth_getBlockByNumber" => chain.block(chain.height(first)?, params[1] == true)?,
            "eth_getBlockByHash" => match chain.height_of(word(first)?)? {
                Some(height) => chain.block(height, params[1] == true)?,
                None => Value::Null,
            },
            "eth_getTransactionByHash" | "eth_getTransactionReceipt" => {
                chain.find(word(first)?, method.ends_with("Receipt"))?
            }
            "eth_getLogs" => chain.logs(first)?,
            _ => return Err(RpcError::unknown(method)),
        })
    }
}

/// The environment of a simulation. The simulation runs as the first transaction after the block that `tag` names. The
/// simulation skips the work at the start of a block, such as emission.
fn environment(chain: &Chain<'_>, tag: &Value) -> Answer<Environment> {
    let height = chain.height(tag)?;
    let (parent_hash, timestamp_ms) = chain.hash_and_time(height)?;
    let block = BlockContext { number: height.saturating_add(1), author: None, parent_hash };
    Ok(Environment { block, timestamp_ms: timestamp_ms.saturating_add(chain.context.genesis.timing.slot_ms) })
}

/// The answer to `eth_feeHistory`. The base fee is constant, so there is no need to read blocks. All blocks are
/// reported as empty and without tips.
fn fee_history(chain: &Chain<'_>, params: &Value) -> Answer {
    let end = chain.height(&params[1])?.min(chain.head.height).saturating_add(1);
    let count = number::<u64>(&params[0])?.min(MAX_FEE_HISTORY).min(end);
    let percentiles = params[2].as_array().map_or(0, Vec::len).min(MAX_FEE_HISTORY as usize);
    Ok(json!({
        "oldestBlock": quantity(end - count),
        "baseFeePerGas": vec![chain.gas_price(); count as usize + 1],
        "gasUsedRatio": vec![0; count as usize],
        "reward": vec![vec!["0x0"; percentiles]; count as usize],
    }))
}

/// The error of a failed simulation. If the contract reverted, the error contains the contract's output, from which
/// tools decode the reason.
fn failure(execution: &Execution, settings: &Settings) -> RpcError {
    let most = settings.execution_gas();
    match execution.result {
        Err(CallError::OutOfGas) if execution.execution_gas == most && most < settings.limits.block_gas() => {
            let text = format!(
                "OutOfGas: The transaction needs more than {} gas in total, or more than {most} gas for execution \
                 (not counting new code and storage). Split the transaction, or use longer slots: \
                 taonet up --blocks 1s.",
                execution.gas_used
            );
            RpcError::new(-32000, text)
        }
        Err(error) if error != CallError::ContractReverted => RpcError::new(-32000, error.to_string()),
        _ => {
            let text = format!("execution reverted: {}", execution.reason());
            RpcError::new(3, text.trim_end_matches(": ")).with_data(hex_text(&execution.output))
        }
    }
}

fn message(call: &Value) -> Answer<Message> {
    let entry = |entry: &Value| Ok((address(&entry["address"])?, list(&entry["storageKeys"], word)?));
    Ok(Message {
        from: optional(&call["from"], address)?.unwrap_or_default(),
        to: optional(&call["to"], address)?,
        value: optional(&call["value"], number)?.unwrap_or(0),
        input: optional(&call["input"], bytes)?.or(optional(&call["data"], bytes)?).unwrap_or_default(),
        gas_limit: optional(&call["gas"], number)?.unwrap_or(u64::MAX),
        access_list: list(&call["accessList"], entry)?,
        ..Message::default()
    })
}

fn optional<T>(value: &Value, read: fn(&Value) -> Answer<T>) -> Answer<Option<T>> {
    (!value.is_null()).then(|| read(value)).transpose()
}

/// The items of a list; a single value counts as a list, and `null` as an empty one.
fn list<T>(value: &Value, read: fn(&Value) -> Answer<T>) -> Answer<Vec<T>> {
    match value {
        Value::Array(items) => items.iter().map(read).collect(),
        one => optional(one, read).map(Vec::from_iter),
    }
}

fn bytes(value: &Value) -> Answer<Vec<u8>> {
    parse_hex(value.as_str().unwrap_or("?"))
}

fn address(value: &Value) -> Answer<Address> {
    let address = bytes(value)?.try_into().map(Address);
    address.map_err(|_| RpcError::params("an address must have 40 hex digits"))
}

fn word(value: &Value) -> Answer<Hash> {
    let digits = value.as_str().and_then(|text| text.strip_prefix("0x"));
    let word = digits.and_then(|digits| Hash::from_hex(&format!("{digits:0>64}")));
    word.ok_or_else(|| RpcError::params("a hash or a word must be 0x followed by at most 64 hex digits"))
}

fn number<T: TryFrom<u128>>(value: &Value) -> Answer<T> {
    let from_text = || u128::from_str_radix(value.as_str()?.strip_prefix("0x")?, 16).ok();
    let number = value.as_u64().map(u128::from).or_else(from_text).and_then(|number| number.try_into().ok());
    number.ok_or_else(|| RpcError::params("a number is too large, or not written as 0x and hex digits"))
}

fn quantity(number: impl Into<u128>) -> Value {
    format!("{:#x}", number.into()).into()
}

/// The maximum amount of work for one `eth_getLogs`. Each block, receipt and event that is read costs one unit. Every
/// 64 bytes of log data cost another unit. If a block has a matching log, every 64 bytes of that block also cost a
/// unit.
const MAX_SEARCHED: usize = 200_000;
/// The number of logs at which `eth_getLogs` stops searching and asks for a smaller range.
const MAX_LOGS: usize = 10_000;
/// Reading a receipt with at least this many events counts as a slow read.
const MANY_EVENTS: u32 = 500;

/// Whether the receipt of a transaction takes long to convert to JSON.
fn has_long_receipt(view: &View<'_>, hash: Hash) -> Result<bool, ApiError> {
    let Some(location) = view.location_of(&hash)? else { return Ok(false) };
    let receipts = view.results(location.height)?.map(|results| results.receipts).unwrap_or_default();
    Ok(receipts.get(location.position as usize).is_some_and(|receipt| receipt.event_count >= MANY_EVENTS))
}

/// The blocks in one database snapshot, as Ethereum's tools see them.
struct Chain<'a> {
    view: &'a View<'a>,
    context: &'a Context,
    head: Head,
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
    fn gas_price(&self) -> Value {
        quantity(wei(self.context.genesis.limits.gas_price()))
    }

    /// Resolves a block parameter to a height. The parameter is a tag, a number, a hash or an EIP-1898 object.
    fn height(&self, tag: &Value) -> Answer<u64> {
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

    fn height_of(&self, hash: Hash) -> Answer<Option<u64>> {
        let of_genesis = (hash == self.context.network.genesis).then_some(self.context.genesis.height);
        Ok(self.view.height_of(&hash)?.or(of_genesis))
    }

    fn hash_and_time(&self, height: u64) -> Answer<(Hash, u64)> {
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
    fn block(&self, height: u64, is_full: bool) -> Answer {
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

    /// The transaction with a hash, or its receipt; `null` if the transaction is not in a block yet.
    fn find(&self, hash: Hash, as_receipt: bool) -> Answer {
        let Some(location) = self.view.location_of(&hash)? else { return Ok(Value::Null) };
        let stored = StoredBlock::read(self.view, location.height)?;
        let show = if as_receipt { Included::receipt } else { Included::transaction };
        Ok(self.included(&stored).iter().find(|one| one.hash == hash).map_or(Value::Null, show))
    }

    fn logs(&self, filter: &Value) -> Answer {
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
                let text =
                    format!("the block range is too large; start with blocks {first} to {}", height - 1);
                return Err(RpcError::new(-32005, text));
            }
            // If the block is no longer kept, `StoredBlock::read` below returns the error.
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
