//! The functions with which the table of [`items`](super::items) lists keys and reads values.
//!
//! All take the state of a block and a key, which is a tuple if it has several parts, and `()` if it has none. A
//! *lister* gets the earlier parts of a key, and returns all values of the next part. A *reader* gets the whole key,
//! and returns the value. It returns `None` if there is none, and clients then use the item's default.
//!
//! Functions such as `all_of` and `of_state` are not listers or readers themselves, but build one from their
//! argument. A `Keys` argument is one of the chain's own tables, and its `list` returns the keys that begin with the
//! given fields. A lister may return duplicates and keys without a value, because `storage::keys` removes both.
//!
//! A reader's key and result types become those of the item in the metadata. An `index` is the storage index of a
//! mechanism, which equals the netuid for a subnet's first mechanism.

use super::types::{AccountInfo, Hyperparameter, RateLimitKey, SafeFloat, TimelockedCommit, block_number};
use crate::BlockState;
use taonet_chain::{
    AccountId, Hash,
    calls::is_dissolution_pending,
    contracts::Address,
    extrinsic::types::{
        BoundedVec, FixedU128,
        public::{H160, Public, U256},
    },
    ledger::{
        self, Keys, accounts,
        baskets::{self, Basket},
        blocks::{self, KNOWN_BLOCKS},
        commits,
        epochs::{self, Vectors},
        keys, locks,
        neurons::{self, Neuron},
        params, stakes,
        subnets::{self, Subnet, SubnetState},
        swaps,
    },
    params::{NetworkParams, ParamId, SubnetParams},
    state::table::Key,
};
use taonet_subnets::{amount::Alpha, share_pool, yuma::mechanisms::netuid_of};

/// All keys of a table.
pub(super) fn all_of<A: Key>(table: Keys<A>) -> impl Fn(&BlockState<'_>, ()) -> Vec<A> {
    move |at: &BlockState<'_>, ()| table.list(at.state, &())
}

/// The first fields of all keys.
pub(super) fn first_of<A: Key, B: Key>(table: Keys<(A, B)>) -> impl Fn(&BlockState<'_>, ()) -> Vec<A> {
    move |at: &BlockState<'_>, ()| table.list(at.state, &()).into_iter().map(|key| key.0).collect()
}

/// The second fields of all keys.
pub(super) fn all_second_of<A: Key, B: Key>(table: Keys<(A, B)>) -> impl Fn(&BlockState<'_>, ()) -> Vec<B> {
    move |at: &BlockState<'_>, ()| table.list(at.state, &()).into_iter().map(|key| key.1).collect()
}

/// Lists the second fields of the keys that have a given first field.
pub(super) fn second_of<A: Key, B: Key>(table: Keys<(A, B)>) -> impl Fn(&BlockState<'_>, A) -> Vec<B> {
    move |at: &BlockState<'_>, first| table.list(at.state, &first).into_iter().map(|key| key.1).collect()
}

/// Lists the second of three fields, for the keys that have a given first field.
pub(super) fn middle_of<A: Key, B: Key, C: Key>(
    table: Keys<(A, B, C)>,
) -> impl Fn(&BlockState<'_>, A) -> Vec<B> {
    move |at: &BlockState<'_>, first| table.list(at.state, &first).into_iter().map(|key| key.1).collect()
}

/// Lists the last of three fields, for the keys that start with two given fields.
pub(super) fn last_of<A: Key, B: Key, C: Key>(
    table: Keys<(A, B, C)>,
) -> impl Fn(&BlockState<'_>, (A, B)) -> Vec<C> {
    move |at: &BlockState<'_>, start| table.list(at.state, &start).into_iter().map(|key| key.2).collect()
}

/// All subnets.
pub(super) fn netuids(at: &BlockState<'_>, (): ()) -> Vec<u16> {
    subnets::netuids(at.state)
}

/// The indices of all mechanisms.
pub(super) fn indices(at: &BlockState<'_>, (): ()) -> Vec<u16> {
    netuids(at, ()).into_iter().flat_map(|netuid| epochs::indices(at.state, netuid)).collect()
}

/// The UIDs of a subnet or of one of its mechanisms.
pub(super) fn uids(at: &BlockState<'_>, index: u16) -> Vec<u16> {
    (0..).zip(neurons::neurons(at.state, netuid_of(index))).map(|(uid, _)| uid).collect()
}

/// The hotkeys that are registered on a subnet.
pub(super) fn hotkeys(at: &BlockState<'_>, netuid: u16) -> Vec<AccountId> {
    neurons::neurons(at.state, netuid).into_iter().map(|neuron| neuron.hotkey).collect()
}

/// The Ethereum addresses that neurons of a subnet have associated with themselves.
pub(super) fn evm_addresses(at: &BlockState<'_>, netuid: u16) -> Vec<H160> {
    keys::EVM_NEURONS.list(at.state, &netuid).into_iter().map(|(_, address, _)| H160(address.0)).collect()
}

/// The hotkeys that have voting power on a subnet.
pub(super) fn voters(at: &BlockState<'_>, netuid: u16) -> Vec<AccountId> {
    ledger::voting_power::of_subnet(at.state, netuid).unwrap_or_default().of_hotkeys.into_keys().collect()
}

/// The hotkey for which a coldkey locked stake on a subnet.
pub(super) fn locked(at: &BlockState<'_>, (coldkey, netuid): (AccountId, u16)) -> Vec<AccountId> {
    locks::lock(at.state, netuid, &coldkey).into_iter().map(|(hotkey, _)| hotkey).collect()
}

/// Reads a value from the subnet's record, which rarely changes.
pub(super) fn of_subnet<V>(read: fn(Subnet) -> V) -> impl Fn(&BlockState<'_>, u16) -> Option<V> {
    move |at: &BlockState<'_>, netuid| subnets::subnet(at.state, netuid).map(read)
}

/// Reads a value from the subnet's state, which changes in every block.
pub(super) fn of_state<V>(read: fn(&SubnetState) -> V) -> impl Fn(&BlockState<'_>, u16) -> Option<V> {
    move |at: &BlockState<'_>, netuid| subnets::state_of(at.state, netuid).as_ref().map(read)
}

/// A parameter of a subnet.
pub(super) fn of_params<V>(read: fn(&SubnetParams) -> V) -> impl Fn(&BlockState<'_>, u16) -> Option<V> {
    move |at: &BlockState<'_>, netuid| {
        subnets::exists(at.state, netuid).then(|| read(&params::subnet(at.state, netuid)))
    }
}

/// A parameter of the network.
pub(super) fn of_network<V>(read: fn(&NetworkParams) -> V) -> impl Fn(&BlockState<'_>, ()) -> Option<V> {
    move |at: &BlockState<'_>, ()| Some(read(&params::network(at.state)))
}

/// A result of the last epoch of a subnet.
pub(super) fn of_vectors<V>(read: fn(Vectors) -> V) -> impl Fn(&BlockState<'_>, u16) -> Option<V> {
    move |at: &BlockState<'_>, netuid| {
        subnets::exists(at.state, netuid).then(|| read(epochs::vectors(at.state, netuid)))
    }
}

/// A list, if it is not empty.
pub(super) fn non_empty<V>(list: Vec<V>) -> Option<Vec<V>> {
    (!list.is_empty()).then_some(list)
}

/// A number, if it is not 0.
pub(super) fn positive<N: Default + PartialOrd>(number: N) -> Option<N> {
    (number > N::default()).then_some(number)
}

/// An amount as a fixed-point number, if it is not 0.
pub(super) fn shares(amount: Alpha) -> Option<FixedU128> {
    positive(u128::from(amount.units()) << 64).map(|bits| FixedU128 { bits })
}

/// The value of an item that always has its default.
pub(super) fn no_value<K, V>(_: &BlockState<'_>, _: K) -> Option<V> {
    None
}

/// The nonce and the balances of an account; `None` if all are 0.
pub(super) fn account(at: &BlockState<'_>, account: AccountId) -> Option<AccountInfo> {
    let nonce = accounts::nonce(at.state, &account);
    let balance = accounts::balance(at.state, &account);
    let reserved = accounts::reserved(at.state, &account).units();
    (nonce > 0 || !balance.is_zero() || reserved > 0)
        .then(|| AccountInfo::new(nonce, balance.units(), reserved))
}

/// What the last subnet has cost.
pub(super) fn last_lock_cost(at: &BlockState<'_>, (): ()) -> Option<u64> {
    Some(subnets::creation(at.state).last_lock.units())
}

pub(super) fn neuron(at: &BlockState<'_>, netuid: u16, uid: u16) -> Option<Neuron> {
    neurons::neurons(at.state, netuid).get(usize::from(uid)).copied()
}

/// The square root of the price of alpha; `None` before the first trade.
pub(super) fn sqrt_price(at: &BlockState<'_>, netuid: u16) -> Option<FixedU128> {
    let pool = subnets::state_of(at.state, netuid)?.pool;
    if !pool.initialised {
        return None;
    }
    let bits = pool.price().to_bits();

    // This is the square root of `bits * 2^64`. For precision, `bits` is shifted left as far as possible before the
    // root is taken, and the rest of the factor is applied afterwards.
    let shift = (bits.leading_zeros() / 2).min(32);
    Some(FixedU128 { bits: (bits << (2 * shift)).isqrt() << (32 - shift) })
}

/// The block in which the price of registrations was last adjusted; only for subnets that adjust the price at fixed
/// intervals.
pub(super) fn last_adjustment(at: &BlockState<'_>, netuid: u16) -> Option<u64> {
    let params = params::subnet(at.state, netuid);
    let since = at.height.checked_rem(params.adjustment_interval.into())?;
    params.uses_intervals().then(|| at.height - since)
}

pub(super) fn timelocked_commits(
    at: &BlockState<'_>,
    (index, epoch): (u16, u64),
) -> Option<Vec<TimelockedCommit>> {
    let all = commits::timelocked(at.state, index, epoch).into_iter();
    let convert = |commit: commits::Timelocked| {
        let sealed = commits::sealed(at.state, index, epoch, &commit);
        (commit.hotkey, commit.block, BoundedVec(sealed), commit.round)
    };
    non_empty(all.map(convert).collect())
}

/// The genesis, and the blocks before this one whose hashes the state has.
pub(super) fn recent_blocks(at: &BlockState<'_>, (): ()) -> Vec<u32> {
    (at.height.saturating_sub(KNOWN_BLOCKS)..at.height).chain([0]).map(block_number).collect()
}

pub(super) fn recent_hash(at: &BlockState<'_>, number: u32) -> Option<Hash> {
    match number {
        0 => Some(params::settings(at.state).genesis),
        _ => blocks::recent(at.state, number.into(), at.height),
    }
}

/// The keys of the authorities, with their power.
pub(crate) fn authorities(at: &BlockState<'_>) -> impl Iterator<Item = (Public, u64)> {
    let set = ledger::authorities::authorities(at.state);
    set.iter().map(|authority| (Public(authority.id.0), authority.power)).collect::<Vec<_>>().into_iter()
}

/// The addresses that are keys of a table.
pub(super) fn contracts_with(table: Keys<Address>) -> impl Fn(&BlockState<'_>, ()) -> Vec<H160> {
    move |at: &BlockState<'_>, ()| {
        table.list(at.state, &()).into_iter().map(|address| H160(address.0)).collect()
    }
}

/// The indices of a contract's storage words that are not 0.
pub(super) fn contract_words(at: &BlockState<'_>, H160(address): H160) -> Vec<Hash> {
    second_of(keys::CONTRACT_STORAGE)(at, Address(address))
}

/// A number as a 256-bit word of the EVM.
pub(super) fn word(number: u128) -> U256 {
    let half = |bits: u128| u64::try_from(bits & u128::from(u64::MAX)).unwrap_or_default();
    U256([half(number), half(number >> 64), 0, 0])
}

/// Reads a value from the basket of a hotkey.
pub(super) fn of_basket<V>(
    read: fn(Basket) -> Option<V>,
) -> impl Fn(&BlockState<'_>, AccountId) -> Option<V> {
    move |at: &BlockState<'_>, hotkey| baskets::basket(at.state, &hotkey).and_then(read)
}

taonet_chain::public_types! {
    "pallet_subtensor::pallet" enum SubnetLifecycleState { Registered, Started, PendingDissolution, Dissolving }
}

/// The phase of a subnet.
pub(super) fn lifecycle(at: &BlockState<'_>, netuid: u16) -> Option<SubnetLifecycleState> {
    let is_started =
        subnets::state_of(at.state, netuid)?.first_emission_block.is_some() || netuid == subnets::ROOT;

    Some(if subnets::is_dissolving(at.state, netuid) {
        if is_dissolution_pending(at.state, netuid) {
            SubnetLifecycleState::PendingDissolution
        } else {
            SubnetLifecycleState::Dissolving
        }
    } else if is_started {
        SubnetLifecycleState::Started
    } else {
        SubnetLifecycleState::Registered
    })
}

/// A share of a stake, if it is not 0.
pub(super) fn safe_float(share: share_pool::SafeFloat) -> Option<SafeFloat> {
    (!share.is_zero()).then(|| SafeFloat { mantissa: share.mantissa(), exponent: share.exponent() })
}

/// The block of a subnet's last epoch; `None` before its first.
pub(super) fn last_epoch(at: &BlockState<'_>, netuid: u16) -> Option<u64> {
    positive(subnets::state_of(at.state, netuid)?.clock.last_step_block)
}

/// What a hotkey has earned in the last epoch of a subnet.
pub(super) fn last_emission(at: &BlockState<'_>, (hotkey, netuid): (AccountId, u16)) -> Option<u64> {
    let uid = neurons::uid(at.state, netuid, &hotkey)?;
    epochs::emission(at.state, netuid).get(usize::from(uid)).copied().and_then(positive)
}

/// A subnet's owner may change each hyperparameter only so often. This maps subtensor's name for each such rate limit
/// to the parameter under which taonet records the block of the last change.
macro_rules! owner_clocks {
    ($($name:ident $param:ident),*) => {
        /// The hyperparameters whose changes are rate-limited.
        const LIMITED: &[fn() -> Hyperparameter] = &[$(|| Hyperparameter::$name,)* || Hyperparameter::TriggerEpoch];

        /// The parameter whose clock records a change.
        const fn clock_of(name: &Hyperparameter) -> Option<ParamId> {
            match name {
                $(Hyperparameter::$name => Some(ParamId::$param),)*
                Hyperparameter::TriggerEpoch => Some(params::TRIGGER),
                _ => None,
            }
        }
    };
}

owner_clocks! {
    EmissionWeights split_owner,
    ServingRateLimit serving_rate_limit, MaxDifficulty max_difficulty, AdjustmentAlpha adjustment_alpha,
    ImmunityPeriod immunity_period, MinAllowedWeights min_allowed_weights, Kappa kappa, Rho rho,
    ActivityCutoff activity_cutoff, MinBurn min_burn, MaxBurn max_burn, BondsMovingAverage bonds_moving_average,
    BondsPenalty bonds_penalty, CommitRevealEnabled commit_reveal_enabled, LiquidAlphaEnabled liquid_alpha_enabled,
    AlphaValues alpha_high, WeightCommitInterval reveal_period, TransferEnabled transfers_enabled,
    AlphaSigmoidSteepness alpha_sigmoid_steepness, Yuma3Enabled yuma3_enabled, BondsResetEnabled bonds_reset_enabled,
    ImmuneNeuronLimit immune_owner_uids_limit, RecycleOrBurn recycle_withheld, MaxAllowedUids max_allowed_uids,
    BurnHalfLife burn_half_life, BurnIncreaseMult burn_increase_mult, MinChildkeyTake min_childkey_take,
    ActivityCutoffFactorMilli activity_cutoff_factor, PowRegistrationAllowed pow_registration_allowed,
    CollateralLockShare collateral_lock_share, CollateralDrainRatio collateral_drain_ratio,
    LiquidAlphaConsensusMode liquid_alpha_consensus_mode, EpochConsensus epoch_consensus
}

/// The keys of `LastRateLimitedBlock` that may have a value.
pub(super) fn rate_limit_keys(at: &BlockState<'_>, (): ()) -> Vec<RateLimitKey> {
    let mut all = vec![RateLimitKey::NetworkLastRegistered];
    all.extend(all_of(keys::HOTKEY_SWAP_CLOCKS)(at, ()).into_iter().map(RateLimitKey::LastTxBlock));
    all.extend(all_of(keys::TAKE_SET_AT)(at, ()).into_iter().map(RateLimitKey::LastTxBlockDelegateTake));

    for netuid in used_netuids(at, ()) {
        all.extend(LIMITED.iter().map(|name| RateLimitKey::OwnerHyperparamUpdate(netuid, name())));
        all.push(RateLimitKey::SetSNOwnerHotkey(netuid));
    }

    all
}

/// The block of the last action that counts for a rate limit.
pub(super) fn last_rate_limited(at: &BlockState<'_>, key: RateLimitKey) -> Option<u64> {
    positive(match key {
        RateLimitKey::SetSNOwnerHotkey(netuid) => params::owner_clock(at.state, netuid, params::OWNER_HOTKEY),
        RateLimitKey::OwnerHyperparamUpdate(netuid, name) => {
            params::owner_clock(at.state, netuid, clock_of(&name)?)
        }
        RateLimitKey::NetworkLastRegistered => subnets::creation(at.state).last_block,
        RateLimitKey::LastTxBlock(coldkey) => swaps::clock(at.state, &coldkey)?,
        RateLimitKey::LastTxBlockDelegateTake(hotkey) => stakes::take_set_at(at.state, &hotkey),
        RateLimitKey::LastTxBlockChildKeyTake(_) | RateLimitKey::AddStakeBurn(_) => return None,
    })
}

/// Whether the runtime has subtensor's own form of the records of subnets and neurons.
pub(super) fn is_exact(at: &BlockState<'_>) -> bool {
    ledger::added_params::runtime(at.state).has_change(taonet_chain::params::changes::Change::SubnetRecords)
}

/// The netuids of an item that outlives a subnet.
pub(super) fn used_netuids(at: &BlockState<'_>, (): ()) -> Vec<u16> {
    let mut all = netuids(at, ());
    if is_exact(at) {
        all.extend(all_of(keys::REMAINS)(at, ()));
    }
    all
}
