//! The commands that need no running network.

mod backends;
pub(crate) mod compare;
pub(crate) mod conformance;
pub(crate) mod fork;
pub(crate) mod init;
pub(crate) mod lab;
pub(crate) mod playground;
mod reports;
pub(crate) mod scenario;
pub(crate) mod sim;
