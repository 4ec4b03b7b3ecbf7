//! When a development network makes its blocks, and what they wait for.

pub mod epochs;
pub(crate) mod first_blocks;
pub(crate) mod health;
pub(crate) mod held;
pub(crate) mod pace;
pub(crate) mod rounds;
pub(crate) mod sales;
pub mod time;
pub(crate) mod waiting;
