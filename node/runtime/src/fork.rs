//! Forks a subnet: reads its state from a node of the public network or of taonet, and builds a genesis from that
//! state.
//!
//! Rules:
//! 1. Everything is read after one finalized block: the version of the runtime, its metadata, and values of the state.
//!    The [`source`] checks each item against the metadata.
//! 2. The [`conversion`] is a pure function of the known values. It records the keys of the values that it lacks. The
//!    fork fetches these and converts again, until no value is missing. So there are few requests, and the code
//!    needs no separate list of keys.
//! 3. The fork limits the number of values and their total length.

mod baskets;
mod conversion;
mod emission;
mod params;
mod record;
mod schema;
mod source;
#[cfg(test)]
mod tests;

use futures::future::LocalBoxFuture;
use source::Source;
use taonet_chain::Genesis;
use taonet_node::{
    api_error::ApiError,
    substrate::{Progress, Reader},
};

/// The maximum number of values to read: far more than a full subnet needs, even in a network of a thousand subnets.
const MAX_VALUES: usize = 400_000;

/// The maximum total length of the values: many times the weights and bonds of a full subnet.
const MAX_BYTES: usize = 32 << 20;

/// The genesis of a development network that continues a subnet. `progress` gets the number of values read so far.
///
/// # Errors
/// The node cannot be reached or read, or has no such subnet.
pub fn fork_subnet<'a>(
    url: &'a str,
    netuid: u16,
    progress: &'a mut dyn FnMut(usize),
) -> LocalBoxFuture<'a, Result<Genesis, ApiError>> {
    Box::pin(async move { read_subnet(url, netuid, &mut |now| progress(now.done)).await })
}

/// Like [`fork_subnet`], but `progress` also learns how many values are wanted, and when the node makes the fork wait.
///
/// # Errors
/// The same as for [`fork_subnet`].
pub fn fork_subnet_with<'a>(
    url: &'a str,
    netuid: u16,
    progress: &'a mut dyn FnMut(&Progress),
) -> LocalBoxFuture<'a, Result<Genesis, ApiError>> {
    // Without the box, the future would be compiled in the caller's crate, with needless optimizations.
    Box::pin(read_subnet(url, netuid, progress))
}

async fn read_subnet(
    url: &str,
    netuid: u16,
    progress: &mut dyn FnMut(&Progress),
) -> Result<Genesis, ApiError> {
    let mut node = Reader::open(url, progress).await?;
    let mut source = Source::new(node.spec_version().await?, &node.metadata().await?)?;
    let mut bytes = 0usize;
    loop {
        let missing = match convert(&source, netuid)? {
            Ok(genesis) => return Ok(genesis),
            Err(missing) => missing,
        };
        let mut keys = missing.as_slice();
        while !keys.is_empty() {
            let values = node.page(&mut keys).await?;
            bytes = values.values().flatten().fold(bytes, |sum, value| sum.saturating_add(value.len()));
            source.values.extend(values);
            if source.values.len().saturating_add(keys.len()) > MAX_VALUES || bytes > MAX_BYTES {
                let sentence =
                    format!("{url} has more data about the subnet than a node of Bittensor can have");
                return Err(ApiError::invalid(sentence, "Name another node."));
            }
        }
    }
}

/// The genesis, or the keys of the values that it still needs.
fn convert(source: &Source, netuid: u16) -> Result<Result<Genesis, Vec<Vec<u8>>>, ApiError> {
    source.notes.take();
    // Which items must exist depends on the runtime, so nothing else is read until the runtime is known.
    let genesis = source.version().map(|_| conversion::genesis(source, netuid));
    source.check()?;
    let missing: Vec<Vec<u8>> = source.missing.take().into_iter().collect();
    if !missing.is_empty() {
        return Ok(Err(missing));
    }
    let unnamed = || ApiError::invalid("that network names no runtime", "Name another node.");
    let genesis = genesis.ok_or_else(unnamed)??;
    match genesis.build() {
        Ok(_) => Ok(Ok(genesis)),
        Err(error) => {
            Err(ApiError::invalid(error, "Fork another subnet: this one breaks a rule of this program."))
        }
    }
}
