//! The real files and folders that isolated programs may use: the key `share`, and the option `--share`.
//!
//! Rules:
//! 1. A shared path becomes a link: in the copy of the project, and in the empty home if it lies in the user's.
//! 2. A program whose working folder is shared starts in the original.
//! 3. `~` gives the programs the user's home. A project below the home is still copied.
//! 4. A shared path must exist, and must not lie in `~/.bittensor`.

use super::file_kinds::{users_home, users_wallets};
use serde::{Deserialize, Serialize};
use std::{
    collections::BTreeSet,
    env,
    path::{self, Component, Path, PathBuf},
};
use taonet_api::ApiError;
use taonet_simulator::network_file::NetworkSpec;
use taonet_support::text::printable;

/// How many paths a network can share.
const MAX_PATHS: usize = 1_000;

/// What a command says about the programs' files.
#[derive(Clone, Copy)]
pub(crate) struct Request<'a> {
    pub(crate) setup: Option<&'a NetworkSpec>,
    /// Where the paths of `setup` start.
    pub(crate) folder: &'a Path,
    /// The paths of `--share`, which start in the current folder.
    pub(crate) share: &'a [PathBuf],
}

#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Share {
    /// The user's home, if it is shared.
    pub(super) home: Option<PathBuf>,
    /// The real paths of everything else.
    pub(super) real: BTreeSet<PathBuf>,
    /// What the empty home links to: each name below the home, with its real path.
    pub(super) in_home: BTreeSet<(PathBuf, PathBuf)>,
}

impl Share {
    pub(super) fn with(mut self, request: Request<'_>) -> Result<Share, ApiError> {
        for path in request.setup.iter().flat_map(|setup| &setup.share) {
            self.add(request.folder, path.as_ref())?;
        }
        for path in request.share {
            self.add(".".as_ref(), path)?;
        }
        Ok(self)
    }

    fn add(&mut self, folder: &Path, given: &Path) -> Result<(), ApiError> {
        let refuse = |why: &str, remedy: &str| {
            let sentence = format!("cannot share `{}`: {why}", given.display());
            ApiError::invalid(printable(&sentence).into_owned(), remedy)
        };
        if given.as_os_str().is_empty() {
            return Err(refuse("the path is empty", "For the programs' whole folder, write `.`."));
        }
        if self.real.len() >= MAX_PATHS {
            return Err(refuse(&format!("the limit is {MAX_PATHS} paths"), "Share their folder instead."));
        }

        let path = match (given.strip_prefix("~"), env::home_dir()) {
            (Ok(name), Some(home)) => home.join(name),
            _ => folder.join(given),
        };
        let path = path::absolute(&path).unwrap_or(path);
        let real = path.canonicalize().map_err(|error| {
            refuse(&format!("{}: {error}", path.display()), "Correct the path, or create it first.")
        })?;

        if real.to_str().is_none() || path.to_str().is_none() {
            return Err(refuse("the path is not UTF-8", "Rename it."));
        }
        if users_wallets().is_some_and(|wallets| real.starts_with(wallets)) {
            let remedy = "Each neuron has a test wallet of its own. Move other files out of that folder.";
            return Err(refuse("programs never get your real ~/.bittensor", remedy));
        }

        if Some(&real) == users_home().as_ref() {
            self.home = Some(real);
            return Ok(());
        }

        // A program looks for `~/.netrc` under that name, even if it is a link to some other place.
        let name = name_in_home(&path).or_else(|| name_in_home(&real));
        self.in_home.extend(name.map(|name| (name, real.clone())));
        self.real.insert(real);
        Ok(())
    }

    /// Whether programs get the original of this real path.
    pub(super) fn covers(&self, real: &Path) -> bool {
        real.ancestors().any(|path| self.real.contains(path))
    }

    /// Whether a program with this working folder starts in the original.
    pub(super) fn covers_workdir(&self, workdir: &Path) -> bool {
        self.covers(workdir) || self.home.as_deref() == Some(workdir)
    }
}

/// What follows the user's home in a path, unless it has a `..`.
fn name_in_home(path: &Path) -> Option<PathBuf> {
    let mut homes = env::home_dir().into_iter().chain(users_home());
    let name = homes.find_map(|home| path.strip_prefix(home).ok())?;
    name.components().all(|part| matches!(part, Component::Normal(_))).then(|| name.components().collect())
}
