//! A URI has two accounts: `//ann` is an ed25519 key, and `sdk://ann` is the sr25519 key that the SDK derives.
//!
//! Rules:
//! 1. If the user names one of the two, and the network uses the other, a note says which was taken.
//! 2. `sdk://ann` and `ann.cold` have one meaning, and get no note. Neither does the key that signs by default.
//! 3. Where only an ed25519 key works, the name of an owner, `ann.cold` and `ann.hot` mean that key, with a note.

use super::{Names, known::Name};
use crate::cli::{input::keys, output};
use std::env;
use taonet_chain::keys::DEV_ACCOUNTS;
use taonet_node::config::OF_SDK;

impl Names {
    /// Applies rule 3: replaces a name by a URI, and leaves any other text as it is.
    pub(crate) fn as_ed25519(&self, text: &str) -> String {
        let is_of_sdk = |named: &Name| named.uri.as_ref().is_some_and(|uri| uri.starts_with(OF_SDK));
        // A key file of that name comes first.
        let place = self.find(text).filter(is_of_sdk).and_then(|_| self.locate(text).ok());
        let has_both = |uri: &&str| text.contains('.') || uri.strip_prefix("//") == Some(text);
        let Some(uri) = place.as_ref().and_then(|place| place.strip_prefix(OF_SDK)).filter(has_both) else {
            return text.to_owned();
        };
        output::remark(&format!(
            "`{text}` is read as {uri}, because this command needs an ed25519 key; elsewhere it means {OF_SDK}{uri}, \
             which is another account"
        ));
        self.0.chosen.get_or_init(|| uri.to_owned());
        uri.to_owned()
    }

    pub(super) fn check_signer(&self, text: &str) {
        let mut typed = self.0.words.iter().cloned().chain(env::var("TAONET_KEY"));
        if text != DEV_ACCOUNTS[0] || typed.any(|word| word.ends_with(text)) {
            self.check_both(text);
        }
    }

    pub(super) fn check_both(&self, text: &str) {
        if self.0.chosen.get().is_some_and(|uri| uri == text) {
            return;
        }
        let Some(uri) = self.uri_of(text) else { return };
        let (kind, other) = match uri.strip_prefix(OF_SDK) {
            Some(plain) => ("sr25519", plain.to_owned()),
            None => ("ed25519", format!("{OF_SDK}{uri}")),
        };
        if self.known().read_at.is_none() {
            // A search that fails reads the network's names.
            self.search(|_| false);
        }
        if self.known().in_use.contains(&other) {
            output::remark(&format!(
                "`{text}` is read as the {kind} key {uri}; this network also uses {other}, which is another account"
            ));
        }
    }

    /// The URI that `text` stands for, if it is a URI or the name of a participant.
    fn uri_of(&self, text: &str) -> Option<String> {
        if !keys::is_name(text) {
            return text.starts_with("//").then(|| text.to_owned());
        }
        let uri = self.find(text).map(|named| named.uri.unwrap_or(named.name))?;
        uri.split_once("//")?.1.eq_ignore_ascii_case(text).then_some(uri)
    }
}
