//! WebSocket connections, and the subscriptions of each.
//!
//! Rules:
//! 1. A connection has one task. It answers one message at a time, and reads the next one when the client has taken the
//!    answer. So a client that does not read costs one answer, and its connection is closed after a while.
//! 2. A subscription remembers the next height, not a queue of blocks. Every block is reported once and in order.
//! 3. An extrinsic is watched until it is in a block or can no longer be in one.

use super::{
    BlockState, Endpoint,
    blocks::{self, hex_text},
    methods::{Answer, Params, RpcError, change, runtime_version},
    storage,
};
use crate::{
    api_error::ApiError,
    connections::{Connection, ConnectionLimiter, Limits, accept},
    rpc::MAX_ANSWER_BYTES,
    store::View,
};
use futures::{SinkExt, StreamExt};
use serde_json::{Value, json};
use std::{collections::BTreeMap, ops::Range, sync::Arc, time::Duration};
use taonet_chain::{AccountId, Hash, ledger::accounts};
use tokio::{
    net::{TcpListener, TcpStream},
    task::JoinSet,
    time::timeout,
};
use tokio_tungstenite::{
    WebSocketStream, accept_hdr_async_with_config,
    tungstenite::{
        Message,
        handshake::server::{ErrorResponse, Request, Response},
        protocol::WebSocketConfig,
    },
};

/// Open connections: enough for a few hundred neurons and their tools.
const MAX_CONNECTIONS: usize = 512;
/// Connections from one address other than this computer.
const MAX_CONNECTIONS_PER_ADDRESS: usize = 32;
/// Bytes of a message: some thousand storage keys.
const MAX_MESSAGE_BYTES: usize = 1 << 20;
/// Requests of a batch.
const MAX_BATCH: usize = 1_024;
/// Subscriptions of a connection.
const MAX_SUBSCRIPTIONS: usize = 1_024;
/// Keys of a subscription to the state.
const MAX_WATCHED_KEYS: usize = 256;
/// Blocks that are reported at a time; meanwhile the client's requests wait.
const MAX_REPORTED: u64 = 64;
/// How long a client may take for the handshake.
const HANDSHAKE_TIME: Duration = Duration::from_secs(10);
/// How long a client may take to read an answer.
const UNREAD_TIME: Duration = Duration::from_secs(60);

/// The other bounds are unused, because a connection has one answer at a time.
const LIMITS: Limits = Limits {
    connections: MAX_CONNECTIONS,
    connections_per_address: MAX_CONNECTIONS_PER_ADDRESS,
    requests_per_address: usize::MAX,
    unread_bytes: usize::MAX,
    unread_bytes_per_address: usize::MAX,
};

/// Serves clients on `listener` until the driver has ended.
pub(crate) async fn serve(listener: TcpListener, endpoint: Arc<Endpoint>) {
    let (limiter, mut open) = (ConnectionLimiter::new(LIMITS), JoinSet::new());
    let mut progress = endpoint.context.progress.clone();
    tokio::select! {
        () = async { while progress.changed().await.is_ok() {} } => {}
        () = accept(&listener, &limiter, &mut open, |stream, connection| {
            let endpoint = Arc::clone(&endpoint);
            async move { handle(endpoint, stream, &connection).await }
        }) => {}
    }
    // Dropping the set closes all connections.
}

/// Serves one connection until the client leaves or breaks a rule.
async fn handle(endpoint: Arc<Endpoint>, stream: TcpStream, connection: &Arc<Connection>) {
    let guard = endpoint.guard;
    // The result type is that of the library.
    #[allow(clippy::result_large_err)]
    let check = |request: &Request, response: Response| -> Result<Response, ErrorResponse> {
        guard.check_upgrade(request).map(|()| response).map_err(|error| {
            let mut refusal = ErrorResponse::new(Some(format!("{}\n{}\n", error.sentence, error.remedy)));
            *refusal.status_mut() = tokio_tungstenite::tungstenite::http::StatusCode::FORBIDDEN;
            refusal
        })
    };
    let config = WebSocketConfig::default()
        .max_message_size(Some(MAX_MESSAGE_BYTES))
        .max_frame_size(Some(MAX_MESSAGE_BYTES));
    let handshake = accept_hdr_async_with_config(stream, check, Some(config));
    let Ok(Ok(socket)) = timeout(HANDSHAKE_TIME, handshake).await else { return };
    // While a client is connected, a newer one does not replace it.
    let Some(_permit) = connection.begin_request() else { return };
    let mut session =
        Session { endpoint, socket, subscriptions: BTreeMap::new(), next: 1, headers: (0..0, Vec::new()) };
    if let Err(reason) = session.run().await {
        tracing::debug!("a connection of the Substrate endpoint ends: {reason}");
    }
}

/// A connection with its subscriptions.
struct Session {
    endpoint: Arc<Endpoint>,
    socket: WebSocketStream<TcpStream>,
    subscriptions: BTreeMap<u64, Subscription>,
    /// The number of the next subscription.
    next: u64,
    /// The headers that were reported last, and their heights. Other subscriptions report the same ones.
    headers: (Range<u64>, Vec<Value>),
}

/// The subscription of a client, with its next height.
struct Subscription {
    next: u64,
    topic: Topic,
}

#[derive(Clone)]
enum Topic {
    /// The headers of new blocks, with the name of the notification.
    Heads(&'static str),
    /// The values of these keys when they change, with those of the last report.
    Storage(Vec<(Vec<u8>, Option<Vec<u8>>)>),
    /// The block of a transaction.
    Extrinsic { id: Hash, signer: AccountId, nonce: u64, valid_until: u64 },
    /// The version of the metadata, which never changes while the node runs.
    Version,
}

/// Why a connection ends.
type Ended = String;

impl Session {
    async fn run(&mut self) -> Result<(), Ended> {
        let mut progress = self.endpoint.context.progress.clone();
        loop {
            tokio::select! {
                message = self.socket.next() => match message {
                    Some(Ok(Message::Text(text))) => self.on_message(text.as_str()).await?,
                    Some(Ok(Message::Binary(bytes))) => {
                        self.on_message(&String::from_utf8_lossy(&bytes)).await?;
                    }
                    Some(Ok(Message::Close(_))) | None => return Ok(()),
                    // The library answers pings.
                    Some(Ok(_)) => {}
                    Some(Err(error)) => return Err(error.to_string()),
                },
                changed = progress.changed() => changed.map_err(|_| "the node stops".to_owned())?,
            }
            let height = progress.borrow_and_update().height;
            while self.subscriptions.values().any(|subscription| subscription.next <= height) {
                self.report(height).await?;
            }
        }
    }

    /// Answers a request, or a batch of them.
    async fn on_message(&mut self, text: &str) -> Result<(), Ended> {
        let answer = match serde_json::from_str(text) {
            Ok(Value::Array(requests)) if (1..=MAX_BATCH).contains(&requests.len()) => {
                let (mut answers, mut bytes) = (Vec::with_capacity(requests.len()), 0);
                for request in &requests {
                    let answer = self.answer(request).await;
                    bytes += answer.to_string().len();
                    answers.push(answer);
                    // The whole batch is refused then, so nothing more is read for it.
                    if bytes > MAX_ANSWER_BYTES {
                        break;
                    }
                }
                Value::Array(answers)
            }
            Ok(request @ Value::Object(_)) => self.answer(&request).await,
            Ok(_) => failure(&Value::Null, &RpcError::new(-32600, "Invalid Request")),
            Err(error) => failure(&Value::Null, &RpcError::new(-32700, format!("Parse error: {error}"))),
        };
        self.send(&answer).await
    }

    async fn send(&mut self, value: &Value) -> Result<(), Ended> {
        let mut text = value.to_string();
        if text.len() > MAX_ANSWER_BYTES {
            let error = RpcError::new(-32000, "the answer is too long; ask for less at a time");
            text = failure(&value["id"], &error).to_string();
        }
        let sent = timeout(UNREAD_TIME, self.socket.send(Message::text(text))).await;
        sent.map_err(|_| "the client does not read its answers".to_owned())?
            .map_err(|error| error.to_string())
    }

    async fn answer(&mut self, request: &Value) -> Value {
        let method = request["method"].as_str().unwrap_or_default();
        let params = Params(request["params"].as_array().map_or(&[], Vec::as_slice));
        let answer = match method {
            "author_submitAndWatchExtrinsic" => self.watch_extrinsic(&params).await,
            "state_subscribeStorage" => self.subscribe_storage(&params),
            "state_subscribeRuntimeVersion" => self.subscribe(Topic::Version),
            "chain_subscribeNewHead" | "chain_subscribeNewHeads" => {
                self.subscribe(Topic::Heads("chain_newHead"))
            }
            "chain_subscribeAllHeads" => self.subscribe(Topic::Heads("chain_allHead")),
            "chain_subscribeFinalizedHeads" => self.subscribe(Topic::Heads("chain_finalizedHead")),
            _ if method.contains("_unsubscribe") || method == "author_unwatchExtrinsic" => {
                let id = params.text(0).ok().and_then(|text| text.parse().ok());
                Ok(id.and_then(|id: u64| self.subscriptions.remove(&id)).is_some().into())
            }
            _ => self.endpoint.answer(method, params).await,
        };
        match answer {
            Ok(result) => json!({ "jsonrpc": "2.0", "id": request["id"], "result": result }),
            Err(error) => failure(&request["id"], &error),
        }
    }

    async fn watch_extrinsic(&mut self, params: &Params<'_>) -> Answer {
        self.check_room()?;
        let transaction = self.endpoint.submit(params.bytes(0)?).await?;
        let body = &transaction.body;
        let (id, signer, nonce, valid_until) = (transaction.id(), body.signer, body.nonce, body.valid_until);
        self.subscribe_from(0, Topic::Extrinsic { id, signer, nonce, valid_until })
    }

    fn subscribe_storage(&mut self, params: &Params<'_>) -> Answer {
        let keys = params.keys(0)?;
        if keys.len() > MAX_WATCHED_KEYS {
            return Err(RpcError::params(format!("a subscription has at most {MAX_WATCHED_KEYS} keys")));
        }
        // No value equals this one, so that the first report has all of them.
        let unknown = || Some(vec![0; 1 << 10]);
        self.subscribe_from(0, Topic::Storage(keys.into_iter().map(|key| (key, unknown())).collect()))
    }

    fn subscribe(&mut self, topic: Topic) -> Answer {
        let height = self.endpoint.context.progress.borrow().height;
        // As on the public network, the newest block is reported at once.
        self.subscribe_from(height, topic)
    }

    fn subscribe_from(&mut self, next: u64, topic: Topic) -> Answer {
        self.check_room()?;
        let id = self.next;
        self.next = id.saturating_add(1);
        self.subscriptions.insert(id, Subscription { next, topic });
        Ok(id.to_string().into())
    }

    fn check_room(&self) -> Result<(), RpcError> {
        if self.subscriptions.len() < MAX_SUBSCRIPTIONS {
            return Ok(());
        }
        Err(RpcError::new(-32000, format!("a connection has at most {MAX_SUBSCRIPTIONS} subscriptions")))
    }

    /// Reports blocks up to `height`, some at a time, to the subscriptions that lack them.
    async fn report(&mut self, height: u64) -> Result<(), Ended> {
        let late: Vec<u64> =
            self.subscriptions.iter().filter(|(_, one)| one.next <= height).map(|(id, _)| *id).collect();
        for id in late {
            let Some(Subscription { next, topic }) = self.subscriptions.remove(&id) else { continue };
            let reported =
                self.news(next, height, topic).await.map_err(|error| error.to_json().to_string())?;
            for result in reported.results {
                let params = json!({ "subscription": id.to_string(), "result": result });
                self.send(&json!({ "jsonrpc": "2.0", "method": reported.method, "params": params })).await?;
            }
            if let Some(subscription) = reported.rest {
                self.subscriptions.insert(id, subscription);
            }
        }
        Ok(())
    }

    /// What happened from the height `next` to `height`.
    async fn news(&mut self, next: u64, height: u64, topic: Topic) -> Answer<News> {
        let after = height.saturating_add(1);
        let rest = |next, topic| Some(Subscription { next, topic });
        match topic {
            Topic::Version => {
                let results = vec![runtime_version()];
                Ok(News { method: "state_runtimeVersion", results, rest: rest(u64::MAX, Topic::Version) })
            }
            Topic::Heads(method) => {
                let end = after.min(next.saturating_add(MAX_REPORTED));
                if self.headers.0 != (next..end) {
                    let endpoint = Arc::clone(&self.endpoint);
                    let read = move |view: &View<'_>| {
                        let headers =
                            (next..end).map(|height| blocks::header(view, &endpoint.context, height));
                        headers.filter_map(Result::transpose).collect::<Result<_, ApiError>>()
                    };
                    self.headers = (next..end, self.endpoint.read(read).await?);
                }
                Ok(News { method, results: self.headers.1.clone(), rest: rest(end, topic) })
            }
            Topic::Storage(known) => {
                let read = move |at: &BlockState<'_>| {
                    let now = known.iter().map(|(key, _)| (key.clone(), storage::value(at, key)));
                    let now: Vec<_> = now.collect();
                    let changed = now.iter().zip(&known).filter(|(new, old)| new != old);
                    let changes: Vec<Value> =
                        changed.map(|((key, value), _)| change(key, value.clone())).collect();
                    (json!({ "block": hex_text(&at.hash.0), "changes": changes }), changes.is_empty(), now)
                };
                let (result, is_empty, now) = self.endpoint.at(None, read).await?;
                let results = if is_empty { Vec::new() } else { vec![result] };
                Ok(News { method: "state_storage", results, rest: rest(after, Topic::Storage(now)) })
            }
            Topic::Extrinsic { id, signer, nonce, valid_until } => {
                let read = move |view: &View<'_>| match view.location_of(&id)? {
                    Some(location) => {
                        let block = view.block(location.height)?;
                        let hash =
                            hex_text(&block.map(|block| block.block.header.id()).unwrap_or_default().0);
                        Ok(vec!["ready".into(), json!({ "inBlock": hash }), json!({ "finalized": hash })])
                    }
                    None if accounts::nonce(view, &signer) > nonce => Ok(vec!["invalid".into()]),
                    None if view.head()?.height >= valid_until => Ok(vec!["dropped".into()]),
                    None => Ok(Vec::new()),
                };
                let results: Vec<Value> = self.endpoint.read(read).await?;
                let rest = if results.is_empty() { rest(after, topic) } else { None };
                Ok(News { method: "author_extrinsicUpdate", results, rest })
            }
        }
    }
}

/// The notifications for a subscription.
struct News {
    method: &'static str,
    results: Vec<Value>,
    /// The subscription, if it continues.
    rest: Option<Subscription>,
}

fn failure(id: &Value, error: &RpcError) -> Value {
    json!({ "jsonrpc": "2.0", "id": id, "error": error.to_json() })
}
