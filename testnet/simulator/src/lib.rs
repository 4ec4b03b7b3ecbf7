//! Networks that are simulated in one process. Subnet authors use this crate to test their subnets.
//!
//! - [`harness`] tests subnet logic: the same network description runs as a single chain, a simulated cluster, or real
//!   nodes.
//! - [`scenario`] runs scenarios from files: a network, events, and expected results.
//! - [`sim`] is a network in memory: many replicas, virtual time, faults from a seed.
//! - [`explain`] explains results of the chain, such as emissions, by running the chain's code again.
//! - [`lab`] runs experiments with Yuma consensus.
//!
//! This crate uses only the crates without I/O (`subnets`, `chain` and `consensus`), so a subnet's tests compile
//! neither RocksDB nor libp2p.

pub mod explain;
pub mod harness;
pub mod lab;
pub mod scenario;
pub mod sim;

use taonet_chain::{CallError, Receipt};

/// Why a network cannot be built, a step of a test failed, a scenario is invalid, or there is no explanation.
#[allow(missing_docs)]
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum HarnessError {
    // Networks and the steps of tests.
    /// A name is empty, is too long, or contains a character that is not allowed.
    #[error("invalid name `{0}`: use 1 to 64 letters, digits, dashes and underscores")]
    Name(String),
    /// Two subnets, two accounts, or two neurons of a subnet have the same name.
    #[error("the name `{0}` is used twice; give each subnet, account and neuron of a subnet its own")]
    Twice(String),
    /// Nothing has this name.
    #[error("unknown name `{name}`; there are {known}")]
    Unknown { name: String, known: String },
    /// A text is not a policy.
    #[error(transparent)]
    Policy(#[from] taonet_subnets::Error),
    /// The questions of a subnet cannot be read.
    #[error("invalid questions: {0}")]
    Questions(#[source] taonet_subnets::Error),
    /// A neuron has a shell command, which a simulated network cannot run.
    #[error("{0} runs a command, which needs a network of processes; give it a policy instead")]
    Program(String),
    /// A neuron or an owner comes before the first subnet.
    #[error("{0} belongs to a subnet; name the subnet before it")]
    NoSubnet(&'static str),
    /// The number of authorities is not allowed.
    #[error("{0} authorities cannot make blocks; use 1 to 128")]
    Authorities(u16),
    /// The genesis that follows from the description is invalid.
    #[error(transparent)]
    Genesis(#[from] taonet_chain::Error),
    /// The mempool refused a transaction.
    #[error("the transaction of {who} was refused: {reason}. {}", reason.remedy())]
    Refused { who: String, reason: taonet_consensus::Error },
    /// A call was executed and failed. The sender still pays the fee.
    #[error("the call of {who} failed in block {height}: {}: {} {}", error.name(), error.sentence(), error.remedy())]
    Failed { who: String, height: u64, error: CallError, receipt: Receipt },
    /// A transaction was not executed in time.
    #[error(
        "the transaction of {who} was not executed by block {height}; is its nonce or its money used elsewhere?"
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
    Broken(u64, taonet_chain::Error),
    /// A subnet no longer exists.
    #[error("the subnet {0} is dissolved; look at it in an earlier block")]
    Dissolved(String),
    /// A subnet has not run an epoch yet.
    #[error("no epoch of {0} has run yet; make blocks until one has")]
    NoEpochYet(String),
    /// A node does not exist, or it is down when it must be up, or up when it must be down.
    #[error("node `{0}` is not {1}; nodes are called n0, n1 and so on, authorities first")]
    Node(String, &'static str),
    /// The nodes of a cluster violated a rule of the protocol.
    #[error("{0}")]
    Cluster(#[from] sim::Violation),

    // Scenarios.
    /// A scenario file is invalid. Lines and columns count from 1, columns in characters.
    #[error("line {line}, column {column}: {sentence}")]
    Scenario { line: usize, column: usize, sentence: String },
    /// An assertion is invalid from this byte of its text on.
    #[error("{sentence}")]
    Expr { at: usize, sentence: String },
    /// The backend of a scenario cannot continue.
    #[error("{0}")]
    Backend(String),

    // Explanations. All but the first two mean that this program and the chain disagree.
    #[error("no epoch of subnet {0} ran in block {1}")]
    NoEpochInBlock(u16, u64),
    #[error("subnet {0} has no mechanism {1}")]
    NoMechanism(u16, usize),
    #[error("block {0} cannot be executed on the state before it: {1}")]
    CannotExecute(u64, taonet_chain::Error),
    #[error("executing block {0} gives receipts that differ from the chain's")]
    OtherReceipts(u64),
    #[error("executing block {0} gives events that differ from the chain's")]
    OtherEvents(u64),
    #[error(
        "executing block {block} gives another value than the chain has under the key {}",
        hex::encode(key)
    )]
    OtherState { block: u64, key: Vec<u8> },
    /// `uid` is the first neuron that differs.
    #[error("running the epoch of subnet {netuid} again pays UID {uid} another amount than the chain did")]
    OtherPayout { netuid: u16, uid: usize },
    #[error("{what}: the parts are {parts}, the whole is {whole}")]
    Sum { what: String, parts: u128, whole: u128 },
}

impl HarnessError {
    /// Wraps the message of any error as [`HarnessError::Backend`].
    pub fn backend(error: impl std::fmt::Display) -> HarnessError {
        HarnessError::Backend(error.to_string())
    }

    /// The line, the column and the sentence of an error in a scenario file. Other errors are at the start of the file.
    pub fn in_file(&self) -> (usize, usize, String) {
        match self {
            HarnessError::Scenario { line, column, sentence } => (*line, *column, sentence.clone()),
            _ => (1, 1, self.to_string()),
        }
    }

    /// The first byte of an error in an assertion, and 0 for other errors.
    pub fn in_assertion(&self) -> usize {
        if let HarnessError::Expr { at, .. } = self { *at } else { 0 }
    }

    /// The error for an unknown name. Its message lists the known names.
    fn unknown<'n>(name: &str, kind: &str, known: impl IntoIterator<Item = &'n str>) -> HarnessError {
        let known = known.into_iter().collect::<Vec<_>>().join(", ");
        HarnessError::Unknown { name: name.to_owned(), known: format!("{kind} {known}") }
    }
}

/// The chapters of the book whose examples are doc tests of this crate.
#[cfg(doctest)]
mod book {
    #[doc = include_str!("../../../docs/book/agreement.md")]
    struct Agreement;
    #[doc = include_str!("../../../docs/book/tutorial-test-your-subnet.md")]
    struct TestYourSubnet;
}
