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
