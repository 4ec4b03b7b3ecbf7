//! What commands store about nodes and links, beside the record: faults, holds, seats and addresses.

pub(super) mod block_hold;
pub mod links;
pub(super) mod node_settings;
pub mod own_link;
pub mod seats;
pub mod sharing;
#[cfg(test)]
mod tests;
