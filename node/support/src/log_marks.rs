//! The words in a log from which `taonet status` reads why a process has ended. The logs of earlier releases have them
//! too, so they must not change.

/// Part of the line that a node logs at each start.
pub const STARTED: &str = "serves clients on";

/// The line that a node logs when it is asked to stop.
pub const STOPPING: &str = "stopping";

/// The start of the error with which a process exits.
pub const ERROR: &str = "error: ";

/// The start of the hint after that error.
pub const HINT: &str = "try:   ";
