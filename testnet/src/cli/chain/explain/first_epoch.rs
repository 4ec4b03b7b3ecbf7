//! Lets an explanation of rewards wait for the subnet's first epoch, if blocks are made automatically and that epoch is
//! near.

use super::Node;
use crate::cli::{networks::stall_reports, output::CliError};
use std::time::Duration;
use taonet_api::{ApiError, Client, proto::Production};
use tokio::time::sleep;

/// The first epoch is near if the blocks until then are due within this time.
const NEAR_MS: u64 = 30_000;

/// How often the subnet is read. The wait must also end if blocks stop coming by themselves.
const POLL_INTERVAL: Duration = Duration::from_millis(250);

impl Node {
    /// Waits for the subnet's first epoch if it is near, and then moves `self` to the last block. `netuid` and `neuron`
    /// choose the subnet.
    pub(super) fn after_first_epoch(
        mut self,
        netuid: Option<u16>,
        neuron: Option<&str>,
    ) -> Result<Node, CliError> {
        if self.is_past {
            return Ok(self);
        }

        let netuid = self.names.netuid(self.find(netuid, neuron)?.0);
        let mut screen = self.output.screen();
        let mut wait = async |client: &Client| {
            while let Some((height, block)) = near_first_epoch(client, netuid).await? {
                screen.long_progress(&format!(" waiting for the first epoch · block {height} of {block}"));
                sleep(POLL_INTERVAL).await;
            }
            Ok(client.status().await?.height)
        };

        let height = self
            .client
            .ask(|client| stall_reports::needing_blocks(self.names.global(), client, wait(client)));
        screen.end_status();

        self.height = height?;
        Ok(self)
    }
}

/// The last block and the block of the first epoch, if that epoch is worth waiting for.
async fn near_first_epoch(client: &Client, netuid: u16) -> Result<Option<(u64, u64)>, ApiError> {
    let subnet = client.subnet(netuid).await?;
    let awaits_first_epoch = subnet.last_epoch_block <= subnet.registered_at && subnet.emits;
    if !awaits_first_epoch {
        return Ok(None);
    }
    let Some(block) = subnet.next_epoch_block else { return Ok(None) };

    let status = client.status().await?;
    let is_near = block.saturating_sub(subnet.height).saturating_mul(status.slot_ms) <= NEAR_MS;

    // Only a development network can stop making blocks, and it reports its mode only to clients on its own computer.
    let has_blocks =
        !status.dev || client.control().await.is_ok_and(|now| now.production() == Production::Interval);
    Ok((is_near && has_blocks).then_some((subnet.height, block)))
}
