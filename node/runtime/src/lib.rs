//! Presents the chain the way that Bittensor's tools expect it. Substrate calls this part of a node its *runtime*.
//!
//! Tools learn everything from the `metadata`: the calls that they can sign ([`taonet_chain::extrinsic`]), the
//! `storage` that they can read, the runtime `apis`, the `events`, `errors` and `constants`. Names are subtensor's,
//! and what taonet lacks is listed in `not_modelled`. The node's endpoint ([`taonet_node::substrate`])
//! receives the requests, and [`Subtensor`] computes the answers.
//!
//! The client side is [`Download::fork`]: it reads a subnet from a node of taonet or of subtensor.
//!
//! This crate compiles without optimizations. The node must not depend on it, because the compiler would then use this
//! crate's slow copies of generic functions in the node too.

mod apis;
mod constants;
mod errors;
mod events;
mod extensions;
mod fork;
mod metadata;
mod not_modelled;
mod old_rules;
mod params;
mod proxies;
mod storage;

use taonet_api::ApiError;
use taonet_chain::{
    extrinsic::codec::Encode,
    state::{StateRead, movements::Movement},
};
use taonet_node::substrate::{BlockState, Runtime};

pub use fork::{Check, Compared, Difference, Download};

/// The runtime that imitates subtensor, the runtime of Bittensor's mainnet.
pub struct Subtensor;

impl Runtime for Subtensor {
    fn metadata(&self, version: u32, slot_ms: u64) -> Option<Vec<u8>> {
        metadata::metadata(version, slot_ms)
    }

    fn metadata_at(&self, at: &BlockState<'_>, version: u32) -> Option<Vec<u8>> {
        metadata::metadata_at(at, version)
    }

    fn call(&self, at: &BlockState<'_>, method: &str, arguments: &[u8]) -> Result<Vec<u8>, ApiError> {
        apis::call(at, method, arguments)
    }

    fn value(&self, at: &BlockState<'_>, key: &[u8]) -> Option<Vec<u8>> {
        storage::value(at, key)
    }

    fn earlier_block(&self, at: &BlockState<'_>, key: &[u8]) -> Option<u64> {
        storage::earlier_block(at, key)
    }

    fn check_key(&self, at: &BlockState<'_>, key: &[u8]) -> Result<(), ApiError> {
        storage::records::check(at, key)
    }

    fn events(&self, at: &BlockState<'_>, before: &dyn StateRead, movements: &[Movement]) -> Option<Vec<u8>> {
        Some(events::of_block(at, Some((before, movements))).encode())
    }

    fn keys(&self, at: &BlockState<'_>, prefix: &[u8], after: Option<&[u8]>, limit: usize) -> Vec<Vec<u8>> {
        storage::keys(at, prefix, after, limit)
    }
}
