//! What the chain says about a neuron and its subnet.

use std::{net::SocketAddr, time::Duration};
use taonet_chain::Code;
use taonet_node::{
    ApiError, Client,
    proto::{Metagraph, Neuron},
};
use tokio::{net::TcpStream, time::timeout};

/// How long an axon may take to accept a connection.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(1);

/// The metagraph of a subnet; `None` if the subnet was dissolved.
pub(crate) async fn metagraph(client: &Client, netuid: u16) -> Result<Option<Metagraph>, ApiError> {
    match client.metagraph(netuid).await {
        Err(error) if error.code == Code::SubnetNotExists => Ok(None),
        answer => answer.map(Some),
    }
}

/// The port that a hotkey has published for this computer.
pub(crate) async fn published_port(
    client: &Client,
    netuid: u16,
    hotkey: &str,
) -> Result<Option<u16>, ApiError> {
    let mut neurons = metagraph(client, netuid).await?.into_iter().flat_map(|metagraph| metagraph.neurons);
    let axon = neurons.find(|entry| entry.hotkey == hotkey).and_then(|entry| entry.axon);
    Ok(axon.filter(|axon| axon.ip == "127.0.0.1").and_then(|axon| axon.port.try_into().ok()))
}

/// The address of a neuron's axon, if it accepts connections.
pub async fn open_axon(neuron: &Neuron) -> Option<SocketAddr> {
    let axon = neuron.axon.as_ref()?;
    let address = SocketAddr::new(axon.ip.parse().ok()?, axon.port.try_into().ok()?);
    timeout(CONNECT_TIMEOUT, TcpStream::connect(address)).await.ok()?.ok().map(|_| address)
}

/// The value of a subnet's parameter that is a number or a flag. A flag is returned as 0 or 1.
pub(crate) async fn parameter(client: &Client, netuid: u16, name: &str) -> Result<u64, ApiError> {
    let all = client.parameters(Some(netuid)).await?.parameters;
    let value = all.into_iter().find(|entry| entry.name == name).unwrap_or_default().value;

    value.parse().or_else(|_| value.parse::<bool>().map(u64::from)).map_err(|_| {
        ApiError::not_found(
            format!("the node has no value for `{name}`"),
            "Restart it with this version of taonet.",
        )
    })
}
