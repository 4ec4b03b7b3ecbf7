//! A copy of the programs' working folder, so that what they save there reaches neither the original nor another
//! network.
//!
//! [`plan`] lists what it should have, and [`update`] compares that with what was copied before. The copy of `/a/b` is
//! `ROOT/a/b`, so relative paths between the copied folders still work.

use super::{
    file_kinds::is_installed,
    git,
    plan::{self, relative_target, words_of},
    settings::Settings,
    share::Share,
    update,
};
use crate::{
    base::{IsolationDir, system_failure, unwritable},
    disk::{
        programs::{inherited::Inherited, shim},
        records::{programs::Program, record::NetworkRecord},
    },
};
use std::{
    ffi::OsString,
    fs, io,
    os::unix::fs::symlink,
    path::{Path, PathBuf},
    process::Command,
};
use taonet_api::ApiError;
use taonet_support::files;

/// The words with which a command asks uv for packages that the user's environment may lack.
const UV_INSTALLS: &[&str] = &[
    "sync",
    "--isolated",
    "--extra",
    "--all-extras",
    "--group",
    "--only-group",
    "--all-groups",
    "--package",
    "--all-packages",
];

/// The variable that stands for `--isolated`.
const UV_ISOLATED: &str = "UV_ISOLATED";

/// The folder in which a program with this working folder starts.
pub(crate) fn of(dir: &IsolationDir, workdir: &Path) -> io::Result<PathBuf> {
    let is_copied = Settings::read(dir)?.is_some_and(|settings| !settings.share.covers_workdir(workdir));
    Ok(if is_copied { dir.place_of(workdir) } else { workdir.into() })
}

/// Sets the variables that keep a program's tools in the copy, if it runs there.
pub(crate) fn confine(
    command: &mut Command,
    dir: &IsolationDir,
    program: Program<'_>,
    inherited: &Inherited,
) -> io::Result<()> {
    if of(dir, program.workdir)? != program.workdir {
        command.env(shim::PROJECT_COPY, dir.workdir_root());
        git::confine(command, dir, program.workdir, inherited);
    }
    command.envs(uv_variable(dir, program, inherited));
    Ok(())
}

/// The variable that keeps `uv run` from installing the copy into the user's environment, which would break when the
/// copy is removed. If the project has no environment yet, uv must be free to fill one in the copy.
fn uv_variable(
    dir: &IsolationDir,
    program: Program<'_>,
    inherited: &Inherited,
) -> Option<(&'static str, OsString)> {
    let active = inherited.get("VIRTUAL_ENV").filter(|_| words_of(program).any(|word| word == "--active"));
    let venv = active.or_else(|| inherited.get("UV_PROJECT_ENVIRONMENT")).unwrap_or(".venv".as_ref());
    let shares_venv = |project: &Path| {
        dir.place_of(project).join("pyproject.toml").exists() && is_installed(&project.join(venv))
    };

    // The command may name another folder, with `cd` or `--project`.
    let mut paths = words_of(program).chain(["."]).flat_map(|word| program.workdir.join(word).canonicalize());
    if !paths.any(|path| path.ancestors().any(shares_venv)) {
        return None;
    }

    // The user's environment is the better one otherwise, because it also has what was installed by hand.
    let mut arguments = words_of(program).skip_while(|word| !Path::new(word).ends_with("uv"));
    let is_isolated =
        inherited.get(UV_ISOLATED).is_some() || words_of(program).any(|word| word == UV_ISOLATED);
    let installs = is_isolated || arguments.any(|word| UV_INSTALLS.contains(&word));
    if installs && !words_of(program).any(|word| word == "--active") {
        return Some(("UV_PROJECT_ENVIRONMENT", dir.uv_environment(program.name).into()));
    }
    Some(("UV_NO_SYNC", "1".into()))
}

/// A program's output, with the paths that the user knows.
pub(crate) fn with_original_paths(dir: &IsolationDir, text: &str) -> String {
    text.replace(&*dir.workdir_root().to_string_lossy(), "")
}

/// Makes the copy for these programs of a network, or brings it up to date.
pub(super) fn refresh(
    record: &NetworkRecord,
    programs: &[Program<'_>],
    share: &Share,
) -> Result<(), ApiError> {
    let dir = record.folder().isolation();
    update::apply(&dir, &plan::entries(record, programs, share)?)
        .map_err(|error| system_failure("failed to copy the programs' files", &error))?;
    files::append(&dir.last_dotenv()).map_err(unwritable)?;

    for program in programs {
        let link = program.folder().workdir_link();
        let target = if share.covers_workdir(program.workdir) {
            program.workdir.to_owned()
        } else {
            relative_target(&link, &dir.place_of(program.workdir))
        };
        if fs::read_link(&link).is_ok_and(|old| old != target) {
            fs::remove_file(&link).map_err(unwritable)?;
        }
        if link.symlink_metadata().is_err() {
            symlink(target, link).map_err(unwritable)?;
        }
    }
    Ok(())
}
