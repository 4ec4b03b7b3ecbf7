//! A miner or a validator on a thread of the test, with a runtime and a log of its own.

use std::{
    fs::File,
    panic,
    path::PathBuf,
    sync::{
        Arc,
        atomic::{AtomicUsize, Ordering},
    },
    thread::{self, JoinHandle},
    time::{Duration, Instant},
};
use taonet_neuron::{
    api_error::ApiError,
    roles::{
        Activity,
        chain::Chain,
        hosted::{self, Hosted},
    },
};
use taonet_simulator::HarnessError;
use tokio::sync::{oneshot, watch};
use tracing::{Level, Subscriber};
use tracing_subscriber::fmt::{TestWriter, writer::MakeWriterExt};

/// How long a neuron may work on one block. That is longer than a miner may take for an answer.
const WORK_TIME: Duration = Duration::from_secs(12 * 60);

const POLL_INTERVAL: Duration = Duration::from_micros(200);

pub(crate) struct Neuron {
    pub(crate) name: String,
    pub(crate) hosted: Hosted,
    pub(crate) log: PathBuf,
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
    HarnessError::Backend(format!("{error}. {}", error.remedy))
}

impl Neuron {
    pub(crate) fn new(name: &str, hosted: Hosted, log: PathBuf) -> Neuron {
        Neuron { name: name.to_owned(), hosted, log, running: None }
    }

    pub(crate) fn start(
        &mut self,
        chain: impl Chain + Send + 'static,
        waiting_calls: Arc<AtomicUsize>,
    ) -> Result<(), HarnessError> {
        self.stop();

        let hosted = self.hosted.clone();
        let log = File::options().create(true).append(true).open(&self.log).map_err(HarnessError::backend)?;
        let (doing, activity) = watch::channel(Activity::default());
        let (stop, stopped) = oneshot::channel();

        let run = move || {
            let _logging = tracing::subscriber::set_default(logger(log));
            let runtime = hosted::runtime().map_err(HarnessError::backend)?;
            let ended = runtime.block_on(async {
                tokio::select! {
                    ended = hosted.run(&chain, doing) => ended.map_err(failure),
                    _ = stopped => Ok(()),
                }
            });

            // Do not wait for a miner that is still computing.
            runtime.shutdown_background();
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

    /// The last block that the neuron has seen.
    pub(crate) fn height(&self) -> Option<u64> {
        self.running.as_ref()?.activity.borrow().height
    }

    /// Waits until the neuron has seen this block, and can do nothing more before the next. If it has panicked, so does
    /// the test.
    pub(crate) fn wait_until_idle(&mut self, height: u64) -> Result<(), HarnessError> {
        let began = Instant::now();
        let name = &self.name;

        while self.running.as_ref().is_some_and(|running| !running.is_idle(height)) {
            if let Some(ended) = self.running.take_if(|running| running.thread.is_finished()) {
                let result = ended.thread.join().unwrap_or_else(|reason| panic::resume_unwind(reason));
                return result.map_err(|error| HarnessError::Backend(format!("{name}: {error}")));
            }
            if began.elapsed() > WORK_TIME {
                return Err(HarnessError::Backend(format!(
                    "{name} has worked on block {height} for {WORK_TIME:?}; its code must not wait for a later block"
                )));
            }
            thread::sleep((began.elapsed() / 8).clamp(POLL_INTERVAL, 50 * POLL_INTERVAL));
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

/// Writes to `file`. Warnings also go to the output of the test, which Cargo shows if it fails.
fn logger(file: File) -> impl Subscriber {
    let writer = Arc::new(file).and(TestWriter::new().with_max_level(Level::WARN));
    tracing_subscriber::fmt()
        .with_writer(writer)
        .with_ansi(false)
        .with_target(false)
        .with_thread_names(true)
        .without_time()
        .finish()
}
