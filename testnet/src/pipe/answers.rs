//! The pipe's answers. Python reads each field by its name, so the order of the fields does not matter.
//!
//! A struct that has the name of a Python class has that class's fields, which the Python reference explains.

use super::neuron_details::NeuronDetails;
use serde::Serialize;
use serde_json::{Map, Value};
use std::collections::BTreeMap;
use taonet_api::ApiError;
use taonet_chain::{AccountId, encoding::expect_serialized, params::Unit};

pub(super) type Answer = Result<Json, ApiError>;

/// A result as JSON text. Going through a [`Value`] would allocate the name of each field of each row.
pub(super) struct Json(pub(super) String);

pub(super) fn encode(result: impl Serialize) -> Json {
    Json(expect_serialized(serde_json::to_string(&result)))
}

/// The name of a neuron, from that of its hotkey. The hotkey is called `owner.hot` if `owner` already means a coldkey.
pub(super) fn neuron_name(hotkey: &str) -> String {
    hotkey.trim_end_matches(".hot").to_owned()
}

#[derive(Serialize)]
pub(super) struct Metagraph {
    pub(super) height: u64,
    pub(super) epochs: u64,
    pub(super) price: f64,
    pub(super) neurons: Vec<Neuron>,
}

#[derive(Serialize)]
pub(super) struct Neuron {
    pub(super) uid: u32,
    pub(super) name: String,
    pub(super) hotkey: String,
    pub(super) coldkey: String,
    pub(super) validator_permit: bool,
    pub(super) last_update: u64,
    pub(super) axon: Option<String>,
    pub(super) registered_at: u64,
    pub(super) active: bool,
    pub(super) is_owner: bool,
    #[serde(flatten)]
    pub(super) metrics: NeuronMetrics,
    #[serde(flatten)]
    pub(super) details: Option<NeuronDetails>,
}

/// The fields that [`Neuron`] and [`EpochRow`] share.
#[derive(Serialize)]
pub(super) struct NeuronMetrics {
    pub(super) stake: f64,
    pub(super) emission: f64,
    pub(super) incentive: f64,
    pub(super) dividends: f64,
    pub(super) consensus: f64,
    pub(super) validator_trust: f64,
}

#[derive(Serialize)]
pub(super) struct EpochRow {
    pub(super) epoch: u64,
    pub(super) height: u64,
    pub(super) price: f64,
    pub(super) uid: u32,
    pub(super) name: String,
    #[serde(flatten)]
    pub(super) metrics: NeuronMetrics,
    pub(super) received: f64,
    pub(super) withheld: f64,
    pub(super) owner_cut: f64,
}

#[derive(Serialize)]
pub(super) struct Payment {
    pub(super) epoch: u64,
    pub(super) height: u64,
    pub(super) neuron: String,
    pub(super) kind: &'static str,
    pub(super) alpha: f64,
    pub(super) received: bool,
}

#[derive(Serialize)]
pub(super) struct Stake {
    pub(super) owner: String,
    pub(super) neuron: String,
    pub(super) alpha: f64,
    pub(super) tao: f64,
    pub(super) worth: f64,
    pub(super) collateral: f64,
    pub(super) note: &'static str,
}

#[derive(Serialize)]
pub(super) struct Event {
    pub(super) height: u64,
    pub(super) name: String,
    pub(super) fields: Map<String, Value>,
}

/// A neuron's weights or bonds.
#[derive(Serialize)]
pub(super) struct MatrixRow {
    pub(super) name: String,
    /// Each UID with its value.
    pub(super) values: Vec<(u16, u16)>,
}

#[derive(Serialize)]
pub(super) struct Parameter {
    pub(super) name: &'static str,
    pub(super) unit: Unit,
    /// The integer that means 1, for an amount or a ratio.
    pub(super) one: Option<u64>,
    pub(super) text: String,
}

#[derive(Serialize)]
pub(super) struct ParameterUnit {
    pub(super) unit: Unit,
    pub(super) one: Option<u64>,
    pub(super) of_network: bool,
}

#[derive(Serialize)]
pub(super) struct Participant {
    pub(super) coldkey: String,
    pub(super) is_development: bool,
    pub(super) is_node: bool,
}

/// The coldkey that owns a hotkey.
#[derive(Serialize)]
pub(super) struct Owner {
    pub(super) address: AccountId,
    pub(super) uri: Option<String>,
}

/// Asks Python for the scores of validators. The maps are by netuid.
#[derive(Serialize)]
pub(super) struct ScoreRequest<'a> {
    pub(super) block: u64,
    pub(super) validators: Vec<DueValidator<'a>>,
    /// Only the subnets whose neurons have changed since Python last saw them.
    pub(super) metagraphs: BTreeMap<u16, Metagraph>,
    pub(super) stakes: BTreeMap<u16, Stakes>,
    pub(super) min_allowed_weights: BTreeMap<u16, u16>,
}

/// A validator whose scores are awaited. Python returns them under its `number`.
#[derive(Serialize)]
pub(super) struct DueValidator<'a> {
    pub(super) number: usize,
    pub(super) name: &'a str,
    pub(super) netuid: u16,
}

/// Columns by UID. They are sent in every epoch, where an object for each neuron would repeat the keys.
#[derive(Serialize)]
pub(super) struct Stakes {
    pub(super) stake: Vec<f64>,
    pub(super) validator_permit: Vec<bool>,
}

/// Columns by UID: each neuron, and the alpha that it has received in the last epoch.
#[derive(Serialize)]
pub(super) struct Rewards {
    pub(super) name: Vec<String>,
    pub(super) alpha: Vec<f64>,
}
