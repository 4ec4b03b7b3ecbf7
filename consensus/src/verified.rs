//! A transaction whose signature needs no further check.
//!
//! A wallet does not send the address of an Ethereum transaction's sender. Decoding recovers it from the signature,
//! which is the same work as checking the signature. [`VerifiedTransaction`] lets the mempool rely on that. It has a
//! module of its own, so that no other code can create one or change its transaction.

use taonet_chain::{DecodeError, Hash, Transaction, contracts, ledger::params::Limits};

/// A transaction for which [`Transaction::verify`] holds.
#[derive(Clone, Debug)]
pub struct VerifiedTransaction(Transaction);

impl VerifiedTransaction {
    /// Decodes the bytes that an Ethereum wallet sent, with [`contracts::decode`].
    pub fn from_ethereum(
        genesis: Hash,
        limits: &Limits,
        bytes: &[u8],
    ) -> Result<VerifiedTransaction, DecodeError> {
        contracts::decode(genesis, limits, bytes).map(VerifiedTransaction)
    }

    /// The transaction.
    pub fn transaction(&self) -> &Transaction {
        &self.0
    }

    pub(crate) fn into_transaction(self) -> Transaction {
        self.0
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use taonet_chain::{
        contracts::{Message, TransactionType},
        ethereum::Address,
    };

    /// Most changes of a signed transaction make it that of another sender, which has a valid signature too.
    #[test]
    fn whatever_decodes_has_a_valid_signature() {
        let decode = |bytes: &[u8]| VerifiedTransaction::from_ethereum(Hash::ZERO, &Limits::default(), bytes);

        for kind in [TransactionType::Legacy, TransactionType::AccessList, TransactionType::DynamicFee] {
            let message = Message {
                kind,
                chain_id: 1337,
                to: Some(Address([7; 20])),
                max_fee: 9,
                max_priority_fee: 5,
                access_list: vec![(Address([8; 20]), Vec::new())],
                ..Message::default()
            };
            let raw = contracts::sign([1; 32], 3, message).expect("a key");
            let original = decode(&raw).expect("it decodes").into_transaction();
            assert!(original.verify());

            for index in 0..raw.len() {
                for bit in [0x01, 0x02, 0x80] {
                    let mut changed = raw.clone();
                    changed[index] ^= bit;

                    let Ok(decoded) = decode(&changed) else { continue };
                    assert!(decoded.transaction().verify(), "{kind:?}, byte {index}");
                    assert_ne!(decoded.transaction().body.signer, original.body.signer);
                }
            }
        }
    }
}
