//! Tests of subnets in milliseconds: one description of a network, and several ways to run it.
//!
//! | runs as | consists of | for |
//! |---|---|---|
//! | [`Sim`] | one chain in the process of the test, which makes the blocks | nearly every test of a subnet |
//! | [`Cluster`] | the replicas of all nodes, over a simulated network in virtual time | faults of nodes and links |
//! | processes | real nodes, by `taonet up --setup` or a scenario | miners and validators in any language |
//!
//! How to use it:
//! 1. Describe a network, step by step with [`Sim::builder`], or as plain data with [`Setup`], which can be read and
//!    written as TOML. Participants have names, and the keys follow from the names ([`keys`]).
//! 2. Miners and validators work on a built-in task or on a task of yours: a [`TaskRegistry`] has its judge and its
//!    methods. A policy such as `late:1` or `two-opt+offline:100..200` changes the behavior of a participant;
//!    [`taonet_subnets::neurons::policy`] lists all policies.
//! 3. Make blocks and look at the result: [`Sim::run_epochs`], [`Sim::metagraph`], [`Sim::explain_epoch`]. Act with
//!    [`Sim::submit`], [`Sim::set_param`] and [`Sim::set_network_param`]. Go back with [`Sim::checkpoint`] and
//!    [`Sim::revert`]. A [`Cluster`] has the same queries and calls, for each node; it has no checkpoints.
//! 4. The same description and the same seed give the same blocks on `Sim` and, without faults, on `Cluster`.
//!
//! ```
//! use taonet_simulator::harness::{Sim, SubnetSetup};
//!
//! let mut net = Sim::builder()
//!     .seed(7)
//!     .subnet(SubnetSetup::named("tour").tempo(20))
//!     .validator("val-a", 6_000, "honest")
//!     .validator("val-b", 4_000, "honest")
//!     .miner("good", "or-opt")
//!     .miner("lazy", "sweep")
//!     .build()?;
//!
//! let start = net.checkpoint("start");
//! net.run_epochs(2)?;
//! let neurons = net.metagraph("tour")?;
//! assert!(neurons["good"].incentive > 10.0 * neurons["lazy"].incentive, "{neurons}");
//! net.check_invariants()?;
//!
//! net.revert(&start)?;
//! assert_eq!(net.height(), 0);
//! # Ok::<(), taonet_simulator::harness::HarnessError>(())
//! ```

mod builder;
mod cluster;
mod error;
mod genesis;
mod history;
pub mod keys;
mod participants;
pub mod setup;
mod sim;
mod tasks;
#[cfg(test)]
mod tests;
mod view;

pub use builder::{Builder, ClusterBuilder};
pub use cluster::{Cluster, Cut, NodeReport};
pub use error::HarnessError;
pub use history::Done;
pub use participants::RemoteChain;
pub(crate) use setup::as_text;
pub use setup::{AccountSetup, MinerSetup, Preset, Setup, SubnetSetup, TradeSetup, ValidatorSetup};
pub use sim::{Checkpoint, Sim};
pub use taonet_subnets::neurons::registry::{AnyTask, TaskRegistry};
pub use tasks::{Quality, quality};
pub use view::{Metagraph, NeuronView, Pool, View};
