//! Serialization of taonet's own data types, which cannot fail.
//!
//! Serializers return a `Result` because a writer can fail, and because some values have no form in their format. In
//! memory, these are the failures:
//!
//! | format | fails for |
//! |---|---|
//! | Borsh | a float that is NaN, a collection of zero-sized items, a collection of more than `u32::MAX` items |
//! | JSON text | a map whose keys are not text or numbers, a path that is not UTF-8 |
//! | a JSON value, as from `json!` | the same as JSON text, and an integer of more than 64 bits |
//! | TOML | the same as JSON text, and `None` in a list |
//!
//! Use this module for a type that has none of these. A failure is then a bug in that type, and panics: carrying on
//! with empty bytes would hash, store or print the wrong thing. For a type with a path, or a type that a user defines,
//! return the error instead.

use borsh::BorshSerialize;
use std::fmt::Display;

/// The Borsh encoding of a value.
pub fn to_borsh(value: &impl BorshSerialize) -> Vec<u8> {
    expect_serialized(borsh::to_vec(value))
}

/// Unwraps the result of a serialization that cannot fail.
#[track_caller]
#[allow(clippy::panic, reason = "no input can cause it, as the module's documentation explains")]
pub fn expect_serialized<T>(result: Result<T, impl Display>) -> T {
    match result {
        Ok(serialized) => serialized,
        Err(error) => panic!("failed to serialize a value: {error}"),
    }
}
