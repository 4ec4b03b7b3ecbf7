//! How a process reports the error that ends it.

use crate::{layout, log_marks, text::printable};

/// A call, a query or a command failed.
pub const EXIT_FAILED: u8 = 1;
/// The database failed or is damaged, or the node found an inconsistency and cannot continue.
pub const EXIT_STORAGE: u8 = 74;
/// A port or a directory is in use.
pub const EXIT_IN_USE: u8 = 75;
/// The settings, the genesis or the directory are wrong.
pub const EXIT_CONFIG: u8 = 78;

/// An error message for people: what is wrong, then what to try, wrapped at [`layout::WIDTH`] columns.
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

/// Wraps a text behind its label, whatever the width of the terminal. Control characters become escapes.
pub fn wrap(label: &str, indent: usize, text: &str) -> String {
    let words = Vec::from_iter(text.split_whitespace().map(printable));
    layout::without_terminal(|| layout::paragraph(label, indent, &words.join(" ")))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_report_is_wrapped_below_its_first_word() {
        assert_eq!(report("no", "this"), "error: no\ntry:   this\n");
        let long = report(&"word ".repeat(40), &"x".repeat(120));
        let lines: Vec<&str> = long.lines().collect();
        assert_eq!(lines.len(), 4, "{long}");
        assert!(lines[..3].iter().all(|line| line.chars().count() <= 100), "{long}");
        assert!(lines[0].starts_with("error: word") && lines[1].starts_with("       word"), "{long}");
        assert_eq!(lines[0].chars().count(), 96, "the line has as many words as fit");
        assert_eq!(lines[3], format!("try:   {}", "x".repeat(120)), "a long word stays whole");
    }
}
