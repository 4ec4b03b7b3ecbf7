//! What a network keeps on disk.

pub(crate) mod accounts;
mod directory;
pub(crate) mod folders;
pub(crate) mod genesis_summary;
pub(crate) mod layout;
pub(crate) mod leftovers;
pub(crate) mod longest_chain;
mod longest_history;
pub(crate) mod named_networks;
pub(crate) mod names;
pub(crate) mod ownership;
pub mod record;
pub(crate) mod seats;
pub mod state;
pub(crate) mod syncs;
pub(crate) mod trash;
pub(crate) mod turn;
