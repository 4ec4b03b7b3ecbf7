//! Extrinsics, their admission and their fees under old revisions.

use super::{Correction, lacks};
use crate::state::StateRead;

/// Extrinsics lack the signed extension `CheckMetadataHash`.
pub(crate) fn are_short(state: &dyn StateRead) -> bool {
    lacks(state, Correction::PublicExtrinsics)
}

/// The mempool checks an extrinsic like any other transaction.
pub(crate) fn skips_pool_checks(state: &dyn StateRead) -> bool {
    lacks(state, Correction::PoolChecks)
}

/// An extrinsic without a fee enters a block only if its call succeeds, and the mempool does not check a take.
pub(crate) fn refuses_free_failures(state: &dyn StateRead) -> bool {
    lacks(state, Correction::FreeFailures)
}

/// The calls of `Balances` and `SafeMode` have only the checks of native calls.
pub(crate) fn skips_substrate_checks(state: &dyn StateRead) -> bool {
    lacks(state, Correction::SubstrateChecks)
}

/// A coldkey that has announced a swap cannot use the MEV shield, even when the swap is due.
pub(crate) fn refuses_shielded_swaps(state: &dyn StateRead) -> bool {
    lacks(state, Correction::ShieldedSwaps)
}

/// `serve_axon_tls` pays a fee if its certificate is too long.
pub(crate) fn charges_long_certificates(state: &dyn StateRead) -> bool {
    lacks(state, Correction::FreeCertificates)
}
