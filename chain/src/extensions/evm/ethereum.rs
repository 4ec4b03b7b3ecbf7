//! Ethereum's addresses and transactions, and the encoding in which wallets sign a transaction.
//! [`contracts`](crate::contracts) executes the transactions.
//!
//! Rules:
//! 1. A block stores an Ethereum transaction in three parts: the [`Message`], the nonce, and the signature (`r` and
//!    `s`). The message includes the sender's address, so decoding a block needs no key recovery. To check the
//!    signature, a node re-encodes the message exactly as the wallet did.
//! 2. Transactions are not malleable: nobody can derive a second valid transaction from a signed one. The value `s`
//!    must be in the lower half of its range (EIP-2). Fields that the signature does not cover must be zero or empty.

use self::TransactionType::{AccessList, DynamicFee, Legacy};
use crate::{AccountId, DecodeError, Hash, Signature};
use blake2::{Blake2b, digest::consts::U32};
use borsh::{BorshDeserialize, BorshSerialize};
use evm::uint::{H160, H256, U256, U256Ext};
use rlp::Rlp;
use secp256k1::{
    SecretKey,
    ecdsa::{self, RecoverableSignature, RecoveryId},
};
use serde::{Serialize, Serializer};
use sha3::{Digest, Keccak256};
use std::fmt;

/// The amount of gas that equals one unit of *cost*, this chain's measure of the work of a call.
pub const GAS_PER_COST: u64 = 50;

/// The number of wei in one RAO. TAO has 18 decimals in Ethereum tools, and 9 decimals in the ledger.
pub const WEI_PER_RAO: u64 = 1_000_000_000;

/// The chain id of development networks whose genesis does not set a chain id.
pub const DEV_CHAIN_ID: u64 = 1337;

/// The first two development accounts of Hardhat and Foundry: address and secret key. Everybody knows these keys.
pub const DEV_KEYS: [(&str, &str); 2] = [
    (
        "0xf39Fd6e51aad88F6F4ce6aB8827279cffFb92266",
        "0xac0974bec39a17e36ba4a6b4d238ff944bacb478cbed5efcae784d7bf4f2ff80",
    ),
    (
        "0x70997970C51812dc3A010C7d01b50e0d17dc79C8",
        "0x59c6995e998f97a5a0044966f0945389dc9e86dae88c7a8412f4603b6b78690d",
    ),
];

/// The address of an Ethereum key or of a contract.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, BorshSerialize, BorshDeserialize)]
pub struct Address(pub [u8; 20]);

impl Address {
    /// The account that holds this address's TAO and stake. The mapping is the same as on mainnet.
    pub fn account(&self) -> AccountId {
        AccountId(Blake2b::<U32>::new_with_prefix("evm:").chain_update(self.0).finalize().into())
    }

    /// The address from which `account` can withdraw TAO: its first 20 bytes.
    pub fn for_deposits(account: &AccountId) -> Address {
        Address(account.0.first_chunk().copied().unwrap_or_default())
    }

    /// Reads `0x` and 40 hex digits. If the text mixes upper and lower case, it must have a valid EIP-55 checksum.
    pub fn from_hex(text: &str) -> Option<Address> {
        let digits = text.strip_prefix("0x")?;
        let address = Address(hex::decode(digits).ok()?.try_into().ok()?);

        // In EIP-55, a letter is in upper case if the digit at its place in the address's hash is 8 or more.
        let checksum = hex::encode(keccak(digits.to_lowercase().as_bytes()).0);
        let fits =
            |(digit, sum): (u8, u8)| digit.is_ascii_digit() || digit.is_ascii_uppercase() == (sum >= b'8');
        let has_one_case = digits == digits.to_lowercase() || digits == digits.to_uppercase();
        (has_one_case || digits.bytes().zip(checksum.bytes()).all(fits)).then_some(address)
    }
}

impl fmt::Display for Address {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "0x{}", hex::encode(self.0))
    }
}

impl Serialize for Address {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

/// The format in which a transaction is signed. The variants are Ethereum's transaction types 0, 1 and 2.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub enum TransactionType {
    /// EIP-155.
    #[default]
    Legacy,
    /// EIP-2930.
    AccessList,
    /// EIP-1559.
    DynamicFee,
}

/// The fields of an Ethereum transaction, except the nonce and the signature's `r` and `s`. Amounts are in wei.
#[derive(Clone, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
#[allow(missing_docs)]
pub struct Message {
    pub kind: TransactionType,
    pub chain_id: u64,
    pub from: Address,
    /// `None` creates a contract.
    pub to: Option<Address>,
    pub value: u128,
    pub input: Vec<u8>,
    pub gas_limit: u64,
    /// The highest price of gas that the sender accepts.
    pub max_fee: u128,
    /// The most that the sender pays above the base price, per unit of gas.
    pub max_priority_fee: u128,
    pub access_list: Vec<(Address, Vec<Hash>)>,
    pub y_parity: bool,
}

impl Message {
    /// The `v` value of the message's signature.
    pub fn v(&self) -> u128 {
        u128::from(self.y_parity) + if self.kind == Legacy { 35 + 2 * u128::from(self.chain_id) } else { 0 }
    }
}

/// Keccak-256, the hash of Ethereum.
pub fn keccak(bytes: &[u8]) -> Hash {
    Hash(Keccak256::digest(bytes).into())
}

/// Serializes bytes as `0x` and hex digits.
pub(crate) fn as_hex<S: Serializer>(bytes: &[u8], serializer: S) -> Result<S::Ok, S::Error> {
    serializer.collect_str(&format_args!("0x{}", hex::encode(bytes)))
}

/// The three parts in which a block stores an Ethereum transaction.
pub(crate) struct SignedMessage {
    pub(crate) nonce: u64,
    pub(crate) message: Message,
    pub(crate) signature: Signature,
}

/// Decodes a raw transaction from a wallet.
pub(crate) fn decode(bytes: &[u8]) -> Result<SignedMessage, DecodeError> {
    // A typed transaction begins with its type. A legacy one begins with the header of an RLP list.
    let (kind, list) = match bytes {
        [1, list @ ..] => (AccessList, list),
        [2, list @ ..] => (DynamicFee, list),
        [..0x80, ..] => return Err(DecodeError::EthereumType),
        _ => (Legacy, bytes),
    };

    let mut message = Message { kind, ..Message::default() };
    let (nonce, signature) = read(&Rlp::new(list), &mut message).ok_or(DecodeError::Rlp)?;

    // Accept only the canonical encoding, because the signature is later checked on the re-encoded message.
    if encode(nonce, &message, Some(&signature)) != bytes {
        return Err(DecodeError::Rlp);
    }

    message.from = sender(nonce, &message, &signature).ok_or(DecodeError::EthereumSignature)?;
    Ok(SignedMessage { nonce, message, signature })
}

/// Signs a message as a wallet does, and returns the raw transaction; `None` if `secret` is not a valid key.
pub fn sign(secret: [u8; 32], nonce: u64, mut message: Message) -> Option<Vec<u8>> {
    let digest = secp256k1::Message::from_digest(keccak(&encode(nonce, &message, None)).0);
    let key = SecretKey::from_secret_bytes(secret).ok()?;
    let (id, signature) = RecoverableSignature::sign_ecdsa_recoverable(digest, &key).serialize_compact();
    message.y_parity = id == RecoveryId::One;
    Some(encode(nonce, &message, Some(&Signature(signature))))
}

/// Signs a hash as a wallet does. Returns the key's address, and `r`, `s` and `v`; `None` for an invalid key.
pub(crate) fn sign_hash(secret: [u8; 32], hash: Hash) -> Option<(Address, Vec<u8>)> {
    let digest = secp256k1::Message::from_digest(hash.0);
    let key = SecretKey::from_secret_bytes(secret).ok()?;
    let (id, signature) = RecoverableSignature::sign_ecdsa_recoverable(digest, &key).serialize_compact();
    let y_parity = id == RecoveryId::One;
    Some((recover(hash, &signature, y_parity)?, [&signature[..], &[27 + u8::from(y_parity)]].concat()))
}

/// Whether `message.from` made this signature. Also checks that the fields that are unused in this transaction type are
/// zero or empty.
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
    let key = signature.recover_ecdsa(digest).ok()?;
    keccak(&key.serialize_uncompressed()[1..]).0.last_chunk().copied().map(Address)
}

fn sender(nonce: u64, message: &Message, signature: &Signature) -> Option<Address> {
    // A signature whose `s` is in the upper half is refused (rule 2).
    let mut low = ecdsa::Signature::from_compact(&signature.0).ok()?;
    low.normalize_s();
    let address = recover(keccak(&encode(nonce, message, None)), &signature.0, message.y_parity);
    address.filter(|_| low.serialize_compact() == signature.0)
}

/// Reads the fields into `message`, whose `kind` must be set already. Returns the nonce and the signature.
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

    // A legacy transaction packs the chain id into `v` (EIP-155).
    if message.kind == Legacy {
        let v = items.next()?.as_val::<u128>().ok()?.checked_sub(35)?;
        message.chain_id = (v / 2).try_into().ok()?;
        message.y_parity = v % 2 == 1;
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

/// Encodes a transaction in RLP. With a signature, the result is the raw transaction that a wallet sends. Without a
/// signature, the result is the payload that the wallet signs.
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
