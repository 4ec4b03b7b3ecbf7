//! Runs an author's code on a thread of its own.

use crate::roles::stopwatch::Stopwatch;
use tokio::{runtime::Handle, sync::oneshot, task::JoinError};
use tracing::{Dispatch, dispatcher};

/// Runs `work` outside the runtime's workers, so that it may block, and its future need not be `Send`. Dropping the
/// returned future cancels `work` at its next `await`. A panic becomes an error.
pub(super) async fn on_thread<T: Send + 'static>(
    work: impl AsyncFnOnce() -> T + Send + 'static,
) -> Result<T, JoinError> {
    let (_running, cancelled) = oneshot::channel::<()>();

    // In a test, neurons with different logs may share these threads.
    let logger = dispatcher::get_default(Dispatch::clone);
    let stopwatch = Stopwatch::current();

    let thread = tokio::task::spawn_blocking(move || {
        let _logging = dispatcher::set_default(&logger);
        let until_cancelled = async {
            tokio::select! {
                biased;
                _ = cancelled => None,
                result = work() => Some(result),
            }
        };
        stopwatch.measure(|| Handle::current().block_on(until_cancelled))
    });
    Ok(thread.await?.expect("the work is cancelled only when nobody waits for it"))
}
