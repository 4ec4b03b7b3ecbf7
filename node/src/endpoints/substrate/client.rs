//! A client of the Substrate endpoint. A fork uses it to read the state of a taonet network or of mainnet.
//!
//! Rules:
//! 1. The client limits the size of each answer, and the time that it waits for an answer.
//! 2. `wss://` accepts only servers with a certificate from a public certificate authority.
//! 3. The client sends each request once. It classifies failures, so that a [`Reader`](super::Reader) can retry.

use super::hex_text;
use futures::{SinkExt, StreamExt};
use serde_json::{Value, json};
use std::{
    collections::BTreeMap,
    fmt::Display,
    time::{Duration, UNIX_EPOCH},
};
use taonet_api::{
    api_error::{ApiError, ErrorName, escaped},
    connections::{Stream, connect},
};
use taonet_chain::Code;
use tokio::time::timeout;
use tokio_tungstenite::{
    WebSocketStream, client_async_with_config,
    tungstenite::{
        self, Message,
        http::Uri,
        protocol::{CloseFrame, WebSocketConfig, frame::coding::CloseCode},
    },
};

/// How long it may take to connect.
const CONNECT_TIME: Duration = Duration::from_secs(15);
/// How long an answer may take.
const ANSWER_TIME: Duration = Duration::from_secs(60);
/// The maximum length of an answer. A page of full weight rows has about five million bytes.
const MAX_ANSWER_BYTES: usize = 32 << 20;
/// An error quotes at most this many characters of a server's message.
const MAX_QUOTED: usize = 200;

/// A connection to the Substrate endpoint of a node.
pub(super) struct Client {
    socket: WebSocketStream<Box<dyn Stream>>,
    /// The number of the last request.
    last_request_id: u64,
    /// Whether the node has closed the connection.
    pub(super) is_closed: bool,
}

/// Values by their raw keys; `None` where there is none.
pub(super) type Values = BTreeMap<Vec<u8>, Option<Vec<u8>>>;

/// Why a request got no result.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Cause {
    /// A rate limit, with the pause that the node asks for.
    Limited(Option<Duration>),
    /// The node does not serve this client.
    Forbidden,
    /// The request or its answer is too long.
    TooLong,
    /// The connection is lost, or it leads to a node that lags behind.
    Lost,
    /// The node no longer has the state after the block.
    Discarded,
    /// Asking again would not help.
    Other,
}

/// A cause, and the reason in words.
pub(super) type Failure = (Cause, String);

/// Shortens a server's message, and escapes its control characters.
pub(super) fn quoted(reason: impl Display) -> String {
    escaped(&reason.to_string(), MAX_QUOTED)
}

pub(super) fn unreachable(url: &str, reason: impl Display) -> ApiError {
    let sentence = format!("failed to read from {url}: {}", quoted(reason));
    let remedy = "Specify a node that speaks JSON-RPC over WebSocket, such as ws://127.0.0.1:9944 or \
         wss://entrypoint-finney.opentensor.ai:443.";
    ApiError::named(Code::Unknown, ErrorName::Unreachable, sentence, remedy)
}

impl Client {
    /// Connects to a URL that begins with `ws://` or `wss://`.
    pub(super) async fn open(url: &str) -> Result<Client, Failure> {
        let timed_out = |_| (Cause::Lost, format!("no connection within {CONNECT_TIME:?}"));
        let socket = timeout(CONNECT_TIME, open(url)).await.map_err(timed_out)??;
        Ok(Client { socket, last_request_id: 0, is_closed: false })
    }

    /// Calls a method and returns its result.
    pub(super) async fn call(&mut self, method: &str, params: Value) -> Result<Value, Failure> {
        let timed_out = |_| (Cause::Lost, format!("no response within {ANSWER_TIME:?}"));
        let mut answer = timeout(ANSWER_TIME, self.answer(method, params)).await.map_err(timed_out)??;

        let Some(error) = answer.get("error") else { return Ok(answer["result"].take()) };
        let reason = error["message"].as_str().map_or_else(|| error.to_string(), str::to_owned);
        Err((cause_of(error), format!("it refused {method}: {reason}")))
    }

    /// Sends a request, and waits for the message that answers it.
    async fn answer(&mut self, method: &str, params: Value) -> Result<Value, Failure> {
        self.last_request_id += 1;
        let request =
            json!({ "jsonrpc": "2.0", "id": self.last_request_id, "method": method, "params": params });
        self.socket.send(Message::text(request.to_string())).await.map_err(failure_of)?;

        while let Some(message) = self.socket.next().await {
            let text = match message.map_err(failure_of)? {
                Message::Text(text) => text,
                Message::Close(Some(CloseFrame { code, reason })) => {
                    self.is_closed = true;
                    // Gateways close with this code when a client breaks their rate limit.
                    let cause = if code == CloseCode::Policy { Cause::Limited(None) } else { Cause::Lost };
                    return Err((
                        cause,
                        format!("it closed the connection with code {code} {reason}").trim_end().to_owned(),
                    ));
                }
                _ => continue,
            };

            // A gateway may refuse in plain text.
            let no_json = |_| (cause_of(&text.as_str().into()), format!("its response is not JSON: {text}"));
            let answer: Value = serde_json::from_str(&text).map_err(no_json)?;

            // A server that could not read the request answers without its id.
            if answer["id"] == self.last_request_id || answer.get("error").is_some() {
                return Ok(answer);
            }
        }
        Err((Cause::Lost, "it closed the connection".to_owned()))
    }
}

/// The method that returns values of the state.
pub(super) const QUERY: &str = "state_queryStorageAt";

/// The parameters of [`QUERY`].
pub(super) fn query(keys: &[Vec<u8>], block: &Value) -> Value {
    json!([keys.iter().map(|key| hex_text(key)).collect::<Vec<_>>(), block])
}

/// Reads the result of [`QUERY`].
pub(super) fn values(url: &str, keys: &[Vec<u8>], answer: &Value) -> Result<Values, ApiError> {
    let invalid = || unreachable(url, "it returned invalid storage values");
    // Keys that the answer leaves out have no value.
    let mut values: Values = keys.iter().map(|key| (key.clone(), None)).collect();

    for change in answer[0]["changes"].as_array().ok_or_else(invalid)? {
        if let Some(value) = bytes(&change[0]).and_then(|key| values.get_mut(&key)) {
            *value = if change[1].is_null() { None } else { Some(bytes(&change[1]).ok_or_else(invalid)?) };
        }
    }
    Ok(values)
}

pub(super) fn bytes(value: &Value) -> Option<Vec<u8>> {
    hex::decode(value.as_str()?.strip_prefix("0x")?).ok()
}

/// Classifies an error of JSON-RPC. The gateways of public nodes refuse with the codes -32004 and -32005; Substrate
/// itself uses -32007 and -32008 for long messages, and -32009 and -32999 when it is busy.
fn cause_of(error: &Value) -> Cause {
    let text = error.to_string().to_lowercase();
    let mentions = |words: &[&str]| words.iter().any(|words| text.contains(words));

    // Gateways give the time to wait under several names, as a number or as text.
    let number = |name: &str| {
        let value = &error["data"][name];
        value.as_f64().or_else(|| value.as_str()?.parse().ok())
    };
    let millis = number("retry_after_ms").or(number("retryAfterMs")).map(|millis| millis / 1_000.0);
    let seconds = millis.or(number("retry_after")).or(number("retryAfter"));
    let limited = Cause::Limited(seconds.and_then(|seconds| Duration::try_from_secs_f64(seconds).ok()));

    match error["code"].as_i64() {
        Some(429 | -32004 | -32005 | -32009 | -32999) => limited,
        Some(-32007 | -32008) => Cause::TooLong,
        _ if mentions(&["rate limit", "too many requests"]) => limited,
        _ if mentions(&["too long", "too big"]) => Cause::TooLong,
        _ if mentions(&["state already discarded"]) => Cause::Discarded,
        _ if mentions(&["unknownblock", "unknown block"]) => Cause::Lost,
        _ => Cause::Other,
    }
}

/// Classifies an error of the WebSocket. A gateway that refuses the handshake explains why in its HTTP response.
fn failure_of(error: tungstenite::Error) -> Failure {
    let tungstenite::Error::Http(response) = &error else { return (Cause::Lost, error.to_string()) };
    let header = |name: &str| Some(response.headers().get(name)?.to_str().ok()?.trim());
    let seconds = |name| Duration::try_from_secs_f64(header(name)?.parse().ok()?).ok();

    // Some gateways name the seconds until the reset, and others its Unix time.
    let now = UNIX_EPOCH.elapsed().unwrap_or_default();
    let reset = seconds("x-ratelimit-reset")
        .map(|reset| if reset > now / 2 { reset.saturating_sub(now) } else { reset });
    let wait = seconds("retry-after").or(reset);

    let cause = match response.status().as_u16() {
        403 if wait.is_none() => Cause::Forbidden,
        403 | 429 => Cause::Limited(wait),
        500.. => Cause::Lost,
        _ => Cause::Other,
    };

    // The reason quotes everything that the gateway said.
    let status = error.to_string();
    let body = String::from_utf8_lossy(response.body().as_deref().unwrap_or_default());
    let parts = [
        Some(status.as_str()),
        header("x-ratelimit-policy"),
        header("x-ratelimit-reason"),
        Some(body.trim()),
    ];
    (cause, Vec::from_iter(parts.into_iter().flatten().filter(|part| !part.is_empty())).join("; "))
}

async fn open(url: &str) -> Result<WebSocketStream<Box<dyn Stream>>, Failure> {
    let address: Uri =
        url.parse().map_err(|error| (Cause::Other, format!("the address is invalid: {error}")))?;

    let is_encrypted = match address.scheme_str() {
        Some("wss") => true,
        Some("ws") => false,
        _ => return Err((Cause::Other, "the address must begin with ws:// or wss://".to_owned())),
    };

    let stream = connect(&address, is_encrypted).await.map_err(|error| (Cause::Lost, error.to_string()))?;
    let config = WebSocketConfig::default()
        .max_message_size(Some(MAX_ANSWER_BYTES))
        .max_frame_size(Some(MAX_ANSWER_BYTES));
    Ok(client_async_with_config(url, stream, Some(config)).await.map_err(failure_of)?.0)
}
