//! The folder of `BT_LOGGING_LOGGING_DIR`, in which programs keep their state.
//!
//! It has only the program's files. Releases up to 0.11.0 gave a program the neuron's folder itself. A program that has
//! saved something there keeps that folder, so that it finds its state.

use super::user_home::entries;
use crate::base::NeuronDir;
use std::{
    fs, io,
    path::{Path, PathBuf},
};

/// The folder for the program of the neuron in `dir`.
pub(crate) fn of(dir: &Path) -> PathBuf {
    Some(NeuronDir::at(dir).logging()).filter(|own| own.is_dir()).unwrap_or_else(|| dir.into())
}

/// Creates the folder, unless the program uses the neuron's.
pub(crate) fn create(dir: &Path) -> io::Result<()> {
    if saved(dir).is_empty() { fs::create_dir_all(NeuronDir::at(dir).logging()) } else { Ok(()) }
}

/// The entries of a neuron's folder that are, or hold, what its program has saved in the logging folder.
pub(crate) fn saved(dir: &Path) -> Vec<PathBuf> {
    let neuron = NeuronDir::at(dir);
    let is_mixed = neuron.public_coldkey().exists() && of(dir) == dir;
    entries(dir).filter(|entry| (is_mixed || entry.is_dir()) && !neuron.is_own(entry)).collect()
}
