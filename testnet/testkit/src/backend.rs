//! What a simulated chain and real nodes have in common.

use crate::neuron::Neuron;
use std::path::PathBuf;
use taonet_chain::{AccountId, Call, Hash, Keypair};
use taonet_explain::Record;
use taonet_simulator::{HarnessError, harness::View};

/// Where a [`Testnet`](crate::Testnet) runs its chain.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Backend {
    /// A [`Sim`](taonet_simulator::harness::Sim) inside the test.
    ///
    /// Questions reach the miners without a connection, and the timeout counts only the time in a miner's function and
    /// its `slow:` policy. Validators take turns, unless one has had no answer for a second. So if the miners answer at
    /// once, a seed gives the same result on a busy computer.
    Sim,
    /// Processes of the `taonet` on the `PATH`, which vote on each block. There are four, unless the network sets
    /// `authorities`. Questions are signed HTTP requests, as between programs.
    Nodes,
    /// The same, with this program.
    #[doc(hidden)]
    NodesOf(PathBuf),
}

/// A fault of nodes, or its end.
#[derive(Clone, Copy)]
pub(crate) enum Fault<'a> {
    Kill(&'a str),
    Restart(&'a str),
    Partition(&'a [&'a [&'a str]]),
    Heal,
}

pub(crate) trait Ledger: Send {
    fn view(&self) -> View<'_>;

    /// Starts a neuron with a connection to this chain, and waits until it has handled the last block. If the
    /// network is still starting, [`Ledger::finish_start`] waits instead.
    fn start(&mut self, neuron: &mut Neuron) -> Result<(), HarnessError>;

    /// Waits until the network is ready, unless it is already.
    fn finish_start(&mut self, _miners: &mut [Neuron]) -> Result<(), HarnessError> {
        Ok(())
    }

    /// Makes a block, and waits until the neurons have handled it.
    fn make_block(&mut self, neurons: &mut [Neuron]) -> Result<(), HarnessError>;

    /// The last block that [`Ledger::make_block`] has made.
    fn last_record(&self) -> Option<&Record>;

    /// Whether a node is down or cut off.
    fn has_fault(&self) -> bool {
        false
    }

    /// Gives a call to the mempool, and returns its id.
    fn send(&mut self, key: &Keypair, call: Call) -> Result<Hash, HarnessError>;

    fn name(&mut self, account: AccountId, name: &str);

    fn explain_epoch(&self, subnet: &str) -> Result<String, HarnessError>;

    fn apply(&mut self, fault: Fault<'_>) -> Result<(), HarnessError>;
}
