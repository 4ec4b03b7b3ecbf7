//! Which of the user's files are caches or tools. None of these is copied.

use crate::network::stored::layout::HomeDir;
use std::{
    env,
    path::{Path, PathBuf},
};

pub const CACHE: &str = ".cache";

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

/// The user's wallets and networks.
pub(super) const WALLETS_AND_NETWORKS: &[&str] = &[".bittensor", HomeDir::DEFAULT_NAME];

/// macOS asks the user for permission when a program looks into these folders of the home.
pub(super) const GUARDED_BY_SYSTEM: &[&str] = if cfg!(target_os = "macos") {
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

/// Some entries of the user's home by their real paths, so that they are recognized behind any link.
pub(super) struct RealPaths(pub(super) Vec<PathBuf>);

impl RealPaths {
    pub(super) fn of(names: &[&str]) -> RealPaths {
        let home = users_home();
        RealPaths(names.iter().filter_map(|name| home.as_ref()?.join(name).canonicalize().ok()).collect())
    }

    /// Whether a real path is one of these, or lies in one.
    pub(super) fn contain(&self, real: &Path) -> bool {
        self.0.iter().any(|path| real.starts_with(path))
    }
}

/// Whether a folder holds devices and sockets, or is the temporary folder itself.
pub(super) fn is_of_system(folder: &Path) -> bool {
    folder == env::temp_dir()
        || folder == Path::new("/dev")
        || ["/proc", "/run/user", "/sys"].iter().any(|system| folder.starts_with(system))
}

/// Whether a folder is an environment of Python or Node.js, or declares itself a cache, as Cargo's `target` does.
pub(super) fn is_installed(folder: &Path) -> bool {
    folder.ends_with("node_modules")
        || ["pyvenv.cfg", "conda-meta", "CACHEDIR.TAG"].iter().any(|mark| folder.join(mark).exists())
}
