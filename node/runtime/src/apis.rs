//! The runtime APIs: the methods with which clients query the state, as on the public network.
//!
//! Rules:
//! 1. One entry of the table defines a method: its name, the names and types of its arguments, the type of its result,
//!    and the function that computes the result. Both [`call`] and the metadata are generated from the table.
//! 2. Names and types are the public network's, except that amounts and netuids are plain numbers.
//! 3. For a subnet, neuron or key that does not exist, the result is `None`, an empty list, or 0.
//!
//! Deviations: there are no methods for features that this network does not have, such as proxies.

mod neurons;
mod stakes;
mod subnets;
pub(super) mod types;

use super::{
    BlockState,
    events::{DispatchClass, Weight},
    metadata::metadata,
};
use blake2::{Blake2b, Digest, digest::consts::U8};
use frame_metadata::v15::{RuntimeApiMetadata, RuntimeApiMethodMetadata, RuntimeApiMethodParamMetadata};
use neurons::{NeuronInfo, NeuronInfoLite};
use stakes::{DelegateInfo, Delegated, LockState, SimSwapResult, StakeAvailability, StakeInfo, SubnetPrice};
use std::collections::BTreeMap;
use subnets::{
    DynamicInfo, HyperparamEntry, Metagraph, SelectiveMetagraph, Subnet, SubnetHyperparams,
    SubnetHyperparamsV2, SubnetInfo, SubnetInfov2, SubnetState,
};
use taonet_chain::{
    AccountId, BlockContext, Extrinsic, extrinsic,
    extrinsic::{
        SPEC_VERSION, TRANSACTION_VERSION,
        codec::{DecodeAll, Encode},
        scale_info::{MetaType, meta_type},
        types::FixedU128,
    },
    fees,
    ledger::{accounts, params, stakes as stake, subnets as ledger},
    query,
};
use taonet_node::api_error::{ApiError, quoted};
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
            Err(ApiError::not_found(sentence, "Connect again to read the current metadata, which lists all APIs."))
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

fn wrong_arguments(method: &str, expected: &[&str]) -> ApiError {
    let sentence = format!("the arguments do not match {method}({})", expected.join(", "));
    ApiError::invalid(sentence, "Encode them with SCALE as the metadata says, with no extra bytes.")
}

/// The version of an API on the public network. polkadot.js chooses the types of some methods by it.
fn api_version(name: &str) -> u32 {
    match name {
        "Core" => 5,
        "TransactionPaymentApi" => 4,
        "Metadata" | "SubnetInfoRuntimeApi" => 2,
        _ => 1,
    }
}

fn runtime_version() -> RuntimeVersion {
    RuntimeVersion {
        spec_name: "node-subtensor".to_owned(),
        impl_name: "taonet".to_owned(),
        authoring_version: 1,
        spec_version: SPEC_VERSION,
        impl_version: 1,
        apis: APIS.iter().map(|(name, _)| (Blake2b::<U8>::digest(name).into(), api_version(name))).collect(),
        transaction_version: TRANSACTION_VERSION,
        system_version: 1,
    }
}

/// The fee of an extrinsic in the next block, without its tip. The signature is not checked.
fn dispatch_info(at: &BlockState<'_>, bytes: Vec<u8>) -> Result<RuntimeDispatchInfo, ApiError> {
    let invalid = |error: taonet_chain::Error| ApiError::invalid(error, "Build the extrinsic anew.");
    let settings = params::settings(at.state);
    let birth = extrinsic::era(&bytes).map_err(invalid)?.map_or(0, |era| era.birth(at.height));
    // Any hash works for the era's birth block, because only the signature depends on it.
    let (genesis, birth_hash) = (settings.genesis, settings.genesis);
    let extrinsic = Extrinsic { genesis, spec_version: SPEC_VERSION, birth, birth_hash, bytes };
    let body = extrinsic.decode().map_err(invalid)?;
    let block = BlockContext { number: at.next_height(), author: None, parent_hash: at.hash };
    let units = fees::cost_of_entries(at.state, &block, &body).units;
    let fee = fees::fee(&settings, &body).saturating_sub(body.tip);
    let fee = fee.saturating_add(settings.limits.fee_per_cost.saturating_mul(units));
    // A unit of cost is a microsecond. A unit of weight is a picosecond.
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

#[cfg(test)]
mod tests {
    use super::{call, runtime_apis, stakes, subnets::Subnet, types::ExtrinsicBytes};
    use crate::{ApiError, BlockState};
    use frame_metadata::v15::RuntimeApiMethodMetadata;
    use taonet_chain::{
        AccountId, Body, Call, DevOptions, Genesis, Keypair, Transaction,
        call::Field,
        extrinsic::{
            codec::{Compact, Decode, Encode},
            scale_info::{PortableRegistry, Registry, TypeDef, TypeDefPrimitive, meta_type},
            types::{MultiAddress, MultiSignature},
        },
        ledger::params,
        memory::MemoryChain,
        query,
    };
    use taonet_subnets::amount::{Alpha, Tao};

    fn key(uri: &str) -> Keypair {
        Keypair::from_uri(uri).expect("a URI")
    }

    /// A dev chain after two epochs, with the weights of two validators.
    fn chain() -> MemoryChain {
        let mut chain = MemoryChain::new(&Genesis::dev(DevOptions::default())).expect("the preset builds");
        let genesis = chain.genesis();
        let signed = |signer: &str, call| {
            let (signer, tip) = (key(signer), Tao::ZERO);
            let account = signer.account();
            let body =
                Body { signer: account, nonce: 0, genesis, valid_from: 0, valid_until: 100, tip, call };
            Transaction::sign(&signer, body)
        };
        let weights = || Call::SetWeights { netuid: 1, uids: vec![3, 4], values: vec![1, 3], version_key: 0 };
        let commitment = Call::SetCommitment { netuid: 1, fields: vec![Field::Raw(b"hello".to_vec())] };
        let calls = [("//val-a", weights()), ("//val-b", weights()), ("//m1", commitment)];
        let (_, outcome) = chain.produce(calls.map(|(signer, call)| signed(signer, call)).into());
        assert!(outcome.receipts.iter().all(|receipt| receipt.result.is_ok()), "{:?}", outcome.receipts);
        while query::epoch_info(&chain.state, 1).expect("the dev subnet").ran < 2 {
            chain.produce(Vec::new());
        }
        chain
    }

    fn with_state<T>(chain: &MemoryChain, test: impl FnOnce(&BlockState<'_>) -> T) -> T {
        test(&BlockState {
            state: &chain.state,
            height: chain.head.height,
            hash: chain.head.id,
            timestamp_ms: 0,
            slot_ms: 250,
            executed: &|| None,
        })
    }

    /// A transfer whose signature is all zeros. Tools send such an extrinsic to learn the fee.
    fn transfer() -> Vec<u8> {
        let dest = MultiAddress::Id(key("//Bob").account());
        let call = ([5u8, 3], dest, Compact(1_000u64));
        let head = (0x84u8, MultiAddress::Id(key("//Alice").account()), MultiSignature::Sr25519([0; 64]));
        (head, (0u8, Compact(0u32), Compact(7u64)), call).encode().encode()
    }

    /// Encoded example arguments for a method. Each example is chosen by the type of the argument.
    fn arguments(method: &RuntimeApiMethodMetadata, netuid: u16) -> Vec<u8> {
        let coldkey = key("//Two").account();
        let examples = [
            (meta_type::<u8>(), 0u8.encode()),
            (meta_type::<u16>(), netuid.encode()),
            (meta_type::<u32>(), 15u32.encode()),
            (meta_type::<u64>(), 1_000_000_000u64.encode()),
            (meta_type::<AccountId>(), coldkey.encode()),
            (meta_type::<Vec<AccountId>>(), vec![coldkey, coldkey].encode()),
            (meta_type::<Vec<u16>>(), (0..80u16).collect::<Vec<_>>().encode()),
            (meta_type::<Option<Vec<u16>>>(), None::<Vec<u16>>.encode()),
            (meta_type::<ExtrinsicBytes>(), transfer()),
        ];
        let example = |ty| examples.iter().find(|(other, _)| *other == ty).expect("an example").1.clone();
        method.inputs.iter().flat_map(|input| example(input.ty)).collect()
    }

    /// Decodes a value of the type `ty`; panics if the bytes do not match that type.
    fn read(types: &PortableRegistry, ty: u32, input: &mut &[u8]) {
        match &types.resolve(ty).expect("registered").type_def {
            TypeDef::Composite(composite) => {
                composite.fields.iter().for_each(|field| read(types, field.ty.id, input));
            }
            TypeDef::Variant(all) => {
                let index = u8::decode(input).expect("an index");
                let variant = all.variants.iter().find(|variant| variant.index == index).expect("a variant");
                variant.fields.iter().for_each(|field| read(types, field.ty.id, input));
            }
            TypeDef::Sequence(list) => {
                let Compact(length) = Compact::<u32>::decode(input).expect("a length");
                (0..length).for_each(|_| read(types, list.type_param.id, input));
            }
            TypeDef::Array(array) => (0..array.len).for_each(|_| read(types, array.type_param.id, input)),
            TypeDef::Tuple(tuple) => tuple.fields.iter().for_each(|field| read(types, field.id, input)),
            TypeDef::Compact(_) => drop(Compact::<u128>::decode(input).expect("a compact integer")),
            TypeDef::Primitive(TypeDefPrimitive::Str) => drop(String::decode(input).expect("text")),
            TypeDef::Primitive(primitive) => {
                let size = match primitive {
                    TypeDefPrimitive::Bool | TypeDefPrimitive::U8 => 1,
                    TypeDefPrimitive::U16 => 2,
                    TypeDefPrimitive::U32 => 4,
                    TypeDefPrimitive::U64 | TypeDefPrimitive::I64 => 8,
                    TypeDefPrimitive::U128 | TypeDefPrimitive::I128 => 16,
                    other => panic!("{other:?}"),
                };
                *input = input.get(size..).expect("a number");
            }
            TypeDef::BitSequence(_) => panic!("no type contains a bit sequence"),
        }
    }

    #[test]
    fn every_method_answers_in_the_type_that_the_metadata_names() {
        let chain = chain();
        let mut registry = Registry::new();
        let methods: Vec<(String, RuntimeApiMethodMetadata, u32)> = runtime_apis()
            .into_iter()
            .flat_map(|api| {
                api.methods.into_iter().map(move |method| (format!("{}_{}", api.name, method.name), method))
            })
            .map(|(name, method)| {
                let output = registry.register_type(&method.output).id;
                (name, method, output)
            })
            .collect();
        let types = PortableRegistry::from(registry);
        assert!(methods.len() > 40);
        with_state(&chain, |at| {
            for (name, method, output) in &methods {
                for netuid in [0, 1, 9] {
                    let arguments = arguments(method, netuid);
                    let answer = call(at, name, &arguments).expect(name);
                    let input = &mut &answer[..];
                    read(&types, *output, input);
                    assert!(input.is_empty(), "{name} on {netuid}: {} bytes are left", input.len());
                    let longer = [&arguments[..], &[0]].concat();
                    assert!(call(at, name, &longer).is_err(), "{name} with one byte more");
                }
            }
        });
    }

    #[test]
    fn answers_agree_with_queries() {
        let chain = chain();
        let info = query::subnet(&chain.state, 1).expect("the dev subnet");
        let neurons = query::metagraph(&chain.state, 1).expect("the dev subnet");
        with_state(&chain, |at| {
            let ask = |method: &str, arguments: &[u8]| call(at, method, arguments).expect(method);
            let subnet = Subnet::read(at, 1).expect("the dev subnet");
            assert_eq!(subnet.next_epoch(), info.epochs.next_block);
            let next_of_root = |height| Subnet::read(&BlockState { height, ..*at }, 0)?.next_epoch();
            assert_eq!([1, 99, 100, 250].map(next_of_root), [100, 100, 200, 300].map(Some));
            assert!(subnet.dividends_of(0) > 0 && subnet.dividends_of(0) < neurons[0].emission.units());
            assert!(neurons[3].emission.units() > 0 && subnet.dividends_of(3) == 0, "no miner has dividends");

            let metagraph = ask("SubnetInfoRuntimeApi_get_metagraph", &1u16.encode());
            let (is_some, netuid, name) =
                <(bool, Compact<u16>, Vec<Compact<u8>>)>::decode(&mut &metagraph[..]).expect("head");
            let name: Vec<u8> = name.into_iter().map(|letter| letter.0).collect();
            assert_eq!((is_some, netuid.0, &name[..]), (true, 1, &b"tour"[..]));

            // Index 62 selects only the incentives.
            let chosen =
                ask("SubnetInfoRuntimeApi_get_selective_mechagraph", &(1u16, 0u8, vec![62u16]).encode());
            let incentives: Vec<Compact<u16>> =
                neurons.iter().map(|neuron| Compact(neuron.incentive)).collect();
            let expected =
                [(true, Compact(1u16)).encode(), vec![0; 61], Some(incentives).encode(), vec![0; 11]]
                    .concat();
            assert_eq!(chosen, expected);
            // Index 73 selects the commitments. Each commitment has 14 bytes before its text.
            let chosen = ask("SubnetInfoRuntimeApi_get_selective_metagraph", &(1u16, vec![73u16]).encode());
            assert!(chosen.ends_with(&b"hello".map(|letter| Compact(letter).encode()).concat()));

            let stake = stakes::one(at, key("//val-b").account(), key("//Two").account(), 1);
            assert!(
                stake.stake.0 >= Alpha::whole(1_000).units() && stake.is_registered && stake.emission.0 > 0
            );
            assert_eq!(stakes::price(at, 1), info.pool.price.rao);
            assert_eq!(stakes::price(at, 0), 1_000_000_000);
        });
    }

    #[test]
    fn a_simulated_trade_is_what_the_pool_does() {
        let chain = chain();
        with_state(&chain, |at| {
            let (fee, rest) = (503_547, 1_000_000_000 - 503_547);
            let trade = stakes::buy(at, 1, 1_000_000_000).expect("a small trade");
            assert_eq!((trade.tao_fee, trade.tao_amount), (fee, rest));
            let back = stakes::sell(at, 1, 1_000_000_000).expect("a small trade");
            assert_eq!((back.alpha_fee, back.alpha_amount), (fee, rest));
            assert!(back.tao_amount > trade.alpha_amount, "alpha is worth more than TAO");
            let on_root = stakes::sell(at, 0, 5).expect("root has no market");
            assert_eq!((on_root.tao_amount, on_root.alpha_fee), (5, 0));
            assert!(stakes::buy(at, 1, u64::MAX).is_none() && stakes::buy(at, 9, 1).is_none());
        });
    }

    #[test]
    fn the_fee_of_an_extrinsic_is_what_it_will_pay() {
        let chain = chain();
        let answer = with_state(&chain, |at| {
            let bytes = transfer();
            let arguments = [bytes.clone(), (bytes.len() as u32).encode()].concat();
            call(at, "TransactionPaymentApi_query_info", &arguments).expect("a transfer")
        });
        let (_, _, fee) = <((Compact<u64>, Compact<u64>), u8, u64)>::decode(&mut &answer[..]).expect("info");
        let settings = params::settings(&chain.state);
        assert_eq!(fee, settings.limits.fee_per_cost.units() * 100, "without the tip");
    }

    #[test]
    fn wrong_requests_are_errors_that_say_what_to_do() {
        let chain = chain();
        with_state(&chain, |at| {
            let fails = |method: &str, arguments: &[u8]| -> ApiError {
                call(at, method, arguments).expect_err(method)
            };
            assert_eq!(fails("Nothing_here", &[]).name, "NotFound");
            let error = fails("NeuronInfoRuntimeApi_get_neuron", &[1]);
            assert!(error.sentence.contains("(netuid: u16, uid: u16)"), "{error}");
            let many = vec![AccountId::default(); 257].encode();
            assert!(fails("StakeInfoRuntimeApi_get_stake_info_for_coldkeys", &many).sentence.contains("256"));

            let mut seed = 1u64;
            let mut random = || {
                seed = seed.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
                (seed >> 33) as usize
            };
            for api in runtime_apis() {
                for method in &api.methods {
                    let name = format!("{}_{}", api.name, method.name);
                    for _ in 0..50 {
                        let mut bytes = arguments(method, 1);
                        bytes.push(0);
                        for _ in 0..random() % 4 {
                            let place = random() % bytes.len();
                            bytes[place] = random() as u8;
                        }
                        bytes.truncate(bytes.len().saturating_sub(random() % 3));
                        // Whatever the answer, nothing panics.
                        let _ = call(at, &name, &bytes);
                    }
                }
            }
        });
    }
}
