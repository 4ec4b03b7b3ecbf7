//! The record of an account's calls, on real nodes. `testnet/tests/sdk/test_calls.py` has those of the SDK.

use crate::support::home::{Home, nodes, number, run, said, text, until};
use serde_json::{Value, json};
use std::fs;
use taonet_api::{ApiError, Client};
use taonet_chain::{AccountId, BatchMode, Body, Call, Inner, Keypair, ProxyType, Transaction};
use taonet_subnets::amount::Tao;

/// A network whose blocks are made on request. Its neurons have no processes.
fn up(home: &Home, authorities: usize, params: &str) -> Vec<Value> {
    let file = home.0.path().join("subnet.toml");
    let neurons = "validators = [{ name = \"judge\", stake = 10000, command = false }]\n\
                   miners = [{ name = \"one\", command = false }]";
    let setup = format!(
        "[network]\nauthorities = {authorities}\n[[subnet]]\nname = \"s\"\nparams = {{ {params} }}\n{neurons}"
    );
    fs::write(&file, setup).expect("written");
    let network = home.up(&["--setup", &file.to_string_lossy(), "--blocks", "manual"]);
    nodes(&network)
}

/// Each call of an answer as `call result error`.
fn rows(answer: &Value) -> Vec<String> {
    let row = |one: &Value| {
        let error = one["error"]["name"].as_str().unwrap_or_default();
        format!("{} {} {error}", text(one, "call"), text(one, "result")).trim().to_owned()
    };
    answer["calls"].as_array().expect("a list").iter().map(row).collect()
}

fn account(uri: &str) -> AccountId {
    Keypair::from_uri(uri).expect("a URI").account()
}

/// Signs a call, lets `change` alter the body, and hands it to a node.
fn submit(node: &Value, uri: &str, call: Call, change: impl FnOnce(&mut Body)) -> Result<(), ApiError> {
    tokio::runtime::Runtime::new().expect("a runtime").block_on(async {
        let (client, key) =
            (Client::connect(text(node, "rpc")).await?, Keypair::from_uri(uri).expect("a URI"));
        let mut body = client.signer(key.clone()).sign(call).await?.body;
        change(&mut body);
        client.submit(&Transaction::sign(&key, body)).await.map(drop)
    })
}

fn pay(tao: u64) -> Call {
    Call::Transfer { to: account("//Zed"), amount: Tao::whole(tao) }
}

#[test]
fn a_commit_has_its_reveal_and_explain_names_a_refusal_until_it_is_corrected() {
    let home = Home::new();
    up(&home, 1, "tempo = 10, commit_reveal_enabled = true, weights_version_key = 7");
    run(&home, "dev warp --epochs 1");
    for version in [7, 8, 9] {
        run(
            &home,
            &format!("weights set -k judge -u 1 --uids 1 --weights 1 --version-key {version} --no-wait"),
        );
        if version == 7 {
            run(&home, "dev set-param 1 weights_version_key 8");
        }
        run(&home, "dev warp --epochs 1");
        if version != 9 {
            // A commit is revealed three blocks after the epoch.
            run(&home, "dev mine 3");
        }
    }
    let answer = run(&home, "calls judge");
    let results = ["failed_at_reveal IncorrectWeightVersionKey", "revealed", "committed"];
    assert_eq!(rows(&answer), results.map(|result| format!("commit_timelocked_weights {result}")));
    let [failed, revealed, hidden] = [0, 1, 2].map(|index| &answer["calls"][index]);
    assert_eq!(
        [failed, revealed, hidden].map(|one| one["arguments"]["version_key"].as_u64()),
        [Some(7), Some(8), None]
    );
    assert_eq!(number(failed, "reveal_block") + 1, number(revealed, "block"));
    assert_eq!([&failed["counted_in"], &revealed["counted_in"]], [&Value::Null, &revealed["reveal_block"]]);
    let older = run(&home, &format!("calls judge --last 1 --until {}", revealed["block"]));
    assert_eq!((&older["calls"], &older["is_cut"]), (&json!([revealed]), &json!(true)));

    // A commit that is still hidden has corrected nothing yet.
    let explained =
        said(&home.taonet(&["explain", "neuron", "judge", "--block", &revealed["block"].to_string()]));
    assert!(explained.contains("failed when revealed"), "{explained}");
    assert_eq!(run(&home, "explain neuron judge")["first_refusal"], Value::Null);
    assert_eq!(run(&home, "explain neuron one")["first_refusal"], Value::Null);
}

#[test]
fn the_calls_in_batches_and_proxies_have_their_own_results() {
    let home = Home::new();
    let node = &up(&home, 1, "tempo = 10")[0];
    let inner = |call| Inner::nested(call).expect("not too deep");
    let batch = |mode, calls: Vec<Call>| Call::Batch { calls: calls.into_iter().map(inner).collect(), mode };
    let for_bob = |call| Call::Proxy { real: account("//Bob"), force_proxy_type: None, call: inner(call) };
    let grant = Call::AddProxy { delegate: account("//Eve"), proxy_type: ProxyType::Any, delay: 0 };
    let mixed = || vec![pay(1), pay(9_000_000), pay(1)];
    submit(node, "//Bob", grant, |_| {}).expect("accepted");
    run(&home, "dev mine 1");
    for call in [
        batch(BatchMode::Force, vec![for_bob(pay(9_000_000)), pay(9_000_000), for_bob(pay(1))]),
        for_bob(batch(BatchMode::Stop, mixed())),
        batch(BatchMode::All, mixed()),
    ] {
        submit(node, "//Eve", call, |_| {}).expect("accepted");
    }
    let (good, bad, skipped) =
        ("transfer executed", "transfer failed InsufficientBalance", "transfer skipped");
    assert_eq!(rows(&run(&home, "calls bob"))[1..], ["transfer waiting"; 5]);
    run(&home, "dev mine 1");
    assert_eq!(rows(&run(&home, "calls eve")), [bad, bad, good, good, bad, skipped, bad, bad, bad]);
    let of_bob = run(&home, &format!("calls {}", account("//Bob")));
    assert_eq!(rows(&of_bob), ["add_proxy executed", bad, good, good, bad, skipped]);
    assert_eq!(of_bob["calls"][3]["within"], json!(["proxy", "batch"]));
    assert_eq!(of_bob["calls"][3]["signer"], json!(account("//Eve")));
}

#[test]
fn refusals_come_from_all_nodes_and_the_record_says_where_it_begins() {
    let home = Home::new();
    let all = up(&home, 2, "tempo = 10");
    run(&home, "dev checkpoint start");
    let bad = format!("weights set -k judge -u 1 --uids 200 --weights 1 --rpc {}", text(&all[1], "rpc"));
    (0..3).for_each(|_| assert!(!home.taonet(&Vec::from_iter(bad.split(' '))).status.success()));
    let height = number(&run(&home, "calls judge"), "height");
    let after_a_gap = |body: &mut Body| (body.nonce, body.valid_until) = (body.nonce + 5, height + 2);
    submit(&all[0], "//Bob", pay(1), after_a_gap).expect("accepted");
    assert_eq!(rows(&run(&home, "calls bob")), ["transfer waiting"]);
    run(&home, "dev mine 3");
    submit(&all[0], "//Bob", pay(1), |_| {}).expect("accepted");
    run(&home, "dev mine 4");
    assert_eq!(rows(&run(&home, "calls bob")), ["transfer dropped Expired", "transfer executed"]);
    let answer = run(&home, "calls judge");
    assert_eq!(rows(&answer), ["set_weights refused UidVecContainInvalidOne"]);
    assert_eq!((number(&answer["calls"][0], "count"), number(&answer["calls"][0], "block")), (3, height + 1));
    let log = || fs::read_to_string(text(&all[1], "log")).expect("a log");
    until("the log has the count", || log().contains(&format!("judge, 3 times since block {}", height + 1)));
    assert_eq!(log().matches("UidVecContainInvalidOne").count(), 2, "{}", log());

    run(&home, "kill n1");
    assert_eq!(run(&home, "calls judge")["unreachable"], json!(["n1"]));
    run(&home, "restart n1");
    let answer = run(&home, "calls judge");
    assert!(rows(&answer).is_empty() && number(&answer, "refusals_from") > height + 1, "{answer}");
    run(&home, "dev revert start");
    run(&home, "dev mine 12");
    let answer = run(&home, "calls bob");
    assert_eq!((rows(&answer).len(), number(&answer, "refusals_from")), (0, height + 1), "{answer}");
}

#[test]
fn a_program_has_its_connections_and_the_calls_that_a_fault_has_failed() {
    let home = Home::new();
    home.up_in_real_time(&[]);
    run(&home, "net link val-a --fail-next 1");
    let has_failed = || {
        rows(&run(&home, "calls val-a --last 1000"))
            .iter()
            .any(|row| row.ends_with("refused FailedOnRequest"))
    };
    until("the fault has failed a call", has_failed);
    let connection = &run(&home, "calls val-a")["connection"];
    assert!(number(connection, "connections") > 0 && connection["requests_per_second"].as_f64() > Some(0.0));
    assert_eq!(run(&home, "calls bob")["connection"], Value::Null);
}

#[test]
fn calls_outlive_the_empty_blocks() {
    let home = Home::new();
    let node = &up(&home, 1, "tempo = 360")[0];
    submit(node, "//Bob", pay(1), |_| {}).expect("accepted");
    run(&home, "dev mine 1");
    let answer = run(&home, "calls bob");
    assert_eq!((rows(&answer).len(), number(&answer, "first_block")), (1, 1));
    run(&home, "dev mine 2");
    let printed = said(&home.taonet(&["calls", "bob", "--since", "3"]));
    assert!(
        printed.contains("Blocks before 3 are not shown") && !printed.contains("history starts"),
        "{printed}"
    );
    run(&home, "dev mine 12100");
    let answer = run(&home, "calls bob");
    assert_eq!((rows(&answer).len(), number(&answer, "first_block")), (1, 1));
}
