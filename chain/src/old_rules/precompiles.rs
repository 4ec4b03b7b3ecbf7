//! What precompiles answer under revision 1.
//!
//! A contract pays gas for each read of the state, except for that of the revision. So a precompile must ask here
//! before it reads anything that its old form did not read.

use super::{Correction, lacks};
use crate::state::StateRead;
use taonet_subnets::pool::Reservoir;

/// Every reservoir looks empty.
pub(crate) fn reservoir(state: &dyn StateRead) -> Option<Reservoir> {
    lacks(state, Correction::ContractsSeeReservoirs).then(Reservoir::default)
}

/// The limit of mechanisms is always 2.
pub(crate) fn mechanism_limit(state: &dyn StateRead) -> Option<u8> {
    lacks(state, Correction::ContractsSeeMechanismLimit).then_some(2)
}

/// `owner_cut_enabled` says whether the owner has a cut, even if a split decides that.
pub(crate) fn ignores_split(state: &dyn StateRead) -> bool {
    lacks(state, Correction::ContractsSeeOwnerCut)
}

/// The pallet and the number of `SubtensorModule.register`, which a contract cannot pass to a proxy.
pub(crate) fn unknown_call(state: &dyn StateRead) -> Option<[u8; 2]> {
    lacks(state, Correction::SubnetChecks).then_some([7, 6])
}
