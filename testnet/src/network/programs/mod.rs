//! The programs of neurons: what they are given, when they work, and why they end.

pub(crate) mod assignment;
pub(crate) mod ended;
pub(crate) mod failure;
pub(crate) mod sdk;
pub(crate) mod serving;
pub(crate) mod shim;
pub(crate) mod start_order;
pub(crate) mod user_home;
pub(crate) mod wallet;
pub(crate) mod wrapper;
