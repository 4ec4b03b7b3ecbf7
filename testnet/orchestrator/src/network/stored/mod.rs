//! What a network keeps on disk.

pub mod accounts;
mod directory;
pub mod folders;
pub(crate) mod genesis_summary;
pub(crate) mod layout;
pub(crate) mod leftovers;
pub(crate) mod longest_chain;
mod longest_history;
pub mod named_networks;
pub mod names;
pub(crate) mod ownership;
pub mod record;
pub mod record_cache;
pub mod seats;
pub mod state;
pub mod syncs;
pub mod trash;
pub mod turn;
