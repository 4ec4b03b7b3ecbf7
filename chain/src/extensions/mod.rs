//! What was added to the base ledger. A first reader can skip this folder.
//!
//! Each subject has a folder. Its `mod.rs` has the calls, `tables.rs` the tables, and `tests.rs` the tests. A subject
//! without calls has its tables in `mod.rs`. `calls/dispatch.rs` routes the calls, and `ledger/mod.rs` lists the
//! tables.
//!
//! The base ledger asks all extensions through three files: `hooks.rs` has what they add to admission and to a block,
//! `restrictions.rs` what they forbid and what they cost, and `lifecycle.rs` what they forget, rename and check.

pub mod hooks;
pub(crate) mod lifecycle;
pub(crate) mod restrictions;

pub(crate) mod baskets;
pub mod burned;
pub(crate) mod channels;
pub(crate) mod choices;
pub(crate) mod collateral;
pub mod drand;
pub(crate) mod evm;
pub(crate) mod for_contracts;
pub mod liquid;
pub(crate) mod null;
pub(crate) mod proposals;
pub(crate) mod protection;
pub(crate) mod proxies;
pub mod records;
pub(crate) mod root_seats;
pub(crate) mod substrate;
pub mod suspension;
pub(crate) mod swaps;
pub(crate) mod weight_batches;
pub(crate) mod weight_prechecks;
pub(crate) mod work;
