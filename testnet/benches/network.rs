//! Benchmarks whole networks of four nodes through the command line. All nodes and neurons are real processes.
//!
//! The benchmark takes about three minutes and prints rows for the result table of `make bench`. The load generator
//! runs on the same computer as the nodes.
//!
//! With the argument `contracts`, the benchmark instead measures block times while the default network runs the most
//! expensive contracts. That takes about five minutes. Further arguments filter the contracts by a part of their name.

#[allow(dead_code, reason = "the chain's tests use the rest")]
#[path = "../../chain/tests/fuzz/wallet.rs"]
mod wallet;

use serde_json::Value;
use std::{
    fs,
    process::{Child, Command, Stdio},
    time::{Instant, UNIX_EPOCH},
};
use taonet_api::{ApiError, client::Client};
use taonet_chain::{
    Event, Transaction,
    contracts::{Message, decode},
    ledger::params::Limits,
};
use taonet_orchestrator::tools::load::Spread;
use tempfile::TempDir;

/// The number of blocks in a day, at four blocks per second.
const DAY: u32 = 345_600;

/// A day's blocks are mined in this many batches. The block rate is measured for each batch.
const PARTS: u32 = 8;

/// For each contract, this many consecutive blocks are filled with calls to the contract.
const FULL_BLOCKS: usize = 8;

/// A running network, which is shut down on drop.
struct Network {
    home: TempDir,
    /// The JSON output of `taonet up`.
    up: Value,
}

impl Network {
    /// Starts a network with this `taonet` command, and waits for its first epoch.
    fn up(command: &str) -> Network {
        let mut network = Network { home: TempDir::new().expect("a folder"), up: Value::Null };
        network.up = network.run(command);
        network.run("query block 21 --wait");
        network
    }

    fn start(&self, command: &str) -> Child {
        let mut taonet = Command::new(env!("CARGO_BIN_EXE_taonet"));
        taonet.env("TAONET_HOME", self.home.path()).args(["--json", "--quiet"]).args(command.split(' '));
        taonet.stdin(Stdio::null()).stdout(Stdio::piped()).spawn().expect("the program starts")
    }

    fn run(&self, command: &str) -> Value {
        let output = self.start(command).wait_with_output().expect("the program ends");
        assert!(output.status.success(), "`taonet {command}` failed");
        serde_json::from_slice(&output.stdout).expect("JSON")
    }

    /// The highest resident memory of any node, in MiB.
    fn memory(&self) -> f64 {
        let of_node = |node: &Value| {
            let status = fs::read_to_string(format!("/proc/{}/status", node["process"]["pid"])).ok()?;
            let line = status.lines().find_map(|line| line.strip_prefix("VmRSS:"))?;
            line.trim().strip_suffix(" kB")?.parse::<f64>().ok()
        };
        let nodes = self.up["network"]["nodes"].as_array().expect("nodes");
        Spread::of(nodes.iter().map(|node| of_node(node).expect("the node runs"))).max / 1_024.0
    }
}

impl Drop for Network {
    fn drop(&mut self) {
        // The result can be ignored, because the command prints any failure to stderr.
        let _ = self.start("down").wait_with_output();
    }
}

fn main() {
    let words = Vec::from_iter(std::env::args().skip(1).filter(|word| word != "--bench"));
    if let Some((_, names)) = words.split_first().filter(|(first, _)| *first == "contracts") {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().expect("a runtime");
        return runtime.block_on(contracts(&Network::up("up -d"), names)).expect("the node answers");
    }
    transfers(&Network::up("up -d --bare"));
    a_day(&Network::up("up -d"));
}

async fn contracts(network: &Network, names: &[String]) -> Result<(), ApiError> {
    network.run(&format!("dev fund {} 100000", wallet::me()));
    let client = Client::connect(network.up["ethereum"]["url"].as_str().expect("a URL")).await?;
    let (genesis, limits) = (client.raw_block(1).await?.committed.block.header.genesis, Limits::default());
    let mut nonces = 0..;
    let mut sign = |message| {
        decode(genesis, &limits, &wallet::raw(nonces.next().expect("a nonce"), message)).expect("it decodes")
    };
    println!(
        "| contract | ms between blocks, median | longest | final later by ms, median | most |\n|---|---|---|---|---|"
    );
    let (_, usual) = time_blocks(&client, &[]).await?;
    for (name, code, input) in wallet::worst_contracts() {
        if !names.is_empty() && !names.iter().any(|part| name.contains(part)) {
            continue;
        }
        let id = client.submit(&sign(wallet::creation(&code))).await?;
        let deployed = client.wait_for_transaction(&id, client.last_block().await?.height + 20).await?;
        let to =
            client.raw_block(deployed.into_result()?.height).await?.events.iter().find_map(
                |event| match event {
                    Event::ContractCreated { address, .. } => Some(*address),
                    _ => None,
                },
            );
        // The call takes 95 % of a block's gas. The other 5 % are left for the transactions that set weights. Without
        // that room, the call would be delayed to a later block.
        let message =
            Message { gas_limit: limits.block_gas() / 20 * 19, value: 1, ..wallet::message(to, input) };
        let (interval, wait) =
            time_blocks(&client, &[(); FULL_BLOCKS].map(|()| sign(message.clone()))).await?;
        let (later, most) = (wait.median - usual.median, wait.max - usual.median);
        println!("| {name} | {:.0} | {:.0} | {later:.0} | {most:.0} |", interval.median, interval.max);
    }
    Ok(())
}

/// Times the blocks that contain `transactions`, or the next blocks if the slice is empty. Both durations start at a
/// block's timestamp. The first ends at the next block's timestamp. The second ends when a client learns that the block
/// is final. Timestamps can run ahead of the computer's clock, so only differences of the second have a meaning.
async fn time_blocks(client: &Client, transactions: &[Transaction]) -> Result<(Spread, Spread), ApiError> {
    let (mut heads, mut before) = (client.heads(None).await?, None);
    for transaction in transactions {
        client.submit(transaction).await?;
    }
    let (mut intervals, mut waits) = (Vec::new(), Vec::new());
    while intervals.len() < FULL_BLOCKS {
        let height = heads.message().await?.expect("the node runs").height;
        let now = UNIX_EPOCH.elapsed().expect("a clock").as_millis() as f64;
        let block = client.raw_block(height).await?.committed.block;
        let start = block.header.timestamp_ms as f64;
        intervals.extend(before.take().map(|before: f64| start - before));
        if transactions.is_empty() || block.transactions.iter().any(|one| transactions.contains(one)) {
            waits.push(now - start);
            before = Some(start);
        }
    }
    Ok((Spread::of(intervals), Spread::of(waits)))
}

fn transfers(network: &Network) {
    let round = &network.run("load --seconds 20 --depth 8")["round"];
    let [rate, wait] = ["per_second", "wait_p99_ms"].map(|name| round[name].as_f64().expect("a number"));
    println!("| transfers through four nodes | | {rate:.0} a second, 99 % final in {wait:.0} ms |");
}

fn a_day(network: &Network) {
    let (blocks, fresh, mut rates) = (f64::from(DAY / PARTS), network.memory(), Vec::new());
    for part in 1..=PARTS {
        eprintln!("mining a day: part {part} of {PARTS}");
        let start = Instant::now();
        network.run(&format!("dev warp --blocks {blocks}"));
        rates.push(blocks / start.elapsed().as_secs_f64());
    }
    for node in network.up["network"]["nodes"].as_array().expect("nodes") {
        let log = fs::read_to_string(node["log"].as_str().expect("a path")).expect("a log");
        assert!(!log.contains("from a snapshot"), "{} did not execute every block", node["name"]);
    }
    let (rate, night) = (Spread::of(rates).median, network.memory());
    println!("| mined blocks of the default network | | {rate:.0} a second |");
    println!("| memory of a node, new and after the blocks of a day | | {fresh:.0} and {night:.0} MiB |");
}
