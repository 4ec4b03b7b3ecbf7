//! What earlier releases had under other names: the keys of network files and scenarios, and some methods.
//!
//! The old paths of these types are in the crate `taonet-testnet`, which they once belonged to.

use crate::{
    HarnessError,
    harness::{
        AnyTask, ClusterBuilder, NetworkSettings, NetworkSpec, NodeReport, Pool, Preset, SubnetSpec,
        ValidatorSpec,
    },
    scenario::{Scenario, SimBackend},
};
use std::fmt;
use taonet_chain::genesis::dumps;
use toml::{Table, Value};

/// An old spelling, and today's.
pub type Renamed = (&'static str, &'static str);

/// The keys at the top level of a network file.
const TOP_LEVEL: [Renamed; 7] = [
    ("subnets", "subnet"),
    ("accounts", "account"),
    ("preset", "network.preset"),
    ("authorities", "network.authorities"),
    ("slot_ms", "network.slot_ms"),
    ("params", "network.params"),
    ("new_subnet", "network.new_subnet"),
];

/// Writes the top-level keys of a network file as they are called today, and pasted hyperparameters as TOML. Every line
/// keeps its number. Also returns all old spellings in the file, including those that the types read as serde aliases.
pub fn renew(text: &str) -> (String, Vec<Renamed>) {
    let text = &dumps::as_toml(text);
    let table: Table = text.parse().unwrap_or_default();
    let is_old = |(old, _): &Renamed| table.contains_key(*old) && !table.contains_key("schema");
    let mut found: Vec<Renamed> = TOP_LEVEL.into_iter().filter(is_old).collect();
    let mut renewed = String::new();
    let mut is_top_level = true;
    let mut in_string = false;
    for line in text.split_inclusive('\n') {
        let is_header = !in_string && line.trim_start().starts_with('[');
        is_top_level &= !is_header;
        let has_key = is_header || (is_top_level && !in_string);
        let key = line.trim_start_matches([' ', '\t', '[']).split([' ', '\t', '.', '=', ']']).next();
        match found.iter().find(|(old, _)| has_key && key == Some(old)) {
            Some((old, new)) => renewed += &line.replacen(old, new, 1),
            None => renewed += line,
        }
        in_string ^= (line.matches("\"\"\"").count() + line.matches("'''").count()) % 2 == 1;
    }

    // A key such as `network.preset` clashes with a later `[network]`. In such a file it is misplaced, and not old.
    let Ok(file) = renewed.parse() else { return (text.to_string(), Vec::new()) };
    found.extend(aliases(&file));
    (renewed, found)
}

fn aliases(file: &Table) -> impl Iterator<Item = Renamed> {
    let each = |key: &str| file.get(key).and_then(Value::as_array).into_iter().flatten();
    let preset = file.get("network").and_then(|network| network.get("preset")?.as_str());
    let all = [
        (preset == Some("realistic"), ("realistic", "mainnet")),
        (each("subnet").any(|subnet| subnet.get("patience_ms").is_some()), ("patience_ms", "timeout_ms")),
        (each("at").filter_map(|at| at.get("do")?.get("stand")).count() > 0, ("stand", "join-authorities")),
    ];
    all.into_iter().filter_map(|(is_used, renamed)| is_used.then_some(renamed))
}

#[doc(hidden)]
impl Preset {
    #[allow(non_upper_case_globals)]
    pub const Realistic: Preset = Preset::Mainnet;
}

#[doc(hidden)]
impl NetworkSpec {
    pub fn of(preset: Preset) -> NetworkSpec {
        NetworkSpec { network: NetworkSettings { preset, ..Default::default() }, ..Default::default() }
    }
}

#[doc(hidden)]
impl SubnetSpec {
    pub fn owner(self, name: impl Into<String>) -> SubnetSpec {
        SubnetSpec { owner: name.into(), ..self }
    }
}

#[doc(hidden)]
impl ValidatorSpec {
    pub fn policy(self, policy: &str) -> Result<ValidatorSpec, taonet_subnets::Error> {
        Ok(ValidatorSpec { policy: policy.parse()?, ..self })
    }
}

#[doc(hidden)]
impl ClusterBuilder {
    pub fn seat(self, participant: &str, node: &str) -> ClusterBuilder {
        self.node_of(participant, node)
    }
}

#[doc(hidden)]
impl SimBackend {
    pub fn working(scenario: &Scenario, task: impl Into<AnyTask>) -> Result<SimBackend, HarnessError> {
        SimBackend::with_task(scenario, task)
    }
}

impl fmt::Display for Pool {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:.6} TAO per alpha, {:.3} TAO and {:.3} alpha", self.price, self.tao, self.alpha)
    }
}

impl fmt::Display for NodeReport {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let NodeReport { name, finalized, round, waiting, .. } = self;
        let state = if self.up { "up" } else { "down" };
        let honesty = if self.honest { "" } else { ", dishonest" };
        write!(f, "{name}: {state}{honesty}, block {finalized} in round {round}, {waiting} waiting")
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::scenario::read_setup;

    const OLD: &str = r#"preset = "realistic"
seed = 3
authorities = 2
slot_ms = 500
new_subnet = { kappa = 30000 }
[params]
min_stake = "500"
[[accounts]]
name = "whale"
[[subnets]]
name = "one"
patience_ms = 900
[subnets.params]
tempo = 10
[[subnets.miners]]
name = "m"
command = """
[[subnets]] stays
"""
[[ subnets ]]
name = "two"
params = { tempo = 11 }
"#;

    #[test]
    fn a_network_file_of_the_first_release_means_the_same() {
        let spec = read_setup(OLD).unwrap();
        let NetworkSettings { preset, authorities, slot_ms, params, new_subnet, .. } = &spec.network;
        assert_eq!((spec.seed, *preset, *authorities, *slot_ms), (3, Preset::Mainnet, 2, Some(500)));
        assert_eq!((params["min_stake"].0.as_str(), new_subnet["kappa"].0.as_str()), ("500", "30000"));
        assert_eq!(spec.accounts[0].name, "whale");
        let subnets = spec.subnets.iter().map(|one| (one.timeout_ms, one.params["tempo"].0.as_str()));
        assert_eq!(subnets.collect::<Vec<_>>(), [(900, "10"), (750, "11")]);
        assert_eq!(spec.subnets[0].miners[0].command.as_deref(), Some("[[subnets]] stays\n"));
        assert_eq!(renew(OLD).1.len(), TOP_LEVEL.len() + 2);
    }

    #[test]
    fn an_error_in_an_old_file_has_its_line() {
        let error = read_setup(&OLD.replace("tempo = 11", "tempi = 11")).unwrap_err();
        assert_eq!(error.in_file().0, 22, "{error}");
    }

    #[test]
    fn a_key_above_its_table_is_no_duplicate() {
        let error = read_setup("preset = 'demo'\n[network]\nauthorities = 1").unwrap_err();
        assert!(error.to_string().contains("`preset` belongs under [network]"), "{error}");
    }

    #[test]
    fn files_of_today_stay_as_they_are() {
        for (name, text) in crate::scenario::LIBRARY {
            assert_eq!(renew(text), (text.to_owned(), Vec::new()), "{name}");
        }
    }
}
