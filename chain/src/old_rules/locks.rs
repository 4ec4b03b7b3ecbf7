//! How locks and collateral differed before runtime 608. Each comment describes the old behavior.

use crate::state::StateRead;

flags! {
    /// The sums of locks are exact only with `exact_lock_sums`, and dust stays in them. A lock for a former owner
    /// hotkey counts as if that hotkey had not been the owner's since the lock last changed.
    keeps_rough_sums before ExactLockSums;
    /// A lock can cover collateral, and can be so small that it vanishes at once.
    ignores_collateral_and_dust before LocksBesideCollateral;
    /// `add_collateral` checks the limit price first, and leaves free what it buys beyond the missing alpha.
    leaves_surplus_free before WholeCollateral;
}
