//! The service `taonet.v1.History`: how far the node's history reaches, and many past epochs in one request.
//!
//! Only taonet's own commands use it, so it has no `.proto` file, and its messages are written by hand.
//!
//! No block records what an epoch has paid to whom, so the epoch is run again. A client could do that too, but would
//! need dozens of requests for the state of each epoch.

use super::{
    context::{Context, Service},
    convert::{self, encoded},
    state,
};
use crate::{
    api_error::ApiError,
    client::history::{
        BOUNDS_PATH, EncodedEpoch, LIST_EPOCHS_PATH, ListEpochsReply, ListEpochsRequest, MAX_EPOCHS,
        READ_EPOCHS_PATH, ReadEpochsReply, ReadEpochsRequest,
    },
    store::{PastCache, StateAt, View},
};
use axum::{
    Router,
    body::Body,
    routing::{MethodRouter, post},
};
use futures::future::BoxFuture;
use prost::Message;
use std::time::{Duration, Instant};
use taonet_chain::{ledger::subnets, query::payout::Payout};
use tonic::{
    Response, Status,
    server::{Grpc, UnaryService},
};
use tonic_prost::ProstCodec;

/// A page of epochs ends as soon as it has taken this long, because reverts and other slow reads wait for it.
const MAX_PAGE_TIME: Duration = Duration::from_millis(200);
/// A page of epochs also ends as soon as it has this size.
const MAX_PAGE_BYTES: usize = 1 << 20;

pub(super) fn routes(service: &Service) -> Router {
    let bounds =
        route(service, Queue::Quick, |view, context, (): ()| Ok(view.bounds(context.network().branch)?));

    Router::new()
        .route(BOUNDS_PATH, bounds)
        .route(LIST_EPOCHS_PATH, route(service, Queue::Slow, |view, _, request| list(view, request)))
        .route(READ_EPOCHS_PATH, route(service, Queue::Slow, |view, _, request| read(view, request)))
}

fn list(view: &View<'_>, request: ListEpochsRequest) -> Result<ListEpochsReply, ApiError> {
    let netuid = convert::netuid(request.netuid)?;
    let limit = MAX_EPOCHS.min(request.limit as usize);

    let mut blocks = Vec::new();
    let mut block = request.before;
    while blocks.len() < limit
        && let Some(before) = state_before(view, block)?
        && let Some(subnet) = subnets::state_of(&before, netuid)
    {
        block = subnet.clock.last_step_block;
        blocks.push(block);
    }
    Ok(ListEpochsReply { blocks })
}

fn read(view: &View<'_>, request: ReadEpochsRequest) -> Result<ReadEpochsReply, ApiError> {
    let netuid = convert::netuid(request.netuid)?;
    let started = Instant::now();
    let cache = PastCache::default();

    let mut epochs = Vec::new();
    let mut bytes = 0;
    for block in request.blocks.into_iter().take(MAX_EPOCHS) {
        let epoch = epoch(view, &cache, netuid, block)?;
        bytes += epoch.encoded_len();
        epochs.push(epoch);

        if bytes >= MAX_PAGE_BYTES || started.elapsed() >= MAX_PAGE_TIME {
            break;
        }
    }
    Ok(ReadEpochsReply { epochs })
}

fn epoch(view: &View<'_>, cache: &PastCache, netuid: u16, block: u64) -> Result<EncodedEpoch, ApiError> {
    let Some((before, after)) = state_before(view, block)?.zip(view.state_at(block)?) else {
        return Ok(EncodedEpoch::default());
    };

    let payout = Payout::of_next_block(&cache.over(&before), before.height, netuid).unwrap_or_default();
    // A transaction in the epoch's block may have dissolved the subnet.
    let metagraph = state::metagraph_after(&cache.over(&after), block, netuid).unwrap_or_default();
    Ok(EncodedEpoch { metagraph: Some(metagraph), payout: encoded(&payout) })
}

/// The state before a block, if the block can be executed on it again.
fn state_before<'v>(view: &'v View<'_>, block: u64) -> Result<Option<StateAt<'v>>, ApiError> {
    if block <= view.migrated_at()?.unwrap_or(0) {
        return Ok(None);
    }
    Ok(view.state_at(block - 1)?)
}

/// The reads among which a method waits for its turn.
#[derive(Clone, Copy)]
enum Queue {
    Quick,
    Slow,
}

type Handler<Request, Reply> = fn(&View<'_>, &Context, Request) -> Result<Reply, ApiError>;

/// A gRPC method that reads one snapshot of the database.
struct Method<Request, Reply> {
    service: Service,
    queue: Queue,
    handler: Handler<Request, Reply>,
}

fn route<Request, Reply>(service: &Service, queue: Queue, handler: Handler<Request, Reply>) -> MethodRouter
where
    Request: Message + Default + Send + 'static,
    Reply: Message + Send + 'static,
{
    let service = service.clone();
    post(move |request: axum::extract::Request| async move {
        let codec = ProstCodec::<Reply, Request>::default();
        let mut grpc = Grpc::new(codec).max_decoding_message_size(super::MAX_REQUEST_BYTES);
        grpc.unary(Method { service, queue, handler }, request).await.map(Body::new)
    })
}

impl<Request: Send + 'static, Reply: Send + 'static> UnaryService<Request> for Method<Request, Reply> {
    type Response = Reply;
    type Future = BoxFuture<'static, Result<Response<Reply>, Status>>;

    fn call(&mut self, request: tonic::Request<Request>) -> Self::Future {
        let Service { context, reader, .. } = self.service.clone();
        let queue = self.queue;
        let handler = self.handler;
        let read = move |view: &View<'_>| handler(view, &context, request.into_inner());

        Box::pin(async move {
            let reply = match queue {
                Queue::Quick => reader.read(read).await?,
                Queue::Slow => reader.read_slow(read).await?,
            };
            Ok(Response::new(reply))
        })
    }
}
