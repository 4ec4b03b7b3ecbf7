//! Finds the programs whose shim is missing, or does not work with one of their libraries.
//!
//! Rules:
//! 1. Each Python process that loads the shim locks a file in the neuron's folder. While one holds it, the program has
//!    the shim, and may start helpers without it.
//! 2. Otherwise a Python process that has loaded the SDK's native library is a [`ShimProblem`], because nothing keeps
//!    it from mainnet. Any other gets a warning. Only Linux shows this. Elsewhere, a program is noticed when the chain
//!    refuses its timelock, or when it fails (`sdk::remedy`).
//! 3. The shim notes its own faults as problems too (`shim/taonet_faults.py`).
//! 4. A program with a problem has failed, whatever it does next. Its wrapper stops it.

use crate::{
    base::{NeuronDir, Process, process::proc_files},
    disk::{NetworkRecord, Program, shim},
};
use serde::{Deserialize, Serialize};
use serde_json::json;
use std::{fs::File, io, path::Path, time::Duration};
use taonet_support::files;
use tokio::time::sleep;

/// How often a wrapper looks at its program. The SDK takes longer than this to load.
const POLL_INTERVAL: Duration = Duration::from_millis(200);

/// How the file names of the SDK's native libraries begin.
const NATIVE_LIBRARIES: [&str; 3] = ["bittensor_core.", "bittensor_drand.", "bittensor_wallet."];

/// Python has come to the shim after this many ticks of processor time, of 10 ms each, or when it first sleeps.
const STARTUP_TICKS: u64 = 100;

/// Why a program cannot go on. The shim writes these fields too.
#[derive(Serialize, Deserialize)]
pub struct ShimProblem {
    pub sentence: String,
    pub remedy: String,
}

impl ShimProblem {
    /// The problem of a neuron's latest run.
    pub fn of(folder: &NeuronDir) -> Option<ShimProblem> {
        serde_json::from_str(&files::read_own(&folder.shim_problem()).ok()?).ok()
    }
}

/// Prepares a neuron's folder for a new run of its program.
pub(crate) fn reset(folder: &NeuronDir) -> io::Result<()> {
    files::append(&folder.shim_lock())?;
    match std::fs::remove_file(folder.shim_problem()) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
        removed => removed,
    }
}

/// Waits until the program of this wrapper has a problem.
pub(crate) async fn until_found(dir: Option<&Path>) -> io::Result<()> {
    let Some(folder) = dir.map(NeuronDir::at) else { return std::future::pending().await };
    while ShimProblem::of(&folder).is_none() {
        sleep(POLL_INTERVAL).await;
        note_unguarded_sdk(&folder, Process::this())?;
    }
    Ok(())
}

/// Notes the problem of rule 2, if the program of this wrapper has it.
fn note_unguarded_sdk(folder: &NeuronDir, wrapper: Process) -> io::Result<()> {
    if !runs_without_shim(folder, wrapper, has_loaded_sdk) {
        return Ok(());
    }

    let problem = ShimProblem {
        sentence: "its program has loaded the SDK without taonet's shim, so nothing keeps it from mainnet"
            .into(),
        remedy: shim::HOW_TO_LOAD.into(),
    };
    files::replace(&folder.shim_problem(), json!(problem).to_string().as_bytes())
}

/// One warning for all Python programs of a network that have neither the shim nor the SDK. Notes the others.
pub fn warning(record: &NetworkRecord) -> Option<String> {
    let lacks_shim = |program: &Program<'_>| {
        let Some(wrapper) = program.process else { return false };

        // The caller may be about to judge the program, before its wrapper looks again. The wrapper reports an error.
        let _ = note_unguarded_sdk(&program.folder(), wrapper);
        ShimProblem::of(&program.folder()).is_none()
            && runs_without_shim(&program.folder(), wrapper, has_started)
    };
    let mut found = record.programs().filter(lacks_shim);
    let name = found.next()?.name;

    let subject = match found.count() {
        0 => format!("{name} runs"),
        others => format!("{name} and {others} more run"),
    };
    Some(format!(
        "{subject} without taonet's shim, so connections to mainnet are not refused, and neither commit-reveal nor \
         `max_sleep` works; {}",
        shim::HOW_TO_LOAD
    ))
}

/// Whether no process of a program has the shim, while one of its Python processes is a suspect.
fn runs_without_shim(folder: &NeuronDir, wrapper: Process, is_suspect: impl Fn(u32) -> bool) -> bool {
    let is_unlocked =
        || File::options().write(true).open(folder.shim_lock()).is_ok_and(|file| file.try_lock().is_ok());

    // A process may load the shim, or end, between two of these questions. So it must be a suspect before and after.
    let is_proven = |pid| is_python(pid) && is_suspect(pid) && is_unlocked() && is_suspect(pid);
    is_unlocked() && wrapper.pids_of_program().into_iter().any(is_proven)
}

fn is_python(pid: u32) -> bool {
    proc_files::executable(pid).is_some_and(|file| starts_with(&file, "python"))
}

fn has_started(pid: u32) -> bool {
    proc_files::stat(pid).is_some_and(|stat| stat.state == 'S' || stat.own_ticks > STARTUP_TICKS)
}

fn has_loaded_sdk(pid: u32) -> bool {
    let is_native = |file: &Path| NATIVE_LIBRARIES.iter().any(|name| starts_with(file, name));
    proc_files::mapped_files(pid).iter().any(|file| is_native(file))
}

fn starts_with(file: &Path, start: &str) -> bool {
    file.file_name().is_some_and(|name| name.as_encoded_bytes().starts_with(start.as_bytes()))
}
