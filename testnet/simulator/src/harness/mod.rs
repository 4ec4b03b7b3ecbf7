//! A harness for fast tests of subnets. A test describes a network once, and can run it in three ways.
//!
//! | runs as | consists of | for |
//! |---|---|---|
//! | [`Sim`] | one chain without consensus, inside the test's process | nearly every test of a subnet |
//! | [`Cluster`] | the replicas of all nodes, over a simulated network in virtual time | faults of nodes and links |
//! | processes | real nodes, by `taonet up --setup` or a scenario | miners and validators in any language |
//!
//! How to use it:
//! 1. Describe a network, step by step with [`Sim::builder`], or as plain data with [`NetworkSpec`], which can be read
//!    from a TOML file. Participants have names, and the keys follow from the names ([`keys`]).
//! 2. Miners and validators work on a built-in task or on your own task. A [`TaskRegistry`] holds the code of a task:
//!    the *judge*, which scores answers for validators, and the *methods*, which compute answers for miners. A policy
//!    such as `late:1` or `two-opt+offline:100..200` changes the behavior of a participant;
//!    [`taonet_subnets::neurons::policy`] lists all policies.
//! 3. Make blocks and look at the result with [`Sim::run_epochs`], [`Sim::metagraph`], [`Sim::explain_epoch`]. Send
//!    calls with [`Sim::submit`], [`Sim::set_param`] and [`Sim::set_network_param`]. Go back with [`Sim::checkpoint`]
//!    and [`Sim::revert`]. A [`Cluster`] offers these queries and calls at each of its nodes, but has no checkpoints.
//! 4. The same description and seed always give the same blocks. A `Cluster` without faults makes the same blocks as a
//!    `Sim`.
//!
//! ```
//! use taonet_simulator::harness::{Sim, SubnetSpec};
//!
//! let mut net = Sim::builder()
//!     .seed(7)
//!     .subnet(SubnetSpec::named("tour").tempo(20))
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

use taonet_subnets::neurons::task::{Miner, Score, SerdeTask, Validator, Verdict};

mod cluster;
pub mod dropped_commits;
pub mod joining;
mod own_consensus;
mod participants;
mod sim;
mod task_limits;
#[cfg(test)]
mod tests;
mod traders;
pub mod unscored;
mod view;

// With these, a test describes its network and runs it through this one module.
pub use crate::{
    HarnessError,
    network_file::{
        self as spec, AccountSpec, MarketSpec, MinerSpec, NetworkSettings, NetworkSpec, Preset, SubnetSpec,
        TradeSpec, ValidatorSpec, keys, sellers,
    },
};
pub(crate) use cluster::or_calm;
pub use cluster::{Cluster, ClusterBuilder, Cut, NodeReport};
pub use ndarray;
pub use participants::RemoteChain;
pub use sim::{Builder, Checkpoint, Sim};
pub use taonet_subnets::neurons::registry::{AnyTask, TaskRegistry};
pub use view::{Done, Metagraph, NeuronView, Pool, View};

/// A task that needs no work, for studies of incentives. A miner answers with a number from 0 to 65,535, and validators
/// use that number as the miner's score.
#[derive(Clone)]
pub struct Quality;

impl SerdeTask for Quality {
    type Challenge = u64;
    type Answer = u16;
    const NAME: &'static str = "quality";
}

impl Validator<Quality> for Quality {
    fn forward(&mut self, seed: u64) -> u64 {
        seed
    }

    fn score(&mut self, _: &u64, answers: &[Option<u16>]) -> Vec<Verdict> {
        let verdict = |answer: &Option<u16>| {
            answer.map_or_else(Verdict::missing, |quality| Verdict::new(Score(quality), "as it says"))
        };
        answers.iter().map(verdict).collect()
    }
}

/// A miner that always answers with the same number.
#[derive(Clone)]
struct ConstantMiner(u16);

impl Miner<Quality> for ConstantMiner {
    fn forward(&mut self, _: &u64) -> u16 {
        self.0
    }
}

/// The task [`Quality`] with three methods: `good`, `fair` and `bad`.
///
/// ```
/// use taonet_simulator::harness::{Sim, SubnetSpec, quality};
///
/// let subnet = SubnetSpec::named("trusting").tempo(10);
/// let net = Sim::builder().subnet(subnet).work(quality()).validator("val", 1_000, "honest").miner("m", "good");
/// assert!(net.build().is_ok());
/// ```
pub fn quality() -> TaskRegistry<Quality> {
    let methods = TaskRegistry::<Quality>::new(Quality).method("good", ConstantMiner(60_000));
    methods.method("fair", ConstantMiner(30_000)).method("bad", ConstantMiner(600))
}
