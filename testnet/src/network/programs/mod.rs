//! Runs the user's own miners and validators (*custom programs*): gives them keys, a home and an environment, and finds
//! out why they have ended.

pub(crate) mod assignment;
pub(crate) mod crashes;
pub(crate) mod ended;
pub(crate) mod failure;
mod family;
pub(crate) mod hangup;
mod imports;
pub(crate) mod isolation;
pub(crate) mod proxy;
pub(crate) mod sdk;
mod session;
pub(crate) mod shim;
pub(crate) mod sleeps;
mod traceback;
pub(crate) mod trouble;
pub(crate) mod user_home;
pub(crate) mod wallet;
pub(crate) mod wrapper;
