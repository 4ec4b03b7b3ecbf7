//! Runs an author's code on a thread of its own.

use tokio::{runtime::Handle, sync::oneshot, task::JoinError};

/// Runs `work` outside the runtime's workers, so that it may block, and its future need not be `Send`. Dropping the
/// returned future cancels `work` at its next `await`. A panic becomes an error.
pub(super) async fn on_thread<T: Send + 'static>(
    work: impl AsyncFnOnce() -> T + Send + 'static,
) -> Result<T, JoinError> {
    let (_running, cancelled) = oneshot::channel::<()>();

    let thread = tokio::task::spawn_blocking(move || {
        Handle::current().block_on(async {
            tokio::select! {
                biased;
                _ = cancelled => None,
                result = work() => Some(result),
            }
        })
    });
    Ok(thread.await?.expect("the work is cancelled only when nobody waits for it"))
}
