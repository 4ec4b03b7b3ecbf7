//! The methods that read the state after a block: storage, runtime APIs and metadata.
//!
//! `methods.rs` calls `Endpoint::state`, and subscriptions call `changes_at` and `runtime_version`. Most methods go
//! through `Endpoint::at`, which runs a closure on a blocking thread with the state after a block. The `Runtime`
//! computes the answer from that state. A nested `Answer` has the failure to read the state outside, and the
//! closure's own result inside, except for that of `changes_at`.
//!
//! The version and the metadata are the same after every block. So their methods only check that the requested
//! block's state is kept, and then read the last one, which is cheaper. `with_version` raises the version if a
//! simulated upgrade applies at the requested height, and otherwise returns the bytes unchanged.

use super::{
    Endpoint, Runtime,
    blocks::{self, At},
    errors, faults, hex_text,
    listings::Page,
    params::{Params, as_hash, as_number},
};
use crate::{
    endpoints::json_rpc::{Answer, RpcError},
    rpc::MAX_ANSWER_BYTES,
    store::View,
};
use futures::{FutureExt, TryFutureExt, future::BoxFuture};
use serde_json::{Value, json};
use std::{collections::BTreeMap, sync::Arc};
use taonet_chain::{
    Code, Hash,
    extrinsic::{
        Edition, blake2_256,
        codec::{Decode, Encode},
    },
    params::changes::Change,
};

/// The maximum number of keys in one answer of `state_getKeys` or `state_getPairs`, which have no pages.
const MAX_KEYS: usize = 65_536;

/// The maximum number of keys in a page and, since runtime 608, in a query or a subscription.
pub(super) const MAX_PAGE: usize = 1_000;

/// The maximum number of blocks that `state_queryStorage` goes through. Each costs as much as a request of its own.
const MAX_QUERIED: u64 = 1_024;

/// Storage keys, each with the hash of the value that was reported last. That is `None` before the first report, and
/// `Hash::ZERO` for a key without a value.
#[derive(Clone)]
pub(super) struct WatchedKeys(Vec<(Vec<u8>, Option<Hash>)>);

impl WatchedKeys {
    pub(super) fn new(keys: Vec<Vec<u8>>) -> WatchedKeys {
        WatchedKeys(keys.into_iter().map(|key| (key, None)).collect())
    }

    pub(super) fn count(&self) -> usize {
        self.0.len()
    }

    /// Remembers the current value of each key, and returns the keys whose values have changed.
    fn update(&mut self, runtime: &dyn Runtime, at: &At<'_>) -> Vec<Vec<u8>> {
        let mut changed = Vec::new();
        for (key, last_hash) in &mut self.0 {
            let hash = value(runtime, at, key).map_or(Hash::ZERO, |value| blake2_256(&value));
            if *last_hash != Some(hash) {
                *last_hash = Some(hash);
                changed.push(key.clone());
            }
        }
        changed
    }
}

impl Endpoint {
    /// Answers the `state_*` methods that are not subscriptions.
    pub(super) async fn state(self: &Arc<Self>, params: &Params<'_>) -> Answer {
        let runtime = self.runtime;
        let endpoint = Arc::clone(self);
        let to_hex_list = |keys: Vec<Vec<u8>>| keys.iter().map(|key| hex_text(key)).collect();

        // Most arms only build a future that reads the state. It is awaited once, at the end.
        let answer = match params.method {
            "state_getRuntimeVersion" => {
                return self.runtime_version(self.runtime_height(params.block(0)?).await?).await;
            }
            "state_getMetadata" => {
                let height = self.runtime_height(params.block(0)?).await?;
                // Encoding this long answer must not block tokio's threads, which serve all clients.
                self.at(None, move |at| {
                    let metadata = runtime.metadata_at(at, 14).unwrap_or_default();
                    Ok(hex_text(&endpoint.with_version(at, height, metadata)?).into())
                })
            }
            "state_call" => {
                let name = params.required(0, "text", Value::as_str)?.to_owned();
                let arguments = params.bytes(1)?;
                let block = params.block(2)?;
                let has_version = faults::has_version(&name);
                let call = move |at: &At<'_>| {
                    runtime.call(at, &name, &arguments).map_err(|error| errors::failed_call(&name, &error))
                };

                if has_version {
                    let height = self.runtime_height(block).await?;
                    self.at(None, move |at| {
                        Ok(hex_text(&endpoint.with_version(at, height, call(at)?)?).into())
                    })
                } else {
                    self.at(block, move |at| Ok(hex_text(&call(at)?).into()))
                }
            }
            method @ ("state_getStorage" | "state_getStorageHash" | "state_getStorageSize") => {
                let show: fn(Vec<u8>) -> Value = match method {
                    "state_getStorageSize" => |value| value.len().into(),
                    "state_getStorageHash" => |value| hex_text(&blake2_256(&value).0).into(),
                    _ => |value| hex_text(&value).into(),
                };
                let key = params.bytes(0)?;
                self.at(params.block(1)?, move |at| {
                    runtime.check_key(at, &key)?;
                    Ok(value(runtime, at, &key).map_or(Value::Null, show))
                })
            }
            method @ ("state_getKeys" | "state_getPairs") => {
                let prefix = params.bytes(0)?;
                self.at(params.block(1)?, move |at| {
                    // Asking for one key more than the limit shows whether there are too many.
                    match list_keys(runtime, at, &prefix, None, MAX_KEYS + 1)? {
                        keys if keys.len() > MAX_KEYS => {
                            Err(errors::params("there are too many keys; use state_getKeysPaged"))
                        }
                        keys if method == "state_getKeys" => Ok(to_hex_list(keys)),
                        keys => Ok(changes(runtime, at, &keys)?["changes"].take()),
                    }
                })
            }
            "state_getKeysPaged" => {
                let prefix = params.optional_bytes(0)?.unwrap_or_default();
                let after = params.optional_bytes(2)?;
                let count: usize = params.required(1, "a number", as_number)?;
                check_count(count)?;

                let block = params.block(3)?;
                self.at(block, move |at| {
                    let list = |limit| list_keys(runtime, at, &prefix, after.as_deref(), limit);

                    // A client that names a block and continues after a key will probably read on to the end.
                    let keys = match (block, &after) {
                        (Some(block), Some(after)) if after.len() > prefix.len() => {
                            endpoint.listings.page(&Page { block, prefix: &prefix, after, count }, list)
                        }
                        _ => list(count),
                    };
                    Ok(to_hex_list(keys?))
                })
                .inspect_err(|_| self.listings.clear())
                .boxed()
            }
            "state_queryStorageAt" => {
                let keys = self.limited_keys(params)?;
                self.at(params.block(1)?, move |at| Ok(vec![changes(runtime, at, &keys)?].into()))
            }
            "state_queryStorage" => return self.query_range(params).await,
            other => return Err(errors::unknown_method(other)),
        };

        answer.await?
    }

    /// The keys of `state_queryStorageAt` or `state_subscribeStorage`, unless they are too many under this runtime.
    pub(super) fn limited_keys(&self, params: &Params<'_>) -> Answer<Vec<Vec<u8>>> {
        let keys = params.keys(0)?;
        if self.context.genesis.runtime().has_change(Change::LimitedQueries) {
            check_count(keys.len())?;
        }
        Ok(keys)
    }

    /// The runtime version, which tools need to decode the state and to sign. Only an injected fault changes it.
    pub(super) async fn runtime_version(self: &Arc<Self>, height: u64) -> Answer {
        /// The fields of Substrate's `RuntimeVersion`.
        type Version = (String, String, u32, u32, u32, Vec<([u8; 8], u32)>, u32, u8);

        let endpoint = Arc::clone(self);
        let read = move |at: &At<'_>| {
            endpoint.with_version(at, height, endpoint.runtime.call(at, "Core_version", &[])?)
        };
        let bytes = self.at(None, read).await??;

        let (name, implementation, authoring, spec, version, apis, transaction, system) =
            Version::decode(&mut &*bytes).map_err(|error| RpcError::new(-32603, error.to_string()))?;
        let apis: Vec<Value> = apis.iter().map(|(id, version)| json!([hex_text(id), version])).collect();
        Ok(json!({
            "specName": name, "implName": implementation, "authoringVersion": authoring, "specVersion": spec,
            "implVersion": version, "apis": apis, "transactionVersion": transaction,
            "systemVersion": system, "stateVersion": system,
        }))
    }

    /// The values of keys after the first block of a range, and their changes in the other blocks.
    async fn query_range(self: &Arc<Self>, params: &Params<'_>) -> Answer {
        let mut keys = WatchedKeys::new(params.keys(0)?);
        let from = params.required(1, "a block hash", as_hash)?;
        let first = self.require_state(Some(from)).await?;
        let last = self.require_state(params.block(2)?).await?;

        if last.checked_sub(first).is_none_or(|later| later >= MAX_QUERIED) {
            let message = format!("Cannot resolve a block range ['{first}' ... '{last}'].");
            let advice =
                format!("Specify the older block first, and a range of at most {MAX_QUERIED} blocks.");
            return Err(RpcError::new(4001, message).with_data(advice));
        }

        let mut all = Vec::new();
        let mut bytes = 0;
        for height in first..=last {
            let Some(changes) = self.changes_at(height, &mut keys).await?? else { continue };
            bytes += changes.to_string().len();
            if bytes > MAX_ANSWER_BYTES {
                return Err(RpcError::too_long());
            }
            all.push(changes);
        }
        Ok(all.into())
    }

    /// The values after a block that differ from those reported last; `None` if none does. The inner error says that
    /// the state cannot be read.
    pub(super) async fn changes_at(
        self: &Arc<Self>,
        height: u64,
        watched: &mut WatchedKeys,
    ) -> Answer<Answer<Option<Value>>> {
        let endpoint = Arc::clone(self);
        let mut keys = watched.clone();
        let read = self.read(move |view| {
            Ok(endpoint.with_state(view, height, |at| {
                let changed = keys.update(endpoint.runtime, at);
                let report =
                    if changed.is_empty() { None } else { Some(changes(endpoint.runtime, at, &changed)) };
                (report, keys)
            }))
        });

        let (changes, keys) = match read.await? {
            Ok(read) => read,
            Err(error) => return Ok(Err(error)),
        };
        *watched = keys;
        changes.transpose().map(Ok)
    }

    /// Runs `read` on the state after a block; `None` stands for the last block.
    pub(super) fn at<T: Send + 'static>(
        self: &Arc<Self>,
        block: Option<Hash>,
        read: impl FnOnce(&At<'_>) -> T + Send + 'static,
    ) -> BoxFuture<'_, Answer<T>> {
        let endpoint = Arc::clone(self);
        let read: Box<dyn FnOnce(&At<'_>) -> T + Send> = Box::new(read);
        let read = move |view: &View<'_>| endpoint.with_state(view, endpoint.height(view, block)?, read);
        self.read(move |view| Ok(read(view))).map(Answer::flatten).boxed()
    }

    fn with_state<T>(&self, view: &View<'_>, height: u64, read: impl FnOnce(&At<'_>) -> T) -> Answer<T> {
        blocks::with_state(view, &self.context, height, read).or_else(|error| match error.code {
            Code::NotFound => Err(self.discarded(view, height)?),
            _ => Err(error.into()),
        })
    }

    /// Like `require_state`, but also finds the deleted parent of a block.
    ///
    /// The runtime needs no old state. But SDK 9 and 10 take a refused storage read for the item's default value, so
    /// only this refusal tells them that a state is gone.
    async fn runtime_height(self: &Arc<Self>, block: Option<Hash>) -> Answer<u64> {
        let deleted = block.and_then(|hash| self.parents.height_of(hash));
        let Some((hash, height)) = block.zip(deleted) else { return self.require_state(block).await };

        let endpoint = Arc::clone(self);
        let check = move |view: &View<'_>| {
            endpoint.check_fault(view, height)?;
            view.state_at(height)?.map(|_| height).ok_or_else(|| errors::discarded(hex_text(&hash.0)))
        };
        self.read(move |view| Ok(check(view))).await?
    }

    /// The height of a block whose state is kept.
    async fn require_state(self: &Arc<Self>, block: Option<Hash>) -> Answer<u64> {
        let endpoint = Arc::clone(self);
        let check = move |view: &View<'_>| {
            let height = endpoint.height(view, block)?;
            let is_kept = view.state_at(height)?.is_some();
            if is_kept { Ok(height) } else { Err(endpoint.discarded(view, height)?) }
        };
        self.read(move |view| Ok(check(view))).await?
    }

    /// The height of a block. Fails if the block is unknown, or if an injected fault has discarded its state.
    fn height(&self, view: &View<'_>, block: Option<Hash>) -> Answer<u64> {
        let height = blocks::height(view, &self.context, block)?
            .ok_or_else(|| errors::unknown_block(block.unwrap_or_default()))?;

        if block.is_some() {
            self.check_fault(view, height)?;
        }
        Ok(height)
    }

    fn check_fault(&self, view: &View<'_>, height: u64) -> Answer<()> {
        if let Some(link) = &self.neuron
            && !self.is_archive
            && let Err(advice) = link.check_state(view.head()?.height.saturating_sub(height))
        {
            return Err(self.discarded(view, height)?.with_data(advice));
        }
        Ok(())
    }

    /// The error that says that the state at `height` is no longer kept.
    fn discarded(&self, view: &View<'_>, height: u64) -> Answer<RpcError> {
        let hash = blocks::hash(view, &self.context, height)?.unwrap_or_default();
        Ok(errors::discarded(hex_text(&hash.0)))
    }
}

/// Refuses more than [`MAX_PAGE`] keys, with Substrate's code and message.
fn check_count(count: usize) -> Answer<()> {
    if count > MAX_PAGE {
        let message = format!("count exceeds maximum value. value: {count}, max: {MAX_PAGE}");
        let advice = format!("Ask for at most {MAX_PAGE} keys at a time, and name the same block each time.");
        return Err(RpcError::new(4002, message).with_data(advice));
    }
    Ok(())
}

/// The value of a key. `polkadot-api` tells metadata apart by the hash of `:code`, where Substrate stores the runtime's
/// program. Here that key has what the metadata depends on: the version and the time between blocks.
fn value(runtime: &dyn Runtime, at: &At<'_>, key: &[u8]) -> Option<Vec<u8>> {
    if key == b":code" {
        Some((Edition::of(at.state.state).spec_version(), at.slot_ms).encode())
    } else {
        at.value(runtime, key)
    }
}

/// Like [`Runtime::keys`], unless the runtime refuses the prefix.
fn list_keys(
    runtime: &dyn Runtime,
    at: &At<'_>,
    prefix: &[u8],
    after: Option<&[u8]>,
    limit: usize,
) -> Answer<Vec<Vec<u8>>> {
    runtime.check_key(at, prefix)?;
    Ok(runtime.keys(at, prefix, after, limit))
}

/// The values of keys after a block. Each key is read once, and reading ends as soon as the answer is too long.
pub(super) fn changes(runtime: &dyn Runtime, at: &At<'_>, keys: &[Vec<u8>]) -> Answer {
    let mut values = BTreeMap::new();
    let mut changes = Vec::new();
    let mut digits = 0;

    for key in keys {
        runtime.check_key(at, key)?;
        let value = values.entry(key.clone()).or_insert_with(|| value(runtime, at, key));
        // Each byte takes two hex digits in the answer.
        digits += 2 * value.as_ref().map_or(0, Vec::len);
        if digits > MAX_ANSWER_BYTES {
            return Err(RpcError::too_long());
        }
        changes.push(json!([hex_text(key), value.as_deref().map(hex_text)]));
    }

    Ok(json!({ "block": hex_text(&at.hash.0), "changes": changes }))
}
