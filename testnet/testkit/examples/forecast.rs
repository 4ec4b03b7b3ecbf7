//! A subnet with delayed scores. Miners forecast a price, and the validator scores each forecast when its block has
//! come. Both read the prices from a file, which has one line for each block.

use serde::{Deserialize, Serialize};
use std::{
    env,
    path::{Path, PathBuf},
    process::ExitCode,
};
use taonet_neuron::{Hotkey, Miner, Request, Result, Round, Subnet, Validator, Weights};

/// How many blocks ahead miners must look.
const HORIZON: u64 = 20;

#[derive(Serialize, Deserialize)]
struct Forecast {
    miner: Hotkey,
    block: u64,
    price: f64,
}

async fn price_at(feed: &Path, block: u64) -> Result<f64> {
    let prices = tokio::fs::read_to_string(feed).await?;
    Ok(prices.lines().nth(block.try_into()?).ok_or("the feed has no price for this block")?.parse()?)
}

/// Assumes that the price goes on as it has since block 0.
async fn trend(feed: PathBuf, request: Request<u64>) -> Result<f64> {
    let (first, now) = tokio::try_join!(price_at(&feed, 0), price_at(&feed, request.block))?;
    Ok(first + (now - first) / request.block.max(1) as f64 * request.question as f64)
}

async fn validate(feed: &Path, round: Round, open: &mut Vec<Forecast>) -> Result<Option<Weights>> {
    let block = round.block() + HORIZON;
    for (miner, answer) in round.ask_all(|_| block).await {
        open.extend(answer.map(|price| Forecast { miner: miner.hotkey, block, price }));
    }

    // If the feed fails, the forecasts stay open for the next round.
    let mut weights = Weights::new();
    for forecast in open.iter().filter(|forecast| forecast.block <= round.block()) {
        let error = forecast.price - price_at(feed, forecast.block).await?;
        weights.insert(forecast.miner, 1.0 / (1.0 + error.abs()));
    }
    open.retain(|forecast| forecast.block > round.block());

    Ok((!weights.is_empty()).then_some(weights))
}

pub(crate) fn subnet(feed: PathBuf) -> Subnet {
    let truth = feed.clone();
    let validator = Validator::new(async move |round, open: &mut _| validate(&truth, round, open).await);

    Subnet::new("forecast", validator)
        .miner("trend", Miner::new(move |request| trend(feed.clone(), request)))
        .miner("junk", Miner::new(async |_: Request<u64>| Ok(0.0)))
}

fn main() -> ExitCode {
    subnet("prices.txt".into()).run(env::args())
}
