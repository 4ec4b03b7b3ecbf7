//! How extrinsics (transactions in Substrate's format), their admission and their fees differed under old revisions.
//! Each flag is true on a network that lacks the named correction, and its comment describes the old behavior.

use super::{Correction, lacks};
use crate::state::StateRead;

flags! {
    /// Extrinsics lack the signed extension `CheckMetadataHash`.
    are_short until PublicExtrinsics;
    /// The mempool checks an extrinsic like any other transaction.
    skips_pool_checks until PoolChecks;
    /// An extrinsic without a fee enters a block only if its call succeeds, and the mempool does not check a take.
    refuses_free_failures until FreeFailures;
    /// The calls of `Balances` and `SafeMode` have only the checks of native calls.
    skips_substrate_checks until SubstrateChecks;
    /// A coldkey that has announced a swap cannot use the MEV shield, even when the swap is due.
    refuses_shielded_swaps until ShieldedSwaps;
    /// `serve_axon_tls` pays a fee if its certificate is too long.
    charges_long_certificates until FreeCertificates;
}

flags! {
    /// Clients get the metadata of runtime 425 or 495, and a block takes only the calls that those have.
    has_old_interface before Interface608;
}
