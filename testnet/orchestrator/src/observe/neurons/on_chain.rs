//! What the chain says about a neuron and its subnet.

use crate::disk::NeuronRecord;
use std::{net::SocketAddr, time::Duration};
use taonet_api::{
    ApiError, Client,
    proto::{Metagraph, Neuron},
};
use taonet_chain::{
    Code,
    ledger::epochs::{self, Mechanism},
    state::MemoryState,
};
use tokio::{net::TcpStream, time::timeout};

/// How long an axon may take to accept a connection.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(1);

/// The metagraph of a subnet, in which `last_update` covers all mechanisms. A validator may use any of them.
pub async fn across_mechanisms(client: &Client, netuid: u16) -> Result<Metagraph, ApiError> {
    let mut metagraph = client.metagraph(netuid).await?;
    let Some(subnet) = &metagraph.subnet else { return Ok(metagraph) };

    let others = (0..).take(subnet.mechanism_split.len()).skip(1);
    for index in others.filter_map(|number| Mechanism { netuid, number }.index()) {
        let key = epochs::last_update_key(index);
        let entries = client.entries(subnet.height, key.clone()..[&key[..], &[0]].concat()).await?;
        let mut state = MemoryState::default();
        state.set(&key, entries.get(&key));

        for (neuron, block) in metagraph.neurons.iter_mut().zip(epochs::last_update(&state, index)) {
            neuron.last_update = neuron.last_update.max(block);
        }
    }
    Ok(metagraph)
}

/// Like [`across_mechanisms`]; `None` if the subnet was dissolved.
pub(crate) async fn metagraph(client: &Client, netuid: u16) -> Result<Option<Metagraph>, ApiError> {
    match across_mechanisms(client, netuid).await {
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

/// The nonce of the neuron's next transaction. Pending transactions in the node's mempool are taken into account.
pub(crate) async fn next_nonce(neuron: &NeuronRecord, client: &Client) -> Result<u64, ApiError> {
    Ok(client.prepare(&neuron.account()?).await?.nonce)
}
