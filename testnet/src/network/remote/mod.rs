//! Networks on other computers and in containers.

pub mod hosts;
pub mod kubernetes;
pub(crate) mod localnet;
