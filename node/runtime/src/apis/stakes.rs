//! The runtime APIs about stakes, delegates, locks and trades.
//!
//! Rules:
//! 1. Locks and the costs of trades and subnets are computed for the queried block.
//! 2. A delegate is a hotkey with a take. Its return is computed from its last emission on each subnet, with alpha
//!    counted as TAO. Delegates are listed in the order of their storage keys (matches subtensor).
//! 3. A stake's `emission` is what the last epoch paid to all stakers of its hotkey together (matches subtensor).

use super::types::structure;
use crate::{
    ApiError, BlockState,
    old_rules::{self, height_of_answers},
    storage::{by_runtime::lock_sum, types::LockState},
};
use blake2::{Blake2b, Digest, digest::consts::U16};
use std::collections::{BTreeMap, BTreeSet};
use taonet_chain::{
    AccountId,
    extrinsic::{codec::Compact, types::FixedU128},
    ledger::{collateral, epochs, locks, neurons, params, pools, records, stakes, subnets},
    query::Price,
    state::StateRead,
};
use taonet_subnets::{
    amount::{Alpha, RAO_PER_TAO, Tao},
    fixed::U64F64,
    pool::{DEFAULT_BUY_LIMIT, DEFAULT_SELL_LIMIT, Pool, Pricing},
    registration::{SubnetSlot, subnet_to_prune},
};

/// The maximum number of coldkeys in one call, because each coldkey can have thousands of stakes.
const MAX_COLDKEYS: usize = 256;

/// Blocks in a day on mainnet, for the returns of delegates.
const BLOCKS_PER_DAY: u64 = 7_200;

structure! {
    /// A stake.
    "pallet_subtensor::rpc_info::stake_info" StakeInfo<AccountId = AccountId> {
        hotkey: AccountId, coldkey: AccountId, netuid: Compact<u16>, stake: Compact<u64>, locked: Compact<u64>,
        emission: Compact<u64>, tao_emission: Compact<u64>, drain: Compact<u64>, is_registered: bool,
    }
}

structure! {
    /// The stake of a coldkey on a subnet, and the part that it can unstake.
    "pallet_subtensor::rpc_info::stake_info" StakeAvailability {
        total: Compact<u64>, locked: Compact<u64>, available: Compact<u64>
    }
}

structure! {
    /// A delegate, with the stakes of its nominators by subnet.
    "pallet_subtensor::rpc_info::delegate_info" DelegateInfo<AccountId = AccountId> {
        delegate_ss58: AccountId, take: Compact<u16>,
        nominators: Vec<(AccountId, Vec<(Compact<u16>, Compact<u64>)>)>, owner_ss58: AccountId,
        registrations: Vec<Compact<u16>>, validator_permits: Vec<Compact<u16>>, return_per_1000: Compact<u64>,
        total_daily_return: Compact<u64>,
    }
}

structure! {
    /// The price of a subnet's alpha, in RAO.
    "pallet_subtensor_swap_runtime_api" SubnetPrice { netuid: u16, price: u64 }
}

structure! {
    /// What a trader would pay and receive. The slippage is how much less the trader receives than at the current
    /// price. All fields are 0 if the trade would fail.
    #[derive(Default)]
    "pallet_subtensor_swap_runtime_api" SimSwapResult {
        tao_amount: u64, alpha_amount: u64, tao_fee: u64, alpha_fee: u64, tao_slippage: u64, alpha_slippage: u64,
    }
}

/// Checks the number of coldkeys in a request. Runtimes 425 and 495 answer only once for a repeated coldkey.
pub(super) fn requested(
    at: &BlockState<'_>,
    mut coldkeys: Vec<AccountId>,
) -> Result<Vec<AccountId>, ApiError> {
    if coldkeys.len() > MAX_COLDKEYS {
        let sentence = format!("the call asks for more than {MAX_COLDKEYS} coldkeys");
        return Err(ApiError::invalid(sentence, "Ask for fewer at a time."));
    }

    if old_rules::apply(at.state) {
        let mut known = BTreeSet::new();
        coldkeys.retain(|coldkey| known.insert(*coldkey));
    }
    Ok(coldkeys)
}

/// The stakes of a coldkey by subnet: hotkey and alpha.
fn by_subnet(state: &dyn StateRead, coldkey: &AccountId) -> BTreeMap<u16, Vec<(AccountId, Alpha)>> {
    let mut all = BTreeMap::<u16, Vec<_>>::new();
    for hotkey in stakes::staking_hotkeys(state, coldkey) {
        for netuid in stakes::netuids_of_stake(state, &hotkey, coldkey) {
            let alpha = stakes::stake(state, netuid, &hotkey, coldkey);
            if !alpha.is_zero() {
                all.entry(netuid).or_default().push((hotkey, alpha));
            }
        }
    }
    all
}

/// The stakes of a coldkey, by subnet.
pub(super) fn of_coldkey(at: &BlockState<'_>, coldkey: &AccountId) -> Vec<StakeInfo> {
    let mut infos = Vec::new();
    for (netuid, stakes) in by_subnet(at.state, coldkey) {
        for (hotkey, alpha) in stakes {
            infos.push(info(at, netuid, hotkey, *coldkey, alpha));
        }
    }
    infos
}

/// The stake that a coldkey has on a hotkey. If there is no such stake, its amount is 0.
pub(super) fn one(at: &BlockState<'_>, hotkey: AccountId, coldkey: AccountId, netuid: u16) -> StakeInfo {
    let alpha = stakes::stake(at.state, netuid, &hotkey, &coldkey);
    info(at, netuid, hotkey, coldkey, alpha)
}

fn info(at: &BlockState<'_>, netuid: u16, hotkey: AccountId, coldkey: AccountId, alpha: Alpha) -> StakeInfo {
    StakeInfo {
        hotkey,
        coldkey,
        netuid: Compact(netuid),
        stake: Compact(alpha.units()),
        locked: Compact(0),
        emission: Compact(records::staker_dividends(at.state, netuid, &hotkey).alpha.units()),
        tao_emission: Compact(0),
        drain: Compact(0),
        is_registered: neurons::uid(at.state, netuid, &hotkey).is_some(),
    }
}

/// The stake and the lock of a coldkey on each of these subnets. Subnets with neither are left out.
pub(super) fn availability(
    at: &BlockState<'_>,
    coldkey: &AccountId,
    netuids: &[u16],
) -> BTreeMap<u16, StakeAvailability> {
    let stakes = by_subnet(at.state, coldkey);
    let mut availabilities = BTreeMap::new();

    for &netuid in netuids {
        let on_subnet = stakes.get(&netuid).into_iter().flatten();
        let total = on_subnet.fold(Alpha::ZERO, |sum, (_, alpha)| sum.saturating_add(*alpha));
        let locked = lock(at, coldkey, netuid).map_or(0, |lock| lock.locked_mass);
        if total.is_zero() && locked == 0 {
            continue;
        }

        // Neither collateral nor locked stake can be unstaked.
        let without_collateral = total.saturating_sub(collateral::total(at.state, netuid, coldkey));
        let available = without_collateral.units().saturating_sub(locked);

        let availability = StakeAvailability {
            total: Compact(total.units()),
            locked: Compact(locked),
            available: Compact(available),
        };
        availabilities.insert(netuid, availability);
    }

    availabilities
}

/// The lock of a coldkey on a subnet.
pub(super) fn lock(at: &BlockState<'_>, coldkey: &AccountId, netuid: u16) -> Option<LockState> {
    let (_, lock) = locks::lock_at(at.state, netuid, coldkey, height_of_answers(at))?;
    Some(lock.into())
}

/// The conviction of a hotkey on a subnet.
pub(super) fn conviction(at: &BlockState<'_>, hotkey: &AccountId, netuid: u16) -> FixedU128 {
    let all = locks::convictions(at.state, netuid, height_of_answers(at));
    FixedU128 { bits: all.get(hotkey).map_or(0, |conviction| conviction.to_bits()) }
}

/// The hotkey with the highest conviction on a subnet; `None` if there is no lock.
pub(super) fn most_convicted(at: &BlockState<'_>, netuid: u16) -> Option<AccountId> {
    let all = locks::convictions(at.state, netuid, height_of_answers(at)).into_iter();
    let counted = all.filter(|(hotkey, conviction)| {
        if old_rules::apply(at.state) {
            return *conviction > U64F64::ZERO;
        }
        [false, true].into_iter().any(|perpetual| lock_sum(at, (netuid, *hotkey), perpetual).is_some())
    });
    counted.max_by_key(|(_, conviction)| *conviction).map(|(hotkey, _)| hotkey)
}

/// A delegate with its nominators.
pub(super) fn delegate(at: &BlockState<'_>, hotkey: &AccountId) -> Option<DelegateInfo> {
    let mut nominators = BTreeMap::<AccountId, Vec<_>>::new();
    for (coldkey, netuid) in stakes::nominations(at.state, hotkey) {
        let alpha = stakes::stake(at.state, netuid, hotkey, &coldkey);
        nominators.entry(coldkey).or_default().push((Compact(netuid), Compact(alpha.units())));
    }

    Some(DelegateInfo { nominators: nominators.into_iter().collect(), ..without_nominators(at, hotkey)? })
}

/// All delegates with their nominators.
pub(super) fn delegates(at: &BlockState<'_>) -> Vec<DelegateInfo> {
    let hotkeys = stakes::takes(at.state).into_iter().map(|(hotkey, _)| hotkey);
    in_storage_order(hotkeys.collect()).iter().filter_map(|hotkey| delegate(at, hotkey)).collect()
}

/// Sorts hotkeys as subtensor's storage does: by the hash with which their keys begin.
pub(super) fn in_storage_order(mut hotkeys: Vec<AccountId>) -> Vec<AccountId> {
    hotkeys.sort_by_cached_key(|hotkey| Blake2b::<U16>::digest(hotkey.0));
    hotkeys
}

/// A stake with a delegate: the delegate, the netuid and the amount.
pub(crate) type Delegated = (DelegateInfo, (Compact<u16>, Compact<u64>));

/// The stakes that a coldkey has on delegates: one entry for each delegate and subnet.
pub(super) fn delegated(at: &BlockState<'_>, coldkey: &AccountId) -> Vec<Delegated> {
    let mut all = Vec::new();
    for hotkey in in_storage_order(stakes::staking_hotkeys(at.state, coldkey)) {
        for netuid in stakes::netuids_of_stake(at.state, &hotkey, coldkey) {
            let alpha = stakes::stake(at.state, netuid, &hotkey, coldkey);
            let stake = (Compact(netuid), Compact(alpha.units()));
            all.extend(without_nominators(at, &hotkey).map(|delegate| (delegate, stake)));
        }
    }
    all
}

/// A delegate with an empty list of nominators; `None` if the hotkey has no take, and so is not a delegate.
fn without_nominators(at: &BlockState<'_>, hotkey: &AccountId) -> Option<DelegateInfo> {
    let take = stakes::take(at.state, hotkey)?;
    let registrations = neurons::registrations(at.state, hotkey);
    let has_permit = |(netuid, uid): &&(u16, u16)| epochs::has_permit(at.state, *netuid, *uid);

    // The daily return: on each subnet, the emission of the last epoch times the number of epochs in a day.
    let daily = registrations.iter().fold(U64F64::ZERO, |sum, (netuid, uid)| {
        let emission =
            epochs::emission(at.state, *netuid).get(usize::from(*uid)).copied().unwrap_or_default();
        let tempo = params::subnet(at.state, *netuid).tempo;
        sum.add(U64F64::from_int(emission).mul(U64F64::from_ratio(BLOCKS_PER_DAY, tempo)))
    });

    Some(DelegateInfo {
        delegate_ss58: *hotkey,
        take: Compact(take),
        nominators: Vec::new(),
        owner_ss58: stakes::owner(at.state, hotkey).unwrap_or_default(),
        registrations: registrations.iter().map(|(netuid, _)| Compact(*netuid)).collect(),
        validator_permits: registrations
            .iter()
            .filter(has_permit)
            .map(|(netuid, _)| Compact(*netuid))
            .collect(),
        return_per_1000: Compact(return_per_1000(daily, take, stakes::root_stake(at.state, hotkey))),
        total_daily_return: Compact(daily.to_u64()),
    })
}

/// The part of a delegate's daily return that 1,000 TAO staked on root would earn. Each step rounds as in subtensor.
pub(super) fn return_per_1000(daily: U64F64, take: u16, stake: Tao) -> u64 {
    let without_take = U64F64::from_int(1).sub(U64F64::from_ratio(take, u16::MAX));
    daily.mul(without_take).div(U64F64::from_ratio(stake.units(), 1_000 * RAO_PER_TAO)).to_u64()
}

/// The price of a subnet's alpha in RAO. A subnet that does not exist has the price of root (matches subtensor).
pub(super) fn price(at: &BlockState<'_>, netuid: u16) -> u64 {
    let missing = if old_rules::apply(at.state) { 0 } else { RAO_PER_TAO };
    subnets::state_of(at.state, netuid).map_or(missing, |subnet| Price::from(subnet.pool.price()).rao)
}

/// The prices of all subnets.
pub(super) fn prices(at: &BlockState<'_>) -> Vec<SubnetPrice> {
    let price = |netuid| SubnetPrice { netuid, price: price(at, netuid) };
    subnets::netuids(at.state).into_iter().map(price).collect()
}

/// The pool of a subnet, and its fee rate.
fn market(at: &BlockState<'_>, netuid: u16) -> Option<(Pool, Pricing)> {
    Some((subnets::state_of(at.state, netuid)?.pool, pools::pricing(at.state, netuid)))
}

/// What a purchase for `tao` would do; `None` if it would fail.
pub(super) fn buy(at: &BlockState<'_>, netuid: u16, tao: u64) -> Option<SimSwapResult> {
    let (pool, pricing) = market(at, netuid)?;
    let trade = pool.quote_buy(Tao::new(tao), DEFAULT_BUY_LIMIT, pricing).ok()?;
    let without_slippage = U64F64::from_int(tao).div(pool.price()).to_u64();

    Some(SimSwapResult {
        tao_amount: trade.paid_in.units(),
        alpha_amount: trade.paid_out.units(),
        tao_fee: trade.fee.units(),
        alpha_slippage: without_slippage.saturating_sub(trade.paid_out.units()),
        ..SimSwapResult::default()
    })
}

/// What a sale of `alpha` would do; `None` if it would fail.
pub(super) fn sell(at: &BlockState<'_>, netuid: u16, alpha: u64) -> Option<SimSwapResult> {
    let (pool, pricing) = market(at, netuid)?;
    let trade = pool.quote_sell(Alpha::new(alpha), DEFAULT_SELL_LIMIT, pricing).ok()?;
    let without_slippage = pool.worth(Alpha::new(alpha));

    Some(SimSwapResult {
        tao_amount: trade.paid_out.units(),
        alpha_amount: trade.paid_in.units(),
        alpha_fee: trade.fee.units(),
        tao_slippage: without_slippage.saturating_sub(trade.paid_out).units(),
        ..SimSwapResult::default()
    })
}

/// The subnet that would be dissolved to make room for a new subnet; `None` if no subnet is old enough.
pub(super) fn weakest_subnet(at: &BlockState<'_>) -> Option<u16> {
    let slot = |(netuid, current): (u16, subnets::SubnetState)| SubnetSlot {
        netuid,
        moving_price: current.moving_price,
        registered: subnets::subnet(at.state, netuid).map_or(0, |subnet| subnet.registered_at),
    };

    let all = subnets::states(at.state).into_iter();
    let live =
        all.filter(|(netuid, _)| *netuid != subnets::ROOT && !subnets::is_dissolving(at.state, *netuid));
    let live: Vec<SubnetSlot> = live.map(slot).collect();

    subnet_to_prune(&live, height_of_answers(at), params::network(at.state).network_immunity_period)
}

/// The fee of the subnet's pool for a trade of this amount.
pub(super) fn fee(at: &BlockState<'_>, netuid: u16, amount: u64) -> u64 {
    let has_pool = netuid != subnets::ROOT && subnets::exists(at.state, netuid);
    if !has_pool && !old_rules::apply(at.state) {
        return 0;
    }

    let rate = u128::from(params::subnet(at.state, netuid).fee_rate);
    u64::try_from(u128::from(amount) * rate / u128::from(u16::MAX)).unwrap_or(amount)
}
