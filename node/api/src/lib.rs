//! Internal: no stable API. What a node and its clients share: the gRPC API, its client and its errors.
//!
//! The folder `proto` describes the API, and [`client`] calls it. The other modules have what both ends of a connection
//! need: errors, credentials, and the limits of a server.

#![allow(missing_docs, reason = "many items are public only so that the node and the neurons can use them")]

pub mod api_error;
pub mod client;
pub mod connections;
pub mod error;
pub mod guard;
pub mod links;
pub mod network_id;
pub mod secrets;
pub mod trusted_block;

/// The messages of the API. `proto/generate` generates them.
pub mod proto {
    #![allow(unreachable_pub, clippy::all, clippy::too_many_lines)]
    include!("../proto/taonet.v1.rs");
}

pub use {
    api_error::{ApiError, ErrorName},
    client::{Client, Signer},
    error::Error,
};

/// The description of the API that the reflection service sends.
pub const DESCRIPTOR: &[u8] = include_bytes!("../proto/taonet.v1.bin");

#[cfg(test)]
#[test]
fn the_generated_code_is_up_to_date() {
    use sha2::{Digest, Sha256};
    let descriptions = [
        include_str!("../proto/taonet/v1/node.proto"),
        include_str!("../proto/taonet/v1/links.proto"),
        include_str!("../proto/taonet/v1/calls.proto"),
        include_str!("../proto/internal.proto"),
    ];
    let hash = hex::encode(Sha256::digest(descriptions.concat()));
    let code = include_str!("../proto/taonet.v1.rs");
    let command = "cargo run --manifest-path node/api/proto/generate/Cargo.toml --example generate";
    let header = code.lines().next().expect("a first line");
    assert!(header.ends_with(&hash), "a description has changed: run `{command}`");
}
