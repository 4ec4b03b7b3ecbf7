//! Finds the calls of an account in transactions and in the stored blocks. `rpc/calls.rs` serves them.

pub(crate) mod index;
pub(crate) mod inner;
