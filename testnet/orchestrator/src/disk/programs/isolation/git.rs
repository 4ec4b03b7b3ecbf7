//! Makes Git work in the copy of a project, and keeps it away from the real repository.
//!
//! Rules:
//! 1. Some of Git's files are links in all but name: the `.git` of a worktree or a submodule, `commondir`, `gitdir` and
//!    `core.worktree`. In the copy they lead into the copy, which also gets the repository that they name.
//! 2. What Git only reads stays where it is: remotes, and the objects in `alternates`. No remote takes a push.
//! 3. Neither a variable nor Git's search for a repository leads a program to a real one.

use super::file_kinds::project_around;
use crate::{base::IsolationDir, disk::programs::inherited::Inherited};
use std::{
    ffi::OsStr,
    fs,
    os::unix::ffi::OsStrExt,
    path::{Path, PathBuf},
    process::Command,
};

/// The variables that name parts of a repository. Git sets them for its hooks, which may run tests.
const VARIABLES: [&str; 6] =
    ["GIT_DIR", "GIT_COMMON_DIR", "GIT_WORK_TREE", "GIT_INDEX_FILE", "GIT_OBJECT_DIRECTORY", "GIT_CONFIG"];

const CEILING: &str = "GIT_CEILING_DIRECTORIES";

/// The file in `objects` that lists further folders of objects.
pub(super) const ALTERNATES: &str = "info/alternates";

/// Git shows this address when it fails to push to it.
const NO_PUSH: &[u8] = b"\n\tpushurl = /taonet-does-not-push-from-a-copy-of-your-project";

/// Sets the environment of a program that runs in the copy of this working folder.
pub(super) fn confine(command: &mut Command, dir: &IsolationDir, workdir: &Path, inherited: &Inherited) {
    for name in VARIABLES {
        command.env_remove(name);
    }

    // The network may lie in a repository, and links such as `node_modules` lead into the real project.
    let mut ceilings = inherited.get(CEILING).unwrap_or_default().to_owned();
    for folder in [dir.network().path(), project_around(workdir)] {
        ceilings = [folder.as_os_str(), &ceilings].join(OsStr::new(":"));
    }
    command.env(CEILING, ceilings);
}

/// Whether this is a folder such as `.git`, `.git/worktrees/NAME` or a bare repository.
fn is_repository(folder: &Path) -> bool {
    folder.join("HEAD").is_file() && (folder.join("objects").is_dir() || folder.join("commondir").is_file())
}

pub(super) fn is_own_file(path: &Path) -> bool {
    // A worktree may lie inside its bare repository.
    let nearest = path.ancestors().find(|folder| is_repository(folder) || folder.join(".git").exists());
    path.ends_with(".git") || nearest.is_some_and(is_repository)
}

pub(super) fn is_history(folder: &Path) -> bool {
    (folder.ends_with("objects") || folder.ends_with("lfs")) && folder.parent().is_some_and(is_repository)
}

/// The contents that a file needs in the copy, if it has paths for Git. Adds the repository that it names to `needed`.
pub(super) fn rewrite(dir: &IsolationDir, file: &Path, needed: &mut Vec<PathBuf>) -> Option<Vec<u8>> {
    let folder = file.parent()?;
    let name = file.file_name()?.to_str()?;

    let lines = match name {
        ".git" | "commondir" | "gitdir" if name == ".git" || is_repository(folder) => {
            let prefix: &[u8] = if name == ".git" { b"gitdir: " } else { b"" };
            let target = resolve(folder, fs::read(file).ok()?.strip_prefix(prefix)?);
            needed.extend(is_repository(&target).then(|| target.clone()));
            vec![[prefix, dir.place_of(&target).as_os_str().as_bytes()].concat()]
        }
        "config" | "config.worktree" if is_repository(folder) => {
            lines_of(file, |line| config_line(dir, folder, line).unwrap_or_else(|| line.into()))?
        }
        "alternates" if file.ends_with(ALTERNATES) && is_history(folder.parent()?) => {
            lines_of(file, |line| match line.first() {
                None | Some(b'#' | b'"') => line.into(),
                _ => resolve(&folder.join(".."), line).as_os_str().as_bytes().into(),
            })?
        }
        _ => return None,
    };
    Some([lines.join(&b'\n'), vec![b'\n']].concat())
}

fn lines_of(file: &Path, change: impl Fn(&[u8]) -> Vec<u8>) -> Option<Vec<Vec<u8>>> {
    Some(fs::read(file).ok()?.trim_ascii_end().split(|byte| *byte == b'\n').map(change).collect())
}

/// The replacement for a line of a repository's settings, in the form in which Git writes them.
fn config_line(dir: &IsolationDir, repository: &Path, line: &[u8]) -> Option<Vec<u8>> {
    if line.trim_ascii().starts_with(b"[remote ") {
        return Some([line, NO_PUSH].concat());
    }

    let (key, value) = line.split_at(line.iter().position(|byte| *byte == b'=')?);
    let value = Vec::from_iter(value[1..].trim_ascii().iter().copied().filter(|byte| *byte != b'"'));
    let path = match &key.trim_ascii().to_ascii_lowercase()[..] {
        b"pushurl" => return Some(Vec::new()),
        b"worktree" => dir.place_of(&resolve(repository, &value)),
        b"url" if value.starts_with(b"../") => resolve(repository.parent()?, &value),
        _ => return None,
    };
    Some([key, b"= \"", path.as_os_str().as_bytes(), b"\""].concat())
}

/// The real path that a file in `folder` names. It may no longer exist.
fn resolve(folder: &Path, named: &[u8]) -> PathBuf {
    let path = folder.join(OsStr::from_bytes(named.trim_ascii_end()));
    path.canonicalize().unwrap_or(path)
}
