//! Who receives the alpha of an epoch.

pub(crate) use taonet_chain::query::payout::PayoutObserver;
pub use taonet_chain::query::payout::{Payout, all_stakes, is_received, is_withheld};
