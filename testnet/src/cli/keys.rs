//! The user's keys, which are stored in `~/.taonet/keys`.

use super::{exit_code::system, names, spellings::remark};
use crate::network::record::Home;
use serde::Serialize;
use std::{
    env, fs, io,
    path::{Path, PathBuf},
};
use taonet_chain::{AccountId, Code, Keypair, SigningKey, keys::DEV_ACCOUNTS};
use taonet_node::{ApiError, config, files};

/// The environment variable that holds the path of a neuron's key file. The variable is set when `taonet` starts a
/// neuron's program.
const NEURON_KEY: &str = "TAONET_KEY_FILE";

/// A row of `taonet wallet list`.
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

/// If a neuron's program started this `taonet` command, returns the path of that neuron's key file.
pub(super) fn of_neuron() -> Option<String> {
    env::var(NEURON_KEY).ok().filter(|file| !file.is_empty())
}

/// 32 random bytes.
pub(super) fn entropy() -> Result<[u8; 32], ApiError> {
    let mut bytes = [0; 32];
    getrandom::fill(&mut bytes).map_err(|error| {
        let sentence = format!("cannot get random numbers from the system: {error}");
        ApiError::new(Code::Internal, "NoEntropy", sentence, "Try again, or pass a seed or a salt.")
    })?;
    Ok(bytes)
}

pub(super) fn folder() -> PathBuf {
    Home::find().path().join("keys")
}

/// Saves a key under `name`. The key is the one that `from` names, or a new random key if `from` is `None`.
pub(super) fn create(name: &str, from: Option<&str>) -> Result<NamedKey, ApiError> {
    if !is_name(name) {
        return Err(ApiError::invalid(
            format!("invalid name {}", names::quoted(name)),
            "Use letters, digits, `-` and `_`.",
        ));
    }
    if names::is_secret(name) {
        let remedy = "Choose a name, and give the secret with --seed.";
        return Err(ApiError::invalid("the name of the key is 64 hex digits, like a secret seed", remedy));
    }
    let earlier = names::find_account(name);
    let key = match from {
        Some(text) => names::signing_key(text)?,
        None => Keypair::from_seed(entropy()?).into(),
    };
    let secret = match (&key, from.unwrap_or_default()) {
        (SigningKey::Ed25519(key), _) => hex::encode(key.seed()),
        // An sr25519 key is saved as it came: as a mnemonic, a URI, or the SDK's JSON.
        (SigningKey::Sr25519(_), text) if names::is_secret(text) => text.to_owned(),
        (SigningKey::Sr25519(_), text) => match names::locate(text)? {
            uri if names::is_secret(&uri) => uri,
            file => files::read(Path::new(&file)).map_err(|error| system(&file, &error))?,
        },
    };
    let (file, text) = (folder().join(name), format!("{}\n", secret.trim()));
    let saved = fs::create_dir_all(folder()).and_then(|()| files::create(&file, text.as_bytes(), 0o600));
    saved.map_err(|error| match error.kind() {
        io::ErrorKind::AlreadyExists => {
            let hint = match fs::metadata(&file).is_ok_and(|about| about.len() == 0) {
                true => format!("Its file is empty. Remove {}, and try again.", file.display()),
                false => "Choose another name. Keys are never overwritten.".to_owned(),
            };
            ApiError::new(Code::AlreadyExists, "KeyExists", format!("the key `{name}` already exists"), &hint)
        }
        _ => system(file.display(), &error),
    })?;
    if let Some(earlier) = earlier.filter(|earlier| *earlier != key.account()) {
        remark(format!("`{name}` now means this key; until now it meant the account {earlier}"));
    }
    Ok(NamedKey::new(name, key.account(), Some(&file)))
}

/// Lists the user's keys, sorted by name, and then the development accounts. Also returns an error for each key
/// that cannot be read.
pub(super) fn list() -> Result<(Vec<NamedKey>, Vec<ApiError>), ApiError> {
    let mut files: Vec<PathBuf> = match fs::read_dir(folder()) {
        Ok(entries) => entries.flatten().map(|entry| entry.path()).collect(),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Vec::new(),
        Err(error) => return Err(system(folder().display(), &error)),
    };
    files.sort();
    let (mut keys, mut unreadable) = (Vec::new(), Vec::new());
    for file in &files {
        if let Some(name) = file.file_name().and_then(|name| name.to_str()).filter(|name| is_name(name)) {
            match config::load_account(file) {
                Ok(account) => keys.push(NamedKey::new(name, account, Some(file))),
                Err(error) => unreadable.push(bad_file(error)),
            }
        }
    }
    let development = |uri| Some(NamedKey::new(uri, Keypair::from_uri(uri).ok()?.account(), None));
    keys.extend(DEV_ACCOUNTS.into_iter().filter_map(development));
    Ok((keys, unreadable))
}

pub(super) fn bad_file(error: taonet_node::Error) -> ApiError {
    ApiError::new(Code::InvalidArgument, "BadKeyFile", &error, &error.remedy())
}

pub(super) fn is_name(text: &str) -> bool {
    let plain = |byte: u8| byte.is_ascii_alphanumeric() || byte == b'-' || byte == b'_';
    !text.is_empty() && text.len() <= 64 && text.bytes().all(plain)
}
