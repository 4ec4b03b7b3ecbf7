//! Reads much of the state after one block, from a node that limits its clients.
//!
//! Rules:
//! 1. The reader sends one request a second, which is what the public nodes allow. A node on loopback is asked without
//!    a pause until it refuses.
//! 2. After a refusal, the reader waits as long as the node asks. If the node names no time, it waits a second, and
//!    twice as long after each further failure. It then asks for half as many values. Each answer lets the page grow
//!    again.
//! 3. A lost connection is opened again. Every request names the same block, so the values fit together.
//! 4. A node that has never answered is not asked again, unless it refused with a rate limit.

use super::client::{self, Cause, Client, Failure, Values, quoted, unreachable};
use crate::api_error::ApiError;
use serde_json::{Value, json};
use std::{net::IpAddr, time::Duration};
use taonet_chain::Code;
use tokio::time::sleep;
use tokio_tungstenite::tungstenite::http::Uri;

/// The pause between two requests to a public node.
const PUBLIC_PAUSE: Duration = Duration::from_secs(1);

/// A fork asks for at most this many values in one request.
const MAX_PAGE: usize = 1_000;

/// A fork gives up after this many failures in a row, which take two minutes if the node names no time.
const MAX_FAILURES: u32 = 8;

/// A fork waits at most this long after a failure, if the node names no time.
const MAX_BACKOFF: Duration = Duration::from_secs(60);

/// A fork gives up if the node asks it to wait longer than this.
const MAX_WAIT: Duration = Duration::from_secs(600);

/// How far a [`Reader`] is.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Progress {
    /// The number of values that were read.
    pub done: usize,
    /// The number of values that were wanted so far.
    pub wanted: usize,
    /// How long the reader now waits after a failure, and the reason.
    pub waiting: Option<(Duration, String)>,
}

/// Reads the state after one block. At first that is the last finalized one.
pub struct Reader<'a> {
    url: &'a str,
    client: Option<Client>,
    /// The hash of the block; null until the node has answered.
    block: Value,
    pause: Duration,
    page: usize,
    /// The failures since the last answer.
    failures: u32,
    progress: Progress,
    report: &'a mut dyn FnMut(&Progress),
}

impl<'a> Reader<'a> {
    /// Connects to a URL that begins with `ws://` or `wss://`. `report` is called after every page and failure.
    pub async fn open(url: &'a str, report: &'a mut dyn FnMut(&Progress)) -> Result<Reader<'a>, ApiError> {
        let pause = if is_loopback(url) { Duration::ZERO } else { PUBLIC_PAUSE };
        let (block, progress) = (Value::Null, Progress::default());
        let mut reader =
            Reader { url, client: None, block, pause, page: MAX_PAGE, failures: 0, progress, report };
        reader.block = reader.call("chain_getFinalizedHead", |_| json!([])).await?;
        match is_hash(&reader.block) {
            true => Ok(reader),
            false => Err(unreachable(url, "it names no finalized block")),
        }
    }

    /// The hash of the block.
    #[doc(hidden)]
    pub fn block(&self) -> &str {
        self.block.as_str().unwrap_or_default()
    }

    /// Changes to an earlier block, if the node has its state, in which `key` has `value`. Returns whether it has.
    #[doc(hidden)]
    pub async fn return_to(&mut self, block: &str, key: &[u8], value: &[u8]) -> Result<bool, ApiError> {
        let (block, keys) = (json!(block), [key.to_vec()]);
        let values = loop {
            match self.attempt(client::QUERY, client::query(&keys, &block)).await {
                Ok(answer) => break client::values(self.url, &keys, &answer).unwrap_or_default(),
                Err(failure @ (Cause::Limited(_) | Cause::Lost, _)) => self.recover(failure).await?,
                Err(_) => return Ok(false),
            }
        };
        let has_state = values.get(key).and_then(Option::as_deref) == Some(value);
        if has_state {
            self.block = block;
        }
        Ok(has_state)
    }

    /// Changes to the block with this number. Returns whether the node has such a block.
    #[doc(hidden)]
    pub async fn go_to(&mut self, height: u64) -> Result<bool, ApiError> {
        let block = self.call("chain_getBlockHash", |_| json!([height])).await?;
        if block.is_null() {
            return Ok(false);
        }
        if !is_hash(&block) {
            return Err(unreachable(self.url, format!("its hash of block {height} cannot be read")));
        }
        self.block = block;
        Ok(true)
    }

    /// The `spec_version` of the block's runtime.
    pub async fn spec_version(&mut self) -> Result<u32, ApiError> {
        let answer = self.call("state_getRuntimeVersion", |reader| json!([reader.block])).await?;
        let version = answer["specVersion"].as_u64().and_then(|version| u32::try_from(version).ok());
        version.ok_or_else(|| unreachable(self.url, "its runtime version cannot be read"))
    }

    /// The encoded metadata of the block's runtime.
    pub async fn metadata(&mut self) -> Result<Vec<u8>, ApiError> {
        let answer = self.call("state_getMetadata", |reader| json!([reader.block])).await?;
        client::bytes(&answer).ok_or_else(|| unreachable(self.url, "its metadata cannot be read"))
    }

    /// Reads the values of the first keys, as many as the node gives at once, and removes those keys from `keys`.
    pub async fn page(&mut self, keys: &mut &[Vec<u8>]) -> Result<Values, ApiError> {
        self.progress.wanted = self.progress.done + keys.len();
        // A page that shrinks after a failure must be smaller than the request that failed.
        let (all, usual) = (*keys, self.page);
        let first = self.page.min(all.len());
        self.page = first;
        let query = |reader: &Reader<'_>| client::query(&all[..reader.page.min(first)], &reader.block);
        let answer = self.call(client::QUERY, query).await?;
        let (page, rest) = all.split_at(self.page.min(first));
        *keys = rest;
        let size = if page.len() == first { usual } else { page.len() };
        self.page = (size + size.div_ceil(4)).min(MAX_PAGE);
        self.progress.done += page.len();
        (self.report)(&self.progress);
        client::values(self.url, page, &answer)
    }

    /// Calls a method until the node answers.
    async fn call(&mut self, method: &str, params: impl Fn(&Reader<'_>) -> Value) -> Result<Value, ApiError> {
        loop {
            let params = params(self);
            match self.attempt(method, params).await {
                Ok(answer) => {
                    self.failures = 0;
                    return Ok(answer);
                }
                Err(failure) => self.recover(failure).await?,
            }
        }
    }

    async fn attempt(&mut self, method: &str, params: Value) -> Result<Value, Failure> {
        let client = match self.client.take().filter(|client| !client.is_closed) {
            Some(client) => client,
            None => Client::open(self.url).await?,
        };
        // Opening a connection counts as a request too.
        sleep(self.pause).await;
        self.client.insert(client).call(method, params).await
    }

    /// Prepares the next attempt and waits for it, or gives up.
    async fn recover(&mut self, (cause, reason): Failure) -> Result<(), ApiError> {
        let backoff = (PUBLIC_PAUSE * (1 << self.failures)).min(MAX_BACKOFF);
        self.failures += 1;
        let wait = match cause {
            Cause::Limited(asked) => asked.unwrap_or(backoff),
            Cause::TooLong => Duration::ZERO,
            Cause::Lost if !self.block.is_null() => backoff,
            Cause::Lost | Cause::Discarded | Cause::Forbidden | Cause::Other => {
                return Err(self.given_up(cause, &reason));
            }
        };
        if self.failures == MAX_FAILURES || wait > MAX_WAIT {
            return Err(self.given_up(cause, &reason));
        }
        match cause {
            Cause::Limited(_) => self.pause = (self.pause + wait).min(PUBLIC_PAUSE),
            _ => self.client = None,
        }
        self.page = self.page.div_ceil(2);
        (self.report)(&Progress { waiting: Some((wait, quoted(reason))), ..self.progress.clone() });
        sleep(wait).await;
        Ok(())
    }

    fn given_up(&self, cause: Cause, reason: &str) -> ApiError {
        let error = |name, what: &str, remedy: &str| {
            ApiError::new(Code::Unknown, name, format!("{} {what}: {}", self.url, quoted(reason)), remedy)
        };
        let with_remedy =
            |remedy: &str| ApiError { remedy: remedy.to_owned(), ..unreachable(self.url, reason) };
        match cause {
            Cause::Limited(_) => error(
                "RateLimited",
                "keeps refusing requests from this address",
                "Stop other programs that use this node and try again later, or name a node without a rate limit.",
            ),
            Cause::Discarded => error(
                "StateDiscarded",
                "dropped the state of the block before all of it was read",
                "Try again, or name an archive node, which keeps every state.",
            ),
            Cause::Forbidden => with_remedy(
                "Check the token in the address, ask the node's operator for access, or name another node.",
            ),
            Cause::Lost if !self.block.is_null() => with_remedy("Try again later, or name another node."),
            Cause::TooLong | Cause::Lost | Cause::Other => unreachable(self.url, reason),
        }
    }
}

fn is_hash(value: &Value) -> bool {
    client::bytes(value).is_some_and(|bytes| bytes.len() == 32)
}

fn is_loopback(url: &str) -> bool {
    let address = url.parse::<Uri>().unwrap_or_default();
    let host = address.host().unwrap_or_default().trim_matches(['[', ']']);
    host == "localhost" || host.parse::<IpAddr>().is_ok_and(|ip| ip.is_loopback())
}

#[cfg(test)]
mod tests {
    use super::is_loopback;

    #[test]
    fn only_this_computer_is_asked_without_a_pause() {
        for url in ["ws://127.0.0.1:9944", "ws://localhost", "wss://[::1]:443/token"] {
            assert!(is_loopback(url), "{url}");
        }
        for url in ["wss://node.example:443", "ws://192.0.2.1:9944", "ws://localhost.example", "no address"] {
            assert!(!is_loopback(url), "{url}");
        }
    }
}
