//! What a network keeps on disk.

pub(crate) mod accounts;
pub(crate) mod folders;
pub(crate) mod furthest;
pub(crate) mod kept;
pub(crate) mod layout;
pub(crate) mod leftovers;
pub(crate) mod names;
pub(crate) mod ownership;
pub mod record;
pub(crate) mod seats;
pub mod state;
pub(crate) mod syncs;
pub(crate) mod trash;
pub(crate) mod turn;
