//! The tables of the extensions. The minimal chain works without them, so a first reader can skip this folder.

pub mod baskets;
pub mod burned;
pub mod channels;
pub mod collateral;
pub mod contracts;
pub mod evm_keys;
pub mod guards;
pub mod liquid;
pub mod null;
pub mod proposals;
pub mod proxies;
#[doc(hidden)]
pub mod records;
pub mod suspension;
pub mod swaps;
pub mod voting_power;
pub mod work;
