//! The time of a block whose gas goes to one of the worst contracts. A unit of cost should take at most a microsecond.

#![allow(clippy::disallowed_types, reason = "a benchmark reads the clock")]

#[path = "../tests/fuzz/wallet.rs"]
mod wallet;

use std::time::Instant;
use taonet_chain::{
    contracts::Message, ethereum::GAS_PER_COST, ledger::params::settings, memory::MemoryChain,
};

fn main() {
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
