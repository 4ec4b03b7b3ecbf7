//! Which home and which working folder the programs of a network get. This is decided when the network is created.

use crate::network::stored::layout::IsolationDir;
use serde::{Deserialize, Serialize, de::DeserializeOwned};
use std::{
    env,
    fs::DirBuilder,
    io,
    os::unix::fs::{DirBuilderExt, MetadataExt},
    path::Path,
};
use taonet_node::files;

/// The Python package sets this variable for the network of a test: to `0` if the test names a home itself, or to `1`.
const TEST_VARIABLE: &str = "TAONET_PRIVATE_HOME";

#[derive(Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum HomeKind {
    /// The folder that `HOME` names.
    Shared,
    Copy,
    Empty,
}

#[derive(Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum WorkdirKind {
    /// The user's folder, whose changes are reported.
    Watched,
    Copy,
}

#[derive(Clone, Copy, Serialize, Deserialize)]
pub(super) struct Settings {
    /// The key `isolate` of the network file.
    pub(super) is_isolated: bool,
    /// Whether the network belongs to a test in Python or to the drill.
    #[serde(default)]
    pub(super) is_test: bool,
    pub(super) home: HomeKind,
    pub(super) workdir: WorkdirKind,
    /// The inode of the folder in which they were stored. A copy of the network has another.
    inode: u64,
}

/// Whether this process works for a test in Python.
pub fn is_in_test() -> bool {
    env::var_os(TEST_VARIABLE).is_some()
}

impl Settings {
    /// `None` if the programs simply use the user's files.
    pub(super) fn choose(is_isolated: bool, is_drill: bool) -> Option<Settings> {
        if !is_isolated && !is_drill && !is_in_test() {
            return None;
        }

        let test_names_home = env::var_os(TEST_VARIABLE).is_some_and(|value| value == "0");
        // The checks of a drill run in parallel, so they never share a home.
        let home = if test_names_home && !is_drill {
            HomeKind::Shared
        } else if is_isolated && !test_names_home {
            HomeKind::Empty
        } else {
            HomeKind::Copy
        };

        let workdir = if is_isolated || is_drill { WorkdirKind::Copy } else { WorkdirKind::Watched };
        Some(Settings { is_isolated, is_test: is_drill || is_in_test(), home, workdir, inode: 0 })
    }

    /// Creates the folder, and stores the settings in it.
    pub(super) fn create(self, dir: &IsolationDir) -> io::Result<()> {
        DirBuilder::new().mode(0o700).create(dir.path())?;
        let inode = dir.path().metadata()?.ino();
        files::replace(&dir.settings(), &serde_json::to_vec(&Settings { inode, ..self })?)
    }

    pub(super) fn read(dir: &IsolationDir) -> io::Result<Option<Settings>> {
        read_json(&dir.settings())
    }

    /// Whether they were stored in this very folder, and have not come with a copy of it.
    pub(super) fn belong_to(self, dir: &IsolationDir) -> bool {
        dir.path().symlink_metadata().is_ok_and(|folder| folder.is_dir() && folder.ino() == self.inode)
    }
}

/// Reads a file of the [`IsolationDir`]. A missing one has the default value.
pub(super) fn read_json<T: DeserializeOwned + Default>(file: &Path) -> io::Result<T> {
    match files::read_own(file) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(T::default()),
        text => Ok(serde_json::from_str(&text?)?),
    }
}
