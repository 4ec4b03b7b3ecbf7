//! How the TAO of a block and the pools differed before runtime 608. Each comment describes the old behavior.

use crate::state::StateRead;

flags! {
    /// The default `share_rule` is `price_and_miners`.
    shares_by_miners before SharesByPool;
    /// Nothing records how recently TAO has entered a pool.
    has_only_mature_tao before SharesByPool;
    /// The state does not contain the number of its block.
    stores_no_block_number before SharesByPool;
    /// A subnet also emits if proofs of work are the only way to register.
    emits_with_work_alone before SharesByPool;
    /// Pools pay no tax.
    has_no_tax before PoolTax;
    /// Destroyed TAO always lowers the issuance, and is not counted.
    recycles_all_tao before BurnedTao;
    /// A trade rounds in the trader's favor.
    rounds_for_traders before ExactTrades;
    /// A purchase leaves a remainder below the existential deposit with the subnet, and all that it pays counts as
    /// staked.
    keeps_remainders before RefundedPurchases;
    /// A small nomination is removed even if it is locked or its sale fails, and the lock falls by as much. Several
    /// are sold in the order of their keys, not of their hashes.
    forces_small_sales before BoundNominationsStay;
    /// The moving price of a subnet stands still while it does not emit.
    freezes_idle_prices before PricesAfterBaskets;
    /// A block settles root dividends at the end of its step, after the moving prices.
    settles_last before PricesAfterBaskets;
}
