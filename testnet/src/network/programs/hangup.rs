//! SIGHUP, which a terminal sends when it closes.

use std::{
    io,
    process::{Command, Stdio},
};
use tokio::signal::unix::{self, SignalKind};

/// Catches the signal, unless the caller of this process has it ignored, as `nohup` does.
pub(crate) fn listen() -> io::Result<Option<unix::Signal>> {
    // Safe Rust cannot ask what a signal does. But a child inherits that it is ignored, and can try it on itself.
    let mut probe = Command::new("/bin/sh");
    probe.args(["-c", "kill -HUP $$"]).stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null());
    let is_ignored = probe.status().is_ok_and(|status| status.success());
    (!is_ignored).then(|| unix::signal(SignalKind::hangup())).transpose()
}
