//! Names keys and accounts in the commands that hints suggest.

use super::{Names, address_book::Name};
use crate::cli::input::{
    command_line::{CommandLine, KEY, may_be_secret},
    keys,
};
use taonet_api::secrets;
use taonet_chain::{AccountId, keys::DEV_ACCOUNTS};
use taonet_orchestrator::disk::names::is_development;
use taonet_support::{layout::pastable, text::quoted};

/// Stands for a key that this computer does not have.
const UNKNOWN_KEY: &str = "KEY";

impl Names {
    pub(crate) fn command_line(&self) -> CommandLine {
        CommandLine::new(&self.0.words)
    }

    /// An account as a word for the shell, in the place of a coldkey.
    pub(crate) fn coldkey_argument(&self, account: &AccountId) -> String {
        quoted(&self.exact(account))
    }

    /// An account as a word for the shell, in the place of a hotkey.
    pub(crate) fn argument(&self, account: &AccountId) -> String {
        quoted(&self.show(account))
    }

    /// The value of `--key` that signs as this account.
    pub(crate) fn key_of(&self, account: &AccountId) -> String {
        if let Some((signer, text)) = self.0.signing_key.get()
            && signer == account
            && self.0.words.contains(text)
            && !may_be_secret(text)
        {
            return self.with_suffix(text.clone(), account);
        }

        let key = hex::encode(account.0);
        let can_sign =
            |entry: &Name| entry.uri.is_some() || is_development(&entry.name) || keys::is_own(&entry.name);
        if let Some(entry) = self.search(|entry| entry.key == key && can_sign(entry)) {
            return self.with_suffix(entry.name, account);
        }
        if let Some(file) = self.guest_key_file(account) {
            return self.of_account(account).unwrap_or_else(|| file.display().to_string());
        }

        // A localnet uses the SDK's development keys, which have no names.
        let mut of_sdk = DEV_ACCOUNTS.into_iter().map(|uri| format!("{}{uri}", secrets::OF_SDK));
        let found = of_sdk.find(|uri| secrets::parse_secret(uri).is_ok_and(|key| key.account() == *account));
        found.unwrap_or_else(|| UNKNOWN_KEY.to_owned())
    }

    /// Whether this computer can sign as this account.
    pub(crate) fn has_key_of(&self, account: &AccountId) -> bool {
        self.key_of(account) != UNKNOWN_KEY
    }

    /// The complete command for a transaction that `signer` signs.
    pub(crate) fn signed_command(&self, arguments: &str, signer: &AccountId) -> String {
        // A key from the environment signs the suggested command too.
        let is_same_signer = self.0.signing_key.get().is_some_and(|(account, _)| account == signer);
        if is_same_signer && !self.command_line().has(KEY) {
            return pastable(format!("taonet {arguments}"));
        }

        let (own, wrapped) = arguments.split_at(arguments.find(" -- ").unwrap_or(arguments.len()));
        pastable(format!("taonet {own} -k {}{wrapped}", quoted(&self.key_of(signer))))
    }

    /// The command with which `coldkey` claims from all its baskets. That has a lower fee than a claim from one.
    pub(crate) fn claim_command(&self, coldkey: &AccountId) -> String {
        pastable(format!("taonet root claim -k {}", quoted(&self.key_of(coldkey))))
    }

    /// Finds an account among the typed addresses and those that have names.
    pub(crate) fn account_where(&self, is_wanted: impl Fn(&AccountId) -> bool) -> Option<AccountId> {
        let wanted = |key: &str| secrets::hex_bytes(key).map(AccountId).filter(&is_wanted);
        let typed = self.0.words.iter().filter_map(|word| word.parse().ok()).find(&is_wanted);
        typed.or_else(|| wanted(&self.search(|entry| wanted(&entry.key).is_some())?.key))
    }
}
