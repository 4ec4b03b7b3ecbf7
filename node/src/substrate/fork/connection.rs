//! A client for JSON-RPC over WebSocket: one request at a time.
//!
//! `wss://` accepts only servers with a certificate of a public authority.

use crate::{
    api_error::{ApiError, escaped},
    connections::{Stream, connect},
    substrate::blocks::hex_text,
};
use futures::{SinkExt, StreamExt};
use serde_json::{Value, json};
use std::{collections::BTreeMap, fmt::Display, time::Duration};
use taonet_chain::Code;
use tokio::time::timeout;
use tokio_tungstenite::{
    WebSocketStream, client_async_with_config,
    tungstenite::{Message, http::Uri, protocol::WebSocketConfig},
};

/// How long a connection may take.
const CONNECT_TIME: Duration = Duration::from_secs(15);
/// How long an answer may take.
const ANSWER_TIME: Duration = Duration::from_secs(60);
/// Bytes of an answer: a page of full rows of weights has about five million.
const MAX_ANSWER_BYTES: usize = 32 << 20;
/// Characters of a server's message that an error repeats.
const MAX_QUOTED: usize = 200;

/// A connection to a node.
pub(super) struct Connection {
    url: String,
    socket: WebSocketStream<Box<dyn Stream>>,
    /// The number of the last request.
    last: u64,
}

fn unreachable(url: &str, reason: impl Display) -> ApiError {
    let sentence = format!("no answer from {url}: {}", escaped(&reason.to_string(), MAX_QUOTED));
    let remedy = "Name a node that speaks JSON-RPC over WebSocket, such as ws://127.0.0.1:9944 or \
                  wss://entrypoint-finney.opentensor.ai:443.";
    ApiError::new(Code::Unknown, "Unreachable", sentence, remedy)
}

impl Connection {
    pub(super) async fn open(url: &str) -> Result<Connection, ApiError> {
        let opened = timeout(CONNECT_TIME, open(url)).await;
        let socket = opened.unwrap_or_else(|_| Err(format!("it takes longer than {CONNECT_TIME:?}")));
        let socket = socket.map_err(|reason| unreachable(url, reason))?;
        Ok(Connection { url: url.to_owned(), socket, last: 0 })
    }

    /// Calls a method and returns its result.
    pub(super) async fn call(&mut self, method: &str, params: Value) -> Result<Value, ApiError> {
        let answered = timeout(ANSWER_TIME, self.answer(method, params)).await;
        let answer = answered.unwrap_or_else(|_| Err(format!("it takes longer than {ANSWER_TIME:?}")));
        let mut answer = answer.map_err(|reason| unreachable(&self.url, reason))?;
        match answer.get("error") {
            None => Ok(answer["result"].take()),
            Some(error) => {
                let reason = error["message"].as_str().map_or_else(|| error.to_string(), str::to_owned);
                Err(unreachable(&self.url, format!("it refuses {method}: {reason}")))
            }
        }
    }

    async fn answer(&mut self, method: &str, params: Value) -> Result<Value, String> {
        self.last += 1;
        let request = json!({ "jsonrpc": "2.0", "id": self.last, "method": method, "params": params });
        let sent = self.socket.send(Message::text(request.to_string())).await;
        sent.map_err(|error| error.to_string())?;
        while let Some(message) = self.socket.next().await {
            let Message::Text(text) = message.map_err(|error| error.to_string())? else { continue };
            let answer: Value = serde_json::from_str(&text).map_err(|error| error.to_string())?;
            // A server that could not read the request answers without its id.
            if answer["id"] == self.last || answer.get("error").is_some() {
                return Ok(answer);
            }
        }
        Err("it closed the connection".to_owned())
    }

    /// The values of raw keys after a block; `None` where there is none.
    pub(super) async fn values(
        &mut self,
        keys: &[Vec<u8>],
        block: &Value,
    ) -> Result<BTreeMap<Vec<u8>, Option<Vec<u8>>>, ApiError> {
        let texts: Vec<String> = keys.iter().map(|key| hex_text(key)).collect();
        let answer = self.call("state_queryStorageAt", json!([texts, block])).await?;
        let invalid = || unreachable(&self.url, "its values cannot be read");
        let bytes = |value: &Value| hex::decode(value.as_str()?.strip_prefix("0x")?).ok();
        let mut values: BTreeMap<Vec<u8>, Option<Vec<u8>>> =
            keys.iter().map(|key| (key.clone(), None)).collect();
        for change in answer[0]["changes"].as_array().ok_or_else(invalid)? {
            if let Some(value) = bytes(&change[0]).and_then(|key| values.get_mut(&key)) {
                *value =
                    if change[1].is_null() { None } else { Some(bytes(&change[1]).ok_or_else(invalid)?) };
            }
        }
        Ok(values)
    }
}

async fn open(url: &str) -> Result<WebSocketStream<Box<dyn Stream>>, String> {
    let address: Uri = url.parse().map_err(|error| format!("the address is invalid: {error}"))?;
    let is_encrypted = match address.scheme_str() {
        Some("wss") => true,
        Some("ws") => false,
        _ => return Err("the address must begin with ws:// or wss://".to_owned()),
    };
    let stream = connect(&address, is_encrypted).await.map_err(|error| error.to_string())?;
    let config = WebSocketConfig::default()
        .max_message_size(Some(MAX_ANSWER_BYTES))
        .max_frame_size(Some(MAX_ANSWER_BYTES));
    let connected = client_async_with_config(url, stream, Some(config)).await;
    Ok(connected.map_err(|error| error.to_string())?.0)
}
