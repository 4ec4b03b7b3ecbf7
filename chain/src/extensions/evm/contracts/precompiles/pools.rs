//! The precompile for the pools in which subnets trade TAO for alpha. Prices are in wei per whole alpha.
//!
//! A row of `functions!` is `kind "Solidity signature" (arguments) => result;`, below the precompile's address. The
//! arguments are decoded in order by their Rust types. A `write` builds the native call that is then made in the
//! caller's name, and `set` builds a `SetParam`. A `read` returns its result, in which an `Option` is a `bool` followed
//! by the value. It pays gas for each read of `state`, so adding or removing a read changes the results of stored
//! blocks. `state.pay` charges extra gas for a computation.

use super::{Metered, QUOTE_GAS, set};
use crate::{
    CallError,
    extensions::evm::contracts::wei,
    ledger::{
        emission, params, pools, records,
        subnets::{self, ROOT, SubnetState},
    },
    old_rules,
    params::ParamId,
    query::Price,
};
use taonet_subnets::{
    amount::{Alpha, Tao},
    fixed::U64F64,
    pool::{DEFAULT_BUY_LIMIT, DEFAULT_SELL_LIMIT, Pool, Pricing, Reservoir},
};

functions! { state, value, caller;
    0x808 {
        read "getAlphaPrice(uint16)" (netuid) => in_wei(subnet(state, netuid).pool.price());
        read "getMovingAlphaPrice(uint16)" (netuid) => in_wei(moving_price(state, netuid));
        read "getSumAlphaPrice()" () => in_wei(sum_of_prices(state));
        read "getTaoInPool(uint16)" (netuid) => subnet(state, netuid).pool.tao;
        read "getAlphaInPool(uint16)" (netuid) => subnet(state, netuid).pool.alpha;
        read "getAlphaOutPool(uint16)" (netuid) => subnet(state, netuid).alpha_out;
        read "getAlphaIssuance(uint16)" (netuid)
            => subnet(state, netuid).alpha_issuance().saturating_add(reservoir(state, netuid).alpha);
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
        read "getSubnetEconomicState(uint16)" (netuid) => {
            let found = subnet(state, netuid);
            let emits = params::subnet(state, netuid).emission_enabled;
            (emits, found.root_proportion.to_bits(), found.last.excess, found.last.root_sold, found.protocol_alpha)
        };
        // If the last update of the averages was not recorded, the current block is reported instead.
        read "getSubnetFlowState(uint16)" (netuid) => {
            let found = subnet(state, netuid);
            let block = records::flow_update(state, netuid).unwrap_or(state.environment.block.number);
            let has_averages = netuid != ROOT && subnets::exists(state, netuid);
            [(found.user_flow, found.flow_averages.user), (found.protocol_flow, found.flow_averages.protocol)]
                .map(|(flow, average)| (i128::from(flow), has_averages.then_some((block, average.to_bits()))))
        };
        read "getSwapState(uint16)" (netuid) => {
            let pool = subnet(state, netuid).pool;
            let Reservoir { tao, alpha } = reservoir(state, netuid);
            (params::subnet(state, netuid).fee_rate, pool.initialised, pool.quote_weight.quote(), tao, alpha)
        };
        write "setRecycleOrBurn(uint16,uint8)" (netuid, recycles: bool)
            => set(netuid, ParamId::recycle_withheld, recycles);
        write "setBurnHalfLife(uint16,uint16)" (netuid, new: u16) => set(netuid, ParamId::burn_half_life, new);
        write "setBurnIncreaseMultiplier(uint16,uint128)" (netuid, new: u128)
            => set(netuid, ParamId::burn_increase_mult, i128::try_from(new).unwrap_or(i128::MAX));
    }
}

fn subnet(state: &Metered<'_>, netuid: u16) -> SubnetState {
    subnets::state_of(state, netuid).unwrap_or_default()
}

fn reservoir(state: &Metered<'_>, netuid: u16) -> Reservoir {
    old_rules::precompiles::reservoir(state).unwrap_or_else(|| emission::reservoir(state, netuid))
}

fn in_wei(price: U64F64) -> u128 {
    wei(Tao::new(Price::from(price).rao))
}

fn moving_price(state: &Metered<'_>, netuid: u16) -> U64F64 {
    if netuid == ROOT { U64F64::ONE } else { subnet(state, netuid).moving_price.convert() }
}

/// The sum of the alpha prices below 1. Prices of 1 or more are left out, as on mainnet.
fn sum_of_prices(state: &Metered<'_>) -> U64F64 {
    let prices = subnets::states(state).into_iter().map(|(_, subnet)| subnet.pool.price());
    prices.filter(|price| *price < U64F64::ONE).fold(U64F64::ZERO, U64F64::add)
}

/// Charges the gas of a quote, and returns the pool with its fee rate.
fn market(state: &Metered<'_>, netuid: u16) -> Result<(Pool, Pricing), CallError> {
    state.pay(QUOTE_GAS)?;
    let subnet = subnets::state_of(state, netuid).ok_or(CallError::SubnetNotExists)?;
    Ok((subnet.pool, pools::pricing(state, netuid)))
}

/// Quotes a purchase: the alpha that `tao` would buy.
fn buy(state: &Metered<'_>, netuid: u16, tao: Tao) -> Result<Alpha, CallError> {
    let (pool, pricing) = market(state, netuid)?;
    Ok(pool.quote_buy(tao, DEFAULT_BUY_LIMIT, pricing)?.paid_out)
}

/// Quotes a sale of `alpha`. Returns the proceeds, and the value of the pool's fee in TAO.
pub(super) fn sell(state: &Metered<'_>, netuid: u16, alpha: Alpha) -> Result<(Tao, Tao), CallError> {
    let (pool, pricing) = market(state, netuid)?;
    let sale = pool.quote_sell(alpha, DEFAULT_SELL_LIMIT, pricing)?;
    Ok((sale.paid_out, pool.worth(sale.fee)))
}
