//! Listens for SIGHUP, which a terminal sends when it closes.

use std::{
    fs, io,
    process::{Command, Stdio},
};
use tokio::signal::unix::{self, SignalKind};

/// Catches the signal, unless the caller of this process has it ignored, as `nohup` does.
pub(crate) fn listen() -> io::Result<Option<unix::Signal>> {
    let is_ignored = is_ignored_by_status().unwrap_or_else(is_ignored_by_child);
    if is_ignored {
        return Ok(None);
    }
    unix::signal(SignalKind::hangup()).map(Some)
}

/// Linux shows the ignored signals as a mask, whose lowest bit is SIGHUP.
fn is_ignored_by_status() -> Option<bool> {
    let status = fs::read_to_string("/proc/self/status").ok()?;
    let mask = status.lines().find_map(|line| line.strip_prefix("SigIgn:"))?;
    Some(u64::from_str_radix(mask.trim(), 16).ok()? & 1 != 0)
}

/// Safe Rust cannot ask whether a signal is ignored. But a child inherits that, and can try SIGHUP on itself.
fn is_ignored_by_child() -> bool {
    let mut probe = Command::new("/bin/sh");
    probe.args(["-c", "kill -HUP $$"]).stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null());
    probe.status().is_ok_and(|status| status.success())
}
