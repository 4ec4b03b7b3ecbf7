//! Keeps custom programs away from the user's files: in a test, in the drill, and with `isolate = true`.
//!
//! [`create`] records a new network's [`Settings`]. [`prepare`] runs before programs start, and makes or updates the
//! files that those settings ask for. All of them lie in the network's folder. Outside tests, the programs'
//! [`saved_work`] outlives it.
//!
//! | network | home | working folder |
//! |---|---|---|
//! | with `isolate = true` | empty, with links to caches and tools ([`common_home`]) | a copy ([`workdir`]) |
//! | of the drill | a copy ([`home_copy`]) | a copy |
//! | of a test | a copy | the user's |
//! | any other | the user's | the user's |
//!
//! A program can still reach the originals, by their absolute paths and through the links to what is too large to copy.
//! So a warning names those links, and tests and the drill report [`changes`] of the original working folder.

mod changes;
pub mod common_home;
pub mod file_kinds;
mod home_copy;
mod ignored;
pub(crate) mod saved_work;
pub mod settings;
mod stamp;
pub(crate) mod workdir;

use crate::{
    network::{
        node::system_failure,
        stored::{
            folders::{set_aside, unwritable},
            layout::IsolationDir,
            record::{NetworkRecord, NeuronRecord},
        },
    },
    screen::wrapping::{print_even_if_quiet, print_stderr},
};
use settings::{HomeKind, Settings, WorkdirKind, read_json};
use std::{
    collections::BTreeSet,
    io,
    os::unix::fs::MetadataExt,
    path::{Path, PathBuf},
    sync::Mutex,
};
use taonet_chain::text::printable;
use taonet_node::{ApiError, files};
use taonet_simulator::harness::NetworkSpec;

/// How many paths a warning names.
const SHOWN_PATHS: usize = 10;

const RECOMMENDATION: &str = "To prevent that, set `isolate = true` at the top of the network file.";

/// The warnings that this process has printed. The drill starts many networks from the same files.
static PRINTED: Mutex<BTreeSet<String>> = Mutex::new(BTreeSet::new());

/// Records how a new network treats the user's files.
pub(crate) fn create(
    record: &NetworkRecord,
    setup: Option<&NetworkSpec>,
    is_drill: bool,
) -> Result<(), ApiError> {
    let is_isolated = setup.is_some_and(NetworkSpec::is_isolated);
    match Settings::choose(is_isolated, is_drill) {
        Some(settings) => settings.create(&record.folder().isolation()).map_err(unwritable),
        None => Ok(()),
    }
}

/// Refuses to resume a network with another value of `isolate`, because its programs would lose what they have saved.
pub(crate) fn check_unchanged(record: &NetworkRecord, setup: Option<&NetworkSpec>) -> Result<(), ApiError> {
    let was_isolated =
        settings_of(&record.folder().isolation())?.is_some_and(|settings| settings.is_isolated);
    if setup.is_none_or(|setup| setup.is_isolated() == was_isolated) {
        return Ok(());
    }

    let sentence =
        format!("{} was created with `isolate = {was_isolated}`, which cannot be changed", record.id);
    let remedy = "Restore the previous setting, or start a new network. To carry the chain over, use \
                  `taonet save` and `taonet up --state`.";
    Err(ApiError::invalid(sentence, remedy))
}

fn settings_of(dir: &IsolationDir) -> Result<Option<Settings>, ApiError> {
    Settings::read(dir)
        .map_err(|error| system_failure(&format!("failed to read {}", dir.settings().display()), &error))
}

/// Gets the files ready for a program that is about to start.
pub fn prepare(record: &NetworkRecord) -> Result<(), ApiError> {
    let dir = record.folder().isolation();
    let Some(settings) = settings_of(&dir)? else { return Ok(()) };

    // A copied network may come from somebody else, and programs run the code that they find in these folders.
    if !settings.belong_to(&dir) {
        set_aside(dir.path()).and_then(|()| settings.create(&dir)).map_err(unwritable)?;
    }

    // Several commands may start programs at once.
    let lock = files::append(&dir.settings()).map_err(unwritable)?;
    lock.lock().map_err(unwritable)?;
    let prepared = prepare_locked(record, &dir, settings);
    // Closing the file is not enough, because a process that another thread is starting has it open too.
    lock.unlock().map_err(unwritable)?;
    prepared
}

fn prepare_locked(record: &NetworkRecord, dir: &IsolationDir, settings: Settings) -> Result<(), ApiError> {
    let made = match settings.home {
        HomeKind::Shared => Ok(Vec::new()),
        HomeKind::Empty => common_home::link_tools(dir).map(|()| Vec::new()),
        HomeKind::Copy => home_copy::make(dir),
    };
    let mut large =
        made.map_err(|error| system_failure("failed to write to the programs' home folder", &error))?;

    let programs = Vec::from_iter(record.neurons.iter().filter(|neuron| runs_program(neuron)));
    let workdirs = BTreeSet::from_iter(programs.iter().map(|neuron| neuron.workdir.as_path()));
    if settings.workdir == WorkdirKind::Watched {
        changes::watch(dir, &workdirs).map_err(unwritable)?;
    } else {
        large.extend(workdir::update(record, &programs)?);
        if settings.is_test {
            // The working folders come first, so that a large repository cannot use up their share of the watch.
            let projects = workdirs.iter().copied().map(file_kinds::project_around).collect();
            changes::watch(dir, &workdirs)
                .and_then(|()| changes::watch(dir, &projects))
                .map_err(unwritable)?;
        }
    }

    // A test repeats the warning at its end. Other networks are resumed days later, so each start warns.
    let has_new_links = record_large_files(dir, &large).map_err(unwritable)?;
    if (has_new_links || !settings.is_test)
        && let Some(warning) = link_warning(record)?
        && PRINTED.lock().is_ok_and(|mut printed| printed.insert(warning.clone()))
    {
        // A status line may be in the way.
        print_stderr(&format!("\nwarning: {warning}"));
    }
    Ok(())
}

/// Returns whether any of the paths is new.
fn record_large_files(dir: &IsolationDir, paths: &[PathBuf]) -> io::Result<bool> {
    let mut all: BTreeSet<String> = read_json(&dir.large_files())?;
    let known = all.len();
    all.extend(paths.iter().map(|path| path.to_string_lossy().into_owned()));
    if all.len() == known {
        return Ok(false);
    }
    files::replace(&dir.large_files(), &serde_json::to_vec(&all)?).map(|()| true)
}

/// Whether the neuron has a command of the user to run.
pub fn runs_program(neuron: &NeuronRecord) -> bool {
    neuron.program.is_some() && !neuron.is_idle()
}

/// Names the user's files that the programs can change through links.
pub fn link_warning(record: &NetworkRecord) -> Result<Option<String>, ApiError> {
    let dir = record.folder().isolation();
    let large: Vec<PathBuf> = read_json(&dir.large_files()).map_err(unreadable(&dir))?;
    let Some(settings) = settings_of(&dir)?.filter(|_| !large.is_empty()) else { return Ok(None) };

    let remedy = if settings.is_isolated {
        "To protect these files, move them out of the project."
    } else {
        RECOMMENDATION
    };

    // Python passes this on as a warning, and users' warning filters match its start.
    Ok(Some(format!(
        "the programs can change these files of yours, which are linked because they are too large to copy: \
         {}. {remedy}",
        listed(&large)
    )))
}

/// After an isolated network has stopped, names the linked files that have changed. A test has [`change_warning`].
pub fn warn_of_changed_links(record: &NetworkRecord) {
    let dir = record.folder().isolation();
    let changed_at = |path: &Path| path.metadata().ok().map(|file| (file.ctime(), file.ctime_nsec()));
    let Some(linked_at) = changed_at(&dir.large_files()) else { return };
    if matches!(Settings::read(&dir), Ok(Some(settings)) if settings.is_test) {
        return;
    }

    let mut linked: Vec<PathBuf> = match read_json(&dir.large_files()) {
        Ok(linked) => linked,
        Err(error) => return print_stderr(&format!("warning: {}", unreadable(&dir)(error))),
    };
    linked.retain(|path| changed_at(path) > Some(linked_at));
    if !linked.is_empty() {
        let paths = listed(&linked);
        print_even_if_quiet(&format!(
            "warning: these project files changed during the run (they were linked, not copied): {paths}"
        ));
    }
}

/// Names what has changed in the original working folders of a test or a drill.
pub fn change_warning(record: &NetworkRecord) -> Result<Option<String>, ApiError> {
    let dir = record.folder().isolation();
    let changed = changes::since_start(&dir).map_err(unreadable(&dir))?;
    let Some(settings) = settings_of(&dir)?.filter(|_| !changed.is_empty()) else { return Ok(None) };

    let remedy = match settings.workdir {
        WorkdirKind::Watched => RECOMMENDATION,
        WorkdirKind::Copy => {
            "The programs run in a copy of your project, but symlinks, absolute paths and editable installs \
             (`pip install -e`, uv) still point to the original. To import from the copy, prefix the command \
             with `PYTHONPATH=$PYTHONPATH:.` or \
             `PYTHONPATH=$PYTHONPATH:src`."
        }
    };
    Ok(Some(format!(
        "the working folder has changed while the programs were running: {}. Files saved there can affect later \
         tests. {remedy}",
        listed(&changed)
    )))
}

fn unreadable(dir: &IsolationDir) -> impl Fn(io::Error) -> ApiError {
    move |error| system_failure(&format!("failed to read {}", dir.path().display()), &error)
}

/// The first paths of a list. One path of each folder comes first, so that a full folder does not hide the others.
fn listed(paths: &[PathBuf]) -> String {
    let mut folders = BTreeSet::new();
    let (first, further): (Vec<&PathBuf>, Vec<&PathBuf>) =
        paths.iter().partition(|path| folders.insert(path.parent()));
    let shown = first.into_iter().chain(further).take(SHOWN_PATHS).map(|path| path.to_string_lossy());
    let shown = printable(&Vec::from_iter(shown).join(", ")).into_owned();

    match paths.len().saturating_sub(SHOWN_PATHS) {
        0 => shown,
        more => format!("{shown} and {more} more"),
    }
}
