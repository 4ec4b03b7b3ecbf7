//! Reads the storage items that subtensor has kept differently since runtime 425.
//!
//! The chain stores them as runtime 425 did, because stored blocks must keep their roots. So the values of a newer
//! runtime are computed here.

use super::readers::{non_empty, positive};
use super::types::LockState;
use crate::{BlockState, old_rules};
use taonet_chain::{
    AccountId,
    ledger::{added_params::runtime, children, issuance::issuance, keys, locks, stakes, subnets},
    params::changes::Change,
};
use taonet_subnets::amount::Tao;

/// The keys of `System.Account`. Runtimes 425 and 495 list only the accounts that have free TAO.
pub(super) fn accounts(at: &BlockState<'_>, (): ()) -> Vec<AccountId> {
    let mut all = keys::BALANCES.list(at.state, &());
    if !old_rules::apply(at.state) {
        all.extend(keys::NONCES.list(at.state, &()));
        all.extend(keys::RESERVED.list(at.state, &()));
    }
    all
}

/// The hotkeys of a subnet that may have a sum of locks.
pub(super) fn hotkeys_with_locks(at: &BlockState<'_>, netuid: u16) -> Vec<AccountId> {
    let others = keys::HOTKEY_LOCKS.list(at.state, &netuid).into_iter().map(|(_, hotkey, _)| hotkey);
    others.chain(owner_hotkey(at, netuid)).collect()
}

/// `HotkeyLock` or `DecayingHotkeyLock`. Runtimes 425 and 495 have the owner hotkey's sums in other items.
pub(crate) fn lock_sum(
    at: &BlockState<'_>,
    (netuid, hotkey): (u16, AccountId),
    perpetual: bool,
) -> Option<LockState> {
    let is_of_owner = owner_hotkey(at, netuid) == Some(hotkey) && !old_rules::apply(at.state);
    locks::lock_sum(at.state, netuid, (!is_of_owner).then_some(&hotkey), perpetual).map(LockState::from)
}

fn owner_hotkey(at: &BlockState<'_>, netuid: u16) -> Option<AccountId> {
    subnets::subnet(at.state, netuid)?.owner_hotkey
}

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
    let list = if runtime(at.state).newer_storage { stakes::hotkeys_in_use } else { stakes::staking_hotkeys };
    let hotkeys = list(at.state, &coldkey);
    non_empty(hotkeys)
}

/// `ChildkeyTake`. Runtimes 425 and 495 show the subnet's minimum if that is higher.
pub(super) fn childkey_take(at: &BlockState<'_>, (hotkey, netuid): (AccountId, u16)) -> Option<u16> {
    let is_raw = runtime(at.state).has_change(Change::PromptChildren);
    let take = if is_raw { children::chosen_take } else { children::take };
    positive(take(at.state, netuid, &hotkey))
}
