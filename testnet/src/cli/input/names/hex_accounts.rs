//! Decides what 64 hex digits mean where an account is expected: the account's public key, or its secret seed.
//!
//! A mistake is dangerous, because anybody can spend from an account whose *seed* is somebody's public key. So taonet
//! never guesses in a command that changes something.
//!
//! Rules:
//! 1. `public:DIGITS` and `seed:DIGITS` say which it is.
//! 2. Digits alone are a public key if that account has a name, or exists on a network that was started here. A node
//!    named with `--rpc` is never asked, because the question would show it what may be a secret.
//! 3. They are a seed if the seed's account has a name, or signs this command. In a command that only reads, they are a
//!    seed in all other cases too.
//! 4. Otherwise they are refused. No message repeats them, because they may be a secret.

use super::Names;
use crate::cli::{input::lookup, output::remark};
use std::{
    path::Path,
    sync::{PoisonError, atomic::Ordering},
    thread,
};
use taonet_api::{ApiError, ErrorName, proto, secrets::hex_bytes};
use taonet_chain::{AccountId, Code, Keypair};
use taonet_support::files;

impl Names {
    /// Records that this command changes nothing, so that ambiguous digits can safely be read as a seed.
    pub(crate) fn only_reads(&self) {
        self.0.only_reads.store(true, Ordering::Relaxed);
    }

    /// Fails if digits that are about to be used as a seed are the public key of a known account.
    fn check_secret(&self, digits: [u8; 32]) -> Result<(), ApiError> {
        let Some(name) = self.of_account(&AccountId(digits)) else { return Ok(()) };
        let sentence = format!("these 64 hex digits are the public key of {name}, not a secret seed");
        Err(ApiError::invalid(sentence, "Pass the account's name instead."))
    }

    /// Checks digits that are used as a secret key, and remembers their account as the signer.
    pub(super) fn check_seed(&self, seed: [u8; 32]) -> Result<(), ApiError> {
        self.check_secret(seed)?;
        *self.0.signer.lock().unwrap_or_else(PoisonError::into_inner) =
            Some(Keypair::from_seed(seed).account());
        Ok(())
    }

    /// Refuses a key file whose digits are a known public key, because they would be taken as a seed.
    pub(super) fn check_file(&self, file: &Path) -> Result<(), ApiError> {
        let Ok(text) = files::read(file) else { return Ok(()) };
        let Some(digits) = hex_bytes(text.trim()) else { return Ok(()) };
        self.check_secret(digits)
    }

    /// The account that `text` names; `None` if the text has none of these forms.
    pub(super) fn of_digits(&self, text: &str) -> Option<Result<AccountId, ApiError>> {
        let (kind, digits) = text.split_once(':').unwrap_or(("", text));
        let public = AccountId(hex_bytes(digits)?);
        let of_seed = Keypair::from_seed(public.0).account();
        let is_signer = *self.0.signer.lock().unwrap_or_else(PoisonError::into_inner) == Some(of_seed);

        // Without a prefix, the first piece of evidence decides.
        let (what, account) = match kind {
            "public" => return Some(Ok(public)),
            "seed" => return Some(Ok(of_seed)),
            "" if self.of_account(&public).is_some() => ("public key", public),
            "" if is_signer || self.of_account(&of_seed).is_some() => ("secret seed", of_seed),
            "" if self.exists(public) => ("public key", public),
            "" if self.0.only_reads.load(Ordering::Relaxed) => ("secret seed", of_seed),
            "" => {
                let sentence = "64 hex digits are ambiguous here: they could be the public key of an \
                    account, or its secret seed";
                let remedy = "Pass `public:0x…` or `seed:0x…`, or use the account's address.";
                return Some(Err(ApiError::named(
                    Code::InvalidArgument,
                    ErrorName::AmbiguousAccount,
                    sentence,
                    remedy,
                )));
            }
            _ => return None,
        };

        let name = self.with_address(&account.to_string());
        remark(&format!(
            "the 64 hex digits are read as the {what} of {name}; use `public:0x…` or `seed:0x…` to be explicit"
        ));
        Some(Ok(account))
    }

    /// Whether the local network knows the account; false if no node answers.
    fn exists(&self, account: AccountId) -> bool {
        let Some(global) = self.0.global.get().filter(|global| global.rpc.is_empty()) else { return false };
        let fetch = move || {
            let client = lookup::endpoint(global)?.connect_blocking()?;
            client.ask(|client| client.account(&account))
        };

        // The caller may be an async task, in which a `BlockingClient` cannot run, so use a new thread.
        let Ok(Ok(details)) = thread::scope(|scope| scope.spawn(fetch).join()) else { return false };
        exists(&details)
    }
}

/// Whether the chain has anything of an account.
pub(super) fn exists(account: &proto::Account) -> bool {
    account.balance > 0
        || account.nonce > 0
        || !account.owner.is_empty()
        || !account.stakes.is_empty()
        || !account.hotkeys.is_empty()
}
