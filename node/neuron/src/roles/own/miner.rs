//! A miner that is an async function.

use super::{Hotkey, Result};
use crate::roles::json_text::JsonText;
use futures::{FutureExt, future::BoxFuture};
use serde::{Serialize, de::DeserializeOwned};
use std::{fmt, sync::Arc};
use taonet_chain::{
    call::Field,
    ledger::identities::{MAX_FIELD_BYTES, MAX_FIELDS},
};
use tokio::task::JoinSet;

/// The longest commitment that the official SDK reads as a plain one.
const MAX_RAW_BYTES: usize = 128;

/// A validator's question. The miner has checked its signature, and that the validator has a permit.
///
/// ```
/// use taonet_neuron::{Request, Result};
///
/// async fn shout(request: Request<String>) -> Result<String> {
///     println!("{} asks at block {}", request.validator, request.block);
///     Ok(request.question.to_uppercase())
/// }
/// ```
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Request<Q> {
    /// The question.
    pub question: Q,
    /// Who asks.
    pub validator: Hotkey,
    /// The last block that the miner has seen.
    pub block: u64,
}

type Answer = dyn Fn(Request<JsonText>) -> BoxFuture<'static, Result<JsonText, Failure>> + Send + Sync;
type Commit = dyn Fn(u64) -> BoxFuture<'static, Result<Vec<u8>>> + Send + Sync;

/// Why a miner has no answer.
pub(crate) enum Failure {
    /// The question does not have the type that the miner takes.
    Question(serde_json::Error),
    /// The author's function has failed or panicked.
    Miner(String),
}

/// A way to answer questions.
///
/// ```
/// use taonet_neuron::{Miner, Request};
///
/// let miner = Miner::new(async |_: Request<()>| Ok(tokio::fs::read_to_string("model.json").await?))
///     .commitment(async |_block| Ok(tokio::fs::read("model.sha256").await?));
/// ```
#[derive(Clone)]
#[must_use]
pub struct Miner {
    answer: Arc<Answer>,
    commit: Option<Arc<Commit>>,
}

impl Miner {
    /// A miner that calls `answer` for each question, concurrently, each in a task of its own. To share state between
    /// questions, let a closure capture an [`Arc`].
    ///
    /// The task is cancelled when the validator stops waiting. An error or a panic goes to the miner's log, and the
    /// validator learns only that there was one.
    pub fn new<Q, A, F>(answer: impl Fn(Request<Q>) -> F + Send + Sync + 'static) -> Miner
    where
        Q: DeserializeOwned,
        A: Serialize,
        F: Future<Output = Result<A>> + Send + 'static,
    {
        let answer = move |Request { question, validator, block }| {
            let answering =
                JsonText::read(&question).map(|question| answer(Request { question, validator, block }));
            async move {
                let answer = answering.map_err(Failure::Question)?.await;
                let json = answer.and_then(|answer| Ok(JsonText::of(&answer)?));
                json.map_err(|error| Failure::Miner(error.to_string()))
            }
            .boxed()
        };
        Miner { answer: Arc::new(answer), commit: None }
    }

    /// Lets the miner publish a commitment of up to 1,536 bytes. `commit` is called with each new block, and its result
    /// is published whenever it differs from the one on the chain. An empty result publishes nothing.
    pub fn commitment<C, F>(mut self, commit: impl Fn(u64) -> F + Send + Sync + 'static) -> Miner
    where
        C: Into<Vec<u8>>,
        F: Future<Output = Result<C>> + Send + 'static,
    {
        self.commit = Some(Arc::new(move |block| commit(block).map(|data| Ok(data?.into())).boxed()));
        self
    }

    pub(crate) async fn answer(&self, request: Request<JsonText>) -> Result<JsonText, Failure> {
        let answer = Arc::clone(&self.answer);
        in_task(async move { answer(request).await }).await.map_err(Failure::Miner)?
    }

    /// The commitment that the miner wants on the chain after this block. It is empty if there is none.
    pub(crate) async fn commit(&self, block: u64) -> Result<Vec<Field>> {
        let Some(commit) = self.commit.clone() else { return Ok(Vec::new()) };
        let data = in_task(async move { commit(block).await }).await??;

        let limit = MAX_FIELDS * MAX_FIELD_BYTES;
        if data.len() > limit {
            return Err(
                format!("it has {} bytes, and the limit is {limit}; commit to a hash", data.len()).into()
            );
        }
        let field = if data.len() <= MAX_RAW_BYTES { Field::Raw } else { Field::BigRaw };
        Ok(data.chunks(MAX_FIELD_BYTES).map(|part| field(part.to_vec())).collect())
    }
}

/// Runs `work` in a task that ends with this future. A panic becomes an error.
async fn in_task<T: Send + 'static>(work: impl Future<Output = T> + Send + 'static) -> Result<T, String> {
    let mut task = JoinSet::from_iter([work]);
    task.join_next().await.ok_or("the task is gone")?.map_err(|error| error.to_string())
}

impl fmt::Debug for Miner {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Miner").field("commits", &self.commit.is_some()).finish_non_exhaustive()
    }
}
