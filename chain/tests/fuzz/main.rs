//! Fuzz tests that feed the chain damaged or random untrusted inputs.
//!
//! Rules:
//! 1. Decoding any bytes or text yields a value or an error. An accepted value encodes back to exactly its input, so
//!    each value has only one hash.
//! 2. Changing signed or proven data invalidates the signature or proof.
//! 3. For any call, building a block and executing that block give the same result. The invariants hold, and nothing
//!    panics.

mod contracts;
mod replays;
mod timelocks;
mod wallet;

use borsh::{BorshDeserialize, BorshSerialize};
use fuzzing::{Random, damaged, damaged_text, fuzz, one_form};
use parity_scale_codec::{Compact, Encode};
use taonet_chain::{
    AccountId, AxonInfo, Block, Body, Call, Certificate, CommittedBlock, DevOptions, Evidence, Extrinsic,
    Genesis, Hash, Head, Keypair, Network, Proposal, Receipt, Reveal, Transaction, Vote, VoteKind,
    call::Field,
    extrinsic::types::{BoundedVec, CommitmentInfo, Data, MultiAddress, MultiSignature},
    keys::DEV_ACCOUNTS,
    ledger::accounts,
    memory::MemoryChain,
    params::{
        Param,
        revisions::{Revision, RuntimeName},
        runtimes::Runtime,
    },
    state::{StateRead, tree::Proof},
    violations,
};
use taonet_subnets::amount::Tao;

const CASES: u64 = 1_500;

fn encoded(values: &[impl BorshSerialize]) -> Vec<Vec<u8>> {
    values.iter().map(|value| borsh::to_vec(value).expect("writing into a vector cannot fail")).collect()
}

/// Damages the encodings of `good`. Calls `accepted` with each value that still decodes and is not in `good`.
fn decoders<T>(good: &[T], mut accepted: impl FnMut(T))
where
    T: BorshSerialize + BorshDeserialize + PartialEq,
{
    let bytes = encoded(good);
    let mut taken = 0u64;
    fuzz(CASES, |random| {
        if let Some(value) = one_form::<T>(&damaged(random, &bytes))
            && !good.contains(&value)
        {
            taken += 1;
            accepted(value);
        }
    });
    println!("{taken} damaged values decoded");
}

fn key() -> Keypair {
    Keypair::from_uri("//Alice").expect("a URI")
}

fn calls() -> Vec<Call> {
    let (hotkey, netuid) = (key().account(), 1);
    let axon = AxonInfo { version: 1, ip: 1 << 31, port: 80, ip_type: 4, protocol: 4 };
    let reveal = Reveal { uids: vec![0, 1], values: vec![1, 2], salt: vec![7; 8], version_key: 0 };
    vec![
        Call::Transfer { to: hotkey, amount: Tao::whole(1) },
        Call::Transfer { to: hotkey, amount: Tao::whole(20_000_000) },
        Call::SetWeights { netuid, uids: vec![0, 1, 2], values: vec![1, 2, 3], version_key: 0 },
        Call::CommitTimelockedWeights { netuid, mechanism: 0, commit: vec![9; 80], round: 7, version: 4 },
        Call::BatchRevealWeights { netuid, reveals: vec![reveal.clone(), reveal] },
        Call::SetCommitment { netuid, fields: vec![Field::Raw(vec![1, 2, 3])] },
        Call::SetChildren { hotkey, netuid, children: vec![(7, hotkey), (8, hotkey)] },
        Call::ServeAxonTls { netuid, axon, certificate: vec![1; 65] },
    ]
}

fn transactions(genesis: Hash) -> Vec<Transaction> {
    let (signer, tip) = (key().account(), Tao::new(5));
    let body = |nonce, call| Body { signer, nonce, genesis, valid_from: 0, valid_until: 9, tip, call };
    (0..).zip(calls()).map(|(nonce, call)| Transaction::sign(&key(), body(nonce, call))).collect()
}

fn dev_genesis() -> Genesis {
    Genesis::dev(DevOptions::default())
}

/// The chain of a genesis under each runtime and each revision, for a case to draw from.
fn under_all_rules(genesis: &Genesis) -> Vec<MemoryChain> {
    let under = |runtime, revision| {
        MemoryChain::new(&genesis.clone().with_runtime(runtime).with_revision(revision)).expect("it builds")
    };
    Revision::all()
        .flat_map(|revision| Runtime::ALL.iter().map(move |runtime| (runtime, revision)))
        .filter(|(runtime, revision)| runtime.runs_under(*revision))
        .map(|(runtime, revision)| under(runtime, revision))
        .collect()
}

/// A dev chain after a few blocks, and its last block.
fn chain() -> (MemoryChain, Block) {
    let mut chain = MemoryChain::new(&dev_genesis()).expect("a preset");
    chain.produce(Vec::new());
    let block = chain.produce(transactions(chain.genesis())).0;
    (chain, block)
}

fn vote(network: &Network, value: u8) -> Vote {
    Vote::sign(&key(), network, (3, 1, VoteKind::Prevote), Some(Hash([value; 32])))
}

fn evidence(network: &Network) -> Vec<Evidence> {
    vec![Evidence::Votes(vote(network, 1), vote(network, 2))]
}

#[test]
fn transactions_decode_or_fail() {
    decoders(&transactions(Hash([1; 32])), |transaction| assert!(!transaction.verify(), "{transaction:?}"));
}

/// Extrinsics with calls of all pallets, without a valid signature.
fn extrinsics() -> Vec<Vec<u8>> {
    let dest = || MultiAddress::Id(key().account());
    let pay = || ([5u8, 3], dest(), Compact(7u64));
    let info = Box::new(CommitmentInfo {
        fields: BoundedVec(vec![
            Data::Raw(vec![1; 9]),
            Data::Raw(vec![2; 200]),
            Data::TimelockEncrypted { encrypted: vec![3; 20], reveal_round: 9 },
        ]),
    });
    // In order: a transfer, a batch, a Sudo call that sets a parameter, a Sudo call that writes raw storage, a
    // commitment, and weights.
    let calls = [
        pay().encode(),
        ([11u8, 2], vec![pay(), pay()]).encode(),
        ([12u8, 0, 19, 30], 1u16, 20u16).encode(),
        ([12u8, 0, 0, 4], vec![(vec![1u8; 34], vec![2u8; 32])]).encode(),
        ([18u8, 0], 1u16, info).encode(),
        ([7u8, 0], 1u16, vec![0u16, 1], vec![1u16, 2], 0u64).encode(),
    ];
    let extrinsic = |call: &Vec<u8>| {
        let signature = MultiSignature::Sr25519([1; 64]);
        // The last four bytes encode the era (64 blocks, starting at block 0), the nonce 0 and the tip 0.
        [(0x84u8, dest(), signature, [5u8, 0, 0, 0]).encode(), call.clone()].concat().encode()
    };
    calls.iter().map(extrinsic).collect()
}

#[test]
fn extrinsics_decode_or_fail() {
    let good = extrinsics();
    let of = |bytes| Extrinsic {
        genesis: Hash([1; 32]),
        spec_version: 1,
        birth: 0,
        birth_hash: Hash([1; 32]),
        bytes,
    };
    let accepted = good.iter().filter(|bytes| Transaction::from_extrinsic(of(bytes.to_vec())).is_ok());
    assert_eq!(accepted.count(), good.len() - 1, "only the raw storage write is refused");
    let mut taken = 0u64;
    fuzz(CASES, |random| {
        if let Ok(transaction) = Transaction::from_extrinsic(of(damaged(random, &good))) {
            taken += 1;
            assert!(!transaction.verify(), "{transaction:?}");
            let bytes = borsh::to_vec(&transaction).expect("writing into a vector cannot fail");
            assert_eq!(one_form::<Transaction>(&bytes), Some(transaction));
        }
    });
    println!("{taken} damaged extrinsics decoded");
}

#[test]
fn blocks_decode_or_fail_and_none_but_the_built_one_is_executed() {
    let (chain, last) = chain();
    let (next, _) = chain.build(chain.draft(Vec::new()));
    let with_evidence = Block { evidence: evidence(&chain.network), ..last.clone() };
    decoders(&[next.clone(), last, with_evidence], |block| {
        // The proposer may choose a later timestamp, but the result of the block must be the same.
        if let Ok(outcome) = chain.clone().apply(&block) {
            assert_eq!((&block.transactions, &block.evidence), (&next.transactions, &next.evidence));
            assert_eq!(outcome.root, next.header.state_root);
        }
    });
}

#[test]
fn votes_proposals_and_evidence_decode_or_fail_and_no_change_keeps_its_signature() {
    let network = Network { genesis: Hash([1; 32]), branch: 0 };
    decoders(&[vote(&network, 1), vote(&network, 2)], |vote| assert!(!vote.verify(&network), "{vote:?}"));
    let polka = Some((1, vec![vote(&network, 3)]));
    let proposal = Proposal::sign(&key(), &network, (3, 2), Hash([3; 32]), polka);
    decoders(std::slice::from_ref(&proposal), |changed| {
        // The signature does not cover the polka, whose votes have their own signatures.
        let same = Proposal { polka: proposal.polka.clone(), ..changed.clone() } == proposal;
        assert!(same || !changed.verify(&network), "{changed:?}");
    });
    decoders(&evidence(&network), |_| {});
}

#[test]
fn certificates_and_decided_blocks_decode_or_fail_and_no_change_keeps_the_quorum() {
    let (chain, block) = chain();
    let keys: Vec<Keypair> =
        (0..4).map(|index| Keypair::from_uri(&DevOptions::authority_uri(index)).expect("a preset")).collect();
    let (height, value) = (block.header.height, block.id());
    let sign = |key: &Keypair| {
        let vote = Vote::sign(key, &chain.network, (height, 0, VoteKind::Precommit), Some(value));
        (key.account(), vote.signature)
    };
    let certificate =
        Certificate { height, round: 0, value, signatures: keys[..3].iter().map(sign).collect() };
    let holds =
        |certificate: &Certificate| certificate.verify(&chain.network, &chain.head.authorities).is_ok();
    assert!(holds(&certificate));
    decoders(std::slice::from_ref(&certificate), |changed| assert!(!holds(&changed), "{changed:?}"));
    decoders(&[CommittedBlock { block, certificate }], |_| {});
}

#[test]
fn proofs_decode_or_fail_and_no_change_proves_anything() {
    let (chain, _) = chain();
    let root = chain.tree.root();
    let (key, value) = chain.state.scan(&[]).next().expect("a state has keys");
    let absent = b"a key that nobody has".as_slice();
    let proofs = [chain.tree.prove(&key), chain.tree.prove(absent)];
    assert!(proofs[0].verify(&root, &key, Some(&value)) && proofs[1].verify(&root, absent, None));
    decoders(&proofs, |proof: Proof| {
        assert!(!proof.verify(&root, &key, Some(&value)) && !proof.verify(&root, absent, None), "{proof:?}");
        assert!(!proof.verify(&root, &key, None) && !proof.verify(&root, absent, Some(&value)), "{proof:?}");
    });
}

#[test]
fn stored_values_decode_or_fail() {
    let (chain, _) = chain();
    let mut fresh = MemoryChain::new(&dev_genesis()).expect("a preset");
    let (_, outcome) = fresh.produce(transactions(chain.genesis()));
    assert!(outcome.receipts.iter().any(|receipt| receipt.result.is_err()), "{:?}", outcome.receipts);
    decoders::<Head>(&[chain.head], |_| {});
    decoders::<Receipt>(&outcome.receipts, |_| {});
}

/// Keys that own funds or neurons: some coldkeys, and some hotkeys of the dev subnet.
const NAMES: [&str; 8] = ["//Alice", "//Bob", "//Two", "//Eve", "//val-a", "//val-b", "//m1", "//m2"];

const CALLS_PER_BLOCK: u64 = 12;

/// A random call. Its bytes are assembled from known accounts, small numbers and edge cases, which decode more often
/// than pure noise.
fn random_call(random: &mut Random, accounts: &[AccountId]) -> Call {
    loop {
        let mut bytes = vec![random.bits() as u8];
        while bytes.len() < 400 {
            match random.below(8) {
                0..=2 => bytes.extend(random.pick(accounts).expect("the list is not empty").0),
                3 => bytes.extend([random.below(3) as u8, 0]),
                4 => bytes.extend(random.below(1 << 40).to_le_bytes()),
                5 => bytes.extend(u64::MAX.to_le_bytes()),
                6 => bytes.extend((random.below(4) as u32).to_le_bytes()),
                _ => bytes.extend([0; 4]),
            }
        }
        if let Ok(call) = Call::deserialize(&mut bytes.as_slice()) {
            return call;
        }
    }
}

fn random_transaction(
    random: &mut Random,
    chain: &MemoryChain,
    keys: &[Keypair],
    accounts: &[AccountId],
) -> Transaction {
    let key = random.pick(keys).expect("the list is not empty");
    let signer = key.account();
    let (nonce, genesis) = (accounts::nonce(&chain.state, &signer), chain.genesis());
    let tip = if random.chance(5) { Tao::new(random.bits()) } else { Tao::ZERO };
    let call = random_call(random, accounts);
    Transaction::sign(key, Body { signer, nonce, genesis, valid_from: 0, valid_until: u64::MAX, tip, call })
}

#[test]
fn no_call_breaks_the_ledger() {
    let keys: Vec<Keypair> = NAMES.iter().map(|uri| Keypair::from_uri(uri).expect("a URI")).collect();
    let mut known: Vec<AccountId> = keys.iter().map(Keypair::account).collect();
    known.extend(DEV_ACCOUNTS.iter().map(|uri| Keypair::from_uri(uri).expect("a URI").account()));
    known.push(AccountId([0; 32]));
    let starts = under_all_rules(&dev_genesis());
    let (mut done, mut all) = (0, 0);
    fuzz(16, |random| {
        let mut chain = random.pick(&starts).expect("the list is not empty").clone();
        for _ in 0..random.between(1, 30) {
            let count = random.below(CALLS_PER_BLOCK);
            let transactions: Vec<Transaction> =
                (0..count).map(|_| random_transaction(random, &chain, &keys, &known)).collect();
            let mut other = chain.clone();
            let (block, outcome) = chain.produce(transactions);
            let again = other.apply(&block).expect("a built block is valid");
            assert_eq!((again.root, &again.receipts), (outcome.root, &outcome.receipts));
            let names: Vec<_> = block.transactions.iter().map(|one| &one.body.call).collect();
            assert_eq!(violations(&chain.state), Vec::new(), "after {names:#?}");
            all += outcome.receipts.len();
            done += outcome.receipts.iter().filter(|receipt| receipt.result.is_ok()).count();
        }
    });
    println!("{done} of {all} calls succeeded");
}

const WORDS: [&str; 12] =
    ["-", ".", "e99", "\"", "[", "]]", "=", "nan", "true", "\u{FFFD}", "//", "[[accounts]]"];

#[test]
fn an_accepted_genesis_makes_a_valid_chain() {
    let small = Genesis::dev(DevOptions { authorities: 1, ..DevOptions::default() });
    let good = Vec::from_iter(Revision::all().map(|revision| {
        small.clone().with_runtime(RuntimeName::Latest.under(revision)).with_revision(revision).to_toml()
    }));
    let mut read = 0u64;
    fuzz(150, |random| {
        let text = damaged_text(random, &good, &WORDS);
        match Genesis::from_toml(&text) {
            Err(error) => {
                let taonet_chain::GenesisError { sentence, remedy, .. } = &error;
                assert!(!sentence.is_empty() && !remedy.is_empty(), "{error:?}");
            }
            Ok(genesis) => {
                read += 1;
                assert_eq!(Genesis::from_toml(&genesis.to_toml()).as_ref(), Ok(&genesis), "{text}");
                sound(&genesis, &text);
            }
        }
    });
    println!("{read} damaged genesis files were accepted");
}

/// Asserts that the chain of this genesis produces blocks and keeps its invariants.
fn sound(genesis: &Genesis, text: &str) {
    let mut chain = MemoryChain::new(genesis).expect("a genesis that parses also builds");
    for height in 0..3 {
        assert_eq!(violations(&chain.state), Vec::new(), "after block {height} of\n{text}");
        chain.produce(Vec::new());
    }
}

#[test]
fn addresses_have_one_form() {
    let good: Vec<String> = (0..4).map(|byte| AccountId([byte * 77; 32]).to_string()).collect();
    fuzz(5_000, |random| {
        let text = damaged_text(random, &good, &["0", "l", "O", "1", "11111111111111111111", " "]);
        if let Ok(account) = text.parse::<AccountId>() {
            assert_eq!(account.to_string(), text);
        }
    });
}

#[test]
fn secret_uris_give_a_key_or_an_error() {
    let seed = "0x0101010101010101010101010101010101010101010101010101010101010101".to_owned();
    let good: Vec<String> = DEV_ACCOUNTS
        .iter()
        .map(|&uri| uri.to_owned())
        .chain([seed.clone(), format!("{seed}//a//7")])
        .collect();
    fuzz(1_000, |random| {
        let text = damaged_text(random, &good, &["/", "//", "///", "18446744073709551616", "0x"]);
        let (once, again) = (Keypair::from_uri(&text), Keypair::from_uri(&text));
        assert_eq!(once.map(|key| key.account()), again.map(|key| key.account()));
    });
}

#[test]
fn hashes_and_parameters_give_a_value_or_an_error() {
    let hash = Hash([0xAB; 32]).to_string();
    let good =
        vec![hash.clone(), format!("0x{hash}"), "12".into(), "0.25".into(), "true".into(), "65535".into()];
    fuzz(1_000, |random| {
        let text = damaged_text(random, &good, &WORDS);
        if let Some(hash) = Hash::from_hex(&text) {
            assert_eq!(Hash::from_hex(&hash.to_string()), Some(hash));
        }
        for param in Param::all() {
            if let Some(value) = param.parse(&text) {
                let shown = param.show(value);
                let read = param.parse(&shown).map(|value| param.show(value));

                // Far outside its range, a value with all its decimals can have more digits than the parser takes.
                if read.is_none() && shown.chars().filter(char::is_ascii_digit).count() > 38 {
                    assert!(!param.allows(value), "{} = {text}", param.name);
                    continue;
                }

                // The displayed value is rounded. Parsing and displaying it again gives the same text.
                assert_eq!(read, Some(shown), "{} = {text}", param.name);
            }
        }
    });
}
