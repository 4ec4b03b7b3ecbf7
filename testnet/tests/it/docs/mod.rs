//! The commands, examples and figures in the documents are true.

mod demo;
pub(crate) mod rules;
pub(crate) mod shell_examples;
mod small_node;
