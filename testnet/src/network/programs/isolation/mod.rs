//! Keeps custom programs away from the user's files: in a test, in the drill, and with `isolate = true`.
//!
//! [`create`] records a new network's [`Settings`]. [`prepare`] runs before programs start, and makes or updates the
//! files that those settings ask for. All of them lie in the network's folder, and are removed with it.
//!
//! | network | home | working folder |
//! |---|---|---|
//! | with `isolate = true` | empty, with links to caches and tools ([`common_home`]) | a copy ([`workdir`]) |
//! | of the drill | a copy ([`home_copy`]) | a copy |
//! | of a test | a copy | the user's, and [`changes`] are reported |
//! | any other | the user's | the user's |
//!
//! What a copy only links to, because it is large or secret, is [`read_only`]. This guards against accidents, and is no
//! sandbox: a program can still reach other files by their absolute paths.

mod changes;
pub(crate) mod common_home;
pub(crate) mod file_kinds;
mod home_copy;
pub(crate) mod read_only;
pub(crate) mod settings;
mod stamp;
pub(crate) mod workdir;

use crate::network::{
    node::system_failure,
    stored::{
        folders::{set_aside, unwritable},
        layout::IsolationDir,
        record::{NetworkRecord, NeuronRecord},
    },
};
use settings::{HomeKind, Settings, WorkdirKind};
use std::{collections::BTreeSet, env, io, path::PathBuf, process::Command};
use taonet_chain::text::printable;
use taonet_node::{ApiError, files};
use taonet_simulator::harness::NetworkSpec;

/// How many paths a warning names.
const SHOWN_PATHS: usize = 10;

const RECOMMENDATION: &str = "To prevent that, write `isolate = true` at the top of the network file.";

/// Records how a new network treats the user's files.
pub(crate) fn create(
    record: &NetworkRecord,
    setup: Option<&NetworkSpec>,
    is_drill: bool,
) -> Result<(), ApiError> {
    let is_isolated = setup.is_some_and(|setup| setup.network.is_isolated());
    match Settings::choose(is_isolated, is_drill) {
        Some(settings) => settings.create(&record.folder().isolation()).map_err(unwritable),
        None => Ok(()),
    }
}

/// Refuses to resume a network with another value of `isolate`, because its programs would lose what they have saved.
pub(crate) fn check_unchanged(record: &NetworkRecord, setup: Option<&NetworkSpec>) -> Result<(), ApiError> {
    let was_isolated =
        settings_of(&record.folder().isolation())?.is_some_and(|settings| settings.is_isolated);
    if setup.is_none_or(|setup| setup.network.is_isolated() == was_isolated) {
        return Ok(());
    }

    let sentence = format!("{} was created with `isolate = {was_isolated}`, which cannot change", record.id);
    let remedy = "Change the file back, or start a new network. To continue the chain in it, use `taonet save` and \
                  `taonet up --state`.";
    Err(ApiError::invalid(sentence, remedy))
}

fn settings_of(dir: &IsolationDir) -> Result<Option<Settings>, ApiError> {
    Settings::read(dir)
        .map_err(|error| system_failure(&format!("cannot read {}", dir.settings().display()), &error))
}

/// Gets the files ready for a program that is about to start.
pub(crate) fn prepare(record: &NetworkRecord) -> Result<(), ApiError> {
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
        HomeKind::Shared => Ok(()),
        HomeKind::Empty => common_home::link_tools(dir),
        HomeKind::Copy => home_copy::make(dir),
    };
    made.map_err(|error| system_failure("the programs' home cannot be written", &error))?;

    let programs = Vec::from_iter(record.neurons.iter().filter(|neuron| runs_program(neuron)));
    let workdirs = BTreeSet::from_iter(programs.iter().map(|neuron| neuron.workdir.as_path()));
    match settings.workdir {
        WorkdirKind::Copy => workdir::update(record, &programs)?,
        WorkdirKind::Watched => changes::watch(dir, &workdirs).map_err(unwritable)?,
    }

    let projects = workdirs.into_iter().map(workdir::project_around);
    let writable = projects.chain(record.dir.parent()).map(PathBuf::from);
    read_only::add(&dir.writable_paths(), writable).map_err(unwritable)
}

/// Restricts this thread for a command that will replace it, and whose working folder is the current one.
pub(crate) fn restrict_in_current_folder(dir: &IsolationDir, command: &mut Command) -> io::Result<()> {
    if dir.read_only_paths().exists() {
        read_only::add(&dir.writable_paths(), [workdir::project_around(&env::current_dir()?).into()])?;
    }
    read_only::restrict_thread(dir, command)
}

/// Whether the neuron has a command of the user to run.
pub(crate) fn runs_program(neuron: &NeuronRecord) -> bool {
    neuron.program.is_some() && !neuron.is_idle()
}

/// Says which of the user's files the programs could change, and which have changed.
pub(crate) fn warnings(record: &NetworkRecord) -> Result<Vec<String>, ApiError> {
    let dir = record.folder().isolation();
    let unreadable = |error| system_failure(&format!("cannot read {}", dir.path().display()), &error);
    let mut warnings = Vec::new();

    let unprotected = read_only::unprotected(&dir).map_err(unreadable)?;
    if !unprotected.is_empty() {
        let is_isolated = settings_of(&dir)?.is_some_and(|settings| settings.is_isolated);
        let remedy = if is_isolated { "Keep them out of the working folder." } else { RECOMMENDATION };
        warnings.push(format!(
            "the programs can change these files of yours through links, because they are too large or too secret \
             to copy, and cannot be made read-only here: {}. {remedy}",
            listed(&unprotected)
        ));
    }

    let changed = changes::since_start(&dir).map_err(unreadable)?;
    if !changed.is_empty() {
        warnings.push(format!(
            "the working folder has changed while the programs ran: {}. Later tests inherit what a program saves \
             there. {RECOMMENDATION}",
            listed(&changed)
        ));
    }
    Ok(warnings)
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
