//! A chain in memory, without consensus: tests, benchmarks and simulations build its blocks directly.

use crate::{
    BlockError, GenesisError,
    beacon::round_secret,
    block::{Block, Head},
    crypto::Hash,
    execute::{Draft, Outcome, Waiting, build, build_from, execute, next_head},
    genesis::Genesis,
    state::{Changes, MemoryState, tree::Tree},
    transaction::Transaction,
    vote::Network,
};
use std::mem::take;

/// A chain in memory.
#[derive(Clone, Debug)]
pub struct MemoryChain {
    /// The network that signatures are valid for.
    pub network: Network,
    /// The newest block.
    pub head: Head,
    /// The state after that block.
    pub state: MemoryState,
    /// The Merkle tree of the state.
    pub tree: Tree,
}

impl MemoryChain {
    /// The chain at block 0.
    ///
    /// # Errors
    /// The genesis is invalid.
    pub fn new(genesis: &Genesis) -> Result<MemoryChain, GenesisError> {
        let (head, changes) = genesis.build()?;
        let mut state = MemoryState::default();
        state.apply(&changes);

        let tree = Tree::of(&state);
        Ok(MemoryChain { network: Network { genesis: genesis.hash(), branch: 0 }, head, state, tree })
    }

    /// The genesis hash of the network.
    pub fn genesis(&self) -> Hash {
        self.network.genesis
    }

    /// A draft of the next block with these transactions. The block's timestamp will be one slot after its parent's.
    pub fn draft(&self, transactions: Vec<Transaction>) -> Draft {
        let height = self.head.height.saturating_add(1);
        let proposer = self.head.authorities.proposer(&self.network.genesis, height, 0).unwrap_or_default();
        let beacon = round_secret(&self.network.genesis, height);
        Draft { timestamp_ms: 0, proposer, evidence: Vec::new(), transactions, beacon }
    }

    /// Builds the next block without committing it.
    pub fn build(&self, draft: Draft) -> (Block, Outcome) {
        build(&self.network, &self.head, &self.state, &self.tree, draft)
    }

    /// Like [`MemoryChain::build`], but takes transactions from `waiting` for as long as the block has space.
    pub fn build_from(&self, draft: Draft, waiting: &mut dyn Waiting) -> (Block, Outcome) {
        build_from(&self.network, &self.head, &self.state, &self.tree, draft, waiting)
    }

    /// Builds and commits the next block.
    pub fn produce(&mut self, transactions: Vec<Transaction>) -> (Block, Outcome) {
        let (block, outcome) = self.build(self.draft(transactions));
        self.commit(&block, &outcome);
        (block, outcome)
    }

    /// Executes and commits a block that somebody else built.
    ///
    /// # Errors
    /// The block is invalid; the chain is unchanged.
    pub fn apply(&mut self, block: &Block) -> Result<Outcome, BlockError> {
        let outcome = execute(&self.network, &self.head, &self.state, &self.tree, block)?;
        self.commit(block, &outcome);
        Ok(outcome)
    }

    /// Commits a block with its outcome.
    pub fn commit(&mut self, block: &Block, outcome: &Outcome) {
        self.head = next_head(block, outcome);
        self.state.apply(&outcome.changes);
        self.tree.apply(outcome.delta.clone());
    }

    /// Like [`MemoryChain::commit`], but takes the changes out of the outcome. Returns the changes that undo the block.
    pub fn commit_for_undo(&mut self, block: &Block, outcome: &mut Outcome) -> Changes {
        self.head = next_head(block, outcome);
        self.tree.apply(take(&mut outcome.delta));
        self.state.exchange(take(&mut outcome.changes))
    }
}
