//! Errors of descriptions and of tests, with what to do about them.

use crate::{explain::ExplainError, sim::Violation as ClusterViolation};
use taonet_chain::{CallError, GenesisError, Receipt, Violation};
use taonet_consensus::MempoolError;
use taonet_subnets::ParseError;

/// Why a network cannot be built, or a step of a test failed.
#[allow(missing_docs)]
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum HarnessError {
    /// A name has other characters than those allowed, or too many.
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
    Policy(#[from] ParseError),
    /// The questions of a subnet cannot be read.
    #[error("invalid questions: {0}")]
    Questions(#[from] taonet_subnets::neurons::task::Malformed),
    /// A neuron runs a program, and the network runs in one process.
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
    Genesis(#[from] GenesisError),
    /// The mempool refused a transaction.
    #[error("the transaction of {who} was refused: {reason}. {}", reason.remedy())]
    Refused { who: String, reason: MempoolError },
    /// A call was executed and failed. Its fee is paid all the same.
    #[error("the call of {who} failed in block {height}: {}: {} {}", error.name(), error.sentence(), error.remedy())]
    Failed { who: String, height: u64, error: CallError, receipt: Receipt },
    /// A transaction is in none of the blocks that could have executed it.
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
    /// A node does not exist, or is not up or down as it has to be.
    #[error("node `{0}` is not {1}; nodes are called n0, n1 and so on, authorities first")]
    Node(String, &'static str),
    /// The nodes of a cluster violated a rule of the protocol.
    #[error("{0}")]
    Cluster(#[from] ClusterViolation),
}

impl HarnessError {
    /// An unknown name, with the names that there are.
    pub(super) fn unknown<'n>(
        name: &str,
        kind: &str,
        known: impl IntoIterator<Item = &'n str>,
    ) -> HarnessError {
        let known = known.into_iter().collect::<Vec<_>>().join(", ");
        HarnessError::Unknown { name: name.to_owned(), known: format!("{kind} {known}") }
    }
}
