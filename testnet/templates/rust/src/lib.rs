//! An example subnet. Validators send challenges, miners answer them, and the validators score the
//! answers.
//!
//! - [`task`] defines the challenge and the answer. In this example, the challenge is to pay an amount
//!   of money with as few coins as possible.
//! - [`miner`] has two ways to answer: a fast one and an exact one.
//! - [`validator`] turns answers into weights. The chain turns the validators' weights into rewards.
//!
//! Replace these three modules with your own code. `tests/subnet.rs` runs them on a simulated chain and
//! checks how much each miner earns.

pub mod miner;
pub mod task;
pub mod validator;

use std::time::Duration;
use taonet_neuron::{Miner, Subnet, Validator};

/// The validator of this subnet and the methods that its miners can use. The first method is the default.
pub fn subnet() -> Subnet {
    Subnet::new("change", Validator::new(validator::validate))
        .miner("thorough", Miner::with_state(miner::start, miner::thorough))
        .miner("greedy", Miner::new(miner::greedy))
        .timeout(Duration::from_secs(2))
}
