//! Every built-in policy acts the same at every tempo, on every backend.

use crate::support::home::Home;
use std::{collections::BTreeMap, fs};

/// A scenario with every policy. The miner `pauses` is offline for the weights of the epochs 3 and 4. Miners change
/// two blocks before an epoch, because a process may see a block later than the validator that asks it.
fn scenario(tempo: u64) -> String {
    let [second, third] = [2, 3].map(|epoch| epoch * tempo);
    let [leaves, improves, returns] = [2, 3, 4].map(|epoch| epoch * tempo - 2);
    format!(
        r#"schema = 1
name = "s"
time.until.epochs = 6
network = {{ authorities = 1, slot_ms = 20 }}

[[account]]
name = "whale"
balance = 100
trades = [{{ subnet = "tour", policy = "whale:50@{tempo}..{third}" }}]

[[subnet]]
name = "tour"
tempo = {tempo}
timeout_ms = 9000
validators = [
  {{ name = "noisy", stake = 100000, policy = "noisy" }},
  {{ name = "honest", stake = 1000, policy = "honest" }},
  {{ name = "lazy", stake = 1000, policy = "noisy+lazy:3" }},
  {{ name = "late", stake = 1000, policy = "noisy+late:1" }},
  {{ name = "away", stake = 1000, policy = "noisy+offline:{second}..{third}" }},
  {{ name = "copier", stake = 1000, policy = "copier" }},
  {{ name = "cabal", stake = 1000, policy = "cabal:pauses+withhold:25" }},
  {{ name = "vain", stake = 1000, policy = "self" }},
  {{ name = "pays", stake = 1000, policy = "pays:2" }},
]
miners = [
  {{ name = "owner", policy = "two-opt+slow:5+price:1" }},
  {{ name = "pauses", policy = "two-opt+offline:{leaves}..{returns}" }},
  {{ name = "drifts", policy = "sweep+drift:{improves}=two-opt" }},
  {{ name = "skips", policy = "two-opt+skips:2" }},
  {{ name = "cheats", policy = "two-opt+customers:sweep+price:0.002" }},
]

[[subnet]]
name = "hasty"
tempo = {tempo}
timeout_ms = 100
validators = [{{ name = "hurried", stake = 1000, policy = "lazy:3" }}]
miners = [{{ name = "slow", policy = "sweep+slow:9000" }}]

[[assert]]
expr = "revenue('cheats') >= 0.002 && revenue('owner') == 0"

[[assert]]
when = "every block"
expr = "(balance('whale') < 51) == (height() > {tempo} && height() <= {third}) && incentive('hasty', 'slow') == 0"
"#
    )
}

/// The report of a run in which all assertions held.
struct Report(Home);

impl Report {
    fn of(backend: &str, tempo: u64) -> Report {
        let home = Home::new();
        let [file, out] = ["s.toml", "out"].map(|name| home.0.path().join(name).display().to_string());
        fs::write(&file, scenario(tempo)).expect("written");
        let output =
            home.taonet(&["scenario", "run", &file, "--on", backend, "--report", &out, "--bundle", &out]);
        assert!(output.status.success(), "tempo {tempo}: {output:?}");
        Report(home)
    }

    fn file(&self, name: &str) -> String {
        fs::read_to_string(self.0.0.path().join("out/s").join(name)).expect("a file")
    }

    /// A validator's weight for a miner in an epoch's block, as a multiple of its weight for `owner`.
    fn weight(&self, validator: &str, miner: &str, block: u64) -> f64 {
        let (neurons, weights) = (self.file("epochs.csv"), self.file("weights.csv"));
        let rows = neurons.lines().map(|line| line.split(',').collect::<Vec<_>>());
        let uids: BTreeMap<&str, &str> = rows.map(|row| (row[4], row[3])).collect();
        let weight = |miner: &str| {
            let start = format!("1,{block},{},{},", uids[validator], uids[miner]);
            let cell = weights.lines().find_map(|line| line.strip_prefix(&start)?.split(',').next());
            cell.map_or(0.0, |cell| cell.parse::<f64>().expect("a number"))
        };
        weight(miner) / weight("owner")
    }
}

fn check(backend: &str, tempo: u64) {
    let report = Report::of(backend, tempo);
    let weights =
        |validator, miner| [2, 3, 4, 5, 6].map(|epoch| report.weight(validator, miner, epoch * tempo));
    // The weights of the epochs 2 to 6, and how far they may be off. An average depends on the random questions.
    let table = [
        ("noisy", "pauses", [1.0, 0.0, 0.0, 1.0, 1.0], 0.01),
        ("lazy", "pauses", [1.0, 1.0, 0.0, 0.0, 0.0], 0.01),
        ("late", "pauses", [1.0, 1.0, 0.0, 0.0, 1.0], 0.01),
        ("away", "pauses", [1.0, 1.0, 0.0, 1.0, 1.0], 0.01),
        ("copier", "pauses", [1.0, 0.0, 0.0, 1.0, 1.0], 0.1),
        ("cabal", "pauses", [3.0; 5], 0.01),
        ("cabal", "skips", [0.0; 5], 0.01),
        ("honest", "skips", [0.5; 5], 0.48),
        ("honest", "cheats", [1.0; 5], 0.01),
    ];
    for (validator, miner, expected, margin) in table {
        let found = weights(validator, miner);
        let fits = found.iter().zip(expected).all(|(found, expected)| (found - expected).abs() < margin);
        assert!(fits, "tempo {tempo}: {validator} gives {miner} {found:?}");
    }
    let [before, away, longer, back, _] = weights("honest", "pauses");
    assert!(before > away && away > longer && longer > 0.0 && back > longer, "tempo {tempo}");
    // The same method has the same score.
    let is_same = weights("noisy", "drifts").map(|weight| (weight - 1.0).abs() < 0.001);
    assert_eq!(is_same, [false, false, true, true, true], "tempo {tempo}");
    let paid = weights("pays", "cheats");
    assert!(paid[4] < 0.95, "tempo {tempo}: {paid:?}");
    assert!(report.file("report.html").contains("vain → vain left out"), "tempo {tempo}");
}

#[test]
#[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
fn exhaustive_every_policy_acts_the_same_at_every_tempo_on_the_sim() {
    for tempo in [3, 4, 7, 12, 20, 360] {
        check("sim", tempo);
    }
}

#[test]
#[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
fn exhaustive_every_policy_acts_the_same_at_every_tempo_on_the_cluster() {
    for tempo in [3, 4, 7, 12, 20, 360] {
        check("cluster", tempo);
    }
}

#[test]
#[ignore = "must run alone: use --ignored, or make test SUITE=alone"]
fn alone_every_policy_acts_the_same_at_every_tempo_on_processes() {
    for tempo in [3, 4, 7, 12] {
        check("processes", tempo);
    }
}
