//! Runs Ethereum's state tests for Cancun against our EVM and ledger: `make test-ethereum FIXTURES=FOLDER`.
//!
//! Rules:
//! 1. The fixtures are those in `BlockchainTests/GeneralStateTests` of the repository `ethereum/tests`. Only these
//!    fixtures contain the whole expected state.
//! 2. The fixtures assume Ethereum's gas costs and amounts in wei ([`Rules::is_ethereum`]). Our EVM does not charge
//!    fees itself, so this file does the fee accounting.
//! 3. The test compares all balances, nonces, code and storage, the used gas, and the bloom filter of the logs. A
//!    difference is a failure unless [`known_reason`] explains it.

#![allow(clippy::disallowed_methods, reason = "this test reads its fixtures")]

use evm::uint::{U256, U256Ext};
use serde_json::Value;
use std::{
    cell::Cell,
    collections::BTreeMap,
    fs,
    path::{Path, PathBuf},
    process::ExitCode,
};
use taonet_chain::{
    AccountId, BlockContext, Event, Hash,
    contracts::{self, Address, Environment, Execution, Message, Rules},
    ethereum::keccak,
    ledger::accounts::{self, BALANCES_PREFIX, EXISTENTIAL_DEPOSIT},
    state::{MemoryState, Overlay, StateRead},
};

// The numbers of the ledger's tables.
const NONCES: u8 = 12;
const CODES: u8 = 161;
const CODE_INFO: u8 = 162;
const STORAGE: u8 = 163;

/// The largest balance that is put into the ledger, which stores balances as `u64`. The excess of a larger balance is
/// kept outside the ledger, and added back for the comparison.
const MOST_WEI: u64 = 1 << 63;

/// The contract into which Ethereum writes the root of its beacon chain before a block.
const BEACON_ROOTS: &str = "0x000f3df6d732807ef1319fb7b8bb8522d0beac02";

fn main() -> ExitCode {
    let (mut counts, mut failed) = (BTreeMap::<&str, u64>::new(), 0);
    for path in std::env::args().skip(1).flat_map(|folder| files(Path::new(&folder))) {
        eprintln!("{}", path.display());
        let cases: Value = serde_json::from_slice(&fs::read(&path).expect("a file")).expect("JSON");
        for (name, case) in entries(&cases).filter(|(_, case)| case["network"] == "Cancun") {
            match check(&format!("{}/{name}", path.display()), case) {
                Ok(result) => *counts.entry(result).or_default() += 1,
                Err(difference) => {
                    println!("FAILED {name}: {difference}");
                    failed += 1;
                }
            }
        }
    }
    if counts.is_empty() && failed == 0 {
        eprintln!("no Cancun tests: set FIXTURES to BlockchainTests/GeneralStateTests of ethereum/tests");
        return ExitCode::FAILURE;
    }
    for (result, count) in &counts {
        println!("{count:6} {result}");
    }
    println!("{failed:6} failed");
    ExitCode::from(u8::from(failed > 0))
}

fn files(path: &Path) -> Vec<PathBuf> {
    match fs::read_dir(path) {
        Ok(folder) => folder.flatten().flat_map(|entry| files(&entry.path())).collect(),
        Err(_) => Vec::from_iter(path.extension().filter(|end| *end == "json").map(|_| path.to_owned())),
    }
}

/// Runs one case. Returns a label for its outcome, or an error that describes an unexplained difference. `path` ends
/// with the name of the case.
fn check(path: &str, case: &Value) -> Result<&'static str, String> {
    let blocks = list(&case["blocks"]);
    let (header, transaction) = match (blocks, list(&case["blocks"][0]["transactions"])) {
        _ if path.contains("vmPerformance") => return Ok("not run: a benchmark"),
        _ if case["postState"].is_null() => return Ok("not run: only the root of Ethereum's trie is given"),
        ([block], [transaction]) if list(&block["withdrawals"]).is_empty() => {
            (&block["blockHeader"], transaction)
        }
        _ => return Ok("not run: the case has withdrawals, or is not a single valid transaction"),
    };
    let (rules, message) = (rules(header, transaction), message(transaction));
    let mut before = Ledger { state: ledger(&case["pre"]), saw_missing_precompile: Cell::new(false) };
    let mut outside = BTreeMap::<Address, U256>::new();
    for (name, account) in entries(&case["pre"]) {
        let prepaid = if address(name) == message.from { message.gas_limit } else { 0 };
        let wei = number(&account["balance"]).saturating_sub(U256::from(rules.gas_price) * prepaid);
        let inside = wei.min(MOST_WEI.into()).low_u64();
        let units = (inside + EXISTENTIAL_DEPOSIT.units()).to_le_bytes().to_vec();
        before.state.set(&accounts::balance_key(&address(name).account()), Some(&units));
        outside.insert(address(name), wei - inside);
    }
    let used = number(&header["gasUsed"]).low_u64();
    *outside.entry(message.from).or_default() += U256::from(rules.gas_price) * (message.gas_limit - used);
    *outside.entry(rules.coinbase).or_default() += U256::from(rules.gas_price - rules.base_price) * used;

    let block = BlockContext { number: 1, author: None, parent_hash: word(number(&header["parentHash"])) };
    let timestamp_ms = number(&header["timestamp"]).low_u64().saturating_mul(1_000);
    let mut state = Overlay::new(&before);
    let execution = contracts::run_with_rules(
        &mut state,
        Environment { block, timestamp_ms },
        rules,
        &message,
        message.gas_limit,
    );
    let lacks_precompile =
        before.saw_missing_precompile.get() || missing_precompiles().any(|one| Some(one) == message.to);
    match compare_state(&state, &outside, &case["postState"])
        .and_then(|()| compare_receipt(&execution, header))
    {
        Ok(()) => Ok("agree"),
        Err(_) if lacks_precompile => Ok("differ: they call one of the precompiles 5 to 10"),
        Err(difference) => known_reason(path, &case["pre"], transaction).ok_or(difference),
    }
}

fn known_reason(path: &str, before: &Value, transaction: &Value) -> Option<&'static str> {
    let is = |names: &str| names.split(' ').any(|name| path.contains(name));
    let has_only_storage = |account: &Value| {
        account["code"] == "0x" && account["nonce"] == "0x00" && entries(&account["storage"]).count() > 0
    };
    let burning = "including_self single_self_recipient single_call_self outer_selfdestruct_before_inner_call \
        TransactionCreateSuicideInInitcode CREATE2_Suicide_d6 CREATE2_Suicide_d7 SuicideDuringInit_WithValueToItself";
    Some(if transaction["type"] == "0x03" || is("eip4788 eip7516") {
        "differ: they need blobs or the beacon chain"
    } else if entries(before).any(|(name, _)| parse(name) == 0x400.into()) {
        "differ: they have a contract at 0x400, which is a precompile"
    } else if entries(before).any(|(_, account)| has_only_storage(account)) {
        "differ: they start with storage at an address without nonce and code"
    } else if is(burning) {
        "differ: they burn the balance of a destroyed contract"
    } else if is("callWithHighValueAndGasOOG") {
        "differ: they move more than 2^64 units"
    } else {
        return None;
    })
}

fn compare_state(
    state: &dyn StateRead,
    outside: &BTreeMap<Address, U256>,
    expected: &Value,
) -> Result<(), String> {
    let tables = ledger(expected);
    for (name, table) in [("nonces", NONCES), ("code", CODES), ("code", CODE_INFO), ("storage", STORAGE)] {
        if !state.scan(&[table]).eq(tables.scan(&[table])) {
            return Err(format!("mismatch in the {name}"));
        }
    }
    let mut balances: BTreeMap<AccountId, U256> =
        outside.iter().map(|(of, wei)| (of.account(), *wei)).collect();
    for (account, balance) in accounts::balances(state) {
        *balances.entry(account).or_default() += balance.saturating_sub(EXISTENTIAL_DEPOSIT).units().into();
    }
    for (name, account) in entries(expected) {
        let (wei, expected) =
            (balances.remove(&address(name).account()).unwrap_or_default(), number(&account["balance"]));
        if wei != expected {
            return Err(format!("{name} has {wei} wei, expected {expected}"));
        }
    }
    balances.values().find(|wei| !U256::is_zero(wei)).map_or(Ok(()), |wei| Err(format!("{wei} extra wei")))
}

fn compare_receipt(execution: &Execution, header: &Value) -> Result<(), String> {
    let (used, expected) = (execution.gas_used, number(&header["gasUsed"]).low_u64());
    // Unlike us, Ethereum refunds gas for cleared storage. A refund is a multiple of 100 and at least 2,800, but is
    // capped at a fifth of the used gas.
    let is_refund = |gas| gas == 0 || gas == used / 5 || gas % 100 == 0 && (2_800..used / 5).contains(&gas);
    if !used.checked_sub(expected).is_some_and(is_refund) {
        return Err(format!("used {used} gas, expected {expected}"));
    }
    let mut bloom = vec![0; 256];
    for event in &execution.events {
        let Event::ContractLog { address, topics, .. } = event else { continue };
        for hash in topics.iter().map(|topic| keccak(&topic.0)).chain([keccak(&address.0)]) {
            for bit in hash.0[..6].as_chunks().0.iter().map(|pair| u16::from_be_bytes(*pair) % 2_048) {
                bloom[255 - usize::from(bit / 8)] |= 1 << (bit % 8);
            }
        }
    }
    if bloom == bytes(&header["bloom"]) { Ok(()) } else { Err("mismatch in the logs".into()) }
}

/// A state in which every account has the existential deposit.
struct Ledger {
    state: MemoryState,
    saw_missing_precompile: Cell<bool>,
}

impl StateRead for Ledger {
    fn get(&self, key: &[u8]) -> Option<Vec<u8>> {
        // Before a call, the EVM reads the target's nonce to see whether the target exists. So a read of a nonce
        // reveals when the EVM calls a precompile that we do not implement.
        if key[0] == NONCES && missing_precompiles().any(|one| key[1..] == one.account().0) {
            self.saw_missing_precompile.set(true);
        }
        let deposit =
            || (key[0] == BALANCES_PREFIX).then(|| EXISTENTIAL_DEPOSIT.units().to_le_bytes().to_vec());
        self.state.get(key).or_else(deposit)
    }

    fn scan_from(&self, prefix: &[u8], from: &[u8]) -> Box<dyn Iterator<Item = (Vec<u8>, Vec<u8>)> + '_> {
        self.state.scan_from(prefix, from)
    }
}

fn missing_precompiles() -> impl Iterator<Item = Address> {
    (5..=10u64).map(|number| Address(U256::from(number).to_h160().0))
}

/// A state with the nonces, the code and the storage of a fixture's accounts.
fn ledger(accounts: &Value) -> MemoryState {
    let mut state = MemoryState::default();
    let mut put = |table: u8, key: &[u8], value: Vec<u8>| state.set(&[&[table], key].concat(), Some(&value));
    for (name, account) in entries(accounts).filter(|(name, _)| *name != BEACON_ROOTS) {
        let (address, code, nonce) =
            (address(name), bytes(&account["code"]), number(&account["nonce"]).low_u64());
        if nonce > 0 {
            put(NONCES, &address.account().0, nonce.to_le_bytes().to_vec());
        }
        if !code.is_empty() {
            put(CODES, &address.0, borsh::to_vec(&code).expect("bytes"));
            put(CODE_INFO, &address.0, borsh::to_vec(&(code.len() as u64, keccak(&code))).expect("bytes"));
        }
        for (index, value) in entries(&account["storage"]).filter(|(_, value)| !number(value).is_zero()) {
            put(STORAGE, &[&address.0[..], &word(parse(index)).0].concat(), word(number(value)).0.to_vec());
        }
    }
    state
}

fn rules(header: &Value, transaction: &Value) -> Rules {
    let (base_price, field) = (number(&header["baseFeePerGas"]), |name: &str| number(&transaction[name]));
    let dynamic = field("maxFeePerGas").min(base_price + field("maxPriorityFeePerGas"));
    Rules {
        chain_id: 1,
        coinbase: address(text(&header["coinbase"])),
        randomness: word(number(&header["mixHash"])),
        block_gas: number(&header["gasLimit"]).low_u64(),
        base_price: base_price.low_u128(),
        gas_price: transaction.get("gasPrice").map_or(dynamic, number).low_u128(),
        reservoir: 0,
        is_ethereum: true,
    }
}

fn message(transaction: &Value) -> Message {
    let keys = |entry: &Value| list(&entry["storageKeys"]).iter().map(number).map(word).collect();
    let access_list = list(&transaction["accessList"]).iter();
    Message {
        from: address(text(&transaction["sender"])),
        to: Address::from_hex(text(&transaction["to"])),
        value: number(&transaction["value"]).low_u128(),
        input: bytes(&transaction["data"]),
        gas_limit: number(&transaction["gasLimit"]).low_u64(),
        access_list: access_list.map(|entry| (address(text(&entry["address"])), keys(entry))).collect(),
        ..Message::default()
    }
}

fn entries(object: &Value) -> impl Iterator<Item = (&String, &Value)> {
    object.as_object().into_iter().flatten()
}

fn list(value: &Value) -> &[Value] {
    value.as_array().map_or(&[], Vec::as_slice)
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or("0x00")
}

fn bytes(value: &Value) -> Vec<u8> {
    hex::decode(&text(value)[2..]).expect("hex digits")
}

fn parse(text: &str) -> U256 {
    text.parse().expect("a hex number")
}

fn number(value: &Value) -> U256 {
    parse(text(value))
}

fn word(number: U256) -> Hash {
    Hash(number.to_h256().0)
}

fn address(text: &str) -> Address {
    Address::from_hex(text).expect("an address")
}
