//! Asks a node how far its history reaches, and reads many past epochs at once.

pub use crate::proto::Bounds;

use super::{Client, Connection, MAX_ANSWER_BYTES, decoded};
use crate::{
    api_error::ApiError,
    proto::{
        self, EncodedEpoch, GetBoundsRequest, ListEpochsRequest, ReadEpochsRequest,
        history_client::HistoryClient,
    },
};
use taonet_chain::query::payout::Payout;

/// The maximum number of epochs in a request or an answer.
pub const MAX_EPOCHS: usize = 1_024;

impl Bounds {
    /// Whether the node has every block and every state from block 1 on.
    pub fn is_whole(&self) -> bool {
        self.blocks_from <= 1 && self.epochs_from <= 1 && !self.is_thinned
    }
}

/// What an epoch has paid, and the metagraph after its block.
pub struct PastEpoch {
    pub metagraph: proto::Metagraph,
    pub payout: Payout,
}

impl Client {
    fn history_service(&self) -> HistoryClient<Connection> {
        HistoryClient::new(self.connection()).max_decoding_message_size(MAX_ANSWER_BYTES)
    }

    pub async fn history_bounds(&self) -> Result<Bounds, ApiError> {
        Ok(self.history_service().get_bounds(self.request(GetBoundsRequest {})).await?.into_inner())
    }

    /// The blocks of up to `limit` epochs before the one in the block `before`, newest first. Each is found in the
    /// state before the next epoch, so the list is empty if the node lacks the state before `before`.
    pub async fn list_epochs(&self, netuid: u16, before: u64, limit: usize) -> Result<Vec<u64>, ApiError> {
        let request =
            ListEpochsRequest { netuid: netuid.into(), before, limit: limit.min(MAX_EPOCHS) as u32 };
        Ok(self.history_service().list_epochs(self.request(request)).await?.into_inner().blocks)
    }

    /// The epochs in the first of `blocks`, which should ascend. The node decides how many it reads. An epoch that it
    /// no longer has is `None`.
    pub async fn read_epochs(&self, netuid: u16, blocks: &[u64]) -> Result<Vec<Option<PastEpoch>>, ApiError> {
        let blocks = blocks.iter().copied().take(MAX_EPOCHS).collect();
        let request = ReadEpochsRequest { netuid: netuid.into(), blocks };
        let reply = self.history_service().read_epochs(self.request(request)).await?.into_inner();
        reply.epochs.into_iter().map(decode_epoch).collect()
    }
}

fn decode_epoch(epoch: EncodedEpoch) -> Result<Option<PastEpoch>, ApiError> {
    let Some(metagraph) = epoch.metagraph else { return Ok(None) };
    Ok(Some(PastEpoch { metagraph, payout: decoded(&epoch.payout)? }))
}
