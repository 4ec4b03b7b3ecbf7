//! `taonet gateway`: serves the chat-completions API, so that any client of that API can buy answers from a [`Market`].
//!
//! Rules:
//! 1. The field `model` names a subnet, or several subnets joined with `+`. The user's last message is the input.
//! 2. The miners return weighted guesses, and the reply is the best guess. The extra field `taonet` lists all guesses
//!    and the purchases.
//! 3. Every request spends TAO. So the gateway refuses requests from pages of other websites. The gateway also needs an
//!    API key to listen on a non-loopback address.

use super::{
    chain::Chain,
    customer::Market,
    protocol::{self, HttpRequest, protect},
};
use crate::{ApiError, btauth::now_ns, connections::listen, rpc::Guard};
use axum::{
    Json,
    http::{StatusCode, header::CONTENT_TYPE},
    response::{IntoResponse, Response},
};
use serde_json::{Value, json};
use std::{net::SocketAddr, time::Duration};
use taonet_chain::Code;
use taonet_subnets::neurons::beliefs::Question;
use tokio::{net::TcpListener, sync::Mutex};

/// The time limit for a request. A request may have to wait for earlier requests, for a deposit to get into a block,
/// and for several miners that time out.
const REQUEST_TIME: Duration = Duration::from_secs(120);

/// A gateway that is bound to its address.
pub struct Gateway {
    /// Held during a purchase. Purchases must not overlap, because each payment is signed as a running total that
    /// builds on the previous payment.
    market: Mutex<Market>,
    guard: Guard,
    listener: TcpListener,
    /// The address that the gateway listens on.
    pub address: SocketAddr,
}

impl Gateway {
    /// Starts to listen.
    pub async fn bind(
        market: Market,
        address: SocketAddr,
        api_key: Option<&str>,
    ) -> Result<Gateway, ApiError> {
        if api_key.is_none() && !address.ip().is_loopback() {
            let sentence = format!("everybody who reaches {address} could spend your TAO");
            return Err(ApiError::invalid(sentence, "Set --api-key, or listen on 127.0.0.1."));
        }
        let listening = listen(address).await;
        let (listener, address) =
            listening.map_err(|error| ApiError::invalid(error, "Choose another --listen."))?;
        Ok(Gateway {
            market: Mutex::new(market),
            guard: Guard::new(api_key, api_key.is_none()),
            listener,
            address,
        })
    }

    /// Serves forever.
    pub async fn serve(self) {
        let handle =
            async |request| self.handle(request).await.unwrap_or_else(|error| error_response(&error));
        protocol::serve(&self.listener, REQUEST_TIME, handle).await;
    }

    async fn handle(&self, request: HttpRequest) -> Result<Response, ApiError> {
        self.guard.check_upgrade(&request).map_err(|error| {
            let remedy = "Call the gateway from a program, not from a web page. If the gateway has an API key, send \
                          that key; otherwise use an IP address or localhost in the URL.";
            ApiError::new(error.code, &error.name, "the API key is wrong, or a web page sent the request", remedy)
        })?;
        let _protected = protect(&request);
        let market = self.market.lock().await;
        match (request.method().as_str(), request.uri().path()) {
            ("POST", "/v1/chat/completions") => complete(&market, request.body()).await,
            ("GET", "/v1/models") => {
                let is_dev = market.chain.is_dev().await?;
                let model = |(netuid, name): (u16, String)| {
                    let id = if is_dev { name } else { netuid.to_string() };
                    json!({ "id": id, "object": "model", "created": 0, "owned_by": "taonet" })
                };
                let models: Vec<Value> = market.chain.names().await?.into_iter().map(model).collect();
                Ok(Json(json!({ "object": "list", "data": models })).into_response())
            }
            _ => Err(ApiError::not_found("unknown path", "Use POST /v1/chat/completions or GET /v1/models.")),
        }
    }
}

async fn complete(market: &Market, body: &[u8]) -> Result<Response, ApiError> {
    let request: Value = serde_json::from_slice(body).unwrap_or_default();
    let (model, input) = request["model"].as_str().zip(last_message(&request)).ok_or_else(|| {
        let remedy = r#"Send {"model":"text","messages":[{"role":"user","content":"off with her ___"}]}."#;
        ApiError::invalid("the request needs a model and a user message", remedy)
    })?;
    let question = Question { input, options: Vec::new() };
    let (beliefs, purchases) = market.beliefs(&market.subnets(model).await?, &[question]).await?;
    let is_stream = request["stream"] == true;
    let (object, field) =
        if is_stream { ("chat.completion.chunk", "delta") } else { ("chat.completion", "message") };
    let message = json!({ "role": "assistant", "content": beliefs[0].best().unwrap_or_default() });
    let completion = json!({
        "id": format!("chatcmpl-{}", now_ns()),
        "object": object,
        "created": now_ns() / 1_000_000_000,
        "model": model,
        "choices": [{ "index": 0, field: message, "finish_reason": "stop" }],
        "taonet": { "belief": beliefs[0], "purchases": purchases },
    });
    Ok(match is_stream {
        true => ([(CONTENT_TYPE, "text/event-stream")], format!("data: {completion}\n\ndata: [DONE]\n\n"))
            .into_response(),
        false => Json(completion).into_response(),
    })
}

/// The text of the user's last message. The content of a message is either a string or a list of parts.
fn last_message(request: &Value) -> Option<String> {
    let message = request["messages"].as_array()?.iter().rfind(|message| message["role"] == "user")?;
    match &message["content"] {
        Value::Array(parts) => Some(parts.iter().filter_map(|part| part["text"].as_str()).collect()),
        content => content.as_str().map(str::to_owned),
    }
}

fn error_response(error: &ApiError) -> Response {
    let status = match error.code {
        Code::InvalidArgument => StatusCode::BAD_REQUEST,
        Code::NotAuthorized => StatusCode::UNAUTHORIZED,
        Code::NotFound => StatusCode::NOT_FOUND,
        _ => StatusCode::BAD_GATEWAY,
    };
    let message = format!("{error}. {}", error.remedy);
    let body = json!({ "error": { "message": message, "type": error.code.text(), "code": error.name } });
    (status, Json(body)).into_response()
}
