//! Asks a node how far its history reaches, and reads many past epochs at once.
//!
//! Each request returns `None` if the node is of a release that lacks it.

use super::{Client, decoded};
use crate::{
    api_error::{ApiError, ErrorName},
    proto,
};
use taonet_chain::query::payout::Payout;

pub const BOUNDS_PATH: &str = "/taonet.v1.History/GetBounds";
pub const LIST_EPOCHS_PATH: &str = "/taonet.v1.History/ListEpochs";
pub const READ_EPOCHS_PATH: &str = "/taonet.v1.History/ReadEpochs";

/// The maximum number of epochs in a request or an answer.
pub const MAX_EPOCHS: usize = 1_024;

/// Where a node's history begins and ends.
#[derive(Clone, Copy, PartialEq, prost::Message)]
pub struct Bounds {
    #[prost(uint32, tag = "1")]
    pub branch: u32,
    #[prost(uint64, tag = "2")]
    pub height: u64,
    /// From this height on, the node has all blocks with a transaction or an epoch.
    #[prost(uint64, tag = "3")]
    pub blocks_from: u64,
    /// From this height on, it has the states before and after all epochs.
    #[prost(uint64, tag = "4")]
    pub epochs_from: u64,
    /// Whether it has deleted states between those epochs.
    #[prost(bool, tag = "5")]
    pub is_thinned: bool,
}

impl Bounds {
    /// Whether the node has every block and every state from block 1 on.
    pub fn is_whole(&self) -> bool {
        self.blocks_from <= 1 && self.epochs_from <= 1 && !self.is_thinned
    }
}

#[derive(Clone, Copy, PartialEq, prost::Message)]
pub struct ListEpochsRequest {
    #[prost(uint32, tag = "1")]
    pub netuid: u32,
    /// The block of an epoch.
    #[prost(uint64, tag = "2")]
    pub before: u64,
    #[prost(uint32, tag = "3")]
    pub limit: u32,
}

#[derive(Clone, PartialEq, prost::Message)]
pub struct ListEpochsReply {
    #[prost(uint64, repeated, tag = "1")]
    pub blocks: Vec<u64>,
}

#[derive(Clone, PartialEq, prost::Message)]
pub struct ReadEpochsRequest {
    #[prost(uint32, tag = "1")]
    pub netuid: u32,
    #[prost(uint64, repeated, tag = "2")]
    pub blocks: Vec<u64>,
}

#[derive(Clone, PartialEq, prost::Message)]
pub struct ReadEpochsReply {
    #[prost(message, repeated, tag = "1")]
    pub epochs: Vec<EncodedEpoch>,
}

/// A [`PastEpoch`]. Both fields are empty if the node no longer has the epoch.
#[derive(Clone, PartialEq, prost::Message)]
pub struct EncodedEpoch {
    #[prost(message, optional, tag = "1")]
    pub metagraph: Option<proto::Metagraph>,
    /// In borsh.
    #[prost(bytes = "vec", tag = "2")]
    pub payout: Vec<u8>,
}

/// What an epoch has paid, and the metagraph after its block.
pub struct PastEpoch {
    pub metagraph: proto::Metagraph,
    pub payout: Payout,
}

impl Client {
    #[doc(hidden)]
    pub async fn history_bounds(&self) -> Result<Option<Bounds>, ApiError> {
        if_served(self.unary(BOUNDS_PATH, ()).await)
    }

    /// The blocks of up to `limit` epochs before the one in the block `before`, newest first. Each is found in the
    /// state before the next epoch, so the list is empty if the node lacks the state before `before`.
    #[doc(hidden)]
    pub async fn list_epochs(
        &self,
        netuid: u16,
        before: u64,
        limit: usize,
    ) -> Result<Option<Vec<u64>>, ApiError> {
        let request =
            ListEpochsRequest { netuid: netuid.into(), before, limit: limit.min(MAX_EPOCHS) as u32 };
        let reply: Option<ListEpochsReply> = if_served(self.unary(LIST_EPOCHS_PATH, request).await)?;
        Ok(reply.map(|reply| reply.blocks))
    }

    /// The epochs in the first of `blocks`, which should ascend. The node decides how many it reads. An epoch that it
    /// no longer has is `None`.
    #[doc(hidden)]
    pub async fn read_epochs(
        &self,
        netuid: u16,
        blocks: &[u64],
    ) -> Result<Option<Vec<Option<PastEpoch>>>, ApiError> {
        let blocks = blocks.iter().copied().take(MAX_EPOCHS).collect();
        let request = ReadEpochsRequest { netuid: netuid.into(), blocks };
        let reply: Option<ReadEpochsReply> = if_served(self.unary(READ_EPOCHS_PATH, request).await)?;
        reply.map(|reply| reply.epochs.into_iter().map(decode_epoch).collect()).transpose()
    }
}

fn decode_epoch(epoch: EncodedEpoch) -> Result<Option<PastEpoch>, ApiError> {
    let Some(metagraph) = epoch.metagraph else { return Ok(None) };
    Ok(Some(PastEpoch { metagraph, payout: decoded(&epoch.payout)? }))
}

fn if_served<T>(answer: Result<T, ApiError>) -> Result<Option<T>, ApiError> {
    match answer {
        // A shared network takes every method that it does not know for one of its owner.
        Err(error) if error.is(ErrorName::Unimplemented) || error.is(ErrorName::OwnerOnly) => Ok(None),
        answer => answer.map(Some),
    }
}
