//! Measures how long it takes to build a block, including its state root, on a very large network. The network has
//! 1,028 subnets with 256 neurons each, and its state is in memory. To change the number of subnets, pass a number on
//! the command line.

#![allow(clippy::disallowed_methods, reason = "this bench reads its arguments")]

/// Measures run times and counts CPU instructions.
#[path = "../../subnets/benches/measure/mod.rs"]
pub mod measure;
/// A network as large as the limits allow.
pub mod world;

use std::hint::black_box;
use taonet_chain::{BlockContext, Call, dispatch, memory::MemoryChain, state::Overlay, step};
use taonet_subnets::amount::Tao;
use world::World;

/// With a tempo of 360, each of the 1,028 subnets needs one epoch every 360 blocks. That requires 3 epochs per block.
const EPOCHS_PER_BLOCK: u8 = 3;

fn block(chain: &MemoryChain) {
    black_box(chain.build(chain.draft(Vec::new())));
}

/// Runs a block in which an account adds root stake. That account has root dividends on all subnets.
fn root_stake_change(chain: &MemoryChain) {
    let block = BlockContext { number: chain.head.height + 1, author: None, parent_hash: chain.head.id };
    let mut state = Overlay::new(&chain.state);
    step::step(&mut state, &block);
    let call = Call::AddStake { hotkey: world::validator(0), netuid: 0, amount: Tao::whole(1) };
    dispatch(&mut state, &block, &world::root_staker(0), &call).expect("enough balance");
    black_box(chain.tree.root_with(&chain.tree.preview(&state.into_changes())));
}

fn grow(chain: &mut MemoryChain, height: u64) {
    while chain.head.height < height {
        chain.produce(Vec::new());
    }
}

fn main() {
    let subnets = std::env::args().find_map(|argument| argument.parse().ok()).unwrap_or(1_028);
    eprintln!("building {subnets} subnets and 709 blocks");
    let row = |name: &str, chain: &MemoryChain, work: fn(&MemoryChain)| {
        measure::time(&format!("block of {subnets} subnets, {name}"), || work(chain));
    };
    let mut chain = World { subnets, epochs_per_block: EPOCHS_PER_BLOCK }.build();
    grow(&mut chain, 10);
    row("quiet", &chain, block);
    // All subnets were created at genesis, so their first epochs are all due in block 360. From then on, every block
    // runs the maximum number of epochs.
    grow(&mut chain, 359);
    row("three epochs", &chain, block);
    grow(&mut chain, 709);
    // Each block picks five coldkeys at random, and claims their root dividends on all subnets.
    row("root claims", &chain, block);
    row("root claims and a new root stake", &chain, root_stake_change);
}
