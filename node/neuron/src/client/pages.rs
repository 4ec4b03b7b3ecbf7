//! Reads the plain HTTP pages that a node serves on the port of its API.

use super::{Client, MAX_ANSWER_BYTES};
use axum::{
    body::{Body, Bytes, to_bytes},
    http::Request,
};
use std::future::poll_fn;
use tonic::{body::Body as RequestBody, codegen::Service};

impl Client {
    /// Sends a plain HTTP `GET` over the gRPC connection. Returns `None` after any failure.
    #[doc(hidden)]
    pub async fn get(&self, path: &str) -> Option<Bytes> {
        let mut connection = self.connection();
        let request = Request::get(path).body(RequestBody::empty()).ok()?;
        poll_fn(|context| Service::<Request<RequestBody>>::poll_ready(&mut connection, context))
            .await
            .ok()?;

        let answer = connection.call(request).await.ok().filter(|answer| answer.status().is_success())?;
        to_bytes(Body::new(answer.into_body()), MAX_ANSWER_BYTES).await.ok()
    }
}
