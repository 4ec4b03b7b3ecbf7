//! Moves a running node to another branch of the chain: for a revert, for the recovery from a lost quorum, or to follow
//! its peers. One task carries these out, one by one, so that a client that disconnects cannot interrupt one.

use crate::{
    driver::Request,
    endpoints::ethereum,
    error::Error,
    rpc::{self, Branch, BranchRequest, Resume, Shared},
    store::Revert,
};
use std::sync::Arc;
use taonet_api::api_error::ApiError;
use tokio::sync::{mpsc, oneshot};

/// The parts of a node that must know when its branch changes.
pub(super) struct Branches {
    pub(super) shared: Shared,
    pub(super) ethereum: Arc<ethereum::Endpoint>,
}

impl Branches {
    /// Carries out the requests of clients, and follows the peers to the branches in `to_follow`.
    pub(super) async fn run(
        self,
        mut requests: mpsc::Receiver<BranchRequest>,
        mut to_follow: mpsc::Receiver<u32>,
    ) {
        loop {
            tokio::select! {
                biased;
                Some(request) = requests.recv() => self.answer(request).await,
                Some(number) = to_follow.recv() => self.follow(number).await,
                else => return,
            }
        }
    }

    /// Carries out a client's request. Sending the reply fails only if the client has disconnected.
    async fn answer(&self, request: BranchRequest) {
        match request {
            BranchRequest::Revert { revert, reply } => drop(reply.send(self.revert(revert).await)),
            BranchRequest::Resume { request, reply } => drop(reply.send(self.resume(request).await)),
        }
    }

    async fn revert(&self, revert: Box<Revert>) -> Result<(), ApiError> {
        self.shared.context.check_new_branch(revert.branch)?;

        let branch = Branch { number: revert.branch, first_height: revert.checkpoint.head.height };
        let reverted = self.switch_to::<Error>(branch, |reply| Request::Revert { revert, reply }).await?;
        reverted.map_err(|error| rpc::broken_checkpoint(&error))
    }

    /// Resumes the chain after a lost quorum, or only checks the request if it names no branch. Returns the latest
    /// branch that the node knew before.
    async fn resume(&self, request: Resume) -> Result<u32, ApiError> {
        let block = request.block;
        let latest = self.shared.context.ask(|reply| Request::CheckResume { block, reply }).await??;
        let Some(number) = request.branch else { return Ok(latest) };

        let branch = Branch { number, first_height: request.height };
        self.switch_to(branch, |reply| Request::Resume { block, branch: number, reply }).await??;
        tracing::warn!(
            "an operator has resumed the chain after block {}, on branch {number}",
            request.height
        );
        Ok(latest)
    }

    /// Follows the peers to the branch with this number, unless the node is there already.
    async fn follow(&self, number: u32) {
        let context = &self.shared.context;
        let current = context.network().branch;

        if number == current {
            return;
        }

        // A node goes back only if it has nothing to lose. That may have changed while the request was waiting.
        if number < current && context.read_replica(taonet_consensus::Replica::is_blank).await != Ok(true) {
            return;
        }

        tracing::warn!(
            "this node's peers are on another branch, so it is switching to branch {number} and resyncing"
        );
        let genesis = Box::new(context.genesis.clone());
        let branch = Branch { number, first_height: genesis.height };
        let followed =
            self.switch_to(branch, |reply| Request::Follow { genesis, branch: number, reply }).await;

        // The outer error means that the node is stopping.
        if let Ok(Err(error)) = followed {
            tracing::error!("failed to switch to branch {number}: {error}");
        }
    }

    /// Lets the driver move to a branch, and tells the servers. Meanwhile the reads of clients wait, so that no answer
    /// mixes two branches. After the inner error, which is the driver's, nothing has changed.
    async fn switch_to<E>(
        &self,
        branch: Branch,
        request: impl FnOnce(oneshot::Sender<Result<(), E>>) -> Request,
    ) -> Result<Result<(), E>, ApiError> {
        let Shared { context, reader } = &self.shared;
        let _reads = reader.pause().await;

        let moved = context.ask(request).await?;
        if moved.is_ok() {
            context.neuron_links.forget_refusals();
            self.ethereum.filters.restart(branch.first_height);
            context.branch.send_replace(branch);
        }
        Ok(moved)
    }
}
