//! Runs the user's own miners and validators (*custom programs*): gives them keys, a home and an environment, and finds
//! out why they have ended.

pub(crate) mod assignment;
pub mod crashes;
pub(crate) mod exit_reason;
pub(crate) mod failed_tasks;
pub mod failure;
mod imports;
pub mod isolation;
pub mod missing_shim;
mod process_tree;
pub mod proxy;
pub(crate) mod refused_calls;
pub mod sdk;
pub mod shim;
pub(crate) mod sleeps;
pub mod terminal;
mod traceback;
pub mod user_home;
pub mod wallet;
pub(crate) mod watchdog;
pub mod wrapper;
