//! A process id in a file. It tells other commands which process to look at, so that they need not search for it.
//!
//! A process id has a meaning only in one PID namespace, and a container may share its folders with the host. So a note
//! also names its namespace: `4242 pid:[4026531836]`.

use super::files;
use std::{
    fs::{self, File},
    io,
    os::unix::fs::FileExt,
    path::Path,
    sync::LazyLock,
};

/// The PID namespace of this process. It is empty on systems that have none.
static NAMESPACE: LazyLock<String> =
    LazyLock::new(|| fs::read_link("/proc/self/ns/pid").unwrap_or_default().display().to_string());

/// Replaces the contents of `file` by a note of this process id.
pub fn write(file: &File, pid: u32) -> io::Result<()> {
    let text = format!("{pid} {}\n", *NAMESPACE);
    file.write_all_at(text.as_bytes(), 0)?;
    file.set_len(text.len() as u64)
}

/// The process id in a file. `None` if the file has no complete note, or one from another namespace.
///
/// The process may have ended, and another may have got its id.
pub fn read(path: &Path) -> Option<u32> {
    let text = files::read_own(path).ok()?;
    let (pid, namespace) = text.strip_suffix('\n')?.split_once(' ')?;
    if namespace == *NAMESPACE { pid.parse().ok() } else { None }
}
