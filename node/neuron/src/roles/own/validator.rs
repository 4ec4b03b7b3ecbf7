//! A validator that is an async function, and the files with its state and its newest weights.

use super::{Hotkey, Result, Weights, round::Round, thread::on_thread};
use futures::{FutureExt, future::LocalBoxFuture};
use serde::{Serialize, de::DeserializeOwned};
use std::{
    collections::BTreeMap,
    fmt, fs, panic,
    path::{Path, PathBuf},
    sync::Arc,
};
use taonet_api::error::Error;
use taonet_chain::roles::Subnet;
use taonet_support::files;
use tokio::sync::Mutex;

/// The size limit for a validator's state, as JSON.
const MAX_STATE_BYTES: u64 = 256 << 20;

/// A way to score miners.
///
/// ```
/// use std::collections::BTreeMap;
/// use taonet_neuron::{Hotkey, Result, Round, Validator, Weights};
///
/// /// Rewards each miner by the number of rounds in which it has answered.
/// async fn validate(round: Round, answered: &mut BTreeMap<Hotkey, f64>) -> Result<Option<Weights>> {
///     for miner in round.miners() {
///         if round.ask::<String>(miner, "ping").await.is_ok() {
///             *answered.entry(miner.hotkey).or_default() += 1.0;
///         }
///     }
///     Ok((round.block() >= 100).then(|| answered.clone()))
/// }
///
/// let validator = Validator::new(validate);
/// ```
#[derive(Clone)]
pub struct Validator(Arc<dyn Fn(PathBuf) -> Result<Rounds, Error> + Send + Sync>);

impl Validator {
    /// A validator that calls `validate` five times per tempo, and at least every 50 blocks, but never twice at once.
    /// The rounds begin when it has a permit, and the subnet has a miner.
    ///
    /// `validate` returns new weights, or `None` to keep the last ones. The first weights are set at once, and later
    /// the newest ones shortly before each epoch. Nothing is averaged. With commit-reveal, they count `reveal_period`
    /// epochs later, like those of the official SDK. An error is logged, and counts as `None`. A panic ends the
    /// validator.
    ///
    /// The state starts as `S::default()`. It is saved as JSON after each round, up to 256 MiB, and is loaded after a
    /// restart, as are the newest weights. Mark what cannot be saved with `#[serde(skip)]`.
    pub fn new<S>(
        validate: impl AsyncFn(Round, &mut S) -> Result<Option<Weights>> + Send + Sync + 'static,
    ) -> Validator
    where
        S: Default + Serialize + DeserializeOwned + Send + 'static,
    {
        let validate = Arc::new(validate);

        Validator(Arc::new(move |file| {
            // Without its state, a validator starts afresh, and its first round replaces the saved weights.
            let restored: Option<Weights> = if file.exists() { load(&weights_file(&file))? } else { None };
            let state: S = load(&file)?;

            let started =
                Started { validate: Arc::clone(&validate), state, saved_weights: restored.clone(), file };
            Ok(Rounds { validator: Arc::new(Mutex::new(started)), restored })
        }))
    }

    /// Loads the state from `file`, if that exists.
    pub(crate) fn start(&self, file: PathBuf) -> Result<Rounds, Error> {
        (self.0)(file)
    }
}

impl fmt::Debug for Validator {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Validator").finish_non_exhaustive()
    }
}

/// A validator together with its state.
struct Started<F, S> {
    validate: Arc<F>,
    state: S,
    saved_weights: Option<Weights>,
    file: PathBuf,
}

/// A [`Started`] validator, without its types.
trait RunRound: Send {
    fn run(&mut self, round: Round) -> LocalBoxFuture<'_, Result<Option<Weights>>>;
}

impl<F, S> RunRound for Started<F, S>
where
    F: AsyncFn(Round, &mut S) -> Result<Option<Weights>> + Send + Sync + 'static,
    S: Serialize + DeserializeOwned + Send + 'static,
{
    fn run(&mut self, round: Round) -> LocalBoxFuture<'_, Result<Option<Weights>>> {
        async move {
            let weights = (*self.validate)(round, &mut self.state).await.and_then(checked);

            self.save(weights.as_ref().ok().and_then(Option::as_ref))
                .map_err(|error| format!("failed to save state to {}: {error}", self.file.display()))?;
            weights
        }
        .boxed_local()
    }
}

impl<F, S: Serialize + DeserializeOwned> Started<F, S> {
    fn save(&mut self, weights: Option<&Weights>) -> Result<()> {
        let state = to_json(&self.state)?;

        // The weights come first, because the state may say that their work is done.
        let newest = weights.or(self.saved_weights.as_ref()).cloned();
        if newest != self.saved_weights || !self.file.exists() {
            write(&weights_file(&self.file), &to_json(&newest)?)?;
            self.saved_weights = newest;
        }
        write(&self.file, &state)
    }
}

/// Runs the rounds of one validator.
#[derive(Clone)]
pub(crate) struct Rounds {
    validator: Arc<Mutex<dyn RunRound>>,
    /// The newest weights from before a restart.
    pub(crate) restored: Option<Weights>,
}

impl Rounds {
    pub(crate) async fn run(self, round: Round) -> Result<Option<Weights>> {
        let mut validator = self.validator.lock_owned().await;
        let ended = on_thread(async move || validator.run(round).await).await;

        ended.unwrap_or_else(|error| panic::resume_unwind(error.try_into_panic()?))
    }
}

/// What a test can check about a validator's rounds. It outlasts a restart.
#[derive(Clone, Default)]
pub struct RoundReport {
    /// Whether the author's function has been called.
    pub has_run: bool,
    /// The first round that has failed, and why.
    pub first_failure: Option<String>,
    /// The block since which all new weights have been unable to pay anybody.
    pub empty_since: Option<u64>,
    /// Whether the newest weights name no registered hotkey, not even with a weight of 0.
    pub names_nobody: bool,
}

impl RoundReport {
    /// Notes the [`scaled`] weights that `validator` has returned from its round at `block`.
    pub(crate) fn note_weights(
        &mut self,
        weights: &BTreeMap<[u8; 32], u16>,
        validator: Hotkey,
        subnet: &Subnet,
        block: u64,
    ) {
        let counts = |hotkey| hotkey != validator.0 || subnet.owner == Some(validator);
        if weights.iter().any(|(hotkey, weight)| *weight > 0 && counts(*hotkey)) {
            self.empty_since = None;
        } else {
            self.empty_since.get_or_insert(block);
        }
    }
}

fn weights_file(state_file: &Path) -> PathBuf {
    state_file.with_extension("weights")
}

fn load<S: Default + DeserializeOwned>(file: &Path) -> Result<S, Error> {
    if !file.exists() {
        return Ok(S::default());
    }

    serde_json::from_str(&files::read_text(file, MAX_STATE_BYTES)?).map_err(|error| {
        let remedy = "add #[serde(default)] to new fields, or move the file away to start with a fresh state";
        Error::config(file, format!("failed to parse the validator's state: {error}"), remedy)
    })
}

/// Fails unless the next start can load the result.
fn to_json<S: Serialize + DeserializeOwned>(state: &S) -> Result<Vec<u8>> {
    let json = serde_json::to_vec(state)?;
    if json.len() as u64 > MAX_STATE_BYTES {
        return Err(format!("it is larger than {MAX_STATE_BYTES} bytes").into());
    }
    serde_json::from_slice::<S>(&json).map_err(|error| {
        format!("it cannot be read back (JSON does not support NaN or infinity): {error}")
    })?;
    Ok(json)
}

fn write(file: &Path, json: &[u8]) -> Result<()> {
    if let Some(folder) = file.parent() {
        fs::create_dir_all(folder)?;
    }
    Ok(files::replace(file, json)?)
}

fn checked(weights: Option<Weights>) -> Result<Option<Weights>> {
    for (hotkey, weight) in weights.iter().flatten() {
        if !(0.0..f64::INFINITY).contains(weight) {
            return Err(
                format!("the weight of {hotkey} is {weight}; it must be finite and non-negative").into()
            );
        }
    }
    Ok(weights)
}

/// The weights of the registered neurons as the chain takes them: the largest is 65,535.
pub(crate) fn scaled(mut weights: Weights, subnet: &Subnet) -> BTreeMap<[u8; 32], u16> {
    weights.retain(|hotkey, _| subnet.neuron(hotkey).is_some());
    let largest = weights.values().copied().fold(0.0, f64::max);
    if largest == 0.0 {
        tracing::warn!("no registered neuron has a weight above 0, so no weights are set");
        return BTreeMap::new();
    }

    let scale = |weight: f64| (weight / largest * f64::from(u16::MAX)).round() as u16;
    weights.into_iter().map(|(hotkey, weight)| (hotkey.0, scale(weight))).collect()
}
