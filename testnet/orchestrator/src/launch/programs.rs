//! What starting, pausing and killing have in common for all of the user's programs: services, and the commands of
//! neurons. Each runs under a wrapper (`wrapper.rs`), which gets the signals.

use super::{processes::taonet, wrapper};
use crate::{
    base::{Process, ProcessDir, not_running, process::wait_until, stuck, unwritable},
    disk::{
        Inherited, NetworkRecord, NeuronRecord, Program,
        isolation::{common_home, workdir},
        logging_folder, proxy, shim, user_home,
    },
    observe::shim_problems,
};
use rustix::process::Signal;
use std::{
    env,
    ffi::OsString,
    io,
    path::{Path, PathBuf},
    process::Command,
};
use taonet_api::{ApiError, client::Access};

/// Prepares a program's folder, and builds the command of its wrapper. The program may use the ports of `neurons`.
pub(super) fn command(
    network: &NetworkRecord,
    program: Program<'_>,
    neurons: &[NeuronRecord],
    inherited: &Inherited,
) -> io::Result<Command> {
    let dir = program.log.parent().ok_or(io::ErrorKind::NotFound)?;
    let copies = network.folder().isolation();
    logging_folder::create(dir)?;
    user_home::prepare(network, program.name)?;
    shim_problems::reset(&program.folder())?;

    let mut command = taonet(network)?;
    if let Some(path) = path_with(Path::new(command.get_program()), inherited) {
        command.env("PATH", path);
    }
    workdir::confine(&mut command, &copies, program, inherited)?;
    command.envs(common_home::environment(&copies, inherited));
    command.envs(shim::environment(network, neurons, inherited)?);
    command.envs(proxy::environment(network, inherited));

    // Turn off Python's output buffering. Remove `TAONET_KEY`, which holds the user's key, so that the program never
    // signs with it.
    command.env(wrapper::DIR_VARIABLE, dir).env("PYTHONUNBUFFERED", "1").env_remove("TAONET_KEY");
    command.arg("wrap").arg(workdir::of(&copies, program.workdir)?).arg(program.command);
    Ok(command)
}

/// The variables that lead a process to these nodes, each with its address and its credentials.
pub(super) fn api_variables(nodes: impl Iterator<Item = (String, Access)>) -> Vec<(&'static str, OsString)> {
    let (rpc, access): (Vec<String>, Vec<Access>) = nodes.unzip();
    // One token and one certificate are enough, because all nodes of a network share them.
    let access = access.into_iter().next().unwrap_or_default();

    let mut all = vec![("TAONET_RPC", rpc.join(",").into())];
    all.extend(access.token.map(|token| ("TAONET_TOKEN", token.into())));
    all.extend(access.ca.map(|file| ("TAONET_CA", file.into())));
    all.extend(access.insecure.then(|| ("TAONET_INSECURE", "true".into())));
    all
}

/// Lets the process call `taonet` without naming its network.
pub(super) fn name_network(command: &mut Command, network: &NetworkRecord) {
    command.env("TAONET_NETWORK", &network.id).envs(network.dir.parent().map(|home| ("TAONET_HOME", home)));
}

/// Adds the folder of this program to `PATH`, so that a custom program can call `taonet`. If that folder belongs to a
/// Python virtual environment, the program also finds that environment's Python.
fn path_with(taonet: &Path, inherited: &Inherited) -> Option<OsString> {
    let folder = std::path::absolute(taonet.parent()?).ok()?;
    let mut all: Vec<PathBuf> = env::split_paths(inherited.get("PATH").unwrap_or_default()).collect();
    if !all.contains(&folder) {
        all.insert(0, folder);
    }
    env::join_paths(all).ok()
}

fn running_wrapper(program: Program<'_>) -> Result<Process, ApiError> {
    program.process.filter(Process::is_running).ok_or_else(|| not_running(program.name, program.log))
}

/// Ends a program immediately, and marks it as killed.
///
/// # Errors
/// Fails if the program is not running, or does not end.
pub fn kill(program: Program<'_>) -> Result<(), ApiError> {
    // Mark it first, so that a command which waits for the program does not take its end for a crash.
    program.folder().killed().set().map_err(unwritable)?;
    let wrapper = running_wrapper(program)?;
    wrapper.signal(Signal::USR2);
    // A paused wrapper handles the signal only once it is resumed.
    wrapper.signal(Signal::CONT);
    if wait_until(|| !wrapper.is_running()) { Ok(()) } else { Err(stuck(program.name, program.log)) }
}

/// Pauses a program; its connections stay open.
///
/// # Errors
/// Fails if the program is not running.
pub fn pause(program: Program<'_>) -> Result<(), ApiError> {
    let wrapper = running_wrapper(program)?;
    // Do not signal a wrapper that is already paused. The signal would stay pending, and would pause the wrapper again
    // right after it is resumed.
    if !wrapper.is_paused() {
        // The signal would kill a wrapper that has only just started. It sets this mark once it handles signals.
        let mark = ProcessDir::orphan_note(program.log);
        wait_until(|| mark.exists() || !wrapper.is_running());
        wrapper.signal(Signal::USR1);
    }

    wait_until(|| wrapper.is_paused() || !wrapper.is_running());
    if wrapper.is_paused() { Ok(()) } else { Err(not_running(program.name, program.log)) }
}
