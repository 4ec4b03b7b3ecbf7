//! Forks networks of runtimes 495 and 608 with real processes, opens the fork with a network file, and compares it.

use crate::support::home::{Home, number, text};
use serde_json::Value;
use std::fs;
use taonet_chain::{
    DevOptions, Genesis,
    params::{revisions::Revision, runtimes::Runtime},
};

const SOURCE: &str = r#"
runtime = 495
network = { authorities = 1, params = { emission_bar_rank = 1 } }

[[subnet]]
name = "cheap"
tempo = 30
params = { split_burn = "1000000000000000000", liquid_alpha_enabled = true, yuma3_enabled = true }
validators = [{ name = "small", stake = 3000 }, { name = "large", stake = 7000, root = 9000 }]
miners = [{ name = "poor" }, { name = "good" }, { name = "fair" }]

[[subnet]]
name = "dear"
tao = 9000
"#;

const MINE: &str = r#"
network = { authorities = 1 }

[[subnet]]
name = "mine"
params = { immunity_period = 77 }
validators = [{ name = "judge", stake = 1 }]
miners = [{ name = "best" }, { name = "chosen", uid = 2 }]
"#;

fn on(home: &Home, network: &Value, words: &str) -> Value {
    let words: Vec<&str> =
        ["--json", "--network", text(network, "id")].into_iter().chain(words.split(' ')).collect();
    home.json(&words)
}

fn neurons(home: &Home, network: &Value) -> Vec<Value> {
    on(home, network, "subnets show 1")["neurons"].as_array().expect("neurons").clone()
}

fn paid(home: &Home, network: &Value) -> Vec<[u64; 3]> {
    let paid = |neuron: &Value| ["incentive", "dividends", "emission"].map(|field| number(neuron, field));
    neurons(home, network).iter().map(paid).collect()
}

fn write(home: &Home, name: &str, text: &str) -> String {
    let file = home.0.path().join(name);
    fs::write(&file, text).expect("written");
    file.display().to_string()
}

/// Starts the source, runs two epochs, and returns it with the text of its fork.
fn forked(home: &Home) -> (Value, String) {
    let source = home.up(&["--setup", &write(home, "source.toml", SOURCE), "--bare", "--blocks", "instant"]);
    for (validator, weights) in [("large", ".1,.6,.3"), ("small", ".2,.7,.1")] {
        on(home, &source, &format!("weights set 1 --uids 2,3,4 --weights {weights} -k //{validator}//hot"));
    }
    on(home, &source, "dev warp --epochs 2 -u 1");
    let output = home.taonet(&["fork", text(&source["nodes"][0], "substrate"), "--netuid", "1"]);
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    (source, String::from_utf8(output.stdout).expect("text"))
}

#[test]
fn a_fork_of_runtime_495_pays_the_same_next_epoch_as_its_source_and_as_its_comparison() {
    let home = Home::new();
    let (source, genesis) = forked(&home);
    assert!(genesis.contains("source_runtime = 495"), "{genesis}");
    let (file, last) = (write(&home, "fork.toml", &genesis), paid(&home, &source));
    let fork = home.up(&["--fork", &file, "--nodes", "1", "--blocks", "manual"]);
    for network in [&source, &fork] {
        on(&home, network, "dev warp --epochs 1 -u 1");
    }
    let next = paid(&home, &source);
    assert_eq!(paid(&home, &fork), next);
    assert!(next != last && next.iter().all(|[.., emission]| *emission > 0), "{next:?}");

    let folder = home.0.path().join("report");
    let report = folder.display().to_string();
    let compared = home.json(&[
        "--json",
        "compare",
        &file,
        "--runtime",
        "425,495",
        "--epochs",
        "1",
        "--report",
        &report,
    ]);
    assert_eq!((text(&compared, "before"), text(&compared, "after")), ("runtime 425", "runtime 495"));
    let subnet = &compared["subnets"][0];
    assert!(
        number(&subnet["emission"], "after") < number(&subnet["emission"], "before"),
        "the gate: {subnet}"
    );
    for row in subnet["neurons"].as_array().expect("neurons") {
        let [.., emission] = next[number(row, "uid") as usize];
        assert!(number(row, "after").abs_diff(emission) < 10, "{row} {emission}");
    }
    assert!(fs::read_to_string(folder.join("index.html")).expect("a page").contains("Who gains, who loses"));

    let cut = write(&home, "cut.toml", &genesis[..genesis.rfind("[[subnets]]").expect("a subnet")]);
    for words in [&["up", "--detach", "--fork", &cut][..], &["compare", &cut]] {
        let refused = home.taonet(words);
        let said = String::from_utf8_lossy(&refused.stderr).split_whitespace().collect::<Vec<_>>().join(" ");
        assert!(!refused.status.success() && said.contains("cut short"), "{said}");
    }
}

#[test]
fn a_fork_of_runtime_608_shares_and_taxes_like_its_source() {
    let home = Home::new();
    let settings = "flow_price_maturity_lambda = 1.0, flow_price_liquidity_k = \"1000 TAO\", \
                    pool_liquidity_tax_bps = 5000";
    let file = SOURCE.replace("495", "608").replace("emission_bar_rank = 1", settings);
    let source = home.up(&["--setup", &write(&home, "source.toml", &file), "--bare", "--blocks", "instant"]);
    on(&home, &source, "stake add -u 1 --amount 100 -H //small//hot -k //Alice");
    on(&home, &source, "dev mine 5");

    // The chain has sold no root dividends yet, so the tax must explain all that is missing from the pool.
    let drift = on(&home, &source, "explain price -u 1");
    assert!(number(&drift, "taxed") > 0 && drift["root_dividends"] == 0, "{drift}");

    let output = home.taonet(&["fork", text(&source["nodes"][0], "substrate"), "--netuid", "1"]);
    let genesis = String::from_utf8(output.stdout).expect("text");
    assert!(genesis.contains("burned_tao") && genesis.contains("immature_purchases"), "{genesis}");
    let fork =
        home.up(&["--fork", &write(&home, "fork.toml", &genesis), "--nodes", "1", "--blocks", "manual"]);

    // The start of the fork has mined two blocks.
    on(&home, &source, "dev mine 2");
    let [original, copied] = [&source, &fork].map(|network| {
        on(&home, network, "dev mine 1");
        let emission = on(&home, network, "explain emission");
        let subnet = &emission["subnets"][0];
        (
            number(subnet, "tao_in"),
            number(subnet, "spent"),
            number(&on(&home, network, "explain halving"), "issuance"),
        )
    });
    assert_eq!(copied, original);
}

#[test]
fn a_fork_stores_the_numbers_of_the_latest_runtime_and_revision() {
    let home = Home::new();
    let latest = "runtime = \"latest\"\nrevision = \"latest\"\n";
    let plain = Genesis { runtime: None, revision: None, ..Genesis::dev(DevOptions::default()) }.to_toml();
    let (old, new) =
        (write(&home, "old.toml", &plain), write(&home, "new.toml", &format!("{latest}{plain}")));
    let setup = write(&home, "setup.toml", &format!("{latest}network.authorities = 1\n"));
    for words in [["--fork", &new, "--nodes", "1"], ["--fork", &old, "--setup", &setup]] {
        let fork = home.up(&[&words[..], &["--blocks", "manual"]].concat());
        let stored = fs::read_to_string(format!("{}/genesis.toml", text(&fork, "dir"))).expect("a genesis");
        let numbers =
            format!("revision = \"{}\"\nruntime = \"{}\"", Revision::LATEST, Runtime::LATEST.number);
        assert!(stored.contains(&numbers), "{stored}");
    }
}

#[test]
fn the_neurons_of_a_network_file_take_places_in_a_fork() {
    let home = Home::new();
    let (source, genesis) = forked(&home);
    let (file, copied) = (write(&home, "fork.toml", &genesis), neurons(&home, &source));
    let fork = home.up(&["--fork", &file, "--setup", &write(&home, "mine.toml", MINE), "--blocks", "manual"]);
    let running = fork["neurons"].as_array().expect("neurons");
    let name = |neuron: &Value| {
        running.iter().find(|one| one["hotkey"] == neuron["hotkey"]).map(|one| text(one, "name"))
    };
    let now = neurons(&home, &fork);
    assert_eq!(
        Vec::from_iter(now.iter().map(name)),
        [None, Some("judge"), Some("chosen"), Some("best"), None]
    );
    assert_eq!([&now[0]["hotkey"], &now[4]["hotkey"]], [&copied[0]["hotkey"], &copied[4]["hotkey"]]);
    assert!(number(&now[1], "alpha_stake") >= number(&copied[1], "alpha_stake"), "{now:?}");
    assert!(on(&home, &fork, "hparams get -u 1 immunity_period").to_string().contains("77"));
    // Only the two miners that run can answer the new validator.
    let pays_them = |_| {
        on(&home, &fork, "dev mine 2 --with-neurons");
        on(&home, &fork, "dev warp --epochs 1 -u 1");
        paid(&home, &fork).iter().map(|[incentive, ..]| *incentive > 0).eq([false, false, true, true, false])
    };
    assert!((0..100).any(pays_them), "{:?}", paid(&home, &fork));

    let wrong = [
        ("uid = 2", "uid = 5", "the fork has 5 neurons"),
        ("name = \"mine\"", "name = \"other\"\n[[subnet]]\nname = \"mine\"", "the file describes 2"),
    ];
    for (old, new, says) in wrong {
        let setup = write(&home, "wrong.toml", &MINE.replace(old, new));
        let refused = home.taonet(&["--json", "up", "--detach", "--fork", &file, "--setup", &setup]);
        let said = String::from_utf8_lossy(&refused.stdout);
        assert!(!refused.status.success() && said.contains(says), "{said}");
    }
}
