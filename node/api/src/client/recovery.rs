//! Tells a node to resume its chain after a lost quorum.

use super::Client;
use crate::{
    ApiError,
    proto::{ResumeRequest, recovery_client::RecoveryClient},
};
use taonet_chain::Hash;

impl Client {
    /// Checks that the node could resume after this block. Returns the latest branch that the node knows.
    pub async fn check_resume(&self, height: u64, hash: Hash) -> Result<u32, ApiError> {
        self.send_resume(height, hash, None).await
    }

    /// Lets the node resume after this block, on a branch on which nobody has signed.
    pub async fn resume(&self, height: u64, hash: Hash, branch: u32) -> Result<(), ApiError> {
        self.send_resume(height, hash, Some(branch)).await.map(drop)
    }

    /// Without a branch, the node only checks the request.
    async fn send_resume(&self, height: u64, hash: Hash, branch: Option<u32>) -> Result<u32, ApiError> {
        let request = ResumeRequest { hash: hash.to_string(), height, branch };
        let reply = RecoveryClient::new(self.connection()).resume(self.request(request)).await?;
        Ok(reply.into_inner().latest_branch)
    }
}
