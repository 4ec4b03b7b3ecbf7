//! Tests that instant blocks wait for no slot, that a receipt outlives a crash, and that a revert restarts nothing.
//! `testnet/tests/sdk/test_port.py` does the same with extrinsics and subscriptions.

use crate::support::home::{Home, nodes, number, run, text, until};
use serde_json::{Value, json};
use std::{
    fs,
    io::{Read, Write},
    net::TcpStream,
};
use taonet_api::Client;
use taonet_chain::{
    Call, Hash, Keypair,
    contracts::{self, Message},
    ethereum::{Address, DEV_CHAIN_ID, DEV_KEYS},
};
use taonet_orchestrator::base::Process;
use taonet_subnets::amount::Tao;

/// Starts a network with instant blocks and slots of an hour. A block that waited for its slot would hang the test.
fn up(home: &Home, options: &str) -> Vec<Value> {
    let network = &run(home, &format!("up -d --subnets tour --bare --blocks 3600s {options}"))["network"];
    home.json(&["--json", "dev", "blocks", "instant"]);
    nodes(network)
}

/// Kills all nodes at once, and starts them again.
fn crash(home: &Home) {
    let process = |node: &Value| serde_json::from_value(node["process"].clone()).expect("a process");
    let record = fs::read_dir(home.0.path()).expect("a folder").flatten().map(|entry| entry.path());
    let record = record.filter_map(|dir| fs::read(dir.join("network.json")).ok()).next().expect("a record");
    let all: Vec<Process> =
        nodes(&serde_json::from_slice(&record).expect("JSON")).iter().map(process).collect();
    for process in &all {
        process.signal(rustix::process::Signal::KILL);
    }
    assert!(all.iter().all(Process::kill));
    home.json(&["--json", "restart", "all"]);
}

fn ethereum(node: &Value, method: &str, param: &Value) -> Value {
    let body = json!({ "jsonrpc": "2.0", "id": 1, "method": method, "params": [param] }).to_string();
    let mut socket = TcpStream::connect(text(node, "rpc").trim_start_matches("http://")).expect("connected");
    let head = "POST / HTTP/1.1\r\nhost: localhost\r\ncontent-type: application/json\r\nconnection: close";
    write!(socket, "{head}\r\ncontent-length: {}\r\n\r\n{body}", body.len()).expect("sent");
    let mut answer = String::new();
    socket.read_to_string(&mut answer).expect("an answer");
    let answer: Value = serde_json::from_str(answer.split_once("\r\n\r\n").expect("a body").1).expect("JSON");
    answer.get("result").unwrap_or_else(|| panic!("{method}: {answer}")).clone()
}

/// Sends an Ethereum transfer, and returns its receipt.
fn pay(node: &Value, nonce: u64) -> Value {
    let (chain_id, to, max_fee) = (DEV_CHAIN_ID, Some(Address([7; 20])), 20_000_000_000);
    let message = Message { chain_id, to, gas_limit: 30_000, max_fee, ..Message::default() };
    let raw =
        contracts::sign(Hash::from_hex(DEV_KEYS[0].1).expect("a key").0, nonce, message).expect("a key");
    let hash = ethereum(node, "eth_sendRawTransaction", &format!("0x{}", hex::encode(raw)).into());
    let receipt = || ethereum(node, "eth_getTransactionReceipt", &hash);
    until("the receipt comes", || !receipt().is_null());
    receipt()
}

#[test]
#[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
fn exhaustive_a_receipt_comes_before_its_slot_and_outlives_the_killing_of_all_nodes() {
    for options in ["--nodes 1", "--nodes 4", "--nodes 1 --no-sync", "--nodes 4 --no-sync"] {
        let home = Home::new();
        let first = &up(&home, options)[0];
        let receipts = [0, 1, 2].map(|nonce| pay(first, nonce));
        crash(&home);
        for receipt in receipts {
            assert_eq!(receipt["status"], "0x1");
            assert_eq!(ethereum(first, "eth_getTransactionReceipt", &receipt["transactionHash"]), receipt);
        }
        (0..3).for_each(|_| drop(home.json(&["--json", "dev", "fund", "//Zed", "1"])));
        crash(&home);
        assert_eq!(number(&home.json(&["--json", "wallet", "balance", "//Zed"]), "balance"), 3_000_000_000);
    }
}

#[test]
#[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
fn exhaustive_a_revert_keeps_the_links_and_gossip_spreads_the_same_transaction_again() {
    let home = Home::new();
    let all = up(&home, "--nodes 4 --no-sync");
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().expect("a runtime");
    let kept = home.json(&["--json", "dev", "checkpoint", "start"]);
    let logs =
        || Vec::from_iter(all.iter().map(|node| fs::read_to_string(text(node, "log")).expect("a log")));
    runtime.block_on(async {
        let mut clients = Vec::new();
        for node in &all {
            clients.push(Client::connect(text(node, "rpc")).await.expect("it answers"));
        }
        let alice = Keypair::from_uri("//Alice").expect("a key");
        let call = Call::Transfer { to: Keypair::from_seed([7; 32]).account(), amount: Tao::whole(1) };
        let transfer = clients[0].signer(alice).sign(call).await.expect("signed");
        let height = number(&kept, "height") + 1;
        for client in &clients {
            let id = client.submit(&transfer).await.expect("it is new on this branch");
            let executed = client.wait_for_transaction(&id, height).await.expect("executed");
            // If the proposer had not got the transaction, it would be in no block of this height.
            assert_eq!(executed.height, height);
            let mut heads = client.heads(None).await.expect("a stream");
            home.json(&["--json", "dev", "revert", "start"]);
            assert!(heads.message().await.is_err(), "a stream cannot take blocks back, so it must end");
            assert_eq!(client.status().await.expect("it answers").hash, text(&kept, "hash"));
        }
    });
    assert!(
        logs().iter().all(|log| !log.contains("disconnected") && !log.contains("refused")),
        "{:?}",
        logs()
    );
    crash(&home);
    for node in home.json(&["--json", "dev", "blocks"]).as_array().expect("a list") {
        assert_eq!((number(node, "branch"), &node["hash"]), (4, &kept["hash"]));
    }
    assert_eq!(
        number(&home.json(&["--json", "dev", "fund", "//Zed", "1"]), "height"),
        number(&kept, "height") + 1
    );
}
