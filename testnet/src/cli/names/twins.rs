//! A URI has two accounts: `//ann` is an ed25519 key, and `sdk://ann` is the sr25519 key that the SDK derives.
//!
//! Rules:
//! 1. If the user names one of the two, and the network uses the other, a note says which was taken.
//! 2. `sdk://ann` and `ann.cold` have one meaning, and get no note. Neither does the key that signs by default.
//! 3. Where only an ed25519 key works, the name of an owner, `ann.cold` and `ann.hot` mean that key, with a note.

use super::{Named, find, is_quiet, locate, search};
use crate::cli::{keys, ui};
use std::{collections::BTreeSet, env, sync::OnceLock};
use taonet_chain::keys::DEV_ACCOUNTS;
use taonet_node::config::OF_SDK;

/// The URIs of the keys that the network uses.
pub(super) static IN_USE: OnceLock<BTreeSet<String>> = OnceLock::new();
/// The URI that rule 3 has chosen. It needs no second note.
static CHOSEN: OnceLock<String> = OnceLock::new();

/// Applies rule 3: replaces a name by a URI, and leaves any other text as it is.
pub(in crate::cli) fn as_ed25519(text: &str) -> String {
    let is_of_sdk = |named: &Named| named.uri.as_ref().is_some_and(|uri| uri.starts_with(OF_SDK));
    // A key file of that name comes first.
    let place = find(text).filter(|named| is_of_sdk(named)).and_then(|_| locate(text).ok());
    let has_both = |uri: &&str| text.contains('.') || uri.strip_prefix("//") == Some(text);
    let Some(uri) = place.as_ref().and_then(|place| place.strip_prefix(OF_SDK)).filter(has_both) else {
        return text.to_owned();
    };
    ui::remark(&format!(
        "`{text}` is read as {uri}, because this command needs an ed25519 key; elsewhere it means {OF_SDK}{uri}, \
         which is another account"
    ));
    CHOSEN.get_or_init(|| uri.to_owned());
    uri.to_owned()
}

pub(super) fn check_signer(text: &str) {
    let mut typed = env::args_os().chain(env::var_os("TAONET_KEY"));
    if text != DEV_ACCOUNTS[0] || typed.any(|word| word.to_string_lossy().ends_with(text)) {
        check(text);
    }
}

pub(super) fn check(text: &str) {
    if is_quiet() || CHOSEN.get().is_some_and(|uri| uri == text) {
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
        ui::remark(&format!(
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
