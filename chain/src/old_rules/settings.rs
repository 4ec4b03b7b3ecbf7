//! What a network of revision 1 lacks from its start.

use super::{Correction, lacks};
use crate::{params::revisions::Revision, state::StateRead};

/// The preset `mainnet` has only a runtime's `live_settings`.
pub(crate) const fn has_fewer_live_settings(revision: Revision) -> bool {
    !revision.has(Correction::MainnetSettings)
}

/// A development network starts without the CREATE2 deployer.
pub(crate) fn has_no_deployer(state: &dyn StateRead) -> bool {
    lacks(state, Correction::Create2Deployer)
}

/// `public_timelocks` has no effect, even if the genesis sets it.
pub(crate) fn ignores_public_timelocks(state: &dyn StateRead) -> bool {
    lacks(state, Correction::PublicTimelocks)
}
