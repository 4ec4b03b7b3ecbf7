//! Precompiles for the parameters of the whole network, and for the values with which a network starts.

use crate::{
    calls::COMMIT_REVEAL_VERSION,
    ledger::{added_params, contracts::chain_id, params, stakes::DEFAULT_TAKE, subnets},
    old_rules,
    params::{NetworkParams, SubnetParams},
};

const NETWORK: NetworkParams = NetworkParams::DEFAULT;
const SUBNET: SubnetParams = SubnetParams::DEFAULT;

// The literal numbers in these lists are constants of mainnet that have no parameter here.
functions! { state, value, caller;
    0x803 {
        read "getGlobalNetworkLimits()" () => {
            let network = params::network(state);
            let count = subnets::netuids(state).len() as u64;
            (
                (
                    360u16, network.admin_freeze_window, network.owner_hyperparam_rate_limit, 36_000u64,
                    network.subnet_limit, count,
                ),
                (network.network_immunity_period, network.start_call_delay, network.network_min_lock),
                (subnets::creation(state).last_lock, network.lock_reduction_interval, network.subnet_owner_cut),
            )
        };
        read "getGlobalRateLimits()" () => {
            let network = params::network(state);
            [
                network.network_rate_limit, 5, network.tx_rate_limit, network.tx_delegate_take_rate_limit,
                network.tx_childkey_take_rate_limit, network.max_epochs_per_block.into(),
            ]
        };
        read "getGlobalProtocolConfig()" () => {
            let old = old_rules::precompiles::mechanism_limit(state);
            let limit = old.unwrap_or_else(|| added_params::network(state).max_mechanism_count);
            (u16::from(limit), COMMIT_REVEAL_VERSION, params::network(state).network_registration_start_block, 0u64)
        };
    }
    0x812 {
        read "getEvmChainId()" () => chain_id(state).unwrap_or(0);
        read "getTransactionRateLimit()" () => params::network(state).tx_rate_limit;
        read "getTimestampConstants()" () => params::settings(state).slot_ms / 2;
        read "getSubtensorSubnetConstants()" () => (
            [SUBNET.tempo, 360, 50_400, SUBNET.min_allowed_uids, SUBNET.max_allowed_uids],
            [SUBNET.max_allowed_validators, SUBNET.immunity_period, SUBNET.activity_cutoff, 1_000, 50_000, 80],
            [NETWORK.subnet_owner_cut, NETWORK.max_epochs_per_block.into()],
        );
        read "getSubtensorConsensusConstants()" () => (
            (SUBNET.min_allowed_weights, 0u16, SUBNET.rho, i128::from(SUBNET.alpha_sigmoid_steepness), SUBNET.kappa),
            (SUBNET.bonds_moving_average, SUBNET.bonds_penalty, SUBNET.bonds_reset_enabled, SUBNET.validator_prune_len),
            (SUBNET.scaling_law_power, u16::MAX, SUBNET.weights_version_key, NETWORK.tao_weight),
        );
        read "getSubtensorRegistrationConstants()" () => (
            (SUBNET.difficulty, SUBNET.min_difficulty, SUBNET.max_difficulty, SUBNET.adjustment_interval),
            (SUBNET.adjustment_alpha, SUBNET.max_registrations_per_block, SUBNET.target_registrations),
            (NETWORK.network_rate_limit, NETWORK.network_immunity_period, NETWORK.lock_reduction_interval),
            SUBNET.ema_price_halving,
        );
        read "getSubtensorDelegationConstants()" () => (
            [DEFAULT_TAKE, NETWORK.min_delegate_take, 0, NETWORK.childkey_take_min, NETWORK.childkey_take_max],
            (SUBNET.alpha_high, SUBNET.alpha_low, SUBNET.liquid_alpha_enabled, SUBNET.yuma3_enabled),
        );
    }
}
