//! Tests of the runtime APIs.

use super::{call, runtime_apis, stakes, subnets::Subnet, types::ExtrinsicBytes};
use crate::{ApiError, BlockState, metadata::zero};
use frame_metadata::v15::RuntimeApiMethodMetadata;
use taonet_chain::{
    AccountId, Body, Call, DevOptions, Genesis, Keypair, Transaction,
    call::Field,
    extrinsic::{
        Edition,
        codec::{Compact, Decode, Encode},
        scale_info::{PortableRegistry, Registry, TypeDef, TypeDefPrimitive, meta_type},
        types::{MultiAddress, MultiSignature},
    },
    ledger::{collateral, params},
    memory::MemoryChain,
    params::runtimes::Runtime,
    query,
};
use taonet_subnets::{
    amount::{Alpha, Tao},
    fixed::U64F64,
};

fn key(uri: &str) -> Keypair {
    Keypair::from_uri(uri).expect("a URI")
}

/// A dev chain after two epochs, with the weights of two validators.
fn chain() -> MemoryChain {
    chain_under(Runtime::LATEST)
}

fn chain_under(runtime: &Runtime) -> MemoryChain {
    let genesis = Genesis::dev(DevOptions::default()).with_runtime(runtime);
    let mut chain = MemoryChain::new(&genesis).expect("the preset builds");
    let genesis = chain.genesis();
    let signed = |signer: &str, call| {
        let (signer, tip) = (key(signer), Tao::ZERO);
        let account = signer.account();
        let body = Body { signer: account, nonce: 0, genesis, valid_from: 0, valid_until: 100, tip, call };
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
    let checks_metadata = false;
    (head, (0u8, Compact(0u32), Compact(7u64), checks_metadata), call).encode().encode()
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
    let example =
        |ty| examples.iter().find(|(other, _)| *other == ty).map_or(zero(ty), |(_, bytes)| bytes.clone());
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
    for runtime in Runtime::ALL {
        check_types_of_answers(&chain_under(runtime));
    }
}

fn check_types_of_answers(chain: &MemoryChain) {
    let mut registry = Registry::new();
    let methods: Vec<(String, RuntimeApiMethodMetadata, u32)> = runtime_apis(Edition::of(&chain.state))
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
    with_state(chain, |at| {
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

        let metagraph = ask("SubnetInfoRuntimeApi_get_metagraph", &1u16.encode());
        let (is_some, netuid, name) =
            <(bool, Compact<u16>, Vec<Compact<u8>>)>::decode(&mut &metagraph[..]).expect("head");
        let name: Vec<u8> = name.into_iter().map(|letter| letter.0).collect();
        assert_eq!((is_some, netuid.0, &name[..]), (true, 1, &b"tour"[..]));

        // Index 62 selects only the incentives.
        let chosen = ask("SubnetInfoRuntimeApi_get_selective_mechagraph", &(1u16, 0u8, vec![62u16]).encode());
        let incentives: Vec<Compact<u16>> = neurons.iter().map(|neuron| Compact(neuron.incentive)).collect();
        let expected =
            [(true, Compact(1u16)).encode(), vec![0; 61], Some(incentives).encode(), vec![0; 14]].concat();
        assert_eq!(chosen, expected);
        // Index 73 selects the commitments. Each commitment has 14 bytes before its text.
        let chosen = ask("SubnetInfoRuntimeApi_get_selective_metagraph", &(1u16, vec![73u16]).encode());
        assert!(chosen.ends_with(&[b"hello".map(Compact).encode(), vec![0; 3]].concat()));

        let stake = stakes::one(at, key("//val-b").account(), key("//Two").account(), 1);
        assert!(stake.stake.0 >= Alpha::whole(1_000).units() && stake.is_registered && stake.emission.0 > 0);
        assert_eq!(stakes::price(at, 1), info.pool.price.rao);
        assert_eq!(stakes::price(at, 0), 1_000_000_000);
    });
}

#[test]
fn the_return_of_a_delegate_is_that_of_a_compiled_runtime() {
    let daily = U64F64::from_int(1_384_565_078_160u64);
    assert_eq!(stakes::return_per_1000(daily, 11_796, Tao::whole(20)), 56_767_485_111_192);
    assert_eq!(stakes::return_per_1000(daily, 11_796, Tao::ZERO), 0);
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
        let fails =
            |method: &str, arguments: &[u8]| -> ApiError { call(at, method, arguments).expect_err(method) };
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
        for api in runtime_apis(Edition::of(&chain.state)) {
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

#[test]
fn collateral_is_not_available_to_unstake() {
    let mut genesis = Genesis::dev(DevOptions::default());
    genesis.subnets[0].params.insert("collateral_lock_share".to_owned(), 40_000.into());
    let mut chain = MemoryChain::new(&genesis).expect("it builds");
    let (signer, genesis) = (key("//Two").account(), chain.genesis());
    let call = Call::BurnedRegister { netuid: 1, hotkey: key("//new").account() };
    let body = Body { signer, nonce: 0, genesis, valid_from: 0, valid_until: 100, tip: Tao::ZERO, call };
    chain.produce(vec![Transaction::sign(&key("//Two"), body)]);
    let bound = collateral::total(&chain.state, 1, &signer).units();
    assert!(bound > 0);
    let stake = &with_state(&chain, |at| stakes::availability(at, &signer, &[1]))[&1];
    assert_eq!((stake.locked.0, stake.available.0), (0, stake.total.0 - bound));
}
