//! Errors that end a neuron's process, and how any process of taonet reports its end.

use crate::{
    api_error::{ApiError, ErrorName},
    system::{log_marks, streams},
};
use std::{
    io::{self, Write},
    net::SocketAddr,
    path::{Path, PathBuf},
    process::ExitCode,
};
use taonet_chain::{
    Code,
    text::{printable, shortened},
};

/// A call, a query or a command failed.
pub const EXIT_FAILED: u8 = 1;
/// The database failed or is damaged, or the node found an inconsistency and cannot continue.
pub const EXIT_STORAGE: u8 = 74;
/// A port or a directory is in use.
pub const EXIT_IN_USE: u8 = 75;
/// The settings, the genesis or the directory are wrong.
pub const EXIT_CONFIG: u8 = 78;

/// The longest line of an error message, in characters.
const WIDTH: usize = 100;

/// An error message for people: what is wrong, then what to try, wrapped at `WIDTH` characters.
pub fn report(what: &str, remedy: &str) -> String {
    wrap(log_marks::ERROR, 7, what) + &wrap(log_marks::HINT, 7, remedy)
}

/// What to try if the disk is full.
pub const FREE_THE_DISK: &str =
    "The disk is full: free some space first. `taonet up -d --name NAME` restarts nodes that exited.";

/// The words by which the error about too little free space is found in a log.
pub const NO_SPACE: &str = "MiB are free on the disk";

/// What to try if this message is about a full disk. RocksDB's errors and those in a log are known only as text.
pub fn remedy_for_full_disk(message: &str) -> Option<&'static str> {
    // The quota message lacks its first letter, so that it matches in upper and lower case.
    let signs = ["No space left on device", "uota exceeded", NO_SPACE];
    signs.iter().any(|sign| message.contains(sign)).then_some(FREE_THE_DISK)
}

/// What to try if this message says that a process has too many open files.
pub fn remedy_for_open_files(message: &str) -> Option<&'static str> {
    message.contains("Too many open files").then_some(
        "The open file limit was reached: use fewer clients or processes, or raise the hard limit (`ulimit -Hn`) and \
         start again.",
    )
}

/// Wraps a text into lines of at most 100 columns. The first line begins with `start`, and the other lines are
/// indented. Control characters become escapes. A command in backticks stays on one line, even if it is longer.
pub fn wrap(start: &str, indent: usize, text: &str) -> String {
    let mut lines = String::new();
    let mut line = start.to_owned();
    let mut is_first_word = true;

    for word in unbreakable_words(text) {
        if !is_first_word && line.chars().count() + word.chars().count() >= WIDTH {
            lines = lines + line.trim_end() + "\n";
            line = " ".repeat(indent);
        }
        line = line + &word + " ";
        is_first_word = false;
    }

    lines + line.trim_end() + "\n"
}

/// The words of a text. A command in backticks counts as one word.
fn unbreakable_words(text: &str) -> Vec<String> {
    let is_open_command =
        |word: &str| (word.contains("`taonet") || word.starts_with("`sed")) && word.matches('`').count() == 1;

    let mut words = Vec::<String>::new();
    for word in text.split_whitespace().map(printable) {
        match words.last_mut() {
            Some(last) if is_open_command(last) => *last += &format!(" {word}"),
            _ => words.push(word.into_owned()),
        }
    }
    words
}

/// What to try if a process cannot listen.
pub const FREE_THE_PORT: &str = "stop the process using the address, or choose another address (`address` or \
    `substrate` under [rpc] in node.toml, --listen or --scores); port 0 picks a free port";

/// What to try if a call to the operating system has failed.
pub const CHECK_THE_LIMITS: &str = "check your permissions and resource limits, then try again";

/// Prints the error that ends a process, if there is one, and returns the exit code.
pub fn exit_code(result: Result<(), Error>) -> ExitCode {
    let Err(error) = result else { return ExitCode::SUCCESS };
    let _ = write!(streams::stderr(), "{}", report(&error.to_string(), error.remedy()));
    ExitCode::from(error.exit_code())
}

/// Why a neuron does not start. A node's error has these variants too, besides those about its database and peers.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// A file is missing or wrong. Lines count from 1.
    #[error("{}{}: {sentence}", file.display(), line.map(|line| format!(", line {line}")).unwrap_or_default())]
    Config { file: PathBuf, line: Option<usize>, sentence: String, remedy: String },
    #[error("{0}")]
    Access(ApiError),
    #[error("cannot listen on {address}: {source}")]
    Listen { address: SocketAddr, source: io::Error },
    #[error("cannot {doing}: {source}")]
    System { doing: &'static str, source: io::Error },
    #[error("internal error: {0}")]
    Internal(String),
}

impl Error {
    pub fn config(file: &Path, sentence: impl ToString, remedy: impl Into<String>) -> Error {
        Error::config_at(file, None, sentence, remedy)
    }

    pub(crate) fn config_at(
        file: &Path,
        line: Option<usize>,
        sentence: impl ToString,
        remedy: impl Into<String>,
    ) -> Error {
        Error::Config {
            file: file.into(),
            line,
            sentence: shortened(sentence.to_string()),
            remedy: remedy.into(),
        }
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
    pub(crate) fn remedy(&self) -> &str {
        remedy_for_open_files(&self.to_string()).unwrap_or(match self {
            Error::Config { remedy, .. } | Error::Access(ApiError { remedy, .. }) => remedy,
            Error::Listen { .. } => FREE_THE_PORT,
            Error::System { .. } => CHECK_THE_LIMITS,
            Error::Internal(_) => "file a bug report and attach the log",
        })
    }

    pub fn exit_code(&self) -> u8 {
        match self {
            Error::Listen { .. } => EXIT_IN_USE,
            Error::Config { .. } | Error::Access(_) => EXIT_CONFIG,
            Error::System { .. } | Error::Internal(_) => EXIT_FAILED,
        }
    }
}

impl From<Error> for ApiError {
    fn from(error: Error) -> ApiError {
        match error {
            Error::Access(error) => error,
            Error::Config { .. } => ApiError::invalid(&error, error.remedy()),
            _ => ApiError::named(Code::Internal, ErrorName::Internal, &error, error.remedy()),
        }
    }
}
