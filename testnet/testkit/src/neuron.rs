//! A miner or a validator on a thread of the test, with a log of its own.

use crate::{log, runtime::Runtime};
use std::{
    fs::File,
    mem, panic,
    path::PathBuf,
    sync::{
        Arc,
        atomic::{AtomicUsize, Ordering},
    },
    thread::{self, JoinHandle},
    time::{Duration, Instant},
};
use taonet_api::api_error::ApiError;
use taonet_neuron::roles::{
    Activity,
    chain::Chain,
    hosted::{Hosted, Role, RoundReport},
};
use taonet_simulator::HarnessError;
use taonet_subnets::neurons::Policy;
use taonet_support::locked;
use tokio::{
    runtime::Handle,
    sync::{oneshot, watch},
};
use tracing::dispatcher;

/// How long a neuron may work on one block. That is longer than a miner may take for an answer.
const WORK_TIME: Duration = Duration::from_secs(12 * 60);

/// How long a validator may go without an answer before the next one begins beside it.
const TURN_TIME: Duration = Duration::from_secs(1);

const POLL_INTERVAL: Duration = Duration::from_micros(200);

pub(crate) struct Neuron {
    pub(crate) name: String,
    pub(crate) hosted: Hosted,
    pub(crate) log: PathBuf,
    /// The runtime that it shares with others. Without one, each start gets its own.
    shared_runtime: Option<Handle>,
    running: Option<Running>,
}

struct Running {
    thread: JoinHandle<Result<(), HarnessError>>,
    /// Dropping it ends the thread.
    stop: oneshot::Sender<()>,
    activity: watch::Receiver<Activity>,
    /// How many of its calls wait for a block.
    waiting_calls: Arc<AtomicUsize>,
}

/// An error together with its advice.
pub(crate) fn failure(error: impl Into<ApiError>) -> HarnessError {
    let error = error.into();
    HarnessError::Backend(format!("{}. {}", error.sentence.trim_end_matches('.'), error.remedy))
}

impl Neuron {
    pub(crate) fn new(name: &str, hosted: Hosted, log: PathBuf, shared_runtime: Option<Handle>) -> Neuron {
        log::name(hosted.key.account(), name);
        Neuron { name: name.to_owned(), hosted, log, shared_runtime, running: None }
    }

    pub(crate) fn is_miner(&self) -> bool {
        matches!(self.hosted.role, Role::Miner { .. })
    }

    pub(crate) fn start(
        &mut self,
        chain: impl Chain + Send + 'static,
        waiting_calls: Arc<AtomicUsize>,
    ) -> Result<(), HarnessError> {
        self.stop();

        File::options().create(true).append(true).open(&self.log).map_err(HarnessError::backend)?;
        let logger = log::to_file(&self.name, self.log.clone());
        let mut own_runtime = None;
        let runtime = match &self.shared_runtime {
            Some(shared) => shared.clone(),
            None => own_runtime.insert(Runtime::new(&self.name, logger.clone())?).handle.clone(),
        };

        let hosted = self.hosted.clone();
        let (doing, activity) = watch::channel(Activity::default());
        let (stop, stopped) = oneshot::channel();

        let run = move || {
            let _logging = dispatcher::set_default(&logger);
            let ended = runtime.block_on(async {
                tokio::select! {
                    ended = hosted.run(&chain, doing) => ended.map_err(failure),
                    _ = stopped => Ok(()),
                }
            });

            // This ends the tasks that the author's code has spawned.
            drop(own_runtime);
            ended
        };
        let thread =
            thread::Builder::new().name(self.name.clone()).spawn(run).map_err(HarnessError::backend)?;

        self.running = Some(Running { thread, stop, activity, waiting_calls });
        Ok(())
    }

    pub(crate) fn stop(&mut self) {
        if let Some(Running { thread, stop, .. }) = self.running.take() {
            drop(stop);
            // A panic has already printed its message.
            let _ = thread.join();
        }
    }

    pub(crate) fn is_running(&self) -> bool {
        self.running.is_some()
    }

    /// The policy of a running validator, if that lets it ask miners after this block.
    pub(crate) fn asking_policy(&self, height: u64) -> Option<&Policy> {
        let Role::Validator { policy, .. } = &self.hosted.role else { return None };
        (self.is_running() && policy.asks() && !policy.is_offline(height)).then_some(policy)
    }

    pub(crate) fn report(&self) -> RoundReport {
        locked(&self.hosted.report).clone()
    }

    /// Adds a warning to its log.
    pub(crate) fn warn(&self, text: &str) {
        dispatcher::with_default(&log::to_file(&self.name, self.log.clone()), || tracing::warn!("{text}"));
    }

    /// Whether a validator's weights keep failing. One failure is normal after a change of the rules.
    pub(crate) fn cannot_set_weights(&self) -> bool {
        self.running.as_ref().is_some_and(|running| running.activity.borrow().failed_weights >= 2)
    }

    /// Waits for a validator's work on this block, as long as its miners keep answering.
    pub(crate) fn wait_for_turn(&self, height: u64) {
        let Some(running) = &self.running else { return };
        let began = Instant::now();
        let mut silence = Duration::ZERO;
        let mut questions = self.hosted.axons.direct_questions();

        while !running.is_idle(height) && silence < TURN_TIME && began.elapsed() < WORK_TIME {
            // A pause of the whole test must not end the turn, so this adds up the intended times.
            let pause = poll_interval(began);
            thread::sleep(pause);

            let before = mem::replace(&mut questions, self.hosted.axons.direct_questions());
            silence = if questions == before { silence + pause } else { Duration::ZERO };
        }
    }

    /// Passes on the error or the panic of a neuron that has ended.
    pub(crate) fn check(&mut self) -> Result<(), HarnessError> {
        let Some(ended) = self.running.take_if(|running| running.thread.is_finished()) else { return Ok(()) };

        let result = ended.thread.join().unwrap_or_else(|reason| panic::resume_unwind(reason));
        result.map_err(|error| HarnessError::Backend(format!("{}: {error}", self.name)))
    }

    /// Waits until the neuron has seen this block, and can do nothing more before the next. If it has panicked, so does
    /// the test.
    pub(crate) fn wait_until_idle(&mut self, height: u64) -> Result<(), HarnessError> {
        self.wait_until_idle_and(height, || true)
    }

    /// Like [`Neuron::wait_until_idle`], once `holds` is true.
    pub(crate) fn wait_until_idle_and(
        &mut self,
        height: u64,
        holds: impl Fn() -> bool,
    ) -> Result<(), HarnessError> {
        let began = Instant::now();

        while self.running.as_ref().is_some_and(|running| !holds() || !running.is_idle(height)) {
            self.check()?;
            if began.elapsed() > WORK_TIME {
                let name = &self.name;
                return Err(HarnessError::Backend(format!(
                    "{name} has been processing block {height} for {WORK_TIME:?}; its code must not wait for a later \
                     block"
                )));
            }
            thread::sleep(poll_interval(began));
        }
        Ok(())
    }
}

impl Running {
    fn is_idle(&self, height: u64) -> bool {
        // While this is borrowed, the neuron cannot finish another step.
        let activity = self.activity.borrow();
        let calls = activity.publications + usize::from(activity.is_setting_weights);

        activity.height >= Some(height)
            && !activity.is_asking
            && calls == self.waiting_calls.load(Ordering::SeqCst)
    }
}

impl Drop for Neuron {
    fn drop(&mut self) {
        self.stop();
    }
}

/// Grows with the time that a wait has already taken.
fn poll_interval(began: Instant) -> Duration {
    (began.elapsed() / 8).clamp(POLL_INTERVAL, 50 * POLL_INTERVAL)
}
