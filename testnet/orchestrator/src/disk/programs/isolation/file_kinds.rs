//! Which of the user's files are caches, tools or installed packages. None of these is copied.

use std::{
    env,
    ffi::OsStr,
    fs::Metadata,
    os::unix::ffi::OsStrExt,
    path::{Path, PathBuf},
};

pub(crate) const CACHE: &str = ".cache";

/// The SDK's folder in a home, which has the wallets.
pub(crate) const OF_SDK: &str = ".bittensor";

/// Where Python keeps compiled code. It rewrites these folders whenever it runs.
pub(super) const BYTECODE: &str = "__pycache__";

/// Where npm installs a project's packages.
pub(super) const NODE_MODULES: &str = "node_modules";

/// Where pip, Poetry and Playwright have their caches. The other tools use `.cache` on every system.
const SYSTEM_CACHE: &str = if cfg!(target_os = "macos") { "Library/Caches" } else { CACHE };

/// The folders in a home that have only downloads: each cache or tool, with the names in it.
const DOWNLOADS: [(&str, &str); 6] = [
    (CACHE, "clip huggingface/datasets huggingface/hub huggingface/xet torch uv vllm whisper"),
    (SYSTEM_CACHE, "ms-playwright pip pypoetry"),
    (".cargo", "git registry"),
    (".conda", "envs pkgs"),
    (".local/share/uv", "python tools"),
    (".ollama", "models"),
];

/// The installed tools in a home. Of those that keep credentials beside their files, only parts are listed.
const TOOLS: &str = ".asdf .bun .cache/go-build .cargo/.package-cache .cargo/bin .cargo/config.toml .cargo/env \
    .conda/environments.txt .deno .docker/cli-plugins .local/bin .local/lib .local/share/mise .local/share/pipx \
    .local/share/pnpm .local/share/virtualenvs .npm .nvm .pyenv .rustup .virtualenvs .volta Library/Python go/bin \
    go/pkg";

/// macOS asks the user for permission when a program looks into these folders of the home.
const GUARDED_BY_SYSTEM: &[&str] = if cfg!(target_os = "macos") {
    &["Desktop", "Documents", "Downloads", "Library", "Movies", "Music", "Pictures"]
} else {
    &[]
};

/// Each folder of downloads, after its tool's folder if it has one outside the caches.
pub(super) fn downloads() -> impl Iterator<Item = (Option<&'static str>, PathBuf)> {
    DOWNLOADS.into_iter().flat_map(|(folder, names)| {
        let tool = (folder != CACHE && folder != SYSTEM_CACHE).then_some(folder);
        names.split(' ').map(move |name| (tool, Path::new(folder).join(name)))
    })
}

pub(super) fn tools() -> impl Iterator<Item = PathBuf> {
    TOOLS.split(' ').map(PathBuf::from)
}

/// The real path of the user's home.
pub(super) fn users_home() -> Option<PathBuf> {
    env::home_dir()?.canonicalize().ok()
}

/// The Git repository around a folder, or else the folder. A repository of the user's whole home does not count.
pub fn project_around(folder: &Path) -> &Path {
    let home = users_home();
    let mut above = folder.ancestors().take_while(|path| Some(*path) != home.as_deref());
    above.find(|path| path.join(".git").exists()).unwrap_or(folder)
}

/// The real path of the user's `~/.bittensor`.
pub(super) fn users_wallets() -> Option<PathBuf> {
    users_home()?.join(OF_SDK).canonicalize().ok()
}

/// Whether a real path lies in a folder that macOS guards.
pub(super) fn is_guarded_by_system(real: &Path) -> bool {
    GUARDED_BY_SYSTEM.iter().any(|name| users_home().is_some_and(|home| real.starts_with(home.join(name))))
}

/// Whether a folder is an environment of Python or Node.js.
pub(super) fn is_environment(folder: &Path) -> bool {
    folder.ends_with(NODE_MODULES) || is_python_environment(folder)
}

pub(super) fn is_python_environment(folder: &Path) -> bool {
    ["pyvenv.cfg", "conda-meta"].iter().any(|mark| folder.join(mark).exists())
}

/// Whether a folder is an environment, or declares itself a cache, as Cargo's `target` does.
pub(super) fn is_installed(folder: &Path) -> bool {
    // Cargo leaves no tag in a folder that existed already.
    is_environment(folder)
        || ["CACHEDIR.TAG", ".rustc_info.json"].iter().any(|mark| folder.join(mark).exists())
}

/// The `node_modules` of a folder whose entries npm replaces: that folder itself, a scope in it, or its `.bin`.
pub(super) fn node_modules_of(folder: &Path) -> Option<&Path> {
    let name = folder.file_name()?.as_encoded_bytes();
    let is_inner = name.starts_with(b"@") || name == b".bin";
    let top = if is_inner { folder.parent()? } else { folder };
    top.ends_with(NODE_MODULES).then_some(top)
}

/// Whether merely reading a database of SQLite creates this file beside it. Such a file holds no data.
pub(super) fn is_left_by_reader(file: &Path) -> bool {
    let is_beside_database = |suffix: &[u8]| {
        let database = file.as_os_str().as_bytes().strip_suffix(suffix);
        database.is_some_and(|database| Path::new(OsStr::from_bytes(database)).is_file())
    };
    let length = || file.metadata().ok().filter(Metadata::is_file).map(|about| about.len());

    (is_beside_database(b"-shm") && length().is_some())
        || (is_beside_database(b"-wal") && length() == Some(0))
}
