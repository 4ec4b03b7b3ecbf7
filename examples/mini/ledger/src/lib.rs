//! The ledger of the minimal network: what a block is, and what it does to the state.
//!
//! The nodes of a blockchain never send each other their state. They agree on a list of blocks, and each computes the
//! state from that list. This works only if the same blocks give the same bits on every machine. So this crate is
//! *pure*: it has no clock, disk, network, randomness or floating point. `clippy.toml` enforces that.
//!
//! Read the modules in this order:
//!
//! 1. [`keys`]: accounts and signatures.
//! 2. [`state`]: everything that the nodes agree on. [`genesis`] has its first value.
//! 3. [`calls`]: what a user can ask for.
//! 4. [`transaction`]: a call with a signature, a nonce and a fee.
//! 5. [`block`]: a list of transactions, and how a node checks it.
//! 6. [`emission`]: the new TAO and alpha of each block.
//! 7. [`epoch`]: who earns that alpha.
//!
//! The formulas of the economy are in [`taonet_subnets`], which the full network uses too.

#![deny(clippy::float_arithmetic)]

pub mod block;
pub mod calls;
pub mod emission;
pub mod epoch;
pub mod genesis;
pub mod keys;
pub mod state;
pub mod transaction;

pub use block::{Block, BlockError, Executed, Header, Ledger};
pub use calls::{Call, CallError};
pub use epoch::{Payout, Role};
pub use keys::{Account, Key, Signature};
pub use state::{Neuron, State, Subnet};
pub use taonet_subnets::amount::{Alpha, Tao};
pub use transaction::{Transaction, TransactionError};

/// A fingerprint of a value. Nobody can find two values that have the same one.
pub type Hash = [u8; 32];

/// The bytes of a value, in Borsh. This format has exactly one encoding for each value, which hashes and signatures
/// rely on.
pub fn encode(value: &impl borsh::BorshSerialize) -> Vec<u8> {
    borsh::to_vec(value).expect("Borsh can encode every type of this network")
}

/// The BLAKE3 hash of a value's bytes.
pub fn hash(value: &impl borsh::BorshSerialize) -> Hash {
    blake3::hash(&encode(value)).into()
}
