//! Finds out whether the program of a validator is older than its subnet's `weights_version_key` allows.
//!
//! Only what the program has sent since its last start counts, because it may have been updated.
//!
//! Rules:
//! 1. The version is that of its last weights, or else that of weights which a node has refused for their version.
//! 2. A commit hides the version. Such a validator counts as outdated from the block in which the subnet's key was
//!    raised until its next commit, because an outdated program may stop sending.

use crate::{
    base::unwritable,
    disk::NeuronRecord,
    observe::nodes::calls::{MAX_CALLS, Row, Wanted},
};
use serde::{Deserialize, Serialize};
use serde_json::json;
use taonet_api::{ApiError, Client, proto::Neuron};
use taonet_chain::{CallError, Code, params::ParamId};
use taonet_support::files;

/// When a program was started.
#[derive(Default, Serialize, Deserialize)]
struct Start {
    height: u64,
    /// How often its earlier run has been refused at that height.
    #[serde(default)]
    refusals: u64,
}

impl Start {
    fn of(validator: &NeuronRecord) -> Start {
        let text = files::read_own(&validator.folder().version_key_at_start()).ok();
        text.and_then(|text| serde_json::from_str(&text).ok()).unwrap_or_default()
    }
}

/// The height at which a validator was last restarted, or 0.
pub(super) fn start_height(validator: &NeuronRecord) -> u64 {
    Start::of(validator).height
}

/// Notes that a validator starts again at this height.
pub(crate) async fn note_start(validator: &NeuronRecord, height: u64) -> Result<(), ApiError> {
    let refusals = times(&refused(validator, height).await?);
    let text = json!(Start { height, refusals }).to_string();
    files::replace(&validator.folder().version_key_at_start(), text.as_bytes()).map_err(unwritable)
}

/// Whether a validator's version is known to be too low. `own` is its row of the metagraph.
pub(crate) async fn is_outdated(
    client: &Client,
    validator: &NeuronRecord,
    own: &Neuron,
) -> Result<bool, ApiError> {
    let needed: u64 = client.parameter(Some(validator.netuid), ParamId::weights_version_key).await?;
    if needed == 0 {
        return Ok(false);
    }

    let start = Start::of(validator);

    // If it has set no weights in this run, only the refusals of this run tell its version.
    if own.last_update <= start.height.max(own.registered_at) {
        let refused = refused(validator, start.height).await?;
        if times(&refused) <= start.refusals {
            return Ok(false);
        }

        let newest = refused.iter().max_by_key(|call| call.last_block);
        return Ok(newest.is_some_and(|call| version(call).unwrap_or(0) < needed));
    }

    // Otherwise take the version of its last weights. A commit hides that, so assume the key that was required then.
    let last_version = async {
        let accounts = vec![validator.account()?];
        let block = own.last_update;
        let sent =
            Wanted { accounts, since: block, until: Some(block), last: MAX_CALLS }.at_node(client).await?;
        let mut executed = sent.calls.iter().filter(|call| call.counted_in == Some(block));
        match executed.next_back().and_then(version) {
            Some(version) => Ok(version),
            None => client.at(block).parameter(Some(validator.netuid), ParamId::weights_version_key).await,
        }
    };

    match last_version.await {
        // The node has dropped that block.
        Err(error) if error.code == Code::NotFound => Ok(false),
        version => Ok(version? < needed),
    }
}

/// The version key in a call's arguments. A batched call has a list of them, of which the first counts.
fn version(call: &Row) -> Option<u64> {
    let key = &call.arguments["version_key"];
    key.as_u64().or_else(|| key[0].as_u64()).or_else(|| call.arguments["version_keys"][0].as_u64())
}

/// The weights that any node has refused for their version after the block at `height`.
async fn refused(validator: &NeuronRecord, height: u64) -> Result<Vec<Row>, ApiError> {
    let wanted =
        Wanted { accounts: vec![validator.account()?], since: height + 1, until: None, last: MAX_CALLS };
    let mut calls = wanted.in_network(&validator.network()?).await?.calls;
    let name = CallError::IncorrectWeightVersionKey.name();
    calls.retain(|call| call.error.as_ref().is_some_and(|error| error.name == name));
    Ok(calls)
}

/// The total number of refusals. A node lists a repeated refusal once, with a count.
fn times(calls: &[Row]) -> u64 {
    calls.iter().map(|call| u64::from(call.count.max(1))).sum()
}
