//! `taonet init` writes a new subnet, or the files that test an existing one.
//!
//! This file has the options and the messages. `crate::init` fills in the templates and writes the files.

use crate::{
    cli::output::{CommandResult, Output},
    init::{self, Dependency, Name},
};
use clap::Args;
use serde_json::json;
use std::{
    env,
    path::{Path, PathBuf},
    process::ExitCode,
};
use taonet_api::ApiError;
use taonet_orchestrator::base::screen::program;
use taonet_support::text::quoted;

#[derive(Debug, Args)]
pub(crate) struct Init {
    /// The folder to create; the subnet is named after this folder. With --existing, your subnet's folder, by default
    /// the current one
    #[arg(default_value = "my-subnet", default_value_if("existing", "true", "."))]
    folder: PathBuf,
    /// Add a network file, a test and a CI workflow to a subnet that you already have
    #[arg(long, conflicts_with_all = ["python", "sdk", "path", "git", "rev"])]
    existing: bool,
    /// Write the subnet in Python instead of Rust
    #[arg(long, conflicts_with_all = ["path", "git"])]
    python: bool,
    /// With --python: use the official SDK, so that the programs also run on mainnet
    #[arg(long, requires = "python", conflicts_with_all = ["path", "git"])]
    sdk: bool,
    /// Depend on this checkout of taonet [default: the one that contains either this program or the current folder]
    #[arg(long, value_name = "CHECKOUT", conflicts_with = "git")]
    path: Option<PathBuf>,
    /// Use taonet from a git repository
    #[arg(long, value_name = "URL")]
    git: Option<String>,
    /// The git commit or tag to use [default: the latest commit]
    #[arg(long, requires = "git")]
    rev: Option<String>,
}

impl Init {
    /// Writes the subnet, which is a Rust crate unless `--python` is given. Nothing is compiled.
    pub(crate) fn run(self, output: Output) -> CommandResult {
        check_utf8(&self.folder)?;
        if self.existing {
            return self.existing(output);
        }
        if self.python {
            return self.python(output);
        }

        let name = self.name()?;
        let origin = self.origin()?;
        if let Dependency::Checkout(checkout) = &origin {
            check_utf8(checkout)?;
        }

        let files = init::write(&self.folder, init::skeleton(&name, &origin))?;
        if !init::prune_locks(&self.folder) {
            output.note(
                "the first `cargo test` downloads packages and updates Cargo.lock; after that, you can use --locked",
            );
        }

        // Where the crate gets taonet from, in words and as JSON.
        let (from, value) = match &origin {
            Dependency::Checkout(folder) => (format!("from {}", folder.display()), json!({ "path": folder })),
            Dependency::Git { url, rev } => {
                let at = rev.as_ref().map_or(String::new(), |rev| format!(" at {rev}"));
                (format!("from {url}{at}"), json!({ "git": url, "rev": rev }))
            }
        };

        let folder = self.folder.display();
        let mut screen = output.screen();
        screen.done("subnet", format!("{name}, a crate with {} files", files.len()));
        screen.done("taonet", from);
        output.note("these neurons run only on taonet; for mainnet, use --python --sdk");
        if matches!(origin, Dependency::Checkout(_)) {
            output.note(
                "the CI workflow cannot reach your local taonet checkout: use --git URL, or see README.md",
            );
        }

        let value =
            json!({ "name": name.to_string(), "folder": self.folder, "taonet": value, "files": files });
        output.verbatim(&value, || folder.to_string());

        output.note(format!(
            "\nnext:  cd {} && cargo test\n       {} scenario run {}\n\
             then:  {folder}/src/task.rs (edit it to define your task)",
            quoted(&folder.to_string()),
            program(),
            quoted(&self.folder.join("scenarios").to_string_lossy())
        ));
        Ok(ExitCode::SUCCESS)
    }

    /// Writes a subnet in Python, for taonet's own package or for the official SDK.
    fn python(&self, output: Output) -> CommandResult {
        let name = self.name()?;
        let folder = self.folder.display();
        let skeleton = if self.sdk { init::sdk_skeleton(&name) } else { init::python_skeleton(&name) };
        let files = init::write(&self.folder, skeleton)?;

        output.screen().done("subnet", format!("{name}, {} files", files.len()));
        let value = json!({ "name": name.to_string(), "folder": self.folder, "files": files });
        output.verbatim(&value, || folder.to_string());

        let (install, scoring) = if self.sdk {
            ("pip install -r requirements.txt\n       ", "scoring.py")
        } else {
            ("", "validator.py")
        };
        output.note(format!(
            "\nnext:  cd {} && {install}pytest\n       {} up --setup subnet.toml\n\
             then:  miner.py and {scoring} (edit them to define your task)",
            quoted(&folder.to_string()),
            program()
        ));
        if !self.sdk {
            output.note("these programs are for local use; add --sdk for programs that also run on mainnet");
        }

        Ok(ExitCode::SUCCESS)
    }

    /// Adds the files that test an existing subnet.
    fn existing(&self, output: Output) -> CommandResult {
        let files = init::add_to_existing(&self.folder)?;

        let paths = Vec::from_iter(files.iter().map(|file| self.folder.join(file).display().to_string()));
        output.verbatim(&json!({ "folder": self.folder, "files": files }), || paths.join("\n"));

        output.note(format!(
            "\nnext:  put your own commands into subnet.toml\n       pytest {}\n\
             then:  let the workflow install your programs",
            quoted(&self.folder.join("test_subnet.py").to_string_lossy())
        ));
        Ok(ExitCode::SUCCESS)
    }

    /// The subnet's name, which is that of its folder.
    fn name(&self) -> Result<Name, ApiError> {
        let folder = std::path::absolute(&self.folder).unwrap_or_default();
        let name = folder.file_name().unwrap_or(self.folder.as_os_str()).to_string_lossy();
        // Folders are also called `my_subnet` or `my subnet`.
        let name = name.replace(['_', ' '], "-");
        if self.python { Name::without_crate(&name) } else { Name::new(&name) }
    }

    /// Where the new crate gets taonet from. By default, that is a checkout around this program or the current folder.
    fn origin(&self) -> Result<Dependency, ApiError> {
        match (&self.path, &self.git) {
            (Some(folder), _) => Dependency::checkout(folder),
            (None, Some(url)) => Ok(Dependency::Git { url: url.clone(), rev: self.rev.clone() }),
            (None, None) => {
                let near = [env::current_exe(), env::current_dir()];
                Dependency::around(near.iter().flatten().map(PathBuf::as_path))
            }
        }
    }
}

/// Refuses a path that could not be written into `Cargo.toml` or into the JSON result.
fn check_utf8(path: &Path) -> Result<(), ApiError> {
    match taonet_support::files::utf8_path(path) {
        Ok(_) => Ok(()),
        Err(error) => {
            Err(ApiError::invalid(error, "rename that folder, or use another; nothing was written"))
        }
    }
}
