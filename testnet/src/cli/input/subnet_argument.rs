//! Lets every command take its subnet in both ways: after `-u`, or as the last positional argument.
//!
//! A command declares one form. If clap refuses the other, the command line is rewritten and parsed again. So this
//! never changes the meaning of a command line that is valid as it stands.

use super::command_line::NETUID;
use clap::{
    ArgMatches, Command,
    error::{ContextKind, ErrorKind},
};
use std::ffi::OsString;

/// The command line in the form that `grammar` accepts, if the subnet has caused `error`.
pub(crate) fn rewrite(
    mut grammar: Command,
    words: &[OsString],
    error: &clap::Error,
) -> Option<Vec<OsString>> {
    if error.kind() != ErrorKind::UnknownArgument {
        return None;
    }

    let unexpected = error.get(ContextKind::InvalidArg)?.to_string();
    let candidates = if NETUID.contains(&unexpected.as_str()) {
        Vec::from_iter(for_ask(words, &unexpected))
    } else {
        // The same word may also be the value of another argument.
        let places = (1..words.len()).rev().filter(|at| words[*at] == *unexpected);
        if places.clone().any(|at| continues_number(words, at)) {
            return None;
        }

        places.map(|at| [&words[..at], &[NETUID[0].into()], &words[at..]].concat()).collect()
    };

    candidates.into_iter().find(|words| match grammar.try_get_matches_from_mut(words) {
        Ok(matches) => !has_positional_subnet(&matches),
        // The subnet is accepted, so the user needs to hear about the missing argument.
        Err(error) => error.kind() == ErrorKind::MissingRequiredArgument,
    })
}

/// Whether a number follows another, as in `--amount 1 000` or `--weights 2, 1`. That is a typo, not a subnet.
fn continues_number(words: &[OsString], at: usize) -> bool {
    let is_number = |word: &OsString| {
        let word = word.to_string_lossy();
        word.rsplit('=')
            .next()
            .is_some_and(|value| value.starts_with(|c: char| c.is_ascii_digit() || c == '.'))
    };

    is_number(&words[at - 1]) && is_number(&words[at])
}

/// `taonet ask` has its subnets as the first positional argument.
fn for_ask(words: &[OsString], flag: &str) -> Option<Vec<OsString>> {
    let command = words.iter().position(|word| word == "ask")?;
    let at =
        words.iter().position(|word| word.to_string_lossy().starts_with(flag)).filter(|at| *at > command)?;

    let attached = words[at].to_str()?[flag.len()..].trim_start_matches('=');
    let (subnet, end) =
        if attached.is_empty() { (words.get(at + 1)?.clone(), at + 2) } else { (attached.into(), at + 1) };
    Some([&words[..=command], &[subnet], &words[command + 1..at], &words[end..]].concat())
}

/// Whether the command has a subnet already, as in `subnets show 1 2`.
fn has_positional_subnet(matches: &ArgMatches) -> bool {
    match matches.subcommand() {
        Some((_, inner)) => has_positional_subnet(inner),
        None => matches!(matches.try_get_one::<u16>("positional"), Ok(Some(_))),
    }
}
