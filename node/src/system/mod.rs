//! Safe access to files, ports and connections, with the limits that every part of a node needs.

pub(crate) mod connections;
pub mod files;
#[doc(hidden)]
pub mod log_marks;
pub(crate) mod network_id;
#[doc(hidden)]
pub mod pid_note;
#[doc(hidden)]
pub mod ports;
