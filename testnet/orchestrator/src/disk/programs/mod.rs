//! Gives the user's own miners, validators and services (*custom programs*) their keys, home and environment.

pub(crate) mod imports;
pub(crate) mod inherited;
pub mod isolation;
pub(crate) mod logging_folder;
pub(crate) mod program_settings;
pub mod proxy;
pub mod sdk;
pub mod shim;
pub(crate) mod sleeps;
pub mod user_home;
pub mod wallet;
