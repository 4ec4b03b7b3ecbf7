//! What an isolated network stores about its programs' files. A network without settings is not isolated.

use super::share::Share;
use crate::base::IsolationDir;
use serde::{Deserialize, Serialize, de::DeserializeOwned};
use std::{
    env,
    fs::DirBuilder,
    io,
    os::unix::fs::{DirBuilderExt, MetadataExt},
    path::Path,
};
use taonet_support::files;

/// The Python package sets this variable for the network of a test: to `0` if the test names a home itself, or to `1`.
const TEST_VARIABLE: &str = "TAONET_PRIVATE_HOME";

#[derive(Clone, Serialize, Deserialize)]
pub(super) struct Settings {
    /// Whether the network belongs to a test in Python or to the drill.
    #[serde(default)]
    pub(super) is_test: bool,
    #[serde(default)]
    pub(super) share: Share,
    /// The inode of the folder in which they were stored. A copy of the network has another.
    inode: u64,
}

/// Whether this process works for a test in Python.
pub fn is_in_test() -> bool {
    env::var_os(TEST_VARIABLE).is_some()
}

/// Whether a test in Python has chosen the `HOME` of this process.
pub(super) fn test_names_home() -> bool {
    env::var_os(TEST_VARIABLE).is_some_and(|value| value == "0")
}

impl Settings {
    /// Creates the folder, and stores settings in it.
    pub(super) fn create(dir: &IsolationDir, is_test: bool, share: Share) -> io::Result<Settings> {
        DirBuilder::new().mode(0o700).create(dir.path())?;
        let settings = Settings { is_test, share, inode: dir.path().metadata()?.ino() };
        settings.write(dir).map(|()| settings)
    }

    pub(super) fn write(&self, dir: &IsolationDir) -> io::Result<()> {
        files::replace(&dir.settings(), &serde_json::to_vec(self)?)
    }

    pub(super) fn read(dir: &IsolationDir) -> io::Result<Option<Settings>> {
        read_json(&dir.settings())
    }

    /// Whether they were stored in this very folder, and have not come with a copy of it.
    pub(super) fn belong_to(&self, dir: &IsolationDir) -> bool {
        dir.path().symlink_metadata().is_ok_and(|folder| folder.is_dir() && folder.ino() == self.inode)
    }
}

/// Reads a file of a network's folder. A missing one has the default value.
pub(crate) fn read_json<T: DeserializeOwned + Default>(file: &Path) -> io::Result<T> {
    match files::read_own(file) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(T::default()),
        text => Ok(serde_json::from_str(&text?)?),
    }
}
