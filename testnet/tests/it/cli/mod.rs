//! The command line: what its commands accept, do and print.

mod call_history;
mod commands;
mod explanations;
mod extreme_values;
mod files;
mod help;
mod hints;
pub(crate) mod logs;
mod ordinary_input;
pub(crate) mod page;
mod pasted_input;
mod questions;
mod runtimes;
mod shared_signers;
mod tables;
mod values;
mod widths;
