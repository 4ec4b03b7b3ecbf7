//! Checks that a request has the token and that it does not come from a web page.
//!
//! Rules:
//! 1. The token is checked first, also for `/metrics`. The guard compares hashes instead of the tokens themselves, to
//!    prevent timing attacks.
//! 2. A browser lets any web page send requests to programs on its user's computer. Therefore the API accepts only gRPC
//!    and JSON. A page can send these content types only with the server's permission (CORS), and the node never gives
//!    that permission. Wallets still work, because browser extensions do not need the permission.
//! 3. An attacker can bypass CORS by pointing the page's own host name to this computer (DNS rebinding). Therefore a
//!    node checks the `Host` header if it listens on loopback and has neither a token nor TLS. The host must be an IP
//!    address or `localhost`, which rules out the attacker's domain. In addition, every node without a token refuses
//!    requests whose `Origin` is another site.
//! 4. The Substrate endpoint refuses other sites even if it has a token, unless its operator allows all origins. A
//!    browser hides the answer from its user, so the node logs it.
//!
//! There are three entry points. The middleware `check` guards the API's port. `Guard::check_json_rpc` guards the
//! Substrate endpoint. `Guard::check_upgrade` guards the gateway and the page, and is the only one that also refuses
//! browser extensions. The last two accept the token in the path of the URL too. Whoever creates the guard decides
//! whether it checks the `Host` header.

use crate::api_error::{ApiError, ErrorName};
use axum::{
    extract::{Request, State},
    http::{
        self, HeaderMap, Method, StatusCode,
        header::{AUTHORIZATION, CONTENT_TYPE, HOST, ORIGIN},
        uri::Authority,
    },
    middleware::Next,
    response::{IntoResponse, Response},
};
use std::{
    net::IpAddr,
    sync::Mutex,
    time::{Duration, Instant},
};
use taonet_chain::{Code, Domain, Hash};
use taonet_support::locked;
use tonic::Status;

/// What precedes the token in the header.
pub(crate) const SCHEME: &str = "Bearer ";

/// The minimum time between two log lines about refused sites.
const LOG_PAUSE: Duration = Duration::from_secs(60);

/// How a client expects its answer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Protocol {
    Grpc,
    /// Plain HTTP, such as from a browser.
    Http,
}

impl Protocol {
    /// The protocol of a request with these headers.
    pub fn of(headers: &HeaderMap) -> Protocol {
        let kind = headers.get(CONTENT_TYPE);
        let is_grpc = kind.is_some_and(|kind| kind.as_bytes().starts_with(b"application/grpc"));
        if is_grpc { Protocol::Grpc } else { Protocol::Http }
    }

    /// Builds the response to a rejected request. A gRPC client gets a gRPC status. Any other client gets the HTTP
    /// status `code` and the text of the error.
    pub fn reject(self, error: ApiError, code: StatusCode) -> Response {
        match self {
            Protocol::Grpc => Status::from(error).into_http(),
            Protocol::Http => (code, format!("{}\n{}\n", error.sentence, error.remedy)).into_response(),
        }
    }
}

/// Checks requests before they are served.
#[derive(Clone, Copy, Debug)]
pub struct Guard {
    /// The hash of the token that clients must send.
    token: Option<Hash>,
    /// Whether the `Host` header must be an IP address or `localhost`, to prevent DNS rebinding.
    checks_host: bool,
    /// Whether the Substrate endpoint skips the checks of origin and host.
    allows_all_origins: bool,
}

impl Guard {
    pub fn new(token: Option<&str>, checks_host: bool) -> Guard {
        Guard { token: token.map(hashed), checks_host, allows_all_origins: false }
    }

    pub fn allowing_all_origins(self, allows_all_origins: bool) -> Guard {
        Guard { allows_all_origins, ..self }
    }

    /// Checks a request to the gRPC API.
    fn check(self, request: &Request) -> Result<(), (StatusCode, ApiError)> {
        let header = request.headers().get(AUTHORIZATION).and_then(|value| value.to_str().ok());
        if !self.accepts_token(header) {
            let sentence = "this node only accepts requests that include its token";
            let remedy =
                "Pass the node's token with --token, in TAONET_TOKEN, or as `Authorization: Bearer ...`.";
            let error = ApiError::named(Code::NotAuthorized, ErrorName::TokenNeeded, sentence, remedy);
            return Err((StatusCode::UNAUTHORIZED, error));
        }

        let only_reads = [Method::GET, Method::HEAD].contains(request.method());
        let is_grpc = Protocol::of(request.headers()) == Protocol::Grpc;
        // Requests to the path `/` need not be gRPC. That path serves Ethereum's JSON-RPC and a help text.
        if !is_grpc && !only_reads && request.uri().path() != "/" {
            let remedy = "Send `content-type: application/grpc`, as every gRPC library does.";
            let error = ApiError::named(
                Code::InvalidArgument,
                ErrorName::NotGrpc,
                "this node accepts only gRPC",
                remedy,
            );
            return Err((StatusCode::UNSUPPORTED_MEDIA_TYPE, error));
        }

        if self.has_foreign_host(request) {
            let remedy = "Use localhost or an IP address (from a container, the host's IP), or set a token on the node \
                ([rpc] token).";
            return Err((StatusCode::FORBIDDEN, foreign_host(request, remedy)));
        }

        if self.token.is_none() && is_foreign_page(request) {
            return Err((StatusCode::FORBIDDEN, foreign_page()));
        }
        Ok(())
    }

    /// Checks the first request of a WebSocket connection. CORS does not apply to WebSockets, so the `Origin` header
    /// must either be absent or refer to this computer.
    pub fn check_upgrade<T>(self, request: &http::Request<T>) -> Result<(), ApiError> {
        self.check_token_or_path(request)?;
        if foreign_origin(request).is_some() {
            return Err(foreign_page());
        }
        if self.has_foreign_host(request) {
            return Err(foreign_host(request, "Use an IP address or localhost in the URL."));
        }
        Ok(())
    }

    /// Checks a request to the Substrate endpoint. Unlike [`Guard::check_upgrade`], it lets wallets through.
    pub fn check_json_rpc<T>(self, request: &http::Request<T>) -> Result<(), ApiError> {
        self.check_token_or_path(request)?;

        if self.allows_all_origins {
            return Ok(());
        }

        let allow =
            "restart with `--rpc-cors all` (an option of `taonet up`, `start`, `localnet` and `node`).";
        let error = if self.has_foreign_host(request) && !is_page_of_other_host(request) {
            let remedy = format!(
                "From a container, use the host's IP address. To accept every host name, which also allows requests \
                 from any website, {allow}"
            );
            foreign_host(request, &remedy)
        } else if is_foreign_page(request) {
            let mut error = foreign_page();
            error.remedy += &format!(" To allow all sites, {allow}");
            error
        } else {
            return Ok(());
        };

        log_refusal(foreign_origin(request), &error);
        Err(error)
    }

    /// Tools that cannot send a header write the token into the path of the URL.
    fn check_token_or_path<T>(self, request: &http::Request<T>) -> Result<(), ApiError> {
        let header = request.headers().get(AUTHORIZATION).and_then(|value| value.to_str().ok());
        let in_path = format!("{SCHEME}{}", request.uri().path().trim_start_matches('/'));
        if !self.accepts_token(header) && !self.accepts_token(Some(&in_path)) {
            let remedy = "Add the node's token after the port: ws://127.0.0.1:9944/TOKEN.";
            return Err(ApiError::named(
                Code::NotAuthorized,
                ErrorName::TokenNeeded,
                "this node requires a token",
                remedy,
            ));
        }
        Ok(())
    }

    /// Whether the request names a host that an attacker could have pointed to this computer.
    fn has_foreign_host<T>(self, request: &http::Request<T>) -> bool {
        self.checks_host && !is_addressed_locally(request)
    }

    fn accepts_token(self, header: Option<&str>) -> bool {
        let sent = header.and_then(|header| header.strip_prefix(SCHEME)).map(hashed);
        self.token.is_none() || self.token == sent
    }
}

/// Returns the `Origin` header of a request, unless the origin is this computer. Any other IP address counts as
/// foreign, because an attacker can serve a page from an IP address.
fn foreign_origin<T>(request: &http::Request<T>) -> Option<&str> {
    let origin = request.headers().get(ORIGIN)?.to_str().unwrap_or_default();
    let is_local = |origin: http::Uri| matches!(origin.host(), Some("localhost" | "127.0.0.1" | "[::1]"));
    if origin.parse().is_ok_and(is_local) { None } else { Some(origin) }
}

/// Whether a request comes from a page of another site. A wallet has an origin such as `chrome-extension://...`.
fn is_foreign_page<T>(request: &http::Request<T>) -> bool {
    foreign_origin(request).is_some_and(|origin| !origin.contains("-extension://"))
}

fn log_refusal(origin: Option<&str>, error: &ApiError) {
    static LOGGED: Mutex<Option<Instant>> = Mutex::new(None);
    let mut logged = locked(&LOGGED);
    if logged.is_none_or(|at| at.elapsed() > LOG_PAUSE) {
        *logged = Some(Instant::now());
        let origin = origin.unwrap_or("a client").escape_debug().to_string();
        tracing::warn!("refused {origin:.100}: {}. {}", error.sentence, error.remedy);
    }
}

/// Whether a request comes from a page of another host than the one that it addresses. Some WebSocket libraries send
/// the server's own address as their origin.
fn is_page_of_other_host<T>(request: &http::Request<T>) -> bool {
    let origin = foreign_origin(request).and_then(|origin| origin.split_once("://"));
    is_foreign_page(request) && origin.map(|(_, host)| host) != addressed_host(request)
}

fn foreign_host<T>(request: &http::Request<T>, remedy: &str) -> ApiError {
    let host = addressed_host(request).unwrap_or_default().escape_debug().to_string();
    let sentence = format!(
        "the host name `{host:.100}` is not allowed: this node has no token, so the host in the URL must be an IP \
         address or localhost"
    );
    ApiError::named(Code::NotAuthorized, ErrorName::ForeignName, sentence, remedy)
}

fn foreign_page() -> ApiError {
    let remedy = "Connect from outside the browser, and use 127.0.0.1 or localhost in the address.";
    ApiError::named(
        Code::NotAuthorized,
        ErrorName::ForeignName,
        "this node does not accept browser requests from another site",
        remedy,
    )
}

fn hashed(token: &str) -> Hash {
    Hash::of(Domain::SEED, token.trim().as_bytes())
}

/// Whether a request is a `POST` with JSON content. Without CORS, a page of another site cannot send such a request.
pub fn is_json(request: &Request) -> bool {
    let kind = request.headers().get(CONTENT_TYPE).and_then(|kind| kind.to_str().ok()).unwrap_or_default();
    request.method() == Method::POST
        && kind.split(';').next() == Some("application/json")
        && !kind.contains(',')
}

/// Whether the host in a request is an IP address or `localhost`. A request without a host passes, because it cannot
/// come from a browser.
fn is_addressed_locally<T>(request: &http::Request<T>) -> bool {
    let is_local = |authority: Authority| is_local_host(authority.host());
    addressed_host(request).is_none_or(|host| host.parse().is_ok_and(is_local))
}

/// The host of a request, with its port. HTTP/2 has it in the URI, and HTTP/1 in a header.
fn addressed_host<T>(request: &http::Request<T>) -> Option<&str> {
    let header = request.headers().get(HOST).map(|host| host.to_str().unwrap_or_default());
    request.uri().authority().map(Authority::as_str).or(header)
}

/// Whether a host is an IP address or `localhost`. DNS rebinding does not work with these hosts.
fn is_local_host(host: &str) -> bool {
    let host = host.trim_matches(['[', ']']);
    host.eq_ignore_ascii_case("localhost") || host.parse::<IpAddr>().is_ok()
}

/// The middleware that serves a request if the guard accepts it.
pub async fn check(State(guard): State<Guard>, request: Request, next: Next) -> Response {
    match guard.check(&request) {
        Ok(()) => next.run(request).await,
        Err((code, error)) => Protocol::of(request.headers()).reject(error, code),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use axum::{Router, body::Body, middleware::from_fn_with_state, routing::any};
    use tonic::codegen::Service;

    async fn status(checks_host: bool, method: &str, path: &str, headers: &[(&str, &str)]) -> u16 {
        // With `checks_host = false`, the guard skips the `Host` check, as on a node with a token. No token is set
        // here, because other tests below cover the token check.
        let guard = Guard::new(None, checks_host);
        let mut router =
            Router::new().fallback(any(async || "served")).layer(from_fn_with_state(guard, check));
        let mut request = Request::builder().method(method).uri(path);
        for (name, value) in headers {
            request = request.header(*name, *value);
        }
        let request = request.body(Body::empty()).expect("a request");
        router.call(request).await.expect("an answer").status().as_u16()
    }

    #[tokio::test]
    async fn a_web_page_cannot_send_a_command() {
        let revert = "/taonet.v1.Development/Revert";
        for kind in
            ["text/plain", "application/x-www-form-urlencoded", "multipart/form-data", "application/json"]
        {
            let headers = [("host", "127.0.0.1:9850"), ("content-type", kind)];
            assert_eq!(status(true, "POST", revert, &headers).await, 415, "{kind}");
        }
        assert_eq!(status(false, "POST", revert, &[]).await, 415, "the content type is always checked");
        assert_eq!(status(true, "POST", "/", &[("host", "localhost")]).await, 200);
    }

    #[tokio::test]
    async fn a_web_page_whose_name_points_here_is_refused() {
        for (host, open, locked) in [
            ("evil.example", 403, 200),
            ("evil.example:9850", 403, 200),
            ("127.0.0.1.evil.example", 403, 200),
            ("localhost.evil.example", 403, 200),
            ("", 403, 200),
            ("127.0.0.1:9850", 200, 200),
            ("[::1]:9850", 200, 200),
            ("LOCALHOST:9850", 200, 200),
        ] {
            assert_eq!(status(true, "GET", "/metrics", &[("host", host)]).await, open, "{host}");
            assert_eq!(status(false, "GET", "/metrics", &[("host", host)]).await, locked, "{host}");
        }
        assert_eq!(
            status(true, "GET", "http://evil.example/metrics", &[]).await,
            403,
            "the host is in the URI"
        );
    }

    #[tokio::test]
    async fn a_node_on_a_private_network_refuses_pages_and_serves_wallets() {
        for (origin, expected) in [
            ("http://evil.example:9850", 403),
            ("null", 403),
            ("http://localhost:3000", 200),
            ("chrome-extension://nkbihfbeogaeaoehlefnkodbefgpgknn", 200),
        ] {
            assert_eq!(status(false, "POST", "/", &[("origin", origin)]).await, expected, "{origin}");
        }
    }

    #[test]
    fn a_websocket_needs_the_token_and_no_foreign_origin() {
        let accepts = |token, path: &str, origin: &str| {
            let request = Request::builder().uri(path).header(HOST, "127.0.0.1:9944").header(ORIGIN, origin);
            Guard::new(token, token.is_none()).check_upgrade(&request.body(()).expect("a request")).is_ok()
        };
        for origin in ["http://203.0.113.5", "http://[2001:db8::1]:80", "https://evil.example", "null", ""] {
            assert!(!accepts(None, "/", origin), "{origin}");
        }
        for origin in ["http://localhost:3000", "http://127.0.0.1", "http://[::1]:80"] {
            assert!(accepts(None, "/", origin) && accepts(Some("secret"), "/secret", origin), "{origin}");
            assert!(!accepts(Some("secret"), "/", origin) && !accepts(Some("secret"), "/other", origin));
        }
    }

    #[test]
    fn only_the_exact_token_is_accepted() {
        let guard = Guard::new(Some("0123456789abcdef"), false);
        for wrong in
            [None, Some(""), Some("Bearer "), Some("0123456789abcdef"), Some("Bearer 0123456789abcdeF")]
        {
            assert!(!guard.accepts_token(wrong), "{wrong:?}");
        }
        assert!(guard.accepts_token(Some("Bearer 0123456789abcdef")));
        assert!(Guard::new(None, true).accepts_token(None));
    }
}
