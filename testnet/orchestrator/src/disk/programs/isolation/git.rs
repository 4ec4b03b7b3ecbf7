//! Makes Git work in the copy of a project, and keeps it away from the real repository.
//!
//! Rules:
//! 1. Some of Git's files are links in all but name: the `.git` of a worktree or a submodule, `commondir`, `gitdir` and
//!    `core.worktree`. In the copy they lead into the copy, which also gets the repository that they name.
//! 2. What Git only reads stays where it is: remotes, and the objects in `alternates`. No push reaches any URL.
//! 3. Neither a variable nor Git's search for a repository leads a program to a real one.
//! 4. Of the user's own settings, the empty home gets only [`USER_SETTINGS`], because others may hold credentials.

use super::{
    common_home::original,
    file_kinds::{project_around, users_home},
};
use crate::{base::IsolationDir, disk::programs::inherited::Inherited};
use std::{
    ffi::OsStr,
    fs, io,
    os::unix::{ffi::OsStrExt, fs::symlink},
    path::{Path, PathBuf},
    process::{Command, Stdio},
};
use taonet_support::files;

/// The variables that name parts of a repository. Git sets them for its hooks, which may run tests.
const VARIABLES: [&str; 6] =
    ["GIT_DIR", "GIT_COMMON_DIR", "GIT_WORK_TREE", "GIT_INDEX_FILE", "GIT_OBJECT_DIRECTORY", "GIT_CONFIG"];

const CEILING: &str = "GIT_CEILING_DIRECTORIES";

/// The file in `objects` that lists further folders of objects.
pub(super) const ALTERNATES: &str = "info/alternates";

/// Git shows this address when it fails to push to it.
const NO_PUSH: &str = "/taonet-does-not-push-from-a-copy-of-your-project";

/// The name of a user's settings in a home.
const IN_HOME: &str = ".gitconfig";

/// The keys without which Git cannot commit, distrusts a shared folder, or replaces large files by their pointers.
const USER_SETTINGS: &str = r"^(user\.(name|email)|safe\.directory|filter\.lfs\.[a-z]+)$";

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

/// Gives the empty home the [`USER_SETTINGS`] that apply in this working folder, unless it has settings already. They
/// lie behind a link, so that they do not count as saved work.
pub(super) fn give_user_settings(dir: &IsolationDir, workdir: &Path) -> io::Result<()> {
    let link = dir.home().join(IN_HOME);
    if link.symlink_metadata().is_ok() {
        return Ok(());
    }

    let settings = user_settings(workdir);
    if !settings.is_empty() {
        files::replace(&dir.git_settings(), settings.as_bytes())?;
        symlink(settings_from_home(dir), link)?;
    }
    Ok(())
}

/// Undoes [`give_user_settings`], so that the user's own file can be shared.
pub(super) fn remove_user_settings(dir: &IsolationDir) -> io::Result<()> {
    let link = dir.home().join(IN_HOME);
    let is_ours = fs::read_link(&link).is_ok_and(|target| target == settings_from_home(dir));
    if is_ours { fs::remove_file(link) } else { Ok(()) }
}

/// The target of the link in the home. It is relative, so the network's folder can move.
fn settings_from_home(dir: &IsolationDir) -> PathBuf {
    Path::new("..").join(dir.git_settings().iter().skip(dir.path().iter().count()).collect::<PathBuf>())
}

/// The text of a file with the user's [`USER_SETTINGS`]. Git reads them, because they may come from included files.
fn user_settings(workdir: &Path) -> String {
    // On a Mac without Git, the command would open a dialog.
    let has_settings =
        |home: PathBuf| [IN_HOME, ".config/git"].iter().any(|name| original(&home, name.as_ref()).exists());
    if !users_home().is_some_and(has_settings) {
        return String::new();
    }

    let mut git = Command::new("git");
    git.args(["config", "--show-scope", "--null", "--get-regexp", USER_SETTINGS]);
    for name in VARIABLES {
        git.env_remove(name);
    }
    // If Git is missing, the programs need no settings for it.
    let Ok(listed) = git.current_dir(workdir).stdin(Stdio::null()).output() else { return String::new() };

    // Each setting is its scope and its key with its value, both ended by a zero byte.
    let listed = String::from_utf8_lossy(&listed.stdout);
    let mut fields = listed.split('\0');
    let mut text = String::new();
    while let Some((scope, setting)) = fields.next().zip(fields.next()) {
        let (key, value) = setting.split_once('\n').unwrap_or((setting, "true"));
        if let Some((section, name)) = key.rsplit_once('.').filter(|_| scope == "global") {
            let value = value.replace('\\', r"\\").replace('"', "\\\"").replace('\n', r"\n");
            text += &format!("[{section}]\n\t{name} = \"{value}\"\n");
        }
    }
    text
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
            let mut lines =
                lines_of(file, |line| config_line(dir, folder, line).unwrap_or_else(|| line.into()))?;
            // Every URL begins with the empty prefix.
            lines.push(format!("[url \"{NO_PUSH}/\"]\n\tpushInsteadOf =").into());
            lines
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
    // A `pushInsteadOf` in a shared home would win over the empty prefix, but not over this.
    if line.trim_ascii().starts_with(b"[remote ") {
        return Some([line, b"\n\tpushurl = ", NO_PUSH.as_bytes()].concat());
    }

    let (key, value) = line.split_at(line.iter().position(|byte| *byte == b'=')?);
    let value = Vec::from_iter(value[1..].trim_ascii().iter().copied().filter(|byte| *byte != b'"'));
    let path = match &key.trim_ascii().to_ascii_lowercase()[..] {
        b"pushurl" | b"pushinsteadof" => return Some(Vec::new()),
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
