//! The keys `runtime` and `revision` of scenario files and network files.
//!
//! Each belongs at the top of a file. It may also be under `[network]`, or among the network's parameters.

use super::document::Document;
use crate::{harness::HarnessError, network_file::NetworkSpec};
use taonet_chain::{
    genesis::{REVISION, RUNTIME, dumps},
    params::{Param, runtimes::Runtime},
    text::places,
};
use toml::{Table, Value};

/// Checks that the runtime and the revision of `setup` exist, and that the runtime has all parameters of `file`.
pub(super) fn check(file: &Document, setup: &NetworkSpec) -> Result<(), HarnessError> {
    let text = file.text();
    if let Some(Err(sentence)) = setup.network.params.get(RUNTIME).map(|name| Runtime::parse(&name.0)) {
        return Err(at_key(file, RUNTIME, sentence));
    }
    if let Err(taonet_chain::GenesisError { sentence, remedy, .. }) = setup.revision() {
        return Err(at_key(file, REVISION, format!("{sentence}. {}", remedy.trim_end_matches('.'))));
    }

    // Look for parameters that only a newer runtime has, in every table of parameters.
    let runtime = setup.runtime();
    let network = &setup.network;
    let tables = [
        ("network.params".to_owned(), &network.params),
        ("network.new_subnet".to_owned(), &network.new_subnet),
    ];
    let subnets = setup
        .subnets
        .iter()
        .enumerate()
        .map(|(index, subnet)| (format!("subnet.{index}.params"), &subnet.params));

    for (path, params) in tables.into_iter().chain(subnets) {
        let is_lacking = |name: &&String| Param::by_name(name).is_some_and(|param| !runtime.has(param.id));
        if let Some(name) = dumps::settings(params, runtime).keys().find(is_lacking) {
            let older = runtime.number;
            let latest = Runtime::LATEST.number;
            let sentence = format!(
                "`{name}` needs a newer runtime than {older}; set `runtime = {latest}` at the top of the file"
            );
            return Err(HarnessError::at(text, places::of(text, &format!("{path}.{name}")).key, sentence));
        }
    }
    Ok(())
}

/// An error at the value of a key, in whichever table the file has it.
fn at_key(file: &Document, key: &str, sentence: String) -> HarnessError {
    let values = file.values();
    let table = match (values.get(key), values.get("network").and_then(|network| network.get(key))) {
        (Some(_), _) => "",
        (None, Some(_)) => "network.",
        (None, None) => "network.params.",
    };
    HarnessError::at_value(file.text(), &format!("{table}{key}"), sentence)
}

/// Moves the keys from the top of a file into `[network]`, so that they stay in force when the tables are copied.
pub(super) fn move_to_network(file: &mut Table) {
    for key in [RUNTIME, REVISION] {
        let Some(value) = file.remove(key) else { continue };
        if let Value::Table(network) = file.entry("network").or_insert_with(|| Table::new().into()) {
            network.insert(key.to_owned(), value);
        }
    }
}

/// The text of a valid scenario file with `runtime` at its top, unless a line of the file has the key already.
pub fn name_runtime(text: &str, runtime: &Runtime) -> String {
    let start = places::of(text, "name").key;
    let (before, after) = text.split_at(text[..start].rfind('\n').map_or(0, |end| end + 1));
    if text.contains(&format!("\n{RUNTIME} = ")) {
        return text.to_owned();
    }

    // Insert the key before the line with `name`.
    format!("{before}{RUNTIME} = {}\n{after}", runtime.number)
}
