//! `eth_feeHistory`: how full recent blocks were, and which priority fees they contained.

use super::{
    arguments::{Block, list, number, require, take},
    blocks::{Chain, quantity},
    logs::MAX_SEARCHED,
};
use crate::{
    endpoints::json_rpc::{Answer, RpcError, note},
    rpc::StoredBlock,
};
use serde_json::{Value, json};

/// The maximum number of blocks in an answer of `eth_feeHistory`. As the execution API allows, the answer starts
/// later if older blocks are not kept, or if reading them is too much work.
const MAX_FEE_HISTORY: u64 = 1_024;
/// The maximum number of percentiles in `eth_feeHistory`.
const MAX_PERCENTILES: usize = 100;

pub(super) fn history(chain: &Chain<'_>, params: &Value) -> Answer {
    let [count, newest, percentiles] = take(params)?;
    let count: u64 = number(count)?;
    if count > MAX_FEE_HISTORY {
        note("eth_feeHistory returned fewer blocks than requested");
    }

    let percentiles = read_percentiles(percentiles)?;
    let genesis = &chain.context.genesis;
    let base_fee = chain.gas_price();

    let newest = match Block::any(newest)? {
        Block::Number(height) if height > chain.head.height => {
            note("eth_feeHistory stopped at the latest block, although a later one was requested");
            Block::Latest
        }
        newest => newest,
    };
    let end = chain.height(newest)?.saturating_add(1);
    let start = end.saturating_sub(count.min(MAX_FEE_HISTORY)).max(genesis.height);

    // Go from the newest block backwards, so that the oldest ones are left out if they are pruned or too much work.
    let mut ratios = Vec::new();
    let mut rewards = Vec::new();
    let mut searched = 0;
    for height in (start..end).rev() {
        // The priority fee and the gas of each transaction. The genesis has none.
        let mut tips = Vec::new();
        if height > genesis.height {
            let stored = match StoredBlock::read(chain.view, height) {
                Ok(stored) if searched <= MAX_SEARCHED => stored,
                Err(error) if ratios.is_empty() => return Err(error.into()),
                _ => break,
            };
            searched +=
                stored.results.search_cost() + borsh::object_length(&stored.committed).unwrap_or(0) / 64;
            for included in chain.included(&stored) {
                tips.push((included.gas_price.saturating_sub(base_fee), included.gas_used));
            }
        }
        tips.sort_unstable();

        let used = tips.iter().map(|(_, gas)| gas).sum::<u64>() as f64;
        ratios.insert(0, used / genesis.limits.block_gas() as f64);

        let at_percentiles = percentiles.iter().map(|percentile| reward(&tips, used * percentile / 100.0));
        rewards.insert(0, Value::from_iter(at_percentiles));
    }

    let mut fields = json!({
        "oldestBlock": quantity(end - ratios.len() as u64),
        "baseFeePerGas": vec![quantity(base_fee); ratios.len() + 1],
        "gasUsedRatio": ratios,
    });

    if !params[2].is_null() {
        fields["reward"] = rewards.into();
    }
    Ok(fields)
}

fn read_percentiles(value: &Value) -> Answer<Vec<f64>> {
    let wrong = || format!("specify at most {MAX_PERCENTILES} percentiles from 0 to 100, in ascending order");
    let read = |item: &Value| {
        item.as_f64()
            .filter(|percentile| (0.0..=100.0).contains(percentile))
            .ok_or_else(|| RpcError::params(wrong()))
    };

    let all = list(value, read)?;
    require(all.len() <= MAX_PERCENTILES && all.is_sorted(), &wrong())?;
    Ok(all)
}

/// The priority fee at which the transactions, cheapest first, have used `gas`. `tips` has their fees and their gas.
fn reward(tips: &[(u128, u64)], gas: f64) -> Value {
    let mut used = 0;
    for (fee, gas_used) in tips {
        used += gas_used;
        if used as f64 >= gas {
            return quantity(*fee);
        }
    }
    quantity(tips.last().map_or(0, |(fee, _)| *fee))
}
