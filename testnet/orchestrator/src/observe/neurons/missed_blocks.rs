//! Warns about programs that poll the height too slowly.

use super::late_validator::may_poll_faster;
use crate::disk::NetworkRecord;

/// The warning about the programs that poll the height too slowly to see most blocks (`shim/taonet_pacing.py`).
pub fn warning(record: &NetworkRecord) -> Option<String> {
    let mut pollers = record.neurons.iter().filter(|neuron| neuron.folder().missed_blocks().is_set());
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
