//! What a whole network costs on this computer: real processes of the release binary, measured from outside.
//!
//! ```sh
//! cargo bench -p taonet-testnet --bench network            # a table
//! cargo bench -p taonet-testnet --bench network -- --json  # one JSON object
//! ```
//!
//! It takes about two minutes and never more than [`TIMEOUT`]. Every figure is the minimum, the median and the maximum
//! of several rounds. The load generator shares the computer with the four nodes, so other work affects the figures.
//! The report includes the load average before and after.
//!
//! 1. *signatures*: strict ed25519 verifications per second on one core, the floor under any transaction.
//! 2. *ready*: `taonet up -d` in an empty home, from the start of the binary to the same block 2 on four nodes; and
//!    until the whole command has ended, which is when eight neurons serve.
//! 3. *memory*: resident bytes of each process, as the kernel says: when the command has ended, after 200 blocks, and
//!    after the load.
//! 4. *cold start*: a new process of the binary, from outside, with its file in the system's cache.
//! 5. *transfers*: transactions per second through four nodes and how long each waits, at three depths. See
//!    [`taonet_testnet::load`].
//! 6. *binary*: the size of the file.

use serde::{Deserialize, Serialize};
use std::{
    fmt, fs,
    process::{Command, ExitCode, Stdio},
    time::{Duration, Instant},
};
use taonet_testnet::{
    load::{self, Length, Load, Mix, Outcome, Plan, Round, Spread, Target},
    network::{
        process::{Process, stop_all},
        record::Record,
    },
};
use tempfile::TempDir;
use tokio::time::timeout;

/// The binary that is measured.
const TAONET: &str = env!("CARGO_BIN_EXE_taonet");

/// The whole run ends after this time, whatever happens.
const TIMEOUT: Duration = Duration::from_secs(175);

/// Networks that are brought up, one after the other; the last one stays for the other figures.
const STARTS: usize = 5;

/// The height of the second memory measurement: ten epochs have run, and memory use has settled.
const SETTLED_HEIGHT: u64 = 200;

/// The number of accounts in addition to the development accounts.
const FURTHER_ACCOUNTS: usize = 200;

/// Blocks before the measurement, in which queues fill, and blocks that are measured.
const BLOCKS: Length = Length::Blocks { warm_up: 8, measured: 40 };

/// Transactions in flight per account: one, a few, and a long queue.
const DEPTHS: [usize; 3] = [1, 4, 16];

fn main() -> ExitCode {
    let json = std::env::args().any(|word| word == "--json");
    let runtime = match tokio::runtime::Builder::new_multi_thread().worker_threads(2).enable_all().build() {
        Ok(runtime) => runtime,
        Err(error) => return failed(&format!("no runtime: {error}")),
    };
    // When the run ends for any reason, dropping the network stops its processes.
    let outcome = runtime.block_on(async {
        tokio::select! {
            outcome = timeout(TIMEOUT, measure()) => outcome.unwrap_or_else(|_| Err("it took too long".into())),
            _ = tokio::signal::ctrl_c() => Err("stopped".into()),
        }
    });
    match outcome {
        Ok(report) if json => println!("{}", serde_json::json!(report)),
        Ok(report) => print!("{report}"),
        Err(error) => return failed(&error.to_string()),
    }
    ExitCode::SUCCESS
}

fn failed(why: &str) -> ExitCode {
    eprintln!("error: {why}\nwhat to try: taonet up, and if that works, this again on a quiet computer");
    ExitCode::FAILURE
}

async fn measure() -> Outcome<Report> {
    let load_before = load::load();
    let verifications = load::verifications(7);
    let (live, starts) = start_networks(STARTS)?;
    let mut memory = vec![Memory::of(&live.record, "ready")];
    let client = live.record.nodes[0].connect().await?;
    let cold = cold_start(&live)?;
    client.wait_for_height(SETTLED_HEIGHT).await?;
    memory.push(Memory::of(&live.record, "after 200 blocks"));
    let transfers = transfers(&live, verifications.median).await?;
    memory.push(Memory::of(&live.record, "after the load"));
    live.down()?;
    Ok(Report {
        cores: load::cores(),
        load_before,
        load_after: load::load(),
        verifications,
        starts,
        memory,
        cold,
        transfers,
        binary_bytes: std::fs::metadata(TAONET)?.len(),
    })
}

/// Each depth once, against the same network, which keeps its subnet and its neurons.
async fn transfers(live: &Live, verifications: f64) -> Outcome<Vec<Round>> {
    let (target, payers) = (Target::from(&live.record), Load::development_payers());
    let load = Load::prepare(target, &payers, FURTHER_ACCOUNTS, &Mix::default(), verifications).await?;
    let mut rounds = Vec::new();
    for depth in DEPTHS {
        rounds.push(load.run(Plan { depth, rate: None, length: BLOCKS }, &mut |_, _| {}).await?);
    }
    Ok(rounds)
}

/// A running network. Dropping it stops its processes and removes its folder.
struct Live {
    record: Record,
    home: TempDir,
}

/// How long networks took to come up, seconds.
#[derive(Debug, Serialize)]
struct Starts {
    /// From the start of the binary to the same block 2 on all nodes, as `taonet up --json` says.
    ready_s: Spread,
    /// Until the command has ended, at which point all neurons serve.
    serving_s: Spread,
}

/// What `taonet up -d --json` prints, as far as it matters here.
#[derive(Deserialize)]
struct Up {
    ready_s: f64,
    network: Record,
}

/// Starts `count` networks, one after the other, and leaves the last one running.
fn start_networks(count: usize) -> Outcome<(Live, Starts)> {
    let (mut ready, mut serving) = (Vec::new(), Vec::new());
    loop {
        let started = Instant::now();
        let (live, ready_s) = Live::up()?;
        serving.push(started.elapsed().as_secs_f64());
        ready.push(ready_s);
        if ready.len() >= count {
            return Ok((live, Starts { ready_s: Spread::of(ready), serving_s: Spread::of(serving) }));
        }
        live.down()?;
    }
}

impl Live {
    fn up() -> Outcome<(Live, f64)> {
        let home = TempDir::new()?;
        let output = taonet(&home)
            .args(["up", "-d", "--json", "--subnets", "tour"])
            .stderr(Stdio::inherit())
            .output()?;
        if !output.status.success() {
            return Err("taonet up failed".into());
        }
        let Up { ready_s, network } = serde_json::from_slice(&output.stdout)?;
        Ok((Live { record: network, home }, ready_s))
    }

    /// The binary, in the home of this network.
    fn command(&self) -> Command {
        taonet(&self.home)
    }

    /// Stops it as a user would, and checks that nothing is left.
    fn down(self) -> Outcome<()> {
        let stopped = self.command().arg("down").stdout(Stdio::null()).status()?;
        if stopped.success() && !self.record.is_running() { Ok(()) } else { Err("taonet down failed".into()) }
    }
}

impl Drop for Live {
    fn drop(&mut self) {
        stop_all(&self.record.processes());
    }
}

fn taonet(home: &TempDir) -> Command {
    let mut command = Command::new(TAONET);
    command.env("TAONET_HOME", home.path()).stdin(Stdio::null());
    command
}

/// The memory of a process. Resident bytes include the shared pages of the program; private ones are heap and stacks.
#[derive(Debug, Serialize)]
struct Usage {
    name: String,
    /// `node`, `validator` or `miner`.
    role: String,
    resident_bytes: u64,
    private_bytes: u64,
    /// The most that was ever resident.
    peak_bytes: u64,
}

/// All processes of a network at a moment.
#[derive(Debug, Serialize)]
struct Memory {
    when: &'static str,
    processes: Vec<Usage>,
}

impl Memory {
    fn of(record: &Record, when: &'static str) -> Memory {
        let nodes = record.nodes.iter().map(|node| (&node.name, "node", node.process));
        let neurons =
            record.neurons.iter().map(|neuron| (&neuron.name, neuron.role.as_str(), neuron.process));
        let all = nodes.chain(neurons);
        let processes = all.filter_map(|(name, role, process)| Some(usage(name, role, process?))).collect();
        Memory { when, processes }
    }
}

fn usage(name: &str, role: &str, process: Process) -> Usage {
    let status = fs::read_to_string(format!("/proc/{}/status", process.pid)).unwrap_or_default();
    let bytes = |field: &str| {
        let line = status.lines().find_map(|line| line.strip_prefix(field));
        let kilobytes = line.and_then(|line| line.trim().strip_suffix(" kB")?.parse::<u64>().ok());
        kilobytes.unwrap_or(0) * 1_024
    };
    Usage {
        name: name.to_owned(),
        role: role.to_owned(),
        resident_bytes: bytes("VmRSS:"),
        private_bytes: bytes("RssAnon:"),
        peak_bytes: bytes("VmHWM:"),
    }
}

/// Processes per figure.
const RUNS: usize = 20;

/// Milliseconds from the start of a process to its end, seen from outside.
#[derive(Debug, Serialize)]
struct Cold {
    /// `taonet --version`: nothing but the start.
    version_ms: Spread,
    /// `taonet query status --json`: finds the network, connects to a node, asks, prints.
    status_ms: Spread,
}

/// Measures against a running network.
fn cold_start(live: &Live) -> Outcome<Cold> {
    let times = |words: &[&str]| (0..RUNS).map(|_| once(live, words)).collect::<Outcome<Vec<f64>>>();
    let version = times(&["--version"])?;
    let status = times(&["query", "status", "--json"])?;
    Ok(Cold { version_ms: Spread::of(version), status_ms: Spread::of(status) })
}

fn once(live: &Live, words: &[&str]) -> Outcome<f64> {
    let mut command = live.command();
    command.args(words).stdout(Stdio::null());
    let started = Instant::now();
    let status = command.status()?;
    let milliseconds = started.elapsed().as_secs_f64() * 1e3;
    if status.success() { Ok(milliseconds) } else { Err(format!("taonet {} failed", words.join(" ")).into()) }
}

/// What the whole run measured.
#[derive(Debug, Serialize)]
struct Report {
    cores: usize,
    load_before: f64,
    load_after: f64,
    /// Strict signature verifications per second on one core.
    verifications: Spread,
    starts: Starts,
    memory: Vec<Memory>,
    cold: Cold,
    transfers: Vec<Round>,
    binary_bytes: u64,
}

const MIB: f64 = 1024.0 * 1024.0;

impl fmt::Display for Report {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Report { cores, load_before, load_after, .. } = self;
        writeln!(f, "{cores} cores; load before {load_before:.1}, after {load_after:.1}")?;
        writeln!(f, "binary: {:.1} MB\n", self.binary_bytes as f64 / 1e6)?;
        writeln!(f, "{:<46} {:>10} {:>10} {:>10}", "", "min", "median", "max")?;
        row(f, "signatures checked per second on one core", self.verifications, 0)?;
        row(f, "up: four nodes agree on block 2, s", self.starts.ready_s, 2)?;
        row(f, "up -d: eight neurons serve, command ended, s", self.starts.serving_s, 2)?;
        row(f, "taonet --version, ms", self.cold.version_ms, 1)?;
        row(f, "taonet query status --json, ms", self.cold.status_ms, 1)?;
        self.memory.iter().try_for_each(|memory| show_memory(f, memory))?;
        self.transfers.iter().try_for_each(|round| writeln!(f, "\ntransfers, {round}"))
    }
}

fn row(f: &mut fmt::Formatter<'_>, name: &str, spread: Spread, decimals: usize) -> fmt::Result {
    writeln!(f, "{name:<46} {spread:.decimals$}")
}

fn show_memory(f: &mut fmt::Formatter<'_>, memory: &Memory) -> fmt::Result {
    writeln!(f, "\nmemory {}, MiB", memory.when)?;
    for role in ["node", "validator", "miner"] {
        let of_role = || memory.processes.iter().filter(|process| process.role == role);
        let count = of_role().count();
        let mib = |bytes: u64| bytes as f64 / MIB;
        let resident = Spread::of(of_role().map(|process| mib(process.resident_bytes)));
        let private = Spread::of(of_role().map(|process| mib(process.private_bytes)));
        row(f, &format!("  {count} × {role}, resident"), resident, 1)?;
        row(f, &format!("  {count} × {role}, of it private"), private, 1)?;
    }
    Ok(())
}
