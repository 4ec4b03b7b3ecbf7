//! Transactions: a signed call.
//!
//! Rules:
//! 1. The signer signs the whole [`Body`]: nonce, network, range of valid heights, tip and call.
//! 2. A transaction is executed at most once: its nonce must equal the signer's next nonce.
//! 3. A transaction is valid on only one network, identified by the genesis hash, and only at the heights
//!    `valid_from..=valid_until`.
//! 4. Bittensor's tools sign an [`Extrinsic`] instead. The transaction keeps the extrinsic's bytes, and
//!    the body is decoded from them. On the wire, an extrinsic is marked by 32 leading zero bytes. The mark is
//!    unambiguous: every other transaction begins with its signer, and the all-zero account (the burn account) cannot
//!    sign.
//! 5. If the call is an Ethereum transaction, the signature is an Ethereum signature, and the body is derived from the
//!    Ethereum message.
//! 6. All other signatures are ed25519, or sr25519 for Bittensor wallets.
//!
//! The Borsh encodings here are signed, hashed into ids and stored in blocks, so they cannot change. This file checks
//! only signatures. `admit.rs` checks the nonce, the network, the heights and the fee.

use crate::{
    DecodeError,
    call::Call,
    crypto::{AccountId, Domain, Hash, Keypair, Signature, Verifier, WalletKey},
    encoding::to_borsh,
    extensions::{
        evm::ethereum::{self, Message},
        substrate::extrinsic::Extrinsic,
    },
    ledger::accounts::{BURN_ACCOUNT, is_keyless},
};
use borsh::{BorshDeserialize, BorshSerialize};
use std::io;
use taonet_subnets::amount::Tao;

pub use crate::call::MAX_TRANSACTION_BYTES;

/// The number of bytes that count as one unit of cost. One unit corresponds to one microsecond of work. At this rate, a
/// block that reaches the byte limit pays about the same fees as a block that reaches the cost limit.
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
    /// The body of an Ethereum transaction. An Ethereum signature does not cover `genesis` and `tip`, so these two
    /// fields are checked separately when the transaction is admitted.
    pub(crate) fn ethereum(genesis: Hash, nonce: u64, tip: Tao, message: Message) -> Body {
        let signer = message.from.account();
        let call = Call::Ethereum { message: Box::new(message) };
        Body { signer, nonce, genesis, valid_from: 0, valid_until: u64::MAX, tip, call }
    }

    /// How much of a block's capacity the transaction uses, in units of cost. This is the cost of the call or the cost
    /// of the bytes, whichever is higher.
    pub fn cost(&self) -> u64 {
        let bytes = borsh::object_length(self).unwrap_or(usize::MAX) as u64;
        self.call.cost().max(bytes / BYTES_PER_COST)
    }
}

impl Extrinsic {
    /// Decodes the extrinsic into the body of a transaction.
    ///
    /// # Errors
    /// Fails if a part of the extrinsic is invalid. The error names the first such part.
    pub fn decode(&self) -> Result<Body, DecodeError> {
        let parts = self.parts()?;
        let body = Body {
            signer: parts.signer,
            nonce: parts.nonce.into(),
            genesis: self.genesis,
            valid_from: self.birth,
            valid_until: self.valid_until(parts.era)?,
            tip: Tao::new(parts.tip),
            call: self.priced(self.as_signed(parts.decode_call(self.edition())?)),
        };

        // The fee is computed from the decoded body, so the extrinsic must not carry more bytes than that pays for.
        let is_paid = parts.call.len() as u64 / BYTES_PER_COST <= body.cost();
        if is_paid { Ok(body) } else { Err(DecodeError::PaddedCall) }
    }
}

/// A signed transaction.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Transaction {
    /// The signed part.
    pub body: Body,
    /// Proves that the signer signed `body`.
    pub proof: Proof,
}

/// The proof that a signer signed a transaction.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Proof {
    /// The signature of the body.
    Signature(Signature),
    /// The extrinsic from which the body was decoded.
    Extrinsic(Box<Extrinsic>),
}

/// A key that can sign transactions.
#[derive(Clone)]
#[allow(missing_docs)]
pub enum SigningKey {
    Ed25519(Box<Keypair>),
    Sr25519(WalletKey),
}

impl SigningKey {
    /// The account this key signs for.
    pub fn account(&self) -> AccountId {
        match self {
            SigningKey::Ed25519(key) => key.account(),
            SigningKey::Sr25519(key) => key.account(),
        }
    }

    /// Signs `body`, whose signer should be this key's account.
    pub fn sign(&self, body: Body) -> Transaction {
        match self {
            SigningKey::Ed25519(key) => Transaction::sign(key, body),
            SigningKey::Sr25519(key) => Transaction {
                proof: Proof::Signature(key.sign(Domain::TRANSACTION_BODY, &to_borsh(&body))),
                body,
            },
        }
    }
}

impl From<Keypair> for SigningKey {
    fn from(key: Keypair) -> SigningKey {
        SigningKey::Ed25519(Box::new(key))
    }
}

impl Transaction {
    /// Signs `body`; `key` should be the signer's.
    pub fn sign(key: &Keypair, body: Body) -> Transaction {
        let signature = key.sign(Domain::TRANSACTION_BODY, &to_borsh(&body));
        Transaction { body, proof: Proof::Signature(signature) }
    }

    /// Converts an extrinsic into a transaction. Does not check the signature.
    ///
    /// # Errors
    /// Fails if the extrinsic cannot be decoded.
    pub fn from_extrinsic(extrinsic: Extrinsic) -> Result<Transaction, DecodeError> {
        Ok(Transaction { body: extrinsic.decode()?, proof: Proof::Extrinsic(Box::new(extrinsic)) })
    }

    /// The original extrinsic, if the transaction was decoded from one.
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
        self.verify_with(&mut Verifier::default())
    }

    /// Like [`Transaction::verify`], but faster if `verifier` last checked a transaction of the same signer.
    pub fn verify_with(&self, verifier: &mut Verifier) -> bool {
        // An Ethereum signature covers only the nonce and the message. So the rest of the body must follow from
        // those.
        if let Some((message, signature)) = self.ethereum() {
            let Body { genesis, nonce, tip, .. } = self.body;
            return self.body == Body::ethereum(genesis, nonce, tip, message.clone())
                && ethereum::verify(nonce, message, signature);
        }

        let signer = &self.body.signer;
        let hash = || Hash::of(Domain::TRANSACTION_BODY, &to_borsh(&self.body));
        match &self.proof {
            Proof::Signature(signature) if signature.is_sr25519() => {
                !is_keyless(signer) && signer.verify_sr25519(&hash().0, signature)
            }
            Proof::Signature(signature) => verifier.verify(signer, &hash().0, signature),
            // This does not look at `body`. It relies on `from_extrinsic`, which has decoded the body from these
            // bytes.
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
            // The burn account cannot sign, so its 32 zero bytes mark an extrinsic.
            Proof::Extrinsic(extrinsic) => (BURN_ACCOUNT, extrinsic).serialize(writer),
        }
    }
}

impl BorshDeserialize for Transaction {
    fn deserialize_reader<R: io::Read>(reader: &mut R) -> io::Result<Transaction> {
        // A transaction begins with its signer. The burn account in that place marks an extrinsic.
        let signer = AccountId::deserialize_reader(reader)?;
        if signer == BURN_ACCOUNT {
            let extrinsic = Extrinsic::deserialize_reader(reader)?;
            return Transaction::from_extrinsic(extrinsic)
                .map_err(|error| io::Error::new(io::ErrorKind::InvalidData, error));
        }

        // The other fields of the body, in the order of their declaration.
        let body = Body {
            signer,
            nonce: u64::deserialize_reader(reader)?,
            genesis: Hash::deserialize_reader(reader)?,
            valid_from: u64::deserialize_reader(reader)?,
            valid_until: u64::deserialize_reader(reader)?,
            tip: Tao::deserialize_reader(reader)?,
            call: Call::deserialize_reader(reader)?,
        };
        let signature = Signature::deserialize_reader(reader)?;
        Ok(Transaction { body, proof: Proof::Signature(signature) })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{
        Sr25519Keypair,
        testing::{account, body, chain, key},
    };
    use taonet_subnets::amount::Alpha;

    fn wallet(secret: &[u8]) -> SigningKey {
        SigningKey::Sr25519(WalletKey::from_secret(secret).expect("a key"))
    }

    fn transfer(key: &SigningKey) -> Transaction {
        let call = Call::Transfer { to: account("//Bob"), amount: Tao::new(5) };
        key.sign(Body { signer: key.account(), ..body(&chain(), "//Alice", call) })
    }

    #[test]
    fn the_signature_covers_every_field() {
        let of_sdk = Sr25519Keypair::from_uri("//Alice").expect("a URI");
        assert_eq!(wallet(&of_sdk.secret()).account(), of_sdk.account());
        [key("//Alice").into(), wallet(&of_sdk.secret())].iter().for_each(covers_every_field);
    }

    #[test]
    fn the_secret_of_zeros_cannot_sign_for_the_account_of_zeros() {
        let key = wallet(&[0; 64]);
        assert!(key.account() == BURN_ACCOUNT && !transfer(&key).verify());
    }

    /// Two sr25519 signatures with the same signing nonce would reveal the secret key.
    #[test]
    fn sr25519_nonces_depend_on_the_message_and_on_the_secret() {
        let nonce = |seed, message: &[u8]| {
            let key = WalletKey::from_secret(&Sr25519Keypair::from_seed([seed; 32]).secret()).expect("a key");
            key.sign(Domain::TRANSACTION_BODY, message).0[..32].to_vec()
        };
        assert!(nonce(1, b"a") != nonce(1, b"b") && nonce(1, b"a") != nonce(2, b"a"));
    }

    fn covers_every_field(key: &SigningKey) {
        let good = transfer(key);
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
        let again = key.sign(good.body.clone());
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
