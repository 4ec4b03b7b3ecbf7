//! Finds what isolated programs have saved outside a test, because it exists nowhere else.
//!
//! A network with such files goes to the trash. Before its folder or that of a neuron is deleted for good, the files
//! move to the folder of saved files. Caches and installed packages do not count.

use super::{
    file_kinds::{BYTECODE, TOOLS, is_installed},
    listed,
    settings::{Settings, read_json},
    stamp::{Manifest, Stamp},
};
use crate::{
    network::{
        programs::user_home::{self, entries},
        stored::layout::{IsolationDir, NetworkDir, NeuronDir, NodeDir},
    },
    screen::wrapping::print_even_if_quiet,
};
use std::{
    collections::BTreeSet,
    fs, io,
    path::{Path, PathBuf},
};

/// The files that programs have created or changed.
#[derive(Default)]
pub(crate) struct SavedWork(Vec<Place>);

/// The saved files of one neuron, of the common home, or of the copy of the working folder.
struct Place {
    /// The folder of the neuron, or another one in the network's folder. Rescued files get its name.
    owner: PathBuf,
    /// The deepest folder that has all the files.
    folder: PathBuf,
    /// Relative to `folder`.
    files: Vec<PathBuf>,
}

impl SavedWork {
    pub(crate) fn of_network(network: &NetworkDir) -> SavedWork {
        let mut places = Vec::new();
        for entry in BTreeSet::from_iter(entries(network.path())) {
            match IsolationDir::recognize(&entry) {
                Some(dir) if keeps_work(&dir) => {
                    places.extend(Place::new(&network.path().join("project"), &saved_in_workdir(&dir)));
                    places.extend(Place::new(&network.path().join("home"), &saved_in_home(&dir.home())));
                }
                Some(_) => {}
                None => places.extend(SavedWork::of_neuron(&entry).0),
            }
        }
        SavedWork(places)
    }

    pub(crate) fn of_neuron(folder: &Path) -> SavedWork {
        let neuron = NeuronDir::at(folder);
        if !is_of_neuron(folder) || !keeps_work(&neuron.network().isolation()) {
            return SavedWork::default();
        }

        let mut files = saved_in_home(&neuron.home());
        // The SDK gives a program a folder for its state here.
        let known = [neuron.home(), neuron.hotkeys()];
        let of_sdk = entries(folder).filter(|entry| entry.is_dir() && !known.contains(entry));
        files.extend(of_sdk.flat_map(|state| files_below(&state, is_installed)));
        SavedWork(Vec::from_iter(Place::new(folder, &files)))
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Says where the files are.
    pub(crate) fn sentences(&self) -> Vec<String> {
        self.0.iter().map(|place| place.sentence(&place.folder)).collect()
    }

    /// The folders that have the files.
    pub(super) fn folders(self) -> Vec<PathBuf> {
        self.0.into_iter().map(|place| place.folder).collect()
    }

    /// Moves the files out of the network's folder, and says where they are.
    pub(crate) fn rescue(self) -> io::Result<()> {
        for place in self.0 {
            let target = user_home::new_folder_for(&place.owner)?;
            for file in &place.files {
                let from = place.folder.join(file);
                let to = target.join(file);
                fs::create_dir_all(to.with_file_name(""))?;
                if fs::rename(&from, &to).is_err() && !user_home::try_move(&from, &to) {
                    return Err(io::Error::other(format!(
                        "failed to move {} to {}",
                        from.display(),
                        to.display()
                    )));
                }
            }
            print_even_if_quiet(&place.sentence(&target));
        }
        Ok(())
    }
}

impl Place {
    fn new(owner: &Path, files: &[PathBuf]) -> Option<Place> {
        let mut above = files.first()?.ancestors().skip(1);
        let folder = above.find(|folder| files.iter().all(|file| file.starts_with(folder)))?;
        let files = files.iter().flat_map(|file| file.strip_prefix(folder)).map(PathBuf::from).collect();
        Some(Place { owner: owner.into(), folder: folder.into(), files })
    }

    fn sentence(&self, folder: &Path) -> String {
        format!(
            "The files saved by the programs ({}) are now in:\n  {}",
            listed(&self.files),
            folder.display()
        )
    }
}

/// The record cannot tell, because it may be lost, and no longer lists a neuron that is being removed.
fn is_of_neuron(folder: &Path) -> bool {
    let node = NodeDir::at(folder);
    let is_node = node.settings().exists() || node.database().exists();
    let is_hidden = folder.file_name().is_some_and(|name| name.as_encoded_bytes().starts_with(b"."));
    let has_program = NeuronDir::at(folder).workdir_link().is_symlink();
    !folder.is_symlink() && !is_hidden && (has_program || !is_node)
}

/// If the settings cannot be read, keeping too much is the smaller harm.
fn keeps_work(dir: &IsolationDir) -> bool {
    // A copied network could lead anywhere with a link.
    if dir.path().is_symlink() || dir.workdir().is_symlink() {
        return false;
    }
    let has_run_programs = dir.home().exists() || dir.workdir().exists();
    has_run_programs && Settings::read(dir).map_or(true, |settings| settings.is_some_and(|own| !own.is_test))
}

fn saved_in_workdir(dir: &IsolationDir) -> Vec<PathBuf> {
    let root = dir.workdir_root();
    let manifest: Manifest = read_json(&dir.workdir_manifest()).unwrap_or_default();

    files_below(&root, |path| {
        let original = Path::new("/").join(path.strip_prefix(&root).unwrap_or(path));
        match manifest.get(&*original.to_string_lossy()) {
            // Even `git status` rewrites the index.
            _ if path.ends_with(".git/index") => true,
            Some(copied) => !path.is_dir() && Stamp::of(path).as_ref() == Some(&copied.copy),
            None => is_installed(path),
        }
    })
}

fn saved_in_home(home: &Path) -> Vec<PathBuf> {
    let left_out = Vec::from_iter(TOOLS.iter().map(|name| home.join(name)));
    files_below(home, |path| left_out.iter().any(|tool| tool == path) || is_installed(path))
}

/// The plain files below a folder. Links are not followed.
fn files_below(top: &Path, is_left_out: impl Fn(&Path) -> bool) -> Vec<PathBuf> {
    let mut files = Vec::new();
    let mut waiting = vec![top.to_owned()];

    while let Some(path) = waiting.pop() {
        if path.is_symlink() || path.ends_with(BYTECODE) || is_left_out(&path) {
            continue;
        }

        if path.is_file() {
            files.push(path);
        } else {
            waiting.extend(fs::read_dir(path).into_iter().flatten().flatten().map(|entry| entry.path()));
        }
    }
    files.sort();
    files
}
