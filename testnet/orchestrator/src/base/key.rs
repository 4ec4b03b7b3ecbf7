//! Derives keys from secret URIs such as `//Alice`. Each URI has two: taonet's ed25519 key, and the official SDK's
//! sr25519 key.

use std::{cell::RefCell, collections::BTreeMap};
use taonet_chain::{AccountId, Keypair, Sr25519Keypair};

/// A key as wallets store it.
#[derive(Clone)]
pub(crate) struct Key {
    pub(crate) account: AccountId,
    pub(crate) secret: Vec<u8>,
    pub(crate) seed: [u8; 32],
}

/// When a thread has cached this many keys, it starts afresh.
const CACHED_KEYS: usize = 16_384;

thread_local! {
    /// The keys derived so far. A start needs each key of each neuron many times.
    static DERIVED: RefCell<BTreeMap<(String, bool), Key>> = const { RefCell::new(BTreeMap::new()) };
}

/// The key of a URI: the SDK's sr25519 key if `of_sdk` is set, and otherwise the ed25519 key.
pub(crate) fn of_uri(uri: &str, of_sdk: bool) -> Result<Key, taonet_chain::KeyError> {
    let entry = (uri.to_owned(), of_sdk);
    if let Some(key) = DERIVED.with_borrow(|keys| keys.get(&entry).cloned()) {
        return Ok(key);
    }

    let key = derive(uri, of_sdk)?;
    DERIVED.with_borrow_mut(|keys| {
        if keys.len() >= CACHED_KEYS {
            keys.clear();
        }
        keys.insert(entry, key.clone());
    });
    Ok(key)
}

fn derive(uri: &str, of_sdk: bool) -> Result<Key, taonet_chain::KeyError> {
    if of_sdk {
        let key = Sr25519Keypair::from_uri(uri)?;
        return Ok(Key { account: key.account(), secret: key.secret().to_vec(), seed: key.seed() });
    }

    let key = Keypair::from_uri(uri)?;
    Ok(Key { account: key.account(), secret: key.seed().to_vec(), seed: key.seed() })
}

/// The ed25519 account of a URI, which is the account that `taonet` uses.
pub(crate) fn account(uri: &str) -> Result<AccountId, taonet_chain::KeyError> {
    Ok(of_uri(uri, false)?.account)
}
