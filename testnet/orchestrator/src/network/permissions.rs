//! Finds out whether the nodes would refuse a change, before a command stores any part of it.

use super::{node::system_failure, stored::record::NetworkRecord};
use taonet_api::ApiError;
use taonet_chain::NetworkKind;
use taonet_node::Permission;

impl NetworkRecord {
    /// Fails with the nodes' reason unless the network allows this now.
    pub async fn require(&self, permission: Permission) -> Result<(), ApiError> {
        permission.check(self.kind().await?, &self.id)
    }

    /// The kind that the first node to answer reports. If none answers, the genesis decides.
    async fn kind(&self) -> Result<NetworkKind, ApiError> {
        for node in self.nodes.iter().filter(|node| node.is_running()) {
            if let Ok(kind) = node.ask(|client| async move { client.network_kind().await }).await {
                return Ok(kind);
            }
        }

        let genesis =
            self.genesis_summary().map_err(|error| system_failure("failed to read the genesis", &error))?;
        Ok(genesis.kind())
    }
}
