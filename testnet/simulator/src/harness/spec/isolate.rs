//! The key `isolate` at the top of a network file or a scenario.
//!
//! The structs of a description cannot get new fields. So the key is taken out of the text before serde reads it, and
//! is kept as an entry of [`NetworkSettings::params`] that never reaches the genesis.

use super::{HarnessError, NetworkSettings, network_table::CONSENSUS};
use taonet_chain::genesis::ParamTexts;
use toml::{
    Table,
    de::{DeTable, DeValue},
};

pub(crate) const KEY: &str = "isolate";
const ENTRY: &str = "programs.isolate";

impl NetworkSettings {
    /// Whether programs get an empty home and a copy of their working folder.
    #[doc(hidden)]
    pub fn is_isolated(&self) -> bool {
        self.params.get(ENTRY).is_some_and(|value| value.0 == "true")
    }

    pub(crate) fn set_isolated(&mut self, is_isolated: bool) {
        self.params.insert(ENTRY.to_owned(), is_isolated.into());
    }

    /// The entries of `params` that belong in the genesis.
    #[doc(hidden)]
    pub fn chain_params(&self) -> ParamTexts {
        let mut params = self.params.clone();
        params.remove(ENTRY);
        CONSENSUS.remove(&mut params);
        params
    }
}

/// Returns the value of the key, and replaces it in `text` by spaces, so that all positions stay the same.
pub(crate) fn take(text: &mut String) -> Result<Option<bool>, HarnessError> {
    let (span, is_isolated) = {
        // The caller reports errors of syntax.
        let Ok(mut file) = DeTable::parse(text) else { return Ok(None) };
        let Some((key, value)) = file.get_mut().remove_entry(KEY) else { return Ok(None) };
        let DeValue::Boolean(is_isolated) = *value.get_ref() else {
            return Err(HarnessError::at_value(text, KEY, "write `true` or `false`, without quotes"));
        };
        (key.span().start..value.span().end, is_isolated)
    };

    text.replace_range(span.clone(), &" ".repeat(span.len()));
    Ok(Some(is_isolated))
}

/// Moves the key from the top of a valid file into its tables, so that it stays in force when those are copied.
pub(crate) fn move_to_network(file: &mut Table) {
    fn table<'t>(parent: &'t mut Table, name: &str) -> Option<&'t mut Table> {
        parent.entry(name).or_insert_with(|| Table::new().into()).as_table_mut()
    }

    if let Some(value) = file.remove(KEY)
        && let Some(params) = table(file, "network").and_then(|network| table(network, "params"))
    {
        params.insert(ENTRY.to_owned(), value);
    }
}
