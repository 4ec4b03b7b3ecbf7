//! Measures the time per unit of cost for every call, in a worst-case state in memory.

// The crate must not use a clock, but its benchmark needs one.
#![allow(clippy::disallowed_types)]

#[path = "../tests/costs/world.rs"]
mod world;

use std::{
    hint::black_box,
    time::{Duration, Instant},
};
use taonet_chain::calls::count_entries;
use world::{NOW, block, crowded, execute, prepared, rows};

/// For how long each call is repeated.
const TIMEOUT: Duration = Duration::from_millis(100);

fn main() {
    let state = crowded();
    println!("{:>10} {:>8} {:>12}  call", "µs", "cost", "µs per unit");
    for row in rows() {
        let before = prepared(&state, &row);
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
