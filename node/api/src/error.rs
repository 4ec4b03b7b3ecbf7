//! Errors that can end both a neuron and a node.

use crate::api_error::{ApiError, ErrorName};
use std::{
    io::{self, Write},
    net::SocketAddr,
    path::Path,
    process::ExitCode,
};
use taonet_chain::{Code, text::shortened};
use taonet_support::{
    files::FileError,
    report::{EXIT_CONFIG, EXIT_FAILED, EXIT_IN_USE, remedy_for_open_files, report},
    streams,
};

/// What to try if a process cannot listen.
const FREE_THE_PORT: &str = "stop the process using the address, or choose another address (`address` or \
    `substrate` under [rpc] in node.toml, --listen or --scores); port 0 picks a free port";

/// What to try if a call to the operating system has failed.
const CHECK_THE_LIMITS: &str = "check your permissions and resource limits, then try again";

/// Prints the error that ends a process, if there is one, and returns the exit code.
pub fn exit_code(result: Result<(), Error>) -> ExitCode {
    let Err(error) = result else { return ExitCode::SUCCESS };
    let _ = write!(streams::stderr(), "{}", report(&error.to_string(), error.remedy()));
    ExitCode::from(error.exit_code())
}

/// Why a neuron or a node does not start.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    #[error(transparent)]
    Config(#[from] FileError),
    #[error("{0}")]
    Access(ApiError),
    #[error("failed to listen on {address}: {source}")]
    Listen { address: SocketAddr, source: io::Error },
    #[error("failed to {doing}: {source}")]
    System { doing: &'static str, source: io::Error },
    #[error("internal error: {0}")]
    Internal(String),
}

impl Error {
    pub fn config(file: &Path, sentence: impl ToString, remedy: impl Into<String>) -> Error {
        Error::config_at(file, None, sentence, remedy)
    }

    pub fn config_at(
        file: &Path,
        line: Option<usize>,
        sentence: impl ToString,
        remedy: impl Into<String>,
    ) -> Error {
        let sentence = shortened(sentence.to_string());
        Error::Config(FileError { file: file.into(), line, sentence, remedy: remedy.into() })
    }

    /// The error for a text file that cannot be read. `if_missing` is the advice if it does not exist.
    pub fn unreadable(file: &Path, error: io::Error, if_missing: &str) -> Error {
        match error.kind() {
            io::ErrorKind::NotFound => Error::config(file, "there is no such file", if_missing),
            io::ErrorKind::InvalidData => Error::config(file, error, "use an unencrypted UTF-8 text file"),
            _ => Error::config(file, error, "check the file's permissions"),
        }
    }

    /// What to try.
    pub fn remedy(&self) -> &str {
        remedy_for_open_files(&self.to_string()).unwrap_or(match self {
            Error::Config(FileError { remedy, .. }) | Error::Access(ApiError { remedy, .. }) => remedy,
            Error::Listen { .. } => FREE_THE_PORT,
            Error::System { .. } => CHECK_THE_LIMITS,
            Error::Internal(_) => "file a bug report and attach the log",
        })
    }

    pub fn exit_code(&self) -> u8 {
        match self {
            Error::Listen { .. } => EXIT_IN_USE,
            Error::Config(_) | Error::Access(_) => EXIT_CONFIG,
            Error::System { .. } | Error::Internal(_) => EXIT_FAILED,
        }
    }
}

impl From<Error> for ApiError {
    fn from(error: Error) -> ApiError {
        match error {
            Error::Access(error) => error,
            Error::Config(_) => ApiError::invalid(&error, error.remedy()),
            _ => ApiError::named(Code::Internal, ErrorName::Internal, &error, error.remedy()),
        }
    }
}

impl From<FileError> for ApiError {
    fn from(error: FileError) -> ApiError {
        Error::from(error).into()
    }
}
