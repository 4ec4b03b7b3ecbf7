//! Reads the storage items that subtensor has kept differently since runtime 425.
//!
//! The chain stores them as runtime 425 did, because stored blocks must keep their roots. So the values of a newer
//! runtime are computed here.

use super::readers::non_empty;
use crate::BlockState;
use taonet_chain::{
    AccountId,
    ledger::{added_params::runtime, baskets, issuance::issuance, keys, stakes, subnets},
};
use taonet_subnets::amount::Tao;

/// `TotalStake`: the TAO of all pools and of root. Under runtime 425, it also has the fees of all buys.
pub(super) fn stake(at: &BlockState<'_>, (): ()) -> Option<u64> {
    if !runtime(at.state).newer_storage {
        return Some(issuance(at.state).staked.units());
    }

    let pools = subnets::states(at.state).into_iter().map(|(_, subnet)| subnet.pool.tao);
    Some(pools.fold(Tao::ZERO, Tao::saturating_add).units())
}

/// `BlockEmission`. Newer runtimes do not write it, so it stays at 1 TAO after a halving.
pub(super) fn block_emission(at: &BlockState<'_>, (): ()) -> Option<u64> {
    let is_stale = runtime(at.state).newer_storage;
    let emission = if is_stale { Tao::whole(1) } else { issuance(at.state).block_emission };
    Some(emission.units())
}

/// `StakingHotkeys`. Under runtime 425, a hotkey never leaves the list.
pub(super) fn staking_hotkeys(at: &BlockState<'_>, coldkey: AccountId) -> Option<Vec<AccountId>> {
    let state = at.state;
    let mut hotkeys = stakes::staking_hotkeys(state, &coldkey);

    if runtime(state).newer_storage {
        let choices = keys::AUTO_STAKE.list(state, &coldkey).into_iter();
        let chosen =
            Vec::from_iter(choices.filter_map(|(_, netuid)| stakes::auto_stake(state, &coldkey, netuid)));
        hotkeys.retain(|hotkey| {
            stakes::owner(state, hotkey) == Some(coldkey)
                || stakes::netuids_of_stake(state, hotkey, &coldkey).next().is_some()
                || baskets::watermark(state, hotkey, &coldkey) != 0
                || chosen.contains(hotkey)
        });
    }
    non_empty(hotkeys)
}
