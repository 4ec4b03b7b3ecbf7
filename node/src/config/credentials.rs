//! Secrets in a node's directory: its key, the token for clients, and the certificate for TLS.
//!
//! The file `never-signed` states that the key in the same directory has signed nothing yet. A node without a
//! write-ahead log cannot tell whether it is new or has lost its data, so it normally observes before it
//! votes ([`taonet_consensus::double_sign_guard`]). With this file, a new node votes immediately:
//! 1. The program that generates the key for a node creates the file.
//! 2. The node removes the file before it signs anything. If the database is deleted later, the file is already gone,
//!    so the node is not treated as new.
//! 3. If the power fails after the file is removed and before the log is written, the node observes before
//!    it votes. This is slower, but safe.

use super::{FILE_NAME, NodeConfig, Settings, TlsSettings, read};
use crate::{Error, store::Syncs};
use std::{
    fs::{self, File},
    io,
    net::SocketAddr,
    path::Path,
    sync::Arc,
};
use taonet_api::{client::Access, connections::tls_provider, secrets::read_secret};
use tokio_rustls::{
    TlsAcceptor,
    rustls::{
        ServerConfig,
        pki_types::{CertificateDer, PrivateKeyDer, pem::PemObject},
    },
};

/// The minimum length of a token, in characters. Sixteen random hex digits are 64 bits, so an attacker cannot guess
/// them.
const SHORTEST_TOKEN: usize = 16;
/// The protocols that TLS negotiates (ALPN): gRPC, and plain HTTP for `/metrics`.
const PROTOCOLS: [&[u8]; 2] = [b"h2", b"http/1.1"];
/// The name of a marker file in a node's directory. The file exists only while the node's key has signed nothing.
pub const NEVER_SIGNED: &str = "never-signed";

/// Creates the file `never-signed` in `dir`. Call this only for a key that was just generated.
pub fn create_never_signed(dir: &Path) -> io::Result<()> {
    let text = "The key in this folder is new. The node removes this file when it first starts.\n";
    fs::write(dir.join(NEVER_SIGNED), text)
}

/// Removes the file `never-signed` from `dir`, and returns whether the file existed. `true` means that the node's key
/// has signed nothing yet. After an error the node must not sign.
pub(crate) fn take_never_signed(dir: &Path, syncs: Syncs) -> io::Result<bool> {
    match fs::remove_file(dir.join(NEVER_SIGNED)) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(false),
        removed => removed?,
    }
    // Sync the directory, so that the file does not come back after a power failure.
    if syncs == Syncs::On {
        File::open(dir)?.sync_all()?;
    }
    Ok(true)
}

/// How the API authenticates clients and itself.
pub(crate) struct ApiCredentials {
    /// The token that clients must send.
    pub(crate) token: Option<String>,
    /// Accepts TLS connections; if this is `None`, connections are unencrypted.
    pub(crate) tls: Option<TlsAcceptor>,
}

impl NodeConfig {
    /// Reads the files named in the table `[rpc]`. Refuses to serve unencrypted connections on a non-loopback address,
    /// unless `insecure` is set.
    pub(crate) fn api_credentials(&self) -> Result<ApiCredentials, Error> {
        let rpc = &self.settings.rpc;
        if rpc.tls.is_none() {
            self.check_unencrypted("API", rpc.address)?;
        }
        if let Some(address) = rpc.substrate {
            self.check_unencrypted("Substrate endpoint", address)?;
        }

        let tls = rpc.tls.as_ref().map(|tls| acceptor(&self.dir, tls)).transpose()?;
        Ok(ApiCredentials { token: self.settings.token(&self.dir)?, tls })
    }

    /// Checks that the server with this name may listen on an address without TLS.
    pub(crate) fn check_unencrypted(&self, name: &str, address: SocketAddr) -> Result<(), Error> {
        if address.ip().is_loopback() || self.settings.rpc.insecure {
            return Ok(());
        }

        let sentence =
            format!("the {name} would be unencrypted on {address}, which is not a loopback address");
        let remedy = "configure tls under [rpc] (gRPC API only); or listen on 127.0.0.1 behind an \
                      SSH tunnel or a TLS proxy; or allow unencrypted connections with insecure = true";

        // Point at the line of node.toml, unless the address comes from the command line.
        let file = self.dir.join(FILE_NAME);
        let rpc = &self.settings.rpc;
        Err(match address {
            _ if rpc.address == address => Error::config_key(&file, "rpc.address", sentence, remedy),
            _ if rpc.substrate == Some(address) => {
                Error::config_key(&file, "rpc.substrate", sentence, remedy)
            }
            _ => Error::config(&file, sentence, remedy),
        })
    }
}

impl Settings {
    /// The address of the API and the credentials for it, for programs that can read the node's directory. The
    /// certificate must be valid for that address.
    pub fn api_access(&self, dir: &Path) -> Result<(String, Access), Error> {
        let scheme = if self.rpc.tls.is_some() { "https" } else { "http" };
        let ca = self.rpc.tls.as_ref().map(|tls| dir.join(&tls.certificate));
        let access = Access { token: self.token(dir)?, ca, insecure: self.rpc.insecure };
        Ok((format!("{scheme}://{}", self.rpc.address), access))
    }

    /// Reads the API's token from its file, if the settings name one.
    pub(crate) fn token(&self, dir: &Path) -> Result<Option<String>, Error> {
        let Some(file) = &self.rpc.token else { return Ok(None) };
        let file = dir.join(file);
        let token =
            read_secret(&file, "save a token in that file, such as 32 random hex digits, with mode 0600")?;
        let token = token.trim().to_owned();

        if token.len() >= SHORTEST_TOKEN {
            return Ok(Some(token));
        }

        let sentence = format!("the token is shorter than {SHORTEST_TOKEN} characters");
        Err(Error::config_at(&file, Some(1), sentence, "use a longer token of random characters"))
    }
}

/// Builds the TLS side of the API from a certificate chain and its key.
fn acceptor(dir: &Path, settings: &TlsSettings) -> Result<TlsAcceptor, Error> {
    let certificate = dir.join(&settings.certificate);
    let key = dir.join(&settings.key);

    let text = read(&certificate, "save the node's certificate in that file, in PEM format")?;
    let chain: Result<Vec<_>, _> = CertificateDer::pem_slice_iter(text.as_bytes()).collect();
    let chain = chain.ok().filter(|chain| !chain.is_empty()).ok_or_else(|| {
        let remedy = "use PEM format: -----BEGIN CERTIFICATE----- ...";
        Error::config(&certificate, "no certificate found", remedy)
    })?;

    let text =
        read_secret(&key, "save the certificate's private key in that file, in PEM format, with mode 0600")?;
    let secret = PrivateKeyDer::from_pem_slice(text.as_bytes()).map_err(|_| {
        Error::config(&key, "no private key found", "use PEM format: -----BEGIN PRIVATE KEY----- ...")
    })?;

    let config = ServerConfig::builder_with_provider(tls_provider())
        .with_safe_default_protocol_versions()
        .and_then(|builder| builder.with_no_client_auth().with_single_cert(chain, secret));
    let mut config = config.map_err(|error| {
        Error::config(&key, error, "set tls under [rpc] to a certificate and its matching key")
    })?;
    config.alpn_protocols = PROTOCOLS.map(<[u8]>::to_vec).to_vec();
    Ok(TlsAcceptor::from(Arc::new(config)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_new_key_is_known_to_be_new_only_once() {
        let dir = tempfile::tempdir().expect("a folder");
        assert!(!take_never_signed(dir.path(), Syncs::On).expect("read"), "the file is missing");
        create_never_signed(dir.path()).expect("written");
        assert!(take_never_signed(dir.path(), Syncs::On).expect("read"));
        assert!(!take_never_signed(dir.path(), Syncs::On).expect("read"), "the key may have signed by now");
    }

    #[test]
    fn a_never_signed_file_that_cannot_be_removed_stops_the_node() {
        let dir = tempfile::tempdir().expect("a folder");
        fs::create_dir(dir.path().join(NEVER_SIGNED)).expect("a folder in its place");
        assert!(take_never_signed(dir.path(), Syncs::On).is_err());
    }
}
