//! `node.toml`: all settings of a node, with their defaults.
//!
//! ```toml
//! name = "n0"
//! genesis = "genesis.toml"       # paths are relative to the directory of this file
//! key = "key"                    # 64 hex digits, readable by its owner only (mode 0600)
//! log = "info,libp2p=error"   # the default log level, and levels for individual targets
//! trust_empty = false            # vote without a write-ahead log: only if the key has never signed
//! trust = "7200:9f2c..."         # trusted block (HEIGHT:HASH) for snapshot sync; none by default
//! held = false                   # development networks: wait for a command before making the first block
//! check_invariants = false       # read the whole state after every block, and stop at a violated invariant
//!
//! [p2p]
//! listen = ["/ip4/127.0.0.1/tcp/30333"]
//! peers = []
//! bootnodes = []                 # nodes to ask for more peers
//!
//! [rpc]
//! address = "127.0.0.1:9850"     # gRPC, and the page /metrics
//! token = "token"                # a file with the token that clients must send (mode 0600); none by default
//! insecure = false               # allow a non-loopback address without TLS (unencrypted)
//! tls = { certificate = "tls.pem", key = "tls.key" }   # serve only TLS (PEM files, key mode 0600); none by default
//! substrate = "127.0.0.1:9944"   # the WebSocket endpoint for the official SDK and btcli; off by default
//!
//! [storage]
//! history = 1000                 # the number of past blocks whose state can be read
//! archive = false                # keep everything instead
//! chunk_mib = 128                # the initial size limit for a chunk in snapshot sync
//! free_mib = 64                  # stop if the free disk space falls below this
//! ```
//!
//! Rules:
//! 1. The API listens on a non-loopback address only with TLS or with `insecure = true`. Without TLS, the requests and
//!    the token are sent unencrypted. The Substrate endpoint has no TLS, so it always needs `insecure = true` for a
//!    non-loopback address.
//! 2. An unknown field is an error, so that a misspelled field is never ignored.
//! 3. Every error names the file, the line if there is one, and what to try.

mod credentials;
mod old_files;
mod settings;

pub(crate) use credentials::{ApiCredentials, take_never_signed};
pub use credentials::{NEVER_SIGNED, create_never_signed};
pub use settings::{P2pTable, RpcTable, Settings, StorageTable, TlsSettings};

use crate::{Error, store::History};
use std::{
    io,
    path::{Path, PathBuf},
};
use taonet_api::{secrets::load_key, trusted_block::TrustedBlock};
use taonet_chain::{Genesis, GenesisError, Keypair};
use taonet_support::text::pasted;

/// The name of the settings file in a node's directory.
pub const FILE_NAME: &str = "node.toml";
/// The name of the database in a node's directory.
pub const DATABASE_NAME: &str = "db";
/// The name of a marker file in a node's directory. It says that the node has had blocks.
pub const HAS_BLOCKS: &str = "has-blocks";
/// The name of the file that says how far a node's database had come when the node last signed.
pub(crate) const LAST_SIGNED: &str = "last-signed";

/// A node's settings with the contents of the files that they name: everything that [`crate::spawn`] needs.
#[derive(Clone, Debug)]
pub struct NodeConfig {
    /// The node's directory.
    pub dir: PathBuf,
    /// The settings.
    pub settings: Settings,
    /// The network.
    pub genesis: Genesis,
    /// The node's identity among its peers. An authority also signs its votes with this key.
    pub key: Keypair,
}

impl NodeConfig {
    /// Reads `dir/node.toml` and the files that it names.
    pub fn load(dir: &Path) -> Result<NodeConfig, Error> {
        let mut settings = Settings::load(&dir.join(FILE_NAME))?;
        old_files::quic_to_tcp(&mut settings.p2p, &dir.join(FILE_NAME));

        let genesis_file = dir.join(&settings.genesis);
        let genesis = load_genesis(&genesis_file)?;
        if !dir.join(DATABASE_NAME).exists() {
            note_readings(&genesis_file)?;
        }

        let key = load_key(&dir.join(&settings.key))?;
        Ok(NodeConfig { dir: dir.into(), settings, genesis, key })
    }

    /// The directory of the database.
    pub fn database(&self) -> PathBuf {
        self.dir.join(DATABASE_NAME)
    }

    /// How much history the database keeps.
    pub fn history(&self) -> History {
        let storage = &self.settings.storage;
        if storage.archive { History::Archive } else { History::Blocks(storage.history.max(1)) }
    }
}

/// The size limit for a genesis or a fork in a regular file. It may hold the state of another network.
const MAX_GENESIS_BYTES: u64 = 512 << 20;

/// The text of a genesis or a fork.
pub fn read_genesis(file: &Path) -> Result<String, Error> {
    // A pipe or a device gets the smaller limit.
    let limit = if file.is_file() { MAX_GENESIS_BYTES } else { taonet_support::files::MAX_DATA_BYTES };
    Ok(taonet_support::files::read_text(file, limit)?)
}

/// Reads a genesis file.
pub fn load_genesis(file: &Path) -> Result<Genesis, Error> {
    let remedy = "copy the network's genesis file there, or fix its path in node.toml";
    if !file.exists() {
        return Err(unreadable(file, io::ErrorKind::NotFound.into(), remedy));
    }

    let text = read_genesis(file)?;
    Genesis::from_toml(&text).map_err(|GenesisError { line, field, sentence, remedy }| {
        let sentence = pasted(&text).map_or(sentence, str::to_owned);
        let sentence = if field.is_empty() { sentence } else { format!("field `{field}`: {sentence}") };
        Error::config_at(file, line, sentence, remedy)
    })
}

/// Says how the doubtful values of a genesis are read. The advice that follows in a remark is left out: the hash covers
/// the spelling of values, so after an edit the node would refuse its own database, and its peers.
fn note_readings(file: &Path) -> Result<(), Error> {
    for remark in taonet_chain::genesis::spellings::remarks(&read_genesis(file)?, true) {
        let reading = remark.split("; ").flat_map(|part| part.split(". ")).next().unwrap_or_default();
        taonet_support::logging::print_note(&format!("note: {}, {reading}", file.display()));
    }
    Ok(())
}

/// Reads a text file. `if_missing` is the advice for the error that the file does not exist.
fn read(file: &Path, if_missing: &str) -> Result<String, Error> {
    taonet_support::files::read(file).map_err(|error| unreadable(file, error, if_missing))
}

fn unreadable(file: &Path, error: io::Error, if_missing: &str) -> Error {
    taonet_api::error::Error::unreadable(file, error, if_missing).into()
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::fs;
    use taonet_api::secrets::save_key;
    use taonet_chain::DevOptions;

    fn written(text: &str) -> (tempfile::TempDir, PathBuf) {
        let dir = tempfile::tempdir().expect("a folder");
        let file = dir.path().join(FILE_NAME);
        fs::write(&file, text).expect("written");
        (dir, file)
    }

    #[test]
    fn an_empty_file_means_the_defaults_and_they_are_loopback() {
        let (_dir, file) = written("");
        let settings = Settings::load(&file).expect("defaults");
        assert_eq!(settings, Settings::default());
        assert!(settings.rpc.address.ip().is_loopback());
        assert!(settings.p2p.listen.iter().all(|address| address.starts_with("/ip4/127.0.0.1/")));
    }

    #[test]
    fn a_typing_error_is_named_with_file_line_and_remedy() {
        let (_dir, file) = written("name = \"n0\"\n\n[rpc]\nadress = \"127.0.0.1:1\"\n");
        let error = Settings::load(&file).expect_err("unknown field");
        assert!(error.to_string().contains("node.toml, line 4: unknown field `adress`"), "{error}");
        assert!(!error.remedy().is_empty());
    }

    #[test]
    fn an_endpoint_without_encryption_stays_on_this_computer_unless_it_is_allowed() {
        let load = |rpc: &str| {
            let (dir, file) = written(&format!("[rpc]\n{rpc}"));
            let settings = Settings::load(&file).expect("valid");
            let genesis = Genesis::dev(DevOptions::default());
            NodeConfig { dir: dir.path().into(), settings, genesis, key: Keypair::from_seed([7; 32]) }
        };
        let starts = |rpc: &str| load(rpc).api_credentials().map(drop);
        starts("substrate = \"127.0.0.1:9944\"\n").expect("allowed");
        starts("substrate = \"0.0.0.0:9944\"\ninsecure = true\n").expect("allowed");
        let refused =
            starts("substrate = \"0.0.0.0:9944\"\n").expect_err("the address is public and has no TLS");
        assert!(refused.to_string().contains(": the Substrate endpoint would be unencrypted"), "{refused}");
    }

    #[test]
    fn a_trusted_block_is_a_height_and_a_hash() {
        for wrong in ["7200", "7200:abcd", "x:00", ":", ""] {
            let (_dir, file) = written(&format!("trust = \"{wrong}\"\n"));
            let error = Settings::load(&file).expect_err(wrong);
            assert!(error.to_string().contains("HEIGHT:HASH"), "{error}");
        }
    }

    #[test]
    fn a_missing_file_says_which_and_what_to_do() {
        let dir = tempfile::tempdir().expect("a folder");
        let error = NodeConfig::load(dir.path()).expect_err("nothing there");
        assert!(error.to_string().ends_with("node.toml: there is no such file"), "{error}");
        assert!(error.remedy().contains("taonet node --help"));
    }

    #[test]
    fn a_key_is_written_for_its_owner_only_and_read_back() {
        let dir = tempfile::tempdir().expect("a folder");
        let file = dir.path().join("key");
        let key = Keypair::from_seed([7; 32]);
        save_key(&file, &key).expect("written");
        assert_eq!(load_key(&file).expect("read").account(), key.account());
        assert!(save_key(&file, &key).is_err(), "a key is never overwritten");
    }

    #[test]
    #[cfg(unix)]
    fn a_key_that_others_can_read_is_refused() {
        use std::os::unix::fs::PermissionsExt;
        let dir = tempfile::tempdir().expect("a folder");
        let file = dir.path().join("key");
        save_key(&file, &Keypair::from_seed([7; 32])).expect("written");
        fs::set_permissions(&file, fs::Permissions::from_mode(0o640)).expect("allowed");
        let error = load_key(&file).expect_err("readable by the group");
        assert!(error.remedy().starts_with("run `chmod 600"), "{}", error.remedy());
    }

    #[test]
    fn a_key_file_of_anything_else_is_refused() {
        let dir = tempfile::tempdir().expect("a folder");
        let file = dir.path().join("key");
        // `save_key` creates the file with the right permissions, so that only its content can be refused.
        save_key(&file, &Keypair::from_seed([7; 32])).expect("written");
        fs::write(&file, "password\n").expect("written");
        let error = load_key(&file).expect_err("refused");
        assert!(error.to_string().contains("not a secret seed"), "{error}");
    }

    #[test]
    fn fuzzed_settings_are_read_or_refused_with_a_remedy() {
        use fuzzing::{damaged_text, fuzz};
        let good = [Settings::default().to_toml().expect("UTF-8")];
        let (_dir, file) = written("");
        fuzz(500, |random| {
            let text = damaged_text(random, &good, &["=", "[", "\"", "true", "-", "archive = true\n", "nan"]);
            fs::write(&file, &text).expect("written");
            match Settings::load(&file) {
                Ok(settings) => {
                    fs::write(&file, settings.to_toml().expect("UTF-8")).expect("written");
                    assert_eq!(Settings::load(&file).ok(), Some(settings), "{text}");
                }
                Err(error) => {
                    let Error::Process(taonet_api::Error::Config(taonet_support::files::FileError {
                        sentence,
                        remedy,
                        ..
                    })) = error
                    else {
                        panic!("{error}")
                    };
                    assert!(!sentence.is_empty() && !remedy.is_empty(), "{text}");
                }
            }
        });
    }
}
