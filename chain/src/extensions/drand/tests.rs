//! Opens what the SDK's own library has encrypted.

use super::*;
use parity_scale_codec::Encode;
use taonet_subnets::yuma::submission::WeightsPayload;

/// The public key of drand's quicknet, and its signature of round 1000.
const PUBLIC_KEY: &str = "\
    83cf0f2896adee7eb8b5f01fcad3912212c437e0073e911fb90022d3e760183c8c4b450b6a0a6c3ac6a5776a2d106451\
    0d1fec758c921cc22b0e17e63aaf4bcb5ed66304de9cf809bd274ca73bab4af5a6e9c76a4bc09e76eae8991ef5ece45a";
const ROUND_1000: &str =
    "b44679b9a59af2ec876b1a6b1ad52ea9b1615fc3982b19576350f93447cb1125e342b73a8dd2bacbe47e4b6b63ed5e39";

/// The text `taonet`, encrypted for round 1000 by bittensor-drand 2.0.0.
const TEXT: &str = "\
    b073ae4bec67643bf827d654556c6c9e61bdcb51080d8c95f6c050490628d502d83f541bc79e1252599d2fcf37f11145\
    01df7f23fd4e176aaa1a1c55452180be9d0bb1be2332c293e2cfca7476d4439edcc310232c68262aa3f7e4a03b82b9f1\
    20000000000000001ca9a3227d209c664ea831c177db965f0805cab48a33835c5a0ae684c8ed8dac\
    2000000000000000851cc35bb8444242773d7fe67c59c8f7a27c98408299acc1cb696d0d8090ef58\
    32000000000000001600000000000000d228aa32f0b5ca998f7e0553336abc3ad89efe275e75\
    0c0000000000000029ee393a2651236ba59a072508000000000000004145535f47434d5f";

/// Weights that the same library encrypted for round 1.
const WEIGHTS: &str = "\
    a1d4563f44af0e03d55263ea238cd2106cba3979ec4997b82c14c3c214784cc75e8c3de94178269c459077a51a201894\
    015d40f90bc4981b4dfcf033087f528d91cd6097da14a1d1e8602b2a2169ccf581bc1fca8b6fa7f28b892c4789a8ddfe\
    2000000000000000aac6e311f162fcf9f3441ccee33a3acc516c250f81034725d7d66aeb38529ae0\
    200000000000000026f222699236da2f60d3c6a8336d4d90dd9cda41692b8d8686a49e81b675dc76\
    5f0000000000000043000000000000005bc2a290369ce6c0c097e71b03b5dbe9f81c16ecf8983cab72f31d3c111db2e1\
    a354785911db44421d83f16590277049f506b456d5f7d6ad85815d515b1295be3e442f\
    0c000000000000007b6f9d7f767306ac90c08eeb08000000000000004145535f47434d5f";

fn bytes(text: &str) -> Vec<u8> {
    hex::decode(text).expect("hex")
}

fn open(bytes: &[u8]) -> Option<Vec<u8>> {
    Ciphertext::read(bytes)?.open()
}

#[test]
fn the_constant_is_drands_signature_of_round_1() {
    let (key, domain) = (bytes(PUBLIC_KEY), b"BLS_SIG_BLS12381G1_XMD:SHA-256_SSWU_RO_NUL_");
    let key = PublicKey::key_validate(&key).expect("a key");
    let signature = Signature::uncompress(&SIGNATURE).expect("a signature");
    let signs = |round: u64| signature.verify(true, &sha256(&round.to_be_bytes()), domain, &[], &key, true);
    assert_eq!([1, 2].map(|round| signs(round) == blst::BLST_ERROR::BLST_SUCCESS), [true, false]);
}

#[test]
fn only_the_signature_of_its_round_opens_a_ciphertext() {
    let (text, signature) = (bytes(TEXT), bytes(ROUND_1000).try_into().expect("48 bytes"));
    let sealed = Ciphertext::read(&text).expect("the format");
    let key = sealed.key(&signature).map(hex::encode);
    assert_eq!(key.as_deref(), Some("98194310d1801ef24edfa548b8662cce21514e31dda2f83633b99d0e82384830"));
    assert_eq!(sealed.open_with(&signature), Some(b"taonet".to_vec()));
    assert_eq!((sealed.is_local(), sealed.open()), (false, None));
}

#[test]
fn the_weights_of_the_sdk_open() {
    let hotkey = Some(std::array::from_fn(|index| index as u8));
    let expected = WeightsPayload { hotkey, uids: vec![1, 2], values: vec![65_535, 32_768], version_key: 7 };
    assert_eq!(open(&bytes(WEIGHTS)), Some(expected.encode()));
}

#[test]
fn changed_bytes_never_open() {
    let good = bytes(WEIGHTS);
    for at in 0..good.len() {
        let mut changed = good.clone();
        changed[at] ^= 1 << (at % 8);
        let is_name = at >= good.len() - 8;
        assert_eq!(open(&changed).is_some(), is_name, "byte {at}");
        assert!(Ciphertext::read_field(&good[..at]).is_none(), "{at} bytes");
    }
    assert_eq!(open(&[&good[..], &[0]].concat()), None);
}

#[test]
fn only_a_field_can_have_an_envelope() {
    let envelope = (bytes(WEIGHTS), 77u64).encode();
    assert_eq!(Ciphertext::read_field(&envelope).and_then(|sealed| sealed.open()), open(&bytes(WEIGHTS)));
    assert!(Ciphertext::read(&envelope).is_none());
    assert!(Ciphertext::read_field(&[&envelope[..], &[0]].concat()).is_none());
}

#[test]
fn what_is_sealed_opens() {
    // More than half of all hashes are above the order of the group.
    for length in 0..16 {
        let payload = vec![9; length];
        let sealed = seal(&[1; 32], &payload).expect("a ciphertext");
        assert_eq!((sealed.len(), open(&sealed)), (SEAL_BYTES + length, Some(payload)));
    }
}

#[test]
fn only_drands_own_rounds_stand_for_a_time() {
    assert_eq!(Due::of(203, 120), Due::Height(203));
    assert_eq!(Due::of(35_000_001, 120), Due::Time(1_797_803_367_000));
    assert_eq!(Due::of(35_000_001, 35_000_000), Due::Height(35_000_001));
    assert_eq!(Due::of(u64::MAX, 120), Due::Time(u64::MAX));
}
