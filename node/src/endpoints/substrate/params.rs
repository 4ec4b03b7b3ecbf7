//! The names of the methods and of their parameters.
//!
//! Rules:
//! 1. Parameters come as a list, or as an object with Substrate's names, in `snake_case` or `camelCase`. `null` stands
//!    for a parameter that is absent.
//! 2. A parameter that the method does not have is ignored, as on a Substrate node. But it is an error if it may name
//!    the method's block, because the answer would be for another block than the client meant.

use super::{errors, subtensor};
use crate::{
    api_error::quoted,
    endpoints::json_rpc::{Answer, RpcError, note},
};
use serde_json::Value;
use taonet_chain::{AccountId, Hash};

/// Substrate's methods: the name with its aliases, and the names of the parameters. `a|b` are two names of one.
const METHODS: &[(&str, &str)] = &[
    ("author_pendingExtrinsics", ""),
    ("author_submitAndWatchExtrinsic", "bytes"),
    ("author_submitExtrinsic", "extrinsic"),
    // turbobt writes `bytes` here.
    ("author_unwatchExtrinsic", "subscription|bytes"),
    ("chainSpec_v1_chainName", ""),
    ("chainSpec_v1_genesisHash", ""),
    ("chainSpec_v1_properties", ""),
    ("chain_getBlock", "hash"),
    ("chain_getBlockHash chain_getHead", "hash"),
    ("chain_getFinalizedHead chain_getFinalisedHead", ""),
    ("chain_getHeader", "hash"),
    ("chain_subscribeAllHeads", ""),
    ("chain_subscribeFinalizedHeads chain_subscribeFinalisedHeads", ""),
    ("chain_subscribeNewHeads chain_subscribeNewHead subscribe_newHead", ""),
    ("chain_unsubscribeAllHeads", "subscription"),
    ("chain_unsubscribeFinalizedHeads chain_unsubscribeFinalisedHeads", "subscription"),
    ("chain_unsubscribeNewHeads chain_unsubscribeNewHead unsubscribe_newHead", "subscription"),
    ("rpc_methods", ""),
    ("state_call state_callAt", "name bytes hash"),
    ("state_getKeys", "prefix hash"),
    ("state_getKeysPaged state_getKeysPagedAt", "prefix count start_key hash"),
    ("state_getMetadata", "hash"),
    ("state_getPairs", "prefix hash"),
    ("state_getRuntimeVersion chain_getRuntimeVersion", "hash"),
    ("state_getStorage state_getStorageAt", "key hash"),
    ("state_getStorageHash state_getStorageHashAt", "key hash"),
    ("state_getStorageSize state_getStorageSizeAt", "key hash"),
    ("state_queryStorage", "keys block hash"),
    // turbobt writes `hash` here.
    ("state_queryStorageAt", "keys at|hash"),
    ("state_subscribeRuntimeVersion chain_subscribeRuntimeVersion", ""),
    ("state_subscribeStorage", "keys"),
    ("state_unsubscribeRuntimeVersion chain_unsubscribeRuntimeVersion", "subscription"),
    ("state_unsubscribeStorage", "subscription"),
    // SDK 10 refuses to sign unless `account_nextIndex` is listed.
    ("system_accountNextIndex account_nextIndex", "account"),
    ("system_chain", ""),
    ("system_chainType", ""),
    ("system_health", ""),
    ("system_localListenAddresses", ""),
    ("system_localPeerId", ""),
    ("system_name", ""),
    ("system_nodeRoles", ""),
    ("system_peers", ""),
    ("system_properties", ""),
    ("system_reservedPeers", ""),
    ("system_syncState", ""),
    ("system_version", ""),
];

/// All methods except Ethereum's, in the form of [`METHODS`].
pub(super) fn methods() -> impl Iterator<Item = (&'static str, &'static str)> {
    METHODS.iter().copied().chain(subtensor::METHODS.iter().map(|method| (method.0, method.1)))
}

/// A request: the first name of its method, and each parameter of that method with its name.
pub(super) struct Params<'a> {
    pub(super) method: &'static str,
    pub(super) values: Vec<(&'static str, &'a Value)>,
}

impl<'a> Params<'a> {
    pub(super) fn read(request: &'a Value) -> Answer<Params<'a>> {
        let called = request["method"].as_str().unwrap_or_default();
        let found = methods().find(|(names, _)| names.split(' ').any(|name| name == called));
        let (aliases, names) = found.ok_or_else(|| errors::unknown_method(called))?;
        let wrong = |reason: String| {
            errors::params(format!("{reason}; the method is {called}({})", names.replace(' ', ", ")))
        };
        let mut values: Vec<_> = names.split_whitespace().map(|name| (name, &Value::Null)).collect();
        let ignore = |may_be_block: bool, reason: String| {
            if may_be_block && matches!(names.rsplit([' ', '|']).next(), Some("hash" | "at")) {
                return Err(wrong(reason));
            }
            note("a parameter that the method does not have is ignored");
            Ok(())
        };
        match &request["params"] {
            Value::Null => {}
            Value::Array(given) => {
                values.iter_mut().zip(given).for_each(|((_, value), given)| *value = given);
                // SDK 9 sometimes repeats the block hash at the end.
                let last = values.last().map(|(_, value)| *value);
                for extra in given.iter().skip(values.len()) {
                    if !extra.is_null() && Some(extra) != last {
                        ignore(as_hash(extra).is_some(), "there are too many parameters".to_owned())?;
                    }
                }
            }
            Value::Object(given) => {
                for (key, given) in given {
                    match values.iter_mut().find(|(name, _)| is_called(name, key)) {
                        None => ignore(!given.is_null(), format!("there is no parameter {}", quoted(key)))?,
                        Some(_) if given.is_null() => {}
                        Some((_, value)) if value.is_null() => *value = given,
                        Some((name, _)) => return Err(wrong(format!("`{name}` is given twice"))),
                    }
                }
            }
            _ => ignore(true, "`params` must be a list or an object".to_owned())?,
        }
        Ok(Params { method: aliases.split(' ').next().unwrap_or(aliases), values })
    }

    /// A parameter as `read` understands it; `None` if it is absent. `expected` describes it in the error.
    pub(super) fn optional<T>(
        &self,
        index: usize,
        expected: &str,
        read: impl FnOnce(&'a Value) -> Option<T>,
    ) -> Answer<Option<T>> {
        let given = self.values.get(index).filter(|(_, value)| !value.is_null());
        given.map(|(_, value)| read(value).ok_or_else(|| self.wrong(index, expected))).transpose()
    }

    /// Like [`Params::optional`], but the parameter must be there.
    pub(super) fn required<T>(
        &self,
        index: usize,
        expected: &str,
        read: impl FnOnce(&'a Value) -> Option<T>,
    ) -> Answer<T> {
        self.optional(index, expected, read)?.ok_or_else(|| self.wrong(index, expected))
    }

    fn wrong(&self, index: usize, expected: &str) -> RpcError {
        let name = self.values.get(index).map_or("", |(name, _)| name);
        errors::params(format!("parameter {index}, `{name}`, must be {expected}"))
    }

    pub(super) fn bytes(&self, index: usize) -> Answer<Vec<u8>> {
        self.required(index, HEX, as_bytes)
    }

    pub(super) fn optional_bytes(&self, index: usize) -> Answer<Option<Vec<u8>>> {
        self.optional(index, HEX, as_bytes)
    }

    /// The hash of a block; `None` stands for the last block.
    pub(super) fn block(&self, index: usize) -> Answer<Option<Hash>> {
        self.optional(index, "a block hash", as_hash)
    }

    pub(super) fn keys(&self, index: usize) -> Answer<Vec<Vec<u8>>> {
        self.required(index, "a list of keys, written as hex digits", |list| as_list(list, as_bytes))
    }

    pub(super) fn account(&self, index: usize) -> Answer<AccountId> {
        self.required(index, "an account, such as an SS58 address", |value| value.as_str()?.parse().ok())
    }
}

const HEX: &str = "bytes, written as hex digits";

/// Whether `key` is a spelling of the parameter that has these names.
fn is_called(names: &str, key: &str) -> bool {
    let camel_case = |name: &str| {
        let capital = |(index, word): (usize, &str)| match word.split_at_checked(1) {
            Some((first, rest)) if index > 0 => first.to_uppercase() + rest,
            _ => word.to_owned(),
        };
        name.split('_').enumerate().map(capital).collect::<String>()
    };
    names.split('|').any(|name| name == key || camel_case(name) == key)
}

fn as_bytes(value: &Value) -> Option<Vec<u8>> {
    let text = value.as_str()?;
    hex::decode(text.strip_prefix("0x").unwrap_or(text)).ok()
}

pub(super) fn as_hash(value: &Value) -> Option<Hash> {
    Hash::from_hex(value.as_str()?)
}

/// A JSON number, or a string with a decimal or hexadecimal number.
pub(super) fn as_number<T: TryFrom<u64>>(value: &Value) -> Option<T> {
    let from_text = |text: &str| match text.strip_prefix("0x") {
        Some(digits) => u64::from_str_radix(digits, 16).ok(),
        None => text.parse().ok(),
    };
    value.as_u64().or_else(|| from_text(value.as_str()?))?.try_into().ok()
}

pub(super) fn as_list<T>(value: &Value, read: fn(&Value) -> Option<T>) -> Option<Vec<T>> {
    value.as_array()?.iter().map(read).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn read(params: Value) -> Result<Value, String> {
        let request = json!({ "method": "state_getKeysPagedAt", "params": params });
        let read = Params::read(&request).map_err(|error| error.to_json().to_string())?;
        assert_eq!(read.method, "state_getKeysPaged");
        Ok(read.values.iter().map(|(_, value)| (*value).clone()).collect())
    }

    #[test]
    fn parameters_come_by_position_or_by_name() {
        for params in [
            json!(["0x01", 5, "0x02"]),
            json!(["0x01", 5, "0x02", null, null]),
            json!(["0x01", 5, "0x02", null, true]),
            json!({ "count": 5, "prefix": "0x01", "start_key": "0x02" }),
            json!({ "count": 5, "prefix": "0x01", "startKey": "0x02", "hash": null, "at": null }),
        ] {
            assert_eq!(read(params), Ok(json!(["0x01", 5, "0x02", null])));
        }
        let one = "1".repeat(64);
        let other = "2".repeat(64);
        assert!(
            read(json!(["", 5, null, one, one])).is_ok() && read(json!(["", 5, null, one, other])).is_err()
        );
    }

    #[test]
    fn a_method_without_a_block_ignores_other_parameters() {
        for params in [json!(["1".repeat(64)]), json!({ "at": 1 }), json!("")] {
            assert!(Params::read(&json!({ "method": "system_chain", "params": params })).is_ok());
        }
    }

    #[test]
    fn a_parameter_that_may_name_another_block_is_an_error() {
        for (params, reason) in [
            (json!(["0x01", 5, null, null, "1".repeat(64)]), "too many parameters"),
            (json!({ "at": "0x01" }), "there is no parameter"),
            (json!({ "startkey": "0x02" }), "state_getKeysPagedAt(prefix, count, start_key, hash)"),
            (json!({ "startKey": "0x02", "start_key": "0x03" }), "given twice"),
            (json!("0x01"), "a list or an object"),
        ] {
            let error = read(params).expect_err(reason);
            assert!(error.contains(reason) && error.contains("-32602"), "{error}");
        }
    }
}
