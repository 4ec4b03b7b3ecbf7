//! `taonet export nodes`, whose networks run as real processes, and elected authorities in a network file.

#[cfg(all(target_os = "linux", not(target_feature = "crt-static")))]
mod clocks;
mod joining;
mod protection;
mod restoring;
mod versions;

use super::{Background, ip, status};
use crate::support::home::{Home, TAONET, nodes, number, refused, run, said, text, until};
use serde_json::Value;
use std::{
    collections::BTreeSet,
    env, fs,
    os::unix::fs::PermissionsExt,
    path::{Path, PathBuf},
    process::{Child, Command, Output},
};
use taonet_api::secrets::load_key;
use taonet_chain::{AccountId, ConsensusMode, Genesis, Timing, roles::payments::customer_key};
use taonet_node::NodeConfig;

/// Unlike the default network in every respect. Bob's public key is also that of n0.
const NETWORK: &str = r#"
runtime = "latest"
network = { authorities = 2, consensus = "stake", slot_ms = 100, params = { era_length = 10 } }
account = [{ name = "whale", balance = "50000" }]

[[subnet]]
name = "routes"
netuid = 7
tempo = 10
owner = "ann"
timeout_ms = 30000
validators = [
    { name = "ann", stake = "9000", root = "500", coldkey = "Bob", policy = "pays:8" },
    { name = "crook", stake = "10", policy = "cabal:idle" },
]
miners = [{ name = "first", policy = "two-opt" }, { name = "idle", uid = 5, command = false }]
"#;

/// An exported network, in a folder whose name needs quotes.
struct Export {
    home: Home,
    dir: PathBuf,
    printed: Value,
}

impl Export {
    fn new(file: Option<&str>, flags: &str) -> Export {
        let home = Home::new();
        let dir = home.0.path().join("ann's net");
        let setup = file.map(|text| write_file(&home, text));

        let mut words = vec!["--json", "export", "nodes", dir.to_str().expect("UTF-8")];
        words.extend(setup.iter().flat_map(|path| ["--setup", path.as_str()]));
        words.extend(flags.split_whitespace());
        let printed = home.json(&words);
        Export { home, dir, printed }
    }

    fn node(&self, index: usize, field: &str) -> &str {
        text(&self.printed["nodes"][index], field)
    }

    fn config(&self, index: usize) -> NodeConfig {
        NodeConfig::load(Path::new(self.node(index, "dir"))).expect("a node's folder")
    }

    fn start(&self, index: usize) -> Background {
        let node = Background::start(&self.home, &["node", "--dir", self.node(index, "dir")]);
        until("the node answers", || !status(self.node(index, "rpc")).is_null());
        node
    }

    /// Runs a command on a node. A word with a slash is a file in the network's folder.
    fn run(&self, index: usize, line: &str) -> Value {
        let output = self.output(self.node(index, "rpc"), &format!("--json {line}"));
        assert!(output.status.success(), "{line}: {}", said(&output));
        serde_json::from_slice(&output.stdout).expect("JSON")
    }

    /// Like [`Export::run`], for any node, and for a command that may fail.
    fn output(&self, rpc: &str, line: &str) -> Output {
        let resolve = |word: &str| {
            if word.contains('/') { self.dir.join(word).display().to_string() } else { word.to_owned() }
        };
        let line = Vec::from_iter(line.split(' ').map(resolve));

        let mut words = vec!["--yes", "--rpc", rpc];
        words.extend(line.iter().map(String::as_str));
        self.home.taonet(&words)
    }

    /// The verdict of `taonet status`, which fails if there are problems.
    fn health(&self) -> String {
        said(&self.home.taonet(&["--json", "status", "--rpc", self.node(0, "rpc")]))
    }

    fn start_script(&self, name: &str) -> Script {
        let program_folder = Path::new(TAONET).parent().expect("a folder").display();
        let path = format!("{program_folder}:{}", env::var("PATH").expect("a search path"));

        let mut command = Command::new(self.dir.join(format!("neurons/{name}.sh")));
        command.env("PATH", path).env("TAONET_HOME", self.home.0.path()).env("TAONET_LOG", "warn");
        Script(command.spawn().expect("the script runs"))
    }
}

/// A neuron's script. It ends with this value.
struct Script(Child);

impl Drop for Script {
    fn drop(&mut self) {
        let _ = self.0.kill().and_then(|()| self.0.wait());
    }
}

fn write_file(home: &Home, text: &str) -> String {
    let file = home.0.path().join("network.toml");
    fs::write(&file, text).expect("written");
    file.display().to_string()
}

/// The flag for nodes on a loopback address that no other test uses.
fn own_hosts(number: u8, count: usize) -> String {
    format!("--hosts {}", vec![ip(number); count].join(","))
}

/// Every account that a genesis names, in whichever field.
fn accounts(genesis: &Genesis) -> BTreeSet<AccountId> {
    genesis.to_toml().split('"').filter_map(|text| text.parse().ok()).collect()
}

#[test]
fn the_default_is_four_nodes_on_this_computer_with_twelve_second_blocks() {
    let export = Export::new(None, "");
    let last = export.config(3);

    assert_eq!(nodes(&export.printed).len(), 4);
    assert_eq!(last.genesis.timing, Timing::MAINNET);
    assert_eq!(last.genesis.consensus, ConsensusMode::Authority);
    assert_eq!(last.genesis.authorities[3].account, last.key.account());
    assert_eq!(last.settings.p2p.listen, ["/ip4/127.0.0.1/tcp/30336"]);
    assert_eq!(export.node(3, "rpc"), "http://127.0.0.1:9853");
}

#[test]
fn other_hosts_are_open_to_peers_but_not_to_clients() {
    let export =
        Export::new(Some(NETWORK), "--hosts a.example,192.0.2.7,A.example --consensus authority --blocks 2s");
    let NodeConfig { settings, genesis, .. } = export.config(2);

    assert_eq!(settings.p2p.listen, ["/ip4/0.0.0.0/tcp/30334"]);
    assert!(settings.p2p.peers[0].starts_with("/dns4/a.example/tcp/30333/p2p/"), "{settings:?}");
    assert!(settings.p2p.peers[1].starts_with("/ip4/192.0.2.7/tcp/30333/p2p/"), "{settings:?}");
    assert!(settings.rpc.address.ip().is_loopback() && !settings.rpc.insecure);

    // The flags override the file.
    assert_eq!(genesis.authorities.len(), 3);
    assert_eq!(genesis.consensus, ConsensusMode::Authority);
    assert_eq!(genesis.timing.slot_ms, 2_000);
}

#[test]
fn an_export_is_protected_unless_its_network_file_says_otherwise() {
    let open = "network = { consensus = 'stake', params = { restrict_dev = false, max_missed_slots = 0 } }";
    for (file, is_restricted, max_missed_slots) in
        [(None, "true", None), (Some(NETWORK), "true", Some("500")), (Some(open), "false", Some("0"))]
    {
        let params = Export::new(file, "").config(0).genesis.params;
        assert_eq!(params["restrict_dev"].0, is_restricted);
        assert_eq!(params.get("max_missed_slots").map(|text| text.0.as_str()), max_missed_slots);
    }
}

#[test]
fn the_address_of_a_key_needs_no_network() {
    let home = Home::new();
    let key = run(&home, "wallet create mine");
    for name in ["mine", text(&key, "file")] {
        assert_eq!(run(&home, &format!("wallet show {name}"))["coldkey"], key["account"]);
    }

    for (uri, address) in [
        ("//Alice", "5FA9nQDVg267DEd8m1ZypXLBnvN7SFxYwV7ndqSYGiN9TTpu"),
        ("sdk://Bob", "5FHneW46xGXgs5mUiveU4sbTyGBzmstUspZC92UhjJM694ty"),
    ] {
        assert_eq!(run(&home, &format!("wallet show {uri}"))["coldkey"], address);
    }

    refused(&home, "wallet show no/such/file", "no/such/file");
    for line in ["wallet show mine --network gone", "wallet show judge", "lock show mine"] {
        refused(&home, line, "no network");
    }
}

#[test]
fn no_account_can_be_derived_from_the_network_file() {
    let file = format!("{NETWORK}market = true");
    let export = Export::new(Some(&file), "");
    let genesis = export.config(0).genesis;
    let other = Export::new(Some(&file), "").config(0).genesis;
    assert!(accounts(&genesis).len() > 15 && accounts(&genesis).is_disjoint(&accounts(&other)));

    // Each saved key is private, and plays a part.
    for key in export.printed["keys"].as_array().expect("keys") {
        let file = Path::new(text(key, "file"));
        assert_eq!(fs::metadata(file).expect("a key").permissions().mode() & 0o777, 0o600);
        assert!(accounts(&genesis).contains(&load_key(file).expect("a key").account()), "{key}");
    }

    let key = |name: &str| load_key(&export.dir.join("keys").join(name)).expect(name);
    assert_eq!(genesis.sudo, key("sudo").account());
    assert_eq!(genesis.subnets[0].owner, key("Bob.cold").account());
    assert_ne!(genesis.authorities[0].account, key("Bob.cold").account());
    assert!(accounts(&genesis).contains(&customer_key(&key("ann.hot")).account()));

    let crook = fs::read_to_string(export.dir.join("neurons/crook.sh")).expect("a script");
    assert!(crook.contains(&format!("cabal:{}", key("idle.hot").account())), "{crook}");
}

#[test]
fn the_manual_has_a_valid_genesis_and_every_key_of_an_exported_one() {
    let page =
        fs::read_to_string(crate::support::root().join("docs/book/genesis-file.md")).expect("the page");
    let example = page.split("```").find_map(|block| block.strip_prefix("toml")).expect("an example");
    Genesis::from_toml(example).expect("a valid example");

    // The keys in tables of parameters have a page of their own.
    let mut is_in_parameters = false;
    for line in Export::new(Some(NETWORK), "").config(0).genesis.to_toml().lines() {
        if line.starts_with('[') {
            is_in_parameters = line.ends_with("params]") || line == "[new_subnet]";
            assert!(page.contains(&format!("`{line}`")), "the page lacks {line}");
        } else if let Some((key, _)) = line.split_once(" = ") {
            assert!(is_in_parameters || page.contains(&format!("`{key}`")), "the page lacks {key}");
        }
    }
}

#[test]
fn a_mistake_writes_nothing_and_no_key_is_overwritten() {
    let home = Home::new();
    let dir = home.0.path().join("net");
    let export = format!("export nodes {}", dir.display());

    for (flags, says) in [
        ("--nodes 65", "the limit is 64"),
        ("--hosts localhost,a.example", "a.example cannot reach"),
        ("--hosts 0.0.0.0", "can reach this one"),
        ("--hosts 192.0.2.256", "can reach this one"),
        ("--hosts a.example:30333", "without a port"),
        ("--blocks 0s", "from 1ms"),
    ] {
        refused(&home, &format!("{export} {flags}"), says);
    }
    for (file, says) in [
        ("network.preset = 'localnet'", "relies on publicly known keys"),
        ("network.consensus = 'steak'", "`stake`"),
        ("network = { preset = 'mainnet', authorities = 2, consensus = 'stake' }", "min_authorities"),
        ("[[subnet]]\nname = 's'\nminers = [{ name = 'm', command = 'true', sdk = true }]", "official SDK"),
    ] {
        refused(&home, &format!("{export} --setup {}", write_file(&home, file)), says);
    }
    assert!(!dir.exists());

    fs::create_dir(&dir).expect("an empty folder");
    run(&home, &export);
    let key = fs::read(dir.join("n0/key")).expect("a key");
    fs::remove_file(dir.join("genesis.toml")).expect("removed");

    refused(&home, &export, "is not empty");
    assert_eq!(fs::read(dir.join("n0/key")).expect("a key"), key);
}

#[test]
fn nodes_are_new_at_their_first_start_and_never_again() {
    let export = Export::new(None, &format!("--blocks 100ms {}", own_hosts(201, 4)));

    // The manual's change for a network that is open to strangers.
    let file = text(&export.printed, "genesis");
    let genesis = fs::read_to_string(file).expect("a genesis");
    fs::write(file, genesis.replace("dev = true", "dev = false")).expect("written");

    // A node that is restarted while it waits for the others has lost nothing. The fourth is not needed.
    drop(export.start(0));
    let mut running = Vec::from_iter((0..3).map(|index| export.start(index)));
    export.run(0, "wait block 3");
    running.push(export.start(3));

    export.run(0, "wallet transfer --key keys/sudo --to n3/key --amount 5");
    until("n3 has the transfer", || {
        // It also gets the fee if it has proposed the block.
        number(&export.run(3, "wallet balance n3/key"), "balance") >= 1_005_000_000_000
    });
    until("the network is healthy", || export.health().contains(r#""well": true"#));
    assert_eq!(export.run(3, "query status")["dev"], false);
    for node in running {
        assert!(!node.said().contains("lost its") && !node.said().contains("lost their"));
    }

    // Only the key and the settings are left, as from a backup.
    for index in 0..4 {
        let dir = export.config(index).dir;
        let old = dir.with_extension("old");
        assert!(!dir.join("never-signed").exists());
        fs::rename(&dir, &old).and_then(|()| fs::create_dir(&dir)).expect("an empty folder");
        for name in ["key", "node.toml"] {
            fs::copy(old.join(name), dir.join(name)).expect(name);
        }
    }
    let _running = Vec::from_iter((0..4).map(|index| export.start(index)));
    until("the loss is reported", || export.health().contains("ChainIsGone"));
    assert_eq!(export.run(0, "query status")["height"], 0);
}

#[test]
fn exported_and_new_neurons_earn_and_stake_elects_the_authorities() {
    let export = Export::new(Some(NETWORK), &own_hosts(202, 2));
    let _nodes = [export.start(0), export.start(1)];
    let _neurons = [export.start_script("ann"), export.start_script("first")];

    run(&export.home, "wallet create newcomer");
    export.run(1, "subnets register --netuid 7 --key keys/whale.cold --hotkey newcomer");
    let miner =
        ["miner", "--rpc", export.node(1, "rpc"), "-u", "7", "--key", "newcomer", "--method", "two-opt"];
    let newcomer = Background::start(&export.home, &miner);
    newcomer.after("only validators on this computer");

    until("the validator and both miners earn", || {
        let neurons = export.run(0, "subnets metagraph 7")["neurons"].take();
        [0, 2, 6].into_iter().all(|uid| neurons[uid]["emission"].as_u64() > Some(0))
    });

    let powers = || powers(&export.run(1, "authorities list"), export.node(0, "account"));
    let (own, other) = powers();
    assert!(own < other);
    export.run(0, "stake add --netuid 0 --key keys/whale.cold --hotkey n0/key --amount 5000");
    until("n0 has the most power", || matches!(powers(), (own, other) if own > other));
}

/// The voting power of one of two authorities, and that of the other.
fn powers(list: &Value, account: &str) -> (u64, u64) {
    let seats = list["accounts"].as_array().unwrap_or_else(|| panic!("no authorities in {list}"));
    let own = seats.iter().position(|seat| seat["account"] == account).expect("a seat");
    (number(&seats[own], "power"), number(&seats[1 - own], "power"))
}

#[test]
fn a_network_file_elects_its_authorities() {
    let home = Home::new();
    let network = home.up(&["--setup", &write_file(&home, NETWORK), "--bare"]);
    let powers = || powers(&run(&home, "authorities list"), text(&network["nodes"][0], "authority"));

    let (own, other) = powers();
    assert_eq!(own * 11, other * 10);

    run(&home, "stake add --netuid 0 --key whale --hotkey //Bob --amount 5000");
    run(&home, "dev mine 21");
    let (own, other) = powers();
    assert!(own > other);
}
