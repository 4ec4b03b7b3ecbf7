//! What starting, pausing and killing have in common for all of the user's programs: services, and the commands of
//! neurons. Each runs under a wrapper (`wrapper.rs`), which gets the signals.

use super::{processes::taonet, wrapper};
use crate::{
    base::{Process, ProcessDir, not_running, process::wait_until, stuck, unwritable},
    disk::{
        Inherited, NetworkRecord, Program,
        isolation::{common_home, workdir},
        logging_folder, proxy, user_home,
    },
    observe::shim_problems,
};
use rustix::process::Signal;
use std::{io, process::Command};
use taonet_api::ApiError;

/// Prepares a program's folder, and builds the command of its wrapper.
pub(super) fn command(
    network: &NetworkRecord,
    program: Program<'_>,
    inherited: &Inherited,
) -> io::Result<Command> {
    let dir = program.log.parent().ok_or(io::ErrorKind::NotFound)?;
    let copies = network.folder().isolation();
    logging_folder::create(dir)?;
    user_home::prepare(network, program.name)?;
    shim_problems::reset(&program.folder())?;
    program.folder().first_wait().clear()?;

    let mut command = taonet(network)?;
    workdir::confine(&mut command, &copies, program, inherited)?;
    command.envs(common_home::environment(&copies, inherited));
    command.envs(proxy::environment(network, inherited));

    // `TAONET_KEY` holds the user's key, with which the program must never sign.
    command.env(wrapper::DIR_VARIABLE, dir).env_remove("TAONET_KEY");
    command.arg("wrap").arg(workdir::of(&copies, program.workdir)?).arg(program.command);
    Ok(command)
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
