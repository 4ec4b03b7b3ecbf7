//! Which of the user's files are caches, tools or credentials. None of these is copied.

use crate::network::stored::layout::HomeDir;
use std::{
    env, fs,
    path::{Path, PathBuf},
};

pub(crate) const CACHE: &str = ".cache";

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

/// Keys whose tools must write beside them, such as a lock or a list of known hosts.
pub(super) const KEYRINGS: &[&str] = &[".gnupg", ".ssh"];

/// The other credentials in a home.
const CREDENTIALS: &[&str] = &[
    ".aws",
    ".azure",
    ".config/gcloud",
    ".config/gh",
    ".config/rclone",
    ".docker/config.json",
    ".ethereum/keystore",
    ".foundry/keystores",
    ".git-credentials",
    ".huggingface",
    ".kaggle",
    ".kube",
    ".local/share/keyrings",
    ".netrc",
    ".npmrc",
    ".password-store",
    ".pgpass",
    ".pypirc",
    ".s3cfg",
    ".vault-token",
];

/// The names of credentials in any folder, without their extensions, and the extensions of keys.
const SECRET_NAMES: &[&str] = &[".env", "coldkey", "credentials", "id_ecdsa", "id_ed25519", "id_rsa"];
const SECRET_EXTENSIONS: &[&str] = &["kdbx", "key", "p12", "pem"];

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

/// Some entries of the user's home by their real paths, so that they are recognized behind any link.
pub(super) struct RealPaths(pub(super) Vec<PathBuf>);

impl RealPaths {
    pub(super) fn of(names: &[&str]) -> RealPaths {
        let home = users_home();
        RealPaths(names.iter().filter_map(|name| home.as_ref()?.join(name).canonicalize().ok()).collect())
    }

    pub(super) fn of_credentials() -> RealPaths {
        let mut paths = RealPaths::of(&[WALLETS_AND_NETWORKS, KEYRINGS, CREDENTIALS].concat()).0;

        // Managers of dotfiles often make a real folder, and link each file in it.
        let entries = paths.iter().flat_map(fs::read_dir).flatten().flatten().map(|entry| entry.path());
        let targets = Vec::from_iter(entries.filter(|entry| entry.is_symlink()).flat_map(fs::canonicalize));
        paths.extend(targets);
        RealPaths(paths)
    }

    /// Whether a real path is one of these, or lies in one.
    pub(super) fn contain(&self, real: &Path) -> bool {
        self.0.iter().any(|path| real.starts_with(path))
    }
}

/// Whether a file has the usual name of a credential, or lies among the hotkeys of a wallet.
pub(super) fn has_secret_name(file: &Path) -> bool {
    file.file_stem().is_some_and(|stem| SECRET_NAMES.iter().any(|name| stem == *name))
        || file.extension().is_some_and(|extension| SECRET_EXTENSIONS.iter().any(|name| extension == *name))
        || file.parent().is_some_and(|folder| folder.ends_with("hotkeys"))
}

/// Whether a folder is an environment of Python or Node.js, or declares itself a cache, as Cargo's `target` does.
pub(super) fn is_installed(folder: &Path) -> bool {
    folder.ends_with("node_modules")
        || ["pyvenv.cfg", "conda-meta", "CACHEDIR.TAG"].iter().any(|mark| folder.join(mark).exists())
}
