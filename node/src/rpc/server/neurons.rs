//! Serves the ports that belong to single neurons ([`crate::neuron_links`]). They share the limits of the common port.

use super::{Server, TIMEOUTS};
use crate::{
    operations::neuron_links::{Limited, NEURON, NeuronLink, NeuronLinks, Port, shaped},
    rpc::guard::Protocol,
};
use axum::{
    Router,
    extract::{Request, State},
    http::{HeaderMap, StatusCode, header::RETRY_AFTER},
    middleware::Next,
    response::Response,
};
use futures::{StreamExt, future::BoxFuture, stream::FuturesUnordered};
use std::{pin::pin, sync::Arc};
use taonet_api::connections::{Connection, ConnectionLimiter, accept};
use tokio::{net::TcpListener, sync::watch, task::JoinSet};

/// Serves the ports of one kind until `stop` resolves, each with the router for its neuron.
pub(crate) async fn serve(
    (links, port): (&NeuronLinks, Port),
    router: impl Fn(&Arc<NeuronLink>) -> Router,
    limiter: Arc<ConnectionLimiter>,
    stop: impl Future<Output = ()>,
) {
    let (_stop_all, stopping) = watch::channel(());
    let mut links_watch = links.watch();
    let mut served = FuturesUnordered::new();
    let mut stop = pin!(stop);

    loop {
        // Start a server for each listener that has none yet.
        let current: Vec<Arc<NeuronLink>> = links_watch.borrow_and_update().values().cloned().collect();
        for link in current {
            if let Some((listener, closed)) = link.take_listener(port) {
                let server = Server {
                    tls: None,
                    router: router(&link),
                    timeouts: TIMEOUTS,
                    stopping: stopping.clone(),
                };
                served.push(serve_one(link, listener, server, Arc::clone(&limiter), closed));
            }
        }

        // Drive the running servers until the links change.
        tokio::select! {
            () = &mut stop => return,
            _ = links_watch.changed() => {}
            Some(()) = served.next() => {}
        }
    }
}

/// Serves the port of one neuron until `closed` resolves. Each connection passes through the faults of its link.
async fn serve_one(
    link: Arc<NeuronLink>,
    listener: std::net::TcpListener,
    server: Server,
    limiter: Arc<ConnectionLimiter>,
    closed: impl Future<Output = ()>,
) {
    let listener = match TcpListener::from_std(listener) {
        Ok(listener) => listener,
        Err(error) => return tracing::warn!("failed to listen on a neuron's port: {error}"),
    };

    let serve = |socket, connection: Arc<Connection>| -> BoxFuture<'static, ()> {
        let server = server.clone();
        let stream = shaped::accept(&link, socket);
        Box::pin(async move {
            if let Some(stream) = stream {
                server.serve_http(server.router.clone(), stream, &connection).await;
            }
        })
    };

    let mut open = JoinSet::new();
    tokio::select! {
        () = closed => {}
        () = accept((&listener, None), &limiter, &mut open, &serve) => {}
    }
}

/// Counts a neuron's request to the API, and lets the service know whose it is.
pub(in crate::rpc) async fn admit(
    State(link): State<Arc<NeuronLink>>,
    request: Request,
    next: Next,
) -> Response {
    match link.admit(Port::Api) {
        Ok(()) => NEURON.scope(link, next.run(request)).await,
        Err(limited) => too_many_requests(request.headers(), limited),
    }
}

/// The answer to a request with these headers that is over the limit.
pub(crate) fn too_many_requests(headers: &HeaderMap, Limited { retry_after, error }: Limited) -> Response {
    let mut response = Protocol::of(headers).reject(error, StatusCode::TOO_MANY_REQUESTS);
    response.headers_mut().insert(RETRY_AFTER, retry_after.into());
    response
}
