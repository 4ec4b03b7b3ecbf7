//! The only writer of results to stdout.
//!
//! Rules:
//! 1. A result that cannot be written is an error, which is reported at once. The command goes on, so that it leaves
//!    nothing half done, and then [`finish`] gives it an exit code above 0.
//! 2. A reader that has closed the pipe, as `head` does, is no error.

use super::CliError;
use std::{
    fmt::Display,
    io::{self, Write},
    process::ExitCode,
    sync::atomic::{AtomicBool, Ordering::Relaxed},
};
use taonet_orchestrator::{
    base::screen::wrapping::{fit_stderr, stderr_width, stdout_width},
    launch::wrapper::received,
};
use taonet_support::{
    layout,
    logging::wants_color,
    streams::{catch, stderr, stdout},
};
use tokio::signal::unix::SignalKind;

static HAS_FAILED: AtomicBool = AtomicBool::new(false);

/// Prints a text with a final newline. Returns `false` if nothing more can be printed.
pub(crate) fn print(text: &str) -> bool {
    let end = if text.ends_with('\n') { "" } else { "\n" };

    // After a failure, later results would leave a gap in the output.
    !has_failed() && is_written(write!(stdout(), "{text}{end}"))
}

/// Whether a write has succeeded. Reports its error, unless the reader has only closed the pipe.
fn is_written(result: io::Result<()>) -> bool {
    let Err(error) = result else { return true };
    if error.kind() != io::ErrorKind::BrokenPipe {
        fail(error, "Free some disk space, or send the output elsewhere.");
    }
    false
}

/// Reports that a result could not be written, and makes [`finish`] return a failure.
pub(super) fn fail(cause: impl Display, remedy: &str) {
    HAS_FAILED.store(true, Relaxed);
    let remedy = format!("{remedy} The command's changes were not rolled back.");
    let _ = write!(stderr(), "{}", CliError::new(format!("failed to write the result: {cause}"), &remedy));
}

/// Whether a result was lost.
pub(crate) fn has_failed() -> bool {
    HAS_FAILED.load(Relaxed)
}

/// The exit code of a command that would end with `code`.
pub(crate) fn finish(code: ExitCode) -> ExitCode {
    if has_failed() && code == ExitCode::SUCCESS { ExitCode::FAILURE } else { code }
}

/// Prints the help, the version or the error of the command line, and exits.
pub(crate) fn exit_with(error: &clap::Error) -> ! {
    // clap wraps the descriptions of options, but neither its errors nor the line of usage.
    let rendered = |has_color| {
        let text = error.render();
        if has_color { text.ansi().to_string() } else { text.to_string() }
    };
    let fitted = |width| layout::fit(&rendered(wants_color()), width);

    // The error about a value, such as an unknown subnet, may end with a hint. It has no line of usage.
    if error.kind() == clap::error::ErrorKind::ValueValidation {
        let _ = write!(stderr(), "{}", fit_stderr(&rendered(stderr_width().is_some() && wants_color())));
        std::process::exit(error.exit_code());
    }

    if error.use_stderr() {
        let Some(width) = stderr_width() else { error.exit() };
        let _ = write!(stderr(), "{}", fitted(width));
        std::process::exit(error.exit_code());
    }

    match stdout_width() {
        Some(width) => print(&fitted(width)),
        None => is_written(error.print().and_then(|()| io::stdout().flush())),
    };
    std::process::exit(i32::from(has_failed()))
}

/// Completes at Ctrl-C, even if nobody reads the output. If that signal cannot be caught, it ends the process.
pub(crate) async fn ctrl_c() {
    received(&mut catch(SignalKind::interrupt()).ok()).await;
}
