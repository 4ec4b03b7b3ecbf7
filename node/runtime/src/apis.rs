//! The runtime APIs: the methods with which clients query the state, as in subtensor.
//!
//! Rules:
//! 1. One entry of the table defines a method: its name, the names and types of its arguments, the type of its result,
//!    and the function that computes the result. Both [`call`] and the metadata are generated from the table.
//! 2. Names and types are subtensor's, except that amounts and netuids are plain numbers.
//! 3. For a subnet, neuron or key that does not exist, the result is `None`, an empty list, or 0.
//! 4. The methods of features that this network does not model answer as on a chain on which nobody has used them.
//!
//! The Substrate endpoint uses `call` to answer `state_call` and subtensor's own JSON-RPC methods. Start at the table
//! `apis!`; the submodules compute the longer results. The names and types in the table are part of the metadata, so
//! changing them needs a new spec version (see `metadata.rs`).

mod baskets;
mod emission;
mod neurons;
mod stakes;
mod subnets;
pub(super) mod types;

use super::{
    BlockState,
    constants::weight,
    errors,
    events::{
        EventRecord,
        types::{DispatchClass, DispatchError},
    },
    metadata::metadata_at,
    not_modelled::types::{
        BasketTradingStatus, BetaPosition, BetaPricing, BetaPricingPage, ContractAccessError,
        ExecReturnValue, StorageDeposit,
    },
    old_rules,
    proxies::{self, ProxyFilterInfo, ProxyTypeInfo},
    storage::{readers::authorities, types::LockState},
};
use baskets::{BasketClaimPreview, BasketPosition, BasketSummary};
use blake2::{Blake2b, Digest, digest::consts::U8};
use frame_metadata::v15::{RuntimeApiMetadata, RuntimeApiMethodMetadata, RuntimeApiMethodParamMetadata};
use neurons::{NeuronInfo, NeuronInfoLite};
use stakes::{DelegateInfo, Delegated, SimSwapResult, StakeAvailability, StakeInfo, SubnetPrice};
use std::collections::BTreeMap;
use subnets::{
    DynamicInfo, HyperparamEntry, Metagraph, SelectiveMetagraph, Subnet, SubnetHyperparams,
    SubnetHyperparamsV2, SubnetInfo, SubnetInfov2, SubnetState,
};
use taonet_api::api_error::{ApiError, quoted};
use taonet_chain::{
    AccountId, BlockContext, Extrinsic, availability, extrinsic,
    extrinsic::{
        Edition, TRANSACTION_VERSION,
        codec::{DecodeAll, Encode},
        scale_info::{MetaType, meta_type},
        types::{
            FixedU128, NOT_MODELLED,
            public::{Public, Weight},
        },
    },
    fees,
    ledger::{accounts, baskets as basket, issuance::issuance, params, stakes as stake, subnets as ledger},
    params::availability::Availability,
    query,
};
use types::{ExtrinsicBytes, OpaqueMetadata, RuntimeVersion, structure};

/// The version of metadata without runtime APIs, for old tools.
const OLD_METADATA: u32 = 14;

/// A unit of cost is a microsecond, and a unit of weight is a picosecond.
pub(super) const WEIGHT_PER_COST: u64 = 1_000_000;

/// The APIs of features that this network does not model.
const UNMODELLED_APIS: [&str; 2] = ["GammaRuntimeApi", "ContractsApi"];

/// Generates `call` and `APIS` from a table of `Api { method(arguments) -> Result = expression; }` entries. `$at` is
/// the name by which the expressions refer to the state of the queried block.
macro_rules! apis {
    ($at:ident; $($api:ident {
        $($(#[$bound:ident($runtime:literal)])?
            $name:ident($($argument:ident: $type:ty),*) -> $result:ty = $value:expr;)*
    })*) => {
        /// Calls a method, such as `SubnetInfoRuntimeApi_get_metagraph`, with encoded arguments. The result is encoded.
        #[allow(unused_variables)]
        pub(super) fn call($at: &BlockState<'_>, method: &str, arguments: &[u8]) -> Result<Vec<u8>, ApiError> {
            $($(if method == concat!(stringify!($api), "_", stringify!($name))
                $(&& Edition::of($at.state).has(availability!($bound $runtime)))?
            {
                let decoded = <($($type,)*)>::decode_all(&mut &*arguments);
                let ($($argument,)*) = decoded.map_err(|_| {
                    let expected: &[&str] = &[$(concat!(stringify!($argument), ": ", stringify!($type))),*];
                    wrong_arguments(method, expected)
                })?;
                let result: $result = $value;
                return Ok(result.encode());
            })*)*

            let sentence = format!("there is no runtime API {}", quoted(method));
            Err(ApiError::not_found(sentence, "Reconnect to read the current metadata, which lists all APIs."))
        }

        const APIS: &[(&str, &[(Availability, Method)])] = &[$((stringify!($api), &[$((
            availability!($($bound $runtime)?),
            (stringify!($name), &[$((stringify!($argument), meta_type::<$type>)),*], meta_type::<$result>),
        )),*])),*];
    };
}

/// The name of a method, the names and types of its arguments, and the type of its result.
type Method = (&'static str, &'static [(&'static str, fn() -> MetaType)], fn() -> MetaType);

/// The APIs of an edition, with their methods.
fn apis_in(edition: Edition) -> impl Iterator<Item = (&'static str, Vec<Method>)> {
    let all = APIS.iter().map(move |&(name, methods)| (name, edition.select(methods)));
    all.filter(|(_, methods)| !methods.is_empty())
}

/// The methods with their types.
pub(super) fn runtime_apis(edition: Edition) -> Vec<RuntimeApiMetadata> {
    let method = |&(name, inputs, output): &Method| {
        let inputs = inputs.iter().map(|&(name, kind)| RuntimeApiMethodParamMetadata { name, ty: kind() });
        // Baskets do not trade here, are not redeemed in parts, and there is no index of their prices.
        let is_unmodelled = name.contains("_beta_")
            || matches!(name, "get_basket_trading_status" | "get_basket_redeem_preview");
        let docs = if is_unmodelled { vec![NOT_MODELLED] } else { Vec::new() };
        RuntimeApiMethodMetadata { name, inputs: inputs.collect(), output: output(), docs }
    };

    let api = |(name, methods): (&'static str, Vec<Method>)| RuntimeApiMetadata {
        name,
        methods: methods.iter().map(method).collect(),
        docs: if UNMODELLED_APIS.contains(&name) { vec![NOT_MODELLED] } else { Vec::new() },
    };

    apis_in(edition).map(api).collect()
}

// A row reads `method(arguments) -> Result = expression;`, and clients call it as `Api_method`. The expression sees
// the decoded arguments and `at`, the state after the queried block, and may fail with `?`. Rows that have the same
// expression, such as `subnet(at, netuid)`, differ in their result type, which selects the conversion.
apis! { at;
    Core {
        version() -> RuntimeVersion = runtime_version(Edition::of(at.state));
    }
    Metadata {
        metadata() -> OpaqueMetadata = OpaqueMetadata(metadata_at(at, OLD_METADATA).unwrap_or_default());
        metadata_at_version(version: u32) -> Option<OpaqueMetadata> = metadata_at(at, version).map(OpaqueMetadata);
        metadata_versions() -> Vec<u32> =
            (OLD_METADATA..=16).filter(|version| metadata_at(at, *version).is_some()).collect();
    }
    AccountNonceApi {
        account_nonce(account: AccountId) -> u32 =
            u32::try_from(accounts::nonce(at.state, &account)).unwrap_or(u32::MAX);
    }
    TransactionPaymentApi {
        query_info(uxt: ExtrinsicBytes, len: u32) -> RuntimeDispatchInfo = dispatch_info(at, uxt.0)?;
        query_fee_details(uxt: ExtrinsicBytes, len: u32) -> FeeDetails = {
            let fee = dispatch_info(at, uxt.0)?.partial_fee;
            let parts = InclusionFee { base_fee: 0, len_fee: 0, adjusted_weight_fee: fee };
            FeeDetails { inclusion_fee: (fee > 0).then_some(parts), tip: 0 }
        };
        query_weight_to_fee(weight: Weight) -> u64 =
            params::settings(at.state).limits.fee_per_cost.saturating_mul(weight.ref_time.0 / WEIGHT_PER_COST).units();
        query_length_to_fee(length: u32) -> u64 = 0;
    }
    AuraApi {
        slot_duration() -> u64 = at.slot_ms;
        authorities() -> Vec<Public> = authorities(at).map(|(key, _)| key).collect();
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
        get_subnet_emission_weights(netuid: u16) -> Option<emission::SubnetEmissionWeightsInfo> =
            emission::weights(at, netuid);
        get_all_dynamic_info() -> Vec<Option<DynamicInfo>> = all_subnets(at);
        get_all_metagraphs() -> Vec<Option<Metagraph>> = all_subnets(at);
        get_metagraph(netuid: u16) -> Option<Metagraph> = subnet(at, netuid);
        get_all_mechagraphs() -> Vec<Option<Metagraph>> = all_mechanisms(at);
        get_mechagraph(netuid: u16, mecid: u8) -> Option<Metagraph> = mechanism(at, netuid, mecid);
        get_dynamic_info(netuid: u16) -> Option<DynamicInfo> = subnet(at, netuid);
        get_subnet_state(netuid: u16) -> Option<SubnetState> = subnet(at, netuid);
        get_selective_metagraph(netuid: u16, metagraph_indexes: Vec<u16>) -> Option<SelectiveMetagraph> =
            Subnet::read(at, netuid).map(|subnet| SelectiveMetagraph::of_subnet(&subnet, &metagraph_indexes));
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
        get_block_emission() -> u64 = issuance(at.state).block_emission.units();
    }
    StakeInfoRuntimeApi {
        get_stake_info_for_coldkey(coldkey_account: AccountId) -> Vec<StakeInfo> =
            stakes::of_coldkey(at, &coldkey_account);
        get_stake_info_for_coldkeys(coldkey_accounts: Vec<AccountId>) -> Vec<(AccountId, Vec<StakeInfo>)> =
            stakes::requested(at, coldkey_accounts)?.into_iter()
                .map(|coldkey| (coldkey, stakes::of_coldkey(at, &coldkey))).collect();
        get_stake_info_for_hotkey_coldkey_netuid(
            hotkey_account: AccountId, coldkey_account: AccountId, netuid: u16
        ) -> Option<StakeInfo> = Some(stakes::one(at, hotkey_account, coldkey_account, netuid));
        get_stake_availability_for_coldkeys(
            coldkey_accounts: Vec<AccountId>, netuids: Option<Vec<u16>>
        ) -> BTreeMap<AccountId, BTreeMap<u16, StakeAvailability>> = {
            let mut chosen = ledger::netuids(at.state);
            chosen.retain(|netuid| netuids.as_ref().is_none_or(|only| only.contains(netuid)));
            stakes::requested(at, coldkey_accounts)?.into_iter()
                .map(|coldkey| (coldkey, stakes::availability(at, &coldkey, &chosen))).collect()
        };
        get_stake_fee(
            origin: Option<(AccountId, u16)>, origin_coldkey_account: AccountId,
            destination: Option<(AccountId, u16)>, destination_coldkey_account: AccountId, amount: u64
        ) -> u64 = match destination.or(origin) {
            Some((_, netuid)) if origin != destination => stakes::fee(at, netuid, amount),
            _ => 0,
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
        get_network_registration_cost() -> u64 = query::lock_cost(at.state, old_rules::height_of_answers(at)).units();
        get_commit_burn(netuid: u16, mecid: u8, channel: u8) -> Option<()> = None;
        get_channel_commitment(netuid: u16, mecid: u8, channel: u8, hotkey: AccountId) -> Option<Vec<u8>> = None;
        get_mech_weight_delegate(netuid: u16, mecid: u8, hotkey: AccountId) -> Option<AccountId> = None;
    }
    BetaBasketRuntimeApi {
        get_root_basket_owed(coldkey: AccountId) -> u64 = baskets::owed(at.state, &coldkey);
        get_basket_payout(hotkey: AccountId, coldkey: AccountId) -> u64 =
            basket::worth(at.state, &hotkey, &coldkey).units();
        get_validator_basket_nav(hotkey: AccountId) -> u64 = baskets::summary(at.state, hotkey).nav_tao;
        get_validator_basket(hotkey: AccountId) -> Vec<(u16, u64, u64)> = baskets::holdings(at.state, &hotkey);
        get_root_basket_total_nav() -> u64 = baskets::total(at.state);
        get_validator_basket_summary(hotkey: AccountId) -> BasketSummary = baskets::summary(at.state, hotkey);
        get_all_validator_baskets() -> Vec<BasketSummary> = baskets::summaries(at.state);
        get_root_basket_positions(coldkey: AccountId) -> Vec<(AccountId, u64, u64)> =
            baskets::positions(at.state, &coldkey);
        get_basket_position(hotkey: AccountId, coldkey: AccountId) -> Option<BasketPosition> =
            baskets::position(at.state, hotkey, &coldkey);
        get_root_basket_portfolio(coldkey: AccountId) -> Vec<BasketPosition> = baskets::portfolio(at.state, &coldkey);
        get_beta_pricing(hotkey: AccountId) -> Option<BetaPricing> = None;
        get_all_beta_pricing(start_after: Option<AccountId>, limit: u32) -> BetaPricingPage =
            BetaPricingPage { pricing: Vec::new(), next: None };
        get_beta_index() -> (FixedU128, FixedU128) = (FixedU128 { bits: 1 << 64 }, FixedU128 { bits: 1 << 64 });
        get_beta_position(hotkey: AccountId, coldkey: AccountId) -> Option<BetaPosition> = None;
        get_beta_portfolio(coldkey: AccountId) -> Vec<BetaPosition> = Vec::new();
        get_basket_trading_status(hotkey: AccountId) -> BasketTradingStatus = BasketTradingStatus {
            enabled: false, frozen: false, refill_blocks: 7_200, tao_available: 0, budget_tao: 0,
        };
        get_basket_claim_preview(hotkey: AccountId, coldkey: AccountId) -> Option<BasketClaimPreview> =
            baskets::preview(at.state, hotkey, &coldkey);
        get_root_basket_claim_previews(coldkey: AccountId) -> Vec<BasketClaimPreview> =
            baskets::previews(at.state, &coldkey);
        #[Since(608)]
        get_basket_redeem_preview(hotkey: AccountId, coldkey: AccountId, shares: Option<u64>) -> Option<()> =
            None;
    }
    ProxyFilterRuntimeApi {
        get_proxy_types() -> Vec<ProxyTypeInfo> = proxies::types(Edition::of(at.state));
        // SDK 10 uses the second name.
        get_proxy_filters(proxy_types: Option<Vec<u8>>) -> Vec<ProxyFilterInfo> =
            proxies::filters(at.state, proxy_types.as_deref());
        #[Before(608)] get_proxy_filter(proxy_type: Option<u8>) -> Vec<ProxyFilterInfo> =
            proxies::filters(at.state, proxy_type.as_ref().map(std::slice::from_ref));
    }
    GammaRuntimeApi {
        get_gamma_deposit(netuid: u16, hotkey: AccountId) -> Option<()> = None;
        get_gamma_deposits_for_coldkey(coldkey: AccountId) -> Vec<()> = Vec::new();
        get_gamma_balances(coldkey: AccountId) -> Vec<(u16, u64)> = Vec::new();
        sim_mint_gamma(netuid: u16, amount: u64) -> Result<(u64, u64, u64), DispatchError> =
            Err(DispatchError::Unavailable);
        sim_mint_gamma_with_stake(netuid: u16, alpha_amount: u64) -> Result<(u64, u64, u64), DispatchError> =
            Err(DispatchError::Unavailable);
    }
    ContractsApi {
        call(
            origin: AccountId, dest: AccountId, value: u64, gas_limit: Option<Weight>,
            storage_deposit_limit: Option<u64>, input_data: Vec<u8>
        ) -> ContractResult = ContractResult {
            gas_consumed: weight(0, 0), gas_required: weight(0, 0), storage_deposit: StorageDeposit::Charge(0),
            debug_message: b"ink! contracts are not modelled".into(), events: None,
            result: Err(errors::named("ContractNotFound", Edition::of(at.state)).unwrap_or(DispatchError::Other)),
        };
        get_storage(address: AccountId, key: Vec<u8>) -> Result<Option<Vec<u8>>, ContractAccessError> =
            Err(ContractAccessError::DoesntExist);
    }
}

taonet_chain::public_types! {
    "pallet_transaction_payment::types" struct RuntimeDispatchInfo<Balance = u64, Weight = Weight> {
        weight: Weight, class: DispatchClass, partial_fee: u64
    }
    "pallet_transaction_payment::types" struct FeeDetails<Balance = u64> {
        inclusion_fee: Option<InclusionFee>, tip: u64
    }
    "pallet_transaction_payment::types" struct InclusionFee<Balance = u64> {
        base_fee: u64, len_fee: u64, adjusted_weight_fee: u64
    }
}

structure! {
    /// The result of a trial call of an ink! contract.
    "pallet_contracts::primitives" ContractResult<
        R = Result<ExecReturnValue, DispatchError>, Balance = u64, EventRecord = EventRecord
    > {
        gas_consumed: Weight, gas_required: Weight, storage_deposit: StorageDeposit, debug_message: Vec<u8>,
        result: Result<ExecReturnValue, DispatchError>, events: Option<Vec<EventRecord>>,
    }
}

fn wrong_arguments(method: &str, expected: &[&str]) -> ApiError {
    let sentence = format!("the arguments do not match {method}({})", expected.join(", "));
    ApiError::invalid(sentence, "Encode them with SCALE as described in the metadata, with no extra bytes.")
}

/// The version of an API in subtensor. polkadot.js chooses the types of some methods by it.
fn api_version(name: &str) -> u32 {
    match name {
        "Core" => 5,
        "TransactionPaymentApi" => 4,
        "Metadata" | "SubnetInfoRuntimeApi" | "ContractsApi" => 2,
        _ => 1,
    }
}

pub(super) fn runtime_version(edition: Edition) -> RuntimeVersion {
    RuntimeVersion {
        spec_name: "node-subtensor".to_owned(),
        impl_name: "taonet".to_owned(),
        authoring_version: 1,
        spec_version: edition.spec_version(),
        impl_version: 1,
        apis: apis_in(edition)
            .map(|(name, _)| (Blake2b::<U8>::digest(name).into(), api_version(name)))
            .collect(),
        transaction_version: TRANSACTION_VERSION,
        system_version: 1,
    }
}

/// The fee of an extrinsic in the next block, without its tip. The signature is not checked.
fn dispatch_info(at: &BlockState<'_>, bytes: Vec<u8>) -> Result<RuntimeDispatchInfo, ApiError> {
    let invalid = |error: taonet_chain::DecodeError| ApiError::invalid(error, "Rebuild the extrinsic.");
    let settings = params::settings(at.state);

    let birth = extrinsic::era(&bytes).map_err(invalid)?.map_or(0, |era| era.birth(at.height));

    // Any hash works for the era's birth block, because only the signature depends on it.
    let genesis = settings.genesis;
    let birth_hash = settings.genesis;
    let spec_version = Edition::of(at.state).spec_version();
    let extrinsic = Extrinsic { genesis, spec_version, birth, birth_hash, bytes };
    let body = extrinsic.decode().map_err(invalid)?;

    let block = BlockContext { number: at.next_height(), author: None, parent_hash: at.hash };
    let units = fees::cost_of_entries(at.state, &block, &body).units;

    // The fee has a part that depends only on the call, and a part for the state entries that the call works
    // through.
    let fee = fees::due(at.state, &settings, &body).saturating_sub(body.tip);
    let fee = fee.saturating_add(settings.limits.fee_per_cost.saturating_mul(units));

    let weight = weight(body.cost().saturating_add(units).saturating_mul(WEIGHT_PER_COST), 0);
    Ok(RuntimeDispatchInfo { weight, class: DispatchClass::Normal, partial_fee: fee.units() })
}

/// Reads a subnet and converts it to the result type of a method; `None` if the subnet does not exist.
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

/// The metagraph of every mechanism of every subnet.
fn all_mechanisms(at: &BlockState<'_>) -> Vec<Option<Metagraph>> {
    let of_subnet = |netuid| {
        let count = params::subnet(at.state, netuid).mechanism_count;
        (0..count).map(move |number| mechanism(at, netuid, number))
    };
    ledger::netuids(at.state).into_iter().flat_map(of_subnet).collect()
}

#[cfg(test)]
mod tests;
