//! Reads what the user types and names: values, keys, accounts, networks and files.

pub(crate) mod command_line;
pub(crate) mod globals;
pub(crate) mod keys;
pub(crate) mod last_started;
pub(crate) mod limits;
pub(crate) mod lookup;
pub(crate) mod names;
pub(crate) mod parameters;
pub(crate) mod questions;
pub(crate) mod same_network;
pub(crate) mod shared_network;
pub(crate) mod spellings;
pub(crate) mod subnet_argument;
pub(crate) mod toml_strings;
