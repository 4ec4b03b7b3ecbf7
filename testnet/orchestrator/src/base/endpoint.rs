//! The one way in which commands connect to a node of a network on this computer.
//!
//! An address proves nothing, because ports repeat after a reboot and in a copied folder. So every client names its
//! network, and a node of another network refuses it.

use std::thread;
use taonet_api::{
    ApiError, Client,
    client::{Access, BlockingClient},
    network_id::NetworkId,
};

/// Where a node is expected, and how to talk to it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Endpoint {
    pub address: String,
    pub access: Access,
    /// `None` if the user has given an address, and so means whichever node answers there.
    pub network: Option<NetworkId>,
}

impl Endpoint {
    pub async fn connect(&self) -> Result<Client, ApiError> {
        Ok(self.access.connect(&self.address).await?.only_for(self.network))
    }

    /// A client that connects with its first request.
    pub fn lazy(&self) -> Result<Client, ApiError> {
        Ok(self.access.lazy(&self.address)?.only_for(self.network))
    }

    pub fn connect_blocking(&self) -> Result<BlockingClient, ApiError> {
        Ok(BlockingClient::connect(&self.address, &self.access)?.only_for(self.network))
    }

    /// Whether a node of the expected network answers.
    pub fn answers(&self) -> bool {
        let ask = || self.connect_blocking()?.ask(Client::status);
        // The caller may be an async task, in which a `BlockingClient` cannot run.
        thread::scope(|scope| matches!(scope.spawn(ask).join(), Ok(Ok(_))))
    }
}
