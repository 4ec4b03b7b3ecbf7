//! The view `dtao`: trades in the pool of one of three subnets, and the emission that follows from their prices.
//!
//! A new chain executes a purchase, a sale and one block step. Before the step, the moving price is set to where
//! it would arrive after months at the new price.
//!
//! `playground.rs` calls `answer` for `GET /api/dtao`. Each `inputs.number(name, default, range)` reads a value from
//! the URL, and also gives the page the limits of that slider. `testnet/page/playground/views.js` reads the answer by
//! its keys. `whole` converts base units to TAO or alpha.

use super::inputs::Inputs;
use serde::Serialize;
use serde_json::{Value, json};
use taonet_api::ApiError;
use taonet_chain::{
    BlockContext, Call, DevOptions, Event, Genesis, dispatch,
    genesis::{GenesisRootStake, GenesisStake, GenesisSubnet},
    ledger::{epochs, subnets},
    memory::MemoryChain,
    state::Overlay,
    step::{StepEvent, step_observed},
};
use taonet_explain::whole;
use taonet_subnets::{
    amount::{Alpha, Tao},
    fixed::{I96F32, U64F64},
    pool::{Averaging, DEFAULT_BUY_LIMIT, DEFAULT_SELL_LIMIT, Pool, Pricing, moving_price},
};

/// The subnet in whose pool the trades happen.
const TRADED: u16 = 1;
/// The largest purchase, in whole TAO.
const MAX_BUY: u64 = 10_000;
/// The largest sale, in whole alpha. The trader starts with this stake on each subnet.
const MAX_SELL: u64 = 30_000;
/// The points of the pool's curve on each side of the start.
const POINTS: u64 = 40;

/// What a block step gives a subnet. `tao_in` and `alpha_in` are added to the pool. `spent` is the TAO with which the
/// chain buys alpha, and `bought` the alpha that it gets. `alpha_out` is the alpha for the subnet's participants.
#[derive(Default, Serialize)]
struct Emitted {
    moving_price: f64,
    emission: f64,
    tao_in: f64,
    alpha_in: f64,
    spent: f64,
    bought: f64,
    alpha_out: f64,
}

/// The pool's curve, and the result of the trades and the block step.
pub(super) fn answer(inputs: &mut Inputs<'_>) -> Result<Value, ApiError> {
    let buy = Tao::whole(inputs.number("buy", 2_000, 0..=MAX_BUY)?);
    let sell = Alpha::whole(inputs.number("sell", 0, 0..=MAX_SELL)?);
    let genesis = genesis(inputs)?;

    let mut answer = run(&genesis, buy, sell)?;
    answer["curve"] = curve(Pool::new(genesis.subnets[0].tao, genesis.subnets[0].alpha)).into();
    Ok(answer)
}

/// A development network whose sudo account is the only staker.
fn genesis(inputs: &mut Inputs<'_>) -> Result<Genesis, ApiError> {
    let mut genesis = Genesis::dev(DevOptions::default());
    let usual = genesis.subnets.remove(0);
    let hotkey = usual.neurons[0].hotkey;
    let coldkey = genesis.sudo;

    // The three subnets have the same TAO in their pools, so the amount of alpha sets each price.
    let tao = Tao::whole(inputs.number("pool", 10_000, 2_000..=50_000)?);
    for (netuid, (name, price)) in (TRADED..).zip([("a", 0.4), ("b", 0.3), ("c", 0.2)]) {
        let price = inputs.price(name, price, 0.05..=1.0)?;
        genesis.subnets.push(GenesisSubnet {
            netuid,
            name: name.to_owned(),
            tao,
            alpha: Alpha::new((tao.units() as f64 / price).round() as u64),
            stakes: vec![GenesisStake { hotkey, coldkey, alpha: Alpha::whole(MAX_SELL) }],
            ..usual.clone()
        });
    }

    let tao = Tao::whole(inputs.number("root", 2_000_000, 0..=8_000_000)?);
    genesis.root.stakes =
        if tao.is_zero() { Vec::new() } else { vec![GenesisRootStake { hotkey, coldkey, tao }] };
    Ok(genesis)
}

/// Executes the purchase, the sale and one block step on a new chain.
fn run(genesis: &Genesis, buy: Tao, sell: Alpha) -> Result<Value, ApiError> {
    let chain = MemoryChain::new(genesis).map_err(ApiError::invalid_genesis)?;
    let mut state = Overlay::new(&chain.state);
    let block =
        BlockContext { number: 1, author: Some(genesis.authorities[0].account), parent_hash: chain.head.id };

    let GenesisStake { hotkey, coldkey, .. } = genesis.subnets[0].stakes[0];
    let pool = |state: &Overlay<'_>| subnets::state_of(state, TRADED).unwrap_or_default().pool;
    let start = point(pool(&state));

    // Executes a trade, and compares what it gave with what the price before it would have given.
    let mut trade = |paid: f64, call: Call| -> Result<Option<Value>, ApiError> {
        if paid == 0.0 {
            return Ok(None);
        }

        let price = decimal(pool(&state).price());
        let events = dispatch(&mut state, &block, &coldkey, &call)?;
        let amounts = events.iter().find_map(|event| match event {
            Event::StakeAdded { alpha_out, .. } => Some((whole(alpha_out.units()), paid / price)),
            Event::StakeRemoved { tao_out, .. } => Some((whole(tao_out.units()), paid * price)),
            _ => None,
        });
        let Some((got, at_old_price)) = amounts else { return Ok(None) };

        let slippage = 1.0 - got / at_old_price;
        let pool = point(pool(&state));
        Ok(Some(json!({
            "paid": paid, "got": got, "at_old_price": at_old_price, "slippage": slippage, "pool": pool,
        })))
    };
    let buy = trade(whole(buy.units()), Call::AddStake { hotkey, netuid: TRADED, amount: buy })?;
    let sell = trade(whole(sell.units()), Call::RemoveStake { hotkey, netuid: TRADED, amount: sell })?;

    // Emission follows the moving average of the price, so let that average jump to the new price.
    let at_once = Averaging { alpha: I96F32::ONE, halving_blocks: 0 };
    let price = moving_price(I96F32::ZERO, pool(&state).price(), at_once, block.number, None).to_bits();
    dispatch(&mut state, &block, &genesis.sudo, &Call::DevSetMovingPrice { netuid: TRADED, price })?;

    let mut events: Vec<StepEvent> = Vec::new();
    step_observed(&mut state, &block, &epochs::run, &mut events);

    let subnets = Vec::from_iter(genesis.subnets.iter().map(|subnet| emitted(subnet.netuid, &events)));
    Ok(json!({ "start": start, "buy": buy, "sell": sell, "subnets": subnets }))
}

/// Collects what the events of a block step say about one subnet.
fn emitted(subnet: u16, events: &[StepEvent]) -> Emitted {
    let mut emitted = Emitted::default();
    for event in events {
        match event {
            StepEvent::Offered { netuid, candidate, input, terms } if *netuid == subnet => {
                emitted.moving_price = decimal(candidate.moving_price.convert());
                emitted.emission = whole(input.emission.to_u64());
                emitted.alpha_out = whole(terms.alpha_out.to_u64());
            }
            StepEvent::Placed { netuid, tao_in, alpha_in, spent, bought, .. } if *netuid == subnet => {
                emitted.tao_in = whole(tao_in.units());
                emitted.alpha_in = whole(alpha_in.units());
                emitted.spent = whole(spent.units());
                emitted.bought = whole(bought.units());
            }
            _ => (),
        }
    }
    emitted
}

/// Where trades without a fee can take the pool, from the largest purchase to the largest sale.
fn curve(start: Pool) -> Vec<Value> {
    let bought = (1..=POINTS).rev().filter_map(|step| {
        let mut pool = start;
        pool.buy(Tao::whole(MAX_BUY * step / POINTS), DEFAULT_BUY_LIMIT, Pricing::new(0)).ok()?;
        Some(pool)
    });
    let sold = (1..=POINTS).filter_map(|step| {
        let mut pool = start;
        pool.sell(Alpha::whole(MAX_SELL * step / POINTS), DEFAULT_SELL_LIMIT, Pricing::new(0)).ok()?;
        Some(pool)
    });

    bought.chain([start]).chain(sold).map(point).collect()
}

fn point(pool: Pool) -> Value {
    json!({ "tao": whole(pool.tao.units()), "alpha": whole(pool.alpha.units()), "price": decimal(pool.price()) })
}

fn decimal(value: U64F64) -> f64 {
    value.to_bits() as f64 / U64F64::ONE.to_bits() as f64
}
