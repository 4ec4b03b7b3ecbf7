//! Runs the user's own miners and validators (*custom programs*): gives them keys, a home and an environment, and finds
//! out why they have ended.

pub(crate) mod assignment;
pub(crate) mod crashes;
pub(crate) mod exit_reason;
pub(crate) mod failure;
mod imports;
pub(crate) mod isolation;
pub(crate) mod missing_shim;
mod process_tree;
pub(crate) mod proxy;
pub(crate) mod sdk;
pub(crate) mod shim;
pub(crate) mod sleeps;
pub(crate) mod terminal;
mod traceback;
pub(crate) mod user_home;
pub(crate) mod wallet;
pub(crate) mod watchdog;
pub(crate) mod wrapper;
