//! Keys and accounts by the names that people give them, and the keys kept in `~/.taonet/keys`.
//!
//! A key is one of: a secret URI (`//Alice`, `//Alice//hot`), a seed of 64 hex digits, a file that holds one, the name
//! of a key made with `taonet wallet create`, a name that screens show (`m5`), or that of a development account
//! (`alice`). The key file of an SDK wallet can sign transactions too. An account is any of these, or an SS58
//! address.

use super::{names, ui::system};
use crate::network::record::Home;
use serde::Serialize;
use std::{
    env, fs, io,
    path::{Path, PathBuf},
};
use taonet_chain::{
    AccountId, Code, Keypair, SigningKey,
    ethereum::Address,
    keys::DEV_ACCOUNTS,
    ledger::governance::{DEPOSITS, HOLDERS},
};
use taonet_node::{
    ApiError,
    config::{self, ConfigError},
};

/// The variable with the path of a neuron's key file, for the neuron's program.
const NEURON_KEY: &str = "TAONET_KEY_FILE";

/// A key as it is listed.
#[derive(Serialize)]
pub(super) struct NamedKey {
    pub(super) name: String,
    pub(super) account: String,
    pub(super) file: Option<String>,
}

impl NamedKey {
    fn new(name: &str, account: AccountId, file: Option<&Path>) -> NamedKey {
        let file = file.map(|file| file.display().to_string());
        NamedKey { name: name.to_owned(), account: account.to_string(), file }
    }
}

/// The key of the neuron whose own program runs this command.
pub(super) fn of_neuron() -> Option<String> {
    env::var(NEURON_KEY).ok()
}

/// The key that `text` names.
pub(super) fn key(text: &str) -> Result<Keypair, ApiError> {
    if text.starts_with("//") || text.split("//").next().is_some_and(is_seed) {
        let invalid = |error| format!("invalid key {}: {error}", quoted(text));
        return Keypair::from_uri(text)
            .map_err(|error| ApiError::invalid(invalid(error), "Example: //Alice"));
    }
    let place = locate(text)?;
    if place.starts_with("//") { key(&place) } else { read(Path::new(&place)) }
}

/// [`key`] for a transaction, which the key file of an SDK wallet can sign too.
pub(super) fn signing_key(text: &str) -> Result<SigningKey, ApiError> {
    key(text).map(SigningKey::from).or_else(|error| match Path::new(text).is_file() {
        true => config::load_signing_key(Path::new(text)).map_err(bad_file),
        false => Err(error),
    })
}

/// The file or the URI of the key with a name.
pub(super) fn locate(text: &str) -> Result<String, ApiError> {
    let own = folder().join(text);
    if is_name(text) && own.exists() {
        return Ok(own.display().to_string());
    }
    if Path::new(text).exists() && !Path::new(text).is_dir() {
        return Ok(text.to_owned());
    }
    let named = names::find(text).and_then(|named| named.uri.as_deref()).filter(|uri| uri.starts_with("//"));
    let dev = || DEV_ACCOUNTS.into_iter().find(|uri| uri.trim_start_matches('/').eq_ignore_ascii_case(text));
    let uri = named.or_else(dev).ok_or_else(|| {
        let hint =
            "Use a name from `taonet wallet list` or `taonet status`, a file, a //URI, or 64 hex digits.";
        ApiError::new(Code::NotFound, "UnknownKey", format!("unknown key {}", quoted(text)), hint)
    })?;
    let reason = format!("`{text}` is a development key, whose secret is public");
    names::distrust(&reason, "Use an address, or one of your own keys in `taonet wallet list`.");
    Ok(uri.to_owned())
}

/// The account that `text` names.
pub(super) fn account(text: &str) -> Result<AccountId, ApiError> {
    if text.len() == 42 && text.starts_with("0x") {
        let invalid =
            || ApiError::invalid(format!("invalid Ethereum address {}", quoted(text)), "Copy it again.");
        return Address::from_hex(text).map(|address| address.account()).ok_or_else(invalid);
    }
    match text.parse() {
        Ok(account) => Ok(account),
        // A text of this length is a misspelled address, not a name.
        Err(error) if text.len() > 40 && !is_seed(text) && !text.contains('/') => Err(ApiError::invalid(
            format!("invalid account {}: {error}", quoted(text)),
            "Copy the address again.",
        )),
        // The key of a neuron that uses the official SDK is not available, but its account is.
        Err(_) => signing_key(text).map(|key| key.account()).or_else(|error| {
            let named = names::find(text).ok_or(error)?;
            if ![HOLDERS, DEPOSITS].contains(&named.account) {
                names::distrust(&format!("`{text}` is a name from a network's file"), "Use the address.");
            }
            Ok(named.account)
        }),
    }
}

/// 32 random bytes.
pub(super) fn entropy() -> Result<[u8; 32], ApiError> {
    let mut bytes = [0; 32];
    getrandom::fill(&mut bytes).map_err(|error| {
        let sentence = format!("the system has no random numbers: {error}");
        ApiError::new(Code::Internal, "NoEntropy", sentence, "Try again, or pass a seed or a salt.")
    })?;
    Ok(bytes)
}

fn folder() -> PathBuf {
    Home::find().path().join("keys")
}

/// Stores a key under a name; without one, a new random key.
pub(super) fn create(name: &str, from: Option<Keypair>) -> Result<NamedKey, ApiError> {
    if !is_name(name) {
        return Err(ApiError::invalid(format!("invalid name `{name}`"), "Use letters, digits, `-` and `_`."));
    }
    let key = match from {
        Some(key) => key,
        None => Keypair::from_seed(entropy()?),
    };
    let file = folder().join(name);
    let saved = fs::create_dir_all(folder()).and_then(|()| config::save_key(&file, &key));
    saved.map_err(|error| match error.kind() {
        io::ErrorKind::AlreadyExists => {
            let hint = "Choose another name. Keys are never overwritten.";
            ApiError::new(Code::AlreadyExists, "KeyExists", format!("the key `{name}` already exists"), hint)
        }
        _ => system(file.display(), &error),
    })?;
    Ok(NamedKey::new(name, key.account(), Some(&file)))
}

/// The user's keys by name, then the development accounts.
pub(super) fn list() -> Result<Vec<NamedKey>, ApiError> {
    let mut files: Vec<PathBuf> = match fs::read_dir(folder()) {
        Ok(entries) => entries.flatten().map(|entry| entry.path()).collect(),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Vec::new(),
        Err(error) => return Err(system(folder().display(), &error)),
    };
    files.sort();
    let mut keys = Vec::new();
    for file in &files {
        if let Some(name) = file.file_name().and_then(|name| name.to_str()).filter(|name| is_name(name)) {
            keys.push(NamedKey::new(name, read(file)?.account(), Some(file)));
        }
    }
    for uri in DEV_ACCOUNTS {
        keys.push(NamedKey::new(uri, key(uri)?.account(), None));
    }
    Ok(keys)
}

fn read(file: &Path) -> Result<Keypair, ApiError> {
    config::load_key(file).map_err(bad_file)
}

fn bad_file(error: ConfigError) -> ApiError {
    ApiError::new(Code::InvalidArgument, "BadKeyFile", &error, &error.remedy)
}

fn is_seed(text: &str) -> bool {
    let text = text.strip_prefix("0x").unwrap_or(text);
    text.len() == 64 && text.bytes().all(|byte| byte.is_ascii_hexdigit())
}

pub(super) fn is_name(text: &str) -> bool {
    let plain = |byte: u8| byte.is_ascii_alphanumeric() || byte == b'-' || byte == b'_';
    !text.is_empty() && text.len() <= 64 && text.bytes().all(plain)
}

/// A text as an error repeats it. Errors are kept by terminals and CI systems, so a text that may be a misspelled
/// secret is not repeated.
fn quoted(text: &str) -> String {
    let digits = text.bytes().filter(u8::is_ascii_hexdigit).count();
    let has_words = text.split_whitespace().nth(3).is_some();
    // A password follows three slashes.
    if digits >= 48 || has_words || text.contains("///") { "(not shown)".into() } else { format!("`{text}`") }
}

#[cfg(test)]
mod tests {
    use super::*;

    const ALICE: &str = "5FA9nQDVg267DEd8m1ZypXLBnvN7SFxYwV7ndqSYGiN9TTpu";
    const DEV_SEED: &str = "fac7959dbfe72f052e5a0c3c8d6530f202b02fd8f9f5ca3580ec8deb7797479e";

    #[test]
    fn an_account_has_many_names() {
        for text in [ALICE, "//Alice", "alice", "Alice", &format!("{DEV_SEED}//Alice")] {
            assert_eq!(account(text).expect(text).to_string(), ALICE);
        }
    }

    #[test]
    fn a_typing_error_in_an_address_is_noticed() {
        let error = account("5FA9nQDVg267DEd8m1ZypXLBnvN7SFxYwV7ndqSYGiN9TTpv").expect_err("wrong checksum");
        assert!(error.sentence.contains("checksum"), "{error}");
    }

    #[test]
    fn a_secret_with_a_typing_error_is_not_repeated() {
        let words = "bottom drive obey lake curtain smoke basket hold race lonely fit wal";
        for text in
            [&DEV_SEED[1..], &format!("{DEV_SEED}0"), &DEV_SEED.replace('f', "g"), words, "//Alice///pass"]
        {
            for error in [key(text).map(drop).expect_err(text), account(text).map(drop).expect_err(text)] {
                let repeats = error.sentence.contains(&text[..12]) || error.sentence.contains("pass");
                assert!(!repeats && error.sentence.contains("not shown"), "{error}");
            }
        }
    }

    #[test]
    fn an_unknown_key_has_a_name_for_programs() {
        assert_eq!(key("nobody-has-this-name").expect_err("no such key").name, "UnknownKey");
    }
}
