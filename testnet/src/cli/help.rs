//! What the command line says about itself: the overview, examples, tips for unknown commands, and completions.
//!
//! Rules:
//! 1. `taonet --help` fits one screen: three first commands, then the names of all commands in groups.
//! 2. `--help` shows a command once, under its main spelling. `taonet help` describes all, with their other spellings.
//! 3. A word that is no command, but means one, gets a tip. Nothing runs on a guess.

#[cfg(test)]
mod reference;

use super::{
    chain::commands::ChainCommand,
    output::{CliError, Outcome, Output, wrap},
};
use clap::{
    Args, Command,
    error::{ContextKind, ErrorKind},
};
use clap_complete::Shell;
use serde_json::json;
use std::{ffi::OsString, process::ExitCode};

const FIRST: &str = "\
Start here:
  taonet up -d                  start a network with miners and validators
  taonet explain epoch          see who was paid, and why
  taonet init --python --sdk    create a subnet of your own, with tests";

const MORE: &str = "\
`taonet COMMAND --help` shows the options of a command, and examples.
`taonet help` describes all commands, and the options that all have: --json, ...";

/// The commands at the top, in groups. One that is missing here is shown in the last group.
const GROUPS: [(&str, &str); 8] = [
    ("Run", "up down ls status logs save dev wait fork"),
    ("Change", "net kill pause resume restart"),
    ("Look", "page top explain history calls accounts query playground"),
    ("Test", "init drill scenario compare lab sim load conformance"),
    ("Serve", "miner validator ask gateway run shim"),
    ("Transact", "wallet stake subnets weights axon hparams root tx"),
    ("Advanced", "lock collateral channel proxy guard governance safe-mode"),
    ("Operate", "authorities start node localnet export join completions"),
];

/// Spellings that repeat a command of another group. So do most commands in `query` and `tx`.
const REPEATS: [&str; 8] = [
    "net kill",
    "net pause",
    "net resume",
    "net restart",
    "subnets history",
    "subnets conviction",
    "stake set-claim",
    "stake process-claim",
];

/// Words of other tools, and the commands that they mean here.
const TIPS: [(&str, &str); 6] = [
    ("stop", "`taonet down --keep` stops a network and keeps it. `taonet down` also deletes it."),
    ("ps", "`taonet status` shows the nodes and neurons of a network. `taonet ls` lists the networks."),
    ("list", "`taonet ls` lists the networks. `taonet subnets list` lists the subnets."),
    ("new", "`taonet init` creates a subnet of your own. `taonet up` starts a network."),
    ("send", "`taonet wallet transfer` sends TAO. `taonet help tx` lists all transactions."),
    ("snapshot", "`taonet dev checkpoint` saves a state to go back to. `taonet save` writes it to a file."),
];

/// The examples of a command: each line has the words after `taonet`, two or more spaces, and what they do.
const EXAMPLES: [(&str, &str); 11] = [
    (
        "up",
        "up  four nodes and three subnets, until Ctrl-C
        up -d --runtime latest  in the background, with the public network's newest rules
        up --setup subnet.toml  the network of a file, with your own programs
        up --bare --nodes 1 --blocks instant  one node that makes a block for each transaction
        up --until-epoch 2 --json  run two epochs, check them, and report",
    ),
    (
        "init",
        "init --python --sdk mine  a subnet for the official SDK, which can go public
        init --python mine  a local subnet in Python; then: cd mine && pytest
        init mine  a subnet in Rust; then: cd mine && cargo test",
    ),
    (
        "dev",
        "dev warp --epochs 10  mine ten epochs at once
        dev checkpoint ready  save the state under a name
        dev revert ready  go back to it
        dev fund //Zed 100  mint 100 TAO for an account",
    ),
    (
        "net",
        "net partition n0,n1 / n2,n3  split the network; no half can make blocks
        net heal  join it again
        net link n0 --latency 200ms  make all links of a node slow
        kill n3  end a node or a neuron; also: pause, resume, restart",
    ),
    (
        "explain",
        "explain epoch  who was paid in the last epoch
        explain neuron text-1  why this miner earned what it did
        explain price -u text  why the price of alpha moves
        explain vtrust  what a word, a parameter or an error means",
    ),
    (
        "scenario",
        "scenario run clipping  run a bundled scenario
        scenario run clipping --broken  with the change that must make it fail
        scenario new mine  write mine.toml, to start your own",
    ),
    (
        "compare",
        "compare cabal-below-kappa --set kappa=30%  what one parameter changes
        compare childkey-take-to-owner --runtime 425,495  what the upgrade changes",
    ),
    (
        "wallet",
        "wallet balance //Bob  a development account
        wallet create ann  a key of your own
        wallet transfer --to ann --amount 5  signed by //Alice, or by the key after -k",
    ),
    (
        "stake",
        "stake add -u text -H val-a --amount 10  buy alpha for 10 TAO, and stake it to a validator
        stake list //Alice  what an account has staked",
    ),
    (
        "subnets",
        "subnets list  all subnets, with their prices
        subnets metagraph -u text  the neurons of one",
    ),
    (
        "completions",
        "completions bash  add `source <(taonet completions bash)` to ~/.bashrc
        completions zsh  add `source <(taonet completions zsh)` to ~/.zshrc
        completions fish  add `taonet completions fish | source` to config.fish",
    ),
];

/// Adds the overview and the examples to the command line. `words` are the arguments of this process.
pub(super) fn add_to(line: Command, commands: &[ChainCommand], words: &[OsString]) -> Command {
    let is_full = words.get(1).is_some_and(|word| word == "help");
    let overview = if is_full { described(&line) } else { named(&line) };
    let line = line.help_template(format!("{{about}}\n\n{{usage-heading}} {{usage}}\n\n{overview}"));
    let repeats: Vec<&str> = if is_full { Vec::new() } else { repeats(commands).collect() };
    line.mut_subcommands(|group| {
        let name = group.get_name().to_owned();
        let own: Vec<&str> =
            repeats.iter().filter_map(|repeat| repeat.strip_prefix(&name)?.strip_prefix(' ')).collect();
        let group = if own.is_empty() { group } else { hide(group, &own) };
        match name.as_str() {
            "query" | "tx" if !is_full => group.after_help(format!(
                "The others are listed in their groups, such as `taonet stake`, and work here too.\n\
                 `taonet help {name}` lists all."
            )),
            _ if examples(&name).next().is_some() => group.after_help(examples_text(&name)),
            _ => group,
        }
    })
}

fn hide(group: Command, names: &[&str]) -> Command {
    group.mut_subcommands(|command| match names.contains(&command.get_name()) {
        true => command.hide(true),
        false => command,
    })
}

/// The spellings that `--help` leaves out (rule 2).
fn repeats(commands: &[ChainCommand]) -> impl Iterator<Item = &str> {
    let general = commands.iter().filter(|command| command.names().nth(1).is_some());
    let general = general.filter_map(|command| command.names().next());
    general.filter(|name| name.starts_with("query ") || name.starts_with("tx ")).chain(REPEATS)
}

/// Each group with its commands.
fn groups(line: &Command) -> impl Iterator<Item = (&'static str, Vec<&Command>)> {
    let is_grouped = |name: &str| {
        name == "help" || GROUPS.iter().any(|(_, names)| names.split(' ').any(|one| one == name))
    };
    GROUPS.iter().enumerate().map(move |(at, (title, names))| {
        let is_rest = |command: &&Command| {
            at + 1 == GROUPS.len() && !command.is_hide_set() && !is_grouped(command.get_name())
        };
        let own = names.split(' ').filter_map(|name| line.find_subcommand(name));
        (*title, own.chain(line.get_subcommands().filter(is_rest)).collect())
    })
}

/// The overview of `--help`.
fn named(line: &Command) -> String {
    let rows = groups(line).map(|(title, commands)| {
        let names: Vec<&str> = commands.iter().map(|command| command.get_name()).collect();
        format!("  {title:<10}{}\n", names.join(", "))
    });
    format!("{FIRST}\n\nAll commands:\n{}\n{MORE}", rows.collect::<String>())
}

/// The overview of `taonet help`.
fn described(line: &Command) -> String {
    let row = |command: &Command| {
        let aliases = command.get_visible_aliases().collect::<Vec<_>>().join(", ");
        let aliases = if aliases.is_empty() { aliases } else { format!("[aliases: {aliases}]") };
        let about = format!("{} {aliases}", command.get_about().unwrap_or_default());
        wrap(&format!("  {:<13}", command.get_name()), 15, &about)
    };
    let groups = groups(line).map(|(title, commands)| {
        format!("{title} commands:\n{}\n", commands.into_iter().map(row).collect::<String>())
    });
    format!("{}Global options:\n{{options}}", groups.collect::<String>())
}

/// The examples of a command: the words after `taonet`, and what they do.
fn examples(name: &str) -> impl Iterator<Item = (&'static str, &'static str)> {
    let own = EXAMPLES.iter().find(|(command, _)| *command == name);
    own.into_iter().flat_map(|(_, text)| text.lines()).filter_map(|line| line.trim().split_once("  "))
}

fn examples_text(name: &str) -> String {
    let width = examples(name).map(|(words, _)| words.len()).max().unwrap_or(0);
    let rows = examples(name).map(|(words, effect)| format!("\n  taonet {words:<width$}   {effect}"));
    format!("Examples:{}", rows.collect::<String>())
}

/// The error for an unknown command whose word means a known one (rule 3).
pub(super) fn tip(line: &Command, commands: &[ChainCommand], error: &clap::Error) -> Option<CliError> {
    let word = error.get(ContextKind::InvalidSubcommand)?.to_string();
    let usage = error.get(ContextKind::Usage)?.to_string();
    if error.kind() != ErrorKind::InvalidSubcommand || usage.split(' ').nth(2) != Some("[OPTIONS]") {
        return None;
    }
    let repeats: Vec<&str> = repeats(commands).collect();
    let below = line.get_subcommands().filter_map(|group| {
        Some(format!("{} {}", group.get_name(), group.find_subcommand(&word)?.get_name()))
    });
    let (others, main): (Vec<_>, Vec<_>) = below.partition(|name| repeats.contains(&name.as_str()));
    let found = if main.is_empty() { others } else { main };
    let found: Vec<String> = found.iter().map(|name| format!("`taonet {name}`")).collect();
    let known = TIPS.iter().find(|(known, _)| *known == word).map(|(_, tip)| (*tip).to_owned());
    let tip = known.or_else(|| (!found.is_empty()).then(|| found.join(" or ")))?;
    Some(CliError::usage(format!("there is no command `{word}`"), &tip))
}

#[derive(Debug, Args)]
pub(super) struct Completions {
    /// The shell
    shell: Shell,
}

impl Completions {
    pub(super) fn run(self, mut line: Command, output: Output) -> Outcome {
        let mut script = Vec::new();
        clap_complete::generate(self.shell, &mut line, "taonet", &mut script);
        let script = String::from_utf8_lossy(&script).into_owned();
        output.result(&json!({ "shell": self.shell.to_string(), "script": script }), || script.clone());
        Ok(ExitCode::SUCCESS)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cli::{chain_commands, grammar};

    fn typed(words: &str) -> (Command, clap::Error) {
        let words: Vec<OsString> = words.split(' ').map(OsString::from).collect();
        let mut line = grammar(&chain_commands(), &words, &crate::cli::Names::new(&[]));
        let error = line.try_get_matches_from_mut(words).expect_err("the help, or an error");
        (line, error)
    }

    #[test]
    fn the_overview_fits_a_small_terminal_and_names_every_command_once() {
        let (line, help) = typed("taonet --help");
        let help = help.to_string();
        assert!(help.lines().count() <= 24 && help.lines().all(|line| line.len() <= 80), "{help}");
        let grouped: Vec<&str> = GROUPS.iter().flat_map(|(_, names)| names.split(' ')).collect();
        let shown = line.get_subcommands().filter(|one| !one.is_hide_set() && one.get_name() != "help");
        let (mut shown, mut grouped) = (Vec::from_iter(shown.map(Command::get_name)), grouped);
        shown.sort_unstable();
        grouped.sort_unstable();
        assert_eq!(shown, grouped, "give each command a group");
    }

    #[test]
    fn a_second_spelling_is_only_in_the_full_help_and_works() {
        let lists = |words: &str, name: &str| typed(words).1.to_string().contains(&format!("\n  {name} "));
        for (group, name) in
            [("tx", "add-stake"), ("query", "history"), ("subnets", "history"), ("net", "kill")]
        {
            assert!(!lists(&format!("taonet {group} --help"), name), "{group} {name}");
            assert!(lists(&format!("taonet help {group}"), name), "{group} {name}");
            assert_eq!(typed(&format!("taonet {group} {name} --help")).1.kind(), ErrorKind::DisplayHelp);
        }
        assert!(lists("taonet stake --help", "add") && lists("taonet query --help", "proof"));
        for repeat in REPEATS {
            assert_eq!(typed(&format!("taonet {repeat} --help")).1.kind(), ErrorKind::DisplayHelp);
        }
    }

    #[test]
    fn every_example_is_a_valid_command() {
        let mut line = grammar(&chain_commands(), &[], &crate::cli::Names::new(&[]));
        for (name, text) in EXAMPLES {
            assert_eq!(examples(name).count(), text.lines().count(), "{name}");
            for (words, _) in examples(name) {
                // Names of subnets are known only on a network.
                let words = format!("taonet {}", words.replace("-u text", "-u 1"));
                if let Err(error) = line.try_get_matches_from_mut(words.split(' ')) {
                    panic!("{words}: {error}");
                }
            }
        }
    }

    #[test]
    fn the_words_of_other_tools_lead_to_a_command() {
        let remedy = |words: &str| {
            let (line, error) = typed(words);
            tip(&line, &chain_commands(), &error).map(|tip| tip.error.remedy)
        };
        for (words, command) in [
            ("taonet stop", "`taonet down --keep`"),
            ("taonet --json ps", "`taonet status`"),
            ("taonet balance //Bob", "`taonet wallet balance`"),
            ("taonet metagraph", "`taonet subnets metagraph`"),
            ("taonet warp --epochs 1", "`taonet dev warp`"),
            ("taonet add_stake", "`taonet tx add-stake`"),
        ] {
            assert!(remedy(words).is_some_and(|remedy| remedy.starts_with(command)), "{words}");
        }
        assert_eq!((remedy("taonet statsu"), remedy("taonet dev stop")), (None, None));
    }
}
