//! `eth_sendRawTransaction`, and the transactions that this node has accepted that way.
//!
//! A refusal begins with go-ethereum's words, which wallets and libraries match on.
//!
//! Start at `Endpoint::submit`: it decodes the bytes, checks that the sender can pay, and hands the transaction to
//! the driver, which owns the mempool. Decoding checks the signature, so the mempool does not. The `Accepted` list has
//! two readers: `waiting`, for `eth_getTransactionByHash`, and the watches of pending transactions in `watch.rs`. An
//! entry stays in it after its transaction has left the mempool.
//!
//! A transaction has two hashes: `contracts::hash` is Ethereum's, which clients use, and `Transaction::id` is the one
//! by which the mempool knows it.

use super::{
    Endpoint,
    blocks::waiting,
    simulation::{HIGH_TIP, LOW_GAS, LOW_PRICE, NO_FUNDS, whole_rao},
};
use crate::{
    driver::Request,
    endpoints::json_rpc::{Answer, RpcError, hex_text, note},
};
use serde_json::Value;
use std::{collections::VecDeque, sync::Arc};
use taonet_chain::{
    CallError, Hash, InvalidTransaction, Transaction,
    contracts::{self, wei},
    ledger::accounts,
};
use taonet_consensus::{Error, VerifiedTransaction};
use taonet_support::locked;

/// The number of accepted Ethereum transactions that a node remembers, to show them before they are in a block.
const MAX_ACCEPTED: usize = 512;

/// The transactions that this node accepted last, with their Ethereum hashes. They are numbered from 0.
#[derive(Default)]
pub(super) struct Accepted {
    last: VecDeque<(Hash, Arc<Transaction>)>,
    /// The number of the next transaction.
    pub(super) next: u64,
}

impl Accepted {
    fn add(&mut self, hash: Hash, transaction: Transaction) {
        self.last.push_back((hash, Arc::new(transaction)));
        self.last.drain(..self.last.len().saturating_sub(MAX_ACCEPTED));
        self.next += 1;
    }

    /// The remembered transactions from number `first` on.
    pub(super) fn since(&self, first: u64) -> Vec<(Hash, Arc<Transaction>)> {
        let skipped = self.last.len().saturating_sub(self.next.saturating_sub(first) as usize);
        self.last.iter().skip(skipped).cloned().collect()
    }
}

impl Endpoint {
    /// Decodes a raw transaction, hands it to the mempool, and returns its Ethereum hash.
    pub(super) async fn submit(&self, bytes: &[u8]) -> Answer {
        let limits = &self.context.genesis.limits;
        let decoded = VerifiedTransaction::from_ethereum(self.context.genesis_hash, limits, bytes);
        let verified = decoded.map_err(|error| match error {
            taonet_chain::DecodeError::EthereumType => format!("transaction type not supported: {error}"),
            _ if is_unprotected(bytes) => {
                format!("only replay-protected (EIP-155) transactions allowed: {error}")
            }
            _ => error.to_string(),
        });
        let verified = verified.map_err(RpcError::params)?;
        let transaction = verified.transaction().clone();
        self.check_payment(&transaction).await?;

        let hash = contracts::hash(&transaction).unwrap_or_default();
        let account = transaction.body.signer;
        let nonce = transaction.body.nonce;
        let submit = |reply| Request::SubmitVerified { transaction: Box::new(verified), reply };
        let error = match self.context.ask(submit).await? {
            Ok(()) => {
                locked(&self.filters.accepted).add(hash, transaction);
                return Ok(hex_text(&hash.0).into());
            }
            Err(error) => error,
        };

        if matches!(error, Error::Known) {
            note("returning the hash of a resubmitted transaction instead of the error `already known`");
            return Ok(hex_text(&hash.0).into());
        }

        // The mempool has refused it. The wording depends on whether it was meant to replace a waiting transaction.
        self.context.refusals.note(self.context.next_height(), &transaction, &error.into());
        let next = self.context.next_nonce(account).await?;
        // A transaction behind a gap does not count for the next nonce.
        let has_same_nonce =
            |(_, other): &(_, Arc<Transaction>)| (other.body.signer, other.body.nonce) == (account, nonce);
        let replaces = nonce < next || locked(&self.filters.accepted).last.iter().any(has_same_nonce);

        let (words, remedy) = wording(error, replaces);
        Err(RpcError::new(-32000, format!("{words}: {}. {remedy}", error.to_string().trim_end_matches('.'))))
    }

    /// Makes the checks of Ethereum's nodes that the mempool does not make. In a block, such a transaction is valid.
    async fn check_payment(&self, transaction: &Transaction) -> Answer<()> {
        let Some((message, _)) = transaction.ethereum() else { return Ok(()) };
        if message.max_priority_fee > message.max_fee {
            return Err(RpcError::new(-32000, HIGH_TIP));
        }

        // The sender must be able to pay the value, and the whole gas limit at the highest price.
        let account = transaction.body.signer;
        let limits = &self.context.genesis.limits;
        let (balance, next) = self
            .reader
            .read_small(move |view| (wei(accounts::balance(view, &account)), accounts::nonce(view, &account)))
            .await?;
        let cost =
            message.max_fee.saturating_mul(message.gas_limit.into()).saturating_add(whole_rao(message.value));

        // A used nonce or an impossible gas limit is the more useful error.
        if cost > balance && transaction.body.nonce >= next && message.gas_limit <= limits.block_gas() {
            let text = format!("{NO_FUNDS}: address {} has {balance} wei but needs {cost}", message.from);
            return Err(RpcError::new(-32000, text));
        }
        Ok(())
    }

    /// The transaction with this hash, if this node accepted it and it is still in the mempool.
    pub(super) async fn waiting(&self, hash: Hash) -> Answer {
        let found = locked(&self.filters.accepted).last.iter().find(|(known, _)| *known == hash).cloned();
        let Some((_, transaction)) = found else { return Ok(Value::Null) };

        let id = transaction.id();
        let is_waiting = self.context.read_replica(move |replica| replica.mempool().contains(&id)).await?;
        Ok(if is_waiting { waiting(&transaction) } else { Value::Null })
    }
}

/// go-ethereum's words for an error of the mempool, and a remedy. `replaces` says whether a transaction with the same
/// nonce is waiting.
fn wording(error: Error, replaces: bool) -> (&'static str, &'static str) {
    let words = match error {
        Error::Invalid(InvalidTransaction::NonceUsed(_)) => "nonce too low",
        Error::Invalid(InvalidTransaction::NonceAhead(_)) => "nonce too high",
        Error::Invalid(InvalidTransaction::CannotPayFee { .. }) => NO_FUNDS,
        Error::Invalid(InvalidTransaction::TooLarge) => "oversized data",
        Error::Invalid(InvalidTransaction::Call(CallError::InvalidChainId)) => "invalid chain id",
        Error::Invalid(InvalidTransaction::Call(CallError::GasPriceTooLow)) => LOW_PRICE,
        Error::Invalid(InvalidTransaction::Call(CallError::OutOfGas)) => LOW_GAS,
        Error::Invalid(InvalidTransaction::Call(CallError::TooMuchForABlock)) => {
            return ("exceeds block gas limit", "Lower the gas limit.");
        }
        Error::AccountFull if replaces => {
            return ("replacement transaction underpriced", "Raise the priority fee.");
        }
        Error::AccountFull | Error::MempoolFull => {
            return ("txpool is full", "Wait for the next block, or raise the priority fee.");
        }
        _ => "transaction refused",
    };
    (words, error.remedy())
}

/// Whether the bytes end like a transaction of type 0 without a chain id: `v` is 27 or 28, before `r` and `s`.
fn is_unprotected(bytes: &[u8]) -> bool {
    // `r` and `s` have a byte of length each, and almost always 31 or 32 bytes.
    let is_at = |(r, s): (usize, usize)| {
        let tail = bytes.len().checked_sub(r + s + 3).map(|start| &bytes[start..]);
        matches!(tail, Some([27 | 28, length, ..]) if usize::from(*length) == 0x80 + r)
    };
    bytes.first() >= Some(&0xc0) && [(32, 32), (31, 32), (32, 31)].into_iter().any(is_at)
}
