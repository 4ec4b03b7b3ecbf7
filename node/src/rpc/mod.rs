//! The API of a node: gRPC, the [Ethereum endpoint](crate::endpoints::ethereum), `/health` and `/metrics`, on one
//! address.
//!
//! Rules:
//! 1. Each read gets its own snapshot of the database, and so sees the state after exactly one committed block.
//!    Submitted transactions and requests for the next nonce go to the driver (the consensus loop) instead, because
//!    only the driver can access the mempool.
//! 2. A stream keeps neither a snapshot nor a queue of blocks. The stream only remembers the next height, and reads
//!    that block once the block exists. So a slow client uses no extra memory and misses no blocks.
//! 3. Every resource that clients can use is limited. [`server`] and [`taonet_api::connections`] limit connections
//!    and traffic, and [`StateReader`] limits reads and streams. [`guard`] rejects requests that lack the token or that
//!    come from web pages.
//!
//! `serve` offers the same routes on up to three kinds of port: the common one, one for the guests of a shared network,
//! and those of single neurons, on which faults can be injected. A request passes the connection limits (`server`), on
//! a neuron's port that neuron's limits, the token check (`guard`), and for guests the list of allowed methods
//! (`visitors`). It then reaches its service in `chain`, `calls` or `development`. A layer that is added later runs
//! earlier.

mod blocks;
mod calls;
mod chain;
mod context;
pub(crate) mod convert;
mod development;
mod epochs;
mod history;
mod network_check;
mod recovery;
mod server;
mod state;
mod visitors;

pub(crate) use blocks::StoredBlock;
pub(crate) use context::{AddressQueues, Branch, BranchRequest, Context, Resume, Shared, StateReader};
pub use convert::arguments;
pub(crate) use development::broken_checkpoint;
pub(crate) use history::state_at;
pub(crate) use server::{neurons, serve as serve_router};
pub(crate) use taonet_api::{
    client::MAX_ANSWER_BYTES,
    guard::{self, Guard, is_json},
};

#[cfg(test)]
mod fuzz;

#[cfg(test)]
pub(crate) use context::without_driver;

use crate::{config::ApiCredentials, driver, operations::neuron_links::Port};
use axum::{
    Router,
    body::Body,
    extract::Request,
    http::StatusCode,
    middleware::{from_fn, from_fn_with_state, map_response},
    response::{IntoResponse, Response},
    routing::{MethodRouter, any},
};
use context::Service;
use futures::future::OptionFuture;
use std::sync::Arc;
use taonet_api::{
    DESCRIPTOR,
    api_error::{ApiError, ErrorName},
    proto,
};
use taonet_chain::Code as Kind;
use tokio::{net::TcpListener, sync::Semaphore};
use tonic::{Code, Status};

/// The size limit for a request. It is enough for the longest transaction in a gRPC message.
const MAX_REQUEST_BYTES: usize = 64 * 1024;

/// Serves the owner's clients on `listener`, and those of a shared network on `for_visitors`, until the driver has
/// ended. `json_rpc` answers the JSON that is posted to `/`.
pub(crate) async fn serve<F: Future<Output = Response> + Send + 'static>(
    (listener, for_visitors): (TcpListener, Option<TcpListener>),
    Shared { context, reader }: Shared,
    ApiCredentials { token, tls }: ApiCredentials,
    monitoring: Router,
    json_rpc: impl FnOnce(Body) -> F + Clone + Send + Sync + 'static,
) {
    let stop = context.stopped();
    let stop_visitors = context.stopped();
    let is_joined = context.team.is_joined;
    let limiter = Arc::clone(&reader.limiter);

    let root = any(move |request: Request| async move {
        if is_json(&request) { json_rpc(request.into_body()).await } else { not_substrate().into_response() }
    });

    // Batches may fill only half of the driver's queue, so that other requests still get through.
    let batch_room = Arc::new(Semaphore::new(driver::MAX_WAITING_REQUESTS / 2));
    let service = Service { context: Arc::clone(&context), reader, batch_room };
    let routes = router(service, root, monitoring).await;

    // Each port gets its own guard. Without `allows_control`, it also refuses the methods that control time and
    // links.
    let guarded = |listener: &TcpListener, allows_control: bool| {
        let guard = Guard::new(token.as_deref(), is_local(listener) && token.is_none() && tls.is_none());
        let router =
            if allows_control { routes.clone() } else { routes.clone().layer(from_fn(visitors::check)) };
        router
            .layer(from_fn_with_state(guard, guard::check))
            .layer(from_fn_with_state(context.network_id, network_check::check))
    };

    let visitors_port = OptionFuture::from(for_visitors.map(|listener| {
        let router = guarded(&listener, false);
        server::serve(listener, tls.clone(), router, Arc::clone(&limiter), stop_visitors)
    }));

    // A joined node takes its mode from its peers, so even its own port is restricted.
    let router = guarded(&listener, !is_joined);

    // The ports of neurons have no TLS, so they must not offer what the common port protects with it.
    let has_tls = tls.is_some();
    let common = router.clone();
    let neuron_router = move |link: &Arc<_>| {
        if has_tls {
            Router::new()
        } else {
            common.clone().layer(from_fn_with_state(Arc::clone(link), neurons::admit))
        }
    };
    let links = (&context.neuron_links, Port::Api);
    let neuron_ports = neurons::serve(links, neuron_router, Arc::clone(&limiter), context.stopped());

    tokio::join!(server::serve(listener, tls, router, limiter, stop), neuron_ports, visitors_port);
}

/// Whether only this computer can reach a listener.
pub(crate) fn is_local(listener: &TcpListener) -> bool {
    listener.local_addr().is_ok_and(|address| address.ip().is_loopback())
}

/// All routes of the API's port: the gRPC services, monitoring, and `root` for the path `/`.
async fn router(service: Service, root: MethodRouter, monitoring: Router) -> Router {
    use proto::{
        calls_server::CallsServer, chain_server::ChainServer, development_server::DevelopmentServer,
        history_server::HistoryServer, links_server::LinksServer, neuron_links_server::NeuronLinksServer,
        recovery_server::RecoveryServer,
    };

    let (reporter, health) = tonic_health::server::health_reporter();
    reporter.set_serving::<ChainServer<Service>>().await;
    let chain = ChainServer::new(service.clone())
        .max_decoding_message_size(MAX_REQUEST_BYTES)
        .max_encoding_message_size(MAX_ANSWER_BYTES);
    let mut grpc = tonic::service::Routes::new(chain)
        .add_service(CallsServer::new(service.clone()).max_decoding_message_size(MAX_REQUEST_BYTES))
        .add_service(DevelopmentServer::new(service.clone()).max_decoding_message_size(MAX_REQUEST_BYTES))
        .add_service(HistoryServer::new(service.clone()).max_decoding_message_size(MAX_REQUEST_BYTES))
        .add_service(RecoveryServer::new(service.clone()).max_decoding_message_size(MAX_REQUEST_BYTES))
        .add_service(NeuronLinksServer::new(service.clone()).max_decoding_message_size(MAX_REQUEST_BYTES))
        .add_service(LinksServer::new(service).max_decoding_message_size(MAX_REQUEST_BYTES))
        .add_service(health);

    let reflection = tonic_reflection::server::Builder::configure()
        .register_encoded_file_descriptor_set(DESCRIPTOR)
        .register_encoded_file_descriptor_set(tonic_health::pb::FILE_DESCRIPTOR_SET)
        .build_v1();
    match reflection {
        Ok(reflection) => grpc = grpc.add_service(reflection),
        Err(error) => tracing::warn!("gRPC reflection is not available: {error}"),
    }

    grpc.into_axum_router().layer(map_response(with_detail)).merge(monitoring).route("/", root)
}

/// Converts tonic's own errors to the error format of this API. tonic rejects two kinds of messages before the service
/// sees them: undecodable messages (`INTERNAL`), and messages longer than [`MAX_REQUEST_BYTES`] (`OUT_OF_RANGE`).
async fn with_detail(response: Response) -> Response {
    let Some(status) = Status::from_header_map(response.headers()) else { return response };
    let error = match status.code() {
        _ if !status.details().is_empty() => return response,
        Code::Internal => {
            let sentence = format!("failed to decode the request: {}", status.message());
            ApiError::invalid(sentence, "Send a valid taonet.v1 protobuf message.")
        }
        Code::OutOfRange => {
            let sentence = format!("a request must be at most {MAX_REQUEST_BYTES} bytes");
            ApiError::named(Kind::LimitExceeded, ErrorName::TooLarge, sentence, "Send less data at a time.")
        }
        _ => return response,
    };
    Status::from(error).into_http()
}

/// The answer to clients that expect a Substrate node at this address.
fn not_substrate() -> impl IntoResponse {
    let text = "This is a taonet node. It speaks gRPC (package taonet.v1, with server reflection) and \
        serves /health and /metrics. For the official SDK and btcli, set `[rpc] substrate` in node.toml and \
        connect to that address. To view the network in a browser, run `taonet page`. Ethereum tools can \
        POST application/json here.\n";
    (StatusCode::NOT_FOUND, text)
}
