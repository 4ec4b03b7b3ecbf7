//! Forks a subnet: reads its state from a subtensor or taonet node, and builds a genesis from that state.
//!
//! Everything is read at one finalized block: the runtime version, the metadata, and the storage values. The [`source`]
//! holds them, and checks each storage item against the metadata.
//!
//! There is no list of the keys to download. Instead, the [`conversion`] runs on the values that are known so far, and
//! records the key of each value that it lacks. The fork fetches all of these together and converts again, until
//! nothing is missing. This takes few requests. The number of values and their total size are limited.
//!
//! A [`Download`] passes each page of values to its caller before it requests the next, so that the caller can save the
//! page and resume later.
//!
//! A [`check`] forks the subnet just before its last epoch, runs the next block, and compares it with the source's.
//!
//! Start at `Download::fork`, which chooses the block. `Download::copy` has the loop, and `convert` is one attempt.
//! The `Reader` sends all requests, and does the pacing and the retries.
//!
//! A saved download is a sequence of pages, each the SCALE encoding of a block hash and some `Values`. `copy` and
//! `fetch` write this format, and `Download::from_pages` reads it.

mod baskets;
mod check;
mod conversion;
mod dissolution;
mod effect;
mod emission;
mod flow;
mod harmless;
mod market;
mod neurons;
mod params;
mod record;
mod schema;
mod source;
mod supply;
#[cfg(test)]
mod tests;

pub use check::{Check, Compared, Difference};

use crate::storage;
use futures::future::LocalBoxFuture;
use source::Source;
use std::collections::BTreeMap;
use taonet_api::api_error::{ApiError, ErrorName};
use taonet_chain::{
    Code, Genesis,
    extrinsic::codec::{Decode, Encode},
};
use taonet_node::substrate::{Progress, Reader};

/// The maximum number of values to read: far more than a full subnet needs, even in a network of a thousand subnets.
const MAX_VALUES: usize = 400_000;

/// The maximum total length of the values: many times the weights and bonds of a full subnet.
const MAX_BYTES: usize = 128 << 20;

/// Values of the state, by their raw keys. `None` means that the source has no value for the key. A key that has not
/// been fetched is not in the map.
type Values = BTreeMap<Vec<u8>, Option<Vec<u8>>>;

/// What a fork has read.
#[derive(Default)]
pub struct Download {
    /// The hash of the block.
    block: String,
    values: Values,
    /// Whether the fork has resumed an earlier download, at the block of that download.
    pub is_resumed: bool,
    /// Whether nothing is left to read.
    pub is_complete: bool,
    /// An incomplete genesis, if the fork has read all that it could and has then failed.
    pub draft: Option<Genesis>,
}

impl Download {
    /// Restores a download from the pages that [`Download::fork`] has saved. Stops at the first incomplete page.
    pub fn from_pages(mut bytes: &[u8]) -> Option<Download> {
        let (block, mut values) = <(String, Values)>::decode(&mut bytes).ok()?;

        while let Ok((page_block, page)) = <(String, Values)>::decode(&mut bytes)
            && page_block == block
        {
            values.extend(page);
        }

        Some(Download { block, values, ..Download::default() })
    }

    /// The genesis of a development network that continues a subnet, from the block `height` if one is given.
    /// `progress` learns how many values are read and wanted, and when the node makes the fork wait.
    ///
    /// With a `height`, this download is resumed if it is of that block. Without one, it is resumed if the node still
    /// has the state of its block. `save` is called with each page; when resuming, the first page has all earlier
    /// values.
    pub fn fork<'a>(
        &'a mut self,
        url: &'a str,
        netuid: u16,
        height: Option<u64>,
        progress: &'a mut dyn FnMut(&Progress),
        save: &'a mut dyn FnMut(&[u8]),
    ) -> LocalBoxFuture<'a, Result<Genesis, ApiError>> {
        // Without the box, the future would be compiled in the caller's crate, with needless optimizations.
        Box::pin(async move {
            let mut node = Reader::open(url, progress).await?;

            let Some(height) = height else {
                // Any value that was downloaded before serves to test whether the node still has that state.
                let known = self.values.iter().find_map(|(key, value)| Some((key, value.as_ref()?)));
                if let Some((key, value)) = known {
                    self.is_resumed = node.return_to(&self.block, key, value).await?;
                }
                return Ok(self.copy(&mut node, url, netuid, save).await?.0);
            };

            go_to_named(&mut node, url, height).await?;
            self.is_resumed = self.block == node.block();
            let copied = self.copy(&mut node, url, netuid, save).await;
            Ok(copied.map_err(|error| naming_block(error, url, height, LATER_BLOCK))?.0)
        })
    }

    /// Copies the subnet at the block that `node` is reading. Also returns what was read.
    async fn copy(
        &mut self,
        node: &mut Reader<'_>,
        url: &str,
        netuid: u16,
        save: &mut dyn FnMut(&[u8]),
    ) -> Result<(Genesis, Source), ApiError> {
        let mut source = Source::new(node.spec_version().await?, &node.metadata().await?)?;

        let earlier = std::mem::take(&mut self.values);
        if self.is_resumed {
            save(&(node.block(), &earlier).encode());
            source.values = earlier;
        }

        // Convert, fetch what was missing, and repeat.
        let mut genesis = loop {
            check_size(url, &source, 0)?;
            match convert(&source, netuid) {
                Ok(Attempt::Missing(keys)) => fetch(node, url, &mut source, &keys, save).await?,
                Ok(Attempt::Complete(genesis)) => break Ok(*genesis),
                Err(error) => break Err(error),
            }
        };

        self.is_complete = true;
        self.draft = source.draft.take();
        for copy in genesis.iter_mut().chain(&mut self.draft) {
            copy.source.block_hash = Some(node.block().to_owned());
        }

        Ok((genesis?, source))
    }
}

/// Adds the values of `keys` to `source`.
async fn fetch(
    node: &mut Reader<'_>,
    url: &str,
    source: &mut Source,
    mut keys: &[Vec<u8>],
    save: &mut dyn FnMut(&[u8]),
) -> Result<(), ApiError> {
    while !keys.is_empty() {
        check_size(url, source, keys.len())?;
        let page = node.page(&mut keys).await?;
        save(&(node.block(), &page).encode());
        source.values.extend(page);
    }
    Ok(())
}

/// The number of the block that `node` is reading, according to the state.
async fn number(node: &mut Reader<'_>) -> Result<u64, ApiError> {
    let key = [storage::raw_key("System", "Number", &[])];
    let value = node.page(&mut &key[..]).await?.into_values().flatten().next().unwrap_or_default();
    Ok(u32::decode(&mut &*value).unwrap_or_default().into())
}

/// Moves `node` from the last finalized block to the one that the user has named.
async fn go_to_named(node: &mut Reader<'_>, url: &str, height: u64) -> Result<(), ApiError> {
    let last = number(node).await?;
    if height > last {
        let sentence = format!("block {height} is not final yet: the finalized head of {url} is {last}");
        return Err(ApiError::not_found(sentence, "Specify that block or an earlier one, or omit --block."));
    }
    go_to(node, height).await.map_err(|error| naming_block(error, url, height, LATER_BLOCK))
}

/// What a user can do instead of naming an archive node, if `--block` names a pruned state.
const LATER_BLOCK: &str = "Or specify a later block.";

/// Moves `node` to a final block. Some nodes answer queries for a pruned state as if it were empty, so this also checks
/// that the state contains the right block number.
async fn go_to(node: &mut Reader<'_>, height: u64) -> Result<(), ApiError> {
    if node.go_to(height).await? && number(node).await? == height {
        Ok(())
    } else {
        Err(ApiError::named(Code::Unknown, ErrorName::StateDiscarded, "", ""))
    }
}

/// If the error is about a pruned state, adds the block to its message. `otherwise` is a second hint on what to do.
fn naming_block(error: ApiError, url: &str, height: u64, otherwise: &str) -> ApiError {
    if !error.is(ErrorName::StateDiscarded) {
        return error;
    }
    let sentence = format!("{url} has pruned the state at block {height}, or never had it");
    let remedy = format!(
        "Use an archive node, which keeps every state: wss://archive.chain.opentensor.ai:443, or a network that was \
         started with `taonet up --archive`. {otherwise}"
    );
    ApiError { sentence, remedy, ..error }
}

/// Fails if the values of `source`, together with the `wanted` ones that are still to come, exceed the limits.
fn check_size(url: &str, source: &Source, wanted: usize) -> Result<(), ApiError> {
    let bytes: usize = source.values.values().flatten().map(Vec::len).sum();
    if source.values.len().saturating_add(wanted) > MAX_VALUES || bytes > MAX_BYTES {
        let sentence = format!("{url} returned more data about the subnet than Bittensor's limits allow");
        return Err(ApiError::invalid(sentence, "Use a different node."));
    }
    Ok(())
}

/// The result of one attempt to convert the source.
enum Attempt {
    Complete(Box<Genesis>),
    /// The conversion needs the values of these keys.
    Missing(Vec<Vec<u8>>),
}

/// Tries to build the genesis from the values that are known so far.
fn convert(source: &Source, netuid: u16) -> Result<Attempt, ApiError> {
    // Every attempt writes its notes anew.
    source.notes.take();
    source.forked.set(netuid);

    // Which items must exist depends on the runtime, so nothing else is read until the runtime is known.
    let genesis = source.version().map(|_| conversion::genesis(source, netuid));
    source.check_age()?;

    // While values are missing, the conversion has used defaults, so its result and its errors mean nothing yet.
    // `check` is called anyway, because it also clears the problems that this attempt has recorded.
    let checked = source.check();
    let missing: Vec<Vec<u8>> = source.missing.take().into_iter().collect();
    if !missing.is_empty() {
        return Ok(Attempt::Missing(missing));
    }

    let no_runtime =
        || ApiError::invalid("the source network did not report a runtime version", "Use a different node.");
    let mut genesis = match genesis.unwrap_or_else(|| Err(no_runtime())) {
        Ok(genesis) => genesis,
        Err(error) => {
            // An unreadable item may be the cause of this error, so it is reported first.
            checked?;
            return Err(error);
        }
    };

    let broken = |error| {
        ApiError::invalid(
            format!("failed to start the fork of subnet {netuid}: {error}"),
            "Fork a different block or subnet.",
        )
    };
    let Err(error) = checked.and_then(|()| genesis.build().map_err(broken)) else {
        return Ok(Attempt::Complete(Box::new(genesis)));
    };

    // The genesis is faulty. Keep it as a draft, with a note on what is wrong, so that the user can correct it.
    let record = genesis.fork.get_or_insert_default();
    record.notes.insert(0, format!("This fork is incomplete: {}.", error.sentence.trim_end_matches('.')));
    source.draft.set(Some(genesis));
    Err(error)
}
