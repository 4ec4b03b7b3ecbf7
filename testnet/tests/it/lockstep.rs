//! Replays the runs in `vectors/lockstep`, and compares taonet with what subtensor's compiled runtime gave.

use crate::support::root;
use serde::Deserialize;
use std::{collections::BTreeMap, fs};
use taonet_chain::{
    Event, Extrinsic, Genesis, Keypair, Outcome, Sr25519Keypair, Transaction, WalletKey, admit,
    extrinsic::{
        Edition, TRANSACTION_VERSION, blake2_256,
        codec::{Compact, Encode},
    },
    ledger::accounts,
    memory::MemoryChain,
};
use taonet_node::substrate::{BlockState, Runtime};
use taonet_runtime::Subtensor;

/// The limit for all runs together.
const MAX_BYTES: usize = 1_000_000;

/// The signer who has the sudo key.
const ALICE: &str = "alice";

/// `vectors/lockstep/README.md` explains the fields.
#[derive(Deserialize)]
struct Run {
    genesis: String,
    words: BTreeMap<String, String>,
    defaults: BTreeMap<String, String>,
    blocks: Vec<RecordedBlock>,
}

#[derive(Deserialize)]
struct RecordedBlock {
    height: u64,
    calls: Vec<RecordedCall>,
    values: BTreeMap<String, Option<String>>,
}

#[derive(Deserialize)]
struct RecordedCall {
    about: String,
    signer: String,
    call: String,
    tip: Option<String>,
    result: String,
}

#[derive(Debug, PartialEq, Eq)]
enum Verdict {
    Succeeds,
    /// The call fails in its block, or a call inside it does.
    Fails,
    /// The call enters no block.
    Refused,
}

impl RecordedCall {
    fn verdict(&self) -> Verdict {
        match self.result.as_str() {
            "Ok" => Verdict::Succeeds,
            result if result.starts_with("refused") => Verdict::Refused,
            _ => Verdict::Fails,
        }
    }

    /// The call as an immortal extrinsic; `None` if a node would not take it into its mempool.
    fn admitted(&self, chain: &MemoryChain) -> Option<Transaction> {
        let alice = Sr25519Keypair::from_uri("//Alice").expect("a key");
        let alice = WalletKey::from_secret(&alice.secret()).expect("a key");
        let other = Keypair::from_seed(blake2_256(format!("lockstep {}", self.signer).as_bytes()).0);
        let is_alice = self.signer == ALICE;
        let signer = if is_alice { alice.account() } else { other.account() };

        let call = hex::decode(&self.call).expect("hex");
        let tip: u64 = self.tip.as_ref().map_or(0, |tip| tip.parse().expect("a number"));
        // No era, then the nonce and the tip, and no hash of the metadata.
        let extensions = (0u8, Compact(accounts::nonce(&chain.state, &signer)), Compact(tip), 0u8).encode();
        let genesis = chain.genesis();
        let spec_version = Edition::of(&chain.state).spec_version();
        let implied = (spec_version, TRANSACTION_VERSION, genesis.0, genesis.0, 0u8).encode();

        let mut signed = [&call[..], &extensions, &implied].concat();
        if signed.len() > 256 {
            signed = blake2_256(&signed).0.to_vec();
        }
        let signature = if is_alice { alice.sign_raw(&signed) } else { other.sign_raw(&signed) };
        let scheme = u8::from(is_alice);
        let bytes =
            [&[0x84, 0][..], &signer.0, &[scheme], &signature.0, &extensions, &call].concat().encode();

        let extrinsic = Extrinsic { genesis, spec_version, birth: 0, birth_hash: genesis, bytes };
        let transaction = Transaction::from_extrinsic(extrinsic).ok()?;
        admit(&chain.state, chain.head.height + 1, &transaction).is_ok().then_some(transaction)
    }
}

fn verdict(outcome: &Outcome, transaction: Option<&Transaction>) -> Verdict {
    let id = transaction.map(Transaction::id);
    let Some(receipt) = outcome.receipts.iter().find(|receipt| Some(receipt.transaction) == id) else {
        return Verdict::Refused;
    };
    let fails_inside = receipt.events(&outcome.events).iter().any(|event| {
        matches!(
            event,
            Event::Sudid { error: Some(_) }
                | Event::ProxyExecuted { error: Some(_), .. }
                | Event::BatchInterrupted { .. }
                | Event::ItemFailed { .. }
        )
    });
    if receipt.result.is_err() || fails_inside { Verdict::Fails } else { Verdict::Succeeds }
}

/// Makes a block with these calls, and describes each verdict that differs.
fn compare_calls(chain: &mut MemoryChain, calls: &[RecordedCall]) -> Vec<String> {
    let admitted = Vec::from_iter(calls.iter().map(|call| call.admitted(chain)));
    let (_, outcome) = chain.produce(admitted.iter().flatten().cloned().collect());

    let mut differences = Vec::new();
    for (call, transaction) in calls.iter().zip(&admitted) {
        let own = verdict(&outcome, transaction.as_ref());
        if own != call.verdict() {
            differences.push(format!("{}: {} in the runtime, and {own:?} here", call.about, call.result));
        }
    }
    differences
}

impl Run {
    /// Describes each stored value that differs.
    fn compare_values(&self, chain: &MemoryChain, values: &BTreeMap<String, Option<String>>) -> Vec<String> {
        let at = BlockState {
            state: &chain.state,
            height: chain.head.height,
            hash: chain.head.id,
            timestamp_ms: chain.head.timestamp_ms,
            slot_ms: 12_000,
            executed: &|| None,
        };

        let mut differences = Vec::new();
        for (name, real) in values {
            let key: String = name.split(' ').map(|word| self.words[word].as_str()).collect();
            let key = hex::decode(key).expect("hex");
            // Only a node has the earlier states from which it reads such a key.
            if Subtensor.earlier_block(&at, &key).is_some() {
                continue;
            }

            let item = name.split(' ').next().expect("an item");
            let own =
                Subtensor.value(&at, &key).map(hex::encode).or_else(|| self.defaults.get(item).cloned());
            let is_equal = match (real, &own) {
                (Some(real), Some(own)) => fits(real, own),
                _ => *real == own,
            };
            if !is_equal {
                differences.push(format!("{name}: {real:?} in the runtime, and {own:?} here"));
            }
        }
        differences
    }

    fn replay(self, name: &str) {
        let genesis = Genesis::from_toml(&self.genesis).expect("a genesis");
        let mut chain = MemoryChain::new(&genesis).expect("a chain");

        for block in &self.blocks {
            while chain.head.height + 1 < block.height {
                chain.produce(Vec::new());
            }

            let mut differences = compare_calls(&mut chain, &block.calls);
            differences.extend(self.compare_values(&chain, &block.values));
            assert!(
                differences.is_empty(),
                "{name}, block {}:\n  {}",
                block.height,
                differences.join("\n  ")
            );
        }
    }
}

/// Whether two texts are equal. `_` in `pattern` stands for any digit.
fn fits(pattern: &str, hex: &str) -> bool {
    pattern.len() == hex.len()
        && pattern.bytes().zip(hex.bytes()).all(|(one, other)| one == b'_' || one == other)
}

#[test]
fn recorded_calls_have_the_results_and_values_of_the_compiled_runtime() {
    let folder = fs::read_dir(root().join("vectors/lockstep")).expect("the vectors");
    let mut files = Vec::from_iter(folder.map(|entry| entry.expect("a file").path()));
    files.retain(|file| file.extension().is_some_and(|ending| ending == "json"));
    files.sort();
    assert!(files.len() >= 2, "there must be a run with mainnet's settings, and one with the defaults");

    let mut bytes = 0;
    for file in files {
        let text = fs::read_to_string(&file).expect("text");
        let run: Run = serde_json::from_str(&text).expect("a run");
        assert!(run.blocks.iter().any(|block| !block.values.is_empty()), "{} has no values", file.display());
        run.replay(&file.display().to_string());
        bytes += text.len();
    }
    assert!(bytes <= MAX_BYTES, "the vectors have {bytes} bytes; record fewer blocks");
}
