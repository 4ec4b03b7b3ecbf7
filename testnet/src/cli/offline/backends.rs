//! Starts the networks of scenarios, and removes one of real processes when a signal ends the command.

use crate::cli::output::{CliError, EXIT_INTERRUPTED, Signals, system};
use std::{path::Path, process, thread};
use taonet_orchestrator::tools::backend;
use taonet_simulator::{
    HarnessError,
    scenario::{Backend, Checked},
};
use tokio::{runtime::Builder, sync::watch};

pub(super) struct Backends {
    /// A network of processes has a receiver until it is removed.
    is_interrupted: watch::Sender<bool>,
}

impl Backends {
    /// Catches the signals. Without a network of processes, a signal ends the command at once.
    pub(super) fn new() -> Result<Backends, CliError> {
        let runtime = Builder::new_current_thread().enable_io().build();
        let runtime = runtime.map_err(|error| system("failed to start the async runtime", &error))?;
        let mut signals = runtime.block_on(async { Signals::listen() })?;

        let is_interrupted = watch::Sender::new(false);
        let sender = is_interrupted.clone();
        thread::spawn(move || {
            runtime.block_on(async {
                signals.next().await;
                sender.send_replace(true);
                sender.closed().await;
            });
            process::exit(EXIT_INTERRUPTED.into());
        });
        Ok(Backends { is_interrupted })
    }

    /// Custom programs start in `folder`.
    pub(super) fn start(&self, checked: &Checked, folder: &Path) -> Result<Box<dyn Backend>, HarnessError> {
        backend::start(checked, folder, &self.is_interrupted)
    }

    /// Call this after each run, so that an interrupted one is not reported as a failure.
    pub(super) fn exit_if_interrupted(&self) {
        if *self.is_interrupted.borrow() {
            process::exit(EXIT_INTERRUPTED.into());
        }
    }
}
