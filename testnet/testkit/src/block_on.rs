//! Calls an async function from a unit test.

/// Runs a future on a new tokio runtime, and returns its result. With it, a test can call a miner's function without a
/// network.
///
/// ```
/// use taonet_neuron::{Request, Result};
///
/// async fn root(request: Request<u64>) -> Result<u64> {
///     Ok(request.question.isqrt())
/// }
///
/// assert_eq!(taonet_testkit::block_on(root(Request::new(81))).ok(), Some(9));
/// ```
///
/// # Panics
/// Panics if the runtime cannot start, and in async code, where `.await` does the same job.
pub fn block_on<T>(future: impl Future<Output = T>) -> T {
    tokio::runtime::Runtime::new().expect("the system has room for a runtime").block_on(future)
}
