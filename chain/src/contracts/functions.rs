//! The functions of the ledger's precompiles, with the addresses and signatures of the public network.

use super::{
    abi::{Arguments, Output},
    precompiles::Metered,
    wei,
};
use crate::{
    AccountId, AxonInfo, Call, CallError, Hash, PrometheusInfo, Reveal, Signature,
    ethereum::Address,
    ledger::{
        epochs, neurons, params, stakes,
        subnets::{self, ROOT, SubnetState},
    },
    query::Price,
};
use taonet_subnets::{
    amount::{Alpha, Tao},
    fixed::U64F64,
    pool::{DEFAULT_BUY_LIMIT, DEFAULT_SELL_LIMIT, Pool},
};

/// The gas of computing a trade.
const QUOTE_GAS: u64 = 2_000;

/// The gas of checking a signature.
const VERIFY_GAS: u64 = 5_000;

/// The gas of listing the stakers of a hotkey, or the stakes of a coldkey. A database also passes removed entries, and
/// their number differs between nodes, so gas cannot count them. This pays for as many as a node keeps.
const LIST_GAS: u64 = 1_000_000;

/// What a function does with its arguments.
#[derive(Clone, Copy)]
pub(super) enum Body {
    /// Returns an encoded value.
    Read(fn(&Metered<'_>, &mut Arguments<'_>) -> Result<Vec<u8>, CallError>),
    /// Returns the call to make, given the TAO that the caller sent.
    Write(fn(Tao, &mut Arguments<'_>) -> Result<Call, CallError>),
}

macro_rules! functions {
    (@read $state:ident $value:ident ($($name:ident $(: $type:ty)?),*) $result:expr) => {
        Body::Read(|$state, arguments| {
            $(let $name $(: $type)? = arguments.read()?;)*
            Ok(Output::encode($result))
        })
    };
    (@write $state:ident $value:ident ($($name:ident $(: $type:ty)?),*) $result:expr) => {
        Body::Write(|$value, arguments| {
            $(let $name $(: $type)? = arguments.read()?;)*
            Ok($result)
        })
    };
    (
        $state:ident, $value:ident;
        $($address:literal { $($kind:ident $signature:literal $names:tt => $result:expr;)* })*
    ) => {
        /// Each function with its address and signature.
        #[allow(unused_variables)]
        pub(super) const FUNCTIONS: &[(u16, &str, Body)] =
            &[$($(($address, $signature, functions!(@$kind $state $value $names $result)),)*)*];
    };
}

functions! { state, value;
    // Signatures: ed25519 and sr25519.
    0x402 {
        read "verify(bytes32,bytes32,bytes32,bytes32)" (message: Hash, key: AccountId, r, s)
            => key.verify_raw(&message.0, &signature(state, [r, s])?);
    }
    0x403 {
        read "verify(bytes32,bytes32,bytes32,bytes32)" (message: Hash, key: AccountId, r, s)
            => key.verify_sr25519(&message.0, &signature(state, [r, s])?);
    }
    // Transfers to accounts that have no address.
    0x800 {
        write "transfer(bytes32)" (to) => Call::Transfer { to, amount: value };
    }
    // The metagraph. Rank and trust are 0, as on the public network.
    0x802 {
        read "getUidCount(uint16)" (netuid) => neurons::count(state, netuid) as u64;
        read "getStake(uint16,uint16)" (netuid, uid) => stake_of_hotkey(state, &hotkey(state, netuid, uid)?);
        read "getRank(uint16,uint16)" () => 0u16;
        read "getTrust(uint16,uint16)" () => 0u16;
        read "getConsensus(uint16,uint16)" (netuid, uid) => at(&epochs::vectors(state, netuid).consensus, uid);
        read "getDividends(uint16,uint16)" (netuid, uid) => at(&epochs::vectors(state, netuid).dividends, uid);
        read "getVtrust(uint16,uint16)" (netuid, uid) => at(&epochs::vectors(state, netuid).validator_trust, uid);
        read "getIsActive(uint16,uint16)" (netuid, uid) => at(&epochs::vectors(state, netuid).active, uid);
        read "getIncentive(uint16,uint16)" (netuid, uid) => at(&epochs::incentive(state, netuid), uid);
        read "getEmission(uint16,uint16)" (netuid, uid) => at(&epochs::emission(state, netuid), uid);
        read "getLastUpdate(uint16,uint16)" (netuid, uid) => at(&epochs::last_update(state, netuid), uid);
        read "getValidatorStatus(uint16,uint16)" (netuid, uid) => epochs::has_permit(state, netuid, uid);
        read "getAxon(uint16,uint16)" (netuid, uid) => axon(state, netuid, &hotkey(state, netuid, uid)?);
        read "getHotkey(uint16,uint16)" (netuid, uid) => hotkey(state, netuid, uid)?;
        read "getColdkey(uint16,uint16)" (netuid, uid)
            => stakes::owner(state, &hotkey(state, netuid, uid)?).unwrap_or_default();
    }
    // The parameters of subnets.
    0x803 {
        read "getServingRateLimit(uint16)" (netuid) => params::subnet(state, netuid).serving_rate_limit;
        read "getMinDifficulty(uint16)" (netuid) => params::subnet(state, netuid).min_difficulty;
        read "getMaxDifficulty(uint16)" (netuid) => params::subnet(state, netuid).max_difficulty;
        read "getDifficulty(uint16)" (netuid) => params::subnet(state, netuid).difficulty;
        read "getWeightsVersionKey(uint16)" (netuid) => params::subnet(state, netuid).weights_version_key;
        read "getWeightsSetRateLimit(uint16)" (netuid) => params::subnet(state, netuid).weights_set_rate_limit;
        read "getAdjustmentAlpha(uint16)" (netuid) => params::subnet(state, netuid).adjustment_alpha;
        read "getMaxWeightLimit(uint16)" (netuid) => params::subnet(state, netuid).max_weight_limit;
        read "getImmunityPeriod(uint16)" (netuid) => params::subnet(state, netuid).immunity_period;
        read "getMinAllowedWeights(uint16)" (netuid) => params::subnet(state, netuid).min_allowed_weights;
        read "getKappa(uint16)" (netuid) => params::subnet(state, netuid).kappa;
        read "getRho(uint16)" (netuid) => params::subnet(state, netuid).rho;
        read "getActivityCutoff(uint16)" (netuid) => params::subnet(state, netuid).activity_cutoff;
        read "getActivityCutoffFactor(uint16)" (netuid) => params::subnet(state, netuid).activity_cutoff_factor;
        read "getMinBurn(uint16)" (netuid) => params::subnet(state, netuid).min_burn;
        read "getMaxBurn(uint16)" (netuid) => params::subnet(state, netuid).max_burn;
        read "getBondsMovingAverage(uint16)" (netuid) => params::subnet(state, netuid).bonds_moving_average;
        read "getLiquidAlphaEnabled(uint16)" (netuid) => params::subnet(state, netuid).liquid_alpha_enabled;
        read "getYuma3Enabled(uint16)" (netuid) => params::subnet(state, netuid).yuma3_enabled;
        read "getBondsResetEnabled(uint16)" (netuid) => params::subnet(state, netuid).bonds_reset_enabled;
        read "getAlphaSigmoidSteepness(uint16)" (netuid)
            => params::subnet(state, netuid).alpha_sigmoid_steepness as u16;
        read "getNetworkRegistrationAllowed(uint16)" (netuid) => params::subnet(state, netuid).registration_allowed;
        read "getNetworkPowRegistrationAllowed(uint16)" (netuid)
            => params::subnet(state, netuid).uses_intervals() && params::network(state).pow_registration;
        read "getCommitRevealWeightsEnabled(uint16)" (netuid) => params::subnet(state, netuid).commit_reveal_enabled;
        read "getCommitRevealWeightsInterval(uint16)" (netuid) => params::subnet(state, netuid).reveal_period;
        read "getAlphaValues(uint16)" (netuid)
            => [params::subnet(state, netuid).alpha_low, params::subnet(state, netuid).alpha_high];
        read "getNetworkRegistrationBlock(uint16)" (netuid)
            => subnets::subnet(state, netuid).map_or(0, |subnet| subnet.registered_at);
    }
    // Neurons. The caller is the coldkey of a registration, and the hotkey of everything else.
    0x804 {
        write "burnedRegister(uint16,bytes32)" (netuid, hotkey) => Call::BurnedRegister { netuid, hotkey };
        write "registerLimit(uint16,bytes32,uint64)" (netuid, hotkey, limit)
            => Call::RegisterLimit { netuid, hotkey, limit };
        write "setWeights(uint16,uint16[],uint16[],uint64)" (netuid, uids, values, version_key)
            => Call::SetWeights { netuid, uids, values, version_key };
        write "commitWeights(uint16,bytes32)" (netuid, hash) => Call::CommitWeights { netuid, mechanism: 0, hash };
        write "revealWeights(uint16,uint16[],uint16[],uint16[],uint64)" (netuid, uids, values, salt, version_key)
            => Call::RevealWeights { netuid, mechanism: 0, reveal: Reveal { uids, values, salt, version_key } };
        write "serveAxon(uint16,uint32,uint128,uint16,uint8,uint8,uint8,uint8)"
            (netuid, version, ip, port, ip_type, protocol)
            => Call::ServeAxon { netuid, axon: AxonInfo { version, ip, port, ip_type, protocol } };
        write "serveAxonTls(uint16,uint32,uint128,uint16,uint8,uint8,uint8,uint8,bytes)"
            (netuid, version, ip, port, ip_type, protocol, _first: u8, _second: u8, certificate)
            => Call::ServeAxonTls { netuid, axon: AxonInfo { version, ip, port, ip_type, protocol }, certificate };
        write "servePrometheus(uint16,uint32,uint128,uint16,uint8)" (netuid, version, ip, port, ip_type)
            => Call::ServePrometheus { netuid, prometheus: PrometheusInfo { version, ip, port, ip_type } };
    }
    // Staking, in RAO and in units of alpha.
    0x805 {
        write "addStake(bytes32,uint256,uint256)" (hotkey, amount, netuid) => Call::AddStake { hotkey, amount, netuid };
        write "removeStake(bytes32,uint256,uint256)" (hotkey, amount, netuid)
            => Call::RemoveStake { hotkey, amount, netuid };
        write "burnAlpha(bytes32,uint256,uint256)" (hotkey, amount, netuid)
            => Call::BurnAlpha { hotkey, amount, netuid };
        write "addStakeLimit(bytes32,uint256,uint256,bool,uint256)"
            (hotkey, amount, limit: Tao, allow_partial, netuid)
            => Call::AddStakeLimit { hotkey, amount, limit: limit.units(), allow_partial, netuid };
        write "removeStakeLimit(bytes32,uint256,uint256,bool,uint256)"
            (hotkey, amount, limit: Tao, allow_partial, netuid)
            => Call::RemoveStakeLimit { hotkey, amount, limit: limit.units(), allow_partial, netuid };
        write "removeStakeFull(bytes32,uint256)" (hotkey, netuid)
            => Call::RemoveStakeFullLimit { hotkey, netuid, limit: None };
        write "removeStakeFullLimit(bytes32,uint256,uint256)" (hotkey, netuid, limit)
            => Call::RemoveStakeFullLimit { hotkey, netuid, limit: Some(limit) };
        write "moveStake(bytes32,bytes32,uint256,uint256,uint256)"
            (origin_hotkey, destination_hotkey, origin_netuid, destination_netuid, amount)
            => Call::MoveStake {
                origin_hotkey, destination_hotkey, origin_netuid, destination_netuid, amount, min_received: Alpha::ZERO
            };
        write "transferStake(bytes32,bytes32,uint256,uint256,uint256)"
            (destination_coldkey, hotkey, origin_netuid, destination_netuid, amount)
            => Call::TransferStake {
                destination_coldkey, hotkey, origin_netuid, destination_netuid, amount, min_received: Alpha::ZERO
            };
        read "getStake(bytes32,bytes32,uint256)" (hotkey, coldkey, netuid)
            => stakes::stake(state, netuid, &hotkey, &coldkey);
        read "getTotalAlphaStaked(bytes32,uint256)" (hotkey, netuid) => stakes::hotkey_total(state, netuid, &hotkey);
        read "getTotalHotkeyStake(bytes32)" (hotkey) => stake_of_hotkey(state, &hotkey);
        read "getTotalColdkeyStake(bytes32)" (coldkey) => stake_of_coldkey(state, &coldkey, None)?;
        read "getTotalColdkeyStakeOnSubnet(bytes32,uint256)" (coldkey, netuid)
            => stake_of_coldkey(state, &coldkey, Some(netuid))?;
        read "getAlphaStakedValidators(bytes32,uint256)" (hotkey, netuid)
            => state.pay(LIST_GAS).map(|()| Vec::from_iter(stakes::holders(state, netuid, &hotkey)))?;
        read "getNominatorMinRequiredStake()" () => params::network(state).min_nomination();
    }
    // Pools. A price is in wei for a whole alpha.
    0x808 {
        read "getAlphaPrice(uint16)" (netuid) => in_wei(subnet(state, netuid).pool.price());
        read "getMovingAlphaPrice(uint16)" (netuid) => in_wei(moving_price(state, netuid));
        read "getSumAlphaPrice()" () => in_wei(sum_of_prices(state));
        read "getTaoInPool(uint16)" (netuid) => subnet(state, netuid).pool.tao;
        read "getAlphaInPool(uint16)" (netuid) => subnet(state, netuid).pool.alpha;
        read "getAlphaOutPool(uint16)" (netuid) => subnet(state, netuid).alpha_out;
        read "getAlphaIssuance(uint16)" (netuid) => subnet(state, netuid).alpha_issuance();
        read "getSubnetVolume(uint16)" (netuid) => subnet(state, netuid).volume;
        read "getTaoInEmission(uint16)" (netuid) => subnet(state, netuid).last.tao_in;
        read "getAlphaInEmission(uint16)" (netuid) => subnet(state, netuid).last.alpha_in;
        read "getAlphaOutEmission(uint16)" (netuid) => subnet(state, netuid).last.alpha_out;
        read "getSubnetMechanism(uint16)" (netuid) => netuid != ROOT && subnets::exists(state, netuid);
        read "getEMAPriceHalvingBlocks(uint16)" (netuid) => params::subnet(state, netuid).ema_price_halving;
        read "getRootNetuid()" () => ROOT;
        read "getTaoWeight()" () => params::network(state).tao_weight;
        read "getCKBurn()" () => params::network(state).ck_burn;
        read "simSwapTaoForAlpha(uint16,uint64)" (netuid, tao) => buy(state, netuid, tao)?;
        read "simSwapAlphaForTao(uint16,uint64)" (netuid, alpha) => sell(state, netuid, alpha)?.0;
    }
    // The account of an address.
    0x80c {
        read "addressMapping(address)" (address: Address) => address.account();
    }
}

/// Pays for the check of a signature, and joins its halves.
fn signature(state: &Metered<'_>, halves: [Hash; 2]) -> Result<Signature, CallError> {
    state.pay(VERIFY_GAS)?;
    halves.map(|half| half.0).concat().try_into().map(Signature).map_err(|_| CallError::InvalidPrecompileCall)
}

fn at<T: Copy + Default>(vector: &[T], uid: u16) -> T {
    vector.get(usize::from(uid)).copied().unwrap_or_default()
}

fn hotkey(state: &Metered<'_>, netuid: u16, uid: u16) -> Result<AccountId, CallError> {
    let hotkey = neurons::neurons(state, netuid).get(usize::from(uid)).map(|neuron| neuron.hotkey);
    hotkey.ok_or(CallError::HotKeyNotRegisteredInSubNet)
}

fn axon(state: &Metered<'_>, netuid: u16, hotkey: &AccountId) -> [u128; 6] {
    neurons::axon(state, netuid, hotkey).map_or([0; 6], |neurons::Axon { info, block }| {
        [
            block.into(),
            info.version.into(),
            info.ip,
            info.port.into(),
            info.ip_type.into(),
            info.protocol.into(),
        ]
    })
}

fn subnet(state: &Metered<'_>, netuid: u16) -> SubnetState {
    subnets::state_of(state, netuid).unwrap_or_default()
}

fn in_wei(price: U64F64) -> u128 {
    wei(Tao::new(Price::from(price).rao))
}

fn moving_price(state: &Metered<'_>, netuid: u16) -> U64F64 {
    if netuid == ROOT { U64F64::ONE } else { subnet(state, netuid).moving_price.convert() }
}

/// The public network leaves out prices from 1 on.
fn sum_of_prices(state: &Metered<'_>) -> U64F64 {
    let prices = subnets::states(state).into_iter().map(|(_, subnet)| subnet.pool.price());
    prices.filter(|price| *price < U64F64::ONE).fold(U64F64::ZERO, U64F64::add)
}

/// Pays for a quote, and returns the pool with its fee rate.
fn market(state: &Metered<'_>, netuid: u16) -> Result<(Pool, u16), CallError> {
    state.pay(QUOTE_GAS)?;
    let subnet = subnets::state_of(state, netuid).ok_or(CallError::SubnetNotExists)?;
    Ok((subnet.pool, params::subnet(state, netuid).fee_rate))
}

fn buy(state: &Metered<'_>, netuid: u16, tao: Tao) -> Result<Alpha, CallError> {
    let (pool, fee_rate) = market(state, netuid)?;
    Ok(pool.quote_buy(tao, DEFAULT_BUY_LIMIT, fee_rate)?.paid_out)
}

/// What a sale would pay, and what its fee is worth.
fn sell(state: &Metered<'_>, netuid: u16, alpha: Alpha) -> Result<(Tao, Tao), CallError> {
    let (pool, fee_rate) = market(state, netuid)?;
    let sale = pool.quote_sell(alpha, DEFAULT_SELL_LIMIT, fee_rate)?;
    Ok((sale.paid_out, pool.worth(sale.fee)))
}

/// The stake with a hotkey on all subnets, at their prices. Only the sum is rounded.
fn stake_of_hotkey(state: &Metered<'_>, hotkey: &AccountId) -> Tao {
    let worth = |(netuid, subnet): (u16, SubnetState)| {
        subnet.pool.price().mul(U64F64::from_int(stakes::hotkey_total(state, netuid, hotkey).units()))
    };
    Tao::new(subnets::states(state).into_iter().map(worth).fold(U64F64::ZERO, U64F64::add).to_u64())
}

/// What the stakes of a coldkey would be sold for, each alone and before fees.
fn stake_of_coldkey(state: &Metered<'_>, coldkey: &AccountId, only: Option<u16>) -> Result<Tao, CallError> {
    state.pay(LIST_GAS)?;
    let mut sum = Tao::ZERO;
    for hotkey in stakes::staking_hotkeys(state, coldkey) {
        let netuids = stakes::netuids_of_stake(state, &hotkey, coldkey);
        for netuid in netuids.filter(|netuid| only.is_none_or(|only| only == *netuid)) {
            let (paid, fee) =
                sell(state, netuid, stakes::stake(state, netuid, &hotkey, coldkey)).unwrap_or_default();
            sum = sum.saturating_add(paid).saturating_add(fee);
        }
    }
    Ok(sum)
}
