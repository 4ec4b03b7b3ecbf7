//! The messages of JSON-RPC: requests, responses, errors and notifications.

use crate::Error;
use serde_json::{Value, json};
use std::{collections::BTreeSet, sync::Mutex};
use taonet_api::api_error::ApiError;
use taonet_support::locked;
use tokio_tungstenite::tungstenite::Bytes;

/// The maximum number of requests in a batch.
const MAX_BATCH: usize = 1_024;

/// Substrate's message for a refused transaction.
pub(crate) const REFUSED: &str = "Invalid Transaction";

/// Logs how the node interprets an irregular request. Each text is logged once, so that no client can fill the log.
pub(crate) fn note(text: &'static str) {
    static LOGGED: Mutex<BTreeSet<&str>> = Mutex::new(BTreeSet::new());
    if locked(&LOGGED).insert(text) {
        tracing::warn!("irregular JSON-RPC request: {text}");
    }
}

/// Points to taonet's commands, if `method` is one with which anvil or Hardhat control their chains.
pub(crate) fn development_hint(method: &str) -> Option<String> {
    let (tool, _) = method.split_once('_')?;
    matches!(tool, "anvil" | "evm" | "hardhat").then(|| {
        "Like subtensor, this node lacks the development methods of anvil and Hardhat. Use `taonet dev` instead: it \
         can mine, warp, checkpoint, revert, fund and impersonate."
            .to_owned()
    })
}

/// A JSON-RPC error object.
#[derive(Clone, Debug)]
pub(crate) struct RpcError {
    code: i32,
    message: String,
    data: Option<String>,
    /// Whether this is a refusal whose reason is only in `data`.
    is_terse_refusal: bool,
    /// The seconds after which a client that is over a limit may ask again.
    retry_after: Option<u64>,
}

/// The sentence for a message that exceeds a limit.
pub(crate) fn too_large(reason: &str) -> String {
    format!("request too large: {reason}; send smaller batches")
}

impl RpcError {
    pub(crate) fn new(code: i32, message: impl Into<String>) -> RpcError {
        RpcError { code, message: message.into(), data: None, is_terse_refusal: false, retry_after: None }
    }

    /// A transaction is refused. As on mainnet, the message does not say why.
    pub(crate) fn refusal(reason: String) -> RpcError {
        RpcError { is_terse_refusal: true, ..RpcError::new(1010, REFUSED).with_data(reason) }
    }

    /// A client has sent too many requests. The SDK knows this error by its code and the keys of its `data`.
    pub(crate) fn limited(reason: String, retry_after: u64) -> RpcError {
        RpcError {
            retry_after: Some(retry_after),
            ..RpcError::new(-32005, "Rate limit exceeded").with_data(reason)
        }
    }

    pub(crate) fn with_data(self, data: String) -> RpcError {
        RpcError { data: Some(data), ..self }
    }

    /// The parameters are invalid.
    pub(crate) fn params(message: impl Into<String>) -> RpcError {
        RpcError::new(-32602, message)
    }

    /// A message exceeds a limit, so none of its requests is answered.
    fn too_large(reason: &str) -> RpcError {
        RpcError::new(-32600, too_large(reason))
    }

    /// The body of a POST could not be read within `max_bytes`.
    pub(crate) fn unread_body(max_bytes: usize) -> RpcError {
        RpcError::too_large(&format!("the message exceeds {max_bytes} bytes, or is incomplete"))
    }

    /// An answer would exceed its limit.
    pub(crate) fn too_long() -> RpcError {
        RpcError::new(-32000, "the response is too long; request less data at a time")
    }

    pub(crate) fn to_json(&self) -> Value {
        let mut error = json!({ "code": self.code, "message": self.message });
        if let Some(data) = &self.data {
            error["data"] = match self.retry_after {
                Some(seconds) => json!({ "reason": data, "retry_after": seconds }),
                None => data.as_str().into(),
            };
        }
        error
    }
}

impl From<ApiError> for RpcError {
    fn from(error: ApiError) -> RpcError {
        RpcError::new(-32000, describe(&error))
    }
}

impl From<Error> for RpcError {
    fn from(error: Error) -> RpcError {
        ApiError::from(error).into()
    }
}

/// An error in one line: its name, its cause and its remedy.
pub(crate) fn describe(error: &ApiError) -> String {
    format!("{}: {}. {}", error.name, error.sentence.trim_end_matches('.'), error.remedy)
}

/// The result of a JSON-RPC method.
pub(crate) type Answer<T = Value> = Result<T, RpcError>;

/// Bytes as text: `0x` and hex digits.
pub(crate) fn hex_text(bytes: &[u8]) -> String {
    format!("0x{}", hex::encode(bytes))
}

/// The requests of a message, and whether they are a batch.
pub(crate) fn parse(text: &str, max_values: usize) -> Answer<(Vec<Value>, bool)> {
    // Counting separators bounds the number of values before any memory is spent on parsing.
    if text.bytes().filter(|byte| matches!(byte, b'[' | b'{' | b',' | b':')).count() > max_values {
        return Err(RpcError::too_large(&format!("the message has more than {max_values} values")));
    }

    match serde_json::from_str(text) {
        Ok(Value::Array(requests)) if requests.len() > MAX_BATCH => {
            Err(RpcError::too_large(&format!("the batch has more than {MAX_BATCH} requests")))
        }
        Ok(Value::Array(requests)) if !requests.is_empty() => Ok((requests, true)),
        Ok(request @ Value::Object(_)) => Ok((vec![request], false)),
        Ok(_) => Err(RpcError::new(-32600, "Invalid Request")),
        Err(error) => Err(RpcError::new(-32700, format!("Parse error: {error}"))),
    }
}

/// Encodes the response to a request.
pub(crate) fn response(request: &Value, answer: Answer) -> Bytes {
    let mut response = json!({ "jsonrpc": "2.0", "id": request["id"] });
    match answer {
        Ok(result) => response["result"] = result,
        Err(error) => {
            response["error"] = error.to_json();

            // Versions 9 and 10 of the Bittensor SDK ignore errors from this method, and show a default value such as a
            // balance of 0. They fail only if they cannot decode the result. To make them fail, add an invalid result,
            // although JSON-RPC forbids a response with both a result and an error.
            if request["method"] == "state_getStorageAt" {
                response["result"] = "error".into();
            }

            // For this method, the same versions show only `message`. For a watched extrinsic, they show both fields.
            if request["method"] == "author_submitExtrinsic" && error.is_terse_refusal {
                response["error"]["message"] =
                    format!("{REFUSED}: {}", error.data.unwrap_or_default()).into();
            }
        }
    }
    response.to_string().into()
}

/// Encodes a notification of a subscription.
pub(crate) fn notification(method: &str, subscription: &str, result: Value) -> Bytes {
    let params = json!({ "subscription": subscription, "result": result });
    json!({ "jsonrpc": "2.0", "method": method, "params": params }).to_string().into()
}
