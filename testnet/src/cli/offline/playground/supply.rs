//! The view `supply`: when the halvings come, and how much of the issued TAO is burned by then.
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

/// The whole TAO that mainnet had issued at block 9,855,423, in January 2027.
const PUBLIC_SUPPLY: u64 = 11_896_641;

/// The percentage of its new TAO that mainnet's pool tax burned in that block.
const PUBLIC_BURN: u64 = 27;

pub(super) fn answer(inputs: &mut Inputs<'_>) -> Result<Value, ApiError> {
    let burned = inputs.number("burned", PUBLIC_BURN, 0..=100)?;
    let issued = Tao::whole(inputs.number("issued", PUBLIC_SUPPLY, 0..=20_000_000)?);
    let emission = whole(block_emission(Tao::whole(PUBLIC_SUPPLY)).units());

    Ok(json!({
        "cap": whole(MAX_SUPPLY), "schedule": schedule(issued, burned),
        "public": { "issued": PUBLIC_SUPPLY, "emission": emission, "burned": PUBLIC_BURN },
    }))
}

/// The start and each halving after it, if each block burns `percent` of the TAO that it creates.
fn schedule(start: Tao, percent: u64) -> Vec<Value> {
    let mut rows = Vec::new();
    let mut issued = start;
    let mut block = 0_u64;

    loop {
        let emission = block_emission(issued);
        let burned = issued.saturating_sub(start).units() * percent / 100;
        rows.push(json!({
            "halvings": halvings(issued.units()),
            "block": block,
            "year": (block * Timing::MAINNET.slot_ms) as f64 / YEAR_MS,
            "issued": whole(issued.units()),
            "burned": whole(burned),
            "emission": whole(emission.units()),
        }));
        if emission.is_zero() {
            return rows;
        }

        // Burned TAO still counts as issued, so it does not delay the next halving.
        let after = |blocks: u64| issued.saturating_add(emission.saturating_mul(blocks));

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
