//! A subnet: what its validators ask, how its miners answer, and who judges the answers.
//!
//! - [`task`] defines the challenge and the answer. Here: pay an amount of money with as few coins as possible.
//! - [`miner`] has two ways to answer: a fast one and an exact one.
//! - [`validator`] turns answers into scores. The chain turns the validators' weights into payments.
//!
//! All three are yours to replace. `tests/subnet.rs` puts them on a whole chain and looks at who earns
//! what.

pub mod miner;
pub mod task;
pub mod validator;

use taonet_subnets::neurons::registry::TaskRegistry;

/// The judge of this subnet and the methods of its miners.
/// The first method is the default.
pub fn registry() -> TaskRegistry<task::Change> {
    TaskRegistry::new(validator::Cashier)
        .method("thorough", miner::Thorough)
        .method("greedy", miner::Greedy)
}
