//! The process that runs a custom program and passes signals on to it.
//!
//! Rules:
//! 1. A custom program runs in a shell under a wrapper process (`taonet wrap`), in its own process group. If the
//!    wrapper is stopped or its supervisor ends ([`crate::network::process::follow_supervisor`]), the whole group gets
//!    SIGTERM. SIGKILL follows after [`STOP_TIMEOUT`]. If the program exits by itself, the wrapper kills the rest of
//!    the group and returns the program's exit code.
//! 2. The wrapper cannot catch SIGSTOP or SIGKILL in order to forward them, so substitute signals are used. SIGUSR1
//!    pauses the group and the wrapper, SIGCONT resumes both, and SIGUSR2 kills the group.
//! 3. The wrapper gives the program its home ([`user_home`]), watches its wallet ([`Watch`]) and its tracebacks
//!    ([`trouble`]), and marks the neuron as finished if the program exits with code 0.
//! 4. On Linux, a stopped wrapper ends after the whole group. A program can outlast its shell, and keep its port open.

use super::{sleeps, trouble, user_home, wallet::Watch};
use crate::network::{
    process::{Process, open_files},
    stored::record::FINISHED,
};
use rustix::process::{Pid, Signal, WaitOptions, kill_process_group, waitpgid};
use std::{
    env,
    fs::File,
    future::pending,
    io,
    path::{Path, PathBuf},
    process::{ExitCode, ExitStatus, Stdio},
    time::Duration,
};
use taonet_node::{
    files,
    telemetry::{self, log_file},
};
use tokio::{
    process::Command,
    signal::unix::{SignalKind, signal},
    time::{sleep, timeout},
};

/// The environment variable that gives the wrapper the folder of its neuron.
pub(crate) const DIR_VARIABLE: &str = "TAONET_NEURON_DIR";

/// A file in a neuron's folder. The program does not start while somebody has a lock on it (`start_order.rs`).
pub(super) const HELD_BACK: &str = "waits-for-miners";

/// How often the wrapper looks at that lock.
const POLL_INTERVAL: Duration = Duration::from_millis(10);

/// The beginning of the wrapper's last line in the log.
pub(crate) const ENDED: &str = "the program has ended";

/// How long a custom program may take to stop. This must be shorter than [`crate::network::process::STOP_TIMEOUT`],
/// after which the wrapper itself is killed.
const STOP_TIMEOUT: Duration = Duration::from_secs(3);

/// `taonet wrap`: runs `command` in `folder` until it ends or the wrapper is stopped.
pub fn wrap(folder: &Path, command: &str) -> ExitCode {
    telemetry::keep_short();
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    let dir = env::var_os(DIR_VARIABLE).map(PathBuf::from);
    let ended = open_files::restore()
        .and(runtime)
        .and_then(|runtime| runtime.block_on(run(folder, command, dir.as_deref())));
    if let Some(Err(error)) =
        env::var_os(telemetry::LOG_FILE_VARIABLE).map(|log| log_file::end_line(log.as_ref()))
    {
        eprintln!("\ncannot read the log: {error}");
    }
    match ended {
        Ok(None) => ExitCode::FAILURE,
        Ok(Some(status)) => {
            if status.success()
                && let Some(Err(error)) = dir.map(|dir| files::replace(&dir.join(FINISHED), &[]))
            {
                eprintln!("cannot mark the neuron as finished: {error}");
            }
            eprintln!("{ENDED}, {status}");
            let code = status.code().and_then(|code| u8::try_from(code).ok());
            ExitCode::from(code.unwrap_or(u8::MAX))
        }
        Err(error) => {
            let folder = folder.display();
            eprintln!(
                "error: cannot run `{command}` in {folder}: {error}\ntry:   check that the folder and sh exist"
            );
            ExitCode::FAILURE
        }
    }
}

/// Runs the program, and forwards signals to it. Returns its exit status, or `None` if the wrapper was stopped first.
async fn run(folder: &Path, command: &str, dir: Option<&Path>) -> io::Result<Option<ExitStatus>> {
    let all = [Signal::TERM, Signal::INT, Signal::HUP, Signal::USR1, Signal::CONT, Signal::USR2];
    let [terminate, interrupt, hangup, pause, resume, kill] =
        &mut all.map(|one| signal(SignalKind::from_raw(one.as_raw())));
    tokio::select! {
        biased;
        () = until_released(dir) => {}
        () = received(terminate) => return Ok(None),
        () = received(interrupt) => return Ok(None),
        () = received(hangup) => return Ok(None),
        () = received(kill) => return Ok(None),
    }
    let (mut watch, home) = (dir.and_then(Watch::start), dir.map(user_home::of).filter(|home| home.is_dir()));
    let mut troubles = Box::pin(trouble::watch(dir));
    let mut child = Command::new("sh")
        .envs(dir.map(|dir| (trouble::NOTE_VARIABLE, dir.join(trouble::NOTE))))
        .envs(dir.map(sleeps::environment).transpose()?.unwrap_or_default())
        .envs(home.iter().map(|home| ("HOME", home)))
        .env_remove(DIR_VARIABLE)
        .env_remove(open_files::VARIABLE)
        .args(["-c", command])
        .current_dir(folder)
        .stdin(Stdio::null())
        .process_group(0)
        .spawn()?;
    let group = child.id().and_then(|id| Pid::from_raw(i32::try_from(id).ok()?));
    let pass_on = |signal| {
        if let Some(group) = group {
            // The group may have ended already.
            let _ = kill_process_group(group, signal);
        }
    };
    let ended = loop {
        tokio::select! {
            biased;
            () = received(kill) => {
                adopt_orphans();
                pass_on(Signal::KILL);
            }
            () = received(resume) => pass_on(Signal::CONT),
            () = received(pause) => {
                pass_on(Signal::STOP);
                Process::this().signal(Signal::STOP);
            }
            () = opened(watch.as_ref()) => watch.take().into_iter().for_each(Watch::end),
            status = child.wait() => break Some(status?),
            () = received(terminate) => break None,
            () = received(interrupt) => break None,
            () = received(hangup) => break None,
            never = &mut troubles => match never {},
        }
    };
    drop(troubles);
    if ended.is_none() {
        adopt_orphans();
        pass_on(Signal::TERM);
        pass_on(Signal::CONT);
        // Ignore a timeout, because the whole group is killed below in either case.
        let _ = timeout(STOP_TIMEOUT, child.wait()).await;
    }
    pass_on(Signal::KILL);
    if ended.is_none() {
        child.wait().await?;
    }
    while group.is_some_and(|group| waitpgid(group, WaitOptions::empty()).is_ok()) {}
    watch.into_iter().for_each(Watch::end);
    home.iter().for_each(|home| user_home::hand_over(home));
    Ok(ended)
}

/// Lets the wrapper wait for the shell's children once the shell has ended (rule 4). If the system refuses, it waits
/// only for the shell.
fn adopt_orphans() {
    #[cfg(target_os = "linux")]
    let _ = rustix::process::set_child_subreaper(Some(rustix::process::getpid()));
}

/// Waits until the program of the neuron with this folder may start.
async fn until_released(dir: Option<&Path>) {
    let Some(Ok(marker)) = dir.map(|dir| File::open(dir.join(HELD_BACK))) else { return };
    while marker.try_lock_shared().is_err() {
        sleep(POLL_INTERVAL).await;
    }
}

async fn opened(watch: Option<&Watch>) {
    match watch {
        Some(watch) => watch.until_opened().await,
        None => pending().await,
    }
}

async fn received(signal: &mut io::Result<tokio::signal::unix::Signal>) {
    match signal {
        Ok(signal) => drop(signal.recv().await),
        // Without a handler the signal ends the wrapper immediately.
        Err(_) => pending().await,
    }
}
