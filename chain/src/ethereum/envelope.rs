//! Ethereum transactions as wallets sign them.
//!
//! Rules:
//! 1. A block contains the [`Message`], the nonce, and `r` and `s` as the signature. Nodes encode the message again to
//!    check the signature, so decoding a block recovers no key.
//! 2. Nobody can make a second valid transaction from one: `s` is in the lower half (EIP-2), and every field that the
//!    wallet did not sign has one valid value.

use super::{
    Address, Message,
    TransactionType::{AccessList, DynamicFee, Legacy},
    keccak,
};
use crate::{Hash, Signature, error::errors};
use evm::uint::{H160, H256, U256, U256Ext};
use rlp::Rlp;
use secp256k1::{
    PublicKey, Secp256k1, SecretKey,
    ecdsa::{self, RecoverableSignature, RecoveryId},
};

errors! {
    /// Why bytes are not an Ethereum transaction here.
    EthereumError {
        Type "only the transaction types 0, 1 and 2 are supported; blobs and delegations are not";
        Format "the transaction is not in canonical RLP, or names no chain id (EIP-155)";
        Signature "the signature of the transaction is invalid";
    }
}

/// The nonce, the message and the signature in the bytes of a wallet.
pub(crate) fn decode(bytes: &[u8]) -> Result<(u64, Message, Signature), EthereumError> {
    let (kind, list) = match bytes {
        [1, list @ ..] => (AccessList, list),
        [2, list @ ..] => (DynamicFee, list),
        [..0x80, ..] => return Err(EthereumError::Type),
        _ => (Legacy, bytes),
    };
    let mut message = Message { kind, ..Message::default() };
    let (nonce, signature) = read(&Rlp::new(list), &mut message).ok_or(EthereumError::Format)?;
    if encode(nonce, &message, Some(&signature)) != bytes {
        return Err(EthereumError::Format);
    }
    message.from = sender(nonce, &message, &signature).ok_or(EthereumError::Signature)?;
    Ok((nonce, message, signature))
}

/// Signs a message as a wallet does, and returns the bytes that it sends; `None` if `secret` is not a key.
pub fn sign(secret: [u8; 32], nonce: u64, mut message: Message) -> Option<Vec<u8>> {
    let digest = secp256k1::Message::from_digest(keccak(&encode(nonce, &message, None)).0);
    let key = SecretKey::from_byte_array(secret).ok()?;
    let (id, signature) = Secp256k1::signing_only().sign_ecdsa_recoverable(digest, &key).serialize_compact();
    message.y_parity = id == RecoveryId::One;
    Some(encode(nonce, &message, Some(&Signature(signature))))
}

/// Whether the sender of `message` signed all of it.
pub(crate) fn verify(nonce: u64, message: &Message, signature: &Signature) -> bool {
    (message.kind == DynamicFee || message.max_priority_fee == 0)
        && (message.kind != Legacy || message.access_list.is_empty())
        && sender(nonce, message, signature) == Some(message.from)
}

/// The address of the key that signed a hash.
pub(crate) fn recover(hash: Hash, signature: &[u8], y_parity: bool) -> Option<Address> {
    let id = if y_parity { RecoveryId::One } else { RecoveryId::Zero };
    let signature = RecoverableSignature::from_compact(signature, id).ok()?;
    let digest = secp256k1::Message::from_digest(hash.0);
    let key: PublicKey = Secp256k1::verification_only().recover_ecdsa(digest, &signature).ok()?;
    keccak(&key.serialize_uncompressed()[1..]).0.last_chunk().copied().map(Address)
}

fn sender(nonce: u64, message: &Message, signature: &Signature) -> Option<Address> {
    let mut low = ecdsa::Signature::from_compact(&signature.0).ok()?;
    low.normalize_s();
    let address = recover(keccak(&encode(nonce, message, None)), &signature.0, message.y_parity);
    address.filter(|_| low.serialize_compact() == signature.0)
}

/// Reads the fields into `message`, which has its type already. Returns the nonce and the signature.
fn read(list: &Rlp<'_>, message: &mut Message) -> Option<(u64, Signature)> {
    let mut items = list.iter();
    if message.kind != Legacy {
        message.chain_id = items.next()?.as_val().ok()?;
    }
    let nonce = items.next()?.as_val().ok()?;
    if message.kind == DynamicFee {
        message.max_priority_fee = items.next()?.as_val().ok()?;
    }
    message.max_fee = items.next()?.as_val().ok()?;
    message.gas_limit = items.next()?.as_val().ok()?;
    message.to = items.next()?.as_val().ok().map(|to: H160| Address(to.0));
    message.value = items.next()?.as_val().ok()?;
    message.input = items.next()?.as_val().ok()?;
    if message.kind == Legacy {
        let v = items.next()?.as_val::<u128>().ok()?.checked_sub(35)?;
        (message.chain_id, message.y_parity) = ((v / 2).try_into().ok()?, v % 2 == 1);
    } else {
        for entry in &items.next()? {
            let keys = entry.list_at::<H256>(1).ok()?.into_iter().map(|key| Hash(key.0));
            message.access_list.push((Address(entry.val_at::<H160>(0).ok()?.0), keys.collect()));
        }
        message.y_parity = items.next()?.as_val::<u64>().ok()? == 1;
    }
    let mut number = || Some(items.next()?.as_val::<U256>().ok()?.to_h256().0);
    Some((nonce, Signature([number()?, number()?].concat().try_into().ok()?)))
}

/// The bytes that a wallet sends; without a signature, those that it signs.
pub(crate) fn encode(nonce: u64, message: &Message, signature: Option<&Signature>) -> Vec<u8> {
    let is_typed = message.kind != Legacy;
    let mut list = rlp::RlpStream::new();
    list.begin_unbounded_list();
    if is_typed {
        list.append(&message.chain_id);
    }
    list.append(&nonce);
    if message.kind == DynamicFee {
        list.append(&message.max_priority_fee);
    }
    let to = message.to.map_or(Vec::new(), |to| to.0.to_vec());
    list.append(&message.max_fee).append(&message.gas_limit).append(&to);
    list.append(&message.value).append(&message.input);
    if is_typed {
        list.begin_list(message.access_list.len());
        for (address, keys) in &message.access_list {
            let keys: Vec<H256> = keys.iter().map(|key| H256(key.0)).collect();
            list.begin_list(2).append(&H160(address.0)).append_list::<H256, _>(&keys);
        }
    }
    if let Some(Signature(bytes)) = signature {
        let (r, s) = bytes.split_at(32);
        list.append(&message.v()).append(&U256::from_big_endian(r)).append(&U256::from_big_endian(s));
    } else if !is_typed {
        list.append(&message.chain_id).append(&0u64).append(&0u64);
    }
    list.finalize_unbounded_list();
    is_typed.then_some(message.kind as u8).into_iter().chain(list.out()).collect()
}

impl Message {
    /// The number `v` of its signature.
    pub fn v(&self) -> u128 {
        u128::from(self.y_parity) + if self.kind == Legacy { 35 + 2 * u128::from(self.chain_id) } else { 0 }
    }
}
