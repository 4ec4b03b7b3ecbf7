//! The user's keys, which are stored in `~/.taonet/keys`.

use crate::cli::output::system;
use serde::Serialize;
use std::{
    env, fs, io,
    path::{Path, PathBuf},
};
use taonet_api::{ApiError, ErrorName, secrets};
use taonet_chain::{AccountId, Code, Keypair, keys::DEV_ACCOUNTS};
use taonet_orchestrator::disk::Home;

/// The environment variable that holds the path of a neuron's key file. The variable is set when `taonet` starts a
/// neuron's program.
const NEURON_KEY: &str = "TAONET_KEY_FILE";

/// A row of `taonet wallet list`.
#[derive(Serialize)]
pub(crate) struct NamedKey {
    pub(crate) name: String,
    pub(crate) account: String,
    pub(crate) file: Option<String>,
}

impl NamedKey {
    pub(crate) fn new(name: &str, account: AccountId, file: Option<&Path>) -> NamedKey {
        let file = file.map(|file| file.display().to_string());
        NamedKey { name: name.to_owned(), account: account.to_string(), file }
    }
}

/// If a neuron's program started this `taonet` command, returns the path of that neuron's key file.
pub(crate) fn of_neuron() -> Option<String> {
    env::var(NEURON_KEY).ok().filter(|file| !file.is_empty())
}

/// 32 random bytes.
pub(crate) fn entropy() -> Result<[u8; 32], ApiError> {
    let mut bytes = [0; 32];
    getrandom::fill(&mut bytes).map_err(|error| {
        let sentence = format!("failed to get random numbers from the system: {error}");
        ApiError::named(
            Code::Internal,
            ErrorName::NoEntropy,
            sentence,
            "Try again, or pass a seed or a salt.",
        )
    })?;
    Ok(bytes)
}

pub(crate) fn folder() -> PathBuf {
    Home::find().folder().keys()
}

/// Lists the user's keys, sorted by name, and then the development accounts. Also returns an error for each key
/// that cannot be read.
pub(crate) fn list() -> Result<(Vec<NamedKey>, Vec<ApiError>), ApiError> {
    let mut files: Vec<PathBuf> = match fs::read_dir(folder()) {
        Ok(entries) => entries.flatten().map(|entry| entry.path()).collect(),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Vec::new(),
        Err(error) => return Err(system(folder().display(), &error)),
    };
    files.sort();

    let mut keys = Vec::new();
    let mut unreadable = Vec::new();
    for file in &files {
        if let Some(name) = file.file_name().and_then(|name| name.to_str()).filter(|name| is_name(name)) {
            match secrets::load_account(file) {
                Ok(account) => keys.push(NamedKey::new(name, account, Some(file))),
                Err(error) => unreadable.push(bad_file(error)),
            }
        }
    }

    let development = |uri| Some(NamedKey::new(uri, Keypair::from_uri(uri).ok()?.account(), None));
    keys.extend(DEV_ACCOUNTS.into_iter().filter_map(development));
    Ok((keys, unreadable))
}

pub(crate) fn bad_file(error: taonet_api::Error) -> ApiError {
    ApiError::named(Code::InvalidArgument, ErrorName::BadKeyFile, &error, error.remedy())
}

/// Whether the user has a key with this name.
pub(crate) fn is_own(name: &str) -> bool {
    is_name(name) && folder().join(name).exists()
}

/// Whether a text can be the name of a key: up to 64 letters, digits, dashes and underscores.
pub(crate) fn is_name(text: &str) -> bool {
    let plain = |byte: u8| byte.is_ascii_alphanumeric() || byte == b'-' || byte == b'_';
    !text.is_empty() && text.len() <= 64 && text.bytes().all(plain)
}
