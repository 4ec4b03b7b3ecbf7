//! The signals that stop a process.

use super::streams::catch;
use crate::error::Error;
use tokio::signal::unix::SignalKind;

/// Returns a future that resolves when the process receives SIGTERM or SIGINT.
pub fn stop_signal() -> Result<impl Future<Output = ()>, Error> {
    let listen = |kind| catch(kind).map_err(|source| Error::System { doing: "watch for signals", source });
    let mut terminate = listen(SignalKind::terminate())?;
    let mut interrupt = listen(SignalKind::interrupt())?;

    Ok(async move {
        tokio::select! {
            _ = terminate.recv() => {}
            _ = interrupt.recv() => {}
        }
    })
}
