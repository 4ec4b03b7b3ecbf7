//! Connects to a node, with a token and with certificates.
//!
//! Rules:
//! 1. A token is sent unencrypted only to this computer, or on request (`--insecure`).
//! 2. `https://` accepts a node only if its certificate is in the file of `--ca`, or signed by one in it. The
//!    certificate authorities of the system are not trusted: a node needs none of them.

use super::Client;
use crate::{
    api_error::{ApiError, connect_error},
    config::NodeFile,
    error::ConfigError,
};
use std::{
    fmt::Display,
    fs,
    net::IpAddr,
    path::{Path, PathBuf},
    time::Duration,
};
use taonet_chain::Code;
use tokio_rustls::rustls::pki_types::{CertificateDer, pem::PemObject};
use tonic::{
    Request, Status,
    metadata::{Ascii, MetadataValue},
    service::{Interceptor, interceptor::InterceptedService},
    transport::{Certificate, Channel, ClientTlsConfig, Endpoint, Uri},
};

/// How long a connection may take.
const CONNECT_TIME: Duration = Duration::from_secs(3);
/// The interval of HTTP/2 pings while a request or a stream is open. They detect a node that is suspended and would
/// otherwise keep its streams open.
const PING_INTERVAL: Duration = Duration::from_secs(5);
/// How long the answer to a ping may take.
const PING_TIMEOUT: Duration = Duration::from_secs(5);

/// A connection that sends the token, if there is one, with every request.
pub(super) type Connection = InterceptedService<Channel, TokenHeader>;

/// Adds the token to the headers of a request.
#[derive(Clone, Debug)]
pub(super) struct TokenHeader(Option<MetadataValue<Ascii>>);

impl Interceptor for TokenHeader {
    fn call(&mut self, mut request: Request<()>) -> Result<Request<()>, Status> {
        if let Some(header) = &self.0 {
            request.metadata_mut().insert("authorization", header.clone());
        }
        Ok(request)
    }
}

/// The flags of every program that connects to nodes.
#[derive(Clone, Debug, Default, PartialEq, Eq, clap::Args)]
pub struct Access {
    /// The node's token, if it requires one; @FILE reads it from a file, which hides it from the list of processes
    #[arg(long, global = true, env = "TAONET_TOKEN", value_name = "TOKEN", hide_env_values = true)]
    #[arg(value_parser = token)]
    pub token: Option<String>,
    /// Trusted certificates, a PEM file: the node's own or that of its signer; needed for https://
    #[arg(long, global = true, env = "TAONET_CA", value_name = "FILE", hide_env_values = true)]
    pub ca: Option<PathBuf>,
    /// Send the token unencrypted to other computers, too
    #[arg(long, global = true, env = "TAONET_INSECURE", hide_env_values = true)]
    pub insecure: bool,
}

/// Parses a token, or reads it from a file: `@token`.
fn token(text: &str) -> Result<String, String> {
    let Some(file) = text.strip_prefix('@') else { return Ok(text.to_owned()) };
    let read = fs::read_to_string(file).map_err(|error| format!("{file} cannot be read: {error}"))?;
    Ok(read.trim().to_owned())
}

/// Whether an address belongs to this computer.
fn is_local(uri: &Uri) -> bool {
    let host = uri.host().unwrap_or_default().trim_matches(['[', ']']);
    let is_own = |address: IpAddr| address.is_loopback() || address.is_unspecified();
    host.eq_ignore_ascii_case("localhost") || host.parse().is_ok_and(is_own)
}

impl Access {
    /// Connects to a node at `host:port`, `http://host:port` or `https://host:port`.
    pub async fn connect(&self, address: &str) -> Result<Client, ApiError> {
        let (endpoint, address) = self.endpoint(address)?;
        let channel = endpoint.connect().await.map_err(|error| connect_error(&error, &address))?;
        self.client(channel, address)
    }

    /// A client that connects with its first request, and again whenever the connection is lost.
    pub fn lazy(&self, address: &str) -> Result<Client, ApiError> {
        let (endpoint, address) = self.endpoint(address)?;
        self.client(endpoint.connect_lazy(), address)
    }

    fn client(&self, channel: Channel, address: String) -> Result<Client, ApiError> {
        let header = |token: &String| {
            let header = format!("{}{}", crate::rpc::SCHEME, token.trim()).parse();
            let mut header: MetadataValue<Ascii> = header.map_err(|_| {
                let remedy = "Use printable ASCII characters.";
                ApiError::invalid("the token has characters that cannot be sent", remedy)
            })?;
            header.set_sensitive(true);
            Ok::<_, ApiError>(header)
        };
        let header = self.token.as_ref().map(header).transpose()?;
        Ok(Client {
            connection: InterceptedService::new(channel, TokenHeader(header)),
            address,
            height: None,
        })
    }

    fn endpoint(&self, address: &str) -> Result<(Endpoint, String), ApiError> {
        let address = if address.contains("://") { address.to_owned() } else { format!("http://{address}") };
        let invalid = |error: &dyn Display| {
            ApiError::invalid(format!("invalid address `{address}`: {error}"), "Write http://127.0.0.1:9850.")
        };
        let mut endpoint = Endpoint::from_shared(address.clone())
            .map_err(|error| invalid(&error))?
            .connect_timeout(CONNECT_TIME)
            .http2_keep_alive_interval(PING_INTERVAL)
            .keep_alive_timeout(PING_TIMEOUT)
            .tcp_nodelay(true);
        if endpoint.uri().scheme_str() == Some("https") {
            endpoint = endpoint.tls_config(self.tls()?).map_err(|error| invalid(&error))?;
        } else if self.token.is_some() && !self.insecure && !is_local(endpoint.uri()) {
            let sentence = format!("the token would be sent to {address} unencrypted");
            let remedy = "Write https:// and name the node's certificate with --ca, use an SSH tunnel, or allow it \
                          with --insecure.";
            return Err(ApiError::new(Code::PolicyViolation, "TokenUnencrypted", sentence, remedy));
        }
        Ok((endpoint, address))
    }

    fn tls(&self) -> Result<ClientTlsConfig, ApiError> {
        let Some(file) = &self.ca else {
            let remedy = "Name the node's certificate, or that of its signer, with --ca or in TAONET_CA.";
            return Err(ApiError::invalid("https:// needs a trusted certificate", remedy));
        };
        let unreadable = |reason: &dyn Display| {
            let sentence = format!("no certificates can be read from {}: {reason}", file.display());
            let remedy = "Name a PEM file with --ca or in TAONET_CA: -----BEGIN CERTIFICATE----- ...";
            ApiError::invalid(sentence, remedy)
        };
        let text = fs::read(file).map_err(|error| unreadable(&error))?;
        let found: Result<Vec<_>, _> = CertificateDer::pem_slice_iter(&text).collect();
        if found.map_err(|error| unreadable(&error))?.is_empty() {
            return Err(unreadable(&"it has none"));
        }
        Ok(ClientTlsConfig::new().timeout(CONNECT_TIME).ca_certificate(Certificate::from_pem(text)))
    }
}

impl NodeFile {
    /// The address of the API and the credentials for it, for programs that can read the node's directory. The
    /// certificate must be valid for that address.
    pub fn api_access(&self, dir: &Path) -> Result<(String, Access), ConfigError> {
        let scheme = if self.rpc.tls.is_some() { "https" } else { "http" };
        let ca = self.rpc.tls.as_ref().map(|tls| dir.join(&tls.certificate));
        let access = Access { token: self.token(dir)?, ca, insecure: self.rpc.insecure };
        Ok((format!("{scheme}://{}", self.rpc.address), access))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_token_leaves_this_computer_only_encrypted_or_on_request() {
        let access = Access { token: Some("0123456789abcdef".into()), ..Access::default() };
        for local in ["127.0.0.1:1", "http://localhost:1", "http://[::1]:1", "http://0.0.0.0:1"] {
            assert!(access.lazy(local).is_ok(), "{local}");
        }
        for remote in ["192.0.2.1:1", "http://node.example:1", "http://localhost.example:1"] {
            assert_eq!(access.lazy(remote).map(drop).expect_err(remote).name, "TokenUnencrypted");
            assert!(Access { insecure: true, ..access.clone() }.lazy(remote).is_ok(), "{remote}");
            assert!(Access::default().lazy(remote).is_ok(), "{remote}: there is no token");
        }
    }

    #[test]
    fn a_token_is_read_from_a_file() {
        let folder = tempfile::tempdir().expect("a folder");
        let file = folder.path().join("token");
        fs::write(&file, "0123456789abcdef\n").expect("written");
        assert_eq!(token(&format!("@{}", file.display())).as_deref(), Ok("0123456789abcdef"));
        assert!(token("@nowhere").expect_err("no file").contains("nowhere"));
        assert_eq!(token("0123").as_deref(), Ok("0123"));
    }
}
