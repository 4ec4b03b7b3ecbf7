//! Accounts and signatures.
//!
//! Nobody opens an account on a blockchain. You pick a secret key, and the public key that belongs to it is your
//! account. Only the secret key can sign a message, but anybody can check the signature against the account.
//!
//! Here each secret key is the hash of a name, so you can act as anybody. A real key is 32 random bytes.

use crate::{encode, genesis, hash};
use borsh::{BorshDeserialize, BorshSerialize};
use ed25519_dalek::{Signer, SigningKey, VerifyingKey};
use std::{fmt, str::FromStr};

/// An Ed25519 signature.
pub type Signature = [u8; 64];

/// A secret key.
#[derive(Clone, Debug)]
pub struct Key(pub SigningKey);

impl Key {
    /// The key of `name`.
    pub fn named(name: &str) -> Key {
        Key(SigningKey::from_bytes(&hash(&name)))
    }

    /// The account that this key controls.
    pub fn account(&self) -> Account {
        Account(self.0.verifying_key().to_bytes())
    }

    /// Signs the bytes of `message`.
    pub fn sign(&self, message: &impl BorshSerialize) -> Signature {
        self.0.sign(&encode(message)).to_bytes()
    }
}

/// A public key. Bittensor gives each participant two: a coldkey for the money, and a hotkey for the work. Here one key
/// does both.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, BorshSerialize, BorshDeserialize)]
pub struct Account(pub [u8; 32]);

impl Account {
    /// The account of `name`.
    pub fn named(name: &str) -> Account {
        Key::named(name).account()
    }

    /// Whether this account's key made `signature` for exactly this `message`.
    pub fn has_signed(&self, message: &impl BorshSerialize, signature: &Signature) -> bool {
        // Not all 32 bytes are a public key.
        let Ok(key) = VerifyingKey::from_bytes(&self.0) else { return false };
        key.verify_strict(&encode(message), &signature.into()).is_ok()
    }
}

// The rest lets people read and type names instead of bytes.

impl fmt::Display for Account {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let name = genesis::names().into_iter().find(|name| Account::named(name) == *self);
        f.pad(name.unwrap_or("stranger"))
    }
}

/// A name that the genesis does not have. It is probably a typing error.
#[derive(Debug, thiserror::Error)]
#[error("nobody has this name; use one of {}", genesis::names().join(", "))]
pub struct UnknownName;

impl FromStr for Key {
    type Err = UnknownName;

    fn from_str(name: &str) -> Result<Key, UnknownName> {
        if genesis::names().contains(&name) { Ok(Key::named(name)) } else { Err(UnknownName) }
    }
}

impl FromStr for Account {
    type Err = UnknownName;

    fn from_str(name: &str) -> Result<Account, UnknownName> {
        Ok(Key::from_str(name)?.account())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_signature_fits_one_account_and_one_message() {
        let signature = Key::named("alice").sign(&"yes");

        assert!(Account::named("alice").has_signed(&"yes", &signature));
        assert!(!Account::named("alice").has_signed(&"no", &signature));
        assert!(!Account::named("bob").has_signed(&"yes", &signature));
    }

    #[test]
    fn an_account_is_read_and_shown_as_its_name() {
        assert_eq!(Account::from_str("bob").unwrap().to_string(), "bob");
        assert!(Account::from_str("bop").unwrap_err().to_string().contains("alice, bob"));
    }
}
