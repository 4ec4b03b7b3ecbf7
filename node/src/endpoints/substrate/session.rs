//! The messages of one client: a single one over HTTP, or all those of a WebSocket connection.
//!
//! Rules:
//! 1. A connection answers one message at a time, and reads the next message only when the client has received the
//!    answer. So a client that does not read occupies the memory of only one answer, and its connection is closed after
//!    a while. If clients have left too many answers unread, the node sends an error instead of each long answer.
//! 2. When all connections are taken, a new connection replaces the connection that has been silent longest and has no
//!    subscriptions.
//!
//! `server.rs` calls `respond` for the body of an HTTP request, and `run` for a WebSocket, which calls `respond` for
//! each message. `answer` passes each request to the Ethereum endpoint, the connection's `Subscriptions`, or
//! `Endpoint::answer`.
//!
//! The `Connection` does the accounting for the rules. It counts as busy while a permit of `begin_request` is held.
//! The bytes that `count_bytes` returns count as unread until they have been sent.

use super::{
    Endpoint, errors, faults,
    params::Params,
    subscriptions::{Subscriptions, is_subscription},
};
use crate::{
    endpoints::{
        ethereum,
        json_rpc::{Answer, RpcError, parse, response, too_large},
    },
    rpc::MAX_ANSWER_BYTES,
};
use futures::{SinkExt, StreamExt, future::OptionFuture};
use serde_json::Value;
use std::{sync::Arc, time::Duration};
use taonet_api::{
    api_error::ApiError,
    connections::{Connection, Stream},
};
use tokio::{
    io::{self, AsyncWriteExt},
    time::{sleep_until, timeout},
};
use tokio_tungstenite::{
    WebSocketStream,
    tungstenite::{
        Bytes, Error, Message,
        error::CapacityError,
        protocol::frame::{
            CloseFrame, Frame,
            coding::{CloseCode, Data, OpCode},
        },
    },
};

/// The maximum number of JSON values in a message. A parsed value takes up to a hundred times the bytes of its text.
const MAX_VALUES: usize = 16_384;
/// The maximum length of one frame of an answer. A connection's buffer grows to the size of its longest frame.
const MAX_FRAME_BYTES: usize = 64 << 10;
/// How long a client may take to read an answer.
const UNREAD_TIME: Duration = Duration::from_secs(60);

/// How long a client may go on sending a message that is too large.
const CLOSING_TIME: Duration = Duration::from_secs(10);

type Socket = WebSocketStream<Box<dyn Stream>>;

/// Why a connection ends.
type EndReason = String;

/// The connection of one client.
pub(super) struct Session {
    pub(super) endpoint: Arc<Endpoint>,
    pub(super) connection: Arc<Connection>,
}

impl Session {
    /// Serves a WebSocket connection until the client disconnects or breaks a rule.
    pub(super) async fn run(&self, mut socket: Socket, finality_pause: Duration) -> Result<(), EndReason> {
        let mut progress = self.endpoint.context.progress.clone();
        let mut branch = self.endpoint.context.branch.subscribe();
        let mut subscriptions = Subscriptions::new(Arc::clone(&self.endpoint), finality_pause);
        let to_reason = |error: RpcError| error.to_json().to_string();

        loop {
            // A connection with subscriptions counts as busy, so that no new connection replaces it.
            let _permit = if subscriptions.is_empty() { None } else { self.connection.begin_request() };

            // Wait for a message, a new block, a revert, or the time of a delayed notification.
            tokio::select! {
                message = socket.next() => match message {
                    Some(Ok(message @ (Message::Text(_) | Message::Binary(_)))) => {
                        let _permit = self.connection.begin_request();
                        let parts = self.respond(&message.into_data(), Some(&mut subscriptions)).await;
                        send(&mut socket, parts).await?;
                    }
                    // Sending nothing flushes the reply that the library has queued.
                    Some(Ok(Message::Close(_))) => return send(&mut socket, Vec::new()).await.or(Ok(())),
                    None => return Ok(()),
                    // The library answers pings.
                    Some(Ok(_)) => {}
                    Some(Err(Error::Capacity(CapacityError::MessageTooLong { max_size, .. }))) => {
                        return Err(close_as_too_large(socket, max_size).await);
                    }
                    Some(Err(error)) => return Err(error.to_string()),
                },
                changed = progress.changed() => changed.map_err(|_| "the node is shutting down".to_owned())?,
                // `changed` marks the new branch as seen. Undo that, so that the check below finds it.
                Ok(()) = branch.changed() => branch.mark_changed(),
                Some(()) = OptionFuture::from(subscriptions.alarm().map(sleep_until)) => {}
            }

            if branch.has_changed().unwrap_or(false) {
                subscriptions.revert(branch.borrow_and_update().first_height);
            }

            // Send every notification that is due.
            let height = progress.borrow_and_update().height;
            while let Some(notifications) = subscriptions.report(height).await.map_err(to_reason)? {
                for text in notifications {
                    let bytes = text.len();
                    send(&mut socket, vec![self.count_unread(text, bytes).map_err(to_reason)?]).await?;
                }
            }
        }
    }

    /// Answers a request, or a batch of them. The parts of the result form one JSON text. `subscriptions` is `None`
    /// over HTTP.
    pub(super) async fn respond(
        &self,
        message: &[u8],
        mut subscriptions: Option<&mut Subscriptions>,
    ) -> Vec<Bytes> {
        let (requests, is_batch) = match parse(&String::from_utf8_lossy(message), MAX_VALUES) {
            Ok(parsed) => parsed,
            Err(error) => return vec![response(&Value::Null, Err(error))],
        };

        let mut parts = Vec::new();
        let mut bytes = 0;
        let mut refusal = None;
        for request in requests {
            if is_batch {
                parts.push(if parts.is_empty() { "[" } else { "," }.into());
                // A long batch must not starve other connections.
                tokio::task::yield_now().await;
            }

            // After a refusal, the remaining requests are not executed. Each gets the same error.
            let part = match refusal.take() {
                Some(error) => Err(error),
                None => {
                    let text = response(&request, self.answer(&request, subscriptions.as_deref_mut()).await);
                    bytes += text.len();
                    self.count_unread(text, bytes)
                }
            };
            refusal = part.as_ref().err().cloned();
            parts.push(part.unwrap_or_else(|error| response(&request, Err(error))));
        }

        if is_batch {
            parts.push("]".into());
        }
        parts
    }

    async fn answer(&self, request: &Value, subscriptions: Option<&mut Subscriptions>) -> Answer {
        self.endpoint.admit().map_err(faults::limit_exceeded)?;

        let method = request["method"].as_str().unwrap_or_default();
        if ethereum::is_method(method) {
            let is_about_subscription = matches!(method, "eth_subscribe" | "eth_unsubscribe");
            return match subscriptions {
                Some(subscriptions) if is_about_subscription => subscriptions.answer_ethereum(request).await,
                _ => self.endpoint.ethereum.answer(request).await,
            };
        }

        let params = Params::read(request)?;
        if is_subscription(params.method) {
            subscriptions.ok_or_else(errors::needs_websocket)?.answer(&params).await
        } else {
            self.endpoint.answer(&params).await
        }
    }

    /// Counts a part of a message as unread until the part is sent. `total` is the length of all parts so far.
    fn count_unread(&self, part: Bytes, total: usize) -> Answer<Bytes> {
        let busy = || ApiError::busy("unread answers").into();
        match total {
            // Short answers are always sent, and are not counted.
            ..=MAX_FRAME_BYTES => Ok(part),
            _ if total > MAX_ANSWER_BYTES => Err(RpcError::too_long()),
            _ if self.endpoint.limiter.is_full() => Err(busy()),
            _ => self.connection.count_bytes(part).ok_or_else(busy),
        }
    }
}

/// Tells a client why its connection ends. A JSON-RPC error would have no id, so the SDK would discard it and wait.
async fn close_as_too_large(mut socket: Socket, max_bytes: usize) -> EndReason {
    let reason = too_large(&format!("the message exceeds {max_bytes} bytes"));
    let close = async {
        socket.close(Some(CloseFrame { code: CloseCode::Size, reason: reason.as_str().into() })).await?;

        // Closing a socket with unread bytes resets it, and the client would lose the reason.
        socket.get_mut().shutdown().await?;
        io::copy(socket.get_mut(), &mut io::sink()).await.map_err(Error::Io)
    };

    // The connection ends either way.
    let _ = timeout(CLOSING_TIME, close).await;
    reason
}

/// Sends the parts as one WebSocket message, split into frames.
async fn send(socket: &mut Socket, parts: Vec<Bytes>) -> Result<(), EndReason> {
    let send = async {
        let mut kind = Data::Text;
        let mut left = parts.iter().map(Bytes::len).sum::<usize>();
        for part in &parts {
            for chunk in part.chunks(MAX_FRAME_BYTES) {
                left -= chunk.len();
                let frame = Frame::message(part.slice_ref(chunk), OpCode::Data(kind), left == 0);
                socket.feed(Message::Frame(frame)).await?;
                kind = Data::Continue;
            }
        }
        socket.flush().await
    };

    let sent = timeout(UNREAD_TIME, send).await.map_err(|_| "the client is not reading its responses")?;
    sent.map_err(|error| error.to_string())
}
