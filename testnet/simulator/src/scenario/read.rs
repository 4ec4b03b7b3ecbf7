//! Reads scenario files: TOML, positions of errors, and the change that must make a scenario fail.

use super::{
    file::{BackendKind, Change, Checked, NetworkFile, Scenario, ScenarioError, position},
    requests::nearest,
    validate,
};
use crate::{harness::Setup, sim::Link};
use serde::de::DeserializeOwned;
use toml::{Table, Value};

/// An error of a changed scenario, at the change: positions in the changed text mean nothing to the author.
pub fn of_change(text: &str, error: &ScenarioError) -> ScenarioError {
    let sentence = format!("this change makes the scenario invalid: {}", error.sentence);
    ScenarioError::at_value(text, "fails_if.to", sentence)
}

/// Reads a scenario.
///
/// # Errors
/// The first error in the scenario, or in the change that must make it fail.
pub fn read(text: &str) -> Result<Checked, ScenarioError> {
    let checked = read_unchanged(text)?;
    broken(&checked).transpose()?;
    Ok(checked)
}

fn read_unchanged(text: &str) -> Result<Checked, ScenarioError> {
    let mut scenario: Scenario = parse(text)?;
    if scenario.setup().has_programs() && !parse::<Table>(text)?.contains_key("on") {
        scenario.on = BackendKind::Processes;
    }
    let expressions = validate::scenario(text, &scenario)?;
    Ok(Checked { scenario, expressions, text: text.to_owned() })
}

/// Reads the network of a network file or a scenario, for processes.
///
/// # Errors
/// The first error in it.
pub fn read_setup(text: &str) -> Result<Setup, ScenarioError> {
    let file = network_file(text)?;
    if file.network.link != Link::default() {
        let sentence = "only a scenario sets links; on a running network, use `taonet net link`";
        return Err(ScenarioError::at_value(text, "network.link", sentence));
    }
    let setup = file.setup();
    validate::for_processes(text, &setup)?;
    Ok(setup)
}

fn network_file(text: &str) -> Result<NetworkFile, ScenarioError> {
    if parse::<Table>(text)?.contains_key("schema") {
        return Ok(read_unchanged(text)?.scenario.network_file());
    }
    let file: NetworkFile = parse(text)?;
    validate::setup(text, &file.clone().setup())?;
    Ok(file)
}

/// The tables that describe a network.
const NETWORK_TABLES: [&str; 3] = ["network", "account", "subnet"];

/// The network file that a scenario names.
pub fn named_setup(text: &str) -> Option<String> {
    Some(parse::<Table>(text).ok()?.get("setup")?.as_str()?.to_owned())
}

/// The tables of a network file, as text that can follow a scenario.
///
/// # Errors
/// The first error in the file.
pub fn network_tables(text: &str) -> Result<String, ScenarioError> {
    network_file(text)?;
    let mut tables: Table = parse(text)?;
    tables.retain(|key, value| NETWORK_TABLES.contains(&key) && !value.as_array().is_some_and(Vec::is_empty));
    Ok(tables.to_string())
}

/// A scenario with these [tables](network_tables) instead of the name of their file. Its lines keep their numbers.
///
/// # Errors
/// If it describes a network itself.
pub fn with_network(text: &str, tables: &str) -> Result<String, ScenarioError> {
    let own: Table = parse(text)?;
    if let Some(key) = NETWORK_TABLES.into_iter().find(|key| own.contains_key(*key)) {
        let sentence = format!("`setup` names the network; move `{key}` into that file");
        return Err(ScenarioError::at_value(text, key, sentence));
    }
    let (before, after) = text.split_at(position(text, "setup").0);
    Ok(format!("{before}# {after}\n{tables}"))
}

/// The scenario with the change that must make it fail; `None` if it has none.
///
/// # Errors
/// The path of the change does not exist, or the changed scenario is invalid.
pub fn broken(checked: &Checked) -> Option<Result<Checked, ScenarioError>> {
    let change = checked.scenario.fails_if.as_ref()?;
    let unknown_path = || {
        let sentence = format!("the path `{}` does not exist in this file", change.path);
        ScenarioError::at_value(&checked.text, "fails_if.path", sentence)
    };
    let read = |text: String| read_unchanged(&text).map_err(|error| of_change(&checked.text, &error));
    Some(changed(&checked.text, change).ok_or_else(unknown_path).and_then(read))
}

fn changed(text: &str, change: &Change) -> Option<String> {
    let mut root: Value = toml::from_str(text).ok()?;
    let (parents, last) = change.path.rsplit_once('.').unwrap_or(("", &change.path));
    let mut parent = &mut root;
    for key in parents.split('.').filter(|key| !key.is_empty()) {
        parent = match parent {
            Value::Table(table) => table.get_mut(key)?,
            Value::Array(array) => array.get_mut(key.parse::<usize>().ok()?)?,
            _ => return None,
        };
    }
    match (parent, &change.to) {
        (Value::Table(table), Some(value)) => drop(table.insert(last.to_owned(), value.clone())),
        (Value::Table(table), None) => drop(table.remove(last)?),
        (Value::Array(array), to) => {
            let index: usize = last.parse().ok()?;
            let old = array.get_mut(index)?;
            match to {
                Some(value) => *old = value.clone(),
                None => drop(array.remove(index)),
            }
        }
        _ => return None,
    }
    toml::to_string(&root).ok()
}

fn parse<T: DeserializeOwned>(text: &str) -> Result<T, ScenarioError> {
    toml::from_str(text).map_err(|error| {
        let span = error.span().unwrap_or(0..0);
        ScenarioError::at(text, span.start, with_nearest(error.message()))
    })
}

/// A message of the TOML reader, with the nearest of the names that it lists.
fn with_nearest(message: &str) -> String {
    let message = message.trim_end_matches('.').replace('\n', "; ");
    let names: Vec<&str> = message.split('`').skip(1).step_by(2).collect();
    let right = match names.split_first() {
        Some((wrong, known)) if message.starts_with("unknown") => nearest(wrong, known.iter().copied()),
        _ => None,
    };
    right.map(|right| format!("{message}; did you mean `{right}`?")).unwrap_or(message)
}
