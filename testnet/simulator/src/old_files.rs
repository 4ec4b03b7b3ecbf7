//! What the network files and scenarios of earlier releases have, and today's do not.
//!
//! Three more spellings are serde aliases on their types; `aliases` lists them.

use crate::network_file::{Market, MarketSpec, NetworkSpec, Share, SubnetSpec, Wait};
use std::fmt::Display;
use taonet_chain::{
    ConsensusMode,
    genesis::{ParamText, ParamTexts},
};
use taonet_subnets::values;
use toml::{Table, Value};

/// An old spelling, and today's.
pub(crate) type Renamed = (&'static str, &'static str);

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

/// The entry of `[network.params]` that stood for `isolate`.
const ISOLATE: &str = "programs.isolate";

/// Writes the top-level keys of a network file as they are called today; `None` if it has no old ones. `values` are
/// those of `text`. Every line keeps its number.
pub(crate) fn renew(text: &str, values: &Table) -> Option<(String, Vec<Renamed>)> {
    let found = Vec::from_iter(TOP_LEVEL.into_iter().filter(|(old, _)| values.contains_key(*old)));
    if found.is_empty() || values.contains_key("schema") {
        return None;
    }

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
    renewed.parse::<Table>().is_ok().then_some((renewed, found))
}

/// The old spellings in a file that the types read as serde aliases.
pub(crate) fn aliases(file: &Table) -> impl Iterator<Item = Renamed> + use<> {
    let each = |key: &str| file.get(key).and_then(Value::as_array).into_iter().flatten();
    let preset = file.get("network").and_then(|network| network.get("preset")?.as_str());
    let all = [
        (preset == Some("realistic"), ("realistic", "mainnet")),
        (each("subnet").any(|subnet| subnet.get("patience_ms").is_some()), ("patience_ms", "timeout_ms")),
        (each("at").filter_map(|at| at.get("do")?.get("stand")).count() > 0, ("stand", "join-authorities")),
    ];
    all.into_iter().filter_map(|(is_used, renamed)| is_used.then_some(renamed))
}

/// An entry that cannot be read: its path in the file, and the reason.
type WrongEntry = (String, String);

/// Moves the settings that 0.10.0 and earlier wrote among the `params` to their fields.
pub(crate) fn move_settings(setup: &mut NetworkSpec) -> Result<(), WrongEntry> {
    let consensus = |text: &str| match text.trim().to_ascii_lowercase().as_str() {
        "authority" => Ok(ConsensusMode::Authority),
        "stake" => Ok(ConsensusMode::Stake),
        _ => Err("expected `authority` or `stake`"),
    };
    let mut entries = Entries { params: &mut setup.network.params, path: "network.params".to_owned() };
    entries.take(ISOLATE, &mut setup.isolate, values::boolean)?;
    entries.take("consensus", &mut setup.network.consensus, consensus)?;

    for (index, subnet) in setup.subnets.iter_mut().enumerate() {
        let mut entries = Entries { params: &mut subnet.params, path: format!("subnet.{index}.params") };
        entries.take("programs.max_sleep", &mut subnet.max_sleep, SubnetSpec::read_max_sleep)?;
        entries.take("netuid", &mut subnet.netuid, values::count)?;

        for validator in &mut subnet.validators {
            entries.take(&format!("uid.{}", validator.name), &mut validator.uid, values::count)?;
        }
        for miner in &mut subnet.miners {
            entries.take(&format!("uid.{}", miner.name), &mut miner.uid, values::count)?;
            if entries.params.contains_key(&format!("wait.{}", miner.name)) {
                miner.wait = Some(Wait::Nothing);
            }
        }

        // The test kit wrote `wait` also for a miner that joins later, which it left out of the file.
        subnet.params.retain(|name, _| !name.starts_with("wait."));
        move_market(subnet);
    }
    Ok(())
}

/// A table of parameters, and its path in the file.
struct Entries<'a> {
    params: &'a mut ParamTexts,
    path: String,
}

impl Entries<'_> {
    /// Removes an entry, and reads it into `field` unless the file has that key too.
    fn take<T, E: Display>(
        &mut self,
        name: &str,
        field: &mut Option<T>,
        read: impl Fn(&str) -> Result<T, E>,
    ) -> Result<(), WrongEntry> {
        if let Some(ParamText(text)) = self.params.remove(name)
            && field.is_none()
        {
            let wrong =
                |error| (format!("{}.{name}", self.path), format!("invalid value for `{name}`: {error}"));
            *field = Some(read(&text).map_err(wrong)?);
        }
        Ok(())
    }
}

/// The entry `market` was three numbers in billionths, and did not change the pool. Anything else under that name
/// stays, and is refused as a parameter.
fn move_market(subnet: &mut SubnetSpec) {
    let Some(ParamText(text)) = subnet.params.get("market") else { return };
    let shares = Vec::from_iter(text.split(' ').map(|number| Share::of_billionths(number.parse().ok()?)));
    let [share @ Some(_), miners_sell @ Some(_), validators_sell @ Some(_)] = shares[..] else { return };

    let market = MarketSpec { share, miners_sell, validators_sell, ..MarketSpec::default() };
    if market.has_valid_share() && subnet.market.spec().is_none() {
        let (tao, alpha) = subnet.reserves();
        subnet.tao = Some(tao);
        subnet.alpha = Some(alpha);
        subnet.market = Market::On(market);
        subnet.params.remove("market");
    }
}

/// Adds the `isolate` of a scenario's network file to the scenario's values, where the stored fingerprints have it.
pub(crate) fn add_isolate_to_fingerprint(values: &mut Table, isolate: bool) {
    fn inner<'t>(parent: &'t mut Table, name: &str) -> Option<&'t mut Table> {
        parent.entry(name).or_insert_with(|| Table::new().into()).as_table_mut()
    }

    if let Some(params) = inner(values, "network").and_then(|network| inner(network, "params")) {
        params.insert(ISOLATE.to_owned(), isolate.to_string().into());
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{
        network_file::{NetworkSettings, Preset},
        scenario::{Document, library, read_setup},
    };

    const OLD: &str = r#"preset = "realistic"
seed = 3
authorities = 2
slot_ms = 500
new_subnet = { kappa = 30000 }
[params]
min_stake = "500 raw"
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
        assert_eq!((params["min_stake"].0.as_str(), new_subnet["kappa"].0.as_str()), ("500 raw", "30000"));
        assert_eq!(spec.accounts[0].name, "whale");
        let subnets = spec.subnets.iter().map(|one| (one.timeout_ms, one.params["tempo"].0.as_str()));
        assert_eq!(subnets.collect::<Vec<_>>(), [(900, "10"), (750, "11")]);
        assert_eq!(spec.subnets[0].miners[0].command.as_deref(), Some("[[subnets]] stays\n"));
        assert_eq!(Document::new(OLD).renamed().len(), TOP_LEVEL.len() + 2);
    }

    #[test]
    fn settings_among_the_parameters_keep_their_meaning() {
        let stored = "[network.params]\n'programs.isolate' = true\nconsensus = 'Stake'\n\
                      [[subnet]]\nname = 's'\nminers = [{ name = 'm' }]\n[subnet.params]\nnetuid = '120'\n\
                      'programs.max_sleep' = '2000ms'\n'uid.m' = '7'\n'wait.m' = 'false'\nmarket = '10000000 0 5'";
        let typed = "isolate = true\nnetwork.consensus = 'stake'\n\
                     [[subnet]]\nname = 's'\nnetuid = 120\nmax_sleep = '2s'\ntao = 5000\nalpha = 4000\n\
                     market = { share = '1%', miners_sell = 0, validators_sell = '0.000000005' }\n\
                     miners = [{ name = 'm', uid = 7, wait = false }]";
        assert_eq!(read_setup(stored).unwrap(), read_setup(typed).unwrap());

        for value in ["true", "'Stake'", "'120'", "'2000ms'", "'7'", "'10000000 0 5'"] {
            read_setup(&stored.replace(value, "'maybe'")).expect_err(value);
        }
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
        for (name, text) in library() {
            let file = Document::new(text);
            assert_eq!((file.text(), file.renamed()), (*text, &[][..]), "{name}");
        }
    }
}
