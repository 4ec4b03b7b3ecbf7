//! What the command line of earlier releases had: flags, values and JSON keys. The help shows none of them.
//!
//! An old spelling works as before, and one line on stderr names the new one.
//!
//! Each function is a hook for one place. `cli/mod.rs` calls `arguments` and `add_to` before it parses the command
//! line, and `note_flags` afterwards. `lookup.rs` passes network files and scenarios through `file`. Commands whose
//! JSON had other keys call `with_keys` or `with_binary`, which print no note. `init_offline` is all that
//! `taonet init --offline` does.

use crate::init::{self, Dependency, File, Name};
use clap::{Arg, ArgAction, ArgMatches, Command};
use serde_json::Value;
use std::{ffi::OsString, fs, io, path::Path};
use taonet_node::ApiError;
use taonet_orchestrator::screen::wrapping::print_stderr;
use taonet_simulator::old_names::renew;

/// The old keys of a JSON object, and the keys whose values they repeat.
type Keys = &'static [(&'static str, &'static str)];

/// The report of `taonet sim storm` and `sim replay`.
pub(crate) const STORM: Keys = &[("liars", "byzantine"), ("bare_quorums", "quorum_recoveries")];
/// A link in the result of `taonet net`.
pub(crate) const LINK: Keys = &[("passage", "status")];
/// The report of `taonet up --until-epoch`.
pub(crate) const EPOCHS: Keys = &[("complaints", "problems")];

/// What `taonet init --offline` copies from a checkout.
const SOURCES: &str = "Cargo.toml LICENSE-APACHE LICENSE-MIT subnets chain consensus p2p node \
    testnet/simulator testnet/testkit";

fn note(text: &str) {
    print_stderr(&format!("note: {text}"));
}

/// The arguments of this process, with today's values in the place of old ones.
pub(crate) fn arguments() -> Vec<OsString> {
    let mut words: Vec<OsString> = std::env::args_os().collect();
    for at in 1..words.iter().position(|word| word == "--").unwrap_or(words.len()) {
        words[at] = match (words[at - 1].to_str(), words[at].to_str()) {
            (Some("--preset"), Some("realistic")) => "mainnet".into(),
            (_, Some("--preset=realistic")) => "--preset=mainnet".into(),
            _ => continue,
        };
        note("the preset `realistic` is now `mainnet`");
    }
    words
}

/// Adds the old flags to the command line.
pub(crate) fn add_to(line: Command) -> Command {
    let quic = Arg::new("quic").long("quic").action(ArgAction::SetTrue).hide(true);
    // `mut_subcommand` would move `up` to the end of the help.
    line.mut_subcommands(|command| if command.get_name() == "up" { command.arg(&quic) } else { command })
}

/// Names the successors of the old flags that were given.
pub(crate) fn note_flags(matches: &ArgMatches) {
    match matches.subcommand() {
        Some(("up", up)) if up.get_flag("quic") => note("nodes now always use TCP; omit --quic"),
        Some(("init", init)) if init.get_flag("offline") => {
            note("--offline copies taonet into the crate; use --path or --git to depend on it instead");
        }
        _ => {}
    }
}

/// The text of a network file or a scenario with today's keys.
pub(crate) fn file(name: &str, text: &str) -> String {
    let (text, renamed) = renew(text);
    let renamed: Vec<String> = renamed.iter().map(|(old, new)| format!("`{old}` is now `{new}`")).collect();
    if !renamed.is_empty() {
        note(&format!("in {name}, {}", renamed.join(", ")));
    }
    text
}

/// Adds the old keys to a JSON object.
pub(crate) fn with_keys(mut object: Value, keys: Keys) -> Value {
    for (old, new) in keys {
        object[old] = object[new].clone();
    }
    object
}

/// Adds the path of this program to the record of a network that it has started.
pub(crate) fn with_binary(mut record: Value) -> Value {
    record["binary"] = std::env::current_exe().unwrap_or_default().to_string_lossy().into();
    record
}

/// Writes a new crate that has its own copy of taonet's sources, in its folder `taonet`.
pub(crate) fn init_offline(
    folder: &Path,
    name: &Name,
    checkout: &Path,
) -> Result<Vec<&'static str>, ApiError> {
    let adapt = |(path, text): File| match path {
        // The copy is a workspace of its own.
        "Cargo.toml" => (path, format!("{text}exclude = [\"taonet\"]\n")),
        "README.md" => {
            let copied = "From the folder `taonet`, which has a copy of its sources.";
            let paragraphs = text.split("\n\n");
            let paragraphs =
                paragraphs.map(|one| if one.starts_with("From the checkout") { copied } else { one });
            (path, paragraphs.collect::<Vec<_>>().join("\n\n"))
        }
        _ => (path, text),
    };
    let skeleton = init::skeleton(name, &Dependency::Checkout("taonet".into()));
    let files = init::write(folder, skeleton.into_iter().map(adapt).collect())?;
    let own = folder.canonicalize().unwrap_or_default();
    for part in SOURCES.split(' ') {
        copy(&checkout.join(part), &folder.join("taonet").join(part), &own).map_err(|error| {
            let sentence = format!("failed to copy {}: {error}", checkout.join(part).display());
            ApiError::invalid(
                sentence,
                "remove the new folder, then check that the checkout is complete and the disk has free space",
            )
        })?;
    }
    Ok(files)
}

/// Copies a file or a folder. Leaves out builds, and the new crate `own`, which may lie inside the checkout.
fn copy(from: &Path, to: &Path, own: &Path) -> io::Result<()> {
    if !from.is_dir() {
        fs::create_dir_all(to.parent().unwrap_or(to))?;
        return fs::copy(from, to).map(drop);
    }
    for entry in fs::read_dir(from)? {
        let entry = entry?;
        if entry.file_name() != "target" && entry.path() != own && !entry.file_type()?.is_symlink() {
            copy(&entry.path(), &to.join(entry.file_name()), own)?;
        }
    }
    Ok(())
}
