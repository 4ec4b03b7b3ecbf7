//! Reads the plain HTTP pages that a node serves on the port of its API.

use super::{Client, MAX_ANSWER_BYTES};
use axum::{
    body::{Body, Bytes, to_bytes},
    http::{Request, Response},
};
use std::future::poll_fn;
use tonic::{body::Body as RequestBody, codegen::Service};

impl Client {
    /// Sends a plain HTTP `GET` over the gRPC connection. Returns `None` after any failure.
    pub async fn get(&self, path: &str) -> Option<Bytes> {
        let response = self.response(path).await?;
        response.status().is_success().then(|| response.into_body())
    }

    /// Like [`Client::get`], but returns the response whatever its status is.
    pub async fn response(&self, path: &str) -> Option<Response<Bytes>> {
        let mut connection = self.connection();
        let request = Request::get(path).body(RequestBody::empty()).ok()?;
        poll_fn(|context| Service::<Request<RequestBody>>::poll_ready(&mut connection, context))
            .await
            .ok()?;

        let (head, body) = connection.call(request).await.ok()?.into_parts();
        let body = to_bytes(Body::new(body), MAX_ANSWER_BYTES).await.ok()?;
        Some(Response::from_parts(head, body))
    }
}
