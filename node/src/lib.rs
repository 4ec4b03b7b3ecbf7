//! A runnable node: storage, gRPC API, roles, and the loop that drives the replica.
//!
//! ```text
//!  peers ──▶ p2p ──▶ driver ──▶ Replica::step ──▶ store (RocksDB)      one writer: the driver's thread
//!                      ▲ │                           │
//!   clients ──▶ rpc ───┘ └── progress ──▶ rpc ◀──────┘ snapshots       readers: errors as values
//! ```
//!
//! Where to begin: [`config`] has the settings, [`spawn`] starts a node, `driver.rs` is the loop, [`store`] is the
//! database, `rpc/` serves clients (`proto/taonet/v1/node.proto` describes the API), and [`client`] is a client for it.
//! [`roles`] has the miner and the validator of a subnet.

pub mod api_error;
pub mod btauth;
pub mod cli;
pub mod client;
pub mod config;
pub mod error;
mod ethereum;
pub mod files;
mod json_rpc;
pub mod links;
pub mod node;
pub mod page;
pub mod roles;
pub mod store;
pub mod substrate;
pub mod telemetry;

mod connections;
mod driver;
mod rpc;

/// The messages of the API. `proto/generate` generates them from `proto/taonet/v1`.
pub mod proto {
    #![allow(missing_docs, unreachable_pub, clippy::all)]
    include!("../proto/taonet.v1.rs");

    /// The description of the API, which gRPC reflection serves.
    pub(crate) const DESCRIPTOR: &[u8] = include_bytes!("../proto/taonet.v1.bin");
}

#[cfg(test)]
#[test]
fn the_generated_code_is_up_to_date() {
    use sha2::{Digest, Sha256};
    let descriptions =
        [include_str!("../proto/taonet/v1/node.proto"), include_str!("../proto/taonet/v1/links.proto")];
    let hash = hex::encode(Sha256::digest(descriptions.concat()));
    let code = include_str!("../proto/taonet.v1.rs");
    let command = "cargo run --manifest-path node/proto/generate/Cargo.toml";
    assert!(code.starts_with(&format!("// {hash}\n")), "a description has changed: run `{command}`");
}

#[cfg(test)]
#[path = "../../chain/tests/fuzz/engine.rs"]
mod fuzzing;

pub use api_error::ApiError;
pub use client::{Client, Signer};
pub use config::{Config, NodeFile};
pub use error::Error;
pub use node::{Handle, run, spawn};
pub use telemetry::Progress;
