//! The ids of the transactions that an account has lately signed on this computer.
//!
//! A node that restarts forgets its mempool, and hands out a nonce again. A second command with the same call would
//! then sign the bytes that the first one is still waiting for, and both would take one receipt for their own.
//!
//! Rules:
//! 1. The ids are in a file beside the signer's lock, which also keeps its writers apart.
//! 2. Each signer holds a shared lock on that file, so that it is not removed while a receipt is awaited.
//! 3. If the file cannot be written, nothing is remembered.

use super::signer_lock::path_of;
use serde::{Deserialize, Serialize};
use std::{fs::File, os::unix::fs::FileExt, time::SystemTime};
use taonet_chain::{AccountId, Hash};

/// How many ids are remembered.
const MAX_IDS: usize = 128;

/// More than the size of that many entries.
const MAX_BYTES: usize = MAX_IDS * 256;

pub(super) struct SignedIds(File);

#[derive(Serialize, Deserialize)]
pub(super) struct SignedId {
    pub(super) id: String,
    /// The id of the network, if the client knows it. Copies of a network have the same genesis.
    pub(super) network: Option<String>,
    pub(super) branch: u32,
}

impl SignedId {
    fn may_be(&self, other: &SignedId) -> bool {
        let networks = self.network.as_ref().zip(other.network.as_ref());
        self.id == other.id
            && self.branch == other.branch
            && networks.is_none_or(|(own, theirs)| own == theirs)
    }
}

impl SignedIds {
    /// Opens the file of an account on the networks with this genesis.
    pub(super) fn open(genesis: &Hash, account: &AccountId) -> Option<SignedIds> {
        let path = path_of(genesis, account).ok()?.with_extension("ids");
        let file = File::options().read(true).write(true).create(true).truncate(false).open(path).ok()?;

        // Whoever has locked the file in order to remove it looks at its age once more.
        let _ = file.set_modified(SystemTime::now());
        let _ = file.try_lock_shared();
        Some(SignedIds(file))
    }

    /// Remembers an id, and returns whether it is new.
    pub(super) fn insert(&self, new: SignedId) -> bool {
        let mut bytes = vec![0; MAX_BYTES];
        let length = self.0.read_at(&mut bytes, 0).unwrap_or(0);
        let mut all: Vec<SignedId> = serde_json::from_slice(&bytes[..length]).unwrap_or_default();
        if all.iter().any(|old| old.may_be(&new)) {
            return false;
        }

        all.insert(0, new);
        all.truncate(MAX_IDS);
        if let Ok(bytes) = serde_json::to_vec(&all) {
            let _ = self.0.write_all_at(&bytes, 0).and_then(|()| self.0.set_len(bytes.len() as u64));
        }
        true
    }
}
