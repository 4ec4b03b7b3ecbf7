//! The calls of accounts. Start reading at [`dispatch()`], which routes each call to the function that executes it.
//!
//! Rules:
//! 1. Calls enter through [`dispatch()`], after the checks of signature, nonce and fee. A failed call changes nothing.
//! 2. The checks of a call run in the same order as in subtensor, so that a call fails with the same error.

mod bounds;
mod create;
pub(crate) mod dispatch;
mod dissolve;
pub(crate) mod entries;
pub(crate) mod governance;
pub(crate) mod keys;
mod locking;
pub(crate) mod owner;
pub(crate) mod prelude;
pub(crate) mod register;
mod serve;
mod split;
pub(crate) mod stake;
mod stake_moves;
pub(crate) mod weights;

pub use crate::extensions::restrictions::{max_fee, payer};
pub use crate::extensions::{choices::terms, restrictions::is_free};
pub use bounds::errors_of_bounds;
pub use create::lock_cost;
pub(crate) use create::{check_creation_rate, check_price_signed, create_subnet, free_symbol};
pub use dispatch::dispatch;
pub(crate) use dispatch::{check_development, is_reserved_for_governance, try_call};
pub(crate) use dissolve::continue_dissolution;
pub use dissolve::{is_dissolution_pending, subnet_slots};
pub(crate) use entries::cost_of_fee_check;
pub use entries::{can_have_entries, can_have_many_entries, count_entries};
pub use prelude::MAX_UIDS;
pub use stake::{least_stake, max_unstaked};
pub use weights::{COMMIT_REVEAL_VERSION, check_revealed};

pub(crate) use weights::{Submission, check_and_store_weights};

#[cfg(test)]
pub(crate) mod tests;
