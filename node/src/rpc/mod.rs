//! The API of a node: gRPC, the [Ethereum endpoint](crate::ethereum), and the metrics at `/metrics`, on one address.
//!
//! Rules:
//! 1. A read sees one committed block, in a snapshot of its own. Only the driver knows the mempool: it accepts
//!    transactions and returns an account's next nonce.
//! 2. A stream keeps neither a snapshot nor a queue of blocks. It remembers the next height and reads that block when
//!    it exists, so a slow client costs nothing and misses nothing.
//! 3. Everything that clients can fill is bounded: connections and their traffic in [`server`] and
//!    [`crate::connections`], reads and streams in [`StateReader`]. [`guard`] rejects requests without the token and
//!    those of web pages.

mod blocks;
mod chain;
mod convert;
mod development;
mod governance;
mod guard;
mod history;
mod queues;
mod server;
mod state;

pub(crate) use blocks::StoredBlock;
pub(crate) use convert::arguments;
pub(crate) use guard::{Guard, SCHEME};
pub(crate) use history::History;
pub(crate) use queues::AddressQueues;

#[cfg(test)]
mod fuzz;

#[cfg(test)]
pub(crate) use convert::every_call;

use crate::{
    api_error::ApiError,
    config::ApiCredentials,
    connections::ConnectionLimiter,
    driver, ethereum, proto,
    store::{Checkpoints, Reader, Revert, View},
    telemetry::{Metrics, Progress},
};
use axum::{
    Router,
    extract::Request,
    http::{StatusCode, header::CONTENT_TYPE},
    middleware::{from_fn_with_state, map_response},
    response::{IntoResponse, Response},
    routing::{any, get},
};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use taonet_chain::{AccountId, Code as Kind, Genesis, Network};
use taonet_consensus::NodeId;
use taonet_p2p::FaultControl;
use tokio::{
    net::TcpListener,
    sync::{OwnedSemaphorePermit, Semaphore, mpsc, oneshot, watch},
    time::Instant,
};
use tonic::{Code, Status};

/// The longest answer: a full block with its events as JSON.
pub(crate) const MAX_ANSWER_BYTES: usize = 16 << 20;
/// The longest request: the longest transaction and its envelope.
const MAX_REQUEST_BYTES: usize = 64 * 1024;
/// Reads that wait or run; each keeps a request of at most [`MAX_REQUEST_BYTES`].
const MAX_READS: usize = 256;
/// Reads that run at the same time: the other processor cores are for consensus.
const CONCURRENT_READS: usize = 2;
/// Open streams; each reads its next answer when the client has taken the last one.
const MAX_STREAMS: usize = 256;

/// The metadata with the block that a request about the state means.
pub(crate) const HEIGHT_HEADER: &str = "taonet-height";

/// The content type of `/metrics`.
const OPEN_METRICS: &str = "application/openmetrics-text; version=1.0.0; charset=utf-8";

/// The parts of the node that the API uses.
pub(crate) struct Context {
    pub(crate) name: String,
    pub(crate) node: AccountId,
    pub(crate) genesis: Genesis,
    pub(crate) network: Network,
    pub(crate) metrics: Metrics,
    /// The connected peers.
    pub(crate) peers: watch::Receiver<Vec<NodeId>>,
    /// The link faults of this node.
    pub(crate) links: FaultControl,
    /// Requests to the driver.
    pub(crate) requests: mpsc::Sender<driver::Request>,
    pub(crate) checkpoints: Checkpoints,
    /// Requests to revert to a checkpoint.
    pub(crate) reverts: mpsc::Sender<Revert>,
    /// Its sender is dropped when the driver ends.
    pub(crate) progress: watch::Receiver<Progress>,
}

impl Context {
    /// Sends a request to the driver and waits for the answer.
    pub(crate) async fn ask<T>(
        &self,
        request: impl FnOnce(oneshot::Sender<T>) -> driver::Request,
    ) -> Result<T, ApiError> {
        let (reply, answer) = oneshot::channel();
        self.requests.send(request(reply)).await.map_err(|_| ApiError::stopping())?;
        answer.await.map_err(|_| ApiError::stopping())
    }
}

/// Implements a gRPC service. A `read` method is answered by a function of a [`View`] and the request. A `past`
/// method gets the state after the requested block instead, and may name a field of the [`Network`] or another
/// way to read. The other methods get the service and the request, and return their answer or an [`ApiError`].
macro_rules! grpc_service {
    (@$how:ident $($default:ident)?: $reader:expr, $read:expr) => { $reader.$how($read) };
    (
        impl $trait:ident for $type:ty;
        $(type $stream:ident = $item:ty;)*
        $(read $read:ident($ReadRequest:ident) -> $ReadReply:ident = $answer:path;)*
        $(past $past:ident($PastRequest:ident) -> $PastReply:ident
            = $of_state:path $(, $field:ident)? $(| $how:ident)?;)*
        $(async fn $method:ident($service:ident, $request:tt: $Request:ident) -> $Reply:ty { $($body:tt)* })*
    ) => {
        #[tonic::async_trait]
        impl $trait for $type {
            $(type $stream = $item;)*

            $(async fn $read(
                &self,
                request: tonic::Request<proto::$ReadRequest>,
            ) -> Result<tonic::Response<proto::$ReadReply>, tonic::Status> {
                let request = request.into_inner();
                Ok(tonic::Response::new(self.reader.read(move |view| $answer(view, &request)).await?))
            })*

            $(async fn $past(
                &self,
                request: tonic::Request<proto::$PastRequest>,
            ) -> Result<tonic::Response<proto::$PastReply>, tonic::Status> {
                let (height, history) = (convert::height(request.metadata())?, Arc::clone(&self.history));
                let request = request.into_inner();
                $(let $field = self.context.network.$field;)?
                let answer = grpc_service!(@$($how)? read: self.reader, move |view| {
                    let state = history.state(view, height.unwrap_or(view.head()?.height))?;
                    $of_state(&state, &request $(, $field)?)
                });
                Ok(tonic::Response::new(answer.await?))
            })*

            $(async fn $method(
                &self,
                request: tonic::Request<proto::$Request>,
            ) -> Result<tonic::Response<$Reply>, tonic::Status> {
                let ($service, $request) = (self, request.into_inner());
                let answer: Result<$Reply, ApiError> = async move { $($body)* }.await;
                Ok(tonic::Response::new(answer?))
            })*
        }
    };
}
use grpc_service;

/// Serves clients on `listener` until the driver has ended.
pub(crate) async fn serve(
    listener: TcpListener,
    context: Arc<Context>,
    reader: Arc<StateReader>,
    history: Arc<History>,
    ApiCredentials { token, tls }: ApiCredentials,
) {
    let mut progress = context.progress.clone();
    let stop = async move { while progress.changed().await.is_ok() {} };
    let guard = Guard::new(token.as_deref(), is_local(&listener) && token.is_none() && tls.is_none());
    let limiter = Arc::clone(&reader.limiter);
    let router = router(context, reader, history).await.layer(from_fn_with_state(guard, guard::check));
    server::serve(listener, tls, router, limiter, stop).await;
}

/// Whether only this computer can reach a listener.
pub(crate) fn is_local(listener: &TcpListener) -> bool {
    listener.local_addr().is_ok_and(|address| address.ip().is_loopback())
}

async fn router(context: Arc<Context>, reader: Arc<StateReader>, history: Arc<History>) -> Router {
    use proto::{
        chain_server::ChainServer, development_server::DevelopmentServer, links_server::LinksServer,
    };
    let metrics = context.metrics.clone();
    let development =
        development::DevelopmentService { context: Arc::clone(&context), reader: Arc::clone(&reader) };
    let links = development::LinksService { context: Arc::clone(&context) };
    let ethereum =
        Arc::new(ethereum::Endpoint::new(Arc::clone(&context), Arc::clone(&reader), Arc::clone(&history)));
    let root = move |request: Request| async move {
        if guard::is_json(&request) {
            ethereum.serve(request.into_body()).await
        } else {
            not_substrate().into_response()
        }
    };
    let batch_room = Arc::new(Semaphore::new(driver::MAX_WAITING_REQUESTS / 2));
    let chain = chain::ChainService { context, reader, history, batch_room };
    let (reporter, health) = tonic_health::server::health_reporter();
    reporter.set_serving::<ChainServer<chain::ChainService>>().await;
    let chain = ChainServer::new(chain)
        .max_decoding_message_size(MAX_REQUEST_BYTES)
        .max_encoding_message_size(MAX_ANSWER_BYTES);
    let mut grpc = tonic::service::Routes::new(chain)
        .add_service(DevelopmentServer::new(development).max_decoding_message_size(MAX_REQUEST_BYTES))
        .add_service(LinksServer::new(links).max_decoding_message_size(MAX_REQUEST_BYTES))
        .add_service(health);
    let reflection = tonic_reflection::server::Builder::configure()
        .register_encoded_file_descriptor_set(proto::DESCRIPTOR)
        .register_encoded_file_descriptor_set(tonic_health::pb::FILE_DESCRIPTOR_SET)
        .build_v1();
    match reflection {
        Ok(reflection) => grpc = grpc.add_service(reflection),
        Err(error) => tracing::warn!("gRPC reflection is not available: {error}"),
    }
    grpc.into_axum_router()
        .layer(map_response(with_detail))
        .route("/metrics", get(async move || ([(CONTENT_TYPE, OPEN_METRICS)], metrics.page())))
        .route("/", any(root))
}

/// Adds a detail to the errors with which the gRPC library rejects a request before the service sees it: a message that
/// it cannot decode (`INTERNAL`) and one beyond [`MAX_REQUEST_BYTES`] (`OUT_OF_RANGE`).
async fn with_detail(response: Response) -> Response {
    let Some(status) = Status::from_header_map(response.headers()) else { return response };
    let error = match status.code() {
        _ if !status.details().is_empty() => return response,
        Code::Internal => {
            let sentence = format!("the request cannot be decoded: {}", status.message());
            ApiError::invalid(sentence, "Send a message of the package taonet.v1.")
        }
        Code::OutOfRange => {
            let sentence = format!("a request has at most {MAX_REQUEST_BYTES} bytes");
            ApiError::new(Kind::LimitExceeded, "TooLarge", sentence, "Send less at a time.")
        }
        _ => return response,
    };
    Status::from(error).into_http()
}

/// The answer to clients that expect a Substrate node at this address.
fn not_substrate() -> impl IntoResponse {
    let text = "This is a taonet node. It speaks gRPC (package taonet.v1; list it with reflection) and shows its \
                metrics at /metrics. For the official SDK and btcli, set `[rpc] substrate` in node.toml and connect \
                to that address. For a page that shows the network, run `taonet page`. Ethereum's tools post \
                application/json here.\n";
    (StatusCode::NOT_FOUND, text)
}

/// Reads the state for clients. Few reads run at the same time, so that clients never delay consensus, and none starts
/// while clients have left too many answers unread.
pub(crate) struct StateReader {
    /// `None` once the node has stopped: remaining connections must not keep the database open.
    reader: Mutex<Option<Reader>>,
    waiting: Semaphore,
    running: Arc<Semaphore>,
    streams: Arc<Semaphore>,
    slow: queues::SlowQueue,
    limiter: Arc<ConnectionLimiter>,
}

impl StateReader {
    pub(crate) fn new(reader: Reader) -> StateReader {
        StateReader {
            reader: Mutex::new(Some(reader)),
            waiting: Semaphore::new(MAX_READS),
            running: Arc::new(Semaphore::new(CONCURRENT_READS)),
            streams: Arc::new(Semaphore::new(MAX_STREAMS)),
            slow: queues::SlowQueue::new(),
            limiter: ConnectionLimiter::new(server::CONNECTION_LIMITS),
        }
    }

    /// Runs `read` on a snapshot. Refuses it if too many reads wait or too much is unread.
    pub(crate) async fn read<T: Send + 'static>(
        &self,
        read: impl FnOnce(&View<'_>) -> Result<T, ApiError> + Send + 'static,
    ) -> Result<T, ApiError> {
        let _permit = self.waiting.try_acquire().map_err(|_| ApiError::busy("requests"))?;
        if self.limiter.is_full() {
            return Err(ApiError::busy("answers, because clients have not read the last ones,"));
        }
        self.read_for_stream(read).await
    }

    /// Runs a read that can take as long as a block, when its turn has come ([`queues`]).
    pub(crate) async fn read_slow<T: Send + 'static>(
        &self,
        read: impl FnOnce(&View<'_>) -> Result<T, ApiError> + Send + 'static,
    ) -> Result<T, ApiError> {
        let permit = self.slow.enter().await?;
        // The read keeps the permit, because it goes on when its client leaves.
        self.read(move |view| {
            let start = Instant::now();
            let answer = read(view);
            permit.release(start.elapsed());
            answer
        })
        .await
    }

    /// Runs `read` on a snapshot, in a thread where it may block, as soon as few enough others run. Streams call
    /// this directly, because they are counted themselves.
    pub(crate) async fn read_for_stream<T: Send + 'static>(
        &self,
        read: impl FnOnce(&View<'_>) -> Result<T, ApiError> + Send + 'static,
    ) -> Result<T, ApiError> {
        let (reply, answer) = oneshot::channel();
        self.run(Box::new(move |reader| drop(reply.send(reader.read(read))))).await?;
        answer.await.map_err(|_| ApiError::stopping())?
    }

    /// The part of a read that is compiled once for all kinds of answers.
    async fn run(&self, read: Box<dyn FnOnce(&Reader) + Send>) -> Result<(), ApiError> {
        let permit = loop {
            let permit = Arc::clone(&self.running).acquire_owned().await.map_err(|_| ApiError::stopping())?;
            if !self.limiter.is_full() {
                break permit;
            }
            drop(permit);
            self.limiter.wait_for_room().await;
        };
        let reader = self.lock().clone().ok_or_else(ApiError::stopping)?;
        let done = tokio::task::spawn_blocking(move || {
            read(&reader);
            // The permit is dropped last: `close` relies on the reader being dropped before it.
            drop(reader);
            drop(permit);
        });
        done.await.map_err(|error| {
            let remedy = "Keep the log for a bug report, and sync the node again.";
            ApiError::new(Kind::Internal, "Broken", format!("the state cannot be read: {error}"), remedy)
        })
    }

    /// Ends all reads. When this returns, the API no longer uses the database.
    pub(crate) async fn close(&self) {
        self.lock().take();
        // All permits are free only when nothing reads.
        let _all = self.running.acquire_many(CONCURRENT_READS as u32).await;
    }

    fn lock(&self) -> MutexGuard<'_, Option<Reader>> {
        self.reader.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Counts a stream until the permit is dropped.
    fn open_stream(&self) -> Result<OwnedSemaphorePermit, ApiError> {
        Arc::clone(&self.streams).try_acquire_owned().map_err(|_| ApiError::busy("streams"))
    }
}

/// What an endpoint needs, at block 0 of a node that does not run.
#[cfg(test)]
pub(crate) fn without_driver() -> (tempfile::TempDir, Arc<Context>, Arc<StateReader>) {
    use crate::store::{History, RocksStore};
    use taonet_chain::DevOptions;
    let (folder, genesis) = (tempfile::tempdir().expect("a folder"), Genesis::dev(DevOptions::default()));
    let store = RocksStore::open(&folder.path().join("db"), &genesis, History::Archive).expect("a store");
    let context = Context {
        name: String::new(),
        node: Default::default(),
        network: Network { genesis: genesis.hash(), branch: 0 },
        genesis,
        metrics: Metrics::new(Default::default()),
        peers: watch::channel(Vec::new()).1,
        links: taonet_p2p::FaultControl::new(Default::default()).expect("no faults"),
        requests: mpsc::channel(1).0,
        checkpoints: Checkpoints::of(folder.path()),
        reverts: mpsc::channel(1).0,
        progress: watch::channel(Default::default()).1,
    };
    let reader = Arc::new(StateReader::new(store.reader()));
    (folder, Arc::new(context), reader)
}
