//! Replacing a hotkey or a coldkey by a new one.

pub(crate) mod coldkey;
pub(crate) mod hotkey;
pub(crate) mod immediate;
pub mod tables;
#[cfg(test)]
pub(crate) mod tests;
