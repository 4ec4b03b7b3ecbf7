//! Reads the arguments of Ethereum's methods. An irregular form that has only one meaning is accepted, with a
//! [`note`]. Anything else that is not understood is an error.
//!
//! Like subtensor's nodes, the endpoint also takes a quantity as a JSON number or with leading zeros.

use crate::endpoints::json_rpc::{Answer, RpcError, note};
use serde_json::Value;
use taonet_chain::{Hash, contracts::Address};

/// The `N` parameters of a request. Those that the client left out at the end are `null`.
pub(super) fn take<const N: usize>(params: &Value) -> Answer<[&Value; N]> {
    match params {
        Value::Array(list) if list.len() > N => note(SURPLUS),
        Value::Array(_) | Value::Null => {}
        Value::Object(named) if named.is_empty() => {}
        _ if N == 0 => note(SURPLUS),
        _ => {
            return Err(RpcError::params("Ethereum methods take positional arguments; pass a list"));
        }
    }
    Ok(std::array::from_fn(|index| &params[index]))
}

const SURPLUS: &str = "ignoring an unexpected argument";

/// The fields `names` of an object. `what` is the object's name in an error.
pub(super) fn fields<'a, const N: usize>(
    value: &'a Value,
    what: &str,
    names: [&str; N],
) -> Answer<[&'a Value; N]> {
    require(value.is_object() || value.is_null(), &format!("{what} must be an object"))?;
    if has_other_fields(value, &names) {
        note("ignoring an unknown field in a transaction, filter or block");
    }
    Ok(names.map(|name| &value[name]))
}

/// Whether an object has a field other than `names` that is not `null`.
pub(super) fn has_other_fields(value: &Value, names: &[&str]) -> bool {
    let mut all = value.as_object().into_iter().flatten();
    all.any(|(name, value)| !value.is_null() && !names.contains(&name.as_str()))
}

/// Fails with the message `otherwise`, unless the condition holds.
pub(super) fn require(holds: bool, otherwise: &str) -> Answer<()> {
    if holds { Ok(()) } else { Err(RpcError::params(otherwise)) }
}

/// Reads a value that may be `null`.
pub(super) fn optional<T>(value: &Value, read: impl Fn(&Value) -> Answer<T>) -> Answer<Option<T>> {
    if value.is_null() { Ok(None) } else { read(value).map(Some) }
}

/// The items of a list. `null` counts as an empty list, and another value as a list of one.
pub(super) fn list<T>(value: &Value, read: impl Fn(&Value) -> Answer<T>) -> Answer<Vec<T>> {
    match value {
        Value::Array(items) => items.iter().map(read).collect(),
        single => optional(single, read).map(Vec::from_iter),
    }
}

/// Reads the flag that asks for whole transactions. `null` means `false`.
pub(super) fn flag(value: &Value) -> Answer<bool> {
    let text = "the second argument must be true for full transactions, or false for their hashes";
    require(value.is_boolean() || value.is_null(), text)?;
    Ok(*value == true)
}

/// The hex digits of a string that begins with `0x`; `None` for any other value.
fn digits(value: &Value) -> Option<&str> {
    let digits = value.as_str()?.strip_prefix("0x")?;
    digits.bytes().all(|digit| digit.is_ascii_hexdigit()).then_some(digits)
}

/// Decodes hex digits, with or without `0x`. `otherwise` is the error message.
fn decoded<T: TryFrom<Vec<u8>>>(value: &Value, otherwise: &str) -> Answer<T> {
    let bytes = digits(value).or(value.as_str()).and_then(|digits| hex::decode(digits).ok());
    if bytes.is_some() && digits(value).is_none() {
        note("accepting hex digits without the 0x prefix");
    }
    bytes.and_then(|bytes| bytes.try_into().ok()).ok_or_else(|| RpcError::params(otherwise))
}

pub(super) fn bytes(value: &Value) -> Answer<Vec<u8>> {
    decoded(value, "byte data must be 0x followed by an even number of hex digits")
}

pub(super) fn address(value: &Value) -> Answer<Address> {
    decoded(value, "an address must be 0x followed by 40 hex digits").map(Address)
}

pub(super) fn hash(value: &Value) -> Answer<Hash> {
    // web3.py 7 leaves out the `0x`. Only a whole hash is unambiguous without it.
    if let Ok(bytes) = decoded(value, "") {
        return Ok(Hash(bytes));
    }

    let hash = slot(value).map_err(|_| {
        RpcError::params("a hash, topic or 32-byte value must be 0x followed by 64 hex digits")
    })?;
    if digits(value).is_some_and(|digits| digits.len() < 64) {
        note("a hash, topic or 32-byte value with fewer than 64 hex digits is padded with leading zeros");
    }
    Ok(hash)
}

/// The index of a storage word, which may lack its leading zeros.
pub(super) fn slot(value: &Value) -> Answer<Hash> {
    let digits = digits(value).filter(|digits| !digits.is_empty());
    let slot = digits.and_then(|digits| Hash::from_hex(&format!("{digits:0>64}")));
    slot.ok_or_else(|| RpcError::params("a storage key must be 0x followed by 1 to 64 hex digits"))
}

/// Reads a JSON number, or `0x` and hex digits.
pub(super) fn number<T: TryFrom<u128>>(value: &Value) -> Answer<T> {
    let from_text = || u128::from_str_radix(digits(value)?, 16).ok();
    let number = value.as_u64().map(u128::from).or_else(from_text).and_then(|number| number.try_into().ok());

    let bits = 8 * size_of::<T>();
    number.ok_or_else(|| {
        RpcError::params(format!("a number must be 0x followed by hex digits, and fit in {bits} bits"))
    })
}

/// How a request names a block.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Block {
    Earliest,
    /// Also `safe` and `finalized`.
    Latest,
    /// The next block. Its state is that of the last block.
    Pending,
    Number(u64),
    Hash(Hash),
}

impl Block {
    /// Reads a number or a tag.
    fn numbered(value: &Value) -> Answer<Block> {
        let text = "a block number must be 0x followed by at most 16 hex digits, or earliest, latest, safe, \
            finalized or pending";
        match value.as_str() {
            Some("earliest") => Ok(Block::Earliest),
            Some("latest" | "safe" | "finalized") => Ok(Block::Latest),
            Some("pending") => Ok(Block::Pending),
            // `0x` and 64 digits are a hash, even if the value would fit a number.
            Some(hash) if hash.len() == 66 => Err(RpcError::params(text)),
            _ => number(value).map(Block::Number).map_err(|_| RpcError::params(text)),
        }
    }

    /// Reads a hash.
    pub(super) fn hashed(value: &Value) -> Answer<Block> {
        hash(value).map(Block::Hash)
    }

    /// Reads a number, a tag, a hash or an object of EIP-1898. The default is the last block.
    pub(super) fn any(value: &Value) -> Answer<Block> {
        match value {
            Value::Null => Ok(Block::Latest),
            Value::String(text) if text.len() == 66 => Block::hashed(value),
            Value::Object(_) => {
                let names = ["blockNumber", "blockHash", "requireCanonical"];
                let [number, hash, canonical] = fields(value, "a block", names)?;
                // A node keeps only canonical blocks, so both values mean the same.
                require(
                    canonical.is_null() || canonical.is_boolean(),
                    "requireCanonical must be true or false",
                )?;
                require(number.is_null() != hash.is_null(), "specify either blockNumber or blockHash")?;
                if hash.is_null() { Block::numbered(number) } else { Block::hashed(hash) }
            }
            _ => Block::numbered(value),
        }
    }
}
