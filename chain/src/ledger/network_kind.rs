//! Whether a network is open, restricted or public (networks.md section 8).
//!
//! Governance can switch between open and restricted in any block, so ask the state, and do not keep the answer. A
//! network never becomes public, and never stops being public. Code that treats open and restricted networks alike may
//! therefore read the flag `dev` alone. Calls must do so, because a contract pays gas for each read of the state.

use super::{added_params::ADDED_NETWORK_PARAMS, params};
use crate::{params::ParamId, state::StateRead};

/// Whom a network trusts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub enum NetworkKind {
    /// A development network on which everybody can make development calls, and its owner controls time and faults.
    Open,
    /// A development network with `restrict_dev`. Only governance can make development calls.
    Restricted,
    /// A network without development calls or controls.
    Public,
}

impl NetworkKind {
    /// The kind that follows from the genesis flag `dev` and the parameter `restrict_dev`.
    pub fn new(dev: bool, restrict_dev: bool) -> NetworkKind {
        match (dev, restrict_dev) {
            (true, false) => NetworkKind::Open,
            (true, true) => NetworkKind::Restricted,
            (false, _) => NetworkKind::Public,
        }
    }

    /// The kind of the network in this state.
    pub fn of(state: &dyn StateRead) -> NetworkKind {
        // A parameter has an entry only while it differs from its default.
        let restrict_dev = ADDED_NETWORK_PARAMS.get(state, &ParamId::restrict_dev).is_some();
        NetworkKind::new(params::settings(state).dev, restrict_dev)
    }

    /// Whether everybody is trusted.
    pub fn is_open(self) -> bool {
        self == NetworkKind::Open
    }

    /// Whether the network is open or restricted.
    pub fn is_development(self) -> bool {
        self != NetworkKind::Public
    }
}
