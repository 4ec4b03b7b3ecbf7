//! Forks a subnet: reads it from a node of the public network, or of one like this, and makes a genesis of it.
//!
//! Rules:
//! 1. Two methods are enough: one names the last final block, the other returns values of its state. Keys and types are
//!    those that [`super::storage`] declares.
//! 2. The [`conversion`] is a pure function of the known values. It notes which ones it lacks; these are fetched, and
//!    it runs again until nothing is missing. So there are few requests, and each value is named once.
//! 3. The number of values, the size of an answer and the time for it are limited.

mod connection;
mod conversion;
#[cfg(test)]
mod tests;

use super::storage;
use crate::api_error::ApiError;
use connection::Connection;
use parity_scale_codec::{Decode, DecodeAll, Encode};
use serde_json::json;
use std::{
    cell::RefCell,
    collections::{BTreeMap, BTreeSet},
};
use taonet_chain::{Code, Genesis};

/// Values of one request. The endpoint of this network accepts some thousands.
const PAGE: usize = 1_000;

/// The maximum number of values to read: far more than a full subnet in a network of a thousand has.
const MAX_VALUES: usize = 400_000;

/// The most bytes of all values: many times the weights and bonds of a full subnet.
const MAX_BYTES: usize = 32 << 20;

/// The genesis of a development network that continues a subnet. `progress` gets the number of values read so far.
///
/// # Errors
/// The node cannot be reached or read, or has no such subnet.
pub async fn fork_subnet(
    url: &str,
    netuid: u16,
    mut progress: impl FnMut(usize),
) -> Result<Genesis, ApiError> {
    let mut node = Connection::open(url).await?;
    let block = node.call("chain_getFinalizedHead", json!([])).await?;
    let (mut known, mut bytes) = (Known::default(), 0usize);
    loop {
        let genesis = conversion::genesis(&known, netuid);
        let missing: Vec<Vec<u8>> = known.missing.take().into_iter().collect();
        if missing.is_empty() {
            return known.unreadable.take().map_or(genesis, |name| Err(unreadable(&name))).and_then(checked);
        }
        for keys in missing.chunks(PAGE) {
            let values = node.values(keys, &block).await?;
            bytes = values.values().flatten().fold(bytes, |sum, value| sum.saturating_add(value.len()));
            known.values.extend(values);
            if known.values.len() > MAX_VALUES || bytes > MAX_BYTES {
                let sentence =
                    format!("{url} has more data about the subnet than a node of Bittensor can have");
                return Err(ApiError::invalid(sentence, "Name another node."));
            }
            progress(known.values.len());
        }
    }
}

/// The genesis, if block 0 can be built from it.
fn checked(genesis: Genesis) -> Result<Genesis, ApiError> {
    match genesis.build() {
        Ok(_) => Ok(genesis),
        Err(error) => {
            Err(ApiError::invalid(error, "Fork another subnet: this one breaks a rule of this program."))
        }
    }
}

fn unreadable(name: &str) -> ApiError {
    let sentence = format!("the value {name} of that network has another form than expected");
    let remedy = "That network is older or newer than this program; update it, or fork a network like it.";
    ApiError::new(Code::Unknown, "OtherForm", sentence, remedy)
}

/// Values of a chain's state by their raw keys, as far as they are known.
#[derive(Default)]
struct Known {
    values: BTreeMap<Vec<u8>, Option<Vec<u8>>>,
    /// The keys that were requested but are not fetched yet.
    missing: RefCell<BTreeSet<Vec<u8>>>,
    /// The name of a value that cannot be decoded.
    unreadable: RefCell<Option<String>>,
}

impl Known {
    /// An encoded value; `None` if there is none, or if it is not known yet. The name of the pallet can be left out.
    fn bytes(&self, name: &str, key: &impl Encode) -> Option<&[u8]> {
        let (pallet, item) = name.split_once('.').unwrap_or(("SubtensorModule", name));
        let raw = storage::raw_key(pallet, item, &key.encode());
        let value = self.values.get(&raw);
        if value.is_none() {
            self.missing.borrow_mut().insert(raw);
        }
        value?.as_deref()
    }

    /// A value; `None` if there is none, or if it is not known yet.
    fn find<V: Decode>(&self, name: &str, key: &impl Encode) -> Option<V> {
        let value = V::decode_all(&mut self.bytes(name, key)?);
        value.map_err(|_| self.unreadable.replace(Some(name.to_owned()))).ok()
    }

    /// A value whose default is that of its type.
    fn get<V: Decode + Default>(&self, name: &str, key: &impl Encode) -> V {
        self.find(name, key).unwrap_or_default()
    }
}
