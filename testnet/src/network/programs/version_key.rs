//! Finds out whether the program of a validator is older than its subnet's `weights_version_key` allows.
//!
//! Only what the program has sent since its last start counts, because it may have been updated.
//!
//! Rules:
//! 1. The version is that of its last weights, or else that of weights which a node has refused for their version.
//! 2. A commit hides the version. Such a validator counts as outdated from the block in which the subnet's key was
//!    raised until its next commit, because an outdated program may stop sending.

use super::on_chain::parameter;
use crate::network::stored::record::{NeuronRecord, Record};
use serde::{Deserialize, Serialize};
use std::{
    fs::{self, File},
    io::{self, Read, Seek, SeekFrom},
    path::Path,
};
use taonet_chain::{CallError, Code};
use taonet_node::{ApiError, Client, files, proto::Neuron};

const PARAMETER: &str = "weights_version_key";

/// The file in a neuron's folder with its [`Start`]. A program that has never been restarted has none.
const FILE: &str = "started.json";

/// How many bytes from the end of a node's log are searched.
const SEARCHED_BYTES: u64 = 1 << 20;

/// When a program was started: the height, and the length of each node's log.
#[derive(Default, Serialize, Deserialize)]
struct Start {
    height: u64,
    logs: Vec<u64>,
}

/// Notes that a neuron starts again at this height.
pub(crate) fn note_start(record: &Record, neuron: &NeuronRecord, height: u64) -> io::Result<()> {
    let logs = record.nodes.iter().map(|node| fs::metadata(&node.log).map_or(0, |log| log.len())).collect();
    files::replace(&neuron.log.with_file_name(FILE), &serde_json::to_vec(&Start { height, logs })?)
}

/// Whether a validator's version is known to be too low. `own` is its row of the metagraph.
pub(crate) async fn is_outdated(
    client: &Client,
    validator: &NeuronRecord,
    own: &Neuron,
) -> Result<bool, ApiError> {
    let needed = parameter(client, validator.netuid, PARAMETER).await?;
    if needed == 0 {
        return Ok(false);
    }
    let start = files::read_own(&validator.log.with_file_name(FILE)).ok();
    let start: Start = start.and_then(|text| serde_json::from_str(&text).ok()).unwrap_or_default();
    if own.last_update <= start.height.max(own.registered_at) {
        return Ok(refused_version(validator, &start).is_some_and(|version| version < needed));
    }
    let version = async {
        let mut sent = client.block_at(own.last_update).await?.transactions;
        sent.retain(|one| one.signer == validator.hotkey && one.error.is_none());
        match sent.iter().rev().find_map(|one| version_in(&one.arguments_json)) {
            Some(version) => Ok(version),
            None => parameter(&client.at(own.last_update), validator.netuid, PARAMETER).await,
        }
    };
    match version.await {
        // The node has dropped that block.
        Err(error) if error.code == Code::NotFound => Ok(false),
        version => Ok(version? < needed),
    }
}

/// The version key among the arguments of a call, or of a call inside it.
fn version_in(arguments: &str) -> Option<u64> {
    arguments.rsplit_once("\"version_key\":")?.1.split([',', '}']).next()?.parse().ok()
}

/// The version of the last weights that were refused for it; 0 if the log has cut it off.
fn refused_version(validator: &NeuronRecord, start: &Start) -> Option<u64> {
    let record = Record::read(validator.log.ancestors().nth(2)?).ok()?;
    let error = CallError::IncorrectWeightVersionKey.name();
    record.nodes.iter().enumerate().find_map(|(index, node)| {
        let text = text_after(&node.log, start.logs.get(index).copied().unwrap_or(0)).ok()?;
        let line = text.lines().rfind(|line| line.contains(&validator.hotkey) && line.contains(error))?;
        Some(version_in(line).unwrap_or(0))
    })
}

/// What a log has got since it had this length. One that is shorter now has been emptied meanwhile.
fn text_after(log: &Path, earlier: u64) -> io::Result<String> {
    let (mut file, mut bytes) = (File::open(log)?, Vec::new());
    let length = file.metadata()?.len();
    file.seek(SeekFrom::Start(length.saturating_sub(SEARCHED_BYTES).max(if earlier > length {
        0
    } else {
        earlier
    })))?;
    file.take(SEARCHED_BYTES).read_to_end(&mut bytes)?;
    Ok(String::from_utf8_lossy(&bytes).into_owned())
}
