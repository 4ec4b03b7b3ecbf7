//! What a network of revision 1 lacks from its genesis on. Each function is true on a network that lacks the named
//! correction, and its comment describes the old behavior.

use super::{Correction, lacks};
use crate::{params::revisions::Revision, state::StateRead};

flags! {
    /// A development network starts without the CREATE2 deployer.
    has_no_deployer until Create2Deployer;
    /// `public_timelocks` has no effect, even if the genesis sets it.
    ignores_public_timelocks until PublicTimelocks;
}

/// The preset `mainnet` gets only a runtime's `live_settings`, without its corrected settings and those of root.
pub(crate) const fn has_fewer_live_settings(revision: Revision) -> bool {
    !revision.has(Correction::MainnetSettings)
}
