//! Subnets that learn, paid answers and the gateway, on real processes.

use crate::home::{Home, TAONET, interrupt, number, text};
use serde_json::{Value, json};
use std::{
    io::{BufRead, BufReader, Read, Write},
    net::TcpStream,
    process::{Command, Stdio},
};

fn run(home: &Home, line: &str) -> Value {
    home.json(&line.split(' ').chain(["--json"]).collect::<Vec<_>>())
}

/// The incentives of a subnet's three miners.
fn incentives(home: &Home, netuid: u16) -> [u64; 3] {
    let metagraph = run(home, &format!("query metagraph {netuid}"));
    [2, 3, 4].map(|uid| number(&metagraph["neurons"][uid], "incentive"))
}

fn collected(home: &Home, netuid: u16, miner: &str) -> u64 {
    number(&run(home, &format!("channel show -u {netuid} -H //{miner}")), "collected")
}

/// Each network has its own genesis, and so its own seeds.
#[test]
fn incentive_follows_skill_on_every_subnet() {
    let homes = [Home::new(), Home::new()];
    for home in &homes {
        home.up(&["--nodes", "1", "--subnets", "text,hear,see,health"]);
    }
    let mut sums = [[0; 3]; 4];
    for height in [45, 65, 85] {
        for home in &homes {
            run(home, &format!("query block {height} --wait"));
            for (netuid, sums) in (1..).zip(&mut sums) {
                sums.iter_mut().zip(incentives(home, netuid)).for_each(|(sum, incentive)| *sum += incentive);
            }
        }
    }
    let log = |name| String::from_utf8_lossy(&homes[0].taonet(&["logs", name]).stdout).into_owned();
    assert!(log("text-3").contains("text-3 earns"), "{}", log("text-3"));
    assert!(sums.iter().all(|[baseline, good, best]| *baseline == 0 && good.min(best) > &0), "{sums:?}");
    // On `health`, the two better methods are too close to rank in every run.
    assert!(sums[..3].iter().all(|[_, good, best]| best > good), "{sums:?}");
}

#[test]
fn a_customer_pays_for_answers_before_and_after_a_revert_and_gets_the_rest_back() {
    let home = Home::new();
    home.up(&["--nodes", "2", "--subnets", "see", "--blocks", "100ms"]);
    run(&home, "dev checkpoint unpaid");
    run(&home, "ask see");
    run(&home, "dev revert unpaid");
    // The miners find their nodes again, which a purchase by a validator shows.
    let mut events = Command::new(TAONET);
    events.args(["query", "events", "--name", "PaymentCollected"]).env("TAONET_HOME", home.0.path());
    let mut events = events.stdout(Stdio::piped()).spawn().expect("taonet runs");
    BufReader::new(events.stdout.take().expect("piped")).lines().next().expect("an event").expect("text");
    events.wait().expect("it ends with its reader");

    let asked = run(&home, "ask see --miners 1 --wait");
    let purchase = &asked["purchases"][0];
    assert_eq!(purchase["voucher"]["total"], 1_000_000, "the total before the revert is void: {asked}");
    assert!(
        asked["subnets"][0]["collected_at"].is_u64() && number(&asked["subnets"][0], "alpha") > 0,
        "{asked}"
    );
    let miner = format!("see-{}", number(purchase, "uid") - 1);
    assert_eq!(collected(&home, 1, &miner), 1_000_000);

    let close = format!("channel close -u 1 -H //{miner}");
    run(&home, &close);
    run(&home, "dev warp --epochs 3");
    assert!(run(&home, &close).to_string().contains("99000000"));
}

#[test]
fn the_gateway_sells_to_programs_and_not_to_web_pages() {
    let home = Home::new();
    home.up(&[
        "--nodes",
        "1",
        "--subnets",
        "text",
        "--run",
        "text-2=taonet miner --endpoint http://127.0.0.1:1",
    ]);
    run(&home, "query block 41 --wait");
    assert_eq!(incentives(&home, 1), [0, 0, 65_535], "a model that fails costs only its own miner");

    let mut gateway = Command::new(TAONET);
    gateway.args(["gateway", "--listen", "127.0.0.1:0", "--json"]).env("TAONET_HOME", home.0.path());
    let mut gateway = gateway.stdout(Stdio::piped()).stderr(Stdio::null()).spawn().expect("taonet runs");
    let line = BufReader::new(gateway.stdout.take().expect("piped")).lines().next().expect("a line");
    let started: Value = line.expect("text").parse().expect("JSON");
    let address = text(&started, "url").trim_start_matches("http://").trim_end_matches("/v1");
    let post = |headers: &str, model: &str, stream: bool| {
        let messages = json!([{ "role": "user", "content": "Off with her ___!" }]);
        let body = json!({ "model": model, "stream": stream, "messages": messages }).to_string();
        let head =
            format!("POST /v1/chat/completions HTTP/1.1\r\n{headers}\r\ncontent-length: {}", body.len());
        let (mut socket, mut response) = (TcpStream::connect(address).expect("it listens"), String::new());
        socket.write_all(format!("{head}\r\n\r\n{body}").as_bytes()).expect("sent");
        socket.read_to_string(&mut response).expect("a response");
        response
    };
    let table = [
        (post("host: localhost", "text", false), "200", r#""message":{"content":"head""#),
        (post("host: localhost", "1", true), "200", "data: [DONE]"),
        (post("host: localhost", "gpt", false), "404", "Name one of: text"),
        (post("host: localhost", "text+1", false), "400", "named twice"),
        (post("host: localhost\r\norigin: https://example.org", "text", false), "401", "web page"),
        (post("host: example.org", "text", false), "401", "web page"),
    ];
    interrupt(&gateway);
    assert!(gateway.wait().expect("it ends").success());
    for (response, status, part) in table {
        assert!(response.starts_with(&format!("HTTP/1.1 {status}")) && response.contains(part), "{response}");
    }
    assert!(!home.taonet(&["gateway", "--listen", "0.0.0.0:0"]).status.success(), "it needs an API key");
}
