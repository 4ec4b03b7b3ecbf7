//! What a network of revision 1 lacks from its start.

use super::{Correction, lacks};
use crate::{params::revisions::Revision, state::StateRead};

flags! {
    /// A development network starts without the CREATE2 deployer.
    has_no_deployer until Create2Deployer;
    /// `public_timelocks` has no effect, even if the genesis sets it.
    ignores_public_timelocks until PublicTimelocks;
}

/// The preset `mainnet` has only a runtime's `live_settings`.
pub(crate) const fn has_fewer_live_settings(revision: Revision) -> bool {
    !revision.has(Correction::MainnetSettings)
}
