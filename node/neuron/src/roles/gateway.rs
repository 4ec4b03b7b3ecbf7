//! `taonet gateway`: serves the chat-completions API, so that any client of that API can buy answers from a [`Market`].
//!
//! Rules:
//! 1. The field `model` names a subnet, or several subnets joined with `+`. The user's last message is the input.
//! 2. The miners return weighted guesses, and the reply is the best guess. The extra field `taonet` lists all guesses
//!    and the purchases.
//! 3. Miners have no tokens. `usage` counts words, and `logprobs` treats each guess as one token. With `n`, every
//!    choice is the best guess, as from a model at temperature 0.
//! 4. Every request spends TAO. So the gateway refuses requests from pages of other websites. The gateway also needs an
//!    API key to listen on a non-loopback address.

use super::{
    chain::Chain,
    customer::Market,
    protocol::{self, HttpRequest, protect},
};
use crate::btauth::now_ns;
use axum::{
    Json,
    http::{StatusCode, header::CONTENT_TYPE},
    response::{IntoResponse, Response},
};
use serde_json::{Value, json};
use std::{cmp::Reverse, net::SocketAddr, time::Duration};
use taonet_api::{ApiError, ErrorName, connections::listen, guard::Guard};
use taonet_chain::Code;
use taonet_subnets::neurons::beliefs::{Belief, Question, WHOLE};
use tokio::{net::TcpListener, sync::Mutex};

/// The time limit for a request. A request may have to wait for earlier requests, for a deposit to get into a block,
/// and for several miners that time out.
const REQUEST_TIME: Duration = Duration::from_secs(120);

/// The largest `n` of a request, as in the chat-completions API.
const MAX_CHOICES: u64 = 128;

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
            let sentence = format!("anyone who can reach {address} could spend your TAO");
            return Err(ApiError::invalid(sentence, "Set --api-key, or listen on 127.0.0.1."));
        }

        let listening = listen(address).await;
        let (listener, address) =
            listening.map_err(|error| ApiError::invalid(error, "Pass a different address to --listen."))?;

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
            let sentence = "invalid API key, or the request came from a browser";
            ApiError { sentence: sentence.into(), remedy: remedy.into(), ..error }
        })?;

        let _protected = protect(&request);
        let market = self.market.lock().await;

        match (request.method().as_str(), request.uri().path()) {
            ("POST", "/v1/chat/completions") => complete(&market, request.body()).await,
            ("GET", "/v1/models") => {
                let is_dev = market.chain.is_dev().await?;
                // On a development network a model is the name of a subnet, and elsewhere its netuid.
                let model = |(netuid, name): (u16, String)| {
                    model_object(&if is_dev { name } else { netuid.to_string() })
                };
                let models: Vec<Value> = market.chain.names().await?.into_iter().map(model).collect();
                Ok(Json(json!({ "object": "list", "data": models })).into_response())
            }
            ("GET", path) if path.starts_with("/v1/models/") => {
                let id = path["/v1/models/".len()..].replace("%2B", "+");
                market.subnets(&id).await.map(|_| Json(model_object(&id)).into_response())
            }
            _ => Err(ApiError::not_found("unknown path", "Use POST /v1/chat/completions or GET /v1/models.")),
        }
    }
}

fn model_object(id: &str) -> Value {
    json!({ "id": id, "object": "model", "created": 0, "owned_by": "taonet" })
}

/// Answers a chat-completions request by buying an answer from miners.
async fn complete(market: &Market, body: &[u8]) -> Result<Response, ApiError> {
    let remedy = r#"Send {"model":"text","messages":[{"role":"user","content":"off with her ___"}]}."#;
    let request: Value = serde_json::from_slice(body)
        .map_err(|error| ApiError::invalid(format!("the request is not JSON: {error}"), remedy))?;
    let (model, input) = request["model"]
        .as_str()
        .zip(last_message(&request))
        .ok_or_else(|| ApiError::invalid("the request needs a model and a user message", remedy))?;

    // `n` is the number of choices in the reply.
    let choices = if request["n"].is_null() { Some(1) } else { request["n"].as_u64() };
    let choices = choices.filter(|n| (1..=MAX_CHOICES).contains(n)).ok_or_else(|| {
        ApiError::invalid(format!("`n` must be a number from 1 to {MAX_CHOICES}"), "Omit `n`.")
    })?;

    let words = |text: &str| text.split_whitespace().count() as u64;
    let prompt_words = words(&input);

    // Buy the answer.
    let question = Question { input, options: Vec::new() };
    let (beliefs, purchases) = market.beliefs(&market.subnets(model).await?, &[question]).await?;
    // The error must be a 4xx: clients repeat a request after a status of 500 or more, and would pay again.
    let best = beliefs[0].best().ok_or_else(|| {
        let remedy = format!("Run `taonet ask {model} --json` to see an example of valid input.");
        ApiError::named(
            Code::InvalidArgument,
            ErrorName::NoGuess,
            "the miners were paid, but returned no prediction for this input",
            &remedy,
        )
    })?;

    // A client that asks for a stream gets the whole answer as one chunk.
    let is_stream = request["stream"] == true;
    let (object, field) =
        if is_stream { ("chat.completion.chunk", "delta") } else { ("chat.completion", "message") };

    let message = json!({ "role": "assistant", "content": best });
    let top = request["top_logprobs"].as_u64().unwrap_or(0);
    let logprobs = (request["logprobs"] == true).then(|| logprobs(&beliefs[0], best, top));
    let choice =
        |index: u64| json!({ "index": index, field: message, "logprobs": logprobs, "finish_reason": "stop" });

    let completion_words = choices * words(best);
    let usage = json!({
        "prompt_tokens": prompt_words,
        "completion_tokens": completion_words,
        "total_tokens": prompt_words + completion_words,
    });

    let mut envelope = json!({
        "id": format!("chatcmpl-{}", now_ns()), "object": object, "created": now_ns() / 1_000_000_000, "model": model,
        "choices": [],
    });
    let mut completion = envelope.clone();
    completion["choices"] = (0..choices).map(choice).collect();
    completion["taonet"] = json!({ "belief": beliefs[0], "purchases": purchases });

    if !is_stream {
        completion["usage"] = usage;
        return Ok(Json(completion).into_response());
    }

    // A stream has the usage only on request, in a last chunk without choices.
    envelope["usage"] = usage;
    let wants_usage = request["stream_options"]["include_usage"] == true;
    let usage_event = if wants_usage { format!("data: {envelope}\n\n") } else { String::new() };
    let events = format!("data: {completion}\n\n{usage_event}data: [DONE]\n\n");
    Ok(([(CONTENT_TYPE, "text/event-stream")], events).into_response())
}

/// The log probabilities of the guess `best` and of the `top` likeliest guesses. Each guess counts as one token.
fn logprobs(belief: &Belief, best: &str, top: u64) -> Value {
    let token = |guess: &str| {
        let logprob = (belief.share(guess) as f64 / WHOLE as f64).ln();
        json!({ "token": guess, "logprob": logprob, "bytes": guess.as_bytes() })
    };

    let mut guesses: Vec<(&str, u64)> = belief.shares().collect();
    guesses.sort_by_key(|(guess, share)| Reverse((*share, *guess)));

    let mut content = token(best);
    content["top_logprobs"] = guesses.iter().zip(0..top).map(|((guess, _), _)| token(guess)).collect();
    json!({ "content": [content] })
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
