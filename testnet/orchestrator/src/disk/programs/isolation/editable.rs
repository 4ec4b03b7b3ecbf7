//! Keeps the user's Python environments working after a program has run `pip install -e .` in the copy.
//!
//! The install writes the copy's path into the environment, and the copy is about to be deleted. The copy of `/a/b` is
//! `ROOT/a/b`, so deleting `ROOT` from these files makes them lead to the project.
//!
//! The environments are those that the copy links to, and those in which the shim has seen a program run
//! (`taonet_editable.py`).

use super::{
    file_kinds::is_python_environment,
    settings::{Settings, read_json},
    stamp::{Manifest, Stamp},
};
use crate::base::{IsolationDir, screen::wrapping::print_even_if_quiet};
use std::{
    collections::BTreeSet,
    fs, io,
    path::{Path, PathBuf},
};
use taonet_support::files;

/// A larger file is a compiled program, and neither an entry nor a script of an installer.
const LARGEST_FILE: u64 = 64 << 10;

/// Makes every editable install of the copy lead to the project. No program of the network may run.
pub(crate) fn point_at_project(dir: &IsolationDir) {
    let is_own = Settings::read(dir).is_ok_and(|settings| settings.is_some_and(|own| own.belong_to(dir)));
    let root = dir.workdir_root();
    let Some(real_root) = root.canonicalize().ok().filter(|_| is_own) else { return };

    // The real path comes first, because it may end with the other, as `/private/tmp` does on macOS.
    let roots = [real_root, root].map(|root| format!("{}/", root.display()));
    for file in site_packages(dir).iter().flat_map(|folder| installers_files(folder)) {
        if let Err(error) = remove_roots(&file, &roots) {
            print_even_if_quiet(&format!(
                "warning: {} leads to the copy of your project, and cannot be changed: {error}. Install your project \
                 again.",
                file.display()
            ));
        }
    }
}

/// The real paths of the user's folders into which a program may have installed the copy.
fn site_packages(dir: &IsolationDir) -> BTreeSet<PathBuf> {
    // A network whose programs have never run Python has no notes.
    let noted = files::read_own(&dir.site_packages_notes()).unwrap_or_default();
    let mut folders = Vec::from_iter(noted.lines().map(PathBuf::from));

    let manifest: Manifest = read_json(&dir.workdir_manifest()).unwrap_or_default();
    for (path, copied) in &manifest {
        if matches!(copied.original, Stamp::Link(_)) && is_python_environment(&path.0) {
            folders.extend(entries(&path.0.join("lib")).map(|python| python.join("site-packages")));
        }
    }

    // An environment that a program has made in the network's folder belongs to the copy, and is needed for a resume.
    let network = dir.network().path().canonicalize();
    let is_users = |folder: &PathBuf| !network.as_ref().is_ok_and(|network| folder.starts_with(network));
    folders.iter().flat_map(fs::canonicalize).filter(is_users).collect()
}

/// The files in which an installer writes the path of a project, or that of Python.
fn installers_files(site_packages: &Path) -> Vec<PathBuf> {
    let mut found = Vec::new();
    for entry in entries(site_packages) {
        let name = entry.file_name().unwrap_or_default().to_string_lossy();
        if name.ends_with(".dist-info") {
            found.push(entry.join("direct_url.json"));
        } else if name.ends_with(".pth") || name.ends_with(".egg-link") || name.contains("editable") {
            found.push(entry.clone());
        }
    }

    // After `.venv/bin/python -m pip`, the first line of each new script reaches Python through the copy's link.
    let environment = site_packages.ancestors().nth(3);
    found.extend(environment.into_iter().flat_map(|folder| entries(&folder.join("bin"))));
    found
}

fn entries(folder: &Path) -> impl Iterator<Item = PathBuf> + use<> {
    fs::read_dir(folder).into_iter().flatten().flatten().map(|entry| entry.path())
}

fn remove_roots(file: &Path, roots: &[String]) -> io::Result<()> {
    let is_small = file.symlink_metadata().is_ok_and(|about| about.is_file() && about.len() <= LARGEST_FILE);
    // What cannot be read as text has not been written by a program's installer.
    let Some(Ok(text)) = is_small.then(|| fs::read_to_string(file)) else { return Ok(()) };

    let changed = roots.iter().fold(text.clone(), |text, root| text.replace(root, "/"));
    if changed == text { Ok(()) } else { files::write(file, changed.as_bytes()) }
}
