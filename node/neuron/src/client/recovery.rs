//! Tells a node to resume its chain after a lost quorum.

use super::Client;
use crate::ApiError;
use taonet_chain::Hash;

pub const RESUME_PATH: &str = "/taonet.v1.Recovery/Resume";

/// Without a branch, the node only checks the request.
#[derive(Clone, PartialEq, prost::Message)]
pub struct ResumeRequest {
    #[prost(string, tag = "1")]
    pub hash: String,
    #[prost(uint64, tag = "2")]
    pub height: u64,
    #[prost(uint32, optional, tag = "3")]
    pub branch: Option<u32>,
}

#[derive(Clone, Copy, PartialEq, prost::Message)]
pub struct ResumeReply {
    /// The latest branch that the node was on, or has signed on.
    #[prost(uint32, tag = "1")]
    pub latest_branch: u32,
}

impl Client {
    /// Checks that the node could resume after this block. Returns the latest branch that the node knows.
    #[doc(hidden)]
    pub async fn check_resume(&self, height: u64, hash: Hash) -> Result<u32, ApiError> {
        self.send_resume(height, hash, None).await
    }

    /// Lets the node resume after this block, on a branch on which nobody has signed.
    #[doc(hidden)]
    pub async fn resume(&self, height: u64, hash: Hash, branch: u32) -> Result<(), ApiError> {
        self.send_resume(height, hash, Some(branch)).await.map(drop)
    }

    /// Without a branch, the node only checks the request.
    async fn send_resume(&self, height: u64, hash: Hash, branch: Option<u32>) -> Result<u32, ApiError> {
        let request = ResumeRequest { hash: hash.to_string(), height, branch };
        let reply: ResumeReply = self.unary(RESUME_PATH, request).await?;
        Ok(reply.latest_branch)
    }
}
