//! The methods that Subtensor's nodes add to Substrate's. Each calls one runtime API, and returns its result either as
//! a list of bytes or as plain JSON.
//!
//! `params.rs` adds `METHODS` to its own table, and `methods.rs` calls `Endpoint::subtensor` for them. The runtime
//! APIs are in `apis.rs` of the crate `taonet-runtime`, and are called by name with encoded arguments. So the
//! compiler does not check that a row's function exists, or that its parameters have the order and the types of that
//! function's.
//!
//! A parameter's name selects its encoding. A new name needs an arm in `encode_argument`, or it is read as an
//! account.

use super::{
    Endpoint, errors,
    params::{AT_BLOCK, Method, Params, as_list, as_number, param},
};
use crate::endpoints::json_rpc::{Answer, RpcError};
use serde_json::{Value, json};
use std::sync::Arc;
use taonet_chain::extrinsic::codec::{Compact, DecodeAll, Encode};

/// A JSON-RPC method that calls a runtime API.
pub(super) struct RuntimeMethod {
    pub(super) signature: Method,
    /// The runtime API, such as `SwapRuntimeApi_current_alpha_price`.
    api: &'static str,
    /// Converts the SCALE-encoded result to JSON; `None` if it cannot be decoded.
    to_json: fn(&[u8]) -> Option<Value>,
}

/// Defines `METHODS`. Each line reads: `method(parameters) = function of the runtime API -> conversion to JSON;`.
macro_rules! methods {
    ($($api:ident { $($name:ident($($parameter:ident),*) = $function:ident -> $to_json:ident;)* })*) => {
        /// Subtensor's methods. Each gets a last parameter `at`, which is the hash of a block.
        pub(super) const METHODS: &[RuntimeMethod] = &[$($(RuntimeMethod {
            signature: Method::new(stringify!($name), &[$(param(stringify!($parameter)),)* AT_BLOCK]),
            api: concat!(stringify!($api), "_", stringify!($function)),
            to_json: $to_json,
        },)*)*];
    };
}

methods! {
    DelegateInfoRuntimeApi {
        delegateInfo_getDelegates() = get_delegates -> bytes;
        delegateInfo_getDelegate(delegate_account_vec) = get_delegate -> bytes;
        delegateInfo_getDelegated(delegatee_account_vec) = get_delegated -> bytes;
    }
    NeuronInfoRuntimeApi {
        neuronInfo_getNeurons(netuid) = get_neurons -> bytes;
        neuronInfo_getNeuron(netuid, uid) = get_neuron -> bytes;
        neuronInfo_getNeuronsLite(netuid) = get_neurons_lite -> bytes;
        neuronInfo_getNeuronLite(netuid, uid) = get_neuron_lite -> bytes;
    }
    SubnetInfoRuntimeApi {
        subnetInfo_getSubnetInfo(netuid) = get_subnet_info -> bytes;
        subnetInfo_getSubnetsInfo() = get_subnets_info -> bytes;
        subnetInfo_getSubnetInfo_v2(netuid) = get_subnet_info_v2 -> bytes;
        subnetInfo_getSubnetsInfo_v2() = get_subnets_info_v2 -> bytes;
        subnetInfo_getSubnetHyperparams(netuid) = get_subnet_hyperparams -> bytes;
        subnetInfo_getSubnetHyperparamsV2(netuid) = get_subnet_hyperparams_v2 -> bytes;
        subnetInfo_getAllDynamicInfo() = get_all_dynamic_info -> bytes;
        subnetInfo_getDynamicInfo(netuid) = get_dynamic_info -> bytes;
        subnetInfo_getAllMetagraphs() = get_all_metagraphs -> bytes;
        subnetInfo_getMetagraph(netuid) = get_metagraph -> bytes;
        subnetInfo_getAllMechagraphs() = get_all_mechagraphs -> bytes;
        subnetInfo_getMechagraph(netuid, mecid) = get_mechagraph -> bytes;
        subnetInfo_getSubnetState(netuid) = get_subnet_state -> bytes;
        subnetInfo_getBlockEmission() = get_block_emission -> amount;
        subnetInfo_getSelectiveMetagraph(netuid, metagraph_index) = get_selective_metagraph -> bytes;
        subnetInfo_getSelectiveMechagraph(netuid, mecid, metagraph_index) = get_selective_mechagraph -> bytes;
        subnetInfo_getColdkeyAutoStakeHotkey(coldkey, netuid) = get_coldkey_auto_stake_hotkey -> bytes;
        subnetInfo_getSubnetToPrune() = get_subnet_to_prune -> netuid;
        subnetInfo_getSubnetAccountId(netuid) = get_subnet_account_id -> bytes;
    }
    SubnetRegistrationRuntimeApi {
        subnetInfo_getLockCost() = get_network_registration_cost -> amount;
    }
    StakeInfoRuntimeApi {
        stakeInfo_getColdkeyLock(coldkey, netuid) = get_coldkey_lock -> bytes;
    }
    BetaBasketRuntimeApi {
        betaBasket_getStakerOwed(coldkey) = get_root_basket_owed -> amount;
        betaBasket_getStakerValidatorOwed(hotkey, coldkey) = get_basket_payout -> amount;
        betaBasket_getValidatorNav(hotkey) = get_validator_basket_nav -> amount;
        betaBasket_getValidatorBasket(hotkey) = get_validator_basket -> bytes;
        betaBasket_getTotalNav() = get_root_basket_total_nav -> amount;
    }
    SwapRuntimeApi {
        swap_currentAlphaPrice(netuid) = current_alpha_price -> amount;
        swap_currentAlphaPriceAll() = current_alpha_price_all -> prices;
        swap_simSwapTaoForAlpha(netuid, tao) = sim_swap_tao_for_alpha -> bytes;
        swap_simSwapAlphaForTao(netuid, alpha) = sim_swap_alpha_for_tao -> bytes;
    }
    TransactionPaymentApi {
        payment_queryInfo(encoded_xt) = query_info -> dispatch_info;
        payment_queryFeeDetails(encoded_xt) = query_fee_details -> fee_details;
    }
}

/// The maximum length of a result that is shown as a list. Each byte takes 32 bytes of memory as a JSON value.
const MAX_LISTED_BYTES: usize = 4 << 20;

impl Endpoint {
    /// Answers a request for one of subtensor's methods.
    pub(super) async fn subtensor(self: &Arc<Self>, params: &Params<'_>) -> Answer {
        let found = METHODS.iter().find(|method| method.signature.name == params.method);
        let &RuntimeMethod { api, to_json, .. } =
            found.ok_or_else(|| errors::unknown_method(params.method))?;

        // The last parameter is the block. All others are arguments of the runtime API.
        let block_index = params.values.len().saturating_sub(1);
        let mut arguments = Vec::new();
        for index in 0..block_index {
            arguments.extend(encode_argument(params, index)?);
        }

        let runtime = self.runtime;
        let answer = self.at(params.block(block_index)?, move |at| {
            let result =
                runtime.call(at, api, &arguments).map_err(|error| errors::failed_call(api, &error))?;
            if result.len() > MAX_LISTED_BYTES {
                return Err(RpcError::too_long());
            }

            to_json(&result)
                .ok_or_else(|| RpcError::new(-32603, format!("failed to decode the result of {api}")))
        });
        answer.await?
    }
}

/// Encodes a parameter in SCALE. The parameter's name determines its type.
fn encode_argument(params: &Params<'_>, index: usize) -> Answer<Vec<u8>> {
    Ok(match params.values.get(index).map_or("", |(parameter, _)| parameter.name) {
        "netuid" | "uid" => params.required(index, "a 16-bit number", as_number::<u16>)?.encode(),
        "mecid" => params.required(index, "an 8-bit number", as_number::<u8>)?.encode(),
        "tao" | "alpha" => params.required(index, "a 64-bit number", as_number::<u64>)?.encode(),
        "coldkey" | "hotkey" => params.account(index)?.encode(),
        "metagraph_index" => params
            .required(index, "a list of 16-bit numbers", |list| as_list(list, as_number::<u16>))?
            .encode(),
        "encoded_xt" => {
            // The runtime API takes the extrinsic, followed by its length.
            let extrinsic = params.bytes(index)?;
            let length = u32::try_from(extrinsic.len()).unwrap_or(u32::MAX);
            [extrinsic, length.encode()].concat()
        }
        // `delegate_account_vec` and `delegatee_account_vec`.
        _ => params.required(index, "an account as a list of 32 bytes", |list| {
            as_list(list, as_number::<u8>).filter(|bytes| bytes.len() == 32)
        })?,
    })
}

fn decoded<T: DecodeAll>(mut result: &[u8]) -> Option<T> {
    T::decode_all(&mut result).ok()
}

// The functions below convert the result of a runtime API to JSON.

fn bytes(result: &[u8]) -> Option<Value> {
    Some(result.into())
}

fn amount(result: &[u8]) -> Option<Value> {
    decoded::<u64>(result).map(Value::from)
}

fn netuid(result: &[u8]) -> Option<Value> {
    decoded::<Option<u16>>(result).map(Value::from)
}

fn prices(result: &[u8]) -> Option<Value> {
    let prices = decoded::<Vec<(u16, u64)>>(result)?;
    Some(prices.into_iter().map(|(netuid, price)| json!({ "netuid": netuid, "price": price })).collect())
}

fn dispatch_info(result: &[u8]) -> Option<Value> {
    let (ref_time, proof_size, class, fee) = decoded::<(Compact<u64>, Compact<u64>, u8, u64)>(result)?;
    let class = ["normal", "operational", "mandatory"].get(usize::from(class))?;
    let weight = json!({ "ref_time": ref_time.0, "proof_size": proof_size.0 });
    Some(json!({ "weight": weight, "class": class, "partialFee": fee.to_string() }))
}

fn fee_details(result: &[u8]) -> Option<Value> {
    let (fees, _tip) = decoded::<(Option<[u64; 3]>, u64)>(result)?;
    let show = |fee: [u64; 3]| json!({ "baseFee": fee[0], "lenFee": fee[1], "adjustedWeightFee": fee[2] });
    Some(json!({ "inclusionFee": fees.map(show) }))
}
