//! The command `taonet up`, which owns the nodes of a test, and the other commands for that network.

use super::janitor::Janitor;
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

pub(super) const POLL_INTERVAL: Duration = Duration::from_millis(10);

/// The user's variables that reach the network, because its errors recommend them.
const PASSED_ON: [&str; 5] =
    ["TAONET_ENDPOINT_KEY", "TAONET_LOG", "TAONET_MAX_SLEEP", "TAONET_NEURON_TIMEOUT", "TAONET_OTHER_CHAINS"];

/// It runs in the foreground, so the nodes end with it, also after Ctrl-C.
pub(super) struct Up {
    program: PathBuf,
    folder: PathBuf,
    process: Child,
    _janitor: Janitor,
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
        if !PASSED_ON.iter().any(|passed| name == *passed) {
            command.env_remove(name);
        }
    }

    // The logs that an error names must outlast the test's folder.
    let home = env::var_os("TAONET_HOME").filter(|home| !home.is_empty()).map(PathBuf::from);
    if let Some(home) = home.or_else(|| Some(env::home_dir()?.join(".taonet"))) {
        command.env("TAONET_KEPT_LOGS", home.join("logs"));
    }

    command.env("TAONET_HOME", folder.join("home")).stdin(Stdio::null());
    command
}

/// The words of an error that a command has printed as JSON.
fn in_words(printed: &str) -> Option<String> {
    let json: serde_json::Value = printed.parse().ok()?;
    let error = &json["error"];
    Some(format!("{}\nhint: {}\n", error["sentence"].as_str()?, error["remedy"].as_str()?))
}

impl Up {
    pub(super) fn start(program: PathBuf, folder: &Path, network_file: &str) -> io::Result<Up> {
        let file = folder.join("network.toml");
        fs::write(&file, network_file)?;

        let mut up = command(&program, folder);
        up.args(["up", "--json", "--blocks", "manual", "--sdk-port", "0", "--no-sync", "--setup"]).arg(file);
        up.stdout(File::create(folder.join("stdout"))?).stderr(File::create(folder.join("stderr"))?);

        let janitor = Janitor::start(command(Path::new("/bin/sh"), folder), &mut up, folder)?;
        let process = up.spawn().map_err(|error| {
            io::Error::other(format!(
                "failed to run {}: {error}; install taonet, and put it on the PATH",
                program.display()
            ))
        })?;
        Ok(Up { program, folder: folder.into(), process, _janitor: janitor })
    }

    /// Waits until the network is ready or, if `early`, until its nodes answer. The command has time limits of its own.
    pub(super) fn nodes(&mut self, early: bool) -> io::Result<Vec<NodeAddress>> {
        loop {
            if let Some(nodes) = self.ready_nodes()? {
                return Ok(nodes);
            }
            if early && let Some(nodes) = self.answering_nodes() {
                return Ok(nodes);
            }
            thread::sleep(POLL_INTERVAL);
        }
    }

    /// The nodes, once all programs are ready and the blocks have paused. Fails if the command has ended.
    pub(super) fn ready_nodes(&mut self) -> io::Result<Option<Vec<NodeAddress>>> {
        let has_ended = self.process.try_wait()?.is_some();
        let printed = fs::read_to_string(self.folder.join("stdout"))?;
        if has_ended {
            let errors = fs::read_to_string(self.folder.join("stderr"))?;
            let reason = in_words(&printed).unwrap_or(printed) + &errors;
            return Err(io::Error::other(format!("the nodes did not start: {}", reason.trim_end())));
        }

        let first_line = printed.lines().next().and_then(|line| line.parse::<serde_json::Value>().ok());
        let nodes = first_line.as_ref().and_then(|started| started["network"].get("nodes"));
        Ok(nodes.map(Vec::<NodeAddress>::deserialize).transpose()?)
    }

    /// The nodes, once each has a block.
    fn answering_nodes(&self) -> Option<Vec<NodeAddress>> {
        // The exit code does not matter, because a network that is starting need not be healthy.
        let output = command(&self.program, &self.folder).args(["status", "--json"]).output().ok()?;
        let status: serde_json::Value = serde_json::from_slice(&output.stdout).ok()?;

        let nodes = status["nodes"].as_array()?;
        if nodes.is_empty() || nodes.iter().any(|node| node["height"].as_u64().unwrap_or(0) == 0) {
            return None;
        }
        Vec::deserialize(&status["nodes"]).ok()
    }

    /// Runs another command.
    pub(super) fn run(&self, words: &[&str]) -> io::Result<()> {
        let output = command(&self.program, &self.folder).args(words).output()?;
        if !output.status.success() {
            return Err(io::Error::other(String::from_utf8_lossy(&output.stderr).trim()));
        }
        Ok(())
    }
}

impl Drop for Up {
    fn drop(&mut self) {
        // `down` waits for the end of the nodes. If it fails, they still end with the process that owns them.
        let _ = self.run(&["down"]);
        let _ = self.process.kill().and_then(|()| self.process.wait());
    }
}
