//! The base ledger is all of `chain/src` outside `extensions`. It names only the extensions listed here.
//! No rule of the chain asks for a correction outside `old_rules`.

use crate::{is_test, nothing, sources};
use std::collections::BTreeSet;

/// The files whose rules depend on extensions, and those extensions. This list and the next two may only shrink.
const RULES: &str = "
    calls/governance.rs: choices null
    calls/keys.rs: baskets root_seats
    calls/register.rs: collateral root_seats
    calls/stake.rs: baskets burned collateral
    calls/stake_moves.rs: collateral swaps
    calls/weights.rs: drand null
    ledger/children.rs: suspension
    ledger/claims.rs: baskets
    ledger/epochs.rs: liquid null
    ledger/locks.rs: collateral proposals
    ledger/stakes.rs: baskets
    step/epochs.rs: null
    step/payout.rs: collateral
";

/// The files that use a format of an extension: an Ethereum address, an extrinsic, a ciphertext of drand.
const FORMATS: &str = "
    beacon.rs: drand
    block.rs: substrate
    calls/serve.rs: drand
    ledger/params.rs: evm
    ledger/timelocks.rs: drand
    state/table.rs: evm
    step/timelocks.rs: drand
    transaction.rs: evm substrate
";

/// The files that fill the first state, read the state for clients and tests, or keep the rules of old revisions.
const AROUND: &str = "
    genesis/build.rs: baskets burned evm null substrate
    genesis/fork.rs: substrate
    genesis/fork/restore.rs: baskets burned collateral liquid null suspension
    genesis/localnet.rs: evm
    genesis/mod.rs: substrate
    old_rules/dividends.rs: collateral
    old_rules/hotkey_swaps.rs: baskets collateral for_contracts swaps
    old_rules/weights.rs: null
    query/keys.rs: protection swaps
    query/mined.rs: liquid null
    query/network.rs: proposals
    roles/payments.rs: channels
    testing.rs: substrate
";

/// These files have a row for each call, event, table or public path, also for those of a new extension.
const TABLES: [&str; 6] =
    ["call.rs", "calls/dispatch.rs", "calls/mod.rs", "event.rs", "ledger/mod.rs", "lib.rs"];

/// The public names of modules that are in an extension's folder, and the name of that folder.
const PUBLIC_NAMES: [(&str, &str); 6] = [
    ("contracts", "evm"),
    ("ethereum", "evm"),
    ("evm_keys", "for_contracts"),
    ("extrinsic", "substrate"),
    ("guards", "protection"),
    ("voting_power", "for_contracts"),
];

/// The names in the imports of a file, and the modules in its paths. Comments and tests do not count.
fn used(text: &str) -> BTreeSet<&str> {
    let (mut names, mut is_import) = (BTreeSet::new(), false);
    let is_gap = |one: char| !one.is_alphanumeric() && one != '_';
    for line in text.lines().take_while(|line| *line != "mod tests {") {
        let code = line.split("//").next().unwrap_or_default();
        is_import |= code.split_whitespace().take(2).any(|word| word == "use") && !code.contains('"');
        if is_import {
            names.extend(code.split(is_gap));
        }
        names.extend(code.rsplit("::").skip(1).filter_map(|before| before.rsplit(is_gap).next()));
        is_import &= !code.contains(';');
    }
    names
}

#[test]
fn the_base_ledger_uses_no_further_extension() {
    let sources = sources();
    let files = sources.iter().filter(|(path, _)| !is_test(path));
    let files = files.filter_map(|(path, text)| Some((path.strip_prefix("chain/src/")?, text)));
    // Each folder is an extension. The files beside the folders are the ways to all of them, which anybody may use.
    let folders = files.clone().filter_map(|(file, _)| file.strip_prefix("extensions/")?.split_once('/'));
    let names = BTreeSet::from_iter(folders.map(|(folder, _)| (folder, folder)).chain(PUBLIC_NAMES));
    let mut found = BTreeSet::new();
    for (file, text) in files.filter(|(file, _)| !file.starts_with("extensions/") && !TABLES.contains(file)) {
        let used = used(text);
        let extensions = names.iter().filter(|(name, _)| used.contains(name));
        found.extend(extensions.map(|(_, folder)| format!("{file}: {folder}")));
    }
    let rows = [RULES, FORMATS, AROUND].into_iter().flat_map(str::lines);
    let allowed: BTreeSet<String> = rows
        .filter_map(|row| row.trim().split_once(": "))
        .flat_map(|(file, names)| names.split(' ').map(move |name| format!("{file}: {name}")))
        .collect();
    nothing("move these rules into their extensions", &Vec::from_iter(&found - &allowed));
    nothing("remove these exceptions, which are no longer needed", &Vec::from_iter(&allowed - &found));
}

#[test]
fn the_arithmetic_of_the_base_ledger_uses_no_extension() {
    let extensions = ["collateral", "neurons", "null"];
    let mut found = Vec::new();
    for (path, text) in sources().into_iter().filter(|(path, _)| !is_test(path)) {
        let Some(file) = path.strip_prefix("subnets/src/") else { continue };
        let is_base = file != "lib.rs" && !extensions.iter().any(|name| file.starts_with(name));
        if is_base && extensions.iter().any(|name| used(&text).contains(name)) {
            found.push(path);
        }
    }
    nothing("move what these files do for an extension into that extension", &found);
}

#[test]
fn only_the_old_rules_ask_for_a_correction() {
    // Beside `old_rules`: the table of corrections, the read of the revision, and the helpers of tests.
    let allowed = ["old_rules/", "params/revisions.rs", "ledger/params.rs", "testing.rs"];
    let mut found = Vec::new();
    for (path, text) in sources().into_iter().filter(|(path, _)| !is_test(path)) {
        let Some(file) = path.strip_prefix("chain/src/") else { continue };
        let mut code = text.lines().take_while(|line| *line != "mod tests {");
        let asks = |line: &str| ["is_corrected", "Correction::"].iter().any(|word| line.contains(word));
        if code.any(asks) && !allowed.iter().any(|place| file.starts_with(place)) {
            found.push(path);
        }
    }
    nothing("move what old revisions do from these files into chain/src/old_rules", &found);
}
