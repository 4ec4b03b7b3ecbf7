//! Runs the same test of a Rust subnet on a simulated chain and on real nodes.
//!
//! The neurons run on threads of the test, with the same code, messages and limits as in the subnet's program.
//! Blocks come only when the test asks for them, and each waits until the neurons have finished their work.
//!
//! ```
//! use taonet_neuron::{Miner, Request, Result, Round, Subnet, Validator, Weights};
//! use taonet_testkit::{Backend, Sim, SubnetSpec, Testnet};
//!
//! async fn validate(round: Round, _: &mut ()) -> Result<Option<Weights>> {
//!     let answers = round.ask_all(|_| 81).await;
//!     Ok(Some(answers.into_iter().map(|(miner, root)| (miner.hotkey, f64::from(root == Ok(9)))).collect()))
//! }
//!
//! let subnet = Subnet::new("roots", Validator::new(validate))
//!     .miner("exact", Miner::new(async |request: Request<u64>| Ok(request.question.isqrt())))
//!     .miner("text", Miner::new(async |_: Request<u64>| Ok("nine")));
//! let network = Sim::builder()
//!     .subnet(SubnetSpec::named("roots").tempo(10))
//!     .validator("judge", 1_000, "honest")
//!     .miner("ann", "exact");
//!
//! let mut net = Testnet::start(Backend::Sim, subnet, network)?;
//! net.add_miner("ben", "text")?;
//! net.run_epochs(2)?;
//! assert_eq!(net.metagraph()?["ann"].incentive, 1.0, "{}", net.explain_epoch()?);
//! assert!(net.log("judge")?.contains("invalid answer"));
//!
//! net.replace_miner("ann", "cleo", "exact")?;
//! net.view().check_invariants()?;
//! # Ok::<(), taonet_testkit::HarnessError>(())
//! ```

mod backend;
mod block_on;
mod description;
mod log;
mod network_file;
mod neuron;
mod nodes;
mod round_check;
mod runtime;
mod sim;
mod testnet;

pub use backend::Backend;
pub use block_on::block_on;
pub use testnet::Testnet;

// With these, a test needs no other crate than this one and `taonet-neuron`.
pub use taonet_chain::{self as chain, Call};
pub use taonet_simulator::harness::{self, Builder, HarnessError, Sim, SubnetSpec};
pub use taonet_subnets::amount::{Alpha, Tao};

/// Runs the examples in this tutorial as doc tests.
#[cfg(doctest)]
mod book {
    #[doc = include_str!("../../../docs/book/tutorial-test-your-subnet.md")]
    struct TestYourSubnet;
}
