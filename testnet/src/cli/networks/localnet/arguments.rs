//! Reads the arguments of `taonet localnet` as leniently as the image `subtensor-localnet` reads its own.
//!
//! Rules:
//! 1. The options of this command work in any place.
//! 2. Of the other words, only the first counts, and only if it is `True` or `False`. The rest is ignored.
//! 3. Set-ups pass the flags of a Substrate node, whose `--port` is for peers. So beside ignored words or
//!    `--rpc-cors`, a `--port` in [`PEER_PORTS`] is ignored too.
//! 4. A Substrate node's `--rpc-cors` also takes a list of sites. Any value but `all` is ignored.
//! 5. A misspelled `--no-purge` counts as that option, because ignoring it would replace the chain.

use clap::{Arg, Args, Command};
use std::{ffi::OsString, ops::Range};
use taonet_node::cli::Global;
use taonet_orchestrator::launch::nodes::ALL_ORIGINS;
use taonet_simulator::scenario::file::nearest;

/// Where Substrate nodes listen for peers by convention.
const PEER_PORTS: Range<u16> = 30_300..30_400;

/// Rewrites a command line so that each word that `taonet localnet` ignores becomes a value of its hidden option
/// `--ignored`. The command line of any other command is returned unchanged.
pub(super) fn mark_ignored<Own: Args>(words: Vec<OsString>) -> Vec<OsString> {
    if words.iter().all(|word| word != "localnet") {
        return words;
    }

    let (mut options, mut others) = split_known_options::<Own>(&words[1..]);
    if others.first().is_none_or(|command| *command != "localnet") {
        return words;
    }

    // Keep the command, and `True` or `False` directly after it.
    let names_speed = others.get(1).is_some_and(|word| *word == "True" || *word == "False");
    let mut ignored = others.split_off(1 + usize::from(names_speed));

    // If the flags were written for a Substrate node, `--port` may be meant for its peers.
    let has_substrate_flags =
        !ignored.is_empty() || options.iter().any(|option| as_one_word(option) == ALL_ORIGINS);
    if has_substrate_flags {
        ignored.extend(options.iter().copied().filter(|option| is_for_peers(option)).flatten());
        options.retain(|option| !is_for_peers(option));
    }

    let mut line = vec![words[0].clone()];
    line.extend(others.into_iter().cloned());
    line.extend(ignored.iter().map(|word| OsString::from(format!("--ignored={}", word.display()))));
    line.extend(options.concat());
    line
}

/// Separates the options that the command knows, each with its value, from all other words. Drops `--` and repeated
/// options.
fn split_known_options<Own: Args>(words: &[OsString]) -> (Vec<&[OsString]>, Vec<&OsString>) {
    let mut grammars =
        [Global::augment_args(Command::new("taonet")), Own::augment_args(Command::new("localnet"))];
    for grammar in &mut grammars {
        grammar.build();
    }
    let known = Vec::from_iter(grammars.iter().flat_map(Command::get_arguments));

    let mut options = Vec::new();
    let mut others = Vec::new();
    let mut rest = words;
    while let Some(word) = rest.first() {
        let length = known.iter().find_map(|option| length_of(option, &word.to_string_lossy()));
        // The value of the last option may be missing.
        let option = length.map(|length| &rest[..length.min(rest.len())]);

        match option {
            // `-no-purge` would pass for `-n` with a value.
            Some(option) if !lists_origins(option) && !misspells_no_purge(&word.to_string_lossy()) => {
                if !options.contains(&option) {
                    options.push(option);
                }
                rest = &rest[option.len()..];
            }
            _ => {
                if word != "--" {
                    others.push(word);
                }
                rest = &rest[1..];
            }
        }
    }

    (options, others)
}

/// If `word` names `option`, returns how many words the option takes up: two if its value is the next word, or else
/// one.
fn length_of(option: &Arg, word: &str) -> Option<usize> {
    let takes_value = option.get_action().takes_values();

    // What follows the option's name in this word: nothing, or its value.
    let rest = match word.strip_prefix("--") {
        Some(long) => {
            let names = option.get_long().into_iter().chain(option.get_all_aliases().unwrap_or_default());
            let mut rests = names.filter_map(|name| long.strip_prefix(name));
            rests.find(|rest| rest.is_empty() || takes_value && rest.starts_with('='))?
        }
        None => word.strip_prefix('-')?.strip_prefix(option.get_short()?)?,
    };

    Some(1 + usize::from(takes_value && rest.is_empty()))
}

/// Whether a word is probably a misspelling of `--no-purge`.
pub(super) fn misspells_no_purge(word: &str) -> bool {
    if word == "--no-purge" {
        return false;
    }

    let word = word.to_lowercase();
    let (name, value) = word.split_once('=').unwrap_or((&word, ""));
    if matches!(value, "false" | "no" | "0") {
        return false;
    }

    // `purge` is close to `nopurge`, but means the opposite.
    let meant = nearest(name, ["--no-purge", "nopurge", "--purge", "purge"]);
    name.starts_with("--no-purge") || matches!(meant, Some("--no-purge" | "nopurge"))
}

/// An option in the form `--name=value`.
fn as_one_word(option: &[OsString]) -> String {
    Vec::from_iter(option.iter().map(|word| word.to_string_lossy())).join("=")
}

/// Whether this is `--rpc-cors` with any value other than `all`.
fn lists_origins(option: &[OsString]) -> bool {
    let word = as_one_word(option);
    word.starts_with("--rpc-cors") && word != ALL_ORIGINS
}

/// Whether this is `--port` with a port that Substrate nodes use for their peers.
fn is_for_peers(option: &[OsString]) -> bool {
    as_one_word(option)
        .strip_prefix("--port=")
        .and_then(|port| port.parse().ok())
        .is_some_and(|port| PEER_PORTS.contains(&port))
}
