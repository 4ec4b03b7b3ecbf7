//! WebSocket connections and their subscriptions.
//!
//! Rules:
//! 1. A connection has one task. The task answers one message at a time, and reads the next message only when the
//!    client has received the answer. So a client that does not read occupies the memory of only one answer, and its
//!    connection is closed after a while. If clients have left too many answers unread, the node sends an error
//!    instead of each long answer.
//! 2. A subscription remembers the next height, not a queue of blocks. Every block is reported once and in order.
//! 3. An extrinsic is watched until it is in a block or has left the mempool.
//! 4. When all connections are taken, a new connection replaces the connection that has been silent longest and has no
//!    subscriptions.

use super::{
    BlockState, Endpoint, blocks, hex_text,
    json_rpc::{Answer, Params, RpcError, notification, parse, response},
    methods::{changes, runtime_version},
};
use crate::{
    api_error::ApiError,
    connections::{Connection, ConnectionLimiter, Limits, accept},
    driver::Request as DriverRequest,
    rpc::MAX_ANSWER_BYTES,
    store::View,
};
use futures::{FutureExt, SinkExt, StreamExt};
use serde_json::{Value, json};
use std::{ops::Range, sync::Arc, time::Duration};
use taonet_chain::{Hash, extrinsic::blake2_256};
use tokio::{
    net::{TcpListener, TcpStream},
    task::JoinSet,
    time::timeout,
};
use tokio_tungstenite::{
    WebSocketStream, accept_hdr_async_with_config,
    tungstenite::{
        Bytes, Message,
        handshake::server::{ErrorResponse, Request, Response},
        protocol::{
            WebSocketConfig,
            frame::{
                Frame,
                coding::{Data, OpCode},
            },
        },
    },
};

/// Open connections: enough for a few hundred neurons and their tools.
const MAX_CONNECTIONS: usize = 512;
/// The maximum number of connections from one address. Connections from this computer are exempt.
const MAX_CONNECTIONS_PER_ADDRESS: usize = 32;
/// The maximum length of a message: enough for a few thousand storage keys.
const MAX_MESSAGE_BYTES: usize = 1 << 20;
/// The maximum number of JSON values in a message. A parsed value takes up to a hundred times the bytes of its text.
const MAX_VALUES: usize = 16_384;
/// The maximum length of one frame of an answer. A connection's buffer grows to the size of its longest frame.
const MAX_FRAME_BYTES: usize = 64 << 10;
/// The maximum number of subscriptions of a connection.
const MAX_SUBSCRIPTIONS: usize = 1_024;
/// The maximum number of storage keys that a connection subscribes to. Each key is read after every block.
const MAX_WATCHED_KEYS: usize = 1_024;
/// The maximum length of a subscribed key: more than any storage item needs.
const MAX_KEY_BYTES: usize = 256;
/// The maximum number of blocks that are reported in one go. The client's requests wait during that time.
const MAX_REPORTED: u64 = 64;
/// How long a client may take for the handshake.
const HANDSHAKE_TIME: Duration = Duration::from_secs(10);
/// How long a client may take to read an answer.
const UNREAD_TIME: Duration = Duration::from_secs(60);

/// Requests need no limit, because a connection has only one request at a time.
const LIMITS: Limits = Limits {
    connections: MAX_CONNECTIONS,
    connections_per_address: MAX_CONNECTIONS_PER_ADDRESS,
    requests_per_address: usize::MAX,
    unread_bytes: 8 * MAX_ANSWER_BYTES,
    unread_bytes_per_address: 2 * MAX_ANSWER_BYTES,
};

/// Serves clients on `listener` until the driver has ended.
pub(crate) async fn serve(listener: TcpListener, endpoint: Arc<Endpoint>) {
    let (limiter, mut open) = (ConnectionLimiter::new(LIMITS), JoinSet::new());
    let mut progress = endpoint.context.progress.clone();
    let serve =
        |stream, connection| handle(Arc::clone(&endpoint), Arc::clone(&limiter), stream, connection).boxed();
    tokio::select! {
        () = async { while progress.changed().await.is_ok() {} } => {}
        () = accept(&listener, &limiter, &mut open, &serve) => {}
    }
    // Dropping the set closes all connections.
}

/// Serves one connection until the client disconnects or breaks a rule.
async fn handle(
    endpoint: Arc<Endpoint>,
    limiter: Arc<ConnectionLimiter>,
    stream: TcpStream,
    connection: Arc<Connection>,
) {
    let guard = endpoint.guard;
    // The library dictates the result type.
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
    let (subscriptions, headers) = Default::default();
    let mut session = Session { endpoint, limiter, connection, socket, subscriptions, next: 1, headers };
    if let Err(reason) = session.run().await {
        tracing::debug!("a connection of the Substrate endpoint ends: {reason}");
    }
}

/// A connection with its subscriptions.
struct Session {
    endpoint: Arc<Endpoint>,
    limiter: Arc<ConnectionLimiter>,
    connection: Arc<Connection>,
    socket: WebSocketStream<TcpStream>,
    /// In the order of their ids.
    subscriptions: Vec<Subscription>,
    /// The id of the next subscription.
    next: u64,
    /// The headers that were reported last, and their heights. They are cached for the connection's other
    /// subscriptions.
    headers: (Range<u64>, Vec<Value>),
}

/// The subscription of a client, with the height of the next block to report.
struct Subscription {
    id: u64,
    next: u64,
    topic: Topic,
}

#[derive(Clone)]
enum Topic {
    /// The headers of new blocks, with the name of the notification.
    Heads(&'static str),
    /// Changes of the values of these keys. Each key comes with the hash of the value that was reported last.
    Storage(Vec<(Vec<u8>, Option<Hash>)>),
    /// The outcome of the transaction with this id: either a block includes it, or it is dropped.
    Extrinsic(Hash),
    /// The version of the metadata, which never changes while the node runs.
    Version,
}

/// Why a connection ends.
type Ended = String;

impl Session {
    async fn run(&mut self) -> Result<(), Ended> {
        let mut progress = self.endpoint.context.progress.clone();
        loop {
            let _permit = (!self.subscriptions.is_empty()).then(|| self.connection.begin_request());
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
            while self.subscriptions.iter().any(|subscription| subscription.next <= height) {
                self.report(height).await?;
            }
        }
    }

    /// Answers a request, or a batch of them.
    async fn on_message(&mut self, text: &str) -> Result<(), Ended> {
        let _permit = self.connection.begin_request();
        let (requests, is_batch) = match parse(text, MAX_VALUES) {
            Ok(parsed) => parsed,
            Err(error) => return self.send(vec![response(&Value::Null, Err(error))]).await,
        };
        let (mut parts, mut bytes, mut refusal) = (Vec::new(), 0, None);
        for request in requests {
            if is_batch {
                parts.push(if parts.is_empty() { "[" } else { "," }.into());
                tokio::task::yield_now().await;
            }
            // After a refusal, the remaining requests are not executed. Each gets the same error.
            let part = match refusal.take() {
                Some(error) => Err(error),
                None => {
                    let text = response(&request, self.answer(&request).await);
                    bytes += text.len();
                    self.count(text, bytes)
                }
            };
            refusal = part.as_ref().err().cloned();
            parts.push(part.unwrap_or_else(|error| response(&request, Err(error))));
        }
        parts.extend(is_batch.then(|| "]".into()));
        self.send(parts).await
    }

    /// Counts a part of a message as unread until the part is sent. `total` is the length of all parts so far.
    fn count(&self, part: Bytes, total: usize) -> Answer<Bytes> {
        let busy = || ApiError::busy("unread answers").into();
        match total {
            ..=MAX_FRAME_BYTES => Ok(part),
            _ if total > MAX_ANSWER_BYTES => Err(RpcError::too_long()),
            _ if self.limiter.is_full() => Err(busy()),
            _ => self.connection.count_bytes(part).ok_or_else(busy),
        }
    }

    /// Sends the parts as one message.
    async fn send(&mut self, parts: Vec<Bytes>) -> Result<(), Ended> {
        let send = async {
            let (mut kind, mut left) = (Data::Text, parts.iter().map(Bytes::len).sum::<usize>());
            for part in &parts {
                for chunk in part.chunks(MAX_FRAME_BYTES) {
                    left -= chunk.len();
                    let frame = Frame::message(part.slice_ref(chunk), OpCode::Data(kind), left == 0);
                    self.socket.feed(Message::Frame(frame)).await?;
                    kind = Data::Continue;
                }
            }
            self.socket.flush().await
        };
        let sent = timeout(UNREAD_TIME, send).await.map_err(|_| "the client does not read its answers")?;
        sent.map_err(|error| error.to_string())
    }

    async fn answer(&mut self, request: &Value) -> Answer {
        let method = request["method"].as_str().unwrap_or_default();
        let params = Params(request["params"].as_array().map_or(&[], Vec::as_slice));
        match method {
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
                let index = self.subscriptions.iter().position(|one| Some(one.id) == id);
                Ok(index.map(|index| self.subscriptions.remove(index)).is_some().into())
            }
            _ => self.endpoint.answer(method, params).await,
        }
    }

    async fn watch_extrinsic(&mut self, params: &Params<'_>) -> Answer {
        self.check_room()?;
        let transaction = self.endpoint.submit(params.bytes(0)?).await?;
        self.subscribe_from(0, Topic::Extrinsic(transaction.id()))
    }

    fn subscribe_storage(&mut self, params: &Params<'_>) -> Answer {
        let keys = params.keys(0)?;
        let count = |one: &Subscription| if let Topic::Storage(keys) = &one.topic { keys.len() } else { 0 };
        let watched = keys.len() + self.subscriptions.iter().map(count).sum::<usize>();
        if watched > MAX_WATCHED_KEYS || keys.iter().any(|key| key.len() > MAX_KEY_BYTES) {
            let message = format!(
                "a connection may watch at most {MAX_WATCHED_KEYS} keys of up to {MAX_KEY_BYTES} bytes"
            );
            return Err(RpcError::params(message));
        }
        self.subscribe_from(0, Topic::Storage(keys.into_iter().map(|key| (key, None)).collect()))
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
        self.subscriptions.push(Subscription { id, next, topic });
        Ok(id.to_string().into())
    }

    fn check_room(&self) -> Result<(), RpcError> {
        if self.subscriptions.len() < MAX_SUBSCRIPTIONS {
            return Ok(());
        }
        Err(RpcError::new(-32000, format!("a connection has at most {MAX_SUBSCRIPTIONS} subscriptions")))
    }

    /// Reports blocks up to `height` to the subscriptions that have not seen them, at most [`MAX_REPORTED`] at a time.
    async fn report(&mut self, height: u64) -> Result<(), Ended> {
        for subscription in std::mem::take(&mut self.subscriptions) {
            if subscription.next > height {
                self.subscriptions.push(subscription);
                continue;
            }
            let id = subscription.id;
            let reported =
                self.news(subscription, height).await.map_err(|error| error.to_json().to_string())?;
            for result in reported.results {
                let text = notification(reported.method, id, result);
                let bytes = text.len();
                let text = self.count(text, bytes).map_err(|error| error.to_json().to_string())?;
                self.send(vec![text]).await?;
            }
            if let Some(subscription) = reported.rest {
                self.subscriptions.push(subscription);
            }
        }
        Ok(())
    }

    /// The notifications of one subscription for the blocks up to `height`.
    async fn news(&mut self, subscription: Subscription, height: u64) -> Answer<Notifications> {
        let Subscription { id, next, topic } = subscription;
        let after = height.saturating_add(1);
        let rest = |next, topic| Some(Subscription { id, next, topic });
        match topic {
            Topic::Version => {
                let results = vec![runtime_version()];
                Ok(Notifications {
                    method: "state_runtimeVersion",
                    results,
                    rest: rest(u64::MAX, Topic::Version),
                })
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
                Ok(Notifications { method, results: self.headers.1.clone(), rest: rest(end, topic) })
            }
            Topic::Storage(mut known) => {
                let runtime = self.endpoint.runtime;
                let read = move |at: &BlockState<'_>| {
                    let mut changed = Vec::new();
                    for (key, last) in &mut known {
                        let hash = runtime.value(at, key).map_or(Hash::ZERO, |value| blake2_256(&value));
                        changed.extend((last.replace(hash) != Some(hash)).then(|| key.clone()));
                    }
                    ((!changed.is_empty()).then(|| changes(runtime, at, &changed)), known)
                };
                let (result, now) = self.endpoint.at(None, read).await?;
                let results = Vec::from_iter(result.transpose()?);
                Ok(Notifications { method: "state_storage", results, rest: rest(after, Topic::Storage(now)) })
            }
            Topic::Extrinsic(id) => {
                // The mempool is checked before the database, because a block is stored before its transactions leave
                // the mempool.
                let is_waiting =
                    self.endpoint.context.ask(|reply| DriverRequest::IsWaiting { id, reply }).await?;
                let read = move |view: &View<'_>| {
                    let Some(location) = view.location_of(&id)? else { return Ok(vec!["dropped".into()]) };
                    let block = view.block(location.height)?;
                    let hash = hex_text(&block.map(|block| block.block.header.id()).unwrap_or_default().0);
                    Ok(vec!["ready".into(), json!({ "inBlock": hash }), json!({ "finalized": hash })])
                };
                let results = if is_waiting { Vec::new() } else { self.endpoint.read(read).await? };
                let rest = if results.is_empty() { rest(after, topic) } else { None };
                Ok(Notifications { method: "author_extrinsicUpdate", results, rest })
            }
        }
    }
}

/// The notifications for a subscription.
struct Notifications {
    method: &'static str,
    results: Vec<Value>,
    /// The subscription, if it continues.
    rest: Option<Subscription>,
}
