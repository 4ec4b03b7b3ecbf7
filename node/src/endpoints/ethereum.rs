//! The Ethereum endpoint: the JSON-RPC methods of Ethereum's execution API. A node serves them on the port of the SDK,
//! and by `POST /` on the port of the gRPC API.
//!
//! Rules:
//! 1. Every block is final, so `latest`, `safe` and `finalized` all name the last block. The [`pending`] block and
//!    nonce include the transactions in the mempool.
//! 2. A request costs the client nothing, but a contract call can take as long as executing a whole block. So contract
//!    calls run one at a time, as *slow reads* ([`StateReader::read_slow`]). Searching the logs is a slow read too, and
//!    so is reading a block or a receipt with many logs.
//! 3. An argument that could be misunderstood is refused, so that no client gets a wrong answer ([`arguments`]).
//!
//! Every request goes through `Endpoint::answer`, either from `serve` or from a session of the Substrate endpoint.
//! `answer` itself handles the methods that need the driver. The rest go to `read`, which takes a snapshot of the
//! database and calls `answer_from_chain`. `read_small_receipt` does the same without a change of threads.
//! Subscriptions are started in `watch.rs`, and kept by the WebSocket session.
//!
//! A new method needs its name in `METHODS`, and in `SLOW` if it can take long. It also needs its own arm, because
//! `answer_from_chain` treats every method that it does not know as one about a block. `take::<N>` returns the first
//! `N` arguments, with `null` for those that are left out.

mod arguments;
mod blocks;
mod fees;
mod filters;
mod logs;
mod pending;
mod simulation;
mod submission;
mod watch;

pub(crate) use filters::{Filter, Filters};

use crate::{
    driver::Request,
    endpoints::json_rpc::{Answer, RpcError, development_hint, hex_text, parse, response},
    rpc::{AddressQueues, Context, MAX_ANSWER_BYTES, Shared, StateReader, state_at},
    store::View,
};
use arguments::{Block, address, bytes, flag, hash, number, slot, take};
use axum::{
    body::{Body, to_bytes},
    http::header::CONTENT_TYPE,
    response::{IntoResponse, Response},
};
use blocks::{Chain, Included, quantity};
use logs::Query;
use serde_json::{Value, json};
use std::{net::IpAddr, sync::Arc};
use taonet_api::connections::CLIENT;
use taonet_chain::{
    CallError,
    contracts::{self, Address, wei},
    ethereum::keccak,
    ledger::{
        accounts,
        contracts::{chain_id, storage},
    },
};
use tokio::sync::Semaphore;
use watch::Topic;

/// The maximum length of a message. It is twice the length of the longest hex-encoded transaction.
const MAX_MESSAGE_BYTES: usize = 128 << 10;
/// The maximum number of messages that are answered concurrently. Further messages wait before they are parsed.
const MAX_MESSAGES: usize = 64;
/// The maximum number of messages from one IP address that are answered concurrently. The limit keeps one client's
/// batches from blocking other clients.
const MAX_MESSAGES_PER_ADDRESS: usize = 4;
/// The maximum number of JSON values in a message: enough for a batch with a contract call for each of 256 UIDs.
const MAX_VALUES: usize = 8_192;
/// Once the answers to a batch add up to this many bytes, the remaining requests of the batch are refused.
const MAX_BATCH_BYTES: usize = 1 << 20;
/// Reading a block or a receipt with at least this many events counts as a slow read.
const MANY_EVENTS: usize = 500;
/// A receipt is read without a change of threads if its block and the block's results have at most this many bytes.
const SMALL_BLOCK_BYTES: usize = 8 << 10;

/// The methods that the endpoint answers. The last two need a WebSocket.
#[rustfmt::skip]
pub(crate) const METHODS: &[&str] = &[
    "web3_clientVersion", "web3_sha3", "net_listening", "net_peerCount", "net_version",
    "eth_accounts", "eth_blobBaseFee", "eth_blockNumber", "eth_chainId", "eth_coinbase", "eth_feeHistory",
    "eth_gasPrice", "eth_hashrate", "eth_maxPriorityFeePerGas", "eth_mining", "eth_protocolVersion", "eth_syncing",
    "eth_call", "eth_estimateGas", "eth_getBalance", "eth_getCode", "eth_getStorageAt", "eth_getTransactionCount",
    "eth_getBlockByHash", "eth_getBlockByNumber", "eth_getBlockReceipts", "eth_getBlockTransactionCountByHash",
    "eth_getBlockTransactionCountByNumber", "eth_getUncleByBlockHashAndIndex", "eth_getUncleByBlockNumberAndIndex",
    "eth_getUncleCountByBlockHash", "eth_getUncleCountByBlockNumber",
    "eth_getTransactionByBlockHashAndIndex", "eth_getTransactionByBlockNumberAndIndex", "eth_getTransactionByHash",
    "eth_getTransactionReceipt", "eth_sendRawTransaction", "eth_sendTransaction",
    "eth_getFilterChanges", "eth_getFilterLogs", "eth_getLogs", "eth_newBlockFilter", "eth_newFilter",
    "eth_newPendingTransactionFilter", "eth_uninstallFilter", "eth_subscribe", "eth_unsubscribe",
];

/// The methods that are always slow reads.
#[rustfmt::skip]
const SLOW: [&str; 7] = [
    "eth_call", "eth_estimateGas", "eth_feeHistory", "eth_getBlockReceipts", "eth_getFilterChanges",
    "eth_getFilterLogs", "eth_getLogs",
];

/// Whether a method belongs to Ethereum, even if the endpoint lacks it.
pub(crate) fn is_method(name: &str) -> bool {
    ["eth_", "net_", "web3_", "debug_", "trace_", "txpool_"].iter().any(|prefix| name.starts_with(prefix))
}

/// The Ethereum endpoint. All ports and connections of a node share one.
pub(crate) struct Endpoint {
    context: Arc<Context>,
    reader: Arc<StateReader>,
    pub(crate) filters: Arc<Filters>,
    /// Limits the number of messages that are answered at the same time.
    messages: Semaphore,
    /// Limits the number of messages that wait for a slow read. A quarter of [`MAX_MESSAGES`] therefore stays available
    /// for other requests, such as new transactions.
    slow: Semaphore,
    /// Limits the same number for each IP address.
    addresses: AddressQueues,
}

impl Endpoint {
    pub(crate) fn new(Shared { context, reader }: Shared) -> Endpoint {
        Endpoint {
            context,
            reader,
            filters: Arc::default(),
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
        let bytes =
            to_bytes(body, MAX_MESSAGE_BYTES).await.map_err(|_| RpcError::unread_body(MAX_MESSAGE_BYTES))?;

        // Wait for a turn before parsing, because a parsed message takes much more memory than its text.
        let _permits = (self.addresses.enter().await, self.messages.acquire().await);
        let (requests, is_batch) = parse(&String::from_utf8_lossy(&bytes), MAX_VALUES)?;

        let mut text = Vec::new();
        for request in requests {
            if is_batch {
                text.push(if text.is_empty() { b'[' } else { b',' });
            }

            // Once the batch's answer is long, the remaining requests are not executed.
            if text.len() < MAX_BATCH_BYTES {
                let part = response(&request, self.answer(&request).await);
                if text.len() + part.len() <= MAX_ANSWER_BYTES {
                    text.extend_from_slice(&part);
                    continue;
                }
            }
            text.extend_from_slice(&response(&request, Err(RpcError::too_long())));
        }
        if is_batch {
            text.push(b']');
        }
        Ok(text)
    }

    /// Answers one request.
    pub(crate) async fn answer(self: &Arc<Self>, request: &Value) -> Answer {
        let method = request["method"].as_str().unwrap_or_default();
        let params = &request["params"];

        match method {
            "eth_subscribe" | "eth_unsubscribe" => Err(RpcError::new(
                -32601,
                "notifications not supported here; use a WebSocket on the SDK's port, or eth_newFilter",
            )),
            "eth_sendTransaction" => Err(RpcError::new(
                -32000,
                "unknown account: the node has no keys; sign in the client, and use eth_sendRawTransaction",
            )),
            "eth_sendRawTransaction" => self.submit(&bytes(take::<1>(params)?[0])?).await,
            "eth_getTransactionCount" if matches!(Block::any(&params[1]), Ok(Block::Pending)) => {
                let account = address(take::<2>(params)?[0])?.account();
                Ok(quantity(self.context.next_nonce(account).await?))
            }
            "eth_getTransactionByHash" => {
                // The mempool comes first, because a block is stored before its transactions leave the mempool.
                let waiting = self.waiting(hash(take::<1>(params)?[0])?).await?;
                self.read(method, params).await.map(|found| if found.is_null() { waiting } else { found })
            }
            "eth_getTransactionReceipt" => match self.read_small_receipt(method, params).await? {
                Some(answer) => Ok(answer),
                None => self.read(method, params).await,
            },
            "eth_syncing" => {
                take::<0>(params)?;
                self.syncing().await
            }
            _ if pending::is_requested(method, params) => self.answer_about_pending(method, params).await,
            _ if METHODS.contains(&method) => self.read(method, params).await,
            _ => {
                // When ethers sees these words, it does without the method.
                let method = String::from_iter(method.chars().take(64));
                let error =
                    RpcError::new(-32601, format!("the method {method} does not exist/is not available"));
                Err(match development_hint(&method) {
                    Some(hint) => error.with_data(hint),
                    None => error,
                })
            }
        }
    }

    /// `false`, unless a peer is more than one block ahead.
    async fn syncing(&self) -> Answer {
        let status = self.context.ask(|reply| Request::Control { change: None, reply }).await?;
        let current = status.head.height;
        let highest = status.highest;
        if highest <= current.saturating_add(1) {
            return Ok(false.into());
        }

        let first = quantity(self.context.genesis.height);
        Ok(
            json!({ "startingBlock": first, "currentBlock": quantity(current), "highestBlock": quantity(highest) }),
        )
    }

    /// Like [`Endpoint::read`] for a receipt, but on this thread, because clients poll for one after each transaction.
    /// Returns `None` if the transaction is in a large block.
    async fn read_small_receipt(&self, method: &str, params: &Value) -> Answer<Option<Value>> {
        self.reader.check_unread()?;

        let read = |view: &View<'_>| -> Answer<Option<Value>> {
            if let Some(at) = view.location_of(&hash(&params[0])?)?
                && !view.is_block_within(at.height, SMALL_BLOCK_BYTES)?
            {
                return Ok(None);
            }
            self.answer_from_chain(&self.chain(view)?, method, params, None).map(Some)
        };
        self.reader.read_small(read).await?
    }

    /// Answers from a snapshot of the database.
    async fn read(self: &Arc<Self>, method: &str, params: &Value) -> Answer {
        let request = Arc::new((Arc::clone(self), method.to_owned(), params.clone()));
        let client = CLIENT.try_with(|address| *address).ok().flatten();

        // Returns `None` if the read may not be slow, but would be.
        let read = move |view: &View<'_>, may_be_slow: bool| -> Answer<Option<Value>> {
            let (endpoint, method, params) = &*request;
            if !may_be_slow && endpoint.has_many_events(view, method, &params[0])? {
                return Ok(None);
            }
            endpoint.answer_from_chain(&endpoint.chain(view)?, method, params, client).map(Some)
        };

        // Try a normal read first. It gives up if the answer would have many events.
        if !SLOW.contains(&method) {
            let read = read.clone();
            if let Some(answer) = self.reader.read(move |view| Ok(read(view, false))).await?? {
                return Ok(answer);
            }
        }

        let busy = |_| RpcError::new(-32005, "too many contract calls are waiting; try again later");
        let _waiting = self.slow.try_acquire().map_err(busy)?;
        Ok(self.reader.read_slow(move |view| Ok(read(view, true))).await??.unwrap_or_default())
    }

    /// Whether a request names a block or a receipt whose logs take long to hash and to convert to JSON.
    fn has_many_events(&self, view: &View<'_>, method: &str, first: &Value) -> Answer<bool> {
        let count = match method {
            "eth_getBlockByHash" | "eth_getBlockByNumber" => {
                let Ok(block) = Block::any(first) else { return Ok(false) };
                let Some(height) = self.chain(view)?.find(block)? else { return Ok(false) };
                view.results(height)?.unwrap_or_default().events.iter().filter_map(blocks::as_log).count()
            }
            "eth_getTransactionReceipt" => {
                let Some(at) = view.location_of(&hash(first)?)? else { return Ok(false) };
                let receipts = view.results(at.height)?.unwrap_or_default().receipts;
                receipts.get(at.position as usize).map_or(0, |receipt| receipt.event_count as usize)
            }
            _ => 0,
        };
        Ok(count >= MANY_EVENTS)
    }

    /// The blocks in a snapshot of the database. Fails if contracts are disabled on this network.
    fn chain<'a>(&'a self, view: &'a View<'a>) -> Answer<Chain<'a>> {
        chain_id(view).ok_or_else(|| RpcError::new(-32000, CallError::ContractsDisabled.to_string()))?;
        Ok(Chain { view, context: &self.context, head: view.head()? })
    }

    /// Answers a method that only reads the chain or manages filters.
    #[allow(clippy::redundant_closure_for_method_calls, reason = "a method is bound to one lifetime")]
    fn answer_from_chain(
        &self,
        chain: &Chain<'_>,
        method: &str,
        params: &Value,
        client: Option<IpAddr>,
    ) -> Answer {
        if let Some(value) = self.answer_without_arguments(chain, method) {
            return take::<0>(params).map(|_| value);
        }

        let only_argument = || take::<1>(params).map(|[only_argument]| only_argument);
        let install = |topic| self.filters.install(self.watch(chain, topic), client);
        let state = |block| -> Answer<_> { Ok(state_at(chain.view, chain.height(Block::any(block)?)?)?) };

        match method {
            "web3_sha3" => Ok(hex_text(&keccak(&bytes(only_argument()?)?).0).into()),
            "eth_feeHistory" => fees::history(chain, params),
            "eth_call" | "eth_estimateGas" => simulation::answer(chain, params, method != "eth_call"),
            "eth_getBalance" | "eth_getTransactionCount" | "eth_getCode" => {
                let [owner, block] = take(params)?;
                let owner = address(owner)?;
                let state = state(block)?;
                Ok(match method {
                    "eth_getBalance" => quantity(wei(accounts::balance(&state, &owner.account()))),
                    "eth_getCode" => hex_text(&contracts::code(&state, owner)).into(),
                    _ => quantity(accounts::nonce(&state, &owner.account())),
                })
            }
            "eth_getStorageAt" => {
                let [owner, index, block] = take(params)?;
                let owner = address(owner)?;
                let index = slot(index)?;
                Ok(hex_text(&storage(&state(block)?, owner, index).0).into())
            }
            "eth_getTransactionByHash" => {
                chain.with_transaction(hash(only_argument()?)?, |included| included.transaction())
            }
            "eth_getTransactionReceipt" => {
                chain.with_transaction(hash(only_argument()?)?, |included| included.receipt())
            }
            "eth_getLogs" => Query::read(only_argument()?)?.search(chain),
            "eth_newFilter" => install(Topic::logs(only_argument()?)?),
            "eth_newBlockFilter" => take::<0>(params).and_then(|_| install(Topic::BlockHashes)),
            "eth_newPendingTransactionFilter" => install(self.accepted(only_argument()?)?),
            "eth_getFilterChanges" => self.filters.changes(chain, only_argument()?),
            "eth_getFilterLogs" => self.filters.logs(chain, only_argument()?),
            "eth_uninstallFilter" => self.filters.uninstall(only_argument()?),
            _ => answer_about_block(chain, method, params),
        }
    }

    /// The answer of a method without arguments; `None` for all other methods.
    fn answer_without_arguments(&self, chain: &Chain<'_>, method: &str) -> Option<Value> {
        Some(match method {
            "web3_clientVersion" => concat!("taonet/v", env!("CARGO_PKG_VERSION")).into(),
            "net_listening" => true.into(),
            "net_peerCount" => quantity(self.context.peers().len() as u64),
            "net_version" => chain_id(chain.view)?.to_string().into(),
            "eth_chainId" => quantity(chain_id(chain.view)?),
            "eth_accounts" => json!([]),
            "eth_blockNumber" => quantity(chain.head.height),
            "eth_coinbase" => json!(Address::default()),
            "eth_mining" => (chain.head.authorities.power(&self.context.node) > 0).into(),
            "eth_gasPrice" => quantity(chain.gas_price()),
            "eth_blobBaseFee" => quantity(1u8),
            "eth_protocolVersion" => 1.into(),
            "eth_hashrate" | "eth_maxPriorityFeePerGas" => quantity(0u8),
            _ => return None,
        })
    }
}

/// The answer of a method whose first argument is a block; `null` if the chain has no such block.
fn answer_about_block(chain: &Chain<'_>, method: &str, params: &Value) -> Answer {
    let block = if method.contains("Hash") { Block::hashed(&params[0]) } else { Block::any(&params[0]) };

    // A transaction or an uncle by its index. This chain has no uncles.
    if method.ends_with("AndIndex") {
        let index: usize = number(take::<2>(params)?[1])?;
        let is_uncle = method.starts_with("eth_getUncle");
        let show = |all: &[Included<'_>]| match all.get(index) {
            Some(included) if !is_uncle => included.transaction(),
            _ => Value::Null,
        };
        return chain.with_transactions(block?, show);
    }

    if method.starts_with("eth_getBlockBy") {
        return chain.block(block?, Some(flag(take::<2>(params)?[1])?));
    }

    // The remaining methods take only the block: its receipts, its number of uncles, or its number of transactions.
    take::<1>(params)?;
    chain.with_transactions(block?, |all| match method {
        "eth_getBlockReceipts" => all.iter().map(Included::receipt).collect(),
        _ if method.starts_with("eth_getUncleCount") => quantity(0u8),
        _ => quantity(all.len() as u64),
    })
}
