//! A simulation whose faults come from a script, recorded step by step. The playground's Blocks view draws the
//! [`Recording`], and `taonet sim replay --actions` prints its trace.
//!
//! Rules:
//! 1. The seed, the number of nodes and the actions determine the whole run. Adding an action changes nothing that
//!    happened before it, so a viewer can rewind and try something else.
//! 2. All nodes are honest authorities of equal power until an action says otherwise. They do not forward gossip, so
//!    each message travels straight from its author.
//! 3. This module decides nothing. It compares a node's state before and after `Replica::step`, and describes that.
//!
//! `script.rs` parses the actions, `recorder.rs` runs them, and `narration.rs` writes the sentence for each step.
//! `phases.rs` groups the steps.

mod names;
mod narration;
mod phases;
mod recorder;
mod recording;
mod script;

#[cfg(test)]
mod tests;

pub use recorder::record;
pub use recording::Recording;
pub use script::{MAX_ACTION_MS, MAX_ACTIONS, NO_ACTIONS, NODES, Script, ScriptError};
