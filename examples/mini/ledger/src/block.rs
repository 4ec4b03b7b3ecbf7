//! Blocks: how one node makes the next one, and how the others check it.
//!
//! A block puts transactions into an order. Its header has three hashes: of the header before it, of its transactions,
//! and of the state after it. So the hash of one header stands for the whole history and its result, and that hash is
//! all that the authorities vote on.
//!
//! Nothing here changes a [`Ledger`]. It returns the next one, which the node keeps only if the block wins the vote.

use crate::{Account, CallError, Hash, Payout, State, Transaction, hash};
use borsh::{BorshDeserialize, BorshSerialize};

/// The most transactions in a block. This limits the time that a node needs to check one.
pub const MAX_TRANSACTIONS: usize = 64;

/// The summary of a block.
#[derive(Clone, Debug, PartialEq, BorshSerialize, BorshDeserialize)]
pub struct Header {
    /// The number of the block, from 1 on.
    pub height: u64,
    /// The hash of the block before. These links make the blocks a chain.
    pub parent: Hash,
    /// Who built the block, and gets its fees.
    pub author: Account,
    /// The hash of the block's transactions.
    pub transactions_root: Hash,
    /// The hash of the state after the block. A node that computes anything differently notices it here, at once.
    pub state_root: Hash,
}

/// A header and its transactions.
#[derive(Clone, Debug, PartialEq, BorshSerialize, BorshDeserialize)]
pub struct Block {
    /// The summary. Its hash is the hash of the block.
    pub header: Header,
    /// The transactions, in the order in which they run.
    pub transactions: Vec<Transaction>,
}

/// The chain up to some block: all that a node needs to build or check the next one.
#[derive(Clone, Debug, PartialEq, BorshSerialize, BorshDeserialize)]
pub struct Ledger {
    /// The hash of the first state, which identifies the network.
    pub genesis: Hash,
    /// The hash of the last block.
    pub head: Hash,
    /// The state after the last block.
    pub state: State,
}

/// A valid block, and what it did.
#[derive(Clone, Debug, PartialEq)]
pub struct Executed {
    /// The block.
    pub block: Block,
    /// The ledger after it. Its `head` is the hash of the block.
    pub ledger: Ledger,
    /// The result of each transaction's call, in the block's order.
    pub results: Vec<Result<(), CallError>>,
    /// The rewards, if the block ended an epoch.
    pub payouts: Vec<Payout>,
}

/// Why a block is invalid.
#[derive(Clone, Debug, PartialEq, thiserror::Error)]
#[allow(missing_docs, reason = "the texts say it")]
pub enum BlockError {
    #[error("the block has an invalid transaction, or more than {MAX_TRANSACTIONS}")]
    BadTransactions,
    #[error("the header does not follow from the last block; do all nodes run the same rules?")]
    BadHeader,
}

impl Ledger {
    /// A chain that has no blocks yet.
    pub fn new(state: State) -> Ledger {
        let genesis = hash(&state);
        Ledger { genesis, head: genesis, state }
    }

    /// Builds the next block from those `candidates` that are valid, as many as fit.
    pub fn build(&self, author: Account, candidates: &[Transaction]) -> Executed {
        let mut ledger = self.clone();
        ledger.state.height += 1;

        // The economy runs first, even in a block without transactions.
        let payouts = ledger.state.run_economy();

        // Each transaction is checked against the state that those before it have left.
        let mut transactions = Vec::new();
        let mut results = Vec::new();
        for transaction in candidates {
            if transactions.len() < MAX_TRANSACTIONS && ledger.admit(transaction).is_ok() {
                results.push(ledger.apply(author, transaction));
                transactions.push(transaction.clone());
            }
        }

        let header = Header {
            height: ledger.state.height,
            parent: self.head,
            author,
            transactions_root: hash(&transactions),
            state_root: hash(&ledger.state),
        };
        ledger.head = hash(&header);
        Executed { block: Block { header, transactions }, ledger, results, payouts }
    }

    /// Checks a block from another node. No node trusts another: it builds the block again, and must get the same.
    pub fn execute(&self, block: &Block) -> Result<Executed, BlockError> {
        let rebuilt = self.build(block.header.author, &block.transactions);

        if rebuilt.block.transactions != block.transactions {
            return Err(BlockError::BadTransactions);
        }
        if rebuilt.block.header != block.header {
            return Err(BlockError::BadHeader);
        }
        Ok(rebuilt)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Call, Key, Tao, genesis};

    fn transfer(ledger: &Ledger, signer: &str, tao: u64) -> Transaction {
        ledger
            .sign(&Key::named(signer), Call::Transfer { to: Account::named("bob"), amount: Tao::whole(tao) })
    }

    #[test]
    fn another_node_gets_the_same_result() {
        let ledger = Ledger::new(genesis::state());
        let built = ledger.build(Account::named("alice"), &[transfer(&ledger, "eve", 1)]);

        assert_eq!(built.block.header.state_root, hash(&built.ledger.state));
        assert_eq!(ledger.execute(&built.block), Ok(built));
    }

    #[test]
    fn a_block_keeps_a_failed_call_but_not_an_invalid_transaction() {
        let ledger = Ledger::new(genesis::state());
        let good = transfer(&ledger, "eve", 1);
        let failing = transfer(&ledger, "grace", 5_000);

        let built = ledger.build(Account::named("alice"), &[good.clone(), good.clone(), failing.clone()]);
        assert_eq!(built.block.transactions, [good, failing]);
        assert!(matches!(built.results[..], [Ok(()), Err(CallError::BalanceTooLow(_))]));
    }

    #[test]
    fn a_block_with_any_wrong_part_is_refused() {
        let ledger = Ledger::new(genesis::state());
        let valid = ledger.build(Account::named("alice"), &[transfer(&ledger, "eve", 1)]).block;
        let error_after = |change: fn(&mut Block)| {
            let mut block = valid.clone();
            change(&mut block);
            ledger.execute(&block).unwrap_err()
        };

        assert_eq!(error_after(|block| block.header.height += 1), BlockError::BadHeader);
        assert_eq!(error_after(|block| block.header.parent[0] ^= 1), BlockError::BadHeader);
        assert_eq!(error_after(|block| block.header.state_root[0] ^= 1), BlockError::BadHeader);
        assert_eq!(error_after(|block| block.header.transactions_root[0] ^= 1), BlockError::BadHeader);
        assert_eq!(error_after(|block| block.transactions.clear()), BlockError::BadHeader);
        assert_eq!(error_after(|block| block.transactions[0].signature[0] ^= 1), BlockError::BadTransactions);
    }

    #[test]
    fn a_block_has_a_limited_number_of_transactions() {
        let ledger = Ledger::new(genesis::state());

        // A wallet can sign ahead, if it counts the nonces itself.
        let mut wallet = ledger.clone();
        let mut candidates = Vec::new();
        for sent in 0..=MAX_TRANSACTIONS as u64 {
            wallet.state.nonces.insert(Account::named("eve"), sent);
            candidates.push(transfer(&wallet, "eve", 1));
        }

        let mut block = ledger.build(Account::named("alice"), &candidates).block;
        assert_eq!(block.transactions, candidates[..MAX_TRANSACTIONS]);

        block.transactions = candidates;
        assert_eq!(ledger.execute(&block), Err(BlockError::BadTransactions));
    }
}
