//! Writes a file so that a failure leaves things as they were.
//!
//! [`write()`] puts the contents into a temporary file in the same folder, and then renames it. A process that is
//! killed leaves that file, under a name that shows what it is: `NAME.XXXXXX.tmp`.

use std::{
    fs::{self, File},
    io::{self, Write},
    os::unix::fs::{MetadataExt, OpenOptionsExt},
    path::Path,
};
use tempfile::{Builder, NamedTempFile};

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

    let Some(old) = old else {
        temporary(path, bytes, 0o666)?.persist(path)?;
        return Ok(());
    };

    // A rename could replace a file that this user may not write, so check that permission first.
    File::options().write(true).open(path)?;

    let target = fs::canonicalize(path)?;
    let replaced = temporary(&target, bytes, old.mode() & 0o777).and_then(|new| {
        new.as_file().set_permissions(old.permissions())?;
        new.persist(&target)?;
        Ok(())
    });
    match replaced.as_ref().map_err(io::Error::kind) {
        // The file is in a folder that this user may not change, or it is mounted into a container.
        Err(io::ErrorKind::PermissionDenied | io::ErrorKind::ResourceBusy) => fs::write(path, bytes),
        _ => replaced,
    }
}

/// Writes a new file with the permissions `mode`, such as `0o600` for a secret. After a failure, the file is removed.
///
/// It is written in place, because some file systems have neither hard links nor exclusive renames. So it is empty for
/// a moment, and stays so if the process is killed then.
///
/// # Errors
/// `AlreadyExists` if the name is taken; that file stays as it is.
pub fn create(path: &Path, bytes: &[u8], mode: u32) -> io::Result<()> {
    let mut file = File::options().write(true).create_new(true).mode(mode).open(path)?;

    // Network file systems report a full disk only when the file is synced.
    file.write_all(bytes).and_then(|()| file.sync_all()).inspect_err(|_| {
        // The failed write is the error to report.
        let _ = fs::remove_file(path);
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

/// Writes a temporary file beside `path` to the disk. It is removed when it is dropped.
fn temporary(path: &Path, bytes: &[u8], mode: u32) -> io::Result<NamedTempFile> {
    // A long name is cut, so that the additions fit into the 255 bytes of a name.
    let prefix = format!("{:.50}.", path.file_name().unwrap_or_default().to_string_lossy());
    let new = filled(Builder::new().prefix(&prefix).suffix(".tmp"), path, bytes, mode)?;

    // Network file systems report a full disk only when the file is synced.
    new.as_file().sync_all()?;
    Ok(new)
}

/// Creates a file beside `path`, with a name from `names`. Unlike tempfile's own errors, these do not show that name,
/// which means nothing to the user.
pub(super) fn filled(
    names: &Builder<'_, '_>,
    path: &Path,
    bytes: &[u8],
    mode: u32,
) -> io::Result<NamedTempFile> {
    let open = |new: &Path| File::options().write(true).create_new(true).mode(mode).open(new);
    let new = names.make_in(path.with_file_name("."), open)?;
    new.as_file().write_all(bytes)?;
    Ok(new)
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
        let long = folder.path().join("x".repeat(256));
        write(&long, b"text").expect_err("the temporary file cannot get this name");
        let missing = write(&folder.path().join("no/file"), b"text").expect_err("there is no such folder");
        assert!(!missing.to_string().contains(".tmp"), "{missing}");
        write(folder.path(), b"text").expect_err("a folder");
        assert_eq!(fs::read_dir(folder.path()).expect("a folder").count(), 0);
    }
}
