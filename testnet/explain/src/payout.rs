//! Who receives the alpha of an epoch.

pub use taonet_chain::query::payout::{Payout, PayoutObserver, all_stakes, is_received, is_withheld};
