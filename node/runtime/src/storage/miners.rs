//! Reads the storage items of a subnet's choices since runtime 495: its consensus, and how miners register.

use crate::BlockState;
use taonet_chain::{
    AccountId,
    extrinsic::types::{BoundedVec, FixedU128, public::EpochConsensus},
    ledger::{added_params, collateral, null, params, work},
    params::rules,
    public_types,
    state::StateRead,
};

public_types! {
    "pallet_subtensor::pallet" struct MinerCollateralState {
        locked: u64, drain_ratio: FixedU128, min_locked: u64, earned: u64
    }
}

/// The consensus of a subnet; `None` for the default, which is Yuma.
pub(super) fn epoch_consensus(at: &BlockState<'_>, netuid: u16) -> Option<EpochConsensus> {
    match null::consensus(at.state, netuid) {
        rules::EpochConsensus::Yuma => None,
        rules::EpochConsensus::Null => Some(EpochConsensus::Null),
    }
}

/// The block of the last epoch that ran Yuma. Only runtimes with the Null consensus show it.
pub(super) fn last_yuma_epoch(at: &BlockState<'_>, netuid: u16) -> Option<u64> {
    if !added_params::runtime(at.state).null_consensus {
        return None;
    }

    // A switch to Null before the first epoch records block 0.
    let shows_zero = super::readers::is_exact(at) && null::has_left_yuma(at.state, netuid);
    Some(null::last_yuma_epoch(at.state, netuid)).filter(|block| *block > 0 || shows_zero)
}

/// Whether clients read that a subnet allows a proof of work. Under runtime 425, that is a setting of the network.
pub(crate) fn allows_work(state: &dyn StateRead, netuid: u16) -> bool {
    if added_params::runtime(state).work_registration {
        work::is_accepted(state, netuid)
    } else {
        params::network(state).pow_registration
    }
}

/// The hotkeys that have collateral on a subnet.
pub(super) fn hotkeys(at: &BlockState<'_>, netuid: u16) -> Vec<AccountId> {
    collateral::of_subnet(at.state, netuid).into_iter().map(|(_, hotkey, _)| hotkey).collect()
}

/// The coldkeys that have collateral with a hotkey.
pub(super) fn coldkeys(at: &BlockState<'_>, (netuid, hotkey): (u16, AccountId)) -> Vec<AccountId> {
    let all = collateral::of_subnet(at.state, netuid).into_iter();
    all.filter(|(_, other, _)| *other == hotkey).map(|(coldkey, ..)| coldkey).collect()
}

/// The collateral that a coldkey has with a hotkey on a subnet.
pub(super) fn entry(
    at: &BlockState<'_>,
    (netuid, hotkey, coldkey): (u16, AccountId, AccountId),
) -> Option<MinerCollateralState> {
    collateral::collateral(at.state, netuid, &hotkey, &coldkey).map(|entry| MinerCollateralState {
        locked: entry.locked.units(),
        drain_ratio: FixedU128 { bits: entry.drain_ratio.to_bits() },
        min_locked: entry.min_locked.units(),
        earned: entry.earned.units(),
    })
}

/// The hotkeys with which a coldkey has collateral on a subnet.
pub(super) fn hotkeys_of(
    at: &BlockState<'_>,
    (netuid, coldkey): (u16, AccountId),
) -> Option<BoundedVec<AccountId>> {
    let all = collateral::of_coldkey(at.state, netuid, &coldkey);
    (!all.is_empty()).then(|| BoundedVec(all.into_iter().map(|(hotkey, _)| hotkey).collect()))
}
