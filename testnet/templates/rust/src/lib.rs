//! An example subnet. Validators send challenges, miners answer them, and the validators score the
//! answers.
//!
//! - [`task`] defines the challenge and the answer. In this example, the challenge is to pay an amount
//!   of money with as few coins as possible.
//! - [`miner`] has two ways to answer: a fast one and an exact one.
//! - [`validator`] turns answers into scores. The chain turns the validators' weights into rewards.
//!
//! Replace these three modules with your own code. `tests/subnet.rs` runs them on a simulated chain and
//! checks how much each miner earns.

pub mod miner;
pub mod task;
pub mod validator;

use taonet_subnets::neurons::registry::TaskRegistry;

/// Registers the validator of this subnet and the methods that its miners can use. The first method is
/// the default.
pub fn registry() -> TaskRegistry<task::Change> {
    TaskRegistry::new(validator::Cashier)
        .method("thorough", miner::Thorough)
        .method("greedy", miner::Greedy)
}
