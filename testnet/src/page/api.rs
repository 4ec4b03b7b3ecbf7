//! Answers the requests of the live page, which `docs/spec/page-api.md` describes.
//!
//! Rules:
//! 1. Requests wait in five queues: for the network, for the newest blocks, for the past, for commands, and for views
//!    of the explorer. So a page stays live while it, or another page, reads the past.
//! 2. Pages share their work. One reading of the network answers all requests that came before it began, and blocks and
//!    epochs are read only once (`cache.rs`).

use super::{
    cache::Cache,
    commands, explorer, notice, question,
    read::{Live, Network},
};
use crate::cli::{chain::screens, output::system};
use serde::Serialize;
use serde_json::json;
use std::{
    str::FromStr,
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
    time::Instant,
};
use taonet_api::ApiError;
use taonet_chain::encoding::expect_serialized;
use taonet_node::page::Request;
use taonet_simulator::scenario::report::for_page;
use tokio::{
    sync::{AcquireError, Mutex, OwnedSemaphorePermit, Semaphore},
    task::spawn_blocking,
};

/// How many commands may run at the same time. More than one is needed: while one command waits for a block, another
/// must be able to heal the network.
const MAX_COMMANDS: usize = 4;

/// How many views of the explorer may be made at the same time. They have their own queue, so that a long search for an
/// account's calls delays neither the plots nor a command.
const MAX_VIEWS: usize = 4;

/// A request that begins at most this many blocks before the newest one goes ahead of those for the past.
const RECENT_BLOCKS: u64 = 40;

pub(super) struct Api {
    live: Arc<Live>,
    /// The last reading of the network. Its lock is the queue.
    network: Arc<Mutex<Option<Reading>>>,
    /// The height of that reading.
    height: Arc<AtomicU64>,
    cache: Cache,
    recent: Queue,
    past: Queue,
    commands: Queue,
    views: Queue,
}

struct Reading {
    began: Instant,
    json: String,
}

/// Lets a limited number of requests work at a time, in the order of their arrival.
struct Queue(Arc<Semaphore>);

impl Queue {
    fn new(requests: usize) -> Queue {
        Queue(Arc::new(Semaphore::new(requests)))
    }

    /// A blocking job must take its turn along, because it keeps running even if the client disconnects.
    async fn wait(&self) -> Result<OwnedSemaphorePermit, AcquireError> {
        Arc::clone(&self.0).acquire_owned().await
    }
}

async fn blocking<T: Send + 'static>(job: impl FnOnce() -> T + Send + 'static) -> Result<T, ApiError> {
    spawn_blocking(job).await.map_err(|error| system("the request failed", &error.into()))
}

impl Api {
    pub(super) fn new(live: Live) -> Api {
        Api {
            live: Arc::new(live),
            network: Arc::default(),
            height: Arc::default(),
            cache: Cache::default(),
            recent: Queue::new(1),
            past: Queue::new(1),
            commands: Queue::new(MAX_COMMANDS),
            views: Queue::new(MAX_VIEWS),
        }
    }

    pub(super) async fn answer(&self, request: Request) -> Result<String, ApiError> {
        let queue = match (request.method.as_str(), request.path.as_str()) {
            ("GET", "/api/network") => return self.network().await,
            ("GET", "/api/blocks") => {
                return self.of_blocks(number(&request, "from")?, number(&request, "to")?, request).await;
            }
            ("GET", "/api/epoch") => {
                let block = number(&request, "block")?;
                return self.of_blocks(block, block, request).await;
            }
            (_, "/api/view" | "/api/question") => &self.views,
            ("GET", _) => &self.recent,
            _ => &self.commands,
        };

        let turn = queue.wait().await;
        let live = Arc::clone(&self.live);
        let (json, _turn) = blocking(move || (route(&live, &request), turn)).await?;
        json
    }

    async fn network(&self) -> Result<String, ApiError> {
        let asked = Instant::now();
        let mut last = Arc::clone(&self.network).lock_owned().await;
        if let Some(reading) = last.as_ref().filter(|reading| reading.began > asked) {
            return Ok(reading.json.clone());
        }

        let live = Arc::clone(&self.live);
        let height = Arc::clone(&self.height);
        blocking(move || {
            let began = Instant::now();
            let network = live.network();
            height.store(network.height, Ordering::Relaxed);
            last.insert(Reading { began, json: encoded(&with_notice(&network)) }).json.clone()
        })
        .await
    }

    /// Answers a request about the blocks `from..=to`.
    async fn of_blocks(&self, from: u64, to: u64, request: Request) -> Result<String, ApiError> {
        let key = self.cache.key(&self.live, &request, to).await;
        if let Some(json) = key.as_ref().and_then(|key| self.cache.get(key)) {
            return Ok(json);
        }

        let is_recent = from.saturating_add(RECENT_BLOCKS) >= self.height.load(Ordering::Relaxed);
        let queue = if is_recent { &self.recent } else { &self.past };
        let turn = queue.wait().await;

        // Another page may have asked for the same while this request was waiting.
        if let Some(json) = key.as_ref().and_then(|key| self.cache.get(key)) {
            return Ok(json);
        }
        let live = Arc::clone(&self.live);
        let asked = request.clone();
        let (json, _turn) = blocking(move || (route(&live, &asked), turn)).await?;
        let json = json?;

        // After a revert in the meantime, the answer is not about the block of its key.
        if let Some(key) = key
            && self.cache.key(&self.live, &request, to).await.is_some_and(|now| now == key)
        {
            self.cache.insert(key, json.clone());
        }
        Ok(json)
    }
}

/// Answers one request with JSON. This blocks.
fn route(live: &Live, request: &Request) -> Result<String, ApiError> {
    // A missing netuid is an error only for the paths that use it.
    let netuid = number(request, "netuid");
    let block = |name| number(request, name);

    Ok(match (request.method.as_str(), request.path.as_str()) {
        ("GET", "/api/blocks") => encoded(&live.blocks(netuid?, block("from")?, block("to")?)?),
        ("GET", "/api/epoch") => encoded(&live.epoch(netuid?, block("block")?)?),
        ("GET", "/api/parameters") => encoded(&with_shown(&live.parameters(netuid?)?)),
        ("GET", "/api/validators") => encoded(&json!({ "validators": live.validators(netuid?)? })),
        ("GET", "/api/question") => encoded(&json!({ "question": question::latest(live, netuid?)? })),
        ("POST", "/api/view") => encoded(&explorer::view(live, &request.body)?),
        ("POST", "/api/command") => encoded(&commands::run(live, &request.body)?),
        _ => {
            let remedy = "Use GET /api/network, /api/blocks, /api/epoch, /api/parameters, /api/validators or \
                          /api/question, or POST /api/view or /api/command.";
            return Err(ApiError::not_found("unknown path", remedy));
        }
    })
}

/// Adds the field `notice`, which only the page shows.
fn with_notice(network: &Network) -> serde_json::Value {
    let mut json = json!(network);
    json["notice"] = json!(notice::of(network));
    json
}

/// Adds the readable forms of each parameter's value and range, as the field `shown`.
fn with_shown(answer: &taonet_api::proto::Parameters) -> serde_json::Value {
    let mut json = json!(answer);
    for (index, parameter) in answer.parameters.iter().enumerate() {
        let [value, min, max] = [&parameter.value, &parameter.min, &parameter.max]
            .map(|text| screens::parameter_value(&parameter.name, text));
        let range = screens::parameter_range(parameter);
        json["parameters"][index]["shown"] =
            json!({ "value": value, "min": min, "max": max, "range": range });
    }
    json
}

fn encoded(value: &impl Serialize) -> String {
    for_page(&expect_serialized(serde_json::to_string(value)))
}

/// Reads a number from the request's query string.
fn number<T: FromStr>(request: &Request, name: &str) -> Result<T, ApiError> {
    let mut pairs = form_urlencoded::parse(request.query.as_bytes());
    let value = pairs.find(|(key, _)| key == name).and_then(|(_, text)| text.parse().ok());
    value.ok_or_else(|| {
        ApiError::invalid(
            format!("`{name}` is missing or invalid"),
            "Add it to the URL's query string as a number.",
        )
    })
}
