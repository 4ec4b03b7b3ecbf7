//! Checks which crate uses which dependency. `deny.toml` has the rules about licences, bans and versions.
//!
//! Rules:
//! 1. A heavy dependency may be declared only by the crates that [`USERS`] lists for it. The crates in [`PURE`]
//!    must not depend on any package in [`SHELL_ONLY`], even indirectly.
//! 2. The simulator depends on none of those packages either, and the test kit on neither RocksDB nor libp2p.
//! 3. The tests enable the same package features as the program does, so that no package is compiled twice.
//! 4. The minimal network uses nothing of the full one, and its ledger's tests none of [`SHELL_ONLY`].

use serde_json::Value;
use std::{
    collections::{BTreeMap, BTreeSet},
    process::Command,
};

/// Heavy dependencies and sources of randomness, with the crates that may declare them.
const USERS: [(&str, &[&str]); 19] = [
    ("libp2p", &["taonet-mini", "taonet-p2p"]),
    ("rocksdb", &["taonet-mini", "taonet-node"]),
    ("tonic", &["taonet-api", "taonet-mini", "taonet-node"]),
    ("multiversion", &["taonet-subnets"]),
    ("ndarray", &["taonet-simulator", "taonet-subnets"]),
    ("ed25519-dalek", &["taonet-chain", "taonet-mini-ledger"]),
    ("evm", &["taonet-chain"]),
    ("secp256k1", &["taonet-chain"]),
    ("schnorrkel", &["taonet-chain"]),
    ("parity-scale-codec", &["taonet-chain"]),
    ("scale-info", &["taonet-chain"]),
    ("frame-metadata", &["taonet-runtime"]),
    ("twox-hash", &["taonet-chain"]),
    ("tokio-tungstenite", &["taonet-node"]),
    ("webpki-roots", &["taonet-api"]),
    ("fips203", &["taonet-node"]),
    (
        "clap",
        &[
            "taonet-api",
            "taonet-mini",
            "taonet-mini-ledger",
            "taonet-neuron",
            "taonet-node",
            "taonet-orchestrator",
            "taonet-testnet",
        ],
    ),
    ("getrandom", &["taonet-api", "taonet-neuron", "taonet-node", "taonet-orchestrator", "taonet-testnet"]),
    ("rand", &[]),
];

const PURE: [&str; 4] = ["taonet-subnets", "taonet-tendermint", "taonet-chain", "taonet-consensus"];
const SHELL_ONLY: [&str; 5] = ["libp2p", "rocksdb", "tonic", "tokio", "clap"];

/// The output of `cargo metadata`. `packages` maps ids to packages. `needs` maps each id to the package's dependencies,
/// excluding dev-dependencies.
struct Metadata {
    packages: BTreeMap<String, Value>,
    needs: BTreeMap<String, Vec<String>>,
}

fn metadata() -> Metadata {
    let host = Command::new("rustc").arg("-vV").output().expect("rustc runs").stdout;
    let host = String::from_utf8(host).expect("text");
    let host = host.lines().find_map(|line| line.strip_prefix("host: ")).expect("a host line").to_owned();
    let output = Command::new(env!("CARGO"))
        .args(["metadata", "--format-version", "1", "--offline", "--locked", "--filter-platform", &host])
        .current_dir(env!("CARGO_MANIFEST_DIR"))
        .output()
        .expect("cargo runs");
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    let all: Value = serde_json::from_slice(&output.stdout).expect("JSON");
    let list = |value: &Value| value.as_array().cloned().unwrap_or_default();
    let id = |value: &Value| value["id"].as_str().expect("an id").to_owned();
    let needs = list(&all["resolve"]["nodes"]).into_iter().map(|node| {
        let used = list(&node["deps"])
            .into_iter()
            .filter(|dep| list(&dep["dep_kinds"]).iter().any(|k| k["kind"] != "dev"));
        (id(&node), used.map(|dep| dep["pkg"].as_str().expect("an id").to_owned()).collect())
    });
    Metadata {
        packages: list(&all["packages"]).into_iter().map(|p| (id(&p), p)).collect(),
        needs: needs.collect(),
    }
}

impl Metadata {
    fn name(&self, id: &str) -> &str {
        self.packages[id]["name"].as_str().expect("a name")
    }

    /// Returns the packages for which `roots(name)` is true, and all their direct and indirect dependencies. Excludes
    /// dev-dependencies.
    fn reached(&self, roots: impl Fn(&str) -> bool) -> BTreeSet<&str> {
        let mut todo: Vec<&str> =
            self.needs.keys().map(String::as_str).filter(|id| roots(self.name(id))).collect();
        let mut seen = BTreeSet::new();
        while let Some(id) = todo.pop() {
            if seen.insert(id) {
                todo.extend(self.needs[id].iter().map(String::as_str));
            }
        }
        seen
    }
}

#[test]
fn heavy_dependencies_are_used_by_the_listed_crates_only() {
    let metadata = metadata();
    for (heavy, users) in USERS {
        for (id, needs) in &metadata.needs {
            let ours = metadata.name(id).starts_with("taonet-") && !users.contains(&metadata.name(id));
            let uses = needs.iter().any(|need| metadata.name(need) == heavy);
            assert!(!(ours && uses), "{} must not depend on {heavy}", metadata.name(id));
        }
    }
    for id in metadata.reached(|name| PURE.contains(&name)) {
        assert!(!SHELL_ONLY.contains(&metadata.name(id)), "a crate in `PURE` depends on {id}");
    }
}

/// The packages that `cargo tree` lists with `options`, each as "name version features".
fn tree(options: &[&str]) -> BTreeSet<String> {
    let output = Command::new(env!("CARGO"))
        .args(["tree", "--offline", "--locked", "--prefix", "none", "--format", "{p} {f}"])
        .args(options)
        .current_dir(env!("CARGO_MANIFEST_DIR"))
        .output()
        .expect("cargo runs");
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8_lossy(&output.stdout).lines().map(|line| line.replace(" (*)", "")).collect()
}

#[test]
fn the_tests_compile_no_package_of_the_program_again() {
    let program = tree(&["--package", "taonet-testnet", "--edges", "normal,no-proc-macro"]);
    let tests = tree(&["--workspace", "--edges", "normal,dev,no-proc-macro"]);
    let again: Vec<_> = program.difference(&tests).collect();
    assert!(again.is_empty(), "tests add features to {again:?}; enable the features for the program too");
}

/// Subnet authors add the simulator to their `[dev-dependencies]`, so it must stay quick to build.
#[test]
fn the_simulator_reaches_only_pure_crates() {
    let tree = tree(&["--package", "taonet-simulator", "--edges", "normal,build"]);
    let names: BTreeSet<&str> = tree.iter().filter_map(|line| line.split(' ').next()).collect();
    assert!(PURE.iter().all(|pure| names.contains(pure)), "{names:?}");
    for shell in SHELL_ONLY.iter().chain(&["taonet-node", "taonet-p2p", "librocksdb-sys"]) {
        assert!(!names.contains(shell), "the simulator would compile {shell}");
    }
}

#[test]
fn neither_a_neuron_nor_its_tests_compile_a_node() {
    let tree = tree(&["--package", "taonet-testkit", "--edges", "normal,build"]);

    assert!(tree.iter().any(|line| line.starts_with("taonet-neuron ")));
    assert!(!tree.iter().any(|line| line.contains("rocksdb") || line.contains("libp2p")), "{tree:#?}");
}

#[test]
fn the_minimal_network_uses_only_the_shared_core() {
    let names = |package| -> BTreeSet<String> {
        let tree = tree(&["--package", package, "--edges", "normal,build,dev"]);
        tree.iter().filter_map(|line| line.split(' ').next()).map(str::to_owned).collect()
    };

    let ours: Vec<_> = names("taonet-mini").into_iter().filter(|name| name.starts_with("taonet")).collect();
    assert_eq!(ours, ["taonet-mini", "taonet-mini-ledger", "taonet-subnets", "taonet-tendermint"]);

    // The ledger has clap only as a feature, which the node turns on.
    let ledger = names("taonet-mini-ledger");
    assert!(SHELL_ONLY.iter().all(|shell| !ledger.contains(*shell)), "{ledger:?}");
}
