//! A runnable node: its storage, its gRPC API, and the loop that drives the replica (the consensus state machine). This
//! crate also has the miner and validator processes.
//!
//! ```text
//!  peers ──▶ p2p ──▶ driver ──▶ Replica::step ──▶ store (RocksDB)      only the driver's thread writes
//!                      ▲ │                           │
//!   clients ──▶ rpc ───┘ └── progress ──▶ rpc ◀──────┘ snapshots       the API reads database snapshots
//! ```
//!
//! Where to begin: [`config`] has the settings, and [`spawn`] starts a node. `driver.rs` is the main loop, and
//! [`store`] is the database. `rpc/` serves the API that `proto/taonet/v1/node.proto` describes, and [`client`] is the
//! client for that API. [`roles`] has the miner and the validator of a subnet. `examples/small_node.rs` is a whole
//! node in one file.
//!
//! A first reader can skip three folders. `endpoints/` serves the official SDK, Ethereum's tools and browsers.
//! `operations/` has health, logs and the aids for development. `system/` has files, ports and connections.
//!
//! A crate that depends on this one needs the following lines in its workspace's `Cargo.toml`, with the source from
//! which it takes taonet. `taonet init` writes them. Without them, cargo compiles the public `librocksdb-sys`, which
//! needs libclang and takes longer than everything else together.
//!
//! ```toml
//! [patch.crates-io]
//! librocksdb-sys = { git = "URL" }    # or { path = "CHECKOUT/node/librocksdb-sys" }
//! ```

pub mod api_error;
pub mod btauth;
pub mod cli;
pub mod client;
pub mod config;
mod driver;
mod endpoints;
pub mod error;
pub mod node;
mod operations;
pub mod roles;
mod rpc;
pub mod store;
mod system;

#[doc(hidden)]
pub use driver::last_signed::last_signed_in;
pub use endpoints::{page, substrate};
#[doc(hidden)]
pub use operations::{calls::inner::find_call, health, neuron_links, team};
pub use operations::{links, refusals, telemetry};
pub use system::files;
#[doc(hidden)]
pub use system::{log_marks, network_id::NetworkId, pid_note, ports};

/// The messages of the API. `proto/generate` generates them from `proto/taonet/v1`.
pub mod proto {
    #![allow(missing_docs, unreachable_pub, clippy::all)]
    include!("../proto/taonet.v1.rs");

    #[doc(hidden)]
    pub use {AuthoritySetChanges as Turns, ListAuthoritySetChangesRequest as ListTurnsRequest};

    /// The description of the API, which gRPC reflection serves.
    pub(crate) const DESCRIPTOR: &[u8] = include_bytes!("../proto/taonet.v1.bin");
}

#[cfg(test)]
#[test]
fn the_generated_code_is_up_to_date() {
    use sha2::{Digest, Sha256};
    let descriptions = [
        include_str!("../proto/taonet/v1/node.proto"),
        include_str!("../proto/taonet/v1/links.proto"),
        include_str!("../proto/taonet/v1/calls.proto"),
    ];
    let hash = hex::encode(Sha256::digest(descriptions.concat()));
    let code = include_str!("../proto/taonet.v1.rs");
    let command = "cargo run --manifest-path node/proto/generate/Cargo.toml --example generate";
    let header = code.lines().next().expect("a first line");
    assert!(header.ends_with(&hash), "a description has changed: run `{command}`");
}

#[cfg(test)]
#[path = "../../chain/tests/fuzz/engine.rs"]
mod fuzzing;

pub use api_error::ApiError;
#[doc(hidden)]
pub use api_error::ErrorName;
pub use client::{Client, Signer};
pub use config::{Config, NodeFile};
pub use error::Error;
pub use node::{Handle, run, spawn};
pub use operations::telemetry::Progress;

#[doc(hidden)]
mod old_names;
#[doc(hidden)]
pub use old_names::{Fault, fault};
