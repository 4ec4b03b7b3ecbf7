//! A URI has two accounts: `//ann` is an ed25519 key, and `sdk://ann` is the sr25519 key that the SDK derives.
//!
//! Rules:
//! 1. If the user names one of the two, and the network uses the other, a note says which was taken.
//! 2. `sdk://ann` and `ann.cold` have one meaning, and get no note. Neither does the key that signs by default.
//! 3. `--quiet` hides the note, except from the Python package, which always passes that flag.

use super::{find, is_quiet, search};
use crate::cli::{keys, ui};
use std::{
    collections::BTreeSet,
    env,
    sync::{
        OnceLock,
        atomic::{AtomicBool, Ordering},
    },
};
use taonet_chain::keys::DEV_ACCOUNTS;
use taonet_node::config::OF_SDK;

/// The URIs of the keys that the network uses.
pub(super) static IN_USE: OnceLock<BTreeSet<String>> = OnceLock::new();
static SERVES_PYTHON: AtomicBool = AtomicBool::new(false);

/// Says that this command connects the Python package to a network (rule 3).
pub(in crate::cli) fn serves_python() {
    SERVES_PYTHON.store(true, Ordering::Relaxed);
}

pub(super) fn check_signer(text: &str) {
    if text != DEV_ACCOUNTS[0] || env::args_os().any(|word| word.to_string_lossy().ends_with(text)) {
        check(text);
    }
}

pub(super) fn check(text: &str) {
    if is_quiet() && !SERVES_PYTHON.load(Ordering::Relaxed) {
        return;
    }
    let Some(uri) = uri_of(text) else { return };
    let (kind, twin) = match uri.strip_prefix(OF_SDK) {
        Some(plain) => ("sr25519", plain.to_owned()),
        None => ("ed25519", format!("{OF_SDK}{uri}")),
    };
    if IN_USE.get().is_none() {
        // A search that fails reads the network's names.
        search(|_| false);
    }
    if IN_USE.get().is_some_and(|all| all.contains(&twin)) {
        ui::note_once(&format!(
            "`{text}` is read as the {kind} key {uri}; this network also uses {twin}, which is another account"
        ));
    }
}

/// The URI that `text` stands for, if it is a URI or the name of a participant.
fn uri_of(text: &str) -> Option<&str> {
    if !keys::is_name(text) {
        return text.starts_with("//").then_some(text);
    }
    let uri = find(text).map(|named| named.uri.as_deref().unwrap_or(&named.name))?;
    uri.split_once("//")?.1.eq_ignore_ascii_case(text).then_some(uri)
}
