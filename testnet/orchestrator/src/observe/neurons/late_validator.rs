//! The hints for a validator that runs, but is late with its weights. Each is given only where it can help.

use super::missed_blocks::{has_missed, may_poll_faster};
use crate::{
    disk::{NeuronRecord, sleeps},
    observe::logs::failure::ends_with_error,
};
use std::time::Duration;

/// The limit on sleeps that suits a program which does not wait for a certain block.
const SHORT_SLEEP: Duration = Duration::from_secs(1);

/// What may help. `holds_blocks` says that the user has made the blocks wait for its weights. There is no hint for a
/// validator that has just logged an error, which explains more than a sleep would.
pub(crate) fn hint(validator: &NeuronRecord, holds_blocks: bool) -> Option<String> {
    if ends_with_error(validator) {
        return None;
    }

    let mut hints = Vec::new();
    if holds_blocks {
        hints.push(
            "if the validator sleeps or counts blocks between weight updates, produce blocks without waiting for it \
             (in Python, until(…) or wait=False; in `taonet dev`, omit --with-neurons)",
        );
    }

    hints.push(if has_missed(validator) && may_poll_faster(validator) {
        "if it polls for a certain block, set `max_sleep = \"20ms\"`"
    } else if sleeps::may_exceed(validator, SHORT_SLEEP) {
        "if its Python code sleeps for long, set `max_sleep = \"1s\"` under [[subnet]] (in Python, max_sleep=1)"
    } else {
        "if it watches the clock, or is not written in Python, give it a shorter interval"
    });
    Some(hints.join("; "))
}
