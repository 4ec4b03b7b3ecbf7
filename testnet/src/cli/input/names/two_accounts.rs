//! A URI has two accounts: `//ann` is an ed25519 key, and `sdk://ann` is the sr25519 key that the SDK derives.
//!
//! Rules:
//! 1. If the user names one of the two, and the network uses the other, a note says which was taken.
//! 2. `sdk://ann` and `ann.cold` have one meaning, and get no note. Neither does the key that signs by default.
//! 3. Where only an ed25519 key works, the name of an owner, `ann.cold` and `ann.hot` mean that key, with a note.
//! 4. If the network's users have the SDK's keys, or it uses `sdk://ann`, a transaction refuses an `//ann` that the
//!    network does not know.
//! 5. A genesis funds `//ann` even if ann has the SDK's keys. Then a balance alone does not make `//ann` known.

use super::{Names, address_book::Name, ask, hex_accounts::exists, unknown_keys::wallet_file};
use crate::cli::{input::keys, output};
use std::{env, sync::atomic::Ordering};
use taonet_api::{ApiError, ErrorName, secrets::OF_SDK};
use taonet_chain::{AccountId, Code, Keypair, keys::DEV_ACCOUNTS};
use taonet_simulator::network_file::keys::KeyName;
use taonet_subnets::amount::RAO_PER_TAO;

impl Names {
    /// The account that pays into a channel. Only an ed25519 key can sign its vouchers.
    pub(crate) fn payer(&self, text: &str) -> Result<AccountId, ApiError> {
        self.account(&self.as_ed25519(&self.spelled_out(text, KeyName::Cold)?))
    }

    /// For a command that needs an ed25519 key: if `text` names an sr25519 key, returns the URI of the corresponding
    /// ed25519 key, with a note. Returns any other text as it is.
    pub(crate) fn as_ed25519(&self, text: &str) -> String {
        let is_of_sdk = |named: Name| named.uri.is_some_and(|uri| uri.starts_with(OF_SDK));
        if !self.find(text).is_some_and(is_of_sdk) {
            return text.to_owned();
        }

        // A key file of that name comes first.
        let place = self.locate(text).unwrap_or_default();
        let Some(uri) = place.strip_prefix(OF_SDK) else { return text.to_owned() };

        // Only `ann.cold`, `ann.hot` and the owner's name `ann` can mean either key. A neuron's name cannot.
        if !text.contains('.') && uri.strip_prefix("//") != Some(text) {
            return text.to_owned();
        }

        output::remark(&format!(
            "`{text}` is read as {uri}, because this command needs an ed25519 key; elsewhere it means {OF_SDK}{uri}, \
             which is a different account"
        ));
        self.0.chosen.get_or_init(|| uri.to_owned());
        uri.to_owned()
    }

    /// Like [`Names::check_both`], but says nothing about the default signer unless the user has named it.
    pub(super) fn check_signer(&self, text: &str) {
        let mut typed = self.0.words.iter().cloned().chain(env::var("TAONET_KEY"));
        if text != DEV_ACCOUNTS[0] || typed.any(|word| word.ends_with(text)) {
            self.check_both(text);
        }
    }

    /// Prints a note if `text` names one of a URI's two accounts, and the network uses the other.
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
                "`{text}` is read as the {kind} key {uri}; this network also uses {other}, which is a different account"
            ));
        }
    }

    /// Refuses an ed25519 account that the network does not know, if the SDK's account is more likely meant.
    pub(crate) fn check_not_of_sdk(&self, text: &str) -> Result<(), ApiError> {
        if self.0.only_reads.load(Ordering::Relaxed) || self.is_simulated() {
            return Ok(());
        }
        let text = text.trim();
        let Some(uri) = self.uri_of(text).filter(|_| !keys::is_own(text)) else { return Ok(()) };
        let Ok(account) = Keypair::from_uri(&uri).map(|key| key.account()) else { return Ok(()) };

        // A typed URI serves as its own name, which does not make it a participant. Nor does the name of a node.
        let named = self.search(|entry| entry.uri.as_ref() == Some(&uri) && entry.name != uri);
        let is_named = named.is_some_and(|named| !self.known().nodes.contains(&named));
        let of_sdk = format!("{OF_SDK}{uri}");
        let is_used = |uri: &String| self.known().in_use.contains(uri);
        let is_participant = is_named && is_used(&uri);
        let is_sdk_neuron = is_used(&format!("{of_sdk}//hot"));
        let is_for_sdk = self.known().is_for_sdk;
        if is_participant || !(is_for_sdk || is_sdk_neuron || is_used(&of_sdk)) {
            return Ok(());
        }

        let is_coldkey = |entry: &Name| entry.name.ends_with(".cold") && entry.uri.as_ref() == Some(&of_sdk);
        let owns_sdk_neuron = self.known().all.iter().any(is_coldkey);
        if self.is_in_use(account, is_sdk_neuron || owns_sdk_neuron)? {
            return Ok(());
        }

        // A neuron that belongs to somebody else has no coldkey of its own name.
        let sdk_spelling = match uri.strip_prefix("//") {
            Some(name) if is_sdk_neuron && !is_used(&of_sdk) => format!("{name}.cold"),
            _ => of_sdk,
        };
        let wallet = wallet_file(uri.strip_prefix("//").filter(|name| keys::is_name(name)).unwrap_or("NAME"));
        Err(ApiError::named(
            Code::InvalidArgument,
            ErrorName::AmbiguousAccount,
            format!("{uri} has two accounts, and this network does not know taonet's; nothing was sent"),
            &format!(
                "Write `{sdk_spelling}` for the test key that the SDK derives from a URI, or `{account}` for taonet's. \
                 A btcli wallet's key does not follow from its name: pass its file, such as {wallet}."
            ),
        ))
    }

    /// Whether an account has anything on the chain. An authority's small balance proves nothing, because it gets fees.
    fn is_in_use(&self, account: AccountId, ignores_balance: bool) -> Result<bool, ApiError> {
        ask(self.global(), async move |client| {
            let mut details = client.account(&account).await?;
            let is_authority =
                client.status().await?.authorities.iter().any(|seat| seat.account.parse() == Ok(account));
            if ignores_balance || (is_authority && details.balance < RAO_PER_TAO) {
                details.balance = 0;
            }
            Ok(exists(&details))
        })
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
