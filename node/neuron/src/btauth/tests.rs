//! Tests of `btauth/1`: the published test vectors, each kind of error, and the protection against replays.

use super::*;
use serde::Deserialize;
use std::collections::BTreeMap;

#[derive(Deserialize)]
struct Vectors {
    cases: Vec<Case>,
}

#[derive(Deserialize)]
struct Case {
    signer_uri: String,
    receiver_ss58: Option<String>,
    method: String,
    path: String,
    body_hex: String,
    nonce_ns: String,
    payload: String,
    headers: BTreeMap<String, String>,
}

#[test]
fn the_vectors_are_reproduced_and_accepted() {
    let vectors: Vectors = serde_json::from_str(include_str!("../../../../vectors/keys/btauth.json"))
        .expect("the vectors are readable");
    assert!(!vectors.cases.is_empty());
    for case in vectors.cases {
        let key = Keypair::from_uri(&case.signer_uri).expect("a development key");
        let receiver: Option<AccountId> = case.receiver_ss58.map(|text| text.parse().expect("an address"));
        let body = hex::decode(&case.body_hex).expect("hex");
        let nonce: u64 = case.nonce_ns.parse().expect("a nonce");
        let request = Request { method: &case.method, target: &case.path, body: &body };

        assert_eq!(request.payload(ED25519, key.account(), receiver, nonce), case.payload);
        let headers: BTreeMap<String, String> = request
            .sign(&key, receiver, nonce)
            .into_iter()
            .map(|(name, value)| (name.into(), value))
            .collect();
        assert_eq!(headers, case.headers);

        let mut verifier = match receiver {
            Some(receiver) => Verifier::new(receiver),
            None => Verifier::new(key.account()).accept_unbound(),
        };
        let header = |name: &'static str| case.headers.get(name).map(String::as_str);
        assert_eq!(verifier.verify(&request, header, nonce), Ok(key.account()));
    }
}

const NOW: u64 = 1_790_345_409_716_418_794;

fn alice() -> Keypair {
    Keypair::from_seed([1; 32])
}

fn bob() -> AccountId {
    Keypair::from_seed([2; 32]).account()
}

/// Alice signs a request, `spoil` changes its headers, and Bob verifies it. Returns Bob's result.
fn verdict(
    nonce: u64,
    spoil: impl FnOnce(&mut BTreeMap<&'static str, String>),
) -> Result<AccountId, ErrorReply> {
    let request = Request { method: "post", target: "/forward?x=1", body: b"body" };
    let mut headers = request.sign(&alice(), Some(bob()), nonce).into_iter().collect();
    spoil(&mut headers);
    Verifier::new(bob()).verify(&request, |name| headers.get(name).map(String::as_str), NOW)
}

/// Replaces an error by its name.
fn named<T>(result: Result<T, ErrorReply>) -> Result<T, String> {
    result.map_err(|reply| reply.name)
}

fn says<T>(result: &Result<T, ErrorReply>, text: &str) -> bool {
    result.as_ref().is_err_and(|reply| reply.message.contains(text))
}

#[test]
fn a_fresh_request_is_accepted() {
    assert_eq!(verdict(NOW, |_| ()), Ok(alice().account()));
    assert_eq!(verdict(NOW - MAX_AGE_NS, |_| ()), Ok(alice().account()), "the oldest allowed nonce");
    assert_eq!(verdict(NOW + MAX_AHEAD_NS, |_| ()), Ok(alice().account()), "the newest allowed nonce");
}

#[test]
fn headers_must_be_there_and_well_formed() {
    for name in [header::VERSION, header::HOTKEY, header::NONCE, header::SIGNATURE] {
        let refused = verdict(NOW, |headers| drop(headers.remove(name)));
        assert_eq!(refused, Err(missing(name)));
    }
    let table = [
        (header::VERSION, "2"),
        (header::HOTKEY, "5FA9nQDV"),
        (header::NONCE, "+1790345409716418794"),
        (header::NONCE, "01790345409716418794"),
        (header::NONCE, "99999999999999999999"),
        (header::NONCE, "soon"),
        (header::SIGNATURE, "0x00"),
        (header::SIGNATURE, &"0".repeat(130)),
        (header::CRYPTO, "ecdsa"),
        (header::RECEIVER, "-"),
    ];
    for (name, value) in table {
        let wrong = verdict(NOW, |headers| drop(headers.insert(name, value.into())));
        assert!(
            wrong
                .as_ref()
                .is_err_and(|reply| reply.name == "malformed_header" && reply.message.contains(name)),
            "{name}: {value}: {wrong:?}"
        );
    }
}

#[test]
fn a_request_for_another_receiver_is_refused() {
    let unbound = verdict(NOW, |headers| drop(headers.remove(header::RECEIVER)));
    assert_eq!(named(unbound), Err("unbound_request".into()));
    let other = alice().account();
    let misdirected = verdict(NOW, |headers| drop(headers.insert(header::RECEIVER, other.to_string())));
    assert!(says(&misdirected, &format!("is for {other},")));
    assert_eq!(named(misdirected), Err("other_receiver".into()));
}

#[test]
fn the_nonce_must_be_recent() {
    let old = verdict(NOW - MAX_AGE_NS - 1, |_| ());
    assert!(says(&old, "is 10000 ms old"));
    assert_eq!(named(old), Err("stale_nonce".into()));
    let early = verdict(NOW + MAX_AHEAD_NS + 1, |_| ());
    assert!(says(&early, "is 2000 ms in the future"));
    assert_eq!(named(early), Err("early_nonce".into()));
}

/// A signature that version 11.3 of the Bittensor SDK made with the sr25519 key `//Alice`.
const SR25519_SIGNATURE: &str = "0x601c3a2f173dd0b5ff5286503f96400328399947011c935106602c46aa0e1f74\
    f8e4011a014ed955090aeab33e3e886bc5fdd4250b562e5115532c58ce893487";

#[test]
fn requests_of_the_official_sdk_are_accepted() {
    let sdk = taonet_chain::Sr25519Keypair::from_uri("//Alice").expect("a development key").account();
    let of_sdk = |headers: &mut BTreeMap<&'static str, String>| {
        headers.insert(header::HOTKEY, sdk.to_string());
        headers.insert(header::SIGNATURE, SR25519_SIGNATURE.to_owned());
        headers.remove(header::CRYPTO);
    };
    assert_eq!(verdict(NOW, of_sdk), Ok(sdk));
    assert_eq!(named(verdict(NOW + 1, of_sdk)), Err("bad_signature".into()));
    let undeclared = verdict(NOW, |headers| drop(headers.remove(header::CRYPTO)));
    assert_eq!(named(undeclared), Err("bad_signature".into()), "an absent scheme means sr25519");
}

#[test]
fn every_signed_part_matters() {
    let good = Request { method: "POST", target: "/forward", body: b"body" };
    let headers: BTreeMap<_, _> = good.sign(&alice(), Some(bob()), NOW).into_iter().collect();
    let other_sender = BTreeMap::from([(header::HOTKEY, bob().to_string())]);
    let other_nonce = BTreeMap::from([(header::NONCE, (NOW + 1).to_string())]);
    let none = BTreeMap::new();
    let table = [
        ("nothing changed", good, &none, Ok(alice().account())),
        ("method", Request { method: "PUT", ..good }, &none, Err("bad_signature".into())),
        ("target", Request { target: "/forward?", ..good }, &none, Err("bad_signature".into())),
        ("body", Request { body: b"Body", ..good }, &none, Err("bad_signature".into())),
        ("sender", good, &other_sender, Err("bad_signature".into())),
        ("nonce", good, &other_nonce, Err("bad_signature".into())),
    ];
    for (what, request, changed, expected) in table {
        let header = |name: &'static str| changed.get(name).or(headers.get(name)).map(String::as_str);
        assert_eq!(named(Verifier::new(bob()).verify(&request, header, NOW)), expected, "{what}");
    }
}

#[test]
fn only_authenticated_requests_are_remembered() {
    let request = Request { method: "POST", target: "/forward", body: b"body" };
    let headers: BTreeMap<_, _> = request.sign(&alice(), Some(bob()), NOW).into_iter().collect();
    let header = |name: &'static str| headers.get(name).map(String::as_str);
    let mut verifier = Verifier::new(bob());

    let forged = Request { body: b"other", ..request };
    assert_eq!(named(verifier.verify(&forged, header, NOW)), Err("bad_signature".into()));
    assert_eq!(
        verifier.verify(&request, header, NOW),
        Ok(alice().account()),
        "the forgery was not remembered"
    );
    assert_eq!(named(verifier.verify(&request, header, NOW + 1)), Err("replayed_request".into()));
    assert_eq!(named(verifier.verify(&request, header, NOW + MAX_AGE_NS + 1)), Err("stale_nonce".into()));
}

#[test]
fn a_receiver_that_starts_again_refuses_what_it_may_have_accepted() {
    let request = Request { method: "POST", target: "/forward", body: b"body" };
    let verdict = |nonce: u64| {
        let headers: BTreeMap<_, _> = request.sign(&alice(), Some(bob()), nonce).into_iter().collect();
        let header = |name: &'static str| headers.get(name).map(String::as_str);
        Verifier::new(bob()).starting_at(NOW).verify(&request, header, NOW + 1)
    };
    assert_eq!(named(verdict(NOW - 1)), Err("replayed_request".into()));
    assert_eq!(verdict(NOW), Ok(alice().account()));
}

#[test]
fn a_receiver_whose_clock_was_set_back_answers_soon() {
    let request = Request { method: "POST", target: "/forward", body: b"body" };
    let mut verifier = Verifier::new(bob()).starting_at(NOW + 3_600_000_000_000);
    let mut verdict = |nonce: u64| {
        let headers: BTreeMap<_, _> = request.sign(&alice(), Some(bob()), nonce).into_iter().collect();
        let header = |name: &'static str| headers.get(name).map(String::as_str);
        verifier.verify(&request, header, nonce + 1)
    };
    assert_eq!(named(verdict(NOW)), Err("replayed_request".into()), "it may have been received before");
    assert_eq!(verdict(NOW + 1), Ok(alice().account()));
}

/// Damaged headers never authenticate a request.
#[test]
fn fuzzed_headers_are_refused() {
    use fuzzing::{damaged_text, fuzz};
    let body = br#"{"task":"tour"}"#;
    let request = Request { method: "POST", target: "/forward?x=1", body };
    let headers = request.sign(&alice(), Some(bob()), NOW);
    let others: Vec<String> = headers.iter().map(|(_, value)| value.clone()).collect();
    fuzz(3_000, |random| {
        let place = random.below(headers.len() as u64) as usize;
        let mut changed = headers.clone();
        changed[place].1 = match random.below(4) {
            0 => random.pick(&others).cloned().unwrap_or_default(),
            _ => damaged_text(random, &others[place..=place], &["0x", "1", "ed25519", "sr25519", " "]),
        };
        let header = |name: &str| {
            let found = changed.iter().find(|(known, _)| *known == name);
            found.map(|(_, value)| value.as_str())
        };
        let outcome = Verifier::new(bob()).verify(&request, header, NOW);
        // A change of case alone is harmless, because hex digits may be in upper or lower case.
        if changed[place].1.to_lowercase() != headers[place].1.to_lowercase() {
            assert!(outcome.is_err(), "{:?}", changed[place]);
        }
    });
}

fn sender(number: usize) -> AccountId {
    AccountId([number as u8; 32])
}

/// Fills one sender's share of the replay memory, starting at this nonce.
fn fill(memory: &mut ReplayMemory, number: usize, first: u64) {
    for nonce in first..first + MAX_PER_SENDER as u64 {
        assert_eq!(memory.remember(nonce, sender(number), 0), Ok(()));
    }
}

#[test]
fn one_sender_cannot_fill_the_memory() {
    let mut memory = ReplayMemory::default();
    fill(&mut memory, 1, 0);
    assert_eq!(named(memory.remember(9_999_999, sender(1), 0)), Err("overloaded".into()));
    assert_eq!(memory.remember(9_999_999, sender(2), 0), Ok(()));
    let replay = memory.remember(5, sender(1), 0);
    assert_eq!(named(replay), Err("replayed_request".into()), "a replay is not reported as overload");
    assert_eq!(memory.remember(9_999_999, sender(1), 1), Ok(()), "an expired request makes room");
    assert_eq!(
        named(memory.remember(1, sender(1), 1)),
        Err("replayed_request".into()),
        "the oldest unexpired nonce is still remembered"
    );
    assert_eq!(memory.remember(2, sender(3), 2), Ok(()), "another sender may use the same nonce");
}

#[test]
fn forgotten_requests_are_refused_after_the_clock_was_set_back() {
    let mut memory = ReplayMemory::default();
    assert_eq!(memory.remember(1_000, sender(1), 900), Ok(()));
    assert_eq!(memory.remember(5_000, sender(1), 4_900), Ok(()));
    assert_eq!(named(memory.remember(1_000, sender(1), 900)), Err("replayed_request".into()));
    assert_eq!(memory.remember(1_001, sender(1), 900), Ok(()), "this nonce is newer than the forgotten one");
}

#[test]
fn the_memory_is_bounded_and_forgets_by_age() {
    let mut memory = ReplayMemory::default();
    for number in 0..MAX_REMEMBERED / MAX_PER_SENDER {
        fill(&mut memory, number, 1_000);
    }
    assert_eq!(named(memory.remember(1_000, sender(200), 0)), Err("overloaded".into()));
    assert_eq!(memory.remember(9_000, sender(200), 9_000), Ok(()));
    assert_eq!((memory.seen.len(), memory.counts.len()), (1, 1));
}
