//! `taonet explain TERM`: what a word of the glossary, a parameter, a fact of scenarios or an error means.

use crate::cli::output::{CliError, Output, wrap};
use serde::Serialize;
use taonet_chain::params::{Param, Scope, names};
use taonet_simulator::{
    explain::error,
    scenario::{facts, file::nearest},
};

const GLOSSARY: &str = include_str!("../../../../../docs/book/glossary.md");

/// One meaning of a term.
#[derive(Debug, Serialize)]
struct Meaning {
    term: String,
    /// `word`, `parameter`, `fact` or `error`.
    kind: &'static str,
    meaning: String,
    /// A command that shows more.
    see: Option<String>,
}

/// A term without the differences of case and spacing.
fn plain(term: &str) -> String {
    term.to_lowercase().replace(['_', '-', ' '], "")
}

/// The rows of the glossary: the spellings of a word, its meaning, and a command.
fn words() -> impl Iterator<Item = (Vec<&'static str>, &'static str, &'static str)> {
    let rows = GLOSSARY.lines().filter_map(|line| line.strip_prefix("| ")?.strip_suffix('|'));
    rows.filter(|row| !row.starts_with("word |")).filter_map(|row| {
        let mut cells = row.split('|').map(str::trim);
        Some((cells.next()?.split(", ").collect(), cells.next()?, cells.next().unwrap_or_default()))
    })
}

fn meanings(term: &str) -> Vec<Meaning> {
    let wanted = plain(term);
    let is_wanted = |name: &str| plain(name) == wanted || plain(name) + "s" == wanted;
    let mut found = Vec::new();
    let mut add = |term: &str, kind, meaning: String, see: Option<String>| {
        found.push(Meaning { term: term.to_owned(), kind, meaning, see });
    };
    for (spellings, meaning, see) in words().filter(|row| row.0.iter().any(|name| is_wanted(name))) {
        let see = (!see.is_empty()).then(|| see.replace('`', ""));
        add(&spellings.join(", "), "word", meaning.to_owned(), see);
    }
    for param in Param::all().filter(|param| is_wanted(param.name) || param.name == names::own(term)) {
        let subnet = if param.scope == Scope::Network { "" } else { " -u SUBNET" };
        let meaning = format!("{} Default: {}.", param.doc.trim(), param.display(param.default));
        add(param.name, "parameter", meaning, Some(format!("taonet hparams get {}{subnet}", param.name)));
    }
    for one in error::explain(term).iter().filter(|one| plain(one.name) == wanted) {
        add(one.name, "error", one.sentence.to_owned(), Some(format!("taonet explain error {}", one.name)));
    }
    if found.is_empty() {
        let own = facts().filter(|(call, _)| call.split('(').next().is_some_and(is_wanted));
        found.extend(own.map(|(term, value)| Meaning {
            term,
            kind: "fact",
            meaning: value.into(),
            see: None,
        }));
    }
    found
}

/// Prints all meanings of a term. `topics` are the other things that `taonet explain` takes.
pub(super) fn explain(term: &str, topics: &[&str], output: Output) -> Result<(), CliError> {
    let found = meanings(term);
    if found.is_empty() {
        let terms = words().flat_map(|row| row.0).chain(Param::all().map(|param| param.name));
        let similar =
            nearest(&term.to_lowercase(), topics.iter().copied().chain(terms.map(|term| -> &str { term })));
        let similar =
            similar.map(|name| format!("Did you mean `taonet explain {name}`? ")).unwrap_or_default();
        let hint =
            format!("{similar}For a neuron: `taonet explain neuron NAME`. See `taonet explain --help`.");
        return Err(CliError::usage(
            format!("`{term}` is no topic, word, parameter or error of taonet"),
            &hint,
        ));
    }
    let text = |one: &Meaning| {
        let kind = if one.kind == "word" { String::new() } else { format!(" ({})", one.kind) };
        let see = one.see.as_ref().map(|command| format!("  see: {command}\n")).unwrap_or_default();
        format!("{}{kind}\n{}{see}", one.term, wrap("  ", 2, &one.meaning))
    };
    output.result(&found, || found.iter().map(text).collect::<Vec<_>>().join("\n"));
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_term_is_found_however_it_is_spelled() {
        let kinds = |term| meanings(term).iter().map(|one| one.kind).collect::<Vec<_>>();
        assert_eq!(kinds("kappa"), ["word", "parameter"]);
        assert_eq!(kinds("weights_rate_limit"), ["parameter"]);
        assert_eq!(kinds("TooManyHotkeys"), ["error"]);
        assert_eq!(kinds("pool_tao"), ["fact"]);
        assert!(kinds("word").is_empty() && kinds("").is_empty());
        for term in ["vtrust", "VTrust", "validator_trust", "Validator trust"] {
            assert_eq!(meanings(term)[0].term, "validator trust, vtrust");
        }
        assert_eq!(meanings("bonds")[0].see.as_deref(), Some("taonet explain bond VALIDATOR MINER"));
    }

    #[test]
    fn the_glossary_is_sorted_and_has_each_word_once() {
        let first: Vec<String> = words().map(|row| row.0[0].to_lowercase()).collect();
        assert!(first.len() > 50);
        assert_eq!(first.windows(2).find(|pair| pair[0] >= pair[1]), None);
    }
}
