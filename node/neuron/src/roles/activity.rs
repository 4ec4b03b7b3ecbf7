//! What a neuron is doing. Scenarios and tests read it, to make each block wait for the neuron.

use super::protocol::{MAX_BODY_BYTES, exchange};
use axum::{body::Body, http::Request};
use serde::{Deserialize, Serialize};
use std::time::Duration;

/// The HTTP path of the activity. The validator serves it on the same port as `/scores`.
pub(super) const PATH: &str = "/activity";

/// What a neuron is doing.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Activity {
    /// The last block that it has seen.
    pub height: Option<u64>,
    /// Whether it waits for answers of miners.
    pub is_asking: bool,
    /// Whether it has weights that are in no block yet.
    pub is_setting_weights: bool,
    /// How many of a miner's address and commitment are still being prepared, or wait for a block.
    #[serde(skip)]
    pub publications: usize,
    /// How many times in a row a validator's weights were not set.
    #[serde(skip)]
    pub failed_weights: u64,
}

impl Activity {
    /// Asks the validator that shows its scores at this URL. `None` if it does not answer, as while it starts.
    pub async fn read(scores: &str) -> Option<Activity> {
        let request = Request::get(format!("{}{PATH}", scores.trim_end_matches("/scores")));
        let response = exchange(request, Body::empty(), Duration::from_secs(2), MAX_BODY_BYTES).await.ok()?;
        serde_json::from_slice(response.body()).ok()
    }
}
