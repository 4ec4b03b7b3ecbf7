//! The Ethereum endpoint over real HTTP: its arguments, its refusals and its limits.
//! `testnet/tests/sdk/javascript/ethers.mjs` shows what a real client sees.

use crate::{Fixture, key};
use fuzzing::fuzz;
use serde_json::{Value, json};
use std::{
    io::{Read, Write},
    net::TcpStream,
};
use taonet_api::proto::Production;
use taonet_chain::{
    Call, Hash,
    contracts::{self, Message, TransactionType},
    ethereum::{Address, DEV_CHAIN_ID, DEV_KEYS},
};
use taonet_node::Handle;
use taonet_subnets::amount::Tao;

const ALICE: &str = DEV_KEYS[0].0;
const GWEI: u128 = 1_000_000_000;

/// A node on which [`ALICE`] has 100 TAO.
async fn funded(fixture: &Fixture) -> Handle {
    let node = fixture.start().await;
    let to = Address::from_hex(ALICE).expect("an address").account();
    let signer = node.client().expect("a client").signer(key("//Alice"));
    signer.execute(Call::Transfer { to, amount: Tao::whole(100) }).await.expect("executed");
    node
}

fn ask(node: &Handle, method: &str, params: &Value) -> Value {
    let body = json!({ "jsonrpc": "2.0", "id": 1, "method": method, "params": params }).to_string();
    let mut socket = TcpStream::connect(node.address()).expect("connected");
    let head = "POST / HTTP/1.1\r\nhost: localhost\r\ncontent-type: application/json\r\nconnection: close";
    write!(socket, "{head}\r\ncontent-length: {}\r\n\r\n{body}", body.len()).expect("sent");
    let mut answer = String::new();
    socket.read_to_string(&mut answer).expect("an answer");
    serde_json::from_str(answer.split_once("\r\n\r\n").expect("a body").1).expect("JSON")
}

#[track_caller]
fn assert_refused(node: &Handle, method: &str, params: &Value, code: i32, words: &str) {
    let answer = ask(node, method, params);
    let message = answer["error"]["message"].as_str().unwrap_or_default();
    assert!(answer["error"]["code"] == code && message.contains(words), "{method} {params}: {answer}");
}

fn signed(nonce: u64, change: fn(&mut Message)) -> Value {
    let mut message = Message {
        kind: TransactionType::DynamicFee,
        chain_id: DEV_CHAIN_ID,
        to: Some(Address([7; 20])),
        gas_limit: 30_000,
        max_fee: 20 * GWEI,
        ..Message::default()
    };
    change(&mut message);
    let secret = Hash::from_hex(DEV_KEYS[0].1).expect("a key").0;
    json!([format!("0x{}", hex::encode(contracts::sign(secret, nonce, message).expect("a key")))])
}

fn word(byte: u8) -> String {
    format!("0x{}", hex::encode([byte; 32]))
}

/// A valid request for every method that takes arguments.
fn valid_requests(node: &Handle) -> Vec<(&'static str, Value)> {
    let hash = ask(node, "eth_getBlockByNumber", &json!(["0x1", false]))["result"]["hash"].clone();
    let filter =
        json!({ "fromBlock": "0x0", "toBlock": "latest", "address": [ALICE], "topics": [null, [word(1)]] });
    let id = ask(node, "eth_newFilter", &json!([filter]))["result"].clone();
    let call = json!({
        "from": ALICE, "to": ALICE, "gas": "0x10000", "value": "0x1", "input": "0x00", "nonce": "0x0", "type": "0x2",
        "maxFeePerGas": "0x2540be400", "maxPriorityFeePerGas": "0x0", "chainId": "0x539",
        "accessList": [{ "address": ALICE, "storageKeys": [word(1)] }],
    });
    let change = json!({
        "balance": "0xde0b6b3a7640000", "nonce": "0x1", "code": "0x00", "state": { word(0): word(1) },
    });
    vec![
        ("web3_sha3", json!(["0x00"])),
        ("eth_feeHistory", json!(["0x2", "latest", [10, 50.5]])),
        ("eth_call", json!([call, "latest", { ALICE: change }])),
        ("eth_estimateGas", json!([call, "pending", {}])),
        ("eth_getBalance", json!([ALICE, { "blockHash": hash, "requireCanonical": true }])),
        ("eth_getCode", json!([ALICE, { "blockNumber": "0x1" }])),
        ("eth_getStorageAt", json!([ALICE, "0x1", "earliest"])),
        ("eth_getTransactionCount", json!([ALICE, "pending"])),
        ("eth_getBlockByHash", json!([hash, true])),
        ("eth_getBlockByNumber", json!(["safe", false])),
        ("eth_getBlockReceipts", json!([hash])),
        ("eth_getBlockTransactionCountByHash", json!([hash])),
        ("eth_getBlockTransactionCountByNumber", json!(["0x0"])),
        ("eth_getUncleByBlockHashAndIndex", json!([hash, "0x0"])),
        ("eth_getUncleByBlockNumberAndIndex", json!(["0x1", "0x0"])),
        ("eth_getUncleCountByBlockHash", json!([hash])),
        ("eth_getUncleCountByBlockNumber", json!(["finalized"])),
        ("eth_getTransactionByBlockHashAndIndex", json!([hash, "0x0"])),
        ("eth_getTransactionByBlockNumberAndIndex", json!(["0x1", "0x0"])),
        ("eth_getTransactionByHash", json!([word(1)])),
        ("eth_getTransactionReceipt", json!([word(1)])),
        ("eth_sendRawTransaction", signed(0, |_| {})),
        ("eth_getLogs", json!([filter])),
        ("eth_newFilter", json!([filter])),
        ("eth_newPendingTransactionFilter", json!([true])),
        ("eth_getFilterChanges", json!([id])),
        ("eth_getFilterLogs", json!([id])),
        ("eth_uninstallFilter", json!(["0x1"])),
    ]
}

#[tokio::test(flavor = "multi_thread")]
async fn every_argument_is_checked() {
    let fixture = Fixture::new("arguments");
    let node = funded(&fixture).await;
    let plain = "web3_clientVersion net_listening net_peerCount net_version eth_accounts eth_blobBaseFee \
                 eth_blockNumber eth_chainId eth_coinbase eth_gasPrice eth_hashrate eth_maxPriorityFeePerGas \
                 eth_mining eth_newBlockFilter eth_protocolVersion eth_syncing";
    for (method, params) in
        valid_requests(&node).into_iter().chain(plain.split(' ').map(|one| (one, json!([]))))
    {
        let list = params.as_array().expect("a list");
        let longer = Value::from_iter(list.iter().cloned().chain(["0x0".into()]));
        for index in 0..list.len() {
            assert_refused(&node, method, &json!({ "block": "latest" }), -32602, "");
            let mut wrong = params.clone();
            wrong[index] = "nonsense".into();
            assert_refused(&node, method, &wrong, -32602, "");
        }
        let is_call = ["eth_call", "eth_estimateGas"].contains(&method);
        let answer = ask(&node, method, if is_call { &params } else { &longer });
        assert!(answer.get("result").is_some(), "{method}: {answer}");
    }
    node.stop().await.expect("stopped");
}

#[tokio::test(flavor = "multi_thread")]
async fn irregular_forms_get_the_answer_of_the_regular_one() {
    let fixture = Fixture::new("irregular");
    let node = funded(&fixture).await;
    let result = |method, params: &Value| {
        let answer = ask(&node, method, params);
        assert!(answer.get("result").is_some(), "{method} {params}: {answer}");
        answer["result"].clone()
    };
    // This code logs the topic 1.
    let logs = |one: &mut Message| {
        (one.to, one.gas_limit, one.input) = (None, 200_000, vec![0x60, 1, 0x5f, 0x5f, 0xa1]);
    };
    let sent = json!([result("eth_sendRawTransaction", &signed(0, logs))]);
    let signer = node.client().expect("a client").signer(key("//Alice"));
    signer.execute(Call::Remark { bytes: Vec::new() }).await.expect("executed");
    let receipt = result("eth_getTransactionReceipt", &sent);
    let (hash, height, far) = (&receipt["blockHash"], &receipt["blockNumber"], "0xffffff");
    assert!(receipt["logs"][0].is_object(), "{receipt}");
    for (filter, logs) in [
        (json!({ "fromBlock": "0x0", "toBlock": far }), &receipt["logs"]),
        (json!({ "fromBlock": hash, "topics": "0x1", "limit": 5 }), &receipt["logs"]),
        (json!({ "fromBlock": far }), &json!([])),
        (json!({ "fromBlock": height, "toBlock": "0x0" }), &json!([])),
    ] {
        assert_eq!(result("eth_getLogs", &json!([filter])), *logs, "{filter}");
    }
    for (method, irregular, regular) in [
        ("eth_chainId", json!({ "block": "latest" }), json!([])),
        ("eth_getBalance", json!([&ALICE[2..]]), json!([ALICE, "latest"])),
        ("eth_getBlockByNumber", json!([hash]), json!([height, false])),
        ("eth_feeHistory", json!([far, height]), json!(["0x400", height])),
        ("eth_call", json!([{ "data": "60015ff3", "customData": {} }]), json!([{ "data": "0x60015ff3" }])),
    ] {
        assert_eq!(result(method, &irregular), result(method, &regular), "{method}");
    }
    assert!(result("eth_feeHistory", &json!(["0x1", far]))["gasUsedRatio"][0].is_number());
    node.stop().await.expect("stopped");
}

#[tokio::test(flavor = "multi_thread")]
async fn impossible_arguments_are_refused() {
    let fixture = Fixture::new("impossible");
    let node = funded(&fixture).await;
    let (far, precompile) = ("0xffffff", format!("0x{:040x}", 0x805));
    let invalid = [
        ("eth_getLogs", json!([{ "fromBlock": "0x0", "blockHash": word(1) }]), "cannot specify both"),
        ("eth_getLogs", json!([{ "topics": [null, null, null, null, null] }]), "at most 4 topics"),
        ("eth_getLogs", json!([1]), "must be an object"),
        ("eth_newFilter", json!([{ "blockHash": word(1) }]), "only eth_getLogs"),
        ("eth_newFilter", json!([{ "fromBlock": "0x2", "toBlock": "0x1" }]), "fromBlock is after toBlock"),
        ("eth_getBalance", json!([&ALICE[..40]]), "0x followed by 40 hex digits"),
        ("eth_getBalance", json!([ALICE, "0x+1"]), "a block number must be"),
        ("eth_getBalance", json!([ALICE, { "blockNumber": "0x1", "blockHash": word(1) }]), "either"),
        ("eth_getBlockByNumber", json!(["latest", 1]), "true for full transactions"),
        ("eth_feeHistory", json!(["0x1", "latest", [50, 10]]), "ascending"),
        ("eth_feeHistory", json!(["0x1", "latest", [101]]), "0 to 100"),
        ("eth_call", json!([{ "data": "0x00", "input": "0x01" }]), "not equal"),
        ("eth_call", json!([{ "gasPrice": "0x0", "maxFeePerGas": "0x0" }]), "both gasPrice"),
        ("eth_call", json!([{}, null, null, { "number": "0x1" }]), "too many arguments"),
        ("eth_call", json!([{ "chainId": "0x1" }]), "chainId does not match"),
        ("eth_call", json!([{ "type": "0x4" }]), "type not supported"),
        ("eth_call", json!([{ "blobVersionedHashes": [word(1)] }]), "type not supported"),
        ("eth_call", json!([{}, null, { ALICE: { "balance": "0x1" } }]), "whole number of RAO"),
        (
            "eth_call",
            json!([{}, null, { ALICE: { "state": {}, "stateDiff": {} } }]),
            "both state and stateDiff",
        ),
        ("eth_call", json!([{}, null, { ALICE: { "movePrecompileToAddress": ALICE } }]), "only the fields"),
        ("eth_call", json!([{}, null, { precompile: { "code": "0x00" } }]), "precompile"),
    ];
    for (method, params, words) in invalid {
        assert_refused(&node, method, &params, -32602, words);
    }
    let failing = [
        ("eth_getLogs", json!([{ "blockHash": word(1) }]), "not found"),
        ("eth_getBalance", json!([ALICE, far]), "header not found"),
        ("eth_getFilterChanges", json!(["0x1"]), "filter not found"),
        ("eth_call", json!([{ "gas": "0x1" }]), "intrinsic gas too low"),
        ("eth_call", json!([{ "gasPrice": "0x1" }]), "less than block base fee"),
        ("eth_call", json!([{ "gasPrice": "0x2540be400" }]), "insufficient funds"),
        ("eth_estimateGas", json!([{ "to": ALICE, "value": "0x3b9aca00" }]), "insufficient funds"),
        ("eth_estimateGas", json!([{ "data": "0x5b5f56", "gas": "0x10000" }]), "exceeds allowance (65536)"),
        ("eth_sendTransaction", json!([{ "from": ALICE }]), "unknown account"),
    ];
    for (method, params, words) in failing {
        assert_refused(&node, method, &params, -32000, words);
    }
    assert_refused(&node, "eth_getProof", &json!([]), -32601, "the method eth_getProof does not exist");
    assert_refused(&node, "eth_subscribe", &json!(["newHeads"]), -32601, "notifications not supported");
    node.stop().await.expect("stopped");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_refused_transaction_has_the_words_of_go_ethereum() {
    let fixture = Fixture::new("refusals");
    let node = funded(&fixture).await;
    // The gap before its nonce keeps this transaction in the mempool.
    let hash = ask(&node, "eth_sendRawTransaction", &signed(1, |_| {}))["result"].clone();
    assert_eq!(ask(&node, "eth_sendRawTransaction", &signed(1, |_| {}))["result"], hash, "sent again");
    let waiting = ask(&node, "eth_getTransactionByHash", &json!([hash]))["result"].clone();
    assert_eq!((&waiting["nonce"], waiting.get("blockHash")), (&json!("0x1"), Some(&Value::Null)));
    let table = [
        (signed(1, |message| message.value = 1), "replacement transaction underpriced"),
        (signed(2_000, |_| {}), "nonce too high"),
        (
            signed(0, |message| message.value = 100 * GWEI * GWEI),
            "insufficient funds for gas * price + value",
        ),
        (signed(0, |message| message.max_fee = 1), "max fee per gas less than block base fee"),
        (
            signed(0, |message| message.max_priority_fee = 21 * GWEI),
            "priority fee per gas higher than max fee",
        ),
        (signed(0, |message| message.gas_limit = 20_999), "intrinsic gas too low"),
        (signed(0, |message| message.gas_limit = 1 << 40), "exceeds block gas limit"),
        (signed(0, |message| message.chain_id = 1), "invalid chain id"),
    ];
    for (params, words) in table {
        assert_refused(&node, "eth_sendRawTransaction", &params, -32000, words);
    }
    node.stop().await.expect("stopped");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_receipt_is_found_in_a_small_block_and_in_a_large_one() {
    let fixture = Fixture::new("receipts");
    let node = funded(&fixture).await;
    let client = node.client().expect("a client");
    let started = client.produce(Production::Manual, 0).await.expect("paused").started;
    client.wait_for_height(started).await.expect("the last block");

    let large = signed(1, |message| {
        message.input = vec![0; 10_000];
        message.gas_limit = 500_000;
    });
    for params in [signed(0, |_| {}), large] {
        let hash = ask(&node, "eth_sendRawTransaction", &params)["result"].clone();
        let receipt = || ask(&node, "eth_getTransactionReceipt", &json!([hash]));
        assert_eq!(receipt().get("result"), Some(&Value::Null));

        let height = client.status().await.expect("a status").height + 1;
        client.produce(Production::Manual, height).await.expect("one more block");
        client.wait_for_height(height).await.expect("that block");
        assert_eq!(receipt()["result"]["transactionHash"], hash);
    }
    node.stop().await.expect("stopped");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_node_keeps_a_limited_number_of_filters() {
    let fixture = Fixture::new("filters");
    let node = fixture.start().await;
    let install = || ask(&node, "eth_newBlockFilter", &json!([]))["result"].as_str().map(str::to_owned);
    let ids: Vec<String> = std::iter::from_fn(install).take(2_000).collect();
    assert_eq!(ids.len(), 1_024);
    assert_refused(&node, "eth_newFilter", &json!([{}]), -32005, "too many filters");
    let remove = || ask(&node, "eth_uninstallFilter", &json!([ids[0]]))["result"].clone();
    assert_eq!([remove(), remove()], [true, false]);
    assert!(install().is_some());
    node.stop().await.expect("stopped");
}

/// The JSON pointers of a value's parts.
fn pointers(value: &Value, own: &str) -> Vec<String> {
    let parts: Vec<(String, &Value)> = match value {
        Value::Array(items) => {
            items.iter().enumerate().map(|(index, item)| (index.to_string(), item)).collect()
        }
        Value::Object(fields) => fields.iter().map(|(name, field)| (name.clone(), field)).collect(),
        _ => Vec::new(),
    };
    let below = parts.iter().flat_map(|(name, part)| pointers(part, &format!("{own}/{name}")));
    below.chain([own.to_owned()]).collect()
}

#[tokio::test(flavor = "multi_thread")]
async fn fuzz_every_ethereum_method_answers_or_refuses() {
    let fixture = Fixture::new("fuzzed");
    let node = funded(&fixture).await;
    let requests = valid_requests(&node);
    let mut values = Vec::from_iter(
        [0, 1, 15, 16, 17, 32, 33, 40, 64, 65, 4_000]
            .map(|digits| Value::from(format!("0x{}", "f".repeat(digits)))),
    );
    values.extend([
        json!(null),
        json!(-1),
        json!(1e300),
        json!(u64::MAX),
        json!("0x0"),
        json!("é"),
        json!({}),
    ]);
    for (_, params) in &requests {
        values.extend(pointers(params, "").iter().filter_map(|pointer| params.pointer(pointer).cloned()));
    }
    let mut answered = 0;
    fuzz(1_500, |random| {
        let (method, mut params) = random.pick(&requests).cloned().expect("a request");
        for _ in 0..random.between(1, 2) {
            let pointer = random.pick(&pointers(&params, "")).cloned().expect("a part");
            let choices = if random.chance(50) { &values[..18] } else { &values[..] };
            *params.pointer_mut(&pointer).expect("a part") = random.pick(choices).cloned().expect("a value");
        }
        let answer = ask(&node, method, &params);
        let message = answer["error"]["message"].as_str().unwrap_or_default();
        assert!(message.len() < 1_000 && !message.starts_with("Broken"), "{method} {params}: {answer}");
        answered += usize::from(answer.get("result").is_some());
    });
    assert!(answered > 0 || std::env::var("TAONET_FUZZ_SEED").is_ok(), "no request got past the checks");
    node.stop().await.expect("stopped");
}

#[tokio::test(flavor = "multi_thread")]
async fn the_pending_block_has_the_waiting_transactions_and_no_mined_ones() {
    let fixture = Fixture::new("pending");
    let node = funded(&fixture).await;
    let client = node.client().expect("a client");
    let result = |method: &str, params: Value| {
        let mut answer = ask(&node, method, &params);
        assert!(answer["error"].is_null(), "{method}: {answer}");
        answer["result"].take()
    };

    let started = client.produce(Production::Manual, 0).await.expect("paused").started;
    client.wait_for_height(started).await.expect("the last block");
    let height = client.status().await.expect("a status").height + 1;
    let mined = result("eth_sendRawTransaction", signed(0, |_| {}));
    client.produce(Production::Manual, height).await.expect("one more block");
    client.wait_for_height(height).await.expect("that block");

    let waiting = result("eth_sendRawTransaction", signed(1, |_| {}));
    let _behind_a_gap = result("eth_sendRawTransaction", signed(3, |_| {}));

    let latest = result("eth_getBlockByNumber", json!(["latest", false]));
    let pending = result("eth_getBlockByNumber", json!(["pending", false]));
    assert_eq!(latest["transactions"], json!([mined]));
    assert_eq!(pending["transactions"], json!([waiting]));
    assert_eq!(pending["number"], format!("{:#x}", height + 1));
    assert_eq!(pending["parentHash"], latest["hash"]);
    assert_eq!(pending["hash"], Value::Null);

    assert_eq!(result("eth_getBlockByNumber", json!(["pending", true]))["transactions"][0]["hash"], waiting);
    assert_eq!(result("eth_getTransactionByBlockNumberAndIndex", json!(["pending", "0x0"]))["hash"], waiting);
    assert_eq!(result("eth_getBlockTransactionCountByNumber", json!(["pending"])), "0x1");
    assert_eq!(result("eth_getTransactionCount", json!([ALICE, { "blockNumber": "pending" }])), "0x2");
    assert_eq!(result("eth_getBlockReceipts", json!(["pending"])), Value::Null);
}
