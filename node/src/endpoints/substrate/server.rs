//! The endpoint's HTTP server, and the upgrade to a WebSocket. The deadlines are those of the
//! [API's server](crate::rpc).
//!
//! Rules:
//! 1. Every request passes the guard first, whatever its method and path. A page that the guard accepts also gets the
//!    browser's permission (CORS).
//! 2. Only HTTP/1 is served. So a connection has one message at a time, and the same limits fit HTTP and WebSockets.
//! 3. All addresses of the endpoint share these limits.
//!
//! `node.rs` calls `serve`. `rpc::serve_router` accepts the connections within `LIMITS`, and each request goes to
//! `handle`, which leaves the JSON-RPC messages to a `Session`. The guard checks the token and the origin of a
//! request.
//!
//! On a development network, a neuron can have a port of its own. It is served by a copy of the `Endpoint` with
//! `neuron` set, which applies that neuron's injected faults. At all other ports, `Endpoint::admit` always succeeds.

use super::{Endpoint, finality, nonces::NonceReads, session::Session};
use crate::{
    endpoints::json_rpc::{self, RpcError},
    operations::neuron_links::Port,
    rpc::{self, MAX_ANSWER_BYTES, neurons},
};
use axum::{
    Extension, Router,
    body::{Body, to_bytes},
    extract::Request,
    http::{HeaderValue, Method, StatusCode, Version, header},
    response::{IntoResponse, Response},
};
use futures::future::{OptionFuture, join_all};
use hyper_util::rt::TokioIo;
use serde_json::Value;
use std::sync::Arc;
use taonet_api::{
    api_error::ErrorName,
    connections::{CLIENT, Connection, Limits, Stream},
};
use tokio::net::TcpListener;
use tokio_tungstenite::{
    WebSocketStream,
    tungstenite::{
        handshake::server::create_response_with_body,
        protocol::{Role, WebSocketConfig},
    },
};

/// Open connections: enough for a few hundred neurons and their tools.
const MAX_CONNECTIONS: usize = 512;
/// The maximum number of connections from one address, unless `--connections-per-address` gives another. Connections
/// from this computer are exempt.
const MAX_CONNECTIONS_PER_ADDRESS: usize = 32;
/// The maximum length of a message: enough for a few thousand storage keys.
const MAX_MESSAGE_BYTES: usize = 1 << 20;

/// Requests need no limit, because a connection has only one request at a time.
pub(super) const LIMITS: Limits = Limits {
    connections: MAX_CONNECTIONS,
    connections_per_address: MAX_CONNECTIONS_PER_ADDRESS,
    requests_per_address: usize::MAX,
    unread_bytes: 8 * MAX_ANSWER_BYTES,
    unread_bytes_per_address: 2 * MAX_ANSWER_BYTES,
};

/// Serves clients on the listeners until the driver has ended.
pub(crate) async fn serve(listeners: Vec<(TcpListener, rpc::Guard)>, endpoint: Arc<Endpoint>) {
    let Endpoint { context, limiter, .. } = &*endpoint;

    // The ports of neurons use the same guard as the first listener.
    let neuron_ports = listeners.first().map(|&(_, guard)| {
        let endpoint = Arc::clone(&endpoint);
        let router = move |link: &Arc<_>| router(Arc::new(endpoint.of_neuron(link)), guard);
        neurons::serve((&context.neuron_links, Port::Sdk), router, Arc::clone(limiter), context.stopped())
    });

    let serve = |(listener, guard)| {
        let router = router(Arc::clone(&endpoint), guard);
        rpc::serve_router(listener, None, router, Arc::clone(limiter), context.stopped())
    };

    tokio::join!(join_all(listeners.into_iter().map(serve)), OptionFuture::from(neuron_ports));
}

fn router(endpoint: Arc<Endpoint>, guard: rpc::Guard) -> Router {
    Router::new().fallback(move |Extension(connection): Extension<Arc<Connection>>, request: Request| {
        handle(Session { endpoint, connection }, guard, request)
    })
}

/// Answers one HTTP request.
pub(super) async fn handle(mut session: Session, guard: rpc::Guard, request: Request) -> Response {
    // `make_mut` copies the shared endpoint, so the changes apply only to this request or its WebSocket.
    let endpoint = Arc::make_mut(&mut session.endpoint);
    endpoint.is_archive = request.uri().path() == "/archive";
    endpoint.nonces = Arc::new(NonceReads::new(endpoint.context.network().branch));

    let is_upgrade = request
        .headers()
        .get(header::UPGRADE)
        .is_some_and(|to| to.as_bytes().eq_ignore_ascii_case(b"websocket"));

    if let Err(error) = guard.check_json_rpc(&request) {
        let needs_token = error.is(ErrorName::TokenNeeded) && !is_upgrade;
        let code = if needs_token { StatusCode::UNAUTHORIZED } else { StatusCode::FORBIDDEN };
        return (code, format!("{}\n{}\n", error.sentence, error.remedy)).into_response();
    }

    // The requests in the body of a message are counted one by one, unless the whole message is refused.
    let is_limited = session.endpoint.neuron.as_ref().is_some_and(|link| link.retry_after().is_some());
    if (is_upgrade || is_limited)
        && let Err(limited) = session.endpoint.admit()
    {
        return neurons::too_many_requests(request.headers(), limited);
    }

    let origin = request.headers().get(header::ORIGIN).cloned();
    let mut response = match *request.method() {
        _ if request.version() > Version::HTTP_11 => {
            (StatusCode::HTTP_VERSION_NOT_SUPPORTED, "This port speaks HTTP/1.1 and WebSocket.\n")
                .into_response()
        }
        Method::GET if is_upgrade => upgrade(session, request),
        Method::GET if matches!(request.uri().path(), "/health" | "/health/readiness") => {
            json(session.endpoint.health().to_string().into())
        }
        // A browser's CORS preflight.
        Method::OPTIONS => {
            let asked = request.headers().get(header::ACCESS_CONTROL_REQUEST_HEADERS).cloned();
            let methods = [(header::ACCESS_CONTROL_ALLOW_METHODS, "POST")];
            (methods, asked.map(|asked| [(header::ACCESS_CONTROL_ALLOW_HEADERS, asked)]), ()).into_response()
        }
        Method::POST if rpc::is_json(&request) => {
            match to_bytes(request.into_body(), MAX_MESSAGE_BYTES).await {
                Ok(message) => json(session.respond(&message, None).await.concat()),
                Err(_) => {
                    let text =
                        json_rpc::response(&Value::Null, Err(RpcError::unread_body(MAX_MESSAGE_BYTES)));
                    (StatusCode::PAYLOAD_TOO_LARGE, json(text.to_vec())).into_response()
                }
            }
        }
        Method::POST => {
            (StatusCode::UNSUPPORTED_MEDIA_TYPE, "Send `Content-Type: application/json`.\n").into_response()
        }
        _ => {
            let text = "This port speaks JSON-RPC: send JSON in a POST request, or open a WebSocket.\n";
            (StatusCode::METHOD_NOT_ALLOWED, text).into_response()
        }
    };

    // The guard has accepted the origin, so the browser may show the response to the page.
    if let Some(origin) = origin {
        response.headers_mut().insert(header::ACCESS_CONTROL_ALLOW_ORIGIN, origin);
        response.headers_mut().insert(header::VARY, HeaderValue::from_static("origin"));
    }
    response
}

fn json(text: Vec<u8>) -> Response {
    ([(header::CONTENT_TYPE, "application/json; charset=utf-8")], text).into_response()
}

/// Accepts a WebSocket. Its task begins when the response has been sent.
fn upgrade(session: Session, request: Request) -> Response {
    let response = match create_response_with_body(&request, Body::empty) {
        Ok(response) => response,
        Err(error) => return (StatusCode::BAD_REQUEST, format!("{error}\n")).into_response(),
    };

    let config = WebSocketConfig::default()
        .max_message_size(Some(MAX_MESSAGE_BYTES))
        .max_frame_size(Some(MAX_MESSAGE_BYTES));

    let finality_pause =
        finality::pause(request.headers(), session.endpoint.context.genesis.timing().slot_ms);
    let upgraded = hyper::upgrade::on(request);
    tokio::spawn(CLIENT.scope(session.connection.address, async move {
        let served = async {
            let stream: Box<dyn Stream> =
                Box::new(TokioIo::new(upgraded.await.map_err(|error| error.to_string())?));
            let socket = WebSocketStream::from_raw_socket(stream, Role::Server, Some(config)).await;
            session.run(socket, finality_pause).await
        };

        tokio::select! {
            ended = served => if let Err(reason) = ended {
                tracing::debug!("closing a connection to the Substrate endpoint: {reason}");
            },
            () = session.connection.replaced() => {}
            () = session.endpoint.context.stopped() => {}
        }
    }));

    response
}
