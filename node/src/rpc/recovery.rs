//! The service `taonet.v1.Recovery`, through which `taonet net recover` resumes the chain after a lost quorum.
//!
//! Like every method that is not listed in `visitors.rs`, it is served only to the owner of a shared network.

use super::{
    context::{BranchRequest, Resume, Service, grpc_service},
    convert,
};
use taonet_api::{
    api_error::ApiError,
    proto::{self, recovery_server::Recovery},
};
use tokio::sync::oneshot;

grpc_service! {
    impl Recovery for Service;

    async fn resume(service, request: ResumeRequest) -> proto::ResumeReply {
        let proto::ResumeRequest { hash, height, branch } = request;
        let request = Resume { block: convert::hash(&hash)?, height, branch };

        let (reply, answer) = oneshot::channel();
        let request = BranchRequest::Resume { request, reply };
        service.context.branch_requests.send(request).await.map_err(|_| ApiError::stopping())?;

        let latest_branch = answer.await.map_err(|_| ApiError::stopping())??;
        Ok(proto::ResumeReply { latest_branch })
    }
}
