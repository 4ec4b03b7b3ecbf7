//! Signs transactions with one key and submits them.
//!
//! The signer asks the node for each nonce. The node returns the next unused nonce, taking into account the sender's
//! transactions in the mempool. So a client can submit many transactions without waiting for blocks. If the mempool
//! drops a transaction, its nonce is used again.
//!
//! There is one exception. The owner of a stolen coldkey can freeze the coldkey, or dispute its swap. For these calls
//! the signer takes the nonce from the state and ignores the mempool. If the thief has left a transaction with the same
//! nonce in the mempool, the owner's call replaces it.
//!
//! A freeze, a dispute, a vote or a veto never expires, because it may wait a long time for inclusion while the chain
//! is in safe mode.
//!
//! A development network can jump between signing and submitting. After mining, the signer signs again. After a revert,
//! the state that the call was made for is gone, so a refusal has the name `Reverted`.

use super::{Client, other_version};
use crate::{
    api_error::{ApiError, ErrorName},
    proto,
};
use taonet_chain::{AccountId, Body, Call, Code, Hash, SigningKey, Transaction};
use taonet_subnets::amount::Tao;
use tokio::sync::Mutex;

/// For how many blocks a transaction is valid: two minutes of 250 ms blocks, almost two hours of 12 s blocks.
pub const VALIDITY_BLOCKS: u64 = 512;

/// How often a call is signed at most, if its transaction has expired before it reaches the node.
const MAX_SIGNATURES: usize = 3;

/// A key that signs transactions, one after the other.
pub struct Signer {
    client: Client,
    key: SigningKey,
    tip: Tao,
    /// Held while a transaction is signed and submitted, so that two transactions never get the same nonce.
    submitting: Mutex<()>,
}

/// A submitted transaction.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Submitted {
    /// Its id.
    pub id: Hash,
    /// The last height at which to wait for the transaction. Most transactions expire after this height; freezes,
    /// disputes, votes and vetoes never expire.
    pub wait_until: u64,
}

impl Client {
    /// A signer of transactions for this node.
    pub fn signer(&self, key: impl Into<SigningKey>) -> Signer {
        Signer { client: self.clone(), key: key.into(), tip: Tao::ZERO, submitting: Mutex::default() }
    }
}

impl Signer {
    /// Adds a tip to each transaction.
    pub fn with_tip(self, tip: Tao) -> Signer {
        Signer { tip, ..self }
    }

    /// The account that signs.
    pub fn account(&self) -> AccountId {
        self.key.account()
    }

    /// Signs `call` without submitting it.
    pub async fn sign(&self, call: Call) -> Result<Transaction, ApiError> {
        self.sign_at(&self.client.prepare(&self.account()).await?, call).await
    }

    async fn sign_at(&self, at: &proto::Preparation, call: Call) -> Result<Transaction, ApiError> {
        let signer = self.account();
        let genesis =
            Hash::from_hex(&at.genesis).ok_or_else(|| other_version("the node's genesis hash is invalid"))?;

        // The two exceptions of the module comment: the nonce, and the expiry.
        let freezes_itself =
            call == Call::DisputeColdkeySwap || call == Call::FreezeColdkey { coldkey: signer };
        let nonce = if freezes_itself { self.client.account(&signer).await?.nonce } else { at.nonce };
        let valid_until = match call {
            Call::FreezeColdkey { .. }
            | Call::DisputeColdkeySwap
            | Call::Vote { .. }
            | Call::VoteAsHotkey { .. }
            | Call::VetoProposal { .. } => u64::MAX,
            _ => at.height.saturating_add(VALIDITY_BLOCKS),
        };

        let body = Body { signer, nonce, genesis, valid_from: at.height, valid_until, tip: self.tip, call };
        Ok(self.key.sign(body))
    }

    /// Signs `call` and submits it.
    pub async fn submit(&self, call: Call) -> Result<Submitted, ApiError> {
        let _submitting = self.submitting.lock().await;

        let mut signatures = 0;
        loop {
            let at = self.client.prepare(&self.account()).await?;
            let transaction = self.sign_at(&at, call.clone()).await?;
            signatures += 1;

            let error = match self.client.submit(&transaction).await {
                Ok(id) => return Ok(Submitted { id, wait_until: at.height.saturating_add(VALIDITY_BLOCKS) }),
                // The node may have taken the transaction before the connection was lost.
                Err(error) if matches!(error.code, Code::Unknown | Code::Internal) => return Err(error),
                Err(error) => error,
            };

            // The node has refused it. Find out whether a revert was the cause.
            // Only a development network answers this, and only such a network can revert.
            if self.client.control().await.is_ok_and(|now| now.branch != at.branch) {
                return Err(ApiError::reverted());
            }

            // If blocks were mined in between, the transaction has expired, and is signed again.
            if !error.is(ErrorName::Expired) || signatures == MAX_SIGNATURES {
                return Err(error);
            }
        }
    }

    /// Signs `call`, submits it, and waits until it is executed. Returns `Ok` even if the executed call failed; see
    /// [`proto::ExecutedTransaction::into_result`].
    pub async fn execute(&self, call: Call) -> Result<proto::ExecutedTransaction, ApiError> {
        let submitted = self.submit(call).await?;
        self.client.wait_for_transaction(&submitted.id, submitted.wait_until).await
    }
}
