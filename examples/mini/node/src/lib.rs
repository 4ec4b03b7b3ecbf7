//! The node of the minimal network, with a miner and a validator.
//!
//! The ledger says what a block does. This crate gets several processes to agree on which blocks there are, although
//! messages get lost and processes crash. It adds what the ledger must not have: a disk, a network and a clock.
//!
//! ```text
//!   miner <--gRPC-- validator --gRPC--> node <--gossip--> other nodes
//!                                        |
//!                                     replica --> ledger, Tendermint rules, store
//! ```
//!
//! Read the modules in this order:
//!
//! 1. [`message`]: what nodes tell each other.
//! 2. [`store`]: what a node keeps on its disk.
//! 3. [`replica`]: what it does with a message.
//! 4. [`replica::voting`]: how the nodes agree on one block.
//! 5. [`gossip`]: how a message reaches the others.
//! 6. [`api`]: what a client can ask a node.
//! 7. [`node`]: the loop that connects all these.
//! 8. [`miner`] and [`validator`]: the work that the network pays for.
//!
//! The rest is plumbing. [`cli`], [`settings`], [`up`] and [`show`] make the program, and [`tcp`] and [`grpc`] adapt
//! two libraries.

pub mod api;
pub mod cli;
pub mod gossip;
pub mod grpc;
pub mod message;
pub mod miner;
pub mod node;
pub mod replica;
pub mod settings;
pub mod show;
pub mod store;
pub mod tcp;
pub mod up;
pub mod validator;
