//! Writes a file atomically: it has all of its new contents, or it is as it was before.
//!
//! The contents go into a temporary file in the same folder, which is then renamed. After a failure, the temporary file
//! is removed. Its writer locks it, so one without a lock was left by a process that was killed.

use std::{
    fs::{self, File},
    io::{self, Write},
    os::unix::fs::{MetadataExt, OpenOptionsExt},
    path::{Path, PathBuf},
    sync::atomic::{AtomicU64, Ordering},
};

/// Writes a file that the user has named. An existing file keeps its permissions, and a symbolic link its target.
/// A device or a pipe, such as `/dev/stdout`, is written directly.
pub fn write(path: &Path, bytes: &[u8]) -> io::Result<()> {
    let old = fs::metadata(path).ok();
    // A path without metadata does not exist, or is a link to nothing.
    let is_special = match &old {
        Some(old) => !old.is_file(),
        None => path.is_symlink(),
    };
    if is_special || path.starts_with("/dev/fd") || path.parent() == Some(Path::new("/dev")) {
        return fs::write(path, bytes);
    }

    let Some(old) = old else { return write_via_temporary(path, bytes, 0o666, |new| fs::rename(new, path)) };

    // A rename could replace a file that this user may not write, so check that permission first.
    File::options().write(true).open(path)?;

    let target = fs::canonicalize(path)?;
    let replaced = write_via_temporary(&target, bytes, old.mode() & 0o777, |new| {
        fs::set_permissions(new, old.permissions())?;
        fs::rename(new, &target)
    });
    match replaced.as_ref().map_err(io::Error::kind) {
        // The file is in a folder that this user may not change, or it is mounted into a container.
        Err(io::ErrorKind::PermissionDenied | io::ErrorKind::ResourceBusy) => fs::write(path, bytes),
        _ => replaced,
    }
}

/// Writes a new file with the permissions `mode`, such as `0o600` for a secret.
///
/// # Errors
/// `AlreadyExists` if the name is taken; that file stays as it is.
pub fn create(path: &Path, bytes: &[u8], mode: u32) -> io::Result<()> {
    let is_taken = || fs::symlink_metadata(path).is_ok();
    let taken = || io::Error::new(io::ErrorKind::AlreadyExists, "the file already exists");
    if is_taken() {
        return Err(taken());
    }

    // Unlike a rename, a hard link fails if another process has taken the name meanwhile.
    write_via_temporary(path, bytes, mode, |new| match fs::hard_link(new, path) {
        Ok(()) => fs::remove_file(new),
        Err(_) if is_taken() => Err(taken()),
        // Some file systems have no hard links.
        Err(_) => fs::rename(new, path),
    })
}

/// Syncs the folder of a file that was just written, so that its name survives a power failure too.
pub fn sync_name(path: &Path) -> io::Result<()> {
    use io::ErrorKind::{InvalidInput, NotFound, PermissionDenied, Unsupported};
    if !path.is_file() {
        return Ok(());
    }

    match fs::canonicalize(path).and_then(|file| File::open(file.with_file_name("."))?.sync_all()) {
        // The file of `/dev/stdout` may have no name, and not every folder can be opened and synced.
        Err(error) if matches!(error.kind(), NotFound | PermissionDenied | InvalidInput | Unsupported) => {
            Ok(())
        }
        synced => synced,
    }
}

/// Writes a temporary file beside `path` to the disk, and calls `publish` with its path.
fn write_via_temporary(
    path: &Path,
    bytes: &[u8],
    mode: u32,
    publish: impl FnOnce(&Path) -> io::Result<()>,
) -> io::Result<()> {
    let (mut file, new) = temporary(path, mode)?;

    // Network file systems report a full disk only when the file is synced.
    let written = file.write_all(bytes).and_then(|()| file.sync_all()).and_then(|()| publish(&new));
    if written.is_err() {
        let _ = fs::remove_file(&new);
    }
    written
}

/// Creates a file that no other writer uses. It neither opens an existing file nor follows a link.
pub(super) fn temporary(beside: &Path, mode: u32) -> io::Result<(File, PathBuf)> {
    static COUNT: AtomicU64 = AtomicU64::new(0);

    loop {
        let name = format!(".taonet-{}-{}.new", std::process::id(), COUNT.fetch_add(1, Ordering::Relaxed));
        let path = beside.with_file_name(name);
        match File::options().write(true).create_new(true).mode(mode).open(&path) {
            Err(error) if error.kind() == io::ErrorKind::AlreadyExists => {}
            opened => {
                let file = opened?;
                // Until it is locked, it may be removed as abandoned. That never happens where locks do not work.
                if file.lock().is_err() || path.exists() {
                    return Ok((file, path));
                }
            }
        }
    }
}

/// Removes the temporary files that killed processes have left beside a file. One that cannot be removed does no harm.
pub fn remove_abandoned(beside: &Path) {
    let folder = fs::canonicalize(beside).unwrap_or_else(|_| beside.into()).with_file_name(".");

    for entry in fs::read_dir(folder).into_iter().flatten().flatten() {
        let name = entry.file_name();
        let numbers = name.to_str().and_then(|name| name.strip_prefix(".taonet-")?.strip_suffix(".new"));
        if numbers.is_some_and(|numbers| numbers.split('-').all(|number| number.parse::<u64>().is_ok()))
            && entry.file_type().is_ok_and(|kind| kind.is_file())
            && let Ok(file) = File::open(entry.path())
            && file.try_lock().is_ok()
        {
            let _ = fs::remove_file(entry.path());
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::os::unix::fs::symlink;

    #[test]
    fn a_file_keeps_its_mode_and_its_links() {
        let folder = tempfile::tempdir().expect("a folder");
        let file = folder.path().join("file");
        let link = folder.path().join("link");
        create(&file, b"old", 0o600).expect("written");
        assert_eq!(
            create(&file, b"x", 0o600).map_err(|error| error.kind()),
            Err(io::ErrorKind::AlreadyExists)
        );
        symlink(&file, &link).expect("a link");
        write(&link, b"new").expect("written");
        assert_eq!(fs::read(&file).expect("readable"), b"new");
        assert_eq!((fs::metadata(&file).expect("there").mode() & 0o777, link.is_symlink()), (0o600, true));
        assert_eq!(fs::read_dir(folder.path()).expect("a folder").count(), 2);
    }

    #[test]
    fn a_failure_is_an_error_and_leaves_nothing() {
        let folder = tempfile::tempdir().expect("a folder");
        let full = |_: &Path| Err(io::ErrorKind::StorageFull.into());
        write_via_temporary(&folder.path().join("file"), b"text", 0o600, full).expect_err("the disk is full");
        write(folder.path(), b"text").expect_err("a folder");
        assert_eq!(fs::read_dir(folder.path()).expect("a folder").count(), 0);
    }
}
