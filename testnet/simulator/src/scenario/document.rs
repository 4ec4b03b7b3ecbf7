//! A network file or a scenario, parsed for all who read it.
//!
//! The text is kept beside the values, and is what gets stored. Printing the values would respell numbers, such as
//! `0.50`, and the hash of a genesis covers their spelling. For the same reason a description is deserialized from the
//! text (`read/syntax.rs`), where an error also finds its line.

use crate::{
    network_file::{
        Defaults,
        top_level::{Concern, Shape, TopLevelKey},
    },
    old_files::{self, Renamed},
    scenario::pasted,
};
use taonet_chain::{params::runtimes::Runtime, text::places};
use toml::Table;

/// A network file or a scenario, with today's keys. Every line has the number that it has in the user's file.
#[derive(Clone, Debug)]
pub struct Document {
    text: String,
    /// Empty if the text is not TOML.
    values: Table,
    syntax_error: Option<toml::de::Error>,
    renamed: Vec<Renamed>,
    /// What [`Document::canonical`] prints in place of `values`.
    canonical: Option<Table>,
    /// The defaults with which its network is read.
    pub(super) defaults: Defaults,
    /// The runtime that replaces the file's own.
    pub(super) runtime: Option<&'static Runtime>,
}

/// What a scenario takes from the network file that it names.
pub struct NetworkTables {
    pub(super) tables: Table,
    pub(super) isolate: Option<bool>,
    /// The other keys of its top level that concern programs.
    pub(super) keys: Table,
}

impl Document {
    /// Parses a file, in which pasted hyperparameters need not be TOML. Reading its network or its scenario reports
    /// any error.
    pub fn new(text: &str) -> Document {
        let mut file = Document::parse(pasted::as_toml(text));
        if let Some((text, renamed)) = old_files::renew(&file.text, &file.values) {
            file = Document { renamed, ..Document::parse(text) };
        }
        file.renamed.extend(old_files::aliases(&file.values));
        file
    }

    /// Parses text that is TOML with today's keys.
    pub(super) fn parse(text: String) -> Document {
        let (values, syntax_error) = match text.parse() {
            Ok(values) => (values, None),
            Err(error) => (Table::new(), Some(error)),
        };
        Document {
            text,
            values,
            syntax_error,
            renamed: Vec::new(),
            canonical: None,
            defaults: Defaults::Current,
            runtime: None,
        }
    }

    /// The same file under the runtime that a command has chosen, if it has. The file need not be valid under its own.
    #[must_use]
    pub fn under(self, runtime: Option<&'static Runtime>) -> Document {
        Document { runtime, ..self }
    }

    /// The text, with the file's comments.
    pub fn text(&self) -> &str {
        &self.text
    }

    /// The values as they are written: an entry with a `count` is still one entry. Text that is not TOML has none.
    pub fn values(&self) -> &Table {
        &self.values
    }

    /// Why the text is not TOML.
    pub fn syntax_error(&self) -> Option<&toml::de::Error> {
        self.syntax_error.as_ref()
    }

    /// The old spellings that the user's file has, each with today's.
    pub fn renamed(&self) -> &[(&'static str, &'static str)] {
        &self.renamed
    }

    /// Whether this is a scenario, and not a network file.
    pub fn is_scenario(&self) -> bool {
        self.values.contains_key("schema")
    }

    /// The path of the network file that a scenario names under `setup`.
    pub fn named_setup(&self) -> Option<&str> {
        self.values.get("setup")?.as_str()
    }

    /// The values without comments and spacing. Networks store a hash of this, so it must not change.
    pub fn canonical(&self) -> Option<String> {
        self.syntax_error.is_none().then(|| self.canonical.as_ref().unwrap_or(&self.values).to_string())
    }

    /// The values without those that only concern how a program starts, which a restart can apply.
    pub fn without_program_settings(&self) -> String {
        let mut values = self.values.clone();
        // A restart cannot add or remove the entries of a list.
        let is_applied = |key: &TopLevelKey| key.concern == Concern::Programs && key.shape != Shape::List;
        values.retain(|name, _| !TopLevelKey::named(name).is_some_and(is_applied));
        for service in entries(&mut values, "service") {
            service.retain(|key, _| key == "name");
        }

        for subnet in entries(&mut values, "subnet") {
            subnet.remove("env");
            for role in ["validators", "miners"] {
                for neuron in entries(subnet, role) {
                    neuron.retain(|key, _| key != "env" && key != "earns");
                    // A built-in neuron and a program cannot take each other's place.
                    if let Some(command) = neuron.get_mut("command") {
                        *command = true.into();
                    }
                }
            }
        }
        values.to_string()
    }

    /// Comments out the key `setup`, and appends the tables. The scenario's lines keep their numbers, unless it
    /// inherits several keys of the top level.
    pub(super) fn joined(&self, NetworkTables { tables, isolate, keys }: NetworkTables) -> Document {
        let (before, after) = self.text.split_at(places::of(&self.text, "setup").key);

        // Appended text cannot have a top-level key, so these take the place of `setup`. The scenario's own win.
        let inherited = isolate.filter(|_| !self.values.contains_key("isolate"));
        let mut lines = Vec::from_iter(inherited.map(|isolate| format!("isolate = {isolate} ")));
        for (key, value) in keys.iter().filter(|(key, _)| !self.values.contains_key(*key)) {
            lines.push(format!("{key} = {value} "));
        }
        let mut joined = Document::parse(format!("{before}{}# {after}\n{tables}", lines.join("\n")));

        if let Some(isolate) = isolate {
            let mut values = joined.values.clone();
            values.retain(|key, _| key != "isolate" || inherited.is_none());
            old_files::add_isolate_to_fingerprint(&mut values, isolate);
            joined.canonical = Some(values);
        }
        joined
    }
}

/// The tables in the list under this key.
fn entries<'t>(table: &'t mut Table, key: &str) -> impl Iterator<Item = &'t mut Table> + use<'t> {
    let list = table.get_mut(key).and_then(toml::Value::as_array_mut);
    list.into_iter().flatten().filter_map(toml::Value::as_table_mut)
}
