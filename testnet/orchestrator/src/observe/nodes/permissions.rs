//! Finds out whether the nodes would refuse a change, before a command stores any part of it.

use super::node_requests::ask_node;
use crate::{base::system_failure, disk::NetworkRecord};
use taonet_api::ApiError;
use taonet_chain::NetworkKind;
use taonet_node::Permission;

/// Fails with the nodes' reason unless the network allows this now.
pub async fn require(record: &NetworkRecord, permission: Permission) -> Result<(), ApiError> {
    permission.check(kind(record).await?, &record.id)
}

/// The kind that the first node to answer reports. If none answers, the genesis decides.
async fn kind(record: &NetworkRecord) -> Result<NetworkKind, ApiError> {
    for node in record.nodes.iter().filter(|node| node.is_running()) {
        if let Ok(kind) = ask_node(node, |client| async move { client.network_kind().await }).await {
            return Ok(kind);
        }
    }

    let genesis =
        record.genesis_summary().map_err(|error| system_failure("failed to read the genesis", &error))?;
    Ok(genesis.kind())
}
