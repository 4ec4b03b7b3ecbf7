//! `taonet wallet list` and `wallet create`, which need no node.

use super::commands::{ChainCommand, local};
use crate::cli::{
    input::{
        keys::{self, NamedKey, entropy, folder, is_name},
        names::{self, Names},
    },
    output::{Output, remark, system, table::Table},
};
use clap::Args;
use std::{fs, io, path::Path};
use taonet_api::{ApiError, ErrorName};
use taonet_chain::{Code, Keypair, SigningKey};
use taonet_simulator::network_file::keys::is_like_address;
use taonet_support::files;

pub(crate) fn commands() -> Vec<ChainCommand> {
    vec![
        local("wallet list", |output, (), _| {
            let (keys, unreadable) = keys::list()?;
            for error in unreadable {
                output.warn(format!("warning: skipping a key: {error}; {}", error.remedy));
            }

            let kind = |key: &NamedKey| if key.file.is_some() { "yours" } else { "development" };
            output.result(&keys, || {
                let table = Table::new(&keys)
                    .uncut()
                    .text("KEY", |key| &key.name)
                    .text("ACCOUNT", |key| &key.account);
                table.text("KIND", kind).to_string()
            });
            Ok(())
        })
        .about("List the keys on this computer and the development accounts"),
        local("wallet create|new-coldkey|new-hotkey", |output: Output, new: NewKey, names| {
            let key = create(&new.name, new.seed.as_deref(), names)?;
            output.result(&key, || {
                format!("{}  {}\nfile  {}", key.name, key.account, key.file.as_deref().unwrap_or_default())
            });
            output.note("Anyone who can read this file controls the key. There is no other copy.");
            Ok(())
        })
        .about("Create a key"),
    ]
}

#[derive(Args)]
struct NewKey {
    /// The name of the new key
    #[arg(value_name = "NAME")]
    name: String,
    /// Import this key (a URI, seed, mnemonic or file) instead of generating one; use a file to keep the
    /// secret off the command line
    #[arg(long, value_name = "KEY")]
    seed: Option<String>,
}

/// Saves a key under `name`. The key is the one that `from` names, or a new random key if `from` is `None`.
fn create(name: &str, from: Option<&str>, names: &Names) -> Result<NamedKey, ApiError> {
    if !is_name(name) {
        return Err(ApiError::invalid(
            format!("invalid name {}", names::quoted(name)),
            "Use letters, digits, `-` and `_`.",
        ));
    }
    if names::is_secret(name) {
        let remedy = "Choose a name, and pass the secret with --seed.";
        return Err(ApiError::invalid(
            "the key name is 64 hex digits, which looks like a secret seed",
            remedy,
        ));
    }

    if is_like_address(name) {
        let remedy = "Choose a name. An address works without one, and its key cannot be derived from it.";
        return Err(ApiError::invalid("the key name looks like an address", remedy));
    }

    // The name may already stand for another account. If so, the user is told at the end.
    let earlier = names.find_account(name);
    let key = match from {
        Some(text) => names.signing_key(text)?,
        None => Keypair::from_seed(entropy()?).into(),
    };

    let secret = match (&key, from.unwrap_or_default()) {
        (SigningKey::Ed25519(key), _) => hex::encode(key.seed()),
        // An sr25519 key is saved as it came: as a mnemonic, a URI, or the SDK's JSON.
        (SigningKey::Sr25519(_), text) if names::is_secret(text) => text.to_owned(),
        (SigningKey::Sr25519(_), text) => match names.locate(text)? {
            uri if names::is_secret(&uri) => uri,
            file => files::read(Path::new(&file)).map_err(|error| system(&file, &error))?,
        },
    };

    let file = folder().join(name);
    let text = format!("{}\n", secret.trim());
    let saved = fs::create_dir_all(folder()).and_then(|()| files::create(&file, text.as_bytes(), 0o600));
    saved.map_err(|error| match error.kind() {
        io::ErrorKind::AlreadyExists => {
            let hint = if fs::metadata(&file).is_ok_and(|about| about.len() == 0) {
                format!("The existing key file is empty. Remove {}, and try again.", file.display())
            } else {
                "Choose another name. Keys are never overwritten.".to_owned()
            };
            ApiError::named(
                Code::AlreadyExists,
                ErrorName::KeyExists,
                format!("the key `{name}` already exists"),
                &hint,
            )
        }
        _ => system(file.display(), &error),
    })?;

    if let Some(earlier) = earlier
        && earlier != key.account()
    {
        remark(&format!("`{name}` now refers to this key; it previously referred to the account {earlier}"));
    }
    Ok(NamedKey::new(name, key.account(), Some(&file)))
}
