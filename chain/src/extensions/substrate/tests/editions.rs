//! What only the newer runtimes have stays out of the blocks of the older ones.

use crate::{
    BatchMode, Call, DecodeError, Event, Extrinsic, Hash, Inner, InvalidTransaction, ProxyType, Transaction,
    admit::admit,
    extrinsic::{Edition, SPEC_VERSION, calls::first_call, request::Request},
    memory::MemoryChain,
    params::runtimes::Runtime,
    testing::{account, chain, dev_genesis, extrinsic, signed},
};
use parity_scale_codec::Encode;

/// `System.remark_with_event` with the bytes "abc".
const REMARK: [u8; 6] = [0, 7, 12, b'a', b'b', b'c'];

fn older_chains() -> [MemoryChain; 2] {
    [425, 495].map(|number| {
        let genesis = dev_genesis().with_runtime(Runtime::by_number(number).expect("a runtime"));
        MemoryChain::new(&genesis).expect("a preset")
    })
}

/// A call by itself, and inside each kind of call that has inner calls.
fn wrapped(call: Call) -> [Call; 5] {
    let inner = || Inner::nested(call.clone()).expect("an ordinary call");
    let bob = account("//Bob");
    [
        Call::Batch { calls: vec![inner()], mode: BatchMode::Force },
        Call::Propose { calls: vec![inner()] },
        Call::Proxy { real: bob, force_proxy_type: None, call: inner() },
        Call::DevImpersonate { account: bob, call: inner() },
        call,
    ]
}

#[test]
fn a_remark_emits_its_sender_and_hash() {
    let mut chain = chain();
    let (_, outcome) = chain.produce(vec![extrinsic(&chain, "//Bob", SPEC_VERSION, &REMARK)]);

    let hash =
        Hash::from_hex("bddd813c634239723171ef3fee98579b94964e3bb1cb3e427262c8c068d52319").expect("a hash");
    assert!(outcome.events.contains(&Event::Remarked { sender: account("//Bob"), hash }));
}

#[test]
fn no_older_block_takes_a_new_native_call() {
    let lending = Call::AddProxy { delegate: account("//Eve"), proxy_type: ProxyType::Lending, delay: 0 };
    for call in [Call::RemarkWithEvent { bytes: vec![1] }, lending].into_iter().flat_map(wrapped) {
        for mut chain in older_chains() {
            let transaction = signed(&chain, "//Alice", call.clone());
            assert_eq!(
                admit(&chain.state, 1, &transaction),
                Err(InvalidTransaction::UnknownCall),
                "{call:?}"
            );
            assert!(chain.produce(vec![transaction]).0.transactions.is_empty());
        }

        let chain = chain();
        assert_eq!(admit(&chain.state, 1, &signed(&chain, "//Alice", call)), Ok(()));
    }
}

#[test]
fn an_extrinsic_has_only_the_calls_of_its_metadata() {
    let bob = (0u8, account("//Bob")).encode();
    let lending = ([16u8, 1], 0u8, account("//Eve"), 23u8, 0u32).encode();
    let refused = [
        (REMARK.to_vec(), DecodeError::Unavailable("System.remark_with_event")),
        (lending, DecodeError::UndecodableCall),
    ];

    // No outer call, `Utility.batch`, `Sudo.sudo`, `Sudo.sudo_as` and `Proxy.proxy`.
    let outer_calls = [
        vec![],
        vec![11, 0, 4],
        vec![12, 0],
        [&[12, 3], &bob[..]].concat(),
        [&[16, 0], &bob[..], &[0]].concat(),
    ];
    for (call, error) in refused {
        for outer in &outer_calls {
            let bytes = [&outer[..], &call].concat();
            let newer = extrinsic(&chain(), "//Alice", SPEC_VERSION, &bytes);
            let newer = newer.extrinsic().expect("an extrinsic").clone();
            let older = Extrinsic { spec_version: Edition::NewerStorage.spec_version(), ..newer };

            assert_eq!(Transaction::from_extrinsic(older), Err(error.clone()));
            assert!(Request::decode(&bytes, Edition::NewerStorage, None).is_none(), "through a contract");
        }
    }
}

#[test]
fn a_call_that_is_left_out_names_taonet_and_an_alternative() {
    let error =
        first_call(&mut &[7, 180][..], 1, Edition::Runtime608).expect_err("it is left out").to_string();
    assert!(error.starts_with("SubtensorModule.add_stake_and_lock "), "{error}");
    assert!(error.contains("taonet") && error.ends_with("lock_stake"), "{error}");

    // The same numbers can name different calls.
    let refusals = [Edition::NewerStorage, Edition::Runtime608]
        .map(|edition| first_call(&mut &[7, 178][..], 1, edition));
    let names = ["SubtensorModule.mint_gamma", "SubtensorModule.disassociate_hotkey"];
    assert_eq!(refusals, names.map(|name| Err(DecodeError::Unavailable(name))));
}

#[test]
fn a_network_takes_no_extrinsic_that_is_signed_for_other_calls() {
    for chain in older_chains() {
        let transaction = extrinsic(&chain, "//Bob", 608_001, &[0, 0, 0]);
        assert!(transaction.verify());
        assert_eq!(admit(&chain.state, 1, &transaction), Err(InvalidTransaction::BadSignature));
    }
}
