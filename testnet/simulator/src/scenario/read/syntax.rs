//! Deserializes a file, and adds hints to the parser's errors.

use super::{Document, HarnessError, Value, lints, nearest};
use crate::{
    network_file::top_level::{Shape, TopLevelKey},
    scenario::pasted,
};
use serde::de::DeserializeOwned;
use taonet_chain::genesis::runtime::read_toml;

/// Fails if the file is not TOML.
pub(super) fn check_syntax(file: &Document) -> Result<(), HarnessError> {
    file.syntax_error().map_or(Ok(()), |error| Err(unreadable(file, error.span(), error.message())))
}

/// Deserializes a network file or a scenario. The keys `runtime` and `revision` become parameters of the network.
pub(super) fn deserialize<T: DeserializeOwned>(file: &Document) -> Result<T, HarnessError> {
    lints::check_counts(file)?;
    read_toml(file.text(), &["network", "params"]).map_err(|(message, span)| unreadable(file, span, &message))
}

/// The error for a message of the TOML parser, with a hint.
fn unreadable(file: &Document, span: Option<std::ops::Range<usize>>, message: &str) -> HarnessError {
    let text = file.text();
    let at = span.map_or(0, |span| span.start);
    if let Some(sentence) = pasted::unreadable(text) {
        return HarnessError::at(text, at, sentence);
    }

    if let Some(key) = misplaced_key(text, at, message) {
        let sentence = format!(
            "`{key}` applies to the whole file, but here it is inside a table; move it above the first table"
        );
        return HarnessError::at(text, at, sentence);
    }

    let hinted = hint(file, at, message.trim_end())
        .map(|hint| format!("{}; {hint}", message.trim_end().replace('\n', "; ")));
    HarnessError::at(text, at, hinted.unwrap_or_else(|| with_nearest(message)))
}

fn has_shape(name: &str, shape: Shape) -> bool {
    TopLevelKey::named(name).is_some_and(|key| key.shape == shape)
}

/// The top-level key that the parser has found inside a table. In TOML, a key that is appended to a file belongs to
/// the file's last table.
fn misplaced_key<'m>(text: &str, at: usize, message: &'m str) -> Option<&'m str> {
    let key = message.strip_prefix("unknown field `")?.split('`').next()?;
    let is_below_header = text.get(..at)?.lines().any(|line| line.trim_start().starts_with('['));

    (is_below_header && (key == "schema" || has_shape(key, Shape::Value))).then_some(key)
}

/// If the TOML parser's message is about an unknown name, appends the most similar expected name as a suggestion.
fn with_nearest(message: &str) -> String {
    let message = message.trim_end_matches('.').replace('\n', "; ");
    // The message has names in backticks: first the unknown one, and then the expected ones.
    let names: Vec<&str> = message.split('`').skip(1).step_by(2).collect();
    let right = match names.split_first() {
        Some((wrong, known)) if message.starts_with("unknown") => nearest(wrong, known.iter().copied()),
        _ => None,
    };
    right.map(|right| format!("{message}; did you mean `{right}`?")).unwrap_or(message)
}

/// The hint for the TOML reader's `message` about the byte `at`.
fn hint(file: &Document, at: usize, message: &str) -> Option<String> {
    let text = file.text();
    let file = file.values();

    // Find the name of the table if the error's line is a table header, and the key if the error is an unknown key.
    let start = text.get(..at)?.rfind('\n').map_or(0, |end| end + 1);
    let line = text[start..].lines().next().unwrap_or_default().trim();
    let table = line.strip_prefix('[').and_then(|rest| rest.trim_start_matches('[').split(']').next());
    let unknown = message.strip_prefix("unknown field `").and_then(|rest| rest.split('`').next());

    let is_list = |name: &str| {
        let last = name.rsplit('.').next().unwrap_or_default().trim();
        has_shape(last, Shape::List) || ["at", "assert", "validators", "miners", "trades"].contains(&last)
    };
    let mentions = |key: &str| message.contains(&format!("`{key}`"));

    // These tables exist once, but `[[name]]` has made an array of them.
    let is_doubled = |name: &&str| file.get(*name).is_some_and(Value::is_array);
    if let Some(name) = ["network", "time", "report", "fails_if"].into_iter().find(is_doubled) {
        return Some(format!("use [{name}], with single brackets"));
    }

    Some(match (table, unknown) {
        _ if file.contains_key("sudo") && file.contains_key("id") => {
            "this is a genesis or fork file: pass it to `taonet up --fork`".to_owned()
        }
        _ if mentions("schema") && message.starts_with("missing") && !file.contains_key("name") => {
            "a scenario needs `schema`, `name` and `time`; if this is a network file, pass it to \
             `taonet up --setup`"
                .to_owned()
        }
        (_, Some("nodes" | "authorities")) => {
            "set the number of nodes with `authorities`, under [network]".to_owned()
        }
        (_, Some(key @ ("preset" | "slot_ms" | "params" | "new_subnet" | "link" | "consensus")))
            if mentions("network") =>
        {
            format!("`{key}` belongs under [network]")
        }
        (Some(name), None) if is_list(name) && !line.starts_with("[[") => {
            format!("use [[{name}]], with double brackets")
        }
        (None, None) if message.ends_with("expected a sequence") => {
            "use a list, in square brackets".to_owned()
        }
        _ => return None,
    })
}
