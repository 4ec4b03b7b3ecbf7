//! Transactions: a signed call.
//!
//! Rules:
//! 1. The signer signs the whole [`Body`]: nonce, network, window of heights, tip and call.
//! 2. A transaction is executed at most once: its nonce must be the next one of its signer.
//! 3. It is valid on one network (the genesis hash) and in a window of heights, both ends included.
//! 4. The tools of the public network sign an [`Extrinsic`] instead. Its bytes are kept, and its body follows from
//!    them. Nobody can sign for the account of 32 zero bytes, so this signer marks an extrinsic.
//! 5. If the call is an Ethereum transaction, the signature is Ethereum's, and the body follows from its message.

use crate::{
    call::Call,
    crypto::{AccountId, Domain, Hash, Keypair, Signature},
    ethereum::{Message, envelope},
    extrinsic::{Extrinsic, ExtrinsicError},
    ledger::accounts::BURN_ACCOUNT,
};
use borsh::{BorshDeserialize, BorshSerialize};
use std::io;
use taonet_subnets::amount::Tao;

/// The maximum number of bytes of an encoded transaction. Twice the longest valid call: a weights row for 4,096 UIDs.
pub const MAX_TRANSACTION_BYTES: usize = 32 * 1024;

/// This many bytes cost as much as a microsecond of work, so that a block that is full by bytes costs as much as one
/// that is full by work.
pub(crate) const BYTES_PER_COST: u64 = 4;

/// Everything a signer signs.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize)]
pub struct Body {
    /// The account that makes the call and pays the fee.
    pub signer: AccountId,
    /// The number of earlier transactions of this signer.
    pub nonce: u64,
    /// The genesis hash of the network.
    pub genesis: Hash,
    /// The first height at which the transaction may be executed.
    pub valid_from: u64,
    /// The last height at which the transaction may be executed.
    pub valid_until: u64,
    /// What the signer pays to the block's author in addition to the fee.
    pub tip: Tao,
    /// The call.
    pub call: Call,
}

impl Body {
    /// The body of an Ethereum transaction. A wallet signs neither `genesis` nor `tip`, so admission checks them.
    pub(crate) fn ethereum(genesis: Hash, nonce: u64, tip: Tao, message: Message) -> Body {
        let (signer, call) = (message.from.account(), Call::Ethereum { message: Box::new(message) });
        Body { signer, nonce, genesis, valid_from: 0, valid_until: u64::MAX, tip, call }
    }

    /// The share of a block that the transaction takes, in units of cost: the work of its call or, if that is more, its
    /// bytes.
    pub fn cost(&self) -> u64 {
        let bytes = borsh::object_length(self).unwrap_or(usize::MAX) as u64;
        self.call.cost().max(bytes / BYTES_PER_COST)
    }
}

/// A signed transaction.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Transaction {
    /// The signed part.
    pub body: Body,
    /// The proof that the signer signed it.
    pub proof: Proof,
}

/// The proof that a signer signed a transaction.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Proof {
    /// The signature of the body.
    Signature(Signature),
    /// The extrinsic from which the body follows.
    Extrinsic(Box<Extrinsic>),
}

impl Transaction {
    /// Signs `body`; `key` should be the signer's.
    pub fn sign(key: &Keypair, body: Body) -> Transaction {
        let signature = key.sign(Domain::TRANSACTION_BODY, &encode(&body));
        Transaction { body, proof: Proof::Signature(signature) }
    }

    /// The transaction of an extrinsic, whose signature is not checked here.
    ///
    /// # Errors
    /// Why the extrinsic cannot be a transaction.
    pub fn from_extrinsic(extrinsic: Extrinsic) -> Result<Transaction, ExtrinsicError> {
        Ok(Transaction { body: extrinsic.decode()?, proof: Proof::Extrinsic(Box::new(extrinsic)) })
    }

    /// The extrinsic, if it is one.
    pub fn extrinsic(&self) -> Option<&Extrinsic> {
        match &self.proof {
            Proof::Extrinsic(extrinsic) => Some(extrinsic),
            Proof::Signature(_) => None,
        }
    }

    /// The message and the signature, if it is an Ethereum transaction.
    pub fn ethereum(&self) -> Option<(&Message, &Signature)> {
        match (&self.body.call, &self.proof) {
            (Call::Ethereum { message }, Proof::Signature(signature)) => Some((message, signature)),
            _ => None,
        }
    }

    /// The hash that identifies the transaction.
    pub fn id(&self) -> Hash {
        Hash::of_value(Domain::TRANSACTION, self)
    }

    /// Whether the signature is the signer's.
    pub fn verify(&self) -> bool {
        if let Some((message, signature)) = self.ethereum() {
            let Body { genesis, nonce, tip, .. } = self.body;
            return self.body == Body::ethereum(genesis, nonce, tip, message.clone())
                && envelope::verify(nonce, message, signature);
        }
        match &self.proof {
            Proof::Signature(signature) => {
                self.body.signer.verify(Domain::TRANSACTION_BODY, &encode(&self.body), signature)
            }
            Proof::Extrinsic(extrinsic) => extrinsic.verify(),
        }
    }

    /// The number of bytes of its encoding.
    pub fn size(&self) -> usize {
        borsh::object_length(self).unwrap_or(usize::MAX)
    }
}

impl BorshSerialize for Transaction {
    fn serialize<W: io::Write>(&self, writer: &mut W) -> io::Result<()> {
        match &self.proof {
            Proof::Signature(signature) => (&self.body, signature).serialize(writer),
            Proof::Extrinsic(extrinsic) => (BURN_ACCOUNT, extrinsic).serialize(writer),
        }
    }
}

impl BorshDeserialize for Transaction {
    fn deserialize_reader<R: io::Read>(reader: &mut R) -> io::Result<Transaction> {
        let signer = AccountId::deserialize_reader(reader)?;
        if signer == BURN_ACCOUNT {
            let extrinsic = Extrinsic::deserialize_reader(reader)?;
            return Transaction::from_extrinsic(extrinsic)
                .map_err(|error| io::Error::new(io::ErrorKind::InvalidData, error));
        }
        let (nonce, genesis, valid_from, valid_until, tip, call) =
            BorshDeserialize::deserialize_reader(reader)?;
        let body = Body { signer, nonce, genesis, valid_from, valid_until, tip, call };
        Ok(Transaction { body, proof: Proof::Signature(Signature::deserialize_reader(reader)?) })
    }
}

fn encode(body: &Body) -> Vec<u8> {
    // Writing into a vector cannot fail.
    borsh::to_vec(body).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::{Call, MAX_TRANSACTION_BYTES, Transaction};
    use crate::testing::{account, chain, key, signed};
    use taonet_subnets::amount::{Alpha, Tao};

    #[test]
    fn the_signature_covers_every_field() {
        let chain = chain();
        let good = signed(&chain, "//Alice", Call::Transfer { to: account("//Bob"), amount: Tao::new(5) });
        assert!(good.verify());
        let changes: [fn(&mut Transaction); 7] = [
            |transaction| transaction.body.signer = account("//Eve"),
            |transaction| transaction.body.nonce += 1,
            |transaction| transaction.body.genesis.0[0] ^= 1,
            |transaction| transaction.body.valid_from += 1,
            |transaction| transaction.body.valid_until += 1,
            |transaction| transaction.body.tip = Tao::new(1),
            |transaction| {
                transaction.body.call = Call::Transfer { to: account("//Bob"), amount: Tao::new(6) }
            },
        ];
        for change in changes {
            let mut forged = good.clone();
            change(&mut forged);
            assert!(!forged.verify() && forged.id() != good.id(), "{forged:?}");
        }
        let again = Transaction::sign(&key("//Alice"), good.body.clone());
        assert_eq!(
            (again.id(), again.size()),
            (good.id(), borsh::to_vec(&good).expect("memory does not fail").len())
        );
        assert!(good.size() < MAX_TRANSACTION_BYTES);
    }

    #[test]
    fn the_numbers_of_calls_never_change() {
        let hotkey = account("//m1");
        let table: [(u8, Call); 9] = [
            (0, Call::Transfer { to: hotkey, amount: Tao::ZERO }),
            (10, Call::AddStake { hotkey, netuid: 1, amount: Tao::ZERO }),
            (12, Call::RemoveStake { hotkey, netuid: 1, amount: Alpha::ZERO }),
            (30, Call::RegisterNetwork { hotkey }),
            (31, Call::StartCall { netuid: 1 }),
            (40, Call::BurnedRegister { netuid: 1, hotkey }),
            (60, Call::SetWeights { netuid: 1, uids: Vec::new(), values: Vec::new(), version_key: 0 }),
            (81, Call::SetAuthorities { authorities: Vec::new() }),
            (150, Call::DevFund { account: hotkey, amount: Tao::ZERO }),
        ];
        for (number, call) in table {
            assert_eq!(borsh::to_vec(&call).expect("memory does not fail")[0], number, "{}", call.name());
        }
        assert!(borsh::from_slice::<Call>(&[255]).is_err());
    }
}
