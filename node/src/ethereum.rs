//! The Ethereum endpoint: JSON-RPC by `POST /` at the address of the API, with its TLS, token and limits.
//!
//! Rules:
//! 1. A block is final when it exists, so `latest`, `safe`, `finalized` and `pending` name the same one. Only the
//!    `pending` nonce knows the mempool.
//! 2. Nobody pays for a request, and one can run a contract for as long as a block takes. So such requests take turns
//!    ([`StateReader::read_slow`]), and so do receipts with many logs.
//! 3. There are no filters and no subscriptions; tools then poll for logs.

mod blocks;

use crate::{
    driver::Request,
    json_rpc::{Answer, RpcError, hex_text, parse, parse_hex, response},
    rpc::{AddressQueues, Context, History, MAX_ANSWER_BYTES, StateReader},
    store::View,
};
use axum::{
    body::{Body, to_bytes},
    http::header::CONTENT_TYPE,
    response::{IntoResponse, Response},
};
use serde_json::{Value, json};
use std::sync::Arc;
use taonet_chain::{
    BlockContext, CallError, Hash, InvalidTransaction,
    contracts::{self, Address, Environment, Execution, Message, wei},
    ledger::{
        accounts,
        contracts::{chain_id, storage},
        params::{Settings, settings},
    },
};
use taonet_consensus::MempoolError;
use tokio::sync::Semaphore;

/// Bytes of a message: the longest transaction in hex digits, twice.
const MAX_MESSAGE_BYTES: usize = 128 << 10;
/// Messages that are answered at the same time; further ones wait unparsed.
const MAX_MESSAGES: usize = 64;
/// Those of them from one address, so that its batches cannot keep out the messages of others.
const MAX_MESSAGES_PER_ADDRESS: usize = 4;
/// JSON values of a message: a batch of some hundred calls.
const MAX_VALUES: usize = 4_096;
/// Bytes of answers after which the other requests of a batch are refused.
const MAX_BATCH_BYTES: usize = 1 << 20;
/// Blocks, and percentiles, in an answer of `eth_feeHistory`.
const MAX_FEE_HISTORY: u64 = 100;

pub(crate) struct Endpoint {
    context: Arc<Context>,
    reader: Arc<StateReader>,
    history: Arc<History>,
    messages: Semaphore,
    /// The messages that wait for a slow read. A quarter of all places stays free for transactions.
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
            RpcError::new(-32600, format!("a message has at most {MAX_MESSAGE_BYTES} bytes, sent in one go"))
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
                    self.reader.read(move |view| blocks::has_long_receipt(view, hash)).await?
                } else {
                    matches!(method, "eth_call" | "eth_estimateGas" | "eth_getLogs")
                };
                let (endpoint, method, params) = (Arc::clone(self), method.to_owned(), params.clone());
                let read = move |view: &View<'_>| Ok(endpoint.read(view, &method, &params));
                if !is_slow {
                    return self.reader.read(read).await?;
                }
                let busy =
                    |_| RpcError::new(-32005, "too many calls of contracts are waiting; try again later");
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
            Ok(()) | Err(MempoolError::Known) => return Ok(hex_text(&hash.0).into()),
            Err(error) => error,
        };
        // Wallets recognize these errors by the words of go-ethereum.
        let (words, remedy) = match error {
            MempoolError::Invalid(InvalidTransaction::NonceUsed(_)) => ("nonce too low", error.remedy()),
            MempoolError::Invalid(InvalidTransaction::CannotPayFee { .. }) => {
                ("insufficient funds", error.remedy())
            }
            MempoolError::Invalid(InvalidTransaction::Call(CallError::TooMuchForABlock)) => {
                ("exceeds block gas limit", "Lower the gas limit.")
            }
            MempoolError::AccountFull | MempoolError::Full => {
                ("transaction refused", "Wait for the next block, or raise the priority fee.")
            }
            _ => ("transaction refused", error.remedy()),
        };
        Err(RpcError::new(-32000, format!("{words}: {}. {remedy}", error.to_string().trim_end_matches('.'))))
    }

    fn read(&self, view: &View<'_>, method: &str, params: &Value) -> Answer {
        let chain = blocks::Chain { view, context: &self.context, head: view.head()? };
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

/// A simulation runs as the first transaction of the block after the named one, without its block step.
fn environment(chain: &blocks::Chain<'_>, tag: &Value) -> Answer<Environment> {
    let height = chain.height(tag)?;
    let (parent_hash, timestamp_ms) = chain.hash_and_time(height)?;
    let block = BlockContext { number: height.saturating_add(1), author: None, parent_hash };
    Ok(Environment { block, timestamp_ms: timestamp_ms.saturating_add(chain.context.genesis.timing.slot_ms) })
}

/// The base price is constant, so no block is read: all are reported as empty and without tips.
fn fee_history(chain: &blocks::Chain<'_>, params: &Value) -> Answer {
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

/// The error from which tools decode the reason of a revert.
fn failure(execution: &Execution, settings: &Settings) -> RpcError {
    let most = settings.execution_gas();
    match execution.result {
        Err(CallError::OutOfGas) if execution.execution_gas == most && most < settings.limits.block_gas() => {
            let text = format!(
                "OutOfGas: The transaction needs more than {} gas in all, or more than {most} besides new code and \
                 storage. Split it, or use longer slots: taonet up --blocks 1s.",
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
    address.map_err(|_| RpcError::params("an address has 40 hex digits"))
}

fn word(value: &Value) -> Answer<Hash> {
    let digits = value.as_str().and_then(|text| text.strip_prefix("0x"));
    let word = digits.and_then(|digits| Hash::from_hex(&format!("{digits:0>64}")));
    word.ok_or_else(|| RpcError::params("a hash or a word is 0x and at most 64 hex digits"))
}

fn number<T: TryFrom<u128>>(value: &Value) -> Answer<T> {
    let from_text = || u128::from_str_radix(value.as_str()?.strip_prefix("0x")?, 16).ok();
    let number = value.as_u64().map(u128::from).or_else(from_text).and_then(|number| number.try_into().ok());
    number.ok_or_else(|| RpcError::params("a number is too large, or not written as 0x and hex digits"))
}

fn quantity(number: impl Into<u128>) -> Value {
    format!("{:#x}", number.into()).into()
}
