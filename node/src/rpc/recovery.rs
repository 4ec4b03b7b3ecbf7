//! The request by which `taonet net recover` resumes the chain after a lost quorum.
//!
//! Only taonet's own commands send it, so it has no `.proto` file, and its messages are written by hand.
//! Like every method that is not listed in `visitors.rs`, it is served only to the owner of a shared network.

use super::{
    context::{BranchRequest, Context, Resume},
    convert,
};
use crate::{
    api_error::ApiError,
    client::recovery::{ResumeReply, ResumeRequest},
};
use axum::{
    body::Body,
    extract::Request,
    routing::{MethodRouter, post},
};
use futures::future::BoxFuture;
use std::sync::Arc;
use tokio::sync::oneshot;
use tonic::{
    Response, Status,
    server::{Grpc, UnaryService},
};
use tonic_prost::ProstCodec;

/// The route that serves this one gRPC method.
pub(super) fn route(context: Arc<Context>, max_request_bytes: usize) -> MethodRouter {
    post(move |request: Request| async move {
        let mut grpc = Grpc::new(ProstCodec::default()).max_decoding_message_size(max_request_bytes);

        grpc.unary(Recovery(context), request).await.map(Body::new)
    })
}

struct Recovery(Arc<Context>);

impl UnaryService<ResumeRequest> for Recovery {
    type Response = ResumeReply;
    type Future = BoxFuture<'static, Result<Response<ResumeReply>, Status>>;

    fn call(&mut self, request: tonic::Request<ResumeRequest>) -> Self::Future {
        let context = Arc::clone(&self.0);

        Box::pin(async move {
            let ResumeRequest { hash, height, branch } = request.into_inner();
            let request = Resume { block: convert::hash(&hash)?, height, branch };

            let (reply, answer) = oneshot::channel();
            let request = BranchRequest::Resume { request, reply };
            context.branch_requests.send(request).await.map_err(|_| ApiError::stopping())?;

            let latest_branch = answer.await.map_err(|_| ApiError::stopping())??;
            Ok(Response::new(ResumeReply { latest_branch }))
        })
    }
}
