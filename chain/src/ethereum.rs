//! The types of Ethereum that calls and events contain. [`contracts`](crate::contracts) has their rules.

pub(crate) mod envelope;

use crate::{AccountId, Hash};
use blake2::{Blake2b, digest::consts::U32};
use borsh::{BorshDeserialize, BorshSerialize};
use serde::{Serialize, Serializer};
use sha3::{Digest, Keccak256};
use std::fmt;

/// The gas that pays for one unit of cost.
pub const GAS_PER_COST: u64 = 50;

/// A TAO has 18 decimals for Ethereum's tools, and 9 in the ledger.
pub const WEI_PER_RAO: u64 = 1_000_000_000;

/// The chain id of development networks whose genesis names none.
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
    /// The account that holds its TAO and stake, as on the public network.
    pub fn account(&self) -> AccountId {
        AccountId(Blake2b::<U32>::new_with_prefix("evm:").chain_update(self.0).finalize().into())
    }

    /// Reads `0x` and 40 hex digits. Letters in both cases must be the checksum of EIP-55.
    pub fn from_hex(text: &str) -> Option<Address> {
        let digits = text.strip_prefix("0x")?;
        let address = Address(hex::decode(digits).ok()?.try_into().ok()?);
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

/// The format in which a transaction is signed, in the order of Ethereum's numbers.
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

/// The fields of an Ethereum transaction, besides its nonce and the numbers of its signature. Amounts are in wei.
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
    /// The most that it pays for a gas above the base price.
    pub max_priority_fee: u128,
    pub access_list: Vec<(Address, Vec<Hash>)>,
    pub y_parity: bool,
}

/// Keccak-256, the hash of Ethereum.
pub fn keccak(bytes: &[u8]) -> Hash {
    Hash(Keccak256::digest(bytes).into())
}

/// Serializes bytes as `0x` and hex digits.
pub(crate) fn as_hex<S: Serializer>(bytes: &[u8], serializer: S) -> Result<S::Ok, S::Error> {
    serializer.collect_str(&format_args!("0x{}", hex::encode(bytes)))
}
