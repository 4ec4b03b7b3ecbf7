//! Tells a node to resume its chain after a lost quorum.

use super::Client;
use crate::{
    ApiError,
    operations::health::Facts,
    rpc::recovery::{RESUME_PATH, ResumeReply, ResumeRequest},
};
use tonic::{Status, client::Grpc, codegen::http::uri::PathAndQuery};
use tonic_prost::ProstCodec;

impl Client {
    /// Checks that the node could resume after the last block of `copy`. Returns the latest branch that the node knows.
    #[doc(hidden)]
    pub async fn check_resume(&self, copy: &Facts) -> Result<u32, ApiError> {
        self.send_resume(copy, None).await
    }

    /// Lets the node resume after the last block of `copy`, on a branch on which nobody has signed.
    #[doc(hidden)]
    pub async fn resume(&self, copy: &Facts, branch: u32) -> Result<(), ApiError> {
        self.send_resume(copy, Some(branch)).await.map(drop)
    }

    /// Without a branch, the node only checks the request.
    async fn send_resume(&self, copy: &Facts, branch: Option<u32>) -> Result<u32, ApiError> {
        let request = ResumeRequest { hash: copy.hash.to_string(), height: copy.height, branch };
        let path = PathAndQuery::from_static(RESUME_PATH);

        let mut grpc = Grpc::new(self.connection());
        grpc.ready().await.map_err(|error| Status::unavailable(error.to_string()))?;

        let codec = ProstCodec::<ResumeRequest, ResumeReply>::default();
        let reply = grpc.unary(self.request(request), path, codec).await?;
        Ok(reply.into_inner().latest_branch)
    }
}
