//! The messages of JSON-RPC: requests (with their parameters), responses, errors and notifications.

use crate::{Error, api_error::ApiError};
use serde_json::{Value, json};
use taonet_chain::{CallError, Hash};
use tokio_tungstenite::tungstenite::Bytes;

/// The maximum number of requests in a batch.
const MAX_BATCH: usize = 1_024;

/// The public network's message for a refused transaction.
const REFUSED: &str = "Invalid Transaction";

/// The public network's numbers of the refusals for which version 10 of the Bittensor SDK raises a typed exception.
const CUSTOM_ERRORS: [(CallError, u8); 6] = [
    (CallError::SubnetNotExists, 3),
    (CallError::HotKeyAccountNotExists, 4),
    (CallError::TxRateLimitExceeded, 6),
    (CallError::NonAssociatedColdKey, 25),
    (CallError::DelegateTakeTooLow, 26),
    (CallError::DelegateTakeTooHigh, 27),
];

/// A JSON-RPC error object.
#[derive(Clone, Debug)]
pub(crate) struct RpcError {
    code: i32,
    message: String,
    data: Option<String>,
}

impl RpcError {
    pub(crate) fn new(code: i32, message: impl Into<String>) -> RpcError {
        RpcError { code, message: message.into(), data: None }
    }

    pub(crate) fn with_data(self, data: String) -> RpcError {
        RpcError { data: Some(data), ..self }
    }

    pub(crate) fn unknown(method: &str) -> RpcError {
        let method: String = method.chars().take(64).collect();
        RpcError::new(-32601, format!("Method not found: {method}"))
    }

    /// The parameters are invalid.
    pub(crate) fn params(message: impl Into<String>) -> RpcError {
        RpcError::new(-32602, message)
    }

    /// An answer would exceed its limit.
    pub(crate) fn too_long() -> RpcError {
        RpcError::new(-32000, "the answer is too long; request less data at a time")
    }

    /// The error for a transaction that is refused before it reaches a block. The reason goes into `data`, because
    /// clients display that field. If `data` must hold one of the [`CUSTOM_ERRORS`], the reason goes into `message`.
    pub(crate) fn refused(error: &ApiError) -> RpcError {
        // This is the wording of the public Bittensor network. When version 11 of the Bittensor SDK sees it, the SDK
        // signs again with the next nonce.
        let public = if error.name == "NonceUsed" { "Transaction is outdated. " } else { "" };
        // The signature covers a recent block hash. If a development network was reverted to a checkpoint, the client
        // may still use the hash of a discarded block, which makes the signature invalid.
        let revert = if error.name == "BadSignature" { " After a revert, connect again." } else { "" };
        let reason = format!("{public}{}{revert}", describe(error));
        match CUSTOM_ERRORS.iter().find(|(custom, _)| custom.name() == error.name) {
            Some((_, number)) => RpcError::new(1010, format!("{REFUSED}: {reason}"))
                .with_data(format!("Custom error: {number}")),
            None => RpcError::new(1010, REFUSED).with_data(reason),
        }
    }

    pub(crate) fn to_json(&self) -> Value {
        let mut error = json!({ "code": self.code, "message": self.message });
        if let Some(data) = &self.data {
            error["data"] = data.as_str().into();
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

fn describe(error: &ApiError) -> String {
    format!("{}: {}. {}", error.name, error.sentence.trim_end_matches('.'), error.remedy)
}

pub(crate) type Answer<T = Value> = Result<T, RpcError>;

/// The parameters of a request, by position.
pub(crate) struct Params<'a>(pub(crate) &'a [Value]);

impl Params<'_> {
    pub(crate) fn optional(&self, index: usize) -> Option<&Value> {
        self.0.get(index).filter(|value| !value.is_null())
    }

    pub(crate) fn text(&self, index: usize) -> Answer<&str> {
        let text = self.optional(index).and_then(Value::as_str);
        text.ok_or_else(|| RpcError::params(format!("parameter {index} must be text")))
    }

    /// Bytes in hex, with or without `0x`.
    pub(crate) fn bytes(&self, index: usize) -> Answer<Vec<u8>> {
        parse_hex(self.text(index)?)
    }

    /// The hash of a block; `None` stands for the last block.
    pub(crate) fn block(&self, index: usize) -> Answer<Option<Hash>> {
        if self.optional(index).is_none() {
            return Ok(None);
        }
        let hash = Hash::from_hex(self.text(index)?);
        hash.map(Some).ok_or_else(|| RpcError::params(format!("parameter {index} must be a block hash")))
    }

    /// Storage keys, as a list of hex strings.
    pub(crate) fn keys(&self, index: usize) -> Answer<Vec<Vec<u8>>> {
        let list = self.optional(index).and_then(Value::as_array);
        let list =
            list.ok_or_else(|| RpcError::params(format!("parameter {index} must be a list of keys")))?;
        list.iter().map(|key| parse_hex(key.as_str().unwrap_or("?"))).collect()
    }
}

/// Bytes as text: `0x` and hex digits.
pub(crate) fn hex_text(bytes: &[u8]) -> String {
    format!("0x{}", hex::encode(bytes))
}

pub(crate) fn parse_hex(text: &str) -> Answer<Vec<u8>> {
    let digits = text.strip_prefix("0x").unwrap_or(text);
    hex::decode(digits).map_err(|_| RpcError::params("bytes must be written as hex digits"))
}

/// The requests of a message, and whether they are a batch.
pub(crate) fn parse(text: &str, max_values: usize) -> Answer<(Vec<Value>, bool)> {
    if text.bytes().filter(|byte| matches!(byte, b'[' | b'{' | b',' | b':')).count() > max_values {
        return Err(RpcError::new(
            -32700,
            format!("Parse error: the message has more than {max_values} values"),
        ));
    }
    match serde_json::from_str(text) {
        Ok(Value::Array(requests)) if (1..=MAX_BATCH).contains(&requests.len()) => Ok((requests, true)),
        Ok(request @ Value::Object(_)) => Ok((vec![request], false)),
        Ok(_) => Err(RpcError::new(-32600, "Invalid Request")),
        Err(error) => Err(RpcError::new(-32700, format!("Parse error: {error}"))),
    }
}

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
            if request["method"] == "author_submitExtrinsic" && error.message == REFUSED {
                response["error"]["message"] =
                    format!("{REFUSED}: {}", error.data.unwrap_or_default()).into();
            }
        }
    }
    response.to_string().into()
}

pub(crate) fn notification(method: &str, subscription: u64, result: Value) -> Bytes {
    let params = json!({ "subscription": subscription.to_string(), "result": result });
    json!({ "jsonrpc": "2.0", "method": method, "params": params }).to_string().into()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_refusal_has_its_reason_where_the_sdk_shows_it() {
        let (plain, custom) = (ApiError::invalid("no", "Stop."), ApiError::from(CallError::SubnetNotExists));
        let with_reason = format!("Invalid Transaction: {}", describe(&custom));
        let table = [
            ("author_submitAndWatchExtrinsic", &plain, "Invalid Transaction", "InvalidRequest: no. Stop."),
            (
                "author_submitExtrinsic",
                &plain,
                "Invalid Transaction: InvalidRequest: no. Stop.",
                "InvalidRequest: no. Stop.",
            ),
            ("author_submitAndWatchExtrinsic", &custom, &with_reason, "Custom error: 3"),
            ("author_submitExtrinsic", &custom, &with_reason, "Custom error: 3"),
        ];
        for (method, error, message, data) in table {
            let sent = response(&json!({ "method": method }), Err(RpcError::refused(error)));
            let sent: Value = serde_json::from_slice(&sent).expect("JSON");
            assert_eq!(sent["error"], json!({ "code": 1010, "message": message, "data": data }), "{method}");
        }
    }
}
