//! Internal: no stable API. Helpers that know nothing of the chain, for all crates that are not pure.
//!
//! [`text`] makes untrusted text safe to show, and [`layout`] fits it to the terminal. The other modules use the
//! operating system, and need the feature `process`.

pub mod layout;
pub mod text;

#[cfg(feature = "process")]
pub mod files;
#[cfg(feature = "process")]
pub mod log_marks;
#[cfg(feature = "process")]
pub mod logging;
#[cfg(feature = "process")]
pub mod pid_note;
#[cfg(feature = "process")]
pub mod ports;
#[cfg(feature = "process")]
pub mod report;
#[cfg(feature = "process")]
pub mod signals;
#[cfg(feature = "process")]
pub mod streams;

use std::sync::{Mutex, MutexGuard, PoisonError};

/// Locks a mutex. Poisoning is ignored, because the state is consistent between any two statements.
pub fn locked<T: ?Sized>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
