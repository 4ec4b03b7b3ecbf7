//! The runtime APIs: questions that the public network's code answers about its state.
//!
//! Rules:
//! 1. One entry of the table defines a method: its name, the names and types of its arguments, the type of its result,
//!    and the function that finds it. Both [`call`] and the metadata follow from it.
//! 2. Names and types are the public network's, except that amounts and netuids are plain numbers.
//! 3. A subnet, neuron or key that does not exist has no answer: nothing, an empty list, or 0.
//!
//! Deviations: there are no methods for features that this network does not have, such as proxies.

mod neurons;
mod stakes;
mod subnets;
#[cfg(test)]
mod tests;
pub(super) mod types;

use super::{
    BlockState,
    events::{DispatchClass, Weight},
    metadata::metadata,
};
use crate::api_error::{ApiError, quoted};
use frame_metadata::v15::{RuntimeApiMetadata, RuntimeApiMethodMetadata, RuntimeApiMethodParamMetadata};
use neurons::{NeuronInfo, NeuronInfoLite};
use parity_scale_codec::{DecodeAll, Encode};
use scale_info::{MetaType, meta_type};
use stakes::{DelegateInfo, Delegated, LockState, SimSwapResult, StakeAvailability, StakeInfo, SubnetPrice};
use std::collections::BTreeMap;
use subnets::{
    DynamicInfo, HyperparamEntry, Metagraph, SelectiveMetagraph, Subnet, SubnetHyperparams,
    SubnetHyperparamsV2, SubnetInfo, SubnetInfov2, SubnetState,
};
use taonet_chain::{
    AccountId, BlockContext, Extrinsic, ExtrinsicError, admit,
    extrinsic::{self, SPEC_VERSION, TRANSACTION_VERSION, types::FixedU128},
    ledger::{accounts, params, stakes as stake, subnets as ledger},
    query,
};
use types::{ExtrinsicBytes, OpaqueMetadata, RuntimeVersion, structure};

/// The version of metadata without runtime APIs, for old tools.
const OLD_METADATA: u32 = 14;

macro_rules! apis {
    ($at:ident; $($api:ident {
        $($name:ident($($argument:ident: $type:ty),*) -> $result:ty = $value:expr;)*
    })*) => {
        /// Calls a method, such as `SubnetInfoRuntimeApi_get_metagraph`, with encoded arguments. The result is encoded.
        #[allow(unused_variables)]
        pub(super) fn call($at: &BlockState<'_>, method: &str, arguments: &[u8]) -> Result<Vec<u8>, ApiError> {
            $($(if method == concat!(stringify!($api), "_", stringify!($name)) {
                let decoded = <($($type,)*)>::decode_all(&mut &*arguments);
                let ($($argument,)*) = decoded.map_err(|_| {
                    let expected: &[&str] = &[$(concat!(stringify!($argument), ": ", stringify!($type))),*];
                    wrong_arguments(method, expected)
                })?;
                let result: $result = $value;
                return Ok(result.encode());
            })*)*
            let sentence = format!("there is no runtime API {}", quoted(method));
            Err(ApiError::not_found(sentence, "Connect again to read the current metadata, which lists all of them."))
        }

        const APIS: &[(&str, &[Method])] = &[$((stringify!($api), &[$(
            (stringify!($name), &[$((stringify!($argument), meta_type::<$type>)),*], meta_type::<$result>)
        ),*])),*];
    };
}

/// The name of a method, the names and types of its arguments, and the type of its result.
type Method = (&'static str, &'static [(&'static str, fn() -> MetaType)], fn() -> MetaType);

/// The methods with their types.
pub(super) fn runtime_apis() -> Vec<RuntimeApiMetadata> {
    let method = |&(name, inputs, output): &Method| {
        let inputs = inputs.iter().map(|&(name, kind)| RuntimeApiMethodParamMetadata { name, ty: kind() });
        RuntimeApiMethodMetadata { name, inputs: inputs.collect(), output: output(), docs: Vec::new() }
    };
    let api = |&(name, methods): &(&'static str, &[Method])| RuntimeApiMetadata {
        name,
        methods: methods.iter().map(method).collect(),
        docs: Vec::new(),
    };
    APIS.iter().map(api).collect()
}

apis! { at;
    Core {
        version() -> RuntimeVersion = runtime_version();
    }
    Metadata {
        metadata() -> OpaqueMetadata = OpaqueMetadata(metadata(OLD_METADATA, at.slot_ms).unwrap_or_default());
        metadata_at_version(version: u32) -> Option<OpaqueMetadata> = metadata(version, at.slot_ms).map(OpaqueMetadata);
        metadata_versions() -> Vec<u32> =
            (OLD_METADATA..=16).filter(|version| metadata(*version, at.slot_ms).is_some()).collect();
    }
    AccountNonceApi {
        account_nonce(account: AccountId) -> u32 =
            u32::try_from(accounts::nonce(at.state, &account)).unwrap_or(u32::MAX);
    }
    TransactionPaymentApi {
        query_info(uxt: ExtrinsicBytes, len: u32) -> RuntimeDispatchInfo = dispatch_info(at, uxt.0)?;
    }
    NeuronInfoRuntimeApi {
        get_neurons(netuid: u16) -> Vec<NeuronInfo> = neurons::all(at, netuid);
        get_neuron(netuid: u16, uid: u16) -> Option<NeuronInfo> = neurons::one(at, netuid, uid);
        get_neurons_lite(netuid: u16) -> Vec<NeuronInfoLite> = neurons::all(at, netuid);
        get_neuron_lite(netuid: u16, uid: u16) -> Option<NeuronInfoLite> = neurons::one(at, netuid, uid);
    }
    SubnetInfoRuntimeApi {
        get_subnet_info(netuid: u16) -> Option<SubnetInfo> = subnet(at, netuid);
        get_subnets_info() -> Vec<Option<SubnetInfo>> = all_subnets(at);
        get_subnet_info_v2(netuid: u16) -> Option<SubnetInfov2> = subnet(at, netuid);
        get_subnets_info_v2() -> Vec<Option<SubnetInfov2>> = all_subnets(at);
        get_subnet_hyperparams(netuid: u16) -> Option<SubnetHyperparams> = subnet(at, netuid);
        get_subnet_hyperparams_v2(netuid: u16) -> Option<SubnetHyperparamsV2> = subnet(at, netuid);
        get_subnet_hyperparams_v3(netuid: u16) -> Option<Vec<HyperparamEntry>> = subnet(at, netuid);
        get_all_dynamic_info() -> Vec<Option<DynamicInfo>> = all_subnets(at);
        get_all_metagraphs() -> Vec<Option<Metagraph>> = all_subnets(at);
        get_metagraph(netuid: u16) -> Option<Metagraph> = subnet(at, netuid);
        get_all_mechagraphs() -> Vec<Option<Metagraph>> = all_mechanisms(at);
        get_mechagraph(netuid: u16, mecid: u8) -> Option<Metagraph> = mechanism(at, netuid, mecid);
        get_dynamic_info(netuid: u16) -> Option<DynamicInfo> = subnet(at, netuid);
        get_subnet_state(netuid: u16) -> Option<SubnetState> = subnet(at, netuid);
        get_selective_metagraph(netuid: u16, metagraph_indexes: Vec<u16>) -> Option<SelectiveMetagraph> =
            Subnet::read(at, netuid).map(|subnet| SelectiveMetagraph::new(&subnet, &metagraph_indexes));
        get_coldkey_auto_stake_hotkey(coldkey: AccountId, netuid: u16) -> Option<AccountId> =
            stake::auto_stake(at.state, &coldkey, netuid);
        get_selective_mechagraph(netuid: u16, subid: u8, metagraph_indexes: Vec<u16>) -> Option<SelectiveMetagraph> =
            Subnet::with_mechanism(at, netuid, subid)
                .map(|subnet| SelectiveMetagraph::new(&subnet, &metagraph_indexes));
        get_subnet_to_prune() -> Option<u16> = stakes::weakest_subnet(at);
        get_subnet_account_id(netuid: u16) -> Option<AccountId> =
            ledger::exists(at.state, netuid).then(|| accounts::subnet_account(netuid));
        get_next_epoch_start_block(netuid: u16) -> Option<u64> =
            Subnet::read(at, netuid).and_then(|subnet| subnet.next_epoch());
    }
    StakeInfoRuntimeApi {
        get_stake_info_for_coldkey(coldkey_account: AccountId) -> Vec<StakeInfo> =
            stakes::of_coldkey(at, &coldkey_account);
        get_stake_info_for_coldkeys(coldkey_accounts: Vec<AccountId>) -> Vec<(AccountId, Vec<StakeInfo>)> =
            stakes::distinct(coldkey_accounts)?.into_iter()
                .map(|coldkey| (coldkey, stakes::of_coldkey(at, &coldkey))).collect();
        get_stake_info_for_hotkey_coldkey_netuid(
            hotkey_account: AccountId, coldkey_account: AccountId, netuid: u16
        ) -> Option<StakeInfo> = Some(stakes::one(at, hotkey_account, coldkey_account, netuid));
        get_stake_availability_for_coldkeys(
            coldkey_accounts: Vec<AccountId>, netuids: Option<Vec<u16>>
        ) -> BTreeMap<AccountId, BTreeMap<u16, StakeAvailability>> = {
            let mut chosen = ledger::netuids(at.state);
            chosen.retain(|netuid| netuids.as_ref().is_none_or(|only| only.contains(netuid)));
            stakes::distinct(coldkey_accounts)?.into_iter()
                .map(|coldkey| (coldkey, stakes::availability(at, &coldkey, &chosen))).collect()
        };
        get_coldkey_lock(coldkey: AccountId, netuid: u16) -> Option<LockState> = stakes::lock(at, &coldkey, netuid);
        get_hotkey_conviction(hotkey: AccountId, netuid: u16) -> FixedU128 = stakes::conviction(at, &hotkey, netuid);
        get_most_convicted_hotkey_on_subnet(netuid: u16) -> Option<AccountId> = stakes::most_convicted(at, netuid);
    }
    DelegateInfoRuntimeApi {
        get_delegates() -> Vec<DelegateInfo> = stakes::delegates(at);
        get_delegate(delegate_account: AccountId) -> Option<DelegateInfo> = stakes::delegate(at, &delegate_account);
        get_delegated(
            delegatee_account: AccountId
        ) -> Vec<Delegated> = stakes::delegated(at, &delegatee_account);
    }
    SwapRuntimeApi {
        current_alpha_price(netuid: u16) -> u64 = stakes::price(at, netuid);
        current_alpha_price_all() -> Vec<SubnetPrice> = stakes::prices(at);
        sim_swap_tao_for_alpha(netuid: u16, tao: u64) -> SimSwapResult =
            stakes::buy(at, netuid, tao).unwrap_or_default();
        sim_swap_alpha_for_tao(netuid: u16, alpha: u64) -> SimSwapResult =
            stakes::sell(at, netuid, alpha).unwrap_or_default();
    }
    SubnetRegistrationRuntimeApi {
        get_network_registration_cost() -> u64 = query::lock_cost(at.state, at.next_height()).units();
    }
}

structure! {
    /// The work and the fee of an extrinsic.
    RuntimeDispatchInfo { weight: Weight, class: DispatchClass, partial_fee: u64 }
}

impl BlockState<'_> {
    /// The height of the next block.
    fn next_height(&self) -> u64 {
        self.height.saturating_add(1)
    }
}

fn wrong_arguments(method: &str, expected: &[&str]) -> ApiError {
    let sentence = format!("the arguments of {method} are not ({})", expected.join(", "));
    ApiError::invalid(sentence, "Encode them with SCALE, as the metadata says, and nothing else.")
}

fn runtime_version() -> RuntimeVersion {
    RuntimeVersion {
        spec_name: "node-subtensor".to_owned(),
        impl_name: "taonet".to_owned(),
        authoring_version: 1,
        spec_version: SPEC_VERSION,
        impl_version: 1,
        apis: Vec::new(),
        transaction_version: TRANSACTION_VERSION,
        system_version: 1,
    }
}

/// The fee of an extrinsic in the next block, without its tip. The signature is not checked.
fn dispatch_info(at: &BlockState<'_>, bytes: Vec<u8>) -> Result<RuntimeDispatchInfo, ApiError> {
    let invalid = |error: ExtrinsicError| ApiError::invalid(error, "Build the extrinsic anew.");
    let settings = params::settings(at.state);
    let birth = extrinsic::era(&bytes).map_err(invalid)?.map_or(0, |era| era.birth(at.height));
    // Only the signature covers the hash of the block of birth.
    let (genesis, birth_hash) = (settings.genesis, settings.genesis);
    let extrinsic = Extrinsic { genesis, spec_version: SPEC_VERSION, birth, birth_hash, bytes };
    let body = extrinsic.decode().map_err(invalid)?;
    let block = BlockContext { number: at.next_height(), author: None, parent_hash: at.hash };
    let units = admit::cost_of_entries(at.state, &block, &body).units;
    let fee = admit::fee(&settings, &body).saturating_sub(body.tip);
    let fee = fee.saturating_add(settings.limits.fee_per_cost.saturating_mul(units));
    // A unit of cost is a microsecond, one of weight a picosecond.
    let ref_time = body.cost().saturating_add(units).saturating_mul(1_000_000);
    let weight = Weight { ref_time, proof_size: 0 };
    Ok(RuntimeDispatchInfo { weight, class: DispatchClass::Normal, partial_fee: fee.units() })
}

fn subnet<T: for<'s> From<Subnet<'s>>>(at: &BlockState<'_>, netuid: u16) -> Option<T> {
    Subnet::read(at, netuid).map(T::from)
}

/// All subnets, root first.
fn all_subnets<T: for<'s> From<Subnet<'s>>>(at: &BlockState<'_>) -> Vec<Option<T>> {
    ledger::netuids(at.state).into_iter().map(|netuid| subnet(at, netuid)).collect()
}

fn mechanism(at: &BlockState<'_>, netuid: u16, number: u8) -> Option<Metagraph> {
    Subnet::with_mechanism(at, netuid, number).map(Metagraph::from)
}

fn all_mechanisms(at: &BlockState<'_>) -> Vec<Option<Metagraph>> {
    let of_subnet = |netuid| {
        let count = params::subnet(at.state, netuid).mechanism_count;
        (0..count).map(move |number| mechanism(at, netuid, number))
    };
    ledger::netuids(at.state).into_iter().flat_map(of_subnet).collect()
}
