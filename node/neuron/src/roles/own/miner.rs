//! A miner that is an async function.

use super::{Hotkey, Result, thread::on_thread};
use crate::roles::json_text::JsonText;
use futures::{FutureExt, future::LocalBoxFuture};
use serde::{Serialize, de::DeserializeOwned};
use std::{fmt, sync::Arc};
use taonet_chain::{
    call::Field,
    ledger::identities::{MAX_FIELD_BYTES, MAX_FIELDS},
};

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

impl<Q> Request<Q> {
    /// A request for a unit test of a miner's function. Its validator and its block are zero until you set them.
    pub fn new(question: Q) -> Request<Q> {
        Request { question, validator: Hotkey::default(), block: 0 }
    }
}

/// An author's async function, without its types.
type Function<In, Out> = Arc<dyn Fn(In) -> LocalBoxFuture<'static, Out> + Send + Sync>;
type Answer = Function<Request<JsonText>, Result<JsonText, Failure>>;
type Commit = Function<u64, Result<Vec<u8>>>;

fn function<In: 'static, Out: 'static>(
    call: impl AsyncFn(In) -> Out + Send + Sync + 'static,
) -> Function<In, Out> {
    let call = Arc::new(call);
    Arc::new(move |input| {
        let call = Arc::clone(&call);
        async move { (*call)(input).await }.boxed_local()
    })
}

/// Why a miner has no answer.
pub(crate) enum Failure {
    /// The question does not have the type that the miner takes.
    Question(serde_json::Error),
    /// The author's function has failed or panicked.
    Miner(String),
}

/// A way to answer questions.
///
/// Questions are answered concurrently, each on a thread of its own, so an answer may compute or block. When the
/// validator stops waiting, the answer is cancelled at its next `await`. An error or a panic goes to the miner's log,
/// and the validator learns only that there was one.
///
/// ```
/// use std::sync::atomic::{AtomicU64, Ordering};
/// use taonet_neuron::{Hotkey, Miner, Request, Result};
///
/// async fn start(hotkey: Hotkey) -> Result<AtomicU64> {
///     println!("{hotkey} starts");
///     Ok(AtomicU64::new(0))
/// }
///
/// /// Stores a number, and returns the one before.
/// async fn swap(request: Request<u64>, stored: &AtomicU64) -> Result<u64> {
///     Ok(stored.swap(request.question, Ordering::SeqCst))
/// }
///
/// let miner = Miner::with_state(start, swap);
/// ```
#[derive(Clone)]
#[must_use]
pub struct Miner {
    start: Function<Hotkey, Result<StartedMiner>>,
    /// A commitment that needs no state. It replaces that of the started miner.
    commit: Option<Commit>,
}

impl Miner {
    /// A miner without state, which calls `answer` for each question.
    ///
    /// In a test, all miners share whatever `answer` captures, although their programs would not. Keep anything that
    /// changes in the state of [`Miner::with_state`].
    pub fn new<Q, A, F>(answer: impl Fn(Request<Q>) -> F + Send + Sync + 'static) -> Miner
    where
        Q: DeserializeOwned,
        A: Serialize,
        F: Future<Output = Result<A>> + Send + 'static,
    {
        let answer: Answer = Arc::new(move |request| {
            let answering = read_question(request).map(&answer);
            async move { write_answer(answering?.await) }.boxed_local()
        });

        let started = StartedMiner { answer, commit: None };
        Miner { start: function(async move |_| Ok(started.clone())), commit: None }
    }

    /// A miner with a state of its own, such as a model or a database. `start` creates it from the miner's hotkey,
    /// before the miner publishes its address. If `start` fails, the miner ends.
    ///
    /// Answers use the state concurrently, so put what they change into a `Mutex`. The state is not saved: a restart
    /// calls `start` again.
    pub fn with_state<S, Q, A>(
        start: impl AsyncFn(Hotkey) -> Result<S> + Send + Sync + 'static,
        answer: impl AsyncFn(Request<Q>, &S) -> Result<A> + Send + Sync + 'static,
    ) -> Miner
    where
        S: Send + Sync + 'static,
        Q: DeserializeOwned + 'static,
        A: Serialize + 'static,
    {
        Miner::stateful(start, answer, |_| None)
    }

    /// Like [`Miner::with_state`], with a [commitment](Miner::commitment) that depends on the state.
    pub fn with_state_and_commitment<S, Q, A, C>(
        start: impl AsyncFn(Hotkey) -> Result<S> + Send + Sync + 'static,
        answer: impl AsyncFn(Request<Q>, &S) -> Result<A> + Send + Sync + 'static,
        commit: impl AsyncFn(u64, &S) -> Result<C> + Send + Sync + 'static,
    ) -> Miner
    where
        S: Send + Sync + 'static,
        Q: DeserializeOwned + 'static,
        A: Serialize + 'static,
        C: Into<Vec<u8>> + 'static,
    {
        let commit = Arc::new(commit);

        Miner::stateful(start, answer, move |state: Arc<S>| {
            let commit = Arc::clone(&commit);
            Some(function(async move |block| (*commit)(block, &state).await.map(C::into)))
        })
    }

    fn stateful<S, Q, A>(
        start: impl AsyncFn(Hotkey) -> Result<S> + Send + Sync + 'static,
        answer: impl AsyncFn(Request<Q>, &S) -> Result<A> + Send + Sync + 'static,
        commit_of: impl Fn(Arc<S>) -> Option<Commit> + Send + Sync + 'static,
    ) -> Miner
    where
        S: Send + Sync + 'static,
        Q: DeserializeOwned + 'static,
        A: Serialize + 'static,
    {
        let answer = Arc::new(answer);

        let start = function(async move |hotkey| -> Result<StartedMiner> {
            let state = Arc::new(start(hotkey).await?);
            let commit = commit_of(Arc::clone(&state));

            let answer = Arc::clone(&answer);
            let answer = function(async move |request| {
                let request = read_question(request)?;
                write_answer((*answer)(request, &state).await)
            });
            Ok(StartedMiner { answer, commit })
        });
        Miner { start, commit: None }
    }

    /// Lets the miner publish a commitment of up to 1,536 bytes. `commit` is called with each new block, and its result
    /// is published whenever it differs from the one on the chain. An empty result publishes nothing.
    pub fn commitment<C, F>(mut self, commit: impl Fn(u64) -> F + Send + Sync + 'static) -> Miner
    where
        C: Into<Vec<u8>>,
        F: Future<Output = Result<C>> + Send + 'static,
    {
        self.commit = Some(Arc::new(move |block| commit(block).map(|data| Ok(data?.into())).boxed_local()));
        self
    }

    /// Creates the state of the miner with this hotkey.
    pub(crate) async fn start(&self, hotkey: Hotkey) -> Result<StartedMiner> {
        let start = Arc::clone(&self.start);
        let StartedMiner { answer, commit } = on_thread(async move || start(hotkey).await).await??;

        Ok(StartedMiner { answer, commit: self.commit.clone().or(commit) })
    }
}

/// The functions of one miner, which hold its state.
#[derive(Clone)]
pub(crate) struct StartedMiner {
    answer: Answer,
    commit: Option<Commit>,
}

impl StartedMiner {
    pub(crate) async fn answer(&self, request: Request<JsonText>) -> Result<JsonText, Failure> {
        let answer = Arc::clone(&self.answer);
        let ended = on_thread(async move || answer(request).await).await;

        ended.map_err(|panic| Failure::Miner(panic.to_string()))?
    }

    /// The commitment that the miner wants on the chain after this block. It is empty if there is none.
    pub(crate) async fn commit(&self, block: u64) -> Result<Vec<Field>> {
        let Some(commit) = self.commit.clone() else { return Ok(Vec::new()) };
        let data = on_thread(async move || commit(block).await).await??;

        let limit = MAX_FIELDS * MAX_FIELD_BYTES;
        if data.len() > limit {
            return Err(format!(
                "the data is {} bytes, but the limit is {limit}; commit a hash instead",
                data.len()
            )
            .into());
        }
        let field = if data.len() <= MAX_RAW_BYTES { Field::Raw } else { Field::BigRaw };
        Ok(data.chunks(MAX_FIELD_BYTES).map(|part| field(part.to_vec())).collect())
    }
}

fn read_question<Q: DeserializeOwned>(request: Request<JsonText>) -> Result<Request<Q>, Failure> {
    let Request { question, validator, block } = request;
    Ok(Request { question: question.read().map_err(Failure::Question)?, validator, block })
}

fn write_answer(answer: Result<impl Serialize>) -> Result<JsonText, Failure> {
    let json = answer.and_then(|answer| Ok(JsonText::of(&answer)?));
    json.map_err(|error| Failure::Miner(error.to_string()))
}

impl fmt::Debug for Miner {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Miner").finish_non_exhaustive()
    }
}
