//! The `author_*` methods, which submit extrinsics (Substrate's transactions) and report what becomes of them.
//!
//! Rules:
//! 1. A watched extrinsic is reported as `ready` at once, or as `future` while an earlier nonce is missing. Then it is
//!    `inBlock`. If it leaves the mempool instead, it is `usurped` by another with its nonce, `invalid` or `dropped`.
//! 2. A duplicate is not an error, because SDK 10 sends an extrinsic again after it reconnects.
//! 3. An extrinsic is refused instead of being `future` if its nonce is from before a revert (`nonces.rs`).
//!
//! `methods.rs` and `subscriptions.rs` call `Endpoint::submit`. It decodes the bytes (`transaction`) and hands the
//! result to the driver (`add`). For a watched extrinsic, the subscription then calls `follow` at once and after new
//! blocks, until it is in a block or gone. The subscription itself reports `finalized`.
//!
//! `errors::refused` only builds the error for the client, in Substrate's form. `Context::refuse` records the refusal
//! in the node's list of refused transactions. `shield` decrypts extrinsics that were sent through `MevShield`.

use super::{
    Endpoint, blocks,
    errors::{self, refused},
    hex_text, shield,
};
use crate::{driver::Request, endpoints::json_rpc::Answer, operations::refusals, store::View};
use serde_json::{Value, json};
use std::sync::Arc;
use taonet_api::api_error::{ApiError, ErrorName};
use taonet_chain::{
    AccountId, Extrinsic, Hash, InvalidTransaction, Transaction,
    admit::admit,
    extrinsic::{self, Edition, blake2_256, codec::Encode},
    hooks,
    ledger::{accounts, added_params::runtime, params::is_corrected},
    params::{changes::Change, revisions::Correction},
};

/// The maximum number of extrinsics in the answer of `author_pendingExtrinsics`, because consensus waits while they are
/// copied.
const MAX_PENDING: usize = 128;

/// The runtime API with which `polkadot-api` checks an extrinsic before it sends it. The endpoint answers it, because
/// the check needs the hash of an older block.
pub(super) const VALIDATE: &str = "TaggedTransactionQueue_validate_transaction";

/// An extrinsic that a client watches.
#[derive(Clone, Copy)]
pub(super) struct Watched {
    id: Hash,
    signer: AccountId,
    nonce: u64,
    valid_until: u64,
    /// What was last reported while it waited: `ready`, `future`, or nothing.
    status: &'static str,
}

/// Where a watched extrinsic is now.
pub(super) enum WatchStatus {
    Waiting,
    InBlock(Hash),
    Gone,
}

impl Watched {
    pub(super) fn new(transaction: &Transaction) -> Watched {
        let id = transaction.id();
        let body = &transaction.body;
        Watched { id, signer: body.signer, nonce: body.nonce, valid_until: body.valid_until, status: "" }
    }

    /// Changes the status. Returns the notice to send, or `None` if the client already knows this status.
    fn update_status(&mut self, status: &'static str) -> Option<Value> {
        if self.status == status {
            return None;
        }

        self.status = status;
        Some(status.into())
    }
}

impl Endpoint {
    /// Puts an extrinsic into the mempool. If it contains an encrypted extrinsic, that one is added next.
    pub(super) async fn submit(self: &Arc<Self>, bytes: Vec<u8>) -> Answer<Transaction> {
        let outer = self.transaction(bytes).await?;
        let inner = match self.ciphertext(outer.extrinsic()).await? {
            Some(encrypted) => {
                let bytes = shield::decrypt(&encrypted).ok_or_else(|| {
                    let sentence = "the extrinsic was not encrypted with this node's key";
                    let remedy =
                        "Read MevShield.NextKey again from the node you are sending the extrinsic to.";
                    refused(&ApiError::invalid(sentence, remedy))
                })?;
                Some(self.transaction(bytes).await?)
            }
            None => None,
        };

        self.add(&outer).await?;
        if let Some(inner) = inner {
            self.add(&inner).await?;
        }
        Ok(outer)
    }

    /// The encrypted extrinsic inside another. Under runtime 608, a proxy can carry it.
    async fn ciphertext(self: &Arc<Self>, extrinsic: Option<&Extrinsic>) -> Answer<Option<Vec<u8>>> {
        let Some(ciphertext) = extrinsic.and_then(Extrinsic::encrypted_by_proxy) else {
            return Ok(extrinsic.and_then(Extrinsic::encrypted));
        };

        let is_carried = self.read(|view| Ok(runtime(view).has_change(Change::RevisedProxies))).await?;
        Ok(is_carried.then_some(ciphertext))
    }

    /// The transaction of an extrinsic that was signed at or shortly before the last block.
    async fn transaction(self: &Arc<Self>, bytes: Vec<u8>) -> Answer<Transaction> {
        let invalid = |error: taonet_chain::DecodeError| {
            if self.context.genesis.is_dev() {
                refusals::log_undecoded(&error);
            }
            refused(&ApiError::invalid(
                error,
                "Check the call and the signed extensions against this network's metadata.",
            ))
        };

        // An extrinsic is signed over data that it does not contain: the genesis hash, the runtime version, and the
        // hash of its birth block, which is the first block of its era (its period of validity).
        let era = extrinsic::era(&bytes).map_err(invalid)?;
        let endpoint = Arc::clone(self);
        let read_signed_data = move |view: &View<'_>| {
            let head_height = view.head()?.height;
            let birth = era.map_or(0, |era| era.birth(head_height));
            let birth_hash = blocks::hash(view, &endpoint.context, birth)?;
            let spec_version = Edition::of(view).spec_version() + endpoint.version_raise(head_height);

            Ok(Extrinsic {
                genesis: endpoint.context.genesis_hash,
                spec_version,
                birth,
                birth_hash: birth_hash.unwrap_or_default(),
                bytes,
            })
        };

        let extrinsic = self.read(read_signed_data).await?;

        if let Some(ciphertext) = self.ciphertext(Some(&extrinsic)).await?
            && self.read(|view| Ok(is_corrected(view, Correction::PoolChecks))).await?
        {
            shield::check(era, &ciphertext).map_err(|error| {
                if let Ok(transaction) = Transaction::from_extrinsic(extrinsic.clone()) {
                    self.context.refuse(&transaction, &error);
                }
                refused(&error)
            })?;
        }

        Transaction::from_extrinsic(extrinsic).map_err(invalid)
    }

    /// Puts a transaction into the mempool. One that is already there, or already executed, counts as accepted.
    async fn add(&self, transaction: &Transaction) -> Answer<()> {
        // At a neuron's own port, an injected fault may refuse the call.
        if let Some(Err(error)) = self.neuron.as_ref().map(|link| link.check_call(transaction)) {
            self.context.refuse(transaction, &error);
            return Err(refused(&error));
        }

        let submitted = Box::new(transaction.clone());
        let nonce_branch = self.nonces.branch_of(&transaction.body.signer);
        let request = |reply| Request::SubmitExtrinsic { transaction: submitted, nonce_branch, reply };

        match self.context.ask(request).await? {
            Ok(()) | Err(taonet_consensus::Error::Known) => Ok(()),
            Err(error) if self.is_executed(transaction).await? => {
                tracing::debug!("a client resent an extrinsic that was already executed: {error}");
                Ok(())
            }
            // The client has made no mistake, so this is not among its refusals. The read above has waited for a revert
            // to end, so the branch is up to date.
            Err(taonet_consensus::Error::Invalid(InvalidTransaction::NonceAhead(_)))
                if nonce_branch != self.context.network().branch =>
            {
                Err(refused(&ApiError::reverted()))
            }
            Err(error) => {
                let mut error = ApiError::from(error);
                if error.is(ErrorName::BadSignature) {
                    self.explain_bad_signature(&mut error, transaction);
                }

                self.context.refuse(transaction, &error);
                Err(refused(&error))
            }
        }
    }

    /// The signature also covers values that the node has filled in, so the key is only one of the possible causes.
    /// For an extrinsic that has expired, the node fills in the birth block of a later era.
    fn explain_bad_signature(&self, error: &mut ApiError, transaction: &Transaction) {
        let is_mortal = transaction.body.valid_until != u64::MAX;
        let expired = if is_mortal { "have expired, or " } else { "" };
        error.sentence =
            format!("it may {expired}have been signed for another chain, runtime version or account");
        error.remedy = "Sign it again.".into();

        if !self.context.genesis.has_substrate_hashes() {
            error.remedy += " This network's block hashes are not in Substrate's format, so polkadot.js must sign \
                             with { era: 0 }.";
        }
        if transaction.extrinsic().is_some_and(Extrinsic::checks_metadata) {
            error.remedy +=
                " Compute the metadata hash from this node's metadata, with the symbol TAO and 9 decimals.";
        }
    }

    async fn is_executed(&self, transaction: &Transaction) -> Answer<bool> {
        let id = transaction.id();
        let signer = transaction.body.signer;
        let nonce = transaction.body.nonce;

        self.read(move |view| Ok(accounts::nonce(view, &signer) > nonce && view.location_of(&id)?.is_some()))
            .await
    }

    /// Answers [`VALIDATE`]: whether a mempool would admit an extrinsic after a block.
    pub(super) async fn validate(self: &Arc<Self>, arguments: Vec<u8>, block: Option<Hash>) -> Answer {
        let Some(([_source, bytes @ ..], _hash)) = arguments.split_last_chunk::<32>() else {
            return Err(errors::params("the arguments must be a source, an extrinsic and a block hash"));
        };

        let transaction = self.transaction(bytes.to_vec()).await?;
        let validity = self.at(block, move |at| {
            if let Err(error) = admit(at.state.state, at.next_height(), &transaction) {
                // `Err(TransactionValidityError::Invalid(..))`
                return [vec![1, 0], errors::encoded_refusal(&error.into())].concat();
            }

            let body = &transaction.body;
            let tag = |nonce: u64| (body.signer, u32::try_from(nonce).unwrap_or(u32::MAX)).encode();
            let is_ahead = body.nonce > accounts::nonce(at.state.state, &body.signer);
            let requires = if is_ahead { vec![tag(body.nonce - 1)] } else { Vec::new() };
            let priority = if hooks::tip_counts(at.state.state, &transaction) { body.tip.units() } else { 0 };
            let longevity = body.valid_until.saturating_sub(at.height);

            // The fields of Substrate's `ValidTransaction`: priority, requires, provides, longevity and propagate.
            Ok::<_, ()>((priority, requires, vec![tag(body.nonce)], longevity, true)).encode()
        });

        Ok(hex_text(&validity.await?).into())
    }

    /// The first transactions in the mempool.
    pub(super) async fn pending(&self) -> Answer<Vec<Transaction>> {
        Ok(self.context.waiting(MAX_PENDING).await?)
    }

    /// Returns the new notices about an extrinsic, and where it is now. `since` is the first block that has not been
    /// searched for it yet.
    pub(super) async fn follow(
        &self,
        watched: &mut Watched,
        since: u64,
    ) -> Answer<(Vec<Value>, WatchStatus)> {
        let Watched { id, signer, nonce, valid_until, status } = *watched;
        let mut notices = Vec::new();

        if status != "ready" {
            let next = self.context.next_nonce(signer).await?;
            notices.extend(watched.update_status(if nonce > next { "future" } else { "ready" }));
        }

        // The mempool is checked before the database, because a block is stored before its transactions leave the
        // mempool.
        if self.context.read_replica(move |replica| replica.mempool().contains(&id)).await? {
            return Ok((notices, WatchStatus::Waiting));
        }

        let block = self.read(move |view| {
            let block = view.location_of(&id)?.map(|location| view.block(location.height)).transpose()?;
            Ok(block.flatten().map(|committed| committed.block.id()))
        });
        if let Some(hash) = block.await? {
            notices.extend(watched.update_status("ready"));
            notices.push(json!({ "inBlock": hex_text(&hash.0) }));
            return Ok((notices, WatchStatus::InBlock(hash)));
        }

        // The extrinsic is neither in the mempool nor in a block. Another one with the same signer and nonce may
        // have replaced it.
        let waiting = self.pending().await?;
        let final_notice = self.read(move |view| {
            let has_same_nonce =
                |other: &Transaction| (other.body.signer, other.body.nonce) == (signer, nonce);
            let head = view.head()?.height;
            let mut replacement = waiting.into_iter().find(has_same_nonce);
            for height in (since..=head).take(blocks::MAX_REPORTED as usize) {
                let executed = view.block(height)?.map(|committed| committed.block.transactions);
                replacement = executed.unwrap_or_default().into_iter().find(has_same_nonce).or(replacement);
            }

            Ok(match replacement {
                Some(replacement) => {
                    json!({ "usurped": hex_text(&blake2_256(&Edition::of(view).show(&replacement)).0) })
                }
                None if head >= valid_until || accounts::nonce(view, &signer) > nonce => "invalid".into(),
                None => "dropped".into(),
            })
        });

        notices.push(final_notice.await?);
        Ok((notices, WatchStatus::Gone))
    }
}
