//! The view `supply`: when the halvings come, with and without recycling.
//!
//! Between two halvings every block adds the same amount. So a search finds the block in which the chain's emission
//! changes, without making the millions of blocks before it.

use super::inputs::Inputs;
use serde_json::{Value, json};
use taonet_api::ApiError;
use taonet_chain::Timing;
use taonet_explain::whole;
use taonet_subnets::{
    amount::{MAX_SUPPLY, Tao},
    halving::{block_emission, halvings},
};

const YEAR_MS: f64 = 365.25 * 24.0 * 3_600_000.0;

/// The whole TAO that mainnet had issued at block 9,240,382, in autumn 2026.
const PUBLIC_SUPPLY: u64 = 11_597_619;

pub(super) fn answer(inputs: &mut Inputs<'_>) -> Result<Value, ApiError> {
    let recycled = inputs.number("recycled", 25, 0..=90)?;
    let issued = Tao::whole(inputs.number("issued", PUBLIC_SUPPLY, 0..=20_000_000)?);
    let emission = whole(block_emission(Tao::whole(PUBLIC_SUPPLY)).units());

    Ok(json!({
        "cap": whole(MAX_SUPPLY), "without": schedule(issued, 0), "with": schedule(issued, recycled),
        "public": { "issued": PUBLIC_SUPPLY, "emission": emission },
    }))
}

/// The start and each halving after it, if `recycled` percent of each block's TAO are recycled.
fn schedule(mut issued: Tao, recycled: u64) -> Vec<Value> {
    let mut rows = Vec::new();
    let mut block = 0_u64;

    loop {
        let emission = block_emission(issued);
        rows.push(json!({
            "halvings": halvings(issued.units()),
            "block": block,
            "year": (block * Timing::MAINNET.slot_ms) as f64 / YEAR_MS,
            "issued": whole(issued.units()),
            "emission": whole(emission.units()),
        }));
        if emission.is_zero() {
            return rows;
        }

        // Recycled TAO does not count as issued, so it delays the next halving.
        let kept = Tao::new(emission.units() - emission.units() * recycled / 100);
        let after = |blocks: u64| issued.saturating_add(kept.saturating_mul(blocks));

        // A binary search for the fewest blocks after which the emission is another.
        let mut too_few = 0;
        let mut enough = MAX_SUPPLY;
        while too_few + 1 < enough {
            let middle = u64::midpoint(too_few, enough);
            if block_emission(after(middle)) == emission {
                too_few = middle;
            } else {
                enough = middle;
            }
        }

        issued = after(enough);
        block += enough;
    }
}
