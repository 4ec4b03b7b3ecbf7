//! The programs of neurons: what they are given, when they work, and why they end.

pub(crate) mod assignment;
pub(crate) mod crashes;
pub(crate) mod ended;
pub(crate) mod failure;
mod family;
pub(crate) mod hangup;
mod imports;
pub(crate) mod look;
pub(crate) mod on_chain;
pub(crate) mod proxy;
pub(crate) mod sdk;
pub(crate) mod serving;
pub(crate) mod shim;
pub(crate) mod sleeps;
pub(crate) mod start_order;
pub(crate) mod state;
mod traceback;
pub(crate) mod trouble;
pub(crate) mod user_home;
pub(crate) mod version_key;
pub(crate) mod waits;
pub(crate) mod wallet;
pub(crate) mod wrapper;
