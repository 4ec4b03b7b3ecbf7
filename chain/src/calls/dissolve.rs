//! Dissolving a subnet: its pool's TAO is paid out, and its state is removed (registration.md section 9).
//!
//! Start at `dissolve`, which governance's call and `create.rs` use. It either ends in `dissolve_now`, or stores a
//! `Dissolution`. The block step then calls `continue_dissolution` in every block, which ends in `dissolve_now` too.
//!
//! Each ledger module removes its own data: `forget_subnet` removes all of it, and `forget_some` one batch. A new table
//! with data of a subnet must be cleared by one of the functions that `dissolve_now` calls, or the next subnet with
//! this netuid inherits it. If the table can be long, it also needs a `forget_some`, and the mark `counted` in its
//! `tables!` row, so that `count_entries` sees it. Extensions add their tables in `extensions/lifecycle.rs`.
//!
//! Rules, in this order:
//! 1. Baskets sell their holdings on the subnet, and the root dividends that still wait there are recycled.
//! 2. The TAO of the pool is divided among the stakers and the *protocol* (the network itself), in proportion to their
//!    alpha. The protocol's alpha is the alpha that it has bought plus the alpha in the pool. If a payment to a staker
//!    fails, that TAO stays in the subnet's account.
//!
//!    Subnets that were created up to `pool_claim_block`, by default those of block 0, are an exception (matches
//!    subtensor): the alpha in their pool does not count as the protocol's alpha. Their stakers get correspondingly
//!    more TAO, even if they bought just before the dissolution. The exception does not apply if `payout_rule` is
//!    `fair`.
//! 3. If the subnet was created before `network_registration_start_block`, its owner gets the lock cost back, minus the
//!    value of all the owner's cuts. Unless that leaves nothing, the owner also gets the rest of the pool's TAO, except
//!    for the part of the alpha that the protocol has bought.
//! 4. The TAO that remains in the subnet's account is destroyed, except for the existential deposit.
//! 5. The subnet's data is removed. The next subnet with the same netuid inherits four things (matches subtensor):
//!    two parameters ([`inherited`]), most rate limits of the owner, the root proportion, and the auto-stake hotkeys of
//!    coldkeys.
//!
//! A subnet with very many stakers is dissolved over several blocks. Meanwhile its token is not traded and it gets no
//! emission. The first blocks add up the stake of all hotkeys. Each later block pays some stakers and removes some
//! state entries, until the remaining work fits into one block. Because the work is spread out, nobody can prevent a
//! dissolution by creating many tiny stakes.
//!
//! Governance can dissolve a subnet, but its owner cannot. Creating a subnet dissolves another subnet if the limit of
//! subnets is reached.
//!
//! Deviation: the refund in rule 3 is limited to the TAO that is left in the subnet's account after rule 2. In a
//! genesis subnet the lock cost is the initial TAO of the pool, and rule 2 gives that TAO to the stakers.

use super::prelude::*;
use crate::{
    extensions::lifecycle,
    ledger::{
        accounts::subnet_account,
        claims::ROOT_RATES_PREFIX,
        emission,
        stakes::STAKE_SHARES_PREFIX,
        subnets::{Dissolution, Remains},
        tables,
    },
    params::SubnetParams,
};
use std::collections::BTreeMap;
use taonet_subnets::{
    fixed::U96F32,
    registration::{SubnetSlot, divide_part_of_pot, subnet_to_prune},
};

/// The batch size of a dissolution that takes several blocks. Nobody pays a fee for this work, so it must be bounded.
/// Each block either adds up the stake of this many hotkeys, or removes up to this many entries from each table.
const PER_BLOCK: usize = 1_000;

/// The cost of paying a staker and removing the stake.
const PER_HOLDER: u64 = 16;

/// The cost of removing any other state entry.
const PER_ENTRY: u64 = 5;

/// Dissolves a subnet. Only governance can call this.
pub(super) fn dissolve_network(
    state: &mut Overlay<'_>,
    now: u64,
    origin: Origin<'_>,
    netuid: u16,
) -> CallResult {
    ensure_sudo(state, origin)?;
    ensure(netuid != ROOT && subnets::exists(state, netuid), CallError::SubnetNotExists)?;
    let is_dissolving = subnets::is_dissolving(state, netuid);
    ensure(!is_dissolving || old_rules::subnet_calls::may_dissolve_again(state), CallError::SubnetNotExists)?;

    if !old_rules::subnets_495::frees_netuid_at_once(state) {
        params::set_owner_clock(state, netuid, params::DISSOLVED, now);
    }
    Ok(dissolve(state, netuid))
}

/// All subnets that are not being dissolved, excluding root.
pub(super) fn live(state: &dyn StateRead) -> Vec<(u16, SubnetState)> {
    let ending: Vec<u16> = subnets::dissolutions(state).into_iter().map(|(netuid, _)| netuid).collect();
    let mut live = subnets::states(state);
    live.retain(|(netuid, _)| *netuid != ROOT && !ending.contains(netuid));
    live
}

/// The subnet that a new subnet would replace in block `now`; `None` if all subnets are in their immunity period.
pub(super) fn weakest_subnet(state: &dyn StateRead, now: u64) -> Option<u16> {
    subnet_to_prune(&subnet_slots(state), now, params::network(state).network_immunity_period)
}

/// The data that decides which subnet is dissolved when a new subnet needs room.
pub fn subnet_slots(state: &dyn StateRead) -> Vec<SubnetSlot> {
    let slot = |(netuid, subnet): (u16, SubnetState)| SubnetSlot {
        netuid,
        moving_price: subnet.moving_price,
        registered: subnets::subnet(state, netuid).map_or(0, |subnet| subnet.registered_at),
    };
    live(state).into_iter().map(slot).collect()
}

/// Adds the work of dissolving a subnet in this block to `meter`.
pub(super) fn count(state: &dyn StateRead, netuid: u16, meter: &mut CostMeter) {
    // Counting stops at the limit of a dissolution in one block. A larger one is charged only up to there, because
    // later blocks do the rest for free.
    let mut at_once = CostMeter::new(meter.most.min(max_single_block_cost(state)));
    count_entries(state, netuid, &mut at_once);
    meter.include(&at_once);
}

/// The maximum cost of a dissolution that happens in a single block: two fifths of the block's cost limit.
fn max_single_block_cost(state: &dyn StateRead) -> u64 {
    params::settings(state).limits.block_cost / 5 * 2
}

/// Whether a dissolution takes several blocks.
fn is_too_large(state: &dyn StateRead, netuid: u16) -> bool {
    let mut meter = CostMeter::new(max_single_block_cost(state));
    count_entries(state, netuid, &mut meter);
    meter.total().is_none()
}

/// Adds the cost of removing all of a subnet's state entries to `meter`.
fn count_entries(state: &dyn StateRead, netuid: u16, meter: &mut CostMeter) {
    // The keys of a counted table begin with the netuid, in big endian.
    let [high, low] = netuid.to_be_bytes();
    for table in tables().filter(|table| table.is_counted) {
        let cost = if table.prefix == STAKE_SHARES_PREFIX { PER_HOLDER } else { PER_ENTRY };
        meter.add(cost, state.scan(&[table.prefix, high, low]));
    }

    // The table of root dividend rates is keyed by hotkey first. So finding one subnet's rates requires a full scan.
    meter.add(1, state.scan(&[ROOT_RATES_PREFIX]));
}

/// Dissolves a subnet now, or starts a dissolution over several blocks if the subnet is too large.
pub(super) fn dissolve(state: &mut Overlay<'_>, netuid: u16) -> Vec<Event> {
    emission::empty_reservoir(state, netuid);
    let is_too_large = is_too_large(state, netuid);

    // Baskets sell their holdings now, while the pool still trades and before its TAO is divided.
    let mut events = lifecycle::leave_subnet(state, netuid);
    events.extend(pool_tax::report(state, netuid));
    if is_too_large {
        start_dissolution(state, netuid);
    } else {
        events.extend(dissolve_now(state, netuid));
    }

    events
}

/// Begins a dissolution that takes several blocks. [`continue_dissolution`] does the rest.
fn start_dissolution(state: &mut Overlay<'_>, netuid: u16) {
    // Stop trading and registration, so that the stakes no longer grow.
    let mut params = params::subnet(state, netuid);
    params.subtoken_enabled = false;
    params.registration_allowed = false;
    params::put_subnet(state, netuid, &params);

    // Drop root dividends and pending emissions. The owner's pending cut still counts against the refund of the
    // lock.
    claims::forget_rates(state, netuid);
    let cut = subnets::state_of(state, netuid).unwrap_or_default().pending.owner;
    emission::count_owner_cut(state, netuid, cut);
    subnets::update(state, netuid, |subnet| subnet.pending = Default::default());

    // Fix the TAO that will be divided, and begin to add up all claims on it, starting with the protocol's.
    let claims = protocol_claim(state, netuid).units().into();
    let pot = subnets::state_of(state, netuid).unwrap_or_default().pool.tao;
    sum_pools(state, netuid, Dissolution { pot, claims, summed_to: None });
}

/// Adds the stake of the next `PER_BLOCK` hotkeys to `Dissolution::claims`. Each staker later gets
/// `pot * alpha / claims` TAO.
fn sum_pools(state: &mut Overlay<'_>, netuid: u16, before: Dissolution) {
    let totals = stakes::totals_after(state, netuid, before.summed_to, PER_BLOCK);
    let claims =
        totals.iter().fold(before.claims, |sum, (_, total)| sum.saturating_add(total.units().into()));

    // Only a full batch can be followed by another. `None` means that the sum is complete.
    let summed_to = totals.get(PER_BLOCK - 1).map(|(hotkey, _)| *hotkey);
    subnets::put_dissolution(state, netuid, &Dissolution { claims, summed_to, ..before });
}

/// The dissolution on which the next block works. Subnets that still have unpaid stakers come first. Otherwise an
/// attacker could delay these payments by making the cleanup of another subnet take very long.
fn next_dissolution(state: &dyn StateRead) -> Option<(u16, Dissolution)> {
    let is_paid = |(netuid, _): &(u16, _)| stakes::first_stakes(state, *netuid, 1).is_empty();
    // `false` sorts before `true`.
    subnets::dissolutions(state).into_iter().min_by_key(is_paid)
}

/// Whether the dissolution of a subnet waits for that of another one.
pub fn is_dissolution_pending(state: &dyn StateRead, netuid: u16) -> bool {
    subnets::is_dissolving(state, netuid) && next_dissolution(state).is_some_and(|(next, _)| next != netuid)
}

/// Does one block's work on one ongoing dissolution.
pub(crate) fn continue_dissolution(state: &mut Overlay<'_>) -> Vec<Event> {
    let Some((netuid, dissolution)) = next_dissolution(state) else { return Vec::new() };

    // Phase 1: add up all stake, to know each staker's share.
    let Dissolution { pot, claims, summed_to: None } = dissolution else {
        sum_pools(state, netuid, dissolution);
        return Vec::new();
    };

    // Phase 2: pay out a batch of stakers.
    let stakes = stakes::first_stakes(state, netuid, PER_BLOCK);
    let may_have_more_stakers = stakes.len() == PER_BLOCK;
    for (hotkey, coldkey) in stakes {
        let alpha = stakes::leave(state, netuid, &hotkey, &coldkey);
        let part = u128::from(pot.units()).saturating_mul(alpha.units().into()) / claims.max(1);
        let mut part = Tao::new(u64::try_from(part).unwrap_or(u64::MAX));

        subnets::update(state, netuid, |subnet| {
            // Never pay more than is left in the pool.
            part = part.min(subnet.pool.tao);
            subnet.pool.tao = subnet.pool.tao.saturating_sub(part);
            subnet.alpha_out = subnet.alpha_out.saturating_sub(alpha);
        });
        issuance::unstake(state, part);
        pay(state, netuid, &coldkey, part);
    }

    // Meanwhile, remove a batch from each of the other tables. The other stake tables must wait until all stakers are
    // paid. Each function tells whether entries may remain.
    let mut has_more = may_have_more_stakers || stakes::forget_some(state, netuid, PER_BLOCK);
    has_more |= claims::forget_some(state, netuid, PER_BLOCK);
    has_more |= locks::forget_some(state, netuid, PER_BLOCK);
    has_more |= children::forget_some(state, netuid, PER_BLOCK);
    has_more |= identities::forget_some(state, netuid, PER_BLOCK);
    has_more |= lifecycle::forget_some(state, netuid, PER_BLOCK);
    if has_more {
        return Vec::new();
    }

    // Phase 3: the rest fits into this block.
    dissolve_now(state, netuid)
}

/// Pays TAO out of a subnet's account. If the receiver would be left below the existential deposit, the TAO stays and
/// is recycled later.
fn pay(state: &mut Overlay<'_>, netuid: u16, to: &AccountId, amount: Tao) {
    let _ = accounts::transfer(state, &subnet_account(netuid), to, amount);
}

/// Dissolves a subnet completely, in this block.
fn dissolve_now(state: &mut Overlay<'_>, netuid: u16) -> Vec<Event> {
    // Pay the stakers and the owner, and recycle the TAO that is left. The order matters: the refund is limited to what
    // the stakers leave in the account, and both payments read data that is removed below.
    claims::forget_subnet(state, netuid);
    let left = pay_holders(state, netuid);
    refund_lock(state, netuid, &left);
    let subnet = subnets::state_of(state, netuid).unwrap_or_default();
    issuance::unstake(state, subnet.pool.tao);
    recycle_rest(state, netuid);

    // Keep what the next subnet with this netuid inherits, and remove everything else.
    let remains = Remains { params: params::subnet(state, netuid), root_proportion: subnet.root_proportion };
    stakes::forget_subnet(state, netuid);
    locks::forget_subnet(state, netuid);
    children::forget_subnet(state, netuid);
    neurons::forget_subnet(state, netuid);
    epochs::forget_subnet(state, netuid);
    emission::forget_subnet(state, netuid);
    maturity::forget_subnet(state, netuid);
    pool_tax::forget_subnet(state, netuid);
    params::forget_subnet(state, netuid);
    if old_rules::subnets_495::frees_netuid_at_once(state) {
        params::forget_owner_clocks(state, netuid);
    }
    added_params::forget_subnet(state, netuid);
    lifecycle::forget_subnet(state, netuid);
    let had_identity = identities::forget_subnet(state, netuid);
    subnets::remove(state, netuid, &remains);

    let mut events = Vec::new();
    if had_identity {
        events.push(Event::SubnetIdentityRemoved { netuid });
    }
    events.push(Event::NetworkRemoved { netuid });
    events
}

/// The parameters of a new subnet that reuses the netuid of a dissolved subnet.
pub(super) fn inherited(state: &dyn StateRead, mut fresh: SubnetParams, old: &SubnetParams) -> SubnetParams {
    fresh.owner_cut_enabled = old.owner_cut_enabled;
    fresh.root_claim_threshold = old.root_claim_threshold;
    old_rules::subnets_495::inherit_more(state, &mut fresh, old);
    fresh
}

/// What the stakers leave of a pool's TAO.
struct Leftover {
    all: Tao,
    /// The part for the alpha that the protocol has bought.
    for_bought_alpha: Tao,
}

/// Divides the TAO of the pool. The protocol's share stays in the subnet's account.
fn pay_holders(state: &mut Overlay<'_>, netuid: u16) -> Leftover {
    let subnet = subnets::state_of(state, netuid).unwrap_or_default();
    let pot = subnet.pool.tao;
    let holders = stakes::final_claims(state, netuid);
    let protocol = protocol_claim(state, netuid);
    let claims = Vec::from_iter(holders.iter().map(|(_, claim)| claim.units()));

    let payments = old_rules::subnets_495::dissolution_payments(state, pot, &holders, protocol)
        .unwrap_or_else(|| {
            let mut sums = BTreeMap::<AccountId, Tao>::new();
            for ((coldkey, _), part) in holders.iter().zip(divide_part_of_pot(pot, &claims, protocol.units()))
            {
                let sum = sums.entry(*coldkey).or_default();
                *sum = sum.saturating_add(part);
            }
            sums.into_iter().collect()
        });

    let mut left = pot;
    for (coldkey, amount) in payments {
        pay(state, netuid, &coldkey, amount);
        left = left.saturating_sub(amount);
    }

    let total: u128 = claims.into_iter().chain([protocol.units()]).map(u128::from).sum();
    let bought = u128::from(pot.units()) * u128::from(subnet.protocol_alpha.units()) / total.max(1);
    Leftover { all: left, for_bought_alpha: u64::try_from(bought).map_or(pot, Tao::new) }
}

/// The protocol's alpha on a subnet. This is the alpha that the protocol has bought. On most subnets it also
/// includes the alpha in the pool.
fn protocol_claim(state: &dyn StateRead, netuid: u16) -> Alpha {
    let subnet = subnets::state_of(state, netuid).unwrap_or_default();
    let registered_at = subnets::subnet(state, netuid).map_or(0, |subnet| subnet.registered_at);
    let is_old = registered_at <= added_params::network(state).pool_claim_block;
    if is_old && !params::network(state).payout().pool_always_has_a_claim() {
        subnet.protocol_alpha
    } else {
        subnet.pool.alpha.saturating_add(subnet.protocol_alpha)
    }
}

/// Refunds the lock cost to the owner, if the subnet was created before `network_registration_start_block`.
fn refund_lock(state: &mut Overlay<'_>, netuid: u16, left: &Leftover) {
    let network = params::network(state);
    let subnet = subnets::subnet(state, netuid).unwrap_or_default();
    let is_old = subnet.registered_at < network.network_registration_start_block;
    if !is_old {
        return;
    }
    let Some(owner) = subnet.owner else { return };

    // All of the owner's cuts are deducted from the refund, valued at the pool's price. Runtime 425 keeps no sum of
    // them, and deducts only that of the last epoch.
    let emitted: u128 = epochs::emission(state, netuid).into_iter().map(u128::from).sum();
    let cut = emitted * u128::from(network.subnet_owner_cut) / u128::from(u16::MAX);
    let cut = emission::owner_cut_accrued(state, netuid).map_or(cut, |all| all.units().into());
    let price = subnets::state_of(state, netuid).unwrap_or_default().pool.price();
    let worth = U96F32::from_int(i128::try_from(cut).unwrap_or(i128::MAX)).mul(price.convert()).to_u64();

    let account = subnet_account(netuid);
    let mut refund = subnet.locked.saturating_sub(Tao::new(worth));
    if !refund.is_zero() && !old_rules::subnets_495::refunds_only_lock(state) {
        refund = refund
            .max(left.all)
            .min(accounts::balance(state, &account).saturating_sub(left.for_bought_alpha));
    }

    let spendable = accounts::spendable(state, &account);
    pay(state, netuid, &owner, refund.min(spendable));
}

/// Destroys all TAO in the subnet's account, except for the existential deposit.
fn recycle_rest(state: &mut Overlay<'_>, netuid: u16) {
    let account = subnet_account(netuid);
    let rest = accounts::spendable(state, &account);
    if accounts::withdraw(state, &account, rest).is_ok() {
        issuance::destroy(state, rest);
    }
}
