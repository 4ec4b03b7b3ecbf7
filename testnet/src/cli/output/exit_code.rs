//! The exit code of a command.
//!
//! A command that succeeds exits with 0. A command that fails exits with 1, unless it chooses one of the codes below.
//! Nodes, miners and validators have more codes: see [`taonet_node::Error::exit_code`].

use std::{fmt::Display, io, process::ExitCode};
use taonet_api::{ApiError, ErrorName};
use taonet_chain::{CallError, Code};

/// The exit code of a command whose arguments or input files are invalid.
pub(crate) const EXIT_USAGE: u8 = 2;
/// The exit code of a drill in which no check has failed, but one has no verdict.
pub(crate) const EXIT_NOT_TRIED: u8 = 3;
/// The exit code after Ctrl-C: 128 plus the number of the signal, as in shells.
pub(crate) const EXIT_INTERRUPTED: u8 = 130;

/// The exit code of a command that has printed its result: 1 if that result is a failure, otherwise 0.
pub(crate) fn failure_if(has_failed: bool) -> ExitCode {
    ExitCode::from(u8::from(has_failed))
}

/// The result of a command: its exit code, or an error.
pub(crate) type CommandResult = Result<ExitCode, CliError>;

/// The error of a failed command, together with the exit code.
#[derive(Debug)]
pub(crate) struct CliError {
    pub(crate) error: ApiError,
    pub(crate) exit_code: u8,
}

impl CliError {
    /// An error with exit code 1.
    pub(crate) fn new(message: impl Display, hint: &str) -> CliError {
        ApiError::named(Code::Unknown, ErrorName::CommandFailed, message, hint).into()
    }

    /// An error with the exit code [`EXIT_USAGE`].
    pub(crate) fn usage(message: impl Display, hint: &str) -> CliError {
        CliError { exit_code: EXIT_USAGE, ..CliError::new(message, hint) }
    }
}

impl From<ApiError> for CliError {
    fn from(mut error: ApiError) -> CliError {
        // Queries get this error too, and the chain's own hint names no command.
        if error.code == Code::SubnetNotExists && error.remedy == CallError::SubnetNotExists.remedy() {
            error.remedy = "`taonet subnets list` shows all subnets.".to_owned();
        }
        CliError { error, exit_code: 1 }
    }
}

/// Converts an error of the operating system to an [`ApiError`].
pub(crate) fn system(what: impl Display, error: &io::Error) -> ApiError {
    let hint = match error.kind() {
        io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded => taonet_support::report::FREE_THE_DISK,
        _ => taonet_support::report::remedy_for_open_files(&error.to_string())
            .unwrap_or("Check the permissions and limits (`ulimit -a`) of this user."),
    };
    ApiError::named(Code::Internal, ErrorName::System, format!("{what}: {error}"), hint)
}
