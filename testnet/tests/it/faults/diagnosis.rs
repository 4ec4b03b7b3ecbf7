//! Plants faults in real networks. Each must be named by `taonet status`, and fixed by the remedy that it prints.
//! Sound networks must stay well.

use crate::{
    faults::accidents::{kill, mining},
    network::{
        resume::{column, status},
        time::go_back_alone,
    },
    support::home::{Home, TAONET, nodes, number, refused, run, text, until},
};
use serde_json::{Value, json};
use std::{
    env, fs,
    io::{Read, Write},
    net::TcpStream,
    path::{Path, PathBuf},
    process::{Command, Output, Stdio},
    time::UNIX_EPOCH,
};
use taonet_api::{
    Client,
    proto::{Production, mine_request::Until},
};
use taonet_chain::Network;
use taonet_consensus::{Incoming, Replica, Timer};
use taonet_node::{NodeConfig, store::RocksStore};

const TRANSFER: &str = "wallet transfer -k //Alice -y --to //Zed --amount 1";

struct Net {
    home: Home,
    record: Value,
}

impl Net {
    fn up(options: &str) -> Net {
        let home = Home::new();
        let record = run(&home, &format!("up -d --name a --no-sync {options}"))["network"].clone();
        Net { home, record }
    }

    fn run(&self, line: &str) -> Value {
        run(&self.home, line)
    }

    fn rpc(&self, node: usize) -> String {
        text(&nodes(&self.record)[node], "rpc").to_owned()
    }

    fn file(&self, path: &str) -> PathBuf {
        self.home.0.path().join("a").join(path)
    }

    fn edit(&self, path: &str, old: &str, new: &str) {
        let text = fs::read_to_string(self.file(path)).expect("readable");
        assert!(text.contains(old), "{text}");
        fs::write(self.file(path), text.replace(old, new)).expect("written");
    }

    fn start_without_database(&self, node: &str) {
        self.run(&format!("net kill {node}"));
        fs::rename(self.file(node).join("db"), self.file(node).join("old")).expect("moved");
        self.run(&format!("net restart {node}"));
    }

    /// Talks to one node, as no command would.
    fn with<T>(&self, node: usize, work: impl AsyncFnOnce(Client) -> T) -> T {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().expect("a runtime");
        runtime.block_on(async { work(Client::connect(&self.rpc(node)).await.expect("it answers")).await })
    }

    fn produce(&self, node: usize, mode: Production, horizon: u64) {
        self.with(node, async |client| client.produce(mode, horizon).await.expect("set"));
    }

    fn mine_alone(&self, node: usize, blocks: u64) {
        self.with(node, async |client| {
            let mut reports = client.mine(Until::Blocks(blocks), &[]).await.expect("it mines");
            while reports.message().await.expect("a report").is_some() {}
        });
    }

    /// The status code and the body of a node's answer.
    fn get(&self, node: usize, path: &str) -> (u16, String) {
        let mut stream = TcpStream::connect(&self.rpc(node)["http://".len()..]).expect("it listens");
        write!(stream, "GET {path} HTTP/1.1\r\nhost: localhost\r\nconnection: close\r\n\r\n").expect("sent");
        let mut answer = String::new();
        stream.read_to_string(&mut answer).expect("an answer");
        (
            answer[9..12].parse().expect("a status"),
            answer.split_once("\r\n\r\n").expect("a body").1.to_owned(),
        )
    }

    /// Runs a command on a computer that knows only the address of a node.
    fn run_remotely(&self, node: usize, line: &str) -> Output {
        let (elsewhere, mut command) = (Home::new(), Command::new(TAONET));
        command
            .args(line.split(' '))
            .env("TAONET_HOME", elsewhere.0.path())
            .env("TAONET_RPC", self.rpc(node));
        command.stdin(Stdio::null()).output().expect("taonet runs")
    }

    /// Waits until `/health` and the metric of a node show these problems.
    #[track_caller]
    fn node_sees(&self, node: usize, names: &[&str]) {
        until(&format!("n{node} sees {names:?}"), || {
            let (code, body) = self.get(node, "/health");
            let verdict: Value = serde_json::from_str(&body).expect("JSON");
            assert_eq!(
                (code, code == 200),
                (if verdict["well"] == true { 200 } else { 503 }, verdict["well"] == true)
            );
            column(&verdict, "problems", "name") == json!(names)
                && self
                    .get(node, "/metrics")
                    .1
                    .contains(&format!("\ntaonet_well {}\n", u8::from(names.is_empty())))
        });
    }

    /// Checks that `status` names these problems, and returns its answer.
    #[track_caller]
    fn assert_problems(&self, names: &[&str]) -> Value {
        let output = self.home.taonet(&["status", "--json"]);
        let verdict: Value = serde_json::from_slice(&output.stdout).expect("JSON");
        assert_eq!(verdict["well"], names.is_empty(), "{verdict}");
        assert_eq!(column(&verdict, "problems", "name"), json!(names), "{verdict}");
        assert_eq!(output.status.success(), names.iter().all(|name| *name == "LinksCut"));
        verdict
    }

    /// Runs the remedy of the first problem as it is printed. Then the network must be well, have kept its chain, and
    /// execute a transfer.
    #[track_caller]
    fn assert_hint_fixes(&self, names: &[&str]) {
        self.follow_hint_to_health(&self.assert_problems(names));
    }

    #[track_caller]
    fn follow_hint_to_health(&self, verdict: &Value) {
        self.run_remedy(&verdict["problems"][0]);
        self.assert_problems(&[]);
        self.assert_transfer_executes();
    }

    #[track_caller]
    fn run_remedy(&self, problem: &Value) {
        let programs = Path::new(TAONET).parent().expect("a folder").display().to_string();
        let path = format!("{programs}:{}", env::var("PATH").expect("a path"));
        let commands = Vec::from_iter(text(problem, "remedy").split('`').skip(1).step_by(2));
        assert!(!commands.is_empty(), "{problem}");
        for line in commands {
            let mut shell = Command::new("sh");
            shell.args(["-c", line]).env("PATH", &path).env("TAONET_HOME", self.home.0.path());
            let output = shell.stdin(Stdio::null()).output().expect("it runs");
            assert!(output.status.success(), "{line}: {}", String::from_utf8_lossy(&output.stderr));
        }
    }

    /// Waits until `status` names these problems, which take some time to count.
    #[track_caller]
    fn wait_for_problems(&self, names: &[&str]) -> Value {
        let mut verdict = Value::Null;
        until(&format!("status names {names:?}"), || {
            verdict = status(&self.home);
            column(&verdict, "problems", "name") == json!(names)
        });
        verdict
    }

    /// Asks on a computer that knows only the address of n0. Its remedy is a sentence, and `steps` do what it says.
    #[track_caller]
    fn assert_remote_hint_fixes(&self, name: &str, remedy: &str, steps: impl FnOnce()) {
        let ask =
            || serde_json::from_slice::<Value>(&self.run_remotely(0, "status --json").stdout).expect("JSON");
        let mut verdict = Value::Null;
        until(name, || {
            verdict = ask();
            verdict["problems"][0]["name"] == name
        });
        assert!(text(&verdict["problems"][0], "remedy").contains(remedy), "{verdict}");
        steps();
        until("it is well from afar", || ask()["well"] == true);
        self.assert_transfer_executes();
    }

    fn balance(&self) -> u64 {
        number(&self.run("wallet balance //Zed"), "balance") / 1_000_000_000
    }

    #[track_caller]
    fn assert_transfer_executes(&self) {
        let before = self.balance();
        if status(&self.home)["blocks"] == "manual" {
            self.run("dev blocks instant");
            self.run(TRANSFER);
            self.run("dev blocks manual");
        } else {
            self.run(TRANSFER);
        }
        assert_eq!(self.balance(), before + 1);
    }
}

#[test]
fn nodes_that_are_away_are_named_everywhere_and_brought_back() {
    let net = Net::up("--bare --blocks instant --nodes 4");
    net.node_sees(0, &[]);
    net.run("net kill n3");
    net.node_sees(0, &["AuthorityAbsent"]);
    let log = || fs::read_to_string(text(&nodes(&net.record)[0], "log")).expect("a log");
    until("the node logs it", || log().contains("unhealthy: the authority n3 is not connected to any"));
    net.assert_hint_fixes(&["NodeDown"]);
    until("the node logs it", || log().contains("healthy again"));
    assert_eq!(log().matches("unhealthy: the authority n3").count(), 1);

    net.run("net kill n2");
    net.run("net pause n3");
    net.node_sees(0, &["NoQuorum"]);
    let shown = &net.run("top")["network"];
    assert_eq!(
        (&shown["well"], &shown["problems"]),
        (&json!(false), &net.assert_problems(&["NoQuorum"])["problems"])
    );
    net.assert_hint_fixes(&["NoQuorum"]);

    net.run("net partition n3");
    net.node_sees(0, &["LinksCut"]);
    net.assert_hint_fixes(&["LinksCut"]);
    net.run("net kill all");
    net.assert_hint_fixes(&["NetworkDown"]);
    assert_eq!(net.balance(), 4);
}

#[test]
#[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
fn exhaustive_a_silent_node_a_stopped_neuron_and_a_second_network_get_remedies_that_work() {
    let net = Net::up("--subnets tour --nodes 1");
    net.run("kill m1");
    net.assert_hint_fixes(&["NeuronDown"]);
    // The node runs, and does not listen where its file says.
    net.run("net add");
    let added = text(&net.assert_problems(&[])["nodes"][1], "rpc")["http://".len()..].to_owned();
    // No other test gets the port of a network that has ended. The kernel would give one of its own ports again.
    let free = Net::up("--bare --blocks manual --nodes 1").rpc(0);
    net.edit("n1/node.toml", &added, &free["http://".len()..]);
    net.assert_hint_fixes(&["NodeSilent"]);

    net.run("up -d --name b --bare --nodes 1");
    net.run("kill n1 -n a");
    let verdict: Value =
        serde_json::from_slice(&net.home.taonet(&["status", "a", "--json"]).stdout).expect("JSON");
    assert_eq!(verdict["problems"][0]["remedy"], "`taonet net restart n1 --network a`");
}

#[test]
#[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
fn exhaustive_a_fork_is_found_and_its_smaller_side_fetches_the_chain_again() {
    let net = Net::up("--bare --blocks manual --nodes 3");
    net.assert_transfer_executes();
    let fork = |blocks: u64| {
        net.run("net partition n2");
        net.run(&format!("dev fund //Yan 1 --no-wait --rpc {}", net.rpc(2)));
        net.mine_alone(2, 1);
        net.mine_alone(0, blocks);
        // The command notices that the nodes do not agree.
        net.home.taonet(&["net", "heal"]);
    };
    fork(1);
    net.node_sees(0, &["Fork"]);
    let remote = net.run_remotely(1, "status");
    assert!(
        !remote.status.success()
            && String::from_utf8_lossy(&remote.stdout).contains("stop n2 on its computer")
    );
    net.assert_hint_fixes(&["Fork"]);
    // A node ends when it gets a block that does not follow its own.
    fork(2);
    until("n2 ends", || status(&net.home)["nodes"][2]["state"] == "stopped");
    net.assert_hint_fixes(&["NoQuorum"]);
    assert_eq!(net.balance(), 3);
}

#[test]
#[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
fn exhaustive_nodes_that_differ_in_their_mode_or_branch_are_united() {
    let net = Net::up("--bare --blocks instant --nodes 3");
    net.assert_transfer_executes();
    [Production::Instant, Production::Instant, Production::Manual]
        .into_iter()
        .enumerate()
        .for_each(|(node, mode)| net.produce(node, mode, 0));
    net.node_sees(0, &["ModesDiffer"]);
    net.assert_hint_fixes(&["ModesDiffer"]);
    net.run("dev checkpoint c");
    go_back_alone(&net.rpc(0), "c");
    net.node_sees(1, &["Disagreement"]);
    net.assert_hint_fixes(&["Disagreement"]);
    assert_eq!(net.balance(), 3);
}

#[test]
#[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
fn exhaustive_an_authority_that_only_observes_is_named() {
    let net = Net::up("--bare --blocks instant --nodes 4");
    net.assert_transfer_executes();
    net.run("net kill n2 n3");
    fs::remove_dir_all(net.file("n2/db")).expect("removed");
    net.run("net restart n2");
    net.node_sees(0, &["AuthorityAbsent", "Observing"]);
    assert_eq!(status(&net.home)["moving"], false, "two of four vote");
    net.assert_hint_fixes(&["NodeDown", "Observing"]);
    assert_eq!(net.balance(), 2);
}

#[test]
#[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
fn exhaustive_a_chain_that_is_gone_is_named_and_a_new_one_begins_on_request() {
    for (count, names) in [(1, &["n0"][..]), (2, &["n0", "n1"])] {
        let net = Net::up(&format!("--bare --nodes {count}"));
        net.run("net kill all");
        for name in names {
            fs::remove_dir_all(net.file(name).join("db")).expect("removed");
        }
        // A lone node refuses to start.
        net.home.taonet(&["net", "restart", "all"]);
        net.assert_hint_fixes(&["ChainIsGone"]);
    }
}

#[test]
fn a_transaction_at_a_follower_that_nobody_hears_is_executed_after_the_remedy() {
    let net = Net::up("--bare --blocks instant --nodes 1");
    let follower = text(&net.run("net add"), "rpc").to_owned();
    net.run("net link n1 n0 --mute --one-way");
    net.run(&format!("dev fund //Yan 1 -k //Bob --no-wait --rpc {follower}"));
    net.assert_hint_fixes(&["LinksCut"]);
    until("it is executed", || net.run("wallet balance //Yan")["balance"] == 1_000_000_000);
}

#[test]
#[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
fn exhaustive_a_block_that_does_not_come_fails_also_if_the_cause_is_unknown() {
    let net = Net::up("--bare --blocks manual --nodes 2");
    net.produce(0, Production::Manual, number(&net.run("query status"), "height") + 1);
    // The block is not due before its slot.
    net.node_sees(1, &["NoBlocks"]);
    let verdict = net.assert_problems(&["NoBlocks"]);
    assert!(
        verdict["moving"] == false && text(&verdict["problems"][0], "sentence").contains("cause is unknown")
    );
    net.assert_hint_fixes(&["NoBlocks"]);
}

/// Lets the replica of n0 decide one block while its clock is fast, and returns the time of that block.
fn decide_ahead(net: &Net, ahead_ms: u64) -> u64 {
    net.run("net kill n0");
    let config = NodeConfig::load(&net.file("n0")).expect("its files");
    let store =
        RocksStore::open(&config.database(), &config.genesis, config.history()).expect("its database");
    let settings = taonet_consensus::Config {
        network: Network { genesis: config.genesis.hash(), branch: 0 },
        timing: config.genesis.timing(),
        key: config.key,
        trust_empty: false,
        trust: None,
        chunk_bytes: 1 << 20,
    };
    let fast = UNIX_EPOCH.elapsed().expect("a time").as_millis() as u64 + ahead_ms;
    let mut replica = Replica::open(settings, store, fast, &mut Vec::new()).expect("it opens");
    replica.step(fast, Incoming::Wake(Timer::Start { height: replica.head().height + 1 }), &mut Vec::new());
    drop(replica);
    net.run("net restart n0");
    fast
}

#[test]
#[ignore = "must run alone: use --ignored, or make test SUITE=alone"]
fn alone_a_block_that_is_ahead_of_the_clock_is_named() {
    let net = Net::up("--preset mainnet --nodes 1");
    // The remedy is to wait. A slow computer may have waited long enough before it asks, and needs a greater lead.
    let unwell = [25_000, 100_000, 400_000].into_iter().find_map(|ahead_ms| {
        decide_ahead(&net, ahead_ms);
        Some(status(&net.home)).filter(|verdict| verdict["problems"][0]["name"] == "BlockAhead")
    });
    net.follow_hint_to_health(&unwell.expect("it is named"));
    let seconds = decide_ahead(&net, 3_600_000) / 1_000;
    let problem = &net.assert_problems(&["BlockAhead"])["problems"][0];
    assert!(text(problem, "sentence").ends_with(" minutes ahead of the clock of n0"), "{problem}");
    net.node_sees(0, &["BlockAhead"]);
    assert!(net.get(0, "/metrics").1.contains(&format!("\ntaonet_last_block_timestamp_seconds {seconds}")));
}

#[test]
#[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
fn exhaustive_a_killed_command_and_a_vacant_seat_get_remedies_that_work() {
    let net = Net::up("--bare --blocks instant --nodes 4");
    kill(mining(&net.home));
    net.assert_hint_fixes(&["StillHeld"]);
    for line in ["dev checkpoint c", "net remove n3", "dev revert c"] {
        net.run(line);
    }
    net.assert_hint_fixes(&["VacantSeat"]);
}

#[test]
#[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
fn exhaustive_a_node_that_has_banned_its_peer_is_cut_off() {
    let net = Net::up("--bare --blocks instant --nodes 1");
    net.run("net add");
    net.run("net kill n1");
    net.run("dev mine 12300");
    // The other node has pruned the next blocks, and offers a snapshot of a chain that this one does not trust.
    let distrust = format!("trust = \"1:{}\"\nname =", "ab".repeat(32));
    fs::remove_dir_all(net.file("n1/db")).expect("removed");
    net.edit("n1/node.toml", "name =", &distrust);
    net.run("net restart n1");
    let verdict = net.wait_for_problems(&["CutOff"]);
    net.edit("n1/node.toml", &distrust, "name =");
    net.follow_hint_to_health(&verdict);
}

#[test]
#[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
fn exhaustive_a_node_with_another_genesis_is_named() {
    let net = Net::up("--bare --nodes 4 --blocks instant");
    net.run("net kill n3");
    fs::copy(net.file("genesis.toml"), net.file("n3/other.toml")).expect("copied");
    net.edit("n3/other.toml", "max_drift_ms = 5000", "max_drift_ms = 5001");
    net.edit("n3/node.toml", "../genesis.toml", "other.toml");
    fs::remove_dir_all(net.file("n3/db")).expect("removed");
    net.run("net restart n3");
    net.assert_problems(&["OtherGenesis"]);
    net.assert_remote_hint_fixes("OtherGenesis", "from the same network file or genesis as n0", || {
        net.edit("n3/node.toml", "other.toml", "../genesis.toml");
        net.start_without_database("n3");
    });
    net.assert_problems(&[]);
}

#[test]
#[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
fn exhaustive_a_node_that_stays_behind_and_a_transaction_that_it_does_not_pass_on_get_remedies_that_work() {
    let net = Net::up("--bare --blocks instant --nodes 1");
    let follower = text(&net.run("net add"), "rpc").to_owned();
    net.run("net add");
    net.assert_transfer_executes();
    net.run("net kill all");
    // An archive node takes no snapshot, and the others will prune the blocks that it lacks.
    net.edit("n2/node.toml", "archive = false", "archive = true");
    for name in &["n0", "n1"] {
        net.edit(&format!("{name}/node.toml"), "history = 1000", "history = 2");
    }
    for line in
        ["net restart n0 n1", "dev fund //Yan 5", "dev mine 300", "net restart n2", "net link n0 n1 --cut"]
    {
        net.run(line);
    }
    // The only way to the authority leads through n2, whose state lacks the sender's balance.
    let transfer = "wallet transfer -k //Yan -y --to //Zed --amount 1";
    net.run(&format!("{transfer} --no-wait --rpc {follower}"));
    let verdict = net.wait_for_problems(&["Behind", "TransactionStuck"]);
    net.run_remedy(&verdict["problems"][1]);
    let verdict = net.assert_problems(&["Behind"]);
    net.run(&format!("{transfer} --rpc {}", net.rpc(0)));
    net.follow_hint_to_health(&verdict);
    assert_eq!(net.balance(), 3);
}

#[test]
#[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
fn exhaustive_the_remedies_for_nodes_of_other_computers_work() {
    let net = Net::up("--bare --blocks manual --nodes 4");
    let step = |line: &str| drop(net.run(line));
    step("net kill n3");
    net.assert_remote_hint_fixes("AuthorityAbsent", "start each node that is not running", || {
        step("net restart n3");
    });
    step("net pause n3");
    net.assert_remote_hint_fixes("NodeSilent", "restart n3 on its computer", || step("net restart n3"));
    step("net partition n3");
    net.assert_remote_hint_fixes(
        "LinksCut",
        "run taonet net heal on the computer that runs the network",
        || {
            step("net heal");
        },
    );
    net.produce(3, Production::Instant, 0);
    net.assert_remote_hint_fixes("ModesDiffer", "run taonet dev blocks manual on the", || {
        step("dev blocks manual");
    });
    step("net partition n3");
    step(&format!("dev fund //Yan 1 --no-wait --rpc {}", net.rpc(3)));
    for node in [3, 0] {
        net.mine_alone(node, 1);
    }
    net.home.taonet(&["net", "heal"]);
    let remedy = "stop n3 on its computer, move its db folder aside, and start it again";
    net.assert_remote_hint_fixes("Fork", remedy, || net.start_without_database("n3"));
    assert_eq!(net.balance(), 5);

    step("net kill all");
    (0..4).for_each(|node| fs::remove_dir_all(net.file(&format!("n{node}/db"))).expect("removed"));
    net.home.taonet(&["net", "restart", "all"]);
    let remedy = "start a new chain: run taonet net recover --yes on each authority's computer";
    net.assert_remote_hint_fixes("ChainIsGone", remedy, || {
        assert!(net.run_remotely(0, "net recover --yes").status.success());
    });
}

#[test]
#[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
fn exhaustive_a_slow_idle_or_mining_network_is_well_also_from_afar() {
    let net = Net::up("--bare --nodes 2");
    let is_well = || {
        net.assert_problems(&[]);
        let remote = net.run_remotely(1, "status --json");
        let verdict: Value = serde_json::from_slice(&remote.stdout).expect("JSON");
        assert!(remote.status.success() && verdict["well"] == true, "{verdict}");
        assert_eq!(column(&verdict, "nodes", "name"), json!(["n0", "n1"]));
    };
    is_well();
    for line in
        ["net link all --latency 200ms --loss 1%", "net heal --all", "dev mine 400", "dev blocks manual"]
    {
        net.run(line);
        is_well();
    }
    let command = mining(&net.home);
    is_well();
    kill(command);

    for line in ["logs n0", "save file"] {
        let talk = String::from_utf8_lossy(&net.run_remotely(0, line).stderr)
            .split_whitespace()
            .collect::<Vec<_>>()
            .join(" ");
        assert!(talk.contains("`taonet status` and `taonet query status` work with any node"), "{talk}");
    }
    refused(&Home::new(), "status --rpc http://127.0.0.1:1", "127.0.0.1:1");
}

#[test]
#[ignore = "must run alone: use --ignored, or make test SUITE=alone"]
fn alone_blocks_of_twelve_seconds_are_well() {
    let net = Net::up("--preset mainnet --nodes 2");
    net.assert_problems(&[]);
    net.node_sees(1, &[]);
}
