//! Gives the user's own miners and validators (*custom programs*) their keys, home and environment.

pub(crate) mod imports;
pub mod isolation;
pub(crate) mod logging_folder;
pub mod proxy;
pub mod sdk;
pub mod shim;
pub(crate) mod sleeps;
pub mod user_home;
pub mod wallet;
