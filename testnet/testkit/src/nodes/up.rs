//! The command `taonet up`, which owns the nodes of a test, and the other commands for that network.

use serde::Deserialize;
use std::{
    env,
    fs::{self, File},
    io,
    path::{Path, PathBuf},
    process::{Child, Command, Stdio},
    thread,
    time::Duration,
};

const POLL_INTERVAL: Duration = Duration::from_millis(10);

/// It runs in the foreground, so the nodes end with it, also after Ctrl-C.
pub(super) struct Up {
    program: PathBuf,
    folder: PathBuf,
    process: Child,
}

#[derive(Deserialize)]
pub(super) struct NodeAddress {
    pub(super) name: String,
    pub(super) rpc: String,
}

/// A command whose only network is the one in `folder`, whatever the user's variables say.
fn command(program: &Path, folder: &Path) -> Command {
    let mut command = Command::new(program);
    for (name, _) in env::vars_os().filter(|(name, _)| name.to_string_lossy().starts_with("TAONET_")) {
        command.env_remove(name);
    }

    command.env("TAONET_HOME", folder.join("home")).stdin(Stdio::null());
    command
}

impl Up {
    pub(super) fn start(program: PathBuf, folder: &Path, network_file: &str) -> io::Result<Up> {
        let file = folder.join("network.toml");
        fs::write(&file, network_file)?;

        let mut up = command(&program, folder);
        up.args(["up", "--json", "--blocks", "manual", "--sdk-port", "0", "--no-sync", "--setup"]).arg(file);
        up.stdout(File::create(folder.join("stdout"))?).stderr(File::create(folder.join("stderr"))?);

        let process = up.spawn().map_err(|error| {
            io::Error::other(format!(
                "cannot run {}: {error}; install taonet, and put it on the PATH",
                program.display()
            ))
        })?;
        Ok(Up { program, folder: folder.into(), process })
    }

    /// Waits until the nodes run. The command has time limits of its own.
    pub(super) fn nodes(&mut self) -> io::Result<Vec<NodeAddress>> {
        loop {
            let has_ended = self.process.try_wait()?.is_some();
            let printed = fs::read_to_string(self.folder.join("stdout"))?;
            if has_ended {
                let errors = fs::read_to_string(self.folder.join("stderr"))?;
                return Err(io::Error::other(format!("the nodes did not start: {printed}{errors}")));
            }

            let first_line = printed.lines().next().and_then(|line| line.parse::<serde_json::Value>().ok());
            if let Some(nodes) = first_line.as_ref().and_then(|started| started["network"].get("nodes")) {
                return Ok(Vec::deserialize(nodes)?);
            }
            thread::sleep(POLL_INTERVAL);
        }
    }

    /// Runs another command, and returns what it prints.
    pub(super) fn run(&self, words: &[&str]) -> io::Result<String> {
        let output = command(&self.program, &self.folder).args(words).output()?;
        if !output.status.success() {
            return Err(io::Error::other(String::from_utf8_lossy(&output.stderr).trim()));
        }
        Ok(String::from_utf8_lossy(&output.stdout).into_owned())
    }
}

impl Drop for Up {
    fn drop(&mut self) {
        // `down` waits for the end of the nodes. If it fails, they still end with the process that owns them.
        let _ = self.run(&["down"]);
        let _ = self.process.kill().and_then(|()| self.process.wait());
    }
}
