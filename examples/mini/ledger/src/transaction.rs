//! A transaction: a call, and the proof that its sender wants it.
//!
//! Anybody can send anything to a node, so a transaction needs three defenses:
//!
//! - The *signature* stops others from acting in your name, and from changing your call.
//! - The *nonce* counts your transactions. It stops others from sending one of them a second time.
//! - The *fee* makes it expensive to flood the network.

use crate::{Account, Call, CallError, Hash, Key, Ledger, Signature, Tao, encode};
use borsh::{BorshDeserialize, BorshSerialize};

/// What every transaction pays to the author of its block: 0.0001 TAO.
pub const FEE: Tao = Tao::new(100_000);

/// The largest transaction, in bytes. The weights for a full subnet fit.
pub const MAX_TRANSACTION_BYTES: usize = 256;

/// A signed call.
#[derive(Clone, Debug, PartialEq, BorshSerialize, BorshDeserialize)]
pub struct Transaction {
    /// Who sends it, and pays the fee.
    pub signer: Account,
    /// How many transactions the signer has sent before this one.
    pub nonce: u64,
    /// What the signer wants.
    pub call: Call,
    /// The signer's signature of the nonce and the call.
    pub signature: Signature,
}

/// Why a transaction may not be in the next block. Unlike a call that fails, it then costs nothing.
#[derive(Clone, Debug, PartialEq, thiserror::Error)]
#[allow(missing_docs, reason = "the texts say it")]
pub enum TransactionError {
    #[error("the transaction has more than {MAX_TRANSACTION_BYTES} bytes; send a smaller call")]
    TooLarge,
    #[error("the signature is wrong; sign with the signer's key, and for this network")]
    BadSignature,
    #[error("another call of this account came first, so its next nonce is {0}; send the call again")]
    WrongNonce(u64),
    #[error("the account cannot pay the fee of {FEE} TAO; send it some TAO first")]
    CannotPayFee,
}

impl Ledger {
    /// Signs `call` as the next transaction of `key`.
    pub fn sign(&self, key: &Key, call: Call) -> Transaction {
        let signer = key.account();
        let nonce = self.state.nonce(signer);
        let signature = key.sign(&message(self.genesis, nonce, &call));
        Transaction { signer, nonce, call, signature }
    }

    /// Checks whether the next block may contain `transaction`. Its call may still fail.
    pub fn admit(&self, transaction: &Transaction) -> Result<(), TransactionError> {
        let Transaction { signer, nonce, call, signature } = transaction;

        if encode(transaction).len() > MAX_TRANSACTION_BYTES {
            return Err(TransactionError::TooLarge);
        }
        if !signer.has_signed(&message(self.genesis, *nonce, call), signature) {
            return Err(TransactionError::BadSignature);
        }
        if *nonce != self.state.nonce(*signer) {
            return Err(TransactionError::WrongNonce(self.state.nonce(*signer)));
        }
        if self.state.balance(*signer) < FEE {
            return Err(TransactionError::CannotPayFee);
        }
        Ok(())
    }

    /// Runs a transaction that [`Ledger::admit`] has accepted, in a block of `author`.
    pub(crate) fn apply(&mut self, author: Account, transaction: &Transaction) -> Result<(), CallError> {
        // The fee and the nonce count even if the call fails. Otherwise, failing calls would be free.
        self.state.withdraw(transaction.signer, FEE)?;
        self.state.deposit(author, FEE);
        self.state.nonces.insert(transaction.signer, transaction.nonce + 1);

        // The call runs on a copy, so it takes effect completely or not at all.
        let mut copy = self.state.clone();
        copy.dispatch(transaction.signer, transaction.call.clone())?;
        self.state = copy;
        Ok(())
    }
}

/// What the signer signs. With the first word, the signature cannot pass for a vote's. With the hash of the genesis, it
/// is worthless on any other network.
fn message(genesis: Hash, nonce: u64, call: &Call) -> impl BorshSerialize {
    ("transaction", genesis, nonce, call)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{State, calls::MAX_NEURONS, genesis};

    fn transfer(tao: u64) -> Call {
        Call::Transfer { to: Account::named("bob"), amount: Tao::whole(tao) }
    }

    #[test]
    fn nobody_can_change_a_signed_transaction() {
        let ledger = Ledger::new(genesis::state());
        let signed = ledger.sign(&Key::named("alice"), transfer(1));
        assert_eq!(ledger.admit(&signed), Ok(()));

        for changed in [
            Transaction { call: transfer(100), ..signed.clone() },
            Transaction { nonce: 1, ..signed.clone() },
            Transaction { signer: Account::named("dave"), ..signed.clone() },
        ] {
            assert_eq!(ledger.admit(&changed), Err(TransactionError::BadSignature));
        }
    }

    #[test]
    fn a_signature_is_worthless_on_another_network() {
        let ledger = Ledger::new(genesis::state());
        let other = Ledger::new(State { authorities: Vec::new(), ..genesis::state() });

        let signed = other.sign(&Key::named("alice"), transfer(1));
        assert_eq!(ledger.admit(&signed), Err(TransactionError::BadSignature));
    }

    #[test]
    fn a_transaction_counts_once() {
        let mut ledger = Ledger::new(genesis::state());
        let signed = ledger.sign(&Key::named("alice"), transfer(1));

        ledger.apply(Account::named("dave"), &signed).unwrap();
        assert_eq!(ledger.admit(&signed), Err(TransactionError::WrongNonce(1)));
    }

    #[test]
    fn an_empty_account_cannot_send_anything() {
        let ledger = Ledger::new(genesis::state());
        let signed = ledger.sign(&Key::named("nobody"), transfer(0));
        assert_eq!(ledger.admit(&signed), Err(TransactionError::CannotPayFee));
    }

    #[test]
    fn a_transaction_has_room_for_a_full_subnet_but_not_for_anything() {
        let ledger = Ledger::new(genesis::state());
        let with_weights = |count| {
            ledger.sign(&Key::named("alice"), Call::SetWeights { netuid: 1, weights: vec![1; count] })
        };

        assert_eq!(ledger.admit(&with_weights(MAX_NEURONS)), Ok(()));
        assert_eq!(ledger.admit(&with_weights(1_000)), Err(TransactionError::TooLarge));
    }

    #[test]
    fn a_failed_call_costs_the_fee_and_changes_nothing_else() {
        let mut ledger = Ledger::new(genesis::state());
        let [alice, dave] = ["alice", "dave"].map(Account::named);

        // This call trades with the pool before it finds that Alice cannot pay.
        let signed =
            ledger.sign(&Key::named("alice"), Call::AddStake { netuid: 1, amount: Tao::whole(2_000) });
        assert!(matches!(ledger.apply(dave, &signed), Err(CallError::BalanceTooLow(_))));

        let mut expected = genesis::state();
        expected.balances.insert(alice, genesis::BALANCE.saturating_sub(FEE));
        expected.balances.insert(dave, genesis::BALANCE.saturating_add(FEE));
        expected.nonces.insert(alice, 1);
        assert_eq!(ledger.state, expected);
    }
}
