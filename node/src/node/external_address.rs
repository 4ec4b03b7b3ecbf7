//! Reads the setting `p2p.external_address`.

use crate::{
    Error,
    config::{FILE_NAME, NodeConfig},
};
use std::net::SocketAddr;
use taonet_p2p::{Address, LOOKUP_TIME, Resolver};
use tokio::time::timeout;

/// The address that peers are told to dial. They accept no host name from another node, so a name is resolved here.
pub(super) async fn read(config: &NodeConfig) -> Result<Option<SocketAddr>, Error> {
    let Some(text) = &config.settings.p2p.external_address else { return Ok(None) };
    let invalid = |sentence: String| {
        let remedy = "specify the host and port at which other nodes can reach this one";
        Error::config_key(&config.dir.join(FILE_NAME), "p2p.external_address", sentence, remedy)
    };

    let address = text.parse::<Address>().map_err(|error| invalid(error.to_string()))?;
    if address.socket().port() == 0 {
        return Err(invalid("other nodes cannot connect to port 0".into()));
    }
    if address.node().is_some_and(|node| node != config.key.account()) {
        return Err(invalid("the id after /p2p/ belongs to another node".into()));
    }

    // More hosts can dial IPv4 than IPv6.
    if let Ok(sockets) = timeout(LOOKUP_TIME, Resolver::default().first_answer(&address)).await
        && let Some(socket) = sockets.into_iter().min_by_key(SocketAddr::is_ipv6)
    {
        return Ok(Some(socket));
    }

    // A failure of the DNS must not keep an authority from starting.
    tracing::warn!(
        "failed to resolve the external address {text}; peers will instead use the IP address that this \
         node connects from, with the configured port"
    );
    Ok(Some(address.socket()))
}
