//! How precompiles (the built-in contracts of the EVM) differed under revision 1 or an old runtime. Under today's
//! rules, each function here returns `None` or `false`.
//!
//! A contract pays gas for each read of the state, except for the read of the revision. So a precompile must call this
//! module before it reads anything that its old form did not read.

use super::{Correction, lacks};
use crate::state::StateRead;
use taonet_subnets::pool::Reservoir;

flags! {
    /// A function that is left out reverts like a bad argument, and Gamma's precompile is an address without code.
    hides_what_is_left_out before Interface608;
}

/// The reservoir that a contract sees: always an empty one.
pub(crate) fn reservoir(state: &dyn StateRead) -> Option<Reservoir> {
    lacks(state, Correction::ContractsSeeReservoirs).then(Reservoir::default)
}

/// The limit of mechanisms that a contract sees: always 2.
pub(crate) fn mechanism_limit(state: &dyn StateRead) -> Option<u8> {
    lacks(state, Correction::ContractsSeeMechanismLimit).then_some(2)
}

/// Whether a contract sees the parameter `owner_cut_enabled` itself, even if a split decides the owner's cut.
pub(crate) fn ignores_split(state: &dyn StateRead) -> bool {
    lacks(state, Correction::ContractsSeeOwnerCut)
}

/// The pallet and the number of `SubtensorModule.register`, which a contract cannot pass to a proxy.
pub(crate) fn unknown_call(state: &dyn StateRead) -> Option<[u8; 2]> {
    lacks(state, Correction::SubnetChecks).then_some([7, 6])
}
