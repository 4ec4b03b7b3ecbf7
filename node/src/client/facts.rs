//! Asks a node for the facts that a health check needs.

use super::{Client, other_version};
use crate::{
    ApiError,
    operations::health::{FACTS_PATHS, Facts, HealthSnapshot},
    proto::Control,
    rpc::MAX_ANSWER_BYTES,
};
use axum::{
    body::{Body, to_bytes},
    http::Request,
};
use std::future::poll_fn;
use tonic::{body::Body as RequestBody, codegen::Service};

impl Client {
    /// The facts of the node, and with `of_peers` also those of its peers. A node of another version gives fewer facts,
    /// and none of its peers.
    #[doc(hidden)]
    pub async fn facts(&self, of_peers: bool) -> Result<HealthSnapshot, ApiError> {
        if let Some(snapshot) = self.fetch_snapshot(FACTS_PATHS[usize::from(of_peers)]).await {
            return Ok(snapshot);
        }

        // Fall back to the status. If the node is down or needs a token, this request returns the right error.
        let status = self.status().await?;
        let control = if status.dev { self.control().await? } else { Control::default() };
        let facts = Facts::of_status(status, &control);
        let facts = facts.ok_or_else(|| other_version("the node's status cannot be read"))?;
        Ok(HealthSnapshot { nodes: vec![facts], ..HealthSnapshot::default() })
    }

    /// Sends a plain HTTP `GET` over the gRPC connection. Returns `None` after any failure.
    async fn fetch_snapshot(&self, path: &str) -> Option<HealthSnapshot> {
        let mut connection = self.connection();
        let request = Request::get(path).body(RequestBody::empty()).ok()?;
        poll_fn(|context| Service::<Request<RequestBody>>::poll_ready(&mut connection, context))
            .await
            .ok()?;

        let answer = connection.call(request).await.ok().filter(|answer| answer.status().is_success())?;
        let bytes = to_bytes(Body::new(answer.into_body()), MAX_ANSWER_BYTES).await.ok()?;
        borsh::from_slice::<HealthSnapshot>(&bytes).ok().filter(|snapshot| !snapshot.nodes.is_empty())
    }
}
