//! The rules that subtensor has changed since runtime 495. The code implements the newest runtime, so each change names
//! something that older runtimes do differently.
//!
//! Rules:
//! 1. A change is a row of the table below, with the first [runtime](super::runtimes) that has it. A released runtime
//!    never gains or loses a row, because stored blocks are executed again.
//! 2. Today's rules never test for a change themselves. They ask `old_rules`, which tests for it by name.
//! 3. A row also covers what taonet has wrong under the older runtimes, which are no longer corrected.

use super::runtimes::Runtime;

/// Generates [`Change`] from rows of the form `first_runtime Name "what the new rule does";`.
macro_rules! changes {
    ($($runtime:literal $name:ident $text:literal;)*) => {
        /// A rule that older runtimes do not have.
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        #[non_exhaustive]
        pub enum Change {
            $(#[doc = $text] $name),*
        }

        impl Change {
            /// The number of the first runtime that has this rule.
            const fn first_runtime(self) -> u16 {
                match self {
                    $(Change::$name => $runtime),*
                }
            }
        }
    };
}

changes! {
    // The TAO of a block, and pools.
    608 SharesByPool "A subnet's share of the TAO depends on its pool, and not on how much its miners' rewards burn.";
    608 PoolTax "Governance can tax the liquidity of all pools.";
    608 BurnedTao "By default, destroyed TAO is burned: it still counts as issued, and is never emitted again.";
    608 ExactTrades "A trade pays the exact amount, rounded down.";
    608 PricesAfterBaskets "The moving prices of all started subnets follow their pools, after baskets have settled.";

    // The alpha of a block, and epochs.
    608 ExactAlpha "A block's alpha is divided by largest remainder, so that no unit is lost.";
    608 ExactIncentives "Miners get exactly their budget, and the stored emission ignores the split.";
    608 DividendsBySource "A dividend keeps the kind of stake that earned it, and what nobody earns is recycled.";
    608 ExactShares "The shares of a hotkey's stakers never add up to more than their pool.";
    608 ExactBaskets "A basket keeps alpha that it cannot sell, and its buyers' fees go to the block's author.";

    // Stake, locks, children and baskets.
    608 ExactLockSums "The sums of locks are exact, and a lock keeps the conviction that it had for a former owner.";
    608 LocksBesideCollateral "The same alpha cannot be both locked and collateral, and a lock needs 100 units.";
    608 BoundNominationsStay "A small nomination stays if it is locked, or cannot be sold.";
    608 WholeCollateral "`add_collateral` locks all the alpha that it buys.";
    608 RefundedPurchases "A buyer gets back every RAO that the pool does not take.";
    608 PromptChildren "`set_children` has no rate limit, and takes effect after at most one tempo.";
    608 SuspensionByCall "Only a sale, or a move to another hotkey, can suspend a parent.";

    // Weights, registration and subnets.
    608 FreeSplits "A split may burn or recycle any share, and give miners nothing.";
    608 ThoroughPrechecks "The mempool makes nearly all checks of weights, commitments, axons and Ethereum keys.";
    608 WiderFreezeWindow "The freeze window also precedes an overdue epoch, and applies to extrinsics for root.";
    608 NullCleanup "Null consensus ignores a reset of bonds, and its trim removes the weights without a permit.";
    608 ExactDissolution "A dissolution rounds and refunds as subtensor does, and its netuid inherits other things.";
    608 VotingPowerPerMechanism "Voting power counts a stake once for each mechanism.";
    608 SubnetRecords
        "Creations, registrations, trims and changes of the consensus leave subtensor's events and records.";

    // Keys and proxies.
    608 ImmediateColdkeySwaps "A coldkey swaps itself at once, without an announcement.";
    608 RevisedHotkeySwaps "A hotkey swap ends commits, keeps the later waits, and moves locks only with their stake.";
    608 ProtectedAccounts "An account of a pallet is no hotkey, and receives no stake.";
    608 BatchedEntries "A claim or a swap of a hotkey can be inside a batch, unless it is very large.";
    608 RevisedProxies "Most proxies may carry the MEV shield, and only those of the type `Any` create pure accounts.";

    // What clients see.
    608 LimitedQueries "A node reads at most 1,000 storage keys in one query or subscription.";
    608 Interface608 "Clients get the calls, events, errors and storage of runtime 608.";
}

impl Runtime {
    /// Whether this runtime has a changed rule.
    pub const fn has_change(&self, change: Change) -> bool {
        change.first_runtime() <= self.number
    }
}
