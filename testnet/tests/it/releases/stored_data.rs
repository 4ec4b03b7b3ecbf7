//! What the released programs stored opens in this one, with the values that they reported.
//!
//! `releases/make.py` describes the fixtures, and `releases/story.txt` lists the commands that made them.

mod migration;
mod project;

use crate::support::home::{Home, number, text};
use serde_json::{Value, json};
use std::{
    collections::BTreeMap,
    fs,
    io::{Read, Write},
    net::{TcpListener, TcpStream},
    path::{Path, PathBuf},
    process::Command,
};
use taonet_chain::memory::MemoryChain;
use taonet_consensus::Store;
use taonet_node::{NodeConfig, store::RocksStore};
use taonet_p2p::Version;
use taonet_simulator::harness::spec::Defaults;

/// The release with database format 2.
const FIRST: &str = "6c52541";

fn folder(release: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/releases").join(release)
}

/// The names of all releases that have fixtures.
fn releases() -> Vec<String> {
    let entries = fs::read_dir(folder("")).expect("the fixtures").flatten();
    let found = entries.filter(|entry| entry.path().join("stored.tar.xz").exists());
    let names: Vec<String> = found.map(|entry| entry.file_name().to_string_lossy().into_owned()).collect();
    assert!(names.len() >= 14, "{names:?}");
    names
}

/// The releases that could name, grow and save a network.
fn releases_with_names() -> impl Iterator<Item = String> {
    releases().into_iter().filter(|release| ![FIRST, "0.1.0"].contains(&release.as_str()))
}

/// The revision that a release gave to new networks.
fn revision(release: &str) -> u64 {
    match release {
        FIRST | "0.1.0" | "0.2.0" => 1,
        "0.3.0" => 2,
        "0.4.0" => 3,
        "0.5.0" | "0.6.0" | "0.7.0" | "0.8.0" | "0.9.0" | "0.10.0" | "0.11.0" | "0.12.0" => 4,
        "0.13.0" => 5,
        _ => panic!("add the revision of {release}"),
    }
}

/// The newest runtime of a release. The first two had only 425, whose parameters have the same values under 495.
fn runtime(release: &str) -> u16 {
    if revision(release) < 5 { 495 } else { 608 }
}

/// The defaults that a release gave to new networks.
fn defaults(release: &str) -> Defaults {
    if Version::parse(release) < Version::parse("0.11.0") { Defaults::Old } else { Defaults::Current }
}

/// The unpacked fixtures of a release.
struct Stored {
    home: Home,
    /// The folder of the kept network.
    network: PathBuf,
    reported: Value,
}

impl Stored {
    fn of(release: &str) -> Stored {
        let home = Home::new();
        let mut tar = Command::new("tar");
        tar.args(["--no-same-owner", "-mxf"]).arg(folder(release).join("stored.tar.xz"));
        assert!(tar.current_dir(home.0.path()).status().expect("tar runs").success(), "tar needs xz");
        let mut network = PathBuf::new();
        for entry in fs::read_dir(home.0.path().join("home")).expect("a home").flatten() {
            let to = home.0.path().join(entry.file_name());
            fs::rename(entry.path(), &to).expect("moved");
            if to.join("network.json").exists() {
                network = to;
            }
        }
        let reported = fs::read(home.0.path().join("reported.json")).expect("the answers");
        Stored { home, network, reported: serde_json::from_slice(&reported).expect("JSON") }
    }

    /// Puts the network with this name in the place of the kept one.
    fn named(release: &str, name: &str) -> Stored {
        let stored = Stored::of(release);
        fs::remove_dir_all(&stored.network).expect("removed");
        let network = stored.home.0.path().join(name);
        fs::rename(stored.home.0.path().join("named").join(name), &network).expect("moved");
        Stored { network, ..stored }
    }

    /// Executes the blocks of the first node again, compares their results, and returns the height.
    fn replay(&self) -> u64 {
        let config = NodeConfig::load(&self.network.join("n0")).expect("node.toml, the key and the genesis");
        let store =
            RocksStore::open(&config.database(), &config.genesis, config.history()).expect("it opens");
        let mut chain = MemoryChain::new(&config.genesis).expect("block 0");
        for committed in store.blocks_from(chain.head.height + 1) {
            let height = committed.block.header.height;
            let outcome =
                chain.apply(&committed.block).unwrap_or_else(|error| panic!("block {height}: {error}"));
            let results = store.reader().read(|view| view.results(height)).expect("read").expect("kept");
            assert_eq!((outcome.receipts, outcome.events), (results.receipts, results.events));
        }
        assert_eq!(chain.head, store.head());
        chain.head.height
    }

    /// Replaces the ports of the kept network by free ones.
    fn with_free_ports(self) -> Stored {
        self.with_free_ports_in(&["network.json", "n0/node.toml", "n1/node.toml"])
    }

    fn with_free_ports_in(self, files: &[&str]) -> Stored {
        let mut ports = BTreeMap::new();
        for file in files.iter().map(|file| self.network.join(file)) {
            let mut content = fs::read_to_string(&file).expect("a file");
            for before in ["127.0.0.1:", "/tcp/", r#""axon_port": "#] {
                let mut parts = content.split(before);
                let first = parts.next().unwrap_or_default().to_owned();
                content = parts.fold(first, |done, part| {
                    let (old, rest) =
                        part.split_at(part.find(|one: char| !one.is_ascii_digit()).unwrap_or(0));
                    if rest.starts_with("null") {
                        return format!("{done}{before}{rest}");
                    }

                    let free = || TcpListener::bind("127.0.0.1:0").expect("a port");
                    let new = ports.entry(old.to_owned()).or_insert_with(free).local_addr().expect("bound");
                    format!("{done}{before}{}{rest}", new.port())
                });
            }
            fs::write(file, content).expect("written");
        }
        // A closed connection keeps the kernel from giving its port to another test for a minute.
        for listener in ports.values() {
            let _client = listener.local_addr().and_then(TcpStream::connect).expect("connected");
            listener.accept().expect("accepted");
        }
        self
    }

    fn run(&self, line: &str) -> Value {
        let words: Vec<&str> = ["--json", "--yes"].into_iter().chain(line.split(' ')).collect();
        let output = self.home.taonet(&words);
        let [out, talk] = [&output.stdout, &output.stderr].map(|bytes| String::from_utf8_lossy(bytes));
        assert!(output.status.success(), "taonet {line}\n{out}\n{talk}");
        let lines = || out.lines().map(|line| serde_json::from_str::<Value>(line).expect("JSON")).collect();
        serde_json::from_str(&out).unwrap_or_else(|_| lines())
    }

    /// The commands of a part of `reported.json`, each with the answer of the release.
    fn answers(&self, part: &str) -> impl Iterator<Item = (&Value, &Value)> {
        self.reported[part].as_array().expect("a list").iter().map(|pair| (&pair[0], &pair[1]))
    }

    /// Asks what the release was asked, with `more` words. Each answer must contain the release's.
    fn compare(&self, part: &str, more: &str) {
        let mut found = Vec::new();
        assert!(self.answers(part).next().is_some(), "nothing was recorded for {part}");
        for (line, old) in self.answers(part) {
            let line = line.as_str().expect("a command");
            differences(line, old, &self.run(&format!("{line}{more}")), &mut found);
        }
        assert!(found.is_empty(), "{} answers differ:\n{}", found.len(), found.join("\n"));
    }

    /// The height at which the network was kept.
    fn height(&self) -> u64 {
        let blocks = self.answers("kept").filter(|(line, _)| line.to_string().contains("query block"));
        blocks.map(|(_, block)| number(block, "height")).max().expect("a block")
    }

    /// Makes a transfer, and returns the height of the chain.
    fn pay(&self) -> u64 {
        self.run("tx transfer --to //New --amount 1");
        self.home.height()
    }

    /// Waits until both nodes have the block at `height`, and checks that it is the same.
    fn agree_on(&self, height: u64) {
        let blocks =
            [0, 1].map(|node| self.run(&format!("query block {height} --wait --rpc {}", self.rpc(node))));
        assert_eq!(text(&blocks[0], "hash"), text(&blocks[1], "hash"));
    }

    fn rpc(&self, node: usize) -> String {
        let record = fs::read(self.network.join("network.json")).expect("the record");
        text(&serde_json::from_slice::<Value>(&record).expect("JSON")["nodes"][node], "rpc").to_owned()
    }

    fn ethereum(&self, request: &Value) -> Value {
        let (method, params) = request.as_array().and_then(|all| all.split_first()).expect("a request");
        let body = json!({ "jsonrpc": "2.0", "id": 1, "method": method, "params": params }).to_string();
        let address = self.rpc(0).replace("http://", "");
        let (mut socket, mut answer) = (TcpStream::connect(&address).expect("connected"), String::new());
        let head =
            format!("Host: {address}\r\nContent-Type: application/json\r\nContent-Length: {}", body.len());
        write!(socket, "POST / HTTP/1.0\r\n{head}\r\n\r\n{body}").expect("sent");
        socket.read_to_string(&mut answer).expect("an answer");
        let (_, body) = answer.split_once("\r\n\r\n").expect("a body");
        serde_json::from_str::<Value>(body).expect("JSON")["result"].take()
    }
}

/// Finds what `new` lacks of `old`. It may have more fields, and lists of parameters may have more entries.
fn differences(at: &str, old: &Value, new: &Value, found: &mut Vec<String>) {
    /// A path, two texts for people, and a filter in which 0.1.0 set every bit.
    const FREE: [&str; 4] = ["file", "sentence", "remedy", "logsBloom"];
    match (old, new) {
        (Value::Object(old), Value::Object(_)) => {
            for (key, old) in old.iter().filter(|(key, _)| !FREE.contains(&key.as_str())) {
                differences(&format!("{at} .{key}"), old, &new[key], found);
            }
        }
        (Value::Array(old), Value::Array(new)) if at.contains("hyperparameters") => {
            for old in old {
                let new = new.iter().find(|new| new["name"] == old["name"]).unwrap_or(&Value::Null);
                differences(&format!("{at} {}", old["name"]), &old["value"], &new["value"], found);
            }
        }
        (Value::Array(old), Value::Array(new)) if old.len() == new.len() => {
            for (index, (old, new)) in old.iter().zip(new).enumerate() {
                differences(&format!("{at} [{index}]"), old, new, found);
            }
        }
        // A note is a text for people too. It may be reworded, but must not appear or disappear.
        (Value::String(_), Value::String(_)) if at.ends_with(" .note") => {}
        _ if old == new => {}
        _ => found.push(format!("{at}: was {old}, is {new}").chars().take(300).collect()),
    }
}

/// A test for each release, so that they run side by side. `make test` runs the newest of each database format.
macro_rules! kept_networks {
    ($($(#[$suite:meta])? $test:ident $release:expr;)*) => {
        const TESTED: &[&str] = &[$($release),*];
        $(#[test]
        $(#[$suite])?
        fn $test() {
            assert_eq!(releases().len(), TESTED.len(), "a release has no test");
            has_its_values_and_goes_on($release);
        })*
    };
}

kept_networks! {
    the_kept_network_of_the_first_release_has_its_values_and_goes_on FIRST;
    #[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
    exhaustive_the_kept_network_of_0_1_0_has_its_values_and_goes_on "0.1.0";
    #[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
    exhaustive_the_kept_network_of_0_2_0_has_its_values_and_goes_on "0.2.0";
    #[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
    exhaustive_the_kept_network_of_0_3_0_has_its_values_and_goes_on "0.3.0";
    #[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
    exhaustive_the_kept_network_of_0_4_0_has_its_values_and_goes_on "0.4.0";
    #[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
    exhaustive_the_kept_network_of_0_5_0_has_its_values_and_goes_on "0.5.0";
    the_kept_network_of_0_6_0_has_its_values_and_goes_on "0.6.0";
    #[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
    exhaustive_the_kept_network_of_0_7_0_has_its_values_and_goes_on "0.7.0";
    #[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
    exhaustive_the_kept_network_of_0_8_0_has_its_values_and_goes_on "0.8.0";
    #[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
    exhaustive_the_kept_network_of_0_9_0_has_its_values_and_goes_on "0.9.0";
    #[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
    exhaustive_the_kept_network_of_0_10_0_has_its_values_and_goes_on "0.10.0";
    #[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
    exhaustive_the_kept_network_of_0_11_0_has_its_values_and_goes_on "0.11.0";
    #[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
    exhaustive_the_kept_network_of_0_12_0_has_its_values_and_goes_on "0.12.0";
    the_kept_network_of_0_13_0_has_its_values_and_goes_on "0.13.0";
}

fn has_its_values_and_goes_on(release: &str) {
    let stored = Stored::of(release).with_free_ports();
    for node in ["n0", "n1"] {
        let file = stored.network.join(node).join("node.toml");
        let settings = fs::read_to_string(&file).expect("settings");
        fs::write(file, settings.replace("check_invariants = false", "check_invariants = true"))
            .expect("written");
    }
    stored.run("net restart all");
    stored.agree_on(stored.height());
    // `status` fails, because the neurons are stopped.
    let status = serde_json::from_slice(&stored.home.taonet(&["status", "--json"]).stdout).expect("JSON");
    assert_eq!(number(&status, "revision"), revision(release));
    stored.compare("kept", "");
    let saved = number(&stored.run("dev checkpoints")[0], "height");
    stored.compare("checkpoint", &format!(" --block {saved}"));
    for (request, old) in stored.answers("ethereum") {
        let mut found = Vec::new();
        differences(&request.to_string(), old, &stored.ethereum(request), &mut found);
        assert_eq!(found, [""; 0]);
    }
    finish_what_was_begun(&stored, release);
    stored.run("dev revert before");
    stored.compare("checkpoint", "");
    stored.agree_on(stored.pay());
    neurons_work(&stored);
}

/// Uses the key file, the prepared swap and the commits that the release left.
fn finish_what_was_begun(stored: &Stored, release: &str) {
    stored.run("tx transfer --to saved --amount 2");
    stored.run("tx transfer --to //New --amount 1 --key saved");
    let swap = if runtime(release) == 608 { "swap-coldkey-now" } else { "swap-coldkey-announced" };
    stored.run(&format!("tx {swap} //Successor --key //Leaving"));
    stored.run("dev warp --epochs 1 --netuid 2");
    stored.run("tx reveal-weights --netuid 2 --uids 1,2 --weights 1,4 --salt 7,8 --key //second");
    let height = number(&stored.run("dev mine 25"), "height");
    stored.agree_on(height);
    let events =
        stored.run(&format!("query events --from {} --to {height}", stored.height() + 1)).to_string();
    assert!(events.contains("TimelockedWeightsRevealed"), "{events}");
    stored.run("explain epoch --netuid 2");
    if releases_with_names().any(|one| one == release) {
        assert_eq!(events.matches("\"TimelockedWeightsRevealed").count(), 2, "both formats open: {events}");
        assert!(events.contains("CommitmentRevealed"), "{events}");
        stored.run("proxy execute //Rich --key //Two -- transfer --to //Bob --amount 1");
        assert!(stored.run("root claim --key //Rich").to_string().contains("BasketClaimed"));
    }
}

fn neurons_work(stored: &Stored) {
    stored.run("dev blocks interval");
    stored.run("restart val-a m1 m2");
    // The validator has weights from before, so wait for new ones.
    let sets_weights = |_| {
        let next = stored.home.height() + 1;
        let words = format!("query events --netuid 1 --name WeightsSet --from {next} --to {}", next + 9);
        stored.run(&words).to_string().contains("WeightsSet")
    };
    assert!((0..30).any(sets_weights), "the validator sets no weights");
}

#[test]
fn the_blocks_of_the_newest_release_execute_to_their_headers() {
    let stored = Stored::of(TESTED.last().expect("a release"));
    assert_eq!(stored.replay(), stored.height());
}

/// `taonet explain` and nodes that catch up execute stored blocks again. Format 2 is exempt: its rules are gone.
#[test]
#[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
fn exhaustive_stored_blocks_execute_to_their_headers() {
    for release in releases().iter().filter(|release| *release != FIRST) {
        let stored = Stored::of(release);
        assert_eq!(stored.replay(), stored.height());
    }
    for release in releases_with_names() {
        for name in ["grown", "forked"] {
            Stored::named(&release, name).replay();
        }
    }
}

#[test]
#[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
fn exhaustive_a_grown_network_resumes_with_its_file_and_starts_from_its_saved_state() {
    for release in releases_with_names() {
        let stored = Stored::named(&release, "grown").with_free_ports();
        let setup = folder(&release).join("network.toml");
        for (option, file) in [("--setup", setup), ("--state", stored.home.0.path().join("grown.taonet"))] {
            stored.home.json(&["up", "-d", "--json", "--name", "grown", option, &file.to_string_lossy()]);
            stored.compare("grown", "");
            stored.agree_on(number(&stored.run("dev mine 2"), "height"));
            let status = stored.run("status");
            let late = status["neurons"].as_array().and_then(|all| all.last()).expect("neurons");
            assert_eq!([text(late, "name"), text(late, "state")], ["late", "running"]);
            stored.run("down grown");
        }
    }
}

/// `taonet up` resumes a network only with a file that still gives the genesis whose hash the release has stored.
#[test]
fn a_network_resumes_with_the_file_that_created_it() {
    for release in releases().iter().filter(|release| folder(release).join("files").exists()) {
        let created = Stored::of(release);
        assert!(created.answers("files").next().is_some(), "{release} has recorded no network");

        for (name, genesis) in created.answers("files") {
            let name = name.as_str().expect("a name");
            let stored = Stored::named(release, name).with_free_ports_in(&["network.json", "n0/node.toml"]);
            let file = folder(release).join(format!("files/{name}.toml"));
            let resume = |file: &Path| {
                let output =
                    stored.home.taonet(&["up", "-d", "--name", name, "--setup", &file.to_string_lossy()]);
                (output.status.success(), String::from_utf8_lossy_owned(output.stderr))
            };

            let edited = stored.home.0.path().join("edited.toml");
            let original = fs::read_to_string(&file).expect("a file");
            fs::write(&edited, format!("{original}[[account]]\nname = 'more'")).expect("written");
            let (has_resumed, talk) = resume(&edited);
            assert!(!has_resumed && talk.contains("different genesis"), "{name} of {release}: {talk}");

            let (has_resumed, talk) = resume(&file);
            assert!(has_resumed, "{name} of {release}: {talk}");
            assert_eq!(&stored.run("query status")["genesis"], genesis, "{name} of {release}");
            stored.pay();
        }
    }
}

#[test]
#[cfg(target_os = "linux")]
#[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
fn exhaustive_a_shared_network_resumes_with_its_guest_node() {
    for release in releases().iter().filter(|release| revision(release) >= 3) {
        resumes_with_its_guest_node(release);
    }
}

/// The network makes no block without the guest node, so both must have their keys, their votes and their chain.
#[cfg(target_os = "linux")]
fn resumes_with_its_guest_node(release: &str) {
    use crate::sharing::joining::{Background, free_address};

    let stored = Stored::named(release, "team");
    let address = free_address(69);
    let folders = fs::read_dir(stored.home.0.path().join("named")).expect("networks").flatten();
    let joined =
        folders.map(|entry| entry.file_name()).find(|name| name.to_string_lossy().starts_with("joined-"));
    let (joined, theirs) = (joined.expect("the colleague's folder"), Home::new());
    let dir = theirs.0.path().join(&joined);
    fs::rename(stored.home.0.path().join("named").join(&joined), &dir).expect("moved");
    let settings = dir.join("ann/node.toml").display().to_string();
    let mut stored = stored.with_free_ports_in(&["network.json", "n0/node.toml", &settings]);

    // The nodes finish a block that they had begun when they were stopped, so these answers may come from a later one.
    for answer in [0, 1] {
        stored.reported["team"][answer][1].as_object_mut().expect("an object").remove("height");
    }

    // The consent to share is for one folder, and the fixture has no paths.
    let file = stored.network.join("listen.json");
    let mut listen: Value = serde_json::from_slice(&fs::read(&file).expect("a file")).expect("JSON");
    (listen["address"], listen["dir"]) =
        (json!(address), json!(stored.network.canonicalize().expect("a path")));
    fs::write(file, listen.to_string()).expect("written");

    stored.run("up -d --name team");
    let ann = Background::start(&theirs, &["start", "ann", "--join", &address]);
    let (account, rpc) = (ann.after("Account"), ann.after("RPC"));
    assert_eq!(stored.run("query authorities")["accounts"][1]["account"], account);
    crate::support::home::until("the network is well", || {
        crate::network::resume::status(&stored.home)["well"] == true
    });
    stored.compare("team", "");
    stored.compare("team", &format!(" --rpc {rpc}"));
    let height = stored.pay();
    stored.run(&format!("query block {height} --wait --rpc {rpc}"));
}

#[test]
#[cfg(target_os = "linux")]
fn an_exported_network_has_its_values_and_goes_on() {
    for release in ["0.7.0", "0.8.0", "0.9.0", "0.10.0", "0.11.0", "0.12.0", "0.13.0"] {
        export_has_its_values_and_goes_on(release);
    }
}

/// Both nodes are needed for a block, and they meet only through `bootnodes`.
#[cfg(target_os = "linux")]
fn export_has_its_values_and_goes_on(release: &str) {
    use crate::{
        sharing::joining::{Background, status},
        support::home::until,
    };

    let mut stored = Stored::of(release);
    fs::remove_dir_all(&stored.network).expect("removed");
    stored.network = stored.home.0.path().join("exported");
    let stored = stored.with_free_ports_in(&["n0/node.toml", "n1/node.toml"]);

    let path = |name: &str| stored.network.join(name).display().to_string();
    let _nodes = ["n0", "n1"].map(|name| Background::start(&stored.home, &["node", "--dir", &path(name)]));
    let settings: toml::Table =
        fs::read_to_string(path("n0/node.toml")).expect("a file").parse().expect("TOML");
    let rpc = settings["rpc"]["address"].as_str().expect("an address");
    until("the nodes have met", || status(rpc)["peers"] == 1);

    stored.compare("exported", &format!(" --rpc {rpc}"));
    stored.run(&format!("tx transfer --to //Zed --amount 1 --key {} --rpc {rpc}", path("keys/sudo")));
}

#[test]
#[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
fn exhaustive_a_kept_market_goes_on_selling() {
    let stored = Stored::named("0.3.0", "grown").with_free_ports();
    stored.run("up -d --name grown");
    let from = stored.home.height() + 1;
    stored.run("dev warp --epochs 3 --with-neurons");
    let to = stored.home.height();
    let sales = stored.run(&format!("query events --name StakeRemoved --from {from} --to {to}")).to_string();
    assert!(sales.contains("StakeRemoved"), "{sales}");
}

#[test]
#[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
fn exhaustive_a_network_file_gives_the_same_parameters_and_keys() {
    for release in releases() {
        let mut stored = Stored::of(&release);
        fs::remove_dir_all(&stored.network).expect("removed");
        // The oldest files name no runtime, and the newest one has another `share_rule`.
        let file = folder(&release).join("network.toml");
        let runtime = runtime(&release).to_string();
        stored.home.up_in_real_time(&["--setup", &file.to_string_lossy(), "--runtime", &runtime]);
        // The network was running, so the height and most of the metagraph are uncertain.
        for index in [0, 1] {
            stored.reported["setup"][index][1].as_object_mut().expect("an object").remove("height");
        }
        let metagraph = &mut stored.reported["setup"][2][1];
        let keys =
            |one: &Value| json!({ "uid": one["uid"], "hotkey": one["hotkey"], "coldkey": one["coldkey"] });
        let neurons: Vec<Value> =
            metagraph["neurons"].as_array().expect("neurons").iter().map(keys).collect();
        *metagraph = json!({ "neurons": neurons });
        stored.compare("setup", "");
        stored.run("wait weights judge");
    }
}

#[test]
#[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
fn exhaustive_a_fork_starts_with_the_same_subnet() {
    for release in releases().iter().filter(|release| *release != FIRST) {
        let mut stored = Stored::of(release);
        fs::remove_dir_all(&stored.network).expect("removed");

        // The fork is a new network, so it has today's timing.
        let answers = stored.reported["fork"].as_array_mut().expect("a list");
        let parameters = answers.iter_mut().filter_map(|pair| pair[1].get_mut("parameters")?.as_array_mut());
        for timing in parameters.flatten().filter(|parameter| parameter["name"] == "sdk_reveal_timing") {
            timing["value"] = json!("true");
        }

        let file = stored.home.0.path().join("fork.toml");
        stored.home.up(&["--fork", &file.to_string_lossy(), "--nodes", "1", "--bare", "--blocks", "manual"]);
        let height = &stored.reported["fork"][2][1]["subnet"]["height"];
        stored.run("dev mine 5");
        stored.compare("fork", &format!(" --block {height}"));
    }
}

#[test]
#[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
fn exhaustive_a_scenario_has_the_same_findings() {
    for release in releases() {
        let stored = Stored::of(&release);
        let file = stored.home.0.path().join("story.toml");
        let new = stored.run(&format!("scenario run {}", file.display()));
        let (_, old) = stored.answers("scenario").next().expect("a run");
        assert_eq!(
            (&new[0]["held"], &new[0]["report"]["findings"]),
            (&json!(true), &old[0]["report"]["findings"])
        );
        if release != FIRST {
            // The state contains the revision and the defaults, so the roots are equal only under the release's.
            let story = fs::read_to_string(&file).expect("a scenario");
            let story = format!("revision = {}\n{story}", revision(&release));
            let report = super::defaults::run_with(defaults(&release), &story);
            assert_eq!(json!(report.root), old[0]["report"]["root"], "{release}");
        }
    }
}
