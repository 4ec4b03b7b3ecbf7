//! Reads the storage items of timelocks, and of the beacon that opens them.
//!
//! Deviation: a round's signature is a hash of its number, so it cannot be verified. As with drand, the randomness is
//! the SHA-256 of the signature. The shim recognizes such a signature if a program decrypts with it.

use super::types::block_number;
use crate::BlockState;
use sha2::{Digest, Sha256, Sha384};
use std::collections::BTreeSet;
use taonet_chain::{
    AccountId,
    drand::Due,
    extrinsic::types::{BoundedVec, public::Pulse},
    ledger::{blocks::KNOWN_BLOCKS, identities, keys, timelocks},
};

/// The rounds that a listing of the pulses shows. Older ones can be read too.
pub(super) fn recent_rounds(at: &BlockState<'_>, (): ()) -> Vec<u64> {
    (at.height.saturating_sub(KNOWN_BLOCKS) + 1..=at.height).collect()
}

/// The beacon's pulse of a round; `None` if that round has not come yet.
pub(super) fn pulse(at: &BlockState<'_>, round: u64) -> Option<Pulse> {
    let signature = Sha384::digest(format!("taonet round {round}"));

    (round > 0 && Due::of(round, at.height).has_come(at.height, at.timestamp_ms)).then(|| Pulse {
        round,
        randomness: BoundedVec(Sha256::digest(signature).to_vec()),
        signature: BoundedVec(signature.to_vec()),
    })
}

/// The hotkeys that have a commitment on a subnet, or had one until it was revealed.
pub(super) fn committers(at: &BlockState<'_>, netuid: u16) -> Vec<AccountId> {
    let all = [keys::COMMITMENTS, keys::REVEALED].into_iter().flat_map(|table| table.list(at.state, &netuid));
    all.map(|(_, hotkey)| hotkey).collect::<BTreeSet<_>>().into_iter().collect()
}

/// The block of a hotkey's last commitment, even if that has been revealed and removed since.
pub(super) fn last_commitment(at: &BlockState<'_>, (netuid, hotkey): (u16, AccountId)) -> Option<u32> {
    let current = identities::commitment(at.state, netuid, &hotkey).map(|commitment| commitment.block);
    current.or_else(|| Some(timelocks::revealed(at.state, netuid, &hotkey)?.committed)).map(block_number)
}

/// The revealed commitments of a hotkey.
pub(super) fn revealed(
    at: &BlockState<'_>,
    (netuid, hotkey): (u16, AccountId),
) -> Option<Vec<(Vec<u8>, u64)>> {
    Some(timelocks::revealed(at.state, netuid, &hotkey)?.payloads)
}

/// The subnets and hotkeys that have a timelocked field.
pub(super) fn index(at: &BlockState<'_>, (): ()) -> Option<BTreeSet<(u16, AccountId)>> {
    Some(timelocks::waiting(at.state).map(|(_, owner)| owner).collect())
}
