//! What mainnet's wallets and tools need: their format of transactions, and the rules that hold only for it.

pub mod extrinsic;
pub(crate) mod free_failures;
pub(crate) mod origins;
pub(crate) mod storage;
#[cfg(test)]
mod tests;
