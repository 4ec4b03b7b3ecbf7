//! A client of the Substrate endpoint. A fork uses it to read the state of taonet or of the public network.
//!
//! Rules:
//! 1. The client limits the size of each answer, and the time that it waits for an answer.
//! 2. `wss://` accepts only servers with a certificate from a public certificate authority.

use super::hex_text;
use crate::{
    api_error::{ApiError, escaped},
    connections::{Stream, connect},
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

/// How long it may take to connect.
const CONNECT_TIME: Duration = Duration::from_secs(15);
/// How long an answer may take.
const ANSWER_TIME: Duration = Duration::from_secs(60);
/// The maximum length of an answer. A page of full weight rows has about five million bytes.
const MAX_ANSWER_BYTES: usize = 32 << 20;
/// An error quotes at most this many characters of a server's message.
const MAX_QUOTED: usize = 200;

/// A connection to the Substrate endpoint of a node. Every failure is the error `Unreachable`, with its reason.
pub struct Client {
    url: String,
    socket: WebSocketStream<Box<dyn Stream>>,
    /// The number of the last request.
    last: u64,
}

fn unreachable(url: &str, reason: impl Display) -> ApiError {
    let sentence = format!("cannot read from {url}: {}", escaped(&reason.to_string(), MAX_QUOTED));
    let remedy = "Name a node that speaks JSON-RPC over WebSocket, such as ws://127.0.0.1:9944 or \
                  wss://entrypoint-finney.opentensor.ai:443.";
    ApiError::new(Code::Unknown, "Unreachable", sentence, remedy)
}

impl Client {
    /// Connects to a URL that begins with `ws://` or `wss://`.
    pub async fn connect(url: &str) -> Result<Client, ApiError> {
        let opened = timeout(CONNECT_TIME, open(url)).await;
        let socket = opened.unwrap_or_else(|_| Err(format!("no connection within {CONNECT_TIME:?}")));
        let socket = socket.map_err(|reason| unreachable(url, reason))?;
        Ok(Client { url: url.to_owned(), socket, last: 0 })
    }

    /// The hash of the last finalized block, in the form that [`Client::values`] takes.
    pub async fn finalized_head(&mut self) -> Result<Value, ApiError> {
        self.call("chain_getFinalizedHead", json!([])).await
    }

    /// Calls a method and returns its result.
    async fn call(&mut self, method: &str, params: Value) -> Result<Value, ApiError> {
        let answered = timeout(ANSWER_TIME, self.answer(method, params)).await;
        let answer = answered.unwrap_or_else(|_| Err(format!("no answer within {ANSWER_TIME:?}")));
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
    pub async fn values(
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
