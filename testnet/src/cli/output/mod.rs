//! Prints results and errors, and chooses the exit code.

pub(crate) mod exit_code;
pub(crate) mod stdout;
pub(crate) mod table;
pub(crate) mod ui;
