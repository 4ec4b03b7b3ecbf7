//! What a network keeps on disk.

pub(crate) mod accounts;
pub(crate) mod folders;
pub(crate) mod furthest;
pub(crate) mod kept;
pub(crate) mod names;
pub mod record;
pub(crate) mod seats;
pub mod state;
pub(crate) mod syncs;
pub(crate) mod turn;
pub(crate) mod unfinished;
