//! A runnable node: its storage, its gRPC API, and the loop that drives the replica (the consensus state machine). The
//! miner and the validator come from [`taonet_neuron`], which a subnet can use without this crate.
//!
//! ```text
//!  peers ──▶ p2p ──▶ driver ──▶ Replica::step ──▶ store (RocksDB)      only the driver's thread writes
//!                      ▲ │                           │
//!   clients ──▶ rpc ───┘ └── progress ──▶ rpc ◀──────┘ snapshots       the API reads database snapshots
//! ```
//!
//! Where to begin: [`config`] has the settings, and [`spawn`] starts a node. `driver.rs` is the main loop, and
//! [`store`] is the database. `rpc/` serves the API that `api/proto/taonet/v1/node.proto` describes, and [`client`] is
//! the client for it. `examples/small_node.rs` shows how to embed a node in a program of your own.
//!
//! A first reader can skip two folders. `endpoints/` serves the official SDK, Ethereum's tools and browsers.
//! `operations/` has health, logs and the aids for development.
//!
//! A crate that depends on this one needs the following lines in its workspace's `Cargo.toml`, with the source from
//! which it takes taonet. Without them, cargo compiles the public `librocksdb-sys`, which needs libclang and takes
//! longer than everything else together. A subnet from `taonet init` does not depend on this crate, and needs no patch.
//!
//! ```toml
//! [patch.crates-io]
//! librocksdb-sys = { git = "URL" }    # or { path = "CHECKOUT/node/librocksdb-sys" }
//! ```

pub mod cli;
pub mod config;
mod driver;
mod endpoints;
pub mod error;
pub mod node;
mod operations;
mod rpc;
pub mod store;

pub use driver::last_signed::{last_signed_in, read_last_signed};
pub use endpoints::{page, substrate};
pub use operations::{calls::inner::find_call, directory, health, neuron_links, team};
pub use operations::{links, refusals, telemetry};
pub use taonet_api::client;

pub use config::{NodeConfig, Settings};
pub use error::Error;
pub use node::{Handle, run, spawn};
pub use operations::permissions::Permission;
