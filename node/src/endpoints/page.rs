//! Serves a web page and its JSON API to browsers on this computer.
//!
//! Rules:
//! 1. The `Host` header of a request must be an IP address or `localhost`. If there is an `Origin` header, it must
//!    match `Host`. This locks out all other web pages, even pages served from another port of this computer.
//! 2. The static files need no token, because they are the same for every network. All other requests need the token,
//!    which keeps out other users of this computer.
//! 3. The Content Security Policy lets the browser run only the static files. The policy forbids the page to parse
//!    strings as HTML, and forbids other pages to embed it in a frame.
//! 4. The limits on connections, headers and bodies are the same as in the HTTP server of a miner.

use crate::rpc::Guard;
use axum::{
    http::{
        StatusCode,
        header::{self, HOST, ORIGIN},
    },
    response::{IntoResponse, Response},
};
use serde_json::json;
use std::time::Duration;
use taonet_api::{ApiError, ErrorName};
use taonet_chain::Code;
use taonet_neuron::roles::protocol::{self, HttpRequest, protect};
use tokio::net::TcpListener;

/// The time limit for a request. A button on the page can start a command. This limit is long enough for the slowest
/// command to run and then be stopped.
const REQUEST_TIME: Duration = Duration::from_secs(120);

const POLICY: &str = "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; img-src data:; \
                      base-uri 'none'; form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'";

const JSON: &str = "application/json";

/// An API request whose token was correct.
#[allow(missing_docs)]
#[derive(Clone, Debug)]
pub struct Request {
    pub method: String,
    pub path: String,
    pub query: String,
    pub body: String,
}

/// Serves forever. Each entry of `files` is the path, the content type and the text of a static file; `api` answers all
/// other requests with JSON.
pub async fn serve(
    listener: &TcpListener,
    token: &str,
    files: &[(&str, &str, &str)],
    api: impl AsyncFn(Request) -> Result<String, ApiError>,
) {
    let handle = async |request: HttpRequest| {
        // Static files need no token.
        let file = files.iter().find(|(path, ..)| request.method() == "GET" && request.uri().path() == *path);
        let needed_token = if file.is_none() { Some(token) } else { None };
        check(&request, needed_token)?;
        if let Some((_, kind, text)) = file {
            return Ok(response(StatusCode::OK, kind, (*text).to_owned()));
        }

        let _protected = protect(&request);
        let answer = api(Request {
            method: request.method().to_string(),
            path: request.uri().path().to_owned(),
            query: request.uri().query().unwrap_or_default().to_owned(),
            body: String::from_utf8_lossy(request.body()).into_owned(),
        });
        Ok(response(StatusCode::OK, JSON, answer.await?))
    };

    protocol::serve(listener, REQUEST_TIME, async |request| handle(request).await.unwrap_or_else(refusal))
        .await;
}

/// Refuses requests from pages of other sites, and requests without the `token` if one is needed.
fn check(request: &HttpRequest, token: Option<&str>) -> Result<(), ApiError> {
    let remedy = "Open the complete URL that `taonet page` prints.";
    let header = |name| request.headers().get(name).map(header::HeaderValue::as_bytes);

    let is_own = |origin: &[u8]| origin == [b"http://", header(HOST).unwrap_or_default()].concat();
    if !header(ORIGIN).is_none_or(is_own) || Guard::new(None, true).check_upgrade(request).is_err() {
        let sentence = "requests from another site are not allowed";
        return Err(ApiError::named(Code::PolicyViolation, ErrorName::ForeignName, sentence, remedy));
    }

    let no_token = |_| {
        ApiError::named(Code::NotAuthorized, ErrorName::TokenNeeded, "the token is wrong or missing", remedy)
    };
    Guard::new(token, true).check_upgrade(request).map_err(no_token)
}

fn refusal(error: ApiError) -> Response {
    let status = match error.code {
        Code::InvalidArgument => StatusCode::BAD_REQUEST,
        Code::NotAuthorized => StatusCode::UNAUTHORIZED,
        Code::PolicyViolation => StatusCode::FORBIDDEN,
        Code::NotFound => StatusCode::NOT_FOUND,
        _ => StatusCode::SERVICE_UNAVAILABLE,
    };
    response(status, JSON, json!({ "error": error.to_detail() }).to_string())
}

fn response(status: StatusCode, kind: &str, body: String) -> Response {
    let kind = format!("{kind}; charset=utf-8");
    let headers = [
        (header::CONTENT_TYPE, kind.as_str()),
        (header::CONTENT_SECURITY_POLICY, POLICY),
        (header::X_CONTENT_TYPE_OPTIONS, "nosniff"),
        (header::CACHE_CONTROL, "no-store"),
    ];
    (status, headers, body).into_response()
}
