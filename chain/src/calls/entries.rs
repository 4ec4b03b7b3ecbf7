//! The additional cost of calls that read or move long lists of state entries.
//!
//! Start at `count_entries`. `fees.rs` calls it for a transaction, and precompiles and governance proposals for their
//! calls. A batch calls it for each of its calls, with `fits_into_batch`. It only predicts the work, so the
//! counts must be kept in step with the code of each call. Extensions count in `restrictions::count_entries`.
//!
//! A call is counted only if `can_have_entries` is true of it, so a new kind of count needs its call listed there.
//! `meter.add(cost, items)` adds `cost` for each item, and stops reading items once the sum is above the meter's limit.
//!
//! Rules:
//! 1. An *entry* is a key-value pair of the state. Most lists of entries are short, and the fixed cost of a call covers
//!    reading them. But some lists can be long. For example, a hotkey swap moves all stakers of the hotkey, and a
//!    coldkey swap moves all stakes of the coldkey. A dissolution pays all stakers of a subnet, and an unstake may read
//!    all hotkeys of the signer.
//! 2. The entries of long lists are counted before the call runs. Their cost is added to the signer's fee, and counts
//!    towards the block's cost limit.
//! 3. A call is not executed if the cost of its entries exceeds the signer's funds or the block's cost limit. Counting
//!    stops as soon as the cost is too high. The signer then pays one unit of cost for each entry that was counted.
//! 4. The earlier calls of a batch can change the entries of the later ones. So a batch pays a fixed amount for each
//!    call that can have many. A call fails there if its entries cost more than that amount and than the call itself.

use super::{
    create::{self, NewNetuid},
    dissolve,
    locking::MAX_CLAIMED_SUBNETS,
    prelude::*,
};
use crate::{
    call::stake_flow::Kind, extensions::restrictions, ledger::governance::HOLDERS, params::ParamId,
    transaction::Body,
};
use std::collections::BTreeSet;

/// The cost of reading the signer's stake with one hotkey.
const PER_HOTKEY: u64 = 4;

/// The fixed part of [`cost_of_fee_check`].
const FEE_CHECK: u64 = 100;

/// A hotkey has one dividend rate for each subnet on which it earns root dividends. A call can read this many rates at
/// no extra cost, in total over all hotkeys of the signer.
const FEW_DIVIDENDS: usize = 256;

/// The cost of reading the dividends of a hotkey on a subnet, and marking them as claimed.
const PER_DIVIDEND: u64 = 6;

/// The cost of selling the dividends of a hotkey on a subnet.
const PER_SALE: u64 = 60;

/// What a batch pays for the entries of a call that can have many. It covers a claim from 128 holdings.
const PREPAID: u64 = 20_000;

/// Whether the entries of a call, or of one inside it, can use a large part of a block's cost limit.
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
        | Call::ClaimRootWithHotkey { .. }
        | Call::StakeIntoBasket { .. } => true,
        _ if call.stake_flow().is_some_and(|flow| flow.kind == Kind::SellAll) => true,
        _ => call.inner_calls().is_some_and(|inner| {
            inner.run_now && inner.calls.iter().any(|one| can_have_many_entries(one.call()))
        }),
    }
}

/// Whether a call can have any entries that cost extra.
pub fn can_have_entries(call: &Call) -> bool {
    let has_few = matches!(
        call,
        Call::TryAssociateHotkey { .. }
            | Call::LockStake { .. }
            | Call::RootRegister { .. }
            | Call::BurnedRegister { .. }
            | Call::RegisterLimit { .. }
            | Call::DevRegisterAt { .. }
            | Call::TrimSubnet { .. }
            | Call::SetParam { .. }
    );

    let reads_stakes =
        call.stake_flow().is_some_and(|flow| flow.kind != Kind::Buy || matches!(flow.to, Some((_, ROOT))));

    has_few || reads_stakes || call.delegated().is_some() || can_have_many_entries(call)
}

/// What a batch pays for the entries of `call`, and of the calls inside it (rule 4).
fn prepaid(call: &Call) -> u64 {
    match call.inner_calls() {
        Some(inner) if inner.run_now => {
            inner.calls.iter().map(|one| prepaid(one.call())).fold(0, u64::saturating_add)
        }
        _ if can_have_many_entries(call) => PREPAID,
        _ => 0,
    }
}

/// Whether `origin` has few enough entries to make `call` inside a batch (rule 4).
pub(super) fn fits_into_batch(
    state: &dyn StateRead,
    block: &BlockContext,
    origin: &AccountId,
    call: &Call,
) -> bool {
    let most =
        if old_rules::keys::batches_have_no_entries(state) { 0 } else { prepaid(call).max(call.cost()) };
    count_entries(state, block, origin, call, most).is_ok()
}

/// The cost of the entries that `call` moves or reads when `origin` makes it.
///
/// # Errors
/// Fails if the cost is above `most`. The error holds the number of entries that were counted before counting stopped.
pub fn count_entries(
    state: &dyn StateRead,
    block: &BlockContext,
    origin: &AccountId,
    call: &Call,
    most: u64,
) -> Result<u64, u64> {
    // A call for another account moves the entries of that account.
    if let Some((account, call)) = call.delegated() {
        return count_entries(state, block, account, call, most);
    }
    if !can_have_entries(call) {
        return Ok(0);
    }

    if let Call::Batch { .. } = call {
        let cost = if old_rules::keys::batches_have_no_entries(state) { 0 } else { prepaid(call) };
        return if cost <= most { Ok(cost) } else { Err(0) };
    }

    let now = block.number;
    let mut meter = CostMeter::new(most);
    restrictions::count_entries(state, now, origin, call, &mut meter);
    match call {
        // A creation has entries only if it will dissolve another subnet to make room.
        Call::RegisterNetwork { hotkey } | Call::RegisterNetworkWithIdentity { hotkey, .. } => {
            if create::check_creator(state, now, origin, hotkey).is_ok()
                && let Ok((_, NewNetuid::Occupied(netuid))) = create::check_creation(state, now, origin)
            {
                count_dissolution(state, netuid, &mut meter);
            }
        }
        Call::DissolveNetwork { netuid } if ensure_sudo(state, Origin::key(origin)).is_ok() => {
            count_dissolution(state, *netuid, &mut meter);
        }
        // Raising the minimum nomination sells every nomination below it, so any stake may be affected. If the change
        // comes from a governance proposal (origin `HOLDERS`), these sales run outside any transaction. Counting them
        // here keeps the block's work bounded.
        Call::SetParam { param: ParamId::nominator_min_required_stake, value, .. }
            if *origin == HOLDERS && *value > params::network(state).nominator_min_required_stake.into() =>
        {
            meter.add(PER_SALE, state.scan(&[stakes::STAKE_SHARES_PREFIX]));
        }
        Call::ClaimRoot { subnets } => count_claim(state, origin, subnets, &mut meter),
        // With this call, a hotkey can remove its own owner. That is forbidden if the hotkey is a neuron or an owner
        // hotkey on any subnet, so the call reads all subnets.
        Call::TryAssociateHotkey { hotkey } if hotkey == origin => meter.add(1, subnets::netuids(state)),
        Call::LockStake { .. } => count_hotkeys(state, origin, call, &mut meter),
        _ if call.stake_flow().is_some_and(|flow| flow.kind != Kind::Buy) => {
            count_hotkeys(state, origin, call, &mut meter);
        }
        _ => {}
    }

    meter.total().ok_or(meter.entries)
}

/// Counts the entries that dissolving a subnet removes, including those of extensions.
fn count_dissolution(state: &dyn StateRead, netuid: u16, meter: &mut CostMeter) {
    dissolve::count(state, netuid, meter);
    restrictions::count_dissolution(state, netuid, meter);
}

/// Counts a coldkey's hotkeys, except the first `FEW_HOTKEYS`. A call that removes stake may read all hotkeys of the
/// coldkey. `UnstakeAll` and `UnstakeAllAlpha` read them again for each subnet on which the coldkey has a lock.
fn count_hotkeys(state: &dyn StateRead, origin: &AccountId, call: &Call, meter: &mut CostMeter) {
    let extra_hotkeys = stakes::staking_hotkeys(state, origin).into_iter().skip(FEW_HOTKEYS);

    let sells_all = call.stake_flow().is_some_and(|flow| flow.kind == Kind::SellAll);
    let locked_subnets = if sells_all && extra_hotkeys.len() > 0 {
        let is_locked = |netuid: &u16| locks::lock(state, *netuid, origin).is_some();
        subnets::netuids(state).into_iter().filter(is_locked).count()
    } else {
        0
    };

    meter.add(PER_HOTKEY.saturating_mul(locked_subnets as u64 + 1), extra_hotkeys);
}

/// The work of checking whether a stake can pay the fee of a transaction. The check reads the signer's list of hotkeys,
/// and the signer's stakes with the hotkey that the call names. If the signer has many hotkeys, the check also reads
/// the signer's locks on all subnets.
pub(crate) fn cost_of_fee_check(state: &dyn StateRead, body: &Body) -> u64 {
    let Some((hotkey, _)) = body.call.stake_taken() else { return 0 };

    let hotkeys = stakes::staking_hotkeys(state, &body.signer).len();
    let stakes = stakes::netuids_of_stake(state, hotkey, &body.signer).count();
    let locks = if hotkeys > FEW_HOTKEYS { subnets::netuids(state).len() } else { 0 };

    FEE_CHECK.saturating_add(PER_HOTKEY.saturating_mul((hotkeys + stakes + locks) as u64))
}

/// Counts the root dividends of `hotkeys`, for a call that reads them and does not change them.
pub(crate) fn count_dividends(state: &dyn StateRead, hotkeys: Vec<AccountId>, meter: &mut CostMeter) {
    let dividends = hotkeys.into_iter().flat_map(|hotkey| claims::rates(state, &hotkey));
    meter.add(2, dividends.skip(FEW_DIVIDENDS));
}

/// Counts the entries that `claim_root` reads. The fixed cost of that call covers the first hotkey with root stake.
fn count_claim(state: &dyn StateRead, origin: &AccountId, subnets: &BTreeSet<u16>, meter: &mut CostMeter) {
    // With too many subnets the call fails at once. Claims from baskets are counted by `baskets::count`.
    if subnets.len() > MAX_CLAIMED_SUBNETS || added_params::runtime(state).baskets {
        return;
    }

    let hotkeys = stakes::staking_hotkeys(state, origin);
    meter.add(2, hotkeys.iter().skip(FEW_HOTKEYS));

    // Without root stake, a hotkey matters only under a payout rule that still owes dividends to former stakers.
    let has_stake = |hotkey: &AccountId| !stakes::root_stake_of(state, hotkey, origin).is_zero();
    let (earning, others): (Vec<_>, Vec<_>) = hotkeys.into_iter().partition(has_stake);
    if params::network(state).payout().owes_former_stakers() {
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
