//! The limit of open files. A shell on macOS allows 256, and a node may need that many for its database alone.
//!
//! Rules:
//! 1. `taonet` raises its soft limit as far as the system allows.
//! 2. A user's program gets the limit that it would have had, because `select` fails on high descriptors.

use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
use std::{env, io, sync::OnceLock};

/// The variable in which one `taonet` tells another the user's limit.
pub(crate) const VARIABLE: &str = "TAONET_USER_OPEN_FILES";

/// The highest soft limit that every version of macOS accepts, although its hard limit is infinite.
const HIGHEST_ON_MACOS: u64 = 10_240;

/// The soft limit that the user's shell had, before any `taonet` raised it.
static USER_LIMIT: OnceLock<u64> = OnceLock::new();

/// Raises the limit of this process. If the system refuses, the limit stays, and an error says so when it is reached.
pub fn raise() {
    let Rlimit { current: Some(current), maximum } = getrlimit(Resource::Nofile) else { return };
    USER_LIMIT.get_or_init(|| env::var(VARIABLE).ok().and_then(|text| text.parse().ok()).unwrap_or(current));

    let wanted = if cfg!(target_os = "macos") { HIGHEST_ON_MACOS } else { u64::MAX };
    let raised = wanted.min(maximum.unwrap_or(HIGHEST_ON_MACOS)).max(current);
    let _ = setrlimit(Resource::Nofile, Rlimit { current: Some(raised), maximum });
}

/// The variable for a `taonet` that this process starts.
pub(crate) fn for_child() -> Option<(&'static str, String)> {
    USER_LIMIT.get().map(|limit| (VARIABLE, limit.to_string()))
}

/// Gives this process the user's limit again, before it starts a user's program.
pub fn restore() -> io::Result<()> {
    let Some(&user_limit) = USER_LIMIT.get() else { return Ok(()) };

    let maximum = getrlimit(Resource::Nofile).maximum;
    let current = Some(user_limit.min(maximum.unwrap_or(u64::MAX)));
    Ok(setrlimit(Resource::Nofile, Rlimit { current, maximum })?)
}
