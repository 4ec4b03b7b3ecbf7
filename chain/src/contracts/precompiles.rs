//! Precompiled contracts. This chain has Ethereum's first four precompiles. It also has *ledger precompiles*, which
//! give contracts access to the ledger. The ledger precompiles have the same addresses and function signatures as on
//! the public network.
//!
//! Rules:
//! 1. A function that changes the ledger dispatches a native [`Call`], with its direct caller as the origin. It rejects
//!    `STATICCALL`, which must not change state. It also rejects `DELEGATECALL`, which would let a contract act in the
//!    name of its own caller.
//! 2. Such a function first charges gas for the native call and for the state entries that the call touches. A
//!    read-only function charges gas for each read, and stops reading when the gas runs out.
//! 3. An error of the ledger becomes a revert, whose text is the error's name, message and remedy.
//! 4. Ethereum and the public network have precompiles that this chain does not implement. Calling such a precompile
//!    reverts. Succeeding with empty output would be dangerous: a contract that calls a missing proof verifier could
//!    conclude that the proof is valid.

use super::{
    abi::{self, Arguments, Output},
    backend::{Backend, precompile_number, rao},
    wei,
};
use crate::{
    AccountId, AxonInfo, Call, CallError, Hash, MAX_TRANSACTION_BYTES, PrometheusInfo, Reveal, Signature,
    calls::count_entries,
    error::ensure,
    ethereum::{Address, GAS_PER_COST, keccak, recover},
    ledger::{
        epochs, neurons, params, stakes,
        subnets::{self, ROOT, SubnetState},
    },
    query::{Price, at},
    state::StateRead,
};
use evm::{
    interpreter::{ExitError, ExitException, ExitResult, ExitSucceed},
    standard::{PrecompileSet, State},
    uint::H160,
};
use ripemd::Ripemd160;
use sha2::{Digest, Sha256};
use std::{cell::Cell, collections::BTreeMap, sync::LazyLock};
use taonet_subnets::{
    amount::{Alpha, Tao},
    fixed::U64F64,
    pool::{DEFAULT_BUY_LIMIT, DEFAULT_SELL_LIMIT, Pool},
};

/// The base gas of every call to a ledger precompile. The gas for reading a value depends on its length, so it is
/// charged after the read. If the caller runs out of gas at that point, the base gas covers the unpaid read.
const BASE_GAS: u64 = 1_000;

/// The fixed gas for reading a value. Each byte of the value adds to this.
const READ_GAS: u64 = 100;

/// The gas of starting a scan. It is high because the database also has to skip deleted entries.
const SCAN_GAS: u64 = 5_000;

/// The gas of computing a trade.
const QUOTE_GAS: u64 = 2_000;

/// The gas of checking a signature.
const VERIFY_GAS: u64 = 5_000;

/// The gas of listing the stakers of a hotkey, or the stakes of a coldkey. While listing, the database also has to skip
/// deleted entries. Their number differs between nodes, so the gas cannot depend on it. This constant therefore assumes
/// the largest number of deleted entries that a node keeps.
const LIST_GAS: u64 = 1_000_000;

/// The functions, indexed by address and selector.
static SELECTORS: LazyLock<BTreeMap<(u16, [u8; 4]), Body>> = LazyLock::new(|| {
    let entry = |&(address, signature, body): &(u16, &str, Body)| {
        let [a, b, c, d, ..] = keccak(signature.as_bytes()).0;
        ((address, [a, b, c, d]), body)
    };
    FUNCTIONS.iter().map(entry).collect()
});

pub(super) struct Precompiles;

impl PrecompileSet<State<'_>, Backend<'_, '_>> for Precompiles {
    fn execute(
        &self,
        address: H160,
        input: &[u8],
        frame: &mut State<'_>,
        backend: &mut Backend<'_, '_>,
    ) -> Option<(ExitResult, Vec<u8>)> {
        let words = input.len().div_ceil(32) as u64;
        let output = match precompile_number(address)? {
            1 => pay(frame, if backend.rules.is_ethereum { 3_000 } else { 5_000 })
                .map(|()| ecrecover(input).map(|address| word(&address.0)).unwrap_or_default()),
            2 => pay(frame, 60 + 12 * words).map(|()| Sha256::digest(input).to_vec()),
            3 => pay(frame, 600 + 120 * words).map(|()| word(&Ripemd160::digest(input))),
            4 => pay(frame, 15 + 3 * words).map(|()| input.to_vec()),
            number => pay(frame, BASE_GAS + 12 * words).and_then(|()| call(number, input, frame, backend)),
        };
        Some(match output {
            Ok(output) => (Ok(ExitSucceed::Returned), output),
            Err(CallError::OutOfGas) => (Err(ExitException::OutOfGas.into()), Vec::new()),
            Err(error) => (Err(ExitError::Reverted), abi::error(&error.to_string())),
        })
    }
}

fn pay(frame: &mut State<'_>, gas: u64) -> Result<(), CallError> {
    frame.gasometer.record_gas64(gas).map_err(|_| CallError::OutOfGas)
}

/// Pads twenty bytes with leading zeros to a word of 32 bytes.
fn word(bytes: &[u8]) -> Vec<u8> {
    [&[0; 12], bytes].concat()
}

fn ecrecover(input: &[u8]) -> Option<Address> {
    let padded: Vec<u8> = input.iter().copied().chain([0; 128]).take(128).collect();
    let mut arguments = Arguments::new(&padded);
    let (hash, v): (Hash, u8) = (arguments.read().ok()?, arguments.read().ok()?);
    if matches!(v, 27 | 28) { recover(hash, padded.get(64..)?, v == 28) } else { None }
}

fn call(
    precompile: u16,
    input: &[u8],
    frame: &mut State<'_>,
    backend: &mut Backend<'_, '_>,
) -> Result<Vec<u8>, CallError> {
    let (selector, arguments) = input.split_first_chunk().ok_or(CallError::InvalidPrecompileCall)?;
    let body = SELECTORS.get(&(precompile, *selector)).ok_or(CallError::InvalidPrecompileCall)?;
    // The cost of a native call assumes that the call fits into a transaction. A `u16` list item takes 2 bytes in a
    // transaction but 32 bytes in Solidity's encoding, so the input may be 16 times as long.
    ensure(input.len() <= 16 * MAX_TRANSACTION_BYTES, CallError::InvalidPrecompileCall)?;
    let (arguments, context) = (&mut Arguments::new(arguments), frame.runtime.context.clone());
    match body {
        Body::Read(read) => {
            let state = Metered { state: backend.state, used: Cell::new(0), limit: frame.gasometer.gas64() };
            let output = read(&state, arguments);
            pay(frame, state.used.get()).and(output)
        }
        Body::Write(build) => {
            let is_direct =
                precompile_number(context.address) == Some(precompile) && !frame.gasometer.is_static;
            ensure(is_direct, CallError::IndirectPrecompileCall)?;
            let call = build(rao(context.apparent_value), arguments)?;
            pay(frame, call.cost().saturating_mul(GAS_PER_COST))?;
            let (origin, left) =
                (Address(context.caller.0).account(), frame.gasometer.gas64() / GAS_PER_COST);
            let entries = count_entries(backend.state, &backend.environment.block, &origin, &call, left);
            pay(frame, entries.unwrap_or(u64::MAX).saturating_mul(GAS_PER_COST))?;
            backend.dispatch(context.caller, &call).map(|()| Vec::new())
        }
    }
}

/// A view of the state that charges gas for each read. When the gas has run out, the state appears empty, and the
/// precompile discards its result.
pub(super) struct Metered<'a> {
    state: &'a dyn StateRead,
    used: Cell<u64>,
    limit: u64,
}

impl Metered<'_> {
    fn pay(&self, gas: u64) -> Result<(), CallError> {
        self.used.set(self.used.get().saturating_add(gas));
        ensure(self.used.get() <= self.limit, CallError::OutOfGas)
    }
}

impl StateRead for Metered<'_> {
    fn get(&self, key: &[u8]) -> Option<Vec<u8>> {
        self.pay(READ_GAS).ok()?;
        self.state.get(key).filter(|value| self.pay(value.len() as u64 / 4).is_ok())
    }

    fn scan_from(&self, prefix: &[u8], from: &[u8]) -> Box<dyn Iterator<Item = (Vec<u8>, Vec<u8>)> + '_> {
        let entries = self.pay(SCAN_GAS).map(|()| self.state.scan_from(prefix, from)).into_iter().flatten();
        Box::new(entries.take_while(|(_, value)| self.pay(READ_GAS + value.len() as u64 / 4).is_ok()))
    }
}

/// What a function does with its arguments.
#[derive(Clone, Copy)]
pub(super) enum Body {
    /// Returns an encoded value.
    Read(fn(&Metered<'_>, &mut Arguments<'_>) -> Result<Vec<u8>, CallError>),
    /// Returns the native call to dispatch. The first argument is the TAO that the caller sent.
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
    // Transfers to accounts that have no Ethereum address.
    0x800 {
        write "transfer(bytes32)" (to) => Call::Transfer { to, amount: value };
    }
    // The metagraph. Rank and trust are 0, as on the public network.
    0x802 {
        read "getUidCount(uint16)" (netuid) => neurons::count(state, netuid) as u64;
        read "getStake(uint16,uint16)" (netuid, uid) => stakes::hotkey_worth(state, &hotkey(state, netuid, uid)?);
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
    // Neurons. The caller acts as the coldkey in a registration, and as the hotkey in all other functions.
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
    // Staking. Amounts are in RAO or in base units of alpha, not in wei.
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
        read "getTotalHotkeyStake(bytes32)" (hotkey) => stakes::hotkey_worth(state, &hotkey);
        read "getTotalColdkeyStake(bytes32)" (coldkey) => stake_of_coldkey(state, &coldkey, None)?;
        read "getTotalColdkeyStakeOnSubnet(bytes32,uint256)" (coldkey, netuid)
            => stake_of_coldkey(state, &coldkey, Some(netuid))?;
        read "getAlphaStakedValidators(bytes32,uint256)" (hotkey, netuid)
            => state.pay(LIST_GAS).map(|()| Vec::from_iter(stakes::holders(state, netuid, &hotkey)))?;
        read "getNominatorMinRequiredStake()" () => params::network(state).min_nomination();
    }
    // Pools. Prices are in wei per whole alpha.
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

/// Charges the gas of verifying a signature, and joins the signature's halves.
fn signature(state: &Metered<'_>, halves: [Hash; 2]) -> Result<Signature, CallError> {
    state.pay(VERIFY_GAS)?;
    halves.map(|half| half.0).concat().try_into().map(Signature).map_err(|_| CallError::InvalidPrecompileCall)
}

fn hotkey(state: &Metered<'_>, netuid: u16, uid: u16) -> Result<AccountId, CallError> {
    let hotkey = neurons::neurons(state, netuid).get(usize::from(uid)).map(|neuron| neuron.hotkey);
    hotkey.ok_or(CallError::HotKeyNotRegisteredInSubNet)
}

fn axon(state: &Metered<'_>, netuid: u16, hotkey: &AccountId) -> [u128; 6] {
    let Some(neurons::Axon { info, block }) = neurons::axon(state, netuid, hotkey) else { return [0; 6] };
    let AxonInfo { version, ip, port, ip_type, protocol } = info;
    [block.into(), version.into(), ip, port.into(), ip_type.into(), protocol.into()]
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

/// The sum of the alpha prices below 1. Prices of 1 or more are left out, as on the public network.
fn sum_of_prices(state: &Metered<'_>) -> U64F64 {
    let prices = subnets::states(state).into_iter().map(|(_, subnet)| subnet.pool.price());
    prices.filter(|price| *price < U64F64::ONE).fold(U64F64::ZERO, U64F64::add)
}

/// Charges the gas of a quote, and returns the pool with its fee rate.
fn market(state: &Metered<'_>, netuid: u16) -> Result<(Pool, u16), CallError> {
    state.pay(QUOTE_GAS)?;
    let subnet = subnets::state_of(state, netuid).ok_or(CallError::SubnetNotExists)?;
    Ok((subnet.pool, params::subnet(state, netuid).fee_rate))
}

fn buy(state: &Metered<'_>, netuid: u16, tao: Tao) -> Result<Alpha, CallError> {
    let (pool, fee_rate) = market(state, netuid)?;
    Ok(pool.quote_buy(tao, DEFAULT_BUY_LIMIT, fee_rate)?.paid_out)
}

/// Quotes a sale of `alpha`. Returns the proceeds, and the value of the pool's fee in TAO.
fn sell(state: &Metered<'_>, netuid: u16, alpha: Alpha) -> Result<(Tao, Tao), CallError> {
    let (pool, fee_rate) = market(state, netuid)?;
    let sale = pool.quote_sell(alpha, DEFAULT_SELL_LIMIT, fee_rate)?;
    Ok((sale.paid_out, pool.worth(sale.fee)))
}

/// The TAO that a coldkey would get for its stakes, if each stake were sold separately and without a fee.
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
