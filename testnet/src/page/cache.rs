//! Keeps recent answers about blocks and epochs, so that thirty pages cost little more than one.
//!
//! Rules:
//! 1. The key of an answer has the hash of the last block that it covers. So nothing of a reverted chain is served.
//! 2. An answer also has names, which are not on the chain and can change. So it expires after [`MAX_AGE`].

use super::read::Live;
use std::{
    collections::VecDeque,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::{Duration, Instant},
};
use taonet_api::Client;
use taonet_node::page::Request;
use tokio::{task::spawn_blocking, time::timeout};

const MAX_AGE: Duration = Duration::from_secs(30);
const MAX_ANSWERS: usize = 1_000;
const MAX_BYTES: usize = 32 << 20;

/// How long a node may take to tell a hash. After that, the request does without the cache.
const HASH_TIME: Duration = Duration::from_millis(500);

#[derive(Default)]
pub(super) struct Cache {
    /// The oldest comes first.
    answers: Mutex<VecDeque<Answer>>,
    /// The connection on which hashes are asked for. Choosing a node takes much longer than asking it.
    client: Mutex<Option<Client>>,
}

#[derive(PartialEq, Eq)]
pub(super) struct Key {
    path: String,
    query: String,
    block_hash: String,
}

struct Answer {
    key: Key,
    read_at: Instant,
    json: String,
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

impl Cache {
    /// The key of a request whose last block has this height. `None` if no node tells that block's hash; reading the
    /// answer will then report why.
    pub(super) async fn key(&self, live: &Arc<Live>, request: &Request, height: u64) -> Option<Key> {
        let block_hash = timeout(HASH_TIME, self.block_hash(live, height)).await.ok().flatten();
        if block_hash.is_none() {
            // The node may be paused, or have fallen behind. The next request chooses one again.
            *lock(&self.client) = None;
        }
        Some(Key { path: request.path.clone(), query: request.query.clone(), block_hash: block_hash? })
    }

    async fn block_hash(&self, live: &Arc<Live>, height: u64) -> Option<String> {
        let known = lock(&self.client).clone();
        let client = if let Some(client) = known {
            client
        } else {
            let live = Arc::clone(live);
            let endpoint = spawn_blocking(move || live.endpoint()).await.ok()?.ok()?;
            let client = endpoint.connect().await.ok()?;
            lock(&self.client).insert(client).clone()
        };

        Some(client.block_at(height).await.ok()?.hash)
    }

    pub(super) fn get(&self, key: &Key) -> Option<String> {
        let mut answers = lock(&self.answers);
        answers.retain(|answer| answer.read_at.elapsed() < MAX_AGE);
        answers.iter().find(|answer| answer.key == *key).map(|answer| answer.json.clone())
    }

    pub(super) fn insert(&self, key: Key, json: String) {
        let mut answers = lock(&self.answers);
        answers.push_back(Answer { key, read_at: Instant::now(), json });
        while answers.len() > MAX_ANSWERS
            || answers.iter().map(|answer| answer.json.len()).sum::<usize>() > MAX_BYTES
        {
            answers.pop_front();
        }
    }
}
