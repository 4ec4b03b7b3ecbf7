//! Measures how long every call takes per unit of its declared cost. Also measures the contracts that are slowest
//! relative to the gas that they use. Each call runs on a worst-case state in memory. A unit of cost should take at
//! most a microsecond.

// Clippy forbids clocks in this crate, but a benchmark needs a clock.
#![allow(clippy::disallowed_types)]

#[path = "../tests/fuzz/wallet.rs"]
mod wallet;
#[path = "../tests/costs/world.rs"]
mod world;

use std::{
    hint::black_box,
    time::{Duration, Instant},
};
use taonet_chain::{
    calls::count_entries, contracts::Message, ethereum::GAS_PER_COST, ledger::params::settings,
    memory::MemoryChain,
};
use world::{NOW, block, execute, prepared, worlds};

/// Each call is repeated until this much time has passed.
const TIMEOUT: Duration = Duration::from_millis(100);

fn main() {
    measure_calls();
    measure_contracts();
}

fn measure_calls() {
    let worlds = worlds();
    println!("{:>10} {:>8} {:>12}  call", "µs", "cost", "µs per unit");
    for (state, row) in worlds.iter().flat_map(|(state, rows)| rows.iter().map(move |row| (state, row))) {
        let before = prepared(state, row);
        let (start, mut times) = (Instant::now(), 0u32);
        while times == 0 || start.elapsed() < TIMEOUT {
            drop(black_box(execute(&before, &row.signer, &row.call)));
            times += 1;
        }
        let micros = start.elapsed().as_secs_f64() * 1e6 / f64::from(times);
        let entries =
            count_entries(&before, &block(NOW), &row.signer, &row.call, 250_000).expect("a block has room");
        let cost = row.call.cost() + entries;
        println!("{micros:>10.1} {cost:>8} {:>12.2}  {}", micros / cost as f64, row.call.name());
    }
}

/// Builds one block for each of the slowest contracts. The contract gets all the gas of its block.
fn measure_contracts() {
    let genesis = wallet::genesis();
    let mut chain = MemoryChain::new(&genesis).expect("the preset builds");
    let units = settings(&chain.state).execution_gas() / GAS_PER_COST;
    for (name, code, input) in wallet::worst_contracts() {
        let to = Some(wallet::deploy(&mut chain, &code));
        let message =
            Message { gas_limit: genesis.limits.block_gas(), value: 1, ..wallet::message(to, input) };
        let draft = chain.draft(vec![wallet::signed(&chain, 0, message)]);
        let start = Instant::now();
        let (block, _) = chain.build(draft);
        let micros = start.elapsed().as_micros() as f64;
        assert_eq!(block.transactions.len(), 1);
        println!("{:6.1} ms {:5.2} µs a unit  {name}", micros / 1e3, micros / units as f64);
    }
}
