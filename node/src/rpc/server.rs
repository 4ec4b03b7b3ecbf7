//! The HTTP server of the API: TLS, deadlines, and the end of unused connections.
//!
//! Rules:
//! 1. The server closes a connection that has no request in progress after the idle time, even if the client sends
//!    other data. It closes it earlier if a new connection needs its place ([`crate::connections`]). Clients reconnect
//!    with their next request.
//! 2. A connection whose client does not read its answers is closed.
//! 3. HTTP/2 pings detect clients that disappeared, so that their streams end.
//! 4. A server with TLS answers plain HTTP only with an error that says so.

use super::{guard::Protocol, queues::CLIENT};
use crate::{
    api_error::ApiError,
    connections::{Connection, ConnectionLimiter, Limits, RequestPermit, accept},
};
use axum::{
    Router,
    body::{Body, Bytes},
    extract::Request,
    http::{Response, StatusCode},
    routing::any,
};
use futures::{StreamExt, stream};
use hyper::{
    body::{Body as HttpBody, Frame, Incoming, SizeHint},
    service::service_fn,
};
use hyper_util::{
    rt::{TokioExecutor, TokioIo, TokioTimer},
    server::conn::auto::Builder,
};
use std::{
    convert::Infallible,
    future::Future,
    io,
    pin::{Pin, pin},
    sync::Arc,
    task::{Context, Poll, ready},
    time::Duration,
};
use taonet_chain::Code;
use tokio::{
    io::{AsyncRead, AsyncWrite},
    net::{TcpListener, TcpStream},
    sync::watch,
    task::JoinSet,
    time::{Instant, timeout, timeout_at},
};
use tokio_rustls::TlsAcceptor;
use tonic::{Status, codegen::Service};

/// Open connections; a further one replaces the longest idle. Enough for a few hundred neurons and their tools.
const MAX_CONNECTIONS: usize = 512;
/// Connections from one address: enough for a computer with some dozens of neurons and tools. To take all connections,
/// a client needs sixteen addresses and must keep all of them busy.
const MAX_CONNECTIONS_PER_ADDRESS: usize = 32;
/// Requests in progress from one address, streams included: a quarter of all streams.
const MAX_REQUESTS_PER_ADDRESS: usize = 64;
/// The most bytes of answers that clients have not read; at this limit the node delays further answers. It is enough
/// for a few of the longest answers, and much less than the memory at which a node refuses new peers.
const MAX_UNREAD_BYTES: usize = 128 << 20;
/// Bytes of answers that one address has not read: a quarter of the limit for all.
const MAX_UNREAD_BYTES_PER_ADDRESS: usize = 32 << 20;
/// Requests in progress on one connection; the client delays further ones.
const MAX_REQUESTS_PER_CONNECTION: u32 = 128;
/// The headers of one request: a token and what libraries add to it.
const MAX_HEADER_BYTES: usize = 16 * 1024;
/// How long a client may take for the TLS handshake, for its first request, and for the headers of a request in HTTP/1.
const MAX_HANDSHAKE_TIME: Duration = Duration::from_secs(10);
/// How long a connection may be idle. Neurons and monitors keep a stream open; other clients soon send a request again.
const IDLE_TIME: Duration = Duration::from_secs(60);
/// How long a client may take to read a part of an answer. The longest answer has one part, so this requires 2 megabits
/// a second.
const UNREAD_TIME: Duration = Duration::from_secs(60);
/// How long a request of at most 64 KiB may take to arrive.
const REQUEST_TIME: Duration = Duration::from_secs(10);
/// How long an answer, or the beginning of a stream, may take. A read takes milliseconds once it runs.
const ANSWER_TIME: Duration = Duration::from_secs(30);
/// The interval of HTTP/2 pings: the streams of a dead client end within half a minute.
const PING_INTERVAL: Duration = Duration::from_secs(20);
/// How long the answer to a ping may take.
const PING_TIMEOUT: Duration = Duration::from_secs(10);
/// How long requests in progress may take when the node stops. Streams end immediately.
const SHUTDOWN_GRACE: Duration = Duration::from_millis(300);

/// The flow-control windows of HTTP/2: the longest request on each stream, and a few of them on a connection.
const WINDOWS: (u32, u32) = (64 * 1024, 256 * 1024);

pub(super) const CONNECTION_LIMITS: Limits = Limits {
    connections: MAX_CONNECTIONS,
    connections_per_address: MAX_CONNECTIONS_PER_ADDRESS,
    requests_per_address: MAX_REQUESTS_PER_ADDRESS,
    unread_bytes: MAX_UNREAD_BYTES,
    unread_bytes_per_address: MAX_UNREAD_BYTES_PER_ADDRESS,
};

/// The type of a TLS handshake record: the first byte that a TLS client sends.
const TLS_HANDSHAKE: u8 = 22;

/// The method that may wait for a block, as a stream does. Its client decides how long.
pub(super) const WAITING_METHOD: &str = "/taonet.v1.Chain/GetTransaction";

/// The deadlines of a connection and of each request.
#[derive(Clone, Copy, Debug)]
struct Timeouts {
    handshake: Duration,
    idle: Duration,
    unread: Duration,
    request: Duration,
    answer: Duration,
}

const TIMEOUTS: Timeouts = Timeouts {
    handshake: MAX_HANDSHAKE_TIME,
    idle: IDLE_TIME,
    unread: UNREAD_TIME,
    request: REQUEST_TIME,
    answer: ANSWER_TIME,
};

/// Serves `router` on `listener` until `stop` resolves.
pub(super) async fn serve(
    listener: TcpListener,
    tls: Option<TlsAcceptor>,
    router: Router,
    limiter: Arc<ConnectionLimiter>,
    stop: impl Future<Output = ()>,
) {
    let (stop_all, stopping) = watch::channel(());
    let server = Server { tls, router, timeouts: TIMEOUTS, stopping };
    let mut open = JoinSet::new();
    tokio::select! {
        () = stop => {}
        () = accept(&listener, &limiter, &mut open, |stream, connection| {
            let server = server.clone();
            async move {
                if let Err(error) = server.handle(stream, &connection).await {
                    tracing::debug!("a TLS handshake failed: {error}");
                }
            }
        }) => {}
    }
    drop((stop_all, listener));
    // Dropping the set closes the remaining connections.
    let _ = timeout(SHUTDOWN_GRACE, async { while open.join_next().await.is_some() {} }).await;
}

#[derive(Clone)]
struct Server {
    tls: Option<TlsAcceptor>,
    router: Router,
    timeouts: Timeouts,
    /// Its sender is dropped when the node stops.
    stopping: watch::Receiver<()>,
}

impl Server {
    /// Serves a connection after the TLS handshake, if the server uses TLS.
    async fn handle(&self, stream: TcpStream, connection: &Arc<Connection>) -> io::Result<()> {
        let Some(tls) = &self.tls else {
            self.serve_http(self.router.clone(), stream, connection).await;
            return Ok(());
        };
        let late = |_| io::Error::from(io::ErrorKind::TimedOut);
        let mut first = [0];
        timeout(self.timeouts.handshake, stream.peek(&mut first)).await.map_err(late)??;
        if first == [TLS_HANDSHAKE] {
            let stream = timeout(self.timeouts.handshake, tls.accept(stream)).await.map_err(late)??;
            self.serve_http(self.router.clone(), stream, connection).await;
        } else {
            self.serve_http(Router::new().fallback(any(tls_needed)), stream, connection).await;
        }
        Ok(())
    }

    /// Serves a connection until the client closes it, is idle or does not read its answers, or the node stops.
    async fn serve_http<S>(&self, router: Router, stream: S, connection: &Arc<Connection>)
    where
        S: AsyncRead + AsyncWrite + Send + Unpin + 'static,
    {
        let Timeouts { handshake, idle, unread, .. } = self.timeouts;
        let mut http = Builder::new(TokioExecutor::new());
        http.http1().timer(TokioTimer::new()).header_read_timeout(handshake).max_buf_size(MAX_HEADER_BYTES);
        http.http2()
            .timer(TokioTimer::new())
            .max_concurrent_streams(MAX_REQUESTS_PER_CONNECTION)
            .max_header_list_size(MAX_HEADER_BYTES as u32)
            .initial_stream_window_size(WINDOWS.0)
            .initial_connection_window_size(WINDOWS.1)
            .keep_alive_interval(PING_INTERVAL)
            .keep_alive_timeout(PING_TIMEOUT);
        let service = service_fn(|request| {
            handle_request(router.clone(), Arc::clone(connection), self.timeouts, request)
        });
        let mut served = pin!(http.serve_connection(TokioIo::new(stream), service));
        let mut stopping = self.stopping.clone();
        tokio::select! {
            _ = served.as_mut() => return,
            () = connection.unread_for(unread) => return,
            () = connection.unused(handshake, idle) => {}
            _ = stopping.changed() => {}
        }
        served.as_mut().graceful_shutdown();
        // A request that arrived at the last moment is still answered.
        tokio::select! {
            _ = served.as_mut() => {}
            () = connection.unread_for(unread) => {}
            () = connection.idle_for(SHUTDOWN_GRACE) => {}
        }
    }
}

/// The answer to plain HTTP where the server uses TLS.
async fn tls_needed(request: Request) -> Response<Body> {
    let remedy = "Write https:// before its address, and name its certificate with --ca or in TAONET_CA.";
    let sentence = "this node requires TLS";
    let error = ApiError::new(Code::NotAuthorized, "TlsNeeded", sentence, remedy);
    Protocol::of(request.headers()).reject(error, StatusCode::BAD_REQUEST)
}

/// Answers a request within the limits of its client and within the deadlines.
async fn handle_request(
    mut router: Router,
    connection: Arc<Connection>,
    timeouts: Timeouts,
    request: Request<Incoming>,
) -> Result<Response<CountedBody>, Infallible> {
    let protocol = Protocol::of(request.headers());
    let Some(permit) = connection.begin_request() else {
        let error = ApiError::busy("requests from your address");
        let response = protocol.reject(error, StatusCode::TOO_MANY_REQUESTS);
        return Ok(response.map(|body| CountedBody { body, connection, _permit: None }));
    };
    let may_wait = request.uri().path() == WAITING_METHOD;
    let answer = router.call(request.map(|body| with_deadline(Body::new(body), timeouts.request)));
    let answer = CLIENT.scope(connection.address, answer);
    let response = if may_wait {
        answer.await?
    } else {
        match timeout(timeouts.answer, answer).await {
            Ok(response) => response?,
            Err(_) => {
                let sentence = format!("the node had no answer within {:?}", timeouts.answer);
                protocol.reject(
                    late(sentence, "Try again later, or ask another node."),
                    StatusCode::SERVICE_UNAVAILABLE,
                )
            }
        }
    };
    Ok(response.map(|body| CountedBody { body, connection, _permit: Some(permit) }))
}

fn late(sentence: String, remedy: &str) -> ApiError {
    ApiError::new(Code::LimitExceeded, "Late", sentence, remedy)
}

/// The body of a request, which must arrive within `time`.
fn with_deadline(body: Body, time: Duration) -> Body {
    let deadline = Instant::now() + time;
    let chunks = body.into_data_stream();
    Body::from_stream(stream::unfold(chunks, move |mut chunks| async move {
        let chunk = match timeout_at(deadline, chunks.next()).await {
            Ok(None) => return None,
            // `timeout_at` ignores the deadline while chunks are ready.
            Ok(Some(chunk)) if Instant::now() < deadline => {
                chunk.map_err(|error| Status::unavailable(error.to_string()))
            }
            _ => {
                let sentence = format!("the request did not arrive within {time:?}");
                Err(late(sentence, "Send it in one go.").into())
            }
        };
        Some((chunk, chunks))
    }))
}

/// The body of an answer. The request is in progress until this is dropped, and each part counts until it is sent.
struct CountedBody {
    body: Body,
    connection: Arc<Connection>,
    _permit: Option<RequestPermit>,
}

impl HttpBody for CountedBody {
    type Data = Bytes;
    type Error = axum::Error;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, axum::Error>>> {
        let frame = ready!(Pin::new(&mut self.body).poll_frame(context));
        Poll::Ready(frame.map(|frame| match frame?.into_data() {
            Ok(bytes) => {
                let unread = || axum::Error::new("answers to your address have not been read");
                self.connection.count_bytes(bytes).map(Frame::data).ok_or_else(unread)
            }
            Err(trailers) => Ok(trailers),
        }))
    }

    fn is_end_stream(&self) -> bool {
        self.body.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        self.body.size_hint()
    }
}

#[cfg(test)]
mod tests;
