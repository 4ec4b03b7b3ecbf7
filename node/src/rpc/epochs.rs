//! The service `taonet.v1.History`: how far the node's history reaches, and many past epochs in one request.
//!
//! No block records what an epoch has paid to whom, so the epoch is run again. A client could do that too, but would
//! need dozens of requests for the state of each epoch.

use super::{
    context::{Service, grpc_service},
    convert::{self, encoded},
    state,
};
use crate::store::{PastCache, StateAt, View};
use prost::Message;
use std::{
    sync::Arc,
    time::{Duration, Instant},
};
use taonet_api::{
    api_error::ApiError,
    client::history::MAX_EPOCHS,
    proto::{
        self, EncodedEpoch, ListEpochsReply, ListEpochsRequest, ReadEpochsReply, ReadEpochsRequest,
        history_server::History,
    },
};
use taonet_chain::{ledger::subnets, query::payout::Payout};

/// A page of epochs ends as soon as it has taken this long, because reverts and other slow reads wait for it.
const MAX_PAGE_TIME: Duration = Duration::from_millis(200);
/// A page of epochs also ends as soon as it has this size.
const MAX_PAGE_BYTES: usize = 1 << 20;

grpc_service! {
    impl History for Service;

    async fn get_bounds(service, _: GetBoundsRequest) -> proto::Bounds {
        let context = Arc::clone(&service.context);
        service.reader.read(move |view| Ok(view.bounds(context.network().branch)?)).await
    }

    async fn list_epochs(service, request: ListEpochsRequest) -> ListEpochsReply {
        service.reader.read_slow(move |view| list(view, request)).await
    }

    async fn read_epochs(service, request: ReadEpochsRequest) -> ReadEpochsReply {
        service.reader.read_slow(move |view| read(view, request)).await
    }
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
