//! The process that runs a custom program and passes signals on to it.
//!
//! `programs.rs` builds the wrapper's command line and environment, and sends the signals. The
//! process in a neuron's record is the wrapper, not the program. Both write to the neuron's log, and `failure.rs` finds
//! the end of a run there by `ENDED`. `dir` is the neuron's folder; without one, the wrapper only runs the command.
//!
//! Rules:
//! 1. A custom program runs in a shell under a wrapper process (`taonet wrap`), in its own process group. The program
//!    is the shell and all processes that it starts ([`ProcessTree`]). It has no terminal ([`terminal`]).
//! 2. If the shell fails, or the wrapper is stopped, or its supervisor ends
//!    ([`crate::base::process::follow_supervisor`]), the whole program gets SIGTERM. SIGKILL follows after
//!    [`STOP_TIMEOUT`]. The wrapper ends last, and returns the program's exit code.
//! 3. The wrapper cannot catch SIGSTOP or SIGKILL in order to forward them, so substitute signals are used. SIGUSR1
//!    pauses the program and the wrapper, SIGCONT resumes both, and SIGUSR2 kills the program.
//! 4. The wrapper gives the program its home ([`user_home`]), watches its wallet ([`Watch`]) and its tracebacks
//!    ([`watchdog`]), and marks the neuron as finished if the program exits with code 0. It stops a program that has
//!    a [`ShimProblem`].

mod process_tree;
pub mod terminal;

use crate::{
    base::{
        NeuronDir, Process,
        process::{open_files, pid_files::OrphanMark},
        screen::wrapping::print_even_if_quiet,
    },
    disk::{Program, user_home, wallet::Watch},
    observe::{
        exit_reason::ENDED,
        shim_problems::{self, ShimProblem},
        watchdog,
    },
};
use process_tree::ProcessTree;
use rustix::process::Signal;
use std::{
    env,
    fs::File,
    future::pending,
    io,
    path::{Path, PathBuf},
    process::{ExitCode, ExitStatus},
    time::Duration,
};
use taonet_support::{
    logging::{self, log_file},
    streams::{self, print_line},
};
use tokio::{
    signal::unix::{SignalKind, signal},
    time::sleep,
};

/// The environment variable that gives the wrapper the folder of its neuron.
pub(crate) const DIR_VARIABLE: &str = "TAONET_NEURON_DIR";

/// Begins the names of the variables that only the program gets, without this beginning.
pub(crate) const FOR_PROGRAM: &str = "TAONET_FOR_PROGRAM_";

/// How often the wrapper looks at [`NeuronDir::start_lock`].
const POLL_INTERVAL: Duration = Duration::from_millis(10);

/// How long a custom program may take to stop. This must be shorter than [`crate::base::process::STOP_TIMEOUT`],
/// after which the wrapper itself is killed.
const STOP_TIMEOUT: Duration = Duration::from_secs(3);

/// `taonet wrap`: runs `command` in `folder` until it ends or the wrapper is stopped.
pub fn wrap(folder: &Path, command: &str) -> ExitCode {
    if terminal::is_launcher() {
        let Err(error) = open_files::restore().and_then(|()| terminal::launch(command));
        return cannot_run(folder, command, &error);
    }

    logging::keep_short();
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    let dir = env::var_os(DIR_VARIABLE).map(PathBuf::from);
    let ended = open_files::restore()
        .and(runtime)
        .and_then(|runtime| runtime.block_on(run(folder, command, dir.as_deref())));

    // End the program's last line, so that the wrapper's own message starts a new one.
    if let Some(Err(error)) =
        env::var_os(logging::LOG_FILE_VARIABLE).map(|log| log_file::end_line(log.as_ref()))
    {
        print_line(format!("\nfailed to read the log: {error}"));
    }

    if let Some(problem) = dir.as_ref().and_then(|dir| ShimProblem::of(&NeuronDir::at(dir))) {
        print_line(format!("{ENDED}: {}", problem.sentence));
        return ExitCode::FAILURE;
    }

    match ended {
        Ok(None) => ExitCode::FAILURE,
        Ok(Some(status)) => {
            if status.success()
                && let Some(Err(error)) = dir.map(|dir| NeuronDir::at(dir).finished().set())
            {
                print_line(format!("failed to mark the neuron as finished: {error}"));
            }

            print_line(format!("{ENDED}, {status}"));
            let code = status.code().and_then(|code| u8::try_from(code).ok());
            ExitCode::from(code.unwrap_or(u8::MAX))
        }
        Err(error) => cannot_run(folder, command, &error),
    }
}

fn cannot_run(folder: &Path, command: &str, error: &io::Error) -> ExitCode {
    let folder = folder.display();
    print_line(format!(
        "error: failed to run `{command}` in {folder}: {error}\n\
         try:   check that the folder exists and that `sh` is installed"
    ));
    ExitCode::FAILURE
}

/// Runs the program, and forwards signals to it. Returns its exit status, or `None` if the wrapper was stopped first.
async fn run(folder: &Path, command: &str, dir: Option<&Path>) -> io::Result<Option<ExitStatus>> {
    // Without a handler, a signal ends the wrapper immediately.
    let [terminate, interrupt] =
        &mut [SignalKind::terminate(), SignalKind::interrupt()].map(|kind| streams::catch(kind).ok());
    let [pause, resume, kill] = &mut [Signal::USR1, Signal::CONT, Signal::USR2]
        .map(|number| signal(SignalKind::from_raw(number.as_raw())).ok());
    let hangup = &mut terminal::listen_for_hangup()?;

    // A validator may be held back until the miners are ready. A signal must be able to end that wait.
    tokio::select! {
        biased;
        () = until_released(dir) => {}
        () = received(terminate) => return Ok(None),
        () = received(interrupt) => return Ok(None),
        () = received(hangup) => return Ok(None),
        () = received(kill) => return Ok(None),
    }

    // Start the watches before the program, so that they miss nothing that it does.
    let mut watch = dir.and_then(Watch::start);
    let home = dir.map(user_home::of).filter(|home| home.is_dir());
    let mut troubles = Box::pin(watchdog::watch(dir));
    let mut shim_problem = Box::pin(shim_problems::until_found(dir));

    let mut shell = terminal::shell(command);
    shell
        .envs(dir.map(|dir| (watchdog::NOTE_VARIABLE, NeuronDir::at(dir).failure_note())))
        .envs(home.iter().map(|home| ("HOME", home)))
        .env_remove(DIR_VARIABLE)
        .env_remove(open_files::VARIABLE)
        .current_dir(folder);
    for (marked, value) in env::vars_os() {
        if let Some(name) = marked.to_str().and_then(|marked| marked.strip_prefix(FOR_PROGRAM)) {
            shell.env(name, value).env_remove(&marked);
        }
    }

    // This file tells other commands that processes of the program may outlive a killed wrapper.
    let orphan_mark = match env::var_os(logging::LOG_FILE_VARIABLE) {
        Some(log) => OrphanMark::set(log.as_ref())?,
        None => None,
    };
    let mut program = ProcessTree::start(|| terminal::spawn(&mut shell))?;

    // Forward signals until the program ends or the wrapper is stopped.
    let ended = loop {
        tokio::select! {
            biased;
            () = received(kill) => program.signal(Signal::KILL),
            () = received(resume) => program.signal(Signal::CONT),
            () = received(pause) => {
                program.signal(Signal::STOP);
                Process::this().signal(Signal::STOP);
            }
            () = opened(watch.as_ref()) => {
                if let Some(watch) = watch.take() {
                    watch.end();
                }
            }
            status = program.ended() => break Some(status),
            () = received(terminate) => break None,
            () = received(interrupt) => break None,
            () = received(hangup) => break None,
            found = &mut shim_problem => {
                if let Err(error) = found {
                    print_line(format!("failed to note that the program runs without the shim: {error}"));
                }
                break None;
            }
            never = &mut troubles => match never {},
        }
    };

    drop(troubles);
    let stopped = program.stop(STOP_TIMEOUT).await;
    if stopped.is_complete
        && let Some(mark) = orphan_mark
    {
        mark.remove();
    }
    if stopped.has_timed_out && ended.is_none() {
        note_timeout(dir);
    }

    if let Some(watch) = watch {
        watch.end();
    }
    if let Some(home) = &home {
        user_home::hand_over(home);
    }
    Ok(ended)
}

/// What has happened to a program that was too slow to stop.
fn timed_out() -> String {
    format!("was killed, because it was still running {} s after SIGTERM", STOP_TIMEOUT.as_secs())
}

/// Says that in the log, and leaves a mark for the command that has stopped the program.
fn note_timeout(dir: Option<&Path>) {
    print_line(format!("warning: the program {}", timed_out()));
    if let Some(Err(error)) = dir.map(|dir| NeuronDir::at(dir).stop_timed_out().set()) {
        print_line(format!("failed to note that: {error}"));
    }
}

/// Warns once if a program that was asked to stop had to be killed.
pub(crate) fn warn_if_timed_out(program: Program<'_>) {
    let mark = program.folder().stop_timed_out();
    if mark.is_set() {
        // If the mark stays, the warning is only repeated.
        let _ = mark.clear();
        print_even_if_quiet(&format!("warning: {} {}", program.name, timed_out()));
    }
}

/// Waits until the program of the neuron with this folder may start.
async fn until_released(dir: Option<&Path>) {
    let Some(Ok(marker)) = dir.map(|dir| File::open(NeuronDir::at(dir).start_lock())) else { return };
    while marker.try_lock_shared().is_err() {
        sleep(POLL_INTERVAL).await;
    }
}

/// Waits until the wallet is opened, or for ever if it is not watched.
async fn opened(watch: Option<&Watch>) {
    match watch {
        Some(watch) => watch.until_opened().await,
        None => pending().await,
    }
}

/// Waits for a signal, or for ever if it is not caught.
pub async fn received(signal: &mut Option<tokio::signal::unix::Signal>) {
    match signal {
        Some(signal) => drop(signal.recv().await),
        None => pending().await,
    }
}
