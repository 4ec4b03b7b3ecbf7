//! `taonet init` creates a new subnet project in Rust or Python. The project has a miner, a validator, a network file,
//! tests and a CI workflow. `--existing` adds only a network file, a test and a workflow to the user's project.
//!
//! Rules:
//! 1. The files are copies of a skeleton in `testnet/templates`. The only changes are the subnet's name and the
//!    location of taonet.
//! 2. The new crate gets taonet either from a checkout on this computer or from a git repository.
//! 3. The crate gets a copy of taonet's `Cargo.lock`, so it builds with the dependency versions that taonet was tested
//!    with. Cargo removes the lock entries that the crate does not use.
//! 4. Nothing is overwritten: the folder of a new subnet must be new or empty.

use std::{
    fmt, fs,
    io::{self, Write},
    path::{Path, PathBuf},
    process::Command,
};
use taonet_api::ApiError;
use taonet_orchestrator::disk::isolation::project_around;
use toml::Value;

/// The files of a subnet in Rust. [`skeleton`] fills in `{{…}}` and replaces the name `my-subnet`.
const FILES: [(&str, &str); 14] = [
    ("Cargo.toml", include_str!("../templates/rust/Cargo.txt")),
    ("Cargo.lock", include_str!("../templates/rust/Cargo.lock.txt")),
    ("README.md", include_str!("../templates/rust/README.txt")),
    (".gitignore", include_str!("../templates/rust/gitignore")),
    (".github/workflows/ci.yml", include_str!("../templates/rust/ci.yml")),
    ("src/lib.rs", include_str!("../templates/rust/src/lib.rs")),
    ("src/task.rs", include_str!("../templates/rust/src/task.rs")),
    ("src/miner.rs", include_str!("../templates/rust/src/miner.rs")),
    ("src/validator.rs", include_str!("../templates/rust/src/validator.rs")),
    ("tests/subnet.rs", include_str!("../templates/rust/tests/subnet.rs")),
    ("scenarios/falls-asleep.toml", include_str!("../templates/rust/scenarios/falls-asleep.toml")),
    ("subnet.toml", include_str!("../templates/rust/subnet.toml")),
    ("neuron/Cargo.toml", include_str!("../templates/rust/neuron/Cargo.txt")),
    ("neuron/main.rs", include_str!("../templates/rust/neuron/main.rs")),
];

/// The files of a subnet in Python.
const PYTHON_FILES: [(&str, &str); 10] = [
    ("README.md", include_str!("../templates/python/README.md")),
    (".gitignore", "__pycache__/\n.venv/\nscenario-failures/\n"),
    (".github/workflows/ci.yml", include_str!("../templates/python/ci.yml")),
    ("requirements.txt", concat!("pytest\ntaonet==", env!("CARGO_PKG_VERSION"), "\n")),
    ("miner.py", include_str!("../templates/python/miner.py")),
    ("validator.py", include_str!("../templates/python/validator.py")),
    ("btauth.py", include_str!("../templates/python/btauth.py.txt")),
    ("subnet.toml", include_str!("../templates/python/subnet.toml")),
    ("test_subnet.py", include_str!("../templates/python/test_subnet.py")),
    ("scenarios/quality-pays.toml", include_str!("../templates/python/quality-pays.toml")),
];

/// The files of a subnet for the official SDK.
const SDK_FILES: [(&str, &str); 11] = [
    ("README.md", include_str!("../templates/sdk/README.md")),
    (".gitignore", "__pycache__/\n.venv/\naudit.html\n"),
    (".github/workflows/ci.yml", include_str!("../templates/sdk/ci.yml")),
    ("requirements.txt", include_str!("../templates/sdk/requirements.txt")),
    ("scoring.py", include_str!("../templates/sdk/scoring.py")),
    ("miner.py", include_str!("../templates/sdk/miner.py")),
    ("validator.py", include_str!("../templates/sdk/validator.py")),
    ("chain.py", include_str!("../templates/sdk/chain.py")),
    ("subnet.toml", include_str!("../templates/sdk/subnet.toml")),
    ("test_scoring.py", include_str!("../templates/sdk/test_scoring.py")),
    ("test_programs.py", include_str!("../templates/sdk/test_programs.py")),
];

/// The files for a subnet that exists already, apart from [`existing_workflow`].
const EXISTING_FILES: [(&str, &str); 2] = [
    ("subnet.toml", include_str!("../templates/existing/subnet.toml")),
    ("test_subnet.py", include_str!("../templates/existing/test_subnet.py")),
];

/// Names that the new crate cannot have: the keywords of Rust, and the names of crates that the skeleton uses.
const RESERVED: &str = "abstract alloc as async await become box break const continue core crate do dyn else enum \
    extern false final fn for gen if impl in let loop macro match mod move mut override priv pub ref return self serde \
    serde-json static std struct super taonet test trait true try type typeof unsafe unsized use virtual where while \
    yield";

/// A name that is valid for a folder and a subnet, and in Rust for a crate.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Name(String);

impl Name {
    /// The maximum length, which is the chain's limit for the name of a subnet.
    pub(crate) const MAX: usize = 64;

    /// Checks a name.
    ///
    /// # Errors
    /// Fails if the name is invalid or reserved.
    pub(crate) fn new(text: &str) -> Result<Name, ApiError> {
        let name = Name::without_crate(text)?;
        if RESERVED.split_whitespace().any(|word| word == text) || text.starts_with("taonet-") {
            let sentence = format!(
                "the name `{text}` is reserved: it clashes with a Rust keyword or a crate that subnets use"
            );
            return Err(ApiError::invalid(sentence, "choose another name, such as my-subnet"));
        }
        Ok(name)
    }

    /// Checks the name of a subnet in Python, where no package or module is named after it.
    pub(crate) fn without_crate(text: &str) -> Result<Name, ApiError> {
        let plain = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '-';
        let begins = text.starts_with(|c: char| c.is_ascii_lowercase());
        if !begins || text.ends_with('-') || text.len() > Name::MAX || !text.chars().all(plain) {
            let sentence = format!(
                "invalid name `{text}`: a subnet name must have 1 to {} lower-case letters, digits and dashes, start \
                 with a letter and not end with a dash",
                Name::MAX
            );
            return Err(ApiError::invalid(sentence, "taonet init my-subnet"));
        }
        Ok(Name(text.to_owned()))
    }
}

impl fmt::Display for Name {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

/// Where the new crate finds taonet.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Dependency {
    /// A checkout on this computer.
    Checkout(PathBuf),
    /// A git repository.
    Git {
        /// The URL of the repository.
        url: String,
        /// A commit or a tag; `None` for the newest commit of the main branch.
        rev: Option<String>,
    },
}

impl Dependency {
    /// Uses the checkout of taonet in `folder`.
    ///
    /// # Errors
    /// Fails if no checkout is found.
    pub(crate) fn checkout(folder: &Path) -> Result<Dependency, ApiError> {
        let found = folder.canonicalize().ok().filter(|folder| is_checkout(folder));
        found.map(Dependency::Checkout).ok_or_else(|| {
            let remedy =
                "pass --path with the root of a taonet checkout, --git with a repository URL, or --python";
            ApiError::not_found(format!("no checkout of taonet in {}", folder.display()), remedy)
        })
    }

    /// Uses the checkout that contains one of `paths`, or else the checkout from which this program was built.
    ///
    /// # Errors
    /// Fails if no checkout is found.
    pub(crate) fn around<'p>(paths: impl IntoIterator<Item = &'p Path>) -> Result<Dependency, ApiError> {
        let built_from = Path::new(env!("CARGO_MANIFEST_DIR")).parent().unwrap_or(Path::new(""));
        let around = paths.into_iter().flat_map(Path::ancestors).find(|folder| is_checkout(folder));
        Dependency::checkout(around.unwrap_or(built_from))
    }

    /// Formats the dependency on one of taonet's crates as an inline TOML table.
    fn dependency(&self, name: &str) -> String {
        let text = |text: &str| Value::from(text).to_string();
        let from = match self {
            Dependency::Checkout(folder) => format!("path = {}", text(&folder.join(name).to_string_lossy())),
            Dependency::Git { url, rev: None } => format!("git = {}", text(url)),
            Dependency::Git { url, rev: Some(rev) } => format!("git = {}, rev = {}", text(url), text(rev)),
        };
        format!("{{ {from} }}")
    }

    /// The sentence in the new crate's README that says where taonet comes from.
    fn about(&self) -> String {
        match self {
            Dependency::Checkout(folder) => format!(
                "From the checkout in `{}`.\n\
                 Other computers do not have that folder, so the workflow in `.github` fails until taonet\n\
                 comes from a repository. Create the crate with `taonet init --git URL`, or in\n\
                 `Cargo.toml` replace each taonet path with `{{ git = \"…\", rev = \"…\" }}`.\n\
                 Then run `cargo test`, and commit the new `Cargo.lock`.",
                folder.display()
            ),
            Dependency::Git { url, .. } => format!("From <{url}>, as specified in `Cargo.toml`."),
        }
    }
}

fn is_checkout(folder: &Path) -> bool {
    let manifest = fs::read_to_string(folder.join("testnet/Cargo.toml")).unwrap_or_default();
    manifest.lines().any(|line| line == "name = \"taonet-testnet\"")
}

/// The path of a file in the new folder, and its contents.
pub(crate) type File = (String, String);

/// Returns all files of a new Rust subnet called `name`.
pub(crate) fn skeleton(name: &Name, origin: &Dependency) -> Vec<File> {
    let fill = |text: &str| {
        text.replace("{{neuron}}", &origin.dependency("node/neuron"))
            .replace("{{testkit}}", &origin.dependency("testnet/testkit"))
            .replace("{{origin}}", &origin.about())
            .replace("my-subnet", &name.0)
            .replace("my_subnet", &name.0.replace('-', "_"))
    };
    FILES.map(|(path, text)| (path.to_owned(), fill(text))).into()
}

/// Returns all files of a new Python subnet called `name`.
pub(crate) fn python_skeleton(name: &Name) -> Vec<File> {
    PYTHON_FILES.map(|(path, text)| (path.to_owned(), text.replace("my-subnet", &name.0))).into()
}

/// Returns all files of a new subnet for the official SDK, called `name`.
pub(crate) fn sdk_skeleton(name: &Name) -> Vec<File> {
    SDK_FILES.map(|(path, text)| (path.to_owned(), text.replace("my-subnet", &name.0))).into()
}

/// Runs Cargo to remove unused packages from the copied lock file, so that `--locked` works. Returns `false` if Cargo
/// is missing or would have to download something.
pub(crate) fn prune_locks(folder: &Path) -> bool {
    let done =
        Command::new("cargo").args(["update", "--workspace", "--offline"]).current_dir(folder).output();
    done.is_ok_and(|done| done.status.success())
}

/// Writes files into a new or empty folder, and returns their paths.
///
/// # Errors
/// Fails if the folder is not empty or cannot be written.
pub(crate) fn write(folder: &Path, files: Vec<File>) -> Result<Vec<String>, ApiError> {
    let failed = |error| unwritable(folder, &error);
    fs::create_dir_all(folder).map_err(failed)?;
    if fs::read_dir(folder).map_err(failed)?.next().is_some() {
        let sentence = format!("{} is not empty", folder.display());
        return Err(ApiError::invalid(sentence, "specify a new folder; nothing was written"));
    }
    create_all(folder, files)
}

/// Adds the files for an existing subnet to its folder, and returns their paths.
///
/// # Errors
/// Fails without a change if the folder does not exist, has one of those files, or cannot be written.
pub(crate) fn add_to_existing(folder: &Path) -> Result<Vec<String>, ApiError> {
    if !folder.is_dir() {
        let sentence = format!("{} is not a folder", folder.display());
        return Err(ApiError::not_found(
            sentence,
            "run `taonet init --existing` in your subnet's repository",
        ));
    }

    let mut files = Vec::from(EXISTING_FILES.map(|(path, text)| (path.to_owned(), text.to_owned())));
    files.push(existing_workflow(folder));

    // A link counts even if it leads nowhere.
    let paths = files.iter().map(|(path, _)| path.as_str());
    let taken = Vec::from_iter(paths.filter(|path| folder.join(path).symlink_metadata().is_ok()));
    if !taken.is_empty() {
        let sentence = format!("the folder already has {}; nothing was written", taken.join(" and "));
        let remedy = "specify an empty folder instead, and copy what you need from there";
        return Err(ApiError::invalid(sentence, remedy));
    }

    create_all(folder, files)
}

/// The workflow for an existing subnet, whose repository is likely to have a `ci.yml` of its own. GitHub looks for
/// workflows only at the root, so a subnet in a subfolder gets one there, which is named after that subfolder.
fn existing_workflow(folder: &Path) -> File {
    let text = include_str!("../templates/existing/ci.yml");
    let real = folder.canonicalize().unwrap_or_default();
    let subfolder = real.strip_prefix(project_around(&real)).unwrap_or(Path::new(""));
    if subfolder.as_os_str().is_empty() {
        return (".github/workflows/taonet.yml".to_owned(), text.to_owned());
    }

    let to_root = "../".repeat(subfolder.components().count());
    let subfolder = subfolder.to_string_lossy();
    let name = subfolder.replace(|letter: char| !letter.is_alphanumeric(), "-");
    // A string of JSON is one of YAML too.
    let defaults =
        format!("    defaults:\n      run:\n        working-directory: {}\n", serde_json::json!(subfolder));
    let text = text.replacen("    steps:\n", &format!("{defaults}    steps:\n"), 1);
    (format!("{to_root}.github/workflows/taonet-{name}.yml"), text)
}

/// Creates all of these files or none, and returns their paths.
fn create_all(folder: &Path, files: Vec<File>) -> Result<Vec<String>, ApiError> {
    let mut created = Vec::new();
    for (name, text) in files {
        let path = folder.join(&name);
        let mut create = || {
            fs::create_dir_all(path.parent().unwrap_or(folder))?;
            let mut file = fs::File::create_new(&path)?;
            created.push(name.clone());
            file.write_all(text.as_bytes())
        };

        if let Err(error) = create() {
            // Half a project is of no use, and would be in the way of the next attempt.
            remove(folder, &created);
            return Err(unwritable(&path, &error));
        }
    }
    Ok(created)
}

fn unwritable(path: &Path, error: &io::Error) -> ApiError {
    let remedy = "specify a writable folder on a disk with free space";
    ApiError::invalid(format!("failed to write {}: {error}", path.display()), remedy)
}

/// Removes these files, and their folders if they are empty then.
fn remove(folder: &Path, paths: &[String]) {
    for path in paths {
        let _ = fs::remove_file(folder.join(path));
        for parent in Path::new(path).ancestors().skip(1).filter(|parent| *parent != Path::new("")) {
            let _ = fs::remove_dir(folder.join(parent));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn git(rev: Option<&str>) -> Dependency {
        Dependency::Git { url: "https://example.org/taonet".to_owned(), rev: rev.map(str::to_owned) }
    }

    #[test]
    fn a_new_project_names_the_newest_runtime() {
        let latest = taonet_chain::params::runtimes::Runtime::LATEST.number;
        let files = [
            include_str!("../templates/rust/subnet.toml"),
            include_str!("../templates/rust/scenarios/falls-asleep.toml"),
            include_str!("../templates/python/subnet.toml"),
            include_str!("../templates/sdk/subnet.toml"),
            include_str!("../templates/existing/subnet.toml"),
        ];
        assert!(files.iter().all(|text| text.contains(&format!("\nruntime = {latest}"))));
        assert!(include_str!("../templates/rust/tests/subnet.rs").contains(&format!(".runtime({latest})")));
    }

    #[test]
    fn a_name_is_a_crate_a_folder_and_a_subnet() {
        for name in ["a", "my-subnet", "x2", "0x".trim_start_matches('0')] {
            assert!(Name::new(name).is_ok(), "{name}");
        }
        for name in ["", "My", "2x", "-x", "x-", "a_b", "a b", "é", "../x", &"x".repeat(65)] {
            assert!(Name::new(name).is_err_and(|error| error.sentence.contains("invalid name")), "{name}");
        }
        for name in ["test", "match", "serde", "serde-json", "taonet-chain"] {
            assert!(Name::new(name).is_err_and(|error| error.sentence.contains("reserved")), "{name}");
        }
    }

    #[test]
    fn all_files_are_filled_in_and_taonet_comes_from_its_origin() {
        let table: [(Dependency, &str); 3] = [
            (Dependency::Checkout("/check\"out".into()), "{ path = '/check\"out/testnet/testkit' }"),
            (git(None), "{ git = \"https://example.org/taonet\" }"),
            (git(Some("v1")), "{ git = \"https://example.org/taonet\", rev = \"v1\" }"),
        ];
        for (origin, says) in table {
            let files = skeleton(&Name::new("coin-subnet").expect("a name"), &origin);
            for (path, text) in &files {
                assert!(!text.contains("my-subnet") && !text.contains("my_subnet"), "{path}");
                // The workflow file has double braces of GitHub's own syntax.
                assert!(path.ends_with("ci.yml") || !text.contains("{{"), "{path}");
            }
            let manifest = &files[0].1;
            assert!(manifest.contains(&format!("taonet-testkit = {says}\n")), "{manifest}");
            assert!(manifest.parse::<toml::Table>().is_ok(), "{manifest}");
        }
    }

    #[test]
    fn a_checkout_is_found_around_a_path() {
        let here = Path::new(env!("CARGO_MANIFEST_DIR"));
        let around = Dependency::around([Path::new("/"), &here.join("src")]);
        let workspace = here.parent().expect("the workspace").to_path_buf();
        assert_eq!(around.expect("a checkout"), Dependency::checkout(&workspace).expect("a checkout"));
        let built_from = Dependency::around([Path::new("/")]).expect("the checkout of this test");
        assert_eq!(built_from, Dependency::checkout(&workspace).expect("a checkout"));
        assert!(Dependency::checkout(here).is_err_and(|error| error.sentence.contains("no checkout")));
    }
}
