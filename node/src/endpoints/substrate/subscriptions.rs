//! The subscriptions of a WebSocket connection.
//!
//! Rules:
//! 1. A subscription remembers the next height, not a queue of blocks. Every block is reported once and in order. Only
//!    a subscription to storage skips blocks, if it falls more than [`MAX_REPORTED`] behind.
//! 2. An id is `0x` and 32 random hex digits, as on mainnet.
//! 3. An extrinsic is `finalized` right after it is `inBlock`, or for some clients after a pause (`finality.rs`).
//!    A connection that also subscribes to new heads gets its finalized heads after one or two such pauses.
//! 4. A revert to a checkpoint looks like a reorganization. Subscriptions to heads and to storage report the newest
//!    block of the new branch. An extrinsic whose block is gone is `retracted`, and is then watched as before.
//!
//! `Session::run` drives this type. It passes requests to `answer`, and wakes up for each message, block and revert,
//! and at the time that `alarm` returns. It then calls `revert` if the branch has changed, and `report` until that
//! returns `None`. An error from `report` closes the connection.
//!
//! `news` advances one subscription. It must move `next` on or change the topic, unless more is left to report,
//! because the session keeps calling while a subscription is due. An Ethereum subscription keeps its position in its
//! `Filter`, and does not use `next`.

use super::{
    Endpoint,
    author::{WatchStatus, Watched},
    blocks::{self, MAX_REPORTED},
    errors, hex_text,
    params::{Params, SUBSCRIPTION},
    state::WatchedKeys,
};
use crate::{
    endpoints::{
        ethereum::Filter,
        json_rpc::{Answer, RpcError, notification},
    },
    store::View,
};
use axum::body::Bytes;
use serde_json::{Value, json};
use std::{ops::Range, sync::Arc, time::Duration};
use taonet_api::api_error::ApiError;
use taonet_chain::Hash;
use tokio::time::Instant;

/// The maximum number of subscriptions of a connection.
const MAX_SUBSCRIPTIONS: usize = 1_024;
/// The maximum number of storage keys that a connection subscribes to. Each key is read after every block.
const MAX_WATCHED_KEYS: usize = 1_024;
/// The maximum length of a subscribed key: more than any storage item needs.
const MAX_KEY_BYTES: usize = 256;

pub(super) struct Subscriptions {
    endpoint: Arc<Endpoint>,
    /// The oldest first.
    all: Vec<Subscription>,
    /// The headers that were reported last, and their heights. They are cached for the other subscriptions.
    headers: (Range<u64>, Vec<Value>),
    /// The time between `inBlock` and `finalized`.
    finality_pause: Duration,
}

struct Subscription {
    id: String,
    /// The method of its notifications.
    method: &'static str,
    /// The height of the next block to report.
    next: u64,
    topic: Topic,
}

enum Topic {
    Heads,
    /// Finalized heads, with the blocks that wait for their pause to end.
    FinalHeads(Option<Delayed>),
    Storage(WatchedKeys),
    Extrinsic(Watched),
    /// An extrinsic is in this block, and will be reported as finalized at this time.
    Finality(Watched, Hash, Instant),
    /// The version of the runtime, with the simulated increase that was last reported. Only a fault changes it.
    Version(Option<u32>),
    Ethereum(Filter),
    /// Everything has been reported.
    Ended,
}

/// The blocks up to `height` will be reported at `time`.
#[derive(Clone, Copy)]
struct Delayed {
    height: u64,
    time: Instant,
}

/// Whether a method of Substrate begins or ends a subscription.
pub(super) fn is_subscription(method: &str) -> bool {
    method.contains("subscribe")
        || matches!(method, "author_submitAndWatchExtrinsic" | "author_unwatchExtrinsic")
}

impl Subscription {
    /// Whether there is something to report, now that the last block is at `height`.
    fn is_due(&self, height: u64) -> bool {
        match &self.topic {
            Topic::Finality(_, _, time) | Topic::FinalHeads(Some(Delayed { time, .. })) => {
                *time <= Instant::now()
            }
            Topic::Ethereum(watch) => watch.next() <= height,
            _ => self.next <= height,
        }
    }
}

impl Subscriptions {
    pub(super) fn new(endpoint: Arc<Endpoint>, finality_pause: Duration) -> Subscriptions {
        Subscriptions { endpoint, all: Vec::new(), headers: Default::default(), finality_pause }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.all.is_empty()
    }

    /// Continues on another branch after a revert. The last block of that branch is at `height`.
    pub(super) fn revert(&mut self, height: u64) {
        self.headers = Default::default();
        for subscription in &mut self.all {
            match &mut subscription.topic {
                Topic::Ethereum(filter) => filter.revert(height),
                Topic::FinalHeads(delayed) => {
                    *delayed = None;
                    subscription.next = height;
                }
                _ => subscription.next = height,
            }
        }
    }

    /// Answers a request for which [`is_subscription`] holds.
    pub(super) async fn answer(&mut self, params: &Params<'_>) -> Answer {
        // The methods that end a subscription are those that take its id.
        if params.values.first().is_some_and(|(parameter, _)| parameter.name == SUBSCRIPTION.name) {
            return Ok(self.end(params.required(0, "a subscription ID", Some)?));
        }

        let id = self.new_id()?;
        // As on mainnet, the newest block is reported at once.
        let next = self.endpoint.context.progress.borrow().height;
        let (method, topic) = match params.method {
            "author_submitAndWatchExtrinsic" => {
                let transaction = self.endpoint.submit(params.bytes(0)?).await?;
                ("author_extrinsicUpdate", Topic::Extrinsic(Watched::new(&transaction)))
            }
            "state_subscribeStorage" => ("state_storage", self.storage(self.endpoint.limited_keys(params)?)?),
            "state_subscribeRuntimeVersion" => ("state_runtimeVersion", Topic::Version(None)),
            "chain_subscribeNewHeads" => ("chain_newHead", Topic::Heads),
            "chain_subscribeAllHeads" => ("chain_allHead", Topic::Heads),
            "chain_subscribeFinalizedHeads" => {
                let first = Delayed { height: next, time: Instant::now() };
                ("chain_finalizedHead", Topic::FinalHeads(Some(first)))
            }
            other => return Err(errors::unknown_method(other)),
        };

        self.all.push(Subscription { id: id.clone(), method, next, topic });
        Ok(id.into())
    }

    /// Answers `eth_subscribe` or `eth_unsubscribe`.
    pub(super) async fn answer_ethereum(&mut self, request: &Value) -> Answer {
        if request["method"] == "eth_unsubscribe" {
            return match request["params"].as_array().map(Vec::as_slice) {
                Some([id]) => Ok(self.end(id)),
                _ => Err(errors::params("the only parameter must be a subscription ID")),
            };
        }

        let id = self.new_id()?;
        let topic = Topic::Ethereum(self.endpoint.ethereum.subscribe(request).await?);
        self.all.push(Subscription { id: id.clone(), method: "eth_subscription", next: 0, topic });
        Ok(id.into())
    }

    /// Ends a subscription, and tells whether it existed.
    fn end(&mut self, id: &Value) -> Value {
        let Some(index) = self.all.iter().position(|subscription| *id == subscription.id) else {
            return false.into();
        };
        self.all.remove(index);
        true.into()
    }

    /// The topic for these storage keys, if the connection may watch them.
    fn storage(&self, keys: Vec<Vec<u8>>) -> Answer<Topic> {
        let count = |subscription: &Subscription| match &subscription.topic {
            Topic::Storage(keys) => keys.count(),
            _ => 0,
        };
        let watched = keys.len() + self.all.iter().map(count).sum::<usize>();
        if watched > MAX_WATCHED_KEYS || keys.iter().any(|key| key.len() > MAX_KEY_BYTES) {
            return Err(errors::params(format!(
                "a connection may watch at most {MAX_WATCHED_KEYS} keys of up to {MAX_KEY_BYTES} bytes"
            )));
        }

        Ok(Topic::Storage(WatchedKeys::new(keys)))
    }

    /// The id of a further subscription, if there is room for one.
    fn new_id(&self) -> Answer<String> {
        if self.all.len() >= MAX_SUBSCRIPTIONS {
            let reason = format!("a connection can have at most {MAX_SUBSCRIPTIONS} subscriptions");
            return Err(RpcError::new(-32006, "Too many subscriptions on the connection").with_data(reason));
        }

        let mut id = [0; 16];
        getrandom::fill(&mut id).map_err(|error| RpcError::new(-32603, format!("no entropy: {error}")))?;
        Ok(hex_text(&id))
    }

    /// The earliest time at which a notification becomes due without a new block.
    pub(super) fn alarm(&self) -> Option<Instant> {
        let time = |subscription: &Subscription| match subscription.topic {
            Topic::Finality(_, _, time) | Topic::FinalHeads(Some(Delayed { time, .. })) => Some(time),
            _ => None,
        };
        self.all.iter().filter_map(time).min()
    }

    /// The notifications of the first subscription that has not seen the blocks up to `height`; `None` if all have.
    pub(super) async fn report(&mut self, height: u64) -> Answer<Option<Vec<Bytes>>> {
        let Some(index) = self.all.iter().position(|subscription| subscription.is_due(height)) else {
            return Ok(None);
        };
        let mut subscription = self.all.remove(index);
        let branch = self.endpoint.context.branch.subscribe();

        let results = match self.news(&mut subscription, height).await {
            Err(_) if branch.has_changed().unwrap_or(false) => {
                // The blocks up to `height` are gone. The caller is about to learn of the new branch.
                self.all.insert(index, subscription);
                return Ok(None);
            }
            results => results?,
        };

        let texts = results
            .into_iter()
            .map(|result| notification(subscription.method, &subscription.id, result))
            .collect();
        match subscription.topic {
            Topic::Ended => {}
            // A subscription that is far behind lets the others go first.
            _ if subscription.is_due(height) => self.all.push(subscription),
            _ => self.all.insert(index, subscription),
        }
        Ok(Some(texts))
    }

    /// The headers of the blocks at these heights.
    async fn read_headers(&mut self, heights: Range<u64>) -> Answer<Vec<Value>> {
        if self.headers.0 != heights {
            let endpoint = Arc::clone(&self.endpoint);
            let wanted = heights.clone();
            let read = move |view: &View<'_>| {
                let headers = wanted.map(|height| blocks::header(view, &endpoint.context, height));
                headers.filter_map(Result::transpose).collect::<Result<_, ApiError>>()
            };
            self.headers = (heights, self.endpoint.read(read).await?);
        }
        Ok(self.headers.1.clone())
    }

    /// Advances one subscription by some of the blocks up to `height`, and returns the results to report.
    async fn news(&mut self, subscription: &mut Subscription, height: u64) -> Answer<Vec<Value>> {
        let endpoint = Arc::clone(&self.endpoint);
        let next = subscription.next;
        let after = height.saturating_add(1);

        match &mut subscription.topic {
            Topic::Version(reported) => {
                subscription.next = after;
                let raise = endpoint.version_raise(height);
                if reported.replace(raise) == Some(raise) {
                    Ok(Vec::new())
                } else {
                    Ok(vec![endpoint.runtime_version(height).await?])
                }
            }
            Topic::Heads => {
                subscription.next = after.min(next.saturating_add(MAX_REPORTED));
                self.read_headers(next..subscription.next).await
            }
            Topic::FinalHeads(None) => {
                let has_new_heads = self.all.iter().any(|other| matches!(other.topic, Topic::Heads));
                let pause = if has_new_heads { self.finality_pause } else { Duration::ZERO };
                subscription.topic =
                    Topic::FinalHeads(Some(Delayed { height, time: Instant::now() + pause }));
                Ok(Vec::new())
            }
            &mut Topic::FinalHeads(Some(delayed)) => {
                subscription.next = delayed.height.saturating_add(1).min(next.saturating_add(MAX_REPORTED));
                if subscription.next > delayed.height {
                    subscription.topic = Topic::FinalHeads(None);
                }
                self.read_headers(next..subscription.next).await
            }
            Topic::Storage(keys) => {
                // A subscription that is too far behind skips to the newest block.
                let at = if after.saturating_sub(next) > MAX_REPORTED { height } else { next };
                subscription.next = at.saturating_add(1);
                // The state may have been discarded meanwhile. A later block then reports its changes.
                Ok(Vec::from_iter(endpoint.changes_at(at, keys).await?.unwrap_or_default()))
            }
            Topic::Extrinsic(watched) => {
                subscription.next = after;
                let (notices, status) = endpoint.follow(watched, next).await?;
                match status {
                    WatchStatus::Waiting => {}
                    WatchStatus::InBlock(hash) => {
                        subscription.topic =
                            Topic::Finality(*watched, hash, Instant::now() + self.finality_pause);
                    }
                    WatchStatus::Gone => subscription.topic = Topic::Ended,
                }
                Ok(notices)
            }
            &mut Topic::Finality(watched, hash, _) => {
                // A revert may have removed the block during the pause.
                let is_kept = endpoint.read(move |view| Ok(view.height_of(&hash)?.is_some())).await?;
                subscription.topic = if is_kept { Topic::Ended } else { Topic::Extrinsic(watched) };
                Ok(vec![json!({ if is_kept { "finalized" } else { "retracted" }: hex_text(&hash.0) })])
            }
            Topic::Ethereum(watch) => endpoint.ethereum.news(watch).await,
            Topic::Ended => Ok(Vec::new()),
        }
    }
}
