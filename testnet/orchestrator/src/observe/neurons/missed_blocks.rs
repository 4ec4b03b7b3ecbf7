//! Warns about programs that poll the height too slowly.
//!
//! Only the blocks since the last warp count, because a warp skips blocks on purpose. The shim writes the height of
//! that warp into its note, so the next warp outdates the note even while the program sleeps.

use crate::disk::{NetworkRecord, NeuronRecord, sleeps};
use std::time::Duration;
use taonet_support::files;

/// The limit with which a program that polls sees nearly every block.
const POLLING_SLEEP: Duration = Duration::from_millis(20);

/// Whether a program polls the height, and has missed most blocks since the last warp.
pub(super) fn has_missed(neuron: &NeuronRecord) -> bool {
    let folder = neuron.folder();
    let Ok(noted) = files::read_own(&folder.missed_blocks()) else { return false };
    noted == files::read_own(&folder.network().skipped_until()).unwrap_or_default()
}

/// The warning about the programs that poll the height too slowly to see most blocks (`shim/taonet_pacing.py`).
pub fn warning(record: &NetworkRecord) -> Option<String> {
    let mut pollers = record.neurons.iter().filter(|neuron| has_missed(neuron));
    let first = pollers.next()?;
    let others = match pollers.count() {
        0 => String::new(),
        count => format!(" (like {count} more)"),
    };
    let faster = if may_poll_faster(first) { "set `max_sleep = \"20ms\"`, or " } else { "" };
    Some(format!(
        "{}{others} polls the chain, and has missed most blocks. If it waits for a certain block, {faster}let it \
         subscribe to blocks",
        first.name
    ))
}

/// Whether a lower limit on its sleeps would let a program see more blocks.
pub(super) fn may_poll_faster(neuron: &NeuronRecord) -> bool {
    sleeps::may_exceed(neuron, POLLING_SLEEP)
}
