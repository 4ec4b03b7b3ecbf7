//! Transactions as blocks show them, and the two forms of extrinsics.

use crate::{
    Call, DecodeError, Extrinsic, InvalidTransaction, Proof, Signature, Transaction,
    admit::admit,
    call::Field,
    calls::tests::draw::{CALLS, Rng},
    extrinsic::{Edition, SPEC_VERSION, TRANSACTION_VERSION, calls::RuntimeCall, types::Data},
    memory::MemoryChain,
    params::{ParamId, revisions::Revision},
    testing::{body, chain, chain_of, dev_genesis, extrinsic, genesis_of, key},
};
use parity_scale_codec::{Compact, Decode, Encode};
use scale_info::{PortableRegistry, TypeDef, TypeDefPrimitive as Primitive, meta_type};
use std::assert_matches;
use taonet_subnets::amount::{Alpha, Tao};

fn received(chain: &MemoryChain, edition: Edition, bytes: Vec<u8>) -> Extrinsic {
    let genesis = chain.genesis();
    Extrinsic { genesis, spec_version: edition.spec_version(), birth: 0, birth_hash: genesis, bytes }
}

fn shown(chain: &MemoryChain, edition: Edition, call: Call) -> Extrinsic {
    let proof = Proof::Signature(Signature([1; 64]));
    received(chain, edition, edition.show(&Transaction { body: body(chain, "//Alice", call), proof }))
}

/// Reads a value by its type in the metadata, as a client does.
fn skip(types: &PortableRegistry, id: u32, input: &mut &[u8]) -> Option<()> {
    let number = |input: &mut &[u8]| Some(Compact::<u64>::decode(input).ok()?.0);
    let parts: Vec<u32> = match &types.resolve(id)?.type_def {
        TypeDef::Composite(all) => all.fields.iter().map(|field| field.ty.id).collect(),
        TypeDef::Variant(all) => {
            let index = u8::decode(input).ok()?;
            let variant = all.variants.iter().find(|variant| variant.index == index)?;
            variant.fields.iter().map(|field| field.ty.id).collect()
        }
        TypeDef::Sequence(list) => {
            return (0..number(input)?).try_for_each(|_| skip(types, list.type_param.id, input));
        }
        TypeDef::Array(array) => vec![array.type_param.id; array.len as usize],
        TypeDef::Tuple(tuple) => tuple.fields.iter().map(|field| field.id).collect(),
        TypeDef::Compact(_) => return number(input).map(drop),
        TypeDef::BitSequence(_) => return None,
        TypeDef::Primitive(primitive) => {
            let length = match primitive {
                Primitive::Bool | Primitive::U8 => 1,
                Primitive::U16 | Primitive::I16 => 2,
                Primitive::U32 => 4,
                Primitive::U64 => 8,
                Primitive::U128 | Primitive::I128 => 16,
                Primitive::Str => number(input)? as usize,
                _ => return None,
            };
            return input.split_off(..length).map(drop);
        }
    };
    parts.into_iter().try_for_each(|part| skip(types, part, input))
}

/// The types of an edition's calls, and the id of `RuntimeCall`.
fn types_of_calls(edition: Edition) -> (PortableRegistry, u32) {
    let mut types = crate::extrinsic::registry::Types::default();
    let root = types.registry.register_type(&meta_type::<RuntimeCall>()).id;
    types.describe_calls(edition);
    (types.finish(), root)
}

/// The call without what the public network's calls cannot say.
fn public_part(mut call: Call) -> Call {
    let inner = |one: &mut crate::Inner| {
        *one = crate::Inner::nested(public_part(one.call().clone())).expect("as before");
    };
    match &mut call {
        Call::UnstakeAll { min_received, .. } | Call::UnstakeAllAlpha { min_received, .. } => {
            *min_received = Tao::ZERO;
        }
        Call::MoveStake { min_received, .. }
        | Call::TransferStake { min_received, .. }
        | Call::TransferStakeAndHotkey { min_received, .. } => *min_received = Alpha::ZERO,
        Call::SetCommitment { fields, .. } => {
            *fields = fields.iter().map(|field| Field::from(Data::from(field))).collect();
        }
        &mut Call::DevRegisterAt { netuid, hotkey, .. } => return Call::BurnedRegister { netuid, hotkey },
        Call::Batch { calls, .. } => calls.iter_mut().for_each(inner),
        Call::Proxy { call, .. } | Call::ProxyAnnounced { call, .. } => inner(call),
        _ => {}
    }
    call
}

#[test]
fn every_call_is_shown_as_the_metadata_describes_it_and_means_the_same() {
    let (chain, mut rng) = (chain(), Rng::new(0));
    for (edition, runtime) in
        [(Edition::Short, 425), (Edition::NewerStorage, 495), (Edition::Runtime608, 608)]
    {
        let (types, root) = types_of_calls(edition);
        let drawn = CALLS.iter().cycle().take(25 * CALLS.len()).map(|(_, draw)| draw(&mut rng));
        for call in drawn.filter(|call| call.exists_in(runtime)) {
            let extrinsic = shown(&chain, edition, call.clone());
            let content = Vec::<u8>::decode(&mut &extrinsic.bytes[..]).expect("it has its length");
            let mut bytes = extrinsic.parts().map_or(&content[1..], |parts| parts.call);
            assert!(skip(&types, root, &mut bytes).is_some() && bytes.is_empty(), "{call:?}");
            match extrinsic.parts().and_then(|parts| parts.decode_call(edition)) {
                Ok(decoded) => assert_eq!(decoded, public_part(call)),
                Err(DecodeError::Unavailable(name)) if matches!(call, Call::DevRestrict { .. }) => {
                    assert!(name.ends_with(".dev_set_param"), "{name}");
                }
                Err(DecodeError::Unavailable(name)) => {
                    assert!(
                        name.ends_with(&format!(".{}", call.name())) || call.inner_calls().is_some(),
                        "{name}"
                    );
                }
                Err(DecodeError::StorageKey(_) | DecodeError::StorageValue(_)) => {
                    assert_eq!(call.name(), "dev_set_storage");
                }
                Err(error) => assert_matches!(call, Call::Ethereum { .. }, "{call:?}: {error}"),
            }
        }
    }
}

#[test]
fn a_parameter_is_shown_with_its_setter_if_that_can_hold_the_value() {
    let chain = chain();
    for (netuid, param, value, expected) in [
        (Some(1), ParamId::tempo, 300, ([19u8, 30], 1u16, 300u16).encode()),
        (Some(1), ParamId::alpha_sigmoid_steepness, -5, ([19u8, 68], 1u16, -5i16).encode()),
        (None, ParamId::commitment_space, 200, ([18u8, 2], 200u32).encode()),
        (Some(1), ParamId::tempo, 70_000, ([200u8, 80], Some(1u16), "tempo", 70_000i128).encode()),
    ] {
        let extrinsic = shown(&chain, Edition::OlderStorage, Call::SetParam { netuid, param, value });
        assert_eq!(extrinsic.parts().expect("signed").call, expected);
    }
}

const EMPTY_REMARK: [u8; 3] = [0, 0, 0];

#[test]
fn only_a_corrected_network_takes_the_public_form() {
    let refused = Some(InvalidTransaction::BadSignature);
    for (genesis, edition, expected) in [
        (dev_genesis(), Edition::Runtime608, None),
        (dev_genesis(), Edition::NewerStorage, refused),
        (genesis_of(425), Edition::OlderStorage, None),
        (genesis_of(425).with_revision(Revision::FIRST), Edition::OlderStorage, refused),
    ] {
        let (mut chain, key) = (MemoryChain::new(&genesis).expect("a preset"), key("//Alice"));
        let unsent = (edition.spec_version(), TRANSACTION_VERSION, [chain.genesis(); 2], None::<u8>);
        let with_mode = |mode: u8| {
            let extensions = [0, 0, 0, mode];
            let signature = key.sign_raw(&(EMPTY_REMARK, extensions, unsent).encode());
            let content = ([0x84u8, 0], key.account(), 0u8, signature.0, extensions, EMPTY_REMARK);
            Transaction::from_extrinsic(received(&chain, edition, content.encode().encode()))
        };
        assert_eq!(with_mode(2), Err(DecodeError::ExtrinsicFormat));
        assert!(!with_mode(1).expect("well-formed").verify(), "the hash of the metadata is not signed");
        let transaction = with_mode(0).expect("well-formed");
        assert!(transaction.verify());
        assert_eq!(admit(&chain.state, 1, &transaction).err(), expected);
        assert_eq!(chain.produce(vec![transaction]).0.transactions.is_empty(), expected.is_some());
    }
}

#[test]
fn under_425_a_short_extrinsic_keeps_its_bytes_unless_the_metadata_has_the_mode() {
    let chain = chain_of(425);
    let transaction = extrinsic(&chain, "//Alice", SPEC_VERSION, &EMPTY_REMARK);
    assert_eq!(Edition::Short.show(&transaction), transaction.extrinsic().expect("one").bytes);
    assert_eq!(
        received(&chain, Edition::OlderStorage, Edition::OlderStorage.show(&transaction)).decode(),
        Ok(transaction.body)
    );
}
