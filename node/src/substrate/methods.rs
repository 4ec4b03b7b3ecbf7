//! The JSON-RPC methods of the Substrate endpoint, except subscriptions.

use super::{
    BlockState, Endpoint, Runtime, blocks, hex_text,
    json_rpc::{Answer, Params, RpcError},
    shield,
};
use crate::{api_error::ApiError, driver::Request, rpc::MAX_ANSWER_BYTES, store::View};
use futures::{TryFutureExt, future::BoxFuture};
use serde_json::{Value, json};
use std::{collections::BTreeMap, sync::Arc};
use taonet_chain::{
    AccountId, Extrinsic, Hash, Transaction,
    extrinsic::{self, SPEC_VERSION, TRANSACTION_VERSION},
    ledger::accounts,
};

/// All methods. SDK 10 refuses to sign if `account_nextIndex` is not among them.
const METHODS: [&str; 40] = [
    "account_nextIndex",
    "author_pendingExtrinsics",
    "author_submitAndWatchExtrinsic",
    "author_submitExtrinsic",
    "author_unwatchExtrinsic",
    "chain_getBlock",
    "chain_getBlockHash",
    "chain_getFinalizedHead",
    "chain_getHead",
    "chain_getHeader",
    "chain_subscribeAllHeads",
    "chain_subscribeFinalizedHeads",
    "chain_subscribeNewHead",
    "chain_subscribeNewHeads",
    "chain_unsubscribeAllHeads",
    "chain_unsubscribeFinalizedHeads",
    "chain_unsubscribeNewHead",
    "chain_unsubscribeNewHeads",
    "rpc_methods",
    "state_call",
    "state_getKeys",
    "state_getKeysPaged",
    "state_getMetadata",
    "state_getRuntimeVersion",
    "state_getStorage",
    "state_getStorageAt",
    "state_getStorageHash",
    "state_getStorageSize",
    "state_queryStorageAt",
    "state_subscribeRuntimeVersion",
    "state_subscribeStorage",
    "state_unsubscribeRuntimeVersion",
    "state_unsubscribeStorage",
    "system_accountNextIndex",
    "system_chain",
    "system_chainType",
    "system_health",
    "system_name",
    "system_properties",
    "system_version",
];

/// The maximum number of keys in one answer of `state_getKeys`, which has no pages.
const MAX_KEYS: usize = 65_536;

/// The maximum number of keys in a page.
const MAX_PAGE: usize = 1_000;

/// The maximum number of extrinsics in the answer of `author_pendingExtrinsics`, because consensus waits while they are
/// copied.
const MAX_PENDING: usize = 128;

impl Endpoint {
    /// Answers a request that is not a subscription.
    pub(super) async fn answer(self: &Arc<Self>, method: &str, params: Params<'_>) -> Answer {
        let genesis = &self.context.genesis;
        match method {
            "rpc_methods" => Ok(json!({ "methods": METHODS.as_slice() })),
            "system_name" => Ok("taonet".into()),
            "system_version" => Ok(env!("CARGO_PKG_VERSION").into()),
            "system_chain" => Ok(genesis.id().into()),
            "system_chainType" => Ok(if genesis.is_dev() { "Development" } else { "Local" }.into()),
            "system_properties" => Ok(json!({ "ss58Format": 42, "tokenDecimals": 9, "tokenSymbol": "TAO" })),
            "system_health" => {
                let peers = self.context.peers.borrow().len();
                Ok(json!({ "peers": peers, "isSyncing": false, "shouldHavePeers": peers > 0 }))
            }
            "state_getRuntimeVersion" => Ok(runtime_version()),
            "state_getMetadata" => {
                // Encoding this long answer must not block tokio's threads, which serve all clients.
                let (runtime, slot_ms) = (self.runtime, genesis.timing().slot_ms);
                self.read(move |_| Ok(hex_text(&runtime.metadata(14, slot_ms).unwrap_or_default()).into()))
                    .await
            }
            "account_nextIndex" | "system_accountNextIndex" => {
                let text = params.text(0)?;
                let account: AccountId =
                    text.parse().map_err(|error| RpcError::params(format!("invalid account: {error}")))?;
                let nonce = self.context.ask(|reply| Request::NextNonce { account, reply }).await?;
                Ok(nonce.into())
            }
            "author_submitExtrinsic" => {
                let transaction = self.submit(params.bytes(0)?).await?;
                let hash = transaction.extrinsic().map(Extrinsic::hash).unwrap_or_default();
                Ok(hex_text(&hash.0).into())
            }
            "author_pendingExtrinsics" => {
                let waiting =
                    self.context.ask(|reply| Request::Mempool { limit: MAX_PENDING, reply }).await?;
                let texts = waiting.iter().map(|transaction| hex_text(&blocks::extrinsic(transaction)));
                Ok(texts.collect::<Vec<String>>().into())
            }
            _ if method.starts_with("chain_") => self.chain(method, &params).await,
            _ if method.starts_with("state_") => self.state(method, &params).await,
            _ => Err(RpcError::unknown(method)),
        }
    }

    async fn chain(self: &Arc<Self>, method: &str, params: &Params<'_>) -> Answer {
        let endpoint = Arc::clone(self);
        match method {
            // A block is final as soon as it exists.
            "chain_getHead" | "chain_getFinalizedHead" => {
                self.read(|view| Ok(hex_text(&view.head()?.id.0).into())).await
            }
            "chain_getBlockHash" => {
                let height = params.optional(0).map(number_of).transpose()?;
                let read = move |view: &View<'_>| {
                    let hash = match height {
                        Some(height) => blocks::hash(view, &endpoint.context, height)?,
                        None => Some(view.head()?.id),
                    };
                    Ok(hash.map(|hash| hex_text(&hash.0)).into())
                };
                self.read(read).await
            }
            "chain_getHeader" | "chain_getBlock" => {
                let hash = params.block(0)?;
                let get = if method == "chain_getBlock" { blocks::block } else { blocks::header };
                let read = move |view: &View<'_>| match blocks::height(view, &endpoint.context, hash)? {
                    Some(height) => Ok(get(view, &endpoint.context, height)?.into()),
                    None => Ok(Value::Null),
                };
                self.read(read).await
            }
            _ => Err(RpcError::unknown(method)),
        }
    }

    /// Reads the state after the block that a parameter names.
    async fn state(self: &Arc<Self>, method: &str, params: &Params<'_>) -> Answer {
        let runtime = self.runtime;
        let texts = |keys: Vec<Vec<u8>>| keys.iter().map(|key| hex_text(key)).collect();
        let answer = match method {
            "state_call" => {
                let (name, arguments) = (params.text(0)?.to_owned(), params.bytes(1)?);
                self.at(
                    params.block(2)?,
                    move |at| Ok(hex_text(&runtime.call(at, &name, &arguments)?).into()),
                )
            }
            "state_getStorage" | "state_getStorageAt" | "state_getStorageHash" | "state_getStorageSize" => {
                let show: fn(Vec<u8>) -> Value = match method {
                    "state_getStorageSize" => |value| value.len().into(),
                    "state_getStorageHash" => |value| hex_text(&extrinsic::blake2_256(&value).0).into(),
                    _ => |value| hex_text(&value).into(),
                };
                let key = params.bytes(0)?;
                self.at(params.block(1)?, move |at| Ok(runtime.value(at, &key).map_or(Value::Null, show)))
            }
            "state_getKeys" => {
                let prefix = params.bytes(0)?;
                self.at(params.block(1)?, move |at| {
                    let keys = runtime.keys(at, &prefix, None, MAX_KEYS + 1);
                    if keys.len() > MAX_KEYS {
                        return Err(RpcError::params("there are too many keys; use state_getKeysPaged"));
                    }
                    Ok(texts(keys))
                })
            }
            "state_getKeysPaged" => {
                let (prefix, block) = (params.bytes(0)?, params.block(3)?);
                let count = usize::try_from(number_of(params.optional(1).unwrap_or(&Value::Null))?);
                let count = count.unwrap_or(MAX_PAGE).min(MAX_PAGE);
                let after = params.optional(2).map(|_| params.bytes(2)).transpose()?;
                self.at(block, move |at| Ok(texts(runtime.keys(at, &prefix, after.as_deref(), count))))
            }
            "state_queryStorageAt" => {
                let keys = params.keys(0)?;
                self.at(params.block(1)?, move |at| Ok(vec![changes(runtime, at, &keys)?].into()))
            }
            _ => return Err(RpcError::unknown(method)),
        };
        answer.await?
    }

    /// Runs `read` on a snapshot of the database. The read may wait for its turn, but is never refused. The number of
    /// waiting reads is still limited, because each connection has only one read at a time.
    pub(super) fn read<T: Send + 'static>(
        &self,
        read: impl FnOnce(&View<'_>) -> Result<T, ApiError> + Send + 'static,
    ) -> BoxFuture<'_, Answer<T>> {
        // Because of the box, the code below is compiled once for each type of answer, not for each caller.
        let read: Box<dyn FnOnce(&View<'_>) -> _ + Send> = Box::new(read);
        Box::pin(self.reader.read_for_stream(read).err_into())
    }

    /// Runs `read` on the state after a block; `None` stands for the last block.
    pub(super) fn at<T: Send + 'static>(
        self: &Arc<Self>,
        block: Option<Hash>,
        read: impl FnOnce(&BlockState<'_>) -> T + Send + 'static,
    ) -> BoxFuture<'_, Answer<T>> {
        let endpoint = Arc::clone(self);
        let read: Box<dyn FnOnce(&BlockState<'_>) -> T + Send> = Box::new(read);
        let read = move |view: &View<'_>| {
            let height = blocks::height(view, &endpoint.context, block)?.ok_or_else(|| {
                let remedy = "Ask for a newer block. After a revert, connect again.";
                ApiError::not_found("this node has no block with this hash", remedy)
            })?;
            blocks::with_state(view, (&endpoint.context, &endpoint.history), height, read)
        };
        self.read(read)
    }

    /// Puts an extrinsic into the mempool. If it contains an encrypted extrinsic, that one is added next.
    pub(super) async fn submit(self: &Arc<Self>, bytes: Vec<u8>) -> Answer<Transaction> {
        let outer = self.transaction(bytes).await?;
        let inner = match outer.extrinsic().and_then(Extrinsic::encrypted) {
            Some(encrypted) => {
                let bytes = shield::decrypt(&encrypted).ok_or_else(|| {
                    let sentence = "the extrinsic was not encrypted with the key of this node";
                    let remedy =
                        "Read MevShield.NextKey again, from the node to which you send the extrinsic.";
                    RpcError::refused(&ApiError::invalid(sentence, remedy))
                })?;
                Some(self.transaction(bytes).await?)
            }
            None => None,
        };
        self.add(&outer).await?;
        if let Some(inner) = inner {
            self.add(&inner).await?;
        }
        Ok(outer)
    }

    /// The transaction of an extrinsic that was signed at or shortly before the last block.
    async fn transaction(self: &Arc<Self>, bytes: Vec<u8>) -> Answer<Transaction> {
        let invalid = |error: taonet_chain::Error| {
            let remedy = match error {
                taonet_chain::Error::PublicBeacon => {
                    "Commit by hash, or run: taonet dev set-param NETUID commit_reveal_enabled 0"
                }
                _ => "Look at the calls in the metadata of this network.",
            };
            RpcError::refused(&ApiError::invalid(error, remedy))
        };
        let era = extrinsic::era(&bytes).map_err(invalid)?;
        let endpoint = Arc::clone(self);
        let birth = move |view: &View<'_>| {
            let height = era.map_or(0, |era| era.birth(view.head().map_or(0, |head| head.height)));
            Ok((height, blocks::hash(view, &endpoint.context, height)?))
        };
        let (birth, birth_hash) = self.read(birth).await?;
        let extrinsic = Extrinsic {
            genesis: self.context.network.genesis,
            spec_version: SPEC_VERSION,
            birth,
            birth_hash: birth_hash.unwrap_or_default(),
            bytes,
        };
        Transaction::from_extrinsic(extrinsic).map_err(invalid)
    }

    /// Puts a transaction into the mempool. A duplicate is not an error, because SDK 10 sends an extrinsic again after
    /// it reconnects.
    async fn add(&self, transaction: &Transaction) -> Answer<()> {
        let submitted = Box::new(transaction.clone());
        match self.context.ask(|reply| Request::Submit { transaction: submitted, reply }).await? {
            Ok(()) | Err(taonet_consensus::Error::Known) => Ok(()),
            Err(error) if self.is_executed(transaction).await? => {
                tracing::debug!("an executed extrinsic was sent again: {error}");
                Ok(())
            }
            Err(error) => Err(RpcError::refused(&error.into())),
        }
    }

    async fn is_executed(&self, transaction: &Transaction) -> Answer<bool> {
        let (id, signer, nonce) = (transaction.id(), transaction.body.signer, transaction.body.nonce);
        self.read(move |view| Ok(accounts::nonce(view, &signer) > nonce && view.location_of(&id)?.is_some()))
            .await
    }
}

/// The values of keys after a block. Each key is read once, and reading ends as soon as the answer is too long.
pub(super) fn changes(runtime: &dyn Runtime, at: &BlockState<'_>, keys: &[Vec<u8>]) -> Answer {
    let (mut known, mut changes, mut digits) = (BTreeMap::new(), Vec::new(), 0);
    for key in keys {
        let value = known.entry(key.clone()).or_insert_with(|| runtime.value(at, key));
        digits += 2 * value.as_ref().map_or(0, Vec::len);
        if digits > MAX_ANSWER_BYTES {
            return Err(RpcError::too_long());
        }
        changes.push(json!([hex_text(key), value.as_deref().map(hex_text)]));
    }
    Ok(json!({ "block": hex_text(&at.hash.0), "changes": changes }))
}

/// What tools need to decode the state and to sign.
pub(super) fn runtime_version() -> Value {
    json!({
        "specName": "node-subtensor", "implName": "taonet", "authoringVersion": 1, "specVersion": SPEC_VERSION,
        "implVersion": 1, "apis": [], "transactionVersion": TRANSACTION_VERSION, "stateVersion": 1,
    })
}

/// Reads a JSON number, or a string with a decimal or hexadecimal number.
fn number_of(value: &Value) -> Answer<u64> {
    let from_text = || {
        let text = value.as_str()?;
        match text.strip_prefix("0x") {
            Some(digits) => u64::from_str_radix(digits, 16).ok(),
            None => text.parse().ok(),
        }
    };
    value.as_u64().or_else(from_text).ok_or_else(|| RpcError::params("a number is expected"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::rpc::{Guard, without_driver};
    use taonet_chain::{DevOptions, Genesis, memory::MemoryChain};

    /// A runtime in which every key has a value of 1,000 bytes.
    struct Filled;

    impl Runtime for Filled {
        fn metadata(&self, _: u32, _: u64) -> Option<Vec<u8>> {
            None
        }

        fn call(&self, _: &BlockState<'_>, _: &str, _: &[u8]) -> Result<Vec<u8>, ApiError> {
            Ok(Vec::new())
        }

        fn value(&self, _: &BlockState<'_>, _: &[u8]) -> Option<Vec<u8>> {
            Some(vec![7; 1_000])
        }

        fn keys(&self, _: &BlockState<'_>, _: &[u8], _: Option<&[u8]>, _: usize) -> Vec<Vec<u8>> {
            Vec::new()
        }
    }

    #[test]
    fn reading_ends_when_the_values_are_too_long_for_an_answer() {
        let chain = MemoryChain::new(&Genesis::dev(DevOptions::default())).expect("the preset builds");
        let (state, hash) = (&chain.state, chain.head.id);
        let at = BlockState { state, height: 0, hash, timestamp_ms: 0, slot_ms: 250, executed: &|| None };
        let keys = vec![vec![1]; 15_000];
        assert!(changes(&Filled, &at, &keys[..100]).is_ok() && changes(&Filled, &at, &keys).is_err());
    }

    #[tokio::test]
    async fn the_metadata_needs_a_reader_like_other_long_answers() {
        let (_folder, context, reader) = without_driver();
        let (history, guard) = (Arc::default(), Guard::new(None, true));
        let endpoint = Arc::new(Endpoint { runtime: &Filled, context, reader, history, guard });
        assert!(endpoint.answer("state_getMetadata", Params(&[])).await.is_ok());
        endpoint.reader.close().await;
        assert!(endpoint.answer("state_getMetadata", Params(&[])).await.is_err());
    }
}
