//! Makes blocks for a caller that waits for something, whatever the validators do meanwhile.
//!
//! No block waits for weights, so a validator may sleep, count blocks, or wait for the rate limit. The blocks come at a
//! pace that real programs can follow (`pace.rs`). Nobody's weights are repeated, so all are the validators' own.

use super::{
    pace::Pace,
    paused::{Paused, Then},
    sales,
    time::TimeControl,
};
use crate::disk::NetworkRecord;
use std::time::Duration;
use taonet_api::{ApiError, proto::Production};
use tokio::time::timeout;

/// How long a call waits for a block that the network makes by itself.
const INTERVAL_WAIT: Duration = Duration::from_secs(1);

/// Makes blocks one at a time. It keeps a [`Pace`], which tracks between blocks which programs are busy.
pub struct Follower(Pace);

impl Default for Follower {
    fn default() -> Follower {
        Follower(Pace::following())
    }
}

impl Follower {
    /// Makes a block, and returns the height. If blocks come by themselves, only waits a moment for the next one.
    pub async fn next_block(&mut self, record: &NetworkRecord) -> Result<u64, ApiError> {
        let control = TimeControl::of(record).await?.on_quorum_side(record).await?;
        let client = control.client();

        if control.production().await? == Production::Interval {
            let height = client.status().await?.height;
            let next = timeout(INTERVAL_WAIT, client.wait_for_height(height.saturating_add(1))).await;
            return next.map_or(Ok(height), |block| Ok(block?.height));
        }

        self.0.wait(client, record).await?;

        let mine = async |paused: &Paused<'_>| {
            sales::before_block(record).await?;
            Ok(paused.mine_step(1).await?.height)
        };
        control.paused(Then::Restore, mine).await
    }
}
