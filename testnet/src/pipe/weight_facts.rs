//! What the check of weights in `uncounted.rs` needs to know of a node or a simulated network.

use super::replaced_weights::Row;
use taonet_api::ApiError;
use taonet_chain::{AccountId, Event, state::StateRead};

/// The latest state, the blocks since the last check, and the validators. A validator is its netuid and its hotkey.
pub(super) struct Facts<'a> {
    pub(super) state: &'a dyn StateRead,
    pub(super) height: u64,
    /// At least the events of the checked blocks that `Check::event_kinds` names.
    pub(super) events: Vec<(u64, Event)>,
    /// The running validators.
    pub(super) working: Vec<(u16, AccountId)>,
    /// The validators that have a program or a function, or are built in, even if they are stopped.
    pub(super) automatic: Vec<(u16, AccountId)>,
    /// The programs whose latest weights were refused when sent. The refusal of a function's weights is raised instead.
    pub(super) refusals: Vec<((u16, AccountId), ApiError)>,
    /// The test's weights that a built-in validator has replaced in the checked blocks. Only a simulated network knows.
    pub(super) replaced: Vec<Row>,
}
