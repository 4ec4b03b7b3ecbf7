//! Safe access to files, ports and connections, with the limits that nodes and neurons need.

pub mod connections;
pub mod files;
pub mod log_marks;
pub mod network_id;
pub mod pid_note;
pub mod ports;
pub mod signals;
pub mod streams;
