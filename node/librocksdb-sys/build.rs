//! Finds a RocksDB that works, and links it. `scripts/build/setup.sh` runs this too, and installs what is missing.
//!
//! Rules:
//! 1. `ROCKSDB_LIB_DIR` names the library's folder, and `ROCKSDB_STATIC` asks for a static library.
//! 2. Without them, these are tried in order: the system's library, Homebrew's, and the one that `scripts/build/setup.sh`
//!    has compiled for this user. With `ROCKSDB_FROM_SOURCE`, only the last is tried.
//! 3. A library works if `probe.rs` links with it and runs. Linking is not enough: a RocksDB may lack Snappy, or
//!    bring jemalloc along. A build for another platform cannot run the probe, and takes the first library.
//! 4. Cargo links again when the shared library that the probe has loaded changes or disappears, as in an upgrade.

use std::{
    env, fs, io,
    path::{Path, PathBuf},
    process::{Command, ExitCode},
};

const VARIABLES: [&str; 3] = ["ROCKSDB_LIB_DIR", "ROCKSDB_STATIC", "ROCKSDB_FROM_SOURCE"];

const REMEDY: &str = "Install it, then build again:
  Debian 12, Ubuntu 24.04, or newer:  sudo apt-get install librocksdb-dev
  Fedora:                             sudo dnf install rocksdb-devel
  Arch:                               sudo pacman -S rocksdb
  macOS:                              brew install rocksdb
  Ubuntu 22.04, and any other system: make setup (in a clone of taonet; compiles RocksDB once for this user)";

struct Library {
    /// `None` if the linker finds the library by itself.
    folder: Option<PathBuf>,
    is_static: bool,
}

fn main() -> ExitCode {
    for name in VARIABLES {
        println!("cargo:rerun-if-env-changed={name}");
    }
    let is_native = env::var_os("HOST") == env::var_os("TARGET");
    let mut reasons = String::new();
    for library in candidates() {
        if is_native && let Err(error) = library.probe() {
            let place = library.folder.map_or("system library".into(), |folder| folder.display().to_string());
            reasons += &format!("  {place}: {error}\n");
            continue;
        }
        if let Some(folder) = &library.folder {
            println!("cargo:rustc-link-search=native={}", folder.display());
        }
        for name in library.names() {
            println!("cargo:rustc-link-lib={name}");
        }
        return ExitCode::SUCCESS;
    }
    eprintln!("taonet needs RocksDB 7.8 or newer, but no working installation was found.\n{reasons}{REMEDY}");
    ExitCode::FAILURE
}

/// The value of a variable, unless it is empty.
fn variable(name: &str) -> Option<PathBuf> {
    env::var_os(name).filter(|value| !value.is_empty()).map(PathBuf::from)
}

/// The libraries to try (rules 1 and 2).
fn candidates() -> Vec<Library> {
    let [folder, is_static, from_source] = VARIABLES.map(variable);
    if folder.is_some() || is_static.is_some() {
        return vec![Library { folder, is_static: is_static.is_some() }];
    }
    let mut all = Vec::new();
    if from_source.is_none() {
        all.push(Library { folder: None, is_static: false });
        // On Apple silicon, the linker does not search Homebrew's folders.
        let prefixes =
            variable("HOMEBREW_PREFIX").into_iter().chain(["/opt/homebrew", "/usr/local"].map(Into::into));
        let homebrew = prefixes.map(|prefix| prefix.join("opt/rocksdb/lib")).find(|folder| folder.is_dir());
        all.extend(homebrew.map(|folder| Library { folder: Some(folder), is_static: false }));
    }
    let cache = variable("XDG_CACHE_HOME").or_else(|| Some(variable("HOME")?.join(".cache")));
    let version = env::var("CARGO_PKG_VERSION").unwrap_or_default();
    let compiled = cache.map(|cache| cache.join(format!("taonet/rocksdb-{version}")));
    let compiled = compiled.filter(|folder| folder.join("librocksdb.a").is_file());
    all.extend(compiled.map(|folder| Library { folder: Some(folder), is_static: true }));
    all
}

impl Library {
    /// What to link, in the form of rustc's `-l`.
    fn names(&self) -> Vec<&'static str> {
        let is_apple =
            env::var("TARGET").map_or(cfg!(target_vendor = "apple"), |name| name.contains("apple"));
        match (self.is_static, is_apple) {
            (false, _) => vec!["dylib=rocksdb"],
            (true, true) => vec!["static=rocksdb", "dylib=c++"],
            (true, false) => vec!["static=rocksdb", "dylib=stdc++"],
        }
    }

    /// Links and runs `probe.rs` (rules 3 and 4).
    fn probe(&self) -> io::Result<()> {
        let scratch =
            variable("OUT_DIR").ok_or_else(|| io::Error::other("OUT_DIR is not set"))?.join("probe");
        // An interrupted build may have left the folder.
        let _ = fs::remove_dir_all(&scratch);
        fs::create_dir_all(&scratch)?;
        let result = self.link(&scratch).and_then(|()| self.run(&scratch));
        fs::remove_dir_all(&scratch).and(result)
    }

    fn link(&self, scratch: &Path) -> io::Result<()> {
        let source = scratch.join("probe.rs");
        fs::write(&source, include_str!("probe.rs"))?;
        let mut rustc = Command::new(variable("RUSTC").unwrap_or_else(|| "rustc".into()));
        rustc.args(["--edition", "2024", "--out-dir"]).arg(scratch).arg(source);
        rustc.args(variable("RUSTC_LINKER").map(|linker| format!("-Clinker={}", linker.display())));
        rustc.args(self.folder.as_ref().map(|folder| format!("-Lnative={}", folder.display())));
        let output = rustc.args(self.names().iter().map(|name| format!("-l{name}"))).output()?;
        if output.status.success() {
            return Ok(());
        }
        let text = String::from_utf8_lossy(&output.stderr);
        let says = |parts: &[&str]| parts.iter().any(|part| text.contains(part));
        Err(io::Error::other(
            if says(&["find library", "cannot find -l", "native static library", "ld: library"]) {
                "it is not installed".to_owned()
            } else if says(&["rocksdb_options_set_prepopulate_blob_cache"]) {
                "it is older than 7.8".to_owned()
            } else {
                format!("it failed to link:\n{}", text.trim_end())
            },
        ))
    }

    fn run(&self, scratch: &Path) -> io::Result<()> {
        let mut probe = Command::new(scratch.join("probe"));
        // A user who names a folder may set the loader's path only when taonet runs.
        if let Some(folder) = variable("ROCKSDB_LIB_DIR") {
            let others = env::var_os("LD_LIBRARY_PATH").unwrap_or_default();
            let all = env::join_paths([folder].into_iter().chain(env::split_paths(&others)));
            probe.env("LD_LIBRARY_PATH", all.map_err(io::Error::other)?);
        }
        let output = probe.current_dir(scratch).output()?;
        let reason = match output.status.code() {
            Some(0) => {
                for loaded in String::from_utf8_lossy(&output.stdout).lines() {
                    println!("cargo:rerun-if-changed={loaded}");
                }
                return Ok(());
            }
            Some(_) => String::from_utf8_lossy(&output.stderr).trim_end().to_owned(),
            None => format!("it crashes ({})", output.status),
        };
        Err(io::Error::other(reason))
    }
}
