//! Networks that are simulated in one process. Subnet authors use this crate to test their subnets.
//!
//! - [`network_file`] describes a network: its subnets, neurons and accounts, and the genesis that follows from them.
//! - [`harness`] tests subnet logic: the same network description runs as a single chain, a simulated cluster, or real
//!   nodes.
//! - [`scenario`] runs scenarios from files: each file describes a network, events, and expected results.
//! - [`compare`] runs a scenario or a fork under two runtimes or with other parameters, and finds who gains.
//! - [`sim`] simulates a network of many replicas in memory. Time is virtual, and a seed determines the faults.
//! - [`lab`] runs experiments with Yuma consensus.
//!
//! This crate uses only the crates without I/O (`subnets`, `chain` and `consensus`), so a subnet's tests compile
//! neither RocksDB nor libp2p. It is a separate crate instead of a feature of `testnet`, so that this boundary shows in
//! the folders and every build checks it. The same goes for `testkit` and `conformance`. To run scenarios on real
//! processes, `testnet` implements this crate's `Backend` trait.

pub mod compare;
pub mod harness;
pub mod lab;
pub mod network_file;
mod old_files;
pub mod scenario;

/// A network of many replicas in one process. Time is virtual, and a seed determines the faults. Begin with
/// [`World`](sim::World).
pub mod sim {
    pub use taonet_netsim::*;
}

use taonet_chain::{CallError, Receipt};

/// An error from building a network, running a test or a scenario, or explaining a result of the chain.
#[allow(missing_docs)]
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum HarnessError {
    // Errors in building a network or running a test.
    /// A name is empty, is too long, or contains a character that is not allowed.
    #[error("invalid name `{0}`: use 1 to 64 letters, digits, dashes and underscores")]
    Name(String),
    /// An address, or a text that looks like one, stands where a name is needed.
    #[error(
        "`{0}` looks like an address, but a name is needed here, from which the keys are derived; to fund an address, \
         copy it exactly into an `[[account]]` without trades"
    )]
    Address(String),
    /// Two subnets, two accounts, or two neurons of a subnet have the same name.
    #[error("the name `{0}` is used twice; subnets, accounts and a subnet's neurons need unique names")]
    Twice(String),
    /// A subnet cannot have the netuid that it has chosen, or one of its neurons the UID.
    #[error("subnet `{subnet}`: {sentence}")]
    Number { subnet: String, sentence: String },
    /// A name is unknown. `known` lists the valid names.
    #[error("unknown name `{name}`; expected one of {known}")]
    Unknown { name: String, known: String },
    /// A string cannot be parsed as a neuron's policy.
    #[error(transparent)]
    Policy(#[from] taonet_subnets::Error),
    /// The questions of a subnet cannot be read.
    #[error("invalid questions: {0}")]
    Questions(#[source] taonet_subnets::Error),
    /// A miner has no command, and its subnet's task has no built-in method.
    #[error("built-in miners cannot answer custom questions; set a `command` for `{0}`")]
    CannotAnswer(String),
    /// A neuron has a shell command, which a simulated network cannot run.
    #[error("{0} runs a command, which a simulated network cannot do; give it a policy instead")]
    Program(String),
    /// A neuron or an owner was added to the builder before any subnet.
    #[error("{0} requires a subnet; add a subnet first")]
    NoSubnet(&'static str),
    /// The number of authorities is not allowed.
    #[error("cannot produce blocks with {0} authorities; use 1 to 128")]
    Authorities(u16),
    /// The network's description results in an invalid genesis.
    #[error(transparent)]
    Genesis(#[from] taonet_chain::GenesisError),
    /// A key cannot be derived.
    #[error(transparent)]
    Key(#[from] taonet_chain::KeyError),
    /// The mempool refused a transaction.
    #[error(
        "the transaction from {who} was refused: {}. {}",
        reason.to_string().trim_end_matches('.'),
        reason.remedy()
    )]
    Refused { who: String, reason: taonet_consensus::Error },
    /// A call was executed and failed. The sender still pays the fee.
    #[error("the call from {who} failed in block {height}: {}: {} {}", error.name(), error.sentence(), error.remedy())]
    Failed { who: String, height: u64, error: CallError, receipt: Receipt },
    /// A transaction was not executed in time.
    #[error(
        "the transaction from {who} was not executed by block {height}; another transaction may have used \
         its nonce or its funds"
    )]
    NotExecuted { who: String, height: u64 },
    /// A parameter does not exist, or the given value is invalid for that parameter.
    #[error("invalid value {0} for the parameter {1}; {hint}", hint = network_file::keys::param_hint(.1))]
    Param(String, String),
    /// A value could mean two things. The text has the spelling of each.
    #[error("{0}")]
    Ambiguous(String),
    /// A condition did not become true in time.
    #[error("the condition did not become true within {0}; wait longer, or inspect the network's state")]
    Timeout(String),
    /// No subnet has epochs to wait for.
    #[error("there are no epochs to wait for; start a subnet with a tempo above 0")]
    NoEpochs,
    /// A block is no longer kept.
    #[error("block {0} is no longer kept; use one of the last {1} blocks")]
    Forgotten(u64, usize),
    /// A checkpoint belongs to another network.
    #[error("the checkpoint `{0}` belongs to another network; use a checkpoint of this network")]
    ForeignCheckpoint(String),
    /// An invariant of the ledger does not hold. This is a bug of the chain.
    #[error("after block {0}, {1}")]
    Broken(u64, taonet_chain::Violation),
    /// A subnet no longer exists.
    #[error("subnet {0} has been dissolved; query it at an earlier block")]
    Dissolved(String),
    /// A subnet has not run an epoch yet.
    #[error("no epoch of {0} has run yet; produce more blocks first")]
    NoEpochYet(String),
    /// A node does not exist, or is not in the state (running or stopped) that the operation requires.
    #[error("node `{0}` is not {1}; nodes are called n0, n1 and so on, authorities first")]
    Node(String, &'static str),
    /// The nodes of a cluster violated a rule of the protocol.
    #[error("{0}")]
    Cluster(#[from] sim::Violation),

    // Scenarios.
    /// A scenario file is invalid. Lines and columns start at 1. Columns are counted in characters.
    #[error("line {line}, column {column}: {sentence}")]
    Scenario { line: usize, column: usize, sentence: String },
    /// An assertion is invalid. `at` is the byte offset of the error in the assertion's text.
    #[error("{sentence}")]
    Expr { at: usize, sentence: String },
    /// The backend of a scenario cannot continue.
    #[error("{0}")]
    Backend(String),

    /// A result of the chain cannot be explained.
    #[error(transparent)]
    Explain(#[from] taonet_explain::ExplainError),

    /// A network has too many subnets or neurons, or a run too many blocks.
    #[error("{0}")]
    TooLarge(String),
}

impl HarnessError {
    /// Wraps the message of any error as [`HarnessError::Backend`].
    pub fn backend(error: impl std::fmt::Display) -> HarnessError {
        HarnessError::Backend(error.to_string())
    }

    /// The line, the column and the message of an error in a scenario file. For any other error, the line and the
    /// column are both 1.
    pub fn in_file(&self) -> (usize, usize, String) {
        match self {
            HarnessError::Scenario { line, column, sentence } => (*line, *column, sentence.clone()),
            _ => (1, 1, self.to_string()),
        }
    }

    /// The byte offset of an error within an assertion's text. Returns 0 for any other error.
    pub fn in_assertion(&self) -> usize {
        if let HarnessError::Expr { at, .. } = self { *at } else { 0 }
    }

    /// The error for an unknown name. Its message lists the known names.
    fn unknown<'n>(name: &str, kind: &str, known: impl IntoIterator<Item = &'n str>) -> HarnessError {
        let known = listed(known.into_iter().map(str::to_owned));
        HarnessError::Unknown { name: name.to_owned(), known: format!("{kind}: {known}") }
    }
}

/// How many names an error lists.
const LISTED_NAMES: usize = 20;

/// Joins the first names with commas, and counts the others.
fn listed(mut names: impl Iterator<Item = String>) -> String {
    let first = names.by_ref().take(LISTED_NAMES).collect::<Vec<_>>().join(", ");
    match names.count() {
        0 => first,
        more => format!("{first} and {more} more"),
    }
}
