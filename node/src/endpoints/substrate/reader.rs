//! Reads much of the state after one block, from a node that limits its clients.
//!
//! Rules:
//! 1. The reader sends one request a second, which is what the public nodes allow. A node on loopback is asked without
//!    a pause until it refuses.
//! 2. After a refusal, the reader waits as long as the node asks. If the node names no time, it waits a second, and
//!    twice as long after each further failure. Its [`Pace`] then has a longer pause, or a smaller page.
//! 3. A lost connection is opened again. Every request names the same block, so the values fit together.
//! 4. A node that has never answered is not asked again, unless it refused with a rate limit.
//!
//! A fork opens a reader, may move it to another block (`go_to`, `return_to`), and calls `page` until it has all
//! values. Each request is a loop of `attempt` and `recover`. The `Client` sends a request once, and gives a failure
//! its `Cause`. The `Pace` decides from that how long to wait, how many values to ask for next, and when to give up.

use super::{
    client::{self, Cause, Client, Failure, Values, quoted, unreachable},
    pace::{PUBLIC_PAUSE, Pace},
};
use serde_json::{Value, json};
use std::{
    net::IpAddr,
    time::{Duration, Instant},
};
use taonet_api::api_error::{ApiError, ErrorName};
use taonet_chain::Code;
use tokio::time::sleep;
use tokio_tungstenite::tungstenite::http::Uri;

/// The progress of a [`Reader`].
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Progress {
    /// The number of values that were read.
    pub done: usize,
    /// The number of values that were wanted so far.
    pub wanted: usize,
    /// How long the reader now waits after a failure, and the reason.
    pub waiting: Option<(Duration, String)>,
    /// About how long it takes to read the rest of the wanted values.
    pub left: Duration,
}

/// Reads the state after one block. At first that is the last finalized one.
pub struct Reader<'a> {
    url: &'a str,
    client: Option<Client>,
    /// The hash of the block; null until the node has answered.
    block: Value,
    pace: Pace,
    began: Instant,
    /// The number of requests that the node has answered.
    answers: u32,
    progress: Progress,
    report: &'a mut dyn FnMut(&Progress),
}

impl<'a> Reader<'a> {
    /// Connects to a URL that begins with `ws://` or `wss://`. `report` is called after every page and failure.
    pub async fn open(url: &'a str, report: &'a mut dyn FnMut(&Progress)) -> Result<Reader<'a>, ApiError> {
        let pause = if is_loopback(url) { Duration::ZERO } else { PUBLIC_PAUSE };
        let block = Value::Null;
        let progress = Progress::default();
        let pace = Pace::new(pause);
        let began = Instant::now();
        let mut reader = Reader { url, client: None, block, pace, began, answers: 0, progress, report };

        reader.block = reader.call("chain_getFinalizedHead", json!([])).await?;
        if is_hash(&reader.block) {
            Ok(reader)
        } else {
            Err(unreachable(url, "it did not report a finalized block"))
        }
    }

    /// The hash of the block.
    pub fn block(&self) -> &str {
        self.block.as_str().unwrap_or_default()
    }

    /// Switches to an earlier block, if the node still has its state and `key` has `value` there. Returns whether it
    /// switched.
    pub async fn return_to(&mut self, block: &str, key: &[u8], value: &[u8]) -> Result<bool, ApiError> {
        let block = json!(block);
        let keys = [key.to_vec()];

        let values = loop {
            match self.attempt(client::QUERY, client::query(&keys, &block), 1).await {
                Ok(answer) => break client::values(self.url, &keys, &answer).unwrap_or_default(),
                Err(failure @ (Cause::Limited(_) | Cause::Lost, _)) => self.recover(failure, 1).await?,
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
    pub async fn go_to(&mut self, height: u64) -> Result<bool, ApiError> {
        let block = self.call("chain_getBlockHash", json!([height])).await?;
        if block.is_null() {
            return Ok(false);
        }

        if !is_hash(&block) {
            return Err(unreachable(self.url, format!("it returned an invalid hash for block {height}")));
        }

        self.block = block;
        Ok(true)
    }

    /// The `spec_version` of the block's runtime.
    pub async fn spec_version(&mut self) -> Result<u32, ApiError> {
        let answer = self.call("state_getRuntimeVersion", json!([self.block])).await?;
        let version = answer["specVersion"].as_u64().and_then(|version| u32::try_from(version).ok());
        version.ok_or_else(|| unreachable(self.url, "it returned an invalid runtime version"))
    }

    /// The encoded metadata of the block's runtime.
    pub async fn metadata(&mut self) -> Result<Vec<u8>, ApiError> {
        let answer = self.call("state_getMetadata", json!([self.block])).await?;
        client::bytes(&answer).ok_or_else(|| unreachable(self.url, "it returned invalid metadata"))
    }

    /// Reads the values of the first keys, as many as the node gives at once, and removes those keys from `keys`.
    pub async fn page(&mut self, keys: &mut &[Vec<u8>]) -> Result<Values, ApiError> {
        self.progress.wanted = self.progress.done + keys.len();

        loop {
            let (page, rest) = keys.split_at(self.pace.page.min(keys.len()));
            match self.attempt(client::QUERY, client::query(page, &self.block), page.len()).await {
                Ok(answer) => {
                    *keys = rest;
                    self.progress.done += page.len();
                    self.report_progress(None);
                    return client::values(self.url, page, &answer);
                }
                Err(failure) => self.recover(failure, page.len()).await?,
            }
        }
    }

    /// Calls a method until the node answers.
    async fn call(&mut self, method: &str, params: Value) -> Result<Value, ApiError> {
        loop {
            match self.attempt(method, params.clone(), 0).await {
                Ok(answer) => return Ok(answer),
                Err(failure) => self.recover(failure, 0).await?,
            }
        }
    }

    /// Sends one request, which asks for this many values.
    async fn attempt(&mut self, method: &str, params: Value, values: usize) -> Result<Value, Failure> {
        let client = match self.client.take().filter(|client| !client.is_closed) {
            Some(client) => client,
            None => Client::open(self.url).await?,
        };

        // Opening a connection counts as a request too.
        sleep(self.pace.pause).await;
        let answer = self.client.insert(client).call(method, params).await?;

        self.pace.answered(values);
        self.answers += 1;
        Ok(answer)
    }

    /// Prepares the next attempt and waits for it, or gives up.
    async fn recover(&mut self, (cause, reason): Failure, values: usize) -> Result<(), ApiError> {
        // Before the first answer, a lost connection means that no node is there, so a retry would not help.
        let is_absent = cause == Cause::Lost && self.block.is_null();
        let wait = match self.pace.failed(cause, values) {
            Some(wait) if !is_absent => wait,
            _ => return Err(self.final_error(cause, &reason)),
        };

        // Only a rate limit leaves the connection in use. After any other failure, the next attempt reconnects.
        if !matches!(cause, Cause::Limited(_)) {
            self.client = None;
        }

        self.report_progress(Some((wait + self.pace.pause, quoted(reason))));
        sleep(wait).await;
        Ok(())
    }

    /// Reports the progress. The estimate assumes that each remaining page takes the average time of an answer so far,
    /// and at least the pause.
    fn report_progress(&mut self, waiting: Option<(Duration, String)>) {
        let pages = self.progress.wanted.saturating_sub(self.progress.done).div_ceil(self.pace.page);
        let time_per_page = (self.began.elapsed() / self.answers.max(1)).max(self.pace.pause);
        let left = time_per_page.saturating_mul(pages.try_into().unwrap_or(u32::MAX));
        (self.report)(&Progress { waiting, left, ..self.progress });
    }

    fn final_error(&self, cause: Cause, reason: &str) -> ApiError {
        let error = |name, what: &str, remedy: &str| {
            ApiError::named(Code::Unknown, name, format!("{} {what}: {}", self.url, quoted(reason)), remedy)
        };
        let with_remedy =
            |remedy: &str| ApiError { remedy: remedy.to_owned(), ..unreachable(self.url, reason) };

        match cause {
            Cause::Limited(_) => error(
                ErrorName::RateLimited,
                "keeps refusing requests from this IP address",
                "Stop other programs that use this node and try again later, or use a node without a rate limit.",
            ),
            Cause::Discarded => error(
                ErrorName::StateDiscarded,
                "pruned the block's state while it was being read",
                "Try again, or use an archive node, which keeps every state.",
            ),
            Cause::Forbidden => with_remedy(
                "Check the token in the URL, ask the node's operator for access, or use another node.",
            ),
            Cause::Lost if !self.block.is_null() => with_remedy("Try again later, or use another node."),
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
