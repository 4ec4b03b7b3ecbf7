//! Asks a node for the facts that a health check needs.

use super::{FACTS_PATHS, jail, snapshot::HealthSnapshot};
use taonet_api::{ApiError, Client, client::other_version};

/// Lets a [`Client`] ask for a node's facts.
pub trait AskFacts {
    /// The facts of the node, and with `of_peers` also those of its peers.
    fn facts(&self, of_peers: bool) -> impl Future<Output = Result<HealthSnapshot, ApiError>> + Send;
}

impl AskFacts for Client {
    async fn facts(&self, of_peers: bool) -> Result<HealthSnapshot, ApiError> {
        let path = FACTS_PATHS[usize::from(of_peers)];
        let mut page = self.get(path).await;
        if page.is_none() {
            // If the node is down or needs a token, this request returns the right error.
            self.status().await?;
            page = self.get(path).await;
        }

        let snapshot = page.and_then(|bytes| borsh::from_slice::<HealthSnapshot>(&bytes).ok());
        let mut snapshot = snapshot.ok_or_else(|| other_version("failed to read the node's health"))?;
        jail::add_terms(self, &mut snapshot.nodes).await;
        Ok(snapshot)
    }
}
