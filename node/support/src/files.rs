//! Reads and writes files safely, even in folders that other users can write to.
//!
//! Rules:
//! 1. A file is read only if it is a regular file and not too long. Reading a pipe could block forever.
//! 2. A folder is accepted only if it is not a symbolic link and belongs to this user.
//! 3. A file is replaced atomically: the new contents go into a temporary file in the same folder, and that file is
//!    then renamed. Only its owner can read the new file.
//!
//! These rules are for the files that taonet keeps. For a file that a user names, there are [`read_text`],
//! [`write()`] and [`create`].

mod text;
mod write;

pub use text::{FileError, MAX_DATA_BYTES, MAX_FILE_BYTES, read_bytes, read_text};
pub use write::{create, sync_name, write};

use rustix::{fs::OFlags, process::geteuid};
use std::{
    fs::{self, File, Metadata},
    io,
    os::unix::fs::{MetadataExt, OpenOptionsExt},
    path::Path,
};

/// A path as text, for JSON and TOML, which have no form for other bytes.
///
/// # Errors
/// `InvalidFilename` if the path is not UTF-8.
pub fn utf8_path(path: &Path) -> io::Result<&str> {
    path.to_str().ok_or_else(|| {
        // The debug form shows which bytes are invalid.
        io::Error::new(io::ErrorKind::InvalidFilename, format!("the path {path:?} is not valid UTF-8"))
    })
}

/// Reads a text file that the current user owns.
///
/// # Errors
/// `PermissionDenied` if the file belongs to another user, `InvalidData` if it is too long or not a regular file.
pub fn read_own(path: &Path) -> io::Result<String> {
    let file = open(path, OFlags::NOFOLLOW)?;
    check_owner(&file.metadata()?)?;
    String::from_utf8(read_regular(&file, MAX_DATA_BYTES)?).map_err(|_| invalid("it is not UTF-8"))
}

/// Reads a text file without checking who owns it. The path may be untrusted, for example if it comes from another
/// user's settings. The text is decoded as in [`read_text`].
///
/// # Errors
/// `InvalidData` if it is too long or not a regular file.
pub fn read(path: &Path) -> io::Result<String> {
    let bytes = read_regular(&open(path, OFlags::empty())?, MAX_FILE_BYTES)?;
    text::decode(path, &bytes)
        .map_err(|error| invalid(&format!("line {}: {}", error.line.unwrap_or(1), error.sentence)))
}

/// Opens a file for reading. `NONBLOCK` keeps this from hanging if the path is a pipe.
fn open(path: &Path, more: OFlags) -> io::Result<File> {
    File::options().read(true).custom_flags(flags(OFlags::NONBLOCK | more)).open(path)
}

fn read_regular(file: &File, limit: u64) -> io::Result<Vec<u8>> {
    if !file.metadata()?.is_file() {
        return Err(invalid("it is not a regular file"));
    }
    text::at_most(file, limit)
}

/// Checks that `path` is a folder that the current user owns.
pub fn check_own_folder(path: &Path) -> io::Result<()> {
    let metadata = fs::symlink_metadata(path)?;
    if !metadata.is_dir() {
        return Err(io::Error::new(io::ErrorKind::NotADirectory, "it is not a folder"));
    }
    check_owner(&metadata)
}

/// Replaces a file in one step, or creates it. Several processes may do so at once.
pub fn replace(path: &Path, bytes: &[u8]) -> io::Result<()> {
    // The name is hidden, so that a file which a killed process has left does not pass for the user's.
    write::filled(tempfile::Builder::new().prefix(".taonet-"), path, bytes, 0o600)?.persist(path)?;
    Ok(())
}

/// Opens a file to append to it; refuses a symbolic link.
pub fn append(path: &Path) -> io::Result<File> {
    File::options().create(true).append(true).mode(0o600).custom_flags(flags(OFlags::NOFOLLOW)).open(path)
}

fn flags(flags: OFlags) -> i32 {
    flags.bits().cast_signed()
}

fn check_owner(metadata: &Metadata) -> io::Result<()> {
    if metadata.uid() == geteuid().as_raw() {
        return Ok(());
    }
    Err(io::Error::new(io::ErrorKind::PermissionDenied, "it belongs to another user"))
}

fn invalid(what: &str) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, what)
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::os::unix::fs::{PermissionsExt, chown, symlink};

    #[test]
    fn an_endless_file_is_not_read() {
        assert_eq!(read("/dev/zero".as_ref()).map_err(|error| error.kind()), Err(io::ErrorKind::InvalidData));
    }

    #[test]
    fn only_regular_files_of_this_user_are_read() {
        let folder = tempfile::tempdir().expect("a folder");
        let file = |name: &str| folder.path().join(name);
        fs::write(file("own"), "text").expect("written");
        assert_eq!(read_own(&file("own")).expect("readable"), "text");
        symlink(file("own"), file("link")).expect("a link");
        read_own(&file("link")).expect_err("a link");
        assert!(
            std::process::Command::new("mkfifo").arg(file("pipe")).status().expect("mkfifo runs").success()
        );
        assert_eq!(read_own(&file("pipe")).expect_err("a pipe").kind(), io::ErrorKind::InvalidData);
        File::create(file("long")).and_then(|long| long.set_len(MAX_DATA_BYTES + 1)).expect("a long file");
        assert_eq!(read_own(&file("long")).expect_err("too long").kind(), io::ErrorKind::InvalidData);
        // Only root can change the owner of a file.
        if geteuid().is_root() {
            chown(file("own"), Some(12_345), None).expect("the owner is changed");
            let refused = read_own(&file("own")).expect_err("the file belongs to another user");
            assert_eq!(refused.kind(), io::ErrorKind::PermissionDenied);
        }
    }

    #[test]
    fn several_writers_replace_one_file_at_once() {
        let folder = tempfile::tempdir().expect("a folder");
        let file = folder.path().join("shim");
        std::thread::scope(|scope| {
            for _ in 0..4 {
                scope.spawn(|| {
                    for _ in 0..200 {
                        replace(&file, b"text").expect("written");
                        assert_eq!(fs::read(&file).expect("readable"), b"text");
                    }
                });
            }
        });
        assert_eq!(fs::read_dir(folder.path()).expect("a folder").count(), 1);
    }

    #[test]
    fn a_file_is_never_written_through_a_link() {
        let folder = tempfile::tempdir().expect("a folder");
        let file = |name: &str| folder.path().join(name);
        fs::write(file("victim"), "untouched").expect("written");
        symlink(file("victim"), file("record")).expect("a link");
        symlink(file("victim"), file("log")).expect("a link");
        replace(&file("record"), b"text").expect("written");
        append(&file("log")).expect_err("a link");
        assert_eq!(fs::read_to_string(file("victim")).expect("readable"), "untouched");
        assert_eq!(fs::read_to_string(file("record")).expect("readable"), "text");
        let mode = fs::metadata(file("record")).expect("there").permissions().mode();
        assert_eq!(mode & 0o777, 0o600);
    }
}
