//! What the other tests are built on.

#[cfg(all(target_os = "linux", not(target_feature = "crt-static")))]
pub(crate) mod clock;
pub(crate) mod home;
mod time_limit;

use std::path::{Path, PathBuf};

/// The root of the workspace.
pub(crate) fn root() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).parent().expect("the workspace").to_path_buf()
}
