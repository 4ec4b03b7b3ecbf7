//! A harness for fast tests of subnets. A test describes a network once, and can run it in three ways.
//!
//! | runs as | consists of | for |
//! |---|---|---|
//! | [`Sim`] | one chain without consensus, inside the test's process | nearly every test of a subnet |
//! | [`Cluster`] | the replicas of all nodes, over a simulated network in virtual time | faults of nodes and links |
//! | processes | real nodes, by `taonet up --setup` or a scenario | miners and validators in any language |
//!
//! How to use it:
//! 1. Describe a network, step by step with [`Sim::builder`], or as plain data with [`Setup`], which can be read from a
//!    TOML file. Participants have names, and their keys are derived from the names ([`keys`]).
//! 2. Miners and validators work on a built-in task or on your own task. A [`TaskRegistry`] holds the code of a task: a
//!    *judge*, which validators use to score answers, and *methods*, which miners use to answer. A policy such as
//!    `late:1` or `two-opt+offline:100..200` changes the behavior of a participant; [`taonet_subnets::neurons::policy`]
//!    lists all policies.
//! 3. Make blocks and look at the result with [`Sim::run_epochs`], [`Sim::metagraph`], [`Sim::explain_epoch`]. Act with
//!    [`Sim::submit`], [`Sim::set_param`] and [`Sim::set_network_param`]. Go back with [`Sim::checkpoint`] and
//!    [`Sim::revert`]. A [`Cluster`] offers these queries and calls at each of its nodes, but has no checkpoints.
//! 4. The same description and seed always give the same blocks. A `Cluster` without faults makes the same blocks as a
//!    `Sim`.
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

use crate::{explain::ExplainError, sim::Violation as ClusterViolation};
use taonet_chain::{CallError, GenesisError, Receipt, Violation};
use taonet_consensus::MempoolError;
use taonet_subnets::{
    ParseError,
    neurons::task::{Miner, Score, SerdeTask, Validator, Verdict},
};

mod cluster;
pub mod keys;
mod participants;
pub mod setup;
mod sim;
#[cfg(test)]
mod tests;
mod view;

pub use cluster::{Cluster, ClusterBuilder, Cut, NodeReport};
pub use participants::RemoteChain;
pub(crate) use setup::as_text;
pub use setup::{AccountSetup, MinerSetup, Preset, Setup, SubnetSetup, TradeSetup, ValidatorSetup};
pub use sim::{Builder, Checkpoint, Sim};
pub use taonet_subnets::neurons::registry::{AnyTask, TaskRegistry};
pub use view::{Done, Metagraph, NeuronView, Pool, View};

/// Why a network cannot be built, or a step of a test failed.
#[allow(missing_docs)]
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum HarnessError {
    /// A name is empty, is too long, or contains a character that is not allowed.
    #[error("invalid name `{0}`: use 1 to 64 letters, digits, dashes and underscores")]
    Name(String),
    /// Two subnets, two accounts, or two neurons of a subnet have the same name.
    #[error("the name `{0}` is used twice; subnets, accounts and a subnet's neurons need unique names")]
    Twice(String),
    /// Nothing has this name.
    #[error("unknown name `{name}`; there are {known}")]
    Unknown { name: String, known: String },
    /// A policy cannot be parsed.
    #[error(transparent)]
    Policy(#[from] ParseError),
    /// The questions of a subnet cannot be read.
    #[error("invalid questions: {0}")]
    Questions(#[source] ParseError),
    /// A neuron has a shell command, which a simulated network cannot run.
    #[error("{0} runs a command, which needs a network of processes; give it a policy instead")]
    Program(String),
    /// A neuron, an owner or a task was added to the builder before any subnet.
    #[error("{0} belongs to a subnet; add a subnet first")]
    NoSubnet(&'static str),
    /// The number of authorities is not allowed.
    #[error("{0} authorities cannot make blocks; use 1 to 128")]
    Authorities(u16),
    /// The genesis derived from the description is invalid.
    #[error(transparent)]
    Genesis(#[from] GenesisError),
    /// The mempool refused a transaction.
    #[error("the transaction of {who} was refused: {reason}. {}", reason.remedy())]
    Refused { who: String, reason: MempoolError },
    /// A call was executed and failed. The sender still pays the fee.
    #[error("the call of {who} failed in block {height}: {}: {} {}", error.name(), error.sentence(), error.remedy())]
    Failed { who: String, height: u64, error: CallError, receipt: Receipt },
    /// A transaction was not executed in time.
    #[error(
        "the transaction of {who} was not executed by block {height}; was its nonce or its balance already spent?"
    )]
    NotExecuted { who: String, height: u64 },
    /// A parameter does not exist, or does not allow a value.
    #[error("invalid value {0} for the parameter {1}; `taonet hparams list` shows names and ranges")]
    Param(String, String),
    /// A condition did not become true in time.
    #[error(
        "the condition did not become true within {0}; wait longer, or look at what the network did instead"
    )]
    Timeout(String),
    /// No subnet has epochs to wait for.
    #[error("no subnet runs epochs; add one that is started and has a tempo above 0")]
    NoEpochs,
    /// A block is no longer kept.
    #[error("block {0} is no longer kept; ask about one of the last {1}")]
    Forgotten(u64, usize),
    /// A checkpoint belongs to another network.
    #[error("the checkpoint `{0}` belongs to another network; use one of this network")]
    ForeignCheckpoint(String),
    /// An invariant of the ledger does not hold. This is a bug of the chain.
    #[error("after block {0} {1}")]
    Broken(u64, Violation),
    /// A subnet no longer exists.
    #[error("the subnet {0} is dissolved; look at it in an earlier block")]
    Dissolved(String),
    /// A subnet has not run an epoch yet.
    #[error("no epoch of {0} has run yet; make blocks until one has")]
    NoEpochYet(String),
    /// An epoch cannot be explained.
    #[error(transparent)]
    Explain(#[from] ExplainError),
    /// A node does not exist, or is in the wrong state (up or down) for the operation.
    #[error("node `{0}` is not {1}; nodes are called n0, n1 and so on, authorities first")]
    Node(String, &'static str),
    /// The nodes of a cluster violated a rule of the protocol.
    #[error("{0}")]
    Cluster(#[from] ClusterViolation),
    /// The backend of a scenario cannot continue.
    #[error("{0}")]
    Backend(String),
}

impl HarnessError {
    /// Wraps the message of any error as [`HarnessError::Backend`].
    pub fn backend(error: impl std::fmt::Display) -> HarnessError {
        HarnessError::Backend(error.to_string())
    }

    /// The error for an unknown name. The message lists the known names.
    fn unknown<'n>(name: &str, kind: &str, known: impl IntoIterator<Item = &'n str>) -> HarnessError {
        let known = known.into_iter().collect::<Vec<_>>().join(", ");
        HarnessError::Unknown { name: name.to_owned(), known: format!("{kind} {known}") }
    }
}

/// A task that needs no work, for studies of incentives. A miner answers with a number from 0 to 65,535, and validators
/// use that number as its score.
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

/// A miner that always answers this quality.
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
/// use taonet_simulator::harness::{Sim, SubnetSetup, quality};
///
/// let subnet = SubnetSetup::named("trusting").tempo(10);
/// let net = Sim::builder().subnet(subnet).work(quality()).validator("val", 1_000, "honest").miner("m", "good");
/// assert!(net.build().is_ok());
/// ```
pub fn quality() -> TaskRegistry<Quality> {
    let methods = TaskRegistry::<Quality>::new(Quality).method("good", ConstantMiner(60_000));
    methods.method("fair", ConstantMiner(30_000)).method("bad", ConstantMiner(600))
}
