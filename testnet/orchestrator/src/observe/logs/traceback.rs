//! Finds the last traceback in a program's log: one of Python, Node.js or Java, or a panic of Rust or Go.

use crate::base::SHIM;

/// How the lines inside a traceback begin, and those that a runtime prints after it. `│` and `╰` belong to the frame
/// that the Python library `rich` draws.
const INSIDE: [&str; 11] = [
    " ",
    "\t",
    "│",
    "╰",
    "}",
    "Caused by: ",
    "Node.js v",
    "note: ",
    "stack backtrace:",
    "goroutine ",
    "exit status ",
];

/// Parts of the paths of code that a program's author has not written: packages, and the runtime's own library.
const LIBRARIES: [&str; 7] = [
    "/site-packages/",
    "/dist-packages/",
    "/lib/python3",
    "/lib64/python3",
    "\"<frozen ",
    "/node_modules/",
    "node:",
];

/// The line that stands for omitted frames.
const OMITTED: &str = "  …";

/// Returns the lines of the last traceback, including its exception, and the lines after it.
pub(super) fn last(log: &[String]) -> Option<(&[String], &[String])> {
    let first = (0..log.len()).rev().find(|index| begins_traceback(log, *index))?;
    let mut end = end_of_frames(log, first + 1);

    // Python and Rust have one more line that is not indented: the exception, or the message.
    if is_python_or_rust_header(&log[first]) {
        end = end_of_frames(log, end + 1);
    }

    Some(log[first..].split_at(end - first))
}

/// Shortens a traceback of Python or Node.js to the author's frames and the exception. If all frames are in libraries,
/// the program itself may be an installed package, so only the shim's frames are left out.
pub(super) fn own_frames(traceback: &[String]) -> Vec<String> {
    let is_frame = |line: &str| line.starts_with("  File \"") || line.starts_with("    at ");
    let is_of_shim = |line: &str| line.split('/').any(|name| name == SHIM);
    let is_library = |line: &str| is_of_shim(line) || LIBRARIES.iter().any(|part| line.contains(part));
    let has_own_frame = traceback.iter().any(|line| is_frame(line) && !is_library(line));

    let mut shown = Vec::<String>::new();
    let mut is_omitted = false;
    for line in traceback {
        // The source lines below a frame are indented further, and go with their frame.
        if is_frame(line) {
            is_omitted = if has_own_frame { is_library(line) } else { is_of_shim(line) };
        } else if !line.starts_with("    ") {
            is_omitted = false;
        }

        if !is_omitted {
            shown.push(line.clone());
        } else if shown.last().is_none_or(|last| last != OMITTED) {
            shown.push(OMITTED.to_owned());
        }
    }
    shown
}

fn is_python_or_rust_header(line: &str) -> bool {
    line.contains("Traceback (most recent call last)") || line.contains(" panicked at ")
}

fn begins_traceback(log: &[String], index: usize) -> bool {
    let line = &log[index];
    let is_go_header = line.starts_with("panic: ");

    // Node.js and Java have no fixed header. Their exception is followed by indented lines that begin with "at".
    let is_indented = |line: &str| line.starts_with([' ', '\t']);
    let is_followed_by_call =
        log.get(index + 1).is_some_and(|next| is_indented(next) && next.trim_start().starts_with("at "));

    is_python_or_rust_header(line) || is_go_header || (!is_indented(line) && is_followed_by_call)
}

/// The index of the first line from `from` on that does not look like a part of a traceback.
fn end_of_frames(log: &[String], from: usize) -> usize {
    let is_inside = |index: usize| {
        // Go names a function in one line, and its file in the next.
        let is_go_function = log.get(index + 1).is_some_and(|next| next.starts_with("\t/"));
        log[index].is_empty() || is_go_function || INSIDE.iter().any(|start| log[index].starts_with(start))
    };

    (from..log.len()).find(|index| !is_inside(*index)).unwrap_or(log.len())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn frames_of_libraries_are_left_out_unless_there_are_no_others() {
        let shortened =
            |text: String| own_frames(&Vec::from_iter(text.lines().map(str::to_owned))).join("\n");
        let own = "  File \"/a/validator.py\", line 1\n    step()";
        let shim = "  File \"/n/.shim/taonet_shim.py\", line 2\n    real()";
        let sdk = "  File \"/e/site-packages/bittensor/sync.py\", line 3\n    call()\n    ^^^^^^";

        assert_eq!(shortened(format!("{own}\n{shim}\n{sdk}\nOSError")), format!("{own}\n  …\nOSError"));
        assert_eq!(shortened(format!("{shim}\n{sdk}\nOSError")), format!("  …\n{sdk}\nOSError"));
    }

    #[test]
    fn a_traceback_ends_where_the_program_speaks_again() {
        let all = [
            "Traceback (most recent call last):\n  File \"a.py\", line 1\n    1/0\nZeroDivisionError: by zero",
            "thread 'main' panicked at src/main.rs:2:5:\nno scores\nnote: run with `RUST_BACKTRACE=1`",
            "thread 'a' panicked at a.rs:2:5:\nno\nstack backtrace:\n   0: a::main\n      at ./a.rs:2:5",
            "panic: no scores\n\ngoroutine 1 [running]:\nmain.main()\n\t/a/main.go:4 +0x25\nexit status 2",
            "Error: no\n    at step (/a.js:1:7)\n    at run (node:vm:9:1) {\n  code: 7\n}\n\nNode.js v20.1.0",
            "Exception in thread \"main\" java.lang.Error\n\tat A.main(A.java:3)",
        ];
        for text in all {
            for after in ["", "\ntrying again"] {
                let log = Vec::from_iter(format!("started\n{text}{after}").lines().map(str::to_owned));
                let found = last(&log).map(|(traceback, after)| (traceback.join("\n"), after.len()));
                assert_eq!(found, Some((text.to_owned(), usize::from(!after.is_empty()))));
            }
        }
        assert_eq!(last(&["error: no answer".to_owned(), "  from UID 3".to_owned()]), None);
    }
}
