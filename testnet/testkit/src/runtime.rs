//! A runtime for a test that may be async itself, where a runtime can neither block nor be dropped as usual.

use std::{mem, panic, thread};
use taonet_simulator::HarnessError;
use tokio::runtime::{self, Builder, Handle};
use tracing::{Dispatch, dispatcher};

const WORKERS: usize = 4;

/// Each answer in progress has a thread. This allows 16 for each neuron of a full subnet; further ones wait.
const MAX_BLOCKING_THREADS: usize = 4_096;

/// Dropping it cancels its tasks, and does not wait for code that is still computing.
pub(crate) struct Runtime {
    pub(crate) handle: Handle,
    inner: Option<runtime::Runtime>,
}

impl Runtime {
    /// A runtime whose threads have this name, and log to `logger`.
    pub(crate) fn new(name: &str, logger: Dispatch) -> Result<Runtime, HarnessError> {
        let inner = Builder::new_multi_thread()
            .worker_threads(WORKERS)
            .max_blocking_threads(MAX_BLOCKING_THREADS)
            .thread_name(name)
            // Without its guard, the logger stays until the thread ends.
            .on_thread_start(move || mem::forget(dispatcher::set_default(&logger)))
            .enable_all()
            .build()
            .map_err(HarnessError::backend)?;

        Ok(Runtime { handle: inner.handle().clone(), inner: Some(inner) })
    }

    pub(crate) fn run<T: Send>(&self, request: impl Future<Output = T> + Send) -> T {
        let ended = thread::scope(|scope| scope.spawn(|| self.handle.block_on(request)).join());
        ended.unwrap_or_else(|reason| panic::resume_unwind(reason))
    }
}

impl Drop for Runtime {
    fn drop(&mut self) {
        if let Some(inner) = self.inner.take() {
            inner.shutdown_background();
        }
    }
}
