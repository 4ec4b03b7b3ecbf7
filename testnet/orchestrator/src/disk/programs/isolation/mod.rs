//! Keeps custom programs away from the user's files, unless a network has `isolate = false`.
//!
//! They get an empty home with links to caches and tools ([`common_home`]), and a copy of the project ([`workdir`]).
//! Both link to what the user has chosen to [`share`].
//!
//! [`create`] records a new network's [`Settings`], and [`resume`] changes them. [`prepare`] runs before programs
//! start, and makes or updates their files. All of them lie in the network's folder. Outside tests, the programs'
//! [`saved_work`] outlives it.
//!
//! A program can still reach the originals by their absolute paths. So tests and the drill report [`changes`] of the
//! original project. Its Python environments are linked, and [`editable`] repairs them when the network stops.

mod changes;
pub mod common_home;
pub(crate) mod editable;
pub(super) mod file_kinds;
mod git;
mod plan;
pub(crate) mod saved_work;
pub mod settings;
mod share;
mod size_limit;
mod stamp;
mod update;
pub(crate) mod workdir;

use crate::{
    base::{IsolationDir, system_failure, unwritable},
    disk::{
        records::{programs::Program, record::NetworkRecord},
        storage::folders::set_aside,
    },
};
pub use file_kinds::project_around;
use settings::{Settings, is_in_test, read_json, test_names_home};
pub(crate) use share::Request;
use share::Share;
use std::{collections::BTreeSet, fs, io, path::PathBuf};
use taonet_api::ApiError;
use taonet_support::{files, text::printable};

/// How many paths a warning names.
const SHOWN_PATHS: usize = 10;

/// Records how a new network treats the user's files.
pub(crate) fn create(record: &NetworkRecord, request: Request<'_>, is_drill: bool) -> Result<(), ApiError> {
    let is_test = is_drill || is_in_test();
    if request.setup.is_some_and(|setup| !setup.is_isolated()) {
        return if is_test { record.folder().unisolated_test().set().map_err(unwritable) } else { Ok(()) };
    }

    let share = shared_by_test().with(request)?;
    Settings::create(&record.folder().isolation(), is_test, share).map(drop).map_err(unwritable)
}

/// A home that a test has named is meant to be used.
fn shared_by_test() -> Share {
    Share { home: file_kinds::users_home().filter(|_| test_names_home()), ..Share::default() }
}

/// Applies a request to a stored network. A network file replaces what is shared, and `--share` adds to it. Another
/// value of `isolate` is refused, because the programs would lose what they have saved.
pub(crate) fn resume(record: &NetworkRecord, request: Request<'_>) -> Result<(), ApiError> {
    let dir = record.folder().isolation();
    let settings = own_settings(&dir)?;

    let was_isolated = settings.is_some();
    if request.setup.is_some_and(|setup| setup.isolate == Some(!was_isolated)) {
        let sentence =
            format!("{} was created with `isolate = {was_isolated}`, which cannot be changed", record.id);
        let remedy = "Remove that key, or start a new network. To carry the chain over, use `taonet save` and \
                      `taonet up --state`.";
        return Err(ApiError::invalid(sentence, remedy));
    }

    let Some(mut settings) = settings else { return Ok(()) };
    let kept = if request.setup.is_some() { shared_by_test() } else { settings.share.clone() };
    let share = kept.with(request)?;
    if share == settings.share {
        return Ok(());
    }

    if record.is_running() {
        let sentence = format!("{} is already running, and shares other files", record.id);
        return Err(ApiError::invalid(sentence, &format!("Stop it first: taonet down --keep {}", record.id)));
    }
    common_home::unlink(&dir, &settings.share).map_err(unwritable)?;
    git::remove_user_settings(&dir).map_err(unwritable)?;
    settings.share = share;
    settings.write(&dir).map_err(unwritable)
}

/// The settings of an isolated network. A copied network may come from somebody else, and programs run the code that
/// they find in its folders. So it gets new ones, and shares nothing.
fn own_settings(dir: &IsolationDir) -> Result<Option<Settings>, ApiError> {
    match Settings::read(dir).map_err(unreadable(dir))? {
        Some(foreign) if !foreign.belong_to(dir) => {
            // Without programs, the folder has only the settings.
            let is_unused =
                !dir.path().is_symlink() && fs::read_dir(dir.path()).is_ok_and(|all| all.count() == 1);
            let freed = if is_unused { fs::remove_dir_all(dir.path()) } else { set_aside(dir.path()) };
            freed.map_err(unwritable)?;
            Settings::create(dir, foreign.is_test, Share::default()).map(Some).map_err(unwritable)
        }
        own => Ok(own),
    }
}

/// Gets the files ready for a program that is about to start.
pub fn prepare(record: &NetworkRecord) -> Result<(), ApiError> {
    let dir = record.folder().isolation();
    let Some(settings) = own_settings(&dir)? else { return Ok(()) };

    // Several commands may start programs at once.
    let lock = files::append(&dir.settings()).map_err(unwritable)?;
    lock.lock().map_err(unwritable)?;
    let prepared = prepare_locked(record, &dir, settings);
    // Closing the file is not enough, because a process that another thread is starting has it open too.
    lock.unlock().map_err(unwritable)?;
    prepared
}

/// Fails if the copy would be too large for the network's programs and this one. Copies nothing.
pub(crate) fn check(record: &NetworkRecord, program: Option<Program<'_>>) -> Result<(), ApiError> {
    let dir = record.folder().isolation();
    let Some((settings, program)) = own_settings(&dir)?.zip(program) else { return Ok(()) };

    let programs = Vec::from_iter(record.programs().chain([program]));
    plan::entries(record, &programs, &all_shared(&dir, settings.share)?).map(drop)
}

fn all_shared(dir: &IsolationDir, mut share: Share) -> Result<Share, ApiError> {
    share.real.extend(read_json::<Vec<PathBuf>>(&dir.large_files()).map_err(unreadable(dir))?);
    Ok(share)
}

fn prepare_locked(record: &NetworkRecord, dir: &IsolationDir, settings: Settings) -> Result<(), ApiError> {
    let share = all_shared(dir, settings.share)?;
    common_home::link(dir, &share)
        .map_err(|error| system_failure("failed to write to the programs' home folder", &error))?;

    let programs = Vec::from_iter(record.programs());
    workdir::refresh(record, &programs, &share)?;
    if let Some(first) = programs.first().filter(|_| share.home.is_none()) {
        git::give_user_settings(dir, first.workdir)
            .map_err(|error| system_failure("failed to give the programs your settings for Git", &error))?;
    }

    if settings.is_test {
        let workdirs = programs.iter().map(|program| program.workdir);
        let copied = BTreeSet::from_iter(workdirs.filter(|workdir| !share.covers_workdir(workdir)));
        // The working folders come first, so that a large repository cannot use up their share of the watch.
        let projects = copied.iter().copied().map(project_around).collect();
        changes::watch(dir, &copied).and_then(|()| changes::watch(dir, &projects)).map_err(unwritable)?;
    }
    Ok(())
}

/// The folders in which the programs have saved files. Those of a test do not count.
pub fn folders_with_saved_files(record: &NetworkRecord) -> Vec<PathBuf> {
    saved_work::SavedWork::of_network(&record.folder()).folders()
}

/// Names what has changed in the original project of a test or a drill, apart from what is shared.
pub fn change_warning(record: &NetworkRecord) -> Result<Option<String>, ApiError> {
    let dir = record.folder().isolation();
    let Some(settings) = Settings::read(&dir).map_err(unreadable(&dir))? else { return Ok(None) };

    let mut changed = changes::since_start(&dir).map_err(unreadable(&dir))?;
    changed.retain(|path| !settings.share.covers(path));
    if changed.is_empty() {
        return Ok(None);
    }

    Ok(Some(format!(
        "the working folder has changed while the programs were running: {}. Files saved there can affect later \
         tests. The programs run in a copy of your project, but absolute paths still lead to the original. If \
         they are meant to use these files, list them in `share`.",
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
