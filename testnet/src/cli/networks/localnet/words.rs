//! Reads the arguments of `taonet localnet` as leniently as the image `subtensor-localnet` reads its own.
//!
//! Rules:
//! 1. The options of this command work in any place.
//! 2. Of the other words, only the first counts, and only if it is `True` or `False`. The rest is ignored.
//! 3. Set-ups pass the flags of a Substrate node, whose `--port` is for peers. So beside ignored words or
//!    `--rpc-cors`, a `--port` in [`PEER_PORTS`] is ignored too.
//! 4. A Substrate node's `--rpc-cors` also takes a list of sites. Any value but `all` is ignored.

use crate::network::node::ALL_ORIGINS;
use clap::{Arg, Args, Command};
use std::{ffi::OsString, ops::Range};
use taonet_node::cli::Global;

/// Where Substrate nodes listen for peers by convention.
const PEER_PORTS: Range<u16> = 30_300..30_400;

/// Turns the words that `taonet localnet` ignores into values of its hidden option. Other commands keep their words.
pub(super) fn mark_ignored<Own: Args>(words: Vec<OsString>) -> Vec<OsString> {
    if words.iter().all(|word| word != "localnet") {
        return words;
    }
    let mut grammars =
        [Global::augment_args(Command::new("taonet")), Own::augment_args(Command::new("localnet"))];
    grammars.iter_mut().for_each(Command::build);
    let known = Vec::from_iter(grammars.iter().flat_map(Command::get_arguments));
    let mut options = Vec::<&[OsString]>::new();
    let mut others = Vec::new();
    let mut rest = &words[1..];
    while let Some(word) = rest.first() {
        let length = known.iter().find_map(|option| length_of(option, &word.to_string_lossy()));
        let length = length.filter(|length| !lists_origins(&rest[..rest.len().min(*length)]));
        let (taken, after) = rest.split_at(length.unwrap_or(1).min(rest.len()));
        if length.is_none() {
            others.extend(taken.iter().filter(|word| *word != "--"));
        } else if !options.contains(&taken) {
            options.push(taken);
        }
        rest = after;
    }
    if others.first().is_none_or(|command| *command != "localnet") {
        return words;
    }
    let names_speed = others.get(1).is_some_and(|word| *word == "True" || *word == "False");
    let mut ignored = others.split_off(1 + usize::from(names_speed));
    if !ignored.is_empty() || options.iter().any(|option| as_one_word(option) == ALL_ORIGINS) {
        ignored.extend(options.iter().copied().filter(|option| is_for_peers(option)).flatten());
        options.retain(|option| !is_for_peers(option));
    }
    let ignored = ignored.iter().map(|word| OsString::from(format!("--ignored={}", word.display())));
    [&words[0]].into_iter().chain(others).cloned().chain(ignored).chain(options.concat()).collect()
}

/// How many words an option has that begins with `word`; `None` if that is another option.
fn length_of(option: &Arg, word: &str) -> Option<usize> {
    let takes_value = option.get_action().takes_values();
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

/// An option in the form `--name=value`.
fn as_one_word(option: &[OsString]) -> String {
    Vec::from_iter(option.iter().map(|word| word.to_string_lossy())).join("=")
}

/// Rule 4.
fn lists_origins(option: &[OsString]) -> bool {
    let word = as_one_word(option);
    word.starts_with("--rpc-cors") && word != ALL_ORIGINS
}

fn is_for_peers(option: &[OsString]) -> bool {
    as_one_word(option)
        .strip_prefix("--port=")
        .and_then(|port| port.parse().ok())
        .is_some_and(|port| PEER_PORTS.contains(&port))
}
