//! Notices when TAO that was minted by hand causes a halving.

use crate::cli::output::amount;
use taonet_api::Client;
use taonet_subnets::{amount::Tao, halving::block_emission};

/// A note if the block emission has changed with the block at `height`. `None` also if the node does not answer.
pub(crate) async fn note(client: &Client, height: u64) -> Option<String> {
    let emission_after = async |height| {
        let issuance = client.at(height).economy().await.ok()?.issuance;
        Some(block_emission(Tao::new(issuance)).units())
    };
    let before = emission_after(height.checked_sub(1)?).await?;
    let after = emission_after(height).await?;

    (before != after).then(|| {
        format!(
            "the total issuance has crossed a halving threshold, so a block now mints {} τ instead of {} τ",
            amount(after),
            amount(before)
        )
    })
}
