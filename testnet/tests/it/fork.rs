//! A network continues a subnet of another one, which it reads through that network's endpoint.

use crate::home::{Home, number, text};
use serde_json::Value;
use std::fs;

/// Runs a command on one of the networks.
fn on(home: &Home, network: &Value, words: &str) -> Value {
    let words: Vec<&str> =
        ["--json", "--network", text(network, "id")].into_iter().chain(words.split(' ')).collect();
    home.json(&words)
}

/// The height at which a network is paused, and the emission of each neuron in the last epoch.
fn standing(home: &Home, network: &Value) -> (u64, Vec<[u64; 3]>) {
    let shown = on(home, network, "subnets show 1");
    let neurons = shown["neurons"].as_array().expect("neurons").iter();
    let earned =
        neurons.map(|neuron| ["incentive", "dividends", "emission"].map(|field| number(neuron, field)));
    (number(&shown["subnet"], "height"), earned.collect())
}

#[test]
fn the_next_epoch_of_a_forked_subnet_pays_the_same() {
    let home = Home::new();
    let original = home.up(&["--bare", "--nodes", "1", "--blocks", "instant"]);
    // The hash of a block decides who claims root dividends, and a fork has other blocks.
    on(&home, &original, "dev set-param network num-root-claims 0");
    on(&home, &original, "dev set-param 1 tempo 50");
    for (validator, weights) in [("//val-a", ".6,.3,.1"), ("//val-b", ".5,.5,0"), ("//val-c", "0,.1,.9")] {
        on(&home, &original, &format!("weights set 1 --uids 3,4,5 --weights {weights} -k {validator}"));
    }
    on(&home, &original, "dev warp --epochs 1");
    let (height, first) = standing(&home, &original);

    let endpoint = text(&original["nodes"][0], "substrate");
    let forked = home.taonet(&["fork", endpoint, "--netuid", "1"]);
    assert!(forked.status.success(), "{}", String::from_utf8_lossy(&forked.stderr));
    let file = home.0.path().join("subnet-1.toml");
    fs::write(&file, &forked.stdout).expect("written");
    let file = file.display().to_string();
    // A program takes the place of a miner, and its new keys change nothing else.
    let fork = home.up(&["--fork", &file, "--nodes", "1", "--blocks", "manual", "--run", "4=taonet miner"]);
    let (now, earned) = standing(&home, &fork);
    assert!((height..height + 50).contains(&now), "{now} is in the same epoch as {height}");
    assert_eq!(earned, first);

    on(&home, &original, "dev warp --epochs 1");
    on(&home, &fork, "dev warp --epochs 1");
    let (height, second) = standing(&home, &original);
    assert_eq!(standing(&home, &fork), (height, second.clone()));
    assert_ne!(second, first);
    assert!(second[4][0] > 0, "{second:?}");
}
