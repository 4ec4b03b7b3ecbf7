//! Filters: watches that the node keeps, and that clients poll.
//!
//! Rules:
//! 1. A filter has a random id, and works on every port and connection of its node. It ends when the client removes it,
//!    when nobody polls it for a while, or when the process ends.
//! 2. A filter or a subscription outlives a revert to a checkpoint, which it reports like a reorganization on Ethereum:
//!    the logs of the discarded blocks come again with `removed: true`, and then the blocks of the new branch follow.
//!
//! The endpoint's filter methods call `Filters`, which keeps the installed filters by id. A WebSocket subscription
//! keeps its own `Filter`. In both cases `Filter::changes` produces the reports: the `Watch` inside it goes through
//! the new blocks, and the `Filter` adds the handling of reverts.
//!
//! A revert is only noted at first, by `node/branches.rs` through `Filters::restart`, or by the subscription's
//! connection. The next call of `changes` then finds out which of the remembered reports were discarded (`go_back`).

use super::{
    Endpoint,
    arguments::{Block, hash, number, require, take},
    blocks::{Chain, quantity},
    submission::Accepted,
    watch::{Topic, Watch},
};
use crate::{
    endpoints::json_rpc::{Answer, RpcError},
    store::View,
};
use serde_json::Value;
use std::{
    collections::{BTreeMap, VecDeque},
    net::IpAddr,
    sync::{Arc, Mutex},
    time::{Duration, Instant},
};
use taonet_support::locked;

/// The maximum number of Ethereum filters of a node.
const MAX_FILTERS: usize = 1_024;
/// The maximum number of filters that one IP address has installed. This computer is exempt.
const MAX_FILTERS_PER_ADDRESS: usize = 64;
/// A filter that is not polled for this long is removed.
const MAX_FILTER_IDLE: Duration = Duration::from_secs(300);
/// On a development network, a filter remembers this many bytes of its last reports. After a revert, it can report only
/// those logs as removed.
const MAX_REMEMBERED_BYTES: usize = 64 << 10;

/// The filters of a node, and the transactions that they report. Both outlive a revert.
#[derive(Default)]
pub(crate) struct Filters {
    pub(super) accepted: Arc<Mutex<Accepted>>,
    installed: Mutex<BTreeMap<u128, Installed>>,
}

/// A filter that a client has installed.
struct Installed {
    /// The client's address; `None` for loopback.
    owner: Option<IpAddr>,
    polled: Instant,
    filter: Arc<Mutex<Filter>>,
}

/// A [`Watch`] that can also report a revert. A connection keeps one for each of its subscriptions.
#[derive(Clone)]
pub(crate) struct Filter {
    watch: Watch,
    /// The last reports as JSON text, oldest first, each with the height of its block.
    reported: VecDeque<(u64, String)>,
    /// The lowest height that the chain was reverted to since the last poll.
    reverted: Option<u64>,
}

impl Filters {
    /// Tells the filters that the node has begun another branch, with its last block at `height`.
    pub(crate) fn restart(&self, height: u64) {
        for installed in locked(&self.installed).values() {
            locked(&installed.filter).revert(height);
        }
    }

    /// Stores a new filter and returns its id. Removes the expired filters first.
    pub(super) fn install(&self, watch: Watch, owner: Option<IpAddr>) -> Answer {
        let mut all = locked(&self.installed);
        all.retain(|_, installed| installed.polled.elapsed() < MAX_FILTER_IDLE);

        let of_owner = all.values().filter(|installed| owner.is_some() && installed.owner == owner).count();
        if all.len() >= MAX_FILTERS || of_owner >= MAX_FILTERS_PER_ADDRESS {
            let text = format!(
                "too many filters: the limit is {MAX_FILTERS} per node and {MAX_FILTERS_PER_ADDRESS} per \
                 IP address; remove some with eth_uninstallFilter"
            );
            return Err(RpcError::new(-32005, text));
        }

        let mut id = [0; 16];
        getrandom::fill(&mut id).map_err(|error| RpcError::new(-32603, error.to_string()))?;
        // The highest bit is set, so that the id is valid both as a quantity and as bytes.
        let id = u128::from_be_bytes(id) | 1 << 127;
        let filter = Arc::new(Mutex::new(Filter::new(watch)));
        all.insert(id, Installed { owner, polled: Instant::now(), filter });
        Ok(quantity(id))
    }

    pub(super) fn uninstall(&self, id: &Value) -> Answer {
        Ok(locked(&self.installed).remove(&number(id)?).is_some().into())
    }

    /// Finds a filter that has not expired, and counts this as a poll.
    fn find(&self, id: &Value) -> Answer<Arc<Mutex<Filter>>> {
        let mut all = locked(&self.installed);
        let found =
            all.get_mut(&number(id)?).filter(|installed| installed.polled.elapsed() < MAX_FILTER_IDLE);
        // When viem sees this code, it installs its filter again.
        let found = found.ok_or_else(|| RpcError::new(-32000, "filter not found"))?;
        found.polled = Instant::now();
        Ok(Arc::clone(&found.filter))
    }

    /// The answer to `eth_getFilterLogs`.
    pub(super) fn logs(&self, chain: &Chain<'_>, id: &Value) -> Answer {
        let topic = locked(&*self.find(id)?).watch.topic.clone();
        let Topic::Logs(query) = topic else {
            return Err(RpcError::params(
                "this filter was not created by eth_newFilter; use eth_getFilterChanges",
            ));
        };
        query.search(chain)
    }

    /// The answer to `eth_getFilterChanges`. If the next block is no longer kept, the filter ends with that error.
    pub(super) fn changes(&self, chain: &Chain<'_>, id: &Value) -> Answer {
        let changes = locked(&*self.find(id)?).changes(chain).map(Value::from);
        if changes.is_err() {
            self.uninstall(id)?;
        }
        changes
    }
}

impl Filter {
    pub(super) fn new(watch: Watch) -> Filter {
        Filter { watch, reported: VecDeque::new(), reverted: None }
    }

    /// There is something to report as soon as the chain has reached this height.
    pub(crate) fn next(&self) -> u64 {
        if self.reverted.is_some() { 0 } else { self.watch.next() }
    }

    /// Notes that the node has begun another branch, with its last block at `height`.
    pub(crate) fn revert(&mut self, height: u64) {
        self.reverted = Some(self.reverted.map_or(height, |earlier| earlier.min(height)));
    }

    /// What is new since the last call: first the logs that a revert has removed, then the new reports.
    pub(super) fn changes(&mut self, chain: &Chain<'_>) -> Answer<Vec<Value>> {
        let mut changes = self.go_back(chain)?;

        // Only a development network can be reverted, so only there are reports remembered.
        let is_remembered =
            chain.context.genesis.is_dev() && matches!(self.watch.topic, Topic::Logs(_) | Topic::BlockHashes);
        for (height, report) in self.watch.advance(chain)? {
            if is_remembered {
                self.reported.push_back((height, report.to_string()));
            }
            changes.push(report);
        }

        // Forget the oldest reports, until the rest fits the limit.
        let mut bytes: usize = self.reported.iter().map(|(_, text)| text.len()).sum();
        while bytes > MAX_REMEMBERED_BYTES
            && let Some((_, oldest)) = self.reported.pop_front()
        {
            bytes -= oldest.len();
        }
        Ok(changes)
    }

    /// After a revert, goes back to the last block that both branches have. Returns the removed logs, oldest first.
    fn go_back(&mut self, chain: &Chain<'_>) -> Answer<Vec<Value>> {
        let Some(mut common) = self.reverted.take() else { return Ok(Vec::new()) };

        let mut removed = Vec::new();

        // The checkpoint may itself be on another branch, so reports from below its height can be discarded too.
        while let Some((height, text)) = self.reported.back() {
            // A report is either a log with the hash of its block, or that hash itself.
            let mut report: Value = serde_json::from_str(text).unwrap_or_default();
            let block_hash = hash(report.get("blockHash").unwrap_or(&report))?;
            if chain.find(Block::Hash(block_hash))?.is_some() {
                common = common.max(*height);
                break;
            }

            common = common.min(height.saturating_sub(1));
            if report.is_object() {
                report["removed"] = true.into();
                removed.insert(0, report);
            }
            self.reported.pop_back();
        }

        // A subscription to headers gets the common block again, which tells it about the new branch.
        let next = if matches!(self.watch.topic, Topic::Headers) { common } else { common.saturating_add(1) };
        self.watch.next = self.watch.next.min(next);

        Ok(removed)
    }
}

impl Endpoint {
    /// Starts what an `eth_subscribe` request asks for. The connection keeps the result.
    pub(crate) async fn subscribe(self: &Arc<Self>, request: &Value) -> Answer<Filter> {
        let [name, option] = take(&request["params"])?;
        let topic = match name.as_str() {
            Some("newHeads") => {
                require(option.is_null(), "newHeads takes no options")?;
                Topic::Headers
            }
            Some("logs") if option.is_null() => Topic::logs(&Value::Object(Default::default()))?,
            Some("logs") => Topic::logs(option)?,
            Some("newPendingTransactions") => self.accepted(option)?,
            _ => return Err(RpcError::params("expected newHeads, logs or newPendingTransactions")),
        };

        let endpoint = Arc::clone(self);
        let read = move |view: &View<'_>| Ok(endpoint.chain(view).map(|chain| endpoint.watch(&chain, topic)));
        self.reader.read(read).await?.map(Filter::new)
    }

    /// The next notifications of a subscription.
    pub(crate) async fn news(self: &Arc<Self>, watch: &mut Filter) -> Answer<Vec<Value>> {
        let endpoint = Arc::clone(self);

        // The read runs on another thread, so it advances a copy of the filter and hands that back.
        let mut copy = watch.clone();
        let read = move |view: &View<'_>| {
            let chain = Chain { view, context: &endpoint.context, head: view.head()? };
            Ok((copy.changes(&chain), copy))
        };

        let (news, advanced) = self.reader.read_for_stream(read).await?;
        *watch = advanced;
        news
    }
}
