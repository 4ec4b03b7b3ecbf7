//! The view `blocks`: simulated nodes agree on blocks, while the viewer crashes them and cuts their links.
//!
//! The answer is the recording of a whole run, so the page can play and rewind it without asking again. For a new
//! action, the page adds that action to the URL, and the run is simulated again from the start.

use super::inputs::Inputs;
use serde_json::{Value, json};
use taonet_api::ApiError;
use taonet_simulator::sim::scripted::{MAX_ACTION_MS, MAX_ACTIONS, NO_ACTIONS, NODES, Script, record};

/// The largest seed, which keeps it easy to type and exact in JavaScript.
const MAX_SEED: u64 = 999_999;

pub(super) fn answer(inputs: &mut Inputs<'_>) -> Result<Value, ApiError> {
    let seed = inputs.number("seed", 1, 0..=MAX_SEED)?;
    let nodes = inputs.number("nodes", *NODES.start(), NODES)?;
    let actions = &*inputs.text("actions", NO_ACTIONS);
    let script = Script::parse(seed, nodes, actions)
        .map_err(|error| ApiError::invalid(error.sentence, &error.hint))?;

    let command = format!("taonet sim replay --seed {seed} --nodes {nodes} --actions {actions} --trace");
    let recording = record(&script).map_err(|violation| {
        ApiError::invalid(violation, &format!("This is a bug. Report it with the command `{command}`."))
    })?;

    // Only the page uses the step, but its limit is known here.
    inputs.number("step", 0, 0..=recording.last_step())?;

    Ok(json!({
        "recording": recording,
        "command": command,
        "limits": { "actions": MAX_ACTIONS, "action_ms": MAX_ACTION_MS },
    }))
}
