//! What a client does when the connection breaks under a transaction.
//!
//! Rules:
//! 1. The node may have the transaction, so the client never signs the call again. It sends the same bytes again, which
//!    the chain executes at most once.
//! 2. After a revert, nothing is sent again, because the state that the call was made for is gone.
//! 3. If the node stays away, or refuses the bytes without having executed them, the outcome is unknown: another node
//!    may have them. The error says so, and names the transaction.

use super::{Client, Submitted};
use crate::{
    api_error::{ApiError, ErrorName},
    proto::ExecutedTransaction,
};
use std::time::Duration;
use taonet_chain::Hash;
use tokio::time::{sleep, timeout};

/// How often a client tries to reach the node again, and how often it begins to wait for a receipt again.
const ATTEMPTS: usize = 4;

/// The pause before each attempt.
const PAUSE: Duration = Duration::from_millis(200);

/// How long the node has for all attempts to reach it, or for saying that it still runs.
const PATIENCE: Duration = Duration::from_secs(5);

impl Client {
    /// Waits until a transaction is executed, even if the connection breaks meanwhile.
    pub async fn receipt(&self, submitted: &Submitted) -> Result<ExecutedTransaction, ApiError> {
        let wait = || self.wait_for_transaction(&submitted.id, submitted.wait_until);
        match self.receipt_from(submitted, wait).await {
            Err(error) => Err(self.with_unknown_outcome(error, &submitted.id).await),
            executed => executed,
        }
    }

    /// Like [`Client::receipt`], with the caller's own way to wait. The caller passes an error to
    /// [`Client::with_unknown_outcome`].
    pub async fn receipt_from<Wait: Future<Output = Result<ExecutedTransaction, ApiError>>>(
        &self,
        submitted: &Submitted,
        wait: impl Fn() -> Wait,
    ) -> Result<ExecutedTransaction, ApiError> {
        for _ in 1..ATTEMPTS {
            match wait().await {
                // A node that has restarted has an empty mempool.
                Err(lost) if lost.is_disconnection() => self.send_again(submitted, lost).await?,
                done => return done,
            }
        }
        wait().await
    }

    /// If `error` is a broken connection, adds that the transaction with this id may have been executed.
    pub async fn with_unknown_outcome(&self, error: ApiError, id: &Hash) -> ApiError {
        if !error.is_disconnection() {
            return error;
        }

        let has_exited = matches!(timeout(PATIENCE, self.status()).await, Ok(Err(_)));
        let what = if has_exited { "the node exited" } else { &error.sentence };
        let sentence = format!("{what}; the transaction may have been executed");
        let remedy = format!(
            "Run `taonet status` to check the nodes. Before you resend the transaction, run `taonet query tx {id}`."
        );
        ApiError { sentence, remedy, ..error }
    }

    /// Makes sure that the node has a transaction, in its mempool or in a block. Fails with `lost` if that stays
    /// unknown.
    pub(super) async fn send_again(&self, submitted: &Submitted, lost: ApiError) -> Result<(), ApiError> {
        let attempts = async {
            for _ in 0..ATTEMPTS {
                sleep(PAUSE).await;
                match self.send_once_more(submitted).await {
                    Err(error) if error.is_disconnection() => {}
                    answered => return Some(answered),
                }
            }
            None
        };

        match timeout(PATIENCE, attempts).await {
            Ok(Some(Ok(()))) => Ok(()),
            Ok(Some(Err(error))) if error.is(ErrorName::Reverted) => Err(error),
            _ => Err(lost),
        }
    }

    async fn send_once_more(&self, submitted: &Submitted) -> Result<(), ApiError> {
        if self.prepare(&submitted.transaction.body.signer).await?.branch != submitted.branch {
            return Err(ApiError::reverted());
        }

        match self.submit(&submitted.transaction).await {
            Ok(_) => Ok(()),
            Err(error) if error.is(ErrorName::Known) => Ok(()),
            Err(error) if error.is_disconnection() => Err(error),
            // A transaction that has been executed is refused for its nonce.
            Err(_) => self.transaction(&submitted.id).await.map(drop),
        }
    }
}
