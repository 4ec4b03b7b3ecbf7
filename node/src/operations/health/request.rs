//! Asks a node for the facts that a health check needs.

use super::{FACTS_PATHS, facts::Facts, jail, snapshot::HealthSnapshot};
use taonet_api::{ApiError, Client, client::other_version, proto::Control};

/// Lets a [`Client`] ask for a node's facts.
pub trait AskFacts {
    /// The facts of the node, and with `of_peers` also those of its peers. A node of another version gives fewer facts,
    /// and none of its peers.
    fn facts(&self, of_peers: bool) -> impl Future<Output = Result<HealthSnapshot, ApiError>> + Send;
}

impl AskFacts for Client {
    async fn facts(&self, of_peers: bool) -> Result<HealthSnapshot, ApiError> {
        let page = self.get(FACTS_PATHS[usize::from(of_peers)]).await;
        let snapshot = page.and_then(|bytes| borsh::from_slice::<HealthSnapshot>(&bytes).ok());
        if let Some(mut snapshot) = snapshot.filter(|snapshot| !snapshot.nodes.is_empty()) {
            jail::add_terms(self, &mut snapshot.nodes).await;
            return Ok(snapshot);
        }

        // Fall back to the status. If the node is down or needs a token, this request returns the right error.
        let status = self.status().await?;
        let control = if status.dev { self.control().await? } else { Control::default() };

        let mut snapshot = HealthSnapshot::default();
        snapshot.add_version(&status);
        let facts = Facts::of_status(status, &control);
        let facts = facts.ok_or_else(|| other_version("failed to read the node's status"))?;
        Ok(HealthSnapshot { nodes: vec![facts], ..snapshot })
    }
}
