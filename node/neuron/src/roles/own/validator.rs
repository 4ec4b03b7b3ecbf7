//! A validator that is an async function, and the file with its state.

use super::{Result, Weights, round::Round};
use crate::{
    error::Error,
    system::{connections::locked, files},
};
use serde::{Serialize, de::DeserializeOwned};
use std::{
    collections::BTreeMap,
    fmt, fs, panic,
    path::{Path, PathBuf},
    sync::{Arc, Mutex},
};
use taonet_chain::roles::Subnet;
use tokio::{runtime::Handle, sync::oneshot};

/// The size limit for a validator's state, as JSON.
const MAX_STATE_BYTES: u64 = 256 << 20;

/// Runs one round, and blocks until it ends or the sender of the channel is dropped.
type RunRound = dyn FnMut(Round, oneshot::Receiver<()>) -> Result<Option<Weights>> + Send;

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
    /// `validate` returns new weights, or `None` if it has none yet. The first weights are set at once, and later the
    /// newest ones shortly before each epoch. Nothing is averaged. An error is logged, and the next round comes as
    /// usual. A panic ends the validator.
    ///
    /// The state starts as `S::default()`. It is saved as JSON after each round, up to 256 MiB, and is loaded after a
    /// restart. Mark what cannot be saved with `#[serde(skip)]`.
    pub fn new<S>(
        validate: impl AsyncFn(Round, &mut S) -> Result<Option<Weights>> + Send + Sync + 'static,
    ) -> Validator
    where
        S: Default + Serialize + DeserializeOwned + Send + 'static,
    {
        let validate = Arc::new(validate);

        Validator(Arc::new(move |file| {
            let validate = Arc::clone(&validate);
            let mut state: S = load(&file)?;

            let run = move |round, cancelled: oneshot::Receiver<()>| {
                let ended = Handle::current().block_on(async {
                    tokio::select! {
                        biased;
                        _ = cancelled => None,
                        weights = (*validate)(round, &mut state) => Some(weights),
                    }
                });
                let Some(weights) = ended else { return Ok(None) };

                save(&file, &state)
                    .map_err(|error| format!("cannot save its state in {}: {error}", file.display()))?;
                weights
            };
            Ok(Rounds(Arc::new(Mutex::new(run))))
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
#[derive(Clone)]
pub(crate) struct Rounds(Arc<Mutex<RunRound>>);

impl Rounds {
    /// Runs a round on another thread, so that its future need not be `Send`, and may block.
    pub(crate) async fn run(self, round: Round) -> Result<Option<Weights>> {
        let (_running, cancelled) = oneshot::channel();
        let ended = tokio::task::spawn_blocking(move || locked(&self.0)(round, cancelled)).await;

        ended.unwrap_or_else(|error| panic::resume_unwind(error.try_into_panic()?))
    }
}

fn load<S: Default + DeserializeOwned>(file: &Path) -> Result<S, Error> {
    if !file.exists() {
        return Ok(S::default());
    }

    serde_json::from_str(&files::read_text(file, MAX_STATE_BYTES)?).map_err(|error| {
        let remedy = "give new fields #[serde(default)], or move the file away to start without a state";
        Error::config(file, format!("this is not the validator's state: {error}"), remedy)
    })
}

/// Saves a state only if the next start can load it.
fn save<S: Serialize + DeserializeOwned>(file: &Path, state: &S) -> Result<()> {
    let json = serde_json::to_vec(state)?;
    if json.len() as u64 > MAX_STATE_BYTES {
        return Err(format!("it has more than {MAX_STATE_BYTES} bytes").into());
    }
    serde_json::from_slice::<S>(&json)
        .map_err(|error| format!("it cannot be read back; JSON has no NaN or infinity: {error}"))?;

    if let Some(folder) = file.parent() {
        fs::create_dir_all(folder)?;
    }
    Ok(files::replace(file, &json)?)
}

/// The weights of the registered neurons as the chain takes them: the largest is 65,535.
pub(crate) fn scaled(mut weights: Weights, subnet: &Subnet) -> Result<BTreeMap<[u8; 32], u16>> {
    if let Some((hotkey, weight)) = weights.iter().find(|(_, weight)| !(0.0..f64::INFINITY).contains(*weight))
    {
        return Err(format!("the weight of {hotkey} is {weight}; return finite numbers of at least 0").into());
    }

    weights.retain(|hotkey, _| subnet.neuron(hotkey).is_some());
    let largest = weights.values().copied().fold(0.0, f64::max);
    if largest == 0.0 {
        tracing::warn!("no registered neuron has a weight above 0, so no weights are set");
        return Ok(BTreeMap::new());
    }

    let scale = |weight: f64| (weight / largest * f64::from(u16::MAX)).round() as u16;
    Ok(weights.into_iter().map(|(hotkey, weight)| (hotkey.0, scale(weight))).collect())
}
