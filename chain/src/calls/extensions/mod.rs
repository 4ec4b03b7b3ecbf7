//! The calls of the extensions. The minimal chain works without them, so a first reader can skip this folder.
//!
//! `dispatch` routes calls to these files. Whatever else an extension demands of a signer is listed in
//! [`restrictions`].

pub(super) mod baskets;
pub(super) mod channels;
pub(super) mod choices;
pub(super) mod collateral;
pub(super) mod for_contracts;
pub(crate) mod free_failures;
pub(super) mod null;
pub(crate) mod origins;
pub(super) mod proposals;
pub(super) mod protection;
pub(super) mod proxies;
pub(crate) mod restrictions;
pub(super) mod root_seats;
pub(super) mod storage;
pub(super) mod swap_coldkey;
pub(super) mod swap_hotkey;
pub(super) mod weight_batches;
pub(super) mod weight_prechecks;
pub(crate) mod work;
