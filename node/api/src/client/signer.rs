//! Signs transactions with one key and submits them.
//!
//! The signer asks the node for each nonce. The node returns the next unused nonce, taking into account the sender's
//! transactions in the mempool. So a client can submit many transactions without waiting for blocks. If the mempool
//! drops a transaction, its nonce is used again.
//!
//! From asking for the nonce until the node has answered the submission, a signer holds a lock (`signer_lock.rs`). So
//! the commands and threads of one computer never choose the same nonce. Other clients take no part in that. If one of
//! them takes the nonce first, the node refuses the transaction, and the signer signs again. After a lost answer it
//! never does (`lost_answers.rs`). Two submissions never have the same bytes (`signed_ids.rs`), so each receipt belongs
//! to one of them.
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

use super::{
    Client, other_version,
    signed_ids::{SignedId, SignedIds},
    signer_lock::{LastSent, POLL_INTERVAL, SignerLock},
};
use crate::{
    api_error::{ApiError, ErrorName},
    proto,
};
use std::sync::OnceLock;
use taonet_chain::{AccountId, Body, Call, Code, Hash, SigningKey, Transaction};
use taonet_subnets::amount::Tao;
use tokio::{
    sync::{Mutex, OnceCell},
    time::sleep,
};

/// For how many blocks a transaction is valid: two minutes of 250 ms blocks, almost two hours of 12 s blocks.
pub const VALIDITY_BLOCKS: u64 = 512;

/// How often a call is signed at most, if its transaction expires or loses its nonce before it reaches the node.
const MAX_SIGNATURES: usize = 20;

/// A key that signs transactions, one after the other.
pub struct Signer {
    client: Client,
    key: SigningKey,
    tip: Tao,
    /// Names the network in the signer's lock.
    genesis: OnceCell<Hash>,
    /// Opened at the first submission.
    signed_ids: OnceLock<Option<SignedIds>>,
    /// Keeps the calls of this signer in the order in which they were made.
    submitting: Mutex<()>,
}

/// A submitted transaction.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Submitted {
    /// Its id.
    pub id: Hash,
    /// The last height at which to wait for the transaction. Most transactions expire after this height; freezes,
    /// disputes, votes and vetoes never expire.
    pub wait_until: u64,
    /// The node's branch when it was signed. A revert starts a new branch.
    pub branch: u32,
    /// The transaction as it was sent.
    pub transaction: Transaction,
}

impl Client {
    /// A signer of transactions for this node.
    pub fn signer(&self, key: impl Into<SigningKey>) -> Signer {
        Signer {
            client: self.clone(),
            key: key.into(),
            tip: Tao::ZERO,
            genesis: OnceCell::new(),
            signed_ids: OnceLock::new(),
            submitting: Mutex::default(),
        }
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
        let genesis = genesis_of(at)?;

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

    /// Signs `call` and submits it. If the error has the code `Unknown` or `Internal`, the node may have taken it.
    pub async fn submit(&self, call: Call) -> Result<Submitted, ApiError> {
        let _submitting = self.submitting.lock().await;
        let account = self.account();
        let ask = || async { genesis_of(&self.client.prepare(&account).await?) };
        let genesis = self.genesis.get_or_try_init(ask).await?;

        let Some(lock) = SignerLock::take(genesis, &account).await else {
            return self.sign_and_send(call).await;
        };
        self.wait_for_last_sent(&lock).await?;

        let submitted = self.sign_and_send(call).await?;
        lock.note(&LastSent {
            address: self.client.address.clone(),
            network: self.network(),
            branch: submitted.branch,
            nonce: submitted.transaction.body.nonce,
        });
        Ok(submitted)
    }

    fn network(&self) -> Option<String> {
        self.client.headers.network.map(|id| id.to_string())
    }

    /// Waits until the node has heard of a transaction that this account has just sent to another node.
    async fn wait_for_last_sent(&self, lock: &SignerLock) -> Result<(), ApiError> {
        while let Some(last) = lock.last_sent() {
            let is_other_network =
                last.network.zip(self.network()).is_some_and(|(theirs, own)| theirs != own);
            if last.address == self.client.address || is_other_network {
                break;
            }

            let at = self.client.prepare(&self.account()).await?;
            if at.nonce > last.nonce || at.branch != last.branch || self.client.status().await?.peers == 0 {
                break;
            }
            sleep(POLL_INTERVAL).await;
        }
        Ok(())
    }

    /// Lets a transaction expire earlier, until its id is new on this branch. One that never expires stays as it is,
    /// because a second freeze, dispute, vote or veto adds nothing to the first.
    fn with_new_id(&self, mut transaction: Transaction, branch: u32) -> Transaction {
        let open = || SignedIds::open(&transaction.body.genesis, &self.account());
        let Some(signed_ids) = self.signed_ids.get_or_init(open) else { return transaction };

        while transaction.body.valid_until != u64::MAX
            && !signed_ids.insert(SignedId {
                id: transaction.id().to_string(),
                network: self.network(),
                branch,
            })
        {
            let mut body = transaction.body.clone();
            body.valid_until = body.valid_until.saturating_sub(1);
            transaction = self.key.sign(body);
        }
        transaction
    }

    async fn sign_and_send(&self, call: Call) -> Result<Submitted, ApiError> {
        let account = self.account();
        let mut signatures = 0;
        loop {
            let at = self.client.prepare(&account).await?;
            let transaction = self.with_new_id(self.sign_at(&at, call.clone()).await?, at.branch);
            signatures += 1;

            let wait_until = at.height.saturating_add(VALIDITY_BLOCKS);
            let submitted = Submitted { id: transaction.id(), wait_until, branch: at.branch, transaction };
            let Err(error) = self.client.submit(&submitted.transaction).await else { return Ok(submitted) };

            if error.is_disconnection() {
                let Err(error) = self.client.send_again(&submitted, error).await else {
                    return Ok(submitted);
                };
                return Err(self.client.with_unknown_outcome(error, &submitted.id).await);
            }
            if matches!(error.code, Code::Unknown | Code::Internal) {
                return Err(error);
            }

            // The node has refused it. Find out whether a revert or another client was the cause.
            let Ok(now) = self.client.prepare(&account).await else { return Err(error) };
            if now.branch != at.branch {
                return Err(ApiError::reverted());
            }
            let is_taken =
                now.nonce > at.nonce && error.known_name().is_some_and(ErrorName::may_be_taken_nonce);

            // If blocks were mined in between, the transaction has expired. Then too it is signed again.
            if signatures < MAX_SIGNATURES && (is_taken || error.is(ErrorName::Expired)) {
                continue;
            }
            return Err(if is_taken { outrun(error) } else { error });
        }
    }

    /// Signs `call`, submits it, and waits until it is executed. Returns `Ok` even if the executed call failed; see
    /// [`proto::ExecutedTransaction::into_result`].
    pub async fn execute(&self, call: Call) -> Result<proto::ExecutedTransaction, ApiError> {
        let submitted = self.submit(call).await?;
        self.client.receipt(&submitted).await
    }
}

fn genesis_of(at: &proto::Preparation) -> Result<Hash, ApiError> {
    Hash::from_hex(&at.genesis).ok_or_else(|| other_version("the node's genesis hash is invalid"))
}

/// Rewords the refusal of a nonce for a user, who has never handled one.
fn outrun(refusal: ApiError) -> ApiError {
    ApiError {
        sentence: "another program keeps sending transactions with this key, so this one was not sent"
            .to_owned(),
        remedy: "Try again, or sign with another key.".to_owned(),
        ..refusal
    }
}
