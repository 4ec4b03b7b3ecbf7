//! Creates, copies, syncs and removes folders, without losing a file of the user.

pub(super) mod folders;
mod leftovers;
pub(crate) mod ownership;
pub mod syncs;
pub mod trash;
