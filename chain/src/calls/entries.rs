//! The additional cost of calls that move entries of others.
//!
//! Rules:
//! 1. Most lists that a call reads are short, and its constant cost covers full ones. Some are not: the stakers and
//!    locks of a swapped hotkey, the stakes of a swapped coldkey, the holders of a dissolved subnet, the dividends of
//!    several validators that a coldkey claims or moves, and the hotkeys of a coldkey with many.
//! 2. These entries are counted before the call. The signer pays for them in addition to the fee, and they take room
//!    in the block.
//! 3. A call with more entries than the signer can pay, or than fit into a block, is not executed. Counting stops at
//!    that limit, and the signer pays one unit for each entry that was counted.

use super::{
    CostMeter, FEW_HOTKEYS,
    create::{self, Number},
    dissolve,
    locking::MAX_CLAIMED_SUBNETS,
    prelude::*,
    swap_coldkey,
    swap_hotkey::{self, Swap},
};
use crate::{ledger::governance::HOLDERS, params::ParamId, transaction::Body};
use std::collections::BTreeSet;

/// The cost of reading the stakes of a signer with another hotkey.
const PER_HOTKEY: u64 = 4;

/// The cost of checking whether a stake can pay a fee, without the lists that this reads.
const FEE_CHECK: u64 = 100;

/// The number of dividends, of all hotkeys of a signer together, that the constant costs cover.
const FEW_DIVIDENDS: usize = 256;

/// The cost of reading the dividends of a hotkey on a subnet, and raising the watermark there.
const PER_DIVIDEND: u64 = 6;

/// The cost of selling the dividends of a hotkey on a subnet.
const PER_SALE: u64 = 60;

/// Whether the entries of a call can take a large part of a block.
pub fn can_have_many_entries(call: &Call) -> bool {
    match call {
        Call::SwapHotkey { .. }
        | Call::SwapHotkeyV2 { .. }
        | Call::AnnounceColdkeySwap { .. }
        | Call::SwapColdkeyAnnounced { .. }
        | Call::SwapColdkey { .. }
        | Call::RegisterNetwork { .. }
        | Call::RegisterNetworkWithIdentity { .. }
        | Call::DissolveNetwork { .. }
        | Call::ClaimRoot { .. }
        | Call::UnstakeAll { .. }
        | Call::UnstakeAllAlpha { .. } => true,
        Call::DevImpersonate { call, .. } => can_have_many_entries(call.call()),
        _ => false,
    }
}

/// Whether a call can have any entries that cost extra.
pub fn can_have_entries(call: &Call) -> bool {
    let has_few = matches!(
        call,
        Call::TryAssociateHotkey { .. }
            | Call::LockStake { .. }
            | Call::AddStakeBurn { .. }
            | Call::SetParam { .. }
            | Call::DevImpersonate { .. }
    );
    has_few || call.stake_taken().is_some() || can_have_many_entries(call)
}

/// The cost of the entries that a call of `origin` moves or reads.
///
/// # Errors
/// The number of entries that were counted before their cost was above `most`.
pub fn count_entries(
    state: &dyn StateRead,
    block: &BlockContext,
    origin: &AccountId,
    call: &Call,
    most: u64,
) -> Result<u64, u64> {
    let now = block.number;
    let mut meter = CostMeter::new(most);
    match call {
        call if !can_have_entries(call) => return Ok(0),
        Call::SwapHotkey { hotkey: old, new_hotkey: new, netuid } => {
            let swap = Swap { old, new, netuid: *netuid, keep_stake: false };
            swap_hotkey::count(state, now, origin, &swap, &mut meter);
        }
        Call::SwapHotkeyV2 { hotkey: old, new_hotkey: new, netuid, keep_stake } => {
            let swap = Swap { old, new, netuid: *netuid, keep_stake: *keep_stake };
            swap_hotkey::count(state, now, origin, &swap, &mut meter);
        }
        // The announcement counts what the swap will move.
        Call::AnnounceColdkeySwap { .. } if swaps::announcement(state, origin).is_none() => {
            count_dividends(state, stakes::staking_hotkeys(state, origin), &mut meter);
        }
        Call::SwapColdkeyAnnounced { new_coldkey }
            if swap_coldkey::check_announced(state, now, origin, new_coldkey).is_ok() =>
        {
            swap_coldkey::count(state, origin, &mut meter);
        }
        Call::SwapColdkey { old_coldkey, .. } if ensure_sudo(state, origin).is_ok() => {
            swap_coldkey::count(state, old_coldkey, &mut meter);
        }
        Call::RegisterNetwork { hotkey } | Call::RegisterNetworkWithIdentity { hotkey, .. } => {
            if let Ok((_, Number::Of(netuid))) = create::check_creation(state, now, origin, hotkey) {
                dissolve::count(state, netuid, &mut meter);
            }
        }
        Call::DissolveNetwork { netuid } if ensure_sudo(state, origin).is_ok() => {
            dissolve::count(state, *netuid, &mut meter);
        }
        // A higher minimum can sell every stake, and for the holders that is work of the block step.
        Call::SetParam { param: ParamId::nominator_min_required_stake, value, .. }
            if *origin == HOLDERS && *value > params::network(state).nominator_min_required_stake.into() =>
        {
            meter.add(PER_SALE, state.scan(&[stakes::STAKE_SHARES_PREFIX]));
        }
        Call::ClaimRoot { subnets } => count_claim(state, origin, subnets, &mut meter),
        // A hotkey leaves its owner only if it has no role on any subnet.
        Call::TryAssociateHotkey { hotkey } if hotkey == origin => meter.add(1, subnets::netuids(state)),
        Call::DevImpersonate { account, call } => {
            return count_entries(state, block, account, call.call(), most);
        }
        Call::LockStake { .. } | Call::AddStakeBurn { .. } => count_hotkeys(state, origin, call, &mut meter),
        call if call.stake_taken().is_some() => count_hotkeys(state, origin, call, &mut meter),
        _ => return Ok(0),
    }
    meter.total().ok_or(meter.entries)
}

/// Counts the hotkeys of a coldkey with many: a call that takes out stake may read all of them, and one that leaves all
/// subnets does so on every subnet with a lock.
fn count_hotkeys(state: &dyn StateRead, origin: &AccountId, call: &Call, meter: &mut CostMeter) {
    let many = stakes::staking_hotkeys(state, origin).into_iter().skip(FEW_HOTKEYS);
    let leaves_all = matches!(call, Call::UnstakeAll { .. } | Call::UnstakeAllAlpha { .. });
    let locked = match leaves_all && many.len() > 0 {
        true => {
            let is_locked = |netuid: &u16| locks::lock(state, *netuid, origin).is_some();
            subnets::netuids(state).into_iter().filter(is_locked).count()
        }
        false => 0,
    };
    meter.add(PER_HOTKEY.saturating_mul(locked as u64 + 1), many);
}

/// The work of checking whether a stake can pay the fee of a transaction. That reads the hotkeys of the signer, its
/// stakes with one of them and, if it has many hotkeys, its locks on all subnets.
pub(crate) fn cost_of_fee_check(state: &dyn StateRead, body: &Body) -> u64 {
    let Some((hotkey, _)) = body.call.stake_taken() else { return 0 };
    let hotkeys = stakes::staking_hotkeys(state, &body.signer).len();
    let stakes = stakes::netuids_of_stake(state, hotkey, &body.signer).count();
    let locks = if hotkeys > FEW_HOTKEYS { subnets::netuids(state).len() } else { 0 };
    FEE_CHECK.saturating_add(PER_HOTKEY.saturating_mul((hotkeys + stakes + locks) as u64))
}

/// Counts the dividends of hotkeys that a call only reads.
fn count_dividends(state: &dyn StateRead, hotkeys: Vec<AccountId>, meter: &mut CostMeter) {
    let dividends = hotkeys.into_iter().flat_map(|hotkey| claims::rates(state, &hotkey));
    meter.add(2, dividends.skip(FEW_DIVIDENDS));
}

/// Counts the entries that a claim reads. The constant cost covers one hotkey with root stake.
fn count_claim(state: &dyn StateRead, origin: &AccountId, subnets: &BTreeSet<u16>, meter: &mut CostMeter) {
    if subnets.len() > MAX_CLAIMED_SUBNETS {
        return;
    }
    let hotkeys = stakes::staking_hotkeys(state, origin);
    meter.add(2, hotkeys.iter().skip(FEW_HOTKEYS));
    let has_stake = |hotkey: &AccountId| !stakes::root_stake_of(state, hotkey, origin).is_zero();
    let (earning, others): (Vec<_>, Vec<_>) = hotkeys.into_iter().partition(has_stake);
    if params::network(state).pays_fairly() {
        count_dividends(state, others, meter);
    }
    for hotkey in earning.into_iter().skip(1) {
        if meter.is_over() {
            break;
        }
        meter.add(PER_DIVIDEND, claims::rates(state, &hotkey));
        meter.add(PER_SALE, subnets);
    }
}
