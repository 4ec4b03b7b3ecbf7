//! Which of the user's files are caches or tools. None of these is copied.

use std::{
    env,
    path::{Path, PathBuf},
};

pub const CACHE: &str = ".cache";

/// The SDK's folder in a home, which has the wallets.
pub(crate) const OF_SDK: &str = ".bittensor";

/// Where Python keeps compiled code. It rewrites these folders whenever it runs.
pub(super) const BYTECODE: &str = "__pycache__";

/// The caches and the installed tools in a home.
pub(super) const TOOLS: &[&str] = &[
    CACHE,
    ".asdf",
    ".bun",
    ".cargo",
    ".conda",
    ".deno",
    ".local/bin",
    ".local/lib",
    ".local/share/mise",
    ".local/share/pipx",
    ".local/share/pnpm",
    ".local/share/uv",
    ".local/share/virtualenvs",
    ".npm",
    ".nvm",
    ".ollama",
    ".pyenv",
    ".rustup",
    ".virtualenvs",
    ".volta",
    "Library/Caches",
    "Library/Python",
    "go/bin",
    "go/pkg",
];

/// macOS asks the user for permission when a program looks into these folders of the home.
const GUARDED_BY_SYSTEM: &[&str] = if cfg!(target_os = "macos") {
    &["Desktop", "Documents", "Downloads", "Library", "Movies", "Music", "Pictures"]
} else {
    &[]
};

/// The real path of the user's home.
pub(super) fn users_home() -> Option<PathBuf> {
    env::home_dir()?.canonicalize().ok()
}

/// The Git repository around a folder, or else the folder. A repository of the user's whole home does not count.
pub(super) fn project_around(folder: &Path) -> &Path {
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

/// Whether a folder is an environment of Python or Node.js, or declares itself a cache, as Cargo's `target` does.
pub(super) fn is_installed(folder: &Path) -> bool {
    // Cargo leaves no tag in a folder that existed already.
    let marks = ["pyvenv.cfg", "conda-meta", "CACHEDIR.TAG", ".rustc_info.json"];
    folder.ends_with("node_modules") || marks.iter().any(|mark| folder.join(mark).exists())
}
